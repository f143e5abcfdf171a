"""Many machines boot at once while the nodes die: every one of them comes up [P5], and no address is two machines' [P1].

tests/storm/ plays the machines. PXE_STORM=N sets how many (100 without it).
"""

import os
import signal

import history
import pytest
from chaos import Capture
from conftest import big_lab
from crowd import FILES, Storm, add_crowd, push_files

from lab import wait_for

MACHINES = int(os.environ.get("PXE_STORM", "100"))
START_OVER_S = max(5, MACHINES // 20)
SERVICE = ("10.77.0.5", "10.77.0.6")
GROWN_KB = 64 << 10  # of a daemon: much less than one file for each machine. 500 machines: 8 MB
RATE = "300mbit"  # of each node's link: 500 machines need a minute, so they are in all stages at once
STAGES = ("rom_dhcp", "loader", "ipxe_dhcp", "script", "kernel", "initrd", "system_dhcp", "phone_home")


@pytest.fixture(scope="module")
def lab():
    """Three nodes with a pool of some thousand addresses, and what the machines are to boot."""
    with big_lab() as lab:
        push_files(lab)
        lab.nodes[0].pxectl("cluster", "set", "service=" + ",".join(SERVICE))
        wait_held(lab)
        yield lab


@pytest.fixture(scope="module")
def crowd(lab):
    client = add_crowd(lab)
    for node in lab.nodes:
        # a card of that speed with the kernel's own queue, which sends what asks for low delay first
        lab.limit_rate("eth0", RATE, burst="256kb", latency="50ms", ns=node.ns)
        node.exec("tc", "qdisc", "add", "dev", "eth0", "parent", "1:1", "handle", "10:", "pfifo_fast")
    return client


def holders(lab, ip):
    """The living nodes whose kernel has the address."""
    return [node for node in lab.holders(ip) if node.alive()]


def wait_held(lab):
    """Until each service address is at one node."""
    for ip in SERVICE:
        wait_for(f"one node to hold {ip}", lambda ip=ip: len(holders(lab, ip)) == 1)


def check(lab, storm, capture):
    """Everyone booted; no rule is broken in what was captured; the states are equal."""
    report = storm.end()
    text = "\n".join(storm.lines)
    assert report["booted"] == report["machines"] == MACHINES and report["failures"] == [], f"{report['failures']}\n{text}"
    assert all(report["stages"][stage]["count"] == MACHINES for stage in STAGES), text
    assert capture.stop()["dropped"] == 0
    seen = capture.reader.read()
    assert history.tally(seen)["ack"] >= 3 * MACHINES
    assert history.check(seen) == []
    lab.wait_equal()


@pytest.mark.full
def test_a_byte_that_is_wrong_fails_a_machine(lab, crowd):
    """The test of the test: were the files others than those that were pushed, no machine would boot."""
    wrong = lab.dir / "wrong"
    wrong.mkdir()
    for name in FILES:
        data = bytearray((lab.files / name).read_bytes())
        if name == "initrd":
            data[-1] ^= 1
        (wrong / name).write_bytes(data)
    storm = Storm(lab, crowd, 4, 1, wrong)
    try:
        report = storm.end()
    finally:
        storm.close()
    assert report["booted"] == 0 and report["stages"]["kernel"]["count"] == 4 and len(report["failures"]) == 4, report
    assert any("wrong bytes" in line for line in storm.lines)


@pytest.mark.full
def test_all_boot(lab, crowd):
    before = {node.name: node.memory_bytes() // 1024 for node in lab.nodes}
    capture, storm = Capture(lab, [crowd.name]), Storm(lab, crowd, MACHINES, START_OVER_S)
    try:
        check(lab, storm, capture)
    finally:
        storm.close()
        capture.close()
    after = {node.name: node.memory_bytes() // 1024 for node in lab.nodes}
    print("resident kB of the daemons before and after:", before, after)
    assert all(after[name] - before[name] < GROWN_KB for name in before), (before, after)


@pytest.mark.promise("P1", "P5")
def test_all_boot_while_a_holder_and_the_leader_are_killed(lab, crowd):
    """The holder of the first service address dies and comes back, then the leader dies."""
    capture, storm = Capture(lab, [crowd.name]), Storm(lab, crowd, MACHINES, START_OVER_S)
    try:
        storm.wait("machines in all stages", lambda: storm.count("booted") >= MACHINES // 10)
        first = holders(lab, SERVICE[0])[0]
        print(f"{first.name} is killed: it holds {SERVICE[0]}; {storm.lines[-1]}")
        first.kill(signal.SIGKILL)
        storm.wait("more machines", lambda: storm.count("booted") >= MACHINES // 3)
        first.start()
        lab.wait_serving()
        leader = lab.leader()
        print(f"{leader.name} is killed: it leads; {storm.lines[-1]}")
        leader.kill(signal.SIGKILL)
        check(lab, storm, capture)
    finally:
        storm.close()
        capture.close()
        for node in lab.nodes:
            if not node.alive():
                node.start()
    lab.wait_serving()
    lab.wait_equal()
    print("resident kB of the daemons at the end:", {node.name: node.memory_bytes() // 1024 for node in lab.nodes})
