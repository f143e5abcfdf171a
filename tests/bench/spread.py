"""How the benchmarks print the results of several rounds."""

import statistics
from collections.abc import Iterable


def spread(values: Iterable[float], digits: int = 0) -> str:
    """The median and the range."""
    ordered = sorted(values)
    return f"{statistics.median(ordered):.{digits}f} ({ordered[0]:.{digits}f} to {ordered[-1]:.{digits}f})"
