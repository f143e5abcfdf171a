"""The manual's compute cluster, from its own commands, with Debian, MUNGE, Slurm and OpenSSH in virtual machines. The further card is Ethernet."""

import os
import re

import pytest
from conftest import ROOT
from diskless import write_tree
from walkthrough import differences, page_text, steps

from lab import run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full, pytest.mark.needs("compute root")]

PAGE = "machine-files.md"
BOOT_S = 1200
FIRMWARE = {1: "bios", 2: "uefi"}


def in_lab(text):
    return text.replace("10.20.0.", "10.77.0.")


def typed(lab, command, node=0):
    home = lab.dir / "home"
    return lab.nodes[node].exec("env", f"--chdir={home}", f"HOME={home}", f"PATH={home}:{os.environ['PATH']}", f"CONF={lab.nodes[node].conf}",
                                "sh", "-c", f"exec 2>&1; {in_lab(command)}", check=False, timeout=BOOT_S)


def ssh(lab, number, command):
    done = typed(lab, f"ssh root@10.77.0.3{number} '{command}'")
    assert done.returncode == 0, done.stdout
    return done.stdout


@pytest.fixture(scope="module")
def cluster(lab):
    """Follows the page until the machines are to start, and returns its next command."""
    node, home = lab.nodes[0], lab.dir / "home"
    commands = steps(PAGE)
    packages = re.search(r"--include=linux-image-amd64,(\S+)", commands[0][1])[1]
    tree = run(ROOT / "tests/root-tree", "bookworm", packages, timeout=1800).stdout.strip()
    programs = {"sudo": 'exec "$@"', "mmdebstrap": f"mkdir rootfs && tar -C rootfs -xf {tree}",
                "pxectl": f'exec {node.bin}/ctl/pxectl --dir "$CONF" "$@"',
                "ssh": 'exec /usr/bin/ssh -F none -i ~/.ssh/id_ed25519 -o BatchMode=yes -o StrictHostKeyChecking=yes '
                       '-o UserKnownHostsFile=$HOME/.ssh/known_hosts "$@"'}
    for name, text in programs.items():
        write_tree(home, {name: f"#!/bin/sh\n{text}\n"}).joinpath(name).chmod(0o755)
    write_tree(home, {name: in_lab(text) for name, text in re.findall(r"`([\w./]+)`:\n\n```\w+\n(.*?)```", page_text(PAGE), re.S)})
    (home / ".ssh").mkdir()
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", home / ".ssh/id_ed25519")
    node.pxectl("cluster", "set", "service=10.77.0.5,10.77.0.6,10.77.0.7")
    node.pxectl("image", "add-loaders", "ipxe")
    link = "[Match]\nMACAddress=52:54:00:bb:00:01 52:54:00:bb:00:02\n[Link]\nName=ib0\n"
    node.pxectl("image", "push", "card", write_tree(lab.dir / "card", {"etc/systemd/network/10-ib0.link": link}), "--files")
    node.pxectl("subnet", "set", "lab", "--more-args", "console=ttyS0 quiet no_timer_check", "--files", "card")
    for _, command, shown in commands:
        if command.startswith("ssh "):
            return command
        done = typed(lab, command)
        assert done.returncode == 0 and not (shown and differences(done, in_lab(shown))), done


def new_machine(lab, number):
    wire = f"dgram,id=ib,local.type=unix,local.path={lab.dir}/ib{number},remote.type=unix,remote.path={lab.dir}/ib{3 - number}"
    return lab.machine(f"n00{number}", f"52:54:00:aa:01:0{number}", FIRMWARE[number], memory=1024,
                       qemu=["-netdev", wire, "-device", f"virtio-net-pci,romfile=,netdev=ib,addr=0x10,mac=52:54:00:bb:00:0{number}"])


def wait_current(lab, count):
    wait_for(f"{count} machines to be up", lambda: len(lab.nodes[0].json("host", "list", "system=current")["hosts"]) == count, BOOT_S, every=1)


@pytest.fixture
def machines(healthy, cluster):
    made = [new_machine(healthy, number) for number in FIRMWARE]
    yield made
    for machine in made:
        print(machine.console())
        machine.stop()


def test_a_machine_starts_with_its_keys_and_its_further_card(healthy, machines):
    machines[0].start()
    wait_current(healthy, 1)
    assert "STATUS: Success" in " ".join(ssh(healthy, 1, "munge -n | unmunge").split())
    assert ssh(healthy, 1, "grep -c -- -ib /etc/hosts; hostname -I").split() == ["2", "10.77.0.31", "10.30.0.31"]


def test_slurm_runs_a_job_and_a_machine_restarts_with_two_servers_dead(healthy, cluster, machines):
    for machine in machines:
        machine.start()
    wait_for("the second machine to be up", lambda: healthy.nodes[0].json("host", "list", "n002", "system=current")["hosts"], BOOT_S, every=1)
    wait_for("the first machine to be up",
             lambda: typed(healthy, "ssh root@10.77.0.31 systemctl is-active pxecluster-files").returncode == 0, BOOT_S, every=1)
    credential = ssh(healthy, 1, "munge -n").strip()
    assert "n001" in ssh(healthy, 2, f"echo {credential} | unmunge")
    assert sorted(typed(healthy, cluster).stdout.splitlines())[-2:] == ["0: n001", "1: n002"]
    assert ssh(healthy, 1, 'bash -c "head -c 4 </dev/tcp/n002-ib/22"') == "SSH-"

    write_tree(healthy.dir / "home/files", {"etc/motd": "changed\n"})
    assert typed(healthy, "pxectl image push compute-files ./files").returncode == 0
    wait_current(healthy, 2)
    assert ssh(healthy, 2, "cat /etc/motd") == "changed\n"

    for node in healthy.nodes[1:]:
        node.kill()
    machines[1].stop()
    machines[1].start()
    wait_for("the machine to return", lambda: typed(healthy, "ssh root@10.77.0.32 systemctl is-active munge").returncode == 0, BOOT_S, every=2)
    assert "n002" in ssh(healthy, 1, f"echo {ssh(healthy, 2, 'munge -n').strip()} | unmunge")
