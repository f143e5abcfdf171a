"""Each recipe and a disk image put the files of the installed system in place, or do not report a success. No installer runs here."""

import json
import re
import shutil
import sys
import urllib.parse
from pathlib import Path

import pytest
import test_answers
from disk_images import load_seed, make_image, push_placeholder_agent
from installer_root import Installer, make_root, set_disks, write
from installer_shell import InstallerShell
from ssh_keys import KEY
from test_answers import HASH, Target, make_medium
from test_answers_secrets import SECRET, SeededTarget, ended
from unpacked import unpacked

from lab import run

pytestmark = pytest.mark.full
LAB_NODES = 1

UNITS = "usr/lib/systemd/system"
NETWORKD = ["usr/lib/systemd/systemd-networkd", f"{UNITS}/systemd-networkd.service", f"{UNITS}/systemd-networkd-wait-online.service"]
PROGRAMS = {"networkd": NETWORKD, "netplan": [*NETWORKD, "usr/sbin/netplan"],
            "NetworkManager": [*NETWORKD, "usr/sbin/NetworkManager", f"{UNITS}/NetworkManager.service",
                               f"{UNITS}/NetworkManager-wait-online.service"]}
WRITTEN = {"networkd": ("etc/systemd/network/05-pxecluster-bond0.netdev", 0o644), "netplan": ("etc/netplan/50-pxecluster.yaml", 0o600),
           "NetworkManager": ("etc/NetworkManager/system-connections/pxecluster-bond0.nmconnection", 0o600)}
OLD = {"etc/netplan/00-installer-config.yaml": "network: {}\n", "etc/systemd/network/10-cloud-init-boot.network": "[Match]\n",
       "etc/NetworkManager/system-connections/ens3.nmconnection": "[connection]\ntype=ethernet\n",
       "etc/sysconfig/network-scripts/ifcfg-ens3": "BOOTPROTO=dhcp\n", "etc/network/interfaces.d/50-cloud-init": "auto boot\n"}
VPN = "etc/NetworkManager/system-connections/vpn.nmconnection"
ROOTS = {"ubuntu": ("/target", "netplan"), "rhel": ("/mnt/sysimage", "NetworkManager"), "agama": ("/mnt", "NetworkManager")}


@pytest.fixture(scope="module", autouse=True)
def site(lab):
    lab.nodes[0].pxectl("subnet", "set", "lab", "--dns", "10.77.0.53", "--domain", "example.org")


def make_system(root, manager):
    """A system as its installer leaves it. `manager` may be None."""
    for path in PROGRAMS.get(manager, []):
        write(root / path, "")
    for path, text in (OLD | {VPN: "[connection]\ntype=wireguard\n", "etc/network/interfaces": "iface ens3 inet dhcp\n",
                              "etc/cloud/cloud.cfg": "", "etc/resolv.conf": "nameserver 192.0.2.1\n"}).items():
        write(root / path, text)


def check_system(root, manager):
    assert {name for name, (path, _) in WRITTEN.items() if (root / path).exists()} == {manager}
    path, mode = WRITTEN[manager]
    assert "802.3ad" in (root / path).read_text() and (root / path).stat().st_mode & 0o777 == mode
    assert [path for path in OLD if (root / path).exists()] == [] and (root / VPN).exists()
    assert {path: (root / "var/lib/pxecluster/replaced" / path).read_text() for path in OLD} == OLD
    assert "dhcp" not in (root / "etc/network/interfaces").read_text()
    assert (root / "etc/cloud/cloud.cfg.d/99-pxecluster-network.cfg").read_text() == "network: {config: disabled}\n"
    service = "NetworkManager.service" if manager == "NetworkManager" else "systemd-networkd.service"
    assert str((root / "etc/systemd/system/multi-user.target.wants" / service).readlink()) == f"/{UNITS}/{service}"
    if manager != "NetworkManager":
        assert (root / "etc/resolv.conf").read_text() == "nameserver 10.77.0.53\nsearch example.org\n"


def bond(node, client):
    node.pxectl("host", "set", client.name, "--mac", client.mac, "--mac", client.mac.replace(":79:", ":7a:"), "--bond", "lacp")


def bonded_machine(lab, client, tmp_path, recipe, has_secrets=False):
    if has_secrets:
        return SeededTarget(lab, client, tmp_path, recipe, {"root_password_hash": HASH}, *SECRET, before_arming=bond).start()
    machine = Target(lab, client, tmp_path, recipe, {})
    bond(machine.node, client)
    return machine


def test_debians_last_step_writes_the_files_with_the_installers_own_programs(lab, tmp_path):
    node, root = lab.nodes[0], make_root(tmp_path / "root", "debian-installer")
    node.pxectl("image", "push", "debian", make_medium("debian", tmp_path / "medium"))
    node.pxectl("profile", "add-os", "install", "--image", "debian", "--var", f"ssh_key={KEY}")
    set_disks(root, {})
    for number, manager in enumerate([*PROGRAMS, None]):
        installer = Installer(lab, lab.client(f"d{number}", f"52:54:00:79:01:{number:02x}"), "install")
        bond(node, installer.client)
        for directory in ("lib/pxecluster", "target"):
            shutil.rmtree(root / directory, ignore_errors=True)
        for name in ("debian.sh", "install.sh", "keys"):
            write(root / "lib/pxecluster" / name, installer.template(name))
        make_system(root / "target", manager)
        write(root / "target/boot/grub/grub.cfg", "menuentry\n")
        installer.sh(root, ": >/var/log/syslog; sh /lib/pxecluster/debian.sh complete_target; sh /lib/pxecluster/debian.sh report_result")
        if manager is None:
            assert installer.reports() == ["failed, the new system has none of netplan, NetworkManager and systemd-networkd"]
            assert all((root / "target" / path).exists() for path in OLD)
        else:
            assert installer.reports() == ["ok"]
            check_system(root / "target", manager)
    shutil.rmtree(root)


@pytest.mark.parametrize("has_secrets", [False, True])
@pytest.mark.parametrize("recipe", ROOTS)
def test_an_installers_last_step_writes_the_files(lab, client, tmp_path, recipe, has_secrets):
    machine = bonded_machine(lab, client, tmp_path, recipe, has_secrets)
    place, manager = ROOTS[recipe]
    make_system(machine.shell.path(place), manager)
    assert test_answers.CHOOSING[recipe](machine)
    assert ended(machine.node, client.name)["state"] == "ONCE_DONE" if has_secrets else machine.reports()[-1] == "ok"
    check_system(machine.shell.path(place), manager)


@pytest.mark.parametrize("recipe", ROOTS)
def test_a_file_that_cannot_be_written_fails_the_installation(lab, client, tmp_path, recipe):
    machine = bonded_machine(lab, client, tmp_path, recipe)
    place, manager = ROOTS[recipe]
    make_system(machine.shell.path(place), manager)
    machine.shell.path(f"{place}/{WRITTEN[manager][0]}/in-the-way").mkdir(parents=True)
    with pytest.raises(AssertionError, match="assert False"):  # the installer stops at a script that fails
        test_answers.CHOOSING[recipe](machine)
    assert machine.reports()[-1] == f"failed, Error: cannot write /{WRITTEN[manager][0]} in the new system"


@pytest.mark.parametrize("works", [True, False])
def test_the_files_get_their_selinux_labels_now_or_at_the_first_boot(lab, client, tmp_path, works):
    machine = bonded_machine(lab, client, tmp_path, "rhel")
    root, contexts = machine.shell.path("/mnt/sysimage"), "/etc/selinux/targeted/contexts/files/file_contexts"
    make_system(root, "NetworkManager")
    write(root / "etc/selinux/config", "SELINUX=enforcing\nSELINUXTYPE=targeted\n")
    write(root / contexts[1:], "")
    machine.shell.stub("chroot", 0 if works else 1)
    assert test_answers.anaconda(machine)
    [call] = machine.shell.calls("chroot")
    assert call[:4] == ["/mnt/sysimage/", "setfiles", "-F", contexts]
    assert {"/" + WRITTEN["NetworkManager"][0], "/etc/NetworkManager/conf.d"} <= set(call)
    assert (root / ".autorelabel").exists() != works


@pytest.mark.parametrize("recipe, manager, has_secrets", [
    ("fedora-coreos", "NetworkManager", False), ("fedora-coreos", "NetworkManager", True), ("flatcar", "networkd", False)])
def test_ignition_gets_the_files(lab, client, tmp_path, recipe, manager, has_secrets):
    machine = bonded_machine(lab, client, tmp_path, recipe, has_secrets)
    assert test_answers.ignition(machine)
    config = machine.shell.read("/tmp/config.ign")
    merged = urllib.parse.unquote(json.loads(config)["ignition"]["config"]["merge"][0]["source"].removeprefix("data:,"))
    for text in (config, merged):
        assert run("ignition-validate", "-", input=text).stdout == ""
    file = next(file for file in json.loads(merged)["storage"]["files"] if file["path"] == "/" + WRITTEN[manager][0])
    assert file["mode"] == WRITTEN[manager][1] and "802.3ad" in urllib.parse.unquote(file["contents"]["source"])


@pytest.fixture(scope="module")
def cloud(lab):
    push_placeholder_agent(lab.nodes[0], lab.dir / "agent")
    lab.nodes[0].pxectl("profile", "add", "cloud", "--disk-image", make_image(lab.dir / "image.raw"), "--var", f"ssh_key={KEY}")


@pytest.mark.parametrize("manager", PROGRAMS)
def test_cloud_init_writes_the_files_of_a_disk_image_once_before_the_network_starts(lab, cloud, client, tmp_path, manager):
    node = lab.nodes[0]
    node.pxectl("host", "add", client.name, "--mac", client.mac)
    bond(node, client)
    assert client.udhcpc()
    node.pxectl("boot", "once", client.name, "cloud")
    modules = unpacked("cloud-init") / "usr/lib/python3/dist-packages"
    seen = json.loads(run("unshare", "--net", "env", f"PYTHONPATH={modules}", sys.executable, "-B", Path(__file__).parent / "support/cloud_init.py",
                          "hooks", load_seed(client, node, client.mac)).stdout)
    assert seen["dsmode"] == "local"
    shell = InstallerShell(client, tmp_path / "root", [])
    shell.stub("netplan")
    make_system(shell.root, None)
    # The shell's /usr is this host's, so the system's programs are simulated.
    hook = re.sub(r"(?m)^has\(\) \{$", f'has() {{ case "{" ".join(PROGRAMS[manager])} " in *"/$1 "*) return 0 ;; esac; return 1', seen["hooks"][1])
    for path in PROGRAMS[manager]:
        if path.endswith(".service"):
            shell.write("/etc/systemd/system/" + Path(path).name, "")
    shell.write("/hook", hook)
    assert shell.run("env", "INSTANCE_ID=one", "/hook")
    assert {name for name, (path, _) in WRITTEN.items() if shell.path(path).exists()} == {manager}
    assert shell.calls("netplan") == [["generate"]] * (manager == "netplan")
    service = "NetworkManager.service" if manager == "NetworkManager" else "systemd-networkd.service"
    assert ["--no-block", "start", service] in shell.calls("systemctl")
    shell.write(WRITTEN[manager][0], "the operator's change")
    assert shell.run("env", "INSTANCE_ID=one", "/hook") and shell.read(WRITTEN[manager][0]) == "the operator's change"
    # The hook quotes the text of other scripts.
    assert run("shellcheck", "--exclude=SC2016", "-", input=seen["hooks"][1], check=False).stdout == ""
