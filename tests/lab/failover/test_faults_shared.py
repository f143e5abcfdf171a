"""[P11] A failure that all nodes share is reported with its subnet and step, and a boot stays with the node that worked."""

import contextlib
import time
import urllib.parse

import pytest
from fabric import rules
from matrix.leases import FIRMWARE4
from modes import beside_dnsmasq
from rawclient import RawClient
from routed import FAR, GIVE_UP_S, KERNEL, GaveUp, Rack, addresses_of, router_filter
from test_faults_network import health
from test_faults_outcome import MACHINES_NEEDED, Clusters, assert_no_alarm, cell, wait_probed

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P11")]

RETRANSMIT_S, TRIES = 4, 4


@pytest.fixture(scope="module")
def cluster_of():
    with Clusters() as clusters:
        yield clusters.of


def outages(node):
    problems = node.json("--node", node.name, "status", check=False).get("problems", [])
    return [problem["outage"] for problem in problems if problem["code"] == "boots_blocked"]


def keep_trying(lab, attempt, subnet, step):
    """The machines repeat their attempt until all nodes report them."""
    def is_reported():
        attempt()
        return all(map(outages, lab.nodes))
    wait_for("the report", is_reported, every=1)
    for node in lab.nodes:
        assert outages(node) == [{"subnet": subnet, "step": step, "machines": MACHINES_NEEDED}] and not health(node)["healthy"]


def fail_to_boot(rack, mac):
    """The machine gives up at the first download that fails."""
    machine = rack.power_on(mac)

    def download(url, stall_s=0):
        if content := machine.curl(url, "--max-time", GIVE_UP_S, "--tftp-blksize", 1100):
            return content
        raise GaveUp
    machine.download = download
    with pytest.raises(GaveUp):
        machine.boot()


FILTERS = {"loader": "udp dport 69", "script": f"udp dport 69 @th,80,32 0x{b'boot'.hex()}", "kernel": "tcp sport 80 ct bytes > 20000"}


@pytest.mark.parametrize("size, place, family, step", [
    cell(1, "relay", "4", "kernel"), cell(2, "relay", "6", "script"), cell(2, "relay", "4", "loader", in_full=True),
    cell(2, "proxy", "4", "loader")])
def test_a_download_that_fails_at_all_nodes_is_reported(cluster_of, size, place, family, step):
    with cluster_of(size) as lab, contextlib.ExitStack() as stack:
        if place == "proxy":
            stack.callback(lab.nodes[0].pxectl, "cluster", "set", "dhcp=on")
            stack.enter_context(beside_dnsmasq(lab))
        rack = Rack(lab, family, is_far=place == "relay")
        macs, subnet = [rack.new_mac() for _ in range(MACHINES_NEEDED)], ("far" if rack.is_far else "lab") + family.strip("4")
        with (rules(lab.relay.run, "inet", "forward", f"{FILTERS[step]} drop") if rack.is_far else
              rules(lab.sw, "bridge", "forward", f"iifname {rack.client.name} {FILTERS[step]} drop")):
            keep_trying(lab, lambda: [fail_to_boot(rack, mac) for mac in macs], subnet, step)
            sample = f'pxecluster_blocked_machines{{subnet="{subnet}",step="{step}"}} {MACHINES_NEEDED}'
            wait_for("the metric", lambda: sample in lab.relay.run("curl", "-s", "--noproxy", "*", f"http://{lab.nodes[0].ip}/metrics").stdout)
        assert all(map(rack.boots, macs))


@contextlib.contextmanager
def firmware(lab):
    """A rack behind the relay, and a function with which several other machines there send a DHCP message."""
    rack = Rack(lab, is_far=True)
    macs = [rack.new_mac() for _ in range(MACHINES_NEEDED)]
    with contextlib.closing(RawClient(Rack(lab, is_far=True).client)) as raw:
        yield rack, lambda kind="discover", **more: [raw.ask("send", type=kind, mac=mac, options=FIRMWARE4, **more) for mac in macs]


@contextlib.contextmanager
def far_pool(lab, first, last, *options):
    lab.nodes[0].pxectl("pool", "set", "far", "--range", f"{FAR}{first}-{FAR}{last}", *options)
    yield
    lab.nodes[0].pxectl("pool", "set", "far", "--range", f"{FAR}40-{FAR}199", "--only", "none")


def assert_no_outage(lab, attempt):
    for _ in range(TRIES):
        attempt()
        time.sleep(RETRANSMIT_S)  # as firmware does
    assert not any(map(outages, lab.nodes))


def test_offers_that_get_lost_are_reported_unless_another_server_answers(cluster_of):
    with cluster_of(2) as lab, firmware(lab) as (rack, send):
        assert_no_outage(lab, lambda: (send(), send("request", server=f"{FAR}9", requested=f"{FAR}250")))
        keep_trying(lab, send, "far", "request")
        assert rack.boots(rack.new_mac())


@pytest.mark.release
def test_machines_without_an_offer_are_reported_if_a_pool_admits_them(cluster_of):
    with cluster_of(2) as lab, firmware(lab) as (rack, send):
        with far_pool(lab, 200, 200, "--only", "known"):
            assert_no_outage(lab, send)
        with far_pool(lab, 200, 200):
            assert rack.boots(rack.new_mac())
            keep_trying(lab, send, "far", "offer")
        assert rack.boots(rack.new_mac())


def test_a_client_that_declines_everything_leaves_addresses_for_others(cluster_of):
    with cluster_of(2) as lab, far_pool(lab, 210, 219):
        rack = Rack(lab, is_far=True)
        with contextlib.closing(RawClient(rack.client)) as raw:
            def is_refused():
                offer = raw.discover(tries=1)
                if offer and raw.request(requested=offer["ip"], server=offer["server"]):
                    raw.ask("send", type="decline", requested=offer["ip"], server=offer["server"])
                return any(node.counters().get("dhcp_dropped_declining") for node in lab.nodes)
            wait_for("the client's limit", is_refused)
        assert all(rack.boots(rack.new_mac()) for _ in range(MACHINES_NEEDED))


@pytest.mark.parametrize("family", [cell("4", in_full=True), cell("6")])
def test_an_installer_stays_with_the_node_that_sent_its_kernel(cluster_of, family):
    with cluster_of(2) as lab:
        (text := lab.dir / "answers").write_text("{{image_url}}/vmlinuz")
        lab.nodes[0].pxectl("profile", "set", "os", "--template", f"answers={text}", "--template", f"seed={text}", "--seed", "seed",
                            "--args", "answers={{base_url}}/t/{{mac_dash}}/answers server={{server}} root={{root_server}}")
        rack = Rack(lab, family, is_far=True)

        def named_hosts():
            machine = rack.machine
            urls = [machine.follow("answers").decode(), (machine.unpack(lab.dir / "root") / "seed").read_text()]
            hosts = {urllib.parse.urlsplit(url).hostname for url in (*urls, machine.argument("answers"), "//" + machine.argument("server"))}
            assert hosts.isdisjoint(rack.blocked) and machine.get(urls[0].strip()) == KERNEL
            return hosts
        assert rack.boots(mac := rack.new_mac())
        address, = named_hosts()
        assert address in lab.service
        odd, = lab.holders(address)
        rack.blocked = addresses_of(odd)
        with router_filter(odd, FILTERS["kernel"]):
            assert rack.boots(mac) and rack.was_blocked
            assert named_hosts() == {rack.servers[-1]}
            assert rack.machine.argument("root").strip("[]") in set(lab.service) - rack.blocked


def test_a_rack_that_is_reset_is_no_fault(cluster_of):
    with cluster_of(2, slice(None, None, 2)) as lab:
        rack = Rack(lab)
        macs = [rack.new_mac() for _ in range(1 + MACHINES_NEEDED)]
        wait_probed(lab.nodes[0], 2)
        for mac in macs:
            rack.power_on(mac).lease("4", "firmware")
        time.sleep(GIVE_UP_S)  # the machines restart
        assert all(map(rack.boots, macs))
        assert_no_alarm(lab)
