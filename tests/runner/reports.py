"""Reads the JUnit files of pytest and ctest, and the cases of cmocka programs inside ctest's."""

import re
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Literal, Protocol
from xml.etree import ElementTree

from collect import Collected

CMOCKA_PLAN = re.compile(r"\[=+\] (?:\S+: )?Running (\d+) test")
CMOCKA_LINE = re.compile(r"\[ +(RUN|OK|SKIPPED) +\] (.*)")
CMOCKA_FAILURE = re.compile(r"\[ +(FAILED|ERROR) +\]")


@dataclass
class Result:
    name: str
    verdict: Literal["passed", "failed", "skipped"]
    why: str = ""
    seconds: float = 0.0
    count: int = 1  # a cmocka program that passes stands for its cases


class Report(Protocol):
    """The tests that a job is to run, and the file that gets their results."""

    @property
    def path(self) -> Path: ...

    def only(self, wanted: Callable[[str], bool]) -> "Report":
        """A report of the tests whose names are wanted. It may have none."""

    def names(self) -> list[str]:
        """The names of the tests, as their results will have them."""

    def arguments(self) -> list[str]:
        """The last words of the job's command, which select the tests."""

    def read(self) -> list[Result]:
        """The results in the file, with a failure if there are fewer than tests. Raises one of UNREADABLE."""


UNREADABLE = (OSError, ElementTree.ParseError, subprocess.CalledProcessError)


def cases(path: Path) -> list[ElementTree.Element]:
    """pytest writes a case without a name for a test that was interrupted."""
    return [case for case in ElementTree.parse(path).getroot().iter("testcase") if case.get("name")]


def result_of(name: str, case: ElementTree.Element) -> Result:
    seconds = float(case.get("time") or 0)
    problems = [*case.findall("failure"), *case.findall("error")]
    skipped = case.find("skipped")
    # ctest reports a program that it cannot start as skipped, with the status "notrun".
    if problems or case.get("status", "run") != "run":
        texts = [text for part in case if part.tag != "properties" for text in (part.get("message"), part.text) if text]
        return Result(name, "failed", "\n".join(texts), seconds)
    if skipped is not None:
        return Result(name, "skipped", skipped.get("message") or "no reason given", seconds)
    return Result(name, "passed", seconds=seconds)


def shortfall(name: str, reported: int, expected: int) -> list[Result]:
    if expected == 0:
        return [Result(name, "failed", "it has no tests")]
    return [Result(name, "failed", f"only {reported} of {expected} tests have a result")] if reported < expected else []


def cmocka_results(program: Result, output: str) -> list[Result]:
    """Of a program that exited with 0. It does that after skip(), after an early exit(0) and after a failed group teardown."""
    if CMOCKA_FAILURE.search(output):
        return [Result(program.name, "failed", output, program.seconds)]
    running, passed, skipped = None, 0, []
    for word, name in CMOCKA_LINE.findall(output):
        if word == "RUN":
            running = name
        elif name == running:  # the summary names skipped cases again
            running = None
            if word == "OK":
                passed += 1
            else:
                skipped.append(Result(f"{program.name}.{name}", "skipped", "the case called skip()"))
    expected = sum(int(count) for count in CMOCKA_PLAN.findall(output))
    return [*([Result(program.name, "passed", seconds=program.seconds, count=passed)] if passed else []), *skipped,
            *shortfall(program.name, passed + len(skipped), expected)]


@dataclass
class PytestReport:
    path: Path
    prefix: str
    tests: Sequence[Collected]

    def only(self, wanted: Callable[[str], bool]) -> "PytestReport":
        return replace(self, tests=[test for test, name in zip(self.tests, self.names()) if wanted(name)])

    def names(self) -> list[str]:
        return [f"{self.prefix}.{test.name}" for test in self.tests]

    def arguments(self) -> list[str]:
        return [f"--junitxml={self.path}", *(f"{test.file}::{test.name}" for test in self.tests)]

    def read(self) -> list[Result]:
        results = [result_of(f"{self.prefix}.{case.get('name')}", case) for case in cases(self.path)]
        return results + shortfall(self.prefix, len({result.name for result in results}), len(self.tests))


@dataclass
class CtestReport:
    path: Path
    name: str  # of the job
    selection: Sequence[str | Path]  # the ctest command that selects the tests, without -R
    chosen: Sequence[str] | None = None  # None: all of the selection
    catalogue: Sequence[str | Path] | None = None  # lists the same tests before their build exists; None: the selection does

    def only(self, wanted: Callable[[str], bool]) -> "CtestReport":
        return replace(self, chosen=[name for name in self.names() if wanted(name)])

    def names(self) -> list[str]:
        return listed(self.catalogue or self.selection) if self.chosen is None else list(self.chosen)

    def arguments(self) -> list[str]:
        # CMake's regular expressions allow only nine groups, and no name of a test has a special character other than a dot.
        return [] if self.chosen is None else ["-R", "|".join(f"^{name}$" for name in self.chosen)]

    def read(self) -> list[Result]:
        results, programs = [], cases(self.path)
        for case in programs:
            result = result_of(case.attrib["name"], case)
            is_cmocka = result.verdict == "passed" and result.name.startswith("unit/")
            results += cmocka_results(result, case.findtext("system-out") or "") if is_cmocka else [result]
        return results + shortfall(self.name, len(programs), len(listed(self.selection) if self.chosen is None else self.chosen))


def listed(ctest: Sequence[str | Path]) -> list[str]:
    listing = subprocess.run([*ctest, "--show-only"], text=True, capture_output=True, check=True).stdout
    return re.findall(r"^ *Test +#\d+: (\S+)", listing, re.M)
