"""Builds the small mirror from which Debian's installer installs an emulated machine. It is cached in /var/cache/pxecluster (PXE_CACHE).

Everything comes from the archive of this host's apt. If that serves all of the installer's components, they are used unchanged. A package
cache may lack some. The three packages in stand_ins/ then replace the partitioner, the boot loader's installer and the last step, and
three others are put together from their ordinary packages or sources. With PXE_NO_STAND_INS, such an archive is an error.
"""

import fcntl
import hashlib
import os
import re
import shutil
from pathlib import Path

from debian_mirror import SigningKey, publish, stanza
from installer_root import NETBOOT

from lab import LabError, run

HERE = Path(__file__).resolve().parent
STAND_INS = HERE / "stand_ins"
SUITE = re.search(r"\((\w+)\)", (NETBOOT / "version.info").read_text())[1]
PATIENCE = 1800  # for downloads
# The components that a package cache was seen to lack.
SCARCE = ("apt-mirror-setup apt-setup-udeb clock-setup debootstrap-udeb di-utils-mapdevfs disk-detect finish-install grub-installer "
          "partman-basicfilesystems partman-basicmethods partman-efi partman-ext3 partman-partitioning partman-target partman-utils "
          "tzsetup-udeb user-setup-udeb").split()
# The installed system, without dependencies. The installer tolerates the absence of the rest, such as console-setup.
SYSTEM = ["?priority(required) !?section(debian-installer)", "?essential",
          *("adduser apt-utils busybox cpio debconf-i18n debian-archive-keyring efibootmgr gpgv ifupdown init initramfs-tools iproute2 "
            "isc-dhcp-client kmod linux-image-cloud-amd64 locales mokutil netbase openssh-server os-prober procps systemd systemd-sysv "
            "tasksel tasksel-data udev usr-is-merged usrmerge zstd").split()]
LOADERS = [["grub-pc"], ["grub-efi-amd64", "grub-efi-amd64-signed", "shim-signed"]]  # They conflict with each other.
# The suite of security updates has this package of the base system, with this suffix after its version.
UPDATED, UPDATE_SUFFIX = "netbase", "+security1"


def parse(text):
    """The stanzas of an index, by package."""
    stanzas = [dict(re.findall(r"^(\S+): ?(.*(?:\n .*)*)", part, re.M)) for part in text.strip().split("\n\n")]
    return {fields["Package"]: fields for fields in stanzas}


def installer_kernel():
    image = (NETBOOT / "debian-installer/amd64/linux").read_bytes()
    return image[0x200 + int.from_bytes(image[0x20e:0x210], "little"):][:64].split()[0].decode()


class Apt:
    """apt with lists of its own, and with no package installed."""

    def __init__(self, work):
        self.work, self.downloads = work, work / "downloads"
        for directory in (work / "lists/partial", self.downloads):
            directory.mkdir(parents=True)
        main, security = (run("apt-get", "indextargets", "--format", "$(REPO_URI)", f"Label: {label}", "Component: main").stdout.split()[0]
                          for label in ("Debian", "Debian-Security"))
        key = "[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
        (work / "sources.list").write_text(f"deb {key} {main} {SUITE} main main/debian-installer\ndeb-src {key} {main} {SUITE} main\n"
                                           f"deb {key} {security} {SUITE}-security main\n")
        self.run("apt-get", "update", "--error-on=any")

    def run(self, program, *words, check=True):
        options = {"Dir::Etc::SourceList": self.work / "sources.list", "Dir::Etc::SourceParts": "/dev/null", "Dir::State": self.work,
                   "Dir::State::Lists": self.work / "lists", "Dir::State::Status": "/dev/null", "Dir::Cache": self.work,
                   "Dir::Cache::pkgcache": "pkgcache.bin", "Acquire::Languages": "none", "APT::Sandbox::User": "root"}
        return run(program, *(f"-o{name}={value}" for name, value in options.items()), *words, check=check, cwd=self.downloads, timeout=PATIENCE)

    def download(self, names):
        """The files of these packages, by name."""
        self.run("apt-get", "download", *names)
        return {name: next(self.downloads.glob(f"{name}_*deb")) for name in names}

    def serves(self, names):
        done = self.run("apt-get", "download", *names, check=False)
        if done.returncode != 0 and (" 404 " not in done.stderr or "PXE_NO_STAND_INS" in os.environ):
            raise LabError(f"cannot download the installer's components:\n{done.stderr}")
        return done.returncode == 0

    def with_dependencies(self, names):
        return re.findall(r"^Inst (\S+)", self.run("apt-get", "install", "--simulate", "--no-install-recommends", *names).stdout, re.M)

    def udebs(self):
        return parse(run("/usr/lib/apt/apt-helper", "cat-file", *self.work.glob("lists/*debian-installer*Packages*")).stdout)


def add_to_pool(archive, fields, file):
    """Move the file into the pool, and return its entry for the index. anna crashes unless `Package` is the first field."""
    target = archive / "pool" / (fields["Package"] + file.suffix)
    target.parent.mkdir(parents=True, exist_ok=True)
    data = Path(shutil.move(file, target)).read_bytes()
    return stanza({"Package": fields["Package"]} | fields | {"Filename": target.relative_to(archive), "Size": len(data),
                  "MD5sum": hashlib.md5(data).hexdigest(), "SHA256": hashlib.sha256(data).hexdigest()})


def pack(archive, root, suffix):
    file = root.with_name(root.name + suffix)
    run("dpkg-deb", "-Zgzip", "-z1", "--root-owner-group", "--build", root, file)
    return add_to_pool(archive, *parse((root / "DEBIAN/control").read_text()).values(), file)


def put(root, path, text):
    (root / path).parent.mkdir(parents=True, exist_ok=True)
    (root / path).write_text(text)
    (root / path).chmod(0o755 if text.startswith("#!") else 0o644)


# ---- The installed system

def system_index(apt, archive):
    """The packages are stored without compression, because xz is slow in an emulated machine."""
    names = sorted({name for loader in LOADERS for name in apt.with_dependencies(SYSTEM + loader)})
    described, entries = parse(apt.run("apt-cache", "show", "--no-all-versions", *names).stdout), []
    for name, file in apt.download(names).items():
        parts = apt.work / "parts" / name
        parts.mkdir(parents=True)
        run("sh", "-ec", 'ar x "$0"; xz -d *.xz; ar rc plain.deb debian-binary control.tar* data.tar*', file, cwd=parts, timeout=PATIENCE)
        entries.append(add_to_pool(archive, described[name], parts / "plain.deb"))
    return "\n".join(entries)


def security_index(work, archive, security):
    root = work / UPDATED
    run("dpkg-deb", "--raw-extract", archive / "pool" / f"{UPDATED}.deb", root)
    put(root, "DEBIAN/control", re.sub(r"^Version: .*", rf"\g<0>{UPDATE_SUFFIX}", (root / "DEBIAN/control").read_text(), flags=re.M))
    return pack(security, root, ".deb")


# ---- The installer's components

def add_programs(root, *names):
    """Put programs of this host, and their libraries except the C library, into /opt/tools."""
    (root / "opt/tools").mkdir(parents=True)
    for program in map(shutil.which, names):
        for file in [program, *re.findall(r"=> (/\S+)", run("ldd", program).stdout)]:
            if not file.endswith("/libc.so.6"):
                shutil.copy(file, root / "opt/tools")


def repack_debootstrap(apt, root):
    run("dpkg-deb", "--extract", apt.download(["debootstrap"])["debootstrap"], root)
    put(root, "usr/share/debootstrap/arch", "amd64\n")


def repack_user_setup(apt, root):
    run("dpkg-deb", "--raw-extract", apt.download(["user-setup"])["user-setup"], root)
    (root / "DEBIAN/md5sums").unlink()
    put(root, "DEBIAN/postinst", "#!/bin/sh\nexec /usr/lib/user-setup/user-setup-ask /target\n")
    put(root, "usr/lib/finish-install.d/06user-setup", "#!/bin/sh\nexec /usr/lib/user-setup/user-setup-apply /target\n")


def repack_apt_setup(apt, root):
    """With the files of apt-mirror-setup, and without translations."""
    apt.run("apt-get", "source", "--only-source", "apt-setup")
    source = next(apt.downloads.glob("apt-setup-*/debian")).parent
    templates = ""
    for package in ("apt-setup-udeb", "apt-mirror-setup"):
        for file, directory in map(str.split, (source / f"debian/{package}.install").read_text().splitlines()):
            put(root, f"{directory}/{Path(file).name}", (source / file).read_text())
        templates += (source / f"debian/{package}.templates").read_text().strip() + "\n\n"
    put(root, "DEBIAN/templates", re.sub(r"^#.*\n|^_+|@MULTIARCH@", "", templates, flags=re.M))
    put(root, "DEBIAN/postinst", (source / "debian/apt-setup-udeb.postinst").read_text())


def index_with_stand_ins(apt, archive):
    """The installer loads the components whose priority is `standard`."""
    described, entries = apt.udebs(), []
    modules = [f"{name}-modules-{installer_kernel()}-di" for name in ("efi", "ext4", "scsi")]
    for name, file in apt.download(["base-installer", "bootstrap-base", "pkgsel", *modules]).items():
        entries.append(add_to_pool(archive, described[name] | {"Priority": "standard"}, file))
    for name, repack in {"debootstrap-udeb": repack_debootstrap, "user-setup-udeb": repack_user_setup, "apt-setup-udeb": repack_apt_setup}.items():
        repack(apt, apt.work / name)
        kept = ("Package", "Version", "Architecture", "Maintainer", "Installer-Menu-Item", "Depends", "Section", "Description")
        fields = {field: described[name][field] for field in kept if field in described[name]} | {"Priority": "standard"}
        put(apt.work / name, "DEBIAN/control", stanza(fields).replace("apt-mirror-setup, ", ""))
        entries.append(pack(archive, apt.work / name, ".udeb"))
    roots = shutil.copytree(STAND_INS, apt.work / "stand_ins")
    add_programs(roots / "partitioner", "sfdisk", "mke2fs", "mkfs.fat")
    return "\n".join(entries + [pack(archive, root, ".udeb") for root in sorted(roots.iterdir())])


def complete_index(apt, archive):
    kernel = installer_kernel()
    described = {name: fields for name, fields in apt.udebs().items() if fields.get("Kernel-Version", kernel) == kernel}
    return "\n".join(add_to_pool(archive, described[name], file) for name, file in apt.download(list(described)).items())


# ---- The mirror

def build(work, top):
    apt, archive, security = Apt(work), top / "debian", top / "debian-security"
    udebs = complete_index(apt, archive) if apt.serves(SCARCE) else index_with_stand_ins(apt, archive)
    with SigningKey() as key:
        publish(archive, SUITE, key, system_index(apt, archive), udebs)
        publish(archive, f"{SUITE}-updates", key)
        publish(security, f"{SUITE}-security", key, security_index(work, archive, security))
        (top / "key.asc").write_text(key.public)
    (archive / "dists/stable").symlink_to(SUITE)


def installation_mirror():
    """The directory with debian/, debian-security/ and the public key, key.asc."""
    sources = [Path(__file__), HERE.parents[1] / "debian_mirror.py", NETBOOT / "version.info", *sorted(STAND_INS.rglob("*"))]
    digest = hashlib.sha256(b"".join(file.read_bytes() for file in sources if file.is_file())).hexdigest()[:16]
    cache = Path(os.environ.get("PXE_CACHE", "/var/cache/pxecluster")) / "mirrors"
    top = cache / f"{SUITE}-{digest}{'-complete' if 'PXE_NO_STAND_INS' in os.environ else ''}"
    cache.mkdir(parents=True, exist_ok=True)
    with open(cache / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not top.exists():
            shutil.rmtree(cache / "work", ignore_errors=True)
            build(cache / "work", cache / "work/mirror")
            (cache / "work/mirror").rename(top)
            shutil.rmtree(cache / "work")
    return top
