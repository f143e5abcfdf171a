"""A router keeps DHCP and names one boot server and one file, and the cluster has dhcp=off (deploy/docs/proxy.md)."""

import contextlib
import subprocess

import pytest
from conftest import GUEST

from lab import PREFIX, run, spawn, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]

SERVICE = f"{PREFIX}.5"
ARGS = "console=ttyS0 quiet"


@pytest.fixture(scope="module")
def site(lab):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "dhcp=off", f"service={SERVICE}")
    for loader in ("ipxe", "pxelinux", "grub", "shim"):
        node.pxectl("image", "add-loaders", loader)
    node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img")
    for name, more in (("usual", ""), ("own", " phone={{base_url}}/phone-home/{{mac}}")):
        node.pxectl("profile", "add", name, "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", ARGS + more)
    node.pxectl("subnet", "set", "lab", "--profile", "usual")
    run("ip", "netns", "exec", f"{lab.name}-gw", "ethtool", "-K", "eth0", "tx", "off")
    wait_for("the service address", lambda: lab.holders(SERVICE))
    return lab


@contextlib.contextmanager
def booting(lab, firmware, file, mac):
    router = spawn(["ip", "netns", "exec", f"{lab.name}-gw", "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--no-ping", "--leasefile-ro",
                    f"--dhcp-range={PREFIX}.210,{PREFIX}.250,1h", "--dhcp-no-override", f"--dhcp-boot={file},,{SERVICE}"],
                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    machine = lab.machine("m" + mac[-2:], mac, firmware, first=True)
    try:
        machine.start()
        yield machine
    finally:
        machine.stop()
        router.terminate()
        router.wait()


def new_mac(lab):
    return f"52:54:00:7e:00:{next(lab.numbers):02x}"


def wait_result(lab, mac):
    """The machine's boots, once every node has the same result for them."""
    def results(node):
        return [(boot["profile"], boot["cause"].removeprefix("BOOT_CAUSE_")) for boot in node.json("boot", "history", mac)["boots"]]

    def agreed():
        found = [results(node) for node in lab.nodes]
        return found.count(found[0]) == len(found) and all(cause != "NONE" for _, cause in found[0]) and found[0]
    return wait_for("the result of the boot", agreed, every=0.5)


def test_unknown_machines_have_a_true_history(site):
    """The cluster has no hosts yet, so an iPXE ROM is never asked for its MAC address. The cases share their wait for the result."""
    expected = {}
    for file, result in (("pxelinux/pxelinux.0", "HANDED_OVER"), ("boot.ipxe", "HANDED_OVER"), ("pxelinux/typo.0", "FILE_MISSING"),
                         ("ipxe/undionly.kpxe", "LOADER_LOOP")):
        mac = new_mac(site)
        expected[mac] = result
        with booting(site, "bios", file, mac) as machine:
            if result == "HANDED_OVER":
                assert machine.wait(timeout=100)[0]["payload"] == "ok"
            elif result == "FILE_MISSING":
                wait_for("the firmware to give up", lambda: "No more network devices" in machine.console())
            else:
                wait_for("the loop", lambda: machine.console().count("undionly.kpxe... ok") >= 4)
    for mac, result in expected.items():
        (profile, cause), = wait_result(site, mac)
        assert cause == result and (profile == "usual" or result != "HANDED_OVER"), (mac, profile, cause)


@pytest.mark.parametrize("firmware, file, boots", [("bios", "pxelinux/pxelinux.0", 2), ("bios", "boot.ipxe", 1), ("uefi", "grub/grubx64.efi", 1),
                                                   ("uefi-secure", "shim/shimx64.efi", 1)])
def test_a_host_boots_its_own_profile(site, firmware, file, boots):
    mac = new_mac(site)
    site.nodes[0].pxectl("host", "add", "h" + mac[-2:], "--mac", mac, "--profile", "own")
    for _ in range(boots):
        with booting(site, firmware, file, mac) as machine:
            marker, _ = machine.wait(timeout=100)
            assert marker["payload"] == marker["phone"] == "ok"
    assert wait_result(site, mac) == [("own", "REPORTED")] * boots


def test_a_one_time_boot_is_served_once(site):
    node, mac = site.nodes[0], new_mac(site)
    node.pxectl("host", "add", "once", "--mac", mac, "--profile", "local")
    node.pxectl("boot", "once", "once", "own")
    with booting(site, "bios", "pxelinux/pxelinux.0", mac) as machine:
        assert machine.wait(timeout=100)[0]["phone"] == "ok"
    with booting(site, "bios", "pxelinux/pxelinux.0", mac):
        wait_for("the second boot", lambda: len(node.json("boot", "history", mac)["boots"]) == 2)
        assert sorted(wait_result(site, mac)) == [("local", "LOCAL_DISK"), ("own", "REPORTED")]
