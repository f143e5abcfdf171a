"""Runs the jobs of the test suite, several at a time, and tallies them. Called by tests/run, as root.

Jobs that compute (compilers, simulations, fuzzers) share the processors at a low priority. Beside them run the files of the lab, which
wait most of the time: two at a time, and two that boot virtual machines; and what is fetched. Each of these lanes runs its jobs in order,
and a job waits for the builds that it needs.
"""

import argparse
import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import xml.etree.ElementTree
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
BUILD = ROOT / "build"
CORES = os.cpu_count() or 1
LANES = {"compute": CORES, "lab": 2, "machines": 2, "downloads": 1}
LONGEST = ["test_boot_storm", "test_install", "test_loaders", "test_upgrade", "test_durable", "test_nodes", "test_drain", "test_chaos",
           "test_service", "test_image", "test_imported_site"]  # begin first, so that none is left alone at the end
LEFT_OUT_OF_13 = "^unit/(model|raft|replica)/|/(kv_check|kv_rate|tftp_takeover)_test$"
PYTHON = "/usr/bin/python3"
WHY = re.compile(r"^(\[ *(ERROR|LINE|FAILED) *\]|E  )|Sanitizer: |[Aa]ssertion .* failed")  # of cmocka, pytest, sanitizers, assert()
DAY = 24 * 3600
# What --long asks of files of the lab.
MORE = {"PXE_STORM": "500", "PXE_RETRIES": "3", "PXE_DURABLE_ROUNDS": "50", "PXE_UPGRADES": "30", "PXE_INSTALLS": "all", "PXE_ROOTS": "all"}
STAGES = {"build": "gcc; clang with ASan, UBSan and the fuzzers; TSan; warnings are errors in all. Released versions from git",
          "lab": "real daemons and real clients in network namespaces",
          "demo": "the demo, as its reader runs it",
          "unit": "unit tests under ASan and UBSan",
          "threads": "tests of code that runs on several threads, under TSan",
          "sim": "simulations of the Raft core and of whole clusters, planted bugs that they must find, and the logs of releases",
          "debian13": "gcc and libraries of Debian 13, in a root tree of its own: warnings are errors; unit tests of what uses libraries",
          "packages": "Debian's packages for 12 and 13, the same bytes when they are made again, and a machine that installs and upgrades them",
          "fuzz": "each codec's fuzzer for some seconds, from its corpus",
          "style": "clang-format, clang-tidy, shellcheck, flake8, mypy; a test for each quirk of the field; nothing gone that a release had"}


class Tally:
    def __init__(self):
        self.passed, self.failed, self.skipped = 0, [], []

    def ok(self, name, note=""):
        self.passed += 1
        print(f"  ok    {name} {note}", flush=True)

    def fail(self, name, why, note=""):
        self.failed.append(f"{name}: {reasons(why, 1)[0][:200]}")
        print(f"  FAIL  {name} {note}\n{indent(why)}", flush=True)

    def skip(self, name, why):
        self.skipped.append(f"{name}: {why}")
        print(f"  skip  {name}: {why}", flush=True)


def reasons(text, limit):
    """The first lines that say why; the last one of a text that has none."""
    lines = str(text).strip().splitlines() or ["it said nothing"]
    return [line.strip() for line in lines if WHY.search(line)][:limit] or lines[-1:]


def indent(text, limit=80):
    """The last lines; before them what says why, since a log that is cut may keep only the beginning."""
    lines = str(text).strip().splitlines()
    if len(lines) > limit:
        lines = ["..."] + lines[-limit:]
    return "\n".join("        " + line for line in reasons(text, 10) + lines)


def yield_to_others():
    """This process gets a third of what others get. Linux weighs sessions first, and processes within one."""
    os.nice(5)
    with contextlib.suppress(OSError):
        Path("/proc/self/autogroup").write_text("5", encoding="ascii")


class Job:
    """One command of a stage, in a session of its own, which is ended as a whole. With a report it tells its tests in that JUnit file,
    each by its name behind the prefix; without one it is a test itself. A patient one yields to others: no clock that it reads is a real one."""

    def __init__(self, stage, name, words, lane="compute", size=1, needs=(), timeout=3600, report=None, prefix="", env=None,
                 patient=True):
        self.stage, self.name, self.words, self.lane, self.size, self.needs = stage, name, [str(w) for w in words], lane, size, needs
        self.timeout, self.report, self.prefix, self.env = timeout, report, prefix, env or {}
        self.patient = patient and lane == "compute"
        self.process, self.code, self.began, self.ended, self.cpu = None, None, 0.0, 0.0, 0.0

    def start(self):
        if self.report:
            self.report.unlink(missing_ok=True)
        self.out = tempfile.TemporaryFile("w+", errors="replace")
        self.began = time.monotonic()
        self.process = subprocess.Popen(self.words, stdin=subprocess.DEVNULL, stdout=self.out, stderr=self.out, cwd=ROOT,
                                        env={**os.environ, **self.env}, start_new_session=True,
                                        preexec_fn=yield_to_others if self.patient else None)

    def reap(self, options=0):
        """As Popen.poll(), and the processor time of all that it ran."""
        pid, status, used = os.wait4(self.process.pid, options)
        if pid:
            self.code = self.process.returncode = os.waitstatus_to_exitcode(status)
            self.cpu, self.ended = used.ru_utime + used.ru_stime, time.monotonic()
        return pid != 0

    def is_over(self):
        return self.reap(os.WNOHANG) or time.monotonic() - self.began > self.timeout

    def end(self):
        """What it said. One that still runs is ended, and has no exit code."""
        late = self.code is None
        if late:
            os.killpg(self.process.pid, signal.SIGTERM)
            patience = time.monotonic() + 60  # a lab is removed in order
            while not self.reap(os.WNOHANG):
                if time.monotonic() > patience:
                    os.killpg(self.process.pid, signal.SIGKILL)
                    self.reap()
                    break
                time.sleep(0.05)
            self.code = None
        self.out.seek(0)
        text = self.out.read()
        self.out.close()
        return text + f"\ngave up after {self.ended - self.began:.0f} s" if late else text

    def judge(self, tally):
        """End it and tell what became of it; whether those that need it may begin."""
        text = self.end()
        spent = f"({self.ended - self.began:.1f} s, {self.cpu:.1f} of a processor)"
        if self.report:
            if self.report.exists():
                junit(tally, self.report, self.prefix)
            else:
                tally.fail(self.name, text)
            print(f"        {self.name} {spent}", flush=True)
        elif self.code == 0:
            tally.ok(self.name, spent)
        else:
            tally.fail(self.name, text, spent)
        return self.code == 0


def junit(tally, path, prefix):
    """Tally the cases of a JUnit file; an empty one is a failure."""
    count = 0
    for case in xml.etree.ElementTree.parse(path).getroot().iter("testcase"):
        count += 1
        spent = f"({float(case.get('time') or 0):.1f} s)"
        name = prefix + (case.get("classname") or "").replace("tests.lab.", "") + "." + case.get("name") if prefix else case.get("name")
        bad = case.find("failure") if case.find("failure") is not None else case.find("error")
        skipped = case.find("skipped")
        if bad is not None or case.get("status") == "fail":
            out = case.find("system-out")
            reason = "\n".join(filter(None, [bad.get("message") if bad is not None else "", bad.text if bad is not None else "",
                                             out.text if out is not None else ""]))
            tally.fail(name, reason, spent)
        elif skipped is not None or case.get("status") in ("notrun", "disabled"):
            tally.skip(name, (skipped.get("message") if skipped is not None else "") or "not run")
        else:
            tally.ok(name, spent)
    if count == 0:
        tally.fail(str(path), "no test ran")


def build(name, what, *options, **kwargs):
    return Job("build", what, ["deploy/build", name, *options], size=CORES, **kwargs)


def ctest(stage, build, needs, *more, **kwargs):
    """One test more at a time than there are processors: whole clusters wait for each other."""
    report = BUILD / build / f"{stage}.xml"
    return Job(stage, f"{stage} tests", ["ctest", "--test-dir", BUILD / build, f"-j{CORES + 1}",
                                         "--output-on-failure", "--output-junit", report, *more],
               size=CORES, needs=[needs], report=report, **kwargs)


def debian13_jobs():
    """What stands on no library, the state machine and the core, is left to the stage "unit"; so is what takes long."""
    inside = "tests/on-debian-13"
    yield Job("debian13", "gcc of Debian 13", [inside, "deploy/build", "debian13", "-DCMAKE_BUILD_TYPE=Release", "-DCMAKE_C_FLAGS_RELEASE=-O2"],
              size=CORES, needs=["root tree of Debian 13"])
    tests = ctest("debian13", "debian13", "gcc of Debian 13", "-L", "unit", "-E", LEFT_OUT_OF_13, patient=False)
    tests.words.insert(0, inside)
    yield tests


def tracked(*words):
    """What `git ls-files` or `git grep -l` names, with these words."""
    return subprocess.run(["git", *words], cwd=ROOT, stdout=subprocess.PIPE, text=True, check=False).stdout.split()


def style_jobs(long):
    sources, shell = tracked("ls-files", "*.c", "*.h"), tracked("grep", "-lE", r"^#!/bin/(ba)?sh\b")
    python = sorted({*tracked("ls-files", "*.py"), *tracked("grep", "-lE", "^#!.*python")})
    yield Job("style", "clang-format", ["clang-format", "--dry-run", "--Werror", *sources])
    yield Job("style", "a test for each quirk of the field", [PYTHON, "tests/field.py"])
    yield Job("style", "files of releases are as they were", ["sha256sum", "--check", "--quiet", "tests/released.sha256"])
    yield Job("style", "what users of releases rely on is there", ["tests/surface/surface", BUILD / "dev", "check"], needs=["gcc"])
    yield Job("style", "commands and links of the pages are right", [PYTHON, "tests/docs.py", BUILD / "dev"], needs=["gcc"])
    yield Job("style", "dashboard and alerts name what there is", [PYTHON, "tests/metrics.py", BUILD / "dev"], needs=["gcc"])
    yield Job("style", "flake8", ["flake8", "--max-line-length=150", *python])
    yield Job("style", "mypy", ["mypy", "--check-untyped-defs", "--cache-dir=build/mypy", *[path for path in python if path.startswith("deploy/")]])
    yield Job("style", "shellcheck", ["shellcheck", *shell])
    # The analyzer's effort is bounded: the paths that it leaves out take most of its time, and a long run looks at them.
    bound = [] if long else [f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=30000")]
    units = [path for path in sources if path.endswith(".c") and not path.startswith("tests/")]
    yield Job("style", "clang-tidy", ["sh", "-c", f"printf '%s\\n' \"$@\" | xargs -P{CORES} -n8 clang-tidy -p build/asan --quiet {' '.join(bound)}",
                                      "sh", *units], size=CORES, needs=["clang, ASan and UBSan"])


def fuzz_jobs(long):
    """Each begins from its corpus and from what earlier runs found, and leaves its own in build/found. Only a longer run takes a new seed."""
    seconds = int(os.environ.get("PXE_FUZZ_SECONDS", "600" if long else "3"))
    seed = 0 if long or "PXE_FUZZ_SECONDS" in os.environ else 1
    leaks = {"LSAN_OPTIONS": f"suppressions={ROOT / 'tests' / 'fuzz' / 'lsan.supp'}"}
    for source in sorted((ROOT / "tests" / "fuzz").glob("*_fuzz.c")):
        found = BUILD / "found" / source.stem
        found.mkdir(parents=True, exist_ok=True)
        yield Job("fuzz", f"fuzz/{source.stem}", [
            BUILD / "asan" / "tests" / source.stem, f"-max_total_time={seconds}", f"-seed={seed}", "-max_len=4096", "-timeout=10",
            f"-artifact_prefix={found}/", found, source.parent / "corpus" / source.stem.removesuffix("_fuzz")],
            needs=["clang, ASan and UBSan"], timeout=seconds + 120, patient=False, env=leaks)


def lab_environment():
    return {"PXE_BUILD": str(BUILD / "programs"), "PXE_GUEST": str(BUILD / "guest"), "PYTHONDONTWRITEBYTECODE": "1"}


def lab_job(stage, name, path, report, **kwargs):
    report.parent.mkdir(parents=True, exist_ok=True)
    return Job(stage, name, [PYTHON, "-m", "pytest", "-q", "-p", "no:cacheprovider", f"--junitxml={report}", path], report=report, prefix="lab/",
               **kwargs)


def lab_jobs(long):
    environment = {**lab_environment(), **{name: os.environ.get(name, value) for name, value in MORE.items() if long}}
    yield Job("lab", "the guest system of the lab", ["deploy/lab/guest", BUILD / "guest"], lane="machines")
    yield Job("lab", "root file system of Debian 12", ["tests/root-tree", "bookworm", "dracut"], lane="downloads")
    files = sorted(path for path in (ROOT / "tests" / "lab").glob("test_*.py") if path.stem != "test_package")
    files.sort(key=lambda path: LONGEST.index(path.stem) if path.stem in LONGEST else len(LONGEST))
    for path in files:
        text = path.read_text(encoding="utf-8")
        boots = "GUEST" in text
        needs = ["programs", *["the guest system of the lab"] * boots, *["release 0.1.0"] * ("build-release" in text),
                 *["root file system of Debian 12"] * ("root-tree" in text)]
        yield lab_job("lab", f"lab/{path.stem}", path, BUILD / "lab" / f"{path.stem}.xml", lane="machines" if boots else "lab", needs=needs,
                      timeout=DAY if long else 1800, env=environment)


def tree_jobs():
    yield Job("packages", "root tree of Debian 12", ["deploy/debian-tree", "bookworm"], lane="downloads")
    yield Job("debian13", "root tree of Debian 13", ["deploy/debian-tree", "trixie"], lane="downloads")


def package_jobs(long):
    """They are installed on Debian 12, and in a long run on 13."""
    for number, suite in ((12, "bookworm"), (13, "trixie")):
        packages = f"packages for Debian {number}"
        yield Job("packages", packages, ["deploy/package", suite], size=CORES, needs=[f"root tree of Debian {number}"])
        if number == 12 or long:
            yield Job("packages", f"{packages}, made again of an archive", ["tests/same-packages", suite], size=CORES, needs=[packages])
            yield lab_job("packages", f"{packages}, installed", "tests/lab/test_package.py", BUILD / "packages" / f"{suite}.xml", lane="downloads",
                          needs=["programs", packages], env={**lab_environment(), "PXE_PACKAGES": suite})


def campaigns():
    """What --long adds: hours."""
    programs = BUILD / "dev" / "tests" / "sim"
    yield Job("sim", "100 000 seeds of the Raft core", [programs / "raft" / "raft_sim", "--mode", "all", "--seeds", "1-100000"],
              needs=["gcc"], timeout=DAY)
    yield Job("sim", "100 000 seeds of clusters", ["tests/sim/run", "--seeds", "1-100000", "--keep-going"],
              size=CORES, needs=["gcc"], timeout=DAY)
    yield Job("sim", "planted bugs by tests and by simulation",
              ["tests/sim/mutants.py", "raft", "--build", BUILD / "dev", "--seeds", "600", "--search"],
              size=CORES, needs=["gcc"], timeout=DAY)
    yield Job("lab", "an hour of faults", ["tests/chaos", "--minutes", "60", "--build", BUILD / "dev"], lane="lab", needs=["gcc"], timeout=DAY)
    yield Job("lab", "100 boots that lose a node", ["tests/boot-storm", "--boots", "100", "--build", BUILD / "dev", "--guest", BUILD / "guest"],
              lane="machines", needs=["gcc", "the guest system of the lab"], timeout=DAY)


def all_jobs(long):
    """In the order in which each lane runs them."""
    # In a folder of their own: a build that links a program anew takes it away for a moment, and the lab runs them all the time.
    yield build("programs", "programs", env={"PXE_TARGET": "lab_programs"})
    yield Job("build", "release 0.1.0", ["deploy/build-release", "0.1.0"], size=CORES)
    yield build("dev", "gcc")
    yield from lab_jobs(long)
    yield from tree_jobs()
    yield Job("demo", "deploy/demo", ["deploy/demo"], lane="machines")
    yield build("asan", "clang, ASan and UBSan", "-DCMAKE_C_COMPILER=clang", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS=-O1",
                "-DPXE_SANITIZE=address,undefined", "-DPXE_FUZZ=ON")
    yield ctest("unit", "asan", "clang, ASan and UBSan", "-L", "unit", patient=False)
    yield build("tsan", "TSan", "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_C_FLAGS=-O1", "-DPXE_SANITIZE=thread", env={"PXE_TARGET": "threaded_tests"})
    yield ctest("threads", "tsan", "TSan", "-L", "threads", patient=False)
    yield ctest("sim", "dev", "gcc", "-LE", "unit")
    yield from fuzz_jobs(long)
    yield from style_jobs(long)
    yield from debian13_jobs()
    yield from package_jobs(long)
    if long:
        yield from campaigns()


def chosen(jobs, stages):
    """The jobs of these stages, and the builds that they need."""
    wanted = {job.name for job in jobs if job.stage in stages}
    wanted |= {name for job in jobs if job.name in wanted for name in job.needs}
    return [job for job in jobs if job.name in wanted]


def run(jobs, tally):
    """Each lane in order, as far as it has room."""
    waiting, running, passed = list(jobs), [], {}
    try:
        while waiting or running:
            for job in [job for job in running if job.is_over()]:
                running.remove(job)
                passed[job.name] = job.judge(tally)
            for lane, room in LANES.items():
                while job := next((job for job in waiting if job.lane == lane), None):
                    unfit = [name for name in job.needs if passed.get(name) is False]
                    if unfit:
                        tally.fail(job.name, f"needs what failed: {unfit[0]}")
                        passed[job.name] = False
                    elif all(name in passed for name in job.needs) and sum(other.size for other in running if other.lane == lane) + job.size <= room:
                        job.start()
                        running.append(job)
                    else:
                        break
                    waiting.remove(job)
            time.sleep(0.1)
    finally:
        for job in running:
            job.end()


def summary(jobs, began):
    """When each stage ran, and what it cost."""
    print(f"{'stage':10} {'from':>5} {'to':>5} {'processor':>10}   (s)")
    for stage in STAGES:
        ran = [job for job in jobs if job.stage == stage and job.ended]
        if ran:
            first, last = min(job.began for job in ran) - began, max(job.ended for job in ran) - began
            print(f"{stage:10} {first:5.0f} {last:5.0f} {sum(job.cpu for job in ran):10.0f}")


def main():
    parser = argparse.ArgumentParser(prog="tests/run", formatter_class=argparse.RawDescriptionHelpFormatter,
                                     epilog="\n".join(f"{name:8} {what}" for name, what in STAGES.items()))
    parser.add_argument("stages", nargs="*", metavar="STAGE", help="only these, and the builds that they need")
    parser.add_argument("--long", action="store_true", help="long campaigns, for hours: more seeds, storms, faults, fuzzing, and deeper analysis")
    parser.add_argument("--list", action="store_true", help="name the stages")
    args = parser.parse_args()
    if args.list:
        print(parser.epilog)
        return 0
    unknown = [name for name in args.stages if name not in STAGES]
    if unknown:
        print(f"tests/run: no stage {unknown[0]}; stages: {' '.join(STAGES)}", file=sys.stderr)
        return 2
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    signal.signal(signal.SIGINT, signal.default_int_handler)  # ignored behind a shell's &, and then by all that is tested, too
    tally, began, jobs = Tally(), time.monotonic(), list(all_jobs(args.long))
    jobs = chosen(jobs, args.stages or STAGES)
    run(jobs, tally)
    summary(jobs, began)
    for name in tally.failed:
        print(f"failed: {name}")
    for name in tally.skipped:
        print(f"skipped: {name}")
    print(f"{tally.passed} passed, {len(tally.failed)} failed, {len(tally.skipped)} skipped")
    return 1 if tally.failed else 0


if __name__ == "__main__":
    sys.exit(main())
