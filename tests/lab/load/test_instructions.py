"""Requests stay cheap. Instructions are counted instead of time, so the speed of the computer matters little."""

from pathlib import Path

import pytest

import request_costs
from conftest import BUILD
from request_costs import FEW_FILES, MANY_FILES, RECORDED_FILES, RECORDED_SIZES

pytestmark = pytest.mark.full

TOLERANCE = 1.15
RECORD = "sudo /usr/bin/python3 tests/bench/costs.py --record"


@pytest.fixture(scope="module")
def site():
    with request_costs.open_site(Path(BUILD), RECORDED_SIZES) as site:
        site.costs = {files: site.count_files(files) for files in RECORDED_SIZES}
        yield site


def excesses(costs, limits):
    return [f"{kind}: {count} instructions instead of {limits[kind]}" for kind, count in costs.items() if count > TOLERANCE * limits[kind]]


@pytest.mark.parametrize("files", [RECORDED_FILES, MANY_FILES])
def test_a_request_costs_no_more_in_a_large_image(site, files):
    found = excesses(site.costs[files], site.costs[FEW_FILES])
    assert not found, "\n".join([f"an image of {files} files costs more than one of {FEW_FILES}:", *found])


def test_no_request_costs_more_than_was_recorded(site):
    toolchain = request_costs.toolchain(Path(BUILD))
    if toolchain not in request_costs.recorded():
        pytest.skip(f"no counts are recorded for '{toolchain}'. tests/run --gate has the right build type; for another compiler, "
                    f"run this on an unchanged tree: {RECORD} --build {BUILD}")
    found = excesses(site.costs[RECORDED_FILES] | site.count_leases(), request_costs.recorded()[toolchain])
    assert not found, "\n".join([*found, "Find the cause with tests/bench/costs.py --keep DIR. If the cost is justified, record it:",
                                 f"{RECORD} --build {BUILD}"])
