"""The choice and the wiping of a disk under a real kernel, with udev, mdadm and LVM. One virtual machine runs disks-guest."""

import os
import re
import shutil
from pathlib import Path

import pytest
from installer_root import Installer
from test_answers import make_medium

from lab import run

pytestmark = [pytest.mark.full, pytest.mark.vm]

PACKAGES = ["udev", "mdadm", "lvm2", "dmsetup"]
PROGRAMS = ["udevadm", "mdadm", "lvm", "dmsetup"]
MODULES = ["virtio_pci", "virtio_blk", "virtio_scsi", "sd_mod", "nvme", "raid1", "dm_mod", "ext4", "crc32c"]
RULES = ["60-persistent-storage", "63-md-raid-arrays", "64-md-raid-assembly", "55-dm", "95-dm-notify"]


def unpack_packages(tree):
    """They are not installed, because their udev rules would act on the disks of this host."""
    kernel = re.search(r"Depends: (linux-image-\S+)", run("apt-cache", "depends", "linux-image-cloud-amd64").stdout)[1]
    libraries = set(re.findall(r"Depends: (lib\S+)", run("apt-cache", "depends", *PACKAGES).stdout))
    (tree / "usr/bin").mkdir(parents=True)
    (tree / "usr/lib").mkdir()
    for link, target in {"bin": "usr/bin", "sbin": "usr/bin", "usr/sbin": "bin", "lib": "usr/lib"}.items():
        (tree / link).symlink_to(target)
    run("apt-get", "download", "-qq", kernel, *PACKAGES, *(name for name in libraries if not name.startswith("libc6")), cwd=tree, timeout=900)
    for package in tree.glob("*.deb"):
        run("sh", "-c", 'dpkg-deb --fsys-tarfile "$0" | tar -x --keep-directory-symlink', package, cwd=tree, timeout=600)
    version, = os.listdir(tree / "lib/modules")
    run("depmod", "-b", tree, version, timeout=600)
    return version


def make_initrd(tree, version, root, programs, files, drivers=MODULES):
    def copy(source, target):
        (root / target).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, root / target)

    for program in [*(tree / "bin" / name for name in PROGRAMS), tree / "lib/udev/scsi_id", *programs]:
        copy(program, f"bin/{Path(program).name}")
        found = run("env", f"LD_LIBRARY_PATH={tree}/lib/x86_64-linux-gnu:{tree}/lib/x86_64-linux-gnu/systemd", "ldd", program, check=False).stdout
        for library in re.findall(r"/\S+", found):
            copy(library, f"lib/{Path(library).name}")
    for rule in RULES:
        copy(tree / f"lib/udev/rules.d/{rule}.rules", f"lib/udev/rules.d/{rule}.rules")
    for link, target in {"sbin": "bin", "lib64": "lib", "usr": ".", "lib/udev/scsi_id": "/bin/scsi_id", "bin/systemd-udevd": "udevadm"}.items():
        (root / link).symlink_to(target)
    modules = re.findall(r"^insmod (\S+)", run("modprobe", "-d", tree, "-S", version, "--show-depends", "-a", *drivers).stdout, re.M)
    for number, module in enumerate(dict.fromkeys(modules)):
        copy(module, f"modules/{number:02}-{Path(module).name}")
    for name, text in files.items():
        (root / name).write_text(text)
        (root / name).chmod(0o755)
    run("sh", "-c", "find . | cpio -o -H newc --quiet >../initrd", cwd=root)
    return root.parent / "initrd"


def disk_options(top):
    """vda and vdb have three partitions each."""
    words = ["-device", "virtio-scsi-pci"]
    for name, device in {"vda": "virtio-blk-pci", "vdb": "virtio-blk-pci", "sda": "scsi-hd", "nvme0n1": "nvme"}.items():
        run("truncate", "-s", "64M" if name.startswith("vd") else "32M", top / name)
        if name.startswith("vd"):
            run("sfdisk", "-q", top / name, input="label: gpt\n,24M\n,24M\n,12M\n")
        words += ["-drive", f"file={top / name},format=raw,cache=unsafe,if=none,id={name}", "-device", f"{device},drive={name},serial=S-{name}"]
    return words


@pytest.fixture(scope="module")
def results(lab, tmp_path_factory):
    top, node = tmp_path_factory.mktemp("disks"), lab.nodes[0]
    node.pxectl("image", "push", "ubuntu", make_medium("ubuntu", top / "medium"))
    node.pxectl("profile", "add-os", "install", "--image", "ubuntu")
    library = Installer(lab, lab.client("guest", "52:54:00:79:01:01"), "install").template("install.sh")
    version = unpack_packages(top / "tree")
    programs = [*map(shutil.which, ["busybox", "dash", "lsblk", "blkid", "mke2fs"]), Path(lab.bin) / "lib/pxecluster/pxe-agent"]
    initrd = make_initrd(top / "tree", version, top / "root", programs,
                         {"install.sh": library, "init": (Path(__file__).parents[1] / "guest/disks-guest").read_text()})
    console = run("qemu-system-x86_64", "-accel", "tcg", "-m", "512", "-nodefaults", "-display", "none", "-no-reboot", "-serial", "stdio",
                  "-kernel", top / f"tree/boot/vmlinuz-{version}", "-initrd", initrd,
                  "-append", "console=ttyS0 quiet panic=-1 no_timer_check mitigations=off", *disk_options(top), input="", timeout=1200).stdout
    print(console)
    shutil.rmtree(top)
    return {name: text.strip() for name, text in re.findall(r"^RESULT (.*?): (.*)$", console, re.M)}


@pytest.mark.parametrize("chooser", ["agent", "recipe"])
def test_real_serial_numbers_and_a_real_controller_without_a_driver(results, chooser):
    for name in ("vdb", "sda", "nvme0n1"):
        assert results[f"{chooser} serial=S-{name}"] == f"/dev/{name}"
    assert "storage controller 0000:00:01.1 has no driver" in results[f"{chooser} type=nvme"]


def test_a_mounted_disk_is_not_wiped(results):
    assert "/dev/sda is in use by a file system" in results["mounted"] and results["signature of sda"] == "ext2"


def test_the_mirror_and_the_volume_group_keep_their_members_on_the_other_disk(results):
    assert results["holders before"] == "dm-0 dm-1 md127"
    assert results["wipe"] == "0"
    assert (results["holders after"], results["swap after"], results["signatures of vda"]) == ("", "", "")
    assert results["vdb before"] == results["vdb after"] != ""
    assert results["data in the mirror"] == "precious"


@pytest.mark.parametrize("chosen", ["dm", "nvme0n1"], ids=["the device", "one of its paths"])
def test_the_partitions_of_a_multipath_device_are_cleared(results, chosen):
    assert (results[f"{chosen} before"], results[f"{chosen} after"]) == ("swap", "0")
