"""The once serials of site files do not install a machine again after a restore or under a new name (P10)."""

import json
import os
import re
import signal

import pytest
from conftest import finish, make_lab, remove
from test_backup import restore_options
from test_tables import typed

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
    node.pxectl("apply", "-f", site_file(path, **hosts))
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
    assert "boots install" in node.pxectl("apply", "-f", site_file(path, new=(1, 5))).stdout and armed(node, "new") == ["new"]


def test_a_renamed_host_is_said_to_stay_armed(node, tmp_path):
    path = tmp_path / "open.yaml"
    node.pxectl("apply", "-f", site_file(path, before=(40, 1)))
    done = node.pxectl("apply", "-f", site_file(path, after=(40, 1)), "--prune", "--yes")
    assert "still armed as host before" in done.stderr and "use serial" not in done.stderr, done
    node.pxectl("apply", "-f", site_file(path, after=(40, 0)))
    assert armed(node, "after") == ["after"]


@pytest.mark.parametrize("name, identity", [("by-mac", f'mac: "{mac(2)}"'), ("by-id", 'client_id: "01:02:03:04"')])
def test_a_removed_host_does_not_repeat_its_serial(node, tmp_path, name, identity):
    path = tmp_path / f"{name}.yaml"
    path.write_text(f"version: 1\nhosts:\n  - {{name: {name}, {identity}, once: {{profile: install, serial: 1}}}}\n")
    node.pxectl("apply", "-f", path)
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
    node.pxectl("apply", "-f", path)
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
    diff = json.loads(node.pxectl("-o", "json", "diff", "-f", path, check=False).stdout)
    assert diff["changes"][-1]["erases"] == erases
    assert diff["plan"]["erasing"] == [warning["kind"] for warning in diff["warnings"]].count("arms_erasure") == (erases == "yes")
    declined = typed(node, b"n\n", "apply", "-f", path)
    assert (declined.returncode, armed(node, name)) == ((1, []) if erases == "yes" else (0, [name])), declined
    assert ("erases a disk at the next" in node.pxectl("-q", "apply", "-f", path).stderr) == (erases == "yes")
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

    done = alone.pxectl("apply", "-f", site_file(one, kept=(1, 3), lost=(3, 1), plain=(4, 1), added=(6, 1)))
    assert armed(alone, "kept", "lost", "plain", "added") == ["kept", "plain", "added"] and "1 once serial arms nothing" in done.stdout, done
    assert "0 changes" in alone.pxectl("apply", "-f", same).stdout
    alone.pxectl("apply", "-f", site_file(same, equal=(2, 2)))
    assert armed(alone, "equal") == ["equal"]

    assert "boots install" in alone.pxectl("apply", "-f", two, OPTION).stdout and armed(alone, "other") == ["other"]
    alone.pxectl("boot", "cancel", "other")
    assert "0 changes" in alone.pxectl("apply", "-f", two, OPTION).stdout
    alone.pxectl("cluster", "serials-known", "--yes")
    alone.pxectl("apply", "-f", site_file(tmp_path / "new.yaml", fresh=(7, 1)))
    assert armed(alone, "fresh") == ["fresh"]
