"""Reads `pxectl status` to decide whether the nodes of a lab agree. No I/O: lab.py fetches the status and waits."""

from collections.abc import Iterable
from typing import Any

Status = dict[str, Any]

GLOBAL_OPTIONS = "-o --output --node --dir --socket --context --timeout --color --endpoint --key --server-key".split()  # with a value
# A node in one of these states is not expected to follow the leader.
UNREACHABLE = ("down", "stalled", "isolated", "stopping", "removing", "removed")
IN_SERVICE = ("ok", "standby", "draining")


def noun_and_verb(text: list[str]) -> list[str]:
    return [word for before, word in zip(["", *text], text) if before not in GLOBAL_OPTIONS and not word.startswith("-")][:2]


def is_json_query(words: Iterable[object]) -> bool:
    """Whether this pxectl command line reads the status or objects as JSON, as tests do when they poll."""
    text = [str(word) for word in words]
    return text[:2] == ["-o", "json"] and not {"status", "list", "show"}.isdisjoint(noun_and_verb(text))


def lagging(status: Status, index: int) -> list[str]:
    """The reachable nodes that have not applied this log index."""
    return [row["name"] for row in status["nodes"]
            if row["state"] not in UNREACHABLE and not row.get("differs") and int(row["applied"]) < index]


def not_serving(name: str, own: Status | None) -> list[str]:
    """Why the node is not in service according to its own status; empty if it is."""
    if own is None:
        return [f"{name} does not answer"]
    state = next((row["state"] for row in own["nodes"] if row["name"] == name), "not a member")
    if state not in IN_SERVICE:
        return [f"{name} is {state}"]
    return [] if own.get("leader") else [f"{name} knows no leader"]


def differing(names: set[str], status: Status) -> list[str]:
    """One line per node unless all have applied the same entries and have the same digest at the last one."""
    rows = [row for row in status["nodes"] if row["name"] in names]
    states = {(row["applied"], row["digest_index"], row["digest_sha256"]) for row in rows}
    if len(rows) != len(names):
        return [f"{status['node']} does not list all of them"]
    if len(states) == 1 and rows[0]["applied"] == rows[0]["digest_index"] and all(int(row["behind"]) == 0 for row in rows):
        return []
    return [f"{row['name']} applied {row['applied']}, digest {row['digest_sha256'][:12]} at {row['digest_index']}" for row in rows]
