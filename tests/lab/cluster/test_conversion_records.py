"""Profiles and boots that were stored at an early feature level stay safe when the state is converted.

Releases 0.7.0 and 0.8.0 keep the level of a backup that they restore. That is how these tests store records at the levels of 0.4.0 to 0.6.0.
"""

import contextlib
import itertools
import os
import tarfile

import pytest
import yaml
from conftest import ROOT
from previous_release import built, cluster_of
from rawclient import RawClient
from ssh_keys import KEY
from test_answers import make_medium as make_linux_medium
from test_conversion import LAST_AT_OLD_LEVEL, NEW, NEW_LEVEL, OLD, PROGRAMS, install
from test_serials import restore
from windows_media import build_programs, make_medium, write

from lab import wait_for

pytestmark = [pytest.mark.full, pytest.mark.needs(f"build/{OLD}")]

RECIPES = ("debian", "ubuntu", "ubuntu-netboot", "rhel", "rhel-netinst", "opensuse", "opensuse-net", "agama", "agama-online", "fedora-coreos",
           "flatcar", "esxi", "windows")
VALUES = {"ssh_key": KEY, "root_password_hash": "$6$salt$" + "h" * 86, "disk": "naa.5000", "mirror": "http://mirror.example/os",
          "iso_url": "http://mirror.example/a.iso", "edition": "Windows 11 Pro", "join_token": "token", "registration_code": "code",
          "product_key": "-".join(["AAAAA"] * 5), "admin_password": "sesame"}


@contextlib.contextmanager
def node_at_level_of(release, programs=OLD):
    with cluster_of(programs, prefix="pxw") as lab:
        with tarfile.open(ROOT / "tests" / "golden" / f"{release}.tar.gz") as archive:
            (lab.dir / "old.pxb").write_bytes(archive.extractfile("golden.pxb").read())
        [node] = lab.nodes
        restore(node, lab.dir / "old.pxb")
        node.pxectl("cluster", "known", "--yes")
        node.pxectl("subnet", "set", "lab", "--more-args", "")  # an unknown argument could bring other answers
        yield node


def convert(node):
    install(node, NEW)
    node.lab.wait_equal()
    assert node.own_status()["level"] == NEW_LEVEL


def add_machine(node):
    client = node.lab.client("pc", "52:54:00:00:06:02")
    client.run("ip", "addr", "add", "10.77.0.201/24", "dev", "eth0")
    node.pxectl("host", "add", "pc", "--mac", client.mac, "--ip", "10.77.0.201", "--profile", "local")
    return client


def push_media(node, systems, top):
    for recipe in RECIPES[:-1]:
        lines = [line.partition("\t") for line in (systems / recipe / "layout.txt").read_text().splitlines() if line and line[0] != "#"]
        files = {"image.iso": b"ISO", "own": b"a file of the site"} | {path: (text.replace("\\n", "\n") or path).encode() for path, _, text in lines}
        node.pxectl("image", "push", recipe, write(top / recipe, files))
    node.pxectl("image", "push", "wimboot", write(top / "wimboot", {"wimboot": b"stands for wimboot"}))
    node.pxectl("image", "push", "windows", make_medium(top, build_programs(top / "programs")))


def add_profiles(node, systems, prefix):
    """Each recipe with every choice of secrets."""
    for recipe in RECIPES:
        variables = yaml.safe_load((systems / recipe / "recipe.yaml").read_text())["vars"]
        secrets = [name for name, var in variables.items() if var.get("secret")]
        for chosen in (each for count in range(len(secrets) + 1) for each in itertools.combinations(secrets, count)):
            given = [name for name, var in variables.items() if name not in chosen and (var.get("required") or name in ("ssh_key", "edition"))]
            name = "-".join([prefix, recipe, *(secret[0] + secret[-1] for secret in chosen)])
            harmless = ["--args", "console=ttyS0"] if recipe != "windows" else []
            node.pxectl("profile", "add-os", name, "--image", recipe, *harmless, *(f"--secret={secret}" for secret in chosen),
                        *(f"--var={variable}={VALUES[variable]}" for variable in given))
            yield name


def load(node, client, profile):
    node.pxectl("boot", "once", "pc", profile)
    url = f"http://{node.ip}/boot/{client.mac}.ipxe?arch=7&boot={os.urandom(4).hex()}"
    wait_for("the script", lambda: "Booting " + profile in client.run("curl", "-s", "--noproxy", "*", url).stdout)


def cancel_loaded(node, client, profile):
    load(node, client, profile)
    return node.cancel("boot", "pc")["cancelled"]


@pytest.mark.parametrize("programs", PROGRAMS)
def test_a_cancel_is_in_time_only_if_the_recipe_is_unchanged(programs, tmp_path):
    """These profiles could not store that they always request a permit."""
    with node_at_level_of("0.6.0", programs) as node:
        client = add_machine(node)
        for name in ("root_password_hash", "join_token", "registration_code", "product_key", "admin_password"):
            node.pxectl("secret", "set", name, "-", input=VALUES[name])
        systems = built(programs) / "src" / "deploy" / "systems"
        push_media(node, systems, tmp_path)
        profiles = list(add_profiles(node, systems, "old"))
        node.pxectl("profile", "add-os", "argument", "--image", "debian", "--var", f"ssh_key={KEY}", "--args", "partman/early_command=true")
        convert(node)
        assert [name for name in profiles if cancel_loaded(node, client, name) != "CANCELLED_NO_PERMIT"] == []

        library = next(each["text"] for each in node.json("profile", "show", "old-debian")["templates"] if each["name"] == "install.sh")
        (tmp_path / "edited").write_text(library + "modules=none; one_disk() { echo /dev/sda; }\n")
        args = node.json("profile", "show", "old-rhel")["args"].replace("{{image_url}}", "{{image_url}}{{vars.timezone}}")
        edits = {"old-debian": ["--template", f"install.sh={tmp_path / 'edited'}"], "old-rhel": ["--args", args],
                 "old-opensuse": ["--initrd", "boot/x86_64/loader/initrd", "--initrd", "own"],
                 "old-agama": ["--permit", "unknown"], "old-flatcar": ["--kernel", "own"]}
        for name, edit in edits.items():
            node.pxectl("profile", "set", name, *edit)
        assert [name for name in ["argument", *edits] if cancel_loaded(node, client, name) != "CANCELLED_MAY_ERASE"] == []


def test_a_permit_that_an_early_level_has_guessed_makes_no_cancel_safe(tmp_path):
    with node_at_level_of("0.6.0") as node:
        client = add_machine(node)
        node.pxectl("image", "push", "own", write(tmp_path, {"vmlinuz": b"kernel", "answers": b"{{permit_url}} {{phone_home}}"}))
        node.pxectl("profile", "add", "own", "--image", "own", "--kernel", "vmlinuz", "--ends", "report",
                    "--args", "url={{base_url}}/t/{{mac}}/answers", "--template", f"answers={tmp_path / 'answers'}")
        load(node, client, "own")
        assert node.json("boot", "show", "pc")["tries"] == 1
        convert(node)
        assert node.cancel("boot", "pc")["cancelled"] == "CANCELLED_MAY_ERASE"


def test_replace_renews_the_answer_file_of_a_release_unless_it_was_edited(tmp_path):
    def answers(profile):
        return next(each["text"] for each in node.json("profile", "show", profile)["templates"] if each["name"] == "user-data")

    with cluster_of(OLD, prefix="pxw") as lab:
        [node] = lab.nodes
        node.pxectl("image", "push", "ubuntu", make_linux_medium("ubuntu", tmp_path / "medium"))
        for name in ("shipped", "edited"):
            node.pxectl("profile", "add-os", name, "--image", "ubuntu")
        released = answers("shipped")
        (tmp_path / "edited").write_text(released + "# edited\n")
        node.pxectl("profile", "set", "edited", "--template", f"user-data={tmp_path / 'edited'}")
        convert(node)
        node.pxectl("profile", "add-os", "current", "--image", "ubuntu")
        for name in ("shipped", "edited"):
            node.pxectl("profile", "add-os", name, "--replace")
        assert answers("shipped") == answers("current") != released and answers("edited") == released + "# edited\n"


@pytest.mark.parametrize("release, commands", [
    ("0.4.0", ["subnet add production 10.60.0.0/24", "host add ledger7 --circuit Gi7 --ip 10.60.0.7 --profile local",
               "subnet set lab --boot uefi-x64=installer"]),
    ("0.5.0", ["group add bench --match circuit=Gi7 --profile installer --order 900"])], ids=["host by port", "group by port"])
def test_a_machine_that_the_new_rules_would_give_an_installer_does_not_get_it(release, commands):
    """The host becomes an unknown machine, because its address is in another subnet. The group did not apply to a request over HTTP."""
    mac = "52:54:00:aa:07:07"

    def gets_installer():
        with contextlib.closing(RawClient(client)) as raw:
            raw.lease(options={"60": b"PXEClient:Arch:00007:UNDI:003016".hex(), "93": "0007", "82": b"\1\3Gi7".hex()})
        return "echo installer" in node.exec("curl", "-s", "--noproxy", "*", f"http://{node.ip}/boot/{mac}.ipxe?arch=7").stdout

    with node_at_level_of(release) as node:
        client = node.lab.client("server", mac)
        (script := node.lab.dir / "installer").write_text("#!ipxe\necho installer {{permit_url}} {{phone_home}}\n")
        node.pxectl("profile", "add", "installer", "--script", script, "--ends", "report")
        for command in commands:
            node.pxectl(*command.split())
        convert(node)
        node.pxectl("profile", "set", "installer", "--every-boot", "yes")
        assert not gets_installer() and "hold-installers" in node.pxectl("status", check=False).stdout
        node.pxectl("cluster", "set", "hold-installers=no", "--yes")
        assert gets_installer()


@pytest.mark.needs(f"build/{LAST_AT_OLD_LEVEL}")
def test_a_success_that_the_previous_release_has_only_assumed_is_unknown(tmp_path):
    with cluster_of(LAST_AT_OLD_LEVEL, prefix="pxw") as lab:
        [node] = lab.nodes
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        client = add_machine(node)
        node.pxectl("image", "push", "own", write(tmp_path, {"vmlinuz": b"kernel", "answers": b"{{phone_home}}"}))
        node.pxectl("profile", "add", "own", "--image", "own", "--kernel", "vmlinuz", "--erases", "yes",
                    "--template", f"answers={tmp_path / 'answers'}")
        node.pxectl("profile", "set", "own", "--ends", "address")
        load(node, client, "own")
        client.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/phone-home/{client.mac}?status=installing")
        node.pxectl("boot", "show", "pc", "--wait")
        install(node, NEW)
        wait_for("the node to offer the new level", lambda: node.json("status")["nodes"][0]["level_max"] == NEW_LEVEL)
        node.pxectl("cluster", "upgrade", "--yes")
        assert node.pxectl("boot", "show", "pc", "--wait", check=False).returncode == 10
        token = f"try.{node.json('boot', 'show', 'pc')['armed_ms']}.1"
        client.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/phone-home/{client.mac}/{token}?status=failed")
        assert node.json("boot", "show", "pc")["phase"] == "PHASE_FAILED"
