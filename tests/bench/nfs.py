"""Reads by NFS: pxed and nfs-ganesha with the same file, and what such reads cost DHCP.

usage: sudo /usr/bin/python3 tests/bench/nfs.py [--sizes 128K,1M] [--seconds 2] [--rounds 9] [--rate 200] [--only ours|ganesha]
                                       [--build DIR]
Both servers run in network namespaces on one virtual segment and have the file in the page cache; 4 connections read random places of it, as
much at once as --sizes says, and compare every byte. They take turns, and of their rounds the middle one counts. Printed are MB/s and the
processor seconds that the server's process took for each GB; the client and the kernel share this machine's cores. Then new clients ask for
addresses at --rate, alone and while 100 machines read, in turns, too: the delays of OFFER and ACK.
Needs build/dev (deploy/build dev) or the build that --build names, the packages of deploy/packages, and nfs-ganesha.
"""

import argparse
import json
import os
import shutil
import signal
import statistics
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))

from dhcp import Ours  # noqa: E402
from lab import Client, Lab, LabError, cpu_seconds, remove, run, wait_for  # noqa: E402
from spread import spread  # noqa: E402

FILE_BYTES = 256 << 20
CONNECTIONS = 4
MACHINES = 100
TELL_S = 0.25  # from line to line of pxe_readers
GANESHA = """
NFS_CORE_PARAM {{ Protocols = 3; MNT_Port = {mount_port}; Enable_NLM = false; Enable_RQUOTA = false; }}
NFS_KRB5 {{ Active_krb5 = false; }}
EXPORT {{ Export_Id = 1; Path = {directory}; Pseudo = /bench; Access_Type = RO; SecType = none, sys; Protocols = 3; Transports = TCP;
         FSAL {{ Name = VFS; }} }}
"""
MOUNT_PORT = 20048


class Server:
    """Something that serves the file; words: where pxe_readers finds it."""

    def __init__(self, name: str, pid: int, *words: Any) -> None:
        self.name, self.pid, self.words = name, pid, words
        self.speeds: dict[str, list[float]] = {}  # of each size, in MB/s; likewise
        self.costs: dict[str, list[float]] = {}   # processor seconds for each GB

    def processor_s(self) -> float:
        return cpu_seconds(self.pid)


def make_file(lab: Lab) -> None:
    """What is served, and another copy to compare with: one that the processor's cache has from the server would come for nothing."""
    (lab.dir / "bench").mkdir()
    (lab.dir / "bench" / "file").write_bytes(os.urandom(FILE_BYTES))
    shutil.copy(lab.dir / "bench" / "file", lab.dir / "copy")


def readers(lab: Lab, server: Server, *options: Any) -> list[str]:
    """The words that read (tests/storm/readers.c)."""
    return [str(word) for word in (lab.bin / "tests" / "storm" / "pxe_readers", *server.words, "--name", "file", "--copy",
                                   lab.dir / "copy", *options)]


def read(lab: Lab, client: Any, server: Server, size: str, seconds: int) -> None:
    """One round."""
    before = server.processor_s()
    done = client.run(*readers(lab, server, "--readers", CONNECTIONS, "--least", size, "--most", size, "--rest", "0s", "--for", f"{seconds}s"),
                      timeout=seconds + 60)
    got = json.loads(done.stdout.splitlines()[-1])["bytes"]
    server.speeds.setdefault(size, []).append(got / seconds / 1e6)
    server.costs.setdefault(size, []).append((server.processor_s() - before) / (got / 1e9))


def compare(lab: Lab, client: Any, servers: list[Server], sizes: list[str], seconds: int, rounds: int) -> None:
    for server in servers:
        read(lab, client, server, sizes[-1], 1)  # the file gets into the page cache
        server.speeds.clear()
        server.costs.clear()
    print(f"\n  {'at once':>7} {'server':>12} {'MB/s':>20} {'processor s/GB':>20}")
    for size in sizes:
        for _ in range(rounds):
            for server in servers:
                read(lab, client, server, size, seconds)
        for server in servers:
            print(f"  {size:>7} {server.name:>12} {spread(server.speeds[size]):>20} {spread(server.costs[size], 2):>20}", flush=True)


def ours(lab: Lab) -> Server:
    node = lab.nodes[0]
    node.pxectl("image", "push", "bench", lab.dir / "bench", timeout=300)
    assert node.process is not None
    return Server("pxecluster", child_of(node.process.pid, "pxed"), "--server", node.ip, "--folder", "/bench")


def child_of(pid: int, name: str) -> int:
    """The process itself or one below it that has this name."""
    for known in [pid, *(int(word) for word in run("pgrep", "-P", pid, check=False).stdout.split())]:
        if Path(f"/proc/{known}/comm").read_text(encoding="ascii").startswith(name):
            return known
    raise LabError(f"{name} does not run")


def ganesha(lab: Lab) -> Server:
    host, ip = Client(lab, "ganesha", "52:54:00:7e:00:02"), "10.77.9.10"
    host.dir.mkdir()
    lab.add_host(host.ns, host.name, host.mac, f"{ip}/16")  # as a node: its card does all that theirs do
    conf, log = host.dir / "ganesha.conf", host.dir / "ganesha.log"
    conf.write_text(GANESHA.format(mount_port=MOUNT_PORT, directory=lab.dir / "bench"), encoding="utf-8")
    state = "mkdir -p /run/rpcbind /run/ganesha; mount -t tmpfs tmpfs /var/lib/nfs; mkdir -p /var/lib/nfs/ganesha; rpcbind; exec \"$@\""
    with open(host.dir / "ganesha.out", "wb") as out:
        words = host.isolated("sh", "-c", state, "sh", "ganesha.nfsd", "-F", "-f", conf, "-L", log, "-N", "EVENT", "-p", host.dir / "pid")
        process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True)

    def serves() -> bool:
        if process.poll() is not None:
            raise LabError("ganesha.nfsd ended:\n" + (log if log.exists() else host.dir / "ganesha.out").read_text(encoding="utf-8")[-1500:])
        return f":{MOUNT_PORT} " in run("ip", "netns", "exec", host.ns, "ss", "-ltn").stdout
    wait_for("ganesha.nfsd to serve", serves, every=0.5)
    return Server("nfs-ganesha", process.pid, "--server", ip, "--mount-port", MOUNT_PORT, "--folder", lab.dir / "bench")


def leases(cluster: Ours, rate: int, seconds: int) -> dict[str, Any]:
    """New clients, so many a second; what tests/storm/load.c says of them."""
    words = ["--clients", str(rate * seconds), "--within", str(seconds * 1000), "--first", str(cluster.next_client)]
    cluster.next_client += rate * seconds
    done = cluster.client.run(cluster.lab.bin / "tests" / "storm" / "pxe_load", "--interface", "eth0", *words, timeout=seconds + 60)
    row: dict[str, Any] = json.loads(done.stdout)
    return row


def tell(title: str, rows: list[dict[str, Any]]) -> None:
    p50, p99, worst = (spread((row[key] for row in rows), 1) for key in ("p50_ms", "p99_ms", "worst_ms"))
    failed = sum(row["failed"] for row in rows)
    print(f"{title:<40} {p50} ms, 99 % within {p99}, worst {worst}; {failed} without a lease")


def beside_dhcp(cluster: Ours, client: Any, server: Server, rate: int, seconds: int, rounds: int) -> None:
    """100 machines read a good 100 MB/s together, as much as a gigabit card carries."""
    words = client.isolated(*readers(cluster.lab, server, "--readers", MACHINES, "--least", "64K", "--most", "64K", "--rest", "120ms"))
    alone, beside, lines = [], [], []
    os.sync()  # the image that was pushed is not to be written while leases are
    leases(cluster, rate, 1)
    for _ in range(rounds):
        alone.append(leases(cluster, rate, seconds))
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            first = process.stdout.readline()  # they read
            try:
                beside.append(leases(cluster, rate, seconds))
            finally:
                process.terminate()
            lines.append([json.loads(line) for line in [first, *process.stdout]])
        if process.returncode != 0:
            raise LabError("the machines did not read on")
    tell("DHCP alone", alone)
    tell(f"DHCP while {MACHINES} machines read", beside)
    speeds = [(told[-1]["bytes"] - told[0]["bytes"]) / (len(told) - 1) / TELL_S / 1e6 for told in lines]
    longest_s = max(line["longest_s"] for told in lines for line in told)
    print(f"  they read {statistics.median(speeds):.0f} MB/s; the longest wait was {longest_s * 1000:.0f} ms")


def missing() -> str:
    """What to install first; "" if nothing."""
    has_library = any(Path("/usr/lib").glob("*/ganesha/libfsalvfs.so"))
    return "" if shutil.which("ganesha.nfsd") and has_library else "apt install nfs-ganesha nfs-ganesha-vfs"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sizes", default="128K,1M")
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("--rounds", type=int, default=9)
    parser.add_argument("--rate", type=int, default=200)
    parser.add_argument("--only", choices=["ours", "ganesha"])
    parser.add_argument("--build", help="directory with pxed and pxectl (default build/dev)")
    options = parser.parse_args()
    if options.only != "ours" and missing():
        print(f"bench: nfs-ganesha is not here: {missing()}, or --only ours", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    name = f"pxn{os.getpid() % 10000}"
    starts: dict[str, Callable[[Lab], Server]] = {"ours": ours, "ganesha": ganesha}
    try:
        cluster = Ours(options.build, name)
        lab = cluster.lab
        make_file(lab)
        client = lab.client("reader", "52:54:00:7e:00:03")
        run("ip", "-n", client.ns, "addr", "add", "10.77.9.11/16", "dev", "eth0")
        servers = [start(lab) for who, start in starts.items() if options.only in (None, who)]
        compare(lab, client, servers, options.sizes.split(","), options.seconds, options.rounds)
        if options.only != "ganesha":
            beside_dhcp(cluster, client, servers[0], options.rate, options.seconds, options.rounds)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
