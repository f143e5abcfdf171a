"""[P5] TFTP downloads of real clients go on when the holder of their address dies, hangs or drains: not an error, not a wrong byte."""

import contextlib
import hashlib
import os
import signal
import subprocess
import sys

import pytest

from lab import PATIENCE, PREFIX, port_of, wait_for

pytestmark = pytest.mark.full
SERVICE = f"{PREFIX}.50"
FILE = "takeover/initrd.img"
FILE_BYTES = 10_000_003
RATE = "4mbit"  # twenty seconds for the file: a holder that drains waits ten for transfers to end

# Lock-step and windows; each asks again on its own only after some seconds, but busybox.
CLIENTS = {
    "tftp-hpa": ["tftp", "-m", "octet", SERVICE, "-c", "get", FILE, "got"],
    "atftp": ["atftp", "--option", "blksize 1428", "--option", "windowsize 8", "--option", "tsize 0", "-g", "-r", FILE, "-l", "got", SERVICE],
    "busybox": ["busybox", "tftp", "-g", "-b", "1400", "-r", FILE, "-l", "got", SERVICE],
    "curl": ["curl", "-sS", "--tftp-blksize", "1024", "-o", "got", f"tftp://{SERVICE}/{FILE}"],
}

# Says when a tenth of the file is there, and at the end of its input the longest time between two blocks, in milliseconds.
GAPS = """
import select, socket, sys, time
sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0800))
sock.bind(("eth0", 0x0800))
last = longest = received = 0
while True:
    ready = select.select([sock, sys.stdin], [], [])[0]
    if sys.stdin in ready:
        break
    frame, address = sock.recvfrom(66000)  # a window may come as one
    if address[2] == 4 or len(frame) < 500 or frame[23] != 17:
        continue
    now = time.monotonic()
    longest = max(longest, now - last if last else 0)
    if received < 1000000 <= received + len(frame):
        print("under way", flush=True)
    last, received = now, received + len(frame)
print(round(longest * 1000), flush=True)
"""


class Download:
    """A machine with one of the clients, behind a slow port. mac: of the service address, which it never asks for."""

    def __init__(self, lab, name, tmp_path, mac=None):
        number = next(lab.numbers)
        self.name = name
        self.directory = tmp_path / name
        self.directory.mkdir()
        self.machine = lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}")
        self.machine.run("ip", "addr", "add", f"{PREFIX}.{200 + number % 50}/24", "dev", "eth0")
        if mac:
            self.machine.run("ip", "neigh", "replace", SERVICE, "lladdr", mac, "nud", "permanent", "dev", "eth0")
        lab.limit_rate(port_of(self.machine), RATE)
        self.watch = self.start([sys.executable, "-c", GAPS], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.client = self.start(CLIENTS[name], stderr=subprocess.STDOUT, stdout=open(self.directory / "said", "w"))

    def start(self, arguments, **how):
        return subprocess.Popen(["ip", "netns", "exec", self.machine.ns, *arguments], cwd=self.directory, **how)

    def wait_under_way(self):
        assert self.watch.stdout.readline() == "under way\n"

    def finish(self, expected):
        """The client's exit code, what it said, whether the file is right; the longest pause in ms."""
        code = self.client.wait(timeout=120)
        self.watch.stdin.close()
        pause = int(self.watch.stdout.read())
        self.watch.wait(timeout=PATIENCE)
        got = self.directory / "got"
        right = got.exists() and hashlib.sha256(got.read_bytes()).hexdigest() == expected
        return code, (self.directory / "said").read_text(), right, pause


def holder(lab):
    def one():
        nodes = [node for node in lab.holders(SERVICE) if node.alive()]
        return nodes[0] if len(nodes) == 1 else None
    return wait_for(f"{SERVICE} to be held", one, every=0.02)


@pytest.fixture(scope="module")
def served(lab, tmp_path_factory):
    """An image of one file on all nodes, and a service address. Its hash."""
    directory = tmp_path_factory.mktemp("takeover")
    content = os.urandom(FILE_BYTES)
    (directory / "initrd.img").write_bytes(content)
    node = lab.nodes[0]
    node.pxectl("image", "push", "takeover", directory, timeout=120)
    node.pxectl("cluster", "set", f"service={SERVICE}")
    yield lab, hashlib.sha256(content).hexdigest()
    node.pxectl("cluster", "set", "service=none")


def kill(node):
    node.kill(signal.SIGKILL)


def hang(node):
    node.kill(signal.SIGSTOP)


def drain(node):
    node.pxectl("node", "drain", node.name)


@pytest.mark.parametrize("loss", [kill, hang, drain])
def test_downloads_go_on_when_the_holder_is_lost(served, healthy, tmp_path, capsys, loss):
    lab, expected = served
    old = holder(lab)
    with contextlib.ExitStack() as stack:
        downloads = [Download(lab, name, tmp_path) for name in CLIENTS]
        for download in downloads:
            stack.callback(download.watch.kill)
            stack.callback(download.client.kill)
            download.wait_under_way()
        assert all(download.client.poll() is None for download in downloads)
        loss(old)
        wait_for("the next holder", lambda: holder(lab) is not old, every=0.02)
        assert any(download.client.poll() is None for download in downloads), "all had ended before the address moved"
        results = {download.name: download.finish(expected) for download in downloads}
    if loss is hang:
        old.kill(signal.SIGCONT)
    if loss is drain:
        old.pxectl("node", "undrain", old.name)
    with capsys.disabled():
        print(f"\n    {loss.__name__}: longest pauses " + ", ".join(f"{name} {result[3]} ms" for name, result in results.items()), end="")
    for name, (code, said, right, _) in results.items():
        assert (code, right) == (0, True), f"{name}: exit code {code}, file right: {right}, it said:\n{said}"


def test_a_download_goes_on_at_a_holder_that_lacks_the_file(served, healthy, tmp_path):
    """Its disk has lost the file, so it fetches from the third node what it sends."""
    lab, expected = served
    old = holder(lab)
    heir, third = [node for node in lab.nodes if node is not old]
    third.pxectl("node", "drain", third.name)  # so that nobody else takes the address
    blob = next(path for path in (heir.dir / "data").rglob("*") if path.name == expected)
    with contextlib.ExitStack() as stack:
        download = Download(lab, "atftp", tmp_path)
        stack.callback(download.watch.kill)
        stack.callback(download.client.kill)
        download.wait_under_way()
        blob.unlink()
        kill(old)
        wait_for("the heir to hold the address", lambda: holder(lab) is heir, every=0.02)
        assert download.client.poll() is None, "it had ended before the address moved"
        code, said, right, _ = download.finish(expected)
    third.pxectl("node", "undrain", third.name)
    assert (code, right) == (0, True), f"exit code {code}, file right: {right}, it said:\n{said}"
    verify = ["--node", heir.name, "image", "verify", "takeover"]  # the old holder is still dead
    wait_for("the file to be on the disk again", lambda: heir.pxectl(*verify, check=False, timeout=120).returncode == 0, every=1)
    assert blob.exists()
