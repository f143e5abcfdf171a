"""The TCP of firmware and boot loaders accepts a download that another node continues."""

import shutil
from pathlib import Path

import continuation
import guest6
import pytest
import signing
from conftest import GUEST
from continuation import SERVICE, moved, speed_up
from packaged import package
from secure_site import GRUBS
from test_service import holder

from lab import wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

BOOT_S = 600


@pytest.fixture(scope="module")
def lab():
    with continuation.cluster() as made:
        node, folder = made.nodes[0], made.dir / "linux"
        folder.mkdir()
        for name in ("vmlinuz", "initrd.img"):
            shutil.copy(Path(GUEST, name), folder)
        shutil.copy(signing.SHIM, folder / "shimx64.efi")
        shutil.copy(package("trixie", "grub-efi-amd64-signed") / GRUBS / "grubnetx64.efi.signed", folder / "grubx64.efi")
        node.pxectl("image", "push", "linux", folder)
        node.pxectl("image", "add-loaders", "ipxe")
        for name, options in {"ipxe": [], "grub": ["--chain", "shim", "--shim", "shimx64.efi"]}.items():
            node.pxectl("profile", "add", name, "--image", "linux", "--kernel", "vmlinuz", "--initrd", "initrd.img",
                        "--args", "console=ttyS0 quiet no_timer_check", *options)
        made.use_virtual_macs()
        yield made


@pytest.mark.parametrize("firmware, profile, files", [("bios", "ipxe", ["vmlinuz"]),
                                                      ("uefi-http", "grub", ["shimx64.efi", "grubx64.efi", "vmlinuz"])])
def test_a_machine_boots_although_each_download_loses_its_node(healthy, firmware, profile, files):
    """OVMF's HTTP Boot loads shim, which loads GRUB through the firmware. GRUB and iPXE have their own TCP."""
    def steps(node, file):
        boots = node.json("boot", "history", machine.name, check=False).get("boots", [])
        return [step for boot in boots for step in boot["steps"] if step["kind"].startswith("EVENT_HTTP") and file in step["text"]]
    lab = healthy
    machine = lab.machine(profile, f"52:54:00:76:44:{next(lab.numbers):02x}", firmware)
    guest6.declare(lab, machine, profile)
    try:
        machine.start()
        for file in files:
            lab.limit_rate(machine.tap, "2mbit")
            wait_for(f"the download of {file}", lambda file=file: steps(holder(lab, SERVICE), file), timeout=BOOT_S)
            with moved(lab, "power"):
                if file == files[-1]:
                    speed_up(lab, machine.tap)
        assert machine.wait(BOOT_S)[0]["payload"] == "ok"
    finally:
        machine.stop()
    history = holder(lab, SERVICE).pxectl("boot", "history", machine.name).stdout
    assert any(step["kind"] == "EVENT_HTTP_DONE" and "taken over at" in step["text"] for step in steps(holder(lab, SERVICE), "vmlinuz")), history
    assert machine.console().count("Start HTTP Boot") <= 1
