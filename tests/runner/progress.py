"""Stores the results of an unfinished run after each job, so that tests/run --resume can continue it. Each selection of tests has one file."""

import hashlib
import json
import shlex
import time
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path

import origin
from job import BUILD, ROOT, Job, write_json
from origin import Origin
from reports import Result
from tally import shortened

RUNS = BUILD / "unfinished"
NAMED = 5  # differences in a message


class DifferentBuild(Exception):
    """The text names what has changed since the run began."""


def require_same(differences: Sequence[str]) -> None:
    if differences:
        raise DifferentBuild(", ".join(differences[:NAMED]) + (f", and {len(differences) - NAMED} more" if len(differences) > NAMED else ""))


@dataclass
class Done:
    """A job that is over. Its times count from the start of the run, without the pauses between its parts."""

    name: str
    stage: str
    began_s: float
    wall_s: float
    cpu_s: float
    results: list[Result]

    @property
    def has_passed(self) -> bool:
        return all(result.verdict != "failed" for result in self.results)


@dataclass
class Progress:
    words: list[str]  # the arguments that select the tests
    source: Origin
    settings: Origin
    packages: Origin
    builds: dict[str, Origin] = field(default_factory=dict)
    done: dict[str, Done] = field(default_factory=dict)  # by Job.key
    parts: int = 0
    elapsed_s: float = 0.0

    def __post_init__(self) -> None:
        self.is_edited = False  # the source has changed during the run, so no further result is stored
        self.zero = time.monotonic() - self.elapsed_s

    @property
    def command(self) -> str:
        return shlex.join(["tests/run", *self.words])

    def save(self) -> None:
        self.elapsed_s = time.monotonic() - self.zero
        if not self.is_edited:
            write_json(path_of(self.words), asdict(self))

    def check_origin(self) -> None:
        require_same([*origin.differences(self.source, origin.of_source()), *origin.differences(self.settings, origin.of_settings()),
                      *origin.losses(self.packages, origin.of_packages())])

    def remaining(self, jobs: Sequence[Job]) -> list[Job]:
        """The jobs without a result, and again the builds that they need: another command may have used those folders since."""
        todo = [job for job in jobs if job.key not in self.done]
        needed = {name for job in todo for name in job.needs}
        return [job for job in jobs if job.key not in self.done or (job.stage == "build" and job.name in needed and self.done[job.key].has_passed)]

    def add(self, job: Job, results: Sequence[Result], wall_s: float, cpu_s: float) -> None:
        done = Done(job.name, job.stage, time.monotonic() - wall_s - self.zero, wall_s, cpu_s,
                    [replace(result, why=shortened(result.why)) for result in results])
        if job.stage == "build" and done.has_passed:
            built = origin.of_build(ROOT / job.name)
            require_same(origin.losses(self.builds.setdefault(job.name, built), built))
        if job.key not in self.done or not done.has_passed:  # a repeated build keeps the times of the first
            self.done[job.key] = done
        self.save()

    def remove(self) -> None:
        path_of(self.words).unlink(missing_ok=True)


def path_of(words: Sequence[str]) -> Path:
    return RUNS / f"{hashlib.sha256(shlex.join(words).encode()).hexdigest()[:16]}.json"


def begin(words: Sequence[str]) -> Progress:
    return Progress(list(words), origin.of_source(), origin.of_settings(), origin.of_packages())


def unfinished() -> list[Progress]:
    """The newest first. A file that is damaged, or that another version of the runner wrote, holds no run."""
    runs = []
    for path in sorted(RUNS.glob("*.json"), key=lambda path: -path.stat().st_mtime_ns):
        try:
            stored = json.loads(path.read_text(encoding="utf-8"))
            for job in stored["done"].values():
                job["results"] = [Result(**result) for result in job["results"]]
            stored["done"] = {key: Done(**job) for key, job in stored["done"].items()}
            runs.append(Progress(**stored))
        except (ValueError, TypeError, KeyError):
            continue
    return runs
