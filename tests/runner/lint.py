"""Runs one linter or type checker on the files that it applies to. Call it at the top of the tree.

A check applies to the files that were added after it was. Files of the release NEW_AFTER keep the checks that they had, also when
they are edited or moved. Git knows which files those are; a source archive and a shallow clone rely on the list in OLDER_FILES.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path, PurePath

from api_types import declarations
from source_tree import files, git, has_commit, releases

NEW_AFTER = "0.2.0"
STRICT_AFTER = "0.4.0"  # of JavaScript: later scripts are also formatted, and checked with TSC_STRICT
TSC_STRICT = ["--strict", "--noUnusedLocals", "--noUnusedParameters", "--noImplicitReturns", "--noFallthroughCasesInSwitch",
              "--allowUnreachableCode", "false", "--skipLibCheck"]
# A module, export, name, member or enumerated value that does not exist. These findings count in every script.
TSC_MISSING = re.compile(r"error TS(2304|2305|2307|2339|2367|2459|2551|2552|2678|2724):")
API_TYPES = Path("build/api.d.ts")
OLDER_FILES = Path("tests/runner/older_files")
RECENT_COMMITS = 20
COMPILE_COMMANDS = "build/asan"
SINGLE_BUILD = "build/dev"
SINGLE_COMMANDS = Path(__file__).resolve().parents[2] / "deploy/grouping/single_commands.py"
# Most of the analyzer's time goes into the paths beyond this bound; the scope "deep" follows them.
ANALYZER_BOUND = [f"--extra-arg={word}" for word in ("-Xclang", "-analyzer-config", "-Xclang", "max-nodes=30000")]


def containing(pattern: str, *paths: str) -> list[str]:
    return git("grep", "--untracked", "-lE", pattern, "--", *paths, codes=(0, 1))


def differing(commit: str, kinds: str) -> set[str]:
    return {*git("diff", "--name-only", "--find-renames", "-l0", f"--diff-filter={kinds}", commit),
            *git("ls-files", "--others", "--exclude-standard")}


def without_comments(text: str) -> str:
    """A C file without its includes and comments, except the comments that clang-tidy reads."""
    def keep(found: re.Match[str]) -> str:
        return found[0] if found[0][0] in "\"'" or "NOLINT" in found[0] else " "
    return re.sub(r"""^#include[^\n]*|/\*.*?\*/|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'""", keep, text, flags=re.M | re.S)


def code_of(text: str) -> list[str]:
    return without_comments(text).split()


def changed_code(commit: str, paths: Sequence[str]) -> list[str]:
    """Omits the files that were only moved, or in which only includes and comments changed."""
    rows = [line.split("\t") for line in git("diff", "--name-status", "--find-renames", "-l0", "--diff-filter=MR", commit)]
    earlier_name = {row[-1]: row[1] for row in rows}

    def is_changed(path: str) -> bool:
        if path not in earlier_name:
            return True
        return code_of("\n".join(git("show", f"{commit}:{earlier_name[path]}"))) != code_of(Path(path).read_text(encoding="utf-8"))
    return sorted(filter(is_changed, differing(commit, "ACMR").intersection(paths)))


def new_among(paths: Sequence[str], release: str = NEW_AFTER) -> list[str]:
    commit = releases()[release]
    if not has_commit(commit):
        if not OLDER_FILES.exists():
            sys.exit(f"The linters need {OLDER_FILES}, or a clone with its history: git fetch --unshallow")
        older = OLDER_FILES.read_text(encoding="utf-8").splitlines()
        return sorted(path for path in paths if f"{release} {path}" not in older)
    # Git reports a file that was moved and much edited as deleted and added. Its name identifies it.
    moved = {PurePath(path).name for path in git("diff", "--name-only", "--find-renames", "-l0", "--diff-filter=D", commit)}
    return sorted(path for path in differing(commit, "A").intersection(paths) if PurePath(path).name not in moved)


def python_files() -> list[str]:
    return sorted({*files("*.py"), *containing("^#!.*python")})


def is_python_test(path: str) -> bool:
    """The lab's folder holds tests and their fixtures; the other programs under tests/ are sources."""
    return path.startswith("tests/lab/") or PurePath(path).match("test_*.py") or PurePath(path).name == "conftest.py"


def older_files() -> list[str]:
    """The lines of OLDER_FILES: each file that is exempt from a check, after the release that exempts it."""
    scripts, sources = files("*.js"), [path for path in python_files() if not is_python_test(path)]
    checked = {NEW_AFTER: [*scripts, *sources, *files("tests/*.c", "tests/*.h")], STRICT_AFTER: scripts}
    return [f"{release} {path}" for release, paths in checked.items() for path in sorted(set(paths).difference(new_among(paths, release)))]


def record_older_files() -> bool:
    lines = ["# Written by tests/runner/lint.py older-files, for source archives and shallow clones.", *older_files()]
    OLDER_FILES.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return True


def passes(words: Sequence[str], paths: Sequence[str]) -> bool:
    return not paths or subprocess.run([*words, *paths], check=False).returncode == 0


def mypy() -> bool:
    """New sources need annotations. They are checked one folder at a time, since modules of different folders share names."""
    command = ["mypy", "--check-untyped-defs", "--scripts-are-modules", "--cache-dir=build/mypy"]
    results = [passes(command, [path for path in python_files() if path.startswith("deploy/")])]
    new = [path for path in new_among(python_files()) if not is_python_test(path)]
    strict = [*command, "--disallow-untyped-defs", "--follow-imports=silent"]
    lab = sorted({str(Path(path).parent) for path in files("tests/lab/*.py") if not Path(path).with_name("__init__.py").exists()})
    search_path = "MYPYPATH=" + ":".join(["deploy/lab", *lab])
    for folder in sorted({PurePath(path).parent for path in new}):
        results.append(passes(["env", search_path, *strict], [path for path in new if PurePath(path).parent == folder]))
    return all(results)


def tsc_findings(options: Sequence[str], scripts: Sequence[str]) -> list[tuple[str, str]]:
    """Each with its file. tsc also reads and checks the modules that the scripts import."""
    done = subprocess.run(["tsc", "--allowJs", "--checkJs", "--noEmit", "--skipDefaultLibCheck", "--target", "es2022", "--module", "es2022",
                           "--pretty", "false", *options, API_TYPES, *files("*.d.ts"), *scripts],
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    return [(text.partition("(")[0], text) for text in re.split(r"\n(?=\S)", done.stdout.strip())] if done.returncode else []


def tsc(openapi: str) -> bool:
    """The replies of the API have the types of the OpenAPI document, which the program `openapi` prints."""
    API_TYPES.parent.mkdir(exist_ok=True)
    API_TYPES.write_text(declarations(json.loads(subprocess.run([openapi], stdout=subprocess.PIPE, check=True).stdout)), encoding="utf-8")
    scripts = files("*.js")
    strict = new_among(scripts, STRICT_AFTER)
    oldest, older = set(scripts).difference(new_among(scripts)), set(scripts).difference(strict)
    findings = {text for path, text in tsc_findings([], scripts) if path not in oldest or TSC_MISSING.search(text)}
    if strict:
        findings.update(text for path, text in tsc_findings(TSC_STRICT, strict) if path not in older)
    print(*sorted(findings), sep="\n")
    return not findings


def tidy(units: Sequence[str], *options: str) -> bool:
    def one(unit: str) -> bool:
        return passes(["clang-tidy", "-p", database, "--quiet", *options], [unit])
    with tempfile.TemporaryDirectory() as database, ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        if units:
            Path(database, "compile_commands.json").write_bytes(subprocess.check_output([SINGLE_COMMANDS, COMPILE_COMMANDS]))
        return all(list(pool.map(one, units)))


def changed_last(paths: Sequence[str], commit: str, most: int) -> set[str]:
    """Those of the paths that were changed last since the commit. Uncommitted changes are the newest."""
    newest_first = [*sorted(differing("HEAD", "ACMR")), *git("log", "--name-only", "--no-renames", "--format=", f"{commit}..HEAD"), *paths]
    return set([path for path in dict.fromkeys(newest_first) if path in paths][:most])


def clang_tidy(scope: str, most: int | None, since: str | None) -> bool:
    """The product's sources, and new files under tests/. A header is checked through a source file that includes it."""
    sources = files("*.c", "*.h")
    product = [path for path in sources if not path.startswith("tests/")]
    tests = new_among([path for path in sources if path.startswith("tests/")])
    if scope == "recent":
        if not has_commit("HEAD"):
            print("A source archive has no recent changes. To check all of its files: tests/runner/lint.py clang-tidy")
            return True
        added = differing(since, "A") if since else set()
        since = since or git("rev-list", "--first-parent", f"--max-count={RECENT_COMMITS + 1}", "HEAD")[-1]
        product, tests = changed_code(since, product), changed_code(since, tests)
        if most is not None:
            last = added | changed_last([path for path in (*product, *tests) if path not in added], since, most)
            product, tests = sorted(last.intersection(product)), sorted(last.intersection(tests))

    def units(paths: Sequence[str], *within: str) -> list[str]:
        def includer(header: str) -> list[str]:
            return containing(f'^#include "(.*/)?{re.escape(PurePath(header).name)}"', *within)[:1]
        return sorted({unit for path in paths for unit in ([path] if path.endswith(".c") else includer(path))})
    bound = [] if scope == "deep" else ANALYZER_BOUND
    only_new = "--line-filter=" + json.dumps([{"name": path} for path in tests])  # not the older headers that they include
    return all([tidy(units(product, "*.c", ":!tests"), *bound), tidy(units(tests, "tests/*.c"), *bound, only_new)])


def with_includers(paths: set[str]) -> set[str]:
    includers: dict[str, list[str]] = {}
    for path in files("*.c", "*.h"):
        for header in re.findall(r'(?m)^#include "(.+)"', Path(path).read_text(encoding="utf-8")):
            includers.setdefault(PurePath(header).name, []).append(path)
    found: set[str] = set()
    while paths:
        found |= paths
        paths = {includer for path in paths for includer in includers.get(PurePath(path).name, [])} - found
    return found


def single_files(since: str | None) -> bool:
    """Compiles each source alone, because the other files of its group hide a missing include. With `since`, only the sources that
    have changed since that commit, and those that include a changed header, directly or through other headers."""
    def one(unit: dict[str, str]) -> bool:
        return subprocess.run([*shlex.split(unit["command"]), "-fsyntax-only", "-Werror"], cwd=unit["directory"], check=False).returncode == 0
    wanted = {Path(path).resolve() for path in (with_includers(differing(since, "ACMR")) if since else files("*.c"))}
    units = {unit["file"]: unit for unit in json.loads(subprocess.check_output([SINGLE_COMMANDS, SINGLE_BUILD]))
             if Path(unit["file"]).resolve() in wanted}
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        return all(list(pool.map(one, units.values())))


def shellcheck() -> bool:
    """In a recipe's script, a template tag that is alone on its line counts as an empty command."""
    scripts, tag = [path for path in containing(r"^#!/bin/(ba)?sh\b") if not path.endswith(".md")], r"^[{][{].*[}][}]$"
    templates = sorted(set(containing(tag, "deploy/systems")).intersection(scripts))
    return all([passes(["shellcheck"], [path for path in scripts if path not in templates]),
                *(passes(["sh", "-c", f"sed 's/{tag}/:/' \"$0\" | shellcheck - || ! echo \"in $0\""], [path]) for path in templates)])


def main() -> int:
    tools: dict[str, Callable[[], bool]] = {
        "clang-format": lambda: passes(["clang-format", "--dry-run", "--Werror"],
                                       [*files("*.c", "*.h", "*.mjs"), *new_among(files("*.js"), STRICT_AFTER)]),
        "clang-tidy": lambda: clang_tidy(args.scope, args.most, args.since),
        "flake8": lambda: passes(["flake8", "--max-line-length=150"], python_files()),
        "mypy": mypy,
        "older-files": record_older_files,
        "shellcheck": shellcheck,
        "single-files": lambda: single_files(args.since),
        "tsc": lambda: tsc(args.openapi)}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tool", choices=tools)
    parser.add_argument("--scope", choices=["recent", "all", "deep"], default="all",
                        help=f"of clang-tidy: files changed in the last {RECENT_COMMITS} commits or since; all; all, with an unbounded analyzer")
    parser.add_argument("--most", type=int, metavar="N", help="with --scope recent: only the N files that were changed last")
    parser.add_argument("--since", metavar="COMMIT",
                        help="of single-files, and with --scope recent: changes since COMMIT; --most omits no file added since")
    parser.add_argument("--openapi", default="build/dev/tests/print_openapi", help="of tsc: the program that prints the OpenAPI document")
    args = parser.parse_args()
    return 0 if tools[args.tool]() else 1


if __name__ == "__main__":
    sys.exit(main())
