"""The web page recognises uploads by their content, and acts on several hosts. Its notices and its entries in the audit log."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from controllers import Redfish
from disk_images import make_image, push_placeholder_agent
from ssh_keys import KEY
from test_image import files_of
from test_page import browser, tokens  # noqa: F401 (fixtures)
from test_page_jobs import node, user  # noqa: F401 (fixtures)

from lab import run, wait_for

pytestmark = pytest.mark.full

NO_NOTICE = "document.querySelector('.works > li') === null"


def upload(user, file, **more):  # noqa: F811
    user.click("Upload an image")
    user.fill({"file": file, **more})
    user.click("Upload")


def test_a_disk_image_in_any_format_becomes_a_profile(healthy, node, client, user):  # noqa: F811
    raw = make_image(client.dir / "plain.bin")
    run("qemu-img", "convert", "-O", "qcow2", raw, client.dir / "cloud.qcow2")
    run("sh", "-ec", "zstd -q cloud.qcow2 -o packed.qcow2.zst; gzip -1 <plain.bin >zipped.raw.gz; tar cf archived.tar plain.bin", cwd=client.dir)
    node.pxectl("image", "push", "reference", raw, "--disk")
    push_placeholder_agent(node, healthy.dir / "agent")
    user.click("#images")
    for file, name in {"plain.bin": "plain.bin", "packed.qcow2.zst": "packed", "zipped.raw.gz": "zipped", "archived.tar": "archived"}.items():
        upload(user, client.dir / file)
        assert "pxectl" not in user.finished(f"Add image {name}")
        assert files_of(node, name) == files_of(node, "reference"), file
    upload(user, raw, name="kept", handling="as_file")
    user.finished("Add image kept")
    assert list(files_of(node, "kept")) == ["plain.bin"]

    upload(user, client.dir / "cloud.qcow2", name="no name")
    user.click("Try again…")
    assert "letters" in user.flaw("name")
    user.fill({"name": ""})
    user.click("Upload")
    user.browser.wait("the success alone", "[...document.querySelectorAll('.works > li')].map((one) => one.className).join() === 'done'")
    user.picture("disk-uploaded")
    user.click("#image/cloud")
    user.click("Make a profile…")
    user.sees("This is a disk image")
    user.fill({"ssh_key": KEY, "disk": "smallest"})
    user.picture("disk-profile")
    user.click("Add the profile")
    assert "pxectl" not in user.finished("Add profile install-cloud")
    node.pxectl("profile", "add", "typed", "--disk-image", "cloud", "--var", f"ssh_key={KEY}", "--var", "disk=smallest")
    assert node.json("profile", "show", "install-cloud") == {**node.json("profile", "show", "typed"), "name": "install-cloud"}


def test_an_image_that_is_still_being_copied_offers_no_profile(healthy, node, client, user):  # noqa: F811
    (client.dir / "slow").write_bytes(b"no node has this yet\0" * 1000)
    for one in healthy.nodes:
        one.exec("nft", "table ip slow { chain in { type filter hook input priority 0; iif != lo tcp dport 80 drop; }; }")
    with ThreadPoolExecutor() as pool:
        push = pool.submit(node.pxectl, "image", "push", "slow", client.dir / "slow", timeout=120)
        try:
            wait_for("the staged image", lambda: "slow" in node.pxectl("image", "list", "-o", "name").stdout.split())
            user.sign_in(node, user.tokens["operator"])
            user.browser.js("location.hash = 'image/slow'")
            assert "Make a profile" not in user.browser.wait("the image", "document.querySelector('#panel .versions') && panel.innerText")
            user.sees("not published yet")
        finally:
            for one in healthy.nodes:
                one.exec("nft", "delete table ip slow")
        push.result()
    user.browser.js("soon.images(true)")
    user.sees("Make a profile…")


def test_hosts_are_locked_and_get_a_login_through_a_follower(healthy, client, user):  # noqa: F811
    follower, address = next(one for one in healthy.nodes if one is not healthy.leader()), client.udhcpc()["ip"]
    bmc = Redfish(healthy, "rf", 20)
    try:
        for number in range(1, 41):
            follower.pxectl("host", "add", f"k{number}", "--mac", f"52:54:00:7f:00:{number:02x}", *(["--bmc", bmc.url] if number < 3 else []))
        user.sign_in(follower, user.tokens["operator"])
        user.click("#machines")
        user.click("select all listed hosts")
        user.click("BMC login…")
        user.fill({"user": "admin", "password": "s3cret"})
        user.picture("bmc-logins")
        user.click("Set the login")
        assert "2 done" in user.finished("BMC login of 2 hosts")
        assert follower.pxectl("host", "power", "status", "k[1-2]", check=False).returncode == 0
    finally:
        bmc.stop()
    user.click("Change…")
    user.fill({"groups": "absent"})
    user.click("Change 40 hosts")
    assert "Add group absent…" in user.flaw("groups") and "pxectl" not in user.sees("does not exist")
    user.click("Close")
    follower.pxectl("profile", "set", "tiny", "--erases", "no")  # a notice with a warning would stay
    user.click("Lock…")
    user.click("Lock 40 hosts")
    user.browser.wait("the notice", f"!({NO_NOTICE})")
    user.picture("locked")
    assert user.browser.js("""scrollTo(0, document.body.scrollHeight),
        document.querySelector('#machine-rows').getBoundingClientRect().bottom <= document.querySelector('.works').getBoundingClientRect().top""")
    user.browser.wait("the notice to go away", NO_NOTICE)
    assert [host["locked"] for host in follower.json("host", "list")["hosts"] if host["name"].startswith("k")] == [True] * 40

    user.browser.look(375, 740)
    user.click("Unlock…")
    user.click("Unlock 40 hosts")
    assert "pxectl" not in user.finished("Unlock 40 hosts")  # before the picture, which can take longer than the notice stays
    user.picture("phone-unlocked")
    assert not follower.json("host", "show", "k40")["locked"]
    entries = follower.json("audit", "list", "--who", f"{client.name}-operator")["entries"]
    assert len(entries) == 4 and {entry["from"] for entry in entries} == {address}, entries
