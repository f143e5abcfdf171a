"""A node is half alive: its disk stalls, its event loop is held, or its links fail in part [P11].

With pytest's option -s, each cell of the table prints its figures."""

import contextlib
import itertools
import re
import signal
import socket
import time
from pathlib import Path
from typing import NamedTuple

import half_alive
import pytest
from conftest import GUEST, faults
from half_alive import OUT_OF_SERVICE_S, REPORTED_S, frozen_disk, health, print_figure
from matrix import jobs
from matrix.leases import open_socket
from rawclient import RawClient
from test_service import spread

from lab import wait_for, wait_without

IDLE_S = 12
IDLE_WAKEUPS_PER_S = 90  # a single timer of 10 ms exceeds this
STAGGER_S = 1  # between the returns of two disks; a node ends its fault 3 s after its disk has returned


class Fault(NamedTuple):
    make: object
    cause: str  # in the output of health; NODE is the node's name
    min_nodes: int = 1
    withdraws: bool = True  # the node loses its service addresses
    serves_alone: bool = False  # a machine boots from it if it is the only node


FAULTS = {
    "frozen": Fault(frozen_disk, "NODE is stalled: writes to its disk"),
    "slow": Fault(half_alive.slow_syncs, "NODE is stalled: writes to its disk", serves_alone=True),
    "reads": Fault(half_alive.hung_reads, "NODE is stalled: reads of image files hang"),
    "errors": Fault(half_alive.failed_reads, "NODE is stalled: reads of image files fail"),
    "held": Fault(half_alive.held_loop, "NODE is down.*its pxed is hung"),
    "descriptors": Fault(half_alive.no_descriptors, "NODE is stalled: pxed has run out of file descriptors"),
    "oneway": Fault(half_alive.one_way_link, "(NODE.*receives nothing|receives nothing from NODE)", 2, withdraws=False),
    "broken": Fault(half_alive.broken_link, "(NODE.*receives nothing|receives nothing from NODE)", 2, withdraws=False),
    "loss": Fault(half_alive.lossy_port, "NODE .*packets are lost", 2, withdraws=False),
}
# Where no third node can tell what it sees.
CAUSES = {(1, "held"): "answer", (2, "oneway"): "NODE is down", (2, "broken"): "NODE is down"}
IN_FULL = {(3, "leader", "frozen"), (3, "follower", "reads"), (3, "follower", "held"), (3, "leader", "descriptors"), (3, "leader", "broken"),
           (3, "follower", "loss"), (2, "leader", "slow"), (2, "leader", "oneway"), (1, "leader", "slow")}
CELLS = [pytest.param(nodes, role, name, id=f"{nodes}-{role}-{name}",
                      marks=pytest.mark.full if (nodes, role, name) in IN_FULL else pytest.mark.release)
         for nodes in (1, 2, 3) for role in ("leader", "follower")[:nodes] for name, fault in FAULTS.items() if nodes >= fault.min_nodes]


class Clusters(contextlib.ExitStack):
    """The tests share a cluster until its size changes or one of them fails."""

    site = None
    macs = (f"52:54:00:7f:00:{number:02x}" for number in itertools.count(1))

    @contextlib.contextmanager
    def of(self, nodes):
        site, self.site = self.site, None
        if site is None or len(site.lab.nodes) != nodes:
            self.close()
            site = self.enter_context(half_alive.cluster(nodes))
            site.workplace.pxectl("image", "add-loaders", "ipxe")
            jobs.add_kernel_profile(site, "system")
            site.workplace.pxectl("subnet", "set", "lab", "--profile", "system")
            site.raw = self.enter_context(contextlib.closing(RawClient(site.lab.client("raw", next(self.macs)))))
        site.lab.wait_healthy()
        yield site
        site.lab.wait_healthy()
        site.lab.wait_equal()
        assert not [text for node in site.lab.nodes for text in faults(node)]
        self.site = site

    def lease(self, site):
        """A new machine's lease."""
        mac = next(self.macs)

        def attempt():
            offer = site.raw.discover(mac=mac, wait=0.5)
            ack = offer and site.raw.request(tries=5, mac=mac, requested=offer["ip"], server=offer["server"])
            return ack and ack["type"] == "ack" and ack
        return wait_for("a lease", attempt)


@pytest.fixture(scope="module")
def clusters():
    with Clusters() as made:
        yield made


def pick(lab, role):
    leader = lab.leader()
    return leader if role == "leader" else next(node for node in lab.nodes if node is not leader)


def owned(site, node):
    addresses = node.exec("ip", "-o", "addr").stdout
    return {ip for ip in site.services if f" {ip}/" in addresses}


def is_replaced(site, node):
    return not owned(site, node) and set(site.services) == set().union(*(owned(site, other) for other in site.lab.nodes))


def seconds_until(began, conditions):
    """Polls all the conditions; returns for each when it was first seen to hold."""
    seen = {}

    def all_hold():
        seen.update({name: time.monotonic() - began for name, holds in conditions.items() if name not in seen and holds()})
        return len(seen) == len(conditions)
    wait_for(" and ".join(conditions), all_hold, every=0.3)
    return seen


@pytest.mark.promise("P11")
def test_a_pair_survives_a_frozen_disk(clusters):
    with clusters.of(2) as site:
        victim, survivor = pick(site.lab, "follower"), pick(site.lab, "leader")
        wait_for("the fallback pools", lambda: all(row["reserve_held"] for row in survivor.status()["nodes"]))
        with frozen_disk(victim):
            ack = clusters.lease(site)
            for asked in (survivor, victim):
                assert any(f"node {victim.name} is stalled" in reason for reason in health(asked, "60s"))
        wait_for("the lease to reach the disk that was frozen", lambda: any(ip == ack["ip"] for ip, _ in victim.dump_state()))


@pytest.mark.full
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_diagnosing_a_stalled_node_of_a_pair_misleads_and_disturbs_nobody(clusters, role):
    with clusters.of(2) as site:
        victim = pick(site.lab, role)
        [survivor] = [node for node in site.lab.nodes if node is not victim]
        with frozen_disk(victim):
            wait_for("the survivor to own all addresses", lambda: is_replaced(site, victim))
            wait_for("the survivor's isolation", lambda: any(row["state"] == "isolated" for row in survivor.own_status()["nodes"]))
            survivor.mark_log()
            report = victim.pxectl("doctor", check=False).stdout
            assert re.findall(r"^(\w+) +disk ", report, re.MULTILINE) == ["bad"], report
            drain = survivor.pxectl("--timeout", "3s", "node", "drain", victim.name, check=False).stderr
            assert f"{victim.name} stalled" in drain and "voters are left" not in drain, drain
            assert f"{victim.name} is stalled" in report and "check its network" not in report, report
            refusal = victim.pxectl("--node", victim.name, "cluster", "set", "mclt=5m", check=False).stderr
            assert f"no quorum at {victim.name}, which is stalled" in refusal and "serves in isolation" not in refusal, refusal
            assert victim.own_status()["voters_up"] == 1
            assert "address released" not in survivor.logged()


@pytest.mark.full
def test_no_node_leaves_service_when_shared_storage_returns(clusters):
    with clusters.of(2) as site:
        first, last = site.lab.nodes
        with half_alive.hung_syncs(last):
            with half_alive.hung_syncs(first):
                for node in site.lab.nodes:
                    node.wait_logged(f"{node.name} is stalled, and no other node can take over")
                last.mark_log()
            time.sleep(STAGGER_S)
        last.wait_logged("no longer stalled")
        assert f"{last.name} is stalled and out of service" not in last.logged()


@pytest.mark.full
def test_a_local_command_does_not_kill_a_node_without_descriptors(clusters):
    """The limit is so low that the node's spare descriptors do not help."""
    with clusters.of(1) as site:
        [node] = site.lab.nodes
        node.limit("--nofile=3:")
        assert node.pxectl("--timeout", "2s", "status", check=False).returncode != 0
        assert node.process.poll() is None, node.tail(3)
        clusters.lease(site)
        node.limit("--nofile=1024:")


@pytest.mark.parametrize("nodes, role, name", CELLS)
def test_machines_boot_and_health_names_the_cause(clusters, nodes, role, name):
    fault = FAULTS[name]
    with clusters.of(nodes) as site:
        spread(site.lab, site.services)
        site.lab.wait_healthy()
        victim, machine = pick(site.lab, role), site.machine()
        asked = half_alive.neighbour(victim) if nodes > 1 else victim
        cause = re.compile(CAUSES.get((nodes, name), fault.cause).replace("NODE", victim.name))
        can_serve, seconds = nodes > 1 or fault.serves_alone, {}
        conditions = {"health": lambda: any(map(cause.search, health(asked)))}
        if (nodes, name) == (2, "oneway"):  # the node that receives nothing cannot tell that from a crash
            conditions["cause"] = lambda: f"its pxed runs, but receives nothing from {victim.name}" in " ".join(health(victim))
        if fault.withdraws and nodes > 1:
            conditions["addresses"] = lambda: is_replaced(site, victim)
        with fault.make(victim):
            began = time.monotonic()
            if can_serve:
                clusters.lease(site)
                seconds["lease"] = time.monotonic() - began
            seconds |= seconds_until(began, conditions)
            for what, value in seconds.items():
                print_figure(what, value, OUT_OF_SERVICE_S if "addresses" in conditions and what != "health" else REPORTED_S)
            if "addresses" in conditions:
                wait_for("another leader, or none", lambda: asked.own_status().get("leader") != victim.name)
            if (nodes, name) == (3, "loss"):  # only a third node shows which end of a link is at fault
                stalled = f"{victim.name} is stalled: packets are lost"
                wait_for("the node to withdraw", lambda: stalled in " ".join(health(asked)) and is_replaced(site, victim))
                print(f"withdrawn after {time.monotonic() - began:.1f} s")
            if can_serve:
                jobs.boot_kernel(site, machine, "system")


@pytest.mark.release
def test_a_single_node_leases_although_its_port_loses_packets(clusters):
    """The node has no peer with which to measure the loss. Whether TCP stalls for longer than a loader waits is left to chance."""
    with clusters.of(1) as site, half_alive.lossy_port(site.workplace):
        clusters.lease(site)


@pytest.mark.full
def test_a_node_stops_although_a_read_hangs(clusters):
    with clusters.of(1) as site:
        node = site.workplace
        with half_alive.hung_reads(node):
            wait_for("the stall", lambda: "reads of image files hang" in " ".join(health(node)))
            assert node.kill(signal.SIGTERM) == 0
        assert "pxed_check" not in node.exec("nft", "list", "tables").stdout
        node.start()


@pytest.mark.full
def test_drain_counts_only_nodes_that_can_commit(clusters):
    with clusters.of(3) as site:
        leader, stalled = pick(site.lab, "leader"), pick(site.lab, "follower")
        other = next(node for node in site.lab.nodes if node not in (leader, stalled))
        with frozen_disk(stalled):  # so recently that the node itself does not know yet
            done = leader.pxectl("--timeout", "6s", "node", "drain", other.name, check=False)
            assert done.returncode == 1 and "cannot commit changes without it" in done.stderr, done
            wait_for("the stall to be known", lambda: f"{stalled.name} is stalled" in " ".join(health(leader)))
            refused = leader.pxectl("node", "remove", stalled.name, "--yes", check=False)
            assert refused.returncode == 9 and "switch it off" in refused.stderr, refused
        site.lab.wait_healthy()
        assert leader.json("node", "drain", other.name)["safe_to_stop"]
        leader.pxectl("node", "undrain", other.name)


@pytest.mark.full
def test_an_idle_node_commits_nothing_and_rarely_wakes(clusters):
    def counts(node):
        """LMDB's transaction number, the last change of the image store, and the wake-ups of the event loop."""
        with open(node.dir / "data" / "state.mdb" / "data.mdb", "rb") as file:
            pages = file.read(8192)
        status = Path(f"/proc/{node.process.pid}/status").read_text()
        return (max(int.from_bytes(pages[at + 144:at + 152], "little") for at in (0, 4096)),
                (node.dir / "data" / "blobs" / "incoming").stat().st_mtime_ns, int(status.split("\nvoluntary_ctxt_switches:")[1].split()[0]))

    def activity():
        before = list(map(counts, site.lab.nodes))
        time.sleep(IDLE_S)
        return [f"from {then} to {now}" for then, now in zip(before, map(counts, site.lab.nodes))
                if now[:2] != then[:2] or now[2] - then[2] > IDLE_WAKEUPS_PER_S * IDLE_S]
    clusters.site = None  # the downloads of earlier tests would keep the nodes awake
    with clusters.of(3) as site:
        wait_without("the nodes to become idle", activity)


@pytest.mark.full
def test_a_node_without_descriptors_does_not_spin(clusters):
    """A connection waits at each of its listeners."""
    with clusters.of(1) as site, contextlib.ExitStack() as stack:
        node = site.lab.nodes[0]
        node.pxectl("cluster", "set", "api=yes")

        def ports():
            return {int(line.split()[3].rpartition(":")[2]) for line in node.exec("ss", "-Hltn", "not src 127.0.0.1").stdout.splitlines()}
        wait_for("the listeners", lambda: {80, 2049, 7440, 7443} <= ports())
        node.limit("--nofile=3:")
        for port in ports():
            stack.enter_context(open_socket(node.ns, socket.AF_INET, socket.SOCK_STREAM)[0]).connect((node.ip, port))
        before, began = node.cpu_seconds(), time.monotonic()
        assert node.pxectl("--timeout", "5s", "status", check=False).returncode != 0
        share = (node.cpu_seconds() - before) / (time.monotonic() - began)
        node.limit("--nofile=1024:")
        assert share < 0.25


@pytest.mark.vm
@pytest.mark.full
def test_a_machine_boots_while_the_disk_of_its_node_stalls(clusters):
    """The leader owns the only service address. After the first offer its disk freezes, and its reads hang."""
    clusters.site = None  # the test needs a cluster of its own
    with clusters.of(2) as site:
        lab, victim = site.lab, site.lab.leader()
        victim.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img")
        victim.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", "console=ttyS0 quiet")
        victim.pxectl("subnet", "set", "lab", "--profile", "tiny")
        wait_for("the leader to own an address", lambda: owned(site, victim))
        victim.pxectl("cluster", "set", f"service={min(owned(site, victim))}")
        machine = lab.machine("vm", "52:54:00:7f:01:01", "bios")
        try:
            machine.start()
            wait_for("the offer", lambda: any(node.counters()["dhcp_offer_sent"] for node in lab.nodes), every=0.1)
            with frozen_disk(victim), half_alive.hung_reads(victim):
                assert machine.wait()[0]["payload"] == "ok"
                wait_for("health to name the node", lambda: f"{victim.name} is stalled" in " ".join(health(victim)))
        finally:
            machine.stop()
    clusters.site = None
