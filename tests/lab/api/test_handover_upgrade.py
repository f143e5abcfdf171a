"""The Ansible collection of this tree works with a node of the previous release."""

import json

import pytest
from previous_release import PREVIOUS, cluster_of, needs_previous
from test_ansible import ansible, changed  # noqa: F401 (a fixture)

from lab import PREFIX

pytestmark = [pytest.mark.full, needs_previous]


@pytest.fixture(scope="module")
def lab():
    with cluster_of(PREVIOUS) as lab:
        node = lab.nodes[0]
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        yield lab


def test_the_host_module_and_the_inventory_work(lab, ansible):  # noqa: F811
    options = {"name": "a", "mac": "52:54:00:6c:00:01", "ip": f"{PREFIX}.58/24", "vars": {"role": "db"}, "lease": "15m"}
    assert changed([ansible.task("host", **options), ansible.task("host", **options)]) == [True, False]
    host = lab.nodes[0].json("host", "show", "a")
    assert (host["ip"], host["lease_s"]) == (f"{PREFIX}.58", 900)
    (ansible.dir / "pxe.yaml").write_text("plugin: pxecluster.pxe.hosts\n")
    assert "a" in json.loads(ansible.run("ansible-inventory", "-i", ansible.dir / "pxe.yaml", "--list").stdout)["_meta"]["hostvars"]
