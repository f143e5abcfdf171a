"""The next owner of a service address continues its HTTP downloads, or resets them. It never sends a wrong byte."""

import contextlib
import hashlib
import os
import resource
import socket

import continuation
import https_site
import ipv6
import pytest
from conftest import BUILD
from continuation import (FILES, PROGRAMS, SERVICE, Connection, Program, counting, covered, drained, lost, moved, new_machine, slow_down, speed_up,
                          unnoticed_by_the_heir)
from loss import Outage
from test_service import holder, others, tell

from lab import PATIENCE, run, wait_for

FULL, RELEASE = pytest.mark.full, pytest.mark.release
FIRST, SECOND = FILES["first"], FILES["second"]
CURL_RESET = 56
ADDRESSES = {"ipv4": SERVICE, "ipv6": ipv6.SERVICE}


@pytest.fixture(scope="module")
def lab():
    with continuation.cluster() as made:
        yield made


@pytest.fixture
def machine(healthy):
    for address in ADDRESSES.values():
        holder(healthy, address)
    wait_for("earlier downloads to end", lambda: not any(node.counters()["http_covered_active"] for node in healthy.nodes))
    return new_machine(healthy)


def marks_of(family, death):
    if (family, death) == ("ipv4", "kill"):
        return [pytest.mark.promise("P5"), pytest.mark.sanitized]
    return [FULL, pytest.mark.sanitized] if (family, death) in (("ipv4", "term"), ("ipv6", "stop")) else RELEASE


@pytest.mark.parametrize("family, death", [pytest.param(family, death, marks=marks_of(family, death))
                                           for family in ADDRESSES for death in ("kill", "power", "stop", "cut", "term", "drain")])
def test_clients_that_never_retry_get_the_whole_file(lab, machine, family, death):
    slow_down(lab, machine.name)
    programs = [Program(lab, machine.ns, name, ADDRESSES[family]) for name in PROGRAMS]
    ranged = Program(lab, machine.ns, "curl", ADDRESSES[family], "-r", "1234567-23456788")
    with moved(lab, death, 4, ADDRESSES[family]):
        speed_up(lab, machine.name)
        for program in programs:
            program.check()
        ranged.check(slice(1234567, 23456789))


@FULL
@pytest.mark.parametrize("options", ["", "sack timestamps window_scaling"], ids=["modern", "plain"])
def test_a_client_that_holds_later_segments_is_caught_up_with(lab, machine, options):
    for option in options.split():
        machine.run("sysctl", "-qw", f"net.ipv4.tcp_{option}=0")
    slow_down(lab, machine.name)
    program = Program(lab, machine.ns, "curl")
    old = covered(lab)
    # One part of the sequence space never gets through, so a gap remains until the owner is lost.
    machine.run("nft", "table inet gap { chain in { type filter hook input priority 0; tcp sport 80 @th,32,32 & 0x3e000 == 0 counter drop; }; }")
    wait_for("the gap", lambda: "packets 0" not in machine.run("nft", "list", "ruleset").stdout)
    with lost(lab, old, "power"):
        machine.run("nft", "delete", "table", "inet", "gap")
        speed_up(lab, machine.name)
        program.check()


def tracking(hook):
    return f"table inet tracking {{ chain c {{ type filter hook {hook} priority 0; meta l4proto tcp ct state invalid drop; }}; }}"


@contextlib.contextmanager
def behind_a_firewall(lab, router):
    """Yields the namespace of a machine behind this router. The router and the nodes track connections."""
    ns = f"{router.ns}far"
    gateway = run("ip", "-n", router.ns, "-4", "-br", "addr", "show", "eth0").stdout.split()[2].split("/")[0]
    run("ip", "netns", "add", ns)
    run("ip", "-n", router.ns, "link", "add", "far", "type", "veth", "peer", "name", "far", "netns", ns)
    for number, each in enumerate((router.ns, ns), 1):
        run("ip", "-n", each, "-b", "-",
            input=f"link set far up\naddr add 10.78.0.{number}/24 dev far\naddr add 2001:db8:78::{number}/64 dev far nodad\n")
    run("ip", "-n", ns, "route", "add", "default", "via", "10.78.0.1")
    run("ip", "-n", ns, "route", "add", "default", "via", "2001:db8:78::1")
    router.run("sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1")
    router.run("nft", tracking("forward"))
    for node in lab.nodes:
        node.exec("ip", "route", "replace", "10.78.0.0/24", "via", gateway)
        node.exec("ip", "route", "replace", "2001:db8:78::/64", "via", ipv6.derived(router.mac))
        node.exec("nft", tracking("input"))
    yield ns
    for node in lab.nodes:
        node.exec("nft", "delete", "table", "inet", "tracking")


@pytest.mark.parametrize("family, death", [pytest.param("ipv4", "kill", marks=FULL), pytest.param("ipv6", "kill", marks=RELEASE),
                                           pytest.param("ipv4", "stop", marks=RELEASE)])
def test_a_download_moves_away_and_back_through_stateful_firewalls(lab, machine, family, death):
    address = ADDRESSES[family]
    with behind_a_firewall(lab, machine) as ns, drained(others(lab, holder(lab, address))[0]):
        slow_down(lab, machine.name)
        program = Program(lab, ns, "busybox", address)
        with moved(lab, death, address=address) as first:
            size = program.file.stat().st_size
            wait_for("progress that the first node misses", lambda: program.file.stat().st_size > size + (1 << 20))
        wait_for("the first node to serve", lambda: any(row["name"] == first.name and row["state"] == "ok" for row in lab.leader().status()["nodes"]))
        with counting([first], 1), moved(lab, "kill", address=address):
            speed_up(lab, machine.name)
            program.check()


@FULL
def test_a_daemon_that_restarts_at_once_continues_its_own_download(lab, machine):
    old = holder(lab, SERVICE)
    with drained(*others(lab, old)), Connection(machine) as connection:
        connection.get("os/first")
        covered(lab).kill()
        old.start()
        assert connection.receives(FIRST)


@FULL
def test_a_replaced_image_and_further_requests_keep_their_own_bytes(lab, machine):
    continuation.push(lab, "changing", {"file": FIRST[1:]})
    with Connection(machine) as connection:
        connection.get("os/second")
        assert connection.receives(SECOND)
        connection.get("changing/file")
        continuation.push(lab, "changing", {"file": SECOND[1:]})
        with moved(lab, "power"):
            assert connection.receives(FIRST[1:])
            connection.get("changing/file")
            assert connection.receives(SECOND[1:])


@FULL
def test_the_last_bytes_and_half_closed_connections_are_continued(lab, machine):
    with Connection(machine, buffer=4096) as ending, Connection(machine) as half_closed:
        ending.get("os/first", "Range: bytes=0-999999\r\nConnection: close\r\n")
        assert ending.receives(FIRST[:980000])
        half_closed.get("os/second", "Connection: close\r\n")
        half_closed.socket.shutdown(socket.SHUT_WR)
        with moved(lab, "power", 2):
            assert ending.receives(FIRST[980000:1000000]) and ending.socket.recv(1) == b""
            assert half_closed.receives(SECOND) and half_closed.socket.recv(1) == b""


@RELEASE
@pytest.mark.parametrize("copies", [1, 0])
def test_an_heir_without_the_file_fetches_it_or_resets(lab, machine, copies):
    content = os.urandom(8 << 20)
    continuation.push(lab, "rare", {"file": content})
    heir, third = others(lab, holder(lab, SERVICE))
    with drained(third), Connection(machine) as connection:
        connection.get("rare/file")
        for node in (heir, third)[:2 - copies]:
            next((node.dir / "data").rglob(hashlib.sha256(content).hexdigest())).unlink()
        with moved(lab, "kill"):
            assert connection.receives(content) == bool(copies)
    lab.leader().pxectl("image", "remove", "rare", "--yes")


@FULL
def test_the_history_shows_the_takeover(lab, machine):
    node = lab.nodes[0]
    node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "second")
    node.pxectl("host", "add", "seen", "--mac", machine.mac, "--profile", "os")
    machine.forget_address()
    assert machine.udhcpc()
    machine.run("curl", "-sSf", "--noproxy", "*", f"http://{SERVICE}/boot/{machine.mac}.ipxe")
    with Connection(machine) as connection:
        connection.get("os/second", "Range: bytes=0-9\r\n")
        assert connection.receives(SECOND[:10])
    assert machine.udhcpc()  # as an initrd does before it downloads its system
    wait_for("the system", lambda: node.json("boot", "history", "seen")["boots"][0]["state"] == "BOOT_UP")
    with Connection(machine) as connection:
        connection.get("os/first")
        with moved(lab, "kill") as old:
            new = holder(lab, SERVICE, other_than=old)
            assert connection.receives(FIRST)
            wait_for("the step", lambda: any((step["kind"], step["node"]) == ("EVENT_HTTP_DONE", new.name) and "taken over at byte" in step["text"]
                                             for step in new.json("boot", "history", "seen")["boots"][0]["steps"]))


# ---- downloads that must be reset

@FULL
@pytest.mark.promise("P7")
@pytest.mark.parametrize("reuses", ["port", "connection"])
def test_an_outdated_record_does_not_continue_another_download(lab, machine, reuses):
    with contextlib.ExitStack() as stack:
        connection = stack.enter_context(Connection(machine, port=5000))
        connection.get("os/first")
        with unnoticed_by_the_heir(lab):
            if reuses == "port":
                connection.socket.close()
                connection = stack.enter_context(Connection(machine, port=5000))
            else:
                assert connection.receives(FIRST)
            connection.get("os/second")
        assert not connection.receives(SECOND)


def repeating(machine):
    return Connection(machine, port=5000, buffer=4096, sequence=1000)


@FULL
def test_a_client_that_repeats_its_port_and_sequence_number_is_served(lab, machine):
    for _ in range(3):
        with repeating(machine) as connection:
            connection.get("os/first")
            covered(lab)
            assert connection.receives(FIRST[:100000])


@FULL
@pytest.mark.promise("P7")
def test_no_response_begins_while_an_outdated_record_could_match_it(lab, machine):
    with repeating(machine) as first:
        first.get("os/first", "Range: bytes=0-19999999\r\n")
        with unnoticed_by_the_heir(lab):
            first.socket.close()
            with Connection(machine, port=5000) as between:
                between.get("os/second")
            with repeating(machine) as second, pytest.raises(ConnectionResetError):
                second.get("os/first", "Range: bytes=100-399999\r\n")  # equally long, and too small for a record


@FULL
@pytest.mark.promise("P7")
def test_only_timestamps_vouch_for_a_connection_while_a_third_node_is_silent(lab, machine):
    """That node could have had the address, and have accepted a connection with the same port and sequence number."""
    firmware = new_machine(lab)
    firmware.run("sysctl", "-qw", "net.ipv4.tcp_timestamps=0")
    with Connection(machine) as certain, repeating(firmware) as doubtful:
        certain.get("os/first")
        doubtful.get("os/first")
        old = covered(lab, 2)
        with lost(lab, others(lab, old)[0], "kill"):
            covered(lab, 1)
            wait_for("a reason for a drain to wait", lambda: old.counters()["http_fragile_active"] == 1)
            with lost(lab, old, "power"):
                assert not doubtful.receives(FIRST)
                assert certain.receives(FIRST)


@FULL
def test_clients_are_reset_after_all_daemons_have_crashed(lab, machine):
    slow_down(lab, machine.name)
    programs = [Program(lab, machine.ns, "curl", address) for address in ADDRESSES.values()]
    wait_for("both to be covered", lambda: sum(node.counters()["http_covered_active"] for node in lab.nodes) == 2)
    Outage(lab, 0)
    speed_up(lab, machine.name)
    assert [program.process.wait(timeout=PATIENCE) for program in programs] == [CURL_RESET] * 2


@RELEASE
def test_a_pipelined_request_is_reset(lab, machine):
    with Connection(machine) as connection:
        connection.get("os/first")
        old = covered(lab)
        connection.send("os/second")
        with lost(lab, old, "power"):
            assert not connection.receives(FIRST)


@contextlib.contextmanager
def turned_off(lab):
    lab.nodes[0].pxectl("cluster", "set", "http-takeover=no")
    yield
    lab.leader().pxectl("cluster", "set", "http-takeover=default")


@contextlib.contextmanager
def refused_by_the_heirs(lab):
    def restart(environment):
        for node in heirs:
            node.kill()
            node.environment = environment
            node.start()
            lab.wait_equal()
    heirs = others(lab, holder(lab, SERVICE))
    restart({"LD_PRELOAD": os.path.join(BUILD, "tests", "no_repair.so")})
    yield
    restart({})


@contextlib.contextmanager
def by_https(lab):
    https_site.enable(lab)
    yield
    lab.leader().pxectl("cluster", "set", "https=off")


@pytest.mark.parametrize("obstacle", [pytest.param(turned_off, marks=FULL), pytest.param(refused_by_the_heirs, marks=RELEASE)])
def test_a_download_that_cannot_be_continued_is_reset(lab, machine, obstacle):
    with obstacle(lab), Connection(machine) as connection:
        connection.get("os/first")
        old = holder(lab, SERVICE)
        wait_for("the download to count", lambda: old.counters()["http_fragile_active"])
        with lost(lab, old, "power"):
            assert not connection.receives(FIRST)


@pytest.mark.parametrize("obstacle", [pytest.param(by_https, marks=FULL), pytest.param(turned_off, marks=RELEASE),
                                      pytest.param(refused_by_the_heirs, marks=RELEASE)])
def test_a_drain_waits_for_a_download_that_cannot_be_continued(lab, machine, obstacle):
    longer_than_other_downloads_get = "15s"
    with obstacle(lab):
        slow_down(lab, machine.name)
        program = Program(lab, machine.ns, "curl", SERVICE, "-k", scheme="https" if obstacle is by_https else "http")
        old = holder(lab, SERVICE)
        assert old.pxectl("--timeout", longer_than_other_downloads_get, "node", "drain", old.name, check=False).returncode == 1
        speed_up(lab, machine.name)
        with drained(old):
            program.check()


# ---- sizes

@RELEASE
def test_a_thousand_downloads_move_at_once(lab, machine, capsys):
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    machines = [machine, new_machine(lab)]  # one address may have 512 connections
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(Connection(machines[number % 2], buffer=1 << 14)) for number in range(1000)]
        for number, connection in enumerate(connections):
            connection.get("os/first", f"Range: bytes={number}-999999\r\n")
        old = covered(lab, 1000)
        with counting(others(lab, old), 1000), lost(lab, old, "power"):
            term = lab.leader().status()["term"]  # the address moves only after any election that the loss requires
            new = holder(lab, SERVICE, other_than=old)
            assert all(connection.receives(FIRST[number:1000000]) for number, connection in enumerate(connections))
            tell(capsys, f"peak memory {new.memory_bytes('VmHWM') >> 20} MiB, longest iteration {new.counters()['loop_longest_turn_ms']} ms")
            assert new.memory_bytes("VmHWM") < 256e6 and new.status()["term"] == term


def mebibyte(number):
    return number.to_bytes(8, "big") + bytes((1 << 20) - 8)


@RELEASE
def test_a_file_above_4_gib_is_continued_only_from_a_certain_position(lab, machine, tmp_path):
    def receives(first, end):
        return all(connection.receives(mebibyte(number)) for number in range(first, end))
    with (tmp_path / "file").open("wb") as file:
        file.truncate(4200 << 20)
        for number in range(4200):
            os.pwrite(file.fileno(), mebibyte(number)[:8], number << 20)
    lab.nodes[0].pxectl("image", "push", "huge", tmp_path, timeout=1800)
    with Connection(machine, buffer=1 << 20) as connection:
        connection.get("huge/file")
        with moved(lab, "power"):
            assert receives(0, 4150)
        lab.wait_equal()
        assert receives(4150, 4160)
        with moved(lab, "kill"):
            assert receives(4160, 4200)
    lab.wait_equal()
    with Connection(machine, buffer=1 << 20) as connection:
        connection.get("huge/file")
        with unnoticed_by_the_heir(lab):
            assert receives(0, 4100)  # the sequence numbers now fit the heir's record again
        assert not receives(4100, 4200)
