"""From a real DHCPv6 server to the cluster: its configuration is applied, and the leases that it gave to dhclient are imported."""

import json
import subprocess

import ipv6
import pytest
from conftest import ROOT

from lab import PATIENCE, PREFIX6, run, wait_for

pytestmark = pytest.mark.full
SAMPLES = ROOT / "tests/unit/ctl/import"


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(nodes=1, node_addresses=True, subnet=False) as made:
        made.old = f"{made.name}-old"
        made.add_host(made.old, "old", None, f"{PREFIX6}2/64")
        ipv6.link_local(made.old)
        yield made


def command_of(kind, conf, leases, first, last):
    """Writes the configuration."""
    if kind == "dnsmasq":
        conf.write_text(f"port=0\ndhcp-range={first},{last}\n")
        return ["dnsmasq", "-k", "-u", "root", "-C", conf, "-l", leases, "-x", f"{conf}.pid"]
    if kind == "dhcpd":
        conf.write_text(f"subnet6 {ipv6.SUBNET} {{ range6 {first} {last}; }}\n")
        leases.touch()
        return ["dhcpd", "-6", "-f", "-q", "--no-pid", "-cf", conf, "-lf", leases, "eth0"]
    conf.write_text(json.dumps({"Dhcp6": {
        "interfaces-config": {"interfaces": ["eth0"]}, "server-id": {"type": "LL", "persist": False},
        "lease-database": {"type": "memfile", "name": str(leases)},
        "subnet6": [{"id": 1, "interface": "eth0", "subnet": ipv6.SUBNET, "pools": [{"pool": f"{first}-{last}"}]}]}}))
    return ["env", f"KEA_PIDFILE_DIR={conf.parent}", f"KEA_LOCKFILE_DIR={conf.parent}", "kea-dhcp6", "-c", conf]


def start(ns, *words):
    return subprocess.Popen(["ip", "netns", "exec", ns, *words], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)


def stop(process):
    process.terminate()
    process.wait(timeout=PATIENCE)


def lease(ns, path, duid):
    path.write_text(f"default-duid {duid};\n" if duid else "")
    client = start(ns, "dhclient", "-6", "-d", "--no-pid", "-cf", "/dev/null", "-sf", "/bin/true", "-lf", path, "eth0")
    try:
        wait_for("a lease", lambda: "iaaddr" in path.read_text())
    finally:
        stop(client)
    return path.read_text().split("iaaddr ")[1].split()[0]


@pytest.mark.parametrize("kind, number", [("dnsmasq", 1), ("dhcpd", 2), ("kea", 3)])
def test_subnet_and_leases_are_taken_over(lab, tmp_path, kind, number):
    node, ns, mac = lab.nodes[0], f"{lab.name}-c{number}", f"52:54:00:2e:06:0{number}"
    conf, leases, site = tmp_path / "old.conf", tmp_path / "leases", tmp_path / "site.yaml"
    lab.add_host(ns, f"c{number}", mac, None)
    server = start(lab.old, *command_of(kind, conf, leases, f"{PREFIX6}{number}00", f"{PREFIX6}{number}ff"))
    try:
        ipv6.link_local(ns)
        certain = lease(ns, tmp_path / "llt", None)
        uncertain = lease(ns, tmp_path / "en", "0:2:0:0:ab:11:1:2:3:4:5:6:7:8")
        wait_for("the lease file", lambda: uncertain in leases.read_text())
    finally:
        stop(server)
    site.write_text(node.pxectl("import", kind, conf, check=False).stdout)
    node.pxectl("apply", "-f", site)
    done = node.pxectl("lease", "import", "--from", kind, leases)
    assert "2 leases imported, 0 refused" in done.stdout and "1 DHCPv6 client is not certain" in done.stderr, done
    listed = {each["ip"]: each.get("mac") or None for each in node.json("lease", "list")["leases"]}
    assert (listed[certain], listed[uncertain]) == (mac, None)
    assert "2 were already present" in node.pxectl("lease", "import", "--from", kind, leases).stdout
    done = node.pxectl("import", kind, conf, "--compare", check=False)
    assert done.returncode == 2 and "DHCPv6 is not compared" in done.stderr, done
    subnet = next(each["name"] for each in node.json("subnet", "list")["subnets"] if each["name"] != "lab")
    node.pxectl("subnet", "set", subnet, "--dhcpv6", "stateful")
    assert lease(ns, tmp_path / "again", None) == certain
    node.pxectl("subnet", "remove", subnet, "--force")


@pytest.mark.parametrize("kind, files, checks", [
    ("dnsmasq", ["dual.dnsmasq"], [["dnsmasq", "--test", "-C"]]),
    ("dhcpd", ["dual4.dhcpd", "dual6.dhcpd"], [["dhcpd", "-t", "-cf"], ["dhcpd", "-6", "-t", "-cf"]]),
    ("kea", ["dual4.kea", "dual6.kea"], [["kea-dhcp4", "-t"], ["kea-dhcp6", "-t"]])])
def test_the_samples_are_valid_before_and_after(lab, tmp_path, kind, files, checks):
    paths = [SAMPLES / name for name in files]
    for check, path in zip(checks, paths):
        run("env", f"KEA_LOCKFILE_DIR={tmp_path}", *check, path)
    done = lab.nodes[0].pxectl("import", kind, *paths, check=False)
    assert done.returncode == 1 and "would reject" not in done.stderr, done
    (tmp_path / "site.yaml").write_text(done.stdout)
    lab.nodes[0].pxectl("validate", "-f", tmp_path / "site.yaml")
    done = lab.nodes[0].pxectl("import", kind, *paths, "--compare", check=False)
    assert "only DHCPv4 was compared" in done.stderr, done
