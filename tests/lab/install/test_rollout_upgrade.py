"""During an unfinished upgrade, pxectl switches the power itself. It too resets only hosts that are still armed."""

from pathlib import Path

import pytest
import test_rollout_cluster
import test_rollout_power
from conftest import BUILD
from test_upgrade import cluster_of

from lab import PREFIX

pytestmark = [pytest.mark.full, pytest.mark.needs("build/0.4.0")]

machines, servers = test_rollout_cluster.machines, test_rollout_cluster.servers  # fixtures


@pytest.fixture(scope="module")
def lab():
    """A node of 0.4.0, and the pxectl of this tree."""
    with cluster_of("0.4.0") as lab:
        node = lab.nodes[0]
        node.bin = Path(BUILD)
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        yield lab


@pytest.fixture(autouse=True)
def installer(bootable):
    """The node does not know the option --permit."""
    if bootable.nodes[0].pxectl("profile", "show", "install", check=False).returncode != 0:
        test_rollout_cluster.add_installer(bootable.nodes[0], "install", "tiny", promise=())


def test_a_host_that_was_locked_or_cancelled_or_has_started_is_not_reset(healthy, servers):
    test_rollout_power.test_a_host_that_was_locked_or_cancelled_or_has_started_is_not_reset(healthy, servers)
    assert healthy.nodes[0].json("rollout", "list")["rollouts"] == []


def test_locked_hosts_can_be_left_out(healthy, servers):
    test_rollout_power.test_locked_hosts_can_be_left_out(healthy, servers)
