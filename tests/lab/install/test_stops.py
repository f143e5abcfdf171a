"""Every stop of an installation stops, and every success is true (P10). A DHCP client and curl play the machine."""

import re
import urllib.parse

import pytest
from test_erase import host, load_installer, permit, read_answers, reply  # noqa: F401 (a fixture)
from test_install_states import IPXE, make_host  # noqa: F401 (a fixture)

from lab import wait_for

pytestmark = pytest.mark.full


@pytest.fixture
def machine(host):  # noqa: F811
    return host


def arm(machine, *options):
    return machine.node.pxectl("boot", "once", machine.name, machine.profile, *options)


def start_rollout(machine):
    arm(machine, "--detach")
    wait_for("the arming", lambda: "PHASE_ARMED" in machine.node.pxectl("-o", "json", "boot", "show", machine.name, check=False).stdout)
    machine.lab.wait_equal()
    return machine.once()["rollout"]


def phone_home(machine):
    """The path of {{phone_home}} in the answers that the machine has read last."""
    return urllib.parse.urlsplit(machine.permit_path).path


def succeed(machine, path=None):
    return reply(machine, f"{path or phone_home(machine)}?status=ok")[0]


def phase(machine):
    return machine.once()["phase"].removeprefix("PHASE_")


def cancel(machine):
    return machine.node.cancel("boot", machine.name)


@pytest.mark.parametrize("stop", ["CANCEL", "LOCK", "ROLLOUT"])
@pytest.mark.parametrize("has_permit", [False, True])
def test_a_stop_leaves_no_try_and_no_further_permit(machine, stop, has_permit):
    number = start_rollout(machine)
    load_installer(machine)
    assert not has_permit or permit(machine)[0] == 200
    done = machine.node.pxectl(*{"CANCEL": ("boot", "cancel", machine.name), "LOCK": ("host", "set", machine.name, "--locked", "yes"),
                                 "ROLLOUT": ("rollout", "cancel", number)}[stop], check=False)
    assert done.returncode == (has_permit and stop != "LOCK"), done
    assert machine.once()["stop"] == f"ONCE_STOP_{stop}"
    machine.node.pxectl("host", "set", machine.name, "--locked", "no")
    assert has_permit or permit(machine)[0] == 403

    def restart():
        """A cluster that has just gained its quorum waits for queued results before it concludes anything from a restart."""
        assert not machine.boot() and permit(machine, "k2")[0] == 403
        return machine.once()["state"] == "ONCE_FAILED"
    wait_for("the failure", restart)


def test_an_installer_that_has_its_permit_may_finish_after_a_stop(machine):
    arm(machine)
    load_installer(machine)
    assert permit(machine)[0] == 200
    assert "CANCELLED_PERMITTED" in str(cancel(machine)) and phase(machine) == "CANCELLED"
    assert succeed(machine) == 200 and phase(machine) == "SUCCEEDED"


def test_an_installer_that_reports_nothing_can_be_cancelled_until_it_has_its_permit(machine):
    machine.node.pxectl("profile", "set", machine.profile, "--ends", "address")
    arm(machine)
    load_installer(machine)
    wait_for("the installer's address to be noted", lambda: phase(machine) == "RUNNING")
    assert "CANCELLED_NO_PERMIT" in str(cancel(machine))
    assert permit(machine)[0] == 403


def test_a_cancel_judges_by_what_the_machine_has_loaded(machine):
    answers, plain = machine.client.dir / "answers", machine.client.dir / "plain"
    plain.write_text("{{phone_home}}")
    machine.node.pxectl("profile", "set", machine.profile, "--template", f"answers={plain}")
    arm(machine)
    load_installer(machine)
    machine.node.pxectl("profile", "set", machine.profile, "--template", f"answers={answers}")
    assert "CANCELLED_MAY_ERASE" in str(cancel(machine))


def test_a_profile_that_begins_to_erase_disarms_its_hosts(make_host):  # noqa: F811
    machine = make_host()
    arm(machine)
    changed = machine.node.pxectl("profile", "set", machine.profile, "--ends", "report")
    assert machine.name in changed.stderr and "disarmed" in changed.stderr
    assert phase(machine) == "CANCELLED" and not machine.boot()


def test_a_running_installation_completes_the_same_command_repeated(machine):
    arm(machine)
    load_installer(machine)
    assert permit(machine)[0] == 200
    arm(machine)
    assert succeed(machine) == 200 and phase(machine) == "SUCCEEDED"
    assert not machine.boot()


def test_a_repeated_command_says_what_becomes_of_the_running_installer(machine):
    arm(machine)
    load_installer(machine)
    assert "A restart interrupts that installation" in arm(machine).stderr
    machine.node.pxectl("host", "set", machine.name, "--var", "role=db")
    assert "will now get no permit" in arm(machine).stderr and permit(machine)[0] == 403
    load_installer(machine)
    assert permit(machine, "k2")[0] == 200
    assert "has begun to erase its disk" in arm(machine).stderr and succeed(machine) == 200
    waited = machine.node.pxectl("boot", "show", machine.name, "--wait")
    assert f"{machine.name}: installed by the installer that was already running" in waited.stdout
    assert "serial S1&), in try 1 of an earlier arming" in machine.node.pxectl("boot", "show", machine.name).stdout
    assert [erasure["disk"]["name"] for erasure in machine.once()["earlier_erasures"]] == ["sda"]


def test_a_stop_that_comes_too_late_says_how_to_stop_the_installer(machine):
    arm(machine)
    load_installer(machine)
    assert permit(machine)[0] == 200
    assert "switch the machine off" in machine.node.pxectl("host", "set", machine.name, "--locked", "yes").stderr
    assert machine.node.pxectl("host", "set", machine.name, "--var", "a=b").stderr == ""
    machine.node.pxectl("host", "set", machine.name, "--locked", "no")
    assert "switch the machine off" in cancel(machine)["detail"]


def test_a_success_without_the_permit_is_a_failure(machine):
    arm(machine)
    load_installer(machine)
    succeed(machine)
    done = machine.node.pxectl("boot", "show", machine.name, "--wait", check=False)
    assert done.returncode == 1 and "no permit" in done.stdout + done.stderr


def test_the_token_of_an_earlier_arming_completes_nothing(machine):
    arm(machine)
    load_installer(machine)
    earlier = phone_home(machine)
    cancel(machine)
    arm(machine)
    load_installer(machine)
    assert permit(machine, "k2")[0] == 200
    succeed(machine, earlier)
    assert phase(machine) == "ERASING"
    assert succeed(machine) == 200 and phase(machine) == "SUCCEEDED"


def choose(machine, menu, profile):
    """Arms the host with a menu, and picks the item as iPXE does. Returns the item's script."""
    machine.node.pxectl("boot", "once", machine.name, menu)
    assert machine.client.udhcpc(*IPXE)
    lines = machine.script("1").splitlines()
    item = next(line.split()[1] for line in lines if line.startswith("item ") and profile in line.split())
    chain = next(line for line in lines if "chain " in line and "${selected}" in line)
    return machine.get(re.search(r"\$\{base\}(\S+)", chain)[1].replace("${selected}", item))


def add_menu(machine, is_built_in):
    if is_built_in:
        return "menu"
    machine.node.pxectl("profile", "add", f"menu-{machine.name}", "--menu-timeout", "9s", "--menu-item", "Disk=local",
                        "--menu-item", f"{machine.profile}={machine.profile}")
    return f"menu-{machine.name}"


@pytest.mark.parametrize("is_built_in", [True, False])
def test_a_one_time_menu_starts_an_item_and_serves_its_answers(make_host, healthy, is_built_in):  # noqa: F811
    machine = make_host()
    assert "vmlinuz" in choose(machine, add_menu(machine, is_built_in), machine.profile)
    machine.start_installer()
    wait_for("the end of the boot", lambda: phase(machine) == "SUCCEEDED")
    healthy.wait_equal()
    for node in healthy.nodes:
        machine.base = f"http://{node.ip}"
        assert machine.get(f"/t/{machine.client.mac}/answers") == f"answers of {machine.profile} for {machine.name}\n"
    assert "Booting from the local disk" in machine.script("2")


@pytest.mark.parametrize("is_built_in", [True, False])
def test_an_installer_from_a_one_time_menu_is_an_installation(machine, is_built_in):
    assert "vmlinuz" in choose(machine, add_menu(machine, is_built_in), machine.profile)
    machine.start_installer()
    read_answers(machine)
    assert permit(machine)[0] == 200 and phase(machine) == "ERASING"
    assert succeed(machine) == 200 and phase(machine) == "SUCCEEDED"
    assert "Booting from the local disk" in machine.script("2")


@pytest.mark.parametrize("is_built_in", [True, False])
def test_a_cancel_stops_an_installer_from_a_one_time_menu(machine, is_built_in):
    assert "vmlinuz" in choose(machine, add_menu(machine, is_built_in), machine.profile)
    machine.start_installer()
    read_answers(machine)
    assert "CANCELLED_NO_PERMIT" in str(cancel(machine))
    assert permit(machine)[0] == 403
