"""deploy/docs/tutorial.md, command by command, with a real machine."""

import pytest
from walkthrough import BOOT_S, Reader, servers, steps, typed

from lab import run, wait_for

pytestmark = [pytest.mark.full, pytest.mark.vm, pytest.mark.needs("cloud image")]

MAC, IP = "52:54:00:aa:00:01", "10.20.0.101"


@pytest.fixture
def lab():
    with servers("pxu") as made:
        yield made


def start_from_disk(machine, node):
    """QEMU exits when its machine restarts."""
    wait_for("the machine to restart", lambda: machine.process.poll() is not None, BOOT_S)
    machine.stop()
    machine.start()
    login = f"ssh -F none -i key -oBatchMode=yes -oStrictHostKeyChecking=no -oUserKnownHostsFile=/dev/null -oConnectTimeout=30 debian@{IP} true"
    wait_for("the system to start", lambda: typed(node, login).returncode == 0, BOOT_S, every=2)


def test_the_tutorial_leads_to_an_ssh_login_and_through_a_node_failure(lab):
    run("truncate", "-s", "2G", lab.dir / "disk")
    machine = lab.machine("n01", MAC, "bios", memory=1024, disk=lab.dir / "disk")
    reader, logins = Reader(lab), 0
    try:
        for prompt, command, shown in steps("tutorial.md"):
            if command.startswith("ssh "):
                start_from_disk(machine, reader.nodes[prompt])
                logins += 1
            reader.follow(prompt, command, shown)
            if " boot once " in command:
                machine.stop()
                machine.start()
    finally:
        machine.stop()
    assert logins == 1, "the page no longer leads to an SSH login"
