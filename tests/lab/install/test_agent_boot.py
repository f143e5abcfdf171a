"""The agent in real machines: from Debian's packages and a cloud image to an SSH login."""

import contextlib
import os
import signal

import ipv6
import pytest
from conftest import ROOT
from controllers import Ipmi
from disk_images import add_agent, make_image
from guest6 import without_ipv4
from rollout_api import Rollouts
from test_agent_seed import SYSTEM, Machine
from test_seed_partition import has_seed

from lab import DISK_MARKER, LabError, make_disk, run, spawn, wait_for

pytestmark = [pytest.mark.full, pytest.mark.vm, pytest.mark.needs("cloud image")]

BOOT_S = 1200
CANARY_S = 60  # the test waits this long for a system that never starts; the firmware must reach its script within it, too
DATA = "data of another disk\n" * 51200


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(node_addresses=True, service=False, name="pxa") as made:
        node = made.nodes[0]
        run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", made.dir / "key")
        (made.dir / "user-data").write_text("#cloud-config\nwrite_files: [{path: /etc/greeting, content: 'hello {{name}}'}]\n")
        add_agent(node, timeout=BOOT_S)
        node.pxectl("profile", "set", "inspect", "--args", "console=ttyS0")
        node.pxectl("profile", "add", "debian", "--disk-image", run(ROOT / "tests/cloud-image", timeout=3600).stdout.strip(),
                    "--args", "console=ttyS0", "--var", f"ssh_key={(made.dir / 'key.pub').read_text()}",
                    "--template", f"user-data={made.dir / 'user-data'}", timeout=BOOT_S)
        made.rollouts = Rollouts(made)
        yield made


@contextlib.contextmanager
def machine_with_two_disks(lab, firmware, *options, qemu=(), **more):
    """The smaller one holds data, which must stay as it is."""
    number = next(lab.numbers)
    disk, other = lab.dir / f"disk{number}", lab.dir / f"other{number}"
    run("truncate", "-s", "2G", disk)
    other.write_text(DATA)
    machine = lab.machine(f"m{number}", f"52:54:00:7a:39:{number:02x}", firmware, memory=1024, disk=disk, **more,
                          qemu=["-drive", f"file={other},format=raw,if=none,id=other", "-device", "nvme,drive=other,serial=DATA1", *qemu])
    lab.nodes[0].pxectl("host", "add", machine.name, "--mac", machine.mac, "--ip", f"10.77.0.{50 + number}", "--profile", "local", *options)
    try:
        yield machine
    except LabError as error:
        raise LabError(f"{error}\n{machine.console()[-3000:]}") from None
    finally:
        machine.stop()
        disk.unlink()
    assert other.read_text() == DATA


def wait_until(machine, what, condition):
    wait_for(what, lambda: condition() or "pxe-agent: stopped" in machine.console() or machine.process.poll() is not None, BOOT_S)
    assert condition(), machine.console()[-3000:]


def wait_for_reboot(machine):
    wait_until(machine, "a reboot", lambda: machine.process.poll() is not None)
    assert "Restarting system" in machine.console(), machine.console()[-3000:]


def power_cycle(machine):
    """UEFI keeps its variables."""
    machine.stop()
    if machine.firmware != "bios":
        machine.variables = (machine.lab.dir / f"{machine.name}.vars").rename(machine.lab.dir / f"{machine.name}.kept")
    machine.start()


def wait_for_writing(machine):
    wait_until(machine, "the write", lambda: "erasing /dev/vda" in machine.console() and machine.disk.stat().st_blocks > 40000)


def kill_the_serving_node(lab, machine):
    """Returns whether a node was serving. The agent changes nodes between ranges, so the machine is paused meanwhile."""
    machine.process.send_signal(signal.SIGSTOP)
    try:
        node = next((node for node in lab.living() if node.counters()["http_active"]), None)
        if node is not None:
            node.kill()
        return node is not None
    finally:
        machine.process.send_signal(signal.SIGCONT)


def finish_without_the_serving_node(lab, machine, rollout):
    """Returns a node that is left."""
    wait_for("a download", lambda: kill_the_serving_node(lab, machine))
    wait_for_reboot(machine)
    assert "resuming at byte" in machine.console()
    node = lab.living()[0]
    assert "installed" in node.pxectl("boot", "show", machine.name, "--wait").stdout
    assert "verifying /dev/vda" in node.pxectl("boot", "log", machine.name).stdout
    assert "No problems found" in run("sgdisk", "--verify", machine.disk).stdout and not has_seed(machine.disk)
    assert lab.rollouts.states(rollout) == ["RESTARTING"]
    return node


def test_an_installation_survives_a_power_cut_and_the_loss_of_its_node(healthy):
    """test_tutorial.py logs in to such a BIOS machine."""
    node = healthy.nodes[0]
    node.pxectl("profile", "set", "debian", "--chain", "ipxe")
    with machine_with_two_disks(healthy, "bios", "--var", "disk=size=1GB..") as machine:
        rollout = healthy.rollouts.start([machine.name], "debian", until_booted=True)
        machine.start()
        wait_for_writing(machine)
        machine.stop()
        assert node.json("boot", "show", machine.name)["state"] == "ONCE_CLAIMED"
        for each in healthy.nodes:  # the download that was cut would count as active for two minutes
            each.exec("ss", "--tcp", "--kill", "state", "established", "sport", "=", "80")
        wait_for("that download to end", lambda: not any(each.counters()["http_active"] for each in healthy.nodes))
        os.truncate(machine.disk, 0)  # so that the next write shows
        os.truncate(machine.disk, 2 << 30)
        machine.start()
        wait_for_writing(machine)
        finish_without_the_serving_node(healthy, machine, rollout)


def test_an_installation_with_secure_boot_survives_the_loss_of_its_node_and_ends_in_an_ssh_login(healthy, client):
    healthy.nodes[0].pxectl("profile", "set", "debian", "--chain", "shim")
    with machine_with_two_disks(healthy, "uefi-secure", "--var", "disk=size=1GB..") as machine:
        rollout = healthy.rollouts.start([machine.name], "debian", until_booted=True)
        machine.start()
        wait_for_writing(machine)
        node = finish_without_the_serving_node(healthy, machine, rollout)

        power_cycle(machine)
        assert client.udhcpc()
        ssh = ["ssh", "-F", "none", "-i", healthy.dir / "key", "-oBatchMode=yes", "-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=/dev/null",
               "-oConnectTimeout=30", f"debian@{node.json('host', 'show', machine.name)['ip']}"]
        wait_until(machine, "an SSH login", lambda: client.run(*ssh, "true", check=False).returncode == 0)
        name, size, greeting = client.run(*ssh, "hostname; findmnt -nbo SIZE /; cat /etc/greeting").stdout.splitlines()
        assert (name, greeting) == (machine.name, f"hello {machine.name}")
        assert int(size) > 1.8e9, "the seed partition must not keep the root from growing"
        wait_for("the rollout to see the system", lambda: healthy.rollouts.states(rollout) == ["DONE"])


def test_the_agents_own_kernel_stores_the_seed_in_btrfs_and_xfs(healthy, tmp_path):
    node = healthy.nodes[0]
    with machine_with_two_disks(healthy, "bios", "--var", "disk=size=1GB..") as machine:
        files = Machine(node, machine, tmp_path)
        files.disk = machine.disk
        root = files.filesystem(f"btrfs subvolume create root; cd root; {SYSTEM}; echo 'LABEL=var /var xfs rw' >>etc/fstab", "btrfs")
        image = files.make_image(root, files.filesystem("mkdir lib", "xfs", "var"), files.filesystem(":", label="boot"))
        node.pxectl("profile", "add", "mixed", "--disk-image", image, "--args", "console=ttyS0", "--var-file", f"ssh_key={healthy.dir}/key.pub")
        node.pxectl("boot", "once", machine.name, "mixed")
        machine.start()
        wait_for_reboot(machine)
        assert not has_seed(machine.disk), machine.console()[-3000:]
        files.check_found(files.mount(options="ro,subvol=root"), files.mount(1, "var"))


def test_a_canary_whose_image_cannot_boot_stops_the_rollout(healthy):
    """The image's boot sector prints a line and halts."""
    node, rollouts = healthy.nodes[0], healthy.rollouts
    image = make_image(healthy.dir / "broken.raw", "mbr")
    with image.open("r+b") as file:
        file.write(make_disk(healthy.dir / "sector").read_bytes()[:440])
    node.pxectl("profile", "add", "broken", "--disk-image", image, "--args", "console=ttyS0",
                "--var", f"ssh_key={(healthy.dir / 'key.pub').read_text()}")
    node.pxectl("host", "add", "second", "--mac", "52:54:00:7a:39:ff", "--profile", "local")
    with machine_with_two_disks(healthy, "bios", "--var", "disk=size=1GB..") as machine:
        number = rollouts.start([machine.name, "second"], "broken", canaries=1, until_booted=True, time_limit_s=CANARY_S)
        machine.start()
        wait_for_reboot(machine)
        power_cycle(machine)
        wait_until(machine, "the boot sector", lambda: DISK_MARKER in machine.console())
        wait_for("the canary's result", lambda: rollouts.states(number)[0] != "RESTARTING", BOOT_S)
        table = rollouts.show(number)
    (rollout,), (canary, second) = table["rollouts"], table["hosts"]
    assert (canary["state"], canary["cause"], canary["boot"]["state"]) == ("ROLLOUT_HOST_FAILED", "ROLLOUT_CAUSE_NOT_BOOTED", "ONCE_DONE"), canary
    assert (rollout["state"], rollout["stop"]) == ("ROLLOUT_PAUSED", "ROLLOUT_STOP_CANARY")
    assert (second["state"], second["attempts"]) == ("ROLLOUT_HOST_WAITING", 0)


def test_an_ambiguous_rule_writes_nothing(healthy):
    """The third disk has the kernel's flag `removable`, as some RAID volumes have."""
    node = healthy.nodes[0]
    raid = ["-blockdev", "null-co,node-name=raid,read-zeroes=on", "-device", "virtio-scsi-pci", "-device", "scsi-hd,drive=raid,removable=on"]
    node.pxectl("profile", "set", "debian", "--chain", "ipxe")
    with machine_with_two_disks(healthy, "bios", qemu=raid) as machine:
        node.pxectl("boot", "once", machine.name, "debian")
        machine.start()
        done = node.pxectl("boot", "show", machine.name, "--wait", check=False, timeout=BOOT_S)
        assert done.returncode == 1 and "3 non-removable disks: set the variable disk" in done.stdout + done.stderr, done
        assert "FAILED: 3 non-removable disks" in machine.console() and machine.disk.stat().st_blocks == 0


def test_an_image_for_another_architecture_writes_nothing(healthy):
    node, image = healthy.nodes[0], make_image(healthy.dir / "arm64.raw")
    esp = ("-i", f"{image}@@1M")
    run("mformat", *esp, "-T", "8192", "-h", "2", "-s", "32", "::")
    run("mmd", *esp, "::EFI", "::EFI/BOOT")
    run("mcopy", *esp, healthy.dir / "user-data", "::EFI/BOOT/BOOTAA64.EFI")
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("profile", "add", "arm64", "--disk-image", image, "--args", "console=ttyS0")
    with machine_with_two_disks(healthy, "uefi", "--var", "disk=size=1GB..") as machine:
        node.pxectl("--yes", "boot", "once", machine.name, "arm64")
        machine.start()
        done = node.pxectl("boot", "show", machine.name, "--wait", check=False, timeout=BOOT_S)
        assert done.returncode == 1 and "no boot loader for x86_64" in done.stdout + done.stderr, done
        assert machine.disk.stat().st_blocks == 0

        machine.stop()
        run("mmd", *esp, "::EFI/debian")  # a loader that only a boot entry can start
        run("mcopy", *esp, healthy.dir / "user-data", "::EFI/debian/grubx64.efi")
        node.pxectl("profile", "add", "both", "--disk-image", image.rename(healthy.dir / "both.raw"), "--args", "console=ttyS0")
        node.pxectl("--yes", "boot", "once", machine.name, "both")
        machine.start()
        assert "installed" in node.pxectl("boot", "show", machine.name, "--wait", timeout=BOOT_S).stdout


def start_lldpd(lab, port):
    (lab.dir / "lldpd.conf").write_text("configure system hostname leaf7\nconfigure lldp tx-interval 1\nconfigure lldp portidsubtype ifname\n")
    return spawn(["ip", "netns", "exec", lab.switch, "lldpd", "-d", "-I", port, "-u", lab.dir / "lldpd.socket", "-O", lab.dir / "lldpd.conf"])


def test_an_inspection_over_ipv6_reports_the_hardware_and_changes_nothing(healthy):
    node, bmc = healthy.nodes[0], Ipmi(healthy, "bmc", 40)
    qemu = ["-smbios", "type=1,manufacturer=Acme,product=R1 $(x),serial=SN42", *bmc.attach()]
    node.pxectl("image", "add-loaders", "ipxe")
    with without_ipv4(healthy), machine_with_two_disks(healthy, "uefi", qemu=qemu, families="6") as machine:
        node.pxectl("boot", "once", machine.name, "inspect")
        machine.start()
        lldpd = start_lldpd(healthy, machine.tap)
        wait_for_reboot(machine)
        lldpd.terminate()
        assert "waiting for an IPv6 address" in machine.console() and machine.disk.stat().st_blocks == 0
        node.pxectl("boot", "show", machine.name, "--wait")
        found = node.json("machine", "show", machine.mac)["hardware"]
        assert found.items() >= {"vendor": "Acme", "model": "R1 _(x)", "serial": "SN42", "cpu_sockets": 1, "cpu_threads": 1, "firmware": "uefi",
                                 "memory_bytes": 1 << 30, "requested": True, "bmc_ip": bmc.ip}.items() and "QEMU" in found["cpu"], found
        disks = {disk["name"]: disk for disk in found["disks"]}
        assert disks.keys() == {"vda", "nvme0n1"} and all(disk["path"].startswith("/dev/disk/by-") for disk in disks.values()), disks
        assert disks["nvme0n1"].items() >= {"type": "nvme", "serial": "DATA1", "bytes": len(DATA)}.items()
        assert "DATA1" not in disks["nvme0n1"]["path"], "all namespaces of a drive share the link with its serial number"
        nic, = found["nics"]
        assert nic.items() >= {"mac": machine.mac, "link": True, "switch_name": "leaf7", "switch_port": machine.tap}.items()
