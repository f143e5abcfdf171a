#!/usr/bin/python3
"""Lists cycles of calls between the .c files of the product, and fails if there is one.

usage: tests/checks/circles.py BUILD [DIRECTORY...]     e.g. tests/checks/circles.py build/dev store/replica; by default all files together

A build has no object for most files, so the calls are first estimated from the sources. The estimate errs towards more calls. The files
that it puts into a cycle are then compiled with the build's commands, and their objects decide.
"""
import re
import shlex
import subprocess
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "deploy" / "grouping"))
from names import COMMENT_OR_LITERAL, scan  # noqa: E402
from single_commands import single_commands  # noqa: E402

PRODUCT = ("proto", "store", "node", "ctl")
USED_NAME = re.compile(r"(?:\.|->|\bstruct |\benum |\bunion )\w+|\b([A-Za-z_]\w*)")  # members and tags give an empty name
EXPANSION = re.compile(r"^#define (\w+)((?:.*\\\n)*.*)|^static inline [^(]*?(\w+)\(((?s:.*?))^}", re.M)


def texts(pattern: str, folder: str = "") -> dict[str, str]:
    return {str(path.relative_to(ROOT)): path.read_text(encoding="utf-8")
            for top in PRODUCT for path in sorted((ROOT / top).rglob(pattern)) if path.is_relative_to(ROOT / folder)}


def calls_in(folder: str) -> dict[str, dict[str, list[str]]]:
    """For each source file in the directory or below it ("": the product): the files that it may call, and which of their functions.
    These are the names that it uses, also through a header's macro or inline function."""
    sources = texts("*.c", folder)
    if not sources:
        sys.exit(f"circles.py: {folder} has no sources of the product")
    expansions = defaultdict(set)
    for text in texts("*.h").values():
        for macro, value, function, body in EXPANSION.findall(COMMENT_OR_LITERAL.sub(" ", text)):
            expansions[macro or function].update(USED_NAME.findall(value or body))
    declared = {file: scan(text) for file, text in sources.items()}
    home = {name: file for file, names in declared.items() for name in names.exported - {"main"}}
    calls: dict[str, dict[str, list[str]]] = {}
    for file, text in sources.items():
        own = declared[file].private | declared[file].macros | declared[file].exported
        used = new = set(USED_NAME.findall(COMMENT_OR_LITERAL.sub(" ", text))) - own
        while new:
            new = {name for outer in new & expansions.keys() for name in expansions[outer]} - used - own
            used = used | new
        calls[file] = {}
        for name in sorted(used & home.keys()):
            calls[file].setdefault(home[name], []).append(name)
    return calls


def reach(calls: dict[str, dict[str, list[str]]], start: str) -> set[str]:
    """All files that this one calls, directly or not."""
    found: set[str] = set()
    todo = [start]
    while todo:
        for file in calls[todo.pop()]:
            if file not in found:
                found.add(file)
                todo.append(file)
    return found


def undefined_symbols(unit: dict[str, str]) -> set[str]:
    with tempfile.NamedTemporaryFile(suffix=".o") as output:
        command = re.sub(r" -o \S+", f" -O0 -w -o {output.name}", unit["command"])
        subprocess.run(shlex.split(command), cwd=unit["directory"], check=True)
        return set(subprocess.run(["nm", "--undefined-only", "--just-symbols", output.name], stdout=subprocess.PIPE, check=True,
                                  text=True).stdout.split())


def main() -> int:
    if len(sys.argv) < 2:
        sys.exit((__doc__ or "").strip())
    build = Path(sys.argv[1]).resolve()
    units = {Path(unit["file"]).resolve(): unit for unit in single_commands(build) if " -o tests/" not in unit["command"]}
    circles = 0
    for folder in sys.argv[2:] or [""]:
        calls = calls_in(folder)
        for file in [file for file in calls if file in reach(calls, file)]:
            used = undefined_symbols(units[ROOT / file])
            calls[file] = {other: sorted(used.intersection(names)) for other, names in calls[file].items() if used.intersection(names)}
        reached = {file: reach(calls, file) for file in calls}
        left = [file for file in calls if file in reached[file]]
        while left:
            circle = [file for file in left if file in reached[left[0]] and left[0] in reached[file]]
            left = [file for file in left if file not in circle]
            circles += 1
            print(f"{len(circle)} files call each other in a cycle:")
            for file in circle:
                for other in calls[file]:
                    if other in circle:
                        print(f"  {file} -> {other}: {' '.join(calls[file][other])}")
    return 1 if circles else 0


if __name__ == "__main__":
    sys.exit(main())
