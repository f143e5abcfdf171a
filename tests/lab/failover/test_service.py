"""Service addresses move from node to node: at any moment one of them at most answers for each, whatever is done to the nodes."""

import contextlib
import hashlib
import json
import re
import signal
import subprocess
import time

import pytest
from arpwatch import Watch

from lab import PATIENCE, PREFIX, ROOT, run, wait_for

FIRST, *REST = ALL = [f"{PREFIX}.{50 + i}" for i in range(3)]
REBALANCE_S = 10  # after this a restarted node may get an address back, and its renewal hides what it found on the interface


def mac_of(node):
    shown = run("ip", "-n", node.ns, "-o", "link", "show", "dev", "eth0").stdout
    return re.search(r"link/ether (\S+)", shown).group(1)


def holder(lab, ip, other_than=None):
    """Wait until one node has it, and no other."""
    def one():
        nodes = lab.holders(ip)
        return nodes[0] if len(nodes) == 1 and nodes[0] is not other_than else None
    return wait_for(f"{ip} to be held", one, every=0.02)


def others(lab, node):
    return [other for other in lab.nodes if other is not node]


def placed_at(node, ip):
    return next(address["holder"] for address in node.own_status()["service"] if address["ip"] == ip)


def log_of(node):
    return node.log.read_text(errors="replace")


def alarms(lab, text):
    return [line for node in lab.nodes for line in node.logged().splitlines() if "ALARM" in line and text in line]


def set_service(lab, addresses):
    lab.living()[0].pxectl("--yes", "cluster", "set", "service=" + (",".join(addresses) or "none"))


def spread(lab, addresses, again=False):
    """Waits until each node has an address, as far as there are enough. Addresses that have moved twice are not balanced for three
    minutes, so they are configured again unless they are spread already."""
    def is_spread():
        return len({holder(lab, ip).name for ip in addresses}) == min(len(addresses), len(lab.nodes))
    if again or not is_spread():
        set_service(lab, [])
        wait_for("the addresses to be gone", lambda: not any(lab.holders(ip) for ip in addresses))
        set_service(lab, addresses)
        wait_for("the addresses to be spread", is_spread)


def tell(capsys, text):
    """What was measured: shown, and judged by nobody here."""
    with capsys.disabled():
        print(f"\n    {text}", end="", flush=True)


@pytest.fixture(scope="module")
def segment(lab):
    """The lab with three service addresses, and a machine that only looks on. Who answers is known by the node's own hardware address;
    addresses with one that moves are in test_service_mac.py."""
    set_service(lab, ALL)
    yield lab, lab.client("watcher", "52:54:00:79:01:01")
    set_service(lab, [])


@pytest.fixture
def service(segment, healthy):
    """All are held."""
    lab, watcher = segment
    for ip in ALL:
        holder(lab, ip)
    yield lab, watcher


def moved(watch, ip, old, capsys, what):
    """The node that has the address behind `old`; one of the two has answered at any moment. Tells for how long nobody did."""
    lab, old_mac = old.lab, mac_of(old)
    macs = {mac_of(node): node for node in lab.nodes}
    wait_for(f"another node than {old.name} to answer for {ip}",
             lambda: any(mac != old_mac for mac in watch.owners(ip)))
    time.sleep(1.5)  # longer than any kernel keeps what is not renewed: an old answer would be seen now
    owners = watch.owners(ip)
    assert len(owners) == 2 and owners[0] == old_mac and owners[1] in macs, owners
    silent = watch.first(ip, owners[1]) - watch.last(ip, old_mac)
    tell(capsys, f"{what}: nobody answered for {ip} for {silent * 1000:.0f} ms")
    return macs[owners[1]]


def test_each_address_is_held_by_one_node_and_answered_by_it_alone(service):
    lab, watcher = service
    spread(lab, ALL)
    holders = {ip: holder(lab, ip) for ip in ALL}
    with Watch(watcher, ALL) as watch:
        wait_for("answers", lambda: len(watch.read()) > 90)
        for ip in ALL:
            assert watch.owners(ip) == [mac_of(holders[ip])]


def test_it_is_a_plain_address_without_a_route_that_the_kernel_drops_by_itself(service):
    lab, _ = service
    shown = holder(lab, FIRST).exec("ip", "-4", "addr", "show", "dev", "eth0", "to", f"{FIRST}/32").stdout
    assert f"inet {FIRST}/32" in shown and "noprefixroute" in shown
    assert re.search(r"valid_lft [01]sec", shown), shown


@pytest.mark.full
@pytest.mark.parametrize("sig", [signal.SIGKILL, signal.SIGSTOP])
@pytest.mark.parametrize("role", ["leader", "follower"])
def test_a_holder_that_dies_or_hangs_loses_it_by_its_own_kernel(service, capsys, sig, role):
    lab, watcher = service
    spread(lab, ALL)
    leader = lab.leader()
    ip = next(ip for ip in ALL if (holder(lab, ip) is leader) == (role == "leader"))
    old = holder(lab, ip)
    with Watch(watcher, ALL) as watch:
        wait_for("its answers", lambda: watch.owners(ip) == [mac_of(old)])
        old.kill(sig)
        new = moved(watch, ip, old, capsys, f"{sig.name} of a {role}")
        assert lab.holders(ip) == [new]
        if sig == signal.SIGSTOP:
            old.kill(signal.SIGCONT)
            wait_for("it to be with the majority again", lambda: old.json("status", check=False).get("leader"))
            assert watch.owners(ip) == [mac_of(old), mac_of(new)] and lab.holders(ip) == [new]


def test_an_orderly_stop_hands_it_over_at_once(service, capsys):
    lab, watcher = service
    old = holder(lab, FIRST)
    with Watch(watcher, ALL) as watch:
        wait_for("its answers", lambda: watch.owners(FIRST) == [mac_of(old)])
        assert old.kill(signal.SIGTERM) == 0
        moved(watch, FIRST, old, capsys, "SIGTERM")
    old.wait_logged("address released")


def test_a_holder_that_is_cut_off_loses_it_before_another_has_it(service, capsys):
    lab, watcher = service
    old = holder(lab, FIRST)
    with Watch(watcher, ALL) as watch:
        wait_for("its answers", lambda: watch.owners(FIRST) == [mac_of(old)])
        lab.partition([old], others(lab, old))
        new = moved(watch, FIRST, old, capsys, "cut off")
        lab.heal()
        lab.wait_serving()
        assert watch.owners(FIRST) == [mac_of(old), mac_of(new)]
    old.wait_logged("another node has priority for it")


@pytest.mark.full
def test_a_pulled_cable_moves_it(service, capsys):
    lab, watcher = service
    old = holder(lab, FIRST)
    with Watch(watcher, ALL) as watch:
        wait_for("its answers", lambda: watch.owners(FIRST) == [mac_of(old)])
        lab.sw("ip", "link", "set", old.port, "down")
        try:
            wait_for(f"{old.name} to have it no more", lambda: old not in lab.holders(FIRST))
            moved(watch, FIRST, old, capsys, "cable pulled")
        finally:
            lab.sw("ip", "link", "set", old.port, "up")
    old.wait_logged("has no link")


@pytest.mark.full
def test_what_an_earlier_life_left_on_the_interface_is_removed(service):
    lab, _ = service
    old = holder(lab, FIRST)
    old.kill(signal.SIGKILL)
    old.exec("ip", "addr", "replace", f"{FIRST}/32", "dev", "eth0", "valid_lft", "forever", "preferred_lft", "forever")
    wait_for("the next holder to take it, because the replies could be a switch's", lambda: len(lab.holders(FIRST)) == 2)
    old.start()
    wait_for("it to be gone", lambda: "forever" not in old.exec(
        "ip", "-4", "addr", "show", "dev", "eth0", "to", f"{FIRST}/32").stdout, REBALANCE_S)
    holder(lab, FIRST)
    assert not any("which is not a node" in log_of(node) for node in lab.nodes), "a false alarm in this test or an earlier one"


def test_a_stranger_that_has_it_is_an_alarm_and_is_not_fought(service):
    lab, watcher = service
    set_service(lab, REST)
    wait_for("the address to be free", lambda: not lab.holders(FIRST))
    stranger = lab.client("stranger", "52:54:00:79:01:02")
    run("ip", "-n", stranger.ns, "addr", "add", f"{FIRST}/24", "dev", "eth0")
    with Watch(watcher, [FIRST]) as watch:
        wait_for("the stranger's answers", lambda: watch.owners(FIRST) == [stranger.mac])
        set_service(lab, ALL)
        wait_for("the alarm", lambda: alarms(lab, f"{FIRST} is used by {stranger.mac}, which is not a node"))
        time.sleep(3)
        assert watch.owners(FIRST) == [stranger.mac] and not lab.holders(FIRST)
        run("ip", "-n", stranger.ns, "addr", "del", f"{FIRST}/24", "dev", "eth0")
        new = holder(lab, FIRST)
        wait_for("its answers", lambda: watch.owners(FIRST) == [stranger.mac, mac_of(new)])
    assert len(alarms(lab, f"{stranger.mac}, which is not a node")) == 1


def restart_interface(node):
    node.exec("ip", "link", "set", "eth0", "down")
    node.exec("ip", "link", "set", "eth0", "up")


def renew_interface(node):
    """Another interface by the same name, as when a bond or a bridge is made anew."""
    lab = node.lab
    run("ip", "-n", node.ns, "link", "del", "eth0")
    run("ip", "link", "add", "eth0", "netns", node.ns, "type", "veth", "peer", "name", node.port, "netns", lab.switch)
    lab.sw("ip", "link", "set", node.port, "master", "br0", "up")
    node.exec("ip", "addr", "add", f"{node.ip}/24", "dev", "eth0")
    node.exec("ip", "link", "set", "eth0", "up")


@pytest.mark.full
@pytest.mark.parametrize("again, mac", [(restart_interface, "52:54:00:79:01:03"), (renew_interface, "52:54:00:79:01:04")])
def test_a_node_whose_interface_comes_back_hears_its_segment(service, again, mac):
    """A stranger that says by ARP that he has its address, and machines that ask by DHCP."""
    lab, _ = service
    for node in lab.nodes:
        again(node)
        lab.wait_serving()
    holder(lab, FIRST)
    stranger = lab.client(f"again{mac[-1]}", mac)
    run("ip", "-n", stranger.ns, "addr", "add", f"{FIRST}/24", "dev", "eth0")

    def told():
        """Who looks for a machine says who he is."""
        stranger.run("curl", "-s", "--interface", FIRST, "--max-time", "1", f"http://{PREFIX}.9/", check=False)
        return alarms(lab, f"{FIRST} is used by {mac}, which is not a node")
    wait_for("the alarm", told)
    run("ip", "-n", stranger.ns, "addr", "del", f"{FIRST}/24", "dev", "eth0")

    def heard():
        counts = [{row["name"]: int(row["value"]) for row in node.json("--node", node.name, "status")["counters"]} for node in lab.nodes]
        return [count["dhcp_discover"] for count in counts]
    before = heard()
    assert lab.client(f"asks{mac[-1]}", f"52:54:00:79:02:f{mac[-1]}").udhcpc()
    wait_for("each node to have heard it", lambda: all(now > then for now, then in zip(heard(), before)))


def test_one_that_was_configured_by_hand_is_an_alarm_on_that_node(service):
    lab, _ = service
    held = holder(lab, FIRST)
    other = others(lab, held)[0]
    other.exec("ip", "addr", "add", f"{FIRST}/32", "dev", "lo")
    try:
        other.wait_logged("is configured manually on this node")
    finally:
        other.exec("ip", "addr", "del", f"{FIRST}/32", "dev", "lo")


# In a client: asks two addresses without a pause, and counts who says "nobody is there".
REFUSED = """
import errno, json, select, socket, sys, time
counts = {}
end = time.monotonic() + float(sys.argv[1])
def tcp(ip):
    sock = socket.socket()
    sock.setblocking(False)
    sock.connect_ex((ip, 80))
    select.select([], [sock], [], 0.05)
    error = sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
    sock.close()
    return error
def udp(ip):
    sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    sock.settimeout(0.02)
    try:
        sock.connect((ip, 34567))
        sock.send(b"x")
        sock.recv(10)
    except OSError as error:
        return error.errno or 0
    finally:
        sock.close()
    return 0
while time.monotonic() < end:
    for ip in sys.argv[2:]:
        for name, ask in (("tcp", tcp), ("udp", udp)):
            counts.setdefault(f"{name} {ip}", 0)
            counts[f"{name} {ip}"] += ask(ip) == errno.ECONNREFUSED
print(json.dumps(counts))
"""


@pytest.fixture
def machine(segment):
    """A machine with an address of the segment."""
    lab, _ = segment
    number = next(lab.numbers)
    client = lab.client(f"c{number}", f"52:54:00:79:02:{number:02x}")
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.{200 + number % 50}/24", "dev", "eth0")
    return client


def test_the_kernel_of_a_dead_daemon_refuses_nobody_in_its_name(service, machine):
    lab, watcher = service
    old = holder(lab, FIRST)
    old.exec("sysctl", "-qw", "net.ipv4.icmp_ratelimit=0")  # it is to say so each time
    old.kill(signal.SIGSTOP)
    # As the daemon renews it, but for longer: it is there for as long as it is asked for.
    old.exec("ip", "addr", "replace", f"{FIRST}/32", "dev", "eth0", "noprefixroute", "valid_lft", "60", "preferred_lft", "60")
    old.kill(signal.SIGKILL)
    try:
        with Watch(watcher, [FIRST]) as watch:
            asked = machine.run("/usr/bin/python3", "-c", REFUSED, "1.2", FIRST, old.ip)
            done = time.monotonic()
            wait_for("its answer", lambda: (watch.last(FIRST, mac_of(old)) or 0) > done)
    finally:
        old.exec("ip", "addr", "del", f"{FIRST}/32", "dev", "eth0")
    counts = json.loads(asked.stdout)
    # By its own address the kernel refuses, by the service address it is silent.
    assert counts[f"tcp {old.ip}"] > 0 and counts[f"udp {old.ip}"] > 0
    assert counts[f"tcp {FIRST}"] == 0 and counts[f"udp {FIRST}"] == 0, counts


def test_a_connection_that_the_new_holder_does_not_know_is_reset(service, machine):
    lab, _ = service
    old = holder(lab, FIRST)
    talk = subprocess.Popen(["ip", "netns", "exec", machine.ns, "/usr/bin/python3", "-c", f"""
import socket, sys
sock = socket.create_connection(("{FIRST}", 80), timeout=10)
ask = b"GET /nothing HTTP/1.1\\r\\nHost: pxe\\r\\n\\r\\n"
sock.sendall(ask)
print(sock.recv(65536)[:12].decode(), flush=True)
sys.stdin.readline()
sock.settimeout(20)
try:
    sock.sendall(ask)
    print("answered" if sock.recv(65536) else "closed", flush=True)
except ConnectionResetError:
    print("reset", flush=True)
"""], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        assert talk.stdout.readline().startswith("HTTP/1.1 404")
        old.kill(signal.SIGSTOP)  # no word to the client, as when a machine loses power
        holder(lab, FIRST, other_than=old)
        assert talk.communicate("go on\n", timeout=PATIENCE)[0].strip() == "reset"
    finally:
        talk.kill()
        talk.wait()
        with contextlib.suppress(OSError):
            old.kill(signal.SIGCONT)


# In a client: begins a transfer every 30 ms, reads all of them slowly; gives one up after 8 s of silence.
# Says how many got the whole file, and the longest pauses.
TRANSFERS = """
import hashlib, json, select, socket, struct, sys, time
ip, name, digest = sys.argv[1:]
request = struct.pack("!H", 1) + name.encode() + b"\\0octet\\0blksize\\0" + b"64\\0"
class Transfer:
    def __init__(self):
        self.sock = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.sock.setblocking(False)
        self.server, self.packet, self.block, self.data, self.done = (ip, 69), request, 0, b"", False
        self.heard, self.pause, self.tries = None, 0, 0
        self.send()
    def send(self):
        self.sent = time.monotonic()
        self.sock.sendto(self.packet, self.server)
    def read(self):
        packet, server = self.sock.recvfrom(2048)
        kind, block = struct.unpack_from("!HH", packet)
        if self.server[1] == 69 and server[0] == ip:
            self.server = server
        elif server != self.server:
            return
        if kind == 3 and block == self.block + 1:
            self.block, self.data = block, self.data + packet[4:]
            self.done, self.tries = len(packet) < 68, 0
        elif kind != 6:
            return
        now = time.monotonic()
        self.pause, self.heard = max(self.pause, now - (self.heard or now)), now
        self.packet = struct.pack("!HH", 4, self.block)
        time.sleep(0.0005)
        self.send()
transfers, end = [], time.monotonic() + 20
print("begins", flush=True)
while time.monotonic() < end and not (len(transfers) == 50 and all(t.done or t.tries == 16 for t in transfers)):
    if len(transfers) < 50 and (not transfers or time.monotonic() - began >= 0.03):
        began = time.monotonic()
        transfers.append(Transfer())
    for sock in select.select([t.sock for t in transfers if not t.done and t.tries < 16], [], [], 0.005)[0]:
        next(t for t in transfers if t.sock is sock).read()
    for t in transfers:
        if not t.done and t.tries < 16 and time.monotonic() - t.sent > 0.5:
            t.tries += 1
            t.send()
whole = sum(t.done and hashlib.sha256(t.data).hexdigest() == digest for t in transfers)
print(json.dumps({"whole": whole, "stuck at byte": [len(t.data) for t in transfers if not t.done],
                  "pauses": sorted(round(t.pause, 2) for t in transfers)[-6:]}))
"""


@pytest.mark.full
def test_transfers_that_begin_while_their_holder_starts_again_come_to_their_end(service, machine, bootable, files):
    """It is back when the address was given to another node, and its interface still has that: nothing may begin on it."""
    lab, _ = service
    wanted = hashlib.sha256((files / "vmlinuz").read_bytes()).hexdigest()
    for _ in range(3):
        old = holder(lab, FIRST)
        asking = subprocess.Popen(["ip", "netns", "exec", machine.ns, "/usr/bin/python3", "-c", TRANSFERS, FIRST, "tiny/vmlinuz", wanted],
                                  stdout=subprocess.PIPE, text=True)
        assert asking.stdout.readline() == "begins\n"
        old.kill(signal.SIGKILL)
        old.exec("ip", "addr", "replace", f"{FIRST}/32", "dev", "eth0", "noprefixroute", "valid_lft", "60", "preferred_lft", "60")
        wait_for("the address to be placed elsewhere", lambda o=old: placed_at(others(lab, o)[0], FIRST) != o.name, every=0.02)
        old.start(wait=False)
        said = json.loads(asking.communicate(timeout=PATIENCE)[0])
        print(said)
        assert said["whole"] == 50 and said["stuck at byte"] == []
        wait_for(f"{old.name} to answer", old.answers)
        lab.wait_serving()


def test_events_tell_who_has_it_and_how_long_it_took(service):
    lab, _ = service
    node = holder(lab, FIRST)
    assert re.search(rf"address acquired {FIRST}  (\d+ ms after it was assigned to this node|again)", log_of(node))


def test_a_node_without_the_right_to_change_addresses_says_what_to_do(service):
    lab, _ = service
    node = others(lab, holder(lab, FIRST))[0]
    node.kill(signal.SIGTERM)
    seen = len(log_of(node))
    node.drop_in = ["AmbientCapabilities=", "AmbientCapabilities=CAP_NET_BIND_SERVICE CAP_NET_RAW"]
    try:
        node.start()
    finally:
        node.drop_in = []
    wait_for("the alarm", lambda: "lacks CAP_NET_ADMIN" in log_of(node)[seen:])
    lab.wait_serving()
    assert not any(node in lab.holders(ip) for ip in ALL)
    node.kill(signal.SIGTERM)


def test_a_firewall_that_loads_its_rules_anew_does_not_keep_our_table_away(service):
    lab, _ = service
    node = holder(lab, FIRST)
    node.exec("nft", "flush", "ruleset")
    wait_for("the table to be back", lambda: "pxecluster" in node.exec("nft", "list", "tables").stdout)
    node.wait_logged("table pxecluster was removed")


TABLE = """table inet pxecluster {
\tset service {
\t\ttype ipv4_addr
\t\telements = { 10.77.0.50, 10.77.0.51,
\t\t\t     10.77.0.52 }
\t}

\tchain silent {
\t\ttype filter hook output priority filter; policy accept;
\t\tip saddr @service icmp type destination-unreachable counter drop
\t\tip saddr @service tcp sport 80 tcp flags rst,ack / rst,ack tcp sequence 0 counter drop
\t\tip saddr @service tcp sport 2049 tcp flags rst,ack / rst,ack tcp sequence 0 counter drop
\t\tip saddr @service tcp sport 111 tcp flags rst,ack / rst,ack tcp sequence 0 counter drop
\t\tip saddr @service tcp sport 514 tcp flags rst,ack / rst,ack tcp sequence 0 counter drop
\t\tmeta mark 0x00000070 tcp flags & fin == fin tcp sport 80 ip saddr @service counter drop
\t\tmeta mark 0x00000070 tcp flags & rst == rst tcp sport 80 ip saddr @service counter drop
\t}
}
"""


def test_a_table_that_a_newer_nftables_left_is_replaced(service):
    lab, _ = service
    node = others(lab, holder(lab, FIRST))[0]
    node.kill(signal.SIGTERM)
    node.exec("nft", "delete", "table", "inet", "pxecluster")
    node.exec("/usr/bin/python3", ROOT / "tests/lab/failover/support/newer_table.py")
    node.start()
    lab.wait_serving()
    wait_for("our own table", lambda: node.exec("nft", "-s", "list", "table", "inet", "pxecluster", check=False).stdout == TABLE)


def test_addresses_that_are_no_service_addresses_any_more_are_gone_from_all(service):
    lab, _ = service
    set_service(lab, [])
    wait_for("all to be gone", lambda: not any(lab.holders(ip) for ip in ALL))
    wait_for("the tables to be gone", lambda: all(
        "pxecluster" not in node.exec("nft", "list", "tables").stdout for node in lab.nodes))
    set_service(lab, ALL)
    holder(lab, FIRST)
