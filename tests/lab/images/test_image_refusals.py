"""Files that must not become an image unasked, and refusals that name their cause without reading the whole file."""

import os
import struct
import zlib

import pytest
from lab import run
from test_image import files_of, tree_of
from test_media import make

pytestmark = pytest.mark.full
LAB_NODES = 1

PAGE = "<!DOCTYPE html><title>Sign in</title>"
ERROR = '{"error": "sign in first"}'
WORKING = {"vmlinuz": "kernel", "initrd": "initrd"}
BINARY, POINTER = "MZ\0" * 9000, "version https://git-lfs.github.com/spec/v1\nsize 27000\n"
SYSTEM = {"boot/linux": "MZ\0", "etc/machine-id": "1", **{f"usr/{number}": "text" for number in range(100)}}


@pytest.fixture
def node(lab):
    return lab.nodes[0]


def write(directory, files):
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    return directory


# ---- web pages and empty files


@pytest.fixture(scope="module")
def guarded(lab):
    """A profile that boots the image of that name."""
    post = write(lab.dir, {"post.sh": "wget {{image_url}}/revoked"}) / "post.sh"
    lab.nodes[0].pxectl("profile", "add", "guarded", "--image", "guarded", "--kernel", "vmlinuz", "--initrd", "initrd", "--initrd", "extra=etc/extra",
                        "--args", "inst.ks={{image_url}}/ks.cfg quiet", "--template", f"post.sh={post}")


@pytest.mark.parametrize(("old", "new", "asks"), [
    (WORKING, {**WORKING, "initrd": PAGE}, True),
    (WORKING, {**WORKING, "initrd": ""}, True),
    (WORKING, {"index.html": PAGE}, True),
    (WORKING, {"vmlinuz-2": "kernel 2", "initrd-2": PAGE}, True),
    (WORKING, {"mirror/index.html": PAGE}, True),
    ({"boot/linux": "MZ\0", "a": "a"}, {"boot/linux": "\n", "a": "b"}, True),
    (SYSTEM, {**SYSTEM, "boot/linux": ""}, True),
    (SYSTEM, {**SYSTEM, "etc/machine-id": PAGE}, False),
    ({**WORKING, "revoked": "key"}, {**WORKING, "revoked": ""}, False),
    ({**WORKING, "a": "a"}, {**WORKING, "a": "", "vmlinuz": ""}, True),
    ({**WORKING, "ks.cfg": "text"}, {**WORKING, "ks.cfg": ""}, True),
    ({**WORKING, "extra": "text"}, {**WORKING, "extra": ""}, True),
    ({**WORKING, "images/install.img": "hsqs\0"}, {**WORKING, "images/install.img": ""}, True),
    (SYSTEM, {**SYSTEM, "etc/machine-id": ""}, False),
    ({**WORKING, "vmlinuz": BINARY}, {**WORKING, "vmlinuz": POINTER}, True),
    ({**SYSTEM, "live/root.squashfs": BINARY}, {**SYSTEM, "live/root.squashfs": POINTER}, True),
    ({**WORKING, "vmlinuz": BINARY}, {**WORKING, "vmlinuz": "#!ipxe\nexit\n"}, False),
    ({**WORKING, "ks.cfg": BINARY, "extra": BINARY}, {**WORKING, "ks.cfg": "text", "extra": "text"}, False),
    ({**SYSTEM, "usr/bin/tool": BINARY}, {**SYSTEM, "usr/bin/tool": "#!/bin/sh\n"}, False),
    ({**WORKING, "ks.cfg": "text\n" * 9000}, {**WORKING, "ks.cfg": "text"}, False),
    (WORKING, {**WORKING, "readme.html": PAGE, "marker": ""}, False),
    ({"boot/linux-1": "kernel", "id-1": ""}, {"boot/linux-2": "kernel", "id-2": "", "doc/a.html": PAGE}, False),
    ({**WORKING, "status": PAGE, "meta-data": ""}, {**WORKING, "status": PAGE + "2", "meta-data": ""}, False),
])
def test_booted_content_is_replaced_by_a_page_or_nothing_only_after_a_confirmation(node, guarded, tmp_path, old, new, asks):
    old, new = write(tmp_path / "old", old), write(tmp_path / "new", new)
    node.pxectl("image", "push", "guarded", old, "--yes")
    done = node.pxectl("image", "push", "guarded", new, check=False)
    assert (done.returncode, files_of(node, "guarded")) == ((2, tree_of(old)) if asks else (0, tree_of(new))), done
    node.pxectl("image", "push", "guarded", new, "--yes")
    assert files_of(node, "guarded") == tree_of(new)


@pytest.mark.parametrize("way", ["push", "apply", "archive", "add"])
def test_files_that_nothing_boots_are_emptied_without_a_confirmation(node, tmp_path, way):
    name, files, archive = f"emptied-{way}", tmp_path / "files", tmp_path / "files.tar"
    site = write(tmp_path, {"site.yaml": f"images:\n  - {{name: {name}, from: files}}\n"}) / "site.yaml"
    words = {"push": ("image", "push", name, files), "apply": ("apply", site), "archive": ("image", "push", name, archive),
             "add": ("image", "add", name, f"file://{archive}")}[way]
    for revoked, keys in (("key", "KRL\0"), ("", "")):
        write(files, {"sshd_config": "RevokedKeys revoked", "revoked": revoked, "revoked.krl": keys})
        run("tar", "-cf", archive, "-C", files, ".")
        messages = node.pxectl(*words).stderr
        assert files_of(node, name) == tree_of(files)
    assert messages.count("warning: revoked is empty, and replaces revoked") == 1, messages


def test_an_empty_download_needs_the_confirmation_without_a_profile(node, tmp_path):
    node.pxectl("image", "push", "fetched", write(tmp_path, {"list": "text"}))
    before = tree_of(tmp_path)
    write(tmp_path, {"list": ""})
    assert node.pxectl("image", "add", "fetched", f"file://{tmp_path}/list", check=False).returncode == 2
    assert files_of(node, "fetched") == before


@pytest.mark.parametrize("name", ["vmlinuz", "vmlinuz-2"])
def test_a_downloaded_text_replaces_a_binary_file_only_after_a_confirmation(node, tmp_path, name):
    node.pxectl("image", "push", "answered", write(tmp_path / "old", {"vmlinuz": BINARY}))
    url = f"file://{write(tmp_path, {name: ERROR})}/{name}"
    done = node.pxectl("image", "add", "answered", url, check=False)
    assert done.returncode == 2 and "is plain text" in done.stderr and files_of(node, "answered") == tree_of(tmp_path / "old"), done
    node.pxectl("image", "add", "answered", url, "--yes")
    write(tmp_path, {name: "another text"})
    node.pxectl("image", "add", "answered", url)


def test_a_kernel_is_known_by_its_profile_and_other_binary_files_get_a_warning(node, tmp_path):
    node.pxectl("image", "push", "tester", write(tmp_path, {"memtest": BINARY}))
    write(tmp_path, {"memtest": ERROR})
    assert "memtest is plain text, and replaces" in node.pxectl("image", "add", "tester", f"file://{tmp_path}/memtest").stderr
    node.pxectl("image", "push", "tester", write(tmp_path, {"memtest": BINARY}))
    node.pxectl("profile", "add", "tester", "--image", "tester", "--kernel", "memtest")
    assert node.pxectl("image", "push", "tester", write(tmp_path, {"memtest": ERROR}), check=False).returncode == 2


def test_a_new_image_of_a_page_gets_a_warning(node, tmp_path):
    assert "warning: linux is a web page" in node.pxectl("image", "push", "page", write(tmp_path, {"linux": PAGE})).stderr


def test_a_site_file_needs_the_confirmation_too(node, tmp_path):
    files, site = write(tmp_path / "files", WORKING), tmp_path / "site.yaml"
    earlier = write(tmp_path / "earlier", WORKING)
    site.write_text(f"images:\n  - {{name: earlier, from: {earlier}}}\n  - {{name: sited, from: {files}}}\n")
    node.pxectl("apply", site)
    working = tree_of(files)
    site.write_text(site.read_text() + "profiles:\n  - {name: sited, image: sited, kernel: vmlinuz}\n")  # the cluster does not have it yet
    write(files, {"vmlinuz": PAGE})
    write(earlier, {"vmlinuz": "kernel 2"})
    assert "warning: vmlinuz is a web page" in node.pxectl("diff", site, check=False).stderr
    assert node.pxectl("apply", site, check=False).returncode == 2 and files_of(node, "sited") == files_of(node, "earlier") == working
    node.pxectl("apply", site, "--yes")
    assert files_of(node, "sited") == tree_of(files)


# ---- causes

DISK = "truncate -s 4M raw; echo , | sfdisk -q raw; "
TAR = "echo kernel >vmlinuz; tar -cf tar vmlinuz; "
DICTIONARY = "for n in $(seq 200); do seq $n 300 >sample$n; done; zstd -q --train sample* -o dictionary; "


def refusal(node, file, *words):
    """Reading a large disk to its end would exceed the limit of processor time."""
    done = node.exec("prlimit", "--cpu=20", node.bin / "ctl" / "pxectl", "--dir", node.conf, "image", "push", "refused", file, *words, check=False)
    assert done.returncode == 2, done
    return done.stderr


@pytest.mark.parametrize(("command", "cause"), [
    ("truncate -s 2T raw; mv raw out", "larger than 1 TiB"),
    ("qemu-img convert -O qcow2 raw out; qemu-img resize -q out 2T", "larger than 1 TiB"),
    ("qemu-img convert -O qcow2 raw q; qemu-img resize -q q 2T; xz -0 <q >out", "larger than 1 TiB"),
    ("truncate -s 2T raw; tar -Sczf out raw; rm raw", "larger than 1 TiB"),
    ("truncate -s 2T raw; zstd -q --stream-size=$((2 << 40)) <raw | head -c 1000 >out; rm raw", "larger than 1 TiB"),
    ("truncate -s 1000G raw; echo , | sfdisk -q raw; truncate -s 900G raw; mv raw out", "is truncated"),
    ("truncate -s 900G raw; echo >>raw; mv raw out", "whole sectors"),
    ("qemu-img create -f qcow2 --object secret,id=s,data=x -o encrypt.format=aes,encrypt.key-secret=s out 4M", "is encrypted"),
    *[(f"qemu-img convert -O {kind} raw out", f"is a {name} disk image") for kind, name in
      (("vmdk", "VMDK"), ("vhdx", "VHDX"), ("vpc", "VHD"), ("vdi", "VDI"), ("qed", "QED"))],
    ("xz -0 --format=lzma <raw >out", "compressed with lzma"),
    (DICTIONARY + "zstd -D dictionary <raw >out", "compressed with a zstd dictionary"),
    (f"echo '{PAGE}' >out", "is a web page"),
    (": >out", "is empty"),
])
def test_a_disk_image_is_refused_by_its_header(node, tmp_path, command, cause):
    assert cause in refusal(node, make(DISK + command, tmp_path, tmp_path / "out"), "--disk")
    os.unlink(tmp_path / "out")


def test_an_oversized_disk_is_refused_by_its_xz_index(node, tmp_path):
    """Compressing 2 TiB would take hours, so the index of a small file is replaced."""
    data = make(DISK + "xz -0 <raw >out", tmp_path, tmp_path / "out").read_bytes()
    index = b"\0\1\x7f" + b"\x80" * 5 + b"\x40\0\0\0"  # one block, of 2 ** 41 bytes
    footer = struct.pack("<I", len(index) // 4) + data[-4:-2]
    (tmp_path / "out").write_bytes(data[:-12] + index + struct.pack("<II", zlib.crc32(index), zlib.crc32(footer)) + footer + b"YZ")
    assert "larger than 1 TiB" in refusal(node, tmp_path / "out", "--disk")


@pytest.mark.parametrize(("name", "command", "cause"), [
    ("a.iso", f"echo '{PAGE}' >$1", "is a web page"),
    ("a.tar.gz", f"echo '{PAGE}' | gzip >$1", "is a web page"),
    ("a.zip", ": >$1", "is empty"),
    ("a.tar.xz", "xz --format=lzma <tar >$1", "compressed with lzma"),
    ("a.tar.zst", DICTIONARY + "zstd -D dictionary <tar >$1", "cannot be unpacked: it was compressed with a zstd dictionary"),
    ("a.tar.zst", "zstd <tar >$1; printf 1234 | dd of=$1 bs=1 seek=30 conv=notrunc", "the zstd data is corrupt"),
    ("a.zip", r"zip -q $1 tar; perl -0777 -pi -e 's/(PK\x03\x04....|PK\x01\x02......)\x08/$1\x09/gs' $1", "cannot be unpacked: Unsupported ZIP"),
])
def test_an_archive_is_refused_with_the_cause(node, tmp_path, name, command, cause):
    file = make(TAR + command, tmp_path, tmp_path / name)
    assert cause in refusal(node, file)
    if cause.startswith(("is ", "compressed")):
        assert cause in refusal(node, file, "--root")


@pytest.mark.parametrize("command", ["zstd --long=31", "pzstd -q -c", "(dd bs=512 count=1 | zstd --long=28; zstd)"])
def test_zstd_is_read_with_any_window_and_in_several_frames(node, tmp_path, command):
    archive = make(f"{TAR} cat tar | {command} >$1", tmp_path, tmp_path / "a.tar.zst")
    node.pxectl("image", "push", "long", archive)
    assert files_of(node, "long") == {"vmlinuz": tree_of(tmp_path)["vmlinuz"]}
    node.pxectl("image", "push", "long-disk", make(f"{DISK} cat raw | {command} >$1", tmp_path, tmp_path / "disk"), "--disk")
    node.pxectl("image", "push", "plain-disk", tmp_path / "raw", "--disk")
    assert files_of(node, "long-disk") == files_of(node, "plain-disk")


def test_a_disk_whose_first_sector_has_the_checksum_of_a_tar_header_is_a_disk(node, tmp_path):
    """A tar header's checksum is the sum of its signed bytes, with eight spaces for the checksum itself."""
    raw = make(f"{DISK} mv raw $1", tmp_path, tmp_path / "disk")
    data = bytearray(raw.read_bytes())
    data[432:444] = bytes(12)
    for at in range(432, 444):
        data[at] = max(-128, min(127, -8 * 32 - sum(memoryview(data)[:512].cast("b")))) % 256
    raw.write_bytes(data)
    node.pxectl("image", "push", "lookalike", raw, "--disk")
    assert "disk.map" in files_of(node, "lookalike")
