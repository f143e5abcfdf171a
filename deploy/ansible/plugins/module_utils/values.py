"""Options that are text, but that YAML 1.1 may have read as something else.

Unquoted, 10:20:30:40:50:59 is a number in base 60, 010 is 8, 22.10 is 22.1 and no is False. A module receives only the result, from which the
text cannot be recovered, and Ansible would convert that result to a string without a word."""

from __future__ import annotations

import re
from typing import Any

from ansible.module_utils.basic import AnsibleModule  # type: ignore
from ansible.module_utils.common.validation import check_type_list  # type: ignore

MAC_IN_BASE_60 = range(10 * 60 ** 5, 100 * 60 ** 5)  # 10:00:00:00:00:00 to 99:59:59:59:59:59


def refuse(module: AnsibleModule, name: str, value: Any, example: str) -> None:
    module.fail_json(msg=f'{name}: YAML has read this value as {value!r}, which may not be what was written; put it in quotes, as in "{example}"')


def mac_of(module: AnsibleModule, value: Any) -> str:
    """Twelve decimal digits are as they were written: octal and base 60 yield fewer. A filter may have made a string of the number."""
    text = str(value)
    if not re.fullmatch(r"\d{12}|\d{16,}", text) and (not isinstance(value, str) or text.isdigit()):
        refuse(module, "mac", value, "10:20:30:40:50:59")
    return text


def warn(module: AnsibleModule, name: str, value: Any) -> None:
    module.warn(f'{name} is not a string in YAML and is taken as "{value}"; put it in quotes to keep it as written')


def text_of(module: AnsibleModule, name: str, value: Any) -> str:
    """A number such as 101 is usually as it was written, so it only gets a warning."""
    if name == "mac":
        return mac_of(module, value)
    if isinstance(value, bool) or not isinstance(value, (str, int, float)):
        refuse(module, name, value, "no")
    if not isinstance(value, str):
        warn(module, name, value)
    return str(value)


def check_vars(module: AnsibleModule, variables: dict[str, Any]) -> None:
    """Only its name distinguishes a hardware address in base 60 from a number such as a size in bytes."""
    for name, value in variables.items():
        if isinstance(value, int) and value in MAC_IN_BASE_60 and re.search(r"mac(?![a-z])|mac_?addr|hwaddr", name.lower()):
            refuse(module, f"vars.{name}", value, "10:20:30:40:50:59")
        if not isinstance(value, str):
            warn(module, f"vars.{name}", value)


def load(options: dict[str, Any], connection: dict[str, Any], **more: Any) -> AnsibleModule:
    """The module. Those of `options` that are strings, or lists of strings, are checked before they are converted."""
    texts = {name: spec for name, spec in options.items() if "str" in (spec["type"], spec.get("elements")) and "choices" not in spec}
    unconverted = {name: {"type": "raw", "required": spec.get("required", False)} for name, spec in texts.items()}
    module = AnsibleModule({**options, **unconverted, **connection}, supports_check_mode=True, **more)
    for name, spec in texts.items():
        value = module.params[name]
        if value is None:
            if spec.get("required"):
                module.fail_json(msg=f"{name} is empty")
        elif spec["type"] == "list":
            items = check_type_list(value) if isinstance(value, (str, list)) else [value]
            module.params[name] = [text_of(module, name, item) for item in items]
        else:
            module.params[name] = text_of(module, name, value)
    check_vars(module, module.params.get("vars") or {})
    return module
