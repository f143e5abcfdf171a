"""An operator's daily work in the web page, in Chromium against a live cluster."""

import hashlib
import json
import random

import pytest
from controllers import Redfish
from page_user import User
from publishers import Key, Mirror, trust
from serving import make_iso, running
from ssh_keys import KEY
from test_agent import send
from test_image import files_of
from test_page import MARKUP, boot, browser, tokens  # noqa: F401 (fixtures)
from test_serve import UBUNTU

from lab import wait_for

pytestmark = pytest.mark.full


@pytest.fixture
def node(healthy):
    return healthy.nodes[0]


@pytest.fixture
def user(node, tokens, browser):  # noqa: F811
    user = User(browser)
    user.sign_in(node, tokens["operator"])
    user.tokens = tokens
    return user


def names(node, noun):
    return node.pxectl(noun, "list", "-o", "name").stdout.split()


@pytest.mark.vm
def test_a_failed_boot_shows_the_missing_file_first(healthy, node, user):
    """The first test, because it counts failed boots and later tests leave some."""
    machine = healthy.machine("lost", "52:54:00:7c:02:01", "bios")
    node.pxectl("profile", "add", "typo", "--image", "tiny", "--kernel", "vmlinux")
    node.pxectl("host", "add", "lost", "--mac", machine.mac, "--profile", "typo")
    boot(healthy, 9)
    machine.start()
    try:
        wait_for("the boot to fail", lambda: "BOOT_FAILED" in str(node.json("boot", "history", "lost")), timeout=240, every=1)
    finally:
        machine.stop()
    user.sees("failed after", "1 machine did not boot")
    user.browser.wait("the graphs", "['acks', 'kernels', 'errors'].every((name) => document.querySelector(`.graph.${name} b`).innerText > 0)")
    user.picture("overview")
    user.click("lost")
    user.sees("The last boot did not finish: image tiny has no file vmlinux")
    node.pxectl("host", "remove", "lost", "--yes")
    node.pxectl("profile", "remove", "typo", "--yes")


def test_an_automatic_address_of_the_other_family_is_named(node, user):
    node.pxectl("subnet", "add", "six", "fd77:203::/64")
    node.pxectl("pool", "add", "six", "--subnet", "six", "--range", "fd77:203::30-fd77:203::60")
    node.pxectl("host", "add", "dual", "--mac", "52:54:00:7c:09:01", "--ip", "10.77.0.39")
    user.click("#machines")
    user.click("dual")
    user.click("Settings…")
    user.fill({"ip": "auto:six"})
    user.click("Save")
    user.sees("10.77.0.39 and fd77:203::", "was not probed")
    for noun, name in ("host", "dual"), ("pool", "six"), ("subnet", "six"):
        node.pxectl(noun, "remove", name, "--yes")


def test_a_host_is_added_and_edited_while_someone_else_edits_it(node, user):
    user.click("#machines")
    user.click("Add a host")
    user.fill({"name": "web1", "mac": "52:54:00:7c:00:zz", "ip": "auto", "profile": "tiny"})
    user.click("vars.add")
    user.fill({"vars.0.name": "note", "vars.0.value": MARKUP})
    user.click("Add")
    user.sees("mac '52:54:00:7c:00:zz'")
    user.picture("host-form")
    user.fill({"mac": "52:54:00:7c:00:01\n52-54-00-7C-00-02"})
    user.click("Add")
    notice, host = user.finished("Added host web1"), node.json("host", "show", "web1")
    assert host["ip"].startswith("10.77.") and host["ip"] in notice
    assert (host["mac"], host["vars"]) == (["52:54:00:7c:00:01", "52:54:00:7c:00:02"], [{"name": "note", "value": MARKUP}])

    user.click("web1")
    user.click("Settings…")
    user.fill({"profile": "", "vars.0.value": "mine"})
    user.press("Escape")
    node.pxectl("host", "set", "web1", "--hostname", "theirs", "--profile", "menu", "--var", "slot=7")
    user.click("Save")
    user.sees("someone else has changed", "Hostname is now theirs.", "Profile is now menu; saving again replaces")
    assert node.json("host", "show", "web1")["profile"] == "menu"
    user.click("Save")
    user.finished("Saved host web1")
    both = [{"name": "note", "value": "mine"}, {"name": "slot", "value": "7"}]
    assert node.json("host", "show", "web1") == {**host, "hostname": "theirs", "profile": "", "vars": both}
    user.click("Settings…")
    user.fill({"hostname": "unsaved"})
    user.click("Remove…")
    user.click("Back")
    assert user.value("hostname") == "unsaved"
    user.click("Remove…")
    user.click("Remove")
    user.finished("Removed host web1")
    assert "web1" not in names(node, "host") and not user.browser.js("document.querySelector('#question').open")


@pytest.mark.full
def test_a_refused_retry_does_not_hide_an_unanswered_attempt(user):
    def error_after(*replies):
        """The text for a change whose attempts get these statuses and codes. The last reply is repeated."""
        user.browser.js(f"""(() => {{
            const real = fetch, replies = {json.dumps(replies)};
            fetch = async (url, options) => {{
                if (!url.endsWith("/played"))
                    return real(url, options);
                const [status, code] = replies.length > 1 ? replies.shift() : replies[0];
                return new Response(JSON.stringify({{error: `refused with ${{status}}`, code}}), {{status}});
            }};
            window.shown = "";
            ask("/played", {{method: "POST"}}).catch((error) => {{ window.shown = errorText(error); }});
        }})()""")
        return user.browser.wait("the error", "window.shown")

    assert "may or may not" in error_after((504, 8), (503, 4))
    assert error_after((504, 8), (404, 6)) == "refused with 404"
    assert error_after((503, 4), (422, 9)) == "refused with 422"


def test_a_page_that_is_opened_while_no_node_answers_becomes_usable(node, user):
    """Every request times out, as on an overloaded computer, until the page has asked for the token's role and for its tasks in vain."""
    user.browser.call("Page.addScriptToEvaluateOnNewDocument", source="""{
        const real = fetch, unanswered = new Set(["me", "tasks"]);
        window.answered = [];
        fetch = async (url, options) => {
            const name = url.split("/").pop();
            if (unanswered.size === 0)
                return real(url, options).finally(() => answered.push(name));
            setTimeout(() => unanswered.delete(name));
            throw new DOMException("signal timed out", "TimeoutError");
        };
    }""")
    user.sign_in(node, user.tokens["operator"])
    user.browser.wait("the list of tasks", "answered.includes('tasks')")
    user.click("#machines")
    user.click("Add a host")
    user.control("mac")


def test_other_objects_are_added_edited_and_removed(node, user):
    for tab, noun, values, stored, change, changed in [
        ("groups", "group", {"match.mac": "d4:be:*", "quirks.broadcast": "true"}, "d4:be:*", {"match.mac": "aa:*"}, "aa:*"),
        ("subnets", "subnet", {"cidr": "10.9.0.0/22", "dns": "10.9.0.2, 10.9.0.3", "lease": "2h"}, "7200", {"lease": "1d"}, "86400"),
        ("subnets", "pool", {"subnet": "lab", "range": "10.77.0.210-10.77.0.219"}, "0.219", {"range": "10.77.0.210-10.77.0.215"}, "0.215"),
        ("profiles", "profile", {"script": "#!ipxe\nshell\n"}, "#!ipxe\\nshell\\n", {"script": "#!ipxe\nexit\n"}, "exit"),
    ]:
        user.click(f"#{tab}")
        user.click(f"Add a {noun}")
        user.click("More settings")
        user.fill({"name": f"my-{noun}", **values})
        user.picture(f"{noun}-form")
        user.click("Add")
        user.finished(f"Added {noun}")
        assert stored in str(node.json(noun, "show", f"my-{noun}"))
        user.click(f"my-{noun}")
        user.fill(change)
        user.click("Save")
        user.finished(f"Saved {noun}")
        assert changed in str(node.json(noun, "show", f"my-{noun}"))
        user.picture(tab)
        user.click(f"my-{noun}")
        user.click("Remove…")
        user.click("Remove")
        user.finished(f"Removed {noun}")
        assert f"my-{noun}" not in names(node, noun)
    user.sign_in(node, user.tokens["viewer"])
    user.click("#profiles")
    user.sees("Your token has the viewer role")
    user.click("tiny")
    assert user.browser.js(f"{user.control('kernel')}.matches(':disabled')") and "Save" not in user.sees("Profile tiny")


@pytest.mark.full
def test_a_warning_of_the_api_is_shown(node, user):
    node.pxectl("profile", "add", "wipe", "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report")
    node.pxectl("profile", "add", "wiping", "--menu-item", "Wipe=wipe", "--menu-item", "Disk=local", "--menu-timeout", "5s")
    node.pxectl("group", "add", "doomed", "--profile", "wiping", "--yes")
    user.click("#machines")
    user.click("Add a host")
    user.fill({"name": "joins", "mac": "52:54:00:7c:03:01", "groups": "doomed"})
    user.click("Add")
    user.click("Continue anyway")
    assert "an unattended installer for host joins" in user.finished("Saved with a warning")
    for noun, name in (("host", "joins"), ("group", "doomed"), ("profile", "wiping"), ("profile", "wipe")):
        node.pxectl(noun, "remove", name)


def test_a_table_is_imported_as_it_was_previewed(node, client, user):
    node.pxectl("host", "add", "old1", "--mac", "52:54:00:7c:01:01", "--hostname", "kept")
    bad, good = client.dir / "bad.csv", client.dir / "Rack 7.csv"
    bad.write_text("name,mac\nnew1,nonsense\n")
    good.write_text("Name;MAC;IP\r\nold1;52:54:00:7c:01:01;10.77.0.31\r\nnew1;52:54:00:7c:01:02;10.77.0.32\r\n", encoding="utf-8-sig")
    user.click("#machines")
    user.click("Import CSV")
    user.fill({"file": bad})
    user.click("Preview")
    assert "nonsense" in user.flaw("line.2")
    user.fill({"file": good})
    user.click("Preview")
    user.sees("1 added, 1 changed", "add host new1", "not set → 10.77.0.31")
    user.picture("import")
    node.pxectl("host", "set", "old1", "--ip", "10.77.0.33")
    user.click("Apply")
    user.sees("has changed since this preview")
    assert "new1" not in names(node, "host")
    user.click("Preview again")
    user.sees("10.77.0.33 → 10.77.0.31")
    user.click("Apply")
    user.finished("Imported Rack 7.csv")
    old, new = node.json("host", "show", "old1"), node.json("host", "show", "new1")
    assert (old["ip"], old["hostname"], new["ip"]) == ("10.77.0.31", "kept", "10.77.0.32")


def test_an_iso_is_uploaded_across_a_restart_and_becomes_a_profile(healthy, node, client, user):
    filler = random.Random(1).randbytes(13 << 20)
    iso = make_iso(client.dir / "ubuntu 24.iso", {**UBUNTU, "filler": filler})
    user.click("#images")
    user.click("Upload an image")
    user.fill({"file": iso, "sha256": hashlib.sha256(iso.read_bytes()).hexdigest()})
    client.run("nft", "table ip cut { chain out { type filter hook output priority 0; meta length > 1000 quota over 6 mbytes drop; }; }")
    user.click("Upload")
    user.sees("uploading, 4.2 MB of")
    user.picture("upload")
    node.kill()
    client.run("nft", "delete table ip cut")
    node.start()
    assert "Ubuntu" in user.finished("Add image ubuntu-24")
    client.run("curl", "-sf", "-o", client.dir / "back", f"http://{healthy.nodes[2].ip}/ubuntu-24/filler")
    assert (client.dir / "back").read_bytes() == filler

    user.browser.wait("its button", "document.querySelector('.name[title=ubuntu-24]')?.closest('.row').textContent.includes('Make a profile')")
    user.click("Make a profile…")
    user.sees("Recognised: Ubuntu")
    user.click("unattended")
    user.fill({"vars.ssh_key": KEY})
    user.click("Set secret join_token…")
    user.fill({"value": "s3cret"})
    user.click("Set")
    user.sees("This secret has a value")
    assert "join_token" in node.pxectl("secret", "list").stdout
    user.picture("recipe")
    user.click("Add the profile")
    user.finished("Add profile install-ubuntu-24")
    healthy.wait_equal()
    profile = node.json("profile", "show", "install-ubuntu-24")
    assert (profile["kernel"], profile["ends"]) == ("casper/vmlinuz", "ENDS_REPORT") and KEY in str(profile["vars"])

    with running(healthy.nodes[2], 8000, "python3", "-m", "http.server", "-d", client.dir):
        for path, name, state in (("ubuntu%2024.iso", "fetched", "done"), ("absent.iso", "absent", "failed")):
            user.click("Add by URL")
            user.fill({"url": f"http://{healthy.nodes[2].ip}:8000/{path}", "name": name})
            user.click("Add")
            user.finished(f"Add image {name}", state)
            assert (name in names(node, "image")) == (state == "done")


def test_another_try_does_not_show_the_password_of_a_url(node, user):
    user.click("#images")
    user.click("Add by URL")
    user.fill({"url": f"http://kim:s3cret@{node.ip}/absent.iso"})
    user.click("Add")
    assert "s3cret" not in user.sees("Try again…")
    user.click("Try again…")
    assert user.value("url") == f"http://{node.ip}/absent.iso"


def test_a_system_is_added_by_its_name(healthy, node, client, user):
    with Key("Test publisher") as key:
        mirror = Mirror(client.dir, key)
        mirror.fedora("45")
    trust(node.conf, key)
    with running(healthy.nodes[2], 8000, "busybox", "httpd", "-f", "-p", "8000", "-h", client.dir / mirror.base("fedora:45")):
        user.click("#images")
        for kind, image in (("", "fedora-45-arm64"), ("disk", "fedora-45-arm64-disk")):
            user.click("Add by name")
            user.fill({"system": "fedora:45:arm64", "kind": kind, "mirror": f"http://{healthy.nodes[2].ip}:8000"})
            user.picture("system")
            user.click("Add")
            user.finished(f"Add image {image}")
    assert node.json("image", "show", "fedora-45-arm64-disk")["image_versions"][0]["origin"]["disk"]
    user.click("fedora-45-arm64")
    user.sees("fedora:45:arm64, verified by the signature of Test publisher")


def test_a_form_that_would_do_a_harm_is_saved_only_with_consent(node, user):
    node.pxectl("subnet", "add", "annex", "10.96.0.0/24", "--gateway", "10.96.0.1")
    node.pxectl("host", "add", "printer", "--mac", "52:54:00:7c:09:01", "--ip", "10.96.0.9")
    user.click("#subnets")
    user.click("annex")
    user.fill({"gateway": "10.96.0.9"})
    for answer, gateway in (("Cancel", "10.96.0.1"), ("Continue anyway", "10.96.0.9")):
        user.click("Save")
        user.sees("needs your consent", "host printer: address 10.96.0.9 is a gateway")
        user.picture("consent")
        user.click(answer)
        user.sees("you did not accept") if answer == "Cancel" else user.finished("Saved with a warning")
        assert node.json("subnet", "show", "annex")["gateway_ip"] == gateway
    node.pxectl("host", "remove", "printer")
    node.pxectl("subnet", "remove", "annex")


def test_a_web_page_replaces_an_image_only_after_a_second_question(node, client, user):
    kernel = client.dir / "guarded"
    kernel.write_bytes(b"kernel" * 1000)
    node.pxectl("image", "push", "guarded", kernel)
    before = files_of(node, "guarded")
    kernel.write_text("<!DOCTYPE html><title>Sign in</title>")
    user.click("#images")
    user.browser.wait("the image's row", "Boolean(document.querySelector('.name[title=guarded]'))")
    user.click("Upload an image")
    user.fill({"file": kernel})
    user.click("Replace")
    user.sees("needs your consent", "guarded is a web page")
    assert files_of(node, "guarded") == before
    user.click("Continue anyway")
    user.finished("Add image guarded")
    assert files_of(node, "guarded") == {"guarded": hashlib.sha256(kernel.read_bytes()).hexdigest()}


def test_a_task_is_listed_again_after_a_reload_and_can_be_stopped(healthy, node, user):
    server = healthy.nodes[2]

    def is_downloading():
        return ":8001" in node.exec("ss", "-tn", "state", "established").stdout
    with running(server, 8001, "python3", "-c", "import signal, socket; silent = socket.create_server(('', 8001)); signal.pause()"):
        user.click("#images")
        user.click("Add by URL")
        user.fill({"url": f"http://{server.ip}:8001/slow.iso", "name": "slow"})
        user.click("Add")
        wait_for("the download to start", is_downloading)
        user.sign_in(node, user.tokens["operator"])
        user.click("Stop…")
        user.click("Stop")
        assert "stopped" in user.finished("image-add slow", "failed")
        wait_for("the download to end", lambda: not is_downloading())
    assert "slow" not in names(node, "image")


@pytest.fixture
def bmc(healthy):
    controller = Redfish(healthy, "rf", 20)
    yield controller
    controller.stop()


def test_a_rack_is_changed_reinstalled_followed_and_powered(healthy, node, user, bmc):
    node.pxectl("profile", "add", "installer", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--ends", "report")
    node.pxectl("group", "add", "rack7")
    for number in range(1, 5):
        node.pxectl("host", "add", f"r{number}", "--mac", f"52:54:00:7b:00:0{number}", *(["--group", "rack7"] if number < 4 else ["--bmc", bmc.url]))
    user.click("#machines")
    user.click("r4")
    user.click("BMC login…")
    user.fill({"user": "admin", "password": "wrong"})
    user.click("Set the login")
    user.sees("the login was not stored")
    user.picture("bmc-login")
    user.fill({"password": "s3cret"})
    user.click("Set the login")
    user.finished("BMC login of r4")
    user.click("Close")
    user.search("group=rack7")
    user.click("select all listed hosts")
    user.click("Change…")
    user.click("vars.add")
    user.fill({"profile": "local", "vars.0.name": "disk", "vars.0.value": "/dev/sdb"})
    user.click("Change 3 hosts")
    user.finished("Change 3 hosts")
    assert [node.json("host", "show", name)["profile"] for name in ("r1", "r3", "r4")] == ["local", "local", ""]
    user.sees("local")
    user.click("Install…")
    user.fill({"profile": "installer", "canaries": "0"})
    user.click("Check 3 hosts")
    assert "r4" not in user.sees("erases a disk", "r1", "r2", "r3")
    assert node.pxectl("boot", "show", "r1", check=False).returncode == 6, "nothing is armed before the confirmation"
    user.click("Erase and install 3 hosts")
    user.sees("Rollout 1", "3 in progress")
    user.click("Close")
    user.click("#installations")
    user.sees("3 armed")
    machine = boot(healthy, 1, "?status=installing")
    boot(healthy, 2, "?status=failed")
    user.sees("1 running", "1 failed", "1 armed")
    user.picture("installations")
    machine.run("curl", "-sf", f"http://{node.ip}/phone-home/{machine.mac}?status=ok")
    user.sees("1 succeeded")

    user.click("#machines")
    user.sees("installed")  # The dialog offers the hosts that the list shows as unfinished.
    user.picture("machines")
    user.click("Cancel one-time boot…")
    user.click("Cancel the one-time boot of r3")
    user.finished("Cancel the one-time boot")
    node.pxectl("boot", "once", "r3", "installer")
    node.pxectl("group", "set", "rack7", "--locked", "yes")
    user.sees("disarmed", "locked")
    node.pxectl("group", "set", "rack7", "--locked", "no")
    user.click("Remove…")
    user.click("Remove 3 hosts")
    user.finished("Remove 3 hosts")
    assert not {"r1", "r2", "r3"} & set(names(node, "host"))
    user.sees("Select hosts")
    user.click("Reset")
    user.click("select r4")
    answers = node.dir / "answers"
    answers.write_text("clearpart --all\n")
    node.pxectl("profile", "set", "installer", "--ends", "address", "--var", "disk=/dev/vda", "--template", f"ks={answers}")
    user.click("Install…")
    user.fill({"profile": "installer"})
    user.sees("/dev/vda for profile installer")
    user.click("cycle")
    user.click("Erase and install r4")
    user.finished("Arm and restart r4")
    assert (bmc.system()["power"], bmc.system()["boot"], node.json("boot", "show", "r4")["state"]) == ("On", "Pxe", "ONCE_ARMED")
    user.click("Power…")
    user.fill({"action": "off"})
    user.click("Power off r4")
    user.finished("Power off r4")
    assert bmc.system()["power"] == "Off"

    table = node.dir / "forever.csv"
    table.write_text("name,mac,profile\nr9,52:54:00:7b:00:99,installer\n")
    user.click("Import CSV")
    user.fill({"file": table})
    user.click("Preview")
    user.sees("cannot be the usual profile of host r9")


def test_ten_thousand_hosts_by_keyboard_and_on_a_phone(node, client, user):
    """The last test, because the hosts stay."""
    table = client.dir / "many.csv"
    table.write_text("name,mac\n" + "".join(f"z{i},52:54:00:7d:{i >> 8:02x}:{i & 255:02x}\n" for i in range(10000)))
    user.click("#machines")
    user.click("Import CSV")
    user.fill({"file": table})
    user.click("Preview")
    user.click("Apply")
    user.finished("10000 added")
    user.click("sort by Machine")
    user.click("sort by Machine; now ascending")
    user.browser.wait("the last host first", "document.querySelector('#machine-rows .name').innerText === 'z9999'")
    assert user.browser.js("document.querySelectorAll('*').length") < 1500

    def tab_to(label):
        for _ in range(200):
            if user.browser.js("document.activeElement.ariaLabel || document.activeElement.name || document.activeElement.textContent") == label:
                return
            user.press("Tab")
        pytest.fail(f"the Tab key does not reach {label}")

    user.press("/")
    user.type("z999")
    assert len(user.listed()) == 11
    tab_to("select all listed hosts")
    user.press(" ")
    tab_to("Change…")
    user.press("Enter")
    tab_to("more_args")
    user.type("quiet")
    user.press("Escape")
    user.sees("Your input is not saved")
    user.press("Enter")
    user.finished("Change 11 hosts")
    assert node.json("host", "show", "z9995")["more_args"] == "quiet"

    user.browser.look(375, 740, dark=True)
    user.click("Boot once…")
    user.sees("z9995")
    user.picture("phone-boot-once")
    user.press("Escape")
    for tab in ("machines", "overview", "installations", "groups", "subnets", "images", "profiles"):
        user.click(f"#{tab}")
        user.picture(f"phone-{tab}")
    user.click("tiny")
    user.click("More settings")
    user.picture("phone-form")


def test_a_machine_shows_its_inventory(node, client, user):
    assert client.udhcpc() and send(node, client) == "ok\n"
    node.pxectl("host", "adopt", "inspected", "--serial", "SN1")
    user.press("/")
    user.type("SN1")
    user.click("inspected")
    user.sees("Acme, R1", "64.0 GiB", "/dev/disk/by-id/b", "port leaf7:Eth1/9")
    user.picture("hardware")
