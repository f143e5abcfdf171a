"""[P11] Faults of the network, on the leader and on a follower of one, two and three nodes. A new machine boots if any node can serve it,
and `health` names a node that is harmed. With -s, each test prints the interruption that it measured."""

import contextlib
import os
import re
import time

import firewalls
import ipv6
import pytest
import serving
from conftest import GUEST, finish, make_lab
from fabric import Cache, Prober, packed, rules
from half_alive import REPORTED_S, broken_link, neighbour, one_way_link, print_figure
from matrix.machine import Machine
from test_service import others, spread

from lab import PREFIX, PREFIX6, remove, run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P11")]

KERNEL = b"kernel" * 1000
FLAP_PERIOD_S, FLAPS, MOVES_MAX = 20, 4, 4


def cells(*in_full, sizes=(1, 2, 3)):
    """The cells that are not listed run only with --release."""
    return pytest.mark.parametrize("site, role", [
        pytest.param(size, role, marks=[] if (size, role) in in_full else [pytest.mark.release], id=f"{size}-{role}")
        for size in sizes for role in ("leader", "follower")[:size]], indirect=["site"])


def make_site(name, size):
    """It has a service address of each family for each node."""
    lab = make_lab(name, size)
    lab.stop_router()
    lab.form()
    lab.numbers, node = iter(range(1, 200)), lab.nodes[0]
    lab.service = [f"{prefix}{5 + i}" for prefix in (f"{PREFIX}.", PREFIX6) for i in range(size)]
    node.pxectl("cluster", "set", "service-mac=yes")
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "os", serving.make_tree(lab.dir / "os", {"vmlinuz": KERNEL, "small": b"small"}))
    node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "vmlinuz")
    node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1", "--profile", "os")
    node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
    node.pxectl("subnet", "add", "lab6", ipv6.SUBNET, "--profile", "os")
    lab.watcher, lab.cache = new_host(lab), new_host(lab)
    lab.watcher.run("ip", "addr", "add", f"{PREFIX}.20/24", "dev", "eth0")
    ipv6.add_address(lab.watcher.ns, f"{PREFIX6}20")
    return lab


@pytest.fixture(scope="module")
def clusters():
    """By their size. Each is made when it is first needed."""
    made = {}
    try:
        yield made
        for lab in made.values():
            finish(lab)
    finally:
        for size in (1, 2, 3):
            remove(f"pxf{size}x{os.getpid()}")


@pytest.fixture
def site(request, clusters):
    """It is healthy before and after the test, and each node has service addresses."""
    size = request.param
    lab = clusters[size] = clusters.get(size) or make_site(f"pxf{size}x{os.getpid()}", size)
    spread(lab, lab.service, again=True)
    lab.wait_healthy()
    yield lab
    for node in lab.nodes:
        if node.process is None:
            node.start()
    lab.wait_healthy()


def new_host(lab):
    number = next(lab.numbers)
    return lab.client(f"m{number}", f"52:54:00:7f:00:{number:02x}")


def health(node):
    return node.json("--node", node.name, "health", check=False)


def wait_reason(asked, pattern):
    began = time.monotonic()
    wait_for(f"the health of {asked.name} to say '{pattern}'", lambda: re.search(pattern, "\n".join(health(asked)["reasons"])), every=0.5)
    print_figure("health", time.monotonic() - began, REPORTED_S)
    assert not health(asked)["healthy"]


def node_in(lab, role):
    leader = lab.leader()
    return leader if role == "leader" else others(lab, leader)[0]


def probing(lab):
    return Prober(lab.watcher, lab.service, "os/small", "os/vmlinuz").running()


def boots(lab, family="4"):
    assert Machine(new_host(lab), family).boot().kernel == KERNEL


def wait_given_up(lab, node):
    wait_for(f"the others to have the addresses of {node.name}", lambda: all(
        len(found := lab.holders(ip)) == 1 and node not in found for ip in lab.service))


def doctor(node, level="bad"):
    return [finding["text"] for finding in node.json("doctor", check=False)["findings"] if finding["level"] == level]


@pytest.mark.parametrize("site", [1], indirect=True)
def test_doctor_tests_the_port_of_a_single_node_with_the_gateway(site):
    node = site.nodes[0]
    assert not any("large frames" in text for text in doctor(node, "warn"))
    with rules(site.sw, "bridge", "forward", f"oifname {node.port} meta length > 1200 drop"):
        assert any("drops large frames" in text for text in doctor(node, "warn"))


@cells((2, "leader"), (3, "follower"), sizes=(2, 3))
def test_a_port_drops_large_frames(site, role):
    odd = node_in(site, role)
    cause = f"switch port of {odd.name} drops frames of 1500 bytes"
    drops = [f"{side} {odd.port} meta length > 1200 drop" for side in ("iifname", "oifname")]
    with probing(site) as prober, rules(site.sw, "bridge", "forward", *drops):
        wait_reason(others(site, odd)[0], cause)
        wait_given_up(site, odd)
        prober.wait_served()
        boots(site)
        assert any(cause in text for text in doctor(odd))
    print(f"interruption {prober.longest_gap():.1f} s")


@pytest.mark.parametrize("fault", [one_way_link, broken_link])
@cells(sizes=(2, 3))
def test_the_service_addresses_stay_in_use_while_a_link_fails(site, role, fault):
    odd = node_in(site, role)
    other = neighbour(odd)  # this needs a leader, which a pair loses with the link
    with probing(site) as prober:
        with fault(odd):
            wait_reason(other, "receives nothing|is down")
            boots(site)
            time.sleep(REPORTED_S / 2)  # the duration is the fault
            prober.wait_served()
        site.wait_healthy()
        prober.wait_served()
    print(f"interruption {prober.longest_gap():.1f} s")


@cells((1, "leader"), (2, "leader"), (3, "follower"))
def test_the_switch_answers_from_its_cache(site, role):
    with Cache(site.cache, site.service).running() as cache:
        spread(site, site.service, again=True)  # the cache learns from the announcements
        victim = node_in(site, role)
        wait_for("the test of the virtual MAC addresses", lambda: len(site.nodes) == 1 or all(
            node.get("service_mac_lack", "NONE").endswith("NONE") for node in victim.own_status()["nodes"]))
        with probing(site) as prober:
            lost = {packed(ip) for ip in site.service if site.holders(ip) == [victim]}
            cache.probes_answered.clear()
            victim.kill()
            if len(site.nodes) == 1:
                victim.start()
            else:
                wait_given_up(site, victim)
                wait_reason(others(site, victim)[0], rf"{victim.name}\b.* down")
            prober.wait_served()
        assert lost and lost <= cache.probes_answered
        boots(site)
    print(f"interruption {prober.longest_gap():.1f} s for {len(lost)} addresses")


@pytest.mark.parametrize("site", [3], indirect=True)
def test_an_isolated_node_neither_keeps_nor_takes_an_address_behind_a_cache(site):
    """Only replication is cut. The switch passes no ARP probe on, so the nodes rely on their own frames."""
    with Cache(site.cache, site.service).running() as cache:
        spread(site, site.service, again=True)
        cut = node_in(site, "follower")
        with rules(cut.exec, "inet", "input", "tcp dport 7440 drop", "tcp sport 7440 drop"):
            wait_given_up(site, cut)
            cut.mark_log()
            for _ in range(5):
                cache.probes_answered.clear()
                wait_for("its next probes", lambda: len(cache.probes_answered) == len(site.service))
            assert "address acquired" not in cut.logged()


@pytest.mark.parametrize("site", [2], indirect=True)
def test_a_pair_behind_a_cache_keeps_its_addresses_apart_and_names_a_failed_connection(site):
    first, second = site.nodes
    with Cache(site.cache, site.service).running():
        spread(site, site.service, again=True)
        for node in site.nodes:
            node.mark_log()
        with rules(first.exec, "inet", "input", "tcp dport 7440 drop", "tcp sport 7440 drop"):
            wait_reason(first, f"its pxed runs, but its connection to {first.name} fails")
            assert "address acquired" not in first.logged() + second.logged()


@pytest.mark.parametrize("site", [2], indirect=True)
def test_a_switch_that_blocks_the_frames_of_the_nodes_causes_a_warning(site):
    node = site.nodes[0]
    with rules(site.sw, "bridge", "forward", "ether type 0x88b5 drop"):
        wait_for("the warning", lambda: any("0x88B5" in text for text in node.own_status()["warnings"]))
        assert any("0x88B5" in text for text in doctor(node, "warn")) and health(node)["healthy"]


# Sends a spanning tree BPDU on a port, as a switch does while the port does not forward.
BPDU = ("import socket, sys; s = socket.socket(socket.AF_PACKET, socket.SOCK_RAW); s.bind((sys.argv[1], 0)); "
        "s.send(bytes.fromhex('0180c2000000 020000000001 0026 424203').ljust(60, bytes(1)))")


@cells((2, "leader"), (3, "follower"))
def test_a_port_is_learning_while_its_node_starts(site, role):
    late = node_in(site, role)
    late.kill()
    site.sw("bridge", "link", "set", "dev", late.port, "state", "2")
    try:
        with contextlib.ExitStack() as stack:
            if others(site, late):
                wait_given_up(site, late)
                prober = stack.enter_context(probing(site))
            late.mark_log()
            late.start()
            site.sw("/usr/bin/python3", "-c", BPDU, late.port)
            if others(site, late):
                wait_reason(late, rf"{late.name} has received no traffic .* Spanning tree")
                wait_reason(others(site, late)[0], rf"{late.name}\b.* down")
                boots(site)
                prober.wait_served()
                assert "address acquired" not in late.logged()
                print(f"interruption {prober.longest_gap():.1f} s")
    finally:
        site.sw("bridge", "link", "set", "dev", late.port, "state", "3")
    boots(site)


@pytest.mark.parametrize("site", [2], indirect=True)
def test_the_last_node_takes_over_on_a_quiet_segment(site):
    """Neither the gateway nor the dead node answers, and the only machine sends nothing."""
    dead, last = site.nodes
    with probing(site):
        pass
    with rules(site.sw, "bridge", "forward", "iifname gw drop", f"iifname {dead.port} drop"):
        dead.kill()
        wait_for(f"{last.name} to have all addresses", lambda: all(site.holders(ip) == [last] for ip in site.service))


@cells((2, "follower"))
def test_a_node_restarts_every_20_s(site, role):
    flapping, owners = node_in(site, role), {ip: [] for ip in site.service}
    marks = {node: len(node.log.read_text()) for node in site.nodes}
    with probing(site) as prober:
        for _ in range(FLAPS):
            began = time.monotonic()
            flapping.kill()
            if others(site, flapping):
                wait_given_up(site, flapping)
                wait_reason(others(site, flapping)[0], rf"{flapping.name}\b.* down")
            flapping.start()
            prober.wait_served()
            boots(site)
            time.sleep(max(0, began + FLAP_PERIOD_S - time.monotonic()))  # the period is the fault
    for node, mark in marks.items():
        for ip in re.findall(r"address acquired (\S+)", node.log.read_text()[mark:]):
            owners[ip].append(node.name)
    moves = max(map(len, owners.values())) if others(site, flapping) else 0
    assert moves <= MOVES_MAX, owners
    print(f"at most {moves} moves of an address, interruption {prober.longest_gap():.1f} s")


def wait_probes(node):
    """Until the node has tested its firewall often enough to report a closed port."""
    node.exec("nft", "table ip seen { chain c { type filter hook prerouting priority -400; ip ttl 0 tcp dport 80 counter; }; }")
    wait_for("four tests", lambda: int(re.search(r"packets (\d+)", node.exec("nft", "list table ip seen").stdout)[1]) >= 4)
    node.exec("nft", "delete table ip seen")


STATEFUL = ("iif lo accept", "ct state established,related accept", "ct state invalid drop")
FIREWALLS = {"dhcp": ("udp dport 67 drop", r"DHCP \(UDP 67\) from.* from 0.0.0.0"),
             "subnet": (f"ip saddr != {PREFIX}.0/24 drop", r"DHCP \(UDP 67\) from.* from 0.0.0.0"),
             "tftp": ("udp dport 69 drop", r"TFTP \(UDP 69\), TFTP over IPv6 \(UDP 69\) from"),
             "http": ("tcp dport 80 reject", r"HTTP \(TCP 80\), HTTP over IPv6 \(TCP 80\) from"),
             "ipv6": ("meta nfproto ipv6 drop", r"neighbour discovery .*, TFTP over IPv6 .*, HTTP over IPv6")}


@pytest.mark.parametrize("name", [pytest.param(name, marks=[pytest.mark.release] if name in ("dhcp", "tftp") else []) for name in FIREWALLS])
@cells((1, "leader"), (3, "follower"))
def test_the_hosts_firewall_drops_a_service(site, role, name):
    closed, (rule, cause) = node_in(site, role), FIREWALLS[name]
    with probing(site) as prober, rules(closed.exec, "inet", "input", *STATEFUL, rule):
        wait_reason((others(site, closed) or [closed])[0], f"firewall of {closed.name} drops {cause}")
        if others(site, closed):
            wait_given_up(site, closed)
            prober.wait_served()
            boots(site, "6" if name == "ipv6" else "4")
            print(f"interruption {prober.longest_gap():.1f} s")


@pytest.mark.parametrize("site", [1], indirect=True)
def test_a_firewall_that_admits_just_what_machines_send_is_no_fault(site):
    """It admits only the service addresses, and drops DHCPv6, which the node reads ahead of it. Loading it removes the node's tables."""
    node, (ip4, ip6) = site.nodes[0], site.service
    admitted = ["ip saddr 0.0.0.0 ip daddr 255.255.255.255 udp sport 68 udp dport 67",
                "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } ip6 hoplimit 255",
                *(f"{family} saddr {subnet} {family} daddr {ip} {port}" for port in ("udp dport { 69, 32768-60999 }", "tcp dport 80")
                  for family, subnet, ip in (("ip", f"{PREFIX}.0/24", ip4), ("ip6", ipv6.SUBNET, ip6)))]

    def probes_admitted():
        return min(map(int, re.findall(r"packets (\d+)", node.exec("nft", "list", "table", "inet", "fault").stdout)))
    node.exec("nft", "flush", "ruleset")
    with rules(node.exec, "inet", "input", *STATEFUL, *(f"iifname eth0 {match} counter accept" for match in admitted), "drop"):
        wait_for("three tests of each rule", lambda: probes_admitted() >= 3)
        boots(site, "4")
        boots(site, "6")
        assert health(node)["healthy"] and "the firewall on" not in node.logged()


@pytest.mark.parametrize("name", [pytest.param(name, marks=[pytest.mark.release] if name == "ufw" else []) for name in firewalls.USUAL])
@pytest.mark.parametrize("site", [1], indirect=True)
def test_a_usual_firewall_with_the_ports_of_the_manual_is_no_fault(site, name):
    node = site.nodes[0]
    node.exec("nft", "-f", "-", input="flush ruleset\n" + firewalls.USUAL[name])
    node.exec("conntrack", "--flush")  # NAT ignores the flows that earlier tests have left
    try:
        wait_probes(node)
        node.exec("nft", "flush table inet pxed_check")
        wait_probes(node)
        boots(site, "4")
        boots(site, "6")
        assert health(node)["healthy"] and "the firewall on" not in node.logged()
    finally:
        node.exec("nft", "delete table inet site")


@pytest.mark.parametrize("site", [1], indirect=True)
def test_a_site_with_only_relayed_machines_has_its_firewall_tested(site):
    node = site.nodes[0]
    node.pxectl("subnet", "set", "lab", "--dhcp", "off")
    node.pxectl("subnet", "add", "relayed", "10.31.0.0/24", "--gateway", "10.31.0.1")
    node.pxectl("pool", "add", "relayed", "--subnet", "relayed", "--range", "10.31.0.100-10.31.0.199")
    with rules(node.exec, "inet", "input", "ip saddr != 10.31.0.1 udp dport 67 drop"):
        wait_probes(node)
        assert health(node)["healthy"] and "the firewall on" not in node.logged()
    with rules(node.exec, "inet", "input", "udp dport 67 drop"):
        wait_reason(node, r"drops DHCP \(UDP 67\) from.* through a relay")
    node.pxectl("pool", "remove", "relayed")
    node.pxectl("subnet", "remove", "relayed")
    node.pxectl("subnet", "set", "lab", "--dhcp", "on")


@pytest.mark.parametrize("site", [1], indirect=True)
def test_the_table_of_a_killed_daemon_does_not_stay(site):
    node = site.nodes[0]

    def has_table():
        return "pxed_check" in node.exec("nft", "list", "tables").stdout
    wait_for("the table", has_table)
    node.pxectl("cluster", "set", "firewall-check=no")
    wait_for("the table's removal", lambda: not has_table())
    node.kill()
    node.exec("nft", "add table inet pxed_check")  # as if the node had died before that change
    node.start()
    wait_for("the old table's removal", lambda: not has_table())
    node.pxectl("cluster", "set", "firewall-check=default")


@pytest.mark.parametrize("site", [1], indirect=True)
def test_doctor_names_the_firewall_and_accepts_one_that_admits_only_machines(site):
    node = site.nodes[0]
    admitted = ["iifname eth0 udp dport 67 accept", f"iifname eth0 ip saddr {PREFIX}.100-{PREFIX}.199 tcp dport 80 ct state new accept"]
    with rules(node.exec, "ip", "input", *STATEFUL, *admitted, "drop"):
        wait_reason(node, r"drops TFTP \(UDP 69\) from")
        assert any("firewall of pxe1 drops TFTP" in text for text in doctor(node))
        node.pxectl("cluster", "set", "firewall-check=no")
        site.wait_healthy()
    node.pxectl("cluster", "set", "firewall-check=default")
    assert not [name for name, count in node.counters().items() if count and re.search("malformed|strays", name)]


@pytest.mark.parametrize("site", [1], indirect=True)
def test_doctor_names_a_device_that_answers_for_a_whole_pool(site):
    node, device = site.nodes[0], new_host(site)
    assert not any(device.mac in text for text in doctor(node))
    device.run("sh", "-ec", f"ip route add local {PREFIX}.128/25 dev lo; ip route add local {PREFIX}.96/27 dev lo")
    try:
        assert any(f"{device.mac} answers ARP for" in text for text in doctor(node))
    finally:
        site.sw("ip", "link", "del", device.name)


@contextlib.contextmanager
def behind_tunnel(lab, mtu):
    """Yields a host behind a router whose far link has this MTU. It ignores fragments, as some firmware does (FIELD 49)."""
    router, far, node = new_host(lab), new_host(lab), lab.nodes[0]
    lab.sw("ip", "link", "del", far.name)
    run("ip", "link", "add", "eth1", "netns", router.ns, "mtu", mtu, "type", "veth", "peer", "name", "eth0", "netns", far.ns, "mtu", mtu)
    router.run("sh", "-ec", f"ip addr add {PREFIX}.2/24 dev eth0; ip addr add {PREFIX6}2/64 dev eth0 nodad; ip link set eth1 up; "
               "ip addr add 10.30.0.1/24 dev eth1; ip addr add 2001:db8:30::1/64 dev eth1 nodad; "
               "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
    far.run("sh", "-ec", "ip link set eth0 up; ip addr add 10.30.0.50/24 dev eth0; ip addr add 2001:db8:30::50/64 dev eth0 nodad; "
            "ip route add default via 10.30.0.1; ip route add default via 2001:db8:30::1; "
            "nft 'table inet rom { chain c { type filter hook prerouting priority -500; "
            "ip frag-off & 0x3fff != 0 drop; exthdr frag exists drop; }; }'")
    ipv6.link_local(router.ns)
    for one in lab.nodes:
        one.exec("ip", "route", "replace", "10.30.0.0/24", "via", f"{PREFIX}.2")
        one.exec("ip", "route", "replace", "2001:db8:30::/64", "via", f"{PREFIX6}2", "dev", "eth0", "onlink")
    node.pxectl("subnet", "add", "far", "10.30.0.0/24", "--mtu", mtu, "--dhcp", "off")
    node.pxectl("subnet", "add", "far6", "2001:db8:30::/64", "--mtu", mtu, "--dhcp", "off")
    try:
        yield far
    finally:
        node.pxectl("subnet", "remove", "far")
        node.pxectl("subnet", "remove", "far6")
        lab.sw("ip", "link", "del", router.name)


def granted_blksize(host, ip):
    """Loads the kernel in windows of four blocks."""
    done = host.run("atftp", "--trace", "--option", "blksize 1468", "--option", "windowsize 4", "-g", "-r", "os/vmlinuz", "-l", host.dir / "got", ip)
    assert (host.dir / "got").read_bytes() == KERNEL
    return int(re.search(r"OACK <.*blksize: (\d+)", done.stdout + done.stderr)[1])


@pytest.mark.parametrize("site", [1, pytest.param(2, marks=pytest.mark.release), pytest.param(3, marks=pytest.mark.release)], indirect=True)
def test_tftp_blocks_fit_a_tunnel(site):
    """Every node owns one of the addresses, so this covers the leader and the followers."""
    with behind_tunnel(site, 1400) as far:
        assert [granted_blksize(far, ip) for ip in site.service] == [1348 if ":" in ip else 1368 for ip in site.service]
        assert far.run("curl", "-fsS", f"http://{site.service[0]}/os/vmlinuz").stdout.encode() == KERNEL
        assert granted_blksize(site.watcher, site.service[0]) == 1468
        site.nodes[0].pxectl("cluster", "set", "tftp-blksize=1024")
        assert [granted_blksize(host, site.service[0]) for host in (far, site.watcher)] == [1024, 1024]
        site.nodes[0].pxectl("cluster", "set", "tftp-blksize=none")


@pytest.mark.vm
@pytest.mark.parametrize("site", [3], indirect=True)
def test_a_machine_boots_behind_a_cache_while_its_node_is_killed(site):
    """The machine reaches only the service address, so the script cannot fall back to a node's own."""
    node, ip = site.nodes[0], site.service[0]
    node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img")
    node.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", "console=ttyS0 quiet",
                "--own-ipxe", "yes")
    machine = site.machine("vm", "52:54:00:7f:01:01", "bios")
    node.pxectl("host", "add", "vm", "--mac", machine.mac, "--profile", "tiny")
    own = ", ".join(one.ip for one in site.nodes)
    with Cache(site.cache, [ip]).running() as cache, contextlib.ExitStack() as stack:
        spread(site, [ip], again=True)
        site.sw("nft", "add", "rule", "bridge", "fault", "c", f"ether saddr {machine.mac} ip daddr {{ {own} }} drop")
        machine.start()
        stack.callback(machine.stop)
        site.limit_rate(machine.tap, "20mbit", burst="64kb", latency="100ms")
        wait_for("the kernel's download", lambda: "vmlinuz" in machine.console(), 300, every=0.05)
        site.holders(ip)[0].kill()
        assert machine.wait()[0]["payload"] == "ok", machine.last_words()
        assert packed(ip) in cache.probes_answered
