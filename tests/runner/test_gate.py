"""What tests/run --gate selects for a change."""

import subprocess
from collections import Counter

import costs
import gate
import pytest
from changed import Change, changes_between, patterns_for
from changed_table import SHORT
from choose import matching, names_in, narrowed
from job import ROOT, Job, Tier
from plan import plan
from schedule import Schedule
from source_tree import files
from tally import Tally

pytestmark = pytest.mark.full


def selected(lab, *changes):
    return gate.gate(lab, lab[:1], "HEAD", [Change(change) if isinstance(change, str) else change for change in changes], with_ctest=False)


def beyond_the_short_run(lab, *changes):
    return [job for job in selected(lab, *changes).jobs if job.stage == "lab" and job.phase != gate.BASE]


def test_each_gate_has_the_short_run_the_linters_and_the_sanitized_unit_tests(lab):
    names = {job.name for job in selected(lab).jobs}
    assert names == {job.name for job in plan(lab, lab[:1], Tier.SHORT)} | {"unit tests+asan", "corpora+asan", gate.SINGLE_FILES}
    assert names >= {"clang-tidy", "clang-format", "flake8", "mypy", "shellcheck", "tsc"}


@pytest.mark.parametrize("path", ["CMakeLists.txt", "node/CMakeLists.txt", "tests/unit/CMakeLists.txt", "deploy/build", "deploy/lab/lab.py",
                                  "tests/lab/conftest.py", "tests/lab/rawclient.py"])
def test_the_short_run_stands_for_the_build_system_and_the_shared_lab_code(lab, path):
    assert SHORT in patterns_for([Change(path)]) and beyond_the_short_run(lab, path) == []


@pytest.mark.parametrize("path", ["proto/base/hash.c", "store/kv/kv_read.c", "node/log/log.c"])
def test_any_source_of_the_daemon_selects_the_counts_of_instructions(lab, path):
    assert f"lab/{gate.COUNTS_TEST}" in {job.name for job in beyond_the_short_run(lab, path)}


def test_no_source_file_alone_exceeds_the_allowance(lab):
    jobs = [job for job in plan(lab, lab[:1], Tier.TARGETED) if job.stage == "lab"]
    short = set(names_in(job for job in plan(lab, lab[:1], Tier.SHORT) if job.stage == "lab"))
    one_of_each_row = {tuple(patterns_for([Change(path)])): path for path in files("proto", "store", "node", "ctl")}
    assert [path for path in one_of_each_row.values() if gate.lab_jobs(jobs, [Change(path)], short)[1]] == []


def test_a_large_change_names_what_it_leaves_out_and_tests_each_file(lab):
    paths = files("node/lease/*.c", "node/files/*.c", "node/daemon/*.c", "node/boot/*.c", "store/*.c", "ctl/*.c")
    paths = [path for path in paths if "/compat/" not in path]
    found = selected(lab, *paths)
    extra = [job for job in found.jobs if job.stage == "lab" and job.phase != gate.BASE]
    assert found.left_out and sum(map(costs.guessed_cpu_s, extra)) < 1.5 * gate.ALLOWANCE_S
    for patterns in {tuple(patterns_for([Change(path)])) for path in paths}:
        assert list(narrowed(extra, matching(patterns))) or not list(narrowed(found.left_out, matching(patterns))), patterns
    assert max(Counter(name for job in found.jobs for _, name in gate.lab_tests(job)).values()) == 1
    assert len({job.key for job in found.jobs}) == len(found.jobs)
    phases = {job.name: job.phase for job in found.jobs}
    assert all(phases[name] <= job.phase for job in found.jobs for name in job.needs)


def test_a_changed_test_runs_alone_unless_other_code_of_its_file_changed(lab):
    tests = [test for test in lab if test.file.stem == "test_tables"]
    path, text, name = str(tests[0].file.relative_to(ROOT)), tests[0].file.read_text(), tests[0].name.partition("[")[0]
    job, = beyond_the_short_run(lab, Change(path, text.replace(f"def {name}(", f"def {name}(other, "), text))
    assert {test.name.partition("[")[0] for test in job.report.tests} == {name} and job.phase == gate.NEW_TESTS
    job, = [job for job in beyond_the_short_run(lab, Change(path, text + "LIMIT = 1\n", text)) if job.name == "lab/test_tables"]
    assert job.report.tests == [test for test in tests if "full" in test.marks]


@pytest.mark.parametrize(("path", "before", "after", "selects"), [
    ("proto/msg/records.proto", "message A {\nint32 a = 1;\n}", "message A {\nint32 a = 1; // first\nint32 b = 2;\n}", False),
    ("proto/msg/records.proto", "message A {\nint32 a = 1;\n}", "message A {\nint32 a = 2;\n}", True),
    ("node/daemon/daemon_https.h", "#define A 1", "#define A 1\nvoid b(void);", False),
    ("node/daemon/daemon_https.h", "#define A 1", "#define A 1 * 2", True),
    ("node/daemon/daemon_https.h", "static inline void a(void)\n{\n}", "static inline void a(void)\n{\nb();\n}", True)])
def test_a_declaration_that_is_added_selects_nothing_and_one_that_changes_does(lab, path, before, after, selects):
    assert bool(beyond_the_short_run(lab, Change(path, before, after))) == selects


@pytest.mark.parametrize(("suite", "prefix"), gate.SUITES.items())
def test_a_change_of_a_file_selects_its_planted_bugs_and_no_others(suite, prefix):
    bugs = gate.planted_bugs((ROOT / "tests" / "sim" / suite / "mutants.txt").read_text())
    for file in {bug.file for bug in bugs}:
        job, = [job for job in gate.planted_bug_jobs([Change(prefix + file)]) if suite in job.words]
        assert [word for word in job.words if str(word).startswith("--name=")] == [f"--name={bug.name}" for bug in bugs if bug.file == file]


def test_a_new_planted_bug_is_selected():
    path = "tests/sim/cluster/mutants.txt"
    text = (ROOT / path).read_text()
    job, = gate.planted_bug_jobs([Change(path, text[:text.rindex("\n== ")], text)])
    assert job.words[-1] == f"--name={gate.planted_bugs(text)[-1].name}"


def test_code_that_was_moved_or_only_commented_has_not_changed(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    subprocess.run(["sh", "-ec", """
        git init; for name in moved commented edited removed; do echo "int $name;" > $name.c; done
        git add .; git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -m first
        git mv moved.c there.c; echo '/* why */' >> commented.c; echo 'int more;' >> edited.c; rm removed.c; echo 'int new;' > new.c"""], check=True)
    assert {change.path for change in changes_between("HEAD")} == {"edited.c", "removed.c", "new.c"}


def test_the_machines_of_a_phase_run_before_the_lab_tests_of_the_next(tmp_path):
    order = [("lab", 0), ("machines", 0), ("lab", 1), ("machines", 1)]
    Schedule([Job("test", lane, ["sh", "-c", f"echo {lane} {phase} >> {tmp_path}/order"], lane=lane, phase=phase) for lane, phase in reversed(order)],
             Tally()).run()
    assert (tmp_path / "order").read_text().splitlines() == [f"{lane} {phase}" for lane, phase in order]
