"""The differences from a release's recording that are accepted, and those that are known breaks. README.md describes the two files."""

from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from script_chapters import INDENT

LISTS = ("accepted.txt", "open-breaks.txt")
PHASES = ("unfinished", "finished")


@dataclass
class Listed:
    place: str  # FILE:LINE
    phases: tuple[str, ...]
    difference: str


def read_list(path: Path) -> list[Listed]:
    listed, has_reason = [], False
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        if not line.startswith(INDENT):
            has_reason = bool(line) and not line.startswith("#")
        elif not has_reason:
            raise ValueError(f"{path}:{number}: a difference must follow its reason")
        else:
            first, _, rest = line.strip().partition(" ")
            listed.append(Listed(f"{path.name}:{number}", *(((first,), rest) if first in PHASES else (PHASES, line.strip()))))
    return listed


def read_lists(directory: Path) -> list[Listed]:
    return [entry for name in LISTS if (directory / name).exists() for entry in read_list(directory / name)]


def complaints(found: list[str], listed: list[Listed], chapter: str, phase: str) -> list[str]:
    """The differences of a chapter must be exactly the listed ones."""
    left, stale = Counter(found), []
    for entry in listed:
        if phase in entry.phases and entry.difference.startswith(f"{chapter}:"):
            left[entry.difference] -= 1
            if left[entry.difference] < 0:
                stale.append(f"no longer occurs; remove {entry.place}: {entry.difference}")
    return [f"not listed: {difference}" for difference in left.elements()] + stale
