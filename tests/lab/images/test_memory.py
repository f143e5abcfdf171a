"""Memory needs follow from the sizes of a medium's files, and are compared with inventories. Media with unusual file names."""

import json
import os
import re

import pytest
from conftest import finish, make_lab
from disk_images import push_placeholder_agent
from test_recipes import layout, write

from lab import remove, wait_for

pytestmark = pytest.mark.full

IPXE = ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000", "-x", "77:69505845")
AIROOTFS = "arch/x86_64/airootfs.sfs"


@pytest.fixture(scope="module")
def lab():
    name = f"pxy{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.numbers = iter(range(1, 200))
        lab.form()
        lab.nodes[0].pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1")
        lab.nodes[0].pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(scope="module")
def node(lab, tmp_path_factory):
    """With the image arch, whose root file system has 950 MiB."""
    node, medium = lab.nodes[0], write(tmp_path_factory.mktemp("arch"), layout("arch"))
    os.truncate(medium / AIROOTFS, 950 << 20)
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "arch", medium, timeout=300)
    push_placeholder_agent(node, lab.dir / "agent")
    node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    return node


def stated_mib(done):
    number, unit = re.search(r"needs ([\d.]+)([MG]) of memory", done.stderr).groups()
    return int(float(number) * (1024 if unit == "G" else 1))


def inspected(lab, node, name, mib):
    """A host whose inventory has this much memory."""
    client = lab.client(name, f"52:54:00:7e:00:{next(lab.numbers):02x}")
    node.pxectl("host", "add", name, "--mac", client.mac, "--ip", "auto", "--profile", "local")
    node.pxectl("boot", "once", name, "inspect")
    assert client.udhcpc(*IPXE)
    curl = ("curl", "-sSf", "--noproxy", "*")
    client.run(*curl, f"http://{node.ip}/boot/{client.mac}.ipxe?arch=0&boot=1a")
    wait_for("the machine's record", lambda: any(row["mac"] == client.mac for row in node.json("machine", "list")["machines"]))
    client.run(*curl, f"http://{node.ip}/@hardware/{client.mac}", "-d", json.dumps({"vendor": "Acme", "memory_bytes": mib << 20}))
    node.pxectl("boot", "show", name, "--wait")


def test_arch_uses_nfs_where_it_is_on_and_needs_more_memory_without(node):
    def add(name, *words):
        return stated_mib(node.pxectl("profile", "add-os", name, "--image", "arch", "--replace", *words))

    def way(name):
        return re.search(r"archiso_(\w+)_srv", node.json("profile", "show", name)["args"])[1]
    node.pxectl("host", "add", "n01", "--mac", "52:54:00:7e:01:01", "--ip", "auto", "--profile", "local")
    assert (add("first"), way("first")) == (2048, "nfs")
    assert (add("second", "--by", "http"), way("second")) == (2560, "http")
    assert (add("second"), way("second")) == (2560, "http")
    node.pxectl("cluster", "set", "nfs=no")
    try:
        assert "--by http" in node.pxectl("boot", "once", "n01", "first", check=False).stderr
        assert node.pxectl("profile", "add-os", "third", "--image", "arch", "--by", "nfs", check=False).returncode == 2
        assert "HTTP instead of NFS" in node.pxectl("profile", "add-os", "first", "--image", "arch", "--replace").stderr
        assert (add("first"), way("first")) == (2560, "http")
    finally:
        node.pxectl("cluster", "set", "nfs=yes")


def test_a_usual_profile_that_needs_nfs_is_reported_while_nfs_is_off(node):
    node.pxectl("profile", "add-os", "copied", "--image", "arch")
    node.pxectl("profile", "add", "mounted", "--image", "arch", "--kernel", node.json("profile", "show", "copied")["kernel"],
                "--args", "nfsroot={{root_server}}:/{{image}}")
    causes = {"copied": "copies its system by NFS, which is off", "mounted": "mounts its root by NFS, which is off"}
    for number, name in enumerate(causes):
        node.pxectl("host", "add", name, "--mac", f"52:54:00:7e:02:0{number}", "--ip", "auto", "--profile", name)
    assert "which is off" not in node.pxectl("health", check=False).stdout
    node.pxectl("cluster", "set", "nfs=no")
    try:
        for name, cause in causes.items():
            for words in (["status"], ["health"], ["boot", "explain", name]):
                assert cause in " ".join(node.pxectl(*words, check=False).stdout.split()), words
    finally:
        node.pxectl("cluster", "set", "nfs=yes")
        node.pxectl("host", "remove", *causes, "--yes")


def test_an_ordinary_image_is_refused_as_a_disk_image_or_an_agent(node):
    for image, reason in (("arch", "is not an agent image"), ("agent", "is not a disk image")):
        assert reason in node.pxectl("profile", "add", "wrong", "--image", image, "--disk-image", "arch", check=False).stderr


def test_arming_compares_the_need_with_the_inventory(lab, node):
    node.pxectl("profile", "add-os", "twice", "--image", "arch", "--by", "http")
    node.pxectl("profile", "set", "twice", "--ends", "report")  # as a rollout requires
    for name, mib in ("m1", 1536), ("m2", 2048), ("m3", 4096):
        inspected(lab, node, name, mib)
    refused = node.pxectl("boot", "once", "m1", "twice", check=False)
    assert refused.returncode == 2 and "has 1.5G of memory" in refused.stderr and AIROOTFS in refused.stderr, refused
    assert node.json("boot", "show", "m1")["profile"] == "inspect"
    plan = node.pxectl("boot", "once", "m[1-3]", "twice", "--dry-run", check=False)
    assert plan.returncode != 0 and "host m1 cannot boot" in plan.stdout + plan.stderr, plan
    assert re.findall(r"host (\w+) will probably fail", plan.stderr) == ["m2"]
    assert re.findall(r"host (\w+) will probably fail", node.pxectl("boot", "once", "m[2-3]", "twice").stderr) == ["m2"]
    assert node.json("boot", "show", "m2")["profile"] == "twice"


def test_a_hosts_own_arguments_can_avoid_the_copy(lab, node):
    node.pxectl("profile", "add", "uncopied", "--image", "arch", "--kernel", "arch/version", "--args", "archiso_nfs_srv={{server}}:/{{image}}")
    inspected(lab, node, "small", 768)
    assert "has 768M of memory" in node.pxectl("boot", "once", "small", "uncopied", check=False).stderr
    node.pxectl("host", "set", "small", "--more-args", "copytoram=n")
    assert "memory" not in node.pxectl("boot", "once", "small", "uncopied").stderr


@pytest.mark.parametrize("chain, arch, file", [("ipxe", "bios", "boot.ipxe"), ("ipxe", "uefi-x64", "boot.ipxe"), ("grub", "uefi-x64", "grub.cfg")])
def test_a_large_initrd_states_its_need_and_is_the_reported_cause(node, chain, arch, file):
    name = f"{chain}-{arch}"
    if chain == "grub":
        node.pxectl("image", "add-loaders", "grub")
    added = node.pxectl("profile", "add", name, "--image", "arch", "--kernel", "arch/version", "--initrd", f"{AIROOTFS}=big.iso", "--chain", chain)
    assert stated_mib(added) == 4608
    node.pxectl("host", "add", name, "--mac", f"52:54:00:7e:02:{next(node.lab.numbers):02x}", "--ip", "auto", "--profile", name)
    script = node.pxectl("boot", "explain", name, "--arch", arch, "--render", file).stdout
    said = re.findall(r"The kernel did not start: (.*)may not fit in memory: the machine needs 4.5G", script)
    assert sorted(said) == ["996 MB of files ", "refused by Secure Boot or 996 MB of files "][:1 if arch == "bios" else 2], script
    assert script.count("Secure Boot") == len(said) - 1 and "could not load the files: 996 MB" in script


def test_a_plain_iso_states_its_need(node):
    assert stated_mib(node.pxectl("profile", "add", "plain", "--image", "arch", "--iso", AIROOTFS)) == 1536


KIWI = ["boot/x86_64/loader/linux", "boot/x86_64/loader/initrd", "LiveOS/squashfs.img", "boot/grub2/grub.cfg"]
ARCH = "arch/boot/x86_64/"


@pytest.mark.parametrize("recipe, files", [  # the kernel and its initrd come first
    ("ubuntu-desktop", ["casper/vmlinuz", "casper/initrd.lz", ".disk/info", "casper/filesystem.manifest-remove"]),
    ("ubuntu-desktop", ["casper/vmlinuz.efi", "casper/initrd.gz", "casper/filesystem.squashfs"]),
    ("arch", [ARCH + "vmlinuz-linux-a", ARCH + "initramfs-linux-a.img", ARCH + "vmlinuz-linux-a-lts", ARCH + "initramfs-linux-a-lts.img"]),
    ("debian-live", ["live/vmlinuz1", "live/initrd1.img", "live/vmlinuz2", "live/initrd2.img", "live/filesystem.squashfs"]),
    ("debian-live", ["live/vmlinuz", "live/initrd.lz", "live/filesystem.squashfs"]),
    ("rhel-live", ["isolinux/vmlinuz0", "isolinux/initrd0.img", "LiveOS/squashfs.img"]),
    ("fedora-live", KIWI),
    ("alpine", ["boot/vmlinuz-rpi", "boot/initramfs-rpi", "boot/modloop-rpi"]),
    ("nixos", ["Image", "initrd", "netboot.ipxe"]),
    ("systemrescue", ["sysresccd/boot/i686/vmlinuz", "sysresccd/boot/i686/sysresccd.img"])])
def test_a_derivative_with_other_file_names_is_recognised(lab, tmp_path, recipe, files):
    node, name = lab.nodes[0], f"derived{next(lab.numbers)}"
    medium = write(tmp_path, dict.fromkeys(files, "root=live:CDLABEL=Other-1 init=/init"))
    assert node.json("image", "push", name, medium)["system"]["recipe"] == recipe
    node.pxectl("profile", "add-os", name)
    stored = node.json("profile", "show", name)
    assert [stored["kernel"], *stored["initrd"]] == files[:2]
