"""dhclient, dhcpcd and systemd-networkd get and renew DHCPv6 leases from three nodes, directly and through ISC's relay."""

import json
import signal
import subprocess
from pathlib import Path

import ipv6
import pytest

from lab import PREFIX6, Client, run, spawn, wait_for, wait_without

LEASE_S = 40  # networkd lets its timers run up to 10 s late
FAR = "2001:db8:78::"
DNS = f"{PREFIX6}2"
HOOK = """#!/bin/sh
[ -n "$CONFIGURE" ] && [ -n "$new_ip6_address" ] &&
    ip addr replace "$new_ip6_address/128" dev eth0 valid_lft "$new_max_life" preferred_lft "$new_preferred_life"
[ -n "$new_dhcp6_name_servers" ] && echo "DNS=$new_dhcp6_name_servers" > "$OUT"
exit 0
"""


class System:
    """A machine that runs one of the clients. Its lease is what its kernel has."""

    def __init__(self, host, program, prefix):
        self.host, self.program, self.address = host, program, ipv6.derived(host.mac, prefix=prefix)
        hook, conf, self.told = host.dir / "hook", host.dir / "conf", host.dir / "told"
        hook.write_text(HOOK)
        hook.chmod(0o755)
        conf.write_text({
            "dhclient": "request dhcp6.name-servers;\n",
            "dhcpcd": f"ipv6only\nnoipv6rs\nia_na 1\nnodelay\noption dhcp6_name_servers\nscript {hook}\nenv OUT={self.told}\n",
            "networkd": "[Match]\nName=eth0\n[Network]\nDHCP=ipv6\n[DHCPv6]\nWithoutRA=solicit\n"}[program])
        words = {
            "dhclient": ["dhclient", "-6", "-d", "-cf", conf, "-lf", host.dir / "leases", "--no-pid", "-sf", hook,
                         "-e", f"OUT={self.told}", "-e", "CONFIGURE=1", "eth0"],
            "dhcpcd": ["sh", "-c", 'mkdir -p /run/dhcpcd; exec dhcpcd -B -f "$0" eth0', conf],
            # With a writable /sys, networkd waits for udev.
            "networkd": ["sh", "-c", "mount -o remount,ro,bind /sys; mkdir -p /run/systemd/network /run/systemd/netif; "
                         'cp "$0" /run/systemd/network/eth0.network; chown -R systemd-network /run/systemd/netif; '
                         "exec /usr/lib/systemd/systemd-networkd", conf]}[program]
        ipv6.link_local(host.ns)
        with open(host.dir / "log", "wb") as log:
            self.process = spawn(host.isolated(*words), stdout=log, stderr=log)

    def seconds_left(self):
        """Of its address; 0 without it."""
        shown = json.loads(run("ip", "-j", "-n", self.host.ns, "-6", "addr", "show", "dev", "eth0", "scope", "global").stdout)
        lifetimes = {each["local"]: each["valid_life_time"] for link in shown for each in link["addr_info"] if each}
        assert set(lifetimes) <= {self.address}, lifetimes
        return lifetimes.get(self.address, 0)

    def name_servers(self):
        if self.program == "networkd":
            files = list(Path(f"/proc/{self.process.pid}/root/run/systemd/netif/links").glob("[0-9]*"))
        else:
            files = [self.told] if self.told.exists() else []
        return {word for file in files for line in file.read_text().splitlines() if line.startswith("DNS=") for word in line[4:].split()}


def behind(lab, router, name, mac):
    """A machine on the router's bridge."""
    machine = Client(lab, name, mac)
    machine.dir.mkdir()
    run("ip", "netns", "add", machine.ns)
    run("ip", "link", "add", "eth0", "netns", machine.ns, "address", mac, "type", "veth", "peer", "name", name, "netns", router.ns)
    run("ip", "-n", router.ns, "link", "set", name, "master", "far", "up")
    run("ip", "-n", machine.ns, "link", "set", "eth0", "up")
    return machine


def add_relay(lab):
    router = lab.client("relay", "52:54:00:7c:06:fe")
    ipv6.add_address(router.ns, f"{PREFIX6}9")
    run("ip", "-n", router.ns, "link", "add", "far", "up", "type", "bridge", "mcast_snooping", "0")
    run("ip", "-n", router.ns, "addr", "add", f"{FAR}1/64", "dev", "far", "nodad")
    lab.nodes[0].pxectl("subnet", "add", "far6", f"{FAR}/64", "--lease", f"{LEASE_S}s", "--dns", DNS)
    return router


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment() as made:
        made.nodes[0].pxectl("subnet", "set", "lab6", "--lease", f"{LEASE_S}s", "--dns", DNS)
        yield made


@pytest.fixture(scope="module")
def systems(lab):
    router, programs = add_relay(lab), ("dhclient", "dhcpcd", "networkd")
    near = [lab.client(program, f"52:54:00:7c:06:{number:02x}") for number, program in enumerate(programs, 1)]
    far = [behind(lab, router, f"far-{program}", f"52:54:00:7c:07:{number:02x}") for number, program in enumerate(programs, 1)]
    wait_for("the relay's link-local addresses", lambda: "tentative" not in router.run("ip", "-6", "addr").stdout)
    # Without an address to forward to, the relay uses the group of all DHCPv6 servers.
    spawn(router.isolated("dhcrelay", "-6", "-d", "--no-pid", "-l", "far", "-u", "eth0"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    every = [System(host, program, prefix) for hosts, prefix in ((near, PREFIX6), (far, FAR)) for host, program in zip(hosts, programs)]
    for system in every:
        wait_for(f"{system.host.name} to get {system.address}", system.seconds_left)
    return every


def wait_renewed(systems):
    """Until the lifetime of each address has grown."""
    least = {system: system.seconds_left() for system in systems}

    def waiting():
        for system, before in list(least.items()):
            least[system] = system.seconds_left()
            if least[system] > before + 1:
                del least[system]
        return [f"{system.host.name}: {(system.host.dir / 'log').read_text()[-1000:]}" for system in least]
    wait_without("every client to renew", waiting)


def leases(node):
    return {lease["mac"]: lease["ip"] for lease in node.json("lease", "list")["leases"]}


@pytest.mark.promise("P6")
def test_each_gets_its_derived_address_and_the_name_server(lab, systems):
    for system in systems:
        wait_for(f"{system.host.name} to know its name server", lambda s=system: s.name_servers() == {DNS})
    assert leases(lab.nodes[2]) == {system.host.mac: system.address for system in systems}


@pytest.mark.full
def test_each_renews_after_the_leader_is_killed(healthy, systems):
    healthy.leader().kill()
    wait_renewed(systems)
    assert leases(healthy.leader()) == {system.host.mac: system.address for system in systems}


@pytest.mark.full
def test_each_renews_with_one_node_alone(healthy, systems):
    for node in healthy.nodes[:2]:
        node.kill(signal.SIGKILL)
    wait_renewed(systems)
