"""The module pxecluster.pxe.host."""

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import run_object  # type: ignore
from ansible_collections.pxecluster.pxe.plugins.module_utils.form import HOST_OPTIONS  # type: ignore

DOCUMENTATION = r"""
module: host
short_description: Manage declared machines
description:
  - Creates, changes or removes a pxecluster host through the HTTP API.
  - Omitted options are left unchanged. Values are written as in a site file. A list or a dictionary replaces the old one, and an empty value
    clears the setting.
author: pxecluster
extends_documentation_fragment: [pxecluster.pxe.api, pxecluster.pxe.object, pxecluster.pxe.host_settings]
options:
  mac:
    description: MAC addresses. Quote them, because YAML reads one that has only digits as a number, which is refused.
    type: list
    elements: str
  ip:
    description: Reserved address; a prefix length is ignored. C(auto) chooses one if the host has none, C(auto:SUBNET) if it has none there.
      An empty string removes it.
    type: str
  more_ip:
    description: Further reserved addresses, one in each subnet. IPv4 addresses come first, so a dual-stack host has its IPv6 address here.
    type: list
    elements: str
  profile:
    description: Profile to boot.
    type: str
  hostname:
    description: Host name sent by DHCP, if different from C(name).
    type: str
  groups:
    description: Groups of the host, in addition to those that match it.
    type: list
    elements: str
  ignore:
    description: Do not answer DHCP requests from this host.
    type: bool
  more:
    description: Other fields, in the format that C(GET /hosts/NAME) returns.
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
    bmc: redfish://10.20.9.7
    lease: 2h

- name: Remove the host
  pxecluster.pxe.host:
    name: n07
    state: absent
"""

RETURN = r"""
object:
  description: The host after the change (predicted in check mode), without empty fields.
  type: dict
  returned: success
  sample: {name: n07, mac: ["52:54:00:aa:00:07"], ip: 10.20.0.107, groups: [rack7]}
"""

FIELDS = {
    "mac": {"type": "list", "elements": "str"},
    "ip": {"type": "str"},
    "more_ip": {"type": "list", "elements": "str"},
    "profile": {"type": "str"},
    "hostname": {"type": "str"},
    "groups": {"type": "list", "elements": "str"},
    "vars": {"type": "dict"},
    "ignore": {"type": "bool"},
}

if __name__ == "__main__":
    run_object("/hosts", FIELDS, HOST_OPTIONS)
