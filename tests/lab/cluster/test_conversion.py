"""A cluster that is older than the previous release converts its state when the operator starts this version on every node.

The directories are those of real 0.7.0 nodes that were killed under load, so their logs have entries that their states lack. No lease or change
that was acknowledged is lost, and no finished installation is armed again.
"""

import contextlib
import itertools
import os
import re
import signal
from pathlib import Path

import pytest
from conftest import BUILD
from everyday import Busy
from previous_release import built, cluster_of
from rawclient import RawClient
from test_backup import restore_options

from lab import PREFIX, wait_for, wait_without

OLD, OLD_LEVEL = "0.7.0", 7
LAST_AT_OLD_LEVEL = "0.8.0"  # the last release that runs a cluster at OLD_LEVEL
NEW, NEW_LEVEL = Path(BUILD), 9
BACKUP = f"before-level-{NEW_LEVEL}.pxb"
INSTALLING = {name: f"52:54:00:14:00:0{number}" for number, name in enumerate(("finished", "running", "armed"))}

pytestmark = [pytest.mark.full, pytest.mark.needs(f"build/{OLD}")]
PROGRAMS = [OLD, pytest.param(LAST_AT_OLD_LEVEL, marks=pytest.mark.needs(f"build/{LAST_AT_OLD_LEVEL}"))]


class Leases(Busy):
    """New clients, one after another. A client that gets no reply has been promised nothing."""

    PAUSE_S = 0.02

    def __init__(self, client):
        super().__init__()
        self.raw, self.numbers, self.acknowledged = RawClient(client), itertools.count(), {}

    def one(self):
        mac = "52:54:00:15:" + next(self.numbers).to_bytes(2, "big").hex(":")
        offer = self.raw.ask("discover", mac=mac, wait=1)
        ack = offer and self.raw.ask("request", mac=mac, requested=offer["ip"], server=offer["server"], wait=1)
        if ack and ack["type"] == "ack":
            self.acknowledged[mac] = ack["ip"]


class Changes(Busy):
    """New hosts, added through the last node."""

    PAUSE_S = 0.02

    def __init__(self, node):
        super().__init__()
        self.node, self.numbers, self.acknowledged = node, itertools.count(), {}

    def one(self):
        number = next(self.numbers)
        mac = "52:54:00:16:" + number.to_bytes(2, "big").hex(":")
        if self.node.pxectl("--timeout", "3s", "host", "add", f"h{number}", "--mac", mac, check=False).returncode == 0:
            self.acknowledged[f"h{number}"] = [mac]


class Site:
    """One host will finish its installation, one is installing, and one is armed."""

    def __init__(self, lab):
        self.lab, node = lab, lab.nodes[0]
        for each in lab.nodes:
            each.exec("ip", "route", "add", "10.77.0.0/20", "dev", "eth0")
        node.pxectl("subnet", "add", "lab", "10.77.0.0/20", "--lease", "1h")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.1.1-10.77.15.250")
        (lab.dir / "os").mkdir()
        (lab.dir / "os" / "vmlinuz").write_text("kernel" * 100)
        node.pxectl("image", "push", "os", lab.dir / "os")
        node.pxectl("profile", "add", "install", "--image", "os", "--kernel", "vmlinuz", "--ends", "report")
        self.machines = lab.client("machines", "52:54:00:14:ff:01")
        self.machines.run("ip", "addr", "add", f"{PREFIX}.9/24", "dev", "eth0")
        for name, mac in INSTALLING.items():
            node.pxectl("host", "add", name, "--mac", mac, "--profile", "local")
            node.pxectl("boot", "once", name, "install")
        self.armed_ms = {name: node.json("boot", "show", name)["armed_ms"] for name in INSTALLING}
        for name in ("finished", "running"):
            assert self.gets_installer(node, name, 1)
            assert self.report(node, name, f"permit&once={self.armed_ms[name]}&boot_id=1&disk=sda") == "granted\n"
        self.leases, self.changes = Leases(lab.client("clients", "52:54:00:14:ff:02")), Changes(lab.nodes[-1])

    def fetch(self, node, path):
        return self.machines.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}{path}").stdout

    def gets_installer(self, node, name, boot):
        path = f"/boot/{INSTALLING[name]}.ipxe?boot={boot}"
        return "Booting install" in wait_for("a decision", lambda: "Trying again" not in (text := self.fetch(node, path)) and text)

    def report(self, node, name, status):
        return self.fetch(node, f"/phone-home/{INSTALLING[name]}?status={status}")

    def wait_for_more(self, *loads, count=10):
        wanted = {load: len(load.acknowledged) + count for load in loads}
        wait_for("more acknowledgements", lambda: all(len(load.acknowledged) >= number for load, number in wanted.items()))

    def finish_installation(self):
        assert self.report(self.lab.nodes[-1], "finished", "ok") == "ok\n"

    def kill_under_load(self):
        """All nodes at once, just after an installation has finished."""
        with self.leases, self.changes:
            self.wait_for_more(self.leases, self.changes)
            self.finish_installation()
            for node in self.lab.nodes:
                node.process.send_signal(signal.SIGKILL)
        for node in self.lab.nodes:
            node.kill()

    def check(self, level=NEW_LEVEL):
        """Each running node serves, and has all that was acknowledged."""
        self.lab.wait_serving()
        for node in self.lab.living():
            # An isolated node's leases are merged after it has begun to serve.
            wait_for(f"{node.name} to list all leases", lambda: self.leases.acknowledged.items() <= {
                lease["mac"]: lease["ip"] for lease in node.json("--node", node.name, "lease", "list")["leases"]}.items())
            hosts = {host["name"]: host["mac"] for host in node.json("--node", node.name, "host", "list")["hosts"]}
            assert self.changes.acknowledged.items() <= hosts.items()
            assert node.own_status()["level"] == level
            assert node.json("--node", node.name, "boot", "show", "finished")["state"] == "ONCE_DONE"
            assert not self.gets_installer(node, "finished", 2)
        for mac, ip in list(self.leases.acknowledged.items())[-3:]:
            renewed = self.leases.raw.ask("request", mac=mac, requested=ip)
            assert (renewed["type"], renewed["ip"]) == ("ack", ip)
        with self.leases:
            self.wait_for_more(self.leases, count=2)
        assert len(set(self.leases.acknowledged.values())) == len(self.leases.acknowledged)
        self.lab.wait_equal()

    def check_other_installations_continue(self):
        node = self.lab.living()[0]
        assert self.report(node, "running", "ok") == "ok\n"
        assert node.json("boot", "show", "running")["state"] == "ONCE_DONE" and not self.gets_installer(node, "running", 2)
        assert self.gets_installer(node, "armed", 1)


def install(node, build):
    """What the package does."""
    assert node.kill(signal.SIGTERM) in (0, None), node.tail()
    node.bin = build
    node.start()


@contextlib.contextmanager
def old_site(nodes, programs=OLD):
    with cluster_of(OLD, nodes, prefix="pxc") as lab:
        for node in lab.nodes if programs != OLD else []:
            install(node, built(programs))
            lab.wait_serving()
        site = Site(lab)
        assert lab.nodes[0].own_status()["level"] == OLD_LEVEL
        with contextlib.closing(site.leases.raw):
            yield site


def wait_for_cause(node, words):
    """Until `status` and the log say that the conversion waits for this."""
    def other_status():
        text = node.pxectl("--node", node.name, "status", check=False).stdout
        return [] if words in text else [text, node.tail()]
    wait_without(f"the status of {node.name} to say '{words}'", other_status)
    node.wait_logged(words)
    assert node.pxectl("--node", node.name, "health", check=False).returncode != 0


@pytest.mark.parametrize("programs", PROGRAMS)
@pytest.mark.parametrize("nodes", [1, 2, 3])
def test_killed_nodes_only_need_the_new_program(nodes, programs):
    with old_site(nodes, programs) as site:
        site.kill_under_load()
        for node in site.lab.nodes:
            install(node, NEW)
        site.check()
        site.check_other_installations_continue()


@pytest.mark.parametrize("programs", PROGRAMS)
def test_nodes_that_are_upgraded_one_after_another_say_what_they_wait_for(programs):
    """The old nodes serve meanwhile: first with a quorum, and then the last one alone."""
    with old_site(3, programs) as site:
        first, second, third = site.lab.nodes
        with site.leases:
            with site.changes:
                first.kill()
                install(first, NEW)
                wait_for_cause(first, "which runs an older version")
                site.wait_for_more(site.leases, site.changes)
                site.finish_installation()
                second.kill()
            install(second, NEW)
            for node in (first, second):
                wait_for_cause(node, f"It waits for {third.name}, which runs an older version")
            site.wait_for_more(site.leases, count=3)
            third.kill()
        install(third, NEW)
        site.check()
        site.check_other_installations_continue()


@pytest.mark.needs(f"build/{LAST_AT_OLD_LEVEL}")
def test_a_waiting_node_gets_the_state_that_the_previous_release_has_raised():
    """The leader still runs that release when the second node returns."""
    with old_site(3, LAST_AT_OLD_LEVEL) as site:
        waiting, *others = site.lab.nodes
        site.finish_installation()
        install(waiting, NEW)
        wait_for_cause(waiting, "which runs an older version")
        wait_for("the upgrade to be accepted", lambda: others[0].pxectl("cluster", "upgrade", "--yes", check=False).returncode == 0)
        wait_for("both to store it", lambda: all((node.dir / "data" / f"before-level-{OLD_LEVEL + 1}.pxb").exists() for node in others))
        site.lab.partition([waiting], others)
        install(others[0], NEW)

        def leader():
            return (others[0].own_status() or {}).get("leader")

        if wait_for("a leader", leader) == others[0].name:
            others[0].pxectl("--node", others[0].name, "node", "step-down", others[0].name)
        wait_for("the old program to lead", lambda: leader() == others[1].name)
        site.lab.heal()
        site.check(OLD_LEVEL + 1)


def test_a_late_third_node_copies_the_converted_state():
    with old_site(3) as site:
        *early, late = site.lab.nodes
        site.kill_under_load()
        for node in early:
            install(node, NEW)
        wait_for_cause(early[0], f"for {late.name}, which is down")
        site.check()
        early[0].pxectl("host", "add", "meanwhile", "--mac", "52:54:00:14:01:01")
        install(late, NEW)
        site.check()
        late.pxectl("--node", late.name, "host", "show", "meanwhile")
        site.check_other_installations_continue()


def test_a_survivor_recovers_when_the_converter_is_lost():
    with old_site(3) as site:
        lab = site.lab
        site.kill_under_load()
        pipes = [node.dir / "data" / f"{BACKUP}.new" for node in lab.nodes]  # the converter hangs when it writes its backup
        for node, pipe in zip(lab.nodes, pipes):
            os.mkfifo(pipe)
            pipe.chmod(0o666)
            node.bin = NEW
            node.start(wait=False)
        found = wait_for("a node to miss the converter", lambda: re.search(
            r"It waits for (\w+), which has to convert it", "".join(node.logged() for node in lab.nodes)))
        lost, survivor, other = sorted(lab.nodes, key=lambda node: node.name != found[1])
        lost.kill()
        for pipe in pipes:
            pipe.unlink()
        for node in (survivor, other):
            wait_for_cause(node, found[0])
        assert "pxectl cluster recover" in survivor.pxectl("--node", survivor.name, "status", check=False).stdout
        for node in (other, survivor):
            assert node.kill(signal.SIGTERM) == 0
        survivor.pxectl("cluster", "recover", "--yes")
        survivor.start()
        lab.wait_serving()
        survivor.pxectl("cluster", "known", "--yes")
        site.check()
        other.wipe()
        lab.join(other)
        site.check()


def test_the_journal_of_an_isolated_node_is_merged():
    with old_site(3) as site:
        lab, (*others, isolated) = site.lab, site.lab.nodes
        site.finish_installation()
        lab.partition([isolated, "clients"], others)
        isolated.wait_no_quorum()
        with site.leases:
            site.wait_for_more(site.leases)
            isolated.kill()
        others[0].pxectl("host", "add", "meanwhile", "--mac", "52:54:00:14:01:01")
        assert not others[0].json("lease", "list").get("leases"), "only the journal has them"
        for node in others:
            node.kill()
        lab.heal()
        for node in lab.nodes:
            install(node, NEW)
        site.check()
        isolated.pxectl("--node", isolated.name, "host", "show", "meanwhile")


def test_the_old_release_can_be_reinstalled_until_the_conversion_begins():
    """Two nodes of this version have a quorum, and elect a leader. The third one keeps them from converting."""
    with old_site(3) as site:
        *upgraded, old = site.lab.nodes
        site.kill_under_load()
        old.start()
        for node in upgraded:
            install(node, NEW)
        for node in upgraded:
            wait_for_cause(node, f"It waits for {old.name}, which runs an older version")
        wait_for("a leader", lambda: upgraded[0].own_status().get("leader") in [node.name for node in upgraded])
        for node in upgraded:
            install(node, built(OLD))
        site.check(OLD_LEVEL)
        for node in site.lab.nodes:
            install(node, NEW)
        site.check()
        site.check_other_installations_continue()


def test_the_old_release_restores_the_backup_that_precedes_the_conversion(tmp_path):
    with old_site(1) as site:
        [node] = site.lab.nodes
        site.kill_under_load()
        install(node, NEW)
        site.check()
        (tmp_path / BACKUP).write_bytes((node.dir / "data" / BACKUP).read_bytes())
        assert node.kill(signal.SIGTERM) == 0
        node.wipe()
        node.bin = built(OLD)
        node.pxectl("backup", "restore", tmp_path / BACKUP, *restore_options(node))
        node.start()
        site.lab.wait_serving()
        assert node.own_status()["level"] == OLD_LEVEL
        assert {host["name"] for host in node.json("host", "list")["hosts"]} >= INSTALLING.keys()
        assert not site.gets_installer(node, "finished", 2)


@pytest.mark.parametrize("programs", PROGRAMS)
def test_this_pxectl_changes_nothing_at_an_old_level(programs):
    with old_site(1, programs) as site:
        node = site.lab.nodes[0]
        revision = node.own_status()["revision"]

        def pxectl(*words):
            return node.exec(NEW / "ctl" / "pxectl", "--dir", node.conf, *words, check=False)

        for words in ("host list", "host add new --mac 52:54:00:14:00:09", "boot cancel armed", "cluster token create", "cluster upgrade --yes"):
            done = pxectl(*words.split())
            assert done.returncode == 9 and f"is at feature level {OLD_LEVEL}" in done.stderr, done
        assert f"from feature level {OLD_LEVEL} is required" in pxectl("status").stdout
        done = pxectl("--timeout", "1s", "health", "--wait")
        assert done.returncode == 1 and "still runs an old version" in done.stdout, done
        for words in (["doctor"], ["backup", "create", site.lab.dir / "old.pxb"]):
            done = pxectl(*words)
            assert done.returncode in (0, 1) and "Nothing was changed" not in done.stdout + done.stderr, done
        assert (site.lab.dir / "old.pxb").exists() and node.own_status()["revision"] == revision
