"""The runner in a source archive, and the packages that each size of run installs."""

import shutil
import subprocess

import lint
import pytest
from job import ROOT


def test_the_list_of_older_files_is_complete():
    missing = set(lint.older_files()).difference(lint.OLDER_FILES.read_text().splitlines())
    assert not missing, "a file was moved; run: python3 tests/runner/lint.py older-files"


@pytest.fixture
def archive(tmp_path):
    """Has the runner and no tests. Its deploy/install only says what it was asked for, and fails for [full] to end the run there."""
    shutil.copytree(ROOT / "tests" / "runner", tmp_path / "tests" / "runner", ignore=shutil.ignore_patterns("test_*"))
    (tmp_path / "deploy" / "lab").mkdir(parents=True)
    for name in ("tests/run", "tests/with-signed-loaders", "deploy/debian-apt", "deploy/releases", "deploy/lab/static-busybox", "deploy/lab/unpack"):
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / "deploy" / "install").write_text('#!/bin/sh\necho "install $*"\n[ "$1" != full ]\n')
    (tmp_path / "deploy" / "install").chmod(0o755)
    return lambda *words: subprocess.run([tmp_path / "tests" / "run", *words], text=True, capture_output=True, check=False)


@pytest.mark.full
@pytest.mark.parametrize(("words", "is_larger"), [([], False), (["style"], False), (["lab/test_dns"], True), (["--failed"], True),
                                                  (["demo"], True), (["--full", "unit"], True)])
def test_only_larger_runs_install_all_packages(archive, words, is_larger):
    installed = [line for line in archive(*words).stdout.splitlines() if line.startswith("install ")]
    assert installed == ["install build lab test", *(["install full"] if is_larger else [])]


@pytest.mark.full
@pytest.mark.parametrize("option", ["--full", "--release", "--changed"])
def test_a_run_that_needs_the_history_says_so_at_once(archive, option):
    done = archive(option)
    assert done.returncode == 2 and "git clone" in done.stderr and "install full" not in done.stdout, done
