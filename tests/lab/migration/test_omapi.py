"""Hosts and groups that omshell adds to a real dhcpd are imported from its lease file."""

import ask
import pytest
from likeness import program
from old_server import OldServer
from rawclient import RawClient

from lab import run, wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1
CONF = """omapi-port 7911;
subnet 10.77.0.0 netmask 255.255.255.0 { range 10.77.0.100 10.77.0.199; option routers 10.77.0.1; }
host static { hardware ethernet 52:54:00:0a:00:01; fixed-address 10.77.0.21; }
host retired { hardware ethernet 52:54:00:0a:00:02; fixed-address 10.77.0.22; }
"""
SERVERS = ", ".join(f"10.77.0.{number}" for number in range(50, 62))  # dhcpd wraps the line


class OmapiServer(OldServer):
    def start(self):
        self.conf.path.write_text(CONF)  # the copy has no omapi-port
        run("ip", "-n", self.ns, "link", "set", "lo", "up")
        super().start()

    def omshell(self, kind, name, *commands):
        """Returns when dhcpd has written the change."""
        leases = self.dir / "leases"
        before = leases.read_text()
        lines = ["server 127.0.0.1", "port 7911", "connect", f"new {kind}", f'set name = "{name}"', *commands]
        done = run("ip", "netns", "exec", self.ns, "omshell", input="\n".join(lines) + "\n")
        assert "can't" not in done.stdout, done.stdout
        wait_for("dhcpd to write its lease file", lambda: leases.read_text() != before)

    def create(self, name, number, *commands):
        self.omshell("host", name, f"set hardware-address = {mac(number)}", "set hardware-type = 1", f"set ip-address = 10.77.0.{20 + number}",
                     *commands, "create")


def mac(number):
    return f"52:54:00:0a:00:{number:02x}"


def statements(text):
    return 'set statements = "' + text.replace('"', '\\"') + '"'


def essence(answer):
    address = answer["yiaddr"] if int(answer["yiaddr"].split(".")[3]) < 100 else "pool"
    return address, program(answer)[1] and program(answer), {code: answer["options"].get(code) for code in ("3", "6", "12", "15", "26", "51")}


def test_the_cluster_replies_as_dhcpd_did(lab, client, tmp_path):
    node, conf, leases, site = lab.nodes[0], tmp_path / "dhcpd.conf", tmp_path / "dhcpd.leases", tmp_path / "site.yaml"
    conf.write_text(CONF)
    questions = [f"os hostname= mac={mac(number)}" for number in range(1, 10)]
    with OmapiServer("dhcpd", conf) as old:
        old.omshell("group", "rack", statements('option domain-name "rack.example"; option interface-mtu 9000;'), "create")
        old.omshell("group", "unused", statements('option domain-name "unused.example";'), "create")
        old.omshell("group", "unused", "open", "remove")
        old.omshell("host", "retired", "open", "remove")
        old.create("foreman", 3, statements('filename = "pxelinux.0"; next-server = 0a:4d:00:09; option host-name = "db1";'))
        old.create("gone", 4)
        old.omshell("host", "gone", "open", "remove")
        old.create("moved", 5)
        old.omshell("host", "moved", "open", "set ip-address = 10.77.0.45", "update")
        old.create("again", 6)
        old.omshell("host", "again", "open", "remove")
        old.create("again", 7)
        old.create("member", 8, 'set group = "rack"')
        old.create("typed", 9, statements(f"option domain-name-servers {SERVERS}; option routers 10.77.0.2; default-lease-time 900;"))
        before = [essence(old.ask(question, ack=True)) for question in questions]
        leases.write_text((old.dir / "leases").read_text())
    assert [reply[0] for reply in before] == [
        "10.77.0.21", "pool", "10.77.0.23", "pool", "10.77.0.45", "pool", "10.77.0.27", "10.77.0.28", "10.77.0.29"]

    alone = node.pxectl("import", "dhcpd", conf, check=False)
    assert alone.returncode == 1 and "dhcpd.leases" in alone.stderr, alone
    assert "pxectl import dhcpd" in node.pxectl("lease", "import", "--from", "dhcpd", leases, "--dry-run", check=False).stderr
    done = node.pxectl("import", "dhcpd", leases, conf, "--tftp-server", "none", check=False)
    assert done.returncode == 0 and "unused" not in done.stdout, (done.stderr, leases.read_text())
    site.write_text(done.stdout)
    node.pxectl("subnet", "remove", "lab", "--force")
    node.pxectl("apply", "-f", site)
    raw = RawClient(client)
    try:
        assert [essence(ask.discover(raw, question, server=node.ip, tries=30)) for question in questions] == before
    finally:
        raw.close()
