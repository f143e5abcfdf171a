"""Every kind of installation, made by the project's scripts from a finished build. Nothing is compiled or downloaded.

The programs, the bundled libraries, MkDocs and debhelper have stand-ins. test_package.py and test_portable.py use the real ones."""

import os
import re
import shutil
from pathlib import Path

from conftest import BUILD, ROOT

from lab import run

PORTABLE_KINDS = ("deb", "rpm", "tarball")
CONTROL = "Package: {}\nVersion: 1\nArchitecture: all\nMaintainer: none\nDescription: none\n"
STAND_INS = {
    "deploy/install": "",
    "deploy/build": 'mkdir -p "${0%/deploy/build}/build/$1"',
    "deploy/portable/bundle": 'mkdir -p "$1/share/bundled"; touch "$1/share/bundled/packages.txt" "$1/lib/ld-linux-$(uname -m | tr _ -).so.2"',
    "deploy/agent/package": 'echo "${0%/deploy/*}/agent.deb"',
    "bin/cmake": 'cd "${0%/bin/cmake}/staged"; find . ! -type d | cut -c2- > "$2/install_manifest.txt"; mkdir -p "$DESTDIR/"; cp -R . "$DESTDIR/"',
    "bin/mkdocs": 'for last; do :; done; mkdir -p "$last"; touch "$last/index.html"',
    **dict.fromkeys(("staged/usr/bin/pxectl", "staged/usr/sbin/pxed", "staged/usr/lib/pxecluster/pxe-agent"), ""),
}


def named_paths(kind: str) -> list[str]:
    """The installed files that the manual names. It says which kinds have the bundle and the web pages."""
    deploy = ROOT / "deploy"
    texts = [ROOT / "README.md", deploy / "pages/pxed.8", deploy / "pages/pages.c", *deploy.glob("examples/*.service"), *deploy.glob("docs/*.md")]
    paths = {path.rstrip("./") for text in texts if text.name != "changelog.md"
             for path in re.findall(r"/(?:usr|opt)/[\w./+-]*pxe[\w./+-]*", text.read_text())}
    return sorted(path for path in paths if (kind in PORTABLE_KINDS or not path.startswith("/opt/")) and (kind != "setup" or "/html/" not in path))


def make_native(source: Path, name: str) -> None:
    """Does the work of dh_install and dh_installdeb."""
    tree, debian = source / name, source / "deploy/debian"
    (tree / "DEBIAN").mkdir(parents=True)
    (tree / "DEBIAN/control").write_text(CONTROL.format(name))
    for path, *directory in map(str.split, (debian / f"{name}.install").read_text().splitlines()):
        target = tree / (directory[0] if directory else Path(path).parent)
        target.mkdir(parents=True, exist_ok=True)
        run("cp", "-a", source / "debian-tmp" / path, target)
    for script in debian.glob(f"{name}.p*"):
        run("install", script, tree / "DEBIAN" / script.suffix[1:])
    run("dpkg-deb", "-Znone", "--build", tree, source / "native")


def make_all(source: Path) -> None:
    """Makes a source tree whose deploy/setup works with its bin/ in PATH, and which has the packages in native/ and portable/."""
    shutil.copytree(ROOT / "deploy", source / "deploy")
    for name in ("CMakeLists.txt", "LICENSE"):
        shutil.copy(ROOT / name, source)
    run("cmake", "--install", BUILD, "--prefix", "/usr", env={**os.environ, "DESTDIR": str(source / "staged")})
    for name in ("bin", "native", "portable", "agent/DEBIAN"):
        (source / name).mkdir(parents=True)
    for name, text in STAND_INS.items():
        (source / name).write_text(f"#!/bin/sh\n{text}\n")
        (source / name).chmod(0o755)
    (source / "agent/DEBIAN/control").write_text(CONTROL.format("agent"))
    run("dpkg-deb", "--build", source / "agent")
    run(source / "deploy/portable/build", source / "portable", env={**os.environ, "PATH": f"{source}/bin:{os.environ['PATH']}"}, timeout=600)
    shutil.copytree(source / "staged", source / "debian-tmp")
    run(source / "bin/mkdocs", source / "debian-tmp" / re.search(r"mkdocs .*/debian/tmp/(\S+)", (ROOT / "deploy/debian/rules").read_text())[1])
    for name in ("pxectl", "pxecluster-node"):
        make_native(source, name)
