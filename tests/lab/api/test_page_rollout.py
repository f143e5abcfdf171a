"""A rollout in the web page, in Chromium: checked, started, followed, paused, resumed and cancelled."""

import pytest
from disk_images import get, make_image, push_placeholder_agent, script
from ssh_keys import KEY
from test_agent import send
from test_page import MARKUP, browser, tokens  # noqa: F401 (fixtures)
from test_page_jobs import node, user  # noqa: F401 (fixtures)

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

FAILURE = "the disk reports " + "a bad sector, " * 6 + MARKUP[:30]


def boot(node, machine, program):  # noqa: F811
    assert machine.udhcpc()
    wait_for("the script of the one-time boot", lambda: program in script(machine, node, machine.mac))


def install(node, machine, status, text=""):  # noqa: F811
    boot(node, machine, "@seed/")
    assert get(machine, node, f"phone-home/{machine.mac}?status=permit&boot_id=1&disk=sda&bytes={10**12}&macs={machine.mac}") == "granted\n"
    assert get(machine, node, f"phone-home/{machine.mac}", "-d", f"status={status}", "--data-urlencode", f"text={text}") == "ok\n"


def armed(node):  # noqa: F811
    return [name for name in ("p1", "p2", "p3") if "ONCE_ARMED" in node.pxectl("boot", "show", name, "-o", "json", check=False).stdout]


def test_a_rollout_is_checked_started_followed_and_controlled(healthy, node, user):  # noqa: F811
    push_placeholder_agent(node, healthy.dir / "agent")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(healthy.dir / "cloud.raw"), "--var", "disk=smallest",
                "--var", f"ssh_key={KEY}")
    node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    machines = [healthy.client(f"p{number}", f"52:54:00:7b:01:0{number}") for number in (1, 2, 3)]
    for number, machine in enumerate(machines, 1):
        node.pxectl("host", "add", f"p{number}", "--mac", machine.mac, "--profile", "local", *(["--locked", "yes"] if number == 3 else []))
    node.pxectl("boot", "once", "p1", "inspect")
    boot(node, machines[0], "vmlinuz")
    assert send(node, machines[0]) == "ok\n"

    user.click("#machines")
    user.sees("p3")
    user.click("select all listed hosts")
    user.click("Install…")
    user.fill({"profile": "cloud", "batch": "many"})
    user.click("Check 3 hosts")
    assert "whole number" in user.flaw("batch")
    user.picture("rollout-form")
    user.fill({"batch": "1"})
    user.click("Check 3 hosts")
    assert "pxectl" not in user.sees("1 host cannot start", "host p3 is locked")
    user.picture("rollout-problem")
    node.pxectl("host", "set", "p3", "--locked", "no")
    user.click("Check again")
    assert "pxectl" not in user.sees("canary", "sdb (100 GB)", "disk not known", "choose Inspect")
    user.picture("rollout-confirmation")
    node.pxectl("host", "set", "p1", "--var", "disk=sda")
    user.click("Erase and install 3 hosts")
    user.sees("Nothing has started yet", "sda (1.0 TB)")
    assert armed(node) == []
    user.click("Erase and install 3 hosts")
    user.sees("Rollout 1", "1 in progress, 2 not started")

    install(node, machines[0], "failed", FAILURE)
    user.sees("a canary failed", FAILURE, "erased sda")
    user.picture("rollout-failed")
    for _ in range(8):  # whether a wide layout survives a resize depends on the order of the browser's events
        user.browser.look(1280, 900)
        user.browser.look(375, 740, dark=True)
        user.picture("phone-rollout")
    user.click("Repeat failed hosts…")
    user.click("Erase and install 3 hosts")
    user.sees("1 in progress, 2 not started")
    install(node, machines[0], "ok")
    user.sees("1 succeeded, 1 in progress")
    user.click("Pause…")
    user.click("Pause")
    user.sees("an operator stopped it", "2 not started")
    assert armed(node) == []
    user.click("Resume…")
    assert "p1" not in user.sees("p2", "p3")
    user.click("Erase and install 2 hosts")
    user.sees("1 succeeded, 1 in progress")
    assert armed(node) == ["p2"]
    user.click("Cancel…")
    user.click("Cancel the rollout")
    user.sees("cancelled", "2 not started")
    assert armed(node) == []
    user.click("Close")
    user.click("#installations")
    user.sees("Rollout 1: cloud")
    user.picture("phone-rollouts")


def test_cancelling_the_boots_of_a_rack_does_not_start_its_next_batch(bootable, node, user):  # noqa: F811
    node.pxectl("profile", "add", "reporter", "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report")
    for number in (1, 2, 3):
        node.pxectl("host", "add", f"q{number}", "--mac", f"52:54:00:7b:02:0{number}")
    number = node.pxectl("-o", "name", "boot", "once", "q[1-3]", "reporter", "--detach", "--batch", 1).stdout.strip()
    user.click("#machines")
    user.sees("q3")
    user.click("select all listed hosts")
    user.click("Cancel one-time boot…")
    user.sees(f"leaves rollout {number}")
    user.click("Cancel the one-time boot of 3 hosts")
    user.finished("Cancel the one-time boot")
    hosts = node.json("rollout", "show", number)["hosts"]
    assert [(host["state"], host["attempts"]) for host in hosts] == [("ROLLOUT_HOST_WITHDRAWN", attempts) for attempts in (1, 0, 0)]


def test_a_profile_that_cannot_report_its_boot_is_refused(bootable, node, user):  # noqa: F811
    node.pxectl("profile", "add", "silent", "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report", "--erases", "yes")
    node.pxectl("host", "add", "mute", "--mac", "52:54:00:7b:09:01", "--profile", "local")
    user.click("#machines")
    user.click("select mute")
    user.click("Install…")
    user.fill({"profile": "silent"})
    user.click("until_booted")
    user.click("Check mute")
    user.sees("cannot report that host mute has booted", "To wait only until the host is installed")
    assert node.pxectl("boot", "show", "mute", check=False).returncode != 0
