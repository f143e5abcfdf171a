#!/usr/bin/python3
"""Checks that each kind of record has a golden sample.

  tests/golden/kinds.py                      the kinds of this tree, in the archives of all releases
  tests/golden/kinds.py FILE.tar.gz TREE     the kinds of that source tree, in one archive

A record whose key is an address counts once for each address family, and a secret once for each prefix of its name.
"""

import re
import sys
import tarfile
from collections.abc import Iterable
from pathlib import Path

from golden_records import keys

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# Kinds that no release has stored yet, as the error message names them. test_golden.py checks that the recorder stores them.
UNRELEASED: set[str] = set()
# Samples are counted in a backup, which leaves out tasks. golden_make.py checks that the nodes have stored one.
NOT_IN_BACKUPS = {"t"}
# Only the previous feature level stores these, so a new recording cannot have them.
SUPERSEDED = {"e"}
SECRET = "x"
HOLD, HOLD_TIME_BYTES = "h", 8


def find(pattern: str, tree: Path, *globs: str) -> set[str]:
    found = {match for glob in globs for path in tree.glob(glob) for match in re.findall(pattern, path.read_text(encoding="utf-8"))}
    if not found:
        raise SystemExit(f"kinds.py: {pattern} matches nothing in {', '.join(globs)}: adapt the pattern to the source")
    return found


def kinds_of_source(tree: Path) -> set[str]:
    letters = find(r"RECORD_\w+ = '(.)'", tree, "store/model/state/record.h") | find(r"\.record = '(.)'", tree, "proto/rule/kind.c")
    by_address = find(r"RECORD_\w+ = '(.)', +/\* \+ ip,", tree, "store/model/state/record.h")
    secrets = find(r'#define \w*(?:SECRET|KIND)\w* +"([a-z-]+/[a-z]*)"', tree, "node/**/*.[ch]", "store/model/**/*.[ch]")
    return letters | {f"{letter} {family}" for letter in by_address for family in ("IPv4", "IPv6")} | {f"{SECRET} {name}" for name in secrets}


def kinds_of_key(key: bytes) -> set[str]:
    """The kinds that the key can be a sample of."""
    letter, rest = chr(key[0]), key[1:]
    if letter == SECRET:
        name = rest.decode()
        return {letter, f"{letter} {name}", f"{letter} {name.partition('/')[0]}/"}
    family = {4: "IPv4", 16: "IPv6"}.get(len(rest) - (HOLD_TIME_BYTES if letter == HOLD else 0))
    return {letter, f"{letter} {family}"}


def kinds_of_archive(file: Path) -> set[str]:
    with tarfile.open(file) as archive:
        backup = archive.extractfile("expect/pxe1.pxb")
        assert backup is not None
        return {kind for key in keys(backup.read()) for kind in kinds_of_key(key)}


def without_sample(tree: Path, archives: Iterable[Path]) -> set[str]:
    return kinds_of_source(tree).difference(NOT_IN_BACKUPS, SUPERSEDED, *map(kinds_of_archive, archives))


def main(words: list[str]) -> str | None:
    if len(words) == 2:
        missing, remedy = without_sample(Path(words[1]), [Path(words[0])]), ""
    elif not words:
        missing = without_sample(ROOT, HERE.glob("*.tar.gz")) - UNRELEASED
        remedy = " Then add each kind to UNRELEASED in kinds.py."
    else:
        return __doc__
    if not missing:
        return None
    return f"These kinds of record (store/model/state/record.h) have no golden sample: {sorted(missing)}. Make golden_make.py store them.{remedy}"


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
