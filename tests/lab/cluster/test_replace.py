"""A server is replaced by one that has not copied the images yet [P7]."""

import os

import pytest
from conftest import ROOT, finish, make_lab

from lab import Node, remove, wait_for

pytestmark = pytest.mark.full
CONTENT = os.urandom(1_000_000)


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
        new.exec("nft", f"table ip held {{ chain out {{ type filter hook output priority 0; ip daddr {old.ip} tcp dport 80 drop; }}; }}")
        lab.join(new)
        lab.wait_serving()
        yield old, new
        finish(lab)
    finally:
        remove(name)


def test_orderly_commands_wait_for_a_second_copy(servers, tmp_path):
    old, new = servers
    assert not new.json("--timeout", "2s", "health", "--wait", check=False)["ready"]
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


@pytest.mark.needs("build/0.5.0")
def test_the_node_refuses_an_earlier_pxectl_unless_it_is_forced(servers):
    old, new = servers
    earlier = ROOT / "build" / "0.5.0" / "ctl" / "pxectl"
    assert new.exec(earlier, "--dir", new.conf, "node", "remove", old.name, "--yes", check=False).returncode == 9
    assert "may be lost" in new.pxectl("node", "remove", old.name, "--force", "--yes").stderr
    wait_for("the loss to be reported", lambda: "image_lost" in new.status()["warning_kinds"])
