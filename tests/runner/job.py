"""One command of the test run: how it starts, how it is ended, and what it used."""

import contextlib
import json
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from pathlib import Path

from reports import Report

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build"
CORES = len(os.sched_getaffinity(0))
PYTHON = "/usr/bin/python3"
DAY = 24 * 3600
REAL_TIME_NICE = -10  # as in pxed's systemd unit
GRACE_S = 60  # between SIGTERM and SIGKILL: a lab removes its namespaces in this time


class Tier(IntEnum):
    """The sizes of the test run. Each includes the ones before it."""

    SHORT = 0
    FULL = 1
    TARGETED = 2  # the tests from which a change or a pattern selects; no option runs this size as a whole
    RELEASE = 3
    LONG = 4

    @property
    def command(self) -> str:
        return "tests/run" if self == Tier.SHORT else f"tests/run --{(Tier.RELEASE if self == Tier.TARGETED else self).name.lower()}"


@dataclass
class Job:
    """Without a report the job is one test, which passes with exit code 0."""

    stage: str
    name: str
    words: Sequence[str | Path]
    lane: str = "compute"
    size: int = 1  # slots of its lane
    needs: Sequence[str] = ()  # names of jobs
    timeout_s: float = 7200  # at the lower priority, a job may have to wait for all virtual machines
    report: Report | None = None
    env: dict[str, str] = field(default_factory=dict)
    real_time: bool = False  # it depends on real clocks, so it runs at a higher priority than compilers and simulations
    tier: Tier = Tier.SHORT  # the smallest run that includes it
    is_part: bool = False  # it runs only some of its tests
    phase: int = 0  # it starts after the jobs of earlier phases have started. Two phases may have different tests of one job

    @property
    def key(self) -> str:
        return f"{self.phase} {self.name}"


def write_json(path: Path, value: object) -> None:
    """A runner that is killed leaves the old file or the new one."""
    path.parent.mkdir(parents=True, exist_ok=True)
    draft = path.with_suffix(f".{os.getpid()}.new")
    draft.write_text(json.dumps(value, indent=0), encoding="utf-8")
    draft.replace(path)


def set_priority(real_time: bool) -> None:
    """Linux weighs sessions first (autogroups), then the processes of a session. Containers may forbid both.

    No session is raised above the kernel's threads. They hold the lock that every change of an address needs, so a node would
    lose its service address while they are starved.
    """
    with contextlib.suppress(OSError):
        if real_time:
            os.setpriority(os.PRIO_PROCESS, 0, REAL_TIME_NICE)
        else:
            Path("/proc/self/autogroup").write_text(str(-REAL_TIME_NICE), encoding="ascii")


class Execution:
    """A started job, in a session of its own. `code` is None while it runs."""

    def __init__(self, job: Job) -> None:
        if job.report:
            job.report.path.parent.mkdir(parents=True, exist_ok=True)
            job.report.path.unlink(missing_ok=True)
        self.job = job
        self.code: int | None = None
        self.timed_out = False
        self.cpu_s = 0.0
        self.began = self.ended = time.monotonic()
        self.file = tempfile.TemporaryFile("w+", errors="replace")
        # Through env(1), a program that does not exist is a job that fails, and not an exception here.
        words = ["env", *job.words, *(job.report.arguments() if job.report else [])]
        # If the runner is killed, the guard's input ends, and it ends the job. Otherwise the job would disturb the run that is resumed.
        self.guard = subprocess.Popen(["sh", "-c", "read -r pid && { read -r _ || kill -TERM -$pid; }"], stdin=subprocess.PIPE,
                                      start_new_session=True)
        self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=self.file, stderr=self.file, cwd=ROOT,
                                        env={**os.environ, **job.env}, start_new_session=True, preexec_fn=self.prepare)

    def prepare(self) -> None:
        """Runs in the job's process before its command, so that the job is never without its guard."""
        assert self.guard.stdin
        os.write(self.guard.stdin.fileno(), b"%d\n" % os.getpid())
        set_priority(self.job.real_time)

    def reap(self) -> bool:
        """Like Popen.poll(), and records the processor time of the job and of the children that it waited for."""
        if self.code is None:
            pid, status, used = os.wait4(self.process.pid, os.WNOHANG)
            if pid:
                self.code = self.process.returncode = os.waitstatus_to_exitcode(status)
                self.cpu_s, self.ended = used.ru_utime + used.ru_stime, time.monotonic()
                self.guard.communicate(b"\n")
        return self.code is not None

    def is_over(self) -> bool:
        """Ends a job that is past its time limit."""
        if not self.reap() and time.monotonic() - self.began > self.job.timeout_s:
            self.timed_out = True
            self.stop()
        return self.code is not None

    def stop(self) -> None:
        if self.reap():
            return
        os.killpg(self.process.pid, signal.SIGTERM)
        deadline = time.monotonic() + GRACE_S
        while not self.reap():
            if time.monotonic() > deadline:
                os.killpg(self.process.pid, signal.SIGKILL)
            time.sleep(0.05)

    def output(self) -> str:
        """Once, when it is over."""
        with self.file:
            self.file.seek(0)
            return self.file.read()
