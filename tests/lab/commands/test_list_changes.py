"""Single groups can be added and removed, and an option that replaces a list names what it has dropped."""

import json

import pytest

pytestmark = pytest.mark.full
LAB_NODES = 1


@pytest.fixture(scope="module")
def node(lab):
    for name in ("rack7", "rack8", "gpu"):
        lab.nodes[0].pxectl("group", "add", name)
    lab.nodes[0].pxectl("subnet", "add", "data", "10.30.0.0/24")
    return lab.nodes[0]


def dropped(node, *words):
    return [each["text"] for each in json.loads(node.pxectl("-o", "json", *words).stdout).get("warnings", []) if each["kind"] == "list_replaced"]


def test_each_host_keeps_its_other_groups(node):
    def groups():
        return [host["groups"] for host in node.json("host", "list", "n*")["hosts"]]
    for number, names in enumerate(("gpu", "rack7", "rack7", "rack8")):
        node.pxectl("host", "add", f"n{number}", "--mac", f"52:54:00:97:00:0{number}", "--group", names)
    assert dropped(node, "host", "set", "n*", "--add-group", "gpu") == []
    node.pxectl("host", "set", "n3", "--remove-group", "gpu")
    assert "gpv" in node.pxectl("host", "set", "n0", "--remove-group", "gpv").stderr
    for words in (["--add-group=absent"], ["--add-group="], ["--add-group=gpu", "--remove-group=rack7,gpu"]):
        assert node.pxectl("host", "set", "n*", *words, check=False).returncode != 0, words
    assert groups() == [["gpu"], ["rack7", "gpu"], ["rack7", "gpu"], ["rack8"]]
    first, second = dropped(node, "host", "set", "n*", "--group", "gpu")
    assert first.endswith("rack7 from host n1 and 1 more") and second.endswith("rack8 from host n3")


@pytest.mark.parametrize("added, option, kept, lost", [
    ("host a", "--mac", "52:54:00:97:01:01", "52:54:00:97:01:02"),
    ("host b --mac=52:54:00:97:02:01", "--ip", "10.77.0.61", "10.30.0.61"),
    ("subnet c 10.31.0.0/24", "--dns", "10.31.0.2", "10.31.0.3"),
    ("group d", "--match", "arch=bios", "arch=uefi-x64"),
    ("profile e", "--menu-item", "Disk=local", "Other=none,type=200"),
])
def test_any_list_names_what_it_has_lost(node, added, option, kept, lost):
    noun, name, *more = added.split()
    node.pxectl(noun, "add", name, *more, option, kept, option, lost)
    assert dropped(node, noun, "set", name, option, lost, option, kept) == []
    (text,) = dropped(node, noun, "set", name, option, kept)
    assert lost.removeprefix("arch=") in text and kept.removeprefix("arch=") not in text


@pytest.mark.parametrize("typed, meant", [("install n1 debian", "boot once"), ("host reinstall n1 --wait", "boot once"),
                                          ("host lock n1", "--locked yes"), ("host unlock n1", "--locked no")])
def test_the_words_of_other_tools_point_to_the_real_command(node, typed, meant):
    done = node.pxectl(*typed.split(), check=False)
    assert done.returncode == 2 and meant in done.stderr
