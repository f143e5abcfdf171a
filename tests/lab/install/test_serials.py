"""The once serials of site files install a machine only when they are raised, and a file disarms what it has armed (P10)."""

import json
import os
import re
import signal
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab, remove
from consent import typed
from previous_release import PREVIOUS, cluster_of, needs_previous
from test_backup import restore_options

from lab import wait_for

pytestmark = pytest.mark.full

OPTION = "--arm-after-restore"


def mac(number):
    return f"52:54:00:5e:00:{number:02x}"


def site_file(path, **hosts):
    """Each host is (machine, serial). A serial of 0 leaves out `once`."""
    path.parent.mkdir(exist_ok=True)
    path.write_text(json.dumps({"version": 1, "hosts": [
        {"name": name, "mac": mac(machine), **({"once": {"profile": "install", "serial": serial}} if serial else {})}
        for name, (machine, serial) in hosts.items()]}))
    return path


def armed(node, *names):
    return [name for name in names if "ONCE_ARMED" in node.pxectl("-o", "json", "boot", "show", name, check=False).stdout]


def add_installer(node):
    script = node.dir / "install.ipxe"
    script.write_text("#!ipxe\nexit\n")
    node.pxectl("profile", "add", "install", "--script", script, "--ends", "report")


# ---- another name

@pytest.fixture(scope="module")
def node(lab):
    add_installer(lab.nodes[0])
    return lab.nodes[0]


def use_serials(node, path, **hosts):
    node.pxectl("--yes", "apply", "-f", site_file(path, **hosts), OPTION)
    node.pxectl("boot", "cancel", *hosts)


def test_a_new_name_does_not_repeat_a_serial(node, tmp_path):
    path = tmp_path / "renamed.yaml"
    use_serials(node, path, old=(1, 4))
    site_file(path, new=(1, 4))
    refused = node.pxectl("apply", "-f", path, check=False)
    assert refused.returncode == 2 and "old" in refused.stderr, refused
    for words in (("diff",), ("apply", "--yes")):
        done = node.pxectl(*words, "-f", path, "--prune", check=False)
        assert "boots install" not in done.stdout and "1 added, 0 changed, 1 removed" in done.stdout, done
        assert "already had serial 4 as host old. To boot install again, use serial 5" in done.stderr, done
    assert armed(node, "new") == []
    assert "boots install" in node.pxectl("--yes", "apply", "-f", site_file(path, new=(1, 5))).stdout and armed(node, "new") == ["new"]


def test_a_renamed_host_is_said_to_stay_armed(node, tmp_path):
    path = tmp_path / "open.yaml"
    node.pxectl("--yes", "apply", "-f", site_file(path, before=(40, 1)), OPTION)
    done = node.pxectl("apply", "-f", site_file(path, after=(40, 1)), "--prune", "--yes")
    assert "still armed as host before" in done.stderr and "use serial" not in done.stderr, done
    assert armed(node, "after") == ["after"]
    node.pxectl("apply", "-f", site_file(path, last=(40, 0)), "--prune", "--yes")
    assert armed(node, "last") == []


@pytest.mark.parametrize("name, identity", [("by-mac", f'mac: "{mac(2)}"'), ("by-id", 'client_id: "01:02:03:04"')])
def test_a_removed_host_does_not_repeat_its_serial(node, tmp_path, name, identity):
    path = tmp_path / f"{name}.yaml"
    path.write_text(f"version: 1\nhosts:\n  - {{name: {name}, {identity}, once: {{profile: install, serial: 1}}}}\n")
    node.pxectl("--yes", "apply", "-f", path, OPTION)
    assert f"host {name} (install) is disarmed: the host was removed" in node.pxectl("host", "remove", name, "--yes").stderr
    done = node.pxectl("apply", "-f", path)
    assert "boots install" not in done.stdout and "already had serial 1" in done.stderr and "is disarmed" not in done.stderr, done
    assert armed(node, name) == []


def test_swapped_names_keep_the_higher_serial_and_a_lower_one_is_noted(node, tmp_path):
    path = tmp_path / "swapped.yaml"
    use_serials(node, path, a=(3, 1), b=(4, 3))
    done = node.pxectl("apply", "-f", site_file(path, a=(4, 3), b=(3, 1)))
    assert "boots install" not in done.stdout and "already had serial 3 as host b" in done.stderr, done
    done = node.pxectl("diff", "-f", path)
    assert "host b: once serial 1 arms nothing, because it is lower than the recorded serial 3" in done.stderr
    assert armed(node, "a", "b") == []


def test_a_new_host_is_not_installed_by_the_result_of_its_machine(node, lab, tmp_path):
    client, path = lab.client("heir", mac(5)), site_file(tmp_path / "heir.yaml", heir=(5, 1))
    assert client.udhcpc() is not None
    node.pxectl("--yes", "apply", "-f", path, OPTION)
    client.run("curl", "-sf", f"http://{node.ip}/boot/{mac(5)}.ipxe")
    wait_for("the boot to begin", lambda: not armed(node, "heir"))
    client.run("curl", "-sf", f"http://{node.ip}/phone-home/{mac(5)}?status=ok")
    node.pxectl("boot", "show", "heir", "--wait")
    again = node.json("apply", "-f", path)
    assert (again["plan"]["total"], again["plan"]["not_armed"], again["notes"], again["warnings"]) == (0, 0, [], [])

    node.pxectl("host", "remove", "heir", "--yes")
    assert node.json("apply", "-f", path)["plan"]["not_armed"] == 1
    assert "but 1 once serial arms nothing" in node.pxectl("apply", "-f", path).stdout
    shown, waited = node.json("boot", "show", "heir"), node.pxectl("boot", "show", "heir", "--wait", check=False)
    assert (shown["phase"], shown["state"], waited.returncode) == ("PHASE_NOT_ARMED", "ONCE_FAILED", 1) and "installed" not in waited.stdout
    assert re.search(r"(?m)^phase +not_armed$", node.pxectl("boot", "show", "heir").stdout)


# ---- first serials

def test_a_rebuilt_cluster_arms_nothing_however_it_is_refilled(node, tmp_path):
    names = ["r1", "r2", "r3", "r4"]
    (tmp_path / "table.csv").write_text(f"name,mac\nr1,{mac(0x31)}\n")
    node.pxectl("apply", "-f", tmp_path / "table.csv")
    node.pxectl("host", "add", "r2", "--mac", mac(0x32))
    path = site_file(tmp_path / "rebuilt.yaml", r1=(0x31, 2), r2=(0x32, 1))
    for words in (("diff",), ("apply", "--yes"), ("diff",), ("apply",)):
        assert OPTION in node.pxectl(*words, "-f", path, check=False).stderr
    # The rest of an interrupted file arrives, and another file has a higher serial for one of its hosts.
    node.pxectl("apply", "-f", site_file(path, r1=(0x31, 2), r2=(0x32, 1), r3=(0x33, 7)))
    node.pxectl("apply", "-f", site_file(tmp_path / "more.yaml", r2=(0x32, 3), r4=(0x34, 1)))
    node.pxectl("apply", "-f", path)
    assert armed(node, *names) == []
    node.pxectl("--yes", "apply", "-f", site_file(path, r1=(0x31, 3), r3=(0x33, 7)))
    assert armed(node, *names) == ["r1"]


@pytest.mark.parametrize("number, has_read", [(0x41, False), (0x43, True)])
def test_the_option_installs_a_new_site_once(node, tmp_path, number, has_read):
    hosts = {f"s{machine}": (machine, 1) for machine in (number, number + 1)}
    path = site_file(tmp_path / f"new{number}.yaml", **hosts)
    if has_read:
        assert OPTION in node.pxectl("-q", "apply", "-f", path).stderr and armed(node, *hosts) == []
    assert node.pxectl("diff", "-f", path, OPTION, check=False).stdout.count("boots install") == 2
    node.pxectl("--yes", "apply", "-f", path, OPTION)
    assert armed(node, *hosts) == list(hosts)
    node.pxectl("boot", "cancel", *hosts)
    assert "0 changes" in node.pxectl("apply", "-f", path, OPTION).stdout


def test_the_option_for_an_added_host_spares_the_others_of_a_rebuilt_site(node, tmp_path):
    path, hosts = tmp_path / "grown.yaml", {"g1": (0x51, 4)}
    node.pxectl("apply", "-f", site_file(path, **hosts))
    hosts["g2"] = (0x52, 1)
    for _ in range(2):
        node.pxectl("--yes", "apply", "-f", site_file(path, **hosts), OPTION)
        assert armed(node, *hosts) == ["g2"]
    hosts["g3"] = (0x53, 1)
    assert OPTION in node.pxectl("apply", "-f", site_file(path, **hosts)).stderr and armed(node, *hosts) == ["g2"]
    node.pxectl("--yes", "apply", "-f", path, OPTION)
    assert armed(node, *hosts) == ["g2", "g3"]


def test_the_option_is_named_once_with_all_its_hosts(node, tmp_path):
    path = site_file(tmp_path / "named.yaml", f1=(0x71, 2), f2=(0x72, 1), f3=(0x73, 1))
    for _ in range(2):
        [line] = [line for line in node.pxectl("apply", "-f", path).stderr.splitlines() if OPTION in line]
        assert line.endswith("all of these 3 hosts: f1, f2, f3")


def test_an_armed_boot_is_not_edited_without_a_new_serial(node, tmp_path):
    def apply(name="edited", **edit):
        once = {"profile": "install", "serial": 1, "within": "60d", **edit}
        path = tmp_path / "edited.yaml"
        path.write_text(json.dumps({"version": 1, "hosts": [{"name": name, "mac": mac(0x74), "once": once}]}))
        return node.pxectl("apply", "-f", path, OPTION, "--prune", "--yes", check=False)

    assert apply().returncode == 0 and "0 changes" in apply().stdout
    for edit in {"within": "1h"}, {"profile": "local"}, {"name": "edited2", "profile": "local"}:
        done = apply(**edit)
        assert done.returncode == 2 and "use a higher serial" in done.stderr, done
    assert armed(node, "edited", "edited2") == ["edited"]
    assert apply(serial=2, within="1h").returncode == 0 and node.json("boot", "show", "edited")["within_s"] == 3600
    node.pxectl("boot", "once", "edited", "local")
    assert "0 changes" in apply(serial=2, within="1h").stdout


def test_a_renamed_file_takes_over_its_serials(node, tmp_path):
    use_serials(node, tmp_path / "first.yaml", moved=(0x54, 1))
    path = site_file(tmp_path / "second.yaml", moved=(0x54, 1))
    node.pxectl("diff", "-f", path)
    node.pxectl("apply", "-f", path)
    node.pxectl("--yes", "apply", "-f", site_file(path, moved=(0x54, 2)))
    assert armed(node, "moved") == ["moved"]


# ---- disarming

@pytest.mark.parametrize("machine, serial", [(0x61, 1), (0x62, 0)], ids=["reverted", "deleted"])
def test_a_file_disarms_what_it_has_armed(node, tmp_path, machine, serial):
    name, path = f"d{machine}", tmp_path / "disarms.yaml"
    for raised in (1, 2):
        node.pxectl("--yes", "apply", "-f", site_file(path, **{name: (machine, raised)}))
    diff = node.pxectl("diff", "-f", site_file(path, **{name: (machine, serial)}), check=False)
    assert diff.returncode == 1 and "disarms install (serial 2)" in diff.stdout and "still armed" not in diff.stderr, diff
    assert armed(node, name) == [name]
    [change] = node.json("apply", "-f", path)["changes"]
    assert (change["action"], change["name"], armed(node, name)) == ("disarm", name, [])
    node.pxectl("diff", "-f", path)
    node.pxectl("--yes", "apply", "-f", site_file(path, **{name: (machine, 2)}))
    assert armed(node, name) == ([name] if serial else [])


def test_a_file_leaves_the_armings_of_others(node, tmp_path):
    path, machines = tmp_path / "others.yaml", {"by-command": 0x63, "by-rollout": 0x64, "by-file": 0x65}
    node.pxectl("--yes", "apply", "-f", site_file(path, **{name: (machine, 2) for name, machine in machines.items()}), OPTION)
    node.pxectl("boot", "once", "by-command", "install")
    node.pxectl("boot", "cancel", "by-rollout")
    node.pxectl("boot", "once", "by-rollout", "install", "--batch", "1", "--detach")
    wait_for("the rollout to arm its host", lambda: armed(node, "by-rollout"))
    node.pxectl("apply", "-f", site_file(tmp_path / "inventory.yaml", **{"by-file": (0x65, 0)}))
    for serial in (1, 0):
        assert "still armed" in node.pxectl("apply", "-f", site_file(path, **{"by-command": (0x63, serial), "by-rollout": (0x64, serial)})).stderr
    assert armed(node, *machines) == list(machines)


def test_disarming_too_late_is_no_success(node, lab, tmp_path):
    client, path = lab.client("late", mac(0x66)), tmp_path / "late.yaml"
    assert client.udhcpc() is not None
    node.pxectl("--yes", "apply", "-f", site_file(path, late=(0x66, 2)), OPTION)
    client.run("curl", "-sf", f"http://{node.ip}/boot/{mac(0x66)}.ipxe")
    wait_for("the boot to begin", lambda: not armed(node, "late"))
    assert "already loaded" in node.pxectl("diff", "-f", site_file(path, late=(0x66, 1)), check=False).stdout
    done = node.pxectl("-o", "json", "apply", "-f", path, check=False)
    report = json.loads(done.stdout)
    assert (done.returncode, report["plan"]["applied"], [error["code"] for error in report["errors"]]) == (1, True, ["cancelled_late"]), done
    node.pxectl("apply", "-f", site_file(path, late=(0x66, 2)))
    assert node.json("boot", "show", "late")["phase"] == "PHASE_CANCELLED"


# ---- erasure

@pytest.mark.parametrize("number, profile, host, erases", [
    (0x20, {"erases": True}, {}, "yes"),
    (0x21, {"args": "inst.ks=http://10.0.0.1/ks"}, {}, "yes"),
    (0x22, {"args": "{{vars.mode}}"}, {"vars": {"mode": "autoinstall"}}, "yes"),
    (0x23, {}, {"args+": ["auto=true"]}, "yes"),
    (0x24, {}, {}, "unknown"),
    (0x25, {"erases": False}, {}, "no")])
def test_a_file_that_arms_an_erasure_says_so_and_asks_on_a_terminal(node, tmp_path, number, profile, host, erases):
    name, path = f"e{number}", tmp_path / "erases.yaml"
    (tmp_path / "os").mkdir()
    (tmp_path / "os" / "vmlinuz").write_text("a kernel")
    node.pxectl("image", "push", "os", tmp_path / "os")
    path.write_text(json.dumps({"version": 1, "profiles": [{"name": name, "image": "os", "kernel": "vmlinuz", **profile}],
                                "hosts": [{"name": name, "mac": mac(number), "boot": "local", "once": {"profile": name, "serial": 1}, **host}]}))
    diff = json.loads(node.pxectl("-o", "json", "diff", "-f", path, OPTION, check=False).stdout)
    assert diff["changes"][-1]["erases"] == erases
    assert diff["plan"]["erasing"] == [warning["kind"] for warning in diff["warnings"]].count("arms_erasure") == (erases == "yes")
    declined = typed(node, b"n\n", "apply", "-f", path, OPTION)
    assert (declined.returncode, armed(node, name)) == ((1, []) if erases == "yes" else (0, [name])), declined
    assert ("erases a disk at the next" in node.pxectl("--yes", "-q", "apply", "-f", path, OPTION).stderr) == (erases == "yes")
    assert armed(node, name) == [name]


# ---- a restore

@pytest.fixture
def alone():
    name = f"pxs{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        add_installer(lab.nodes[0])
        yield lab.nodes[0]
        finish(lab)
    finally:
        remove(name)


def restore(node, backup):
    node.kill(signal.SIGTERM)
    node.wipe()
    node.pxectl("backup", "restore", backup, "--node-name", node.name, *restore_options(node))
    node.start()
    node.lab.wait_serving()


def test_after_a_restore_each_file_first_records_its_serials(alone, tmp_path):
    one, two, same = tmp_path / "one" / "rack.yaml", tmp_path / "two" / "rack.yaml", tmp_path / "same.yaml"
    use_serials(alone, one, kept=(1, 1))
    use_serials(alone, same, equal=(2, 1))
    alone.pxectl("backup", "create", tmp_path / "lab.pxb")
    site_file(one, kept=(1, 2), lost=(3, 1), plain=(4, 0))
    site_file(two, other=(5, 1))
    restore(alone, tmp_path / "lab.pxb")

    for words in (("diff",), ("apply", "--dry-run"), ("apply",)):
        done = alone.pxectl(*words, "-f", one, check=False)
        assert done.stdout.count("is not armed") == 2 and "boots install" not in done.stdout and OPTION in done.stderr, done
    assert armed(alone, "kept", "lost") == [] and alone.json("diff", "-f", one)["plan"]["not_armed"] == 2
    assert "not armed" in alone.pxectl("boot", "show", "lost").stdout
    assert alone.pxectl("boot", "show", "lost", "--wait", check=False).returncode == 1
    assert OPTION in alone.pxectl("-q", "apply", "-f", two).stderr and armed(alone, "other") == [], "it only has the first file's name"

    done = alone.pxectl("--yes", "apply", "-f", site_file(one, kept=(1, 3), lost=(3, 1), plain=(4, 1), added=(6, 1)))
    assert armed(alone, "kept", "lost", "plain", "added") == ["kept"] and "3 once serials arm nothing" in done.stdout, done
    assert "0 changes" in alone.pxectl("apply", "-f", same).stdout
    alone.pxectl("--yes", "apply", "-f", site_file(same, equal=(2, 2)))
    assert armed(alone, "equal") == ["equal"]

    assert "boots install" in alone.pxectl("--yes", "apply", "-f", two, OPTION).stdout and armed(alone, "other") == ["other"]
    alone.pxectl("boot", "cancel", "other")
    assert "0 changes" in alone.pxectl("apply", "-f", two, OPTION).stdout


# ---- an upgrade

@needs_previous
def test_a_file_of_the_previous_release_still_arms_and_now_disarms(tmp_path):
    with cluster_of(PREVIOUS) as old:
        node, path = old.nodes[0], tmp_path / "rack.yaml"
        add_installer(node)
        node.pxectl("apply", "-f", site_file(path, raised=(1, 1), reverted=(2, 2), deleted=(3, 1), kept=(4, 1)))
        node.pxectl("boot", "cancel", "raised")
        node.kill(signal.SIGTERM)
        node.bin = Path(BUILD)
        node.start()
        old.wait_serving()
        wait_for("the upgrade to be accepted", lambda: node.pxectl("cluster", "upgrade", "--yes", check=False).returncode == 0)
        node.pxectl("diff", "-f", path)
        node.pxectl("--yes", "apply", "-f", site_file(path, raised=(1, 2), reverted=(2, 1), deleted=(3, 0), kept=(4, 1), added=(5, 1)))
        assert armed(node, "raised", "reverted", "deleted", "kept", "added") == ["raised", "kept"]
