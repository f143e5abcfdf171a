"""An erasing arming that its machine does not use is reported after a day, and lapses if the cluster has an arming-limit."""

import itertools
import os
import re

import pytest
from conftest import finish, make_lab
from page_user import User
from pair_site import Clock
from rollout_api import Rollouts
from test_causes import IPXE, LOCAL, Scripted, add_profiles
from test_page import browser  # noqa: F401 (fixture)

from lab import remove, wait_for

pytestmark = pytest.mark.full
HOUR, DAY = 3600, 86400
NUMBERS = itertools.count(1)


@pytest.fixture
def node():
    name = f"pxu{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        node, lab.clock = lab.nodes[0], Clock(lab.nodes[0])
        lab.form()
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        add_profiles(lab)
        yield node
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def client(node):
    """The browser runs on it."""
    client = node.lab.client("desk", "52:54:00:7d:01:01")
    client.run("ip", "addr", "add", "10.77.0.40/24", "dev", "eth0")
    return client


def arm(node, name, profile="patient"):
    machine = Scripted(node.lab, name, next(NUMBERS), LOCAL)
    node.pxectl("boot", "once", name, profile)
    return machine


def elapse(node, seconds):
    until_ms = int(node.status()["cluster_ms"]) + 1000 * seconds
    node.lab.clock.skip(seconds)
    wait_for("the cluster's time", lambda: int(node.status()["cluster_ms"]) >= until_ms)
    node.lab.wait_serving()


def gets_installer(machine):
    url = f"http://{machine.node.ip}/boot/{machine.mac}.ipxe?arch=0&boot={next(NUMBERS):x}"
    run = machine.dhcp(*IPXE).client.run
    return "vmlinuz" in wait_for("the script", lambda: "Trying again" not in (text := run("curl", "-s", "--noproxy", "*", url).stdout) and text)


def in_status(node):
    return [each["fact"].rpartition(": ")[2] for each in node.status()["diagnostics"] if each["code"] == "armed_long"]


def in_metrics(node):
    return re.findall(r"(?m)^pxecluster_unused_(.*)", node.exec("curl", "-s", "--noproxy", "*", f"http://{node.ip}/metrics").stdout)


def phase(node, name):
    return node.json("boot", "show", name)["phase"].removeprefix("PHASE_")


def test_each_unused_arming_is_named_after_a_day_and_stays_armed(node):
    first, _, _ = arm(node, "first"), arm(node, "second"), arm(node, "harmless", "local")
    elapse(node, 23 * HOUR)
    arm(node, "recent")
    codes = [node.pxectl(command, check=False).returncode for command in ("status", "health")]
    assert in_status(node) == []
    elapse(node, HOUR)
    assert in_status(node) == ["first, second"]
    assert [node.pxectl(command, check=False).returncode for command in ("status", "health")] == codes == [0, 0]
    samples = ["armings 2", *(f'arming_info{{host="{name}",profile="patient"}} 1' for name in ("first", "second"))]
    wait_for("the metrics", lambda: in_metrics(node) == samples)
    assert gets_installer(first)
    node.pxectl(*re.search(r"pxectl (boot cancel second)", node.pxectl("status").stdout)[1].split())
    assert in_status(node) == []
    wait_for("the metrics", lambda: in_metrics(node) == ["armings 0"])


def test_only_an_unused_erasing_arming_lapses(node):
    earlier = arm(node, "earlier")
    node.pxectl("cluster", "set", "arming-limit=30m")
    later, started, _ = arm(node, "later"), arm(node, "started"), arm(node, "harmless", "local")
    assert "lapses" in node.pxectl("boot", "show", "later").stdout
    elapse(node, 20 * 60)
    assert gets_installer(started)
    elapse(node, 10 * 60)
    wait_for("the armings to lapse", lambda: phase(node, "earlier") == phase(node, "later") == "FAILED")
    done = node.pxectl("boot", "show", "later", "--wait", check=False)
    assert done.returncode == 1 and "arming-limit of 30m" in done.stdout + done.stderr, done
    assert phase(node, "harmless") == "ARMED"
    assert [gets_installer(machine) for machine in (earlier, later, started)] == [False, False, True]
    node.pxectl("boot", "once", "later", "patient")
    assert gets_installer(later)


def test_a_removed_limit_spares_waiting_hosts_and_arms_none_again(node):
    node.pxectl("cluster", "set", "arming-limit=1h")
    lapsed = arm(node, "lapsed")
    elapse(node, HOUR)
    spared = arm(node, "spared")
    node.pxectl("cluster", "set", "arming-limit=none")
    elapse(node, 2 * HOUR)
    assert gets_installer(spared) and not gets_installer(lapsed)


def test_the_page_names_an_unused_arming(node, browser):  # noqa: F811
    token = Rollouts(node.lab).token
    arm(node, "forgotten")
    elapse(node, DAY)
    user = User(browser)
    user.sign_in(node, token)
    user.sees("will be erased at the next network boot: forgotten", "cancel the host's one-time boot")
