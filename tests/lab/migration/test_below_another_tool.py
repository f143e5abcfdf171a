"""The cluster serves a TFTP directory that Debian's fai-chboot keeps writing, as deploy/docs/below-another-tool.md describes."""

import re
import shutil

import pytest
import site_trees
from conftest import GUEST, ROOT
from moved_site import SERVICE
from packaged import package
from serving import shows
from test_whole_boots import MAC, boot, check_recording, lab, site  # noqa: F401

from lab import run, wait_for

pytestmark = pytest.mark.full
IP, CONFIGURATION = "10.77.0.30", "pxelinux.cfg/0A4D001E"


@pytest.fixture
def migrated(site):  # noqa: F811
    site.configure(f"{site_trees.pxelinux(site.root)}\ndhcp-host={MAC},pc,{IP}")
    site.migrate()
    return site


@pytest.mark.vm
def test_pxelinux_follows_fai_chboot_while_a_node_dies(migrated, tmp_path):
    root, machine = migrated.root, migrated.lab.machine("pc", MAC, "bios")
    push = re.findall(r"ExecStart=/usr/bin/pxectl (.*)", (ROOT / "deploy/examples/pxecluster-push.service").read_text())[0]
    (tmp_path / "nfsroot.conf").write_text(f"TFTPROOT={root}\nNFSROOT={tmp_path}\n")
    for name in ("vmlinuz", "initrd.img"):
        shutil.copy(f"{GUEST}/{name}", root / f"{name}-fai")

    def chboot(*words):
        node = migrated.lab.living()[0]
        run("ip", "netns", "exec", node.ns, package("bookworm", "fai-server") / "usr/sbin/fai-chboot", "-C", tmp_path, *words, IP)
        node.pxectl(*push.replace("/srv/tftp", str(root)).split())
    chboot("-I", "-k", site_trees.ARGS)
    assert "FAI_ACTION=install" in (root / CONFIGURATION).read_text()
    check_recording(migrated, boot(migrated, machine, loses_node=True), "vmlinuz-fai", f"pxelinux.cfg/01-{MAC.replace(':', '-')}")
    chboot("-d")
    check_recording(migrated, boot(migrated, machine, lambda each: shows(each, site_trees.MENU_TITLE)), "pxelinux.cfg/default", CONFIGURATION)


def test_a_refused_upload_is_in_the_log_of_its_machine(migrated):
    client, node = migrated.lab.client("switch", MAC), migrated.lab.nodes[0]
    client.run("ip", "addr", "replace", f"{client.udhcpc()['ip']}/24", "dev", "eth0")
    assert client.run("curl", "-s", "-T", migrated.conf, f"tftp://{SERVICE}/saved", check=False).returncode == 69  # access violation
    wait_for("the refusal", lambda: "saved: upload refused" in node.pxectl("boot", "log", "pc", check=False).stdout)


def test_without_a_quorum_a_push_fails_and_the_last_files_are_served(migrated):
    client, (node, *others) = migrated.lab.client("pc", MAC), migrated.lab.nodes
    client.run("ip", "addr", "replace", f"{IP}/24", "dev", "eth0")

    def served():
        return client.run("curl", "-s", "-m", "5", f"tftp://{node.ip}/{CONFIGURATION}", check=False).stdout

    def push(text, *options):
        (migrated.root / CONFIGURATION).write_text(text)
        return node.pxectl("image", "push", "tftp", migrated.root, *options, check=False).returncode
    assert push("default install") == 0
    for other in others:
        other.kill()
    assert push("default local", "--timeout", "5s") != 0
    assert served() == "default install"
    for other in others:
        other.start()
    migrated.lab.wait_serving()
    assert push("default local") == 0 and served() == "default local"


def test_an_isolated_node_does_not_confirm_files_that_the_others_have_replaced(migrated):
    client, (node, *others) = migrated.lab.client("pc", MAC), migrated.lab.nodes
    client.run("ip", "addr", "replace", f"{IP}/24", "dev", "eth0")

    def push(through, text, *options):
        (migrated.root / CONFIGURATION).write_text(text)
        return through.pxectl("image", "push", "tftp", migrated.root, *options, check=False)
    assert push(node, "default local").returncode == 0
    migrated.lab.partition([node], others)
    assert push(others[0], "default install").returncode == 0
    stale = push(node, "default local", "--timeout", "5s")
    assert client.run("curl", "-s", "-m", "5", f"tftp://{others[0].ip}/{CONFIGURATION}").stdout == "default install"
    migrated.lab.heal()
    migrated.lab.wait_serving()
    assert stale.returncode == 4, stale.stdout
