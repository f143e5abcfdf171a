#!/usr/bin/python3
"""Looks for holes in the proof: plants small changes in source files, one by one, and lists those that nothing notices.

A comparison is swapped or off by one, && stands for ||, + for -, max for min; a condition is negated or constant; a statement is
dropped; another constant is returned. What compiles to the same code costs nothing. All others must be noticed by a unit test
of the file's component, by a scenario, or by some seeds of a simulation: the fastest judges are asked first. What survives is of no
consequence, or nothing demands what it breaks: then a test is missing.

usage: tests/sim/plant.py FILE... --build DIR [--seed N] [--count N] [--seeds N] [--jobs N] [--slowest S] [--judges REGEX]
"""
import argparse
import concurrent.futures
import os
import random
import re
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Callable, Iterator, Optional

from mutants import RAFT_MODES, Build, Planted, run

# What stands in the source, and what may stand there instead.
SWAPS = [
    (r" < ", [" <= ", " >= "]), (r" <= ", [" < ", " > "]), (r" > ", [" >= ", " <= "]), (r" >= ", [" > ", " < "]),
    (r" == ", [" != "]), (r" != ", [" == "]), (r" && ", [" || "]), (r" \|\| ", [" && "]), (r" && ?(?=\n)", [" ||"]), (r" \|\| ?(?=\n)", [" &&"]),
    (r" \+ ", [" - "]), (r" - ", [" + "]), (r" \+= ", [" -= "]), (r" -= ", [" += "]), (r"(?<![\w)])!(?=[\w(])", [""]),
    (r"_max(?=\()", ["_min"]), (r"_min(?=\()", ["_max"]), (r"(?<=return )true(?=;)", ["false"]), (r"(?<=return )false(?=;)", ["true"]),
    (r"(?<=return )0(?=;)", ["1"]), (r"(?<=return )[1-9]\d*(?=;)", ["0"]), (r"(?<=return )[A-Z][A-Z0-9_]+(?=;)", ["0"]),
]
NO_CODE = re.compile(r'/\*.*?\*/|//[^\n]*|"(?:\\.|[^"\\\n])*"|\'(?:\\.|[^\'\\\n])*\'|^#(?:\\\n|[^\n])*', re.DOTALL | re.MULTILINE)

# The greater or the lesser of two: it is the same one when they are equal.
EXTREME = re.compile(r"if \((\S+) [<>] (\S+)\)\n\t+(?:\1 = \2|\2 = \1);|(?<!\S)(\S+) [<>] (\S+) \? (?:\3 : \4|\4 : \3)(?![\w.(\[-]| [-+*/])")


@dataclass(frozen=True)
class Change:
    """text[start:end] becomes `new`."""
    file: str
    start: int
    end: int
    new: str

    def apply(self, text: str) -> str:
        # As many lines as before: an assertion holds its number.
        lost = text[self.start:self.end].count("\n") - self.new.count("\n")
        return text[:self.start] + self.new + "\n" * lost + text[self.end:]

    def tell(self, text: str) -> str:
        """FILE:LINE: OLD -> NEW, with enough around a swapped sign to see what it is about."""
        first, last = text.rfind("\n", 0, self.start) + 1, text.find("\n", self.end)
        old, new = text[first:last], text[first:self.start] + self.new + text[self.end:last]
        return f"{self.file}:{text.count(chr(10), 0, self.start) + 1}: {' '.join(old.split())} -> {' '.join(new.split())}"


def closing(code: str, at: int) -> int:
    """Behind the parenthesis that closes the one at `at`."""
    depth = 0
    for i in range(at, len(code)):
        depth += {"(": 1, ")": -1}.get(code[i], 0)
        if depth == 0:
            return i + 1
    return len(code)


def without_asserts(code: str) -> str:
    """An assertion that is wrong or gone tells nothing."""
    while (found := re.search(r"\b(?:static_)?assert\(", code, re.IGNORECASE)) is not None:
        end = closing(code, found.end() - 1)
        code = code[:found.start()] + re.sub(r"[^\n]", " ", code[found.start():end]) + code[end:]
    return code


def changes_of(file: str, text: str) -> Iterator[Change]:
    """All that may be planted. Some do not compile."""
    code = without_asserts(NO_CODE.sub(lambda found: re.sub(r"[^\n]", " ", found.group()), text))
    extremes = [found.span() for found in EXTREME.finditer(code)]
    for pattern, others in SWAPS:
        for found in re.finditer(pattern, code):
            same = found.group()[:-1] + "= " if any(start <= found.start() < end for start, end in extremes) else None
            yield from (Change(file, found.start(), found.end(), other) for other in others if other != same)
    for found in re.finditer(r"\bif (?=\()", code):
        end = closing(code, found.end())
        for new in (f"(!{text[found.end():end]})", "(true)", "(false)"):
            yield Change(file, found.end(), end, new)
    # A statement begins where another one or a condition ends. The last one of a function that returns a value stays.
    for found in re.finditer(r"(?<=[;{})e]\n)(\t+)(?!\s|if |for |while |switch |else|case |default|do |abort\(|free\(|\})[^;{}]*;", code):
        if found.group(1) != "\t" or not found.group().startswith("\treturn"):
            yield Change(file, found.start() + len(found.group(1)), found.end(), ";")


@dataclass
class Judge:
    """A program that must fail, and how long it takes if nothing is wrong."""
    name: str
    target: str
    words: list[str]
    seconds: float = 0
    found: int = 0


def sources_in(build: Build, target: str) -> set[str]:
    """Names of the files whose objects are in the program: the simulation has others in the place of some."""
    return set(re.findall(r" a (\S+\.c)$", run(["nm", "-a", str(build.dir / build.program(target))])[1], re.MULTILINE))


def is_test_of(test: str, file: str) -> bool:
    """Are both in one component, such as node/lease? The tests of node/lease/dhcp4 also judge the engine in node/lease/dhcp."""
    return Path(test).parts[:2] == Path(file).parts[:2]


def judges_of(build: Build, files: list[str], seeds: int) -> Iterator[Judge]:
    tests = build.root / "tests"
    for test, target in sorted(build.units.items()):
        if any(is_test_of(test, file) for file in files):
            yield Judge(f"unit/{test}", target, [Path(test).name])
    cluster = "tests/sim/cluster/cluster_sim"
    yield Judge("scenarios", cluster, ["--scenario", *map(str, sorted((tests / "sim/cluster/scenarios").glob("*.txt")))])
    for mode in RAFT_MODES:
        yield Judge(f"raft_sim {mode}", "tests/sim/raft/raft_sim", ["--mode", mode, "--seeds", f"1-{seeds}"])
    yield Judge("cluster_sim", cluster, ["--mode", "all", "--seeds", f"1-{seeds}"])


class Court:
    """The judges of some files, each with the time that it takes."""

    def __init__(self, build: Build, files: list[str], seeds: int, slowest_s: float, names: str):
        self.build = build
        self.of: dict[str, list[Judge]] = {file: [] for file in files}
        for judge in judges_of(build, files, seeds):
            if not re.search(names, judge.name):
                continue
            if judge.target not in build.links:
                build.need(judge.target)
            sources = sources_in(build, judge.target)
            concerned = [file for file in files if Path(file).name in sources]
            if not concerned:
                continue
            began = time.monotonic()
            failed = self.fails(judge, str(build.dir / build.program(judge.target)), slowest_s)
            judge.seconds = time.monotonic() - began
            if failed:
                print(f"not asked, for it fails or is slow without any change: {judge.name}", flush=True)
            for file in concerned if not failed else []:
                self.of[file].append(judge)

    def fails(self, judge: Judge, program: str, timeout_s: float) -> bool:
        environment = {**os.environ, "PXE_TESTS": str(self.build.root / "tests")}
        return run([program, *judge.words], timeout_s, cwd=self.build.dir, env=environment)[0] != 0

    def find(self, file: str, program_of: Callable[[str], str]) -> Optional[str]:
        """Who notices it; first whoever noticed most for its time."""
        for judge in sorted(self.of[file], key=lambda judge: (judge.seconds + 0.2) / (judge.found + 1)):
            if self.fails(judge, program_of(judge.target), 10 + 5 * judge.seconds):
                judge.found += 1
                return judge.name
        return None


def try_change(court: Court, change: Change, text: str, directory: str) -> str:
    """`same`, `wrong` (does not compile), `survives`, or who noticed it."""
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        try:
            planted = Planted(court.build, change.file, change.apply(text), scratch)
        except RuntimeError:
            return "wrong"
        if Path(planted.object).read_bytes() == Path(directory, change.file.replace("/", "+")).read_bytes():
            return "same"
        return court.find(change.file, planted.program_of) or "survives"


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(usage=(__doc__ or "").split("usage: ")[1].strip())
    parser.add_argument("files", nargs="+", metavar="FILE")
    parser.add_argument("--build", required=True)
    parser.add_argument("--seed", type=int, default=1, help="which changes")
    parser.add_argument("--count", type=int, default=50, help="how many changes, of all files")
    parser.add_argument("--seeds", type=int, default=300, help="of each simulation")
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--slowest", type=float, default=20, help="seconds that a judge may take")
    parser.add_argument("--judges", default="", metavar="REGEX", help="only the tests and simulations whose names match")
    return parser.parse_args()


def main() -> int:
    args = arguments()
    build = Build(args.build)
    files = [str(Path(file).resolve().relative_to(build.root)) for file in args.files]
    texts = {file: (build.root / file).read_text(encoding="utf-8") for file in files}
    changes = [change for file in files for change in changes_of(file, texts[file])]
    random.Random(args.seed).shuffle(changes)
    court, began, tally = Court(build, files, args.seeds, args.slowest, args.judges), time.monotonic(), dict.fromkeys(files, (0, 0))
    with tempfile.TemporaryDirectory(prefix="pxecluster-plant.") as directory, concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        for file in files:
            with tempfile.TemporaryDirectory(dir=directory) as scratch:
                os.rename(Planted(build, file, texts[file], scratch).object, Path(directory, file.replace("/", "+")))
        while changes and sum(planted for planted, _ in tally.values()) < args.count:
            some, changes = changes[:args.jobs], changes[args.jobs:]
            for change, fate in zip(some, pool.map(lambda change: try_change(court, change, texts[change.file], directory), some)):
                if fate in ("same", "wrong"):
                    continue
                planted, survived = tally[change.file]
                tally[change.file] = planted + 1, survived + (fate == "survives")
                print(f"{'SURVIVES' if fate == 'survives' else fate:<30} {change.tell(texts[change.file])}", flush=True)
    for file, (planted, survived) in tally.items():
        print(f"{file}: {planted} planted, {planted - survived} found, {survived} survive")
    print(f"{time.monotonic() - began:.0f} s")
    return 0


if __name__ == "__main__":
    sys.exit(main())
