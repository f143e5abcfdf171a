"""A run in parts: the real command line in a small repository, whose plan has shell commands in place of tests."""

import json
import os
import select
import shutil
import signal
import subprocess
import sys

import pytest
from job import ROOT

pytestmark = pytest.mark.full
MAIN = """
import sys
import main
from job import CORES, Job
def job(stage, name, script="", **more):
    return Job(stage, name, ["sh", "-ec", f"echo {name} >> build/ran; [ ! -e build/{name}.sh ] || . build/{name}.sh; {script}"], size=CORES, **more)
def plan(*_):
    return [job("build", "build/dev", "cp build/program build/dev/node/pxed"),
            *(job("unit", name, needs=["build/dev"]) for name in ("one", "two", "three")), job("lint", "linter")]
main.plan = plan
main.all_planted_bug_jobs = main.collect = main.print_left_out = main.install_packages = main.configure = lambda *_: []
sys.exit(main.main())
"""
JOBS = ["build/dev", "one", "two", "three"]


class Tree:
    def __init__(self, root):
        self.root = root
        shutil.copytree(ROOT / "tests" / "runner", root / "tests" / "runner", ignore=shutil.ignore_patterns("test_*"))
        for name, text in {"tests/runner/fake.py": MAIN, ".gitignore": "/build/\n__pycache__/\n", "deploy/releases": "", "source.c": "",
                           "build/dev/CMakeCache.txt": "CMAKE_C_FLAGS:STRING=-O2\n", "build/dev/node/pxed": "", "build/program": "1"}.items():
            self.write(name, text)
        self.git("init")
        self.commit()

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def git(self, *words):
        return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false", *words],
                              cwd=self.root, text=True, capture_output=True, check=True).stdout

    def commit(self):
        self.git("add", "--all")
        self.git("commit", "--allow-empty", "--message", "step")

    def start(self, *words, **env):
        return subprocess.Popen([sys.executable, "tests/runner/fake.py", *words], cwd=self.root, text=True, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, env={**os.environ, **env})

    def run(self, *words, **env):
        """The exit code and the output."""
        process = self.start(*words, **env)
        output = process.communicate()[0]
        return process.returncode, output

    def tests_that_ran(self):
        return [name for name in (self.root / "build" / "ran").read_text().split() if name != "build/dev"]

    def two_parts(self, *words):
        """The build and the test `one` are done afterwards."""
        assert [self.run(*words, "--minutes", "0", *more)[0] for more in ([], ["--resume"])] == [3, 3]


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def last_line(done):
    return done[0], done[1].splitlines()[-1]


def test_each_job_runs_once_and_only_the_last_part_has_totals(tree):
    parts = [tree.run("--minutes", "0"), *(tree.run("--resume", "--minutes", "0") for _ in JOBS[1:])]
    assert [(code, " passed" in output, output.splitlines()[-1].split(":")[0]) for code, output in parts[:-1]] == [(3, False, "UNFINISHED")] * 3
    assert last_line(parts[-1]) == (0, "4 passed, 0 failed, 0 skipped") and tree.tests_that_ran() == JOBS[1:]
    assert tree.run("--resume")[0] == 2


def test_a_failure_of_an_earlier_part_fails_the_whole(tree):
    tree.write("build/one.sh", "exit 1")
    tree.two_parts("--release")
    tree.write("build/one.sh", "")
    assert last_line(tree.run("--resume")) == (1, "4 passed, 1 failed, 0 skipped") and not (tree.root / "build" / "release-passed").exists()
    assert last_line(tree.run("--failed")) == (0, "2 passed, 0 failed, 0 skipped")


def test_a_build_that_failed_fails_its_tests_in_later_parts(tree):
    tree.write("build/build/dev.sh", "exit 1")
    assert tree.run("--lint", "--minutes", "0")[0] == 3
    assert last_line(tree.run("--resume")) == (1, "1 passed, 4 failed, 0 skipped") and tree.tests_that_ran() == ["linter"]


def test_a_release_has_passed_only_after_the_last_part(tree):
    passed = tree.root / "build" / "release-passed"
    passed.write_text("an earlier commit")
    tree.two_parts("--release")
    assert not passed.exists()
    assert tree.run("unit")[0] == 0 and not passed.exists()  # another selection leaves the unfinished run alone
    assert last_line(tree.run("--release", "--resume")) == (0, "5 passed, 0 failed, 0 skipped")
    assert passed.read_text() == tree.git("rev-parse", "HEAD")


def test_other_arguments_do_not_resume_a_run(tree):
    tree.two_parts()
    assert tree.run("--release", "--resume")[0] == 2 and tree.tests_that_ran() == ["one"]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL], ids=lambda number: number.name)
def test_a_signal_ends_the_running_job_and_only_that_job_is_repeated(tree, number):
    fifo = tree.root / "build" / "fifo"
    os.mkfifo(fifo)
    tree.write("build/two.sh", "exec sleep 3600 > build/fifo")
    process = tree.start()
    with fifo.open() as job:
        process.send_signal(number)
        assert select.select([job], [], [], 120)[0], "the job has outlived the runner"
    assert " passed" not in process.communicate()[0] and process.returncode in (130, -signal.SIGKILL)
    tree.write("build/two.sh", "")
    assert last_line(tree.run("--resume")) == (0, "4 passed, 0 failed, 0 skipped") and tree.tests_that_ran() == ["one", "two", "two", "three"]


@pytest.mark.parametrize(("file", "named"), [("source.c", "source.c"), ("new.c", "new.c"), ("build/dev/CMakeCache.txt", "CMAKE_C_FLAGS"),
                                             ("build/program", "node/pxed")])
def test_another_build_is_refused_until_the_change_is_undone(tree, file, named):
    tree.two_parts()
    path = tree.root / file
    before = path.read_text() if path.exists() else None
    path.write_text("CMAKE_C_FLAGS:STRING=-O0\n")
    code, output = tree.run("--resume")
    assert code == 2 and named in output and tree.tests_that_ran() == ["one"]
    path.unlink() if before is None else path.write_text(before)
    assert last_line(tree.run("--resume")) == (0, "4 passed, 0 failed, 0 skipped")


def test_another_commit_compiler_variable_or_package_is_refused(tree):
    tree.two_parts()
    for program in ("cc", "dpkg-query"):
        tree.write(f"build/{program}/{program}", "#!/bin/sh\necho another\n")
        (tree.root / "build" / program / program).chmod(0o755)
        assert tree.run("--resume", PATH=f"{tree.root}/build/{program}:{os.environ['PATH']}")[0] == 2
    assert tree.run("--resume", CFLAGS="-O0")[0] == 2
    tree.commit()
    assert tree.run("--resume")[0] == 2 and tree.tests_that_ran() == ["one"]


@pytest.mark.parametrize(("words", "code"), [(["--minutes", "60"], 2), ([], -signal.SIGKILL)], ids=["in parts", "in one piece"])
def test_results_from_a_source_that_was_edited_meanwhile_are_not_resumed(tree, words, code):
    tree.write("build/two.sh", "echo edited > source.c")
    tree.write("build/three.sh", "kill -KILL $PPID")
    assert tree.run(*words)[0] == code
    for name in ("source.c", "build/two.sh", "build/three.sh"):
        tree.write(name, "")
    assert tree.run("--resume")[0] == 0 and tree.tests_that_ran()[:2] == ["one", "two"] and tree.tests_that_ran()[-2:] == ["two", "three"]


def test_a_damaged_record_is_not_resumed(tree):
    tree.two_parts()
    record, = (tree.root / "build" / "unfinished").iterdir()
    record.write_text(record.read_text()[:-20])
    assert tree.run("--resume")[0] == 2


def test_costs_are_stored_and_keep_a_long_job_out_of_a_short_part(tree):
    tree.write("build/two.sh", "i=0; while [ $i -lt 200000 ]; do i=$((i + 1)); done")
    assert tree.run()[0] == 0
    path = tree.root / "build" / "costs.json"
    stored = {cost["job"]: cost for cost in json.loads(path.read_text())}
    assert set(stored) == set(JOBS) and stored["two"]["cpu_s"] > 0 and stored["two"]["wall_s"] > 0
    stored["two"] |= {"wall_s": 7200, "cpu_s": 3600}
    path.write_text(json.dumps(list(stored.values())))
    assert tree.run("--costs")[1].splitlines()[1].split() == ["two", "1", "7200.0", "3600.0"]
    assert tree.run("--minutes", "60")[0] == 3 and tree.tests_that_ran()[3:] == ["one", "three"]
    assert tree.run("--resume", "--minutes", "60")[0] == 0


@pytest.mark.parametrize(("words", "has_linters"), [([], False), (["--lint"], True), (["style"], True), (["--full"], True)])
def test_the_short_run_has_the_linters_only_on_request(tree, words, has_linters):
    assert tree.run(*words)[0] == 0 and ("linter" in tree.tests_that_ran()) == has_linters


@pytest.mark.parametrize("value", ["-1", "nan", "soon"])
def test_a_budget_is_a_number_of_minutes(tree, value):
    assert tree.run(f"--minutes={value}")[0] == 2
