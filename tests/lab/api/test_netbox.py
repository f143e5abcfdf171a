"""The shipped export template makes a site file that `pxectl apply -f -` accepts.

NetBox itself does not run. The objects have the attributes that the template reads, as in the models of NetBox 4.6, and it is rendered as
NetBox does that: in Jinja's sandbox, with default options."""

import json
import os
import re
from ipaddress import ip_interface
from types import SimpleNamespace as Model

import pytest
from conftest import ROOT, finish, make_lab
from jinja2.sandbox import SandboxedEnvironment
from test_api import tools  # noqa: F401 (a fixture)

from lab import remove

TEMPLATE = ROOT / "deploy" / "examples" / "netbox-hosts.j2"
PRUNE = ("apply", "-f", "-", "--prune", "--yes")
NO_HOSTS = "{name: netbox, hosts: []}"


class Eui:
    """NetBox's MAC addresses are objects, which print in capitals."""

    def __init__(self, number):
        self.number = number

    def __str__(self):
        return f"52:54:00:6B:00:{self.number:02X}"


def manager(*objects):
    return Model(all=lambda: iter(objects))


def interface(number=None, members=None, **more):
    return Model(**{"mac_address": number and Eui(number), "enabled": True, "mgmt_only": False, "parent": None, "is_lag": members is not None,
                    "is_wired": members is None, "member_interfaces": manager(*members or ()), **more})


def address(text, port):
    return text and Model(address=ip_interface(text), assigned_object=port)


def device(name, interfaces, ip4=None, ip6=None, oob=None, rack=None, **custom):
    """The primary addresses are on the last interface."""
    four, six = (address(text, interfaces[-1] if interfaces else None) for text in (ip4, ip6))
    return Model(name=name, interfaces=manager(*interfaces), primary_ip4=four, primary_ip6=six, primary_ip=six or four, oob_ip=address(oob, None),
                 site=Model(slug="ams1"), role=Model(slug="server"), rack=rack and Model(name=rack), cf=custom)


def export(*devices):
    return SandboxedEnvironment().from_string(TEMPLATE.read_text()).render(queryset=devices)


@pytest.fixture(scope="module")
def lab():
    """One node suffices, and starts faster than three."""
    name = f"pxn{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        lab.nodes[0].pxectl("subnet", "add", "lab", "10.77.0.0/24")
        lab.nodes[0].pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def node(healthy):
    yield healthy.nodes[0]
    healthy.nodes[0].pxectl(*PRUNE, "--allow-empty", input=NO_HOSTS)


def hosts(node):
    return {host["name"]: host for host in node.json("host", "list").get("hosts", [])}


def test_devices_become_hosts(node):
    node.pxectl("subnet", "add", "six", "2001:db8:30::/64")
    node.pxectl("group", "add", "web")
    members, rack = [interface(2), interface(3)], 'Süd "7": {a}, #1 <&>'
    lag = interface(2, members)
    text = export(device("no", [interface(9, mgmt_only=True), interface(8, enabled=False), interface(), interface(1)], "10.77.0.58/24",
                         pxe_groups=None, pxe_profile=None),
                  device("db1.example.org", [interface(4), *members, lag, interface(parent=lag, is_wired=False)], "10.77.0.59/24",
                         "2001:db8:30::59/64", "10.9.0.59/16", rack, pxe_groups="web, ", pxe_profile="local", pxe_bmc="redfish"),
                  device("007", [interface(5), interface(6)], pxe_groups=["web"], pxe_bond="active-backup"))
    node.pxectl(*PRUNE, input=text)
    found = hosts(node)
    assert {name: ([mac[-1] for mac in host["mac"]], host["ip"], host["bond"], host["groups"]) for name, host in found.items()} == {
        "no": (["1"], "10.77.0.58", "BOND_UNSET", []), "db1.example.org": (["2", "3"], "10.77.0.59", "BOND_LACP", ["web"]),
        "007": (["5", "6"], "", "BOND_ACTIVE_BACKUP", ["web"])}
    db1 = found["db1.example.org"]
    assert (db1["more_ip"], db1["bmc"], db1["profile"]) == (["2001:db8:30::59"], "redfish://10.9.0.59", "local")
    assert {var["name"]: var["value"] for var in db1["vars"]} == {"site": "ams1", "role": "server", "rack": rack}
    assert "0 changes" in node.pxectl(*PRUNE, input=text).stdout


@pytest.mark.full
def test_a_faulty_export_removes_no_host(node):
    one, two = device("one", [interface(1)]), device("two", [interface(2)])
    whole = export(one, two)
    node.pxectl(*PRUNE, input=whole)
    for text in (export(), whole[:whole.index('{name: "two"')], export(one, device("two", [])),
                 export(one, device(None, [interface(2)])), '{"detail": "Invalid token"}', ""):
        assert node.pxectl(*PRUNE, input=text, check=False).returncode == 2, text
        assert set(hosts(node)) == {"one", "two"}
    assert "NetBox found no device" in node.pxectl(*PRUNE, input=export(), check=False).stderr
    node.pxectl(*PRUNE, "--allow-empty", input=NO_HOSTS)
    assert not hosts(node)


@pytest.mark.full
def test_a_file_without_hosts_prunes_them_only_with_an_option(node, tmp_path):
    site, table = "hosts: [{name: one, mac: '52:54:00:6b:00:01'}]", "name,mac\none,52:54:00:6b:00:01\n"
    for name, whole, empty in ("a.yaml", site, "hosts: []"), ("a.yaml", site, "hosts:"), ("a.yaml", site, ""), ("a.csv", table, "name,mac\n"):
        (tmp_path / name).write_text(whole)
        node.pxectl("apply", "-f", tmp_path / name)
        (tmp_path / name).write_text(empty)
        assert node.pxectl("apply", "-f", tmp_path / name, "--prune", "--yes", check=False).returncode == 2, empty
        assert "1 removed" in node.pxectl("apply", "-f", tmp_path / name, "--prune", "--yes", "--allow-empty").stdout, empty


@pytest.mark.full
def test_a_prefix_length_that_is_not_that_of_the_subnet_gets_a_warning(node):
    node.pxectl("subnet", "add", "third6", "2001:db8:32::/64")
    for text in "hosts: [{{name: w, mac: '{}', ip: ['{}', '{}']}}]", "name,mac,ipv6,ipv4\nw,{},{},{}\n":
        for six, four, warned in (64, 24, []), (64, 16, ["16"]), (48, 24, ["48"]):
            filled = text.format("52:54:00:6b:00:31", f"2001:db8:32::5/{six}", f"10.77.0.57/{four}")
            assert re.findall(r"and not /(\d+)", node.pxectl("apply", "-f", "-", "--dry-run", input=filled).stderr) == warned, filled


@pytest.mark.full
def test_an_address_may_have_a_prefix_length_wherever_it_is_given(healthy, tools):  # noqa: F811
    node, operator, mac = healthy.nodes[0], tools["operator"], "52:54:00:6b:00:21"
    node.pxectl("subnet", "add", "other6", "2001:db8:31::/64")

    def patch(query, body):
        assert operator.curl(node, f"/hosts/p{query}", "-X", "PATCH", data=json.dumps(body))[0] == 200

    ways = [lambda ips: node.pxectl("host", "add", "p", "--mac", mac, "--ip", ",".join(ips)),
            lambda ips: node.pxectl("host", "set", "p", "--ip", ",".join(ips)),
            lambda ips: node.pxectl("apply", "-f", "-", input=f"name,mac,ipv4,ipv6\np,{mac},{ips[0]},{ips[1]}\n"),
            lambda ips: patch("", {"ip": ips[0], "more_ip": ips[1:]}),
            lambda ips: patch("?view=form", {"ip": ips}),
            lambda ips: node.pxectl("host", "adopt", "p", "--mac", mac, "--ip", ",".join(ips), "--yes")]
    for number, way in enumerate(ways, 70):
        way([f"10.77.0.{number}/24", f"2001:db8:31::{number}/64"])
        host = node.json("host", "show", "p")
        assert [host["ip"], *host["more_ip"]] == [f"10.77.0.{number}", f"2001:db8:31::{number}"]
    for wrong in ("10.77.0.58/33", "10.77.0.58/", "10.77.0.0/24", "0.0.0.0/0", "2001:db8:31::5/129"):
        assert node.pxectl("host", "set", "p", "--ip", wrong, check=False).returncode != 0, wrong
        assert operator.curl(node, "/hosts/p", "-X", "PATCH", data=json.dumps({"ip": wrong}))[0] in (400, 409), wrong
    node.pxectl("host", "remove", "p", "--yes")
