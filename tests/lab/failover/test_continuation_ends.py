"""Every download ends: it completes, or its client is reset. No fault leaves a client waiting."""

import contextlib
import os
import signal
import socket
import time
import types

import continuation
import https_site
import pytest
import test_continuation
from continuation import (FILES, SERVICE, TCP_QUEUE_SEQ, TCP_REPAIR, TCP_REPAIR_QUEUE, TCP_SEND_QUEUE, Connection, Reader, counting, covered,
                          lost, outcomes, saved, slow_down, speed_up)
from fabric import rules
from loss import Loss
from test_continuation import ADDRESSES, behind_a_firewall, turned_off
from test_service import holder, others, set_service

from lab import PATIENCE, PREFIX, PREFIX6, wait_for

pytestmark = pytest.mark.full
RELEASE = pytest.mark.release
FIRST = FILES["first"]
WHOLE = ("first", 0, len(FIRST))
TCP_RECV_QUEUE, TCP_CLOSE = 1, 7
machine = test_continuation.machine


@pytest.fixture(scope="module")
def lab():
    with continuation.cluster() as made:
        https_site.enable(made)
        yield made


def of_each_kind(lab, client, addresses):
    """For each address: one download that can be continued, a pipelined one, and one by HTTPS."""
    readers = [Reader(client, parts, address=address, https=https)
               for address in addresses for parts, https in (([WHOLE], False), ([WHOLE] * 2, False), ([WHOLE], True))]
    wait_for("the downloads to begin", lambda: all(reader.advanced for reader in readers))
    saved(lab.nodes, readers)
    return readers


@contextlib.contextmanager
def dropping(client, *rules):
    chain = "".join(f"{rule} drop; " for rule in rules)
    client.run("nft", f"table inet lossy {{ chain in {{ type filter hook input priority 0; {chain}}}; }}")
    yield
    client.run("nft", "delete", "table", "inet", "lossy")


@pytest.mark.parametrize("family, death", [
    pytest.param(family, death, marks=() if (family, death) in (("ipv4", "term"), ("ipv6", "power")) else RELEASE)
    for family in ADDRESSES for death in ("kill", "power", "stop", "term")])
def test_downloads_behind_a_linux_firewall_end(lab, machine, family, death):
    address = ADDRESSES[family]
    with behind_a_firewall(lab, machine) as ns:
        slow_down(lab, machine.name)
        readers = of_each_kind(lab, types.SimpleNamespace(ns=ns), [address])
        old = covered(lab, 1, address)
        with lost(lab, old, death):
            holder(lab, address, other_than=old)
            speed_up(lab, machine.name)
            assert outcomes(readers) == ["whole", "reset", "reset"]


@pytest.mark.sanitized
@pytest.mark.parametrize("order", ["together", pytest.param("owner first", marks=RELEASE), pytest.param("owner last", marks=RELEASE)])
def test_the_last_node_to_stop_resets_its_clients(lab, machine, order):
    lab.limit_rate(machine.name, "2mbit", latency="2s")  # it loses nothing
    readers = of_each_kind(lab, machine, [SERVICE])
    old = covered(lab)
    running = sorted(lab.nodes, key=lambda node: (node is old) == (order == "owner last"))
    while running:
        node = running.pop(0)
        # The next owner reaches the clients only after the 2 s of the queue, and does not delay its own stop for that.
        hands_over = order != "together" and running and node in lab.holders(SERVICE)
        with counting(running, 1) if hands_over else contextlib.nullcontext():
            node.process.send_signal(signal.SIGTERM)
            assert order == "together" or node.process.wait(PATIENCE) == 0
    for node in lab.nodes:
        assert node.process.wait(PATIENCE) == 0
        node.process = None
    assert set(outcomes(readers)) == {"reset"}


def test_any_node_that_returns_from_a_blackout_resets_the_clients_of_all(lab, machine):
    slow_down(lab, machine.name)
    readers = of_each_kind(lab, machine, ADDRESSES.values())
    owners = [holder(lab, address) for address in ADDRESSES.values()]
    with dropping(machine, "meta l4proto tcp"):
        first, *rest = [Loss(lab, node, "power") for node in sorted(lab.nodes, key=lambda node: node in owners)]
    try:
        first.undo()
        wait_for("the node to serve alone", lambda: all(first.node in lab.holders(address) for address in ADDRESSES.values()))
        assert set(outcomes(readers)) == {"reset"}
    finally:
        for loss in rest:
            loss.undo()


def test_the_downloads_from_a_removed_address_are_reset(lab, machine):
    removed = [f"{PREFIX}.6", f"{PREFIX6}6"]
    set_service(lab, [*ADDRESSES.values(), *removed])
    for address in removed:
        holder(lab, address)
    slow_down(lab, machine.name)
    readers = [Reader(machine, [WHOLE] * count, address=address) for address in removed for count in (1, 2)]
    saved(lab.nodes, readers)
    with dropping(machine, "tcp flags & rst != 0 numgen inc mod 1000 < 4"):
        set_service(lab, list(ADDRESSES.values()))
        assert set(outcomes(readers)) == {"reset"}
    wait_for("the addresses to be gone", lambda: not any(map(lab.holders, removed)))


@pytest.mark.parametrize("outage_s", [5, pytest.param(20, marks=RELEASE)])
def test_downloads_resume_after_the_switch_has_forwarded_nothing(lab, machine, outage_s):
    """Each node releases its addresses meanwhile."""
    slow_down(lab, machine.name)
    readers = of_each_kind(lab, machine, [SERVICE])
    with rules(lab.sw, "bridge", "forward", "drop"):
        wait_for("the address to be released", lambda: not lab.holders(SERVICE))
        time.sleep(outage_s)
    speed_up(lab, machine.name)
    wait_for("TCP's next retransmissions", lambda: not any(reader.is_alive() for reader in readers))
    assert outcomes(readers) == ["whole"] * 3


def test_a_lost_reset_is_repeated(lab, machine):
    slow_down(lab, machine.name)
    reader = Reader(machine, [WHOLE] * 2)
    saved(lab.nodes, [reader])
    old = holder(lab, SERVICE)
    with dropping(machine, "tcp flags & rst != 0 numgen inc mod 1000 < 5"), lost(lab, old, "power"):
        holder(lab, SERVICE, other_than=old)
        assert outcomes([reader]) == ["reset"]


@RELEASE
def test_the_socket_of_a_dead_process_may_finish_but_not_keep_its_client_waiting(lab, machine):
    old = holder(lab, SERVICE)
    with turned_off(lab), Connection(machine, buffer=4096) as paused:
        paused.get("os/first", "Range: bytes=0-19999\r\n")
        slow_down(lab, machine.name)
        stuck = Reader(machine, [WHOLE], port=5000)
        saved(lab.nodes, [paused, stuck])
        with dropping(machine, "tcp dport 5000 tcp doff > 5"):  # only the daemon's own segments arrive
            for node in lab.nodes:
                node.kill()
            old.start()
            try:
                holder(lab, SERVICE)
                assert outcomes([stuck]) == ["reset"]
                assert paused.receives(FIRST[:20000])
            finally:
                for node in others(lab, old):
                    node.start()


@pytest.mark.parametrize("family", ["ipv4", pytest.param("ipv6", marks=RELEASE)])
def test_a_request_that_only_the_kernel_of_a_stalled_node_has_seen_is_reset(lab, machine, family):
    address = ADDRESSES[family]
    old = holder(lab, address)
    with lost(lab, old, "stop"):
        os.waitid(os.P_PID, old.process.pid, os.WSTOPPED | os.WNOWAIT)  # until then, an HTTP thread can still accept
        reader = Reader(machine, [WHOLE], address=address)
        holder(lab, address, other_than=old)
        outcomes([reader])  # on a slow host, the request may reach the next owner


# ---- a firewall that passes only probes with the right numbers

PROBE = "tcp doff 5 tcp flags & rst == 0"  # all other segments have timestamps


def numbers_of(connection):
    """The next byte that the client expects, and the next that it will send."""
    def get(queue):
        connection.socket.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR_QUEUE, queue)
        return connection.socket.getsockopt(socket.IPPROTO_TCP, TCP_QUEUE_SEQ) % 2**32
    connection.socket.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
    numbers = get(TCP_RECV_QUEUE), get(TCP_SEND_QUEUE)
    connection.socket.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, -1)  # sends no window probe
    return numbers


@contextlib.contextmanager
def moving_behind_a_strict_firewall(lab, client, connection, fault, window):
    """The client advances by hundreds of windows just before the fault, and is silent afterwards."""
    with contextlib.ExitStack() as stack:
        stack.enter_context(dropping(client, PROBE))
        old = holder(lab, SERVICE)
        assert connection.receives(FIRST[:16 << 20])
        wait_for("the window to close", lambda: "persist" in old.exec("ss", "-Htno", "dport", str(connection.socket.getsockname()[1])).stdout)
        stack.enter_context(lost(lab, old, fault))
        if fault == "term":
            old.process.send_signal(signal.SIGINT)  # it stops at once, before the next renewal of the record
        holder(lab, SERVICE, other_than=old)
        position, sent = numbers_of(connection)
        client.run("nft", f"insert rule inet lossy in tcp flags == ack tcp ackseq {{ {max(sent - 4096, 0)}-{sent} }} "
                          f"tcp sequence {max(position - window, 0)}-{position} accept")
        yield


def is_reset(connection):
    return connection.socket.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] == TCP_CLOSE


@pytest.mark.parametrize("fault, window", [("power", 1 << 17), ("term", 1)], ids=["sweep", "exact"])
def test_the_client_is_found_behind_a_strict_firewall(lab, machine, fault, window):
    with Connection(machine, buffer=1 << 16) as connection:
        connection.get("os/first")
        heirs = others(lab, covered(lab))
        with contextlib.ExitStack() as stack:
            with counting(heirs, 1):
                stack.enter_context(moving_behind_a_strict_firewall(lab, machine, connection, fault, window))
            assert connection.receives(FIRST[16 << 20:])


def test_a_reset_passes_a_strict_firewall(lab, machine):
    with turned_off(lab), Connection(machine, buffer=1 << 16) as connection:
        connection.get("os/first")
        saved(lab.nodes, [connection])
        with moving_behind_a_strict_firewall(lab, machine, connection, "power", 1 << 17):
            wait_for("the reset", lambda: is_reset(connection))


@pytest.mark.parametrize("family", ["ipv4", pytest.param("ipv6", marks=RELEASE)])
def test_a_node_that_was_cut_off_resets_no_client_of_the_owner(lab, machine, family):
    address = ADDRESSES[family]
    slow_down(lab, machine.name)
    readers = [Reader(machine, [WHOLE] * 2, address=address) for _ in range(3)]
    saved(lab.nodes, readers)
    owner = holder(lab, address)
    cut_off = next(node for node in others(lab, owner) if node is not lab.leader())
    lab.partition([cut_off], [*others(lab, cut_off), *lab.hosts])
    wait_for("its kernel to be muted", lambda: f"saddr {address} tcp flags" in cut_off.exec("nft", "list", "ruleset").stdout)
    # The client's segments arrive there before that node hears the owner.
    mac = cut_off.exec("cat", "/sys/class/net/eth0/address").stdout.strip()
    machine.run("ip", "neigh", "replace", address, "lladdr", mac, "dev", "eth0")
    lab.heal()
    wait_for("one owner", lambda: lab.holders(address) == [owner])
    machine.run("ip", "neigh", "del", address, "dev", "eth0")
    speed_up(lab, machine.name)
    assert set(outcomes(readers)) == {"whole"}


@pytest.mark.parametrize("losses, absent_s", [(2, 3), pytest.param(1, 35, marks=RELEASE)], ids=["muted", "after the search"])
def test_a_client_that_was_unreachable_is_reset_when_it_returns(lab, machine, losses, absent_s):
    slow_down(lab, machine.name)
    back, gone = (Reader(machine, [WHOLE] * 2, port=port) for port in (5000, 5001))
    saved(lab.nodes, [back, gone])
    old = holder(lab, SERVICE)
    with contextlib.ExitStack() as stack:
        with dropping(machine, "meta l4proto tcp"):
            for node in [*others(lab, old), old][-losses:]:
                stack.enter_context(lost(lab, node, "power"))
            holder(lab, SERVICE, other_than=old)
            machine.run("ip", "rule", "add", "sport", "5001", "blackhole")
            time.sleep(absent_s)
        assert outcomes([back]) == ["reset"]


def test_an_abandoned_takeover_is_counted_and_shown_in_the_history(lab, machine):
    node = lab.nodes[0]
    node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "second")
    node.pxectl("host", "add", "silent", "--mac", machine.mac, "--profile", "os")
    machine.forget_address()
    assert machine.udhcpc()
    machine.run("curl", "-sSf", "--noproxy", "*", f"http://{SERVICE}/boot/{machine.mac}.ipxe")
    assert outcomes([Reader(machine, [("second", 0, 10)])]) == ["whole"]
    assert machine.udhcpc()  # as an initrd does before it downloads its system
    wait_for("the system", lambda: node.json("boot", "history", "silent")["boots"][0]["state"] == "BOOT_UP")
    with Connection(machine) as connection, contextlib.ExitStack() as stack:
        connection.get("os/first")
        old = covered(lab)
        with dropping(machine, "meta l4proto tcp"), counting(others(lab, old), 1, "http_not_adopted"):
            stack.enter_context(lost(lab, old, "power"))
        new = holder(lab, SERVICE, other_than=old)
        wait_for("the step", lambda: any(step["kind"] == "EVENT_HTTP_FAILED" and "not taken over: the client did not reply" in step["text"]
                                         for step in new.json("boot", "history", "silent")["boots"][0]["steps"]))
        wait_for("the reset of the client that is back", lambda: is_reset(connection))
