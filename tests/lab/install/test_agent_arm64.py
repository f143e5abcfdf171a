"""The agent of the arm64 package, built on this host, in an emulated arm64 machine with Secure Boot."""

import pytest
from conftest import ROOT
from disk_images import MIB, add_agent, make_image

from lab import run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.vm, pytest.mark.needs("packages for arm64")]

BOOT_S = 1200
MAC = "52:54:00:7a:64:01"


@pytest.fixture(scope="module")
def node(lab):
    first = lab.nodes[0]
    package, = (ROOT / "build/packages/bookworm-arm64").glob("pxectl_*_arm64.deb")
    add_agent(first, "--arch", "arm64", "--package", package, timeout=BOOT_S)
    first.pxectl("host", "add", "arm", "--mac", MAC, "--profile", "local")
    return first


def boot_once(lab, profile, disk):
    """Returns the machine's console after the agent has reported success and restarted it."""
    node, machine = lab.nodes[0], lab.machine("arm", MAC, "uefi-secure-arm64", memory=1024, disk=disk)
    node.pxectl("profile", "set", profile, "--chain", "shim", "--args", "console=ttyAMA0")
    node.pxectl("--yes", "boot", "once", "arm", profile)
    machine.start()
    try:
        wait_for("the agent to end", lambda: machine.process.poll() is not None or "pxe-agent: stopped" in machine.console(), BOOT_S)
    finally:
        machine.stop()
    assert "Restarting system" in machine.console(), machine.last_words()
    node.pxectl("boot", "show", "arm", "--wait")
    return machine.console()


def test_an_inspection_reports_the_hardware(lab, node, tmp_path):
    run("truncate", "-s", "64M", tmp_path / "disk")
    node.pxectl("profile", "set", "inspect-arm64", "--var", "lldp_wait=1s")
    boot_once(lab, "inspect-arm64", tmp_path / "disk")
    found = node.json("machine", "show", MAC)["hardware"]
    assert found.items() >= {"cpu": "Cortex-A72", "firmware": "uefi-secure", "memory_bytes": 1 << 30}.items(), found
    assert [(disk["name"], disk["bytes"]) for disk in found["disks"]] == [("vda", 64 * MIB)]


def test_a_disk_image_is_written_and_gets_a_boot_entry_for_its_arm64_loader(lab, node, tmp_path):
    image, disk = make_image(tmp_path / "image.raw"), tmp_path / "disk"
    esp = f"{image}@@1M"
    run("mformat", "-i", esp, "-T", 8192, "-h", 2, "-s", 32, "::")
    run("mmd", "-i", esp, "::/EFI", "::/EFI/debian")
    for name in ("shimx64.efi", "grubaa64.efi"):
        run("mcopy", "-i", esp, "-", f"::/EFI/debian/{name}", input=name)
    run("truncate", "-s", "64M", disk)
    node.pxectl("profile", "add", "small", "--image", "agent-arm64", "--disk-image", image)
    assert "starts /EFI/debian/grubaa64.efi" in boot_once(lab, "small", disk)
    is_same = disk.read_bytes()[MIB:image.stat().st_size] == image.read_bytes()[MIB:]
    assert is_same, "the disk differs from the image"
    assert "No problems found" in run("sgdisk", "--verify", disk).stdout
