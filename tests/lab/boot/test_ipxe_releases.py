"""The iPXE of Debian 12 and 13, in both DHCP modes. Under UEFI the newer one runs autoexec.ipxe, which names no machine, instead of using DHCP."""

import re

import pytest
from conftest import GUEST
from modes import addresses_of, both_modes
from packaged import package, push_ipxe

from lab import wait_for, wait_machines

pytestmark = [pytest.mark.vm, pytest.mark.full, both_modes]


@pytest.fixture(scope="module")
def site(lab):
    """Each profile tells the kernel its own name."""
    node = lab.nodes[0]
    node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img", timeout=120)
    for name in ("default", "own", "once", "matched"):
        node.pxectl("profile", "add", name, "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--own-ipxe", "yes",
                    "--args", "console=ttyS0 phone={{phone_home}} booted={{profile}}/{{name}}")
    node.pxectl("cluster", "set", "profile=default")
    return lab


def declare(lab, firmware, *options):
    number = next(lab.numbers)
    machine = lab.machine(f"m{number}", f"52:54:00:7d:00:{number:02x}", firmware)
    lab.nodes[0].pxectl("host", "add", machine.name, "--mac", machine.mac, *options)
    return machine


def boot(lab, profiles):
    """Each machine boots its profile, and every node's history says so."""
    try:
        for machine in profiles:
            machine.start()
        markers = [marker for marker, _ in wait_machines(list(profiles))]
    finally:
        for machine in profiles:
            machine.stop()
    for (machine, profile), marker in zip(profiles.items(), markers):
        assert f"booted={profile}/{machine.name}" in machine.console(), machine.last_words()
        assert marker["phone"] == "ok" and marker["ip"] in addresses_of(lab, machine.mac), marker
        for node in lab.nodes:
            wait_for(f"{node.name} to show the boot of {machine.name} as finished",
                     lambda n=node, m=machine: n.json("boot", "history", m.name)["boots"][0]["state"] == "BOOT_REPORTED")
            boots = node.json("boot", "history", machine.name)["boots"]
            assert [boot["profile"] for boot in boots] == [profile], boots
            assert {"STAGE_LOADER", "STAGE_KERNEL", "STAGE_INITRD", "STAGE_SYSTEM"} <= {step.get("stage") for step in boots[0]["steps"]}, boots


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_each_machine_boots_its_own_profile(healthy, site, suite):
    push_ipxe(site, suite)
    bios, uefi, http = (declare(site, firmware, "--profile", "own") for firmware in ("bios", "uefi", "uefi-http"))
    site.nodes[0].pxectl("boot", "once", uefi.name, "once")
    boot(site, {bios: "own", uefi: "once", http: "own"})
    wait_for("the one-time boot to end", lambda: site.nodes[2].json("boot", "show", uefi.name)["state"] == "ONCE_DONE")


def test_a_group_that_matches_a_dhcp_option_applies_although_ipxe_asks_for_autoexec(healthy, site):
    push_ipxe(site, "trixie")
    site.nodes[0].pxectl("group", "add", "by-class", "--match", "user-class=iPXE", "--profile", "matched")
    boot(site, {declare(site, "uefi"): "matched"})


def push_ipxe_for_all_cards(node, directory):
    (directory / "ipxe").mkdir()
    (directory / "ipxe/snponly.efi").write_bytes((package("trixie", "ipxe") / "usr/lib/ipxe/ipxe.efi").read_bytes())
    node.pxectl("image", "push", "ipxe", directory / "ipxe", "--yes")  # it has no loader for BIOS


@pytest.mark.parametrize("position", ["first", "second"])
@pytest.mark.parametrize("firmware", ["bios", "uefi"])
def test_netx_is_the_card_that_booted(healthy, site, tmp_path, firmware, position):
    """The BIOS machine's ROM is iPXE. The UEFI machine loads the build that drives all cards, which runs autoexec.ipxe."""
    node, script = site.nodes[0], tmp_path / "card.ipxe"
    if firmware == "uefi":
        push_ipxe_for_all_cards(node, tmp_path)
    script.write_text("#!ipxe\necho CARD ${netX/mac} ${netX/ip} OF ${net0/mac} ${net1/mac} END\nsleep 600\n")
    profile = f"card{next(site.numbers)}"
    node.pxectl("profile", "add", profile, "--script", script)
    machine, other = declare(site, firmware, "--profile", profile), "52:54:00:7d:01:01"
    machine.qemu = ["-device", f"virtio-net-pci,romfile=,mac={other}" + (",addr=0x10" if position == "first" else "")]
    try:
        machine.start()
        seen = wait_for("the script to run", lambda: re.search(r"CARD (\S*) (\S*) OF (\S*) (\S*) END", machine.console()))
    finally:
        machine.stop()
    assert seen[1] == machine.mac and seen[2] in addresses_of(site, machine.mac), seen[0]
    assert [seen[3], seen[4]] == ([machine.mac, other] if position == "first" else [other, machine.mac])


class TwoCards:
    """The second card has a network of its own inside QEMU, with a TFTP server. The image has a script that loads a file through each card."""

    def __init__(self, lab, directory, firmware):
        self.node, self.directory, self.name = lab.nodes[0], directory, f"cards{next(lab.numbers)}"
        files = directory / "files"
        files.mkdir()
        (files / "file").write_text("content")
        (files / "both.ipxe").write_text(
            "#!ipxe\nset net1/ip 192.0.2.9\nset net1/netmask 255.255.255.0\nimgstat\n"
            f"imgfetch --timeout 4000 http://{self.node.ip}/{self.name}/file && set first yes ||\n"
            "imgfetch --timeout 4000 tftp://192.0.2.2/file && set second yes ||\n"
            "echo CARD ${netX/mac} ${first} ${second} END\nsleep 600\n")
        self.node.pxectl("image", "push", self.name, files)
        self.machine = declare(lab, firmware)
        self.machine.qemu = ["-netdev", f"user,id=n1,restrict=on,net=192.0.2.0/24,tftp={files}",
                             "-device", "virtio-net-pci,romfile=,netdev=n1,mac=52:54:00:7d:01:01,addr=0x10"]

    def start(self, script):
        (self.directory / "own.ipxe").write_text("#!ipxe\n" + script)
        self.node.pxectl("profile", "add", self.name, "--image", self.name, "--script", self.directory / "own.ipxe")
        self.node.pxectl("host", "set", self.machine.name, "--profile", self.name)
        self.machine.start()

    def add_profile(self, *options):
        """Returns the URL of its script."""
        self.node.pxectl("profile", "add", f"{self.name}-next", "--image", self.name, *options)
        return "{{base_url}}/boot/{{mac_dash}}.ipxe?arch=0&profile=" + f"{self.name}-next"

    def check(self):
        seen = wait_for("the script to run", lambda: re.search(r"CARD (\S*) (\S*) (\S*) END", self.machine.console()))
        assert seen.groups() == (self.machine.mac, "yes", "yes"), self.machine.console()
        assert "pxe_probe" not in self.machine.console()  # it would become a part of the initramfs


@pytest.fixture
def cards(healthy, site, tmp_path, request):
    firmware = getattr(request, "param", "bios")
    if firmware == "uefi":
        push_ipxe_for_all_cards(site.nodes[0], tmp_path)
    made = TwoCards(site, tmp_path, firmware)
    yield made
    made.machine.stop()


@pytest.mark.parametrize("cards", ["bios", "uefi"], indirect=True)
def test_a_chained_script_finds_all_cards_open_and_netx_right(cards):
    cards.start("chain {{image_url}}/both.ipxe\n")
    cards.check()


def test_a_loader_that_is_a_script_finds_all_cards_open(cards):
    cards.start(f"ifclose net1\nchain {cards.add_profile('--loader', 'ipxe=both.ipxe')}\n")
    cards.check()


def test_a_kernel_that_is_a_script_waits_for_a_blocked_port(cards):
    """The port is blocked after the profile's script was fetched, and stays so until that script has tried every node."""
    machine = cards.machine
    cards.start(f"imgfetch --name next {cards.add_profile('--kernel', 'both.ipxe')}\nifclose net1\necho FETCHED\n"
                ":open\nimgfetch --timeout 1000 --name test {{base_url}}/ && imgfree test && sleep 1 && goto open ||\necho BLOCKED\nimgexec next\n")
    wait_for("the script to be fetched", lambda: "FETCHED" in machine.console())
    machine.lab.sw("ip", "link", "set", machine.tap, "nomaster")
    wait_for("a round without a reply",
             lambda: len(re.findall(r"http://[\d.:]+/\.\.\.", machine.console().partition("BLOCKED")[2])) > len(machine.lab.nodes))
    assert "Booting" not in machine.console().partition("BLOCKED")[2]
    machine.connect()
    cards.check()
