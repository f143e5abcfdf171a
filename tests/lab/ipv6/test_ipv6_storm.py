"""A node is killed at each stage of a boot over IPv6, and the boot completes. tests/boot-storm --ipv6 is the long version."""

import os

import pytest
from boot_storm import STAGES, Storm
from conftest import GUEST, finish, make_lab

from lab import remove

pytestmark = [pytest.mark.vm, pytest.mark.full]


@pytest.fixture(scope="module")
def storm():
    name = f"pxs{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        storm = Storm(lab, GUEST, seed=1, say=lambda text: None, ipv6=True)
        storm.form()
        lab.use_virtual_macs()
        storm.measure("uefi", times=1)
        yield storm
        finish(lab)
    finally:
        remove(name)


@pytest.mark.parametrize(("client", "stage"), [*(("uefi", stage) for stage in STAGES["uefi"]), ("uefi-grub", "kernel")])
def test_the_boot_completes_by_itself(storm, client, stage):
    """GRUB resolves its server's MAC address only once, so it needs the virtual one."""
    storm.normal[client] = storm.normal["uefi"]
    row = storm.one(client, stage, "kill")
    assert "node" in row, f"the boot never reached this stage: {row}"
    assert not row["wrong"], f"{row['wrong']}\n{row['words']}"
