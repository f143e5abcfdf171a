"""The FAILOVER line in each state of a cluster. test_create.py checks its promise with booting machines."""

import os

import pytest
from browser import Browser
from conftest import finish, make_lab
from page_user import User
from test_top import Terminal
from vlans import Vlan

from lab import PREFIX, PREFIX6, remove, wait_for, wait_without

pytestmark = pytest.mark.full

SERVICE = f"{PREFIX}.5"


def places(node):
    return "--data", node.dir / "data", "--socket", node.dir / "run" / "api.sock", "--no-start"


@pytest.fixture
def lab():
    """One node with a service address and a pool, and three more servers."""
    name = f"pxf{os.getpid()}"
    try:
        made = make_lab(name, 4)
        made.nodes[0].pxectl("cluster", "create", "--nodes", "1", "--addresses", f"{SERVICE}-{PREFIX}.10", "--yes", *places(made.nodes[0]))
        made.nodes[0].start()
        yield made
        finish(made)
    finally:
        remove(name)


def expect(lab, code, *texts):
    """Every running node must come to report the finding."""
    for node in lab.living():
        wait_for(f"{node.name} to answer", node.own_status)

    def others():
        found = [node.json("--node", node.name, "status")["failover"] for node in lab.living()]
        return [each["text"] for each in found if each["code"] != f"failover_{code}" or not all(text in each["text"] for text in texts)]
    wait_without(f"the finding {code} {texts}", others)


def test_it_follows_the_members(lab):
    one, two, three, four = lab.nodes
    expect(lab, "none", "only pxe1", "token create")
    lab.join(two)
    expect(lab, "partial", "leases and boots will continue", "--witness")
    one.pxectl("node", "drain", "pxe2", "--force", "--yes")
    expect(lab, "none", "node undrain pxe2")
    one.pxectl("node", "undrain", "pxe2")
    lab.join(three)
    expect(lab, "full")
    one.pxectl("node", "demote", "pxe3", "--yes")
    expect(lab, "partial", "node promote pxe3")
    one.pxectl("node", "promote", "pxe3")
    expect(lab, "full")
    three.kill()
    expect(lab, "partial", "if another node fails, leases and boots will continue, but changes will stop; pxe3 is down")
    one.pxectl("cluster", "set", "retain-leases=no")
    expect(lab, "partial", "limited time", "pxe3 is down")
    one.pxectl("cluster", "set", "dhcp=proxy")
    expect(lab, "partial", "if another node fails, boots will continue, but changes will stop; pxe3 is down")
    three.start()
    lab.join(four)
    expect(lab, "full")
    three.kill()
    four.kill()
    expect(lab, "none", "has no quorum")
    two.kill()
    expect(lab, "none", "only pxe1", "as far as pxe1 can see")


def test_a_witness_serves_nothing_and_an_image_needs_two_copies(lab, files):
    one, two, three, _ = lab.nodes
    lab.enrol(three, one.pxectl("cluster", "token", "create", "--witness").stdout.split()[0])
    three.start()
    wait_for("the witness to vote", lambda: one.json("status")["voters"] == 2)
    expect(lab, "none", "only pxe1", "add a server")
    lab.join(two)
    expect(lab, "full")
    two.kill()
    expect(lab, "none", "pxe2 is down")
    one.pxectl("image", "push", "tiny", files)
    two.exec("nft", "add table ip lab; add chain ip lab out { type filter hook output priority 0; }; "
             f"add rule ip lab out ip daddr {one.ip} tcp dport 80 reject with tcp reset")
    two.start()
    expect(lab, "none", "only pxe1 has image tiny")
    two.exec("nft", "delete table ip lab")
    expect(lab, "full")


def test_each_family_and_interface_needs_an_address_that_two_nodes_can_own(lab):
    one, vlan = lab.nodes[0], Vlan(lab, 30)
    for node in lab.nodes[1:3]:
        lab.join(node)
    one.pxectl("cluster", "set", "service=none")
    expect(lab, "none", "a boot would fail with its node", "service=ADDRESS")
    one.pxectl("health", "--wait")
    one.pxectl("cluster", "set", f"service={PREFIX}.1")  # the router's address
    expect(lab, "none", f"no node owns {PREFIX}.1")
    one.pxectl("cluster", "set", f"service={SERVICE}")
    one.pxectl("subnet", "add", "data6", "fd00:40::/64", "--vlan", "40", "--addressing", "static")
    expect(lab, "full")
    one.pxectl("subnet", "add", "six", f"{PREFIX6}/64")
    expect(lab, "none", "an IPv6 boot would fail", f"service={SERVICE},ADDRESS")
    one.pxectl("cluster", "set", f"service={SERVICE},{PREFIX6}5")
    expect(lab, "full")
    vlan.plug(one)
    vlan.plug(lab.nodes[1])
    vlan.declare()
    expect(lab, "none", f"an IPv4 boot on {vlan.interface} would fail")
    one.pxectl("cluster", "set", f"service={SERVICE},{PREFIX6}5,{vlan.service}")
    expect(lab, "full")
    owner = vlan.owner()
    vlan.unplug(lab.nodes[1] if owner is one else one)
    expect(lab, "none", f"take over {vlan.service} from {owner.name}")


def test_status_top_and_the_page_show_that_the_ports_differ(lab):
    one, two = lab.nodes[:2]
    two.pxectl("cluster", "join", one.pxectl("cluster", "token", "create").stdout.split()[0], "--http-port", "8080", *places(two))
    two.start()
    expect(lab, "none", "pxe2 has 8080")
    fact = one.json("status")["failover"]["fact"]
    assert f"\nFAILOVER {fact}\n" in one.pxectl("status").stdout
    top = Terminal(one, "top", cols=200)
    top.wait_for(f"FAILOVER {fact}")
    top.press("q")
    assert top.end() == 0
    one.pxectl("cluster", "set", "api=on")
    token = one.pxectl("key", "add", "reader", "--role", "viewer").stdout.split()[0]
    laptop = lab.client("laptop", "52:54:00:7e:01:01")
    laptop.run("ip", "address", "add", f"{PREFIX}.99/24", "dev", "eth0")
    wait_for("the page", lambda: laptop.run("curl", "-sk", "--noproxy", "*", "-m", "2", f"https://{one.ip}:7443/", check=False).returncode == 0)
    with Browser(laptop.isolated, laptop.dir, "--ignore-certificate-errors") as browser:
        browser.look(1280, 800)
        user = User(browser)
        user.sign_in(one, token)
        user.sees(f"Failover {fact}")
        two.kill()
        user.sees("Failover none: only pxe1")
        user.picture("failover")
