"""The plan of a site file is the model's own decision, with this version and beside the last release."""

import json
import os
import random
from contextlib import contextmanager
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab
from previous_release import PREVIOUS_BUILD, needs_previous

from lab import PREFIX, remove

OLD = PREVIOUS_BUILD
WITH_OLD = [pytest.mark.full, needs_previous]
UNATTENDED = {"mode": "auto=true priority=critical"}
ATTENDED = {"mode": "quiet"}
PROFILE = {"name": "setup", "image": "setup", "kernel": "vmlinuz", "args": "{{vars.mode}}"}


@contextmanager
def one_node(daemon):
    name = f"pxp{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        [node] = lab.nodes
        node.bin = Path(daemon)
        lab.form()
        node.bin = Path(BUILD)
        files = lab.dir / "files"
        files.mkdir()
        (files / "vmlinuz").write_bytes(bytes(range(256)) * 80)
        (files / "answers.txt").write_text("d-i partman/confirm boolean true\nd-i partman-auto/method string regular\n")
        node.pxectl("image", "push", "setup", files)
        yield node
        finish(lab)
    finally:
        remove(name)


def run(node, site, *words, client=BUILD):
    """Returns the exit code and the report. Each value of the file has a line of its own."""
    file = node.lab.dir / "site.yaml"
    file.write_text(json.dumps({"version": 1, **site}, indent=1))
    node.bin = Path(client)
    done = node.pxectl("-o", "json", "--yes", *words, *([] if words[0] == "validate" else ["--arm-after-restore"]), "-f", file, check=False)
    node.bin = Path(BUILD)
    return done.returncode, json.loads(done.stdout)


def mac(number):
    return f"52:54:00:aa:{number >> 8:02x}:{number & 255:02x}"


def armed(name, number, profile="setup", **keys):
    return {"name": name, "mac": mac(number), "once": {"profile": profile, "serial": 1}, **keys}


def erasing(report):
    return {change["name"] for change in report["changes"] if change.get("erases") == "yes"}


@pytest.mark.parametrize("daemon", [pytest.param(BUILD, id="new"), pytest.param(OLD, id="old", marks=WITH_OLD)])
def test_the_plan_names_exactly_the_hosts_whose_boot_then_erases(daemon):
    site = {"cluster": {"vars": ATTENDED}, "profiles": [PROFILE],
            "subnets": [{"name": "staging", "cidr": "10.1.0.0/24", "vars": UNATTENDED}],
            "groups": [{"name": "servers", "order": 1, "vars": ATTENDED}, {"name": "reinstall", "order": 10, "vars": UNATTENDED},
                       {"name": "keep", "order": 20, "vars": ATTENDED}, {"name": "matching", "match": {"mac": mac(3)}, "vars": UNATTENDED}],
            "hosts": [armed("by-order", 1, groups=["servers", "reinstall"]), armed("overridden", 2, groups=["reinstall", "keep"]),
                      armed("by-match", 3), armed("by-subnet", 4, ip="10.1.0.4"), armed("plain", 5)]}
    with one_node(daemon) as node:
        for command, expected in ("diff", 1), ("apply", 0):
            code, report = run(node, site, command)
            assert (code, erasing(report)) == (expected, {"by-order", "by-match", "by-subnet"})
            assert "arms_erasure" in [warning["code"] for warning in report["warnings"]]
        shown = {host["name"]: node.json("boot", "show", host["name"]).get("erases") for host in site["hosts"]}
        assert {name for name in shown if shown[name] == "ERASES_YES"} == erasing(report)
        assert run(node, site, "diff")[0] == 0


@pytest.mark.parametrize("others", [0, pytest.param(2100, marks=pytest.mark.full)])
def test_the_node_adds_what_only_it_knows_and_lists_every_refusal(others):
    site = {"cluster": {"vars": ATTENDED},
            "profiles": [PROFILE, {**PROFILE, "name": "by-file", "args": "answers={{image_url}}/answers.txt"}],
            "subnets": [{"name": "staging", "cidr": "10.1.0.0/24", "vars": UNATTENDED, "pools": [{"range": "10.1.0.10-10.1.0.99"}]}],
            "hosts": [armed("by-chosen-address", 1, ip="auto"), armed("by-file", 2, "by-file"), armed("plain", 3),
                      *({"name": f"other{number}", "mac": mac(100 + number)} for number in range(others))]}
    with one_node(BUILD) as node:
        code, report = run(node, site, "diff")
        assert (code, erasing(report), report["plan"]["erasing"]) == (1, {"by-chosen-address", "by-file"}, 2)
        site["hosts"] += [armed(name, number, vars=UNATTENDED, locked=True) for name, number in [("db1", 11), ("db2", 12)]]
        for command in "diff", "apply":
            code, report = run(node, site, command)
            assert (code, [error["object"]["name"] for error in report["errors"] if error["code"] == "locked"]) == (7, ["db1", "db2"])
        assert not node.json("host", "list").get("hosts")


def random_site(rng):
    """A small site whose names and addresses often clash."""
    def some(chance, **keys):
        return {key: value for key, value in keys.items() if rng.random() < chance}

    def address():
        return f"10.{rng.choice([1] * 8 + [2] * 4 + [3])}.0.{rng.choice([*range(1, 25), 200, 255])}"

    def names(stem, count, chance):
        return [f"{stem}{number}" for number in rng.sample(range(1, count + 1), count) if rng.random() < chance]

    def references():
        return some(0.15, boot=rng.choice(["p1", "p2"]))

    return {**some(0.15, cluster={"server_id": address(), **references()}),
            "profiles": [{**PROFILE, "name": name, "args": "quiet"} for name in names("p", 2, 0.85)],
            "groups": [{"name": name, **references()} for name in names("g", 2, 0.85)],
            "subnets": [{"name": name, "cidr": f"10.{name[1] if rng.random() < 0.95 else 1}.0.0/{rng.choice([24, 24, 25])}",
                         **some(0.4, pools=[{"range": f"10.{name[1]}.0.100-10.{name[1]}.0.{rng.choice([110, 120, 150])}"}])}
                        for name in names("s", 2, 0.9)],
            "hosts": [{"name": name, **rng.choice([{"mac": mac(rng.randrange(1, 20))}] * 3 + [{"circuit_id": f"text:port{rng.randrange(3)}"}]),
                       **some(0.5, ip=address(), once={"profile": "local", "serial": rng.randrange(1, 30)}), **references(),
                       **some(0.1, groups=[rng.choice(["g1", "g2"])], client_id=f"text:id{rng.randrange(2)}"),
                       **some(0.3, locked=rng.random() < 0.1)}
                      for name in names("h", 5, 0.6)]}


@pytest.mark.parametrize("daemon", [pytest.param(BUILD, id="new", marks=WITH_OLD), pytest.param(OLD, id="old", marks=WITH_OLD)])
def test_generated_files_have_the_exit_codes_and_plans_of_the_last_release(daemon):
    rng, applied = random.Random(daemon == OLD), []
    with one_node(daemon) as node:
        for _ in range(int(os.environ.get("PXE_PLAN_FILES", 60))):
            site, options = random_site(rng), rng.choice([[], ["--prune"]])
            if rng.random() < 0.3:
                site = {"name": "rack", "hosts": site["hosts"][:2]}
            for words in ["validate"], ["diff", *options]:
                (old_code, old), (code, new) = (run(node, site, *words, client=client) for client in (OLD, BUILD))
                if any(change["action"] == "disarm" for change in new.get("changes", [])):  # the last release leaves the host armed
                    assert [change for change in new["changes"] if change["action"] != "disarm"] == old["changes"], json.dumps([site, old, new])
                    continue
                assert (code, new.get("changes")) == (old_code, old.get("changes")), json.dumps([site, old, new])
                assert old.get("plan", {}).items() <= new.get("plan", {}).items(), json.dumps([site, old, new])
            applied.append(run(node, site, "apply", *options, client=rng.choice([OLD, BUILD]))[0])
            assert applied[-1] == (0 if code == 1 else code), site
    assert min(applied.count(0), applied.count(2)) >= 10


@pytest.mark.full
def test_a_subnet_that_the_plan_could_not_know_causes_no_erasure():
    """The machine uses no DHCP, so it has no record when it requests its script."""
    site = {"profiles": [PROFILE], "subnets": [{"name": "lab", "cidr": f"{PREFIX}.0/24", "vars": UNATTENDED}],
            "hosts": [armed("unseen", 1), armed("warned", 2, ip=f"{PREFIX}.52")]}
    with one_node(BUILD) as node:
        assert erasing(run(node, site, "apply")[1]) == {"warned"}
        for number, name in enumerate(["unseen", "warned"], 1):
            client = node.lab.client(name, mac(number))
            client.run("ip", "addr", "add", f"{PREFIX}.5{number}/24", "dev", "eth0")
            script = client.run("curl", "-sS", f"http://{node.ip}/boot/{mac(number).replace(':', '-')}.ipxe?arch=0").stdout
            assert (UNATTENDED["mode"] in script) == (name == "warned")
        assert node.json("boot", "show", "unseen")["phase"] == "PHASE_CANCELLED"


@pytest.mark.full
def test_a_group_that_the_plan_could_not_know_causes_no_erasure():
    """Only the request for the script has the machine's architecture."""
    site = {"profiles": [PROFILE], "groups": [{"name": "bios", "match": {"arch": "bios"}, "vars": UNATTENDED}], "hosts": [armed("unseen", 1)]}
    with one_node(BUILD) as node:
        def script():
            return client.run("curl", "-sS", f"http://{node.ip}/boot/{mac(1).replace(':', '-')}.ipxe?arch=0").stdout

        code, report = run(node, site, "apply")
        assert (code, erasing(report)) == (0, set())
        client = node.lab.client("unseen", mac(1))
        client.run("ip", "addr", "add", f"{PREFIX}.51/24", "dev", "eth0")
        assert UNATTENDED["mode"] not in script()
        assert node.json("boot", "show", "unseen")["phase"] == "PHASE_CANCELLED"
        assert "erases to yes" in node.pxectl("boot", "show", "unseen").stdout
        node.pxectl("profile", "set", "setup", "--erases", "yes")
        node.pxectl("boot", "once", "unseen", "setup")
        assert UNATTENDED["mode"] in script()


@pytest.mark.full
@pytest.mark.parametrize("daemon, client", [pytest.param(BUILD, BUILD, id="new"), pytest.param(OLD, BUILD, id="old-node", marks=WITH_OLD),
                                            pytest.param(BUILD, OLD, id="old-client", marks=WITH_OLD)])
def test_every_way_to_arm_has_the_same_verdict_on_a_lock(daemon, client):
    site = {"profiles": [PROFILE, {**PROFILE, "name": "by-file", "args": "answers={{image_url}}/answers.txt"}],
            "groups": [{"name": "kept", "match": {"mac": mac(2)}, "locked": True}],
            "hosts": [{"name": "app", "mac": mac(1), "vars": ATTENDED}, {"name": "db", "mac": mac(2), "vars": UNATTENDED}]}
    with one_node(daemon) as node:
        def next_boots():
            node.bin = Path(BUILD)
            return {row["host"]: row.get("erases", "ERASES_UNKNOWN") for row in node.json("host", "list")["next_boots"]}

        def arm(*words):
            node.bin = Path(client)
            return node.pxectl("boot", "once", *words, check=False).returncode

        assert run(node, site, "apply")[0] == 0
        for profile in "setup", "by-file":
            for hosts in ["db"], ["app", "db"]:
                assert [arm(*hosts, profile, *options) for options in ([], ["--dry-run"])] == [7, 7]
            assert run(node, {"hosts": [armed("db", 2, profile, vars=UNATTENDED)]}, "apply", client=client)[0] == 7
        assert next_boots() == {}
        assert node.json("boot", "once", "app", "by-file", "--dry-run")["check"]["erases"]
        assert (arm("app", "db", "setup", "--skip-locked"), next_boots()) == (0, {"app": "ERASES_UNKNOWN"})
        assert (arm("app", "db", "local", "--skip-locked"), next_boots()) == (0, {"app": "ERASES_NO", "db": "ERASES_NO"})


@pytest.mark.full
def test_explain_names_what_may_match_by_unrecorded_facts():
    site = {"cluster": {"dhcp": "on"}, "subnets": [{"name": "lab", "cidr": f"{PREFIX}.0/24", "pools": [{"range": f"{PREFIX}.100-{PREFIX}.199"}]}],
            "groups": [{"name": "by-class", "match": {"user_class": "lab"}}, {"name": "other", "match": {"user_class": "lab", "mac": mac(2)}}]}
    with one_node(BUILD) as node:
        def notes(*options):
            return [line["result"] for line in node.json("boot", "explain", mac(1), *options)["lines"] if line["from"] == "not recorded"]

        assert run(node, site, "apply")[0] == 0
        assert ["by-class" in note for note in notes()] == [True]
        assert notes("--user-class", "lab") == notes("--user-class", "office") == []
        assert node.lab.client("machine", mac(1)).udhcpc()
        node.pxectl("host", "add", "by-id", "--client-id", f"01:{mac(1)}")
        assert ["by-id" in note for note in notes("--user-class", "lab")] == [True]
