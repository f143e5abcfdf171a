"""Variables from files, their list, and the mistakes that are named before a disk is erased."""

import json

import pytest
from disk_images import make_image, push_placeholder_agent
from ssh_keys import KEY

pytestmark = pytest.mark.full
LAB_NODES = 1

SCRIPT = "#!/bin/sh\necho 'Grüße, {{x}}' >/etc/motd"


@pytest.fixture(scope="module")
def node(lab):
    node = lab.nodes[0]
    push_placeholder_agent(node, lab.dir / "agent")
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(lab.dir / "image.raw"), "--var-file", "ssh_key=-", input=KEY + "\n")
    return node


@pytest.fixture
def group(node):
    """Its two hosts have its name, followed by a and b."""
    number = next(node.lab.numbers)
    node.pxectl("group", "add", f"g{number}", "--profile", "local")
    for letter in "ab":
        node.pxectl("host", "add", f"g{number}{letter}", "--mac", f"52:54:00:97:{number:02x}:0{letter}", "--group", f"g{number}")
    return f"g{number}"


def value(node, noun, name):
    (variable,) = node.json(noun, "show", name)["vars"]
    return variable["value"]


def warnings(node, *words):
    return [each.get("node_kind", each["kind"]) for each in json.loads(node.pxectl("--yes", "-o", "json", *words).stdout).get("warnings", [])]


def planned(node, group):
    return warnings(node, "boot", "once", f"@{group}", "cloud", "--dry-run")


@pytest.mark.parametrize("encoding, line_end", [("utf-8", "\n"), ("utf-8-sig", "\r\n")])
def test_commands_and_site_files_read_the_same_value(node, group, tmp_path, encoding, line_end):
    (tmp_path / "my=setup.sh").write_bytes((SCRIPT + " \n\n").replace("\n", line_end).encode(encoding))
    assert warnings(node, "host", "set", f"@{group}", "--var-file", f"first_boot={tmp_path}/my=setup.sh") == []
    (tmp_path / "site.yaml").write_text(f"version: 1\ngroups: [{{name: {group}, vars: {{first_boot: {{file: my=setup.sh}}}}}}]\n")
    node.pxectl("apply", "-f", tmp_path / "site.yaml")
    assert value(node, "host", f"{group}b") == value(node, "group", group) == SCRIPT


def test_the_clusters_variables_come_from_files_too(node, tmp_path):
    (tmp_path / "key").write_text(KEY + "\n")
    node.pxectl("cluster", "set", f"var-file.ssh_key={tmp_path}/key")
    (tmp_path / "site.yaml").write_text("version: 1\ncluster: {vars: {ssh_key: {file: key}}}\n")
    assert node.pxectl("diff", "-f", tmp_path / "site.yaml", check=False).returncode == 0
    node.pxectl("cluster", "set", "var.ssh_key=")
    assert node.pxectl("diff", "-f", tmp_path / "site.yaml", check=False).returncode == 1


def test_a_file_that_cannot_be_a_value_changes_nothing(node, group, tmp_path):
    node.pxectl("group", "set", group, "--var", "x=kept")
    files = {"empty": b"\n", "binary": b"\x7fELF\0\0", "latin1": b"Gr\xfc\xdfe", "utf16": "x\n".encode("utf-16"),
             "long": b"x" * 16385, "huge": b"x" * 70000}
    for name, content in {**files, "good": b"x"}.items():
        (tmp_path / name).write_bytes(content)
    for name in (*files, "missing", "."):
        assert node.pxectl("group", "set", group, f"--var-file=x={tmp_path}/{name}", check=False).returncode == 2, name
        (tmp_path / "site.yaml").write_text(f"version: 1\ngroups: [{{name: {group}, vars: {{x: {{file: {name}}}}}}}]\n")
        assert node.pxectl("apply", "-f", tmp_path / "site.yaml", check=False).returncode == 2, name
    for pairs in (["x"], ["x="], [f"a-b={tmp_path}/good"], [f"x={tmp_path}/good"] * 2):
        assert node.pxectl("group", "set", group, *(f"--var-file={pair}" for pair in pairs), check=False).returncode == 2, pairs
    assert value(node, "group", group) == "kept"


def test_a_first_boot_that_is_no_script_is_named_when_it_is_set_and_when_hosts_are_armed(node, group):
    assert warnings(node, "group", "set", group, "--var", "first_boot=./setup.sh") == ["first_boot_invalid"]
    assert planned(node, group) == warnings(node, "boot", "once", f"{group}a", "cloud") == ["first_boot_invalid"]


def test_each_scope_with_the_same_broken_first_boot_is_named(node, group):
    node.pxectl("--yes", "host", "set", f"@{group}", "--var", "first_boot=./setup.sh")
    assert planned(node, group) == ["first_boot_invalid"] * 2


def test_the_syntax_is_checked_and_nothing_is_run(node, group, tmp_path):
    for script, is_valid in ((f"touch {tmp_path}/ran\nif true; then", False), ("#!/usr/bin/env bash\necho 'open", False),
                             ("#!/bin/bash\r\nif true; then\r\na=(1 2)\r\nfi\r", True), ("#!/usr/bin/python3\nprint(1)", True)):
        assert warnings(node, "group", "set", group, "--var", f"first_boot={script}") == ["first_boot_invalid"] * (not is_valid), script
    assert not (tmp_path / "ran").exists()


def test_a_variable_that_nothing_uses_is_named_once(node, group, tmp_path):
    node.pxectl("host", "set", f"@{group}", "--var", "frist_boot=date", "--var", "tty=ttyS1", "--more-args", "console={{vars.tty}}")
    assert planned(node, group) == ["variable_unused"]
    assert "did you mean first_boot?" in node.pxectl("--yes", "boot", "once", f"{group}a", "cloud").stderr
    assert warnings(node, "boot", "once", f"{group}a", "local") == []
    (tmp_path / "site.yaml").write_text("version: 1\nhosts: [{name: filed, mac: '52:54:00:97:ff:01', vars: {dsik: /dev/sda}, "
                                        "once: {profile: cloud, serial: 1}}]\n")
    assert "variable_unused" in warnings(node, "apply", "-f", tmp_path / "site.yaml", "--arm-after-restore")
    node.pxectl("profile", "add", "other", "--local", "--accepts", "frist_boot=*")
    assert planned(node, group) == []


def test_a_static_network_without_a_dns_server_is_named_once(node, group):
    node.pxectl("subnet", "add", "fixed", "10.97.0.0/24", "--gateway", "10.97.0.1", "--addressing", "static")
    for number, letter in enumerate("ab", 10):
        node.pxectl("host", "set", group + letter, "--ip", f"10.97.0.{number}")
    assert planned(node, group) == ["dns_missing"]
    node.pxectl("subnet", "set", "fixed", "--dns", "10.97.0.1")
    assert planned(node, group) == []


def test_a_profile_lists_its_variables(node, tmp_path):
    (files := tmp_path / "debian-installer/amd64").mkdir(parents=True)
    for name in ("linux", "initrd.gz"):
        (files / name).write_text(name)
    node.pxectl("image", "push", "debian", tmp_path)
    node.pxectl("profile", "add-os", "debian", "--image", "debian", "--var-file", "ssh_key=-", input=KEY)
    assert warnings(node, "profile", "set", "debian", "--var", "pakages=vim") == ["variable_unused"]
    for profile, unused in (("cloud", []), ("debian", ["pakages"])):
        listed = {each["name"]: each for each in node.json("profile", "vars", profile)["vars"]}
        assert [listed[name]["value"] for name in ("ssh_key", "disk", "first_boot")] == [KEY, None, None]
        assert [name for name, each in listed.items() if not each["used"]] == unused
        assert all(each["meaning"] for each in listed.values() if each["used"]), listed
    assert node.pxectl("profile", "vars", "absent", check=False).returncode == 6
