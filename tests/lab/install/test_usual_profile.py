"""An unattended installer reaches only armed machines, unless its profile says --every-boot (P10). A DHCP client and curl play the machine."""

import json
import os
import tarfile

import pytest
from conftest import ROOT
from consent import typed
from previous_release import PREVIOUS, cluster_of
from test_api import flaws, tools  # noqa: F401 (a fixture)
from test_install_states import IPXE
from test_serials import restore

from lab import wait_for

pytestmark = pytest.mark.promise("P10")

KERNEL = ("--image", "os", "--kernel", "vmlinuz")
KICKSTART = "inst.ks=http://10.77.0.1/ks.cfg"
WITHHELD = "installer_needs_arming"


def push(node, **files):
    (top := node.lab.dir / "os").mkdir(exist_ok=True)
    for name, text in {"vmlinuz": "kernel", "user-data": "#cloud-config\n", **files}.items():
        (top / name).write_text(text)
    return node.pxectl("--yes", "image", "push", "os", top).stderr


def prepare(node):
    """The installer `install` requests a permit, and `blind` does not."""
    push(node)
    for name, text in (("install", "{{permit_url}}"), ("blind", "clearpart --all")):
        (answers := node.lab.dir / "answers").write_text(text)
        node.pxectl("profile", "add", name, *KERNEL, "--ends", "report", "--template", f"answers={answers}")
    node.pxectl("profile", "add", "plain", *KERNEL, "--args", "{{vars.how}} ds=nocloud;s={{image_url}}/", "--var", "how=quiet")


class Machine:
    def __init__(self, node, client):
        self.node, self.client, self.name, self.mac = node, client, client.name, client.mac

    def declare(self, profile, *options):
        self.node.pxectl("--yes", "host", "add", self.name, "--mac", self.mac, "--profile", profile, *options)

    def get(self, path):
        return self.client.run("curl", "-s", "--noproxy", "*", f"http://{self.node.ip}/{path}").stdout

    def start(self):
        """Returns the first script of a new boot."""
        assert self.client.udhcpc(*IPXE)
        self.boot = os.urandom(4).hex()
        return self.script()

    def script(self, query=""):
        path = f"boot/{self.mac}.ipxe?arch=0&boot={self.boot}{query}"
        return wait_for("a decision", lambda: "Trying again" not in (text := self.get(path)) and text)

    def grub(self):
        return self.get(f"grub.cfg-01-{self.mac.replace(':', '-')}")

    def is_permitted(self):
        return self.get(f"phone-home/{self.mac}?status=permit&for=install&boot_id={self.boot}&macs={self.mac}") == "granted\n"

    def installs(self):
        return "vmlinuz" in self.start() and self.is_permitted() and self.get(f"phone-home/{self.mac}?status=ok") == "ok\n"


@pytest.fixture(scope="module")
def site(lab):
    node = lab.nodes[0]
    prepare(node)
    node.pxectl("group", "add", "rack")
    node.pxectl("host", "add", "n1", "--mac", "52:54:00:e5:00:01", "--profile", "plain")
    (lab.dir / "hosts.csv").write_text("name,profile\nn1,install\n")
    (lab.dir / "site.yaml").write_text("groups:\n  - {name: rack, boot: install}\n")
    (lab.dir / "safe.yaml").write_text(node.pxectl("export").stdout)


@pytest.fixture
def node(healthy, site):
    node = healthy.nodes[0]
    yield node
    node.pxectl("cluster", "set", "profile=none")
    for host in set(node.pxectl("-o", "name", "host", "list").stdout.split()) - {"n1"}:
        node.pxectl("host", "remove", host, "--yes")
    node.pxectl("apply", "-f", healthy.dir / "safe.yaml", "--yes")


@pytest.fixture
def machine(node, client):
    return Machine(node, client)


def listed(node, code=WITHHELD):
    return " ".join(line["text"] for line in node.json("status", check=False)["diagnostics"] if line["code"] == code)


def revision(node):
    return node.json("status")["revision"]


# ---- changes

@pytest.mark.parametrize("command, scope", [
    ("host add n2 --mac 52:54:00:e5:00:02 --profile install", "host n2"),
    ("host set n1 --profile blind --locked yes", "host n1"),
    ("group add new --match known=no --profile install", "group new"),
    ("subnet set lab --boot uefi-x64=install", "subnet lab"),
    ("cluster set profile=install", "the cluster"),
    ("apply -f {dir}/hosts.csv --merge", "host n1"),
    ("apply -f {dir}/site.yaml", "group rack"),
    ("profile set plain --ends report", "host n1"),
    (f"profile set plain --args {KICKSTART}", "host n1"),
    (f"host set n1 --more-args {KICKSTART}", "host n1"),
    (f"host set n1 --var how={KICKSTART}", "host n1"),
    (f"group set rack --profile plain --more-args {KICKSTART}", "group rack"),
], ids=["host", "locked host", "unknown machines", "architecture", "cluster", "table", "site file", "job", "arguments", "host's arguments",
        "variable", "group's arguments"])
def test_a_change_that_makes_an_installer_usual_is_refused_even_with_yes(node, command, scope):
    before = revision(node)
    done = node.pxectl(*command.format(dir=node.lab.dir).split(), "--yes", check=False)
    assert (done.returncode, revision(node)) == (2, before), done
    assert all(words in done.stderr for words in (f"usual profile of {scope}.", "pxectl boot once", "--every-boot yes")), done.stderr
    assert "withheld" not in done.stderr


def test_the_api_refuses_and_permits_alike(node, tools):  # noqa: F811
    def change(method, path, body):
        status, _, answer = tools["admin"].curl(node, path, "-X", method, data=json.dumps(body))
        assert status != 200 or flaws(answer, schemas["ChangeDone"], schemas) == [], answer
        return status == 200 or "--every-boot" not in answer["error"] and answer

    schemas = tools["admin"].get(node, "/openapi.json")["components"]["schemas"]
    assert change("PATCH", "/groups/rack", {"profile": "install"}) is False
    assert change("PATCH", "/profiles/install", {"every_boot": True}) is True
    assert change("PATCH", "/groups/rack", {"profile": "install"}) is True
    assert change("PUT", "/profiles/install?yes=true", {"image": "os", "kernel": "vmlinuz", "ends": "report"}) is True
    assert not node.json("profile", "show", "install").get("every_boot"), "a change that ends the erasures is never refused"


@pytest.mark.parametrize("way", ["group's argument", "group's variable", "image"])
def test_a_usual_profile_that_becomes_an_installer_indirectly_is_withheld(node, machine, way):
    machine.declare("plain", "--group", "rack")
    assert "vmlinuz" in machine.start() and listed(node) == ""
    if way == "image":
        said = push(node, **{"user-data": "autoinstall:\n  version: 1\n"})
    else:
        option = ("--more-args", KICKSTART) if "argument" in way else ("--var", f"how={KICKSTART}")
        said = node.pxectl("--yes", "group", "set", "rack", *option).stderr
    try:
        assert f"host {machine.name}" in said and "withheld" in said
        wait_for("the withholding", lambda: "vmlinuz" not in machine.start())
        wait_for("the status", lambda: machine.name in listed(node))
        node.pxectl("host", "set", machine.name, "--var", "unrelated=1")
        node.pxectl("boot", "once", machine.name, "plain")
        assert "vmlinuz" in machine.start()
    finally:
        push(node)


# ---- the jobs that need an installer without an arming

def test_a_lab_reimages_at_each_boot(node, machine):
    node.pxectl("profile", "set", "install", "--every-boot", "yes")
    done = typed(node, b"n\n", "host", "add", machine.name, "--mac", machine.mac, "--profile", "install")
    assert done.returncode == 0 and "warning" not in done.stderr, done
    assert machine.installs() and machine.installs()
    assert listed(node) == listed(node, "erasing_profile") == ""
    assert "every_boot: true" in node.pxectl("export").stdout
    assert f"withheld from host {machine.name}" in node.pxectl("--yes", "profile", "set", "install", "--every-boot", "no").stderr
    assert "vmlinuz" not in machine.start() and not machine.is_permitted()


def test_a_site_file_brings_the_property_together_with_its_users(node, machine):
    def apply(every_boot, usual):
        profile = {"name": "reimage", "image": "os", "kernel": "vmlinuz", "ends": "report", "every_boot": every_boot}
        (path := machine.client.dir / "lab.yaml").write_text(
            json.dumps({"profiles": [profile], "hosts": [{"name": machine.name, "mac": machine.mac, "boot": usual}]}))
        return node.pxectl("apply", "-f", path, "--yes", check=False).returncode

    assert (apply(False, "reimage"), apply(True, "reimage")) == (2, 0) and "vmlinuz" in machine.start()
    assert apply(False, "reimage") == 0 and "vmlinuz" not in machine.start()
    assert apply(False, "local") == 0
    node.pxectl("profile", "remove", "reimage")


def test_the_built_in_menu_offers_an_installer_only_with_every_boot(node, machine):
    node.pxectl("cluster", "set", "profile=menu")
    for menu in machine.start(), machine.grub():
        assert "plain" in menu and "install" not in menu and "blind" not in menu
    for profile in ("install", "blind"):
        assert "not armed" in (script := machine.script(f"&profile={profile}")) and "vmlinuz" not in script
    assert not machine.is_permitted() and "clearpart" not in machine.get(f"t/{machine.mac}/answers?profile=blind")
    node.pxectl("profile", "set", "install", "--every-boot", "yes")
    assert "item install " in machine.start() and "vmlinuz" in machine.script("&profile=install") and machine.is_permitted()


def test_a_one_time_menu_offers_every_installer(node, machine):
    machine.declare("menu")
    node.pxectl("boot", "once", machine.name, "menu")
    assert "item install " in machine.start() and "vmlinuz" in machine.script("&profile=install")
    assert machine.is_permitted() and machine.get(f"phone-home/{machine.mac}?status=ok") == "ok\n"
    assert "item install " not in machine.start()


def test_a_one_time_menu_of_grub_offers_them_too(node, machine):
    machine.declare("local")
    node.pxectl("boot", "once", machine.name, "menu")
    assert machine.client.udhcpc(*IPXE[:4]) and "menuentry 'install " in machine.grub()
    machine.boot = "grub"
    assert machine.is_permitted()


@pytest.mark.parametrize("kind", ["items", "script"])
def test_a_sites_own_menu_keeps_its_installer(node, machine, kind):
    (script := machine.client.dir / "script").write_text("#!ipxe\nchain {{base_url}}/boot/{{mac}}.ipxe?profile=install\n")
    options = ("--script", script) if kind == "script" else ("--menu-item", "Disk=local", "--menu-item", "Install=install", "--menu-timeout", "5s")
    node.pxectl("profile", "add", kind, *options)
    machine.declare(kind)
    assert "nstall" in machine.start() and "vmlinuz" in machine.script("&profile=install") and machine.is_permitted()
    node.pxectl("host", "set", machine.name, "--profile", "local")
    assert not machine.is_permitted() and "vmlinuz" not in machine.script("&profile=install")
    node.pxectl("profile", "remove", kind)


def test_a_menu_that_starts_an_installer_by_default_is_confirmed_on_a_terminal(node, machine):
    node.pxectl("profile", "add", "hasty", "--menu-item", "Install=install", "--menu-item", "Disk=local", "--menu-timeout", "5s")
    words = ("host", "add", machine.name, "--mac", machine.mac, "--profile", "hasty")
    assert typed(node, b"n\n", *words).returncode == 1
    assert "ERASES A DISK" in node.pxectl("--yes", *words).stderr
    wait_for("the status", lambda: machine.name in listed(node, "erasing_profile"))
    node.pxectl("host", "remove", machine.name)
    node.pxectl("profile", "remove", "hasty")


# ---- the upgrade

@pytest.mark.full
def test_finishing_the_upgrade_withholds_usual_installers():
    """A restored backup of the previous release keeps its feature level."""
    with cluster_of(PREVIOUS, old_nodes=0, new_nodes=1, prefix="pxu") as lab:
        with tarfile.open(ROOT / "tests" / "golden" / f"{PREVIOUS}.tar.gz") as archive:
            (lab.dir / "old.pxb").write_bytes(archive.extractfile("golden.pxb").read())
        [node] = lab.nodes
        restore(node, lab.dir / "old.pxb")
        node.pxectl("cluster", "known", "--yes")
        node.pxectl("cluster", "set", "hold-installers=no")
        push(node)
        (answers := lab.dir / "answers").write_text("{{permit_url}}")
        node.pxectl("profile", "set", "install", *KERNEL, "--initrd", "none", "--template", f"answers={answers}")
        machine = Machine(node, lab.client("reimaged", "52:54:00:e5:01:01"))
        machine.declare("install", "--ip", "10.77.0.61")
        (exported := lab.dir / "exported.yaml").write_text(node.pxectl("export").stdout)
        assert "vmlinuz" in machine.start()

        assert "profile install" in node.pxectl("cluster", "upgrade", "--yes").stderr
        assert not machine.is_permitted() and "vmlinuz" not in machine.start()
        wait_for("the status", lambda: "pxectl profile set install --every-boot yes" in listed(node))
        assert node.pxectl("diff", "-f", exported, check=False).returncode in (0, 1)
        node.pxectl("host", "set", machine.name, "--var", "unrelated=1")
        node.pxectl("profile", "set", "install", "--title", "unrelated")
        node.pxectl("profile", "set", "install", "--every-boot", "yes")
        assert machine.installs()
