"""A node is reverted to a snapshot from before its peers joined, as deploy/docs/reverted-nodes.md describes it [P1]."""

import os
import shutil
import signal

import pytest
from conftest import finish, make_lab

from lab import PREFIX, Node, remove, run, wait_for

pytestmark = pytest.mark.full
MAC, RESERVED = "52:54:00:aa:00:01", f"{PREFIX}.60"


@pytest.fixture
def first():
    name = f"pxv{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        lab.nodes[0].pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
        lab.nodes[0].pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.119")
        yield lab.nodes[0]
        finish(lab)
    finally:
        remove(name)


def add_node(lab, number):
    node = Node(lab, number)
    node.setup()
    lab.nodes.append(node)
    lab.join(node)
    lab.wait_healthy()
    return node


def take_snapshot(node):
    node.kill(signal.SIGTERM)
    run("cp", "-a", node.dir / "data" / "state.mdb", node.dir / "snapshot")
    node.start()


def revert(node, peer):
    """The node loses the host db1, and stays down."""
    node.pxectl("host", "add", "db1", "--mac", MAC, "--ip", RESERVED)
    node.kill()
    shutil.rmtree(node.dir / "data" / "state.mdb")
    run("cp", "-a", node.dir / "snapshot", node.dir / "data" / "state.mdb")
    wait_for("the peer to miss the node", lambda: any(row["state"] == "down" for row in peer.own_status()["nodes"]))


def script_status(client, node):
    return client.run("curl", "-s", "-o", "/dev/null", "-w", "%{http_code}", f"http://{node.ip}/boot/{MAC}.ipxe").stdout


def declare_dead(survivor, node):
    node.kill()
    node.lab.sw("ip", "link", "set", node.port, "down")
    node.lab.nodes.remove(node)
    survivor.wait_no_quorum()
    survivor.pxectl("node", "remove", node.name, "--force", "--yes")


def assert_caught_up(node):
    node.wait_logged("has all changes again")
    node.lab.wait_healthy()
    client = node.lab.client("db1", MAC)
    assert client.udhcpc()["ip"] == RESERVED
    assert script_status(client, node) == "200"
    node.pxectl("host", "set", "db1", "--locked", "yes")
    node.lab.wait_equal()


def test_a_sole_node_is_healthy_when_it_first_answers(first):
    take_snapshot(first)
    first.pxectl("health")
    assert "has no quorum" not in first.logged()


def test_the_first_node_returns_to_before_the_joins(first):
    take_snapshot(first)
    add_node(first.lab, 2)
    revert(first, add_node(first.lab, 3))
    first.start()
    assert_caught_up(first)


def test_a_survivor_returns_to_before_its_partner_was_declared_dead(first):
    old = add_node(first.lab, 2)
    take_snapshot(first)
    first.lab.wait_healthy()
    declare_dead(first, old)
    new = add_node(first.lab, 3)
    revert(first, new)
    first.start()
    assert_caught_up(first)
    assert "wipe" not in first.logged() + new.logged()


def test_without_a_quorum_it_is_silent_and_does_not_recommend_its_own_state(first):
    take_snapshot(first)
    second, third = add_node(first.lab, 2), add_node(first.lab, 3)
    revert(first, second)
    third.kill()
    second.wait_no_quorum()
    first.start()
    wait_for("the advice", lambda: "joined later has a newer state" in first.pxectl("--node", first.name, "health", check=False).stdout)
    client = first.lab.client("pc", "52:54:00:aa:00:03")
    client.run("ip", "address", "add", f"{PREFIX}.61/24", "dev", "eth0")
    assert script_status(client, first) == "503"
    third.start()
    assert_caught_up(first)


@pytest.mark.parametrize("kept", ["partner", "reverted"])
def test_a_node_that_has_led_alone_is_fenced_and_either_state_can_be_kept(first, kept):
    lab = first.lab
    take_snapshot(first)
    partner = add_node(lab, 2)
    revert(first, partner)
    lab.partition([first], [partner])
    first.start()
    first.pxectl("host", "add", "db2", "--mac", "52:54:00:aa:00:02")
    lab.heal()
    for node in lab.nodes:
        wait_for("the report", lambda n=node: f"{first.name} has changes that" in n.pxectl("--node", n.name, "health", check=False).stdout)
    client = lab.client("db1", MAC)
    assert client.udhcpc()["ip"] == RESERVED
    assert (script_status(client, first), script_status(client, partner)) == ("503", "200")
    by_tftp = [client.run("curl", "-s", "-m", limit, f"tftp://{node.ip}/boot/{MAC}.ipxe", check=False).returncode
               for node, limit in ((first, "2"), (partner, "100"))]
    assert by_tftp == [28, 0]  # 28: no reply

    if kept == "partner":
        declare_dead(partner, first)
        partner.pxectl("host", "set", "db1", "--locked", "yes")
    else:
        for node in lab.nodes:
            node.kill(signal.SIGTERM)
        first.pxectl("cluster", "recover", "--yes")
        first.start()
        first.pxectl("host", "set", "db2", "--locked", "yes")
        assert script_status(client, first) == "200"


def test_reverted_voters_continue_from_the_newest_snapshot_once_all_answer(first):
    lab = first.lab
    add_node(lab, 2)
    newest = add_node(lab, 3)
    first.pxectl("profile", "add", "install", "--local")
    for node in lab.nodes:
        first.pxectl("host", "add", f"before-{node.name}", "--mac", f"52:54:00:aa:01:0{node.name[-1]}")
        first.pxectl("boot", "once", f"before-{node.name}", "install")
        lab.wait_equal()
        for older in lab.nodes[:lab.nodes.index(node)]:  # a peer stores a receipt every 10 s, or when its issuer goes down
            older.kill()
            wait_for("the node to be missed", lambda n=node: any(row["state"] == "down" for row in n.own_status()["nodes"]))
            older.start()
            lab.wait_healthy()
        take_snapshot(node)
        lab.wait_healthy()
    later = lab.client("later", MAC).udhcpc()["ip"]  # no snapshot has this lease, and its machine does not answer probes
    for node in lab.nodes:
        node.kill()
    for node in lab.nodes:
        shutil.rmtree(node.dir / "data" / "state.mdb")
        run("cp", "-a", node.dir / "snapshot", node.dir / "data" / "state.mdb")
    for node in lab.nodes[:2]:
        node.start()
    wait_for("the advice", lambda: f"Bring back {newest.name}" in first.pxectl("--node", first.name, "health", check=False).stdout)
    newest.start()
    lab.wait_healthy()
    for node in lab.nodes:
        assert "ONCE_STOP_RECOVERY" in first.pxectl("-o", "json", "boot", "show", f"before-{node.name}").stdout
    assert "leases_unknown" in [each["code"] for each in first.status()["diagnostics"]]
    assert lab.client("new", "52:54:00:aa:00:02").udhcpc("-r", later)["ip"] != later
    first.pxectl("host", "add", "db1", "--mac", MAC)
    lab.wait_equal()
