"""Every view of an installation shows the same state and cause.

The machines of one rollout all start together, because most causes are concluded from 30 s of silence."""

import re
import signal

import pytest
from page_user import User
from rollout_api import Rollouts
from test_ansible import ansible  # noqa: F401 (fixture)
from test_causes import IPXE, LOCAL, OTHER_UUID, RISCV, UEFI, UUID, Scripted, add_profiles, boots, run_until
from test_page import browser  # noqa: F401 (fixture)
from test_top import Terminal

from lab import make_disk, wait_for

pytestmark = pytest.mark.full


def install(machine):
    return machine.dhcp(*IPXE).get(f"boot/{machine.mac}.ipxe?arch=0&boot=1a", "os/vmlinuz", "os/initrd.img").dhcp()


def fail_first_boot(machine):
    install(machine).report("status=ok").dhcp(*UEFI)
    token = f"try.{machine.node.json('boot', 'show', machine.name)['armed_ms']}.1"
    machine.client.run("curl", "-sf", "--noproxy", "*", "-d", "result=failed&text=no+mirror",
                       f"http://{machine.node.ip}/phone-home/{machine.mac}/{token}?status=first-boot")


# The status, the cause, and what the machine does.
SITUATIONS = {
    "secure-boot": ("STALLED", "SECURE_BOOT", lambda m: m.loader(UEFI)),
    "no-address": ("STALLED", "NO_ADDRESS", lambda m: m.discover("10.92.0.1")),
    "no-loader": ("STALLED", "NO_LOADER", lambda m: m.dhcp(*RISCV)),
    "download": ("STALLED", "TRANSFER_FAILED", lambda m: m.script().abort("os/vmlinuz")),
    "old-system": ("STALLED", "INITRD_NOT_REQUESTED", lambda m: m.script().get("os/vmlinuz").dhcp()),
    "absent": ("ARMED", "NOT_SEEN", lambda m: None),
    "busy": ("RUNNING", "NONE", install),
    "works": ("SUCCEEDED", "NONE", lambda m: install(m).report("status=ok")),
    "no-disk": ("FAILED", "ONCE_FAILED", lambda m: install(m).report("status=failed&text=no+disk")),
    "first-boot": ("FAILED", "FIRST_BOOT_FAILED", fail_first_boot),
}


def summary(node, host):
    return node.json("--node", node.name, "boot", "show", host)["summary"]


def reaches(node, host, status, cause):
    wanted = {"status": f"ONCE_STATUS_{status}", "cause": f"BOOT_CAUSE_{cause}"}
    return wait_for(f"{wanted} for {host}", lambda: wanted.items() <= (found := summary(node, host)).items() and found, every=1)


@pytest.fixture(scope="module")
def node(lab):
    node = lab.nodes[0]
    add_profiles(lab)
    node.pxectl("subnet", "add", "poolless", "10.92.0.0/24")
    return node


@pytest.fixture(scope="module")
def rollouts(lab):
    return Rollouts(lab)


@pytest.fixture(scope="module")
def machines(lab, node, rollouts):
    """They are rollout 1. The last node misses all of their requests."""
    made = {name: Scripted(lab, name, number, LOCAL) for number, name in enumerate(SITUATIONS)}
    node.pxectl("boot", "once", *made, "patient", "--batch", "20", "--detach", "--yes")
    wait_for("the arming", lambda: set(rollouts.states(1)) == {"ARMED"})
    lab.nodes[2].kill(signal.SIGTERM)
    # A boot that begins just after a node's failure has no certain cause.
    wait_for("the outage", lambda: any(row["silent_ms"] > 11000 for row in node.json("status", check=False)["nodes"]), every=1)
    for name, (_, _, act) in SITUATIONS.items():
        act(made[name])
    for name, (status, cause, _) in SITUATIONS.items():
        made[name].summary = reaches(node, name, status, cause)
        # Another node may have recorded the cause up to a second earlier. If the last node returned meanwhile, this one would suspect missed events.
        if status == "STALLED":
            wait_for(f"the history of {name}", lambda: boots(node, made[name].mac)[0]["cause"] == f"BOOT_CAUSE_{cause}")
    lab.nodes[2].start()
    lab.wait_equal()
    return made


def shows(text, machine):
    """Does one line have the host, its state and its cause? The line of a success has its duration instead."""
    reason = "" if machine.summary["status"] == "ONCE_STATUS_SUCCEEDED" else machine.summary["reason"]
    return re.search(".*".join(map(re.escape, (machine.name, machine.summary["word"], reason))), text)


def test_the_nodes_the_commands_and_the_api_agree(lab, node, machines, rollouts):
    late = lab.nodes[2]
    table, listed = late.pxectl("rollout", "show", "1"), rollouts.show(1)
    followed = late.pxectl("rollout", "show", "1", "--wait", "--timeout", "1s", check=False)
    for machine, host in zip(machines.values(), listed["hosts"], strict=True):
        assert [summary(each, machine.name) for each in lab.nodes] + [host["boot"]["summary"]] == [machine.summary] * 4
        waited = late.pxectl("boot", "show", machine.name, "--wait", "--timeout", "1s", check=False)
        assert waited.returncode == (machine.name != "works")
        for text in (waited.stdout + waited.stderr, table.stdout, followed.stdout):
            assert shows(text, machine), (machine.summary, text)
        if machine.summary["word"] == "stalled" or machine.name == "first-boot":
            boot = boots(node, machine.mac)[0]
            assert [boot["cause"], boot["why"], boot["advice"]] == [machine.summary[name] for name in ("cause", "reason", "advice")]
            assert boot["advice"] in waited.stderr and boot["advice"] in table.stderr
    for rollout in listed["rollouts"] + late.json("rollout", "list")["rollouts"]:
        assert [rollout[name] for name in ("done", "failed", "active", "stalled", "retryable")] == [1, 2, 7, 5, 1]
    assert "1 succeeded, 2 failed, 1 still armed, 5 stalled, 1 still installing" in table.stdout
    assert {host["text"] for host in listed["hosts"] if host["state"] == "ROLLOUT_HOST_ARMED"} == {""}
    assert re.search(r"state +armed \(stalled\)", node.pxectl("boot", "show", "secure-boot").stdout)


def test_a_playbook_agrees(machines, ansible):  # noqa: F811
    done = ansible.task("boot_once", host="secure-boot", profile="patient", wait_until="installed", wait_timeout=0)
    assert done["failed"] and not done["changed"] and shows(done["msg"], machines["secure-boot"]), done
    assert done["object"]["summary"] == machines["secure-boot"].summary


def test_top_agrees(node, machines):
    top = Terminal(node, "--node", node.name, "top", rows=60, cols=200)
    try:
        top.wait_for(r"^. \d\d:\d\d\S* +first-boot .*failed")
        top.wait_for(r"^. \d\d:\d\d\S* +secure-boot .*Secure Boot")
        top.wait_for(r"^. \d\d:\d\d\S* +no-loader .*stalled")
    finally:
        top.press("q")
        top.end()


def test_the_page_agrees(node, machines, rollouts, client, browser):  # noqa: F811
    def check_rows(selector):
        rows = f"[...document.querySelectorAll('{selector}')]"
        text = "\n".join(browser.js(f"{rows}.map((row) => row.textContent)"))
        assert [name for name, machine in machines.items() if not shows(text, machine)] == [], text
        assert browser.js(f"{rows}.filter((row) => row.querySelector('.good')).map((row) => row.querySelector('a').textContent)") == ["works"]

    assert client.udhcpc()
    user = User(browser)
    user.sign_in(node, rollouts.token)
    user.sees("2 one-time boots failed", "5 one-time boots stalled", "installed 1",
              *(machines[name].summary["reason"] for name in ("first-boot", "download")))
    rows = browser.js("[...document.querySelectorAll('a.boot')].map((row) => row.textContent)")
    assert [row for row in rows if "failed after" in row and not re.search("no-disk|first-boot", row)] == [] and rows
    user.picture("views-overview")
    user.click("#installations")
    text = user.sees("Rollout 1", "secure-boot")
    assert [text.count(share) for share in ("1 succeeded", "2 failed", "5 stalled")] == [2, 2, 2], text
    check_rows(".grid .row")
    user.picture("views-installations")
    user.click("Rollout 1: patient")
    user.sees("batches of 20")
    check_rows("table.hosts tr")
    user.picture("views-rollout")


def test_a_stall_ends_when_the_machine_proceeds(node, machines):
    machines["secure-boot"].dhcp(*IPXE)
    reaches(node, "secure-boot", "ARMED", "NONE")
    install(machines["secure-boot"]).report("status=ok")
    reaches(node, "secure-boot", "SUCCEEDED", "NONE")


def test_a_barred_machine_stalls_a_plain_boot_and_fails_in_a_rollout(lab, node, machines, rollouts):
    plain, rolled = (Scripted(lab, f"barred{i}", 110 + i, (*LOCAL, "--uuid", f"{UUID[:-1]}{i}")) for i in range(2))
    node.pxectl("boot", "once", plain.name, "patient")
    number = rollouts.start([rolled.name], "patient")
    for machine in (plain, rolled):
        machine.dhcp(*UEFI, *OTHER_UUID)
    assert "UUID" in reaches(node, plain.name, "STALLED", "ERASURE_BARRED")["reason"]
    assert "UUID" in node.pxectl("rollout", "show", str(number), "--wait", check=False).stdout
    assert summary(node, rolled.name)["status"] == "ONCE_STATUS_FAILED" and "UUID" in summary(node, rolled.name)["reason"]


def test_commands_change_no_boot_and_a_new_arming_forgets_the_stall(node, machines):
    machine = Scripted(node.lab, "rearmed", 100, LOCAL).install("patient")
    wait_for("the installer", lambda: boots(node, machine.mac)[0]["state"] == "BOOT_INSTALLING")
    for name in ("rearmed", "no-loader"):
        before = boots(node, name)
        node.cancel("boot", name)
        for command in (("boot", "once", name, "patient"), ("host", "set", name, "--locked", "yes"), ("host", "set", name, "--locked", "no")):
            node.pxectl("--yes", *command)
        done = node.pxectl("boot", "once", name, "patient", "--time-limit", "5s", "--again", "--wait", "--yes", check=False)
        assert done.returncode == 1 and reaches(node, name, "FAILED", "NOT_SEEN")["advice"] in done.stderr, done
        wait_for("the rollout's event", lambda n=name: "failed patient in rollout" in node.pxectl("boot", "log", n).stdout)
        assert boots(node, name) == before


def test_a_time_limit_fails_a_stalled_boot_in_the_history_too(lab, node, machines, rollouts):
    machine = Scripted(lab, "overdue", 102, LOCAL)
    number = rollouts.start(["overdue"], "patient", time_limit_s=50)
    wait_for("the arming", lambda: rollouts.states(number) == ["ARMED"])
    machine.loader(UEFI)
    reason = reaches(node, "overdue", "STALLED", "SECURE_BOOT")["reason"]
    waited = node.pxectl("boot", "show", "overdue", "--wait", check=False)
    assert waited.returncode == 1 and waited.stdout.startswith("overdue: disarmed: ") and reason in waited.stdout
    wait_for("the failure", lambda: boots(node, "overdue")[0]["state"] == "BOOT_FAILED")
    assert boots(node, "overdue")[0]["why"] == reason and reason in rollouts.show(number)["hosts"][0]["text"]


def test_a_failed_first_boot_fails_a_finished_rollout_and_is_not_retried(lab, node, machines, rollouts):
    machine = Scripted(lab, "late", 101, LOCAL)
    number = rollouts.start(["late"], "patient")
    fail_first_boot(machine)
    assert node.pxectl("rollout", "show", str(number), "--wait", check=False).returncode == 1
    node.pxectl("rollout", "resume", str(number), "--retry-failed", "--yes", check=False)
    table = rollouts.show(number)
    assert (table["rollouts"][0]["state"], table["hosts"][0]["attempts"], rollouts.states(number)) == ("ROLLOUT_FAILED", 1, ["FAILED"])


@pytest.mark.vm
def test_real_firmware_with_secure_boot_stalls_an_installation(lab, node):
    machine = lab.machine("secure", "52:54:00:7d:01:01", "uefi-secure", disk=make_disk(lab.dir / "secure.disk"))
    node.pxectl("host", "add", "real", "--mac", machine.mac, *LOCAL)
    node.pxectl("boot", "once", "real", "patient")
    run_until(machine, "Access Denied")
    reason = reaches(node, "real", "STALLED", "SECURE_BOOT")["reason"]
    assert reason in node.pxectl("boot", "show", "real", "--wait", "--timeout", "1s", check=False).stderr
