"""Finishing the upgrade from 0.5.0 erases no disk unannounced, and stops no installation."""

import contextlib
from urllib.parse import urlsplit

import pytest
from rawclient import RawClient
from test_backup_remedies import GOLDEN, lab, restore  # noqa: F401 (a fixture)

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.parametrize("archive", [GOLDEN / "0.5.0.tar.gz"], ids=["0.5.0"])]
ARMED, USUAL = "52:54:00:cc:02:01", "52:54:00:cc:02:02"


@pytest.fixture
def node(lab):  # noqa: F811
    restore(lab)
    lab.wait_serving()
    first = lab.nodes[0]
    first.pxectl("cluster", "known", "--yes")
    (script := lab.dir / "installer").write_text("#!ipxe\necho installer {{permit_url}} {{phone_home}}\n")
    first.pxectl("profile", "add", "installer", "--script", script, "--ends", "report")
    return first


def get(node, url):
    """A restored node acquires its service addresses some seconds after it has begun to serve."""
    wait_for(f"the address of {url}", lambda: node.lab.holders(urlsplit(url).hostname))
    return node.exec("curl", "-s", "--noproxy", "*", url).stdout


def load(node, mac):
    """Returns the URLs for the permit and the report, or nothing if the machine gets another profile."""
    return get(node, f"http://{node.ip}/boot/{mac}.ipxe?arch=7").partition("echo installer")[2].split()[:2]


def test_running_installations_finish_and_are_not_repeated(node):
    node.pxectl("host", "add", "usual", "--mac", USUAL, "--profile", "installer")
    node.pxectl("host", "add", "repeated", "--mac", ARMED, "--profile", "local")
    node.pxectl("boot", "once", "repeated", "installer")
    (permit, report), (usual_permit, _) = load(node, ARMED), load(node, USUAL)
    wait_for("the boot's record", lambda: node.pxectl("machine", "show", USUAL, check=False).returncode == 0)
    node.pxectl("cluster", "upgrade", "--yes")
    assert get(node, permit) == get(node, usual_permit) == "granted\n"
    node.pxectl("boot", "once", "repeated", "installer")
    get(node, f"{report}?status=ok")
    assert node.json("boot", "show", "repeated")["state"] == "ONCE_DONE"


def test_the_installer_of_a_port_group_holds_the_upgrade(lab, node):  # noqa: F811
    node.pxectl("group", "add", "bench", "--match", "circuit=bench", "--profile", "installer", "--var", "disk=sdb", "--order", 900)
    with contextlib.closing(RawClient(lab.client("server", USUAL))) as raw:
        raw.lease(options={"60": b"PXEClient:Arch:00007:UNDI:003016".hex(), "93": "0007", "82": b"\1\5bench".hex()})
    assert not load(node, USUAL), "0.5.0 gave the profile only to a request that named it"
    status = node.json("status", check=False)
    assert "hosts could be erased: @bench" in status["level_held_by"]
    assert {"upgrade_may_erase", "upgrade_disk"} <= set(status["warning_kinds"])
    node.pxectl("cluster", "upgrade", "--yes")
    assert load(node, USUAL)
