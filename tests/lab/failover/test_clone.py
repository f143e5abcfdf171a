"""[P12] Of two copies of a node with one address, only one serves, and `health` names both. Nothing else fences a node."""

import contextlib
import json
import os
import signal

import ipv6
import pytest
import serving
from conftest import finish, make_lab
from fabric import Cache, packed
from half_alive import health
from matrix.machine import Machine

from lab import PREFIX, Node, ip_batch, remove, run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P12")]

KERNEL = b"kernel" * 1000
CHALLENGES = "ether type 0x88b5 @ll,144,8 3"


@contextlib.contextmanager
def cluster(nodes, family="4"):
    """It has no service addresses, so machines load their files from the address that the copies share."""
    name = f"pxc{os.getpid()}"
    try:
        lab = make_lab(name, nodes, ipv4=family == "4")
        lab.stop_router()
        lab.form()
        lab.family, lab.numbers, node = family, iter(range(1, 200)), lab.nodes[0]
        node.pxectl("image", "add-loaders", "ipxe")
        node.pxectl("image", "push", "os", serving.make_tree(lab.dir / "os", {"vmlinuz": KERNEL}))
        node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "vmlinuz")
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24" if family == "4" else ipv6.SUBNET, "--profile", "os")
        if family == "4":
            node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        lab.wait_healthy()
        yield lab
        finish(lab)
    finally:
        remove(name)


def new_host(lab):
    number = next(lab.numbers)
    return lab.client(f"m{number}", f"52:54:00:7c:00:{number:02x}")


def boots(lab):
    assert Machine(new_host(lab), lab.family).boot().kernel == KERNEL


def mac_of(node):
    return json.loads(node.exec("ip", "-j", "link", "show", "eth0").stdout)[0]["address"]


def copy_of(original, mac=None):
    """A server on the same segment, with the original's disk and IP address. It is not started."""
    lab = original.lab
    copy = Node(lab, 7)
    copy.ip, copy.name = original.ip, original.name
    copy.dir.mkdir()
    original.kill(signal.SIGSTOP)
    run("cp", "-a", original.conf, original.dir / "data", copy.dir)
    original.kill(signal.SIGCONT)
    conf = copy.conf / "node.yaml"
    conf.write_text(conf.read_text().replace(str(original.dir), str(copy.dir)))
    lab.wait_healthy()
    copy.setup()
    if mac:
        copy.exec("ip", "link", "set", "eth0", "address", mac)
    return copy


def shut_down(copy):
    assert copy.kill(signal.SIGTERM) == 0
    copy.exec("ip", "link", "set", "eth0", "down")


@contextlib.contextmanager
def counting(lab, match):
    """Yields a function that returns how many such frames the switch has received."""
    lab.sw("nft", f"table bridge count {{ chain c {{ type filter hook prerouting priority 0; {match} counter; }}; }}")
    yield lambda: int(lab.sw("nft", "list", "table", "bridge", "count").stdout.split("packets ")[1].split()[0])
    lab.sw("nft", "delete", "table", "bridge", "count")


def wait_named(node, words, *copies):
    """Until the copies are the only reason for which the node reports an unhealthy cluster."""
    parts = [words, *map(mac_of, copies)]
    wait_for(f"{node.dir.name} to report {parts}", lambda: [all(part in reason for part in parts) for reason in health(node)] == [True])


def check_only_the_original_serves(original, copy):
    lab = original.lab
    wait_named(copy, "is fenced and serves nothing", original, copy)
    for node in lab.nodes:
        wait_named(node, f"two servers run as {original.name}", original, copy)
    with counting(lab, f"iifname {copy.port} meta l4proto {{ tcp, udp }}") as sent:
        for _ in range(3):
            boots(lab)
        assert sent() == 0
    original.pxectl("--node", original.name, "group", "add", f"g{next(lab.numbers)}")
    assert copy.pxectl("--timeout", "1s", "group", "add", "lost", check=False).returncode != 0


@pytest.mark.parametrize("nodes, family, same_mac", [(1, "4", False), (2, "4", True), (3, "6", False)])
def test_a_copy_is_fenced_before_it_serves(nodes, family, same_mac):
    with cluster(nodes, family) as lab:
        original = lab.leader()
        copy = copy_of(original, mac_of(original) if same_mac else None)
        copy.start()
        check_only_the_original_serves(original, copy)
        copy.exec("nft", "--check", "-f", "-", input=copy.exec("nft", "list", "ruleset").stdout)
        assert any("is fenced" in finding["text"] for finding in copy.json("doctor", check=False)["findings"])
        shut_down(copy)
        assert "pxecluster_clone" not in copy.exec("nft", "list", "tables").stdout
        lab.wait_healthy()


def test_a_copy_that_is_connected_later_stays_fenced_until_an_operator_chooses_it():
    with cluster(1) as lab:
        original = lab.nodes[0]
        copy = copy_of(original)
        lab.sw("ip", "link", "set", copy.port, "down")
        copy.start()
        lab.sw("ip", "link", "set", copy.port, "up")
        check_only_the_original_serves(original, copy)
        shut_down(original)
        copy.kill()
        copy.start()
        wait_named(copy, "delete the file `clone`", original, copy)
        (copy.dir / "data" / "clone").unlink()
        copy.kill()
        copy.start()
        lab.nodes[0] = copy
        lab.wait_healthy()
        boots(lab)


def test_the_original_takes_its_place_back_from_a_copy_that_has_made_changes():
    with cluster(3) as lab:
        original = lab.nodes[2]
        copy = copy_of(original)
        lab.sw("ip", "link", "set", original.port, "down")
        copy.start()
        wait_for("the copy to pass for the node", copy.reports_healthy)
        copy.pxectl("--node", copy.name, "group", "add", "kept")
        lab.sw("ip", "link", "set", original.port, "up")
        original.wait_logged("has all changes again")
        check_only_the_original_serves(original, copy)
        original.pxectl("--node", original.name, "group", "show", "kept")
        original.pxectl("--node", original.name, "group", "add", "later")
        shut_down(copy)


def test_other_answers_for_the_address_and_a_new_card_fence_nothing():
    with cluster(2) as lab:
        node, proxy = lab.nodes[1], new_host(lab)
        cache = Cache(proxy, [node.ip])
        node.kill()
        ip_batch(lab.switch, f"link add second master br0 up type veth peer name eth1 netns {node.ns}")
        ip_batch(node.ns, "link set eth0 address 52:54:00:7c:01:01", "link set eth1 up")
        # The port returns the node's own broadcasts, as the other link of a bond does.
        lab.sw("bridge", "link", "set", "dev", node.port, "hairpin", "on")
        cache.macs[packed(node.ip)] = cache.own
        with cache.running(), counting(lab, f"iifname {node.port} {CHALLENGES}") as sent:
            node.start()
            wait_for("the node to send its challenges", lambda: sent() >= 10)
        lab.wait_healthy()
        boots(lab)
        assert "copy of its disk" not in node.logged() and not (node.dir / "data" / "clone").exists()
