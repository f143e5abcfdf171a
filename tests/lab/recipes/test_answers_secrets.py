"""The shipped recipes with --secret. Each installer of test_answers.py takes its answers from the seed of a one-time boot, which then
ends as a success. A real initrd of initramfs-tools carries the seed to the root file system, and with PXE_ROOTS so does one of dracut."""

import json
import os
import re
import shutil

import pytest
import test_answers
from conftest import ROOT
from installer_root import Installer, make_root
from installer_shell import InstallerShell
from test_answers import HASH, KEYS, Target, make_medium

from lab import run, wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

AWKWARD = HASH + " Kim's \"x\": #1 $(id) `id` \\n <a&b> ]]> %end {{mac}} zoë"
INSTALLERS = {name: test_answers.CHOOSING[name] for name in ("ubuntu", "rhel", "opensuse", "agama", "fedora-coreos")}
SIBLINGS = {"ubuntu-netboot": "ubuntu", "rhel-netinst": "rhel", "opensuse-net": "opensuse", "agama-online": "agama"}
SECRET = ["--secret", "root_password_hash"]
DROP_IN = "/etc/systemd/system/initrd-switch-root.service.d/pxecluster.conf"


def push(node, recipe, tmp_path):
    if node.pxectl("image", "show", recipe, check=False).returncode != 0:
        node.pxectl("image", "push", recipe, make_medium(recipe, tmp_path / "medium"))


def required_options(node, recipe, tmp_path):
    """A medium without packages takes them from the image of its sibling."""
    if recipe not in SIBLINGS:
        return []
    push(node, SIBLINGS[recipe], tmp_path / "sibling")
    return ["--var", f"mirror=http://{node.ip}/{SIBLINGS[recipe]}", "--var", "iso_url=http://mirror.example/a.iso"]


def arm(node, name, mac, secrets, before_arming=lambda: None):
    node.pxectl("host", "add", name, "--mac", mac, "--ip", "auto", "--profile", "local")
    for secret, value in secrets.items():
        node.pxectl("secret", "set", secret, "-", "--for", name, input=value)
    before_arming()
    node.pxectl("--yes", "boot", "once", name, name)


def ended(node, name, **kwargs):
    def once():
        shown = node.json("boot", "show", name)
        return shown if shown["state"] in ("ONCE_DONE", "ONCE_FAILED") else None
    return wait_for(f"the boot of {name} to end", once, **kwargs)


class SeededTarget(Target):
    """A machine in a one-time boot with secrets. It has its boot script; load() does the rest of the boot loader's work."""

    def __init__(self, lab, client, tmp_path, recipe, secrets, *options, disks=("sda",), before_arming=lambda node, client: None):
        self.node, self.client = lab.nodes[0], client
        push(self.node, recipe, tmp_path)
        self.node.pxectl("profile", "add-os", client.name, "--image", recipe, *options)
        arm(self.node, client.name, client.mac, secrets, lambda: before_arming(self.node, client))
        lab.wait_ticket_key()
        assert client.udhcpc()
        self.shell = InstallerShell(client, tmp_path / "root", disks)
        self.script = self.get(f"http://{self.node.ip}/boot/{client.mac}.ipxe").replace("${base}", f"http://{self.node.ip}")
        self.args = re.search(r"^kernel (.*?) \|\|", self.script, re.M)[1]
        self.shell.write("/proc/cmdline", self.args + "\n")

    def load(self, root=None):
        """Unpacks the archives that the node generates, as the kernel does. Returns the paths of their files."""
        root, names = root or self.shell.root, []
        for url in dict.fromkeys(re.findall(r"http://[^/\s]+/(?:@|%40)(?:cpio|seed)/\S+", self.script)):
            self.get(url, "-o", self.shell.root.parent / "part")
            names += run("cpio", "-iduv", "--quiet", "-F", self.shell.root.parent / "part", cwd=root).stderr.split()
        return [root / name for name in names if (root / name).is_file()]

    def start(self):
        """Loads the seed. If the initramfs has a hook, that runs, and only /run is left of the initramfs."""
        files, shell = self.load(), self.shell
        shell.path("/run").mkdir()
        self.initramfs = {"/" + file.name: file.read_text() for file in files}  # Anaconda reads its kickstart before it leaves
        if shell.path(DROP_IN).exists():
            assert shell.script(re.search(r"^ExecStartPre=(.*)", shell.read(DROP_IN), re.M)[1])
        elif shell.path("/conf/param.conf").exists():
            assert shell.script("set -e; . /conf/param.conf; . /conf/param.conf")
        else:
            return self
        assert shell.path("/run/pxecluster").stat().st_mode & 0o777 == 0o700
        for file in files:
            file.unlink()
        return self

    def follow(self, argument, name=""):
        local = re.search(rf" {re.escape(argument.replace('nocloud-net', 'nocloud'))}file:(\S+)", self.args)
        if local and argument == "inst.ks=":
            return self.initramfs[local[1]]
        return self.shell.read(local[1] + name) if local else super().follow(argument, name)

    def result(self):
        return ended(self.node, self.client.name)

    def public_texts(self):
        """What the machine can fetch without the ticket, and what a viewer of the cluster sees."""
        name = self.client.name
        urls = [f"http://{self.node.ip}/t/{self.client.mac}/{each['name']}" for each in self.node.json("profile", "show", name)["templates"]]
        shown = [self.node.pxectl("-o", "json", *words, name).stdout for words in (("profile", "show"), ("boot", "log"), ("boot", "show"))]
        return "".join([self.script, self.client.run("curl", "-s", "--noproxy", "*", *urls).stdout, *shown])


@pytest.fixture
def target(lab, client, tmp_path):
    return lambda *args, **kwargs: SeededTarget(lab, client, tmp_path, *args, **kwargs)


@pytest.mark.parametrize("recipe", [*INSTALLERS, *SIBLINGS])
def test_the_secret_reaches_the_installer_unchanged_and_the_boot_succeeds(lab, target, tmp_path, recipe):
    required = required_options(lab.nodes[0], recipe, tmp_path)
    machine = target(recipe, {"root_password_hash": AWKWARD + "\n"}, *SECRET, "--var", f"ssh_key={KEYS[1]}", *required).start()
    assert HASH not in machine.public_texts()
    applied = INSTALLERS[SIBLINGS.get(recipe, recipe)](machine)
    assert (applied["hash"], applied["keys"], applied["disks"]) == (AWKWARD, KEYS[1:], ["/dev/sda"])
    assert machine.result()["state"] == "ONCE_DONE"
    assert HASH not in machine.public_texts()
    if recipe == "ubuntu":
        assert list(machine.shell.path("/target/etc/sudoers.d").iterdir()) == []
    if recipe == "fedora-coreos":
        assert run("ignition-validate", machine.shell.path("/tmp/config.ign")).stdout == ""


@pytest.mark.parametrize("recipe", [*INSTALLERS, *SIBLINGS])
def test_a_join_token_is_stored_for_root_alone(lab, target, tmp_path, recipe):
    machine = target(recipe, {"join_token": AWKWARD}, "--secret", "join_token", *required_options(lab.nodes[0], recipe, tmp_path)).start()
    family = SIBLINGS.get(recipe, recipe)
    machine.shell.path("/etc").mkdir(exist_ok=True)
    assert INSTALLERS[family](machine) is not None
    assert test_answers.stored_join_token(machine.shell, family) == (AWKWARD + "\n", 0o600)
    assert machine.result()["state"] == "ONCE_DONE" and HASH not in machine.public_texts()


@pytest.mark.parametrize("recipe", ["ubuntu", "opensuse", "agama", "fedora-coreos"])
def test_a_secret_of_several_lines_stays_one_value(target, recipe):
    value = "first\nruncmd: [reboot]\n\t</user_password>\n|||"
    assert INSTALLERS[recipe](target(recipe, {"root_password_hash": value}, *SECRET).start())["hash"] == value


@pytest.mark.parametrize("recipe, value", [("rhel", HASH + "\nzerombr"), ("debian", HASH + "\nd-i a/b string c"), ("debian", HASH + "\\nb")])
def test_a_secret_that_the_format_cannot_hold_is_not_delivered(target, recipe, value):
    machine = target(recipe, {"root_password_hash": value}, *SECRET)
    reply = machine.client.run("curl", "-s", "--noproxy", "*", "-w", " %{http_code}", re.search(r"http://\S*seed/\S+", machine.script)[0]).stdout
    assert not reply.endswith(" 200") and HASH not in reply + machine.public_texts()
    once = machine.result()
    assert once["state"] == "ONCE_FAILED" and "secret.root_password_hash" in once["text"], once


@pytest.mark.parametrize("recipe", INSTALLERS)
def test_a_failure_ends_the_boot_as_failed(target, recipe):
    machine = target(recipe, {"root_password_hash": HASH}, *SECRET, disks=["sda", "sdb"]).start()
    assert INSTALLERS[recipe](machine) is None
    once = machine.result()
    assert once["state"] == "ONCE_FAILED" and "several disks" in once["text"], once


def test_autoyast_reports_from_the_installed_system_which_has_no_seed(target):
    machine = target("opensuse", {"root_password_hash": HASH}, *SECRET).start()
    machine.shell.write("/tmp/profile/autoinst.xml", profile := machine.follow("autoyast="))
    assert machine.shell.script(re.search(r"<!\[CDATA\[(.*)\]\]>", profile, re.S)[1])
    machine.shell.path("/phone-home.url").unlink()
    assert machine.shell.script("sh /update/900/install/update.post2 /update/900/install")
    assert machine.result()["state"] == "ONCE_DONE"


def test_own_answers_may_use_any_secret(target, tmp_path):
    answers = tmp_path / "my.cfg"
    answers.write_text((ROOT / "deploy/systems/common/ks.cfg").read_text().replace(
        "# Keep this the last", "%post\nprintf %s {{secret.api_key|word}} > /token\n%end\n# Keep this the last"))
    machine = target("rhel", {"api_key": AWKWARD}, "--answers", answers).start()
    assert test_answers.anaconda(machine)["hash"] == "--lock"
    assert machine.shell.read("/token") == AWKWARD and machine.result()["state"] == "ONCE_DONE"


# Needs the functions of install.sh. The tests that use it skip the choice of a disk, which would request the permit.
PERMIT = 'pxe_request 120 "phone-home/${pxe_phone_home#*/phone-home/}?status=permit&$pxe_boot" /dev/null'


@pytest.mark.parametrize("steps, state", [
    (f"(. /lib/pxecluster/install.sh; {PERMIT}); cd /usr/lib/finish-install.d; ./94pxecluster; ./96pxecluster", "ONCE_DONE"),
    ("echo \"main-menu[9]: WARNING **: Menu item 'choose-mirror' failed.\" >>/var/log/syslog", "ONCE_FAILED")], ids=["ok", "watcher"])
def test_the_programs_of_debians_installer_load_the_preseed_and_report(target, tmp_path, steps, state):
    value = AWKWARD.replace("\\", "")
    machine = target("debian", {"root_password_hash": value, "join_token": AWKWARD}, *SECRET, "--secret", "join_token",
                     "--var", f"ssh_key={KEYS[1]}")
    root = make_root(tmp_path / "installer", "debian-installer")
    machine.load(root)
    assert " url=" not in machine.args and " auto=" not in machine.args
    (root / "dev").mkdir(exist_ok=True)
    (root / "dev/null").touch()
    (root / "bin/mountmedia").write_text("#!/bin/sh\n")  # it looks for disks for 5 s before each file is read
    (root / "ask").write_text('#!/bin/sh\n. /usr/share/debconf/confmodule\ndb_get passwd/root-password-crypted\nprintf %s "$RET" >/answer\n')
    (root / "ask").chmod(0o755)
    done = Installer.sh(machine, root, f"""set -e; export DEBIAN_FRONTEND=none; mkdir -p /target/boot/grub
        debconf-loadtemplate d-i /var/lib/dpkg/info/*.templates
        /lib/debian-installer-startup.d/S30initrd-preseed; /ask
        echo "main-menu[9]: INFO: Menu item 'choose-mirror' selected" >/var/log/syslog
        echo menuentry >/target/boot/grub/grub.cfg; {steps}""")
    assert done.returncode == 0, done
    assert (root / "answer").read_text() == value
    assert machine.result()["state"] == state
    if state == "ONCE_DONE":
        assert (root / "target/root/.ssh/authorized_keys").read_text() == KEYS[1] + "\n"
        token = root / "target/etc/join-token"
        assert (token.read_text(), token.stat().st_mode & 0o777) == (AWKWARD + "\n", 0o600)
    shutil.rmtree(root)


# The stand-in for an installer: it reports a success if the answer file has arrived.
INIT = """#!/bin/sh
modprobe virtio_net
for card in /sys/class/net/e*; do ip link set "${card##*/}" up; ip address add %s/24 dev "${card##*/}"; done
wget -O /run/install.sh %s && . /run/install.sh
if grep -qF '%s' /run/pxecluster/%s; then %s; report ok; fi
echo "the stand-in has finished"
sleep 3600
"""


def check_the_seed_reaches_the_root(lab, medium, answers, args, make_disk):
    """`make_disk` takes the text of the stand-in, and returns the disk with the root file system."""
    node, number = lab.nodes[0], next(lab.numbers)
    name, mac = f"seed{number}", f"52:54:00:73:01:{number:02x}"
    node.pxectl("image", "push", name, medium, timeout=600)
    node.pxectl("profile", "add-os", name, *SECRET, "--args", f"{args} console=ttyS0 no_timer_check")
    arm(node, name, mac, {"root_password_hash": HASH})
    disk = make_disk(INIT % (node.json("host", "show", name)["ip"], f"http://{node.ip}/t/{mac}/install.sh", HASH, answers, PERMIT))
    machine = lab.machine(name, mac, "bios", memory=768, disk=disk)
    machine.start()
    try:
        wait_for("the stand-in", lambda: "the stand-in has finished" in machine.console(), timeout=1200, every=1)
        assert ended(node, name)["state"] == "ONCE_DONE"
    finally:
        print(machine.last_words())
        machine.stop()


@pytest.mark.vm
@pytest.mark.needs("cloud image")
def test_initramfs_tools_carries_the_seed_to_the_root(bootable, tmp_path):
    """The kernel, the initrd and the root file system are those of a Debian disk image."""
    medium, disk = make_medium("ubuntu", tmp_path / "medium"), tmp_path / "disk"
    run("qemu-img", "convert", "-O", "raw", run(ROOT / "tests/cloud-image", timeout=3600).stdout.strip(), disk)
    root = f"{disk}?offset={512 * json.loads(run('sfdisk', '--json', disk).stdout)['partitiontable']['partitions'][0]['start']}"
    run("debugfs", "-R", f"rdump /boot {tmp_path}", root)
    for pattern, path in ("vmlinuz-*", "casper/vmlinuz"), ("initrd.img-*", "casper/initrd"):
        shutil.move(next(tmp_path.glob(f"boot/{pattern}")), medium / path)

    def make_disk(init):
        (tmp_path / "init").write_text(init)
        (tmp_path / "init").chmod(0o755)
        run("debugfs", "-w", "-f", "-", root, input=f"write {tmp_path}/init stand-in\ncd usr/bin\nwrite {shutil.which('busybox')} wget\n")
        return disk
    check_the_seed_reaches_the_root(bootable, medium, "user-data", "boot=local root=LABEL=root fsck.mode=skip init=/stand-in", make_disk)
    disk.unlink()


@pytest.mark.vm
@pytest.mark.skipif("PXE_ROOTS" not in os.environ, reason="left to --long")
def test_dracut_carries_the_seed_to_the_root(bootable, tmp_path):
    medium, root = make_medium("rhel", tmp_path / "medium"), tmp_path / "root"
    run("tar", "-C", tmp_path, "-xf", run(ROOT / "tests/root-tree", "bookworm", timeout=1800).stdout.strip(), "./boot", timeout=300)
    for pattern, path in ("vmlinuz-*", "images/pxeboot/vmlinuz"), ("dracut.img", "images/pxeboot/initrd.img"):
        shutil.move(next(tmp_path.glob(f"boot/{pattern}")), medium / path)
    for folder in ("bin", "sbin", "etc", "dev", "proc", "sys", "run"):
        (root / folder).mkdir(parents=True)
    shutil.copy(shutil.which("busybox"), root / "bin")
    for program in ("sh", "cat", "grep", "ip", "ls", "sed", "sleep", "tr", "wget"):
        (root / "bin" / program).symlink_to("busybox")
    (root / "etc/os-release").write_text("ID=stand-in\n")

    def make_disk(init):
        (root / "sbin/init").write_text(init)
        (root / "sbin/init").chmod(0o755)
        run("mksquashfs", root, tmp_path / "disk", "-quiet")
        return tmp_path / "disk"
    check_the_seed_reaches_the_root(bootable, medium, "ks.cfg", "root=/dev/vda rootfstype=squashfs", make_disk)
