"""The module pxecluster.pxe.host."""

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import run_object  # type: ignore

DOCUMENTATION = r"""
module: host
short_description: A machine that is known by name
description:
  - Makes, changes or removes a host of a pxecluster by its HTTP API.
  - What is not given stays as it is.
author: pxecluster
extends_documentation_fragment: [pxecluster.pxe.api, pxecluster.pxe.object]
options:
  mac:
    description: Its hardware addresses. Put them in quotes, because YAML reads one that has only digits as a number, which is refused.
    type: list
    elements: str
  ip:
    description: Its reserved address. With C(auto) the cluster chooses a free one, and it stays; an empty text gives it back.
    type: str
  profile:
    description: What it boots.
    type: str
  hostname:
    description: What the machine is told as its name, if not C(name).
    type: str
  groups:
    description: Groups that it belongs to, besides those that match it.
    type: list
    elements: str
  ignore:
    description: DHCP never answers it.
    type: bool
  more:
    description: Other fields, named and written as C(GET /hosts/NAME) of the API tells them.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: A machine of rack 7, with an address that the cluster chooses
  pxecluster.pxe.host:
    name: n07
    mac: "52:54:00:aa:00:07"
    ip: auto
    groups: rack7

- name: It is gone
  pxecluster.pxe.host:
    name: n07
    state: absent
"""

RETURN = r"""
object:
  description: The host as it is now, or would be in check mode, without fields that are empty.
  type: dict
  returned: success
  sample: {name: n07, mac: ["52:54:00:aa:00:07"], ip: 10.20.0.107, groups: [rack7]}
"""

FIELDS = {
    "mac": {"type": "list", "elements": "str"},
    "ip": {"type": "str"},
    "profile": {"type": "str"},
    "hostname": {"type": "str"},
    "groups": {"type": "list", "elements": "str"},
    "vars": {"type": "dict"},
    "ignore": {"type": "bool"},
}

if __name__ == "__main__":
    run_object("/hosts", FIELDS)
