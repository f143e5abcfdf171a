"""A lock holds against every profile that is known to erase, and says so where it does not (P10). curl plays the boot loader."""

import json

import pytest
from consent import typed
from test_api import flaws, tools  # noqa: F401 (a fixture)
from test_erase import isolate

KERNEL = ("--image", "os", "--kernel", "vmlinuz")
KICKSTART = "inst.ks=http://10.77.0.1/ks.cfg"
UNCOVERED = "does not cover profile"
FILES = {"vmlinuz": "kernel", "initrd.img": "initrd", "seed/user-data": '{"autoinstall": {"version": 1}}', "live/user-data": "#cloud-config\n",
         "next.ipxe": f"#!ipxe\nkernel vmlinuz {KICKSTART}\nboot\n", "LiveOS/squashfs.img": "root", "install/repodata/repomd.xml": "<repomd/>",
         "boot/x86_64/loader/linux": "kernel", "boot/x86_64/loader/initrd": "initrd"}


class Machine:
    """A locked host that boots from its disk, and the name for a profile of its own."""

    def __init__(self, lab, client):
        self.lab, self.client, self.node, self.name, self.profile = lab, client, lab.nodes[0], client.name, f"p-{client.name}"
        self.node.pxectl("host", "add", self.name, "--mac", client.mac, "--profile", "local", "--locked", "yes")
        assert client.udhcpc()

    def file(self, text, name="file"):
        (self.client.dir / name).write_text(text)
        return self.client.dir / name

    def add(self, *options):
        self.node.pxectl("profile", "add", self.profile, *options, "--every-boot", "yes")

    def set(self, *options):
        return self.node.pxectl("host", "set", self.name, *options)

    def arm(self):
        return self.node.pxectl("boot", "once", self.name, self.profile, "--yes", check=False)

    def get(self, path, node=None):
        return self.client.run("curl", "-sf", "--noproxy", "*", f"http://{(node or self.node).ip}{path}", check=False).stdout

    def boots(self, query="", node=None):
        script = self.get(f"/boot/{self.client.mac}.ipxe?arch=0{query}", node)
        assert script.startswith("#!ipxe")
        return any(word in script for word in ("vmlinuz", "next.ipxe", "loader/linux"))

    def listed(self):
        return [text for text in self.node.json("status")["warnings"] if f"{UNCOVERED} {self.profile}," in text]

    def stored(self):
        return self.node.json("profile", "show", self.profile)["erases"]


@pytest.fixture(scope="module")
def image(lab):
    for path, text in FILES.items():
        (lab.dir / "os" / path).parent.mkdir(parents=True, exist_ok=True)
        (lab.dir / "os" / path).write_text(text)
    lab.nodes[0].pxectl("image", "add-loaders", "ipxe")
    lab.nodes[0].pxectl("image", "push", "os", lab.dir / "os")


@pytest.fixture
def machine(healthy, image, client):
    made = Machine(healthy, client)
    yield made
    made.set("--locked", "no")
    made.node.pxectl("host", "remove", made.name, check=False)


@pytest.mark.promise("P10")
@pytest.mark.parametrize("profile, host", [
    ((*KERNEL, "--args", KICKSTART), ()),
    ((*KERNEL, "--args", "ds=nocloud;s={{image_url}}/seed/"), ()),
    (("--image", "os", "--script", "#!ipxe\nchain {{image_url}}/next.ipxe\n"), ()),
    (KERNEL, ("--more-args", KICKSTART)),
    ((*KERNEL, "--args", "{{vars.how}}"), ("--var", f"how={KICKSTART}")),
    ((*KERNEL, "--erases", "yes"), ()),
], ids=["arguments", "answers in an image", "script in an image", "more-args", "variable", "declared"])
def test_only_a_locked_host_is_denied_an_installer(machine, profile, host):
    machine.add(*[machine.file(word) if word.startswith("#!") else word for word in profile])
    machine.set("--boot", f"bios={machine.profile}", "--locked", "no", *host)
    machine.set("--locked", "yes")
    assert machine.arm().returncode == 7
    assert machine.node.pxectl("boot", "show", machine.name, check=False).returncode == 6, "nothing is armed"
    assert not machine.boots() and machine.listed() == []
    assert machine.node.pxectl("health", check=False).returncode == 0
    machine.set("--locked", "no")
    assert machine.boots()


def test_a_menu_gives_a_locked_host_only_its_harmless_items(machine):
    machine.add(*KERNEL, "--args", KICKSTART)
    machine.node.pxectl("profile", "add", "rescue", *KERNEL, "--erases", "no")
    machine.set("--profile", "menu")
    assert machine.boots("&profile=rescue") and not machine.boots(f"&profile={machine.profile}")


def test_no_host_of_a_selection_is_armed_if_one_would_lose_its_disk(machine):
    machine.add(*KERNEL)
    machine.set("--more-args", KICKSTART)
    machine.node.pxectl("host", "add", "a-first", "--mac", "52:54:00:e6:00:01")
    assert machine.node.pxectl("boot", "once", "a-first", machine.name, machine.profile, check=False).returncode == 7
    assert machine.node.pxectl("boot", "show", "a-first", check=False).returncode == 6


def test_an_unattended_profile_erases_whatever_its_answers_say(machine):
    answers = machine.file('{"storage": {"drives": [{"partitions": [{"search": "*", "delete": true}]}]}}')
    machine.node.pxectl("profile", "add-os", machine.profile, "--image", "os", "--answers", answers, "--every-boot", "yes")
    assert machine.stored() == "ERASES_YES" and machine.arm().returncode == 7
    machine.set("--profile", machine.profile)
    assert not machine.boots() and machine.get(f"/t/{machine.client.mac}/profile.jsonnet") == ""
    machine.set("--locked", "no")
    assert machine.boots() and "delete" in machine.get(f"/t/{machine.client.mac}/profile.jsonnet")
    machine.node.pxectl("profile", "add-os", machine.profile, "--replace", "--ask")
    assert machine.stored() == "ERASES_UNKNOWN"


def test_a_lock_stops_a_boot_with_an_unknown_profile_until_that_is_declared(machine):
    machine.add(*KERNEL, "--args", "ds=nocloud;s={{image_url}}/live/")
    machine.set("--locked", "no")
    assert machine.arm().returncode == 0
    assert "disarmed" in machine.set("--locked", "yes").stderr
    assert machine.arm().returncode == 7 and not machine.boots()
    machine.node.pxectl("profile", "set", machine.profile, "--erases", "no")
    assert machine.arm().returncode == 0 and machine.boots()


def test_locking_a_host_warns_of_an_unknown_profile_that_it_inherits(machine):
    machine.add(*KERNEL)
    machine.node.pxectl("group", "add", "rack", "--profile", machine.profile)
    assert UNCOVERED not in machine.set("--locked", "no", "--profile", "none", "--group", "rack").stderr and machine.listed() == []
    assert UNCOVERED in machine.node.pxectl("host", "set", machine.name, "--locked", "yes").stderr
    assert machine.boots() and len(machine.listed()) == 1
    assert typed(machine.node, b"n\n", "host", "set", machine.name, "--var", "a=b").returncode == 0, "an unrelated change does not ask"


def test_the_status_notices_a_locked_host_that_is_added_after_an_earlier_status(machine):
    machine.add(*KERNEL)
    assert machine.listed() == []
    machine.node.pxectl("host", "add", "late", "--mac", "52:54:00:7e:1a:7e", "--profile", machine.profile)
    machine.node.pxectl("host", "set", "late", "--locked", "yes")
    assert len(machine.listed()) == 1 and len(machine.listed()) == 1
    machine.node.pxectl("host", "set", "late", "--locked", "no")
    assert machine.listed() == []


def test_no_overrides_the_guess_but_lapses_when_the_profile_becomes_an_installer(machine):
    machine.add(*KERNEL, "--erases", "no")
    machine.set("--profile", machine.profile)
    assert "now counts as erasing" in machine.node.pxectl("profile", "set", machine.profile, "--args", KICKSTART).stderr
    assert not machine.boots() and "yes (guessed from inst.ks)" in machine.node.pxectl("profile", "show", machine.profile).stdout
    machine.node.pxectl("profile", "set", machine.profile, "--erases", "no")
    assert machine.boots()


def test_a_site_file_keeps_a_declaration_and_an_export_applies_without_a_difference(machine):
    def site(members, host=""):
        return machine.file(f"profiles:\n  - {{name: {machine.profile}, image: os, kernel: vmlinuz{members}}}\n{host}", "site.yaml")

    node = machine.node
    host = f"hosts:\n  - {{name: {machine.name}, mac: '{machine.client.mac}', boot: local, once: {{profile: {machine.profile}, serial: 1}}}}\n"
    assert "cannot tell whether" in node.pxectl("apply", "-f", site("", host), "--arm-after-restore", check=False).stderr
    node.pxectl("apply", "-f", site(", erases: false"))
    assert machine.stored() == "ERASES_NO"
    assert node.pxectl("diff", "-f", site(""), check=False).returncode == 0
    assert node.pxectl("diff", "-f", machine.file(node.pxectl("export").stdout, "export.yaml"), check=False).returncode == 0
    node.pxectl("apply", "-f", site(f", args: '{KICKSTART}'"))
    assert machine.stored() == "ERASES_UNKNOWN" and not machine.boots()


def test_the_api_gives_the_answer_of_the_node(machine, tools):  # noqa: F811
    def change(method, path, body):
        status, _, answer = tools["admin"].curl(machine.node, f"{path}?yes=true", "-X", method, data=json.dumps(body))
        assert status == 200, answer
        return " ".join(answer.get("warnings", []))

    def effect():
        [found] = tools["admin"].get(machine.node, f"/profiles?name={machine.profile}")["effects"]
        assert flaws(found, schemas["ProfileEffect"], schemas) == []
        return found["job"], found["erases"]

    schemas = tools["admin"].get(machine.node, "/openapi.json")["components"]["schemas"]
    path, plain = f"/profiles/{machine.profile}", {"image": "os", "kernel": "vmlinuz", "every_boot": True}
    machine.add(*KERNEL)
    assert effect() == ("boot", "ERASES_UNKNOWN")
    change("PATCH", f"/hosts/{machine.name}", {"profile": machine.profile, "locked": False})
    assert UNCOVERED in change("PATCH", f"/hosts/{machine.name}", {"locked": True})
    for method in ("PUT", "PATCH"):
        change("PUT", path, {**plain, "erases": False})
        change(method, path, {**plain, "args": "quiet"})
        assert effect() == ("boot", "ERASES_NO")
        change(method, path, {**plain, "args": KICKSTART})
        assert effect() == ("boot", "ERASES_YES") and not machine.boots()


@pytest.mark.full
def test_a_guess_does_not_fail_the_boot_of_an_unlocked_host_without_a_quorum(machine):
    machine.add(*KERNEL, "--args", KICKSTART)
    machine.set("--profile", machine.profile, "--locked", "no")
    machine.lab.wait_equal()
    isolate(machine.lab, machine.lab.nodes[2])
    assert machine.boots(node=machine.lab.nodes[2]) and machine.boots("&retry=24", machine.lab.nodes[2])
