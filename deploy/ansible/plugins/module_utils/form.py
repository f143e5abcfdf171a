"""Options whose values are written as in a site file. The node converts them, so this collection has no parser of its own."""

from __future__ import annotations

from typing import Any

from ansible_collections.pxecluster.pxe.plugins.module_utils.host_fields import HOST_FIELDS  # type: ignore

# These options are older than the table, and take the values of the API's responses.
HOST_OWN = ("mac", "ip", "profile", "hostname", "groups", "vars", "ignore")
HOST_OPTIONS: dict[str, Any] = {name: field for name, field in HOST_FIELDS.items() if name not in HOST_OWN}


def spec_of(field: dict[str, Any]) -> dict[str, Any]:
    """The option's type. The node checks the choices, because it knows their other spellings."""
    if "choices" in field:
        return {"type": "raw"}
    if field["shape"] == "list":
        return {"type": "list", "elements": "str"}
    return {"type": {"flag": "bool", "text": "str", "map": "dict", "record": "dict"}[field["shape"]]}


def description_of(field: dict[str, Any]) -> list[str]:
    return [field["help"], *([f"One of {', '.join(field['choices'])}."] if "choices" in field else [])]


def as_form(value: Any) -> Any:
    """In a form, every single value is a string."""
    if isinstance(value, dict):
        return {str(key): as_form(item) for key, item in value.items()}
    if isinstance(value, list):
        return [as_form(item) for item in value]
    if isinstance(value, bool):
        return "yes" if value else "no"
    return "" if value is None else str(value)
