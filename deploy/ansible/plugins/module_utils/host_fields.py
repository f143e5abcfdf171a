"""The settings of a host, by option. Generated from proto/rule/field/field.c by `tests/checks/docs.py BUILD --write`; do not edit."""
# flake8: noqa

HOST_FIELDS = {
    "mac": {"key": "mac", "member": "mac", "shape": "list", "help": "MAC address; may be given several times for one machine."},
    "inventory_mac": {"key": "inventory_mac", "member": "inventory_mac", "shape": "list", "help": "Those of its MAC addresses that host adopt took from the inventory; another host may take them over."},
    "uuid": {"key": "uuid", "member": "uuid", "shape": "text", "help": "SMBIOS UUID, as dmidecode shows it."},
    "client_id": {"key": "client_id", "member": "client_id", "shape": "list", "help": "Client identifier (option 61), for a machine that is not identified by its MAC address; or none."},
    "circuit_id": {"key": "circuit_id", "member": "circuit_id", "shape": "list", "help": "Match any machine on this relay port (option 82), but only in the subnets of the host's reserved addresses, if it has any; or none."},
    "remote_id": {"key": "remote_id", "member": "remote_id", "shape": "list", "help": "The switch that has this circuit, by its remote ID (option 82); the circuit then matches in any subnet; or none."},
    "ip": {"key": "ip", "member": "ip", "shape": "list", "help": "Reserved address, one in each subnet; auto or auto:SUBNET: its current lease, or a free one; or none."},
    "hostname": {"key": "hostname", "member": "hostname", "shape": "text", "help": "Host name sent to the machine (default: the host's name)."},
    "groups": {"key": "groups", "member": "groups", "shape": "list", "help": "Groups that it belongs to besides those that match it; or none."},
    "bmc": {"key": "bmc", "member": "bmc", "shape": "text", "help": "BMC that powers it on and off: redfish://ADDRESS or ipmi://ADDRESS; or none."},
    "profile": {"key": "profile", "member": "profile", "shape": "text", "help": "Profile that it boots every time; local is its disk; none: that of its groups or subnet."},
    "profiles": {"key": "profiles", "member": "profiles", "shape": "map", "help": "What machines of this architecture boot instead."},
    "lease": {"key": "lease", "member": "lease_s", "shape": "text", "help": "Lease time, or default."},
    "lease_min": {"key": "lease_min", "member": "lease_min_s", "shape": "text", "help": "Shortest lease, for machines that request less; or default."},
    "lease_max": {"key": "lease_max", "member": "lease_max_s", "shape": "text", "help": "Longest lease, for machines that request more; or default."},
    "options": {"key": "options", "member": "options", "shape": "map", "help": "DHCP option, by name or number (see: option list); !NAME=VALUE is sent even if not requested."},
    "quirks": {"key": "quirks", "member": "quirks", "shape": "record", "help": "Workarounds for non-standard clients: overload, broadcast, echo-client-id, rapid-commit, tell-name (each yes, no or default); reply-delay=TIME."},
    "vars": {"key": "vars", "member": "vars", "shape": "map", "help": "Variable for scripts and templates: {{vars.NAME}}."},
    "more_args": {"key": "args+", "member": "more_args", "shape": "text", "help": "Kernel arguments added to the profile's; or none."},
    "files": {"key": "files", "member": "files", "shape": "list", "help": "Images of files that diskless machines get, besides those of wider scopes; or none."},
    "https_boot": {"key": "https_boot", "member": "https_boot", "shape": "toggle", "help": "HTTP Boot firmware gets an https:// URL; it must trust the certificate for machines, from: cluster ca --machines.", "choices": ["yes", "no", "default"]},
    "bond": {"key": "bond", "member": "bond", "shape": "word", "help": "The installed system bonds the cards with the host's MAC addresses; default: as its groups say, or else off.", "choices": ["default", "off", "lacp", "active-backup"]},
    "locked": {"key": "locked", "member": "locked", "shape": "flag", "help": "Refuse every profile that erases a disk."},
    "ignore": {"key": "ignore", "member": "ignore", "shape": "flag", "help": "Never respond to this machine."},
}
