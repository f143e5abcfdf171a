"""Clients that ignore DHCP's MTU work through a tunnel that silently drops larger packets, if their subnet has that MTU."""

import json
import re

import continuation
import guest6
import https_site
import ipv6
import pytest
from conftest import GUEST
from continuation import SERVICE, Program, moved, new_machine, slow_down, socket_in, speed_up
from test_service import holder

from lab import run, wait_for

pytestmark = pytest.mark.full

MTU = 1400
TABLE = ("table", "inet", "pxecluster_mtu")
FAMILIES = pytest.mark.parametrize("address", [SERVICE, ipv6.SERVICE], ids=["ipv4", "ipv6"])


def set_mtu(lab, mtu):
    for subnet in ("lab", "lab6"):
        lab.nodes[0].pxectl("subnet", "set", subnet, "--mtu", mtu)


@pytest.fixture(scope="module")
def lab():
    with continuation.cluster() as made:
        for node in made.nodes:
            node.exec("ip", "link", "set", "eth0", "gso_max_segs", 1)
        set_mtu(made, MTU)
        yield made


def add_tunnel(lab, port):
    sizes = (f"ip length > {MTU}", f"ip6 length > {MTU - 40}")
    rules = "".join(f'{side} "{port}" {size} drop; ' for side in ("iifname", "oifname") for size in sizes)
    lab.sw("nft", f"table bridge tunnel {{ chain forward {{ type filter hook forward priority 0; {rules}}}; }}")


@pytest.fixture
def machine(healthy):
    """Like firmware, it keeps an MTU of 1500."""
    client = new_machine(healthy)
    run("ip", "netns", "exec", client.ns, "sysctl", "-q", "net.ipv6.conf.eth0.accept_ra_mtu=0", "net.ipv6.conf.eth0.mtu=1500")
    client.run("ip", "link", "set", "eth0", "gso_max_segs", 1)
    add_tunnel(healthy, client.name)
    for address in (SERVICE, ipv6.SERVICE):
        holder(healthy, address)
    return client


def segment_bytes(node, machine):
    """The payload of the node's segments on a new connection, beside 12 bytes of timestamps."""
    with socket_in(machine.ns) as connection:
        connection.connect((node.ip, 80))
        port = connection.getsockname()[1]
        return int(wait_for("the connection", lambda: re.search(r" mss:(\d+)", node.exec("ss", "-Htin", "dport", port).stdout))[1])


@FAMILIES
def test_a_download_passes_the_tunnel_before_and_after_a_takeover(lab, machine, address):
    slow_down(lab, machine.name)
    program = Program(lab, machine.ns, "curl", address, "-r", "0-15999999")
    with moved(lab, "kill", address=address):
        speed_up(lab, machine.name)
        program.check(slice(16_000_000))


@FAMILIES
def test_https_and_long_requests_pass_the_tunnel(lab, machine, address):
    https_site.enable(lab)
    options = ["--cacert", https_site.authority(lab), "-r", "0-999999", "-H", "X-Long: " + "x" * 4000]
    Program(lab, machine.ns, "curl", address, *options, scheme="https").check(slice(1_000_000))
    lab.nodes[0].pxectl("cluster", "set", "https=off")


def test_the_limit_follows_its_subnet_and_survives_the_firewall(lab, machine):
    node = lab.nodes[0]
    saved = node.exec("nft", "list", *TABLE).stdout
    node.exec("nft", "delete", *TABLE)
    wait_for("the table to return", lambda: segment_bytes(node, machine) == MTU - 52)
    node.pxectl("subnet", "set", "lab", "--mtu", "none")
    node.pxectl("subnet", "add", "other", "10.77.1.0/24", "--mtu", 576)
    assert segment_bytes(node, machine) == 1500 - 52
    node.pxectl("subnet", "remove", "other", "--yes")
    set_mtu(lab, "none")
    wait_for("the table to go", lambda: TABLE[-1] not in node.exec("nft", "list", "tables").stdout)
    (lab.dir / "saved").write_text(saved)
    node.exec("nft", "-f", lab.dir / "saved")
    assert segment_bytes(node, machine) == MTU - 52
    set_mtu(lab, MTU)


@pytest.mark.vm
@pytest.mark.parametrize("family", ["4", "6"])
def test_uefi_http_boot_passes_the_tunnel(healthy, family):
    node, name = healthy.nodes[0], f"uefi{family}"
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", name, GUEST, "--only", "vmlinuz", "--only", "initrd.img")
    node.pxectl("profile", "add", name, "--image", name, "--kernel", "vmlinuz", "--initrd", "initrd.img",
                "--args", "console=ttyS0 quiet no_timer_check")
    machine = healthy.machine(name, f"52:54:00:76:45:0{family}", "uefi-http", families=family)
    guest6.declare(healthy, machine, name)
    add_tunnel(healthy, machine.tap)
    try:
        machine.start()
        assert machine.wait()[0]["payload"] == "ok"
    finally:
        machine.stop()


def test_a_thousand_subnets_have_their_limits(lab, machine):
    node, site = lab.nodes[0], lab.dir / "site.yaml"
    site.write_text(json.dumps({"subnets": [{"name": f"a{number}", "cidr": f"fd01:{number:x}::/64", "mtu": 1300} for number in range(1000)]}))
    node.pxectl("apply", "-f", site, "--yes")
    wait_for("all rules", lambda: node.exec("nft", "list", *TABLE).stdout.count("maxseg") == 2 * 1002)
    assert segment_bytes(node, machine) == MTU - 52
