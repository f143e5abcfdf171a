"""Diskless machines come up with a root file system that was pushed as one, and read every byte of it right, whatever happens to nodes.
They have a second card on another network, get their own files and host key, accept an SSH login, and reboot and power off
with each network manager."""

import functools
import os
import re
import shutil
import signal

import pytest
import roots
from conftest import GUEST, ROOT
from diskless import write_tree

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
    machine = start(healthy, 2, qemu=roots.other_card(is_first=False))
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


def test_secure_boot_starts_a_root_with_the_shim_and_grub_of_its_tree(healthy, tree, tmp_path):
    roots.make_tree(tmp_path, GUEST, files=1)
    for folder in ("usr/lib/shim", "usr/lib/grub/x86_64-efi-signed"):
        shutil.copytree(f"/{folder}", tmp_path / folder)
    remedy = re.search(r"--shim \S+", healthy.nodes[0].pxectl("image", "push", "signed", tmp_path, "--root", timeout=120).stderr)[0]
    machine = start(healthy, 3, "--chain", "shim", *remedy.split(), image="signed", firmware="uefi-secure", qemu=roots.other_card(is_first=False))
    try:
        marker, _ = machine.wait()
        assert (marker["root"], marker["phone"]) == ("ok", "ok"), machine.last_words()
    finally:
        machine.stop()


DNS, MTU = "10.77.0.53", "1400"
# What a kernel argument starts for each manager of root-guest. udev starts ifup@.service for an allow-hotplug stanza.
MANAGERS = {"ifupdown": "systemd.wants=networking.service",
            "ifupdown-auto": "systemd.wants=networking.service systemd.mask=ifup@.service",
            "ifupdown-allow-hotplug": "systemd.wants=networking.service systemd.wants=ifup@eth0.service net.ifnames=0",
            "networkd": "systemd.wants=systemd-networkd.service systemd.mask=ifup@.service",
            "NetworkManager": "systemd.wants=NetworkManager.service systemd.mask=ifup@.service"}
KERNEL_SAYS = {"reboot": "reboot: Restarting system", "poweroff": "reboot: Power down"}
# (suite, initrd, firmware, manager, ending, options of `profile add --root`). The first, third, ... boot from their second card.
DEBIANS = [("bookworm", "live-boot", "bios", "ifupdown", "reboot"),
           ("bookworm", "dracut", "bios", "ifupdown-auto", "poweroff"),
           ("bookworm", "live-boot", "bios", "networkd", "reboot"),
           ("bookworm", "live-boot", "bios", "NetworkManager", "poweroff"),
           ("bookworm", "dracut-nm", "bios", "NetworkManager", "reboot")]
if "PXE_ROOTS" in os.environ:
    DEBIANS += [("bookworm", "live-boot", "uefi", "ifupdown-allow-hotplug", "poweroff"),
                ("bookworm", "dracut", "bios", "networkd", "poweroff"),
                ("bookworm", "dracut", "bios", "NetworkManager", "reboot"),
                ("bookworm", "dracut", "bios", "networkd", "reboot", "--by", "http"),
                ("bookworm", "dracut-nm", "bios", "NetworkManager", "poweroff", "--by", "http"),
                ("bookworm", "live-boot", "bios", "ifupdown", "poweroff", "--by", "http"),
                ("bookworm", "dracut", "uefi", "ifupdown-auto", "reboot", "--in-memory"),
                ("bookworm", "live-boot", "uefi", "networkd", "poweroff", "--in-memory"),
                ("trixie", "live-boot", "uefi", "ifupdown", "poweroff"),
                ("trixie", "live-boot", "bios", "networkd", "reboot"),
                ("trixie", "live-boot", "bios", "NetworkManager", "reboot")]


@pytest.fixture(scope="module")
def debian(tree, tmp_path_factory):
    """debian(suite, initrd): the name of such an image, which is pushed at the first call."""
    node, place = tree.nodes[0], tmp_path_factory.mktemp("debian")
    node.pxectl("subnet", "set", "lab", "--dns", DNS, "--mtu", MTU)
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tree.dir / "login")
    # systemd reads system.conf before anything else.
    files = write_tree(place / "files", {"root/.ssh/authorized_keys": (tree.dir / "login.pub").read_text(),
                                         "etc/systemd/system.conf.tmpl": "[Manager]\nDefaultEnvironment=OWNER={{name}}\n"})
    node.pxectl("image", "push", "login", files, "--files")

    @functools.cache
    def image(suite, initrd):
        top = place / suite
        if not top.exists():
            top.mkdir()
            roots.make_debian(top, run(ROOT / "tests" / "root-tree", suite, timeout=1800).stdout.strip())
        node.pxectl("image", "push", f"{suite}-{initrd}", top, "--root", *([] if initrd == "live-boot" else ["--initrd", f"{initrd}.img"]),
                    timeout=600)
        return f"{suite}-{initrd}"
    yield image
    shutil.rmtree(place)


def ssh(lab, ip, command, **kwargs):
    return lab.nodes[0].exec("ssh", "-F", "none", "-i", lab.dir / "login", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=yes",
                             "-o", f"UserKnownHostsFile={lab.dir}/known_hosts", "-o", "ServerAliveInterval=20",
                             f"root@{ip}", command, timeout=300, **kwargs).stdout


@pytest.mark.parametrize("number", range(len(DEBIANS)), ids=lambda number: " ".join(DEBIANS[number]))
@pytest.mark.needs("root file system")
def test_debian_comes_up_with_its_own_initrd_and_shuts_down(healthy, debian, number):
    suite, initrd, firmware, manager, ending, *how = DEBIANS[number]
    name = f"d{10 + number}"
    machine = roots.add_machine(healthy, name, f"52:54:00:72:01:{number:02x}", *how, image=debian(suite, initrd), firmware=firmware,
                                memory=2048 if how else 1024, args=f"manager={manager} ending=true {MANAGERS[manager]}",
                                qemu=roots.other_card(is_first=number % 2 == 0))
    healthy.nodes[0].pxectl("host", "set", name, "--lease", "20s", "--lease-min", "20s")  # a DHCP client renews before the report
    healthy.nodes[0].pxectl("host", "set", name, "--files", "login")
    healthy.wait_ticket_key()
    (healthy.dir / "known_hosts").write_text(healthy.nodes[0].pxectl("host", "known-hosts", name).stdout)
    healthy.wait_equal()
    machine.start()
    try:
        marker, _ = wait_for("the machine to boot", machine.booted, 1200)
        assert (marker["hostname"], marker["root"], marker["on"]) == (name, "ok", "overlay"), machine.last_words()
        assert how or marker["lifetime"] == "forever"  # else an outage of DHCP would take the root away for good
        assert marker["dns"] == (DNS if initrd == "live-boot" or manager.startswith("ifupdown") else "")
        ip = healthy.nodes[0].json("host", "show", name)["ip"]
        said = ssh(healthy, ip, f"cd /sys/class/net/$(ip -br address show to {ip} | cut -d' ' -f1) && cat address mtu; "
                                "systemctl is-active ssh.socket; systemctl show-environment | grep OWNER; journalctl -q -g 'ordering cycle' || true")
        assert said.split() == [machine.mac, MTU, "active", f"OWNER={name}"]
        wait_for("its report", lambda: healthy.nodes[0].json("host", "list", name, "system=current")["hosts"])
        ssh(healthy, ip, ending, check=False)  # the connection may end before the exit status arrives
        wait_for(f"the machine's {ending}", lambda: machine.process.poll() is not None, 300)
        assert KERNEL_SAYS[ending] in machine.console() and "PXECLUSTER-STILL-READS" in machine.console(), machine.last_words()
        wait_for("its last report", lambda: healthy.nodes[0].json("host", "list", name, "system=down")["hosts"])
    finally:
        print(machine.console())
        machine.stop()
