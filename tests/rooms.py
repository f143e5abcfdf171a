#!/usr/bin/env python3
"""Looks after the order of pxectl's rooms: a file includes what is in its own room or in one of a lower floor, never beside or above it.

usage: tests/rooms.py
"""

import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FLOORS = {"cli": 0, "client": 1, "object": 2, "system": 3, "image": 4, "boot": 4, "cluster": 4, "access": 4, "dns": 4, "webhook": 4,
          "doctor": 5, "site": 5, "backup": 5, "top": 5, "import": 6, "lease": 7}


def main() -> int:
    wrong = []
    for path in sorted((ROOT / "ctl").glob("*/*.[ch]")):
        room = path.parent.name
        if room not in FLOORS:
            sys.exit(f"rooms.py: {path.relative_to(ROOT)} is in a room that has no floor: write it into FLOORS")
        for other in re.findall(r'#include "ctl/([a-z]+)/', path.read_text(encoding="utf-8")):
            if other != room and FLOORS[other] >= FLOORS[room]:
                wrong.append(f"{path.relative_to(ROOT)} includes from {other}/, which is no floor below {room}/")
    print("\n".join(wrong) or "the rooms are in order")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
