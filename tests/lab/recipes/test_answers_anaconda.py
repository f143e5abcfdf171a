"""The rhel recipes: the failures that a kickstart reports, and Debian's dnf on the repository that the recipes name. Anaconda does not
run here. The log entries have the forms that its sources for RHEL 9 and 10 write."""

import configparser
import re

import pytest
from ssh_keys import KEY
from test_answers import HASH, Target, kickstart, make_medium
from test_answers_secrets import SECRET, SeededTarget

from lab import run, spawn

pytestmark = pytest.mark.full

HARMLESS = "10:00:01,001 INF misc: Found a kickstart file\n10:00:02,002 ERR network: no carrier on eth1\n"
FRAMES = 'Traceback (most recent call last):\n\n  File "/usr/lib64/python3.9/threading.py", line 917, in run\n    self._target()\n\n'
ONERROR = "10:05:00,009 INF core.util: Running kickstart %onerror script(s)\n"
INVALID = "10:00:03,003 ERR kickstart.parsing: The following problem occurred on line 6 of the kickstart file:\n\nunrecognized arguments: --x=a\n\n"
SCRIPT = "Error code 1 running the kickstart script at line %d\n"
SEPARATE = "ERROR:anaconda.core.kickstart.scripts.script:"
UNKNOWN = "the cause is not known; see /tmp/anaconda.log on the machine"
LOGS = {
    f"10:04:00,004 CRT exception: {FRAMES}pyanaconda.errors.CmdlineError: The following mandatory spokes are not completed:\n"
    "Installation Source\n\n10:04:00,005 ERR ui.tui: a later error\nin two lines\n":
        "CmdlineError: The following mandatory spokes are not completed: Installation Source",
    f"10:04:00,004 CRT exception: {FRAMES}KeyError: 'a'\n\n\nDuring handling of the above exception, another exception occurred:\n\n\n"
    f"{FRAMES}pyanaconda.errors.NonInteractiveError: Problem: $(id) & 100%\n  - nothing provides libc.so.6\n\n":
        "NonInteractiveError: Problem: $(id) & 100% - nothing provides libc.so.6",
    "10:04:00,004 ERR payload: No space left\n": "No space left",
    "": UNKNOWN,
    "10:04:58,004 ERR misc: harmless\n10:04:59,005 INF installation: Task started: Install the payload (9/20)\n": UNKNOWN}


def run_pre(machine):
    """Runs %pre beside Anaconda's files. Returns the lines of the kickstart, and its sections."""
    text = machine.follow("inst.ks=")
    machine.shell.write("/run/install/ks.cfg", text + "%post\nfalse\n%end\n")
    machine.shell.write("/tmp/anaconda.log", HARMLESS)
    sections = dict(kickstart(text)[1])
    assert machine.shell.script(sections["%pre --erroronfail"])
    return text.splitlines(), sections


@pytest.mark.parametrize("log, error", LOGS.items(), ids=["exception", "chained", "error", "old-error", "passed-error"])
def test_onerror_reports_anacondas_error(lab, client, tmp_path, log, error):
    machine = Target(lab, client, tmp_path, "rhel", {})
    _, sections = run_pre(machine)
    machine.shell.write("/tmp/anaconda.log", HARMLESS + log + ONERROR)
    assert machine.shell.script(sections["%onerror"])
    assert machine.reports()[-1] == f"failed, Anaconda: {error}"
    machine.shell.path("/tmp/anaconda.log").unlink()  # this ends the watcher


def test_an_invalid_kickstart_is_reported(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "rhel", {})
    run_pre(machine)
    machine.shell.write("/tmp/anaconda.log", HARMLESS + INVALID)
    assert machine.reports()[-1] == "failed, Anaconda: The following problem occurred on line 6 of the kickstart file: unrecognized arguments: --x=a"


def test_an_invalid_kickstart_with_secrets_is_not_quoted(lab, client, tmp_path):
    machine = SeededTarget(lab, client, tmp_path, "rhel", {"root_password_hash": HASH}, *SECRET).start()
    run_pre(machine)
    machine.shell.write("/tmp/anaconda.log", HARMLESS + INVALID.replace("--x=a", HASH))
    once = machine.result()
    assert once["state"] == "ONCE_FAILED" and once["text"].endswith("on line 6 of the kickstart file"), once


def test_a_failed_script_is_reported_only_if_it_is_fatal(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "rhel", {"ssh_key": KEY})
    lines, _ = run_pre(machine)
    fatal, tolerated = lines.index("%post --erroronfail") + 1, len(lines) + 1
    machine.shell.write("/tmp/anaconda.log", "".join(f"10:04:00,004 ERR kickstart.script: {SCRIPT % line}" for line in (tolerated, fatal)))
    assert machine.reports()[-1] == f"failed, Anaconda: {SCRIPT % fatal}".strip()


def test_rhel_10_counts_only_the_lines_of_the_process_that_runs_the_scripts(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "rhel", {"ssh_key": KEY, "join_token": "abc"})
    lines, _ = run_pre(machine)
    own = "".join(re.findall(r"(?ms)^cmdline\n|^%(?:post|onerror).*?^%end\n", "\n".join(lines) + "\n")).splitlines()
    fatal = "%post --nochroot --erroronfail"
    machine.shell.write("/tmp/syslog", "".join(SEPARATE + SCRIPT % line for line in (len(own) + 1, own.index(fatal) + 1)))
    assert machine.reports()[-1] == f"failed, Anaconda: {SCRIPT % (lines.index(fatal) + 1)}".strip()


def test_a_fatal_script_of_an_included_file_is_known_by_its_exception(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "rhel", {})
    run_pre(machine)
    machine.shell.write("/tmp/syslog", SEPARATE + SCRIPT % 500)
    assert not machine.shell.script(". /tmp/install.sh; pxe_fatal_script")
    machine.shell.write("/tmp/syslog", SEPARATE + SCRIPT % 500 + "pyanaconda.modules.common.errors.runtime.ScriptError: 500\n")
    assert machine.reports()[-1].startswith("failed, Anaconda: Error code 1 running a kickstart script")


def test_a_crash_is_reported_without_onerror(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "rhel", {})
    run_pre(machine)
    machine.shell.write("/tmp/anaconda.log", HARMLESS + f"10:04:00,004 CRT exception: {FRAMES}dasbus.error.DBusError: Remote peer disconnected\n")
    assert machine.reports()[-1] == "failed, Anaconda: DBusError: Remote peer disconnected"


def test_a_killed_anaconda_is_reported(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "rhel", {})
    process = spawn(["sleep", "600"])
    machine.shell.write("/run/anaconda.pid", f"{process.pid}\n")
    run_pre(machine)
    is_killed_early = machine.shell.script(". /tmp/install.sh; pxe_anaconda_was_killed")
    process.kill()
    process.wait()
    assert not is_killed_early and machine.reports()[-1].startswith("failed, Anaconda: its process was killed")


def test_the_kickstart_does_not_name_the_card_by_its_address(lab, client, tmp_path):
    """Anaconda reads a kickstart in the initrd before the card exists, and may then name a card with that address ksdev0."""
    machine = SeededTarget(lab, client, tmp_path, "rhel", {"root_password_hash": HASH}, *SECRET).start()
    assert "--device=bootif" in kickstart(machine.follow("inst.ks="))[0]["network"]
    assert f" BOOTIF=01-{client.mac.replace(':', '-')}" in machine.args


# ---- dnf

SPEC = """Name: {name}
Version: 1.0~rc1^git2
Release: 1
Summary: a test
License: none
BuildArch: noarch
{more}
%description
%install
echo {name} > %{{buildroot}}/{name}.txt
%files
/{name}.txt
"""
GROUPS = "<comps><group><id>core</id><name>Core</name><packagelist><packagereq type='mandatory'>base</packagereq></packagelist></group></comps>"


@pytest.fixture(scope="module")
def dvd(lab, tmp_path_factory):
    """Pushes a DVD whose group `core` has a package that needs one from the other repository. Their file names need escaping in URLs."""
    work = tmp_path_factory.mktemp("dvd")
    medium = make_medium("rhel", work / "medium")
    for placeholder in list(medium.rglob("*.rpm")) + list(medium.rglob("repomd.xml")):
        placeholder.unlink()
    (work / "groups.xml").write_text(GROUPS)
    for variant, name, more in ("BaseOS", "base", "Requires: libstdc++"), ("AppStream", "libstdc++", ""):
        (work / "spec").write_text(SPEC.format(name=name, more=more))
        run("rpmbuild", "-bb", "--dbpath", work / "db", "-D", f"_topdir {work}", "-D", f"_rpmdir {medium / variant}/Packages", work / "spec")
        run("createrepo_c", "--groupfile", work / "groups.xml", medium / variant)
    run("xorriso", "-as", "mkisofs", "-quiet", "-r", "-J", "-o", work / "dvd.iso", medium)
    lab.nodes[0].pxectl("image", "push", "dvd", work / "dvd.iso")


@pytest.mark.parametrize("recipe", ["rhel", "rhel-netinst"])
def test_dnf_installs_the_kickstarts_packages_from_the_cluster(lab, dvd, client, tmp_path, recipe):
    machine = Target(lab, client, tmp_path, recipe, {"mirror": f"http://{lab.nodes[1].ip}/dvd"} if recipe == "rhel-netinst" else {})
    if recipe == "rhel":
        machine.node.pxectl("profile", "add-os", client.name, "--replace", "--image", "dvd")
    script = machine.get(f"http://{machine.node.ip}/boot/{client.mac}.ipxe").replace("${base}", f"http://{machine.node.ip}")
    url, tree = re.search(r" inst\.repo=(\S+)", script)[1], configparser.ConfigParser()
    tree.read_string(machine.get(f"{url}/.treeinfo"))
    repositories = [f"--repofrompath={name},{url}/{section['repository']}" for name, section in tree.items() if name.startswith("variant-")]
    packages = dict(kickstart(machine.template("ks.cfg"))[1])["%packages"].split()
    root, config = tmp_path / "installed", tmp_path / "dnf.conf"
    config.write_text("[main]\nreposdir=\ngpgcheck=0\nplugins=0\n")
    client.run("env", "-i", "PATH=/usr/bin", f"HOME={tmp_path}", "dnf", "-y", f"--config={config}", "--releasever=9", f"--installroot={root}",
               *repositories, "install", *packages)
    assert {file.name: file.read_text() for file in root.glob("*.txt")} == {"base.txt": "base\n", "libstdc++.txt": "libstdc++\n"}
