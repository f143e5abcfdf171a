"""A site with one TFTP tree, which dnsmasq serves first, and the cluster after the steps of deploy/docs/migration.md."""

import contextlib
import threading
from collections.abc import Iterator

from serving import running
from tftp_wire import DATA, Recording

from lab import PREFIX, Lab, Node, wait_for

SERVICE = f"{PREFIX}.50"
CONF = f"""\
port=0
interface=eth0
dhcp-range={PREFIX}.100,{PREFIX}.199,255.255.255.0,1h
dhcp-option=option:router,{PREFIX}.1
dhcp-authoritative
enable-tftp
"""


class MovedSite:
    def __init__(self, lab: Lab, interface: str = "eth0") -> None:
        self.lab, self.interface = lab, interface  # the nodes' interface on which machines boot
        self.root, self.conf, self.leases = lab.dir / "tftproot", lab.dir / "dnsmasq.conf", lab.dir / "dnsmasq.leases"
        self.root.mkdir()
        self.leases.touch()

    def configure(self, lines: str) -> None:
        self.conf.write_text(f"{CONF}tftp-root={self.root}\n{lines}\n")

    def dnsmasq(self) -> contextlib.AbstractContextManager[object]:
        host = Node(self.lab, len(self.lab.nodes) + 1)
        host.setup()
        return running(host, 69, "dnsmasq", "-d", f"--conf-file={self.conf}", f"--dhcp-leasefile={self.leases}", "--no-ping", "--user=root")

    def migrate(self) -> None:
        """Every command must succeed, and the site file is applied without an edit."""
        lab, node, file = self.lab, self.lab.nodes[0], self.lab.dir / "site.yaml"
        lab.form()
        node.pxectl("cluster", "set", "dhcp=off", f"service={SERVICE}")
        node.pxectl("image", "add-loaders", "ipxe", "grub", "pxelinux")  # The trees have folders with the names of these images.
        file.write_text(node.pxectl("import", "dnsmasq", self.conf).stdout)
        print(file.read_text())
        node.pxectl("apply", "-f", file)
        node.pxectl("import", "dnsmasq", self.conf, "--compare")
        node.pxectl("lease", "import", "--from", "dnsmasq", self.leases)
        node.pxectl("cluster", "set", "dhcp=on")
        lab.wait_serving()
        wait_for("the service address", lambda: lab.holders(SERVICE))
        if len(lab.nodes) > 1:
            lab.use_virtual_macs()  # for the trees with GRUB

    @contextlib.contextmanager
    def losing_node(self, port: str, wire: Recording, block: int) -> Iterator[None]:
        """Kills the node that serves the first transfer to reach this block. The switch drops all later blocks until the node is dead,
        so another node has to send them, however slow the test is."""
        lab, ended = self.lab, threading.Event()

        def kill() -> None:
            while not ended.wait(0.05):
                if transfer := next((each for each in wire.transfers if len(each.blocks) == block), None):
                    lab.holders(transfer.server, self.interface)[0].kill()
                    print(f"The node was killed in {transfer.name}.")
                    break
            lab.sw("nft", "delete table bridge blocks")

        lab.sw("nft", "table bridge blocks { chain forward { type filter hook forward priority 0; "
                      f'oifname "{port}" ip protocol udp @th,64,16 {DATA} @th,80,16 > {block} drop; }}; }}')
        killer = threading.Thread(target=kill)
        killer.start()
        try:
            yield
        finally:
            ended.set()
            killer.join()
        assert len(lab.living()) == len(lab.nodes) - 1, f"no transfer reached block {block}"
