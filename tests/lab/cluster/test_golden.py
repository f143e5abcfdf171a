"""What each release stored is opened by this tree, shown as it was, and goes on to work."""

import re
import signal
import sys

import pytest
from conftest import BUILD, ROOT
from lmdb_file import Database

from lab import Lab

sys.path.insert(0, str(ROOT / "tests" / "golden"))

import commands  # noqa: E402
from golden_check import check, convert, unpack  # noqa: E402
from golden_files import OLDER, PREVIOUS  # noqa: E402
from golden_make import make  # noqa: E402
from golden_make_logs import make_logs  # noqa: E402
from golden_make_upgrade import make_upgrade, raise_level  # noqa: E402
from golden_shown import lab_name  # noqa: E402
from golden_site import Site  # noqa: E402
from golden_use import check_use  # noqa: E402
from kinds import without_sample  # noqa: E402


def release_of(file):
    return file.name.removesuffix(".tar.gz")


@pytest.mark.parametrize("file", [*(pytest.param(file, marks=pytest.mark.full) for file in OLDER), PREVIOUS], ids=release_of)
def test_what_a_release_stored_opens_whole(file):
    wrong = check(file)
    assert not wrong, "\n".join(wrong)


@pytest.mark.full
@pytest.mark.parametrize("file", OLDER, ids=release_of)
def test_a_converted_database_has_checksums_and_stays_whole(file):
    """A start verifies the checksums, and compares all records with the digest of the state that was in memory."""
    with Lab(lab_name(), nodes=2, build=BUILD, in_memory=True) as lab:
        unpack(lab, file)
        convert(lab)
        hosts = [host["name"] for host in lab.nodes[0].json("host", "list")["hosts"]]
        for node in lab.nodes:
            node.kill(signal.SIGTERM)
            assert Database(node).format() == 3
            node.start()
        lab.wait_equal()
        assert hosts and hosts == [host["name"] for host in lab.nodes[0].json("host", "list")["hosts"]]
        assert not any("corrupt" in node.logged() for node in lab.nodes)


@pytest.mark.full
def test_the_state_of_the_previous_release_keeps_its_meaning_after_the_upgrade():
    with Lab(lab_name(), nodes=2, build=BUILD, in_memory=True) as lab:
        unpack(lab, PREVIOUS)
        site = Site(lab)
        raise_level(lab)
        assert check_use(site) == []


@pytest.mark.targeted
@pytest.mark.needs("build/dev")
def test_this_tree_can_be_recorded_with_every_kind_of_record_and_command(tmp_path):
    file = tmp_path / "next.tar.gz"
    make(file)
    assert without_sample(ROOT, [file]) == set()
    make_upgrade(PREVIOUS, tmp_path / "next-upgraded.tar.xz")
    replay = ROOT / "build/dev/tests/golden/golden_replay"
    runs = re.search(r'^runs="(.*?)"', (ROOT / "deploy" / "release").read_text(), re.M | re.S)[1].split()
    make_logs(ROOT / "build/dev/tests/sim/cluster/cluster_sim", replay, tmp_path / "next", runs)
    assert commands.without_sample(replay, ROOT, tmp_path.glob("next*")) == set()
    wrong = check(file)
    assert not wrong, "\n".join(wrong)
