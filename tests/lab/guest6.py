"""The lab's guest for machines that boot by IPv6: a second initrd adds dhclient, with which Linux gets its lease."""

import contextlib
import re
import shutil
from pathlib import Path

from lab import run

ARGS = "console=ttyS0 quiet phone={{phone_home}} booted={{profile}}/{{name}}"


def make_image(directory, guest):
    root = directory / "root"
    dhclient = shutil.which("dhclient") or "/usr/sbin/dhclient"
    files = {"bin/dhclient": dhclient, "scripts/dhcpv6": Path(__file__).parent / "guest/guest-ipv6"}
    files |= {library[1:]: library for library in re.findall(r"(/\S+) \(0x", run("ldd", dhclient).stdout)}
    for name, source in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / name)
    shutil.copy(Path(guest) / "vmlinuz", directory)
    shutil.copy(Path(guest) / "initrd.img", directory)
    run("sh", "-c", "find . | cpio -o -H newc --quiet | gzip -1 > ../dhcpv6.img", cwd=root)
    shutil.rmtree(root)


def add_profiles(lab, guest):
    """The profiles `ipxe`, `grub` and `shim` boot the guest through that loader, and `once` through iPXE."""
    node = lab.nodes[0]
    make_image(lab.dir / "guest6", guest)
    node.pxectl("image", "add-loaders", "ipxe", "grub", "shim")
    node.pxectl("image", "push", "guest6", lab.dir / "guest6")
    for name, chain in {"ipxe": "ipxe", "once": "ipxe", "grub": "grub", "shim": "shim"}.items():
        node.pxectl("profile", "add", name, "--image", "guest6", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--initrd", "dhcpv6.img",
                    "--args", ARGS, "--chain", chain)


@contextlib.contextmanager
def without_ipv4(lab):
    """No IPv4 packet passes to or from a virtual machine."""
    lab.sw("nft", 'table bridge only6 { chain f { type filter hook forward priority 0; iifname "t*" ether type != ip6 drop; '
                  'oifname "t*" ether type != ip6 drop; }; }')
    try:
        yield
    finally:
        lab.sw("nft", "delete", "table", "bridge", "only6")


def declare(lab, machine, profile, *options, in_subnet=None):
    """in_subnet: the machine gets a boot file only there. iPXE prefers that of DHCPv4 if it gets both.
    Firmware that is to use HTTP Boot gets no file for PXE, which it tries first."""
    node = lab.nodes[0]
    match = ["--match", f"mac={machine.mac}", *(["--match", f"subnet={in_subnet}"] if in_subnet else [])]
    if machine.firmware.endswith("-http"):
        node.pxectl("group", "add", f"{machine.name}-http", *match, "--boot", f"uefi-x64-http={profile}")
        node.pxectl("group", "add", machine.name, *match, "--match", "user-class=iPXE", "--profile", profile)
    elif in_subnet:
        node.pxectl("group", "add", machine.name, *match, "--profile", profile)
    else:
        options = ("--profile", profile, *options)
    node.pxectl("host", "add", machine.name, "--mac", machine.mac, *options)
