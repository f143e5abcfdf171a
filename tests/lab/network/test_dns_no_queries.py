"""BIND and Knot that accept the nodes' updates but refuse their queries. The tests read the zones from the server's own address."""

import ipaddress
import signal

import pytest
from test_dns import REVERSE, ZONE, status, zone_file
from test_dns_zones import add_host, checked, configure, leave_name_marks, site, unknown_client
from test_ipv6_dns import REVERSE6

from lab import PREFIX, PREFIX6, run, wait_for

pytestmark = pytest.mark.full


def refuse_queries(server, text):
    """BIND applies allow-query to updates too, but not allow-query-on. It answers only on its loopback address."""
    text, six = configure(server, text), server.dir / "six"
    six.write_text(zone_file(REVERSE6), encoding="utf-8")
    if server.kind == "bind":
        server.reader = "127.0.0.1"
        text = text.replace("recursion yes;", "allow-query-on { 127.0.0.1; }; recursion no;")
        return text + f'zone "{REVERSE6}" {{ type primary; file "{six}"; update-policy {{ grant pxecluster zonesub PTR DHCID; }}; }};\n'
    module = f"mod-queryacl:\n  - id: own\n    address: {server.ip}\ntemplate:\n  - id: default\n    module: mod-queryacl/own\n"
    return text.replace("\nzone:\n", f"\n{module}zone:\n") + f"  - domain: {REVERSE6}\n    file: {six}\n    acl: pxecluster\n"


@pytest.fixture(scope="module", params=["bind", "knot"])
def lab(request):
    with site(request.param, configure=refuse_queries) as lab:
        lab.nodes[0].pxectl("subnet", "add", "lab6", f"{PREFIX6}/64")
        yield lab


@pytest.fixture
def node(lab):
    node = lab.nodes[0]
    yield node
    for host in node.json("host", "list").get("hosts", []):
        node.pxectl("host", "remove", host["name"], "--yes")
    node.pxectl("cluster", "set", f"domain={ZONE}")
    assert checked(lab) == (0, {})


def pointer(server, ip):
    return server.ask(ipaddress.ip_address(ip).reverse_pointer, "PTR")


def test_records_are_added_changed_and_removed(lab, node):
    server, name = lab.server, f"n01.{ZONE}"
    old, new = (f"{PREFIX}.50", f"{PREFIX6}50"), (f"{PREFIX}.51", f"{PREFIX6}51")

    def records():
        return server.ask(name) + server.ask(name, "AAAA"), [ip for ip in old + new if pointer(server, ip) == [f"{name}."]]

    add_host(node, "n01", ",".join(old))
    assert checked(lab) == (0, {}) and records() == ([*old], [*old])
    serial = server.ask(ZONE, "SOA")
    code, said = status(lab, "--all")
    assert code == 0 and [row["text"] for row in said["names"]] == ["not checked by a query"] * 2
    assert any("refuses the nodes' queries" in note for note in said["notes"])
    assert node.log.read_text().count("refuses the nodes' queries") == 1
    assert server.ask(ZONE, "SOA") == serial, "a check must not change the zone"

    node.pxectl("host", "set", "n01", "--ip", ",".join(new))
    assert checked(lab) == (0, {}) and records() == ([*new], [*new])
    server.human(f"update delete {name} A")
    assert checked(lab) == (0, {}) and records() == ([*new], [*new])
    node.pxectl("host", "rename", "n01", "n02")
    assert checked(lab) == (0, {}) and records() == ([], []) and server.has("n02", new[0]) and pointer(server, new[1]) == [f"n02.{ZONE}."]
    node.pxectl("host", "remove", "n02", "--yes")
    assert checked(lab) == (0, {})
    for owner in (name, f"n02.{ZONE}", *(ipaddress.ip_address(ip).reverse_pointer for ip in old + new)):
        assert server.ask(owner, "ANY") == []


def test_records_of_others_stay(lab, node):
    server = lab.server
    server.human(f"update add 62.0.{REVERSE} 300 PTR printer.example.")
    for name, last in (("www", 60), ("git", 61), ("n62", 62), ("portal", 63)):
        add_host(node, name, f"{PREFIX}.{last}")
    code, rows = checked(lab)
    assert code == 1 and {name.split(".")[0]: row.split(":")[0] for name, row in rows.items()} == {
        "www": "FOREIGN", "n62": "FOREIGN", "portal": "FOREIGN"}
    server.human(f"update add git.{ZONE} 300 A {PREFIX}.9")
    assert checked(lab)[1][f"git.{ZONE}"].startswith("FOREIGN") and server.ask(f"git.{ZONE}") == [f"{PREFIX}.61", f"{PREFIX}.9"]
    node.pxectl("host", "remove", "www", "git", "n62", "portal", "--yes")
    assert checked(lab) == (0, {})
    assert server.ask(f"git.{ZONE}", "ANY") == [f"{PREFIX}.9"] and server.ask(f"www.{ZONE}") == ["192.0.2.80"]
    assert server.address(f"{PREFIX}.62") == ["printer.example."] and server.ask(f"portal.{ZONE}", "CNAME") == [f"www.{ZONE}."]
    assert server.address(f"{PREFIX}.60") == server.address(f"{PREFIX}.61") == []


def test_wildcards_delegations_and_missing_zones_are_found(lab, node):
    node.pxectl("cluster", "set", f"domain=apps.{ZONE}")
    ip = unknown_client(lab, "shop")
    assert "wildcard" in checked(lab)[1][f"shop.apps.{ZONE}"] and lab.server.ask(f"shop.apps.{ZONE}") == ["192.0.2.81"]
    node.pxectl("lease", "release", ip, "--yes")
    node.pxectl("subnet", "add", "other", "10.78.0.0/24")
    add_host(node, "n42", "10.78.0.42")
    assert checked(lab) == (0, {}) and lab.server.ask(f"n42.apps.{ZONE}") == ["10.78.0.42"]
    assert status(lab)[1]["notes"][0].startswith("1 address has no PTR record")
    for domain, why in ((f"far.{ZONE}", f"far.{ZONE} is delegated"), ("lab.invalid", "has no zone")):
        node.pxectl("cluster", "set", f"domain={domain}")
        assert why in checked(lab)[1][f"n42.{domain}"]


def test_pending_changes_outlast_a_restart(lab, node):
    server = lab.server
    add_host(node, "moved", f"{PREFIX}.70")
    add_host(node, "gone", f"{PREFIX}.71")
    assert checked(lab) == (0, {})
    server.stop()
    node.pxectl("host", "set", "moved", "--ip", f"{PREFIX}.72")
    node.pxectl("host", "remove", "gone", "--yes")
    wait_for("the pending removal", lambda: status(lab)[1].get("removing") == 1)
    assert node.kill(signal.SIGTERM) == 0
    server.start()
    node.start()
    lab.wait_serving()
    assert checked(lab) == (0, {})
    assert server.has("moved", f"{PREFIX}.72") and server.address(f"{PREFIX}.70") == [] and server.lacks("gone", f"{PREFIX}.71")


def test_an_unknown_key_is_reported(lab, node, tmp_path):
    wrong = tmp_path / "wrong.key"
    wrong.write_text(run("tsig-keygen", "stranger").stdout, encoding="utf-8")
    node.pxectl("dns", "key", "set", wrong)
    add_host(node, "n73", f"{PREFIX}.73")
    wait_for("the problem", lambda: "BADKEY" in status(lab)[1].get("problem", ""))
    node.pxectl("dns", "key", "set", lab.server.key)
    wait_for("the records", lambda: lab.server.has("n73", f"{PREFIX}.73"))


def test_a_denied_name_is_reported_and_blocks_no_other(lab):
    """The last test of a server: Knot does not let the nodes find out that there is nothing to remove."""
    add_host(lab.nodes[0], "vpn", f"{PREFIX}.74")
    add_host(lab.nodes[0], "n75", f"{PREFIX}.75")
    code, rows = checked(lab)
    assert code == 1 and list(rows) == [f"vpn.{ZONE}"] and "let the key" in rows[f"vpn.{ZONE}"]
    assert lab.server.has("n75", f"{PREFIX}.75") and lab.server.lacks("vpn", f"{PREFIX}.74")


def test_records_with_a_name_mark_are_taken_over():
    with site("knot", refuse_queries, prefix="pxy") as lab:
        node, server = lab.nodes[0], lab.server
        add_host(node, "moved", f"{PREFIX}.50")
        add_host(node, "gone", f"{PREFIX}.52")
        wait_for("the records", lambda: server.has("moved", f"{PREFIX}.50") and server.has("gone", f"{PREFIX}.52"))
        leave_name_marks(lab, "moved", "gone")
        assert checked(lab) == (0, {})
        node.pxectl("host", "set", "moved", "--ip", f"{PREFIX}.51")
        assert checked(lab) == (0, {}) and server.has("moved", f"{PREFIX}.51") and server.address(f"{PREFIX}.50") == []
        node.pxectl("host", "remove", "gone", "--yes")
        assert checked(lab) == (0, {}) and server.has("moved", f"{PREFIX}.51") and server.lacks("gone", f"{PREFIX}.52")
