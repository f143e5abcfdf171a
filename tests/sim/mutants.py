#!/usr/bin/python3
"""Test of the tests: plants each bug of a list in a copy of one source file and asks who notices.

A mutant costs one compilation and some links: everything else comes from the build, or is compiled once. It must be found within its
budget; one that survives, or whose source is no longer there, is a failure. The test or seed that finds it must pass without it.

  raft      tests/sim/raft/mutants.txt: by the simulation of the Raft core, or by its directed tests
  cluster   tests/sim/cluster/mutants.txt: by the scenarios, modes and unit tests that its `by` lines name

usage: tests/sim/mutants.py SUITE --build DIR [--seeds N] [--jobs N] [--only TEXT] [--name NAME]... [--search | --check]

--check: plants nothing, and only checks that the source of each bug occurs once and that its `by` lines name tests that exist.
--search: every way, until each has found it or not: the tests and the simulation; whatever the `by` lines say, all scenarios and N seeds
of every mode.
"""
import argparse
import concurrent.futures
import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
os.environ["PXE_TESTS"] = str(HERE.parent)  # Unit tests read their data from there.
RAFT_MODES = ["time", "young", "walk", "epochs"]
TIMEOUT_S = 150
BLOCKED_S = 1800  # for a program that waits for ever


class Mutant:
    def __init__(self, name):
        self.name, self.file, self.by, self.before, self.after = name, "", [], [], []


def read_mutants(path):
    """== NAME, the file, any number of `by ...` lines, <<<<, the source as it is, ====, what replaces it, >>>>"""
    mutants, state, mutant = [], "out", Mutant("")
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        if state == "out" and line.startswith("== "):
            mutant, state = Mutant(line[3:]), "file"
        elif state == "file":
            mutant.file, state = line, "head"
        elif state == "head" and line.startswith("by "):
            mutant.by.append(line[3:].split())
        elif state == "head" and line == "<<<<":
            state = "before"
        elif state == "before" and line == "====":
            state = "after"
        elif state == "after" and line == ">>>>":
            mutants.append(mutant)
            state = "out"
        elif state in ("before", "after"):
            getattr(mutant, state).append(line)
        elif state != "out" or (line and not line.startswith("#")):
            sys.exit(f"{path}:{number}: cannot read: {line}")
    if state != "out":
        sys.exit(f"{path}: the last mutant is not complete")
    return mutants


def run(words, timeout=TIMEOUT_S, **kwargs):
    """(exit code, output); a program that does not end has failed, too. The limit is processor time, so that a busy machine changes no verdict."""
    limited = ["prlimit", f"--cpu={timeout}:{timeout + 1}", "--core=0", *words]
    try:
        done = subprocess.run(limited, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=BLOCKED_S, check=False,
                              text=True, errors="replace", **kwargs)
        if done.returncode != -signal.SIGXCPU:
            return done.returncode, done.stdout
    except subprocess.TimeoutExpired:
        pass
    return -1, "FAIL: does not end"


class Build:
    """How the build makes its programs: compile commands by source, link commands by target."""

    def __init__(self, directory):
        self.dir = Path(directory).resolve()
        cache = (self.dir / "CMakeCache.txt").read_text(encoding="utf-8")
        self.root = Path(re.findall(r"^CMAKE_HOME_DIRECTORY:\w+=(.*)$", cache, re.MULTILINE)[0])
        self.links, self.compiles = {}, {}
        self.groups = {}  # for each member of a group: the group's source
        self.remainders, self.lock = {}, threading.Lock()
        self.scratch = tempfile.TemporaryDirectory(prefix="pxecluster-groups.")
        tests = (self.dir / "tests/unit/CTestTestfile.cmake").read_text(encoding="utf-8")
        # "store/model/once/once_test": the target that has this unit test.
        self.units = {name: f"tests/{Path(program).name}" for name, program in re.findall(r'add_test\(\S*?unit/([\w/]+_test)[]="]* "([^"]+)"', tests)}

    def need(self, target):
        """Read the commands of a target that is built."""
        code, text = run(["ninja", "-C", str(self.dir), "-t", "commands", target])
        if code != 0:
            sys.exit(f"mutants.py: {self.dir} cannot tell how {target} is built:\n{text}")
        lines = text.splitlines()
        for line in lines:
            source = re.search(r" -c (\S+\.c)\b", line)
            if source and source.group(1) not in self.compiles:
                self.compiles[source.group(1)] = line
                if (group := Path(source.group(1))).parent == self.dir / "groups":
                    self.groups |= dict.fromkeys(re.findall(r'^#include "(.*)"', group.read_text(encoding="utf-8"), re.M), group)
        link = lines[-1].removeprefix(": && ").removesuffix(" && :")
        self.links[target] = shlex.split(link)
        if not (self.dir / self.program(target)).exists():
            sys.exit(f"mutants.py: {target} is not built in {self.dir}")

    def program(self, target):
        words = self.links[target]
        return words[words.index("-o") + 1]

    def compile(self, file, source, output, flags=()):
        """`source` in place of the file; its includes are those of the root."""
        line = self.compiles.get(str(self.groups.get(file) or self.root / file))
        if line is None:
            raise RuntimeError(f"{file} is part of no program that is tried")
        words = [w for w in shlex.split(line) if w != "-Werror"]
        for option in ("-o", "-c", "-MF", "-MT"):
            if option in words:
                at = words.index(option)
                del words[at:at + 2]
        words = [w for w in words if w != "-MD"]
        code, text = run([*words, "-w", "-g0", *flags, "-o", output, "-c", source], cwd=self.dir)
        if code != 0:
            raise RuntimeError(f"does not compile:\n{text}")

    def remainder(self, group, files):
        """The object of a group without these files."""
        text = "".join(line for line in group.read_text(encoding="utf-8").splitlines(True) if line not in [f'#include "{file}"\n' for file in files])
        with self.lock:
            if text not in self.remainders:
                source = Path(self.scratch.name, f"{len(self.remainders)}.c")
                source.write_text(text, encoding="utf-8")
                self.compile(str(group), str(source), f"{source}.o")
                self.remainders[text] = f"{source}.o"
            return self.remainders[text]

    def link(self, target, objects, output, flags=()):
        """objects: those that replace product files, by file. They and the rest of their groups come before the libraries, so that the
        libraries' objects are not taken."""
        words = list(self.links[target])
        remainders = [self.remainder(group, objects) for group in sorted({self.groups[file] for file in objects if file in self.groups})]
        at = words.index("-o")
        words[at:at + 2] = [*objects.values(), *remainders, *flags, "-o", output]
        code, text = run(words, cwd=self.dir)
        if code != 0:
            raise RuntimeError(f"does not link:\n{text}")


class Planted:
    """A source file with other text, and the programs that hold it."""

    def __init__(self, build, file, text, scratch):
        self.build, self.file, self.scratch = build, file, scratch
        self.object = f"{scratch}/changed.o"
        source = Path(scratch, Path(file).name)
        source.write_text(f'#line 1 "{file}"\n{text}', encoding="utf-8")
        build.compile(file, str(source), self.object)

    def program_of(self, target):
        output = f"{self.scratch}/{Path(target).name}"
        if not os.path.exists(output):
            self.build.link(target, {self.file: self.object}, output)
        return output


def failure_of(text):
    """What a failing simulation says first, without its trace."""
    for line in text.splitlines():
        if line.startswith("FAIL"):
            return line
    return "FAIL (ended by a signal)"


def failed_test(text):
    """The first case that a unit test reports as failed, or None."""
    return next((line.split("]")[-1].strip().split(":")[0] for line in text.splitlines() if "FAILED  ]" in line), None)


class Raft:
    """A directed test or a seed of any mode."""

    prefix = "store/raft/"

    def __init__(self, args, build):
        self.args, self.build = args, build
        self.tests = sorted(p.stem for p in (build.root / "tests/unit/store/raft").glob("*_test.c"))
        self.unit, self.sim = "tests/unit_store_raft", "tests/sim/raft/raft_sim"
        for target in (self.unit, self.sim):
            build.need(target)

    def try_tests(self, program_of):
        for name in self.tests:
            code, text = run([program_of(self.unit), name], 20)
            if code != 0:
                return failed_test(text) or f"{name} (assertion)"
        return None

    def try_simulation(self, program_of):
        for mode in RAFT_MODES:
            code, text = run([program_of(self.sim), "--mode", mode, "--seeds", f"1-{self.args.seeds}"])
            if code != 0:
                return ": ".join(failure_of(text).replace("FAIL mode ", "").split(": ")[:2])
        return None

    def find(self, mutant, program_of):
        """What finds it, one text for each way; empty: nothing does."""
        del mutant
        seed = self.try_simulation(program_of)
        test = self.try_tests(program_of) if self.args.search or not seed else None
        return [f"{test or '-':<58} {seed or '-'}"] if test or seed else []


class Cluster:
    """The scenarios and seeds that the list names, or all."""

    prefix = ""

    def __init__(self, args, build):
        self.args, self.build = args, build
        self.sim = "tests/sim/cluster/cluster_sim"
        build.need(self.sim)
        self.skipped = set()  # ways by which the source as it is fails, too
        self.controls = {}  # the exit code and output of the unchanged program, by its command
        self.scenarios = {path.stem: path for path in sorted((build.root / "tests/sim/cluster/scenarios").glob("*.txt"))}
        code, text = run([str(build.dir / self.sim), "--help"])
        modes = re.search(r"^modes: (.*)$", text, re.MULTILINE)
        if code == 0 or modes is None:
            sys.exit("mutants.py: cluster_sim does not tell its modes")
        self.modes = modes.group(1).split()

    def ways(self, mutant):
        """(label, target, words) of each try: `by scenario NAME`, `by unit FOLDER/FILE`, or `by MODE SEEDS`, e.g. 1-40."""
        listed = mutant.by if mutant is not None else []
        if mutant is None or self.args.search:
            listed = [*(["scenario", name] for name in self.scenarios), *([mode, f"1-{self.args.seeds}"] for mode in self.modes),
                      *(by for by in listed if by[0] == "unit")]
        for by in listed:
            self.check_way(by)
            if by[0] == "scenario":
                yield " ".join(by), self.sim, ["--scenario", str(self.scenarios[by[1]])]
            elif by[0] == "unit":
                self.build.need(self.build.units[by[1]])
                yield " ".join(by), self.build.units[by[1]], [Path(by[1]).name]
            else:
                yield " ".join(by), self.sim, ["--mode", by[0], "--seeds", by[1]]

    def check_way(self, by):
        names = {"scenario": self.scenarios, "unit": self.build.units}
        if len(by) != 2 or not (by[1] in names[by[0]] if by[0] in names else
                                by[0] in self.modes and re.fullmatch(r"\d+(-\d+)?", by[1])):
            raise RuntimeError(f"no such way: by {' '.join(by)}")

    def check_control(self, target: str, words: list[str]) -> None:
        """A failure is due to the planted bug only if the unchanged program passes the same test."""
        command = (str(self.build.dir / self.build.program(target)), *words)
        if command not in self.controls:
            self.controls[command] = run(command)
        code, text = self.controls[command]
        if code != 0:
            raise RuntimeError(f"it fails without any mutant: {failed_test(text) or failure_of(text)}")

    def find(self, mutant, program_of):
        found = []
        for label, target, words in self.ways(mutant):
            code, text = run([program_of(target), *words]) if label not in self.skipped else (0, "")
            if code == 0:
                continue
            line = failure_of(text)
            seed = re.search(r"^FAIL mode (\S+) seed (\d+): (.*?):", line)
            if mutant is None:
                self.skipped.add(label)
            else:
                self.check_control(target, [*words[:-1], seed.group(2)] if seed and "--seeds" in words else words)
            if target != self.sim:
                found.append(f"{label}: {failed_test(text) or 'assertion'}")
            elif seed:
                first = int(label.split()[1].split("-")[0])
                count = int(seed.group(2)) - first + 1
                found.append(f"{seed.group(1)}, seed {seed.group(2)} ({count} tried): {seed.group(3)}")
            else:
                what = re.search(r"([^/: ]+): (.*)$", line.replace(".txt", ""))
                found.append(f"{label}: {line if what is None else what.group(2)[:90]}")
            if not self.args.search:
                break
        return found


def changed_source(suite, build, mutant):
    file = suite.prefix + mutant.file
    if not (build.root / file).is_file():
        raise RuntimeError(f"there is no file {file}")
    text = (build.root / file).read_text(encoding="utf-8")
    before, after = "\n".join(mutant.before), "\n".join(mutant.after)
    if text.count(before) != 1:
        raise RuntimeError(f"its source occurs {text.count(before)} times in {file}")
    return text.replace(before, after)


def try_mutant(suite, build, mutant, directory):
    text = changed_source(suite, build, mutant)
    with tempfile.TemporaryDirectory(dir=directory) as scratch:
        return suite.find(mutant, Planted(build, suite.prefix + mutant.file, text, scratch).program_of)


def check_list(suite, build, mutants):
    """Prints the entries that are out of date, and returns the exit code."""
    outdated = 0
    for mutant in mutants:
        try:
            changed_source(suite, build, mutant)
            if isinstance(suite, Cluster):
                for by in mutant.by or [[]]:
                    suite.check_way(by)
        except RuntimeError as error:
            print(f"{mutant.name}: {error}")
            outdated += 1
    print(f"{len(mutants)} planted bugs, {outdated} out of date")
    return 1 if outdated or not mutants else 0


def check_unchanged(suite, build):
    """What is not broken must pass, or finding a mutant means nothing."""
    if isinstance(suite, Raft):
        return suite.find(None, lambda target: str(build.dir / build.program(target)))
    if suite.args.search:
        for failure in suite.find(None, lambda target: str(build.dir / build.program(target))):
            print(f"not asked, for it fails without any mutant: {failure}")
    return []  # Cluster.find() checks each failure by itself


def main():
    parser = argparse.ArgumentParser(usage=__doc__.split("usage: ")[1].split("\n", maxsplit=1)[0])
    parser.add_argument("suite", choices=("raft", "cluster"))
    parser.add_argument("--build", required=True)
    parser.add_argument("--seeds", type=int, default=200)
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--only", default="")
    parser.add_argument("--name", action="append", help="only the bugs with exactly these names")
    parser.add_argument("--search", action="store_true")
    parser.add_argument("--check", action="store_true")
    args = parser.parse_args()
    build = Build(args.build)
    suite = (Raft if args.suite == "raft" else Cluster)(args, build)
    mutants = [m for m in read_mutants(HERE / args.suite / "mutants.txt") if args.only in m.name and m.name in (args.name or [m.name])]
    if args.check:
        return check_list(suite, build, mutants)
    began, survivors = time.monotonic(), []
    broken = check_unchanged(suite, build)
    if broken:
        sys.exit(f"mutants.py: it fails without any mutant: {broken[0]}")
    with tempfile.TemporaryDirectory(prefix="pxecluster-mutants.") as directory, \
            concurrent.futures.ThreadPoolExecutor(args.jobs) as pool:
        for mutant, future in [(m, pool.submit(try_mutant, suite, build, m, directory)) for m in mutants]:
            try:
                found = future.result()
            except RuntimeError as error:
                found = []
                print(f"{mutant.name}: ERROR {error}")
            if not found:
                survivors.append(mutant.name)
            print(f"{mutant.name:<76} {found[0] if found else 'SURVIVES'}", flush=True)
            for more in found[1:]:
                print(f"{'':<76} {more}")
    for name in survivors:
        print(f"survives, or cannot be tried: {name}")
    print(f"{len(mutants)} planted bugs, {len(mutants) - len(survivors)} found; {time.monotonic() - began:.0f} s")
    return 1 if survivors or not mutants else 0


if __name__ == "__main__":
    sys.exit(main())
