"""Chooses the part of a plan that the command line asks for, down to single tests."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from fnmatch import fnmatchcase

from job import Job
from plan_pytest import needs_of
from reports import PytestReport

Wanted = Callable[[Job, str], bool]  # is called with the job's own name, and with the name of each of its tests


def matches(name: str, pattern: str) -> bool:
    """A pattern is any part of a name. Only * is special, because the names of parametrized tests have brackets."""
    if "*" not in pattern:
        return pattern in name
    return fnmatchcase(name, "*" + pattern.replace("[", "[[]").replace("?", "[?]") + "*")


def matching(patterns: Iterable[str]) -> Wanted:
    wanted = list(patterns)
    return lambda job, name: job.stage != "build" and any(matches(name, pattern) for pattern in wanted)


def names_in(jobs: Iterable[Job]) -> list[str]:
    return [name for job in jobs for name in (job.report.names() if job.report else [job.name])]


def narrowed(jobs: Iterable[Job], wanted: Wanted) -> Iterator[Job]:
    """The wanted jobs whole, and the others with only their wanted tests."""
    for job in jobs:
        if wanted(job, job.name):
            yield job
        elif job.report and (names := {name for name in job.report.names() if wanted(job, name)}):
            if isinstance(job.report, PytestReport) and len(names) == len(job.report.tests):
                yield job
                continue
            report, needs = job.report.only(names.__contains__), job.needs
            if isinstance(job.report, PytestReport) and isinstance(report, PytestReport):
                unused = set(needs_of(job.report.tests)) - set(needs_of(report.tests))
                needs = [name for name in needs if name not in unused]
            yield replace(job, report=report, needs=needs, is_part=True)


def joined(plan: Sequence[Job], first: Sequence[Job], second: Sequence[Job]) -> list[Job]:
    """Two selections from a plan. A job that is in both gets the tests of both."""
    both = {job.name for job in first} & {job.name for job in second}
    tests = {(job.name, name) for job in (*first, *second) if job.name in both for name in names_in([job])}
    return [*(job for job in (*first, *second) if job.name not in both),
            *narrowed([job for job in plan if job.name in both], lambda job, name: (job.name, name) in tests)]


def with_prerequisites(plan: Sequence[Job], chosen: Iterable[Job]) -> list[Job]:
    """The chosen jobs and all that they need, in the order of the plan."""
    known = {job.name: job for job in plan}
    jobs = {job.name: job for job in chosen}
    while more := ({name for job in jobs.values() for name in job.needs} & known.keys()) - jobs.keys():
        jobs |= {name: known[name] for name in more}
    return [jobs[name] for name in known if name in jobs]
