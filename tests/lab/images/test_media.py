"""ISO images and archives made by the usual tools: pushed whole, or not at all."""

import gzip
import hashlib
import io
import os
import random
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
from test_image import files_of, tree_of

pytestmark = pytest.mark.full
LAB_NODES = 1

XORRISO = "xorriso -as mkisofs"
# File name: the command that makes it of the current directory.
MEDIA = {
    "rock.iso": 'genisoimage -R -J -o "$1" .',
    "joliet.iso": 'genisoimage -J -o "$1" .',
    "bridge.iso": 'genisoimage -udf -o "$1" .',
    "windows.iso": 'genisoimage -udf -hide boot -hide sources -hide pool -o "$1" .',
    "rock-bridge.iso": 'genisoimage -R -udf -o "$1" .',
    "rock-partial.iso": 'genisoimage -R -udf -hide sources -o "$1" .',
    "udf-partial.iso": 'genisoimage -iso-level 4 -udf -hide-joliet sources -o "$1" .',
    "joliet-partial.iso": 'genisoimage -iso-level 4 -J -hide-joliet sources -o "$1" .',
    "xorriso.iso": XORRISO + ' -R -J -iso-level 3 -o "$1" .',
    "zisofs.iso": 'xorriso -outdev "$1" -padding included -map . / -set_filter_r --zisofs / --',
    "two-sessions.iso": XORRISO + ' -R -m pool -o "$1" . && xorriso -dev "$1" -padding included -map pool /pool',
    "a.tar": 'tar -b1 -cf "$1" .',
    "a.tar.gz": 'tar -czf "$1" .',
    "a.tar.xz": 'tar -cJf "$1" .',
    "a.tar.zst": 'tar --zstd -cf "$1" .',
    "a.tar.bz2": 'tar -cjf "$1" .',
    "a.zip": 'zip -qr "$1" .',
    "zip64.zip": 'zip -qr -fz "$1" .',
    "streamed.zip": 'zip -qr - . | cat > "$1"',
}
LARGE = ["genisoimage -R -allow-limited-size", "genisoimage -allow-limited-size", XORRISO + " -R -iso-level 3"]
CUTS = int(os.environ.get("PXE_CUTS", 8))


def sha256(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def make(command, tree, path):
    """Run a shell command in `tree` that writes the file "$1"."""
    subprocess.run(["sh", "-ec", command, "sh", path], cwd=tree, check=True, capture_output=True,
                   env={"PATH": "/usr/bin:/usr/sbin", "LC_ALL": "C.UTF-8"})
    return Path(path)


@pytest.fixture
def node(healthy):
    return healthy.nodes[0]


@pytest.fixture
def tree(tmp_path):
    top, noise = tmp_path / "tree", random.Random(1)
    files = {"README.TXT": b"words\n", "boot/vmlinuz": noise.randbytes(70_001), "boot/empty": b"", "sources/install.wim": noise.randbytes(150_000),
             "sources/deep/A longer Näme, with.two.dots": b"text\n" * 30_000, **{f"pool/package-{n}.deb": b"%d" % n for n in range(60)}}
    for name, data in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_bytes(data)
    return top


def test_keep_iso_stores_the_iso_beside_its_files(node, tree, tmp_path):
    iso = make('genisoimage -R -o "$1" .', tree, tmp_path / "a.iso")
    node.pxectl("image", "push", "both", iso, "--keep-iso")
    assert files_of(node, "both") == {**tree_of(tree), "image.iso": sha256(iso)}
    node.pxectl("image", "add", "both", f"file://{iso.rename(tmp_path / 'download')}", "--keep-iso", "--only", "vmlinuz")
    assert sorted(files_of(node, "both")) == ["boot/vmlinuz", "image.iso"]


def test_keep_iso_is_refused_where_it_cannot_work(node, tree, tmp_path):
    (tree / "image.iso").write_text("another\n")
    iso = make('genisoimage -R -o "$1" .', tree, tmp_path / "a.iso")
    for words, reason in [([tree], "exactly one ISO"), ([iso, "--as-file"], "use one of them"), ([iso], "already has a file named image.iso")]:
        done = node.pxectl("image", "push", "no-iso", *words, "--keep-iso", check=False)
        assert done.returncode == 2 and reason in done.stderr, done
    assert node.pxectl("image", "show", "no-iso", check=False).returncode == 6


def test_several_sources_make_one_image(node, tree):
    node.pxectl("image", "push", "several", tree / "README.TXT", tree / "boot")
    assert sorted(files_of(node, "several")) == ["README.TXT", "empty", "vmlinuz"]
    done = node.pxectl("image", "push", "several", tree / "boot/vmlinuz", tree / "boot", check=False)
    assert done.returncode == 2 and "both provide 'vmlinuz'" in done.stderr, done


@pytest.mark.parametrize("name", MEDIA)
def test_a_medium_arrives_whole_and_is_refused_when_it_is_cut(node, tree, tmp_path, name):
    medium = make(MEDIA[name], tree, tmp_path / name)
    node.pxectl("image", "push", "whole", medium)
    assert files_of(node, "whole") == tree_of(tree)
    size = medium.stat().st_size
    # A tar archive is complete with the first block of its end marker, and xorriso pads beyond the volume.
    needed = size - 512 if name == "a.tar" else int.from_bytes(medium.read_bytes()[32848:32852], "little") * 2048 if ".iso" in name else size
    for cut in sorted([needed - 1, *random.Random(name).sample(range(needed), CUTS)], reverse=True):
        os.truncate(medium, cut)
        done = node.pxectl("image", "push", "cut", medium, check=False)
        assert done.returncode == 2 and "nothing was pushed" in done.stderr, (cut, size, done)
    assert node.pxectl("image", "show", "cut", check=False).returncode == 6


def test_damage_that_leaves_a_readable_archive_is_refused(node, tree, tmp_path):
    def changed(data, at, new):
        return data[:at] + new + data[at + len(new):]

    tar, zipped, iso = (make(MEDIA[name], tree, tmp_path / name).read_bytes() for name in ("a.tar", "a.zip", "rock.iso"))
    header = tarfile.open(fileobj=io.BytesIO(tar)).getmembers()[9].offset
    noise = (tree / "boot/vmlinuz").read_bytes()[5000:5016]
    stored = gzip.compress(tar, 0)
    inner = make('zip -q "$1" README.TXT', tree, tree / "inner.zip").stat().st_size
    outer = make('zip -q0 "$1" inner.zip boot/vmlinuz', tree, tmp_path / "outer.zip").read_bytes()
    record = iso.index(b"VMLINUZ.;1") - 33
    for name, data, reason in [
            ("crc.tar.gz", changed(stored, stored.index(noise), bytes(16)), "gzip data is corrupt"),
            ("boundary.tar", tar[:header], "end marker is missing"),
            ("zeroed.tar", changed(tar, header, bytes(1024)), "data follows"),
            ("crc.zip", changed(zipped, zipped.index(noise), bytes(16)), "CRC"),
            ("nested.zip", outer[:inner + 1000], "zip directory"),
            ("zeroed.iso", changed(iso, record // 2048 * 2048, bytes(2048)), "directory is corrupt"),
            ("size.iso", changed(iso, record + 12, b"\0"), "directory is corrupt")]:
        (tmp_path / name).write_bytes(data)
        done = node.pxectl("image", "push", "damaged", tmp_path / name, check=False)
        assert done.returncode == 2 and reason in done.stderr, done
    assert node.pxectl("image", "show", "damaged", check=False).returncode == 6


def test_a_root_archive_is_checked_to_its_end(node, tree, tmp_path):
    tar = make(MEDIA["a.tar"], tree, tmp_path / "a.tar").read_bytes()
    header = tarfile.open(fileobj=io.BytesIO(tar)).getmembers()[9].offset
    for data, reason in [(gzip.compress(tar)[:-8] + bytes(8), "gzip data is corrupt"), (gzip.compress(tar[:header]), "end marker is missing")]:
        (tmp_path / "root.tgz").write_bytes(data)
        done = node.pxectl("image", "push", "root", tmp_path / "root.tgz", "--root", check=False)
        assert done.returncode == 2 and reason in done.stderr, done


@pytest.mark.parametrize("format", ["gnu", "posix"])
def test_deep_and_sparse_files_arrive_despite_a_warning_about_their_owner(node, tree, tmp_path, format):
    deep = tree / ("d/" * 100) / "file"
    deep.parent.mkdir(parents=True)
    deep.write_text("deep\n")
    os.truncate(tree / "README.TXT", 1 << 20)
    os.truncate(tree / "boot/empty", 1 << 20)
    medium = make(f'tar --format={format} --sparse --owner="$(printf "j\\366rg"):7" -cf "$1" .', tree, tmp_path / "a.tar")
    node.pxectl("image", "push", "unusual", medium)
    assert files_of(node, "unusual") == tree_of(tree)


def test_a_full_temporary_disk_fails_the_push(node, tree, tmp_path):
    """The file system has bytes to spare and runs out of inodes, so the estimate passes and a write fails."""
    iso = make(MEDIA["windows.iso"], tree, tmp_path / "a.iso")
    small = tmp_path / "small"
    small.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m,nr_inodes=20", "tmpfs", small], check=True)
    try:
        done = node.pxectl("image", "push", "no-room", iso, check=False, env={**os.environ, "TMPDIR": str(small)})
        assert done.returncode == 9 and "No space left" in done.stderr and "TMPDIR" in done.stderr, done
        assert list(small.iterdir()) == []
    finally:
        subprocess.run(["umount", small], check=True)
    assert node.pxectl("image", "show", "no-room", check=False).returncode == 6


@pytest.mark.parametrize("name", ["rock.iso", "rock-bridge.iso", "xorriso.iso"])
def test_links_of_an_iso_are_resolved_within_it(node, tree, tmp_path, name):
    (tmp_path / "secret").write_text("of this host\n")
    deep = tree / "1/2/3/4/5/6/7/8/9" / ("long" * 30)
    deep.parent.mkdir(parents=True)
    deep.write_text("relocated by Rock Ridge\n")
    os.link(tree / "boot/vmlinuz", tree / "hard")
    plain = tree_of(tree)
    resolved = {"pool/absolute": "/boot/vmlinuz", "chain": "ubuntu/pool/../pool/absolute", "deep": f"/{deep.relative_to(tree)}", "kernels": "/boot"}
    skipped = {"ubuntu": ".", "root": "/", "host": tmp_path / "secret", "up": "../secret", "dangling": "nothing", "ping": "pong", "pong": "/ping"}
    for link, target in {**resolved, **skipped}.items():
        (tree / link).symlink_to(target)
    done = node.pxectl("image", "push", "links", make(MEDIA[name], tree, tmp_path / name))
    kernel = plain["boot/vmlinuz"]
    assert files_of(node, "links") == {**plain, "pool/absolute": kernel, "chain": kernel, "deep": sha256(deep), "kernels/vmlinuz": kernel,
                                       "kernels/empty": plain["boot/empty"]}
    assert [link for link in skipped if f"left out: {link}: " not in done.stderr] == [], done.stderr


@pytest.mark.parametrize("name, command", [("a.tar", MEDIA["a.tar"]), ("a.zip", 'zip -qry "$1" .')])
def test_absolute_links_of_other_archives_are_resolved_within_them(node, tree, tmp_path, name, command):
    plain = tree_of(tree)
    (tree / "pool/absolute").symlink_to("/boot/vmlinuz")
    os.link(tree / "pool/absolute", tree / "again", follow_symlinks=False)
    node.pxectl("image", "push", "links", make(command, tree, tmp_path / name))
    assert files_of(node, "links") == {**plain, "pool/absolute": plain["boot/vmlinuz"], "again": plain["boot/vmlinuz"]}


def test_plain_iso_9660_names_lose_their_version(node, tree, tmp_path):
    node.pxectl("image", "push", "plain", make('genisoimage -o "$1" README.TXT boot', tree, tmp_path / "plain.iso"))
    assert sorted(files_of(node, "plain")) == ["EMPTY", "README.TXT", "VMLINUZ"]


def test_a_udf_file_system_that_libudfread_cannot_read_is_refused_by_name(node, tree, tmp_path):
    image = make('mkudffs --new-file --blocksize=512 "$1" 4096', tree, tmp_path / "disk.iso")
    done = node.pxectl("image", "push", "writable", image, check=False)
    assert done.returncode == 2 and "UDF" in done.stderr, done


@pytest.mark.parametrize("command", LARGE if os.environ.get("PXE_LARGE") == "all" else LARGE[:1])
def test_a_file_above_4_gib_is_unpacked_whole(node, tmp_path, command):
    """`image diff` unpacks and hashes as a push does, without storing 4 GiB on each node. All files here are sparse."""
    tree = tmp_path / "tree"
    tree.mkdir()
    with open(tree / "install.wim", "wb") as file:
        for at in (0, (1 << 30) - 2050, (1 << 32) - 2050, (1 << 32) + 70_000):
            file.seek(at)
            file.write(b"mark %d" % at)
    (tree / "last").write_text("behind the large file\n")
    iso = make(command + ' . | dd of="$1" bs=64k iflag=fullblock conv=sparse', tree, tmp_path / "large.iso")
    try:
        assert iso.stat().st_size > 1 << 32
        done = node.pxectl("image", "diff", tree, iso, check=False, timeout=600)
        assert done.returncode == 0 and "install.wim" not in done.stdout, done
    finally:
        iso.unlink()
        (tree / "install.wim").unlink()


SERVE = """
import http.server, sys
class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        if not self.path.startswith("/latest?file="):
            return super().do_GET()
        self.send_response(302)
        self.send_header("Location", "/" + self.path.partition("=")[2])
        self.end_headers()
server = http.server.HTTPServer(("127.0.0.1", 0), Handler)
print(server.server_port, flush=True)
server.serve_forever()
"""


@pytest.fixture
def add(node, tmp_path, monkeypatch):
    """Runs `image add`; words that begin with / are URLs of a server for tmp_path, in the node's namespace."""
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    node.exec("ip", "link", "set", "lo", "up")
    with subprocess.Popen(["ip", "netns", "exec", node.ns, sys.executable, "-c", SERVE], cwd=tmp_path, stdout=subprocess.PIPE, text=True) as server:
        base = f"http://127.0.0.1:{int(server.stdout.readline())}"
        yield lambda *words: node.pxectl("image", "add", *[base + w if w.startswith("/") else w for w in words], check=False, env=dict(os.environ))
        server.terminate()


def test_several_urls_make_one_image_and_initrds_stay_files(node, add, tree, tmp_path):
    files = [make(command, tree, tmp_path / name) for name, command in {
        "vmlinuz": 'cp boot/vmlinuz "$1"', "pxe.cpio.gz": 'find . | cpio -o -H newc | gzip > "$1"',
        "initramfs.xz": 'find . | cpio -o -H newc | xz > "$1"', "initrd": 'find . | cpio -o -H newc > "$1"',
        "disk.img": 'truncate -s 1M "$1"', "disk.gz": 'gzip < /dev/null > "$1"'}.items()]
    urls, digests = [f"/{file.name}" for file in files], [f"--sha256={sha256(file)}" for file in files]
    done = add("urls", *urls, *digests[:-1])
    assert done.returncode == 2 and "one for each URL" in done.stderr, done
    done = add("urls", *urls, *digests[:-1], digests[0])
    assert done.returncode == 9 and "/disk.gz" in done.stderr, done
    assert node.pxectl("image", "show", "urls", check=False).returncode == 6
    done = add("urls", *urls, *digests)
    assert done.returncode == 0, done
    assert files_of(node, "urls") == {file.name: sha256(file) for file in files}
    assert list((tmp_path / "cache/pxectl").iterdir()) == []


@pytest.mark.parametrize("name", ["windows.iso", "a.tar", "a.tar.gz", "a.tar.zst", "a.zip"])
def test_a_download_is_recognised_by_its_content(node, add, tree, tmp_path, name):
    medium = make(MEDIA[name], tree, tmp_path / name)
    done = add("content", f"/latest?file={name}")
    assert done.returncode == 0, done
    assert files_of(node, "content") == tree_of(tree)
    os.truncate(medium, 40_000)
    done = add("content", f"/latest?file={name}")
    assert done.returncode == 2 and "not a complete archive" in done.stderr, done


def test_push_keeps_an_archive_with_another_name_as_a_file(node, tree, tmp_path):
    image = make(MEDIA["rock.iso"], tree, tmp_path / "rescue.img")
    done = node.pxectl("image", "push", "named", image)
    assert files_of(node, "named") == {"rescue.img": sha256(image)} and "pxectl image add" in done.stderr
