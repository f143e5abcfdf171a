"""Decides what passed, prints it as it happens, and counts it."""

import re

from job import Execution
from reports import UNREADABLE, Result

WHY = re.compile(r"^(\[ *(ERROR|LINE|FAILED) *\]|E  )|Sanitizer: |[Aa]ssertion .* failed")  # of cmocka, pytest, sanitizers, assert()
SHOWN_LINES = 120


def reasons(text: str, limit: int) -> list[str]:
    """The first lines that name a cause, or else the last line."""
    lines = text.strip().splitlines() or ["no output"]
    return [line.strip() for line in lines if WHY.search(line)][:limit] or lines[-1:]


def excerpt(text: str) -> str:
    """The causes first, because a CI log may be truncated; then the last lines."""
    lines = text.strip().splitlines()
    if len(lines) > SHOWN_LINES:
        lines = ["...", *lines[-SHOWN_LINES:]]
    return "\n".join("        " + line for line in reasons(text, 10) + lines)


def shortened(text: str) -> str:
    """What the last lines of a run show of a result's text."""
    return reasons(text, 1)[0][:200] if text else ""


def judge(execution: Execution) -> list[Result]:
    """The results of a job that is over. A timeout or a non-zero exit code always gives a failure, whatever the report says."""
    job, output, seconds = execution.job, execution.output(), execution.ended - execution.began
    results = [] if job.report or execution.timed_out or execution.code != 0 else [Result(job.name, "passed", seconds=seconds)]
    if job.report:
        try:
            results = job.report.read()
        except UNREADABLE as error:
            results = [Result(job.name, "failed", f"{output}\nexit code {execution.code}, and no readable report: {error}", seconds)]
    if execution.timed_out:
        results.append(Result(job.name, "failed", f"{output}\ntimed out after {job.timeout_s:g} s", seconds))
    elif execution.code != 0 and not any(result.verdict == "failed" for result in results):
        results.append(Result(job.name, "failed", f"exit code {execution.code}\n{output}", seconds))
    return results


class Tally:
    def __init__(self) -> None:
        self.passed = 0
        self.failed: list[str] = []
        self.skipped: list[str] = []

    def count(self, result: Result) -> None:
        if result.verdict == "passed":
            self.passed += result.count
        else:
            (self.skipped if result.verdict == "skipped" else self.failed).append(f"{result.name}: {shortened(result.why) or 'no output'}")

    def add(self, result: Result) -> None:
        self.count(result)
        if result.verdict == "passed":
            print(f"  ok    {result.name} ({f'{result.count} cases, ' if result.count > 1 else ''}{result.seconds:.1f} s)", flush=True)
        elif result.verdict == "skipped":
            print(f"  skip  {result.name}: {result.why}", flush=True)
        else:
            print(f"  FAIL  {result.name} ({result.seconds:.1f} s)\n{excerpt(result.why)}", flush=True)

    def print_exceptions(self) -> None:
        for word, lines in (("failed", self.failed), ("skipped", self.skipped)):
            for line in lines:
                print(f"{word}: {line}")

    def conclude(self) -> int:
        """Prints the last lines of the run and returns its exit code."""
        if not (self.passed or self.failed):
            self.failed.append("tests/run: no test ran")
        self.print_exceptions()
        print(f"{self.passed} passed, {len(self.failed)} failed, {len(self.skipped)} skipped")
        return 1 if self.failed else 0
