#!/usr/bin/env python3
"""Checks the layers of the source tree: a file includes only headers of its own directory or of a lower layer, and headers form no cycle.
It also refuses reads of the stored flags of a one-time boot outside its state machine.

usage: tests/checks/rooms.py
"""

import graphlib
import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path, PurePath

ROOT = Path(__file__).resolve().parents[2]
# The parts of the product. The agent is a program of its own, so it is not a layer of node/.
MAY_INCLUDE = {"node/agent": ["proto"], "proto": [], "store": ["proto"], "node": ["proto", "store"],
               "ctl": ["proto", "store/model", "store/plan", "node/boot"]}
# The subdirectories of a directory, from the lowest layer up. Those of one layer are independent of each other; "." is the directory's own files.
LAYERS = {
    "proto": [". base", "wire yaml template download diag", "msg host", "wording", "codec", "cred rule", "value finding filter", "patch"],
    "proto/diag": [".", "codes"],
    "proto/wire": [".", "packet", "dhcp", "service disk"],
    "proto/rule": ["field", "machine profile", "variable", "validate", ".", "erasing warning", "review"],
    "store": ["raft model fitness kv transport blob", "leader migrate plan", "replica"],
    "store/model": [".", "state", "once", "lookup", "update upgrade", "lease target", "host", "rollout", "apply"],
    "node": ["log boot background", "link events keys", "failover", "lease outbound", "files", "tracking", "manage", "daemon", "."],
    "node/boot": ["installed steer", ".", "vars", "script", "check", "explain"],
    "node/link": ["packet confine observed", "mtu"],
    "node/keys": ["cert vault"],
    "node/files": ["images admission", "content", "request", "http tftp nfs"],
    "node/files/images": [".", "fetch intake", "relay", "puller"],
    "node/files/content": ["cache", "."],
    "node/files/request": ["common", "machine", "boot report system", "."],
    "node/lease": ["reserve advert", "dhcp", "dhcp4 dhcp6"],
    "node/lease/dhcp": ["protocol", "tables", "engine", "."],
    "node/outbound": ["http_client dns", "power webhook"],
    "node/failover": ["reset", "service_ip segment reach clone", "takeover"],
    "node/tracking": ["machines", "timeline", "syslog"],
    "node/manage": ["key_proxy web task rollout select", "admin", "api"],
    "node/manage/admin": ["server", "cluster", "review", "requests", "status", "."],
    "node/manage/api": ["route", "stream openapi", "server", "."],
    "ctl": ["cli", "client preflight", "object", "system", "image boot access dns webhook", "cluster",
            "doctor site backup top serve", "import", "lease", "."],
    "ctl/site": ["read", "plan export", "check apply", "."],
    "ctl/image": ["media", "download", "transfer", "root efi named", "windows profile", "."],
    "ctl/import": ["common", "source", "site", "dnsmasq dhcpd kea compare", "."]}
# The state of the previous release may hold old records. Their readers include nothing but proto/, and raising the level converts them.
OLD_RECORD_READERS = "store/migrate/old_*.h"
LEVEL_RAISE = (PurePath("store/model/apply/state_level.c"), PurePath("store/migrate/migrate_records.h"))

# Only the state machine and the conversion read how a one-time boot is stored. All other code asks proto/msg/once_phase.h.
ONCE_READERS = ("store/model/once/", "store/migrate/", "proto/msg/once_phase")
ONCE_FLAGS = "state|installation|inspection|reported|started|may_run|withdrawn|serial_only|inherits_installer|awaits_system"


@cache
def counterpart(path: PurePath) -> PurePath:
    """A folder below compat/ has the layer of the folder that it mirrors: ctl/compat/boot has that of ctl/boot."""
    return PurePath(*(part for part in path.parts if part != "compat"))


@cache
def part_of(path: PurePath) -> str:
    return next(part for part in MAY_INCLUDE if path.is_relative_to(part))


@cache
def layer_in(directory: PurePath, path: PurePath) -> int | None:
    """The layer, among those of the directory, of a file in or below it."""
    name = "." if path.parent == directory else path.relative_to(directory).parts[0]
    return next((number for number, layer in enumerate(LAYERS.get(str(directory), ["."])) if name in layer.split()), None)


def has_layer(path: PurePath) -> bool:
    return all(layer_in(directory, path) is not None for directory in path.parents if directory.is_relative_to(part_of(path)))


def may_include(source: PurePath, header: PurePath) -> bool:
    if header.match(OLD_RECORD_READERS) or (source, header) == LEVEL_RAISE:
        return True
    if part_of(source) != part_of(header):
        return any(map(header.is_relative_to, MAY_INCLUDE[part_of(source)]))
    shared = next(directory for directory in source.parents if header.is_relative_to(directory))
    lower, upper = layer_in(shared, header), layer_in(shared, source)
    return source.parent == header.parent or (lower is not None and upper is not None and lower < upper)


def errors(includes: dict[PurePath, list[PurePath]]) -> Iterator[str]:
    for source, headers in includes.items():
        if not has_layer(counterpart(source)):
            yield f"{source}: its directory has no layer; add it to LAYERS in tests/checks/rooms.py"
            continue
        for header in headers:
            if not any(map(header.is_relative_to, MAY_INCLUDE)) or not may_include(counterpart(source), counterpart(header)):
                yield f"{source} includes {header}, which is not in a lower layer"
    try:
        graphlib.TopologicalSorter(includes).prepare()
    except graphlib.CycleError as cycle:
        yield "headers include each other: " + " <- ".join(map(str, cycle.args[1]))


def once_flag_reads(path: PurePath, text: str) -> Iterator[str]:
    """Finds the flags behind a variable or a function that gives a Once, and behind a rollout host's `boot`."""
    line = 1
    for function in [] if str(counterpart(path)).startswith(ONCE_READERS) else re.split(r"(?m)(?<=^}$)", text):
        names = "|".join({"once", *re.findall(r"\bPxe__Once\s+\**(\w+)", function)})
        holders = rf"\b(?:{names})(?:->|\.)|(?:->|\.)boot->|\bmodel_(?:once|rollout_boot_of)\([^;]*?\)->"
        for found in re.finditer(rf"(?:{holders})({ONCE_FLAGS})\b(?! = )", function):
            number = line + function.count("\n", 0, found.start())
            yield f"{path}:{number} reads Once.{found[1]}; use its phase (proto/msg/once_phase.h)"
        line += function.count("\n")


def main() -> int:
    includes = {PurePath(path.relative_to(ROOT)): [PurePath(name) for name in re.findall(r'#include "(.+)"', path.read_text(encoding="utf-8"))]
                for top in MAY_INCLUDE for path in sorted((ROOT / top).rglob("*.[ch]"))}
    found = list(errors(includes))
    for source in [*includes, *(path.relative_to(ROOT) for path in ROOT.glob("node/manage/web/**/*.js"))]:
        found += once_flag_reads(source, (ROOT / source).read_text(encoding="utf-8"))
    print("\n".join(found) or "the layers are in order")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
