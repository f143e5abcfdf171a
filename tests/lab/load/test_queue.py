"""Machines wait while all nodes are full. PXE_FULL_POLLS=N sets for how many requests, of about two seconds each."""

import contextlib
import os
import re
import subprocess

import pytest
from conftest import GUEST
from disk_images import MIB, get, load_seed, make_image, outcome, push_placeholder_agent, script, start_agent

from lab import PATIENCE, run, spawn, wait_for

POLLS = int(os.environ.get("PXE_FULL_POLLS", "22"))  # more than the script has rounds, and than the agent accepts refusals
SERVICE = "10.77.0.5"


def prepare_readers(lab):
    first = lab.nodes[0]
    (lab.dir / "big").mkdir()
    (lab.dir / "big/kernel").write_bytes(os.urandom(16 * MIB))
    first.pxectl("image", "push", "big", lab.dir / "big")
    lab.add_numbered_host("reader", 2)
    lab.limit_rate("reader", "300kbit")
    # Small windows lose no packets. A reader that is silent for some seconds would lose its slot.
    run("ip", "netns", "exec", f"{lab.name}-reader", "sysctl", "-q", "net.ipv4.tcp_rmem=4096 8192 8192")


@pytest.fixture(scope="module")
def node(lab):
    first = lab.nodes[0]
    prepare_readers(lab)
    first.pxectl("profile", "add", "big", "--image", "big", "--kernel", "kernel", "--args", "from={{base_url}}")
    first.pxectl("cluster", "set", "downloads=1", f"service={SERVICE}")
    wait_for("an owner", lambda: lab.holders(SERVICE))
    return first


@contextlib.contextmanager
def full(lab, nodes):
    """A slow download takes the only slot of each node."""
    wait_for("idle nodes", lambda: not any(row["saturated"] or row["waiting"] for row in lab.nodes[0].status()["nodes"]))
    readers = [spawn(["ip", "netns", "exec", f"{lab.name}-reader", "curl", "-s", "--noproxy", "*", f"http://{each.ip}/big/kernel"],
                     stdout=subprocess.DEVNULL) for each in nodes]
    try:
        for each in nodes:
            wait_for("full nodes", lambda each=each: sum(row["downloads"] for row in each.status()["nodes"]) == len(nodes))
        yield
    finally:
        for reader in readers:
            reader.kill()
            reader.wait()


def wait_polls(lab):
    def requests():
        return sum(each.counters()["http_requests"] for each in lab.nodes)
    wait_for("a waiting machine", lambda: any(row["waiting"] for row in lab.nodes[0].status()["nodes"]), timeout=5 * PATIENCE, every=1)
    before = requests()
    wait_for("its requests", lambda: requests() >= before + POLLS, timeout=PATIENCE + 3 * POLLS, every=2)


def follow(client, text):
    """The reply to the first request of a script that waits."""
    return client.run("curl", "-sf", "--noproxy", "*", re.search(r"^chain .* (http\S+)", text, re.M)[1]).stdout


@pytest.mark.full
def test_a_node_without_a_service_address_helps_and_the_arguments_keep_one(lab, node, client):
    """It runs first, because a node gets no machines if an earlier test has made its port seem slow."""
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "big")
    assert client.udhcpc()
    [owner] = lab.holders(SERVICE)
    with full(lab, [owner]):
        text = follow(client, script(client, owner, client.mac))
    assert "&& goto try1" in text and f"set node1 http://{owner.ip}" not in text
    assert re.search(r"from=(\S+)", text.partition("\n:try1\n")[2])[1] == f"http://{SERVICE}:80"


def test_a_machine_waits_without_using_a_try_and_no_file_is_refused(lab, node, client):
    node.pxectl("host", "add", client.name, "--mac", client.mac)
    node.pxectl("boot", "once", client.name, "big")
    assert client.udhcpc()
    with full(lab, lab.nodes):
        text = follow(client, script(client, node, client.mac))
        assert "\nkernel " not in text and node.json("boot", "show", client.name)["tries"] == 0
        assert "LOAD pxe1 is saturated" in node.pxectl("status").stdout
        assert get(client, node, "big/kernel", "-o", "/dev/null", "-w", "%{http_code} %{size_download}") == f"200 {16 * MIB}"
    wait_for("free nodes", lambda: not any(each.counters()["http_downloads_active"] for each in lab.nodes))
    assert "\nkernel " in follow(client, text) and node.json("boot", "show", client.name)["tries"] == 1


@pytest.mark.full
def test_a_machine_with_unknown_firmware_keeps_its_place_without_dhcp(lab, node, client):
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "big")
    node.pxectl("group", "add", "arm", "--match", "arch=uefi-arm64", "--profile", "big")
    node.pxectl("subnet", "add", "foreign", "10.78.0.0/24", "--dhcp", "off")
    client.run("sh", "-ec", "ip addr add 10.78.0.9/24 dev eth0; ip route add default dev eth0")
    for each in lab.nodes:
        each.exec("ip", "route", "add", "10.78.0.0/24", "dev", "eth0")
    try:
        with full(lab, lab.nodes):
            text = get(client, node, f"boot/{client.mac}.ipxe?arch=unknown")
            assert re.search(r"queued=\d+", text)[0] in follow(client, text)
    finally:
        node.pxectl("group", "remove", "arm", "--yes")


@pytest.mark.full
def test_the_agent_waits_and_keeps_its_time_limit(lab, node, client, tmp_path):
    push_placeholder_agent(node, lab.dir / "agent")
    node.pxectl("profile", "add", "disk", "--disk-image", make_image(tmp_path / "image"))
    node.pxectl("host", "add", client.name, "--mac", client.mac)
    node.pxectl("--yes", "boot", "once", client.name, "disk")
    assert client.udhcpc()
    seed = load_seed(client, node, client.mac)
    deadline_ms = int(node.json("boot", "show", client.name)["deadline_ms"])
    (tmp_path / "disk").write_bytes(b"\xee" * (40 * MIB))
    with full(lab, lab.nodes):
        agent = start_agent(client, seed, tmp_path / "disk")
        wait_polls(lab)
        assert agent.poll() is None and int(node.json("boot", "show", client.name)["deadline_ms"]) > deadline_ms + 5000
    code, output = outcome(agent)
    assert code == 0, output
    node.pxectl("boot", "show", client.name, "--wait")
    image = (tmp_path / "image").read_bytes()
    is_same = (tmp_path / "disk").read_bytes()[MIB:len(image)] == image[MIB:]
    assert is_same


@pytest.mark.vm
@pytest.mark.full
@pytest.mark.parametrize("firmware, mac", [("bios", "52:54:00:70:96:01"), ("uefi", "52:54:00:70:96:02")])
def test_ipxe_waits_and_boots(lab, node, firmware, mac):
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", firmware, GUEST, "--only", "vmlinuz", "--only", "initrd.img")
    node.pxectl("profile", "add", firmware, "--image", firmware, "--kernel", "vmlinuz", "--initrd", "initrd.img",
                "--args", "console=ttyS0 quiet phone={{phone_home}}", "--own-ipxe", "yes")
    node.pxectl("host", "add", firmware, "--mac", mac, "--profile", firmware)
    machine = lab.machine(firmware, mac, firmware)
    try:
        with full(lab, lab.nodes):
            machine.start()
            wait_polls(lab)
            [boot] = node.json("boot", "history", firmware)["boots"]
            assert (boot["state"], boot["cause"]) == ("BOOT_RUNNING", "BOOT_CAUSE_QUEUED")
        marker, _ = machine.wait()
    finally:
        machine.stop()
    assert (marker["payload"], marker["phone"]) == ("ok", "ok")
    assert not any("STALLED" in each.logged() for each in lab.nodes)
