"""A cluster, clients and faults for downloads that the next owner of their address continues."""

import contextlib
import ctypes
import os
import re
import signal
import socket
import ssl
import struct
import subprocess
import threading
import time

import ipv6
from loss import Loss
from test_service import holder, others

from lab import PATIENCE, PREFIX, run, url_host, wait_for

LIBC = ctypes.CDLL(None)
TCP_REPAIR, TCP_REPAIR_QUEUE, TCP_QUEUE_SEQ, TCP_SEND_QUEUE = 19, 20, 21, 2
SERVICE = f"{PREFIX}.50"
FILES = {name: os.urandom(24 << 20) for name in ("first", "second")}
PROMISED_S = 20  # after that, TCP's own retransmissions or a returning node could hide a hang
# None of them retries.
PROGRAMS = {"curl": "curl -sS --noproxy * -o", "wget": "wget -q --no-proxy --tries=1 -O", "busybox": "busybox wget -q -Y off -O"}


def push(lab, image, files):
    folder = lab.dir / image
    folder.mkdir(exist_ok=True)
    for name, content in files.items():
        (folder / name).write_bytes(content)
    lab.nodes[0].pxectl("image", "push", image, folder)


@contextlib.contextmanager
def cluster():
    """Three nodes with a service address of each family, and the image `os` of FILES."""
    with ipv6.segment() as lab:
        lab.nodes[0].pxectl("cluster", "set", f"service={SERVICE},{ipv6.SERVICE}")
        push(lab, "os", FILES)
        yield lab


def new_machine(lab):
    number = next(lab.numbers)
    client = lab.client(f"c{number}", f"52:54:00:79:04:{number:02x}")
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.{200 + number % 50}/24", "dev", "eth0")
    ipv6.add_address(client.ns, ipv6.derived(client.mac))
    return client


def slow_down(lab, port):
    """A download now outlasts any fault. The short queue loses packets, so clients hold segments beyond a gap."""
    lab.limit_rate(port, "3mbit", burst="8kb", latency="30ms")


def speed_up(lab, port):
    lab.sw("tc", "qdisc", "del", "dev", port, "root")


def covered(lab, count=1, address=SERVICE):
    """Returns the owner, when the other nodes could continue that many of its downloads."""
    return wait_for(f"{count} covered downloads", lambda: next(
        (node for node in lab.holders(address) if node.alive() and node.counters()["http_covered_active"] == count), None))


@contextlib.contextmanager
def counting(nodes, count, counter="http_adopted"):
    """On leaving, waits until the nodes have counted that many more."""
    def total():
        return sum(node.counters()[counter] for node in nodes)
    before = total()
    yield
    wait_for(f"{count} more of {counter}", lambda: total() >= before + count)


@contextlib.contextmanager
def drained(*nodes):
    for node in nodes:
        node.pxectl("node", "drain", node.name)
    try:
        yield
    finally:
        nodes[0].lab.leader()
        for node in nodes:
            node.lab.living()[0].pxectl("node", "undrain", node.name)


@contextlib.contextmanager
def lost(lab, node, death):
    loss = Loss(lab, node, death)
    try:
        yield
    finally:
        loss.undo()
        wait_for(f"{node.name} to return", node.answers)


@contextlib.contextmanager
def moved(lab, death, count=1, address=SERVICE, counter="http_adopted"):
    """The owner is drained or lost during the block, and another node has its downloads. Yields the previous owner."""
    old = covered(lab, count, address)
    with contextlib.ExitStack() as stack:
        with counting(others(lab, old), count, counter):
            stack.enter_context(drained(old) if death == "drain" else lost(lab, old, death))
        yield old


@contextlib.contextmanager
def unnoticed_by_the_heir(lab):
    """One node has the record of the running download, and misses what happens in the block. Then it is the last node."""
    old = covered(lab)
    heir, third = sorted(others(lab, old), key=lambda node: node is lab.leader())
    heir.kill(signal.SIGSTOP)
    try:
        lab.partition([heir], [old, third])
        yield heir
        lab.partition([old, third], [heir, *lab.hosts])
        third.kill()
        old.kill()
    finally:
        heir.kill(signal.SIGCONT)
    holder(lab, SERVICE, other_than=old)


class Program:
    """A real client that downloads os/first."""

    def __init__(self, lab, ns, name, address=SERVICE, *options, scheme="http"):
        self.file = lab.dir / f"download{id(self)}"
        url = f"{scheme}://{url_host(address)}/os/first"
        self.process = subprocess.Popen(["ip", "netns", "exec", ns, *PROGRAMS[name].split(), self.file, *options, url], stdin=subprocess.DEVNULL)
        wait_for(f"{name} to begin", lambda: self.file.exists() and self.file.stat().st_size)

    def check(self, part=slice(None)):
        assert self.process.wait(timeout=PATIENCE) == 0, self.process.args
        is_right = self.file.read_bytes() == FILES["first"][part]
        assert is_right, self.process.args
        self.file.unlink()


def socket_in(ns, family=socket.AF_INET):
    with open("/proc/thread-self/ns/net") as own, open(f"/run/netns/{ns}") as other:
        assert LIBC.setns(other.fileno(), 0) == 0
        try:
            return socket.socket(family)
        finally:
            assert LIBC.setns(own.fileno(), 0) == 0


class Connection(contextlib.AbstractContextManager):
    """A client that reads only when the test says so."""

    def __init__(self, machine, port=0, buffer=1 << 17, sequence=None, address=SERVICE, https=False):
        self.socket = socket_in(machine.ns, socket.AF_INET6 if ":" in address else socket.AF_INET)
        if sequence:  # like firmware without a source of randomness
            for option, value in ((TCP_REPAIR, 1), (TCP_REPAIR_QUEUE, TCP_SEND_QUEUE), (TCP_QUEUE_SEQ, sequence), (TCP_REPAIR, 0)):
                self.socket.setsockopt(socket.IPPROTO_TCP, option, value)
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, buffer)
        self.socket.settimeout(PATIENCE)
        self.socket.bind(("", port))
        self.socket.connect((address, 443 if https else 80))
        self.ports = struct.pack("!HH", self.socket.getpeername()[1], self.socket.getsockname()[1])
        if https:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
            self.socket = context.wrap_socket(self.socket)

    def __exit__(self, *_):
        self.socket.close()

    def send(self, path, headers=""):
        self.socket.sendall(f"GET /{path} HTTP/1.1\r\nHost: pxe\r\n{headers}\r\n".encode())

    def get(self, path, headers=""):
        """Returns when the head and the beginning of the body have arrived."""
        self.send(path, headers)
        head = re.match(rb"HTTP/1.1 20.*?\r\n\r\n", self.socket.recv(1024, socket.MSG_PEEK), re.S)[0]
        self.socket.recv(len(head))
        self.socket.recv(1, socket.MSG_PEEK)

    def receives(self, expected):
        """Returns False if the connection is reset before all has arrived. A wrong byte fails the test."""
        at = 0
        while at < len(expected):
            try:
                part = self.socket.recv(min(len(expected) - at, 1 << 20))
            except ConnectionResetError:
                return False
            is_right = len(part) > 0 and expected.startswith(part, at)
            assert is_right, f"{len(part)} wrong bytes at {at}"
            at += len(part)
        return True


def saved(nodes, connections):
    """Waits until each of the nodes has these connections on its disk."""
    def has_all(node):
        with contextlib.suppress(FileNotFoundError):
            content = (node.dir / "data" / "connections").read_bytes()
            return all(connection.ports in content for connection in connections)
    wait_for("the nodes to know the connections", lambda: all(map(has_all, nodes)))


class Reader(threading.Thread):
    """A client without a timeout. It pipelines its requests, each a (file, first, end), and then only reads."""

    def __init__(self, machine, parts, **how):
        super().__init__(daemon=True)
        self.connection, self.parts = Connection(machine, **how), parts
        self.ports, self.name = self.connection.ports, f"port {self.connection.socket.getsockname()[1]}, {how}, {parts}"
        self.outcome, self.advanced = "hangs", 0
        self.connection.socket.settimeout(None)
        self.connection.socket.sendall("".join(f"GET /os/{name} HTTP/1.1\r\nHost: pxe\r\nRange: bytes={first}-{end - 1}\r\n\r\n"
                                               for name, first, end in parts).encode())
        self.start()

    def read(self, stream):
        for name, at, end in self.parts:
            if not b"HTTP/1.1 206".startswith(stream.readline()[:12]):
                return "wrong head"
            while stream.readline().strip():
                pass
            while at < end:
                part = stream.read1(min(end - at, 1 << 20))
                if not part:
                    return "reset"
                if not FILES[name].startswith(part, at):
                    return f"wrong bytes at {at}"
                at, self.advanced = at + len(part), time.monotonic()
        return "whole"

    def run(self):
        with self.connection, self.connection.socket.makefile("rb") as stream:
            try:
                self.outcome = self.read(stream)
            except (ConnectionError, ssl.SSLEOFError):
                self.outcome = "reset"


def outcomes(readers, served=None):
    """Returns "whole" or "reset" for each. A node has had their addresses since `served`, or since now."""
    served = served or time.monotonic()
    wait_for("the downloads to end", lambda: not any(
        reader.is_alive() and time.monotonic() < max(served, reader.advanced) + PROMISED_S for reader in readers))
    failures = [f"{reader.outcome}: {reader.name}" for reader in readers if reader.outcome not in ("whole", "reset")]
    assert not failures, "\n".join(failures)
    return [reader.outcome for reader in readers]
