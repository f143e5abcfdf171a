"""Profiles of 0.4.0, and those that add-os makes during an upgrade, come under the locks when the upgrade is finished."""

import signal
from pathlib import Path

import pytest
from conftest import BUILD
from test_erasing_profiles import KERNEL, KICKSTART, image, machine  # noqa: F401 (fixtures)
from test_upgrade import cluster_of

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.needs("build/0.4.0")]


@pytest.fixture(scope="module")
def lab():
    """One node that 0.4.0 has set up, and that now runs this version."""
    with cluster_of("0.4.0") as lab:
        node = lab.nodes[0]
        lab.numbers = iter(range(1, 200))
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        assert node.kill(signal.SIGTERM) == 0
        node.bin = Path(BUILD)
        node.start()
        lab.wait_equal()
        yield lab


def test_the_guess_and_declarations_begin_with_the_new_level(machine):  # noqa: F811
    node = machine.node
    node.pxectl("profile", "add-os", "agama", "--image", "os", "--answers", machine.file("{}"))
    site = machine.file(f"profiles:\n  - {{name: {machine.profile}, image: os, kernel: vmlinuz, args: '{KICKSTART}'}}\n", "site.yaml")
    node.pxectl("apply", "-f", site)
    early = node.pxectl("profile", "add", "early", *KERNEL, "--erases", "no", check=False)
    assert early.returncode == 9 and "erases" in early.stderr
    machine.set("--profile", machine.profile)
    assert machine.boots() and machine.arm().returncode == 0

    node.pxectl("cluster", "upgrade", "--yes")
    assert "disarmed" in node.json("boot", "show", machine.name)["text"] and not machine.boots()
    assert node.pxectl("boot", "once", machine.name, "agama", check=False).returncode == 7
    assert node.pxectl("diff", "-f", site, check=False).returncode == 0
    machine.set("--locked", "no")
    assert machine.boots()


@pytest.mark.needs("build/0.6.0")
def test_a_permit_that_an_earlier_level_has_guessed_makes_no_cancel_safe(tmp_path):
    with cluster_of("0.6.0", prefix="pxw") as old:
        node, client = old.nodes[0], old.client("n01", "52:54:00:00:06:01")
        (tmp_path / "vmlinuz").write_text("kernel")
        (tmp_path / "answers").write_text("{{permit_url}} {{phone_home}}")
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("image", "push", "os", tmp_path)
        node.pxectl("profile", "add", "own", "--image", "os", "--kernel", "vmlinuz", "--ends", "report",
                    "--args", "url={{base_url}}/t/{{mac}}/answers", "--template", f"answers={tmp_path / 'answers'}")
        node.pxectl("host", "add", "n01", "--mac", client.mac, "--ip", "10.77.0.201", "--profile", "local")
        node.pxectl("boot", "once", "n01", "own")
        assert client.udhcpc()
        wait_for("the script", lambda: "vmlinuz" in client.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/boot/{client.mac}.ipxe").stdout)
        assert node.json("boot", "show", "n01")["tries"] == 1
        assert node.kill(signal.SIGTERM) == 0
        node.bin = Path(BUILD)
        node.start()
        old.wait_equal()
        node.pxectl("cluster", "upgrade", "--yes")
        assert node.json("boot", "cancel", "n01")["cancelled"] == "CANCELLED_MAY_ERASE"
