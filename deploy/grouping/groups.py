"""Forms the groups of a unity build: sources that mean the same in one translation unit as they do alone.

usage: groups.py SOURCE_DIR OUTPUT_DIR COMPILER [FLAG...]

OUTPUT_DIR/sources has a line "TARGET<tab>PATH<tab>OPTIONS" for each source, with the compile options that are its own. The script writes a C
file for each group, and OUTPUT_DIR/groups.cmake, which names the groups and their members. groups.cmake beside this script runs it.
"""

import pickle
import re
import subprocess
import sys
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from names import DEFINE, Names, scan

POOL_SIZE = 45  # A larger pool reads the headers less often, but an edit then recompiles more.


class Tree:
    """The names of the files of a source tree. Paths are relative to its root."""

    def __init__(self, root: Path, cache: dict[str, tuple[int, Names]]) -> None:
        self.root = root
        self.cache = cache
        self.names: dict[str, Names] = {}
        self.includes: dict[str, list[str]] = {}
        self.closures: dict[str, set[str]] = {}

    def read(self, path: str) -> None:
        changed = (self.root / path).stat().st_ctime_ns
        if path not in self.cache or self.cache[path][0] != changed:
            self.cache[path] = changed, scan((self.root / path).read_text(encoding="utf-8", errors="replace"))
        self.names[path] = self.cache[path][1]
        folder = path.rpartition("/")[0]
        # Generated headers are not found. Their names have prefixes of their own.
        self.includes[path] = [found for name in self.names[path].includes for found in (name, f"{folder}/{name}")
                               if found in self.names or (self.root / found).is_file()]

    def closure(self, path: str) -> set[str]:
        """The file, and all files of the tree that it includes."""
        if path not in self.closures:
            found, pending = {path}, [path]
            while pending:
                current = pending.pop()
                if current not in self.names:
                    self.read(current)
                new = set(self.includes[current]) - found
                found |= new
                pending += new
            self.closures[path] = found
        return self.closures[path]

    def system_headers(self, source: str) -> set[str]:
        return {header for path in self.closure(source) for header in self.names[path].system_includes}


def is_exclusive(header: str) -> bool:
    """The kernel's headers clash with the C library's."""
    return header.startswith("linux/")


class System:
    """What the system's headers declare together, and the macros of each."""

    def __init__(self, headers: set[str], compiler: Sequence[str], cache: dict[str, tuple[int, Names]]) -> None:
        def preprocess(option: str, *included: str) -> Names:
            text = "".join(f"#if __has_include(<{header}>)\n#include <{header}>\n#endif\n" for header in included)
            if option + text not in cache:
                output = subprocess.run([*compiler, "-D_GNU_SOURCE", "-std=c11", "-w", "-E", option, "-xc", "-"], input=text,
                                        stdout=subprocess.PIPE, encoding="utf-8", errors="replace", check=True).stdout
                found = scan(output) if option == "-P" else Names(macros={name for name in DEFINE.findall(output) if name[0] != "_"})
                cache[option + text] = 0, found
            return cache[option + text][1]

        declared = preprocess("-P", *sorted(header for header in headers if not is_exclusive(header)))
        self.macros = {header: preprocess("-dM", header).macros for header in headers}
        self.names = declared.private.union(declared.external, *self.macros.values())


@dataclass
class Group:
    """A translation unit: its members, and the names that they and their headers leave behind for the next member."""
    exclusive: set[str]  # what all members have in common: the kernel's headers, and the targets that must not link them
    members: list[str] = field(default_factory=list)
    files: set[str] = field(default_factory=set)
    private: set[str] = field(default_factory=set)
    external: set[str] = field(default_factory=set)
    macros: dict[str, set[str]] = field(default_factory=dict)  # by header; a member's own macros are undefined after it
    system_macros: set[str] = field(default_factory=set)
    values: dict[str, set[str]] = field(default_factory=dict)

    def accepts(self, tree: Tree, source: str, system_macros: set[str]) -> bool:
        closure = tree.closure(source)
        foreign = self.files - closure
        macros = (self.system_macros - system_macros).union(*(self.macros.get(path, ()) for path in foreign))
        if macros & system_macros:  # a system header would meet a macro of the tree that has the name of one of its own
            return False
        values = set().union(*(self.values[path] for path in foreign))
        for path in closure - self.files:
            new = tree.names[path]
            if new.private & self.private or new.private & self.external or new.external & self.private or new.mentioned & macros:
                return False
        own = tree.names[source]
        return not (own.mentioned & values or own.function_pointers & self.private or own.function_pointers & self.external)

    def add(self, tree: Tree, source: str, system_macros: set[str]) -> None:
        self.members.append(source)
        self.system_macros |= system_macros
        for path in tree.closure(source) - self.files:
            new = tree.names[path]
            self.files.add(path)
            self.private |= new.private
            self.external |= new.external
            self.values[path] = new.values
            if path != source:
                self.macros[path] = new.macros


def pools(sources: Sequence[str], folder: str = "") -> Iterator[tuple[str, Sequence[str]]]:
    """Splits the sources by folder until each part is small enough. The small folders of a large one share its pool."""
    below = defaultdict(list)
    for source in sources:
        name, slash, _ = source[len(folder):].partition("/")
        below[name + slash if slash and len(sources) > POOL_SIZE else ""].append(source)
    own = below.pop("", [])
    for name, members in below.items():
        if len(members) < POOL_SIZE // 6:
            own += members
        else:
            yield from pools(members, folder + name)
    yield folder, own


def first_fit(tree: Tree, sources: Sequence[str], system: System, excluded: dict[str, set[str]]) -> list[list[str]]:
    """The groups of more than one member."""
    groups: list[Group] = []
    for source in sources:
        own = tree.names[source]
        if own.depends_on_context or (own.private | own.macros) & system.names:
            continue
        headers = tree.system_headers(source)
        exclusive = excluded[source].union(filter(is_exclusive, headers))
        macros = set().union(*(system.macros[header] for header in headers))
        group = next((group for group in groups if group.exclusive == exclusive and group.accepts(tree, source, macros)), None)
        if not group:
            group = Group(exclusive)
            groups.append(group)
        group.add(tree, source, macros)
    return [group.members for group in groups if len(group.members) > 1]


def group_text(tree: Tree, members: Sequence[str], mains: dict[str, str]) -> str:
    """The paths are relative, so that clones share the compiler cache."""
    lines = []
    for member in members:
        renamed = [f"#define main {mains[member]}"] if member in mains else []
        lines += [*renamed, f'#include "{member}"', *(f"#undef {macro}" for macro in sorted(tree.names[member].macros) + ["main"] * len(renamed))]
    return "\n".join(lines) + "\n"


def excluded_from(tree: Tree, targets: dict[str, list[str]]) -> dict[str, set[str]]:
    """For each source of the product, the targets of the tests into which it must not be linked.

    A test replaces a file of a library by defining its functions. It links only while nothing draws that file in, so the file and its
    other callers must not share an object with a source that the test needs."""
    product = {source for sources in targets.values() for source in sources if not source.startswith("tests/")}
    home = {name: source for source in product for name in tree.names[source].exported - {"main"}}
    users = defaultdict(list)
    for source in product:
        for name in tree.names[source].mentioned & home.keys():
            users[name].append(source)
    excluded: dict[str, set[str]] = defaultdict(set)
    for target, sources in targets.items():
        replaced = {name for source in sources if source not in product for name in tree.names[source].exported}
        pending = [home[name] for name in replaced & home.keys()]
        while pending:
            source = pending.pop()
            if target not in excluded[source]:
                excluded[source].add(target)
                pending += (user for name in tree.names[source].exported - replaced for user in users[name])
    return excluded


def main(root: Path, output: Path, compiler: Sequence[str]) -> None:
    rows = [line.split("\t") for line in sorted((output / "sources").read_text(encoding="utf-8").splitlines())]
    cache_file = output / f"names-{Path(__file__).with_name('names.py').stat().st_mtime_ns}.pickle"
    tree = Tree(root, pickle.loads(cache_file.read_bytes()) if cache_file.exists() else {})
    system = System({header for _, source, _ in rows for header in tree.system_headers(source)}, compiler, tree.cache)
    cache_file.with_suffix(".new").write_bytes(pickle.dumps(tree.cache))
    cache_file.with_suffix(".new").replace(cache_file)

    # The only option that a member may have is another name for its main().
    mains = {source: options.removeprefix("main=") for _, source, options in rows if re.fullmatch(r"main=\w+", options)}
    single = {source for _, source, options in rows if options and source not in mains}
    targets = defaultdict(list)
    for target, source, _ in rows:
        targets[target].append(source)
    excluded = excluded_from(tree, targets)
    calls = []
    for target, sources in targets.items():
        for folder, pool in pools([source for source in sources if source not in single]):
            for number, members in enumerate(first_fit(tree, pool, system, excluded), 1):
                path = output / f"{target}-{folder.replace('/', '-')}{number}.c"
                text = group_text(tree, members, mains)
                if not path.exists() or path.read_text(encoding="utf-8") != text:
                    path.write_text(text, encoding="utf-8")
                calls.append(f'pxe_use_group({target} {path.name} "{";".join(members)}")\n')
    (output / "groups.cmake").write_text("".join(calls), encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3:])
