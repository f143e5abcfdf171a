"""What an installed server with a bond must do, seen from its switch, from its neighbours, and over SSH."""

import ipaddress
import json

from open_vswitch import JUMBO, Neighbour
from vlans import Vlan

from lab import LabError, wait_for, wait_without

BOOT_S = 1200
RUNS = "/etc/installed"  # has a line for each run of the script
FIRST_BOOT = f"date >>{RUNS}"


def add_vlan(switch, number, addressing):
    """A VLAN with jumbo frames and a subnet of each family, which the nodes serve. Its gateway must not become a default route."""
    lab, vlan = switch.lab, Vlan(switch.lab, number)
    for node in lab.nodes:
        vlan.plug(node)
    switch.add_uplink(vlan.bridge, number)
    options = ("--vlan", number, "--mtu", JUMBO, "--addressing", addressing)
    vlan.declare(*options, "--gateway", f"{vlan.prefix}9")
    lab.nodes[0].pxectl("subnet", "add", f"{vlan.name}-6", f"{vlan.prefix6}/64", "--interface", vlan.interface, *options)


def without_prefixes(addresses):
    """The value of --ip for the addresses of a BondedServer."""
    return ",".join(text.split("/")[0] for texts in addresses.values() for text in texts)


def run_until(machines, what, condition):
    """QEMU exits when its machine restarts, so this starts it again."""
    def is_met():
        for machine in machines:
            if machine.process.poll() is not None:
                assert machine.process.returncode == 0, machine.process.stderr.read()
                machine.stop()
                machine.start()
        return condition()
    return wait_for(what, is_met, BOOT_S, every=1)


class BondedServer:
    """`addresses` has the server's addresses, with their prefix lengths, for each VLAN. VLAN 0 is untagged, and the others have jumbo frames.
    `bond_mac` is that of the card which the host declares first. `ssh(command, check)` returns the output of a command."""

    def __init__(self, machine, bond_mac, addresses, ssh):
        self.machine, self.bond_mac, self.ssh = machine, bond_mac, ssh
        self.addresses = {vlan: [ipaddress.ip_interface(text) for text in texts] for vlan, texts in addresses.items()}
        self.neighbours = {vlan: Neighbour(machine.switch, vlan, [address.network for address in own]) for vlan, own in self.addresses.items()}

    def wait_for_system(self):
        """Until its last unit has started."""
        state = "timeout 60 systemctl is-system-running --wait"
        wait_for("the system to start", lambda: self.ssh(state, check=False) in ("running", "degraded"), BOOT_S, every=5)
        assert self.ssh("systemctl --failed --no-legend") == ""

    def wait_for_lacp(self, cards):
        machine = self.machine
        wait_for(f"LACP on the cards {cards}",
                 lambda: machine.switch.lacp_partners(machine.name) == {machine.taps[card]: self.bond_mac for card in cards})

    def wait_for_packets(self):
        wait_without("the server to answer on every address", lambda: [
            f"no reply from {address.ip}" for vlan, own in self.addresses.items() for address in own
            if not self.neighbours[vlan].reaches(address.ip, JUMBO if vlan else 1500)])

    def check_addresses(self):
        """It has no other address, and none on a card. Its one default route leads to the first address of the untagged network."""
        links = json.loads(self.ssh("ip -json -details address"))
        found = {(link["linkinfo"]["info_data"].get("id", 0) if "info_kind" in link.get("linkinfo", {}) else link["ifname"], address["local"])
                 for link in links for address in link["addr_info"] if address["scope"] == "global"}
        assert found == {(vlan, str(address.ip)) for vlan, own in self.addresses.items() for address in own}
        assert [route["gateway"] for route in json.loads(self.ssh("ip -json route show default"))] == [str(self.addresses[0][0].network[1])]

    def check_loss_of(self, card):
        """The bond must notice the carrier. A timeout of LACP would also restore the traffic, but later."""
        self.machine.set_link(card, False)
        self.wait_for_lacp([1 - card])
        self.wait_for_packets()
        assert self.ssh("cat /proc/net/bonding/*").count("MII Status: down") == 1
        self.machine.set_link(card, True)
        self.wait_for_lacp([0, 1])

    def check_network(self):
        self.wait_for_lacp([0, 1])
        self.wait_for_packets()
        self.check_addresses()
        for card in (0, 1):
            self.check_loss_of(card)
        self.wait_for_packets()

    def restart(self):
        self.ssh("$(command -v sudo) systemctl reboot", check=False)
        wait_for("the machine to restart", lambda: self.machine.process.poll() is not None, BOOT_S)
        self.machine.stop()
        self.machine.start()

    def check_two_boots(self):
        """The installed system has reported its first boot, for which the variable first_boot was FIRST_BOOT."""
        try:
            self.wait_for_system()
            first_run, = self.ssh(f"cat {RUNS}").splitlines()
            self.check_network()
            self.restart()
            self.wait_for_system()
            self.check_network()
            assert self.ssh(f"cat {RUNS}; systemctl is-active pxecluster-first-boot", check=False).splitlines() == [first_run, "inactive"]
        except LabError as error:
            raise LabError("\n".join([str(error), self.machine.switch.show("lacp/show"), self.machine.last_words()])) from None
