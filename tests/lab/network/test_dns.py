"""Names of machines in the site's DNS: BIND and Knot, set up as deploy/docs/dns.md says, have what the cluster's state says, through
releases, renames, outages and fail-overs; and what people wrote there stays."""

import json
import os
import re
import subprocess
import time

import pytest
from conftest import ROOT, finish, make_lab

from lab import PATIENCE, PREFIX, remove, run, wait_for

ZONE = "lab.example"
REVERSE = "77.10.in-addr.arpa"
MAC = "52:54:00:dd:00:"


def zone_file(name):
    return f"$TTL 1h\n@ SOA ns.{ZONE}. hostmaster.{ZONE}. 1 1h 15m 30d 5m\n@ NS ns.{ZONE}.\n" + (
        f"ns A {PREFIX}.2\nwww A 192.0.2.80\n" if name == ZONE else "")


def snippet(kind):
    """The page's own, for the lab's network."""
    page = (ROOT / "deploy/docs/dns.md").read_text(encoding="utf-8")
    return re.search(rf"```{kind}\n(.*?)```", page, re.S).group(1).replace("20.10.in-addr.arpa", REVERSE)


class NameServer:
    """A name server with files of its own, in a namespace of its own. `configure(server, text)` may change the manual's configuration."""

    def __init__(self, lab, kind, number, configure=lambda server, text: text):
        self.kind, self.ip, self.ns = kind, f"{PREFIX}.{number}", f"{lab.name}-{kind}"
        self.reader = self.ip  # the address at which the test queries the server
        self.dir = lab.dir / kind
        self.dir.mkdir()
        self.process = None
        lab.add_host(self.ns, kind, None, f"{self.ip}/24")
        self.key = self.dir / "pxecluster.key"
        make = ("tsig-keygen", "pxecluster") if kind == "bind" else ("keymgr", "-t", "pxecluster", "hmac-sha256")
        self.key.write_text(run(*make).stdout, encoding="utf-8")
        for zone in (ZONE, REVERSE):
            (self.dir / zone).write_text(zone_file(zone), encoding="utf-8")
        text = re.sub(r"/(etc|var/lib)/(bind|knot)", str(self.dir), snippet(kind))
        if kind == "bind":
            text = f'options {{ directory "{self.dir}"; pid-file none; listen-on-v6 {{ none; }}; recursion no; }};\n' + text
            text += 'controls { };\n'
        else:
            (self.dir / "db").mkdir()
            text = f"server:\n    rundir: {self.dir}\n    listen: {self.ip}@53\ndatabase:\n    storage: {self.dir}/db\n" + text
        (self.dir / "conf").write_text(configure(self, text), encoding="utf-8")
        self.start()

    def start(self):
        words = ["named", "-g", "-4", "-n", "1", "-c"] if self.kind == "bind" else ["knotd", "-c"]
        with open(self.dir / "log", "ab") as log:
            self.process = subprocess.Popen(["ip", "netns", "exec", self.ns, *words, self.dir / "conf"],
                                            stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for(f"{self.kind} to answer", lambda: self.ask(f"ns.{ZONE}", "A") == [f"{PREFIX}.2"])

    def stop(self):
        self.process.terminate()
        self.process.wait(timeout=PATIENCE)

    def ask(self, name, kind="A"):
        done = run("ip", "netns", "exec", self.ns, "dig", "+short", "+tries=1", "+time=1", f"@{self.reader}", name, kind, check=False)
        return sorted(done.stdout.split("\n")[:-1]) if done.returncode == 0 else None

    def address(self, ip):
        return self.ask(".".join(reversed(ip.split("."))) + ".in-addr.arpa", "PTR")

    def has(self, name, ip):
        return self.ask(f"{name}.{ZONE}") == [ip] and self.address(ip) == [f"{name}.{ZONE}."]

    def lacks(self, name, ip=None):
        return self.ask(f"{name}.{ZONE}") == [] and (ip is None or self.address(ip) == [])

    def human(self, *lines):
        """What a colleague does with nsupdate, by the same key."""
        text = "\n".join([f"server {self.reader}", *lines, "send", ""])
        key = re.sub(r"(?s).*id: (\S+).*algorithm: (\S+).*secret: (\S+).*", r'key "\1" { algorithm \2; secret "\3"; };', self.key.read_text())
        (self.dir / "human.key").write_text(key)
        run("ip", "netns", "exec", self.ns, "nsupdate", "-k", self.dir / "human.key", input=text)


@pytest.fixture(scope="module")
def lab():
    name = f"pxn{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        lab.form()
        node = lab.nodes[0]
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        node.pxectl("host", "add", "n01", "--mac", f"{MAC}01", "--ip", f"{PREFIX}.50")
        lab.servers = {}
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(params=["bind", "knot"])
def server(lab, request):
    """The cluster's names go there from now on."""
    kind = request.param
    if kind not in lab.servers:
        lab.servers[kind] = NameServer(lab, kind, 2 if kind == "bind" else 3)
    server = lab.servers[kind]
    node = lab.living()[0]
    node.pxectl("dns", "key", "set", server.key)
    node.pxectl("cluster", "set", f"dns-update={server.ip}", f"domain={ZONE}")
    wait_for("the reserved address to have its name", lambda: server.has("n01", f"{PREFIX}.50"))
    return server


def status(lab, *more):
    done = lab.living()[0].pxectl("-o", "json", "dns", "status", *more, check=False)
    return done.returncode, json.loads(done.stdout)


def test_names_follow_leases_and_hosts(lab, server):
    client = lab.client(f"a{server.kind}", None)
    node, other = lab.living()[0], f"other-{server.kind}"
    ip = client.udhcpc("-x", "hostname:Ann_PC")["ip"]
    wait_for("the machine's own name", lambda: server.has("ann-pc", ip))
    assert client.udhcpc("-x", f"hostname:{other}")["ip"] == ip
    wait_for("its next name", lambda: server.has(other, ip) and server.lacks("ann-pc"))
    mac = next(lease for lease in node.json("lease", "list")["leases"] if lease["ip"] == ip)["mac"]
    node.pxectl("host", "add", "declared", "--mac", mac)
    wait_for("the name of its host", lambda: server.has("declared", ip) and server.lacks(other))
    node.pxectl("host", "rename", "declared", "renamed")
    wait_for("the new name of its host", lambda: server.has("renamed", ip) and server.lacks("declared"))
    node.pxectl("host", "remove", "renamed", "--yes")
    wait_for("its own name again", lambda: server.has(other, ip) and server.lacks("renamed"))
    node.pxectl("lease", "release", ip, "--yes")
    wait_for("no name", lambda: server.lacks(other, ip))
    assert server.has("n01", f"{PREFIX}.50")


@pytest.mark.full
def test_a_static_address_keeps_its_name_when_the_installers_lease_ends(lab, server):
    node, client = lab.living()[0], lab.client(f"s{server.kind}", MAC + {"bind": "51", "knot": "52"}[server.kind])
    node.pxectl("subnet", "set", "lab", "--addressing", "static")
    node.pxectl("host", "add", "static", "--mac", client.mac, "--ip", "auto", "--lease", "2s")
    ip = client.udhcpc()["ip"]
    wait_for("the lease to end", lambda: all(lease["ip"] != ip or lease["state"] != "LEASE_BOUND" for lease in node.json("lease", "list")["leases"]))
    node.pxectl("lease", "release", ip, "--yes", check=False)  # unless it is gone already
    wait_for("a complete check", lambda: status(lab)[0] == 0)
    assert server.has("static", ip)
    node.pxectl("host", "remove", "static", "--yes")
    node.pxectl("subnet", "set", "lab", "--addressing", "dhcp")
    wait_for("no name", lambda: server.lacks("static", ip))


def test_what_people_wrote_stays(lab, server):
    node = lab.living()[0]
    server.human(f"update add printer.{ZONE} 3600 A 192.0.2.9")
    node.pxectl("host", "add", "printer", "--mac", f"{MAC}09", "--ip", f"{PREFIX}.59")
    node.pxectl("host", "add", "www", "--mac", f"{MAC}08", "--ip", f"{PREFIX}.58")
    wait_for("both to be told", lambda: status(lab)[1].get("foreign") == 2)
    code, said = status(lab)
    assert code == 1
    assert {name["name"] for name in said["names"] if name["state"] == "DNS_NAME_FOREIGN"} == {f"printer.{ZONE}", f"www.{ZONE}"}
    wait_for("its address to have no name", lambda: server.address(f"{PREFIX}.59") == [])
    assert server.ask(f"printer.{ZONE}") == ["192.0.2.9"]
    node.pxectl("host", "remove", "printer", "www", "--yes")
    wait_for("nothing to be wrong", lambda: status(lab)[0] == 0)
    assert server.ask(f"printer.{ZONE}") == ["192.0.2.9"] and server.ask(f"www.{ZONE}") == ["192.0.2.80"]
    server.human(f"update delete printer.{ZONE} A")


@pytest.mark.full
def test_an_outage_and_a_failover_lose_no_name(lab, server):
    """Added, moved and removed while the name server is away, and the leader that knew of it dies."""
    node = lab.living()[0]
    for i in range(10, 30):
        node.pxectl("host", "add", f"m{i}", "--mac", f"{MAC}{i}", "--ip", f"{PREFIX}.{i + 50}")
    wait_for("all names", lambda: all(server.has(f"m{i}", f"{PREFIX}.{i + 50}") for i in (10, 29)))
    server.stop()
    node.pxectl("host", "remove", *[f"m{i}" for i in range(10, 20)], "--yes")
    node.pxectl("host", "set", "m20", "--ip", f"{PREFIX}.60")
    wait_for("the trouble to be told", lambda: "did not respond" in status(lab)[1].get("problem", ""))
    assert status(lab)[0] == 1
    leader = lab.leader()
    leader.kill()
    lab.leader()
    server.start()
    wait_for("what was removed to be gone", lambda: all(server.lacks(f"m{i}") for i in range(10, 20)))
    wait_for("what was moved", lambda: server.has("m20", f"{PREFIX}.60") and server.address(f"{PREFIX}.70") == [])
    assert all(server.has(f"m{i}", f"{PREFIX}.{i + 50}") for i in range(21, 30))
    leader.start()
    lab.wait_serving()
    node = lab.living()[0]
    node.pxectl("host", "remove", *[f"m{i}" for i in range(20, 30)], "--yes")
    wait_for("all to be gone", lambda: all(server.lacks(f"m{i}") for i in range(20, 30)))


@pytest.mark.full
def test_removals_outlast_a_restart_of_all_nodes(lab, server):
    node = lab.nodes[0]
    node.pxectl("host", "add", "short", "--mac", f"{MAC}70", "--ip", f"{PREFIX}.80")
    wait_for("its name", lambda: server.has("short", f"{PREFIX}.80"))
    server.stop()
    node.pxectl("host", "remove", "short", "--yes")
    time.sleep(1)
    for each in lab.nodes:
        each.kill(15)
    for each in lab.nodes:
        each.start()
    lab.wait_serving()
    server.start()
    wait_for("it to be gone", lambda: server.lacks("short", f"{PREFIX}.80"))


@pytest.mark.full
def test_the_newest_lease_has_the_name(lab, server):
    """Also when all nodes restart."""
    first, second = lab.client(f"b{server.kind}", None), lab.client(f"c{server.kind}", None)
    name = f"nas-{server.kind}"
    older = first.udhcpc("-x", f"hostname:{name}")["ip"]
    wait_for("the name", lambda: server.has(name, older))
    nas = second.udhcpc("-x", f"hostname:{name}")["ip"]
    wait_for("the name to move", lambda: server.has(name, nas) and server.address(older) == [])
    for each in lab.nodes:
        each.kill(15)
    for each in lab.nodes:
        each.start()
    lab.wait_serving()
    lab.living()[0].pxectl("host", "add", "later", "--mac", f"{MAC}71", "--ip", f"{PREFIX}.81")
    wait_for("names to be told again", lambda: server.has("later", f"{PREFIX}.81") and status(lab)[1].get("waiting", 0) == 0)
    assert server.has(name, nas) and server.address(older) == []
    node = lab.living()[0]
    node.pxectl("host", "remove", "later", "--yes")
    node.pxectl("lease", "release", nas, "--yes")
    wait_for("the name to go", lambda: server.lacks(name, nas))
    node.pxectl("lease", "release", older, "--yes")


def test_a_host_in_a_subdomain_has_its_whole_name(lab, server):
    node = lab.living()[0]
    node.pxectl("host", "add", "master1", "--mac", f"{MAC}72", "--ip", f"{PREFIX}.82", "--hostname", f"master1.ocp.{ZONE}")
    wait_for("its name", lambda: server.has("master1.ocp", f"{PREFIX}.82"))
    node.pxectl("host", "remove", "master1", "--yes")
    wait_for("it to be gone", lambda: server.lacks("master1.ocp", f"{PREFIX}.82"))


def test_a_wrong_key_is_told(lab, server, tmp_path):
    node = lab.living()[0]
    wrong = tmp_path / "wrong.key"
    wrong.write_text(run("tsig-keygen", "stranger").stdout, encoding="utf-8")
    node.pxectl("dns", "key", "set", wrong)
    node.pxectl("host", "add", "late", "--mac", f"{MAC}71", "--ip", f"{PREFIX}.81")
    wait_for("the refusal", lambda: "BADKEY" in status(lab)[1].get("problem", ""))
    assert "pxectl dns key set" in node.pxectl("dns", "status", check=False).stdout
    node.pxectl("dns", "key", "set", server.key)
    wait_for("its name", lambda: server.has("late", f"{PREFIX}.81"))
    node.pxectl("host", "remove", "late", "--yes")
    wait_for("it to be gone", lambda: server.lacks("late"))
