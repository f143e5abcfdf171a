"""OVMF with Secure Boot on: what is signed boots, and what is not never ends a one-time boot as a success. See secure_site.py."""

import contextlib
import re

import https_site
import pytest
import signing
from fabric import rules
from modes import proxy_mode
from secure_site import UKI_ARGS, SecureSite
from test_service import holder, set_service

from lab import PREFIX, LabError, run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

ENABLED = "Secure boot enabled"
OLD_IPXE = ("--loader", "uefi-x64=old/snponly.efi")  # Debian 12's, which lacks the command shim


@pytest.fixture(scope="module")
def site(lab):
    return SecureSite(lab)


@pytest.fixture(scope="module")
def old_system(site):
    """A disk whose system starts under Secure Boot and requests an address."""
    disk = site.dir / "disk"
    run("mformat", "-C", "-T", "65536", "-h", "16", "-s", "32", "-i", disk, "::")
    run("mmd", "-i", disk, "::EFI", "::EFI/BOOT")
    run("mcopy", "-i", disk, site.os / "uki.efi", "::EFI/BOOT/BOOTX64.EFI")
    return disk


@contextlib.contextmanager
def booting_once(site, profile, firmware="uefi-secure", host_options=(), **more):
    number = next(site.lab.numbers)
    if firmware.startswith("uefi-secure"):
        more.setdefault("variables", site.variables)
    machine = site.lab.machine(f"m{number}", f"52:54:00:75:00:{number:02x}", firmware, **more)
    site.node.pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", "local", *host_options)
    site.node.pxectl("boot", "once", machine.name, profile)
    try:
        machine.start()
        yield machine
    finally:
        machine.stop()


def wait_console(machine, pattern):
    try:
        wait_for(pattern, lambda: re.search(pattern, machine.console()), timeout=600)
    except LabError as error:
        raise LabError(f"{error}\n{machine.last_words()}") from None


def wait_linux(machine):
    """What the guest reports. UiApp is the firmware's menu."""
    wait_console(machine, "PXECLUSTER-BOOTED|UiApp|grub>|Security Violation")
    assert "PXECLUSTER-BOOTED" in machine.console(), machine.last_words()
    return machine.wait()[0]


def boots(site, profile, firmware="uefi-secure", **more):
    """Returns the kernel's command line."""
    with booting_once(site, profile, firmware, **more) as machine:
        assert wait_linux(machine)["payload"] == "ok"
    assert (ENABLED in machine.console()) == firmware.startswith("uefi-secure")
    wait_for("the boot to be done", lambda: site.once(machine.name)["state"] == "ONCE_DONE")
    return re.search(r"Command line: (.*?)\r?\n", machine.console())[1]


@pytest.mark.parametrize("firmware", ["uefi-secure", "uefi-secure-http"])
def test_signed_ipxe_starts_debians_kernel_through_the_profiles_shim(site, firmware):
    profile = site.profile("vmlinuz", "--shim", "old/shimx64.efi")
    assert f"booted={profile}" in boots(site, profile, firmware)


@pytest.mark.parametrize("options", [(), OLD_IPXE], ids=["signed", "old"])
def test_a_profile_with_a_shim_boots_with_secure_boot_off(site, options):
    profile = site.profile("vmlinuz", "--shim", "old/shimx64.efi", *options)
    assert f"booted={profile}" in boots(site, profile, "uefi")


def test_shim_and_grub_2_12_by_http_boot_on_firmware_with_only_the_authority_of_2023(site):
    profile = site.profile("vmlinuz", "--chain", "shim", "--shim", "new/shimx64.efi")
    variables = signing.variables_trusting([site.microsoft[2023]], site.dir / "only2023")
    assert f"booted={profile}" in boots(site, profile, "uefi-secure-http", variables=variables)


@pytest.mark.parametrize("firmware, options", [
    ("uefi-secure", ()), ("uefi", ()), ("uefi", OLD_IPXE),
    ("uefi-secure", ("--chain", "shim", "--shim", "old/shimx64.efi")), ("uefi", ("--chain", "grub"))],
    ids=["ipxe-on", "ipxe-off", "old-ipxe-off", "shim-on", "grub-off"])
def test_a_unified_kernel_image_boots_with_its_own_arguments(site, firmware, options):
    site.node.pxectl("image", "add-loaders", "grub")
    assert boots(site, site.profile("uki.efi", *options), firmware) == UKI_ARGS


@pytest.mark.parametrize("firmware, kernel, options", [
    ("uefi-secure", "vmlinuz", ()),  # signed, but not for iPXE's shim
    ("uefi-secure", "unsigned", ("--chain", "shim", "--shim", "old/shimx64.efi")),
    ("uefi-secure-http", "unsigned", ("--chain", "shim", "--shim", "new/shimx64.efi"))], ids=["ipxe", "grub-2.06", "grub-2.12"])
def test_a_refused_kernel_fails_the_boot_although_the_disks_system_starts(site, old_system, firmware, kernel, options):
    with booting_once(site, site.profile(kernel, *options), firmware, disk=old_system) as machine:
        assert "ip" in wait_linux(machine)
    assert UKI_ARGS in machine.console() and "Trying again" not in machine.console()
    once = site.once(machine.name)
    assert once["state"] == "ONCE_FAILED" and "refused by Secure Boot" in once["text"], once


@pytest.mark.release
@pytest.mark.parametrize("kernel, options", [("vmlinuz", ()), ("unsigned", ("--chain", "shim", "--shim", "old/shimx64.efi"))], ids=["ipxe", "grub"])
def test_a_refused_kernel_fails_a_usual_boot_too(site, old_system, kernel, options):
    number = next(site.lab.numbers)
    machine = site.lab.machine(f"m{number}", f"52:54:00:75:00:{number:02x}", "uefi-secure", variables=site.variables, disk=old_system)
    site.node.pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", site.profile(kernel, *options))
    try:
        machine.start()
        assert "ip" in wait_linux(machine) and UKI_ARGS in machine.console()
    finally:
        machine.stop()
    boots = site.node.json("boot", "history", machine.name)["boots"]
    assert "BOOT_UP" not in [boot["state"] for boot in boots], boots
    assert boots[-1]["state"] == "BOOT_FAILED" and "the kernel did not start: refused by Secure Boot" in boots[-1]["why"], boots


def test_the_profiles_shim_stops_at_an_unsigned_kernel(site, old_system):
    """It shows a dialog and waits for a key, so neither iPXE nor the disk's system runs."""
    with booting_once(site, site.profile("unsigned", "--shim", "old/shimx64.efi"), disk=old_system) as machine:
        wait_console(machine, r"Verification failed: \(0x1A\) Security Violation")
    assert "Linux version" not in machine.console() and site.once(machine.name)["state"] == "ONCE_CLAIMED"


def test_a_shim_that_the_firmware_refuses_leaves_the_boot_armed(site, old_system):
    profile = site.profile("vmlinuz", "--chain", "shim", "--shim", "new/shim2011.efi")
    variables = signing.variables_trusting([site.key.der, site.microsoft[2023]], site.dir / "without2011")
    with booting_once(site, profile, variables=variables, disk=old_system) as machine:
        assert "ip" in wait_linux(machine)
    assert "Access Denied" in machine.console() and site.once(machine.name)["state"] == "ONCE_ARMED"


@pytest.mark.parametrize("options", [(), ("--chain", "shim")], ids=["ipxe", "grub"])
def test_both_chains_stay_on_https_after_https_boot(site, options):
    https_site.enable(site.lab)
    try:
        profile = site.profile("vmlinuz", "--shim", "new/shimx64.efi", *options)
        enrolled = ["-fw_cfg", f"name=etc/edk2/https/cacerts,file={https_site.authority(site.lab, '--esl')}"]
        with booting_once(site, profile, "uefi-secure-http", ("--https-boot", "yes"), qemu=enrolled) as machine:
            assert wait_linux(machine)["payload"] == "ok"
    finally:
        site.node.pxectl("cluster", "set", "https=off")
    assert ENABLED in machine.console()
    used = https_site.transports(site.node, machine.name)
    assert [used[stage] for stage in ("loader", "kernel", "initrd")] == [{"HTTPS"}] * 3, used


@proxy_mode
def test_signed_ipxe_in_proxy_mode(site):
    profile = site.profile("vmlinuz", "--shim", "old/shimx64.efi")
    assert f"booted={profile}" in boots(site, profile)


def test_signed_grub_tries_again_when_its_node_dies_during_the_kernel(site, healthy):
    """Without virtual MAC addresses, GRUB sends to the dead node until its transfer fails."""
    lab, service = site.lab, f"{PREFIX}.50"
    set_service(lab, [service])
    owner = holder(lab, service)
    try:
        with booting_once(site, site.profile("vmlinuz", "--chain", "shim", "--shim", "old/shimx64.efi")) as machine:
            with rules(lab.sw, "bridge", "forward", f'oifname "{machine.tap}" quota over 8 mbytes counter drop'):
                wait_for("the transfer to stall", lambda: "packets 0 " not in lab.sw("nft", "list table bridge fault").stdout, timeout=600)
                owner.kill()
            assert wait_linux(machine)["payload"] == "ok"
        assert ENABLED in machine.console()
    finally:
        set_service(lab, [])
