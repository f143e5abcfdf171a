"""Follows a page of the manual command by command: each one must succeed, and print what the page shows.

Each server has its own /etc, /var/lib and /run, so the commands need no further options. test_setup.py and test_package.py cover what has a
stand-in here: the installation and systemd. The download is the image of tests/cloud-image, from a local directory."""

import contextlib
import os
import re
import shutil

from conftest import ROOT, finish
from test_readme import segment

from lab import run, wait_for, wait_without

BOOT_S = 1200
DISK = "debian-13-generic-amd64.qcow2"

# Prepares the mount namespace of a server, and becomes pxed when the stand-in for systemctl writes to the pipe.
SERVER = """
for top in etc var/lib; do
    mkdir -p {dir}/upper/$top {dir}/work/$top
    [ $top != etc ] || cp -L /etc/hosts /etc/resolv.conf {dir}/upper/etc
    mount -t overlay -o lowerdir=/$top,upperdir={dir}/upper/$top,workdir={dir}/work/$top overlay /$top
done
mount -t tmpfs tmpfs /run
mkdir -p /run/systemd/system /run/pxecluster /etc/pxecluster /etc/systemd/system /etc/ssh/ssh_config.d
mount --bind {dir}/etc /etc/pxecluster
cp {root}/deploy/systemd/pxecluster.service /etc/systemd/system
useradd --system --user-group pxecluster
echo UserKnownHostsFile {dir}/known_hosts >/etc/ssh/ssh_config.d/lab.conf
mkfifo {dir}/start
read -r _ <{dir}/start
exec "$@"
"""


def stand_ins(node):
    return {"sudo": 'exec "$@"',
            "deploy/setup": "",
            "apt": "",
            "systemctl": f'[ "$*" = "enable --now --quiet pxecluster.service" ] && echo >{node.dir}/start',
            "apt-get": f'exec nsenter --net=/proc/{os.getpid()}/ns/net {shutil.which("apt-get")} "$@"',  # the lab cannot reach a mirror
            "pxectl": f'exec stdbuf -oL {node.bin}/ctl/pxectl "$@"'}  # the order of lines on a terminal


@contextlib.contextmanager
def servers(name):
    """The three servers of the tutorial, before its first command."""
    with segment(f"{name}{os.getpid()}") as made:
        for node in made.nodes:
            (node.dir / "home" / "deploy").mkdir(parents=True)
            (node.dir / "home" / "deploy" / "ansible").symlink_to(ROOT / "deploy" / "ansible")
            (node.dir / "home" / ".exported").touch()
            for program, text in stand_ins(node).items():
                (node.dir / "home" / program).write_text(f"#!/bin/sh\n{text}\n")
                (node.dir / "home" / program).chmod(0o755)
            node.sandbox = ["sh", "-ec", SERVER.format(dir=node.dir, root=ROOT), "sh"]
            node.start(wait=False)
            wait_for(f"{node.name} to be prepared", lambda n=node: (n.dir / "start").exists() or not n.alive())
            assert node.alive(), node.tail()
        yield made
        finish(made)


def page_text(name):
    return (ROOT / "deploy" / "docs" / name).read_text()


def save_files(page, directory):
    """Each fenced block of the page is the file that the sentence before it names."""
    for name, text in re.findall(r"`([\w.]+)`:\n\n```\w+\n(.*?)```", page_text(page), re.S):
        (directory / name).write_text(text)


def steps(page, without=None):
    """The prompt, command and output of each example, except in the subsection with the title `without`."""
    text = re.sub(rf"(?ms)^### {without}\n.*?(?=^##)", "", page_text(page)) if without else page_text(page)
    return re.findall(r"^    (\w+)\$ +(.*)\n((?:\n?    (?!\w+\$ ).*\n)*)", text, re.M)


def typed(node, command):
    """What a command exports is kept for the later ones, as in one shell."""
    home = node.dir / "home"
    keep = " && export -p >.exported" if command.startswith("export ") else ""
    return run("nsenter", f"--target={node.process.pid}", "--mount", "--net", "env", f"--chdir={home}", f"PATH={home}:{os.environ['PATH']}",
               f"HOME={home}", "LC_ALL=C.UTF-8", "sh", "-c", f"exec 2>&1; . ./.exported; {command}{keep}", input="", check=False, timeout=BOOT_S)


def comparable(text):
    """Without what differs between runs: tokens, hashes, numbers other than addresses, their units, column widths, and which node leads."""
    text = re.sub(r"(?m)^ +not finished yet: .*", "", text)  # only a slow host prints these
    text = re.sub(r"pxe1\.[A-Z2-7]+\.*|sha256:\w+", "ID", text.replace("leader", "voter"))
    text = re.sub(r"(\d+(?:\.\d+){3})|\d+(?:[.:]\d+|m ?\d+)*(?: ?(?:[kMG]?B|ms|[hms])\b)?", lambda found: found[1] or "N", text)
    return "".join(" ".join(line.split()) + "\n" for line in text.splitlines() if line.strip())


def differences(done, shown):
    """A line of three dots on the page stands for any number of lines."""
    pattern = "".join(r"(?:.*\n)*" if line == "...\n" else re.escape(line) for line in comparable(shown).splitlines(keepends=True))
    if done.returncode == 0 and re.fullmatch(pattern, comparable(done.stdout)):
        return []
    return [f"{done.args[-1]}\nexited with {done.returncode} and printed:\n{done.stdout}\nThe page shows:\n{shown}"]


def publish(mirror):
    """Returns a mirror that has the disk image and its list, as Debian's has."""
    directory = mirror / "trixie/latest"
    directory.mkdir(parents=True)
    (directory / DISK).symlink_to(run(ROOT / "tests" / "cloud-image", timeout=BOOT_S).stdout.strip())
    (directory / "SHA512SUMS").write_text(f"{'0' * 128}  {DISK.replace('qcow2', 'raw')}\n" + run("env", "-C", directory, "sha512sum", DISK).stdout)
    return mirror


def follow(node, command, shown):
    """Returns the output, except that of `status` and `health`, for which the reader waits a moment, too.

    `health --wait` does not wait for a warning to end, and the kernel announces a link up to a second after it was set up.
    """
    if command.endswith((" status", " health --wait")):
        wait_without("the status of the page", lambda: differences(typed(node, command), shown))
        return ""
    done = typed(node, command)
    wrong = differences(done, shown)
    assert not wrong, wrong[0]
    return done.stdout


class Reader:
    """Types the commands of the tutorial, and completes those that the page abbreviates."""

    def __init__(self, lab):
        self.lab, self.nodes, self.output = lab, {node.name: node for node in lab.nodes}, ""
        self.tokens = []

    def follow(self, prompt, command, shown):
        if " join " in command:
            command = re.sub(r"pxe1\.\w+\.\.\.", self.tokens.pop(0), command)
        if " cluster create " in command:  # test_create.py answers the question on a terminal
            command, shown = f"{command} --yes", re.sub(r".*\n.*\[y/N\] y\n", "", shown)
        if "debian:13" in command:
            command += f" --mirror {publish(self.lab.dir / 'mirror')}"
        for node in self.lab.nodes if prompt == "each" else [self.nodes[prompt]]:
            self.output = follow(node, command, shown)
            self.tokens += re.findall(r"cluster join (pxe1\.\w+)", self.output)
