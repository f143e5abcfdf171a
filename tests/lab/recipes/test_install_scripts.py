"""The scripts and answers that installers get: common/install.sh, and the recipe for Debian. No installer starts here."""

import os
import platform
import re
import shlex
import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from disk_choices import CHOICES, MACHINES, UNPREDICTABLE
from disk_images import MIB
from installer_root import GB, Installer, make_root, set_disks
from installer_shell import ENTER, InstallerShell
from ssh_keys import KEY, OTHER_KEY

from lab import run

KEYS = KEY + " Kim's \"laptop\" $HOME `id` \\\n" + OTHER_KEY + " #2; {{name}}"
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


@pytest.fixture(scope="module")
def chooser(site):
    """A machine whose install.sh is used with many rules."""
    return Installer(site, site.client("chooser", "52:54:00:79:01:01"), "install")


def ask_agent(program, root, machine, *arguments):
    """The agent, or a program with its code, with the real lsblk."""
    InstallerShell(None, root, []).write("/stubs/lsblk", '#!/bin/sh\nexec /usr/bin/lsblk --sysroot /. "$@"\n')
    set_disks(root, machine)
    (root / "dev/zero").touch()
    (root / "pxe-agent").touch()
    return run("unshare", "--mount", "--net", "sh", "-c", f'mount --bind {shlex.quote(str(program))} "$0/pxe-agent" && {ENTER}',
               root, "/pxe-agent", *arguments, check=False)


@pytest.fixture(scope="module")
def agent_choices(site, tmp_path_factory):
    """They run at the same time, because each waits some seconds for further disks."""
    program, top = Path(site.bin) / "lib/pxecluster/pxe-agent", tmp_path_factory.mktemp("agent")
    with ThreadPoolExecutor(len(CHOICES)) as pool:
        return list(pool.map(lambda row: ask_agent(program, top / str(row), MACHINES[CHOICES[row][0]], "choose", CHOICES[row][1]),
                             range(len(CHOICES))))


def found_disks(text):
    """Without the serial numbers, which only the recipes list."""
    return sorted(re.sub(r", serial=.*", ")", each) for each in re.findall(r"\S+ \(.*?\)", text.partition("Found:")[2]))


@pytest.mark.full
@pytest.mark.parametrize("row", range(len(CHOICES)), ids=[f"{machine}: {rule}" for machine, rule, _ in CHOICES])
def test_the_agent_and_the_recipes_choose_the_same_disk(chooser, roots, agent_choices, row):
    (machine, rule, expected), agent = CHOICES[row], agent_choices[row]
    udevadm = 'udevadm() { [ "$1" = info ] && cat "/dev/${3##*/}"; }'
    recipes = in_each_shell(chooser, roots, MACHINES[machine], f"{udevadm}; report() {{ :; }}; pxe_disk={shlex.quote(rule)}; one_disk")
    if expected.startswith("/dev/"):
        assert [(done.returncode, done.stdout, done.stderr) for done in [agent, *recipes]] == [(0, expected + "\n", "")] * 4
        return
    assert agent.returncode == 1 and re.search(expected, agent.stdout), agent
    for done in recipes:
        assert (done.returncode, done.stdout) == (1, "") and re.search(expected, done.stderr), done
        assert "Found:" not in agent.stdout or found_disks(done.stderr) == found_disks(agent.stdout)


@pytest.mark.full
def test_a_node_predicts_the_choice_from_the_inventory(site, tmp_path):
    def predict(machine):
        rules = [rule for name, rule, _ in CHOICES if name == machine]
        done = ask_agent(Path(site.bin) / "tests/lab_predict", tmp_path / machine, MACHINES[machine], *rules)
        assert done.returncode == 0, done
        return {(machine, rule): line.split("\t") for rule, line in zip(rules, done.stdout.splitlines(), strict=True)}

    with ThreadPoolExecutor(len(MACHINES)) as pool:
        predictions = {row: result for results in pool.map(predict, MACHINES) for row, result in results.items()}
    for machine, rule, expected in CHOICES:
        verdict, disk, text = predictions[machine, rule]
        if (machine, rule) in UNPREDICTABLE:
            right = re.search(UNPREDICTABLE[machine, rule], f"{verdict}: {text}")
        elif expected.startswith("/dev/"):
            right = (verdict, f"/dev/{disk}") == ("chosen", expected)
        else:
            right = verdict == "refused" and re.search(expected, text) and "pxectl host set n1 --var disk=" in text
        assert right, (machine, rule, verdict, disk, text)


@pytest.mark.parametrize("disks, named, chosen", [
    ({"sda": {}, "zram0": {"device": None}, "mmcblk0boot0": {}, "nvme0c0n1": {"hidden": 1}}, None, "/dev/sda"),
    (TWO, "/dev/disk/by-id/ata-Kim's sda", "/dev/sda"),
    (TWO | {"md126": {"device": None}}, "md126", "/dev/md126"),
])
def test_one_disk_is_chosen_among_devices_that_only_installers_have(site, client, roots, disks, named, chosen):
    installer = Installer(site, client, "install", *(["--var", f"disk={named}"] if named else []))
    for done in in_each_shell(installer, roots, disks, "one_disk"):
        assert (done.returncode, done.stdout) == (0, chosen + "\n"), done
    assert {text.partition(" (")[0] for text in installer.reports()} == {"erasing " + chosen.removeprefix("/dev/")}


@pytest.mark.parametrize("disks, named, reason", [
    ({}, None, "no non-removable disk. Found: none"),
    (MACHINES["SAN only"], None, "no non-removable disk. Found: sda (8 TB ssd, removable)"),
    (TWO, None, "several disks: set the variable disk. Found: nvme0n1 (960 GB nvme), sda (500 GB ssd)"),
    ({"sda": {}}, "sd* $(echo a)&b=100%", "disk=sd* $(echo a)&b=100% is not a rule"),
    ({"sda": {}}, "sd* $(echo a)", "disk sd* $(echo a) does not exist"),
])
def test_no_disk_is_chosen_and_the_reason_is_reported(site, client, roots, disks, named, reason):
    installer = Installer(site, client, "install", *(["--var", f"disk={named}"] if named else []))
    for done in in_each_shell(installer, roots, disks, "one_disk"):
        assert (done.returncode, done.stdout) == (1, ""), done
        assert reason in done.stderr
    reports = installer.reports()
    assert reports and all(report.startswith("failed") and reason in report for report in reports), reports


MIRROR = {"sda": {"device/serial": "LEFT", "holders/md126": "", "holders/md127": ""},
          "sdb": {"device/serial": "RIGHT", "holders/md126": "", "holders/md127": ""},
          "md126": {"device": None, "md/level": "raid1", "md/metadata_version": "external:/md127/0"},
          "md127": {"device": None, "size": 0, "md/level": "container", "md/metadata_version": "external:imsm"}}


def test_a_firmware_mirror_is_listed_instead_of_its_members(site, client, roots):
    installer = Installer(site, client, "install")
    disks = MIRROR | {"sdc": {"device/serial": "DATA", "holders/md0": ""}, "md0": {"device": None, "md/metadata_version": "1.2"}}
    in_each_shell(installer, roots, disks, "true")
    for name, root in zip(("md126", "/dev/md/Volume0", "/dev/md/Volume0"), roots.values()):
        if name != "md126":
            (root / "dev/md").mkdir()
            (root / name[1:]).symlink_to("../md126")
        done = installer.sh(root, "set -eu; . /install.sh; one_disk")
        assert done.returncode == 1 and f"Found: {name} (500 GB firmware raid1), sdc (500 GB ssd, serial=DATA)\n" in done.stderr, done
    assert "/dev/md/Volume0" in installer.reports()[-1]
    assert installer.sh(root, "set -eu; . /install.sh; pxe_disk=/dev/md/Volume0; one_disk").stdout == "/dev/md126\n"


def test_erasing_a_member_of_a_firmware_mirror_is_logged(site, client, roots):
    installer = Installer(site, client, "install", "--var", "disk=serial=LEFT")
    assert {done.stdout for done in in_each_shell(installer, roots, MIRROR, "one_disk")} == {"/dev/sda\n"}
    assert "sda is a member of md126 (500 GB firmware raid1)" in installer.reports()[-1]


def test_the_boot_log_has_the_serial_numbers_of_many_disks(site, client, roots):
    installer, serials = Installer(site, client, "install"), [f"S64FNE0R1234{number:08}" for number in range(5)]
    in_each_shell(installer, roots, {f"nvme{number}n1": {"device/serial": serial} for number, serial in enumerate(serials)}, "one_disk")
    reports = installer.reports()
    assert all(f"serial={serial})" in "".join(reports) for serial in serials), reports
    assert reports[-1].startswith("failed, several disks") and "pxectl boot log" in reports[-1]


def test_wipe_disk_clears_both_ends_of_the_disk_and_of_its_partition(chooser, roots):
    data = b"\xee" * (9 * MIB)
    in_each_shell(chooser, roots, {"sda": {"size": len(data) // 512, "sda1/size": len(data) // 512, "sda1/partition": 1}, "sdb": {}}, "true")
    for root in roots.values():
        (root / "dev/zero").write_bytes(bytes(4 * MIB))
        for name in ("sda", "sda1", "sdb"):
            (root / "dev" / name).write_bytes(data)
        done = chooser.sh(root, "set -eu; . /install.sh; wipe_disk /dev/sda")
        assert (done.returncode, done.stdout) == (0, ""), done
        wiped = bytes(4 * MIB) + data[:MIB] + bytes(4 * MIB)
        assert [(root / "dev" / name).read_bytes() == wanted for name, wanted in (("sda", wiped), ("sda1", wiped), ("sdb", data))] == [True] * 3


@pytest.mark.parametrize("stops", [True, False])
def test_wipe_disk_stops_an_array_that_udev_starts_between_two_writes(chooser, roots, stops):
    """The signature of the array is at the end of the disk. The file /started stands for its entry in holders/."""
    library = """report() { :; }
        dd() { case $* in *seek=0*) [ -e /erased ] || echo md127 >/started ;; *) : >/erased ;; esac; }
        pxe_user() { [ -s /started ] && cat /started; }
        pxe_release() { %s; }""" % (": >/started" if stops else ":")
    for root in roots.values():
        for name in ("started", "erased"):
            (root / name).unlink(missing_ok=True)
    for done in in_each_shell(chooser, roots, {"sda": {}}, f"{library}; wipe_disk /dev/sda"):
        assert (done.returncode, "md127 started on /dev/sda while it was being erased" in done.stderr) == (0 if stops else 1, not stops), done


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


@pytest.mark.parametrize("variables", [[], ["root_password_hash=$6$salt$ha/sh." + "a" * 80, "keyboard=no", "security_mirror=no", "packages=vim jq"]])
@pytest.mark.skipif(platform.freedesktop_os_release()["ID"] != "debian", reason="needs Debian's package user-setup")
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


@pytest.mark.parametrize("holder, reports", [("true", []), ("mkdir -p /sys/block/sda/holders/bcache0", ["failed, /dev/sda is in use by bcache0"])])
def test_debian_wipes_the_disk_or_stops(debian, holder, reports):
    installer, root = debian
    set_disks(root, {"sda": {"size": 16}})
    (root / "dev/zero").write_bytes(bytes(8192))
    (root / "dev/sda").write_bytes(b"\xee" * 8192)
    script = root / "lib/pxecluster/debian.sh"  # debconf does not run here
    script.write_text(script.read_text().replace("\nif [ $# -eq 0 ]", "\nstop() { exit 1; }\nif [ $# -eq 0 ]")
                      .replace("! debconf-set-selections", "! true"))
    done = installer.sh(root, f"{holder}; sh /lib/pxecluster/debian.sh disk")
    assert (done.returncode, set((root / "dev/sda").read_bytes())) == ((1, {0xee}) if reports else (0, {0})), done
    assert [text.partition(", so")[0] for text in installer.reports()[1:]] == ["installing, erasing /dev/sda", *reports]


def test_debian_stops_with_the_reason_if_the_permit_is_refused(debian):
    installer, root = debian
    set_disks(root, {"sda": {"size": 16}})
    (root / "dev/zero").write_bytes(bytes(8192))
    (root / "dev/sda").write_bytes(b"\xee" * 8192)
    installer.node.pxectl("host", "set", installer.client.name, "--profile", "local", "--locked", "yes")
    script = root / "lib/pxecluster/debian.sh"  # debconf does not run here
    script.write_text(script.read_text().replace("\nif [ $# -eq 0 ]", '\nstop() { echo "$1"; exit 1; }\nif [ $# -eq 0 ]'))
    done = installer.sh(root, "sh /lib/pxecluster/debian.sh disk; code=$?; rm /tmp/pxe-permit-refused; exit $code")
    assert (done.returncode, set((root / "dev/sda").read_bytes())) == (1, {0xee}), done
    assert re.fullmatch(r"No disk was changed: no permit to erase /dev/sda: .* is locked.*\n", done.stdout), done


@pytest.mark.parametrize("lines, complaint", [
    (["grub-installer: grub-install: error: embedding is not possible", "grub-installer: error: Running 'grub-install /dev/sda' failed."],
     "grub-install: error: embedding is not possible"),
    (["in-target: E: Unable to locate package vi", "in-target: Setting up libgpg-error0"], "E: Unable to locate package vi")])
def test_debian_reports_the_message_of_the_program_that_failed(debian, lines, complaint):
    installer, root = debian
    lines = ["main-menu[9]: INFO: Menu item 'choose-mirror' selected", "choose-mirror[8]: WARNING **: earlier",
             "main-menu[9]: INFO: Menu item 'step' selected", *lines, "main-menu[9]: WARNING **: Menu item 'step' failed."]
    (root / "var/log/syslog").write_text("".join(f"Jan  1 10:00:00 {line}\n" for line in lines))
    installer.sh(root, "sleep() { :; }; set -- watch; . /lib/pxecluster/debian.sh")
    assert installer.reports() == [f"failed, step step failed: {complaint}"]


def test_debians_partitioner_sees_only_the_chosen_disk(debian):
    installer, root = debian
    devices = root / "var/lib/partman/devices"
    for name in ("sda", "sdaa", "sdb"):
        (devices / f"=dev={name}").mkdir(parents=True)
        (devices / f"=dev={name}/device").write_text(f"/dev/{name}")
    assert installer.sh(root, "echo /dev/sda >/lib/pxecluster/disk; sh /lib/pxecluster/debian.sh hide_other_disks").returncode == 0
    assert os.listdir(devices) == ["=dev=sda"]
