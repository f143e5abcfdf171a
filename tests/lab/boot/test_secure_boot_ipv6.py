"""Signed iPXE and the profile's shim under Secure Boot, over IPv6."""

import guest6
import ipv6
import pytest
from secure_site import SecureSite

pytestmark = [pytest.mark.vm, pytest.mark.full]


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment() as made:
        for node in made.nodes:
            node.wait_logged("sending router advertisements")
        yield made


def test_signed_ipxe_starts_debians_kernel(lab):
    site = SecureSite(lab)
    machine = lab.machine("m", "52:54:00:75:06:01", "uefi-secure", families="6", variables=site.variables)
    guest6.declare(lab, machine, site.profile("vmlinuz", "--shim", "old/shimx64.efi"), in_subnet="lab6")
    try:
        machine.start()
        assert machine.wait()[0]["payload"] == "ok"
    finally:
        machine.stop()
    assert "Secure boot enabled" in machine.console() and f"http://[{ipv6.SERVICE}]" in machine.console()
