"""The states of an installation, as every view shows them. A DHCP client and curl play the installer."""

import json
import os
import signal
import subprocess
import tomllib
import uuid
import xml.etree.ElementTree as xml

import pytest
import yaml
from modes import both_modes, ignore_proxy_offers

from lab import PATIENCE, spawn, wait_for

pytestmark = both_modes

IPXE = ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000", "-x", "77:69505845")


class Host:
    """A declared machine that normally boots from its disk, with an installer profile of its own."""

    def __init__(self, lab, client, *options):
        self.lab, self.client, self.name, self.profile = lab, client, client.name, f"install-{client.name}"
        self.node = lab.nodes[0]
        self.base = f"http://{self.node.ip}"
        answers = client.dir / "answers"
        answers.write_text("answers of {{profile}} for {{name}}\n")
        self.node.pxectl("profile", "add", self.profile, "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img",
                         "--template", f"answers={answers}", *options)
        self.node.pxectl("host", "add", self.name, "--mac", client.mac, "--ip", "auto", "--profile", "local")

    def get(self, path, *more):
        return self.client.run("curl", "-s", "--noproxy", "*", *more, self.base + path).stdout

    def boot(self, query=""):
        """From the firmware's DHCP request to the system's. Returns whether it got a kernel.
        Repeats the request, as iPXE does, while a cluster that has just gained its quorum holds a try back."""
        assert self.client.udhcpc(*IPXE)
        number = os.urandom(4).hex()
        if "vmlinuz" not in wait_for("a decision", lambda: "Trying again" not in (text := self.script(number, query)) and text):
            return False
        self.start_installer()
        return True

    def script(self, number, query=""):
        return self.get(f"/boot/{self.client.mac}.ipxe?boot={number}{query}")

    def start_installer(self):
        self.get("/tiny/vmlinuz")
        self.get("/tiny/initrd.img")
        wait_for("the history to show the initrd", lambda: "initrd.img" in str(self.history()[0]["steps"]))
        assert self.client.udhcpc("-V", "d-i")

    def boot_again(self):
        assert self.boot(), "a machine that was reset must get the installer again, not its half-written disk"

    def report(self, query, *more):
        assert self.get(f"/phone-home/{self.client.mac}?{query}", *more) == "ok\n"

    def once(self):
        return self.node.json("boot", "show", self.name)

    def history(self):
        return self.node.json("boot", "history", self.name)["boots"]

    def metric(self, line):
        return float(next((text.split()[-1] for text in self.get("/metrics").splitlines() if text.startswith(line + " ")), 0))

    def shows(self, word, once, boot):
        """Waits until boot show, the history and the metrics agree on a state."""
        wait_for(f"boot show to say {once}", lambda: self.once()["state"] == once)
        assert ["state", word] in [line.split() for line in self.node.pxectl("boot", "show", self.name).stdout.splitlines()]
        wait_for(f"the history to say {boot}", lambda: self.history()[0]["state"] == boot)
        assert word in self.node.pxectl("boot", "history", self.name).stdout.splitlines()[1].lower()
        wait_for(f"the metric of {word}", lambda: self.metric(f'pxecluster_installations{{state="{word}"}}') == 1)
        phase = self.once()["phase"].removeprefix("PHASE_").lower()
        wait_for(f"the metric of the phase {phase}", lambda: self.metric(f'pxecluster_one_time_boots{{phase="{phase}"}}') >= 1)

    def arm_and_wait(self, *options, node=None):
        node = node or self.node
        words = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf,
                 "boot", "once", self.name, self.profile, "--wait", *options]
        self.progress = self.client.dir / "progress"
        with open(self.progress, "w", encoding="utf-8") as err:
            self.waiting = spawn([str(word) for word in words], stdout=subprocess.PIPE, stderr=err, text=True)
        self.has_printed("armed")

    def has_printed(self, text):
        wait_for(f"--wait to print '{text}'", lambda: text in self.progress.read_text())

    def result(self):
        out, _ = self.waiting.communicate(timeout=PATIENCE)
        return self.waiting.returncode, out


@pytest.fixture
def make_host(healthy, bootable, client):
    made = []
    ignore_proxy_offers(client)

    def make(*options):
        made.append(Host(healthy, client, *options))
        return made[0]

    yield make
    for host in made:
        if getattr(host, "waiting", None) and host.waiting.poll() is None:
            host.waiting.kill()
            host.waiting.communicate()
        host.node.pxectl("host", "set", host.name, "--locked", "no", "--yes")
        host.node.pxectl("host", "remove", host.name, "--yes")


def test_an_installation_ends_with_its_report_and_survives_a_reset(make_host):
    host = make_host("--ends", "report")
    finished = f'pxecluster_boots_finished_total{{profile="{host.profile}"}}'
    host.arm_and_wait()
    assert host.boot()
    host.has_printed("installing, try 1 of 3: the installer has started")
    host.shows("installing", "ONCE_CLAIMED", "BOOT_INSTALLING")
    host.report("status=installing&text=partitioning")
    host.has_printed("try 1 of 3: partitioning")
    assert host.metric(finished) == 0

    host.boot_again()
    host.has_printed("installing, try 2 of 3")
    host.report("status=ok")
    code, out = host.result()
    assert code == 0 and f"{host.name}: installed after" in out, out
    host.shows("installed", "ONCE_DONE", "BOOT_INSTALLED")
    assert host.history()[1]["state"] == "BOOT_REPLACED" and host.metric(finished) == 1
    assert f"installed {host.profile}" in host.node.pxectl("boot", "log", host.name).stdout
    assert not host.boot()


@pytest.mark.parametrize("reports", [[("status=failed&text=no+disk",)], [("", "-d", ' {"status": "failed", "text": "no disk"}')],
                                     [("status=ok",), ("status=ERROR&text=no+disk",)]], ids=["query", "json", "after success"])
def test_a_reported_failure_is_final(make_host, reports):
    host = make_host("--ends", "report")
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.boot()
    for report in reports:
        host.report(*report)
        wait_for("the report to count", lambda: host.once()["state"] != "ONCE_CLAIMED")
    host.shows("failed", "ONCE_FAILED", "BOOT_FAILED")
    host.report("status=ok")
    done = host.node.pxectl("boot", "show", host.name, "--wait", check=False)
    assert done.returncode == 1 and "no disk" in done.stdout, done
    assert host.history()[0]["state"] == "BOOT_FAILED" and not host.boot()


def test_a_silent_installation_fails_at_its_time_limit(make_host):
    host = make_host("--ends", "report", "--time-limit", "5s")
    host.arm_and_wait("-o", "json")
    assert host.boot()
    for unreadable in (("-d", "log=" + "x" * 9000 + "&status=failed"), ("-F", "status=failed"), ("-d", '{"status": "failed"'), ()):
        host.report("", *unreadable)
    code, out = host.result()
    assert code == 1 and json.loads(out)["text"] == "no result within the time limit of 5s", out
    assert f"pxectl profile set {host.profile} --time-limit" in json.loads(out)["summary"]["advice"], out
    host.shows("failed", "ONCE_FAILED", "BOOT_FAILED")
    assert not host.boot()


def test_waiting_does_not_succeed_without_a_result(make_host):
    host = make_host("--ends", "report")
    done = host.node.pxectl("boot", "once", host.name, host.profile, "--wait", "--timeout", "1s", check=False)
    assert done.returncode == 1 and f"boot show {host.name} --wait" in done.stderr, done
    for change, words in ((("once", host.name, "local"), "was replaced"), (("cancel", host.name), "was cancelled")):
        host.arm_and_wait()
        host.node.pxectl("boot", *change)
        assert host.result()[0] == 1
        host.has_printed(words)


@pytest.mark.full
def test_a_report_counts_although_the_host_was_renamed_while_it_waited(make_host, healthy):
    host, other = make_host("--ends", "report"), healthy.nodes[1]
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.boot()
    healthy.partition(healthy.nodes[:1], healthy.nodes[1:])
    wait_for("a leader of the majority", lambda: (other.own_status() or {}).get("leader") in ("pxe2", "pxe3"))
    assert "not committed yet" in host.get(f"/phone-home/{host.client.mac}?status=ok")
    other.pxectl("host", "rename", host.name, "renamed")
    host.name = "renamed"
    healthy.heal()
    wait_for("the result", lambda: other.json("boot", "show", host.name)["state"] == "ONCE_DONE")
    healthy.wait_equal()


def test_a_report_without_a_quorum_counts_and_waiting_outlasts_its_node(make_host, healthy):
    host = make_host("--ends", "report")
    host.arm_and_wait(node=healthy.nodes[1])
    assert host.boot()
    for node in healthy.nodes[1:]:
        node.kill(signal.SIGKILL)
    host.has_printed("still waiting")
    assert "not committed yet" in host.get(f"/phone-home/{host.client.mac}?status=ok")
    healthy.nodes[2].start(wait=False)
    script = wait_for("a decision on its next boot", lambda: "Trying again" not in (text := host.script("2")) and text, every=0.05)
    assert "vmlinuz" not in script, "the installed disk would be erased"
    code, out = host.result()
    assert code == 0 and "installed after" in out, out


@pytest.mark.full
@pytest.mark.parametrize("status, once, boot", [("ok", "ONCE_DONE", "BOOT_INSTALLED"), ("installing", "ONCE_FAILED", "BOOT_FAILED")])
def test_a_host_that_is_declared_by_uuid_is_followed_too(make_host, status, once, boot):
    host = make_host("--ends", "report", "--time-limit", "5s" if once == "ONCE_FAILED" else "1h")
    digits = f"{int(host.client.mac[-2:], 16):02x}" * 8
    host.node.pxectl("host", "remove", host.name, "--yes")
    host.node.pxectl("host", "add", host.name, "--uuid", str(uuid.UUID(digits + "0123456789abcdef")), "--profile", "local")
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc(*IPXE, "-x", f"97:00{digits}0123456789abcdef")
    wait_for("the machine to be known by its UUID", lambda: "vmlinuz" in host.script("1"))
    host.report(f"status={status}")
    wait_for("its result", lambda: host.once()["state"] == once and host.history()[0]["state"] == boot)


def test_an_answer_file_with_a_bare_report_installs_once_and_claims_no_result(make_host):
    host = make_host()
    medium, answers = host.client.dir / "medium", host.client.dir / "answers"
    (medium / "debian-installer/amd64").mkdir(parents=True)
    for name in ("linux", "initrd.gz"):
        (medium / "debian-installer/amd64" / name).write_text(name)
    answers.write_text("d-i preseed/late_command string wget -q -O /dev/null {{phone_home}}\n")
    host.node.pxectl("image", "push", "debian-12", medium)
    host.node.pxectl("profile", "remove", host.profile, "--yes")
    assert "without status=ok" in host.node.pxectl("profile", "add-os", "debian-12", host.profile, "--preseed", answers).stderr
    host.node.pxectl("--yes", "boot", "once", host.name, host.profile)
    assert host.client.udhcpc(*IPXE) and "initrd.gz" in host.script("1")
    host.report("")
    wait_for("the end of the boot", lambda: host.once()["state"] == "ONCE_UNKNOWN")
    assert not host.once().get("installation") and "initrd.gz" not in host.script("2")


def test_other_profiles_still_end_with_the_first_address(make_host):
    host = make_host()
    host.arm_and_wait()
    assert host.boot()
    code, out = host.result()
    assert code == 0 and "done: the system requested an address" in out, out
    assert host.history()[0]["state"] == "BOOT_UP"


@pytest.mark.parametrize("options, cause", [(("--args", "x={{vars.x}}"), "--var x=VALUE"), (("--initrd", "absent.img"), "absent.img"),
                                            (("--args", "log={{syslog}}"), "{{syslog}} is not defined")])
def test_a_profile_that_cannot_be_rendered_is_not_armed(make_host, options, cause):
    host = make_host(*options)
    done = host.node.pxectl("boot", "once", host.name, host.profile, check=False)
    assert done.returncode == 2 and cause in done.stderr, done
    assert host.node.pxectl("boot", "show", host.name, check=False).returncode == 6


def test_values_that_are_known_only_at_boot_time_do_not_prevent_arming(make_host):
    host = make_host("--args", "{{uuid}} {{vars.by_arch}}")
    host.node.pxectl("group", "add", "bios", "--match", "arch=bios", "--var", "by_arch=1")
    host.node.pxectl("boot", "once", host.name, host.profile)
    host.node.pxectl("group", "remove", "bios", "--yes")


@pytest.mark.parametrize("built_in", [True, False])
def test_every_node_remembers_a_choice_from_a_menu(make_host, healthy, built_in):
    host = make_host("--ends", "report", "--every-boot", "yes" if built_in else "no")
    menu = "menu" if built_in else f"menu-{host.name}"
    if not built_in:
        host.node.pxectl("profile", "add", menu, "--menu-timeout", "9s", "--menu-item", "Disk=local", "--menu-item", f"Install={host.profile}")
    host.node.pxectl("host", "set", host.name, "--profile", menu)
    lines = host.client.udhcpc(*IPXE) and host.get(f"/boot/{host.client.mac}.ipxe").splitlines()
    item = next(line for line in lines if line.startswith("item ") and (host.profile in line or line.endswith(" Install")))
    assert ("ERASES A DISK" in item) == built_in
    assert host.boot(f"&{'profile' if built_in else 'item'}={item.split()[1]}")
    for node in healthy.nodes:
        host.base = f"http://{node.ip}"
        wait_for(f"the answers from {node.name}", lambda: host.get(f"/t/{host.client.mac}/answers") == f"answers of {host.profile} for {host.name}\n")


@pytest.mark.full
def test_quoted_values_arrive_unchanged_by_get_and_post(make_host):
    texts = {"a.sh": "printf %s {{vars.x|sh}}", "a.json": '{"x": {{vars.x|json}}, "keys": {{ vars.keys | list }}}', "a.yaml": "x: {{vars.x|json}}",
             "a.toml": "x = {{vars.x|json}}", "a.xml": '<a x="{{vars.x|xml}}">{{vars.x|xml}}</a>'}
    host = make_host()
    for name, text in texts.items():
        (host.client.dir / name).write_text(text)
        host.node.pxectl("profile", "set", host.profile, "--template", f"{name}={host.client.dir / name}")
    keys = ["ssh-rsa " + "A" * 900 + " Kim's \"key\"", "ssh-ed25519 " + "B" * 900]
    host.node.pxectl("host", "set", host.name, "--profile", host.profile, "--var", f"keys=# team\n{keys[0]}\r\n\n {keys[1]} \n")
    assert host.client.udhcpc()

    def get(name, *more):
        return host.get(f"/t/{host.client.mac}/{name}", *more)

    for value in ("no", "0123", "Kim's \"$(id)\" `id` \\n \\", "<&> #: {a} ü\u2028", "two\n\tlines\n"):
        host.node.pxectl("host", "set", host.name, "--var", f"x={value}")
        wait_for("the new value", lambda: json.loads(get("a.json") if "{" == get("a.json")[0] else "{}") == {"x": value, "keys": keys})
        assert subprocess.run(["sh"], input=get("a.sh"), text=True, capture_output=True, check=True).stdout == value
        assert yaml.safe_load(get("a.yaml")) == tomllib.loads(get("a.toml", "-d", "y" * 50000)) == {"x": value}
        element = xml.fromstring(get("a.xml"))
        assert element.text == element.get("x") == value
    site = host.client.dir / "site.yaml"
    site.write_text(host.node.pxectl("export").stdout)
    assert host.node.pxectl("diff", "-f", site, check=False).returncode == 0
