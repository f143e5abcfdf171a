#!/usr/bin/python3
"""Records one log of each given mode of the cluster simulator, as PREFIX-MODE.log.xz.

  tests/golden/golden_make_logs.py CLUSTER_SIM GOLDEN_REPLAY PREFIX MODE:SEED...

A seed means another run whenever the simulator changes, so each mode tries several seeds, from SEED on. Some seeds begin at the previous
feature level, which the next release cannot replay. Of the others it keeps the log that adds the most commands to the logs before it, and among
those the one with the most kinds of command.
"""

import lzma
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Iterator
from pathlib import Path

from commands import replayed, succeeded_in

SEEDS_TRIED = 30


def candidates(simulator: Path, replay: Path, mode: str, first: int) -> Iterator[tuple[set[str], int, bytes]]:
    """For each seed that runs at the newest feature level: the commands that succeed, the seed, and its log."""
    with tempfile.NamedTemporaryFile(suffix=".log") as log:
        for seed in range(first, first + SEEDS_TRIED):
            words = [str(simulator), "--mode", mode, "--seed", str(seed)]
            if subprocess.run([*words, "--log", log.name], stdout=subprocess.DEVNULL, check=False).returncode != 0:
                raise SystemExit(f"a simulated cluster fails: {' '.join(words)}")
            report = replayed(replay, [Path(log.name)])
            if re.search(r"^  lowest feature level: (\d+) of \1$", report, re.M):
                yield succeeded_in(report), seed, Path(log.name).read_bytes()


def make_logs(simulator: Path, replay: Path, prefix: Path, runs: Iterable[str]) -> None:
    covered: set[str] = set()
    for run in runs:
        mode, first = run.split(":")
        names, seed, log = max(candidates(simulator, replay, mode, int(first)), key=lambda found: (len(found[0] - covered), len(found[0])))
        Path(f"{prefix}-{mode}.log.xz").write_bytes(lzma.compress(log))
        print(f"{mode}: seed {seed} adds {' '.join(sorted(names - covered)) or 'no command'}")
        covered |= names


if __name__ == "__main__":
    if len(sys.argv) < 5:
        sys.exit(__doc__)
    make_logs(Path(sys.argv[1]).resolve(), Path(sys.argv[2]).resolve(), Path(sys.argv[3]), sys.argv[4:])
