"""Runs the cells of the table. The cells of one mode share a cluster, until one of them fails or uses it up."""

import contextlib

import pytest
from conftest import faults
from previous_release import needs_previous

from . import jobs
from .modes import site_in
from .table import IDENTITIES, JOBS, MODES, REFUSED, Refused


def cells(full, short=()):
    """The parameters of a test. The short run has the cells in `short`. --full adds those in `full` and the default mode."""
    def marks(job, mode):
        size = [] if (job, mode) in short else [pytest.mark.full if (job, mode) in full or mode == "default" else pytest.mark.targeted]
        return size + ([needs_previous] if mode == "upgrade" else [])
    return [pytest.param(job, mode, id=f"{mode}-{job}", marks=marks(job, mode)) for mode in MODES | IDENTITIES for job in JOBS]


class Sites(contextlib.ExitStack):
    site = None

    def get(self, mode):
        if self.site is None or self.site.mode != mode or self.site.is_spent:
            self.site = None
            self.close()
            self.site = self.enter_context(site_in(mode))
        return self.site

    def run(self, job, mode, loses_node):
        site = self.get(mode)
        try:
            if (job, mode) in REFUSED:
                with pytest.raises(Refused, match=REFUSED[job, mode][0]):
                    getattr(jobs, job)(site, f"job-{job}")
            else:
                with site.losing(loses_node):
                    getattr(jobs, job)(site, f"job-{job}")
            site.assert_clean()
            assert not [text for node in site.lab.nodes for text in faults(node)]
        except BaseException:
            site.is_spent = True
            raise


@pytest.fixture(scope="module")
def sites():
    with Sites() as made:
        yield made
