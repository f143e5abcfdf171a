"""Machines that are not what they were: a disk from before, another address, a copy of another node's disk."""

import shutil
import signal

import pytest

from lab import PREFIX, wait_for

pytestmark = pytest.mark.full


def lease(lab):
    number = next(lab.numbers)
    return lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}").udhcpc()


def test_a_node_with_an_older_disk_gets_the_rest_from_the_others(lab, healthy, tmp_path):
    node = next(n for n in lab.nodes if n is not lab.leader())
    node.kill(signal.SIGTERM)
    shutil.copytree(node.dir / "data", tmp_path / "data")
    node.start()
    lab.wait_serving()
    before = [lease(lab) for _ in range(3)]
    lab.wait_equal()
    node.kill()
    shutil.rmtree(node.dir / "data")
    shutil.copytree(tmp_path / "data", node.dir / "data")
    node.start()
    node.wait_logged("disk was rolled back")
    node.wait_logged("has all changes again")
    lab.wait_serving()
    lab.wait_equal()
    assert len(before) == 3


def move(node, ip):
    """The machine has another address, and its node.yaml says so."""
    conf = node.conf / "node.yaml"
    conf.write_text(conf.read_text().replace(node.ip, ip))
    node.exec("ip", "addr", "flush", "dev", "eth0")
    node.exec("ip", "addr", "add", f"{ip}/24", "dev", "eth0")
    node.ip = ip


def test_a_node_that_was_moved_serves_when_the_others_know_where_it_is(lab, healthy):
    first, node = lab.nodes[0], lab.nodes[2]
    refused = first.pxectl("node", "set", node.name, "--address", f"{PREFIX}.33", check=False)
    assert refused.returncode == 7 and "still answers at its current address" in refused.stderr
    old = node.ip
    for ip in (f"{PREFIX}.33", old):
        node.kill(signal.SIGTERM)
        move(node, ip)
        node.start()
        node.wait_logged(f"this node is at {ip}:7440")
        wait_for("the others to miss it", lambda: "down" in first.pxectl("status", check=False).stdout)
        first.pxectl("node", "set", node.name, "--address", ip)
        lab.wait_serving()
        lab.wait_equal()
        lease(lab)
