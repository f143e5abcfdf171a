"""A host that is armed, or waits in a rollout, has that status in every view, whatever its last boot was."""

import json
import re

import pytest
from page_user import User
from rollout_api import Rollouts
from test_ansible import ansible, changed  # noqa: F401 (fixture)
from test_causes import LOCAL, Scripted, add_profiles
from test_page import browser  # noqa: F401 (fixture)
from test_views import install

from lab import wait_for

pytestmark = pytest.mark.full
WAITING = ["broken", "new", "old"]


def selected(node, status):
    return node.pxectl("-o", "name", "host", "list", f"phase={status}").stdout.split()


def install_rack(lab):
    """Only the host `new` has never been installed."""
    add_profiles(lab)
    machines = {name: Scripted(lab, name, number, LOCAL) for number, name in enumerate(["canary", "spared", *WAITING])}
    for name in ("canary", "spared", "old", "broken"):
        lab.nodes[0].pxectl("boot", "once", name, "patient", "--tries", "1")
        install(machines[name]).report("status=failed" if name == "broken" else "status=ok")


def start_rollout(node):
    number = int(node.pxectl("-o", "name", "boot", "once", "canary", *WAITING, "patient", "--canary", "1", "--detach", "--yes").stdout)
    wait_for("the canary", lambda: selected(node, "armed") == ["canary"])
    return number


@pytest.fixture(scope="module")
def api(lab):
    rollouts = Rollouts(lab)
    install_rack(lab)
    return rollouts


@pytest.fixture
def number(api):
    number = start_rollout(api.node)
    yield number
    api.node.pxectl("rollout", "cancel", number, "--yes")


def statuses(reply):
    return {once["host"]: once["summary"]["status"].removeprefix("ONCE_STATUS_") for once in reply["once"]}


def check_commands(node, number):
    listed = {row["host"]: row for row in node.json("host", "list")["next_boots"]}
    assert {host: (row["status"], row["waits_in_rollout"], row["erases"]) for host, row in listed.items()} == {
        "canary": ("ONCE_STATUS_ARMED", 0, "ERASES_YES"), **dict.fromkeys(WAITING, ("ONCE_STATUS_WAITING", number, "ERASES_YES"))}
    table = node.pxectl("host", "list", "old", "spared", "new", "canary", "broken").stdout
    for host, row in listed.items():
        text = r"patient \(armed" if host == "canary" else rf"patient \(waiting in rollout {number}"
        assert re.search(rf"(?m)^{host} .*{text}", table) and re.search(text, node.pxectl("host", "show", host).stdout)
        assert {"host": host, **node.json("host", "show", host)["next_boot"]} == row
    assert "next_boot" not in node.json("host", "show", "spared") and "NEXT" not in node.pxectl("host", "list", "spared").stdout
    for host in ("old", "broken"):
        shown = node.json("boot", "show", host)
        assert (shown["summary"]["status"], shown["waits_in_rollout"]) == ("ONCE_STATUS_WAITING", number)
        assert not re.search("installed|succeeded", node.pxectl("boot", "show", host).stdout)
    assert [node.pxectl("boot", "show", host, "--wait", check=False).returncode for host in (*WAITING, "spared")] == [1, 6, 1, 0]


def test_commands_filters_the_api_and_metrics_agree(api, number):
    node = api.node
    check_commands(node, number)
    assert [selected(node, status) for status in ("waiting", "succeeded", "failed", "none")] == [WAITING, ["spared"], ["broken"], ["new"]]
    assert node.pxectl("-o", "name", "host", "list", "phase!=failed,none").stdout.split() == ["canary", "old", "spared"]
    for host in WAITING:
        assert re.search("next boot +patient: waiting", node.pxectl("boot", "explain", host).stdout)
    assert api.call("/../hosts?next_boots=true")["next_boots"] == node.json("host", "list")["next_boots"]
    assert [row["name"] for row in api.call("/../inventory")["rows"] if row["phase"] == "waiting"] == WAITING
    expected = {"canary": "ARMED", "spared": "SUCCEEDED", "old": "WAITING", "broken": "WAITING"}
    assert statuses(api.call("/../boot-once?next_boots=true")) == expected
    # A client that does not request next_boots may take every status for a success, except failed and withdrawn.
    assert statuses(api.call("/../boot-once")) == {**expected, "broken": "FAILED"}
    wanted = {"armed": "1", "installed": "1", "succeeded": "1", "failed": "1", "waiting": "3"}
    wait_for("the metrics", lambda: wanted == dict(re.findall(r'_(?:installations|one_time_boots){\w+="(\w+)"} ([1-9]\d*)',
                                                              node.exec("curl", "-s", "--noproxy", "*", f"http://{node.ip}/metrics").stdout)))


def test_the_json_of_an_armed_host_can_be_sent_back(api, number):
    shown = api.node.pxectl("-o", "json", "host", "show", "canary").stdout
    assert "error" not in api.call("/../hosts/canary", "-X", "PUT", "-d", shown)
    assert api.node.pxectl("-o", "json", "host", "show", "canary").stdout == shown


def test_a_list_of_changes_follows_the_wait(api):
    known, cursor = {}, "0"

    def update():
        nonlocal cursor
        reply = api.call(f"/../boot-once?next_boots=true&cursor={cursor}")
        assert reply["changes_only"] == (cursor != "0")
        cursor = reply["cursor"]
        known.update(statuses(reply))
        return [known.get(host) for host in ("old", "broken")]

    assert update() == ["SUCCEEDED", "FAILED"]
    number = start_rollout(api.node)
    assert update() == ["WAITING", "WAITING"]
    api.node.pxectl("rollout", "pause", number)
    api.node.pxectl("boot", "cancel", "broken")
    assert update() == ["WAITING", "FAILED"]
    api.node.pxectl("rollout", "cancel", number, "--yes")
    assert update() == ["SUCCEEDED", "FAILED"] and selected(api.node, "waiting") == []


def test_the_page_agrees(api, number, client, browser):  # noqa: F811
    assert client.udhcpc()
    user = User(browser)
    user.sign_in(api.node, api.token)
    user.click("#installations")
    user.sees("spared", "1 succeeded")
    assert browser.js("[...document.querySelectorAll('.grid .row a')].map((link) => link.textContent)") == ["canary", "spared"]
    user.click("#machines")
    user.listed()
    pills = browser.js("[...document.querySelectorAll('tr .pill')].map((pill) => pill.textContent)")
    assert pills == ["waiting", "armed", "waiting", "waiting", "installed"]
    user.click("old")
    user.sees(f"patient, waiting in rollout {number}")


def test_ansible_takes_a_waiting_host_out_of_its_rollout(api, number, ansible):  # noqa: F811
    def cancel(host, **more):
        return {"pxecluster.pxe.boot_once": {"host": host, "state": "absent"}, **more}

    tasks = [cancel("broken", check_mode=True), cancel("new"), cancel("old"), cancel("new")]
    results = ansible.play(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    assert changed(results) == [True, True, True, False] and selected(api.node, "waiting") == ["broken"]
    assert [results[2]["diff"][side]["summary"]["status"] for side in ("before", "after")] == ["ONCE_STATUS_WAITING", "ONCE_STATUS_SUCCEEDED"]
