"""Every job in every mode, while the node that serves it is killed."""

import pytest
from matrix.cells import cells, sites  # noqa: F401
from matrix.table import REFUSED


@pytest.mark.parametrize("job, mode", [cell for cell in cells() if tuple(cell.values) not in REFUSED])
def test_job(sites, job, mode):  # noqa: F811
    sites.run(job, mode, loses_node=True)
