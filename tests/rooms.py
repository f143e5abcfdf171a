#!/usr/bin/env python3
"""Checks the layers of the source tree: a file includes only headers of its own directory or of a lower layer, and headers form no cycle.

usage: tests/rooms.py
"""

import graphlib
import re
import sys
from collections.abc import Iterator
from pathlib import Path, PurePath

ROOT = Path(__file__).resolve().parents[1]
MAY_INCLUDE = {"proto": [], "store": ["proto"], "node": ["proto", "store"], "ctl": ["proto"]}
# From the lowest layer up. Directories of one layer are independent of each other; "." is the top-level directory itself.
LAYERS = {
    "proto": ["base", "wire yaml template download", "msg host", "cred rule", "value finding"],
    "store": ["raft model kv transport blob", "leader", "replica"],
    "node": ["log packet http_client key_proxy cert observed reserve web boot", "events confine power vault rollout task",
             "images dhcp advert webhook", "dhcp4 dhcp6", "content dns", "http tftp nfs machines", "service_ip timeline",
             "segment syslog", "admin", "api", "daemon", "."],
    "ctl": ["cli", "client", "object import/common", "system import/dnsmasq import/dhcpd import/kea import/compare lease",
            "image boot cluster access dns webhook", "doctor site backup top serve", "import", "."]}
LAYER_OF = {PurePath(top, name): number for top, layers in LAYERS.items() for number, layer in enumerate(layers) for name in layer.split()}


def may_include(source: PurePath, header: PurePath) -> bool:
    if source.parts[0] != header.parts[0]:
        return header.parts[0] in MAY_INCLUDE[source.parts[0]]
    return source.parent == header.parent or LAYER_OF.get(header.parent, sys.maxsize) < LAYER_OF[source.parent]


def errors(includes: dict[PurePath, list[PurePath]]) -> Iterator[str]:
    for source, headers in includes.items():
        if source.parent not in LAYER_OF:
            yield f"{source}: its directory has no layer; add it to LAYERS in tests/rooms.py"
            continue
        for header in headers:
            if not may_include(source, header):
                yield f"{source} includes {header}, which is not in a lower layer"
    try:
        graphlib.TopologicalSorter(includes).prepare()
    except graphlib.CycleError as cycle:
        yield "headers include each other: " + " <- ".join(map(str, cycle.args[1]))


def main() -> int:
    includes = {PurePath(path.relative_to(ROOT)): [PurePath(name) for name in re.findall(r'#include "(.+)"', path.read_text(encoding="utf-8"))]
                for top in LAYERS for path in sorted((ROOT / top).rglob("*.[ch]"))}
    found = list(errors(includes))
    print("\n".join(found) or "the layers are in order")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
