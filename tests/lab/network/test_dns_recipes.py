"""The recipes of deploy/docs/dns.md on a Debian 13 with systemd. The test writes the hosts file; test_dns_hosts.py has that of real nodes."""

import os
import re
import shutil

import pytest
from conftest import ROOT, make_lab
from ordinary_site import from_guide
from server_tools import TREE, cached_tree
from walkthrough import page_text

from lab import remove, run, wait_for
from system import System

pytestmark = pytest.mark.full

SERVICE = "10.20.0.5"
IDLE_NODE = "[Service]\nType=exec\nWatchdogSec=0\nExecStartPre=\nExecStart=\nExecStart=/bin/sleep infinity\n"


def sh(host, script):
    return host.run("sh", "-ec", script).stdout


def write(host, path, text):
    host.run("install", "-D", "-m", "644", "/dev/fd/0", path, input=text)


@pytest.fixture
def host():
    name = f"pxd{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        system = System(lab, "dns", lab.dir / "root", "10.20.0.11")
        system.tree.mkdir()
        run("sh", "-ec", 'mkdir upper work; mount -t overlay -o "lowerdir=$0,upperdir=upper,workdir=work" overlay root', cached_tree(), cwd=lab.dir)
        try:
            run("chroot", system.tree, "systemctl", "disable", "firewalld", "NetworkManager", "dnsmasq")
            shutil.copytree(ROOT / "deploy/examples", system.tree / "usr/share/doc/pxecluster/examples")
            shutil.copy(ROOT / "deploy/systemd/pxecluster.service", system.tree / "etc/systemd/system")
            system.start()
            write(system, "/etc/hosts", "127.0.0.1 localhost dns\n")
            write(system, "/etc/pxecluster/node.yaml", "")
            write(system, "/etc/systemd/system/pxecluster.service.d/idle.conf", IDLE_NODE)
            sh(system, "useradd --system pxecluster; systemctl daemon-reload; systemctl start pxecluster")
            system.client = lab.client("client", None)
            system.client.run("ip", "address", "add", "10.20.0.99/24", "dev", "eth0")
            yield system
        finally:
            system.stop()
            run("umount", system.tree)
    finally:
        remove(name)


def recipe(kind):
    return re.search(rf"```{kind}\n(.*?)```", page_text("dns.md"), re.S)[1]


def dig(host, *words):
    return host.client.run("dig", "+tries=1", "+time=1", f"@{SERVICE}", *words, check=False).stdout


def wait_resolves(host, name, ip):
    wait_for(f"{name} to be {ip}", lambda: dig(host, "+short", name) == f"{ip}\n")


def rename(host, ip):
    sh(host, f"cd /run/pxecluster; echo {ip} n07.lab.example > new; mv new machines.hosts")
    wait_resolves(host, "n07.lab.example", ip)


def test_dnsmasq_starts_beside_the_settings_of_rhel_and_keeps_the_names_of_a_stopped_node(host):
    """A mount stands in for SELinux, and hides the node's directory from dnsmasq."""
    write(host, "/etc/dnsmasq.conf", "interface=lo\nbind-interfaces\n")
    write(host, "/etc/dnsmasq.d/pxecluster.conf", recipe("dnsmasq"))
    write(host, "/etc/systemd/system/dnsmasq.service.d/confined.conf", "[Service]\nInaccessiblePaths=/run/pxecluster\n")
    for start in ("sudo cp", "sudo systemctl enable", "sudo sed", "sudo systemctl restart", "sudo ufw"):
        sh(host, from_guide("dns.md", start))
    sh(host, f"ufw logging off; ufw --force enable; ip address add {SERVICE}/32 dev eth0")
    rename(host, "10.20.0.107")
    rename(host, "10.20.0.108")
    assert "10.20.0.108" in sh(host, "systemctl stop pxecluster; cat /run/pxecluster/machines.hosts")
    sh(host, "rm /run/pxecluster/machines.hosts")
    wait_for("the name to go", lambda: "NXDOMAIN" in dig(host, "n07.lab.example"))


@pytest.mark.release
def test_coredns_starts_beside_a_stub_resolver(host):
    """dnsmasq stands in for systemd-resolved."""
    program = TREE.with_name("coredns") / "bin/coredns"
    if not program.exists():
        if not shutil.which("micromamba"):
            pytest.skip("needs micromamba, to get CoreDNS from conda-forge")
        run("micromamba", "create", "-qy", "-p", program.parents[1], "-c", "conda-forge", "coredns", timeout=900)
    shutil.copy(program, host.tree / "usr/bin")
    write(host, "/etc/resolv.conf", "nameserver 127.0.0.53\n")
    write(host, "/etc/Corefile", recipe("coredns"))
    sh(host, "dnsmasq --listen-address=127.0.0.53 --bind-interfaces --no-resolv --host-record=far.example,192.0.2.1")
    sh(host, from_guide("dns.md", "echo net.") + "; systemd-run --unit coredns coredns -conf /etc/Corefile")
    wait_for("CoreDNS to listen", lambda: f"{SERVICE}:53" in sh(host, "ss -lun"))
    sh(host, f"ip address add {SERVICE}/32 dev eth0")
    rename(host, "10.20.0.107")
    wait_resolves(host, "far.example", "192.0.2.1")
