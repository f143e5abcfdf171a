"""A short boot storm: a node is lost at each stage, in each way, by each client once; tests/boot-storm is the long one."""

import os

import pytest
from boot_storm import Storm
from conftest import GUEST, finish, make_lab

from lab import remove

pytestmark = pytest.mark.full
HITS = [("tftp-hpa", "tftp", "kill"), ("atftp", "tftp", "cut"), ("busybox", "tftp", "stop"), ("curl-tftp", "tftp", "power"),
        ("curl", "http", "stop"), ("curl", "http", "term"),
        *[pytest.param(*hit, marks=pytest.mark.vm)
          for hit in [("bios", "loader", "kill"), ("bios", "kernel", "stop"), ("uefi", "script", "power")]]]


@pytest.fixture(scope="module")
def storm():
    name = f"pxs{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        storm = Storm(lab, GUEST, seed=1, say=lambda text: None)
        storm.form()
        yield storm
        finish(lab)
    finally:
        remove(name)


@pytest.mark.parametrize(("client", "stage", "death"), HITS)
def test_the_boot_completes_by_itself(storm, client, stage, death, capsys):
    if client not in storm.normal:
        storm.measure(client, times=1)
    row = storm.hit(client, stage, death)
    with capsys.disabled():
        print(f"\n    {client} hit in {row['hit']} by {row['death']}: {row['took']:.1f} s, normally {storm.normal[client][0]:.1f}", end="")
    assert "words" not in row, f"{row['wrong']}\n{row['words']}"
