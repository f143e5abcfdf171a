"""The agent in machines whose disks hold old data. Each machine is a chroot, and its disks are files."""

import json
import os
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from disk_images import MIB, load_seed, outcome, push_placeholder_agent, start_agent
from installer_shell import ENTER, InstallerShell
from volumes import ext4, fat, lvm, put, raid, table

from lab import run

pytestmark = [pytest.mark.full, pytest.mark.sanitized]
LAB_NODES = 1

ROOT_UUID, PARTITION_UUID, TABLE_ID = (f"{digit * 8}-aaaa-4aaa-8aaa-aaaaaaaaaaaa" for digit in "123")
TARGET_BYTES = 64 * MIB + 512


@pytest.fixture(scope="module")
def images(lab):
    """The profile of each has its name."""
    made = {"gpt": table(f"label: gpt\nlabel-id: {TABLE_ID}", (fat("UEFI"), 'type=U,name="EFI System Partition"'),
                         (lvm("system", ext4("var"), ext4("home")), "name=primary"),
                         (ext4("root", ROOT_UUID), f"name=rootfs,uuid={PARTITION_UUID}")),
            "mbr": table("label: dos", (ext4(), ""), (b"", "type=E"), (bytes(12 * MIB), ""), (bytes(12 * MIB), ""), (ext4("last"), ""))}
    push_placeholder_agent(lab.nodes[0], lab.dir / "agent")
    for name, data in made.items():
        (lab.dir / name).write_bytes(data)
        lab.nodes[0].pxectl("profile", "add", name, "--disk-image", lab.dir / name)
    lab.nodes[0].pxectl("profile", "add", "inspect", "--ends", "inventory", "--var", "lldp_wait=0s")
    return made


class Machine:
    """lsblk lists the disks, but none of their partitions and labels; and then `rows`. `facts` has further columns for each disk."""

    def __init__(self, lab, profile, others, *rows, facts=None):
        number, node = next(lab.numbers), lab.nodes[0]
        self.client = client = lab.client(f"old{number}", f"52:54:00:7a:40:{number:02x}")
        node.pxectl("host", "add", client.name, "--mac", client.mac, "--var", "disk=/dev/sda")
        assert client.udhcpc()
        node.pxectl("--yes", "boot", "once", client.name, profile)
        self.disks = {"sda": b"", **{f"sd{letter}": data for letter, data in zip("bcdefgh", others)}}
        self.shell = shell = InstallerShell(client, lab.dir / f"root{number}", list(self.disks))
        shutil.copytree(load_seed(client, node, client.mac), shell.root, dirs_exist_ok=True)
        shutil.copy(Path(lab.bin) / "lib/pxecluster/pxe-agent", shell.path("/stubs"))
        for name, data in self.disks.items():
            shell.path(f"/dev/{name}").write_bytes(data)
        self.target = shell.path("/dev/sda")
        os.truncate(self.target, TARGET_BYTES)
        listed = [{"name": name, "type": "disk", "size": len(data) or TARGET_BYTES} | (facts or {}).get(name, {})
                  for name, data in self.disks.items()]
        shell.write("/stubs/lsblk", f"#!/bin/sh\necho '{json.dumps({'blockdevices': [*listed, *rows]})}'\n")
        shell.write("/sys/class/net/eth0/address", client.mac + "\n")
        shell.write("/sys/class/net/eth0/device/driver", "")
        for name in ("dhcpcd", "lscpu", "ip"):
            shell.stub(name)
        shell.path("/proc").mkdir()

    def boot(self):
        """The agent's exit code and console. The other disks must stay as they were."""
        done = self.client.run("sh", "-c", f'mount -t proc proc "$0/proc" && {ENTER}', self.shell.root, "pxe-agent", "boot", check=False)
        assert [name for name, data in self.disks.items() if data and self.shell.path(f"/dev/{name}").read_bytes() != data] == []
        is_written = self.target.stat().st_blocks > 0
        shutil.rmtree(self.shell.path("/dev"))
        return done.returncode, is_written, done.stdout + done.stderr


def test_only_a_name_that_the_image_has_too_stops_the_installation(lab, images):
    unrelated = [ext4("data"), table("label: gpt", (fat("ESP"), 'type=U,name="EFI System Partition"'), (ext4("ROOT"), "name=primary")),
                 raid(lvm("data", ext4("srv"))), lvm("guests", images["gpt"]), b"old data" * MIB]
    conflicts = [("gpt", "label root", table("label: dos", (ext4(), ""), (ext4("root"), ""))),
                 ("gpt", "label UEFI", fat("UEFI")),
                 ("gpt", "label CIDATA", ext4("cidata")),
                 ("gpt", f"UUID {ROOT_UUID}", raid(ext4(uuid=ROOT_UUID))),
                 ("gpt", "label home", raid(lvm("other", ext4(), ext4("home")))),
                 ("gpt", "volume group system", table("label: gpt", (lvm("system", ext4()), ""))),
                 ("gpt", "partition label rootfs", table("label: gpt", (ext4(), "name=rootfs"))),
                 ("gpt", f"partition UUID {PARTITION_UUID}", table("label: gpt", (ext4(), f"uuid={PARTITION_UUID}"))),
                 ("gpt", f"partition table ID {TABLE_ID}", table(f"label: gpt\nlabel-id: {TABLE_ID}", (ext4(), ""))),
                 ("mbr", "label last", ext4("last"))]
    machines = [Machine(lab, "gpt", unrelated), *(Machine(lab, profile, [unrelated[0], data]) for profile, _, data in conflicts)]
    machines.append(Machine(lab, "gpt", unrelated[:2], {"name": "sdc1", "pkname": "sdc", "type": "part", "label": "CIDATA"}))
    conflicts.append(("gpt", "label CIDATA", "only udev knows it"))
    with ThreadPoolExecutor(len(machines)) as pool:  # each agent waits some seconds for further disks
        installed, *refused = pool.map(Machine.boot, machines)
    assert installed[:2] == (0, True), installed
    for (_, name, _), (code, is_written, console) in zip(conflicts, refused, strict=True):
        assert (code, is_written) == (1, False) and f"sdc has the {name}," in console, (name, console)
    assert "install to sdc, or wipe it" in lab.nodes[0].pxectl("boot", "show", machines[8].client.name).stdout


def test_a_second_path_to_the_chosen_disk_does_not_stop_a_reinstallation(lab, images):
    lun = {"tran": "sas", "wwn": "0x5000c500a1", "serial": "Z1"}
    pairs = [(lun, lun), (lun, lun | {"wwn": "0x5000c500a2"}), (lun | {"wwn": None},) * 2, (lun | {"tran": "usb"},) * 2]
    machines = [Machine(lab, "gpt", [images["gpt"].ljust(TARGET_BYTES, b"\0")], facts={"sda": first, "sdb": second}) for first, second in pairs]
    with ThreadPoolExecutor(len(machines)) as pool:
        results = list(pool.map(Machine.boot, machines))
    assert [(code, written, "sdb has the label" in console) for code, written, console in results] == [(0, True, False)] + 3 * [(1, False, True)]


def test_the_inventory_has_the_serial_number_of_the_board_instead_of_a_placeholder(lab, images):
    machine = Machine(lab, "inspect", [images["gpt"]])
    for name, text in (("product", "To Be Filled By O.E.M."), ("board", "ZM19AS0"), ("chassis", "C8150LH")):
        machine.shell.write(f"/sys/class/dmi/id/{name}_serial", text + "\n")
    result = machine.boot()
    assert result[:2] == (0, False), result
    assert lab.nodes[0].json("machine", "show", machine.client.mac)["hardware"]["serial"] == "ZM19AS0"


@pytest.mark.parametrize(("profile", "size"), [("gpt", TARGET_BYTES), ("mbr", 3 << 40)])
def test_no_old_signature_is_left_where_the_last_partition_can_end(lab, images, client, tmp_path, profile, size):
    """It can grow up to the seed, or replace it. An MBR ends at 2 TiB."""
    node, disk, ends = lab.nodes[0], tmp_path / "disk", {size, min(size, 2 << 40)}
    disk.touch()
    os.truncate(disk, size)
    for end in ends:  # ZFS's uberblocks, everywhere
        put(disk, (end - 16 * MIB) // 1024 * 1024, (0xbab10c).to_bytes(1024, "little") * (16 << 10))
    node.pxectl("host", "add", client.name, "--mac", client.mac)
    assert client.udhcpc()
    node.pxectl("--yes", "boot", "once", client.name, profile)
    code, output = outcome(start_agent(client, load_seed(client, node, client.mac), disk))
    assert code == 0, output
    partitions = json.loads(run("sfdisk", "--json", disk).stdout)["partitiontable"]["partitions"]
    *_, root, seed = sorted(partition["start"] * 512 for partition in partitions)
    for end in (seed, seed - 512, *(end - 33 * 512 for end in ends)):  # as growpart does it with sfdisk and with sgdisk
        assert run("blkid", "-p", "-O", root, "-S", end - root, "-s", "TYPE", "-o", "value", disk, check=False).stdout == "ext4\n", end
    with disk.open("rb") as file:  # Promise's RAID signature may be 1.5 MiB before the end
        for end in (seed, *(end - MIB for end in ends)):
            file.seek(end - MIB - MIB * (end == seed))
            assert (0xbab10c).to_bytes(8, "little") not in file.read(MIB), end
