"""The container image under Podman, with the commands of deploy/docs/containers.md. Each host of the lab has a container store of its own."""

import json
import os
import re
import shutil
import signal
from pathlib import Path

import pytest
from conftest import GUEST, ROOT, make_lab
from packaged import package
from serving import READY, dnsmasq, make_iso

from lab import PATIENCE, PREFIX, remove, run, spawn, wait_for

pytestmark = [pytest.mark.full, pytest.mark.needs("container image")]

PACKAGES = ROOT / "build" / "packages" / "bookworm"
COMMANDS = re.findall(r"^    (\w+)\$ (.*)", (ROOT / "deploy" / "docs" / "containers.md").read_text().replace("eth1", "eth0"), re.M)
SERVICE = f"{PREFIX}.50"
# A test host may lack systemd, and the right to raise its resource limits. Unlike crun, runc works with hybrid control groups.
# It is only unpacked, because installing it would remove Docker's own packages.
CONTAINERS_CONF = """[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "none"
runtime = "runc"
[engine.runtimes]
runc = ["{runc}/usr/sbin/runc"]
"""


def commands(prompt):
    return [command for name, command in COMMANDS if name == prompt]


def shell(host, command):
    """nsenter, because `ip netns exec` hides the control groups and discards mounts."""
    store = f"/run/{host.ns}"  # Podman limits the length of this path
    podman = f"exec env CONTAINERS_CONF={host.lab.dir}/containers.conf podman --root {host.dir}/store --runroot {store} --tmpdir {store}/tmp"
    return ["nsenter", f"--net=/run/netns/{host.ns}", "sh", "-ec", "\n".join([*commands("each")[1:], command.replace("sudo podman", podman)])]


def typed(host, command, **options):
    return run(*shell(host, command), **options)


def pxectl(host, words):
    return typed(host, f"sudo podman exec pxecluster pxectl {words}").stdout


@pytest.fixture(scope="module")
def lab():
    name, hosts = f"pxo{os.getpid()}", []
    try:
        lab = make_lab(name, 3, in_memory=False)
        lab.numbers, hosts = iter(range(1, 200)), lab.nodes
        (lab.dir / "containers.conf").write_text(CONTAINERS_CONF.format(runc=package("bookworm", "runc")))
        for host in hosts:
            typed(host, commands("each")[0], cwd=PACKAGES, timeout=600)
        yield lab
    finally:
        for host in hosts:
            typed(host, "sudo podman rm --all --force --time 0", check=False)
            run("umount", host.dir / "store" / "overlay", check=False)
            shutil.rmtree(f"/run/{host.ns}", ignore_errors=True)
        remove(name)


def test_the_archive_is_in_both_formats_and_the_examples_name_it(lab):
    host, (archive,) = lab.nodes[0], PACKAGES.glob("*.oci.tar")
    ids = {typed(host, f"sudo podman pull --quiet {kind}-archive:{archive}").stdout for kind in ("oci", "docker")}
    assert len(ids) == 1
    for example in ("compose.yaml", "pxecluster.container"):
        assert typed(host, "echo $IMAGE").stdout in (ROOT / "deploy" / "examples" / example).read_text()


def test_the_image_can_convert_disk_images(lab):
    assert "qemu-img version" in typed(lab.nodes[0], "sudo podman run --rm --network host $IMAGE qemu-img --version").stdout


def test_missing_capabilities_are_named(lab):
    done = typed(lab.nodes[0], "sudo podman run --rm --network host $IMAGE", check=False)
    assert done.returncode == 1 and "--cap-add NET_ADMIN" in done.stderr, done


def test_serve_offers_the_isos_of_a_directory(lab, client, tmp_path):
    host, log = lab.nodes[0], tmp_path / "log"
    make_iso(tmp_path / "tool.iso", {"loader": bytes(2048)}, "-b", "loader", "-no-emul-boot")
    with dnsmasq(lab.nodes[1]), open(log, "w") as out:
        process = spawn(shell(host, commands("home")[0]), cwd=tmp_path, stdout=out, stderr=out)
        wait_for("serve to start", lambda: READY in log.read_text() or process.poll() is not None)
        assert process.poll() is None, log.read_text()
        client.udhcpc()
        menu = client.run("curl", "-sf", "--noproxy", "*", f"http://{host.ip}/boot/{client.mac}.ipxe?arch=bios").stdout
        process.send_signal(signal.SIGINT)
    assert process.wait(timeout=PATIENCE) == 0 and "item tool" in menu, log.read_text()


def form_cluster(first, *others):
    *setup, create_token = commands("pxe1")
    for command in setup:
        typed(first, command.replace("10.20.0.", f"{PREFIX}."))
    for host in others:
        token = typed(first, create_token.replace("pxe2", host.name)).stdout.split()[0]
        for command in commands("pxe2"):
            typed(host, command.replace("TOKEN", token))
    wait_for("three voters", lambda: json.loads(pxectl(first, "-o json status"))["voters_up"] == 3)


@pytest.mark.vm
def test_a_machine_boots_after_a_container_is_lost_and_its_replacement_has_the_lease(lab, tmp_path):
    first = lab.nodes[0]
    form_cluster(*lab.nodes)
    shutil.copytree(GUEST, tmp_path / "netboot", ignore=shutil.ignore_patterns(".*"))
    typed(first, commands("files")[0], cwd=tmp_path)
    for words in ("profile add tiny --image debian12 --kernel vmlinuz --initrd initrd.img --args console=ttyS0 --own-ipxe yes",
                  f"subnet add lab {PREFIX}.0/24 --profile tiny", f"pool add lab --subnet lab --range {PREFIX}.100-{PREFIX}.199",
                  f"cluster set service={SERVICE}", "image add-agent", "health --wait"):
        pxectl(first, words)
    owner = wait_for("the service address", lambda: lab.holders(SERVICE))[0]
    pid = typed(owner, "sudo podman inspect --format {{.State.Pid}} pxecluster").stdout.strip()
    assert "\nUid:\t0\t" not in Path(f"/proc/{pid}/status").read_text()
    typed(owner, "sudo podman rm --force --time 0 pxecluster")
    machine = lab.machine("m", "52:54:00:7c:01:01", "bios")
    try:
        machine.start()
        marker, _ = machine.wait()
    finally:
        machine.stop()
    assert marker["payload"] == "ok" and marker["server"] == SERVICE, marker
    typed(owner, commands("pxe2")[-1])
    pxectl(owner, "health --wait")
    assert marker["ip"] in pxectl(owner, f"--node {owner.name} lease list")
    typed(owner, "sudo podman stop pxecluster")
    assert typed(owner, "sudo podman inspect --format {{.State.ExitCode}} pxecluster").stdout == "0\n"
