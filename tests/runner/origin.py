"""Describes what results came from: the source, the host's tools and the built programs. Results of different origins are never added up."""

import hashlib
import os
import re
import subprocess
from pathlib import Path

from source_tree import git

Origin = dict[str, str]  # each key is the subject of a sentence, such as "the commit"
VARIABLES = re.compile(r"PXE_.*|CMAKE_.*|.*SAN_OPTIONS|PYTEST_ADDOPTS|CC|CFLAGS|LDFLAGS")
SETTINGS = re.compile(r"^((?:PXE_|CMAKE_(?:BUILD_TYPE|UNITY_BUILD|C_COMPILER\b|C_FLAGS|EXE_LINKER_FLAGS))\w*):\w+=(.*)$", re.M)
PROGRAMS = ["node/pxed", "ctl/pxectl"]


def digest(path: Path) -> str:
    if not path.is_file():
        return "no file"
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest() + (" executable" if os.access(path, os.X_OK) else "")


def of_source() -> Origin:
    """A source archive has no commit, and all of its files are untracked."""
    commit = git("rev-parse", "--verify", "--quiet", "HEAD", codes=(0, 1))
    paths = [line[3:] for line in "".join(git("status", "--porcelain", "-z", "--no-renames", "--untracked-files=all")).split("\0") if line]
    return {"the commit": "".join(commit), **{f"the file {path}": digest(Path(path)) for path in paths}}


def of_settings() -> Origin:
    compiler = subprocess.run(["sh", "-c", "${CC:-cc} --version"], text=True, capture_output=True, check=False).stdout
    return {"the compiler": compiler, **{f"the variable {name}": value for name, value in os.environ.items() if VARIABLES.fullmatch(name)}}


def of_packages() -> Origin:
    listing = subprocess.run(["dpkg-query", "--show"], text=True, capture_output=True, check=True).stdout
    return {f"the package {name}": version for name, _, version in (line.partition("\t") for line in listing.splitlines())}


def of_build(folder: Path) -> Origin:
    """Empty unless CMake made the folder. The other programs follow from the same source, settings and packages as these."""
    cache = folder / "CMakeCache.txt"
    if not cache.is_file():
        return {}
    return {**{f"{name} in {cache}": value for name, value in SETTINGS.findall(cache.read_text(encoding="utf-8"))},
            **{f"the program {folder / name}": digest(folder / name) for name in PROGRAMS if (folder / name).is_file()}}


def differences(before: Origin, now: Origin) -> list[str]:
    return [subject for subject in {**before, **now} if before.get(subject) != now.get(subject)]


def losses(before: Origin, now: Origin) -> list[str]:
    """The differences without additions: a package or program that was not there cannot have affected a result."""
    return [subject for subject in before if before[subject] != now.get(subject)]
