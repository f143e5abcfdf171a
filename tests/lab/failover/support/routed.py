"""A dual-stack cluster with a second segment behind a router, and machines that give up where a filter blocks them."""

import contextlib
import itertools
import os
import time
import urllib.parse

import ipv6
import serving
from conftest import finish, make_lab
from fabric import rules
from matrix.machine import Machine
from matrix.table import Refused
from test_ipv6_clients import start_relay
from test_relay import relaying

from lab import PREFIX, PREFIX6, remove, run

KERNEL = b"kernel" * 200_000  # more than a socket's buffer takes
FAR, FAR6, ROUTER, ROUTER6 = "10.78.0.", "2001:db8:78::", f"{PREFIX}.2", f"{PREFIX6}2"
# A blocked download lasts this long. The nodes take a quicker return for a copy of the last request, and a script's quicker change
# of nodes for its choice.
GIVE_UP_S, SCRIPT_GIVE_UP_S = 2, 6


def add_router(lab, stack):
    router = lab.relay = lab.client("relay", "52:54:00:79:01:01")
    lab.sw("ip", "link", "add", "far", "up", "type", "bridge", "forward_delay", "0", "mcast_snooping", "0")
    run("ip", "link", "add", "eth1", "netns", router.ns, "type", "veth", "peer", "name", "uplink", "netns", lab.switch)
    lab.sw("ip", "link", "set", "uplink", "master", "far", "up")
    router.run("sh", "-ec", f"ip addr add {ROUTER}/24 dev eth0; ip addr add {ROUTER6}/64 dev eth0 nodad; ip link set eth1 up; "
                            f"ip addr add {FAR}1/24 dev eth1; ip addr add {FAR6}1/64 dev eth1 nodad; ethtool -K eth1 tx off; "
                            "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
    for node in lab.nodes:
        node.exec("sh", "-ec", f"ethtool -K eth0 tx off; ip addr add {node.ip6}/64 dev eth0 nodad; "
                               f"ip route add default via {ROUTER}; ip route add default via {ROUTER6}")
    stack.enter_context(relaying(lab, router, "-id", "eth1", "-iu", "eth0"))
    start_relay(router, "eth1")


def configure(lab):
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "os", serving.make_tree(lab.dir / "os", {"vmlinuz": KERNEL}))
    node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "vmlinuz")
    for name, prefix, prefix6 in (("lab", f"{PREFIX}.", PREFIX6), ("far", FAR, FAR6)):
        node.pxectl("subnet", "add", name, f"{prefix}0/24", "--gateway", f"{prefix}1", "--profile", "os")
        node.pxectl("pool", "add", name, "--subnet", name, "--range", f"{prefix}40-{prefix}199")
        node.pxectl("subnet", "add", f"{name}6", f"{prefix6}/64", "--profile", "os")


@contextlib.contextmanager
def cluster(size, add_disk=None):
    name = f"pxo{os.getpid()}"
    try:
        lab = make_lab(name, size)
        lab.stop_router()
        lab.numbers = itertools.count(1)
        lab.service = [f"{prefix}{21 + i}" for prefix in (f"{PREFIX}.", PREFIX6) for i in range(size)]
        with contextlib.ExitStack() as stack:
            for node in lab.nodes if add_disk else ():
                add_disk(node, stack)
            add_router(lab, stack)
            lab.form()
            configure(lab)
            yield lab
        finish(lab)
    finally:
        remove(name)


def addresses_of(node):
    return {node.ip, node.ip6, *(ip for ip in node.lab.service if node in node.lab.holders(ip))}


def router_filter(node, match):
    """The router drops these packets from the node's addresses."""
    return rules(node.lab.relay.run, "inet", "forward", *(f"{'ip6' if ':' in ip else 'ip'} saddr {ip} {match} drop" for ip in addresses_of(node)))


def switch_filter(node, match):
    """The switch drops these packets from the node to machines, except for DHCP."""
    return rules(node.lab.sw, "bridge", "forward", "udp sport { 67, 547 } accept", 'oifname "n*" accept',
                 f"iifname {node.port} {match} drop")


class GaveUp(Exception):
    pass


class Rack:
    """Machines that take turns on one port. They are patient, except with the addresses in `blocked`."""

    def __init__(self, lab, family="4", is_far=False, blocked=()):
        self.lab, self.family, self.is_far, self.blocked = lab, family, is_far, blocked
        self.client = lab.client(f"m{next(lab.numbers)}", self.new_mac())
        self.client.run("sysctl", "-qw", "net.ipv6.conf.eth0.accept_dad=0", "net.ipv6.conf.eth0.accept_ra=0")
        self.servers, self.was_blocked = [], False  # in the last boot
        if is_far:
            lab.sw("ip", "link", "set", self.client.name, "master", "far")

    def new_mac(self):
        return "52:54:00:7d:{:02x}:{:02x}".format(*divmod(next(self.lab.numbers), 256))

    def power_on(self, mac):
        self.client.mac, self.servers, self.was_blocked = mac, [], False
        route = [f"route add default via {FAR6}1 dev eth0 onlink"] if self.is_far else []
        run("ip", "-n", self.client.ns, "-batch", "-", input="\n".join(
            ["link set eth0 down", "addr flush dev eth0", f"link set eth0 address {mac} up", *route, ""]))
        ipv6.link_local(self.client.ns)
        return Machine(self.client, self.family)

    def download(self, machine, url, stall_s=0):
        self.servers.append(urllib.parse.urlsplit(url).hostname)
        if self.servers[-1] not in self.blocked:
            return Machine.download(machine, url)
        limit_s = SCRIPT_GIVE_UP_S if stall_s else GIVE_UP_S
        until = time.monotonic() + limit_s
        content = machine.curl(url, "--max-time", limit_s, "--tftp-blksize", 1400)
        if content is None:
            self.was_blocked = True
            time.sleep(max(0, until - time.monotonic()))
            if not stall_s:
                raise GaveUp
        return content

    def boots(self, mac):
        machine = self.power_on(mac)
        machine.download = lambda url, stall_s=0: self.download(machine, url, stall_s)
        try:
            self.machine = machine
            return machine.boot().kernel == KERNEL
        except (GaveUp, Refused):
            return False
