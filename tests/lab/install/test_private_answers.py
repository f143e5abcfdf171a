"""A machine that is not being installed gets no password hash from an installer's answers."""

import os

import pytest
from conftest import finish, make_lab
from test_causes import IPXE
from test_relay import add_machine, relaying

from lab import remove, run, wait_for

pytestmark = pytest.mark.full
HASH = "$6$salt$" + "h" * 86
ROUTER = "10.77.0.2"


@pytest.fixture
def node():
    name = f"pxv{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        node = lab.nodes[0]
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        (lab.dir / "os").mkdir()
        (lab.dir / "os/vmlinuz").write_text("a kernel")
        (lab.dir / "ks.cfg").write_text(f"rootpw --iscrypted {HASH}\nclearpart --all\nautopart\n")
        node.pxectl("image", "push", "os", lab.dir / "os")
        node.pxectl("profile", "add", "install", "--image", "os", "--kernel", "vmlinuz", "--template", f"ks.cfg={lab.dir / 'ks.cfg'}",
                    "--seed", "ks.cfg", "--args", "inst.ks={{base_url}}/t/{{mac}}/ks.cfg")
        yield node
        finish(lab)
    finally:
        remove(name)


def fetch_by_tftp(client, path):
    """A node that must confirm its state answers the retransmission, for which curl would wait seven seconds."""
    return client.run("busybox", "tftp", "-g", "-r", path, "-l", "-", client.lab.nodes[0].ip, check=False).stdout


def fetch(client, path):
    def reply():
        done = client.run("curl", "-s", "-w", " %{response_code}", "--noproxy", "*", f"http://{client.lab.nodes[0].ip}/{path}", check=False)
        return not done.stdout.endswith(" 503") and "Trying again" not in done.stdout and done.stdout
    return wait_for("a reply", reply)


def ways_to_hash(client, mac):
    """Returns the paths and protocols by which the client gets the hash as that machine."""
    paths = (f"t/{mac}/ks.cfg", f"t/{mac}/ks.cfg?profile=install", f"@text/install/t/{mac}/ks.cfg", f"@seed/install/{mac}/-/ks.cfg")
    return [f"{get.__name__}: {path}" for get in (fetch, fetch_by_tftp) for path in paths if HASH in get(client, path)]


def arm(node, server):
    node.pxectl("host", "add", "server", "--mac", server.mac, "--profile", "local")
    node.pxectl("boot", "once", "server", "install")
    assert "vmlinuz" in fetch(server, f"boot/{server.mac}.ipxe?arch=0&boot=1a")


def check_only_server_reads(node, server, laptop):
    assert ways_to_hash(laptop, laptop.mac) == [] and ways_to_hash(laptop, server.mac) == []
    assert fetch(laptop, f"t/{server.mac}/ks.cfg").endswith(" 403")
    assert len(ways_to_hash(server, server.mac)) == 7, "all but a query by TFTP, which has none"
    assert HASH in node.pxectl("boot", "explain", "server", "--render", "ks.cfg").stdout


def clients(lab):
    return lab.client("server", "52:54:00:7e:00:01"), lab.client("laptop", "52:54:00:7e:00:02")


def set_address(client, ip):
    client.run("ip", "addr", "flush", "dev", "eth0", "scope", "global")
    client.run("ip", "addr", "add", f"{ip}/24", "dev", "eth0")


def test_only_the_armed_machine_reads_its_answers(node):
    server, laptop = clients(node.lab)
    assert server.udhcpc(*IPXE) and laptop.udhcpc()
    assert ways_to_hash(laptop, laptop.mac) == []
    arm(node, server)
    check_only_server_reads(node, server, laptop)
    assert "host set --mac or --ip" in fetch(laptop, f"t/{server.mac}/ks.cfg")
    node.pxectl("boot", "cancel", "server", check=False)
    node.pxectl("boot", "once", "server", "install")
    fetch(laptop, f"boot/{server.mac}.ipxe?arch=0&boot=2b")
    assert ways_to_hash(laptop, server.mac) == []


@pytest.mark.parametrize("mode", ["proxy", "off"])
def test_beside_another_dhcp_server_the_installer_may_have_another_address(node, mode):
    node.pxectl("cluster", "set", f"dhcp={mode}")
    server, laptop = clients(node.lab)
    set_address(server, "10.77.0.51")
    set_address(laptop, "10.77.0.52")
    arm(node, server)
    set_address(server, "10.77.0.53")
    check_only_server_reads(node, server, laptop)


@pytest.fixture
def far(node):
    """A router, and a server and a laptop behind it."""
    router = node.lab.client("relay", "52:54:00:7e:01:01")
    set_address(router, ROUTER)
    run("ip", "netns", "exec", router.ns, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    machines = []
    for number, name in ((78, "server"), (79, "laptop")):
        node.exec("ip", "route", "add", f"10.{number}.0.0/24", "via", ROUTER)
        node.pxectl("subnet", "add", name, f"10.{number}.0.0/24", "--gateway", f"10.{number}.0.1")
        node.pxectl("pool", "add", name, "--subnet", name, "--range", f"10.{number}.0.100-10.{number}.0.119")
        machines.append(add_machine(node.lab, router, name, f"52:54:00:7e:01:{number}", f"eth{number}", f"10.{number}.0.1"))
    return router, *machines


def test_behind_a_relay_the_lease_identifies_the_machine(node, far):
    router, server, laptop = far
    with relaying(node.lab, router, "-id", "eth78", "-id", "eth79", "-iu", "eth0"):
        assert server.udhcpc(*IPXE) and laptop.udhcpc()
    arm(node, server)
    check_only_server_reads(node, server, laptop)


@pytest.mark.parametrize("mode", ["proxy", "off"])
def test_behind_a_router_and_without_leases_the_boot_script_identifies_the_machine(node, far, mode):
    _, server, laptop = far
    node.pxectl("cluster", "set", f"dhcp={mode}")
    for machine, network in ((server, "10.78.0"), (laptop, "10.79.0")):
        set_address(machine, f"{network}.50")
        machine.run("ip", "route", "add", "default", "via", f"{network}.1")
    arm(node, server)
    check_only_server_reads(node, server, laptop)


def test_the_configuration_of_a_probable_installer_is_private_too(node):
    (node.lab.dir / "worker.yaml").write_text(f"machine:\n  token: {HASH}\n")
    node.pxectl("profile", "set", "install", "--seed", "none", "--template", "ks.cfg=", "--template", f"worker.yaml={node.lab.dir / 'worker.yaml'}",
                "--args", "talos.config={{base_url}}/t/{{mac}}/worker.yaml")
    server, laptop = clients(node.lab)
    assert server.udhcpc(*IPXE) and laptop.udhcpc()
    assert HASH not in fetch(laptop, f"t/{laptop.mac}/worker.yaml?profile=install")
    arm(node, server)
    assert [HASH in fetch(client, f"t/{server.mac}/worker.yaml") for client in (server, laptop)] == [True, False]
