"""AAAA and ip6.arpa records in BIND, which the nodes reach by IPv6."""

import ipaddress
import json
import subprocess

import ipv6
import pytest
from test_dns import ZONE, NameServer, zone_file

from lab import PREFIX, PREFIX6, wait_for

pytestmark = pytest.mark.full
REVERSE6 = ipaddress.ip_address(PREFIX6).reverse_pointer[32:]
SERVER = f"{PREFIX6}53"
NAME = f"n01.{ZONE}"


class Bind(NameServer):
    def start(self):
        if not ipv6.addresses(self.ns):
            ipv6.add_address(self.ns, SERVER)
        with open(self.dir / "log", "ab") as log:
            self.process = subprocess.Popen(["ip", "netns", "exec", self.ns, "named", "-g", "-n", "1", "-c", self.dir / "conf"],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for("BIND to answer", lambda: self.ask(f"ns.{ZONE}", "A") == [f"{PREFIX}.2"])

    def pointer(self, ip):
        return self.ask(ipaddress.ip_address(ip).reverse_pointer, "PTR")


def configure(server, text):
    """As a site that was set up for IPv4: the key may not change AAAA records."""
    (server.dir / "six").write_text(zone_file(REVERSE6))
    text = text.replace("listen-on-v6 { none; };", "listen-on-v6 { any; }; notify no; dnssec-validation no;").replace("A AAAA DHCID", "A DHCID")
    return text + f'zone "{REVERSE6}" {{ type primary; file "six"; update-policy {{ grant pxecluster zonesub PTR DHCID; }}; }};\n'


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(nodes=1, node_addresses=True, service=False) as made:
        yield made


def test_a_dual_stack_host_has_one_name(lab):
    node, server = lab.nodes[0], Bind(lab, "bind", 2, configure)
    ip4, ip6, moved = f"{PREFIX}.50", f"{PREFIX6}50", f"{PREFIX6}51"
    node.pxectl("host", "add", "n01", "--mac", "52:54:00:dd:00:01", "--ip", f"{ip4},{ip6}")
    node.pxectl("dns", "key", "set", server.key)
    node.pxectl("cluster", "set", f"dns-update={SERVER}", f"domain={ZONE}")
    wait_for("the A record", lambda: server.has("n01", ip4))
    done = node.pxectl("-o", "json", "dns", "status", check=False)
    status = json.loads(done.stdout)
    assert done.returncode == 1 and status["right"] == 1 and status["server_ip"] == SERVER, done
    assert [(name["ip"], "grant A AAAA DHCID" in name["text"]) for name in status["names"]] == [(ip6, True)]
    wait_for("no PTR record without its AAAA record", lambda: server.pointer(ip6) == [])

    server.stop()
    (server.dir / "conf").write_text((server.dir / "conf").read_text().replace("zonesub A DHCID", "zonesub A AAAA DHCID"))
    server.start()
    wait_for("all records", lambda: node.pxectl("dns", "status", check=False).returncode == 0)
    assert server.has("n01", ip4) and server.ask(NAME, "AAAA") == [ip6] and server.pointer(ip6) == [f"{NAME}."]

    server.human(f"update add {NAME} 300 AAAA 2001:db8:ffff::1")
    node.pxectl("--yes", "host", "set", "n01", "--ip", moved)
    wait_for("the move", lambda: server.lacks("n01", ip4) and server.ask(NAME, "AAAA") == sorted([moved, "2001:db8:ffff::1"])
             and server.pointer(ip6) == [] and server.pointer(moved) == [f"{NAME}."])
    node.pxectl("host", "remove", "n01")
    wait_for("only the person's record to stay", lambda: server.ask(NAME, "AAAA") == ["2001:db8:ffff::1"] and server.ask(NAME, "DHCID") == []
             and server.pointer(moved) == [])
    server.stop()
