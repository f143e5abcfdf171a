"""Every kind of arming names its disk, and the recipes' script gets a permit only for that disk [P10]."""

import json
import os
import pty
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from disk_images import push_placeholder_agent
from installer_root import Installer, make_root, set_disks, write
from ssh_keys import KEY
from test_answers import make_medium
from test_boot_trees import start

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.promise("P10")]
LAB_NODES = 1

SECTORS = {"SYS-1": 2000, "DATA": 8000, "NEW": 4000}


class Server(Installer):
    """An inspected machine. Disks are given by their serial numbers, from sda on."""

    def __init__(self, lab, client, directory):
        super().__init__(lab, client, "local")
        self.site, self.directory = lab, directory
        self.node.pxectl("boot", "once", client.name, "inspect")
        self.load("agent.img")
        disks = [{"name": name, "bytes": SECTORS[serial] * 512, "serial": serial} for name, serial in (("sda", "SYS-1"), ("sdb", "DATA"))]
        wait_for("the inventory", lambda: self.curl(f"@hardware/{client.mac}", "-d", json.dumps({"vendor": "Acme", "disks": disks})) == "ok\n")
        self.node.pxectl("boot", "show", client.name, "--wait")

    def curl(self, path, *options):
        return self.client.run("curl", "-sS", "--noproxy", "*", *options, f"http://{self.node.ip}/{path}").stdout

    def load(self, word):
        wait_for("the boot script", lambda: word in self.curl(f"boot/{self.client.mac}.ipxe"))
        self.site.wait_equal()

    def erases(self, *serials, shell="busybox"):
        """The serial number of the disk that the running installer may erase, or None."""
        boot_id = str(uuid.uuid4())
        root = make_root(self.directory / boot_id, shell)
        set_disks(root, {f"sd{chr(97 + i)}": {"size": SECTORS.get(serial, 9000), "device/serial": serial} for i, serial in enumerate(serials)})
        write(root / "proc/sys/kernel/random/boot_id", boot_id)
        write(root / "install.sh", self.template("install.sh"))
        done = self.sh(root, "set -eu; . /install.sh; one_disk")
        assert done.returncode == 0 or "check the disks" in done.stderr, done
        return serials[ord(done.stdout.strip()[-1]) - ord("a")] if done.returncode == 0 else None

    def installs(self, *serials):
        """The same for a new arming, which then has its result."""
        self.node.pxectl("boot", "once", self.client.name, "install")
        self.load("casper")
        if erased := self.erases(*serials):
            self.curl(f"phone-home/{self.client.mac}?status=ok")
        done = self.node.pxectl("boot", "show", self.client.name, "--wait", check=False)
        assert done.returncode == 0 if erased else done.returncode == 1 and "check the disks" in done.stdout + done.stderr, done
        return erased

    def forget_inventory(self):
        self.node.pxectl("machine", "remove", self.client.mac, "--yes")
        start(self.client, "rom-bios")
        wait_for("its record", lambda: self.node.pxectl("machine", "show", self.client.mac, check=False).returncode == 0)


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    node = lab.nodes[0]
    node.pxectl("image", "push", "install", make_medium("ubuntu", tmp_path_factory.mktemp("medium")))
    node.pxectl("profile", "add-os", "install", "--var", f"ssh_key={KEY}")
    push_placeholder_agent(node, lab.dir / "agent")
    node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    return lab


@pytest.fixture
def server(site, client, tmp_path):
    return Server(site, client, tmp_path)


@pytest.mark.parametrize("way", ["command", "wake", "rollout", "site file"])
def test_only_the_named_disk_is_erased(server, client, tmp_path, way):
    node, once = server.node, ["boot", "once", client.name, "install"]
    node.pxectl("host", "set", client.name, "--var", "disk=sda")
    host = {"name": client.name, "mac": client.mac, "vars": {"disk": "sda"}, "once": {"profile": "install", "serial": 1}}
    write(tmp_path / "site.yaml", json.dumps({"version": 1, "hosts": [host]}))
    words = {"command": once, "wake": [*once, "--wake"], "rollout": [*once, "--detach"],
             "site file": ["apply", "-f", tmp_path / "site.yaml", "--arm-after-restore"]}[way]
    for option in ("--dry-run", "--yes"):
        done = node.pxectl(*words, option, check=False)
        assert "serial SYS-1" in done.stdout + done.stderr, done
    server.load("casper")
    assert node.json("boot", "show", client.name)["planned_disk"]["serial"] == "SYS-1"
    node.pxectl("machine", "remove", client.mac, "--yes")
    assert server.erases("NEW", "SYS-1", "DATA") == "SYS-1"
    assert server.erases("DATA", "SYS-1", shell="dash") == "SYS-1"
    assert not server.erases("NEW", "DATA")


@pytest.mark.parametrize("is_inspected", [False, True])
def test_a_reinstallation_keeps_to_the_disk_of_the_last_one(server, client, is_inspected):
    node = server.node
    if not is_inspected:
        server.forget_inventory()
    node.pxectl("host", "set", client.name, "--var", "disk=sda")
    assert server.installs("SYS-1", "DATA") == "SYS-1"
    done = node.pxectl("boot", "once", client.name, "install", "--dry-run")
    assert "serial SYS-1" in done.stdout + done.stderr
    assert server.installs("DATA", "SYS-1") == "SYS-1"
    assert not server.installs("DATA")
    assert server.installs("NEW", "DATA") == "NEW"
    assert server.installs("DATA", "NEW") == "NEW"
    node.pxectl("host", "set", client.name, "--var", "disk=serial=DATA")
    assert server.installs("NEW", "DATA") == "DATA"


@pytest.mark.parametrize("scope", ["host", "group", "site file"])
def test_a_corrected_disk_is_planned_again(server, client, tmp_path, scope):
    node = server.node
    node.pxectl("group", "add", client.name, "--var", "disk=serial=DATA")
    node.pxectl("host", "set", client.name, "--group", client.name)
    node.pxectl("boot", "once", client.name, "install")
    write(tmp_path / "site.yaml", json.dumps({"version": 1, "hosts": [{"name": client.name, "mac": client.mac, "vars": {"disk": "sda"}}]}))
    done = node.pxectl(*(["apply", "-f", tmp_path / "site.yaml", "--yes"] if scope == "site file" else
                         [scope, "set", client.name, "--var", "disk=sda"]))
    assert "now erases sda" in done.stderr, done
    server.load("casper")
    assert server.erases("SYS-1", "DATA") == "SYS-1"


def test_an_installer_that_has_read_the_former_rule_gets_no_permit(server, client):
    server.forget_inventory()
    server.node.pxectl("host", "set", client.name, "--var", "disk=sdb")
    server.node.pxectl("boot", "once", client.name, "install")
    server.load("casper")
    server.node.pxectl("host", "set", client.name, "--var", "disk=sda")
    assert "was changed after" in server.curl(f"phone-home/{client.mac}?status=permit&boot_id=1&disk=sdb&serial=DATA")


def test_a_rollout_does_not_follow_a_card_into_another_machine(site, server, client):
    node, first = site.nodes[0], f"a-{client.name}"

    def starts_in(board):
        start(client, f"rom-bios option 97=00{board.hex}")
        site.wait_equal()

    def reply(path):
        return client.run("curl", "-sS", "--noproxy", "*", f"http://{node.ip}/{path}").stdout

    node.pxectl("host", "add", first, "--mac", f"56{client.mac[2:]}", "--profile", "local")
    node.pxectl("host", "set", client.name, "--var", "disk=sda")
    starts_in(uuid.uuid4())
    wait_for("the UUID", lambda: "uuid" in node.pxectl("-o", "json", "machine", "show", client.mac, check=False).stdout)
    node.pxectl("boot", "once", first, client.name, "install", "--batch", 1, "--detach")
    starts_in(uuid.uuid4())
    node.pxectl("boot", "cancel", first)
    wait_for("its turn", lambda: "casper" in reply(f"boot/{client.mac}.ipxe"))
    site.wait_equal()
    assert "another UUID" in reply(f"phone-home/{client.mac}?status=permit&boot_id=1&disk=sda&macs={client.mac}")


def test_a_retry_without_an_inventory_keeps_the_disk_until_the_rule_changes(server, client):
    node = server.node

    def retry():
        server.curl(f"phone-home/{client.mac}?status=failed")
        wait_for("the failure", lambda: node.json("rollout", "show", number)["hosts"][0]["state"] == "ROLLOUT_HOST_FAILED")
        assert "target" not in node.json("rollout", "show", number)["hosts"][0]["boot"]
        node.pxectl("rollout", "resume", number, "--retry-failed", "--yes")
        server.load("casper")

    node.pxectl("machine", "remove", client.mac, "--yes")
    node.pxectl("host", "set", client.name, "--var", "disk=sda")
    node.pxectl("boot", "once", client.name, "install", "--batch", 1, "--detach")
    server.load("casper")
    number = node.json("boot", "show", client.name)["rollout"]
    assert server.erases("SYS-1", "DATA")
    for _ in range(2):
        retry()
        assert not server.erases("DATA")
    retry()
    assert server.erases("NEW", "DATA")
    node.pxectl("host", "set", client.name, "--var", "disk=sdb")
    retry()
    assert server.erases("NEW", "DATA")


@pytest.mark.parametrize("has_erased, has_new_board, expected",
                         [(True, False, "another disk"), (True, True, "granted"), (False, True, "granted")])
def test_a_paused_retry_keeps_its_target(server, client, has_erased, has_new_board, expected):
    node = server.node

    def change_board():
        start(client, f"rom-bios option 97=00{uuid.uuid4().hex}")
        server.site.wait_equal()

    def wait_for_state(state):
        wait_for(state, lambda: node.json("rollout", "show", number)["hosts"][0]["state"] == f"ROLLOUT_HOST_{state}")

    node.pxectl("machine", "remove", client.mac, "--yes")
    node.pxectl("host", "set", client.name, "--var", "disk=sda")
    change_board()
    wait_for("the UUID", lambda: "uuid" in node.pxectl("-o", "json", "machine", "show", client.mac, check=False).stdout)
    node.pxectl("boot", "once", client.name, "install", "--batch", 1, "--detach")
    server.load("casper")
    number = node.json("boot", "show", client.name)["rollout"]
    if has_erased:
        assert server.erases("SYS-1", "DATA")
    server.curl(f"phone-home/{client.mac}?status=failed")
    wait_for_state("FAILED")
    if has_new_board:
        before = node.json("machine", "show", client.mac)["uuid"]
        change_board()
        wait_for("the new UUID", lambda: node.json("machine", "show", client.mac)["uuid"] != before)
    node.pxectl("rollout", "resume", number, "--retry-failed", "--yes")
    wait_for_state("ARMED")
    node.pxectl("rollout", "pause", number)
    node.pxectl("rollout", "resume", number, "--yes")
    server.load("casper")
    serial = "NEW" if has_new_board else "DATA"
    assert expected in server.curl(f"phone-home/{client.mac}?status=permit&boot_id=1&disk=sda&serial={serial}&macs={client.mac}")


def test_a_rule_that_selects_no_disk_does_not_erase_the_last_one(server, client):
    warnings = server.node.json("boot", "once", client.name, "install")["warnings"]
    assert "disk_refused" in [warning["code"] for warning in warnings]
    server.load("casper")
    assert not server.erases("DATA")
    server.node.pxectl("host", "set", client.name, "--var", "disk=smallest")
    assert not server.installs("DATA")
    assert server.installs("DATA", "SYS-1") == "SYS-1"


def test_a_shortened_list_does_not_prove_that_the_disk_is_absent(server, client):
    shelf = [f"{number:0120}" for number in range(16)]
    server.node.pxectl("host", "set", client.name, "--var", "disk=sda")
    assert not server.installs("NEW", *shelf)
    assert server.installs("NEW", *shelf, "SYS-1") == "SYS-1"


def test_an_answer_applies_only_to_the_disk_that_the_question_has_named(server, client, tmp_path):
    node, other, log = server.node, f"{client.name}-b", tmp_path / "question"
    node.pxectl("host", "set", client.name, "--var", "disk=serial=SYS-1")
    node.pxectl("host", "add", other, "--mac", f"56{client.mac[2:]}", "--profile", "local", "--var", "disc=sda")  # the typo causes the question
    words = (node.bin / "ctl/pxectl", "--dir", node.conf, "boot", "once", client.name, other, "install")
    ours, theirs = pty.openpty()
    with ThreadPoolExecutor() as pool, open(ours), open(theirs):
        command = pool.submit(node.exec, "sh", "-c", '"$@" >"$0" 2>&1', log, *words, check=False, stdin=theirs)
        wait_for("the question", lambda: log.exists() and "[y/N]" in log.read_text())
        node.pxectl("host", "set", client.name, "--var", "disk=serial=DATA")
        os.write(ours, b"y\n")
        assert command.result().returncode == 7, log.read_text()
    assert node.json("boot", "show", client.name)["profile"] == "inspect"


def test_a_recipe_that_lists_no_disks_gets_a_warning(server, client, tmp_path):
    node = server.node

    def warns(*options):
        done = node.pxectl("boot", "once", client.name, "install", *options)
        return "profile add-os install --replace" in done.stdout + done.stderr

    node.pxectl("host", "set", client.name, "--var", "disk=sda")
    script = (Path(__file__).parents[3] / "deploy/systems/common/install.sh").read_text()
    write(tmp_path / "install.sh", script.replace("&disks=", "&unused="))
    node.pxectl("profile", "set", "install", "--template", f"install.sh={tmp_path / 'install.sh'}")
    assert warns("--dry-run") and warns()
    node.pxectl("profile", "add-os", "install", "--replace")
    assert not warns()
