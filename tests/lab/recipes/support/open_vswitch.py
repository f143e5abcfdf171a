"""Open vSwitch as the switch of a rack, and machines with two cards on it. Its datapath runs in user space, so it needs no kernel module."""

import ipaddress
import os
import re
import socket
import subprocess

from unpacked import unpacked

from lab import Machine, run, spawn, wait_for

JUMBO = 9000
PORT_MTU = 9216


class Switch:
    """Its untagged VLAN is the lab's segment. It runs in the namespace of the lab's bridges, and ends with the lab."""

    def __init__(self, lab):
        self.lab, self.dir, self.package = lab, lab.dir / "ovs", unpacked("openvswitch-switch")
        self.dir.mkdir()
        self.environment = {**os.environ, **{f"OVS_{kind}DIR": str(self.dir) for kind in ("RUN", "LOG", "DB", "SYSCONF")}}
        run("ovsdb-tool", "create", self.dir / "conf.db", self.package / "usr/share/openvswitch/vswitch.ovsschema")
        self.start("ovsdb-server", f"--remote=punix:{self.dir}/db.sock")
        wait_for("the switch's database", (self.dir / "db.sock").exists)
        self.configure("--retry", "--no-wait", "init")
        self.start(self.package / "usr/lib/openvswitch-switch/ovs-vswitchd", "--disable-system")
        self.configure("add-br", "rack", "--", "set", "bridge", "rack", "datapath_type=netdev")
        self.add_uplink("br0")

    def start(self, *words):
        """The daemons take precedence over the machines, because a late LACP packet ends a link's membership."""
        spawn(["ip", "netns", "exec", self.lab.switch, *words, "--pidfile", "--log-file"], nice=-5, env=self.environment, stderr=subprocess.DEVNULL)

    def configure(self, *words):
        run(self.package / "usr/bin/ovs-vsctl", *words, env=self.environment)

    def show(self, *words):
        return run("ovs-appctl", *words, env=self.environment).stdout

    def prepare_port(self, port):
        self.lab.sw("ip", "link", "set", port, "nomaster", "mtu", PORT_MTU, "addrgenmode", "none")
        self.lab.sw("ip", "link", "set", port, "up")

    def add_access_port(self, port, vlan):
        self.prepare_port(port)
        self.configure("add-port", "rack", port, f"tag={vlan}")

    def add_uplink(self, bridge, vlan=0):
        """Connects a bridge of the lab to a VLAN. The datapath neither completes checksums nor splits segments, so the kernel must."""
        self.lab.sw("ip", "link", "add", f"up{vlan}", "type", "veth", "peer", "name", f"down{vlan}")
        self.lab.sw("ethtool", "-K", f"down{vlan}", "tx", "off")
        self.lab.sw("ip", "link", "set", f"down{vlan}", "addrgenmode", "none", "master", bridge, "up")
        self.add_access_port(f"up{vlan}", vlan)

    def add_bond(self, name, ports):
        """A trunk. Until the machine speaks LACP, which firmware and installers do not, the first port works alone."""
        for port in ports:
            self.prepare_port(port)
        self.configure("add-bond", "rack", name, *ports, "bond_mode=balance-tcp", "lacp=active", "other_config:lacp-time=fast",
                       "other_config:lacp-fallback-ab=true", f"other_config:bond-primary={ports[0]}")

    def lacp_partners(self, bond):
        """For each port on which both sides collect and distribute, the system ID of the partner."""
        members = re.split(r"^member: ", self.show("lacp/show", bond), flags=re.M)[1:]
        return {member.split(":")[0]: re.search(r"partner sys_id: (\S+)", member)[1] for member in members
                if ": current attached" in member and member.count("synchronized collecting distributing") == 2}


class Neighbour:
    """A host on one VLAN of the switch, with the ninth address of each network. It reassembles no fragments, so it receives a large reply
    only if that was one packet."""

    def __init__(self, switch, vlan, networks):
        port = f"peer{vlan}"
        self.ns = f"{switch.lab.name}-{port}"
        switch.lab.add_host(self.ns, port, None, None)
        switch.add_access_port(port, vlan)
        run("ip", "netns", "exec", self.ns, "sysctl", "net.ipv6.conf.eth0.accept_ra=0",
            *(f"net.{family}frag_{limit}_thresh=0" for family in ("ipv4.ip", "ipv6.ip6") for limit in ("low", "high")))
        run("ip", "-n", self.ns, "link", "set", "eth0", "mtu", JUMBO)
        for network in networks:
            run("ip", "-n", self.ns, "addr", "add", f"{network[9]}/{network.prefixlen}", "dev", "eth0", *(["nodad"] if network.version == 6 else []))

    def reaches(self, ip, packet_bytes):
        headers = 28 if ipaddress.ip_address(ip).version == 4 else 48
        return run("ip", "netns", "exec", self.ns, "busybox", "ping", "-c1", "-W2", "-s", packet_bytes - headers, ip, check=False).returncode == 0


class BondedMachine(Machine):
    """It boots from the first of its two cards, whose ports are one bond of the switch."""

    def __init__(self, switch, name, macs, firmware, qemu=(), **options):
        super().__init__(switch.lab, name, macs[0], firmware, **options)
        self.switch, self.macs, self.taps, self.monitor = switch, macs, [self.tap, f"u{name}"], switch.dir / f"{name}.monitor"
        # Linux aggregates only cards that report a speed. The switch's datapath does not complete checksums.
        properties = [word for value in ("speed=10000", "duplex=full", "csum=off") for word in ("-global", f"virtio-net-device.{value}")]
        self.qemu = [*qemu, *properties, "-monitor", f"unix:{self.monitor},server,nowait",
                     "-netdev", f"tap,id=n1,ifname={self.taps[1]},script=no,downscript=no",
                     "-device", f"virtio-net-pci,romfile=,netdev=n1,mac={macs[1]},addr=0x10"]
        for tap in self.taps:
            self.lab.sw("ip", "tuntap", "add", tap, "mode", "tap")
        switch.add_bond(name, self.taps)

    def connect(self):
        """The cables stay in the switch, which sees a carrier while QEMU runs."""

    def disconnect(self):
        pass

    def set_link(self, card, is_up):
        """Both ends lose or regain the carrier, as with a cable."""
        self.lab.sw("ip", "link", "set", self.taps[card], "up" if is_up else "down")
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.connect(str(self.monitor))
            monitor.sendall(f"set_link n{card} {'on' if is_up else 'off'}\ninfo status\n".encode())
            with monitor.makefile("rb") as replies:
                next(line for line in replies if line.startswith(b"VM status"))
