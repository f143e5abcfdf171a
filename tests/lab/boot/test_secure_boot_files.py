"""What the nodes offer and serve for Secure Boot, with Debian's real shim and GRUB files. curl plays the boot loaders."""

import re

import ask
import pytest
from rawclient import RawClient
from secure_site import SecureSite

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1


@pytest.fixture(scope="module")
def site(lab):
    return SecureSite(lab)


def declare(site, client, profile="local", once=None):
    site.node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", profile)
    if once:
        site.node.pxectl("boot", "once", client.name, once)


def offered(client, kind):
    """The boot file, without the server and the image's version."""
    raw = RawClient(client)
    try:
        file = ask.discover(raw, f"{kind} mac={client.mac}", tries=30, ack=True)["file"]
    finally:
        raw.close()
    return re.sub(r"^(http://)[^/]+/|@[0-9a-f]+", r"\1", file)


def fetch(site, client, path, scheme="tftp"):
    """The file's bytes, or None if it is not there."""
    out = client.dir / "got"
    done = client.run("curl", "-sSf", "-o", out, f"{scheme}://{site.node.ip}/{path}", check=False)
    assert done.returncode in (0, 22, 68), done.stderr
    return out.read_bytes() if done.returncode == 0 else None


def test_uefi_gets_the_shim_of_ipxe_and_a_bare_name_gets_ipxe(site, client):
    """FIELD 63"""
    declare(site, client, site.profile("vmlinuz"))
    assert offered(client, "rom-bios") == "ipxe/undionly.kpxe"
    assert offered(client, "http-x64") == "http://ipxe/snponly-shim.efi"
    assert offered(client, "rom-x64") == "ipxe/snponly-shim.efi"
    client.udhcpc()
    assert fetch(site, client, "ipxe/snponly-shim.efi") == site.ipxe_shim.read_bytes()
    for scheme in ("tftp", "http"):
        assert fetch(site, client, "ipxe.efi", scheme) == site.ipxe.read_bytes()
    offered(client, "rom-arm64")
    wait_for("an ARM machine not to get the iPXE for x64", lambda: fetch(site, client, "ipxe.efi") is None)


@pytest.mark.parametrize("directory, by_pxe, by_http, explained", [
    ("new", "os/new/shimx64.efi", "http://os/new/shimx64.efi", "may fail if its node is lost"),
    ("old", "os/old/shimx64.efi", "", "before version 2.12, and this one is 2.06"),
    ("disc", "shim/shimx64.efi", "http://shim/shimx64.efi", "was built without TFTP")])
def test_the_grub_beside_a_shim_decides_where_it_is_used(site, client, directory, by_pxe, by_http, explained):
    site.node.pxectl("image", "push", "shim", site.os / "new")
    declare(site, client, site.profile("vmlinuz", "--chain", "shim", "--shim", f"{directory}/shimx64.efi"))
    assert (offered(client, "rom-x64"), offered(client, "http-x64")) == (by_pxe, by_http)
    assert explained in " ".join(site.node.pxectl("boot", "explain", client.name, "--arch", "uefi-x64-http", check=False).stdout.split())


def test_grub_claims_a_one_time_boot_with_its_configuration_and_reports_by_tftp(site, client):
    declare(site, client, once=site.profile("unsigned", "--chain", "shim", "--shim", "old/shimx64.efi"))
    client.udhcpc()
    assert offered(client, "rom-x64") == "os/old/shimx64.efi"
    wait_for("the architecture to be recorded", lambda: "last request" in site.node.pxectl("boot", "explain", client.name).stdout)
    assert fetch(site, client, "os/old/shimx64.efi") and fetch(site, client, "os/old/grubx64.efi")
    assert site.once(client.name)["state"] == "ONCE_ARMED"
    config = fetch(site, client, "os/old/grub.cfg").decode()
    report = re.search(r"cat \"\$node\"/'(.*Secure.*)'", config)[1]
    assert fetch(site, client, report.replace("failed", "ok")) == fetch(site, client, report) == b"ok\n"
    wait_for("the boot to end", lambda: site.once(client.name)["state"] != "ONCE_CLAIMED")
    once = site.once(client.name)
    assert once["state"] == "ONCE_FAILED" and "refused by Secure Boot" in once["text"], once


def test_a_bios_does_not_use_up_the_one_time_boot_of_a_unified_kernel_image(site, client):
    declare(site, client, once=site.profile("uki.efi"))
    assert offered(client, "ipxe-bios") == ""
    assert "requires UEFI" in site.node.pxectl("boot", "explain", client.name, "--arch", "bios", check=False).stdout
    assert offered(client, "rom-x64") == "ipxe/snponly-shim.efi"
    once = site.once(client.name)
    assert (once["state"], once["tries_max"]) == ("ONCE_ARMED", 3)
