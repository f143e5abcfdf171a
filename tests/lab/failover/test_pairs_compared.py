"""The same faults for two servers of ISC dhcpd, Kea and pxecluster. With -s, it prints the figures of deploy/docs/two-servers-compared.md.

The machines' leases run in real time, so the faults last for fixed times. The three pairs run side by side.
"""

import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import pytest
from server_pairs import LEASE_S, MCLT_S, POOL_SIZE, Dhcpd, Kea, Pxecluster, duplicates

from lab import wait_for

pytestmark = pytest.mark.full
KNOWN, NEW = 12, POOL_SIZE - 12
PERIOD_S = LEASE_S + MCLT_S  # no lease or promise lasts longer


def start(machines):
    for machine in machines:
        machine.start()


def start_known(pair):
    """Each machine renews once, because dhcpd's first lease lasts only for the MCLT."""
    machines = pair.add_machines(KNOWN)
    start(machines)
    wait_for(f"{pair.TITLE} to renew all leases", lambda: all("RENEW" in machine.record.read_text() for machine in machines))
    return machines


def uses_of(machines):
    return {machine: use for machine in machines if (use := machine.use())}


class Kept(NamedTuple):
    """Of the machines that had an address, those that have the same one now, and those of them that were without it for a while."""
    count: int
    interrupted: int = 0

    def __str__(self):
        return f"{self.count} ({self.interrupted} after a gap)" if self.interrupted else str(self.count)


def kept(before):
    now = uses_of(before)
    same = [machine for machine in now if now[machine][0] == before[machine][0]]
    return Kept(len(same), sum(now[machine] != before[machine] for machine in same))


def outage(pair):
    dead, survivor = pair.lab.nodes
    known, new = start_known(pair), pair.add_machines(NEW)
    before = uses_of(known)
    pair.power_off(dead)
    time.sleep(3 * PERIOD_S)
    yield "kept in the outage", kept(before)

    before = uses_of(known)
    pair.kill(survivor)
    pair.start(survivor)
    time.sleep(PERIOD_S)
    yield "kept after a restart", kept(before)

    start(new)
    time.sleep(LEASE_S)
    yield "new machines taken", len(uses_of(new))

    before = uses_of(known + new)
    pair.power_on(dead)
    pair.wait_normal()
    time.sleep(PERIOD_S)
    yield "kept at the return", kept(before)
    yield "addresses given twice", len(duplicates(pair.machines))


def partition(pair):
    known, new = start_known(pair), pair.add_machines(NEW)
    before = uses_of(known)
    pair.lab.partition(*([node, *(machine.client for machine in pair.machines[side::2])] for side, node in enumerate(pair.lab.nodes)))
    start(new)
    time.sleep(2 * PERIOD_S)
    yield "kept in the partition", kept(before)
    yield "new machines taken", len(uses_of(new))
    yield "addresses given twice", len(duplicates(pair.machines))


def compare(fault):
    """Returns the results of dhcpd, Kea and pxecluster."""
    def measure(kind):
        with kind() as pair:
            return dict(fault(pair))
    with ThreadPoolExecutor(3) as pool:
        results = list(pool.map(measure, (Dhcpd, Kea, Pxecluster)))
    print("\n| | ISC dhcpd | Kea | pxecluster |")
    for row in results[0]:
        print(f"| {row} |", *(f"{result[row]} |" for result in results))
    return results


@pytest.mark.promise("P3")
def test_the_survivor_of_a_long_outage_keeps_every_machine():
    dhcpd, kea, ours = compare(outage)
    assert dhcpd["new machines taken"] and kea["new machines taken"], "a peer did not fail over, so the comparison is void"
    taken = ours.pop("new machines taken")
    assert taken >= NEW / 3
    assert ours == {"kept in the outage": Kept(KNOWN), "kept after a restart": Kept(KNOWN), "kept at the return": Kept(KNOWN + taken),
                    "addresses given twice": 0}


@pytest.mark.promise("P1")
def test_a_partition_gives_no_address_twice():
    _, kea, ours = compare(partition)
    assert kea["addresses given twice"], "the partition or the search for duplicates does not work"
    assert ours.pop("new machines taken") >= NEW / 3
    assert ours == {"kept in the partition": Kept(KNOWN), "addresses given twice": 0}
