"""The modes. Each function gets a new segment whose nodes have not joined yet, and sets it up as the manual says."""

import contextlib
import os
import signal
from pathlib import Path

import ipv6
import serving
from conftest import BUILD, finish, make_lab
from modes import beside_dnsmasq
from previous_release import PREVIOUS_BUILD
from switches import Switch
from test_relay import FAR_ROUTER, RELAY, relaying
from vlans import Vlan

from lab import PATIENCE, PREFIX, Node, remove, run, wait_for

from . import identities
from .operators import Api
from .site import Site

BESIDE_OTHER_SERVER = f"{PREFIX}.6"  # the other DHCP server has the usual service address
SHAPES = {"one": {"nodes": 1}, "two": {"nodes": 2}, "serve": {"nodes": 1}, "ipv6": {"nodes": 3, "ipv4": False}}


def form(site, pool=True):
    site.lab.form()
    site.workplace.pxectl("image", "add-loaders", "ipxe")
    if site.lab.ipv4:
        site.workplace.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
    if site.lab.ipv4 and pool:
        site.workplace.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")


def default(site):
    form(site)
    site.add_service_address()


def one(site):
    form(site)


def two(site):
    site.advice = ("2 voters",)
    default(site)


def reserve_on_other_server(site):
    """In proxy mode, a host is declared with the address that the other DHCP server reserves for it."""
    server = site.lab.other_server

    def reserve(machine):
        ip = f"{PREFIX}.{100 + int(machine.mac[-2:], 16)}"
        with open(server.dir / "hosts", "a") as hosts:
            hosts.write(f"{machine.mac},{ip}\n")
        server.process.send_signal(signal.SIGHUP)
        return ip
    site.reserve = reserve


def proxy(site):
    form(site, pool=False)
    site.service = BESIDE_OTHER_SERVER
    site.stack.enter_context(beside_dnsmasq(site.lab))
    reserve_on_other_server(site)
    site.add_service_address()


def relay(site):
    default(site)
    lab = site.lab
    router = lab.client("relay", "52:54:00:79:01:01")
    lab.sw("ip", "link", "add", "far", "up", "type", "bridge", "forward_delay", "0")
    run("ip", "link", "add", "eth1", "netns", router.ns, "type", "veth", "peer", "name", "uplink", "netns", lab.switch)
    lab.sw("ip", "link", "set", "uplink", "master", "far", "up")
    router.run("sh", "-ec", f"ip addr add {RELAY}/24 dev eth0; ip addr add {FAR_ROUTER}/24 dev eth1; ip link set eth1 up; "
                            "ethtool -K eth1 tx off; sysctl -qw net.ipv4.ip_forward=1")
    for node in lab.nodes:
        node.exec("ip", "route", "add", "10.78.0.0/24", "via", RELAY)
    site.workplace.pxectl("subnet", "add", "far", "10.78.0.0/24", "--gateway", FAR_ROUTER)
    site.workplace.pxectl("pool", "add", "far", "--subnet", "far", "--range", "10.78.0.100-10.78.0.199")
    site.stack.enter_context(relaying(lab, router, "-id", "eth1", "-iu", "eth0"))
    site.connect = lambda client: lab.sw("ip", "link", "set", client.name, "master", "far")
    site.reserve = lambda machine: f"10.78.0.{10 + int(machine.mac[-2:], 16)}"


def client_id(site):
    default(site)
    site.identify = identities.by_client_id
    site.reserve = lambda machine: f"{PREFIX}.{30 + int(machine.mac[-2:], 16)}"


def uuid(site):
    client_id(site)
    site.identify = identities.by_uuid


def circuit(site):
    default(site)
    switch = site.stack.enter_context(Switch(site.lab, 78))
    site.identify = identities.by_circuit
    site.connect = lambda client: switch.plug(client, identities.port_of(client))
    site.reserve = lambda machine: f"{switch.prefix}{10 + int(machine.mac[-2:], 16)}"


def interface(site):
    form(site)
    vlan = Vlan(site.lab, 30)
    for node in site.lab.nodes:
        vlan.plug(node)
    vlan.declare()
    site.service = vlan.service
    site.add_service_address(f"{PREFIX}.5")
    site.connect = lambda client: site.lab.sw("ip", "link", "set", client.name, "master", vlan.bridge)
    site.reserve = lambda machine: f"{vlan.prefix}{30 + int(machine.mac[-2:], 16)}"


def ipv6_only(site):
    site.lab.stop_router()
    form(site)
    site.workplace.pxectl("subnet", "add", "lab6", ipv6.SUBNET)
    site.families, site.service = "6", ipv6.SERVICE
    site.add_service_address()


def dual(site):
    """The firmware boots by IPv6. iPXE then prefers the boot file of DHCPv4."""
    site.lab.stop_router()
    form(site)
    site.workplace.pxectl("subnet", "add", "lab6", ipv6.SUBNET)
    site.families = "64"
    site.add_service_address(ipv6.SERVICE)


def https(site):
    default(site)
    site.workplace.pxectl("cluster", "set", "https=on")
    site.enrol_authority()


def api(site):
    default(site)
    host = site.lab.client("admin", "52:54:00:79:01:03")
    host.run("ip", "addr", "add", f"{PREFIX}.8/24", "dev", "eth0")
    site.operator = Api(site, host)


def upgrade(site):
    """The last node still runs the previous release. The operator has the new pxectl."""
    for node in site.lab.nodes:
        node.bin = PREVIOUS_BUILD
    default(site)
    for node in site.lab.nodes[:2]:
        node.kill(signal.SIGTERM)
        node.bin = Path(BUILD)
        node.start()
        node.pxectl("health", "--wait")


class Served(Node):
    """The node of `pxectl serve --data`."""

    @property
    def conf(self):
        return self.dir / "served"

    @property
    def log(self):
        return self.conf / "pxed.log"

    def start(self, wait=True):
        files = [] if self.conf.exists() else [serving.make_tree(self.dir / "first", {"vmlinuz": bytes(514) + b"HdrS" + bytes(4096)}) / "vmlinuz"]
        server = serving.Server(self, *files, "--data", self.conf, "--interface", "eth0", "--name", self.name).wait_ready_or_ended()
        assert serving.READY in server.messages(), server.messages()
        self.process = server.process

    def kill(self, sig=signal.SIGKILL):
        os.killpg(self.process.pid, sig)
        self.process.wait(timeout=PATIENCE)
        self.process = None
        # The node leaves its namespace with its main thread, but keeps the lock until its last thread has ended.
        wait_for("the node to end", lambda: run("flock", "--nonblock", self.conf, "true", check=False).returncode == 0)


def serve(site):
    lab = site.lab
    site.workplace = lab.nodes[0] = Served(lab, 1)
    site.service = BESIDE_OTHER_SERVER
    site.workplace.start()
    site.stack.enter_context(beside_dnsmasq(lab))
    reserve_on_other_server(site)


@contextlib.contextmanager
def site_in(mode):
    name = f"pxm{os.getpid()}"
    try:
        lab = make_lab(name, **SHAPES.get(mode, {"nodes": 3}))
        with contextlib.ExitStack() as stack:
            site = Site(lab, stack)
            site.mode = mode
            globals()["ipv6_only" if mode == "ipv6" else mode](site)
            yield site
        finish(lab)
    finally:
        remove(name)
