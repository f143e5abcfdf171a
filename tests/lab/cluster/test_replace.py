"""A server is replaced by one that lacks its images or its boot history [P7]."""

import json
import os
from pathlib import Path

import half_alive
import pytest
from conftest import finish, make_lab
from matrix import jobs

from lab import Node, remove, run, wait_for

pytestmark = pytest.mark.full
CONTENT = os.urandom(1_000_000)
HOLD = "table ip held {{ chain out {{ type filter hook output priority 0; ip daddr {ip} tcp dport 80 drop; }}; }}"


@pytest.fixture
def servers(tmp_path):
    """The old node has an image. The new one cannot fetch it until its table `held` is deleted."""
    name = f"pxr{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        old, new = lab.nodes[0], Node(lab, 2)
        (tmp_path / "root.img").write_bytes(CONTENT)
        old.pxectl("image", "push", "golden", tmp_path / "root.img")
        new.setup()
        lab.nodes.append(new)
        new.exec("nft", HOLD.format(ip=old.ip))
        lab.join(new)
        lab.wait_serving()
        yield old, new
        finish(lab)
    finally:
        remove(name)


def test_orderly_commands_wait_for_a_second_copy(servers, tmp_path):
    old, new = servers
    old.lab.wait_healthy()
    health = new.json("health")
    assert (health["healthy"], health["ready"], len(health["warnings"])) == (True, False, 1)
    assert new.pxectl("--timeout", "2s", "health", "--wait", check=False).returncode == 1
    assert new.pxectl("--timeout", "2s", "node", "remove", old.name, "--yes", check=False).returncode == 9
    assert [(row["state"], row["sole_copy"]) for row in new.status()["nodes"]] == [("ok", "image golden"), ("ok", "")]
    drain = new.pxectl("--timeout", "4s", "node", "drain", old.name, check=False)
    assert drain.returncode == 1 and "it has the only copy of image golden" in drain.stderr, drain

    new.exec("nft", "delete table ip held")
    new.pxectl("node", "remove", old.name, "--yes")
    old.kill()
    new.pxectl("health", "--wait")
    new.pxectl("image", "pull", "golden", tmp_path / "pulled")
    assert (tmp_path / "pulled" / "root.img").read_bytes() == CONTENT


def test_a_forced_removal_reports_the_lost_image(servers):
    old, new = servers
    old.lab.wait_healthy()
    assert "may be lost" in new.pxectl("node", "remove", old.name, "--force", "--yes").stderr
    wait_for("the loss to be reported", lambda: "image_lost" in new.status()["warning_kinds"])


def add_node(lab):
    lab.nodes.append(Node(lab, 2))
    lab.nodes[1].setup()
    return lab.nodes[1]


def test_health_does_not_wait_for_a_node_that_cannot_store_the_copy(tmp_path):
    with half_alive.cluster(1) as site:
        (tmp_path / "root.img").write_bytes(CONTENT)
        site.workplace.pxectl("image", "push", "golden", tmp_path / "root.img")
        new = add_node(site.lab)
        new.exec("nft", HOLD.format(ip=site.workplace.ip))
        site.lab.join(new)
        run("chown", "root", new.dir / "data" / "blobs")
        assert new.json("health", "--wait")["warnings"]
        assert new.pxectl("--timeout", "1s", "node", "remove", site.lab.nodes[0].name, "--yes", check=False).returncode == 9


@pytest.mark.parametrize("is_writable", [True, pytest.param(False, marks=pytest.mark.release)])
def test_a_removal_saves_the_history_from_before_the_join(is_writable, tmp_path):
    with half_alive.cluster(1) as site:
        old, machine = site.workplace, site.machine()
        old.pxectl("image", "add-loaders", "ipxe")
        jobs.add_kernel_profile(site, "system")
        old.pxectl("cluster", "set", "profile=system", "syslog=yes")
        jobs.boot_kernel(site, machine, "system")
        machine.client.run("logger", "--udp", "--server", old.ip, "partitioning failed")
        wait_for("the line", lambda: "partitioning failed" in old.pxectl("boot", "log", machine.mac).stdout)
        lines = old.pxectl("boot", "log", machine.mac).stdout.splitlines()
        site.lab.join(new := add_node(site.lab))
        new.pxectl("health", "--wait")
        if not is_writable:
            (tmp_path / "pxectl").touch()
        done = new.pxectl("-q", "-o", "json", "node", "remove", old.name, "--yes", env={**os.environ, "XDG_STATE_HOME": str(tmp_path)})
        old.kill()
        report = json.loads(done.stdout)
        if is_writable:
            saved = Path(report["history_file"]).read_text().splitlines()
            assert machine.mac in saved[1] and set(lines) <= set(saved)
        else:
            assert [warning["kind"] for warning in report["warnings"]] == ["history_unsaved"] and "not saved" in done.stderr
