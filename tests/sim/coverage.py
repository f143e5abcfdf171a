#!/usr/bin/python3
"""Measures which branches of the one-time boot, identity and rollout code the cluster simulator alone takes.

The files of cluster/coverage.txt are compiled again with counters; everything else comes from the build. The test fails if less than
95 % of their branches are taken, or if a function has a branch that is never taken and that file gives no reason.

usage: tests/sim/coverage.py --build DIR [--list]
"""
import argparse
import glob
import json
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from mutants import Build

PLAN = Path(__file__).resolve().parent / "cluster/coverage.txt"
REQUIRED_PERCENT = 95
TARGET = "cluster_sim"


def entries(kind: str) -> list[list[str]]:
    """The words of the plan's lines that begin with `kind`."""
    return [words[1:] for words in map(str.split, PLAN.read_text(encoding="utf-8").splitlines()) if words[:1] == [kind]]


def instrument(build: Build, files: list[str], scratch: Path) -> str:
    """Returns the simulator with counters. Without optimisation, each condition of the source is a branch."""
    objects = [str(scratch / f"{Path(file).stem}.o") for file in files]
    for file, output in zip(files, objects, strict=True):
        build.compile(file, str(build.root / file), output, ["-O0", "-U_FORTIFY_SOURCE", "--coverage"])
    build.link(TARGET, dict(zip(files, objects, strict=True)), str(scratch / TARGET), ["--coverage"])
    return str(scratch / TARGET)


def simulate(program: str, words: list[str]) -> None:
    expanded = [argument for word in words for argument in (sorted(glob.glob(word, root_dir=PLAN.parent)) if "*" in word else [word])]
    subprocess.run([program, *expanded], cwd=PLAN.parent, check=True, stdout=subprocess.DEVNULL)


def branches(file: str, scratch: Path) -> Iterator[tuple[str, int, bool]]:
    """The function and the line of each branch, and whether it was taken."""
    report = subprocess.run(["gcov", "--branch-probabilities", "--json-format", "--stdout", f"{Path(file).stem}.o"],
                            cwd=scratch, check=True, capture_output=True, text=True).stdout
    for source in json.loads(report)["files"]:
        for line in source["lines"] if source["file"].endswith(file) else []:
            yield from ((line["function_name"], line["line_number"], branch["count"] > 0) for branch in line["branches"])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", required=True)
    parser.add_argument("--list", action="store_true", help="print each line that has a branch which was not taken")
    arguments = parser.parse_args()
    build = Build(arguments.build)
    build.need(TARGET)
    files = [str(path.relative_to(build.root)) for pattern, in entries("source") for path in sorted(build.root.glob(pattern))]
    explained = {(words[0], function) for words in entries("untaken") for function in words[1].split(",")}
    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(2) as pool:
        program = instrument(build, files, Path(folder))
        list(pool.map(lambda words: simulate(program, words), entries("run")))
        found = {file: list(branches(file, Path(folder))) for file in files}
    unexplained = set()
    for file, its in found.items():
        print(f"{sum(taken for *_, taken in its):4} of {len(its):4}  {file}")
        lines = (build.root / file).read_text(encoding="utf-8").splitlines()
        for function, line in sorted({(function, line) for function, line, taken in its if not taken}, key=lambda pair: pair[1]):
            if arguments.list:
                print(f"     {line} {function} ({its.count((function, line, False))}): {lines[line - 1].strip()}")
            if (Path(file).name, function) not in explained:
                unexplained.add(f"{Path(file).name} {function}")
    outcomes = [taken for its in found.values() for *_, taken in its]
    percent = 100 * sum(outcomes) / len(outcomes)
    print(f"{sum(outcomes)} of {len(outcomes)} branches were taken: {percent:.1f} %")
    for name in sorted(unexplained):
        print(f"{name} has a branch that is never taken: extend the simulator, or give the reason in {PLAN.name}")
    return int(percent < REQUIRED_PERCENT or bool(unexplained))


if __name__ == "__main__":
    sys.exit(main())
