"""Boots that do not start are reported: a program that Secure Boot may have refused, and a file name that does not fit the reply."""

import re

import pytest
from rawclient import RawClient

from lab import wait_for

pytestmark = pytest.mark.full

UEFI = ("-V", "PXEClient:Arch:00007:UNDI:003016", "-x", "93:0007")
LONG = "d" * 100 + "/" + "f" * 140


@pytest.fixture(scope="module")
def node(lab, tmp_path_factory):
    node, files = lab.nodes[0], tmp_path_factory.mktemp("image")
    for name in ("own.efi", "own.cfg"):
        (files / name).write_text(name)
    (files / "script").write_text("#!ipxe\nkernel {{image_url}}/own.efi\nboot\n")
    node.pxectl("image", "push", "own", files)
    node.pxectl("profile", "add", "loader", "--image", "own", "--loader", "uefi-x64=own.efi")
    node.pxectl("profile", "add", "script", "--image", "own", "--script", files / "script")
    return node


def fetch(client, node, path):
    return client.run("curl", "-sSf", "--noproxy", "*", f"http://{node.ip}/{path}").stdout


def once(node, client):
    return node.json("boot", "show", client.name)


def arm(node, client, profile):
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local")
    node.pxectl("boot", "once", client.name, profile)
    assert client.udhcpc(*UEFI)
    for each in node.lab.nodes:
        wait_for("the machine's record", lambda n=each: any(row["mac"] == client.mac for row in n.json("machine", "list")["machines"]))


def ending(node, client):
    return wait_for("the end of the boot", lambda: (shown := once(node, client))["state"] != "ONCE_CLAIMED" and shown)


@pytest.mark.parametrize("profile", ["script", "loader"])
def test_ipxe_reports_a_program_that_has_not_started(node, client, profile):
    arm(node, client, profile)
    script = fetch(client, node, f"boot/{client.mac}.ipxe?arch=7&boot=1a")
    assert re.search(r"(?m)^(boot|imgexec .*) \|\| goto refused$", script), script
    if profile == "script":
        assert "own.efi\nboot\n" in fetch(client, node, re.search(r"--name script .*?\$\{base\}/(\S+)", script)[1])
    fetch(client, node, re.search(r":refused\nimgfetch .*?/(phone-home\S+)", script)[1])
    shown = once(node, client)
    assert shown["state"] == "ONCE_FAILED" and shown["tries"] == 1 and "Secure Boot" in shown["text"], shown


def usual_report(node, client, path="boot/{}.ipxe?arch=7"):
    """Loads the files of a usual boot, and returns the path at which its script reports a refused kernel."""
    node.pxectl("profile", "add", client.name, "--image", "own", "--kernel", "own.efi", "--initrd", "own.cfg")
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", client.name)
    assert client.udhcpc(*UEFI)
    script = fetch(client, node, path.format(client.mac.replace(":", "-")))
    for name in ("own.efi", "own.cfg"):
        fetch(client, node, f"own/{name}")
    return re.search(r"@failed/[^' ]+", script)[0]


@pytest.mark.parametrize("scheme, path", [("http", "boot/{}.ipxe?arch=7"), ("tftp", "grub/grub.cfg-01-{}")])
def test_a_refused_kernel_fails_a_usual_boot_although_the_disks_system_starts(node, client, scheme, path):
    client.run("curl", "-sSf", "--noproxy", "*", f"{scheme}://{node.ip}/{usual_report(node, client, path)}")
    assert client.udhcpc()
    for each in node.lab.nodes:
        boot, = wait_for("the result", lambda n=each: [
            found for found in n.json("--node", n.name, "boot", "history", client.mac)["boots"] if found["state"] != "BOOT_RUNNING"])
        assert boot["state"] == "BOOT_FAILED" and "the kernel did not start" in boot["why"], boot


def test_the_report_of_a_usual_boot_does_not_affect_a_one_time_boot(node, client):
    report = usual_report(node, client)
    node.pxectl("boot", "once", client.name, client.name)
    fetch(client, node, report)
    assert client.udhcpc(*UEFI) and once(node, client)["state"] == "ONCE_ARMED"
    assert "@failed" not in fetch(client, node, f"boot/{client.mac}.ipxe?arch=7&boot=1a")
    for path in ("own/own.efi", "own/own.cfg", report):
        fetch(client, node, path)
    assert client.udhcpc() and ending(node, client)["state"] == "ONCE_DONE"
    wait_for("the boot to be up", lambda: node.json("boot", "history", client.mac)["boots"][0]["state"] == "BOOT_UP")


@pytest.mark.parametrize("sign", ["file", "report", "none"])
def test_a_loader_that_the_firmware_has_fetched_needs_a_sign_of_life(node, client, sign):
    arm(node, client, "loader")
    fetch(client, node, "own/own.efi")
    if sign == "file":
        fetch(client, node, "own/own.cfg")
        wait_for("the sign", lambda: once(node, client)["progress"])
        node.lab.wait_equal()
    assert client.udhcpc()
    if sign == "report":
        fetch(client, node, f"phone-home/{client.mac}?status=ok")
    shown = ending(node, client)
    assert (shown["state"], "unknown" in shown["text"]) == (("ONCE_FAILED", True) if sign == "none" else ("ONCE_DONE", False)), shown


@pytest.mark.parametrize("path", ["boot/{}.ipxe?arch=7&boot=1a", "grub/grub.cfg-01-{}"])
def test_a_profile_that_breaks_after_arming_fails_the_boot(node, client, path):
    node.pxectl("profile", "add", client.name, "--image", "own", "--kernel", "own.efi")
    arm(node, client, client.name)
    node.pxectl("--yes", "profile", "set", client.name, "--kernel", "missing")
    assert "has no file missing" in fetch(client, node, path.format(client.mac.replace(":", "-")))
    assert client.udhcpc()
    shown = ending(node, client)
    assert shown["state"] == "ONCE_FAILED" and "has no file missing" in shown["text"], shown


def test_an_installer_that_reports_nothing_has_an_unknown_result(node, client, tmp_path):
    (tmp_path / "ks").write_text("clearpart --all\n")
    node.pxectl("profile", "add", "silent", "--image", "own", "--kernel", "own.efi", "--template", f"ks.cfg={tmp_path / 'ks'}")
    arm(node, client, "silent")
    fetch(client, node, f"boot/{client.mac}.ipxe?arch=7&boot=1a")
    node.lab.wait_equal()
    assert client.udhcpc()
    assert node.pxectl("boot", "show", client.name, "--wait", check=False).returncode == 10
    assert "the result of the installation is unknown" in node.json("boot", "show", client.name)["text"]


def test_settings_that_would_hide_a_failure_get_a_warning(node, tmp_path):
    for last, is_hidden in (("", True), ('cat "/boot/status=failed/phone-home/{{mac_dash}}"\n', False)):
        (tmp_path / "grub").write_text(f"linux /own/own.efi\nboot\n{last}exit\n")
        done = node.pxectl("profile", "add", f"grub{len(last)}", "--image", "own", "--grub-script", tmp_path / "grub")
        assert ("counts as done" in done.stderr) == is_hidden, done.stderr
    for value, is_plain in (("$6$salt$digest", False), ("correct horse", True)):
        done = node.pxectl("secret", "set", "root_password_hash", "-", input=value)
        assert ("is not a hash" in done.stderr) == is_plain and value not in done.stderr, done.stderr


def test_a_script_that_ignores_the_profiles_shim_gets_a_note(node, tmp_path):
    for line in ("", "shim own.efi\n"):
        (tmp_path / "script").write_text(f"#!ipxe\nkernel own.efi\n{line}boot\n")
        done = node.pxectl("profile", "add", f"script{len(line)}", "--image", "later", "--shim", "shim.efi", "--script", tmp_path / "script")
        assert ("does not load the profile's shim" in done.stderr) == (line == ""), done.stderr


def test_a_pool_that_contains_the_gateway_of_another_subnet_gets_a_warning(node):
    def is_warned(*words):
        return "may lease 10.91.0.20, which is a gateway of subnet other" in node.pxectl("--yes", *words).stderr
    node.pxectl("subnet", "add", "pooled", "10.91.0.0/24")
    assert not is_warned("pool", "add", "pooled", "--subnet", "pooled", "--range", "10.91.0.10-10.91.0.30")
    assert is_warned("subnet", "add", "other", "10.92.0.0/24", "--gateway", "10.91.0.20")
    assert is_warned("pool", "set", "pooled", "--range", "10.91.0.10-10.91.0.40")
    assert not is_warned("pool", "set", "pooled", "--exclude", "10.91.0.20")


def test_secrets_without_a_report_and_a_shortened_seed_get_a_warning(node, tmp_path):
    (tmp_path / "answers").write_text("{{secret.token}}\n")
    (tmp_path / "hook").write_text("#!/bin/sh\n")

    def warnings(*options):
        stderr = node.pxectl("--yes", "profile", "set", "seeded", *options).stderr
        return [text for text in ("as a success", "no longer gets /hook") if text in stderr]
    node.pxectl("profile", "add", "seeded", "--image", "own", "--kernel", "own.efi", "--template", f"hook={tmp_path / 'hook'}", "--seed", "hook")
    assert warnings("--template", f"answers={tmp_path / 'answers'}", "--seed", "answers", "--seed", "hook") == ["as a success"]
    assert warnings("--args", "quiet") == []
    assert warnings("--seed", "answers", "--ends", "report") == ["no longer gets /hook"]
    (tmp_path / "site.yaml").write_text("version: 1\nprofiles:\n"
                                        "  - {name: filed, image: own, kernel: own.efi, templates: {answers: answers}, seed: [answers]}\n")
    assert "as a success" in node.pxectl("apply", "-f", tmp_path / "site.yaml").stderr


def test_a_large_initrd_that_is_not_the_last_gets_a_warning(node, tmp_path):
    for name, size in (("kernel", 1), ("small", 1), ("large", 512 << 20)):
        with open(tmp_path / name, "wb") as file:
            file.truncate(size)
    node.pxectl("image", "push", "large", tmp_path, timeout=300)
    for first, last in (("large", "small"), ("small", "large")):
        done = node.pxectl("profile", "add", f"{first}-first", "--image", "large", "--kernel", "kernel",
                           "--initrd", f"{first}=a", "--initrd", f"{last}=b")
        assert ("make the largest file the last initrd" in done.stderr) == (first == "large"), done.stderr
    (tmp_path / "small").write_bytes(b"\0new")
    assert "cannot boot" not in node.pxectl("image", "push", "large", tmp_path, timeout=300).stderr


@pytest.mark.parametrize("text", ["[disk-setup]", "install --firstdisk --overwritevmfs", "<partitioning>", "<WillWipeDisk>true"])
def test_any_installers_answers_that_partition_a_disk_make_a_profile_erasing(node, client, tmp_path, text):
    (tmp_path / "answers").write_text(text)
    node.pxectl("profile", "add", client.name, "--image", "own", "--kernel", "own.efi", "--template", f"answers={tmp_path / 'answers'}")
    assert "erases a disk" in node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", client.name, check=False).stderr


def test_a_boot_file_name_that_does_not_fit_is_reported(node, client):
    node.pxectl("profile", "add", "long", "--next-server", "10.77.0.9", "--loader", f"any={LONG}")
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "long")
    raw = RawClient(client)

    def is_reported():
        return any("has 241 bytes, and does not fit" in each.logged() for each in node.lab.nodes)
    try:
        assert raw.discover(options={"57": "05c0", "61": "00" + "aa" * 60})["type"] == "offer" and not is_reported()
        assert raw.discover(options={"61": "00" + "aa" * 60})["type"] == "offer"
    finally:
        raw.close()
    wait_for("the report", is_reported)
