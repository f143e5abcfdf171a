"""The module pxecluster.pxe.boot_once."""

from __future__ import annotations

from typing import Any

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import CONNECTION, STATE, Cluster, result, run  # type: ignore
from ansible_collections.pxecluster.pxe.plugins.module_utils.values import load  # type: ignore

DOCUMENTATION = r"""
module: boot_once
short_description: Manage one-time boots
description:
  - Arms or cancels a one-time boot of a pxecluster host through the HTTP API.
  - The machine is not restarted.
author: pxecluster
extends_documentation_fragment: pxecluster.pxe.api
options:
  host:
    description: Name of the host.
    type: str
    required: true
  profile:
    description: Profile to boot once. Required unless I(state=absent).
    type: str
  serial:
    description:
      - The host boots once per serial number, however often the task runs. A higher number arms a new boot.
      - Without a serial number, the task changes nothing while the boot is armed, and arms another once it has begun.
    type: int
    default: 0
  tries:
    description: Maximum number of tries. 0 selects the cluster's default.
    type: int
    default: 0
  state:
    description: C(absent) cancels a boot that has not finished.
    type: str
    choices: [present, absent]
    default: present
"""

EXAMPLES = r"""
- name: Install n07 at its next boot, and never again by this task
  pxecluster.pxe.boot_once:
    host: n07
    profile: install
    serial: 1
"""

RETURN = r"""
object:
  description: The one-time boot after the change (predicted in check mode), without empty fields.
  type: dict
  returned: success
  sample: {host: n07, profile: install, state: ONCE_ARMED, serial: 1, tries_max: 3}
"""

FIELDS = {
    "host": {"type": "str", "required": True},
    "profile": {"type": "str"},
    "serial": {"type": "int", "default": 0},
    "tries": {"type": "int", "default": 0},
    "state": STATE,
}


def is_set(once: dict[str, Any], values: dict[str, Any]) -> bool:
    """Is there nothing to do for it?"""
    if values["serial"] > 0:
        return once.get("serial", 0) >= values["serial"]
    return once.get("state") == "ONCE_ARMED" and once["profile"] == values["profile"] and values["tries"] in (0, once["tries_max"])


def change(cluster: Cluster, values: dict[str, Any], check: bool) -> dict[str, Any]:
    before = cluster.find("/boot-once", "host", values["host"]) or {}
    planned: dict[str, Any]
    if values["state"] == "absent":
        if before.get("state") not in ("ONCE_ARMED", "ONCE_CLAIMED"):
            return result(before, before)
        path, fields = "/boot-cancel", ["host"]
        planned = {**before, "state": "ONCE_DONE"} if before["serial"] else {}
    else:
        if is_set(before, values):
            return result(before, before)
        path, fields = "/boot-once", ["host", "profile", "serial", "tries"]
        planned = {"host": values["host"], "profile": values["profile"], "state": "ONCE_ARMED",
                   "serial": values["serial"] or before.get("serial"), "tries_max": values["tries"]}
    if check:
        return result(before, planned)
    cluster.ask("POST", path, {name: values[name] for name in fields})
    return result(before, cluster.find("/boot-once", "host", values["host"]))


def main() -> None:
    module = load(FIELDS, CONNECTION, required_if=[("state", "present", ["profile"])])
    run(module, lambda cluster: change(cluster, module.params, module.check_mode))


if __name__ == "__main__":
    main()
