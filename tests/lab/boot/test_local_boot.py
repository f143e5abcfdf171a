"""Real firmware that boots from the network first leaves it without a retransmission and starts its disk (FIELD 64, FIELD 65)."""

import ipv6
import modes
import pytest
from recorded_machine import DISK_STARTED, TCP, Recorded

from lab import wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]
IPV4, IPV6 = ["PXEv4", "HTTPv4"], ["PXEv6", "HTTPv6"]
RELEASE = 8
ALL = ["PXEv4", "PXEv6", "HTTPv4", "HTTPv6"]


@pytest.fixture(scope="module")
def lab():
    """It has no boot loaders until a test adds them."""
    with ipv6.segment() as made:
        for node in made.nodes:
            node.wait_logged("sending router advertisements")
        yield made


def declare(lab, firmware, families, *options):
    host = Recorded(lab, firmware, families)
    lab.nodes[0].pxectl("host", "add", host.name, "--mac", host.mac, *options)
    return host


def history(node, host):
    return [(boot["profile"], boot["state"]) for boot in node.json("boot", "history", host.name, "--node", node.name)["boots"]]


def starts_its_disk(lab, host):
    """Every node shows one boot, which has ended at the disk."""
    host.run_until(DISK_STARTED)
    for node in lab.nodes:
        wait_for(f"{node.name} to show that {host.name} went to its disk", lambda n=node: history(n, host) == [("local", "BOOT_TO_DISK")])


def loads_nothing(host):
    return not any(packet.protocol == TCP or packet.port == 69 for packet in host.packets())


def test_secure_boot_leaves_pxe_and_http_boot_in_both_families(healthy):
    host = declare(healthy, "uefi-secure", "46", "--profile", "local")
    starts_its_disk(healthy, host)
    assert host.attempts() == ALL and loads_nothing(host)


def test_a_bios_starts_its_disk(healthy):
    host = declare(healthy, "bios", "4", "--profile", "local")
    starts_its_disk(healthy, host)
    assert "Booting from the local disk" in host.machine.console()


def test_firmware_retransmits_a_lost_release_and_starts_its_disk(healthy):
    """Unlike the RELEASE of FIELD6 5, this one cannot make the firmware hang."""
    host = declare(healthy, "uefi", "6", "--profile", "local")
    healthy.sw("nft", "table bridge lose { chain p { type filter hook prerouting priority 0; udp dport 547 @th,64,8 8 numgen inc mod 2 0 drop; }; }")
    try:
        starts_its_disk(healthy, host)
    finally:
        healthy.sw("nft", "delete", "table", "bridge", "lose")
    assert host.attempts() == IPV6
    assert sum(packet.port == 547 and packet.payload[0] == RELEASE for packet in host.packets()) == 2 * len(IPV6)


@pytest.fixture(scope="module")
def installer(lab):
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe")
    (lab.dir / "wipe.ipxe").write_text("#!ipxe\necho THE-INSTALLER-HAS-STARTED\nexit 1\n")
    node.pxectl("profile", "add", "wipe", "--script", lab.dir / "wipe.ipxe", "--erases", "yes", "--every-boot", "yes")
    return "wipe"


def test_a_locked_host_leaves_although_its_profile_is_an_installer(healthy, installer):
    host = declare(healthy, "uefi", "4", "--profile", installer, "--locked", "yes")
    starts_its_disk(healthy, host)
    assert host.attempts() == IPV4 and loads_nothing(host)
    assert "is locked" in healthy.nodes[0].pxectl("boot", "log", host.name).stdout


def test_in_proxy_mode_a_host_leaves_unless_it_is_armed(healthy, installer):
    """The last test, because it changes the cluster's mode."""
    host = declare(healthy, "uefi", "4", "--profile", "local")
    with modes.beside_dnsmasq(healthy):
        starts_its_disk(healthy, host)
        assert host.attempts() == IPV4 and loads_nothing(host)
        assert sum(packet.is_sent and packet.port == 4011 for packet in host.packets()) == 1
        healthy.nodes[0].pxectl("boot", "once", host.name, installer)
        host.run_until(f"THE-INSTALLER-HAS-STARTED|{DISK_STARTED}")
    assert "THE-INSTALLER-HAS-STARTED" in host.machine.console()
