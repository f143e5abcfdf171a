"""Subnets on additional interfaces of the nodes: leases, boots and fail-over on segments that no router connects."""

import re
import subprocess
import time

import guest6
import https_site
import ipv6
import pytest
from conftest import GUEST
from fabric import rules
from vlans import Vlan, problems, wait_problem

from lab import spawn, wait_for, wait_machines

pytestmark = [pytest.mark.usefixtures("healthy"), pytest.mark.sanitized, pytest.mark.full]
PXE = ("-V", "PXEClient:Arch:00000:UNDI:002001")


@pytest.fixture(scope="module")
def dual_stack(lab):
    node = lab.nodes[0]
    guest6.add_profiles(lab, GUEST)
    made = Vlan(lab, 30)
    for each in lab.nodes:
        made.plug(each)
    made.declare("--profile", "ipxe")
    node.pxectl("subnet", "add", "vlan30-6", f"{made.prefix6}/64", "--interface", made.interface, "--profile", "ipxe")
    node.pxectl("subnet", "set", "lab", "--profile", "ipxe")
    done = node.pxectl("cluster", "set", f"service={made.service},10.77.0.5,{made.service6}")
    assert "identifier is now 10.77.0.5" in done.stderr and "no network" not in done.stderr
    return made


@pytest.fixture
def vlan(lab, dual_stack):
    """It has a service address of each family. Addresses that have moved twice are not balanced, so they are configured again."""
    lab.wait_healthy()
    if dual_stack.owner() is dual_stack.owner(dual_stack.service6):
        lab.nodes[0].pxectl("cluster", "set", "service=10.77.0.5")
        wait_for("the addresses to be gone", lambda: not any(
            f" {ip}/" in node.exec("ip", "-o", "addr").stdout for node in lab.nodes for ip in (dual_stack.service, dual_stack.service6)))
        lab.nodes[0].pxectl("cluster", "set", f"service={dual_stack.service},10.77.0.5,{dual_stack.service6}")
        lab.wait_healthy()
    wait_for("the segment's two addresses to settle on different nodes", lambda: dual_stack.owner() is not dual_stack.owner(dual_stack.service6))
    return dual_stack


@pytest.fixture
def spare(lab, vlan):
    """A segment that no node is connected to yet."""
    made = Vlan(lab, 100 + next(lab.numbers))
    yield made
    lab.living()[0].pxectl("subnet", "set", made.name, "--interface", "none", "--dhcp", "off", check=False)


def fetch(client, url, *options):
    return client.run("curl", "-sf", "--noproxy", "*", "--connect-timeout", "2", *options, url, check=False).stdout


def script_of(client, ip):
    return wait_for(f"a script from {ip}", lambda: fetch(client, f"http://{ip}/boot/{client.mac.replace(':', '-')}.ipxe"))


def named_in(script):
    return set(re.findall(r"://([0-9.]+)", script))


def test_each_segment_gets_only_its_own_addresses(lab, vlan, client):
    for host, prefix in ((vlan.client(), vlan.prefix), (client, "10.77.0.")):
        lease = host.udhcpc(*PXE)
        assert lease["ip"].startswith(prefix) and lease["serverid"] == lease["siaddr"] == f"{prefix}5", lease
        own = {f"{prefix}{last}" for last in (5, 11, 12, 13)}
        wait_for(f"the script to name {own}", lambda h=host, ip=lease["siaddr"], ips=own: named_in(script_of(h, ip)) == ips)
        assert fetch(host, f"tftp://{prefix}5/{lease['boot_file']}", "-o", "/dev/null", "-w", "%{size_download}") not in ("", "0")
        assert named_in(lab.nodes[1].pxectl("boot", "explain", host.mac, "--render", "boot.ipxe").stdout) == own
    assert lab.nodes[0].status()["server_ip"] == "10.77.0.5" and not lab.nodes[0].status()["foreign"]


def test_the_lease_and_the_service_address_survive_the_owner(lab, vlan):
    client = vlan.client()
    before, owner = client.udhcpc(), vlan.owner()
    script_of(client, vlan.service)
    owner.kill()
    vlan.owner(other_than=owner)
    vlan.owner(vlan.service6, other_than=owner)
    assert "kernel" in script_of(client, vlan.service)
    assert client.udhcpc()["ip"] == before["ip"] != vlan.client().udhcpc()["ip"]


def test_the_last_node_serves_without_quorum_even_after_a_restart(lab, vlan):
    client, owner = vlan.client(), vlan.owner()
    last = next(node for node in lab.nodes if node is not owner)
    for node in lab.nodes:
        node.kill()
    last.start()
    lease = client.udhcpc(*PXE)  # the segment has no gateway, so only this shows that the switch port forwards
    assert vlan.owner(other_than=owner) is last
    assert lease["ip"].startswith(vlan.prefix) and lease["siaddr"] == vlan.ip(last)
    assert "kernel" in script_of(client, vlan.service)


def test_an_interface_that_goes_and_returns_is_followed(lab, vlan):
    owner, client = vlan.owner(), vlan.client()
    vlan.unplug(owner)
    try:
        vlan.owner(other_than=owner)
        wait_problem(lab.nodes[0], f"{owner.name} cannot serve subnet vlan30: there is no interface eth1.30")
        assert client.udhcpc() and "kernel" in script_of(client, vlan.service)
        wait_for("scripts to omit the node", lambda: vlan.ip(owner) not in named_in(script_of(client, vlan.service)))
        wait_for("its nftables tables to go", lambda: vlan.interface not in owner.exec("nft", "list", "tables").stdout)
    finally:
        vlan.plug(owner)
    lab.wait_healthy()
    lab.partition([client], [vlan.port(node) for node in lab.nodes if node is not owner])
    assert client.udhcpc() and "kernel" in script_of(client, vlan.ip(owner))


def test_a_node_whose_switch_port_lacks_the_vlan_gives_up_its_address(lab, vlan):
    owner, client = vlan.owner(), vlan.client()
    lab.sw("ip", "link", "set", vlan.port(owner), "nomaster")
    try:
        vlan.owner(other_than=owner)
        wait_for("the node to be named", lambda: re.fullmatch(f"{owner.name} cannot serve subnet vlan30: pxe. does not answer.*", problems(owner)))
        assert client.udhcpc() and "kernel" in script_of(client, vlan.service)
    finally:
        lab.sw("ip", "link", "set", vlan.port(owner), "master", vlan.bridge)


def test_the_only_node_with_the_interface_answers_the_first_request(lab, spare):
    leader = lab.leader()
    only = next(node for node in lab.nodes if node is not leader)
    spare.plug(only)
    spare.declare("--profile", "ipxe")
    only.wait_logged(f"serving DHCP on {spare.interface}")
    for _ in range(4):
        lease = spare.client().udhcpc("-t", "1", "-T", "30", *PXE)
        assert lease["serverid"] == lease["siaddr"] == spare.ip(only)


def test_a_node_behind_a_firewall_does_not_leave_machines_to_one_without_an_address(lab, spare):
    closed, other, _ = lab.nodes
    spare.plug(closed)
    spare.plug(other, address=False)
    spare.declare()
    with rules(closed.exec, "inet", "input", f'iifname "{spare.interface}" udp dport 69 drop'):
        wait_problem(closed, f"on {spare.interface}, the firewall of {closed.name} drops TFTP")
        assert spare.client().udhcpc()["serverid"] == spare.ip(closed)
        time.sleep(6)  # the other interfaces pass their own checks meanwhile, which must not end the finding
        assert "leaves the machines" not in closed.logged() and closed.logged().count("the firewall on") == 1


def test_addresses_of_nodes_and_of_other_devices_are_not_leased(lab, spare):
    for node in lab.nodes:
        spare.plug(node)
    spare.client().run("ip", "addr", "add", f"{spare.prefix}14/24", "dev", "eth0")
    spare.declare(pool=(11, 15))
    lab.wait_healthy()
    assert spare.client().udhcpc()["ip"] == f"{spare.prefix}15"
    spare.unplug(lab.nodes[2])
    assert spare.client().udhcpc() is None


def test_a_drained_node_keeps_the_address_of_a_segment_that_only_it_serves(lab, vlan):
    only, *others = lab.nodes
    only.pxectl("node", "drain", only.name)
    try:
        for node in others:
            vlan.unplug(node)
        assert vlan.owner() is only
        only.pxectl("node", "undrain", only.name)
        done = only.pxectl("node", "drain", only.name, check=False)
        assert done.returncode != 0 and "pxe2 cannot serve subnet vlan30" in done.stderr
    finally:
        only.pxectl("node", "undrain", only.name, check=False)
        for node in others:
            vlan.plug(node)


def test_a_service_address_cannot_fall_to_the_boot_segment(lab, vlan):
    node, site = lab.nodes[0], lab.dir / "site.yaml"
    site.write_text("subnets: [{name: vlan30-6, cidr: 'fd00:30::/64'}]\n")
    for words in (("subnet", "set", vlan.name, "--interface", "none"), ("subnet", "remove", vlan.name, "--force", "--yes"), ("apply", "-f", site)):
        done = node.pxectl(*words, check=False)
        assert done.returncode != 0 and "would move to the boot segment" in done.stderr, done


def test_status_names_what_is_missing_until_the_subnet_is_served(lab, spare):
    node = lab.nodes[0]
    spare.declare()
    wait_problem(node, f"cannot serve subnet {spare.name}: there is no interface")
    assert len(problems(node).splitlines()) == 1 and "there is no interface" in node.pxectl("doctor", check=False).stdout
    spare.plug(node, address=False)
    wait_problem(node, f"pxe1 cannot serve subnet {spare.name}: {spare.interface} has no usable address")
    holder = spawn(["ip", "netns", "exec", node.ns, "python3", "-uc", "import socket, signal; s = socket.socket(type=socket.SOCK_DGRAM); "
                    f"s.setsockopt(1, socket.SO_BINDTODEVICE, b'{spare.interface}'); s.bind(('', 67)); print(); signal.pause()"],
                   stdout=subprocess.PIPE)
    with holder:
        try:
            holder.stdout.readline()
            node.exec("ip", "addr", "add", f"{spare.ip(node)}/24", "dev", spare.interface)
            node.wait_logged("cannot serve DHCP: port 67")
            wait_problem(node, "the DHCP port is not open")
        finally:
            holder.kill()
    node.wait_logged(f"serving DHCP on {spare.interface}")
    client = spare.client()
    assert client.udhcpc()
    node.exec("ip", "addr", "flush", "dev", spare.interface)
    node.exec("ip", "addr", "add", f"{spare.prefix}21/24", "dev", spare.interface)
    node.wait_logged(f"serving DHCP on {spare.interface} ({spare.prefix}21)")
    assert client.udhcpc()["serverid"] == f"{spare.prefix}21" and script_of(client, f"{spare.prefix}21")

    node.pxectl("subnet", "set", spare.name, "--interface", "eth0")
    wait_problem(node, "eth0 is the boot interface")
    wait_for("the address to be withdrawn", lambda: spare.prefix not in node.pxectl("cluster", "info").stdout)
    assert fetch(client, f"http://{spare.prefix}21/guest6/vmlinuz", "-I", "-w", "%{http_code}").endswith("403")
    assert client.udhcpc("-t", "2") is None


def test_doctor_reports_a_subnet_that_nothing_reaches(lab, spare):
    node = lab.nodes[0]
    node.pxectl("subnet", "add", spare.name, f"{spare.prefix}0/24")
    assert re.findall(r"no node serves an interface in (\S+),", node.pxectl("doctor", check=False).stdout) == [f"{spare.prefix}0/24"]


def test_https_uses_the_addresses_of_the_segment(lab, vlan):
    client = vlan.client()
    client.udhcpc()
    https_site.enable(lab)
    try:
        path = f"/boot/{client.mac.replace(':', '-')}.ipxe"
        named = re.findall(r"https://([0-9.]+)", fetch(client, f"http://{vlan.service}{path}?tls=try"))
        assert set(named) == {vlan.service, *map(vlan.ip, lab.nodes)}
        for ip in set(named):
            wait_for(f"HTTPS at {ip}", lambda ip=ip: "kernel" in fetch(client, f"https://{ip}{path}", "--cacert", https_site.authority(lab)))
    finally:
        lab.nodes[0].pxectl("cluster", "set", "https=off")


def boot(machines, meanwhile=lambda: None):
    try:
        for machine in machines:
            machine.start()
        meanwhile()
        markers = [marker for marker, _ in wait_machines(machines)]
    finally:
        for machine in machines:
            machine.stop()
    assert all((marker["payload"], marker["phone"]) == ("ok", "ok") for marker in markers), markers
    return markers


@pytest.mark.vm
def test_bios_boots_by_ipv4_and_uefi_by_ipv6(lab, vlan):
    bios, uefi = vlan.machine("bios"), vlan.machine("uefi", families="6")
    guest6.declare(lab, uefi, "shim")
    by_ipv4, by_ipv6 = boot([bios, uefi])
    assert by_ipv4["ip"].startswith(vlan.prefix) and by_ipv6["ip6"] == ipv6.derived(uefi.mac, prefix=vlan.prefix6)


@pytest.mark.vm
def test_grub_boots_although_its_node_dies_during_the_kernel(lab, vlan):
    """GRUB resolves its server once, so the service address's MAC address must move too."""
    machine = vlan.machine("uefi")
    guest6.declare(lab, machine, "shim")
    lab.nodes[0].pxectl("cluster", "set", "service-mac=yes")
    for node in lab.nodes:
        wait_for("the test of the network", lambda n=node: f"dedicated MAC addresses on {vlan.interface}" in n.log.read_text())

    def kill_owner():
        wait_for("the transfer to stall", lambda: "packets 0 " not in lab.sw("nft", "list table bridge stall").stdout, timeout=600)
        vlan.owner().kill()
        lab.sw("nft", "delete table bridge stall")
    lab.sw("nft", f'table bridge stall {{ chain f {{ type filter hook forward priority 0; '
                  f'oifname "{machine.tap}" quota over 8 mbytes counter drop; }}; }}')
    assert boot([machine], kill_owner)[0]["ip"].startswith(vlan.prefix)


@pytest.mark.vm
def test_a_machine_boots_in_proxy_mode_beside_dnsmasq(lab, spare):
    for node in lab.nodes:
        spare.plug(node)
    spare.declare("--dhcp", "proxy", "--profile", "ipxe", pool=None)
    host = spare.client()
    host.run("ip", "addr", "add", f"{spare.prefix}2/24", "dev", "eth0")
    server = spawn(host.isolated("dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--no-ping", "--leasefile-ro",
                                 f"--dhcp-range={spare.prefix}210,{spare.prefix}219,1h"), stderr=subprocess.DEVNULL)
    try:
        lab.wait_healthy()
        assert boot([spare.machine("uefi")])[0]["ip"].startswith(f"{spare.prefix}21")
        assert [(other["ip"], other["expected"]) for other in lab.nodes[0].status()["foreign"]] == [(f"{spare.prefix}2", True)]
    finally:
        server.kill()
        server.wait()


def test_a_saved_ruleset_with_the_filter_of_a_node_loads_again(lab, vlan):
    """One rule that nft rejects would leave the host without a firewall."""
    node = vlan.owner(vlan.service6)
    saved = wait_for("the filter", lambda: "service6" in (text := node.exec("nft", "list", "ruleset").stdout) and text)
    (lab.dir / "saved.nft").write_text(f"flush ruleset\n{saved}")
    node.exec("nft", "--check", "--file", lab.dir / "saved.nft")
