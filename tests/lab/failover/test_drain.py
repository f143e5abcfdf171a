"""Orderly ends: a node that drains or is stopped gives away what it has, and nobody's file is cut by that."""

import hashlib
import json
import os
import re
import signal
import subprocess
import time

import pytest
import test_service
from test_service import ALL, FIRST, holder, log_of, others, set_service, tell

from lab import PATIENCE, PREFIX, run, wait_for

pytestmark = pytest.mark.sanitized

LOOP = r"""
# Fetches a file again and again through a service address as a script of ours does: with retries. Tells what was lost.
import hashlib, json, os, subprocess, sys, time
url, sha, stop = sys.argv[1:4]
told = {"whole": 0, "lost": [], "retried": 0, "longest_s": 0}
while not os.path.exists(stop):
    began = time.monotonic()
    into = stop + ".file"  # curl empties it before it tries again
    done = subprocess.run(["curl", "--no-progress-meter", "--connect-timeout", "1", "--speed-time", "2", "--speed-limit", "1", "--retry", "20",
                           "--retry-all-errors", "--retry-delay", "1", "--retry-max-time", "30", "-o", into, url], capture_output=True)
    if done.returncode == 0 and hashlib.sha256(open(into, "rb").read()).hexdigest() == sha:
        told["whole"] += 1
        open(stop + ".whole", "w").close()
    else:
        told["lost"].append(f"exit code {done.returncode}: " + done.stderr.decode()[-300:])
    told["retried"] += b"Will retry" in done.stderr
    told["longest_s"] = max(told["longest_s"], time.monotonic() - began)
print(json.dumps(told))
"""


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    """Three service addresses, one on each node; an image of two files."""
    directory = tmp_path_factory.mktemp("slow")
    (directory / "large").write_bytes(os.urandom(3 << 20))
    (directory / "small").write_bytes(os.urandom(300 << 10))
    (directory / "long").write_bytes(os.urandom(14 << 20))
    lab.nodes[0].pxectl("image", "push", "slow", directory, timeout=120)
    set_service(lab, ALL)
    lab.digests = {name: hashlib.sha256((directory / name).read_bytes()).hexdigest() for name in ("large", "small", "long")}
    yield lab
    set_service(lab, [])


@pytest.fixture
def spread(site, healthy):
    """Each node holds one address."""
    test_service.spread(site, ALL)
    yield site
    for node in site.nodes:
        if not node.alive():
            node.start()
    site.leader()
    for node in site.nodes:
        site.nodes[0].pxectl("node", "undrain", node.name)


@pytest.fixture
def machine(site, request):
    """A machine with an address of the segment, behind a line of 8 Mbit/s if it is asked for."""
    number = next(site.numbers)
    client = site.client(f"c{number}", f"52:54:00:79:03:{number:02x}")
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.{200 + number % 50}/24", "dev", "eth0")
    if getattr(request, "param", None) == "slow":
        site.limit_rate(client.name, "8mbit")
    return client


def fetch(client, url, name):
    """A client that goes on by itself; (process, file)."""
    into = client.dir / name
    return subprocess.Popen(client.isolated("curl", "-sS", "--tftp-blksize", "1428", "-o", into, url), stdin=subprocess.DEVNULL,
                            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True), into


def is_whole(site, process, into, name):
    error = process.communicate(timeout=PATIENCE)[1]
    assert process.returncode == 0, error
    assert hashlib.sha256(into.read_bytes()).hexdigest() == site.digests[name]


def pxectl(node, *args):
    return subprocess.Popen(["ip", "netns", "exec", node.ns, str(node.lab.bin / "ctl" / "pxectl"), "--dir", str(node.conf), *args],
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)


def running(node, name, at_least=1):
    wait_for(f"{name} on {node.name}", lambda: node.counters()[name] >= at_least)


@pytest.mark.parametrize("machine", ["slow"], indirect=True)
def test_draining_gives_the_addresses_away_and_lets_transfers_end(spread, machine, capsys):
    lab = spread
    old = holder(lab, FIRST)
    other = others(lab, old)[0]
    by_http, http_file = fetch(machine, f"http://{FIRST}/slow/large", "http")
    by_tftp, tftp_file = fetch(machine, f"tftp://{old.ip}/slow/small", "tftp")
    running(old, "http_active")
    running(old, "tftp_active")
    began = time.monotonic()
    drain = pxectl(other, "node", "drain", old.name)
    out, err = drain.communicate(timeout=PATIENCE)
    tell(capsys, f"drained after {time.monotonic() - began:.1f} s: {' / '.join(line.strip() for line in err.splitlines())}")
    assert drain.returncode == 0, (out, err)
    assert f"{old.name} is drained: it is safe to stop it" in out
    assert f"service address {FIRST} -> " in err and "still running" in err
    is_whole(lab, by_http, http_file, "large")
    is_whole(lab, by_tftp, tftp_file, "small")
    row = next(node for node in other.json("status")["nodes"] if node["name"] == old.name)
    assert not row.get("held_ip") and int(row["busy"]) == 0 and row["state"] == "draining"
    assert old.kill(signal.SIGTERM) == 0
    assert "stopping: waiting" not in log_of(old).split("stopping: handing over")[-1], "a drained node has nothing to wait for"


@pytest.mark.parametrize("machine", ["slow"], indirect=True)
@pytest.mark.full
def test_a_download_that_takes_long_goes_on_at_the_next_holder_and_holds_no_drain_up(spread, machine):
    lab = spread
    old = holder(lab, FIRST)
    into = machine.dir / "long"
    transfer = subprocess.Popen(
        machine.isolated("curl", "-sS", "--retry", "20", "--retry-all-errors", "--retry-delay", "1", "-o", into, f"http://{FIRST}/slow/long"),
        stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
    running(old, "http_active")
    done = others(lab, old)[0].pxectl("--timeout", "1m", "node", "drain", old.name)
    assert f"{old.name} is drained: it is safe to stop it" in done.stdout, done
    is_whole(lab, transfer, into, "long")


@pytest.mark.full
def test_when_the_time_is_over_drain_says_what_it_waited_for(spread, machine):
    lab = spread
    old = holder(lab, FIRST)
    other = others(lab, old)[0]
    lab.limit_rate(machine.name, "200kbit")  # The transfer must outlast the command, however late that starts.
    transfer, into = fetch(machine, f"http://{old.ip}/slow/large", "own")
    running(old, "http_active")
    done = other.pxectl("--timeout", "1s", "node", "drain", old.name, check=False)
    assert done.returncode == 1, done
    assert f"{old.name} is not safe to stop yet: " in done.stderr and "1 transfer is running" in done.stderr
    lab.limit_rate(machine.name, "100mbit")
    is_whole(lab, transfer, into, "large")
    done = other.pxectl("node", "drain", old.name, "--no-wait")
    assert f"{old.name} is draining" in done.stdout
    other.pxectl("node", "undrain", old.name)


@pytest.mark.full
def test_the_last_node_that_can_take_over_is_not_drained_unless_forced(spread, machine):
    lab = spread
    first, second, third = lab.nodes
    first.pxectl("node", "drain", second.name)
    third.kill(signal.SIGKILL)

    def state_of(node):
        return next(row["state"] for row in first.json("status")["nodes"] if row["name"] == node.name)
    wait_for("it to be down", lambda: state_of(third) == "down")
    wait_for("the election, if it led", lambda: first.json("status").get("leader") in (first.name, second.name) and state_of(first) == "ok")
    done = first.pxectl("node", "drain", first.name, check=False)
    assert done.returncode == 9, done
    assert f"{second.name} is draining, {third.name} is down" in done.stderr and "--force" in done.stderr
    wait_for("the node to be in service, which a drained one never is", lambda: state_of(first) == "ok")
    done = first.pxectl("node", "drain", first.name, "--force")
    assert f"{first.name} is drained: it may be stopped, but machines then get no answer" in done.stdout
    assert all(holder(lab, ip) in (first, second) for ip in ALL), "they are served until it stops"
    assert machine.udhcpc()


@pytest.mark.full
def test_a_dead_node_is_drained_but_not_one_that_the_quorum_needs(spread):
    first, second, third = spread.nodes
    third.kill(signal.SIGKILL)

    def states():
        return [row["state"] for row in first.json("status")["nodes"]]
    wait_for("a quorum without it", lambda: states() == ["ok", "ok", "down"] and first.json("status").get("leader") in (first.name, second.name))
    done = first.pxectl("node", "drain", second.name, check=False)
    assert done.returncode == 9 and "1 of 3 voters are left" in done.stderr and f"{third.name} is down" in done.stderr, done
    wait_for("both nodes to be in service, which a drained one never is", lambda: states() == ["ok", "ok", "down"])
    dead = first.json("node", "drain", third.name)
    assert dead["safe_to_stop"] and "down already" in dead["detail"]
    forced = first.json("node", "drain", second.name, "--force")
    assert forced["drained"] and not forced["safe_to_stop"]
    third.start()
    wait_for("it to return drained", lambda: states() == ["ok", "draining", "draining"])
    done = first.pxectl("node", "drain", first.name, check=False)
    assert done.returncode == 9 and "stop it without a drain" in done.stderr, done


@pytest.mark.full
def test_nodes_that_drain_serve_when_the_last_other_one_is_stopped(spread, machine):
    lab = spread
    first, *rest = lab.nodes
    said = [first.pxectl("node", "drain", node.name) for node in rest]
    assert "it is safe to stop it. " in said[0].stdout and "at the same time" not in said[0].stderr
    assert f"it is safe to stop it while {rest[0].name} runs: stopping both leaves no quorum" in said[1].stdout
    assert f"{rest[0].name} is already draining: do not stop both at the same time" in said[1].stderr
    assert all(holder(lab, ip) is first for ip in ALL)
    assert first.kill(signal.SIGTERM) == 0
    assert all(holder(lab, ip) in rest for ip in ALL)
    assert machine.udhcpc()


@pytest.mark.full
def test_the_status_tells_who_has_each_address(spread):
    lab = spread
    node = lab.nodes[0]

    def told():
        return all(f"SERVICE {ip} on {holder(lab, ip).name} for " in node.pxectl("status").stdout for ip in ALL)
    wait_for("the status to tell it", told)
    # An assignment is in the log before its node has announced that it holds the address.
    wait_for("the holders' announcements", lambda: all(address["held_by"] == [address["holder"]] and address["taken"]
                                                       for address in node.json("status")["service"]))
    status = node.json("status")
    assert [address["ip"] for address in status["service"]] == ALL and status["server_ip"] == FIRST
    for address in status["service"]:
        name = holder(lab, address["ip"]).name
        assert address["holder"] == name and address["held_by"] == [name] and address["taken"] and not address["problem"]
    listed = node.pxectl("-o", "wide", "node", "list").stdout
    assert all(ip in listed for ip in ALL)

    def metrics():  # as of some seconds ago
        text = node.exec("curl", "-sS", f"http://{node.ip}/metrics", check=False).stdout
        there = all(f'pxecluster_service_address{{ip="{ip}",node="{holder(lab, ip).name}"}} 1' in text for ip in ALL)
        return text if there else None
    text = wait_for("the metrics to tell it", metrics)
    assert re.search(r"\npxecluster_service_addresses_taken_total \d+", text)


@pytest.mark.full
def test_without_the_quorum_the_status_tells_who_stands_in(spread):
    lab = spread
    node, *rest = lab.nodes
    names = {ip: holder(lab, ip).name for ip in ALL}
    for other in rest:
        other.kill(signal.SIGKILL)
    wait_for("it to have lost the quorum", lambda: node.json("status")["health"] == "no quorum")

    def told():
        shown = node.pxectl("status").stdout
        return all(f"SERVICE {ip} on {node.name} " + ("for " if name == node.name else f"instead of {name}") in shown
                   for ip, name in names.items())
    wait_for("the status to tell it", told)


@pytest.mark.full
def test_each_node_is_stopped_in_turn_and_no_file_is_lost(spread, machine, capsys):
    lab = spread
    stop = machine.dir / "stop"
    loop = subprocess.Popen(machine.isolated("/usr/bin/python3", "-c", LOOP, f"http://{FIRST}/slow/small", lab.digests["small"], stop),
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
    try:
        for node in lab.nodes:
            had = holder(lab, FIRST) is node
            began = time.monotonic()
            assert node.kill(signal.SIGTERM) == 0
            tell(capsys, f"{node.name}{', who had the address,' if had else ''} ended {time.monotonic() - began:.1f} s after SIGTERM")
            holder(lab, FIRST)
            # The client pauses before each retry, so all three stops could otherwise fall into one download.
            stop.with_suffix(".whole").unlink(missing_ok=True)
            wait_for("a file while the node is stopped", stop.with_suffix(".whole").exists)
            node.start()
            lab.wait_serving()
            assert loop.poll() is None
        holder(lab, FIRST)
    finally:
        stop.touch()
        out = loop.communicate(timeout=PATIENCE)[0]
    told = json.loads(out)
    tell(capsys, f"{told['whole']} files, {told['retried']} of them by a retry, the longest took {told['longest_s']:.1f} s")
    assert told["whole"] >= len(lab.nodes) and told["lost"] == [], told


@pytest.mark.full
@pytest.mark.parametrize("machine", ["slow"], indirect=True)
def test_a_stop_waits_for_what_runs_and_a_second_signal_ends_it(spread, machine):
    lab = spread
    node = others(lab, lab.leader())[0]
    transfer, into = fetch(machine, f"http://{node.ip}/slow/large", "own")
    running(node, "http_active")
    seen = node.log.stat().st_size
    assert node.kill(signal.SIGTERM) == 0
    is_whole(lab, transfer, into, "large")
    assert "waiting for running transfers to finish" in log_of(node)[seen:]
    node.start()
    lab.wait_serving()
    transfer, _ = fetch(machine, f"http://{node.ip}/slow/large", "cut")
    running(node, "http_active")
    seen = len(log_of(node))
    node.process.send_signal(signal.SIGTERM)
    wait_for("it to wait", lambda: "waiting for running transfers to finish" in log_of(node)[seen:])
    assert node.alive()
    assert node.kill(signal.SIGTERM) == 0
    assert "stopping immediately: received a second signal" in log_of(node)
    assert transfer.wait(timeout=PATIENCE) != 0, "the file was cut"
