"""The module pxecluster.pxe.group."""

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import run_object  # type: ignore

DOCUMENTATION = r"""
module: group
short_description: Manage groups of machines
description:
  - Creates, changes or removes a pxecluster group through the HTTP API.
  - Omitted options are left unchanged.
author: pxecluster
extends_documentation_fragment: [pxecluster.pxe.api, pxecluster.pxe.object]
options:
  profile:
    description: Profile to boot.
    type: str
  order:
    description: Precedence. A group with a higher number overrides one with a lower number.
    type: int
  match:
    description: Conditions for membership, in the format of the API. Hosts can also name the group.
    type: dict
  ignore:
    description: Do not answer DHCP requests from members.
    type: bool
  more:
    description: Other fields, in the format that C(GET /groups/NAME) returns.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Rack 7 boots from its disks
  pxecluster.pxe.group:
    name: rack7
    profile: local
    vars:
      role: storage
"""

RETURN = r"""
object:
  description: The group after the change (predicted in check mode), without empty fields.
  type: dict
  returned: success
  sample: {name: rack7, profile: local}
"""

FIELDS = {
    "profile": {"type": "str"},
    "order": {"type": "int"},
    "match": {"type": "dict"},
    "vars": {"type": "dict"},
    "ignore": {"type": "bool"},
}

if __name__ == "__main__":
    run_object("/groups", FIELDS)
