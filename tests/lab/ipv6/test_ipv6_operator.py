"""A dual-stack site through commands, a site file, a table, the HTTP API, the web page and a backup."""

import ipaddress
import json

import ipv6
import pytest
from browser import Browser
from conftest import ROOT
from matrix.modes import site_in
from test_ansible import Ansible

from lab import PREFIX6, wait_for

pytestmark = pytest.mark.full
LONG = "2001:db8:1234:5678:9abc:def0:1234:"
SITE = f"""
subnets:
  - name: far6
    cidr: 2001:0DB8:1234:5678::/64
    adverts: off
    pools:
      - {{name: far6, range: "{LONG}1000 - {LONG.upper()}1FFF", exclude: {LONG}1007}}
hosts:
  - {{name: db1, mac: "52:54:00:6c:00:01", ip: [{PREFIX6}0050, 10.77.0.50]}}
  - {{name: far1, mac: "52:54:00:6c:00:02", ip: {LONG}5678}}
"""


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(nodes=1) as made:
        yield made


@pytest.fixture(scope="module")
def node(lab):
    """With the site, and the HTTP API."""
    first = lab.nodes[0]
    (first.dir / "site.yaml").write_text(SITE)
    first.pxectl("apply", "-f", first.dir / "site.yaml")
    first.pxectl("cluster", "set", "api=on", f"service=10.77.0.5,{ipv6.SERVICE}")
    first.token = first.pxectl("key", "add", "robot", "--role", "operator").stdout.split()[0]
    wait_for("the API", lambda: first.exec("curl", "-sk", f"https://{first.ip}:7443/", check=False).returncode == 0)
    return first


def api(node, path, *options):
    return json.loads(node.exec("curl", "-sk", "-H", f"Authorization: Bearer {node.token}", *options, f"https://{node.ip}:7443/api/v1{path}").stdout)


def lease(lab, name, mac):
    """A client gets its derived address, and an IPv4 address, which is returned."""
    client = lab.client(name, mac)
    pid = client.dir / "pid6"
    ipv6.link_local(client.ns)
    client.run("dhclient", "-6", "-1", "-cf", "/dev/null", "-sf", "/bin/true", "-lf", client.dir / "leases6", "-pf", pid, "eth0")
    client.run("kill", wait_for("the pid of dhclient", lambda: pid.exists() and pid.read_text()).strip())
    return client.udhcpc()["ip"]


def leased(node, word):
    return node.pxectl("-o", "name", "lease", "list", word).stdout.split()


def test_the_site_file_and_its_export_are_what_the_cluster_has(node):
    host = node.json("host", "show", "db1")
    assert (host["ip"], host["more_ip"]) == ("10.77.0.50", [f"{PREFIX6}50"])
    assert node.json("host", "show", "far1")["ip"] == f"{LONG}5678"
    assert "4095 addresses" in node.pxectl("pool", "show", "far6").stdout
    assert node.pxectl("diff", "-f", node.dir / "site.yaml").returncode == 0
    exported = node.dir / "export.yaml"
    exported.write_text(node.pxectl("export").stdout)
    assert 'cidr: "2001:db8:1234:5678::/64"' in exported.read_text() and 'adverts: "off"' in exported.read_text()
    assert node.pxectl("diff", "-f", exported).returncode == 0


def test_a_table_adds_ipv6_addresses_to_hosts(node):
    node.pxectl("host", "add", "r1", "--mac", "52:54:00:6c:01:01", "--ip", "10.77.0.61")
    (node.dir / "rack.csv").write_text(f"Hostname;IPv6 Address\nr1;{PREFIX6.upper()}61\n")
    node.pxectl("apply", "-f", node.dir / "rack.csv", "--merge")
    assert f"10.77.0.61,{PREFIX6}61" in node.pxectl("host", "list", "r1").stdout
    assert f"{PREFIX6}61" in json.dumps(node.json("audit", "list"))


def test_show_and_explain_know_the_address_of_a_machine_that_never_asked(node):
    mac = "52:54:00:6c:02:01"
    node.pxectl("host", "add", "new1", "--mac", mac, "--ip", "10.77.0.62", "--profile", "local")
    assert f"derived ip   {ipv6.derived(mac)} (subnet lab6)\n" in node.pxectl("host", "show", "new1").stdout
    assert "derived" not in node.pxectl("host", "show", "db1").stdout + node.pxectl("host", "show", "far1").stdout
    assert "derived for each machine" in node.pxectl("subnet", "show", "lab6").stdout
    assert "derived" not in node.pxectl("subnet", "show", "far6").stdout

    def explained(*words):
        lines = {line["value"]: (line["result"], line["from"]) for line in node.json("boot", "explain", *words)["lines"]}
        return lines["address"], lines["subnet"][0]

    assert explained("new1") == (("10.77.0.62", "reservation"), "lab")
    assert explained("new1", "--ipv6") == ((ipv6.derived(mac), "derived"), "lab6")
    assert explained("db1", "--ipv6") == ((f"{PREFIX6}50", "reservation"), "lab6")
    assert explained("far1") == ((f"{LONG}5678", "reservation"), "far6")


def test_a_subnet_that_is_too_small_for_derived_addresses_asks_for_a_pool(node):
    assert "until you add a pool" in node.pxectl("subnet", "add", "small6", "2001:db8:5::/112").stderr
    node.pxectl("subnet", "remove", "small6")


def test_leases_and_machines_are_found_by_any_spelling_and_by_prefix(lab, node):
    mac = "52:54:00:6c:03:01"
    ip4, ip = lease(lab, "dual", mac), ipv6.derived(mac)
    assert leased(node, mac) == [ip4, ip]
    for word in (ip.upper(), ipaddress.ip_address(ip).exploded, ipv6.SUBNET, f"{PREFIX6.upper()}*"):
        assert leased(node, word) == [ip], word
    assert leased(node, "10.77.0.0/24") == [ip4] and leased(node, "2001:db8:9::/64") == []
    assert "client id    ff" in node.pxectl("lease", "show", ip).stdout
    wait_for("the machine", lambda: f"{ip4},{ip}" in node.pxectl("machine", "list", ipv6.SUBNET).stdout)
    assert f"ip6          {ip}\n" in node.pxectl("machine", "show", ip.upper()).stdout
    assert api(node, f"/leases/{ip.upper()}")["mac"] == mac
    assert [one["ip"] for one in api(node, f"/leases?name={ipv6.SUBNET}")["leases"]] == [ip]
    wait_for("the metric", lambda: 'pxecluster_family_leases{family="ipv6"} 1\n' in node.exec("curl", "-s", f"http://{node.ip}/metrics").stdout)
    assert f"lease {ip} released" in node.pxectl("lease", "release", ip.upper(), "--yes").stdout
    assert f"lease {ip} released" in node.pxectl("audit", "list").stdout


def test_the_api_takes_both_families(node):
    body = {"mac": ["52:54:00:6c:04:01"], "ip": "10.77.0.63", "more_ip": [f"{PREFIX6.upper()}0063"]}
    api(node, "/hosts/api1", "-X", "PUT", "-d", json.dumps(body))
    assert api(node, "/hosts/api1")["more_ip"] == [f"{PREFIX6}63"]
    assert f"{PREFIX6}63" in [line["result"] for line in api(node, "/hosts/api1/explain?ip=::")["lines"]]
    swapped = json.dumps({"ip": f"{PREFIX6}63", "more_ip": ["10.77.0.63"]})
    assert "list IPv4 addresses first" in api(node, "/hosts/api1", "-X", "PATCH", "-d", swapped)["error"]


def test_status_and_doctor_cover_ipv6(node):
    node.pxectl("cluster", "set", "service=10.77.0.5")
    assert "pxe1 has no IPv6 address that machines could load files from" in node.pxectl("doctor", check=False).stdout
    node.pxectl("cluster", "set", f"service={ipv6.SERVICE},10.77.0.5")
    identifier = [line.split()[1] for line in node.pxectl("status").stdout.splitlines() if line.endswith("the server identifier")]
    assert identifier == ["10.77.0.5"]
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    node.pxectl("cluster", "set", "profile=menu")
    wait_for("the service address", lambda: node.lab.holders(ipv6.SERVICE))
    found = {one["what"]: one for one in node.json("doctor", check=False)["findings"]}
    assert found["port 547"]["level"] == found[f"files of {ipv6.SERVICE}"]["level"] == "ok", found


def test_a_host_that_loses_the_reservation_of_the_other_family_gets_a_note(node):
    node.pxectl("host", "add", "both", "--mac", "52:54:00:6c:05:01", "--ip", "10.77.0.71")
    assert "10.77.0.71 is no longer reserved" in node.pxectl("--yes", "host", "set", "both", "--ip", f"{PREFIX6}71").stderr
    assert node.pxectl("host", "set", "both", "--ip", f"10.77.0.71,{PREFIX6}72").stderr == ""
    assert node.pxectl("host", "set", "both", "--ip", "none").stderr == ""


def test_each_missing_step_of_the_setup_is_reported():
    def warnings():
        return " ".join(first.status().get("warnings", []))

    with ipv6.segment(nodes=1, subnet=False, name="px6s") as fresh:
        first = fresh.nodes[0]
        assert "no IPv6 subnet yet" in first.pxectl("cluster", "set", f"service={ipv6.SERVICE}").stderr
        wait_for("the warning", lambda: "serves no IPv6 subnet" in warnings())
        assert not fresh.holders(ipv6.SERVICE)
        first.pxectl("cluster", "set", "service=")
        assert "no IPv6 service address" in first.pxectl("subnet", "add", "lab6", ipv6.SUBNET).stderr
        assert "no IPv6 subnet is known to be on" in first.pxectl("boot", "explain", "52:54:00:6c:06:01", "--ipv6", check=False).stderr

        for subnet in ("lab", "lab6"):
            first.pxectl("subnet", "set", subnet, "--shared-network", "wire")
        assert "cannot boot machines over IPv6" not in warnings()
        first.pxectl("profile", "add", "disk", "--local")
        assert "cannot boot machines over IPv6" in warnings()

        first.pxectl("cluster", "set", f"service={ipv6.SERVICE},2001:db8:78::5")
        assert "2001:db8:78::5 is outside subnet lab6" in warnings()
        wait_for("the problem", lambda: "which has no router" in first.pxectl("health", check=False).stdout)
        first.pxectl("cluster", "set", f"service={ipv6.SERVICE}")
        assert "IPv6" not in warnings() and "outside" not in warnings()

        assert "IPV6" not in first.pxectl("cluster", "info").stdout
        ipv6.add_address(first.ns, first.ip6)
        wait_for("the node's address", lambda: first.pxectl("cluster", "info").stdout.split()[-1] == first.ip6)


def test_a_usual_profile_may_rely_on_the_ipv4_addresses_of_another_server(tmp_path):
    with site_in("ipv6") as site:
        first = site.workplace
        (tmp_path / "vmlinuz").write_text("kernel")
        first.pxectl("image", "push", "live", tmp_path / "vmlinuz")
        first.pxectl("profile", "add", "live", "--image", "live", "--kernel", "vmlinuz", "--args", "ip=dhcp fetch={{image_url}}/root")
        machine = site.host("live")
        assert "ip=dhcp" in machine.boot().args.split()
        assert "requires IPv4" in first.pxectl("boot", "once", machine.name, "live", check=False).stderr


def test_the_page_shows_and_finds_ipv6_addresses(lab, node):
    client = lab.client("browser", "52:54:00:6c:06:01")
    assert client.udhcpc() is not None
    rows = "document.querySelector('#machine-rows')?.innerText"
    with Browser(client.isolated, client.dir, "--ignore-certificate-errors") as browser:
        browser.look(1280, 900)
        browser.open(f"https://{node.ip}:7443/#token={node.token}")
        browser.wait("the tabs", "document.querySelector('nav') !== null")
        browser.js("location.hash = 'machines'")
        browser.wait("both families", f"['10.77.0.50', '{PREFIX6}50', '{LONG}5678'].every((ip) => {rows}?.includes(ip))")
        for width in (1280, 700, 360):
            browser.look(width, 900)
            assert browser.js("document.documentElement.scrollWidth <= innerWidth"), width
        browser.js(f"find = document.getElementById('find'); find.value = '{PREFIX6.upper()}0050'; find.dispatchEvent(new Event('input'))")
        browser.wait("one machine", f"{rows}?.includes('db1') && !{rows}.includes('far1')")
        assert not browser.complaints


def test_ansible_sees_no_change_in_another_spelling(lab, node):
    client = lab.client("ansible", "52:54:00:6c:08:01")
    assert client.udhcpc() is not None
    (client.dir / "ca.pem").write_text(node.pxectl("cluster", "ca").stdout)
    ansible = Ansible(client, [node], client.dir / "ca.pem", node.token)
    ansible.run("ansible-galaxy", "collection", "install", ROOT / "deploy" / "ansible", "-p", ansible.dir)
    host = {"name": "play1", "mac": "52:54:00:6c:08:02", "ip": "10.77.0.64", "more_ip": f"{PREFIX6.upper()}0064"}
    assert [ansible.task("host", **host)["changed"] for _ in range(2)] == [True, False]
    assert node.json("host", "show", "play1")["more_ip"] == [f"{PREFIX6}64"]


def test_a_backup_restores_both_families(lab, node):
    mac = "52:54:00:6c:05:01"
    addresses = [lease(lab, "kept", mac), ipv6.derived(mac)]
    before, file = node.pxectl("export").stdout, lab.dir / "lab.pxb"
    node.pxectl("backup", "create", file)
    assert node.pxectl("backup", "inspect", file).stdout
    node.kill()
    node.wipe()
    node.pxectl("backup", "restore", file, "--interface", "eth0", "--address", node.ip, "--data", node.dir / "data",
                "--socket", node.dir / "run" / "api.sock", "--no-start")
    node.start()
    assert node.pxectl("export").stdout == before and leased(node, mac) == addresses
