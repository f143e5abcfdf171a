"""Proxy mode with real firmware: another server gives the addresses and knows nothing of booting; three nodes say what to boot."""

import pytest
from conftest import GUEST
from modes import proxy_mode
from rawclient import RawClient

from lab import wait_for, wait_machines

pytestmark = proxy_mode


@pytest.fixture(scope="module")
def beside(lab):
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img", timeout=120)
    node.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img",
                "--args", "console=ttyS0 quiet phone={{base_url}}/phone-home/{{mac}}")
    node.pxectl("profile", "add", "choice", "--menu-item", "Linux=tiny", "--menu-item", "Disk=local", "--menu-timeout", "3s",
                "--menu-prompt", "Wait")
    node.pxectl("subnet", "set", "lab", "--profile", "tiny")
    return lab


def boot(lab, machines):
    """All of them; their addresses."""
    try:
        for machine in machines:
            machine.start()
        markers = [marker for marker, _ in wait_machines(machines)]
    finally:
        for machine in machines:
            machine.stop()
    for marker in markers:
        assert marker["payload"] == "ok" and marker["phone"] == "ok", marker
        assert marker["ip"].startswith("10.77.0.2"), marker
    assert lab.nodes[0].json("lease", "list")["leases"] == []
    return [marker["ip"] for marker in markers]


@pytest.mark.vm
@pytest.mark.full
def test_bios_and_uefi_boot_beside_another_server(healthy, beside):
    """FIELD 29, 30, 32, 39, 40: iPXE in ROM, which waits two seconds for a proxy, and EDK2, which asks port 4011."""
    machines = [healthy.machine("b1", "52:54:00:7c:00:01", "bios"), healthy.machine("u1", "52:54:00:7c:00:02", "uefi")]
    addresses = boot(healthy, machines)
    # What their systems log is known to be theirs, though the cluster gave no address.
    node = healthy.nodes[0]
    node.pxectl("cluster", "set", "syslog=yes")
    sender = healthy.client("logs", "52:54:00:7c:00:06")
    for machine, address in zip(machines, addresses):
        sender.run("ip", "addr", "replace", f"{address}/24", "dev", "eth0")

        def logged(mac=machine.mac, ip=address):
            sender.run("bash", "-c", f"printf '<13>of {ip}' >/dev/udp/{node.ip}/514", check=False)
            return f"of {ip}" in healthy.nodes[1].pxectl("boot", "log", mac).stdout
        wait_for(f"the line of {machine.name} in its log", logged, every=0.3)
        sender.run("ip", "addr", "del", f"{address}/24", "dev", "eth0")


@pytest.mark.vm
@pytest.mark.full
def test_a_menu_boots_its_first_item_when_nobody_chooses(healthy, beside):
    """FIELD 31, 37: iPXE's own menu, for BIOS and UEFI alike."""
    healthy.nodes[1].pxectl("subnet", "set", "lab", "--profile", "choice")
    boot(healthy, [healthy.machine("b2", "52:54:00:7c:00:03", "bios"), healthy.machine("u2", "52:54:00:7c:00:04", "uefi")])
    healthy.nodes[1].pxectl("subnet", "set", "lab", "--profile", "tiny")


def test_one_node_answers_and_another_when_it_is_dead(healthy, beside):
    """[P5] The client that a dead node would have answered is answered by a living one."""
    options = {"60": b"PXEClient:Arch:00000:UNDI:002001".hex(), "93": "0000"}
    raw = RawClient(healthy.client("m1", "52:54:00:7c:00:05"))
    try:
        def boots(xid):
            raw.ask("send", type="discover", xid=xid, broadcast=True, options=options)
            return [r for r in raw.ask("collect", seconds=2) if r["xid"] == xid and r["ip"] == "0.0.0.0"]
        heard = boots(0x7c01)
        assert len(heard) == 1, heard
        first = next(node for node in healthy.nodes if node.ip == heard[0]["from"])
        first.kill()
        heard = wait_for("another node", lambda: boots(0x7c02))
        assert all(r["from"] != first.ip for r in heard), heard
        first.start()
    finally:
        raw.close()
