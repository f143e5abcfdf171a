"""Disk images and inventories on a real cluster. The agent writes to files; test_agent_boot.py has it in machines."""

import json
import random
import re
import shutil
from pathlib import Path

import pytest
import yaml
from disk_images import MIB, add_agent, get, load_seed, make_image, outcome, push_placeholder_agent, script, start_agent
from installer_shell import ENTER, InstallerShell
from ssh_keys import KEY, OTHER_KEY

from lab import PATIENCE, LabError, run, wait_for

pytestmark = pytest.mark.sanitized

OLD = b"\xee" * (40 * MIB)
REPORT = {"vendor": "Acme", "model": "R1", "serial": "SN1", "memory_bytes": 64 << 30,
          "disks": [{"name": "sda", "bytes": 10**12, "path": "/dev/disk/by-id/a"}, {"name": "sdb", "bytes": 10**11, "path": "/dev/disk/by-id/b"}],
          "nics": [{"name": "eth0", "switch_name": "leaf7", "switch_port": "Eth1/9"}]}


@pytest.fixture(scope="module")
def node(lab):
    first = lab.nodes[0]
    push_placeholder_agent(first, lab.dir / "agent")
    first.pxectl("profile", "add", "gpt", "--disk-image", make_image(lab.dir / "gpt.raw"), "--var", f"ssh_key={KEY}")
    first.pxectl("profile", "add", "inspect", "--ends", "inventory")
    return first


@pytest.fixture
def disk(tmp_path):
    (tmp_path / "disk").write_bytes(OLD)
    return tmp_path / "disk"


def declare(node, client, *options):
    node.pxectl("host", "add", client.name, "--mac", client.mac, *options)
    assert client.udhcpc()


def arm(node, client, profile="gpt"):
    declare(node, client)
    node.pxectl("--yes", "boot", "once", client.name, profile)
    return load_seed(client, node, client.mac)


def result(node, client):
    done = node.pxectl("boot", "show", client.name, "--wait", check=False)
    return done.returncode, done.stdout + done.stderr


def partitions(path):
    return [(each["start"], each["size"]) for each in json.loads(run("sfdisk", "--json", path).stdout)["partitiontable"]["partitions"]]


def check_written(disk, image):
    """Returns a function that reads a file of the seed partition."""
    written, wanted = disk.read_bytes(), image.read_bytes()
    is_same = written[:446] == wanted[:446] and written[MIB:len(wanted)] == wanted[MIB:]
    assert is_same, "the disk differs from the image"
    (start, _), = set(partitions(disk)) ^ set(partitions(image))
    assert run("blkid", "-p", "-O", start * 512, "-s", "LABEL", "-o", "value", disk).stdout == "CIDATA\n"
    return lambda name: yaml.safe_load(run("mtype", "-i", f"{disk}@@{start * 512}", f"::{name}").stdout)


def start_slowly(lab, client, seed, disk):
    """Returns the agent in the middle of its write."""
    lab.limit_rate(client.name, "8mbit")
    agent = start_agent(client, seed, disk)
    with disk.open("rb", buffering=0) as file:
        wait_for("the second chunk", lambda: file.seek(4 * MIB - 8) and file.read(8) != OLD[:8])
    return agent


def speed_up(lab, client):
    lab.sw("tc", "qdisc", "del", "dev", client.name, "root")


def test_the_image_is_written_with_zeroed_holes_a_valid_gpt_and_a_seed(lab, node, client, disk):
    code, output = outcome(start_agent(client, arm(node, client), disk))
    assert code == 0 and result(node, client)[0] == 0, output
    [erasure] = node.json("boot", "show", client.name)["erasures"]
    assert (erasure["disk"]["name"], int(erasure["disk"]["bytes"]), len(erasure["boot_id"])) == ("disk", len(OLD), 36)
    read = check_written(disk, lab.dir / "gpt.raw")
    assert "No problems found" in run("sgdisk", "--verify", disk).stdout
    assert read("meta-data").items() >= {"local-hostname": client.name, "public-keys": [KEY]}.items()
    assert read("network-config")["ethernets"]["boot"].items() >= {"match": {"macaddress": client.mac}, "dhcp4": True}.items()


@pytest.mark.full
def test_an_mbr_keeps_its_logical_partitions_and_user_data_takes_secrets(node, client, disk, tmp_path):
    (tmp_path / "user-data").write_text("#cloud-config\npassword: {{secret.pw|json}}\n")
    node.pxectl("secret", "set", "pw", "-", input="s3cret")
    node.pxectl("profile", "add", "mbr", "--disk-image", make_image(tmp_path / "mbr.raw", "mbr"), "--template", f"user-data={tmp_path}/user-data")
    code, output = outcome(start_agent(client, arm(node, client, "mbr"), disk))
    assert code == 0 and result(node, client)[0] == 0, output
    assert check_written(disk, tmp_path / "mbr.raw")("user-data") == {"password": "s3cret"}


def test_files_from_a_windows_editor_reach_cloud_init_without_byte_order_marks(lab, node, client, tmp_path):
    (tmp_path / "user-data").write_bytes(b"\xef\xbb\xbf#cloud-config\r\nruncmd: [id]\r\n")
    done = node.pxectl("profile", "add", "bom", "--disk-image", lab.dir / "gpt.raw", "--template", f"user-data={tmp_path}/user-data",
                       "--var", f"ssh_key=\ufeff{KEY} one\r\n\ufeff{OTHER_KEY} two\r")
    assert "warning" not in done.stderr
    seed = arm(node, client, "bom")
    assert (seed / "user-data").read_bytes().startswith(b"#cloud-config")
    assert yaml.safe_load((seed / "meta-data").read_text())["public-keys"] == [f"{KEY} one", f"{OTHER_KEY} two"]


def test_mistakes_that_would_prevent_a_login_are_reported(node, tmp_path):
    (tmp_path / "script").write_text("\n#!/bin/sh\nid\n")
    private = "ssh_key=-----BEGIN OPENSSH PRIVATE KEY-----"
    assert "no public key" in node.pxectl("profile", "add", "slips", "--disk-image", "gpt-disk").stderr
    done = node.pxectl("profile", "set", "slips", "--var", private, check=False)
    assert done.returncode == 2 and "private key" in done.stderr and not node.json("profile", "show", "slips")["vars"]
    for option, value, warning in (("--var", "ssh_key=key.pub", "not a public key"), ("--template", f"user-data={tmp_path}/script", "will ignore"),
                                   ("--template", f"userdata={tmp_path}/script", "userdata is not written")):
        assert warning in node.pxectl("--yes", "profile", "set", "slips", option, value).stderr
    node.pxectl("profile", "remove", "slips", "--yes")


def test_a_cloud_init_template_outside_the_seed_is_reported(node, tmp_path):
    profile = {"name": "unlisted", "image": "agent", "kernel": "vmlinuz", "disk_image": "gpt-disk", "ends": "report",
               "templates": dict.fromkeys(["agent.json", "agent.once", "vendor-data"], "#cloud-config\n{}\n")}
    for seed, warned in ((["agent.json"], ["vendor-data"]), (["agent.json", "vendor-data"], [])):
        (tmp_path / "site.yaml").write_text(yaml.safe_dump({"version": 1, "profiles": [profile | {"seed": seed}]}))
        done = node.pxectl("apply", "-f", tmp_path / "site.yaml", "--dry-run")
        assert re.findall(r"template (\S+) is not written to the disk", done.stdout + done.stderr) == warned


@pytest.mark.full
def test_the_write_resumes_from_another_node(healthy, node, client, disk):
    agent = start_slowly(healthy, client, arm(node, client), disk)
    next(each for each in healthy.nodes if each.exec("ss", "-Htn", "state", "established", "sport = 80").stdout).kill()
    speed_up(healthy, client)
    code, output = outcome(agent)
    assert code == 0 and "resuming at byte" in output and result(healthy.living()[0], client)[0] == 0, output
    check_written(disk, healthy.dir / "gpt.raw")


@pytest.mark.full
def test_a_slow_node_serves_only_a_small_part_of_a_large_image(healthy, node, client, disk):
    image = healthy.dir / "large.raw"
    image.write_bytes(bytes(MIB) + random.Random(2).randbytes(28 * MIB))
    run("sfdisk", "-q", "--no-tell-kernel", "--wipe=never", image, input="label: gpt\n,,L\n")
    node.pxectl("profile", "add", "large", "--disk-image", image)
    seed = arm(node, client, "large")
    before = [each.counters()["http_bytes"] for each in healthy.nodes]
    slow = healthy.nodes[2]
    healthy.limit_rate("eth0", "8mbit", latency="50ms", ns=slow.ns)
    code, output = outcome(start_agent(client, seed, disk))
    slow.exec("tc", "qdisc", "del", "dev", "eth0", "root")
    assert code == 0 and result(node, client)[0] == 0, output
    assert disk.read_bytes()[MIB:28 * MIB] == image.read_bytes()[MIB:28 * MIB]
    sent = [each.counters()["http_bytes"] - then for each, then in zip(healthy.nodes, before)]
    assert min(sent) > MIB and sent[2] < 6 * MIB, sent


def test_a_disk_that_loses_data_fails_and_has_no_partition_table(lab, node, client, disk):
    agent = start_slowly(lab, client, arm(node, client), disk)
    with disk.open("r+b") as file:
        file.seek(3 * MIB)
        file.write(b"lost")
    speed_up(lab, client)
    assert outcome(agent)[0] == 1
    code, text = result(node, client)
    assert code == 1 and "verification of" in text, text
    assert run("sfdisk", "--json", disk, check=False).returncode != 0


@pytest.mark.full
@pytest.mark.parametrize(("table", "size", "error"), [("gpt", 22 * MIB, "is too small"), ("full", len(OLD), "no free entry")])
def test_an_image_that_does_not_fit_writes_nothing(node, client, disk, tmp_path, table, size, error):
    disk.write_bytes(OLD[:size])
    node.pxectl("profile", "add", client.name, "--disk-image", make_image(tmp_path / "image.raw", table))
    assert outcome(start_agent(client, arm(node, client, client.name), disk))[0] == 1
    assert error in result(node, client)[1] and disk.read_bytes().count(OLD[0]) == size


def test_only_an_armed_boot_writes(lab, node, client, disk):
    seed = arm(node, client)
    node.pxectl("boot", "cancel", client.name)
    node.pxectl("profile", "set", "gpt", "--every-boot", "yes")
    node.pxectl("host", "set", client.name, "--profile", "gpt")
    for each in lab.nodes:
        wait_for("the refusal", lambda each=each: "only as a one-time boot" in script(client, each, client.mac))
    code, output = outcome(start_agent(client, seed, disk))
    assert code == 1 and "cancelled" in output and disk.read_bytes().count(OLD[0]) == len(OLD), output
    assert "profile gpt" in node.pxectl("image", "remove", "gpt-disk", check=False).stderr and node.json("image", "show", "gpt-disk")


def test_the_agent_does_only_the_job_that_it_is_told(node, client, disk):
    seed = arm(node, client)
    job = json.loads((seed / "agent.json").read_text())
    assert job.pop("job") == "write-image" and node.json("profile", "show", "gpt")["erases"] == "ERASES_YES"
    for name in ("inspect", "wipe"):
        (seed / "agent.json").write_text(json.dumps(job | {"job": name}))
        code, output = outcome(start_agent(client, seed, disk))
        assert code == 1 and "job" in output and disk.read_bytes().count(OLD[0]) == len(OLD), output


def test_the_instructions_of_an_earlier_release_name_no_job(node, client, disk):
    seed = arm(node, client)
    job = json.loads((seed / "agent.json").read_text())
    del job["job"]
    (seed / "agent.json").write_text(json.dumps(job))
    code, output = outcome(start_agent(client, seed, disk))
    assert code == 0 and result(node, client)[0] == 0, output


def test_a_lock_stops_an_agent_that_has_started_and_is_no_failure(node, client, disk):
    seed = arm(node, client)
    node.pxectl("host", "set", client.name, "--locked", "yes")
    code, output = outcome(start_agent(client, seed, disk))
    assert code == 1 and "is locked" in output and disk.read_bytes().count(OLD[0]) == len(OLD), output
    assert "failed, " not in node.pxectl("boot", "log", client.name).stdout


@pytest.mark.full
@pytest.mark.parametrize("locked", ["no", "yes"])
def test_a_booted_agent_names_its_disk_and_all_its_cards(lab, node, client, tmp_path, locked):
    """In a chroot with made-up hardware. The second card belongs to another host."""
    shell, other = InstallerShell(client, tmp_path / "root", ["sda"]), client.mac.replace("79:00", "79:04")
    node.pxectl("host", "add", f"other-{client.name}", "--mac", other, "--locked", locked)
    shutil.copytree(arm(node, client), shell.root, dirs_exist_ok=True)
    shutil.copy(Path(lab.bin) / "lib/pxecluster/pxe-agent", shell.path("/stubs"))
    for card, mac in ("eth0", client.mac), ("eth1", other):
        shell.write(f"/sys/class/net/{card}/address", mac + "\n")
        shell.write(f"/sys/class/net/{card}/device/driver", "")
    listed = {"blockdevices": [{"name": "sda", "type": "disk", "size": len(OLD), "model": "A&B 1", "serial": "S+1"}]}
    shell.write("/stubs/lsblk", f"#!/bin/sh\necho '{json.dumps(listed)}'\n")
    shell.stub("dhcpcd")
    shell.path("/dev/sda").write_bytes(OLD)
    shell.path("/proc").mkdir()
    done = client.run("sh", "-c", f'mount -t proc proc "$0/proc" && {ENTER}', shell.root, "pxe-agent", "boot", check=False)
    if locked == "yes":
        assert done.returncode == 1 and "is locked" in done.stdout and shell.path("/dev/sda").read_bytes().count(OLD[0]) == len(OLD), done
        return
    assert done.returncode == 0 and result(node, client)[0] == 0, done
    check_written(shell.path("/dev/sda"), lab.dir / "gpt.raw")
    [erasure] = node.json("boot", "show", client.name)["erasures"]
    assert [erasure["disk"][key] for key in ("name", "model", "serial")] == ["sda", "A&B 1", "S+1"]


def read_until(agent, text):
    assert any(text in line for line in agent.stdout), f"the agent ended without printing {text!r}"


@pytest.mark.full
def test_the_write_and_the_reboot_each_wait_for_the_quorum(healthy, node, client, disk):
    seed, (_, second, third) = arm(node, client), healthy.nodes
    job = json.loads((seed / "agent.json").read_text())
    (seed / "agent.json").write_text(json.dumps(job | {"nodes": f"http://{node.ip}"}))  # a dead node would only cost time
    second.kill()
    third.kill()
    healthy.limit_rate(client.name, "8mbit")
    agent = start_agent(client, seed, disk, "timeout", PATIENCE)
    read_until(agent, "retrying: HTTP 503")
    assert disk.read_bytes().count(OLD[0]) == len(OLD)
    second.start()
    read_until(agent, "erasing")
    second.kill()
    speed_up(healthy, client)
    read_until(agent, "verified it")
    read_until(agent, "retrying: HTTP 503")
    second.start()
    assert outcome(agent)[0] == 0 and result(node, client)[0] == 0
    check_written(disk, healthy.dir / "gpt.raw")


@pytest.mark.full
def test_an_update_without_the_disk_option_is_not_armed(lab, node, client):
    assert node.json("profile", "add", "slip", "--disk-image", lab.dir / "gpt.raw")
    assert "profile slip" in node.pxectl("image", "push", "slip-disk", lab.dir / "gpt.raw").stderr
    declare(node, client)
    assert "push it again with --disk" in node.pxectl("boot", "once", client.name, "slip", check=False).stderr


def convert(lab, directory, command):
    shutil.copy(lab.dir / "gpt.raw", directory / "raw")
    run("sh", "-ec", f"qemu-img convert -O qcow2 raw qcow2; {command}", cwd=directory)
    return directory / "out"


@pytest.mark.full
@pytest.mark.parametrize("command", ["qemu-img convert -c -O qcow2 raw out", "gzip -1 <raw >out", "zstd <raw >out", "bzip2 -1 <raw >out",
                                     "xz -0 <qcow2 >out", "tar -Sczf out raw"])
def test_every_format_gives_the_same_image(lab, node, tmp_path, command):
    node.pxectl("image", "push", "format", convert(lab, tmp_path, command), "--disk")
    digests = {image["name"]: image["current_digest"] for image in node.json("image", "list")["images"]}
    assert digests["format"] == digests["gpt-disk"]


@pytest.mark.full
@pytest.mark.parametrize(("command", "error"), [
    ("head -c 20M raw >out", "is truncated"), ("head -c 10M qcow2 >out", "truncated"), ("zstd <raw | head -c 10M >out", "is damaged"),
    ("qemu-img create -f qcow2 -b raw -F raw out", "refers to another file"), ("echo text >out", "no partition table"),
    ("truncate -s 21M raw; echo ,8M | sfdisk -q raw; qemu-img convert -O qcow2 raw out; truncate -s -512 out", "damaged or truncated"),
    ("tar -cf out raw qcow2", "several files"), ("genisoimage -quiet -o out raw", "is an ISO")])
def test_a_bad_file_is_refused(lab, node, tmp_path, command, error):
    done = node.pxectl("image", "push", "bad", convert(lab, tmp_path, command), "--disk", check=False)
    assert done.returncode == 2 and error in done.stderr, done


def send(node, client, **changes):
    """Repeats the report after 503, as the agent does."""
    def reply():
        text = get(client, node, f"@hardware/{client.mac}", "-d", json.dumps(REPORT | changes))
        return "cannot serve" not in text and text
    return wait_for("the cluster to take the report", reply)


def test_inventory_values_keep_their_spaces_except_in_text_for_a_loader(node, client, tmp_path):
    texts = {"post.sh": "{{hw.vendor}}\n", "cmdline.txt": "v={{hw.vendor}}\n", "next": "#!ipxe\nimgargs vmlinuz v={{hw.vendor}}\n"}
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    node.pxectl("image", "push", "spaces", node.lab.dir / "agent")
    node.pxectl("profile", "add", "spaces", "--image", "spaces", "--kernel", "vmlinuz", "--args", "v={{hw.vendor}}",
                *(f"--template={name}={tmp_path / name}" for name in texts))
    node.pxectl("group", "add", "spaces", "--match", "hardware=vendor=Dell*", "--profile", "spaces")
    assert client.udhcpc()
    assert send(node, client, vendor="Dell Inc.") == "ok\n"
    wait_for("the machine to match", lambda: "v=Dell_Inc." in script(client, node, client.mac))
    assert [get(client, node, f"t/{client.mac}/{name}") for name in texts] == [
        "Dell Inc.\n", "v=Dell_Inc.\n", "#!ipxe\nimgargs vmlinuz v=Dell_Inc.\n"]
    node.pxectl("group", "remove", "spaces")
    node.pxectl("machine", "remove", client.mac)


def test_only_a_requested_inventory_changes_what_a_host_boots(node, client):
    node.pxectl("image", "push", "big", node.lab.dir / "agent")
    node.pxectl("profile", "add", "big", "--image", "big", "--kernel", "vmlinuz", "--args", "s={{hw.serial}} d={{hw.smallest_disk}}")
    node.pxectl("group", "add", "big", "--match", "hardware=vendor=acme*", "--match", "hardware=memory_gib=32", "--match", "hardware=memory_gib=64",
                "--profile", "big")
    assert client.udhcpc()
    assert send(node, client, serial="a;${b}\n single") == "ok\n"
    wait_for("an unknown machine to match", lambda: "s=a___b___single d=/dev/disk/by-id/b" in script(client, node, client.mac))

    node.pxectl("host", "adopt", client.name, "--port", "leaf7:eth1/9")
    wait_for("the host not to match", lambda: "vmlinuz" not in script(client, node, client.mac))
    node.pxectl("boot", "once", client.name, "inspect")
    wait_for("the inspection", lambda: "agent.img" in script(client, node, client.mac))
    assert client.udhcpc() and get(client, node, f"phone-home/{client.mac}?status=ok") == "ok\n"  # neither ends it
    assert send(node, client) == "ok\n"
    assert result(node, client)[0] == 0 and node.json("boot", "show", client.name)["text"] == "the inventory is stored"

    send(node, client, vendor="Forged", serial="SN2")
    assert node.json("machine", "show", client.mac)["hardware"]["vendor"] == "Acme"
    assert "s=SN1" in script(client, node, client.mac) and "s=SN1" in node.json("boot", "explain", client.name)["script"]
    assert "SN1" in node.pxectl("machine", "list", "--hardware").stdout and "leaf7:Eth1/9" in node.pxectl("machine", "show", client.name).stdout

    node.pxectl("host", "remove", client.name, "--yes")
    assert send(node, client, serial="MOVED") == "ok\n"
    wait_for("the removed host to be rediscovered", lambda: node.json("machine", "show", client.mac)["hardware"]["serial"] == "MOVED")


def test_a_placeholder_stays_as_the_serial_number_while_a_group_selects_the_machine_by_it(node, client):
    def stored_after(serial):
        assert send(node, client, serial=serial) == "ok\n"
        return node.json("machine", "show", client.mac)["hardware"]["serial"]

    assert client.udhcpc()
    node.pxectl("group", "add", "old", "--match", "hardware=serial=0123456789", "--match", "hardware=serial=REAL1")
    assert [stored_after(serial) for serial in ("REAL1", "REAL2", "0123456789", "BOARD1")] == ["REAL1", "REAL2", "0123456789", "0123456789"]
    node.pxectl("group", "remove", "old", "--yes")
    assert stored_after("BOARD1") == "BOARD1"


@pytest.mark.full
def test_reports_are_bounded_and_adoption_needs_one_match(lab, node, client):
    twin = lab.client("twin", "52:54:00:7a:39:f0")
    for each in (client, twin):
        assert each.udhcpc() and send(node, each, serial="TWIN", model="m" * 5000, nics=[], requested=True) == "ok\n"
    stored = node.json("machine", "show", client.mac)["hardware"]
    assert len(stored["model"]) == 127 and not stored["requested"]
    for change in ({"disks": [{}] * 129}, {"model": "m" * 40000}, {"disks": "none"}):
        assert "malformed or too large" in send(node, client, **change)
    assert "2 machines report 'twin'" in node.pxectl("host", "adopt", "t", "--serial", "twin", check=False).stderr
    node.pxectl("machine", "remove", twin.mac, "--yes")
    node.pxectl("host", "adopt", "t", "--serial", "twin")
    assert node.json("host", "show", "t")["mac"] == [client.mac]
    assert "FACT=PATTERN" in node.pxectl("group", "add", "g", "--match", "hardware=colour=red", check=False).stderr


@pytest.mark.full
def test_an_agent_that_lacks_a_library_is_not_published(node, tmp_path):
    package = tmp_path / "package"
    (package / "DEBIAN").mkdir(parents=True, mode=0o755)
    (package / "DEBIAN/control").write_text("Package: pxectl\nVersion: 1\nArchitecture: all\n")
    (package / "usr/lib/pxecluster").mkdir(parents=True)
    program = (node.bin / "lib/pxecluster/pxe-agent").read_bytes()
    (package / "usr/lib/pxecluster/pxe-agent").write_bytes(program.replace(b"libzstd.so.1", b"libzstd.so.9"))
    run("dpkg-deb", "-Znone", "--build", package)
    before = node.json("image", "show", "agent")["image_versions"][0]["digest"]
    with pytest.raises(LabError, match=r"lack .*libzstd\.so\.9"):
        add_agent(node, "--package", tmp_path / "package.deb", timeout=1200)
    assert node.json("image", "show", "agent")["image_versions"][0]["digest"] == before
