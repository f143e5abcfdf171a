"""Zones as sites have them, on BIND and Knot: update policies, wildcards, delegations, classless and missing reverse zones, and records that
people edit. `pxectl dns status` must agree with what the server answers."""

import base64
import contextlib
import hashlib
import itertools
import os
import signal

import pytest
from conftest import finish, make_lab
from test_dns import MAC, REVERSE, ZONE, NameServer, status, zone_file

from lab import PREFIX, remove, run, wait_for

pytestmark = pytest.mark.full

CLASSLESS = f"0/26.0.{REVERSE}"
RECORDS = {ZONE: "*.apps A 192.0.2.81\n*.alias CNAME www\nfar NS ns.elsewhere.invalid.\nportal CNAME www\n",
           REVERSE: f"40.0 CNAME 40.{CLASSLESS}.\n41.0 CNAME 41.far\nfar NS ns.elsewhere.invalid.\n",
           CLASSLESS: ""}
NUMBERS = itertools.count(1)
LEASES = []  # of the current test


def configure(server, text):
    """Adds the records above, and a policy that denies the name `vpn`."""
    for zone, records in RECORDS.items():
        head = zone_file(zone)
        if zone != CLASSLESS:  # its own primary, like a built-in empty zone, and a mail address with a dot in its first label
            head = head.replace(f"SOA ns.{ZONE}. hostmaster", r"SOA @ ann\.lee")
        (server.dir / zone.replace("/", "-")).write_text(head + records, encoding="utf-8")
    file = server.dir / CLASSLESS.replace("/", "-")
    if server.kind == "knot":
        deny = f"acl:\n  - id: deny\n    key: pxecluster\n    action: update\n    update-owner: name\n    update-owner-name: [vpn.{ZONE}.]\n"
        text = text.replace("acl:\n", deny + "    update-owner-match: equal\n    deny: on\n", 1)
        text = text.replace("acl: pxecluster", "acl: [deny, pxecluster]", 1)
        return text + f"  - domain: {CLASSLESS}\n    file: {file}\n    acl: pxecluster\n"
    # A resolver has built-in empty reverse zones. Its only root server is on its own loopback interface.
    (server.dir / "hints").write_text(". 3600 NS root.invalid.\nroot.invalid. 3600 A 127.0.0.1\n", encoding="utf-8")
    text = text.replace("recursion no;", "recursion yes; dnssec-validation no; notify no;")
    text = text.replace("{ grant", f"{{ deny pxecluster name vpn.{ZONE} ANY; grant", 1)
    return text + (f'zone "." {{ type hint; file "hints"; }};\n'
                   f'zone "{CLASSLESS}" {{ type primary; file "{file}"; update-policy {{ grant pxecluster zonesub PTR DHCID; }}; }};\n')


@contextlib.contextmanager
def site(kind, configure=configure, prefix="pxz"):
    name = f"{prefix}{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        node = lab.nodes[0]
        lab.form()
        lab.server = NameServer(lab, kind, 2, configure)
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        node.pxectl("dns", "key", "set", lab.server.key)
        node.pxectl("cluster", "set", f"dns-update={lab.server.ip}", f"domain={ZONE}")
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(scope="module", params=["bind", "knot"])
def lab(request):
    with site(request.param) as lab:
        yield lab


@pytest.fixture
def node(lab):
    """Each test leaves a cluster without hosts and leases, whose status is in order."""
    node = lab.nodes[0]
    yield node
    hosts = [host["name"] for host in node.json("host", "list").get("hosts", [])]
    if hosts:
        node.pxectl("host", "remove", *hosts, "--yes")
    while LEASES:
        node.pxectl("lease", "release", LEASES.pop(), "--yes", check=False)
    node.pxectl("cluster", "set", f"domain={ZONE}")
    assert checked(lab) == (0, {})


def add_host(node, name, ip):
    node.pxectl("host", "add", name, "--mac", f"{MAC}{next(NUMBERS):02x}", "--ip", ip)


def unknown_client(lab, name):
    LEASES.append(lab.client(f"z{next(NUMBERS)}", None).udhcpc("-x", f"hostname:{name}")["ip"])
    return LEASES[-1]


def checked(lab):
    """The exit code of a finished check, and "STATE: why" by name for those that are not right."""
    code, said = wait_for("a finished check", lambda: (result := status(lab)) and not result[1].get("checking") and result)
    return code, {row["name"]: f"{row['state'].removeprefix('DNS_NAME_')}: {row.get('text', '')}" for row in said.get("names", [])}


def test_a_refused_name_is_reported_and_blocks_no_other(lab, node):
    add_host(node, "vpn", f"{PREFIX}.56")
    assert checked(lab)[0] == 1
    add_host(node, "n07", f"{PREFIX}.57")
    code, rows = checked(lab)
    assert code == 1 and list(rows) == [f"vpn.{ZONE}"] and rows[f"vpn.{ZONE}"].startswith("REFUSED")
    assert lab.server.has("n07", f"{PREFIX}.57") and lab.server.lacks("vpn", f"{PREFIX}.56")


def test_an_unknown_client_gets_no_name_of_a_host_or_node(lab, node):
    node.pxectl("host", "add", "DB_1", "--mac", f"{MAC}f0")
    first, second = unknown_client(lab, "db-1"), unknown_client(lab, node.name)
    assert checked(lab) == (0, {f"db-1.{ZONE}": "TAKEN: the name belongs to a declared host",
                                f"{node.name}.{ZONE}": "TAKEN: the name belongs to a node"})
    assert lab.server.lacks("db-1", first) and lab.server.lacks(node.name, second)


@pytest.mark.parametrize("domain, served", [(f"apps.{ZONE}", ["192.0.2.81"]),
                                            (f"alias.{ZONE}", ["192.0.2.80", f"www.{ZONE}."])])
def test_only_a_declared_host_overrides_a_wildcard(lab, node, domain, served):
    name = f"shop{next(NUMBERS)}"  # a released lease of an earlier test may keep its name for the two seconds of its grace period
    node.pxectl("cluster", "set", f"domain={domain}")
    ip = unknown_client(lab, name)
    code, rows = checked(lab)
    assert code == 1 and "wildcard" in rows[f"{name}.{domain}"]
    assert lab.server.ask(f"{name}.{domain}") == served and lab.server.address(ip) == []
    node.pxectl("host", "add", name, "--mac", next(lease["mac"] for lease in node.json("lease", "list")["leases"] if lease["ip"] == ip))
    assert f"{name}.{domain}" not in checked(lab)[1]
    assert lab.server.ask(f"{name}.{domain}") == [ip]
    node.pxectl("host", "remove", name, "--yes")
    assert checked(lab)[0] == 1
    assert lab.server.ask(f"{name}.{domain}") == served and lab.server.address(ip) == []


def test_an_alias_stays(lab, node):
    add_host(node, "portal", f"{PREFIX}.58")
    assert checked(lab)[1][f"portal.{ZONE}"].startswith("FOREIGN")
    assert lab.server.ask(f"portal.{ZONE}", "CNAME") == [f"www.{ZONE}."]


def test_records_that_a_person_added_survive_a_move_and_a_removal(lab, node):
    server = lab.server
    add_host(node, "git", f"{PREFIX}.60")
    assert checked(lab) == (0, {})
    server.human(f"update add git.{ZONE} 300 A {PREFIX}.9")
    server.human(f"update add 60.0.{REVERSE} 300 PTR other.example.")
    node.pxectl("host", "set", "git", "--ip", f"{PREFIX}.61")
    assert checked(lab) == (0, {})
    assert server.ask(f"git.{ZONE}") == [f"{PREFIX}.61", f"{PREFIX}.9"] and server.address(f"{PREFIX}.60") == ["other.example."]
    server.human(f"update delete git.{ZONE} A {PREFIX}.61")
    assert checked(lab)[1][f"git.{ZONE}"].startswith("FOREIGN")
    node.pxectl("host", "remove", "git", "--yes")
    assert checked(lab) == (0, {})
    assert server.ask(f"git.{ZONE}") == [f"{PREFIX}.9"] and server.ask(f"git.{ZONE}", "DHCID") == []


def test_the_status_restores_a_deleted_record(lab, node):
    add_host(node, "n62", f"{PREFIX}.62")
    assert checked(lab) == (0, {})
    lab.server.human(f"update delete n62.{ZONE} A")
    assert checked(lab) == (0, {})
    assert lab.server.has("n62", f"{PREFIX}.62")


@pytest.mark.parametrize("domain, why", [(f"far.{ZONE}", f"far.{ZONE} is delegated"),
                                         ("lab.invalid", "has no zone")])
def test_a_name_outside_the_servers_zones_is_reported(lab, node, domain, why):
    node.pxectl("cluster", "set", f"domain={domain}")
    add_host(node, "n63", f"{PREFIX}.63")
    code, rows = checked(lab)
    assert code == 1 and why in rows[f"n63.{domain}"]


def test_classless_delegated_and_missing_reverse_zones(lab, node):
    node.pxectl("subnet", "add", "other", "10.78.0.0/24")
    for name, ip in (("n40", f"{PREFIX}.40"), ("n41", f"{PREFIX}.41"), ("n42", "10.78.0.42")):
        add_host(node, name, ip)
    assert checked(lab) == (0, {})
    assert status(lab)[1]["notes"][0].startswith("2 addresses have no PTR record")
    assert lab.server.ask(f"40.{CLASSLESS}", "PTR") == [f"n40.{ZONE}."] and lab.server.ask(f"n42.{ZONE}") == ["10.78.0.42"]
    node.pxectl("host", "remove", "n40", "--yes")
    assert checked(lab) == (0, {})
    assert lab.server.ask(f"40.{CLASSLESS}", "PTR") == [] and lab.server.ask(f"40.0.{REVERSE}", "CNAME") == [f"40.{CLASSLESS}."]


def test_an_unknown_key_is_noted_before_an_update_needs_it(lab, node, tmp_path):
    add_host(node, "n64", f"{PREFIX}.64")
    assert checked(lab) == (0, {})
    wrong = tmp_path / "wrong.key"
    wrong.write_text(run("tsig-keygen", "stranger").stdout, encoding="utf-8")
    node.pxectl("dns", "key", "set", wrong)
    wait_for("the note", lambda: any("BADKEY" in note and "stranger" in note for note in status(lab)[1].get("notes", [])))
    node.pxectl("dns", "key", "set", lab.server.key)
    wait_for("the note to go", lambda: not any("stranger" in note for note in status(lab)[1].get("notes", [])))


@pytest.mark.parametrize("lab", ["bind"], indirect=True)
def test_denied_queries_and_updates_are_reported_and_changes_wait(lab, node):
    """BIND refuses the updates of a client that allow-query excludes."""
    server, conf = lab.server, lab.server.dir / "conf"
    allowing = conf.read_text(encoding="utf-8")
    denying = allowing.replace("recursion yes;", f"allow-query {{ {server.ip}; }}; recursion yes;")

    def restart(text):
        server.stop()
        conf.write_text(text, encoding="utf-8")
        server.start()

    add_host(node, "n65", f"{PREFIX}.65")
    assert checked(lab) == (0, {})
    restart(denying)
    add_host(node, "n66", f"{PREFIX}.66")
    node.pxectl("host", "remove", "n65", "--yes")
    code, rows = checked(lab)
    restart(allowing)
    assert code == 1 and "allow" in rows[f"n66.{ZONE}"] and "queries" in rows[f"n66.{ZONE}"]
    assert "not removed" in rows[f"n65.{ZONE}"] and "not removed" in rows[f"65.0.{REVERSE}"]
    assert checked(lab) == (0, {})
    assert server.has("n66", f"{PREFIX}.66") and server.lacks("n65", f"{PREFIX}.65")


def test_a_malformed_domain_is_refused(node):
    for words in (("cluster", "set", f"domain=.{ZONE}"), ("subnet", "set", "lab", "--domain", "lab..example")):
        done = node.pxectl(*words, check=False)
        assert done.returncode != 0 and "empty label" in done.stderr


def leave_name_marks(lab, *hosts):
    """While the node is stopped, gives the hosts the form of DHCID record that releases up to 0.2.0 have left in zones."""
    node = lab.nodes[0]
    cluster_id = bytes.fromhex(node.status()["cluster_id"])
    assert node.kill(signal.SIGTERM) == 0
    for host in hosts:
        name = b"".join(bytes([len(label)]) + label.encode() for label in f"{host}.{ZONE}.".split("."))
        mark = base64.b64encode(b"\0\1\1" + hashlib.sha256(cluster_id + name).digest()).decode()
        lab.server.human(f"update delete {host}.{ZONE} DHCID\nupdate add {host}.{ZONE} 300 DHCID {mark}")
    node.start()
    lab.wait_serving()


def test_records_with_a_name_mark_are_recognised():
    with site("bind", prefix="pxy") as lab:
        node, server = lab.nodes[0], lab.server
        add_host(node, "n50", f"{PREFIX}.50")
        wait_for("the records", lambda: server.has("n50", f"{PREFIX}.50"))
        leave_name_marks(lab, "n50")
        node.pxectl("host", "set", "n50", "--ip", f"{PREFIX}.52")
        wait_for("the move", lambda: server.has("n50", f"{PREFIX}.52") and server.address(f"{PREFIX}.50") == [])
        server.human(f"update add n50.{ZONE} 300 A {PREFIX}.9")
        node.pxectl("host", "remove", "n50", "--yes")
        wait_for("only the person's record", lambda: server.ask(f"n50.{ZONE}") == [f"{PREFIX}.9"] and server.address(f"{PREFIX}.52") == [])
