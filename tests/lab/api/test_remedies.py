"""Messages keep their whole text, and carry their remedies beside it for the web page."""

import json
import subprocess

import pytest
from conftest import ROOT
from controllers import Redfish
from disk_images import make_image, push_placeholder_agent

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

MAC = "52:54:00:7b:03:01"


def warnings(reply):
    """Maps each kind to its text and its remedy."""
    assert len(reply["warnings"]) == len(reply["warning_kinds"]) == len(reply["warning_remedies"]), reply
    assert all(text.endswith(remedy) and text.isprintable() for text, remedy in zip(reply["warnings"], reply["warning_remedies"])), reply
    assert [(one["text"], one["remedy"]) for one in reply["diagnostics"]] == list(zip(reply["warnings"], reply["warning_remedies"]))
    return dict(zip(reply["warning_kinds"], zip(reply["warnings"], reply["warning_remedies"])))


def on_page(function, value):
    """Returns what a function of the page's messages.js makes of a value."""
    script = f"import(process.argv[1]).then((page) => console.log(page.{function}(JSON.parse(process.argv[2]))))"
    module = ROOT / "node" / "manage" / "web" / "base" / "messages.js"
    return subprocess.run(["node", "-e", script, module, json.dumps(value)], capture_output=True, text=True, check=True).stdout.strip()


def test_an_installation_without_a_loader_or_a_key_is_warned_of(healthy):
    node = healthy.nodes[0]
    push_placeholder_agent(node, healthy.dir / "agent")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(healthy.dir / "cloud.raw"))
    node.pxectl("host", "add", "n1", "--mac", MAC, "--profile", "local")

    check = node.json("boot", "once", "n1", "cloud", "--dry-run")["check"]
    assert check["problems"] == 0
    assert warnings(check)["loader_missing"][1] == "pxectl image add-loaders ipxe"
    assert warnings(check)["ssh_key_missing"][1].startswith("Run pxectl host set n1")
    assert check["hosts"][0]["disk_note"] == "the host has not been inspected: " + check["hosts"][0]["disk_remedy"]

    armed = node.pxectl("--yes", "-o", "json", "boot", "once", "n1", "cloud")
    warning, = (one for one in json.loads(armed.stdout)["warnings"] if one.get("node_kind") == "ssh_key_missing")
    assert warning["kind"] == "other"
    assert warning["code"] == "ssh_key_missing" and check["hosts"][0]["disk_code"] == "disk_not_inspected"
    assert warning["text"] == f"{warning['fact']}. {warning['remedy']}" and f"warning: {warning['text']}\n" in armed.stderr
    assert warnings(node.json("status"))["boot"][1] == "pxectl image add-loaders ipxe"

    node.pxectl("boot", "cancel", "n1")
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    assert "loader_missing" not in warnings(node.json("boot", "once", "n1", "cloud", "--dry-run")["check"])
    node.pxectl("profile", "add", "choice", "--menu-item", "Install=cloud", "--menu-item", "Disk=local", "--menu-timeout", "5s")
    node.pxectl("--yes", "host", "set", "n1", "--profile", "choice")
    assert "pxectl boot once" in warnings(node.json("status"))["erasing_profile"][1]


@pytest.mark.parametrize("profile, host, fact", [
    (["--args", "{{vars.unset}}"], [], "{{vars.unset}} is not defined"),
    (["--args", "{{vars.size}}", "--accepts", "size=[0-9] a digit"], ["--var", "size=x"], "Expected: a digit"),
    (["--args", "nfsroot={{root_server}}:/os"], [], "NFS, which is off"),
    (["--chain", "wimboot"], [], "needs wimboot"),
], ids=["unset", "refused", "nfs", "wimboot"])
def test_the_check_of_a_rollout_marks_the_command_for_each_cause(healthy, files, request, profile, host, fact):
    node, name = healthy.nodes[0], request.node.callspec.id
    node.pxectl("image", "push", "os", files)
    node.pxectl("cluster", "set", "nfs=no")
    node.pxectl("profile", "add", f"for-{name}", "--image", "os", "--kernel", "vmlinuz", "--ends", "report", "--every-boot", "yes", *profile)
    node.pxectl("host", "add", name, "--mac", f"52:54:00:7b:04:{sum(name.encode()) % 256:02x}", "--profile", "local", *host)
    check, = json.loads(node.pxectl("-o", "json", "boot", "once", name, f"for-{name}", "--dry-run", check=False).stdout)["check"]["hosts"]
    assert check["text"].isprintable() and "pxectl" in check["remedy"]
    assert on_page("withoutRemedy", check).endswith(fact)
    node.pxectl("--yes", "host", "set", name, "--profile", f"for-{name}")
    explained = node.pxectl("-o", "json", "boot", "explain", name, check=False).stdout
    assert fact in explained and "\\u001f" not in explained.lower()


def test_a_missing_image_is_reported_whole_to_every_boot_loader(healthy, client):
    node = healthy.nodes[0]
    node.pxectl("profile", "add", "lost", "--image", "absent", "--kernel", "vmlinuz")
    node.pxectl("host", "add", "n2", "--mac", client.mac, "--profile", "lost")
    assert client.udhcpc()
    dashed = client.mac.replace(":", "-")
    for path in (f"grub/grub.cfg-01-{dashed}", f"pxelinux.cfg/01-{dashed}", f"boot/{client.mac}.ipxe"):
        assert "image absent does not exist: pxectl image push" in client.run("curl", "-sf", f"http://{node.ip}/{path}").stdout


def test_a_rejected_bmc_login_names_its_field(healthy, files):
    node, bmc = healthy.nodes[0], Redfish(healthy, "rf", 20)
    try:
        node.pxectl("host", "add", "n3", "--mac", "52:54:00:7b:03:03", "--bmc", bmc.url)
        node.pxectl("host", "power", "login", "n3", "--user", "admin", "--password-file", "-", input="s3cret\n")
        bmc.moods(password="another")
        error, = json.loads(node.pxectl("-o", "json", "host", "power", "on", "n3", check=False).stdout)["errors"]
        node.pxectl("image", "push", "os", files)
        node.pxectl("profile", "add", "install", "--image", "os", "--kernel", "vmlinuz", "--ends", "report")
        node.pxectl("boot", "once", "n3", "install", "--batch", "1", "--power-cycle", "--yes", check=False)
        number = node.json("rollout", "list")["rollouts"][-1]["number"]

        def shown():
            return json.loads(node.pxectl("-o", "json", "rollout", "show", number, check=False).stdout)["hosts"][0]

        wait_for("the power command to fail", lambda: shown()["power"] == "ROLLOUT_POWER_FAILED")
    finally:
        bmc.stop()
    assert error["field"] == "bmc" and "pxectl host power login n3" in error["remedy"]
    assert error["text"].endswith(f"; {error['remedy']}") and "pxectl" not in error["fact"]
    stored = shown()["power_result"]
    assert stored["code"] == error["code"] == "bmc_login_rejected" and stored["fact"] == error["fact"]
    assert shown()["power_text"].endswith(error["remedy"])
    assert on_page("powerText", stored) == on_page("refusalText", error) and "pxectl" not in on_page("powerText", stored)
