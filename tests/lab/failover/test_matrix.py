"""Every job in every mode: it succeeds, or it is refused at once with the reason. Afterwards status, health, doctor and the metrics are clean."""

import pytest
from matrix.cells import cells, sites  # noqa: F401
from matrix.table import REFUSED

# Each job and each mode once, and one kind of identity. An upgrade needs the build of the previous release, which the short run lacks.
SHORT = {("rollout", "default"), ("menu", "proxy"), ("kickstart", "relay"), ("inspect", "interface"), ("images", "ipv6"), ("backup", "ipv6"),
         ("disk", "dual"), ("secrets", "https"), ("diskless", "one"), ("apply", "two"), ("install", "serve"), ("iso", "api"), ("kernel", "api"),
         ("secrets", "circuit")}
FULL = {("kernel", "upgrade"), ("install", "upgrade"), ("rollout", "upgrade"), ("disk", "client_id"), ("rollout", "uuid"), *REFUSED}


@pytest.mark.parametrize("job, mode", cells(FULL, SHORT))
def test_job(sites, job, mode):  # noqa: F811
    sites.run(job, mode, loses_node=False)
