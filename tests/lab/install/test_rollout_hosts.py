"""Which hosts a rollout starts: as many as --parallel allows, none that was taken out, and none that is barred."""

import uuid

import pytest
import test_rollout_cluster
from test_rollout import IPXE
from test_rollout_cluster import control

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P10")]

machines, servers, start = test_rollout_cluster.machines, test_rollout_cluster.servers, test_rollout_cluster.start  # fixtures


def warnings(report):
    return "\n".join(warning["text"] for warning in report["warnings"])


def test_a_slow_host_does_not_delay_the_others(healthy, servers, start):
    for wrong in (0,), (251,), (2, "--batch", 2):
        assert control(healthy).pxectl("boot", "once", "s0", "install", "--detach", "--parallel", *wrong, check=False).returncode == 2
    rollout = start(servers[:5], "--power-cycle", "--canary", 1, "--parallel", 2)
    servers[0].install()
    servers[2].install()
    servers[3].await_reset()
    assert rollout.states() == ["DONE", "ARMED", "DONE", "ARMED", "WAITING"]
    for number in 3, 4, 1:
        servers[number].install()
    assert rollout.end()[0] == 0
    rollout.check_each_was_installed_once()


def test_without_power_control_it_names_the_machines_to_start(servers, start):
    rollout = start(servers[:3], "--canary", 1)
    for batch in servers[:1], servers[1:3]:
        line = f"start these machines now: {' '.join(server.name for server in batch)}\n"
        wait_for(line, lambda line=line: line in rollout.progress.read_text())
        assert line in rollout.run("show").stderr
        for server in batch:
            server.install(resets=0)
    assert rollout.end()[0] == 0


def test_a_retry_repeats_a_host_after_a_harmless_boot_but_not_after_a_cancel(healthy, servers, start):
    node, rollout = control(healthy), start(servers[:3], "--power-cycle", "--batch", 2, "--max-failures", 2)
    for server in servers[:2]:
        server.install("failed")
    assert rollout.end()[0] == 1
    node.pxectl("boot", "cancel", "s[0-0]")
    node.pxectl("boot", "once", "s1", "local")
    assert "s2 leaves rollout" in warnings(node.json("boot", "once", "s2", "local"))
    assert warnings(node.json("rollout", "resume", rollout.number, "--retry-failed", "--yes")).startswith("s0 will not be repeated")
    servers[1].install(resets=2)
    assert rollout.states() == ["FAILED", "DONE", "WITHDRAWN"] and [server.resets() for server in servers[:3]] == [1, 2, 0]
    node.pxectl("boot", "cancel", "s2")


def test_a_plan_without_a_disk_keeps_the_rule_until_a_retry(healthy, servers):
    node, names = control(healthy), [server.name for server in servers[:4]]
    node.pxectl("profile", "add", "ruled", "--image", "tiny", "--kernel", "vmlinuz", "--args", "target={{vars.disk}}",
                "--ends", "report", "--var", "disk=sda")
    number = node.json("--yes", "boot", "once", *names, "ruled", "--batch", 1, "--max-failures", 1, "--detach")["rollout"]["number"]

    def await_states(*wanted):
        wait_for(str(wanted), lambda: tuple(host["state"].split("_")[-1] for host in node.json("rollout", "show", number)["hosts"]) == wanted)

    await_states("ARMED", "WAITING", "WAITING", "WAITING")
    node.pxectl("host", "set", names[0], "--var", "disk=sda")
    node.pxectl("host", "set", names[1], "--var", "disk=sdb")
    await_states("ARMED", "WAITING", "WAITING", "WAITING")
    node.pxectl("host", "set", names[0], "--var", "disk=sdb")
    await_states("FAILED", "WAITING", "WAITING", "WAITING")
    retry = node.json("rollout", "resume", number, "--retry-failed", "--yes")
    assert [warning["text"].split()[1] for warning in retry["warnings"] if warning["kind"] == "new_disk"] == names[:2]
    node.pxectl("host", "set", names[2], "--var", "disk=sdb")
    for server in servers[:2]:
        wait_for("the arming", server.is_armed)
        server.load()
        server.report()
    await_states("DONE", "DONE", "FAILED", "WAITING")
    node.pxectl("rollout", "cancel", number)
    node.pxectl("host", "set", *names[:3], "--var", "disk=", "--yes")


@pytest.mark.parametrize("remedy", ["move the cards back", "machine remove"])
def test_a_barred_host_fails_until_the_remedy_is_followed(healthy, servers, start, remedy):
    node, pair = control(healthy), servers[6:8] if remedy == "machine remove" else servers[8:]
    boards = [uuid.uuid4().hex for _ in pair]

    def start_in(order):
        for server, board in zip(pair, order):
            assert server.client.udhcpc(*IPXE, "-x", f"97:00{board}")
            wait_for("the machine's record",
                     lambda mac=server.client.mac, end=board[-12:]: end in node.pxectl("machine", "show", mac, check=False).stdout)

    start_in(boards)
    rollout = start(pair[:1], "--canary", 1)
    wait_for("the arming", pair[0].is_armed)
    start_in(boards[::-1])
    assert rollout.end()[0] == 1 and rollout.read()["hosts"][0]["cause"] == "ROLLOUT_CAUSE_NOT_READY"
    for option in "--dry-run", "--yes":
        assert node.pxectl("boot", "once", pair[0].name, "install", "--power-cycle", option, check=False).returncode == 2
    assert pair[0].resets() == 0 and "barred" in warnings(node.json("boot", "once", pair[1].name, "install"))
    node.pxectl("boot", "cancel", pair[1].name)
    if remedy == "machine remove":
        node.pxectl("machine", "remove", pair[0].client.mac, "--yes")
    start_in(boards[::-1] if remedy == "machine remove" else boards)
    rollout.run("resume", "--retry-failed", "--yes")
    wait_for("the arming", pair[0].is_armed)
    pair[0].install(resets=0)
    assert rollout.states() == ["DONE"]
