"""An access switch that routes its own subnet and relays DHCP with ISC's dhcrelay. The circuit ID is the name of the port."""

import contextlib

from test_relay import relaying

from lab import PREFIX, run


class Switch(contextlib.ExitStack):
    """Its subnet is 10.NUMBER.0.0/24. servers: the addresses to which it relays, by default those of all nodes."""

    def __init__(self, lab, number, servers=None):
        super().__init__()
        self.lab, self.number, self.servers, self.ports = lab, number, servers, []
        self.name, self.prefix, self.uplink = f"leaf{number}", f"10.{number}.0.", f"{PREFIX}.{number}"
        self.router = lab.client(self.name, f"52:54:00:79:02:{number:02x}")
        self.router.run("sh", "-ec", f"ip addr add {self.uplink}/24 dev eth0; ip link add vlan up type bridge forward_delay 0; "
                                     f"ip addr add {self.prefix}1/24 dev vlan; sysctl -qw net.ipv4.ip_forward=1")
        for node in lab.nodes:
            node.exec("ip", "route", "add", f"{self.prefix}0/24", "via", self.uplink)
        lab.nodes[0].pxectl("subnet", "add", self.name, f"{self.prefix}0/24", "--gateway", f"{self.prefix}1")
        lab.nodes[0].pxectl("pool", "add", self.name, "--subnet", self.name, "--range", f"{self.prefix}150-{self.prefix}199")

    def cable(self, port):
        """Returns the bridge that stands for the cable of this port. Ports are isolated, so the relay receives a broadcast at only one."""
        bridge = f"c{self.number}{port}"
        if port not in self.ports:
            self.ports.append(port)
            run("ip", "-n", self.lab.switch, "-batch", "-", input=(
                f"link add {bridge} up type bridge forward_delay 0\n"
                f"link add u{bridge} up master {bridge} type veth peer name {port} netns {self.router.ns}\n"))
            self.router.run("sh", "-ec", f"ip link set {port} master vlan; ip link set {port} type bridge_slave isolated on; "
                                         f"ip addr add {self.prefix}1/32 dev {port}; ethtool -K {port} tx off; ip link set {port} up")
            self.start_relay()
        return bridge

    def plug(self, client, port):
        self.lab.sw("ip", "link", "set", client.name, "master", self.cable(port))
        client.forget_address()

    def start_relay(self):
        """A request that already has option 82 keeps it."""
        self.stop_relay()
        downstream = [word for port in self.ports for word in ("-id", port)]
        self.enter_context(relaying(self.lab, self.router, "-m", "forward", *downstream, "-iu", "eth0", servers=self.servers))

    def stop_relay(self):
        self.close()
