"""Nodes that need a virtual machine, among native ones: the portable tarball on arm64, and the container image under Docker Compose."""

import re
import shutil
import time

import ipv6
import pytest
from conftest import GUEST, ROOT
from continuation import FILES, SERVICE, Program, covered, new_machine, push, speed_up
from foreign_roots import PORTABLE, cached_root
from kernel_guest import BOOT_S, SHELL_PORT, X86, Guest, make_initrd
from packaged import package

from lab import run, wait_for

pytestmark = [pytest.mark.release, pytest.mark.vm]

ARM64_KERNEL = "?name(^linux-image-[0-9].*-arm64-16k$)?reverse-depends(?exact-name(linux-image-arm64-16k))"
COMPOSE = ROOT / "deploy/examples/compose.yaml"
SHELL_UNIT = f"""[Service]
ExecStartPre=ip address add {Guest.ip}/24 dev eth0
ExecStartPre=ip link set eth0 up
ExecStart=busybox nc -ll -p {SHELL_PORT} -e /bin/sh
[Unit]
After=docker.service systemd-udev-settle.service
Wants=docker.service systemd-udev-settle.service
"""


@pytest.fixture
def lab():
    with ipv6.segment(nodes=2, service=False, subnet=False) as made:
        first = made.nodes[0]
        first.pxectl("cluster", "set", f"service={SERVICE}")
        first.pxectl("image", "push", "tiny", GUEST)
        first.pxectl("image", "add-loaders", "ipxe")
        first.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", "console=ttyS0")
        first.pxectl("subnet", "set", "lab", "--profile", "tiny")
        push(made, "os", {"first": FILES["first"]})
        yield made


def join_words(lab):
    token = lab.nodes[0].pxectl("cluster", "token", "create", "--for", Guest.name).stdout.split()[0]
    return f"pxectl cluster join {token} --name {Guest.name} --interface eth0"


def wait_until_it_serves(guest):
    wait_for("the guest to serve the download", lambda: guest.metric("http_covered_active") == 1, every=1)


def expect_service(lab, guest, crash):
    """The guest takes a download over from a native node, and keeps it through a crash of its own. Then it boots a machine."""
    (first, second), client = lab.nodes, new_machine(lab)
    lab.wait_voters(first, [guest])
    second.pxectl("health", "--wait", "--timeout", f"{BOOT_S}s", timeout=BOOT_S)
    for name in (second.name, guest.name):
        second.pxectl("node", "drain", name)
    wait_for("the first node to own the address", lambda: lab.holders(SERVICE) == [first])
    lab.limit_rate(client.name, "500kbit")
    download = Program(lab, client.ns, "curl")
    covered(lab)
    second.pxectl("node", "undrain", guest.name)
    first.kill()
    wait_until_it_serves(guest)
    crash()
    wait_until_it_serves(guest)
    speed_up(lab, client.name)
    download.check()

    machine = lab.machine("m", "52:54:00:7c:02:01", "bios")
    machine.start()
    marker, _ = machine.wait()
    assert marker["payload"] == "ok" and marker["server"] == SERVICE, marker
    assert SERVICE in guest.addresses() and guest.metric("dhcp_ack_sent")
    return marker["ip"]


@pytest.mark.needs("portable packages for arm64")
def test_an_arm64_node_continues_a_download_and_boots_a_machine(lab):
    """Its kernel has pages of 16 KiB, and its root file system only BusyBox."""
    tree = lab.dir / "guest"
    (tree / "bin").mkdir(parents=True)
    shutil.copy(package("trixie-arm64", "busybox-static") / "usr/bin/busybox", tree / "bin")
    shutil.copy(*PORTABLE.with_name("portable-arm64").glob("pxecluster-[0-9]*.tar.gz"), tree)
    kernel = package("trixie-arm64", "16k-kernel", ARM64_KERNEL)
    guest = Guest(lab, ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a76", *make_initrd(kernel, tree)], "console=ttyAMA0")
    start = "pxed >> /log 2>&1 & echo $! > /run/pid"
    guest.run(f"date -s @{round(time.time())}; tar -xzf /*.tar.gz; sh /pxecluster-*-arm64/install; {join_words(lab)}; {start}", BOOT_S)
    try:
        ip = expect_service(lab, guest, lambda: guest.run(f"pid=$(cat /run/pid); kill -9 $pid; while [ -e /proc/$pid ]; do sleep 0.1; done; {start}"))
        assert ip in guest.run(f"pxectl --node {guest.name} lease list")
        wait_for("the guest to lead", lambda: lab.nodes[1].status().get("leader") == guest.name)
    finally:
        print(guest.run("uname -mv; tail -n 40 /log"))


def docker_host(lab, *files):
    """Debian 13 from a disk, with these files in /. systemd starts Docker with its default settings."""
    tree, disk, unit = cached_root("docker"), lab.dir / "disk", lab.dir / "shell.service"
    unit.write_text(SHELL_UNIT)
    run("mke2fs", "-q", "-t", "ext4", "-d", tree, disk, "4g", timeout=BOOT_S)
    writes = [*(f"write {file} {file.name}" for file in files), "cd /etc/systemd/system", f"write {unit} {unit.name}"]
    run("debugfs", "-w", "-f", "-", disk, input="\n".join(writes))
    return Guest(lab, [*X86, "-kernel", tree / "vmlinuz", "-initrd", tree / "initrd.img", "-drive", f"file={disk},format=raw,if=virtio,cache=unsafe"],
                 f"console=ttyS0 root=/dev/vda rw net.ifnames=0 systemd.unit={unit.name}")


@pytest.mark.needs("container image")
def test_a_node_under_docker_compose_continues_a_download_and_boots_a_machine(lab):
    [image] = PORTABLE.with_name("bookworm").glob("*.oci.tar")
    guest = docker_host(lab, image, COMPOSE)
    [one_off] = re.findall(r"#   (docker compose run .*?) pxectl ", COMPOSE.read_text())
    guest.run(f"date -s @{round(time.time())}; docker load --input {image.name}", 3 * BOOT_S)
    guest.run(f"{one_off} {join_words(lab)}; docker compose up --detach", BOOT_S)
    try:
        # Docker must restart the container by itself.
        ip = expect_service(lab, guest, lambda: guest.run("pid=$(pidof pxed); kill -9 $pid; while [ -e /proc/$pid ]; do sleep 0.1; done"))
        assert guest.run("docker compose stop > /dev/null 2>&1; docker inspect --format {{.State.ExitCode}} pxecluster", BOOT_S) == "0\n"
        lab.nodes[1].kill()  # so that the lease cannot come from there
        guest.run("docker compose down; docker compose up --detach", BOOT_S)
        wait_for("the new container to have the lease", lambda: ip in guest.run("docker exec pxecluster pxectl lease list || true"), every=1)
    finally:
        print(guest.run("docker --version; docker compose version; docker logs --tail 40 pxecluster"))
