"""Root file systems that have nothing of this host or this source tree, and the portable packages in them."""

import os
import shutil
import tempfile
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any

import pytest
from conftest import ROOT

from lab import run

PORTABLE = ROOT / "build" / "packages" / "portable"
CACHE = Path(os.environ.get("PXE_CACHE", "/var/cache/pxecluster")) / "foreign-roots"
# Debian's rpm does not know that the root has /bin/sh.
INSTALL = {"tarball": "cd /tmp; (umask 077; tar --no-same-permissions -xzf /packages/pxecluster-[0-9]*.tar.gz); "
                      "sh pxecluster-*/install; rm -r pxecluster-*",
           "deb": "dpkg --install /packages/pxecluster_*.deb", "rpm": "rpm --reinstall --nodeps /packages/pxecluster-[0-9]*.rpm"}
REMOVE = {"tarball": "pxecluster-uninstall", "deb": "dpkg --purge pxecluster", "rpm": "rpm --erase pxecluster"}
ENTER = """#!/bin/sh
exec unshare --mount sh -ec 'for name in dev proc sys; do mount --rbind /$name "$0/$name"; done
    exec chroot "$0" /usr/bin/env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root "$@"' {tree} {program} "$@"
"""


def make_busybox(tree: Path) -> None:
    for name in ("usr/bin", "dev", "proc", "sys", "etc", "root", "run", "tmp", "var/tmp"):
        (tree / name).mkdir(parents=True, exist_ok=True)
    (tree / "bin").symlink_to("usr/bin")
    shutil.copy(run(ROOT / "deploy/lab/static-busybox").stdout.strip(), tree / "bin")
    run("chroot", tree, "/bin/busybox", "--install", "-s", "/bin")
    (tree / "etc/passwd").write_text("root:x:0:0::/root:/bin/sh\n")
    (tree / "etc/group").write_text("root:x:0:\n")


def make_el8(tree: Path) -> None:
    """BusyBox, with the C library, NSS modules and iconv modules of EL 8."""
    if not shutil.which("micromamba"):
        pytest.skip("needs micromamba, to get the C library of EL 8 from conda-forge")
    run("micromamba", "create", "-qy", "-p", tree.parent / "conda", "-c", "conda-forge", "sysroot_linux-64=2.28", timeout=900)
    make_busybox(tree)
    run("cp", "-a", tree.parent / "conda/x86_64-conda-linux-gnu/sysroot/lib64", tree / "usr/lib64")
    (tree / "lib64").symlink_to("usr/lib64")
    assert "version 2.28" in run("chroot", tree, "/lib64/ld-linux-x86-64.so.2", "/lib64/libc.so.6").stdout


def make_debian(tree: Path, suite: str, packages: str) -> None:
    run("mmdebstrap", "--variant=apt", "--dpkgopt=force-unsafe-io", f"--include=systemd-sysv,{packages}", suite, tree,
        os.environ.get("PXE_MIRROR", "http://deb.debian.org/debian"), timeout=1800)


def make_docker(tree: Path) -> None:
    """Debian 13 with a kernel. The Compose of Debian 12 is version 1, which `docker compose` has replaced."""
    make_debian(tree, "trixie", "linux-image-cloud-amd64,zstd,busybox,iproute2,docker.io,docker-cli,docker-compose")


def cached_root(name: str) -> Path:
    """The name is busybox, el8, docker or a release of Debian."""
    CACHE.mkdir(parents=True, exist_ok=True)
    if not (CACHE / name).exists():
        with tempfile.TemporaryDirectory(dir=CACHE) as work:
            tree = Path(work, "root")
            if make := {"busybox": make_busybox, "el8": make_el8, "docker": make_docker}.get(name):
                make(tree)
            else:
                make_debian(tree, name, "libnss-systemd,rpm")
            tree.rename(CACHE / name)
    return CACHE / name


class Root:
    """A copy of a root, with the packages in /packages. Its directory can stand in for the build of a host of the lab."""

    def __init__(self, name: str, directory: Path, host: Any) -> None:
        self.dir, self.tree, self.host = directory, directory / "root", host
        (directory / "ctl").mkdir()
        run("cp", "-a", cached_root(name), self.tree)
        shutil.copytree(PORTABLE, self.tree / "packages", ignore=shutil.ignore_patterns("*-agent-*"))
        for script, program in (("enter", ""), ("ctl/pxectl", "pxectl")):
            (directory / script).write_text(ENTER.format(tree=self.tree, program=program))
            (directory / script).chmod(0o755)

    def sh(self, script: str, check: bool = True) -> CompletedProcess[str]:
        done: CompletedProcess[str] = self.host.exec(self.dir / "enter", "sh", "-ec", script, check=check, timeout=600)
        return done
