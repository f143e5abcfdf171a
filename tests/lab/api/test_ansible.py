"""Playbooks make a cluster what they say, by deploy/ansible, and change nothing that is so already."""

import json
import re
import signal
import subprocess
import sys

import pytest
from conftest import ROOT

from lab import wait_for

pytestmark = pytest.mark.full
PAGE = (ROOT / "deploy" / "docs" / "ansible.md").read_text()

# A line of JSON for what each task returned.
RESULTS = """
import json
from ansible.plugins.callback import CallbackBase

class CallbackModule(CallbackBase):
    CALLBACK_VERSION, CALLBACK_TYPE, CALLBACK_NAME = 2.0, "stdout", "results"

    def v2_runner_on_ok(self, result, **_):
        print(json.dumps(result._result))

    def v2_runner_on_failed(self, result, **_):
        print(json.dumps({**result._result, "failed": True}))
"""


class Ansible:
    """On a machine of the segment, with an operator's token and the addresses of all nodes."""

    def __init__(self, client, nodes, ca, token):
        self.client = client
        self.dir = client.dir / "ansible"
        self.dir.mkdir()
        (self.dir / "results.py").write_text(RESULTS)
        self.env = {
            "PATH": "/usr/bin:/bin:/usr/sbin:/sbin", "HOME": self.dir, "LANG": "C.UTF-8",
            "ANSIBLE_STDOUT_CALLBACK": "results", "ANSIBLE_CALLBACK_PLUGINS": self.dir, "ANSIBLE_COLLECTIONS_PATH": self.dir,
            "ANSIBLE_PYTHON_INTERPRETER": "/usr/bin/python3",
            "PXE_API_URL": ",".join(f"https://{node.ip}:7443" for node in nodes), "PXE_API_CA": ca, "PXE_API_TOKEN": token}

    def run(self, *words, check=True):
        return self.client.run("env", "-i", *[f"{name}={value}" for name, value in self.env.items()], *words, timeout=180, check=check)

    def play(self, text, *words):
        """What each task returned."""
        book = self.dir / "book.yaml"
        book.write_text(text)
        done = self.run("ansible-playbook", "--diff", *words, book, check=False)
        assert done.stdout, done
        return [json.loads(line) for line in done.stdout.splitlines()]

    def task(self, module, *words, **options):
        """What one returned."""
        return self.play(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": [{f"pxecluster.pxe.{module}": options}]}]), *words)[0]


@pytest.fixture(scope="module")
def ansible(lab):
    first = lab.nodes[0]
    client = lab.client("ansible", "52:54:00:5d:00:01")
    assert client.udhcpc() is not None
    first.pxectl("cluster", "set", "api=on")
    ca = client.dir / "ca.pem"
    ca.write_text(first.pxectl("cluster", "ca").stdout)
    made = Ansible(client, lab.nodes, ca, first.pxectl("key", "add", "ansible", "--role", "operator").stdout.split()[0])
    installed = made.run("ansible-galaxy", "collection", "install", "-p", made.dir, f"{ROOT}/deploy/ansible").stdout
    version = re.search(r"^project\(pxecluster VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text(), re.MULTILINE).group(1)
    assert f"pxecluster.pxe:{version} was installed" in installed, "deploy/ansible/galaxy.yml names the product's version"
    for node in lab.nodes:
        wait_for(f"the API of {node.name}", lambda node=node: client.run("curl", "-sk", f"https://{node.ip}:7443/", check=False).returncode == 0)
    return made


def changed(results):
    assert not any(result.get("failed") for result in results), results
    return [result["changed"] for result in results]


def test_the_playbook_of_the_manual_changes_what_it_says_once(lab, ansible):
    node = lab.nodes[0]
    book = re.search(r"```yaml\n(- hosts.*?)```", PAGE, re.DOTALL).group(1)
    revision = node.json("host", "list")["revision"]
    planned = ansible.play(book, "--check", "-e", "new_machines=true")
    assert changed(planned) == [True, True, True] and node.json("host", "list")["revision"] == revision
    made = ansible.play(book, "-e", "new_machines=true")
    assert changed(made) == [True, True, True]
    host = node.json("host", "show", "n07")
    assert host["mac"] == ["52:54:00:aa:00:07"] and host["groups"] == ["rack7"] and host["ip"].startswith("10.77.0."), host
    assert made[1]["object"]["ip"] == host["ip"]
    revision = node.json("host", "list")["revision"]
    assert changed(ansible.play(book)) == changed(ansible.play(book, "--check")) == [False, False, False]
    assert node.json("host", "list")["revision"] == revision


def test_one_field_is_changed_and_the_others_stay(lab, ansible):
    node = lab.nodes[0]
    options = {"name": "a1", "mac": ["52-54-00-5D-00-11"], "profile": "menu", "vars": {"role": "db", "disk": 1}, "more": {"lease_s": 900}}
    assert changed([ansible.task("host", **options), ansible.task("host", **options)]) == [True, False]
    before = node.json("host", "show", "a1")
    planned = ansible.task("host", "--check", name="a1", profile="local")
    assert planned["changed"] and node.json("host", "show", "a1") == before
    done = ansible.task("host", name="a1", profile="local")
    assert done["changed"] and done["diff"] == planned["diff"], (done, planned)
    assert {name for name in done["diff"]["after"] if done["diff"]["after"][name] != done["diff"]["before"][name]} == {"profile"}, done
    assert node.json("host", "show", "a1") == {**before, "profile": "local"}
    gone = [ansible.task("host", *words, name="a1", state="absent") for words in (["--check"], [], [])]
    assert changed(gone) == [True, True, False]
    assert node.pxectl("host", "show", "a1", check=False).returncode == 6


def test_an_installer_is_a_usual_profile_only_with_every_boot(lab, ansible):
    profile, group = {"name": "reimage", "script": "#!ipxe\nexit\n", "erases": True}, {"name": "benches", "profile": "reimage"}
    assert ansible.task("profile", **profile)["changed"]
    assert "--every-boot" in ansible.task("group", **group)["msg"]
    assert changed([ansible.task("profile", **profile, every_boot=True), ansible.task("group", **group)]) == [True, True]
    assert changed([ansible.task("profile", **profile)]) == [False]


def test_a_refusal_is_told_in_the_words_of_the_cluster(lab, ansible):
    profile = {"name": "p1", "script": "#!ipxe\nexit\n"}
    assert changed([ansible.task("profile", **profile), ansible.task("profile", **profile)]) == [True, False]
    assert changed([ansible.task("group", name="g1", profile="p1")]) == [True]
    used = ansible.task("profile", name="p1", state="absent")
    assert used["failed"] and used["code"] == 7 and "g1" in used["msg"], used
    wrong = ansible.task("host", name="a2", mac=["52:54:00:5d:00:12"], hostname="a b")
    assert wrong["failed"] and [flaw["field"] for flaw in wrong["flaws"]] == ["hostname"], wrong
    stranger = ansible.task("host", name="a2", token="pxe1.AAAA")
    assert stranger["failed"] and stranger["code"] == 5 and "token" in stranger["msg"], stranger


@pytest.mark.full
def test_a_harm_needs_the_option_confirm(lab, ansible):
    host = {"name": "router", "mac": ["52:54:00:5d:09:01"], "ip": "10.77.0.1"}
    refused = ansible.task("host", **host)
    assert refused["failed"] and [harm["code"] for harm in refused["harms"]] == ["address_is_gateway"] and "confirm: true" in refused["msg"]
    assert lab.nodes[0].pxectl("host", "show", "router", check=False).returncode == 6
    assert changed([ansible.task("host", **host, confirm=True), ansible.task("host", name="router", state="absent")]) == [True, True]


def test_a_warning_of_the_api_is_passed_on(lab, ansible):
    done = ansible.task("group", name="everything", more={"match": {}})
    lab.nodes[0].pxectl("group", "remove", "everything")
    assert done["changed"] and "selects every machine" in done["warnings"][0], done


def test_a_lock_holds_against_a_kickstart_until_it_is_declared_harmless(lab, ansible):
    profile = {"name": "ks", "script": "#!ipxe\nkernel http://10.77.0.1/vmlinuz inst.ks=http://10.77.0.1/ks.cfg\nboot\n"}
    assert changed([ansible.task("profile", **profile)]) == [True]
    lab.nodes[0].pxectl("host", "add", "db1", "--mac", "52:54:00:5d:00:71", "--locked", "yes")
    assert ansible.task("boot_once", host="db1", profile="ks")["code"] == 7
    assert changed([ansible.task("profile", **profile, erases=False) for _ in range(2)]) == [True, False]
    assert ansible.task("boot_once", host="db1", profile="ks")["changed"]


def test_a_locked_host_is_removed_only_after_it_is_unlocked(lab, ansible):
    lab.nodes[0].pxectl("host", "add", "db2", "--mac", "52:54:00:5d:00:72", "--locked", "yes")
    assert ansible.task("host", name="db2", state="absent")["code"] == 7
    assert changed([ansible.task("host", name="db2", locked=False), ansible.task("host", name="db2", state="absent")]) == [True, True]


def test_text_that_yaml_reads_as_something_else_is_refused(lab, ansible):
    node = lab.nodes[0]
    refused = ["host: {name: y1, mac: 10:20:30:40:50:59}", "host: {name: y1, mac: [012345670123]}",
               "host: {name: y1, mac: '{{ unquoted | lower }}'}", "group: {name: y1, vars: {bmc_mac: 10:20:30:40:50:59}}",
               "boot_once: {host: y1, profile: no}"]
    others = ["host: {name: y1, mac: '52:54:0:1:2:3'}", "host: {name: y2, mac: ['10:20:30:40:50:59', 525400123456], vars: {os: 22.10}}"]
    book = "- hosts: localhost\n  gather_facts: false\n  ignore_errors: true\n  vars: {unquoted: 10:20:30:40:50:59}\n  tasks:\n"
    *results, unpadded, quoted = ansible.play(book + "".join(f"    - pxecluster.pxe.{task}\n" for task in refused + others))
    assert ["put it in quotes" in result.get("msg", "") for result in results] == [True] * len(refused), results
    assert unpadded["failed"] and node.pxectl("host", "show", "y1", check=False).returncode == 6, unpadded
    assert quoted["object"]["mac"] == ["10:20:30:40:50:59", "52:54:00:12:34:56"] and '"22.1"' in quoted["warnings"][0], quoted


def test_a_numeric_name_and_a_large_variable_are_stored(lab, ansible):
    group = ansible.task("group", name=101, vars={"disk_bytes": 10 << 30})
    host = ansible.task("host", name="y3", mac="52:54:00:5d:00:13", groups=[101])
    assert changed([group, host]) == [True, True] and '"101"' in host["warnings"][0], host
    assert lab.nodes[0].json("group", "show", "101")["vars"] == [{"name": "disk_bytes", "value": "10737418240"}]
    assert lab.nodes[0].json("host", "show", "y3")["groups"] == ["101"]


def test_a_certificate_that_cannot_be_checked_is_told_at_once(ansible):
    lacking = ansible.task("host", name="a2", ca_path="/none.pem")
    assert lacking["failed"] and "/none.pem does not exist" in lacking["msg"], lacking
    ca = ansible.env.pop("PXE_API_CA")  # the system's authorities know nothing of the cluster
    unknown = ansible.task("host", name="a2")
    ansible.env["PXE_API_CA"] = ca
    assert unknown["failed"] and "set ca_path to the output of `pxectl cluster ca`" in unknown["msg"], unknown


def test_a_host_boots_once_for_each_serial_or_until_it_has(lab, ansible):
    node = lab.nodes[0]
    client = lab.client("once", "52:54:00:5d:00:21")
    assert client.udhcpc() is not None
    node.pxectl("host", "add", "o1", "--mac", client.mac)

    def boot(**options):
        return changed([ansible.task("boot_once", host="o1", **options)])[0]

    def cancel_is_late():
        """The machine has loaded a menu, from which it may still start an installer."""
        done = ansible.task("boot_once", host="o1", state="absent")
        return done["failed"] and done["changed"] and not done["armed"]

    assert boot(profile="menu") and not boot(profile="menu")
    client.run("curl", "-sf", f"http://{node.ip}/boot/{client.mac.replace(':', '-')}.ipxe")
    wait_for("the boot to begin", lambda: node.json("boot", "show", "o1")["state"] != "ONCE_ARMED")
    assert boot(profile="menu") and boot(profile="local")
    assert cancel_is_late() and not boot(state="absent")
    assert boot(profile="menu", serial=4, serial_is_new=True) and not boot(profile="menu", serial=4)
    assert cancel_is_late() and not boot(profile="menu", serial=4), "that serial has had its boot"
    assert boot(profile="menu", serial=5)
    assert "o9" in ansible.task("boot_once", host="o9", profile="menu")["msg"]


def test_a_task_does_not_edit_an_armed_boot_with_the_same_serial(lab, ansible):
    lab.nodes[0].pxectl("host", "add", "edited", "--mac", "52:54:00:5d:00:7b")
    task = {"host": "edited", "profile": "menu", "serial": 1}
    assert ansible.task("boot_once", **task, within="60d", serial_is_new=True)["armed"]
    assert changed([ansible.task("boot_once", **task)]) == [False], "a task that only waits need not repeat the limit"
    for edit in {"profile": "local"}, {"within": "1h"}:
        done = ansible.task("boot_once", **task | edit)
        assert done["failed"] and "set serial: 2" in done["msg"], done
    lab.nodes[0].pxectl("host", "remove", "edited", "--yes")


def test_a_host_is_armed_ahead_of_its_delivery(lab, ansible):
    lab.nodes[0].pxectl("host", "add", "ordered", "--mac", "52:54:00:5d:00:7a")

    def boot(**options):
        done = ansible.task("boot_once", host="ordered", profile="menu", **options)
        return done["changed"], (done["object"]["lapses_ms"] - done["object"]["armed_ms"]) / 86400000

    assert [boot(), boot(within="60d"), boot(within="60d")] == [(True, 1), (True, 60), (False, 60)]
    assert "write a time" in ansible.task("boot_once", host="ordered", profile="menu", within="soon")["msg"]
    lab.nodes[0].pxectl("host", "remove", "ordered", "--yes")


def test_a_task_warns_if_a_new_host_only_inherits_its_serial(lab, ansible):
    node, mac = lab.nodes[0], "52:54:00:5d:00:22"
    client = lab.client("heir", mac)
    assert client.udhcpc() is not None
    node.pxectl("host", "add", "o2", "--mac", mac)

    def boot(**options):
        done = ansible.task("boot_once", host="o2", profile="menu", serial=1, **options)
        return done.get("failed", False), done["changed"], done["armed"]

    assert ansible.task("boot_once", "--check", host="o2", profile="menu", serial=1)["failed"]
    assert boot() == (True, True, False) and boot() == (True, False, False), "a first serial may have run on a lost cluster"
    assert boot(serial_is_new=False) == (False, False, False)
    assert boot(serial_is_new=True) == (False, True, True)
    client.run("curl", "-sf", f"http://{node.ip}/boot/{mac.replace(':', '-')}.ipxe")
    wait_for("the boot to begin", lambda: node.json("boot", "show", "o2")["phase"] != "PHASE_ARMED")
    client.run("curl", "-sf", f"http://{node.ip}/phone-home/{mac}?status=ok")
    node.pxectl("boot", "show", "o2", "--wait")
    assert boot() == (False, False, False), "the serial has run on this host"
    node.pxectl("host", "remove", "o2", "--yes")
    node.pxectl("host", "add", "o2", "--mac", mac)
    assert "set serial: 2" in " ".join(ansible.task("boot_once", host="o2", profile="menu", serial=1)["warnings"])
    assert boot() == (False, False, False)
    assert boot(serial_is_new=True) == (False, False, False), "the serial is known to have run on this machine"


# Passes requests on to a node, and loses its first answer to a change.
LOSING = """
import ssl, sys, urllib.error, urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
node, ca = sys.argv[1:]
lost = []

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))) or None
        request = urllib.request.Request(node + self.path, body, dict(self.headers), method=self.command)
        try:
            answer = urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca))
        except urllib.error.HTTPError as error:
            answer = error
        text = answer.read()
        if self.command != "GET" and not lost:
            lost.append(text)
            print("lost", answer.status, flush=True)
            return
        self.send_response(answer.status)
        self.send_header("ETag", answer.headers.get("ETag", ""))
        self.end_headers()
        self.wfile.write(text)

    do_POST = do_PATCH = do_DELETE = do_GET

server = HTTPServer(("127.0.0.1", 8080), Handler)
print("ready", flush=True)
server.serve_forever()
"""


def test_a_change_whose_answer_was_lost_is_made_once(lab, ansible):
    client, env = ansible.client, dict(ansible.env)
    with open(ansible.dir / "losing", "w+", encoding="utf-8") as out:
        relay = subprocess.Popen(client.isolated(sys.executable, "-c", LOSING, f"https://{lab.nodes[0].ip}:7443", env["PXE_API_CA"]), stdout=out)
        try:
            wait_for("the relay", lambda: "ready" in (ansible.dir / "losing").read_text())
            ansible.env["PXE_API_URL"] = "http://127.0.0.1:8080," + env["PXE_API_URL"].split(",")[1]
            assert changed([ansible.task("host", name="l1", mac=["52:54:00:5d:00:41"])]) == [True]
        finally:
            ansible.env = env
            relay.kill()
            relay.wait()
    assert (ansible.dir / "losing").read_text().splitlines() == ["ready", "lost 201"]
    made = lab.nodes[0].json("audit", "list", "--who", "ansible")["entries"]
    assert [entry["what"] for entry in made if "l1" in entry["what"]] == ["host l1 added"], made


def test_a_node_that_is_down_is_passed_over(lab, ansible):
    first, second, _ = lab.nodes
    first.kill(signal.SIGKILL)
    try:
        assert changed([ansible.task("host", name="d1", mac=["52:54:00:5d:00:31"])]) == [True]
        assert second.json("host", "show", "d1")["name"] == "d1"
    finally:
        first.start()
        lab.wait_serving()


def test_each_module_documents_all_that_it_takes(ansible):
    for module in ("host", "group", "profile"):
        told = json.loads(ansible.run("ansible-doc", "--json", f"pxecluster.pxe.{module}").stdout)
        options = told[f"pxecluster.pxe.{module}"]["doc"]["options"]
        assert {"name", "state", "vars", "profile" if module != "profile" else "kernel", "more", "api_url", "token"} <= set(options), options


def test_an_automatic_address_follows_the_named_subnet(lab, ansible):
    node = lab.nodes[0]
    node.pxectl("subnet", "add", "annex", "10.204.0.0/24")
    node.pxectl("pool", "add", "annex", "--subnet", "annex", "--range", "10.204.0.20-10.204.0.29")
    tasks = [{"pxecluster.pxe.host": {"name": "moved", "mac": ["52:54:00:5d:07:01"], "ip": ip}}
             for ip in ("auto", "auto:annex", "auto:lab", "auto:typo")]
    *results, mistyped = ansible.play(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    assert changed(results) == [True, False, True] and mistyped["failed"]
    assert [result["object"]["ip"].split(".")[1] for result in results] == ["204", "204", "77"]
    assert any("auto:SUBNET" in warning for warning in results[0]["warnings"])
