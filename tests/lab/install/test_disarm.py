"""What an operator sees of locks, of boots that a change disarms, and of a cancel (P10)."""

import json

import pytest
from consent import typed
from test_api import tools  # noqa: F401 (a fixture)
from test_erase import host, load_installer, permit  # noqa: F401 (a fixture)
from test_install_states import make_host  # noqa: F401 (a fixture)
from watching import watching

A, B, C = (f"52:54:00:d1:00:0{number}" for number in (1, 2, 3))


@pytest.fixture
def node(healthy, bootable, tmp_path):
    """Hosts d1 and d2 of group rack, from a table."""
    node = healthy.nodes[0]
    node.pxectl("profile", "add", "install", "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report")
    node.table = tmp_path / "rack.csv"
    node.table.write_text(f"name,mac,groups\nd1,{A},rack\nd2,{B},rack\n")
    node.pxectl("group", "add", "rack")
    node.pxectl("apply", "-f", node.table)
    yield node
    node.pxectl("host", "set", "d?", "--locked", "no")
    node.pxectl("group", "set", "rack", "--locked", "no")
    node.pxectl("host", "remove", "d?", "--yes")
    node.pxectl("group", "remove", "rack", "--yes")
    node.pxectl("profile", "remove", "install", "--yes")


def apply_table(node, text, *options):
    node.table.write_text(text)
    return node.pxectl("apply", "-f", node.table, *options)


def locked(node):
    return [one["name"] for one in node.json("host", "list", "d?")["hosts"] if one["locked"]]


# ---- disarming

@pytest.mark.parametrize("change, why", [
    (f"host set d1 --mac {C}", "the host was given another machine"),
    ("host set d? --locked yes", "host d1 was locked"),
    ("group set rack --locked yes", "group rack was locked"),
    (f"name,mac,groups\nd1,{B},rack\nd2,{A},rack\n", "the host was given another machine"),
], ids=["mac", "hosts", "group", "swap"])
def test_a_change_that_disarms_says_so_and_is_an_event(node, change, why):
    node.pxectl("boot", "once", "d1", "install")
    with watching(node) as watch:
        done = apply_table(node, change, "-q") if "\n" in change else node.pxectl("-q", *change.split())
        assert done.stderr == f"warning: the one-time boot of host d1 (install) is disarmed: {why}\n"
        watch.wait_for(f"disarmed install: {why}")
    waited = node.pxectl("boot", "show", "d1", "--wait", check=False)
    assert (waited.returncode, waited.stdout) == (1, f"d1: disarmed: {why}\n")
    assert node.pxectl("host", "set", "d1", "--var", "a=b").stderr == ""


def test_the_api_warns_of_a_disarmed_boot_and_keeps_a_lock_that_it_is_not_given(node, tools):  # noqa: F811
    def change(method, body):
        status, _, answer = tools["operator"].curl(node, "/hosts/d1", "-X", method, data=json.dumps(body))
        assert status == 200, answer
        return answer.get("warnings", [])

    node.pxectl("boot", "once", "d1", "install")
    assert change("PATCH", {"locked": True}) == ["the one-time boot of host d1 (install) is disarmed: host d1 was locked"]
    assert change("PUT", {"mac": [A]}) == [] and locked(node) == ["d1"]
    assert change("PUT", {"mac": [A], "locked": False}) == [] and locked(node) == []


# ---- locks

def test_a_lock_is_shown_and_stops_the_arming_of_the_whole_selection(node):
    assert "LOCKED" not in node.pxectl("host", "list").stdout
    node.pxectl("group", "add", "precious", "--match", f"mac={B}", "--locked", "yes")
    try:
        title, first, second = node.pxectl("host", "list", "d[1-2]").stdout.splitlines()
        assert title.endswith("LOCKED") and "precious" not in first and second.endswith("group precious")
        assert ["locked", "by", "group", "precious"] in [line.split() for line in node.pxectl("host", "show", "d2").stdout.splitlines()]
        assert "it gets no profile that erases a disk" in node.pxectl("boot", "explain", "d2").stdout
        done = node.pxectl("boot", "once", "@rack", "install", check=False)
        assert done.returncode == 7 and "pxectl group set precious --locked no" in done.stderr and "No host was armed" in done.stderr, done
        assert node.pxectl("boot", "show", "d1", check=False).returncode == 6
        node.pxectl("boot", "once", "@rack", "local")
    finally:
        node.pxectl("group", "set", "precious", "--locked", "no")
        node.pxectl("group", "remove", "precious", "--yes")


@pytest.mark.full
def test_prune_removes_no_locked_host_and_trusts_no_empty_file(node, tmp_path):
    def refuses(path):
        return [node.pxectl(*words, "-f", path, "--prune", check=False).returncode for words in (["diff"], ["apply", "--yes"])] == [2, 2]

    node.table.write_text(f"name,mac,groups\nd2,{B},rack\n")
    node.pxectl("group", "add", "matched", "--match", f"mac={A}")
    for kind, name in ("host", "d1"), ("group", "rack"), ("group", "matched"):
        node.pxectl(kind, "set", name, "--locked", "yes")
        if name == "matched":
            assert node.json("diff", "-f", node.table, "--prune", check=False)["plan"]["removed"] == 1, "the match still locks the machine"
        else:
            assert refuses(node.table), name
        node.pxectl(kind, "set", name, "--locked", "no", "--yes")
    node.pxectl("group", "remove", "matched", "--yes")
    site = tmp_path / "rack.yaml"
    site.write_text("include: [rack.csv, more.*, none/*.yaml]\n")
    for name, text, is_empty in [("more.yaml", "# none yet\n", False), ("more.yaml", "", True),
                                 ("more.yaml", "hosts: []", False), ("more.csv", "name,mac\n", True)]:
        (tmp_path / name).write_text(text)
        shown = node.json("diff", "-f", site, "--prune", check=False)
        assert shown["plan"]["removed"] == 1 and ("empty_file" in [one["kind"] for one in shown["warnings"]]) == is_empty, text
    assert node.pxectl("apply", "-f", site, "--prune", "--yes", check=False).returncode == 2
    assert node.json("apply", "-f", site, "--prune", "--allow-empty", "--yes")["plan"]["removed"] == 1


@pytest.mark.full
def test_prune_renames_a_locked_match_but_does_not_remove_it(node):
    def prune(groups):
        site = f"name: locks\ngroups: [{groups}]\n"
        return node.pxectl("apply", "-f", "-", "--prune", "--allow-empty", "--yes", input=site, check=False).returncode

    for name in "before", "after":
        assert prune(f"{{name: {name}, locked: yes, match: {{mac: '{A}'}}}}") == 0
    assert prune("") == 2
    node.pxectl("group", "set", "after", "--locked", "no", "--yes")
    assert prune("") == 0


@pytest.mark.full
def test_a_file_names_the_hosts_that_remain_armed(node):
    def named(*words):
        warnings = node.json(*words, "-f", node.table, "--prune", check=False)["warnings"]
        return [one["text"].split(": ")[1].split(".")[0] for one in warnings if one["kind"] == "still_armed"]

    node.pxectl("boot", "once", "d1", "install")
    node.pxectl("boot", "once", "d2", "local")
    assert named("diff") == named("apply", "--dry-run") == named("-q", "apply") == ["d1"]
    node.table.write_text(f"name,mac,groups\nd3,{A},rack\nd2,{B},rack\n")
    assert named("diff") == named("apply", "--yes") == ["d3"]
    node.table.write_text(f"name,mac,groups,locked\nd3,{A},rack,yes\nd2,{B},rack,\n")
    assert named("apply") == []


def test_a_file_unlocks_only_what_it_says_and_asks(node, tmp_path):
    apply_table(node, f"name,mac,groups,locked\nd1,{A},rack,yes\nd2,{B},rack,\n")
    assert apply_table(node, f"name,mac,groups,hostname\nd1,{A},rack,first\nd2,{B},rack,\n").stderr == "" and locked(node) == ["d1"]
    assert "lock" not in apply_table(node, f"name,mac,groups\nd3,{A},rack\nd2,{B},rack\n", "--prune", "--yes").stderr
    assert locked(node) == ["d3"], "the lock follows the machine"
    node.table.write_text(f"name,mac,groups,locked\nd3,{A},rack,no\nd2,{B},rack,\n")
    assert "a script also needs --yes" in node.pxectl("diff", "-f", node.table, check=False).stdout
    assert typed(node, b"n\n", "apply", "-f", node.table).returncode == 1 and locked(node) == ["d3"]
    assert node.pxectl("apply", "-f", node.table, check=False).returncode == 2 and locked(node) == ["d3"], "a script must confirm it too"
    assert node.pxectl("-q", "apply", "-f", node.table, "--yes").stderr.count("warning: host d3 loses its lock") == 1 and locked(node) == []

    groups = tmp_path / "groups.yaml"
    for keys in (", locked: yes", ", lease: 1h"):
        groups.write_text(f"version: 1\ngroups:\n  - {{name: rack{keys}}}\n")
        node.pxectl("apply", "-f", groups)
        assert node.json("group", "show", "rack")["locked"]
    node.table.write_text(f"name,mac,groups\nd3,{A},rack\nd2,{B},\n")
    assert "host d2 would lose the lock of group rack" in node.pxectl("apply", "-f", node.table, "--yes", check=False).stderr


# ---- cancelling

@pytest.mark.full
def test_a_cancel_says_whether_it_came_in_time(host):  # noqa: F811
    def cancel(profile, *steps):
        host.node.pxectl("boot", "once", host.name, profile)
        for step in steps:
            step()
        done = host.node.cancel("boot", host.name)
        return done["cancelled"], done["detail"]

    def load():
        assert "vmlinuz" in host.script("1")

    assert host.client.udhcpc()
    assert cancel(host.profile) == ("CANCELLED_NOT_LOADED", "in time, nothing was loaded")
    state, text = cancel("tiny", load)
    assert state == "CANCELLED_MAY_ERASE" and "does not know whether it erases" in text
    host.node.pxectl("profile", "add", "harmless", "--image", "tiny", "--kernel", "vmlinuz", "--erases", "no")
    assert cancel("harmless", load)[0] == "CANCELLED_HARMLESS"
    assert cancel(host.profile, load)[0] == "CANCELLED_NO_PERMIT"
    state, text = cancel(host.profile, lambda: load_installer(host), lambda: permit(host))
    assert state == "CANCELLED_PERMITTED" and "a permit to erase sda (480 GB, Some SSD, serial S1&) was given" in text
    assert "sda (480 GB, Some SSD, serial S1&), in try 1" in host.node.pxectl("boot", "show", host.name).stdout
    assert "began to erase sda" in host.node.pxectl("boot", "show", host.name, "--wait", check=False).stderr
    (host.client.dir / "answers").write_text("clearpart --all")
    host.node.pxectl("profile", "set", host.profile, "--template", f"answers={host.client.dir / 'answers'}")
    host.node.pxectl("boot", "once", host.name, host.profile)
    load()
    quiet = host.node.pxectl("-q", "boot", "cancel", host.name, check=False)
    assert quiet.returncode == 1 and "may be erasing a disk" in quiet.stderr, quiet
