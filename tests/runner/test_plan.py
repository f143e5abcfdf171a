"""What the sizes of the test run contain."""

import ast
import re

import pytest
from changed_table import NEWEST
from choose import names_in
from job import ROOT, Tier
from plan import plan
from plan_pytest import ASAN, FULL_MACHINES, TARGETED_FILES, TARGETED_MACHINES, needs_of, tier_of, within
from reports import CtestReport, PytestReport


def jobs(lab, tier):
    return plan(lab, lab[:1], tier)


def lab_tests_in(jobs):
    return sum(len(job.report.tests) for job in jobs if isinstance(job.report, PytestReport) and job.stage != "runner")


def short(lab):
    return within(lab, Tier.SHORT)


def test_the_short_run_has_a_lab_test_for_each_promise(lab):
    promises = set(re.findall(r"^\| (P\d+) \|", (ROOT / "README.md").read_text(), re.M))
    assert len(promises) >= 8
    assert {number for test in short(lab) for number in test.marks.get("promise", [])} == promises


@pytest.mark.parametrize("firmware", ["bios", "uefi"])
def test_the_short_run_boots_real_firmware(lab, firmware):
    assert any("vm" in test.marks and firmware in test.name for test in short(lab))


@pytest.mark.parametrize(("tier", "machines"), [(Tier.FULL, FULL_MACHINES), (Tier.TARGETED, TARGETED_MACHINES)])
def test_a_size_has_each_machine_of_its_list(lab, tier, machines):
    assert {f"{test.file.stem}.{test.name}" for test in lab if "vm" in test.marks and tier_of(test) == tier} == set(machines)


def test_each_targeted_file_has_such_a_test(lab):
    assert TARGETED_FILES - {test.file.stem for test in lab if "vm" not in test.marks and tier_of(test) == Tier.TARGETED} == set()


def test_the_full_run_has_slow_tests_of_each_subject(lab):
    assert {test.file.parent for test in lab if tier_of(test) == Tier.FULL} == {test.file.parent for test in lab}


@pytest.mark.parametrize("file", ["test_matrix", "test_matrix_failover"])
def test_the_full_run_has_each_job_and_each_mode_of_the_matrix(lab, file):
    def parts(tier):
        return {part for test in within(lab, tier) if test.file.stem == file for part in test.name[:-1].partition("[")[2].split("-")}
    assert parts(Tier.FULL) == parts(Tier.RELEASE)


@pytest.mark.parametrize("tier", [Tier.FULL, Tier.RELEASE, Tier.LONG])
def test_the_daemon_runs_under_sanitizers(lab, tier):
    names = {job.name for job in jobs(lab, tier) if job.env.get("PXE_BUILD") == str(ROOT / ASAN)}
    assert names >= {"lab/test_failover+asan", "lab/test_drain+asan", "lab/test_api+asan"}


def test_the_full_run_has_each_marked_test_under_sanitizers(lab):
    planned = [test for job in jobs(lab, Tier.FULL) if job.env.get("PXE_BUILD") == str(ROOT / ASAN) for test in job.report.tests]
    assert [test for test in within(lab, Tier.FULL) if "sanitized" in test.marks and test not in planned] == []


@pytest.mark.parametrize(("tier", "selections"), [
    (Tier.SHORT, {"-L codecs"}),
    (Tier.FULL, {"-L codecs", "-L unit -LE codecs", "-L corpus -LE codecs"}),
    (Tier.TARGETED, {"-L codecs", "-L unit -LE codecs", "-L corpus -LE codecs", "-C full -L slow"})])
def test_unit_tests_and_corpora_run_under_sanitizers(lab, tier, selections):
    reports = [job.report for job in jobs(lab, tier) if isinstance(job.report, CtestReport) and job.needs == [ASAN]]
    assert {" ".join(report.selection[3:]) for report in reports} == selections


def test_each_lab_test_is_planned(lab):
    assert lab_tests_in(jobs(lab, Tier.SHORT)) == len(short(lab))
    assert lab_tests_in(jobs(lab, Tier.FULL)) == len(within(lab, Tier.FULL)) + sum("sanitized" in test.marks for test in short(lab))
    assert lab_tests_in(jobs(lab, Tier.RELEASE)) == len(lab) + sum("sanitized" in test.marks for test in lab)


def test_the_upgrade_is_tested_from_the_previous_release_and_to_the_next_level(lab):
    for tier, builds in ((Tier.FULL, {f"build/{NEWEST}"}), (Tier.RELEASE, {f"build/{NEWEST}", "build/next"})):
        upgrade, = [job for job in jobs(lab, tier) if job.name == "lab/test_upgrade"]
        assert set(upgrade.needs) == {"build/programs", "build/guest", *builds}


def test_only_the_conversion_tests_need_the_programs_of_an_older_release(lab):
    others = [test for test in lab if not test.file.stem.startswith("test_conversion")]
    assert [name for name in needs_of(others) if re.fullmatch(r"build/[\d.]+", name)] == [f"build/{NEWEST}"]


@pytest.mark.parametrize(("tier", "left_out"), [(Tier.FULL, "-unfinished-"), (Tier.TARGETED, "nothing is left out")])
def test_the_larger_runs_have_the_script_of_the_previous_release(lab, tier, left_out):
    parts = [job for job in jobs(lab, tier) if job.name.startswith("lab/test_scripts")]
    assert len({job.report.path for job in parts}) == len(parts) > 1
    assert all(f"build/{NEWEST}" in job.needs for job in parts if any(NEWEST in name for name in names_in([job])))
    assert sorted(names_in(parts)) == sorted(f"lab/test_scripts.{test.name}" for test in lab
                                             if test.file.stem == "test_scripts" and left_out not in test.name)


@pytest.mark.parametrize("tier", Tier)
def test_each_size_has_what_its_jobs_need(lab, tier):
    planned = jobs(lab, tier)
    names = [job.name for job in planned]
    assert len(names) == len(set(names))
    assert {name for job in planned for name in job.needs} <= set(names)


def test_no_lab_test_waits_for_less_than_the_default():
    calls = [(path.name, call) for path in (ROOT / "tests" / "lab").rglob("*.py") for call in ast.walk(ast.parse(path.read_text()))
             if isinstance(call, ast.Call) and ast.unparse(call.func) == "wait_for"]
    assert len(calls) > 100
    assert [f"{name}:{call.lineno}" for name, call in calls
            for timeout in [*call.args[2:3], *(keyword.value for keyword in call.keywords if keyword.arg == "timeout")]
            if isinstance(timeout, ast.Constant) and timeout.value < 120] == []
