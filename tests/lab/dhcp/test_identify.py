"""A machine gets its own profile although its boot loader's request names neither the machine nor its firmware."""

import contextlib
import re

import pytest
from rawclient import RawClient

from lab import PREFIX, run, wait_for

UBOOT = ("-V", "U-Boot.armv8", "-x", "93:0016")


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    node, files = lab.nodes[0], tmp_path_factory.mktemp("image")
    (files / "vmlinuz").write_text("kernel")
    (files / "answers").write_text("booted={{profile}}\n")
    node.pxectl("image", "push", "tiny", files)
    for name in ("default", "arm", "own"):
        node.pxectl("profile", "add", name, "--image", "tiny", "--kernel", "vmlinuz", "--args", "booted={{profile}}",
                    "--template", f"answers={files / 'answers'}")
    node.pxectl("subnet", "set", "lab", "--profile", "default", "--boot", "22=arm")
    lab.wait_equal()
    return lab


def fetch(client, node, path, scheme="http"):
    return client.run("curl", "-s", "--noproxy", "*", f"{scheme}://{node.ip}/{path}").stdout


def booted(text):
    return set(re.findall(r"booted=(\w+)", text))


def by_mac(client):
    return f"pxelinux.cfg/01-{client.mac.replace(':', '-')}"


def follower(lab):
    leader = lab.leader()
    return next(node for node in lab.nodes if node is not leader)


@contextlib.contextmanager
def dropping(node, rule):
    node.exec("nft", f"table netdev test {{ chain in {{ type filter hook ingress device eth0 priority 0; {rule} drop; }}; }}")
    try:
        yield
    finally:
        node.exec("nft", "delete", "table", "netdev", "test")


def cut_off(lab, node):
    lab.partition([node], [other for other in lab.nodes if other is not node])


def test_a_node_that_gets_no_records_knows_the_firmware_from_the_broadcast(site, healthy, client):
    node = follower(site)
    cut_off(site, node)
    assert client.udhcpc(*UBOOT)
    for path in (by_mac(client), "pxelinux.cfg/default", "grub/grub.cfg", "t/answers"):
        assert booted(fetch(client, node, path, "tftp")) == {"arm"}, path


@pytest.mark.full
def test_a_node_that_missed_the_broadcast_waits_for_the_record_and_does_not_guess(site, healthy, client):
    node = follower(site)
    with dropping(node, "ip saddr 0.0.0.0 udp dport 67"):
        cut_off(site, node)
        assert client.udhcpc(*UBOOT)
    node.wait_no_quorum()
    assert client.run("curl", "-so", "/dev/null", "-w", "%{http_code}", "--noproxy", "*", f"http://{node.ip}/{by_mac(client)}").stdout == "503"
    site.heal()
    assert wait_for("an answer", lambda: booted(fetch(client, node, by_mac(client)))) == {"arm"}


def test_a_machine_with_a_static_address_gets_the_default_profile(site, client):
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.210/24", "dev", "eth0")
    assert booted(fetch(client, site.nodes[0], by_mac(client))) == {"default"}


def test_without_dhcp_a_loader_is_asked_for_its_machine_and_other_requests_are_reported(site, client):
    node = site.nodes[0]
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "own")
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.211/24", "dev", "eth0")
    node.pxectl("cluster", "set", "dhcp=off")
    try:
        script = wait_for("the setting", lambda: not booted(text := fetch(client, node, "boot.ipxe")) and text)
        path = re.search(r"chain .*\$\{base\}/(\S+)", script)[1].replace("${pxe_mac}", client.mac).replace("${pxe_arch}", "bios")
        assert booted(fetch(client, node, path.replace("${uuid}", ""))) == {"own"}

        config = fetch(client, node, "grub/grub.cfg", "tftp")
        path = re.search(r'source "\$node/(\S+)"', config)[1].replace("$pxe_arch", "uefi-x64")
        assert not booted(config) and booted(fetch(client, node, path.replace("$net_default_mac", client.mac), "tftp")) == {"own"}
        assert "gets the default profile" not in node.logged()

        assert booted(fetch(client, node, path.replace("$net_default_mac", ""), "tftp")) == {"default"}, "it is asked only once"
        node.wait_logged(f"{PREFIX}.211 gets the default profile default")
    finally:
        node.pxectl("cluster", "set", "dhcp=on")


@pytest.mark.full
def test_hosts_without_a_mac_address_are_not_listed_as_unknown(site, client):
    node, raw = site.nodes[0], RawClient(client)
    uuid = "12345678-9abc-def0-1234-56789abcdef0"
    machines = {"by-uuid": (("--uuid", uuid), {"97": "0078563412bc9af0de123456789abcdef0"}),
                "by-id": (("--client-id", "rack7"), {"61": b"rack7".hex()}),
                "by-port": (("--circuit", "eth9"), {"82": "0104" + b"eth9".hex()}), "": ((), {})}
    macs = {name: f"52:54:00:7d:00:0{number}" for number, name in enumerate(machines)}
    try:
        for name, (declaration, options) in machines.items():
            if name:
                node.pxectl("host", "add", name, *declaration)
            assert raw.lease(mac=macs[name], options=options, broadcast=True)["type"] == "ack"
    finally:
        raw.close()

    def listed(*words):
        return {row["mac"]: row["host"] for row in node.json("machine", "list", *words)["machines"] if row["mac"] in macs.values() and row["ip"]}
    wait_for("the records", lambda: len(listed()) == len(macs))
    assert listed() == {mac: name for name, mac in macs.items()}
    assert list(listed("--unknown")) == [macs[""]]
    node.pxectl("host", "remove", "by-uuid", "by-id", "by-port", "--yes")
    assert len(listed("--unknown")) == len(macs)


def test_a_request_by_uuid_gets_the_profile_of_the_machines_architecture(site, client):
    node, uuid = site.nodes[0], "00000001-0002-0003-0004-000000000005"
    node.pxectl("host", "add", client.name, "--uuid", uuid)
    assert client.udhcpc(*UBOOT)
    assert booted(fetch(client, node, f"pxelinux.cfg/{uuid}")) == {"arm"}


@pytest.mark.full
def test_a_declined_address_no_longer_identifies_its_machine(site, client):
    node, raw = site.nodes[0], RawClient(client)
    raw.mac = "52:54:00:79:0d:01"
    node.pxectl("host", "add", client.name, "--mac", raw.mac, "--profile", "own")
    ack = raw.lease(options={"60": b"PXEClient".hex(), "93": "0000"})
    with site.receiving("dhcp_decline"):
        raw.ask("send", type="decline", requested=ack["ip"], server=ack["server"])
    raw.close()
    run("ip", "-n", client.ns, "addr", "add", f"{ack['ip']}/24", "dev", "eth0")
    wait_for("the device with that address to get the default profile", lambda: booted(fetch(client, node, "boot.ipxe")) == {"default"})
