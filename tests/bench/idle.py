"""What an idle node costs: two servers and a witness, with an image, a pool and service addresses, and no machine.

usage: sudo /usr/bin/python3 tests/bench/idle.py [--seconds 120] [--hosts 0] [--storms 0] [--build DIR] [--profile DIR]

Each node has an ext4 file system on a loop device of its own. For each node, it prints

  % of a core   the processor time of all its threads
  wake-ups/s    their voluntary context switches
  calls/s       their system calls, which strace counts afterwards
  MB/day        what its device has received, including the file system's journal
  flushes/s     of that device

--hosts N: shows what the checks of a large database add. They are up to five minutes apart, so measure for 600 seconds.
--storms N: first boots 11 000 unknown machines N times, with 2 000 calls of `health` each time, and prints the nodes' memory after each storm.
    That is more than the list of machines, the boot history and the Raft log keep, so two storms fill them twice.
--profile DIR: keeps strace's tables there, and adds a recording of each node for `perf report -i`.
"""

import argparse
import contextlib
import os
import shutil
import signal
import sys
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import search_path  # noqa: E402, F401
from conftest import configure_big_lab  # noqa: E402
from crowd import Storm, add_crowd, push_files  # noqa: E402
from lab import PREFIX, Lab, LabError, run, spawn, wait_for  # noqa: E402

SETTLE_S, TRACE_S = 15, 10
MACHINES, STORM_S, HEALTH_CALLS = 11000, 60, 2000


def add_disk(node: Any, stack: contextlib.ExitStack) -> Path:
    """Returns the file with the device's counters."""
    image, data = node.lab.dir / f"{node.name}.img", node.dir / "data"
    run("truncate", "-s", "3G", image)
    run("mkfs.ext4", "-q", "-J", "size=8", image)
    run("mount", "-o", "loop,noinit_itable", image, data)
    stack.callback(run, "umount", "--lazy", data)
    shutil.rmtree(data / "lost+found")
    device = data.stat().st_dev
    return Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")


def add_hosts(node: Any, count: int) -> None:
    table = node.lab.dir / "hosts.csv"
    table.write_text("name,mac\n" + "".join(f"n{n},52:54:10:{n.to_bytes(3).hex(':')}\n" for n in range(count)), encoding="ascii")
    node.pxectl("apply", "-f", table, "--yes", timeout=600)


def run_storms(lab: Any, crowd: Any, count: int) -> None:
    print(f"{'kB of heap and stacks (with mapped files)':<44}" + "".join(f"{node.name:>18}" for node in lab.nodes))
    for number in range(1, count + 1):
        with Storm(lab, crowd, MACHINES, STORM_S) as storm:
            for call in range(HEALTH_CALLS):
                lab.nodes[call % len(lab.nodes)].pxectl("health", check=False)
            report = storm.end(quiet=True)
        if report["booted"] != MACHINES:
            causes = {f"{each['stage']}: {each['why']}" for each in report["failures"][:10]}
            raise LabError(f"only {report['booted']} of {MACHINES} machines booted; {'; '.join(causes)}")
        time.sleep(SETTLE_S)
        sizes = [f"{node.memory_bytes('RssAnon') // 1000} ({node.memory_bytes() // 1000})" for node in lab.nodes]
        print(f"{f'after {number * MACHINES} boots':<44}" + "".join(f"{size:>18}" for size in sizes), flush=True)


def form(lab: Any, hosts: int, storms: int) -> None:
    first, witness = lab.nodes[0], lab.nodes.pop()
    crowd = None
    if storms:
        configure_big_lab(lab)
        push_files(lab, dict.fromkeys(["snponly.efi", "kernel", "initrd"], 4096))
        crowd = add_crowd(lab)
    else:
        lab.form()
        first.pxectl("image", "add-loaders", "ipxe")
        first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
    lab.nodes.append(witness)
    lab.enrol(witness, first.pxectl("cluster", "token", "create", "--witness").stdout.split()[0])
    witness.start()
    first.pxectl("cluster", "set", f"service={PREFIX}.5,{PREFIX}.6")
    wait_for("the service addresses", lambda: lab.holders(f"{PREFIX}.5") and lab.holders(f"{PREFIX}.6"))
    if hosts:
        add_hosts(first, hosts)
    lab.wait_healthy()
    if storms:
        run_storms(lab, crowd, storms)
    time.sleep(SETTLE_S)
    for node in lab.nodes:
        run("sync", "-f", node.dir / "data")


def counts(node: Any, disk: Path) -> list[float]:
    """Processor seconds, wake-ups, written bytes and flushes."""
    statuses = [file.read_text(encoding="utf-8") for file in Path(f"/proc/{node.process.pid}/task").glob("*/status")]
    fields = disk.read_text(encoding="ascii").split()
    return [node.cpu_seconds(), sum(int(text.split("\nvoluntary_ctxt_switches:")[1].split()[0]) for text in statuses),
            int(fields[6]) * 512, int(fields[15])]


def attach(lab: Any, directory: Path, *tool: str) -> list[Path]:
    """Runs the tool on all nodes at once, and returns its output files."""
    files = [directory / f"{node.name}.{tool[0]}" for node in lab.nodes]
    for process in [spawn(["timeout", "-s", "INT", str(TRACE_S), *tool, "-o", file, "-p", str(node.process.pid)], nice=-10)
                    for node, file in zip(lab.nodes, files)]:
        process.wait()
    return files


def bench(options: argparse.Namespace) -> None:
    with Lab(f"pxbidle{os.getpid()}", build=options.build, in_memory=True) as lab, contextlib.ExitStack() as stack:
        disks = [add_disk(node, stack) for node in lab.nodes]
        form(lab, options.hosts, options.storms)
        leader, term = lab.leader(), lab.nodes[0].status()["term"]
        before = list(map(counts, lab.nodes, disks))
        time.sleep(options.seconds)
        after = list(map(counts, lab.nodes, disks))
        if lab.nodes[0].status()["term"] != term or not leader.reports_healthy():
            raise LabError("the cluster had an election or a fault, so it was not idle")
        if options.profile:
            options.profile.mkdir(parents=True, exist_ok=True)
            attach(lab, options.profile, "perf", "record", "-q", "-g", "-F", "20000")
        tables = attach(lab, options.profile or lab.dir, "strace", "-q", "-f", "-c", "-S", "calls", "-U", "calls,name")
        print(f"{'':<24}{'% of a core':>12}{'wake-ups/s':>12}{'calls/s':>10}{'MB/day':>10}{'flushes/s':>11}")
        for node, then, now, table in zip(lab.nodes, before, after, tables):
            cpu, wakeups, written, flushes = ((end - start) / options.seconds for start, end in zip(then, now))
            calls = int(table.read_text(encoding="ascii").split()[-2]) / TRACE_S
            title = f"{node.name}: {'witness' if node is lab.nodes[-1] else 'server'}{', leader' if node is leader else ''}"
            print(f"{title:<24}{cpu * 100:>12.2f}{wakeups:>12.0f}{calls:>10.0f}{written * 86400 / 1e6:>10.0f}{flushes:>11.2f}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=int, default=120)
    parser.add_argument("--hosts", type=int, default=0)
    parser.add_argument("--storms", type=int, default=0)
    parser.add_argument("--build", type=lambda path: Path(path).resolve(), help="folder with pxed and pxectl (default build/dev)")
    parser.add_argument("--profile", type=Path)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        bench(parser.parse_args())
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
