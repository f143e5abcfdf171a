#!/usr/bin/env python3
"""Refuses code outside compat/ that searches the text of a message, or compares it with a constant. Decisions need a field.

A message is recognised by the type of its variable in C, and by the name of its member in JavaScript and Python. A text that is first copied to
another variable, or passed to a function, is not followed.

usage: tests/checks/texts.py
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SOURCES = ["proto/**/*.[ch]", "store/**/*.[ch]", "node/**/*.[ch]", "ctl/**/*.[ch]", "node/manage/web/**/*.js", "deploy/ansible/**/*.py"]
STORED_TEXTS = ("store/migrate/", "node/events/event_stored.c")  # readers of what old releases stored, whose wording is fixed
MEMBERS = "text|message|detail|fact|remedy|reason|advice|note|segment|power_text|progress|warnings|level_held_by"
# The text of a template is a file, not a message.
C_TYPES = r"Pxe__(?!Template\b)\w+|struct (?:event|diag|finding|warning|timeline_step|timeline_finding|model_result)"
C_SEARCH = r"(?:str(?:case)?str|strn(?:case)?cmp|memmem|sscanf|\w*(?:begins|starts|ends)_with)\(\s*|fnmatch\([^,]+,\s*"
C_CANDIDATE = re.compile(rf"(?:str|cmp|mem|scanf|with|match)\([^;)]*[>.](?:{MEMBERS})\b")  # only to save time
C_END = "\n}\n"
C_CONSTANT = r'"|[A-Z_]{2}'
SCRIPT_MEMBER = r"(?:text|message|error|detail|fact|remedy|reason)"
SCRIPT_PATTERNS = {
    ".js": rf"""\.{SCRIPT_MEMBER}(?:\??\.(?:includes|startsWith|endsWith|match|search|indexOf)\(["`/]| [!=]== "[^"])"""
           rf"""|\.(?:test|exec)\([\w.?]+\.{SCRIPT_MEMBER}\)""",
    ".py": rf"""\["{SCRIPT_MEMBER}"\](?:\.(?:startswith|endswith|find)\(| [!=]= "[^"])|" (?:not )?in (?:\w+\["{SCRIPT_MEMBER}"\]|str\(error\))"""}


def offsets_in_c(source: str) -> Iterator[int]:
    start = 0
    for function in source.split(C_END):
        names = "|".join(set(re.findall(rf"\b(?:{C_TYPES})\s+\**(\w+)", function))) if C_CANDIDATE.search(function) else ""
        if names:
            text = rf"(?:basename\()?(?:{names})(?:(?:->|\.)(?!templates)\w+|\[\w+\])*(?:->|\.)(?:{MEMBERS})\b(?:\[\w+\])?"
            for found in re.finditer(rf"\b(?:{C_SEARCH}){text}|\bstr(?:case)?cmp\(\s*{text},\s*(?:{C_CONSTANT})", function):
                yield start + found.start()
        start += len(function) + len(C_END)


def errors(path: Path) -> Iterator[str]:
    source = (ROOT / path).read_text(encoding="utf-8")
    pattern = SCRIPT_PATTERNS.get(path.suffix)
    for offset in (found.start() for found in re.finditer(pattern, source)) if pattern else offsets_in_c(source):
        line = 1 + source.count("\n", 0, offset)
        yield f"{path}:{line} decides by the text of a message; add a field, and derive it for the previous release in compat/"


def main() -> int:
    paths = [path.relative_to(ROOT) for pattern in SOURCES for path in sorted(ROOT.glob(pattern))]
    paths = [path for path in paths if not str(path).startswith(STORED_TEXTS)]
    found = [error for path in paths if "compat" not in path.with_suffix("").parts for error in errors(path)]
    print("\n".join(found) or "no decision depends on a text")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
