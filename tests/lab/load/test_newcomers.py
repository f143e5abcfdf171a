"""New machines come all the time while a node is lost: each is served, and none gets another one's address."""

import pytest
from conftest import big_lab
from loss import Loss
from newcomers import Newcomers

from lab import wait_for

pytestmark = pytest.mark.full


@pytest.fixture(scope="module")
def lab():
    with big_lab() as lab:
        yield lab


@pytest.mark.parametrize("act", ["kill", "stop", "cut"])
def test_every_new_machine_is_served_while_the_leader_is_lost(healthy, client, act):
    """One that asks a node that is gone, or between two leaders, waits and is served."""
    newcomers = Newcomers(client, 20, prefix=f"52:54:{'kill stop cut'.index(act):02x}")
    leader, loss = healthy.leader(), None
    try:
        wait_for("the first to be served", lambda: len(newcomers.seen) >= 10)
        loss = Loss(healthy, leader, act)
        wait_for("those that began without it", lambda: len(newcomers.begun_between(loss.at, loss.at + 60)) >= 50)
        newcomers.settle()
    finally:
        newcomers.stop()
        if loss:
            loss.undo()
    assert [machine for machine in newcomers.seen if machine["done"] is None] == []
    owners = {}
    for machine in newcomers.seen:
        assert owners.setdefault(machine["ip"], machine["mac"]) == machine["mac"]
    waits = [1000 * (machine["done"] - machine["begun"]) for machine in newcomers.seen]
    print(f"{act}: {len(waits)} new machines, the longest wait was {max(waits):.0f} ms")
