"""The cloud-init seed of a disk image acts only in the system that it was written for."""

import json
import re
import sys
from pathlib import Path

import pytest
import yaml
from conftest import ROOT
from disk_images import load_seed, make_image, outcome, push_placeholder_agent, start_agent
from ssh_keys import KEY
from unpacked import unpacked

from lab import run, wait_for

pytestmark = pytest.mark.full

BOOT_S = 1200
HOOK = "#cloud-boothook\n#!/bin/sh\necho {}\n"
MIME = 'Content-Type: multipart/mixed; boundary="own"\nMIME-Version: 1.0\n\n--own\nContent-Type: text/cloud-boothook\n\n' + HOOK + "\n--own--\n"
USER_DATA = """#cloud-config
bootcmd: [echo RAN-bootcmd >/dev/ttyS0]
runcmd: [echo RAN-runcmd >/dev/ttyS0]
"""


@pytest.fixture(scope="module")
def node(lab):
    push_placeholder_agent(lab.nodes[0], lab.dir / "agent")
    return lab.nodes[0]


def cloud_init(*words):
    modules = unpacked("cloud-init") / "usr/lib/python3/dist-packages"
    return json.loads(run("unshare", "--net", "env", f"PYTHONPATH={modules}", sys.executable, "-B", Path(__file__).parent / "support/cloud_init.py",
                          *words).stdout)


def seed_of(node, client, image, *options):
    node.pxectl("profile", "add", client.name, "--disk-image", image, "--var", f"ssh_key={KEY}", *options, timeout=BOOT_S)
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", "local")
    node.pxectl("boot", "once", client.name, client.name)
    assert client.udhcpc()
    return load_seed(client, node, client.mac)


@pytest.mark.parametrize("form, word", [("{{{{! nothing }}}}", None), (HOOK, "plain"), (HOOK, "Grüße ✓"), (MIME, "nested")],
                         ids=["empty", "ASCII", "UTF-8", "MIME"])
def test_cloud_init_finds_the_hook_before_the_profiles_own_vendor_data(node, client, tmp_path, form, word):
    (tmp_path / "own").write_text(form.format(word))
    seed = seed_of(node, client, make_image(tmp_path / "image.raw"), "--template", f"vendor-data={tmp_path}/own")
    own = [f"#!/bin/sh\necho {word}\n"] if word else []
    assert cloud_init("hooks", seed)["hooks"] == [(ROOT / "node/boot/installed/move-seed.sh").read_text(), *own]


@pytest.mark.parametrize("recipe", ["ubuntu", "ubuntu-desktop", "ubuntu-netboot"])
def test_ubuntus_live_systems_ignore_the_partition(recipe):
    arguments = yaml.safe_load((ROOT / "deploy/systems" / recipe / "recipe.yaml").read_text())["args"]
    assert cloud_init("arguments", arguments) == {"datasource": {"NoCloud": {"fs_label": None}}}


def partition_offsets(disk):
    return [each["start"] * 512 for each in json.loads(run("sfdisk", "--json", disk).stdout)["partitiontable"]["partitions"]]


def has_seed(disk):
    return "CIDATA" in run("blkid", "-p", "-O", max(partition_offsets(disk)), disk, check=False).stdout


def rescue_system(image, directory):
    """QEMU's arguments for another Debian with cloud-init, on a disk of its own."""
    disk = directory / "rescue"
    run("qemu-img", "convert", "-O", "raw", image, disk)
    root = f"{disk}?offset={partition_offsets(disk)[0]}"
    run("tune2fs", "-L", "rescue", root)
    run("debugfs", "-R", f"rdump /boot {directory}", root)
    return ["-drive", f"file={disk},format=raw,cache=unsafe,if=virtio", "-kernel", *directory.glob("boot/vmlinuz-*"),
            "-initrd", *directory.glob("boot/initrd.img-*"),
            "-append", "root=LABEL=rescue rw fstab=no console=ttyS0 norandmaps mitigations=off no_timer_check modprobe.blacklist=kvm_amd "
                       "systemd.mask=systemd-remount-fs.service systemd.mask=serial-getty@ttyS0.service"]


def boot(client, disk, end, qemu=()):
    """Returns the parts of the seed that have run, and the console."""
    machine = client.lab.machine(client.name, client.mac, "bios", memory=768, disk=disk, qemu=qemu)
    machine.start()
    try:
        wait_for(end, lambda: re.search(end, machine.console()), BOOT_S, every=1)
    finally:
        machine.stop()
        print(machine.console()[-8000:])
    return set(re.findall(r"RAN-(\w+)", machine.console())), machine.console()


@pytest.mark.vm
@pytest.mark.needs("cloud image")
def test_only_the_installed_system_obeys_the_seed_and_it_removes_the_label(node, client, tmp_path):
    image, disk = run(ROOT / "tests/cloud-image", timeout=3600).stdout.strip(), tmp_path / "disk"
    (tmp_path / "user-data").write_text(USER_DATA)
    seed = seed_of(node, client, image, "--template", f"user-data={tmp_path}/user-data",
                   "--var", "first_boot=echo RAN-first_boot >/dev/ttyS0; reboot")
    run("truncate", "-s", "1200M", disk)
    code, output = outcome(start_agent(client, seed, disk), timeout=BOOT_S)
    assert code == 0, output
    node.lab.sw("ip", "link", "set", client.name, "down")

    ran, console = boot(client, disk, r"Reached target.*Cloud-init target", rescue_system(image, tmp_path))
    assert not ran and "No 'final' modules" in console and "pxecluster-f" not in console and has_seed(disk)
    assert boot(client, disk, "Restarting system")[0] == {"bootcmd", "runcmd", "first_boot"}
    assert not has_seed(disk)
    ran, console = boot(client, disk, r"Cloud-init .* finished at")
    assert ran == {"bootcmd"} and node.json("host", "show", client.name)["ip"] in console
