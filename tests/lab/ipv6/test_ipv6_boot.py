"""Real firmware boots to Linux over IPv6, on dual-stack and IPv6-only segments, with and without a router."""

import contextlib
import re

import guest6
import ipv6
import pytest
from conftest import GUEST
from guest6 import without_ipv4
from packaged import package, push_ipxe

from lab import wait_for, wait_machines

pytestmark = pytest.mark.vm


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment() as made:
        guest6.add_profiles(made, GUEST)
        for node in made.nodes:
            node.wait_logged("sending router advertisements")
        yield made


def declare(lab, firmware, profile, *options, families="6", in_subnet=None):
    number = next(lab.numbers)
    machine = lab.machine(f"m{number}", f"52:54:00:76:06:{number:02x}", firmware, families=families)
    guest6.declare(lab, machine, profile, *options, in_subnet=in_subnet)
    return machine


def boot(lab, profiles, addresses=None):
    """Each machine boots its profile, has one IPv6 address from firmware to Linux, and is one finished boot on every node."""
    try:
        for machine in profiles:
            machine.start()
        markers = [marker for marker, _ in wait_machines(list(profiles))]
    finally:
        for machine in profiles:
            machine.stop()
    for (machine, profile), marker in zip(profiles.items(), markers):
        address = (addresses or {}).get(machine, ipv6.derived(machine.mac))
        assert (marker["payload"], marker["phone"], marker["ip6"]) == ("ok", "ok", address), marker
        leases = [lease["ip"] for lease in lab.nodes[1].json("lease", "list")["leases"] if lease["mac"] == machine.mac]
        assert [ip for ip in leases if ":" in ip] == [address]
        for node in lab.nodes:
            wait_for(f"{node.name} to show the boot of {machine.name} as finished",
                     lambda n=node, m=machine: n.json("boot", "history", m.name)["boots"][0]["state"] == "BOOT_REPORTED")
            boots = node.json("boot", "history", machine.name)["boots"]
            # Firmware tries PXE before HTTP Boot, and gets no file. That attempt is listed by itself if the firmware is slow to move on.
            if machine.firmware == "uefi-http" and boots[-1]["cause"] == "BOOT_CAUSE_NO_PROFILE":
                boots.pop()
            assert [each["profile"] for each in boots] == [profile], boots
            assert {"STAGE_SCRIPT", "STAGE_KERNEL", "STAGE_INITRD", "STAGE_SYSTEM"} <= {step.get("stage") for step in boots[0]["steps"]}, boots


@pytest.mark.full
@pytest.mark.promise("P6")
def test_a_subnet_and_a_service_address_are_enough_for_uefi_pxe(healthy):
    machine = declare(healthy, "uefi", "ipxe", in_subnet="lab6")
    boot(healthy, {machine: "ipxe"})
    assert "PXE over IPv6" in machine.console() and "ip" not in machine.marker()


@pytest.mark.full
def test_secure_boot_and_ipxe_as_a_bios_rom(healthy):
    with without_ipv4(healthy):
        boot(healthy, {declare(healthy, "uefi-secure", "shim"): "shim", declare(healthy, "bios", "ipxe"): "ipxe"})


@pytest.mark.full
def test_a_reservation_and_a_one_time_boot_are_the_machines_in_both_families(healthy):
    node = healthy.nodes[0]
    only6, both = (declare(healthy, "uefi", "ipxe", "--ip", f"10.77.0.{host}", "--ip", f"{ipv6.PREFIX6}{host}", families=families)
                   for host, families in ((61, "6"), (62, "46")))
    node.pxectl("boot", "once", only6.name, both.name, "once")
    boot(healthy, {only6: "once", both: "once"}, {only6: f"{ipv6.PREFIX6}61", both: f"{ipv6.PREFIX6}62"})
    for machine in (only6, both):
        assert node.json("boot", "show", machine.name)["state"] == "ONCE_DONE"


@pytest.mark.full
def test_one_node_alone_boots_a_new_machine(healthy):
    machine = declare(healthy, "uefi", "ipxe", in_subnet="lab6")
    survivor = next(node for node in healthy.nodes if node not in healthy.holders(ipv6.SERVICE))
    for node in healthy.nodes:
        if node is not survivor:
            node.kill()
    try:
        machine.start()
        marker, _ = machine.wait()
    finally:
        machine.stop()
    assert (marker["payload"], marker["ip6"]) == ("ok", ipv6.derived(machine.mac))


@pytest.mark.full
def test_netx_is_the_second_card_if_that_one_booted(healthy, tmp_path):
    """The build of iPXE that drives all cards is loaded, and the first card has no link. The second keeps its address when it is reopened."""
    node, script, other = healthy.nodes[0], tmp_path / "card.ipxe", "52:54:00:76:07:01"
    (tmp_path / "ipxe").mkdir()
    (tmp_path / "ipxe/snponly.efi").write_bytes((package("trixie", "ipxe") / "usr/lib/ipxe/ipxe.efi").read_bytes())
    script.write_text("#!ipxe\nimgfetch --timeout 4000 {{base_url}}/\necho CARD ${netX/mac} AFTER ${net0/mac} END\nsleep 600\n")
    node.pxectl("profile", "add", "card", "--script", script)
    machine = declare(healthy, "uefi", "card")
    machine.qemu = ["-device", f"virtio-net-pci,romfile=,mac={other}"]
    node.pxectl("image", "push", "ipxe", tmp_path / "ipxe", "--yes")  # it has no loader for BIOS
    try:
        with without_ipv4(healthy):
            machine.start()
            seen = wait_for("the script to run", lambda: re.search(r"CARD (\S*) AFTER (\S*) END", machine.console()))
    finally:
        machine.stop()
    assert seen.groups() == (machine.mac, other)


@pytest.mark.full
def test_the_ipxe_of_debian_13(healthy):
    push_ipxe(healthy, "trixie")
    with without_ipv4(healthy):
        boot(healthy, {declare(healthy, firmware, "ipxe"): "ipxe" for firmware in ("uefi", "uefi-http")})


@pytest.mark.full
@pytest.mark.parametrize("ipv4", [True, False], ids=["dual stack", "IPv6 only"])
@pytest.mark.parametrize("router", [False, True], ids=["no router", "router"])
def test_pxe_and_http_boot_through_ipxe_and_grub(healthy, ipv4, router):
    """The last test, because the nodes take a while to notice that a router is gone."""
    machines = {declare(healthy, firmware, profile): profile
                for firmware, profile in (("uefi", "ipxe"), ("uefi-http", "ipxe"), ("uefi", "grub"))}
    with (contextlib.nullcontext() if ipv4 else without_ipv4(healthy),
          ipv6.radvd(healthy, "AdvManagedFlag on;") if router else contextlib.nullcontext()):
        boot(healthy, machines)
    for machine in machines:
        assert ("HTTP Boot over IPv6" in machine.console()) == (machine.firmware == "uefi-http")
