#!/usr/bin/python3
"""How long new machines are without DHCP when a node dies, stands still or loses its cable, under a steady rate of new clients.

usage: sudo /usr/bin/python3 tests/bench/failover.py [--kills 50] [--rate 20] [--build DIR] [--seed N]

Three nodes on a virtual segment; one after the other is hit: kill -9 of the leader, kill -9 of a follower, SIGSTOP of each, its link
cut. Whoever is hit is the one that answers a third of the clients. A client's wait is from its first DISCOVER to its ACK; it
asks again after 1, 2 and 4 s as firmware does. Of each hit the longest wait of the clients that began around it counts; printed
are, for each kind, the median and the longest of these, and how many clients gave up.
Exit code 1 if any did, or waited for 1.6 s, which is the longest election timeout and one repeated round of votes.
"""

import argparse
import json
import os
import random
import statistics
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))
sys.path.insert(0, str(ROOT / "tests" / "lab"))

from conftest import configure_big_lab  # noqa: E402
from lab import Lab, remove, wait_for  # noqa: E402
from loss import Loss  # noqa: E402
from newcomers import Newcomers  # noqa: E402

LIMIT_MS = 1600
KINDS = [(act, role) for act in ("kill", "stop", "cut") for role in ("leader", "follower")]
DOWN_S = 2.5
BEFORE_S = 0.5


def keeps_up(lab, node):
    """New clients come all the time, so nobody is ever quite equal."""
    applied = [applied_by(other) for other in lab.nodes]
    return None not in applied and max(applied) - applied_by(node) < 100


def applied_by(node):
    done = node.pxectl("-o", "json", "status", check=False, timeout=10)
    nodes = json.loads(done.stdout)["nodes"] if done.stdout.startswith("{") else []
    return next((other.get("applied") for other in nodes if other["name"] == node.name and other.get("applied")), None)


def one(lab, newcomers, act, role, chance):
    """One hit; returns the waits, in ms, of the clients that began around it, and how many of them gave up."""
    leader = lab.leader()
    node = leader if role == "leader" else chance.choice([n for n in lab.nodes if n is not leader])
    time.sleep(1 + chance.random())
    loss = Loss(lab, node, act)
    at = loss.at
    time.sleep(DOWN_S)
    loss.undo()
    wait_for(f"{node.name} to answer", node.answers)
    wait_for(f"{node.name} to keep up", lambda: keeps_up(lab, node))
    wait_for("somebody who began after it", lambda: newcomers.begun_between(at + DOWN_S, at + 60))
    newcomers.settle()
    begun = newcomers.begun_between(at - BEFORE_S, at + DOWN_S)
    waits = sorted((client["done"] - client["begun"]) * 1000 for client in begun if client["done"])
    return waits, sum(client["done"] is None for client in begun)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--kills", type=int, default=50)
    parser.add_argument("--rate", type=float, default=20)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--build", default=str(ROOT / "build" / "dev"))
    options = parser.parse_args()
    chance = random.Random(options.seed)
    name = f"pxf{os.getpid() % 10000}"
    rows, gave_up = {kind: [] for kind in KINDS}, 0
    try:
        lab = Lab(name, nodes=3, build=options.build)
        lab.up()
        configure_big_lab(lab)
        client = lab.client("c1", "52:54:00:7c:00:01")
        newcomers = Newcomers(client, options.rate)
        time.sleep(3)
        normal = sorted((c["done"] - c["begun"]) * 1000 for c in newcomers.seen if c["done"])
        print(f"seed {options.seed}; without a fault a client waits {normal[len(normal) // 2]:.0f} ms, at most {normal[-1]:.0f}", flush=True)
        for i in range(options.kills):
            kind = KINDS[i % len(KINDS)]
            waits, lost = one(lab, newcomers, *kind, chance)
            gave_up += lost
            rows[kind].append(waits[-1])
            print(f"  {i + 1:3} {kind[0]:4} {kind[1]:8} {len(waits):4} clients, median {waits[len(waits) // 2]:5.0f} ms, longest {waits[-1]:5.0f} ms"
                  + (f", {lost} GAVE UP" if lost else ""), flush=True)
        newcomers.stop()
        print("\n  hit            times  median of the longest wait  longest of all")
        for (act, role), longest in rows.items():
            if longest:
                print(f"  {act:5}{role:9} {len(longest):5}  {statistics.median(longest):22.0f} ms  {max(longest):11.0f} ms")
        everything = sum(rows.values(), [])
        print(f"  all            {len(everything):5}  {statistics.median(everything):22.0f} ms  {max(everything):11.0f} ms\n"
              f"  {gave_up} clients gave up")
    finally:
        remove(name)
    sys.exit(1 if gave_up or max(everything) >= LIMIT_MS else 0)


if __name__ == "__main__":
    main()
