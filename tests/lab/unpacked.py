"""Debian packages whose installation would change how this host boots. They are unpacked in /var/cache/pxecluster (PXE_CACHE) instead."""

import os
import tempfile
from pathlib import Path

from lab import run


def unpacked(package):
    """The root of the package's files."""
    cache = Path(os.environ.get("PXE_CACHE", "/var/cache/pxecluster")) / "packages"
    if not (cache / package).exists():
        cache.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(dir=cache) as directory:
            run("apt-get", "download", package, cwd=directory)
            run("dpkg-deb", "--extract", next(Path(directory).glob("*.deb")), f"{directory}/root")
            os.rename(f"{directory}/root", cache / package)
    return cache / package
