"""A machine that reads from an image by NFS goes on when the node that it reads from is lost: no error, and no wrong byte."""

import contextlib
import json
import os
import re
import signal
import subprocess
import time

import pytest
from test_service import ALL, FIRST, holder, others, set_service, tell

from lab import PATIENCE, PREFIX, run, wait_for

# In a client: mounts an image and reads a file of it again and again, as Linux does: some calls at once on one connection; when that ends,
# a new one from the same port, on which what was not answered is asked again. What was sent is only repeated then: TCP sees to the rest.
# Every byte is compared. A line for each time that the whole file was read; ends when it is told to by a file.
HALF_SILENCE_S = 30  # after 60 s of silence the kernel drops a stale connection by itself, which must not make a test pass
READER = r"""
import errno, json, os, select, socket, struct, sys, time
ip, image, name, copy, stop = sys.argv[1:]
wanted = open(copy, "rb").read()
PIECE, AT_ONCE, LATER = 48 << 10, 6, struct.pack("!I", 10008)  # NFS3ERR_JUKEBOX: to be asked again

def opaque(data):
    return struct.pack("!I", len(data)) + data + bytes(-len(data) % 4)

class Server:
    def __init__(self):
        self.port, self.sock, self.xid, self.waiting, self.data, self.connections = 0, None, 0, {}, b"", 0
        self.heard, self.pause = time.monotonic(), 0

    def dial(self):
        while True:
            self.sock, self.data = socket.socket(), b""
            self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            self.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            try:
                self.sock.bind(("", self.port))
                self.sock.connect((ip, 2049))
                self.port, self.connections = self.sock.getsockname()[1], self.connections + 1
                for record in self.waiting.values():
                    self.sock.sendall(record)
                return
            except OSError as error:
                if error.errno not in (errno.ECONNREFUSED, errno.ECONNRESET, errno.EPIPE, errno.EHOSTUNREACH, errno.ETIMEDOUT):
                    raise
                self.sock.close()
                time.sleep(3)

    def ask(self, program, procedure, arguments):
        self.xid += 1
        call = struct.pack("!10I", self.xid, 0, 2, program, 3, procedure, 0, 0, 0, 0) + arguments
        self.waiting[self.xid] = struct.pack("!I", len(call) | 1 << 31) + call
        try:
            self.sock.sendall(self.waiting[self.xid])
        except OSError:
            self.dial()
        return self.xid

    def take(self):
        # The next answer: its number and results.
        while True:
            size = struct.unpack("!I", self.data[:4])[0] & 0x7fffffff if len(self.data) >= 4 else 1 << 31
            if len(self.data) >= 4 + size:
                answer, self.data = self.data[4:4 + size], self.data[4 + size:]
                xid, *head = struct.unpack("!6I", answer[:24])
                assert head == [1, 0, 0, 0, 0], head
                del self.waiting[xid]
                now = time.monotonic()
                self.pause, self.heard = max(self.pause, now - self.heard), now
                return xid, answer[24:]
            try:
                more = self.sock.recv(1 << 20)
            except OSError:
                more = b""
            self.data += more
            if not more:
                self.sock.close()
                self.dial()

    def get(self, program, procedure, arguments):
        results = LATER
        while results[:4] == LATER:
            self.ask(program, procedure, arguments)
            results = self.take()[1]
        assert results[:4] == bytes(4), f"status {results[:4]} of {program}/{procedure}"
        return results[4:]

server = Server()
server.dial()
top = server.get(100005, 1, opaque(b"/" + image.encode()))[:28]
handle = server.get(100003, 3, top + opaque(name.encode()))[:28]
while not os.path.exists(stop):
    asked, offset = {}, 0
    while offset < len(wanted) or asked:
        while offset < len(wanted) and len(asked) < AT_ONCE:
            asked[server.ask(100003, 6, handle + struct.pack("!QI", offset, PIECE))] = offset
            offset += PIECE
        xid, results = server.take()
        at = asked.pop(xid)
        if results[:4] == LATER:
            time.sleep(0.1)
            asked[server.ask(100003, 6, handle + struct.pack("!QI", at, PIECE))] = at
            continue
        status, count = struct.unpack("!I", results[:4])[0], len(wanted[at:at + PIECE])
        assert status == 0, f"status {status} at {at}"
        assert results[92:104] == struct.pack("!3I", count, at + count == len(wanted), count), f"length at {at}"
        assert results[104:104 + count] == wanted[at:at + count], f"wrong bytes at {at}"
        time.sleep(0.002)
    print(json.dumps({"pause": server.pause, "connections": server.connections}), flush=True)
"""


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    """Service addresses, and an image with a file of some MB in a folder."""
    directory = tmp_path_factory.mktemp("root")
    (directory / "live").mkdir()
    (directory / "live" / "root").write_bytes(os.urandom(5 << 20) + b"end")
    (directory / "vmlinuz").write_bytes(b"kernel" * 1000)
    lab.nodes[0].pxectl("image", "push", "root", directory, timeout=120)
    lab.copy = directory / "live" / "root"
    set_service(lab, ALL)
    yield lab
    set_service(lab, [])


@pytest.fixture
def machine(site, healthy):
    for ip in ALL:
        holder(site, ip)
    number = next(site.numbers)
    client = site.client(f"c{number}", f"52:54:00:79:04:{number:02x}")
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.{200 + number % 50}/24", "dev", "eth0")
    return client


class Readers:
    """A program that reads in the machine's place, and tells it line by line. It must not have ended, whatever is done to the nodes."""

    def __init__(self, machine, *words):
        self.told = machine.dir / "told"
        with open(self.told, "wb") as told:
            self.process = subprocess.Popen(["ip", "netns", "exec", machine.ns, *map(str, words)], stdin=subprocess.DEVNULL, stdout=told,
                                            stderr=subprocess.PIPE, text=True)

    def lines(self):
        if self.process.poll() is not None:
            raise AssertionError(f"the reader ended:\n{self.process.stderr.read()}")
        return self.told.read_text().splitlines(keepends=True)

    def end(self):
        assert self.process.wait(timeout=PATIENCE) == 0, self.process.stderr.read()

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.process.stderr.close()


class Reader(Readers):
    """One machine that reads a file again and again."""

    def __init__(self, machine):
        self.stop = machine.dir / "stop"
        super().__init__(machine, "/usr/bin/python3", "-c", READER, FIRST, "root/live", "root", machine.lab.copy, self.stop)

    def reads_on(self, what):
        """Until all of the file was read that is asked for from now on. Linux would wait for a minute where a word of ours is missing."""
        seen = len(self.lines())
        return json.loads(wait_for(f"the file to be read {what}", lambda: self.lines()[seen + 1:], HALF_SILENCE_S)[0])

    def end(self):
        self.stop.touch()
        super().end()


class Crowd(Readers):
    """Many machines that read random ranges (tests/storm/readers.c)."""

    def __init__(self, machine, count):
        super().__init__(machine, machine.lab.bin / "tests" / "storm" / "pxe_readers", "--server", FIRST, "--folder", "/root/live", "--name",
                         "root", "--copy", machine.lab.copy, "--readers", count, "--most", "32K", "--rest", "400ms")

    def all_read_on(self, what):
        """Until each has asked for something from now on, and got it; the longest time that one waited."""
        seen, now = len(self.lines()), time.monotonic()

        def told():
            lines = [json.loads(line) for line in self.lines()[seen:] if line.endswith("\n")]
            return lines if lines and lines[-1]["all_since_s"] > now else None
        return max(line["longest_s"] for line in wait_for(f"all to read {what}", told, 2 * HALF_SILENCE_S))

    def end(self):
        self.process.terminate()
        super().end()


@contextlib.contextmanager
def reading(readers):
    try:
        yield readers
        readers.end()
    finally:
        readers.close()


@pytest.fixture
def reader(machine):
    with reading(Reader(machine)) as started:
        yield started


@contextlib.contextmanager
def killed(lab, node):
    node.kill(signal.SIGKILL)
    yield


@contextlib.contextmanager
def stopped(lab, node):
    assert node.kill(signal.SIGTERM) == 0
    yield


@contextlib.contextmanager
def hung(lab, node):
    node.kill(signal.SIGSTOP)
    try:
        yield
    finally:
        node.kill(signal.SIGCONT)


@contextlib.contextmanager
def unplugged(lab, node):
    lab.sw("ip", "link", "set", node.port, "down")
    try:
        yield
    finally:
        lab.sw("ip", "link", "set", node.port, "up")


@contextlib.contextmanager
def drained(lab, node):
    """What reads by NFS never ends, so it is not waited for."""
    other = others(lab, node)[0]
    assert "it is safe to stop it" in other.pxectl("--timeout", "1m", "node", "drain", node.name).stdout
    try:
        yield
    finally:
        other.pxectl("node", "undrain", node.name)


@pytest.mark.full
@pytest.mark.parametrize("lost", [killed, hung, unplugged, stopped, drained])
def test_who_reads_goes_on_when_its_node_is(site, reader, capsys, lost):
    reader.reads_on("at first")
    old = holder(site, FIRST)
    with lost(site, old):
        holder(site, FIRST, other_than=old)
        said = reader.reads_on("from the next node")
        tell(capsys, f"{lost.__name__}: the longest pause was {said['pause']:.1f} s, {said['connections']} connections")
        assert said["connections"] > 1


@pytest.mark.full
def test_300_machines_go_on_when_one_node_is_killed_and_the_next_one_hangs(site, machine, capsys):
    with reading(Crowd(machine, 300)) as crowd:
        crowd.all_read_on("at first")
        for lost in (killed, hung):
            old = holder(site, FIRST)
            with lost(site, old):
                pause = crowd.all_read_on(f"from the next node when {old.name} is {lost.__name__}")
            tell(capsys, f"{lost.__name__}: the longest pause was {pause:.1f} s")
            if not old.alive():
                old.start()
            site.wait_serving()
            for ip in ALL:
                holder(site, ip)
        crowd.all_read_on("from all nodes again")


@pytest.mark.full
def test_who_comes_back_to_a_node_from_the_same_port_meets_no_old_connection(site, reader):
    """The node that hung has it still, as nobody could end it, and its kernel would answer for it instead of refusing what it does not know."""
    old = holder(site, FIRST)
    reader.reads_on("at first")
    with hung(site, old):
        new = holder(site, FIRST, other_than=old)
        reader.reads_on("from the next node")
    site.wait_serving()
    third = next(node for node in site.nodes if node not in (old, new))
    third.pxectl("node", "drain", third.name)
    try:
        now = holder(site, FIRST)
        with hung(site, now) if now is not old else contextlib.nullcontext():  # it may have got its share back already
            wait_for("the first node to have it again", lambda: old in site.holders(FIRST))
            reader.reads_on("from the first node again")
    finally:
        third.pxectl("node", "undrain", third.name)


def test_a_replaced_version_stays_for_its_readers(site, reader):
    node, directory = site.nodes[0], site.copy.parent.parent
    reader.reads_on("at first")
    wait_for("the cluster to know it",
             lambda: any("read_ms" in version for version in node.json("image", "show", "root")["image_versions"]))
    for number in range(10):  # more than stay for those that began to boot them
        (directory / "vmlinuz").write_bytes(b"%d" % number)
        node.pxectl("image", "push", "root", directory, timeout=120)
    assert "machines read from it" in node.pxectl("image", "show", "root").stdout
    reader.reads_on("as before")
    assert [int(limit["used"]) for limit in node.status()["limits"] if limit["name"] == "read_versions"] == [1]


def test_it_is_turned_off_and_on_while_somebody_reads(site, reader):
    node = holder(site, FIRST)
    reader.reads_on("at first")
    node.pxectl("--yes", "cluster", "set", "nfs=no")
    wait_for("the port to be closed", lambda: ":2049" not in node.exec("ss", "-ltn").stdout)
    node.pxectl("cluster", "set", "nfs=default")
    reader.reads_on("again")


def test_the_metrics_tell_what_is_read(site, reader):
    reader.reads_on("once")

    def metrics():  # as of some seconds ago; the address may still go back to a node that was away before
        node = holder(site, FIRST)
        text = node.exec("curl", "-sS", f"http://{node.ip}/metrics", check=False).stdout
        values = {name: int(value) for name, value in re.findall(r"^pxecluster_nfs_(\w+) (\d+)$", text, re.MULTILINE)}
        return values if values.get("bytes_total", 0) > 5 << 20 and values["connections_active"] > 0 else None
    values = wait_for("the metrics to tell it", metrics)
    assert values["requests_total"] > 100 and values["errors_total"] == 0


def test_libnfs_mounts_lists_and_reads_and_cannot_write(site, machine):
    url = f"nfs://{FIRST}/root"
    listed = machine.run("nfs-ls", "-R", url).stdout
    assert sorted(line.split()[-1] for line in listed.splitlines()) == ["live", "live/root", "vmlinuz"], listed
    machine.run("nfs-cp", f"{url}/live/root", machine.dir / "copy")
    assert (machine.dir / "copy").read_bytes() == site.copy.read_bytes()
    assert machine.run("nfs-ls", "-D", f"nfs://{FIRST}").stdout.split() == [url]
    written = machine.run("nfs-cp", site.copy, f"{url}/new", check=False)
    assert written.returncode != 0 and "NFS3ERR_ROFS" in written.stderr, written
