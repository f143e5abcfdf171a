"""`boot once --wait` for a rack: canaries, the failure limit and the table of results. A DHCP client and curl play each installer."""

import json
import os
import re
import signal
import subprocess

import pytest
from consent import is_refused
from controllers import Redfish

from lab import PATIENCE, spawn, wait_for

NAMES = ["r1", "r2", "r3", "r4"]
IPXE = ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000", "-x", "77:69505845")


class Rack:
    def __init__(self, lab):
        self.lab, self.node, self.process = lab, lab.nodes[0], None
        self.progress = lab.dir / "progress"
        self.clients = {name: lab.client(name, f"52:54:00:7e:00:0{name[1]}") for name in NAMES}
        self.bmcs = {name: Redfish(lab, f"bmc{name}", 20 + int(name[1])) for name in NAMES}
        self.node.pxectl("group", "add", "rack")
        for name in NAMES:
            self.node.pxectl("host", "add", name, "--mac", self.clients[name].mac, "--ip", "auto", "--profile", "local", "--group", "rack",
                             "--bmc", self.bmcs[name].url)
        self.node.pxectl("host", "power", "login", "@rack", "--user", "admin", "--password-file", "-", input="s3cret\n")

    def start(self, *options, hosts=("@rack",)):
        for bmc in self.bmcs.values():
            bmc.asked()
        words = ["ip", "netns", "exec", self.node.ns, self.node.bin / "ctl" / "pxectl", "--dir", self.node.conf,
                 "boot", "once", *hosts, "install", "--wait", "--yes", *options]
        with open(self.progress, "w", encoding="utf-8") as err:
            self.process = spawn([str(word) for word in words], stdout=subprocess.PIPE, stderr=err, text=True)

    def has_printed(self, text):
        wait_for(f"pxectl to print '{text}'", lambda: text in self.progress.read_text())

    def get(self, name, path):
        return self.clients[name].run("curl", "-s", "--noproxy", "*", f"http://{self.lab.nodes[1].ip}{path}").stdout

    def report(self, name, status):
        assert self.get(name, f"/phone-home/{self.clients[name].mac}?status={status}&text=disk+{status}") == "ok\n"

    def install(self, name, status="ok"):
        self.has_printed(f"{name}: armed")
        assert self.clients[name].udhcpc(*IPXE)
        script = f"/boot/{self.clients[name].mac}.ipxe?boot={os.urandom(4).hex()}"
        wait_for("the installer's script", lambda: "vmlinuz" in self.get(name, script))
        self.report(name, status)

    def armed(self):
        return [name for name in NAMES if "ONCE_ARMED" in self.node.pxectl("boot", "show", name, "-o", "json", check=False).stdout]

    def restarted(self):
        """The hosts whose BMC has received a reset since the last call."""
        return [name for name, bmc in self.bmcs.items() if "ComputerSystem.Reset" in str(bmc.asked())]

    def results(self, code):
        """The RESULT column by host, without durations."""
        out, _ = self.process.communicate(timeout=PATIENCE)
        assert self.process.returncode == code, self.progress.read_text()
        rows = [line.split(None, 2) for line in out.split("\n\n")[-1].splitlines()]
        assert rows[0] == ["HOST", "TRIES", "RESULT"], out
        return {host: result.split(" after ")[0] for host, _, result in rows[1:]}


@pytest.fixture(scope="module")
def machines(lab):
    rack = Rack(lab)
    yield rack
    for bmc in rack.bmcs.values():
        bmc.stop()


@pytest.fixture
def rack(healthy, bootable, machines):
    if machines.node.pxectl("profile", "show", "install", check=False).returncode != 0:
        machines.node.pxectl("profile", "add", "install", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--ends", "report")
    yield machines
    if machines.process is not None and machines.process.poll() is None:
        machines.process.kill()
        machines.process.communicate()
    for rollout in machines.node.json("rollout", "list")["rollouts"][-2:]:
        machines.node.cancel("rollout", rollout["number"])
    for name in machines.armed():
        machines.node.cancel("boot", name)


def test_the_others_start_only_after_the_canary_has_succeeded(rack):
    rack.start("--power-cycle", "--canary", 1, hosts=("r3", "@rack"))
    rack.install("r3", "installing")
    rack.has_printed("disk installing")
    assert (rack.armed(), rack.restarted()) == ([], ["r3"])
    rack.report("r3", "ok")
    for name in ("r1", "r2", "r4"):
        rack.install(name)
    assert rack.results(0) == dict.fromkeys(NAMES, "installed")
    assert rack.restarted() == ["r1", "r2", "r4"]


def test_one_failed_canary_stops_the_others_despite_a_higher_limit(rack):
    rack.start("--power-cycle", "--canary", 2, "--max-failures", 3)
    rack.install("r1")
    rack.install("r2", "failed")
    results = rack.results(1)
    assert "disk failed" in results.pop("r2")
    assert results == {"r1": "installed", "r3": "not started", "r4": "not started"}
    assert (rack.armed(), rack.restarted()) == ([], ["r1", "r2"])
    rack.has_printed("a canary failed\n  not started: r3 r4\n")


@pytest.mark.full
def test_failures_add_up_across_batches_and_include_power_failures(rack):
    rack.bmcs["r1"].stop()
    try:
        rack.start("--power-cycle", "--max-failures", 2, "--batch", 1)
        rack.install("r2")
        rack.install("r3", "failed")
        results = rack.results(1)
    finally:
        rack.bmcs["r1"].start()
    assert (results["r1"].split(":")[0], results["r2"], results["r4"]) == ("power control failed", "installed", "not started")
    assert (rack.armed(), rack.restarted()) == ([], ["r2", "r3"])
    log = map(json.loads, rack.node.pxectl("-o", "json", "boot", "log", "r1").stdout.splitlines())
    event = [one for one in log if one["kind"] == "EVENT_BOOT_ONCE" and one["failed"]][-1]
    assert (event["code"], event["facts"]["detail"]) == ("power_failed", event["text"].split(": ", 1)[1])


@pytest.mark.parametrize("options", [(), ("--max-failures", 2, "--batch", 3)], ids=["no limit", "below the limit"])
def test_a_tolerated_failure_still_fails_the_command(rack, options):
    rack.start(*options)
    for name in NAMES:
        rack.install(name, "failed" if name == "r1" else "ok")
    assert [name for name, result in rack.results(1).items() if result == "installed"] == NAMES[1:]


@pytest.mark.full
def test_canaries_start_in_batches_too(rack):
    rack.start("--power-cycle", "--canary", 3, "--batch", 1)
    rack.install("r1", "failed")
    assert rack.results(1)["r2"] == "not started"
    assert (rack.armed(), rack.restarted()) == ([], ["r1"])


@pytest.mark.full
def test_a_boot_replaced_during_power_on_is_not_a_success(rack):
    rack.start("--power-cycle", "--batch", 1, hosts=("r1", "r2"))
    wait_for("the first reset", lambda: "ComputerSystem.Reset" in (rack.bmcs["r1"].dir / "log").read_text())
    rack.node.pxectl("boot", "once", "r1", "tiny")
    rack.install("r2")
    assert rack.results(1) == {"r1": "was replaced by another one", "r2": "installed"}


@pytest.mark.full
def test_power_results_in_json_say_whether_the_machine_was_switched(rack):
    rack.start("--power-cycle", "--canary", 1, "-o", "json", hosts=("r1",))
    rack.has_printed("r1: armed")
    number = rack.node.json("rollout", "list")["rollouts"][-1]["number"]
    wait_for("the power result", lambda: rack.node.json("rollout", "show", number)["hosts"][0]["power"] == "ROLLOUT_POWER_DONE")
    rack.install("r1")
    out, _ = rack.process.communicate(timeout=PATIENCE)
    report = json.loads("[" + out.replace("}\n{", "},{") + "]")[0]["machines"][0]
    assert (report["host"], report["state"], report["changed"], report["error"]) == ("r1", "POWER_STATE_ON", True, "")


def test_an_armed_host_in_a_later_batch_is_refused(rack):
    rack.node.pxectl("boot", "once", "r3", "install")
    done = rack.node.pxectl("boot", "once", "@rack", "install", "--wait", "--canary", 1, check=False)
    assert done.returncode == 1 and "boot cancel r3" in done.stderr, done
    assert rack.armed() == ["r3"]


def test_a_silent_canary_starts_no_other_host(rack):
    rack.start("--canary", 1, "--timeout", "3s")
    assert rack.results(1)["r2"] == "not started"
    assert rack.armed() == ["r1"]


@pytest.mark.parametrize("options, later", [((), "armed"), (("--canary", 1, "--batch", 1), "not started")], ids=["together", "in batches"])
def test_an_interrupted_command_accounts_for_every_host(rack, options, later):
    rack.start(*options)
    rack.install("r1")
    rack.has_printed("r2: armed")
    rack.process.send_signal(signal.SIGTERM)
    results = {host: result.split(":")[0] for host, result in rack.results(-signal.SIGTERM).items()}
    assert results == {"r1": "installed", "r2": "armed", "r3": later, "r4": later}
    assert rack.armed() == [host for host, result in results.items() if result == "armed"]


@pytest.mark.full
def test_an_interrupted_rollout_is_resumed_and_not_repeated(rack):
    rack.start("--canary", 1, "--batch", 1, hosts=("r1", "r2"))
    rack.install("r1")
    rack.has_printed("r2: armed")
    rack.process.send_signal(signal.SIGTERM)
    rack.results(-signal.SIGTERM)
    resume = f"rollout resume {rack.node.json('boot', 'show', 'r2')['rollout']} --wait"
    rack.has_printed(resume)
    again = rack.node.pxectl("boot", "once", "r1", "r2", "install", "--wait", "--canary", 1, check=False)
    assert again.returncode == 7 and resume in again.stderr and rack.armed() == ["r2"], again
    together = rack.node.pxectl("boot", "once", "@rack", "install", check=False)
    assert together.returncode == 7 and resume in together.stderr and rack.armed() == ["r2"], together
    rack.install("r2")
    assert "2 succeeded" in rack.node.pxectl(*resume.split()).stdout


@pytest.mark.full
def test_repeating_a_rollout_that_succeeded_needs_consent(rack):
    rack.start("--canary", 2, hosts=("r1", "r2"))
    rack.install("r1")
    rack.install("r2")
    assert rack.results(0)["r1"] == "installed"
    is_refused(rack.node, "rollout_erases_again", "boot", "once", "@rack", "install", "--batch", "1", "--detach")


@pytest.mark.full
def test_repeating_a_rollout_that_failed_needs_again(rack):
    rack.start("--canary", 2)
    rack.install("r1")
    rack.install("r2", "failed")
    assert rack.results(1)["r1"] == "installed"
    refused = rack.node.pxectl("boot", "once", "r1", "r3", "install", check=False)
    assert refused.returncode == 7 and "finished host r1" in refused.stderr and not rack.armed()
    assert "1 of the hosts would be erased again" in rack.node.pxectl("boot", "once", "r1", "r3", "install", "--again", "--detach").stderr


@pytest.mark.full
@pytest.mark.parametrize("power", ["--wake", "--power-cycle"])
def test_a_plain_command_boots_the_profile_as_it_is_when_the_machine_starts(rack, tmp_path, power):
    node, mac, name = rack.node, rack.clients["r1"].mac, f"late{power}"

    def push(content):
        (tmp_path / "vmlinuz").write_text(content)
        return node.pxectl("image", "push", name, tmp_path, "--yes")

    def answers(text):
        (rack.lab.dir / "answers").write_text(text)
        return "--template", f"answers={rack.lab.dir / 'answers'}"
    push("old kernel")
    node.pxectl("profile", "add", name, "--image", name, "--kernel", "vmlinuz", "--ends", "report", *answers("disk=sda"))
    node.pxectl("boot", "once", "r1", "r2", name, power, "--yes")
    changes = [node.pxectl("profile", "set", name, "--args", "corrected=yes", *answers("disk=nvme0n1")), push("new kernel")]
    assert not any("rollout" in change.stderr for change in changes), changes
    path = f"/boot/{mac}.ipxe?boot={os.urandom(4).hex()}"
    script = wait_for("the installer's script", lambda: "corrected=yes" in (text := rack.get("r1", path)) and text)
    assert rack.get("r1", re.search(r"/[^/\s]+/vmlinuz", script).group()) == "new kernel"
    assert rack.get("r1", f"/t/{mac}/answers") == "disk=nvme0n1"

    assert "is being installed" in node.pxectl("boot", "once", "r1", "r2", name, "--wake").stderr
    refused = node.pxectl("boot", "once", "r1", name, "--power-cycle", "--yes", check=False)
    assert refused.returncode == 7 and "--again" in refused.stderr, refused
    rack.report("r1", "ok")
    node.pxectl("boot", "show", "r1", "--wait")


@pytest.mark.full
def test_a_resume_needs_old_profile_only_after_the_answers_have_changed(rack, tmp_path):
    node = rack.node

    def resume_after_push(**files):
        node.pxectl("rollout", "pause", number)
        for name, content in files.items():
            (tmp_path / name).write_text(content)
        node.pxectl("image", "push", "kept", tmp_path, "--yes")
        return node.pxectl("rollout", "resume", number, check=False)
    for name in ("vmlinuz", "kickstart"):
        (tmp_path / name).write_text("first")
    node.pxectl("image", "push", "kept", tmp_path)
    node.pxectl("profile", "add", "kept", "--image", "kept", "--kernel", "vmlinuz", "--ends", "report", "--args", "inst.ks={{image_url}}/kickstart")
    number = node.pxectl("-o", "name", "boot", "once", "@rack", "kept", "--detach", "--batch", 1, "--again").stdout.strip()
    node.pxectl("profile", "set", "kept", "--title", "Another title")
    resumed = resume_after_push(vmlinuz="second")
    assert resumed.returncode == 0 and "keeps the old one" in resumed.stderr, resumed
    refused = resume_after_push(kickstart="second")
    assert refused.returncode == 7 and "--old-profile" in refused.stderr and not rack.armed(), refused
    node.pxectl("rollout", "resume", number, "--old-profile")


def test_cancelling_a_rack_includes_the_hosts_that_wait_in_a_rollout(rack):
    number = rack.node.pxectl("-o", "name", "boot", "once", "@rack", "install", "--detach", "--batch", 1, "--again").stdout.strip()
    wait_for("the first batch", lambda: rack.armed() == ["r1"])
    assert rack.node.json("boot", "show", "r1")["rollout"] == int(number)
    waiting = rack.node.pxectl("boot", "show", "r2", "--wait", check=False)
    assert waiting.returncode != 0 and f"waiting in rollout {number}" in waiting.stderr, waiting
    rack.node.pxectl("boot", "cancel", "@rack")
    hosts = rack.node.json("rollout", "show", number)["hosts"]
    assert [(host["state"], host["attempts"]) for host in hosts] == [("ROLLOUT_HOST_WITHDRAWN", attempts) for attempts in (1, 0, 0, 0)]


def test_cancelling_a_rack_skips_its_finished_hosts(rack):
    rack.start()
    rack.install("r1")
    rack.has_printed("r4: armed")
    rack.node.pxectl("boot", "cancel", "@rack")
    assert rack.results(1) == {**dict.fromkeys(NAMES, "was cancelled, or the host was renamed or removed"), "r1": "installed"}
    assert rack.armed() == []


def test_an_inspection_can_have_a_canary(rack):
    rack.node.pxectl("profile", "add", "inspect", "--image", "tiny", "--kernel", "vmlinuz")
    rack.node.pxectl("profile", "set", "inspect", "--ends", "inventory")
    done = rack.node.pxectl("boot", "once", "@rack", "inspect", "--wait", "--canary", 1, "--timeout", "1s", check=False)
    assert (done.returncode, rack.armed()) == (1, ["r1"]), done


def test_a_canary_that_retracts_its_success_stops_the_next_batch(rack):
    rack.start("--canary", 1, "--max-failures", 3, "--batch", 1, "-o", "json")
    rack.install("r1")
    rack.has_printed("r2: armed")
    rack.report("r1", "failed")
    out, _ = rack.process.communicate(timeout=PATIENCE)
    records = json.loads("[" + out.replace("}\n{", "},{") + "]")
    assert {record["host"]: record["state"] for record in records} == {"r1": "ONCE_FAILED"}
    rack.has_printed("  disarmed: r2\n")
    assert (rack.process.returncode, rack.armed()) == (1, [])


@pytest.mark.parametrize("words, message", [(("install", "--canary", 1), "need --wait"), (("tiny", "--canary", 1, "--wait"), "--ends report"),
                                            (("install", "--max-failures", 0, "--wait"), "from 1"),
                                            (("install", "--until", "up", "--wait"), "installed or booted"),
                                            (("install", "--time-limit", "8h"), "pxectl profile set NAME --time-limit"),
                                            (("install", "--time-limit", "1s", "--detach"), "from 5s")])
def test_bad_options_arm_no_host(rack, words, message):
    done = rack.node.pxectl("boot", "once", "@rack", *words, check=False)
    assert done.returncode == 2 and message in done.stderr, done
    assert rack.armed() == []


@pytest.mark.full
def test_the_rollout_continues_after_the_loss_of_its_node(rack):
    rack.start("--power-cycle", "--canary", 1, hosts=("r1", "r2"))
    rack.install("r1", "installing")
    rack.has_printed("disk installing")
    rack.node.kill(signal.SIGKILL)
    rack.report("r1", "ok")
    rack.install("r2")
    assert rack.results(0) == {"r1": "installed", "r2": "installed"}
    assert rack.restarted() == ["r1", "r2"]
