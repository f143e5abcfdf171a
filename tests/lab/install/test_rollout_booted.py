"""Which request for an address a rollout takes for the installed system. DHCP clients and curl play the machine."""

import re

import ipv6
import pytest
from conftest import ROOT
from rollout_api import Rollouts
from test_install_states import IPXE, Host

from lab import run, wait_for

pytestmark = pytest.mark.full

AGENT = re.findall(r'"(vend\w+ [^"]+)"', (ROOT / "deploy/agent/build-agent").read_text())
FIRMWARE = {"BIOS PXE": ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000"), "iPXE": IPXE,
            "UEFI PXE": ("-V", "PXEClient:Arch:00007:UNDI:003016", "-x", "93:0007"),
            "UEFI HTTP Boot": ("-V", "HTTPClient:Arch:00016:UNDI:003016", "-x", "93:0010"),
            "UEFI's IP driver": ("-V", "", "-o", "-O", "1", "-O", "3", "-O", "6")}


@pytest.fixture(scope="module")
def lab():
    """With one node, a change is committed after all that the node has proposed before."""
    with ipv6.segment(nodes=1, node_addresses=True, service=False, name="pxo") as made:
        made.rollouts = Rollouts(made)
        yield made


@pytest.fixture
def host(bootable, client):
    return Host(bootable, client, "--ends", "report")


def install(host):
    number = host.lab.rollouts.start([host.name], host.profile, until_booted=True)
    assert host.boot()
    host.report("status=ok")
    return number


def state(host, number):
    host.node.pxectl("cluster", "set", f"var.barrier={next(host.lab.numbers)}")
    return host.lab.rollouts.states(number)[0]


def restore_link_local(client):
    """udhcpc's script removes it."""
    for change in ("down", "up"):
        run("ip", "-n", client.ns, "link", "set", "eth0", change)
    ipv6.link_local(client.ns)


def wait_served(host, profile):
    wait_for("the record", lambda: [row["profile"] for row in host.node.json("machine", "list", host.client.mac)["machines"]] == [profile])


def dhcpcd(client, options, *lines):
    conf = client.dir / "dhcpcd.conf"
    conf.write_text("\n".join(["script /bin/true", "noarp", "nodelay", "noipv6rs", "option dhcp6_domain_search", *lines, ""]))
    client.run("sh", "-c", 'mkdir -p /run/dhcpcd; exec dhcpcd -B -1 -t 0 "$@" eth0', "sh", *options.split(), "-f", conf)


def test_neither_firmware_nor_the_installer_passes_for_the_system(host):
    number = install(host)
    for name, options in {**FIRMWARE, "Debian's installer": ("-V", "d-i")}.items():
        assert host.client.udhcpc(*options)
        assert state(host, number) == "RESTARTING", name
    dhcpcd(host.client, "-4", *AGENT)
    assert state(host, number) == "RESTARTING"
    assert host.client.udhcpc(*IPXE) and "local disk" in host.script("2")
    wait_served(host, "local")
    dhcpcd(host.client, "-4")
    assert state(host, number) == "DONE"


def test_the_same_holds_over_ipv6(host):
    number = install(host)
    restore_link_local(host.client)
    for lines in (["vendclass 343 PXEClient:Arch:00007:UNDI:003016"], ["vendclass 343 HTTPClient:Arch:00016:UNDI:003016"], AGENT):
        dhcpcd(host.client, "-6", "ia_na 1", *lines)
        assert state(host, number) == "RESTARTING", lines
    dhcpcd(host.client, "-6", "ia_na 1")
    assert state(host, number) == "DONE"


def test_a_system_in_a_stateless_subnet_counts_without_a_recent_network_boot(host):
    number = install(host)
    wait_served(host, host.profile)
    host.node.pxectl("machine", "remove", host.client.mac, "--yes")
    host.node.pxectl("subnet", "set", "lab6", "--dhcpv6", "stateless")
    restore_link_local(host.client)
    dhcpcd(host.client, "-6 --inform6")
    assert state(host, number) == "DONE"


def test_a_system_from_the_network_does_not_count(host):
    number = install(host)
    host.node.pxectl("host", "set", host.name, "--profile", "tiny")
    assert host.client.udhcpc() and state(host, number) == "RESTARTING"

    host.node.pxectl("host", "set", host.name, "--profile", "menu")
    assert host.client.udhcpc(*IPXE) and "vmlinuz" in host.script("2", "&profile=tiny")
    wait_served(host, "tiny")
    assert host.client.udhcpc() and state(host, number) == "RESTARTING"
    host.node.wait_logged(f"host {host.name} may have booted profile tiny instead of its disk")

    assert host.client.udhcpc(*IPXE) and "menu" in host.script("3")
    wait_served(host, "menu")
    assert host.client.udhcpc() and state(host, number) == "DONE"


def test_a_usual_boot_from_the_network_is_refused(host):
    script = host.client.dir / "script"
    script.write_text("#!ipxe\nchain other.ipxe\n")
    host.node.pxectl("profile", "add", "scripted", "--script", script)
    host.node.pxectl("cluster", "set", "menu-default=tiny")
    for usual, booted in {"tiny": "tiny", "scripted": "scripted", "menu": "tiny"}.items():
        host.node.pxectl("host", "set", host.name, "--profile", usual)
        assert f"would boot profile {booted} instead of its disk" in str(host.lab.rollouts.request([host.name], host.profile, until_booted=True))
    host.node.pxectl("cluster", "set", "menu-default=")
