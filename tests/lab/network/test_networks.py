"""Nodes with several networks: the boot segment, a second segment behind its router, and a management network that carries all traffic
between the nodes. Service addresses stay where machines reach them, and boot content stays on the boot interface."""

import contextlib
import json
import os
import signal

import pytest
from conftest import faults, finish, make_lab

from lab import PREFIX, Node, remove, run, wait_for

pytestmark = pytest.mark.full
FAR, MANAGEMENT = "10.78.0", "192.168.77"
SERVICE = [f"{PREFIX}.{50 + i}" for i in range(3)]
MAC = "52:54:00:79:07:01"
SECRET = f"t/{MAC}/preseed.cfg"

# A GETPORT call for NFS 3 over TCP (RFC 1833), by UDP or TCP; prints the port, or "closed".
PORTMAP = """
import socket, struct, sys
tcp = sys.argv[2] == "tcp"
call = struct.pack(">14I", 1, 0, 2, 100000, 2, 3, 0, 0, 0, 0, 100003, 3, 6, 0)
with socket.socket(type=socket.SOCK_STREAM if tcp else socket.SOCK_DGRAM) as s:
    s.connect((sys.argv[1], int(sys.argv[3])))
    try:
        s.send((struct.pack(">I", 1 << 31 | len(call)) if tcp else b"") + call)
        reply = s.recv(100) if sys.argv[4:] != ["send"] else b""
    except ConnectionError:
        reply = b""
print(struct.unpack(">I", reply[-4:])[0] if reply else "closed")
"""


def ip(ns, *words):
    return run("ip", "-n", ns, *words)


def attach(lab, ns, card, port, bridge, address):
    run("ip", "link", "add", card, "netns", ns, "type", "veth", "peer", "name", port, "netns", lab.switch)
    ip(lab.switch, "link", "set", port, "master", bridge, "up")
    ip(ns, "addr", "add", address, "dev", card)
    ip(ns, "link", "set", card, "up")
    wait_for(f"{card} to have a link", lambda: "state UP" in ip(ns, "link", "show", card).stdout and "state forwarding" in lab.sw(
        "bridge", "link", "show", "dev", port).stdout)


def add_host(lab, name, bridge, address, gateway):
    ns = f"{lab.name}-{name}"
    run("ip", "netns", "add", ns)
    attach(lab, ns, "eth0", name, bridge, address)
    ip(ns, "route", "add", "default", "via", gateway)
    return ns


def build_networks(lab):
    for bridge in ("far", "mgmt"):
        ip(lab.switch, "link", "add", bridge, "up", "type", "bridge", "forward_delay", "0")
    lab.router = f"{lab.name}-gw"
    attach(lab, lab.router, "eth1", "gwfar", "far", f"{FAR}.1/24")
    run("ip", "netns", "exec", lab.router, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    for node in lab.nodes:
        attach(lab, node.ns, "mgmt0", f"m{node.number}", "mgmt", f"{MANAGEMENT}.{10 + node.number}/24")
        ip(node.ns, "route", "add", "default", "via", f"{PREFIX}.1")
        for other in lab.nodes:
            if other is not node:
                ip(node.ns, "route", "add", other.ip, "via", f"{MANAGEMENT}.{10 + other.number}", "src", node.ip)
    lab.remote = add_host(lab, "remote", "far", f"{FAR}.60/24", f"{FAR}.1")
    lab.office = add_host(lab, "office", "mgmt", f"{MANAGEMENT}.60/24", f"{MANAGEMENT}.11")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    name = f"pxw{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        build_networks(lab)
        lab.form()
        first, top = lab.nodes[0], tmp_path_factory.mktemp("networks")
        (top / "image").mkdir()
        (top / "image" / "kernel").write_text("kernel\n")
        (top / "answers").write_text("password {{vars.hash}}\n")
        first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
        first.pxectl("image", "add-loaders", "ipxe")
        first.pxectl("image", "push", "os", top / "image")
        first.pxectl("profile", "add", "os", "--image", "os", "--kernel", "kernel", "--template", f"preseed.cfg={top / 'answers'}",
                     "--var", "hash=SECRET")
        first.pxectl("host", "add", "a", "--mac", MAC, "--profile", "os")
        yield lab
        finish(lab)
    finally:
        remove(name)


# ---- boot content

def within(ns, *words):
    return run("ip", "netns", "exec", ns, *words, check=False)


def fetch(ns, url):
    return within(ns, "curl", "-sS", "--noproxy", "*", url).stdout


def portmap(ns, server, *words):
    return within(ns, "/usr/bin/python3", "-c", PORTMAP, server, *words).stdout.strip()


def assert_served(ns, server):
    assert fetch(ns, f"http://{server}/{SECRET}") == fetch(ns, f"tftp://{server}/{SECRET}") == "password SECRET\n"
    assert portmap(ns, server, "tcp", 111) == portmap(ns, server, "udp", 111) == "2049"
    assert portmap(ns, server, "tcp", 2049).isdigit()


def test_boot_content_is_served_to_routed_clients_the_node_itself_and_its_peers(lab):
    first, second, _ = lab.nodes
    assert_served(lab.remote, first.ip)
    for own in ("127.0.0.1", first.ip, f"{MANAGEMENT}.11"):
        assert_served(first.ns, own)
    assert_served(second.ns, first.ip)
    wait_for("the image to reach every node", lambda: all(n["images_held"] == n["images"] for n in first.json("status")["nodes"]))


@pytest.mark.parametrize("server", [f"{MANAGEMENT}.11", f"{PREFIX}.11"], ids=["management address", "boot address"])
def test_boot_content_is_refused_on_the_management_interface(lab, server):
    first = lab.nodes[0]
    before = first.counters()
    for path in (SECRET, "os/kernel"):
        assert fetch(lab.office, f"http://{server}/{path}") == "boot content is served on the boot interface only\n"
    assert within(lab.office, "curl", "-s", "--noproxy", "*", f"tftp://{server}/{SECRET}").returncode == 69, "TFTP: access violation"
    assert portmap(lab.office, server, "tcp", 2049) == portmap(lab.office, server, "tcp", 111) == "closed"
    portmap(lab.office, server, "udp", 111, "send")
    wait_for("the refusals to be counted", lambda: [first.counters()[name] - before[name] for name in (
        "http_wrong_interface", "tftp_wrong_interface", "nfs_wrong_interface")] == [2, 1, 3])
    for protocol in ("HTTP", "TFTP", "NFS"):
        assert f"{protocol}: refused a request from {MANAGEMENT}.60 (1 so far): it arrived on mgmt0" in first.log.read_text()
    assert "boot server" in fetch(lab.office, f"http://{server}/")
    wait_for("the metrics", lambda: "pxecluster_http_wrong_interface_total" in fetch(lab.office, f"http://{server}/metrics"))


def test_pxectl_on_the_management_network_says_why_it_gets_no_files(lab, tmp_path):
    first = lab.nodes[0]

    def pxectl(*words):
        return within(lab.office, "env", f"HOME={tmp_path}", "XDG_CONFIG_HOME=", lab.bin / "ctl" / "pxectl",
                      "--dir", tmp_path / "no-node", *words)

    added = pxectl("context", "add", "lab", first.pxectl("key", "add", "office", "--role", "viewer").stdout.split()[0])
    assert added.returncode == 0, added.stderr
    for words in (("image", "pull", "os", tmp_path / "os"), ("backup", "create", "--images", tmp_path / "backup")):
        done = pxectl("--node", first.name, *words)
        assert done.returncode != 0 and "boot-interface-only=yes" in done.stderr, done
    first.pxectl("cluster", "set", "profile=os")
    found = json.loads(pxectl("--node", first.name, "doctor", "-o", "json").stdout)["findings"]
    first.pxectl("cluster", "set", "profile=none")
    assert [one["level"] for one in found if one["what"] == f"files of {first.name}"] == ["note"], found


def findings(node, what):
    return [(f["level"], f["text"]) for f in node.json("doctor", check=False)["findings"] if f["what"] == what]


def test_a_cluster_without_the_setting_serves_every_interface_and_doctor_says_so(lab):
    first = lab.nodes[0]
    first.pxectl("cluster", "set", "boot-interface-only=default")
    assert_served(lab.office, f"{MANAGEMENT}.11")
    [(level, text)] = findings(first, "boot content")
    assert level == "note" and "boot-interface-only=yes" in text
    first.pxectl("cluster", "set", "boot-interface-only=yes")
    assert "SECRET" not in fetch(lab.office, f"http://{MANAGEMENT}.11/{SECRET}")


# ---- segments

@contextlib.contextmanager
def service(lab, addresses):
    done = lab.nodes[0].pxectl("cluster", "set", "service=" + ",".join(addresses))
    try:
        yield done
    finally:
        lab.living()[0].pxectl("cluster", "set", "service=none")


def wait_held(lab, addresses, by):
    wait_for(f"{', '.join(n.name for n in by)} to hold all service addresses",
             lambda: all(len(found := lab.holders(a)) == 1 and found[0] in by for a in addresses))


def row_of(asked, node):
    return next(row for row in asked.json("status", check=False)["nodes"] if row["name"] == node.name)


def join(node, token, *more):
    return node.pxectl("cluster", "join", token, "--interface", "eth0", "--data", node.dir / "data",
                       "--socket", node.dir / "run" / "api.sock", "--no-start", *more, check=False)


def far_node(lab, number, address):
    node = Node(lab, number)
    node.setup()
    node.ip = address
    ip(lab.switch, "link", "set", node.port, "master", "far")
    ip(node.ns, "addr", "flush", "dev", "eth0")
    ip(node.ns, "addr", "add", f"{address}/24", "dev", "eth0")
    return node


def token_for(lab, *words):
    return lab.nodes[0].pxectl("cluster", "token", "create", *words).stdout.split()[0]


def test_a_join_from_the_same_subnet_on_another_segment_is_refused(lab):
    """The router's proxy ARP makes the other nodes look like neighbours."""
    node = far_node(lab, 4, f"{PREFIX}.14")
    ip(lab.router, "route", "add", node.ip, "dev", "eth1")
    run("ip", "netns", "exec", lab.router, "sysctl", "-qw", "net.ipv4.conf.all.proxy_arp=1", "net.ipv4.neigh.eth0.proxy_delay=0",
        "net.ipv4.neigh.eth1.proxy_delay=0")
    refused = join(node, token_for(lab))
    run("ip", "netns", "exec", lab.router, "sysctl", "-qw", "net.ipv4.conf.all.proxy_arp=0")
    assert refused.returncode == 9 and "eth0 is not on the segment of the serving nodes" in refused.stderr, refused.stderr
    assert len(lab.nodes[0].json("status")["nodes"]) == 3 and not (node.conf / "node.yaml").exists()


def test_a_node_that_moves_to_another_vlan_gives_up_its_service_addresses(lab):
    moved, *others = lab.nodes
    with service(lab, SERVICE):
        wait_held(lab, SERVICE, lab.nodes)
        ip(lab.switch, "link", "set", moved.port, "master", "far")
        wait_held(lab, SERVICE, others)
        for address in SERVICE:
            assert fetch(lab.remote, f"http://{address}/{SECRET}") == "password SECRET\n"
        row = row_of(others[0], moved)
        assert row["off_segment"] and row["state"] == "not serving"
        for command in ("status", "health", "doctor"):
            done = others[0].pxectl(command, check=False)
            assert "pxe1 is not on the segment of pxe2" in done.stdout + done.stderr, command
            assert done.returncode == 1 or command == "status"
        others[0].pxectl("node", "demote", moved.name)
        refused = others[0].pxectl("node", "promote", moved.name, check=False)
        assert refused.returncode == 9 and "is not on the segment" in refused.stderr
        ip(lab.switch, "link", "set", moved.port, "master", "br0")
        ip(moved.ns, "neigh", "flush", f"{PREFIX}.1")  # the router has answered for it with its MAC address in the other VLAN
        wait_for("the cluster to be healthy", lambda: others[0].pxectl("health", check=False).returncode == 0)
        others[0].pxectl("node", "promote", moved.name)
        lab.wait_serving()
    assert not any("would not reach" in node.logged() for node in others)


def test_service_addresses_of_another_subnet_on_the_segment_are_held(lab):
    addresses = [f"10.79.0.{5 + i}" for i in range(3)]
    ip(lab.router, "addr", "add", "10.79.0.1/24", "dev", "eth0")
    with service(lab, addresses):
        wait_held(lab, addresses, lab.nodes)
        for address in addresses:
            assert fetch(lab.remote, f"http://{address}/{SECRET}") == "password SECRET\n"
        assert lab.nodes[0].pxectl("health").stdout == "healthy\n"


def test_a_routed_node_serves_without_service_addresses_and_never_holds_one(lab):
    first, routed = lab.nodes[0], far_node(lab, 5, f"{FAR}.15")
    ip(routed.ns, "route", "add", "default", "via", f"{FAR}.1")
    token = token_for(lab)
    assert "--other-segment" in join(routed, token).stderr
    assert join(routed, token, "--other-segment", "--name", routed.name).returncode == 0
    home = list(lab.nodes)
    lab.nodes.append(routed)
    routed.start()
    lab.wait_serving()
    wait_for("the split to be noticed", lambda: "relays" in row_of(first, routed)["segment"])
    assert first.pxectl("health").stdout == "healthy\n"
    assert [level for level, _ in findings(first, "segment")] == ["note"]
    assert findings(first, "failover") == []
    addresses = [*SERVICE, f"{PREFIX}.53"]
    with service(lab, addresses) as done:
        assert routed.name in done.stderr
        wait_held(lab, addresses, home)
        for node in lab.nodes:
            node.kill(signal.SIGTERM)
        routed.start()
        wait_for("the routed node to be alone", lambda: row_of(routed, routed)["isolated"])
        assert row_of(routed, routed)["remote"]
        for node in home:
            node.start()
        wait_held(lab, addresses, home)
        assert "address acquired" not in routed.logged() and not faults(routed)
    lab.wait_serving()
    first.pxectl("node", "remove", routed.name, "--yes")
    lab.nodes.pop().kill()


def test_a_witness_joins_from_another_segment(lab):
    first, witness = lab.nodes[0], far_node(lab, 6, f"{FAR}.16")
    ip(witness.ns, "route", "add", "default", "via", f"{FAR}.1")
    with service(lab, SERVICE):
        assert join(witness, token_for(lab, "--witness"), "--name", witness.name).returncode == 0
        lab.nodes.append(witness)
        witness.start()
        lab.wait_serving()
        assert first.pxectl("health").stdout == "healthy\n"


def test_a_node_whose_address_has_changed_is_reported():
    name = f"pxv{os.getpid()}"
    try:
        alone = make_lab(name, 1)
        alone.form()
        [node] = alone.nodes
        ip(node.ns, "addr", "flush", "dev", "eth0")
        ip(node.ns, "addr", "add", f"{PREFIX}.99/24", "dev", "eth0")
        wait_for("health to report it", lambda: f"pxe1 does not have its address {node.ip}" in node.pxectl("health", check=False).stdout)
        ip(node.ns, "addr", "add", f"{node.ip}/24", "dev", "eth0")
        wait_for("the cluster to be healthy", lambda: node.pxectl("health", check=False).returncode == 0)
        finish(alone)
    finally:
        remove(name)
