"""A diskless machine without a virtual machine: the real client runs as process 1, in an overlay of this host's root and with the kernel
arguments of the machine's boot script."""

import re
import subprocess
from pathlib import Path

from conftest import ROOT
from test_root import make_initrd

from lab import run, spawn, wait_for

CLIENT = "/usr/lib/pxecluster/files"
START = """
mount -t tmpfs tmpfs {top}
mkdir {top}/upper {top}/work {top}/root
mount -t overlay -o lowerdir=/,upperdir={top}/upper,workdir={top}/work overlay {top}/root
cd {top}/root
mount -t proc proc proc
mount --bind {top}.cmdline proc/cmdline
mount --rbind /dev dev
mount -t tmpfs tmpfs run
rm -rf usr/sbin/init usr/bin/systemctl etc/systemd/system etc/selinux/config {without}
install -D {client} .{CLIENT}
printf '#!/bin/sh\\ncp -a /etc/motd /run/motd\\n{CLIENT} run &\\necho $! >/run/client\\nwait\\n' >usr/sbin/init
printf '#!/bin/sh\\necho stopping\\n' >usr/bin/systemctl
chmod +x usr/sbin/init usr/bin/systemctl
echo "of the root" >etc/motd
exec chroot . {CLIENT}
"""


def push_root(node, top, name="root", programs=("lib/systemd/systemd", "bin/perl", "sbin/sshd")):
    """A root that is only listed, and that differs from any other."""
    write_tree(top, {"boot/vmlinuz-1": "kernel", "usr/sbin/init": "", "etc/origin": str(top), **{f"usr/{program}": "" for program in programs}})
    make_initrd(top / "boot/initrd.img-1", "scripts/live")
    node.pxectl("image", "push", name, top, "--root")


def write_tree(top, files):
    for path, content in files.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_bytes(content if isinstance(content, bytes) else content.encode())
    return top


class Diskless:
    def __init__(self, client, name):
        self.client, self.name, self.process = client, name, None
        self.log = client.dir / "console"

    def curl(self, node, path, *options):
        """The status and the body."""
        said = self.client.run("curl", "-s", "--noproxy", "*", "-w", "%{http_code}", *options, f"http://{node.ip}/{path}", errors="replace").stdout
        return int(said[-3:]), said[:-3]

    def load(self, node):
        """Does what the firmware and the initrd do, and returns the kernel's arguments."""
        ip = self.client.udhcpc("-V", "PXEClient:Arch:00000", "-x", "0x5d:0000")["ip"]
        self.client.run("ip", "address", "replace", f"{ip}/24", "dev", "eth0")
        script = self.curl(node, f"boot/{self.client.mac}.ipxe")[1]
        image = re.search(r"pxe\.root=(\S+)", script)[1]
        for file in ("vmlinuz", "initrd.img", "live/filesystem.squashfs"):
            assert self.curl(node, f"{image}/{file}", "-o", "/dev/null")[0] == 200
        return re.search(r"boot=live.*", script)[0]

    def start(self, node, without=""):
        top = self.client.dir / "machine"
        top.mkdir(exist_ok=True)
        top.with_suffix(".cmdline").write_text(self.load(node) + "\n")
        script = START.format(top=top, client=ROOT / "ctl/image/root/root-client.sh", CLIENT=CLIENT, without=without)
        with self.log.open("w") as log:
            self.process = spawn(["nsenter", f"--net=/run/netns/{self.client.ns}",
                                  "unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", script],
                                 stdout=log, stderr=subprocess.STDOUT)
        return self

    @property
    def init(self):
        return wait_for("process 1", lambda: Path(f"/proc/{self.process.pid}/task/{self.process.pid}/children").read_text().strip())

    def path(self, path):
        return Path(f"/proc/{self.init}/root{path}")

    def is_up(self):
        assert self.process.poll() is None, self.log.read_text()
        return self.path("/run/client").exists() and self.path("/run/client").read_text().strip()

    def run(self, *words, **kwargs):
        return run("nsenter", f"--target={self.init}", "--all", "--root", *words, **kwargs)

    def poll_until(self, what, condition):
        """Shortens the pauses between the client's polls."""
        def poll():
            if self.is_up() and self.path(f"/proc/{self.is_up()}/task/{self.is_up()}/children").exists():
                self.run("sh", "-c", 'for child in $(cat /proc/$0/task/$0/children); do ! grep -qs sleep /proc/$child/comm || kill -HUP $0; done',
                         self.is_up())
            return condition()
        return wait_for(what, poll, every=0.2)

    def stop(self):
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None
