"""Every job in every mode, while the node that serves it is killed."""

import pytest
from matrix.cells import cells, sites  # noqa: F401
from matrix.table import IDENTITIES, REFUSED

IDENTITY_SAMPLE = {("disk", "client_id"), ("rollout", "uuid"), ("secrets", "circuit")}
# Each mode once, with another job than in test_matrix.py.
FULL = {("install", "proxy"), ("disk", "relay"), ("diskless", "interface"), ("secrets", "ipv6"), ("menu", "dual"), ("iso", "https"),
        ("kickstart", "one"), ("rollout", "two"), ("kernel", "serve"), ("images", "api"), ("inspect", "upgrade"), *IDENTITY_SAMPLE}


def is_wanted(job, mode):
    return (job, mode) in IDENTITY_SAMPLE if mode in IDENTITIES else (job, mode) not in REFUSED


@pytest.mark.parametrize("job, mode", [cell for cell in cells(FULL) if is_wanted(*cell.values)])
def test_job(sites, job, mode):  # noqa: F811
    sites.run(job, mode, loses_node=True)
