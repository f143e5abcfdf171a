"""The storage under all nodes stalls, one node cannot store images, or disks are reverted to snapshots [P3] [P11]."""

import contextlib
import os
import shutil
import signal
import time
from pathlib import Path

import half_alive
import pytest
from conftest import GUEST
from half_alive import health
from matrix import jobs

from lab import PREFIX6, run, wait_for

pytestmark = pytest.mark.full


def release(*values):
    return pytest.param(*values, marks=pytest.mark.release)


def problems(node, kind):
    return " ".join(problem["text"] for problem in node.own_status()["problems"] if problem["kind"] == kind)


def add_system(site):
    site.workplace.pxectl("image", "add-loaders", "ipxe")
    jobs.add_kernel_profile(site, "system")
    site.workplace.pxectl("cluster", "set", "profile=system")


@contextlib.contextmanager
def stalled_storage(lab):
    """The body runs when no node has a quorum any more."""
    def is_known(node):
        status = node.own_status()
        return status["health"] == "no quorum" and all(row["state"] == "stalled" for row in status["nodes"])
    lab.wait_equal()
    with contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(half_alive.frozen_disk(node))
        wait_for("the stall to be known", lambda: all(map(is_known, lab.nodes)))
        yield
    lab.wait_healthy()
    lab.wait_equal()
    assert lab.nodes[0].status()["merge_conflicts"] == 0


@pytest.mark.parametrize("nodes, family", [release(1, "4"), release(2, "4"), (3, "4"), release(3, "6")])
def test_a_machine_with_a_lease_boots_while_all_disks_stall(nodes, family):
    with half_alive.cluster(nodes) as site:
        if family == "6":
            site.families, site.services = family, [f"{PREFIX6}5"]
            site.workplace.pxectl("subnet", "add", "lab6", f"{PREFIX6}/64")
            site.workplace.pxectl("cluster", "set", f"service={site.services[0]}", "--yes")  # drops the IPv4 one
        add_system(site)
        site.lab.wait_healthy()
        machines = [site.machine(), *([site.host("system")] if family == "4" else [])]  # the host has a reservation
        for machine in machines:
            jobs.boot_kernel(site, machine, "system")
        with stalled_storage(site.lab):
            wait_for("owners of the service addresses", lambda: all(map(site.lab.holders, site.services)))
            for machine in machines:
                jobs.boot_kernel(site, machine, "system")


@pytest.mark.vm
def test_firmware_with_a_lease_boots_while_all_disks_stall():
    with half_alive.cluster(3) as site:
        lab, node, mac = site.lab, site.workplace, "52:54:00:7f:02:01"
        node.pxectl("image", "add-loaders", "ipxe")
        node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img")
        node.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", "console=ttyS0 quiet")
        node.pxectl("subnet", "set", "lab", "--profile", "tiny")
        system = lab.client("system", mac)
        system.udhcpc()
        system.run("ip", "link", "set", "eth0", "down")
        machine = lab.machine("vm", mac, "bios")
        site.stack.callback(machine.stop)
        with stalled_storage(lab):
            machine.start()
            assert machine.wait()[0]["payload"] == "ok"


@pytest.mark.release
def test_an_idle_node_on_btrfs_writes_little_and_notices_a_stall():
    with half_alive.cluster(2, "btrfs") as site:
        sound, victim = site.lab.nodes
        data = victim.dir / "data"
        counters = Path("/sys/block", Path(run("findmnt", "-no", "SOURCE", data).stdout.strip()).name, "stat")

        def reads():
            return int(counters.read_text().split()[0])

        def written():
            return 512 * int(counters.read_text().split()[6])

        def is_reported():
            return f"{victim.name} is stalled" in " ".join(health(sound))
        (data / "other").mkdir()
        # Deeper trees cost more. Creating these 100 000 files takes minutes beside other lab tests.
        run("sh", "-c", "head -c 400M /dev/zero | split -a5 -b 4096; sync -f .", cwd=data / "other", timeout=900)
        site.lab.wait_healthy()
        time.sleep(20)  # for the writes that follow the setup
        run("sync", "-f", data)
        before = written()
        for _ in range(50):  # five minutes, which include one probe that writes
            last = reads()
            time.sleep(6)
            assert reads() > last, "the test of the disk did not reach the device"
        daily = (written() - before) * 24 * 12
        print(f"{daily // 10**6} MB a day")
        assert daily < 10**9

        with half_alive.frozen_disk(victim):
            wait_for("the report", is_reported)
        site.lab.wait_healthy()
        with half_alive.slow_syncs(victim):
            sound.pxectl("host", "add", "new", "--mac", "52:54:00:7e:ff:03", check=False)
            wait_for("the report", is_reported)
            time.sleep(15)
            assert is_reported()
        site.lab.wait_healthy()


def add_image_disk(site, node):
    """Moves the node's images to a file system of their own."""
    image, blobs = site.lab.dir / "blobs.img", node.dir / "data" / "blobs"
    node.kill(signal.SIGTERM)
    run("truncate", "-s", "1G", image)
    run("mkfs.ext4", "-q", "-J", "size=8", "-d", blobs, image)
    run("mount", "-o", "loop,noinit_itable", image, blobs)
    site.stack.callback(run, "umount", "--lazy", blobs)
    run("chown", "--reference", blobs / "incoming", blobs)
    node.start()
    site.lab.wait_healthy()
    return blobs


STORE_FAULTS = {"immutable": ("chattr +i incoming", "chattr -i incoming", "Operation not permitted"),
                "owner": ("chown root .", "chown --reference incoming .", "Permission denied"),
                "frozen": ("fsfreeze --freeze .", "fsfreeze --unfreeze .", "writes hang")}


@contextlib.contextmanager
def unwritable_store(site, node, name):
    make, repair, cause = STORE_FAULTS[name]
    blobs = add_image_disk(site, node)
    run("sh", "-c", make, cwd=blobs)
    try:
        yield f"node {node.name} cannot store images: {cause}"
    finally:
        run("sh", "-c", repair, cwd=blobs)


def wait_copied(lab):
    wait_for("all copies", lambda: all(row["images_held"] == row["images"] for row in lab.nodes[0].status()["nodes"]))
    lab.wait_healthy()


@pytest.fixture
def files(tmp_path):
    (tmp_path / "file").write_bytes(os.urandom(100_000))
    return tmp_path


@pytest.mark.parametrize("name", ["immutable", release("frozen")])
def test_an_image_is_published_without_a_node_that_cannot_store_it(name, files):
    with half_alive.cluster(3) as site:
        victim, machine = site.lab.nodes[2], site.machine()
        with unwritable_store(site, victim, name) as report:
            assert site.workplace.json("image", "push", "new", files)["no_room_names"] == [victim.name]
            wait_for("the report", lambda: report in " ".join(health(site.workplace)))
            add_system(site)
            machine.via = victim
            jobs.boot_kernel(site, machine, "system")
        wait_copied(site.lab)


@pytest.mark.parametrize("nodes", [release(1), 2])
def test_a_push_is_refused_if_no_majority_can_store_it(nodes, files):
    with half_alive.cluster(nodes) as site:
        with unwritable_store(site, site.lab.nodes[-1], "owner") as report:
            wait_for("the report", lambda: report in problems(site.workplace, "images"))
            for node in site.lab.nodes:
                assert node.pxectl("image", "push", "new", files, check=False).returncode == 9
        wait_copied(site.lab)
        assert site.workplace.json("image", "push", "new", files)["published"]


@pytest.mark.release
def test_a_push_ends_if_a_node_cannot_fetch_it(files):
    with half_alive.cluster(2) as site:
        victim = site.lab.nodes[1]
        with half_alive.dropping(site.lab, f"iifname {victim.port} tcp dport 80"):
            assert site.workplace.pxectl("image", "push", "new", files, check=False).returncode == 9
            assert f"node {victim.name} cannot copy images" in problems(site.workplace, "images")
        wait_copied(site.lab)


def revert(lab, good, meanwhile=lambda: None):
    """All other nodes lose the host db1. They start one by one, so that each hears of that before it meets another."""
    others = [node for node in lab.nodes if node is not good]
    for node in others:
        node.kill(signal.SIGTERM)
        run("cp", "-a", node.dir / "data" / "state.mdb", node.dir / "snapshot")
        node.start()
        lab.wait_healthy()
    good.pxectl("host", "add", "db1", "--mac", "52:54:00:aa:00:01")
    applied = good.own_status()["applied"]
    wait_for("all nodes to report the change", lambda: all(row["applied"] >= applied for row in good.own_status()["nodes"]))
    meanwhile()
    for node in others:
        node.kill()
        shutil.rmtree(node.dir / "data" / "state.mdb")
        run("cp", "-a", node.dir / "snapshot", node.dir / "data" / "state.mdb")
    wait_for("the leader to step down", lambda: not good.own_status()["leader"])
    for node in others:
        node.start()
        node.wait_logged("disk was rolled back")


def recover(lab, good):
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
    good.pxectl("cluster", "recover", "--yes")
    good.start()
    good.pxectl("health", "--wait")
    good.pxectl("host", "set", "db1", "--locked", "yes")


def test_the_reverted_node_of_a_pair_catches_up():
    with half_alive.cluster(2) as site:
        good, reverted = site.lab.nodes
        revert(site.lab, good)
        site.lab.wait_healthy()
        reverted.pxectl("host", "set", "db1", "--locked", "yes")
        site.lab.wait_equal()


@pytest.mark.release
def test_a_reverted_node_does_not_elect_its_removed_partner():
    """The partner still runs, but knows none of the leases since its removal [P1]."""
    with half_alive.cluster(2) as site:
        removed, reverted = site.lab.nodes
        revert(site.lab, removed, lambda: reverted.pxectl("node", "remove", removed.name, "--yes"))
        done = reverted.pxectl("--node", reverted.name, "--timeout", "8s", "health", "--wait", check=False)
        assert done.returncode == 1 and f"run on {removed.name}: pxectl cluster recover" in done.stdout
        recover(site.lab, removed)


def test_a_reverted_majority_elects_the_node_that_has_everything():
    with half_alive.cluster(3) as site:
        lab = site.lab
        revert(lab, lab.nodes[1])
        lab.wait_healthy()
        lab.nodes[0].pxectl("host", "set", "db1", "--locked", "yes")
        lab.wait_equal()
