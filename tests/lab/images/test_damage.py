"""A large file is damaged on the disk of a running node. Clients get the right bytes or an error, by every protocol."""

import hashlib
import os
import shutil
import subprocess
import time

import pytest
from test_image import damage
from test_nfs import READER

from lab import PATIENCE, PREFIX, run, wait_for

pytestmark = pytest.mark.promise("P7")

TRUSTED_S = 3  # a verified chunk is not read again for this long
SIZE = (3 << 20) + 17


class File:
    """A file of a new image, on all nodes."""

    def __init__(self, lab, size=SIZE):
        self.image = f"large{next(lab.numbers)}"
        self.data = os.urandom(size)
        self.digest = hashlib.sha256(self.data).hexdigest()
        self.copy = lab.dir / self.image / "kernel"
        self.copy.parent.mkdir()
        self.copy.write_bytes(self.data)
        lab.nodes[0].pxectl("image", "push", self.image, self.copy.parent, timeout=120)
        wait_for("all nodes to hold it", lambda: lab.nodes[0].pxectl("image", "verify", self.image, check=False).stdout.count(" ok") == 3)


@pytest.fixture(scope="module")
def machine(lab):
    client = lab.client("reader", "52:54:00:79:06:01")
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.201/24", "dev", "eth0")
    return client


def download(machine, node, file, scheme, *options):
    """The bytes, or None if the client reported an error."""
    out = machine.dir / "download"
    done = machine.run("curl", "-fsSL", "--tftp-blksize", "1432", *options, "-o", out, f"{scheme}://{node.ip}/{file.image}/kernel", check=False)
    return out.read_bytes() if done.returncode == 0 else None


@pytest.mark.parametrize("scheme", ["http", "tftp"])
@pytest.mark.parametrize("size, offset", [(100 << 10, 50000), (SIZE, 0), (SIZE, 2 << 20), (SIZE, SIZE - 7)])
def test_the_client_gets_the_right_bytes_and_the_copy_is_repaired(healthy, machine, scheme, size, offset):
    node, file = healthy.nodes[1], File(healthy, size)
    blob = damage(node, file.digest, offset)
    assert download(machine, node, file, scheme) == file.data
    wait_for("the repair", lambda: blob.exists() and blob.read_bytes() == file.data)


def test_damage_after_a_download_is_noticed_too(healthy, machine):
    node, file = healthy.nodes[1], File(healthy)
    assert download(machine, node, file, "http") == file.data
    damage(node, file.digest, 1 << 20)
    time.sleep(TRUSTED_S)
    assert download(machine, node, file, "http", "--range", "1048570-1048600") == file.data[1048570:1048601]
    node.wait_logged(f"file {file.digest[:12]} was corrupt at byte 1048576")


def test_an_nfs_client_reads_the_right_bytes(healthy, machine):
    node, file = healthy.nodes[1], File(healthy)
    damage(node, file.digest, 1 << 20)
    stop = machine.dir / "stop"
    with subprocess.Popen(["ip", "netns", "exec", machine.ns, "/usr/bin/python3", "-c", READER, node.ip, file.image, "kernel", file.copy, stop],
                          stdout=subprocess.PIPE, text=True) as reader:  # it compares every byte, and prints a line for each pass
        try:
            assert reader.stdout.readline()
        finally:
            stop.touch()
        reader.communicate(timeout=PATIENCE)
    assert reader.returncode == 0
    node.wait_logged(f"file {file.digest[:12]} was corrupt at byte 1048576")


@pytest.mark.parametrize("scheme", ["http", "tftp"])
def test_a_chunk_that_is_damaged_everywhere_fails_the_transfer(healthy, machine, scheme):
    file = File(healthy)
    for node in healthy.nodes:
        damage(node, file.digest, 2 << 20)
    assert download(machine, healthy.nodes[1], file, scheme) is None
    healthy.nodes[1].wait_logged(f"file {file.digest[:12]} is corrupt at byte 2097152 and cannot be repaired")
    healthy.nodes[0].pxectl("image", "remove", file.image, "--yes")


def test_copies_that_are_damaged_in_different_chunks_repair_each_other(healthy, machine):
    file = File(healthy)
    places = [(0, 3 << 20), (1 << 20,), (1 << 20, 3 << 20, 2 << 20)]
    blobs = [damage(node, file.digest, offset) for node, offsets in zip(healthy.nodes, places) for offset in offsets]
    assert download(machine, healthy.nodes[0], file, "http", "--range", "0-99") == file.data[:100]
    healthy.nodes[0].pxectl("image", "verify", file.image, check=False)
    wait_for("all copies to be intact", lambda: all(blob.exists() and blob.read_bytes() == file.data for blob in blobs))
    assert not any((node.dir / "data" / "blobs" / "bad" / file.digest).exists() for node in healthy.nodes)


def test_the_last_node_keeps_a_damaged_copy_until_the_others_are_back(healthy, machine):
    node, file = healthy.nodes[1], File(healthy)
    for other in (healthy.nodes[0], healthy.nodes[2]):
        other.kill()
    node.wait_logged("quorum lost")
    damage(node, file.digest, 2 << 20)
    assert download(machine, node, file, "http") is None
    node.wait_logged(f"file {file.digest[:12]} was corrupt on this node")
    assert download(machine, node, file, "http", "--range", "0-99") == file.data[:100]
    healthy.nodes[0].start()
    wait_for("the repair", lambda: download(machine, node, file, "http") == file.data)


def test_a_file_that_an_older_version_stored_is_verified_too(healthy, machine):
    node, file = healthy.nodes[1], File(healthy)
    shutil.rmtree(node.dir / "data" / "blobs" / "sums")
    damage(node, file.digest, 2 << 20)
    assert download(machine, node, file, "http") == file.data
