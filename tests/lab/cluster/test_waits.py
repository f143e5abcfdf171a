"""With a witness or three servers, nothing waits silently for a server that is down."""

import contextlib
import json
import os
from concurrent.futures import ThreadPoolExecutor

import half_alive
import pytest
import serving
from conftest import finish, make_lab
from matrix.site import Site
from rawclient import RawClient

from lab import PREFIX, remove, wait_for

NO_COPIES = "table ip held {{ chain out {{ type filter hook output priority 0; ip daddr {ip} tcp dport 80 drop; }}; }}"
RESERVED = f"{PREFIX}.50"
POOL = [f"{PREFIX}.{number}" for number in range(100, 120)]


@contextlib.contextmanager
def cluster(witness=True):
    """Three voters. With a witness, the first two are the servers."""
    name = f"pxw{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        with contextlib.ExitStack() as stack:
            first, _, last = lab.nodes
            for node in lab.nodes[:2]:
                half_alive.add_disk(node, stack)
            lab.nodes.pop()
            lab.form()
            lab.nodes.append(last)
            lab.enrol(last, first.pxectl("cluster", "token", "create", *["--witness"] * witness).stdout.split()[0])
            last.start()
            wait_for("three voters", lambda: first.status()["voters"] == 3)
            first.pxectl("cluster", "set", "mclt=10s")
            first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
            first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{POOL[0]}-{POOL[-1]}")
            lab.wait_healthy()
            yield Site(lab, stack)
            finish(lab)
    finally:
        remove(name)


@pytest.fixture
def site():
    """Two servers and a witness. Machines boot the image `system`, whose kernel is b"first"."""
    with cluster() as site:
        site.workplace.pxectl("image", "add-loaders", "ipxe")
        push(site.workplace, b"first")
        site.workplace.pxectl("profile", "add", "system", "--image", "system", "--kernel", "vmlinuz")
        site.workplace.pxectl("cluster", "set", "profile=system")
        yield site


def push(node, kernel, *options, **more):
    tree = serving.make_tree(node.lab.dir / kernel.decode(), {"vmlinuz": kernel})
    return node.pxectl("-o", "json", *options, "image", "push", "system", tree, **more)


def findings(node, code):
    return [line["text"] for line in (node.own_status() or {}).get("diagnostics", []) if line["code"] == code]


def codes(done):
    return [warning["code"] for warning in json.loads(done.stdout)["warnings"]]


def kill(node, survivor):
    node.kill()
    wait_for(f"{node.name} to be down", lambda: findings(survivor, "node_down") and survivor.own_status()["health"] == "degraded")


def test_an_image_is_pushed_while_one_of_two_servers_is_down(site):
    survivor, dead, _ = site.lab.nodes
    dead.kill()
    done = push(survivor, b"second")
    report = json.loads(done.stdout)
    assert (report["published"], report["holder_names"], report["down_names"], codes(done)) == (True, ["pxe1"], ["pxe2"], ["sole_copy"])
    assert site.machine().boot().kernel == b"second"
    assert findings(survivor, "sole_copy")

    dead.start()
    survivor.pxectl("health", "--wait")
    assert survivor.json("image", "show", "system")["images"][0]["fallback_digest"] == ""
    kill(survivor, dead)
    assert site.machine().boot().kernel == b"second"


def lose_the_only_copy(site):
    """The first server gets two new versions alone, and dies before the second returns."""
    holder, other, _ = site.lab.nodes
    other.kill()
    push(holder, b"second")
    push(holder, b"third")
    holder.pxectl("image", "gc", "--yes")
    holder.wait_applied()
    holder.kill()
    other.start()
    wait_for("the report", lambda: findings(other, "image_unavailable"))
    return holder, other


def is_falling_back(node):
    return node.json("image", "show", "system")["images"][0]["serves_fallback"]


@pytest.mark.full
def test_machines_boot_the_earlier_version_while_the_only_copy_is_down(site):
    holder, other = lose_the_only_copy(site)
    wait_for("the fallback", lambda: is_falling_back(other))
    assert site.machine().boot().kernel == b"first"
    assert [reason for reason in other.json("health", check=False)["reason_details"] if reason["code"] == "image_unavailable"]
    assert "image_unavailable" in codes(other.pxectl("-o", "json", "image", "tag", "system", "copy"))

    holder.start()
    other.pxectl("health", "--wait")
    assert site.machine().boot().kernel == b"third"


@pytest.mark.full
def test_a_push_replaces_the_only_copy_after_it_was_lost(site):
    holder, other = lose_the_only_copy(site)
    other.pxectl("node", "remove", holder.name, "--force", "--yes")
    wait_for("the problem", lambda: "image_lost" in [problem["code"] for problem in other.status()["problems"]])
    assert site.machine().boot().kernel == b"first"
    push(other, b"third")
    assert site.machine().boot().kernel == b"third"
    assert other.status()["problems"] == []


@pytest.mark.full
def test_a_server_that_returns_serves_the_new_version_before_it_has_a_copy(site):
    holder, other, _ = site.lab.nodes
    other.kill()
    push(holder, b"second")
    (other.dir / "data" / "blobs").chmod(0o555)
    other.start()
    site.lab.wait_equal()
    machine = site.machine()
    machine.via = other
    assert machine.boot().kernel == b"second"
    assert findings(holder, "sole_copy")


@pytest.mark.full
@pytest.mark.parametrize("dying", [0, 1], ids=["the receiving server", "the other server"])
def test_a_push_survives_the_death_of_a_server(site, dying):
    first, second, witness = site.lab.nodes
    second.exec("nft", NO_COPIES.format(ip=first.ip))
    with ThreadPoolExecutor() as pool:
        pushing = pool.submit(push, first, b"second")
        wait_for("the first copy", lambda: witness.json("image", "show", "system")["images"][0]["staged_digest"])
        assert site.machine().boot().kernel == b"first"
        site.lab.nodes[dying].kill()
        assert "sole_copy" in codes(pushing.result())
    assert site.machine().boot().kernel == b"second"


@pytest.mark.full
def test_a_push_does_not_wait_for_a_stalled_server(site):
    with half_alive.hung_syncs(site.lab.nodes[1]):
        assert codes(push(site.workplace, b"second")) == ["sole_copy"]


@pytest.mark.full
def test_an_earlier_version_is_pushed_again_while_a_server_that_lacks_it_is_down():
    with cluster(witness=False) as site:
        site.lab.nodes[2].kill()
        digests = []
        for kernel in (b"first", b"second", b"first"):
            push(site.workplace, kernel)
            digests.append(site.workplace.json("image", "list")["images"][0]["current_digest"])
        assert digests[0] == digests[2] != digests[1]


def explained(node, host):
    return [line["code"] for line in node.json("boot", "explain", host)["lines"] if line["value"] == "problem" and line["from"] == "reservation"]


@pytest.mark.promise("P1")
def test_a_moved_reservation_names_the_server_that_it_waits_for():
    with cluster() as site:
        survivor, dead, _ = site.lab.nodes
        old, new = site.machine(), site.machine()
        survivor.pxectl("host", "add", "db1", "--mac", old.mac, "--ip", RESERVED)
        survivor.pxectl("host", "add", "db2", "--mac", "52:54:00:aa:00:02", "--ip", POOL[0])
        kill(dead, survivor)
        assert codes(survivor.pxectl("-o", "json", "host", "set", "db1", "--profile", "local")) == []

        done = survivor.pxectl("-o", "json", "host", "set", "db1", "--mac", new.mac)
        assert "waits_for_node" in codes(done) and f"pxectl node remove {dead.name} --force" in done.stderr
        assert explained(survivor, "db1") == ["waits_for_node"]
        assert [text for text in findings(survivor, "waits_for_node") if "db1" in text and dead.name in text]
        assert new.client.udhcpc()["ip"] != RESERVED
        survivor.pxectl("host", "remove", "db2", "--yes")
        assert [text for text in findings(survivor, "waits_for_node") if "1 formerly reserved address " in text]

        dead.start()
        wait_for("the wait to end", lambda: not findings(survivor, "waits_for_node"))
        # The finding ends when the node is back, but the address is pending until that node has confirmed the change.
        wait_for("the obstacle to go", lambda: explained(survivor, "db1") == [])
        wait_for("the reserved address", lambda: new.client.udhcpc()["ip"] == RESERVED)


@pytest.mark.full
def test_no_time_is_promised_for_a_lease_that_a_dead_server_shares():
    with cluster() as site:
        survivor, dead, _ = site.lab.nodes
        old, new = site.machine(), site.machine()
        ip = old.client.udhcpc()["ip"]

        def previewed(machine):
            return survivor.pxectl("diff", "-", input=f"name,mac,ip\ndb1,{machine.mac},{ip}\n", check=False).stderr
        assert "at the latest" in previewed(new)
        kill(dead, survivor)
        wait_for("the warning to name the server", lambda: f"{dead.name} is down" in previewed(new))
        assert "is down" not in previewed(old)
        assert codes(survivor.pxectl("-o", "json", "host", "add", "db1", "--mac", new.mac, "--ip", ip)) == ["waits_for_node"]


@pytest.mark.full
def test_the_remedy_frees_reservations_that_wait():
    with cluster() as site:
        survivor, dead, _ = site.lab.nodes
        old, new = site.machine(), site.machine()
        survivor.pxectl("host", "add", "db1", "--mac", old.mac, "--ip", RESERVED)
        assert old.client.udhcpc()["ip"] == RESERVED
        held = wait_for("a fallback pool", lambda: survivor.status()["nodes"][1]["reserve_held"])
        kill(dead, survivor)
        warnings = codes(survivor.pxectl("-o", "json", "host", "set", "db1", "--mac", new.mac))
        assert "waits_for_node" in warnings and "address_leased" not in warnings
        waiting = [ip for number, ip in enumerate(POOL) if "waits_for_node" in codes(
            survivor.pxectl("-o", "json", "host", "add", f"n{number}", "--mac", f"52:54:00:aa:00:{number:02x}", "--ip", ip))]
        assert len(waiting) == held and len(findings(survivor, "waits_for_node")) == 1 + held

        survivor.pxectl("node", "remove", dead.name, "--force", "--yes")
        assert explained(survivor, "db1") == ["address_waits"]
        wait_for("the wait to end", lambda: not findings(survivor, "address_waits"))
        raw = site.stack.enter_context(contextlib.closing(RawClient(new.client)))
        wait_for("the reserved address", lambda: (raw.discover(mac=f"52:54:00:aa:00:{POOL.index(waiting[0]):02x}") or {}).get("ip") == waiting[0])


@pytest.mark.full
def test_a_removal_and_a_demotion_name_the_server_that_they_wait_for():
    with cluster(witness=False) as site:
        first, second, dead = site.lab.nodes
        kill(dead, first)
        assert codes(first.pxectl("-o", "json", "node", "demote", second.name)) == ["waits_for_node"]
        assert len(findings(first, "waits_for_node")) == 1
        first.pxectl("node", "promote", second.name)
        done = first.pxectl("-o", "json", "--timeout", "3s", "node", "remove", second.name, "--yes", check=False)
        assert (done.returncode, codes(done)) == (1, ["waits_for_node"])
        assert [text for text in findings(first, "waits_for_node") if dead.name in text]

        first.pxectl("node", "remove", dead.name, "--force", "--yes")
        wait_for("the removal", lambda: [node["name"] for node in first.own_status()["nodes"]] == [first.name])


@pytest.mark.full
def test_an_isolated_server_says_when_it_drops_leases():
    with cluster() as site:
        alone, *others = site.lab.nodes
        alone.pxectl("cluster", "set", "retain-leases=no")
        alone.pxectl("subnet", "set", "lab", "--lease", "20s")
        reserved, pooled = site.host(), site.machine()
        assert reserved.client.udhcpc()
        ip = pooled.client.udhcpc()["ip"]
        site.lab.wait_equal()
        promised_ms = int(alone.dump_state()[ip, pooled.mac]["promised_ms"])
        assert int(alone.own_status()["first_drop_ms"]) == 0
        for node in others:
            node.kill()

        wait_for("the warning", lambda: findings(alone, "leases_ending"))
        status = alone.own_status()
        assert status["first_drop_ms"] == status["last_drop_ms"] and 0 <= promised_ms - int(status["first_drop_ms"]) < 1000
        raw = site.stack.enter_context(contextlib.closing(RawClient(pooled.client)))
        identity = {"61": "01" + pooled.mac.replace(":", "")}
        assert raw.request(ciaddr=ip, options=identity)["type"] == "ack"
        wait_for("the problem", lambda: "leases_ending" in [problem["code"] for problem in alone.own_status()["problems"]])
        assert site.lab.unanswered(lambda: raw.ask("request", ciaddr=ip, options=identity, wait=3), "dhcp_request")
