"""A value that a recipe's system cannot use is refused when the boot is armed."""

import pytest
from conftest import ROOT
from test_answers import make_medium

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

REFUSAL = "cannot use the value of the variable "
# For each variable: the values that are armed, and those that are refused.
VALUES = {
    "proxmox-auto": {"disk": (["/dev/sda", "nvme10n1", "cciss/c0d0", "xvdaa"], ["/dev/disk/by-id/ata-X", "sda1", "nvme0n1p1", "a", "smallest"]),
                     "keyboard": (["no"], ["us"]), "timezone": (["America/Indiana/Knox"], ["Etc/GMT+1"])},
    "ubuntu": {"iso_url": (["http://a/b.iso", "no"], ["http://a/b.iso?x=1", "http://a/b c.iso", "b.iso"]), "user": (["admin7"], ["admin"]),
               "root_password_hash": (["$6$a$" + "b" * 86, "*"], ["swordfish"])},
    "ubuntu-netboot": {"iso_url": (["https://a/b.iso", "https://a/" + "b" * 2100 + ".iso"], ["no"])},
    "debian": {"mirror": (["cache:3142/deb.debian.org"], ["http://deb.debian.org"]), "proxy": (["http://a:3128/"], ["a:3128"])},
    "opensuse-net": {"mirror": (["nfs://a/b"], ["a/b"])},
    "rhel-netinst": {"mirror": (["nfs:a:/b", "ftp://kim@a/b", "http://a:80/b@c"], ["a:80/b", "ftp://kim:secret@a/b"]),
                     "proxy": (["http://a:3128"], ["http://kim:secret@a:3128"])},
    "esxi": {"root_password_hash": (["$6$a$" + "b" * 86], []), "disk": (["mpx.vmhba0:C0:T0:L0", "/vmfs/devices/disks/naa.5"], ["/dev/sda"])}}


@pytest.fixture
def node(lab, client):
    lab.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", "local")
    return lab.nodes[0]


def add_os(node, tmp_path, recipe, name, *options):
    node.pxectl("image", "push", name, make_medium(recipe, tmp_path / "medium"))
    return node.pxectl("profile", "add-os", name, *options)


@pytest.mark.parametrize("recipe", VALUES)
def test_only_usable_values_are_armed(node, client, tmp_path, recipe):
    add_os(node, tmp_path, recipe, recipe)
    node.pxectl("host", "set", client.name, *(word for name, (good, _) in VALUES[recipe].items() for word in ("--var", f"{name}={good[0]}")))
    for name, (good, bad) in VALUES[recipe].items():
        for value in bad + good:
            node.pxectl("host", "set", client.name, "--var", f"{name}={value}")
            done = node.pxectl("boot", "once", client.name, recipe, "--yes", check=False)
            assert (done.returncode != 0, REFUSAL + name in done.stderr) == (value in bad, value in bad), (value, done)
            assert "swordfish" not in done.stderr


def test_a_rollout_refuses_the_value_and_the_rule_survives_a_site_file(node, client, tmp_path):
    assert REFUSAL + "disk" in add_os(node, tmp_path, "proxmox-pxe", "by-id", "--var", "disk=/dev/disk/by-id/x").stderr
    done = node.pxectl("boot", "once", client.name, "by-id", "--detach", check=False)
    assert done.returncode != 0 and REFUSAL + "disk" in done.stdout + done.stderr, done
    before = node.json("profile", "show", "by-id")["accepts"]
    (tmp_path / "site.yaml").write_text(node.pxectl("export").stdout)
    node.pxectl("profile", "set", "by-id", "--accepts", "disk=")
    node.pxectl("--yes", "boot", "once", client.name, "by-id")
    node.pxectl("apply", tmp_path / "site.yaml", "--yes")
    assert sorted(map(str, node.json("profile", "show", "by-id")["accepts"])) == sorted(map(str, before))


def test_a_value_that_a_group_may_replace_is_not_refused(node, client, tmp_path):
    add_os(node, tmp_path, "proxmox-pxe", "uncertain", "--var", "disk=/dev/disk/by-id/x")
    node.pxectl("group", "add", "some", "--match", "vendor_class=Acme*", "--var", "disk=sda")
    node.pxectl("--yes", "boot", "once", client.name, "uncertain")
    node.pxectl("group", "remove", "some", "--yes")


@pytest.mark.parametrize("old, new, is_refused", [
    ("ext4", "xfs", True), ("disk-list = [{{vars.disk|json}}]", "filter.DEVLINKS = {{vars.disk|json}}", False)])
def test_own_answers_keep_a_rule_unless_they_use_the_variable_differently(node, client, tmp_path, old, new, is_refused):
    (tmp_path / "own").write_text((ROOT / "deploy/systems/common/answer.toml").read_text().replace(old, new))
    add_os(node, tmp_path, "proxmox-pxe", client.name, "--answers", tmp_path / "own", "--var", "disk=/dev/disk/by-id/x")
    assert (node.pxectl("boot", "once", client.name, client.name, "--yes", check=False).returncode != 0) == is_refused


def test_a_site_file_is_refused_and_a_later_change_fails_the_boot_before_its_kernel(node, client, tmp_path):
    add_os(node, tmp_path, "proxmox-pxe", client.name, "--var", "disk=/dev/disk/by-id/x")
    (tmp_path / "site.yaml").write_text(
        f"version: 1\nhosts:\n  - {{name: {client.name}, mac: '{client.mac}', once: {{profile: {client.name}, serial: 1}}}}\n")
    assert REFUSAL + "disk" in node.pxectl("apply", tmp_path / "site.yaml", "--yes", "--arm-after-restore", check=False).stderr
    node.pxectl("profile", "set", client.name, "--var", "disk=sda")
    node.pxectl("apply", tmp_path / "site.yaml", "--yes", "--arm-after-restore")
    node.pxectl("profile", "set", client.name, "--var", "disk=/dev/disk/by-id/x")
    assert client.udhcpc()
    script = client.run("curl", "-fs", "--noproxy", "*", f"http://{node.ip}/boot/{client.mac}.ipxe").stdout
    assert REFUSAL + "disk" in script and "proxmox-start-auto-installer" not in script
    wait_for("the failure", lambda: node.json("boot", "show", client.name)["state"] == "ONCE_FAILED")
    assert REFUSAL + "disk" in node.json("boot", "show", client.name)["text"]


def test_a_malformed_disk_rule_is_refused(node, client, tmp_path):
    add_os(node, tmp_path, "ubuntu", "malformed", "--var", "disk=type=sata")
    done = node.pxectl("boot", "once", client.name, "malformed", check=False)
    assert done.returncode != 0 and "is not a rule" in done.stderr, done
