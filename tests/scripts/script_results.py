"""What is recorded of a step, and how a later result is compared with it."""

import difflib
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from script_chapters import HERE, Step, chapters_of, own_recording

Result = dict[str, Any]  # "command", "exit", "format", and perhaps "json" (a list of documents) or "text" (a list of lines)

# Only the type of these members is recorded; a name may follow that of the enclosing member. A step that needs such a value prints it as text.
VARYING = re.compile("|".join([
    r".*_ms|(.*_)?revision|cursor|term|(nodes\.)?applied|index|digest_index|digest_sha256|event\.number|counters\.value|limits\.used",  # time
    r"id|cluster_id|request_id|token|secret|.*public_key|server_key|certificate|link_mac|served_mark|backups\.file",  # random
    r"free_bytes|clock_unsynchronised|busy|dhcp_per_s|neighbours6?_max|limits\.max|rollouts\.who|host_name|cards\.mac",  # of the computer
    r"version|program|level|level_max|level_next|(backups)?\.bytes",  # of the programs and their backups
    r"text|detail|message|messages|output|error|msg|remedy|help|what|note|disk_note|subject|reason|power_text",  # wording
    r"fact|why|advice|disk_remedy|warning_remedies"]))  # wording
# A later version may add items to these arrays. The value is the member that identifies an item.
GROWING = {"counters": "name", "limits": "name"}
# These items are not recorded, because a node lists them only after it has read the kernel's tables.
LATE = ("neighbours", "neighbours6")
# A later version may add items to these arrays too, anywhere. Of an item that is a sentence, only the type is recorded.
REMARKS = {"warnings", "notes", "warning_details", "lines", "level_held_by"}
# These have one item for each item of such an array, so they grow with it.
OF_REMARKS = {"warning_kinds", "warning_remedies", "level_holds", "diagnostics"}
TYPES = {str: "<string>", int: "<number>", float: "<number>", bool: "<boolean>"}


def masked(value: Any, name: str = "", outer: str = "") -> Any:
    if isinstance(value, dict):
        return {member: masked(item, member, name) for member, item in value.items()}
    if isinstance(value, list):
        return [masked(item, name, outer) for item in value if not (name == "limits" and isinstance(item, dict) and item["name"] in LATE)]
    varies = VARYING.fullmatch(name) or VARYING.fullmatch(f"{outer}.{name}") or name in REMARKS
    return TYPES.get(type(value), value) if varies and value not in TYPES.values() else value


def documents(output: str) -> list[Any] | None:
    """None unless the output is a sequence of JSON objects and arrays."""
    found, rest = [], output.strip()
    while rest:
        try:
            document, end = json.JSONDecoder().raw_decode(rest)
        except json.JSONDecodeError:
            return None
        if not isinstance(document, (dict, list)):
            return None
        found.append(document)
        rest = rest[end:].lstrip()
    return found


def result_of(step: Step, code: int, output: str) -> Result:
    result = {"command": step.command, "exit": code}
    if step.exact:
        return {**result, "format": "text", "text": output.split("\n")}
    if found := documents(output):
        return {**result, "format": "json", "json": found}
    return {**result, "format": "text" if output.strip() else "none"}


def recording_of(result: Result) -> Result:
    return {**result, "json": masked(result["json"])} if "json" in result else result


def shown(value: Any) -> str:
    text = json.dumps(masked(value), ensure_ascii=False)
    return text if len(text) <= 100 else text[:97] + "..."


def array_differences(path: str, name: str, old: list[Any], new: list[Any]) -> Iterator[str]:
    if name in REMARKS | OF_REMARKS:
        yield from (f"{path}: lost {shown(item)}" for item in old if all(any(json_differences("", "", item, other)) for other in new))
    elif (key := GROWING.get(name)) and all(isinstance(item, dict) and key in item for item in old):
        by_key = {item.get(key): item for item in new if isinstance(item, dict)}
        for item in old:
            place = f"{path}[{item[key]}]"
            yield from json_differences(place, "", item, by_key[item[key]]) if item[key] in by_key else [f"{place}: lost"]
    else:
        if len(old) != len(new):
            yield f"{path}: {len(old)} items -> {len(new)}"
        for index, (item, other) in enumerate(zip(old, new)):
            yield from json_differences(f"{path}[{index}]", name, item, other)


def json_differences(path: str, name: str, old: Any, new: Any) -> Iterator[str]:
    if isinstance(old, dict) and isinstance(new, dict):
        for member, item in old.items():
            yield from json_differences(f"{path}.{member}", member, item, new[member]) if member in new else [f"{path}.{member}: lost"]
    elif isinstance(old, list) and isinstance(new, list):
        yield from array_differences(path, name, old, new)
    elif (type(old), old) != (type(new), new) and (old is None or old != TYPES.get(type(new))):
        yield f"{path}: {shown(old)} -> {shown(new)}"


def step_differences(old: Result, new: Result) -> Iterator[str]:
    if old["exit"] != new["exit"]:
        yield f"exit: {old['exit']} -> {new['exit']}"
    if old["format"] not in ("none", new["format"]):
        yield f"output: {old['format']} -> {new['format']}"
    elif "json" in old:
        yield from json_differences("json", "", old["json"], new["json"])
    elif "text" in old:
        yield from (f"text: {line}".rstrip() for line in difflib.ndiff(old["text"], new["text"]) if line[0] in "+-")


def differences(recorded: dict[str, Result], results: dict[str, Result]) -> list[str]:
    """One line for each thing that `results` has lost or changed."""
    return [f"{name} {line}" for name, result in results.items() for line in step_differences(recorded[name], result)]


def write_recording(path: Path, recorded: dict[str, Result]) -> None:
    lines = (json.dumps({"step": name, **result}, separators=(",", ":")) + "\n" for name, result in recorded.items())
    path.write_text("".join(lines), encoding="utf-8")


def read_recording(version: str) -> dict[str, Result]:
    paths = [HERE / version / "recording.jsonl", *filter(Path.exists, map(own_recording, chapters_of(version).values()))]
    return {result["step"]: result for path in paths for result in map(json.loads, path.read_text(encoding="utf-8").splitlines())}
