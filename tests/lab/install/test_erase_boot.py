"""No unwanted erasure (P10) with OVMF and Debian's iPXE, which often repeats its transaction ids when it restarts."""

import signal

import pytest
from conftest import GUEST

from lab import wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

MAC = "52:54:00:73:00:07"
TRIES = 4


def kernels(lab):
    return sum("HTTP done" in line and "[kernel of install]" in line for node in lab.nodes for line in node.logged().splitlines()
               if "reported by" not in line)


def test_restarts_count_as_tries_and_a_stale_node_does_not_install_again(healthy):
    one, _, stale = healthy.nodes
    one.pxectl("image", "add-loaders", "ipxe", timeout=120)
    one.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img", timeout=120)
    one.pxectl("profile", "add", "install", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--ends", "report")
    one.pxectl("host", "add", "n07", "--mac", MAC, "--profile", "local")
    one.pxectl("boot", "once", "n07", "install", "--tries", str(TRIES + 1))
    machine = healthy.machine("n07", MAC, "uefi")
    try:
        # The power fails before the system runs, so only the boot number can tell the starts apart.
        for start in range(1, TRIES + 1):
            machine.start()
            wait_for(f"the kernel of start {start}", lambda count=start: kernels(healthy) == count, 300, every=0.05)
            machine.stop()
            assert one.json("boot", "show", "n07")["tries"] == start

        healthy.wait_equal()
        assert stale.kill(signal.SIGTERM) == 0
        one.exec("curl", "-sf", "--noproxy", "*", f"http://{one.ip}/phone-home/{MAC}?status=ok")
        assert one.json("boot", "show", "n07")["state"] == "ONCE_DONE"
        for node in healthy.nodes[:2]:
            node.kill(signal.SIGKILL)
        stale.start()
        machine.start()
        wait_for("the machine to wait for a quorum", lambda: "Trying again, 2 of" in machine.console(), 300)
        one.start()
        wait_for("the machine to be sent to its disk", lambda: "Booting from the local disk" in machine.console())
        assert kernels(healthy) == TRIES
    finally:
        machine.stop()
