"""Real firmware and loaders fetch a seed with a secret. The guest prints the secret, and reports with its ticket."""

import os

import guest6
import ipv6
import pytest
from conftest import GUEST

from lab import wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

SERVICE4 = "10.77.0.6"
PASSWORD = os.urandom(12).hex()
# The guest's first program comes from the seed, so it must be executable there.
FIRST = "#!/bin/busybox sh\necho \"the password is $(/bin/busybox cat /password)\"\nexec /init\n"


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment() as made:
        node = made.nodes[0]
        guest6.make_image(made.dir / "guest", GUEST)
        node.pxectl("image", "add-loaders", "ipxe", "grub", "pxelinux")
        node.pxectl("image", "push", "guest", made.dir / "guest")
        node.pxectl("cluster", "set", f"service={SERVICE4},{ipv6.SERVICE}")
        node.pxectl("secret", "set", "password", "-", input=PASSWORD)
        (made.dir / "first").write_text(FIRST)
        (made.dir / "password").write_text("{{secret.password}}")
        for name, (chain, *more) in {"ipxe": ["ipxe"], "grub": ["grub"], "pxelinux": ["pxelinux"], "six": ["ipxe", "--initrd", "dhcpv6.img"]}.items():
            node.pxectl("profile", "add", name, "--chain", chain, "--image", "guest", "--kernel", "vmlinuz", "--initrd", "initrd.img", *more,
                        "--template", f"first={made.dir}/first", "--template", f"password={made.dir}/password", "--seed", "first,password",
                        "--ends", "report", "--args", "console=ttyS0 quiet rdinit=/first phone={{phone_home}}?status=ok&ignored=")
        wait_for("the service addresses", lambda: made.holders(SERVICE4) and made.holders(ipv6.SERVICE))
        yield made


@pytest.fixture
def armed(healthy):
    """Declares and arms a machine, which is switched off after the test."""
    made = []

    def arm(firmware, profile, families="4"):
        number = next(healthy.numbers)
        machine = healthy.machine(f"m{number}", f"52:54:00:76:09:{number:02x}", firmware, families=families)
        healthy.nodes[0].pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", "local")
        healthy.nodes[0].pxectl("boot", "once", machine.name, profile)
        made.append(machine)
        return machine
    yield arm
    for machine in made:
        machine.stop()


def once(lab, machine):
    return lab.living()[0].json("boot", "show", machine.name)


def finish(lab, machine, transport):
    """Returns the address that received the secret."""
    marker, _ = machine.wait(timeout=900)
    assert f"the password is {PASSWORD}" in machine.console(), machine.last_words()
    assert (marker["payload"], marker["phone"]) == ("ok", "ok"), marker
    wait_for("the report to end the boot", lambda: once(lab, machine)["state"] == "ONCE_DONE")
    assert once(lab, machine)["given_by"] == f"TRANSPORT_{transport}"
    return once(lab, machine)["given_ip"]


def test_ipxe_on_a_bios_gets_the_seed_although_the_node_of_its_claim_dies(lab, armed):
    """The script comes by TFTP; HTTP is blocked until the node is dead."""
    machine = armed("bios", "ipxe")
    lab.sw("nft", 'table bridge hold { chain f { type filter hook forward priority 0; iifname "t*" tcp dport 80 drop; }; }')
    try:
        machine.start()
        wait_for("iPXE to run its script", lambda: "vmlinuz" in machine.console(), timeout=600)
        assert once(lab, machine)["state"] == "ONCE_CLAIMED"
        lab.holders(SERVICE4)[0].kill()
    finally:
        lab.sw("nft", "delete", "table", "bridge", "hold")
    assert finish(lab, machine, "HTTP") == machine.marker()["ip"]


def test_uefi_ipxe_grub_and_pxelinux_fetch_the_seed(lab, armed):
    transports = {armed("uefi", "ipxe"): "HTTP", armed("uefi", "grub"): "TFTP", armed("bios", "pxelinux"): "TFTP"}
    for machine in transports:
        machine.start()
    for machine, transport in transports.items():
        assert finish(lab, machine, transport) == machine.marker()["ip"]


def test_uefi_fetches_the_seed_over_ipv6(lab, armed):
    machine = armed("uefi", "six", families="6")
    lab.sw("nft", 'table bridge only6 { chain f { type filter hook forward priority 0; iifname "t*" ether type != ip6 drop; }; }')
    try:
        machine.start()
        assert ":" in finish(lab, machine, "HTTP")
    finally:
        lab.sw("nft", "delete", "table", "bridge", "only6")
