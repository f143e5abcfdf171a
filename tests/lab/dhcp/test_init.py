"""cluster init looks for other DHCP servers before the first node answers anybody."""

import os
import subprocess

import pytest
from conftest import BUILD

from lab import PATIENCE, PREFIX, Lab, wait_for


@pytest.fixture
def fresh():
    """A node's machine that is no node yet."""
    with Lab(f"pxi{os.getpid()}", nodes=1, build=BUILD) as lab:
        yield lab


def init(node, *more, **kwargs):
    return node.pxectl("cluster", "init", "--name", "lab", "--interface", "eth0", "--data", node.dir / "data",
                       "--socket", node.dir / "run" / "api.sock", "--no-start", *more, **kwargs).stderr


def test_a_dnsmasq_that_pings_before_its_offer_is_found(fresh, tmp_path):
    """dnsmasq as it is delivered waits three seconds for an answer to its ping."""
    machine = fresh.client("other", "52:54:00:79:0f:01")
    fresh.sw("ip", "-n", machine.ns, "addr", "add", f"{PREFIX}.3/24", "dev", "eth0")
    log = tmp_path / "dnsmasq.log"
    with open(log, "w") as out:
        process = subprocess.Popen(
            ["ip", "netns", "exec", machine.ns, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--interface=eth0",
             f"--dhcp-range={PREFIX}.60,{PREFIX}.80,2m", f"--dhcp-leasefile={tmp_path}/leases"],
            stdin=subprocess.DEVNULL, stdout=out, stderr=out)
    try:
        wait_for("dnsmasq to run", lambda: "DHCP, IP range" in log.read_text())
        said = init(fresh.nodes[0])
        assert f"another DHCP server answers on this segment: {PREFIX}.3" in said and "does not answer DHCP until" in said, said
    finally:
        process.kill()
        process.wait()
    fresh.nodes[0].start()
    assert fresh.nodes[0].json("status")["dhcp"] == "off"


def test_a_node_alone_on_its_segment_answers(fresh):
    said = init(fresh.nodes[0])
    assert "another DHCP server" not in said and "cluster set service=" in said
    fresh.nodes[0].start()
    assert fresh.nodes[0].json("status")["dhcp"] == "on"
    assert "\nFAILOVER none: " in fresh.nodes[0].pxectl("status").stdout


def test_a_cluster_may_begin_with_service_addresses(fresh):
    node = fresh.nodes[0]
    for wrong, said in ((node.ip, "is this node's own address"), (f"{PREFIX}.5,{PREFIX}.5", "is given twice"),
                        ("10.77.0.300", "write up to 16 IP addresses")):
        done = init(node, "--service", wrong, check=False)
        assert said in done and not (node.conf / "node.yaml").exists(), done
    machine = fresh.client("taken", "52:54:00:79:0f:02")
    fresh.sw("ip", "-n", machine.ns, "addr", "add", f"{PREFIX}.6/24", "dev", "eth0")
    lose_first_probe = f"arp daddr ip {PREFIX}.6 numgen inc mod 2 0 drop"
    machine.run("nft", f"table arp lossy {{ chain c {{ type filter hook input priority 0; {lose_first_probe}; }}; }}")
    said = init(node, "--service", f"{PREFIX}.5,{PREFIX}.6,10.99.0.1", "--dhcp", "on")
    assert f"{PREFIX}.6 is in use by {machine.mac}:" in said and "10.99.0.1 is in no network of eth0" in said, said
    assert f"{PREFIX}.5" not in said.replace("cluster ports", "")
    fresh.sw("ip", "-n", machine.ns, "addr", "del", f"{PREFIX}.6/24", "dev", "eth0")
    node.start()
    shown = wait_for("the node to have its addresses", lambda: (lambda text: text if text.count(" on pxe1 for ") == 3 else None)(
        node.pxectl("status").stdout))
    assert f"SERVICE {PREFIX}.5 on pxe1 for " in shown and f"server {PREFIX}.5 " in shown
    done = node.pxectl("cluster", "set", f"service={PREFIX}.7")
    assert f"the DHCP server identifier is now {PREFIX}.7 instead of {PREFIX}.5" in done.stderr
    done = node.pxectl("cluster", "set", f"service={node.ip}", check=False)
    assert done.returncode != 0 and "the address of node pxe1" in done.stderr


def test_a_second_daemon_does_not_take_the_socket_of_the_first():
    with Lab(f"pxi{os.getpid()}", nodes=2, build=BUILD) as lab:
        first, second = lab.nodes
        socket = first.dir / "run" / "api.sock"
        init(first)
        second.pxectl("cluster", "init", "--name", "other", "--interface", "eth0", "--data", second.dir / "data", "--socket", socket, "--no-start")
        first.start()
        refused = second.exec("timeout", PATIENCE // 2, second.bin / "node" / "pxed", "--dir", second.conf, check=False)
        assert refused.returncode == 1 and f"{socket} is in use by another pxed" in refused.stderr, refused
        assert first.json("status")["cluster"] == "lab"
        first.kill()
        assert socket.exists()
        first.start()
