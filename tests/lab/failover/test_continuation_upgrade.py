"""Nodes of 0.5.0 cannot continue a download, and their leader does not wait for one."""

import os
import signal
import subprocess

import pytest
from conftest import ROOT, finish, make_lab
from continuation import FILES, SERVICE, Connection, Program, drained, lost, new_machine, push, slow_down, speed_up
from test_service import holder, set_service

from lab import PATIENCE, remove, wait_for

pytestmark = [pytest.mark.release, pytest.mark.needs("build/0.5.0")]
UNREACHABLE = 3


@pytest.fixture(scope="module")
def lab():
    """Only the last node runs this tree."""
    name = f"pxc{os.getpid()}"
    try:
        made = make_lab(name, 3)
        made.numbers = iter(range(1, 200))
        for node in made.nodes[:2]:
            node.bin = ROOT / "build" / "0.5.0"
        made.form()
        set_service(made, [SERVICE])
        push(made, "os", {"first": FILES["first"]})
        yield made
        finish(made)
    finally:
        remove(name)


@pytest.fixture
def new(healthy):
    with drained(*healthy.nodes[:2]):
        assert holder(healthy, SERVICE) is healthy.nodes[2]
    return healthy.nodes[2]


def test_a_drain_waits_for_the_download(lab, new):
    machine = new_machine(lab)
    slow_down(lab, machine.name)
    program = Program(lab, machine.ns, "curl")
    wait_for("the download to count", lambda: new.counters()["http_fragile_active"])
    assert new.pxectl("--timeout", "15s", "node", "drain", new.name, check=False).returncode == 1
    speed_up(lab, machine.name)
    with drained(new):
        program.check()


def test_a_drain_does_not_begin_when_the_node_stops_answering(lab, new):
    old = lab.nodes[0]
    command = ["ip", "netns", "exec", old.ns, new.bin / "ctl/pxectl", "--dir", old.conf, "node", "drain", new.name]
    with Connection(new_machine(lab)) as connection:
        connection.get("os/first")
        wait_for("the download to count", lambda: new.counters()["http_fragile_active"])
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as drain:
            assert any("waiting for downloads" in line for line in drain.stdout)
            new.kill(signal.SIGSTOP)
            try:
                assert drain.wait(PATIENCE) == UNREACHABLE
            finally:
                new.kill(signal.SIGCONT)
    lab.wait_equal()
    assert not any(row["draining"] for row in new.status()["nodes"])


def test_an_older_heir_resets_the_download(lab, new):
    with Connection(new_machine(lab)) as connection:
        connection.get("os/first")
        wait_for("the download to count", lambda: new.counters()["http_fragile_active"])
        with lost(lab, new, "power"):
            assert not connection.receives(FILES["first"])
