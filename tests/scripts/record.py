#!/usr/bin/python3 -B
"""Records the operator's script of a release with that release's own programs, and adds its files to tests/released.sha256. Needs root."""

import argparse
import hashlib
import os
import sys
from pathlib import Path

from script_chapters import HERE, chapters_of, own_recording
from script_results import Result, differences, recording_of, write_recording
from script_site import ROOT, Lab, LabError, Site

SUMS = ROOT / "tests" / "released.sha256"
GAVE_UP = 124  # the exit code of `await`


def run_script(chapters: list[Path], programs: Path, source: Path) -> dict[str, Result]:
    results: dict[str, Result] = {}
    with Lab(f"pxr{os.getpid()}", nodes=1, build=programs, in_memory=True) as lab:
        site = Site(lab, programs, source)
        for chapter in chapters:
            site.reset()
            results |= site.run_steps(chapter)
        site.stop()
    return results


def is_frozen(path: Path) -> bool:
    return str(path.relative_to(ROOT)) in SUMS.read_text(encoding="utf-8").split()


def freeze(paths: list[Path]) -> None:
    with SUMS.open("a", encoding="utf-8") as sums:
        for path in paths:
            if not is_frozen(path):
                sums.write(f"{hashlib.sha256(path.read_bytes()).hexdigest()}  {path.relative_to(ROOT)}\n")


def missing_recordings(version: str) -> dict[Path, list[Path]]:
    """The files to write, each with its chapters. A recorded release gets a further file for each chapter that was added since."""
    recording = HERE / version / "recording.jsonl"
    if not is_frozen(recording):
        return {recording: list(chapters_of(version).values())}
    return {own_recording(path): [path] for path in chapters_of(version).values() if not is_frozen(path)}


def record(recording: Path, chapters: list[Path], programs: Path, source: Path) -> str | None:
    first, second = (run_script(chapters, programs, source) for _ in range(2))
    if stuck := [name for name, result in first.items() if result["exit"] == GAVE_UP]:
        return f"record.py: these steps gave up waiting; correct them: {' '.join(stuck)}"
    recorded, again = ({name: recording_of(result) for name, result in results.items()} for results in (first, second))
    if varying := differences(recorded, second) or differences(again, first):
        return "\n  ".join(["record.py: two runs differ. Let these steps wait for an event, or add the members to VARYING in script_results.py:",
                            *varying])
    write_recording(recording, recorded)
    freeze([HERE / "setup.steps", *chapters, recording])
    print(f"recorded {len(recorded)} steps in {recording.relative_to(ROOT)}")
    return None


def main() -> str | None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("version")
    parser.add_argument("programs", type=Path, help="the release's build directory")
    parser.add_argument("source", type=Path, help="the release's source tree")
    args = parser.parse_args()
    if not (missing := missing_recordings(args.version)):
        print(f"the script of {args.version} is already recorded")
    for recording, chapters in missing.items():
        if error := record(recording, chapters, args.programs.resolve(), args.source.resolve()):
            return error
    return None


if __name__ == "__main__":
    try:
        sys.exit(main())
    except LabError as error:
        sys.exit(f"record.py: {error}")
