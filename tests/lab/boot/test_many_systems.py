"""The files of 5000 diskless machines. With -s, the test prints the figures of the manual."""

import re
import sys

import many_systems
import pytest
from diskless import push_root, write_tree
from many_systems import HOSTS, address_of, mac_of

from lab import wait_for

pytestmark = pytest.mark.release


def test_many_machines_fetch_their_files_and_one_commit_changes_all(healthy, tmp_path):
    node, client = healthy.nodes[0], healthy.client("systems", "52:54:00:89:00:01")
    node.pxectl("cluster", "set", "service=10.77.0.5,10.77.0.6")
    node.pxectl("image", "add-loaders", "ipxe")
    push_root(node, tmp_path / "root")
    node.pxectl("profile", "add", "diskless", "--root", "root", "--by", "http")
    node.pxectl("secret", "set", "munge", "-", input="key")
    files = {"etc/motd.tmpl": "I am {{name}}\n", "etc/hosts.tmpl": "{{hosts}}", "etc/key.tmpl": "{{secret.munge}}",
             "etc/nodes.tmpl": "{{group.compute}}"}
    node.pxectl("image", "push", "files", write_tree(tmp_path / "files", files), "--files")
    for each in healthy.nodes:
        each.exec("ip", "route", "add", "10.88.0.0/16", "via", "10.77.0.30")
    node.pxectl("subnet", "add", "compute", "10.88.0.0/16")
    node.pxectl("group", "add", "compute", "--profile", "diskless", "--files", "files")
    table = "name,mac,ip,groups\n" + "".join(f"c{number},{mac_of(number)},{address_of(number)},compute\n" for number in range(HOSTS))
    node.pxectl("apply", "-f", write_tree(tmp_path, {"hosts.csv": table}) / "hosts.csv", timeout=300)
    client.run("ip", "address", "add", "10.77.0.30/24", "dev", "eth0")
    client.run("ip", "link", "set", "lo", "up")
    client.run("ip", "route", "add", "local", "10.88.0.0/16", "dev", "lo")
    root = re.search(r"pxe\.root=(\S+)", node.pxectl("boot", "explain", "c0", "--script").stdout)[1]

    print(client.run(sys.executable, many_systems.__file__, node.ip, node.process.pid, "10.77.0.30", root, timeout=600).stdout)
    wait_for("all reports", lambda: len(node.json("host", "list", "system=current")["hosts"]) == HOSTS)

    revision = node.json("status")["revision"]
    node.pxectl("group", "set", "compute", "--files", "none")
    assert node.json("status")["revision"] == revision + 1 and len(node.json("host", "list", "system=behind")["hosts"]) == HOSTS
