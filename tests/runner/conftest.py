"""What the runner's own tests share."""

import pytest
from collect import collect
from job import ROOT


def pytest_configure(config):
    config.addinivalue_line("markers", "full: left to tests/run --full, and to --gate and --changed")


@pytest.fixture(scope="session")
def lab():
    return collect(ROOT / "tests" / "lab")
