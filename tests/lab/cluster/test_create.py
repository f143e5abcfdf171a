"""`cluster create` and the joins that it prints, on servers that have only the programs and an address."""

import contextlib
import itertools
import json
import re
import shutil
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import GUEST
from installer_root import NETBOOT, RELEASE
from matrix.machine import Machine
from publishers import Key, Mirror, trust
from serving import press, running, shows, with_keyboard
from test_top import Terminal
from walkthrough import BOOT_S, Reader, servers, steps, typed

from lab import run, wait_for

pytestmark = pytest.mark.full

BLOCK = "10.20.0.200-10.20.0.250"
CREATE = f"pxectl cluster create --addresses {BLOCK}"
ROUTER = "10.20.0.1"
# The options, the finding after the last join, and the beginning of a machine's address.
LAYOUTS = {"three": ("", "any one node may fail", "10.20.0.2"),
           "pair": ("--nodes 2", "if a node fails, leases and boots will continue, but changes will stop", "10.20.0.2"),
           "router": ("", "any one node may fail", "10.20.1.")}


@pytest.fixture
def lab():
    with servers("pxc") as made:
        made.gateway = made.client("router", "52:54:00:7e:00:01")
        made.gateway.exec = made.gateway.run
        made.gateway.run("ip", "address", "add", f"{ROUTER}/22", "dev", "eth0")
        succeed(made.nodes[0], f"ip route add default via {ROUTER}; printf 'nameserver %s\\n' 127.0.0.53 10.20.0.2 >/etc/resolv.conf")
        yield made
        for node in made.living():
            if not (node.conf / "node.yaml").exists():
                node.kill()


@pytest.fixture
def files(tmp_path):
    """The command recognises a kernel by its content."""
    return shutil.copytree(GUEST, tmp_path / "tiny", ignore=shutil.ignore_patterns(".*"))


def succeed(node, command):
    done = typed(node, command)
    assert done.returncode == 0, done.stdout
    return done.stdout


def query(node, command):
    return json.loads(succeed(node, f"{command} -o json 2>/dev/null"))


def refuse(node, command, code, text):
    before = sorted(node.conf.iterdir())
    done = typed(node, command)
    assert done.returncode == code and text in done.stdout, (command, done.returncode, done.stdout)
    assert sorted(node.conf.iterdir()) == before


def router_dhcp(lab):
    return running(lab.gateway, 67, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--no-ping", "--user=root",
                   f"--dhcp-leasefile={lab.dir}/leases", "--dhcp-range=10.20.1.10,10.20.1.99,1h", "--dhcp-authoritative")


@contextlib.contextmanager
def cluster(lab, layout, system):
    options, finding, _ = LAYOUTS[layout]
    with router_dhcp(lab) if layout == "router" else contextlib.nullcontext():
        created = succeed(lab.nodes[0], f"{CREATE} {system} {options} --yes")
        assert ("proxy mode" in created) == (layout == "router") and ("witness" in created) == (layout == "pair"), created
        joined = [succeed(node, command) for node, command in zip(lab.nodes[1:], re.findall(r"sudo pxectl cluster join .*", created))]
        print(created, *joined)
        assert "but changes will stop" in joined[0] and f"FAILOVER {finding}" in joined[-1], joined
        yield


def owners(lab, ip):
    return [node for node in lab.living() if f" {ip}/" in node.exec("ip", "-o", "address").stdout]


def cut_power(node):
    node.lab.sw("ip", "link", "set", node.port, "down")
    node.kill()


@pytest.mark.promise("P5")
@pytest.mark.parametrize("layout", LAYOUTS)
def test_the_first_node_may_fail_as_soon_as_the_last_join_returns(lab, files, layout):
    with cluster(lab, layout, files):
        cut_power(lab.nodes[0])
        wait_for("the takeover", lambda: all(owners(lab, each["ip"]) for each in query(lab.nodes[1], "pxectl status")["service"]))
        machine = Machine(lab.client("m1", "52:54:00:7e:00:02"), "4")
        assert (files / "initrd.img").read_bytes() in [content for _, content in machine.boot("tiny").initrds]


@pytest.mark.vm
@pytest.mark.parametrize(("layout", "firmware"), [("three", "uefi"), ("pair", "bios"), ("router", "bios")])
def test_a_machine_boots_although_the_node_of_its_menu_is_lost(lab, layout, firmware):
    with cluster(lab, layout, f"{GUEST}/vmlinuz {GUEST}/initrd.img --args 'console=ttyS0 quiet'"):
        machine = with_keyboard(lab, "m1", "52:54:00:7e:00:03", firmware)
        try:
            machine.start()
            wait_for("the menu", lambda: shows(machine, "Local disk"), BOOT_S)
            press(machine, "down")
            address = re.findall(r"tp://([\d.]+)[:/]", machine.console())[-1]
            assert address in ("10.20.0.200", "10.20.0.201", "10.20.0.202")
            cut_power(wait_for("the owner", lambda: owners(lab, address))[0])
            press(machine, "ret")
            marker, _ = machine.wait()
        finally:
            machine.stop()
        assert marker["payload"] == "ok" and marker["ip"].startswith(LAYOUTS[layout][2]), marker


def test_the_block_serves_machines_after_the_router_stops_assigning_addresses(lab):
    with router_dhcp(lab):
        assert "unused until you set dhcp=on" in succeed(lab.nodes[0], f"{CREATE} --nodes 1 --yes")
    succeed(lab.nodes[0], "pxectl cluster set dhcp=on --yes")
    assert lab.client("m1", "52:54:00:7e:00:02").udhcpc()["ip"].startswith("10.20.0.2")


def test_the_tutorial_shows_what_its_first_steps_print(lab):
    reader = Reader(lab)
    for step in itertools.takewhile(lambda step: " apt " not in step[1], steps("tutorial.md")):
        reader.follow(*step)
    assert query(lab.nodes[1], "pxectl status")["failover"]["code"] == "failover_full"


def test_a_system_by_name_reaches_servers_that_join_at_once(lab, tmp_path):
    run("tar", "-I", "gzip -1", "-cf", tmp_path / "netboot.tar.gz", "-C", NETBOOT, ".")
    with Key("Test publisher") as key:
        Mirror(tmp_path, key).debian(RELEASE, {"amd64": (tmp_path / "netboot.tar.gz").read_bytes()})
        trust(lab.nodes[0].conf, key)
    tokens = query(lab.nodes[0], f"{CREATE} debian:{RELEASE} --mirror {tmp_path}/deb.debian.org/debian --yes")["tokens"]
    with ThreadPoolExecutor() as pool:
        joined = list(pool.map(query, lab.nodes[1:], [f"pxectl cluster join {token}" for token in tokens]))
    assert {each["node"] for each in joined} == {"pxe2", "pxe3"}
    wait_for("failover", lambda: query(lab.nodes[2], "pxectl status")["failover"]["code"] == "failover_full")
    started = Machine(lab.client("m1", "52:54:00:7e:00:04"), "4").boot(f"debian-{RELEASE}")
    assert started.initrds and "preseed" not in started.args, started.args


def test_a_wrong_block_or_option_changes_nothing(lab):
    node = lab.nodes[0]
    lab.gateway.run("ip", "address", "add", "10.20.0.101/22", "dev", "eth0")
    with router_dhcp(lab):
        refuse(node, CREATE, 2, "--yes")
        for words, code, text in (
                ("", 2, "name a block"), ("--addresses 10.20.0.9-10.20.0.5", 2, "the first and the last"),
                ("--addresses fd00::5-fd00::9", 2, "cluster init"), ("--addresses 10.9.0.5-10.9.0.9", 2, "eth1 (10.20.0.11/22)"),
                ("--addresses 10.20.0.5-10.20.0.50", 2, "this host's address"), ("--addresses 10.20.0.1-10.20.0.9", 2, "the gateway"),
                ("--addresses 10.20.0.2-10.20.0.9", 2, "a DNS server"), ("--addresses 10.20.3.200-10.20.3.255", 2, "broadcast"),
                ("--addresses 10.20.0.5-10.20.0.6", 2, "too small"), ("--addresses 10.20.1.1-10.20.1.200", 2, "has just offered"),
                ("--addresses 10.20.0.100-10.20.0.150", 7, f"10.20.0.101 is in use by {lab.gateway.mac}"),
                (f"--addresses {BLOCK} --dhcp on", 7, "Stop it first"), (f"--addresses {BLOCK} --nodes 16", 2, "--nodes"),
                (f"--addresses {BLOCK} --gateway 10.9.0.1", 2, "--gateway"), (f"--addresses {BLOCK} --dns x", 2, "--dns"),
                (f"--addresses {BLOCK} missing.iso", 6, "missing.iso"), (f"--addresses {BLOCK} --dry-run", 0, "dhcp: proxy")):
            refuse(node, f"pxectl cluster create --yes {words}", code, text)
    (node.conf / "site.yaml").write_text("mine")
    refuse(node, f"{CREATE} --yes", 7, "would be overwritten")


def test_a_terminal_asks_for_the_block_and_for_consent(lab):
    node = lab.nodes[1]
    terminal = Terminal(node, "cluster", "create", "--data", str(node.dir / "data"))
    terminal.press(f"{BLOCK}\n")
    terminal.hear(r"(?s)Addresses: .*10\.20\.0\.203 to 10\.20\.0\.250.*\[y/N\]")
    terminal.press("n\n")
    terminal.hear("cancelled")
    assert terminal.end() == 1 and not list(node.conf.iterdir())


def test_a_repeated_command_finishes_an_interrupted_one_but_undoes_nothing(lab, files):
    node = lab.nodes[0]
    failed = typed(node, f"echo text >bad.iso; {CREATE} bad.iso --yes --no-start")
    assert failed.returncode != 0 and "repeat the command" in failed.stdout, failed.stdout
    assert succeed(node, "find /var/lib/pxecluster /run/pxecluster ! -user pxecluster") == ""
    report = query(node, f"{CREATE} {files} --yes")
    assert len(set(report["tokens"])) == 2 and report["started"], report
    (node.conf / "site.yaml").rename(node.conf / "site-unfinished.yaml")  # as if it had been killed just before its end
    wait_for("the service addresses", lambda: owners(lab, "10.20.0.200"))
    assert query(node, "pxectl cluster create --addresses 10.20.0.100-10.20.0.150 --dry-run")["dhcp"] == "on"  # its own offer does not count
    assert query(node, f"{CREATE} {files} --yes --no-start")["dhcp"] == "on"
    succeed(node, f"pxectl diff -f {report['site_file']}")
    (subnet,) = query(node, "pxectl subnet list")["subnets"]
    assert (subnet["gateway_ip"], subnet["dns_ip"]) == (ROUTER, ["10.20.0.2"])
    own = f"{query(node, 'pxectl status')['cluster']}.yaml"  # a file with the cluster's name has not created that subnet
    assert "1 added, 0 changed, 0 removed" in succeed(node, f"echo 'groups: [{{name: g}}]' >{own} && pxectl apply {own} --prune --dry-run")
    refuse(node, f"{CREATE} --yes", 7, "already a node")
    refuse(lab.nodes[1], "pxectl cluster create --addresses 10.20.2.1-10.20.2.50 --yes", 7, "cluster join")


def test_turning_dhcp_on_beside_the_router_needs_consent(lab):
    node = lab.nodes[0]
    with router_dhcp(lab):
        succeed(node, f"{CREATE} --yes && sed 's/dhcp: proxy/dhcp: on/' /etc/pxecluster/site.yaml >on.yaml")
        for command in ("cluster set dhcp=on", "subnet set pxe --dhcp on", "apply -f on.yaml"):
            refuse(node, f"pxectl {command}", 2, f"{ROUTER}, still answers")
        succeed(node, "pxectl diff -f /etc/pxecluster/site.yaml")
        succeed(node, "pxectl cluster set dhcp=on --yes")
        succeed(node, "pxectl cluster set dhcp=proxy")
    assert "still answers" not in succeed(node, "pxectl cluster set dhcp=on")
