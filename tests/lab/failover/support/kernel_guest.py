"""A node in a virtual machine with the kernel of a Debian release. It runs this build, as root and without the unit's sandbox."""

import re
import shutil
import subprocess
import time
from pathlib import Path

from continuation import socket_in
from packaged import package

from lab import PATIENCE, PREFIX, run, spawn, wait_for

BOOT_S = 600
SHELL_PORT = 2300
KERNEL = "?name(^linux-image-[0-9].*-cloud-amd64$)?reverse-depends(?exact-name(linux-image-cloud-amd64))"
MODULES = ["crc32c_generic", "virtio_pci", "virtio_net", "macvlan", "tcp_diag", "nf_tables", "nft_counter", "nft_ct", "nft_fib_netdev",
           "nf_conntrack_netlink"]
X86 = ["qemu-system-x86_64", "-cpu", "qemu64,+rdrand"]
INIT = """#!/bin/busybox sh
/bin/busybox --install -s /bin
mkdir -p /proc /sys /dev /run /tmp /etc /node
for type in proc:proc sysfs:sys devtmpfs:dev; do mount -t ${{type%:*}} none /${{type#*:}}; done
mount -t tmpfs -o size=4g none /node
echo root:x:0:0::/:/bin/sh > /etc/passwd
for module in /modules/*; do insmod $module; done
ip link set lo up
ip link set eth0 up
ip address add {ip}/24 dev eth0
nc -ll -p {port} -e /bin/sh
"""


def copy_program(program, tree):
    libraries = re.findall(r"(/\S+) \(", run("ldd", program, check=False).stdout)
    for source, target in [(program, tree / "bin" / Path(program).name), *((path, tree / path[1:]) for path in libraries)]:
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, target)


def copy_modules(kernel, folder):
    """Their names begin with the order of loading. A module that the package lacks is built into its kernel."""
    files = {path.name.partition(".")[0].replace("-", "_"): path for path in kernel.rglob("*.ko*")}

    def copy(name):
        if path := files.pop(name.replace("-", "_"), None):
            for needed in run("modinfo", "-F", "depends", path).stdout.strip().split(","):
                copy(needed)
            shutil.copy(path, folder / f"{len(list(folder.iterdir())):02}-{path.name}")
    folder.mkdir()
    for name in MODULES:
        copy(name)


def make_initrd(kernel, tree):
    """Adds the modules and /init to a tree that has /bin/busybox. Returns the arguments for QEMU."""
    copy_modules(kernel, tree / "modules")
    (tree / "init").write_text(INIT.format(ip=Guest.ip, port=SHELL_PORT))
    (tree / "init").chmod(0o755)
    run("sh", "-c", "find . | cpio --quiet -o -H newc -O ../initrd", cwd=tree)
    return ["-kernel", next(kernel.glob("boot/vmlinuz-*")), "-initrd", tree.parent / "initrd"]


class Guest:
    """A virtual machine with a shell on SHELL_PORT. It ends with the lab's namespaces."""

    name, ip = "guest", f"{PREFIX}.19"

    def __init__(self, lab, qemu, arguments="console=ttyS0"):
        self.lab = lab
        machine = lab.machine(self.name, "52:54:00:79:09:01", "bios")
        machine.connect()
        process = spawn(["ip", "netns", "exec", lab.switch, *qemu, "-accel", "tcg", "-m", "1024",
                         "-nodefaults", "-no-reboot", "-display", "none", "-serial", f"file:{machine.serial}",
                         "-append", f"{arguments} quiet no_timer_check mitigations=off panic=-1",
                         "-netdev", f"tap,id=card,ifname={machine.tap},script=no,downscript=no",
                         "-device", f"virtio-net-pci,netdev=card,romfile=,mac={machine.mac}"], nice=-10, stdout=subprocess.DEVNULL)

        def has_shell():
            assert process.poll() is None, machine.console()
            with socket_in(lab.nodes[0].ns) as shell:
                return shell.connect_ex((self.ip, SHELL_PORT)) == 0
        wait_for("the guest's shell", has_shell, timeout=BOOT_S)

    def run(self, script, timeout=PATIENCE):
        with socket_in(self.lab.nodes[0].ns) as shell:
            shell.settimeout(timeout)
            shell.connect((self.ip, SHELL_PORT))
            shell.sendall(f"(set -e; {script}\n) < /dev/null 2>&1; echo =$?; exit\n".encode())
            output = ""
            for line in shell.makefile():
                if line == "=0\n":
                    return output
                output += line
        raise AssertionError(f"{script}: {output}")

    def addresses(self):
        return set(re.findall(r"inet6? (\S+)/", self.run("ip address")))

    def metric(self, name):
        found = re.search(rf"^pxecluster_{name}\S* (\d+)", self.run("busybox wget -qO- http://127.0.0.1/metrics || true"), re.M)
        return found and int(found[1])


class GuestNode(Guest):
    def __init__(self, lab, suite):
        kernel, tree = package(suite, "cloud-kernel", KERNEL), lab.dir / "guest"
        for program in (lab.bin / "node/pxed", lab.bin / "ctl/pxectl", *map(shutil.which, ("busybox", "ss", "nft"))):
            copy_program(program, tree)
        super().__init__(lab, [*X86, *make_initrd(kernel, tree)])

    def join(self):
        first = self.lab.nodes[0]
        token = first.pxectl("cluster", "token", "create", "--for", self.name).stdout.split()[0]
        self.run(f"date -s @{round(time.time())}; mkdir /node/etc /node/data; pxectl --dir /node/etc cluster join {token} "
                 f"--name {self.name} --interface eth0 --data /node/data --socket /run/api.sock --no-start")
        self.start()
        self.lab.wait_voters(first, [self])

    def start(self):
        self.run("pxed --dir /node/etc >> /node/log 2>&1 & echo $! > /run/pid")

    def kill(self):
        self.run("pid=$(cat /run/pid); kill -9 $pid; while [ -e /proc/$pid ]; do sleep 0.1; done")
