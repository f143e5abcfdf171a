"""Servers with a real firewall or network manager, whose operator pastes what the commands print."""

import json
import re
import shutil
import sys
from subprocess import DEVNULL

import pytest
from conftest import GUEST
from matrix.machine import Machine
from server_tools import Tools
from serving import running
from test_create import CREATE, ROUTER, query, succeed
from walkthrough import servers, typed

from lab import spawn, wait_for

pytestmark = pytest.mark.full

BLOCKED = "this host's firewall blocks UDP 67, 69, 111, 4011 and TCP 80, 111, 2049, 7440, 7441, 7442"


@pytest.fixture
def lab():
    with servers("pxh") as made:
        for node in made.nodes:  # like systemd, it accepts a second start
            start = f"[ -S /run/pxecluster/api.sock ] || echo >{node.dir}/start"
            (node.dir / "home/systemctl").write_text(f'#!/bin/sh\n[ "$1" = enable ] && {{ {start}; }}\n')
        yield made
        for node in made.living():
            if not (node.conf / "node.yaml").exists():
                node.kill()


@pytest.fixture
def files(tmp_path):
    return shutil.copytree(GUEST, tmp_path / "tiny", ignore=shutil.ignore_patterns(".*"))


def paste(node, output):
    command, = set(re.findall(r"run: (sudo (?:firewall-cmd|ufw|nmcli) .*)", output))
    succeed(node, command)
    return command


def doctor(node, *levels):
    found = json.loads(typed(node, "pxectl doctor -o json 2>/dev/null").stdout)["findings"]
    return "\n".join(f"{each['what']}: {each['text']}" for each in found if each["level"] in levels and each["what"] != "clock")


def join_command(created):
    return re.search(r"sudo pxectl cluster join .*", created)[0]


def boots(lab, files):
    client = lab.client("m1", "52:54:00:7e:06:01")
    return (files / "initrd.img").read_bytes() in [content for _, content in Machine(client, "4").boot().initrds]


def create_pair(node, files):
    created = succeed(node, f"{CREATE} {files}/vmlinuz {files}/initrd.img --nodes 2 --dns none --yes")
    succeed(node, "pxectl cluster set profile=" + next(each["name"] for each in query(node, "pxectl profile list")["profiles"] if each["kernel"]))
    return created


@pytest.mark.parametrize("firewall", ["firewalld", "ufw"])
def test_a_pair_forms_behind_firewalls(lab, files, firewall):
    first, second, _ = lab.nodes
    for tools in map(Tools, (first, second)):
        getattr(tools, firewall)()
    assert BLOCKED in succeed(first, f"{CREATE} --dns none --dry-run") and not list(first.conf.iterdir())
    created = create_pair(first, files)
    assert created.count(BLOCKED) == 1

    refused = typed(second, join_command(created))
    assert refused.returncode == 3 and "10.20.0.11:7442" in refused.stdout and "not running" not in refused.stdout, refused.stdout
    assert "7442" in doctor(first, "note", "warn")
    assert "zone," not in created
    paste(first, created)

    unfinished = typed(second, join_command(created))
    assert unfinished.returncode == 1 and "the firewall of this host (10.20.0.12) blocks TCP port 7440" in unfinished.stdout, unfinished.stdout
    assert "7440" in doctor(second, "warn")
    paste(second, unfinished.stdout)
    assert "joined 'pxe' as pxe2" in succeed(second, join_command(created))
    assert typed(second, join_command(created)).returncode == 7

    for node in first, second:
        succeed(node, "pxectl health --wait")
        assert doctor(node, "bad") == "" and "firewall" not in doctor(node, "warn")
    assert "TFTP was not checked" in doctor(first, "note")
    first.kill()
    assert boots(lab, files)


def wait_firewall_fault(node):
    wait_for("the node's own test", lambda: "the firewall of pxe1" in typed(node, "pxectl health").stdout)


def test_a_rule_for_the_subnet_does_not_admit_new_machines(lab, files):
    node = lab.nodes[0]
    tools = Tools(node)
    tools.ufw()
    tools.sh("ufw allow from 10.20.0.0/22")
    blocked = "blocks UDP 67 on eth1, for new machines, which send from 0.0.0.0"
    assert blocked in succeed(node, f"{CREATE} --dns none --dry-run")
    assert "pxed_check" not in node.exec("nft", "list", "tables").stdout
    create_pair(node, files)
    wait_firewall_fault(node)
    assert paste(node, doctor(node, "warn")) == "sudo ufw allow in on eth1 to any port 67 proto udp"
    succeed(node, "pxectl health --wait")
    assert boots(lab, files)


def test_doctor_opens_a_further_interface_in_its_own_zone(lab, files):
    node = lab.nodes[0]
    node.exec("sh", "-ec", "ip link add eth2 up type veth peer name peer2; ip link set peer2 up; ip address add 10.30.0.11/24 dev eth2")
    tools = Tools(node)
    tools.firewalld()
    tools.sh("firewall-cmd --permanent --zone=dmz --add-interface=eth2 --add-interface=peer2; firewall-cmd --reload")
    paste(node, create_pair(node, files))
    succeed(node, "pxectl subnet add far 10.30.0.0/24 --interface eth2 && pxectl pool add far --subnet far --range 10.30.0.100-10.30.0.199")
    wait_firewall_fault(node)
    found = doctor(node, "warn")
    assert "blocks UDP 67, 69, 4011 and TCP 80 on eth2, for hosts such as 10.30.0.199" in found and "first move eth2" in found
    assert "--zone=dmz" in paste(node, found)
    wait_for("the fault to end", lambda: "firewall" not in doctor(node, "note", "warn", "bad"))


# The daemon may probe the same port for another subnet while doctor waits for its own probe.
OTHER_PROBES = """import socket, time
probe = socket.socket(type=socket.SOCK_DGRAM)
probe.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_TTL, 0)
probe.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, socket.inet_aton("10.20.0.11"))
while not time.sleep(0.1):
    probe.sendto(b"pxed firewall check\\0", ("224.0.0.1", 67))
"""


def test_doctor_tests_relayed_and_ipv6_machines_and_later_services(lab, files):
    node = lab.nodes[0]
    node.exec("sh", "-ec", f"ip address add 2001:db8:20::11/64 dev eth1 nodad; ip route add 10.30.0.0/24 via {ROUTER}")
    create_pair(node, files)
    succeed(node, "pxectl subnet add far 10.30.0.0/24 --gateway 10.30.0.1 && pxectl subnet add six 2001:db8:20::/64")
    succeed(node, "pxectl cluster set https=yes https-port=8443 syslog=yes")
    for rule, blocked in (("ip saddr 10.30.0.0/24 ip daddr 10.20.0.11 udp dport 67", "UDP 67 on eth1, for hosts such as 10.30.0.128"),
                          ("ip6 daddr 2001:db8:20::11 tcp dport 80", "TCP 80 on eth1, for hosts such as 2001:db8:20:"),
                          ("tcp dport { 514, 8443 }", "TCP 514, 8443 on eth1")):
        drop(node, rule)
        other = spawn(["ip", "netns", "exec", node.ns, sys.executable, "-c", OTHER_PROBES])
        try:
            assert f"blocks {blocked}" in doctor(node, "note", "warn")
        finally:
            other.kill()
            other.wait()
        node.exec("nft", "delete table inet site")


def drop(node, rule):
    node.exec("nft", f"table inet site {{ chain input {{ type filter hook input priority 0; iifname eth1 {rule} drop; }}; }}")


def test_a_closed_replication_port_costs_no_token(lab, files):
    first, second, _ = lab.nodes
    join = join_command(create_pair(first, files))
    drop(first, "tcp dport { 80, 7440 }")
    refused = typed(second, join)
    assert refused.returncode == 3, refused.stdout
    for port in "7440 (replication)", "80 (images)":
        assert f"TCP port {port} of node pxe1 at 10.20.0.11" in refused.stdout
    assert len(query(first, "pxectl status")["nodes"]) == 1 and not (second.conf / "node.yaml").exists()
    first.exec("nft", "delete table inet site")
    assert "warning" not in succeed(second, join)


def test_a_slow_join_shows_its_progress_and_can_be_repeated(lab, files):
    """A filter in the switch is invisible to both servers."""
    first, second, _ = lab.nodes
    join = join_command(create_pair(first, files))
    lab.sw("nft", f"table bridge site {{ chain forward {{ type filter hook forward priority 0; oifname {second.port} tcp dport 7440 drop; }}; }}")
    slow = typed(second, f"{join} --timeout 20s")
    assert slow.returncode == 1 and "not finished yet: " in slow.stdout and "repeat the command" in slow.stdout, slow.stdout
    lab.sw("nft", "delete table bridge site")
    for options in "--http-port 8080", "--data /srv", "--name other", "--no-start":
        assert typed(second, f"{join} {options}").returncode == 7
    assert "joined 'pxe' as pxe2" in succeed(second, f"{join} --http-port 80 --data /var/lib/pxecluster/")


def test_an_unfinished_join_of_a_removed_node_is_not_continued(lab, files):
    first, second, _ = lab.nodes
    join = join_command(create_pair(first, files))
    drop(second, "tcp dport 7440")
    assert typed(second, join).returncode == 1
    second.exec("nft", "delete table inet site")
    wait_for("its vote", lambda: sorted(each["raft_role"] for each in query(first, "pxectl status")["nodes"]) == ["leader", "voter"])
    succeed(first, "pxectl health --wait && pxectl node remove pxe2 --yes")
    refused = typed(second, join)
    assert refused.returncode == 7 and "no longer a member" in refused.stdout, refused.stdout


def test_a_third_server_needs_the_port_of_the_leader(lab, files):
    first, second, third = lab.nodes
    succeed(second, join_command(create_pair(first, files)))
    join = "pxectl cluster join " + re.search(r"pxe1\.\w+", succeed(first, "pxectl cluster token create"))[0]
    leader = next(node for node in lab.nodes if node.name == query(first, "pxectl status")["leader"])
    drop(leader, "ip saddr 10.20.0.13 tcp dport 7440")
    refused = typed(third, join)
    assert refused.returncode == 3 and f"TCP port 7440 (replication) of node {leader.name}" in refused.stdout, refused.stdout


def test_doctor_names_nfs_once_a_profile_needs_it(lab, files):
    node = lab.nodes[0]
    create_pair(node, files)
    drop(node, "tcp dport 2049")
    assert "firewall" not in doctor(node, "warn", "note")
    image = query(node, "pxectl image list")["images"][-1]["name"]
    succeed(node, f"pxectl profile add live --image {image} --kernel vmlinuz --args 'netboot=nfs nfsroot={{{{server}}}}:/{{{{image}}}}'")
    assert "blocks TCP 2049 (2049 is NFS)" in doctor(node, "warn")


def test_init_names_busy_ports_and_tests_ipv6(lab):
    node = lab.nodes[0]
    node.exec("ip", "address", "add", "2001:db8:20::11/64", "dev", "eth1", "nodad")
    tools = Tools(node)
    tools.ufw()
    tools.sh("ufw allow 69/udp; ufw allow 111; ufw allow 2049,7441,7442,8080/tcp")
    with running(node, 8080, "busybox", "httpd", "-f", "-p", "8080"):
        said = succeed(node, "pxectl cluster init --name lab --interface eth1 --address 2001:db8:20::11 --http-port 8080")
    assert re.search(r"port 8080, HTTP: in use by busybox \(pid (\d+)\).*systemctl status \1\n", said), said
    assert paste(node, said) == "sudo ufw allow in on eth1 to any port 7440 proto tcp"


def test_serve_names_the_ports_that_machines_need(lab, files):
    node = lab.nodes[0]
    Tools(node).firewalld()
    log = node.dir / "home/said"
    succeed(node, f"pxectl serve {files}/vmlinuz {files}/initrd.img --no-menu --range 10.20.0.200-10.20.0.210 >said 2>&1 & echo $! >pid")
    wait_for("the server", lambda: "Serving on" in log.read_text())
    command = paste(node, log.read_text())
    assert "--permanent" not in command and "7440" not in command
    wait_for("the node's own test", lambda: typed(node, "pxectl --dir " + re.search(r"--dir (\S+)", log.read_text())[1] + " health").returncode == 0)
    assert boots(lab, files)
    succeed(node, "kill $(cat pid)")


def test_the_pasted_line_makes_a_leased_address_static(lab):
    node, router = lab.nodes[0], lab.client("router", "52:54:00:7e:00:01")
    router.exec = router.run
    router.run("ip", "address", "add", f"{ROUTER}/22", "dev", "eth0")
    tools = Tools(node)
    with running(router, 67, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--no-ping", "--user=root", "--leasefile-ro",
                 "--dhcp-range=10.20.0.11,10.20.0.11,1h", "--dhcp-option=6,10.20.0.2,10.20.0.3", "--dhcp-option=26,1400",
                 "--dhcp-option=15,lab.example", "--dhcp-option=119,a.example,b.example",
                 f"--dhcp-option=121,0.0.0.0/0,{ROUTER},10.30.0.0/24,10.20.0.2,10.40.0.0/24,0.0.0.0"):
        tools.network_manager("ipv4.method auto")
        created = succeed(node, f"{CREATE} --nodes 2 --dns none --yes")
    assert "10.20.0.11 is leased" in created and "is leased" in doctor(node, "warn")
    paste(node, created)
    assert "is leased" not in doctor(node, "warn")
    assert tools.sh("nmcli -g IP4.ADDRESS,IP4.GATEWAY,IP4.DNS device show eth1").split("\n")[1:3] == [ROUTER, "10.20.0.2 | 10.20.0.3"]
    assert tools.sh("nmcli -g GENERAL.MTU,IP4.SEARCHES device show eth1") == "1400\na.example | b.example | lab.example\n"
    routes = tools.sh("ip route show proto static")
    assert "10.30.0.0/24 via 10.20.0.2 " in routes and "10.40.0.0/24 dev eth1 " in routes


def test_nodes_do_not_contest_the_address_of_a_neighbour(lab, files):
    """NetworkManager refuses an address if another host probes for it from 0.0.0.0 at that moment (RFC 5227)."""
    first, second, third = lab.nodes
    tools = Tools(second)
    tools.network_manager("ipv4.method manual ipv4.addresses 10.20.0.12/22")
    succeed(second, join_command(create_pair(first, files)))
    succeed(first, "pxectl cluster set service-mac=yes")
    spawn(["ip", "netns", "exec", third.ns, "busybox", "ping", "-q", "-i", "0.05", "10.20.3.255"], stdout=DEVNULL)  # keeps the segment busy
    mac = first.exec("cat", "/sys/class/net/eth1/address").stdout.strip()
    rules = [f"iifname {first.port} arp operation request arp daddr ip 10.20.0.12 ether saddr {card} {mac} arp saddr ip {sender} 0.0.0.0 counter"
             for card in ("==", "!=") for sender in ("!=", "==")]
    lab.sw("nft", f"table bridge count {{ chain forward {{ type filter hook forward priority 0; {'; '.join(rules)}; }}; }}")

    def seen():
        counts = map(int, re.findall(r"packets (\d+)", lab.sw("nft", "list table bridge count").stdout))
        return dict(zip(("requests", "probes", "second MAC's requests", "second MAC's probes"), counts))
    wait_for("a test of the second MAC address", lambda: seen()["second MAC's requests"] + seen()["second MAC's probes"])
    assert seen()["second MAC's probes"] == 0
    tools.sh("nmcli connection up 'boot network'")
    succeed(first, "pxectl health --wait")
    before = seen()
    wait_for("answered requests", lambda: seen()["requests"] >= before["requests"] + 2)
    before = seen()
    second.exec("sysctl", "net.ipv4.conf.eth1.arp_ignore=8")  # as while a slow server configures its address
    wait_for("unanswered requests", lambda: seen()["requests"] >= before["requests"] + 5)
    assert seen()["probes"] == before["probes"]
