"""The README's first cluster, command by command as it is written there: three nodes, and a machine boots."""

import contextlib
import os
import re
import shutil

import pytest
from conftest import GUEST, ROOT, finish, make_lab
from serving import press, shows, with_keyboard

from lab import remove, run, wait_for, wait_without

pytestmark = pytest.mark.full

# What stands around a command here: no sudo, packages are there, and the files of three nodes are on one machine.
SUDO = '#!/bin/sh\nexec "$@"\n'
APT = "#!/bin/sh\n"
PXECTL = """#!/bin/sh
case "$1 $2" in "cluster create" | "cluster join") set -- "$@" --data {dir}/data --socket {dir}/run/api.sock --no-start ;; esac
exec {bin}/ctl/pxectl --dir {dir}/etc "$@"
"""


@contextlib.contextmanager
def segment(name):
    """Three servers with the interface and the addresses of the manual's examples."""
    try:
        lab = make_lab(name, 3)
        for node in lab.nodes:
            run("ip", "-n", node.ns, "link", "set", "eth0", "down")
            run("ip", "-n", node.ns, "link", "set", "eth0", "name", "eth1", "up")
            run("ip", "-n", node.ns, "addr", "flush", "dev", "eth1")
            run("ip", "-n", node.ns, "addr", "add", f"10.20.0.{10 + node.number}/22", "dev", "eth1")
        yield lab
    finally:
        remove(name)


@pytest.fixture
def lab():
    with segment(f"pxr{os.getpid()}") as lab:
        for node in lab.nodes:
            tools = node.dir / "tools"
            tools.mkdir()
            for tool, text in (("sudo", SUDO), ("apt", APT), ("pxectl", PXECTL.format(dir=node.dir, bin=lab.bin))):
                (tools / tool).write_text(text)
                (tools / tool).chmod(0o755)
        yield lab
        finish(lab)


def commands(page):
    """(prompt, command) for each line of an example, but those that wait for something to happen."""
    for line in (ROOT / page).read_text().splitlines():
        found = re.match(r"    (\w+)\$ +(.*?)(\s{2,}#.*)?$", line)
        if found and not re.search(r" (watch|top)$| --next( |$)| --follow\b| boot .* --wait\b", found[2]):
            yield found[1], found[2]


def typed(node, command, folder, **kwargs):
    return node.exec("env", f"PATH={node.dir / 'tools'}:{os.environ['PATH']}", "sh", "-c", command, cwd=folder, timeout=120, **kwargs)


def follow_the_readme(lab, tmp_path):
    nodes = {node.name: node for node in lab.nodes}
    shutil.copytree(GUEST, tmp_path / "debian12", ignore=shutil.ignore_patterns(".*"))
    tokens = []
    for name, command in commands("README.md"):
        if " join " in command:
            command = re.sub(r"pxe1\.\w+\.\.\.", tokens.pop(0), command)
        # A directory replaces the download.
        command = command.replace("./rescue.iso", "./debian12 --name rescue")
        done = typed(nodes[name], command.replace("debian:13", "./debian12 --args console=ttyS0 --name lab --yes"), tmp_path)
        if not re.search(" cluster (create|join) ", command):
            continue
        tokens += re.findall(r"cluster join (\S+)", done.stdout)
        nodes[name].start()
        lab.wait_voters(nodes["pxe1"], [nodes[name]])
    wait_for("failover", lambda: nodes["pxe3"].json("status")["failover"]["code"] == "failover_full")
    assert {node["name"] for node in nodes["pxe3"].json("status")["nodes"]} == set(nodes)


def test_the_cluster_of_the_readme_has_no_warnings(lab, tmp_path):
    """Apart from the clock and the disk, which belong to the machine that runs this test."""
    def warnings(node):
        findings = node.json("doctor", check=False)["findings"]
        return [*node.json("status").get("warnings", []),
                *(str(each) for each in findings if each["level"] not in ("ok", "note") and each["what"] not in ("clock", "disk"))]
    follow_the_readme(lab, tmp_path)
    for node in lab.nodes:
        wait_without(f"{node.name} to have no warnings", lambda n=node: warnings(n))


@pytest.mark.vm
def test_a_machine_boots_after_the_commands_of_the_readme(lab, tmp_path):
    follow_the_readme(lab, tmp_path)
    machine = with_keyboard(lab, "m1", "52:54:00:7d:00:01", "bios")
    machine.start()
    try:
        wait_for("the menu", lambda: shows(machine, "Local disk"), 600)
        press(machine, "down", "ret")
        marker, _ = machine.wait()
    finally:
        machine.stop()
    assert marker["payload"] == "ok" and marker["ip"].startswith("10.20.0.2"), marker
