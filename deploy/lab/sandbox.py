"""The restrictions of the systemd unit, for a network namespace of the lab, where systemd does not run.

Unit.command() translates the unit's own lines into a command that applies them (sandbox_enter.py):

    user           User=, CapabilityBoundingSet=, AmbientCapabilities=, NoNewPrivileges=
    system calls   SystemCallFilter=, ProtectClock=, ProtectHostname=, ProtectKernelLogs=, ProtectKernelModules=, RestrictAddressFamilies=,
                   RestrictNamespaces=, MemoryDenyWriteExecute=
    files          ProtectSystem=, ProtectHome=, PrivateTmp=, ProtectKernelTunables=, ProtectProc=, ProcSubset=
    process        LimitNOFILE=, UMask=, Nice=

Not covered: PrivateDevices=, PrivateIPC=, cgroups, RestrictRealtime=, RestrictSUIDSGID=, LockPersonality=, the watchdog and notifications.
"""

import ctypes
import errno
import functools
import marshal
import os
import pwd
import resource
import subprocess
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path

HERE = Path(__file__).resolve().parent
UNIT = HERE.parent / "systemd" / "pxecluster.service"
UID = 64123  # when the unit's user is not on this machine
CAPABILITIES = {"CAP_NET_BIND_SERVICE": 10, "CAP_NET_ADMIN": 12, "CAP_NET_RAW": 13}
FAMILIES = {"AF_UNIX": 1, "AF_INET": 2, "AF_INET6": 10, "AF_NETLINK": 16, "AF_PACKET": 17}
EQ, MASKED_EQ = 4, 7  # enum scmp_compare
NAMESPACES = (0x00020000, 0x02000000, 0x04000000, 0x08000000, 0x10000000, 0x20000000, 0x40000000)  # CLONE_NEW*
ALLOW, REFUSE = 0x7FFF0000, 0x00050000 | errno.EPERM


def user_of(name: str) -> tuple[int, int]:
    """Its user and group id; UID when this machine does not know it."""
    try:
        return pwd.getpwnam(name).pw_uid, pwd.getpwnam(name).pw_gid
    except KeyError:
        return UID, UID


@functools.cache
def groups() -> dict[str, list[str]]:
    """systemd's groups of system calls, such as @clock."""
    found: dict[str, list[str]] = {}
    for block in subprocess.run(["systemd-analyze", "syscall-filter"], text=True, capture_output=True, check=True).stdout.split("\n\n"):
        words = [line.strip() for line in block.splitlines() if line.strip() and not line.strip().startswith("#")]
        if words:
            found[words[0]] = words[1:]
    return found


def members(name: str) -> set[str]:
    return set().union(*map(members, groups()[name])) if name.startswith("@") else {name}


class Compare(ctypes.Structure):
    """struct scmp_arg_cmp"""
    _fields_ = (("arg", ctypes.c_uint), ("op", ctypes.c_int), ("a", ctypes.c_uint64), ("b", ctypes.c_uint64))


def compile_filter(default: int, action: int, rules: Iterable[tuple[str, Compare | None]]) -> bytes:
    """The BPF program that takes `action` for these calls."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(library.seccomp_init(ctypes.c_uint32(default)))
    for name, compare in rules:
        number = library.seccomp_syscall_resolve_name(name.encode())
        if number != -1:  # this libseccomp does not know it
            library.seccomp_rule_add_array(context, ctypes.c_uint32(action), number, int(compare is not None), compare and ctypes.byref(compare))
    with open(os.memfd_create("filter"), "rb") as file:
        result = library.seccomp_export_bpf(context, file.fileno())
        library.seccomp_release(context)
        if result != 0:
            raise OSError(-result, "seccomp_export_bpf")
        file.seek(0)
        return file.read()


class Unit:
    """The shipped unit, with the lines of a drop-in. As in systemd, an empty value resets a list."""

    def __init__(self, drop_in: Sequence[str]) -> None:
        self.values: dict[str, list[str]] = {}
        for line in (*UNIT.read_text().splitlines(), *drop_in):
            name, equals, value = line.partition("=")
            if equals and not line.startswith("#"):
                self.values[name] = [*self.values.get(name, []), value] if value else []
        self.user = user_of(self.last("User"))
        self.nice = int(self.last("Nice"))
        self.filters = [compile_filter(ALLOW, REFUSE, self.refused_calls()),
                        compile_filter(REFUSE, ALLOW, ((name, None) for name in self.allowed_calls()))]

    def last(self, name: str) -> str:
        return (self.values.get(name) or [""])[-1]

    def is_on(self, name: str) -> bool:
        return self.last(name) == "yes"

    def words(self, name: str) -> list[str]:
        return " ".join(self.values.get(name, [])).split()

    def allowed_calls(self) -> set[str]:
        calls = members("@default")
        for line in self.values["SystemCallFilter"]:
            for word in line.lstrip("~").split():
                calls = calls - members(word) if line.startswith("~") else calls | members(word)
        return calls

    def refused_calls(self) -> Iterable[tuple[str, Compare | None]]:
        for directive, names in (("ProtectClock", "@clock"), ("ProtectKernelModules", "@module"), ("ProtectKernelLogs", "syslog"),
                                 ("ProtectHostname", "sethostname setdomainname"), ("RestrictNamespaces", "setns")):
            if self.is_on(directive):
                yield from ((call, None) for name in names.split() for call in members(name))
        if families := {FAMILIES[word] for word in self.words("RestrictAddressFamilies")}:
            yield from (("socket", Compare(0, EQ, family, 0)) for family in set(range(64)) - families)
        if self.is_on("RestrictNamespaces"):
            yield from ((call, Compare(0, MASKED_EQ, flag, flag)) for call in ("unshare", "clone") for flag in NAMESPACES)
        if self.is_on("MemoryDenyWriteExecute"):
            yield "mmap", Compare(2, MASKED_EQ, 6, 6)  # PROT_WRITE | PROT_EXEC
            yield "mprotect", Compare(2, MASKED_EQ, 4, 4)

    def command(self, words: Sequence[str], environment: dict[str, str], visible: Iterable[Path], writable: Iterable[Path]) -> list[str]:
        """Runs `words` with further variables. It needs a mount namespace of its own, such as `ip netns exec` makes.
        visible: directories that stay readable although the unit hides their parents. writable: those that stand for the unit's own."""
        files = {"read_only": self.last("ProtectSystem") == "strict",
                 "emptied": {**{path: "mode=000" for path in ("/home", "/root", "/run/user") if self.is_on("ProtectHome")},
                             **{path: "mode=1777" for path in ("/tmp", "/var/tmp") if self.is_on("PrivateTmp")}},
                 "kept": [(str(path), False) for path in visible] + [(str(path), True) for path in writable],
                 "proc": f"hidepid={self.last('ProtectProc') or 'off'}" + (",subset=pid" if self.last("ProcSubset") == "pid" else ""),
                 "tunables_read_only": self.is_on("ProtectKernelTunables")}
        process = {"nice": self.nice, "umask": int(self.last("UMask"), 8),
                   "descriptors": min(int(self.last("LimitNOFILE")), resource.getrlimit(resource.RLIMIT_NOFILE)[1])}
        user = {"uid": self.user[0], "gid": self.user[1], "bounding": [CAPABILITIES[word] for word in self.words("CapabilityBoundingSet")],
                "ambient": [CAPABILITIES[word] for word in self.words("AmbientCapabilities")]}
        plan = marshal.dumps((files, process, user, self.filters, environment))
        return [sys.executable, "-I", "-S", "-B", str(HERE / "sandbox_enter.py"), plan.hex(), *words]


@functools.cache
def unit(*drop_in: str) -> Unit:
    return Unit(drop_in)
