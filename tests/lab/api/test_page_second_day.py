"""The link of `cluster page`, the dialog that adds a system, leases, and boots that fail, in Chromium."""

import json
import os
import sys
import time
from ipaddress import IPv4Address
from pathlib import Path

import pytest
from conftest import GUEST, finish, make_lab
from matrix.machine import Machine
from page_user import User
from serving import make_iso, running
from test_isos import DEBIAN
from test_page import MARKUP, browser  # noqa: F401 (fixture)
from test_serve import UBUNTU

from lab import PATIENCE, remove, wait_for

pytestmark = pytest.mark.full

LEASES = 299_900  # the limit leaves room for the tests' clients
DISCOVER = """
import socket, sys, time
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sender.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
sender.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"eth0")
sender.bind(("", 68))
for text in sys.argv[1:]:
    mac = bytes.fromhex(text.replace(":", ""))
    head = bytes([1, 1, 6, 0]) + mac[2:] + bytes(20) + mac + bytes(202)
    options = bytes([99, 130, 83, 99, 53, 1, 1, 93, 2, 0, 7, 60, 9]) + b"PXEClient" + bytes([255]) + bytes(40)
    sender.sendto(head + options, ("255.255.255.255", 67))
    time.sleep(0.03)
"""


@pytest.fixture(scope="module")
def lab():
    """One node is enough, and holds the leases only once."""
    name = f"pxd{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        lab.nodes[0].pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1")
        lab.nodes[0].pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        lab.numbers, lab.other_server = iter(range(1, 200)), None
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def user(lab, client, browser):  # noqa: F811
    client.address = client.udhcpc("-x", "hostname:Laptop-7")["ip"]
    browser.open(lab.nodes[0].pxectl("cluster", "page").stdout.strip())
    browser.wait("the page", "typeof seen !== 'undefined' && seen.me?.role === 'operator' && Boolean(seen.objects.pools)")
    return User(browser)


def shown(user):
    """The cells of each row, once the node has answered."""
    return user.browser.wait("the leases", """document.querySelector('#lease-list[aria-busy=false]') &&
        [[...document.querySelectorAll('#lease-rows tr')].map((row) => [...row.cells].map((cell) => cell.innerText))]""")[0]


def test_a_wrong_option_leaves_the_page_off(lab):
    node = lab.nodes[0]
    before = node.json("status")["revision"]
    for words in (("--role", "boss"), ("--expires", "never"), ("--expires", "soon")):
        assert node.pxectl("cluster", "page", *words, check=False).returncode == 2
    assert node.json("status")["revision"] == before


def test_the_key_of_a_link_expires_and_the_next_link_removes_it(lab, client):
    node = lab.nodes[0]
    client.udhcpc()
    link = node.json("cluster", "page", "--role", "viewer", "--expires", "1m")
    base, token = link["url"].split("#token=")

    def role():
        return json.loads(client.run("curl", "-sk", "-H", f"Authorization: Bearer {token}", f"{base}api/v1/me").stdout).get("role")
    assert role() == "KEY_VIEWER"
    wait_for("the key to expire", lambda: role() is None, every=2)
    second = node.json("cluster", "page")["key"]
    keys = node.pxectl("key", "list", "-o", "name").stdout.split()
    assert second in keys and link["key"] not in keys


def test_one_dialog_adds_a_system(lab, bootable, client, user):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "profile=menu")
    user.click("#images")
    user.picture("images")
    user.click("Add a system")
    user.fill({"file": Path(GUEST, "vmlinuz"), "initrd": Path(GUEST, "initrd.img"), "name": "tiny", "args": "second=day"})
    user.picture("add-system")
    user.click("Add")
    user.click("Try again…")
    assert "already exists" in (flaw := user.flaw("name")) and "--" not in flaw
    user.fill({"name": "rescue"})
    user.click("Add")
    assert "choose it in the menu" in user.finished("Add system rescue")
    assert "item rescue rescue\n" in client.run("curl", "-sf", f"http://{node.ip}/boot/arch=7/{client.mac.replace(':', '-')}.ipxe").stdout
    started = Machine(lab.client("m1", "52:54:00:7e:00:02"), "4").boot("rescue")
    assert "second=day" in started.args and Path(GUEST, "initrd.img").read_bytes() in [content for _, content in started.initrds]

    make_iso(client.dir / "ubuntu.iso", UBUNTU)
    with running(node, 8000, "busybox", "httpd", "-f", "-p", "8000", "-h", client.dir):
        for source, state in (("/etc", "failed"), (f"http://{node.ip}:8000/ubuntu.iso", "done")):
            user.click("Add a system")
            user.fill({"source": source})
            user.click("Add")
            user.sees("never ran" if state == "done" else "URLs or names")
            user.picture(f"system-{state}")
            user.finished("Add system", state)
    assert "autoinstall" not in node.json("profile", "show", "ubuntu")["args"]


def test_a_lease_is_found_and_reserved(lab, client, user):
    node, other = lab.nodes[0], lab.client("other", "52:54:00:7e:0a:bc")
    node.pxectl("host", "add", "db1", "--mac", other.mac)
    address = other.udhcpc("-x", f"hostname:{MARKUP}")["ip"]
    user.click("#leases")
    for text in ("DB1", "7E-0A-BC", "5254.007e.0abc", address, f"{address}/32"):
        user.search(text)
        assert [row[0] for row in shown(user)] == [address], text
    user.click("Reserve…")
    user.click("Reserve")
    user.finished(f"{address} is reserved for db1")
    assert "Reserve…" not in user.sees(f"reserved: {address}")
    node.pxectl("host", "set", "db1", "--ip", "10.77.0.41")
    user.sees("reserved: 10.77.0.41, pending")
    user.browser.look(360, 740)
    user.picture("phone-leases")
    assert user.browser.js("[...document.querySelectorAll('#lease-rows td')].every((cell) => cell.getBoundingClientRect().right <= innerWidth)")
    user.click("Reserve…")
    user.sees("instead of 10.77.0.41")
    user.click("Reserve")
    user.finished(f"{address} is reserved for db1")
    user.browser.look(1280, 900)
    user.search(client.mac)
    assert shown(user)[0][:2] == [client.address, "Laptop-7"]
    user.click("Reserve…")
    user.click("Reserve")
    user.finished("is reserved for laptop-7")
    assert [node.json("host", "show", name)["ip"] for name in ("db1", "laptop-7")] == [address, client.address]
    user.search("")
    user.picture("leases")


def test_the_leases_return_with_the_only_node(lab, client, user):
    """Requests fail slowly, as for an address that is gone. Long timers never fire, so the page cannot pass by waiting."""
    node = lab.nodes[0]
    user.browser.js("""{
        const realFetch = fetch, realTimeout = setTimeout;
        setTimeout = (run, ms) => realTimeout(ms >= 10000 ? () => {} : run, ms);
        fetch = (url, options) => realFetch(url, options).catch(async (error) => {
            await new Promise((done) => realTimeout(done, 1000));
            window.hasListFailed ||= url.includes("/leases");
            throw error;
        });
    }""")
    node.kill()
    user.click("#leases")
    user.browser.wait("the failure of the list", "window.hasListFailed")
    user.sees("No node has responded")
    node.start()
    assert client.address in [row[0] for row in shown(user)]


def test_a_smaller_pool_warns_of_its_leases_and_each_refused_machine_is_a_failed_boot(lab, bootable, client, user):
    node, kept = lab.nodes[0], lab.client("kept", "52:54:00:7e:0b:00")
    node.pxectl("cluster", "set", "profile=tiny")
    address = kept.udhcpc()["ip"]
    user.click("#subnets")
    user.sees("The disabled actions require the admin role")
    user.browser.js("[...document.querySelectorAll('#pools-rows button')].find((one) => one.innerText === 'lab').click()")
    user.fill({"range": f"{address}-{address}"})
    user.click("Save")
    assert "is not renewed" in user.finished("pool lab loses")
    macs = [f"52:54:00:7e:0b:{number:02}" for number in (1, 2, 3)]
    user.click("#overview")
    # The first refusal is committed. The next ones follow at once, when the node refuses them from memory.
    kept.run(sys.executable, "-c", DISCOVER, *macs)
    user.sees(*macs, "3 machines did not boot")
    assert all(mac in node.logged() for mac in macs)
    node.pxectl("pool", "set", "lab", "--range", "10.77.0.100-10.77.0.199")


def test_a_machine_that_cannot_boot_an_iso_is_not_told_to_add_a_boot_loader(lab, bootable, user):
    node, machine = lab.nodes[0], lab.client("uefi", "52:54:00:7e:0c:01")
    node.pxectl("system", "add", DEBIAN["rescue"], "--name", "old")
    node.pxectl("host", "add", "uefi", "--mac", machine.mac, "--profile", "old")
    machine.udhcpc("-V", "PXEClient:Arch:00007", "-x", "0x5d:0007")
    user.visit("#machine/uefi")
    text = user.sees("The last boot did not finish", "its ISO supports only bios", "choose another profile")
    assert "add the boot loader" not in text and "no boot loader" not in text
    node.pxectl("host", "remove", "uefi", "--force")


def test_the_table_stays_small_with_the_most_leases(lab, user):
    node, file, end = lab.nodes[0], lab.dir / "many.leases", int(time.time()) + 86400
    addresses = [str(IPv4Address("10.128.1.1") + n + n // 254 * 2) for n in range(LEASES)]  # .0 and .255 are never leased
    file.write_text("".join(f"{end} 02:00:00:{n.to_bytes(3, 'big').hex(':')} {ip} pc{n}x *\n" for n, ip in enumerate(addresses)))
    node.pxectl("subnet", "add", "large", "10.128.0.0/13")
    node.pxectl("pool", "add", "large", "--subnet", "large", "--range", "10.128.1.1-10.135.255.254")
    node.pxectl("lease", "import", "--from", "dnsmasq", file, timeout=10 * PATIENCE)
    user.click("#leases")
    listed = node.pxectl("lease", "list", "-o", "name").stdout.split()
    assert [row[0] for row in shown(user)] == listed[:50]
    user.picture("leases-many")
    user.click("Next")
    assert [row[0] for row in shown(user)] == listed[50:100]
    for text, found in ((f"PC{LEASES - 1}X", addresses[-1:]), (addresses[-2], addresses[-2:-1]), ("absent", [])):
        user.search(text)
        assert [row[0] for row in shown(user)] == found
    requests = user.browser.js("""performance.getEntriesByType('resource').filter((one) => one.name.includes('/leases?'))
        .map((one) => [one.name.split('?')[1], Math.round(one.duration), one.decodedBodySize])""")
    print("query, ms, bytes:", *requests, sep="\n")
    assert requests and max(size for _, _, size in requests) < 50_000
