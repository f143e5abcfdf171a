"""Cancels, results and resets rest on recorded facts (P10). A DHCP client and curl play the machine."""

import urllib.parse
import uuid

import pytest
from controllers import Redfish
from test_erase import decided_script, host, load_installer, permit, read_answers, reply  # noqa: F401 (a fixture)
from test_install_states import IPXE, make_host  # noqa: F401 (a fixture)
from test_stops import arm, cancel, phase, succeed

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P10")]


@pytest.fixture
def machine(host):  # noqa: F811
    return host


@pytest.fixture
def blind(machine):
    """An armed host whose answers erase a disk without a permit."""
    (answers := machine.client.dir / "answers").write_text("clearpart --all\n{{phone_home}}\n")
    machine.node.pxectl("profile", "set", machine.profile, "--permit", "none", "--template", f"answers={answers}")
    arm(machine)
    machine.answers = f"/t/{machine.client.mac}/answers"
    assert machine.client.udhcpc()
    return machine


def fetch_answers(machine):
    """Returns the path of the report. A cluster that has just gained its quorum holds a try back."""
    text = wait_for("the answers", lambda: (got := reply(machine, machine.answers))[0] == 200 and got[1])
    return urllib.parse.urlsplit(text.split()[-1]).path


@pytest.mark.parametrize("declared, args, verdict", [("always", "console=ttyS0 quiet", "NO_PERMIT"), ("none", "quiet", "MAY_ERASE"),
                                                     ("always", "quiet partman/early_command=true", "MAY_ERASE"),
                                                     ("recipe-0123456789abcdef", "quiet", "MAY_ERASE")])
def test_a_cancel_is_in_time_only_if_the_permit_is_promised(machine, declared, args, verdict):
    machine.node.pxectl("profile", "set", machine.profile, "--permit", declared)
    machine.node.pxectl("host", "set", machine.name, "--more-args", args)
    arm(machine)
    load_installer(machine)
    assert cancel(machine)["cancelled"] == f"CANCELLED_{verdict}"
    assert permit(machine)[0] == 403


def test_a_success_needs_the_permit_that_undeclared_answers_mention(machine):
    assert machine.node.pxectl("profile", "set", machine.profile, "--permit", "yes", check=False).returncode == 2
    machine.node.pxectl("profile", "set", machine.profile, "--permit", "none")
    arm(machine)
    load_installer(machine)
    assert succeed(machine) == 200 and phase(machine) == "FAILED"


def test_an_installation_from_virtual_media_ends_the_arming(blind):
    assert succeed(blind, f"/phone-home/{blind.client.mac}") == 409 and phase(blind) == "ARMED"
    report = fetch_answers(blind)
    assert fetch_answers(blind) == report and blind.once()["tries"] == 0
    assert succeed(blind, report) == 200 and phase(blind) == "SUCCEEDED"
    wait_for("the answers to be withheld", lambda: reply(blind, blind.answers)[0] == 403)
    assert not blind.boot()


@pytest.mark.parametrize("is_cancelled", [False, True])
def test_answers_that_another_address_has_read_use_no_try_but_are_recorded(blind, is_cancelled):
    assert "clearpart" in blind.node.exec("curl", "-s", "--noproxy", "*", blind.base + blind.answers).stdout
    assert phase(blind) == "ARMED"
    if is_cancelled:
        arm(blind)
        assert cancel(blind)["cancelled"] == "CANCELLED_MAY_ERASE"
    else:
        assert succeed(blind, f"/phone-home/{blind.client.mac}") == 200 and phase(blind) == "FAILED"
        wait_for("the answers to be withheld", lambda: reply(blind, blind.answers)[0] in (403, 404))


@pytest.fixture
def second_job(machine):
    """An installer has its permit, and its host is then armed for answers that erase without one. Returns that installer's path for reports."""
    arm(machine)
    load_installer(machine)
    assert permit(machine)[0] == 200
    (answers := machine.client.dir / "answers").write_text("clearpart --all\n{{phone_home}}\n")
    machine.node.pxectl("profile", "set", machine.profile, "--permit", "none", "--template", f"answers={answers}")
    arm(machine)
    machine.answers = f"/t/{machine.client.mac}/answers"
    return machine.permit_path.partition("?")[0]


@pytest.mark.parametrize("is_repeated", [False, True])
def test_a_success_that_may_come_from_either_of_two_jobs_completes_neither(machine, second_job, is_repeated):
    report = fetch_answers(machine)
    assert fetch_answers(machine) == report
    if is_repeated:
        arm(machine)
    assert (succeed(machine, report), phase(machine)) == ((409, "ARMED") if is_repeated else (200, "FAILED"))


def test_an_earlier_installer_that_reads_its_answers_again_uses_no_try(machine, second_job):
    fetch_answers(machine)
    assert succeed(machine, second_job) == 200
    assert (phase(machine), machine.once()["tries"]) == ("ARMED", 0)
    assert machine.boot()


def test_a_restart_after_the_answers_is_another_try_even_without_a_number(blind):
    for tries in (1, 2):
        wait_for("the script", lambda: "vmlinuz" in blind.get(f"/boot/{blind.client.mac}.ipxe"))
        fetch_answers(blind)
        assert (phase(blind), blind.once()["tries"]) == ("RUNNING", tries)


def test_no_command_resets_a_writing_host_without_again(machine):
    node, bmc = machine.node, Redfish(machine.lab, "guard", 42)
    node.pxectl("host", "set", machine.name, "--bmc", bmc.url)
    node.pxectl("host", "power", "login", machine.name, "--user", "admin", "--password-file", "-", input="s3cret\n")
    cycle, once = ("host", "power", "cycle", machine.name), ("boot", "once", machine.name)

    def resets():
        return (bmc.dir / "log").read_text().count('ComputerSystem.Reset"')

    arm(machine)
    load_installer(machine)
    node.pxectl(*cycle, "--yes")
    assert permit(machine)[0] == 200
    before = resets()
    for change in (phase, arm, cancel):
        change(machine)
        for words in (cycle, (*once, "local", "--power-cycle"), (*once, machine.profile, "--power-cycle", "--detach")):
            done = node.pxectl("-o", "json", *words, "--yes", check=False)
            assert done.returncode == 7 and "may be writing" in done.stdout, done
    assert resets() == before
    node.pxectl(*cycle, "--yes", "--again")
    assert resets() > before
    node.pxectl("host", "power", "off", machine.name, "--yes")
    assert succeed(machine) == 200
    node.pxectl(*cycle, "--yes")

    node.pxectl("profile", "set", machine.profile, "--every-boot", "yes")
    node.pxectl("host", "set", machine.name, "--profile", machine.profile)
    load_installer(machine)
    assert permit(machine, "k2")[0] == 200
    for words in (cycle, (*once, "local", "--power-cycle")):
        assert node.pxectl(*words, "--yes", check=False).returncode == 7
    assert succeed(machine, f"/phone-home/{machine.client.mac}") == 200
    node.pxectl(*cycle, "--yes")


def test_a_host_that_was_switched_off_is_not_writing(machine):
    node, bmc = machine.node, Redfish(machine.lab, "off", 43)
    node.pxectl("host", "set", machine.name, "--bmc", bmc.url)
    node.pxectl("host", "power", "login", machine.name, "--user", "admin", "--password-file", "-", input="s3cret\n")

    def power(action):
        return node.pxectl("host", "power", action, machine.name, "--yes", check=False).returncode

    arm(machine)
    load_installer(machine)
    for run, change in (("k1", phase), ("k2", cancel)):
        assert permit(machine, run)[0] == 200
        change(machine)
        assert [power("cycle"), power("off"), power("cycle")] == [7, 0, 0]


@pytest.mark.parametrize("declared, address, after_refusal", [("always", 44, 0), ("none", 45, 7)])
def test_a_usual_installer_that_got_no_permit_is_not_writing(machine, declared, address, after_refusal):
    node, bmc = machine.node, Redfish(machine.lab, declared, address)
    node.pxectl("profile", "set", machine.profile, "--permit", declared, "--every-boot", "yes")
    node.pxectl("host", "set", machine.name, "--bmc", bmc.url, "--profile", machine.profile)
    node.pxectl("host", "power", "login", machine.name, "--user", "admin", "--password-file", "-", input="s3cret\n")
    load_installer(machine)
    for profile, status, code in (("local", 403, after_refusal), (machine.profile, 200, 7), ("local", 403, 7)):
        node.pxectl("host", "set", machine.name, "--profile", profile)
        assert permit(machine)[0] == status
        assert node.pxectl("host", "power", "cycle", machine.name, "--yes", check=False).returncode == code


def wait_for_failure(machine):
    done = machine.node.pxectl("boot", "show", machine.name, "--wait", "--timeout", "20s", check=False)
    assert done.returncode == 1, done
    return done.stdout + done.stderr


@pytest.mark.parametrize("ends", ["address", "report"])
def test_a_host_that_checks_its_answers_is_installed_at_its_next_boot(blind, ends):
    blind.node.pxectl("profile", "set", blind.profile, "--ends", ends)
    said = blind.node.pxectl("boot", "once", blind.name, blind.profile, "--tries", 1).stdout
    assert "may start 1 time from the network, and may erase without a permit" in said
    fetch_answers(blind)
    assert (phase(blind), blind.once()["tries"]) == ("ARMED", 0)
    assert blind.boot()


def test_the_old_system_cannot_complete_an_installation_by_fetching_its_answers(blind):
    fetch_answers(blind)
    assert succeed(blind, f"/phone-home/{blind.client.mac}") == 200
    assert "no try had begun" in wait_for_failure(blind)


@pytest.mark.parametrize("declared", ["always", "none"])
def test_a_recreated_vm_is_installed(machine, declared):
    machine.node.pxectl("profile", "set", machine.profile, "--permit", declared)
    for board in (uuid.uuid4() for _ in range(3)):
        arm(machine)
        assert machine.client.udhcpc(*IPXE, "-x", f"97:00{board.hex}")
        assert "vmlinuz" in decided_script(machine, board.hex[:8])
        read_answers(machine)
        assert permit(machine, board.hex)[0] == 200 and succeed(machine) == 200 and phase(machine) == "SUCCEEDED"


@pytest.mark.parametrize("declared", ["always", "none"])
def test_a_repeated_command_does_not_disturb_the_installer_that_is_loading(machine, declared):
    machine.node.pxectl("profile", "set", machine.profile, "--permit", declared)
    arm(machine)
    load_installer(machine)
    done = machine.node.pxectl("boot", "once", machine.name, machine.profile)
    assert "requests a permit" in done.stdout and "no permit" not in done.stderr
    assert permit(machine)[0] == 200 and succeed(machine) == 200 and phase(machine) == "SUCCEEDED"
    assert not machine.boot()


@pytest.mark.parametrize("way, address", [("ROM", 46), ("iPXE", 47), ("usual", 48), ("result", 49)])
def test_an_installer_without_a_report_is_writing_only_until_the_machine_boots_its_disk(blind, way, address):
    node, bmc = blind.node, Redfish(blind.lab, f"disk{address}", address)
    node.pxectl("host", "set", blind.name, "--bmc", bmc.url)
    node.pxectl("host", "power", "login", blind.name, "--user", "admin", "--password-file", "-", input="s3cret\n")
    node.pxectl("profile", "set", blind.profile, "--ends", "address")

    def cycle():
        return node.pxectl("host", "power", "cycle", blind.name, "--yes", check=False).returncode

    if way == "usual":
        cancel(blind)
        node.pxectl("profile", "set", blind.profile, "--every-boot", "yes")
        node.pxectl("host", "set", blind.name, "--profile", blind.profile)
    assert blind.boot() and blind.client.udhcpc()
    wait_for("the installer", lambda: way == "usual" or phase(blind) == "UNKNOWN")
    node.pxectl("host", "set", blind.name, "--profile", "local")
    assert cycle() == 7
    if way == "result":
        assert succeed(blind, f"/phone-home/{blind.client.mac}") == 200
    else:
        assert blind.client.udhcpc(*(IPXE if way == "iPXE" else IPXE[:4]))
    wait_for("the end of the guard", lambda: cycle() == 0)
