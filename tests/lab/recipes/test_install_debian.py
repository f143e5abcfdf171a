"""Debian's real installer, started by the commands of deploy/docs/install-machine.md. It runs until it needs a mirror."""

import hashlib
import os
import shutil

import pytest
from conftest import ROOT
from debian_mirror import ADDRESS
from installer_root import NETBOOT, RELEASE

from lab import run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]
HASH = "$6$salt$" + "Xy0/z." * 14 + "a1"


@pytest.fixture(scope="module")
def key(lab):
    """The private key of root. The profile `install` is there."""
    node, path = lab.nodes[0], lab.dir / "key"
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "Kim's laptop", "-f", path)
    node.pxectl("cluster", "set", "syslog=yes")  # no name server, which the installer would ask for
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", f"debian-{RELEASE}", NETBOOT, timeout=600)
    node.pxectl("profile", "add-os", f"debian-{RELEASE}", "install", "--var", f"mirror={ADDRESS}", "--var", "security_mirror=no",
                "--args", "norandmaps mitigations=off",  # for the speed of the emulation
                "--var", "tasks=ssh-server", "--var", f"ssh_key={path.with_suffix('.pub').read_text().strip()}")
    return path


@pytest.fixture
def new_machine(healthy, key, tmp_path):
    """Makes a host, and a machine with disks of these sizes. Each disk starts with data."""
    machines = []

    def make(firmware, *sizes):
        number = next(healthy.numbers)
        disks = [tmp_path / f"disk{i}" for i in range(len(sizes))]
        for disk, size in zip(disks, sizes):
            disk.write_bytes(b"data" * 1024)
            os.truncate(disk, size)
        machine = healthy.machine(f"n{number:02}", f"52:54:00:73:00:{number:02x}", firmware, memory=1024, screen=True,
                                  disk=disks[-1], other_disks=disks[:-1])
        healthy.nodes[0].pxectl("host", "add", machine.name, "--mac", machine.mac, "--ip", "auto", "--profile", "local")
        machines.append(machine)
        return machine
    yield make
    for machine in machines:
        machine.stop()
    shutil.rmtree(tmp_path)


def install(lab, machine, timeout, profile="install"):
    """The one-time boot when it has ended."""
    def ended():
        once = lab.nodes[1].json("boot", "show", machine.name)
        return once if once["state"] in ("ONCE_DONE", "ONCE_FAILED") else None
    lab.nodes[0].pxectl("boot", "once", machine.name, profile)
    machine.start()
    return wait_for(f"the installation of {machine.name} to end", ended, timeout=timeout, every=2)


def digests(*disks):
    return [hashlib.sha256(disk.read_bytes()).digest() for disk in disks]


def test_the_installer_reports_a_mirror_that_it_cannot_reach(healthy, new_machine):
    machine = new_machine("uefi", 16 << 20)
    before = digests(machine.disk)
    once = install(healthy, machine, 900)
    assert once["state"] == "ONCE_FAILED" and "dialog in step choose-mirror: Bad archive mirror: An error has been detected" in once["text"], once
    assert digests(machine.disk) == before
    assert "netcfg" in healthy.nodes[2].pxectl("boot", "log", machine.name).stdout  # the installer's own lines
    stages = {step.get("stage") for step in healthy.nodes[1].json("boot", "history", machine.name)["boots"][0]["steps"]}
    assert {"STAGE_SCRIPT", "STAGE_KERNEL", "STAGE_INITRD", "STAGE_TEMPLATE"} <= stages


def test_the_installer_takes_a_secret_from_the_seed_and_reports_with_the_ticket(healthy, new_machine, tmp_path):
    node, machine = healthy.nodes[0], new_machine("bios", 16 << 20)
    answers = tmp_path / "preseed.cfg"  # the recipe's, and a digest of the stored password as the mirror's directory, which is logged
    answers.write_text((ROOT / "deploy/systems/debian/preseed.cfg").read_text() +
                       "d-i preseed/early_command string debconf-set mirror/http/directory "
                       "/$(debconf-get passwd/root-password-crypted | sha256sum | cut -c1-64)\n")
    node.pxectl("secret", "set", "root_password_hash", "-", input=HASH)
    node.pxectl("profile", "add-os", f"debian-{RELEASE}", "sealed", "--secret", "root_password_hash", "--answers", answers,
                "--var", f"mirror={ADDRESS}", "--args", "console=ttyS0 norandmaps mitigations=off no_timer_check")
    once = install(healthy, machine, 1800, "sealed")
    assert once["state"] == "ONCE_FAILED" and "dialog in step choose-mirror: Bad archive mirror" in once["text"], once
    log = healthy.nodes[2].pxectl("boot", "log", machine.name).stdout
    assert hashlib.sha256(f"{HASH}\n".encode()).hexdigest() in log and HASH not in log
