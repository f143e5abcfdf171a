"""A virtual segment on one machine: network namespaces on one bridge, pxed nodes, and real clients that boot from them.

Shared by deploy/demo and tests/lab. Everything lives in namespaces named after the lab; down() ends every process in them and removes
them, so nothing is left on the machine. Needs root and the packages of the [lab] section of deploy/packages.

    with Lab("demo", nodes=3) as lab:
        lab.form()
        lab.nodes[0].kill()
"""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any

import agreement
import query
import service

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PREFIX = "10.77.0"  # nodes .11 to .17, pool from .100
PREFIX6 = "2001:db8:77::"  # a /64; where nodes have addresses in it, ::11 to ::17
PATIENCE = 120  # seconds to wait for anything that must happen; only a failing test waits that long


class LabError(Exception):
    """Something of the lab did not work; the text is for a person."""


def run(*args, check=True, timeout=PATIENCE, **kwargs):
    """Run a command; returns CompletedProcess with text output."""
    words = [str(a) for a in args]
    try:
        done = subprocess.run(words, text=True, capture_output=True, timeout=timeout, check=False, **kwargs)
    except FileNotFoundError as error:
        raise LabError(f"{words[0]} is not installed: run sudo deploy/install lab") from error
    except subprocess.TimeoutExpired as error:
        raise LabError(f"no answer within {timeout} s from: {' '.join(words)}") from error
    return checked(done) if check else done


def checked(done):
    if done.returncode != 0:
        raise LabError(f"{' '.join(done.args)}\n  exit {done.returncode}: {(done.stderr or done.stdout).strip()}")
    return done


def ip_batch(ns: str, *commands: str) -> None:
    """Runs commands of `ip` in a namespace, all in one process."""
    run("ip", "-n", ns, "-batch", "-", input="".join(f"{command}\n" for command in commands))


def url_host(ip):
    return f"[{ip}]" if ":" in ip else ip


def cpu_seconds(pid, thread=None):
    """Returns the user and system time of a process, or of one of its threads."""
    stat = Path(f"/proc/{pid}/task/{thread}/stat" if thread else f"/proc/{pid}/stat")
    fields = stat.read_text(encoding="utf-8").rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def wait_for(what, condition, timeout=PATIENCE, every=None):
    """Wait until condition() is true and return its value; LabError names what was waited for.
    Most conditions start a process, so without `every` the interval grows from 50 to 500 ms."""
    began = time.monotonic()
    while True:
        value = condition()
        if value:
            return value
        waited = time.monotonic() - began
        if waited > timeout:
            raise LabError(f"gave up after {timeout} s waiting for {what}")
        time.sleep(every or min(max(waited / 8, 0.05), 0.5))


def wait_without(what, obstacles):
    """Wait until obstacles() returns an empty list; LabError shows the last list."""
    last: list[str] = []

    def none():
        last[:] = obstacles()
        return not last
    try:
        wait_for(what, none)
    except LabError as error:
        raise LabError("\n  ".join([str(error), *last])) from None


def spawn(words, nice=0, stdin=subprocess.DEVNULL, **kwargs):
    """Start a process in a session of its own, with this process's priority plus `nice`.
    Linux weighs sessions first (autogroups), and a new session does not inherit the weight."""
    process = subprocess.Popen(words, stdin=stdin, start_new_session=True, **kwargs)
    set_session_priority(process.pid, nice)
    return process


def set_session_priority(pid: int, nice: int = 0) -> None:
    """Gives a new session this process's priority plus `nice`."""
    priority = max(os.getpriority(os.PRIO_PROCESS, 0) + nice, -20)
    with contextlib.suppress(OSError):  # the process has ended, or the kernel has no autogroups
        os.setpriority(os.PRIO_PROCESS, pid, priority)
        Path(f"/proc/{pid}/autogroup").write_text(str(priority), encoding="ascii")


class Node:
    """One pxed, in a namespace of its own, with its directories under the lab's. It runs in the sandbox of the systemd unit, as its user,
    and can write only to etc, run and its data directory."""

    def __init__(self, lab, number):
        self.lab = lab
        self.number = number
        self.name = f"pxe{number}"
        self.ns = f"{lab.name}-n{number}"
        self.port = f"n{number}"  # its port on the bridge
        self.ip6 = f"{PREFIX6}{10 + number}"  # only tests of IPv6 configure it
        self.ip = f"{PREFIX}.{10 + number}" if lab.ipv4 else self.ip6
        self.dir = lab.dir / self.name
        self.bin = lab.bin  # the build that it runs
        self.process = None
        # These five apply from the next start on.
        self.host_name = ""  # if it is not the name of the node
        self.environment = {}  # further variables; the libraries in LD_PRELOAD are copied into the sandbox
        self.drop_in = []  # further lines of the unit
        self.unconfined = ""  # the reason why it must run as root, without the sandbox
        self.sandbox = []  # a command, such as a tracer, that starts pxed instead of the unit's sandbox
        self.log_mark = 0  # logged() starts at this byte

    @property
    def conf(self):
        return self.dir / "etc"

    @property
    def log(self):
        return self.dir / "pxed.log"

    def exec(self, *args, **kwargs):
        return run("ip", "netns", "exec", self.ns, *args, **kwargs)

    def setup(self):
        for part in ("etc", "data", "run"):
            (self.dir / part).mkdir(parents=True, exist_ok=True)
        mac = "00:16:3e:" + os.urandom(3).hex(":")  # universally administered, like that of a real card
        self.lab.add_host(self.ns, self.port, mac, f"{self.ip}/{24 if self.lab.ipv4 else 64}")

    def start(self, wait=True):
        environment = {**os.environ, "ASAN_OPTIONS": "abort_on_error=0:detect_leaks=1", **self.environment}
        words, nice = [*self.sandbox, str(self.bin / "node" / "pxed"), "--dir", str(self.conf)], 0
        if not self.unconfined and not self.sandbox:
            words, priority = service.command(self.lab.installation, self.bin, self.dir, self.drop_in, environment.pop("LD_PRELOAD", "").split())
            nice = priority - os.getpriority(os.PRIO_PROCESS, 0)
        words = ["unshare", "--uts", "sh", "-c", 'busybox hostname "$0" && exec "$@"', self.host_name or self.name, *words]
        with open(self.log, "ab") as log:
            self.process = spawn(["ip", "netns", "exec", self.ns, *words], nice=nice, stdout=log, stderr=log, env=environment)
        if wait:
            wait_for(f"{self.name} to answer pxectl (see {self.log})", self.answers)

    def sandboxed(self):
        """From its next start on, pxed runs in the unit's sandbox again."""
        self.sandbox, self.unconfined = [], ""

    def answers(self):
        if self.process is not None and self.process.poll() is not None:
            raise LabError(f"{self.name} ended with exit code {self.process.returncode}:\n{self.tail()}")
        # While this daemon has no socket yet, pxectl gets its reply from another node.
        return bool(run("ss", "--net", self.ns, "-Hxl").stdout) and self.pxectl("-o", "json", "status", check=False).returncode in (0, 1, 4)

    def kill(self, sig=signal.SIGKILL):
        """Send a signal; one that ends the process is waited for. Returns the exit code, None while it lives or when it was not there."""
        if self.process is None:
            return None
        with contextlib.suppress(ProcessLookupError):
            os.kill(self.process.pid, sig)
        if sig not in (signal.SIGSTOP, signal.SIGCONT):
            code = self.process.wait(timeout=PATIENCE)
            self.process = None
            return code
        return None

    def alive(self):
        return self.process is not None and self.process.poll() is None

    def memory_bytes(self, field: str = "VmRSS") -> int:
        """Returns a memory field of the daemon's /proc/PID/status, such as VmHWM or RssAnon."""
        assert self.process is not None
        status = Path(f"/proc/{self.process.pid}/status").read_text(encoding="utf-8")
        return int(status.split(f"\n{field}:")[1].split()[0]) * 1024

    def cpu_seconds(self) -> float:
        """Returns the CPU time of the daemon's current threads."""
        assert self.process is not None
        threads = Path(f"/proc/{self.process.pid}/task").iterdir()
        return sum(int((thread / "schedstat").read_text(encoding="ascii").split()[0]) for thread in threads) / 1e9

    def limit(self, *options, **kwargs):
        """Runs prlimit on the process, as its user: root would need CAP_SYS_RESOURCE, which containers lack."""
        assert self.process is not None
        owner = os.stat(f"/proc/{self.process.pid}")
        run("prlimit", "--pid", self.process.pid, *options, user=owner.st_uid, group=owner.st_gid, **kwargs)

    def wipe(self):
        """Lose the disk: everything but the log file."""
        for part in ("etc", "data", "run"):
            shutil.rmtree(self.dir / part, ignore_errors=True)
            (self.dir / part).mkdir(parents=True)

    def pxectl(self, *args, check=True, **kwargs):
        words = [str(word) for word in (self.bin / "ctl" / "pxectl", "--dir", self.conf, *args)]
        env = {"XDG_CACHE_HOME": str(self.dir / "cache"), **os.environ, "XDG_STATE_HOME": str(self.dir / "state")}
        done = None
        if kwargs.keys() <= {"timeout"}:
            timeout = kwargs.get("timeout", PATIENCE)
            try:
                done = query.run(self.bin / "ctl" / "lab_query", self.ns, words, env, timeout, not agreement.is_json_query(args))
            except TimeoutError as error:
                raise LabError(f"no answer within {timeout} s from: {' '.join(words)}") from error
        done = done or self.exec(*words, check=False, **{"env": env, **kwargs})
        return checked(done) if check else done

    def status(self, *options):
        """None if no node answers."""
        done = self.pxectl("-o", "json", *options, "status", check=False)
        return json.loads(done.stdout) if done.stdout else None

    def own_status(self):
        """The status from this node and no other; None if it does not answer."""
        return self.status("--node", self.name) if self.alive() else None

    def reports_healthy(self) -> bool:
        return bool((self.own_status() or {}).get("health") == "healthy")

    def wait_no_quorum(self) -> None:
        wait_for(f"{self.name} to report that it has no quorum", lambda: self.own_status()["health"] == "no quorum")

    def counters(self):
        return {row["name"]: int(row["value"]) for row in self.json("--node", self.name, "status", check=False)["counters"]}

    def wait_applied(self):
        """Until every reachable node has applied what the answering node has applied now. This is for changes that no command has
        made, such as a lease or a step of a rollout."""
        index = None

        def lagging():
            nonlocal index
            status = self.status()
            if status is None or not status.get("leader"):
                return []  # removed, or without quorum: nothing is replicated from here
            index = index or int(status["applied"])
            return agreement.lagging(status, index)
        wait_without("all reachable nodes to apply the change", lagging)

    def json(self, *args, **kwargs):
        return json.loads(self.pxectl("-o", "json", *args, **kwargs).stdout)

    def cancel(self, noun, *args):
        """Cancels a boot or a rollout whose installer may be running, and returns the report. Only that may make the command fail."""
        done = self.pxectl("-o", "json", noun, "cancel", *args, check=False)
        report = json.loads(done.stdout)
        is_late = "cancelled_late" in [error["code"] for error in report["errors"]]
        assert done.returncode == is_late, done
        if "cancelled" in report and len(report["results"]) == 1:
            assert is_late == (report["cancelled"] in ("CANCELLED_PERMITTED", "CANCELLED_MAY_ERASE")), done
        return report

    def tail(self, lines=15):
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:]) if self.log.exists() else "(no log)"

    def mark_log(self):
        self.log_mark = self.log.stat().st_size if self.log.exists() else 0

    def logged(self):
        """The log since mark_log(), which runs before each test: earlier tests of a shared cluster do not show in it."""
        return self.log.read_bytes()[self.log_mark:].decode(errors="replace") if self.log.exists() else ""

    def wait_logged(self, text):
        wait_for(f"{self.name} to log '{text}'", lambda: text in self.logged())

    def dump_state(self):
        return {(lease["ip"], lease["mac"]): lease for lease in self.json("lease", "list").get("leases", [])}


class Client:
    """A machine with one network card in its own namespace, for clients that run on the host."""

    def __init__(self, lab, name, mac):
        self.lab = lab
        self.name = name
        self.ns = f"{lab.name}-{name}"
        self.mac = mac
        self.dir = lab.dir / name

    def setup(self):
        self.dir.mkdir(parents=True, exist_ok=True)
        self.lab.add_host(self.ns, self.name, self.mac, None)
        run("ip", "netns", "exec", self.ns, "ethtool", "-K", "eth0", "tx", "off", check=False)

    def isolated(self, *args):
        """The words that run a command here with /run and the DHCP clients' state directories of its own.
        The mounts stay in the mount namespace of `ip netns exec`. BusyBox's mount starts faster than that of util-linux."""
        private = 'for d in /run /var/lib/dhcp /var/lib/dhcpcd; do [ ! -d $d ] || busybox mount -t tmpfs tmpfs $d || exit; done; exec "$@"'
        return ["ip", "netns", "exec", self.ns, "sh", "-c", private, "sh", *[str(a) for a in args]]

    def run(self, *args, **kwargs):
        return run(*self.isolated(*args), **kwargs)

    def udhcpc(self, *more, timeout=PATIENCE):
        """One DHCP exchange; returns what the server said (a dict of udhcpc's variables), or None without a lease."""
        out = self.dir / "udhcpc.out"
        out.unlink(missing_ok=True)
        done = self.run("env", f"OUT={out}", "udhcpc", "-i", "eth0", "-n", "-q", "-f", "-t", "10", "-T", "1", "-A", "1", "-S",
                        "-s", HERE / "udhcpc-script", *more, check=False, timeout=timeout)
        if done.returncode != 0 or not out.exists():
            return None
        return read_bound(out)

    def udhcpc_stay(self):
        """A client that keeps its lease and renews it; returns (process, file of what it was told)."""
        out = self.dir / "udhcpc-stay.out"
        out.unlink(missing_ok=True)
        process = spawn(self.isolated("env", f"OUT={out}", "udhcpc", "-i", "eth0", "-f", "-t", "10", "-T", "1", "-A", "1", "-s",
                                      HERE / "udhcpc-script"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for(f"{self.name} to get its lease", lambda: out.exists() and read_bound(out))
        return process, out

    def forget_address(self):
        run("ip", "-n", self.ns, "addr", "flush", "dev", "eth0")


def read_bound(path):
    """The last bound or renew notice that deploy/lab/udhcpc-script wrote, as a dict."""
    last = None
    for line in path.read_text().splitlines():
        if line.startswith(("bound ", "renew ")):
            words = line.split(" ")
            last = dict(word.split("=", 1) for word in words[1:] if "=" in word)
            last["event"] = words[0]
    return last


DISK_MARKER = "PXECLUSTER-DISK"


def make_disk(path):
    """The disk of an installed system, as small as can be: a boot sector that writes DISK_MARKER to the serial port and halts."""
    program = bytes.fromhex("31c08ed8"      # xor ax, ax; mov ds, ax
                            "be217c"        # mov si, text
                            "ac84c07412"    # next: lodsb; test al, al; jz done
                            "88c4bafd03"    # mov ah, al; mov dx, 0x3fd
                            "eca82074fb"    # ready: in al, dx; test al, 0x20; jz ready
                            "88e0baf803ee"  # mov al, ah; mov dx, 0x3f8; out dx, al
                            "ebe9f4ebfd")   # jmp next; done: hlt; jmp done
    sector = (program + f"\r\n{DISK_MARKER}\r\n\0".encode()).ljust(510, b"\0") + b"\x55\xaa"
    Path(path).write_bytes(sector + bytes(1 << 20))
    return path


class Machine:
    """A virtual machine that boots from the segment. Its firmware: bios (with iPXE as the card's ROM), uefi (PXE), uefi-http (HTTP
    Boot), or with Microsoft's keys uefi-secure (PXE), uefi-secure-http and uefi-secure-arm64 (PXE); or u-boot (x86). Its console is a
    serial line; some programs want a screen, too.
    families: the versions of IP that UEFI boots by: "4", "6" or "46".
    ovmf: the directory of the UEFI firmware. variables: the file that its variables start from.
    qemu: more arguments for QEMU.
    other_disks: they come before `disk` on the bus, and the firmware does not boot them.
    first: it runs before everything else on this host. GRUB learns how fast its clock runs from a single millisecond: who takes the
    processor away just then makes its timeouts last several times as long."""

    def __init__(self, lab, name, mac, firmware, memory=None, disk=None, screen=False, first=False, other_disks=(), families="4",
                 ovmf="/usr/share/OVMF", variables=None, qemu=(), bridge="br0"):
        self.lab = lab
        self.name = name
        self.mac = mac
        self.firmware = firmware
        self.disk = disk
        self.other_disks = other_disks
        self.screen = screen
        self.first = first
        self.families = families
        self.ovmf = ovmf
        self.variables = variables
        self.qemu = qemu
        self.bridge = bridge
        self.memory = memory or (256 if firmware == "bios" else 512)
        self.serial = lab.dir / f"{name}.serial"
        self.tap = f"t{name}"[:15]
        self.process: Any = None  # a Popen while it is on
        self.started = 0.0

    def connect(self):
        self.lab.sw("ip", "tuntap", "add", self.tap, "mode", "tap", check=False)
        self.lab.sw("ip", "link", "set", self.tap, "master", self.bridge, "up")

    def disconnect(self):
        self.lab.sw("ip", "link", "del", self.tap, check=False)

    def start(self):
        """Power on."""
        lab = self.lab
        self.serial.unlink(missing_ok=True)
        self.connect()
        uuid = f"77654321-0123-4567-89ab-{self.mac.replace(':', '')}"
        emulator = "qemu-system-aarch64" if self.firmware.endswith("-arm64") else "qemu-system-x86_64"
        words = [emulator, "-accel", "tcg,thread=multi", "-m", str(self.memory), "-display", "none",
                 "-monitor", "none", "-no-reboot", "-nodefaults", "-uuid", uuid, "-serial", f"file:{self.serial}",
                 "-netdev", f"tap,id=n0,ifname={self.tap},script=no,downscript=no", *map(str, self.qemu)]
        if self.firmware == "bios":
            words += ["-machine", "pc,graphics=off", "-device", f"virtio-net-pci,netdev=n0,mac={self.mac},bootindex=1"]
        elif self.firmware == "u-boot":
            # This U-Boot misreads the address of a virtio card, and the guest has no other driver, so each gets a card of its own.
            words += ["-bios", "/usr/lib/u-boot/qemu-x86/u-boot.rom", "-netdev", "hubport,id=up,hubid=0,netdev=n0"]
            for card in ("e1000", "virtio-net-pci"):
                words += ["-netdev", f"hubport,id={card},hubid=0", "-device", f"{card},romfile=,netdev={card},mac={self.mac}"]
        else:
            words += self.uefi_words()
        if self.screen:
            words += ["-vga", "std"]
        for i, disk in enumerate([*self.other_disks, self.disk] if self.disk else []):
            words += ["-drive", f"file={disk},format=raw,cache=unsafe,if=none,id=d{i}",
                      "-device", f"virtio-blk-pci,drive=d{i}" + (",bootindex=2" if disk == self.disk else "")]
        self.started = time.monotonic()
        self.process = spawn(["ip", "netns", "exec", lab.switch, *words], nice=-15 if self.first else 0,
                             stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)

    def uefi_words(self):
        """OVMF instead of SeaBIOS, with variables of its own; without the card's ROM, whose iPXE would take the card from it."""
        if self.firmware == "uefi-secure-arm64":
            prefix, code, template = "/usr/share/AAVMF/AAVMF", "CODE.ms", "VARS.ms"
            words = ["-machine", "virt", "-cpu", "cortex-a72"]
        elif self.firmware.startswith("uefi-secure"):
            prefix, code, template = f"{self.ovmf}/OVMF", "CODE_4M.secboot", "VARS_4M.ms"
            words = ["-machine", "q35,smm=on", "-global", "driver=cfi.pflash01,property=secure,value=on"]
        else:
            prefix, code, template = f"{self.ovmf}/OVMF", "CODE_4M", "VARS_4M"
            words = ["-machine", "q35"]
        variables = self.lab.dir / f"{self.name}.vars"
        shutil.copyfile(self.variables or f"{prefix}_{template}.fd", variables)
        words += ["-drive", f"if=pflash,format=raw,unit=0,readonly=on,file={prefix}_{code}.fd",
                  "-drive", f"if=pflash,format=raw,unit=1,file={variables}",
                  "-device", f"virtio-net-pci,romfile=,netdev=n0,mac={self.mac},bootindex=1",
                  "-device", "virtio-rng-pci"]  # OVMF since 2024.05 has no network stack without a source of random numbers
        # As a machine's first network boot, this OVMF's HTTP Boot over IPv6 fails before it sends anything, so PXE stays before it.
        disabled = {"IPv4Support": "4" not in self.families, "IPv6PXESupport": "6" not in self.families,
                    "IPv4PXESupport": "4" not in self.families or self.firmware.endswith("-http")}
        for name in (name for name, is_disabled in disabled.items() if is_disabled):
            words += ["-fw_cfg", f"name=opt/org.tianocore/{name},string=n"]
        return words

    def console(self):
        return self.serial.read_text(errors="replace") if self.serial.exists() else ""

    def marker(self):
        """What the booted Linux said of itself, as a dict, or None."""
        for line in self.console().splitlines(keepends=True):
            if "PXECLUSTER-BOOTED" in line and line.endswith("\n"):  # else it is being written
                words = line[line.index("PXECLUSTER-BOOTED"):].split()
                return dict(word.split("=", 1) for word in words[1:] if "=" in word)
        return None

    def booted(self):
        """(what the booted system said of itself, seconds since power on), or None while it has not. LabError if it never will."""
        stopped = self.process.poll() is not None
        marker = self.marker()
        if marker:
            return marker, time.monotonic() - self.started
        if stopped:
            error = self.process.stderr.read().decode(errors="replace").strip()
            raise LabError(f"{self.name}: the machine stopped without booting {error}\n" + self.last_words())
        return None

    def last_words(self):
        lines = [line for line in self.console().splitlines() if line.strip()]
        errors = [line for line in lines[:-12] if "error" in line.lower()]  # GRUB prints them before it clears the screen
        return f"last lines of {self.name}'s console:\n" + "\n".join(errors[-8:] + lines[-12:])

    def wait(self, timeout=600):
        """Until the booted system has reported; as booted(), and the machine is off."""
        return wait_machines([self], timeout)[0]

    def stop(self):
        if self.process is not None:
            if self.process.poll() is None:
                self.process.kill()
            self.process.wait()
            self.process.stderr.close()
            self.process = None
        self.disconnect()


def wait_machines(machines, timeout=600):
    """Until all have reported; what booted() says of each. They are off then."""
    done = {}

    def all_done():
        for machine in machines:
            if machine not in done:
                said = machine.booted()
                if said:
                    done[machine] = said
        return len(done) == len(machines)
    try:
        wait_for(", ".join(m.name for m in machines) + " to boot", all_done, timeout=timeout, every=0.05)
    except LabError as error:
        missing = [machine for machine in machines if machine not in done]
        raise LabError("\n".join([str(error), *[machine.last_words() for machine in missing]])) from None
    for machine in machines:
        machine.stop()
    return [done[machine] for machine in machines]


class Lab:
    """The segment, its nodes and its clients.
    in_memory: its directory is a tmpfs, so a disk that others keep busy causes no election.
    ipv4: if false, the nodes and the router have only IPv6 addresses."""

    def __init__(self, name, nodes=3, build=None, in_memory=False, ipv4=True):
        if os.geteuid() != 0:
            raise LabError("the lab needs root (network namespaces): run it with sudo")
        self.name = name
        self.switch = f"{name}-sw"
        self.bin = Path(build or ROOT / "build" / "dev")
        self.dir: Any = None  # a Path while it is up
        self.count = nodes
        self.in_memory = in_memory
        self.ipv4 = ipv4
        self.nodes = []
        self.hosts = []
        self.router: Any = None  # the Popen of its advertisements
        for tool in ("ip", "nft", "systemd-analyze"):
            if shutil.which(tool) is None:
                raise LabError(f"{tool} is not installed: run sudo deploy/install lab")

    def __enter__(self):
        self.up()
        return self

    def __exit__(self, *exception):
        self.down()

    # ---- the segment

    def up(self):
        """Make the segment and the nodes' namespaces; what an earlier lab of this name left is removed first."""
        remove(self.name)
        self.dir = Path(tempfile.mkdtemp(prefix=f"pxecluster-{self.name}.", dir="/var/tmp"))
        state_file(self.name).write_text(json.dumps({"dir": str(self.dir), "nodes": self.count}))
        if self.in_memory:
            run("mount", "-t", "tmpfs", "-o", "size=32g", "pxecluster-lab", self.dir)
        self.dir.chmod(0o755)
        self.installation = service.Installation(self.dir / "installed")
        run("ip", "netns", "add", self.switch)
        ip_batch(self.switch, "link set lo up", "link add br0 type bridge stp_state 0 forward_delay 0 mcast_snooping 0", "link set br0 up")
        self.add_router()
        self.nodes = [Node(self, number) for number in range(1, self.count + 1)]
        for node in self.nodes:
            node.setup()

    def down(self):
        remove(self.name)

    def add_router(self):
        """A router on the segment: the gateway's address, and IPv6 advertisements that offer nothing."""
        ns = f"{self.name}-gw"
        self.add_host(ns, "gw", None, f"{PREFIX}.1/24" if self.ipv4 else f"{PREFIX6}1/64")
        self.router = spawn(["ip", "netns", "exec", ns, "/usr/bin/python3", "-I", "-S", str(HERE / "router.py")],
                            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        with self.router.stdout as output:
            if not output.readline():
                raise LabError("the router got no IPv6 address: is IPv6 disabled in this kernel?")

    def stop_router(self):
        """The router sends no more advertisements. It keeps its addresses."""
        self.router.kill()
        self.router.wait()

    def sw(self, *args, **kwargs):
        return run("ip", "netns", "exec", self.switch, *args, **kwargs)

    def limit_rate(self, device, rate, burst="32kb", latency="400ms", ns=None):
        """Limits what the device sends, with the queueing discipline 1:. The device is a port of the switch, unless ns is given."""
        run("tc", "-n", ns or self.switch, "qdisc", "replace", "dev", device, "root", "handle", "1:",
            "tbf", "rate", rate, "burst", burst, "latency", latency)

    def add_host(self, ns, port, mac, address):
        """A namespace with eth0 on the bridge."""
        run("ip", "netns", "add", ns)
        ip_batch(self.switch, f"link add name {port} master br0 up type veth peer name eth0 {f'address {mac}' if mac else ''} netns {ns}")
        addresses = [f"addr add {address} dev eth0{' nodad' if ':' in address else ''}"] if address else []
        ip_batch(ns, "link set lo up", *addresses, "link set eth0 up")
        wait_for(f"port {port} to forward", lambda: "state forwarding" in run("bridge", "-n", self.switch, "link", "show", "dev", port).stdout)

    def add_numbered_host(self, name, number):
        """A namespace with a fixed address in the nodes' family. Returns the address."""
        ip = f"{PREFIX}.{number}" if self.ipv4 else f"{PREFIX6}{number}"
        self.add_host(f"{self.name}-{name}", name, None, f"{ip}/{24 if self.ipv4 else 64}")
        return ip

    def client(self, name, mac):
        client = Client(self, name, mac)
        client.setup()
        self.hosts.append(client)
        return client

    def machine(self, name, mac, firmware, **kwargs):
        return Machine(self, name, mac, firmware, **kwargs)

    def partition(self, *groups, arp=None):
        """Only nodes (or bridge ports) of the same group hear each other; ports in no group hear all.

        Groups of nodes alone stand for a failed replication network, so ARP and neighbour discovery still pass, unless `arp` is False."""
        if arp is None:
            arp = all(isinstance(thing, Node) for group in groups for thing in group)
        rules = ["ether type arp accept", "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept"] if arp else []
        for i, left in enumerate(groups):
            for j, right in enumerate(groups):
                if i != j:
                    rules += [f"iifname {port_of(a)} oifname {port_of(b)} drop" for a in left for b in right]
        script = "add table bridge pxlab; delete table bridge pxlab; "  # one transaction: nobody is heard between two partitions
        script += "table bridge pxlab { chain f { type filter hook forward priority 0; " + "; ".join(rules) + "; }; }"
        self.sw("nft", script)

    def heal(self):
        self.sw("nft", "delete", "table", "bridge", "pxlab", check=False)

    # ---- the cluster

    def form(self, cluster="lab"):
        """One node, then the others by token; all voters at the end."""
        first = self.nodes[0]
        first.pxectl("cluster", "init", "--name", cluster, "--interface", "eth0", "--node-name", first.name,
                     "--data", first.dir / "data", "--socket", first.dir / "run" / "api.sock", "--no-start")
        first.start()
        for node in self.nodes[1:]:
            self.join(node)
        self.wait_serving()

    def enrol(self, node, token=None):
        """Make a fresh node a member, without starting it; returns the living one that was asked."""
        member = next(n for n in self.nodes if n is not node and n.alive())
        token = token or member.pxectl("cluster", "token", "create", "--for", node.name).stdout.split()[0]
        node.pxectl("cluster", "join", token, "--name", node.name, "--interface", "eth0",
                    "--data", node.dir / "data", "--socket", node.dir / "run" / "api.sock", "--no-start")
        return member

    def join(self, node, token=None):
        """Join a fresh node through any living member, and wait until it votes."""
        member = self.enrol(node, token)
        node.start()
        self.wait_voters(member, [node])

    def wait_voters(self, asked, nodes):
        names = {n.name for n in nodes}
        wait_for(f"{', '.join(sorted(names))} to vote",
                 lambda: names <= {n["name"] for n in asked.json("status")["nodes"] if n["raft_role"] in ("leader", "voter")})

    def wait_serving(self):
        """Until each living node knows of itself and of every other living one that it serves: then one of them answers a client."""
        names = {n.name for n in self.living()}

        def all_serve(node):
            status = node.own_status()
            return status and names == {n["name"] for n in status["nodes"] if n["state"] == "ok"}
        for node in self.living():
            wait_for(f"{node.name} to see {', '.join(sorted(names))} serve", lambda n=node: all_serve(n))

    def wait_healthy(self) -> None:
        for node in self.nodes:
            wait_for(f"{node.name} to report a healthy cluster", node.reports_healthy)

    def leader(self):
        """The node that leads, by what a majority of the living nodes says."""
        def agreed():
            said = [(node.own_status() or {}).get("leader") for node in self.living()]
            return next((node for node in self.living() if said.count(node.name) * 2 > len(self.nodes)), None)
        return wait_for("a leader", agreed)

    def living(self):
        return [n for n in self.nodes if n.alive()]

    def holders(self, ip, interface="eth0"):
        """The nodes whose interface has the address; that of a dead daemon keeps it for a second."""
        return [node for node in self.nodes
                if f" {ip}/" in run("ip", "-n", node.ns, "-o", "addr", "show", "dev", interface).stdout]

    @contextlib.contextmanager
    def receiving(self, *counters, nodes=None):
        """On leaving, wait until each node has counted one of these: it has handled what was sent in the block."""
        def count(node):
            now = node.counters()
            return sum(now[name] for name in counters)
        before = {node: count(node) for node in nodes or self.living()}
        yield
        for node, then in before.items():
            wait_for(f"{node.name} to count {' or '.join(counters)}", lambda n=node, t=then: count(n) > t)

    def unanswered(self, send, counter="dhcp_discover", nodes=None):
        """Whether send() gets no reply, also after each node has handled it once. Silence alone could be a stalled node."""
        with self.receiving(counter, nodes=nodes):
            first = send()
        return first is None and send() is None

    def disagreement(self, nodes=None):
        """Empty if each node itself reports that it serves, and all have the same state; else one line per reason.
        Each node is queried, because the others report a restarted node as it was before."""
        nodes = nodes or self.living()
        own = [node.own_status() for node in nodes]
        return ([line for node, status in zip(nodes, own) for line in agreement.not_serving(node.name, status)]
                or [f"{status['node']} is behind" for status in own if int(status["applied"]) < int(own[0]["applied"])]
                or agreement.differing({node.name for node in nodes}, own[0]))

    def wait_equal(self, nodes=None):
        nodes = nodes or self.living()
        wait_without("equal state on " + ", ".join(node.name for node in nodes), lambda: self.disagreement(nodes))

    def use_virtual_macs(self):
        """Turns service-mac on, and waits until each node has tested it. The cluster needs a service address."""
        self.nodes[0].pxectl("cluster", "set", "service-mac=yes")
        for node in self.nodes:
            wait_for(f"{node.name} to test a second MAC address", lambda n=node: "use dedicated MAC addresses" in n.log.read_text())

    def wait_ticket_key(self):
        """The leader creates it soon after a profile first uses a secret. Until then, a boot script only tells iPXE to retry."""
        wait_for("the key for tickets", lambda: any("key for boot tickets" in node.log.read_text() for node in self.nodes))
        self.wait_equal()


def state_file(name):
    return Path(f"/run/pxecluster-lab-{name}.json")


def port_of(thing):
    return thing.port if isinstance(thing, Node) else thing.name if isinstance(thing, Client) else str(thing)


def namespaces(name):
    listing = run("ip", "netns", "list", check=False).stdout
    return [line.split()[0] for line in listing.splitlines() if line.split() and line.split()[0].startswith(f"{name}-")]


def processes_in(names: list[str]) -> set[int]:
    """What `ip netns pids` prints for these namespaces, without a process and a walk through /proc for each."""
    def identity(path: str) -> tuple[int, int] | None:
        try:
            found = os.stat(path)
        except OSError:  # it has ended
            return None
        return found.st_dev, found.st_ino
    wanted = {identity(f"/run/netns/{name}") for name in names} - {None}
    return {int(pid) for pid in os.listdir("/proc") if wanted and pid.isdigit() and identity(f"/proc/{pid}/ns/net") in wanted}


def remove(name):
    """End every process in the lab's namespaces, remove the namespaces and the directory. Safe when there is nothing."""
    found = namespaces(name)
    for attempt in range(20):
        pids = processes_in(found) - {os.getpid()}
        if not pids:
            break
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        time.sleep(0.05 * (attempt + 1))
    if found:
        run("ip", "-force", "-batch", "-", input="".join(f"netns del {ns}\n" for ns in found), check=False)
    state = state_file(name)
    if state.exists():
        directory = json.loads(state.read_text())["dir"]
        if os.path.ismount(directory):
            run("umount", "--lazy", directory)
        shutil.rmtree(directory, ignore_errors=True)
        state.unlink()
