"""Diskless machines get their own files and keys. The real client runs in namespaces; test_compute_boot.py and test_root_boot.py boot Debian."""

import json
import os
import re
import stat

import pytest
from consent import is_refused
from diskless import CLIENT, Diskless, push_root, write_tree
from test_backup import PASSPHRASE, alone, restore  # noqa: F401

from lab import run, wait_for

MUNGE = b"\x00\xff" + bytes(range(126))


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "service=10.77.0.5,10.77.0.6")
    node.pxectl("image", "add-loaders", "ipxe")
    push_root(node, tmp_path_factory.mktemp("root"))
    node.pxectl("profile", "add", "diskless", "--root", "root", "--by", "http")
    (lab.dir / "munge.key").write_bytes(MUNGE)
    node.pxectl("secret", "set", "munge", "--file", lab.dir / "munge.key")
    lab.wait_ticket_key()
    return node


@pytest.fixture
def machines(site, healthy):
    made = []

    def add(*options):
        number = next(healthy.numbers)
        machine = Diskless(healthy.client(f"d{number}", f"52:54:00:7f:00:{number:02x}"), f"d{number}")
        machine.ip = f"10.77.0.{30 + number}"
        site.pxectl("host", "add", machine.name, "--mac", machine.client.mac, "--ip", machine.ip, "--profile", "diskless", *options)
        made.append(machine)
        return machine
    yield add
    for machine in made:
        print(machine.log.read_text() if machine.log.exists() else "")
        machine.stop()


def push(node, name, top, files):
    node.pxectl("image", "push", name, write_tree(top, files), "--files")


def state_of(node, machine):
    states = ("current", "behind", "old-root", "starting", "failed", "down")
    return next((state for state in states if node.json("host", "list", machine.name, f"system={state}")["hosts"]), None)


def wait_state(node, machine, state):
    machine.poll_until(f"{machine.name} to be {state}", lambda: node.json("host", "list", machine.name, f"system={state}")["hosts"])


def last_boot(node, machine):
    return node.json("boot", "history", machine.name)["boots"][0]


def public_key(machine):
    """As OpenSSH derives it from the private key."""
    return run("ssh-keygen", "-y", "-f", machine.path("/etc/ssh/ssh_host_ed25519_key")).stdout.split()[:2]


@pytest.mark.promise("P9")
def test_only_root_on_the_host_gets_its_files(site, machines, tmp_path):
    push(site, "private", tmp_path, {"etc/token.tmpl": "token={{secret.token}}\n"})
    site.pxectl("secret", "set", "token", "-", input="hunter2")
    own, other = machines("--files", "private"), machines()
    own.load(site)
    other.load(site)
    path, low = f"@files/{own.client.mac}", ("--local-port", "700-900")
    assert "token=hunter2\n" in own.curl(site, path, *low)[1]
    refused = [own.curl(site, path), other.curl(site, path, *low), other.curl(site, path)]
    assert [status for status, _ in refused] == [403] * 3
    for word in (f"@files?mac={own.client.mac}", f"@files/{other.client.mac}?mac={own.client.mac}", "private/etc/token.tmpl"):
        assert "hunter2" not in other.curl(site, word, *low)[1]
    nobody = own.client.run("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "curl", "-s", *low, f"http://{site.ip}/{path}",
                            check=False)
    assert (nobody.returncode, nobody.stdout) == (45, "")  # it cannot bind the port
    assert "hunter2" not in own.client.run("curl", "-s", *low, f"tftp://{site.ip}/{path}", check=False).stdout
    assert site.pxectl("boot", "explain", own.name, "--render", "/etc/token").stdout == "token=(secret)\n"
    assert site.pxectl("boot", "explain", own.name, "--render", "/etc/ssh/ssh_host_ed25519_key").stdout == "(secret)"
    wait_for("the client", own.start(site).is_up)
    for file in ("/etc/token", "/etc/ssh/ssh_host_ed25519_key", "/var/lib/pxecluster/files/reply"):
        assert "Permission denied" in own.run("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "cat", file, check=False).stderr


@pytest.mark.full
def test_an_unknown_machine_gets_no_secret(site, healthy, client, tmp_path):
    push(site, "for-all", tmp_path, {"etc/key.tmpl": "{{secret.munge}}"})
    site.pxectl("subnet", "set", "lab", "--files", "for-all", "--profile", "diskless")
    try:
        visitor = Diskless(client, "")
        visitor.load(site)
        assert visitor.curl(site, "@files", "--local-port", "700-900")[0] == 500
    finally:
        site.pxectl("subnet", "set", "lab", "--files", "none", "--profile", "none")


@pytest.mark.full
@pytest.mark.parametrize("without", ["usr/bin/curl", "usr/bin/perl"])
def test_a_machine_has_its_files_before_it_starts_and_follows_changes(site, machines, tmp_path, without):
    name, top = without[-4:], tmp_path / "group"
    users = "".join(f"user{n}:x:{2000 + n}:100:User number {n}:/home/user{n}:/bin/bash\n" for n in range(3000))
    write_tree(top, {"etc/pxecluster/hook": '#!/bin/sh\necho "$1" $(cat) >>/run/hooked\n'}).joinpath("etc/pxecluster/hook").chmod(0o775)
    (top / "etc/my link").symlink_to("../a target")
    push(site, name, top, {"etc/motd.tmpl": "{{name}} at {{ip}}\n", "etc/munge/munge.key.tmpl": "{{secret.munge}}\n", "etc/narrow": "group",
                           "opt/new/empty": "",
                           "etc/passwd.tmpl": "root:x:0:0::/root:/bin/sh\nkeeper:x:1234:100::/:/bin/false\n" + users,
                           ".modes": "\ufeff# owners\r\n0400 keeper:100 etc/munge/munge.key\r\n"})
    push(site, f"{name}-own", tmp_path / "own", {"etc/narrow": "host"})
    site.pxectl("group", "add", name, "--files", name)
    machine = machines("--group", name, "--files", f"{name}-own").start(site, without)
    wait_state(site, machine, "current")
    assert machine.path("/run/motd").read_text() == f"{machine.name} at {machine.ip}\n"  # as init has found it
    key = machine.path("/etc/munge/munge.key")
    assert (key.read_bytes(), key.stat().st_uid, stat.S_IMODE(key.stat().st_mode)) == (MUNGE, 1234, 0o400)
    assert machine.path("/etc/passwd").read_text().endswith(users) and machine.path("/etc/narrow").read_text() == "host"
    assert os.readlink(machine.path("/etc/my link")) == "../a target" and machine.path("/opt/new/empty").read_bytes() == b""
    assert [stat.S_IMODE(machine.path(path).stat().st_mode) for path in ("/opt/new", "/etc/pxecluster/hook")] == [0o755] * 2
    assert re.fullmatch(r"start .*/etc/motd.*\n", machine.path("/run/hooked").read_text())
    assert "has reported that it is up" in last_boot(site, machine)["why"]

    inode = machine.path("/etc/passwd").stat().st_ino
    (top / "etc/motd.tmpl").unlink()
    (top / "opt/new/empty").unlink()
    site.pxectl("image", "push", name, write_tree(top, {"etc/added": "new"}))
    assert state_of(site, machine) in ("behind", "current")
    wait_state(site, machine, "current")
    assert machine.path("/etc/motd").read_text() == "of the root\n" and not machine.path("/opt/new/empty").exists()
    assert machine.path("/run/hooked").read_text().splitlines()[1:] == ["change /etc/added /etc/motd /opt/new/empty"]
    assert machine.path("/etc/passwd").stat().st_ino == inode

    site.pxectl("image", "tag", f"{name}@prev")
    site.pxectl("secret", "set", "munge", "--for", machine.name, "-", input="its own")
    wait_state(site, machine, "current")
    assert key.read_text() == "its own\n" and not machine.path("/etc/added").exists()
    machine.run(CLIENT, "stop")
    wait_for("the machine to be down", lambda: site.json("host", "list", machine.name, "system=down")["hosts"])


@pytest.mark.full
def test_a_machine_does_not_start_half_configured_and_says_why(site, machines, tmp_path):
    push(site, "lacking", tmp_path, {"etc/motd.tmpl": "slot {{vars.slot}}\n"})
    machine = machines("--files", "lacking").start(site)
    wait_for("the reason in the boot history",
             lambda: "lacking/etc/motd.tmpl, line 1: {{vars.slot}} is not defined" in last_boot(site, machine)["why"])
    wait_state(site, machine, "failed")
    assert not machine.is_up() and "{{vars.slot}} is not defined" in machine.log.read_text()
    assert "{{vars.slot}} is not defined" in site.pxectl("boot", "explain", machine.name, check=False).stdout
    site.pxectl("host", "set", machine.name, "--var", "slot=7")
    wait_state(site, machine, "current")
    assert machine.path("/run/motd").read_text() == "slot 7\n" and last_boot(site, machine)["state"] == "BOOT_UP"
    site.pxectl("host", "set", machine.name, "--var", "slot=", "--yes")
    wait_state(site, machine, "failed")
    assert machine.path("/etc/motd").read_text() == "slot 7\n"
    assert "lacking/etc/motd.tmpl" in site.pxectl("status", check=False).stdout
    site.pxectl("host", "set", machine.name, "--files", "none")


@pytest.mark.full
def test_a_host_key_outlasts_boots_mainboards_and_the_quorum(site, healthy, machines):
    first, second = machines().start(site), machines().start(healthy.nodes[1])
    wait_for("both machines", lambda: first.is_up() and second.is_up())
    key = public_key(first)
    known = site.pxectl("host", "known-hosts", first.name, second.name).stdout
    assert known.split() == [f"{first.name},{first.ip}", *key, f"{second.name},{second.ip}", *public_key(second)] and key != public_key(second)

    site.pxectl("secret", "set", "ssh_host_seed", "--for", second.name, "-", input="after a leak")
    second.poll_until("another key", lambda: public_key(second)[1] not in known)
    assert site.pxectl("host", "known-hosts", second.name).stdout.split()[1:] == public_key(second)

    first.stop()
    first.client.run("ip", "address", "flush", "dev", "eth0")
    first.client.mac = "52:54:00:7f:01:01"
    first.client.run("ip", "link", "set", "eth0", "address", first.client.mac)
    site.pxectl("host", "replace", first.name, "--mac", first.client.mac, "--yes")
    first.load(site)
    survivor = healthy.nodes[2]
    healthy.wait_equal()
    for node in healthy.nodes:
        node.kill()
    survivor.start()
    wait_for("the survivor to serve", lambda: first.client.udhcpc() and first.curl(survivor, "boot.ipxe")[0] == 200)
    wait_for("the client", first.start(survivor).is_up)
    assert public_key(first) == key


@pytest.mark.full
def test_a_node_that_is_cut_off_does_not_take_a_change_back(site, healthy, machines, tmp_path):
    push(site, "changing", tmp_path, {"etc/motd": "old"})
    machine = machines("--files", "changing")
    machine.load(site)
    stale = healthy.nodes[2]
    healthy.partition(healthy.nodes[:2], [stale])
    site.pxectl("image", "push", "changing", write_tree(tmp_path, {"etc/motd": "new"}))
    _, version, token = machine.curl(site, "@files", "--local-port", "700-900")[1].split()[:3]
    assert machine.curl(stale, f"@files?state=run&have={version}&seen={token}", "--local-port", "700-900")[0] == 503


@pytest.mark.full
def test_a_rack_restarts_onto_a_new_root_behind_its_canary(site, machines, tmp_path):
    hook = write_tree(tmp_path / "files", {"etc/pxecluster/hook": "#!/bin/sh\necho no GPU\n! grep -q sick /etc/motd\n"}) / "etc/pxecluster/hook"
    hook.chmod(0o755)
    push(site, "checked", tmp_path / "files", {"etc/motd.tmpl": "{{vars.health}}"})
    site.pxectl("group", "add", "rack", "--files", "checked", "--var", "health=well")
    canary, other = (machines("--group", "rack").start(site) for _ in range(2))
    for machine in (canary, other):
        wait_state(site, machine, "current")
    push_root(site, tmp_path / "root")
    wait_state(site, other, "old-root")

    def hosts():
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in site.json("rollout", "show", "1")["hosts"]]

    site.pxectl("host", "set", canary.name, "--var", "health=sick")
    site.pxectl("boot", "once", canary.name, other.name, "diskless", "--canary", "1", "--detach")
    wait_for("the canary to be armed", lambda: hosts() == ["ARMED", "WAITING"])
    canary.stop()
    canary.load(site)
    wait_for("the canary to be starting", lambda: state_of(site, canary) == "starting")
    wait_for("the read of its root", lambda: "has not come up" in last_boot(site, canary)["why"])
    assert hosts() == ["RUNNING", "WAITING"]
    canary.start(site)
    wait_for("the canary to fail", lambda: hosts() == ["FAILED", "WAITING"])
    assert "hook start has failed: no GPU" in site.pxectl("rollout", "show", "1", check=False).stdout

    site.pxectl("host", "set", canary.name, "--var", "health=")
    site.pxectl("rollout", "resume", "1", "--retry-failed", "--yes")
    for machine, states in ((canary, ["ARMED", "WAITING"]), (other, ["DONE", "ARMED"])):
        wait_for("the next host to be armed", lambda: hosts() == states)
        machine.stop()
        machine.start(site)
        wait_state(site, machine, "current")
    assert hosts() == ["DONE", "DONE"]


@pytest.mark.full
def test_a_further_network_has_a_device_an_address_and_a_name(site, machines, tmp_path):
    push(site, "names", tmp_path / "files", {"etc/hosts.tmpl": "{{hosts}}", "etc/nodes.tmpl": "{{group.fabric}}"})
    site.pxectl("subnet", "add", "ib", "10.30.0.0/24", "--device", "ib0", "--mtu", "2044", "--gateway", "10.30.0.1")
    site.pxectl("group", "add", "fabric", "--files", "names")
    first, second = machines("--group", "fabric"), machines("--group", "fabric")
    (tmp_path / "hosts.csv").write_text(f"Name,IP.ib,IP\n{first.name},10.30.0.9,{first.ip}\n")
    site.pxectl("apply", "-f", tmp_path / "hosts.csv")

    def render(path):
        return site.pxectl("boot", "explain", first.name, "--render", path).stdout

    assert {f"{first.ip} {first.name}", f"10.30.0.9 {first.name}-ib"} <= set(render("/etc/hosts").splitlines())
    assert render("/etc/nodes") == ",".join(sorted([first.name, second.name]))
    link = render("/etc/systemd/network/05-pxecluster-ib0.network")
    assert {"Name=ib0", "Address=10.30.0.9/24", "MTUBytes=2044"} <= set(link.splitlines()) and "Gateway" not in link
    assert "type=infiniband" in render("/etc/NetworkManager/system-connections/pxecluster-ib0.nmconnection") and "card0" not in render("/")
    assert re.search(r"ib0:\n.*mtu: 2044\n(.*\n)*.*10.30.0.9/24(.*\n)*    card0:\n.*\n      dhcp4: true", render("network.netplan"))
    assert f"{first.name}-ib,10.30.0.9," in site.pxectl("host", "known-hosts", first.name).stdout
    assert site.status()["health"] == "healthy"
    first.start(site)
    wait_for("the client", first.is_up)
    assert first.path("/run/systemd/system/multi-user.target.wants/systemd-networkd.service").is_symlink()


@pytest.mark.full
def test_a_site_file_and_a_pull_cover_the_files(site, tmp_path):
    write_tree(tmp_path / "files", {"etc/motd": "one",
                                    ".modes": "0777 root:root etc/localtime -> /usr/share/zoneinfo/UTC\n1777 root:root scratch/\n"})
    file = tmp_path / "site.yaml"
    text = "version: 1\nname: compute\nimages:\n  - {name: declared, from: ./files%s}\ngroups:\n  - {name: declared, files: [declared]}\n"
    file.write_text(text % "")
    assert "add 'files: yes'" in site.pxectl("apply", "-f", file, check=False).stderr
    file.write_text(text % ", files: yes")
    assert "declared" in site.pxectl("diff", "-f", file, check=False).stdout
    site.pxectl("apply", "-f", file)
    assert site.json("group", "show", "declared")["files"] == ["declared"] and site.pxectl("diff", "-f", file).returncode == 0
    assert "has the files of group declared" in site.pxectl("image", "remove", "declared", check=False).stderr
    site.pxectl("image", "pull", "declared", tmp_path / "pulled")
    assert "etc/localtime -> /usr/share/zoneinfo/UTC" in (tmp_path / "pulled/.modes").read_text()
    site.pxectl("image", "push", "copy", tmp_path / "pulled")
    assert len({image["current_digest"] for image in site.json("image", "list")["images"] if image["name"] in ("declared", "copy")}) == 1
    write_tree(tmp_path / "files", {"etc/motd": "two"})
    assert "~ image declared" in site.pxectl("diff", "-f", file, check=False).stdout


MISTAKES = [({"etc/a.tmpl": "1\n{{nmae}}"}, "etc/a.tmpl:2: {{nmae}} is not a known value"), ({"etc/a.tmpl": "{{#vars.a}}"}, "is not closed"),
            ({"etc/a": "", "etc/a.tmpl": ""}, "also exists without .tmpl"),
            ({"etc/a": "", ".modes": "0400 munge:munge etc/b"}, ".modes:1: there is no such file"),
            ({"etc/a": "", ".modes": "400 munge etc/a"}, ".modes:1: write the mode"), ({"run/a": ""}, "mounts another file system"),
            ({"etc/big": bytes(9 << 20)}, "at most 8 MiB"), ({"etc/munge/munge.key": MUNGE}, "MUNGE key"),
            ({"etc/munge/munge.key.tmpl": "the secret. of the site"}, "MUNGE key"),
            ({"etc/ceph/keyring.tmpl": "{{secret.munge}}\n" + "a1" * 24}, "Ceph key"),
            ({"etc/a": "x", ".modes": "0600 root:root etc/a"}, "not world-readable"),
            ({"etc/a": "", ".modes": "0700 root:root etc"}, "only its owner")]


def test_a_push_names_each_mistake(site, tmp_path):
    for number, (files, reason) in enumerate(MISTAKES):
        done = site.pxectl("image", "push", "mistaken", write_tree(tmp_path / str(number), files), "--files", check=False)
        assert done.returncode != 0 and reason in done.stderr, done
    hook = write_tree(tmp_path / "crlf", {"hook": b"#!/bin/sh\r\n"}) / "hook"
    hook.chmod(0o755)
    assert "Windows line ends" in site.pxectl("image", "push", "mistaken", hook.parent, "--files", check=False).stderr
    assert "mistaken" not in json.dumps(site.json("image", "list"))


@pytest.mark.full
def test_a_change_that_breaks_the_files_of_a_host_needs_consent(site, machines, tmp_path):
    site.pxectl("group", "add", "listed")
    site.pxectl("secret", "set", "shared", "-", input="one")
    push(site, "needs", tmp_path / "old", {"etc/a.tmpl": "{{vars.old}}"})
    push(site, "needs", tmp_path / "new", {"etc/a.tmpl": "{{secret.own}} {{secret.shared}} {{vars.slot}} {{group.listed}} {{hosts}}",
                                           "etc/b.tmpl": "{{vars.replaced}}", "etc/c.tmpl": "{{#secret.optional}}yes{{/secret.optional}}"})
    push(site, "narrow", tmp_path / "narrow", {"etc/b": "plain"})
    first, second = machines("--var", "slot=1").name, machines("--var", "slot=2").name
    for host in (first, second):
        site.pxectl("secret", "set", "own", "-", "--for", host, input=host)
        site.pxectl("host", "set", host, "--files", "needs,narrow")
    assert "{{secret.shared}}" in is_refused(site, "boot_broken", "secret", "remove", "shared").stdout
    said = is_refused(site, "boot_broken", "secret", "remove", "own", "--for", second).stdout
    assert f"host {second} cannot boot" in said and f"host {first}" not in said
    assert "needs/etc/a.tmpl" in is_refused(site, "boot_broken", "host", "set", first, "--var", "slot=").stdout
    is_refused(site, "boot_broken", "host", "set", first, "--files", "needs")
    is_refused(site, "boot_broken", "group", "remove", "listed")
    is_refused(site, "boot_broken", "image", "tag", "needs@prev")
    is_refused(site, "boot_broken", "image", "push", "needs", write_tree(tmp_path / "next", {"etc/a.tmpl": "{{vars.next}}"}))
    site.pxectl("secret", "remove", "shared", "--yes")
    assert "{{secret.shared}}" in site.pxectl("boot", "once", first, "diskless", check=False).stderr
    site.pxectl("host", "set", first, second, "--files", "none")


def test_settings_that_would_have_no_effect_need_consent(site, machines, tmp_path):
    machine = machines()
    is_refused(site, "files_unusable", "host", "set", machine.name, "--files", "missing")
    is_refused(site, "files_unusable", "host", "set", machine.name, "--files", "root")
    is_refused(site, "first_boot_invalid", "host", "set", machine.name, "--var", "first_boot=echo hello")
    push(site, "simple", tmp_path / "files", {"etc/motd": "hello"})
    push_root(site, tmp_path / "root", "bare", programs=())
    site.pxectl("profile", "add", "bare", "--root", "bare")
    site.pxectl("host", "set", machine.name, "--profile", "bare")
    done = site.pxectl("host", "set", machine.name, "--files", "simple", check=False)
    assert done.returncode == 2 and "cannot fetch the machine's files" in done.stderr, done


@pytest.mark.full
def test_an_encrypted_backup_restores_the_files_and_the_keys(alone, tmp_path):  # noqa: F811
    alone.pxectl("subnet", "add", "lab", "10.77.0.0/24")
    alone.pxectl("cluster", "set", "service=10.77.0.5")
    alone.pxectl("image", "add-loaders", "ipxe")
    push_root(alone, tmp_path / "root")
    alone.pxectl("profile", "add", "diskless", "--root", "root")
    push(alone, "files", tmp_path / "files", {"etc/motd.tmpl": "I am {{name}}"})
    alone.pxectl("host", "add", "n1", "--mac", "52:54:00:7f:02:01", "--ip", "10.77.0.31", "--profile", "diskless", "--files", "files")
    known = alone.pxectl("host", "known-hosts").stdout
    passphrase = write_tree(tmp_path, {"passphrase": PASSPHRASE}) / "passphrase"
    passphrase.chmod(0o600)
    alone.pxectl("backup", "create", "--images", "--passphrase-file", passphrase, tmp_path / "backups")
    restore(alone, tmp_path / "backups", "--passphrase-file", passphrase, "--address", alone.ip)
    wait_for("the same key", lambda: alone.pxectl("host", "known-hosts", check=False).stdout == known)
    assert alone.pxectl("boot", "explain", "n1", "--render", "/etc/motd").stdout == "I am n1"


@pytest.mark.full
def test_a_table_changes_only_the_addresses_that_it_has_a_column_for(site, machines, tmp_path):
    machine = machines()
    site.pxectl("subnet", "add", "fabric", "10.31.0.0/24", "--device", "ib1")
    for column, cell, expected in [("ip.fabric", "10.31.0.9", {machine.ip, "10.31.0.9"}), ("ip", "10.77.0.29", {"10.77.0.29", "10.31.0.9"}),
                                   ("ip", "10.77.0.29 10.31.0.8", {"10.77.0.29", "10.31.0.8"}), ("ip.fabric", "", {"10.77.0.29"})]:
        site.pxectl("apply", "-f", write_tree(tmp_path, {"hosts.csv": f"name,{column}\n{machine.name},{cell}\n"}) / "hosts.csv", "--yes")
        host = site.json("host", "show", machine.name)
        assert {host["ip"], *host.get("more_ip", [])} == expected
    table = write_tree(tmp_path, {"hosts.csv": f"name,ip.gateway\n{machine.name},10.77.0.28\n"}) / "hosts.csv"
    assert "subnet 'gateway', which does not exist" in site.pxectl("apply", "-f", table, "--yes", check=False).stderr
