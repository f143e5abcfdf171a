"""The Debian packages on a machine with its own systemd, which becomes the third node of a cluster: installed, upgraded while it leads,
purged and installed again."""

import json
import os
import re
import shutil

import pytest
from conftest import GUEST, ROOT, finish, make_lab
from installations import named_paths

from lab import PREFIX, remove, run, wait_for
from system import System

pytestmark = [pytest.mark.full, pytest.mark.needs("root file system")]

SUITE = os.environ.get("PXE_PACKAGES", "bookworm")
SERVICE = f"{PREFIX}.50"
SHELLS = ["fish", "zsh"]
# What zsh's completion would offer for the words behind it.
ZSH = 'autoload -Uz _pxectl; compadd() { print -r -- "$@" }; words=("$@") CURRENT=$#; _pxectl'


def make_older(packages, folder):
    """The packages of before: the same ones as revision 0."""
    folder.mkdir()
    for path in packages:
        work = folder / "work"
        run("dpkg-deb", "--raw-extract", path, work)
        control = work / "DEBIAN" / "control"
        control.write_text(re.sub(r"(\d)-\d+~", r"\1-0~", control.read_text()))
        run("dpkg-deb", "--root-owner-group", "-Znone", "--build", work, folder)
        shutil.rmtree(work)


def fetch_what_they_need(tree, packages):
    """The lab has no way to Debian's archive: what apt will want is there already."""
    shutil.copy("/etc/resolv.conf", tree / "etc" / "resolv.conf")
    script = 'mount -t proc proc "$1/proc"; mount --rbind /dev "$1/dev"; exec chroot "$@"'
    get = ["install", "--download-only", "--yes"]
    for words in (["update"], [*get, *packages], [*get, "--no-install-recommends", *SHELLS]):
        run("unshare", "--mount", "sh", "-euc", script, "sh", tree, "apt-get", "-qq", *words, timeout=300)


@pytest.fixture(scope="module")
def lab():
    """Two nodes of the build with a service address."""
    name = f"pxp{os.getpid()}"
    try:
        lab = make_lab(name, 2, in_memory=False)
        lab.form()
        first = lab.nodes[0]
        first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1", "--lease", "10m")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        first.pxectl("cluster", "set", f"service={SERVICE}")
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(scope="module")
def system(lab):
    """The machine, with the packages of before."""
    tree = lab.dir / "debian"
    tree.mkdir()
    tar = run(ROOT / "tests" / "root-tree", SUITE, timeout=1800).stdout.strip()
    run("tar", "-C", tree, "-xf", tar, timeout=300)
    packages = sorted((ROOT / "build" / "packages" / SUITE).glob("*.deb"))
    make_older(packages, tree / "before")
    shutil.copytree(packages[0].parent, tree / "packages")
    fetch_what_they_need(tree, [f"/packages/{path.name}" for path in packages])
    system = System(lab, "deb", tree, f"{PREFIX}.13")
    try:
        system.start()
        install(system, "before")
        yield system
    finally:
        system.stop()


def install(system, folder):
    """What apt said."""
    done = system.run("sh", "-c", f"apt-get install --yes /{folder}/*.deb 2>&1", timeout=300)
    return done.stdout


def unit(system, name):
    return system.run("systemctl", "show", "--value", "--property", name, "pxecluster").stdout.strip()


def ports(system):
    """Local UDP ports that somebody has there."""
    lines = system.run("cat", "/proc/net/udp").stdout.splitlines()[1:]
    return {int(line.split()[1].split(":")[1], 16) for line in lines}


def roles(lab):
    return {row["name"]: row["raft_role"] for row in lab.nodes[0].json("status")["nodes"] if row["state"] == "ok"}


def test_an_installed_node_is_silent_until_it_is_one(system):
    assert unit(system, "UnitFileState") == "enabled"
    assert unit(system, "ActiveState") == "inactive" and unit(system, "ConditionResult") == "no"
    assert not ports(system) & {67, 69, 4011}, ports(system)


def test_the_tools_are_there(system):
    version = re.search(r"pxecluster VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
    assert system.run("pxectl", "--version").stdout == f"pxectl {version}\n"
    assert system.run("pxed", "--version").stdout == f"pxed {version}\n"
    complete = ("bash", "/usr/share/bash-completion/completions/pxectl", "pxectl")
    assert system.run(*complete, "cluster", "j").stdout == "join\n"
    assert system.run(*complete, "-o", "json", "subnet", "add", "lab", "--gate").stdout == "--gateway\n"
    for page in ("man1/pxectl.1", "man8/pxed.8"):
        assert ".SH SYNOPSIS" in system.run("zcat", f"/usr/share/man/{page}.gz").stdout
    assert system.run("pxectl", "-o", "name", "profile", "add-os", "--list", "debian-12").stdout == "debian\n"


def test_the_manual_is_installed_and_its_links_work(system):
    system.run("ls", "-dL", *named_paths("native"))
    manual = "/usr/share/doc/pxecluster/manual"
    installed = set(system.run("ls", manual).stdout.split())
    assert installed == {path.name for path in (ROOT / "deploy" / "docs").iterdir()}
    text = system.run("sh", "-c", f"cat {manual}/*.md").stdout
    linked = {target for target in re.findall(r"\]\(([^)#\s]+)", text) if "://" not in target}
    assert "concepts.md" in linked and linked <= installed, linked - installed
    pages = {name.replace(".md", ".html") for name in installed} | {"manual.css", "search.html", "search.js", "search-index.js"}
    assert set(system.run("ls", "/usr/share/doc/pxecluster/html").stdout.split()) == pages


def test_fish_and_zsh_complete_as_bash_does(system):
    system.run("apt-get", "install", "--yes", "--no-install-recommends", *SHELLS, timeout=300)
    for words, wanted in ((["pxectl", "cluster", "j"], "join"), (["pxectl", "subnet", "add", "lab", "--gate"], "--gateway"),
                          (["pxectl", "status", "--output=js"], "--output=json")):
        assert system.run("fish", "--command", f"complete -C '{' '.join(words)}'").stdout.split() == [wanted]
        assert system.run("zsh", "-fc", ZSH, "zsh", *words).stdout.split()[-1] == wanted


@pytest.fixture(scope="module")
def member(lab, system):
    """The machine is the third node."""
    token = lab.nodes[0].pxectl("cluster", "token", "create", "--for", "pxe3").stdout.split()[0]
    system.run("pxectl", "cluster", "join", token, "--interface", "eth0")
    wait_for("the machine to vote", lambda: roles(lab).get("pxe3") in ("voter", "leader"))
    return system


def test_an_upgrade_hands_over_before_the_node_restarts(lab, member, client):
    for _ in range(10):
        leader = wait_for("a leader", lambda: next((name for name, role in roles(lab).items() if role == "leader"), None))
        if leader == "pxe3":
            break
        lab.nodes[0].pxectl("node", "step-down", leader)
    assert leader == "pxe3"
    before = unit(member, "MainPID")
    said = install(member, "packages")
    assert "not healthy" not in said, said
    assert unit(member, "ActiveState") == "active" and unit(member, "MainPID") != before
    assert "-1~" in member.run("dpkg-query", "--show", "pxecluster-node").stdout
    log = member.run("journalctl", "--unit", "pxecluster", "--output", "cat").stdout
    assert "stopping: handing over" in log, log
    assert roles(lab)["pxe3"] == "voter", roles(lab)
    assert client.udhcpc()


def test_the_timer_of_backups_runs_as_the_manual_says(member):
    folder = "/var/backups/pxecluster"
    assert member.run("systemctl", "is-enabled", "pxecluster-backup.timer", check=False).stdout.strip() == "disabled"
    member.run("systemctl", "enable", "--now", "pxecluster-backup.timer")
    assert "pxecluster-backup.service" in member.run("systemctl", "list-timers", "pxecluster-backup.timer").stdout
    member.run("systemctl", "start", "pxecluster-backup.service", timeout=120)
    first = json.loads(member.run("pxectl", "-o", "json", "backup", "list").stdout)["backups"]
    assert len(first) == 1 and first[0]["file"].startswith(f"{folder}/") and first[0]["header"]["revision"] > 0, first
    # elsewhere, as by systemctl edit
    member.run("mkdir", "-p", "/srv/backups/lab", "/etc/systemd/system/pxecluster-backup.service.d")
    drop_in = "[Unit]\\nRequiresMountsFor=/srv/backups/lab\\n[Service]\\nEnvironment=DIRECTORY=/srv/backups/lab KEEP=1\\n"
    member.run("sh", "-c", f"printf '{drop_in}' > /etc/systemd/system/pxecluster-backup.service.d/override.conf && systemctl daemon-reload")
    for _ in range(2):
        member.run("systemctl", "start", "pxecluster-backup.service", timeout=120)
        assert len(member.run("pxectl", "-o", "name", "backup", "list", "/srv/backups/lab").stdout.split()) == 1


def test_a_purged_node_keeps_its_leases_and_goes_on_when_it_is_installed_again(lab, member):
    said = member.run("apt-get", "purge", "--yes", "pxecluster-node", "pxectl").stdout
    assert "/var/lib/pxecluster was kept" in said and "rm -r /etc/pxecluster" in said, said
    assert not ports(member) & {67, 69, 4011}, ports(member)
    wait_for("the others to miss it", lambda: "pxe3" not in roles(lab))
    install(member, "packages")
    wait_for("the node to be back", lambda: roles(lab).get("pxe3") == "voter")


@pytest.fixture
def wiped(system):
    """The machine is not a node. The tests that use this come last."""
    system.run("sh", "-ec", "systemctl stop pxecluster; rm -rf /etc/pxecluster /var/lib/pxecluster")
    return system


def test_cluster_init_adds_the_installed_boot_loaders(wiped):
    done = wiped.run("pxectl", "cluster", "init", "--name", "other", "--interface", "eth0", "--dhcp", "off")
    assert "pxectl subnet add" in done.stderr and "add-loaders" not in done.stderr, done.stderr
    assert "undionly.kpxe" in wiped.run("pxectl", "image", "show", "ipxe").stdout


def test_the_node_of_serve_becomes_the_service(wiped):
    shutil.copy(f"{GUEST}/vmlinuz", wiped.tree / "srv" / "tiny")
    wiped.run("pxectl", "serve", "/srv/tiny", "--data", "/srv/pxe", "--timeout", "5s")
    wiped.run("pxectl", "cluster", "adopt", "/srv/pxe")
    assert unit(wiped, "ActiveState") == "active"
    assert wiped.run("pxectl", "-o", "name", "profile", "list").stdout.split() == ["tiny"]
    wiped.run("pxectl", "image", "verify", "tiny")
    wiped.run("pxectl", "image", "push", "another", "/etc/debian_version")
