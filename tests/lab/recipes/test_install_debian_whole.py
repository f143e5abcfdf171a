"""Debian's real installer, from an armed host to an SSH login. debian_archive.py builds its mirror, and says which components are stand-ins.

With pytest's --pdb, `socat - UNIX:shell` in the test's directory gives a shell in the installer, once the stand-in for the partitioner has started.
"""

import hashlib
import os
import shutil
import socket

import pytest
from bonds import FIRST_BOOT, BondedServer, add_vlan, without_prefixes
from debian_archive import SUITE, UPDATE_SUFFIX, UPDATED, installation_mirror
from debian_mirror import ADDRESS, Mirror
from disk_images import MIB
from installer_root import NETBOOT, write
from open_vswitch import BondedMachine, Switch

from lab import PREFIX, run, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.release]
HASH = "$6$salt$" + "Xy0/z." * 14 + "a1"
OLD_SYSTEM = "Old Linux"
INSTALLATION = 2 * 3600  # seconds; the recipe's time limit
# For the speed of the emulation, and because the lab has no name server.
FAST = ("base-installer/kernel/image=linux-image-cloud-amd64 base-installer/initramfs-tools/driver-policy=dep "
        f"clock-setup/ntp-server={ADDRESS} norandmaps mitigations=off no_timer_check")


def write_old_system(disk, size):
    """A disk whose one partition has a system that os-prober recognises."""
    tree = disk.with_suffix(".tree")
    for path, text in {"etc/os-release": f'NAME="{OLD_SYSTEM}"\nPRETTY_NAME="{OLD_SYSTEM}"\n', "etc/fstab": "LABEL=old / ext4 defaults 0 1\n",
                       "lib/ld-linux.so.2": "", "boot/vmlinuz-1.0": "kernel", "boot/initrd.img-1.0": "initrd"}.items():
        write(tree / path, text)
    disk.write_bytes(b"old data" * (6 * MIB))
    os.truncate(disk, size)
    run("sfdisk", disk, input="start=1MiB, size=32MiB, bootable\n")
    run("mke2fs", "-t", "ext4", "-F", "-L", "old", "-d", tree, "-E", f"offset={MIB},nodiscard", disk, "32M")


class Server:
    """A host and its machine. Both of its disks have an old system; vdb is to be installed. On a switch, it has two cards."""

    def __init__(self, lab, directory, firmware, switch):
        self.lab, self.directory, number = lab, directory, next(lab.numbers)
        self.name, self.other_disk, disk = f"n{number:02}", directory / "vda", directory / "vdb"
        write_old_system(self.other_disk, 48 * MIB)
        write_old_system(disk, 8192 * MIB)
        self.old_data = self.other_disk_digest()
        macs = [f"52:54:00:73:{card:02x}:{number:02x}" for card in ((1, 2) if switch else (1,))]
        hardware = {"memory": 1024, "screen": True, "disk": disk, "other_disks": [self.other_disk],
                    "qemu": ["-monitor", f"unix:{directory}/monitor,server,nowait", "-serial", f"unix:{directory}/shell,server,nowait"]}
        self.machine = (BondedMachine(switch, self.name, macs, firmware, **hardware) if switch else
                        lab.machine(self.name, macs[0], firmware, **hardware))
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "Kim's laptop", "-f", directory / "key")
        self.ip = f"{PREFIX}.{50 + number}"
        self.node.pxectl("host", "add", self.name, *(f"--mac={mac}" for mac in macs), "--ip", self.ip, "--profile", "local", "--var", "disk=vdb")

    @property
    def node(self):
        return self.lab.living()[0]

    def other_disk_digest(self):
        return hashlib.sha256(self.other_disk.read_bytes()).digest()

    def start_installer(self, args="", *options):
        """With a profile of its own; `options` are for add-os."""
        profile = f"install-{self.name}"
        variables = {"mirror": ADDRESS, "security_mirror": ADDRESS, "mirror_key": (installation_mirror() / "key.asc").read_text(),
                     "ssh_key": (self.directory / "key.pub").read_text().strip()}
        self.node.pxectl("profile", "add-os", profile, "--image", "debian", "--args", f"{FAST} {args}".strip(), *options,
                         *(word for name, value in variables.items() for word in ("--var", f"{name}={value}")))
        self.node.pxectl("boot", "once", self.name, profile)
        self.machine.start()

    def once(self):
        return self.node.json("boot", "show", self.name)

    def wait_until(self, what, is_reached):
        """Returns the one-time boot. If that ends otherwise, the test fails at once."""
        def reached():
            once = self.once()
            assert is_reached(once) or once["state"] in ("ONCE_ARMED", "ONCE_CLAIMED"), once
            return once if is_reached(once) else None
        return wait_for(what, reached, timeout=INSTALLATION, every=2)

    def wait_for_phase(self, phase):
        return self.wait_until(f"the phase {phase}", lambda once: once["phase"] == f"PHASE_{phase}")

    def press_enter(self):
        with socket.socket(socket.AF_UNIX) as monitor:
            monitor.connect(str(self.directory / "monitor"))
            monitor.sendall(b"sendkey ret\n")
            with monitor.makefile("rb") as replies:
                next(line for line in replies if line.startswith(b"(qemu) "))

    def wait_for_restart(self):
        """QEMU ends when the machine restarts."""
        wait_for("the installer to restart the machine", lambda: self.machine.process.poll() is not None, timeout=INSTALLATION, every=2)
        self.machine.stop()

    def boot(self):
        """The machine starts from the network again, and continues with its disk."""
        if self.machine.firmware != "bios":
            self.machine.variables = shutil.copy(self.lab.dir / f"{self.name}.vars", self.directory / "variables")
        self.machine.start()
        wait_for("an SSH login", lambda: self.ssh("echo here", check=False), timeout=900, every=5)

    def ssh(self, command, check=True):
        return self.node.exec("ssh", "-F", "none", "-i", self.directory / "key", "-o", "BatchMode=yes", "-o", "StrictHostKeyChecking=no",
                              "-o", "UserKnownHostsFile=/dev/null", "-o", "ConnectTimeout=30", f"root@{self.ip}", command, check=check).stdout.strip()


@pytest.fixture(scope="module")
def site(lab):
    node = lab.nodes[0]
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "debian", NETBOOT, timeout=600)


@pytest.fixture
def mirror(lab):
    with Mirror(lab, installation_mirror()) as mirror:
        yield mirror


@pytest.fixture
def has_bond():
    return False


@pytest.fixture
def server(healthy, site, mirror, tmp_path, firmware, has_bond):
    healthy.nodes[0].pxectl("cluster", "set", "syslog=yes", "domain=")
    server = Server(healthy, tmp_path, firmware, Switch(healthy) if has_bond else None)
    yield server
    server.machine.stop()
    print(server.node.pxectl("boot", "log", server.name, check=False).stdout[-8000:], server.machine.console()[-2000:])
    shutil.rmtree(tmp_path)


def check_system(server):
    """What holds for every installation."""
    once = server.once()
    assert (once["phase"], once["tries"], len(once["erasures"])) == ("PHASE_SUCCEEDED", 1, 1), once
    assert server.ssh("hostname") == server.name
    arguments = server.ssh("cat /proc/cmdline").split()
    assert "mitigations=off" in arguments
    assert not [word for word in arguments if word.startswith(("url=", "auto=", "log_host=", "initrd=", "fb=", "base-installer/"))]
    assert server.ssh(f"dpkg-query --show {UPDATED}").endswith(UPDATE_SUFFIX)
    server.ssh("apt-get update --error-on=any")  # with the mirror's key
    assert OLD_SYSTEM in server.ssh("os-prober") and OLD_SYSTEM not in server.ssh("cat /boot/grub/grub.cfg")
    assert server.other_disk_digest() == server.old_data


@pytest.mark.parametrize("firmware", ["bios"])
def test_an_installation_survives_its_node_and_a_dialog_that_is_answered(healthy, server, mirror):
    server.start_installer("net.ifnames=0")
    server.wait_until("the installer to report a step", lambda once: once["progress"] not in ("", "the installer has started"))
    serving, = (node for node in healthy.nodes if "debian.sh" in node.logged())
    serving.kill()
    healthy.leader()
    server.wait_for_phase("ERASING")
    mirror.hidden.append(f"{SUITE}-updates")
    text = server.wait_for_phase("FAILED")["text"]
    assert "dialog in step apt-setup-udeb: Cannot access repository: E: The repository" in text and f"{SUITE}-updates" in text
    server.press_enter()
    server.wait_for_restart()
    server.boot()
    check_system(server)
    assert f" {server.ip}/24 " in server.ssh("ip -o address show eth0")
    assert server.ssh("grep ^127.0.1.1 /etc/hosts").split() == ["127.0.1.1", server.name]


@pytest.mark.parametrize("firmware, has_bond", [("uefi", True)], ids=["uefi"])
def test_an_installation_with_secrets_and_a_bond_from_a_mirror_without_release_updates(server, mirror):
    """The installed system has the files for systemd-networkd."""
    addresses = {0: [f"{server.ip}/24"], 30: ["10.30.0.50/24", "fd00:30::50/64"], 40: ["10.40.0.50/24", "fd00:40::50/64"]}
    add_vlan(server.machine.switch, 30, "dhcp")
    add_vlan(server.machine.switch, 40, "static")
    server.node.pxectl("host", "set", server.name, "--bond", "lacp", "--ip", without_prefixes(addresses), "--var", f"first_boot={FIRST_BOOT}")
    bonded = BondedServer(server.machine, server.machine.mac, addresses, server.ssh)
    mirror.hidden.append(f"{SUITE}-updates")
    server.node.pxectl("cluster", "set", "domain=lab.example")
    for name, value in {"root_password_hash": HASH, "join_token": "token-0123456789"}.items():
        server.node.pxectl("secret", "set", name, "-", input=value)
    server.start_installer("console=ttyS0", "--secret", "root_password_hash", "--secret", "join_token")
    server.wait_for_phase("SUCCEEDED")
    server.wait_for_restart()
    server.boot()
    wait_for("the report of the first boot", lambda: server.once()["first_boot"]["state"] != "FIRST_BOOT_PENDING", timeout=900, every=2)
    assert server.once()["first_boot"]["state"] == "FIRST_BOOT_SUCCEEDED", server.once()
    bonded.check_two_boots()
    check_system(server)
    assert server.ssh("hostname --fqdn") == f"{server.name}.lab.example"
    assert server.ssh("getent shadow root").split(":")[1] == HASH
    assert server.ssh("cat /etc/join-token") == "token-0123456789"
    assert f"{SUITE}-updates" not in server.ssh("cat /etc/apt/sources.list")


@pytest.mark.parametrize("firmware", ["bios"])
def test_the_installer_stops_at_two_disks(server):
    server.node.pxectl("host", "set", server.name, "--var", "disk=")
    before = server.machine.disk.stat().st_mtime_ns
    server.start_installer()
    assert "several disks" in server.wait_for_phase("FAILED")["text"]
    assert (server.machine.disk.stat().st_mtime_ns, server.other_disk_digest()) == (before, server.old_data)
