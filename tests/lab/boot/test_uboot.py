"""Debian's U-Boot for QEMU boots a profile by its command `pxe`."""

import shutil
import struct
import zlib
from pathlib import Path

import pytest
from conftest import GUEST

from lab import wait_machines

pytestmark = [pytest.mark.vm, pytest.mark.full]

MAC = "52:54:00:7b:00:01"
# Linux does not reserve the memory that initrdmem= names, and sometimes unpacks itself there. mem= keeps it below that address.
INITRD_AT = "0x10000000"
ARGS = f"console=ttyS0 quiet no_timer_check mem={INITRD_AT}"
# The x86 build neither runs `pxe` by itself nor sends an architecture, so a script makes it behave like an arm64 board. Its `pxe` also
# gives the kernel a wrong size for the initrd, so the script loads that file.
SCRIPT = f"""setenv autoload no; setenv bootp_arch 0x16; setenv pxefile_addr_r 0x900000
dhcp && tftpboot {INITRD_AT} initrd.img && pxe get && pxe boot
reset
"""


def script_image(commands):
    """What `mkimage -A x86 -T script` makes."""
    data = struct.pack("!II", len(commands), 0) + commands.encode()

    def header(checksum):
        return struct.pack("!7I4B32x", 0x27051956, checksum, 0, len(data), 0, 0, zlib.crc32(data), 5, 3, 6, 0)
    return header(zlib.crc32(header(0))) + data


def test_u_boot_starts_the_kernel_of_a_one_time_boot(lab, tmp_path):
    node = lab.nodes[0]
    for name in ("vmlinuz", "initrd.img"):
        shutil.copyfile(Path(GUEST) / name, tmp_path / name)
    (tmp_path / "boot.scr.uimg").write_bytes(script_image(SCRIPT))
    node.pxectl("image", "push", "tiny", tmp_path)
    node.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz",
                "--args", f"{ARGS} initrdmem={INITRD_AT},{(tmp_path / 'initrd.img').stat().st_size} " "phone={{phone_home}}")
    node.pxectl("host", "add", "board", "--mac", MAC, "--profile", "local")
    node.pxectl("boot", "once", "board", "tiny")
    machine = lab.machine("board", MAC, "u-boot")
    machine.start()
    try:
        (marker, _), = wait_machines([machine])
    finally:
        machine.stop()
    assert marker["payload"] == "ok" and marker["phone"] == "ok", marker
    assert "Ignoring unknown command" not in machine.console()
    node.pxectl("boot", "show", "board", "--wait")
    assert node.json("boot", "show", "board")["tries"] == 1
