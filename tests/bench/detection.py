#!/usr/bin/python3
"""How soon `health` names a faulty node, and how soon the other nodes take over its work [P11].

usage: sudo PXE_BUILD=$PWD/build/programs /usr/bin/python3 tests/bench/detection.py [--only EXPRESSION] [--all]

It runs the lab tests of these faults one at a time, and prints the durations that they measure. Polling adds up to a second. The host must be
idle.

Exit code 1 if a duration exceeds the limit of the guarantee, or if a test fails.
"""

import argparse
import re
import subprocess
import sys
from pathlib import Path

FAILOVER = Path(__file__).resolve().parents[1] / "lab" / "failover"
FILES = [FAILOVER / f"test_faults_{subject}.py" for subject in ("node", "network", "outcome")]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default="", metavar="EXPRESSION", help="only these tests, as with pytest's option -k")
    parser.add_argument("--all", action="store_true", help="also the combinations of size, role and fault that only a release tests")
    args = parser.parse_args()
    marks = "not vm" if args.all else "not vm and not release"
    done = subprocess.run([sys.executable, "-B", "-m", "pytest", "-q", "-rfEP", "-p", "no:cacheprovider", "-m", marks, "-k", args.only, *FILES],
                          stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode != 0:
        print(done.stdout)
        return 1
    test, figures, late = "", 0, 0
    for line in done.stdout.splitlines():
        if heading := re.fullmatch(r"_+ (test_.*?) _+", line):
            test = heading[1]
        elif figure := re.fullmatch(r"FIGURE ([\d.]+) s of (\d+) s: (.*)", line):
            is_late = float(figure[1]) > int(figure[2])
            figures, late = figures + 1, late + is_late
            print(f"{'LATE' if is_late else 'ok':4} {figure[1]:>5} s of {figure[2]} s  {figure[3]:9}  {test}")
    print(f"{late} of {figures} durations exceed their limit")
    return 1 if late or not figures else 0


if __name__ == "__main__":
    sys.exit(main())
