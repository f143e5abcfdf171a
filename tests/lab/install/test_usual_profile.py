"""No path makes an erasing profile a usual profile without a warning. tests/unit/ctl/client/erasing_test.c has the rules of the check."""

import json

import pytest
from test_api import flaws, tools  # noqa: F401 (a fixture)
from test_tables import typed

WARNING = "ERASES A DISK at every network boot"
# Answers that erase a disk without requesting a permit, as those in the stored profiles of early releases do.
PLAIN_ANSWERS = {"preseed.cfg": "d-i partman-auto/method string regular\nd-i partman/confirm boolean true\n",
                 "ks.cfg": "zerombr\nclearpart --all --initlabel\nautopart\n",
                 "user-data": "#cloud-config\nautoinstall:\n  version: 1\n  storage:\n    layout:\n      name: direct\n"}


@pytest.fixture(scope="module")
def site(lab):
    node = lab.nodes[0]
    for name, ends in (("install", "report"), ("live", "address")):
        node.pxectl("profile", "add", name, "--image", "tiny", "--kernel", "vmlinuz", "--ends", ends)
    node.pxectl("group", "add", "rack")
    node.pxectl("host", "add", "n1", "--mac", "52:54:00:e5:00:01", "--profile", "live")
    node.pxectl("host", "add", "n2", "--mac", "52:54:00:e5:00:02", "--profile", "live")
    (lab.dir / "hosts.csv").write_text("name,profile\nn1,install\n")
    (lab.dir / "site.yaml").write_text("groups:\n  - {name: rack, boot: install}\n")
    (lab.dir / "safe.yaml").write_text(node.pxectl("export").stdout)


@pytest.fixture
def node(healthy, site):
    node = healthy.nodes[0]
    yield node
    node.pxectl("cluster", "set", "profile=none")
    node.pxectl("apply", "-f", healthy.dir / "safe.yaml")
    assert listed(node) == []


def listed(node):
    return [warning for warning in node.json("status")["warnings"] if WARNING in warning]


def revision(node):
    return node.json("status")["revision"]


@pytest.mark.parametrize("command, scopes", [
    ("cluster set profile=install", "the cluster"),
    ("subnet set lab --boot uefi-x64=install", "subnet lab for uefi-x64"),
    ("host set n? --profile install", "host n1, host n2"),
    ("profile set live --ends report", "host n1, host n2"),
    ("apply -f {dir}/hosts.csv --merge", "host n1"),
    ("apply -f {dir}/site.yaml", "group rack"),
], ids=["cluster", "architecture", "hosts", "profile", "table", "site file"])
def test_a_terminal_is_asked_and_a_script_is_warned(node, command, scopes):
    words, before = command.format(dir=node.lab.dir).split(), revision(node)
    declined = typed(node, b"n\n", *words)
    assert (declined.returncode, revision(node)) == (1, before) and WARNING in declined.stderr, declined
    printed = node.pxectl("-q", *words).stderr
    for scope in scopes.split(", ") if words[0] == "host" else [scopes]:
        assert printed.count(f"becomes the usual profile of {scope}. It {WARNING}") == 1
    [warning] = listed(node)
    assert f"is the usual profile of {scopes}." in warning
    assert typed(node, b"n\n", *words).returncode == 0, "nothing new is erased, so there is no question"


@pytest.mark.parametrize("answers", PLAIN_ANSWERS)
def test_answers_without_a_permit_erase_too(node, answers, tmp_path):
    (tmp_path / answers).write_text(PLAIN_ANSWERS[answers])
    done = typed(node, b"y\n", "profile", "set", "live", "--template", f"{answers}={tmp_path / answers}")
    assert done.returncode == 0 and WARNING in done.stderr and "[y/N]" in done.stderr, done
    assert len(listed(node)) == 1


def test_a_locked_host_is_reported_only_when_it_is_unlocked(node):
    assert WARNING not in node.pxectl("host", "set", "n1", "--profile", "install", "--locked", "yes").stderr
    assert listed(node) == []
    assert WARNING in node.pxectl("host", "set", "n1", "--locked", "no").stderr
    assert len(listed(node)) == 1


def test_a_preview_warns_without_asking(node):
    for words, code in ((("diff",), 1), (("apply", "--dry-run"), 0)):
        done = typed(node, b"n\n", *words, "-f", node.lab.dir / "site.yaml")
        assert done.returncode == code and WARNING in done.stderr and "[y/N]" not in done.stderr, done


def test_adding_and_removing_a_host_can_expose_its_machine(node):
    node.pxectl("subnet", "set", "lab", "--profile", "install")
    before = revision(node)
    for words in (("add", "n3", "--mac", "52:54:00:e5:00:03"), ("remove", "n1"), ("remove", "n1", "n2")):
        done = typed(node, b"n\n", "host", *words)
        assert (done.returncode, revision(node)) == (1, before) and "inherited from subnet lab" in done.stderr, done


def test_the_api_returns_warnings(node, tools):  # noqa: F811
    def change(method, path, body):
        status, _, answer = tools["admin"].curl(node, path, "-X", method, data=json.dumps(body))
        assert status == 200 and flaws(answer, schemas["ChangeDone"], schemas) == [], answer
        return answer.get("warnings", [])

    schemas = tools["admin"].get(node, "/openapi.json")["components"]["schemas"]
    assert change("PATCH", "/groups/rack", {"profile": "live"}) == []
    empty, erasing = change("PUT", "/groups/rack", {"match": {}, "profile": "install"})
    assert "selects every machine" in empty and "usual profile of group rack." in erasing
    assert change("PATCH", "/groups/rack", {"match": None, "profile": None}) == []
    image, erasing = change("PATCH", "/profiles/live", {"ends": "report"})
    assert "host n1, host n2" in erasing and "there is no image tiny" in image
