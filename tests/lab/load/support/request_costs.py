"""The instructions that each kind of request costs a single node.

Requests are sent one at a time, in short batches. Background work only ever adds to a batch, so the cheapest batch counts, and a busy computer
changes little. The client is a declared host, whose profile has the image from which it loads a file of 4 KiB.

A lease is counted on all threads. A file is counted without the event loop, which only reports it: that cost would hide a loss in serving it.
"""

import contextlib
import json
import os
import platform
import re
import time
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from pathlib import Path

import callgrind
from lab import PATIENCE, Client, Lab, LabError, run, wait_for
from rawclient import RawClient

RECORD = Path(__file__).resolve().parents[1] / "instructions.json"
FEW_FILES, RECORDED_FILES, MANY_FILES = 10, 4096, 10_000  # the list of so many is not in the version's record
# The gate's site. An NFS mount lists all images, so the figures are recorded with the same ones.
RECORDED_SIZES, RECORDED_HOSTS = [FEW_FILES, RECORDED_FILES, MANY_FILES], 100
BATCHES, BATCH = 5, 15  # too few for the node to combine their events
IDLE_INSTRUCTIONS = 100_000  # between two dumps, without the event loop
CLIENT_IP, POOL, POOL_NETWORK = "10.77.0.90", "10.77.1.1-10.77.1.254", "10.77.1.0/24"
LEASE_S = 40  # a renewal is committed only after a quarter of the lease
SMALL = "small" * 819 + "\n"
# These run by the clock, and are not counted: the check of the database, and the callbacks of periodic timers.
PERIODIC = ["kv_scan", "on_tick", "on_timer", "on_look", "on_pace", "loop_on_timer", "daemon_tick_on_timer"]
OPTIONS = ["--separate-threads=yes", "--dump-line=no", "--vgdb-poll=100", *(f"--toggle-collect={name}" for name in PERIODIC), "--collect-atstart=yes"]


def toolchain(build: Path) -> str:
    """What the counts depend on, apart from the source."""
    cache = dict(re.findall(r"^(\w+):\w+=(.*)$", (build / "CMakeCache.txt").read_text(encoding="utf-8"), re.MULTILINE))
    compiler = re.search(r"(clang|gcc) version (\d+)", run(cache["CMAKE_C_COMPILER"], "-v").stderr)
    words = [platform.machine(), " ".join(compiler.groups()) if compiler else cache["CMAKE_C_COMPILER"], " ".join(platform.libc_ver()),
             cache["CMAKE_BUILD_TYPE"], cache["CMAKE_C_FLAGS"], cache["PXE_SANITIZE"], "ungrouped" * (cache.get("PXE_GROUPED") != "ON")]
    return ", ".join(filter(None, words))


def recorded() -> dict[str, dict[str, int]]:
    """By toolchain and kind of request."""
    return dict(json.loads(RECORD.read_text(encoding="utf-8")))


class Site:
    """A node under callgrind, with an image and a profile for each number of files."""

    def __init__(self, lab: Lab, sizes: Sequence[int], hosts: int, keep: Path | None = None) -> None:
        self.lab, self.node = lab, lab.nodes[0]
        self.profiles, self.dumps = keep or lab.dir, 0
        self.node.exec("ip", "addr", "flush", "dev", "eth0")
        self.node.exec("ip", "addr", "add", f"{self.node.ip}/16", "dev", "eth0")
        lab.form()
        self.node.pxectl("cluster", "set", "probe=no", "unknown-per-s=100000")
        self.node.pxectl("subnet", "add", "lab", "10.77.0.0/16", "--lease", f"{LEASE_S}s")
        self.node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", POOL)
        self.add_hosts(hosts)
        self.client = self.add_client()
        for files in sizes:
            self.add_image(files)
        callgrind.restart(self.node, f"{self.profiles}/profile", *OPTIONS)
        lab.wait_serving()
        wait_for("the node to finish its start", lambda: self.dump("start", with_loop=False) < IDLE_INSTRUCTIONS)

    def add_hosts(self, count: int) -> None:
        """With a group and a profile for every 100 of them."""
        file, racks = self.lab.dir / "site.yaml", range(0, count, 100)
        file.write_text(json.dumps({
            "version": 1, "profiles": [{"name": f"rack{n}", "script": "#!ipxe\nexit\n"} for n in racks],
            "groups": [{"name": f"rack{n}", "match": {"mac": [f"52:54:11:{n // 100:02x}:*"]}} for n in racks],
            "hosts": [{"name": f"n{n}", "mac": f"52:54:10:{n.to_bytes(3, 'big').hex(':')}"} for n in range(count)]}), encoding="utf-8")
        self.node.pxectl("apply", "-f", file)

    def add_client(self) -> Client:
        client: Client = self.lab.client("client", "52:54:00:7e:00:01")
        client.run("ip", "addr", "add", f"{CLIENT_IP}/16", "dev", "eth0")
        client.run("ip", "route", "add", "local", POOL_NETWORK, "dev", "eth0")  # to renew from any address of the pool
        self.node.pxectl("host", "add", "client", "--mac", client.mac, "--ip", CLIENT_IP)
        return client

    def add_image(self, files: int) -> None:
        """The version of RECORDED_FILES has the largest record. It sorts last, and so lies beside keys that requests look for in vain."""
        folder, name = self.lab.dir / f"files{files}", f"os{files}"
        (folder / "pool").mkdir(parents=True)
        for number in range(files - 3):
            os.mknod(folder / "pool" / f"package-{number:06}.deb")
        for file in "small", "vmlinuz", "initrd.img":
            (folder / file).write_text(SMALL, encoding="ascii")
        self.node.pxectl("image", "push", name, folder, timeout=10 * PATIENCE)
        self.node.pxectl("profile", "add", name, "--image", name, "--kernel", "vmlinuz", "--initrd", "initrd.img")

    def dump(self, title: str, with_loop: bool) -> int:
        callgrind.control(self.node, "dump", title)
        self.dumps += 1
        loop, *others = map(callgrind.total, sorted(self.profiles.glob(f"profile.{self.dumps}-*")))
        return sum(others) + (loop if with_loop else 0)

    def count(self, title: str, send_batch: Callable[[], None], with_loop: bool) -> int:
        """The first batch also fills the caches."""
        batches = []
        for _ in range(BATCHES):
            send_batch()
            batches.append(self.dump(title, with_loop))
        return min(batches) // BATCH

    def fetch(self, expected: str, *command: str) -> None:
        if self.client.run(*command).stdout.count(expected) != BATCH:
            raise LabError(f"{' '.join(command[:3])} did not get {expected[:20]!r} {BATCH} times")

    def count_files(self, files: int) -> dict[str, int]:
        name, ip = f"os{files}", self.node.ip
        self.node.pxectl("host", "set", "client", "--profile", name)
        script = f"http://{ip}/boot/{self.client.mac}.ipxe"
        pinned, = set(re.findall(rf"{name}@[0-9a-f]+", self.client.run("curl", "-sSf", script).stdout))
        urls = {"HTTP": f"http://{ip}/{name}/small", "HTTP by version": f"http://{ip}/{pinned}/small", "TFTP": f"tftp://{ip}/{name}/small"}
        commands = {kind: [SMALL, "curl", "-sSf", "--tftp-blksize", "1468", *[url] * BATCH] for kind, url in urls.items()}
        commands["NFS"] = [SMALL, "sh", "-ec", f"nfs-cat nfs://{ip}/{name}/small;" * BATCH]
        commands["boot script"] = ["#!ipxe", "curl", "-sSf", *[script] * BATCH]
        return {kind: self.count(f"{kind}, {files} files", partial(self.fetch, *words), with_loop=False) for kind, words in commands.items()}

    def count_leases(self) -> dict[str, int]:
        leases: list[tuple[dict[str, str], float]] = []

        def lease() -> None:
            for _ in range(BATCH):
                ack = raw.lease(mac=f"02:4c:00:00:00:{len(leases):02x}", wait=PATIENCE)
                leases.append((ack, time.monotonic() + LEASE_S / 4 + 1))

        def renew() -> None:
            batch = [leases.pop(0) for _ in range(BATCH)]
            time.sleep(max(0, batch[-1][1] - time.monotonic()))
            callgrind.control(self.node, "zero")
            for old, _ in batch:
                reply = raw.ask("unicast", type="request", to=self.node.ip, mac=old["mac"], ciaddr=old["ip"], wait=PATIENCE)
                if reply is None or reply["type"] != "ack" or reply["lease"] < LEASE_S * 3 / 4:
                    raise LabError(f"the lease of {old['ip']} was not renewed: {reply}")

        with contextlib.closing(RawClient(self.client)) as raw:
            return {"lease": self.count("lease", lease, with_loop=True), "renewal": self.count("renewal", renew, with_loop=True)}


@contextlib.contextmanager
def open_site(build: Path, sizes: Sequence[int], hosts: int = RECORDED_HOSTS, keep: Path | None = None) -> Iterator[Site]:
    with Lab(f"pxi{os.getpid()}", nodes=1, build=build, in_memory=True) as lab:
        yield Site(lab, sizes, hosts, keep)
