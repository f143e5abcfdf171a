"""Further segments of a lab. Each is a bridge without a router, so its clients reach no address of another segment."""

from lab import run, wait_for


class Vlan:
    def __init__(self, lab, number):
        self.lab, self.number = lab, number
        self.name, self.interface, self.bridge = f"vlan{number}", f"eth1.{number}", f"br{number}"
        self.prefix, self.prefix6 = f"10.{number}.0.", f"fd00:{number}::"
        self.service, self.service6 = f"{self.prefix}5", f"{self.prefix6}5"
        lab.sw("ip", "link", "add", self.bridge, "up", "type", "bridge", "stp_state", "0", "forward_delay", "0", "mcast_snooping", "0")

    def ip(self, node):
        return f"{self.prefix}{10 + node.number}"

    def port(self, node):
        return f"{node.port}v{self.number}"

    def plug(self, node, address=True):
        run("ip", "link", "add", self.interface, "netns", node.ns, "type", "veth", "peer", "name", self.port(node), "netns", self.lab.switch)
        self.lab.sw("ip", "link", "set", self.port(node), "master", self.bridge, "up")
        node.exec("ip", "link", "set", self.interface, "up")
        if address:
            node.exec("ip", "addr", "add", f"{self.ip(node)}/24", "dev", self.interface)

    def unplug(self, node):
        node.exec("ip", "link", "del", self.interface)

    def declare(self, *options, pool=(100, 199)):
        node = self.lab.nodes[0]
        node.pxectl("subnet", "add", self.name, f"{self.prefix}0/24", "--interface", self.interface, *options)
        if pool:
            node.pxectl("pool", "add", self.name, "--subnet", self.name, "--range", "-".join(f"{self.prefix}{end}" for end in pool))

    def client(self):
        number = next(self.lab.numbers)
        client = self.lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}")
        self.lab.sw("ip", "link", "set", client.name, "master", self.bridge)
        return client

    def machine(self, firmware, **options):
        number = next(self.lab.numbers)
        return self.lab.machine(f"m{number}", f"52:54:00:79:01:{number:02x}", firmware, bridge=self.bridge, **options)

    def owner(self, ip=None, other_than=None):
        """Waits until exactly one node has the service address, and has it on this interface."""
        def only():
            found = [(node, line.split()[1]) for node in self.lab.nodes for line in node.exec("ip", "-o", "addr").stdout.splitlines()
                     if f" {ip or self.service}/" in line]
            return len(found) == 1 and found[0][1] == self.interface and found[0][0] is not other_than and found[0][0]
        return wait_for(f"an owner of {ip or self.service}", only)


def problems(node):
    return "\n".join(problem["text"] for problem in node.status()["problems"])


def wait_problem(node, text):
    wait_for(f"the problem '{text}'", lambda: text in problems(node))
