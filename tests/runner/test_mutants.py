"""Only --full plants the bugs, but every run checks that they still match the source."""

import runpy

import pytest
from job import ROOT


@pytest.mark.parametrize("suite, folder", [("raft", "store/raft"), ("cluster", ".")])
def test_each_planted_bug_matches_its_source_once(suite, folder):
    read_mutants = runpy.run_path(str(ROOT / "tests/sim/mutants.py"))["read_mutants"]
    mutants = read_mutants(ROOT / "tests/sim" / suite / "mutants.txt")
    stale = [mutant.name for mutant in mutants if (ROOT / folder / mutant.file).read_text().count("\n".join(mutant.before)) != 1]
    assert mutants and not stale
