"""Patterns, --changed and --failed select the right tests."""

from dataclasses import replace
from pathlib import PurePath

import changed
import failures
import pytest
from changed import Change
from changed_table import NEWEST, ROWS, TABLE, expanded
from choose import joined, matches, matching, names_in, narrowed, with_prerequisites
from job import Job, Tier
from plan import plan
from reports import CtestReport, Result
from source_tree import files


def without_ctest(lab, tier=Tier.TARGETED):
    return [job for job in plan(lab, lab[:1], tier) if not isinstance(job.report, CtestReport)]


def chosen(lab, patterns):
    jobs = without_ctest(lab)
    return {job.name: job for job in with_prerequisites(jobs, narrowed(jobs, matching(patterns)))}


@pytest.mark.parametrize(("pattern", "is_match"), [("test_boot", True), ("dhcp*[uefi]", True), ("[u]", False), ("test?boot", False)])
def test_a_pattern_is_a_part_of_a_name_with_stars(pattern, is_match):
    assert matches("lab/test_dhcp.test_boot[uefi]", pattern) == is_match


def test_one_lab_test_needs_only_its_own_builds(lab):
    jobs = chosen(lab, ["nak_only_for_what_the_cluster_knows"])
    assert list(jobs) == ["build/programs", "build/guest", "lab/test_dhcp"] and len(jobs["lab/test_dhcp"].report.names()) == 1


def test_a_part_of_a_file_does_not_build_the_releases_that_its_other_tests_need(lab):
    name = next(test.name for test in lab if test.file.stem == "test_upgrade" and test.marks.get("needs") == [f"build/{NEWEST}"])
    assert {job for job in chosen(lab, [f"test_upgrade.{name}"]) if job.startswith("build/")} == {"build/programs", "build/guest", f"build/{NEWEST}"}


def test_a_stage_and_a_pattern_select_the_tests_of_both(lab):
    short, full = ([job for job in without_ctest(lab, tier) if job.stage == "lab"] for tier in (Tier.SHORT, Tier.FULL))
    slow = min(set(names_in(job for job in full if job.name in {job.name for job in short})) - set(names_in(short)))
    jobs = with_prerequisites(full, joined(full, list(narrowed(full, lambda _, name: name == slow)), short))
    assert sorted(names_in(jobs)) == sorted([*names_in(short), slow])


def test_a_changed_source_selects_its_unit_tests_and_slow_lab_tests(lab):
    patterns = changed.patterns_for([Change("node/outbound/dns/dns_link.c")])
    jobs = chosen(lab, patterns)
    assert "unit/node/outbound/dns/" in patterns and "lab/test_nfs" not in jobs and not jobs["lab/test_dns_zones"].is_part


def test_a_changed_lab_module_selects_the_files_that_import_it(lab):
    jobs = chosen(lab, changed.patterns_for(map(Change, ["tests/lab/bmc/redfish_bmc.py", "tests/lab/boot/test_retry.py"])))
    assert {"lab/test_power", "lab/test_retry", "lab/test_retry+vm"} <= set(jobs) and "lab/test_dhcp" not in jobs


def test_each_source_file_selects_a_test():
    assert [file for file in files("*.c", "*.h", "*.proto", "*.js", "*.py") if not changed.patterns_of(file)] == []


def test_each_source_folder_has_a_row():
    assert [file for file in files("proto", "store", "node", "ctl") if not file.endswith(".md") and changed.row_of(file) is None] == []


def test_the_table_names_paths_and_lab_tests_that_exist(lab):
    paths, names = "\n" + "\n".join(files()), [name.replace("+", ".") for name in names_in(without_ctest(lab, Tier.RELEASE))]
    assert [key for key in TABLE if f"\n{key}" not in paths] == [] and len(TABLE) == sum(len(expanded(key)) for key in ROWS)
    patterns = {pattern for row in TABLE.values() for pattern in row if pattern.startswith("lab/")}
    assert [pattern for pattern in patterns if not any(matches(name, pattern) for name in names)] == []


def test_the_table_names_other_tests_that_exist():
    names = [*files("tests/unit/*_test.c"), *(f"corpus/{PurePath(file).name}" for file in files("*_fuzz.c"))]
    patterns = {pattern for row in TABLE.values() for pattern in row if pattern.startswith(("unit/", "corpus/"))}
    assert [pattern for pattern in patterns if not any(matches(name, pattern) for name in names)] == []


def test_each_lab_file_is_named_by_a_row_of_the_table(lab):
    patterns = {pattern.partition("*")[0] for row in TABLE.values() for pattern in row if pattern.startswith("lab/")}
    unnamed = {stem for stem in {test.file.stem for test in lab} if not any(matches(f"lab/{stem}.", pattern) for pattern in patterns)}
    assert unnamed == {"test_history"}  # it tests a module of the lab


def test_a_failure_is_remembered_until_that_test_has_passed(tmp_path):
    job, path = Job("lab", "file", []), tmp_path / "failed.json"

    def after(job, **verdicts):
        failures.save(path, failures.updated(failures.load(path), [(job, Result(name, verdict)) for name, verdict in verdicts.items()]))
        return {name for _, name in failures.load(path)}
    assert after(job, file="failed", one="failed", two="failed", three="passed") == {"file", "one", "two"}
    assert after(replace(job, is_part=True), one="passed") == {"file", "two"}
    assert after(Job("lab", "other", []), two="passed") == {"file", "two"}
    assert after(job, one="passed", two="passed") == set()


@pytest.mark.parametrize(("name", "tier"), [("clang-tidy", Tier.RELEASE), ("lab/test_upgrade", Tier.RELEASE), ("lab/test_backup", Tier.FULL),
                                            ("lab/test_backup", Tier.SHORT), ("lab/test_backup", Tier.LONG), ("an hour of faults", Tier.LONG)])
def test_a_job_that_failed_as_a_whole_must_pass_in_the_same_size(lab, name, tier):
    def sized(tier):
        return [job for job in without_ctest(lab, tier) if job.name == name]
    job, = sized(tier)
    failed = failures.updated({}, [(job, Result(name, "failed"))])
    smaller = [(other, Result(test, "passed")) for size in Tier if size < tier for other in sized(size) for test in names_in([other])]
    assert failures.updated(failed, smaller) == failed
    again, = [job for job in failures.jobs_for(failed, lambda tier: without_ctest(lab, tier), max(tier, Tier.RELEASE)) if job.name == name]
    assert again == job and failures.updated(failed, [(again, Result(test, "passed")) for test in names_in([again])]) == {}


def test_a_test_that_failed_with_more_rounds_must_pass_with_them():
    job = Job("lab", "file", [], tier=Tier.LONG)
    failed = failures.updated({}, [(job, Result("one", "failed"))])
    assert failures.updated(failed, [(replace(job, tier=Tier.RELEASE), Result("one", "passed"))]) == failed
    assert failures.updated(failed, [(job, Result("one", "passed"))]) == {}


def test_the_failure_of_a_renamed_test_is_forgotten(lab):
    job = next(job for job in without_ctest(lab) if job.stage == "lab")
    kept = {(job.name, job.name): Tier.SHORT, (job.name, names_in([job])[0]): Tier.SHORT}
    assert failures.existing({**kept, (job.name, "old name"): Tier.SHORT, ("old job", "old job"): Tier.SHORT}, [job]) == kept
