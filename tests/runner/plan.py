"""The jobs of the sizes of the test run, in the order in which each lane starts them."""

import os
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from collect import Collected
from job import BUILD, CORES, DAY, PYTHON, ROOT, Job, Tier
from plan_pytest import (ARM64_TEST, ASAN, CONTAINER_TEST, GUEST, GUEST_NODES_TEST, PACKAGE_TEST, PORTABLE_TEST, PROGRAMS, lab_job, lab_jobs,
                         needs_of, pytest_job, within)
from reports import CtestReport

STAGES = {"build": "gcc; warnings are errors. With --full: clang with ASan and UBSan, TSan, the fuzzers, releases from git",
          "runner": "tests of this runner and of the linters' file selection",
          "lab": "real daemons and real clients in network namespaces",
          "unit": "unit tests. With --full: also under ASan and UBSan",
          "sim": "simulations of the Raft core and of whole clusters, and the logs of the previous release. With --long: more seeds, planted bugs",
          "fuzz": "each fuzzer's corpus. With --full: under ASan and UBSan, and some seconds of fuzzing",
          "style": "the manual's commands; nothing is gone that the previous release had. Naming this stage also runs the linters",
          "lint": "linters and type checkers, and the packet codecs under ASan and UBSan; the short run has them only with --lint",
          "demo": "(--full) the demo, as its reader runs it",
          "threads": "(--full) tests of code that runs on several threads, under TSan",
          "cmake": "(--release) cmake and ctest with their defaults, as an ordinary user",
          "debian13": "(--release) gcc and libraries of Debian 13 in a root tree; unit tests of what uses libraries",
          "packages": "(--release) packages for Debian 12 and 13, reproducible, installed and upgraded under systemd; the container image; arm64"}
DEV, TSAN, FUZZ, DEBIAN13 = "build/dev", "build/tsan", "build/fuzz", "build/debian13"  # a build's job has the name of its folder
DEV_TARGETS = "pxed pxectl reference print_openapi cluster_sim raft_sim golden_replay golden_cuts unit_programs fuzzers"
SANITIZED = ["-DCMAKE_C_COMPILER=clang", "-DCMAKE_BUILD_TYPE=Sanitized"]
LINT = [PYTHON, "tests/runner/lint.py"]
TIDY_FILES = 10  # of the short run with --lint, whose time must not depend on the size of the last commits
LEFT_OUT_OF_13 = "^unit/store/(model|raft|replica)/|/(kv_check|kv_rate|tftp_takeover)_test$"  # they use no library, or take long


def from_tier(tier: Tier, *jobs: Job) -> Iterator[Job]:
    return (replace(job, tier=tier) for job in jobs)


def build(name: str, *options: str, targets: str = "all") -> Job:
    return Job("build", name, ["deploy/build", Path(name).name, *options], size=CORES, env={"PXE_TARGET": targets})


def ctest(stage: str, name: str, folder: str, *selection: str, inside: Sequence[str | Path] = (), real_time: bool = True) -> Job:
    """Tests in real time mostly wait, so they have a lane of their own. cmocka's cases are read from the output."""
    report = CtestReport(ROOT / folder / f"{name.replace(' ', '-')}.xml", name,
                         [*inside, "ctest", "--test-dir", ROOT / folder, *selection],
                         catalogue=["ctest", "--test-dir", ROOT / DEV, *selection] if folder in (ASAN, TSAN, DEBIAN13) else None)
    parallel = CORES + 2 if real_time else CORES
    return Job(stage, name, [*report.selection, f"-j{parallel}", "--output-on-failure", "--test-output-size-passed", "16000000",
                             "--output-junit", report.path], needs=[folder], report=report, real_time=real_time,
               lane="unit" if real_time else "compute", size=1 if real_time else CORES)


def upgrade_builds(lab: Sequence[Collected]) -> Iterator[Job]:
    """The releases that lab tests run, and this tree with one feature level more."""
    for name in needs_of(lab):
        if re.fullmatch(r"build/[\d.]+", name):
            yield Job("build", name, ["deploy/build-release", Path(name).name], size=CORES, tier=Tier.FULL)
    level, = re.findall(r"#define PXE_LEVEL_MAX (\d+)", (ROOT / "proto" / "rule" / "rule_level.c").read_text(encoding="utf-8"))
    next_level = build("build/next", f"-DPXE_LEVEL_MAX={int(level) + 1}", targets="pxed pxectl")  # grouped like build/dev, so the cache has it
    yield replace(next_level, tier=Tier.RELEASE)


def fuzz_jobs(long: bool) -> Iterator[Job]:
    """Fuzzing starts from the corpus and from what earlier runs left in build/found. Only a longer run takes a new seed."""
    seconds = int(os.environ.get("PXE_FUZZ_SECONDS", 600 if long else 3))
    seed = 0 if long or "PXE_FUZZ_SECONDS" in os.environ else 1
    folder = ROOT / "tests" / "fuzz"
    yield build(FUZZ, *SANITIZED, "-DPXE_SANITIZE=address,undefined", "-DPXE_TESTS=OFF", "-DPXE_FUZZ=ON", targets="fuzzers")
    for source in sorted(folder.glob("*_fuzz.c")):
        found = BUILD / "found" / source.stem
        found.mkdir(parents=True, exist_ok=True)
        yield Job("fuzz", f"fuzz/{source.stem}", [ROOT / FUZZ / "tests" / "fuzz" / source.stem, "-max_len=4096", "-timeout=10",
                                                  f"-artifact_prefix={found}/", f"-max_total_time={seconds}", f"-seed={seed}", found,
                                                  folder / "corpus" / source.stem.removesuffix("_fuzz")],
                  needs=[FUZZ], timeout_s=seconds + 120, real_time=True, env={"LSAN_OPTIONS": f"suppressions={folder / 'lsan.supp'}"})


def lint_jobs(tier: Tier) -> Iterator[Job]:
    scope = {Tier.LONG: "deep", Tier.RELEASE: "all"}.get(tier, "recent")
    most = ["--most", str(TIDY_FILES)] if tier == Tier.SHORT else []
    for tool in ("clang-format", "flake8", "mypy", "shellcheck"):
        yield Job("lint", tool, [*LINT, tool])
    yield Job("lint", "tsc", [*LINT, "tsc"], needs=[DEV])
    yield Job("lint", "clang-tidy", [*LINT, "clang-tidy", "--scope", scope, *most], size=CORES, needs=[ASAN], tier=tier)


def style_jobs() -> Iterator[Job]:
    yield Job("style", "functions of the web page", ["node", "--test", *sorted(ROOT.glob("tests/unit/node/manage/web/*_test.mjs"))])
    yield Job("style", "a test for each quirk of the field", [PYTHON, "tests/checks/field.py"])
    yield Job("style", "no code for programs before the previous release", [PYTHON, "tests/checks/old_programs.py"])
    yield Job("style", "files of releases are as they were", ["sha256sum", "--check", "--quiet", "tests/released.sha256"])
    yield Job("style", "what users of releases rely on is there", ["tests/surface/surface", DEV, "check"], needs=[DEV])
    yield Job("style", "commands and links of the pages are right", [PYTHON, "tests/checks/docs.py", ROOT / DEV], needs=[DEV])
    for suite in ("cluster", "raft"):
        yield Job("style", f"planted bugs of {suite} match the source", [PYTHON, "tests/sim/mutants.py", suite, "--build", ROOT / DEV, "--check"],
                  needs=[DEV])
    yield Job("style", "dashboard and alerts name what there is", [PYTHON, "tests/checks/metrics.py", ROOT / DEV], needs=[DEV])


def debian13_jobs() -> Iterator[Job]:
    inside = ROOT / "tests" / "on-debian-13"
    yield Job("debian13", "root tree of Debian 13", ["deploy/debian-tree", "trixie"], lane="downloads")
    yield Job("debian13", DEBIAN13, [inside, "deploy/build", "debian13", "-DCMAKE_BUILD_TYPE=Release", "-DCMAKE_C_FLAGS_RELEASE=-O2"],
              size=CORES, needs=["root tree of Debian 13"])
    yield ctest("debian13", "unit tests on Debian 13", DEBIAN13, "-C", "full", "-L", "unit", "-E", LEFT_OUT_OF_13, inside=[inside])


def package_jobs(tests: Sequence[Collected], long: bool) -> Iterator[Job]:
    """They are installed on Debian 12, and in a long run on 13."""
    for number, suite in ((12, "bookworm"), (13, "trixie")):
        packages = f"packages for Debian {number}"
        yield Job("packages", packages, ["deploy/package", suite], size=CORES, needs=[f"root tree of Debian {number}"])
        if number == 12 or long:
            yield Job("packages", f"{packages}, made again of an archive", ["tests/same-packages", suite], size=CORES, needs=[packages])
            job = lab_job("packages", f"lab/{PACKAGE_TEST}+{suite}", [test for test in tests if test.file.stem == PACKAGE_TEST], PROGRAMS)
            yield replace(job, lane="downloads", needs=[*job.needs, packages], env={**job.env, "PXE_PACKAGES": suite})
    yield Job("packages", "container image", ["deploy/container/build", "bookworm", "build/packages/bookworm"], lane="downloads",
              needs=["packages for Debian 12"])
    yield replace(lab_job("packages", f"lab/{CONTAINER_TEST}", [test for test in tests if test.file.stem == CONTAINER_TEST], PROGRAMS),
                  lane="machines")
    yield Job("packages", "root tree for arm64", ["deploy/debian-tree", "bookworm", "arm64"], lane="downloads", needs=["root tree of Debian 12"])
    yield Job("packages", "packages for arm64", ["deploy/package", "--arch", "arm64", "bookworm"], size=CORES, needs=["root tree for arm64"])
    yield Job("packages", "portable packages for arm64", ["deploy/package", "--arch", "arm64", "portable"], size=CORES, needs=["root tree for arm64"])
    # In the lane "lab", they would hold back all virtual machines until the last build has ended.
    for name in (ARM64_TEST, PORTABLE_TEST, GUEST_NODES_TEST):
        yield replace(lab_job("packages", f"lab/{name}", [test for test in tests if test.file.stem == name], PROGRAMS), lane="downloads")


def campaigns() -> Iterator[Job]:
    """What --long adds: hours."""
    dev = ROOT / DEV
    yield replace(ctest("sim", "further seeds and all planted bugs", DEV, "-C", "full", "-L", "long", real_time=False), timeout_s=DAY)
    yield Job("sim", "100 000 seeds of the Raft core", [dev / "tests" / "sim" / "raft" / "raft_sim", "--mode", "all", "--seeds", "1-100000"],
              needs=[DEV], timeout_s=DAY)
    yield Job("sim", "100 000 seeds of clusters", ["tests/sim/run", "--seeds", "1-100000", "--keep-going"], size=CORES, needs=[DEV], timeout_s=DAY)
    yield Job("sim", "50 000 seeds with the operator's ledger", ["tests/sim/run", "--mode", "stops", "--seeds", "10001-60000", "--keep-going"],
              size=CORES, needs=[DEV], timeout_s=DAY)
    yield Job("sim", "50 000 seeds with nodes that are half alive", ["tests/sim/run", "--mode", "faults", "--seeds", "10001-60000", "--keep-going"],
              size=CORES, needs=[DEV], timeout_s=DAY)
    yield Job("sim", "planted bugs by tests and by simulation", ["tests/sim/mutants.py", "raft", "--build", dev, "--seeds", "600", "--search"],
              size=CORES, needs=[DEV], timeout_s=DAY)
    yield Job("lab", "an hour of faults", ["tests/chaos", "--minutes", "60", "--build", dev], lane="lab", needs=[DEV], timeout_s=DAY, real_time=True)
    yield Job("lab", "100 boots that lose a node", ["tests/boot-storm", "--boots", "100", "--build", dev, "--guest", ROOT / GUEST],
              lane="machines", needs=[DEV, GUEST], timeout_s=DAY, real_time=True)


def all_jobs(lab: Sequence[Collected], own: Sequence[Collected], tier: Tier) -> Iterator[Job]:
    """lab, own: the tests of tests/lab and of this folder. The list includes the jobs that are left to larger runs."""
    # The lab has a build folder of its own: relinking a program removes it for a moment, and the lab runs them all the time.
    yield build(PROGRAMS, targets="lab_programs")
    yield Job("build", GUEST, ["deploy/lab/guest", GUEST], lane="downloads")
    yield from upgrade_builds(lab)
    yield from from_tier(Tier.FULL, Job("build", "root file system", ["tests/root-tree", "bookworm"], lane="downloads"),
                         Job("build", "compute root",
                             ["tests/root-tree", "bookworm", "live-boot,systemd-sysv,openssh-server,dbus,munge,slurmd,slurmctld,slurm-client"],
                             lane="downloads"),
                         Job("build", "cloud image", ["tests/cloud-image"], lane="downloads"))
    yield from from_tier(Tier.TARGETED, Job("build", "root tree of Debian 12", ["deploy/debian-tree", "bookworm"], lane="downloads"),
                         Job("build", "portable packages", ["deploy/package", "portable"], size=CORES, needs=["root tree of Debian 12"]))
    yield from from_tier(Tier.RELEASE, Job("build", "NetworkManager image", ["tests/network-manager-image"], lane="downloads"))
    yield from lab_jobs(lab, tier)
    # The short run has no time to compile the whole product twice. It runs its tests on gcc's build, and --full repeats them with sanitizers.
    yield build(ASAN, *SANITIZED, "-DPXE_SANITIZE=address,undefined", "-DPXE_FUZZ=OFF",
                targets="codec_programs generated_headers" if tier == Tier.SHORT else "all")
    yield build(DEV, targets=DEV_TARGETS)
    yield ctest("lint" if tier == Tier.SHORT else "unit", "codecs+asan", ASAN, "-L", "codecs")
    yield ctest("unit", "unit tests", DEV, "-L", "unit")
    yield ctest("sim", "simulations", DEV, "-LE", "unit|corpus", real_time=False)
    yield ctest("fuzz", "corpora", DEV, "-L", "corpus", real_time=False)
    yield from style_jobs()
    yield from lint_jobs(tier)
    yield replace(pytest_job("runner", "runner", within(own, tier)), real_time=True)
    yield from from_tier(
        Tier.FULL,
        Job("demo", "deploy/demo", ["deploy/demo"], lane="machines", needs=[DEV, GUEST], real_time=True),
        ctest("unit", "unit tests+asan", ASAN, "-L", "unit", "-LE", "codecs"),
        ctest("fuzz", "corpora+asan", ASAN, "-L", "corpus", "-LE", "codecs", real_time=False),
        build(TSAN, "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-O1 -g1", "-DPXE_SANITIZE=thread", "-DPXE_WERROR=OFF", targets="unit_programs"),
        ctest("threads", "thread tests", TSAN, "-L", "threads"),
        *fuzz_jobs(tier == Tier.LONG))
    yield from from_tier(Tier.TARGETED, ctest("unit", "long unit tests", ASAN, "-C", "full", "-L", "slow"),
                         ctest("sim", "long simulations", DEV, "-C", "full", "-L", "full", real_time=False))
    yield from from_tier(Tier.RELEASE, Job("cmake", "cmake and ctest as an ordinary user", ["tests/as-contributor", "-DPXE_WERROR=ON"],
                                           size=CORES, real_time=True),
                         Job("sim", "branch coverage of the simulator", ["tests/sim/coverage.py", "--build", ROOT / DEV], size=CORES, needs=[DEV]),
                         *debian13_jobs(), *package_jobs(lab, tier == Tier.LONG))
    yield from from_tier(Tier.LONG, *campaigns())


def plan(lab: Sequence[Collected], own: Sequence[Collected], tier: Tier) -> list[Job]:
    """The jobs that a run of this size may start."""
    return [job for job in all_jobs(lab, own, tier) if job.tier <= tier]
