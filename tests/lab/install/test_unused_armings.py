"""Every permission to erase ends: an arming lapses, a try has a time limit, and a rollout pauses if nobody attends to it."""

import itertools
import json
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


def declare(node, name):
    return Scripted(node.lab, name, next(NUMBERS), LOCAL)


def arm(node, name, profile="patient", *options):
    machine = declare(node, name)
    machine.said = node.pxectl("boot", "once", name, profile, *options).stdout
    return machine


def add_kickstart(node, name, *options):
    """It requests no permit, and sends no report."""
    (file := node.lab.dir / "ks.cfg").write_text("clearpart --all\nautopart\n")
    node.pxectl("profile", "add", name, "--image", "os", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--template", f"ks.cfg={file}",
                "--args", "inst.ks={{base_url}}/t/{{mac}}/ks.cfg", *options)


def gets_answers(machine):
    """After a pause, a node gives no verdict on erasing answers until it has confirmed that its state is current, which takes up to a second."""
    def verdict():
        reply = machine.client.run("curl", "-si", "--noproxy", "*", f"http://{machine.node.ip}/t/{machine.mac}/ks.cfg").stdout
        return not reply.startswith("HTTP/1.1 503") and reply
    return "clearpart" in wait_for("the answers or their refusal", verdict)


def elapse(node, seconds):
    until_ms = int(node.status()["cluster_ms"]) + 1000 * seconds
    node.lab.clock.skip(seconds)
    wait_for("the cluster's time", lambda: int(node.status()["cluster_ms"]) >= until_ms)
    node.lab.wait_serving()


def gets_installer(machine):
    url = f"http://{machine.node.ip}/boot/{machine.mac}.ipxe?arch=0&boot={next(NUMBERS):x}"
    run = machine.dhcp(*IPXE).client.run
    return "vmlinuz" in wait_for("the script", lambda: "Trying again" not in (text := run("curl", "-s", "--noproxy", "*", url).stdout) and text)


def days_of(node, name):
    once = node.json("boot", "show", name)
    return (int(once["lapses_ms"]) - int(once["armed_ms"])) / 1000 / DAY


def in_metrics(node):
    return re.findall(r"(?m)^pxecluster_unused_(.*)", node.exec("curl", "-s", "--noproxy", "*", f"http://{node.ip}/metrics").stdout)


def phase(node, name):
    return node.json("boot", "show", name)["phase"].removeprefix("PHASE_")


def test_an_arming_lapses_after_a_day_unless_it_is_harmless(node):
    add_kickstart(node, "own")
    prompt, known, unknown, medium = arm(node, "prompt"), arm(node, "known"), arm(node, "unknown", "os"), arm(node, "medium", "own")
    assert "it lapses in 1d" in known.said and "lapses" not in arm(node, "harmless", "local").said
    elapse(node, 23 * HOUR)
    assert gets_installer(prompt)
    elapse(node, HOUR)
    assert not gets_installer(known) and not gets_installer(unknown)
    wait_for("the arming to lapse", lambda: phase(node, "medium") == "FAILED")
    assert "arm the host again, with --within" in node.pxectl("boot", "show", "medium").stdout
    assert not gets_answers(medium.dhcp())
    assert phase(node, "harmless") == "ARMED"


def test_an_arming_lapses_if_only_the_clock_shows_the_outage(node):
    machine = arm(node, "forgotten")
    node.lab.clock.step(30 * DAY, synchronised=False)
    wait_for("the arming to lapse", lambda: phase(node, "forgotten") == "FAILED")
    assert not gets_installer(machine)


def test_a_host_is_armed_ahead_of_its_delivery(node):
    early, late = (arm(node, name, "patient", "--within", "60d") for name in ("early", "late"))
    assert "it lapses in 60d" in early.said
    assert node.pxectl("boot", "once", "early", "patient", "--within", "2s", check=False).returncode == 2
    assert "at most 6h" in node.pxectl("boot", "once", "early", "secret", "--within", "60d", check=False).stderr
    elapse(node, 59 * DAY)
    samples = ["armings 2", *(f'arming_info{{host="{name}",profile="patient"}} 1' for name in ("early", "late"))]
    wait_for("the metrics", lambda: in_metrics(node) == samples)
    assert gets_installer(early)
    elapse(node, DAY)
    assert not gets_installer(late)


def test_a_site_file_says_how_long_its_armings_wait(node):
    def apply(serial, more, **options):
        once = f"{{profile: patient, serial: {serial}{more}}}"
        (file := node.lab.dir / "site.yaml").write_text(f"version: 1\nhosts:\n  - {{name: n1, mac: '52:54:00:7d:02:01', once: {once}}}\n")
        return node.pxectl("apply", "-f", file, "--yes", **options)

    apply(1, "")
    assert "it lapses in 1d" in apply(2, "").stdout and days_of(node, "n1") == 1
    assert "it lapses in 60d" in apply(3, ", within: 60d").stdout and days_of(node, "n1") == 60
    assert [apply(4, more, check=False).returncode for more in (", within: soon", ", inside: 60d")] == [2, 2]


def test_the_api_says_when_an_arming_lapses(node):
    token = Rollouts(node.lab).token

    def post(path, body, method="POST"):
        return node.exec("curl", "-s", "--noproxy", "*", "--cacert", node.lab.dir / "ca.pem", "-H", f"Authorization: Bearer {token}",
                         "-X", method, "-d", json.dumps(body), f"https://{node.ip}:7443/api/v1/{path}").stdout

    declare(node, "n1")
    assert "it lapses in 1d" in post("boot-once", {"host": "n1", "profile": "patient"})
    assert "it lapses in 60d" in post("boot-once", {"host": "n1", "profile": "patient", "within_s": 60 * DAY})
    assert "within" in json.loads(post("boot-once", {"host": "n1", "profile": "patient", "within_s": 1}))["error"]
    assert days_of(node, "n1") == 60


def test_a_try_without_a_report_ends_at_the_time_limit_of_its_profile(node):
    add_kickstart(node, "own")
    add_kickstart(node, "slow", "--time-limit", "8h")
    usual, slow = arm(node, "usual", "own"), arm(node, "slow", "slow")
    assert gets_installer(usual) and gets_installer(slow)
    elapse(node, 7 * HOUR)
    assert not gets_answers(usual) and not gets_installer(usual)
    assert gets_answers(slow)
    elapse(node, HOUR)
    assert not gets_answers(slow) and not gets_installer(slow)


def test_a_rollout_takes_days_and_pauses_when_it_is_left_alone(node):
    machines, rollouts = [declare(node, f"r{i}") for i in range(5)], Rollouts(node.lab)
    number = rollouts.start([machine.name for machine in machines], "patient", batch=1)
    for i, machine in enumerate(machines[:3]):
        elapse(node, 20 * HOUR)
        assert gets_installer(machine)
        machine.report("status=ok")
        wait_for("the next batch", lambda i=i: rollouts.states(number)[i + 1] == "ARMED")
    elapse(node, DAY)
    wait_for("the pause", lambda: rollouts.show(number)["rollouts"][0]["stop"] == "ROLLOUT_STOP_LAPSED")
    assert rollouts.states(number) == ["DONE"] * 3 + ["FAILED", "WAITING"]
    assert not gets_installer(machines[3]) and not gets_installer(machines[4])
    node.pxectl("rollout", "resume", number)
    wait_for("the last batch", lambda: rollouts.states(number)[4] == "ARMED")
    assert gets_installer(machines[4])


def test_a_shorter_limit_applies_to_armed_hosts_too(node):
    earlier = arm(node, "earlier")
    node.pxectl("cluster", "set", "arming-limit=30m")
    later, started, _ = arm(node, "later"), arm(node, "started"), arm(node, "harmless", "local")
    assert "lapses" in node.pxectl("boot", "show", "later").stdout
    elapse(node, 20 * 60)
    assert gets_installer(started)
    elapse(node, 10 * 60)
    wait_for("the armings to lapse", lambda: phase(node, "earlier") == phase(node, "later") == "FAILED")
    done = node.pxectl("boot", "show", "later", "--wait", check=False)
    assert done.returncode == 1 and "lapsed" in done.stdout + done.stderr, done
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
    assert node.json("export")["cluster"]["arming_limit"] == "none"
    elapse(node, 30 * DAY)
    assert gets_installer(spared) and not gets_installer(lapsed)


@pytest.mark.parametrize("action, profile, buttons", [("Install…", "patient", ["Check n1", "Erase and install n1"]),
                                                      ("Boot once…", "os", ["Boot n1 once"])], ids=["install", "once"])
def test_the_page_arms_ahead_of_a_delivery(node, browser, action, profile, buttons):  # noqa: F811
    token = Rollouts(node.lab).token
    declare(node, "n1")
    user = User(browser)
    user.sign_in(node, token)
    user.visit("#machines")
    user.click("select all listed hosts")
    user.click(action)
    user.fill({"profile": profile, "days": "60"})
    for button in buttons:
        user.click(button)
    wait_for("the arming", lambda: node.pxectl("boot", "show", "n1", check=False).returncode == 0)
    assert days_of(node, "n1") == 60
