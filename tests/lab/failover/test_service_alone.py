"""Service addresses without quorum: one node keeps clients going, and a repaired partition leaves one holder per address."""

import signal

import pytest
from test_nfs import Reader, machine, reading, site  # noqa: F401 (fixtures)
from test_service import ALL, FIRST, alarms, holder, others, tell

from lab import wait_for

pytestmark = pytest.mark.promise("P5")


def holds_all(lab, node):
    return all(lab.holders(ip) == [node] for ip in ALL)


def test_the_last_node_of_three_takes_all_addresses(site, machine, capsys):  # noqa: F811
    with reading(Reader(machine)) as reader:
        reader.reads_on("at first")
        old = holder(site, FIRST)
        last, third = others(site, old)
        third.kill(signal.SIGKILL)
        old.kill(signal.SIGKILL)
        wait_for(f"{last.name} to hold all addresses", lambda: holds_all(site, last))
        said = reader.reads_on("from the last node")
        tell(capsys, f"two of three nodes killed: the longest NFS pause was {said['pause']:.1f} s")
        assert f"on {last.name} instead of {old.name}" in last.pxectl("status", check=False).stdout
        for scheme in ("http", "tftp"):
            assert machine.run("curl", "-fsS", f"{scheme}://{FIRST}/root/vmlinuz").stdout == "kernel" * 1000
        third.start()
        reader.reads_on("while the quorum returns")
        old.start()
        site.wait_serving()
        reader.reads_on("from the whole cluster")


def test_a_node_that_restarts_alone_takes_them(site, machine):  # noqa: F811
    last = site.nodes[2]
    for node in site.nodes:
        node.kill(signal.SIGKILL)
    wait_for("the kernels to drop them", lambda: not any(site.holders(ip) for ip in ALL))
    last.start()
    wait_for(f"{last.name} to hold all addresses", lambda: holds_all(site, last))
    assert machine.run("curl", "-fsS", f"http://{FIRST}/root/vmlinuz").stdout == "kernel" * 1000


def test_after_a_split_segment_the_holder_with_quorum_stays(site, machine, capsys):  # noqa: F811
    """The client is on the side of the isolated node, and has a connection that the others know nothing of."""
    alone = others(site, holder(site, FIRST))[0]
    site.partition([alone, machine], others(site, alone))
    wait_for("both sides to have all addresses", lambda: all(len(site.holders(ip)) == 2 and alone in site.holders(ip) for ip in ALL))
    with reading(Reader(machine)) as reader:
        reader.reads_on("from the isolated node")
        site.heal()
        for ip in ALL:
            holder(site, ip)
        assert holder(site, FIRST) is not alone
        said = reader.reads_on("from the node with quorum")
        assert said["connections"] > 1
        tell(capsys, f"partition repaired: the longest NFS pause was {said['pause']:.1f} s")
    assert not alarms(site, "which is not a node")


def test_two_nodes_without_quorum_settle_it_by_arp(site, machine):  # noqa: F811
    """Replication stays cut when the segment is repaired."""
    placed = holder(site, FIRST)
    other, third = others(site, placed)
    site.partition([placed], [other], [third], arp=False)
    third.kill(signal.SIGKILL)
    wait_for("both to hold all addresses", lambda: all(site.holders(ip) == sorted([placed, other], key=site.nodes.index) for ip in ALL))
    site.partition([placed], [other], [third], arp=True)
    for ip in ALL:
        holder(site, ip)
    assert holder(site, FIRST) is placed
    assert placed.json("status", check=False)["health"] == "no quorum"
