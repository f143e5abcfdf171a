"""Diskless machines come up with a root file system that was pushed as one, and read every byte of it right, whatever happens to nodes."""

import os
import re
import signal

import pytest
import roots
from conftest import GUEST, ROOT

from lab import run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]


@pytest.fixture(scope="module")
def tree(lab, tmp_path_factory):
    """The image `root`."""
    top = tmp_path_factory.mktemp("root")
    roots.make_tree(top, GUEST)
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "service=10.77.0.5,10.77.0.6,10.77.0.7")
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    roots.push(node, top)
    return lab


def start(lab, number, *how, **what):
    machine = roots.add_machine(lab, f"d{number}", f"52:54:00:72:00:{number:02x}", *how, **what)
    machine.start()
    return machine


def test_a_machine_fetches_its_root_whole(healthy, tree):
    machine = start(healthy, 1, "--by", "http")
    try:
        marker, _ = machine.wait()
        assert (marker["root"], marker["phone"]) == ("ok", "ok"), machine.last_words()
    finally:
        machine.stop()


def test_a_machine_reads_its_root_from_the_nodes_and_loses_one(healthy, tree):
    machine = start(healthy, 2)
    try:
        wait_for("the machine to read its root", lambda: roots.files_read(machine) > roots.FILES // 4 or machine.booted(), 300)
        server = re.search(r"reads from ([\d.]+):/root@", machine.console())[1]
        holder = healthy.holders(server)[0]
        holder.kill(signal.SIGKILL)
        assert roots.files_read(machine) < roots.FILES  # else nothing was lost
        marker, _ = machine.wait()
        assert (marker["root"], marker["phone"]) == ("ok", "ok"), machine.last_words()
    finally:
        machine.stop()


# (option of `profile add --root`, suite, initrd, firmware); the first one always, the others take minutes, too.
DEBIANS = [([], "bookworm", "dracut", "bios"), (["--by", "http"], "bookworm", "dracut", "bios"), (["--in-memory"], "bookworm", "dracut", "bios"),
           ([], "trixie", "live-boot", "uefi"), ([], "bookworm", "live-boot", "uefi")]


@pytest.mark.parametrize("number", range(len(DEBIANS) if "PXE_ROOTS" in os.environ else 1),
                         ids=lambda number: " ".join([*DEBIANS[number][1:], *DEBIANS[number][0]]))
@pytest.mark.needs("root file system")
def test_debian_comes_up_with_its_own_initrd(healthy, tree, number):
    how, suite, initrd, firmware = DEBIANS[number]
    node, image, name = healthy.nodes[0], f"{suite}-{initrd}", f"d{10 + number}"
    if node.pxectl("image", "show", image, check=False).returncode != 0:
        archive = run(ROOT / "tests" / "root-tree", suite, initrd, timeout=1800).stdout.strip()
        node.pxectl("image", "push", image, archive, "--root", timeout=600)
    machine = start(healthy, 10 + number, *how, image=image, firmware=firmware, memory=1024)
    try:
        marker, _ = machine.wait(1200)
        assert (marker["hostname"], marker["root"], marker["on"]) == (name, "ok", "overlay"), machine.last_words()
    finally:
        machine.stop()
