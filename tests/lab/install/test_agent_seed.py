"""The agent stores the seed among the files of the system that it has written, or else says why the partition CIDATA stays.
The file systems are real, and cloud-init reads the result. test_seed_partition.py boots such a disk."""

import json
import os
import re

import pytest
from disk_images import MIB, outcome, push_placeholder_agent, start_agent
from test_seed_partition import cloud_init, has_seed, partition_offsets, seed_of
from volumes import lvm, put

from lab import run

pytestmark = [pytest.mark.full, pytest.mark.sanitized]
LAB_NODES = 1

MEBIBYTES = {"ext4": 8, "xfs": 300, "btrfs": 120}
SYSTEM = ("mkdir -p etc/cloud/cloud.cfg.d usr/bin var/lib; touch usr/bin/cloud-init; ln -s ../usr/lib/os-release etc; "
          "printf '%s\\n' 'datasource_list: [NoCloud, Ec2, None]' 'system_info:' ' paths:' '  cloud_dir: /var/lib/cloud/' >etc/cloud/cloud.cfg; "
          "echo 'LABEL=root / auto errors=remount-ro' >etc/fstab")
SEED = "var/lib/cloud/instances/pxecluster-seed"
LABELS = {"var/lib": "system_u:object_r:var_lib_t:s0", "etc/cloud/cloud.cfg.d": "system_u:object_r:etc_t:s0"}


@pytest.fixture(scope="module")
def node(lab):
    push_placeholder_agent(lab.nodes[0], lab.dir / "agent")
    return lab.nodes[0]


class Machine:
    def __init__(self, node, client, directory):
        self.node, self.client, self.directory = node, client, directory
        self.image, self.disk, self.top = directory / "image.raw", directory / "disk", directory / "top"
        self.result = None
        self.top.mkdir()

    def shell(self, script):
        return run("unshare", "--mount", "sh", "-ec", script, cwd=self.directory).stdout

    def filesystem(self, steps=SYSTEM, kind="ext4", label="root"):
        self.shell(f"truncate -s {MEBIBYTES[kind]}M {label}; mkfs.{kind} -q -L {label} {label}; mount {label} top; (cd top; {steps}); umount top")
        return self.directory / label

    def make_image(self, *partitions):
        sizes = [each.stat().st_size for each in partitions]
        run("truncate", "-s", sum(sizes) + 2 * MIB, self.image)
        run("sfdisk", "-q", "--no-tell-kernel", self.image, input="label: gpt\n" + "".join(f",{size // 512}\n" for size in sizes))
        for each, offset in zip(partitions, partition_offsets(self.image)):
            run("dd", f"if={each}", f"of={self.image}", "bs=1M", f"seek={offset // MIB}", "conv=notrunc,sparse")
        put(self.image, 0, b"\xeb\xfe")
        return self.image

    def install(self, *partitions):
        """Returns the reason for which the partition stays, or None."""
        run("truncate", "-s", self.make_image(*partitions).stat().st_size + 16 * MIB, self.disk)
        code, output = outcome(start_agent(self.client, seed_of(self.node, self.client, self.image), self.disk))
        once = self.node.json("boot", "show", self.client.name)
        assert code == 0 and once["state"] == "ONCE_DONE", output
        self.result = once["text"]
        reason = re.search("CIDATA, because (.*)", output)
        assert has_seed(self.disk) == bool(reason) == ("CIDATA" in once["text"]), output
        return reason and reason[1]

    def mount(self, index=0, at="", options="ro", skip=0):
        """A command. An index is that of a partition."""
        size = json.loads(run("sfdisk", "--json", self.disk).stdout)["partitiontable"]["partitions"][index]["size"] * 512
        offset = partition_offsets(self.disk)[index] + skip
        return f"mount -o offset={offset},sizelimit={8 * MIB if skip else size},{options} {self.disk} {self.top}/{at}"

    def check_found(self, root, var=":"):
        """As in a boot, the data source is chosen before /var is mounted."""
        assert "NoCloud" in cloud_init("identify", self.top, setup=root)
        found = cloud_init("find", self.top, setup=f"{root}; {var}")
        assert found["name"] == self.client.name and self.client.mac in json.dumps(found["network"])
        assert self.shell(f"{root}; {var}; stat -c %a top/{SEED} top/{SEED}/user-data") == "700\n600\n"


@pytest.fixture
def machine(node, client, tmp_path):
    return Machine(node, client, tmp_path)


@pytest.mark.parametrize("kind, check", [("ext4", "e2fsck -fn"), ("xfs", "xfs_repair -fn"), ("btrfs", "btrfs check")])
def test_the_seed_is_in_the_root_file_system_which_stays_sound(machine, kind, check):
    assert machine.install(machine.filesystem(":", label="boot"), machine.filesystem(kind=kind)) is None
    machine.check_found(machine.mount(1))
    machine.shell(f"dd if=disk of=written bs=1M skip=9 count={MEBIBYTES[kind]} conv=sparse; {check} written")


def test_subvolumes_are_followed_as_in_fedora(machine):
    steps = (f"btrfs subvolume create root; btrfs subvolume create var; cd root; {SYSTEM}; mv var/lib ../var; "
             "printf 'LABEL=root %s btrfs compress=zstd:1,subvol=%s\\n' /var var / root >etc/fstab")
    assert machine.install(machine.filesystem(steps, "btrfs")) is None
    machine.check_found(machine.mount(options="ro,subvol=root"), machine.mount(at="var", options="ro,subvol=var"))


def test_logical_volumes_are_followed(machine, tmp_path):
    root = machine.filesystem(f"{SYSTEM}; echo '/dev/mapper/system-lvol1 /var/ ext4 nodev' >>etc/fstab")
    (tmp_path / "group").write_bytes(lvm("system", root.read_bytes(), machine.filesystem("mkdir lib", label="var").read_bytes()))
    assert machine.install(tmp_path / "group") is None
    machine.check_found(machine.mount(skip=MIB), machine.mount(at="var", skip=9 * MIB))


def test_new_files_get_the_selinux_labels_of_their_directories(machine):
    root = machine.filesystem(f"{SYSTEM}; mkdir etc/selinux; touch etc/selinux/config")
    for path, label in LABELS.items():
        run("debugfs", "-w", "-R", f"ea_set {path} security.selinux {label}", root)
    assert machine.install(root) is None
    for top, label in LABELS.items():
        paths = machine.shell(f"{machine.mount()}; cd top; find {top} -mindepth 1").split()
        found = [run("debugfs", "-R", f"ea_get {path} security.selinux", f"{machine.disk}?offset={MIB}").stdout for path in paths]
        assert found and all(label in each for each in found)


@pytest.mark.parametrize("steps", [":", "mkdir etc/selinux; touch etc/selinux/config"], ids=["plain", "SELinux"])
def test_cloud_init_does_not_start_after_it_was_cleaned(machine, steps):
    """Without a seed, it would replace the host's network configuration. A clone must not inherit the seed either."""
    assert machine.install(machine.filesystem(f"{SYSTEM}; {steps}; mkdir dev; ln -s usr/bin usr/lib usr/lib64 .")) is None
    machine.check_found(machine.mount())
    with_shell = f"{machine.mount(options='rw')}; for name in usr dev; do mount -r --bind /$name {machine.top}/$name; done"
    assert cloud_init("clean", machine.top, setup=with_shell) == 0
    assert cloud_init("identify", machine.top, setup=machine.mount()) == []
    assert machine.shell(f"{machine.mount()}; find top -name '*pxecluster*'") == ""


def test_the_seed_of_the_host_that_an_image_was_made_from_is_replaced(machine):
    steps = (f"{SYSTEM}; mkdir -pm 700 {SEED} var/lib/cloud/seed; echo 'local-hostname: old' >{SEED}/meta-data; "
             "ln -s ../instances/pxecluster-seed var/lib/cloud/seed/nocloud")
    assert machine.install(machine.filesystem(steps)) is None
    machine.check_found(machine.mount())


@pytest.mark.parametrize("steps, reason", [
    ("rm usr/bin/cloud-init", "no cloud-init"), ("rm -r etc", "no root file system"), ("mkdir -p var/lib/cloud/seed/nocloud", "its own seed"),
    ("echo 'datasource: {NoCloud: {seedfrom: /srv/}}' >etc/cloud/cloud.cfg.d/own.cfg", "its own settings"),
    ("sed -i s,/var/lib,/srv, etc/cloud/cloud.cfg", "its own settings"), ("echo 'tmpfs /var tmpfs rw' >>etc/fstab", "cannot tell"),
    ("sed -i s/errors=remount-// etc/fstab", "cannot tell"), ("rmdir var/lib", "cannot tell"), ("ln -s /srv var/lib/cloud", "cannot tell"),
    ("echo 'datasource_list: [Ec2, NoCloud]' >etc/cloud/cloud.cfg.d/zzz.cfg", "its own settings"),
    ("mkdir -p etc/systemd/system; touch etc/systemd/system/var.mount", "cannot tell")])
def test_an_unusual_system_keeps_the_partition_and_is_not_changed(machine, steps, reason):
    root = machine.filesystem(f"{SYSTEM}; {steps}")
    assert reason in machine.install(root)
    run("cmp", "-i", f"{MIB}:0", "-n", 8 * MIB, machine.disk, root)


@pytest.mark.parametrize("command, reason", [
    ("feature FEATURE_I30", "cannot mount"), ("feature FEATURE_R30", "cannot write"), ("feature needs_recovery", "cannot mount"),
    ("ssv state 0", "e2fsck"), ("ssv state 3", "e2fsck"), ("ssv journal_dev 1", "external journal")])  # no block device has that number
def test_a_file_system_that_is_not_safe_to_write_keeps_the_partition(machine, command, reason):
    root = machine.filesystem()
    run("debugfs", "-w", "-R", command, root)
    assert reason in machine.install(root)
    run("cmp", "-i", f"{MIB}:0", "-n", 8 * MIB, machine.disk, root)


def test_a_second_system_keeps_the_partition(machine):
    assert "several" in machine.install(machine.filesystem(), machine.filesystem(label="other"))


@pytest.mark.parametrize("header", [b"verity\0\0\1\0\0\0\1\0\0\0", b"LUKS\xba\xbe\0\1"], ids=["hash tree", "encrypted root"])
def test_an_unreadable_volume_keeps_the_partition(machine, tmp_path, header):
    run("truncate", "-s", 2 * MIB, tmp_path / "other")
    put(tmp_path / "other", 0, header + os.urandom(16))
    assert "cannot read" in machine.install(machine.filesystem(), tmp_path / "other")


@pytest.mark.parametrize("options, is_certain", [("defaults", True), ("subvol=@/snapshot", True), ("subvol=@", False)])
def test_a_snapshot_is_the_root_as_in_opensuse_unless_its_fstab_names_another(machine, options, is_certain):
    steps = ("for name in @ @/var @/snapshot; do btrfs subvolume create $name; done; btrfs subvolume set-default @/snapshot; "
             f"cd @/snapshot; {SYSTEM}; mv var/lib ../var; printf 'LABEL=root %s btrfs %s\\n' / {options} /var subvol=@/var >etc/fstab")
    assert (machine.install(machine.filesystem(steps, "btrfs")) is None) == is_certain
    if is_certain:
        machine.check_found(machine.mount(), machine.mount(at="var", options="ro,subvol=@/var"))


@pytest.mark.parametrize("steps, is_disabled", [
    ("touch ../cloud-init.disabled", True), ("printf 'datasource_list:\\n- None # NoCloud\\nnote: NoCloud\\n' >99.cfg", True),
    ("echo 'datasource_list: [ Azure ]' | tee 10.cfg >90.cfg; printf 'datasource_list:\\n- Ec2\\n- NoCloud\\n' >91.cfg", False)])
def test_an_image_that_ignores_seeds_is_reported_and_keeps_its_data_sources(machine, steps, is_disabled):
    assert machine.install(machine.filesystem(f"{SYSTEM}; mkdir etc/selinux; touch etc/selinux/config; cd etc/cloud/cloud.cfg.d; {steps}")) is None
    assert ("disables cloud-init" in machine.result) == is_disabled
    assert ("pxecluster" in machine.shell(f"{machine.mount()}; ls top/etc/cloud/cloud.cfg.d")) != is_disabled


def test_a_full_file_system_keeps_the_partition_and_has_no_part_of_a_seed(machine):
    assert "is full" in machine.install(machine.filesystem(f"{SYSTEM}; seq 5000 | xargs touch 2>/dev/null || rm 1 2 3 4"))
    assert machine.shell(f"{machine.mount()}; find top/var ! -type d") == ""
