"""The nodes' web page in a real browser: what it shows, what it does when its node dies, and that nothing from the wire runs in it."""

import json
import re
import signal

import pytest
from browser import Browser
from page_user import User

from lab import wait_for

MARKUP = "<img src=x onerror=document.title=1>"
ROWS = "[...document.querySelectorAll('tbody tr')].map((row) => row.innerText).join('\\n')"


def answers(client, node):
    return client.run("curl", "-s", "-k", "-m", "2", f"https://{node.ip}:7443/", check=False).returncode == 0


@pytest.fixture
def tokens(healthy, bootable, client):
    """Of a viewer and an operator; the page is there, on all nodes."""
    first = healthy.nodes[0]
    client.udhcpc()
    first.pxectl("cluster", "set", "api=on")
    first.pxectl("subnet", "set", "lab", "--profile", "tiny")
    made = {role: first.pxectl("key", "add", f"{client.name}-{role}", "--role", role).stdout.split()[0] for role in ("viewer", "operator")}
    healthy.wait_equal()
    for node in healthy.nodes:
        wait_for(f"the page of {node.name}", lambda node=node: answers(client, node))
    return made


@pytest.fixture
def browser(client):
    with Browser(client.isolated, client.dir, "--ignore-certificate-errors") as browser:
        browser.look(1280, 900)
        yield browser
        refused = [text for text in browser.complaints if not text.startswith("network:")]  # of nodes that were killed
        assert not refused, refused


def boot(lab, number, report=""):
    """As a UEFI machine with iPXE does it, with curl; what it says of itself is HTML."""
    machine = lab.client(f"b{number}", f"52:54:00:7b:00:{number:02x}")
    bound = machine.udhcpc("-V", f"PXEClient:{MARKUP}", "-x", "0x5d:0007")
    server, dashed = bound["siaddr"], machine.mac.replace(":", "-")
    script = machine.run("curl", "-sf", f"http://{server}/boot/arch=7/{dashed}.ipxe").stdout
    version = next(word for word in script.split() if "/tiny@" in word).split("/")[1]
    for file in ("vmlinuz", "initrd.img"):
        machine.run("curl", "-sf", "-o", "/dev/null", f"http://{server}/{version}/{file}")
    machine.run("curl", "-sf", f"http://{server}/phone-home/{dashed}{report}")
    return machine


def test_a_stranger_gets_a_page_that_tells_nothing(healthy, client, tokens, browser):
    node = healthy.nodes[1]
    browser.open(f"https://{node.ip}:7443/")
    browser.wait("the question for a token", "document.querySelector('input[name=token]') !== null")
    page = client.run("curl", "-s", "-k", f"https://{node.ip}:7443/").stdout
    assert not any(word in page for word in ("pxe1", "pxe2", "10.77.")), "the page names nodes"
    scripts = [f"https://{node.ip}:7443/{path}" for path in re.findall(r'modulepreload" href="([^"]+)', page)]
    fetched = client.run("curl", "-sk", "-w", "%{stderr}%{http_code} %{num_connects} %header{cache-control}\n", *scripts).stderr.splitlines()
    assert fetched == [f"200 {int(n == 0)} max-age=31536000, immutable" for n in range(len(scripts))], "one connection serves all scripts"
    browser.js("document.querySelector('input[name=token]').value = 'wrong'; document.querySelector('form').requestSubmit()")
    browser.wait("the refusal in the API's words", "document.querySelector('[role=alert]')?.innerText.includes('token')")
    for cut in (tokens["viewer"][:-9], f"{tokens['viewer'][:-9]}…", f"{tokens['viewer'][:-9]}%E2%8"):
        with browser.navigation():
            browser.js(f"location.hash = {json.dumps(f'token={cut}')}")
        browser.wait("the refusal of a truncated link", "document.querySelector('[role=alert]')?.innerText.includes('token')")
    assert not [text for text in browser.complaints if not text.startswith("network:")]


def test_it_shows_nodes_and_a_boot_as_text_and_goes_on_when_its_node_dies(healthy, tokens, browser):
    node = next(node for node in healthy.nodes if node is not healthy.leader())
    browser.open(f"https://{node.ip}:7443/#token={tokens['viewer']}")
    rows = browser.wait("three nodes", f"document.querySelectorAll('tbody tr').length === 3 && {ROWS}")
    assert all(other.name in rows for other in healthy.nodes), rows
    assert tokens["viewer"] not in browser.js("location.href") and browser.js("history.length") <= 2
    machine = boot(healthy, 1)
    browser.wait("the boot, live", f"document.querySelector('#boot-rows a[href*=\"{machine.mac.replace(':', '%3A')}\"] .end') !== null")
    browser.js(f"location.hash = 'machine/{machine.mac}'")
    browser.wait("what the machine calls itself, as text", f"document.querySelector('#panel').innerText.includes({json.dumps(MARKUP)})")
    assert browser.js("document.querySelectorAll('img').length") == 0 and browser.js("document.title") != "1"
    browser.js("document.querySelector('#panel .head button').click()")

    node.kill(signal.SIGKILL)
    browser.wait("another node", f"document.querySelector('.notes')?.innerText.includes('The connection to {node.name} was lost')")
    browser.wait("the dead node in the list", f"{ROWS}.includes('down for')")
    told = browser.js("talk.name")
    assert told != node.name and f"as seen by {told}" in browser.text()
    later = boot(healthy, 2)
    browser.wait("a boot that the other node tells", f"document.querySelector('#boot-rows a[href*=\"{later.mac.replace(':', '%3A')}\"]') !== null")


@pytest.mark.full
def test_it_tells_that_a_boot_came_to_a_standstill(healthy, tokens, browser):
    machine = healthy.client("b4", "52:54:00:7b:00:04")
    browser.open(f"https://{healthy.nodes[0].ip}:7443/#token={tokens['viewer']}")
    browser.wait("the boots", "typeof seen !== 'undefined' && seen.bootsRead")
    assert machine.udhcpc("-V", "PXEClient:Arch:00007", "-x", "0x5d:0007")
    row = f"document.querySelector('#boot-rows a[href*=\"{machine.mac.replace(':', '%3A')}\"]')"
    browser.wait("the boot, live", f"{row} !== null")
    newest = f"[...seen.boots.values()].find((one) => one.mac === '{machine.mac}').newest_ms"
    browser.wait("a reading later, as for another machine", f"nowMs() - {newest} > 8000 && (soon.boots(), true)")
    browser.wait("its standstill", f"{row}.innerText.includes('stalled after')")


@pytest.mark.full
def test_it_shows_an_installation_until_its_result(healthy, tokens, browser):
    node, mac = healthy.nodes[0], "52:54:00:7b:00:05"
    node.pxectl("profile", "add", "installer", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--ends", "report")
    node.pxectl("host", "add", "b5", "--mac", mac, "--profile", "local")
    node.pxectl("boot", "once", "b5", "installer")
    browser.open(f"https://{node.ip}:7443/#token={tokens['viewer']}")
    browser.wait("the boots", "typeof seen !== 'undefined' && seen.bootsRead")
    machine = boot(healthy, 5, "?status=installing")
    browser.js(f"location.hash = 'machine/{mac}'")
    panel = "document.querySelector('#panel').innerText"
    browser.wait("the running installation", f"{panel}.includes('installing, try 1 of 3') && {panel}.includes('installing for')")
    machine.run("curl", "-sf", f"http://{node.ip}/phone-home/{mac}?status=ok")
    browser.wait("its result", f"{panel}.includes('installer, installed') && {panel}.includes('installed after')")
    browser.js("document.querySelector('#panel .head button').click()")


@pytest.mark.full
def test_it_tells_which_node_it_could_not_go_on_with(healthy, client, tokens, browser):
    first, second, third = healthy.nodes
    script = f"table ip page {{ chain out {{ type filter hook output priority 0; ip daddr {third.ip} tcp dport 7443 reject with tcp reset; }}; }}"
    client.run("nft", script)  # as a browser refuses a certificate: the page learns no more of that
    browser.open(f"https://{first.ip}:7443/#token={tokens['viewer']}")
    notes = "[...document.querySelectorAll('.notes li')].map((one) => one.innerText)"
    note = browser.wait("the note", f"{notes}.find((text) => text.includes('cannot reach'))")
    assert f"cannot reach {third.name}," in note and "pxectl cluster ca" in note, note
    assert second.name not in note


@pytest.mark.full
def test_an_operator_adopts_a_machine_and_a_viewer_is_told_why_not(healthy, tokens, browser):
    machine = boot(healthy, 3)
    node = healthy.nodes[0]
    button = "[...document.querySelectorAll('#panel .acts button')].find((one) => one.innerText.startsWith('Declare'))"
    browser.open(f"https://{node.ip}:7443/#token={tokens['viewer']}")
    browser.wait("the role", "typeof seen !== 'undefined' && seen.me !== null")
    browser.js(f"location.hash = 'machine/{machine.mac}'")
    assert browser.wait("the button", f"{button} !== undefined && [{button}.disabled]") == [True]
    assert browser.js(f"{button}.title") == "This requires the operator role."
    assert "Your token has the viewer role" in browser.js("document.querySelector('#panel').innerText")

    browser.open("about:blank")
    browser.open(f"https://{node.ip}:7443/#token={tokens['operator']}")
    browser.wait("the role", "typeof seen !== 'undefined' && seen.me !== null")
    browser.js(f"location.hash = 'machine/{machine.mac}'")
    browser.wait("the button", f"{button} !== undefined && !{button}.disabled")
    browser.js(f"{button}.click()")
    user = User(browser)
    user.fill({"name": "no name"})
    user.click("Declare it")
    user.sees("has a space at position 3")
    user.fill({"name": "adopted"})
    user.click("Declare it")
    browser.wait("the host in the panel", "document.querySelector('#panel-title').innerText === 'adopted'")
    assert node.json("host", "show", "adopted")["mac"] == [machine.mac]
    user.visit("#machine/absent")
    assert "Declare" not in user.sees("There is no host named absent.")
    browser.complaints.clear()  # the refusal


def test_the_error_of_a_grub_or_pxelinux_configuration_is_a_step_of_the_boot(healthy, bootable, client):
    node = healthy.nodes[0]
    node.pxectl("profile", "add", "typo", "--image", "tiny", "--kernel", "vmlinux")
    node.pxectl("host", "add", "typo", "--mac", client.mac, "--profile", "typo")
    assert client.udhcpc("-V", "PXEClient:Arch:00007", "-x", "0x5d:0007")
    for path in ("grub/grub.cfg-", "pxelinux.cfg/"):
        client.run("curl", "-sf", f"http://{node.ip}/{path}01-{client.mac.replace(':', '-')}")
    wait_for("both errors", lambda: sum(step["text"].startswith("cannot boot: image tiny has no file vmlinux")
                                        for one in node.json("boot", "history", "typo")["boots"] for step in one["steps"]) == 2)
    node.pxectl("host", "remove", "typo", "--force")


@pytest.mark.full
def test_it_fetches_only_the_objects_that_have_changed(healthy, tokens, browser):
    node, file = healthy.nodes[0], healthy.dir / "many.yaml"
    file.write_text("version: 1\ngroups:\n" + "".join(f"  - {{name: many{n:03}, boot: tiny}}\n" for n in range(200)))
    node.pxectl("apply", "-f", file)
    browser.open(f"https://{node.ip}:7443/#token={tokens['viewer']}")
    groups = "seen.objects.groups"
    browser.wait("the groups", f"typeof seen !== 'undefined' && {groups}?.length === 200")
    node.pxectl("group", "set", "many007", "--profile", "local")
    node.pxectl("group", "remove", "many100")
    node.pxectl("group", "add", "many")
    names = ["many", *(f"many{n:03}" for n in range(200) if n != 100)]
    browser.wait("the changes", f"{groups}.map((one) => one.name).join() === '{','.join(names)}' && {groups}[8].profile === 'local'")
    sizes = "performance.getEntriesByType('resource').filter((one) => one.name.includes('/v1/groups')).map((one) => one.decodedBodySize)"
    first, *later = browser.js(sizes)
    assert later and max(later) < first / 20
