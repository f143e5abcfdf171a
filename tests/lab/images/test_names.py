"""Systems by name, as deploy/docs/names.md and offline.md describe them.

pxectl runs in the lab's namespaces, which have no route to a publisher, and every download names the lab's mirror.
"""

import json
import os
import shutil
import sys

import publishers
import pytest
from conftest import BUILD, ROOT
from disk_images import push_placeholder_agent
from publishers import Key, Mirror, digest, gnu_list, netboot, trust, write
from serving import running
from test_api import tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller

from lab import run

PORT = 8000


@pytest.fixture(scope="module")
def key():
    with Key("Test publisher") as made:
        yield made


@pytest.fixture(scope="module")
def original(key, tmp_path_factory):
    return Mirror(tmp_path_factory.mktemp("original"), key).everything()


@pytest.fixture(scope="module")
def server(lab, tmp_path_factory):
    root = tmp_path_factory.mktemp("served")
    with running(lab.nodes[2], PORT, sys.executable, publishers.__file__, root, root / "log", str(PORT)):
        yield root


class Site:
    """A cluster that trusts the test key, and a mirror that the test may change."""

    def __init__(self, lab, mirror, directory):
        self.lab, self.node, self.mirror, self.directory = lab, lab.nodes[0], mirror, directory
        self.environment = {**os.environ, "XDG_CACHE_HOME": str(directory / "cache"), "no_proxy": "*"}

    def url(self, name, kind="installer"):
        return f"http://{self.lab.nodes[2].ip}:{PORT}/mirror/{self.mirror.base(name, kind)}"

    def pxectl(self, *words, code=0):
        done = self.node.pxectl(*words, check=False, env=self.environment, cwd=self.directory, input="")
        assert done.returncode == code, done.stdout + done.stderr
        return done

    def add(self, image, name, *words, kind="installer", code=0):
        return self.pxectl("image", "add", image, name, "--mirror", self.url(name, kind), *["--disk"] * (kind == "disk"), *words, code=code)

    def version(self, image):
        shown = self.node.json("image", "show", image)
        return next(one for one in shown["image_versions"] if one["digest"] == shown["images"][0]["current_digest"])

    def names(self, noun):
        return self.node.pxectl(noun, "list", "-o", "name").stdout.split()

    def requests(self):
        """The file names that were requested since the last call."""
        log = self.mirror.root.parent / "log"
        lines = log.read_text().split()
        log.write_text("")
        return [line.rsplit("/", 1)[1] for line in lines]

    def refusal(self, name, code=9, kind="installer"):
        message = self.add("refused", name, kind=kind, code=code).stderr
        assert "refused" not in self.names("image") and not [path for path in self.directory.glob("cache/**/*") if path.is_file()]
        return message


@pytest.fixture
def site(lab, key, original, server, tmp_path):
    shutil.rmtree(server / "mirror", ignore_errors=True)
    run("cp", "-a", original.root, server / "mirror")
    mirror = Mirror(server / "mirror", key)
    mirror.files = dict(original.files)
    (server / "log").write_text("")
    shutil.rmtree(lab.nodes[0].conf / "systems", ignore_errors=True)
    trust(lab.nodes[0].conf, key)
    made = Site(lab, mirror, tmp_path)
    yield made
    for noun in ("profile", "image"):
        if names := made.names(noun):
            made.pxectl(noun, "remove", *names, "--yes")


def test_one_name_is_verified_without_a_cluster(key, tmp_path):
    mirror = Mirror(tmp_path, key)
    mirror.debian("13")
    words = ("unshare", "--net", f"{BUILD}/ctl/pxectl", "--dir", tmp_path, "system", "check", "debian:13", "--only", "installer",
             "--mirror", tmp_path / mirror.base("debian:13"))
    assert "unknown key" in run(*words, check=False).stdout
    trust(tmp_path, key)
    assert f"verified by the signature of Test publisher <key@example.org> (key {key.fingerprint})" in run(*words).stdout


@pytest.mark.full
def test_every_name_leads_to_its_publishers_file(site):
    systems = json.loads(site.pxectl("-o", "json", "system", "list").stdout)["systems"]
    listed = {(system["name"], kind): system[kind] for system in systems for kind in ("installer", "disk")}
    assert {one: download["base"].split("://")[1] for one, download in listed.items()} == {one: base for one, (base, _) in site.mirror.files.items()}
    assert {one for one, download in listed.items() if not download["signed"]} == {one for one in listed if "debian" in one[0] and one[1] == "disk"}
    for base, kind in {(base, kind) for (_, kind), (base, _) in site.mirror.files.items()}:
        paths = {name: path for (name, of_kind), (of_base, path) in site.mirror.files.items() if (of_base, of_kind) == (base, kind)}
        url = site.url(next(iter(paths)), kind)
        checks = json.loads(site.pxectl("-o", "json", "system", "check", *paths, "--only", kind, "--mirror", url).stdout)["checks"]
        assert {one["name"]: one["origin"]["url"] for one in checks} == {name: f"{url}/{path}" for name, path in paths.items()}


@pytest.mark.full
@pytest.mark.sanitized
@pytest.mark.parametrize("name, recipe", [("debian:13", "debian"), ("debian:12:arm64", "debian"), ("ubuntu:24.04", "ubuntu"), ("rocky:10", "rhel"),
                                          ("almalinux:9:arm64", "rhel"), ("fedora:45", "rhel")])
def test_an_installer_and_a_disk_image_are_verified_and_stored(site, key, name, recipe):
    report = json.loads(site.add("installer", name, "-o", "json").stdout)
    version = site.version("installer")
    assert report["system"]["recipe"] == recipe and report["origin"] == version["origin"]
    assert ("image.iso" in [file["path"] for file in version["files"]]) == (recipe == "ubuntu")
    assert version["origin"]["checksum"] == f"sha256:{digest(site.mirror.path(name).read_bytes())}"
    assert (version["origin"]["verified_by"], version["origin"]["key"]) == ("VERIFIED_BY_SIGNATURE", key.fingerprint)
    assert key.fingerprint in site.pxectl("image", "show", "installer").stdout
    site.pxectl("image", "add", "cloud", name, "--disk", "--mirror", site.mirror.root / site.mirror.base(name, "disk"))
    origin = site.version("cloud")["origin"]
    assert (origin["name"], origin["disk"]) == (name, True)
    assert origin["verified_by"] == ("VERIFIED_BY_CHECKSUM" if recipe == "debian" else "VERIFIED_BY_SIGNATURE")
    assert origin["checksum"].startswith("sha512:" if recipe == "debian" else "sha256:")


@pytest.mark.full
@pytest.mark.sanitized
def test_a_wrong_signature_or_file_stores_nothing(site):
    medium = site.mirror.path("ubuntu:24.04")
    medium.write_bytes(publishers.live_server("forged"))
    assert "checksum mismatch" in site.refusal("ubuntu:24.04")
    assert site.requests().count(medium.name) == 2
    write(medium.parent, {"SHA256SUMS": gnu_list({medium.name: medium.read_bytes()}, " *")})
    assert "the signature is wrong" in site.refusal("ubuntu:24.04")
    medium.with_name("SHA256SUMS.gpg").write_text("<html>Sign in</html>")
    assert "no valid signature" in site.refusal("ubuntu:24.04")
    medium.with_name("SHA256SUMS.gpg").write_bytes(site.mirror.key.inline(b"another text that the publisher has signed\n"))
    assert "no valid signature" in site.refusal("ubuntu:24.04")
    medium.with_name("SHA256SUMS.gpg").unlink()
    assert "the signature SHA256SUMS.gpg is missing" in site.refusal("ubuntu:24.04", 6)
    medium.with_name("SHA256SUMS").unlink()
    assert "24.04/SHA256SUMS is missing" in site.refusal("ubuntu:24.04", 6)
    assert medium.name not in site.requests()

    archive = site.mirror.path("debian:13")
    archive.write_bytes(netboot("13", "amd64", "forged"))
    write(archive.parents[1], {"SHA256SUMS": gnu_list({"./netboot/netboot.tar.gz": archive.read_bytes()})})
    assert "checksum that the signed InRelease states" in site.refusal("debian:13")


@pytest.mark.full
@pytest.mark.sanitized
def test_only_the_signed_part_of_a_list_counts(site, key):
    medium = site.mirror.path("almalinux:10")
    path, forged = medium.with_name("CHECKSUM"), publishers.anaconda("Forged", "10")
    signed, entry = path.read_bytes(), publishers.bsd_list({medium.name: forged})
    genuine = digest(medium.read_bytes())
    medium.write_bytes(forged)
    for text, cause in ((entry + signed + entry, "checksum mismatch"), (entry, "no valid signature"),
                        (signed.replace(genuine.encode(), digest(forged).encode()), "the signature is wrong"),
                        (key.inline(b"no checksums\n") + entry, "has no SHA-256 or SHA-512"),
                        (key.inline(publishers.bsd_list({medium.name: b"other"}) + entry), "different checksums")):
        path.write_bytes(text)
        assert cause in site.refusal("almalinux:10")


@pytest.mark.full
@pytest.mark.sanitized
def test_a_key_must_be_known_and_valid(site, key):
    with Key("Stranger") as stranger, Key("Former", "--faked-system-time", "20200101T000000!", expiry="1y") as former:
        trust(site.node.conf, former, key)
        Mirror(site.mirror.root, stranger).fedora("44")
        assert f"unknown key {stranger.fingerprint[-16:]}" in site.refusal("fedora:44")
        Mirror(site.mirror.root, former).fedora("44")
        assert "(Former <key@example.org>) has expired" in site.refusal("fedora:44")
        sums = site.mirror.path("ubuntu:26.04").with_name("SHA256SUMS")
        sums.with_suffix(".gpg").write_bytes(b"".join(one.gpg("--detach-sign", data=sums.read_bytes()) for one in (stranger, former, key)))
        site.add("several", "ubuntu:26.04")
        assert site.version("several")["origin"]["key"] == key.fingerprint
        Mirror(site.mirror.root, key).fedora("44")
        sums = next(site.mirror.path("fedora:44").parent.glob("*CHECKSUM"))
        sums.write_bytes(stranger.inline(b"a second message\n") + sums.read_bytes())
        assert "signature" in site.refusal("fedora:44")
        Mirror(site.mirror.root, stranger).fedora("44")
        stranger.revoke()
        trust(site.node.conf, stranger)
        assert "(Stranger <key@example.org>) was revoked" in site.refusal("fedora:44")
    write(site.node.conf, {"systems/common/signing-keys/fedora-45.asc": b"<html>Not found</html>"})
    assert "fedora-45.asc is not an OpenPGP public key" in site.refusal("fedora:45")
    shutil.rmtree(site.node.conf / "systems")
    for name, kind in site.mirror.files:
        if "arm64" not in name and (kind == "installer" or name == "ubuntu:24.04"):
            assert "unknown key" in site.add("refused", name, kind=kind, code=9).stderr, name


@pytest.mark.full
def test_an_unsigned_list_needs_https_or_a_confirmation(site, tmp_path):
    assert "does not sign" in site.refusal("debian:13", 2, "disk")
    site.add("plain", "debian:13", "--yes", kind="disk")
    assert site.version("plain")["origin"]["verified_by"] == "VERIFIED_BY_CHECKSUM"

    host, certificate = site.lab.nodes[2], tmp_path / "certificate.pem"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=mirror", "-days", "1",
        "-addext", f"subjectAltName=IP:{host.ip}", "-keyout", certificate, "-out", certificate)
    words = ("image", "add", "secure", "debian:13", "--disk", "--mirror", f"https://{host.ip}:8443/{site.mirror.base('debian:13', 'disk')}")

    def with_certificate():
        """`ip netns exec` gives the command mounts of its own."""
        return site.node.exec("sh", "-c", 'mount --bind "$0" /etc/ssl/certs/ca-certificates.crt && exec "$@"', certificate,
                              site.node.bin / "ctl/pxectl", "--dir", site.node.conf, *words, check=False, env=site.environment)
    with running(host, 8443, sys.executable, publishers.__file__, site.mirror.root, tmp_path / "log", "8443", certificate):
        assert "certificate" in site.pxectl(*words, code=3).stderr
        redirect = site.mirror.path("debian:13", "disk").with_name("SHA512SUMS.redirect")
        redirect.write_text(f"{site.url('debian:13', 'disk')}/trixie/latest/SHA512SUMS")
        site.requests()
        assert "redirects to plain HTTP" in with_certificate().stderr and not site.requests() and "secure" not in site.names("image")
        redirect.unlink()
        assert "verified only by HTTPS" in with_certificate().stderr
    assert site.version("secure")["origin"]["verified_by"] == "VERIFIED_BY_HTTPS"


@pytest.mark.full
def test_a_file_that_is_replaced_during_the_download_is_fetched_again(site):
    index = site.mirror.root / "deb.debian.org/debian/dists/trixie/InRelease"
    for path in (index, site.mirror.path("debian:13").parents[1] / "SHA256SUMS"):
        shutil.copy(path, f"{path}.once")
    newer = netboot("13", "amd64", "2")
    site.mirror.debian("13", {"amd64": newer})
    site.add("debian", "debian:13")
    assert site.version("debian")["origin"]["checksum"] == f"sha256:{digest(newer)}"


@pytest.mark.full
@pytest.mark.sanitized
def test_add_os_downloads_what_is_missing_and_updates_only_on_request(site):
    mirror = ("--mirror", site.url("debian:13").replace("://", "://kim:s3cret@"))
    done = site.pxectl("profile", "add-os", "install", "debian:13", *mirror)
    first = site.version("debian-13")
    assert site.node.json("profile", "show", "install")["image"] == "debian-13"
    assert "verified by the signature of Test publisher" in done.stderr and "s3cret" not in done.stdout + done.stderr + str(first)
    site.requests()
    assert json.loads(site.add("debian-13", "debian:13", "-o", "json").stdout)["unchanged"] and site.requests() == ["InRelease", "SHA256SUMS"]

    site.mirror.debian("13", {"amd64": netboot("13", "amd64", "2")})
    site.pxectl("profile", "add-os", "Debian:trixie:x86_64", "second", *mirror)
    site.pxectl("profile", "add-os", "third", "--image", "debian:13", *mirror)
    site.pxectl("profile", "add-os", "install", "debian:12", *mirror, code=7)
    assert not site.requests() and site.version("debian-13") == first
    site.pxectl("profile", "add-os", "install", "debian:13", "--replace", "--var", f"mirror={site.lab.nodes[2].ip}:{PORT}",
                "--var", f"mirror_directory=/mirror/{site.mirror.base('debian:13')}")
    assert site.version("debian-13")["digest"] != first["digest"]


@pytest.mark.full
def test_an_image_of_the_operator_is_not_replaced_by_a_profile_command(site, tmp_path):
    site.pxectl("image", "push", "debian-12", site.mirror.path("debian:12"))
    refused = site.pxectl("profile", "add-os", "install", "debian:12", "--replace", "--mirror", site.url("debian:12"), code=7)
    assert "--image debian-12" in refused.stderr
    before = site.version("debian-12")
    assert "origin" not in before and not site.requests()
    site.add("debian-12", "debian:12")
    assert site.version("debian-12")["digest"] == before["digest"] and site.version("debian-12")["origin"]["name"] == "debian:12"


@pytest.mark.full
@pytest.mark.sanitized
def test_a_profile_takes_a_disk_image_by_name(site, tmp_path):
    push_placeholder_agent(site.node, tmp_path / "agent")
    site.pxectl("image", "tag", "agent", "agent-arm64")
    mirror = ("--mirror", site.url("rocky:10", "disk"))
    for profile, name, images in (("x", "rocky:9", ("rocky-9-disk", "agent")), ("a", "rocky:10:arm64", ("rocky-10-arm64-disk", "agent-arm64"))):
        site.pxectl("profile", "add", profile, "--disk-image", name, *mirror)
        shown = site.node.json("profile", "show", profile)
        assert (shown["disk_image"], shown["image"]) == images
    site.requests()
    site.pxectl("profile", "add", "x", "--disk-image", "rocky:10", *mirror, code=7)
    site.pxectl("profile", "set", "y", "--disk-image", "rocky:10", *mirror, code=6)
    assert not site.requests()
    site.pxectl("profile", "set", "x", "--disk-image", "rocky:10", *mirror)
    assert site.node.json("profile", "show", "x")["disk_image"] == "rocky-10-disk"


@pytest.mark.full
def test_a_qcow2_image_is_converted_or_names_the_missing_program(site, tmp_path):
    medium = site.mirror.path("debian:12", "disk")
    raw = medium.rename(tmp_path / "raw")
    run("qemu-img", "convert", "-O", "qcow2", raw, tmp_path / "qcow2")
    medium.symlink_to(tmp_path / "qcow2")
    write(medium.parent, {"SHA512SUMS": gnu_list({medium.name: medium.read_bytes()}, algorithm="sha512")})
    words = ("image", "add", "cloud", "debian:12", "--disk", "--mirror", medium.parents[2])
    refused = site.node.exec("env", "PATH=/nonexistent", site.node.bin / "ctl/pxectl", "--dir", site.node.conf, *words, check=False)
    assert refused.returncode == 9 and "qemu-utils" in refused.stderr
    site.pxectl(*words)
    site.pxectl("image", "push", "raw", raw, "--disk")
    assert site.version("cloud")["digest"] == site.version("raw")["digest"]


@pytest.mark.full
def test_a_file_is_never_taken_for_a_name(site, tmp_path):
    push_placeholder_agent(site.node, tmp_path / "agent")
    write(tmp_path, {"debian:13": publishers.disk("own"), "site.yaml": b"version: 1\nimages: [{name: own, from: 'debian:13'}]\n"})
    site.pxectl("profile", "add", "cloud", "--disk-image", "debian:13")
    site.pxectl("apply", "-f", "site.yaml")
    assert "origin" not in site.version("cloud-disk") and [file["path"] for file in site.version("own")["files"]] == ["debian:13"]
    assert "image push" in site.pxectl("image", "add", "other", "debian:13", code=2).stderr
    assert "is a file" in site.pxectl("profile", "add-os", "other", "debian:13", code=2).stderr


@pytest.mark.full
@pytest.mark.sanitized
def test_a_site_file_downloads_once(site, tmp_path):
    def apply(release, command="apply", code=0):
        (tmp_path / "site.yaml").write_text(f"""version: 1
images:
  - {{name: os, from: "debian:{release}", mirror: "{site.url('debian:13')}"}}
  - {{name: cloud, from: "fedora:45", disk: true, mirror: "{site.mirror.root / site.mirror.base('fedora:45', 'disk')}"}}
profiles:
  - {{name: os, image: os, kernel: debian-installer/amd64/linux}}
""")
        return site.pxectl(command, "-f", "site.yaml", code=code)
    assert "site.yaml:3:" in apply("7", "validate", 2).stderr
    assert "+ image os" in apply("12", "diff", 1).stdout and not site.requests()
    apply("12")
    first = site.version("os")
    assert first["origin"]["name"] == "debian:12" and site.version("cloud")["origin"]["disk"] and site.names("profile") == ["os"]
    site.mirror.debian("12", {"amd64": netboot("12", "amd64", "2")})
    site.requests()
    assert "0 changes" in apply("12").stdout and not site.requests() and site.version("os") == first
    apply("13")
    assert site.version("os")["origin"]["name"] == "debian:13"
    site.pxectl("image", "push", "os", site.mirror.path("debian:12"))
    assert "image os is kept" in apply("13").stderr and "origin" not in site.version("os")


@pytest.mark.full
@pytest.mark.sanitized
def test_a_site_adds_names(site, key):
    archive = netboot("14", "amd64")
    sums = gnu_list({"acme-1.2.tar.gz": archive})
    write(site.mirror.root / "acme", {"acme-1.2.tar.gz": archive, "SUMS": sums, "SUMS.sig": key.gpg("--detach-sign", data=sums)})
    text = f"""acme:
  releases: {{"1": {{}}}}
  architectures: {{amd64: {{}}}}
  installer:
    base: http://{site.lab.nodes[2].ip}:{PORT}/mirror/acme
    directory: .
    file: "acme-@{{release}}.*.tar.gz"
    list: SUMS
    signature: SUMS.sig
    key: acme.gpg
"""
    folder = site.node.conf / "systems/acme"
    shutil.copytree(ROOT / "deploy/systems/memtest", folder)
    write(folder, {"acme.gpg": key.gpg("--export"), "downloads.yaml": b"\xef\xbb\xbf" + text.replace("\n", "\r\n").encode()})
    assert site.pxectl("system", "list", "-o", "name").stdout.split()[:2] == ["acme:1", "almalinux:8"]
    site.pxectl("image", "add", "acme", "acme:1")
    assert site.version("acme")["origin"]["key"] == key.fingerprint
    assert "has no disk image" in site.pxectl("image", "add", "acme", "acme:1", "--disk", code=6).stderr
    for old, new, error in (("    key: acme.gpg\n", "", "needs the key 'key'"), ("SUMS.sig\n    key: acme.gpg", "none", "base must be an https"),
                            ("@{release}", "@{version}", "downloads.yaml:7: @{version} is not defined"), ("list:", "lists:", "downloads.yaml:8:")):
        (folder / "downloads.yaml").write_text(text.replace(old, new))
        assert error in site.pxectl("system", "list", code=2).stderr


@pytest.mark.full
def test_a_copy_of_the_printed_urls_serves_a_site_without_internet_access(site, tmp_path):
    urls = site.pxectl("system", "check", "debian:13", "--only", "installer", "-o", "name", "--mirror", site.url("debian:13")).stdout.split()
    for url in urls:
        site.node.exec("curl", "-sf", "--noproxy", "*", "--create-dirs", "-o", tmp_path / "a copy" / url.split("/debian/")[1], url)
    site.pxectl("image", "add", "debian-13", "debian:13", "--mirror", "a copy/")
    assert site.version("debian-13")["origin"]["verified_by"] == "VERIFIED_BY_SIGNATURE" and list(tmp_path.glob("a copy/**/netboot.tar.gz"))


@pytest.mark.full
def test_check_reports_each_failure_and_reads_no_medium(site):
    site.mirror.path("rocky:9").unlink()
    os.truncate(site.mirror.path("rocky:10"), 1 << 40)
    done = site.pxectl("-o", "json", "system", "check", "rocky", "--mirror", site.url("rocky:9").replace("://", "://kim:s3cret@"), code=1)
    checks = json.loads(done.stdout)["checks"]
    assert len(checks) == 12 and [(one["name"], one["kind"]) for one in checks if not one["ok"]] == [("rocky:9", "installer")]
    assert max(one.get("bytes", 0) for one in checks) == 1 << 40 and "s3cret" not in done.stdout + done.stderr


@pytest.mark.full
def test_mistakes_are_explained(site):
    mirror = ("--mirror", site.url("debian:13"))
    for words, code, text in ((("debian:7", *mirror), 6, "debian:12, debian:12:arm64, debian:13"), (("debain:13", *mirror), 6, "almalinux, debian"),
                              (("debian:13:riscv64", *mirror), 6, "debian:13:arm64"), (("debian:13", "--as-file", *mirror), 2, "only to URLs"),
                              (("debian:13", "debian:12", *mirror), 2, "by itself"), (("debian:13", "--mirror", "absent"), 6, "as a directory"),
                              ((f"{mirror[1]}/x.iso", *mirror), 2, "only to the name"), (("ubuntu:24.04", *mirror), 6, "must correspond to")):
        assert text in site.pxectl("image", "add", "wrong", *words, code=code).stderr
    for mirror, code in (("http://kim:a/s3cret@127.0.0.1/debian", 2), ("kim:s3cret@127.0.0.1/debian", 6)):
        message = site.pxectl("image", "add", "wrong", "debian:13", "--mirror", mirror, code=code).stderr
        assert ("percent-encode" if code == 2 else "does not begin with http://") in message and "s3cret" not in message
    for words, code in ((("image", "add", "wrong", "Debian"), 2), (("serve", "debian"), 6), (("serve", "debian:7"), 6)):
        assert "releases are: debian:12, " in site.pxectl(*words, code=code).stderr
    assert not site.names("image")


@pytest.mark.full
def test_completion_offers_the_names(site, tmp_path):
    table = "|||--dir=DIR\nserve|[SYSTEM,ISO,DIR ...]|--data=DIR\nimage add|NAME SYSTEM,URL ...|\nprofile add|NAME|--disk-image=IMAGE,SYSTEM"
    (tmp_path / "completion").write_text((ROOT / "deploy/completion/pxectl.bash").read_text().replace("@COMMANDS@", table))

    def complete(*words):
        """Bash splits a word at its colons; zsh and fish do not."""
        return site.node.exec("bash", tmp_path / "completion", "pxectl", *words, cwd=tmp_path,
                              env={**os.environ, "PATH": f"{site.node.bin}/ctl:{os.environ['PATH']}"}).stdout.split()
    assert complete("serve", "debian:13") == ["debian:13", "debian:13:arm64"]
    assert complete("image", "add", "x", "fedora", ":") == ["44", "44:arm64", "45", "45:arm64"]
    assert complete("profile", "add", "x", "--disk-image", "rocky", ":", "9", ":", "a") == ["arm64"]


@pytest.mark.full
@pytest.mark.sanitized
def test_the_api_takes_names(site, tools):  # noqa: F811
    operator = Caller(tools["operator"], site.node)
    assert "rocky:10:arm64" in [system["name"] for system in operator.run("systems")["result"]["systems"]]
    task = operator.run("image-add", name="cloud", url="ubuntu:26.04", disk=True, mirror=site.url("ubuntu:26.04", "disk"))
    assert task["result"]["origin"] == site.version("cloud")["origin"] and task["result"]["origin"]["verified_by"] == "VERIFIED_BY_SIGNATURE"
    operator.run("profile-add-os", name="install", image="rocky:10", mirror=site.url("rocky:10"))
    assert site.node.json("profile", "show", "install")["image"] == "rocky-10"
    site.mirror.path("fedora:45").write_text("changed")
    operator.run("image-add", 9, name="changed", url="fedora:45", mirror=site.url("fedora:45"))
    for body in ({"url": "file:hostname"}, {"url": "debian:13", "mirror": str(site.mirror.root)}):
        assert "http" in operator.send("POST", "/run/image-add", {"name": "local", **body}, expect=400)["error"]
