"""Lists the tests that pytest finds, with their marks. The runner plans by this list, and expects a result for each entry."""

import contextlib
import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

import pytest

# Python's bytecode is cached, because a hundred jobs import the same modules, but not in the source tree.
BYTECODE = {"PYTHONPYCACHEPREFIX": str(Path(__file__).resolve().parents[2] / "build" / "pycache"), "PYTHONDONTWRITEBYTECODE": ""}


@dataclass
class Collected:
    file: Path
    name: str
    marks: dict[str, list[str]]  # name -> arguments


class CollectionError(Exception):
    """A test file cannot be imported; the text is pytest's output."""


def collect(folder: Path) -> list[Collected]:
    """In a process of its own: importing the lab's files changes signal handlers and sys.path."""
    done = subprocess.run([sys.executable, __file__, folder], text=True, capture_output=True, check=False,
                          env={**os.environ, **BYTECODE})
    if done.returncode != 0:
        raise CollectionError(done.stderr)
    return [Collected(Path(file), name, marks) for file, name, marks in json.loads(done.stdout)]


class Plugin:
    def __init__(self) -> None:
        self.found: list[tuple[str, str, dict[str, list[str]]]] = []

    def pytest_itemcollected(self, item: pytest.Item) -> None:
        marks: dict[str, list[str]] = {}
        for mark in item.iter_markers():
            marks.setdefault(mark.name, []).extend(word for word in mark.args if isinstance(word, str))
        self.found.append((str(item.path), item.name, marks))


def main(folder: str) -> int:
    plugin = Plugin()
    with contextlib.redirect_stdout(sys.stderr):
        code = pytest.main(["--collect-only", "-qq", "--strict-markers", "-p", "no:cacheprovider", folder], plugins=[plugin])
    empty = sorted(set(map(str, Path(folder).resolve().rglob("test_*.py"))) - {file for file, _, _ in plugin.found})
    for file in empty:
        print(f"{file} yields no tests: it has none, cannot be imported, or skips itself as a whole", file=sys.stderr)
    print(json.dumps(plugin.found))
    return 1 if code != 0 or empty else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
