"""Real media, booted through the menu of pxectl serve beside a router's DHCP server, and what the terminal says meanwhile."""

import contextlib
import os
import re

import pytest
from conftest import finish, make_lab
from installer_root import NETBOOT, RELEASE
from packaged import package
from publishers import Key, Mirror, trust
from serving import dnsmasq, press, running, screens, serving, shows, with_keyboard
from ssh_keys import KEY

from lab import DISK_MARKER, LabError, make_disk, remove, run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]
FIRMWARE = pytest.mark.parametrize("firmware", ["bios", "uefi"])
MEMTEST, IPXE, GRUB = "/usr/lib/memtest86+/memtest86+x64.iso", "/usr/lib/ipxe/ipxe.iso", "/usr/lib/grub-rescue/grub-rescue-cdrom.iso"
MIRROR_PORT = 8000
FAST = "norandmaps mitigations=off no_timer_check"  # for the speed of the emulation
BOOT_S = 600


@pytest.fixture(scope="module")
def lab():
    """The host of `serve`, and a router."""
    name = f"pxw{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        lab.numbers = iter(range(1, 200))
        with dnsmasq(lab.nodes[1]):
            yield lab
        finish(lab)
    finally:
        remove(name)


@contextlib.contextmanager
def booting(server, firmware, item=None, **options):
    """A machine that has chosen this line of the menu; the local disk is line 0."""
    lab = server.host.lab
    number = next(lab.numbers)
    machine = with_keyboard(lab, f"m{number}", f"52:54:00:7b:00:{number:02x}", firmware, **options)
    try:
        machine.start()
        wait_for("the menu", lambda: shows(machine, "Local disk"), timeout=BOOT_S)
        if item is not None:
            press(machine, *["down"] * item, "ret")
        yield machine
    except LabError as error:
        raise LabError("\n".join([str(error), server.events(), machine.last_words()])) from None
    finally:
        machine.stop()


def expect_terminal(server, machine, *steps):
    """The terminal has a few lines of the usual start and of these steps, in this order, and reports no fault."""
    def lines():
        return [line.split("  ", 2)[2] for line in server.events().splitlines() if machine.mac in line]
    wait_for(f"the terminal to say '{steps[-1]}'", lambda: any(re.search(steps[-1], line) for line in lines()))
    text = "\n".join(lines())
    start = (rf"starts from the network \({machine.firmware}", "has the address 10.77.0.2", "shows the menu")
    assert re.search(".*".join(start + steps), text, re.S), text
    assert len(server.events().splitlines()) <= 15 and not re.search("STALLED|FAIL|failed|ALARM", server.events()), server.events()


@pytest.fixture
def mirror(lab, tmp_path):
    """(address, whether an installer has requested its first file) of a mirror that is empty."""
    router, log = lab.nodes[1], tmp_path / "mirror.log"
    with running(router, MIRROR_PORT, "sh", "-c", f"exec busybox httpd -f -vv -p {MIRROR_PORT} -h {tmp_path} 2> {log}"):
        yield f"{router.ip}:{MIRROR_PORT}", lambda: "url:/debian/dists/" in log.read_text()


@FIRMWARE
def test_debians_installer_reaches_its_mirror(lab, mirror, firmware):
    address, was_asked = mirror
    answers = ("priority=critical locale=en_US keymap=us hostname=m domain=lab netcfg/get_nameservers= "  # instead of a person
               f"mirror/country=manual mirror/http/hostname={address} mirror/http/directory=/debian mirror/http/proxy=")
    with serving(lab.nodes[0], NETBOOT, "--args", f"{FAST} {answers}") as server:
        with booting(server, firmware, 1, memory=1024, screen=True) as machine:
            wait_for("the first download", was_asked, timeout=BOOT_S)
        expect_terminal(server, machine, rf"boots text - Debian .*\(release {RELEASE}", "the kernel linux", "the initrd initrd.gz",
                        "system has started")
        assert "preseed" not in server.events() and "ERASES" not in server.messages()
        assert server.newest_boot()["state"] == "BOOT_UP" and server.newest_boot()["profile"] == "text"


def test_debians_installer_boots_by_its_name(lab, mirror, tmp_path, monkeypatch):
    address, _ = mirror
    files = NETBOOT if RELEASE == "12" else package("bookworm", "debian-installer-12-netboot-amd64") / "usr/lib/debian-installer/images/12/amd64/text"
    run("tar", "-I", "gzip -1", "-cf", tmp_path / "netboot.tar.gz", "-C", files, ".")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    with Key("Test publisher") as key:
        Mirror(tmp_path, key).debian("12", {"amd64": (tmp_path / "netboot.tar.gz").read_bytes()})
        trust(tmp_path / "etc", key)
    answers = "priority=critical locale=en_US keymap=us"  # instead of a person
    with serving(lab.nodes[0], "debian:12", "--mirror", f"http://{address}/deb.debian.org/debian", "--dir", tmp_path / "etc",
                 "--args", f"{FAST} {answers}") as server:
        assert f"verified by the signature of Test publisher <key@example.org> (key {key.fingerprint})" in server.messages()
        with booting(server, "bios", 1, memory=1024, screen=True) as machine:
            wait_for("the installer to request an address", lambda: "system has started" in server.events(), timeout=BOOT_S)
        expect_terminal(server, machine, r"boots debian:12 - Debian .*\(release 12", "the kernel linux", "the initrd initrd.gz", "system has started")
        assert server.newest_boot()["profile"] == "debian-12"


@FIRMWARE
def test_debians_unattended_installer_gets_its_answers(lab, tmp_path, firmware):
    variables = ("--var", f"ssh_key={KEY}", "--var", f"mirror={lab.nodes[1].ip}", "--var", "security_mirror=no")
    with serving(lab.nodes[0], NETBOOT, "--unattended", "--args", FAST, *variables) as server:
        with booting(server, firmware, 2, memory=1024, screen=True, disk=make_disk(tmp_path / "disk")) as machine:
            wait_for("a file that only the answers name", lambda: "debian.sh" in server.events(), timeout=BOOT_S)
        assert shows(machine, "ERASES A DISK: text - Debian")
        expect_terminal(server, machine, "boots text - Debian .*, unattended", "the initrd initrd.gz", "the installer has started", "preseed.cfg")
        assert "system has started" not in server.events() and server.newest_boot()["profile"] == "text-unattended"


@pytest.mark.parametrize("firmware, sign", [("bios", "Memtest86+ v"), ("uefi", "set_screen_info() failed")], ids=["bios", "uefi"])
def test_memtest_runs(lab, firmware, sign):
    """Under UEFI, it shows that it has started by complaining that the machine has no display."""
    with serving(lab.nodes[0], MEMTEST) as server:
        with booting(server, firmware, 1) as machine:
            wait_for("Memtest86+", lambda: sign in screens(machine), timeout=BOOT_S)
        expect_terminal(server, machine, r"boots memtest86\+x64.iso", "reads the disc")
        assert server.newest_boot()["profile"] == "memtest86-x64"


@FIRMWARE
def test_the_ipxe_of_its_iso_starts(lab, firmware):
    with serving(lab.nodes[0], IPXE) as server:
        with booting(server, firmware, 1) as machine:
            wait_for("the second iPXE", lambda: "iPXE initialising" in machine.console().partition("Booting from SAN device")[2], timeout=BOOT_S)
        expect_terminal(server, machine, "boots ipxe.iso", "reads the disc")


def test_grubs_rescue_iso_starts_on_a_bios(lab):
    with serving(lab.nodes[0], GRUB) as server:
        with booting(server, "bios", 1) as machine:
            wait_for("GRUB", lambda: "GNU GRUB" in screens(machine), timeout=BOOT_S)
        expect_terminal(server, machine, "boots grub-rescue-cdrom.iso", "reads the disc")


def test_grubs_rescue_iso_is_not_offered_to_uefi(lab):
    """Debian's has no UEFI boot image."""
    with serving(lab.nodes[0], GRUB) as server:
        with booting(server, "uefi", 1) as machine:
            expect_terminal(server, machine, "continues with its local disk")
        assert "Offered to: bios\n" in server.messages() and not shows(machine, "grub-rescue")


def test_a_machine_without_an_operator_starts_its_disk(lab, tmp_path):
    with serving(lab.nodes[0], IPXE) as server:
        server.pxectl("cluster", "set", "menu-timeout=2s")
        with booting(server, "bios", disk=make_disk(tmp_path / "disk")) as machine:
            wait_for("the disk", lambda: DISK_MARKER in machine.console(), timeout=BOOT_S)
        expect_terminal(server, machine, "continues with its local disk")
        assert server.newest_boot()["state"] == "BOOT_TO_DISK"
