#!/usr/bin/python3
"""What many leases cost: three pxed nodes with 1 000 leases, and with 100 000.

usage: sudo /usr/bin/python3 tests/bench/leases.py [--leases 100000] [--subnets 0] [--in-flight 250] [--build DIR]

Real clients (tests/storm/load.c) fill the cluster. Clients, nodes and the kernel share this machine's cores. It prints

  rate      new leases a second, from nine tenths of all on, in turns with a second cluster that begins at 1 000 leases; medians of five
  turns     how long the event loop of a node stood still at most, in ms: nobody is answered meanwhile. At rest, while somebody reads metrics
            and status every second; while an operator lists the leases, takes a backup and changes subnet and pool; and how often that was
            over 10 ms under the load of "rate", with addresses probed; and of a node that joins, and so takes all leases at once. Except at
            rest the node has a core to itself
  memory    of each node: its own, and with the pages of its database that it has looked at, which the kernel takes back when it wants to
  start     seconds from the start of pxed until it tells that it serves; and, when all nodes start at once, until a new client has its lease

--subnets N: beside the one that the leases are in, N more, each with a pool of 1 000 addresses and ten reservations.

Build with -DCMAKE_BUILD_TYPE=Release and name the folder by --build.
"""

import argparse
import ipaddress
import json
import os
import signal
import statistics
import sys
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))
sys.path.insert(0, str(ROOT / "tests" / "lab"))

from dhcp import Ours  # noqa: E402
from lab import LabError, remove, wait_for  # noqa: E402
from newcomers import Newcomers  # noqa: E402

LAB, FEW_LAB = "pxbmany", "pxbfew"
FEW = 1000
MEASURED = 2000  # clients of one measurement
ROUNDS = 5
REST_S = 10
SUBNETS_FROM = ipaddress.IPv4Network("10.96.0.0/11")
HOSTS = 10  # of each subnet


class Many(Ours):
    """The segment, and what is measured on it."""

    def __init__(self, build: str | None, in_flight: int, name: str = LAB) -> None:
        super().__init__(build, name)
        self.in_flight = in_flight
        self.prepare(["probe=no"])

    def load(self, clients: int) -> dict[str, Any]:
        """So many new clients; what pxe_load says of them."""
        done = self.client.run(self.lab.bin / "tests" / "storm" / "pxe_load", "--interface", "eth0", "--seconds", "600", "--in-flight",
                               str(self.in_flight), "--clients", str(clients), "--first", str(self.next_client), timeout=660)
        self.next_client += clients
        row: dict[str, Any] = json.loads(done.stdout)
        if row["failed"] > 0:
            raise LabError(f"{row['failed']} of {clients} clients got no lease")
        return row

    def fill(self, leases: int) -> None:
        if leases > self.next_client:
            self.load(leases - self.next_client)

    def add_subnets(self, count: int) -> None:
        """Each a /22 with a pool, and hosts with reserved addresses in that."""
        site: dict[str, list[dict[str, Any]]] = {"subnets": [], "hosts": []}
        for number, network in zip(range(count), SUBNETS_FROM.subnets(new_prefix=22)):
            site["subnets"].append({"name": f"s{number}", "cidr": str(network), "pools": [{"range": f"{network[10]}-{network[1009]}"}]})
            site["hosts"] += [{"name": f"s{number}-{host}", "mac": f"52:54:10:{number >> 8:02x}:{number & 255:02x}:{host:02x}",
                               "ip": str(network[20 + host])} for host in range(HOSTS)]
        file = self.lab.dir / "subnets.json"
        file.write_text(json.dumps({"version": 1, "name": "subnets", **site}), encoding="utf-8")
        self.lab.nodes[0].pxectl("apply", "-f", file, timeout=300)
        self.lab.wait_equal()

    def count(self, name: str) -> list[int]:
        """This counter of each node."""
        statuses = [node.json("--node", node.name, "status") for node in self.lab.nodes]
        return [int(counter["value"]) for status in statuses for counter in status["counters"] if counter["name"] == name]

    def give_core(self, alone: Any) -> None:
        """This node has the first core to itself, as if it had a machine; all others, and whoever is started from here on, share the second."""
        os.sched_setaffinity(0, {1})
        for node in self.lab.living():
            stay_on([0 if node is alone else 1], node.process.pid)

    def late_turns(self) -> list[int]:
        """Of each node in turn."""
        found = []
        self.prepare(["probe=yes"])
        for number, alone in enumerate(self.lab.nodes):
            self.give_core(alone)
            before = self.count("loop_late_turns")[number]
            self.load(ROUNDS * MEASURED)
            found.append(self.count("loop_late_turns")[number] - before)
        os.sched_setaffinity(0, {0, 1})
        return found

    def turns_for_operator(self) -> int:
        """Of the node that is asked. A minute is how long they are remembered."""
        node = self.lab.nodes[0]
        self.give_core(node)
        time.sleep(60)
        mac = node.json("lease", "list")["leases"][-1]["mac"]
        node.pxectl("lease", "show", mac)
        node.pxectl("backup", "create", self.lab.dir / "backup.pxb")
        node.pxectl("subnet", "set", "big", "--lease", "2h")
        node.pxectl("pool", "set", "big", "--range", "10.64.0.1-10.72.0.254")
        longest = self.count("loop_longest_turn_ms")[0]
        os.sched_setaffinity(0, {0, 1})
        return longest

    def turns_for_join(self) -> int:
        """Of the last node, which is removed, loses its disk and joins anew."""
        first, node = self.lab.nodes[0], self.lab.nodes[-1]
        first.pxectl("node", "remove", node.name, "--yes", timeout=300)
        node.kill()
        node.wipe()
        self.lab.enrol(node)
        os.sched_setaffinity(0, {0})  # pxed begins where we are
        node.start(wait=False)
        self.give_core(node)
        self.lab.wait_voters(first, [node])
        os.sched_setaffinity(0, {0, 1})
        self.lab.wait_equal()
        return self.count("loop_longest_turn_ms")[-1]

    def turns_at_rest(self) -> tuple[list[int], float]:
        """Of each node, and of a bare loop. A minute is how long they are remembered."""
        bare = longest_bare_turn(60 - REST_S)
        for _ in range(REST_S):
            for node in self.lab.nodes:
                node.exec("curl", "-s", "-o", "/dev/null", f"http://{node.ip}/metrics")
            bare = max(bare, longest_bare_turn(1))
        return self.count("loop_longest_turn_ms"), bare

    def memory(self) -> list[tuple[float, float]]:
        """Of each node, MB: its own, and all that is counted as resident."""
        return [(node.memory_bytes("RssAnon") / 1e6, node.memory_bytes() / 1e6) for node in self.lab.nodes]

    def start_one(self) -> float:
        """Seconds until a node that was killed tells that it serves again."""
        node = next(node for node in self.lab.nodes if node is not self.lab.leader())
        node.kill()
        time.sleep(2)  # the others have seen it
        began = time.monotonic()
        node.start(wait=False)

        def serves() -> bool:
            done = node.pxectl("-o", "json", "--node", node.name, "status", check=False)
            return done.stdout.startswith("{") and any(
                each["name"] == node.name and each["state"] == "ok" for each in json.loads(done.stdout)["nodes"])
        wait_for(f"{node.name} to serve", serves, every=0.02)
        return time.monotonic() - began

    def start_all(self) -> float:
        """Seconds until a client has a lease when all nodes start at once."""
        for node in self.lab.nodes:
            node.kill()
        newcomers = Newcomers(self.client, rate=50, prefix="52:54:7f")
        try:
            wait_for("clients that begin", lambda: newcomers.process.poll() is None)
            time.sleep(1)
            began = time.monotonic()
            for node in self.lab.nodes:
                node.start(wait=False)
            wait_for("a client's lease", lambda: any(client["done"] for client in newcomers.seen), every=0.01)
            return float(min(client["done"] for client in newcomers.seen if client["done"])) - began
        finally:
            newcomers.stop()


def longest_bare_turn(seconds: float) -> float:
    """In ms, of a loop whose turns need 0.2 ms: the rest is what the machine, or its host, takes from anybody."""
    longest, end = 0.0, time.monotonic() + seconds
    while (began := time.monotonic()) < end:
        while (took := time.monotonic() - began) < 0.0002:
            pass
        longest = max(longest, took)
        time.sleep(0.003)
    return longest * 1000


def stay_on(cores: list[int], pid: int) -> None:
    """All threads that the process has now."""
    for thread in Path(f"/proc/{pid}/task").iterdir():
        os.sched_setaffinity(int(thread.name), cores)


def words(values: list[Any]) -> str:
    return " ".join(f"{value:.0f}" for value in values)


def rates(many: Many, options: argparse.Namespace) -> None:
    """In turns: what the host leaves to this machine changes by the minute."""
    few = Many(options.build, options.in_flight, FEW_LAB)
    if options.subnets > 0:
        few.add_subnets(options.subnets)
    few.fill(FEW)
    many.fill(options.leases * 9 // 10)
    begin = (few.next_client, many.next_client)
    pairs = [(few.load(MEASURED), many.load(MEASURED)) for _ in range(ROUNDS)]
    for side, leases in enumerate(begin):
        row = {key: statistics.median(pair[side][key] for pair in pairs) for key in ("per_s", "p50_ms", "p99_ms")}
        print(f"rate     from {leases:>6} leases on: {row['per_s']:.0f}/s, clients wait {row['p50_ms']:.0f} ms, 99 of 100 at most "
              f"{row['p99_ms']:.0f}")
    print(f"         pair by pair that is {statistics.median(second['per_s'] / first['per_s'] for first, second in pairs):.2f}", flush=True)
    few.lab.down()


def bench(options: argparse.Namespace) -> None:
    many = Many(options.build, options.in_flight)
    if options.subnets > 0:
        many.add_subnets(options.subnets)
    rates(many, options)
    many.fill(options.leases)
    at_rest, bare = many.turns_at_rest()
    print(f"turns    at rest with {options.leases} leases: up to {words(at_rest)} ms; of a bare loop beside them: {bare:.0f} ms")
    memory = many.memory()
    print(f"memory   {words([own for own, _ in memory])} MB, with pages of the database {words([all_ for _, all_ in memory])} MB")
    print(f"start    of one node: {many.start_one():.2f} s until it serves; of all: {many.start_all():.2f} s until a client has its lease")
    many.lab.wait_serving()
    print(f"turns    over 10 ms under load: {words(many.late_turns())}")
    print(f"turns    for an operator: up to {many.turns_for_operator()} ms")
    print(f"turns    of a node that joins: up to {many.turns_for_join()} ms")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--leases", type=int, default=100000)
    parser.add_argument("--subnets", type=int, default=0)
    parser.add_argument("--in-flight", type=int, default=250)
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        bench(parser.parse_args())
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(LAB)
        remove(FEW_LAB)
    return 0


if __name__ == "__main__":
    sys.exit(main())
