"""Rollouts as replicated state: they outlive the leader and pxectl, keep their profile, and can be controlled by the API."""

import json
import os
import signal
import subprocess
import urllib.parse

import pytest
from controllers import Redfish
from disk_images import make_image, push_placeholder_agent
from ssh_keys import KEY
from test_api import tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller
from test_rollout import IPXE

from lab import PATIENCE, spawn, wait_for

pytestmark = pytest.mark.full

BATCHES = ("--power-cycle", "--canary", 1, "--batch", 1)


def control(lab):
    return lab.living()[0]


class Server:
    """A host with a BMC. A DHCP client and curl play its installer, which asks for a permit."""

    def __init__(self, lab, number):
        self.lab, self.name = lab, f"s{number}"
        self.client = lab.client(self.name, f"52:54:00:7f:00:{number:02x}")
        self.bmc = Redfish(lab, f"bmc{number}", 20 + number)
        self.script = ""
        control(lab).pxectl("host", "add", self.name, "--mac", self.client.mac, "--ip", "auto", "--profile", "local", "--bmc", self.bmc.url)

    def reset(self):
        self.bmc.moods(slow_reset_s=0)
        (self.bmc.dir / "log").write_text("")

    def resets(self):
        return (self.bmc.dir / "log").read_text().count("ComputerSystem.Reset")

    def get(self, path, *options):
        return self.client.run("curl", "-s", "--noproxy", "*", *options, f"http://{control(self.lab).ip}{path}").stdout

    def script_path(self):
        return f"/boot/{self.client.mac}.ipxe?boot={os.urandom(4).hex()}"

    def await_reset(self, count=1):
        wait_for(f"the BMC of {self.name} to be reset", lambda: self.resets() >= count)

    def load(self):
        assert self.client.udhcpc(*IPXE)
        path = self.script_path()
        self.script = wait_for("the installer's script", lambda: "vmlinuz" in (text := self.get(path)) and text)

    def erase(self):
        self.load()
        url = urllib.parse.urlsplit(self.get(f"/t/{self.client.mac}/answers"))
        assert self.get(f"{url.path}?{url.query}&boot_id={os.urandom(4).hex()}&macs={self.client.mac}&disk=sda&serial=of-{self.name}") == "granted\n"

    def report(self, status="ok"):
        assert self.get(f"/phone-home/{self.client.mac}?status={status}&text=disk+{status}") == "ok\n"

    def install(self, status="ok", resets=1):
        self.await_reset(resets)
        self.erase()
        self.report(status)

    def is_armed(self):
        return "ONCE_ARMED" in control(self.lab).pxectl("-o", "json", "boot", "show", self.name, check=False).stdout


class Rollout:
    """`boot once --wait` and the rollout that it starts."""

    def __init__(self, lab, servers, *options, profile="install"):
        self.lab, self.servers, self.progress = lab, servers, lab.dir / f"progress-{servers[0].name}"
        self.words = ["boot", "once", *(server.name for server in servers), profile, "--wait", "--yes", *options]
        self.permits_before = self.permits()
        node = control(lab)
        words = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, *self.words]
        with open(self.progress, "w", encoding="utf-8") as err:
            self.process = spawn([str(word) for word in words], stdout=subprocess.PIPE, stderr=err, text=True)
        wait_for("the rollout to start", lambda: " has started" in self.progress.read_text() or self.process.poll() is not None)
        assert " has started" in self.progress.read_text(), self.progress.read_text()
        self.number = self.progress.read_text().partition(" has started")[0].split()[-1]

    def run(self, verb, *options, **kwargs):
        return control(self.lab).pxectl("rollout", verb, self.number, *options, **kwargs)

    def read(self):
        return control(self.lab).json("rollout", "show", self.number)

    def await_stop(self, stop):
        wait_for(f"the stop {stop}", lambda: self.read()["rollouts"][0]["stop"] == f"ROLLOUT_STOP_{stop}")

    def states(self):
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in self.read()["hosts"]]

    def end(self):
        out, _ = self.process.communicate(timeout=PATIENCE)
        return self.process.returncode, out

    def permits(self):
        audit = control(self.lab).pxectl("audit", "list").stdout
        return [audit.count(f"host {server.name}: permit to erase") for server in self.servers]

    def check_each_was_installed_once(self):
        rows = self.run("show", "--wait").stdout.split("\n\n")[-1].splitlines()[1:]
        self.lab.wait_equal(self.lab.living())
        for server, row, before, after in zip(self.servers, rows, self.permits_before, self.permits(), strict=True):
            assert row.split()[0] == server.name and f"sda (serial of-{server.name})  " in row and "installed after" in row, row
            assert (server.resets(), after - before) == (1, 1), server.name
            assert "vmlinuz" not in server.get(server.script_path())


@pytest.fixture(scope="module")
def machines(lab):
    made = [Server(lab, number) for number in range(10)]
    control(lab).pxectl("host", "power", "login", "s*", "--user", "admin", "--password-file", "-", input="s3cret\n")
    yield made
    for server in made:
        server.bmc.stop()


def add_installer(node, name, image):
    (node.lab.dir / "answers").write_text("{{permit_url}}")
    node.pxectl("profile", "add", name, "--image", image, "--kernel", "vmlinuz", "--args", "release=old", "--ends", "report", "--permit", "always",
                "--template", f"answers={node.lab.dir / 'answers'}")


@pytest.fixture
def servers(healthy, bootable, machines):
    if control(healthy).pxectl("profile", "show", "install", check=False).returncode != 0:
        add_installer(control(healthy), "install", "tiny")
    for server in machines:
        server.reset()
    yield machines
    for rollout in control(healthy).json("rollout", "list")["rollouts"]:
        if rollout["state"] in ("ROLLOUT_RUNNING", "ROLLOUT_PAUSED") or rollout["stop"] != "ROLLOUT_STOP_NONE":
            control(healthy).cancel("rollout", rollout["number"])


@pytest.fixture
def start(healthy, servers):
    started = []

    def begin(*args, **kwargs):
        started.append(Rollout(healthy, *args, **kwargs))
        return started[-1]
    yield begin
    for rollout in started:
        rollout.process.kill()
        rollout.process.wait()


def revive(lab):
    for node in lab.nodes:
        if not node.alive():
            node.start()
    lab.wait_serving()


def kill_leader(lab):
    revive(lab)
    lab.leader().kill(signal.SIGKILL)
    lab.leader()


@pytest.mark.promise("P10")
def test_the_leader_is_killed_in_each_phase(healthy, servers, start):
    canary, switched, next_one, last = servers[:4]
    switched.bmc.moods(slow_reset_s=PATIENCE)
    rollout = start(servers[:4], *BATCHES)

    canary.await_reset()
    kill_leader(healthy)  # the canary is armed
    canary.erase()
    kill_leader(healthy)  # it is installing
    revive(healthy)
    canary.report()

    switched.await_reset()
    kill_leader(healthy)  # the BMC has not answered yet
    assert rollout.read()["hosts"][1]["power"] in ("ROLLOUT_POWER_ASSIGNED", "ROLLOUT_POWER_UNKNOWN")
    switched.erase()

    rollout.process.send_signal(signal.SIGSTOP)
    wait_for("the rollout to wait for its command", lambda: rollout.read()["rollouts"][0]["awaits_client"])
    switched.report()
    kill_leader(healthy)  # between two batches
    assert rollout.states() == ["DONE", "DONE", "WAITING", "WAITING"]
    rollout.process.send_signal(signal.SIGCONT)

    next_one.await_reset()
    next_one.erase()
    assert "1 still installing, 1 not started" in rollout.run("pause").stdout
    kill_leader(healthy)  # it is paused
    next_one.report()
    code, out = rollout.end()
    assert code == 1 and [row.split()[2] for row in out.splitlines()[-4:]] == ["installed"] * 3 + ["not"], out
    assert (last.is_armed(), last.resets()) == (False, 0)

    rollout.run("resume")
    last.install()
    rollout.check_each_was_installed_once()


@pytest.mark.promise("P10")
def test_pxectl_is_killed_in_each_phase(servers, start):
    """One rollout of two hosts for each phase, so that they wait for their time limit together."""
    rollouts = {}
    for index, phase in enumerate(("armed", "switching", "installing", "between batches", "paused")):
        canary = servers[2 * index]
        canary.bmc.moods(slow_reset_s=PATIENCE if phase == "switching" else 0)
        rollout = rollouts[phase] = start(servers[2 * index:][:2], *BATCHES)
        canary.await_reset()
        if phase not in ("armed", "switching"):
            canary.erase()
        if phase == "between batches":
            rollout.process.send_signal(signal.SIGSTOP)
            canary.report()
        if phase == "paused":
            rollout.run("pause")
        rollout.process.kill()
        if phase in ("armed", "switching"):
            canary.erase()
        if phase != "between batches":
            canary.report()

    for phase, rollout in rollouts.items():
        rollout.await_stop("OPERATOR" if phase == "paused" else "CLIENT_LOST")
        assert (rollout.states(), rollout.servers[1].resets()) == (["DONE", "WAITING"], 0), phase
        assert control(rollout.lab).pxectl(*rollout.words, check=False).returncode == 7, phase
        rollout.run("resume")
    for rollout in rollouts.values():
        rollout.servers[1].install()
        rollout.check_each_was_installed_once()


def test_the_command_continues_after_a_long_loss_of_the_quorum(healthy, servers, start):
    rollout = start(servers[:2], *BATCHES)
    servers[0].await_reset()
    servers[0].erase()
    for node in healthy.nodes[1:]:
        node.kill(signal.SIGKILL)
    wait_for("pxectl to miss the quorum", lambda: "still waiting" in rollout.progress.read_text())
    rollout.process.send_signal(signal.SIGSTOP)
    revive(healthy)
    servers[0].report()
    rollout.await_stop("CLIENT_LOST")
    rollout.process.send_signal(signal.SIGCONT)
    servers[1].install()
    assert rollout.end()[0] == 0
    rollout.check_each_was_installed_once()


def test_an_interruption_without_a_quorum_is_not_called_a_pause(healthy, servers, start):
    rollout = start(servers[:2], "--canary", 1)
    wait_for("the canary", lambda: "s0: armed" in rollout.progress.read_text())
    for node in healthy.nodes[1:]:
        node.kill(signal.SIGKILL)
    rollout.process.send_signal(signal.SIGTERM)
    assert rollout.end()[0] == -signal.SIGTERM
    revive(healthy)
    assert f"the request to pause rollout {rollout.number} failed" in rollout.progress.read_text()


def test_an_interruption_does_not_stop_a_rollout_that_was_resumed(servers, start):
    rollout = start(servers[:2], *BATCHES)
    rollout.run("resume")
    rollout.process.send_signal(signal.SIGTERM)
    rollout.end()
    assert "continues, because another command resumed it" in rollout.progress.read_text()
    for server in rollout.servers:
        server.install()
    rollout.check_each_was_installed_once()


def test_later_batches_get_the_profile_and_the_image_of_the_start(healthy, servers, start, files):
    node = control(healthy)
    node.pxectl("image", "push", "moving", files)
    add_installer(node, "moving", "moving")
    old = (files / "vmlinuz").read_text()
    rollout = start(servers[:2], *BATCHES, profile="moving")
    (files / "vmlinuz").write_text("another kernel")
    node.pxectl("image", "push", "moving", files)
    (healthy.dir / "new-answers").write_text("other answers")
    node.pxectl("profile", "set", "moving", "--args", "release=new", "--template", f"answers={healthy.dir / 'new-answers'}")
    assert "keeps the old one" in rollout.run("show").stderr

    for server in rollout.servers:
        server.await_reset()
        server.erase()  # by the old answers
        kernel = next(word for word in server.script.split() if "/vmlinuz" in word)
        assert "release=old" in server.script and server.get("/" + urllib.parse.urlsplit(kernel).path.lstrip("/")) == old, server.script
        server.report()
    assert rollout.end()[0] == 0


def test_only_a_confirmed_retry_repeats_a_failed_host(servers, start):
    rollout = start(servers[:3], "--power-cycle", "--max-failures", 1, "--batch", 1)
    servers[0].install()
    servers[1].install("failed")
    assert rollout.end()[0] == 1
    shown = rollout.run("show", "--wait", check=False)
    assert shown.returncode == 1 and "sda (serial of-s1)  failed: " in shown.stdout and "disk failed" in shown.stdout, shown

    rollout.run("resume")
    servers[2].install()
    assert rollout.run("show", "--wait", check=False).returncode == 1
    asked = rollout.run("resume", "--retry-failed", check=False, input="")
    assert asked.returncode == 2 and "again, which erases a disk: s1\n" in asked.stderr, asked
    assert rollout.states() == ["DONE", "FAILED", "DONE"]
    rollout.run("resume", "--retry-failed", "--yes")
    servers[1].install(resets=2)
    rollout.run("show", "--wait")
    assert [server.resets() for server in rollout.servers] == [1, 2, 1]


def test_a_dry_run_names_each_disk_and_every_problem(healthy, servers):
    node = control(healthy)
    push_placeholder_agent(node, healthy.dir / "agent")
    node.pxectl("profile", "add", "raw", "--disk-image", make_image(healthy.dir / "raw"), "--var", f"ssh_key={KEY}",
                "--var", "disk=smallest")
    node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    node.pxectl("boot", "once", "s[0-2]", "inspect")
    for server in servers[:3]:
        assert server.client.udhcpc(*IPXE) and "agent.img" in server.get(server.script_path())
        disks = [{"name": "sda", "bytes": 10**12}, {"name": "sdb", "bytes": 10**11, "serial": f"of-{server.name}"}]
        assert server.get(f"/@hardware/{server.client.mac}", "-d", json.dumps({"vendor": "Acme", "disks": disks})) == "ok\n"
        node.pxectl("boot", "show", server.name, "--wait")
    before = node.json("rollout", "list")["rollouts"]

    for options in ((), BATCHES):
        out = node.pxectl("boot", "once", "s[0-3]", "raw", "--dry-run", *options).stdout
        rows = out.splitlines()
        assert all(rows[1 + i].endswith(f"sdb (100 GB, serial of-s{i}) [1]") for i in range(3)) and rows[4].endswith("unknown [2]"), out
        assert [row[:3] for row in rows[6:]] == ["[1]", "[2]"], out

    node.pxectl("host", "set", "s1", "--var", "disk=size=5TB..")
    node.pxectl("host", "set", "s2", "--locked", "yes")
    try:
        for option in ("--dry-run", "--detach"):
            done = node.pxectl("-o", "json", "--yes", "boot", "once", "s[0-3]", "raw", *BATCHES, option, check=False)
            assert done.returncode == 7 and [error.get("name") for error in json.loads(done.stdout)["errors"]] == ["s1", "s2", None], done
    finally:
        node.pxectl("host", "set", "s1", "s2", "--locked", "no", "--var", "disk=")
    assert node.json("rollout", "list")["rollouts"] == before
    assert not any(server.is_armed() or server.resets() for server in servers[:4])


def test_the_api_starts_one_rollout_for_a_key_and_controls_it(healthy, servers, tools):  # noqa: F811
    first, second = (Caller(tools["operator"], node) for node in healthy.nodes[1:])
    request = ("POST", "/rollouts", {"hosts": ["s0", "s1", "s2"], "options": {"profile": "install", "batch": 1}}, "-H", "Idempotency-Key: rack")
    Caller(tools["viewer"], healthy.nodes[0]).send(*request, expect=403)
    number = first.send(*request)["rollout"]["number"]
    path = f"/rollouts/{number}"

    def states():
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in second.send("GET", f"{path}?consistent=true")["hosts"]]
    servers[0].erase()
    servers[0].report()
    wait_for("the second batch", lambda: states() == ["DONE", "ARMED", "WAITING"])
    assert second.send(*request)["rollout"]["number"] == number
    assert second.send("GET", "/rollouts?consistent=true")["rollouts"][-1]["number"] == number

    first.send("POST", f"{path}/pause")
    assert states() == ["DONE", "WAITING", "WAITING"] and not servers[1].is_armed()
    first.send("POST", f"{path}/resume")
    servers[1].erase()
    assert first.send("POST", f"{path}/cancel", expect=409)["error_code"] == "cancelled_late"
    servers[1].report()
    assert states() == ["DONE", "DONE", "WAITING"]
    first.send("POST", f"{path}/resume", expect=409)


def test_the_rollout_of_a_task_outlives_it_and_is_started_once(healthy, servers, tools):  # noqa: F811
    first, second = (Caller(tools["operator"], node) for node in healthy.nodes[1:])
    body = {"hosts": ["s[0-1]"], "profile": "install", "canary": 1, "until": "installed", "time_limit": "1h", "wait": True, "yes": True}
    assert [host["host"] for host in first.run("boot-once", **body, dry_run=True)["result"]["check"]["hosts"]] == ["s0", "s1"]
    request = ("POST", "/run/boot-once", body, "-H", "Idempotency-Key: task")
    task = first.send(*request, expect=202)
    number = wait_for("the rollout", lambda: first.send("GET", f"/tasks/{task['id']}")["result"].get("rollout"))["number"]
    first.send("DELETE", f"/tasks/{task['id']}")
    first.wait(task)
    for server in servers[:2]:
        server.erase()
        server.report()
    second.wait(second.send(*request, expect=202))
    newest = control(healthy).json("rollout", "list")["rollouts"][-1]
    assert (newest["number"], newest["state"]) == (number, "ROLLOUT_DONE")
