"""Real firmware and loaders with what installation media need: named files in the initramfs, a medium's own shim, plain ISOs, and the
way from the network to the disk."""

import hashlib
import os
import re
import shutil
from pathlib import Path

import pytest
from conftest import GUEST

from lab import LabError, run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

SHIM = Path("/usr/lib/shim/shimx64.efi.signed")
GRUB = Path("/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed")  # the one on Debian's discs has no TFTP
ODD = os.urandom(1_000_003)
GUEST_ARGS = "console=ttyS0 quiet"

# The guest's first program: it reports what it finds in the initramfs.
CHECK = """/bin/busybox --install -s /bin
sum() { sha256sum < "$1" | cut -c1-16; }
echo "PXECLUSTER-BOOTED top=$(sum /proxmox.iso) deep=$(sum /usr/lib/firmware/new/fw.bin) link=$(readlink /lib) \\
empty=$(wc -c < /empty) note=$(cat /etc/site/note) literal=$(cat /literal) payload=$(sha256sum -c payload.sha256 | cut -d' ' -f2)"
poweroff -f
"""
INITRDS = ["initrd.img", "links.cpio", "ODD.bin=proxmox.iso", "odd.bin=/lib/firmware/new/fw.bin", "nothing=empty", "check=check",
           "note=etc/site/note", "a=b"]


def write(directory, files):
    for name, content in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(content.encode() if isinstance(content, str) else content)
    return directory


def cpio(directory):
    run("sh", "-c", 'cd "$0" && find . -mindepth 1 | cpio -o -H newc --quiet > "$0.cpio"', directory)
    return Path(f"{directory}.cpio").read_bytes()


def efi_disk(path, commands, *modules, loader="BOOT/BOOTX64.EFI"):
    """A FAT file system whose boot loader is a GRUB that runs the commands."""
    work = write(Path(f"{path}.files"), {"grub.cfg": commands})
    run("grub-mkimage", "-O", "x86_64-efi", "-p", "/", "-c", work / "grub.cfg", "-o", work / "BOOTX64.EFI", *modules)
    run("mformat", "-C", "-T", "4096", "-h", "16", "-s", "32", "-i", path, "::")
    run("mmd", "-i", path, "::EFI", f"::EFI/{Path(loader).parent}")
    run("mcopy", "-i", path, work / "BOOTX64.EFI", f"::EFI/{loader}")
    return path


@pytest.fixture(scope="module")
def node(lab):
    lab.nodes[0].pxectl("image", "add-loaders", "ipxe", "grub", "shim", "pxelinux", timeout=120)
    return lab.nodes[0]


@pytest.fixture
def power_on(healthy, node):
    """Declares a host with a profile, and starts it; it is switched off after the test."""
    made = []

    def start(firmware, profile, once=None, **more):
        number = next(healthy.numbers)
        machine = healthy.machine(f"m{number}", f"52:54:00:72:00:{number:02x}", firmware, **more)
        node.pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", profile)
        if once:
            node.pxectl("boot", "once", machine.name, once)
        made.append(machine)
        machine.start()
        return machine
    yield start
    for machine in made:
        machine.stop()


ESCAPES = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")  # SeaBIOS moves the cursor even within a word


def wait_console(machine, *words):
    try:
        wait_for(" or ".join(words), lambda: any(word in ESCAPES.sub("", machine.console()) for word in words), timeout=600)
    except LabError as error:
        raise LabError(f"{error}\n{machine.last_words()}") from None
    return machine.console()


# ---- named files, and a medium's own shim


@pytest.fixture(scope="module")
def medium(lab, node):
    """Laid out like a disc. Its compressed initrd does not end at a multiple of 4 bytes, and in it /lib is a symbolic link."""
    links = write(lab.dir / "links", {"usr/lib/kept": "kept"})
    (links / "lib").symlink_to("usr/lib")
    initrd = (Path(GUEST) / "initrd.img").read_bytes()
    own_config = "echo THE-CONFIGURATION-OF-THE-DISC\nhalt\n"
    files = write(lab.dir / "medium", {
        "vmlinuz": (Path(GUEST) / "vmlinuz").read_bytes(), "initrd.img": initrd + bytes((1 - len(initrd)) % 4),
        "links.cpio": cpio(links), "odd.bin": ODD, "nothing": "", "a": "not meant",
        "a=b": cpio(write(lab.dir / "literal", {"literal": "yes"})),
        "EFI/BOOT/BOOTX64.EFI": SHIM.read_bytes(), "EFI/BOOT/GRUBX64.EFI": GRUB.read_bytes(),
        "EFI/BOOT/grub.cfg": own_config, "grub/grub.cfg": own_config, "grub/x86_64-efi/grub.cfg": own_config})
    node.pxectl("image", "push", "medium", files, timeout=120)
    texts = write(lab.dir / "texts", {"check": CHECK, "note": "for-{{name}}"})
    words = ["--image", "medium", "--kernel", "VMLINUZ", "--args", f"{GUEST_ARGS} rdinit=/bin/busybox -- sh /check",
             *[word for entry in INITRDS for word in ("--initrd", entry)],
             "--template", f"check={texts / 'check'}", "--template", f"note={texts / 'note'}"]
    for chain in ("ipxe", "pxelinux"):
        done = node.pxectl("profile", "add", chain, *words, "--chain", chain)
        assert "note:" not in done.stdout + done.stderr
    node.pxectl("profile", "add", "shim", *words, "--chain", "shim", "--loader", "uefi-x64=EFI/BOOT/BOOTX64.EFI")


@pytest.mark.parametrize("firmware, profile", [("bios", "ipxe"), ("uefi", "ipxe"), ("bios", "pxelinux"), ("uefi-secure", "shim")])
def test_named_files_arrive_in_the_initramfs(medium, power_on, firmware, profile):
    """As a one-time boot, which pins the image's version. Under Secure Boot the medium's own shim and GRUB load them."""
    machine = power_on(firmware, "local", once=profile)
    assert "THE-CONFIGURATION-OF-THE-DISC" not in wait_console(machine, "THE-CONFIGURATION-OF-THE-DISC", "PXECLUSTER-BOOTED", "panic")
    odd = hashlib.sha256(ODD).hexdigest()[:16]
    assert machine.wait()[0] == {"top": odd, "deep": odd, "link": "usr/lib", "empty": "0", "note": f"for-{machine.name}",
                                 "literal": "yes", "payload": "OK"}


# ---- the disk

DISK = "THE-DISK-RUNS"
# A boot sector that prints the text behind it by INT 10h, then halts.
BOOT_SECTOR = bytes.fromhex("fbfc31c08ed8be177cac84c07406b40ecd10ebf5f4ebfd")


@pytest.fixture(scope="module")
def disks(lab, node):
    node.pxectl("image", "push", "broken", write(lab.dir / "broken", {"vmlinuz": "no kernel", "data.iso": bytes(1 << 20)}), timeout=120)
    kernel = ["--image", "broken", "--kernel", "vmlinuz", "--args", "x={{vars.unset}}"]
    node.pxectl("profile", "add", "faulty", *kernel)
    node.pxectl("profile", "add", "faulty-grub", *kernel, "--chain", "grub")
    node.pxectl("profile", "add", "faulty-shim", *kernel, "--chain", "shim")
    node.pxectl("profile", "add", "faulty-pxelinux", *kernel, "--chain", "pxelinux")
    node.pxectl("profile", "add", "unbootable", "--iso", "broken")
    node.pxectl("profile", "add", "to-faulty", "--menu-timeout", "1s", "--menu-item", "Faulty=faulty", "--menu-item", "Disk=local")
    (lab.dir / "bios.disk").write_bytes(((BOOT_SECTOR + f"{DISK}\r\n".encode()).ljust(510, b"\0") + b"\x55\xaa").ljust(1 << 20, b"\0"))
    program = (f"echo {DISK}\nsleep 600\n", "echo", "sleep")
    return {"bios": lab.dir / "bios.disk", "uefi": efi_disk(lab.dir / "uefi.disk", *program),
            "faulty-shim": efi_disk(lab.dir / "installed.disk", *program, loader="debian/grubx64.efi")}


@pytest.mark.parametrize("firmware, profile, reason", [
    ("uefi", "to-faulty", "vars.unset"), ("uefi", "faulty-grub", "vars.unset"), ("uefi", "faulty-shim", "vars.unset"),
    ("bios", "to-faulty", "vars.unset"), ("bios", "faulty-pxelinux", "vars.unset"), ("bios", "unbootable", "cannot")])
def test_the_disk_follows_a_boot_that_fails(disks, power_on, firmware, profile, reason):
    """UiApp is OVMF's menu. A chosen script that fails is not a failed node, so no other node is asked."""
    console = wait_console(power_on(firmware, profile, disk=disks.get(profile, disks[firmware])), DISK, "UiApp", "Could not boot from")
    assert DISK in console and reason in console and "Could not boot from" not in console, console[-1500:]


# ---- plain ISOs


@pytest.fixture(scope="module")
def iso(lab, node):
    """ISOLINUX for BIOS, which pauses before it reads the kernel, and GRUB for UEFI."""
    files = write(lab.dir / "disc", {"isolinux/isolinux.cfg": "SAY THE-ISO-WAITS\nPROMPT 1\nTIMEOUT 30\nDEFAULT tiny\nLABEL tiny\n"
                                     f"LINUX /vmlinuz\nINITRD /initrd.img\nAPPEND {GUEST_ARGS}\n"})
    for file in (Path(GUEST) / "vmlinuz", Path(GUEST) / "initrd.img"):
        shutil.copy(file, files)
    for file in ("/usr/lib/ISOLINUX/isolinux.bin", "/usr/lib/syslinux/modules/bios/ldlinux.c32"):
        shutil.copy(file, files / "isolinux")
    shutil.copy(efi_disk(lab.dir / "efi.img", f"search --file --set=root /vmlinuz\nlinux /vmlinuz {GUEST_ARGS}\ninitrd /initrd.img\nboot\n",
                         "search", "iso9660", "linux", "boot"), files)
    run("xorriso", "-as", "mkisofs", "-quiet", "-R", "-o", lab.dir / "tool 1.iso", "-b", "isolinux/isolinux.bin", "-no-emul-boot",
        "-boot-load-size", "4", "-boot-info-table", "-eltorito-alt-boot", "-e", "efi.img", "-no-emul-boot", files)
    node.pxectl("image", "push", "tool", lab.dir / "tool 1.iso", "--as-file", timeout=120)
    node.pxectl("profile", "add", "tool", "--iso", "tool")


def test_a_bios_goes_on_reading_the_iso_when_its_node_is_lost(lab, iso, power_on):
    before = {node: node.counters()["http_files"] for node in lab.nodes}
    machine = power_on("bios", "tool")
    wait_console(machine, "THE-ISO-WAITS")
    max(lab.nodes, key=lambda node: node.counters()["http_files"] - before[node]).kill()
    assert machine.wait()[0]["payload"] == "ok"


@pytest.mark.parametrize("firmware", ["uefi", "uefi-http"])
def test_uefi_boots_the_iso_once(node, iso, power_on, firmware):
    """HTTP Boot gets the ISO itself, so its download has to claim the boot. Nothing shows the cluster then that the ISO has started."""
    machine = power_on(firmware, "local", once="tool")
    assert machine.wait()[0]["payload"] == "ok"
    assert ("iPXE" in machine.console()) == (firmware == "uefi")
    once = wait_for("the boot to end", lambda: (shown := node.json("boot", "show", machine.name))["state"] != "ONCE_CLAIMED" and shown)
    assert once["tries"] == 1 and (once["state"] == "ONCE_DONE" if firmware == "uefi" else "the result is unknown" in once["text"]), once
