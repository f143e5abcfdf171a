"""A MAC address stands for its host in every command, and a lease has the name that the system sent."""

import json
import re

import pytest

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

MAC, SECOND, UNKNOWN = "52:54:00:c5:00:01", "52:54:00:c5:00:02", "52:54:00:c5:00:99"
# The further words of the commands that need any.
MORE = {"host set": ("--var", "a=b"), "host rename": ("db2",), "host replace": ("--mac", "52:54:00:c5:00:03"), "boot once": ("local",)}


def test_the_lease_has_the_name_that_the_system_sent_after_its_firmware(lab, client):
    node = lab.nodes[0]
    ip = client.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000")["ip"]
    for name in ("initrd", "web1"):
        assert client.udhcpc("-x", f"hostname:{name}")["ip"] == ip
        node.wait_applied()
        assert re.search(rf"(?m)^{ip} .* {name}$", node.pxectl("lease", "list").stdout)


def test_a_mac_address_in_any_spelling_stands_for_its_host(lab):
    node = lab.nodes[0]
    node.pxectl("host", "add", "db1", "--mac", MAC, "--mac", SECOND)
    node.pxectl("host", "add", "db3", "--mac", "52:54:00:c5:00:04")
    for word in (MAC, SECOND, MAC.upper(), MAC.replace(":", "-"), "5254.00c5.0001"):
        assert node.json("host", "show", word) == node.json("host", "show", "db1")
    node.pxectl("host", "set", MAC, "db3", "--var", "rack=7")
    node.pxectl("secret", "set", "password", "-", "--for", MAC, input="s3cret")
    assert "db1" in node.pxectl("secret", "list").stdout
    assert "db1" in node.pxectl("boot", "once", MAC, "local").stdout
    assert "db1" in node.pxectl("boot", "cancel", SECOND).stdout
    node.pxectl("host", "rename", MAC, "db2")
    node.pxectl("host", "replace", MAC, "--mac", "52:54:00:c5:00:03", "--yes")
    assert node.pxectl("host", "remove", "db3", MAC, "--yes", check=False).returncode != 0
    node.pxectl("host", "remove", "52:54:00:c5:00:03", "52:54:00:c5:00:04", "--yes")
    assert "db" not in node.pxectl("-o", "name", "host", "list").stdout


def test_a_machine_is_found_by_the_spelling_of_a_switch(lab):
    node, machine, dotted = lab.nodes[0], lab.client("dotted", "52:54:00:c5:00:07"), "5254.00C5.0007"
    machine.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000")["ip"]
    wait_for("its record", lambda: node.pxectl("machine", "show", machine.mac, check=False).returncode == 0)
    for words in ("lease show", "lease list", "machine show", "machine list", "boot history"):
        assert machine.mac in node.pxectl(*words.split(), dotted).stdout, words
    node.pxectl("machine", "remove", dotted)


def test_a_name_that_looks_like_a_mac_address_takes_precedence(lab):
    node, name = lab.nodes[0], "52-54-00-c5-00-05"
    node.pxectl("host", "add", name, "--mac", "52:54:00:c5:00:06")
    node.pxectl("host", "add", "other", "--mac", "52:54:00:c5:00:05")
    node.pxectl("host", "remove", name)
    assert node.pxectl("-o", "name", "host", "list").stdout.split() == ["other"]


def test_every_command_that_takes_a_host_refuses_an_unknown_mac_address(lab):
    node, checked = lab.nodes[0], 0
    for command in json.loads(node.pxectl("-o", "json", "help").stdout)["commands"]:
        words, first = f"{command['noun']} {command.get('verb')}", command["args"].partition(" ")[0]
        if first == "HOST" or (first == "NAME" and command["noun"] == "host" and command["verb"] not in ("add", "adopt")):
            done = node.pxectl(*words.split(), UNKNOWN, *MORE.get(words, ()), check=False)
            assert done.returncode != 0 and f"no host has the MAC address {UNKNOWN}" in done.stderr, (words, done.stderr)
            checked += 1
    assert checked >= 12
