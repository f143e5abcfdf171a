"""Documentation of the host module's options that come from the field table."""

import json

from ansible_collections.pxecluster.pxe.plugins.module_utils.form import HOST_OPTIONS, description_of, spec_of  # type: ignore


class ModuleDocFragment:
    DOCUMENTATION = json.dumps({"options": {name: {"description": description_of(field), **spec_of(field)} for name, field in HOST_OPTIONS.items()}})
