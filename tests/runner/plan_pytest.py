"""Makes jobs of pytest files. The marks of each test (tests/lab/conftest.py) decide its lane, its build and the size that includes it."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path

from collect import Collected
from job import BUILD, DAY, PYTHON, Job
from reports import PytestReport

PROGRAMS, ASAN, GUEST = "build/programs", "build/asan", "build/guest"  # names of jobs
PACKAGE_TEST, CONTAINER_TEST, ARM64_TEST = "test_package", "test_container", "test_arm64"  # belong to the stage "packages"
# These start first, so that none of them is left to run alone at the end.
LONGEST = ["test_upgrade", "test_nodes", "test_durable", "test_chaos", "test_service", "test_imported_site", "test_takeover", "test_clients",
           "test_hostile", "test_webhook", "test_install", "test_boot_storm", "test_loaders", "test_ipxe_releases", "test_retry", "test_root_boot"]
LONG = {"PXE_STORM": "500", "PXE_RETRIES": "3", "PXE_DURABLE_ROUNDS": "50", "PXE_UPGRADES": "30", "PXE_INSTALLS": "all", "PXE_ROOTS": "all",
        "PXE_LARGE": "all", "PXE_CUTS": "200"}


def pytest_job(stage: str, name: str, tests: Sequence[Collected], *options: str) -> Job:
    """Runs the files of these tests; the options select exactly these."""
    report = PytestReport(BUILD / "reports" / f"{name.replace('/', '-')}.xml", name, len(tests))
    words: list[str | Path] = [PYTHON, "-m", "pytest", "-q", "-p", "no:cacheprovider", f"--junitxml={report.path}"]
    return Job(stage, name, [*words, *sorted({test.file for test in tests}), *options], report=report, timeout_s=3600,
               env={"PYTHONDONTWRITEBYTECODE": "1"})


def lab_job(stage: str, name: str, tests: Sequence[Collected], build: str, *options: str) -> Job:
    job = pytest_job(stage, name, tests, *options)
    job.lane = "machines" if "vm" in tests[0].marks else "lab"
    job.needs = [build, GUEST, *sorted({need for test in tests for need in test.marks.get("needs", [])})]
    job.env |= {"PXE_BUILD": str(BUILD.parent / build), "PXE_GUEST": str(BUILD.parent / GUEST)}
    job.real_time = True
    return job


def file_jobs(tests: Sequence[Collected], full: bool) -> Iterator[Job]:
    """Of one file: its tests without and with virtual machines, and those that run under sanitizers."""
    name = f"lab/{tests[0].file.stem}"
    chosen = [test for test in tests if full or "full" not in test.marks]
    plain = [test for test in chosen if full or "sanitized" not in test.marks]
    size = "" if full else " and not full"
    plain_size = "" if full else f"{size} and not sanitized"
    if group := [test for test in plain if "vm" not in test.marks]:
        yield lab_job("lab", name, group, PROGRAMS, "-m", f"not vm{plain_size}")
    if group := [test for test in plain if "vm" in test.marks]:
        yield lab_job("lab", f"{name}+vm", group, PROGRAMS, "-m", f"vm{plain_size}")
    if group := [test for test in chosen if "sanitized" in test.marks]:
        yield lab_job("lab", f"{name}+asan", group, ASAN, "-m", f"sanitized{size}", "--sanitized")


def lab_jobs(tests: Sequence[Collected], full: bool, long: bool) -> Iterator[Job]:
    files = sorted({test.file for test in tests if test.file.stem not in (PACKAGE_TEST, CONTAINER_TEST, ARM64_TEST)})
    files.sort(key=lambda file: LONGEST.index(file.stem) if file.stem in LONGEST else len(LONGEST))
    jobs = [job for file in files for job in file_jobs([test for test in tests if test.file == file], full)]
    for job in sorted(jobs, key=lambda job: ASAN not in job.needs):  # their build is ready late: they take the next free slot
        job.timeout_s = DAY if long else job.timeout_s
        yield job


def ask_for_long_tests() -> None:
    """Before the collection, because these variables add tests."""
    for name, value in LONG.items():
        os.environ.setdefault(name, value)
