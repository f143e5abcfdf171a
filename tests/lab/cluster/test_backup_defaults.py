"""With default settings, a backup exists, a restore brings back the secrets, and `--keep` deletes no other cluster's backup."""

import os
from pathlib import Path

import pytest
from conftest import finish, make_lab
from pair_site import Clock
from test_backup import PASSPHRASE, older_backup, restore, restore_options
from test_keys import Person, new_token

from lab import remove, wait_for

pytestmark = pytest.mark.full
DAY = 86400
HOOK = "http://10.77.0.19:8080/events?token=hidden"


@pytest.fixture
def node():
    name = f"pxd{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.clock = Clock(lab.nodes[0])
        wipe = lab.nodes[0].wipe
        lab.nodes[0].wipe = lambda: (wipe(), lab.clock.create())
        lab.form()
        lab.nodes[0].pxectl("host", "add", "server", "--mac", "52:54:00:dd:00:01")
        yield lab.nodes[0]
        finish(lab)
    finally:
        remove(name)


def daily_backups(node):
    return sorted((node.dir / "data").glob("daily-????-??-??.pxb"))


def wait_for_daily_backup(node):
    """Lets days pass until the node has written a backup, and returns it."""
    node.mark_log()
    wait_for("a backup", lambda: "today's state is saved" in node.logged() or node.lab.clock.skip(DAY), every=2)
    return daily_backups(node)[-1]


def restore_own(node, name):
    """The steps of the manual. Returns what the restore has printed."""
    node.kill()
    old = (node.dir / "data").rename(node.dir / "data.old")
    (node.conf / "node.yaml").unlink()
    notes = node.pxectl("backup", "restore", old / name, "--silent", *restore_options(node)).stderr
    node.start()
    wait_for("it to lead", lambda: node.json("status", check=False)["leader"])
    return notes


def test_a_node_restores_a_removed_host_from_its_daily_backup(node):
    backup = wait_for_daily_backup(node)
    assert backup.stat().st_mode & 0o077 == 0
    assert backup.name in node.pxectl("backup", "list", backup.parent).stdout
    node.pxectl("host", "remove", "server")
    restore_own(node, backup.name)
    assert node.json("host", "show", "server")["mac"] == ["52:54:00:dd:00:01"]


def test_a_node_keeps_14_daily_backups_within_a_gibibyte(node):
    old = [node.dir / "data" / f"daily-2020-01-{day:02}.pxb" for day in range(1, 21)]
    own = node.dir / "data" / "daily-before-the-move.pxb"
    for path in (*old, own):
        path.touch()
    wait_for_daily_backup(node)
    kept = daily_backups(node)
    assert len(kept) == 14 and old[-1] in kept and old[6] not in kept, kept
    os.truncate(old[-2], 1 << 30)
    wait_for_daily_backup(node)
    assert daily_backups(node)[0] == old[-1] and own.exists()


def test_a_new_cluster_keeps_the_backups_of_its_predecessor(node, tmp_path):
    predecessor = older_backup(node, tmp_path)
    node.kill()
    node.wipe()
    node.lab.form()
    own = Path(node.json("backup", "create", tmp_path)["file"]).rename(str(predecessor).replace("-2020", "-2021"))
    assert node.json("backup", "create", "--keep", "1", tmp_path)["removed"]["backups"] == 1
    assert predecessor.exists() and not own.exists()


def set_secrets(node):
    """Returns the certificate of the API's authority."""
    node.pxectl("secret", "set", "token", "-", input="a value")
    node.pxectl("webhook", "add", "ops", HOOK)
    node.pxectl("cluster", "set", "api=on")
    return wait_for("the authority", lambda: node.pxectl("cluster", "ca", check=False).stdout)


def has_secrets(node, authority):
    wait_for("the data key", lambda: node.pxectl("secret", "set", "later", "-", input="x", check=False).returncode == 0)
    if "cannot be decrypted" in node.pxectl("status", check=False).stdout:
        return False
    assert "10.77.0.19:8080" in node.pxectl("webhook", "list").stdout and node.pxectl("cluster", "ca").stdout == authority
    return not any(secret.get("lost") for secret in node.json("secret", "list")["secrets"])


@pytest.fixture
def encrypt(tmp_path):
    file = tmp_path / "passphrase"
    file.write_text(PASSPHRASE + "\n")
    file.chmod(0o600)
    return ["--passphrase-file", file]


def test_a_nodes_own_backup_restores_the_secrets_only_on_that_node(node):
    authority = set_secrets(node)
    name = wait_for_daily_backup(node).name
    assert "are restored" in restore_own(node, name) and has_secrets(node, authority)
    restore(node, node.dir / "data.old" / name)
    assert not has_secrets(node, authority)


def test_an_encrypted_backup_restores_the_secrets_on_a_new_node(node, tmp_path, encrypt):
    authority = set_secrets(node)
    for file in (tmp_path / "first.pxb", tmp_path / "of-the-restored-cluster.pxb"):
        assert "secrets" not in node.pxectl("backup", "create", file, *encrypt).stderr
        restore(node, file, *encrypt)
        assert has_secrets(node, authority)


def test_an_operators_encrypted_backup_has_no_secrets(node, tmp_path, encrypt):
    authority = set_secrets(node)
    desk = node.lab.client("desk", "52:54:00:dd:00:02")
    desk.run("ip", "addr", "add", "10.77.0.231/24", "dev", "eth0")
    person = Person(node.lab, desk, "operator")
    person.pxectl("context", "add", "lab", new_token(node, "operator", "--role", "operator"))
    assert "only an admin's backup" in person.pxectl("backup", "create", tmp_path / "lab.pxb", *encrypt).stderr
    restore(node, tmp_path / "lab.pxb", *encrypt)
    assert not has_secrets(node, authority)


def test_a_silent_restore_sends_no_dns_updates(node, tmp_path):
    node.pxectl("cluster", "set", "dns-update=10.77.0.19")
    node.pxectl("backup", "create", tmp_path / "lab.pxb")
    assert "cluster set dns-update=10.77.0.19" in restore_own(node, tmp_path / "lab.pxb")
    assert "10.77.0.19" not in node.pxectl("export").stdout
