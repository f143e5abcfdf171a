"""The variable ssh_key, with keys that OpenSSH and PuTTY have written. ssh-keygen reads what the machines get."""

import hashlib
import json
import os
import pty

import pytest
import yaml
from conftest import finish, make_lab
from disk_images import make_image, push_placeholder_agent
from test_answers import HASH, make_medium
from test_api import tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller
from test_serials import restore

from lab import remove, run

pytestmark = pytest.mark.full
LAB_NODES = 1

UNUSABLE = "ssh_key is the only login, and has no usable key"
PRIVATE = "ssh_key is a private key"


@pytest.fixture(scope="module")
def keys(tmp_path_factory):
    """The directory with the key pairs rsa, ecdsa and ed25519."""
    directory = tmp_path_factory.mktemp("keys")
    for kind, options in ("rsa", ["-b", "2048", "-m", "PEM"]), ("ecdsa", ["-b", "521", "-m", "PKCS8"]), ("ed25519", []):
        run("ssh-keygen", "-q", "-t", kind, *options, "-N", "", "-C", "kim@example.org", "-f", directory / kind)
    run("puttygen", directory / "ed25519", "-o", directory / "putty")
    return directory


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    directory, node = tmp_path_factory.mktemp("site"), lab.nodes[0]
    node.pxectl("image", "push", "debian", make_medium("debian", directory / "medium"))
    node.pxectl("profile", "add-os", "debian")
    push_placeholder_agent(node, directory / "agent")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(directory / "image.raw"))
    return lab


@pytest.fixture
def node(site, client):
    site.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", "local")
    return site.nodes[0]


def fingerprints(text):
    return [line.split()[1] for line in run("ssh-keygen", "-l", "-f", "-", input=text, check=False).stdout.splitlines() if " SHA256:" in line]


def arm(node, client, profile, key, *options):
    warning = node.pxectl("host", "set", client.name, "--var", f"ssh_key={key}", *options).stderr
    return warning, node.pxectl("boot", "once", client.name, profile, check=False)


def test_keys_are_converted_to_what_sshd_reads(node, client, keys):
    plain = {kind: (keys / f"{kind}.pub").read_text().strip() for kind in ("rsa", "ecdsa", "ed25519")}
    exported = {kind: run("ssh-keygen", "-e", "-f", keys / f"{kind}.pub").stdout for kind in plain}
    putty = run("puttygen", keys / "putty", "-O", "public").stdout
    for value, kinds in [("\n".join(plain.values()), plain), ("".join(exported.values()), plain), (putty.replace("\n", "\r\n"), ["ed25519"]),
                         (putty.replace("\n", ""), ["ed25519"]), (f'"{plain["rsa"]}"\n\u201c{plain["ecdsa"]}\u201d', ["rsa", "ecdsa"]),
                         (f'\ufeff# team\nfrom="10.0.0.0/8",no-pty {plain["rsa"]}\n\n{putty}{plain["ed25519"]}', ["rsa", "ed25519"])]:
        expected = fingerprints("".join(plain[kind] + "\n" for kind in kinds))
        for profile, template in ("debian", "keys"), ("cloud", "meta-data"):
            warning, done = arm(node, client, profile, value)
            assert (warning, done.returncode) == ("", 0), (value, done)
            text = node.pxectl("boot", "explain", client.name, "--render", template).stdout
            served = text if profile == "debian" else "\n".join(yaml.safe_load(text)["public-keys"]) + "\n"
            assert fingerprints(served) == expected and len(expected) == len(kinds), value


@pytest.mark.parametrize("profile", ["debian", "cloud"])
def test_a_host_is_not_armed_without_a_usable_key(node, client, keys, profile):
    key = (keys / "rsa.pub").read_text()
    for value in "key.pub", key[:200], key[:76] + "\n" + key[76:], key.split()[1], "# nobody", "ssh-ed25519 " + key.split()[1]:
        warning, done = arm(node, client, profile, value)
        assert "ssh_key" in warning and done.returncode == 2 and UNUSABLE in done.stderr, (value, done)
    warning, done = arm(node, client, profile, key + key[:200])
    assert "line 2 of ssh_key" in warning and done.returncode == 0
    _, done = arm(node, client, profile, "")
    assert done.returncode == 2 and "no SSH key and no password" in done.stderr and "--yes" in done.stderr
    assert "ssh_key_missing" in node.json("boot", "once", client.name, profile, "--dry-run")["check"]["warning_kinds"]


def test_an_empty_key_is_a_mistake(node, client, tmp_path):
    (tmp_path / "site.yaml").write_text(f"version: 1\ngroups: [{json.dumps({'name': client.name, 'vars': {'ssh_key': ''}})}]\n")
    node.pxectl("apply", tmp_path / "site.yaml")
    node.pxectl("host", "set", client.name, "--group", client.name)
    done = node.pxectl("boot", "once", client.name, "debian", check=False)
    assert done.returncode == 2 and "ssh_key is the only login, and is empty" in done.stderr, done
    node.pxectl("host", "set", client.name, "--var", f"root_password_hash={HASH}")
    node.pxectl("boot", "once", client.name, "debian")


def test_a_key_file_that_was_missing_for_a_new_profile_prevents_arming(node, client):
    node.pxectl("profile", "add-os", client.name, "--image", "debian", "--var", "ssh_key=")
    done = node.pxectl("boot", "once", client.name, client.name, check=False)
    assert done.returncode == 2 and "ssh_key is the only login, and is empty" in done.stderr, done


def test_a_damaged_hash_is_reported_and_is_not_a_login(node, client, keys):
    damaged = "root_password_hash is truncated or malformed"
    for method in "-1", "-5", "-6":
        whole = run("openssl", "passwd", method, "swordfish").stdout.strip()
        warning, done = arm(node, client, "debian", "", "--var", f"root_password_hash={whole}")
        assert (warning, done.returncode) == ("", 0), done
        warning, done = arm(node, client, "debian", "", "--var", f"root_password_hash={whole[:-1]}")
        assert damaged in warning and done.returncode == 2 and damaged in done.stderr and whole[:-1] not in warning + done.stderr, done
    assert arm(node, client, "debian", (keys / "rsa.pub").read_text())[1].returncode == 0
    assert damaged in node.pxectl("secret", "set", "root_password_hash", "-", input=whole[:-1]).stderr
    assert node.pxectl("profile", "add-os", client.name, "--image", "debian", "--var", f"root_password_hash={whole}x").stderr.count(damaged) == 1


def test_a_terminal_is_asked_if_there_is_no_login(node, client, keys):
    def arm_at_terminal(answer):
        ours, theirs = pty.openpty()
        with open(ours, "wb", buffering=0) as keyboard, open(theirs, "rb") as terminal:
            keyboard.write(answer)
            return node.pxectl("boot", "once", client.name, "debian", stdin=terminal, check=False)
    done = arm_at_terminal(b"n\n")
    assert done.returncode == 1 and "no SSH key and no password" in done.stderr, done
    assert node.pxectl("boot", "show", client.name, check=False).returncode != 0
    assert arm_at_terminal(b"y\n").returncode == 0
    assert arm_at_terminal(b"n\n").returncode == 1
    node.pxectl("host", "set", client.name, "--var", f"root_password_hash={HASH}")
    assert arm_at_terminal(b"n\n").returncode == 0
    node.pxectl("host", "set", client.name, "--var", "root_password_hash=", "--var", f"ssh_key={(keys / 'rsa.pub').read_text()}")
    assert arm_at_terminal(b"n\n").returncode == 0


@pytest.mark.parametrize("recipe, is_reported", [("debian", True), ("rhel", True), ("fedora-coreos", True), ("ubuntu", False)])
def test_a_password_that_ssh_may_refuse_is_reported(node, client, keys, tmp_path, recipe, is_reported):
    node.pxectl("image", "push", client.name, make_medium(recipe, tmp_path / "medium"))
    node.pxectl("profile", "add-os", client.name)
    _, done = arm(node, client, client.name, "", "--var", f"root_password_hash={HASH}")
    assert done.returncode == 0 and ("only on the console" in done.stderr) == is_reported, done
    assert "SSH" not in arm(node, client, client.name, (keys / "rsa.pub").read_text())[1].stderr


@pytest.mark.parametrize("variables", [{}, {"root_password_hash": HASH}], ids=["nothing", "password"])
def test_every_way_of_arming_reports_a_missing_ssh_login(node, client, tools, tmp_path, variables):  # noqa: F811
    host = {"name": client.name, "mac": client.mac, "boot": "local", "vars": variables, "once": {"profile": "debian", "serial": 1}}
    (tmp_path / "site.yaml").write_text(f"version: 1\nhosts: [{json.dumps(host)}]\n")
    api = Caller(tools["operator"], node)
    ways = {"site file": lambda: node.pxectl("apply", tmp_path / "site.yaml", "--yes", "--arm-after-restore").stderr,
            "boot once": lambda: node.pxectl("boot", "once", client.name, "debian", "--yes").stderr,
            "rollout": lambda: node.pxectl("boot", "once", client.name, "debian", "--canary", "1", "--detach", "--yes").stderr,
            "API": lambda: json.dumps(api.send("POST", "/boot-once?yes=true", {"host": client.name, "profile": "debian"})),
            "API rollout": lambda: json.dumps(api.send("POST", "/rollouts?yes=true", {"hosts": [client.name], "options": {"profile": "debian"}}))}
    for way, arm_host in ways.items():
        assert "will have no SSH key" in arm_host(), way
        node.pxectl("boot", "cancel", client.name, check=False)


def test_a_private_mirror_key_is_refused(node, client, tools, tmp_path):  # noqa: F811
    text = f"-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n{'lFgE' * 100}\n-----END PGP PRIVATE KEY BLOCK-----\n"
    revision, api = node.json("status")["revision"], Caller(tools["operator"], node)
    (tmp_path / "site.yaml").write_text(f"version: 1\ngroups: [{json.dumps({'name': 'new', 'vars': {'mirror_key': text}})}]\n")
    replies = [node.pxectl(*words, "--var", f"mirror_key={text}", check=False).stderr
               for words in (("host", "set", client.name), ("profile", "add-os", "new", "--image", "debian"))]
    replies += [node.pxectl("apply", tmp_path / "site.yaml", check=False).stderr,
                json.dumps(api.send("PATCH", f"/hosts/{client.name}?view=form", {"vars": {"mirror_key": text}}, expect=400))]
    assert all("mirror_key is a private key" in reply and "lFgE" not in reply for reply in replies), replies
    assert node.json("status")["revision"] == revision


def test_another_login_makes_up_for_the_key(node, client, tmp_path):
    assert arm(node, client, "debian", "key.pub", "--var", f"root_password_hash={HASH}")[1].returncode == 0
    assert UNUSABLE in arm(node, client, "debian", "key.pub", "--var", "root_password_hash=!")[1].stderr
    (tmp_path / "user-data").write_text("#cloud-config\npackages: [vim]\n")
    node.pxectl("profile", "add", client.name, "--disk-image", "cloud-disk", "--template", f"user-data={tmp_path}/user-data")
    assert UNUSABLE in arm(node, client, client.name, "gh:kim")[1].stderr
    (tmp_path / "user-data").write_text("#cloud-config\nssh_import_id: [{{vars.ssh_key|json}}]\n")
    node.pxectl("profile", "set", client.name, "--template", f"user-data={tmp_path}/user-data")
    assert arm(node, client, client.name, "gh:kim")[1].returncode == 0


def test_a_private_key_is_refused_on_every_path(node, client, keys, tools, tmp_path):  # noqa: F811
    revision, api = node.json("status")["revision"], Caller(tools["operator"], node)
    for kind in "rsa", "ecdsa", "ed25519", "putty":
        text = (keys / kind).read_text()
        (tmp_path / "site.yaml").write_text(f"version: 1\ngroups: [{json.dumps({'name': 'new', 'vars': {'ssh_key': text}})}]\n")
        commands = [("host", "set", client.name), ("group", "add", "new"), ("subnet", "set", "lab"), ("profile", "set", "cloud"),
                    ("profile", "add-os", "new", "--image", "debian")]
        done = [node.pxectl(*words, "--var", f"ssh_key={text}", check=False) for words in commands]
        done += [node.pxectl("cluster", "set", f"var.ssh_key={text}", check=False), node.pxectl("apply", tmp_path / "site.yaml", check=False)]
        replies = [json.dumps(api.send("PATCH", f"/hosts/{client.name}?view=form", {"vars": {"ssh_key": text}}, expect=400))]
        assert all(each.returncode != 0 for each in done), done
        for reply in replies + [each.stdout + each.stderr for each in done]:
            assert PRIVATE in reply and max(text.splitlines(), key=len) not in reply, reply
    assert node.json("status")["revision"] == revision


def replace_in_backup(file, replacements):
    """Replaces texts by others of the same length. The last frame ends with the SHA-256 of all that precedes it."""
    data = file.read_bytes()
    for old, new in replacements.items():
        assert len(old) == len(new) and old.encode() in data
        data = data.replace(old.encode(), new.encode(), 1)  # in the host, which precedes the audit log
    last = offset = data.index(b"\n") + 1
    while offset < len(data):
        last, offset = offset, offset + 4 + int.from_bytes(data[offset:offset + 4], "big")
    file.write_bytes(data[:-32] + hashlib.sha256(data[:last]).digest())


def test_what_an_earlier_release_has_stored_is_checked(keys, tmp_path):
    """Releases up to 0.4.0 accepted private keys. No later program does, so the test writes them into a backup."""
    name, private = f"pxk{os.getpid()}", (keys / "ed25519").read_text()
    other = private.replace("OPENSSH PRIVATE KEY", "PGP PRIVATE KEY BLOCK")
    try:
        lab = make_lab(name, 1)
        node = lab.nodes[0]
        lab.form()
        medium = make_medium("debian", tmp_path / "medium")
        node.pxectl("image", "push", "debian", medium)
        (tmp_path / "preseed").write_text("d-i partman/confirm boolean true\nd-i pkgsel/include string {{vars.packages}}\n")
        (tmp_path / "keys").write_text("{{vars.ssh_key}}{{#vars.mirror_key}}{{vars.mirror_key}}{{/vars.mirror_key}}")
        node.pxectl("profile", "add", "old", "--image", "debian", "--kernel", "debian-installer/amd64/linux", "--var", "packages=vim",
                    "--template", f"preseed.cfg={tmp_path}/preseed", "--template", f"keys={tmp_path}/keys")
        node.pxectl("profile", "add", "live", "--image", "debian", "--kernel", "debian-installer/amd64/linux", "--template", f"keys={tmp_path}/keys")
        node.pxectl("host", "add", "n1", "--mac", "52:54:00:79:00:01", "--profile", "live", "--var", f"ssh_kez={'s' * len(private)}",
                    "--var", f"mirror_key={'m' * len(other)}")
        node.pxectl("backup", "create", tmp_path / "old.pxb")
        replace_in_backup(tmp_path / "old.pxb", {"ssh_kez": "ssh_key", "s" * len(private): private, "m" * len(other): other})
        restore(node, tmp_path / "old.pxb")
        node.pxectl("image", "push", "debian", medium)

        def findings():
            return [each["text"] for each in node.json("status", check=False)["problems"] if each["kind"] == "key"]
        [finding] = findings()
        assert "host n1" in finding and PRIVATE in node.pxectl("boot", "once", "n1", "old", check=False).stderr
        shown = [node.pxectl(*words.split(), check=False).stdout for words in ("-o json host list", "export", "boot explain n1", "audit")]
        shown.append(node.exec("curl", "-fsS", "--noproxy", "*", f"http://{node.ip}/t/52-54-00-79-00-01/keys").stdout)
        node.pxectl("backup", "create", tmp_path / "backup")
        assert b"ssh_key" in (tmp_path / "backup").read_bytes()
        assert private.splitlines()[2] not in "".join(shown) + (tmp_path / "backup").read_text("latin-1")
        node.pxectl("host", "set", "n1", "--var", "packages=vim\ngit")
        assert findings() == [finding]
        node.pxectl("host", "set", "n1", "--var", f"ssh_key={(keys / 'ed25519.pub').read_text()}")
        assert ["mirror_key of host n1" in each for each in findings()] == [True]
        node.pxectl("host", "set", "n1", "--var", "mirror_key=")
        assert findings() == [] and "several lines" in node.pxectl("boot", "once", "n1", "old", check=False).stderr
        node.pxectl("profile", "add-os", "new", "--image", "debian")
        node.pxectl("boot", "once", "n1", "new")
        finish(lab)
    finally:
        remove(name)
