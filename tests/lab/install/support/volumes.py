"""Contents of disks, as bytes: file systems, partition tables, Linux RAID members and LVM physical volumes."""

import json
import os
import struct
import tempfile
from pathlib import Path

from unpacked import unpacked

from lab import run

MIB = 1 << 20
LVM_CONFIG = 'global {activation=0} backup {backup=0 archive=0} devices {hints="none" obtain_device_list_from_udev=0}'


def edited(data, edit):
    with tempfile.NamedTemporaryFile() as file:
        Path(file.name).write_bytes(data)
        edit(file.name)
        return file.read()


def put(path, offset, data):
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


def ext4(label="", uuid="random"):
    return edited(bytes(2 * MIB), lambda path: run("mkfs.ext4", "-qF", "-L", label, "-U", uuid, path))


def fat(label):
    return edited(bytes(2 * MIB), lambda path: run("mformat", "-i", path, "-T", 4096, "-h", 2, "-s", 32, "-v", label, "::"))


def table(header, *partitions):
    """Each partition is its content and further fields for sfdisk; an extended one has no content. The disk has boot code."""
    def edit(path):
        lines = [f"size={len(data) // 512},{fields}" if data else fields for data, fields in partitions]
        run("sfdisk", "-q", "--no-tell-kernel", "--wipe=never", path, input="\n".join([header, *lines, ""]))
        for (data, _), entry in zip(partitions, json.loads(run("sfdisk", "--json", path).stdout)["partitiontable"]["partitions"], strict=True):
            put(path, entry["start"] * 512, data)
        put(path, 0, b"\xeb\x63\x90")
    return edited(bytes(sum(len(data) + MIB for data, _ in partitions) + 4 * MIB), edit)


def raid(content):
    """A member of a RAID 1 array with superblock 1.2. Creating one with mdadm would start an array on this host, so mdadm only examines it."""
    block, sectors = bytearray(260), len(content) // 512
    struct.pack_into("<IIII16s32sQIIQII", block, 0, 0xa92b4efc, 1, 0, 0, os.urandom(16), b"old:0", 0, 1, 0, sectors, 0, 2)
    struct.pack_into("<QQQ", block, 128, 2048, sectors, 8)
    struct.pack_into("<I32xHH", block, 220, 2, 0, 1)
    total = sum(struct.unpack("<65I", block))
    struct.pack_into("<I", block, 216, (total + (total >> 32)) & 0xffffffff)

    def examine(path):
        mdadm = next(unpacked("mdadm").glob("**/sbin/mdadm"))
        assert " - correct" in run(mdadm, "--examine", path).stdout
    return edited((bytes(4096) + block).ljust(MIB, b"\0") + content, examine)


def lvm(group, *contents):
    """A physical volume with a logical volume for each content. LVM sees only this function's loop device, and activates nothing."""
    def edit(path):
        device = run("losetup", "--find", "--show", path).stdout.strip()
        try:
            with tempfile.TemporaryDirectory() as directory:
                def command(*words):
                    run("env", f"LVM_SYSTEM_DIR={directory}", next(unpacked("lvm2").glob("**/sbin/lvm")), *words, "--devices", device,
                        "--nolocking", "--config", LVM_CONFIG)
                command("vgcreate", "-s", "1m", "--setautoactivation", "n", group, device)
                for data in contents:
                    command("lvcreate", "-an", "-Zn", "-L", f"{len(data)}b", group)
        finally:
            run("losetup", "--detach", device)
        put(path, MIB, b"".join(contents))
    return edited(bytes(sum(map(len, contents)) + 2 * MIB), edit)
