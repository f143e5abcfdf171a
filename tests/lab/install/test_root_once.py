"""A one-time boot of a root that the cluster serves. One node gives the script, and another serves the root."""

import os

import pytest
from modes import both_modes, ignore_proxy_offers
from test_install_states import IPXE

from lab import wait_for

pytestmark = both_modes

ROOT = "live/filesystem.squashfs"
BY_NFS = "nfsroot={{server}}:/{{image}}"


@pytest.fixture
def image(bootable):
    """The root is larger than the buffers of a connection."""
    files = bootable.dir / "os"
    if files.exists():
        return bootable
    (files / "live").mkdir(parents=True)
    for name, size in {"vmlinuz": 1000, "initrd.img": 1000, "small.img": 1000, ROOT: 32 << 20}.items():
        (files / name).write_bytes(os.urandom(size))
    bootable.nodes[0].pxectl("image", "push", "os", files)
    return bootable


class Boot:
    """A machine whose initrd has requested an address."""

    def __init__(self, lab, client, args, *options):
        self.client, self.name, self.node, self.server = client, client.name, lab.nodes[0], lab.nodes[1]
        self.node.pxectl("profile", "add", self.name, "--image", "os", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", args, *options)
        self.node.pxectl("host", "add", self.name, "--mac", client.mac, "--ip", "auto", "--profile", "local")
        self.node.pxectl("boot", "once", self.name, self.name)
        if lab.other_server is not None:
            ignore_proxy_offers(client)
        assert client.udhcpc(*IPXE)
        for path in (f"boot/{client.mac}.ipxe?boot=1a", "os/vmlinuz", "os/initrd.img"):
            client.run("curl", "-fs", "-o", "/dev/null", "--noproxy", "*", f"http://{self.node.ip}/{path}")
        assert client.udhcpc()

    def shell(self, command):
        self.client.run("env", "no_proxy=*", f"SERVER={self.server.ip}", "sh", "-c", command)

    def history(self):
        return self.server.json("boot", "history", self.name)["boots"][0]

    def assert_open_after(self, step):
        """The change is committed after all that the serving node has proposed for the step."""
        wait_for(step, lambda: step in self.server.pxectl("-o", "json", "boot", "log", self.name).stdout)
        wait_for("the address", lambda: "yet to read its root" in self.server.json("boot", "show", self.name)["progress"])
        self.server.pxectl("cluster", "set", f"var.barrier={os.urandom(4).hex()}")
        assert self.server.json("boot", "show", self.name)["state"] == "ONCE_CLAIMED"
        assert self.history()["state"] != "BOOT_UP"

    def assert_done(self):
        assert "has read its root" in self.node.pxectl("boot", "show", self.name, "--wait").stdout
        wait_for("the history", lambda: self.history()["state"] == "BOOT_UP")


def test_only_a_download_that_reaches_the_end_of_the_root_counts(image, client):
    boot = Boot(image, client, "fetch={{image_url}}/" + ROOT)
    boot.assert_open_after("EVENT_SYSTEM_UP")
    boot.shell(f"curl -fsI http://$SERVER/os/{ROOT} && curl -fs -o /dev/null http://$SERVER/os/small.img")
    boot.assert_open_after("small.img")
    boot.shell(f"curl -fs -o /dev/null -r 0-12344 http://$SERVER/os/{ROOT}")
    boot.assert_open_after("12345")
    boot.shell(f"curl -fs http://$SERVER/os/{ROOT} | head -c 1 >/dev/null")
    boot.assert_open_after("EVENT_HTTP_FAILED")
    boot.shell(f"curl -fs -o /dev/null -r 12345- http://$SERVER/os/{ROOT}")
    boot.assert_done()


@pytest.mark.parametrize("scheme", ["http", "tftp"])
def test_a_root_of_any_name_counts_by_any_transport(image, client, scheme):
    boot = Boot(image, client, "root=live:{{image_url}}/small.img")
    boot.assert_open_after("EVENT_SYSTEM_UP")
    boot.shell(f"curl -fs -o /dev/null {scheme}://$SERVER/os/small.img")
    boot.assert_done()


def test_a_mounted_root_counts_at_its_first_read(image, client):
    boot = Boot(image, client, BY_NFS)
    boot.assert_open_after("EVENT_SYSTEM_UP")
    boot.shell(f"nfs-cat nfs://$SERVER/os/{ROOT} | head -c 1 >/dev/null")
    boot.assert_done()


def test_a_root_that_is_copied_by_nfs_counts_at_its_end(image, client):
    boot = Boot(image, client, BY_NFS + " toram")
    boot.shell(f"nfs-cat nfs://$SERVER/os/{ROOT} | head -c 1 >/dev/null; nfs-cat nfs://$SERVER/os/small.img >/dev/null")
    boot.assert_open_after("EVENT_NFS_READ")
    boot.shell(f"nfs-cat nfs://$SERVER/os/{ROOT} >/dev/null")
    boot.assert_done()


def test_a_root_on_another_server_is_not_awaited(image, client):
    boot = Boot(image, client, "fetch={{#vars.mirror}}{{vars.mirror}}{{/vars.mirror}}{{^vars.mirror}}{{image_url}}{{/vars.mirror}}/" + ROOT,
                "--var", "mirror=http://mirror.example.org")
    assert "requested an address" in boot.node.pxectl("boot", "show", boot.name, "--wait").stdout
