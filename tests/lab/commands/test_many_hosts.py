"""`host set`, `host remove` and `boot cancel` for many hosts, which the node resolves and applies, and the cost of `apply`."""

import contextlib
import json
import os
import pty
import select
import signal
import socket
import subprocess
import threading
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab
from previous_release import PREVIOUS_BUILD, needs_previous
from test_api import tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller

from lab import PATIENCE, remove, spawn

pytestmark = pytest.mark.full


def site_file(node, prefix, count, **settings):
    """The hosts PREFIX0000 and so on, in the group PREFIX."""
    hosts = [{"name": f"{prefix}{i:04}", "mac": f"52:54:{ord(prefix):02x}:00:{i >> 8:02x}:{i & 255:02x}", "groups": [prefix], **settings}
             for i in range(count)]
    file = node.dir / f"{prefix}.json"
    file.write_text(json.dumps({"version": 1, "groups": [{"name": prefix}], "hosts": hosts}))
    return file


def declare(node, prefix, count, **settings):
    node.pxectl("--yes", "apply", site_file(node, prefix, count, **settings), "--arm-after-restore")


def outcomes(report):
    return [result["outcome"] for result in report["results"]]


def reported(node, *words):
    """Returns the last JSON object of the command's output."""
    output = node.pxectl("--yes", "-o", "json", *words, check=False).stdout
    return json.loads(output[output.rfind("\n{") + 1:])


@contextlib.contextmanager
def relayed(node, last_request=None, on_request=lambda data: None):
    """Yields the options for a relay to the node's socket, and a list that receives the sizes of all that it relays.
    The relay closes the connection instead of passing on the reply to the request that contains `last_request`."""
    path, sizes = node.dir / "relay.sock", []

    def relay():
        with listener, listener.accept()[0] as client, socket.socket(socket.AF_UNIX) as server:
            server.connect(str(node.dir / "run" / "api.sock"))
            sent = b""
            while data := (source := select.select([client, server], [], [])[0][0]).recv(1 << 20):
                if source is server and last_request and last_request in sent:
                    sizes.append(None)
                    return
                if source is client:
                    on_request(data)
                (server if source is client else client).sendall(data)
                sent += data if source is client else b""
                sizes.append(len(data))
    listener = socket.create_server(str(path), family=socket.AF_UNIX)
    listener.settimeout(PATIENCE)
    thread = threading.Thread(target=relay)
    thread.start()
    try:
        yield ("--socket", path), sizes
    finally:
        thread.join()
        path.unlink()


def traffic(node, *words):
    with relayed(node) as (options, sizes):
        node.pxectl(*options, "--node", node.name, "--yes", *words)
    return sum(sizes)


@pytest.fixture
def node(healthy):
    return healthy.nodes[0]


def test_a_change_of_40_hosts_transfers_no_more_in_a_large_site(node):
    def measure():
        for hosts in [f"a{i:04}" for i in range(40)], ["a[0000-0039]"], ["@a"]:
            declare(node, "a", 40)
            node.pxectl("boot", "once", *(hosts if len(hosts) > 1 else ["a0007"]), "local")
            yield traffic(node, "host", "set", *hosts, "--var", "role=db")
            yield traffic(node, "boot", "cancel", *hosts)
            yield traffic(node, "host", "remove", *hosts)
    small = list(measure())
    declare(node, "b", 1000)
    # The names of the other hosts alone would have 7 000 bytes.
    assert max(large - before for before, large in zip(small, measure())) < 7000
    assert outcomes(reported(node, "host", "set", "@b", "--lease", "2h")) == ["done"] * 1000
    assert outcomes(reported(node, "host", "remove", "b[0000-0199]")) == ["done"] * 200
    node.pxectl("--yes", "apply", "--prune", site_file(node, "b", 1))


def test_the_traffic_of_apply_is_proportional_to_the_hosts(node):
    def measure(count):
        for hosts, role in (count, "web"), (count, "web"), (count, "db"), (1, "db"):
            yield traffic(node, "apply", "--prune", site_file(node, "c", hosts, vars={"role": role})) / count
    in_one_commit, in_steps = list(measure(300)), list(measure(3000))
    assert all(many < 1.3 * few for few, many in zip(in_one_commit, in_steps)), (in_one_commit, in_steps)


@pytest.mark.parametrize("prefix, command", [("d", "host set @d --remove-group d"), ("e", "host remove @e"), ("f", "boot cancel @f")])
def test_another_node_takes_the_retry_of_a_change_that_has_emptied_its_selection(node, prefix, command):
    declare(node, prefix, 3, once={"profile": "local", "serial": 1})
    declared = node.json("audit", "list")["entries"][-1]
    with relayed(node, f"{prefix}0000".encode()) as (options, sizes):
        report = reported(node, *options, *command.split())
    assert sizes[-1] is None and (report["code"], outcomes(report)) == (0, ["done"] * 3)
    assert node.json("audit", "list")["entries"][::-1].index(declared) == (1 if prefix == "d" else 3)


@contextlib.contextmanager
def at_terminal(node, *words):
    """Yields the process, a function that returns its next question, and one that answers."""
    keyboard, terminal = pty.openpty()
    command = ["ip", "netns", "exec", node.ns, node.bin / "ctl/pxectl", "--dir", node.conf, "-o", "json", *words]

    def question():
        text = b""
        while not text.endswith(b"[y/N] "):
            text += (data := os.read(process.stderr.fileno(), 4096))
            assert data, text
        return text.decode()
    with spawn(command, stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process, open(keyboard, "wb", buffering=0) as keys:
        os.close(terminal)
        yield process, question, keys.write


def test_a_removal_spares_new_members_and_hosts_that_were_locked_since_the_question(node):
    declare(node, "g", 2)
    node.pxectl("group", "add", "vault")
    node.pxectl("host", "set", "g0001", "--add-group", "vault")
    with at_terminal(node, "host", "remove", "@g") as (process, question, answer):
        assert "g0000, g0001\n" in question()
        node.pxectl("host", "add", "g0", "--mac", "52:54:00:00:07:07", "--group", "g")
        node.pxectl("host", "set", "g0000", "--var", "role=db")
        node.pxectl("group", "set", "vault", "--locked", "yes")
        answer(b"y\n")
        assert process.wait(PATIENCE) == 7
        report = json.load(process.stdout)
    assert outcomes(report) == ["done", "failed"]
    assert (report["errors"][0]["code"], report["errors"][0]["object"]) == ("locked", {"kind": "group", "name": "vault"})
    assert node.pxectl("-o", "name", "host", "list", "@g").stdout.split() == ["g0", "g0001"]
    node.pxectl("group", "set", "vault", "--locked", "no")
    assert reported(node, "host", "remove", "@g")["warnings"] == []


def test_ctrl_c_ends_a_removal_after_the_current_host(node):
    def interrupt(request):
        if b"k0000" in request:
            process.send_signal(signal.SIGINT)
    declare(node, "k", 3)
    with relayed(node, on_request=interrupt) as (options, _), at_terminal(node, *options, "--node", node.name, "host", "remove", "@k") as terminal:
        process, question, answer = terminal
        question()
        answer(b"y\n")
        assert process.wait(PATIENCE) == -signal.SIGINT
        assert outcomes(json.load(process.stdout)) == ["done", "not_started", "not_started"]
    assert node.pxectl("-o", "name", "host", "list", "@k").stdout.split() == ["k0001", "k0002"]


def test_a_confirmation_does_not_cover_a_host_that_joins_the_group_later(node, bootable):
    declare(node, "h", 2)
    node.pxectl("profile", "add", "wipe", "--image", "tiny", "--kernel", "vmlinuz", "--erases", "yes")
    node.pxectl("profile", "add", "wiping", "--menu-item", "Wipe=wipe", "--menu-item", "Disk=local", "--menu-timeout", "5s")
    with at_terminal(node, "host", "set", "@h", "--profile", "wiping") as (process, question, answer):
        question()
        declare(node, "h", 3)
        answer(b"y\n")
        assert "h0002" in question()
        answer(b"n\n")
        assert process.wait(PATIENCE) == 1
    assert not any(host["profile"] for host in node.json("host", "list", "@h")["hosts"])


def test_one_host_by_its_name_has_a_result_and_the_texts_of_one_object(node):
    declare(node, "l", 1)
    done = node.pxectl("host", "set", "l0000", "--ip", "auto", "--profile", "local", "--lease", "5s")
    ip = node.json("host", "show", "l0000")["ip"]
    assert done.stdout.startswith(f"host l0000 changed: {ip}, boots local (revision ") and "This applies to" not in done.stderr, done
    assert node.json("audit", "list")["entries"][-1]["what"].startswith("host l0000 changed: ")
    assert outcomes(reported(node, "host", "set", "l0000", "--lease", "2h")) == ["done"]
    assert outcomes(reported(node, "host", "set", "l0000", "--profile", "absent")) == ["failed"]
    assert [reported(node, "host", "set", name, "--lease", "2h")["code"] for name in ("absent", "a,b")] == [6, 2]
    node.pxectl("host", "remove", "l0000")


def test_concurrent_patches_all_take_effect(healthy, node):
    declare(node, "i", 5)
    commands = [["ip", "netns", "exec", one.ns, one.bin / "ctl/pxectl", "--dir", one.conf, "-q", "host", "set", "@i", "--var", f"v{number}=x"]
                for number, one in enumerate(healthy.nodes * 3)]
    assert [process.wait(PATIENCE) for process in [spawn(words) for words in commands]] == [0] * len(commands)
    assert [len(host["vars"]) for host in node.json("host", "list", "@i")["hosts"]] == [len(commands)] * 5


@pytest.mark.sanitized
def test_the_tasks_report_what_pxectl_reports(node, tools):  # noqa: F811
    operator = Caller(tools["operator"], node)
    steps = [("host-set", {"groups": ["other"], "locked": "yes"}, "--group other --locked yes"),
             ("host-set", {"profile": "absent"}, "--profile absent"),
             ("host-set", {"more_args": "{{nothing}}"}, "--more-args {{nothing}}"),
             ("boot-cancel", {}, ""), ("boot-cancel", {}, ""), ("host-remove", {}, ""), ("host-set", {"locked": "no"}, "--locked no"),
             ("host-remove", {}, "")]

    def prepare():
        declare(node, "j", 3)
        node.pxectl("boot", "once", "j0001", "local")

    def essence(report):
        """A task names its own member in `field`."""
        return {key: [{**item, "revision": None, "field": "field" in item} for item in report.get(key, [])]
                for key in ("results", "warnings", "notes", "errors")}
    node.pxectl("group", "add", "other")
    prepare()
    reports = [reported(node, *kind.split("-"), "j*", *options.split()) for kind, _, options in steps]
    assert [report["code"] for report in reports] == [0, 2, 2, 0, 6, 7, 0, 0]
    prepare()
    for (kind, body, _), report in zip(steps, reports):
        assert essence(operator.run(kind, report["code"], hosts=["j*"], **body)["result"]) == essence(report)
    entries = node.json("audit", "list")["entries"][-5:]
    assert {entry["who"] for entry in entries} == {f"{tools['operator'].client.name}-operator"}
    assert all(entry["from"] not in ("", node.ip, node.name) for entry in entries)
    Caller(tools["viewer"], node).send("POST", "/run/host-remove", {"hosts": ["j*"]}, expect=403)


COMPARED = ["host set @m --var a=1 --var b= --lease 2h --option domain-name=example.org --quirk broadcast=yes --more-args quiet",
            "host set m* --ip auto --ignore no --bond off --https-boot no", "host set m000[1] --hostname one --bmc ipmi://10.77.0.9",
            "host set @m --mac 52:54:00:00:00:01", "host set m0000 absent --lease 1h", "host set @m --profile absent", "host set @m --lease soon",
            "boot once m0001 m0002 local", "boot cancel m0000 m0001", "boot cancel @m", "boot cancel @m", "boot cancel absent",
            "boot once m0001 local", f"boot cancel a,b {'x' * 200} m0001", "host remove a,b m0000",
            "host set m[0000-0001] --locked yes", "host remove absent", "host remove m0000 absent m0001", "host remove x*", "host remove @m",
            "host set m* --locked no", "host remove m*"]


@pytest.mark.release
@needs_previous
@pytest.mark.parametrize("daemon", [BUILD, PREVIOUS_BUILD], ids=["new node", "old node"])
def test_the_results_are_those_of_the_released_pxectl(daemon):
    def run(client):
        node.bin = Path(client)
        declare(node, "m", 3)
        for command in COMPARED:
            report = reported(node, *command.split())
            hosts = [{key: value for key, value in host.items() if value} for host in node.json("host", "list")["hosts"]]
            yield (command, report["code"], [(one["name"], one["outcome"]) for one in report.get("results", [])],
                   [(one["kind"], one.get("name")) for one in report["errors"]], hosts)
    name = f"pxm{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        [node] = lab.nodes
        node.bin = Path(daemon)
        lab.form()
        for old, new in zip(list(run(PREVIOUS_BUILD)), run(BUILD)):
            assert new == old
        test_concurrent_patches_all_take_effect(lab, node)
        finish(lab)
    finally:
        remove(name)
