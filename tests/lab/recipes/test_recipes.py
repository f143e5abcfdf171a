"""Recipes: every shipped one on an ISO of its layout.txt, media that look alike, and recipes of the site."""

import json
import os
import re
import shlex
import shutil
import subprocess
from pathlib import Path

import pytest
from conftest import finish, make_lab
from consent import is_refused
from fabric import rules
from ssh_keys import KEY
from lab import remove
from test_image import files_of

pytestmark = pytest.mark.sanitized

SYSTEMS = Path(__file__).resolve().parents[3] / "deploy" / "systems"
OLD_ANSWERS = Path(__file__).parents[1] / "answers"
RECIPES = sorted(path.parent.name for path in SYSTEMS.glob("*/recipe.yaml"))
NOT_LINUX = {"memtest", "esxi"}
SHORT_RUN = {"debian", "ubuntu", "rhel", "proxmox-auto", "nixos", "windows", "debian-disc"}  # between them they use most keys of a recipe
MAC = "52:54:00:7c:00:01"

OWN = """title: Own system
match:
  has: [own/kernel]
release: {file: own/version, after: "version="}
releases: {"1": {suite: one}, "2": {suite: two}}
kernel: own/kernel
secure_boot: efi/boot/bootx64.efi
args: "from=@{url} suite={{vars.suite}} --- quiet"
unattended: {args: "answers={{base_url}}/t/{{mac_dash}}/answers", templates: [answers, keys], ends: report, time_limit: 90m, needs_one_of: [ssh_key]}
vars:
  disk: {help: the disk, required: true}
  ssh_key: {help: keys}
  suite: {default: any}
"""


@pytest.fixture(scope="module")
def lab():
    """One node: recipes are pxectl's work."""
    name = f"pxr{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        lab.nodes[0].pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1")
        lab.nodes[0].pxectl("host", "add", "n01", "--mac", MAC, "--ip", "10.77.0.60")
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def node(lab):
    """The node, without site recipes afterwards."""
    yield lab.nodes[0]
    shutil.rmtree(lab.nodes[0].conf / "systems", ignore_errors=True)


def write(top, files):
    for name, text in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)
    return top


def layout(recipe):
    lines = [line.partition("\t") for line in (SYSTEMS / recipe / "layout.txt").read_text().splitlines() if line and line[0] != "#"]
    return {path: text.replace("\\n", "\n") or f"stands for {path}\n" for path, _, text in lines}


def iso_of(files, directory):
    subprocess.run(["genisoimage", "-quiet", "-R", "-o", directory / "medium.iso", write(directory / "tree", files)], check=True)
    return directory / "medium.iso"


def site_recipe(node, name, text=OWN):
    return write(node.conf / "systems" / name, {"recipe.yaml": text, "answers": "disk={{vars.disk}} release=@{release}\n"})


def push_own(node, image, directory, version="1.5"):
    files = {"a b/own/kernel": "kernel", "a b/own/version": f"version={version}\n", "a b/EFI/BOOT/BOOTX64.EFI": "shim"}
    return node.pxectl("image", "push", image, write(directory / image, files))


def add_os(node, *words):
    return node.pxectl("profile", "add-os", *words, check=False)


def profile(node, name):
    return node.json("profile", "show", name)


def variables(node, name):
    return {each["name"]: each["value"] for each in profile(node, name)["vars"]}


def fetch(node, urls):
    """{URL: status}"""
    words = [word for url in urls for word in ("-o", "/dev/null", url)]
    lines = node.exec("curl", "-s", "--noproxy", "*", "-w", "%{http_code}\n", *words).stdout.split()
    return dict(zip(urls, lines, strict=True))


def check_boots(node, name, files):
    """Everything that the profile makes a machine fetch from the cluster is there. Returns the kernel's line of the script."""
    node.pxectl("profile", "set", name, "--every-boot", "yes")
    node.pxectl("host", "set", "n01", "--profile", name)
    script = node.pxectl("boot", "explain", "n01", "--arch", "bios", "--render", "boot.ipxe").stdout.replace("${base}", f"http://{node.ip}")
    stored, templates = profile(node, name), f"http://{node.ip}/t/{MAC.replace(':', '-')}/"
    folders = {str(parent) for path in files for parent in Path(path).parents}
    urls = {templates + each["name"] for each in stored["templates"]}
    for url in re.findall(rf"http://{node.ip}/[^\s;'\"|]*", script):
        below = re.fullmatch(r"http://[^/]*/[^/]*@[0-9a-f]+/?(.*)", url)
        is_folder = below and str(Path(below[1])) in folders  # a base for the installer's requests
        if url != templates and not is_folder and "/@failed/" not in url:
            urls.add(url)
    assert any(url.endswith(stored["kernel"]) for url in urls), script
    assert {url: status for url, status in fetch(node, sorted(urls)).items() if status != "200"} == {}
    assert "@{" not in json.dumps(stored)
    return next(line for line in script.splitlines() if re.match(r"(kernel|chain|imgload) ", line) and stored["kernel"] in line)


@pytest.mark.parametrize("name", [pytest.param(name, marks=[] if name in SHORT_RUN else pytest.mark.full) for name in RECIPES])
def test_a_shipped_recipe_recognises_and_boots_its_medium(node, tmp_path, name):
    recipe = next(each for each in node.json("profile", "add-os", "--list", name)["recipes"] if each["name"] == name)
    system = node.json("image", "push", name, iso_of(layout(name), tmp_path))["system"]
    assert (system["recipe"], system["tied_with"]) == (name, "")
    assert ("image.iso" in files_of(node, name)) == recipe["needs_iso"]
    if recipe["kind"] == "refused":
        done = add_os(node, name)
        assert done.returncode == 6 and system["refusal"] in done.stderr and system["next"] == "", done
        return
    if name.startswith("windows"):
        return  # these need real WIM files: test_windows.py
    values = {"ssh_key": KEY, "root_password_hash": "$6$salt$" + "h" * 86, "disk": "naa.5000" if name == "esxi" else "sda",
              "mirror": "http://mirror.example/os", "iso_url": "http://mirror.example/a.iso"}
    given = [word for var in recipe["vars"] if var["required"] or var["name"] == "ssh_key"
             for word in ("--var", f"{var['name']}={values[var['name']]}")]
    command = shlex.split(system["next"])[3:]
    done = add_os(node, *command, *given)
    assert done.returncode == 0 and f"boot once HOST {command[0]} --wait" in done.stderr, done
    warnings = [line for line in done.stderr.splitlines() if line.startswith("warning")]
    assert ["ERASES A DISK" in line for line in warnings] == [True] * (recipe["kind"] == "unattended"), done
    assert (profile(node, command[0])["ends"] == "ENDS_REPORT") == recipe["reports"]
    assert "is not set yet" not in node.pxectl("profile", "set", command[0], "--var", "unused=1").stderr
    asking = add_os(node, name, f"ask-{name}", "--image", name, "--ask", *given)
    assert asking.returncode == 0 and "ERASES" not in asking.stderr, asking
    assert profile(node, f"ask-{name}")["ends"] != "ENDS_REPORT"
    lines = [check_boots(node, each, layout(name)) for each in (command[0], f"ask-{name}")]
    assert name in NOT_LINUX or all(f" BOOTIF=01-{MAC.replace(':', '-')}" in line for line in lines), lines
    assert (profile(node, command[0])["args"] != profile(node, f"ask-{name}")["args"]) == (recipe["kind"] == "unattended")


def test_the_name_opensuse_makes_an_installer_that_asks_only_with_ask(node, tmp_path):
    node.pxectl("image", "push", "leap", write(tmp_path, layout("opensuse")))
    assert "ERASES" not in add_os(node, "opensuse", "interactive-leap", "--image", "leap", "--ask").stderr
    assert "autoyast" not in profile(node, "interactive-leap")["args"]
    assert "ERASES" in add_os(node, "opensuse", "leap").stderr
    assert "autoyast" in profile(node, "leap")["args"]


def test_the_names_of_earlier_versions_are_known(node):
    for word in ("debian-11", "debian-12", "debian-13", "ubuntu", "fedora", "rhel", "opensuse", "alpine", "arch", "memtest"):
        assert add_os(node, word, "none", "--image", "missing").returncode == 6, word
    done = add_os(node, "ubunto", "none")
    assert done.returncode == 2 and "did you mean 'ubuntu'" in done.stderr, done


@pytest.mark.parametrize("word, medium", [("fedora", "fedora-coreos"), ("rhel", "rhel-live"), ("opensuse", "fedora-live"),
                                          ("debian-12", "debian-disc")])
def test_another_system_than_named_is_refused(node, tmp_path, word, medium):
    node.pxectl("image", "push", "alike", write(tmp_path, layout(medium)))
    done = add_os(node, word, "alike")
    assert done.returncode == 6 and f"(recipe {medium})" in done.stderr, done


def test_the_medium_decides_among_recipes_of_one_name(node, tmp_path):
    node.pxectl("image", "push", "boot-iso", write(tmp_path, layout("rhel-netinst")))
    done = add_os(node, "rhel", "boot-iso")
    assert done.returncode == 0 and "(recipe rhel-netinst)" in done.stderr and "mirror is required" in done.stderr, done


def test_an_installer_that_needs_its_iso_says_how_to_get_it(node, tmp_path):
    for name in ("ubuntu", "proxmox"):
        node.pxectl("image", "push", f"{name}-files", write(tmp_path / name, layout(name)))
    done = add_os(node, "ubuntu-files")
    assert done.returncode == 0 and "--var iso_url=URL" in done.stderr, done
    done = add_os(node, "proxmox-files")
    assert done.returncode == 6 and "FILE.iso --keep-iso" in done.stderr, done


def test_an_unknown_iso_gets_a_command_that_boots_it(node, tmp_path):
    iso = iso_of({"tool.com": "x"}, tmp_path)
    assert "--keep-iso" in node.pxectl("image", "push", "tool", iso).stderr
    assert "system" not in node.json("image", "push", "tool", iso)
    assert add_os(node, "tool").returncode == 6
    node.pxectl(*shlex.split(node.pxectl("image", "push", "tool", iso, "--keep-iso").stderr.split("next: pxectl")[1]))
    assert profile(node, "tool")["iso"] == "image.iso"


def test_a_site_recipe_makes_a_profile(node, tmp_path):
    site_recipe(node, "own", "\ufeff" + OWN.replace("\n", "\r\n"))
    assert "recognised: Own system, release 1.5" in push_own(node, "own", tmp_path).stderr
    done = add_os(node, "own-2", "own")
    assert done.returncode == 6 and "release 1.5" in done.stderr, done
    done = add_os(node, "own-1", "own", "--args", "console=ttyS0 --- nomodeset", "--chain", "shim", "--var", "sshkey=x", "--yes")
    assert all(text in done.stderr for text in ("disk is required", "needs ssh_key", "did you mean ssh_key", "never been started")), done
    stored = profile(node, "own")
    assert stored["args"] == ("from={{image_url}}/a%20b suite={{vars.suite}} answers={{base_url}}/t/{{mac_dash}}/answers "
                              "console=ttyS0 --- quiet nomodeset")
    assert stored["loaders"] == [{"arch": "uefi-x64", "path": "a b/EFI/BOOT/BOOTX64.EFI"}]
    assert (stored["kernel"], stored["ends"], stored["time_limit_s"]) == ("a b/own/kernel", "ENDS_REPORT", 5400)
    assert stored["templates"][0]["text"].startswith("disk={{vars.disk}} release=1.5\n{{! ") and variables(node, "own")["suite"] == "one"


@pytest.mark.parametrize("name", ["debian", "ubuntu", "rhel"])
def test_replace_keeps_the_operators_arguments(node, tmp_path, name):
    def args(*options):
        node.pxectl("profile", "add-os", f"kept-{name}", "--replace", *options)
        return profile(node, f"kept-{name}")["args"]

    node.pxectl("image", "push", f"kept-{name}", write(tmp_path / "medium", layout(name)))
    mine = "console=ttyS0 {{#vars.a}}a b{{/vars.a}} hostname=x --- nomodeset"
    plain, own = args(), args("--args", mine)
    assert "nomodeset" in own and args() == own
    assert args("--ask") == args("--ask", "--args", mine)
    node.pxectl("profile", "remove", f"kept-{name}")
    assert args("--args", "x=1") != plain and args("--args", "") == plain == args()
    node.pxectl("profile", "remove", f"kept-{name}")


def test_replace_keeps_no_argument_of_a_recipe(node, tmp_path):
    for name in ("nixos", "ubuntu", "debian", "rhel", "nixos"):
        node.pxectl("image", "push", f"other-{name}", write(tmp_path / name, layout(name)))
        node.pxectl("profile", "add-os", "fresh", "--image", f"other-{name}")
        for _ in range(2):
            node.pxectl("profile", "add-os", "changing", "--image", f"other-{name}", "--replace", "--ask" if name == "debian" else "--yes")
        assert set(profile(node, "changing")["args"].split()) <= set(profile(node, "fresh")["args"].split()), name
        assert len(profile(node, "changing")["args"]) <= len(profile(node, "fresh")["args"]), name
        node.pxectl("profile", "remove", "fresh")
    node.pxectl("profile", "remove", "changing")


def test_replace_keeps_the_variables_but_follows_the_release(node, tmp_path):
    site_recipe(node, "own")
    push_own(node, "rolling", tmp_path)
    node.pxectl("profile", "add-os", "follows", "--image", "rolling", "--var", "disk=sdb")
    node.pxectl("profile", "add-os", "stays", "--image", "rolling", "--var", "suite=mine")
    node.pxectl("profile", "set", "stays", "--time-limit", "8h", "--every-boot", "yes")
    push_own(node, "rolling", tmp_path, "2")
    assert add_os(node, "follows", "--image", "rolling").returncode == 7
    for name in ("follows", "stays"):
        node.pxectl("profile", "add-os", name, "--replace")
    assert (variables(node, "follows"), variables(node, "stays")) == ({"disk": "sdb", "suite": "two"}, {"suite": "mine"})
    assert [profile(node, name)[key] for name in ("follows", "stays") for key in ("time_limit_s", "every_boot")] == [5400, False, 28800, True]


def test_replace_reports_the_shim_and_the_end_that_were_set_by_hand(node, tmp_path):
    medium = write(tmp_path / "medium", layout("rhel"))
    (medium / "mine.efi").write_bytes(Path("/usr/lib/shim/shimx64.efi.signed").read_bytes())
    node.pxectl("image", "push", "by-hand", medium)
    answers = write(tmp_path, {"ks": 'clearpart --all\n%post\ncurl "{{phone_home}}?status=ok"\n%end\n'}) / "ks"
    node.pxectl("profile", "add-os", "by-hand", "--answers", answers)
    node.pxectl("profile", "set", "by-hand", "--ends", "address", "--shim", "mine.efi")
    for is_lost in True, False:
        notes = node.pxectl("profile", "add-os", "by-hand", "--replace").stderr
        assert [f"profile set by-hand {option}" in notes for option in ("--ends address", "--shim mine.efi")] == [is_lost] * 2, notes
    node.pxectl("profile", "remove", "by-hand", "--yes")


def test_replace_keeps_a_template_that_the_operator_has_added(node, tmp_path):
    site_recipe(node, "own")
    push_own(node, "extended", tmp_path)
    node.pxectl("profile", "add-os", "extended")
    node.pxectl("profile", "set", "extended", "--template", f"worker.yaml={write(tmp_path, {'mine': 'role: worker'}) / 'mine'}")
    before = profile(node, "extended")["templates"]
    node.pxectl("profile", "add-os", "extended", "--replace")
    assert profile(node, "extended")["templates"] == before and before[-1]["name"] == "worker.yaml"


def test_replace_does_not_make_an_asking_profile_erase_disks(node, tmp_path):
    site_recipe(node, "own")
    push_own(node, "asking", tmp_path)
    node.pxectl("profile", "add-os", "asking", "--ask")
    before = profile(node, "asking")
    node.pxectl("profile", "add-os", "asking", "--replace")
    assert profile(node, "asking") == before and before["templates"] == []


def test_replace_asks_if_the_answer_file_may_be_an_earlier_one_of_a_site_recipe(node, tmp_path):
    site_recipe(node, "own")
    push_own(node, "unsure", tmp_path)
    node.pxectl("profile", "add-os", "unsure", "--answers", write(tmp_path, {"mine": "disk={{vars.disk}} release=1.5\nkeep\n"}) / "mine")
    assert "--answers FILE" in is_refused(node, "answers_replaced", "profile", "add-os", "unsure", "--replace").stderr
    node.pxectl("profile", "add-os", "unsure", "--replace", "--yes")
    assert "keep" not in profile(node, "unsure")["templates"][0]["text"]


def test_a_script_regenerates_a_profile_after_each_edit_of_its_recipe(node, tmp_path):
    recipe = shutil.copytree(SYSTEMS / "rhel", tmp_path / "recipe")
    text = (SYSTEMS / "common/ks.cfg").read_text()
    node.pxectl("image", "push", "edited", write(tmp_path / "medium", layout("rhel")))
    for edit in "echo 1", "echo 2", "wipefs -a /dev/sdb":
        write(recipe, {"ks.cfg": f"{text}%post\n{edit}\n%end\n"})
        node.pxectl("profile", "add-os", "edited", "--recipe", recipe, "--replace")
        stored = profile(node, "edited")["templates"][0]["text"]
        assert edit in stored
    (tmp_path / "mine").write_text(stored.replace("wipefs -a /dev/sdb", "echo by hand"))
    node.pxectl("profile", "set", "edited", "--template", f"ks.cfg={tmp_path / 'mine'}")
    is_refused(node, "answers_replaced", "profile", "add-os", "edited", "--recipe", recipe, "--replace")


@pytest.mark.parametrize("recipe, name", [("rhel", "ks.cfg"), ("esxi", "ks.cfg"), ("ubuntu", "user-data")])
@pytest.mark.parametrize("version", ["0.3.0", "0.4.0", "0.5.0", "0.6.0"])
def test_replace_renews_the_answer_file_of_a_release_unless_it_was_edited(node, tmp_path, version, recipe, name):
    released = (OLD_ANSWERS / version / f"{recipe}-{name}").read_text()
    node.pxectl("image", "push", f"renewed-{recipe}", write(tmp_path / "medium", layout(recipe)))
    node.pxectl("profile", "add-os", f"renewed-{recipe}")
    current = profile(node, f"renewed-{recipe}")["templates"]
    for stored, is_kept in (released, False), (released + "# edited\n", True):
        node.pxectl("profile", "set", f"renewed-{recipe}", "--template", f"{name}={write(tmp_path, {'stored': stored})}/stored")
        node.pxectl("profile", "add-os", f"renewed-{recipe}", "--replace")
        expected = [each | {"text": stored} if is_kept and each["name"] == name else each for each in current]
        assert profile(node, f"renewed-{recipe}")["templates"] == expected
    node.pxectl("profile", "remove", f"renewed-{recipe}", "--yes")


def permit_findings(node, name):
    return [(each["level"], each["text"]) for each in node.json("doctor", check=False)["findings"]
            if each["what"] == "permits" and each["text"].startswith(f"profile {name} ")]


@pytest.mark.full
@pytest.mark.parametrize("recipe", ["debian", "ubuntu", "rhel", "opensuse", "agama", "fedora-coreos", "flatcar", "esxi", "proxmox-auto"])
def test_doctor_knows_which_recipes_ask_for_a_permit(node, tmp_path, recipe):
    node.pxectl("image", "push", "asks", write(tmp_path, layout(recipe) | {"image.iso": "iso"}))
    node.pxectl("profile", "add-os", "asks")
    levels = [level for level, _ in permit_findings(node, "asks")]
    node.pxectl("profile", "remove", "asks", "--yes")
    assert levels == (["note"] if recipe == "proxmox-auto" else [])


@pytest.mark.full
def test_only_an_unchanged_recipe_promises_its_permit(node, tmp_path):
    def promise(*options):
        node.pxectl("profile", "add-os", "promised", *options)
        permit = node.json("profile", "show", "promised")["permit"]
        node.pxectl("profile", "remove", "promised", "--yes")
        return permit

    node.pxectl("image", "push", "promised", write(tmp_path / "medium", layout("rhel")))
    (mine := tmp_path / "mine").write_text("clearpart --all\n%pre\none_disk\n%end\n")
    assert len({promise(), promise("--args", "console=ttyS0"), ""}) == 3
    assert promise("--answers", mine) == promise("--args", "inst.ks=cdrom") == ""


@pytest.mark.parametrize("name, text, asks", [("ks.cfg", "clearpart --all\n# one_disk\n", False), ("install.sh", "one_disk() { :; }\n", False),
                                              ("ks.cfg", "clearpart --all\n%pre --erroronfail\ncurl -f '{{permit_url}}'\n%end\n", True)])
def test_doctor_names_a_profile_that_asks_for_no_permit(node, tmp_path, name, text, asks):
    node.pxectl("image", "push", "silent", write(tmp_path / "medium", layout("rhel")))
    node.pxectl("profile", "add-os", "silent")
    node.pxectl("profile", "set", "silent", "--template", f"{name}={write(tmp_path, {'mine': text})}/mine")
    found = permit_findings(node, "silent")
    node.pxectl("profile", "remove", "silent", "--yes")
    assert [(level, text.endswith("add-os silent --replace")) for level, text in found] == ([] if asks else [("warn", True)])


@pytest.mark.parametrize("text, reports", [("wget {{phone_home}}?status=ok\n", True), (". {{base_url}}/t/{{mac_dash}}/install.sh\n", True),
                                           ("{{=<% %>=}}\n{{ jinja }} <%phone_home%>\n", True), ("# {{phone_home}}\nreboot\n", False),
                                           ("phone_home:\n  url: http://elsewhere/install.sh\n", False)])
def test_own_answers_end_with_a_report_only_if_they_send_one(node, tmp_path, text, reports):
    site_recipe(node, "own")
    push_own(node, "answered", tmp_path)
    done = node.pxectl("profile", "add-os", "answered", "--replace", "--answers", write(tmp_path, {"mine": text}) / "mine")
    stored = profile(node, "answered")
    assert (stored["templates"][0]["text"], stored["ends"] == "ENDS_REPORT", "does not report" in done.stderr) == (text, reports, not reports)


@pytest.mark.parametrize("recipe, ends", [("debian", "ENDS_ADDRESS"), ("ubuntu", "ENDS_ADDRESS"), ("rhel", "ENDS_ADDRESS"),
                                          ("fedora-coreos", "ENDS_REPORT")])
def test_a_bare_report_replaces_only_the_report_of_the_answer_file(node, tmp_path, recipe, ends):
    """CoreOS's answer file configures the installed system, and a script of the recipe reports."""
    name, bare = f"bare-{recipe}", write(tmp_path, {"mine": "curl {{phone_home}}\n"}) / "mine"
    node.pxectl("image", "push", name, write(tmp_path / "medium", layout(recipe)))
    node.pxectl("profile", "add-os", name, "--answers", bare)
    assert profile(node, name)["ends"] == ends
    answers = next(template["name"] for template in profile(node, name)["templates"] if template["text"] == bare.read_text())
    own = profile(node, name)
    note = node.pxectl("profile", "add-os", name, "--replace", "--yes").stderr
    assert profile(node, name) == own
    node.pxectl("profile", "add-os", name, "--replace", *re.search(r"is kept\..* add (--answers \S+)", note)[1].split())
    assert profile(node, name)["ends"] == "ENDS_REPORT" and "is kept" not in node.pxectl("profile", "add-os", name, "--replace").stderr
    node.pxectl("profile", "set", name, "--template", f"{answers}={bare}")
    assert profile(node, name)["ends"] == ends
    node.pxectl("profile", "set", name, "--ends", "report")
    node.pxectl("profile", "set", name, "--template", f"{answers}={bare}")
    assert profile(node, name)["ends"] == "ENDS_REPORT"
    warned = f"pxectl profile set {name} --ends address" in node.pxectl("doctor", check=False).stdout
    node.pxectl("profile", "remove", name, "--yes")
    assert warned == (ends == "ENDS_ADDRESS")


@pytest.mark.parametrize("recipe, answers", [("debian", "debian/preseed.cfg"), ("rhel", "common/ks.cfg"), ("ubuntu", "common/user-data")])
def test_a_copy_of_the_shipped_answers_still_ends_with_a_report(node, tmp_path, recipe, answers):
    node.pxectl("image", "push", "copied", write(tmp_path, layout(recipe)))
    name = f"copied-{recipe}"
    done = add_os(node, name, "--image", "copied", "--answers", SYSTEMS / answers, "--var", "ssh_key=key.pub")
    assert profile(node, name)["ends"] == "ENDS_REPORT" and "ssh_key is not a public key" in done.stderr, done
    assert "erases a disk" in node.pxectl("host", "set", "n01", "--profile", name, check=False).stderr


@pytest.mark.parametrize("info", ["Ubuntu-MATE 24.04.1 LTS", "neon 24.04"])
def test_a_desktop_flavour_is_not_taken_for_ubuntu_server(node, tmp_path, info):
    medium = write(tmp_path, {"casper/vmlinuz": "k", "casper/initrd": "i", ".disk/info": info})
    assert node.json("image", "push", "flavour", medium)["system"]["recipe"] == "ubuntu-desktop"


def test_unusable_answers_are_refused(node, tmp_path):
    site_recipe(node, "own")
    push_own(node, "foreign", tmp_path)
    for text in ("{{ ds.meta_data.hostname }}\n", "{{ .Values.x | quote }}\n"):
        done = add_os(node, "foreign", "--preseed", write(tmp_path, {"mine": text}) / "mine")
        assert done.returncode == 2 and "mine:1:" in done.stderr and "{{=<% %>=}}" in done.stderr, done
    done = add_os(node, "foreign", "--ask", "--answers", tmp_path / "mine")
    assert done.returncode == 2 and "--ask" in done.stderr, done


def test_a_file_that_cannot_be_fetched_is_fatal_unless_it_only_holds_the_release(node, tmp_path):
    def without_http():
        with rules(node.exec, "inet", "output", "meta skuid 0 tcp dport 80 reject with tcp reset"):
            return node.pxectl("profile", "add-os", "own-1", "unread", "--replace", check=False)
    site_recipe(node, "own")
    push_own(node, "unread", tmp_path)
    done = without_http()
    assert done.returncode == 0 and "release was not checked" in done.stderr and variables(node, "unread")["suite"] == "one", done
    site_recipe(node, "own", OWN.replace("match:\n", "match:\n  contains: {file: own/version, text: version}\n"))
    done = without_http()
    assert done.returncode == 3 and "cannot fetch a b/own/version" in done.stderr, done


def test_a_tie_names_both_recipes_and_a_name_settles_it(node, tmp_path):
    site_recipe(node, "one")
    site_recipe(node, "two")
    assert "one and two match equally well" in push_own(node, "tie", tmp_path).stderr
    done = add_os(node, "tie")
    assert done.returncode == 7 and "one and two" in done.stderr, done
    assert "(recipe two)" in node.pxectl("profile", "add-os", "two", "tie").stderr


def test_the_site_overrides_a_shipped_recipe_and_the_option_overrides_both(node, tmp_path):
    text = (SYSTEMS / "memtest" / "recipe.yaml").read_text()
    node.pxectl("image", "push", "override", write(tmp_path / "tree", layout("memtest")))
    site_recipe(node, "memtest", text + "args: site\n")
    write(tmp_path, {"all/memtest/recipe.yaml": text + "args: directory\n", "single/recipe.yaml": text + "args: folder\n"})
    for words, args in [([], "site"), (["--recipe", tmp_path / "all"], "directory"), (["--recipe", tmp_path / "single"], "folder")]:
        node.pxectl("profile", "add-os", "override", "--replace", *words)
        assert profile(node, "override")["args"] == args
    assert add_os(node, "override", "--replace", "--recipe", tmp_path / "tree").returncode == 2


def test_an_invalid_site_recipe_fails_only_what_needs_it(node, tmp_path):
    error = f"{site_recipe(node, 'memtest', OWN.replace('kernel: own', 'kernal: own'))}/recipe.yaml:6: unknown key 'kernal'; did you mean 'kernel'?"
    site_recipe(node, "own")
    assert error in node.pxectl("image", "push", "shadowed", write(tmp_path / "tree", layout("memtest"))).stderr
    for words in (["memtest", "shadowed"], ["shadowed"]):  # the shipped recipe does not take its place
        done = add_os(node, *words)
        assert done.returncode == 2 and f"pxectl: {error}" in done.stderr, done
    push_own(node, "unaffected", tmp_path)
    assert add_os(node, "unaffected").returncode == 0


def test_only_variables_that_rendering_needs_are_reported(node, tmp_path):
    text = "{{#vars.a}}{{vars.a}}{{vars.b}}{{/vars.a}}{{^vars.a}}{{vars.c}}{{/vars.a}}"

    def missing(*words):
        return re.findall(r"\{\{vars\.(\w+)\}\} is used in", node.pxectl("profile", *words).stderr)
    assert missing("add", "optional", "--local", "--args", text) == ["c"]
    assert missing("set", "optional", "--var", "a=1") == ["b"]
    site = ("version: 1\nprofiles: [{name: p, image: i, kernel: k, args: '%s', vars: {c: x}}]\n"
            "hosts: [{name: h, mac: '52:54:00:7c:00:02', boot: p, args+: '{{#vars.d}}{{vars.d}}{{/vars.d}}', vars: {%s}}]\n")
    for given, wanted in (("", []), ("a: x", ["b"])):
        done = node.pxectl("validate", write(tmp_path, {"site.yaml": site % (text, given)}) / "site.yaml", check=False)
        assert re.findall(r"no scope sets vars\.(\w+)", done.stdout + done.stderr) == wanted, done


@pytest.mark.parametrize("name, file, fault", [("debian", "0.2.0/preseed.cfg", "root password"), ("rhel", "0.2.0/ks.cfg", "every disk"),
                                               ("ubuntu", "0.2.0/user-data", "largest disk"), ("opensuse", "0.3.0/install.sh", "SAN volume")])
def test_doctor_finds_the_answer_files_of_earlier_versions(node, tmp_path, name, file, fault):
    def findings():
        return [each["text"] for each in node.json("doctor", check=False)["findings"] if each["what"] == "profiles"]
    node.pxectl("image", "push", "old", write(tmp_path, layout(name)))
    node.pxectl("profile", "add", f"old-{name}", "--image", "old", "--kernel", "linux", "--var", "timezone=Europe/Oslo",
                "--template", f"{Path(file).name}={OLD_ANSWERS / file}")
    [text] = findings()
    assert fault in text and "--answers FILE" in text
    node.pxectl(*text.rsplit("pxectl ", 1)[1].split())
    assert findings() == [] and variables(node, f"old-{name}")["timezone"] == "Europe/Oslo"


@pytest.mark.full
@pytest.mark.parametrize("name, shim", [("debian", "debian-installer/amd64/bootnetx64.efi"), ("ubuntu", "EFI/boot/bootx64.efi"),
                                        ("rhel", "EFI/BOOT/BOOTX64.EFI"), ("opensuse", "EFI/BOOT/bootx64.efi"), ("alpine-iso", "")])
def test_a_profile_gets_the_shim_of_its_medium(node, tmp_path, name, shim):
    for files, expected in ((layout(name), shim), ({path: text for path, text in layout(name).items() if path != shim}, "")):
        node.pxectl("image", "push", "shims", write(tmp_path / str(len(files)), files))
        node.pxectl("profile", "add-os", f"shim-{name}", "--image", "shims", "--replace")
        assert profile(node, f"shim-{name}")["shim"] == expected


def test_a_password_moves_from_a_variable_to_a_secret_and_stays_there(node, tmp_path):
    node.pxectl("image", "push", "moving", write(tmp_path, layout("debian")))
    assert "--secret root_password_hash" in node.pxectl("profile", "add-os", "moving", "--var", "root_password_hash=$6$old").stderr
    plain = profile(node, "moving")
    assert plain["seed"] == [] and "url=" in plain["args"]
    done = node.pxectl("profile", "add-os", "moving", "--replace", "--secret", "root_password_hash")
    assert "secret set root_password_hash" in done.stderr and "was removed" in done.stderr and "sets none" not in done.stderr, done
    sealed = profile(node, "moving")
    assert "preseed.cfg" in sealed["seed"] and "$6$old" not in json.dumps(sealed)
    node.pxectl("profile", "add-os", "moving", "--replace")
    assert profile(node, "moving") == sealed
    node.pxectl("host", "set", "n01", "--profile", "local")
    done = node.pxectl("boot", "once", "n01", "moving", check=False)
    assert done.returncode != 0 and "root_password_hash" in done.stderr and "secret set" in done.stderr, done
    node.pxectl("profile", "add-os", "moving", "--replace", "--var", "root_password_hash=$6$old")
    assert profile(node, "moving") == plain


@pytest.mark.full
@pytest.mark.parametrize("name, words, reason", [
    ("flatcar", [], "two-stage initrd"), ("proxmox-auto", [], "not from the initrd"), ("esxi", [], "takes no initrd"),
    ("talos", [], "talosctl apply-config"), ("alpine", [], "no answer file"), ("debian", ["--ask"], "interactive"),
    ("debian", ["--secret", "ssh_key"], "are: root_password_hash"), ("debian", ["--secret", "a=hunter2"], "pxectl secret set a"),
    ("debian", ["--var", "root_password_hash=hunter2"], "both --secret and --var"),
    ("debian", ["--args", "p={{vars.root_password_hash}}"], "kernel arguments"),
    ("debian", ["--answers", "d-i a/b string c"], "does not use the secret"),
    ("rhel", ["--answers", "{{vars.root_password_hash}} {{base_url}}/phone-home/{{mac}}"], "Use {{phone_home}}")])
def test_a_secret_that_cannot_be_delivered_is_refused(node, tmp_path, name, words, reason):
    node.pxectl("image", "push", "unsealed", write(tmp_path / "medium", layout(name)))
    if "--answers" in words:
        words = ["--answers", write(tmp_path, {"mine": words[1]}) / "mine"]
    done = add_os(node, "unsealed", "--secret", "root_password_hash", *words)
    assert done.returncode == 2 and reason in done.stderr and "hunter2" not in done.stderr, done
    assert node.pxectl("profile", "show", "unsealed", check=False).returncode != 0
