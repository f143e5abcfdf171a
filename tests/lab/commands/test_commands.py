"""Everyday commands on a cluster of one node: selecting and renaming hosts, keys, warnings about images, and waiting for a node."""

import os
import re
import shutil
import signal
import subprocess

import pytest
from conftest import finish, make_lab
from sandbox import user_of
from watching import PROBE_MAC, watching

from lab import PATIENCE, PREFIX, remove, run, wait_for

MAC = "52:54:00:c0"


@pytest.fixture(scope="module")
def lab():
    """One node. `spare` is a machine that is not a node."""
    name = f"pxc{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        lab.spare = lab.nodes.pop()
        node = lab.nodes[0]
        node.pxectl("cluster", "init", "--name", "lab", "--interface", "eth0", "--dhcp", "on", *places(node), "--no-start")
        node.start()
        lab.wait_serving()
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def node(lab):
    return lab.nodes[0]


def places(node):
    return "--data", node.dir / "data", "--socket", node.dir / "run" / "api.sock"


def listed(node, *words):
    return node.pxectl("-o", "name", "host", "list", *words).stdout.split()


def refused(node, code, *words):
    done = node.pxectl(*words, check=False)
    assert done.returncode == code, done
    return done.stderr


@pytest.fixture(scope="module")
def rack(lab):
    """Hosts r01, r02, r03, r10 and r1; r02 and r10 are in the group `even`."""
    node = lab.nodes[0]
    node.pxectl("group", "add", "even")
    for number, name in enumerate(("r01", "r02", "r03", "r10", "r1")):
        node.pxectl("host", "add", name, "--mac", f"{MAC}:01:0{number}", *(("--group", "even") if name in ("r02", "r10") else ()))


def test_host_list_takes_ranges_and_groups(node, rack):
    assert listed(node, "r[02-12]") == ["r02", "r03", "r10"]
    assert listed(node, "r[1-10]") == ["r1", "r10"]
    assert listed(node, "?[01-02]") == listed(node, "r0[12]") == ["r01", "r02"]
    assert listed(node, "@even", "r01", "r02") == ["r01", "r02", "r10"]
    assert [host["name"] for host in node.json("host", "list", "@even")["hosts"]] == ["r02", "r10"]
    assert listed(node, "r[20-30]") == listed(node, "q*") == []
    assert "no group 'evne'" in refused(node, 6, "host", "list", "@evne")
    assert "no host 'r04'" in refused(node, 6, "host", "list", "r01", "r04")
    assert "lower number first" in refused(node, 2, "host", "list", "r[3-1]")
    assert listed(node, "r0[1,3]") == ["r01", "r03"]
    for words in (("list",), ("set", "--lease", "2h")):
        assert "its own argument" in refused(node, 2, "host", *words, "r[1-3,10]")


def test_host_set_changes_all_selected_hosts_or_none(node, rack):
    before = node.json("host", "list", "r*")
    assert "no host 'r04'" in refused(node, 6, "host", "set", "r[01-04]", "--lease", "2h")
    assert "belongs to one machine" in refused(node, 2, "host", "set", "@even", "--bmc", f"redfish://{PREFIX}.9")
    assert "No host was changed" in refused(node, 2, "host", "set", "@even", "--profile", "missing")
    assert node.json("host", "list", "r*")["revision"] == before["revision"]
    assert "3 hosts changed: r01, r02, r10" in node.pxectl("host", "set", "r[01-02]", "@even", "--lease", "2h", "--ip", "auto").stdout
    after = node.json("host", "list", "r*")
    assert after["revision"] == before["revision"] + 1
    changed = [host for host in after["hosts"] if host not in before["hosts"]]
    assert [(host["name"], host["lease_s"]) for host in changed] == [("r01", 7200), ("r02", 7200), ("r10", 7200)]
    assert len({host["ip"] for host in changed}) == 3 and listed(node, "@even") == ["r02", "r10"]


def test_group_show_lists_members_by_name_and_by_match(node, rack, client):
    assert re.search(r"(?m)^members +r02 r10$", node.pxectl("group", "show", "even").stdout)
    node.pxectl("group", "add", "vendor", "--match", f"mac={MAC}:01:00", "--match", f"mac={client.mac}")
    assert client.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000")
    wait_for("the machine to be listed", lambda: client.mac in node.pxectl("machine", "list").stdout)
    assert re.search(rf"(?m)^members +none\nmatching +r01 {client.mac}$", node.pxectl("group", "show", "vendor").stdout)


def test_a_group_means_its_matching_hosts_or_the_command_says_that_it_does_not(node, rack):
    node.pxectl("group", "add", "mixed", "--match", f"mac={MAC}:02:0*")
    node.pxectl("host", "add", "fits", "--mac", f"{MAC}:02:01")
    assert "only match the group mixed: fits\n" in refused(node, 6, "boot", "once", "@mixed", "local")
    node.pxectl("host", "add", "named", "--mac", f"{MAC}:02:11", "--group", "mixed")
    assert listed(node, "@mixed") == ["fits", "named"]
    assert "2 hosts changed: fits, named" in node.pxectl("host", "set", "@mixed", "--lease", "3h").stdout
    left_out = "only match the group mixed: fits\n  To include them (1 host): $(pxectl -o name host list @mixed)\n"
    assert left_out in node.pxectl("--yes", "host", "power", "status", "@mixed", check=False).stderr
    assert left_out in node.pxectl("-q", "--yes", "host", "remove", "@mixed").stderr
    assert listed(node, "@mixed") == ["fits"]
    assert "warning" not in node.pxectl("--yes", "host", "remove", "fits").stderr
    refused(node, 6, "host", "set", "@mixed", "--lease", "3h")


def account(messages):
    """The lists at the end of a command that failed for one of several names."""
    return {label: names.split() for label, names in re.findall(r"(?m)^  ([a-z ]+): (.*)$", messages)}


def armed(node, *hosts):
    return [host for host in hosts if "ONCE_ARMED" in node.pxectl("boot", "show", host, "-o", "json", check=False).stdout]


def test_boot_cancel_disarms_every_armed_host(node):
    hosts = ["c1", "c2", "c3"]
    node.pxectl("group", "add", "called-off", "--match", f"mac={MAC}:03:03")
    for host in hosts:
        node.pxectl("host", "add", host, "--mac", f"{MAC}:03:0{host[1]}", *(() if host == "c3" else ("--group", "called-off")))
    node.pxectl("boot", "once", "c2", "c3", "local")
    node.pxectl("boot", "cancel", "@called-off")
    assert armed(node, *hosts) == []
    for selection in ("c[1-4]", "c?"):
        node.pxectl("boot", "once", "c2", "c3", "local")
        node.pxectl("boot", "cancel", selection)
        assert armed(node, *hosts) == []
        refused(node, 6, "boot", "cancel", selection)
    node.pxectl("boot", "once", "c2", "c3", "local")
    messages = refused(node, 6, "-q", "boot", "cancel", "typo", "c?")
    assert account(messages) == {"disarmed": ["c2", "c3"], "needed no change": ["c1"], "failed": ["typo"]}
    assert armed(node, *hosts) == []


def test_a_command_that_stops_accounts_for_every_name(node):
    for host in ("s1", "s3"):
        node.pxectl("host", "add", host, "--mac", f"{MAC}:04:0{host[1]}")
    rest = {"failed": ["s2"], "not attempted": ["s3"]}
    assert account(refused(node, 6, "-q", "boot", "once", "s[1-3]", "local")) == {"armed": ["s1"], **rest}
    assert armed(node, "s1", "s3") == ["s1"]
    assert account(refused(node, 6, "-q", "--yes", "host", "remove", "s[1-3]")) == {"removed": ["s1"], **rest}
    assert listed(node, "s?") == ["s3"]
    assert account(refused(node, 6, "image", "remove", "s2", "s3")) == rest
    node.pxectl("key", "add", "leaked", "--role", "viewer")
    assert account(refused(node, 6, "key", "revoke", "typo", "leaked")) == {"revoked": ["leaked"], "failed": ["typo"]}
    assert "leaked" not in node.pxectl("key", "list").stdout


def test_a_renamed_host_keeps_what_it_has(node, rack, client):
    node.pxectl("host", "add", "old", "--mac", client.mac, "--ip", f"{PREFIX}.60", "--group", "even", "--var", "slot=4")
    node.pxectl("boot", "once", "old", "local")
    assert client.udhcpc()["ip"] == f"{PREFIX}.60"
    host, once, lease = (node.json(noun, "show", "old") for noun in ("host", "boot", "lease"))
    assert "host r01 exists" in refused(node, 7, "host", "rename", "old", "r01")
    assert "no host older" in refused(node, 6, "host", "rename", "older", "new")
    refused(node, 2, "host", "rename", "old", "a b")
    node.pxectl("host", "rename", "old", "new")
    assert node.json("host", "show", "new") == {**host, "name": "new"}
    assert node.json("boot", "show", "new") == {**once, "host": "new"}
    assert node.json("lease", "show", "new") == {**lease, "host": "new"}
    refused(node, 6, "host", "show", "old")
    assert "host old renamed to new" in node.pxectl("audit", "list").stdout
    assert client.udhcpc()["ip"] == f"{PREFIX}.60"
    node.pxectl("host", "set", "new", "--hostname", "www")
    assert "--hostname none" in node.pxectl("host", "rename", "new", "NEW").stderr
    node.pxectl("host", "set", "NEW", "--hostname", "none")
    assert not node.json("host", "show", "NEW").get("hostname")
    node.pxectl("host", "remove", "NEW")


def test_key_set_changes_what_the_same_token_may_do(lab, node, tmp_path):
    def alice(*words):
        return lab.spare.pxectl(*words, check=False, env={**os.environ, "XDG_CONFIG_HOME": str(tmp_path)}).returncode
    assert alice("context", "add", "lab", node.pxectl("key", "add", "alice", "--role", "viewer", "--expires", "1h").stdout.strip()) == 0
    assert alice("group", "add", "hers") == 5
    assert alice("key", "set", "alice", "--role", "admin") == 5
    before = node.json("key", "show", "alice")
    node.pxectl("key", "set", "alice", "--role", "operator")
    assert node.json("key", "show", "alice") == {**before, "role": "KEY_OPERATOR"}
    assert alice("group", "add", "hers") == 0
    assert "operator, expires never" in node.pxectl("key", "set", "alice", "--expires", "never").stdout
    refused(node, 6, "key", "set", "bob", "--role", "admin")
    refused(node, 2, "key", "set", "alice")


def test_moving_an_image_away_from_files_that_profiles_need_warns(node, files):
    def warnings(*words):
        return re.findall(r"(?m)^warning: (.*): image os has no file '(.*?)'", node.pxectl("-q", *words).stderr)
    needed = [("profile by-field", "vmlinuz"), ("profile by-text", "root.img")]
    (files / "root.img").write_text("root")
    node.pxectl("image", "push", "os", files)
    node.pxectl("image", "tag", "os", "good")
    pinned = "os@" + node.json("image", "list", "os")["images"][0]["current_digest"][:16]
    node.pxectl("profile", "add", "by-field", "--image", "os", "--kernel", "vmlinuz", "--initrd", "initrd.img")
    node.pxectl("profile", "add", "by-text", "--image", "os", "--kernel", "initrd.img", "--args", "a={{image_url}}/root.img b={{image_url}}/optional")
    node.pxectl("profile", "add", "pinned", "--image", pinned, "--kernel", "vmlinuz")
    (files / "vmlinuz").rename(files / "linux")
    (files / "root.img").unlink()
    assert warnings("image", "push", "os", files) == needed
    assert re.search(r"(?m)^warn +images +profile by-field: image os has no file 'vmlinuz'", node.pxectl("doctor", check=False).stdout)
    assert warnings("image", "tag", "os@prev") == []
    assert warnings("image", "tag", "os@prev") == needed
    assert warnings("image", "tag", "good", "os") == []
    site = files.parent / "site.yaml"
    site.write_text(f"images: [{{name: os, from: {files.name}}}]\nprofiles: [{{name: by-field, image: os, kernel: linux}}]\n")
    assert warnings("apply", "--yes", "-f", site) == needed[1:], "the file adapts the other profile"
    node.pxectl("profile", "remove", "by-field", "by-text", "pinned")


def test_doctor_of_a_group_member_does_not_warn_about_pxed(node):
    node.pxectl("cluster", "set", f"service={PREFIX}.5")
    uid, gid = user_of("pxecluster")
    pxectl = shutil.copy(node.bin / "ctl" / "pxectl", node.dir)
    shown = node.exec("setpriv", "--reuid", uid + 1, "--regid", gid + 1, "--groups", gid, pxectl, "--dir", node.conf, "doctor", check=False).stdout
    ports = re.findall(r"(?m)^(\w+) +port (\d+)", shown)
    assert {"67", "69", "80", "111", "2049", "7440"} <= {port for _, port in ports} and {level for level, _ in ports} == {"ok"}, shown
    assert re.findall(r"(?m)^(\w+) +(\w+) .*as root", shown) == [("note", "firewall"), ("note", "service")], shown
    node.pxectl("cluster", "set", "service=none")


def test_doctor_tells_another_user_to_use_sudo(node):
    uid, gid = user_of("nobody")
    pxectl = shutil.copy(node.bin / "ctl" / "pxectl", node.dir)
    done = node.exec("setpriv", "--reuid", uid, "--regid", gid, "--clear-groups", pxectl, "--dir", node.conf, "doctor", check=False)
    assert done.returncode == 1 and "sudo pxectl doctor" in done.stdout and "not a node" not in done.stdout + done.stderr, done


def test_backup_create_makes_its_directory(node, tmp_path):
    for words, pattern in (([tmp_path / "a/b/lab.pxb"], "a/b/lab.pxb"), ([f"{tmp_path}/c/d/"], "c/d/lab-*.pxb"),
                           (["--keep", "2", tmp_path / "e/f"], "e/f/lab-*.pxb"), ([tmp_path / "g/h"], "g/h/lab-*.pxb")):
        node.pxectl("backup", "create", *words)
        backup, = tmp_path.glob(pattern)
        assert backup.parent.stat().st_mode & 0o777 == 0o700
        node.pxectl("backup", "inspect", backup)
    assert "plain is a file" in node.pxectl("backup", "create", tmp_path / "plain").stderr and (tmp_path / "plain").is_file()


def test_init_and_join_without_pxed_change_nothing(lab, node, tmp_path):
    if shutil.which("pxed", path=f"{os.environ['PATH']}:/usr/local/sbin:/usr/sbin"):
        pytest.skip("pxed is installed on this machine")
    pxectl, spare = shutil.copy(node.bin / "ctl" / "pxectl", tmp_path), lab.spare
    token = node.pxectl("cluster", "token", "create").stdout.split()[0]
    for words in (("init", "--name", "lab"), ("join", token)):
        done = spare.exec(pxectl, "--dir", spare.conf, "cluster", *words, "--interface", "eth0", *places(spare), check=False)
        assert done.returncode == 9 and done.stderr.startswith("pxectl: pxed is not installed"), done
    assert run("find", spare.dir, "-type", "f").stdout == "" and len(node.json("node", "list")["nodes"]) == 1


def test_waiting_commands_outlast_the_only_node(node):
    def shows_another_event():
        node.exec("curl", "-sS", "-o", "/dev/null", f"http://{node.ip}/phone-home/{PROBE_MAC}")
        assert watch.process.poll() is None, watch.notes()
        return len(watch.raw()) > shown

    with watching(node) as watch:
        node.kill(signal.SIGKILL)
        with subprocess.Popen(["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, "--timeout", f"{PATIENCE}s",
                               "health", "--wait"], stdout=subprocess.DEVNULL) as health:
            with pytest.raises(subprocess.TimeoutExpired):
                watch.process.wait(timeout=3)  # longer than a single request waits for a restart
            shown = len(watch.raw())
            node.start()
            assert health.wait() == 0
        wait_for("the watch to continue", shows_another_event)
