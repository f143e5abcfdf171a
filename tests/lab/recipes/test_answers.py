"""The answer files of the shipped recipes, as a machine gets them: foreign parsers read the values that were set, and the scripts in
them select one disk and report. No installer runs here; each function in INSTALLERS follows the order of the real one's hooks."""

import bz2
import json
import re
import shlex
import tomllib
import urllib.parse
from xml.etree import ElementTree

import pytest
import yaml
from conftest import ROOT
from installer_shell import InstallerShell
from ssh_keys import KEY, OTHER_KEY

from lab import LabError, run, wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

KEYS = [KEY + " Kim's \"old\" key: #1 $(id) `id` \\n <a&b> ]]> %end", OTHER_KEY + " zoë@example.org"]
HASH = "$6$rounds=5000$a/b.c$" + "Xy0/z." * 14 + "a1"
AWKWARD = {"ssh_key": "\n".join(KEYS), "root_password_hash": HASH, "keyboard": "no", "timezone": "Etc/GMT+1"}
YAST = {"": "http://www.suse.com/1.0/yast2ns"}


class Target:
    """A machine with a recipe's profile, which has got its address and its boot script."""

    def __init__(self, lab, client, tmp_path, recipe, variables, disks=("sda",)):
        self.node, self.client = lab.nodes[0], client
        if self.node.pxectl("image", "show", recipe, check=False).returncode != 0:
            self.node.pxectl("image", "push", recipe, make_medium(recipe, tmp_path / "medium"))
        settings = [word for name, value in variables.items() for word in ("--var", f"{name}={value}")]
        self.node.pxectl("profile", "add-os", client.name, "--image", recipe, "--every-boot", "yes", *settings)
        self.node.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", client.name)
        assert client.udhcpc()
        self.shell = InstallerShell(client, tmp_path / "root", disks)
        script = self.get(f"http://{self.node.ip}/boot/{client.mac}.ipxe").replace("${base}", f"http://{self.node.ip}")
        self.args = re.search(r"^kernel (.*?) \|\|", script, re.M)[1]
        self.shell.write("/proc/cmdline", self.args + "\n")

    def get(self, url, *options):
        return self.client.run("curl", "-fsS", "--noproxy", "*", *options, url).stdout

    def template(self, name):
        return self.get(f"http://{self.node.ip}/t/{self.client.mac}/{name}")

    def follow(self, argument, name=""):
        """The file that a kernel argument points to."""
        return self.get(re.search(rf" {re.escape(argument)}(\S+)", self.args)[1] + name)

    def reports(self):
        """What the machine has reported, once that includes a result."""
        def with_result():
            found = re.findall(r" reports \S+ +(.*?) +\[", self.node.pxectl("boot", "log", self.client.name).stdout)
            return found if any(text.startswith(("ok", "failed")) for text in found) else None
        return wait_for("a report of the result", with_result)


def make_medium(recipe, top):
    """The files of the recipe's layout.txt, and a kept ISO."""
    for line in (ROOT / "deploy/systems" / recipe / "layout.txt").read_text().splitlines() + ["image.iso"]:
        path, _, text = line.partition("\t")
        if not path.startswith("#"):
            (top / path).parent.mkdir(parents=True, exist_ok=True)
            data = (text.replace("\\n", "\n") or path).encode()
            (top / path).write_bytes(bz2.compress(data) if path.endswith(".bz2") else data)
    return top


def kickstart(text):
    """The commands, split by shlex as the installers do, and the (header, body) of each section."""
    commands, sections, body = {}, [], None
    for line in text.splitlines():
        if line.startswith("%") and not line.startswith("%include"):
            body = None if line == "%end" else []
            sections += [] if body is None else [(line, body)]
        elif body is not None:
            body.append(line)
        elif words := shlex.split(line, comments=True):
            commands[words[0]] = words[1:]
    return commands, [(header, "\n".join(lines)) for header, lines in sections]


# Each of these plays one installer. It returns the disks that the installer would erase and the settings that it would apply,
# or None if the installer would stop before it writes.

def subiquity(target):
    shell = target.shell
    for name in ("meta-data", "vendor-data"):
        assert isinstance(yaml.safe_load(target.follow("ds=nocloud-net;s=", name)), dict)
    config = yaml.safe_load(target.follow("ds=nocloud-net;s=", "user-data"))["autoinstall"]
    shell.write("/autoinstall.yaml", yaml.safe_dump(config))
    shell.path("/target/etc/sudoers.d").mkdir(parents=True)
    if not all(map(shell.script, config["early-commands"])):
        return None
    config = yaml.safe_load(shell.read("/autoinstall.yaml"))
    assert all(shell.script(command) if isinstance(command, str) else shell.run(*command) for command in config["late-commands"])
    return {"disks": [config["storage"]["layout"]["match"]["path"]], "keys": config["ssh"].get("authorized-keys", []),
            "hash": config["identity"]["password"], "keyboard": config["keyboard"]["layout"], "timezone": config["timezone"]}


def anaconda(target):
    shell = target.shell
    commands, sections = kickstart(target.follow("inst.ks="))
    assert not {"clearpart", "zerombr", "autopart"} & commands.keys()
    if not shell.script(dict(sections)["%pre --erroronfail"]):
        assert not shell.path(commands["%include"][0]).exists()
        return None
    storage, _ = kickstart(shell.read(commands["%include"][0]))
    names = storage["ignoredisk"][0].removeprefix("--only-use=")
    assert f"--drives={names}" in storage["clearpart"]
    assert all(shell.script(body) for header, body in sections if header.startswith("%post"))
    return {"disks": [f"/dev/{name}" for name in names.split(",")], "keys": stored_keys(shell, "/root/.ssh/authorized_keys"),
            "hash": commands["rootpw"][-1], "keyboard": commands["keyboard"][0], "timezone": commands["timezone"][0]}


def autoyast(target):
    shell = target.shell
    shell.write("/tmp/profile/autoinst.xml", target.follow("autoyast="))
    profile = ElementTree.parse(shell.path("/tmp/profile/autoinst.xml"))
    shell.script(profile.findtext("scripts/pre-scripts/script/source", namespaces=YAST))  # AutoYaST continues after a failure
    if shell.path("/tmp/profile/modified.xml").exists():
        profile = ElementTree.parse(shell.path("/tmp/profile/modified.xml"))
    disks = [device.text for device in profile.findall("partitioning/drive/device", YAST)]
    if not all(shell.path(disk).exists() for disk in disks):
        return None
    assert profile.findtext("language/language", namespaces=YAST) == "en_US"
    assert shell.script('for i in /update/[0-9]*/install; do chmod +x "$i/update.post2" && "$i/update.post2" "$i"; done')
    places = {"hash": "users/user/user_password", "keyboard": "keyboard/keymap", "timezone": "timezone/timezone"}
    return {"disks": disks, "keys": stored_keys(shell, "/root/.ssh/authorized_keys"),
            **{name: profile.findtext(place, namespaces=YAST) for name, place in places.items()}}


def agama(target):
    shell = target.shell
    shell.script(target.follow("inst.script="))  # Agama continues after a failure
    shell.write("/profile.jsonnet", target.follow("inst.auto="))
    if not shell.run("jsonnet", "-o", "/profile.json", "/profile.jsonnet"):
        return None
    profile = json.loads(shell.read("/profile.json"))
    assert all(shell.script(script["content"]) for script in profile["scripts"]["post"])
    keys = stored_keys(shell, "/mnt/root/.ssh/authorized_keys")
    assert profile["root"].get("sshPublicKey") == next(iter(keys), None)
    return {"disks": [drive["search"] for drive in profile["storage"]["drives"]], "keys": keys, "hash": profile["root"].get("password"),
            "keyboard": profile["localization"]["keyboard"], "timezone": profile["localization"]["timezone"]}


def ignition(target):
    shell = target.shell
    live = json.loads(target.follow("ignition.config.url="))
    for file in live["storage"]["files"]:
        shell.write(file["path"], target.get(file["contents"]["source"]))
    succeeded = shell.script(re.search(r"^ExecStart=(.*)", live["systemd"]["units"][0]["contents"], re.M)[1])
    assert shell.calls("systemctl") == ([["--no-block", "reboot"]] if succeeded else [])
    words = sum(shell.calls("coreos-installer") + shell.calls("flatcar-install"), [])
    if not words:
        return None
    config = json.loads(shell.read(next(word for word in words if word.endswith(".ign"))))
    assert config["storage"]["files"][0]["contents"]["source"] == "data:," + urllib.parse.quote(target.client.name)
    user = config["passwd"]["users"][0]
    return {"disks": [word for word in words if word.startswith("/dev/")], "keys": user.get("sshAuthorizedKeys", []),
            "hash": user.get("passwordHash")}


def proxmox(target):
    answers = tomllib.loads(target.get(f"http://{target.node.ip}/t/answer.toml", "--json", '{"product": {}}'))
    target.get(answers["post-installation-webhook"]["url"], "--json", json.dumps({"disks": ["x" * 100] * 100}))
    settings = answers["global"]
    return {"disks": answers["disk-setup"]["disk-list"], "keys": settings.get("root-ssh-keys", []), "hash": settings["root-password-hashed"],
            "keyboard": settings["keyboard"], "timezone": settings["timezone"]}


def weasel(target):
    commands, sections = kickstart(target.follow("ks="))
    target.shell.write("/etc/ssh/keys-root/authorized_keys", "")
    assert "install" not in commands and sections[0][0].startswith("%pre")
    target.shell.run("busybox", "sh", "-c", sections[0][1])
    if not target.shell.path(commands["%include"][0]).exists():
        return None
    commands |= kickstart(target.shell.read(commands["%include"][0]))[0]
    assert all(target.shell.run("busybox", "sh", "-c", body) for _, body in sections[1:])
    return {"disks": [commands["install"][0].removeprefix("--disk=")], "hash": commands["rootpw"][-1],
            "keys": stored_keys(target.shell, "/etc/ssh/keys-root/authorized_keys")}


def stored_keys(shell, path):
    return shell.read(path).splitlines() if shell.path(path).exists() else []


def stored_join_token(shell, recipe):
    """The text and the mode of /etc/join-token in the installed system."""
    if recipe == "fedora-coreos":
        [file] = [file for file in json.loads(shell.read("/tmp/config.ign"))["storage"]["files"] if file["path"] == "/etc/join-token"]
        return urllib.parse.unquote(file["contents"]["source"].removeprefix("data:,")), file["mode"]
    path = shell.path({"ubuntu": "/target", "rhel": "/mnt/sysimage", "opensuse": "", "agama": "/mnt"}[recipe] + "/etc/join-token")
    return path.read_text(), path.stat().st_mode & 0o777


CHOOSING = {"ubuntu": subiquity, "rhel": anaconda, "opensuse": autoyast, "agama": agama, "fedora-coreos": ignition, "flatcar": ignition}
NEEDING_A_DISK = {"proxmox-auto": proxmox, "esxi": weasel}
INSTALLERS = CHOOSING | NEEDING_A_DISK


@pytest.fixture
def target(lab, client, tmp_path):
    return lambda *args, **kwargs: Target(lab, client, tmp_path, *args, **kwargs)


@pytest.mark.parametrize("recipe", INSTALLERS)
def test_awkward_values_and_the_named_disk_reach_the_installer(target, recipe):
    disk, zone = "naa.5000" if recipe == "esxi" else "/dev/sdb", "Europe/Oslo" if recipe == "proxmox-auto" else AWKWARD["timezone"]
    machine = target(recipe, AWKWARD | {"disk": disk, "timezone": zone}, disks=["sda", "sdb"])
    applied = INSTALLERS[recipe](machine)
    expected = {"disks": [disk], "keys": KEYS, "hash": HASH, "keyboard": "no", "timezone": zone}
    assert applied == {name: expected[name] for name in applied}
    assert machine.shell.changed_disks() == (["/dev/sdb"] if recipe in CHOOSING else [])
    assert machine.reports()[-1].split(",")[0] == "ok"


@pytest.mark.parametrize("recipe", CHOOSING)
def test_the_only_disk_is_erased_without_any_variable(target, recipe):
    machine = target(recipe, {}, disks=["nvme0n1"])
    applied = CHOOSING[recipe](machine)
    assert (applied["disks"], applied["keys"]) == (["/dev/nvme0n1"], [])
    assert applied["hash"] in ("*", "--lock", None)
    permit, *others = machine.reports()
    assert permit.startswith("erasing nvme0n1 (") and others == ["installing, erasing /dev/nvme0n1", "ok"]


def test_a_join_token_may_be_a_variable(target):
    machine = target("ubuntu", {"join_token": KEYS[0]})
    subiquity(machine)
    assert stored_join_token(machine.shell, "ubuntu") == (KEYS[0] + "\n", 0o600)


def test_a_join_token_that_cannot_be_stored_fails_the_installation(target):
    machine = target("agama", {"join_token": "abc"})
    machine.shell.write("/mnt/etc", "not a directory")
    agama(machine)
    assert machine.reports()[-1] == "failed, cannot store the join token"


@pytest.mark.parametrize("recipe", CHOOSING)
def test_several_disks_stop_the_installer(target, recipe):
    machine = target(recipe, {"ssh_key": KEYS[1]}, disks=["sda", "sdb"])
    assert CHOOSING[recipe](machine) is None
    [report] = machine.reports()
    assert report.startswith("failed") and "several disks" in report
    assert machine.shell.changed_disks() == []


@pytest.mark.parametrize("recipe", CHOOSING)
def test_the_installer_does_not_get_a_disk_that_is_still_in_an_array(target, recipe):
    machine = target(recipe, {"disk": "sda"}, disks=["sda", "sdb", "sdc"])
    for disk, array in ("sda", "md127"), ("sdb", "md127"), ("sdc", "md0"):
        machine.shell.add_holder(disk, array, "md")
    assert CHOOSING[recipe](machine) is None
    assert machine.reports()[-1].startswith("failed, /dev/sda is in use by md127")
    assert {tuple(call) for call in machine.shell.calls("mdadm")} == {("--stop", "/dev/md127")}
    assert machine.shell.changed_disks() == []


def test_an_agama_profile_that_may_keep_partitions_gets_its_disk_unchanged(target, tmp_path):
    machine = target("agama", {})
    own = tmp_path / "profile.jsonnet"
    own.write_text((ROOT / "deploy/systems/common/profile.jsonnet").read_text().replace("pxe-wiped-disk", "pxe-one-disk"))
    machine.node.pxectl("profile", "add-os", machine.client.name, "--replace", "--answers", own)
    assert agama(machine)["disks"] == ["/dev/sda"] and machine.shell.changed_disks() == []


@pytest.mark.parametrize("recipe", ["ubuntu", "rhel", "opensuse", "agama"])
def test_the_installer_stops_if_it_cannot_fetch_the_library(target, recipe):
    machine = target(recipe, {})
    machine.shell.stub("curl", code=7)
    assert CHOOSING[recipe](machine) is None


@pytest.mark.parametrize("recipe, name", [("proxmox-auto", "answer.toml"), ("esxi", "ks.cfg")])
def test_an_installer_that_cannot_select_a_disk_gets_no_answers_without_one(target, recipe, name):
    machine = target(recipe, {"root_password_hash": HASH})
    with pytest.raises(LabError, match="returned error"):
        machine.template(name)
    disk = "naa.5000" if recipe == "esxi" else "sda"
    machine.node.pxectl("host", "set", machine.client.name, "--var", f"disk={disk}")
    assert disk in machine.template(name)


@pytest.mark.parametrize("recipe", ["fedora-coreos", "flatcar"])
def test_ignition_accepts_both_configs(target, recipe):
    machine = target(recipe, AWKWARD)
    for name in ("live.ign", "config.ign"):
        assert run("ignition-validate", "-", input=machine.template(name)).stdout == ""


@pytest.mark.parametrize("recipe, program, output, reported", [
    ("fedora-coreos", "coreos-installer", r"Read 1%%\rError: writing\n\nCaused by:\n    No space\n", "Error: writing Caused by: No space"),
    ("flatcar", "flatcar-install", r"Downloading\nGPG signature is not valid\n\n", "GPG signature is not valid"),
    ("flatcar", "flatcar-install", r"Writing\ndd: No space left\nError: return code 1 from dd\nsda: 2 bytes erased\n", "dd: No space left"),
    ("fedora-coreos", "coreos-installer", r"Read disk 1%%\r",
     "coreos-installer exited with code 1, and the cause is not known; see /tmp/pxe-installer.log on the machine")])
def test_a_failed_write_is_reported_and_the_machine_stays_up(target, recipe, program, output, reported):
    machine = target(recipe, {})
    machine.shell.write(f"/stubs/{program}", f"#!/bin/sh\nprintf '{output}' >&2\nexit 1\n")
    ignition(machine)
    assert machine.reports()[-1] == "failed, " + reported and machine.shell.calls("systemctl") == []


@pytest.mark.parametrize("recipe", ["ubuntu", "rhel"])
def test_the_error_hook_reports_a_failure(target, recipe):
    machine = target(recipe, {})
    if recipe == "ubuntu":
        config = yaml.safe_load(machine.template("user-data"))["autoinstall"]
        machine.shell.write("/autoinstall.yaml", "")
        scripts = config["early-commands"] + config["error-commands"]
    else:
        sections = dict(kickstart(machine.template("ks.cfg"))[1])
        scripts = [sections["%pre --erroronfail"], sections["%onerror"]]
    assert all(map(machine.shell.script, scripts))
    assert machine.reports()[-1].startswith("failed")


@pytest.mark.parametrize("variables, rules", [({}, ["kim ALL=(ALL) NOPASSWD:ALL\n"]), ({"root_password_hash": HASH}, [])])
def test_only_an_ubuntu_account_without_a_password_may_sudo_without_one(target, variables, rules):
    machine = target("ubuntu", variables | {"user": "kim"})
    subiquity(machine)
    assert [file.read_text() for file in machine.shell.path("/target/etc/sudoers.d").iterdir()] == rules


def test_the_esxi_loader_finds_every_module(target):
    machine = target("esxi", {})
    config = dict(line.split("=", 1) for line in machine.follow("-c ").splitlines())
    names = [config["kernel"], *config["modules"].split(" --- ")]
    assert len(names) == 11 and not any(name.startswith("/") for name in names)
    assert [machine.get(f"{config['prefix']}/{name}") for name in names] == [name.upper() for name in names]


def test_alpine_takes_its_packages_from_the_iso(target):
    machine = target("alpine-iso", {"ssh_key": AWKWARD["ssh_key"]})
    assert machine.follow("alpine_repo=", "/x86_64/APKINDEX.tar.gz") == "apks/x86_64/APKINDEX.tar.gz"
    assert machine.follow("modloop=") == "boot/modloop-virt"
    assert machine.follow("ssh_key=").splitlines() == KEYS


@pytest.mark.parametrize("recipe", ["ubuntu", "rhel", "fedora-coreos"])
def test_a_hosts_kernel_arguments_reach_the_installed_system(target, recipe):
    machine = target(recipe, {})
    node, name = machine.node, machine.client.name
    node.pxectl("profile", "add-os", name, "--replace", "--args", "net.ifnames=0 inst.text")
    node.pxectl("host", "set", name, "--more-args", "iommu=pt")
    arguments = re.search(r"^kernel (.*?) \|\|", machine.get(f"http://{node.ip}/boot/{machine.client.mac}.ipxe"), re.M)[1]
    assert arguments.endswith(" --- net.ifnames=0 inst.text iommu=pt")  # Ubuntu's installer copies these by itself.
    machine.shell.write("/proc/cmdline", arguments + "\n")
    assert CHOOSING[recipe](machine)
    if recipe == "rhel":
        assert "--append=net.ifnames=0 iommu=pt" in kickstart(machine.shell.read("/tmp/disk.ks"))[0]["bootloader"]
    elif recipe == "fedora-coreos":
        [words] = machine.shell.calls("coreos-installer")
        assert [word for word in words if "karg" in word] == ["--append-karg=net.ifnames=0", "--append-karg=iommu=pt"]
