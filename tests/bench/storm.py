#!/usr/bin/python3
"""A boot storm: do all machines boot, do the nodes say so, and do they share the bytes?

usage: sudo /usr/bin/python3 tests/bench/storm.py [--machines 5000] [--over 60] [--service 3,0] [--initrd-kb 256] [--routed] [--build DIR]

pxe_storm powers the machines on within --over seconds. Each goes through DHCP, the loader by TFTP, iPXE's DHCP, the generated script, the kernel,
the initrd, the system's DHCP and its report, and compares every byte. There is one storm for each number of service addresses in --service,
on a new cluster of three nodes with default settings and a webhook for all events.

Every node's status is read during the storm. Afterwards, when a silent boot would have stalled, each node's metrics, boot history, machine
list, status and health must show only successful boots, and the webhook must have received them. The exit code is 1 if they do not, if a
machine failed, or if a node's share of the bytes differs from a third by more than 10 % of it.

The three nodes share this host's neighbour table, so net.ipv4.neigh.default.gc_thresh3 must exceed three times the machines. With --routed
they reach the machines through a gateway instead, and need no entries.
"""

import argparse
import collections
import json
import signal
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import search_path  # noqa: E402, F401
from conftest import configure_big_lab  # noqa: E402
from crowd import Storm, add_crowd, push_files  # noqa: E402
from lab import Lab, LabError, spawn, wait_for  # noqa: E402
from storm_reports import misreports, shares, warnings  # noqa: E402

STALL_S = 35  # TIMELINE_EARLY_MS, and a margin
TOLERANCE = 0.1
THRESH3 = Path("/proc/sys/net/ipv4/neigh/default/gc_thresh3")
BOOT_EVENTS = ("EVENT_MACHINE_NEW", "EVENT_SYSTEM_UP", "EVENT_PHONE_HOME")


def add_webhook(lab: Lab, file: Path) -> None:
    """The receiver ends with the lab's namespaces."""
    url = f"http://{lab.add_numbered_host('hook', 2)}:8080/"
    secret = lab.nodes[0].pxectl("webhook", "add", "all", url, "--events", "all").stdout.strip()
    spawn(["ip", "netns", "exec", f"{lab.name}-hook", "/usr/bin/python3", str(ROOT / "tests/lab/webhook_receiver.py"), "8080", secret, str(file)],
          stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait_for("the receiver", lambda: lab.nodes[0].pxectl("webhook", "test", "all", check=False).returncode == 0)


def webhook_faults(lab: Lab, file: Path, machines: int) -> list[str]:
    wait_for("the webhook's queue to drain", lambda: lab.leader().counters()["webhook_waiting_active"] == 0, timeout=600, every=1)
    events = [json.loads(line)["event"] for line in file.read_text(encoding="utf-8").splitlines()]
    print(f"  the webhook received {len(events)} events")
    kinds = collections.Counter(kind for kind, _ in {(event["kind"], event.get("mac")) for event in events})
    wanted = dict.fromkeys(BOOT_EVENTS, machines) | dict.fromkeys(["EVENT_BOOT_STALLED", "EVENT_ALARM"], 0)
    return [f"webhook: {kind} of {kinds[kind]} machines" for kind, count in wanted.items() if kinds[kind] != count]


def add_service_addresses(lab: Lab, count: int) -> None:
    addresses = [f"10.77.0.{5 + number}" for number in range(count)]
    if addresses:
        lab.nodes[0].pxectl("cluster", "set", "service=" + ",".join(addresses))
    wait_for("the addresses to spread", lambda: len({node.name for ip in addresses for node in lab.holders(ip)}) == min(count, len(lab.nodes)))
    lab.nodes[0].pxectl("health", "--wait")


def run_storm(lab: Lab, options: argparse.Namespace, service: int) -> list[str]:
    """Prints the figures, and returns the faults."""
    configure_big_lab(lab)
    push_files(lab, {"snponly.efi": 32 << 10, "kernel": 64 << 10, "initrd": options.initrd_kb << 10})
    add_service_addresses(lab, service)
    add_webhook(lab, lab.dir / "webhook.jsonl")
    crowd = add_crowd(lab, routed=options.routed)
    faults: list[str] = []
    before = [node.cpu_seconds() for node in lab.nodes]
    with Storm(lab, crowd, options.machines, options.over) as storm:
        while storm.process.poll() is None:
            faults += [f"during the storm, {text}" for node in lab.nodes for text in warnings(node)]
            time.sleep(2)
        report = storm.end(quiet=True)
    print(f"  {report['booted']} of {options.machines} machines booted in {report['spent_ms'] / 1000:.0f} s")
    print("  retries:", ", ".join(f"{name} {stage['retries']}" for name, stage in report["stages"].items() if name != "boot"))
    print("  longest event-loop iteration:", ", ".join(f"{node.counters()['loop_longest_turn_ms']} ms" for node in lab.nodes))
    print("  shares of the bytes:", ", ".join(f"{share:.1%}" for share in shares(lab)))
    faults += [f"machine {each['machine']}, {each['stage']}: {each['why']}" for each in report["failures"][:10]]
    if report["booted"] != options.machines:
        faults.append(f"{options.machines - report['booted']} machines did not boot")
    if service % len(lab.nodes) == 0 and any(abs(share * len(lab.nodes) - 1) > TOLERANCE for share in shares(lab)):
        faults.append("the shares are uneven")
    time.sleep(STALL_S)
    faults += webhook_faults(lab, lab.dir / "webhook.jsonl", options.machines)
    print("  CPU time of the nodes:", ", ".join(f"{node.cpu_seconds() - then:.1f} s" for node, then in zip(lab.nodes, before)))
    print("  resident memory:", ", ".join(f"{node.memory_bytes() / 1e6:.0f} MB" for node in lab.nodes))
    return faults + [text for node in lab.nodes for text in misreports(node, options.machines)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--machines", type=int, default=5000)
    parser.add_argument("--over", type=int, default=60, help="seconds within which all machines are powered on")
    parser.add_argument("--service", default="3,0", help="numbers of service addresses")
    parser.add_argument("--initrd-kb", type=int, default=256)
    parser.add_argument("--routed", action="store_true")
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    options = parser.parse_args()
    if not options.routed and int(THRESH3.read_text(encoding="ascii")) <= 3 * options.machines:
        parser.error(f"the neighbour table is too small: raise {THRESH3} above {3 * options.machines}, or use --routed")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    is_sound = True
    for service in map(int, options.service.split(",")):
        print(f"{service} service addresses:", flush=True)
        try:
            with Lab("pxbstorm", nodes=3, build=options.build) as lab:
                faults = run_storm(lab, options, service)
        except LabError as error:
            faults = [str(error)]
        print("\n".join(f"  FAULT {text}" for text in dict.fromkeys(faults)) or "  no false report on any node", flush=True)
        is_sound = is_sound and not faults
    return 0 if is_sound else 1


if __name__ == "__main__":
    sys.exit(main())
