"""Clusters whose nodes have disks of their own, and the faults that leave a node half alive. Each fault is a context manager."""

import contextlib
import ctypes
import json
import os
import shutil

from conftest import BUILD, finish, make_lab
from matrix.site import Site

from lab import PATIENCE, PREFIX, remove, run

# The limits of the guarantee. tests/bench/detection.py checks them for all faults on an idle host, and the simulator for disks and links.
OUT_OF_SERVICE_S, REPORTED_S = 10, 15
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207


def print_figure(what, seconds, limit_s):
    """For tests/bench/detection.py. A test does not compare the two, because a busy host would fail it."""
    print(f"FIGURE {seconds:.1f} s of {limit_s} s: {what}")


def set_delay(node, kind, ms):
    """kind: "sync" or "read"; see slow_disk.c."""
    (node.conf / f"{kind}-ms").write_text(str(ms))


def add_disk(node, stack, file_system="ext4"):
    """The data directory and the log are on a file system that can be frozen."""
    image, data = node.lab.dir / f"{node.name}.img", node.dir / "data"
    run("truncate", "-s", "2G", image)
    is_ext4 = file_system == "ext4"
    run(f"mkfs.{file_system}", "-q", *(["-J", "size=8"] if is_ext4 else []), image)
    run("mount", "-o", "loop,noinit_itable" if is_ext4 else "loop", image, data)
    stack.callback(run, "umount", "--lazy", data)
    if is_ext4:
        shutil.rmtree(data / "lost+found")
    node.environment |= {"LD_PRELOAD": f"{BUILD}/tests/slow_disk.so", "PXE_SYNC_MS": str(node.conf / "sync-ms"),
                         "PXE_READ_MS": str(node.conf / "read-ms")}
    start = node.start

    def start_with_log_on_disk(wait=True):  # only now, because a new node's data directory must be empty
        if not node.log.exists():
            node.log.symlink_to(data / "pxed.log")
        start(wait)
    node.start = start_with_log_on_disk


@contextlib.contextmanager
def cluster(nodes, file_system="ext4"):
    """A Site of so many nodes with a pool, and a service address for each node if there are several."""
    name = f"pxh{os.getpid()}"
    try:
        lab = make_lab(name, nodes)
        with contextlib.ExitStack() as stack:
            for node in lab.nodes:
                add_disk(node, stack, file_system)
            lab.form()
            site = Site(lab, stack)
            site.services = [f"{PREFIX}.{5 + number}" for number in range(nodes)] if nodes > 1 else []
            site.workplace.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
            site.workplace.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.40-{PREFIX}.239")
            if site.services:
                site.workplace.pxectl("cluster", "set", "service=" + ",".join(site.services))
            yield site
            finish(lab)
    finally:
        remove(name)


def health(node, timeout="3s"):
    """The reasons why the cluster is not healthy, according to this node."""
    return json.loads(node.pxectl("-o", "json", "--timeout", timeout, "--node", node.name, "health", check=False).stdout)["reasons"]


@contextlib.contextmanager
def frozen_disk(node):
    run("fsfreeze", "--freeze", node.dir / "data")
    try:
        yield
    finally:
        run("fsfreeze", "--unfreeze", node.dir / "data")


@contextlib.contextmanager
def delayed(node, kind, ms):
    set_delay(node, kind, ms)
    try:
        yield
    finally:
        set_delay(node, kind, 0)


def slow_syncs(node):
    return delayed(node, "sync", 2000)


def hung_syncs(node):
    return delayed(node, "sync", 10 * PATIENCE * 1000)


def hung_reads(node):
    return delayed(node, "read", 10 * PATIENCE * 1000)


@contextlib.contextmanager
def failed_reads(node):
    blobs = node.dir / "data" / "blobs"
    mode = blobs.stat().st_mode
    blobs.chmod(0)
    try:
        yield
    finally:
        blobs.chmod(mode)


@contextlib.contextmanager
def held_loop(node):
    """Only the thread of the event loop stops. ZeroMQ's threads and those of the file servers run on."""
    libc, pid = ctypes.CDLL(None, use_errno=True), node.process.pid
    assert libc.ptrace(PTRACE_SEIZE, pid, None, None) == 0 and libc.ptrace(PTRACE_INTERRUPT, pid, None, None) == 0, ctypes.get_errno()
    os.waitpid(pid, 0)
    try:
        yield
    finally:
        libc.ptrace(PTRACE_DETACH, pid, None, None)


@contextlib.contextmanager
def no_descriptors(node):
    """The limit falls to the lowest unused number."""
    used = {int(name) for name in os.listdir(f"/proc/{node.process.pid}/fd")}
    node.limit(f"--nofile={min(set(range(len(used) + 1)) - used)}:")
    try:
        yield
    finally:
        node.limit("--nofile=1024:")


@contextlib.contextmanager
def dropping(lab, *matches):
    lab.sw("nft", "table bridge pxlab { chain f { type filter hook forward priority 0; " + "".join(f"{match} drop; " for match in matches) + "}; }")
    try:
        yield
    finally:
        lab.heal()


def neighbour(node):
    """Another node; a follower, unless there is no other."""
    leader = node.lab.leader()
    return min((other for other in node.lab.nodes if other is not node), key=lambda other: other is leader)


def one_way_link(node):
    return dropping(node.lab, f"iifname {node.port} oifname {neighbour(node).port}")


def broken_link(node):
    other = neighbour(node)
    return dropping(node.lab, f"iifname {node.port} oifname {other.port}", f"iifname {other.port} oifname {node.port}")


def lossy_port(node):
    return dropping(node.lab, *(f"{side} {node.port} numgen random mod 100 < 20" for side in ("iifname", "oifname")))
