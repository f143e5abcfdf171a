"""What the lab tests of IPv6 share: a segment with an IPv6 subnet, and its addresses.

    @pytest.fixture(scope="module")
    def lab():
        with ipv6.segment() as made:
            yield made
"""

import contextlib
import ipaddress
import json
import os
import subprocess

from conftest import finish, make_lab

from lab import PREFIX6, remove, run, spawn, wait_for

SUBNET = f"{PREFIX6}/64"
SERVICE = f"{PREFIX6}5"


def derived(mac, number=0, prefix=PREFIX6):
    """The address of a machine in a /64 without a pool."""
    return str(ipaddress.IPv6Address(prefix) + (number << 48) + int(mac.replace(":", ""), 16))


def addresses(ns, scope="global"):
    """The usable IPv6 addresses of eth0."""
    shown = json.loads(run("ip", "-j", "-n", ns, "-6", "addr", "show", "dev", "eth0", "scope", scope, "-tentative").stdout)
    return [address["local"] for link in shown for address in link["addr_info"] if address]


def deprecated(ns):
    """Those of the global addresses that new connections do not use."""
    shown = json.loads(run("ip", "-j", "-n", ns, "-6", "addr", "show", "dev", "eth0", "scope", "global", "deprecated").stdout)
    return [address["local"] for link in shown for address in link["addr_info"] if address]


def add_address(ns, address):
    run("ip", "-n", ns, "addr", "add", f"{address}/64", "dev", "eth0", "nodad")


def link_local(ns):
    """Waits for duplicate address detection."""
    return wait_for(f"the link-local address in {ns}", lambda: addresses(ns, "link"))[0]


@contextlib.contextmanager
def segment(nodes=3, node_addresses=False, service=True, subnet=True, ipv4=True, name="px6"):
    """A cluster with the IPv4 subnet `lab` and its pool, the IPv6 subnet `lab6` and the service address SERVICE. No router advertises.
    Without node_addresses, the nodes have only link-local IPv6 addresses. Without ipv4, they have IPv6 addresses alone,
    and there is no IPv4 subnet."""
    name = f"{name}{os.getpid()}"
    try:
        lab = make_lab(name, nodes, ipv4=ipv4)
        lab.stop_router()
        lab.numbers = iter(range(1, 200))
        for node in lab.nodes if node_addresses and ipv4 else ():
            add_address(node.ns, node.ip6)
        lab.form()
        first = lab.nodes[0]
        if ipv4:
            first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1", "--lease", "10m")
            first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        if subnet:
            first.pxectl("subnet", "add", "lab6", SUBNET, "--lease", "10m")
        if subnet and service:
            first.pxectl("cluster", "set", f"service={SERVICE}")
            wait_for("a node to own the service address", lambda: lab.holders(SERVICE))
        yield lab
        finish(lab)
    finally:
        remove(name)


@contextlib.contextmanager
def radvd(lab, options=""):
    """A router. After its first three advertisements it only answers. Its link goes down first, so no final advertisement arrives."""
    number = next(lab.numbers)
    router = lab.client(f"r{number}", f"52:54:00:aa:01:{number:02x}")
    run("ip", "netns", "exec", router.ns, "sh", "-c", "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding")
    address = link_local(router.ns)
    conf = router.dir / "radvd.conf"
    conf.write_text(f"interface eth0 {{ AdvSendAdvert on; MaxRtrAdvInterval 1800; {options}\n"
                    f"prefix {SUBNET} {{ AdvAutonomous off; }}; }};\n")
    conf.chmod(0o600)
    process = spawn(router.isolated("radvd", "--nodaemon", "--logmethod", "none", "--config", conf, "--pidfile", router.dir / "pid"),
                    stdout=subprocess.DEVNULL)
    try:
        yield address
    finally:
        run("ip", "-n", router.ns, "link", "set", "eth0", "down")
        process.terminate()
        process.wait()
