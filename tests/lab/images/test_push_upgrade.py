"""Pushes between this version and the previous release, with each pxectl to each version of the node."""

from pathlib import Path

import pytest
from conftest import BUILD
from previous_release import PREVIOUS, PREVIOUS_BUILD, cluster_of, needs_previous
from test_push import digest
from test_push_power import TREES, write_tree

pytestmark = [pytest.mark.full, needs_previous]


@pytest.fixture(scope="module")
def lab():
    """Two nodes of the previous release, and a third one of this tree."""
    with cluster_of(PREVIOUS, old_nodes=2, new_nodes=1) as lab:
        yield lab


@pytest.mark.parametrize("receiver", [0, 2], ids=["old node", "new node"])
@pytest.mark.parametrize("is_old", [True, False], ids=["old pxectl", "new pxectl"])
def test_a_push_reaches_all_nodes(lab, tmp_path, receiver, is_old):
    digests = write_tree(tmp_path, [size for sizes in TREES.values() for size in sizes[:80]])
    node, build = lab.nodes[receiver], PREVIOUS_BUILD if is_old else Path(BUILD)
    node.exec(build / "ctl" / "pxectl", "--dir", node.conf, "image", "push", "mixed", tmp_path)
    for node in lab.nodes:
        assert all(digest(node.dir / "data" / "blobs" / name[:2] / name) == name for name in digests), node.name
