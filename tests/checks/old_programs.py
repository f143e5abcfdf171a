#!/usr/bin/env python3
"""Refuses code, tests and recordings that exist for programs before the previous release, which is the last one in deploy/releases.

The data of every release must still open, so store/migrate may compare levels, and the conversion tests may run any release.

usage: tests/checks/old_programs.py [ROOT]
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

PRODUCT = ["proto/**/*.[ch]", "store/**/*.[ch]", "node/**/*.[ch]", "ctl/**/*.[ch]", "node/**/*.js", "deploy/ansible/**/*.py"]
TESTS = ["tests/**/*.py", "deploy/lab/*.py", ".github/workflows/*"]
RECORDINGS = ["tests/golden/{}-*.log*", "tests/surface/{}*", "tests/scripts/{}"]
MAY_COMPARE = "store/migrate/"
MAY_RUN_ANY_RELEASE = ("test_conversion", "test_old_programs")  # how the names of these files begin

LEVEL_NAME = r"\bSTATE_LEVEL_(?!MIN\b)\w+(?: =|[ \t]) *(\d+)"
TABLE_LEVEL = r'\.level = ([1-9]\d*)|__descriptor, "\w+",\s+([1-9]\d*),'
# A variable, a member or a call that gives a feature level. The number 0 stands for no level, and is not refused.
LEVEL = r"""\b(?:(?!log_|fts_)\w+_)?level(?:_(?:max|min|next|of))?\b(?:\([^()]*\)|["']\]|["']\)| \?\? \d\))?"""
OPERATOR = r" (?:[<>]=?|[!=]==?) "
COMPARISON = rf"{LEVEL}{OPERATOR}[1-9]|\b[1-9]\d*u?{OPERATOR}[\w.>-]*{LEVEL}|\bstate_level_is\([^;]*?, \d+u?\)"
PROGRAMS = r"""(?:build/|"build" / "|built\("|cluster_of\("|build-release )"""  # what precedes the version in a test


def sources(root: Path, patterns: list[str]) -> dict[str, str]:
    return {str(path.relative_to(root)): path.read_text(encoding="utf-8") for pattern in patterns for path in sorted(root.glob(pattern))}


def place(path: str, found: re.Match[str]) -> str:
    line = found.string.count("\n", 0, found.start()) + 1
    return f"{path}:{line}"


def old_levels(product: dict[str, str]) -> Iterator[str]:
    minimum, = map(int, re.findall(r"\bSTATE_LEVEL_MIN = (\d+)", product["proto/rule/rule_level.h"]))
    for path, text in product.items():
        for found in re.finditer(LEVEL_NAME, text):
            if int(found[1]) <= minimum:
                yield f"{place(path, found)} names a level that every state has; remove the name, and keep the newer side of its gates"
        if path.startswith(MAY_COMPARE):
            continue
        for found in re.finditer(TABLE_LEVEL, text):
            if int(found[1] or found[2]) <= minimum:
                yield f"{place(path, found)} gives a field a level that every state has; remove the level"
        for found in re.finditer(COMPARISON, text):
            yield f"{place(path, found)} compares a feature level with a number; use a name of enum state_level, or remove the branch"


def old_compat_files(product: dict[str, str], previous: str) -> Iterator[str]:
    """A header may say it for its source."""
    for path, text in product.items():
        stem = Path(path).with_suffix("")
        if "compat" in stem.parts and previous not in text + product.get(f"{stem}.h", ""):
            yield f"{path} does not say what {previous} needs it for; delete it, or move a reader of stored data out of compat/"


def old_tests(root: Path, older: list[str]) -> Iterator[str]:
    for path, text in sources(root, TESTS).items():
        for found in re.finditer(PROGRAMS + r"(\d+\.\d+\.\d+)", text):
            if found[1] in older and not Path(path).name.startswith(MAY_RUN_ANY_RELEASE):
                yield f"{place(path, found)} runs the programs of {found[1]}; use the previous release, or stored data"
    for version in older:
        for recording in (path for pattern in RECORDINGS for path in sorted(root.glob(pattern.format(version)))):
            yield f"{recording.relative_to(root)} records the behaviour of {version}; only its golden archives stay"


def main() -> int:
    root = Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).resolve().parents[2]
    *older, previous = re.findall(r"(?m)^\d\S*", (root / "deploy" / "releases").read_text(encoding="utf-8"))
    product = sources(root, PRODUCT)
    found = [*old_levels(product), *old_compat_files(product, previous), *old_tests(root, older)]
    print("\n".join(found) or f"nothing is left for programs before {previous}")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
