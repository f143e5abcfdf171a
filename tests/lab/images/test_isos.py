"""Plain ISOs in a cluster: which firmware gets them, by their boot catalogues, and which files are refused. Debian's own ISOs, and
others that xorriso and mtools make."""

import re
import shutil
from pathlib import Path

import pytest
from serving import make_iso, screens, with_keyboard

from lab import DISK_MARKER, make_disk, run, wait_for

pytestmark = pytest.mark.full

MEMTEST = Path("/usr/lib/memtest86+/memtest86+x64.iso")
DEBIAN = {"memtest64": MEMTEST, "memtest32": MEMTEST.with_name("memtest86+ia32.iso"), "netboot": Path("/usr/lib/ipxe/ipxe.iso"),
          "rescue": Path("/usr/lib/grub-rescue/grub-rescue-cdrom.iso")}
NATIVE = ("-b", "loader", "-no-emul-boot")


def fat(path, program, *options):
    """A file system with a boot program that follows enough other names to be in the directory's second cluster."""
    run("mformat", "-C", "-c", "1", "-h", "16", "-s", "32", *(options or ("-T", "1024")), "-i", path, "::")
    run("mmd", "-i", path, "::efi", "::efi/boot")
    for name in (*(f"a driver with a long name {number}.efi" for number in range(5)), program):
        run("mcopy", "-i", path, __file__, f"::efi/boot/{name}")
    return path.read_bytes()


def made_isos(directory):
    def iso(name, files, *options):
        return name, make_iso(directory / f"{name}.iso", files, *options)
    uefi = ("-e", "efi.img", "-no-emul-boot")
    return dict([
        iso("data", {"photo": b"x"}),
        iso("fat16", {"efi.img": fat(directory / "16", "BOOTAA64.EFI", "-T", "8192")}, *uefi),
        iso("fat32", {"efi.img": fat(directory / "32", "bootriscv64.efi", "-F", "-T", "70144")}, *uefi),
        iso("mislabelled", {"loader": fat(directory / "12", "BootX64.efi")}, *NATIVE),
        iso("no-program", {"efi.img": fat(directory / "none", "grubx64.efi"), "loader": bytes(2048)}, *NATIVE, "-eltorito-alt-boot", *uefi),
        iso("hard-disk", {"disk": hard_disk(directory / "disk")}, "-b", "disk", "-hard-disk-boot")])


def hard_disk(path):
    make_disk(path)
    run("sh", "-c", 'echo 1,,6,\\* | sfdisk -q "$0"', path)
    return Path(path).read_bytes()


@pytest.fixture(scope="module")
def node(lab):
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe", "pxelinux")
    for name, path in {**DEBIAN, **made_isos(lab.dir)}.items():
        node.pxectl("image", "push", name, path, "--as-file")
        node.pxectl("profile", "add", name, "--iso", name)
    node.pxectl("subnet", "set", "lab", "--profile", "menu")
    return node


def script(node, arch, profile="menu"):
    return node.exec("curl", "-sf", "--noproxy", "*", f"http://{node.ip}/boot/52-54-00-00-00-01.ipxe?profile={profile}&arch={arch}").stdout


def items(node, arch, profile="menu"):
    return re.findall(r"^item \S+ (.*)", script(node, arch, profile), re.M)


def test_each_firmware_is_offered_what_it_can_boot(lab, node):
    known = {*DEBIAN, "data", "fat16", "fat32", "mislabelled", "no-program", "hard-disk"}
    for arch, wanted in {"bios": {*DEBIAN, "no-program", "hard-disk"}, "uefi-x64": {"memtest64", "netboot", "mislabelled"},
                         "uefi-x64-http": {"memtest64", "netboot", "mislabelled"}, "uefi-x86": {"memtest32"}, "uefi-arm64": {"fat16"},
                         "uefi-riscv64": {"fat32"}}.items():
        for each in lab.nodes:
            assert set(items(each, arch)) & known == wanted, (arch, each.name)


def test_only_a_bios_gets_memdisk_and_only_for_an_emulated_disk(node):
    for arch, profile, memdisk, san in (("bios", "memtest64", True, False), ("bios", "hard-disk", True, False), ("bios", "rescue", False, True),
                                        ("uefi-x64", "memtest64", False, True), ("", "memtest64", True, True)):
        text = script(node, arch, profile)
        assert ("/memdisk iso raw" in text, "\nsanboot" in text) == (memdisk, san), text


def test_a_bios_is_told_that_memdisk_is_missing(node):
    node.pxectl("--yes", "image", "push", "pxelinux", __file__)
    try:
        assert "pxectl image add-loaders pxelinux" in script(node, "bios", "memtest64")
        assert "memtest64" not in items(node, "bios") and "memtest64" in items(node, "uefi-x64")
    finally:
        node.pxectl("image", "add-loaders", "pxelinux")


def test_a_host_gets_no_iso_that_it_cannot_boot_until_the_image_changes(node):
    reason = "profile tool cannot boot on uefi-x64: its ISO supports only bios"

    def push(source):
        return node.pxectl("image", "push", "tool", shutil.copy(source, node.lab.dir / "tool.iso"), "--as-file").stderr

    def explain(arch):
        return node.pxectl("boot", "explain", "pc", "--arch", arch).stdout
    assert "tool.iso boots on: bios\n" in push(DEBIAN["rescue"])
    node.pxectl("profile", "add", "tool", "--iso", "tool")
    node.pxectl("host", "add", "pc", "--mac", "52:54:00:00:00:02", "--profile", "tool")
    assert reason in explain("uefi-x64") and reason in explain("uefi-x64-http") and reason in script(node, "uefi-x64", "tool")
    assert "snponly.efi" not in explain("uefi-x64") and "undionly.kpxe" in explain("bios")
    assert "tool.iso boots on: bios, uefi-x64\n" in push(DEBIAN["netboot"])
    assert "sanboot" in script(node, "uefi-x64", "tool") and "snponly.efi" in explain("uefi-x64")


def test_the_timeout_of_a_menu_never_passes_to_another_profile(node):
    node.pxectl("profile", "add", "tools", "--menu-timeout", "5s", "--menu-item", "Rescue=rescue", "--menu-item", "Memory=memtest64",
                "--menu-item", "Arm=fat16")
    assert items(node, "bios", "tools") == ["Rescue", "Memory"]
    assert items(node, "uefi-x64", "tools") == ["Local disk", "Memory"] and "\nitem 0 Local disk\n" in script(node, "uefi-x64", "tools")


def test_an_iso_is_refused_wherever_it_is_cut(node, tmp_path):
    gpt = make_iso(tmp_path / "gpt.iso", {"loader": bytes(2048)}, *NATIVE, "-append_partition", "2", "0x83", DEBIAN["netboot"],
                   "-appended_part_as_gpt")
    mbr = make_iso(tmp_path / "mbr.iso", {"loader": bytes(2048)}, *NATIVE, "-append_partition", "2", "0x83", DEBIAN["netboot"], "-no-pad")
    (tmp_path / "in").mkdir()
    (tmp_path / "in" / "README").write_text("text")
    cut = tmp_path / "in" / "cut.iso"
    # Memtest86+: in the first descriptor, the catalogue, the floppy image, the UEFI partition and the padding.
    for source, size in [*((MEMTEST, size) for size in (32800, 34 * 2048, 1 << 20, 1750000, 11492 * 512, -1, -512)),
                         (DEBIAN["netboot"], -2048), (gpt, -2048), (mbr, -4096)]:
        cut.write_bytes(source.read_bytes()[:size])
        for words in ((cut,), (cut, "--as-file"), (cut.parent,)):
            done = node.pxectl("image", "push", "cut", *words, check=False)
            assert done.returncode == 2 and "is truncated to" in done.stderr, (source, size, done)
    assert node.pxectl("image", "show", "cut", check=False).returncode == 6
    stale = MEMTEST.read_bytes()[:458] + (1 << 20).to_bytes(4, "little") + MEMTEST.read_bytes()[462:]
    for whole in (gpt.read_bytes(), mbr.read_bytes(), MEMTEST.read_bytes() + b"a signature", stale):
        cut.write_bytes(whole)
        node.pxectl("image", "push", "whole", cut, "--as-file")


def test_a_compressed_iso_is_stored_with_advice_and_is_not_offered(node, tmp_path):
    run("gzip", shutil.copy(DEBIAN["netboot"], tmp_path / "a.iso"))
    assert "gzip -dc FILE > NEW.iso" in node.pxectl("image", "push", "packed", tmp_path / "a.iso.gz").stderr
    node.pxectl("profile", "add", "packed", "--iso", "packed/a.iso.gz")
    assert "packed" not in items(node, "bios") and "its ISO is compressed" in script(node, "bios", "packed")


@pytest.mark.vm
@pytest.mark.parametrize("firmware, profile, text", [
    ("bios", "memtest64", "Memtest86+ v"), ("bios", "hard-disk", DISK_MARKER), ("bios", "rescue", "GNU GRUB"), ("bios", "netboot", "ISOLINUX 6"),
    ("uefi", "memtest64", "set_screen_info() failed")])
def test_a_machine_starts_the_iso(lab, node, firmware, profile, text):
    """Under UEFI, Memtest86+ shows that it has started by complaining that the machine has no display."""
    number = next(lab.numbers)
    machine = with_keyboard(lab, f"m{number}", f"52:54:00:73:00:{number:02x}", firmware)
    node.pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", profile)
    machine.start()
    try:
        wait_for(text, lambda: text in screens(machine), timeout=600)
    finally:
        machine.stop()
