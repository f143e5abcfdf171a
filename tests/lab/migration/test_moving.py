"""A site moves from dnsmasq as deploy/docs/migration.md says: the old server goes on until the last steps, its machines keep their addresses,
and one that comes later gets another."""

import contextlib
import os
import subprocess

import pytest
from conftest import finish, make_lab

from lab import remove, run, wait_for

pytestmark = pytest.mark.full
CONF = """\
port=0
interface=eth0
dhcp-range=10.77.0.100,10.77.0.120,255.255.255.0,1h
dhcp-option=option:router,10.77.0.254
dhcp-option=option:dns-server,10.77.0.253
dhcp-option=option:domain-name,lan.example
dhcp-host=52:54:00:7c:00:03,fixed,10.77.0.30
dhcp-host=id:marjorie,marge,10.77.0.31
dhcp-match=set:ipxe,175
dhcp-boot=tag:!ipxe,undionly.kpxe
dhcp-boot=tag:ipxe,http://10.77.0.250/menu.ipxe
"""


@pytest.fixture
def lab():
    name = f"pxv{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        yield lab
        finish(lab)
    finally:
        remove(name)


@contextlib.contextmanager
def dnsmasq(lab, conf, leases):
    old = lab.client("old", "52:54:00:7c:00:ff")
    run("ip", "-n", old.ns, "addr", "add", "10.77.0.250/24", "dev", "eth0")
    process = subprocess.Popen(["ip", "netns", "exec", old.ns, "dnsmasq", "-d", f"--conf-file={conf}", "--dhcp-authoritative", "--no-ping",
                                f"--dhcp-leasefile={leases}", "--user=root"],
                               stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for("dnsmasq", lambda: ":67 " in old.run("ss", "-lun").stdout)
        yield
    finally:
        process.terminate()
        process.wait()


def test_machines_notice_nothing_of_a_move(lab, tmp_path):
    conf, leases, site = tmp_path / "dnsmasq.conf", tmp_path / "leases", tmp_path / "site.yaml"
    root = tmp_path / "tftp"
    root.mkdir()
    (root / "undionly.kpxe").write_text("the site's own iPXE")
    conf.write_text(f"{CONF}enable-tftp\ntftp-root={root}\n")
    clients = [lab.client(f"c{number}", f"52:54:00:7c:00:{number:02x}") for number in range(1, 4)]
    with dnsmasq(lab, conf, leases):
        had = [client.udhcpc()["ip"] for client in clients]
        lab.form()
        node = lab.nodes[0]
        node.pxectl("cluster", "set", "dhcp=off")
        done = node.pxectl("import", "dnsmasq", conf)  # nothing is left out, and nothing to look at
        site.write_text(done.stdout)
        compared = node.pxectl("import", "dnsmasq", conf, "--compare", check=False)
        assert compared.returncode == 1 and "for 3 machines: any in 10.77.0.0, fixed and marge\n" in compared.stdout, compared
        assert "the cluster lacks 1 subnet of the configuration: 10.77.0.0/24" in compared.stderr, compared
        node.pxectl("apply", "-f", site)
        compared = node.pxectl("import", "dnsmasq", conf, "--compare", check=False)
        assert compared.returncode == 0 and " 0 would get a different reply" in compared.stderr, compared
        one = node.pxectl("import", "dnsmasq", conf, "--compare", clients[2].mac).stdout
        assert "10.77.0.254" in one and "undionly.kpxe" in one and "http://10.77.0.250/menu.ipxe" in one, one
        one = node.pxectl("import", "dnsmasq", conf, "--compare", "id:marjorie").stdout  # known by that alone
        assert "10.77.0.31\n" in one and "new:" not in one, one
        node.pxectl("subnet", "set", "net-10.77.0.0", "--gateway", "10.77.0.9")
        compared = node.pxectl("import", "dnsmasq", conf, "--compare", check=False)
        assert compared.returncode == 1 and "10.77.0.9" in compared.stdout, compared
        node.pxectl("apply", "-f", site)
        assert [client.udhcpc()["ip"] for client in clients] == had  # still of dnsmasq
    node.pxectl("lease", "import", "--from", "dnsmasq", leases)
    node.pxectl("cluster", "set", "dhcp=on")
    lab.wait_serving()
    assert [client.udhcpc()["ip"] for client in clients] == had
    late = lab.client("late", "52:54:00:7c:00:04").udhcpc()
    assert late["ip"] not in had and late["router"] == "10.77.0.254", late
