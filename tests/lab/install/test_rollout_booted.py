"""Which profiles a rollout accepts for --until booted. test_first_boot.py has the systems that report."""

import ipv6
import pytest
from disk_images import load_seed, make_image, push_placeholder_agent
from rollout_api import Rollouts
from ssh_keys import KEY
from test_install_states import Host

from lab import wait_for

pytestmark = pytest.mark.full


@pytest.fixture(scope="module")
def lab():
    """With one node, a change is committed after all that the node has proposed before."""
    with ipv6.segment(nodes=1, node_addresses=True, service=False, name="pxo") as made:
        made.rollouts = Rollouts(made)
        yield made


@pytest.fixture
def host(bootable, client):
    assert client.udhcpc()
    return Host(bootable, client, "--ends", "report")


def add_report(host):
    (host.client.dir / "answers").write_text("{{#installed.script}}{{installed.script}}{{/installed.script}}\n")
    host.node.pxectl("profile", "set", host.profile, "--template", f"answers={host.client.dir / 'answers'}")


def assert_refused(host, profile, cause):
    done = host.node.pxectl("boot", "once", host.name, profile, "--until", "booted", "--detach", "--yes", check=False)
    assert done.returncode != 0 and cause in done.stderr and "--until installed" in done.stderr, done
    assert "--until installed" in str(host.lab.rollouts.request([host.name], profile, until_booted=True))
    assert "vmlinuz" not in host.script("1")


def test_a_profile_that_cannot_report_is_refused_and_installs_by_default(host):
    assert_refused(host, host.profile, "its answers lack")
    number = host.node.json("boot", "once", host.name, host.profile, "--detach", "--yes")["rollout"]["number"]
    assert host.boot()
    host.report("status=ok")
    shown = host.node.pxectl("rollout", "show", str(number), "--wait").stdout
    assert "installed" in shown and "has started" not in shown


def test_a_host_that_has_turned_its_report_off_is_refused(host):
    add_report(host)
    host.node.pxectl("host", "set", host.name, "--var", "first_boot_report=no")
    assert_refused(host, host.profile, "first_boot_report")


def test_a_host_that_loses_its_report_during_the_rollout_fails_at_once(host):
    add_report(host)
    number = host.lab.rollouts.start([host.name], host.profile, until_booted=True)
    host.node.pxectl("host", "set", host.name, "--var", "first_boot_report=no")
    assert host.boot()
    host.report("status=ok")
    assert host.client.udhcpc()
    wait_for("the result", lambda: host.lab.rollouts.states(number) == ["FAILED"])
    assert host.lab.rollouts.show(number)["rollouts"][0]["retryable"] == 0


def test_a_disk_image_sets_up_the_report_only_when_it_is_awaited(host):
    node, mac = host.node, host.client.mac
    push_placeholder_agent(node, host.lab.dir / "agent")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(host.lab.dir / "cloud.raw"), "--var", f"ssh_key={KEY}")
    node.pxectl("boot", "once", host.name, "cloud")
    assert "pxecluster-first-boot" not in (load_seed(host.client, node, mac) / "vendor-data").read_text()
    node.pxectl("boot", "cancel", host.name, check=False)
    number = host.lab.rollouts.start([host.name], "cloud", until_booted=True, again=True)
    assert "pxecluster-first-boot" in (load_seed(host.client, node, mac) / "vendor-data").read_text()
    node.pxectl("rollout", "cancel", str(number), "--yes")

    (host.client.dir / "own").write_text("#cloud-config\n")
    node.pxectl("profile", "set", "cloud", "--template", f"vendor-data={host.client.dir / 'own'}")
    assert_refused(host, "cloud", "its vendor-data lacks")
    node.pxectl("boot", "once", host.name, "cloud")


def test_a_usual_boot_from_the_network_is_refused(host):
    add_report(host)
    script = host.client.dir / "script"
    script.write_text("#!ipxe\nchain other.ipxe\n")
    host.node.pxectl("profile", "add", "scripted", "--script", script)
    host.node.pxectl("cluster", "set", "menu-default=tiny")
    for usual, booted in {"tiny": "tiny", "scripted": "scripted", "menu": "tiny"}.items():
        host.node.pxectl("host", "set", host.name, "--profile", usual)
        assert f"would boot profile {booted} instead of its disk" in str(host.lab.rollouts.request([host.name], host.profile, until_booted=True))
    host.node.pxectl("cluster", "set", "menu-default=")
