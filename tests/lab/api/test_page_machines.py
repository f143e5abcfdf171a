"""The list of machines and its actions, in Chromium with 200 and with 20 000 hosts."""

import csv

import pytest
from disk_images import get, push_placeholder_agent, script
from page_user import User
from serving import make_iso
from ssh_keys import KEY
from test_agent import send
from test_page import browser, tokens  # noqa: F401 (fixtures)
from test_page_jobs import node  # noqa: F401 (a fixture)
from test_serve import UBUNTU

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

NAMES = [f"rack{rack}-n{slot}" for rack in range(1, 11) for slot in range(1, 21)]
ODD_MODEL = "VMware7,1 (2U), rev. B"
# The model, serial number and memory in GiB of the first hosts.
HARDWARE = [("PowerEdge R640", "0012", 64), ("PowerEdge R640", "1E5", 1024), ("PowerEdge R640", "+1+1", 256), (ODD_MODEL, "MAR-1", 8),
            ("ProLiant DL380", "CZ1", 128), ("ProLiant DL380", "@SUM(1)", 128)]
DISKS = [{"name": name, "bytes": 960 * 10**9, "type": "ssd", "path": f"/dev/disk/by-id/{name}"} for name in ("sda", "sdb")]
HASH = "$6$salt$" + "h" * 86
SCRIPT = "#!/bin/sh\necho first"


def mac_of(number):
    return f"52:54:00:7a:{number >> 8:02x}:{number & 255:02x}"


def start_boot(node, machine):  # noqa: F811
    assert machine.udhcpc()
    wait_for("the script of the one-time boot", lambda: "vmlinuz" in script(machine, node, machine.mac))


@pytest.fixture(scope="module")
def racks(lab, tmp_path_factory):
    """Ten racks, of which the third is locked. The first hosts are inspected, and the installation of the sixth has failed."""
    first, folder = lab.nodes[0], tmp_path_factory.mktemp("racks")
    first.pxectl("image", "add-loaders", "ipxe", timeout=120)
    push_placeholder_agent(first, folder / "agent")
    first.pxectl("profile", "add", "inspect", "--ends", "inventory")
    for name, options in (("tiny", ["--erases", "no"]), ("installer", ["--ends", "report", "--every-boot", "yes"])):
        first.pxectl("profile", "add", name, "--image", "agent", "--kernel", "vmlinuz", *options)
    for rack in range(1, 11):
        first.pxectl("group", "add", f"rack{rack}", "--profile", "local", *(["--locked", "yes"] if rack == 3 else []))
    (folder / "hosts.csv").write_text("name,mac,groups\n" + "".join(f"{name},{mac_of(n)},{name.split('-')[0]}\n" for n, name in enumerate(NAMES)))
    first.pxectl("apply", "-f", folder / "hosts.csv")
    for number, (model, serial, gib) in enumerate(HARDWARE):
        machine = lab.client(f"m{number}", mac_of(number))
        first.pxectl("boot", "once", NAMES[number], "inspect")
        start_boot(first, machine)
        assert send(first, machine, model=model, serial=serial, memory_bytes=gib << 30, disks=DISKS) == "ok\n"
    first.pxectl("boot", "once", NAMES[5], "installer")
    start_boot(first, machine)
    assert get(machine, first, f"phone-home/{machine.mac}?status=failed") == "ok\n"


@pytest.fixture
def user(racks, node, tokens, browser):  # noqa: F811
    user = User(browser)
    user.sign_in(node, tokens["operator"])
    user.click("#machines")
    return user


def saved_list(user, folder):
    user.browser.call("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    user.click("Save as CSV")
    user.finished("Save the list as CSV")
    file = wait_for("the file", lambda: next(folder.glob("*-machines.csv"), None))
    assert file.read_bytes().startswith(b"\xef\xbb\xbf")
    with file.open(encoding="utf-8-sig", newline="") as lines:
        return list(csv.DictReader(lines))


def armed(node):  # noqa: F811
    return node.pxectl("host", "list", "phase=armed", "-o", "name").stdout.split()


def offered(user):
    return set(user.browser.js(f"[...{user.control('profile')}.options].map((one) => one.value)")) - {""}


def test_the_list_is_filtered_sorted_and_saved_and_its_url_keeps_the_view(user, node, tmp_path):  # noqa: F811
    user.sees("from group", "PowerEdge R640", "1024 GiB", "2 × 960 GB ssd")
    user.picture("list-200")
    user.click("declared 200")
    assert user.listed() == NAMES[:50]
    user.click("locked 20")
    assert user.listed() == NAMES[40:60]
    user.go_back()
    user.click("failed 1")
    assert user.listed() == ["rack1-n6"]
    user.click("remove phase=failed")
    user.click("Group menu")
    user.click("group=rack10")
    user.click("group=rack2")
    assert user.listed() == NAMES[20:40] + NAMES[180:]
    user.picture("list-filter")
    user.press("Escape")
    assert user.browser.js("[document.activeElement.name, document.querySelector('.popup')]") == ["Group menu", None]
    user.click("Reset")

    user.click("Model menu")
    user.click("exclude none")
    user.click(f"exclude {ODD_MODEL}")
    user.press("Escape")
    user.click("sort by Memory")
    user.click("sort by Memory; now ascending")
    user.click("Columns menu")
    user.click("column serial")
    user.click("column mac")
    user.picture("list-columns")
    names, url = user.listed(), user.browser.js("location.href")
    assert len(names) == 5 and (names[0], names[1], names[-1]) == ("rack1-n2", "rack1-n3", "rack1-n1")
    user.click("rack1-n2")
    user.reload()
    user.sees("serial number", "1E5")
    user.click("Close")
    assert (user.listed(), user.browser.js("location.href")) == (names, url)
    user.reload()
    assert user.listed() == names and "MAC address" not in user.sees("Serial number", "@SUM(1)")

    user.click("Reset")
    user.click("declared 200")
    user.click("Next")
    assert user.listed() == NAMES[50:100]
    rows = saved_list(user, tmp_path)
    assert [row["name"] for row in rows] == NAMES and "mac" not in rows[0]
    assert [row["serial"] for row in rows[:6]] == ["'0012", "'1E5", "'+1+1", "'MAR-1", "CZ1", "'@SUM(1)"]
    assert [rows[3][key] for key in ("model", "memory_gib", "disks", "profile")] == [ODD_MODEL, "8", "2 × 960 GB ssd", "local"]
    assert "export --csv" in node.pxectl("validate", *tmp_path.glob("*.csv"), check=False).stderr


def test_the_node_counts_for_every_menu_and_sorts_by_every_column(user):
    user.visit("#machines?model!=none")
    for menu in user.browser.js("[...document.querySelectorAll('.menus button')].map((one) => one.name)"):
        user.click(menu)
        user.sees("exclude")
    user.click("Columns menu")
    keys = user.browser.js("[...document.querySelectorAll('.popup input')].map((one) => one.name.split(' ')[1])")
    user.press("Escape")
    for key in keys:
        user.visit(f"#machines?model!=none&sort={key}&columns={','.join(keys)}")
        assert sorted(user.listed()) == NAMES[:len(HARDWARE)], key
    user.picture("list-all-columns")


def test_an_action_reaches_only_the_hosts_that_are_shown_as_selected(node, user):  # noqa: F811
    for mistake, named in (("grup=rack1", "grup"), ("group=rak1", "rak1"), ("phase=faild", "faild")):
        user.search("rack1")
        user.click("select all listed hosts")
        user.search(mistake)
        assert user.listed() == [] and named in user.browser.js("document.getElementById('list-error').innerText")
        user.sees("Select hosts to")
    user.picture("list-mistake")
    user.visit("#machines?grup=rack1")
    assert user.listed() == []

    user.visit("#machines?kind=host")
    user.click("select rack1-n2")
    user.click("select rack1-n5", shift=True)
    user.sees("4 hosts selected")
    user.click("Next")
    assert user.listed() == NAMES[50:100]
    user.sees("Select hosts to")

    user.search("group=rack4,rack5,rack6 profile=local")
    user.click("select all listed hosts")
    user.click("Select all 60 hosts")
    user.sees("60 hosts selected", "10 on other pages")
    user.picture("list-selection")
    node.pxectl("host", "add", "late", "--mac", mac_of(200), "--group", "rack4")
    node.pxectl("host", "set", "rack6-n20", "--profile", "tiny")
    user.sees("59 hosts selected")
    user.click("Change…")
    user.fill({"more_args": "quiet"})
    user.click("Change 59 hosts")
    user.finished("Change 59 hosts")
    assert {host["name"] for host in node.json("host", "list")["hosts"] if host["more_args"]} == set(NAMES[60:119])
    node.pxectl("host", "remove", "late")


def test_inspect_and_boot_once_never_arm_a_profile_that_erases(node, user):  # noqa: F811
    node.pxectl("profile", "add", "probe", "--ends", "inventory")
    node.pxectl("host", "set", "rack7-n20", "--profile", "installer", "--yes")
    user.search("group=rack7")
    user.click("select all listed hosts")
    user.click("Boot once…")
    assert offered(user) == {"tiny", "local", "menu"}
    user.fill({"profile": "tiny"})
    user.sees("Afterwards, rack7-n20 may boot a profile that erases")
    user.picture("boot-once")
    node.pxectl("profile", "set", "tiny", "--erases", "yes", "--every-boot", "yes", "--yes")
    user.click("Boot 20 hosts once and accept the erasure")
    user.sees("the profile tiny has changed")
    assert armed(node) == []
    node.pxectl("profile", "set", "tiny", "--erases", "no", "--every-boot", "no", "--yes")
    node.pxectl("host", "set", "rack7-n2", "--profile", "installer", "--yes")
    user.click("Boot 20 hosts once and accept the erasure")
    user.sees("the usual profile of rack7-n2 now erases")
    node.pxectl("host", "set", "rack7-n2", "--profile", "local")
    user.click("Close")

    user.click("Inspect…")
    user.sees("rack7-n20 cannot be inspected safely")
    user.picture("inspect-refused")
    user.click("Leave out these hosts")
    assert offered(user) == {"inspect", "probe"}
    user.picture("inspect")
    user.fill({"profile": "probe"})
    user.click("Check 19 hosts")
    user.sees("no disk is erased")
    node.pxectl("profile", "set", "probe", "--ends", "report", "--yes")
    user.click("Inspect 19 hosts")
    user.sees("the profile probe has changed")
    assert armed(node) == []
    user.click("Change the settings")
    user.fill({"profile": "inspect"})
    node.pxectl("host", "set", "rack7-n1", "--profile", "installer", "--yes")
    user.click("Check 19 hosts")
    user.sees("the usual profile of rack7-n1 now erases")
    node.pxectl("host", "set", "rack7-n1", "--profile", "local")
    user.click("Check 19 hosts")
    user.click("Inspect 19 hosts")
    user.sees("19 in progress")
    assert set(armed(node)) == set(NAMES[120:139])
    for button in ("Pause…", "Cancel…"):
        look_into(user, button)
    node.pxectl("host", "set", "rack7-n20", "--profile", "local")
    user.visit("#machine/rack7-n20")
    user.click("Boot once…")
    user.fill({"profile": "tiny"})
    user.click("Boot rack7-n20 once")
    user.finished("Arm rack7-n20 for tiny")
    assert node.json("boot", "show", "rack7-n20")["profile"] == "tiny"
    look_into(user, "Cancel one-time boot…")
    node.pxectl("boot", "cancel", "@rack7")


def test_inspect_warns_of_an_installer_that_applies_once_the_machine_is_known(node, user):  # noqa: F811
    node.pxectl("group", "add", "large", "--match", "hardware=memory_gib=512", "--profile", "installer", "--yes")
    node.pxectl("group", "add", "strangers", "--match", "known=no", "--profile", "installer", "--yes")
    node.pxectl("host", "add", "fresh", "--mac", mac_of(201), "--boot", "uefi-x64=installer", "--yes")
    user.visit("#machine/fresh")
    user.click("Inspect…")
    assert "strangers" not in user.sees("installer from group large", "installer from its own settings")
    user.picture("inspect-aftermath")
    for noun, name in (("host", "fresh"), ("group", "large"), ("group", "strangers")):
        node.pxectl("--yes", noun, "remove", name)


def test_the_overview_names_a_machine_by_dhcp_until_it_is_declared(lab, node, user):  # noqa: F811
    machine = lab.client("stranger", mac_of(60000))
    user.visit("#overview")
    assert machine.udhcpc("-x", "hostname:kiosk")
    script(machine, node, machine.mac)
    user.sees("kiosk")
    node.pxectl("host", "add", "adopted", "--mac", machine.mac)
    user.sees("adopted")
    node.pxectl("host", "remove", "adopted", "--force")


def test_a_late_reply_does_not_undo_a_newer_click(user):
    user.visit("#machines?kind=host")
    user.click("select all listed hosts")
    user.browser.js("""import(document.querySelector('link[href*="listing.js"]').href).then(({selectAllPages}) => {
        const reply = selectAllPages();
        document.querySelector('[aria-label="select rack1-n1"]').click();
        return reply;
    })""")
    user.settle()
    user.sees("49 hosts selected")


def test_the_installation_form_has_the_variables_and_hides_the_secrets(node, client, user):  # noqa: F811
    node.pxectl("image", "push", "ubuntu", make_iso(client.dir / "ubuntu.iso", UBUNTU), "--keep-iso")
    node.pxectl("profile", "add-os", "ubuntu", "--image", "ubuntu", "--secret", "join_token", "--var", f"root_password_hash={HASH}")
    node.pxectl("group", "set", "rack1", "--var", "timezone=Europe/Oslo")
    node.pxectl("host", "set", "rack1-n2", "--var", "disk=sda")
    user.click("select rack1-n1")
    user.click("select rack1-n2")
    user.click("Install…")
    assert "ubuntu" in offered(user) and not offered(user) & {"inspect", "tiny", "local"}
    user.fill({"profile": "ubuntu", "vars.first_boot": SCRIPT, "vars.disk": "sdb", "vars.ssh_key": KEY})
    text = user.sees("Europe/Oslo for group rack1", "set for profile ubuntu", "has no value for 2 hosts").lower()
    assert all(one["name"] in text and one["meaning"].lower() in text for one in node.json("profile", "vars", "ubuntu")["vars"] if one["used"])
    user.picture("install")
    user.click("Set secret join_token…")
    user.fill({"value": "s3cret"})
    user.picture("install-secret")
    user.click("Set")
    user.sees("join_token has a value")
    user.click("More settings")
    user.picture("install-end")
    page = user.browser.js("document.documentElement.outerHTML")
    assert "s3cret" not in page and HASH[:10] not in page
    before = node.json("host", "list")["hosts"]
    user.fill({"vars.timezone": "x" * 20000})
    user.click("Check 2 hosts")
    user.sees("2 hosts cannot start", "20000 bytes")
    user.picture("install-refused")
    user.click("Change the settings")
    user.fill({"vars.timezone": ""})
    user.click("Check 2 hosts")
    user.sees("sdb (960 GB)", "replaces these values of rack1-n2", "disk=sda")
    user.picture("install-confirmation")
    request = {"hosts": ["rack1-n1"], "options": {"profile": "ubuntu"}, "assumed_vars": [{"name": "disk", "value": "sdb"}]}
    assert user.browser.js(f"ask('/rollouts', {{method: 'POST', body: {request}}}).catch((error) => error.status)") == 400
    assert armed(node) == [] and node.json("host", "list")["hosts"] == before
    node.pxectl("host", "set", "rack1-n1", "--var", "disk=largest")
    user.click("Erase and install 2 hosts")
    user.sees("checked again", "disk=largest")
    user.click("Erase and install 2 hosts")
    user.sees("1 in progress")
    user.click("Close")
    user.click("Install…")
    user.fill({"profile": "ubuntu", "vars.disk": "sda"})
    user.click("Check 2 hosts")
    user.sees("Nothing was saved")
    saved = {one["name"]: one["value"] for one in node.json("host", "show", "rack1-n2")["vars"]}
    assert saved == {"first_boot": SCRIPT, "disk": "sdb", "ssh_key": KEY} and armed(node) == ["rack1-n1"]
    node.pxectl("boot", "cancel", "rack1-n[1-2]")


def test_successes_go_away_and_an_error_stays(user):
    user.click("select rack2-n1")
    user.click("Power…")
    user.fill({"action": "off"})
    user.click("Power off rack2-n1")
    user.browser.wait("the error", "Boolean(document.querySelector('.works > .failed'))")
    user.click("Log")
    for slot in (2, 3, 4):
        user.click(f"select rack2-n{slot}")
        user.click("Change…")
        user.fill({"profile": "local"})
        user.click(f"Change {slot} hosts")
    user.browser.wait("the last success", "document.querySelector('.works').innerText.includes('Change 4 hosts')")
    for width, height in ((375, 600), (1280, 720)):
        user.browser.look(width, height)
        assert user.browser.js("document.querySelector('.works').offsetHeight") < height / 3
    user.picture("notices")
    user.browser.wait("the error alone", "[...document.querySelectorAll('.works > li')].map((one) => one.className).join() === 'failed'")


def look_into(user, button):
    user.click(button)
    user.browser.wait("the dialog", "document.querySelector('#question[open] h2')?.innerText.includes('Loading') === false")
    user.picture(f"dialog-{button.strip('…').replace(' ', '-')}")
    user.click("Close")


def test_every_tab_and_the_dialog_of_each_of_its_buttons_is_accessible_in_the_dark(node, user):  # noqa: F811
    """The other tests check the light colours, and the dialogs that only follow another."""
    user.sign_in(node, node.pxectl("key", "add", "chief", "--role", "admin").stdout.split()[0])
    user.browser.look(1280, 900, dark=True)
    opened = set()
    for place in [*user.browser.js("[...TABS.keys()]"), "machine/rack1-n6", f"node/{node.name}", "image/agent"]:
        user.visit("#machines?model!=none" if place == "machines" else f"#{place}")
        if place == "machines":
            user.click("select all listed hosts")
        user.browser.wait("its data", "!document.body.innerText.includes('Loading')")
        user.picture(f"dark-{place.replace('/', '-')}")
        buttons = user.browser.js("""[...(document.querySelector('#panel[open]') || document.querySelector('main'))
            .querySelectorAll('button[type=button]:enabled:not(.name)')].map((one) => one.textContent)""")
        for button in sorted(set(buttons) - opened):
            look_into(user, button)
        opened.update(buttons)
    user.visit("#machines")
    user.click("unknown")
    look_into(user, "Declare as a host…")
    user.visit("#machines?model!=none")
    user.browser.look(375, 740, dark=True)
    user.click("select all listed hosts")
    user.picture("phone-list")
    user.click("Model menu")
    user.sees("exclude")
    user.picture("phone-filter")
    user.click("Sign out")
    user.control("token")
    user.picture("sign-in")


def test_of_twenty_thousand_hosts_the_page_reads_only_those_that_it_shows(node, user, tmp_path):  # noqa: F811
    """The last test, because the hosts stay."""
    more = [f"z{number}" for number in range(200, 20000)]
    (tmp_path / "more.csv").write_text("name,mac,groups\n" + "".join(f"{name},{mac_of(n)},rack{n % 10 + 1}\n" for n, name in enumerate(more, 200)))
    node.pxectl("apply", "--merge", "-f", tmp_path / "more.csv", timeout=300)
    user.visit("#machines?kind=host")
    user.reload()
    user.click("Last")
    assert user.listed() == more[-50:]
    user.click("select all listed hosts")
    user.sees("To select all pages")
    user.click("Group menu")
    user.control("group=rack9")
    user.picture("list-20000")
    assert max(user.browser.js("performance.getEntriesByType('resource').map((one) => one.decodedBodySize)")) < 300_000
    assert [row["name"] for row in saved_list(user, tmp_path)] == NAMES + more
    user.search(mac_of(12345).replace(":", "-"))
    assert user.listed() == ["z12345"]
