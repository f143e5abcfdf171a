"""The Ansible collection of this tree with a node of 0.4.0: the modules work, and what needs a newer node says so."""

import pytest
from test_ansible import ansible, changed  # noqa: F401 (a fixture)
from test_upgrade import cluster_of

from lab import PREFIX

pytestmark = [pytest.mark.full, pytest.mark.needs("build/0.4.0")]


@pytest.fixture(scope="module")
def lab():
    with cluster_of("0.4.0") as lab:
        node = lab.nodes[0]
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        yield lab


def test_the_host_module_works_with_its_earlier_options(lab, ansible):  # noqa: F811
    options = {"name": "a", "mac": "52:54:00:6c:00:01", "ip": f"{PREFIX}.58/24", "vars": {"role": "db"}, "more": {"lease_s": 900}}
    assert changed([ansible.task("host", **options), ansible.task("host", **options)]) == [True, False]
    refused = ansible.task("host", name="a", hostname="other", lease="2h")
    assert refused["failed"] and "lease: this requires pxecluster 0.5.0" in refused["msg"] and "`more`" in refused["msg"], refused
    host = lab.nodes[0].json("host", "show", "a")
    assert (host["ip"], host["lease_s"], host["hostname"]) == (f"{PREFIX}.58", 900, "")


def test_the_inventory_says_that_the_node_must_be_upgraded(ansible):  # noqa: F811
    (ansible.dir / "pxe.yaml").write_text("plugin: pxecluster.pxe.hosts\ntimeout: 5\n")
    done = ansible.run("ansible-inventory", "-i", ansible.dir / "pxe.yaml", "--list", check=False)
    assert done.returncode == 1 and not done.stdout and "upgrade this node" in done.stderr, done
