"""Does for a node of the lab what the packages and systemd do for a real one: installs its programs, gives it its directories, and starts
it in the unit's sandbox."""

import functools
import os
import re
import shutil
from collections.abc import Sequence
from pathlib import Path

import sandbox

LEAK_CHECK = "SystemCallFilter=ptrace"  # LeakSanitizer stops the threads with it


def copy_readable(source: str | Path, target: str | Path) -> None:
    Path(target).parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(source, target)
    os.chmod(target, 0o755)


@functools.cache
def is_sanitized(program: Path) -> bool:
    return b"__asan_init" in program.read_bytes()


class Installation:
    """Copies of builds and libraries, because the unit hides /home and /root, and its user may not be allowed to read the originals."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.prefixes: dict[Path, Path] = {}

    def copy(self, top: Path, part: str) -> Path:
        """Copies top/part once, if it exists. Parts of one `top` keep their relative places."""
        prefix = self.prefixes.setdefault(top, self.directory / str(len(self.prefixes)))
        source, target = top / part, prefix / part
        if source.exists() and not target.exists():
            if source.is_dir():
                shutil.copytree(source, target, copy_function=copy_readable)
            else:
                copy_readable(source, target)
            for directory in (self.directory, *prefix.glob("**/")):
                directory.chmod(0o755)
        return target

    def pxed(self, build: Path) -> Path:
        """pxed runs pxectl for the API's tasks, and pxectl reads the recipes."""
        self.copy(build, "ctl/pxectl")
        self.copy(build, "share/pxecluster/systems")
        return self.copy(build, "node/pxed")


def give(top: Path, user: tuple[int, int]) -> None:
    for path in (top, *top.rglob("*")):
        os.chown(path, *user, follow_symlinks=False)


def data_directory(home: Path) -> Path:
    """`cluster init` and `cluster join` let the unit write to the directory that node.yaml names."""
    conf = home / "etc" / "node.yaml"
    found = re.search(r'^data: *"?([^"\n]+)', conf.read_text(), re.M) if conf.exists() else None
    return Path(found[1] if found else home / "data").resolve()


def command(installation: Installation, build: Path, home: Path, drop_in: Sequence[str], preload: Sequence[str]) -> tuple[list[str], int]:
    """The words that start the node whose directories are in `home`, and its nice value."""
    unit = sandbox.unit(*drop_in, *([LEAK_CHECK] if is_sanitized(build / "node" / "pxed") else []))
    writable = [path for path in (home / "etc", home / "run") if path.exists()]
    for path in writable:
        give(path, unit.user)  # pxectl does that only if the user exists
    data = data_directory(home)
    if data.is_dir() and data.is_relative_to(home.parent.resolve()):
        if data.stat().st_uid != unit.user[0]:  # as systemd: a file that root leaves in the node's own directory stays root's
            give(data, unit.user)
        writable.append(data)
    home.chmod(0o755)
    environment = {"LD_PRELOAD": " ".join(str(installation.copy(path.parent, path.name)) for path in map(Path, preload))} if preload else {}
    words = [str(installation.pxed(build)), "--dir", str(home / "etc")]
    return unit.command(words, environment, [installation.directory, home], writable), unit.nice
