"""doctor reports settings of a node's operating system that make boots or backups fail."""

import json
import os

import pytest
from conftest import finish, make_lab

from lab import remove, wait_for

pytestmark = pytest.mark.full


@pytest.fixture(scope="module")
def node():
    name = f"pxd{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        yield lab.nodes[0]
        finish(lab)
    finally:
        remove(name)


def findings(node, what, before=""):
    done = node.exec("unshare", "-m", "sh", "-c", before + ' exec "$@"', "sh", node.bin / "ctl/pxectl", "--dir", node.conf, "-o", "json", "doctor",
                     check=False)
    return " ".join(one["text"] for one in json.loads(done.stdout)["findings"] if one["what"] == what)


def test_a_relayed_subnet_needs_a_route(node):
    node.pxectl("subnet", "add", "far", "10.98.0.0/24", "--gateway", "10.98.0.1")
    node.exec("ip", "route", "add", "unreachable", "10.98.0.0/24")
    assert "no route to subnet far" in findings(node, "routes")
    node.exec("ip", "route", "replace", "10.98.0.0/24", "via", "10.77.0.1")
    assert findings(node, "routes") == ""


def test_a_full_conntrack_table_is_named(node):
    """The real limit is shared by all namespaces."""
    full = "d=/proc/sys/net/netfilter; mount -t tmpfs none $d && echo 99 > $d/nf_conntrack_count && echo 100 > $d/nf_conntrack_max &&"
    assert "99 of at most 100" in findings(node, "conntrack", full) and findings(node, "conntrack") == ""


def test_a_second_port_on_the_boot_network_must_ignore_arp(node):
    node.exec("ip", "link", "add", "second", "type", "veth")
    node.exec("ip", "addr", "add", "10.77.0.9/24", "dev", "second")
    assert "second is in the network" in findings(node, "interface")
    node.exec("sysctl", "net.ipv4.conf.all.arp_ignore=1")
    assert "second" not in findings(node, "interface")
    node.exec("ip", "link", "del", "second")


@pytest.mark.parametrize("has_failed", [True, False])
def test_a_failed_backup_is_reported(node, tmp_path, has_failed):
    (tmp_path / "systemctl").write_text(f'#!/bin/sh\n[ "$*" = "is-failed --quiet pxecluster-backup.service" ] && exit {int(not has_failed)}\n')
    (tmp_path / "systemctl").chmod(0o755)
    before = f"mount -t tmpfs tmpfs /run; mkdir -p /run/systemd/system; PATH={tmp_path}:$PATH;"
    assert ("has failed" in findings(node, "backup", before)) == has_failed


def test_the_only_node_may_be_the_router(node):
    node.pxectl("cluster", "set", "service=10.77.0.50")
    node.pxectl("subnet", "add", "six", "fd77::/64", "--adverts", "on")
    assert "no IPv4 service address is left" in node.pxectl("--yes", "cluster", "set", "service=fd77::50").stderr
    wait_for("advertisements", lambda: any(one["advertising"] for one in node.json("status")["segments6"]))
    assert "forwards" not in findings(node, "advertisements")
    node.exec("sysctl", "net.ipv6.conf.all.forwarding=1")
    assert "forwards IPv6" in findings(node, "advertisements")
