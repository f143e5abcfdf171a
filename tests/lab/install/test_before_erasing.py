"""What is certain to fail is found before a disk is erased: when the host is armed, or by the recipe's script before it asks for the permit.
The installers are those of test_answers.py."""

import bz2
import json
import re
import subprocess
import sys

import pytest
import yaml
from disk_images import make_image, push_placeholder_agent
from ssh_keys import KEY
from test_answers import CHOOSING, HASH, Target, agama, anaconda, autoyast, ignition, kickstart, make_medium, subiquity, weasel
from test_answers_secrets import SIBLINGS, ended, push

from lab import spawn

pytestmark = pytest.mark.full

NAME_REFUSAL = "cannot use the host name"
REQUIRED = {"ubuntu-netboot": ["iso_url=http://a/b.iso"], "rhel-netinst": ["mirror=http://a/b"], "opensuse-net": ["mirror=http://a/b"],
            "proxmox-auto": ["disk=sda"], "proxmox-pxe": ["disk=sda"]}
RECIPES = ["debian", *CHOOSING, *SIBLINGS, "proxmox-auto", "proxmox-pxe"]
IMAGE = "flatcar_production_image.bin.bz2"


@pytest.fixture
def node(lab, client):
    lab.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", "local", "--var", f"ssh_key={KEY}")
    return lab.nodes[0]


def add_os(node, client, tmp_path, recipe, *options):
    push(node, recipe, tmp_path)
    node.pxectl("profile", "add-os", client.name, "--image", recipe, *(f"--var={each}" for each in REQUIRED.get(recipe, [])), *options)


def refusal(node, client, *settings):
    """Why the host is not armed with these settings, or None."""
    node.pxectl("host", "set", client.name, *settings)
    done = node.pxectl("boot", "once", client.name, client.name, check=False)
    return done.stderr if done.returncode != 0 else None


def fetch(node, client, path):
    return client.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/{path}").stdout


# ---- when the host is armed

@pytest.mark.parametrize("recipe", RECIPES)
def test_a_recipe_refuses_a_bad_name_a_bad_key_and_a_value_of_two_lines(node, client, tmp_path, recipe):
    add_os(node, client, tmp_path, recipe)
    assert NAME_REFUSAL in refusal(node, client, "--hostname", "db_1")
    assert "no usable key" in refusal(node, client, "--hostname", "Db-1.rack", "--var", "ssh_key=key.pub")
    assert "root_password_hash" in refusal(node, client, "--var", f"ssh_key={KEY}", "--var", f"root_password_hash={HASH}:19000:0")
    used = {each["name"] for each in node.json("profile", "show", client.name)["vars"]} & {"locale", "keyboard", "timezone"}
    for name, value in {"root_password_hash": HASH, **dict.fromkeys(used, "Europe/Oslo")}.items():
        assert name in refusal(node, client, "--var", f"ssh_key={KEY}", "--var", f"{name}={value}\nreboot")
        node.pxectl("host", "set", client.name, "--var", f"{name}=")
    node.pxectl("boot", "once", client.name, client.name)


def test_the_rules_for_host_names(node, client, tmp_path):
    add_os(node, client, tmp_path, "proxmox-pxe")
    for name in "db-", "db.", "a..b", "a-.b", "a.-b", "17", "17.rack":
        assert NAME_REFUSAL in refusal(node, client, "--hostname", name), name
    assert refusal(node, client, "--hostname", "17a.5") is None


def test_a_disk_image_refuses_the_name_and_own_templates_get_it_unchanged(node, client, tmp_path):
    push_placeholder_agent(node, tmp_path / "agent")
    node.pxectl("profile", "add", client.name, "--disk-image", make_image(tmp_path / "image.raw"))
    assert NAME_REFUSAL in refusal(node, client, "--hostname", "db_1")
    (tmp_path / "own").write_text("# {{hostname}}\nclearpart --all\n%post\necho {{hostname}} >/etc/label\n%end\n")
    push(node, "rhel", tmp_path)
    node.pxectl("profile", "add-os", "own", "--image", "rhel", "--answers", tmp_path / "own")
    node.pxectl("boot", "once", client.name, "own")
    assert "echo db_1 " in node.pxectl("boot", "explain", client.name, "--render", "ks.cfg").stdout


def test_a_list_may_have_one_item_on_each_line(node, client, tmp_path):
    add_os(node, client, tmp_path, "debian")
    assert refusal(node, client, "--var", "packages=\ufeff# tools\r\nvim\r\n\r\ncurl git # new\r\n", "--var", "tasks=standard\nweb-server\n") is None
    text = node.pxectl("boot", "explain", client.name, "--render", "preseed.cfg").stdout
    assert re.search(r"pkgsel/include string openssh-server.* vim curl git\n", text) and "multiselect standard, web-server\n" in text
    assert client.run("debconf-set-selections", "-c", input=text).stderr == ""


@pytest.mark.parametrize("setting, value, cause", [("hostname", "db_1", NAME_REFUSAL), ("vars", {"ssh_key": "key.pub"}, "no usable key"),
                                                   ("vars", {"suite": "a\nb"}, "several lines")], ids=["name", "key", "lines"])
def test_site_files_rollouts_and_explain_name_the_cause(lab, client, tmp_path, setting, value, cause):
    node, host = lab.nodes[0], {"name": client.name, "mac": client.mac, "boot": client.name, setting: value}
    add_os(node, client, tmp_path, "debian", "--every-boot", "yes")
    site = tmp_path / "site.yaml"
    site.write_text(json.dumps({"version": 1, "hosts": [host | {"once": {"profile": client.name, "serial": 1}}]}))
    for words in ("diff", site), ("apply", site, "--yes"):
        done = node.pxectl(*words, "--arm-after-restore", check=False)
        assert done.returncode == 2 and re.search(f"site.yaml:1:.*{cause}", done.stderr), done
    assert node.pxectl("host", "show", client.name, check=False).returncode != 0
    site.write_text(json.dumps({"version": 1, "hosts": [host]}))
    node.pxectl("apply", site, "--yes")
    done = node.pxectl("boot", "once", client.name, client.name, "--detach", "--yes", check=False)
    assert done.returncode != 0 and cause in done.stdout + done.stderr, done
    assert cause in node.pxectl("boot", "explain", client.name, check=False).stdout
    node.pxectl("host", "remove", client.name, "--yes")


@pytest.mark.parametrize("step", ["script", "answers", "permit"])
@pytest.mark.parametrize("change, cause", [("--hostname=db_1", NAME_REFUSAL), ("--var=ssh_key=key.pub", "no usable key"),
                                           ("--var=timezone=UTC\nreboot", "several lines")], ids=["name", "key", "lines"])
def test_a_change_after_arming_fails_the_boot_at_its_next_step(lab, node, client, tmp_path, step, change, cause):
    add_os(node, client, tmp_path, "rhel")
    node.pxectl("boot", "once", client.name, client.name)
    assert client.udhcpc()
    for name, path in (("script", f"boot/{client.mac}.ipxe"), ("answers", f"t/{client.mac}/ks.cfg"),
                       ("permit", f"phone-home/{client.mac}?status=permit&for={client.name}&disk=sda")):
        if name == step:
            node.pxectl("--yes", "host", "set", client.name, change)
        assert (cause in fetch(node, client, path)) == (name == step)
        if name == step:
            break
    once = ended(node, client.name)
    assert once["state"] == "ONCE_FAILED" and cause in once["text"] and once["erasures"] == []
    node.pxectl("host", "remove", client.name, "--yes", "--force")


@pytest.mark.parametrize("recipe, installer", [("rhel", anaconda), ("esxi", weasel)])
def test_a_line_among_the_keys_cannot_end_a_section(lab, client, tmp_path, recipe, installer):
    lines = [KEY, "%end", "%pre", "clearpart --all"]
    disk = "sda" if recipe == "rhel" else "naa.5"
    machine = Target(lab, client, tmp_path, recipe, {"ssh_key": "\n".join(lines), "root_password_hash": HASH, "disk": disk})
    assert "clearpart" not in kickstart(machine.template("ks.cfg"))[0] and installer(machine)["keys"] == lines


# ---- on the machine

def assert_stopped(machine, cause):
    """The machine has reported this, and nothing before it: no permit, and no erasure."""
    assert cause in machine.reports()[0] and machine.reports()[0].startswith("failed") and machine.shell.changed_disks() == []


@pytest.mark.parametrize("recipe, variable", [("rhel-netinst", "mirror"), ("opensuse-net", "mirror"), ("agama-online", "repo_url")])
@pytest.mark.parametrize("path, cause", [(":1/os", "onnect"), ("/missing", "404")])
def test_a_mirror_without_the_repository_stops_the_installer(lab, client, tmp_path, recipe, variable, path, cause):
    machine = Target(lab, client, tmp_path, recipe, {variable: f"http://kim:secret@{lab.nodes[0].ip}{path}"})
    assert CHOOSING[SIBLINGS[recipe]](machine) is None
    assert_stopped(machine, f"no package repository at http://{lab.nodes[0].ip}{path}: ")
    assert cause in machine.reports()[0]


@pytest.mark.parametrize("text", [None, "<HTML>Sign in</HTML>"])
def test_a_tree_needs_its_base_repository(lab, client, tmp_path, text):
    metadata = make_medium("rhel", tmp_path / "tree") / "BaseOS/repodata/repomd.xml"
    metadata.write_text(text) if text else metadata.unlink()
    lab.nodes[0].pxectl("image", "push", client.name, tmp_path / "tree", "--yes")
    machine = Target(lab, client, tmp_path, "rhel-netinst", {"mirror": f"http://{lab.nodes[0].ip}/{client.name}/"})
    assert anaconda(machine) is None
    assert_stopped(machine, "no package repository")


@pytest.mark.parametrize("name, value", [("timezone", "Europe/Olso"), ("timezone", "EU"), ("keyboard", "us,uk"),
                                         ("user", "kim.berg"), ("user", "Kim"), ("user", "k" * 33), ("user", "slurm"), ("user", "www-data")])
def test_ubuntu_stops_at_a_name_that_its_installer_would_reject_later(lab, client, tmp_path, name, value):
    machine = Target(lab, client, tmp_path, "ubuntu", {name: value})
    assert subiquity(machine) is None
    assert_stopped(machine, f"set the variable {name}")


@pytest.mark.parametrize("method, is_refused", [("validate_username", True), ("validate_username_GET", False)], ids=["26.04", "24.04"])
def test_ubuntu_refuses_a_reserved_name_only_if_its_installer_does(lab, client, tmp_path, method, is_refused):
    machine, snap = Target(lab, client, tmp_path, "ubuntu", {"user": "maas"}), "/snap/subiquity/current"
    machine.shell.write(f"{snap}/reserved-usernames", "# Other names\nmaas\n")
    machine.shell.write(f"{snap}/lib/python3.12/site-packages/subiquity/server/controllers/identity.py", f"def {method}(self):\n")
    assert (subiquity(machine) is None, machine.shell.changed_disks() == []) == (is_refused, is_refused)


def test_ubuntu_gets_a_variant_for_each_keyboard_layout(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "ubuntu", {"keyboard": "us,de,no"})
    assert subiquity(machine)
    assert yaml.safe_load(machine.shell.read("/autoinstall.yaml"))["keyboard"] == {"layout": "us,de,no", "variant": ",,"}


@pytest.mark.parametrize("name, value", [("timezone", "Europe/Olso"), ("keyboard", "uk"), ("locale", "en_UK.UTF-8"), ("product", "SLES"),
                                         (None, None)])
def test_agama_stops_at_a_name_that_its_installer_would_reject_later(lab, client, tmp_path, name, value):
    machine = Target(lab, client, tmp_path, "agama", {name: value} if name else {"keyboard": "cz(qwerty)"})
    machine.shell.write("/etc/agama.d/locales", "de_DE.UTF-8\nen_US.UTF-8\n")
    machine.shell.write("/products.d/leap.yaml", "id: openSUSE_Leap\n")
    follow = machine.follow
    machine.follow = lambda argument: follow(argument).replace("/usr/share/agama", "")  # /usr is this host's
    assert (agama(machine) is None) == bool(name)
    if name:
        assert_stopped(machine, f"set the variable {name}")


def move_out_of_usr(machine, tmp_path):
    for template in machine.node.json("profile", "show", machine.client.name)["templates"]:
        if template["name"].endswith(".sh"):  # /usr is this host's
            (tmp_path / "script").write_text(re.sub("/usr/(lib64|share/agama|share/YaST2)", "", template["text"]))
            machine.node.pxectl("profile", "set", machine.client.name, "--template", f"{template['name']}={tmp_path}/script")


CONTROL = "".join(f'<volume>\n <mount_point>{place}</mount_point>\n <fs_type>btrfs</fs_type>\n <min_size config:type="disksize">{size}</min_size>\n'
                  ' <snapshots_percentage>250</snapshots_percentage>\n</volume>\n' for place, size in [("/", "5 GiB"), ("/home", "1 GiB")])
LEAP = "id: openSUSE_Leap\n  snapshots: true\n  base_min: 5 GiB\n  snapshots_increment: 150%\n"


@pytest.mark.parametrize("recipe, path, text, megabytes", [
    ("ubuntu", "/cdrom/casper/install-sources.yaml", "- id: full\n  size: 1200000000\n- id: minimal\n  size: 600000000\n", 600),
    ("rhel", "/python3.9/site-packages/pyanaconda/modules/storage/platform.py", 'mountpoint="/boot",\nsize=Size("2GiB")\n', 3221),
    ("opensuse", "/control.xml", CONTROL, 18790),
    ("fedora-coreos", "/sysroot/ostree/repo/objects/one", "x" * 2000000, 2),
    ("agama", "/products.d/leap.yaml", LEAP, 13421),
    ("agama", "/products.d/leap.yaml", LEAP + "  base_min: 5 GiB\n", 5368)], ids=["ubuntu", "rhel", "yast", "coreos", "agama", "modes"])
def test_a_disk_below_the_installers_own_minimum_keeps_its_data(lab, client, tmp_path, recipe, path, text, megabytes):
    machine = Target(lab, client, tmp_path, recipe, {})
    machine.shell.write(path, text)
    move_out_of_usr(machine, tmp_path)
    assert CHOOSING[recipe](machine) is None
    assert_stopped(machine, f"sda is too small: the system needs at least {megabytes} MB")


def test_autoyast_demands_no_size_for_a_sites_own_partitions(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "opensuse", {})
    machine.shell.write("/control.xml", CONTROL)
    follow = machine.follow
    machine.follow = lambda argument: follow(argument).replace("</use>", '</use><partitions config:type="list"/>')
    assert autoyast(machine)


@pytest.mark.parametrize("language", ["en_US", "de_CH"])
def test_autoyast_stops_at_a_language_that_it_lacks(lab, client, tmp_path, language):
    machine = Target(lab, client, tmp_path, "opensuse", {"locale": f"{language}.UTF-8"})
    machine.shell.write("/data/languages/language_en_US.ycp", "")
    move_out_of_usr(machine, tmp_path)
    assert (autoyast(machine) is None) == (language == "de_CH")
    if language == "de_CH":
        assert_stopped(machine, "set the variable locale")


REGISTRY = """
from http.server import BaseHTTPRequestHandler
from socketserver import TCPServer
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        is_known = self.headers["Authorization"] == "Token token=GOOD"
        self.send_response(404 if self.path != "/connect/subscriptions/info" else 200 if is_known else 401)
        self.end_headers()
TCPServer.allow_reuse_address = True
server = TCPServer(("", 8099), Handler)
print(flush=True)
server.serve_forever()
"""


@pytest.mark.parametrize("code, path, is_refused", [("GOOD", "", False), ("WRONG", "", True), ("WRONG", "proxy", False)])
def test_agama_stops_at_a_registration_code_that_the_server_rejects(lab, client, tmp_path, code, path, is_refused):
    machine = Target(lab, client, tmp_path, "agama", {"product": "SLES", "registration_code": code})
    machine.shell.write("/proc/cmdline", f"{machine.args} inst.register_url=http://{machine.node.ip}:8099/{path}\n")
    machine.shell.write("/products.d/sles.yaml", "id: SLES\nregistration: true\n")
    move_out_of_usr(machine, tmp_path)
    with spawn(["ip", "netns", "exec", machine.node.ns, sys.executable, "-c", REGISTRY], stdout=subprocess.PIPE) as server:
        try:
            assert server.stdout.readline() and (agama(machine) is None) == is_refused
        finally:
            server.kill()
    if is_refused:
        assert_stopped(machine, "correct registration_code")


@pytest.mark.parametrize("text", ["variant: fcos\n", '{"ignition": {"version": "2.2.0"} }'], ids=["Butane", "old"])
def test_coreos_needs_a_config_that_ignition_reads(lab, client, tmp_path, text):
    machine = Target(lab, client, tmp_path, "fedora-coreos", {})
    (tmp_path / "own").write_text(text)
    machine.node.pxectl("profile", "set", client.name, "--template", f"config.ign={tmp_path}/own")
    assert ignition(machine) is None
    assert_stopped(machine, "not an Ignition config")


@pytest.mark.parametrize("other, is_refused", [("boot ext4 2222", True), ("boot ext4 1111", False), ("boot linux_raid_member 2222", False),
                                               ("BOOT ext4 2222", False)], ids=["other disk", "second path", "RAID", "other label"])
def test_coreos_needs_the_label_boot_for_itself(lab, client, tmp_path, other, is_refused):
    machine = Target(lab, client, tmp_path, "fedora-coreos", {})
    rows = f"part boot ext4 1111 /dev/sda3\npart {other} /dev/sdb3"
    machine.shell.write("/stubs/lsblk", f"#!/bin/sh\ncase $3 in /dev/sda) echo 1111 ;; *) echo '{rows}' ;; esac\n")
    assert (ignition(machine) is None) == is_refused
    if is_refused:
        assert_stopped(machine, "/dev/sdb3 has the label boot")


def flatcar_with(lab, client, tmp_path, image):
    machine = Target(lab, client, tmp_path, "flatcar", {})
    file = make_medium("flatcar", tmp_path / "changed") / IMAGE
    file.write_bytes(image) if image else file.unlink()
    machine.node.pxectl("image", "push", client.name, file.parent)
    machine.node.pxectl("profile", "add-os", client.name, "--replace", "--image", client.name)
    return machine


@pytest.mark.parametrize("image, cause", [(None, "Image URL unavailable"), (bz2.compress(b"image")[:-9], "cannot unpack"),
                                          (bz2.compress(bytes(2 << 20)), "sda is too small")], ids=["missing", "cut", "large"])
def test_flatcar_needs_an_image_that_it_can_write(lab, client, tmp_path, image, cause):
    machine = flatcar_with(lab, client, tmp_path, image)
    machine.shell.write("/stubs/flatcar-install", "#!/bin/sh\necho 'Image URL unavailable: URL'\necho 'Error: return code 1 from exit 1'\nexit 1\n")
    assert ignition(machine) is None
    assert_stopped(machine, cause)


def test_flatcar_writes_the_image_that_it_has_downloaded_from_its_servers(lab, client, tmp_path):
    machine = flatcar_with(lab, client, tmp_path, None)
    machine.shell.write("/stubs/flatcar-install", f'#!/bin/sh\necho "flatcar-install $*" >>/calls\n[ "$1" != -D ] || echo os | bzip2 >{IMAGE}\n')
    assert ignition(machine)["disks"] == ["/dev/sda"] and machine.reports()[-1] == "ok"
    download, write = machine.shell.calls("flatcar-install")
    assert download == ["-D"] and bz2.decompress(machine.shell.path(write[write.index("-f") + 1]).read_bytes()) == b"os\n"
