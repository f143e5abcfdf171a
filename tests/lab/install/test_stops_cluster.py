"""An installation that is running while its cluster is upgraded or recovered ends rightly (P10)."""

import contextlib
import os
import shutil
import signal
import uuid
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab
from previous_release import PREVIOUS, built, needs_previous
from test_erase import load_installer, permit, read_answers, reply
from test_install_states import Host
from test_stops import arm, cancel, phase, succeed

from lab import remove, wait_for

pytestmark = pytest.mark.full


@contextlib.contextmanager
def cluster(files, nodes, release=None):
    """If a release has set it up, its nodes now run this version, and the upgrade is not finished."""
    name = f"pxo{os.getpid()}"
    try:
        lab = make_lab(name, nodes)
        for node in lab.nodes:
            node.bin = built(release) if release else node.bin
        lab.form()
        for node in lab.nodes if release else []:
            assert node.kill(signal.SIGTERM) == 0
            node.bin = Path(BUILD)
            node.start()
        lab.wait_equal()
        one = lab.nodes[0]
        one.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        one.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        one.pxectl("image", "add-loaders", "ipxe")
        one.pxectl("image", "push", "tiny", files)
        yield lab
        finish(lab)
    finally:
        remove(name)


def add_host(lab, number, *options):
    return Host(lab, lab.client(f"c{number}", f"52:54:00:79:01:{number:02x}"), *options)


def add_installed_host(lab, number):
    """Its installer's answers are the URL of the permit."""
    machine = add_host(lab, number, "--ends", "report")
    (machine.client.dir / "answers").write_text("{{permit_url}}")
    machine.node.pxectl("profile", "set", machine.profile, "--template", f"answers={machine.client.dir / 'answers'}")
    return machine


@needs_previous
def test_installations_run_on_while_the_upgrade_is_finished(files):
    with cluster(files, 1, PREVIOUS) as lab:
        machines = writing, loaded, restarted, cancelled, done = [add_installed_host(lab, number) for number in range(1, 6)]
        for machine in machines:
            arm(machine)
            load_installer(machine)
            assert machine is loaded or permit(machine)[0] == 200
        assert succeed(done) == 200
        lab.nodes[0].pxectl("cluster", "upgrade", "--yes")

        assert phase(writing) == "ERASING" and permit(writing)[0] == 200 and permit(loaded)[0] == 200
        restarted.boot_again()
        read_answers(restarted)
        assert permit(restarted, "k2")[0] == 200 and restarted.once()["tries"] == 2
        for machine in (writing, loaded, restarted):
            assert succeed(machine) == 200
        assert "CANCELLED_PERMITTED" in str(cancel(cancelled))
        for machine in machines:
            assert phase(machine) == ("CANCELLED" if machine is cancelled else "SUCCEEDED")
            assert not machine.boot() and permit(machine, "k3")[0] == 403


@pytest.mark.parametrize("release", [None, pytest.param(PREVIOUS, marks=needs_previous)])
def test_a_success_that_the_survivor_of_two_has_acknowledged_outlasts_its_recovery(files, release):
    with cluster(files, 2, release) as lab:
        one, two = lab.nodes
        acknowledged, late, plain, late_and_plain = machines = [add_installed_host(lab, number) for number in range(1, 5)]
        for machine in machines:
            arm(machine)
            load_installer(machine)
            assert permit(machine)[0] == 200
        lab.wait_equal()
        two.kill()
        one.wait_no_quorum()
        assert succeed(acknowledged) == 200
        assert succeed(plain, f"/phone-home/{plain.client.mac}") == 200
        assert one.kill(signal.SIGTERM) == 0
        one.pxectl("cluster", "recover", "--yes")
        one.start()
        lab.wait_serving()

        wait_for("the acknowledged success", lambda: phase(acknowledged) == "SUCCEEDED")
        wait_for("the acknowledged success without a token", lambda: phase(plain) == "SUCCEEDED")
        succeed(late_and_plain, f"/phone-home/{late_and_plain.client.mac}")
        assert phase(late_and_plain) == "SUCCEEDED", "a pair loses no try"
        assert succeed(late) == 200 and phase(late) == "SUCCEEDED"
        assert "vmlinuz" not in acknowledged.script("2") + plain.script("2") + late.script("2")


def test_a_host_that_is_armed_in_an_old_copy_of_a_pair_is_not_erased_again(files):
    with cluster(files, 2) as lab:
        one, two = lab.nodes
        machine = add_installed_host(lab, 1)
        arm(machine)
        lab.wait_equal()
        assert one.kill(signal.SIGTERM) == 0
        shutil.copytree(one.dir / "data", lab.dir / "snapshot", ignore=shutil.ignore_patterns("*.sock"))
        one.start()
        lab.wait_serving()
        load_installer(machine)
        assert permit(machine)[0] == 200 and succeed(machine) == 200
        for node in (two, one):
            node.kill()

        shutil.copytree(lab.dir / "snapshot", one.dir / "data", dirs_exist_ok=True)
        (lab.dir / "boot_id").write_text(f"{uuid.uuid4()}\n")
        one.exec("sh", "-c", 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', lab.dir / "boot_id",
                 Path(BUILD) / "ctl" / "pxectl", "--dir", one.conf, "cluster", "recover", "--yes")
        one.start()
        lab.wait_serving()
        assert machine.once()["stop"] == "ONCE_STOP_RECOVERY"
        assert "vmlinuz" not in machine.script("2")


def test_an_installer_gets_its_answers_at_its_first_request_after_a_pair_has_restarted(files):
    with cluster(files, 2) as lab:
        machine = add_host(lab, 1, "--ends", "report")
        (answers := machine.client.dir / "answers").write_text("clearpart --all\n{{permit_url}}\n")
        machine.node.pxectl("profile", "set", machine.profile, "--template", f"answers={answers}")
        arm(machine)
        assert machine.boot()
        assert machine.node.kill(signal.SIGTERM) == 0
        machine.node.start()
        lab.wait_serving()
        assert reply(machine, f"/t/{machine.client.mac}/answers")[0] == 200
