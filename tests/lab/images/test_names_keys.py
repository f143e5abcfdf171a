"""The shipped catalogue, and its signing keys against Debian 13's keyring packages and the real signatures of Debian's archive."""

import json
import subprocess

import pytest
from conftest import BUILD, ROOT
from packaged import package
from publishers import DEBIAN, ENTERPRISE, FEDORA, write

from lab import run

pytestmark = pytest.mark.full
KEYS = ROOT / "deploy/systems/common/signing-keys"


def keys_of(path, home):
    """For each primary key, its fingerprint and everything that gpg shows of it."""
    text = run("gpg", "--homedir", home, "--no-autostart", "--with-colons", "--show-keys", path).stdout
    return {key.split("\nfpr")[1].split(":")[9]: key.strip() for key in f"\n{text}".split("\npub:")[1:]}


def test_each_key_is_that_of_debians_packages(tmp_path):
    debian, ubuntu = (package("trixie", name) / "usr/share/keyrings" for name in ("debian-archive-keyring", "ubuntu-keyring"))
    others = package("trixie", "distribution-gpg-keys") / "usr/share/distribution-gpg-keys"
    sources = {**{f"debian-{release}": (debian / f"debian-archive-{codename}-stable.pgp", "") for release, codename in DEBIAN.items()},
               **{f"rocky-{release}": (others / f"rocky/RPM-GPG-KEY-Rocky-{release}", "") for release in ENTERPRISE},
               **{f"almalinux-{release}": (others / f"alma/RPM-GPG-KEY-AlmaLinux-{release}", "") for release in ENTERPRISE},
               **{f"fedora-{release}": (others / f"fedora/RPM-GPG-KEY-fedora-{release}-primary", "") for release in FEDORA},
               "ubuntu-cdimage": (ubuntu / "ubuntu-archive-keyring.gpg", "EFE21092"),
               "ubuntu-cloudimage": (ubuntu / "ubuntu-cloudimage-keyring.gpg", "7DB87C81")}
    assert {path.stem for path in KEYS.glob("*.asc")} == set(sources)
    for name, (source, ending) in sources.items():
        wanted = {fingerprint: key for fingerprint, key in keys_of(source, tmp_path).items() if fingerprint.endswith(ending)}
        assert wanted and keys_of(KEYS / f"{name}.asc", tmp_path) == wanted, name


@pytest.mark.parametrize("release", DEBIAN)
def test_debians_real_index_is_accepted_only_for_its_release(tmp_path, release):
    """apt has fetched the index. The copy has nothing else, so a check that accepts it stops at the missing list."""
    lists = package(DEBIAN[release], "debian-archive-keyring").parent / ".apt/lists"
    index = next(lists.glob("*InRelease")).read_bytes()
    write(tmp_path, {f"dists/{codename}/InRelease": index for codename in DEBIAN.values()})
    done = subprocess.run(["unshare", "--net", f"{BUILD}/ctl/pxectl", "--dir", tmp_path, "-o", "json", "system", "check", "debian",
                           "--only", "installer", "--mirror", tmp_path], capture_output=True, check=False)
    checks = json.loads(done.stdout)["checks"]
    assert len(checks) == 2 * len(DEBIAN)
    for check in checks:
        assert ("SHA256SUMS is missing" if check["name"].split(":")[1] == release else "unknown key") in check["error"], check


@pytest.mark.parametrize("name, kind, need, applies", [
    ("rocky:10", "installer", "x86-64-v3", True), ("almalinux:9", "disk", "x86-64-v2", True), ("rocky:10:arm64", "disk", "x86", False),
    ("debian:12", "disk", "serial port", True), ("debian:13", "disk", "serial port", False), ("debian:12", "installer", "serial port", False)])
def test_the_catalogue_states_what_a_download_needs(tmp_path, name, kind, need, applies):
    listing = ("unshare", "--net", f"{BUILD}/ctl/pxectl", "--dir", tmp_path, "system", "list", name)
    system, = json.loads(run(*listing, "-o", "json").stdout)["systems"]
    assert (need in system[kind]["needs"]) == applies and system[kind]["needs"] in run(*listing).stderr
