"""TFTP, HTTP, NFS and syslog over IPv6 with real clients, and one machine in both families."""

import contextlib
import os
import re
import subprocess

import ipv6
import pytest

from lab import PREFIX6, run, spawn, wait_for

MAC = "52:54:00:79:06:01"
KERNEL = os.urandom(300_000)
PORTS = {69, 80, 111, 514, 2049}
OFFICE = "2001:db8:99::"
TEMPLATE = "{{name}} {{ip6}} {{phone_home}}{{#ip4}} {{ip}}{{/ip4}}\n"

# Reads os/kernel by TFTP from SOURCE. Prints the block size, the server's address and port after the first block, waits for a line on
# its standard input, and then reads the rest into OUTPUT.
PAUSED_TFTP = """
import socket, struct, sys
source, server, output = sys.argv[1:]
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
s.bind(socket.getaddrinfo(source, 0)[0][4])
s.settimeout(30)
s.sendto(b"\\0\\1os/kernel\\0octet\\0blksize\\0009000\\0", (server, 69))
packet, peer = s.recvfrom(65536)
size, blocks = int(packet.split(b"\\0")[2]), []
while not blocks or len(blocks[-1]) == size:
    s.sendto(struct.pack(">HH", 4, len(blocks)), peer)
    packet = s.recv(65536)
    if packet[:4] == struct.pack(">HH", 3, len(blocks) + 1):
        blocks.append(packet[4:])
        if len(blocks) == 1:
            print(size, *peer[:2], flush=True)
            sys.stdin.readline()
s.sendto(struct.pack(">HH", 4, len(blocks)), peer)
open(output, "wb").write(b"".join(blocks))
"""


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with ipv6.segment(node_addresses=True) as made:
        first, top = made.nodes[0], tmp_path_factory.mktemp("content")
        (top / "image").mkdir()
        (top / "image" / "kernel").write_bytes(KERNEL)
        (top / "answers").write_text(TEMPLATE)
        first.pxectl("image", "push", "os", top / "image")
        first.pxectl("profile", "add", "os", "--image", "os", "--kernel", "kernel", "--template", f"answers={top / 'answers'}")
        first.pxectl("host", "add", "a", "--mac", MAC, "--profile", "os")
        first.pxectl("cluster", "set", "syslog=yes")
        made.machine6 = made.client("c1", MAC)
        ipv6.add_address(made.machine6.ns, ipv6.derived(MAC))
        wait_for("the IPv6 listeners", lambda: all(listening(node) == PORTS for node in made.nodes))
        yield made


def listening(node):
    lines = node.exec("ss", "-6Hlntu").stdout.splitlines()
    return {int(line.split()[4].rsplit(":", 1)[1]) for line in lines} & PORTS


def curl(ns, url, *words):
    return run("ip", "netns", "exec", ns, "curl", "-sg", "--noproxy", "*", "--max-time", "20", *words, url, check=False)


def link_local_of(lab, node):
    ipv6.link_local(lab.machine6.ns)
    return ipv6.link_local(node.ns)


@pytest.mark.parametrize("tool", ["curl-http", "curl-tftp", "tftp-hpa", "libnfs", "link-local http", "link-local tftp"])
def test_files_are_served(lab, tool):
    node, out = lab.nodes[0], lab.machine6.dir / tool
    near = f"{link_local_of(lab, node)}%25eth0"
    fetch = ["curl", "-sfg", "--noproxy", "*", "-o", out]
    lab.machine6.run(*{"curl-http": [*fetch, f"http://[{node.ip6}]/os/kernel"],
                       "curl-tftp": [*fetch, f"tftp://[{ipv6.SERVICE}]/os/kernel"],
                       "tftp-hpa": ["tftp", "-6", "-m", "binary", node.ip6, "-c", "get", "os/kernel", out],
                       "libnfs": ["nfs-cp", f"nfs://{node.ip6}/os/kernel", out],
                       "link-local http": [*fetch, f"http://[{near}]/os/kernel"],
                       "link-local tftp": [*fetch, f"tftp://[{near}]/os/kernel"]}[tool])
    assert out.read_bytes() == KERNEL


def test_a_tftp_error_comes_from_the_address_that_was_asked(lab):
    """The client's socket is connected, so it receives nothing from another address."""
    holder = lab.holders(ipv6.SERVICE)[0]
    for address in (ipv6.SERVICE, holder.ip6):
        assert "\\x00\\x05\\x00\\x01" in lab.machine6.run("python3", "-c", f"""
import socket
s = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
s.connect(("{address}", 69))
s.send(b"\\0\\1missing\\0octet\\0")
print(s.recv(100))""").stdout


def test_scripts_name_the_nodes_by_ipv6(lab):  # FIELD6 14
    node, ns = lab.nodes[1], lab.machine6.ns
    for server in (node.ip6, f"{link_local_of(lab, node)}%25eth0"):
        script = curl(ns, f"http://[{server}]/boot.ipxe").stdout
        assert "# host a, profile os" in script and f"set node0 http://[{ipv6.SERVICE}]:80\n" in script
        assert "10.77." not in script and "fe80:" not in script
    assert f'set node0="(tftp,[{ipv6.SERVICE}])"' in curl(ns, f"tftp://[{node.ip6}]/grub/grub.cfg").stdout
    assert curl(ns, f"http://[{node.ip6}]/t/answers").stdout == (
        f"a {ipv6.derived(MAC)} http://[{ipv6.SERVICE}]:80/phone-home/{MAC.replace(':', '-')}\n")
    assert "[" not in curl(lab.nodes[0].ns, f"http://{node.ip}/boot/{MAC}.ipxe").stdout


def test_syslog_and_reports_belong_to_the_machine(lab):
    node = lab.nodes[0]
    curl(lab.machine6.ns, f"http://[{node.ip6}]/boot.ipxe")
    lab.machine6.run("logger", "-d", "-n", node.ip6, "-P", "514", "hello by IPv6")
    wait_for("the line in the log", lambda: "hello by IPv6" in node.pxectl("boot", "log", "a").stdout)
    # A node that has lost its peers for a moment answers 503, and an installer then repeats its report.
    assert curl(lab.machine6.ns, f"http://[{node.ip6}]/phone-home/{MAC}?status=ok", "--fail", "--retry", "5").stdout == "ok\n"
    node.wait_logged(f"a  reports {ipv6.derived(MAC)}")


def lease6(client):
    """Configures an address from DHCPv6, and leaves no client running that would renew it."""
    leases, pid = client.dir / "leases6", client.dir / "pid6"
    ipv6.link_local(client.ns)
    leases.touch()
    client.run("dhclient", "-6", "-1", "-sf", "/bin/true", "-lf", leases, "-pf", pid, "eth0")
    run("kill", wait_for("dhclient's process id", lambda: pid.exists() and pid.read_text().strip()))
    address = re.findall(r"iaaddr (\S+)", leases.read_text())[-1]
    ipv6.add_address(client.ns, address)
    return address


def test_a_dual_stack_machine_has_one_record_and_one_boot(lab):
    node, client = lab.nodes[0], lab.client("c2", "52:54:00:79:06:02")
    node.pxectl("host", "add", "b", "--mac", client.mac)
    node.pxectl("boot", "once", "b", "os")
    ipv6.link_local(client.ns)
    assert "profile os from once" in curl(client.ns, f"http://[{link_local_of(lab, node)}%25eth0]/boot.ipxe").stdout
    curl(client.ns, f"http://[{link_local_of(lab, node)}%25eth0]/os/kernel", "-o", "/dev/null")
    ip6, ip = lease6(client), client.udhcpc()["ip"]
    ipv6.add_address(client.ns, ip6)  # udhcpc has flushed the interface

    def addresses(*command):
        rows = node.json(*command)[f"{command[0]}s"]
        return [(row["ip"], row["ip6"]) for row in rows if row["mac"] == client.mac]

    wait_for("both addresses in the inventory", lambda: addresses("machine", "list") == [(ip, ip6)])
    wait_for("both addresses in one boot", lambda: addresses("boot", "history") == [(ip, ip6)])
    node.wait_applied()
    for server in (f"[{node.ip6}]", node.ip):
        assert curl(client.ns, f"http://{server}/t/answers").stdout.split()[1::2] == [ip6, ip]


@pytest.mark.full
def test_the_lease_of_an_nfs_reader_is_renewed(lab):
    node, client = lab.nodes[0], lab.client("c3", "52:54:00:79:06:03")
    node.pxectl("subnet", "set", "lab6", "--lease", "20s")
    address = lease6(client)

    def expiry_after_a_read():
        client.run("nfs-ls", f"nfs://{ipv6.SERVICE}/os")
        return next(int(lease["expires_ms"]) for lease in node.json("lease", "list")["leases"] if lease["ip"] == address)

    first = expiry_after_a_read()
    wait_for("the lease to be extended", lambda: expiry_after_a_read() > first, every=1)
    for other in lab.nodes:
        wait_for(f"{other.name} to know the reader", lambda other=other: address in [
            reader["ip"] for reader in other.json("--node", other.name, "image", "show", "os")["readers"]])


def test_other_interfaces_are_refused(lab):
    node, office = lab.nodes[0], f"{lab.name}-office"
    run("ip", "netns", "add", office)
    run("ip", "link", "add", "eth0", "netns", office, "type", "veth", "peer", "name", "mgmt0", "netns", node.ns)
    for ns, card, address in ((office, "eth0", f"{OFFICE}60/64"), (node.ns, "mgmt0", f"{OFFICE}11/64")):
        run("ip", "-n", ns, "addr", "add", address, "dev", card, "nodad")
        run("ip", "-n", ns, "link", "set", card, "up")
    wait_for("the link", lambda: "boot server" in curl(office, f"http://[{OFFICE}11]/").stdout)
    run("ip", "-n", office, "route", "add", "default", "via", f"{OFFICE}11")
    for server in (f"{OFFICE}11", node.ip6):
        assert curl(office, f"http://[{server}]/os/kernel").stdout == "boot content is served on the boot interface only\n"
        assert curl(office, f"tftp://[{server}]/os/kernel").returncode == 69, "TFTP: access violation"
        assert run("ip", "netns", "exec", office, "nfs-ls", f"nfs://{server}/os", check=False).returncode != 0
    for protocol in ("HTTP", "TFTP", "NFS"):
        assert f"{protocol}: refused a request from {OFFICE}60 (1 so far): it arrived on mgmt0" in node.logged()


@pytest.mark.parametrize("source", ["global", pytest.param("link-local", marks=pytest.mark.full)])
def test_a_tftp_transfer_continues_at_the_next_owner(lab, source):  # FIELD6 13
    machine, owner = lab.machine6, lab.holders(ipv6.SERVICE)[0]
    address = ipv6.derived(MAC) if source == "global" else f"{ipv6.link_local(machine.ns)}%eth0"
    out = machine.dir / f"moved-{source}"
    with spawn(machine.isolated("python3", "-c", PAUSED_TFTP, address, ipv6.SERVICE, out), stdin=subprocess.PIPE,
               stdout=subprocess.PIPE, text=True) as client:
        assert client.stdout.readline().split()[:2] == [str(1500 - 52), ipv6.SERVICE]
        # A stalled node starts a transfer before it has reported it. This change reaches the other nodes after that report.
        owner.pxectl("profile", "add", f"after-{source}", "--image", "os", "--kernel", "kernel")
        for node in lab.nodes:
            node.wait_logged(f"profile after-{source} added")
        owner.kill()
        wait_for("another owner", lambda: [node for node in lab.holders(ipv6.SERVICE) if node is not owner])
        client.communicate("\n")
    owner.start()
    lab.wait_serving()
    assert out.read_bytes() == KERNEL


def test_single_port_mode(lab):
    node = next(node for node in lab.nodes if node not in lab.holders(ipv6.SERVICE))
    node.kill()
    conf = node.conf / "node.yaml"
    kept = [line for line in conf.read_text().splitlines() if not line.startswith("tftp_single_port")]
    conf.write_text("\n".join([*kept, "tftp_single_port: yes\n"]))
    node.start()
    lab.wait_serving()
    out = lab.machine6.dir / "single"
    done = lab.machine6.run("python3", "-c", PAUSED_TFTP, ipv6.derived(MAC), node.ip6, out, input="\n")
    assert done.stdout.split() == [str(1500 - 52), node.ip6, "69"] and out.read_bytes() == KERNEL


@contextlib.contextmanager
def background(ns, code):
    """Runs Python code in the namespace; it has printed a line when the block begins, and its input ends with the block."""
    with spawn(["ip", "netns", "exec", ns, "python3", "-uc", code], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout.readline()
        yield process


def test_the_listeners_follow_the_subnets_and_a_port_in_use_is_reported(lab):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "service=", "--yes")  # an earlier test has read from the address by NFS
    with background(lab.machine6.ns, f"""
import socket
s = socket.create_connection(("{node.ip6}", 80), 60)
s.send(b"GET / HTTP/1.1\\r\\nHost: a\\r\\n\\r\\n")
print(s.recv(1000))
print(s.recv(1000))""") as idle:
        node.pxectl("subnet", "remove", "lab6", "--force")
        assert idle.stdout.readline() == "b''\n", "an open connection ends"
    wait_for("the listeners to close", lambda: not any(listening(node) for node in lab.nodes))
    with background(node.ns, """
import socket, sys
s = socket.create_server(("::", 80), family=socket.AF_INET6)
print("listening")
sys.stdin.read()"""):
        node.pxectl("subnet", "add", "lab6", f"{PREFIX6}/64")
        wait_for("the finding", lambda: f"{node.name} cannot listen on IPv6 port 80" in lab.nodes[1].pxectl("status", check=False).stdout)
        assert "boot server" in curl(lab.nodes[1].ns, f"http://{node.ip}/").stdout
    wait_for("the port to be served", lambda: "boot server" in curl(lab.machine6.ns, f"http://[{node.ip6}]/").stdout)
    wait_for("the finding to end", lambda: "cannot listen" not in lab.nodes[1].pxectl("status", check=False).stdout)
