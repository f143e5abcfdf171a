"""Two DHCP servers of ISC dhcpd, Kea or pxecluster on one segment, and machines that run dhclient.

The peers have the settings of the examples in their manuals. Only the times are shorter, so that a lease lasts much longer than it takes to notice a
failure, as at a real site.
"""

import itertools
import json
import os
import shutil
import sysconfig
import time
from pathlib import Path

from conftest import finish, make_lab

from lab import PREFIX, LabError, remove, run, spawn, wait_for

LEASE_S, MCLT_S, SILENCE_S = 30, 20, 3
POOL_SIZE = 36
FIRST, LAST = f"{PREFIX}.100", f"{PREFIX}.{99 + POOL_SIZE}"
KEA_HOOKS = f"/usr/lib/{sysconfig.get_config_var('MULTIARCH')}/kea/hooks"
# By default, dhclient retransmits after 10 s and more, which suits only longer leases.
DHCLIENT_CONF = "initial-interval 1; backoff-cutoff 2; retry 2; request subnet-mask;\n"
DHCLIENT_SCRIPT = Path(__file__).resolve().parents[2] / "guest" / "dhclient-record"


class Machine:
    """dhclient records each lease and each loss of its address."""

    def __init__(self, lab, number):
        self.client = lab.client(f"m{number}", f"52:54:00:7d:00:{number:02x}")
        self.record = self.client.dir / "record"
        self.record.touch()

    def start(self):
        conf = self.client.dir / "dhclient.conf"
        conf.write_text(DHCLIENT_CONF)
        with open(self.client.dir / "log", "wb") as log:
            spawn(self.client.isolated(self.client.lab.dir / "dhclient", "-d", "--no-pid", "-cf", conf, "-lf", self.client.dir / "leases",
                                       "-sf", DHCLIENT_SCRIPT, "-e", f"RECORD={self.record}", "eth0"), stdout=log, stderr=log)

    def uses(self):
        """[address, from, until] for each time in which it had an address without a break. The last may not have ended."""
        found = []
        for line in self.record.read_text().splitlines():
            at, reason, *lease = line.split()
            now, is_running = float(at), bool(found) and found[-1][2] is None
            if is_running and (reason in ("EXPIRE", "FAIL") or lease[0] != found[-1][0]):
                found[-1][2], is_running = now, False
            if not is_running and reason not in ("EXPIRE", "FAIL"):
                found.append([lease[0], now, None])
        return found

    def use(self):
        """The address that it has now, and since when; or None."""
        uses = self.uses()
        return tuple(uses[-1][:2]) if uses and uses[-1][2] is None else None


def duplicates(machines):
    """The addresses that two machines have had at the same time."""
    uses = [(ip, since, until or time.time(), machine) for machine in machines for ip, since, until in machine.uses()]
    return {a[0] for a, b in itertools.combinations(uses, 2) if a[0] == b[0] and a[3] is not b[3] and max(a[1], b[1]) < min(a[2], b[2])}


class Pair:
    """The first server is the primary."""

    def __init__(self):
        self.lab, self.machines, self.processes = None, [], {}
        self.name = f"px{type(self).__name__.lower()}{os.getpid()}"

    def __enter__(self):
        try:
            self.lab = make_lab(self.name, 2)
            self.lab.stop_router()
            self.copy_program("dhclient")
            self.form()
        except BaseException:
            remove(self.name)
            raise
        return self

    def __exit__(self, *exception):
        try:
            finish(self.lab)
        finally:
            remove(self.name)

    def copy_program(self, name):
        """AppArmor confines the installed program to its usual directories."""
        if shutil.which(name) is None:
            raise LabError(f"{name} is not installed: run sudo deploy/install full")
        return shutil.copy(shutil.which(name), self.lab.dir)

    def add_machines(self, count):
        """They are not started yet."""
        self.machines += [Machine(self.lab, len(self.machines) + number) for number in range(1, count + 1)]
        return self.machines[-count:]

    def form(self):
        for node in self.lab.nodes:
            self.start(node)
        self.wait_normal()

    def spawn(self, node, *words, **environment):
        with open(self.log(node), "wb") as log:
            self.processes[node] = spawn(["ip", "netns", "exec", node.ns, *map(str, words)], stdout=log, stderr=log, env=os.environ | environment)

    def log(self, node):
        return node.dir / "server.log"

    def wait_normal(self):
        def is_normal(node):
            states = [line for line in self.log(node).read_text(errors="replace").splitlines() if self.STATE_CHANGE in line]
            assert self.processes[node].poll() is None, self.log(node).read_text(errors="replace")
            return states and self.NORMAL in states[-1]
        wait_for(f"both servers of {self.TITLE} to be in their normal state", lambda: all(map(is_normal, self.lab.nodes)))

    def kill(self, node):
        self.processes[node].kill()
        self.processes[node].wait()

    def power_off(self, node):
        self.lab.sw("ip", "link", "set", node.port, "down")
        self.kill(node)

    def power_on(self, node):
        self.lab.sw("ip", "link", "set", node.port, "up")
        self.start(node)


class Dhcpd(Pair):
    TITLE, STATE_CHANGE, NORMAL = "ISC dhcpd", "I move from", "to normal"

    def form(self):
        self.program = self.copy_program("dhcpd")
        super().form()

    def start(self, node):
        primary, secondary = self.lab.nodes
        role, peer = (f"primary; mclt {MCLT_S}; split 128;", secondary) if node is primary else ("secondary;", primary)
        (node.conf / "dhcpd.conf").write_text(f"""authoritative; default-lease-time {LEASE_S}; max-lease-time {LEASE_S};
failover peer "pair" {{ {role} address {node.ip}; peer address {peer.ip};
  max-response-delay {SILENCE_S}; max-unacked-updates 10; load balance max seconds 3; }}
subnet {PREFIX}.0 netmask 255.255.255.0 {{ pool {{ failover peer "pair"; range {FIRST} {LAST}; }} }}
""")
        (leases := node.dir / "data" / "leases").touch()
        self.spawn(node, self.program, "-4", "-f", "-d", "--no-pid", "-cf", node.conf / "dhcpd.conf", "-lf", leases, "eth0")


class Kea(Pair):
    TITLE, STATE_CHANGE, NORMAL = "Kea", "HA_STATE_TRANSITION ", "to HOT-STANDBY state"

    def form(self):
        self.program = self.copy_program("kea-dhcp4")
        super().form()

    def start(self, node):
        peers = [{"name": peer.name, "url": f"http://{peer.ip}:8000/", "role": role} for peer, role in zip(self.lab.nodes, ("primary", "standby"))]
        relationship = {"this-server-name": node.name, "mode": "hot-standby", "peers": peers, "heartbeat-delay": 1000,
                        "max-response-delay": SILENCE_S * 1000, "max-ack-delay": 1000, "max-unacked-clients": 5,
                        "multi-threading": {"enable-multi-threading": True, "http-dedicated-listener": True}}
        (node.conf / "kea.json").write_text(json.dumps({"Dhcp4": {
            "interfaces-config": {"interfaces": ["eth0"]}, "multi-threading": {"enable-multi-threading": True},
            "lease-database": {"type": "memfile", "name": str(node.dir / "data" / "leases.csv")},
            "hooks-libraries": [{"library": f"{KEA_HOOKS}/libdhcp_lease_cmds.so"},
                                {"library": f"{KEA_HOOKS}/libdhcp_ha.so", "parameters": {"high-availability": [relationship]}}],
            "valid-lifetime": LEASE_S, "subnet4": [{"id": 1, "subnet": f"{PREFIX}.0/24", "pools": [{"pool": f"{FIRST}-{LAST}"}]}],
            "loggers": [{"name": "kea-dhcp4", "severity": "INFO", "output_options": [{"output": "stdout"}]}]}}))
        wait_for("the link", lambda: "state UP" in run("ip", "-n", node.ns, "link", "show", "eth0").stdout)  # Kea skips a port without one
        self.spawn(node, self.program, "-c", node.conf / "kea.json", KEA_LOCKFILE_DIR="none", KEA_PIDFILE_DIR=str(node.dir / "run"))


class Pxecluster(Pair):
    TITLE = "pxecluster"

    def form(self):
        self.lab.form()
        first = self.lab.nodes[0]
        first.pxectl("cluster", "set", f"mclt={MCLT_S}s", f"service={PREFIX}.5")
        first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--lease", f"{LEASE_S}s")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{FIRST}-{LAST}")
        self.wait_normal()

    def wait_normal(self):
        self.lab.wait_healthy()

    def start(self, node):
        node.start()

    def kill(self, node):
        node.kill()
