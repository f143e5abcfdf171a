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


def cloud_init(*words, setup=":"):
    modules = unpacked("cloud-init") / "usr/lib/python3/dist-packages"
    return json.loads(run("unshare", "--net", "--mount", "sh", "-ec", f'{setup}; exec "$@"', "sh", "env", f"PYTHONPATH={modules}",
                          sys.executable, "-B", Path(__file__).parent / "support/cloud_init.py", *words).stdout)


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


# A system that runs from memory and sees none of this host's disks. Its blkid finds a seed, or fails as it does once the label is gone.
IN_MEMORY = ("for top in /run /var/lib; do mount -t tmpfs tmpfs $top; done; mkdir /run/bin /var/lib/cloud; PATH=/run/bin:$PATH; "
             "echo '{blkid}' >/run/bin/blkid; echo >/run/bin/lsblk; chmod +x /run/bin/*")


@pytest.mark.parametrize("name, form", [
    ("vendor-data", HOOK), ("user-data", HOOK), ("user-data", MIME),
    ("user-data", "#part-handler\nimport os\nos.system('echo {}')\n"),
    ("user-data", "#cloud-config\nvendor_data:\n  enabled: false\nruncmd: ['echo {}']\n")], ids=["vendor", "user", "MIME", "handler", "disabled"])
def test_the_operators_own_code_runs_only_in_the_installed_system(node, client, tmp_path, name, form):
    ran = tmp_path / "ran"
    (tmp_path / "own").write_text(form.format(f">{ran}"))
    seed = seed_of(node, client, make_image(tmp_path / "image.raw"), "--template", f"{name}={tmp_path}/own")
    assert "write_system_files" not in (seed / "vendor-data").read_text(), "that script would change this host"
    other = cloud_init("consume", seed, setup=IN_MEMORY.format(blkid="echo seed"))
    assert other == {"runcmd": None, "cloud_final_modules": []} and not ran.exists()
    installed = cloud_init("consume", seed, setup=IN_MEMORY.format(blkid="false"))
    assert installed["cloud_final_modules"] != [] and (ran.exists() or installed["runcmd"] == [f"echo >{ran}"])


@pytest.mark.parametrize("recipe", ["ubuntu", "ubuntu-desktop", "ubuntu-netboot", "arch"])
def test_live_systems_with_cloud_init_ignore_the_partition(recipe):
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
@pytest.mark.parametrize("can_mount", [True, pytest.param(False, marks=pytest.mark.release)], ids=["files", "partition"])
def test_only_the_installed_system_obeys_the_seed(node, client, tmp_path, can_mount):
    image, disk = run(ROOT / "tests/cloud-image", timeout=3600).stdout.strip(), tmp_path / "disk"
    (tmp_path / "user-data").write_text(USER_DATA)
    seed = seed_of(node, client, image, "--template", f"user-data={tmp_path}/user-data",
                   "--var", "first_boot=echo RAN-first_boot >/dev/ttyS0; reboot")
    run("truncate", "-s", "2G", disk)
    before = [] if can_mount else ["setpriv", "--bounding-set=-sys_admin"]
    code, output = outcome(start_agent(client, seed, disk, *before), timeout=BOOT_S)
    assert code == 0 and has_seed(disk) != can_mount, output
    node.lab.sw("ip", "link", "set", client.name, "down")

    # systemd may omit its status lines while cloud-init uses the console.
    end = "Reached target.*Multi-User System" if can_mount else "Completed .* boot stage final"
    ran, console = boot(client, disk, end, rescue_system(image, tmp_path))
    assert not ran and "pxecluster-f" not in console
    if can_mount:
        assert "Cloud-init v." not in console, "without a seed, cloud-init does not even start"
    else:
        assert "No 'final' modules" in console and has_seed(disk)
    assert boot(client, disk, "Restarting system")[0] == {"bootcmd", "runcmd", "first_boot"}
    assert not has_seed(disk)
    ran, console = boot(client, disk, r"Cloud-init .* finished at")
    assert ran == {"bootcmd"} and node.json("host", "show", client.name)["ip"] in console


# The system sees only its own disk. This host's kernel may lack FAT, so the seed is ext2, and mount is not given the type.
IN_SYSTEM = r"""
disk=$(losetup -P --show -f disk); trap 'losetup -d $disk' EXIT; partx -u $disk
add_devices() { for name in "" p1 p2; do mknod $1$disk$name b $(tr : ' ' </sys/class/block/${disk#/dev/}$name/dev); done; }
mount -t tmpfs tmpfs /dev; add_devices ""; mount ${disk}p1 root; cd root
mkdir -p dev proc run sys usr own var/lib/cloud/instances/one; ln -sfT instances/one var/lib/cloud/instance; ln -sf usr/bin usr/lib usr/lib64 .
mknod /dev/null c 1 3; mount --bind /dev dev; mount -t proc proc proc; mount -r --bind /sys sys; mount -r --bind /usr usr
echo 'exec /usr/bin/mount -r "$4" "$5"' >own/mount; echo 'echo "$2"' >own/systemctl; echo >own/sync; chmod +x own/*
chroot . env PATH=/own:/usr/sbin:/usr/bin sh -c "$1"
"""


def test_the_script_moves_a_seed_by_hand_and_drops_one_that_an_image_has_inherited(tmp_path):
    disk, seed = tmp_path / "disk", "/var/lib/cloud/seed/nocloud"

    def write_seed(name):
        (tmp_path / "seed/meta-data").write_text(f"instance-id: {name}\n")
        run("mkfs.ext2", "-qF", "-L", "CIDATA", "-d", tmp_path / "seed", "-E", f"offset={partition_offsets(disk)[1]}", disk, "4M")

    def in_system(command):
        return run("unshare", "--mount", "--net", "sh", "-ec", IN_SYSTEM, "sh", command, cwd=tmp_path).stdout
    script = (ROOT / "node/boot/installed/move-seed.sh").read_text()
    run("mkdir", tmp_path / "root", tmp_path / "seed")
    run("truncate", "-s", "16M", disk)
    run("sfdisk", "-q", "--no-tell-kernel", disk, input="label: gpt\n,8M\n,4M\n")
    run("mkfs.ext4", "-qF", "-E", f"offset={partition_offsets(disk)[0]}", disk, "8M")
    in_system("mkdir -p etc/cloud/cloud.cfg.d etc/selinux; touch etc/selinux/config")
    for _ in ("the first time", "after a power failure that left the label"):
        write_seed("one")
        assert "reboot" not in in_system(script) and not has_seed(disk)
    assert in_system(f"cat {seed}/meta-data; stat -Lc %a {seed}") == "instance-id: one\n700\n"
    assert in_system("cd /etc/cloud; cat cloud.cfg.d/*; clean.d/*; find . -type f") == "datasource_list: [NoCloud]\n"
    write_seed("two")
    assert in_system(script) == "reboot\n" and has_seed(disk)
    in_system(f"mkdir {seed}")
    assert in_system(script) == "" and has_seed(disk), "the image's own seed stays"
