"""The web page has no dead ends and no traps: boot loaders, plain ISOs, choices, errors with remedies, an ended session, search and phones.

Starting Chromium is expensive, so each test covers many points."""

import json
import re
import shutil
from types import SimpleNamespace

import pytest
from diskless import write_tree
from serving import make_tree
from test_image import files_of
from test_page import browser, tokens  # noqa: F401 (fixtures)
from test_page_jobs import node, user  # noqa: F401 (fixtures)

from lab import wait_for

pytestmark = pytest.mark.full

IPXE_ISO = "/usr/lib/ipxe/ipxe.iso"
MANY_FILES = 8200  # more than the record of a version holds


def test_images_become_profiles_and_boot_loaders_are_protected(node, client, user):  # noqa: F811
    loaders, iso = files_of(node, "ipxe"), client.dir / "ipxe.iso"
    shutil.copy(IPXE_ISO, iso)
    user.click("#images")
    assert "ipxe" not in user.browser.js("document.getElementById('images-rows').innerText")
    assert "all profiles" in user.browser.js("document.getElementById('loader-rows').innerText")
    user.click("Upload an image")
    user.fill({"file": iso, "name": "ipxe"})
    user.sees("is for boot loaders")
    user.click("Replace")
    assert "Choose another name" in user.flaw("loaders")
    user.picture("replace-loaders")

    node.pxectl("image", "push", "ipxe-image", iso)
    user.click("Close")
    user.click("#image/ipxe-image")
    user.click("Make a profile…")
    user.sees("holds no whole ISO")
    user.picture("profile-of-files")
    user.click("Close")
    user.click("Close")
    user.click("Upload an image")
    user.fill({"file": iso})
    user.click("Replace")
    assert "pxectl" not in user.finished("Add image ipxe-image")
    assert files_of(node, "ipxe") == loaders
    user.click("#image/ipxe-image")
    user.sees("previous", "image.iso")
    user.picture("image-panel")
    user.click("Make a profile…")
    user.sees("boots the ISO as it is")
    user.picture("profile-of-iso")
    user.click("Add the profile")
    user.finished("Added profile ipxe-image")
    assert [node.json("profile", "show", "ipxe-image")[key] for key in ("image", "iso")] == ["ipxe-image", "image.iso"]

    user.click("Use this version…")
    user.sees("The image ipxe-image is used by profile ipxe-image")  # this line moves the button when it appears
    user.click("Use this version")
    assert "Warning: profile ipxe-image" in user.finished("the current version of ipxe-image")
    assert "image.iso" not in files_of(node, "ipxe-image")
    user.click("Remove…")
    user.click("Remove")
    assert "--force" not in user.sees("is used by profile ipxe-image")
    user.picture("remove-used")
    user.click("Open profile ipxe-image…")
    user.click("Remove…")
    user.click("Remove")
    user.sees("Remove image ipxe-image")
    user.click("Remove")
    user.sees("There is no such image")
    user.click("Close")

    user.click("#image/ipxe")
    user.click("Remove…")
    user.click("Remove")
    user.flaw("force")
    user.picture("remove-loaders")
    assert files_of(node, "ipxe") == loaders
    user.click("force")
    user.click("Remove")
    user.sees("There is no such image")
    user.click("Close")
    user.click("#overview")
    user.sees("cannot boot", "Open Profiles")
    user.picture("no-loaders")
    user.click("Add boot loaders…")
    user.click("Add")
    user.finished("Add boot loaders ipxe")
    assert files_of(node, "ipxe") == loaders


def test_forms_offer_choices_and_remedies_and_outlive_a_session(node, client, user):  # noqa: F811
    node.pxectl("host", "add", "taken", "--mac", "52:54:00:7e:00:01", "--mac", "52:54:00:7e:0a:bc", "--ip", "10.77.0.41")
    user.click("#machines")
    user.click("Add a host")
    user.fill({"name": "n1", "mac": "52-54-00-7E-0A-BC", "ip": "192.0.2.7", "groups": "rack9"})
    user.click("Add")
    assert "Open host taken…" in user.flaw("mac") and "pxectl" not in user.sees("belongs to host taken", "See the marked fields")
    user.picture("host-flaws")
    user.fill({"mac": "52:54:00:7e:00:02"})
    user.click("Add")
    assert "Add a subnet…" in user.flaw("ip")
    user.fill({"ip": ""})
    user.click("Add")
    assert "pxectl" not in user.flaw("groups")
    user.click("Add group rack9…")
    user.click("Add")
    user.finished("Added group rack9")
    assert user.value("mac") == "52:54:00:7e:00:02"
    user.fill({"groups": ""})
    user.fill({"groups.choose": "rack9"})
    user.click("More settings")
    user.fill({"lease": "soon"})
    user.click("More settings")
    user.click("Add")
    assert "soon" in user.flaw("lease")
    user.fill({"lease": "2h"})

    token = node.pxectl("key", "add", "relief", "--role", "operator").stdout.split()[0]
    node.pxectl("key", "revoke", f"{client.name}-operator")
    user.sees("Your session has ended")
    user.press("Escape")
    user.picture("ended-session")
    user.fill({"token": "wrong"})
    user.click("Sign in")
    user.fill({"token": f"https://{node.ip}:7443/#token={token}"})
    user.click("Sign in")
    assert user.value("lease") == "2h"
    token = node.pxectl("key", "add", "relief2", "--role", "operator").stdout.split()[0]
    node.pxectl("key", "revoke", "relief")
    user.sees("Your session has ended")
    user.visit(f"#token={token}")
    assert user.value("lease") == "2h" and user.browser.js("location.hash") == "#machines"
    user.click("Add")
    user.finished("Added host n1")
    assert [node.json("host", "show", "n1")[key] for key in ("groups", "lease_s")] == [["rack9"], 7200]

    user.click("#subnets")
    user.click("Add a pool")
    user.fill({"name": "second", "subnet.choose": "lab", "range": "10.77.0.190-10.77.0.220"})
    user.click("Add")
    assert "Open pool lab…" in user.flaw("range")
    user.click("Close")

    user.click("#profiles")
    user.click("Add a profile")
    user.fill({"name": "picked", "image.choose": "tiny"})
    assert user.choices("kernel")[0] == "vmlinuz" and user.choices("initrd")[0] == "initrd.img"
    user.click("vars.add")
    user.fill({"kernel": "vmlinux", "initrd.choose": "initrd.img", "vars.0.name": "ssh_key", "vars.0.value": "~/.ssh/id_ed25519.pub"})
    user.picture("profile-choices")
    user.click("Add")
    assert "pxectl" not in user.sees("Saved with a warning", "vmlinux", "Paste the key itself")
    user.picture("warning")
    user.click("Open profile picked…")
    user.fill({"kernel.choose": "vmlinuz", "vars.0.value": "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA alice"})
    user.click("Save")
    user.finished("Saved profile picked")
    assert "Saved with a warning" not in user.sees("picked"), "the correction has removed the warning"
    assert [node.json("profile", "show", "picked")[key] for key in ("kernel", "initrd")] == ["vmlinuz", ["initrd.img"]]

    table = client.dir / "rack.csv"
    user.click("#machines")
    user.click("Import CSV")
    legacy = client.dir / "legacy.csv"
    legacy.write_text("name,mac,var.room\nc1,52:54:00:7e:01:01,Büro\n", encoding="cp1252")
    user.fill({"file": legacy})
    user.click("Preview")
    assert "Line 2: this character is not UTF-8" in user.flaw("file")
    table.write_text("name,mac\nc1,52:54:00:7e:01:01\nc2,52:54:00:7e:01\nc3,52:54:00:7e:01:03\n", encoding="utf-8-sig")
    user.fill({"file": table})
    user.click("Preview")
    assert "52:54:00:7e:01" in user.flaw("line.3") and user.value("line.3") == "c2,52:54:00:7e:01"
    user.picture("import-flaws")
    user.fill({"line.3": "c2,52:54:00:7e:01:02"})
    user.click("Preview")
    user.click("Apply")
    user.finished("3 added")
    assert node.json("host", "show", "c2")["mac"] == ["52:54:00:7e:01:02"]

    table.write_text("name,mac,groups\n" + "".join(f"d{n},52:54:00:7e:02:{n:02x},rack10\n" for n in range(15)))
    user.click("Import CSV")
    user.fill({"file": table})
    user.click("Preview")
    assert user.sees("Lines 2–16").count("rack10") == 1
    user.picture("import-identical")
    table.write_text("name,mac,groups\n" + "".join(f"e{n},52:54:00:7e:03:{n:02},{('east', 'west', 'north')[n // 30]}\n" for n in range(90)))
    user.fill({"file": table.rename(client.dir / "groups.csv")})
    user.click("Preview")
    user.sees("'east'", "'west'", "'north'")
    user.click("Close")

    user.sees("c3")
    for spelling in ("52-54-00-7E-0A-BC", "5254.007e.0abc", "5254007E0ABC", "52:54:0:7e:a:bc", "01-52-54-00-7e-0a-bc", "52 54 00 7e 0a bc", "7e0abc"):
        user.search(spelling)
        assert user.listed() == ["taken"], spelling
    user.click("#audit")
    user.search("relief2")
    assert "host taken" not in user.sees("host n1", "kernel: vmlinux → vmlinuz")
    user.picture("audit")


def all_fields(fields):
    for field in fields:
        yield field
        yield from all_fields(field.get("fields", []))


def examples_of(fields):
    def example_of(field):
        example = field.get("example")
        if "fields" in field:
            return examples_of(field["fields"]) if field["shape"] == "record" else [examples_of(field["fields"])]
        return dict([example]) if isinstance(example, list) else [example] if field["shape"] == "list" else example
    return {field["name"]: example_of(field) for field in fields if example_of(field)}


def test_help_large_images_and_phones_at_a_service_address(node, client, user):  # noqa: F811
    for kind in user.browser.js("seen.kinds"):
        for field in all_fields(kind["fields"]):
            where, example = (kind["noun"], field["name"]), field.get("example")
            assert field["help"] and not re.search("--|pxectl", field["help"]), where
            assert example or field["shape"] in ("flag", "toggle", "word", "record", "records"), where
        # A form with all examples. Its last value cannot be read, so the node reports all values that it cannot read, and stores nothing.
        body = {"name": "example", **examples_of(kind["fields"]), "unknown": "x"}
        request = json.dumps([f"/{kind['plural']}?view=form", {"method": "POST", "body": body}])
        assert [flaw["field"] for flaw in user.browser.js(f"ask(...{request}).catch((error) => error.flaws)")] == ["unknown"]

    tree = client.dir / "large"
    make_tree(tree, {**{f"pool/{i}.deb": b"x" for i in range(MANY_FILES)}, "z/vmlinuz": b"kernel"})
    node.pxectl("image", "push", "large", tree, timeout=120)
    service, ca = "10.77.0.52", client.dir / "ca.pem"
    node.pxectl("cluster", "set", f"service={service}")
    ca.write_text(node.pxectl("cluster", "ca").stdout)
    wait_for("the page with a valid certificate", lambda: client.run("curl", "-sf", "-m", "2", "--cacert", ca, f"https://{service}:7443/",
                                                                     check=False).returncode == 0)
    user.browser.look(360, 740)
    user.sign_in(SimpleNamespace(ip=service), user.tokens["operator"])
    user.click("#image/large")
    user.sees("8 201 files")
    user.fill({"file": "8199.DEB"})
    user.sees("pool/8199.deb")
    user.picture("phone-image")
    user.click("Close")
    for tab in user.browser.js("[...TABS.keys()]"):
        user.click(f"#{tab}")
        user.browser.wait("the tab's data", "!document.querySelector('main').innerText.includes('Loading')")
        user.picture(f"phone-{tab}")
    user.click("#profiles")
    user.click("Add a profile")
    user.fill({"image.choose": "large"})
    user.browser.wait("the kernel as the first choice", f"{user.control('kernel.choose')}.options[1].value === 'z/vmlinuz'")
    user.click("vars.add")
    user.picture("phone-profile-form")
    node.pxectl("cluster", "set", "service=")
    node.pxectl("image", "remove", "large")


def test_files_for_diskless_machines_are_uploaded_and_given_to_a_host(node, user, tmp_path):  # noqa: F811
    archive = shutil.make_archive(tmp_path / "motd", "tar", write_tree(tmp_path / "files", {"etc/motd.tmpl": "I am {{name}}"}))
    user.click("#images")
    user.click("Upload an image")
    user.fill({"file": tmp_path / archive, "handling": "files"})
    user.click("Upload")
    user.finished("Add image motd")
    user.sees("host files")
    user.click("#machines")
    user.click("Add a host")
    user.click("More settings")
    user.fill({"name": "diskless1", "mac": "52:54:00:7c:09:01", "files": "motd"})
    user.click("Add")
    user.finished("Added host diskless1")
    assert node.json("host", "show", "diskless1")["files"] == ["motd"]
