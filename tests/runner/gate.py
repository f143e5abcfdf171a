"""The jobs of tests/run --gate: the short run, the linters, the unit tests under ASan, and the lab tests and planted bugs of what changed."""

import math
import runpy
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path, PurePath
from typing import Any

import costs
from changed import Change, changed_tests, is_lab_test, mirrored, patterns_for
from changed_table import NEWEST
from choose import matches, matching, names_in, narrowed, with_prerequisites
from collect import Collected
from job import CORES, PYTHON, ROOT, Job, Tier
from plan import DEV, LINT, TIDY_FILES, plan
from plan_pytest import ASAN, COUNTS_TEST, SHARDS
from reports import CtestReport, PytestReport

# The phases. A failure is most likely, and cheapest to find, in the early ones.
BASE, NEW_TESTS, SOURCES, SLOW, SLOWEST = range(5)
# The processor time for lab tests beyond the short run. It is spent by guessed costs, so that the selection is the same on every host.
ALLOWANCE_S = 1500
OTHERS = {"runner": NEW_TESTS, "long unit tests": SLOW, "deploy/demo": SLOWEST}  # further jobs that a change may select
SANITIZED = ["unit tests+asan", "corpora+asan"]
SINGLE_FILES = "changed sources compile alone"
SUITES = {"raft": "store/raft/", "cluster": ""}  # of planted bugs, with the folder that their file names start from


@cache
def planted_bugs(text: str) -> list[Any]:
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as file:
        file.write(text)
        file.flush()
        return list(runpy.run_path(str(ROOT / "tests" / "sim" / "mutants.py"))["read_mutants"](Path(file.name)))


def planted_bug_jobs(changes: Sequence[Change]) -> Iterator[Job]:
    """The bugs in changed files, those whose test has changed, and new entries. mutants.py also runs the test that finds a bug without the bug."""
    by_path = {change.path: change for change in changes}
    for suite, prefix in SUITES.items():
        path = f"tests/sim/{suite}/mutants.txt"
        bugs = planted_bugs((ROOT / path).read_text(encoding="utf-8"))
        known = [vars(bug) for bug in (planted_bugs(by_path[path].before) if path in by_path else bugs)]
        folders: dict[PurePath, list[str]] = {}
        for bug in bugs:
            tests = [f"tests/unit/{name}.c" if kind == "unit" else f"tests/sim/cluster/scenarios/{name}.txt" for kind, name, *_ in bug.by]
            if vars(bug) not in known or by_path.keys() & {prefix + bug.file, *tests}:
                folders.setdefault(PurePath(prefix + bug.file).parent, []).append(f"--name={bug.name}")
        for folder, names in sorted(folders.items()):
            yield Job("sim", f"planted bugs of {suite} in {folder}", [PYTHON, "tests/sim/mutants.py", suite, "--build", ROOT / DEV, "--seeds=100",
                                                                      f"--jobs={CORES}", *names], size=CORES, needs=[DEV], phase=SOURCES)


def all_planted_bug_jobs() -> list[Job]:
    return list(planted_bug_jobs([Change(f"tests/sim/{suite}/mutants.txt") for suite in SUITES]))


def lab_tests(job: Job) -> list[tuple[Collected, str]]:
    return list(zip(job.report.tests, job.report.names())) if isinstance(job.report, PytestReport) else []


def needs_another_build(test: Collected) -> bool:
    """Most tests of upgrades share the build of the newest release. Any other costs minutes."""
    return any(need.startswith("build/") and need not in (DEV, f"build/{NEWEST}") for need in test.marks.get("needs", []))


def part_of(job: Job, names: set[str], phase: int) -> Job:
    """With a report of its own, because another part of the job may still be running."""
    part, = narrowed([job], lambda _, name: name in names)
    if isinstance(part.report, PytestReport):
        part = replace(part, report=replace(part.report, path=part.report.path.with_suffix(f".{phase}.xml")))
    return replace(part, phase=phase)


@dataclass
class Candidate:
    job: Job
    changes: set[str]  # the changed files that it tests


def weight(change: Change) -> float:
    """Grows slowly with the number of changed lines."""
    return math.log2(4 + len(set(change.before.splitlines()) ^ set(change.after.splitlines())))


def ranked(candidates: list[Candidate], weights: dict[str, float], allowance_s: float) -> tuple[list[Job], list[Job]]:
    """The jobs to run and those left out. The next one is always that which tests the most changed code for its cost, where a file counts
    half as much after each job that tests it. Once the allowance is spent, only files that have no job yet get one."""
    chosen, left, untested = [], [], set(weights)
    costs_s = {candidate.job.name: costs.guessed_cpu_s(candidate.job) for candidate in candidates}
    while candidates:
        best = max(candidates, key=lambda candidate: math.fsum(weights[path] for path in candidate.changes) / costs_s[candidate.job.name])
        candidates = [candidate for candidate in candidates if candidate is not best]
        if costs_s[best.job.name] > allowance_s and untested.isdisjoint(best.changes):
            left.append(best.job)
            continue
        chosen.append(best.job)
        allowance_s -= costs_s[best.job.name]
        untested -= best.changes
        weights = {path: value / 2 if path in best.changes else value for path, value in weights.items()}
    return chosen, left


def lab_jobs(jobs: Sequence[Job], changes: Sequence[Change], planned: set[str]) -> tuple[list[Job], list[Job]]:
    """The jobs to run and those left out. Tests that are new or have changed always run, and so do the counts of instructions."""
    edits = {change.path: changed_tests(change) for change in changes if is_lab_test(change.path)}
    written = {(ROOT / path, function) for path, (functions, _) in edits.items() for function in functions}
    counts = any(change.path.startswith(("proto/", "store/", "node/")) and change.path.endswith(".c") for change in changes)
    changes = [change for change in changes if change.path not in edits or edits[change.path][1]]
    sources: dict[str, set[str]] = {}  # of each pattern
    for change in changes:
        for pattern in patterns_for([change]):
            sources.setdefault(pattern, set()).add(change.path)
    own, candidates = [], []
    for job in jobs:
        tests = [(test, name) for test, name in lab_tests(job) if name not in planned]
        if names := {name for test, name in tests
                     if (test.file, test.name.partition("[")[0]) in written or (counts and test.file.stem == COUNTS_TEST)}:
            own.append(part_of(job, names, SLOW if job.lane == "machines" else NEW_TESTS))
        found = {name: {path for pattern, paths in sources.items() if matches(name, pattern) for path in paths
                        if not needs_another_build(test) or path.startswith("tests/") or ("/compat/" in path and path.endswith(".c"))}
                 for test, name in tests if name not in names}
        if wanted := {name for name, paths in found.items() if paths}:
            is_slow = job.lane == "machines" or any(needs_another_build(test) for test, name in tests if name in wanted)
            phase = SLOWEST if is_slow else NEW_TESTS if any(test.file.stem in SHARDS for test, _ in tests) else SOURCES
            candidates.append(Candidate(part_of(job, wanted, phase), set().union(*found.values())))
    chosen, left = ranked(candidates, {change.path: weight(change) for change in changes}, ALLOWANCE_S - sum(map(costs.guessed_cpu_s, own)))
    order = {job.name: number for number, job in enumerate(jobs)}  # the longest files first, so that none runs alone at the end
    return sorted([*own, *chosen], key=lambda job: order[job.name]), left


@dataclass
class Gate:
    jobs: list[Job]  # in the order in which the lanes start them
    left_out: list[Job]  # the lab tests of the changes that exceed the allowance


def gate(lab: Sequence[Collected], own: Sequence[Collected], since: str, changes: Sequence[Change], with_ctest: bool = True) -> Gate:
    """Without ctest, whose tests need a configured build, the slow unit tests are missing."""
    full = plan(lab, own, Tier.TARGETED)
    by_name = {job.name: job for job in full}
    short = [job for job in plan(lab, own, Tier.SHORT) if job.stage != "build" and job.name != "clang-tidy"]
    planned = {name for job in short for _, name in lab_tests(job)}
    of_lab, left_out = lab_jobs([job for job in full if job.stage == "lab"], changes, planned)
    # Of the slow unit tests, only those of a changed component itself, and not those of the code that uses it.
    components = {pattern for change in changes for pattern in mirrored(PurePath(change.path).parent)}
    wanted = matching(pattern for pattern in patterns_for(changes) if pattern in components or not pattern.endswith("/"))
    others = [part_of(job, names, phase) for name, phase in OTHERS.items() if with_ctest or not isinstance(by_name[name].report, CtestReport)
              for job in [by_name[name]] if (names := {test for test in names_in([job]) if wanted(job, test)} - planned)]
    tidy = [*LINT, "clang-tidy", "--scope", "recent", "--since", since, "--most", str(TIDY_FILES)]
    single = Job("lint", SINGLE_FILES, [*LINT, "single-files", "--since", since], size=CORES, needs=[DEV])
    chosen = [single, *(replace(job, phase=NEW_TESTS) if ASAN in job.needs else job for job in short),
              *(replace(by_name[name], phase=NEW_TESTS) for name in SANITIZED),
              *planted_bug_jobs(changes), replace(by_name["clang-tidy"], words=tidy, is_part=True, phase=SOURCES), *of_lab, *others]
    # Each build has the targets of --full, and belongs to the first phase that needs it.
    builds: dict[str, Job] = {}
    for phase in sorted({job.phase for job in chosen}):
        for job in with_prerequisites(full, [by_name[name] for job in chosen if job.phase == phase for name in job.needs]):
            builds.setdefault(job.name, replace(job, phase=phase))
    return Gate(sorted([*builds.values(), *chosen], key=lambda job: job.phase), left_out)
