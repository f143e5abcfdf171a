"""Reads the chapters of the operator's scripts. README.md describes their format."""

from dataclasses import dataclass
from pathlib import Path

HERE = Path(__file__).resolve().parent
INDENT = "    "


@dataclass
class Step:
    name: str  # CHAPTER:LINE
    command: str  # for bash, or a directive that begins with "@"
    exact: bool  # its output is compared as text
    content: str = ""  # of the directive @file


def read_chapter(path: Path) -> list[Step]:
    steps: list[Step] = []
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        if line.startswith(INDENT):
            if not steps or not steps[-1].command.startswith("@file "):
                raise ValueError(f"{path}:{number}: only the lines of an @file may be indented")
            steps[-1].content += line.removeprefix(INDENT) + "\n"
        elif line and not line.startswith("#"):
            steps.append(Step(f"{path.stem}:{number}", line.removeprefix("= "), line.startswith("= ")))
    return steps


def chapters_of(version: str) -> dict[str, Path]:
    return {path.stem: path for path in sorted((HERE / version).glob("*.steps"))}


def own_recording(chapter: Path) -> Path:
    """This file exists if the chapter was added after its release had been recorded."""
    return chapter.with_suffix(".jsonl")
