"""[P5] The virtual MAC address of an IPv6 service address moves with it, for clients that resolve the address only once."""

import ipv6
import pytest

from lab import PATIENCE, run, wait_for

pytestmark = pytest.mark.full


@pytest.fixture(params=[pytest.param(True, id="dual stack"), pytest.param(False, id="IPv6 only")])
def lab(request):
    with ipv6.segment(ipv4=request.param) as made:
        made.use_virtual_macs()
        yield made


def test_a_client_that_never_resolves_again_reaches_the_next_owner(lab, client):
    def ping():
        client.run("busybox", "ping6", "-c1", f"-w{PATIENCE}", ipv6.SERVICE)

    def neighbour(*words):
        return run("ip", "-n", client.ns, "neigh", *words, "dev", "eth0").stdout

    ipv6.add_address(client.ns, ipv6.derived(client.mac))
    ping()
    mac = neighbour("show", ipv6.SERVICE).split()[2]
    assert f"{mac} for {ipv6.SERVICE}" in lab.nodes[0].pxectl("cluster", "info").stdout
    neighbour("replace", ipv6.SERVICE, "lladdr", mac, "nud", "permanent")
    old, = lab.holders(ipv6.SERVICE)
    old.kill()
    wait_for("the next owner", lambda: lab.holders(ipv6.SERVICE) not in ([], [old]))
    ping()
