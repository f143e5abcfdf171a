#!/usr/bin/python3
"""Checks that each command of the Raft log succeeds in a golden sample.

  tests/golden/commands.py GOLDEN_REPLAY                 the commands of this tree, in the files of the previous release
  tests/golden/commands.py GOLDEN_REPLAY TREE FILE...    the commands of that source tree, in these files

A command that is only refused does not count, because it changes no record that a later version could get wrong.
"""

import re
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from golden_files import HERE, REPLAYED

ROOT = HERE.parents[1]
# Commands that no release has applied yet. test_golden.py checks that the recorder gets a sample of each.
UNRELEASED: set[str] = set()
# A release raises the level from one at which the next release applies no command, so such a log could not be replayed.
NEVER_RECORDED = {"level_raise"}


def commands_of_source(tree: Path) -> set[str]:
    source = (tree / "proto/msg/command.proto").read_text(encoding="utf-8")
    if not (ops := re.search(r"^message Command \{.*?oneof op \{(.*?)\}", source, re.M | re.S)):
        raise SystemExit("commands.py: command.proto has no `oneof op` in Command: adapt the pattern to the source")
    return set(re.findall(r"^\s*\w+ (\w+) = \d+;", ops[1], re.M))


def replayed(replay: Path, files: Iterable[Path]) -> str:
    done = subprocess.run([replay, *files], text=True, errors="replace", capture_output=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"{done.stdout}{done.stderr}This tree does not replay these files.")
    return done.stdout


def succeeded_in(report: str) -> set[str]:
    return {name for line in re.findall(r"^  succeeded:(.*)$", report, re.M) for name in line.split()}


def without_sample(replay: Path, tree: Path, files: Iterable[Path]) -> set[str]:
    return commands_of_source(tree) - NEVER_RECORDED - succeeded_in(replayed(replay, files))


def main(words: list[str]) -> str | None:
    paths = [Path(word).resolve() for word in words]
    if len(paths) > 2:
        missing, remedy = without_sample(paths[0], paths[1], paths[2:]), ""
    elif len(paths) == 1:
        missing = without_sample(paths[0], ROOT, REPLAYED) - UNRELEASED
        remedy = " Then add each command to UNRELEASED in commands.py."
    else:
        return __doc__
    if not missing:
        return None
    return (f"These commands (proto/msg/command.proto) succeed in no golden sample: {sorted(missing)}. "
            f"Make golden_make*.py run them, or add a mode of the simulator that proposes them to deploy/release.{remedy}")


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
