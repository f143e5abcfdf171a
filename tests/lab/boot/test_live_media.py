"""The recipes of live systems start an initrd of the same kind as the real medium's, which fetches its root file system."""

import os
import shutil

import pytest
import roots
from conftest import GUEST, ROOT

from lab import run

pytestmark = [pytest.mark.vm, pytest.mark.full]

# Where each medium has its kernel, initrd and root file system.
LIVE_BOOT = ("live/vmlinuz", "live/initrd.img", "live/filesystem.squashfs")
KIWI = ("boot/x86_64/loader/linux", "boot/x86_64/loader/initrd", "LiveOS/squashfs.img")
MEDIA = {"debian-live": LIVE_BOOT, "fedora-live": KIWI}
MARKERS = {"fedora-live": ("boot/grub2/grub.cfg", "root=live:CDLABEL=Fedora")}

# (recipe, what makes the initrd): the lab's guest always; Debian's live-boot and dracut take minutes.
STARTS = [("debian-live", "guest"), ("fedora-live", "dracut"), ("debian-live", "live-boot")]


def make_medium(recipe, initrd, work):
    tree, medium = work / "tree", work / "medium"
    if initrd == "guest":
        roots.make_tree(tree, GUEST)
    else:
        tree.mkdir()
        roots.make_debian(tree, run(ROOT / "tests" / "root-tree", "bookworm", timeout=1800).stdout.strip())
    paths = [medium / path for path in MEDIA[recipe]]
    for path in paths:
        path.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(next(tree.glob("boot/vmlinuz-*")), paths[0])
    shutil.copy(next(tree.glob("boot/dracut.img" if initrd == "dracut" else "boot/initrd.img-*")), paths[1])
    run("mksquashfs", tree, paths[2], "-comp", "zstd", "-Xcompression-level", "1", "-quiet", timeout=600)
    shutil.rmtree(tree)
    if recipe in MARKERS:
        name, text = MARKERS[recipe]
        (medium / name).parent.mkdir(parents=True, exist_ok=True)
        (medium / name).write_text(text)
    return medium


@pytest.mark.parametrize("recipe, initrd", STARTS if "PXE_ROOTS" in os.environ else STARTS[:1])
def test_a_live_medium_starts_by_its_recipe(bootable, tmp_path, recipe, initrd):
    node, number = bootable.nodes[0], next(bootable.numbers)
    name, mac = f"live{number}", f"52:54:00:73:00:{number:02x}"
    node.pxectl("image", "push", name, make_medium(recipe, initrd, tmp_path), timeout=600)
    node.pxectl("profile", "add-os", recipe, name, "--image", name, "--args", "console=ttyS0 quiet")
    node.pxectl("host", "add", name, "--mac", mac, "--ip", "auto", "--profile", name)
    machine = bootable.machine(name, mac, "bios", memory=512 if initrd == "guest" else 1024)
    machine.start()
    try:
        assert machine.wait(1200)[0]["root"] == "ok", machine.last_words()
    finally:
        machine.stop()
