"""deploy/install and deploy/setup do no harm to their host. The real apt and dpkg install small packages into a throw-away copy of this host."""

import os
import select
import shutil
import subprocess
from pathlib import Path

import pytest
from conftest import ROOT

from lab import PATIENCE, run

pytestmark = pytest.mark.full

# What is written goes to the overlay's upper directory. The copy has no network, and its own /run.
ENTER = """
mount -t overlay -o "lowerdir=/,upperdir=$0/upper,workdir=$0/work" overlay "$0/root"
mount --rbind /dev "$0/root/dev"
mount -t proc proc "$0/root/proc"
mount -t tmpfs tmpfs "$0/root/run"
exec chroot "$0/root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin APT_CONFIG=/case/apt.conf sh -ec "$1"
"""
APT_CONF = """Dir::Etc::SourceList "/case/sources.list"; Dir::Etc::SourceParts "/case/none"; Dir::Etc::Parts "/case/none";
Dir::State::Lists "/case/lists"; Dir::Cache "/case/cache"; APT::Sandbox::User "root";
"""
UNIT = "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n"
INIT = """#!/bin/sh
### BEGIN INIT INFO
# Provides: {name}
# Default-Start: 2 3 4 5
# Default-Stop: 0 1 6
### END INIT INFO
touch /case/started-{name}
"""
# As debhelper writes it. With --force, invoke-rc.d starts the service although the copy has no running init system.
POSTINST = """update-rc.d {name} defaults
for unit in {name}.service {name}.timer; do
    if deb-systemd-helper --quiet was-enabled $unit; then deb-systemd-helper enable $unit; else deb-systemd-helper update-state $unit; fi
done
[ -e /case/no-start ] || invoke-rc.d --force {name} start
"""


class Host:
    def __init__(self, directory):
        self.dir, self.case = directory, directory / "upper" / "case"
        for name in ("work", "root", "upper/case/none", "upper/case/lists/partial", "upper/case/cache/archives/partial", "upper/case/archive"):
            (directory / name).mkdir(parents=True)
        shutil.copytree(ROOT / "deploy", self.case / "tree" / "deploy", ignore=shutil.ignore_patterns("docs", "systems"))
        self.write("/case/apt.conf", APT_CONF)
        self.write("/case/sources.list", "deb [trusted=yes] file:/case/archive ./\n")
        self.write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")
        # A small database keeps apt quick, and keeps the triggers of this host's packages out of the test.
        self.sh("rm -rf /var/lib/dpkg; mkdir -p /var/lib/dpkg/updates /var/lib/dpkg/info; touch /var/lib/dpkg/status")

    def write(self, path, text, top=None):
        file = (top or self.dir / "upper") / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o755 if text.startswith("#!") else 0o644)

    def sh(self, script, check=True):
        return run("unshare", "--mount", "--net", "--pid", "--fork", "sh", "-euc", ENTER, self.dir, script, check=check, timeout=300)

    def offer(self, name, files=None, postinst="", version=1, **fields):
        tree, deb = self.dir / f"{name}-{version}", self.case / "archive" / f"{name}_{version}.deb"
        control = f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Test <test@example.org>\nDescription: test\n"
        control += "".join(f"{key}: {value}\n" for key, value in fields.items())
        conffiles = "".join(f"{path}\n" for path in files or {} if path.startswith("/etc/"))
        for path, text in {"DEBIAN/control": control, "DEBIAN/postinst": f"#!/bin/sh -e\n{postinst}\n", "DEBIAN/conffiles": conffiles,
                           **(files or {})}.items():
            self.write(path, text, tree)
        run("dpkg-deb", "--build", "-Znone", tree, deb)
        with open(self.case / "archive" / "Packages", "a") as index:
            index.write(f"{control}Filename: ./{deb.name}\nSize: {deb.stat().st_size}\nSHA256: {run('sha256sum', deb).stdout.split()[0]}\n\n")

    def offer_server(self, name, then="", **fields):
        files = {f"/etc/init.d/{name}": INIT.format(name=name), f"/usr/lib/systemd/system/{name}.service": UNIT,
                 f"/usr/lib/systemd/system/{name}.timer": "[Timer]\nOnCalendar=daily\n[Install]\nWantedBy=timers.target\n"}
        self.offer(name, files, POSTINST.format(name=name) + then, **fields)

    def apt(self, words):
        """What the owner of the host does."""
        self.sh(f"touch /case/no-start; apt-get update; apt-get --yes {words}; rm /case/no-start")

    def install(self, *lines, check=True):
        self.write("/case/tree/deploy/packages", "[case]\n" + "".join(f"{line}\n" for line in lines))
        script = "apt-get update > /dev/null; setsid --wait sh -c 'echo $$ > /case/group; exec /case/tree/deploy/install case'"
        return self.sh(script, check=check)

    def installed(self):
        rows = self.sh("dpkg-query -W -f '${Package}=${Version} ${db:Status-Status}\n'").stdout.splitlines()
        return {row.split()[0] for row in rows if row.endswith(" installed")}

    def enabled(self):
        links = self.sh("find /etc/systemd /etc/rc2.d -type l \\( -name 'case-*' -o -name 'S??case-*' \\)").stdout.split()
        return {Path(link).name for link in links}

    def started(self):
        return sorted(file.name for file in self.case.glob("started-*"))


@pytest.fixture
def host(tmp_path):
    """An overlay's upper directory must not be inside its lower one."""
    run("mount", "-t", "tmpfs", "tmpfs", tmp_path)
    try:
        yield Host(tmp_path)
    finally:
        run("umount", tmp_path)


def links_of(name):
    return {f"{name}.service", f"{name}.timer", f"S01{name}"}


def test_new_servers_neither_start_nor_are_enabled_and_the_hosts_own_stay_enabled(host):
    host.offer_server("case-own")
    host.offer("case-unrelated")
    host.apt("install case-own case-unrelated")
    host.offer_server("case-own", version=2)
    host.offer("case-unrelated", version=2)
    host.offer_server("case-dependency")
    host.offer_server("case-server", Depends="case-dependency, case-own (>= 2)")
    done = host.install("case-server", "case-unrelated")
    assert "require it: case-own\n" in done.stdout
    assert host.installed() == {"case-own=2", "case-unrelated=1", "case-dependency=1", "case-server=1"}
    assert host.enabled() == links_of("case-own") and not host.started()
    assert host.sh("cat /usr/sbin/policy-rc.d").stdout == "#!/bin/sh\nexit 0\n"
    host.offer_server("case-server", version=2)
    host.apt("upgrade")
    assert "case-server=2" in host.installed() and host.enabled() == links_of("case-own")


def test_a_server_that_was_once_removed_is_not_enabled_by_its_old_links(host):
    host.offer_server("case-server")
    host.apt("install case-server")
    host.apt("remove case-server")
    assert host.enabled() == links_of("case-server")
    host.install("case-server")
    assert not host.enabled()


def test_a_unit_of_the_host_with_the_name_of_a_new_one_stays_enabled(host):
    host.write("/etc/systemd/system/case-server.service", UNIT)
    host.sh("systemctl --root=/ enable case-server.service")
    host.offer_server("case-server")
    host.install("case-server")
    assert host.enabled() == {"case-server.service"}


def test_the_next_apt_does_not_enable_what_a_failed_one_left(host):
    host.offer("case-broken", postinst="[ -e /case/repaired ] || ! echo the disk is full")
    host.offer_server("case-server", Depends="case-broken")
    done = host.install("case-server", check=False)
    assert done.returncode == 1 and "the disk is full" in done.stderr, done
    host.sh("touch /case/repaired /case/no-start; dpkg --configure -a")
    assert "case-server=1" in host.installed() and not host.enabled()


@pytest.mark.parametrize("signal", ["TERM", "KILL"])
def test_an_interrupted_installation_leaves_nothing_enabled_and_resumes(host, signal):
    """The signal goes to the process group of deploy/install, as that of a terminal does."""
    host.offer_server("case-first", then=f"[ -e /case/interrupted ] || {{ touch /case/interrupted; kill -{signal} -$(cat /case/group); exit 1; }}")
    host.offer_server("case-second", Depends="case-first")
    assert host.install("case-second", check=False).returncode != 0
    assert "case-second=1" not in host.installed() and not host.enabled()
    host.install("case-second")
    assert host.installed() == {"case-first=1", "case-second=1"} and not host.enabled() and not host.started()


def test_a_conflict_removes_nothing_and_an_alternative_avoids_it(host):
    host.offer("case-openssl")
    host.offer("case-tool", Depends="case-openssl")
    host.offer("case-gnutls", Conflicts="case-openssl")
    host.apt("install case-tool")
    done = host.install("case-gnutls", check=False)
    assert done.returncode == 1 and "case-openssl" in done.stderr and "case-tool" in done.stderr, done
    host.install("case-gnutls | case-openssl")
    assert host.installed() == {"case-openssl=1", "case-tool=1"}


@pytest.mark.parametrize("name", ["ipxe", "memtest86+"])
def test_the_boot_menu_gets_no_entry_now_or_after_an_upgrade(host, name):
    script = f"/etc/grub.d/20_{name}"
    host.sh("rm -rf /etc/grub.d")
    for tool in ("update-grub", "grub-install"):
        host.write(f"/usr/sbin/{tool}", '#!/bin/sh\nfor file in /etc/grub.d/*; do [ ! -x "$file" ] || "$file"; done > /case/menu\n')
    host.offer(name, {script: "#!/bin/sh\necho menuentry\n"}, "update-grub; grub-install")
    host.install(name)
    assert not (host.case / "menu").exists()
    host.offer(name, {script: "#!/bin/sh\necho menuentry of version 2\n"}, "update-grub", version=2)
    host.apt("upgrade")
    assert (host.case / "menu").read_text() == ""
    assert host.sh(f"chmod +x {script}; update-grub; cat /case/menu").stdout == "menuentry of version 2\n"


def test_the_menu_of_systemd_boot_gets_no_entry_and_memtest_is_there(host):
    """The script of the package does what that of Debian 13 does."""
    loader, entry = "/boot/efi/EFI/systemd/systemd-bootx64.efi", "/boot/efi/loader/entries/memtest.conf"
    iso, own, other = "/usr/lib/memtest86+/memtest86+x64.iso", "/boot/memtest86+x64.efi", "/boot/memtest86+x64.bin"
    host.write(loader, "")
    host.write(own, "own\n")
    host.sh(f"rm -f {iso} {other}")
    host.offer("memtest86+", dict.fromkeys((iso, own, other), "Debian\n"), f"[ ! -e {loader} ] || install -D /dev/null {entry}")
    host.offer("case-library")
    host.write("/case/tree/deploy/packages", "[build]\ncase-library\n[loaders]\ncase-library\n[example]\nmemtest86+\n")
    host.write("/case/tree/deploy/build", "#!/bin/sh\nexit 7\n")
    assert host.sh("/case/tree/deploy/setup", check=False).returncode == 7
    assert host.installed() == {"case-library=1"}
    assert host.sh(f"[ ! -e {entry} ]; cat {iso} {own} {other}").stdout.split() == ["Debian", "own", "Debian"]
    assert host.sh(f"pxecluster-uninstall > /dev/null; ls {iso} {own} {other}", check=False).stdout.split() == [own]


@pytest.mark.parametrize("has_grub", [False, True])
def test_the_tests_get_the_signed_loaders_and_the_host_does_not(host, has_grub):
    """Once these files are on a UEFI host, the next grub-install makes it boot through them. The runner is a stand-in that prints them."""
    loaders = {"shim-signed": "/usr/lib/shim/shimx64.efi.signed", "shim-helpers-amd64-signed": "/usr/lib/shim/mmx64.efi.signed",
               "shim-unsigned": "/usr/lib/shim/shimx64.efi", "grub-efi-amd64-signed": "/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed"}
    assert not set(loaders) & set((ROOT / "deploy" / "packages").read_text().split())
    for name, file in loaders.items():
        host.offer(name, {file: f"{name}\n"})
    host.offer("case-library")
    host.write("/case/tree/deploy/packages", "[build]\ncase-library\n[lab]\ncase-library\n[test]\ncase-library\n")
    for name in ("run", "with-signed-loaders"):
        host.write(f"/case/tree/tests/{name}", (ROOT / "tests" / name).read_text())
    host.write("/case/tree/tests/runner/main.py", "import sys\nprint(*(open(file).read().strip() for file in sys.argv[1:]))\nsys.exit(7)\n")
    host.sh("rm -rf /usr/lib/shim /usr/lib/grub; ln -sf true /usr/bin/busybox")
    host.offer("busybox-static", {"/bin/busybox": "#!/bin/sh\n"})
    own = [loaders["grub-efi-amd64-signed"]] if has_grub else []
    for file in own:
        host.sh(f"mkdir -p {Path(file).parent}; echo own > {file}")
    done = host.sh(f"trap 'find /usr/lib/shim /usr/lib/grub ! -type d > /case/left' EXIT; mount --make-shared /; "
                   f"/case/tree/tests/run {' '.join(loaders.values())}", check=False)
    assert done.returncode == 7, done
    assert done.stdout.splitlines()[-1].split() == [*list(loaders)[:3], "own" if has_grub else "grub-efi-amd64-signed"]
    assert host.installed() == {"case-library=1"} and (host.case / "left").read_text().split() == own
    assert host.sh("/case/tree/deploy/lab/static-busybox").stdout == "/case/tree/build/unpacked/busybox/bin/busybox\n"


def test_setup_is_undone_after_the_source_tree_is_gone(host):
    """The build is a stand-in. Its first version installs a file that the second no longer has."""
    host.offer("case-library")
    host.write("/case/tree/deploy/packages", "[build]\ncase-library\n[loaders]\ncase-library\n[example]\ncase-library\n")
    host.write("/case/tree/deploy/build", "#!/bin/sh\nmkdir -p /case/tree/build/setup\n")
    host.write("/usr/bin/cmake", """#!/bin/sh
printf %s "$FILES" | tr ' ' '\\n' > /case/tree/build/setup/install_manifest.txt
for file in $FILES; do install -D -m 644 "/case/tree/deploy/systemd/${file##*/}" "$file" 2> /dev/null || install -D /dev/null "$file"; done
""")
    for tool in ("systemd-sysusers", "systemd-tmpfiles"):
        host.write(f"/usr/bin/{tool}", "#!/bin/sh\n")
    files = "/usr/bin/pxectl /usr/lib/systemd/system/pxecluster.service /usr/share/pxecluster/systems/debian/recipe"
    said = host.sh(f"FILES='/usr/lib/pxecluster/old {files}' /case/tree/deploy/setup; FILES='{files}' /case/tree/deploy/setup").stdout
    assert "sudo pxecluster-uninstall" in said
    host.write("/var/lib/pxecluster/leases", "leases")
    host.write("/usr/share/pxecluster/systems/own/recipe", "own")
    said = host.sh("systemctl --root=/ enable pxecluster; rm -r /case/tree; pxecluster-uninstall").stdout
    assert "Kept /etc/pxecluster and /var/lib/pxecluster" in said and "apt-mark auto case-library " in said
    left = host.sh(f"find {files} /usr/lib/pxecluster/old /usr/sbin/pxecluster-uninstall /usr/share/pxecluster/setup "
                   "/usr/share/pxecluster/systems/own /var/lib/pxecluster/leases /etc/systemd/system/*.wants/pxecluster* ! -type d",
                   check=False).stdout.split()
    assert left == ["/usr/share/pxecluster/systems/own/recipe", "/var/lib/pxecluster/leases"]


def test_undoing_a_failed_setup_leaves_a_service_that_was_there_before(host):
    host.write("/usr/lib/systemd/system/pxecluster.service", UNIT)
    host.sh("systemctl --root=/ enable pxecluster")
    assert host.sh("/case/tree/deploy/setup", check=False).returncode != 0, "this host's apt has none of the packages"
    host.sh("pxecluster-uninstall")
    assert host.sh("systemctl --root=/ is-enabled pxecluster", check=False).stdout == "enabled\n"


def test_the_uninstaller_leaves_what_a_package_has_taken_over(host):
    unit = "/usr/lib/systemd/system/pxecluster.service"
    host.write("/usr/sbin/pxecluster-uninstall", (ROOT / "deploy" / "uninstall").read_text())
    host.write("/usr/share/pxecluster/setup/files", f"/usr/bin/pxectl\n{unit}\n/usr/lib/pxecluster/old\n")
    host.write("/usr/share/pxecluster/setup/packages", "")
    host.write("/usr/lib/pxecluster/old", "")
    host.offer("case-node", {"/usr/bin/pxectl": "", unit.removeprefix("/usr"): UNIT})
    host.apt("install case-node")
    host.sh("systemctl --root=/ enable pxecluster; cp /var/lib/dpkg/status /case; echo damaged > /var/lib/dpkg/status")
    assert "nothing was removed" in host.sh("pxecluster-uninstall", check=False).stderr
    host.sh("cp /case/status /var/lib/dpkg; pxecluster-uninstall")
    assert host.sh(f"ls /usr/bin/pxectl {unit} /usr/lib/pxecluster/old", check=False).stdout.split() == ["/usr/bin/pxectl", unit]
    assert host.sh("systemctl --root=/ is-enabled pxecluster", check=False).stdout == "enabled\n"


@pytest.mark.parametrize("terminal", [False, True])
def test_a_long_step_shows_progress_before_it_ends(tmp_path, terminal):
    os.mkfifo(tmp_path / "go")
    reader, writer = os.openpty() if terminal else os.pipe()
    command = ["sh", "-c", "echo '[3/9] Building'; cat go; exit 7"]
    with subprocess.Popen([ROOT / "deploy" / "progress", "building", "log", *command], cwd=tmp_path, stdout=writer) as process:
        try:
            shown = b""
            while b"[3/9] Building" not in shown:
                assert select.select([reader], [], [], PATIENCE)[0], shown
                shown += os.read(reader, 4096)
        finally:
            (tmp_path / "go").write_text("")
    os.close(reader)
    os.close(writer)
    assert shown.startswith(b"\rbuilding, " if terminal else b"building, ") and process.returncode == 7


@pytest.mark.parametrize("system", ['ID="rocky"\nVERSION_ID="9.5"', 'ID=ubuntu\nID_LIKE=debian\nVERSION_ID="22.04"', 'ID=debian\nVERSION_ID="11"'])
def test_an_unsupported_host_without_a_container_engine_is_not_changed(host, system):
    host.write("/etc/os-release", system + "\n")
    host.sh("rm -f /usr/bin/podman /usr/bin/docker")
    before = set((host.dir / "upper").rglob("*"))
    for script, advice in (("setup", "install podman"), ("demo", "sudo deploy/setup")):
        done = host.sh(f"/case/tree/deploy/{script}", check=False)
        assert done.returncode != 0 and advice in done.stderr and "portable bundle" in done.stderr, done
    assert set((host.dir / "upper").rglob("*")) == before


@pytest.mark.parametrize("system, more", [('ID=ubuntu\nVERSION_ID="24.04"', []), ('ID=debian\nVERSION_ID="13"', ["case-13=1"]),
                                          ('ID=linuxmint\nID_LIKE="ubuntu debian"\nVERSION_ID="22"', [])])
def test_only_debian_is_asked_for_its_own_packages(host, system, more):
    host.write("/etc/os-release", system + "\n")
    host.offer("case-library")
    host.offer("case-13")
    host.install("case-library", "[case debian]", "case-RELEASE")
    assert host.installed() == {"case-library=1", *more}
