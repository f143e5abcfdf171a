"""A node continues downloads on the kernels of Debian 11, 12 and 13, and leaves no sockets behind. With -s, it prints their versions."""

import re

import ipv6
import pytest
from continuation import FILES, SERVICE, Program, new_machine, push, speed_up
from kernel_guest import GuestNode

from lab import PATIENCE, wait_for, wait_without

pytestmark = [pytest.mark.vm, pytest.mark.release]

ADDRESSES = {SERVICE, ipv6.SERVICE}
FIREWALL = "table inet site { chain input { type filter hook input priority 0; ct state invalid drop; }; }"


@pytest.fixture
def lab():
    with ipv6.segment(nodes=2) as made:
        made.nodes[0].pxectl("cluster", "set", f"service={SERVICE},{ipv6.SERVICE}")
        for subnet in ("lab", "lab6"):
            made.nodes[0].pxectl("subnet", "set", subnet, "--mtu", 1400)
        yield made


def orphans(guest):
    return guest.run("ss -Htno state fin-wait-1 state closing state last-ack").splitlines()


def give_addresses_to(lab, guest):
    first = lab.nodes[0]
    wait_for("the guest to serve", lambda: any(row["name"] == guest.name and row["state"] == "ok" for row in first.status()["nodes"]))
    for node in lab.nodes:
        first.pxectl("node", "drain", node.name)
    wait_for("the guest to own the addresses", lambda: ADDRESSES <= guest.addresses())


@pytest.mark.parametrize("suite, findings", [("bullseye", [("note", "kernel_keeps_sockets")]), ("bookworm", []), ("trixie", [])],
                         ids=["debian11", "debian12", "debian13"])
def test_downloads_survive_crashes_of_a_node_with_this_kernel(lab, suite, findings):
    def wait_until_served():
        wait_for("the guest to serve both downloads", lambda: guest.metric("http_covered_active") == 2, every=1)
    first, guest, machine = lab.nodes[0], GuestNode(lab, suite), new_machine(lab)
    print(guest.run("uname -v"))
    guest.run(f"nft '{FIREWALL}'")
    guest.join()
    try:
        push(lab, "os", {"first": FILES["first"]})
        give_addresses_to(lab, guest)
        assert [(each["level"], each["code"]) for each in first.json("doctor", check=False)["findings"] if each["what"] == "kernel"] == findings
        lab.limit_rate(machine.name, "1mbit")
        programs = [Program(lab, machine.ns, "curl", address) for address in ADDRESSES]
        wait_until_served()

        guest.kill()  # and it restarts at once, as under systemd
        guest.start()
        wait_until_served()

        first.pxectl("node", "undrain", first.name)
        guest.kill()  # and its downloads return from another node
        wait_for("another node to serve both downloads", lambda: first.counters()["http_covered_active"] == 2)
        guest.start()
        give_addresses_to(lab, guest)
        wait_until_served()

        sizes = re.findall(r" mss:(\d+)", guest.run(f"ss -Htin state established src {SERVICE} or src [{ipv6.SERVICE}]"))
        assert sizes and max(map(int, sizes)) <= 1360
        speed_up(lab, machine.name)
        for program in programs:
            program.check()
        wait_without("the old sockets to end", lambda: orphans(guest))

        lab.limit_rate(machine.name, "1mbit")
        programs = [Program(lab, machine.ns, "curl", address) for address in ADDRESSES]
        wait_until_served()
        for node in (*lab.nodes, guest):  # all records are lost, so the clients must be reset
            node.kill()
        for node in (guest, *lab.nodes):
            node.start()
        speed_up(lab, machine.name)
        assert all(program.process.wait(timeout=PATIENCE) != 0 for program in programs)
        assert all("timer:" in line for line in orphans(guest))
    finally:
        print(guest.run("tail -n 40 /node/log"))
