"""[P11] Two servers with a fault or a drain each: the one that can serve more machines does, and all reports agree on why."""

import contextlib
import re
import signal
import socket
from concurrent.futures import ThreadPoolExecutor

import half_alive
import pytest
import routed
from fabric import rules
from routed import ROUTER, Rack, addresses_of
from test_faults_network import health
from test_faults_outcome import lost_route, outgoing, wait_probed
from test_service import spread

from lab import PATIENCE, wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P11")]


@pytest.fixture(scope="module")
def cluster():
    with routed.cluster(2, half_alive.add_disk) as made:
        spread(made, made.service, again=True)
        yield made


@pytest.fixture
def pair(cluster):
    cluster.wait_healthy()
    wait_for("no condition", lambda: not any(conditions(cluster.nodes[0], node) for node in cluster.nodes))
    return cluster


def conditions(asked, node):
    shown, = (one for one in asked.json("status")["nodes"] if one["name"] == node.name)
    return [one["code"] for one in shown["conditions"]]


def wait_conditions(node, *codes):
    wait_for(f"{node.name} to have {codes}", lambda: set(conditions(node, node)) == set(codes))


@contextlib.contextmanager
def drained(node):
    node.pxectl("node", "drain", node.name, "--force", "--no-wait")
    yield
    node.pxectl("node", "undrain", node.name, check=False)


def firewall(node):
    return rules(node.exec, "inet", "input", "udp dport { 67, 69, 4011 } drop", "tcp dport 80 drop")


FAULTS = {"draining": drained, "no_route": lost_route(ROUTER), "firewall": firewall,
          "probes_fail": outgoing("meta nfproto ipv4 udp length > 1000")}


@pytest.mark.parametrize("worse, better, is_far", [("no_route", "draining", True), ("probes_fail", "draining", True),
                                                   ("firewall", "no_route", False)])
def test_the_better_of_two_faulty_nodes_serves(pair, worse, better, is_far):
    odd, other = pair.nodes
    wait_probed(odd, 2)
    with FAULTS[better](other), FAULTS[worse](odd):
        wait_conditions(odd, worse, "stands_aside")
        wait_conditions(other, better, *["last_resort"] * (better == "draining"))
        wait_for("its addresses", lambda: addresses_of(other) >= set(pair.service))
        rack = Rack(pair, is_far=is_far)
        for _ in range(3):
            assert rack.boots(rack.new_mac())


def test_all_reports_show_the_same_conditions_and_undrain_does_not_claim_success(pair):
    other, node = pair.nodes
    other.pxectl("node", "drain", node.name)
    node.kill(signal.SIGTERM)
    node.environment["NOTIFY_SOCKET"] = str(node.conf / "notify")
    with firewall(node), socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd, ThreadPoolExecutor() as threads:
        systemd.bind(node.environment["NOTIFY_SOCKET"])
        (node.conf / "notify").chmod(0o666)
        systemd.settimeout(PATIENCE)
        node.start()
        reader = threads.submit(wait_for, "systemd's status line", lambda: (
            b"OUT OF SERVICE: firewall, stands_aside" in systemd.recv(999)), every=0.01)
        other.pxectl("health", "--wait")
        done = other.pxectl("node", "undrain", node.name, check=False)
        assert done.returncode == 1 and "does not serve clients (firewall" in done.stderr, done
        assert reader.result()
        systemd.close()
        wait_for("the other node to know", lambda: conditions(other, node) == ["firewall", "stands_aside"])
        assert f"CONDITIONS {node.name}: firewall, stands_aside" in other.pxectl("status").stdout
        assert f"node {node.name} has these conditions: firewall, stands_aside" in health(other)["warnings"]
        assert "these conditions: firewall, stands_aside" in other.pxectl("doctor", check=False).stdout
        sample = rf'pxecluster_node_condition{{node="{node.name}",condition="(\w+)",interface="",out_of_service="true"}} 1'
        wait_for("the metric", lambda: re.findall(sample, other.exec("curl", "-s", "--noproxy", "*", f"http://{other.ip}/metrics").stdout)
                 == ["firewall", "stands_aside"])
        done = other.pxectl("node", "drain", other.name, check=False)
        assert done.returncode == 9 and f"{node.name} is not serving (firewall, stands_aside)" in done.stderr, done
    other.pxectl("node", "drain", node.name)
    wait_conditions(node, "draining")
    assert "serves clients again" in other.pxectl("node", "undrain", node.name).stdout


def test_undrain_waits_for_a_node_that_is_just_starting_and_warns_of_one_that_is_down(pair):
    other, node = pair.nodes
    other.pxectl("node", "drain", node.name)
    node.kill(signal.SIGTERM)
    wait_for("it to be down", lambda: "down for" in other.pxectl("status").stdout)
    for _ in ("drained", "no longer drained"):
        assert "does not serve clients (down)" in str(other.json("node", "undrain", node.name)["warnings"])
    other.pxectl("node", "drain", node.name, "--no-wait")
    with firewall(node):
        node.start(wait=False)
        done = other.pxectl("node", "undrain", node.name, check=False)
        assert done.returncode == 1 and "does not serve clients (firewall" in done.stderr, done


def test_a_leader_that_loses_frames_hands_over(pair):
    """It would otherwise miss the other nodes' statuses under load, and take their service addresses away."""
    odd = pair.leader()
    with rules(pair.sw, "bridge", "forward", *(f"{side} {odd.port} meta length > 1200 drop" for side in ("iifname", "oifname"))):
        wait_conditions(odd, "frames_lost", "stands_aside")
        wait_for("another leader", lambda: odd.json("status")["leader"] not in ("", odd.name))
        rack = Rack(pair)
        for _ in range(5):
            assert rack.boots(rack.new_mac())


@pytest.mark.parametrize("fault", ["firewall", "no_route"])
def test_a_node_with_a_slow_disk_returns_for_one_that_is_no_better(pair, fault):
    slow, other = pair.nodes
    with half_alive.slow_syncs(slow):
        wait_for("it to withdraw", lambda: "withdrawn" in conditions(other, slow))
        with FAULTS[fault](other):
            wait_for("the other fault", lambda: fault in conditions(other, other))
            wait_for("it to return", lambda: "withdrawn" not in conditions(other, slow))
            rack = Rack(pair, is_far=True, blocked=[other.ip, *pair.service])  # a try that is sent to the other node is lost
            mac = rack.new_mac()
            wait_for("a boot at the speed of that disk", lambda: rack.boots(mac))
