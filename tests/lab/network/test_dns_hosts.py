"""The hosts file, with a real dnsmasq on every node that is set up as deploy/docs/dns.md says."""

import contextlib
import os
import re
import signal
import subprocess
import threading
import time

import pytest
from conftest import ROOT, finish, make_lab
from rawclient import RawClient
from vlans import problems, wait_problem

from lab import PATIENCE, PREFIX, remove, spawn, wait_for
from limits_site import SMALL, ScriptedRelay, ip_of, mac_of, name_of, relay_of

pytestmark = pytest.mark.full

ZONE = "lab.example"
SERVICE = [f"{PREFIX}.5", f"{PREFIX}.6"]
DB = f"{PREFIX}.50"


def hosts_file(node):
    return node.dir / "run" / "machines.hosts"


def version(node):
    with contextlib.suppress(FileNotFoundError):
        status = hosts_file(node).stat()
        return status.st_ino, status.st_mtime_ns
    return None


@contextlib.contextmanager
def dnsmasq(node, interface="eth0"):
    """It runs as an unprivileged user. The lab has no systemd, so a thread does the work of pxecluster-dnsmasq.service."""
    text = re.search(r"```dnsmasq\n(.*?)```", (ROOT / "deploy/docs/dns.md").read_text(), re.S)[1]
    watched = re.search(r" COPY=(.*)", (ROOT / "deploy/examples/pxecluster-dnsmasq.service").read_text())[1]
    conf, log, stop = node.dir / "dnsmasq.conf", node.dir / "dnsmasq.log", threading.Event()
    conf.write_text(text.replace(watched, str(hosts_file(node))).replace("=eth0", f"={interface}"))
    first = version(node)
    with open(log, "wb") as out:
        process = spawn(["ip", "netns", "exec", node.ns, "dnsmasq", "-k", f"--conf-file={conf}", "--user=nobody", "--log-facility=-", "--pid-file=",
                         "--no-resolv"], stdout=subprocess.DEVNULL, stderr=out)
    wait_for("dnsmasq to start", lambda: "started, " in log.read_text())

    def reload(loaded):
        while not stop.wait(0.02):
            if (now := version(node)) != loaded:
                loaded = now
                process.send_signal(signal.SIGHUP)
    thread = threading.Thread(target=reload, args=[first])
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
        process.kill()
        process.wait()


@contextlib.contextmanager
def site(name, nodes):
    try:
        lab = make_lab(name, nodes)
        lab.form()
        node = lab.nodes[0]
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        node.pxectl("host", "add", "db1", "--mac", "52:54:00:dd:00:01", "--ip", DB)
        node.pxectl("cluster", "set", "service=" + ",".join(SERVICE), "dns=" + ",".join(SERVICE), f"domain={ZONE}")
        lab.numbers = iter(range(1, 200))
        lab.reader = lab.client("reader", None)
        lab.reader.run("ip", "addr", "add", f"{PREFIX}.3/24", "dev", "eth0")
        with contextlib.ExitStack() as servers:
            for node in lab.nodes:
                servers.enter_context(dnsmasq(node))
            yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(scope="module")
def lab():
    with site(f"pxh{os.getpid()}", 3) as lab:
        lab.nodes[0].pxectl("cluster", "set", "hosts-file=yes")
        yield lab


@pytest.fixture
def single():
    with site(f"pxs{os.getpid()}", 1) as lab:
        yield lab


def ask(lab, server, *question):
    """None if the server does not respond."""
    done = lab.reader.run("dig", "+short", "+tries=1", "+time=1", f"@{server}", *question, check=False)
    return done.stdout.split() if done.returncode == 0 else None


def wait_resolves(lab, label, ip, servers=None, domain=f".{ZONE}"):
    for server in servers or [node.ip for node in lab.living()]:
        wait_for(f"{label} to be {ip} at {server}", lambda: ask(lab, server, label + domain) == ask(lab, server, label) == [ip]
                 and ask(lab, server, "-x", ip) == [f"{label}{domain}."])


def wait_gone(lab, label):
    for node in lab.living():
        wait_for(f"{label} to go at {node.name}", lambda: ask(lab, node.ip, f"{label}.{ZONE}") == [])


def lease_as(lab, name):
    number = next(lab.numbers)
    return lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}").udhcpc("-x", f"0x0c:{name.encode().hex()}")["ip"]


def test_names_follow_leases_and_hosts(lab, client):
    node = lab.nodes[0]
    ip = client.udhcpc("-x", "hostname:Ann_PC")["ip"]
    wait_resolves(lab, "ann-pc", ip)
    assert client.udhcpc("-x", "hostname:laptop")["ip"] == ip
    wait_resolves(lab, "laptop", ip)
    wait_gone(lab, "ann-pc")
    node.pxectl("host", "add", "web1", "--mac", client.mac)
    wait_resolves(lab, "web1", ip)
    node.pxectl("host", "remove", "web1", "--yes")
    wait_resolves(lab, "laptop", ip)
    node.pxectl("lease", "release", ip, "--yes")
    wait_gone(lab, "laptop")
    assert len({hosts_file(node).read_text() for node in lab.nodes}) == 1


def test_names_resolve_as_they_are_spelled(lab):
    node, full = lab.nodes[0], f"master1.ocp.{ZONE}"
    node.pxectl("host", "add", "master1", "--mac", "52:54:00:dd:00:07", "--ip", f"{PREFIX}.57", "--hostname", full)
    plug = lease_as(lab, "smart_plug")
    wait_resolves(lab, "master1", f"{PREFIX}.57", domain=f".ocp.{ZONE}")
    wait_resolves(lab, "ann-s-pc", lease_as(lab, "Ann's PC"))
    wait_resolves(lab, "pc", lease_as(lab, "pc.elsewhere.example"))
    wait_resolves(lab, "smart-plug", plug)
    assert ask(lab, node.ip, f"smart_plug.{ZONE}") == ask(lab, node.ip, "smart_plug") == [plug]
    told = node.pxectl("dns", "status").stdout
    assert str(hosts_file(node)) in told and full not in told
    assert all(f"changed from {name}" in told for name in ("smart_plug", "Ann_s_PC", "pc.elsewhere.example")), told
    assert full in node.pxectl("dns", "status", "--all").stdout


def test_a_name_follows_its_host_through_networks_and_reservations(lab):
    node, mac = lab.nodes[0], "52:54:00:dd:00:08"
    node.pxectl("subnet", "add", "far", "10.78.0.0/24", "--gateway", "10.78.0.1")
    node.pxectl("pool", "add", "far", "--subnet", "far", "--range", "10.78.0.100-10.78.0.119")
    router, machine = lab.client("router", None), lab.client("mover", mac)
    router.run("sh", "-ec", f"ip addr add {PREFIX}.9/24 dev eth0; ip addr add 10.78.0.1/32 dev lo")
    for each in lab.nodes:
        each.exec("ip", "route", "add", "10.78.0.0/24", "via", f"{PREFIX}.9")

    def lease_far():
        with contextlib.closing(RawClient(router)) as raw:
            relayed = {"to": node.ip, "giaddr": "10.78.0.1", "mac": mac, "wait": PATIENCE}
            offer = raw.ask("unicast", type="discover", **relayed)
            return raw.ask("unicast", type="request", requested=offer["ip"], server=offer["server"], **relayed)["ip"]

    node.pxectl("host", "add", "mover", "--mac", mac)
    for _ in range(2):
        wait_resolves(lab, "mover", lease_far())
        near = machine.udhcpc()["ip"]
        wait_resolves(lab, "mover", near)
    node.pxectl("host", "set", "mover", "--ip", f"{PREFIX}.58")
    wait_for("the reason", lambda: "the host still uses another address" in node.pxectl("dns", "status").stdout)
    wait_resolves(lab, "mover", near)
    wait_resolves(lab, "mover", machine.udhcpc()["ip"])
    wait_resolves(lab, "mover", f"{PREFIX}.58")
    node.pxectl("host", "remove", "mover", "--yes")
    for lease in node.json("lease", "list")["leases"]:
        if lease["mac"] == mac:
            node.pxectl("lease", "release", lease["ip"], "--yes")


def test_a_host_has_its_name_in_both_families(lab):
    node = lab.nodes[0]
    node.pxectl("subnet", "add", "six", "fd00:66::/64")
    node.pxectl("host", "add", "dual", "--mac", "52:54:00:dd:00:06", "--ip", f"{PREFIX}.56,fd00:66::56")
    wait_resolves(lab, "dual", f"{PREFIX}.56")
    assert ask(lab, node.ip, f"dual.{ZONE}", "AAAA") == ["fd00:66::56"] and ask(lab, node.ip, "-x", "fd00:66::56") == [f"dual.{ZONE}."]
    node.pxectl("host", "remove", "dual", "--yes")
    node.pxectl("subnet", "remove", "six", "--yes")


def test_a_machine_takes_no_name_that_is_not_free(lab):
    refused = [lease_as(lab, name) for name in ("twin", "db1", f"DB1.{ZONE}", "pxe1", "wpad")]
    recreated = lease_as(lab, "twin")
    odd = lease_as(lab, f"x\n{PREFIX}.9 db1 #")
    wait_resolves(lab, "last", lease_as(lab, "last"))
    wait_resolves(lab, "db1", DB)
    wait_resolves(lab, "twin", recreated)
    assert {row["ip"] for row in lab.nodes[1].json("dns", "status")["names"] if row["state"] == "DNS_NAME_TAKEN"} == set(refused)
    lines = dict(line.split(" ", 1) for line in hosts_file(lab.nodes[0]).read_text().splitlines()[1:])
    assert not lines.keys() & {*refused, f"{PREFIX}.9"} and re.fullmatch(r"(x[a-z0-9-]*)\.lab\.example \1|", lines.get(odd, ""))
    lab.nodes[0].pxectl("host", "add", "twin", "--mac", "52:54:00:dd:00:02", "--ip", f"{PREFIX}.51")
    wait_resolves(lab, "twin", f"{PREFIX}.51")


def test_names_resolve_at_a_service_address_while_nodes_die(healthy):
    lab = healthy
    ip = lease_as(lab, "before")
    wait_resolves(lab, "before", ip, SERVICE)
    for _ in range(2):
        wait_for("an owner", lambda: len(lab.holders(SERVICE[0])) == 1)
        owner = lab.holders(SERVICE[0])[0]
        lab.sw("ip", "link", "set", owner.port, "down")  # its dnsmasq dies with it
        owner.kill()
        wait_for("the address to move", lambda: set(lab.holders(SERVICE[0])) & set(lab.living()))
        wait_resolves(lab, "before", ip, SERVICE[:1])
        wait_resolves(lab, "db1", DB, SERVICE[:1])
        owner.exec("ip", "addr", "flush", "dev", "eth0", "to", f"{PREFIX}.4/30")

    last = lab.living()[0]
    isolated = lease_as(lab, "isolated")
    lease_as(lab, "db1")
    wait_resolves(lab, "isolated", isolated, SERVICE[:1])
    last.kill()
    hosts_file(last).unlink()  # as after a reboot
    last.start()
    wait_for("the file", hosts_file(last).exists)
    for name, address in (("isolated", isolated), ("before", ip), ("db1", DB)):
        wait_resolves(lab, name, address)

    for node in lab.nodes:
        lab.sw("ip", "link", "set", node.port, "up")
        if not node.alive():
            node.start()
    wait_resolves(lab, "isolated", isolated)
    wait_resolves(lab, "db1", DB)


def test_names_need_no_domain_and_go_with_the_setting(lab):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "domain=none")
    wait_resolves(lab, "db1", DB, domain="")
    node.pxectl("host", "add", "mail", "--hostname", "smtp.example.org", "--mac", "52:54:00:dd:00:03", "--ip", f"{PREFIX}.52")
    lease_as(lab, "smtp")
    wait_resolves(lab, "bare", lease_as(lab, "bare"), domain="")
    wait_resolves(lab, "smtp", f"{PREFIX}.52", domain=".example.org")
    node.pxectl("cluster", "set", "hosts-file=no", f"domain={ZONE}")
    wait_for("the files to go", lambda: not any(hosts_file(node).exists() for node in lab.nodes))
    node.pxectl("cluster", "set", "hosts-file=yes")
    wait_resolves(lab, "db1", DB)


def test_a_failed_write_is_reported_and_retried(lab):
    node = lab.nodes[0]
    obstacle = hosts_file(node).with_suffix(".hosts.new")
    obstacle.mkdir()
    ip = lease_as(lab, "late")
    node.wait_logged("the hosts file is out of date")
    problem = f"node {node.name} cannot write its hosts file"
    wait_problem(lab.nodes[1], problem)
    told = lab.nodes[1].pxectl("dns", "status", check=False)
    assert told.returncode == 1 and problem in told.stdout
    assert problem in lab.nodes[1].pxectl("doctor", check=False).stdout
    obstacle.rmdir()
    wait_resolves(lab, "late", ip)
    wait_for("the problem to end", lambda: problem not in problems(lab.nodes[1]))


@pytest.mark.release
def test_dhcp_continues_while_100000_names_change(single):
    """With -s, it prints how long the changes and the DHCP replies took."""
    lab = single
    node, count, relay = lab.nodes[0], 100_000 - 10, ScriptedRelay(lab)
    subnets = "".join(f"- {{name: s{n}, cidr: {network}}}\n" for n, network in enumerate(SMALL))
    (lab.dir / "many.csv").write_text("name,mac,ip\n" + "".join(f"{name_of(n)},{mac_of(n)},{ip_of(n)}\n" for n in range(count)))
    (lab.dir / "many.yaml").write_text(f"version: 1\ninclude: [many.csv]\nsubnets:\n{subnets}")
    node.pxectl("apply", "-f", lab.dir / "many.yaml", "--yes", timeout=10 * PATIENCE)

    for setting in ("no", "yes"):
        node.pxectl("cluster", "set", f"hosts-file={setting}")
        if setting == "yes":
            wait_resolves(lab, name_of(0), ip_of(0))
        replies, changes = [], []
        for number in range(count - 5, count):
            before, name = version(node), f"renamed-{setting}{number}"
            node.pxectl("host", "set", name_of(number), "--hostname", name)
            start = time.monotonic()
            while version(node) == before if setting == "yes" else time.monotonic() < start + 1:
                sent, machine = time.monotonic(), len(replies)
                offer = relay.exchange([{"op": "discover", "mac": mac_of(machine), "giaddr": relay_of(machine)}])[0]
                assert offer["ip"] == ip_of(machine) and sent < start + PATIENCE
                replies.append(time.monotonic() - sent)
                time.sleep(0.01)
            changes.append(time.monotonic() - start)
            if setting == "yes":
                wait_resolves(lab, name, ip_of(number))
        replies.sort()
        print(f"hosts-file={setting}: changes {' '.join(f'{s:.2f}' for s in changes)} s; offers: median {replies[len(replies) // 2] * 1000:.1f} ms, "
              f"slowest {replies[-1] * 1000:.1f} ms")
    relay.relay.close()
