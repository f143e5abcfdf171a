"""A node whose state is not that of the others takes theirs by itself; the second time within an hour it stays off, and says why."""

import signal
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab
from lab import remove, run, wait_for
from rawclient import RawClient

pytestmark = pytest.mark.full

DIFFER = Path(BUILD) / "tests" / "lab_differ"


@pytest.fixture
def site(request):
    """As many nodes as the test says. Not named `lab`: the logs are to say that states differ."""
    name = f"pxd{request.param}"
    try:
        lab = make_lab(name, request.param)
        lab.form()
        first = lab.nodes[0]
        first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "10m")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        lab.raw = RawClient(lab.client("c1", "52:54:00:aa:00:01"))
        lab.raw.lease()
        yield lab
        lab.raw.close()
        finish(lab)
    finally:
        remove(name)


def make_odd(node):
    node.kill(signal.SIGTERM)  # in order, so that its disk has the lease
    run(DIFFER, node.dir / "data" / "state.mdb")
    node.start()


def row_of(asked, node):
    return next(row for row in asked.json("status", check=False)["nodes"] if row["name"] == node.name)


def warnings(node):
    return " ".join(node.json("status", check=False).get("warnings", []))


def follower(lab):
    leader = lab.nodes[0].json("status")["leader"]
    return next(node for node in lab.nodes if node.name != leader)


@pytest.mark.parametrize("site", [3], indirect=True)
def test_a_state_that_differs_is_replaced_and_then_the_node_stays_off(site):
    lab = site
    odd = follower(lab)
    asked = next(node for node in lab.nodes if node is not odd)
    make_odd(odd)
    wait_for(f"{odd.name} to take the others' state", lambda: int(row_of(asked, odd).get("repaired_ms", 0)) > 0)
    lab.wait_equal()
    assert f"the state of {odd.name} differed" in warnings(asked)
    assert row_of(asked, odd)["state"] == "ok"
    assert lab.raw.lease()["ip"]
    make_odd(odd)
    wait_for(f"{odd.name} to stay off", lambda: "differs again" in warnings(asked))
    assert "fetching their state" in odd.log.read_text() and "has stopped serving" in odd.log.read_text()
    assert "differs again" in warnings(odd)         # asked itself it says so, too
    for number in range(2, 6):                      # the others serve
        assert lab.raw.lease(mac=f"52:54:00:aa:00:{number:02x}")["ip"]
    asked.pxectl("node", "remove", odd.name, "--force", "--yes")


@pytest.mark.parametrize("site", [2], indirect=True)
def test_of_two_the_leader_goes_on_and_the_other_answers_its_operator(site):
    lab = site
    odd = follower(lab)
    other = next(node for node in lab.nodes if node is not odd)
    make_odd(odd)
    wait_for(f"{odd.name} to take the leader's state", lambda: int(row_of(other, odd).get("repaired_ms", 0)) > 0)
    lab.wait_equal()
    make_odd(odd)
    wait_for(f"{odd.name} to stay off", lambda: "differs again" in warnings(odd))
    assert lab.raw.lease(mac="52:54:00:aa:00:07")["ip"]
    odd.pxectl("--node", odd.name, "host", "add", "n01", "--mac", "52:54:00:bb:00:01")
    odd.pxectl("--node", odd.name, "node", "remove", odd.name, "--force", "--yes")
    wait_for("one node to be left", lambda: len(other.json("status")["nodes"]) == 1)
    assert lab.raw.lease(mac="52:54:00:aa:00:08")["ip"]
