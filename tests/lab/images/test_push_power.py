"""The disks that store images lose power or fail. A push that has succeeded is on all of them, and no file is ever visible in part."""

import fcntl
import hashlib
import os
import struct
from contextlib import ExitStack

import pytest
from test_push import digest, push

from lab import PATIENCE, run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P7")]

EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH = 0x8004587D, 2
# The sizes take different paths: chunks and ranges, one request, several files in a request.
TREES = {"large": [(17 << 20) + 5], "medium": [200_000] * 200, "small": [3000] * 300}


class Disk:
    """An ext4 file system for a node's images."""

    def __init__(self, node, folder):
        self.node, self.blobs, self.image = node, node.dir / "data" / "blobs", folder / "blobs.img"
        node.kill()
        run("truncate", "-s", "256M", self.image)
        owner = self.blobs.stat()
        run("mkfs.ext4", "-q", "-E", f"root_owner={owner.st_uid}:{owner.st_gid}", self.image)
        self.mount()

    def mount(self):
        run("mount", "-o", "loop,noinit_itable,commit=600", self.image, self.blobs)

    def cut_power(self):
        """Everything that the file system has not committed is lost."""
        self.node.kill()
        folder = os.open(self.blobs, os.O_RDONLY)
        fcntl.ioctl(folder, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        os.close(folder)
        run("umount", self.blobs)
        copy = self.image.with_suffix(".copy")  # another mount namespace may still hold the original
        run("cp", self.image, copy)
        copy.rename(self.image)
        self.mount()

    def names(self):
        return {path.name for path in self.blobs.glob("??/*")}

    def damaged(self):
        return [path.name for path in self.blobs.glob("??/*") if digest(path) != path.name]


@pytest.fixture(scope="module")
def disks(lab):
    made = []
    try:
        for node in lab.nodes:
            made.append(Disk(node, node.dir))
            node.start()
        lab.wait_serving()
        yield made
    finally:
        for disk in made:
            disk.node.kill()
            run("umount", disk.blobs)


def write_tree(folder, sizes):
    """Returns the SHA-256 digests of the files."""
    digests = set()
    for number, size in enumerate(sizes):
        data = os.urandom(size)
        (folder / f"f{number}").write_bytes(data)
        digests.add(hashlib.sha256(data).hexdigest())
    return digests


@pytest.mark.parametrize("tree", TREES)
def test_a_successful_push_survives_a_power_loss_of_all_nodes(healthy, disks, tmp_path, tree):
    digests = write_tree(tmp_path, TREES[tree])
    assert len(healthy.nodes[0].json("image", "push", tree, tmp_path)["holders"]) == 3
    for disk in disks:
        disk.node.kill()
    for disk in disks:
        disk.cut_power()
        assert digests <= disk.names() and not disk.damaged(), disk.node.name


@pytest.mark.parametrize("victim", [0, 2], ids=["receiving", "fetching"])
def test_a_node_that_loses_power_during_a_push_keeps_only_whole_files_and_catches_up(healthy, disks, tmp_path, victim):
    digests, disk = write_tree(tmp_path, TREES["medium"]), disks[victim]
    pushing = push(healthy, healthy.nodes[0], tmp_path)
    wait_for("the first file", lambda: digests & disk.names() or pushing.poll() is not None, every=0.002)
    disk.cut_power()
    assert not disk.damaged()
    disk.node.start()
    output = pushing.communicate(timeout=PATIENCE)[0]
    assert pushing.returncode == 0, output
    wait_for("all files on all nodes", lambda: all(digests <= each.names() for each in disks))
    assert not any(each.damaged() for each in disks)


@pytest.mark.parametrize("sizes", [[200_000] * 60, [12 << 20]], ids=["medium", "large"])
def test_a_push_fails_if_the_disk_fails_to_write_in_the_background(healthy, tmp_path, sizes):
    """The file system has room and accepts every write(), but the device below it does not."""
    node, device, tree = healthy.nodes[0], tmp_path / "device", tmp_path / "tree"
    device.mkdir()
    tree.mkdir()
    digests = write_tree(tree, sizes)
    with ExitStack() as undo:
        run("mount", "-t", "tmpfs", "tmpfs", device)
        undo.callback(run, "umount", "--lazy", device)
        disk = Disk(node, device)
        undo.callback(run, "umount", disk.blobs)
        undo.callback(node.kill)
        node.start()
        healthy.wait_serving()
        run("mount", "-o", f"remount,size={disk.image.stat().st_blocks * 512 + (6 << 20)}", device)
        assert node.pxectl("image", "push", "unwritten", tree, check=False).returncode != 0
        assert node.pxectl("image", "show", "unwritten", check=False).returncode != 0
        run("mount", "-o", "remount,size=600m", device)
        disk.cut_power()
        assert not digests <= disk.names() and not disk.damaged()
