"""`health`, `status` and `doctor` report what keeps machines from booting; `health --wait` does not wait for it."""

import json
import os
import signal

import pytest
from conftest import finish, make_lab
from lab import remove, run, wait_for
from rawclient import RawClient
from test_nodes import join_options


@pytest.fixture
def lab():
    """A cluster of one node for each test, with a pool and nothing to boot, and a spare machine."""
    name = f"pxh{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        lab.spare = lab.nodes.pop()
        lab.form()
        lab.nodes[0].pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "1h")
        lab.nodes[0].pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        lab.numbers = iter(range(1, 200))
        expect_healthy(lab.nodes[0])
        yield lab
        finish(lab)
    finally:
        remove(name)


def expect_healthy(node):
    wait_for("health", lambda: node.pxectl("health", check=False).stdout == "healthy\n")
    status = node.json("status")
    assert status["health"] == "healthy" and not status.get("problems"), status


def expect_problem(node, kind, *words):
    """Every command names the problem with these words, and `health --wait` succeeds all the same."""
    def names_it(text, prefix=""):
        return any(line.startswith(prefix) and all(word in line for word in words) for line in text.splitlines())

    node.pxectl("health", "--wait")
    wait_for(f"health to say {words}", lambda: names_it(node.pxectl("health", check=False).stdout))
    assert node.pxectl("health", check=False).returncode == 1
    assert names_it(node.pxectl("status").stdout, "!")
    status = node.json("status")
    assert status["health"] == "degraded" and kind in [problem["kind"] for problem in status["problems"]], status
    doctor = node.pxectl("doctor", check=False)
    assert doctor.returncode == 1 and names_it(doctor.stdout, "bad"), doctor.stdout
    waited = json.loads(node.pxectl("-o", "json", "health", "--wait").stdout)
    assert waited["ready"] and not waited["healthy"] and names_it("\n".join(waited["reasons"])), waited


def add_profile(node, files):
    node.pxectl("image", "push", "tiny", files)
    node.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img")


def test_boot_loaders_are_missed_once_something_is_to_boot(lab, files):
    node = lab.nodes[0]
    add_profile(node, files)
    expect_healthy(node)
    node.pxectl("subnet", "set", "lab", "--profile", "tiny")
    expect_problem(node, "boot", "subnet lab", "no boot loader", "pxectl image add-loaders ipxe")
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    expect_healthy(node)


def test_a_new_version_without_the_kernel(lab, files):
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    add_profile(node, files)
    node.pxectl("host", "add", "n1", "--mac", "52:54:00:6e:00:01", "--profile", "tiny")
    expect_healthy(node)
    (files / "vmlinuz").rename(files / "linux")
    node.pxectl("--yes", "image", "push", "tiny", files)
    expect_problem(node, "boot", "host n1", "image tiny has no file vmlinuz", "pxectl profile set")
    node.pxectl("profile", "set", "tiny", "--kernel", "linux")
    expect_healthy(node)


@pytest.mark.full
def test_a_one_shot_boot_of_a_broken_profile(lab, files):
    node = lab.nodes[0]
    add_profile(node, files)
    node.pxectl("host", "add", "n1", "--mac", "52:54:00:6e:00:01")
    node.pxectl("boot", "once", "n1", "tiny")
    expect_problem(node, "boot", "the next boot of host n1")
    node.pxectl("boot", "cancel", "n1")
    expect_healthy(node)


@pytest.mark.full
def test_a_full_pool_is_a_problem_unless_another_has_room(lab, client):
    node = lab.nodes[0]
    node.pxectl("pool", "set", "lab", "--range", "10.77.0.100-10.77.0.100")
    assert client.udhcpc()["ip"] == "10.77.0.100"
    expect_problem(node, "pool", "pool lab", "full", "pxectl pool add")
    node.pxectl("pool", "add", "more", "--subnet", "lab", "--range", "10.77.0.110-10.77.0.119")
    expect_healthy(node)


@pytest.mark.full
def test_a_full_disk(lab, client):
    node = lab.nodes[0]
    data, kept = node.dir / "data", node.dir / "data.kept"
    node.kill(signal.SIGTERM)
    data.rename(kept)
    data.mkdir()
    run("mount", "-t", "tmpfs", "-o", "size=1g", "health", data)
    try:
        run("cp", "-a", f"{kept}/.", data)
        node.start()
        expect_healthy(node)
        disk = os.statvfs(data)
        run("mount", "-o", f"remount,size={(disk.f_blocks - disk.f_bfree) * disk.f_frsize}", data)
        expect_problem(node, "disks", "the disk is full on 1 of 1 voters", "free space")
        assert client.udhcpc(), "the space that the database has reserved still takes leases"
        run("mount", "-o", "remount,size=1g", data)
        expect_healthy(node)
    finally:
        node.kill()
        run("umount", "--lazy", data)


@pytest.mark.full
def test_a_restored_cluster_that_refuses_new_machines_and_lacks_its_images(lab, client, files, tmp_path):
    old, node = lab.nodes[0], lab.spare
    old.pxectl("image", "add-loaders", "ipxe", timeout=120)
    add_profile(old, files)
    old.pxectl("cluster", "set", "profile=tiny")
    old.pxectl("backup", "create", tmp_path / "lab.pxb")
    old.kill()
    node.pxectl("backup", "restore", tmp_path / "lab.pxb", "--node-name", node.name, *join_options(node), timeout=120)
    lab.nodes[:] = [node]
    node.start()
    expect_problem(node, "recovery", "new machines wait", "pxectl cluster known")
    raw = RawClient(client)
    try:
        assert lab.unanswered(lambda: raw.discover(tries=3))
        node.pxectl("cluster", "known", "--yes")
        assert raw.lease()["type"] == "ack"
    finally:
        raw.close()
    expect_problem(node, "boot", "no node has the files of image ipxe")
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    expect_problem(node, "boot", "no node has the files of image tiny")
    node.pxectl("image", "push", "tiny", files)
    expect_healthy(node)


@pytest.mark.full
def test_a_node_that_stays_at_a_limit_fails_the_health_at_other_nodes(lab, client):
    busy, idle = lab.nodes[0], lab.spare
    lab.nodes.append(idle)
    lab.join(idle)
    busy.pxectl("cluster", "set", "unknown-per-s=1", "firewall-check=no")
    idle.exec("nft", "table netdev test { chain in { type filter hook ingress device eth0 priority 0; udp dport 67 drop; }; }")
    raw = RawClient(client)

    def reasons():
        raw.each([{"mac": f"02:{os.urandom(5).hex(':')}"} for _ in range(10)], tries=2, wait=0.2)
        return [problem["text"] for problem in idle.own_status()["problems"] if problem["kind"] == "limit"]
    assert wait_for("the problem", reasons)[0].startswith(f"{busy.name} stays at its limit of new unknown DHCP clients per second")
    raw.close()
    assert idle.pxectl("--node", idle.name, "health", check=False).returncode == 1
