#!/usr/bin/python3
"""The longest event-loop iteration of three nodes during a rollout to 10 000 scripted hosts.

usage: sudo /usr/bin/python3 tests/bench/rollout.py [--hosts 10000] [--build DIR]

Each host has a reserved address, a BMC and four disks. The profile is Debian's recipe with a disk rule. The machines
(scripted.py) lease an address, fetch their script and answers, ask for a permit, report, and report their first boot as the installed system.
They download no kernel, which the event loop does not serve. A follower polls the HTTP API of one node.
Only the first 40 BMCs have a login, so the dry run lists a problem for each other host. Once the logins are stored, the BMCs refuse connections.

For each phase it prints the duration, and the CPU time of the longest iteration of each node (tests/lab/programs/loop_cpu.c), the leader first.
The exit code is 1 if an iteration took over 20 ms in a phase of a rollout. The phases in parentheses prepare or follow one.
"""

import argparse
import contextlib
import ctypes
import http.client
import json
import os
import re
import signal
import ssl
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "bench"), str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import search_path  # noqa: E402, F401
import scripted  # noqa: E402
from controllers import Redfish  # noqa: E402
from dhcp import Ours  # noqa: E402
from disk_images import push_placeholder_agent  # noqa: E402
from lab import PATIENCE, LabError, remove, run, wait_for  # noqa: E402
from ssh_keys import KEY  # noqa: E402
from test_answers import make_medium  # noqa: E402

LAB = "pxbroll"
BATCH = 250
LIMIT_MS = 20
BMCS = "10.74.0.0/16"
LOGINS = 40  # more than a node uses at a time


class Controllers(Redfish):
    """One controller that has all addresses of BMCS."""

    def start(self) -> None:
        run("ip", "-n", self.ns, "route", "add", "local", BMCS, "dev", "lo")
        self.ip = "0.0.0.0"
        super().start()


class Api:
    def __init__(self, address: str, ca: str, token: str) -> None:
        self.address, self.token = address, token
        self.context = ssl.create_default_context(cadata=ca)

    def call(self, path: str, body: dict[str, Any] | None = None) -> Any:
        with contextlib.closing(http.client.HTTPSConnection(self.address, 7443, timeout=PATIENCE, context=self.context)) as connection:
            connection.request("GET" if body is None else "POST", f"/api/v1{path}", json.dumps(body) if body else None,
                               {"Authorization": f"Bearer {self.token}"})
            response = connection.getresponse()
            text = response.read()
        if response.status >= 300:
            raise LabError(f"{path}: {response.status} {text.decode()}")
        return json.loads(text)

    def table(self, number: int, since_ms: int = 0) -> Any:
        """The first reply, with the hosts of all."""
        table = page = self.call(f"/rollouts/{number}?since_ms={since_ms}")
        while page["next"]:
            page = self.call(f"/rollouts/{number}?since_ms={since_ms}&first={page['next']}")
            table["hosts"] += page["hosts"]
        return table


class Follower(threading.Thread):
    """Reads the changes of a rollout five times a second."""

    def __init__(self, api: Api, number: int) -> None:
        super().__init__(daemon=True)
        self.api, self.number = api, number
        self.rollout: dict[str, Any] = {"state": "ROLLOUT_RUNNING", "batches": 0}
        self.start()

    def run(self) -> None:
        since_ms = 0
        while self.rollout["state"] == "ROLLOUT_RUNNING":
            table = self.api.table(self.number, since_ms)
            self.rollout, since_ms = table["rollouts"][0], table["stamp_ms"]
            time.sleep(0.2)

    def wait(self, key: str, value: Any) -> None:
        wait_for(f"{key} to be {value}", lambda: not self.is_alive() or self.rollout.get(key) == value, every=0.02)
        expect(f"{key} of {self.rollout}", self.rollout.get(key), value)


def expect(what: str, found: Any, expected: Any) -> None:
    if found != expected:
        raise LabError(f"{what}: {found} instead of {expected}")


def enter(namespace: str) -> None:
    """This thread, and those that it starts."""
    with open(f"/run/netns/{namespace}", "rb") as file:
        expect("setns()", ctypes.CDLL(None).setns(file.fileno(), 0), 0)


class Bench:
    def __init__(self, build: Path, count: int) -> None:
        os.environ["LD_PRELOAD"] = str(build / "tests" / "loop_cpu.so")
        ours = Ours(str(build), LAB)
        del os.environ["LD_PRELOAD"]
        self.lab, self.node = ours.lab, ours.lab.nodes[0]
        self.names = [scripted.name_of(number) for number in range(count)]
        self.longest_ms = 0.0
        self.node.pxectl("cluster", "set", "api=on")
        push_placeholder_agent(self.node, self.lab.dir / "agent")
        self.node.pxectl("profile", "add", "inspect", "--image", "agent", "--kernel", "vmlinuz", "--ends", "inventory")
        self.node.pxectl("image", "push", "debian", make_medium("debian", self.lab.dir / "debian"))
        self.node.pxectl("profile", "add-os", "debian", "--image", "debian", "--var", f"ssh_key={KEY}", "--var", "disk=size=..1TB")
        self.api = Api(self.lab.nodes[1].ip, self.node.pxectl("cluster", "ca").stdout,
                       self.node.pxectl("key", "add", "bench", "--role", "operator").stdout.split()[0])
        run("ip", "-n", ours.client.ns, "addr", "add", f"{scripted.IP}/12", "dev", "eth0")
        enter(ours.client.ns)
        self.machines = scripted.Machines([node.ip for node in self.lab.nodes])

    @contextlib.contextmanager
    def phase(self, title: str) -> Iterator[None]:
        began = time.monotonic()
        try:
            yield
        finally:
            for node in self.lab.nodes:
                if not node.alive():
                    raise LabError(f"{node.name} has ended with exit code {node.process.returncode}:\n{node.tail()}")
        seconds = time.monotonic() - began
        self.lab.wait_equal()
        leader, longest = self.lab.leader(), []
        for node in sorted(self.lab.nodes, key=lambda node: node is not leader):
            iterations = re.findall(r"^loop_cpu (\d+) (\d+)$", node.logged(), re.M)
            if not iterations:
                raise LabError("no iteration was measured: build the target loop_cpu")
            longest.append(max((int(cpu_us) / 1000 for end_us, cpu_us in iterations if int(end_us) >= began * 1e6), default=0))
        if not title.startswith("("):
            self.longest_ms = max(self.longest_ms, *longest)
        print(f"{title:44}{seconds:7.1f} s", *(f"{ms:7.1f} ms" for ms in longest), flush=True)

    def import_hosts(self) -> None:
        hosts = [{"name": name, "mac": scripted.mac_of(number), "ip": scripted.ip_of(number), "boot": "local", "groups": ["rack"],
                  "bmc": f"redfish://{scripted.ip_of(number).replace('10.64.', '10.74.')}"} for number, name in enumerate(self.names)]
        file = self.lab.dir / "site.json"
        file.write_text(json.dumps({"version": 1, "name": "site", "groups": [{"name": "rack"}], "hosts": hosts}), encoding="utf-8")
        with self.phase("(apply the hosts)"):
            self.node.pxectl("apply", "-f", file, timeout=600)
        controllers = Controllers(self.lab, "bmc", 20)
        with self.phase("(store the BMC logins)"):
            for first in range(0, LOGINS, 4):  # the controller accepts few connections at a time
                self.node.pxectl("host", "power", "login", *self.names[first:first + 4], "--user", "admin", "--password-file", "-", input="s3cret\n")
        controllers.stop()

    def start(self, names: list[str], profile: str, **options: Any) -> int:
        return int(self.api.call("/rollouts", {"hosts": names, "options": {"profile": profile, "batch": BATCH, **options}})["rollout"]["number"])

    def run_batches(self, number: int, step: Callable[[Sequence[int]], None], first_batch: int = 1) -> None:
        follower = Follower(self.api, number)
        for batch, first in enumerate(range(0, len(self.names), BATCH), first_batch):
            follower.wait("batches", batch)
            step(range(len(self.names))[first:first + BATCH])
        follower.wait("state", "ROLLOUT_DONE")

    def inspect(self) -> None:
        with self.phase("inspect all hosts in a rollout"):
            self.run_batches(self.start(self.names, "inspect"), self.machines.inspect)

    def check(self) -> None:
        with self.phase("dry run by the API, with the BMCs"):
            plan = self.api.call("/rollouts", {"hosts": self.names, "dry_run": True,
                                               "options": {"profile": "debian", "power_cycle": True, "until_booted": True}})
        expect("problems", [host["host"] for host in plan["hosts"] if host["text"]], self.names[LOGINS:])
        expect("disks", [host["disk"]["name"] for host in plan["hosts"]], ["sda"] * len(self.names))
        with self.phase("dry run by pxectl"):
            table = self.node.pxectl("boot", "once", "@rack", "debian", "--until", "booted", "--dry-run").stdout
        expect("disks in the table", table.count(" sda "), len(self.names))

    def fail_to_switch(self) -> None:
        with self.phase("start, and pause when power control fails"):
            number = self.start(self.names[:LOGINS], "debian", power_cycle=True, max_failures=LOGINS // 2)
            Follower(self.api, number).wait("stop", "ROLLOUT_STOP_FAILURES")
            self.api.call(f"/rollouts/{number}/cancel", {})

    def install(self) -> None:
        with self.phase("start by pxectl"):
            self.node.pxectl("boot", "once", "@rack", "debian", "--until", "booted", "--batch", BATCH, "--max-failures", 1, "--detach", "--yes")
        number = self.api.call("/rollouts?consistent=true")["rollouts"][-1]["number"]
        with self.phase("a failure disarms the first batch"):
            follower = Follower(self.api, number)
            follower.wait("batches", 1)
            self.machines.boot(range(BATCH))
            self.machines.report(0, "failed")
            follower.wait("stop", "ROLLOUT_STOP_FAILURES")
            expect("waiting hosts", follower.rollout["waiting"], len(self.names) - 1)
        with self.phase("resume, and install all batches"):
            self.api.call(f"/rollouts/{number}/retry-failed", {})
            self.run_batches(number, self.machines.install, first_batch=2)
        with self.phase("final table by the API"):
            hosts = self.api.table(number)["hosts"]
        expect("installed hosts", sum(host["state"] == "ROLLOUT_HOST_DONE" and len(host["boot"]["erasures"]) == 1 for host in hosts), len(self.names))
        with self.phase("final table by pxectl"):
            table = self.node.pxectl("rollout", "show", number).stdout
        expect("disks in the table", table.count(" sda "), len(self.names))

    def list_all(self) -> None:
        for kind in ("host", "machine"):
            with self.phase(f"(pxectl {kind} list)"):
                self.node.pxectl(kind, "list")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--hosts", type=int, default=10000, help=f"at least {BATCH}")
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "dev", help="folder with pxed, pxectl and the tests' programs")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        bench = Bench(options.build.resolve(), max(options.hosts, BATCH))
        for step in (bench.import_hosts, bench.inspect, bench.check, bench.fail_to_switch, bench.install, bench.list_all):
            step()
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(LAB)
    print(f"longest iteration in a rollout: {bench.longest_ms:.1f} ms")
    return int(bench.longest_ms > LIMIT_MS)


if __name__ == "__main__":
    sys.exit(main())
