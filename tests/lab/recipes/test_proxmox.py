"""Proxmox's request for its answers may come from any port of the machine. It must not bring them to another machine [P9] [P10]."""

import itertools
import json
import tomllib

import pytest
from test_answers import make_medium

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

NUMBERS = itertools.count(1)


@pytest.fixture(scope="module")
def node(lab, tmp_path_factory):
    node = lab.nodes[0]
    node.pxectl("image", "push", "pve", make_medium("proxmox-pxe", tmp_path_factory.mktemp("pve")))
    node.pxectl("profile", "add-os", "pve", "--var", "disk=sda", "--every-boot", "yes")
    return node


class Port:
    def __init__(self, lab, profile=None, *options):
        number = next(NUMBERS)
        self.lab, self.node, self.name, self.mac = lab, lab.nodes[0], f"port{number}", f"52:54:00:7d:00:{number:02x}"
        self.client = lab.client(self.name, self.mac)
        if profile is not None:
            self.node.pxectl("host", "add", self.name, "--mac", self.mac, "--ip", "auto", "--profile", profile, "--yes", *options)
        assert self.client.udhcpc()

    def curl(self, path, *options):
        return self.client.run("curl", "-fs", "--noproxy", "*", *options, f"http://{self.node.ip}/{path}", check=False).stdout

    def arm(self, profile="pve"):
        self.node.pxectl("--yes", "boot", "once", self.name, profile)
        return self

    def boot(self):
        assert "proxmox-start-auto-installer" in self.curl(f"boot/{self.mac}.ipxe")
        return self

    def answers(self, *ports):
        return self.curl("t/answer.toml", "--json", json.dumps({"network_interfaces": [{"link": "eno", "mac": port.mac} for port in ports]}))

    def host_in_answers(self, *ports):
        return tomllib.loads(self.answers(*ports)).get("global", {}).get("fqdn", "").partition(".")[0]


def test_an_alarm_names_the_pool_address_that_the_system_will_keep(lab, node):
    first, second = Port(lab, "local").arm().boot(), Port(lab)
    assert first.host_in_answers(first, second) == second.host_in_answers(first, second) == first.name
    [alarm] = wait_for("the alarm", lambda: [line for line in node.logged().splitlines() if f"Proxmox on {first.name} " in line])
    assert "ALARM" in alarm and f"pool address {second.client.udhcpc()['ip']} " in alarm


def test_a_second_port_gets_the_answers_only_while_the_host_installs(lab, node):
    first, second = Port(lab, "local").arm(), Port(lab)
    assert second.answers(first, second) == ""
    first.boot()
    assert second.host_in_answers(second, first) == first.name
    assert second.answers(first, second) == first.answers(first, second)
    second.curl(f"phone-home/{first.mac}?status=ok")
    assert node.json("boot", "show", first.name)["state"] == "ONCE_DONE"
    assert second.answers(first, second) == ""
    first.arm().boot()
    assert node.cancel("boot", first.name)["cancelled"] == "CANCELLED_MAY_ERASE"
    assert second.answers(first, second) == ""


@pytest.mark.promise("P10")
@pytest.mark.parametrize("status", ["ok", "failed"])
def test_erasing_answers_are_withheld_after_the_end_and_under_a_lock(lab, node, tmp_path, status):
    (tmp_path / "late").write_text("for the installed system")
    node.pxectl("profile", "add-os", f"again-{status}", "--image", "pve", "--var", "disk=sda", "--every-boot", "yes")
    node.pxectl("profile", "set", f"again-{status}", "--template", f"late={tmp_path / 'late'}")
    port = Port(lab, "local").arm(f"again-{status}").boot()
    assert port.host_in_answers() == port.name
    assert port.curl(f"phone-home/{port.mac}?status={status}") == "ok\n"
    wait_for("the refusal", lambda: port.answers() == "")
    node.wait_logged("the installation has ended")
    assert port.curl("t/late") == "for the installed system"
    node.pxectl("host", "set", port.name, "--profile", f"again-{status}", "--yes")
    assert port.answers() == ""
    assert port.boot().host_in_answers() == port.name, "it has restarted into its usual profile"
    node.pxectl("host", "set", port.name, "--locked", "yes")
    assert (port.answers(), port.curl("t/late")) == ("", "for the installed system")


def test_an_unusable_value_does_not_reach_the_answers(lab, node):
    refusal = "cannot use the value of the variable disk"
    armed, usual = Port(lab, "local").arm().boot(), Port(lab, "pve").boot()
    node.pxectl("host", "set", armed.name, usual.name, "--var", "disk=type=nvme")
    assert armed.answers() == usual.answers() == ""
    assert refusal in node.pxectl("boot", "explain", usual.name, check=False).stdout
    wait_for("the failure", lambda: node.json("boot", "show", armed.name)["state"] == "ONCE_FAILED")
    assert refusal in node.json("boot", "show", armed.name)["text"]


def test_another_machine_does_not_get_the_answers(lab, node):
    first, unknown, other = Port(lab, "local").arm().boot(), Port(lab), Port(lab, "local")
    assert unknown.answers(first) == unknown.answers(unknown) == other.answers(first, other) == ""
    other.arm().boot()
    assert other.host_in_answers(first, other) == other.name
    assert unknown.answers(first, other, unknown) == ""


def test_a_port_of_the_host_that_has_not_booted_does_not_identify_it(lab, node):
    """Many machines have the same address on the USB adapter of their BMC."""
    shared, sender = Port(lab), Port(lab)
    first = Port(lab, "local", "--mac", shared.mac).arm().boot()
    wait_for("the record of the boot", lambda: sender.host_in_answers(sender, shared, first) == first.name)
    assert sender.answers(sender, shared) == ""


def test_a_usual_profile_is_followed_too_unless_the_host_is_locked(lab, node):
    first, second = Port(lab, "pve"), Port(lab)
    assert second.answers(first, second) == ""
    first.boot()
    wait_for("the record of the boot", lambda: second.host_in_answers(first, second) == first.name)
    node.pxectl("host", "set", first.name, "--locked", "yes")
    assert second.answers(first, second) == ""


def test_a_second_port_gets_no_ticket_of_a_boot_with_secrets(lab, node, tmp_path):
    (tmp_path / "token").write_text("{{secret.token}}")
    node.pxectl("secret", "set", "token", "-", input="swordfish")
    node.pxectl("profile", "add-os", "sealed", "--image", "pve", "--var", "disk=sda")
    node.pxectl("profile", "set", "sealed", "--template", f"token={tmp_path / 'token'}", "--seed", "token")
    lab.wait_ticket_key()
    first, second = Port(lab, "local").arm("sealed").boot(), Port(lab)
    assert first.host_in_answers(first, second) == first.name
    assert second.answers(first, second) == ""
