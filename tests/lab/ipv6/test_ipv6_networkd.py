"""Debian 13's systemd-networkd follows the nodes' router advertisements, whose router lifetime is 0."""

import json
from pathlib import Path

import ipv6
import packaged
import pytest

from lab import PREFIX6, run, spawn, wait_for

pytestmark = pytest.mark.release
LIBRARIES = "usr/lib/x86_64-linux-gnu"
DNS, OTHER_DNS = f"{PREFIX6}53", f"{PREFIX6}54"


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(nodes=1, node_addresses=True, service=False) as made:
        yield made


class Networkd:
    """Without WithoutRA=, only an advertisement starts DHCPv6. Its other libraries are this host's."""

    def __init__(self, host):
        libc, ssl, shared, systemd = (packaged.package("trixie", name) for name in ("libc6", "libssl3t64", "libsystemd-shared", "systemd"))
        conf = host.dir / "eth0.network"
        conf.write_text("[Match]\nName=eth0\n[Network]\nDHCP=ipv6\n")
        # With a writable /sys, networkd waits for udev.
        prepare = ('mount -o remount,ro,bind /sys; mkdir -p /run/systemd/network /run/systemd/netif; cp "$0" /run/systemd/network; '
                   'chown -R systemd-network /run/systemd/netif; exec "$@"')
        with open(host.dir / "log", "wb") as log:
            self.process = spawn(host.isolated("sh", "-c", prepare, conf, libc / LIBRARIES / "ld-linux-x86-64.so.2", "--library-path",
                                               f"{libc / LIBRARIES}:{ssl / LIBRARIES}:{shared / LIBRARIES}/systemd",
                                               systemd / "usr/lib/systemd/systemd-networkd"), stdout=log, stderr=log)

    def state(self, key):
        files = Path(f"/proc/{self.process.pid}/root/run/systemd/netif/links").glob("[0-9]*")
        return [word for file in files for line in file.read_text().splitlines() if line.startswith(key + "=")
                for word in line.partition("=")[2].split()]


def routes(ns):
    return {route["dst"] for route in json.loads(run("ip", "-j", "-n", ns, "-6", "route", "show", "proto", "ra").stdout)}


def start(lab, name, mac):
    host = lab.client(name, mac)
    host.run("sh", "-c", "echo 0 > /proc/sys/net/ipv6/conf/eth0/accept_ra; ip -6 addr flush dev eth0 scope global; ip -6 route flush proto ra")
    return host, Networkd(host)


def test_it_forms_an_address_and_follows_withdrawals(lab):
    node = lab.nodes[0]
    node.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateless", "--dns", f"{DNS},{OTHER_DNS}")
    host, networkd = start(lab, "slaac", "52:54:00:7d:13:01")
    [formed] = wait_for("a SLAAC address", lambda: ipv6.addresses(host.ns))
    wait_for("the link to be configured", lambda: "configured" in networkd.state("ADMIN_STATE"))
    wait_for("the name servers", lambda: set(networkd.state("DNS")) == {DNS, OTHER_DNS})
    assert routes(host.ns) == {ipv6.SUBNET}

    node.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful", "--dns", DNS)
    wait_for("the SLAAC address to be deprecated", lambda: ipv6.deprecated(host.ns) == [formed])
    wait_for("a lease", lambda: ipv6.derived(host.mac) in ipv6.addresses(host.ns))
    wait_for("a name server to go", lambda: set(networkd.state("DNS")) == {DNS})
    assert routes(host.ns) == {ipv6.SUBNET}


def test_the_managed_flag_starts_dhcpv6_and_a_withdrawal_gives_no_address(lab):
    lab.nodes[0].pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful")
    host, networkd = start(lab, "managed", "52:54:00:7d:13:02")
    wait_for("a lease", lambda: ipv6.addresses(host.ns))
    wait_for("the link to be configured", lambda: "configured" in networkd.state("ADMIN_STATE"))
    assert ipv6.addresses(host.ns) == [ipv6.derived(host.mac)] and routes(host.ns) == {ipv6.SUBNET}
    lab.nodes[0].pxectl("subnet", "remove", "lab6", "--force", "--yes")
    wait_for("the on-link route to go", lambda: not routes(host.ns))
