"""[P5] Machines that ask once for the hardware address of a service address, and never again, go on when the address moves."""

import contextlib
import re
import signal
import time

import pytest
from test_takeover import FILE, Download, holder, served  # noqa: F401

from lab import PREFIX, run, wait_for

pytestmark = pytest.mark.full
SERVICE = f"{PREFIX}.50"


def mac_seen(machine):
    """The hardware address that the machine's kernel has for the service address; it asks if it has none."""
    machine.run("curl", "-s", "--max-time", "2", "-o", "/dev/null", f"http://{SERVICE}/", check=False)
    known = re.search(r"lladdr (\S+)", run("ip", "-n", machine.ns, "neigh", "show", SERVICE).stdout)
    return known and known.group(1)


def mac_of(node):
    return re.search(r"link/ether (\S+)", run("ip", "-n", node.ns, "-o", "link", "show", "dev", "eth0").stdout).group(1)


def asks_anew(machine):
    run("ip", "-n", machine.ns, "neigh", "del", SERVICE, "dev", "eth0", check=False)
    return mac_seen(machine)


def never_asks_again(machine, mac):
    run("ip", "-n", machine.ns, "neigh", "replace", SERVICE, "lladdr", mac, "nud", "permanent", "dev", "eth0")


def loads(machine):
    """By HTTP; the service address answers at the hardware address that the machine has."""
    return machine.run("curl", "-sf", "--max-time", "2", "-o", "/dev/null", f"http://{SERVICE}/{FILE}", "-r", "0-99", check=False).returncode == 0


@pytest.fixture(scope="module")
def moving(served):  # noqa: F811
    """Service addresses have hardware addresses of their own; a machine that knows the one of SERVICE."""
    lab, expected = served
    lab.nodes[0].pxectl("cluster", "set", "service-mac=yes")
    machine = lab.client("watcher", "52:54:00:79:03:01")
    run("ip", "-n", machine.ns, "addr", "add", f"{PREFIX}.99/24", "dev", "eth0")

    def own():
        mac = asks_anew(machine)
        return mac if mac not in [mac_of(node) for node in lab.nodes] else None
    mac = wait_for("an address that is no node's", own, every=0.5)
    # The nodes test the network in turn, and only while all of them run. Until then, a node cannot take over the MAC address.
    wait_for("all nodes to have tried", lambda: "takes effect there a few seconds after" not in lab.nodes[0].pxectl("doctor", check=False).stdout)
    yield lab, expected, mac, machine
    lab.nodes[0].pxectl("cluster", "set", "service-mac=default")


def kill(lab, node):
    node.kill(signal.SIGKILL)


def hang(lab, node):
    node.kill(signal.SIGSTOP)


def cut(lab, node):
    lab.sw("ip", "link", "set", node.port, "down")


def stop(lab, node):
    node.kill(signal.SIGTERM)


@pytest.mark.parametrize("loss", [kill, hang, cut, stop])
def test_a_machine_that_never_asks_again_goes_on(moving, healthy, tmp_path, loss):
    lab, expected, mac, machine = moving
    old = holder(lab)
    never_asks_again(machine, mac)
    with contextlib.ExitStack() as stack:
        download = Download(lab, "atftp", tmp_path, mac)
        stack.callback(download.watch.kill)
        stack.callback(download.client.kill)
        download.wait_under_way()
        loss(lab, old)
        try:
            wait_for("the next holder", lambda: holder(lab) is not old, every=0.02)
            assert download.client.poll() is None, "it had ended before the address moved"
            assert download.finish(expected)[:3:2] == (0, True)
            wait_for("it to be answered by HTTP", lambda: loads(machine))
        finally:
            if loss is hang:
                old.kill(signal.SIGCONT)
            if loss is cut:
                lab.sw("ip", "link", "set", old.port, "up")


def test_the_next_holder_gets_the_traffic_although_a_dead_nodes_kernel_keeps_the_address(moving, healthy):
    """That kernel's frames draw the virtual MAC address back to its switch port."""
    lab, _, mac, machine = moving
    old = holder(lab)
    never_asks_again(machine, mac)
    old.kill(signal.SIGKILL)
    old.exec("ip", "addr", "replace", f"{SERVICE}/32", "dev", "eth0", "noprefixroute", "valid_lft", "600", "preferred_lft", "600")
    wait_for("the next holder to serve it", lambda: loads(machine))
    time.sleep(3)  # the usual announcements are over
    old.exec("busybox", "ping", "-c1", "-I", SERVICE, f"{PREFIX}.99", "-W1", check=False)
    wait_for("the switch to learn the next holder's port again", lambda: loads(machine))
    assert len(lab.holders(SERVICE)) == 2


def test_a_node_that_restarts_knows_that_its_network_takes_it(moving, healthy):
    """It can be the next holder before it could try again, which it does only while all nodes live."""
    lab, _, mac, machine = moving
    old = holder(lab)
    dead, again = (node for node in lab.nodes if node is not old)
    never_asks_again(machine, mac)
    dead.kill(signal.SIGKILL)
    again.kill(signal.SIGTERM)
    again.start()
    lab.wait_serving()
    old.pxectl("node", "drain", old.name, "--force")  # stopping it would end the quorum
    try:
        assert holder(lab) is again
        wait_for("it to be answered", lambda: loads(machine))
    finally:
        old.pxectl("node", "undrain", old.name)


def test_nodes_and_machines_use_it_as_any_other_address(moving, healthy):
    """The holder itself, another node, and a machine that gets its address from it by DHCP: nobody takes its answers for a stranger's."""
    lab, _, mac, machine = moving
    node = holder(lab)
    other = next(one for one in lab.nodes if one is not node)
    for asks in (node, other):
        asks.exec("curl", "-sf", "--max-time", "5", "-o", "/dev/null", "-r", "0-99", f"http://{SERVICE}/{FILE}")
    assert mac in run("ip", "-n", other.ns, "neigh", "show", SERVICE).stdout
    number = next(lab.numbers)
    lease = lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}").udhcpc()
    assert lease["serverid"] == SERVICE
    for one in lab.nodes:
        log = one.log.read_text(errors="replace")
        assert "which is not a node" not in log and "another DHCP server" not in log.lower()
    assert "address conflict" not in node.pxectl("doctor", check=False).stdout


def test_it_is_heard_again_after_a_firewall_removed_all_tables(moving, healthy):
    lab, _, mac, machine = moving
    never_asks_again(machine, mac)
    assert loads(machine)
    holder(lab).exec("nft", "flush", "ruleset")
    wait_for("it to be answered", lambda: loads(machine))


def test_where_the_network_drops_it_the_nodes_own_address_serves(moving, healthy):
    """As behind a hypervisor that lets a machine have one hardware address."""
    lab, _, mac, machine = moving
    rules = " ".join(f"iifname {node.port} ether saddr != {mac_of(node)} drop;" for node in lab.nodes)
    lab.sw("nft", f"table bridge pxown {{ chain p {{ type filter hook prerouting priority 0; {rules} }}; }}")
    try:
        wait_for("a node's own hardware address", lambda: asks_anew(machine) == mac_of(holder(lab)), every=0.5)
        assert loads(machine)
        wait_for("doctor to tell", lambda: "service-mac=yes does not work there" in lab.nodes[0].pxectl("doctor", check=False).stdout)
    finally:
        lab.sw("nft", "delete", "table", "bridge", "pxown")
    wait_for("the address that moves", lambda: asks_anew(machine) == mac, every=0.5)
