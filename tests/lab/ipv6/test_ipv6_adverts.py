"""Router advertisements, with the Linux kernel as the client and radvd as the router. The tests run in order on one cluster."""

import json

import ipv6
import pytest

from lab import PREFIX6, run, wait_for

pytestmark = pytest.mark.full


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(subnet=False) as made:
        yield made


def new_client(lab):
    number = next(lab.numbers)
    return lab.client(f"c{number}", f"52:54:00:aa:00:{number:02x}")


def routes(ns):
    """The destinations that the kernel has learnt from advertisements."""
    shown = json.loads(run("ip", "-j", "-n", ns, "-6", "route").stdout)
    return {route["dst"] for route in shown if route.get("protocol") == "ra" or "expires" in route}


def received(ns):
    return int(next(line for line in run("ip", "netns", "exec", ns, "cat", "/proc/net/snmp6").stdout.splitlines()
                    if line.startswith("Icmp6InRouterAdvertisements")).split()[1])


def total(lab, counter):
    return sum(node.counters()[counter] for node in lab.living())


def wait_segment(node, **expected):
    def matches():
        segments = (node.own_status() or {}).get("segments6")
        return segments and all(segments[0].get(key, 0) == value for key, value in expected.items())
    wait_for(f"the segment to have {expected}", matches, timeout=180)


def wait_warning(node, words):
    wait_for(f"the warning '{words}'", lambda: any(words in line for line in node.status().get("warnings", [])), timeout=180)


def test_nothing_is_sent_without_a_subnet(lab):
    client = new_client(lab)
    ipv6.link_local(client.ns)
    for node in lab.nodes:
        assert "ff02::2" not in run("ip", "-n", node.ns, "maddr").stdout.split()
        assert "ip6" not in node.exec("nft", "list", "tables").stdout
        assert not any(value for name, value in node.counters().items() if name.startswith("advert_"))
    assert received(client.ns) == 0
    assert not lab.nodes[0].status().get("segments6")


def test_a_subnet_that_no_node_is_on_is_reported(lab):
    first = lab.nodes[0]
    first.pxectl("subnet", "add", "lab6", ipv6.SUBNET)
    wait_warning(first, "no node is known to be on the segment of IPv6 subnet lab6")
    for name in "lab", "lab6":
        first.pxectl("subnet", "set", name, "--shared-network", "office")
    wait_segment(first, advertising=3)
    assert not any("lab6" in line and "segment" in line for line in first.status().get("warnings", []))


def test_a_client_learns_the_prefix_and_no_default_route(lab):
    client = new_client(lab)
    wait_for("an answer", lambda: total(lab, "advert_answered"))
    assert wait_for("the on-link route", lambda: routes(client.ns)) == {ipv6.SUBNET}
    assert ipv6.addresses(client.ns) == []
    assert total(lab, "advert_from_routers") == 0


def test_a_stateless_subnet_configures_clients_but_not_nodes(lab):
    client = new_client(lab)
    first = lab.nodes[0]
    first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateless", "--mtu", "1400")
    assert wait_for("a SLAAC address", lambda: ipv6.addresses(client.ns))[0].startswith(PREFIX6[:-1])
    assert client.run("cat", "/proc/sys/net/ipv6/conf/eth0/mtu").stdout == "1400\n"
    assert routes(client.ns) == {ipv6.SUBNET}
    for node in lab.nodes:
        assert ipv6.addresses(node.ns) == []
        assert node.exec("cat", "/proc/sys/net/ipv6/conf/eth0/mtu").stdout == "1500\n"
    first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateful")


def test_dhcpv6_options_are_stored_and_exported(lab):
    first = lab.nodes[0]
    first.pxectl("subnet", "set", "lab6", "--option", "v6.82=3600", "--option", "v6.vendor.9.300=text:abc", "--option", "v6.1000=u8:1")
    exported = first.pxectl("export").stdout
    assert all(line in exported for line in ("v6.sol-max-rt: 1h", "v6.17.9.300: ", "v6.1000: "))
    assert "set by the server" in first.pxectl("subnet", "set", "lab6", "--option", "v6.2=hex:01", check=False).stderr
    assert first.json("option", "list", "v6.23")["options"][0]["name"] == "v6.dns-servers"


FIRMWARE = """
import socket, struct
def option(code, value):
    return struct.pack("!HH", code, len(value)) + value
own = (option(1, b"\\0\\4" + bytes(range(16))) + option(3, bytes(12)) + option(6, b"\\0\\x3b") + option(61, b"\\0\\7")
       + option(16, struct.pack("!IH", 343, 9) + b"PXEClient"))
sock = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
sock.bind(("::", 546))
servers = ("ff02::1:2", 547, 0, socket.if_nametoindex("eth0"))
sock.sendto(b"\\1abc" + own, servers)
advertise = sock.recv(2000)
at = advertise.index(b"\\0\\2\\0\\x12")
sock.sendto(b"\\3abd" + own + advertise[at:at + 22], servers)
while sock.recv(2000)[0] != 7:
    pass
"""


def test_only_uefi_firmware_gets_a_default_route(lab):
    first = lab.nodes[0]
    first.pxectl("cluster", "set", f"service={ipv6.SERVICE}")
    wait_for("a node to own the service address", lambda: lab.holders(ipv6.SERVICE))
    first.pxectl("profile", "add", "remote", "--loader", f"uefi-x64=tftp://[{PREFIX6}9]/boot.efi")
    firmware, other = new_client(lab), new_client(lab)
    first.pxectl("host", "add", "uefi", "--mac", firmware.mac, "--profile", "remote")
    wait_for("the on-link route", lambda: routes(other.ns))
    ipv6.link_local(firmware.ns)
    firmware.run("python3", "-c", FIRMWARE)
    wait_for("the default route", lambda: "default" in routes(firmware.ns))
    assert not any("default" in routes(host.ns) for host in (other, *lab.nodes))
    assert total(lab, "advert_from_routers") == 0
    first.pxectl("cluster", "set", "service=")


def test_one_node_without_quorum_answers():
    with ipv6.segment(service=False, name="px6q") as lab:
        first, *others = lab.nodes
        for name in "lab", "lab6":
            first.pxectl("subnet", "set", name, "--shared-network", "office")
        wait_segment(first, advertising=3)
        for node in others:
            node.kill()
        first.wait_no_quorum()
        before = first.counters()["advert_answered"]
        client = new_client(lab)
        wait_for("an answer", lambda: first.counters()["advert_answered"] > before)
        wait_for("the on-link route", lambda: routes(client.ns))
        for node in others:
            node.start()
        wait_segment(first, advertising=3)


def test_ra_guard_is_reported(lab):
    first, guarded, _ = lab.nodes
    lab.sw("nft", "-f", "-", input=f"""table bridge guard {{ chain guard {{ type filter hook forward priority 0;
        ether saddr {guarded.exec("cat", "/sys/class/net/eth0/address").stdout.strip()} icmpv6 type nd-router-advert drop; }}; }}""")
    wait_warning(first, f"the router advertisements of {guarded.name} do not reach")
    lab.sw("nft", "delete", "table", "bridge", "guard")
    wait_segment(first, unheard="")


def test_the_nodes_fall_silent_beside_a_router_and_report_its_flags(lab):
    first = lab.nodes[0]
    with ipv6.radvd(lab) as router:
        wait_segment(first, advertising=0, silent=3)
        before = total(lab, "advert_answered") + total(lab, "advert_unsolicited")
        client = new_client(lab)
        wait_for("the router's default route", lambda: "default" in routes(client.ns))
        assert total(lab, "advert_answered") + total(lab, "advert_unsolicited") == before
        words = f"router {router} advertises without the managed flag"
        wait_warning(first, words)
        assert words in " ".join(first.pxectl("doctor", check=False).stdout.split())


def test_the_nodes_resume_when_the_router_is_gone(lab):
    wait_segment(lab.nodes[0], advertising=3)
    client = new_client(lab)
    assert wait_for("the on-link route", lambda: routes(client.ns)) == {ipv6.SUBNET}


def test_a_removed_subnet_is_withdrawn_by_a_node_that_restarts_meanwhile(lab):
    first, second, last = lab.nodes
    first.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateless")
    client = new_client(lab)
    wait_for("a SLAAC address", lambda: ipv6.addresses(client.ns))
    wait_for("the node to save the prefix", lambda: "autonomous" in (last.dir / "data/adverts").read_text())
    last.kill()
    lab.sw("nft", "-f", "-", input=f"""table bridge guard {{ chain guard {{ type filter hook forward priority 0;
        ether saddr != {last.exec("cat", "/sys/class/net/eth0/address").stdout.strip()} icmpv6 type nd-router-advert drop; }}; }}""")
    wait_for("a quorum", lambda: first.own_status()["health"] != "no quorum" and lab.leader() is not last)
    first.pxectl("subnet", "remove", "lab6", "--force", "--yes")
    for node in first, second:
        wait_for("the filter to go", lambda node=node: "ip6" not in node.exec("nft", "list", "tables").stdout)
    assert ipv6.addresses(client.ns) and not ipv6.deprecated(client.ns)
    last.start()
    wait_for("the address to be deprecated", lambda: ipv6.deprecated(client.ns))
    assert ipv6.deprecated(client.ns) == ipv6.addresses(client.ns) and not routes(client.ns)
