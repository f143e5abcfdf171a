"""The DHCPv6 server's sockets, with dhclient: on the segment and behind a relay, and as the configuration changes."""

import contextlib
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import ipv6
import pytest

from lab import run, spawn, wait_for


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(node_addresses=True, service=False) as made:
        for subnet in "lab", "lab6":
            made.nodes[0].pxectl("subnet", "set", subnet, "--shared-network", "wire")
        yield made


def dhclient(client):
    """Runs it until it is bound. Returns its output and the address."""
    leases, pid = client.dir / "dhclient6.leases", client.dir / "dhclient6.pid"
    ipv6.link_local(client.ns)
    leases.touch()
    done = client.run("dhclient", "-6", "-1", "-v", "-sf", "/bin/true", "-lf", leases, "-pf", pid, "eth0")
    process = wait_for("dhclient's process id", lambda: pid.exists() and pid.read_text().strip())
    run("kill", process, check=False)
    pid.unlink()
    return done.stdout + done.stderr, re.findall(r"iaaddr (\S+)", leases.read_text())[-1]


def listens(node):
    return ":547 " in node.exec("ss", "-Hlun").stdout


def test_dhclient_gets_its_derived_address_and_confirms_it(healthy, client):
    first = healthy.nodes[0]
    first.pxectl("subnet", "set", "lab6", "--dns", f"{ipv6.PREFIX6}53", "--domain", "lab.example")
    _, address = dhclient(client)
    assert address == ipv6.derived(client.mac)
    told = (client.dir / "dhclient6.leases").read_text()
    assert f"name-servers {ipv6.PREFIX6}53" in told and 'domain-search "lab.example."' in told
    wait_for("the lease in the list", lambda: address in first.pxectl("lease", "list").stdout)
    with healthy.receiving("dhcp6_confirm"):
        output, again = dhclient(client)
    assert again == address and "Solicit" not in output, output
    assert client.udhcpc() is not None


@pytest.mark.full
def test_firmware_that_chooses_another_server_raises_one_alarm(healthy, client):
    first, uefi = healthy.nodes[0], "003d00020007"
    request = "03000001" + "0001000a00030001" + client.mac.replace(":", "") + "0002000a00030001020000000099"
    send = ("import socket, sys; servers = ('ff02::1:2', 547, 0, socket.if_nametoindex('eth0'));"
            "socket.socket(socket.AF_INET6, socket.SOCK_DGRAM).sendto(bytes.fromhex(sys.argv[1]), servers)")
    ipv6.link_local(client.ns)

    def alarms_after(mode, options):
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", mode)
        healthy.wait_equal()
        for _ in range(3):
            with healthy.receiving("dhcp6_request"):
                client.run("python3", "-c", send, request + options)
        return first.logged().count("chose another DHCPv6 server")
    assert [alarms_after("off", uefi), alarms_after("stateful", ""), alarms_after("stateful", uefi)] == [0, 0, 1]


def test_a_frame_with_a_wrong_checksum_is_counted(healthy, client):
    ethernet = "333300010002" + client.mac.replace(":", "") + "86dd"
    header = "60000000000c1101" + "fe80" + "00" * 13 + "01" + "ff02" + "00" * 11 + "010002"
    frame = ethernet + header + "02220223000cbad1" + "0b000001"
    send = f"import socket; socket.socket(socket.AF_PACKET, socket.SOCK_RAW).sendto(bytes.fromhex('{frame}'), ('eth0', 0x86dd))"
    requests = [node.counters()["dhcp6_information_request"] for node in healthy.nodes]
    with healthy.receiving("dhcp6_malformed"):
        client.run("python3", "-c", send)
    assert [node.counters()["dhcp6_information_request"] for node in healthy.nodes] == requests


def test_frames_of_another_vlan_are_not_counted(healthy, client):
    def counts():
        return [{name: count for name, count in node.counters().items() if "malformed" in name} for node in healthy.nodes]
    tagged = client.mac.replace(":", "") + "8100001e"
    source6 = "fe80" + "00" * 13 + "01"
    frames = [  # each is damaged, so it would be counted if it were read
        "333300010002" + tagged + "86dd60000000000c1101" + source6 + "ff02" + "00" * 11 + "010002" + "02220223000cbad10b000001",
        "333300000002" + tagged + "86dd6000000000083aff" + source6 + "ff02" + "00" * 13 + "02" + "8500bad100000000",
        "ffffffffffff" + tagged + "0800450000200000000040117ace00000000ffffffff" + "00440043000c000001010600"]
    before = counts()
    with healthy.receiving("dhcp6_solicit"), healthy.receiving("dhcp_discover"):
        client.run("python3", "-c", "import socket, sys; door = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)\n"
                   "for frame in sys.argv[1:]: door.sendto(bytes.fromhex(frame), ('eth0', 0))", *frames)
        dhclient(client)
        client.udhcpc()
    assert counts() == before


@pytest.mark.full
def test_a_stateful_subnet_beside_a_stateless_one_gives_the_address(healthy, client):
    first, prefix = healthy.nodes[0], "fd00:77::"
    first.pxectl("subnet", "add", "ula", f"{prefix}/64", "--shared-network", "wire")
    first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateless")
    try:
        address = ipv6.derived(client.mac, prefix=prefix)
        assert address in first.pxectl("boot", "explain", client.mac, "--ipv6").stdout
        assert dhclient(client)[1] == address
    finally:
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful")
        first.pxectl("subnet", "remove", "ula", "--force")


def test_status_knows_who_gets_a_derived_address(healthy):
    first = healthy.nodes[0]

    def warnings():
        return " ".join(first.status().get("warnings", []))
    first.pxectl("pool", "remove", "lab", "--force")
    try:
        assert "no address" not in warnings()
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", "off")
        assert "unknown machines get no address" in warnings()
        first.pxectl("-y", "cluster", "set", "dhcp=off")
        assert "machines get no reply" in warnings()
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful")
        assert "machines get no reply" not in warnings() and "such as lab6" in warnings()
    finally:
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        first.pxectl("-y", "cluster", "set", "dhcp=on")


def test_a_full_pool_beside_derived_addresses_is_no_problem(healthy, client):
    first, address = healthy.nodes[0], "fd00:78::100"

    def problems():
        return [problem["kind"] for problem in first.status().get("problems", [])]
    first.pxectl("subnet", "add", "small", "fd00:78::/64", "--shared-network", "wire")
    try:
        first.pxectl("pool", "add", "small", "--subnet", "small", "--range", f"{address}-{address}")
        first.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", address)
        assert "pool" not in problems()
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", "off")
        assert "pool" in problems()
    finally:
        first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful")
        first.pxectl("host", "remove", client.name)
        first.pxectl("pool", "remove", "small", "--force")
        first.pxectl("subnet", "remove", "small", "--force")


def test_one_node_alone_serves_and_its_lease_is_merged(healthy, client):
    last = healthy.nodes[2]
    for node in healthy.nodes[:2]:
        node.kill()
    assert dhclient(client)[1] == ipv6.derived(client.mac)
    assert last.counters()["dhcp6_isolated_reply"] > 0
    for node in healthy.nodes[:2]:
        node.start()
    healthy.wait_serving()
    wait_for("the merged lease", lambda: ipv6.derived(client.mac) in healthy.nodes[0].pxectl("lease", "list").stdout)


@contextlib.contextmanager
def relayed(healthy, client, upstream):
    """Makes the client a relay. Yields a machine behind it, that link's prefix and the name of its subnet."""
    number = next(healthy.numbers)
    far, prefix = healthy.client(f"far{number}", f"52:54:00:79:01:{number:02x}"), f"2001:db8:f{number}::"
    run("ip", "-n", far.ns, "link", "del", "eth0")
    run("ip", "-n", client.ns, "link", "add", "down0", "type", "veth", "peer", "eth0", "address", far.mac, "netns", far.ns)
    run("ip", "-n", client.ns, "link", "set", "down0", "up")
    run("ip", "-n", far.ns, "link", "set", "eth0", "up")
    run("ip", "-n", client.ns, "addr", "add", f"{prefix}1/64", "dev", "down0", "nodad")
    ipv6.add_address(client.ns, f"{ipv6.PREFIX6}f{number}")
    wait_for("the relay's addresses", lambda: not run("ip", "-n", client.ns, "addr", "show", "tentative").stdout)
    healthy.nodes[0].pxectl("subnet", "add", f"far{number}", f"{prefix}/64")
    relay = spawn(client.isolated("dhcrelay", "-6", "-d", "--no-pid", "-l", "down0", "-u", upstream),
                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        yield far, prefix, f"far{number}"
    finally:
        relay.kill()
        relay.wait()
        healthy.nodes[0].pxectl("subnet", "remove", f"far{number}", "--force")


@pytest.mark.parametrize("way", ["unicast", "multicast"])
def test_dhclient_behind_dhcrelay(healthy, client, way):
    with relayed(healthy, client, f"{healthy.nodes[0].ip6}%eth0" if way == "unicast" else "eth0") as (far, prefix, _):
        assert dhclient(far)[1] == ipv6.derived(far.mac, prefix=prefix)


def test_a_listed_pool_behind_a_relay_skips_addresses_that_answer_pings(healthy, client):
    first = healthy.nodes[0]
    with relayed(healthy, client, f"{first.ip6}%eth0") as (far, prefix, subnet):
        pool = [f"{prefix}{0x1000 + i:x}" for i in range(256)]
        run("ip", "-n", client.ns, "-batch", "-", input="".join(f"addr add {address}/128 dev lo nodad\n" for address in pool))
        router = re.search(r"inet6 (fe80\S+)/", run("ip", "-n", client.ns, "addr", "show", "eth0").stdout)[1]
        first.exec("ip", "route", "add", f"{prefix}/64", "via", router, "dev", "eth0")
        first.pxectl("pool", "add", subnet, "--subnet", subnet, "--range", f"{pool[0]}-{pool[-1]}")
        with ThreadPoolExecutor() as executor:
            bound = executor.submit(dhclient, far)
            first.wait_logged("answers pings but has no lease")
            assert not bound.done()
            run("ip", "-n", client.ns, "-6", "addr", "flush", "dev", "lo", "scope", "global")
            assert bound.result()[1] in pool
        first.pxectl("pool", "remove", subnet, "--force")


def test_a_listed_pool_skips_addresses_in_use(healthy, client):
    first, number = healthy.nodes[0], next(healthy.numbers)
    squatter = healthy.client(f"s{number}", f"52:54:00:79:02:{number:02x}")
    pool = [f"{ipv6.PREFIX6}{0x1000 + i:x}" for i in range(256)]
    run("ip", "-n", squatter.ns, "-batch", "-", input="".join(f"addr add {address}/64 dev eth0 nodad\n" for address in pool))
    first.pxectl("pool", "add", "listed", "--subnet", "lab6", "--range", f"{pool[0]}-{pool[-1]}")
    try:
        with ThreadPoolExecutor() as executor:
            bound = executor.submit(dhclient, client)
            wait_for("a conflict", lambda: any(node.counters().get("dhcp6_probe_taken") for node in healthy.nodes))
            assert not bound.done()
            run("ip", "-n", squatter.ns, "-6", "addr", "flush", "dev", "eth0")
            assert bound.result()[1] in pool
    finally:
        first.pxectl("pool", "remove", "listed", "--force")


# Relays one SOLICIT for each of 32 clients from the link argv[1], and waits for all replies.
SOLICIT_ONCE = """
import socket, struct, sys
def option(code, value):
    return struct.pack("!HH", code, len(value)) + value
sock = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
sock.bind(("::", 547))
sock.settimeout(20)
link = socket.inet_pton(socket.AF_INET6, sys.argv[1])
peers = {socket.inet_pton(socket.AF_INET6, f"fe80::5054:ff:fe47:{n + 1:x}") for n in range(32)}
for peer in peers:
    solicit = bytes([1, 0, 0, 1]) + option(1, bytes([0, 4]) + peer) + option(3, bytes(12))
    sock.sendto(bytes([12, 0]) + link + peer + option(9, solicit), ("ff02::1:2", 547, 0, socket.if_nametoindex("eth0")))
while peers:
    peers.discard(sock.recv(2000)[18:34])
"""


def test_port_547_follows_the_configuration_and_a_conflict_is_reported(healthy, client):
    first = healthy.nodes[0]
    assert all(listens(node) for node in healthy.nodes)
    first.pxectl("subnet", "remove", "lab6", "--force")
    wait_for("port 547 to be closed", lambda: not any(listens(node) for node in healthy.nodes))
    hold = "import socket, time; s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM); s.bind(('::', 547)); time.sleep(600)"
    other = spawn(["ip", "netns", "exec", first.ns, "/usr/bin/python3", "-c", hold])
    try:
        wait_for("the other program to listen", lambda: listens(first))
        first.pxectl("subnet", "add", "lab6", ipv6.SUBNET, "--shared-network", "wire")
        first.wait_logged("port 547 on eth0 is in use by a process of user root")
        wait_for("the warning", lambda: all("port 547" in node.pxectl("status", check=False).stdout for node in healthy.nodes[1:]))
        assert dhclient(client)[1] == ipv6.derived(client.mac)
        client.run("python3", "-c", SOLICIT_ONCE, f"{ipv6.PREFIX6}1")
    finally:
        other.kill()
        other.wait()
    wait_for("pxed to take the port", lambda: "pxed" in first.exec("ss", "-Hlunp", "sport = :547").stdout)
    wait_for("the warning to end", lambda: "547" not in healthy.nodes[1].pxectl("status", check=False).stdout)
