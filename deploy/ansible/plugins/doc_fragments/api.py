"""Documentation of the connection options, shared by all modules."""


class ModuleDocFragment:
    DOCUMENTATION = r"""
options:
  api_url:
    description:
      - URL of the API, such as C(https://pxe1:7443). Several URLs are tried in turn until one responds.
      - Defaults to the environment variable C(PXE_API_URL), a comma-separated list.
    type: list
    elements: str
    required: true
  token:
    description: Token from C(pxectl key add). Defaults to the environment variable C(PXE_API_TOKEN).
    type: str
    required: true
  ca_path:
    description:
      - File with the CA certificate from C(pxectl cluster ca), used to verify the nodes.
      - Defaults to the environment variable C(PXE_API_CA), or else the system's trust store.
    type: path
  timeout:
    description: Seconds to keep retrying while no node responds or there is no quorum.
    type: int
    default: 30
  confirm:
    description: Accepts the harms for which the cluster would refuse the change, as C(--yes) does for C(pxectl).
    type: bool
    default: false
attributes:
  check_mode:
    description: Reports what would change. The cluster does not validate the values.
    support: full
  diff_mode:
    description: Shows what changes. Values may be secret; set C(no_log=true) or C(diff=false) on the task to hide them.
    support: full
"""
