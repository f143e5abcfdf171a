"""Finds the recorded files of the releases."""

from pathlib import Path

HERE = Path(__file__).resolve().parent


def version_of(archive: Path) -> tuple[int, ...]:
    return tuple(int(part) for part in archive.name.removesuffix(".tar.gz").split("."))


*OLDER, PREVIOUS = sorted(HERE.glob("*.tar.gz"), key=version_of)
# The logs of older releases were written at feature levels at which this tree applies no command.
REPLAYED = [PREVIOUS, *sorted(HERE.glob("*.xz"))]
