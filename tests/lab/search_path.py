"""Importing this module puts deploy/lab and the folders of tests/lab on sys.path, so that each module is imported by its plain name."""

import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
# A package, such as matrix, is imported through the folder above it.
FOLDERS = sorted({file.parent for file in HERE.rglob("*.py") if not file.with_name("__init__.py").exists()})

sys.path[:0] = map(str, [*FOLDERS, HERE.parents[1] / "deploy" / "lab"])
