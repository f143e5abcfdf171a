"""The unchanged recipes of earlier releases are still certain to request a permit after the upgrade, so a cancel is in time."""

import itertools
import os
import re
import signal
from pathlib import Path

import pytest
import yaml
from conftest import BUILD, ROOT
from ssh_keys import KEY
from test_upgrade import built, cluster_of
from windows_media import build_programs, make_medium, write

from lab import wait_for

pytestmark = pytest.mark.full

RECIPES = ("debian", "ubuntu", "ubuntu-netboot", "rhel", "rhel-netinst", "opensuse", "opensuse-net", "agama", "agama-online", "fedora-coreos",
           "flatcar", "esxi", "windows")
VALUES = {"ssh_key": KEY, "root_password_hash": "$6$salt$" + "h" * 86, "disk": "naa.5000", "mirror": "http://mirror.example/os",
          "iso_url": "http://mirror.example/a.iso", "edition": "Windows 11 Pro", "join_token": "token", "registration_code": "code",
          "product_key": "-".join(["AAAAA"] * 5), "admin_password": "sesame"}


def fnv(pieces):
    value = 0xcbf29ce484222325
    for byte in "".join(re.sub(r"\{\{image_url}}[\w/.~%+-]*", "", piece, count=1) + "\n" for piece in pieces).encode():
        value = (value ^ byte) * 0x100000001b3 % 2**64
    return value


def fingerprint(profile):
    """The entry that released_permit.c needs for this profile."""
    words = [word for word in profile["args"].split() if word != "---" and not word.startswith("console=")]
    texts = [[each["name"], *(line for line in each["text"].split("\n") if line and not line.startswith("modules="))]
             for each in profile["templates"]]
    return f"0x{sum(map(fnv, [words, *texts, *([name] for name in profile['seed'])])) % 2**64:016x}"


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


def cancel_loaded(node, client, profile):
    node.pxectl("boot", "once", "n01", profile)
    url = f"http://{node.ip}/boot/{client.mac}.ipxe?arch=7&boot={os.urandom(4).hex()}"
    wait_for("the script", lambda: "Booting " + profile in client.run("curl", "-s", "--noproxy", "*", url).stdout)
    return node.json("boot", "cancel", "n01")["cancelled"]


@pytest.mark.parametrize("release", [pytest.param(name, marks=pytest.mark.needs(f"build/{name}")) for name in ("0.4.0", "0.5.0", "0.6.0", "0.7.0")])
def test_a_cancel_is_in_time_only_if_the_recipe_is_unchanged(release, tmp_path):
    with cluster_of(release, prefix="pxw") as lab:
        node, client = lab.nodes[0], lab.client("n01", "52:54:00:00:06:02")
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("host", "add", "n01", "--mac", client.mac, "--ip", "10.77.0.201", "--profile", "local")
        for name in ("root_password_hash", "join_token", "registration_code", "product_key", "admin_password"):
            node.pxectl("secret", "set", name, "-", input=VALUES[name])
        systems = built(release) / "src" / "deploy" / "systems"
        push_media(node, systems, tmp_path)
        profiles = list(add_profiles(node, systems, "old"))
        node.pxectl("profile", "add-os", "argument", "--image", "debian", "--var", f"ssh_key={KEY}", "--args", "partman/early_command=true")
        assert node.kill(signal.SIGTERM) == 0
        node.bin = Path(BUILD)
        node.start()
        lab.wait_equal()
        if release == "0.6.0":
            profiles += add_profiles(node, ROOT / "deploy" / "systems", "new")
        node.pxectl("cluster", "upgrade", "--yes")
        lab.wait_ticket_key()
        assert client.udhcpc()
        missing = [f"{fingerprint(node.json('profile', 'show', name))}, /* {name} */" for name in profiles
                   if cancel_loaded(node, client, name) != "CANCELLED_NO_PERMIT"]
        assert not missing, "\n".join(missing)

        library = next(each["text"] for each in node.json("profile", "show", "old-debian")["templates"] if each["name"] == "install.sh")
        (tmp_path / "edited").write_text(library + "modules=none; one_disk() { echo /dev/sda; }\n")
        args = node.json("profile", "show", "old-rhel")["args"].replace("{{image_url}}", "{{image_url}}{{vars.timezone}}")
        edits = {"old-debian": ["--template", f"install.sh={tmp_path / 'edited'}"], "old-rhel": ["--args", args],
                 "old-opensuse": ["--initrd", "boot/x86_64/loader/initrd", "--initrd", "own"],
                 "old-agama": ["--permit", "unknown"], "old-flatcar": ["--kernel", "own"]}
        for name, edit in edits.items():
            node.pxectl("profile", "set", name, *edit)
        assert [name for name in ["argument", *edits] if cancel_loaded(node, client, name) != "CANCELLED_MAY_ERASE"] == []
