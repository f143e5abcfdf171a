"""ISO images and archives made by the usual tools: pushed whole, or not at all."""

import hashlib
import random
import subprocess
from pathlib import Path

import pytest
from test_image import files_of, tree_of


def sha256(path):
    with open(path, "rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def make(command, tree, path):
    """Run a shell command in `tree` that writes the file "$1"."""
    subprocess.run(["sh", "-ec", command, "sh", path], cwd=tree, check=True, capture_output=True, env={"PATH": "/usr/bin:/usr/sbin", "LC_ALL": "C.UTF-8"})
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
