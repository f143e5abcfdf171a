"""The order in which names are looked up, as the manual's page about boot trees gives it. tests/lab/migration compares real boot loaders."""

import contextlib

import pytest

import ask
from lab import wait_for
from rawclient import RawClient

# Several of these names are also those of the cluster's images, or of files that it generates.
SITE = ["pxelinux.0", "pxelinux.cfg/default", "grub/core.efi", "grub/grub.cfg", "ipxe/undionly.kpxe", "boot.ipxe", "autoexec.ipxe", "t/answers",
        "vmlinuz", "20260101/vmlinuz", "phone.cfg", "pxelinux.cfg/default-arm", "boot.scr.uimg", "grubx64.efi"]
OTHER = ["pxelinux.0", "pxelinux.cfg/default", "vmlinuz"]
UBOOT = "os vendor=U-Boot.armv8 option 93=0016"
PI = f"rom-bios option 97=00{b'RPi4'.hex()}{'00' * 12}"


def push(lab, image, names):
    """Each file contains its image and its name."""
    for name in names:
        (lab.dir / image / name).parent.mkdir(parents=True, exist_ok=True)
        (lab.dir / image / name).write_text(f"{image}:{name}")
    lab.nodes[0].pxectl("image", "push", image, lab.dir / image)


@pytest.fixture(scope="module")
def node(lab):
    first = lab.nodes[0]
    for image, names in {"tftp": SITE, "other": OTHER, "ipxe": ["undionly.kpxe"], "linux": ["vmlinuz", "pxelinux.0"]}.items():
        push(lab, image, names)
    first.pxectl("profile", "add", "site", "--image", "tftp", "--loader", "bios=pxelinux.0", "--loader", "uefi-x64=grub/core.efi")
    first.pxectl("profile", "add", "other", "--image", "other", "--loader", "bios=pxelinux.0")
    first.pxectl("profile", "add", "linux", "--image", "linux", "--kernel", "vmlinuz")
    return first


def declare(node, client, profile):
    node.pxectl("--yes", "host", "add", client.name, "--mac", client.mac, "--profile", profile)


def start(client, kind="rom-bios"):
    """Takes a lease as this kind of firmware, and returns the name of the boot file."""
    with contextlib.closing(RawClient(client)) as raw:
        ack = ask.discover(raw, f"{kind} mac={client.mac}", tries=60, ack=True)
    client.run("ip", "addr", "replace", f"{ack['yiaddr']}/24", "dev", "eth0")
    return ack["file"]


def tftp(client, node, name):
    """The file's text, or None if the node has sent an error."""
    done = client.run("busybox", "tftp", "-g", "-r", name, "-l", "-", node.ip, check=False)
    assert done.returncode == 0 or "server error" in done.stderr, done
    return done.stdout if done.returncode == 0 else None


def http(client, node, name):
    text, _, status = client.run("curl", "-s", "--noproxy", "*", "-w", " %{http_code}", f"http://{node.ip}/{name}").stdout.rpartition(" ")
    assert status in ("200", "404"), (name, status, text)
    return text if status == "200" else None


def by_mac(client, prefix="pxelinux.cfg/"):
    return f"{prefix}01-{client.mac.replace(':', '-')}"


def test_the_files_of_a_tree_win_and_nothing_else_is_invented(node, client):
    declare(node, client, "site")
    assert start(client) == "pxelinux.0"
    for fetch in (tftp, http):
        for name in SITE:
            assert fetch(client, node, name) == f"tftp:{name}"
        for name in (by_mac(client), by_mac(client, "grub/grub.cfg-"), "grub.cfg", "extlinux/extlinux.conf", "grub/fs.lst", "20269999/vmlinuz"):
            assert fetch(client, node, name) is None, name
        assert fetch(client, node, "linux/vmlinuz") == "linux:vmlinuz"
    assert tftp(client, node, "grub/../vmlinuz") == "tftp:vmlinuz"
    assert tftp(client, node, "../linux/vmlinuz") is None


def test_each_kind_of_firmware_gets_the_name_as_it_is(node, client):
    declare(node, client, "site")
    assert start(client, "rom-x64") == start(client, "ipxe-x64") == "grub/core.efi"
    assert start(client, "http-x64").split("/", 3)[3] == "grub/core.efi"


def test_shim_finds_the_grub_that_it_loaded_from_the_top_behind_dnsmasq(node, client):
    declare(node, client, "site")
    start(client, "rom-x64")
    assert tftp(client, node, "grub/grubx64.efi") == "tftp:grubx64.efi"
    assert tftp(client, node, "grub/vmlinuz") is tftp(client, node, "elsewhere/grubx64.efi") is None


@pytest.mark.full
def test_letter_case_neither_starts_an_installer_nor_leads_to_the_default(lab, node, client, tmp_path):
    install, diskless = "KERNEL linux\nAPPEND auto=true\n", "KERNEL linux\nAPPEND root=/dev/nfs\n"
    own = "pxelinux.cfg/01-52-54-00-AA-00-0"
    files = {"pxelinux.0": "loader", "pxelinux.cfg/default": install, own + "1": "LOCALBOOT -1\n", own + "2": diskless, own + "3": install,
             "pxelinux.cfg/Menu.cfg": install, "EFI/grub.cfg-01-52-54-00-AA-00-03": "linux /linux inst.ks=x\n", "EFI/grub.cfg": install}
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    node.pxectl("image", "push", "capitals", tmp_path)
    node.pxectl("profile", "add", "capitals", "--image", "capitals", "--loader", "bios=pxelinux.0")
    declare(node, client, "capitals")
    start(client)
    for name, text in files.items():
        for get in (tftp, http):
            assert get(client, node, name) == text
            got = get(client, node, name.lower())
            assert got.endswith("exit 1\n" if "grub" in name else "LOCALBOOT 0\n") if name.endswith("03") else got == text, name


def test_a_second_tree_is_not_mixed_with_the_root(lab, node, client):
    declare(node, client, "other")
    assert start(client) == "pxelinux.0"
    assert [tftp(client, each, "pxelinux.0") for each in lab.nodes] == ["other:pxelinux.0"] * 3
    assert tftp(client, node, "phone.cfg") is tftp(client, node, "autoexec.ipxe") is tftp(client, node, "boot.ipxe") is None
    assert "/pxelinux.0" in http(client, node, "boot.ipxe"), "an iPXE from elsewhere starts the tree's loader"


def test_a_tree_that_only_dhcp_can_choose_is_named_in_the_boot_file(node, client):
    node.pxectl("group", "add", "all", "--match", f"mac={client.mac}", "--profile", "linux")
    node.pxectl("group", "add", "classed", "--match", "user-class=classed", "--profile", "other")
    prefix = start(client, "rom-bios user=classed").removesuffix("pxelinux.0")
    assert tftp(client, node, prefix + "pxelinux.0") == "other:pxelinux.0"
    assert tftp(client, node, prefix + by_mac(client)) is None
    assert tftp(client, node, prefix + "pxelinux.cfg/default") == "other:pxelinux.cfg/default"


def test_a_client_without_a_lease_or_a_profile_reads_the_root(node, client):
    client.run("ip", "addr", "replace", "10.77.0.91/24", "dev", "eth0")
    assert tftp(client, node, "phone.cfg") == http(client, node, "phone.cfg") == "tftp:phone.cfg"
    assert tftp(client, node, by_mac(client, "grub/grub.cfg-")) is None
    assert tftp(client, node, "grub/grub.cfg") == "tftp:grub/grub.cfg"


def test_a_profile_that_names_only_another_server_leaves_the_root_to_its_machines(node, client):
    node.pxectl("profile", "add", "web", "--loader", "ipxe=http://10.77.0.9/menu.ipxe")
    declare(node, client, "web")
    start(client, UBOOT)
    assert tftp(client, node, by_mac(client)) is None
    assert tftp(client, node, "pxelinux.cfg/default-arm") == "tftp:pxelinux.cfg/default-arm"


def test_the_root_does_not_start_a_machine_that_is_to_boot_from_its_disk(node, client):
    declare(node, client, "local")
    start(client)
    assert tftp(client, node, "pxelinux.cfg/default-arm") is tftp(client, node, "boot.scr.uimg") is None


def test_the_root_does_not_replace_a_profile_that_only_dhcp_can_choose(node, client):
    node.pxectl("group", "add", "kernels", "--match", "user-class=kernels", "--profile", "linux")
    assert tftp(client, node, start(client, "rom-bios user=kernels")) == "ipxe:undionly.kpxe"
    assert tftp(client, node, "autoexec.ipxe") is None


def test_the_root_lets_a_loader_identify_its_machine_while_dhcp_is_off(node, client):
    declare(node, client, "linux")
    client.run("ip", "addr", "replace", "10.77.0.92/24", "dev", "eth0")
    node.pxectl("cluster", "set", "dhcp=off")
    try:
        for name in ("grub/grub.cfg", "boot.ipxe"):
            assert "mac" in tftp(client, node, name), name
        assert "linux@" in tftp(client, node, by_mac(client))
    finally:
        node.pxectl("cluster", "set", "dhcp=on")


def test_a_profile_with_a_kernel_still_gets_generated_files(node, client):
    """FIELD 57: GRUB's lists are empty."""
    node.pxectl("profile", "add", "own", "--image", "linux", "--kernel", "vmlinuz", "--loader", "bios=pxelinux.0")
    declare(node, client, "own")
    prefix = start(client).removesuffix("pxelinux.0")
    for name in (prefix + by_mac(client), "pxelinux.cfg/default", "grub/grub.cfg", "boot.ipxe"):
        assert "linux@" in tftp(client, node, name), name
    assert tftp(client, node, "grub/x86_64-efi/command.lst") == ""
    assert tftp(client, node, "phone.cfg") == "tftp:phone.cfg"


@pytest.mark.parametrize("profile, loader", [("linux", "ipxe:undionly.kpxe"), ("other", "other:pxelinux.0"), ("site", "tftp:pxelinux.0")])
def test_a_boot_that_is_armed_at_the_menu_begins_only_at_the_next_start(node, client, profile, loader):
    declare(node, client, "site")
    assert tftp(client, node, start(client)) == "tftp:pxelinux.0"
    node.pxectl("boot", "once", client.name, profile)
    assert tftp(client, node, "vmlinuz") == tftp(client, node, "grub/../vmlinuz") == "tftp:vmlinuz"
    assert profile == "linux" or tftp(client, node, "pxelinux.cfg/default") == "tftp:pxelinux.cfg/default"
    assert node.json("boot", "show", client.name)["state"] == "ONCE_ARMED"

    assert tftp(client, node, start(client)) == loader
    if profile == "linux":
        assert tftp(client, node, "autoexec.ipxe") is None
        assert "linux@" in http(client, node, start(client, "ipxe-bios").split("/", 3)[3])
    else:
        assert tftp(client, node, by_mac(client)) is None
        assert tftp(client, node, "vmlinuz") == loader.replace("pxelinux.0", "vmlinuz")
    assert node.json("boot", "show", client.name)["state"] == "ONCE_CLAIMED"
    start(client, "os")
    wait_for("the boot to end", lambda: node.json("boot", "show", client.name)["state"] == "ONCE_DONE")
    node.wait_applied()
    assert start(client) == "pxelinux.0"
    assert tftp(client, node, "pxelinux.cfg/default") == "tftp:pxelinux.cfg/default"


def test_an_erasing_tree_reaches_neither_a_locked_host_nor_a_client_without_its_profile(lab, node, client):
    """U-Boot requests its configuration even if DHCP names no boot file."""
    node.pxectl("profile", "add", "wipe", "--image", "tftp", "--loader", "any=pxelinux.0", "--erases", "yes")
    try:
        start(client)
        assert "LOCALBOOT" in tftp(client, node, "pxelinux.cfg/default")
        assert tftp(client, node, "pxelinux.cfg/default-arm") is tftp(client, node, "boot.scr.uimg") is None
        node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "wipe", "--yes")
        assert tftp(client, node, start(client)) == "tftp:pxelinux.0"
        assert tftp(client, node, "pxelinux.cfg/default") == "tftp:pxelinux.cfg/default"
        node.pxectl("host", "set", client.name, "--locked", "yes")
        assert start(client, UBOOT) == start(client) == ""
        for name in ("pxelinux.cfg/default", "tftp/pxelinux.cfg/default"):
            assert "LOCALBOOT" in tftp(client, node, name)
        assert tftp(client, node, "vmlinuz") is None
        node.pxectl("subnet", "set", "lab", "--profile", "wipe", "--yes")
        node.pxectl("host", "set", client.name, "--profile", "other", "--locked", "no")
        node.pxectl("host", "set", client.name, "--locked", "yes")
        assert start(client).startswith("other@"), "a node that lacks the lease would serve the subnet's tree"
    finally:
        node.pxectl("subnet", "set", "lab", "--profile", "none")
        node.pxectl("profile", "set", "wipe", "--erases", "no")


def test_a_raspberry_pi_gets_its_own_directory(lab, node, client):
    partition = ["start4.elf", "kernel8.img", "cmdline.txt"]
    push(lab, "pi", [*partition, "pieeprom.upd", *(f"1a2b3c4d/{name}" for name in partition), "5e6f7a8b/cmdline.txt"])
    node.pxectl("profile", "add", "pi", "--image", "pi", "--kernel", "kernel8.img", "--args", "quiet")
    declare(node, client, "pi")
    start(client, PI)
    assert tftp(client, node, "1a2b3c4d/cmdline.txt") == "pi:1a2b3c4d/cmdline.txt quiet\n"
    assert tftp(client, node, "1a2b3c4d/pieeprom.upd") is tftp(client, node, "phone.cfg") is None
    assert tftp(client, node, "5e6f7a8b/cmdline.txt") == "pi:5e6f7a8b/cmdline.txt quiet\n"
    assert tftp(client, node, "5e6f7a8b/start4.elf") == tftp(client, node, "00000000/start4.elf") == "pi:start4.elf"

    push(lab, "pis", [f"{serial}/{name}" for serial in ("1a2b3c4d", "5e6f7a8b") for name in partition])
    node.pxectl("profile", "set", "pi", "--image", "pis", "--kernel", "1a2b3c4d/kernel8.img")
    assert start(client, PI) != ""
    assert tftp(client, node, "5e6f7a8b/kernel8.img") == "pis:5e6f7a8b/kernel8.img"


@pytest.mark.full
def test_the_history_tells_a_waiting_menu_from_a_missing_kernel(lab, node, client):
    broken = lab.client("broken", "52:54:00:79:01:01")
    for each in (client, broken):
        declare(node, each, "site")
        for name in (start(each), by_mac(each), "pxelinux.cfg/default"):
            tftp(each, node, name)
    assert tftp(broken, node, "absent/vmlinuz") is None

    def outcome(each):
        return wait_for("its end", lambda: [boot for boot in node.json("boot", "history", each.name)["boots"] if boot["state"] != "BOOT_RUNNING"])[0]

    assert outcome(client)["cause"] == "BOOT_CAUSE_HANDED_OVER"
    assert outcome(broken)["cause"] == "BOOT_CAUSE_FILE_MISSING"


@pytest.mark.parametrize("file, chained", [("boot.ipxe", "/boot.ipxe"), ("http://10.77.0.9/menu.ipxe", "chain http://10.77.0.9/menu.ipxe")])
def test_a_site_with_its_own_ipxe_boots_once(node, client, file, chained):
    node.pxectl("profile", "add", client.name, "--image", "tftp", "--loader", "bios=ipxe/undionly.kpxe", "--loader", f"ipxe={file}")
    declare(node, client, "local")
    node.pxectl("boot", "once", client.name, client.name)
    assert tftp(client, node, start(client)) == "ipxe:undionly.kpxe"
    assert tftp(client, node, "autoexec.ipxe") is None, "the site's script would run without a record"
    assert chained in http(client, node, start(client, "ipxe-x64").split("/", 3)[3].split("&")[0])
    assert node.json("boot", "show", client.name)["tries"] == 1


@pytest.mark.full
@pytest.mark.parametrize("file", ["ipxe/undionly.kpxe", "menu.ipxe"])
def test_the_ipxe_of_a_site_does_not_start_a_one_time_boot_without_a_try(lab, node, client, file):
    """The image has a file with the name of the cluster's iPXE, and is not the machine's usual tree."""
    push(lab, "own-ipxe", ["ipxe/undionly.kpxe", "menu.ipxe"])
    node.pxectl("profile", "add", client.name, "--image", "own-ipxe", "--loader", "bios=ipxe/undionly.kpxe", "--loader", "ipxe=menu.ipxe")
    declare(node, client, "local")
    node.pxectl("boot", "once", client.name, client.name)
    loader = start(client)
    assert tftp(client, node, loader) == "ipxe:undionly.kpxe"
    assert node.json("boot", "show", client.name)["tries"] == 0
    assert tftp(client, node, file) == f"own-ipxe:{file}"
    assert node.json("boot", "show", client.name)["tries"] == 1
