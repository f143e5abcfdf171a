"""Finds the tests for changed files, for tests/run --gate and --changed. The result is a list of patterns, as on the command line."""

import ast
import contextlib
import re
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from pathlib import Path, PurePath

from changed_table import SHORT, TABLE
from job import ROOT
from lint import without_comments
from source_tree import git

LAB, MATRIX = PurePath("tests/lab"), PurePath("tests/lab/matrix")
MOST_USERS = 15  # a module of the lab that more test files use is shared, and the short run stands for them
CODE = (".c", ".h", ".proto")


@dataclass(frozen=True)
class Change:
    """Only the files whose text affects the selection have it here."""

    path: str
    before: str = ""
    after: str = ""


def is_lab_test(file: str) -> bool:
    return PurePath(file).is_relative_to(LAB) and PurePath(file).match("test_*.py")


@cache
def mirrored(source: PurePath) -> list[str]:
    """The unit tests of a source folder's component: the tests of one subfolder also run the code of the others."""
    mirrors = [folder for folder in [source, *source.parents][:-2] if (ROOT / "tests" / "unit" / folder).is_dir()]
    with_tests = [folder for folder in mirrors if any((ROOT / "tests" / "unit" / folder).glob("*_test.c"))]
    return [f"unit/{folder}/" for folder in with_tests[-1:] or mirrors[-1:]]


@cache
def lab_uses() -> dict[str, set[str]]:
    """The modules that each module of tests/lab imports or starts."""
    texts = {path.stem: path.read_text(encoding="utf-8") for path in (ROOT / LAB).rglob("*.py") if path.parent != ROOT / MATRIX}
    texts["matrix"] = "".join(path.read_text(encoding="utf-8") for path in (ROOT / MATRIX).glob("*.py"))
    return {name: {*re.findall(r"^ *(?:import|from) (\w+)", text, re.M), *re.findall(r'\b(\w+)\.py"', text)} for name, text in texts.items()}


def lab_users(module: str) -> list[str]:
    """The patterns for a module of tests/lab: itself, then the test files that import or start it, then their users, while these are few."""
    found, nearest = {module}, {module}
    while nearest := {name for name, uses in lab_uses().items() if uses & nearest} - found:
        if "conftest" in found | nearest or sum(name.startswith("test_") for name in found | nearest) > MOST_USERS:
            break
        found |= nearest
    tests = [f"lab/{name}." for name in sorted(found) if name.startswith("test_")]
    return tests + ([SHORT] if nearest or not tests else [])


def row_of(file: str) -> list[str] | None:
    """Code in a folder "compat" has the tests of the folder that it mirrors."""
    prefixes = (path[:length] for path in (file, file.replace("/compat/", "/")) for length in range(len(path), 0, -1))
    return next((TABLE[prefix] for prefix in prefixes if prefix in TABLE), None)


def patterns_of(file: str) -> list[str]:
    path = PurePath(file.replace("/compat/", "/"))
    if path.suffix == ".md":
        return TABLE.get(file, [])
    if path.is_relative_to("tests/unit") and path.name.endswith("_test.c"):
        return [str(path.relative_to("tests").with_suffix(""))]
    if path.is_relative_to(LAB) and path.parent != MATRIX and path.suffix == ".py":
        return lab_users(path.stem)
    row = row_of(file)
    return mirrored(path.parent) + ([SHORT] if row is None else row)


def code_lines(path: str, text: str) -> list[str]:
    text = re.sub(r"//.*", "", text) if path.endswith(".proto") else without_comments(text)
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def only_declares_more(change: Change) -> bool:
    """What a header or a .proto file gains is exercised through the other changed files, which use it."""
    if not change.path.endswith((".h", ".proto")) or not change.before or re.search(r"\binline\b|\\$", change.after, re.M):
        return False
    after = iter(code_lines(change.path, change.after))
    return all(line in after for line in code_lines(change.path, change.before))


def changed_tests(change: Change) -> tuple[set[str], bool]:
    """Of a lab test file: its test functions that are new or differ, and whether any of its other code differs."""
    def parts(text: str) -> dict[str, str]:
        """The code of each test, and under "" the rest, without imports, docstrings and layout."""
        code = {"": ""}
        with contextlib.suppress(SyntaxError):
            for node in ast.parse(text).body:
                if isinstance(node, ast.FunctionDef) and node.name.startswith("test_"):
                    code[node.name] = ast.dump(node)
                elif not isinstance(node, (ast.Import, ast.ImportFrom)) and not (isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant)):
                    code[""] += ast.dump(node)
        return code
    before = parts(change.before)
    differing = {name for name, code in parts(change.after).items() if code != before.get(name)}
    return differing - {""}, "" in differing


def patterns_for(changes: Iterable[Change]) -> list[str]:
    """A pattern that ends a file's name with a dot is repeated for the file's jobs "+vm" and "+asan"."""
    patterns = {pattern for change in changes for pattern in ([SHORT] if only_declares_more(change) else patterns_of(change.path))}
    return sorted(patterns | {pattern[:-1] + "+" for pattern in patterns if pattern.endswith(".")})


def changes_between(since: str, until: str | None = None) -> list[Change]:
    """Without `until`, also uncommitted and new files. C code that was only moved, or in which only comments changed, has not changed."""
    def text(commit: str | None, path: str) -> str:
        if commit:
            return "\n".join(git("show", f"{commit}:{path}", codes=(0, 128)))
        return Path(path).read_text(encoding="utf-8") if Path(path).exists() else ""
    rows = [line.split("\t")[1:] for line in git("diff", "--name-status", "--find-renames", "-l0", since, *([until] if until else []), "--")]
    rows += [] if until else [[path] for path in git("ls-files", "--others", "--exclude-standard")]
    changes = []
    for old, new in ((row[0], row[-1]) for row in rows):
        has_text = new.endswith((*CODE, "/mutants.txt")) or is_lab_test(new)
        change = Change(new, text(since, old), text(until, new)) if has_text else Change(new)
        if not (new.endswith(CODE) and code_lines(new, change.before) == code_lines(new, change.after)):
            changes.append(change)
    return changes
