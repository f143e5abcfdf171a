"""Runs an installer's scripts on the lab's segment, in a root directory with made-up disks."""

import os
import re
import shutil
from pathlib import Path

from lab import run

NETBOOT = next(Path("/usr/lib/debian-installer/images").glob("*/amd64/text"))
RELEASE = NETBOOT.parent.parent.name
GB = 10**9 // 512


def add_program(root, name):
    """Copy a program of this host with its libraries."""
    program = shutil.which(name)
    for file in [program, *re.findall(r"/\S+", run("ldd", program, check=False).stdout)]:
        target = root / ("bin/" + name if file == program else file[1:])
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(file, target)


def make_root(root, kind):
    """kind: `dash` with GNU tools and curl, `busybox` alone, or `debian-installer`, the programs of the installer's initrd."""
    root.mkdir()
    if kind == "debian-installer":
        run("sh", "-c", 'zcat "$0" | cpio -id -f "*lib/modules/*" "dev/*"', NETBOOT / "debian-installer/amd64/initrd.gz", cwd=root)
    elif kind == "busybox":
        add_program(root, "busybox")
        (root / "bin/sh").symlink_to("busybox")
        for name in ("cat", "sed", "tr", "readlink", "dd", "sleep", "timeout", "wget"):
            (root / "bin" / name).symlink_to("busybox")
    else:
        for name in ("dash", "cat", "sed", "tr", "readlink", "dd", "sleep", "curl"):
            add_program(root, name)
        (root / "bin/sh").symlink_to("dash")
    return root


def write(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)


def add_disk(root, number, name, differences):
    attributes = {"size": 500 * GB, "removable": 0, "ro": 0, "queue/rotational": 0, "dev": f"60:{16 * number}"} | differences
    bus, udev, link = (attributes.pop(key, default) for key, default in
                       [("bus", f"ata{number}/host{number}/target{number}:0:0/{number}:0:0:0"), ("udev", ""), ("link", f"ata-Kim's {name}")])
    is_virtual = attributes.pop("device", "") is None
    device = root / "sys/devices" / ("virtual" if is_virtual else f"pci0/{bus}")
    home = device / "block" / name
    home.mkdir(parents=True)
    if not is_virtual:
        (home / "device").symlink_to(f"../../../{device.name}")
        if re.fullmatch(r"[0-9:]+", device.name):
            (root / "sys/bus/scsi/devices" / device.name).symlink_to(f"../../../devices/pci0/{bus}")
    for path in (root / "sys/block" / name, root / "sys/dev/block" / attributes["dev"]):
        path.symlink_to(os.path.relpath(home, path.parent))
    for attribute, value in attributes.items():
        write(root / attribute[1:] if attribute.startswith("/") else home / attribute, f"{value}\n")
    node = name.replace("!", "/")
    write(root / "dev" / node, udev + "\n")
    write(root / "dev" / f"{node}1", "")  # a partition
    (root / "dev/disk/by-id" / link).symlink_to(f"../../{node}")


def set_disks(root, disks):
    """disks: the kernel's name, and the attributes in /sys that differ from those of a SATA SSD of 500 GB. device=None: a virtual one.
    Further keys are bus: the directory of its device; udev: its properties; link: its name in /dev/disk/by-id; and absolute paths.
    The nodes in /dev are regular files, so no device of this host can be reached. They hold the properties, as lsblk --sysroot expects."""
    for directory in ("sys", "dev"):
        shutil.rmtree(root / directory, ignore_errors=True)
    for directory in ("sys/block", "sys/dev/block", "sys/bus/scsi/devices", "dev/disk/by-id"):
        (root / directory).mkdir(parents=True)
    (root / "dev/null").touch()
    for number, (name, differences) in enumerate(disks.items()):
        add_disk(root, number, name, differences)


class Installer:
    """A host that starts `profile` at every boot, and whose scripts run in `root`."""

    def __init__(self, lab, client, profile, *options):
        self.node, self.client = lab.nodes[0], client
        if profile != "local":
            self.node.pxectl("profile", "set", profile, "--every-boot", "yes")
        self.node.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", profile, *options)
        address = self.node.json("host", "show", client.name)["ip"]
        run("ip", "-n", client.ns, "addr", "add", f"{address}/24", "dev", "eth0")
        # Only a machine that has loaded its installer gets a permit.
        client.run("curl", "-fsS", "--noproxy", "*", f"http://{self.node.ip}/boot/{client.mac.replace(':', '-')}.ipxe")

    def template(self, name):
        return self.client.run("curl", "-fsS", "--noproxy", "*", f"http://{self.node.ip}/t/{self.client.mac.replace(':', '-')}/{name}").stdout

    def sh(self, root, script):
        return self.client.run("env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "http_proxy=http://127.0.0.1:9", shutil.which("chroot"), root,
                               "/bin/sh", "-c", script, check=False)

    def reports(self, node=None):
        """What the machine has reported."""
        return re.findall(r" reports +[0-9.]+ +(.*?)  \[", (node or self.node).pxectl("boot", "log", self.client.name).stdout)
