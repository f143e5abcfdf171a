"""A node whose boot interface is a VLAN on an LACP bond. It runs in a virtual machine, because this host's kernel may have neither."""

import re
import shutil
from pathlib import Path

import pytest
import routed
from open_vswitch import BondedMachine, Switch
from test_disks_boot import make_initrd, unpack_packages

from lab import PREFIX, wait_for

pytestmark = [pytest.mark.release, pytest.mark.vm]

VLAN, ADDRESS, START_S = 30, f"{PREFIX}.13", 900
MODULES = ["virtio_pci", "virtio_net", "bonding", "8021q", "crc32c", "nf_tables", "nft_fib_netdev", "nft_fib_inet"]


def start_node(lab):
    top, switch = lab.dir / "guest", Switch(lab)
    switch.configure("set", "port", "up0", f"tag={VLAN}")
    version = unpack_packages(top / "tree")
    programs = [*map(shutil.which, ["busybox", "ip"]), lab.bin / "node/pxed", lab.bin / "ctl/pxectl"]
    init = (Path(__file__).parents[1] / "guest/node-guest").read_text()
    initrd = make_initrd(top / "tree", version, top / "root", programs, {"init": init}, MODULES)
    token = lab.nodes[0].pxectl("cluster", "token", "create", "--for", "bonded").stdout.split()[0]
    guest = BondedMachine(switch, "node", ["52:54:00:7a:00:01", "52:54:00:7a:00:02"], "bios", memory=1024, first=True, qemu=[
        "-kernel", top / f"tree/boot/vmlinuz-{version}", "-initrd", initrd, "-device", "virtio-rng-pci",
        "-append", f"console=ttyS0 quiet panic=-1 no_timer_check mitigations=off vlan={VLAN} address={ADDRESS} token={token}"])
    guest.start()
    return guest


def test_a_node_on_a_vlan_over_a_bond_serves_with_either_link():
    with routed.cluster(2) as lab:
        first, addresses = lab.nodes[0], lab.service[::2]
        for kind, name in (("pool", "far"), ("subnet", "far"), ("subnet", "far6")):
            first.pxectl(kind, "remove", name, "--yes")
        first.pxectl("cluster", "set", "service=" + ",".join(addresses), "service-mac=yes")
        guest, racks = start_node(lab), [routed.Rack(lab, family) for family in "46"]

        def shown():
            assert guest.process.poll() is None
            return next((row for row in first.status()["nodes"] if row["name"] == "bonded"), {})

        def boot_with(cards):
            wait_for(f"LACP on the cards {cards}", lambda: set(guest.switch.lacp_partners(guest.name)) == {guest.taps[card] for card in cards})
            wait_for("the guest to own all addresses", lambda: len(shown().get("held_ip", [])) == len(addresses), 240, every=1)
            for rack in racks:
                mac = rack.new_mac()
                assert rack.boots(mac) and set(rack.servers) <= set(addresses)
                wait_for("the guest to log the kernel", lambda mac=mac: re.search(f"{mac} +HTTP done .*vmlinuz", guest.console()))
        try:
            wait_for("the guest to join", lambda: shown().get("state") == "ok", START_S, every=2)
            wait_for("its virtual MAC addresses", lambda: shown().get("service_mac_lack", "NONE").endswith("NONE"), every=1)
            lab.wait_healthy()
            for node in lab.nodes:
                first.pxectl("node", "drain", node.name, check=False)
            boot_with([0, 1])
            for card in (0, 1):
                guest.set_link(card, False)
                boot_with([1 - card])
                guest.set_link(card, True)
                boot_with([0, 1])
            for node in lab.nodes:
                first.pxectl("node", "undrain", node.name)
            lab.wait_healthy()
            assert "leaves the machines" not in guest.console()
        finally:
            guest.stop()
            print(guest.console())
        assert all(rack.boots(rack.new_mac()) for rack in racks)
