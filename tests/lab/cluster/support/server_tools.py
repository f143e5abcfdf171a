"""The real firewalld, ufw and NetworkManager of Debian 13 on a server of walkthrough.py.

They run in a copy of a cached root, so this host gets none of them."""

import fcntl
import os
import subprocess
import tempfile
import zlib
from pathlib import Path

from lab import run, spawn, wait_for

PACKAGES = "dbus,dnsmasq,firewalld,iproute2,iptables,network-manager,nftables,procps,sudo,systemd,ufw"
TREE = Path(os.environ.get("PXE_CACHE", "/var/cache/pxecluster")) / f"server-tools-{zlib.crc32(PACKAGES.encode()):08x}"
PROGRAMS = ("firewall-cmd", "nmcli", "ufw")
PREPARE = """
mkdir upper work root
mount -t overlay -o lowerdir={tree},upperdir=upper,workdir=work overlay root
mount -t proc proc root/proc
mount -t sysfs -o ro sysfs root/sys
mount -t tmpfs -o mode=755 tmpfs root/run
for name in null random urandom; do rm -f root/dev/$name; cp -a /dev/$name root/dev; done
mkdir root/run/dbus root/run/lock
rm -f root/etc/resolv.conf
exec chroot root sh -ec 'dbus-uuidgen >/etc/machine-id; exec dbus-daemon --system --nofork --print-address'
"""


def cached_tree():
    TREE.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{TREE}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not TREE.exists():
            with tempfile.TemporaryDirectory(dir=TREE.parent) as work:
                run("unshare", "--mount", "mmdebstrap", "--variant=essential", "--dpkgopt=force-unsafe-io", f"--include={PACKAGES}", "trixie",
                    f"{work}/root", os.environ.get("PXE_MIRROR", "http://deb.debian.org/debian"), timeout=1800)
                Path(work, "root").rename(TREE)
    return TREE


class Tools:
    """The server's shell finds the programs. Their processes end with its network namespace."""

    def __init__(self, node):
        self.dir = node.dir / "tools"
        self.dir.mkdir()
        self.bus = spawn(["ip", "netns", "exec", node.ns, "unshare", "--mount", "--uts", "--ipc", "sh", "-ec", PREPARE.format(tree=cached_tree())],
                         cwd=self.dir, stdout=subprocess.PIPE)
        assert self.bus.stdout.readline(), "D-Bus did not start"
        self.enter = f"nsenter --target {self.bus.pid} --mount --net --uts --ipc --root --wd env -i PATH=/usr/sbin:/usr/bin".split()
        self.root = Path(f"/proc/{self.bus.pid}/root")
        for program in PROGRAMS:
            (node.dir / "home" / program).write_text(f'#!/bin/sh\nexec {" ".join(self.enter)} {program} "$@"\n')
            (node.dir / "home" / program).chmod(0o755)

    def sh(self, script, check=True):
        return run(*self.enter, "sh", "-ec", script, check=check).stdout

    def start(self, command):
        with open(self.dir / "log", "ab") as log:
            spawn([*self.enter, *command.split()], stdout=log, stderr=log)

    def firewalld(self):
        """The interface is not in the default zone, as on a server with a boot network of its own."""
        self.sh("firewall-offline-cmd --zone=work --add-interface=eth1")
        self.start("firewalld --nofork --nopid")
        wait_for("firewalld", lambda: self.sh("firewall-cmd --state", check=False).strip() == "running", every=1)

    def ufw(self):
        self.sh("ufw logging off; ufw --force enable")

    def network_manager(self, settings):
        self.sh(f"""ip address flush eth1; umask 077
            nmcli --offline connection add type ethernet con-name 'boot network' ifname eth1 ipv6.method disabled {settings} \
                >/etc/NetworkManager/system-connections/boot.nmconnection""")
        self.start("NetworkManager --debug")
        wait_for("NetworkManager", lambda: self.sh("nmcli -g GENERAL.STATE device show eth1", check=False).startswith("100"), every=1)
