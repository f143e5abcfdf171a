#!/usr/bin/python3
"""Checks the model with Spin: the rules must hold in every state, and each variant that omits one of them must violate the invariant."""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

MODEL = Path(__file__).resolve().with_name("retention.pml")
# The parts with which bugs are planted, and the combinations that are searched exhaustively. All parts together have too many states for
# that. The simulator combines them.
WITH_BUGS = "SERVERS=1 END=3 DISK MEMBERS CLIENT POOL"
EXHAUSTED = ["SERVERS=1 END=4 DISK MEMBERS CLIENT POOL", "SERVERS=2 END=2 MEMBERS CLIENT POOL", "SERVERS=2 END=2 DISK CLIENT POOL",
             "SERVERS=3 END=2 POOL"]
PARTS = ("DISK", "MEMBERS", "CLIENT", "POOL")


def explore(model: Path, bug: int, parts: str) -> tuple[int, bool]:
    """Returns the number of states, and whether the invariant was violated."""
    defines = [f"-D{word}" for word in parts.split()] + [f"-D{part}=0" for part in PARTS if part not in parts.split()]
    with tempfile.TemporaryDirectory() as folder:
        search = ["-O1", "-DBFS"] if bug else ["-O2"]
        for command in (["spin", f"-DBUG={bug}", *defines, "-a", str(model)],
                        ["gcc", "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=8192", *search, "-o", "pan", "pan.c"]):
            subprocess.run(command, cwd=folder, check=True)
        output = subprocess.run(["./pan", "-n", "-w25", "-m1000000"], cwd=folder, check=True, text=True, capture_output=True).stdout
    states = re.search(r"^ *([\d.e+]+) states, stored", output, re.M)
    is_violated = "pan:1: assertion violated" in output
    if states is None or not (is_violated or ("errors: 0" in output and not re.search("not completed|depth too small", output))):
        raise SystemExit(f"{output}\nThe search did not finish.")
    return int(float(states[1])), is_violated


def check(model: Path, with_bugs: str, exhausted: list[str]) -> bool:
    bugs = re.findall(r"^#define (\w{9,}) +(\d+)$", model.read_text(encoding="utf-8"), re.M)
    is_right = bool(bugs)
    runs = [(name.lower().replace("_", " "), int(number), with_bugs) for name, number in bugs]
    for name, number, parts in [*runs, *((f"the rules with {parts}", 0, parts) for parts in exhausted)]:
        states, is_violated = explore(model, number, parts)
        print(f"{model.name}: {name}: {'violated' if is_violated else 'never violated'} in {states} states", flush=True)
        is_right &= is_violated == (number != 0)
    return is_right


if __name__ == "__main__":
    sys.exit(0 if check(MODEL, WITH_BUGS, EXHAUSTED) else 1)
