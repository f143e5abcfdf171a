"""`boot once` that switches power: the cluster resets only hosts that are still armed, and a repeated command undoes nothing."""

import json
import signal
import subprocess
import urllib.parse

import pytest
import test_api
import test_rollout_cluster
from controllers import SYSTEM, Ipmi, Redfish
from disk_images import make_image, push_placeholder_agent
from rollout_api import Rollouts
from ssh_keys import KEY
from test_api_tasks import Caller
from test_rollout import IPXE
from test_rollout_cluster import control, revive

from lab import PATIENCE, spawn, wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P10")]

machines, servers, tools = test_rollout_cluster.machines, test_rollout_cluster.servers, test_api.tools  # fixtures
CYCLE = ("--power-cycle", "--yes")


def background(lab, *words):
    node = control(lab)
    words = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, *words]
    return spawn([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def newest(lab):
    return control(lab).json("rollout", "list")["rollouts"][-1]["number"]


def requests(server):
    return (server.bmc.dir / "log").read_text()


def documents(text):
    found, decoder = [], json.JSONDecoder()
    while text := text.lstrip():
        document, end = decoder.raw_decode(text)
        found.append(document)
        text = text[end:]
    return found


@pytest.fixture
def slow(servers):
    """Two servers whose BMCs take a second for each request."""
    for server in servers[:2]:
        server.bmc.moods(slow_s=1)
    yield servers[:2]
    for server in servers[:2]:
        server.bmc.moods(slow_s=0)


@pytest.mark.parametrize("profile", ["install", "local"])
def test_the_output_is_that_of_arming_and_of_a_power_command(healthy, servers, profile):
    node = control(healthy)
    lines = node.pxectl("boot", "once", "s0", profile, *CYCLE).stdout.splitlines()
    assert lines[0].startswith(f"host s0 boots {profile} once, at its next boot") and lines[1:] == ["s0  switched off and on"]
    printed = documents(node.pxectl("-o", "json", "boot", "once", "s0", "s1", profile, "--wake").stdout)
    assert [("revision" in each, "machines" in each) for each in printed[:3]] == [(True, False), (True, False), (False, True)], printed
    assert (printed[2]["machines"][0]["changed"], printed[2]["machines"][0]["state"]) == (False, "POWER_STATE_ON")
    assert servers[0].is_armed() and servers[0].resets() == 1


def test_ipmi_restarts_a_machine_only_while_it_is_armed(healthy, servers):
    node, server, bmc = control(healthy), servers[8], Ipmi(healthy, "ipmi", 41)

    def commands():
        return [line for line in (bmc.dir / "log").read_text().splitlines() if line.startswith("set power")]
    try:
        node.pxectl("host", "set", server.name, "--bmc", bmc.url)
        node.pxectl("host", "power", "login", server.name, "--user", "admin", "--password-file", "-", input="s3cret\n")
        (bmc.dir / "is-power").write_text("1\n")
        (bmc.dir / "holds-boot").touch()
        command = background(healthy, "boot", "once", server.name, "install", *CYCLE)
        wait_for("the boot device", lambda: "set boot" in (bmc.dir / "log").read_text())
        node.pxectl("boot", "cancel", server.name)
        (bmc.dir / "holds-boot").unlink()
        assert "not switched" in command.communicate(timeout=PATIENCE)[0] and command.returncode == 1

        assert f"{server.name}  switched off and on" in node.pxectl("boot", "once", server.name, "install", *CYCLE).stdout
        assert commands() == ["set power 0", "set power 1"] and bmc.has("boot") == "pxe"
        server.erase()
        server.report()
        assert node.json("rollout", "show", newest(healthy))["rollouts"][0]["state"] == "ROLLOUT_DONE"
    finally:
        bmc.stop()
        node.pxectl("host", "set", server.name, "--bmc", server.bmc.url)
        node.pxectl("host", "power", "login", server.name, "--user", "admin", "--password-file", "-", input="s3cret\n")


def test_a_host_stays_armed_if_its_bmc_fails(healthy, servers):
    servers[1].bmc.moods(password="another")
    try:
        done = control(healthy).pxectl("boot", "once", "s0", "s1", "install", *CYCLE, check=False)
    finally:
        servers[1].bmc.moods(password="s3cret")
    assert done.returncode == 9 and "still set to boot install at their next start: s1" in done.stderr, done
    assert servers[1].is_armed() and [server.resets() for server in servers[:2]] == [1, 0]
    node = control(healthy)
    summary = node.json("boot", "show", "s1")["summary"]
    assert summary["status"] == "ONCE_STATUS_STALLED" and "power control failed" in summary["reason"] and "pxectl" not in summary["reason"]
    assert summary["cause"] == "BOOT_CAUSE_POWER_FAILED" and "start the machine by hand" in summary["advice"]
    for view in ("boot", "show", "s1", "--wait", "--timeout", "1s"), ("boot", "explain", "s1"), ("rollout", "show", newest(healthy)):
        shown = node.pxectl(*view, check=False)
        assert f"stalled: {summary['reason']}" in shown.stdout + shown.stderr
    node.pxectl("boot", "once", "s1", "install", *CYCLE)
    assert node.json("boot", "show", "s1")["summary"]["status"] == "ONCE_STATUS_ARMED"


def test_a_host_that_was_locked_or_cancelled_or_has_started_is_not_reset(healthy, servers):
    node = control(healthy)
    command = background(healthy, "boot", "once", "s[0-4]", "install", *CYCLE, "--batch", 1)
    servers[0].await_reset()
    try:
        node.pxectl("host", "set", "s1", "--locked", "yes")
        node.pxectl("boot", "cancel", "s2")
        servers[3].erase()
        assert servers[4].resets() == 0
        servers[0].load()
        out, _ = command.communicate(timeout=PATIENCE)
    finally:
        node.pxectl("host", "set", "s1", "--locked", "no")
    assert command.returncode == 1 and "s1  not switched" in out and "s3  not sent" in out, out
    assert [server.resets() for server in servers[:5]] == [1, 0, 0, 0, 1]


def test_a_killed_command_starts_no_further_machine(healthy, servers):
    command = background(healthy, "boot", "once", "s[0-1]", "install", *CYCLE, "--batch", 1)
    servers[0].await_reset()
    command.kill()
    command.communicate()
    number = newest(healthy)
    wait_for("the pause", lambda: control(healthy).json("rollout", "show", number)["rollouts"][0]["state"] == "ROLLOUT_PAUSED")
    servers[0].load()
    assert servers[1].is_armed() and not requests(servers[1])
    control(healthy).pxectl("rollout", "resume", number)
    servers[1].await_reset()


def test_a_cancel_during_the_login_prevents_the_reset(healthy, slow):
    control(healthy).pxectl("boot", "once", "s0", "install", *CYCLE, "--detach")
    wait_for("the login", lambda: requests(slow[0]))
    control(healthy).cancel("boot", "s0")
    wait_for("the logout", lambda: "DELETE" in requests(slow[0]))
    assert slow[0].resets() == 0


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL])
def test_a_node_that_stops_during_the_logins_loses_no_host(healthy, slow, how):
    leader = healthy.leader()
    command = background(healthy, "boot", "once", "s[0-1]", "install", *CYCLE)
    wait_for("the login", lambda: requests(slow[0]))
    leader.kill(how)
    for server in slow:
        server.bmc.moods(slow_s=0)
    out, err = command.communicate(timeout=2 * PATIENCE)
    revive(healthy)
    assert command.returncode == 0 and [server.resets() for server in slow] == [1, 1], out + err


@pytest.mark.parametrize("options", [(), ("--detach", "--max-failures", 1)])
def test_a_repeated_command_needs_again(healthy, servers, options):
    node = control(healthy)
    words = ("boot", "once", "s[0-2]", "install", *CYCLE, *options)
    node.pxectl(*words)
    servers[0].await_reset()
    servers[0].erase()
    servers[1].install("failed")
    for repeated in (words, ("boot", "once", "s0", "install", *CYCLE)):
        refused = node.pxectl(*repeated, check=False)
        assert refused.returncode == 7 and "begun to install host s0" in refused.stderr and "--again" in refused.stderr, refused
    servers[0].report()
    assert "finished host s0" in node.pxectl(*words, check=False).stderr and servers[0].resets() == 1
    node.pxectl(*words, "--again")
    servers[0].await_reset(2)


def test_a_plain_command_needs_again_only_if_it_names_several_hosts_of_a_paused_rollout(healthy, servers):
    node, (finished, writing) = control(healthy), servers[:2]
    node.pxectl("boot", "once", "s[0-2]", "install", *CYCLE, "--batch", 2, "--detach")
    number = newest(healthy)
    finished.install()
    writing.await_reset()
    writing.erase()
    node.pxectl("rollout", "pause", number)
    for hosts in ("s[0-2]", "s[1-2]"):
        refused = node.pxectl("boot", "once", hosts, "install", check=False)
        assert refused.returncode == 7 and not any(server.is_armed() for server in servers[:3]), refused
    node.pxectl("boot", "once", "s1", "install")
    writing.report()
    assert "vmlinuz" not in writing.get(writing.script_path()) and writing.resets() == 1
    assert f"rollout {number} has already installed host s0" in node.pxectl("boot", "once", "s0", "install").stderr
    node.pxectl("boot", "cancel", "s0")
    assert "vmlinuz" not in finished.get(finished.script_path())
    node.pxectl("boot", "once", "s[0-2]", "install", "--again")
    assert all(server.is_armed() for server in servers[:3])
    node.pxectl("boot", "cancel", "s[0-2]")


def test_arming_a_host_that_is_being_installed_says_so(healthy, servers):
    node = control(healthy)
    assert "being installed" not in node.pxectl("boot", "once", "s5", "install").stderr
    servers[5].erase()
    assert "host s5 is being installed" in node.pxectl("boot", "once", "s5", "install").stderr
    assert node.cancel("boot", "s5")["code"] == 1


def test_a_changed_profile_is_not_resumed_unasked(healthy, servers, tools):
    node = control(healthy)
    node.pxectl("boot", "once", "s[0-1]", "install", "--canary", 1, "--detach")
    number = newest(healthy)
    node.pxectl("rollout", "pause", number)
    assert f"rollout {number} will not see" in node.pxectl("profile", "set", "install", "--var", "disk=sdb").stderr
    (healthy.dir / "site.yaml").write_text(node.pxectl("export").stdout.replace("sdb", "sdc"))
    assert f"rollout {number} will not see" in node.pxectl("apply", healthy.dir / "site.yaml", "--yes").stderr
    refused = node.pxectl("rollout", "resume", number, check=False)
    assert refused.returncode == 7 and "--old-profile" in refused.stderr and not servers[0].is_armed()
    caller = Caller(tools["operator"], node)
    caller.send("POST", f"/rollouts/{number}/resume", expect=409)
    caller.send("POST", f"/rollouts/{number}/resume?old_profile=true")
    node.pxectl("rollout", "pause", number)
    node.pxectl("rollout", "resume", number, "--old-profile")
    wait_for("the canary", servers[0].is_armed)


def test_a_cancel_says_what_the_rollout_does_next(healthy, servers):
    node = control(healthy)
    node.pxectl("boot", "once", "s[0-2]", "install", "--batch", 1, "--detach")
    wait_for("the first batch", servers[0].is_armed)
    assert f"rollout {newest(healthy)} continues" in node.pxectl("boot", "cancel", "s0").stderr


def test_locked_hosts_can_be_left_out(healthy, servers):
    node = control(healthy)
    node.pxectl("host", "set", "s1", "--locked", "yes")
    try:
        for options in ((), ("--detach",)):
            assert "--skip-locked" in node.pxectl("boot", "once", "s[0-1]", "install", *CYCLE, *options, check=False).stderr
        assert node.pxectl("boot", "once", "s1", "install", "--skip-locked", check=False).returncode == 7
        assert "s1 is left out" in node.pxectl("boot", "once", "s[0-1]", "install", *CYCLE, "--skip-locked").stderr
    finally:
        node.pxectl("host", "set", "s1", "--locked", "no")
    assert [(server.is_armed(), server.resets()) for server in servers[:2]] == [(True, 1), (False, 0)]


def test_the_table_shows_the_disks_of_every_attempt(healthy, servers):
    node, server = control(healthy), servers[6]
    node.pxectl("boot", "once", server.name, "install", "--detach")
    number = newest(healthy)
    server.erase()
    server.report("failed")
    node.pxectl("rollout", "resume", number, "--retry-failed", "--yes")
    server.load()
    url = urllib.parse.urlsplit(server.get(f"/t/{server.client.mac}/answers"))
    assert server.get(f"{url.path}?{url.query}&boot_id=second&macs={server.client.mac}&disk=sdb&serial=other") == "granted\n"
    node.pxectl("boot", "once", server.name, "local")
    assert "sda (serial of-s6), sdb (serial other)" in node.pxectl("rollout", "show", number).stdout
    assert node.cancel("boot", server.name)["code"] == 1


def test_only_a_retry_changes_the_planned_disk(healthy, servers):
    node, server = control(healthy), servers[7]
    push_placeholder_agent(node, healthy.dir / "agent")
    node.pxectl("profile", "add", "raw", "--disk-image", make_image(healthy.dir / "raw"), "--var", f"ssh_key={KEY}",
                "--var", "disk=smallest")
    node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    node.pxectl("boot", "once", server.name, "inspect", *CYCLE)
    assert server.client.udhcpc(*IPXE) and "agent.img" in server.get(server.script_path())
    disks = [{"name": "sda", "bytes": 10**12, "serial": "DATA"}, {"name": "sdb", "bytes": 10**11, "serial": "SYSTEM"}]
    assert server.get(f"/@hardware/{server.client.mac}", "-d", json.dumps({"vendor": "Acme", "disks": disks})) == "ok\n"
    node.pxectl("boot", "show", server.name, "--wait")

    def planned():
        wait_for("the arming", server.is_armed)
        return (node.json("boot", "show", server.name).get("planned_disk") or {}).get("serial")
    node.pxectl("boot", "once", server.name, "raw", "--detach")
    number = newest(healthy)
    node.pxectl("host", "set", server.name, "--var", "disk=serial=SYSTEM")
    assert planned() == "SYSTEM"
    node.pxectl("host", "set", server.name, "--var", "disk=sda")
    assert node.json("rollout", "show", number)["hosts"][0]["cause"] == "ROLLOUT_CAUSE_NOT_READY"
    assert "agent.img" not in server.get(server.script_path())
    [warning] = node.json("rollout", "resume", number, "--retry-failed", "--yes")["warnings"]
    assert warning["kind"] == "new_disk" and "DATA" in warning["text"] and planned() == "DATA"

    api = Rollouts(healthy)
    node.pxectl("host", "set", server.name, "--var", "disk=sdb")
    assert api.call(f"/{number}?replans=true")["replan"]["hosts"][0]["disk"]["serial"] == "SYSTEM"
    api.call(f"/{number}/retry-failed", "-X", "POST")
    assert planned() == "SYSTEM"
    node.pxectl("host", "set", server.name, "--var", "disk=")


def test_200_commands_for_single_hosts_run_at_once(healthy, servers):
    node, names = control(healthy), [f"m{number:03}" for number in range(200)]
    bmc = Redfish(healthy, "chassis", 40)
    try:
        bmc.moods(systems=dict.fromkeys(names, {**bmc.state()["systems"][SYSTEM], "power": "On"}))
        rows = [f"{name},52:54:00:7e:00:{number:02x},{bmc.url}/{name}" for number, name in enumerate(names)]
        (healthy.dir / "hosts.csv").write_text("\n".join(["name,mac,bmc", *rows, ""]))
        node.pxectl("apply", "--merge", healthy.dir / "hosts.csv", "--yes")
        node.pxectl("host", "power", "login", "m*", "--user", "admin", "--password-file", "-", input="s3cret\n", timeout=4 * PATIENCE)
        commands = [background(healthy, "boot", "once", name, "install", *CYCLE) for name in names]
        results = [(*command.communicate(timeout=8 * PATIENCE), command.returncode) for command in commands]
        assert [result for result in results if result[2] != 0] == []
        assert sorted(path.split("/")[4] for _, path, _ in bmc.asked() if path.endswith(".Reset")) == names
    finally:
        bmc.stop()
        node.pxectl("host", "remove", "m*", "--force", "--yes")
