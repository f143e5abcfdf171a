#!/usr/bin/python3
"""Prints the compilation database of a build as it would be without groups, for tools that work on single files.

usage: deploy/grouping/single_commands.py BUILD
"""

import json
import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def single_commands(build: Path) -> Iterator[dict[str, str]]:
    for unit in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        group = Path(unit["file"])
        if group.parent.resolve() != (build / "groups").resolve():
            yield unit
            continue
        for main, member in re.findall(r'^(?:#define main (\w+)\n)?#include "(.*)"', group.read_text(encoding="utf-8"), re.M):
            command = unit["command"].replace(f" -c {group}", f"{' -Dmain=' if main else ''}{main} -c {ROOT / member}")
            yield {**unit, "file": str(ROOT / member), "command": command}


if __name__ == "__main__":
    json.dump(list(single_commands(Path(sys.argv[1]))), sys.stdout)
