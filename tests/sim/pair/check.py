#!/usr/bin/python3
"""Checks pair.pml with Spin: the rules must hold in every state, and each variant that omits one of them must violate the invariant."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

MODEL = Path(__file__).resolve().with_name("pair.pml")
PARTS = ("FALLBACK", "DISK", "MEMBERS")
# DISK and MEMBERS together have too many states for an exhaustive search. The simulator combines them.
EXHAUSTED = (("DISK",), ("MEMBERS",), ("FALLBACK", "DISK"), ("FALLBACK", "MEMBERS"))


def explore(bug: int, parts: tuple[str, ...]) -> tuple[int, bool]:
    """Returns the number of states, and whether the invariant was violated."""
    with tempfile.TemporaryDirectory() as folder:
        search = ["-O1", "-DBFS"] if bug else ["-O2"]
        for command in (["spin", f"-DBUG={bug}", *(f"-D{part}={int(part in parts)}" for part in PARTS), "-a", str(MODEL)],
                        ["gcc", "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=8192", *search, "-o", "pan", "pan.c"]):
            subprocess.run(command, cwd=folder, check=True)
        output = subprocess.run(["./pan", "-n", "-w25", "-m1000000"], cwd=folder, check=True, text=True, capture_output=True).stdout
    states = re.search(r"^ *([\d.e+]+) states, stored", output, re.M)
    is_violated = "pan:1: assertion violated" in output
    if states is None or not (is_violated or ("errors: 0" in output and not re.search("not completed|depth too small", output))):
        raise SystemExit(f"{output}\nThe search did not finish.")
    return int(float(states[1])), is_violated


def main() -> int:
    bugs = re.findall(r"^#define (\w{9,}) +(\d+)$", MODEL.read_text(encoding="utf-8"), re.M)
    is_right = bool(bugs)
    runs = [(name, int(number), PARTS) for name, number in bugs]
    for name, number, parts in [*runs, *((f"the rules with {' and '.join(parts)}", 0, parts) for parts in EXHAUSTED)]:
        states, is_violated = explore(number, parts)
        print(f"{name.lower().replace('_', ' ')}: {'violated' if is_violated else 'never violated'} in {states} states", flush=True)
        is_right &= is_violated == (number != 0)
    return 0 if is_right else 1


if __name__ == "__main__":
    sys.exit(main())
