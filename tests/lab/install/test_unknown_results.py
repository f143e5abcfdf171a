"""No interface reports a success or a stop that the cluster has not seen. A DHCP client and curl play the machines."""

import itertools
import json
import urllib.parse

import pytest
from page_user import User
from rollout_api import Rollouts
from test_ansible import ansible  # noqa: F401 (fixture)
from test_causes import IPXE, LOCAL, Scripted, boots
from test_page import browser  # noqa: F401 (fixture)
from test_top import Terminal
from test_views import install, reaches
from windows_media import write

from lab import wait_for

pytestmark = pytest.mark.full
NUMBERS = itertools.count()


@pytest.fixture(scope="module")
def api(lab):
    """The profile `own` erases, requests no permit, and needs no report. `patient` is an installation, and `os` is not known to erase."""
    rollouts, node = Rollouts(lab), lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "os", write(lab.dir / "os", {"vmlinuz": b"kernel", "initrd.img": b"initrd", "answers": b"{{phone_home}}"}))
    for name, options in {"os": (), "patient": ("--ends", "report"),
                          "own": ("--erases", "yes", "--ends", "address", "--template", f"answers={lab.dir / 'os' / 'answers'}")}.items():
        node.pxectl("profile", "add", name, "--image", "os", "--kernel", "vmlinuz", "--initrd", "initrd.img", *options)
    return rollouts


def machine_of(api, name):
    return Scripted(api.lab, name, next(NUMBERS), LOCAL)


def get(machine, path):
    return machine.client.run("curl", "-s", "--noproxy", "*", f"http://{machine.node.ip}{path}").stdout


def start(machine):
    """The installer requests an address, and reads its answers after the boot has ended."""
    reaches(install(machine).node, machine.name, "UNKNOWN", "NO_RESULT")
    machine.phone_home = urllib.parse.urlsplit(get(machine, f"/t/{machine.mac}/answers")).path
    return machine


def started(api, name):
    machine = machine_of(api, name)
    api.node.pxectl("boot", "once", name, "own")
    return start(machine)


def post(api, path, body=None):
    """The status and the body."""
    text = api.node.exec("curl", "-s", "--noproxy", "*", "--cacert", api.lab.dir / "ca.pem", "-H", f"Authorization: Bearer {api.token}",
                         "-w", "\n%{http_code}", "-d", json.dumps(body or {}), f"https://{api.node.ip}:7443/api/v1{path}").stdout
    answer, _, status = text.rpartition("\n")
    return int(status), json.loads(answer)


def code(api, *words):
    return api.node.pxectl(*words, check=False).returncode


def test_every_view_shows_an_unknown_result(api, ansible, client, browser):  # noqa: F811
    node, machine = api.node, started(api, "silent")
    once = node.json("boot", "show", "silent")
    assert (once["phase"], once["state"], once["summary"]["word"]) == ("PHASE_UNKNOWN", "ONCE_UNKNOWN", "unknown")
    waited = node.pxectl("boot", "show", "silent", "--wait", check=False)
    assert waited.returncode == 10 and waited.stdout.startswith("silent: unknown"), waited
    for word, names in (("unknown", ["silent"]), ("succeeded", [])):
        assert node.pxectl("-o", "name", "host", "list", f"phase={word}").stdout.split() == names
    wait_for("the history", lambda: boots(node, machine.mac)[0]["state"] == "BOOT_UNKNOWN")
    assert "unknown own" in node.pxectl("boot", "log", "silent").stdout
    wait_for("the metrics", lambda: all(f'pxecluster_one_time_boots{{phase="{phase}"}} {count}\n' in get(machine, "/metrics")
                                        for phase, count in (("unknown", 1), ("succeeded", 0))))
    top = Terminal(node, "--node", node.name, "top", rows=60, cols=200)
    try:
        top.wait_for(r"silent .*unknown")
    finally:
        top.press("q")
        top.end()

    task = {"host": "playbook", "profile": "own", "serial": 1}
    other = machine_of(api, "playbook")
    assert ansible.task("boot_once", **task, serial_is_new=True)["armed"]
    start(other)
    done = ansible.task("boot_once", **task, wait_until="installed")
    assert done["failed"] and "has no result" in done["msg"], done

    assert client.udhcpc()
    user = User(browser)
    user.sign_in(node, api.token)
    user.click("#installations")
    assert "succeeded" not in user.sees("silent", "2 unknown")

    assert "vmlinuz" not in get(machine.dhcp(*IPXE), f"/boot/{machine.mac}.ipxe?arch=0&boot=2b"), "the boot has ended"


@pytest.mark.parametrize("status, result, exit_code", [("ok", "SUCCEEDED", 0), ("failed", "FAILED", 1)])
def test_a_late_report_gives_the_result_to_the_boot_and_its_rollout(api, status, result, exit_code):
    machine = machine_of(api, f"late-{status}")
    number = api.start([machine.name], "own", together=True)
    start(machine)
    [rollout] = api.show(number)["rollouts"]
    assert (rollout["state"], rollout["done"], rollout["unknown"], api.states(number)) == ("ROLLOUT_UNKNOWN", 0, 1, ["UNKNOWN"])
    assert code(api, "rollout", "show", number, "--wait") == 10

    get(machine, f"/phone-home/{machine.mac}?status={status}")
    assert code(api, "boot", "show", machine.name, "--wait") == 10, "a report without the token may come from the old system"
    assert get(machine, f"{machine.phone_home}?status={status}") == "ok\n"
    once = api.node.json("boot", "show", machine.name)
    assert once["phase"] == f"PHASE_{result}" and "unknown" not in once["text"]
    assert code(api, "boot", "show", machine.name, "--wait") == code(api, "rollout", "show", number, "--wait") == exit_code
    assert api.show(number)["rollouts"][0]["retryable"] == 0


def test_a_wait_covers_every_matching_host(api):
    api.node.pxectl("boot", "once", (first := machine_of(api, "many-1")).name, "os")
    reaches(install(first).node, first.name, "SUCCEEDED", "NONE")
    assert code(api, "boot", "show", "many-*", "--wait") == 0
    started(api, "many-2")
    assert code(api, "boot", "show", "many-*", "--wait") == 10
    assert code(api, "boot", "show", "none-*", "--wait") == 6


def test_a_late_cancel_fails_in_every_interface(api, ansible):  # noqa: F811
    for name in ("stop-2", "by-api", "by-task", "by-playbook"):
        started(api, name)
    api.node.pxectl("boot", "once", machine_of(api, "stop-1").name, machine_of(api, "stop-3").name, "own", "--yes")
    done = api.node.pxectl("-o", "json", "boot", "cancel", "absent", "stop-*", check=False)
    report = json.loads(done.stdout)
    assert done.returncode == 1 and "cancelled_late" in [error["code"] for error in report["errors"]], done
    assert [(each["outcome"], each.get("cancelled")) for each in report["results"] if each["name"] != "absent"] == [
        ("done", "CANCELLED_NOT_LOADED"), ("failed", "CANCELLED_MAY_ERASE"), ("done", "CANCELLED_NOT_LOADED")]
    assert api.node.json("boot", "show", "stop-2")["phase"] == "PHASE_CANCELLED"

    status, answer = post(api, "/boot-cancel", {"host": "by-api"})
    assert (status, answer["code"], answer["error_code"], answer["cancelled"]) == (409, 1, "cancelled_late", "CANCELLED_MAY_ERASE")
    task = post(api, "/run/boot-cancel", {"hosts": ["by-task"]})[1]["id"]
    assert wait_for("the task", lambda: api.call(f"/../tasks/{task}").get("code")) == 1
    done = ansible.task("boot_once", host="by-playbook", state="absent")
    assert done["failed"] and done["changed"] and "may be erasing" in done["msg"], done


def test_the_cancel_of_a_rollout_fails_while_an_installer_may_be_erasing(api):
    idle, busy = machine_of(api, "idle"), machine_of(api, "busy")
    assert code(api, "rollout", "cancel", api.start([idle.name], "patient")) == 0
    number = api.start([busy.name, idle.name], "patient", again=True)
    reaches(install(busy).node, busy.name, "RUNNING", "NONE")
    done = api.node.pxectl("rollout", "cancel", number, check=False)
    assert done.returncode == 1 and "may be erasing a disk on busy." in done.stderr, done
    status, answer = post(api, f"/rollouts/{number}/cancel")
    assert (status, answer["error_code"]) == (409, "cancelled_late")
    assert api.show(number)["rollouts"][0]["state"] == "ROLLOUT_CANCELLED"
    busy.report("status=ok")
    assert code(api, "rollout", "cancel", number) == 0
