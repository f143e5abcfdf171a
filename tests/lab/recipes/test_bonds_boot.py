"""Disk images in real machines whose two cards are an LACP bond of Open vSwitch: one with netplan, and one with NetworkManager.

test_install_debian_whole.py does the same for the files of systemd-networkd."""

import csv
import itertools
import re
import shlex
from concurrent.futures import ThreadPoolExecutor

import ipv6
import pytest
from bonds import BOOT_S, FIRST_BOOT, BondedServer, add_vlan, run_until, without_prefixes
from conftest import ROOT
from disk_images import add_agent
from open_vswitch import BondedMachine, Switch
from walkthrough import Reader, page_text, save_files, servers, steps, typed

from lab import PREFIX6, checked, run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.release]

PAGE = "rack.md"
SSH = ["ssh", "-F", "none", "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null", "-oLogLevel=QUIET",
       "-oConnectTimeout=30"]


@pytest.fixture
def lab(segment):
    with segment() as made:
        yield made


def empty_machine(switch, name, macs):
    disk = switch.lab.dir / f"{name}.disk"
    run("truncate", "-s", "2G", disk)
    return BondedMachine(switch, name, macs, "bios", memory=1024, disk=disk)


def install(machines, pxectl, rollout):
    """Calls `rollout`, and switches the machines on when it has armed them. `pxectl(*words)` returns the output of that command."""
    with ThreadPoolExecutor(1) as thread:
        done = thread.submit(rollout)
        try:
            for machine in machines:
                wait_for("the host to be armed", lambda m=machine: done.done() or "ONCE_ARMED" in pxectl("-o", "json", "boot", "show", m.name))
                machine.start()
            run_until(machines, "the rollout to end", done.done)
        finally:
            if not done.done():
                pxectl("rollout", "cancel", "1")  # which ends the call
            print(*(machine.console()[-4000:] for machine in machines))
        done.result()


@pytest.mark.needs("cloud image")
@pytest.mark.parametrize("segment", [lambda: servers("pxb")], ids=["netplan"])
def test_the_page_leads_from_a_spreadsheet_to_bonded_servers_that_ansible_reaches(lab):
    reader, switch = Reader(lab), Switch(lab)
    node = reader.nodes["pxe2"]
    for step in itertools.takewhile(lambda step: " host add " not in step[1], steps("tutorial.md")):
        reader.follow(*step)
    save_files(PAGE, node.dir / "home")
    rows = list(csv.DictReader((node.dir / "home/rack7.csv").read_text().splitlines()))
    machines = [empty_machine(switch, row["name"], row["mac"].split()) for row in rows]
    for step in steps(PAGE, without="With BMCs"):
        if " --wait" in step[1]:
            install(machines, lambda *words: typed(node, shlex.join(["pxectl", *words])).stdout, lambda s=step: reader.follow(*s))
        else:
            reader.follow(*step)
        if " boot explain " in step[1]:  # follow() ignores numbers
            shown = [line.split() for line in page_text(PAGE).splitlines() if "MTU 9000" in line]
            assert shown and all(line in map(str.split, reader.output.splitlines()) for line in shown), reader.output
    assert sorted(re.findall(r"^(\S+) \| SUCCESS", reader.output, re.M)) == ["r7-01", "r7-02"]

    def ssh(command, check=True):
        done = typed(node, shlex.join([*SSH, "-i", "key", "debian@10.20.0.201", command]))
        return (checked(done) if check else done).stdout.strip()
    machines[1].stop()
    BondedServer(machines[0], machines[0].mac, {0: ["10.20.0.201/22"], 30: ["10.30.0.201/24", "fd00:30::201/64"]}, ssh).check_two_boots()
    assert "Network File: /run/systemd/network/10-netplan-" in ssh("networkctl status bond0")


@pytest.mark.needs("NetworkManager image")
@pytest.mark.parametrize("segment", [lambda: ipv6.segment(name="pxb")], ids=["NetworkManager"])
def test_a_server_that_boots_from_the_second_card_of_its_bond_keeps_its_reservations(lab):
    node, switch, key = lab.nodes[0], Switch(lab), lab.dir / "key"
    macs = ["52:54:00:7a:80:01", "52:54:00:7a:80:02"]
    addresses = {0: ["10.77.0.50/24", f"{PREFIX6}50/64"], 30: ["10.30.0.50/24", "fd00:30::50/64"], 40: ["10.40.0.50/24", "fd00:40::50/64"]}
    add_vlan(switch, 30, "dhcp")
    add_vlan(switch, 40, "static")
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    add_agent(node, timeout=BOOT_S)
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("profile", "add", "image", "--disk-image", run(ROOT / "tests/network-manager-image", timeout=3600).stdout.strip(),
                "--args", "console=ttyS0 norandmaps", "--var", f"ssh_key={key.with_suffix('.pub').read_text()}", timeout=BOOT_S)
    node.pxectl("host", "add", "n01", *(f"--mac={mac}" for mac in macs), "--ip", without_prefixes(addresses), "--profile", "local",
                "--bond", "lacp", "--var", f"first_boot={FIRST_BOOT}")
    machine = empty_machine(switch, "n01", macs[::-1])
    install([machine], lambda *words: node.pxectl(*words, check=False).stdout,
            lambda: node.pxectl("boot", "once", "n01", "image", "--until", "booted", "--wait", timeout=BOOT_S))

    def ssh(command, check=True):
        return node.exec(*SSH, "-i", key, "debian@10.77.0.50", command, check=check).stdout.strip()
    BondedServer(machine, macs[0], addresses, ssh).check_two_boots()
    assert ssh("nmcli --get-values GENERAL.CONNECTION device show bond0") == "bond0"
