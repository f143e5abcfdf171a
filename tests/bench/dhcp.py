"""DHCP beside Kea: three pxed nodes and Kea's HA pair on two segments of one kind, measured in turns by the same clients.

usage: sudo /usr/bin/python3 tests/bench/dhcp.py [--rounds 5] [--seconds 3] [--only ours,kea,limit] [--what new-50,...] [--ipv6] [--build DIR]
                                                 [--beside DIR]

Clients are tests/storm/load.c: so many under way at once, and when one has its lease the next one begins. With four cores or more, each
server has one of its own, and the clients have the rest; otherwise all share them.
Kea acknowledges from memory (its lease file is written, not synced); ours are on the disks of a majority. What is
measured, each time with clients that nobody has seen:

  new-50, new-250        50 and 250 in flight; without ARP probes and the limit on unknown clients (Kea has neither)
  default-50, default-250  the same with the settings that a cluster has
  reused-50              as new-50, in a pool of 65 000 addresses that other clients have all leased before; not for Kea or IPv6
  renew-50               leases that run, renewed through the log
  storm                  2 000 clients within one second

In the following cases, 5 000 known machines return after a power cut. Each begins with a DISCOVER, and must get its previous address. IPv4 only.

  running-50, running-250  their leases still run, but are past the first quarter, so that each needs a commit; default settings
  ended-50, ended-250      their leases have ended; without ARP probes
  ended-storm              the same with default settings, within one second. Each machine waits 200 ms for the probe of its address

--ipv6: the same for DHCPv6, beside Kea's DHCPv6 pair. Each client has its own MAC address and DUID, and uses all four messages. They share one
link-local address, because the kernel's neighbour table would otherwise limit the servers. Our subnet has derived addresses, Kea's has a
pool. After each measurement of new leases, every server must have every lease that a client got, and the addresses must be distinct.

--only limit (IPv4): what this machine allows at all. tests/storm/bare.c answers with the next address, whoever asks: from memory, and once the lease
is on the disks of two of three, by the means that nodes have (LMDB, and ZeroMQ with CURVE); where addresses are probed, also with
two ARP probes for each lease.

It prints medians of all rounds, some with ranges: leases a second, what a client waited (median and 99th percentile), how many had to ask again
or got none, and the processor time that a lease costs the busiest server and each server. The busiest one limits the rate where each server
has its own host.

--beside DIR: also measures the pxed and pxectl of that build, such as an earlier release, in turns with the others.
Build with -DCMAKE_BUILD_TYPE=Release and name the folder by --build.
"""

import argparse
import csv
import json
import os
import signal
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))

from lab import PREFIX6, Lab, LabError, cpu_seconds, remove, run, wait_for  # noqa: E402
from spread import spread  # noqa: E402

HOOKS = "/usr/lib/x86_64-linux-gnu/kea/hooks"
RENEW_LEASE_S = 24  # a renewal within the first quarter needs no log
RENEW_CLIENTS = 4000
STORM_CLIENTS = 2000
REUSED_POOL, REUSED_CLIENTS = "10.72.0.1-10.72.255.254", 65024
RETURNING_CLIENTS = 5000
RETURNING = ("running", "ended")
OUTAGE_S = 26  # enough for the shortest lease, the shortest MCLT and the rest time of its address
LEASE_BEFORE_S = {"running": 4 * OUTAGE_S, "ended": 10}
SERVERS_MAX = 3
CORES = sorted(os.sched_getaffinity(0))
POOL = "10.64.0.1-10.71.255.254"
SUBNET6 = f"{PREFIX6}/64"
KEA_POOL6 = f"{PREFIX6}1:0:0-{PREFIX6}1:ffff:ffff"
CLIENTS_IP6 = "fe80::4c"  # STORM_LINK_IP6

DEFAULTS = ["probe=default", "unknown-per-s=none"]
UNLIMITED = ["probe=no", "unknown-per-s=100000"]
# A lease does not end before its offer and its MCLT have.
SHORT_TIMES, USUAL_TIMES = ["mclt=10s", "offer=10s"], ["mclt=10m", "offer=60s"]

# what: (arguments of pxe_load, settings of our cluster)
WHAT: dict[str, tuple[list[str], list[str]]] = {
    "new-50": (["--in-flight", "50"], UNLIMITED),
    "new-250": (["--in-flight", "250"], UNLIMITED),
    "default-50": (["--in-flight", "50"], DEFAULTS),
    "default-250": (["--in-flight", "250"], DEFAULTS),
    "renew-50": (["--in-flight", "50", "--clients", str(RENEW_CLIENTS), "--renew-after", str(RENEW_LEASE_S // 4 + 2)], UNLIMITED),
    "storm": (["--clients", str(STORM_CLIENTS), "--within", "1000"], DEFAULTS),
    "running-50": (["--in-flight", "50"], DEFAULTS),
    "running-250": (["--in-flight", "250"], DEFAULTS),
    "ended-50": (["--in-flight", "50"], UNLIMITED),
    "ended-250": (["--in-flight", "250"], UNLIMITED),
    "ended-storm": (["--within", "1000"], DEFAULTS),
    "reused-50": (["--in-flight", "50"], UNLIMITED),  # the last, because it moves the pool
}


class Servers:
    """A segment with its servers and a place for clients."""

    title = ""
    in_memory = False

    def __init__(self, name: str, nodes: int, build: str | None, ipv6: bool = False) -> None:
        self.lab = Lab(name, nodes=nodes, build=build, in_memory=self.in_memory)
        self.lab.up()
        for node in self.lab.nodes:
            node.exec("ip", "-4", "addr", "flush", "dev", "eth0")
            node.exec("ip", "addr", "add", f"{node.ip}/12", "dev", "eth0")
        self.client = self.lab.client("load", "52:54:00:7e:00:01")
        self.next_client = 0
        self.first_returning: dict[str, int] = {}
        self.first_expiry: dict[str, float] = {}
        self.power_returns_at = 0.0
        self.ipv6 = ipv6
        for node in self.lab.nodes if ipv6 else ():
            node.exec("ip", "addr", "add", f"{node.ip6}/64", "dev", "eth0", "nodad")
            node.exec("ip", "neigh", "add", CLIENTS_IP6, "lladdr", self.client.mac, "dev", "eth0", "nud", "permanent")
            wait_for("a link-local address", lambda n=node: "fe80" in n.exec("ip", "-6", "addr", "show", "dev", "eth0", "-tentative").stdout)

    def takes(self, what: str) -> bool:
        return not what.startswith("reused") and not (self.ipv6 and what.startswith(RETURNING))

    def prepare(self, settings: list[str], lease_s: int = 3600) -> None:
        """Before a measurement."""

    def pids(self) -> list[int]:
        raise NotImplementedError

    def leases6(self) -> list[dict[str, str]]:
        """For each server, the MAC address of each leased IPv6 address."""
        raise NotImplementedError

    def check(self, file: Path, acked: int) -> None:
        """Compares what the clients got with what the servers have."""
        got = {ip: mac for mac, ip in map(str.split, file.read_text(encoding="ascii").splitlines())}
        if acked == 0 or len(got) != acked:
            raise LabError(f"{self.title}: {acked} clients got {len(got)} distinct addresses")
        for node, kept in zip(self.lab.nodes, self.leases6()):
            lost = [ip for ip, mac in got.items() if kept.get(ip) != mac]
            if lost:
                raise LabError(f"{self.title}: {node.name} lacks {len(lost)} of {acked} leases, such as that of {lost[0]}")

    def pin(self) -> None:
        """Gives each server a core of its own, and the clients the rest."""
        for core, pid in zip(CORES, self.pids()):
            run("taskset", "--all-tasks", "--cpu-list", "--pid", core, pid)
        os.sched_setaffinity(0, CORES[SERVERS_MAX:])

    def run_clients(self, first: int, seconds: int, *arguments: object) -> dict[str, Any]:
        done = self.client.run(self.lab.bin / "tests" / "storm" / "pxe_load", "--interface", "eth0", "--seconds", seconds, "--first", first,
                               *arguments, timeout=seconds + 120)
        row: dict[str, Any] = json.loads(done.stdout)
        return row

    def new_clients(self) -> int:
        """Returns the first number of a range of clients that no server has seen."""
        self.next_client += 1000000
        return self.next_client - 1000000

    def cut_power(self, whats: list[str]) -> None:
        """Gives the machines of these cases their leases. They all share one outage."""
        for what in filter(self.takes, whats):
            lease_s = LEASE_BEFORE_S[what.partition("-")[0]]
            self.prepare(UNLIMITED + SHORT_TIMES, lease_s)
            self.first_returning[what] = self.new_clients()
            self.first_expiry[what] = time.monotonic() + lease_s
            self.run_clients(self.first_returning[what], 60, "--clients", RETURNING_CLIENTS, "--lease", lease_s, "--leases", self.client.dir / what)
            self.power_returns_at = time.monotonic() + OUTAGE_S
        self.prepare(USUAL_TIMES)

    def measure(self, what: str, seconds: int) -> dict[str, Any]:
        arguments, settings = WHAT[what]
        self.prepare(settings, RENEW_LEASE_S if what.startswith("renew") else 3600)
        file = self.client.dir / "leases"
        returns = what.startswith(RETURNING)
        if returns:
            time.sleep(max(0, self.power_returns_at - time.monotonic()))
            arguments, seconds = [*arguments, "--clients", str(RETURNING_CLIENTS), "--leases", str(file)], 60
        if self.ipv6:
            arguments = [*arguments, "--ipv6", "--leases", str(file)]
        before = {pid: cpu_seconds(pid) for pid in self.pids()}
        row = self.run_clients(self.first_returning[what] if returns else self.new_clients(), seconds, *arguments)
        count = max(row["acked"], 1) * (2 if what.startswith("renew") else 1)
        row["cpu_us"] = [(cpu_seconds(pid) - then) * 1e6 / count for pid, then in before.items()]
        if self.ipv6 and not what.startswith("renew"):
            self.check(file, row["acked"])
        if what.startswith("running") and time.monotonic() > self.first_expiry[what]:
            raise LabError(f"{self.title}: the leases of {what} expired before the machines had returned; measure fewer cases at once")
        if returns and file.read_bytes() != (self.client.dir / what).read_bytes():
            raise LabError(f"{self.title}: in {what}, not every machine got its previous address: {row}")
        return row


class Ours(Servers):
    title = "pxecluster, 3 nodes"
    leases_to_keep = 0  # when the short ones have ended

    def __init__(self, build: str | None, name: str = "pxbench", pool: str = POOL, ipv6: bool = False, nodes: int = 3,
                 programs: Path | None = None) -> None:
        """programs: the nodes run this build instead."""
        super().__init__(name, nodes, build, ipv6)
        if programs:
            self.title = f"pxecluster {programs.name}"
            for node in self.lab.nodes:
                node.bin = programs
        self.lab.form()
        first = self.lab.nodes[0]
        first.pxectl("subnet", "add", "big", SUBNET6 if ipv6 else "10.64.0.0/12", "--lease", "1h")
        if not ipv6:
            first.pxectl("pool", "add", "big", "--subnet", "big", "--range", pool)

    def prepare(self, settings: list[str], lease_s: int = 3600) -> None:
        first = self.lab.nodes[0]
        first.pxectl("cluster", "set", *settings)
        first.pxectl("subnet", "set", "big", "--lease", f"{lease_s}s")
        self.lab.wait_equal()

    def pids(self) -> list[int]:
        leader = self.lab.leader()
        return [node.process.pid for node in sorted(self.lab.nodes, key=lambda node: node is not leader)]

    def leases6(self) -> list[dict[str, str]]:
        self.lab.wait_equal()
        return [{lease["ip"]: lease["mac"] for lease in node.json("--node", node.name, "lease", "list")["leases"] if lease["state"] == "LEASE_BOUND"}
                for node in self.lab.nodes]

    def takes(self, what: str) -> bool:
        return not (self.ipv6 and what.startswith(("reused", *RETURNING)))

    def count_leases(self) -> int:
        return int(self.lab.nodes[0].status()["leases"])

    def cut_power(self, whats: list[str]) -> None:
        running = sum(what.startswith("running") for what in whats)
        self.leases_to_keep = self.count_leases() + running * RETURNING_CLIENTS
        super().cut_power(whats)

    def use_whole_pool(self) -> None:
        """Moves the pool, and lets clients lease each of its addresses for some seconds."""
        self.lab.nodes[0].pxectl("pool", "set", "big", "--range", REUSED_POOL)
        self.leases_to_keep = self.count_leases()
        self.prepare(UNLIMITED + SHORT_TIMES, 10)
        self.run_clients(self.new_clients(), 30, "--in-flight", 250, "--clients", REUSED_CLIENTS)
        self.prepare(USUAL_TIMES)

    def measure(self, what: str, seconds: int) -> dict[str, Any]:
        if what.startswith(("ended", "reused")):
            # The leader retires expired leases gradually. Until then, their addresses are neither free nor probed.
            wait_for("the leases to end", lambda: self.count_leases() <= self.leases_to_keep, every=1)
            self.leases_to_keep += RETURNING_CLIENTS
        if what.startswith("reused"):
            time.sleep(5)  # the fallback pools are filled again
        return super().measure(what, seconds)


class Kea(Servers):
    title = "Kea HA, 2 servers"

    def __init__(self, build: str | None, pool: str = POOL, ipv6: bool = False) -> None:
        super().__init__("pxbkea", 2, build, ipv6)
        self.program = "kea-dhcp6" if ipv6 else "kea-dhcp4"
        self.pool = pool
        self.servers = [self.start(node) for node in self.lab.nodes]

        def ready() -> bool:
            logs = [(n.dir / "kea.log").read_text() if (n.dir / "kea.log").exists() else "" for n in self.lab.nodes]
            return all("to HOT-STANDBY" in log for log in logs)
        try:
            wait_for("both Kea servers in HOT-STANDBY", ready, every=0.5)
        except LabError as error:
            said = "\n".join((n.dir / "kea.out").read_text()[-1500:] for n in self.lab.nodes)
            raise LabError(f"{error}\n{said}") from None

    def start(self, node: Any) -> subprocess.Popen[bytes]:
        conf = node.dir / "kea.json"
        conf.write_text(json.dumps(self.conf(node, 2)))
        state = node.dir / "kea-state"
        state.mkdir()
        private = ("mount --make-rprivate /; mount -t tmpfs tmpfs /run; mkdir -p /run/kea /run/lock/kea; "
                   "mkdir -p /var/lib/kea; mount --bind \"$1\" /var/lib/kea; shift; exec \"$@\"")
        environment = dict(os.environ, KEA_LOCKFILE_DIR="none", KEA_PIDFILE_DIR=str(node.dir))
        with open(node.dir / "kea.out", "wb") as out:
            return subprocess.Popen(["ip", "netns", "exec", node.ns, "unshare", "-m", "sh", "-c", private, "sh", str(state),
                                     self.program, "-c", str(conf)], stdout=out, stderr=subprocess.STDOUT, env=environment,
                                    start_new_session=True)

    def conf(self, node: Any, threads: int) -> dict[str, Any]:
        servers = [{"name": peer.name, "url": f"http://{peer.ip}:8080/", "role": role, "auto-failover": True}
                   for peer, role in zip(self.lab.nodes, ("primary", "standby"))]
        relationship = {"this-server-name": node.name, "mode": "hot-standby", "peers": servers,
                        "multi-threading": {"enable-multi-threading": True, "http-dedicated-listener": True,
                                            "http-listener-threads": threads, "http-client-threads": threads}}
        version, subnet, pool = (6, SUBNET6, KEA_POOL6) if self.ipv6 else (4, "10.64.0.0/12", self.pool)
        return {f"Dhcp{version}": {
            "interfaces-config": {"interfaces": ["eth0"]},
            "lease-database": {"type": "memfile", "persist": True, "name": "/var/lib/kea/leases.csv", "lfc-interval": 0},
            "multi-threading": {"enable-multi-threading": True, "thread-pool-size": threads, "packet-queue-size": 64},
            "hooks-libraries": [{"library": f"{HOOKS}/libdhcp_lease_cmds.so"},
                                {"library": f"{HOOKS}/libdhcp_ha.so", "parameters": {"high-availability": [relationship]}}],
            "valid-lifetime": 3600, "min-valid-lifetime": 10, "max-valid-lifetime": 3600,
            **({"preferred-lifetime": 3600} if self.ipv6 else {}),
            f"subnet{version}": [{"id": 1, "subnet": subnet, "interface": "eth0", "pools": [{"pool": pool}]}],
            # The HA library logs its state changes, for which the start waits, and nothing per lease.
            "loggers": [{"name": name, "severity": severity, "output_options": [{"output": str(node.dir / "kea.log")}]}
                        for name, severity in ((self.program, "WARN"), (f"{self.program}.ha-hooks", "INFO"))]}}

    def leases6(self) -> list[dict[str, str]]:
        files = [(node.dir / "kea-state" / "leases.csv").read_text().splitlines() for node in self.lab.nodes]
        return [{row["address"]: row["duid"][-17:] for row in csv.DictReader(lines) if row["duid"]} for lines in files]

    def pids(self) -> list[int]:
        return [server.pid for server in self.servers]


class Bare(Servers):
    """Programs that do the least that servers can do."""

    def __init__(self, build: str | None, name: str, title: str, stores: bool, probes: bool = False) -> None:
        super().__init__(name, 3, build)
        self.title = title
        self.probes = probes
        first, *others = self.lab.nodes
        peers = [word for node in others for word in ("--peer", node.ip)]
        for node in self.lab.nodes:
            (node.dir / "leases").mkdir()
        self.servers = [self.start(node, "--store", str(node.dir / "leases")) for node in others]
        duties = (["--store", str(first.dir / "leases")] if stores else []) + (["--probe"] if probes else [])
        self.servers.insert(0, self.start(first, *duties, *peers))

    def takes(self, what: str) -> bool:
        return not what.startswith(("renew", "reused", *RETURNING)) and (not self.probes or WHAT[what][1] is DEFAULTS)

    def start(self, node: Any, *arguments: str) -> subprocess.Popen[bytes]:
        return subprocess.Popen(["ip", "netns", "exec", node.ns, self.lab.bin / "tests" / "storm" / "pxe_bare", "--interface", "eth0",
                                 "--address", node.ip, *arguments])

    def pids(self) -> list[int]:
        return [server.pid for server in self.servers]


def median(rows: list[dict[str, Any]], key: str) -> float:
    return statistics.median(row[key] for row in rows)


def show(found: dict[tuple[str, str], list[dict[str, Any]]], whats: list[str]) -> None:
    print(f"\n{'':<14}{'':<22}{'leases/s':>24}{'p50 ms':>8}{'p99 ms':>20}{'worst':>8}{'again':>7}{'none':>6}"
          f"{'µs a lease: busiest':>24}   each server")
    for what in whats:
        kinds = [kind for measured, kind in found if measured == what]
        for kind in kinds:
            rows = found[what, kind]
            cpu = " ".join(f"{statistics.median(each):.0f}" for each in zip(*(row["cpu_us"] for row in rows)))
            print(f"{what:<14}{kind:<22}{spread(row['per_s'] for row in rows):>24}{median(rows, 'p50_ms'):>8.1f}"
                  f"{spread(row['p99_ms'] for row in rows):>20}"
                  f"{median(rows, 'worst_ms'):>8.0f}{median(rows, 'repeated'):>7.0f}{median(rows, 'failed'):>6.0f}"
                  f"{spread(max(row['cpu_us']) for row in rows):>24}   {cpu}")
        for kind in kinds[1:]:
            times = median(found[what, kinds[0]], "per_s") / max(median(found[what, kind], "per_s"), 1)
            print(f"{'':<14}{times:.2f} times {kind}")
    print("Each server had its own core." if len(CORES) > SERVERS_MAX else f"Servers and clients shared {len(CORES)} cores.")
    sys.stdout.flush()


def open_servers(options: argparse.Namespace) -> list[Servers]:
    servers: list[Servers] = []
    if "ours" in options.only:
        servers.append(Ours(options.build, ipv6=options.ipv6))
    if options.beside:
        servers.append(Ours(options.build, "pxbother", ipv6=options.ipv6, programs=options.beside.resolve()))
    if "kea" in options.only:
        servers.append(Kea(options.build, ipv6=options.ipv6))
    if "limit" in options.only:
        servers.append(Bare(options.build, "pxbmem", "limit: only answers", stores=False))
        servers.append(Bare(options.build, "pxbdsk", "limit: two disks", stores=True))
        servers.append(Bare(options.build, "pxbarp", "limit: disks, probes", stores=True, probes=True))
    return servers


def close_servers() -> None:
    for name in ("pxbench", "pxbother", "pxbkea", "pxbmem", "pxbdsk", "pxbarp"):
        remove(name)


def bench(options: argparse.Namespace) -> None:
    whats = options.what.split(",")
    returning = [what for what in whats if what.startswith(RETURNING)]
    found: dict[tuple[str, str], list[dict[str, Any]]] = {}
    for number in range(options.rounds):
        servers = open_servers(options)  # new ones: a round makes 100 000 leases
        for each in servers if len(CORES) > SERVERS_MAX else ():
            each.pin()
        for what in whats:
            for each in servers if returning and what == returning[0] else ():
                each.cut_power(returning)
            for each in servers:
                if isinstance(each, Ours) and what.startswith("reused") and each.takes(what):
                    each.use_whole_pool()
            # The order alternates, because the server that is measured first gets a rate that is some percent lower.
            for each in (each for each in servers[::-1 if number % 2 else 1] if each.takes(what)):
                row = each.measure(what, options.seconds)
                found.setdefault((what, each.title), []).append(row)
                print(f"round {number + 1} {what:<12} {each.title:<20} {row}", file=sys.stderr, flush=True)
                time.sleep(0.5)
        close_servers()
        os.sched_setaffinity(0, CORES)
    show(found, whats)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=3)
    parser.add_argument("--what", default=",".join(WHAT), help="of " + ", ".join(WHAT))
    parser.add_argument("--only", default="ours,kea", help="of ours, kea, limit")
    parser.add_argument("--ipv6", action="store_true", help="measure DHCPv6")
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    parser.add_argument("--beside", type=Path, help="folder with another pxed and pxectl")
    options = parser.parse_args()
    if options.ipv6 and "limit" in options.only:
        parser.error("--only limit is for IPv4")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        bench(options)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        close_servers()
    return 0


if __name__ == "__main__":
    sys.exit(main())
