"""In proxy mode every node knows which machine has an address, although another server assigned it."""

import subprocess

import pytest
from modes import OTHER_SERVER, ignore_proxy_offers, proxy_mode
from rawclient import RawClient
from test_relay import FAR_ROUTER, RELAY, add_machine

from lab import run, spawn, wait_for

pytestmark = [proxy_mode, pytest.mark.full]

UEFI = ("-V", "PXEClient:Arch:00007:UNDI:003016", "-x", "93:0007")
UNNAMED = ("autoexec.ipxe", "boot.ipxe", "grub/grub.cfg", "pxelinux.cfg/default", "t/answers")


@pytest.fixture(scope="module")
def site(lab, tmp_path_factory):
    node, files = lab.nodes[0], tmp_path_factory.mktemp("image")
    for name in ("vmlinuz", "initrd.img"):
        (files / name).write_text(name * 1000)
    (files / "answers").write_text("booted={{profile}}\n")
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    node.pxectl("image", "push", "tiny", files, timeout=120)
    for name in ("default", "own", "once", "matched"):
        node.pxectl("profile", "add", name, "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", "booted={{profile}}",
                    "--template", f"answers={files / 'answers'}")
    node.pxectl("cluster", "set", "profile=default")
    return lab


@pytest.fixture
def host(healthy, site, client):
    ignore_proxy_offers(client)
    site.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "own")
    return client


def fetch(client, node, path):
    return client.run("curl", "-s", "--noproxy", "*", f"tftp://{node.ip}/{path}", check=False).stdout


def history(lab, client):
    return [(boot.get("profile"), boot["state"]) for boot in lab.nodes[2].json("boot", "history", client.name).get("boots", [])]


def test_files_that_name_no_machine_are_those_of_its_own_profile_on_every_node(site, host):
    absent = site.nodes[1]
    absent.kill()
    ip = host.udhcpc(*UEFI)["ip"]
    for node in site.living():
        for path in UNNAMED:
            assert "booted=own" in fetch(host, node, path), (node.name, path)
    wait_for("the inventory to show the address", lambda: ip in site.nodes[0].pxectl("machine", "list").stdout)
    absent.start()
    wait_for("the node that was down to know the machine", lambda: "booted=own" in fetch(host, absent, "t/answers"))


def test_a_one_time_boot_ends_when_the_system_asks_the_other_server(site, host):
    node = site.nodes[0]
    node.pxectl("boot", "once", host.name, "once")
    for count, profile in enumerate(("once", "own"), 1):
        assert host.udhcpc(*UEFI)
        # Without autoexec.ipxe, iPXE uses DHCP, which gives the one-time boot its number.
        assert bool(fetch(host, node, "autoexec.ipxe")) == (profile == "own")
        assert f"booted={profile}" in fetch(host, node, "boot.ipxe")
        assert fetch(host, node, "tiny/vmlinuz") and fetch(host, node, "tiny/initrd.img")
        wait_for("the history to show the initrd", lambda: "initrd.img" in str(site.nodes[2].json("boot", "history", host.name)["boots"][0]))
        assert host.udhcpc()
        wait_for("the one-time boot to end", lambda: node.json("boot", "show", host.name)["state"] == "ONCE_DONE")
        wait_for("the history to show the boot as up", lambda c=count: history(site, host) == [("own", "BOOT_UP"), ("once", "BOOT_UP")][-c:])


def test_a_boot_from_the_disk_is_recorded_as_such(site, host):
    site.nodes[0].pxectl("host", "set", host.name, "--profile", "local")
    assert host.udhcpc(*UEFI)
    wait_for("the history to show the disk", lambda: history(site, host) == [("local", "BOOT_TO_DISK")])
    assert site.nodes[0].pxectl("boot", "log", host.name).stdout.count("new machine") == 1


def test_an_address_goes_to_the_machine_that_accepts_it_and_not_to_one_that_remembers_it(site, host):
    ip = host.udhcpc(*UEFI)["ip"]
    raw = RawClient(site.client("later", "52:54:00:7c:01:01"))
    try:
        assert raw.ask("request", xid=1, requested=ip)["type"] == "nak"
        assert all("booted=own" in fetch(host, node, "t/answers") for node in site.nodes)
        for kind, profile in (("request", "default"), ("decline", "own")):
            raw.ask("send", type=kind, xid=2, requested=ip, server=OTHER_SERVER)
            wait_for(f"the {kind} to count", lambda p=profile: all(f"booted={p}" in fetch(host, node, "t/answers") for node in site.nodes))
        raw.ask("send", type="release", xid=3, mac=host.mac, ciaddr=ip, server=OTHER_SERVER)
        wait_for("the release to count", lambda: all("booted=default" in fetch(host, node, "t/answers") for node in site.nodes))
    finally:
        raw.close()
    assert "52:54:00:7c:01:01" not in site.nodes[0].pxectl("machine", "list").stdout, "it has never booted from the network"


def test_an_unknown_address_gets_no_autoexec_so_that_ipxe_uses_dhcp(site, host):
    host.run("ip", "addr", "add", "10.77.0.77/24", "dev", "eth0")
    assert "#!ipxe" in fetch(host, site.nodes[0], "boot.ipxe")
    assert fetch(host, site.nodes[0], "autoexec.ipxe") == ""


def test_behind_a_relay_that_forwards_to_one_node_the_others_learn_the_address_from_it(site):
    router = site.client("relay", "52:54:00:7c:01:02")
    router.run("ip", "addr", "add", f"{RELAY}/24", "dev", "eth0")
    run("ip", "netns", "exec", router.ns, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    for ns in [node.ns for node in site.nodes] + [site.other_server.ns]:
        run("ip", "-n", ns, "route", "add", "10.78.0.0/24", "via", RELAY)
    far = add_machine(site, router, "far", "52:54:00:7c:01:03", "eth1", FAR_ROUTER)
    ignore_proxy_offers(far)
    site.nodes[0].pxectl("host", "add", "far", "--mac", far.mac, "--profile", "own")
    relay = spawn(router.isolated("dhcrelay", "-4", "-d", "--no-pid", "-id", "eth1", "-iu", "eth0", OTHER_SERVER, site.nodes[0].ip),
                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        assert far.udhcpc(*UEFI)["ip"].startswith("10.78.0.")
    finally:
        relay.terminate()
        relay.wait()
    far.run("ip", "route", "replace", "default", "via", FAR_ROUTER)
    for node in site.nodes:
        wait_for(f"{node.name} to know the machine", lambda n=node: "booted=own" in fetch(far, n, "grub/grub.cfg"))


def test_doctor_says_what_grub_needs(site):
    node = site.nodes[0]
    assert "next-server" not in node.pxectl("doctor", check=False).stdout
    node.pxectl("profile", "add", "secure", "--image", "tiny", "--kernel", "vmlinuz", "--chain", "shim")
    assert "GRUB (profile secure) ignores proxy offers" in node.pxectl("doctor", check=False).stdout


def test_a_profile_that_only_dhcp_can_choose_also_gives_the_answers(site, client):
    node = site.nodes[0]
    node.pxectl("group", "add", "by-class", "--match", "user-class=iPXE", "--profile", "matched")
    ignore_proxy_offers(client)
    assert client.udhcpc(*UEFI)
    assert fetch(client, node, "autoexec.ipxe") == ""
    assert "booted=matched" in fetch(client, node, f"boot/profile=matched/{client.mac}.ipxe")
    wait_for("the answers of that profile", lambda: "booted=matched" in fetch(client, site.nodes[1], "t/answers"))
    node.pxectl("group", "remove", "by-class", "--yes")
