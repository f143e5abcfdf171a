"""A storm on ports of a finite speed. tests/bench/ports.py measures its time."""

import os

import pytest
from conftest import finish, make_lab
from crowd import Storm
from full_ports import build_site, limit_port
from storm_reports import misreports, shares

from lab import remove, wait_without

MACHINES = 90


@pytest.fixture
def lab():
    name = f"pxp{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.mark.full
def test_each_node_serves_what_its_port_allows_although_one_has_the_only_address(lab):
    crowd = build_site(lab, 1, {"snponly.efi": 4000, "kernel": 200_000, "initrd": 1_800_000})
    [owner] = lab.holders("10.77.0.50")
    slow = next(node for node in lab.nodes if node not in (owner, lab.leader()))
    for node in lab.nodes:
        limit_port(lab, node, 8 if node is slow else 40)
    with Storm(lab, crowd, MACHINES, 4) as storm:
        storm.wait("a saturated node with a queue", lambda: any(row["saturated"] and row["waiting"] for row in owner.status()["nodes"]))
        assert storm.end()["booted"] == MACHINES
    for node, share in zip(lab.nodes, shares(lab)):
        assert 0 < share < 0.2 if node is slow else share > 0.3
    wait_without("true reports", lambda: [text for node in lab.nodes for text in misreports(node, MACHINES)])
