#!/usr/bin/env python3
"""Checks the tables of diagnostic codes in proto/diag/codes: each code is unique and in use, and the files made from them are current.

usage: tests/checks/codes.py            checks
       tests/checks/codes.py --write    first regenerates deploy/docs/codes.md, proto/diag/harm.c and the page's base/remedies.js
       tests/checks/codes.py --list     prints the codes, for tests/surface/surface, which keeps those of released versions
"""

import re
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]
TABLES = sorted((ROOT / "proto/diag/codes").glob("*.h"), key=lambda path: (path.stem != "general", path.stem))
MANUAL = ROOT / "deploy/docs/codes.md"
PAGE = ROOT / "node/manage/web/base/remedies.js"
HARMS = ROOT / "proto/diag/harm.c"
STRING = r'"(?:[^"\\\n]|\\.)*"'
ARGUMENT = rf'\s*((?:{STRING}|[^",)])+)'
MANUAL_HEAD = """# Diagnostic codes

<!-- tests/checks/codes.py --write generates this page from proto/diag/codes. -->

Warnings, findings and refusals have a code. The wording of a message may change, but a released code keeps its meaning.
Later versions add codes, and may give a specific one to a message that has a general one now.
[JSON output](json.md#diagnostic-codes) shows where the codes appear.
A change that causes a **harm** [needs your consent](change-warnings.md#harms). The other codes are advice, or the reasons of refusals.
"""


class Row(NamedTuple):
    name: str  # as CODE() takes it
    terminal: str  # as C source
    meaning: str = ""  # empty for a variant
    page: str = ""
    is_harm: bool = False


def text_of(source: str) -> str:
    return "".join(part[1:-1] for part in re.findall(STRING, source))


def rows(table: Path) -> Iterator[Row]:
    source = table.read_text().replace("\\\n", " ")
    shared = dict(re.findall(r"^#define (PAGE_\w+)(.*)", source, re.M))
    for macro, code, meaning, terminal, page in re.findall(rf"^DIAG_(CODE|HARM)\({','.join([ARGUMENT] * 4)}\);", source, re.M):
        yield Row(code, terminal, text_of(meaning), text_of(shared.get(page, page)), macro == "HARM")
    for code, variant, terminal in re.findall(rf"^DIAG_VARIANT\({','.join([ARGUMENT] * 3)}\);", source, re.M):
        yield Row(f"{code}__{variant}", terminal)


def all_rows() -> list[Row]:
    return [row for table in TABLES for row in rows(table)]


def manual() -> str:
    text = MANUAL_HEAD
    for table in TABLES:
        title = re.findall(r"\.h: (.*?)\.\s", table.read_text(), re.S)[0].replace("\n *", "")
        text += f"\n## {title[0].upper()}{title[1:]}\n\n| code | meaning |\n|---|---|\n"
        text += "".join(f"| `{row.name}` | {'**Harm.** ' * row.is_harm}{row.meaning} |\n" for row in sorted(rows(table)) if row.meaning)
    return text


def page() -> str:
    lines = "".join(f'\t{row.name}: "{row.page}",\n' for row in sorted(all_rows()) if row.page)
    return ("/* The page's remedies by diagnostic code. tests/checks/codes.py --write generates this file from proto/diag/codes. */\n\n"
            f"/* clang-format off */\n/** @type {{Record<string, string>}} */\nexport const REMEDIES = {{\n{lines}}};\n")


def harms() -> list[str]:
    return sorted(row.name for row in all_rows() if row.is_harm)


def harms_source() -> str:
    names = "".join(f'\t"{name}",\n' for name in harms())
    return f"""/* tests/checks/codes.py --write generates this file from proto/diag/codes. */
#include "proto/diag/harm.h"

#include <string.h>

/* clang-format off */
static const char *const harms[] = {{
{names}}};
/* clang-format on */

bool harm_is_code(const char *code)
{{
\tfor (size_t i = 0; code != NULL && i < sizeof harms / sizeof *harms; i++)
\t\tif (strcmp(harms[i], code) == 0)
\t\t\treturn true;
\treturn false;
}}
"""


def generated() -> dict[Path, str]:
    return {MANUAL: manual(), PAGE: page(), HARMS: harms_source()}


def errors() -> Iterator[str]:
    found = all_rows()
    codes = {row.name for row in found if row.meaning}
    sources = "".join(path.read_text() for part in ("proto", "store", "node", "ctl") for path in (ROOT / part).rglob("*.c"))
    used = set(re.findall(r"\bCODE(?:_ONLY|_FOR|_NAME)?\(\s*(\w+)", sources))
    used |= {name.partition("__")[0] for name in used}
    if len(found) != sum(len(re.findall(r"^DIAG_", table.read_text(), re.M)) for table in TABLES):
        yield "a row of a table cannot be read: its texts must be string literals"
    yield from (f"{name} has {count} rows" for name, count in Counter(row.name for row in found).items() if count > 1)
    for row in found:
        code = row.name.partition("__")[0]
        if code not in codes or not re.fullmatch(r"[a-z][a-z0-9_]*", code):
            yield f"{row.name} needs a code in lower case, with a meaning"
        if row.name not in used:
            yield f"nothing reports {row.name}"
        if not re.match(r"$|[ .,:;]|\\n", text_of(row.terminal)):
            yield f"the remedy of {row.name} must begin with the punctuation that joins it to the fact"
        if re.search(r"pxectl| --[a-z]", row.page):
            yield f"the page's remedy of {row.name} names a command or an option"
    for path, text in generated().items():
        if path.read_text() != text:
            yield f"{path.relative_to(ROOT)} is outdated: run tests/checks/codes.py --write"


def main() -> None:
    if sys.argv[1:] == ["--list"]:
        print("\n".join(row.name for row in all_rows() if row.meaning))
        return
    if sys.argv[1:] == ["--write"]:
        for path, text in generated().items():
            path.write_text(text)
    sys.exit("\n".join(errors()) or None)


if __name__ == "__main__":
    main()
