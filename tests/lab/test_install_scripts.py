"""The scripts and answers that installers get: common/install.sh, and the recipe for Debian. No installer starts here."""

import os
import shutil

import pytest
from installer_root import GB, Installer, make_root, set_disks

from lab import run

KEYS = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5 Kim's \"laptop\" $HOME `id` \\\nssh-rsa AAAAB3NzaC1yc2E= #2; {{name}}"
NO_DISKS = {"loop0": {"device": None}, "zram0": {"device": None}, "md127": {"device": None}, "sr0": {}, "sdz": {"size": 0},
            "mmcblk0boot0": {}, "nvme0c0n1": {"hidden": 1}, "vdz": {"ro": 1}}
STICK = {"sdb": {"removable": 1, "size": 16 * GB, "bus": "usb1"}}
RAID = {"sda": {"removable": 1}}  # as the driver aacraid marks its volumes
TWO = {"sda": {}, "nvme0n1": {"size": 960 * GB}}


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    tree = tmp_path_factory.mktemp("netboot")
    (tree / "debian-installer/amd64").mkdir(parents=True)
    for name in ("linux", "initrd.gz"):
        (tree / "debian-installer/amd64" / name).write_text(name)
    lab.nodes[0].pxectl("image", "push", "debian-12", tree)
    lab.nodes[0].pxectl("profile", "add-os", "debian-12", "install", "--var", f"ssh_key={KEYS}")
    return lab


@pytest.fixture(scope="module")
def roots(tmp_path_factory):
    directory = tmp_path_factory.mktemp("roots")
    yield {kind: make_root(directory / kind, kind) for kind in ("dash", "busybox", "debian-installer")}
    shutil.rmtree(directory)


def in_each_shell(installer, roots, disks, script):
    library = installer.template("install.sh")
    for root in roots.values():
        set_disks(root, disks)
        (root / "install.sh").write_text(library)
    return [installer.sh(root, f"set -eu; . /install.sh; {script}") for root in roots.values()]


@pytest.mark.parametrize("disks, named, chosen", [
    ({"sda": {}} | NO_DISKS | STICK, None, "/dev/sda"),
    ({"nvme0n1": {}} | NO_DISKS, None, "/dev/nvme0n1"),
    ({"cciss!c0d0": {}}, None, "/dev/cciss/c0d0"),
    (TWO, "nvme0n1", "/dev/nvme0n1"),
    (TWO | STICK, "/dev/sdb", "/dev/sdb"),
    (TWO, "/dev/disk/by-id/ata-Kim's sda", "/dev/sda"),
])
def test_one_disk_is_chosen(site, client, roots, disks, named, chosen):
    installer = Installer(site, client, "install", *(["--var", f"disk={named}"] if named else []))
    for done in in_each_shell(installer, roots, disks, "one_disk"):
        assert (done.returncode, done.stdout) == (0, chosen + "\n"), done
    assert installer.reports() == []


@pytest.mark.parametrize("disks, named, reason", [
    ({}, None, "no non-removable disk. Found: none"),
    (NO_DISKS | STICK, None, "no non-removable disk. Found: sdb (16 GB, removable)"),
    (TWO, None, "several disks: set the variable disk. Found: nvme0n1 (960 GB), sda (500 GB)"),
    (RAID, None, "no non-removable disk. Found: sda (500 GB, removable)"),
    (TWO | RAID, None, "several disks: set the variable disk. Found: nvme0n1 (960 GB), sda (500 GB, removable)"),
    ({"vda": {}}, "sda", "disk sda does not exist. Found: vda (500 GB)"),
    ({"sda": {}}, "/dev/sda1", "/dev/sda1 is not a whole, writable disk"),
    (NO_DISKS, "sr0", "sr0 is not a whole, writable disk"),
    ({"sda": {}}, "sd* $(echo a)&b=100%", "disk sd* $(echo a)&b=100% does not exist"),
])
def test_no_disk_is_chosen_and_the_reason_is_reported(site, client, roots, disks, named, reason):
    installer = Installer(site, client, "install", *(["--var", f"disk={named}"] if named else []))
    for done in in_each_shell(installer, roots, disks, "one_disk"):
        assert (done.returncode, done.stdout) == (1, ""), done
        assert reason in done.stderr
    reports = installer.reports()
    assert reports and all(report.startswith("failed") and reason in report for report in reports), reports


def test_reports_and_templates_use_another_node_if_one_is_down(site, healthy, client, roots):
    installer = Installer(site, client, "install")
    in_each_shell(installer, roots, {}, "true")
    site.nodes[0].kill()
    for kind, root in roots.items():
        done = installer.sh(root, f"set -eu; . /install.sh; fetch keys /keys; report installing {kind}")
        assert done.returncode == 0, done
        assert (root / "keys").read_text() == KEYS + "\n"
    assert [report.split()[-1] for report in installer.reports(site.nodes[1])] == list(roots)


@pytest.fixture
def debconf(tmp_path):
    """The environment for an empty debconf database."""
    config = tmp_path / "debconf.conf"
    config.write_text("Config: config\nTemplates: templates\n" + "".join(
        f"\nName: {name}\nDriver: File\nFilename: {tmp_path}/{name}.dat\n" for name in ("config", "templates")))
    return os.environ | {"DEBCONF_SYSTEMRC": str(config), "DEBIAN_FRONTEND": "noninteractive", "DEBCONF_DEBUG": "developer"}


@pytest.mark.parametrize("variables", [[], ["root_password_hash=$6$salt$ha/sh.", "keyboard=no", "security_mirror=no", "packages=vim jq"]])
def test_debians_user_setup_asks_nothing(site, client, debconf, tmp_path, variables):
    preseed = Installer(site, client, "install", *(word for variable in variables for word in ("--var", variable))).template("preseed.cfg")
    assert run("debconf-set-selections", "--checkonly", input=preseed, env=debconf | {"DEBCONF_DEBUG": ""}).stderr == ""
    shutil.copy("/usr/lib/user-setup/user-setup-ask", tmp_path / "ask")
    shutil.copy("/var/lib/dpkg/info/user-setup.templates", tmp_path / "ask.templates")  # debconf loads them from beside the script
    run("debconf-set-selections", input=preseed, env=debconf)
    dialogue = run(tmp_path / "ask", tmp_path, env=debconf).stderr
    assert "GET passwd/root-password-crypted" in dialogue
    assert "INPUT critical" not in dialogue
    assert f"xkb-keymap select {'no' if variables else 'us'}\n" in preseed


@pytest.fixture
def debian(site, client, roots):
    """The programs of Debian's installer with the recipe's scripts, as preseed/run leaves them."""
    installer, root = Installer(site, client, "install"), roots["debian-installer"]
    set_disks(root, {})
    for directory in ("lib/pxecluster", "target"):
        shutil.rmtree(root / directory, ignore_errors=True)
        (root / directory).mkdir()
    for name in ("debian.sh", "install.sh", "keys"):
        (root / "lib/pxecluster" / name).write_text(installer.template(name))
    return installer, root


@pytest.mark.parametrize("fault, report", [
    ("true", "ok"),
    ("rm /target/boot/grub/grub.cfg", "no boot loader"),
    ("touch /target/root", "SSH keys"),
    ("echo 'finish-install: warning: /usr/lib/finish-install.d/06user-setup returned error code 1' >/var/log/syslog", "06user-setup"),
])
def test_debian_reports_ok_only_for_a_complete_system(debian, fault, report):
    installer, root = debian
    installer.sh(root, f"mkdir -p /target/boot/grub; echo menuentry >/target/boot/grub/grub.cfg; : >/var/log/syslog; {fault}; "
                       "sh /lib/pxecluster/debian.sh complete_target; sh /lib/pxecluster/debian.sh report_result")
    (reported,) = installer.reports()
    assert report in reported and reported.startswith("ok" if report == "ok" else "failed")
    if report == "ok":
        keys = root / "target/root/.ssh/authorized_keys"
        assert (keys.read_text(), keys.stat().st_mode & 0o777) == (KEYS + "\n", 0o600)


def test_debians_partitioner_sees_only_the_chosen_disk(debian):
    installer, root = debian
    devices = root / "var/lib/partman/devices"
    for name in ("sda", "sdaa", "sdb"):
        (devices / f"=dev={name}").mkdir(parents=True)
        (devices / f"=dev={name}/device").write_text(f"/dev/{name}")
    assert installer.sh(root, "echo /dev/sda >/lib/pxecluster/disk; sh /lib/pxecluster/debian.sh hide_other_disks").returncode == 0
    assert os.listdir(devices) == ["=dev=sda"]
