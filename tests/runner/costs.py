"""Stores what each job took when it last passed, and estimates from that what a selection will take."""

import json
from collections.abc import Sequence
from dataclasses import asdict, dataclass

from choose import names_in
from job import BUILD, CORES, Job, write_json
from reports import UNREADABLE

COSTS = BUILD / "costs.json"
BUSY = 0.85  # the share of the processors that a run uses
# Rough processor times of a lab job that has not run here yet.
FILE_S, TEST_S, MACHINE_S = 3.0, 1.5, 45.0


@dataclass
class Cost:
    job: str
    stage: str
    tests: int  # a job has one entry for each number of tests that it ran with
    wall_s: float
    cpu_s: float


def load() -> list[Cost]:
    try:
        return [Cost(**entry) for entry in json.loads(COSTS.read_text(encoding="utf-8"))]
    except (FileNotFoundError, ValueError, TypeError):
        return []


def count(job: Job) -> int:
    try:
        return len(names_in([job]))
    except UNREADABLE:  # ctest cannot name the tests without a configured build
        return 1


def store(job: Job, wall_s: float, cpu_s: float) -> None:
    """A build keeps its highest cost, because most of its runs find nothing to do."""
    cost = Cost(job.name, job.stage, count(job), round(wall_s, 1), round(cpu_s, 1))
    stored = {(entry.job, entry.tests): entry for entry in load()}
    if job.stage != "build" or cost.cpu_s >= stored.get((cost.job, cost.tests), cost).cpu_s:
        stored[cost.job, cost.tests] = cost
        write_json(COSTS, [asdict(stored[key]) for key in sorted(stored)])


def expected(job: Job, stored: Sequence[Cost]) -> Cost | None:
    """Scales the entry with the nearest number of tests."""
    entries = [entry for entry in stored if entry.job == job.name]
    if not entries:
        return None
    tests = count(job)
    nearest = min(entries, key=lambda entry: abs(entry.tests - tests))
    share = tests / max(nearest.tests, 1)
    return Cost(job.name, job.stage, tests, nearest.wall_s * share, nearest.cpu_s * share)


def guessed_cpu_s(job: Job) -> float:
    return FILE_S + count(job) * (MACHINE_S if job.lane == "machines" else TEST_S) if job.stage == "lab" else 0.0


def estimated_minutes(jobs: Sequence[Job], stored: Sequence[Cost]) -> float:
    return sum(cost.cpu_s if (cost := expected(job, stored)) else guessed_cpu_s(job) for job in jobs) / (CORES * BUSY * 60)


def print_row(name: str, tests: object, wall: str, cpu: str) -> None:
    print(f"{name:60} {tests:>6} {wall:>8} {cpu:>10}")


def print_stored() -> None:
    stored = load()
    if not stored:
        print(f"No job has passed here yet. Each run stores the cost of its jobs in {COSTS}.")
        return
    print_row("job", "tests", "took (s)", "CPU (s)")
    for cost in sorted(stored, key=lambda cost: -cost.cpu_s):
        print_row(cost.job, cost.tests, f"{cost.wall_s:.1f}", f"{cost.cpu_s:.1f}")


def print_estimate(jobs: Sequence[Job]) -> None:
    stored, guessed, unknown = load(), 0, 0
    print_row("job", "tests", "took (s)", "CPU (s)")
    for job in jobs:
        if cost := expected(job, stored):
            print_row(job.name, cost.tests, f"{cost.wall_s:.1f}", f"{cost.cpu_s:.1f}")
        else:
            guess = guessed_cpu_s(job)
            guessed, unknown = guessed + bool(guess), unknown + (not guess)
            print_row(job.name, count(job), "-", f"~{guess:.0f}" if guess else "-")
    print(f"{len(jobs)} jobs, {sum(count(job) for job in jobs if job.stage == 'lab')} lab tests: "
          f"about {estimated_minutes(jobs, stored):.0f} minutes on {CORES} cores")
    if guessed or unknown:
        print(f"No cost is stored for {guessed + unknown} jobs. The sum has a guess for {guessed} lab jobs (~), and nothing for {unknown} others.")
