"""Diskless machines come up with a root file system that was pushed as one, and read every byte of it right, whatever happens to nodes.
They reboot and power off with each network manager."""

import functools
import os
import re
import shutil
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


DNS = "10.77.0.53"
# What a kernel argument starts for each manager of root-guest. udev starts ifup@.service for an allow-hotplug stanza.
MANAGERS = {"ifupdown": "systemd.wants=networking.service",
            "ifupdown-auto": "systemd.wants=networking.service systemd.mask=ifup@.service",
            "ifupdown-allow-hotplug": "systemd.wants=networking.service systemd.wants=ifup@eth0.service net.ifnames=0",
            "networkd": "systemd.wants=systemd-networkd.service systemd.mask=ifup@.service",
            "NetworkManager": "systemd.wants=NetworkManager.service systemd.mask=ifup@.service"}
KERNEL_SAYS = {"reboot": "reboot: Restarting system", "poweroff": "reboot: Power down"}
# (suite, initrd, firmware, manager, ending, options of `profile add --root`)
DEBIANS = [("bookworm", "live-boot", "bios", "ifupdown", "reboot"),
           ("bookworm", "dracut", "bios", "ifupdown-auto", "poweroff"),
           ("bookworm", "live-boot", "bios", "networkd", "reboot"),
           ("bookworm", "live-boot", "bios", "NetworkManager", "poweroff")]
if "PXE_ROOTS" in os.environ:
    DEBIANS += [("bookworm", "live-boot", "uefi", "ifupdown-allow-hotplug", "poweroff"),
                ("bookworm", "dracut", "bios", "networkd", "poweroff"),
                ("bookworm", "dracut", "bios", "NetworkManager", "reboot"),
                ("bookworm", "dracut", "bios", "networkd", "reboot", "--by", "http"),
                ("bookworm", "dracut", "bios", "ifupdown-auto", "reboot", "--in-memory"),
                ("trixie", "live-boot", "uefi", "ifupdown", "poweroff"),
                ("trixie", "live-boot", "bios", "networkd", "reboot"),
                ("trixie", "live-boot", "bios", "NetworkManager", "reboot")]


@pytest.fixture(scope="module")
def debian(tree, tmp_path_factory):
    """debian(suite, initrd): the name of such an image, which is pushed at the first call."""
    node, place = tree.nodes[0], tmp_path_factory.mktemp("debian")
    node.pxectl("subnet", "set", "lab", "--dns", DNS)

    @functools.cache
    def image(suite, initrd):
        top = place / suite
        if not top.exists():
            top.mkdir()
            roots.make_debian(top, run(ROOT / "tests" / "root-tree", suite, timeout=1800).stdout.strip())
        node.pxectl("image", "push", f"{suite}-{initrd}", top, "--root", *(["--initrd", "dracut.img"] if initrd == "dracut" else []), timeout=600)
        return f"{suite}-{initrd}"
    yield image
    shutil.rmtree(place)


@pytest.mark.parametrize("number", range(len(DEBIANS)), ids=lambda number: " ".join(DEBIANS[number]))
@pytest.mark.needs("root file system")
def test_debian_comes_up_with_its_own_initrd_and_shuts_down(healthy, debian, number):
    suite, initrd, firmware, manager, ending, *how = DEBIANS[number]
    name = f"d{10 + number}"
    machine = roots.add_machine(healthy, name, f"52:54:00:72:01:{number:02x}", *how, image=debian(suite, initrd), firmware=firmware,
                                memory=2048 if how else 1024, args=f"manager={manager} ending={ending} {MANAGERS[manager]}")
    healthy.nodes[0].pxectl("host", "set", name, "--lease", "20s", "--lease-min", "20s")  # a DHCP client renews before the report
    healthy.wait_equal()
    machine.start()
    try:
        marker, _ = wait_for("the machine to boot", machine.booted, 1200)
        assert (marker["hostname"], marker["root"], marker["on"]) == (name, "ok", "overlay"), machine.last_words()
        assert how or marker["lifetime"] == "forever"  # else an outage of DHCP would take the root away for good
        assert marker["dns"] == (DNS if initrd == "live-boot" or manager.startswith("ifupdown") else "")
        wait_for(f"the machine's {ending}", lambda: machine.process.poll() is not None, 300)
        assert KERNEL_SAYS[ending] in machine.console() and "PXECLUSTER-STILL-READS" in machine.console(), machine.last_words()
    finally:
        print(machine.console())
        machine.stop()
