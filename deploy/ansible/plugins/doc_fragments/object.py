"""Documentation of the options that the host, group and profile modules share."""


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  name:
    description: Name of the object.
    type: str
    required: true
  state:
    description: C(absent) removes the object, unless it is in use.
    type: str
    choices: [present, absent]
    default: present
  vars:
    description: Variables for scripts and templates. They replace all existing variables of the object.
    type: dict
"""
