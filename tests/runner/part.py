"""Runs one part of a run: all remaining jobs, or those that fit into a time budget."""

import math
import time
from collections.abc import Sequence

import costs
import failures
import origin
from job import BUILD, Job
from progress import Progress, require_same
from reports import Result
from schedule import Schedule
from tally import Tally

FAILED = BUILD / "failures.json"


class Part(Schedule):
    def __init__(self, jobs: Sequence[Job], progress: Progress, minutes: float | None) -> None:
        super().__init__(progress.remaining(jobs), Tally())
        again = {job.name for job in self.waiting}
        self.passed = {done.name: done.has_passed for done in progress.done.values() if done.name not in again}
        self.progress, self.stored = progress, costs.load()
        self.deadline = math.inf if minutes is None else time.monotonic() + 60 * minutes
        self.has_advanced = False

    def has_time_for(self, job: Job) -> bool:
        """Each part starts at least one new job, so that a run ends with any budget."""
        if self.has_advanced and self.deadline != math.inf:
            cost = None if job.stage == "build" else costs.expected(job, self.stored)
            return time.monotonic() + (cost.wall_s if cost else 0) < self.deadline
        self.has_advanced |= job.key not in self.progress.done
        return True

    def record(self, job: Job, results: list[Result], wall_s: float = 0.0, cpu_s: float = 0.0) -> None:
        super().record(job, results)
        failures.save(FAILED, failures.updated(failures.load(FAILED), [(job, result) for result in results]))
        if not self.progress.is_edited and (edited := origin.differences(self.progress.source, origin.of_source())):
            if self.progress.parts > 1 or self.deadline != math.inf:
                require_same(edited)
            self.progress.is_edited = True  # a run in one piece goes on, as a build does
        self.progress.add(job, results, wall_s, cpu_s)
        if self.passed[job.name]:
            costs.store(job, wall_s, cpu_s)

    def run(self) -> None:
        self.progress.parts += 1
        self.progress.save()
        super().run()
