"""Compares what a release showed of its state with what this tree shows."""

import time
from typing import Any

# Shown with the state, but of the moment.
MOMENT = {"now_ms", "as_of_ms", "stale", "silent_ms", "free_bytes", "unmerged"}


def differences(old: object, new: object, at: str = "") -> list[str]:
    """What `old` says and `new` does not."""
    if isinstance(old, dict) and (old.get("state"), old.get("text")) == ("ONCE_DONE", "cancelled"):
        old = {**old, "state": "ONCE_FAILED"}  # a corrected result: only a success is ONCE_DONE
    if isinstance(old, dict) and at.endswith(".summary"):
        old = {key: value for key, value in old.items() if key not in ("reason", "advice")}  # these sentences are not stored
    if isinstance(old, dict) and isinstance(new, dict):
        return [text for key in old if key not in MOMENT for text in
                (differences(old[key], new[key], f"{at}.{key}") if key in new else [f"{at}.{key} is gone (was {str(old[key])[:60]})"])]
    if isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        return [text for i, (a, b) in enumerate(zip(old, new)) for text in differences(a, b, f"{at}[{i}]")]
    return [] if old == new else [f"{at} was {str(old)[:100]!r}, is {str(new)[:100]!r}"]


class Outage:
    """The time between the recording and the check. A cluster with a quorum moves all future times by the part of it that its nodes could not
    measure. They can measure at most the uptime of this computer, and whatever was due within that time may have happened."""

    def __init__(self, began_ms: int) -> None:
        self.began_ms = began_ms
        self.due_ms = began_ms + int(time.clock_gettime(time.CLOCK_BOOTTIME) * 1000)

    def is_due(self, old: Any) -> bool:
        """Whether this is a one-time boot, a version of an image or a key that may have run out of time."""
        if not isinstance(old, dict) or int(old.get("ended_ms", 0)) != 0:
            return False
        if old.get("secrets") is True:  # their six hours also count the time that the nodes could not measure
            return True
        if old.get("state") == "ONCE_CLAIMED" and int(old.get("deadline_ms", 0)) == 0:  # the conversion gives this try a time limit
            return True
        return any(0 < int(old.get(member, 0)) <= self.due_ms for member in ("deadline_ms", "until_ms"))

    def may_change(self, member: str, old: Any, new: Any) -> bool:
        if member in ("revision", "level", "stamp_ms"):
            return int(new) >= int(old)
        return member in ("deadline_ms", "until_ms") and self.began_ms < int(old) <= int(new)

    def expected(self, old: Any, new: Any) -> Any:
        """Returns `old` with the changes in `new` that the conversion and the outage explain."""
        if self.is_due(old):
            return new
        if isinstance(old, dict) and isinstance(new, dict):
            if old.get("state") == "ONCE_CLAIMED" and int(old["deadline_ms"]) <= time.time() * 1000 and new.get("tries_max") == old["tries"]:
                old = {**old, "tries_max": old["tries"]}  # no further try follows a deadline that has passed in real time
            return {member: new[member] if member in new and self.may_change(member, value, new[member]) else self.expected(value, new.get(member))
                    for member, value in old.items()}
        if isinstance(old, list) and isinstance(new, list):
            kept = [item for item in old if not self.is_due(item)] if len(new) < len(old) else old
            return list(map(self.expected, kept, new)) if len(kept) == len(new) else old
        return old


def without_next_boots(hosts: set[str], results: dict[str, Any]) -> dict[str, Any]:
    """The list of hosts repeats the status of each open boot, but not its deadline."""
    next_boots = [boot for boot in results["host list"].get("next_boots", []) if boot["host"] not in hosts]
    return {**results, "host list": {**results["host list"], "next_boots": next_boots}} if "next_boots" in results["host list"] else results


def lost_in_conversion(old: dict[str, Any], new: dict[str, Any]) -> list[str]:
    """Both are results of shown(), and `new` is that of a cluster that has converted its state and has a quorum."""
    outage = Outage(int(old["cluster info"]["now_ms"]))
    due = {boot["host"] for command, boot in old.items() if command.startswith("boot show") and outage.is_due(boot)}
    old, new = (without_next_boots(due, results) for results in (old, new))
    leases = {(lease["ip"], lease["mac"]) for lease in new["lease list"]["leases"]}
    lost = [f"lease list: {lease['ip']} is gone" for lease in old["lease list"]["leases"]
            if int(lease["expires_ms"]) > outage.due_ms and (lease["ip"], lease["mac"]) not in leases]
    return lost + [f"{command}: {text}" for command in old if command != "lease list"
                   for text in differences(outage.expected(old[command], new.get(command, {})), new.get(command, {}))]
