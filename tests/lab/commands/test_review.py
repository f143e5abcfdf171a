"""A command, a site file and the HTTP API get the same warnings for the same change, about every object that it affects."""

import json
import os
import re
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab
from consent import typed
from previous_release import PREVIOUS_BUILD, needs_previous
from test_api import tools  # noqa: F401 (a fixture)

from lab import remove, wait_for

pytestmark = pytest.mark.full

B, K = ["b1", "b2", "b3"], ["k1", "k2"]
BOOTS = {"image": "tiny", "kernel": "vmlinuz"}


def starting(profile):
    """A menu that starts the profile by default. An installer itself cannot be a usual profile."""
    return {"menu": {"timeout": "5s", "items": [{"text": "System", "profile": profile}, {"text": "Disk", "profile": "local"}]}}


SITE = {
    "subnet": {"fixed": {"cidr": "10.98.0.0/24", "gateway": "10.98.0.1", "addressing": "static"}, "far": {"cidr": "10.99.0.0/24"}},
    "profile": {"live": BOOTS | {"erases": "no"}, "install": BOOTS | {"ends": "report"}, "vague": {"script": "#!ipxe\nchain http://10.77.0.9/x\n"},
                "slotted": BOOTS | {"args": "slot={{vars.slot}}", "erases": "no"},
                "spare": BOOTS | {"erases": "no"}, "hasty": starting("install"), "picky": starting("spare")},
    "group": {"rack": {"vars": {"row": "1"}}, "vault": {"locked": "yes"}},
    "host": {**{name: {"mac": [f"52:54:00:c5:00:0{name[1]}"], "ip": [f"10.98.0.1{name[1]}"], "boot": "live"} for name in B},
             **{name: {"mac": [f"52:54:00:c5:01:0{name[1]}"], "groups": ["vault"], "boot": "live"} for name in K},
             "loose": {"mac": ["52:54:00:c5:02:02"], "locked": "no", "boot": "vague"},
             "picks": {"mac": ["52:54:00:c5:02:03"], "boot": "picky"},
             "own": {"mac": ["52:54:00:c5:02:01"], "locked": "yes", "vars": {"slot": "1"}}},
}
# the noun, the objects, the options of `set`, the same as keys of a form (None removes the objects), and the codes that each object gets
CASES = [
    ("host", B, "--bond lacp", {"bond": "lacp"}, ["bond_cards"]),
    ("host", B, "--profile hasty", {"boot": "hasty"}, ["erasing_profile"]),
    ("host", B, "--var ssh_key=key.pub --var Row=2", {"vars": {"Row": "2", "ssh_key": "key.pub"}}, ["letter_case", "ssh_key_invalid"]),
    ("host", B, "--var first_boot=date;fi", {"vars": {"first_boot": "date;fi"}}, ["first_boot_invalid"]),
    ("host", B, "--lease 5s", {"lease": "5s"}, ["lease_short"]),
    ("host", B, "--ip none", {"ip": []}, ["address_static"]),
    ("host", B, "", None, ["address_static"]),
    ("host", ["b2"], "--ip 10.77.0.150", {"ip": ["10.77.0.150"]}, ["address_in_pool", "address_static"]),
    ("host", B, "--var role=web", {"vars": {"role": "web"}}, []),
    ("host", ["loose"], "--locked yes", {"locked": "yes"}, ["lock_uncovered"]),
    ("group", ["vault"], "--var Slot=2", {"vars": {"Slot": "2"}}, ["letter_case"]),
    ("group", ["rack"], "--profile hasty", {"boot": "hasty"}, ["erasing_profile"]),
    ("subnet", ["fixed"], "--gateway 10.98.0.12", {"gateway": "10.98.0.12"}, ["gateway_reserved"]),
    ("subnet", ["far"], "--profile slotted", {"boot": "slotted"}, ["variable_of_some_hosts"]),
    ("profile", ["spare"], "--erases yes", {"erases": "yes"}, ["erasing_profile"]),
    ("profile", ["slotted"], "--kernel vmlinux --args {{vars.x}}", {"kernel": "vmlinux", "args": "{{vars.x}}"}, ["file_missing", "variable_unset"]),
]


def write_site(node, site, name="review.yaml"):
    """Each object has a line of its own."""
    path = node.lab.dir / name
    path.write_text("".join(f"{noun}s:\n" + "".join(f"- {json.dumps({'name': name} | keys)}\n" for name, keys in objects.items())
                            for noun, objects in site.items()))
    return path


def changed(noun, names, keys):
    return SITE | {noun: {name: old | keys if name in names else old for name, old in SITE[noun].items() if keys is not None or name not in names}}


def warnings(node, *words, code=0):
    done = node.pxectl("-o", "json", "--yes", *words, check=False)
    assert done.returncode == code, done
    # `remove` prints a document for each object, and the last one is the report.
    return json.loads(done.stdout[done.stdout.rfind("\n{") + 1:])["warnings"]


def reset(node):
    warnings(node, "apply", "--prune", "-f", write_site(node, SITE))


def values(found):
    return sorted((one["object"]["kind"], one["object"]["name"], one["code"], one.get("fact", one["text"]), one.get("remedy", "")) for one in found)


def prepare(node):
    (node.lab.dir / "tiny").mkdir()
    (node.lab.dir / "tiny/vmlinuz").write_text("kernel")
    node.pxectl("image", "push", "tiny", node.lab.dir / "tiny")


@pytest.fixture(scope="module")
def image(lab):
    prepare(lab.nodes[0])


@pytest.fixture
def node(healthy, image):
    reset(healthy.nodes[0])
    return healthy.nodes[0]


def by_api(node, tool, paths, keys):
    found, body = [], {"profile" if key == "boot" else key: value for key, value in (keys or {}).items()}
    for path in paths:
        status, _, answer = tool.curl(node, f"{path}{'&' if '?' in path else '?'}yes=true", "-X", "DELETE" if keys is None else "PATCH",
                                      data=json.dumps(body))
        assert status == 200, answer
        found += answer.get("warning_details", [])
    return found


@pytest.mark.parametrize("noun, names, options, keys, codes", CASES, ids=[f"{case[0]} {case[2] or 'remove'}" for case in CASES])
def test_all_ways_give_the_same_warnings(node, tools, noun, names, options, keys, codes):  # noqa: F811
    expected = values(warnings(node, noun, "remove" if keys is None else "set", *names, *options.split()))
    assert [one[:3] for one in expected] == [(noun, name, code) for name in names for code in codes]
    reset(node)
    assert values(by_api(node, tools["operator"], [f"/{noun}s/{name}" + "?view=form" * bool(keys) for name in names], keys)) == expected
    reset(node)
    path = write_site(node, changed(noun, names, keys))
    for command, code in (("diff", 1), ("apply", 0)):
        # A file also gets the warnings of the objects that it leaves as they are.
        found = [one for one in warnings(node, command, "--prune", "-f", path, code=code) if one["object"]["kind"] == noun]
        assert values(found) == expected
        for one in found if keys is not None else []:
            assert one["file"] == str(path) and f'"name": "{one["object"]["name"]}"' in path.read_text().splitlines()[one["line"] - 1]


def test_every_way_names_the_host_that_loses_a_card(node, tools):  # noqa: F811
    first, second = "52:54:00:c5:03:01", "52:54:00:c5:03:02"

    def prepared():
        node.pxectl("host", "remove", "thief", check=False)
        node.pxectl("apply", "-f", write_site(node, {"host": {"ledger": {"mac": [first, second], "inventory_mac": [second]}}}, "ledger.yaml"))

    def losers(found):
        return [one["object"]["name"] for one in found if one["code"] == "card_taken"]

    (table := node.lab.dir / "cards.csv").write_text(f"name,mac\nthief,{second}\n")
    for path in (table, write_site(node, {"host": {"thief": {"mac": [second]}}}, "thief.yaml")):
        prepared()
        assert re.search(r"~ host ledger +mac:", node.pxectl("diff", "-f", path, check=False).stdout)
        for words in (["diff"], ["apply", "--dry-run"], ["apply"]):
            result = json.loads(node.pxectl("-o", "json", "--yes", *words, "-f", path, check=False).stdout)
            assert (result["plan"]["added"], result["plan"]["changed"], losers(result["warnings"])) == (1, 1, ["ledger"]), words
            assert [(one["action"], one["name"]) for one in result["changes"]] == [("add", "thief"), ("change", "ledger")]
        assert node.json("host", "show", "ledger")["mac"] == [first]
        assert node.json("diff", "-f", path)["plan"]["total"] == 0
    prepared()
    assert losers(warnings(node, "host", "add", "thief", "--mac", second)) == ["ledger"]
    prepared()
    assert "ledger" in node.pxectl("--quiet", "--yes", "host", "add", "thief", "--mac", second).stderr
    prepared()
    node.pxectl("host", "add", "thief", "--mac", "52:54:00:c5:03:09")
    assert losers(warnings(node, "host", "set", "thief", "--mac", second)) == ["ledger"]
    prepared()
    node.pxectl("host", "add", "thief", "--mac", "52:54:00:c5:03:09")
    result = node.json("--yes", "host", "set", "thie?", "--mac", second)
    assert losers(result["warnings"]) == ["ledger"] and [one["name"] for one in result["results"]] == ["thief", "ledger"]
    prepared()
    node.pxectl("host", "add", "thief", "--mac", "52:54:00:c5:03:09")
    assert losers(by_api(node, tools["operator"], ["/hosts/thief?view=form"], {"mac": [second]})) == ["ledger"]
    assert not losers(warnings(node, "host", "set", "thief", "--hostname", "other"))
    node.pxectl("host", "remove", "thief", "ledger")


def test_the_settings_get_the_same_warnings(node, tools):  # noqa: F811
    def undone(found):
        node.pxectl("cluster", "set", "domain=none", "profile=none")
        return values(found)

    (path := node.lab.dir / "settings.yaml").write_text("cluster: {domain: lab.example, boot: hasty}\n")
    expected = undone(warnings(node, "cluster", "set", "domain=lab.example", "profile=hasty"))
    assert [one[2] for one in expected] == ["authority_names", "erasing_profile"]
    assert undone(warnings(node, "apply", "-f", path)) == expected
    assert undone(by_api(node, tools["admin"], ["/settings"], {"domain": "lab.example", "boot": "hasty"})) == expected


def test_a_table_and_offline_validation_use_the_same_rules(node):
    (table := node.lab.dir / "rack.csv").write_text("name,lease\n" + "".join(f"{name},5s\n" for name in B))
    found = warnings(node, "diff", "--merge", "-f", table, code=1)
    assert [one["line"] for one in found] == [2, 3, 4] and values(found) == values(warnings(node, "host", "set", *B, "--lease", "5s"))
    offline = [one["message"] for one in warnings(node, "validate", "-f", write_site(node, changed("host", B, {"lease": "5s"})))]
    assert offline.count(f"{found[0]['text']}; {found[0]['remedy']}") == len(B)


@pytest.mark.sanitized
def test_a_preview_names_the_effects_and_leaves_no_trace(node, tools):  # noqa: F811
    warnings(node, "boot", "once", "b1", "live")
    before = node.pxectl("export").stdout, node.json("boot", "show", "b1")
    cursor = tools["operator"].get(node, "/hosts?cursor=0")["cursor"]
    site = changed("host", ["b1"], {"mac": ["52:54:00:c5:03:01"]})
    site["host"]["new"] = {"mac": ["52:54:00:c5:03:02"], "lease": "5s"}
    expected = [("b1", "disarmed"), ("new", "lease_short")]
    assert [one[1:3] for one in values(warnings(node, "diff", "-f", write_site(node, site), code=1))] == expected
    assert (node.pxectl("export").stdout, node.json("boot", "show", "b1")) == before
    since = tools["operator"].get(node, f"/hosts?cursor={cursor}")
    assert (since["hosts"], since["removed"]) == ([], [])
    node.lab.wait_equal()
    assert [one[1:3] for one in values(warnings(node, "apply", "-f", write_site(node, site)))] == expected
    warnings(node, "host", "remove", "new", "--force")


def test_a_preview_that_would_pause_a_rollout_leaves_the_nodes_equal(node):
    node.pxectl("profile", "set", "install", "--var", "own_network=yes")
    node.pxectl("--yes", "boot", "once", *B, "install", "--canary", "1", "--detach")
    wait_for("the canary", lambda: "ONCE_ARMED" in node.pxectl("-o", "json", "boot", "show", "b1", check=False).stdout)
    warnings(node, "diff", "-f", write_site(node, changed("host", ["b1"], {"locked": "yes"})), code=1)
    node.pxectl("--yes", "boot", "cancel", *B)
    node.lab.wait_equal()


def test_the_erasures_of_many_hosts_do_not_hide_that_of_the_cluster(node):
    path = write_site(node, {"host": {f"m{i}": {"mac": [f"52:54:02:00:{i >> 8:02x}:{i & 255:02x}"], "boot": "hasty"} for i in range(2100)}})
    path.write_text(path.read_text() + "cluster: {boot: hasty}\n")
    assert "an unattended installer for the cluster" in node.pxectl("diff", "-f", path, check=False).stderr


@pytest.mark.sanitized
def test_large_plans_of_several_operators_are_each_reviewed_as_a_whole(node):
    def diff(rack):
        hosts = {f"r{rack}n{i:04}": {"mac": [f"52:54:01:0{rack}:{i >> 8:02x}:{i & 255:02x}"], "lease": "5s"} for i in range(2200)}
        # The last step has the only erasure, after more notes than a review lists, and sets the variable of the first step's profile.
        hosts[f"r{rack}n2199"] |= {"boot": "hasty", "vars": {"late": "1"}}
        site = {"profile": {"early": BOOTS | {"args": "{{vars.late}}"}}, "group": {"vault": {"locked": "no"}}, "host": hosts}
        return json.loads(node.pxectl("-o", "json", "diff", "-f", write_site(node, site, f"rack{rack}.yaml"), check=False).stdout)

    with ThreadPoolExecutor() as pool:
        for rack, report in enumerate(pool.map(diff, range(2))):
            others = values(one for one in report["warnings"] if one["kind"] not in ("lease_short", "steps"))
            assert [one[1:3] for one in others] == [("vault", "unlock"), (f"r{rack}n2199", "erasing_profile")]
            assert (report["code"], report["warning_count"]) == (1, 2200)


@pytest.mark.release
@needs_previous
@pytest.mark.parametrize("daemon, client", [(PREVIOUS_BUILD, BUILD), (BUILD, PREVIOUS_BUILD)], ids=["old node", "old pxectl"])
def test_mixed_versions_ask_before_an_erasure_and_print_nothing_twice(daemon, client):
    name = f"pxr{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        [node] = lab.nodes
        node.bin = Path(daemon)
        lab.form()
        node.bin = Path(client)
        prepare(node)
        for noun, names, options, keys, codes in CASES:
            if "10.77." in options:
                continue
            for words in ([noun, "remove" if keys is None else "set", *names, *options.split()], ["apply", "--prune", "-f", lab.dir / "review.yaml"]):
                reset(node)
                write_site(node, changed(noun, names, keys))
                revision = node.json("host", "list")["revision"]
                if {"erasing_profile", "lock_uncovered"} & set(codes):
                    assert (typed(node, b"n\n", *words).returncode, node.json("host", "list")["revision"]) == (1, revision), words
                # Locking a host and declaring what a profile does are no harms.
                if client == PREVIOUS_BUILD and noun != "profile" and {"erasing_profile", "first_boot_invalid", "gateway_reserved"} & set(codes):
                    refused = node.pxectl("--yes", *words, check=False)  # that pxectl cannot consent to a harm
                    assert refused.returncode != 0 and node.json("host", "list")["revision"] == revision, refused
                    continue
                done = node.pxectl("-o", "json", "--yes", *words)
                lines = re.findall(r"(?m)^.*(?:note|warning): .*$", done.stderr)
                assert len(lines) == len(set(lines)), done.stderr
                if keys is not None:
                    assert set(codes) <= {one["code"] for one in json.loads(done.stdout)["warnings"]}, words
        finish(lab)
    finally:
        remove(name)
