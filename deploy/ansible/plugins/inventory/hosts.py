"""The inventory plugin pxecluster.pxe.hosts."""

from __future__ import annotations

import os
import re
from typing import Any

from ansible.errors import AnsibleError, AnsibleParserError  # type: ignore
from ansible.plugins.inventory import BaseInventoryPlugin, Constructable  # type: ignore
from ansible.utils.unsafe_proxy import wrap_var  # type: ignore
from ansible_collections.pxecluster.pxe.plugins.module_utils.cluster import Object, Unreached  # type: ignore
from ansible_collections.pxecluster.pxe.plugins.module_utils.listing import Listing  # type: ignore

DOCUMENTATION = r"""
name: hosts
short_description: The hosts of a pxecluster
description:
  - Reads all hosts through the HTTP API, for which a viewer's token suffices. Its configuration is a YAML file.
  - A host is in the groups that it names and in those whose rules it matches. In a group's name, C(-) and C(.) become C(_). A name
    that begins with a digit, and C(all), C(ungrouped) and C(localhost), get C(_) in front.
  - C(ansible_host) is a reservation or a running lease. One that the installed system has is preferred, then IPv4, the subnet with its
    default route, and a reservation. Without any address it is the host's DNS name.
  - C(pxe_vars) has the variables of the cluster, the subnet, the usual profile, the groups and the host, as the node resolves them.
    It never has the values of C(pxectl secret) or the login of a BMC.
  - The other variables are C(pxe_addresses), C(pxe_bmc), C(pxe_groups), C(pxe_hardware), C(pxe_hostname), C(pxe_ignore), C(pxe_mac),
    C(pxe_profile) and C(pxe_uuid). Text from the cluster is never evaluated as a template.
  - If the hosts cannot be read completely, the Ansible command ends with exit code 1.
author: pxecluster
extends_documentation_fragment: [constructed]
options:
  plugin:
    description: The name of this plugin.
    required: true
    choices: [pxecluster.pxe.hosts]
  api_url:
    description: URL of the API, such as C(https://pxe1:7443). Several URLs are tried in turn until one responds.
    type: list
    elements: str
    required: true
    env: [{name: PXE_API_URL}]
  token:
    description: Token from C(pxectl key add).
    type: str
    required: true
    env: [{name: PXE_API_TOKEN}]
  ca_path:
    description: File with the CA certificate from C(pxectl cluster ca). The default is the system's trust store.
    type: path
    env: [{name: PXE_API_CA}]
  timeout:
    description: Seconds to keep retrying a request while no node responds or there is no quorum.
    type: int
    default: 30
  allow_stale:
    description: Accept the copy of a node without a quorum, which may lack recent changes, with a warning.
    type: bool
    default: false
  group_names:
    description: Names in Ansible for groups of the cluster. Two groups that would get the same name are an error.
    type: dict
    default: {}
"""

EXAMPLES = r"""
plugin: pxecluster.pxe.hosts
api_url: [https://pxe1:7443, https://pxe2:7443]
ca_path: /etc/ansible/lab-ca.pem
compose:
  ansible_user: pxe_vars.user | default("root")
keyed_groups:
  - {key: pxe_hardware.vendor, prefix: vendor}
"""

RESERVED = {"all", "ungrouped", "localhost", "127.0.0.1"}  # names that have a meaning in every inventory
PLAIN = ("addresses", "bmc", "groups", "hostname", "ignore", "mac", "profile", "uuid")


def default_group_name(name: str) -> str:
    """Ansible's own conversion replaces a leading digit, and would make one group of 101 and 201."""
    safe = re.sub(r"\W", "_", name)
    return "_" + safe if safe[0].isdigit() or safe in RESERVED else safe


def variables_of(host: Object) -> Object:
    """The cluster's variables are kept apart, because one named ansible_... could run commands on the controller."""
    variables = {f"pxe_{name}": host[name] for name in PLAIN}
    variables.update(ansible_host=host["address"], pxe_hardware=host.get("hardware", {}), pxe_vars=host["vars"])
    return {name: wrap_var(value) for name, value in variables.items()}


class InventoryModule(BaseInventoryPlugin, Constructable):
    NAME = "pxecluster.pxe.hosts"

    def verify_file(self, path: str) -> bool:
        return bool(super().verify_file(path)) and path.endswith((".yaml", ".yml"))

    def parse(self, inventory: Any, loader: Any, path: str, cache: bool = True) -> None:
        super().parse(inventory, loader, path, cache)
        config = loader.load_from_file(path, cache=False)
        if not isinstance(config, dict) or config.get("plugin") != self.NAME:
            raise AnsibleParserError(f"{path} is not a configuration of {self.NAME}")
        try:
            self.read_options(path)
            self.add_hosts(self.fetch())
        except Exception as error:
            # Ansible turns any exception into a warning, and would continue with the hosts that it has so far.
            self.display.error(f"{path}: cannot list the hosts of the cluster: {error}", wrap_text=False)
            raise SystemExit(1) from error

    def read_options(self, path: str) -> None:
        for name in self._read_config_data(path):
            if not self.has_option(name):
                raise AnsibleError(f"there is no option '{name}'; see ansible-doc -t inventory {self.NAME}")

    def fetch(self) -> list[Object]:
        ca_path, timeout = self.get_option("ca_path"), self.get_option("timeout")
        if ca_path and not os.path.isfile(ca_path):
            raise AnsibleError(f"ca_path: {ca_path} does not exist; save the output of `pxectl cluster ca` there")
        listing = Listing([str(url) for url in self.get_option("api_url")], str(self.get_option("token")), ca_path, timeout)
        try:
            hosts: list[Object] = listing.read(wrap_var, self.get_option("allow_stale"))
        except Unreached as error:
            raise AnsibleError(f"no node completed the request within {timeout} s: {error}") from error
        if listing.is_stale:
            self.display.warning("the hosts come from a node without a quorum, and may lack recent changes")
        if not hosts:
            self.display.warning("the cluster has no hosts")
        return hosts

    def name_groups(self, hosts: list[Object]) -> dict[str, str]:
        chosen = {str(group): str(name) for group, name in self.get_option("group_names").items()}
        owners: dict[str, str] = {}
        for group in sorted({group for host in hosts for group in host["groups"]}):
            name = chosen.get(group) or default_group_name(group)
            if owners.setdefault(name, group) != group:
                raise AnsibleError(f"the groups {owners[name]} and {group} would both be {name} in Ansible; "
                                   f"give one of them another name, as in group_names: {{\"{owners[name]}\": NAME}}")
        return {group: name for name, group in owners.items()}

    def add_hosts(self, hosts: list[Object]) -> None:
        names = self.name_groups(hosts)
        for host in hosts:
            self.add_host(host)
        # Ansible looks a name up among the groups first. They are added last, because a host may be named like one.
        for name in names.values():
            self.inventory.add_group(name)
        for host in hosts:
            for group in host["groups"]:
                self.inventory.add_host(host["name"], group=names[group])

    def add_host(self, host: Object) -> None:
        name, variables, strict = host["name"], variables_of(host), self.get_option("strict")
        if name in RESERVED:
            raise AnsibleError(f"Ansible reserves the name of the host '{name}': pxectl host rename {name} NAME")
        self.inventory.add_host(name)
        for key, value in variables.items():
            self.inventory.get_host(name).set_variable(key, value)
        self._set_composite_vars(self.get_option("compose"), variables, name, strict=strict)
        self._add_host_to_composed_groups(self.get_option("groups"), variables, name, strict=strict)
        self._add_host_to_keyed_groups(self.get_option("keyed_groups"), variables, name, strict=strict)
