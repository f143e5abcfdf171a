"""Runs jobs side by side in lanes.

Lab tests wait most of the time, so several files run at once, and compilers and simulations use the rest of the processors at a lower
priority. Virtual machines take a whole processor each: they start when the other lab tests are over. Phases bring
the results that matter most forward: no job starts while one of an earlier phase waits.
"""

import os
import time
from collections.abc import Sequence
from pathlib import Path

from job import CORES, Execution, Job
from reports import Result
from tally import Tally, judge

LANES = {"compute": CORES, "unit": 1, "lab": 8, "machines": 2, "downloads": 1}
# A lab file may exceed its lane, up to this total, after a sample in which the processors were idle for this share of the time.
LAB_MAX, IDLE_SHARE, SAMPLE_S = 14, 0.2, 2
SILENCE_S = 20  # after this time without a result, the running jobs are named


def idle_seconds() -> float:
    """Since the machine started, as an average of its processors."""
    return float(Path("/proc/uptime").read_text().split()[1]) / (os.cpu_count() or 1)


class Schedule:
    def __init__(self, jobs: Sequence[Job], tally: Tally) -> None:
        self.waiting = list(jobs)
        self.running: list[Execution] = []
        self.postponed: list[Job] = []
        self.finished = 0
        self.passed: dict[str, bool] = {}
        self.tally = tally
        self.last_output = time.monotonic()
        self.sample = (time.monotonic(), idle_seconds())

    def has_room_for(self, job: Job) -> bool:
        size = sum(execution.job.size for execution in self.running if execution.job.lane == job.lane) + job.size
        began, idle_s = self.sample
        if size <= LANES[job.lane]:
            return True
        if job.lane != "lab" or size > LAB_MAX or time.monotonic() - began < SAMPLE_S:
            return False
        self.sample = (time.monotonic(), idle_seconds())
        return self.sample[1] - idle_s > IDLE_SHARE * (self.sample[0] - began)

    def has_time_for(self, job: Job) -> bool:
        """Is asked once, when the job could start. If not, it is postponed with the jobs that need it."""
        return True

    def record(self, job: Job, results: list[Result], wall_s: float = 0.0, cpu_s: float = 0.0) -> None:
        for result in results:
            self.tally.add(result)
        self.passed[job.name] = all(result.verdict != "failed" for result in results)

    def refuse(self, job: Job, why: str) -> None:
        self.waiting.remove(job)
        self.record(job, [Result(job.name, "failed", why)])

    def postpone(self, job: Job) -> None:
        self.waiting.remove(job)
        self.postponed.append(job)

    def collect(self) -> None:
        for execution in [execution for execution in self.running if execution.is_over()]:
            self.running.remove(execution)
            self.finished += 1
            self.record(execution.job, judge(execution), execution.ended - execution.began, execution.cpu_s)
            print(f"        {execution.job.name}: {execution.ended - execution.began:.1f} s, {execution.cpu_s:.1f} s of processor time", flush=True)
            self.last_output = time.monotonic()

    def show_progress(self) -> None:
        now = time.monotonic()
        if self.running and now - self.last_output >= SILENCE_S:
            names = ", ".join(f"{execution.job.name} ({now - execution.began:.0f} s)" for execution in self.running)
            print(f"        running: {names}; {self.finished} jobs are done, {len(self.waiting)} wait", flush=True)
            self.last_output = now

    def fill(self, lane: str) -> None:
        """Starts the lane's jobs in order; one whose prerequisites are not over lets later ones pass."""
        phase = min((job.phase for job in self.waiting), default=0)
        due, running = [job for job in self.waiting if job.phase == phase], [execution.job for execution in self.running]
        if lane == "machines" and any(job.lane == "lab" for job in [*due, *running]):
            return
        if lane == "lab" and any(job.lane == "machines" for job in running):
            return
        for job in [job for job in due if job.lane == lane]:
            if failed := [name for name in job.needs if self.passed.get(name) is False]:
                self.refuse(job, f"not run, because it needs a job that failed: {failed[0]}")
            elif any(other.name in job.needs for other in self.postponed):
                self.postpone(job)
            elif all(name in self.passed for name in job.needs):
                if not self.has_room_for(job):
                    return
                if self.has_time_for(job):
                    self.running.append(Execution(job))
                    self.waiting.remove(job)
                else:
                    self.postpone(job)

    def run(self) -> None:
        try:
            while self.waiting or self.running:
                self.collect()
                before = len(self.waiting)
                for lane in LANES:
                    self.fill(lane)
                if self.waiting and not self.running and len(self.waiting) == before:
                    self.refuse(self.waiting[0], f"cannot start; it needs: {', '.join(self.waiting[0].needs)}")
                self.show_progress()
                time.sleep(0.1)
        finally:
            for execution in self.running:
                execution.stop()
