"""Nodes go from one version to another one by one, back and up again, while machines boot, clients renew and an operator changes things:
nobody goes without an answer or is refused, no state differs, and nothing is lost. Then the level of the state is raised, and there is no
way back. All of it from the previous release to this tree. `tests/run --release` repeats it from this tree to itself with one level more,
because this version's part in the next upgrade cannot be corrected after its release.

PXE_UPGRADES=N adds N steps by chance: any node takes the other version, any other one is killed; PXE_SEED repeats them.
"""

import contextlib
import json
import os
import random
import signal
import time
from pathlib import Path

import history
import pytest
from chaos import Capture
from conftest import BUILD, finish, make_lab
from crowd import Storm, push_files
from everyday import LEASE_S, NO_QUORUM, UNREACHABLE, Clients, Operator
from previous_release import PREVIOUS, built, cluster_of, needs_previous
from test_secrets import Machine, prepare, report_path
from test_storm import SERVICE, wait_held

from lab import PATIENCE, LabError, remove, run, wait_for

pytestmark = pytest.mark.full

MACHINES = 8  # boot in each step
FILES = {"snponly.efi": 200 << 10, "kernel": 1 << 20, "initrd": 2 << 20}
INSTALLING = {name: f"52:54:00:13:00:0{number}" for number, name in enumerate(("early", "finishes", "cancelled"))}
REFUSED = 9  # exit code of pxectl
LATE_CANCEL_FAILS = 9  # the feature level of the first pxectl that exits with 1 if a cancel may be too late
LISTS = [("host", "list"), ("group", "list"), ("subnet", "list"), ("pool", "list"), ("profile", "list"), ("image", "list"), ("lease", "list"),
         ("cluster", "info")]
NEXT = pytest.param("next", marks=[pytest.mark.release, pytest.mark.needs("build/next")])


@pytest.fixture(scope="module", params=[pytest.param(PREVIOUS, marks=needs_previous), NEXT])
def lab(request):
    """Three nodes of the old version. `sleeper` is a member without a vote, and off; `fresh` has not joined yet."""
    name = f"pxu{os.getpid()}"
    try:
        lab = make_lab(name, 5)
        lab.old = Path(BUILD) if request.param == "next" else built(request.param)
        for node in lab.nodes:
            node.bin = lab.old
        lab.fresh = lab.nodes.pop()
        lab.form()
        lab.new = built("next") if request.param == "next" else Path(BUILD)
        lab.level = lab.nodes[0].json("status")["level"]
        lab.new_level = lab.level + 1
        lab.numbers = iter(range(1, 200))
        configure(lab)
        lab.sleeper = lab.nodes.pop()
        lab.nodes[0].pxectl("node", "demote", lab.sleeper.name)
        assert lab.sleeper.kill(signal.SIGTERM) == 0
        with contextlib.ExitStack() as stack:
            populate(lab, stack)
            yield lab
        finish(lab)
    finally:
        remove(name)


def configure(lab):
    first = lab.nodes[0]
    first.pxectl("cluster", "set", "service=" + ",".join(SERVICE))
    first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1", "--lease", f"{LEASE_S}s")
    first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.50-10.77.0.250")
    push_files(lab, FILES, "lab")
    wait_held(lab)


def populate(lab, stack):
    """Those who use the site, and who records what they are told."""
    lab.chance = random.Random(int(os.environ.get("PXE_SEED") or 1))
    lab.crowd = lab.client("machines", "52:54:00:7b:00:01")
    run("ip", "-n", lab.crowd.ns, "addr", "add", "10.77.0.9/24", "dev", "eth0")
    begin_installations(lab)
    lab.clients = Clients(lab.client("clients", "52:54:00:10:ff:01"), lab.chance)
    stack.callback(lab.clients.close)
    lab.operator = Operator(lab, [lab.old, lab.new], lab.chance)
    lab.capture = Capture(lab, [lab.crowd.name, "clients"])
    stack.callback(lab.capture.close)


def fetch(lab, node, path):
    return lab.crowd.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}{path}").stdout


def is_given_installer(lab, node, name, number):
    path = f"/boot/{INSTALLING[name]}.ipxe?boot={number}"
    return "Booting running" in wait_for("a decision", lambda: "Trying again" not in (text := fetch(lab, node, path)) and text)


def permit(lab, node, name):
    return fetch(lab, node, f"/phone-home/{INSTALLING[name]}?status=permit&once={lab.armed_ms[name]}&boot_id=1&disk=sda")


def begin_installations(lab):
    """They are in progress during the whole upgrade."""
    node = lab.nodes[0]
    node.pxectl("profile", "add", "running", "--image", "storm", "--kernel", "kernel", "--initrd", "initrd", "--ends", "report")
    for name, mac in INSTALLING.items():
        node.pxectl("host", "add", name, "--mac", mac, "--profile", "local")
        node.pxectl("boot", "once", name, "running")
        assert is_given_installer(lab, node, name, 1)
    lab.armed_ms = {name: node.json("boot", "show", name)["armed_ms"] for name in INSTALLING}


def under_way(lab, act):
    """Machines boot, clients renew and an operator changes things while act() is done; then all booted, and the states are equal."""
    storm = Storm(lab, lab.crowd, MACHINES, 3)
    try:
        with lab.clients, lab.operator:
            act()
            report = storm.end()
    finally:
        storm.close()
    assert report["booted"] == MACHINES, "\n".join(storm.lines)
    lab.wait_equal()


def restart(lab, node, build):
    """As an operator upgrades: the node restarts with the other program, and all is well before anything else is done."""
    assert node.kill(signal.SIGTERM) == 0, node.tail()
    node.bin = build
    node.start()
    lab.wait_serving()


def bring(lab, *builds):
    """The first nodes run these versions."""
    for node, build in zip(lab.nodes, builds):
        if node.bin != build:
            restart(lab, node, build)


def crash(lab, node):
    node.kill(signal.SIGKILL)
    lab.clients.wait_served(5)
    node.start()
    lab.wait_serving()


def step(lab, node, build, other):
    """The node takes this version; once it serves, another one is killed, and clients go on without it."""
    def act():
        restart(lab, node, build)
        crash(lab, other)
    under_way(lab, act)


def ask(node, build, *words):
    """What this very node tells this pxectl, as JSON."""
    return json.loads(node.exec(build / "ctl" / "pxectl", "--dir", node.conf, "--node", node.name, "-o", "json", *words).stdout)


def check(lab):
    """Nobody was refused, no promise was broken, and each node tells everything that was acknowledged to the pxectl of either version."""
    seen = lab.capture.reader.read()
    held, now = history.holdings(seen), time.time()
    assert history.tally(seen).get("nak", 0) == 0
    assert history.check(seen) == []
    assert len(held) >= lab.clients.served
    for node in lab.nodes:
        for build in (lab.old, lab.new):
            listed = {(lease["ip"], lease["mac"]) for lease in ask(node, build, "lease", "list")["leases"]}
            assert history.forgotten(held, listed, now, now + 5, f"{build.name}/pxectl on {node.name}") == []
            hosts = {host["name"]: host["hostname"] for host in ask(node, build, "host", "list")["hosts"]}
            assert lab.operator.hosts.items() <= hosts.items()
            assert not lab.operator.removed & hosts.keys()


def lead(lab, build):
    """Until a node of this version leads, which most nodes have."""
    while lab.leader().bin != build:
        leader = lab.leader()
        leader.pxectl("node", "step-down", leader.name)
        wait_for("another leader", lambda old=leader: lab.leader() is not old)


def test_one_by_one_up_and_back_and_up_again(lab, capsys):
    steps = [(node, build, other) for build in (lab.new, lab.old, lab.new) for node, other in zip(lab.nodes, lab.nodes[1:] + lab.nodes[:1])]
    for node, build, other in steps:
        step(lab, node, build, other)
    for _ in range(int(os.environ.get("PXE_UPGRADES", "0"))):
        node, other = lab.chance.sample(lab.nodes, 2)
        step(lab, node, lab.old if node.bin == lab.new else lab.new, other)
    check(lab)
    with capsys.disabled():
        print(f"\n    {lab.clients.served} times a client was served, after {lab.clients.longest_s:.1f} s at most; "
              f"{lab.clients.repeats} times one had to ask again", end="")


@pytest.mark.parametrize("leads", ["old", "new"])
def test_a_leader_of_either_version_is_killed_beside_the_other_version(lab, leads):
    build = getattr(lab, leads)
    bring(lab, build, build, lab.new if leads == "old" else lab.old)
    lead(lab, build)
    under_way(lab, lambda: crash(lab, lab.leader()))
    check(lab)


def join(lab, token=None):
    """Only then it is a node, at which an operator works."""
    lab.join(lab.fresh, token)
    lab.nodes.append(lab.fresh)


def leave(lab):
    """The fifth node is as if it had never been there."""
    def is_member():
        return lab.fresh.name in [row["name"] for row in lab.nodes[0].json("node", "list")["nodes"]]
    if lab.fresh in lab.nodes:
        lab.nodes.remove(lab.fresh)
    if is_member():
        lab.nodes[0].pxectl("node", "remove", lab.fresh.name, "--yes")
        wait_for("the removal", lambda: not is_member())
    lab.fresh.kill()
    lab.fresh.wipe()
    lab.wait_equal()


@pytest.mark.parametrize("joins", ["old", "new"])
def test_a_node_of_either_version_joins_where_the_other_one_leads(lab, joins):
    leads = lab.new if joins == "old" else lab.old
    bring(lab, leads, leads, getattr(lab, joins))
    lead(lab, leads)
    lab.fresh.bin = getattr(lab, joins)
    try:
        under_way(lab, lambda: join(lab))
        check(lab)
    finally:
        leave(lab)


def missing(old, new, where=""):
    """What a script finds in the old answer and not in the new one, but for the time of the answer."""
    if isinstance(old, dict) and isinstance(new, dict):
        return [text for key in old.keys() - {"as_of_ms", "now_ms"} for text in missing(old[key], new.get(key), f"{where}.{key}")]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [text for number, pair in enumerate(zip(old, new)) for text in missing(*pair, f"{where}[{number}]")]
    return [] if old == new else [f"{where} was {old}, is {new}"]


def test_pxectl_of_either_version_works_with_nodes_of_either(lab, tmp_path):
    bring(lab, lab.old, lab.new, lab.new)
    lab.wait_equal()
    site = tmp_path / "site.yaml"
    for number, (node, build) in enumerate((node, build) for node in lab.nodes[:2] for build in (lab.old, lab.new)):
        def pxectl(*words, node=node, build=build):
            return node.exec(build / "ctl" / "pxectl", "--dir", node.conf, "--node", node.name, *words, check=False)
        name = f"both{number}"
        assert pxectl("host", "add", name, "--mac", f"52:54:00:12:00:0{number}", "--hostname", "before").returncode == 0
        site.write_text(pxectl("export").stdout)
        assert pxectl("diff", "-f", site).returncode == 0, "what was exported is what there is"
        site.write_text(site.read_text().replace("hostname: before", "hostname: after"))
        assert pxectl("diff", "-f", site).returncode == 1
        done = pxectl("apply", "-f", site)
        assert done.returncode == 0, done.stderr
        lab.wait_equal()
        for other in lab.nodes:
            assert ask(other, build, "host", "show", name)["hostname"] == "after"
    for node in lab.nodes[:2]:
        for words in LISTS:
            assert missing(ask(node, lab.old, *words), ask(node, lab.new, *words)) == []


def test_a_boot_with_secrets_continues_on_a_node_of_the_other_version(lab, files):
    bring(lab, lab.old, lab.new, lab.new)
    old, new = lab.nodes[:2]
    password = prepare(lab, files)
    for first, second, ip in ((old, new, "10.77.0.40"), (new, old, "10.77.0.41")):
        machine = Machine(lab, first.ip).arm("install", "--ip", ip).use(ip)
        status, seed = machine.get(machine.seed_path(), second.ip)
        assert status == 200 and f"password={password} ".encode() in seed
        assert machine.get(f"{report_path(seed)}?status=ok") == (200, b"ok\n")
        machine.ends("ONCE_DONE")
    lab.wait_equal()


def test_a_new_node_judges_permits_while_old_ones_run(lab):
    bring(lab, lab.old, lab.new, lab.new)
    old, new = lab.nodes[:2]
    assert permit(lab, new, "early") == "granted\n"
    done = old.pxectl("-o", "json", "boot", "cancel", "early", check=False)
    assert json.loads(done.stdout)["cancelled"] == "CANCELLED_PERMITTED" and done.returncode == (lab.level >= LATE_CANCEL_FAILS), done
    assert permit(lab, new, "early").startswith("refused: ")
    assert not is_given_installer(lab, new, "early", 1)


def levels(lab):
    """The level of the state, as each node of the new version tells it."""
    return {ask(node, lab.new, "status")["level"] for node in lab.nodes if node.bin == lab.new}


def upgrade(lab, **kwargs):
    return lab.nodes[-1].exec(lab.new / "ctl" / "pxectl", "--dir", lab.nodes[-1].conf, "--yes", "cluster", "upgrade", **kwargs)


def test_a_member_that_sleeps_keeps_the_way_back_open(lab):
    bring(lab, lab.new, lab.new, lab.new)
    done = upgrade(lab, check=False)
    assert done.returncode == REFUSED and f"{lab.sleeper.name} is down" in done.stderr, done
    assert levels(lab) == {lab.level}


def wake(lab):
    """All have the new version; who slept through it all is there again, and votes."""
    bring(lab, lab.new, lab.new, lab.new)
    sleeper = lab.sleeper
    if sleeper in lab.nodes:
        return
    sleeper.bin = lab.new

    def act():
        sleeper.start()
        lab.nodes.append(sleeper)
        lab.nodes[0].pxectl("node", "promote", sleeper.name)
        lab.wait_voters(lab.nodes[0], [sleeper])
    under_way(lab, act)


def test_who_slept_through_it_all_catches_up(lab):
    wake(lab)
    check(lab)


def raise_level(lab):
    """All use what the new version brings."""
    wake(lab)
    if levels(lab) != {lab.new_level}:
        under_way(lab, lambda: upgrade(lab))
        assert levels(lab) == {lab.new_level}


def test_one_node_of_the_old_version_keeps_the_way_back_open(lab):
    wake(lab)
    bring(lab, lab.new, lab.old, lab.new)
    done = upgrade(lab, check=False)
    assert done.returncode == REFUSED and f"{lab.nodes[1].name} has " in done.stderr, done
    assert levels(lab) == {lab.level}


def test_the_cluster_is_raised_while_all_goes_on(lab):
    raise_level(lab)
    step(lab, lab.nodes[0], lab.new, lab.nodes[1])
    check(lab)


def end_installations(lab):
    first, second = lab.nodes[:2]
    assert permit(lab, first, "finishes") == "granted\n"
    assert fetch(lab, second, f"/phone-home/{INSTALLING['finishes']}?status=ok") == "ok\n"
    shown = second.json("boot", "show", "finishes")
    assert (shown["state"], shown["tries"], len(shown["erasures"])) == ("ONCE_DONE", 1, 1)
    assert first.cancel("boot", "cancelled")["cancelled"] == "CANCELLED_MAY_ERASE"
    assert "was cancelled" in permit(lab, second, "cancelled")
    assert not any(is_given_installer(lab, first, name, 2) for name in ("finishes", "cancelled"))


def test_installations_that_began_under_the_old_version_end_under_the_new(lab):
    raise_level(lab)
    end_installations(lab)
    assert not is_given_installer(lab, lab.nodes[0], "early", 2)


def test_the_old_pxectl_backs_up_a_raised_cluster_and_only_the_new_version_restores_that(lab, tmp_path):
    raise_level(lab)
    node, fresh, file = lab.nodes[0], lab.fresh, tmp_path / "raised.pxb"
    node.exec(lab.old / "ctl" / "pxectl", "--dir", node.conf, "backup", "create", file)
    hosts = {host["name"] for host in node.json("host", "list")["hosts"]}
    restore = ["backup", "restore", file, "--interface", "eth0", "--node-name", fresh.name, "--data", fresh.dir / "data",
               "--socket", fresh.dir / "run" / "api.sock", "--yes", "--no-start"]
    lab.sw("ip", "link", "set", fresh.port, "nomaster")  # the cluster runs
    try:
        fresh.bin = lab.old
        done = fresh.pxectl(*restore, check=False)
        assert done.returncode == REFUSED and f"the backup is at feature level {lab.new_level}" in done.stderr, done
        fresh.wipe()
        fresh.bin = lab.new
        fresh.pxectl(*restore)
        fresh.start()
        assert {host["name"] for host in fresh.json("host", "list")["hosts"]} == hosts != set()
        assert fresh.json("status")["level"] == lab.new_level
    finally:
        fresh.kill()
        fresh.wipe()
        lab.sw("ip", "link", "set", fresh.port, "master", "br0")


def test_the_old_version_refuses_what_a_raised_cluster_stored(lab):
    raise_level(lab)
    node = lab.nodes[1]
    assert node.kill(signal.SIGTERM) == 0
    node.bin, seen = lab.old, node.log.stat().st_size
    node.start(wait=False)
    code, node.process = node.process.wait(timeout=PATIENCE), None
    said = node.log.read_bytes()[seen:].decode()
    assert code > 0 and "install" in said and len(said.splitlines()) < 4, said
    node.bin = lab.new
    node.start()
    lab.wait_serving()
    lab.wait_equal()
    check(lab)


def test_a_node_of_the_old_version_cannot_join_a_raised_cluster_and_its_token_stays_good(lab):
    raise_level(lab)
    fresh = lab.fresh
    token = lab.nodes[0].pxectl("cluster", "token", "create", "--for", fresh.name).stdout.split()[0]
    fresh.bin = lab.old
    with pytest.raises(LabError, match="install"):
        lab.join(fresh, token)
    assert fresh.name not in [row["name"] for row in lab.nodes[0].json("node", "list")["nodes"]]
    fresh.bin = lab.new
    under_way(lab, lambda: join(lab, token))
    check(lab)


@needs_previous
def test_a_pair_goes_up_and_back_and_up_again_and_then_finishes():
    """Each restart takes the quorum away, so the operator repeats a change until the other server is back."""
    def act(node, build):
        restart(lab, node, build)
        leader = lab.leader()
        for victim in [leader] + [other for other in lab.nodes if other.bin != leader.bin]:
            crash(lab, victim)

    with cluster_of(PREVIOUS, old_nodes=2, prefix="pxp") as lab, contextlib.ExitStack() as stack:
        lab.old, lab.new = built(PREVIOUS), Path(BUILD)
        level = lab.nodes[0].json("status")["level"]
        configure(lab)
        populate(lab, stack)
        lab.operator.outages = (UNREACHABLE, NO_QUORUM)
        for build in (lab.new, lab.old, lab.new):
            for node in lab.nodes:
                under_way(lab, lambda: act(node, build))
            check(lab)
        assert levels(lab) == {level}
        under_way(lab, lambda: upgrade(lab))
        assert levels(lab) == {level + 1}
        under_way(lab, lambda: crash(lab, lab.leader()))
        check(lab)
        end_installations(lab)
