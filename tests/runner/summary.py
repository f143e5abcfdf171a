"""The end of a run's output: where the time went, and which tests were left to larger runs."""

from collections.abc import Sequence

from choose import names_in
from collect import Collected
from job import Job, Tier
from plan import STAGES, all_jobs
from plan_pytest import tier_of
from progress import Progress

COSTLIEST = 10


def print_costs(progress: Progress) -> None:
    finished = progress.done.values()
    print(f"{'costliest jobs':50} {'took':>5} {'processor':>10}   (s)")
    for job in sorted(finished, key=lambda job: -job.cpu_s)[:COSTLIEST]:
        print(f"{job.name:50} {job.wall_s:5.0f} {job.cpu_s:10.0f}")
    print(f"{'stage':10} {'from':>5} {'to':>5} {'processor':>10}   (s)")
    for stage in STAGES:
        if ran := [job for job in finished if job.stage == stage]:
            first, last = min(job.began_s for job in ran), max(job.began_s + job.wall_s for job in ran)
            print(f"{stage:10} {first:5.0f} {last:5.0f} {sum(job.cpu_s for job in ran):10.0f}")
    parts = f"   in {progress.parts} parts" if progress.parts > 1 else ""
    print(f"{'all':10} {0:5} {progress.elapsed_s:5.0f} {sum(job.cpu_s for job in finished):10.0f}{parts}")


def print_left_by_gate(jobs: Sequence[Job], since: str) -> None:
    if jobs:
        print(f"left to tests/run --changed {since}: {len(names_in(jobs))} lab tests that exceed the gate's time, in",
              ", ".join(sorted(job.name.removeprefix("lab/") for job in jobs)))


def print_left_out(lab: Sequence[Collected], own: Sequence[Collected], done: Tier) -> None:
    for tier in (Tier.FULL, Tier.RELEASE):
        if tier > done:
            tests = sum(tier_of(test).command == tier.command for test in lab)
            others = [job for job in all_jobs(lab, own, tier) if job.tier.command == tier.command and job.stage not in ("build", "lab")]
            stages = ", ".join(dict.fromkeys(job.stage for job in others))
            print(f"left to {tier.command}: {tests} of {len(lab)} lab tests, and {len(others)} other jobs ({stages})")
