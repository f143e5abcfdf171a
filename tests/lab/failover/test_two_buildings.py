"""A server joins with --other-segment from a second building. Machines are in a third network, whose relay forwards to all servers."""

import contextlib
import os

import pytest
from conftest import finish, make_lab
from test_networks import FAR, attach, ip, join, row_of, wait_held
from test_relay import add_machine

from lab import PREFIX, remove, spawn, wait_for

pytestmark = pytest.mark.full
SECOND = "10.77.3"
SERVICE = [f"{PREFIX}.5", f"{PREFIX}.6"]


def wire(lab):
    lab.router = lab.client("router", "52:54:00:79:09:01")
    ip(lab.router.ns, "addr", "add", f"{PREFIX}.9/24", "dev", "eth0")
    lab.router.run("sysctl", "-qw", "net.ipv4.ip_forward=1")
    ip(lab.switch, "link", "add", "second", "up", "type", "bridge", "forward_delay", "0")
    attach(lab, lab.router.ns, "eth2", "gwsecond", "second", f"{SECOND}.9/24")
    lab.machine = add_machine(lab, lab.router, "machine", "52:54:00:79:09:02", "eth1", f"{FAR}.1")
    lab.away.ip = f"{SECOND}.11"
    ip(lab.switch, "link", "set", lab.away.port, "master", "second")
    ip(lab.away.ns, "addr", "flush", "dev", "eth0")
    ip(lab.away.ns, "addr", "add", f"{lab.away.ip}/24", "dev", "eth0")
    for node in (*lab.home, lab.away):
        ip(node.ns, "route", "replace", "default", "via", node.ip.rpartition(".")[0] + ".9")


def configure(node, files):
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "os", files)
    node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "vmlinuz")
    node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.9")
    node.pxectl("subnet", "add", "far", f"{FAR}.0/24", "--gateway", f"{FAR}.1", "--profile", "os")
    node.pxectl("pool", "add", "far", "--subnet", "far", "--range", f"{FAR}.100-{FAR}.199")
    node.pxectl("cluster", "set", "service=" + ",".join(SERVICE))


@contextlib.contextmanager
def buildings(servers, files, witness=False):
    """All servers but the last are in the first building. The witness stands for a third site."""
    name = f"pxtb{os.getpid()}"
    try:
        lab = make_lab(name, servers + witness)
        *lab.home, lab.away = lab.nodes[:servers]
        witnesses, first = lab.nodes[servers:], lab.nodes[0]
        wire(lab)
        lab.nodes[:] = lab.home
        lab.form()
        configure(first, files)
        token = first.pxectl("cluster", "token", "create").stdout.split()[0]
        assert join(lab.away, token, "--other-segment", "--name", lab.away.name).returncode == 0
        for node in witnesses:
            ip(node.ns, "route", "replace", "default", "via", f"{PREFIX}.9")
            lab.enrol(node, first.pxectl("cluster", "token", "create", "--witness").stdout.split()[0])
        for node in (lab.away, *witnesses):
            lab.nodes.append(node)
            node.start()
        spawn(lab.router.isolated("dhcrelay", "-4", "-d", "-q", "--no-pid", "-id", "eth1", "-iu", "eth0", "-iu", "eth2",
                                  *(node.ip for node in (*lab.home, lab.away))))
        wait_for("the node to be remote", lambda: row_of(first, lab.away).get("remote"))
        lab.wait_voters(first, [lab.away])
        wait_held(lab, SERVICE, lab.home)
        first.pxectl("health", "--wait")
        wait_for("the fallback pool", lambda: row_of(first, lab.away).get("reserve_held"))
        yield lab
        assert "address acquired" not in lab.away.logged()
        finish(lab)
    finally:
        remove(name)


def lose_first_building(lab):
    for node in lab.home:
        ip(lab.switch, "link", "set", node.port, "down")
        node.kill()


def boot_server(lab):
    """The server that a new lease names, once the machine has loaded its kernel from there."""
    lease = lab.machine.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "0x5d:0000")
    assert lease, "no lease"
    ip(lab.machine.ns, "addr", "replace", f"{lease['ip']}/24", "dev", "eth0")
    ip(lab.machine.ns, "route", "replace", "default", "via", f"{FAR}.1")
    lab.machine.run("curl", "-fs", "--noproxy", "*", "-o", "/dev/null", f"http://{lease['siaddr']}/os/vmlinuz")
    return lease["siaddr"]


def failover(node):
    return node.json("status", check=False)["failover"]


def test_the_remote_node_is_healthy_and_serves_alone(files):
    with buildings(3, files) as lab:
        for node in lab.nodes:
            health = node.pxectl("health")
            assert (health.stdout, health.stderr) == ("healthy\n", "")
            assert failover(node)["code"] == "failover_full" and lab.away.name in failover(node)["text"]
        assert lab.home[0].pxectl("doctor", check=False).returncode == 0
        assert "not in any subnet" not in lab.away.pxectl("doctor", check=False).stdout
        assert boot_server(lab) in SERVICE
        lose_first_building(lab)
        wait_for("the remote node to be isolated", lambda: row_of(lab.away, lab.away).get("isolated"))
        assert boot_server(lab) == lab.away.ip
        for node in lab.home:
            ip(lab.switch, "link", "set", node.port, "up")
            node.start()
        wait_held(lab, SERVICE, lab.home)
        lab.wait_healthy()


def test_draining_the_first_building_names_the_remote_node(files):
    with buildings(3, files) as lab:
        first, second = lab.home
        first.pxectl("node", "drain", first.name)
        assert "only through a DHCP relay to a remote node" in second.pxectl("node", "drain", second.name, check=False).stderr
        first.pxectl("node", "undrain", first.name)


def test_faults_in_the_first_building_are_still_found(files):
    with buildings(3, files) as lab:
        first, second = lab.home
        second.exec("nft", "table inet site { chain input { type filter hook input priority 0; udp dport 69 drop; }; }")
        wait_for("the firewall to be named", lambda: f"firewall of {second.name}" in first.pxectl("health", check=False).stdout)
        wait_held(lab, SERVICE, [first])


def test_with_a_witness_the_remote_node_keeps_the_quorum(files):
    with buildings(2, files, witness=True) as lab:
        assert failover(lab.away)["code"] == "failover_none" and "only new ones" in failover(lab.away)["text"]
        assert lab.home[0].pxectl("--timeout", "5s", "node", "drain", lab.home[0].name, check=False).returncode != 0
        lab.home[0].pxectl("node", "undrain", lab.home[0].name)
        lose_first_building(lab)
        wait_for("the addresses to have no owner", lambda: not any(row.get("holder") for row in lab.away.json("status", check=False)["service"]))
        lab.away.pxectl("host", "add", "new", "--mac", "52:54:00:79:09:03")
        assert boot_server(lab) == lab.away.ip
