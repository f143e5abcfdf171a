#!/usr/bin/python3
"""Images pushed and files served: beside plain copies on the same disk, nginx and atftpd.

usage: sudo /usr/bin/python3 tests/bench/files.py [--rounds 5] [--seconds 2] [--what push,pull,http,tftp] [--build DIR]

Three pxed nodes on a virtual segment; they, their rivals, the clients and the kernel share this machine's cores and disk. All take turns, and
of their rounds the middle one counts.

  push   1 GiB that no node has, as one file and as 4 096, until all three nodes have it on their disks; beside three copies by cp, and a sync
  dhcp   (only if named) DHCP's latency at 500 new clients a second, undisturbed and while 256 MiB are pushed again and again
  many   (only if named) a push of 1 GiB in 200 000 files, and the peak memory of pxectl and of the nodes. Each round has a new cluster
  pull   8 000 files, 1 GiB, from the nodes into a directory; beside one copy by cp. Both end with a sync
  http   files in the page cache, fetched over connections that stay open (tests/storm/getters.c), beside nginx, with sendfile and without
  tftp   the same by clients as storm_tftp.h has them, beside atftpd

Build with -DCMAKE_BUILD_TYPE=Release and name the folder by --build. `deploy/install test full bench` installs the rivals.
"""

import argparse
import json
import os
import resource
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))

import dhcp  # noqa: E402
import query  # noqa: E402
from lab import Client, Lab, LabError, remove, run, wait_for  # noqa: E402
from spread import spread  # noqa: E402

GIB = 1 << 30
PULLED = 8000
CLIENTS_PER_S = 500
PUSHED_MANY = 200_000
SERVED = {"large": 64 << 20, "64K": 64 << 10, "4K": 4 << 10, "tftp": 8 << 20}
MANY = 4096  # files of 16K, as in an installer's repository
HTTP = [("large", 1), ("large", 64), ("64K", 64), ("4K", 64), ("many", 64)]
TFTP = [("edk2", 1), ("edk2", 100), ("ipxe", 10)]
GETTER_IP = "10.77.0.90"
NGINX = """
daemon off; worker_processes auto; pid {dir}/pid; error_log {dir}/error.log;
events {{ worker_connections 1024; }}
http {{
  access_log off; tcp_nopush on; keepalive_requests 1000000000; open_file_cache max=100;
  client_body_temp_path {dir}/t; proxy_temp_path {dir}/t; fastcgi_temp_path {dir}/t; uwsgi_temp_path {dir}/t; scgi_temp_path {dir}/t;
  server {{ listen 80; root {files}; sendfile on; }}
  server {{ listen 81; root {files}; sendfile off; }}
}}
"""


class Times:
    """What was measured, by what was done and by whom."""

    def __init__(self, unit: str) -> None:
        self.unit = unit
        self.found: dict[str, dict[str, list[float]]] = {}

    def add(self, what: str, who: str, value: float) -> None:
        self.found.setdefault(what, {}).setdefault(who, []).append(value)
        print(f"  {what:<24}{who:<18}{value:.2f} {self.unit}", file=sys.stderr, flush=True)

    def show(self) -> None:
        """The median and range of each, and how many times the first one's value that of each other is."""
        for what, servers in self.found.items():
            middle = {who: statistics.median(servers[who]) for who in sorted(servers, key=lambda who: who != "pxecluster")}
            ours = next(iter(middle.values()))
            told = [f"{who} {spread(servers[who], 2)}" + (f" (ours: {ours / value:.2f} times that)" if i > 0 else "")
                    for i, (who, value) in enumerate(middle.items())]
            print(f"{what:<22} {self.unit:>6}  {', '.join(told)}", flush=True)


def seconds_of(work: Callable[[], Any]) -> float:
    os.sync()  # what was written before is not to be paid for
    start = time.monotonic()
    work()
    return time.monotonic() - start


def make_tree(folder: Path, count: int, size: int = GIB) -> None:
    """`size` bytes in `count` files that cannot be compressed."""
    folder.mkdir()
    for number in range(count):
        with open(folder / f"{number:05}", "wb") as file:
            left = size // count
            while left > 0:
                left -= file.write(os.urandom(min(left, 16 << 20)))


def renew(folder: Path) -> None:
    """Other content in each file."""
    for path in folder.iterdir():
        with open(path, "r+b") as file:
            file.write(os.urandom(16))


def copy(source: Path, targets: list[Path]) -> None:
    for target in targets:
        run("cp", "-r", source, target, timeout=600)
    os.sync()


def cpu_so_far(lab: Lab) -> dict[str, float]:
    """The CPU seconds of the commands that have ended, and of each node."""
    query.close()
    commands = resource.getrusage(resource.RUSAGE_CHILDREN)
    return {"command": commands.ru_utime + commands.ru_stime} | {node.name: node.cpu_seconds() for node in lab.nodes}


def bench_push(lab: Lab, rounds: int) -> None:
    times = Times("s")
    costs: dict[str, list[dict[str, float]]] = {}

    def measure(what: str, who: str, work: Callable[[], Any]) -> None:
        before = cpu_so_far(lab)
        times.add(what, who, seconds_of(work))
        costs.setdefault(f"{what}, {who}", []).append({name: now - before[name] for name, now in cpu_so_far(lab).items()})
    targets = [node.dir / "copy" for node in lab.nodes]
    for number in range(rounds):
        for count in (1, 4096):
            source = lab.dir / f"push{count}"
            if number == 0:
                make_tree(source, count)
            renew(source)
            what = f"push, {count} files" if count > 1 else "push, one file"
            measure(what, "pxecluster", partial(lab.nodes[0].pxectl, "image", "push", "bench", source, timeout=600))
            measure(what, "three copies", partial(copy, source, targets))
            for target in targets:
                shutil.rmtree(target)
    times.show()
    for what, rows in costs.items():
        print(f"{what:<32} CPU s ", ", ".join(f"{name} {spread((row[name] for row in rows), 2)}" for name in rows[0]))
    print("peak memory in MB:", ", ".join(f"{node.name} {node.memory_bytes('VmHWM') / 1e6:.0f}" for node in lab.nodes), flush=True)


def bench_dhcp(ours: dhcp.Ours, rounds: int, seconds: int) -> None:
    dhcp.WHAT["steady"] = (["--clients", str(CLIENTS_PER_S * seconds), "--within", str(1000 * seconds)], dhcp.UNLIMITED)
    found: dict[str, list[dict[str, Any]]] = {}
    for count in (1, 1024):
        make_tree(ours.lab.dir / f"push{count}", count, GIB // 4)
    for _ in range(rounds):
        for what, count in (("no push", 0), ("one file", 1), ("1024 files", 1024)):
            source = ours.lab.dir / f"push{count}"
            os.sync()
            with ThreadPoolExecutor(1) as pool:
                load = pool.submit(ours.measure, "steady", seconds + 30)
                while count > 0 and not load.done():
                    renew(source)
                    ours.lab.nodes[0].pxectl("image", "push", "bench", source, timeout=600)
                found.setdefault(what, []).append(load.result())
    for what, rows in found.items():
        columns = ("p50_ms", "p99_ms", "worst_ms", "repeated", "failed")
        print(f"DHCP, {what:<12}", ", ".join(f"{column} {spread((row[column] for row in rows), 1)}" for column in columns), flush=True)


def bench_many(build: str | None, rounds: int) -> None:
    times, memory = Times("s"), Times("MB")
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        source, usage = Path(folder) / "many", Path(folder) / "usage"
        make_tree(source, PUSHED_MANY)
        for _ in range(rounds):
            with Lab("pxbmany", nodes=3, build=build) as lab:
                lab.form()
                node = lab.nodes[0]
                push = ["time", "-f", "%M", "-o", usage, lab.bin / "ctl" / "pxectl", "--dir", node.conf, "image", "push", "many", source]
                times.add(f"push, {PUSHED_MANY} files", "pxecluster", seconds_of(partial(node.exec, *push, timeout=3600)))
                memory.add("peak of pxectl", "pxecluster", int(usage.read_text(encoding="ascii")) * 1024 / 1e6)
                memory.add("highest peak of a node", "pxecluster", max(one.memory_bytes("VmHWM") for one in lab.nodes) / 1e6)
    times.show()
    memory.show()


def bench_pull(lab: Lab, rounds: int) -> Times:
    times = Times("s")
    source, target = lab.dir / "pulled", lab.dir / "target"
    make_tree(source, PULLED)
    lab.nodes[0].pxectl("image", "push", "pulled", source, timeout=600)

    def pull() -> None:
        lab.nodes[0].pxectl("image", "pull", "pulled", target, timeout=600)
        os.sync()
    for _ in range(rounds):
        times.add(f"pull, {PULLED} files", "pxecluster", seconds_of(pull))
        shutil.rmtree(target)
        times.add(f"pull, {PULLED} files", "one copy", seconds_of(partial(copy, source, [target])))
        shutil.rmtree(target)
    return times


# ---- servers

def serve_files(lab: Lab) -> Path:
    """The files that are fetched, in a folder and as an image."""
    files: Path = lab.dir / "served"
    files.mkdir()
    files.chmod(0o755)
    for name, size in SERVED.items():
        (files / name).write_bytes(os.urandom(size))
    (files / "many").mkdir()
    for number in range(MANY):
        (files / "many" / f"{number:05}").write_bytes(os.urandom(16 << 10))
    lab.nodes[0].pxectl("image", "push", "served", files, timeout=300)
    return files


def start_rival(lab: Lab, name: str, number: int, command: Callable[[Path], list[Any]], listens: str) -> str:
    """A server in a namespace of its own; its address."""
    host, ip = Client(lab, name, f"52:54:00:7e:01:{number:02}"), f"10.77.0.{90 + number}"
    host.dir.mkdir()
    host.dir.chmod(0o755)
    lab.add_host(host.ns, host.name, host.mac, f"{ip}/24")  # as a node: its card does all that theirs do
    with open(host.dir / "out", "wb") as out:
        subprocess.Popen(host.isolated(*command(host.dir)), stdin=subprocess.DEVNULL, stdout=out, stderr=out, start_new_session=True)
    try:
        wait_for(f"{name} to serve", lambda: listens in run("ip", "netns", "exec", host.ns, "ss", "-lntu").stdout)
    except LabError as error:
        raise LabError(f"{error}\n{(host.dir / 'out').read_text(encoding='utf-8')[-1500:]}") from None
    return ip


def start_nginx(lab: Lab, files: Path) -> str:
    def command(folder: Path) -> list[Any]:
        (folder / "nginx.conf").write_text(NGINX.format(dir=folder, files=files), encoding="utf-8")
        return ["nginx", "-e", folder / "error.log", "-c", folder / "nginx.conf"]
    return start_rival(lab, "nginx", 1, command, ":81 ")


def start_atftpd(lab: Lab, files: Path) -> str:
    def command(folder: Path) -> list[Any]:
        return ["atftpd", "--daemon", "--no-fork", "--maxthread", 1000, "--logfile", folder / "log", files]
    return start_rival(lab, "atftpd", 2, command, ":69 ")


def get(client: Client, *words: Any) -> dict[str, Any]:
    """What pxe_getters says."""
    done = client.run(client.lab.bin / "tests" / "storm" / "pxe_getters", *words, timeout=300)
    row: dict[str, Any] = json.loads(done.stdout)
    return row


def bench_http(lab: Lab, client: Client, files: Path, rounds: int, seconds: int) -> Times:
    times = Times("MB/s")
    nginx = start_nginx(lab, files)
    servers = [("pxecluster", lab.nodes[0].ip, 80, "/served"), ("nginx", nginx, 80, ""), ("nginx by read", nginx, 81, "")]
    for number in range(rounds + 1):
        servers.append(servers.pop(0))  # nobody is always the first one
        for name, clients in HTTP:
            for who, ip, port, folder in servers:
                row = get(client, "--server", ip, "--port", port, "--path", f"{folder}/{name}", "--clients", clients, "--seconds", seconds,
                          "--files", MANY if name == "many" else 0)
                if number > 0:  # the files are in the page cache
                    times.add(f"HTTP {name}, {clients} at once", who, row["bytes"] / row["seconds"] / 1e6)
    return times


def bench_tftp(lab: Lab, client: Client, files: Path, rounds: int, seconds: int) -> Times:
    times = Times("MB/s")
    servers = {"pxecluster": (lab.nodes[0].ip, "served/tftp"), "atftpd": (start_atftpd(lab, files), "tftp")}
    for _ in range(rounds):
        for manner, clients in TFTP:
            for who, (ip, name) in servers.items():
                row = get(client, "--server", ip, "--path", name, "--tftp", manner, "--from", GETTER_IP, "--copy", files / "tftp",
                          "--clients", clients, "--seconds", seconds)
                times.add(f"TFTP {manner}, {clients} at once", who, row["bytes"] / row["seconds"] / 1e6)
    return times


def bench(lab: Lab, what: list[str], rounds: int, seconds: int) -> None:
    lab.up()
    lab.form()
    if "push" in what:
        bench_push(lab, rounds)
    if "pull" in what:
        bench_pull(lab, rounds).show()
    if "http" not in what and "tftp" not in what:
        return
    files = serve_files(lab)
    client = lab.client("getter", "52:54:00:7e:00:03")
    run("ip", "-n", client.ns, "addr", "add", f"{GETTER_IP}/24", "dev", "eth0")
    run("ip", "netns", "exec", client.ns, "ethtool", "-K", "eth0", "tx", "on")  # as a node's
    if "http" in what:
        bench_http(lab, client, files, rounds, seconds).show()
    if "tftp" in what:
        bench_tftp(lab, client, files, rounds, seconds).show()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=2)
    parser.add_argument("--what", default="push,pull,http,tftp")
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    lab = Lab("pxbfile", nodes=3, build=options.build)
    try:
        what = options.what.split(",")
        if "many" in what:
            bench_many(options.build, options.rounds)
        if "dhcp" in what:
            bench_dhcp(dhcp.Ours(options.build, lab.name), options.rounds, options.seconds)
        if set(what) - {"many", "dhcp"}:
            bench(lab, what, options.rounds, options.seconds)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(lab.name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
