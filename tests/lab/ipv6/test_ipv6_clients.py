"""dhclient, dhcpcd, systemd-networkd and BusyBox get and renew DHCPv6 leases from three nodes, directly and through ISC's relay.

A second relay copies the messages on the nodes' own link, where the clients' link-local addresses do not contain their MAC addresses."""

import ipaddress
import json
import signal
from pathlib import Path

import ipv6
import packaged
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
BUSYBOX_HOOK = """#!/bin/sh
case $1 in bound|renew) ip addr replace "$ipv6/64" dev eth0 nodad; echo "$1 $ipv6" >> "$OUT" ;; esac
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

    def lifetimes(self):
        shown = json.loads(run("ip", "-j", "-n", self.host.ns, "-6", "addr", "show", "dev", "eth0", "scope", "global").stdout)
        return {each["local"]: each["valid_life_time"] for link in shown for each in link["addr_info"] if each}

    def seconds_left(self):
        """Of its address; 0 without it."""
        lifetimes = self.lifetimes()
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


def hide_mac(host):
    """Gives it a link-local address like those of RFC 7217."""
    run("ip", "-n", host.ns, "link", "set", "eth0", "addrgenmode", "none")
    run("ip", "-n", host.ns, "-6", "addr", "flush", "dev", "eth0", "scope", "link")
    ipv6.add_address(host.ns, f"fe80::7217:{host.mac[-2:]}")
    return host


def start_relay(router, card):
    """Without an address to forward to, the relay uses the group of all DHCPv6 servers. It does not add option 79."""
    wait_for("the relay's link-local addresses", lambda: "tentative" not in router.run("ip", "-6", "addr").stdout)
    log = router.dir / "log"
    with open(log, "wb") as out:
        spawn(router.isolated("dhcrelay", "-6", "-d", "--no-pid", "-l", card, "-u", "eth0"), stdout=out, stderr=out)
    wait_for("the relay to start", lambda: "Sending on" in log.read_text())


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
def router(lab):
    made, copier = add_relay(lab), lab.client("copier", "52:54:00:7c:06:fd")
    ipv6.add_address(copier.ns, f"{PREFIX6}8")
    start_relay(made, "far")
    start_relay(copier, "eth0")
    return made


@pytest.fixture(scope="module")
def systems(lab, router):
    programs = ("dhclient", "dhcpcd", "networkd")
    near = [hide_mac(lab.client(program, f"52:54:00:7c:06:{number:02x}")) for number, program in enumerate(programs, 1)]
    far = [behind(lab, router, f"far-{program}", f"52:54:00:7c:07:{number:02x}") for number, program in enumerate(programs, 1)]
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
    return sorted((lease.get("mac", ""), lease["ip"]) for lease in node.json("lease", "list")["leases"])


def expected_leases(systems):
    return sorted((system.host.mac, system.address) for system in systems)


@pytest.mark.promise("P6")
def test_each_gets_its_derived_address_and_the_name_server(lab, systems):
    for system in systems:
        wait_for(f"{system.host.name} to know its name server", lambda s=system: s.name_servers() == {DNS})
    wait_for("the relay's copies", lambda: lab.nodes[2].counters().get("dhcp6_dropped_copy"))
    assert leases(lab.nodes[2]) == expected_leases(systems)


@pytest.mark.full
def test_each_renews_after_the_leader_is_killed(healthy, systems):
    healthy.leader().kill()
    wait_renewed(systems)
    assert leases(healthy.leader()) == expected_leases(systems)


@pytest.mark.full
def test_each_renews_with_one_node_alone(healthy, systems):
    for node in healthy.nodes[:2]:
        node.kill(signal.SIGKILL)
    wait_renewed(systems)


@pytest.mark.full
@pytest.mark.parametrize("path", ["direct", "relayed"])
def test_busybox_renews_by_unicast(healthy, router, path):
    """It sends the RENEW from its leased address to the address that the REPLY came from, which may be the relay's."""
    if path == "direct":
        host, prefix = hide_mac(healthy.client("busybox", "52:54:00:7c:06:10")), PREFIX6
    else:
        host, prefix = behind(healthy, router, "far-busybox", "52:54:00:7c:07:10"), FAR
    hook, told, address = host.dir / "hook", host.dir / "told", ipv6.derived(host.mac, prefix=prefix)
    hook.write_text(BUSYBOX_HOOK)
    hook.chmod(0o755)
    ipv6.link_local(host.ns)
    busybox = packaged.package("trixie", "busybox-static") / "usr/bin/busybox"  # Debian 12's lacks udhcpc6
    with open(host.dir / "log", "wb") as log:
        process = spawn(host.isolated("env", f"OUT={told}", busybox, "udhcpc6", "-f", "-i", "eth0", "-s", hook), stdout=log, stderr=log)
    try:
        wait_for("the lease", lambda: told.exists() and told.read_text())
        healthy.leader().wait_applied()
        process.send_signal(signal.SIGUSR1)
        wait_for("the renewal", lambda: len(told.read_text().splitlines()) > 1)
    finally:
        process.kill()
        process.wait()
    assert told.read_text().splitlines()[:2] == [f"{event} {ipaddress.ip_address(address).exploded}" for event in ("bound", "renew")]
    assert [ip for mac, ip in leases(healthy.nodes[0]) if mac == host.mac] == [address]
    assert not any(node.counters().get("dhcp6_dropped_unknown") for node in healthy.nodes), "it had to fall back to multicast"


@pytest.mark.full
def test_a_move_to_a_reservation_takes_a_few_messages(healthy, systems):
    first = healthy.nodes[0]
    before = first.counters()
    for number, system in enumerate(systems[:3]):
        system.address = f"{PREFIX6}5{number}"
        first.pxectl("host", "add", system.host.name, "--mac", system.host.mac, "--ip", system.address)
    for system in systems[:3]:
        wait_for(f"{system.host.name} to have {system.address} alone", lambda s=system: set(s.lifetimes()) == {s.address})
    after = first.counters()
    # The others renew meanwhile, and each message on the link is counted again as its copy.
    assert sum(after[name] - before[name] for name in ("dhcp6_renew", "dhcp6_rebind")) < 100
