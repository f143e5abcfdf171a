"""A cluster whose ports have a finite speed, for test_full_ports.py and tests/bench/ports.py."""

import re

from conftest import configure_big_lab
from crowd import add_crowd, push_files

from lab import Client, Lab, Node, run, wait_for

FRAME_BYTES = 1514
QUEUE_MS = 20
UNREST = re.compile("node down|lost quorum|is the leader|address released|ALARM|STALLED")


def build_site(lab: Lab, addresses: int, sizes: dict[str, int]) -> Client:
    """Returns the host that plays all machines. TCP uses CUBIC, as on Debian, whatever this host's default is."""
    configure_big_lab(lab)
    push_files(lab, sizes)
    crowd: Client = add_crowd(lab)
    for node in lab.nodes:
        for route in ("10.77.16.0/20 via 10.77.9.9", "10.77.32.0/19 via 10.77.9.9", f"10.77.0.0/20 src {node.ip}"):
            node.exec("ip", "route", "replace", *route.split(), "dev", "eth0", "congctl", "cubic")
    service = [f"10.77.0.{50 + number}" for number in range(addresses)]
    lab.nodes[0].pxectl("cluster", "set", "service=" + ",".join(service))
    wait_for("the addresses to spread", lambda: len({node.name for ip in service for node in lab.holders(ip)}) == addresses)
    lab.nodes[0].pxectl("health", "--wait")
    return crowd


def limit_port(lab: Lab, node: Node, mbit: float, honours_priority: bool = False) -> None:
    """The bottleneck is the node's card with pfifo_fast, or else a plain queue in the switch, which the node cannot see."""
    frames = max(int(mbit * 125 * QUEUE_MS / FRAME_BYTES), 20)
    shaper = f"root handle 1: tbf rate {mbit}mbit burst {max(int(mbit * 600), 6000)} limit {frames * FRAME_BYTES}"
    queue = f"q{node.port}"
    card = [f"ip -n {node.ns} link set eth0 txqueuelen {frames}", f"tc -n {node.ns} qdisc replace dev eth0 {shaper}",
            f"tc -n {node.ns} qdisc replace dev eth0 parent 1:1 handle 10: pfifo_fast"]
    switch = [f"ip -n {lab.switch} link add {queue} up txqueuelen 1000 type ifb", f"tc -n {lab.switch} qdisc add dev {queue} {shaper}",
              f"tc -n {lab.switch} qdisc add dev {node.port} ingress",
              f"tc -n {lab.switch} filter add dev {node.port} parent ffff: protocol all u32 match u32 0 0 action mirred egress redirect dev {queue}"]
    for command in (f"ip -n {node.ns} link set eth0 gso_max_segs 2", *(card if honours_priority else switch)):
        run(*command.split())


def unrest(lab: Lab) -> list[str]:
    """The log lines about elections, moves and alarms since Node.mark_log()."""
    return sorted(line for node in lab.nodes for line in node.logged().splitlines() if UNREST.search(line))
