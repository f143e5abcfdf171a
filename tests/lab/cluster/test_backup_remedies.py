"""Every remedy that a restore or a recovery names works, whichever release has stored the state."""

import json
import os
import re
import signal
import sys

import pytest
from conftest import ROOT, finish, make_lab
from test_backup import restore_options
from test_keys import Person, new_token

from lab import remove, wait_for

GOLDEN = ROOT / "tests" / "golden"
sys.path.insert(0, str(GOLDEN))

from golden_check import unpack  # noqa: E402
from golden_make import DNS_KEY  # noqa: E402
from golden_site import CREDENTIALS, Site  # noqa: E402

ARCHIVES = sorted(GOLDEN.glob("*.tar.gz"))
pytestmark = pytest.mark.full

SITE_FILE = "version: 1\nname: later\nhosts: [{name: later, mac: '52:54:00:cc:00:09', once: {profile: script, serial: %d}}]\n"


def for_each(archives):
    return pytest.mark.parametrize("archive", archives, ids=lambda file: file.name.removesuffix(".tar.gz"))


def restore_card(lab):
    """An archive may reserve the second node's address for the network card that it had."""
    for host in json.loads((lab.dir / "expect/pxe1.json").read_text())["host list"]["hosts"]:
        if host["name"] == "server":
            lab.nodes[1].exec("ip", "link", "set", "eth0", "address", host["mac"][0])


@pytest.fixture
def lab(archive):
    """Two stopped nodes with the disks of the archive."""
    name = f"pxr{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        unpack(lab, archive)
        restore_card(lab)
        lab.site = Site(lab) if (lab.dir / CREDENTIALS).exists() else None  # archives before 0.3.0 need none
        yield lab
        finish(lab)
    finally:
        remove(name)


def said(node, *words):
    done = node.pxectl(*words, check=False)
    return done.stdout + done.stderr


def level_of(node):
    return int(node.json("status", check=False)["level"])


def start_alone(node):
    node.start()
    wait_for("it to lead", lambda: node.json("status", check=False)["leader"] == node.name)


def restore(lab, *options):
    """Returns what the command has printed."""
    for node in lab.nodes:
        node.wipe()
    notes = lab.nodes[0].pxectl("backup", "restore", lab.dir / "golden.pxb", *options, *restore_options(lab.nodes[0])).stderr
    start_alone(lab.nodes[0])
    return notes


def confirm_keys(node, before):
    """`before` has the keys as they were before the loss."""
    for report in ("status", "doctor"):
        assert ("pxectl key confirm" in said(node, report)) == bool(before)
    for key in before:
        assert node.json("key", "show", key["name"])["suspended"]
        if 0 < key["expires_ms"] <= int(node.json("status", check=False)["cluster_ms"]):
            assert "--expires" in said(node, "key", "confirm", key["name"])
            node.pxectl("key", "set", key["name"], "--expires", "1h")
            node.pxectl("key", "confirm", key["name"])
            continue
        node.pxectl("key", "confirm", key["name"])
        after = node.json("key", "show", key["name"])
        assert (after["role"], after["expires_ms"] // 1000, after.get("suspended", False)) == (key["role"], key["expires_ms"] // 1000, False)
    assert "suspended" not in said(node, "status")


def end_the_wait(node):
    [remedy] = re.findall(r"if all machines are off: (.*)", said(node, "status"))
    for command in re.findall(r"pxectl (cluster \w+)", remedy):
        node.pxectl(*command.split(), "--yes")
    assert "cluster known" not in said(node, "status")


def set_secrets_again(node, site):
    assert "cannot be decrypted" in said(node, "status")
    for secret in node.json("secret", "list")["secrets"]:
        assert secret["lost"], secret
        node.pxectl("secret", "set", secret["name"], "-", *(["--for", secret["host"]] if secret.get("host") else []), input="a new value")
    node.pxectl("dns", "key", "set", "-", input=DNS_KEY)
    node.pxectl("host", "power", "login", "managed", "--user", "admin", "--password-file", "-", input=site.bmc.state()["password"])
    for hook in node.json("webhook", "list", check=False)["webhooks"]:
        node.pxectl("webhook", "add", hook["name"], site.webhook_url(hook["name"]), "--replace")
    wait_for("no secret to be lost", lambda: "cannot be decrypted" not in said(node, "status"))


def is_armed(node, host):
    return "ONCE_ARMED" in node.pxectl("-o", "json", "boot", "show", host, check=False).stdout


def apply_serials(node):
    """No serial is armed before the operator says so."""
    file = node.lab.dir / "later.yaml"
    file.write_text(SITE_FILE % 1)
    assert "--arm-after-restore" in node.pxectl("apply", "-f", file, "--yes").stderr
    assert not is_armed(node, "later")
    node.pxectl("apply", "-f", file, "--arm-after-restore")
    assert is_armed(node, "later")
    node.pxectl("boot", "cancel", "later")
    file.write_text(SITE_FILE % 2)
    node.pxectl("apply", "-f", file)
    assert is_armed(node, "later")
    node.pxectl("host", "set", "n01", "--locked", "yes")


@for_each(ARCHIVES)
def test_the_remedies_of_a_restore_work_with_the_backup_of_a_release(lab, archive):
    node, other = lab.nodes
    shown = json.loads((lab.dir / "expect/pxe1.json").read_text())
    stored = json.loads((lab.dir / "expect/backup.json").read_text()).get("level", 1)
    notes = restore(lab, "--silent")
    # Only a backup of the previous release keeps its feature level.
    level = stored if archive == ARCHIVES[-1] else node.json("status", check=False)["nodes"][0]["level_max"]
    assert level_of(node) == level
    assert not is_armed(node, "n01")

    node.pxectl(*re.search(r"pxectl (cluster set .*dhcp=on)", notes)[1].split())
    for subnet in shown["subnet list"]["subnets"]:
        if subnet["name"] in ("elsewhere", "lab6"):
            node.pxectl("subnet", "set", subnet["name"], "--dhcp", "on" if subnet["name"] == "lab6" else "proxy")
    confirm_keys(node, shown.get("key list", {}).get("operators", []))
    node.pxectl(*re.search(r"pxectl (key add .*)", notes)[1].replace("NAME", "remote").replace("ROLE", "viewer").split())
    node.pxectl("key", "revoke", "remote")
    for command in re.findall(r"pxectl (cluster ca(?: --machines)?)", notes):
        wait_for("a new certificate authority", lambda: "CERTIFICATE" in said(node, *command.split()))
    (files := lab.dir / "tiny").mkdir()
    for name in ("vmlinuz", "initrd.img", "more/extra.img", "boot.0", "boot.efi", "boot.wim", "live.iso"):
        (files / name).parent.mkdir(exist_ok=True)
        (files / name).write_text(f"{name} of version 3\n" * 20)
    node.pxectl("image", "push", "tiny", files)
    if lab.site:
        set_secrets_again(node, lab.site)
    lab.join(other)
    node.pxectl("boot", "once", "n01", "script")
    assert level_of(node) == level
    end_the_wait(node)
    apply_serials(node)
    if "ERASES A DISK" in notes:
        assert "usual profiles that erase a disk are withheld" in notes


@for_each(ARCHIVES[:-1])
def test_a_recovery_converts_an_old_state(lab):
    survivor, lost = lab.nodes
    shown = json.loads((lab.dir / "expect/pxe1.json").read_text())
    lost.wipe()
    survivor.pxectl("cluster", "recover", "--yes")
    start_alone(survivor)
    assert level_of(survivor) == survivor.json("status", check=False)["nodes"][0]["level_max"]
    assert [host["name"] for host in survivor.json("host", "list")["hosts"]] == [host["name"] for host in shown["host list"]["hosts"]]
    assert not is_armed(survivor, "n01")
    lab.join(lost)
    end_the_wait(survivor)
    apply_serials(survivor)


@for_each(ARCHIVES[2:])  # the first two hold a pair, which loses nothing once it is converted
def test_the_remedies_of_a_recovery_work_with_the_state_of_a_release(lab):
    survivor, lost = lab.nodes
    for node in lab.nodes:
        node.start(wait=False)
    lab.wait_serving()
    level, desk = level_of(survivor), lab.client("desk", "52:54:00:cc:00:02")
    desk.run("ip", "addr", "add", "10.77.0.231/24", "dev", "eth0")
    anna = Person(lab, desk, "anna")
    anna.pxectl("context", "add", "lab", new_token(survivor, "anna", "--role", "admin"))
    token = survivor.json("cluster", "token", "create")["token"]
    keys = survivor.json("key", "list")["operators"]
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
    lost.wipe()
    survivor.pxectl("cluster", "recover", "--yes")
    start_alone(survivor)
    assert level_of(survivor) == level and not is_armed(survivor, "n01")

    done = anna.pxectl("key", "list", check=False)
    assert done.returncode == 5 and "pxectl key confirm" in done.stderr, done
    confirm_keys(survivor, keys)
    anna.pxectl("key", "list")
    assert lost.pxectl("cluster", "join", token, *restore_options(lost), check=False).returncode == 5
    lab.join(lost)
    end_the_wait(survivor)
    apply_serials(survivor)
