"""Nodes on servers that have a past: another host name, a leased address, or an old boot server."""

import os

import pytest
from conftest import finish, make_lab
from consent import is_refused
from matrix.machine import Machine
from serving import make_tree, running

from lab import PREFIX, remove, wait_for

pytestmark = pytest.mark.full

SERVICE = f"{PREFIX}.50"


def row(asked, node):
    return next(each for each in wait_for(f"{asked.name} to answer", asked.own_status)["nodes"] if each["name"] == node.name)


def test_reports_name_the_server_of_a_node_that_is_down(healthy):
    first, second, _ = healthy.nodes
    assert "HOSTNAME" not in first.pxectl("status").stdout
    revision, note = first.status()["revision"], "pxe2 runs on the server pxe3.example.com"
    second.kill()
    first.host_name, second.host_name = "pxe1.example.com", "pxe3.example.com"
    second.start()
    wait_for("the host name", lambda: row(first, second)["host_name"] == second.host_name)
    first.mark_log()
    second.kill()
    first.wait_logged(f"pxe2 is down ({note})")
    first.kill()  # the name must not depend on what this process has heard
    first.start()
    wait_for("the quorum", lambda: row(first, first)["host_name"] == first.host_name)
    for command in ("status", "health", "doctor"):
        done = first.pxectl(command, check=False)
        said = done.stdout + done.stderr
        assert "node pxe2 is down" in said and note in said and "pxe1 runs on" not in said, said
    for command in ("node list", "cluster info"):
        assert second.host_name in first.pxectl(*command.split()).stdout
    wait_for("the metric", lambda: f'node_info{{node="pxe2",host_name="{second.host_name}"}} 1'
             in first.exec("curl", "-s", "--noproxy", "*", f"http://{first.ip}/metrics").stdout)
    assert first.status()["revision"] == revision


def lease(node, *options):
    """Returns the address that the server's DHCP client gets, without configuring it."""
    said = node.exec("busybox", "udhcpc", "-qnf", "-i", "eth0", "-t", 60, "-T", 1, "-s", "/bin/true", *options).stderr
    return said.split("lease of ")[1].split()[0]


def test_a_server_keeps_its_leased_address(healthy, client):
    def warns():
        return "node_needs_own_dhcp" in [each["code"] for each in first.status()["diagnostics"]]
    first, leased, static = healthy.nodes
    leased.exec("ip", "address", "change", f"{leased.ip}/24", "dev", "eth0", "valid_lft", 3600, "preferred_lft", 3600)
    wait_for("the warning", warns)
    first.pxectl("cluster", "set", "dhcp=proxy", "--yes")
    assert not warns()
    is_refused(first, "node_needs_own_dhcp", "cluster", "set", "dhcp=on")
    assert f"{leased.ip} from DHCP" in first.pxectl("cluster", "set", "dhcp=on", "--yes").stderr
    assert lease(leased) == lease(leased, "-r", f"{PREFIX}.150") == leased.ip
    assert client.udhcpc("-r", leased.ip)["ip"] != leased.ip
    assert lease(static) != static.ip and lease(static, "-r", static.ip) == static.ip

    leased.kill()
    static.kill()
    first.wait_no_quorum()
    assert lease(leased) == leased.ip
    leased.exec("ip", "address", "change", f"{leased.ip}/24", "dev", "eth0", "valid_lft", "forever", "preferred_lft", "forever")
    leased.start()
    wait_for("the warning to end", lambda: not warns())


@pytest.fixture
def pair():
    name = f"pxb{os.getpid()}"
    try:
        made = make_lab(name, 2)
        yield made
        finish(made)
    finally:
        remove(name)


def old_server(node, scheme):
    root = make_tree(node.lab.dir / "old", {"loader": b"old"})
    if scheme == "http":
        return running(node, 80, "busybox", "httpd", "-f", "-h", root)
    return running(node, 69, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--user=root", "--enable-tftp", f"--tftp-root={root}")


@pytest.mark.parametrize("scheme", ["tftp", "http"])
def test_a_node_stands_aside_until_the_old_server_frees_its_port(pair, files, scheme):
    def boots():
        return (files / "initrd.img").read_bytes() in [content for _, content in Machine(client, "4").boot().initrds]
    (new, old), client = pair.nodes, pair.client("m1", "52:54:00:7e:05:01")
    first, second = (old, new) if scheme == "tftp" else (new, old)  # images are copied by HTTP
    with old_server(old, scheme):
        first.pxectl("cluster", "init", "--name", "lab", "--interface", "eth0", "--service", SERVICE, "--dhcp", "on", "--no-start",
                     "--node-name", first.name, "--data", first.dir / "data", "--socket", first.dir / "run" / "api.sock")
        first.start()
        pair.join(second)
        for words in ("image add-loaders ipxe", f"image push tiny {files}", "profile add tiny --image tiny --kernel vmlinuz --initrd initrd.img",
                      f"subnet add lab {PREFIX}.0/24 --profile tiny", f"pool add lab --subnet lab --range {PREFIX}.100-{PREFIX}.199"):
            first.pxectl(*words.split())
        for node in pair.nodes:
            health = node.pxectl("health", check=False)
            assert health.returncode == 1 and f"pxe2 serves no machines: another program has its {scheme.upper()} port" in health.stdout, health
        assert row(new, old)["state"] == "not serving"
        assert new.status()["failover"]["code"] == "failover_none"
        wait_for("the service address", lambda: pair.holders(SERVICE) == [new])
        assert boots()
        assert new.exec("curl", "-s", "--noproxy", "*", f"{scheme}://{old.ip}/loader").stdout == "old"

        new.kill()  # even the last node must not send machines to the old server
        assert client.udhcpc() is None and old not in pair.holders(SERVICE)
        new.start()
    pair.wait_healthy()
    new.pxectl("node", "drain", new.name)
    assert pair.holders(SERVICE) == [old] and boots()
