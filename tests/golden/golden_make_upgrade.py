"""Records the log of an old cluster: the previous release's golden nodes are upgraded, used at the new feature level, and recovered.

The file holds the first node's database just after the upgrade and at the end, for golden_replay. It has the commands that a new
cluster never applies.
"""

import shutil
import signal
from pathlib import Path

from golden_check import unpack
from golden_shown import BUILD, lab_name
from golden_site import PERMIT, Site
from lab import Lab, Node, run, wait_for

DATABASE = "pxe1/data/state.mdb/data.mdb"


def raise_level(lab: Lab) -> None:
    one = lab.nodes[0]
    for node in lab.nodes:
        node.start(wait=False)
    lab.wait_serving()
    one.pxectl("node", "remove", "pxe3", "--force", "--yes")
    level = one.json("status")["level"]
    wait_for("the upgrade to be accepted", lambda: one.pxectl("cluster", "upgrade", "--yes", check=False).returncode == 0)
    wait_for("the new feature level", lambda: all(node.json("--node", node.name, "status", check=False)["level"] > level for node in lab.nodes))


def copy_first(lab: Lab) -> None:
    """An earlier copy would not do, because the next release applies no command at the earlier feature level."""
    lab.wait_equal()
    lab.nodes[0].kill(signal.SIGTERM)
    shutil.copy(lab.dir / DATABASE, lab.dir / "first.mdb")
    lab.nodes[0].start()
    lab.wait_serving()


def change_old_records(site: Site) -> None:
    node = site.node
    site.report("installing", PERMIT)
    site.script("armed")
    site.report("armed", PERMIT)
    node.pxectl("boot", "cancel", "armed", check=False)
    node.pxectl("host", "rename", "installing", "still-installing")
    node.pxectl("secret", "remove", "token", "--for", "secrets-given")
    node.pxectl("cluster", "rotate-key", "--end-old")


def change_members(lab: Lab, third: Node) -> None:
    """A node joins and gets the data key. While it is down, an image is published without it."""
    one, files = lab.nodes[0], lab.dir / "late"
    lab.join(third)
    one.pxectl("node", "drain", third.name)
    third.kill(signal.SIGTERM)
    files.mkdir()
    (files / "vmlinuz").write_text("pushed while a node is down\n")
    one.pxectl("image", "push", "late", files, timeout=120)


def recover(lab: Lab) -> None:
    one = lab.nodes[0]
    lab.wait_equal()
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
    one.pxectl("cluster", "recover", "--yes", timeout=120)
    one.start()
    lab.wait_serving()
    one.pxectl("cluster", "known", "--yes")
    serials = lab.dir / "serials.yaml"
    serials.write_text('hosts: [{name: cancelled, mac: "52:54:00:ab:00:07", once: {profile: install, serial: 1}}]\n')
    one.pxectl("apply", "-f", serials)
    one.pxectl("key", "confirm", "robot")
    one.kill(signal.SIGTERM)


def make_upgrade(previous: Path, file: Path) -> None:
    with Lab(lab_name(), nodes=3, build=BUILD, in_memory=True) as lab:
        third = lab.nodes.pop()
        unpack(lab, previous)
        site = Site(lab)
        raise_level(lab)
        copy_first(lab)
        change_old_records(site)
        change_members(lab, third)
        recover(lab)
        run("tar", "--sparse", "-C", lab.dir, "-cJf", file.resolve(), "first.mdb", DATABASE)
    print(f"{file}: {file.stat().st_size} bytes")
