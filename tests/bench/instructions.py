"""The instructions that a new lease costs each node, counted by callgrind. Unlike times, the counts can show a change of a few percent.

usage: sudo /usr/bin/python3 tests/bench/instructions.py [--nodes 1] [--leases 2000] [--in-flight 1] [--keep DIR] [BUILD...]

Each BUILD is a folder with pxed and pxectl (default build/dev); the clients come from PXE_BUILD or build/dev. The count covers all threads, but not
the kernel. A first run warms the node up, and addresses are not probed. A last run with two leases a second shows what the
node's timers cost while it is awake, and that part is subtracted.

With one client in flight, each lease has two commits of its own. With more, leases share commits, so the count is lower and depends on timing.

--keep DIR: keeps the profiles there, for callgrind_annotate. Those that end in .1 cover the leases, and those in .2 the last run.
"""

import argparse
import json
import os
import signal
import sys
import time
from pathlib import Path
from typing import Any

from dhcp import ROOT, UNLIMITED, Ours

from lab import LabError, remove

sys.path.insert(0, str(ROOT / "tests" / "lab" / "load" / "support"))

import callgrind  # noqa: E402

LAB = f"pxbinst{os.getpid()}"
WARM_LEASES, SLOW_LEASES, SLOW_MS = 200, 30, 15000


class InMemory(Ours):
    in_memory = True


def lease(ours: Ours, count: int, *pace: object) -> None:
    done = ours.client.run(ours.lab.bin / "tests" / "storm" / "pxe_load", "--interface", "eth0", "--seconds", "900", *pace,
                           "--clients", count, "--first", ours.next_client, timeout=1000)
    ours.next_client += count
    if json.loads(done.stdout)["acked"] != count:
        raise LabError(f"not all of {count} clients got a lease: {done.stdout}")


def control(lab: Any, command: str) -> float:
    """Returns the time at which all nodes have carried it out."""
    for node in lab.nodes:
        callgrind.control(node, command)
    return time.monotonic()


def measure(build: Path, options: argparse.Namespace) -> list[float]:
    """For each node, the busiest first."""
    ours = InMemory(os.environ.get("PXE_BUILD"), LAB, nodes=options.nodes, programs=build)
    ours.prepare(UNLIMITED)
    lab = ours.lab
    profiles = [f"{options.keep or lab.dir}/{build.name}-{node.name}" for node in lab.nodes]
    for node, profile in zip(lab.nodes, profiles):
        callgrind.restart(node, profile)
    lab.wait_serving()
    lease(ours, WARM_LEASES, "--in-flight", options.in_flight)
    began = control(lab, "zero")
    lease(ours, options.leases, "--in-flight", options.in_flight)
    ended = control(lab, "dump")
    lease(ours, SLOW_LEASES, "--within", SLOW_MS)
    scale = (ended - began) / (control(lab, "dump") - ended)
    totals = [(callgrind.total(f"{profile}.1"), callgrind.total(f"{profile}.2")) for profile in profiles]
    print(f"{build}: the leases took {ended - began:.1f} s; instructions of the two runs: {totals}", file=sys.stderr)
    return sorted(((fast - scale * slow) / (options.leases - scale * SLOW_LEASES) for fast, slow in totals), reverse=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--leases", type=int, default=2000)
    parser.add_argument("--in-flight", type=int, default=1)
    parser.add_argument("--keep", type=lambda path: Path(path).resolve())
    parser.add_argument("builds", nargs="*", type=Path, default=[ROOT / "build" / "dev"])
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    if options.keep:
        os.makedirs(options.keep, exist_ok=True)
    first = 0.0
    try:
        for build in options.builds:
            counts = measure(build.resolve(), options)
            first = first or counts[0]
            print(f"{build}: {' '.join(f'{count:.0f}' for count in counts)} instructions a lease; {counts[0] / first:.3f} of the first", flush=True)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(LAB)
    return 0


if __name__ == "__main__":
    sys.exit(main())
