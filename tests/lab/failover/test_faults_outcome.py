"""[P11] Whatever keeps one node from serving a machine, the machine boots from another one, and `health` names the node."""

import contextlib
import re
import signal
import struct
import subprocess
import time

import guest6
import pytest
import routed
import serving
from conftest import GUEST
from fabric import rules
from half_alive import REPORTED_S
from modes import beside_dnsmasq
from routed import GIVE_UP_S, ROUTER, ROUTER6, Rack, addresses_of, router_filter, switch_filter
from test_faults_network import STATEFUL, doctor, health, node_in, wait_given_up, wait_reason
from test_service import others, set_service, spread
from vlans import Vlan

from lab import PREFIX, PREFIX6, spawn, wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P11")]

MACHINES_NEEDED, MACHINES_MAX = 3, 60


def is_balanced(lab, addresses):
    """A node that has just restarted gets its addresses one by one."""
    owned, ip6 = [addresses_of(node) for node in lab.nodes], {ip for ip in addresses if ":" in ip}

    def is_even(group):
        counts = [len(ips & group) for ips in owned]
        return sum(counts) == len(group) and max(counts) - min(counts) <= 1
    return all(map(is_even, (set(addresses), ip6, set(addresses) - ip6)))


class Clusters(contextlib.ExitStack):
    """The tests share a cluster until its size changes or one of them fails."""

    lab = None

    @contextlib.contextmanager
    def of(self, size, addresses=slice(None)):
        lab, self.lab = self.lab, None
        if lab is None or len(lab.nodes) != size:
            self.close()
            lab = self.enter_context(routed.cluster(size))
        set_service(lab, [])
        wait_for("the addresses to be gone", lambda: not any(lab.holders(ip) for ip in lab.service))
        spread(lab, lab.service[addresses], again=True)
        wait_for("the balancing to end", lambda: is_balanced(lab, lab.service[addresses]))
        lab.wait_healthy()
        for node in lab.nodes:
            node.mark_log()
        yield lab
        lab.wait_healthy()
        self.lab = lab


@pytest.fixture(scope="module")
def clusters():
    with Clusters() as made:
        yield made


def cell(*values, in_full=False):
    return pytest.param(*values, marks=[] if in_full else [pytest.mark.release])


def restart(node):
    """This ends the findings about it at once."""
    node.kill(signal.SIGTERM)
    node.start()


def wait_probed(node, count=4):
    """Until the other nodes have sent it so many TFTP probes."""
    with rules(node.exec, "ip", "prerouting", "udp dport 69 ip length > 500 counter"):
        wait_for("probes", lambda: int(re.search(r"packets (\d+)", node.exec("nft", "list table ip fault").stdout)[1]) >= count, every=0.5)


# ---- faults that the nodes find without any machine

@contextlib.contextmanager
def changed(node, change, repair):
    node.exec("sh", "-ec", change)
    try:
        yield
    finally:
        node.exec("sh", "-ec", repair)


def lost_route(router):
    return lambda node: changed(node, f"ip route del default via {router}", f"ip route add default via {router}")


def strict_rp_filter(node):
    return changed(node, f"ip link add side up type veth peer name side2; ip link set side2 up; ip route add {routed.FAR}0/24 dev side; "
                         "sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.eth0.rp_filter=1", "ip link del side")


def enslaved(node):
    """As when the host is prepared for virtual machines."""
    def move(source, target):
        return f"ip addr del {node.ip}/24 dev {source}; ip addr add {node.ip}/24 dev {target}; ip route replace default via {ROUTER}"
    return changed(node, f"ip link add vm up type bridge; ip link set eth0 master vm; {move('eth0', 'vm')}", f"{move('vm', 'eth0')}; ip link del vm")


def address_filter(node):
    return rules(node.lab.sw, "bridge", "forward", f"iifname {node.port} ip saddr != {{ {node.ip}, 0.0.0.0 }} drop")


def outgoing(match):
    return lambda node: rules(node.exec, "inet", "output", f"{match} drop")


# The fault, the cause in `health`, and the family of the machine.
FAULTS = {"route": (lost_route(ROUTER), "has no route to subnet far ", "4"),
          "route6": (lost_route(ROUTER6), "has no route to subnet far6", "6"),
          "rp_filter": (strict_rp_filter, "drops the packets from subnet far .* rp_filter", "4"),
          "enslaved": (enslaved, ".* port of a bridge", "4"),
          "addresses": (address_filter, r"fails .* \(TFTP, HTTP\) at service addresses, but not at its own", "4"),
          "tftp": (outgoing("meta nfproto ipv4 udp length > 1000"), r"fails .* \(TFTP\)\. The cause is not known", "4"),
          "http6": (outgoing("meta nfproto ipv6 tcp sport 80"), r"fails .* \(HTTP over IPv6\)\. The cause is not known", "6")}
IN_FULL = {(3, "follower", "route"), (3, "leader", "tftp")}


@pytest.mark.parametrize("size, role, name", [cell(size, role, name, in_full=(size, role, name) in IN_FULL)
                                              for size in (2, 3) for role in ("leader", "follower") for name in FAULTS])
def test_a_node_that_serves_worse_than_another_stands_aside_and_returns(clusters, size, role, name):
    fault, cause, family = FAULTS[name]
    with clusters.of(size) as lab:
        odd, rack = node_in(lab, role), Rack(lab, family, is_far=True)
        wait_probed(odd, 2)
        with fault(odd):
            wait_reason(others(lab, odd)[0], f"{odd.name} {cause}")
            wait_given_up(lab, odd)
            assert rack.boots(rack.new_mac())
            findings = doctor(odd)
            assert any(re.search(cause, text) for text in findings) and not any("firewall" in text for text in findings), findings
            assert not any("leaves the machines" in node.logged() for node in others(lab, odd))


def test_a_node_does_not_leave_its_work_to_one_that_is_faulty_too(clusters):
    with clusters.of(3) as lab:
        first, second, last = lab.nodes
        with lost_route(ROUTER)(first), lost_route(ROUTER)(second):
            for node in (first, second):
                wait_given_up(lab, node)
            with lost_route(ROUTER6)(last):
                wait_reason(first, f"{last.name} has no route")
                for node in (first, second):
                    node.wait_logged("serves the machines on eth0 again")
                rack = Rack(lab)
                assert rack.boots(rack.new_mac()) and "leaves the machines" not in last.logged()


# ---- filters that only machines meet

ADDRESSES = {"each": slice(None), "one": slice(None, None, 3), "none": slice(0)}
MATCHES = {"tftp": "udp sport > 4011", "http": "tcp sport 80", "large": "meta length > 1200"}


def boot_until_avoided(rack, odd, subnet):
    harmed = 0
    for _ in range(MACHINES_MAX):
        assert health(odd)["healthy"]
        mac = rack.new_mac()
        has_booted = rack.boots(mac)
        harmed += rack.was_blocked
        assert has_booted or (rack.boots(mac) and not rack.was_blocked)
        if harmed == MACHINES_NEEDED:
            break
    for node in rack.lab.nodes:
        wait_reason(node, f"machines of subnet {subnet} cannot load their .* from {odd.name},")
        assert node.json("status")["failover"]["code"] == "failover_none"
    for _ in range(4):
        assert rack.boots(rack.new_mac()) and not rack.was_blocked


@pytest.mark.parametrize("place, family, addresses, blocked", [
    cell("relay", "4", "each", "tftp", in_full=True), cell("relay", "4", "each", "http"), cell("relay", "4", "one", "large"),
    cell("relay", "4", "none", "tftp"), cell("relay", "4", "none", "http"), cell("relay", "6", "each", "large"),
    cell("relay", "6", "none", "tftp"), cell("link", "6", "one", "tftp", in_full=True), cell("link", "4", "none", "http"),
    cell("proxy", "4", "each", "tftp")])
def test_a_machine_that_comes_back_is_sent_to_another_node(clusters, place, family, addresses, blocked):
    with clusters.of(3, ADDRESSES[addresses]) as lab, contextlib.ExitStack() as stack:
        if place == "proxy":
            stack.callback(lab.nodes[0].pxectl, "cluster", "set", "dhcp=on")
            stack.enter_context(beside_dnsmasq(lab))
        rack = Rack(lab, family, is_far=place == "relay")
        for _ in range(2):
            assert rack.boots(rack.new_mac())
        odd = next(node for node in lab.nodes if rack.servers[0] in addresses_of(node))
        rack.blocked = addresses_of(odd)
        with (router_filter if rack.is_far else switch_filter)(odd, MATCHES[blocked]):
            boot_until_avoided(rack, odd, ("far" if rack.is_far else "lab") + family.strip("4"))
            assert addresses_of(odd) == rack.blocked
        restart(odd)


@pytest.mark.release
def test_a_subnet_returns_to_its_node_after_the_repair(clusters):
    with clusters.of(3, ADDRESSES["one"]) as lab:
        odd, = lab.holders(lab.service[0])
        rack = Rack(lab, is_far=True, blocked=addresses_of(odd))
        wait_probed(odd, 2)
        with router_filter(odd, MATCHES["tftp"]):
            boot_until_avoided(rack, odd, "far")
        wait_for("a trial", lambda: rack.boots(rack.new_mac()) and rack.servers[0] in rack.blocked, every=5)


def mounts(rack):
    """Sends MNT to the server in the kernel's arguments."""
    server = rack.machine.argument("nfsroot").split(":")[0]
    call = struct.pack("!12I4s", 1 << 31 | 48, 1, 0, 2, 100005, 3, 1, 0, 0, 0, 0, 3, b"/os")
    code = f"import socket; s = socket.create_connection(('{server}', 2049), 4); s.send({call}); assert s.recv(99)[28:32] == bytes(4)"
    return rack.client.run("python3", "-Sc", code, check=False).returncode == 0


@pytest.mark.parametrize("addresses", [cell("each"), cell("one", in_full=True)])
def test_a_machine_that_cannot_mount_its_root_gets_another_server(clusters, addresses):
    with clusters.of(3, ADDRESSES[addresses]) as lab:
        odd, = lab.holders(lab.service[0])
        odd.pxectl("profile", "add", f"root-{addresses}", "--image", "os", "--kernel", "vmlinuz", "--args", "nfsroot={{root_server}}:/os")
        odd.pxectl("subnet", "set", "lab", "--profile", f"root-{addresses}")
        rack, harmed = Rack(lab), 0
        wait_probed(odd, 2)
        with rules(odd.exec, "inet", "input", "tcp dport 2049 drop"):
            while harmed < MACHINES_NEEDED:
                assert rack.boots(mac := rack.new_mac())
                if not mounts(rack):
                    harmed += 1
                    assert rack.boots(mac) and mounts(rack)
            for node in lab.nodes:
                wait_reason(node, f"cannot load their system by NFS from {odd.name},")
            assert rack.boots(rack.new_mac()) and mounts(rack)
        odd.pxectl("subnet", "set", "lab", "--profile", "os")
        restart(odd)


@pytest.mark.release
def test_an_installer_whose_download_breaks_off_gets_another_server(clusters):
    with clusters.of(3) as lab:
        lab.nodes[0].pxectl("image", "push", "medium", serving.make_tree(lab.dir / "medium", {"iso": routed.KERNEL * 20}))
        lab.nodes[0].pxectl("profile", "set", "os", "--args", "url={{base_url}}/medium/iso")
        lab.wait_healthy()
        rack = Rack(lab, is_far=True)
        assert rack.boots(mac := rack.new_mac())
        with router_filter(*lab.holders(rack.servers[-1]), "tcp sport 80 ct bytes > 2000000"):
            assert not rack.machine.curl(rack.machine.argument("url"), "--max-time", GIVE_UP_S)
            assert rack.boots(mac) and rack.machine.follow("url")


@pytest.mark.release
def test_a_fault_on_an_additional_interface_moves_only_its_address(clusters):
    with clusters.of(3) as lab:
        vlan = Vlan(lab, 30)
        for node in lab.nodes:
            vlan.plug(node)
        vlan.declare("--profile", "os")
        set_service(lab, [*lab.service, vlan.service])
        lab.wait_healthy()
        wait_probed(vlan.owner(), 8)
        odd, rack = vlan.owner(), Rack(lab)
        lab.sw("ip", "link", "set", rack.client.name, "master", vlan.bridge)
        with outgoing(f"oifname {vlan.interface} tcp sport 80")(odd):
            wait_reason(others(lab, odd)[0], f"{odd.name} .*test downloads")
            vlan.owner(other_than=odd)
            assert rack.boots(rack.new_mac()) and "leaves the machines on eth0" not in odd.logged()


@pytest.mark.vm
@pytest.mark.parametrize("firmware, family, is_far", [("bios", "4", True), ("uefi", "4", True), ("uefi", "6", False)])
def test_firmware_boots_at_its_second_try(clusters, firmware, family, is_far):
    with clusters.of(3, ADDRESSES["one"]) as lab, contextlib.ExitStack() as stack:
        if not (lab.dir / "guest6").exists():
            guest6.add_profiles(lab, GUEST)
            lab.nodes[0].pxectl("profile", "add", "guest4", "--image", "guest6", "--kernel", "vmlinuz", "--initrd", "initrd.img",
                                "--args", guest6.ARGS)
        number = next(lab.numbers)
        machine = lab.machine(f"vm{number}", f"52:54:00:7b:00:{number % 256:02x}", firmware, families=family, bridge="far" if is_far else "br0")
        guest6.declare(lab, machine, "guest4" if family == "4" else "ipxe")
        if family == "6":
            stack.enter_context(guest6.without_ipv4(lab))
        odd, = lab.holders(lab.service[0 if family == "4" else 3])
        stack.enter_context((router_filter if is_far else switch_filter)(odd, MATCHES["tftp"]))
        stack.callback(machine.stop)
        machine.start()
        wait_for("the firmware to give up", lambda: re.search("No more network devices|PXE-E", machine.console()), 600, every=1)
        machine.stop()
        machine.start()
        assert machine.wait()[0]["payload"] == "ok"


# ---- no false alarm

def assert_no_alarm(lab):
    assert all(health(node)["healthy"] for node in lab.nodes)
    # A node that stalls beside other lab tests misses a renewal, whatever the firewall does, and takes the address again.
    alarm = "test downloads|leaves the machines|address released (?!.*could not renew it in time)"
    assert not [node.name for node in lab.nodes if re.search(alarm, node.logged())]


@pytest.mark.parametrize("count", [cell(1, in_full=True), cell(3)])
def test_a_firewall_that_admits_only_machines_is_no_fault(clusters, count):
    with clusters.of(3) as lab, contextlib.ExitStack() as stack:
        wait_probed(lab.nodes[0], 2)
        drops = [f"{nodes} meta l4proto {{ tcp, udp }} th dport != 7440-7442 drop"
                 for nodes in (f"ip saddr {PREFIX}.11-{PREFIX}.29", f"ip6 saddr {PREFIX6}11-{PREFIX6}29")]
        for node in lab.nodes[:count]:
            stack.enter_context(rules(node.exec, "inet", "input", *STATEFUL, *drops))
        time.sleep(REPORTED_S)  # the duration is the fault
        wait_probed(lab.nodes[0])
        rack = Rack(lab)
        assert rack.boots(rack.new_mac())
        assert_no_alarm(lab)


@pytest.mark.release
def test_a_switch_port_that_admits_no_node_is_a_fault_only_when_a_machine_fails(clusters):
    with clusters.of(3, ADDRESSES["one"]) as lab:
        odd, = lab.holders(lab.service[0])
        rack = Rack(lab, blocked=addresses_of(odd))
        wait_probed(odd, 2)
        with rules(lab.sw, "bridge", "forward", f'iifname "n*" oifname {odd.port} meta l4proto {{ tcp, udp }} th dport {{ 69, 80 }} drop'):
            time.sleep(REPORTED_S)  # the duration is the fault
            assert_no_alarm(lab)
            with outgoing(MATCHES["tftp"])(odd):
                assert not rack.boots(mac := rack.new_mac())
                rack.blocked = ()
                assert rack.boots(mac)
                wait_reason(odd, f"{odd.name} fails the other nodes' test downloads")
                odd.wait_logged("address released")


@pytest.mark.release
def test_a_subnet_without_addresses_needs_no_route(clusters):
    with clusters.of(3) as lab, changed(odd := lab.nodes[1], "ip route add blackhole 10.79.0.0/24", "ip route del 10.79.0.0/24"):
        odd.pxectl("subnet", "add", "unused", "10.79.0.0/24")
        time.sleep(REPORTED_S)  # the duration is the fault
        assert_no_alarm(lab)
        odd.pxectl("host", "add", "first", "--mac", "52:54:00:7e:00:01", "--ip", "10.79.0.9")
        wait_reason(odd, f"{odd.name} has no route to subnet unused")


def test_a_rack_that_refuses_its_loader_is_no_fault(clusters):
    """As under Secure Boot. One further machine loads nothing at all, again and again."""
    with clusters.of(3, ADDRESSES["one"]) as lab:
        rack = Rack(lab)
        broken, *macs = (rack.new_mac() for _ in range(2 + MACHINES_NEEDED))
        for _ in range(2):
            rack.power_on(broken).lease("4", "firmware")
            for machine in map(rack.power_on, macs):
                url = machine.lease("4", "firmware").url
                assert f"//{lab.service[0]}/" in url and machine.download(url)
            time.sleep(GIVE_UP_S)
        assert all(map(rack.boots, [broken, *macs]))
        assert_no_alarm(lab)


@pytest.mark.release
def test_a_full_port_is_no_fault(clusters):
    """The filter makes sure that the overload hits every probe."""
    with clusters.of(3) as lab, contextlib.ExitStack() as stack:
        busy, rack = lab.nodes[0], Rack(lab)
        assert rack.boots(rack.new_mac())
        wait_probed(busy, 2)
        lab.limit_rate(rack.client.name, "8mbit", latency="50ms")
        download = spawn(rack.client.isolated("curl", "-s", "--noproxy", "*", f"http://{busy.ip}/os/vmlinuz?[1-1000]"), stdout=subprocess.DEVNULL)
        stack.callback(download.wait)
        stack.callback(download.terminate)
        with rules(lab.sw, "bridge", "forward", *(f'iifname {busy.port} oifname "n*" {MATCHES[name]} drop' for name in ("tftp", "http"))):
            time.sleep(REPORTED_S)  # the duration is the fault
            wait_probed(busy)
            assert_no_alarm(lab)


def test_probes_are_not_counted_and_not_recorded(clusters):
    def records(node):
        counters = {name: count for name, count in node.counters().items() if re.match("(tftp|http)_(requests|started|done|failed|not_found)", name)}
        assert counters
        return counters, len(node.json("boot", "history").get("boots", []))
    with clusters.of(3) as lab:
        before = records(lab.nodes[0])
        wait_probed(lab.nodes[0], 2)
        assert records(lab.nodes[0]) == before
