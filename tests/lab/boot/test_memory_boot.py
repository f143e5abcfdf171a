"""Media of real size boot with exactly the memory that pxectl states. The lab's guest stands for their systems (guest-copy)."""

import os
import shutil
from pathlib import Path

import pytest
from conftest import GUEST
from test_memory import AIROOTFS, lab, stated_mib  # noqa: F401
from test_recipes import layout, write

from lab import run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

LONG = os.environ.get("PXE_LARGE") == "all"
ARGS = "boot=live console=ttyS0 quiet no_timer_check panic=-1"
# The files of Arch Linux and Proxmox VE in 2025.
INITRAMFS_MIB, AIROOTFS_MIB, ISO_MIB = 200, 950, 1560


def sparse(path, mib):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.touch()
    os.truncate(path, mib << 20)


def make_guest(work, kernel, initrd, padding_mib):
    """The guest's initrd is followed by an archive with guest-copy and the nfsmount of klibc, which Arch Linux uses too."""
    more = work / "more"
    sparse(more / "padding", padding_mib)
    for folder in ("scripts", "lib", "usr/lib"):
        (more / folder).mkdir(parents=True)
    shutil.copy(Path(__file__).parents[1] / "guest/guest-copy", more / "scripts/live")
    shutil.copy("/usr/lib/klibc/bin/nfsmount", more)
    for library in Path("/usr/lib").glob("klibc-*.so"):
        shutil.copy(library, more / "lib")
        shutil.copy(library, more / "usr/lib")
    shutil.copy(Path(GUEST) / "vmlinuz", kernel)
    first = (Path(GUEST) / "initrd.img").read_bytes()
    initrd.write_bytes(first + bytes(-len(first) % 4))
    run("sh", "-c", 'cd "$1" && find . | cpio -o -H newc --quiet >> "$2"', "sh", more, initrd)


def machine_for(lab, name, firmware, mib):  # noqa: F811
    mac = f"52:54:00:7e:03:{next(lab.numbers):02x}"
    lab.nodes[0].pxectl("image", "add-loaders", "ipxe")
    lab.nodes[0].pxectl("host", "add", name, "--mac", mac, "--ip", "auto", "--profile", "local")
    lab.nodes[0].pxectl("boot", "once", name, name)
    return lab.machine(name, mac, firmware, memory=mib)


def arrived_bytes(machine):
    machine.start()
    try:
        wait_for("the end of the boot", lambda: machine.booted() or "EFI stub: ERROR" in machine.console() or "Giving up" in machine.console(),
                 timeout=1800, every=1)
        assert machine.marker(), machine.last_words()
        return machine.marker()["root"]
    finally:
        machine.stop()


def add_iso_in_initrd(node, name, work, mib):
    sparse(work / "medium/image.iso", mib)
    make_guest(work, work / "medium/vmlinuz", work / "medium/initrd", 0)
    node.pxectl("image", "push", name, work / "medium", timeout=600)
    return node.pxectl("profile", "add", name, "--image", name, "--kernel", "vmlinuz", "--initrd", "initrd", "--initrd", "image.iso=medium.iso",
                       "--args", ARGS)


def test_an_iso_that_does_not_fit_is_not_blamed_on_secure_boot(lab, tmp_path):  # noqa: F811
    """The machine can download the ISO, but has no room for the copy that Linux makes."""
    node = lab.nodes[0]
    add_iso_in_initrd(node, "tight", tmp_path, 260)
    machine = machine_for(lab, "tight", "uefi", 512)
    machine.start()
    try:
        once = wait_for("the report", lambda: (shown := node.json("boot", "show", "tight"))["state"] == "ONCE_FAILED" and shown, timeout=600, every=1)
    finally:
        machine.stop()
    assert "may not fit in memory" in once["text"] and "Secure Boot" not in once["text"], once


if LONG:
    @pytest.mark.parametrize("way", ["nfs", "http"])
    def test_arch_boots_at_the_stated_memory(lab, tmp_path, way):  # noqa: F811
        node, medium, name = lab.nodes[0], write(tmp_path / "medium", layout("arch")), f"arch-{way}"
        sparse(medium / AIROOTFS, AIROOTFS_MIB)
        make_guest(tmp_path, medium / "arch/boot/x86_64/vmlinuz-linux", medium / "arch/boot/x86_64/initramfs-linux.img", INITRAMFS_MIB)
        node.pxectl("image", "push", "arch", medium, timeout=600)
        added = node.pxectl("profile", "add-os", name, "--image", "arch", "--by", way, "--args", ARGS)
        assert arrived_bytes(machine_for(lab, name, "bios", stated_mib(added))) == str(AIROOTFS_MIB << 20)

    @pytest.mark.parametrize("firmware", ["bios", "uefi"])
    def test_an_iso_in_the_initrd_boots_at_the_stated_memory(lab, tmp_path, firmware):  # noqa: F811
        added = add_iso_in_initrd(lab.nodes[0], f"iso-{firmware}", tmp_path, ISO_MIB)
        assert arrived_bytes(machine_for(lab, f"iso-{firmware}", firmware, stated_mib(added))) == str(ISO_MIB << 20)
