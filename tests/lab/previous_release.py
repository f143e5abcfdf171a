"""The programs of the previous release, which run beside those of this tree during an upgrade."""

import contextlib
import os
from pathlib import Path

import pytest
from conftest import ROOT, finish, make_lab

from lab import remove

RELEASES = [line.split()[0] for line in (ROOT / "deploy" / "releases").read_text().splitlines() if not line.startswith("#")]
PREVIOUS = RELEASES[-1]
PREVIOUS_BUILD = ROOT / "build" / PREVIOUS
needs_previous = pytest.mark.needs(f"build/{PREVIOUS}")


def built(name: str) -> Path:
    """Returns the folder with the programs of a release, or of `next`, which is this tree with one feature level more."""
    folder = ROOT / "build" / name
    assert (folder / "node" / "pxed").exists(), f"{folder} is not built: run sudo tests/run --release build"
    return folder


@contextlib.contextmanager
def cluster_of(release, old_nodes=1, new_nodes=0, prefix="pxv"):
    """A cluster whose first nodes run the release, and whose other nodes run this tree."""
    name = f"{prefix}{os.getpid()}"
    try:
        lab = make_lab(name, old_nodes + new_nodes)
        for node in lab.nodes[:old_nodes]:
            node.bin = built(release)
        lab.form()
        yield lab
        finish(lab)
    finally:
        remove(name)
