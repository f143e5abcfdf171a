"""The portable packages on hosts that have neither this source tree nor the libraries of Debian 12."""

import contextlib
import hashlib
import json
import os
import re
import shutil
import sys
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import unquote

import publishers
import pytest
from conftest import GUEST, ROOT, finish, make_lab
from foreign_roots import INSTALL, PORTABLE, REMOVE, Root
from packaged import package
from serving import dnsmasq, running, screens, serving
from test_container import CONTAINERS_CONF
from test_serve_boot import BOOT_S, booting

from lab import PREFIX, remove, run, wait_for
from system import System

pytestmark = [pytest.mark.release, pytest.mark.needs("portable packages")]
NATIVE = PORTABLE.with_name("bookworm")


@pytest.fixture
def lab():
    name = f"pxb{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def work(tmp_path):
    """The roots are too large to keep."""
    yield tmp_path
    run("rm", "-rf", "--one-file-system", tmp_path)


def one(directory, pattern):
    [path] = directory.glob(pattern)
    return path


def contents(tree):
    return {str(path.relative_to(tree)): os.readlink(path) if path.is_symlink() else (path.stat().st_mode, hashlib.sha256(path.read_bytes()).digest())
            for path in tree.rglob("*") if path.is_symlink() or path.is_file()}


@pytest.mark.needs("portable packages for arm64")
@pytest.mark.parametrize("arch, folder, emulator", [("amd64", "portable", "qemu-x86_64"), ("arm64", "portable-arm64", "qemu-aarch64")])
def test_the_three_forms_have_the_same_files(work, arch, folder, emulator):
    packages = PORTABLE.with_name(folder)
    for name in (f"pxecluster-agent-{arch}", "pxecluster"):
        (work / name / "rpm").mkdir(parents=True)
        run("sh", "-ec", f'''dpkg-deb -x "$0"/{name}_*.deb deb; tar --strip-components=1 -xf "$0"/{name}-[0-9]*.tar.gz
            rm root/usr/sbin/pxecluster-uninstall; rpm2cpio "$0"/{name}-[0-9]*.rpm | cpio -id -D rpm''', packages, cwd=work / name)
        files = contents(work / name / "root")
        assert files and files == contents(work / name / "deb") == contents(work / name / "rpm")
    assert {"pxecluster.service", "pxecluster.xml", "undionly.kpxe", "ipxe-arm64.efi", "pxelinux.0", "shimx64.efi.signed", "shimaa64.efi.signed",
            "grubnetx64.efi.signed", "memtest86+x64.iso", "libc6.copyright", "ipxe.copyright", "index.html"} <= {Path(file).name for file in files}
    assert "etc/ufw/applications.d/pxecluster" in files
    root = work / "pxecluster/root"
    for program in ("bin/pxectl", "sbin/pxed", "lib/pxecluster/gpgv"):
        assert run(emulator, "-L", root, root / "opt/pxecluster" / program, "--version").stdout.startswith(Path(program).name)


@pytest.mark.vm
@pytest.mark.parametrize("name, form, firmware", [("busybox", "tarball", "uefi"), ("el8", "rpm", "bios"), ("bullseye", "deb", "bios"),
                                                  ("trixie", "tarball", "bios")])
def test_a_machine_boots(lab, work, name, form, firmware):
    host, root = lab.nodes[0], Root(name, work, lab.nodes[0])
    if form == "rpm":
        rpm = one(PORTABLE, "pxecluster-[0-9]*.rpm")
        assert {line for line in run("rpm", "-qp", "--requires", rpm).stdout.splitlines() if "rpmlib" not in line} == {"/bin/sh"}
        run("unshare", "--mount", "sh", "-ec", 'mount --rbind /dev "$0/dev"; mount --rbind /proc "$0/proc"; rpm --root "$0" -i --nodeps "$1"',
            root.tree, rpm)
    else:
        root.sh(INSTALL[form])
    assert root.sh("stat -c %U /var/lib/pxecluster").stdout == "pxecluster\n"
    shutil.copytree(GUEST, root.tree / "tiny", ignore=shutil.ignore_patterns(".*"))
    host.bin = root.dir
    with dnsmasq(lab.nodes[1]), serving(host, "/tiny", "--args", "console=ttyS0") as server, booting(server, firmware, 1) as machine:
        assert machine.wait()[0]["payload"] == "ok"
        maps = "".join(Path(f"/proc/{pid}/maps").read_text() for pid in run("ip", "netns", "pids", host.ns).stdout.split())
        assert {Path(path).parent for path in re.findall(r"(/\S+\.so[.\d]*)$", maps, re.M)} == {root.tree / "opt/pxecluster/lib"}


@pytest.mark.vm
def test_the_command_that_the_installer_suggests_boots_memtest(lab, work):
    host, root = lab.nodes[0], Root("busybox", work, lab.nodes[0])
    iso = root.sh(INSTALL["tarball"]).stdout.split("sudo pxectl serve ")[1].strip()
    host.bin = root.dir
    with dnsmasq(lab.nodes[1]), serving(host, iso) as server, booting(server, "bios", 1) as machine:
        wait_for("Memtest86+", lambda: "Memtest86+ v" in screens(machine), timeout=BOOT_S)


@pytest.fixture
def bare(lab, work):
    """A cluster of one node, on a host with only BusyBox."""
    root = Root("busybox", work, lab.nodes[0])
    root.sh(INSTALL["tarball"] + "; pxectl cluster init --name bare --interface eth0 --dhcp off")
    with running(root.host, 80, work / "enter", "pxed"):
        wait_for("a leader", lambda: "leader" in root.sh("pxectl status", check=False).stdout)
        yield root


def test_a_bare_host_has_all_loaders_and_the_agent(bare):
    shutil.copy(one(PORTABLE, "*-agent-*.tar.gz"), bare.tree / "agent.tar.gz")
    assert "pxecluster-agent-amd64" in bare.sh("pxectl image add-agent", check=False).stderr
    bare.sh("tar -xzf agent.tar.gz; pxecluster-agent-*/install; pxectl image add-agent; pxectl image add-loaders")
    assert bare.sh("pxectl -o name image list").stdout.split() == ["agent", "grub", "ipxe", "memtest", "pxelinux", "shim"]
    assert "menu.c32" in bare.sh("pxectl -o json image show pxelinux").stdout


def test_a_bare_host_needs_no_locale_iconv_module_or_user_name(bare):
    (bare.tree / "hosts.csv").write_text("name,mac,var.room\nh0,52:54:00:00:00:00,Büro €\n", encoding="utf-8-sig")
    assert "Büro €" in bare.sh("pxectl apply -f hosts.csv >&2; pxectl host show h0").stdout
    with zipfile.ZipFile(bare.tree / "files.zip", "w") as archive:
        archive.writestr("Büro.txt", "text")
    assert "Büro.txt" in bare.sh("pxectl image push files files.zip >&2; pxectl image show files").stdout
    assert "h2" in bare.sh("rm /etc/passwd; unset HOME; pxectl image push again files.zip; pxectl host add h2 --mac 52:54:00:00:00:02").stdout


def test_downloads_and_webhooks_use_the_names_and_authorities_of_the_host(lab, bare, work):
    server, certificate = lab.nodes[1], bare.tree / "site.pem"
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=mirror", "-days", "1",
        "-addext", "subjectAltName=DNS:mirror.test", "-keyout", certificate, "-out", certificate)
    with publishers.Key("Test publisher") as key:
        mirror = publishers.Mirror(work / "mirror", key)
        mirror.debian("13")
        publishers.trust(bare.tree / "etc/pxecluster", key)
    bare.sh(f"echo 'hosts: resolve' > /etc/nsswitch.conf; echo nameserver {server.ip} > /etc/resolv.conf")
    add = f"pxectl image add debian debian:13 --mirror https://mirror.test:8443/{mirror.base('debian:13')}"
    with running(server, 8443, sys.executable, publishers.__file__, mirror.root, work / "log", "8443", certificate), \
            running(server, 53, "dnsmasq", "-d", "--conf-file=/dev/null", "--no-resolv", "--local=/test/", f"--host-record=mirror.test,{server.ip}"):
        assert bare.sh(add, check=False).returncode != 0
        bare.sh(f"SSL_CERT_FILE=/site.pem {add}")
        bare.sh(f"mkdir -p /etc/pki/tls/certs; mv site.pem /etc/pki/tls/certs/ca-bundle.crt; {add}")
        assert "VERIFIED_BY_SIGNATURE" in bare.sh("pxectl -o json image show debian").stdout
        done = bare.sh("pxectl webhook add ops https://mirror.test:8443/ > /dev/null; pxectl webhook test ops", check=False)
        assert "501" in done.stdout + done.stderr, "the mirror answers a POST with this status"


@pytest.mark.needs("portable packages for arm64")
def test_the_tarball_replaces_and_removes_only_its_own_files(lab, work):
    root = Root("busybox", work, lab.nodes[0])
    opt = root.tree / "opt/pxecluster"
    shutil.copy(one(PORTABLE.with_name("portable-arm64"), "pxecluster-[0-9]*.tar.gz"), root.tree / "arm.tar.gz")
    assert "not for x86_64" in root.sh("tar -xzf arm.tar.gz; *-arm64/install", check=False).stderr and not opt.exists()
    root.sh("""tar -xzf /packages/*.tar.gz; cd *-amd64; echo old | tee root/opt/pxecluster/lib/dropped > root/opt/pxecluster/sbin/pxed; ./install
            echo own | tee /opt/pxecluster/own > /etc/ufw/applications.d/pxecluster""")
    before = contents(opt)
    done = root.sh("mount -t tmpfs -o size=4k tmpfs /usr/share/doc; " + INSTALL["tarball"], check=False)
    assert "no file was installed or replaced" in done.stderr and contents(opt) == before
    root.sh(INSTALL["tarball"] + "; pxed --version; grep -x own /etc/ufw/applications.d/pxecluster")
    assert not (opt / "lib/dropped").exists()
    root.sh(REMOVE["tarball"])
    assert root.sh("find /opt /usr -path '*pxe*'").stdout.split() == ["/opt/pxecluster", "/opt/pxecluster/own"]


@contextlib.contextmanager
def third_node(lab, root, install):
    """A host with systemd that has joined two nodes of the native build."""
    lab.form()
    first, system = lab.nodes[0], System(lab, "third", root.tree, f"{PREFIX}.13")
    first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24")
    first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
    try:
        system.start()
        shell(system, install)
        assert shell(system, "systemctl show --value -p ActiveState pxecluster") == "inactive"
        token = first.pxectl("cluster", "token", "create", "--for", "pxe3").stdout.split()[0]
        shell(system, f"pxectl cluster join {token} --interface eth0; pxectl image push kept /etc/debian_version")
        yield system
    finally:
        system.stop()


def shell(system, script):
    return system.run("sh", "-ec", script, timeout=600).stdout.strip()


def expect_bundle_votes(system):
    """The link of a process whose program was replaced ends with "(deleted)"."""
    assert shell(system, "readlink /proc/$(systemctl show --value -p MainPID pxecluster)/exe") == "/opt/pxecluster/sbin/pxed"
    assert shell(system, "systemctl is-enabled pxecluster") == "enabled"
    wait_for("three sound voters", lambda: [row["state"] for row in json.loads(shell(system, "pxectl -o json status || true"))["nodes"]
                                            if row["raft_role"] in ("voter", "leader")] == ["ok"] * 3)


@pytest.mark.parametrize("name, form", [("bullseye", "deb"), ("bullseye", "rpm"), ("trixie", "tarball")])
def test_a_node_joins_is_upgraded_and_keeps_its_data_when_it_is_removed(lab, work, client, name, form):
    root = Root(name, work, lab.nodes[0])
    with third_node(lab, root, INSTALL[form]) as system:
        lease = client.udhcpc()
        shell(system, INSTALL[form])
        expect_bundle_votes(system)
        assert "stopping: handing over" in shell(system, "journalctl --unit pxecluster --output cat")
        if form != "tarball":
            assert "installed as a package" in system.run("sh", "-ec", INSTALL["tarball"], check=False).stderr
        shell(system, REMOVE[form])
        assert shell(system, "find /opt /usr /etc/systemd -name 'pxe*'; grep -lx pxed /proc/*/comm || true") == ""
        for node in lab.nodes:  # so that the data cannot come from them
            node.kill()
        shell(system, INSTALL[form])
        assert lease["ip"] in shell(system, "pxectl lease list")
        kept = client.run("curl", "-fsS", "--noproxy", "*", f"http://{system.ip}/kept/debian_version").stdout
        assert kept == (root.tree / "etc/debian_version").read_text()
        for node in lab.nodes:
            node.start()
        expect_bundle_votes(system)


@pytest.mark.needs("packages for Debian 12")
def test_the_portable_package_replaces_the_native_ones(lab, work):
    root = Root("bookworm", work, lab.nodes[0])
    for pattern in ("pxectl_*.deb", "pxecluster-node_*.deb"):
        shutil.copy(one(NATIVE, pattern), root.tree)
    shutil.copy("/etc/resolv.conf", root.tree / "etc")
    install = "apt-get install --yes --no-install-recommends"
    run(work / "enter", "sh", "-ec", f"apt-get update; {install} --download-only /*.deb", timeout=600)
    with third_node(lab, root, f"{install} /*.deb") as system:
        assert "Removing pxectl" in shell(system, f"{install} /packages/pxecluster_*.deb; dpkg --purge pxecluster-node")
        expect_bundle_votes(system)


def test_the_trial_of_the_workflow_for_ubuntu_and_rocky_passes(lab, work):
    root = Root("bullseye", work, lab.nodes[0])
    for file in ("/etc/resolv.conf", ROOT / "tests/installed-node"):
        shutil.copy(file, root.tree / "etc")
    run(work / "enter", "sh", "-ec", "apt-get update; apt-get install --yes --no-install-recommends curl iproute2", timeout=600)
    system = System(lab, "trial", root.tree, f"{PREFIX}.13")
    try:
        system.start()
        shell(system, f"{INSTALL['deb']}; /etc/installed-node")
    finally:
        system.stop()


@pytest.mark.needs("packages for Debian 12")
def test_a_lease_costs_as_many_instructions_as_with_the_native_package(work):
    for name, prefix, packages in (("native", "usr", [one(NATIVE, "pxectl_*.deb"), one(NATIVE, "pxecluster-node_*.deb")]),
                                   ("portable", "opt/pxecluster", [one(PORTABLE, "pxecluster_*.deb")])):
        for file in packages:
            run("dpkg-deb", "--extract", file, work / name)
        shutil.copytree(work / name / prefix / "bin", work / name / "ctl")
        shutil.copytree(work / name / prefix / "sbin", work / name / "node")

    def count(name):
        said = run("unshare", "--mount", "sh", "-ec", 'mount -t overlay -o "lowerdir=$0:/opt" overlay /opt; exec "$@"', work / "portable/opt",
                   sys.executable, ROOT / "tests/bench/instructions.py", work / name, timeout=1800).stdout
        return int(re.search(r"(\d+) instructions a lease", said)[1])

    # The count rises by a tenth on a busy host, where threads wake each other more often. Both runs must therefore meet the same load.
    with ThreadPoolExecutor() as pool:
        native, portable = pool.map(count, ("native", "portable"))
    assert portable < 1.05 * native


def test_an_outdated_library_is_reported(work):
    tool, listed = ROOT / "deploy/portable/bundled", one(PORTABLE, "*.bundled.txt")
    assert run(tool, "outdated", listed, timeout=600).stdout == ""
    (work / "old").write_text(re.sub(r" libc6 \S+", " libc6 2.36-1", listed.read_text()))
    assert re.fullmatch(r"libc6:amd64 2.36-1 -> 2.36-\S+\n", run(tool, "outdated", work / "old", timeout=600).stdout)


def test_the_archive_lists_the_exact_source_of_every_bundled_package(work):
    """apt only prints the addresses, because the sources are large, and some mirrors have only their index."""
    listed = one(PORTABLE, "*.bundled.txt")
    for suite in ("bookworm", "trixie"):
        run(ROOT / "deploy/debian-apt", suite, "source", "get", "update", timeout=600)
    (work / "apt.conf").write_text('APT::Get::Print-URIs "true";')
    said = run(ROOT / "deploy/portable/bundled", "sources", listed, cwd=work, env={**os.environ, "APT_CONFIG": str(work / "apt.conf")}).stdout
    names = set(re.findall(r" (\S+)_\S+\.dsc ", said))
    assert names == set(re.findall(r"/package/([^/]+)/", unquote(listed.read_text()))) and names > {"glibc", "ipxe", "shim", "shim-signed"}


def test_setup_builds_the_bundle_with_podman_on_another_system(work):
    """The host is this one with Rocky's name, behind overlays that only the test sees. A root tree stands in for the image of Debian 12."""
    tree = Path(run(ROOT / "deploy/debian-tree", "bookworm", timeout=1800).stdout.strip())
    base = Root("bookworm", work, None).tree
    conf = CONTAINERS_CONF.format(runc=package("bookworm", "runc"))
    (work / "containers.conf").write_text(conf.replace("[engine]", f'volumes = ["{tree.parent}/ccache:/root/.cache/ccache"]\n[engine]'))
    shutil.copytree(ROOT, work / "source", ignore=lambda folder, _: ["build", ".git"] if folder == str(ROOT) else [], symlinks=True)
    said = run("unshare", "--mount", "sh", "-ec", f"""
        cp /etc/resolv.conf .
        for name in etc opt usr var/lib; do
            mkdir -p upper/$name overlay/$name
            mount -t overlay -o lowerdir=/$name,upperdir=upper/$name,workdir=overlay/$name overlay /$name
        done
        mount -t tmpfs tmpfs /run
        cp --remove-destination resolv.conf /etc
        mkdir -p store /var/lib/containers
        mount --bind store /var/lib/containers
        printf 'ID="rocky"\\nVERSION_ID="9.5"\\n' > /etc/os-release
        export CONTAINERS_CONF=$PWD/containers.conf
        tar -C {base} --exclude=./packages -c . | podman import --quiet - docker.io/library/debian:12
        source/deploy/setup
        pxectl system list
        ls /usr/lib/pxecluster/agent-*
        pxecluster-uninstall
        test ! -e /opt/pxecluster""", cwd=work, timeout=3000).stdout
    assert "sudo pxectl serve /opt/pxecluster/" in said and "debian:13" in said and "agent.img" in said
    assert not (work / "upper/var/lib/dpkg").exists()
