"""The settings vlan, addressing, default_route and bond: what the real network managers make of the rendered files, and which hosts are
not armed."""

import configparser
import json
import re
import shutil

import ipv6
import pytest
import yaml
from conftest import ROOT
from disk_images import make_image, push_placeholder_agent
from installer_root import write
from rollout_api import Rollouts
from ssh_keys import KEY
from test_answers import make_medium
from test_ipv6_dhcp import dhclient
from unpacked import unpacked

from lab import run, spawn, wait_for

pytestmark = pytest.mark.full

IGNORES = "would ignore the host's bond, VLAN or static address"
SUBNETS = {"prod": ["10.30.0.0/22", "--gateway", "10.30.0.1", "--vlan", "30", "--addressing", "static", "--mtu", "9000", "--default-route", "yes",
                    "--dns", "10.30.0.53", "--domain", "prod.example"],
           "prod6": ["2001:db8:30::/64", "--vlan", "30", "--addressing", "static", "--dns", "2001:db8:30::53"],
           "backup": ["10.40.0.0/24", "--gateway", "10.40.0.1", "--vlan", "40"], "backup6": ["2001:db8:40::/64", "--vlan", "40"],
           "rival": ["10.50.0.0/24", "--gateway", "10.50.0.1", "--vlan", "50", "--default-route", "yes"],
           "small6": ["2001:db8:60::/64", "--vlan", "60"], "small": ["10.60.0.0/24", "--vlan", "60", "--mtu", "1000"]}


@pytest.fixture(scope="module")
def node(lab, tmp_path_factory):
    node = lab.nodes[0]
    node.pxectl("image", "push", "debian", make_medium("debian", tmp_path_factory.mktemp("medium")))
    node.pxectl("profile", "add-os", "install", "--image", "debian", "--var", f"ssh_key={KEY}")
    for name, words in SUBNETS.items():
        node.pxectl("subnet", "add", name, *words)
    node.pxectl("group", "add", "bonded", "--bond", "lacp")
    return node


def second_mac(client):
    return client.mac.replace(":79:", ":7a:")


def add_host(node, client, prefixes, *options):
    """The host has the same number in each of the prefixes. Returns its addresses."""
    addresses = [f"{prefix}{20 + int(client.name[1:])}" for prefix in prefixes]
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--mac", second_mac(client), "--profile", "local", *options,
                *(["--ip", ",".join(addresses)] if addresses else []))
    return addresses


def render(node, client, name):
    return node.pxectl("boot", "explain", client.name, "--render", name).stdout


def split(text):
    """The files in {{network.keyfiles}} or {{network.networkd}}."""
    parts = re.split(r"(?m)^# (/\S+)\n", text)
    return dict(zip(parts[1::2], parts[2::2], strict=True))


def refusal(node, client, profile="install"):
    done = node.pxectl("boot", "once", client.name, profile, "--yes", check=False)
    return done.stderr if done.returncode != 0 else None


# ---- the real parsers

def libraries(*packages):
    return "LD_LIBRARY_PATH=" + ":".join(f"{unpacked(package)}/usr/lib/x86_64-linux-gnu" for package in packages)


def by_netplan(text, root):
    """The files that netplan generates for networkd, without the prefix of their names."""
    write(root / "etc/netplan/test.yaml", text)
    (root / "etc/netplan/test.yaml").chmod(0o600)
    done = run("unshare", "--net", "--mount", "sh", "-c", 'mount -t tmpfs tmpfs /run && exec "$@"', "sh", "env", libraries("libnetplan0"),
               unpacked("netplan.io") / "usr/libexec/netplan/generate", "--root-dir", root)
    assert "WARNING" not in done.stderr, done
    return {path.name.removeprefix("10-netplan-"): set(path.read_text().split("\n")) for path in (root / "run/systemd/network").iterdir()}


def by_nmcli(text):
    """Each key file as NetworkManager writes it back. It drops what it does not understand."""
    def parse(keyfile):
        parser = configparser.ConfigParser(interpolation=None)
        parser.read_string(keyfile)
        return {f"{section}.{key}": value for section in parser.sections() for key, value in parser[section].items()}

    found = {}
    for path, keyfile in split(text).items():
        if path.endswith(".nmconnection"):
            back = parse(run("env", libraries("libnm0"), unpacked("network-manager") / "usr/bin/nmcli", "--offline", "connection", "modify",
                             "connection.autoconnect", "yes", input=keyfile).stdout)
            assert set(parse(keyfile)) - set(back) <= {"ipv4.gateway"}, (keyfile, back)  # which becomes a part of address1
            found[back["connection.id"]] = back
    return found


def start_networkd(client, files):
    """A veth device has no permanent address. With a writable /sys, networkd would wait for udev."""
    for path, text in files.items():
        write(client.dir / "network" / path.rpartition("/")[2], text.replace("PermanentMACAddress=", "MACAddress="))
    prepare = ('mount -o remount,ro,bind /sys; mkdir -p /run/systemd/netif; cp -r "$0" /run/systemd/network; '
               'chown -R systemd-network /run/systemd/netif; exec /lib/systemd/systemd-networkd')
    with open(client.dir / "log", "wb") as log:
        return spawn(client.isolated("sh", "-c", prepare, client.dir / "network"), stdout=log, stderr=log)


def check_networkd_syntax(client, text):
    networkd = start_networkd(client, split(text))
    wait_for("networkd to read its files", lambda: "Enumeration completed" in (client.dir / "log").read_text())
    networkd.terminate()
    networkd.wait()
    assert not re.findall(r"(?m)^/run/systemd/network/.*", (client.dir / "log").read_text())


def test_a_bond_with_an_untagged_boot_subnet_and_two_vlans_in_both_families(node, client, tmp_path):
    prod, boot, prod6, backup, backup6 = add_host(node, client, ["10.30.0.", "10.77.0.", "2001:db8:30::", "10.40.0.", "2001:db8:40::"],
                                                  "--group", "bonded")
    assert refusal(node, client) is None
    lines = [(line["from"], line["result"]) for line in node.json("boot", "explain", client.name)["lines"] if line["value"] in ("bond", "network")]
    assert sorted(lines) == sorted([
        ("group bonded", f"bond0: lacp over {client.mac}, {second_mac(client)}, MTU 9000"),
        ("subnet lab", f"bond0: {boot}/24 by DHCP, MTU 9000"),
        ("subnet prod", f"vlan30: {prod}/22 static, MTU 9000, default route via 10.30.0.1, DNS 10.30.0.53"),
        ("subnet prod6", f"vlan30: {prod6}/64 static, MTU 9000, default route, DNS 2001:db8:30::53"),
        ("subnet backup", f"vlan40: {backup}/24 by DHCP, MTU 1500"), ("subnet backup6", f"vlan40: {backup6}/64 by DHCP, MTU 1500")])

    files = by_netplan(render(node, client, "network.netplan"), tmp_path)
    assert {f"MACAddress={client.mac}", "Mode=802.3ad", "LACPTransmitRate=fast", "MTUBytes=9000"} <= files["bond0.netdev"]
    assert {f"PermanentMACAddress={second_mac(client)}", "Bond=bond0", "MTUBytes=9000", "RequiredForOnline=no"} <= files["card1.network"]
    assert {"DHCP=ipv4", "ClientIdentifier=mac", "UseMTU=false", "UseRoutes=false", "VLAN=vlan30", "VLAN=vlan40"} <= files["bond0.network"]
    assert {f"Address={prod}/22", f"Address={prod6}/64", "Gateway=10.30.0.1", "DNS=10.30.0.53", "Domains=prod.example"} <= files["vlan30.network"]
    assert {"DHCP=yes", "UseRoutes=false", "MTUBytes=1500"} <= files["vlan40.network"]

    files = by_nmcli(render(node, client, "network.keyfiles"))
    assert files["bond0"].items() >= {"ethernet.cloned-mac-address": client.mac.upper(), "bond.mode": "802.3ad", "bond.lacp_rate": "fast",
                                      "ethernet.mtu": "9000", "ipv4.never-default": "true", "ipv4.dhcp-client-id": "mac"}.items()
    assert files["card1"].items() >= {"ethernet.mac-address": second_mac(client).upper(), "connection.master": "bond0"}.items()
    assert files["vlan30"].items() >= {"vlan.parent": "bond0", "ipv4.method": "manual", "ipv4.address1": f"{prod}/22,10.30.0.1",
                                       "ipv6.address1": f"{prod6}/64", "ipv6.dns": "2001:db8:30::53;"}.items()
    assert files["vlan40"].items() >= {"ipv6.dhcp-duid": "ll", "ipv6.addr-gen-mode": "eui64", "ipv6.never-default": "true"}.items()
    check_networkd_syntax(client, render(node, client, "network.networkd"))


@pytest.mark.parametrize("bond", ["off", "active-backup"])
def test_a_host_may_boot_from_a_pool_and_have_only_a_tagged_reservation(node, client, tmp_path, bond):
    prod, = add_host(node, client, ["10.30.0."], "--group", "bonded", "--bond", bond)
    assert refusal(node, client) is None
    device = "card0" if bond == "off" else "bond0"
    assert {"DHCP=ipv4", "VLAN=vlan30", "MTUBytes=9000"} <= by_netplan(render(node, client, "network.netplan"), tmp_path)[f"{device}.network"]
    assert set(by_nmcli(render(node, client, "network.keyfiles"))) == {"card0", "vlan30", *(["card1", "bond0"] if bond != "off" else [])}
    check_networkd_syntax(client, render(node, client, "network.networkd"))
    values = {name: render(node, client, f"network.{name}").strip() for name in ("bond", "ip", "prefix", "gateway", "vlan", "mtu", "ip6", "dns")}
    assert values == {"bond": bond.replace("off", ""), "ip": prod, "prefix": "22", "gateway": "10.30.0.1", "vlan": "30", "mtu": "9000", "ip6": "",
                      "dns": "10.30.0.53"}


@pytest.fixture
def static_lab(node):
    node.pxectl("subnet", "set", "lab", "--addressing", "static", "--mtu", "1400")
    yield
    node.pxectl("subnet", "set", "lab", "--addressing", "dhcp", "--mtu", "none")


def test_networkd_configures_a_static_address_with_the_hosts_own_router(node, static_lab, client):
    address, = add_host(node, client, ["10.77.0."], "--option", "router=10.78.0.1")
    networkd = start_networkd(client, split(render(node, client, "network.networkd")))
    wait_for("the default route", lambda: "via 10.78.0.1" in run("ip", "-n", client.ns, "route", "show", "default").stdout)
    link, = json.loads(run("ip", "-j", "-4", "-n", client.ns, "addr", "show", "eth0").stdout)
    networkd.terminate()
    networkd.wait()
    assert link["mtu"] == 1400 and [(each["local"], each.get("dynamic")) for each in link["addr_info"]] == [(address, None)]


# ---- the reservations of a bond

def test_the_bond_gets_both_reservations_after_an_installation_from_the_second_card(lab, node, client):
    node.pxectl("subnet", "add", "lab6", ipv6.SUBNET)
    node.pxectl("cluster", "set", f"service={ipv6.SERVICE}")
    wait_for("a node to own the service address", lambda: lab.holders(ipv6.SERVICE))
    ip4, ip6 = add_host(node, client, ["10.77.0.", ipv6.PREFIX6], "--group", "bonded")
    second = lab.client("second", second_mac(client))
    for card, expected in ((second, ipv6.derived(second.mac)), (client, ip6), (second, ipv6.derived(second.mac))):
        run("ip", "-n", card.ns, "link", "set", "eth0", "up")
        assert (dhclient(card)[1], card.udhcpc()["ip"]) == (expected, ip4)
        run("ip", "-n", card.ns, "link", "set", "eth0", "down")
    node.pxectl("cluster", "set", "service=none")
    node.pxectl("subnet", "remove", "lab6", "--yes")


def test_no_node_has_to_reach_a_tagged_static_subnet(node):
    added = node.pxectl("subnet", "add", "apart6", "2001:db8:20::/80", "--vlan", "20", "--addressing", "static")
    node.pxectl("subnet", "add", "apart", "10.20.0.0/24", "--vlan", "20", "--addressing", "static")
    # Each check names the first subnet that it finds, by name.
    findings = wait_for("the routes to be checked",
                        lambda: "no route to subnet backup6" in (text := node.pxectl("doctor", check=False).stdout) and text)
    assert "no route to subnet backup " in findings and "apart" not in findings and "warning" not in added.stderr


def test_a_table_sets_the_bond_and_an_export_keeps_the_settings(node, tmp_path):
    (tmp_path / "rack.csv").write_text("name,mac,bond\nlisted,52:54:00:79:04:01 52:54:00:79:04:02,active-backup\n")
    node.pxectl("apply", tmp_path / "rack.csv", "--yes")
    site = yaml.safe_load(node.pxectl("export").stdout)
    assert next(host for host in site["hosts"] if host["name"] == "listed")["bond"] == "active-backup"
    prod = next(subnet for subnet in site["subnets"] if subnet["name"] == "prod")
    assert prod.items() >= {"vlan": 30, "addressing": "static", "default_route": True}.items()


# ---- warnings

def test_each_way_to_drop_a_static_reservation_warns(node, client, tmp_path):
    def warned(*words):
        done = node.pxectl(*words)
        return re.findall(r"warning: (\S+) is no longer reserved .* keeps using it", done.stdout + done.stderr)

    prod, _, prod6 = add_host(node, client, ["10.30.0.", "10.40.0.", "2001:db8:30::"])
    (tmp_path / "site.yaml").write_text(yaml.safe_dump({"version": 1, "hosts": [{"name": client.name, "mac": client.mac}]}))
    assert warned("apply", tmp_path / "site.yaml", "--dry-run") == [prod, prod6]
    assert warned("host", "set", client.name, "--ip", f"{prod6},{prod}") == []
    assert warned("host", "set", client.name, "--ip", f"10.30.2.1,{prod6}") == [prod]
    assert warned("host", "remove", client.name, "--yes") == ["10.30.2.1", prod6]


def test_pruning_and_removing_a_static_subnet_warn(node, tmp_path):
    def static_warnings(*words):
        return [one["text"] for one in node.json(*words, "--yes")["warnings"] if one["kind"] == "address_static"]

    def apply(subnets, *hosts):
        (tmp_path / "site.yaml").write_text(yaml.safe_dump({"version": 1, "name": "static", "subnets": subnets, "hosts": list(hosts)}))
        return [text.split()[0] for text in static_warnings("apply", tmp_path / "site.yaml", "--prune", "--allow-empty")]

    static = [{"name": "fixed", "cidr": "10.92.0.0/24", "addressing": "static"}]
    first, second = ({"name": f"s{n}", "mac": f"52:54:00:79:06:0{n}", "ip": f"10.92.0.{n}"} for n in (1, 2))
    assert apply(static, first, second) == []
    assert apply(static, first | {"name": "renamed"}, second | {"ip": "auto"}) == []
    assert apply(static, second) == ["10.92.0.1"]
    assert apply([], {"name": second["name"], "mac": second["mac"]}) == ["10.92.0.2"]
    assert apply(static, second) == []
    assert "such as s2" in node.pxectl("subnet", "remove", "fixed", "--force").stderr
    apply([])


def test_a_bond_with_one_card_is_reported_when_it_is_declared(node, client, tmp_path):
    add_host(node, client, [], "--group", "bonded")
    for words, warns in ((["--mac", client.mac], True), (["--bond", "off"], False), (["--bond", "active-backup"], True)):
        assert ("its bond needs two" in node.pxectl("host", "set", client.name, *words).stderr) == warns
    (tmp_path / "rack.csv").write_text("name,mac,groups\nsingle,52:54:00:79:05:01,bonded\n")
    assert re.search(r"rack.csv:2:.*its bond needs two", node.pxectl("apply", tmp_path / "rack.csv", "--dry-run").stderr)


def test_explain_says_that_no_subnet_has_a_gateway(node, client):
    add_host(node, client, ["10.77.0.", "10.60.0."])
    assert "no default route" not in node.pxectl("boot", "explain", client.name).stdout
    node.pxectl("subnet", "set", "lab", "--gateway", "none")
    text = node.pxectl("boot", "explain", client.name).stdout
    node.pxectl("subnet", "set", "lab", "--gateway", "10.77.0.1")
    assert "no default route" in text


def test_doctor_expects_no_ipv6_boot_in_a_tagged_static_subnet(node):
    for addressing in ("static", "dhcp"):
        for name in ("backup6", "small6"):
            node.pxectl("subnet", "set", name, "--addressing", addressing)
        assert ("IPv6 boot" in node.pxectl("doctor", check=False).stdout) == (addressing == "dhcp")


# ---- hosts that are not armed

def test_combinations_that_cannot_work(node, client):
    add_host(node, client, [])
    node.pxectl("subnet", "add", "far", "10.70.0.0/24", "--addressing", "static")
    for settings, cause in ((["--mac", client.mac, "--bond", "lacp"], "a bond needs two"),
                            (["--bond", "default", "--ip", "10.30.0.9,10.50.0.9"], "both claim the default route"),
                            (["--ip", "10.30.0.1"], "10.30.0.1 is the host's own gateway"),
                            (["--ip", "10.60.0.9,2001:db8:60::9"], "IPv6 needs 1280"), (["--ip", "10.77.0.9,10.70.0.9"], "subnet far is untagged")):
        node.pxectl("--yes", "host", "set", client.name, *settings)
        assert cause in refusal(node, client)
    node.pxectl("host", "set", client.name, "--ip", "none")
    node.pxectl("subnet", "remove", "far", "--yes")
    assert refusal(node, client) is None


def test_a_static_address_needs_a_reservation_that_no_other_machine_has_leased(lab, node, static_lab, client):
    add_host(node, client, [])
    assert "has no reservation" in refusal(node, client)
    other = lab.client("other", "52:54:00:79:02:01")
    address = other.udhcpc()["ip"]
    node.wait_applied()
    node.pxectl("host", "set", client.name, "--ip", address, "--yes")
    assert f"still leased to {other.mac}" in refusal(node, client)
    node.pxectl("host", "set", client.name, "--ip", "10.77.0.19")
    assert client.udhcpc()["ip"] == "10.77.0.19" and refusal(node, client) is None


def test_a_profile_that_would_ignore_the_settings_is_refused_on_each_path(lab, node, client, tmp_path):
    add_host(node, client, ["10.77.0."], "--bond", "lacp")
    (tmp_path / "own").write_text("# debian.sh is not run\nd-i partman/confirm boolean true\n")
    node.pxectl("profile", "add-os", "own", "--image", "debian", "--var", f"ssh_key={KEY}", "--answers", tmp_path / "own")
    assert IGNORES in refusal(node, client, "own")
    node.pxectl("profile", "set", "own", "--ends", "report")
    (tmp_path / "site.yaml").write_text(yaml.safe_dump({"version": 1, "hosts": [
        {"name": "filed", "mac": ["52:54:00:79:03:01", "52:54:00:79:03:02"], "bond": "lacp", "once": {"profile": "own", "serial": 1}}]}))
    for words in (["boot", "once", client.name, "own"], ["boot", "once", client.name, "own", "--detach"],
                  ["apply", tmp_path / "site.yaml", "--yes", "--arm-after-restore"]):
        done = node.pxectl(*words, check=False)
        assert done.returncode != 0 and IGNORES in done.stdout + done.stderr, done
    api = Rollouts(lab)
    assert IGNORES in json.dumps(api.request([client.name], "own"))
    assert IGNORES in json.dumps(api.call("/../boot-once", "-d", json.dumps({"host": client.name, "profile": "own"})))
    (tmp_path / "own").write_text("d-i partman/confirm boolean true\nd-i preseed/late_command string configure {{network.macs}}\n")
    node.pxectl("profile", "add-os", "custom", "--image", "debian", "--var", f"ssh_key={KEY}", "--answers", tmp_path / "own")
    node.pxectl("profile", "add", "rescue", "--image", "debian", "--kernel", "debian-installer/amd64/linux")
    assert [refusal(node, client, profile) for profile in ("custom", "rescue", "local")] == [None] * 3
    assert node.pxectl("host", "set", client.name, "--var", "own_network=yes").stderr == ""
    assert refusal(node, client, "own") is None and "bond0" not in render(node, client, "debian.sh")


@pytest.mark.parametrize("recipe", ["opensuse", "debian"])
def test_another_recipe_and_a_profile_of_an_earlier_release_are_refused(node, client, tmp_path, recipe):
    add_host(node, client, ["10.77.0.", "10.40.0."])
    node.pxectl("image", "push", client.name, make_medium(recipe, tmp_path / "medium"))
    node.pxectl("profile", "add-os", client.name, "--image", client.name, "--var", f"ssh_key={KEY}")
    if recipe == "debian":
        (tmp_path / "old").write_text(without_sections((ROOT / "deploy/systems/debian/debian.sh").read_text()))
        node.pxectl("profile", "set", client.name, "--template", f"debian.sh={tmp_path}/old")
    assert IGNORES in refusal(node, client, client.name)
    node.pxectl("profile", "add-os", client.name, "--image", client.name, "--replace")
    assert (refusal(node, client, client.name) is None) == (recipe == "debian")


def test_a_disk_image_needs_the_generated_seed_unless_the_network_is_the_operators_own(lab, node, client, tmp_path):
    add_host(node, client, ["10.77.0."], "--bond", "lacp")
    push_placeholder_agent(node, tmp_path / "agent")
    added = node.pxectl("profile", "add", "cloud", "--disk-image", make_image(tmp_path / "image.raw"), "--var", f"ssh_key={KEY}")
    assert "warning" not in added.stderr
    for name, text in (("network-config", "version: 2\n"), ("vendor-data", "#cloud-config\n{}\n"), ("meta-data", "instance-id: a\n"),
                       ("network-config", "{{network.netplan}}"), ("user-data", '#cloud-config\n"vendor_data": {"enabled": false}\n'),
                       ("user-data", "#cloud-config-archive\n- {type: text/x-include-url, content: 'http://a/b'}\n"),
                       ("user-data", "\n#INCLUDE\nhttp://a/b\n"), ("user-data", "#cloud-config\nvendor_data: {enabled: false}\n")):
        (tmp_path / "own").write_text(text)
        node.pxectl("profile", "set", "cloud", "--template", f"{name}={tmp_path}/own")
        assert re.search(f"cannot apply .* its (own )?{name}", refusal(node, client, "cloud"))
        node.pxectl("profile", "set", "cloud", "--template", f"{name}=none", "--disk-image", "cloud-disk")
    (tmp_path / "own").write_text("{{network.netplan}}")
    node.pxectl("profile", "set", "cloud", "--template", f"network-config={tmp_path}/own", "--var", "own_network=yes")
    assert refusal(node, client, "cloud") is None
    assert "802.3ad" in render(node, client, "network-config") and "802.3ad" not in render(node, client, "vendor-data")


@pytest.mark.parametrize("step", ["boot/{}.ipxe", "phone-home/{}?status=permit&disk=sda&refusal=200"])
def test_a_change_after_arming_fails_the_boot_before_a_disk_is_erased(node, client, step):
    def fetch(path):
        return client.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/{path.format(client.mac)}").stdout

    add_host(node, client, ["10.77.0."], "--bond", "lacp")
    assert refusal(node, client) is None and client.udhcpc()
    if "permit" in step:
        assert "kernel " in fetch("boot/{}.ipxe")
    node.pxectl("host", "set", client.name, "--ip", f"10.77.0.{20 + int(client.name[1:])},10.30.1.{client.name[1:]},10.50.0.{client.name[1:]}")
    assert "both claim the default route" in fetch(step)
    wait_for("the failure", lambda: node.json("boot", "show", client.name)["state"] == "ONCE_FAILED")


# ---- hosts without the settings

def without_sections(text):
    return re.sub(r"(?ms)^\{\{#(installed\.\w+)}}\n.*?^\{\{/\1}}\n|\{\{#(installed\.\w+)}}[^\n]*\{\{/\2}}", "", text)


@pytest.mark.parametrize("recipe", ["debian", "ubuntu", "rhel", "agama", "flatcar"])
def test_without_settings_the_sections_for_the_files_leave_no_trace(node, client, tmp_path, recipe):
    shutil.copytree(ROOT / "deploy/systems", tmp_path / "plain")
    for path in (tmp_path / "plain").glob("*/*"):
        if path.is_file():
            path.write_text(without_sections(path.read_text()))
    add_host(node, client, ["10.77.0."])
    node.pxectl("image", "push", client.name, make_medium(recipe, tmp_path / "medium"))
    node.pxectl("profile", "add-os", client.name, "--image", client.name, "--every-boot", "yes")
    node.pxectl("host", "set", client.name, "--profile", client.name)
    names = [template["name"] for template in node.json("profile", "show", client.name)["templates"]]
    files = {name: render(node, client, name) for name in names}
    node.pxectl("profile", "add-os", client.name, "--image", client.name, "--replace", "--yes", "--recipe", tmp_path / "plain")
    assert "installed." not in "".join(re.findall(r"\{\{.*?}}", json.dumps(node.json("profile", "show", client.name))))
    assert {name: render(node, client, name) for name in names} == files
