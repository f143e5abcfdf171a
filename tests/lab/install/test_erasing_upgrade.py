"""Profiles of 0.4.0, and those that add-os makes during an upgrade, come under the locks when the upgrade is finished."""

import signal
from pathlib import Path

import pytest
from conftest import BUILD
from test_erasing_profiles import KERNEL, KICKSTART, image, machine  # noqa: F401 (fixtures)
from test_upgrade import cluster_of

pytestmark = [pytest.mark.full, pytest.mark.needs("build/0.4.0")]


@pytest.fixture(scope="module")
def lab():
    """One node that 0.4.0 has set up, and that now runs this version."""
    with cluster_of("0.4.0") as lab:
        node = lab.nodes[0]
        lab.numbers = iter(range(1, 200))
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        assert node.kill(signal.SIGTERM) == 0
        node.bin = Path(BUILD)
        node.start()
        lab.wait_equal()
        yield lab


def test_the_guess_and_declarations_begin_with_the_new_level(machine):  # noqa: F811
    node = machine.node
    node.pxectl("profile", "add-os", "agama", "--image", "os", "--answers", machine.file("{}"))
    site = machine.file(f"profiles:\n  - {{name: {machine.profile}, image: os, kernel: vmlinuz, args: '{KICKSTART}'}}\n", "site.yaml")
    node.pxectl("apply", "-f", site)
    early = node.pxectl("profile", "add", "early", *KERNEL, "--erases", "no", check=False)
    assert early.returncode == 9 and "erases" in early.stderr
    machine.set("--profile", machine.profile)
    assert machine.boots() and machine.arm().returncode == 0

    node.pxectl("cluster", "upgrade", "--yes")
    assert "disarmed" in node.json("boot", "show", machine.name)["text"] and not machine.boots()
    assert node.pxectl("boot", "once", machine.name, "agama", check=False).returncode == 7
    assert node.pxectl("diff", "-f", site, check=False).returncode == 0
    machine.set("--locked", "no")
    assert machine.boots()
