"""No machine waits at a port that has room. The slow downloads would outlast any test, so a machine that waits for them fails it."""

import contextlib
import itertools
import os
import re
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import finish, make_lab
from continuation import push

from lab import PREFIX, remove, spawn, wait_for

pytestmark = pytest.mark.full


class Site:
    """One node whose port has no limit."""

    def __init__(self, lab, stack):
        self.lab, self.node, self.stack, self.numbers = lab, lab.nodes[0], stack, itertools.count(100)
        lab.form()
        push(lab, "os", {"kernel": bytes(100 << 20)})
        self.node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "kernel")
        self.node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--profile", "os")
        self.node.exec("ip", "route", "replace", f"{PREFIX}.0/24", "dev", "eth0", "congctl", "cubic")
        self.node.exec("ip", "link", "set", "eth0", "gso_max_segs", 2)

    def link(self, rate=None, queue="200ms"):
        number = next(self.numbers)
        link = self.lab.client(f"c{number}", f"52:54:00:79:0a:{number:02x}")
        if rate:
            self.lab.limit_rate(link.name, rate, burst="8kb", latency=queue)
        return link


class Machine:
    def __init__(self, site, link):
        number = next(site.numbers)
        link.run("ip", "address", "add", f"{PREFIX}.{number}/24", "dev", "eth0")
        self.site, self.link, self.curl = site, link, ["curl", "-sf", "--noproxy", "*", "--interface", f"{PREFIX}.{number}"]
        self.url = f"http://{site.node.ip}/boot/52-54-00-79-0b-{number:02x}.ipxe?arch=7"

    def starts(self):
        """Requests the script once, and begins the download unless the script says to wait."""
        script = self.link.run(*self.curl, self.url).stdout
        if again := re.search(r"^chain .* (http\S+queued=\S+)", script, re.M):
            self.url = again[1]
            return False
        reader = spawn(["ip", "netns", "exec", self.link.ns, *self.curl, f"http://{self.site.node.ip}/os/kernel"], stdout=subprocess.DEVNULL)
        self.site.stack.enter_context(reader)
        self.site.stack.callback(reader.kill)
        return True


@pytest.fixture
def site():
    name = f"pxi{os.getpid()}"
    try:
        with contextlib.ExitStack() as stack:
            lab = make_lab(name, 1)
            yield Site(lab, stack)
        finish(lab)
    finally:
        remove(name)


@pytest.mark.parametrize("queue", ["200ms", "5ms"], ids=["slow", "lossy"])
def test_machines_with_links_of_their_own_all_start(site, queue):
    for machine in [Machine(site, site.link("1mbit", queue)) for _ in range(36)]:
        wait_for("its turn", machine.starts)


def test_other_machines_pass_those_behind_a_slow_uplink(site):
    def is_full():
        if Machine(site, uplink).starts():
            return False
        counters = site.node.counters()
        return counters["http_saturated_active"] and counters["http_downloads_active"] > counters["http_slots_active"]
    uplink = site.link("4mbit")
    others = [Machine(site, site.link("100kbit")) for _ in range(2)]  # A trial would admit only one, and they do not raise the limit.
    wait_for("a machine that has to wait", is_full, every=1)
    assert [machine.starts() for machine in others] == [True, True]


def test_a_machine_passes_a_rack_behind_an_uplink_with_a_short_queue(site):
    def keep_asking(machine):
        while not done.is_set() and not machine.starts():
            done.wait(1)
    uplink, done = site.link("20mbit", "5ms"), threading.Event()
    rack, other = [Machine(site, uplink) for _ in range(45)], Machine(site, site.link("50mbit"))
    with ThreadPoolExecutor(len(rack)) as pool, contextlib.ExitStack() as stack:
        stack.callback(done.set)
        waits = [pool.submit(keep_asking, machine) for machine in rack]
        wait_for("a full uplink", lambda: site.node.counters()["http_saturated_active"])
        wait_for("its turn", other.starts, every=1)
        assert not all(wait.done() for wait in waits)


def test_machines_that_were_switched_off_hold_no_slots(site):
    site.node.pxectl("cluster", "set", "downloads=2")
    rack = site.link("4mbit")
    assert Machine(site, rack).starts() and Machine(site, rack).starts()
    wait_for("both downloads", lambda: site.node.counters()["http_downloads_active"] == 2 and site.node.counters()["http_saturated_active"])
    site.lab.sw("ip", "link", "set", rack.name, "down")
    wait_for("free slots", lambda: not site.node.counters()["http_saturated_active"])
    assert site.node.counters()["http_downloads_active"] == 2, "the connections have only timed out"
    assert Machine(site, site.link()).starts()
