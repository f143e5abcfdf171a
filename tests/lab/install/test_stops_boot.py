"""OVMF is restarted after each kind of stop, and the agent does not write to its disk again (P10).

A whole boot of the agent is slow, so only the first test has one, which also shows that an armed machine of this site is erased. In the
others, curl loads the first try and gets its permit, as if the machine had then lost its power."""

import hashlib
import os
import signal

import pytest
from conftest import finish, make_lab
from disk_images import add_agent, get, make_image, script
from test_backup import restore_options

from lab import remove, run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.vm]

BOOT_S = 1200
WRITE_BYTES_PER_S = 16384  # The agent cannot finish before the test stops it.
USUAL = "This is the usual profile"


def make_uefi_image(path):
    """The agent writes no image whose EFI system partition lacks a boot loader."""
    esp = ("-i", f"{make_image(path)}@@1M")
    run("mformat", *esp, "-T", "8192", "-h", "2", "-s", "32", "::")
    run("mmd", *esp, "::EFI", "::EFI/BOOT")
    run("mcopy", *esp, __file__, "::EFI/BOOT/BOOTX64.EFI")
    return path


@pytest.fixture(scope="module")
def lab():
    """One node, because a restore replaces the cluster."""
    name = f"pxv{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        lab.numbers, node = iter(range(1, 200)), lab.nodes[0]
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        (lab.dir / "usual.ipxe").write_text(f"#!ipxe\necho {USUAL}\nexit 1\n")
        node.pxectl("profile", "add", "usual", "--script", lab.dir / "usual.ipxe")
        node.pxectl("cluster", "set", "profile=usual")
        node.pxectl("image", "add-loaders", "ipxe")
        add_agent(node, timeout=BOOT_S)
        node.pxectl("profile", "add", "write", "--disk-image", make_uefi_image(lab.dir / "image.raw"), "--args", "console=ttyS0")
        yield lab
        finish(lab)
    finally:
        remove(name)


class Server:
    """A host, its virtual machine, and a client that makes requests in its name."""

    def __init__(self, lab, client):
        number = next(lab.numbers)
        self.node, self.client, self.disk = lab.nodes[0], client, lab.dir / f"disk{number}"
        self.name, self.mac = f"m{number}", f"52:54:00:7a:76:{number:02x}"
        self.disk.write_bytes(b"the data of the old system\n".ljust(512, b".") * 131072)
        self.machine = lab.machine(self.name, self.mac, "uefi", qemu=[
            "-drive", f"file={self.disk},format=raw,cache=unsafe,if=none,id=disk,throttling.bps-write={WRITE_BYTES_PER_S}",
            "-device", "virtio-blk-pci,drive=disk"])
        self.node.pxectl("host", "add", self.name, "--mac", self.mac)

    def once(self):
        return self.node.json("boot", "show", self.name)

    def digest(self):
        return hashlib.sha256(self.disk.read_bytes()).digest()

    def arm(self, *options):
        self.node.pxectl("--yes", "boot", "once", self.name, *options, "write")
        wait_for("the arming", lambda: "PHASE_ARMED" in self.node.pxectl("-o", "json", "boot", "show", self.name, check=False).stdout)

    def report(self, query):
        return get(self.client, self.node, f"phone-home/{self.mac}?{query}")

    def load(self):
        assert "@seed/" in script(self.client, self.node, self.mac)

    def begin_to_erase(self):
        self.load()
        assert self.report("status=permit&boot_id=first&disk=vda") == "granted\n"
        assert self.once()["tries_max"] > 1

    def restart_leaves_the_disk(self):
        self.machine.stop()
        before, console = self.digest(), self.machine.console
        self.machine.start()
        wait_for("the usual profile or the agent", lambda: USUAL in console() or "pxe-agent" in console(), BOOT_S)
        self.machine.stop()
        assert USUAL in console(), console()[-3000:]
        assert self.digest() == before


@pytest.fixture
def server(lab, client):
    assert client.udhcpc()
    made = Server(lab, client)
    yield made
    made.machine.stop()
    made.disk.unlink()


def test_after_a_cancelled_rollout(server):
    old = server.digest()
    server.arm("--detach")
    server.machine.start()
    wait_for("the agent's first write", lambda: server.digest() != old or "pxe-agent: stopped" in server.machine.console(), BOOT_S, every=1)
    assert server.once()["phase"] == "PHASE_ERASING", server.machine.console()[-3000:]
    assert server.node.cancel("rollout", server.once()["rollout"])["code"] == 1
    server.restart_leaves_the_disk()


def test_after_boot_cancel(server):
    server.arm()
    server.begin_to_erase()
    assert server.node.cancel("boot", server.name)["code"] == 1
    server.restart_leaves_the_disk()


def test_after_a_lock_that_was_lifted_again(server):
    server.arm()
    server.begin_to_erase()
    for locked in ("yes", "no"):
        server.node.pxectl("host", "set", server.name, "--locked", locked)
    server.restart_leaves_the_disk()


def test_after_a_failed_rollout(server, lab, client):
    other = Server(lab, client)
    server.arm(other.name, "--detach", "--max-failures", "1")
    server.begin_to_erase()
    other.load()
    assert other.report("status=failed") == "ok\n"
    wait_for("the rollout to stop", lambda: "ROLLOUT_PAUSED" in str(server.node.json("rollout", "show", server.once()["rollout"])))
    server.restart_leaves_the_disk()


def test_after_the_host_was_removed_and_added_again(server):
    server.arm()
    server.begin_to_erase()
    server.node.pxectl("host", "remove", server.name, "--yes")
    server.node.pxectl("host", "add", server.name, "--mac", server.mac)
    server.restart_leaves_the_disk()


def test_after_the_time_limit(server):
    server.node.pxectl("profile", "set", "write", "--time-limit", "5s")
    server.arm()
    server.load()
    wait_for("the time limit", lambda: server.once()["stop"] == "ONCE_STOP_TIME_LIMIT")
    server.node.pxectl("profile", "set", "write", "--time-limit", "2h")
    server.restart_leaves_the_disk()


def test_after_the_restore_of_a_backup_in_which_the_host_is_armed(server, lab):
    node, backup = server.node, f"{lab.dir}/backup/"
    node.pxectl("host", "set", server.name, "--ip", "10.77.0.50")  # A restored cluster leases pool addresses only after a while.
    server.arm()
    node.pxectl("backup", "create", backup, "--images")
    server.begin_to_erase()
    node.kill(signal.SIGTERM)
    node.wipe()
    node.pxectl("backup", "restore", backup, "--node-name", node.name, *restore_options(node))
    node.start()
    lab.wait_serving()
    server.restart_leaves_the_disk()
