"""The module pxecluster.pxe.profile."""

from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import run_object  # type: ignore

DOCUMENTATION = r"""
module: profile
short_description: Manage boot profiles
description:
  - Creates, changes or removes a pxecluster profile through the HTTP API.
  - Omitted options are left unchanged.
author: pxecluster
extends_documentation_fragment: [pxecluster.pxe.api, pxecluster.pxe.object]
options:
  image:
    description: NAME or NAME@DIGEST of the image that contains the files.
    type: str
  kernel:
    description: Path in the image.
    type: str
  initrd:
    description: Paths in the image.
    type: list
    elements: str
  args:
    description: The kernel's command line.
    type: str
  script:
    description: A complete iPXE script instead of a kernel.
    type: str
  erases:
    description: Whether the profile erases a disk without asking, so that locked hosts must not get it.
    type: bool
  every_boot:
    description:
      - An unattended installer may be a usual profile, which erases a disk at every network boot.
      - The built-in menu then offers it to every machine.
    type: bool
  more:
    description: Other fields, in the format that C(GET /profiles/NAME) returns.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Debian installer
  pxecluster.pxe.profile:
    name: install
    image: debian12
    kernel: linux
    initrd: initrd.gz
    args: auto=true priority=critical
"""

RETURN = r"""
object:
  description: The profile after the change (predicted in check mode), without empty fields.
  type: dict
  returned: success
  sample: {name: install, image: debian12, kernel: linux, initrd: [initrd.gz]}
"""

FIELDS = {
    "image": {"type": "str"},
    "kernel": {"type": "str"},
    "initrd": {"type": "list", "elements": "str"},
    "args": {"type": "str"},
    "script": {"type": "str"},
    "erases": {"type": "bool"},
    "every_boot": {"type": "bool"},
    "vars": {"type": "dict"},
}

if __name__ == "__main__":
    run_object("/profiles", FIELDS)
