"""A cluster in one mode, with its operator and its machines."""

import contextlib
import re
import types
import urllib.parse

import https_site
import serving

from lab import PREFIX, run, url_host, wait_for, wait_without

from .identities import by_mac
from .machine import Machine
from .operators import Pxectl

# These stay 0 in a cluster whose machines all boot.
FAULT_METRICS = re.compile(
    r"^pxecluster_(boots_failed|merge_conflicts|\w*malformed|\w*wrong_interface|\w*dropped_(no_subnet|refused|send))\w*\S* [1-9].*", re.M)


class Site:
    """A mode changes these attributes. families: see Machine. service: the service address of the machines' segment."""

    def __init__(self, lab, stack):
        self.lab, self.stack = lab, stack
        self.operator, self.workplace = Pxectl(self), lab.nodes[0]  # the operator runs pxectl on that host
        self.families, self.authority, self.service, self.has_service = "4", None, f"{PREFIX}.5", False
        self.connect = lambda client: None  # moves a new machine to its segment
        self.reserve = lambda machine: "auto"  # returns the address that a host is declared with
        self.identify = by_mac  # see identities.py
        self.advice = ()  # the beginnings of the warnings that describe this mode itself
        self.numbers, self.images, self.secrets, self.web = iter(range(1, 200)), set(), [], None
        self.loses_node, self.lost, self.is_spent = False, None, False

    def machine(self):
        number = next(self.numbers)
        client = self.lab.client(f"m{number}", f"52:54:00:7e:00:{number:02x}")
        client.run("sh", "-c", "ip link set eth0 down; sysctl -qw net.ipv6.conf.eth0.accept_dad=0; ip link set eth0 up")
        self.connect(client)
        return Machine(client, self.families, self.authority)

    def host(self, profile="local"):
        machine = self.machine()
        ip, machine.host_name = self.reserve(machine), machine.name
        self.operator.add("host", machine.name, **self.identify(machine), ip=ip, profile=profile)
        machine.reservation = None if self.identify is by_mac else ip
        return machine

    def add_service_address(self, *others):
        if not self.has_service:
            self.workplace.pxectl("cluster", "set", "service=" + ",".join([*others, self.service]))
            for ip in (*others, self.service):
                wait_for(f"a node to own {ip}", lambda ip=ip: self.owner(ip))
        self.has_service = True

    def web_server(self):
        """The address of a host that serves the lab's directory at port 8000."""
        if self.web is None:
            self.web = self.lab.add_numbered_host("web", 7)
            host = types.SimpleNamespace(ns=f"{self.lab.name}-web", exec=lambda *words: run("ip", "netns", "exec", f"{self.lab.name}-web", *words))
            self.stack.enter_context(serving.running(host, 8000, "busybox", "httpd", "-f", "-p", "8000", "-h", self.lab.dir))
        return self.web

    def enrol_authority(self):
        """Waits until each node serves HTTPS. It requests no script, which would count as a boot."""
        wait_for("the machine authority", lambda: self.workplace.pxectl("cluster", "ca", "--machines", check=False).returncode == 0)
        self.authority = https_site.authority(self.lab)
        for node in self.lab.nodes:
            wait_for(f"{node.name} to serve HTTPS", lambda node=node: node.exec(
                "curl", "-fsI", "--noproxy", "*", "--cacert", self.authority, f"https://{node.ip}/ipxe/snponly.efi", check=False).returncode == 0)

    def owner(self, ip):
        return next((node for node in self.lab.living() if f" {ip}/" in node.exec("ip", "-o", "addr").stdout), None)

    def lose(self, url=None):
        """In a cell with a loss, kills the node that serves the URL, or else the operator's. It is restarted at once if the others have no quorum."""
        if not self.loses_node or self.lost:
            return
        self.lost = wait_for("the serving node", lambda: self.owner(urllib.parse.urlsplit(url).hostname)) if url else self.workplace
        print("killing", self.lost.name)
        self.lost.kill()
        if len(self.lab.nodes) < 3:
            self.lost.start()

    @contextlib.contextmanager
    def losing(self, is_wanted):
        self.loses_node, self.lost = is_wanted, None
        yield
        assert bool(self.lost) == is_wanted, "the job has no moment at which it loses a node"
        if self.lost and not self.lost.alive():
            self.lost.start()

    def complaints(self):
        """What status, the metrics, health and doctor report as wrong."""
        found = []
        for node in self.lab.nodes:
            status = node.own_status() or {}
            found += [] if status.get("health") == "healthy" else [f"{node.name}: {status.get('health')} {status.get('problems')}"]
            found += [f"{node.name}: {text}" for text in status.get("warnings", []) if not text.startswith(self.advice)]
            metrics = node.exec("curl", "-fsSg", "--noproxy", "*", f"http://{url_host(node.ip)}/metrics", check=False)
            found += [metrics.stderr] if metrics.returncode else [match[0] for match in FAULT_METRICS.finditer(metrics.stdout)]
        for command in () if found else ("health", "doctor"):
            done = self.workplace.pxectl(command, check=False)
            found += [done.stdout] if done.returncode else []
        return found

    def assert_clean(self):
        wait_without("a clean status", self.complaints)
