"""The firmware and iPXE of Debian 12 and 13 boot with HTTPS on: by HTTPS where they can, else by HTTP.

iPXE decrypts slowly under emulation, so only two cases boot Linux. In the others, the kernel is a script that prints a marker.
"""

import json
import shutil

import guest6
import https_site
import ipv6
import modes
import pytest
from conftest import GUEST
from loss import Loss
from packaged import ovmf, package, push_ipxe
from test_queue import full, prepare_readers

from lab import PREFIX, run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

SERVICE = f"{PREFIX}.50"
FALLBACK = "HTTPS failed: trying HTTP"
BOOT_S = 600


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment() as made:
        node = made.nodes[0]
        node.pxectl("cluster", "set", f"service={SERVICE},{ipv6.SERVICE}")
        node.pxectl("cluster", "set", "https=on")
        guest6.add_profiles(made, GUEST)
        (made.dir / "small").mkdir()
        (made.dir / "small" / "kernel").write_text("#!ipxe\necho PXECLUSTER-BOOTED kernel=small\nshell\n")
        (made.dir / "small" / "initrd").write_bytes(bytes(200_000))
        node.pxectl("image", "push", "small", made.dir / "small")
        node.pxectl("profile", "add", "small", "--image", "small", "--kernel", "kernel", "--initrd", "initrd")
        node.pxectl("profile", "set", "ipxe", "--own-ipxe", "yes")
        (made.dir / "token").write_text("s3cret")
        (made.dir / "join").write_text("{{secret.token}}")
        node.pxectl("secret", "set", "token", "--file", made.dir / "token")
        node.pxectl("profile", "set", "once", "--template", f"join={made.dir / 'join'}", "--seed", "join", "--secrets-by", "https")
        yield made


@pytest.fixture
def site(healthy):
    https_site.wait_ready(healthy)
    wait_for("the service addresses", lambda: healthy.holders(SERVICE) and healthy.holders(ipv6.SERVICE))
    yield healthy
    node = healthy.living()[0]
    for group in node.json("group", "list")["groups"]:  # with one that matches a user class, iPXE gets no autoexec.ipxe
        node.pxectl("group", "remove", group["name"], "--yes")


def declare(lab, firmware, suite=None, enrolled=False, https_boot=False, families="4", profile="small", qemu=()):
    """suite: that of its UEFI firmware."""
    if enrolled:
        qemu = ["-fw_cfg", f"name=etc/edk2/https/cacerts,file={https_site.authority(lab, '--esl')}"]
    number = next(lab.numbers)
    machine = lab.machine(f"m{number}", f"52:54:00:76:43:{number:02x}", firmware, families=families, ovmf=suite and ovmf(suite), qemu=qemu)
    guest6.declare(lab, machine, profile, *(["--https-boot", "yes"] if https_boot else []))
    return machine


def boot(lab, machine, meanwhile=lambda: None):
    """Returns the transports of loader, script, kernel and initrds."""
    try:
        machine.start()
        meanwhile()
        marker, _ = machine.wait(BOOT_S)
    finally:
        machine.stop()
    # Linux reports with a wget that knows no authority.
    assert marker["kernel"] == "small" or (marker["payload"], marker["phone"]) == ("ok", "ok"), marker
    node = lab.living()[0]
    wait_for("the history to show the initrd", lambda: "initrd" in https_site.transports(node, machine.name))
    found = https_site.transports(node, machine.name)
    return ["+".join(sorted(found.get(stage, []))) for stage in ("loader", "script", "kernel", "initrd")]


def lose_the_node_in_a_download(lab, machine, first_bytes, last_bytes):
    """Power off the owner of the service address while the machine has received a number of bytes in that range."""
    def received():
        return json.loads(lab.sw("ip", "-s", "-j", "link", "show", machine.tap).stdout)[0]["stats64"]["tx"]["bytes"]
    victim = lab.holders(SERVICE)[0]
    lab.limit_rate(machine.tap, "4mbit", burst="64kb")
    wait_for("the download", lambda: received() > first_bytes, timeout=BOOT_S)
    loss = Loss(lab, victim, "power")
    assert received() < last_bytes, "the download had finished"
    lab.sw("tc", "qdisc", "del", "dev", machine.tap, "root")
    return loss


def boot_with_loss(lab, machine, first_bytes, last_bytes):
    losses = []
    try:
        return boot(lab, machine, lambda: losses.append(lose_the_node_in_a_download(lab, machine, first_bytes, last_bytes)))
    finally:
        for loss in losses:
            loss.undo()


def test_after_uefi_pxe_ipxe_gets_its_secrets_by_https_and_survives_the_loss_of_its_node(site):
    push_ipxe(site, "trixie")
    machine = declare(site, "uefi", "bookworm")
    site.nodes[0].pxectl("boot", "once", machine.name, "once")
    assert boot_with_loss(site, machine, 2 << 20, 10 << 20)[2:] == ["HTTPS", "HTTPS"]
    assert site.living()[0].json("boot", "show", machine.name)["given_by"] == "TRANSPORT_HTTPS"


def test_on_a_bios_the_clusters_ipxe_takes_the_fingerprint_from_the_roms_lease(site):
    push_ipxe(site, "trixie")
    assert boot(site, declare(site, "bios", profile="ipxe")) == ["TFTP", "HTTPS", "HTTPS", "HTTPS"]


def test_an_ipxe_in_the_rom_never_gets_the_fingerprint_and_falls_back_to_http(site):
    machine = declare(site, "bios", qemu=["-L", package("trixie", "ipxe-qemu") / "usr/share/qemu"])
    assert boot(site, machine) == ["", "HTTP", "HTTP", "HTTP"]
    assert FALLBACK in machine.console()


def test_old_firmware_loads_by_https_and_an_ipxe_without_it_goes_on_by_http(site):
    push_ipxe(site, "bookworm")
    machine = declare(site, "uefi-http", "bookworm", enrolled=True, https_boot=True)
    assert boot(site, machine) == ["HTTPS", "TFTP", "HTTP", "HTTP"]
    assert FALLBACK not in machine.console()


def test_after_plain_http_boot_ipxe_falls_back_to_http(site):
    push_ipxe(site, "trixie")
    machine = declare(site, "uefi-http", "trixie")
    assert boot(site, machine) == ["HTTP"] * 4
    assert FALLBACK in machine.console()


def test_https_boot_survives_the_loss_of_its_node_in_the_loaders_download(site, tmp_path):
    shutil.copy(package("trixie", "ipxe") / "usr/lib/ipxe/snponly.efi", tmp_path)
    with (tmp_path / "snponly.efi").open("ab") as loader:
        loader.write(bytes(8 << 20))
    site.nodes[0].pxectl("image", "push", "ipxe", tmp_path, "--yes")
    machine = declare(site, "uefi-http", "trixie", enrolled=True, https_boot=True)
    assert boot_with_loss(site, machine, 1 << 20, 7 << 20) == ["HTTPS"] * 4
    assert machine.console().count("Start HTTP Boot over IPv4") == 1


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_firmware_without_the_authority_fails_and_the_history_says_why(site, suite):
    push_ipxe(site, "trixie")
    machine = declare(site, "uefi-http", suite, https_boot=True)

    def texts():
        return [each.get("text", "") for each in site.nodes[0].json("boot", "history", machine.name, check=False).get("boots", [])]
    try:
        machine.start()
        wait_for("the firmware to give up", lambda: "failed to load" in machine.console().partition("URI: https://")[2], timeout=BOOT_S)
    finally:
        machine.stop()
    wait_for("the hint", lambda: any("no boot file was requested by HTTPS" in text for text in texts()))
    assert "iPXE" not in machine.console()


def test_https_boot_by_ipv6(site):
    push_ipxe(site, "trixie")
    with guest6.without_ipv4(site):
        assert boot(site, declare(site, "uefi-http", "trixie", enrolled=True, https_boot=True, families="6")) == ["HTTPS"] * 4


@pytest.mark.release
def test_a_machine_waits_by_https_and_ipv6_and_its_node_dies(site):
    def lose_its_queue():
        def queues():
            return [node for node in site.living() if node.counters()["http_waiting_active"]]
        with full(site, site.nodes):
            wait_for("three requests", lambda: machine.console().count("in the queue") >= 3, timeout=BOOT_S)
            wait_for("its queue", queues)[0].kill()
            wait_for("another queue", queues)
    push_ipxe(site, "trixie")
    prepare_readers(site)
    site.nodes[0].pxectl("cluster", "set", "downloads=1")
    machine = declare(site, "uefi-http", "trixie", enrolled=True, https_boot=True, families="6")
    try:
        with guest6.without_ipv4(site):
            assert boot(site, machine, lose_its_queue)[1:] == ["HTTPS"] * 3
    finally:
        site.living()[0].pxectl("cluster", "set", "downloads=none")


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_pxe_by_ipv6_without_enrolment_falls_back_to_http(site, suite):
    """DHCPv6 tells neither whether iPXE supports HTTPS, nor iPXE the fingerprint."""
    push_ipxe(site, suite)
    machine = declare(site, "uefi", suite, families="6")
    with guest6.without_ipv4(site):
        assert boot(site, machine) == ["TFTP", "HTTP", "HTTP", "HTTP"]
    assert FALLBACK in machine.console()


def test_the_sites_own_authority_by_https_boot_and_in_proxy_mode(site, tmp_path):
    """The last test, because it leaves the cluster in proxy mode."""
    push_ipxe(site, "trixie")
    run("openssl", "req", "-x509", "-newkey", "rsa:3072", "-nodes", "-subj", "/CN=Site CA", "-days", "30", "-addext", "keyUsage=keyCertSign",
        "-keyout", tmp_path / "key", "-out", tmp_path / "cert")
    (tmp_path / "both").write_text((tmp_path / "cert").read_text() + (tmp_path / "key").read_text())
    site.nodes[0].pxectl("cluster", "ca", "--machines", "--import", tmp_path / "both", "--yes")
    assert https_site.authority(site).read_text().split() == (tmp_path / "cert").read_text().split()
    https_site.wait_ready(site)
    assert boot(site, declare(site, "uefi-http", "trixie", enrolled=True, https_boot=True)) == ["HTTPS"] * 4
    with modes.beside_dnsmasq(site):
        assert boot(site, declare(site, "uefi", "trixie")) == ["TFTP", "HTTPS", "HTTPS", "HTTPS"]
