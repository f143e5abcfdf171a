"""What a managed switch sees on the nodes' ports. deploy/docs/switches.md promises these figures."""

import bisect
import collections
import contextlib
import itertools
import os
import select
import signal
import socket
import struct
import time

import continuation
import pytest
import serving
from conftest import finish, make_lab
from continuation import FILES, Reader, lost, outcomes, saved, slow_down, speed_up
from fabric import ALL_FRAMES, ARP, in_background, packed, rules
from matrix.leases import open_socket
from test_service import holder, set_service, spread, tell

from lab import PREFIX, remove, wait_for

pytestmark = pytest.mark.full

SERVICE = [f"{PREFIX}.{5 + i}" for i in range(3)]
IDLE_ARP, PEAK_ARP = 3, 12
SO_TIMESTAMP, SO_RCVBUFFORCE, SOL_PACKET, PACKET_IGNORE_OUTGOING = 29, 33, 263, 23
TAP_OPTIONS = (socket.SOL_SOCKET, SO_TIMESTAMP, 1), (socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20), (SOL_PACKET, PACKET_IGNORE_OUTGOING, 1)
Frame = collections.namedtuple("Frame", "time node data")


@contextlib.contextmanager
def recording(lab):
    """Yields the list of the frames that the nodes send. It is complete and sorted after the block."""
    frames, taps = [], {}

    def read(wait_s=0.1):
        while ready := select.select(list(taps), [], [], wait_s)[0]:
            for tap in ready:
                with contextlib.suppress(OSError):  # its port went down
                    data, extra, _, _ = tap.recvmsg(400, 64)
                    seconds, micros = struct.unpack("ll", extra[0][2])
                    frames.append(Frame(seconds + micros / 1e6, taps[tap], data))
            wait_s = 0

    with contextlib.ExitStack() as stack:
        for node in lab.nodes:
            tap = stack.enter_context(open_socket(lab.switch, socket.AF_PACKET, socket.SOCK_RAW, 0, interface=node.port)[0])
            for option in TAP_OPTIONS:
                tap.setsockopt(*option)
            tap.bind((node.port, socket.ntohs(ALL_FRAMES)))
            taps[tap] = node.name
        with in_background(read):
            yield frames
        read(0)
    frames.sort()


def arp(frames):
    return [frame for frame in frames if frame.data[12:14] == ARP]


def busiest_second(frames):
    times = [frame.time for frame in frames]
    return max((frames[first:bisect.bisect_left(times, began + 1)] for first, began in enumerate(times)), key=len, default=[])


def describe(frames):
    return "\n".join(f"{frame.time % 100:.3f} op {frame.data[21]} {socket.inet_ntoa(frame.data[28:32])} > {socket.inet_ntoa(frame.data[38:42])}"
                     for frame in frames)


@contextlib.contextmanager
def servers(count):
    name = f"pxw{os.getpid()}"
    try:
        lab = make_lab(name, count)
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


def form(lab):
    lab.form()
    lab.nodes[0].pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
    lab.nodes[0].pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
    set_service(lab, SERVICE[:len(lab.nodes)])
    spread(lab, SERVICE[:len(lab.nodes)])
    lab.wait_healthy()


def mac_of(node):
    return node.exec("cat", "/sys/class/net/eth0/address").stdout.strip()


def wait_owned(lab, nodes):
    wait_for("an owner for each address", lambda: all(len(found := lab.holders(ip)) == 1 and found[0] in nodes for ip in SERVICE))
    time.sleep(3)  # the announcements


def test_a_node_sends_few_arp_packets_from_one_mac_address(capsys):
    with servers(3) as lab, recording(lab) as frames:
        first, second, last = lab.nodes
        form(lab)
        wait_owned(lab, lab.nodes)
        idle = time.time()
        time.sleep(10)
        first.pxectl("doctor", check=False)
        first.kill(signal.SIGTERM)
        first.start()
        lab.wait_healthy()
        with lost(lab, first, "power"):
            wait_owned(lab, [second, last])
            with lost(lab, second, "power"):
                wait_owned(lab, [last])
                last.kill()
                last.start()
                wait_owned(lab, [last])
        lab.wait_healthy()
        with rules(lab.sw, "bridge", "forward", "tcp dport 7440 drop"):
            time.sleep(6)
        lab.wait_healthy()
    for node in lab.nodes:
        sent = [frame for frame in frames if frame.node == node.name]
        quiet, peak = [frame for frame in arp(sent) if idle <= frame.time < idle + 10], busiest_second(arp(sent))
        tell(capsys, f"{node.name}: {len(quiet) / 10} ARP packets a second when idle, and at most {len(peak)}")
        assert len({frame.data[6:12] for frame in sent}) == 1
        assert 0 < len(quiet) <= 10 * IDLE_ARP, describe(quiet)
        assert len(peak) <= PEAK_ARP, describe(peak)
        assert sum(idle <= frame.time < idle + 10 and frame.data[:6] == b"\xff" * 6 for frame in sent) <= 3


@pytest.mark.parametrize("count", [2, pytest.param(3, marks=pytest.mark.release)])
def test_a_node_whose_port_was_blocked_does_not_draw_its_address_back(count):
    with servers(count) as lab:
        form(lab)
        ip = SERVICE[0]
        old = holder(lab, ip)
        with rules(lab.sw, "bridge", "forward", f"iifname {old.port} drop", f"oifname {old.port} drop"):
            wait_for("another node alone to have it", lambda: len(found := lab.holders(ip)) == 1 and old not in found)
            new = holder(lab, ip)
        with recording(lab) as frames:
            lab.wait_healthy()
            time.sleep(3)  # it may move back after ten seconds
        claims = [frame.node for frame in arp(frames) if frame.data[28:32] == packed(ip) and frame.time < frames[0].time + 5]
        assert set(claims) <= {new.name}


def test_the_survivor_of_a_silent_segment_serves_the_next_machine():
    with servers(2) as lab:
        form(lab)
        dead, last = lab.nodes
        with rules(lab.sw, "bridge", "forward", "iifname gw drop"), lost(lab, dead, "power"):
            last.wait_logged("receives nothing on the interface")
            machine = continuation.new_machine(lab)
            for ip in SERVICE[:2]:
                machine.run("curl", "-sS", "--retry", "5", "--retry-all-errors", f"http://{ip}/")
            last.mark_log()
            machine.run("ip", "link", "set", "eth0", "down")
            time.sleep(5)
            assert all(lab.holders(ip) == [last] for ip in SERVICE[:2]) and "released" not in last.logged()


def test_the_survivor_keeps_its_address_while_it_hears_only_a_download():
    with servers(2) as lab:
        form(lab)
        dead, last = lab.nodes
        ip = next(ip for ip in SERVICE[:2] if holder(lab, ip) is last)
        continuation.push(lab, "big", {"file": bytes(3 << 20)})
        machine = continuation.new_machine(lab)
        machine.run("ip", "neigh", "add", ip, "dev", "eth0", "lladdr", mac_of(last))
        last.exec("ip", "neigh", "add", f"{PREFIX}.201", "dev", "eth0", "lladdr", machine.mac)
        slow_down(lab, machine.name)
        last.mark_log()
        with rules(lab.sw, "bridge", "forward", "iifname gw drop", f"iifname {machine.name} ether type != ip drop"), lost(lab, dead, "power"):
            machine.run("curl", "-fsS", "--max-time", "60", "-o", "/dev/null", f"http://{ip}/big/file")
            last.wait_logged("is isolated")
            assert "released" not in last.logged()


def test_nodes_probe_each_other_after_they_have_taken_their_addresses(capsys):
    with servers(3) as lab:
        form(lab)
        wait_owned(lab, lab.nodes)
        for node, other in itertools.permutations(lab.nodes, 2):  # the kernels send no requests of their own
            node.exec("ip", "neigh", "replace", other.ip, "dev", "eth0", "lladdr", mac_of(other))
        with recording(lab) as frames:
            with rules(lab.sw, "bridge", "forward", "drop"):
                wait_for("the addresses to be released", lambda: not any(lab.holders(ip) for ip in SERVICE))
                time.sleep(2)
            wait_owned(lab, lab.nodes)
    for node in lab.nodes:
        sent = [frame for frame in arp(frames) if frame.node == node.name]
        tell(capsys, f"{node.name}: at most {len(busiest_second(sent))} ARP packets a second")
        for taken in [frame.time for frame in sent if frame.data[28:32] == frame.data[38:42]][:1]:
            requests = [frame for frame in sent if 0 < frame.time - taken < 0.4 and frame.data[21] == 1]
            assert not {frame.data[38:42] for frame in requests} & {packed(other.ip) for other in lab.nodes}, describe(sent)


def test_an_address_that_a_node_still_has_is_not_called_in_use():
    with servers(2) as lab:
        form(lab)
        first, second = lab.nodes
        second.exec("ip", "address", "add", f"{SERVICE[2]}/32", "dev", "eth0")  # as just after its removal
        assert "is in use by" not in first.pxectl("cluster", "set", "service=" + ",".join(SERVICE)).stderr


def test_a_returning_node_does_not_sweep_downloads_that_have_ended():
    with continuation.cluster() as lab:
        machine = continuation.new_machine(lab)
        slow_down(lab, machine.name)
        reader = Reader(machine, [("first", 0, len(FILES["first"]))])
        saved(lab.nodes, [reader])
        old = continuation.covered(lab)
        with contextlib.ExitStack() as stack:
            with lost(lab, old, "power"):
                holder(lab, continuation.SERVICE, other_than=old)
                speed_up(lab, machine.name)
                assert outcomes([reader]) == ["whole"]
                time.sleep(40)  # the owner forgets the connection
                stack.enter_context(rules(machine.run, "inet", "input", "meta l4proto tcp drop"))
                frames = stack.enter_context(recording(lab))
            lab.wait_healthy()
            time.sleep(5)
        probes = [frame for frame in frames if frame.data[23] == socket.IPPROTO_TCP and frame.data[34:38] == reader.ports]
        assert probes and len(busiest_second(probes)) <= 20


def test_the_test_discover_has_the_mac_address_of_its_frame():
    with servers(1) as lab, recording(lab) as frames:
        lab.form()
    discovers = [frame.data for frame in frames if frame.data[34:38] == struct.pack("!HH", 68, 67)]
    assert discovers and all(data[70:76] == data[6:12] and not data[6] & 2 for data in discovers)


def test_failover_says_when_a_grub_tree_lacks_virtual_mac_addresses():
    with servers(3) as lab:
        form(lab)
        node = lab.nodes[0]

        def wait_failover(code, text=""):
            wait_for(f"{code} {text}", lambda: (found := node.status()["failover"])["code"] == code and text in str(found))
        for name, loader in ("pxelinux", "bios=pxelinux.0"), ("grub", "uefi-x64=grubx64.efi"):
            wait_failover("failover_full")
            node.pxectl("image", "push", name, serving.make_tree(lab.dir / name, {loader.split("=")[1]: b"loader"}))
            node.pxectl("profile", "add", name, "--image", name, "--loader", loader)
        wait_failover("failover_none", "service-mac=yes")
        mac = node.exec("cat", "/sys/class/net/eth0/address").stdout.strip()
        with rules(lab.sw, "bridge", "prerouting", f"iifname {node.port} ether saddr != {mac} drop"):
            assert "port security must be off" in node.pxectl("cluster", "set", "service-mac=yes").stderr
            wait_failover("failover_none", f"not in effect on {node.name}")
        wait_failover("failover_full")
