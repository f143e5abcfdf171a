"""Remembers the tests that failed, for tests/run --failed. A test stays on the list until it has run again without failing."""

import json
from collections.abc import Callable, Sequence
from pathlib import Path

from choose import names_in, narrowed, with_prerequisites
from job import Job, Tier, write_json
from reports import Result

Failure = tuple[str, str]  # the name of a job, and of one of its tests; or the job's name twice, if it failed as a whole
Failures = dict[Failure, Tier]  # with the size of the job, because a job of the same name may do less in a smaller run


def load(path: Path) -> Failures:
    return {(job, name): Tier[tier] for job, name, tier in json.loads(path.read_text(encoding="utf-8"))} if path.exists() else {}


def save(path: Path, failures: Failures) -> None:
    write_json(path, sorted((*failure, tier.name) for failure, tier in failures.items()))


def updated(before: Failures, results: Sequence[tuple[Job, Result]]) -> Failures:
    after = dict(before)
    for job, result in results:
        if not job.is_part and job.tier >= before.get((job.name, job.name), Tier.SHORT):
            after.pop((job.name, job.name), None)
        # A single test is the same in all sizes, except that --long gives it more rounds.
        if result.name != job.name and (job.tier == Tier.LONG or before.get((job.name, result.name)) != Tier.LONG):
            after.pop((job.name, result.name), None)
    for job, result in results:
        if result.verdict == "failed":
            after[job.name, result.name] = max(job.tier, after.get((job.name, result.name), Tier.SHORT))
    return after


def existing(failures: Failures, jobs: Sequence[Job]) -> Failures:
    """Without the tests that were renamed or removed, which could never pass."""
    concerned = {job for job, _ in failures}
    known = {(job.name, name) for job in jobs if job.name in concerned for name in (job.name, *names_in([job]))}
    return {failure: tier for failure, tier in failures.items() if failure in known}


def jobs_for(failures: Failures, plan: Callable[[Tier], list[Job]], largest: Tier) -> list[Job]:
    """The failed tests with their prerequisites. A job that failed as a whole runs in the size in which it failed."""
    jobs = plan(largest)
    sizes = {job: max(tier for (other, _), tier in failures.items() if other == job) for job, name in failures if job == name}
    whole = {job.name: job for tier in set(sizes.values()) for job in plan(tier) if sizes.get(job.name) == tier}
    concerned = {job for job, _ in failures}
    chosen = [whole.get(job.name, job) for job in jobs if job.name in concerned]
    return with_prerequisites(jobs, narrowed(chosen, lambda job, name: (job.name, name) in failures))
