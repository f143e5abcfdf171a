"""Runs an installer's scripts on the lab's segment, in a root directory with made-up disks."""

import os
import re
import shutil
import stat
from pathlib import Path

from lab import run

NETBOOT = next(Path("/usr/lib/debian-installer/images").glob("*/amd64/text"))
RELEASE = NETBOOT.parent.parent.name
NO_DRIVER = 60  # a major number that is reserved for local use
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
        for name in ("cat", "sed", "tr", "readlink", "sleep", "timeout", "wget"):
            (root / "bin" / name).symlink_to("busybox")
    else:
        for name in ("dash", "cat", "sed", "tr", "readlink", "sleep", "curl"):
            add_program(root, name)
        (root / "bin/sh").symlink_to("dash")
    return root


def set_disks(root, disks):
    """disks: the kernel's name, and the attributes that differ from those of a fixed disk of 500 GB. device=None: a virtual one.
    bus: the directory of its controller."""
    for directory in ("sys", "dev"):
        shutil.rmtree(root / directory, ignore_errors=True)
    (root / "sys/block").mkdir(parents=True)
    (root / "dev/disk/by-id").mkdir(parents=True)
    (root / "dev/null").touch()
    for name, differences in disks.items():
        home = f"devices/pci0/{differences.get('bus', 'host0')}/block/{name}"
        (root / "sys" / home).mkdir(parents=True)
        (root / "sys/block" / name).symlink_to(f"../{home}")
        for attribute, value in ({"size": 500 * GB, "removable": 0, "ro": 0, "device": ""} | differences).items():
            if value is not None:
                (root / "sys/block" / name / attribute).write_text(f"{value}\n")
        device = root / "dev" / name.replace("!", "/")
        device.parent.mkdir(exist_ok=True)
        for path in (device, f"{device}1"):  # and a partition
            os.mknod(path, stat.S_IFBLK, os.makedev(NO_DRIVER, 0))
        (root / "dev/disk/by-id" / f"ata-Kim's {name}").symlink_to(f"../../{name.replace('!', '/')}")


class Installer:
    """A host with the profile `profile`, whose scripts run in `root`."""

    def __init__(self, lab, client, profile, *options):
        self.node, self.client = lab.nodes[0], client
        self.node.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", profile, *options)
        address = self.node.json("host", "show", client.name)["ip"]
        run("ip", "-n", client.ns, "addr", "add", f"{address}/24", "dev", "eth0")

    def template(self, name):
        return self.client.run("curl", "-fsS", "--noproxy", "*", f"http://{self.node.ip}/t/{self.client.mac.replace(':', '-')}/{name}").stdout

    def sh(self, root, script):
        return self.client.run("env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "http_proxy=http://127.0.0.1:9", shutil.which("chroot"), root,
                               "/bin/sh", "-c", script, check=False)

    def reports(self, node=None):
        """What the machine has reported."""
        return re.findall(r" reports +[0-9.]+ +(.*?)  \[", (node or self.node).pxectl("boot", "log", self.client.name).stdout)
