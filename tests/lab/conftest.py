"""Fixtures of the lab tests: a cluster for each file that asks for one."""

import contextlib
import os
import re
import shutil
import signal
import tempfile
from pathlib import Path

import pytest
import search_path

import modes
import stalls
from lab import PATIENCE, Lab, remove

signal.signal(signal.SIGTERM, signal.default_int_handler)  # pytest ends in order, and labs are removed

ROOT = search_path.HERE.parents[1]
BUILD = os.environ.get("PXE_BUILD", str(ROOT / "build" / "dev"))
GUEST = os.environ.get("PXE_GUEST", str(ROOT / "build" / "guest"))


# What no node may ever write: reports of sanitizers and assertions, states that differ, merges that conflict [R6].
FAULTS = re.compile(r"AddressSanitizer|LeakSanitizer|ThreadSanitizer|MemorySanitizer|runtime error:|Assertion .* failed|"
                    r"assertion failed|state differs from|merge conflict|stack smashing|corrupted size")
HOST_STALLS = stalls.HostStalls()
LABS = []  # every lab of this process
MARKS = {"full": "left to tests/run --full; tests/runner/plan_pytest.py names the files and virtual machines that are left to larger runs",
         "targeted": "left to the changes and patterns that select it, and to tests/run --release",
         "release": "left to tests/run --release",
         "vm": "boots a virtual machine: runs after the other lab tests",
         "sanitized": "beyond the short run, runs on the build with ASan and UBSan; on the plain build in the short run, or else with --release",
         "needs(job)": "starts after this job of the runner",
         "promise(*numbers)": "fails when these promises of the README are broken; the short run has one for each"}


def pytest_addoption(parser):
    parser.addoption("--sanitized", action="store_true", help="refuse a pxed that was built without ASan and UBSan")


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config):
    # Processes that share pytest's own root race for its link "pytest-current", and can then delete each other's directories.
    if not config.option.basetemp:
        root = tempfile.mkdtemp(prefix="pytest-")
        config.option.basetemp = root
        config.add_cleanup(lambda: shutil.rmtree(root, ignore_errors=True))
    for name, meaning in MARKS.items():
        config.addinivalue_line("markers", f"{name}: {meaning}")
    config.addinivalue_line("filterwarnings", "error::pytest.PytestUnhandledThreadExceptionWarning")
    if config.getoption("--sanitized"):
        program = (Path(BUILD) / "node" / "pxed").read_bytes()
        if b"__asan_report_" not in program or b"__ubsan_handle_" not in program:
            raise pytest.UsageError(f"{BUILD}/node/pxed was built without ASan and UBSan")


def make_lab(name, nodes, in_memory=True, ipv4=True):
    lab = Lab(name, nodes=nodes, build=BUILD, in_memory=in_memory, ipv4=ipv4)
    lab.up()
    LABS.append(lab)
    return lab


def nodes_up():
    return [node for lab in LABS if lab.dir.exists() for node in lab.nodes]


def faults(node):
    """Lines of the node's log since its mark that no log may hold, and why its process ended if no test ended it."""
    lines = node.logged().splitlines()
    first = next((number for number, line in enumerate(lines) if FAULTS.search(line)), len(lines))
    return [f"{node.name}: {text}" for text in lines[first:first + 30]] + died(node)


def died(node):
    """Why the process ended, if no test ended it."""
    if node.process is None or node.process.poll() is None:
        return []
    return [f"{node.name} ended by itself with exit code {node.process.returncode}:\n{node.tail(10)}"]


def finish(lab):
    """Stop every node as a service manager does: each ends in order, and no log holds a fault."""
    for node in lab.nodes:
        node.mark_log()
    for node in lab.living():
        node.process.send_signal(signal.SIGCONT)
        node.process.send_signal(signal.SIGTERM)
    codes = {node.name: node.process.wait(timeout=PATIENCE) for node in lab.nodes if node.process is not None}
    for node in lab.nodes:
        node.process = None
    wrong = [text for node in lab.nodes for text in faults(node)]
    wrong += [f"{name} ended with exit code {code} after SIGTERM" for name, code in codes.items() if code != 0]
    assert not wrong, "\n".join(wrong)


@pytest.fixture(autouse=True)
def sound(request):
    """Fails a test in which a node ended by itself, or whose logs hold what no log may hold."""
    lab = request.getfixturevalue("lab") if "lab" in request.fixturenames else None
    HOST_STALLS.reset()
    early = [text for node in lab.nodes if node.log_mark == 0 for text in faults(node)] if lab else []  # while the cluster formed
    for node in nodes_up():
        node.mark_log()
    yield
    wrong = early + [text for node in lab.nodes for text in faults(node)] if lab else []
    assert not wrong, "\n".join(wrong)


@pytest.fixture(scope="module")
def lab(request):
    """A cluster with subnet `lab` 10.77.0.0/24 and a pool of 100 addresses; removed afterwards, whatever happens. It has three nodes, unless
    the test file sets LAB_NODES. See also modes.py."""
    name = f"pxt{os.getpid()}"
    try:
        lab = make_lab(name, getattr(request.module, "LAB_NODES", 3))
        lab.form()
        first = lab.nodes[0]
        first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1", "--lease", "10m")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        lab.numbers = iter(range(1, 200))
        lab.other_server = None
        with modes.beside_dnsmasq(lab) if getattr(request, "param", "on") == "proxy" else contextlib.nullcontext():
            yield lab
        finish(lab)
    finally:
        remove(name)


def configure_big_lab(lab):
    """The segment is one /16 with a pool of some thousand addresses."""
    for node in lab.nodes:
        node.exec("ip", "addr", "flush", "dev", "eth0")
        node.exec("ip", "addr", "add", f"{node.ip}/16", "dev", "eth0")
    lab.form()
    lab.nodes[0].pxectl("subnet", "add", "big", "10.77.0.0/16", "--lease", "10m")
    lab.nodes[0].pxectl("pool", "add", "big", "--subnet", "big", "--range", "10.77.16.1-10.77.63.254")


@contextlib.contextmanager
def big_lab():
    """Three formed nodes on such a segment; removed afterwards, whatever happens."""
    name = f"pxg{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        configure_big_lab(lab)
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def healthy(lab):
    """All nodes run, hear each other and agree, before and after the test."""
    yield lab
    lab.heal()
    fallen = [text for node in lab.nodes for text in died(node)]
    for node in lab.nodes:
        if not node.alive():
            node.start()
    lab.wait_serving()
    lab.wait_equal()
    assert not fallen, "\n".join(fallen)


@pytest.fixture
def client(lab):
    """A fresh machine on the segment."""
    number = next(lab.numbers)
    return lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}")


@pytest.fixture
def files(tmp_path):
    """A small image's directory: what a kernel is to a DHCP test."""
    directory = tmp_path / "tiny"
    directory.mkdir()
    (directory / "vmlinuz").write_bytes(b"kernel" * 1000)
    (directory / "initrd.img").write_bytes(b"initrd" * 1000)
    return directory


@pytest.fixture
def bootable(lab, files):
    """Images `ipxe` and `tiny` and profile `tiny` are there."""
    node = lab.nodes[0]
    if not node.json("profile", "list")["profiles"]:
        node.pxectl("image", "add-loaders", "ipxe", timeout=120)
        node.pxectl("image", "push", "tiny", files, timeout=120)
        node.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img")
    return lab


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """A failed lab test shows the last lines of each node's log, and the longest stalls."""
    outcome = yield
    report = outcome.get_result()
    if report.failed and hasattr(report.longrepr, "addsection"):
        for node in nodes_up():
            report.longrepr.addsection(f"log of {node.name}", node.tail(15))
        report.longrepr.addsection("longest stalls", stalls.report(HOST_STALLS, nodes_up()))
