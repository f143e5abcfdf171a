"""What pxectl says about signers and SBAT levels; iPXE's release and wimboot as loaders; shims and unified kernel images in profiles.

The programs are Debian's. Variants are patched copies, which serve because pxectl verifies nothing. Debian packages neither iPXE's release
nor wimboot, so those are imitated; nothing is booted here."""

import hashlib
import re
import shutil
import struct
import subprocess
import tarfile
from pathlib import Path

import pytest
from conftest import GUEST
from consent import is_refused

pytestmark = pytest.mark.full
LAB_NODES = 1

SHIM = Path("/usr/lib/shim/shimx64.efi.signed")
GRUB = Path("/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed")
IPXE = Path("/usr/lib/ipxe")
STUB = Path("/usr/lib/systemd/boot/efi/linuxx64.efi.stub")
KERNEL = Path(GUEST) / "vmlinuz"


def run(*argv):
    return subprocess.run([str(word) for word in argv], check=True, capture_output=True, text=True).stdout


def patched(data, pattern, replacement):
    result, count = re.subn(pattern, replacement, data)
    assert count > 0 and len(result) == len(data)
    return result


def pe_offset(data):
    return struct.unpack_from("<I", data, 0x3c)[0]


def for_arm64(data):
    at = pe_offset(data) + 4
    return data[:at] + b"\x64\xaa" + data[at + 2:]


def with_signature_of(data, authority):
    """Without its other signatures."""
    directory = pe_offset(data) + 168
    start = at = struct.unpack_from("<I", data, directory)[0]
    while authority not in (entry := data[at:at + (struct.unpack_from("<I", data, at)[0] + 7) // 8 * 8]):
        at += len(entry)
    return data[:directory + 4] + struct.pack("<I", len(entry)) + data[directory + 8:start] + entry


def ipxe_shim():
    return patched(SHIM.read_bytes(), rb"shim\.debian,(\d),", rb"shim.ipxe,00\1,")


def write(top, files):
    for path, data in files.items():
        (top / path).parent.mkdir(parents=True, exist_ok=True)
        (top / path).write_bytes(data)
    return top


def files_of(node, image):
    shown = node.json("image", "show", image)
    version = next(v for v in shown["image_versions"] if v["digest"] == shown["images"][0]["current_digest"])
    return {file["path"]: file["sha256"] for file in version["files"]}


def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


def doctor(node, *levels):
    return [one["text"] for one in node.json("doctor", check=False)["findings"] if one["what"] == "secure boot" and one["level"] in levels]


def refused(node, code, words, *command):
    done = node.pxectl(*command, check=False)
    assert done.returncode == code and words in done.stderr, done


@pytest.fixture
def node(lab):
    return lab.nodes[0]


@pytest.fixture(scope="module")
def sign(tmp_path_factory):
    """Signs a file with a test key, whose certificate has a terminal escape sequence in its name."""
    top = tmp_path_factory.mktemp("key")
    run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", top / "key", "-out", top / "cert", "-subj", "/CN=Test\x1b[2J Key")

    def signed(path):
        run("sbsign", "--key", top / "key", "--cert", top / "cert", "--output", top / "signed", path)
        return (top / "signed").read_bytes()
    return signed


@pytest.fixture
def release(tmp_path, sign):
    """The directory in ipxeboot.tar.gz, with its links."""
    snponly, ipxe = sign(IPXE / "snponly.efi"), sign(IPXE / "ipxe.efi")
    top = write(tmp_path / "ipxeboot", {
        "x86_64-sb/shimx64.efi": ipxe_shim(), "x86_64-sb/snponly.efi": snponly, "x86_64-sb/ipxe.efi": ipxe,
        "arm64-sb/shimaa64.efi": for_arm64(ipxe_shim()), "arm64-sb/snponly.efi": for_arm64(snponly),
        "x86_64/snponly.efi": b"\0unsigned", "x86_64/undionly.kpxe": b"\0 64 bits", "i386/undionly.kpxe": b"\0 32 bits"})
    for link, target in {"x86_64-sb/snponly-shim.efi": "shimx64.efi", "sb": "x86_64-sb", "snponly.efi": "x86_64/snponly.efi"}.items():
        (top / link).symlink_to(target)
    return top


@pytest.fixture(scope="module")
def system(lab, sign, tmp_path_factory):
    """Image `os`, with Debian's shim and kernels of each kind."""
    top = tmp_path_factory.mktemp("os")
    (top / "net").mkdir()
    files = {"shim.efi": SHIM, "grub.bin": GRUB, "net/shim": SHIM, "net/grubx64.efi": GRUB, "vmlinuz": KERNEL, "unsigned": KERNEL}
    for name, source in files.items():
        shutil.copy(source, top / name)
    run("sbattach", "--remove", top / "unsigned")
    base = int(re.search(r"ImageBase\s+(\w+)", run("objdump", "-p", STUB))[1], 16)
    run("objcopy", "--add-section", f".linux={KERNEL}", "--change-section-vma", f".linux={base + 0x2000000}", STUB, top / "uki")
    write(top, {"own": sign(top / "unsigned"), "initrd": b"initrd", "cut-shim": SHIM.read_bytes()[:-100]})
    lab.nodes[0].pxectl("image", "push", "os", top, timeout=120)
    return top


# ---- boot loaders


def test_debians_loaders_are_described_without_a_warning(node):
    added = node.pxectl("image", "add-loaders", timeout=300)
    assert "warning" not in added.stderr and "note: shim/shimx64.efi raises the SBAT level to 20" in added.stderr, added.stderr
    assert doctor(node, "note", "warn", "bad") == []
    shown = node.pxectl("image", "show", "shim").stdout + node.pxectl("image", "show", "ipxe").stdout
    for text in (added.stderr, shown, "\n".join(doctor(node, "ok"))):
        assert re.search(r"shimx64.efi: signed by Microsoft UEFI CA 2011 and 2023; SBAT shim,\d.*; sets SBAT level \d{10} \(shim,\d", text), text
        assert re.search(r"shim/grubx64.efi: signed by .* \(Debian Secure Boot CA\); SBAT grub,\d.*; its shim is shim/shimx64.efi", text), text
        assert re.search(r"ipxe/snponly.efi: unsigned.*; machines with Secure Boot refuse it", text), text
        assert "not verified" in text
    [shim] = [one for one in node.json("image", "show", "shim")["efi_programs"] if one["path"] == "shim/shimx64.efi"]
    assert [signer["authority"] for signer in shim["signers"]] == ["microsoft-2011", "microsoft-2023"]
    assert [signer["issuer"] for signer in shim["signers"]] == re.findall(r"issuers:\n.*/CN=(.*)", run("sbverify", "--list", SHIM))
    assert f"sbat,1,{shim['sbat_level']['date']}\n".encode() in SHIM.read_bytes() and shim["warnings"] == []
    assert node.pxectl("-q", "image", "add-loaders", "shim", timeout=120).stderr == ""


def test_each_reason_for_a_refusal_is_a_warning(node, sign, tmp_path):
    shim, grub = SHIM.read_bytes(), GRUB.read_bytes()
    shutil.copy(GRUB, tmp_path / "bare")
    run("sbattach", "--remove", tmp_path / "bare")
    cases = {
        "2011.efi": (with_signature_of(shim, b"UEFI CA 2011"), "machines that trust only the 2023 certificate refuse it"),
        "2023.efi": (with_signature_of(shim, b"UEFI CA 2023"), "machines that trust only the 2011 certificate refuse it"),
        "unsigned.efi": (SHIM.with_suffix("").read_bytes(), "is an unsigned shim"),
        "old/grubx64.efi": (patched(grub, rb"\ngrub,\d,", b"\ngrub,1,"), "has SBAT grub,1, but odd/old/shimx64.efi requires grub,"),
        "own/grubx64.efi": (sign(tmp_path / "bare"), "is signed by Test?[2J Key, but odd/own/shimx64.efi trusts Debian Secure Boot CA"),
        "bare/grubx64.efi": ((tmp_path / "bare").read_bytes(), "is unsigned: with Secure Boot, odd/bare/shimx64.efi refuses it"),
        "cut.efi": (shim[:len(shim) // 2], "is damaged: it is truncated"),
        "garbled.efi": (grub[:-1400] + bytes(1400), "is damaged: its signature is malformed"),
    }
    files = {path: data for path, (data, _) in cases.items()} | {f"{name}/shimx64.efi": shim for name in ("old", "own", "bare")}
    node.pxectl("image", "push", "odd", write(tmp_path / "odd", files | {"text.efi": b"text", "empty.efi": b""}), timeout=120)
    warnings = {one["path"]: one["warnings"] for one in node.json("image", "show", "odd")["efi_programs"]}
    assert set(warnings) == {f"odd/{path}" for path in files}
    shown = node.pxectl("image", "show", "odd").stdout
    assert shown.count("warning: ") == len(cases) and "\x1b" not in shown, shown
    for path, (_, words) in cases.items():
        assert words in warnings[f"odd/{path}"][0] and words in shown, shown

    code = node.pxectl("doctor", check=False).returncode
    node.pxectl("profile", "add", "odd", "--image", "odd", "--loader", "uefi-x64=old/shimx64.efi")
    site = tmp_path / "site.yaml"
    site.write_text("version: 1\nname: odd\ncluster:\n  loaders: {uefi-x64: odd/2011.efi}\n")
    node.pxectl("--yes", "apply", "-f", site)
    assert sorted(doctor(node, "warn")) == warnings["odd/2011.efi"] + warnings["odd/old/grubx64.efi"]
    assert node.pxectl("doctor", check=False).returncode == code
    site.write_text("version: 1\nname: odd\ncluster:\n  loaders: {uefi-x64: ipxe/snponly.efi}\n")
    node.pxectl("--yes", "apply", "-f", site)
    node.pxectl("profile", "remove", "odd")


def test_the_release_of_ipxe_replaces_the_uefi_programs(node, release, tmp_path):
    with tarfile.open(tmp_path / "ipxeboot.tar.gz", "w:gz") as tar:
        tar.add(release, "ipxeboot")
    expected = {path: digest(release / source) for path, source in {
        "snponly-shim.efi": "x86_64-sb/shimx64.efi", "snponly.efi": "x86_64-sb/snponly.efi",
        "ipxe-shim.efi": "x86_64-sb/shimx64.efi", "ipxe.efi": "x86_64-sb/ipxe.efi",
        "snponly-arm64-shim.efi": "arm64-sb/shimaa64.efi", "snponly-arm64.efi": "arm64-sb/snponly.efi",
        "undionly.kpxe": IPXE / "undionly.kpxe"}.items()}
    for source in (tmp_path / "ipxeboot.tar.gz", release, tmp_path):
        added = node.pxectl("image", "add-loaders", "ipxe", "--from", source, timeout=120)
        files = files_of(node, "ipxe")
        assert expected.items() <= files.items() and "grubx64.efi" not in files
        assert "warning: ipxe/snponly.efi is signed by Test?[2J Key, but ipxe/snponly-shim.efi trusts Debian" in added.stderr, added.stderr
        assert "its shim is ipxe/snponly-arm64-shim.efi" in added.stderr

    assert "kept: ipxe" in node.pxectl("image", "add-loaders", timeout=300).stderr
    assert files_of(node, "ipxe") == files
    assert "has no file 'snponly-shim.efi'" in node.pxectl("image", "add-loaders", "ipxe", timeout=120).stderr


def test_without_the_package_bios_machines_get_the_releases_loader(node, release):
    def add():
        return node.exec("unshare", "--mount", "sh", "-c", f'mount -t tmpfs none {IPXE} && exec "$@"', "sh", node.bin / "ctl" / "pxectl",
                         "--dir", node.conf, "image", "add-loaders", "ipxe", "--from", release, check=False, timeout=120)

    assert add().returncode == 0
    assert files_of(node, "ipxe")["undionly.kpxe"] == digest(release / "i386/undionly.kpxe")
    for arch in ("i386", "x86_64"):
        shutil.rmtree(release / arch)
    done = add()
    assert done.returncode == 6 and "has no undionly.kpxe" in done.stderr, done
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)


def test_another_shim_and_its_newer_level(node, release, tmp_path):
    older = write(tmp_path, {"older": patched(ipxe_shim(), rb"sbat,1,20\d{8}", b"sbat,1,2022052400")}) / "older"
    node.pxectl("image", "add-loaders", "ipxe", "--from", release, "--shim", older, timeout=120)
    assert files_of(node, "ipxe")["snponly-shim.efi"] == digest(older)
    is_refused(node, "sbat_raised", "image", "add-loaders", "ipxe", "--from", release, "--shim", SHIM)
    added = node.pxectl("-q", "--yes", "image", "add-loaders", "ipxe", "--from", release, "--shim", SHIM, timeout=120)
    assert added.stderr.count("raises the SBAT level") == 1
    assert "warning: ipxe/snponly-shim.efi raises the SBAT level from 2022052400 to 20" in added.stderr, added.stderr
    files = files_of(node, "ipxe")
    assert files["snponly-shim.efi"] == digest(SHIM) and files["grubx64.efi"] == files["snponly.efi"] and "ipxe-shim.efi" not in files
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)


def test_a_wrong_release_changes_nothing(node, release, tmp_path):
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    before = files_of(node, "ipxe")
    add = ("image", "add-loaders", "ipxe", "--from")
    refused(node, 2, "cannot read", *add, tmp_path / "missing")
    refused(node, 2, "has no x86_64-sb/snponly.efi", *add, SHIM)
    refused(node, 2, "is not a shim", *add, release, "--shim", GRUB)
    refused(node, 2, "one --shim for each architecture", *add, release, "--shim", SHIM, "--shim", SHIM)
    refused(node, 2, "--shim replaces", "image", "add-loaders", "ipxe", "--shim", SHIM)
    refused(node, 2, "exactly one name", "image", "add-loaders", "grub", "--from", release)
    good = (release / "x86_64-sb/snponly.efi").read_bytes()
    for data, words in ((good[:-1], "is damaged: it is truncated"), (b"<html>", "is not an EFI program"), (for_arm64(good), "is for uefi-arm64")):
        write(release, {"x86_64-sb/snponly.efi": data})
        refused(node, 2, f"x86_64-sb/snponly.efi in {release} {words}", *add, release)
    (release / "x86_64-sb/shimx64.efi").unlink()
    refused(node, 2, "name a shim with --shim", *add, release)
    assert files_of(node, "ipxe") == before


def test_wimboot_comes_from_a_file(node, tmp_path):
    program = (IPXE / "snponly.efi").read_bytes() + b"wimboot"
    write(tmp_path, {"download": program, "arm64": for_arm64(program)})
    add = ("image", "add-loaders", "wimboot")
    refused(node, 2, "--from FILE", *add)
    refused(node, 2, "is not wimboot", *add, "--from", SHIM)
    refused(node, 2, "use the build for uefi-x64", *add, "--from", tmp_path / "arm64")
    refused(node, 2, "is not a regular file", *add, "--from", tmp_path)
    assert "wimboot/wimboot: unsigned" in node.pxectl(*add, "--from", tmp_path / "download", timeout=120).stderr
    assert files_of(node, "wimboot") == {"wimboot": digest(tmp_path / "download")}


# ---- profiles


def profile(node, name):
    return node.json("profile", "show", name)


def test_doctor_finds_a_unified_kernel_image_that_a_site_file_does_not_declare(node, system, tmp_path):
    node.pxectl("image", "pull", "os", tmp_path / "os", timeout=120)
    node.pxectl("image", "push", "unified", write(tmp_path / "unified", {"node.efi": (tmp_path / "os/uki").read_bytes()}), timeout=120)
    for more, is_reported in (("", True), (", uki: true", False)):
        (tmp_path / "site.yaml").write_text(f"version: 1\nprofiles:\n  - {{name: unified, image: unified, kernel: node.efi{more}}}\n")
        node.pxectl("apply", "-f", tmp_path / "site.yaml")
        assert any("profile set unified --uki yes" in text for text in doctor(node, "warn")) == is_reported
    node.pxectl("profile", "remove", "unified")


def test_a_unified_kernel_image_is_detected(node, system, tmp_path):
    add = ("profile", "add", "uki", "--image", "os", "--kernel", "uki")
    template = write(tmp_path, {"t": b"text"}) / "t"
    for field, value in (("args", "quiet"), ("initrd", "initrd")):
        assert "is a unified kernel image" in node.pxectl(*add, f"--{field}", value).stderr
        assert value in profile(node, "uki")[field] and not profile(node, "uki").get("uki")
        refused(node, 2, f"use --{field} none", "profile", "set", "uki", "--kernel", "uki")
        node.pxectl("profile", "remove", "uki")
    refused(node, 2, "use --seed none", *add, "--template", f"t={template}", "--seed", "t")
    node.pxectl(*add)
    assert profile(node, "uki")["uki"]
    assert "is a unified kernel image" in node.pxectl("profile", "set", "uki", "--args", "quiet").stderr
    assert not profile(node, "uki").get("uki")
    refused(node, 2, "unified kernel image", "profile", "set", "uki", "--uki", "yes", "--args", "quiet")
    node.pxectl("profile", "set", "uki", "--args", "none", "--initrd", "none", "--uki", "yes")
    node.pxectl("profile", "set", "uki", "--var", "a=b")
    assert profile(node, "uki")["uki"]
    for kernel in ("vmlinuz", "not-pushed-yet"):
        node.pxectl("profile", "set", "uki", "--kernel", kernel, "--args", "quiet")
        assert not profile(node, "uki").get("uki")
        node.pxectl("profile", "set", "uki", "--kernel", "uki", "--args", "none")
        assert profile(node, "uki")["uki"]

    node.pxectl("image", "push", "plain", write(tmp_path / "plain", {"uki": KERNEL.read_bytes()}), timeout=120)
    node.pxectl("profile", "set", "uki", "--image", "plain")
    assert not profile(node, "uki").get("uki")
    node.pxectl("profile", "set", "uki", "--uki", "yes")
    assert any("plain/uki is not a unified kernel image" in text for text in doctor(node, "warn"))
    node.pxectl("profile", "set", "uki", "--uki", "no", "--args", "quiet")
    node.pxectl("profile", "set", "uki", "--image", "os")
    assert profile(node, "uki")["args"] == "quiet"
    node.pxectl("profile", "remove", "uki")


def test_a_profiles_shim_must_be_one_and_should_trust_the_kernel(node, system):
    add = ("profile", "add", "signed", "--image", "os", "--kernel", "vmlinuz", "--initrd", "initrd", "--shim")
    refused(node, 6, "did you mean 'shim.efi'", *add, "shin.efi")
    refused(node, 2, "os/grub.bin is not a shim", *add, "grub.bin")
    refused(node, 2, "os/initrd is not a shim", *add, "initrd")
    refused(node, 2, "os/cut-shim is damaged", *add, "cut-shim")
    added = node.pxectl(*add, "shim.efi")
    assert re.search(r"os/vmlinuz: signed by .*Debian Secure Boot CA.*its shim is os/shim.efi", added.stderr), added.stderr
    assert "warning" not in added.stderr and doctor(node, "warn") == []
    for kernel, words in (("own", "os/own is signed by Test?[2J Key, but os/shim.efi trusts Debian"), ("unsigned", "os/unsigned is unsigned")):
        assert f"warning: {words}" in node.pxectl("profile", "set", "signed", "--kernel", kernel).stderr
        [warning] = doctor(node, "warn")
        assert words in warning

    node.pxectl("image", "add-loaders", "shim", timeout=120)
    for own, used in (("none", "shim/shimx64.efi"), ("shim.efi", "shim/shimx64.efi"), ("net/shim", "os/net/shim")):
        node.pxectl("profile", "set", "signed", "--shim", own, "--chain", "shim")
        [warning] = doctor(node, "warn")
        assert f"os/unsigned is unsigned: with Secure Boot, {used} refuses it" in warning
    node.pxectl("profile", "remove", "signed")


def test_commands_succeed_on_a_host_without_http_access(node, system):
    node.exec("nft", "add table inet no_http; add chain inet no_http out { type filter hook output priority 0; }; "
                     "add rule inet no_http out tcp dport 80 reject with tcp reset")
    try:
        shown = node.pxectl("image", "show", "os")
        assert "shim.efi" in shown.stdout and "signers are not shown: cannot download net/grubx64.efi" in shown.stderr, shown
        added = node.pxectl("profile", "add", "blind", "--image", "os", "--kernel", "uki", "--shim", "shim.efi")
        assert "add: --uki yes" in added.stderr and "signers were not checked" in added.stderr, added
        [note] = doctor(node, "note", "warn", "bad")
        assert note.startswith("not checked from this host")
    finally:
        node.exec("nft", "delete table inet no_http")
    node.pxectl("profile", "remove", "blind")
