#!/usr/bin/python3
"""What a release stored, and whether this tree still opens it.

  tests/golden/golden.py make FILE.tar.gz                       with the release itself
  tests/golden/golden.py upgrade PREVIOUS.tar.gz FILE.tar.xz    likewise: see golden_make_upgrade.py
  tests/golden/golden.py check FILE.tar.gz...                   with any later tree

Uses build/dev, or the build that PXE_BUILD names. Needs root: everything runs in network namespaces of its own, which are removed
afterwards.

A file holds two nodes (etc, data), stopped while the first was without the quorum, so its journal is not empty; a backup; site.yaml; and
what the release itself showed of all that (expect/). `check` requires each value that the release showed to be present and unchanged; a
later version may show more. Nodes that are older than the previous release convert their state first. `check` then uses the stored state:
see golden_use.py.
"""

import sys
from pathlib import Path

from golden_check import check
from golden_make import make
from golden_make_upgrade import make_upgrade


def main(words: list[str]) -> int:
    if len(words) == 2 and words[0] == "make":
        return make(Path(words[1]))
    if len(words) == 3 and words[0] == "upgrade":
        make_upgrade(Path(words[1]), Path(words[2]))
        return 0
    if len(words) < 2 or words[0] != "check":
        print(__doc__, file=sys.stderr)
        return 2
    found = {path: check(Path(path)) for path in words[1:]}
    for path, wrong in found.items():
        print("\n  ".join([f"{path}:", *(wrong or ["all that was stored is there"])]))
    return 1 if any(found.values()) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
