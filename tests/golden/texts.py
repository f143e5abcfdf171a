#!/usr/bin/python3
"""Checks that model_apply() still produces every text that the previous release stores.

All nodes must store the same bytes, and the golden logs contain only some of these texts. texts.txt lists those of more than one word, each with
the number of places that produce it. They are the results of one-time boots, the reasons why a permit was refused or a rollout could not arm a
host, and the entries of the audit log. A new wording needs a new feature level. Lower a number only when places are merged.
"""
import re
import runpy
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
SOURCES = ("store/model/*/*.c", "store/compat/**/*.c", "proto/msg/once_phase.h", "proto/wording/once_text.c")
STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"/\*.*?\*/|#include[^\n]*|'(?:[^'\\\n]|\\.)'|({STRING}(?:\s*{STRING})*)", re.S)
# A refusal with a code: whether it has the code's remedy, the row, the remedy's arguments, and the format of the fact.
CODED = re.compile(rf"internal_refuse_as\([^;]*?\bCODE(_ONLY)?\(\s*(\w+)((?:{STRING}|[^\"()]|\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\))*)\)+,"
                   rf"((?:\s|{STRING}|PRI\w+)+)")
REMEDIES = {row.name: row.terminal for row in runpy.run_path(str(ROOT / "tests/checks/codes.py"))["all_rows"]()}


def with_remedy(call: re.Match[str]) -> str:
    """The call with its whole text."""
    without_remedy, row, arguments, fact = call.groups()
    return f"internal_refuse({fact} {'' if without_remedy else REMEDIES[row]}{arguments}"


def literals(source: str) -> Iterator[str]:
    tokens: list[str] = TOKEN.findall(CODED.sub(with_remedy, source))
    for string in filter(None, tokens):
        yield "".join(part[1:-1] for part in re.findall(STRING, string))


def errors() -> Iterator[str]:
    produced = Counter(text for pattern in SOURCES for path in ROOT.glob(pattern) for text in literals(path.read_text()))
    for count, text in re.findall(r'^(\d+) "(.*)"$', Path(__file__).with_suffix(".txt").read_text(), re.M):
        if produced[text] < int(count):
            yield f'"{text}" is produced in {produced[text]} of {count} places: keep it, and put a new wording behind a new feature level'


if __name__ == "__main__":
    sys.exit("\n".join(errors()) or None)
