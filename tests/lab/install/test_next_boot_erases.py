"""The lock, boot explain, status and the warnings of a change agree on whether a machine's next boot erases (P10)."""

import re
import shutil

import pytest
from consent import needs_consent
from consent import typed
from test_boot_trees import UBOOT, by_mac, http, start, tftp

from lab import wait_for

pytestmark = pytest.mark.full

KICKSTART = "inst.ks=http://10.77.0.1/ks.cfg"
ENTRIES = f"label disk\n  localboot 0\nlabel os\n  kernel vmlinuz\n  append {KICKSTART}\n"
INSTALLS, OFFERS = f"default os\n{ENTRIES}", f"default disk\n{ENTRIES}"
DEFAULT = "pxelinux.cfg/default"


def codes(node, *words):
    return [warning["code"] for warning in node.json("--yes", *words).get("warnings", [])]


def listed(node, code="erasing_profile"):
    return " ".join(line["text"] for line in node.json("status")["diagnostics"] if line["code"] == code)


def push(node, image, configs):
    """Returns whether the push has warned of an erasure."""
    top = node.lab.dir / image
    shutil.rmtree(top, ignore_errors=True)
    for name, text in {"pxelinux.0": "loader", "vmlinuz": "kernel", "phone.cfg": "phone", **configs}.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    return "ERASES A DISK" in node.pxectl("--yes", "image", "push", image, top).stderr


def explained(node, host):
    [line] = [line for line in node.pxectl("boot", "explain", host, check=False).stdout.splitlines() if line.startswith("erases ")]
    return line.split()[1].rstrip(",")


@pytest.fixture(scope="module")
def profiles(lab):
    node = lab.nodes[0]
    push(node, "site", {DEFAULT: OFFERS})
    node.pxectl("profile", "add", "site", "--image", "site", "--loader", "any=pxelinux.0")
    node.pxectl("profile", "add", "manual", "--image", "site", "--kernel", "vmlinuz", "--args", "{{vars.how}}", "--var", "how=quiet")
    node.pxectl("profile", "add", "install", "--image", "site", "--kernel", "vmlinuz", "--ends", "report", "--every-boot", "yes")


@pytest.fixture
def node(lab, profiles, client):
    node = lab.nodes[0]
    node.pxectl("group", "add", client.name)
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--group", client.name)
    yield node
    node.pxectl("host", "set", client.name, "--locked", "no", check=False)
    node.pxectl("host", "remove", client.name, "--force", check=False)


@pytest.mark.promise("P10")
@pytest.mark.parametrize("profile, by_class", [("menu", True), ("wait", True), ("wait", False)])
def test_a_group_with_a_built_in_profile_overrides_an_installer(node, client, profile, by_class):
    def follow(text):
        return http(client, node, re.search(r"boot/\S+", text)[0])

    guard, match = f"{client.name}-guard", ("--match", "user-class=iPXE") if by_class else ()
    node.pxectl("group", "set", client.name, "--profile", "install", "--order", 800)
    node.pxectl("group", "add", guard, "--match", f"mac={client.mac}", *match, "--profile", profile, "--order", 900)
    node.lab.wait_equal()
    script = follow(start(client, "ipxe-x64"))
    if profile == "menu":
        assert "Select what to boot" in script
        (answers := client.dir / "answers").write_text("rescue")
        node.pxectl("profile", "add", "rescue", "--image", "site", "--kernel", "vmlinuz", "--template", f"answers={answers}")
        wait_for("the item", lambda: "vmlinuz" in follow(f"boot/{client.mac}.ipxe?profile=rescue"))
        wait_for("its answers", lambda: http(client, node, f"t/{client.mac}/answers") == "rescue")
    else:
        assert "waiting for approval" in script and "waiting for approval" in follow(script)
        node.pxectl(*(("host", "set", client.name) if by_class else ("group", "set", guard)), "--profile", "manual")
        wait_for("the approval", lambda: "vmlinuz" in follow(script))
    node.pxectl("group", "set", client.name, "--profile", "local")
    node.pxectl("group", "remove", guard)


def test_the_configuration_of_the_machine_decides_in_a_tree(node, client):
    assert codes(node, "host", "set", client.name, "--profile", "site") == []
    assert not push(node, "site", {DEFAULT: INSTALLS, by_mac(client): OFFERS})
    assert push(node, "site", {DEFAULT: OFFERS, by_mac(client): INSTALLS}) and client.name in listed(node)
    assert not push(node, "site", {DEFAULT: OFFERS, by_mac(client): INSTALLS, "other": "file"})
    assert codes(node, "host", "set", client.name, "--locked", "yes") == []
    assert start(client) == "" and KICKSTART not in tftp(client, node, by_mac(client))
    assert node.pxectl("boot", "once", client.name, "site", check=False).returncode == 7
    push(node, "site", {DEFAULT: OFFERS})
    node.pxectl("image", "tag", "site@prev")
    needs_consent(node, "lock_uncovered", "image", "tag", "site@prev")
    assert start(client) != "" and tftp(client, node, DEFAULT) == OFFERS and client.name in listed(node, "lock_uncovered")
    node.pxectl("host", "set", client.name, "--locked", "no")
    assert "ERASES A DISK" in node.pxectl("--yes", "image", "tag", "site@prev").stderr


def test_an_installer_that_no_loader_starts_does_not_stop_a_locked_host(node, client):
    entry, own = f"menuentry os {{\n  linux /vmlinuz {KICKSTART}\n}}\n", f"grub/system/{client.mac}"
    node.pxectl("host", "set", client.name, "--profile", "site")
    node.pxectl("host", "set", client.name, "--locked", "yes")
    for default in ("os", "local"):
        push(node, "site", {DEFAULT: OFFERS, "rocky/EFI/BOOT/grub.cfg": entry, own: f"set default='{default}'\n{entry}"})
        node.lab.wait_equal()
        assert bool(start(client)) == (default == "local")


@pytest.mark.promise("P10")
def test_a_lock_covers_the_tftp_root(node, client):
    assert push(node, "tftp", {DEFAULT: INSTALLS}) and "subnet lab" in listed(node)
    start(client, UBOOT)
    assert tftp(client, node, DEFAULT) == INSTALLS and explained(node, client.name) == "yes"
    node.pxectl("host", "set", client.name, "--locked", "yes")
    for name in (DEFAULT, f"tftp/{DEFAULT}"):
        assert KICKSTART not in (tftp(client, node, name) or "")
    assert "erasing_profile" in codes(node, "host", "set", client.name, "--locked", "no")
    assert not push(node, "tftp", {DEFAULT: OFFERS}) and listed(node) == ""


@pytest.mark.parametrize("options", [(), ("--detach",)], ids=["at once", "rollout"])
def test_boot_once_asks_neither_a_terminal_nor_a_script(node, client, options):
    hosts = [client.name, f"{client.name}-b"]
    node.pxectl("host", "add", hosts[1], "--mac", f"56{client.mac[2:]}", "--profile", "local")
    words = ("boot", "once", *hosts, "install", *options)
    for run in (lambda: typed(node, b"n\n", *words), lambda: node.pxectl(*words, check=False, input="")):
        done = run()
        assert done.returncode == 0 and "Continue?" not in done.stderr, done
        wait_for("both armings", lambda: node.pxectl("-o", "name", "host", "list", *hosts, "phase=armed").stdout.split() == hosts)
        node.pxectl("boot", "cancel", *hosts)


@pytest.mark.promise("P10")
def test_a_restore_withholds_usual_installers_until_they_are_confirmed(lab, node, client):
    """It is the last test, because it leaves only one node."""
    def installs():
        return "vmlinuz" in http(client, node, f"boot/{client.mac}.ipxe?arch=0")

    push(node, "tftp", {DEFAULT: INSTALLS})
    node.pxectl("profile", "set", "manual", "--every-boot", "yes")
    node.pxectl("host", "set", client.name, "--profile", "manual", "--more-args", KICKSTART)
    start(client, "os")
    (lab.dir / "site.yaml").write_text(node.pxectl("export").stdout)
    node.pxectl("backup", "create", "--images", lab.dir / "backups")
    for each in lab.nodes:
        each.kill()
    node.wipe()
    done = node.pxectl("backup", "restore", lab.dir / "backups", "--interface", "eth0", "--data", node.dir / "data",
                       "--socket", node.dir / "run/api.sock", "--no-start")
    assert f"host {client.name}" in done.stderr and "TFTP root" in done.stderr
    node.start()
    lab.wait_serving()
    node.pxectl("apply", "-f", lab.dir / "site.yaml")
    assert not installs() and listed(node, "installers_held")
    node.pxectl("cluster", "set", "hold-installers=no")
    assert installs()
    node.pxectl("cluster", "set", "hold-installers=yes")
    node.pxectl("--yes", "host", "set", client.name, "--profile", "none")
    assert KICKSTART not in (tftp(client, node, DEFAULT) or "") and tftp(client, node, "phone.cfg") == "phone"
    node.pxectl("boot", "once", client.name, "install")
    assert installs()
