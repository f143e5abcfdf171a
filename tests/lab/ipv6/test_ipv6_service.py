"""IPv6 service addresses, and the routes that they need, on nodes that have only link-local addresses and no router."""

import contextlib
import json
import os
import signal
import subprocess

import ipv6
import pytest
from arpwatch import Watch
from ipv6 import SERVICE, SUBNET
from test_service import alarms, holder, mac_of, moved, others, restart_interface, set_service

from lab import PATIENCE, PREFIX, PREFIX6, run, wait_for

pytestmark = pytest.mark.full

SERVICE4, SECOND = f"{PREFIX}.50", f"{PREFIX6}6"
FAR = "2001:db8:99::/64"
BEFORE_EXPIRY_S = 20  # later, adding the route again would hide that it was not renewed


def ip(thing, *words):
    return run("ip", "-n", thing.ns, "-6", *words).stdout


def sysctl(node, *settings):
    node.exec("sysctl", "-qw", *(f"net.ipv6.conf.{setting}" for setting in settings))


def routes(node):
    return {route["dst"]: route for route in json.loads(ip(node, "-j", "route", "show", "proto", "80"))}


def on_interface(node, address):
    return ip(node, "addr", "show", "dev", "eth0", "to", f"{address}/128")


def reported(node, command):
    done = node.pxectl(command, check=False)
    return " ".join((done.stdout + done.stderr).split())


@contextlib.contextmanager
def only_on(lab, node):
    """The other nodes are drained."""
    for other in others(lab, node):
        node.pxectl("node", "drain", other.name)
    wait_for(f"{node.name} to own the address", lambda: lab.holders(SERVICE) == [node])
    yield
    for other in others(lab, node):
        node.pxectl("node", "undrain", other.name)


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with ipv6.segment(service=False) as made:
        for node in made.nodes:
            sysctl(node, "eth0.accept_ra=0", f"all.forwarding={node.number % 2}")
            ip(node, "route", "flush", "proto", "kernel", "dev", "eth0", "to", SUBNET)  # learnt from another node
        set_service(made, [SERVICE4, SERVICE])
        top = tmp_path_factory.mktemp("image")
        made.content = os.urandom(8 << 20)
        (top / "big").write_bytes(made.content)
        made.nodes[0].pxectl("image", "push", "os", top)
        yield made


@pytest.fixture
def machine(healthy, client):
    ipv6.add_address(client.ns, ipv6.derived(client.mac))
    holder(healthy, SERVICE)
    return client


def ping(machine):
    machine.run("busybox", "ping6", "-c1", f"-w{PATIENCE}", SERVICE)


def test_the_address_is_usable_at_once_and_is_not_the_preferred_source(lab, machine):
    owner = holder(lab, SERVICE)
    ping(machine)
    shown = on_interface(owner, SERVICE)
    assert all(word in shown for word in (f"{SERVICE}/128", "nodad", "deprecated", "noprefixroute")) and "valid_lft forever" not in shown
    ip(owner, "addr", "add", "2001:db8:55::1/128", "dev", "eth0", "nodad")
    assert " src 2001:db8:55::1 " in ip(owner, "route", "get", ipv6.derived(machine.mac))
    ip(owner, "addr", "del", "2001:db8:55::1/128", "dev", "eth0")


def kill(node):
    node.kill()


def drain(node):
    node.pxectl("node", "drain", node.name)


def cut_off(node):
    node.lab.partition([node], others(node.lab, node))


@pytest.mark.parametrize("loss", [drain, cut_off, kill])
def test_the_address_moves_and_never_has_two_owners(lab, machine, capsys, loss):  # FIELD6 12
    """The kill comes last: a node that has just restarted may get an address and lose it again, which is a second move."""
    old = holder(lab, SERVICE)
    ping(machine)
    with Watch(machine, [SERVICE]) as watch:
        wait_for("its answers", lambda: watch.owners(SERVICE) == [mac_of(old)])
        loss(old)
        new = moved(watch, SERVICE, old, capsys, loss.__name__)
    assert mac_of(new) in ip(machine, "neigh", "show", SERVICE), "the announcement did not update the idle client's cache"
    ping(machine)
    if loss is drain:
        old.pxectl("node", "undrain", old.name)
    if loss is cut_off:
        old.wait_logged("another node has priority for it")


def test_a_download_is_reset_and_resumed_when_its_server_hangs(lab, machine):
    lab.nodes[0].pxectl("cluster", "set", "http-takeover=no")
    old = holder(lab, SERVICE)
    curl = ["ip", "netns", "exec", machine.ns, "curl", "-sS", "--no-keepalive", "--noproxy", "*", f"http://[{SERVICE}]/os/big"]
    with subprocess.Popen(curl, stdout=subprocess.PIPE, bufsize=0) as first:
        try:
            begun = first.stdout.read(1)  # the full pipe stalls it, so it sends nothing by itself
            wait_for("the others to hear of it", lambda: any(node["busy"] for node in others(lab, old)[0].own_status()["nodes"]))
            old.kill(signal.SIGSTOP)
            ip(old, "route", "add", "blackhole", ipv6.derived(machine.mac))  # as if it had lost power
            wait_for("the reset", lambda: not machine.run("ss", "-Ht", "state", "established").stdout)
            begun += first.stdout.read()
        finally:
            first.kill()
            old.kill(signal.SIGCONT)
    ip(old, "route", "del", "blackhole", ipv6.derived(machine.mac))
    assert begun + subprocess.check_output([*curl, "-C", str(len(begun))], timeout=PATIENCE) == lab.content
    lab.leader().pxectl("cluster", "set", "http-takeover=default")


REFUSED = """
import socket, sys
for kind, port, seconds in (word.split(":") for word in sys.argv[2:]):
    with socket.socket(socket.AF_INET6, socket.SOCK_STREAM if kind == "tcp" else socket.SOCK_DGRAM) as s:
        s.setsockopt(socket.IPPROTO_IPV6, 25, 1)  # IPV6_RECVERR: also "no route"
        s.settimeout(float(seconds))
        try:
            s.connect((sys.argv[1], int(port)))
            s.send(b"x")
            s.recv(1)
        except OSError as error:
            print(type(error).__name__)
"""


def test_the_kernel_of_a_dead_owner_rejects_no_client_and_the_next_process_removes_the_address(lab, machine):
    old = holder(lab, SERVICE)
    lab.partition([machine], others(lab, old))  # the next owner does not wait for this kernel
    old.kill()
    ip(old, "addr", "replace", f"{SERVICE}/128", "dev", "eth0", "nodad")
    ping(machine)
    found = machine.run("/usr/bin/python3", "-c", REFUSED, SERVICE, "tcp:80:0.5", "udp:69:0.5", f"tcp:81:{PATIENCE}").stdout
    assert found.split() == ["TimeoutError"] * 2 + ["ConnectionRefusedError"]
    assert old in lab.holders(SERVICE)
    old.start()
    wait_for("the process itself to answer", old.own_status)
    assert "forever" not in on_interface(old, SERVICE)


def test_a_former_owner_does_not_report_the_address_as_unreachable(lab, machine):
    former = others(lab, holder(lab, SERVICE))[0]
    for address, error in (SERVICE, "TimeoutError"), (SECOND, "OSError"):  # SECOND is not a service address
        ip(machine, "neigh", "replace", address, "lladdr", mac_of(former), "dev", "eth0")
        ip(former, "route", "add", "unreachable", address)
        wait_s = 0.5 if address == SERVICE else PATIENCE
        found = machine.run("/usr/bin/python3", "-c", REFUSED, address, f"udp:69:{wait_s}").stdout
        ip(former, "route", "del", "unreachable", address)
        assert found.split() == [error]


def test_a_foreign_host_keeps_the_address_and_raises_an_alarm(lab, machine):
    ipv6.add_address(machine.ns, SECOND)
    done = lab.nodes[0].pxectl("cluster", "set", f"service={SERVICE4},{SERVICE},{SECOND}")
    assert f"{SECOND} is in use by {machine.mac}" in done.stderr
    wait_for("the alarm", lambda: alarms(lab, f"{SECOND} is used by {machine.mac}, which is not a node"))
    assert not lab.holders(SECOND)
    ip(machine, "addr", "del", f"{SECOND}/64", "dev", "eth0")
    holder(lab, SECOND)
    set_service(lab, [SERVICE4, SERVICE])
    wait_for("it to be removed", lambda: not lab.holders(SECOND))


def test_an_address_that_was_configured_by_hand_is_left_alone(healthy):
    node = holder(healthy, SERVICE)
    with only_on(healthy, node):
        node.kill()
        wait_for("the kernel to drop it", lambda: node not in healthy.holders(SERVICE))
        ipv6.add_address(node.ns, SERVICE)
        node.start()
        wait_for("the alarm", lambda: alarms(healthy, f"{SERVICE}/64 is configured manually"))
        wait_for("it to own the address", lambda: any(
            (address["ip"], address["held_by"]) == (SERVICE, [node.name]) for address in node.own_status()["service"]))
        assert "valid_lft forever" in on_interface(node, SERVICE)
        ip(node, "addr", "del", f"{SERVICE}/64", "dev", "eth0")
        wait_for("pxed to add it", lambda: "/128" in on_interface(node, SERVICE))


def test_routes_follow_the_subnets_and_leave_those_of_the_operator_alone(healthy):
    first, second, _ = healthy.nodes
    first.pxectl("subnet", "add", "far", FAR)
    warning = f"pxe2 has no route to subnet far ({FAR})"
    wait_for("the warning", lambda: warning in reported(first, "status"))
    assert warning in reported(first, "doctor") and set(routes(second)) == {SUBNET}
    ip(second, "route", "add", FAR, "via", "fe80::1", "dev", "eth0")
    own = ip(second, "route", "show", FAR)
    wait_for("the warning to end", lambda: warning not in reported(first, "status"))
    for name in ("lab6", "far"):
        first.pxectl("subnet", "set", name, "--shared-network", "wire")
    wait_for("the routes", lambda: all(set(routes(node)) == {SUBNET, FAR} for node in healthy.nodes))
    assert "via fe80::1" in ip(second, "route", "get", "2001:db8:99::9")
    first.pxectl("subnet", "remove", "far", "--yes")
    wait_for("the routes to go", lambda: all(set(routes(node)) == {SUBNET} for node in healthy.nodes))
    assert ip(second, "route", "show", FAR) == own


def test_the_route_is_renewed_restored_and_removed_at_a_stop(healthy):
    node = healthy.nodes[1]
    ip(node, "route", "change", SUBNET, "dev", "eth0", "proto", "80", "metric", "4096", "expires", 24)
    wait_for("the renewal", lambda: routes(node)[SUBNET]["expires"] > 24, BEFORE_EXPIRY_S)
    ip(node, "route", "flush", "proto", "80")
    wait_for("the route", lambda: routes(node))
    restart_interface(node)
    wait_for("the route", lambda: routes(node))
    assert node.kill(signal.SIGTERM) == 0 and not routes(node)


def test_a_node_without_ipv6_gives_up_only_the_ipv6_address(healthy, machine):
    node = holder(healthy, SERVICE)
    sysctl(node, "eth0.disable_ipv6=1")
    holder(healthy, SERVICE, other_than=node)
    ping(machine)
    for command in ("status", "health", "doctor"):
        wait_for(command, lambda: f"IPv6 is disabled on the boot interface of {node.name}" in reported(node, command))
    set_service(healthy, [SERVICE])  # it is barred from all service addresses now
    healthy.wait_serving()
    set_service(healthy, [SERVICE4, SERVICE])
    first, last = others(healthy, node)
    node.pxectl("node", "drain", first.name)
    wait_for("the last node with IPv6 to own that address", lambda: healthy.holders(SERVICE) == [last])
    refused = last.pxectl("node", "drain", last.name, check=False)
    assert refused.returncode != 0 and f"{node.name} cannot own {SERVICE}" in refused.stderr
    last.pxectl("node", "drain", last.name, "--force")
    wait_for("it to own the IPv4 address", lambda: healthy.holders(SERVICE4) == [node])
    ping(machine)
    assert not alarms(healthy, "cannot add")
    sysctl(node, "eth0.disable_ipv6=0")
    wait_for("it to own the IPv6 address", lambda: healthy.holders(SERVICE) == [node])
    with only_on(healthy, node):
        ping(machine)


def test_a_node_publishes_its_own_address_and_withdraws_it(healthy):
    first, node, _ = healthy.nodes
    reserve = ("host", "add", "h", "--mac", "52:54:00:79:09:01", "--ip", node.ip6)
    ipv6.add_address(node.ns, node.ip6)
    node.wait_logged(f"the IPv6 address of this node is {node.ip6}")
    assert "is the address of a node" in first.pxectl(*reserve, check=False).stderr
    ip(node, "addr", "del", f"{node.ip6}/64", "dev", "eth0")
    node.wait_logged("no longer has an IPv6 address")
    first.pxectl(*reserve)
    ipv6.add_address(node.ns, node.ip6)
    node.wait_logged(f"cannot use {node.ip6} as the IPv6 address of this node")
    first.pxectl("host", "remove", "h", "--yes")
    wait_for("it to be published again", lambda: node.logged().count("the IPv6 address of this node is") == 2)
    ip(node, "addr", "del", f"{node.ip6}/64", "dev", "eth0")


def test_the_last_node_takes_the_address(healthy, machine):
    old = holder(healthy, SERVICE)
    last, other = others(healthy, old)
    other.kill()
    old.kill()
    wait_for("the last node to own it", lambda: healthy.holders(SERVICE) == [last])
    ping(machine)


def separate(lab, node):
    """Neighbour discovery does not pass its port, but other traffic does, as if through a router."""
    for other in lab.nodes:
        for here, there in ((node, other), (other, node)) if other is not node else ():
            ip(here, "neigh", "replace", there.ip, "lladdr", mac_of(there), "dev", "eth0")
    rules = [f"{side} {node.port} icmpv6 type {{ nd-neighbor-solicit, nd-neighbor-advert }} drop;" for side in ("iifname", "oifname")]
    lab.sw("nft", "table bridge pxlab { chain f { type filter hook forward priority 0; " + " ".join(rules) + " }; }")


def test_nodes_without_ipv4_notice_another_segment():
    with ipv6.segment(ipv4=False, name="px6s") as lab:
        first, old = lab.nodes[0], holder(lab, SERVICE)
        separate(lab, old)
        holder(lab, SERVICE, other_than=old)
        wait_for("the finding", lambda: f"{old.name} is not on the segment of" in reported(first, "health"))
        assert "neighbour discovery does not pass" in reported(first, "status")
        lab.heal()
        wait_for("the cluster to be healthy", lambda: first.pxectl("health", check=False).returncode == 0)


def test_probes_of_other_nodes_do_not_fail_duplicate_address_detection():
    with ipv6.segment(ipv4=False, service=False, name="px6d") as lab:
        node = lab.nodes[1]
        sysctl(node, "eth0.dad_transmits=3")
        ip(node, "addr", "del", f"{node.ip}/64", "dev", "eth0")
        ip(node, "addr", "add", f"{node.ip}/64", "dev", "eth0")
        wait_for("the detection to end", lambda: node.ip in ipv6.addresses(node.ns) or "dadfailed" in on_interface(node, node.ip))
        assert "dadfailed" not in on_interface(node, node.ip)
        lab.wait_serving()
