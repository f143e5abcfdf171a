"""Many machines boot at once while the nodes die: every one of them comes up [P5], and no address is two machines' [P1].

tests/storm/ plays the machines. PXE_STORM=N sets how many (100 without it).
"""

import json
import os
import signal
import subprocess
import threading

import history
import pytest
from chaos import Capture
from conftest import big_lab

from lab import LabError, run, spawn, wait_for

MACHINES = int(os.environ.get("PXE_STORM", "100"))
START_OVER_S = max(5, MACHINES // 20)
LIMIT_S = 300
SERVICE = ("10.77.0.5", "10.77.0.6")
GROWN_KB = 64 << 10  # of a daemon: much less than one file for each machine. 500 machines: 8 MB
RATE = "300mbit"  # of each node's link: 500 machines need a minute, so they are in all stages at once
FILES = {"snponly.efi": 1 << 20, "kernel": 4 << 20, "initrd": 8 << 20}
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
    """The host that plays all machines. It stands for a switch with hundreds of hosts: nodes reach their addresses through it, since the
    kernel's table of neighbours is one for all namespaces and would be full of them."""
    client = lab.client("storm", "52:54:00:7b:00:01")
    run("ip", "-n", client.ns, "addr", "add", "10.77.9.9/16", "dev", "eth0")
    for node in lab.nodes:
        node.exec("ip", "route", "add", "10.77.16.0/20", "via", "10.77.9.9", "dev", "eth0")
        node.exec("ip", "route", "add", "10.77.32.0/19", "via", "10.77.9.9", "dev", "eth0")
        # a card of that speed with the kernel's own queue, which sends what asks for low delay first
        node.exec("tc", "qdisc", "add", "dev", "eth0", "root", "handle", "1:", "tbf", "rate", RATE, "burst", "256kb", "latency", "50ms")
        node.exec("tc", "qdisc", "add", "dev", "eth0", "parent", "1:1", "handle", "10:", "pfifo_fast")
    return client


def holders(lab, ip):
    """The living nodes whose kernel has the address."""
    return [node for node in lab.holders(ip) if node.alive()]


def wait_held(lab):
    """Until each service address is at one node."""
    for ip in SERVICE:
        wait_for(f"one node to hold {ip}", lambda ip=ip: len(holders(lab, ip)) == 1)


def push_files(lab, sizes=None, subnet="big"):
    """Loader, kernel and initrd of random bytes, which machines of the subnet boot; nobody runs them."""
    node = lab.nodes[0]
    lab.files = lab.dir / "files"
    for image, names in (("ipxe", ["snponly.efi"]), ("storm", ["kernel", "initrd"])):
        directory = lab.dir / image
        directory.mkdir()
        lab.files.mkdir(exist_ok=True)
        for name in names:
            (directory / name).write_bytes(os.urandom((sizes or FILES)[name]))
            (lab.files / name).symlink_to(directory / name)
        node.pxectl("image", "push", image, directory, timeout=120)
    node.pxectl("profile", "add", "storm", "--image", "storm", "--kernel", "kernel", "--initrd", "initrd",
                "--args", "console=ttyS0 phone={{phone_home}}")
    node.pxectl("subnet", "set", subnet, "--profile", "storm")


class Storm:
    """pxe_storm, and what it says."""

    def __init__(self, lab, crowd, machines, over_s, files=None):
        self.report = lab.dir / "storm.json"
        self.lines = []
        words = [lab.bin / "tests" / "storm" / "pxe_storm", "--interface", "eth0", "--files", files or lab.files, "--machines", machines,
                 "--start-over", f"{over_s}s", "--timeout", f"{LIMIT_S}s", "--json", self.report]
        self.process = spawn(["ip", "netns", "exec", crowd.ns, *[str(word) for word in words]], stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line.rstrip())

    def count(self, name):
        """How many machines are there now: a stage, "off", "booted" or "failed"."""
        words = next((line for line in reversed(self.lines) if " s: off " in line), "").split()
        return int(words[words.index(name) + 1]) if name in words else 0

    def wait(self, what, condition):
        def holds():
            if self.process.poll() is not None:
                raise LabError(f"the storm was over before {what}:\n" + "\n".join(self.lines))
            return condition()
        wait_for(what, holds, timeout=LIMIT_S)

    def end(self):
        """The report; the exit code says whether every machine booted."""
        code = self.process.wait(timeout=LIMIT_S + 60)
        self.reader.join()
        print("\n".join(self.lines))
        assert code in (0, 1), "\n".join(self.lines)
        return json.loads(self.report.read_text())

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.reader.join()


def memory_kb(node):
    """Resident memory of the node's daemon."""
    with open(f"/proc/{node.process.pid}/status") as status:
        return int(next(line.split()[1] for line in status if line.startswith("VmRSS")))


def check(lab, storm, capture):
    """Everyone booted; no rule is broken in what was captured; the states are equal."""
    report = storm.end()
    text = "\n".join(storm.lines)
    assert report["booted"] == report["machines"] == MACHINES and report["failures"] == [], text
    assert all(report["stages"][stage]["count"] == MACHINES for stage in STAGES), text
    assert capture.stop()["dropped"] == 0
    seen = capture.reader.read()
    assert history.tally(seen)["ack"] >= 3 * MACHINES
    assert history.check(seen) == []
    lab.wait_equal()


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
    before = {node.name: memory_kb(node) for node in lab.nodes}
    capture, storm = Capture(lab, [crowd.name]), Storm(lab, crowd, MACHINES, START_OVER_S)
    try:
        check(lab, storm, capture)
    finally:
        storm.close()
        capture.close()
    after = {node.name: memory_kb(node) for node in lab.nodes}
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
    print("resident kB of the daemons at the end:", {node.name: memory_kb(node) for node in lab.nodes})
