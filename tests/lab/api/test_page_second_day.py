"""The link of `cluster page`, the dialog that adds a system, and the table of leases, in Chromium."""

import json
import os
import time
from ipaddress import IPv4Address
from pathlib import Path

import pytest
from conftest import GUEST, finish, make_lab
from matrix.machine import Machine
from page_user import User
from serving import make_iso, running
from test_page import MARKUP, browser  # noqa: F401 (fixture)
from test_serve import UBUNTU

from lab import PATIENCE, remove, wait_for

pytestmark = pytest.mark.full

LEASES = 299_990  # the limit leaves room for the tests' clients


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


def test_the_headline_leaves_a_remedy_to_the_notes(user):
    problem = {"kind": "segment", "text": "the firewall of pxe1 drops HTTP from 10.77.0.9. Admit it. Then run doctor"}
    status = f"{{...seen.status, health: 'degraded', problems: [{json.dumps(problem)}]}}"
    headline = user.browser.js(f"import(document.querySelector('link[href$=\"words.js\"]').href).then(({{judge}}) => judge({status}).text)")
    assert "drops HTTP from 10.77.0.9." in headline and "Admit" not in headline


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
    user.click("Reserve…")
    user.sees("is already reserved")
    user.click("Close")
    user.search(client.mac)
    assert shown(user)[0][:2] == [client.address, "Laptop-7"]
    user.click("Reserve…")
    user.click("Reserve")
    user.finished("is reserved for laptop-7")
    assert [node.json("host", "show", name)["ip"] for name in ("db1", "laptop-7")] == [address, client.address]
    user.search("")
    user.picture("leases")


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
