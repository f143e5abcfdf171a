"""Boot loaders and firmware from the packages of a Debian release, whichever release this host runs."""

import shutil
import tempfile
from pathlib import Path

from conftest import ROOT

from lab import run


def package(suite, name, *pattern):
    """The root of the unpacked package. Tests share it, so they must not change it."""
    return Path(run(ROOT / "tests" / "debian-package", suite, name, *pattern, timeout=600).stdout.strip())


def ovmf(suite):
    """The value for Machine(ovmf=...)."""
    return package(suite, "ovmf") / "usr/share/OVMF"


def push_ipxe(lab, suite):
    """Make the iPXE of that release the cluster's loader."""
    with tempfile.TemporaryDirectory(dir=lab.dir) as loaders:
        for name in ("undionly.kpxe", "snponly.efi"):
            shutil.copy(package(suite, "ipxe") / "usr/lib/ipxe" / name, loaders)
        lab.nodes[0].pxectl("image", "push", "ipxe", loaders, "--yes")  # it lacks ipxe.efi
