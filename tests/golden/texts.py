#!/usr/bin/python3
"""Checks that model_apply() still produces every text that released versions store (store/compat/model/state/legacy_text.h).

The golden logs contain only some refusals. texts.txt lists all texts of more than one word, each with the number of places
that produce it. A place produces a text if it has that string literal, or a current wording that legacy_text.c maps to it.
From level 3 on, Once.text is stored in its current wording, so both wordings of such a text are listed.
From level 4 on, a rollout stores why it could not arm a host. Those refusals are marked `verbatim`: legacy_text.c cannot map them.
From level 6 on, it also stores why a host is not ready, which may be a bar to erasure, and the audit log describes each permitted disk.
From level 7 on, a boot that is disarmed because of another machine stores that refusal.
From level 8 on, a boot stores why its permit was refused.
Lower a number only when places are merged, and never edit a text.
"""
import re
import runpy
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
TABLE = ROOT / "store/compat/model/state/legacy_text.c"
SOURCES = ("store/model/*/*.c", "store/compat/**/*.c", "proto/rule/**/*.c", "proto/template/template.c", "proto/msg/once_phase.h",
           "proto/wording/once_text.c")
STRING = r'"(?:[^"\\\n]|\\.)*"'
TOKEN = re.compile(rf"/\*.*?\*/|#include[^\n]*|'(?:[^'\\\n]|\\.)'|({STRING}(?:\s*{STRING})*)|(\w*\(|[),])", re.S)
# The functions that map a text, and which argument that is.
MAPPERS = {("internal_refuse(", 2), ("internal_wording(", 1), ("once_draft_refuse(", 2), ("once_draft_end(", 1),
           ("rule_refuse(", 1), ("rule_wording(", 1)}
# A refusal with a code: whether it has the code's remedy, the row, the remedy's arguments, and the format of the fact.
CODED = re.compile(rf"internal_refuse_as\([^;]*?\bCODE(_ONLY)?\(\s*(\w+)((?:{STRING}|[^\"()]|\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\))*)\)+,"
                   rf"((?:\s|{STRING}|PRI\w+)+)")
REMEDIES = {row.name: row.terminal for row in runpy.run_path(str(ROOT / "tests/checks/codes.py"))["all_rows"]()}


def with_remedy(call: re.Match[str]) -> str:
    """The call with its whole text. A text is mapped only if its remedy has no arguments."""
    without_remedy, row, arguments, fact = call.groups()
    return f"{'unmapped' if arguments else 'internal_refuse'}(a, verdict, {fact} {'' if without_remedy else REMEDIES[row]}{arguments}"


def literals(source: str) -> Iterator[tuple[str, bool]]:
    """Each string literal, and whether it is passed to a function that maps it."""
    calls = [("", 0)]
    for string, mark in TOKEN.findall(CODED.sub(with_remedy, source)):
        if string:
            yield "".join(part[1:-1] for part in re.findall(STRING, string)), calls[-1] in MAPPERS
        elif mark == ",":
            calls[-1] = (calls[-1][0], calls[-1][1] + 1)
        elif mark == ")":
            calls.pop()
        elif mark:
            calls.append((mark, 0))


def conversions(text: str) -> list[str]:
    """The types of the arguments of a format."""
    return ["".join(found) for found in re.findall(r"%[-0-9.]*(\*?)([a-z]*?[cdsux]|%)", text) if found[1] != "%"]


def errors() -> Iterator[str]:
    table = TABLE.read_text()
    texts = [text for text, _ in literals(table[table.index("legacy_pairs[] ="):])]
    pairs = dict(zip(texts[::2], texts[1::2], strict=True))
    if 2 * len(pairs) != len(texts):
        yield "legacy_text.c has two pairs with the same current text"
    found = Counter(use for pattern in SOURCES for path in ROOT.glob(pattern) if path != TABLE for use in literals(path.read_text()))
    produced: Counter[str] = Counter()
    for (text, is_mapped), count in found.items():
        produced[pairs.get(text, text) if is_mapped else text] += count
    for path in ROOT.glob("store/**/once/*.c"):
        for stored in re.findall(rf"once_draft_end\(\s*d,\s*((?:{STRING}\s*)+)", path.read_text()):
            produced.update(text for text, _ in literals(stored) if text in pairs)
    listed = re.findall(r'^(\d+) "(.*)"( verbatim)?$', Path(__file__).with_suffix(".txt").read_text(), re.M)
    frozen = {text: int(count) for count, text, _ in listed}
    for _, text, verbatim in listed:
        if verbatim and text in pairs.values():
            yield f'"{text}" is stored verbatim: keep it, and put a new wording behind a new feature level'
    for text, count in frozen.items():
        if produced[text] < count:
            yield f'"{text}" is produced in {produced[text]} of {count} places: map its new wording to it in legacy_text.c'
    for current, old in pairs.items():
        if (current, True) not in found:
            yield f'"{current}" is in legacy_text.c, but no code passes it to a function that maps it'
        if conversions(current) != conversions(old):
            yield f'"{current}" does not take the same arguments as "{old}"'
        if " " in old and old not in frozen:
            yield f'"{old}" is in legacy_text.c, but not in texts.txt'


if __name__ == "__main__":
    sys.exit("\n".join(errors()) or None)
