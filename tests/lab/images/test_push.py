"""An image is pushed while nodes die: it ends complete and right on every node, or the previous version stays in service."""

import hashlib
import os
import signal
import subprocess
from pathlib import Path

import pytest

from lab import wait_for

pytestmark = pytest.mark.full
SIZE = 192 << 20


def digest(path):
    return hashlib.sha256(Path(path).read_bytes()).hexdigest()


@pytest.fixture(scope="module")
def versions(lab, tmp_path_factory):
    """Two versions of an image, each a large file and some small ones; the first is in service."""
    top = tmp_path_factory.mktemp("versions")
    made = []
    for name in ("v1", "v2"):
        directory = top / name
        directory.mkdir()
        (directory / "large").write_bytes(os.urandom(SIZE if name == "v2" else 1 << 20))
        for number in range(50):
            (directory / f"small{number}").write_bytes(os.urandom(5000))
        made.append(directory)
    lab.nodes[0].pxectl("image", "push", "big", made[0], timeout=120)
    return made


def held(node):
    """Bytes of all blobs that the node has, whole or in part."""
    total = 0
    for path in (node.dir / "data" / "blobs").rglob("*"):
        try:
            total += path.stat().st_size if path.is_file() else 0
        except FileNotFoundError:
            pass  # it was just renamed
    return total


def fetched(client, node, path):
    out = client.dir / "got"
    client.run("curl", "-sS", "-f", "-o", out, f"http://{node.ip}/{path}", timeout=120)
    return digest(out)


def push(lab, node, directory):
    return subprocess.Popen(["ip", "netns", "exec", node.ns, str(lab.bin / "ctl" / "pxectl"), "--dir", str(node.conf), "--timeout", "60s",
                             "image", "push", "big", str(directory)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def test_an_image_pushed_on_one_node_is_served_by_every_other(healthy, versions, client):
    client.udhcpc()
    for node in healthy.nodes:
        for path in ("large", "small7"):
            assert fetched(client, node, f"big/{path}") == digest(versions[0] / path)


@pytest.mark.promise("P7")
def test_every_node_serves_the_new_version_as_soon_as_the_push_returns(healthy, client, tmp_path):
    client.udhcpc()
    for node in healthy.nodes:
        (tmp_path / "name").write_text(node.name)
        node.pxectl("image", "push", "prompt", tmp_path)
        assert client.run("curl", "-sSf", *[f"http://{each.ip}/prompt/name" for each in healthy.nodes]).stdout == node.name * len(healthy.nodes)
    healthy.nodes[0].pxectl("image", "remove", "prompt", "--yes")


def test_the_node_pushed_to_dies_in_the_middle(healthy, versions, client):
    client.udhcpc()
    node = healthy.nodes[1]
    before = held(node)
    pushing = push(healthy, node, versions[1])
    wait_for("a part of the image to arrive", lambda: held(node) > before + (SIZE >> 3) or pushing.poll() is not None, every=0.005)
    node.kill(signal.SIGKILL)
    said = pushing.communicate(timeout=180)[0]
    others = [other for other in healthy.nodes if other is not node]
    # whatever pxectl says, what machines get is whole
    current = digest(versions[1] / "large") if pushing.returncode == 0 else digest(versions[0] / "large")
    for other in others:
        assert fetched(client, other, "big/large") == current, said
    if pushing.returncode != 0:
        assert "again" in said, said  # what to do is told
        healthy.nodes[0].pxectl("image", "push", "big", versions[1], timeout=180)
    node.start()
    wait_for("the node to serve it, too", lambda: fetched_or_none(client, node) == digest(versions[1] / "large"), 120, every=0.5)


def fetched_or_none(client, node):
    out = client.dir / "maybe"
    done = client.run("curl", "-sS", "-f", "-o", out, f"http://{node.ip}/big/large", timeout=120, check=False)
    return digest(out) if done.returncode == 0 else None


def test_a_node_dies_while_it_fetches(healthy, versions, client, tmp_path):
    client.udhcpc()
    fresh = tmp_path / "fresh"
    fresh.mkdir()
    (fresh / "large").write_bytes(os.urandom(SIZE))
    target, source = healthy.nodes[2], healthy.nodes[0]
    before = held(target)
    pushing = push(healthy, source, fresh)
    wait_for("the other node to fetch", lambda: held(target) > before + (1 << 20) or pushing.poll() is not None, every=0.002)
    target.kill(signal.SIGKILL)
    partly = held(target) - before
    said = pushing.communicate(timeout=180)[0]
    assert pushing.returncode == 0, said  # two of three hold it
    target.start()
    wait_for("the node to serve it, too", lambda: fetched_or_none(client, target) == digest(fresh / "large"), 120, every=0.5)
    assert partly > 0


@pytest.fixture
def shrink(healthy):
    """shrink(node): give it a small disk for images, to the end of the test; returns where that is."""
    shrunk = []

    def replace(node, options="size=24m"):
        blobs = node.dir / "data" / "blobs"
        node.kill(signal.SIGTERM)
        subprocess.run(["mount", "-t", "tmpfs", "-o", options, "tmpfs", blobs], check=True)
        shrunk.append((node, blobs))
        node.start()
        healthy.wait_serving()
        return blobs

    yield replace
    for node, blobs in shrunk:
        node.kill(signal.SIGTERM)
        subprocess.run(["umount", blobs], check=True)
        node.start()


def test_a_node_without_room_holds_nobody_up_and_serves_the_image(healthy, shrink, client, tmp_path):
    client.udhcpc()
    (tmp_path / "kernel").write_bytes(os.urandom(40 << 20))
    (tmp_path / "small").write_text("words\n")
    full = healthy.nodes[2]
    shrink(full)
    done = healthy.nodes[0].pxectl("image", "push", "roomy", tmp_path, timeout=120)
    assert f"{full.name} has no copy, because its disk is full or fails; it reads the files from the other nodes" in done.stderr, done
    assert "on 2 nodes" in done.stdout, done
    for node in healthy.nodes:
        wait_for("the image", lambda: client.run("curl", "-sS", "-f", f"http://{node.ip}/roomy/small", check=False).returncode == 0)
        assert fetched(client, node, "roomy/kernel") == digest(tmp_path / "kernel")
    shown = healthy.nodes[0].pxectl("image", "show", "roomy").stdout
    assert f"no disk space on {full.name}" in shown, shown
    healthy.nodes[0].pxectl("image", "remove", "roomy", "--yes")


def test_a_disk_without_inodes_is_told_from_a_full_one(healthy, shrink, client, tmp_path):
    client.udhcpc()
    for i in range(300):
        (tmp_path / f"f{i}").write_text(f"{i}\n")
    full = healthy.nodes[2]
    disk = shrink(full, "nr_inodes=100")
    healthy.nodes[0].pxectl("image", "push", "crowd", tmp_path, timeout=120)
    told = f"image crowd is not on {full.name}: its file system is out of inodes"
    wait_for("the warning", lambda: told in healthy.nodes[0].pxectl("status").stdout)
    assert client.run("curl", "-sSf", f"http://{full.ip}/crowd/f299").stdout == "299\n"
    subprocess.run(["mount", "-o", "remount,nr_inodes=10000", disk], check=True)
    wait_for("the image everywhere", lambda: "crowd" not in healthy.nodes[0].pxectl("status").stdout, every=0.5)
    healthy.nodes[0].pxectl("image", "remove", "crowd", "--yes")


def test_without_room_on_most_nodes_a_push_says_so_and_is_published_when_there_is(healthy, shrink, tmp_path):
    (tmp_path / "kernel").write_bytes(os.urandom(40 << 20))
    disks = [shrink(node) for node in healthy.nodes[1:]]
    done = healthy.nodes[0].pxectl("image", "push", "vast", tmp_path, check=False, timeout=120)
    assert done.returncode != 0 and "is not published" in done.stderr, done
    assert all(node.name in done.stderr for node in healthy.nodes[1:]), done
    subprocess.run(["mount", "-o", "remount,size=200m", disks[0]], check=True)
    wait_for("the image to be published", lambda: healthy.nodes[0].json("image", "show", "vast")["images"][0].get("current_digest"), every=0.5)
    healthy.nodes[0].pxectl("image", "remove", "vast", "--yes")
