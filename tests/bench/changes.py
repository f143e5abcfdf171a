#!/usr/bin/python3
"""How the cost of `apply`, and of changing 40 hosts, depends on the number of hosts in the site.

usage: sudo /usr/bin/python3 tests/bench/changes.py [--hosts N,N] [--nodes N] [--only PART,...] [--rounds N] [--build DIR]

yaml, csv  A file with all hosts is applied to a cluster without hosts, applied again unchanged, applied with a new variable for every
           host, and then pruned to one host.
few        40 hosts are changed, disarmed and removed, by names, by a range and by a group, with pxectl and with the API's tasks.

Each size has its own cluster, by default of one node, with its data in memory. Each host has a reservation, a variable and one of 200 groups.
A cell gives the wall time and the CPU time in milliseconds, as the median of the rounds. The CPU time is that of the client, the nodes
and the tasks together. The last column divides the CPU time at the last size by that at the first.

Up to 2 048 changes are one commit. A larger plan is validated on a copy of the state, and then takes one commit for every 64 changes,
so each host costs more. To compare two plans of that kind, use --hosts 3000,30000.
"""

import argparse
import contextlib
import json
import os
import resource
import signal
import statistics
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from ipaddress import IPv4Network
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))

import query  # noqa: E402
from lab import PATIENCE, Lab, LabError, wait_for  # noqa: E402

PARTS = ["yaml", "csv", "few"]
NETWORK = IPv4Network("10.128.0.0/14")
FEW, GROUPS = 40, 200
SELECTORS = {"names": [f"n{number:05}" for number in range(FEW)], "range": [f"n[00000-{FEW - 1:05}]"], "group": ["@g0"]}
# The task, the options of its command, and its members.
CHANGES: list[tuple[str, list[str], dict[str, Any]]] = [
    ("host-set", ["--var", "role=db"], {"vars": {"role": "db"}}), ("boot-cancel", [], {}), ("host-remove", [], {})]


def host_of(number: int, role: str) -> tuple[str, ...]:
    group = 0 if number < FEW else 1 + number % (GROUPS - 1)
    return f"n{number:05}", f"52:54:10:{number.to_bytes(3, 'big').hex(':')}", str(NETWORK[10 + number]), f"g{group}", role


class Bench:
    def __init__(self, lab: Lab, hosts: int) -> None:
        self.lab, self.node, self.hosts = lab, lab.nodes[0], hosts
        self.samples: dict[str, list[tuple[float, float]]] = defaultdict(list)
        lab.form()
        base = {"version": 1, "name": "base", "subnets": [{"name": "large", "cidr": str(NETWORK), "gateway": str(NETWORK[1])}],
                "groups": [{"name": f"g{number}"} for number in range(GROUPS)], "profiles": [{"name": "disk", "local": True}]}
        (lab.dir / "base.json").write_text(json.dumps(base), encoding="utf-8")
        self.pxectl("apply", "-f", lab.dir / "base.json")
        self.pxectl("cluster", "set", "api=on")
        self.token = self.node.pxectl("key", "add", "bench", "--role", "operator").stdout.split()[0]
        wait_for("the API", lambda: self.node.exec("curl", "-sk", f"https://{self.node.ip}:7443/", check=False).returncode == 0)

    def pxectl(self, *words: Any) -> None:
        self.node.pxectl("--yes", *words, timeout=10 * PATIENCE)

    def cpu_seconds(self) -> float:
        query.close()
        clients = resource.getrusage(resource.RUSAGE_CHILDREN)
        stat = Path(f"/proc/{self.node.process.pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
        tasks = (int(stat[13]) + int(stat[14])) / os.sysconf("SC_CLK_TCK")
        return float(clients.ru_utime + clients.ru_stime + tasks + sum(node.cpu_seconds() for node in self.lab.nodes))

    @contextlib.contextmanager
    def measure(self, title: str) -> Iterator[None]:
        cpu, wall = self.cpu_seconds(), time.monotonic()
        yield
        self.samples[title].append((time.monotonic() - wall, self.cpu_seconds() - cpu))

    def write(self, suffix: str, count: int, role: str) -> Path:
        hosts = [host_of(number, role) for number in range(count)]
        if suffix == "csv":
            lines = ["name,mac,ip,groups,var.role", *(",".join(host) for host in hosts)]
        else:
            entry = "  - name: {}\n    mac: '{}'\n    ip: {}\n    groups: [{}]\n    vars: {{role: {}}}"
            lines = ["version: 1", "hosts:", *(entry.format(*host) for host in hosts)]
        file: Path = self.lab.dir / f"hosts.{suffix}"
        file.write_text("\n".join(lines) + "\n", encoding="utf-8")
        return file

    def apply(self, suffix: str) -> None:
        for title, count, role in ("first", self.hosts, "web"), ("unchanged", self.hosts, "web"), ("changed", self.hosts, "db"), ("prune", 1, "db"):
            file = self.write(suffix, count, role)
            with self.measure(f"apply, {suffix}, {title}"):
                self.pxectl("apply", "-f", file, "--prune")
        self.pxectl("host", "remove", "n00000")

    def call(self, path: str, *options: str) -> Any:
        return json.loads(self.node.exec("curl", "-sk", "--fail-with-body", "-H", f"Authorization: Bearer {self.token}", *options,
                                         f"https://{self.node.ip}:7443/api/v1{path}").stdout)

    def task(self, kind: str, **body: Any) -> None:
        task = self.call(f"/run/{kind}", "-H", "Content-Type: application/json", "-d", json.dumps(body))
        while task["state"] == "running":
            time.sleep(0.05)
            task = self.call(f"/tasks/{task['id']}")
        if task["state"] != "done":
            raise LabError(f"the task {kind} has failed: {task['messages']}")

    def change_few(self, title: str, hosts: list[str], by_api: bool) -> None:
        self.pxectl("apply", "-f", self.write("csv", FEW, "web"))
        self.pxectl("boot", "once", *SELECTORS["range"], "disk")
        for kind, options, body in CHANGES:
            with self.measure(f"{kind.replace('-', ' ')}, {title}"):
                if by_api:
                    self.task(kind, hosts=hosts, **body)
                else:
                    self.pxectl(*kind.split("-"), *hosts, *options)

    def run(self, parts: list[str], rounds: int) -> None:
        for suffix in [part for part in parts if part != "few"] * rounds:
            self.apply(suffix)
        if "few" in parts:
            self.pxectl("apply", "-f", self.write("csv", self.hosts, "web"))
            for _ in range(rounds):
                for title, hosts in SELECTORS.items():
                    self.change_few(title, hosts, by_api=False)
                self.change_few("group, task", SELECTORS["group"], by_api=True)


def print_table(benches: list[Bench]) -> None:
    print(" " * 28, *(f"{bench.hosts:>11} hosts" for bench in benches))
    print(" " * 28, *(f"{'wall':>8} {'CPU':>8}" for _ in benches), "  ratio")
    for title in benches[0].samples:
        cells = [[1000 * statistics.median(values) for values in zip(*bench.samples[title])] for bench in benches]
        print(f"{title:28}", *(f"{wall:8.0f} {cpu:8.0f}" for wall, cpu in cells), f"{cells[-1][1] / cells[0][1]:7.1f}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--hosts", type=lambda text: [int(word) for word in text.split(",")], default=[2000, 20000], metavar="N,N")
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--only", type=lambda text: text.split(","), default=PARTS, metavar="PART,...")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "dev", help="folder with pxed and pxectl")
    options = parser.parse_args()
    if unknown := set(options.only) - set(PARTS):
        parser.error(f"there is no part {min(unknown)}; see --help")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    benches = []
    try:
        for hosts in options.hosts:
            with Lab("pxbchanges", nodes=options.nodes, build=options.build.resolve(), in_memory=True) as lab:
                benches.append(Bench(lab, hosts))
                benches[-1].run(options.only, options.rounds)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    print_table(benches)
    return 0


if __name__ == "__main__":
    sys.exit(main())
