"""A host that is declared only by its switch port, with iPXE's ROM and with OVMF behind dhcrelay."""

import pytest
from conftest import GUEST
from switches import Switch

from lab import DISK_MARKER, make_disk, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

NUMBERS = {"bios": 21, "uefi": 22}
# OVMF would try HTTP Boot for minutes before the disk, so the test stops when it gives up PXE.
LEFT_THE_NETWORK = {"bios": DISK_MARKER, "uefi": "BdsDxe: failed to load Boot"}


@pytest.fixture(scope="module")
def switch(lab):
    """Unknown machines get the installer."""
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img")
    (answers := lab.dir / "answers").write_text("{{permit_url}}")
    node.pxectl("profile", "add", "install", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--ends", "report",
                "--template", f"answers={answers}", "--var", "role=none", "--every-boot", "yes",
                "--args", "console=ttyS0 loglevel=6 host={{name}}/{{vars.role}} phone={{phone_home}}")
    node.pxectl("group", "add", "new", "--match", "known=no", "--profile", "install")
    with Switch(lab, 78) as made:
        yield made


@pytest.mark.parametrize("firmware", NUMBERS)
def test_a_host_by_circuit_installs_once_and_not_when_locked(lab, switch, firmware):
    node, number = lab.nodes[0], NUMBERS[firmware]
    name, port, ip = f"slot{number}", f"swp{number}", f"{switch.prefix}{number}"
    node.pxectl("host", "add", name, "--circuit", port, "--ip", ip, "--profile", "local", "--var", "role=db")
    node.pxectl("boot", "once", name, "install")
    machine = lab.machine(name, f"52:54:00:7d:00:{number}", firmware, bridge=switch.cable(port), disk=make_disk(lab.dir / f"{name}.disk"))
    try:
        machine.start()
        marker, _ = machine.wait()
        assert (marker["ip"], marker["phone"]) == (ip, "ok") and f" host={name}/db " in machine.console()
        assert node.json("boot", "show", name)["tries"] == 1

        node.pxectl("host", "set", name, "--profile", "install")
        node.pxectl("host", "set", name, "--locked", "yes")
        with lab.receiving("dhcp_discover"):
            machine.start()
        wait_for("the end of the network boot", lambda: LEFT_THE_NETWORK[firmware] in machine.console() or machine.marker(), 300)
        assert not machine.marker() and "vmlinuz" not in machine.console()
        assert "is locked" in node.pxectl("boot", "explain", machine.mac).stdout
    finally:
        machine.stop()
