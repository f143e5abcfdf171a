"""Recipes ask the cluster before their first write, and wait until it has their result [P10]. The installers are those of test_answers.py."""

import re
import uuid
from concurrent.futures import ThreadPoolExecutor

import pytest
from installer_root import Installer, make_root, set_disks, write
from installer_shell import InstallerShell
from test_answers import CHOOSING, HASH, Target, kickstart, make_medium, weasel

from lab import wait_for

pytestmark = pytest.mark.full

ASKING = CHOOSING | {"esxi": weasel}
SHELLS = ["dash", "busybox"]
OTHER_MAC = "52:54:00:79:02:01"
# Each pause takes a minute of the machine's clock, and none of the test's.
FAST_CLOCK = 'sleep() { read -r now _ </proc/uptime; echo "$((${now%.*} + 61)).00 0.00" >/proc/uptime; }'
ERASE = 'disk=$(one_disk); wipe_disk "$disk"'


class Machine(Installer):
    """A machine in a one-time boot, with one disk. It has fetched install.sh."""

    def __init__(self, lab, client, root, shell):
        super().__init__(lab, client, "local")
        self.root = make_root(root, shell)
        self.node.pxectl("--yes", "boot", "once", client.name, "install")
        # For some seconds after a partition, a node may tell the loader to ask again.
        script = f"http://{self.node.ip}/boot/{client.mac}.ipxe"
        wait_for("the installer's script", lambda: "casper" in client.run("curl", "-fsS", "--noproxy", "*", script).stdout)
        lab.wait_equal()
        set_disks(root, {"sda": {"size": 16, "device/model": "A&B 100%  ", "device/serial": "S+1", "/sys/class/net/eth0/address": client.mac,
                                 "/sys/class/net/lo/address": "00:00:00:00:00:00", "/proc/uptime": "5.00 0.00"}})
        (root / "tmp").mkdir()
        (root / "dev/zero").write_bytes(bytes(8192))
        (root / "dev/sda").write_bytes(b"\xee" * 8192)
        (root / "install.sh").write_text(self.template("install.sh"))
        self.restart()

    def restart(self):
        self.boot_id = str(uuid.uuid4())
        write(self.root / "proc/sys/kernel/random/boot_id", self.boot_id + "\n")

    def run(self, script):
        return self.sh(self.root, f"set -eu; . /install.sh; {script}")

    def is_erased(self):
        return {frozenset([0]): True, frozenset([0xee]): False}[frozenset((self.root / "dev/sda").read_bytes())]

    def console(self):
        return (self.root / "dev/console").read_text() if (self.root / "dev/console").exists() else ""

    def once(self, node=None):
        return (node or self.node).json("boot", "show", self.client.name, check=False)


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    lab.nodes[0].pxectl("image", "push", "install", make_medium("ubuntu", tmp_path_factory.mktemp("medium")))
    lab.nodes[0].pxectl("profile", "add-os", "install")
    return lab


@pytest.fixture(params=SHELLS)
def machine(request, site, client, tmp_path):
    return Machine(site, client, tmp_path / "root", request.param)


def test_the_permit_names_the_disk_and_a_repeated_request_is_the_same_try(site, machine):
    assert machine.run("one_disk").stdout == "/dev/sda\n"
    assert machine.run(ERASE).returncode == 0 and machine.is_erased()
    site.wait_equal()
    [erasure] = machine.once()["erasures"]
    assert erasure["boot_id"] == machine.boot_id and machine.once()["tries"] == 1
    assert [str(erasure["disk"][key]) for key in ("name", "bytes", "model", "serial")] == ["sda", "8192", "A&B 100%", "S+1"]


@pytest.mark.promise("P10")
@pytest.mark.parametrize("commands, reason", [("boot cancel {name}", "was cancelled"), ("host set {name} --locked yes", "is locked"),
                                              ("boot cancel {name}; boot once {name} install", "was armed after")], ids=["cancel", "lock", "again"])
def test_a_refusal_is_shown_but_not_reported_and_nothing_is_written(site, machine, commands, reason):
    for command in commands.format(name=machine.client.name).split(";"):
        machine.node.pxectl("--yes", *command.split())
    before = machine.once()
    assert machine.run(ERASE).returncode == 1 and not machine.is_erased()
    assert "no permit to erase /dev/sda: " in machine.console() and reason in machine.console()
    assert machine.run("report failed 'the hook for errors'; report installing last").returncode == 0
    reports = wait_for("the last report", lambda: "last" in str(found := machine.reports()) and found)
    assert not any(text.startswith("failed") for text in reports) and machine.once()["state"] == before["state"]


def test_the_permanent_address_identifies_a_card_in_a_bond(machine):
    cards = machine.root / "sys/class/net"
    for number in range(70):
        write(cards / f"a{number}/address", f"02:00:00:00:00:{number:02x}\n")
    write(cards / "eth0/address", OTHER_MAC + "\n")
    assert machine.run(ERASE).returncode == 1 and not machine.is_erased() and "another machine" in machine.console()
    (machine.root / "tmp/pxe-permit-refused").unlink()
    for number in range(70):
        write(cards / f"a{number}/bonding_slave/perm_hwaddr", f"02:00:00:00:01:{number:02x}\n")
    write(cards / "eth0/bonding_slave/perm_hwaddr", machine.client.mac + "\n")
    assert machine.run(ERASE).returncode == 0 and machine.is_erased()


@pytest.mark.parametrize("reply, is_permit", [("granted", True), ("ok", False), ("granted?", False), ("<html>granted</html>", False), ("", False)])
def test_only_the_exact_reply_counts_as_a_permit(machine, reply, is_permit):
    done = machine.run(f"pxe_get() {{ [ \"$2\" != - ] || echo '{reply}'; }}; {ERASE}")
    assert (done.returncode == 0, machine.is_erased()) == (is_permit, is_permit), done


def test_without_a_quorum_nothing_is_written_and_the_failure_arrives_later(healthy, machine):
    for node in healthy.nodes[1:]:
        node.kill()
    machine.node.wait_logged("quorum lost")  # A leader would still propose the permit, and commit it when the quorum returns.
    done = machine.run(f"{FAST_CLOCK}; pxe_nodes=http://{machine.node.ip}; {ERASE}")
    assert done.returncode == 1 and not machine.is_erased() and "no node with a quorum" in machine.console()
    healthy.nodes[1].start()
    once = wait_for("the failure", lambda: (shown := machine.once())["state"] == "ONCE_FAILED" and shown)
    assert "no permit" in once["text"] and once["erasures"] == []


def test_the_permit_and_the_result_go_past_an_isolated_node(healthy, machine):
    healthy.partition(healthy.nodes[:1], healthy.nodes[1:])
    wait_for("a leader among the others", lambda: healthy.nodes[1].pxectl("cluster", "set", "syslog=no", check=False).returncode == 0)
    assert machine.run(f"{ERASE}; report ok").returncode == 0 and machine.is_erased()
    once = wait_for("the result", lambda: (shown := machine.once(healthy.nodes[1]))["state"] == "ONCE_DONE" and shown)
    assert len(once["erasures"]) == 1


def test_a_success_is_repeated_until_it_is_acknowledged(healthy, machine):
    assert machine.run(ERASE).returncode == 0
    for node in healthy.nodes[1:]:
        node.kill()
    with ThreadPoolExecutor() as pool:
        reporting = pool.submit(machine.run, f"{FAST_CLOCK}; pxe_nodes=http://{machine.node.ip}; report ok")
        wait_for("two minutes of the machine's clock", lambda: reporting.done() or "waiting for a node" in machine.console())
        has_given_up = reporting.done()
        healthy.nodes[1].start()
    assert not has_given_up and reporting.result().returncode == 0
    wait_for("the result", lambda: machine.once()["state"] == "ONCE_DONE")


@pytest.mark.parametrize("recipe", ASKING)
def test_each_installer_stops_if_the_permit_is_refused(lab, client, tmp_path, recipe):
    """The machine has booted through a card that its locked host does not list, so it still gets its answers."""
    target = Target(lab, client, tmp_path, recipe, {"disk": "naa.5000" if recipe == "esxi" else "sda", "root_password_hash": HASH})
    locked = client.mac.replace("79:00", "79:03")
    target.node.pxectl("host", "add", f"locked-{client.name}", "--mac", locked, "--locked", "yes")
    target.shell.write("/sys/class/net/eth1/address", locked + "\n")
    target.shell.write("/stubs/localcli", f"#!/bin/sh\necho 'vmnic1  0000:03:00.0  ne1000  Up  1000  Full  {locked}  1500  A card'\n")
    assert ASKING[recipe](target) is None and target.shell.changed_disks() == []
    assert re.search(r"no permit to erase.*is locked", target.shell.read("/dev/console"))
    assert "failed" not in target.node.pxectl("boot", "log", client.name).stdout


def test_esxi_gets_no_disk_if_no_node_answers(lab, client, tmp_path):
    target = Target(lab, client, tmp_path, "esxi", {"disk": "naa.5000", "root_password_hash": HASH})
    pre = dict(kickstart(target.follow("ks="))[1])["%pre --interpreter=busybox"]
    shell = InstallerShell(client, tmp_path / "offline", [])
    stubs = """wget() { echo "$*" >>/calls; return 1; }
        sleep() { [ "$1" = 5 ] || command sleep "$1"; }
        date() { echo >>/clock; echo $(($(wc -l </clock) * 50)); }
        """
    assert not shell.run("busybox", "sh", "-c", stubs + pre) and not shell.path("/tmp/disk.ks").exists()
    assert all(f"http://{node.ip}:80/phone-home/{client.mac}?status={status}" in shell.read("/calls")
               for node in lab.nodes for status in ("permit", "failed"))
