#!/usr/bin/env python3
"""Checks the README and the manual against the product: every `pxectl` command and option exists, every link and source path resolves, the
generated pages are current, no page of the manual is longer than WORDS_MAX, and neither the pages nor the product's messages use the
phrases in DIALECT. Every page is at most two links from the index, only HISTORY_PAGES mention earlier releases, and PUBLISHED_LINKS
resolve. The tables of KINDS list the kinds that the product reports.

    tests/checks/docs.py build/dev              prints a line for each problem, and exits with 1 if there is any
    tests/checks/docs.py build/dev --write      first regenerates the reference pages, the tables of systems.md, support.md, conditions.md
                                         and the lab's matrix, the diagram of boot-status.md, and the options of Ansible's host module
"""

import contextlib
import fnmatch
import functools
import json
import re
import runpy
import shlex
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
MANUAL = ROOT / "deploy" / "docs"
SYSTEMS = MANUAL / "systems.md"
SUPPORT = MANUAL / "support.md"
MODES = ROOT / "tests" / "lab" / "matrix" / "README.md"
PHASES = MANUAL / "boot-status.md"
CONDITIONS = MANUAL / "conditions.md"
# What a condition does to its node; the first of its effects counts.
EFFECTS = {"BAD_STATE": "serves nothing", "OUT": "serves nothing", "YIELDS": "yields", "NO_DHCP": "answers no DHCP", "ENDS": "hands over",
           "DRAINS": "comes last", "ABSENT": "is passed over", "LAST": "comes last", "AVOIDED": "is avoided"}
WORDS_MAX = 1800  # of one page without its diagrams, as wc -w counts them
README_WORDS_MAX = 1299
GUIDE_PAGES_MAX = 27
# These may be longer.
LOOKUP_PAGES = ("changelog.md", "codes.md", "figures.md", "metrics.md", "pxectl*.md", "settings.md", "support.md")
PRODUCT = ("proto", "store", "node", "ctl", "deploy/pages")
SOURCE_DIRECTORIES = ("proto/", "store/", "node/", "ctl/", "deploy/", "tests/")
SOURCE_SUFFIXES = (".c", ".h", ".js", ".proto", ".py")
STATUS = {"whole": "tested", "start": "simulated", "answers": "simulated", "not": "untested"}  # by the key `tried` of a recipe

HISTORY_PAGES = ("changelog.md", "upgrade.md")

# The pages and anchors that a message or a packaged file names. Never remove one that was released: its copies stay in use.
PUBLISHED_LINKS = ("ansible.md", "changelog.md", "containers.md", "index.md", "install-machine.md#checks-before-the-erasure", "names.md",
                   "names.md#adding-a-name", "recipe-format.md", "recipe-unattended.md", "recipes.md", "systems.md")
PACKAGED = ("deploy/ansible/*", "deploy/debian/*", "deploy/examples/*", "deploy/pages/pxed.8", "deploy/systemd/*", "deploy/systems/*")

# The pages whose tables list kinds, and the C source that precedes such a kind.
KINDS = {
    "change-warnings.md": (r"\[WARNING_\w+\] = \{", r"\b(?:ctl_warn|warn_as|admin_status_advise)\(\s*[\w>-]+,\s*",
                           r"\bctl_print_remarks?\(\s*[\w>-]+, \w+,\s*", r"report_remark\)\{\.kind = ", r"\.warning_kind = "),
    "monitoring.md": (r"\badmin_status_problem\(\s*[\w>-]+,\s*", r"\.problem_kind = "),
}

# Phrases that are not standard technical English, and what to write instead.
DIALECT = {
    r"(?i)\banew\b": '"again"',
    r"(?i)\bfor\s+good\b": '"permanently"',
    r"(?i)\ball\s+the\s+same\b": '"anyway"',
    r"(?i)\bmend(?:s|ed|ing)?\b": '"fix" or "repair"',
    r"(?i)\bone-shot\b": '"one-time"',
    r"(?i)\b(?:stands?|stood|standing)\s+still\b": '"stalled"',
    r"\bWho\s+\w[^.?|]*(?:[.|]|\Z)": "a sentence that names its subject",  # a question, or the column title "Who", is fine
}

COMMENT = r"/\*.*?\*/|//[^\n]*"
DOUBLE_QUOTED = r'"(?:[^"\\\n]|\\.)*"'
SINGLE_QUOTED = r"'(?:[^'\\\n]|\\.)*'"
TOKENS = {
    "c": re.compile(rf"{COMMENT}|{SINGLE_QUOTED}|(?P<text>{DOUBLE_QUOTED}(?:\s*{DOUBLE_QUOTED})*)", re.DOTALL),
    "js": re.compile(rf"{COMMENT}|(?P<text>{DOUBLE_QUOTED}|{SINGLE_QUOTED}|`(?:[^`\\]|\\.)*`)", re.DOTALL),
}


def files(pattern: str) -> list[Path]:
    with contextlib.chdir(ROOT):
        return [ROOT / name for name in runpy.run_path("tests/runner/source_tree.py")["files"](pattern)]


def source_paths() -> list[str]:
    """Every file and directory of the tree, with a leading slash."""
    names = [file.relative_to(ROOT) for file in files("*")]
    return sorted({f"/{path}" for name in names for path in (name, *name.parents)})


def wrong_paths(text: str, paths: list[str]) -> Iterator[str]:
    """The source paths between back quotes that do not exist. A path may omit its leading directories, and may have wildcards."""
    for name in re.findall(r"`([a-z][\w./*-]*)`", text):
        is_source = name.endswith(SOURCE_SUFFIXES) or name.startswith(SOURCE_DIRECTORIES)
        has_placeholder = re.search(r"\b(?:NAME|VERSION)\b", name)
        if is_source and not has_placeholder and not fnmatch.filter(paths, f"*/{name.rstrip('/')}"):
            yield name


def commands(text: str) -> Iterator[list[str]]:
    """The words behind each `pxectl`: in examples, and in the text between back quotes."""
    for line in text.replace("\\\n", " ").splitlines():
        for part in [line] if line.startswith("    ") else re.findall(r"`([^`]*)`", line.replace("\\|", "|")):
            for found in re.finditer(r"(?:^|[\s(&|])pxectl ([^&|#]*)", part):
                try:
                    yield shlex.split(re.split(r"\s[>;]", found[1])[0])
                except ValueError:  # '|' or '#' between quotes
                    yield found[1].split()[:2]


@functools.cache
def help_of(pxectl: Path, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([pxectl, *words, "--help"], text=True, capture_output=True, check=False)


def wrong_commands(page: Path, pxectl: Path) -> Iterator[str]:
    """With --help at its end a command is read like any other, and nothing is done."""
    for words in commands(page.read_text()):
        if not words or not re.fullmatch(r"[a-z-]+", words[0]) or words[0] == "help":
            continue
        done = help_of(pxectl, *words)
        if done.returncode != 0:
            yield f"{page.relative_to(ROOT)}: pxectl {shlex.join(words)}\n    {done.stderr.strip()}"


def anchors(text: str) -> set[str]:
    """Those of the titles, and those that were left behind for sections that have moved."""
    titles = re.findall(r"^#+ (.*)", text, re.MULTILINE)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles} | set(re.findall(r'<a id="([\w-]+)"></a>', text))


def resolves(file: Path, anchor: str) -> bool:
    return file.exists() and (not anchor or anchor in anchors(file.read_text()))


def wrong_links(page: Path) -> Iterator[str]:
    text = page.read_text()
    for target in re.findall(r"\]\(([^)\s]+)\)", text):
        if "://" in target:
            continue
        path, _, anchor = target.partition("#")
        file = (page.parent / path).resolve() if path else page
        if not resolves(file, anchor):
            yield f"{page.relative_to(ROOT)}: nothing is at {target}"
        elif page.parent == MANUAL and file.parent != MANUAL:
            yield f"{page.relative_to(ROOT)}: {target} is not part of the installed manual"


def literals(source: str, language: str) -> Iterator[tuple[int, str]]:
    """The line and text of each string literal. Adjacent C literals are joined, and escaped white space becomes a blank."""
    for token in TOKENS[language].finditer(source):
        if token["text"]:
            text = re.sub(r'(?<!\\)"\s*"', "", token["text"][1:-1])
            yield source.count("\n", 0, token.start()) + 1, re.sub(r"\\[nt]", " ", text)


def dialect(text: str, first_line: int = 1) -> Iterator[tuple[int, str]]:
    """The line of each phrase of DIALECT in the text, and what to write instead."""
    for pattern, better in DIALECT.items():
        for found in re.finditer(pattern, text):
            yield first_line + text.count("\n", 0, found.start()), f'"{" ".join(found[0].split())}": write {better}'


@functools.cache
def messages() -> list[tuple[Path, int, str]]:
    """The file, line and text of each string literal of the product."""
    sources = {path for top in PRODUCT for path in (ROOT / top).rglob("*") if path.suffix in (".c", ".h", ".js")}
    return [(path, *each) for path in sorted(sources) for each in literals(path.read_text(), "js" if path.suffix == ".js" else "c")]


def wrong_wording() -> Iterator[str]:
    for page in [ROOT / "README.md", *sorted(MANUAL.glob("*.md"))]:
        for line, problem in dialect(page.read_text()):
            yield f"{page.relative_to(ROOT)}:{line}: {problem}"
    for path, start, text in messages():
        for line, problem in dialect(text, start):
            yield f"{path.relative_to(ROOT)}:{line}: {problem}"


def history(text: str, releases: list[str]) -> Iterator[tuple[int, str]]:
    """The line and the words of each mention of one of these releases, or of a particular feature level."""
    pattern = (rf"(?<![\d.])(?:{'|'.join(map(re.escape, releases))})(?!\.?\d)|feature\s+level(?:\]\(\S+\))?\s+\d"
               r"|\b(?:earlier|older|previous)\s+releases?\b|\bolder\s+nodes?\b")
    for found in re.finditer(pattern, text, re.IGNORECASE):
        yield text.count("\n", 0, found.start()) + 1, found[0]


def misplaced_history() -> Iterator[str]:
    project = (ROOT / "CMakeLists.txt").read_text()
    releases = re.findall(r"(?m)^[\d.]+", (ROOT / "deploy" / "releases").read_text())
    earlier = [each for each in releases if f"pxecluster VERSION {each} " not in project]
    for page in [ROOT / "README.md", *sorted(MANUAL.glob("*.md"))]:
        if page.name not in HISTORY_PAGES:
            for line, words in history(page.read_text(), earlier):
                yield f'{page.relative_to(ROOT)}:{line}: "{words}": describe the present version, and move the rest to upgrade.md'


def wrong_kinds() -> Iterator[str]:
    source = "".join(path.read_text() for path in sorted({path for path, _, _ in messages()}))
    macros = dict(re.findall(r'(?m)^#define (\w+) +"(\w+)"', source))
    texts = {text for _, _, text in messages()}
    for name, prefixes in KINDS.items():
        tables = "".join(re.findall(r"(?m)^\| `?kind`? \|.*\n((?:\|.*\n)+)", (MANUAL / name).read_text()))
        listed = {kind for cell in re.findall(r"(?m)^\|([^|]*)", tables) for kind in re.findall(r"`(\w+)`", cell)}
        for prefix in prefixes:
            reported = {literal or macros.get(macro, "") for literal, macro in re.findall(rf'{prefix}(?:"(\w+)"|(\w+))', source)} - {""}
            if not reported:
                yield f"no kind follows {prefix} in the source: correct KINDS in tests/checks/docs.py"
            yield from (f"deploy/docs/{name} lacks the kind {kind}" for kind in sorted(reported - listed))
        yield from (f"deploy/docs/{name} lists the kind {kind}, which the source does not have" for kind in sorted(listed - texts))


def wrong_changelog() -> Iterator[str]:
    """The first three releases have only a summary."""
    lists = (MANUAL / "changelog.md").read_text().partition("\n## 0.3.0")[0].partition("\n## ")[2]
    for line in lists.splitlines()[1:]:
        if not re.fullmatch(r"|## [\d.]+|Not released yet\.|Steps to take:|Features:|Improvements:|Fixes:|- .*", line):
            yield f'deploy/docs/changelog.md: "{line[:40]}": write each change as one line under Steps to take, Features, Improvements or Fixes'


def wrong_published_links() -> Iterator[str]:
    for link in PUBLISHED_LINKS:
        name, _, anchor = link.partition("#")
        if not resolves(MANUAL / name, anchor):
            yield f"nothing is at deploy/docs/{link}, which messages or packages name"
    texts = [(path, text) for path, _, text in messages() if path.name not in ("reference.c", "conditions.h")]  # their texts are pages of the manual
    texts += [(path, path.read_text(errors="replace")) for pattern in PACKAGED for path in files(pattern)]
    for path, text in texts:
        for link in re.findall(r"(?:^|\s|\.\./docs/|manual/)([a-z][a-z0-9-]*\.md\b(?:#[\w-]+)?)", text):
            if link not in PUBLISHED_LINKS:
                yield f"{path.relative_to(ROOT)} names {link}: add it to PUBLISHED_LINKS in tests/checks/docs.py"


def unlisted_pages() -> Iterator[str]:
    parts = runpy.run_path(str(ROOT / "deploy" / "manual" / "hooks.py"))["outline"](MANUAL)
    pages = {part: [page for entries in chapters.values() for entry in entries.values() for page in entry] for part, chapters in parts.items()}
    listed = ["index.md", *(page for part in pages.values() for page in part)]
    if len(pages["Guide"]) > GUIDE_PAGES_MAX:
        yield f'the guide has {len(pages["Guide"])} pages, and may have {GUIDE_PAGES_MAX}: list the others in another part of index.md'
    for page in sorted(MANUAL.glob("*.md")):
        if listed.count(page.name) != 1:
            yield f'{page.relative_to(ROOT)} must begin exactly one list item, in index.md or under an entry\'s "Further pages"'


def excess_words() -> Iterator[str]:
    if (words := len((ROOT / "README.md").read_text().split())) > README_WORDS_MAX:
        yield f"README.md has {words} words, and may have {README_WORDS_MAX}: move details to the manual"
    for page in sorted(MANUAL.glob("*.md")):
        words = len(re.sub(r"(?s)```mermaid.*?```", "", page.read_text()).split())
        if words > WORDS_MAX and not any(map(page.match, LOOKUP_PAGES)):
            yield f"{page.relative_to(ROOT)} has {words} words, and may have {WORDS_MAX}: split it into pages with one subject each"


def table(titles: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", "\\|") for cell in row) + " |\n" for row in [titles, *rows]]
    return lines[0] + "|---" * len(titles) + "|\n" + "".join(lines[1:])


def shipped_recipes(pxectl: Path) -> list[dict[str, str]]:
    """--dir hides the recipes of this machine's site."""
    done = subprocess.run([pxectl, "--dir", "/nonexistent", "-o", "json", "profile", "add-os", "--list"], text=True, capture_output=True, check=True)
    if done.stderr:
        sys.exit(done.stderr)
    return list(json.loads(done.stdout)["recipes"])


def systems_page(recipes: list[dict[str, str]]) -> str:
    """The page up to the end of its HTML comment, then tables of the recipes."""
    booting = [[f"`{each['name']}`", each["title"], "yes" if each["kind"] == "unattended" else "no", each["memory"]]
               for each in recipes if each["kind"] != "refused"]
    refused = [[each["title"], each["refusal"]] for each in recipes if each["kind"] == "refused"]
    return (SYSTEMS.read_text().partition("-->")[0] + "-->\n\n## Systems that boot\n\n"
            + table(["recipe", "system and medium", "unattended", "least memory"], booting)
            + "\n## Media that are recognised but cannot boot\n\n" + table(["medium", "why, and what to do"], refused))


def support_page(recipes: list[dict[str, str]]) -> str:
    """The page up to the end of its HTML comment, then what ran of each recipe. Recipes that were tested in the same way share a row."""
    names: dict[tuple[str, str], list[str]] = {}
    for each in sorted((each for each in recipes if each["kind"] != "refused"), key=lambda each: list(STATUS).index(each["tried"])):
        names.setdefault((STATUS[each["tried"]], each["tried_text"]), []).append(f"`{each['name']}`")
    rows = [[", ".join(group), status, text] for (status, text), group in names.items()]
    return SUPPORT.read_text().partition("-->")[0] + "-->\n\n" + table(["recipe", "status", "what ran"], rows)


def modes_page() -> str:
    """The page up to the end of its HTML comment, then the table that the lab tests run."""
    matrix = runpy.run_path(str(ROOT / "tests" / "lab" / "matrix" / "table.py"))
    reasons = list(dict.fromkeys(reason for _, reason in matrix["REFUSED"].values()))

    def cell(job: str, mode: str) -> str:
        return f"no ({reasons.index(matrix['REFUSED'][job, mode][1]) + 1})" if (job, mode) in matrix["REFUSED"] else "yes"

    def jobs_in(modes: dict[str, str]) -> str:
        return table(["job", *modes.values()], [[title, *(cell(job, mode) for mode in modes)] for job, title in matrix["JOBS"].items()])
    kinds = matrix["IDENTITIES"]
    has_refusal = any(mode in kinds for _, mode in matrix["REFUSED"])
    identities = jobs_in(kinds) if has_refusal else f"Every job works with each of these: {'; '.join(kinds.values())}.\n"
    return (MODES.read_text().partition("-->")[0] + "-->\n\n" + jobs_in(matrix["MODES"]) + "\n"
            + "".join(f"{number}. {reason}\n" for number, reason in enumerate(reasons, 1)).replace("](", "](../../../deploy/docs/")
            + "\n## Kinds of identity\n\n" + identities)


def ansible_page(build: Path) -> tuple[Path, str]:
    fields = runpy.run_path(str(ROOT / "tests" / "checks" / "ansible_fields.py"))
    return fields["FILE"], fields["text"](build)


def phases_page(build: Path) -> str:
    """The page with the diagram of the state machine's table."""
    diagram = subprocess.run([build / "deploy" / "once_diagram"], text=True, capture_output=True, check=True).stdout
    before, start, rest = PHASES.read_text().partition("```mermaid\n")
    return before + start + diagram + rest[rest.index("```"):]


def conditions_page() -> str:
    """The page with a row for each one of store/fitness/conditions.h."""
    source = " ".join((ROOT / "store/fitness/conditions.h").read_text().split())
    table = "| condition | rank | meaning | effect |\n|---|---|---|---|\n"
    for code, rank, effects, meaning, page in re.findall(r'CONDITION\( ?\w+, \d+, "(\w+)", (\w+), ([\w| ]+), "([^"]+)", "([^"]*)"\)', source):
        effect = next((text for name, text in EFFECTS.items() if f"FITNESS_{name}" in effects.split()), "continues")
        table += f"| {f'[`{code}`]({page})' if page else f'`{code}`'} | {rank.lower()} | {meaning} | {effect} |\n"
    return CONDITIONS.read_text().partition("| condition |")[0] + table


def reference_pages(build: Path) -> list[tuple[Path, str]]:
    output = subprocess.run([build / "deploy" / "reference"], text=True, capture_output=True, check=True).stdout
    return [(MANUAL / name, text) for name, text in re.findall(r"\f(.*)\n([^\f]*)", output)]


def main() -> int:
    build = Path(sys.argv[1]).resolve()
    wrong = []
    recipes = shipped_recipes(build / "ctl" / "pxectl")
    for page, text in (*reference_pages(build), (SYSTEMS, systems_page(recipes)), (SUPPORT, support_page(recipes)), (MODES, modes_page()),
                       (PHASES, phases_page(build)), (CONDITIONS, conditions_page()), ansible_page(build)):
        if "--write" in sys.argv:
            page.write_text(text)
        if not page.exists() or page.read_text() != text:
            wrong.append(f"{page.relative_to(ROOT)} is not what the program prints: tests/checks/docs.py {sys.argv[1]} --write")
    wrong += [*wrong_wording(), *misplaced_history(), *wrong_published_links()]
    wrong += [*wrong_kinds(), *wrong_changelog(), *unlisted_pages(), *excess_words()]
    paths = source_paths()
    for page in files("*.md"):
        wrong += wrong_links(page)
        wrong += [f"{page.relative_to(ROOT)}: {name} is not in the source tree" for name in wrong_paths(page.read_text(), paths)]
        wrong += wrong_commands(page, build / "ctl" / "pxectl")
    print("\n".join(wrong), end="\n" if wrong else "")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
