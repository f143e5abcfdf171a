"""An operator saves a node's firewall with `nft list ruleset`, which includes pxed's tables."""

import json
import re

import ipv6
import pytest

from lab import PREFIX, PREFIX6, run, spawn, wait_for

pytestmark = pytest.mark.full
SERVICES = [f"{PREFIX}.5", *(f"{PREFIX6}5:{number}" for number in range(1, 16))]  # as many as there may be
GET_TABLE, NEW_NETFILTER_SOCKET = "type=0xa01", r"socket\(0x10, [^,]+, (0xc|12)\)"  # as strace -X raw prints them


def ruleset(node, *family):
    return node.exec("nft", "list", "ruleset", *family).stdout


@pytest.fixture(scope="module")
def node():
    with ipv6.segment(2, node_addresses=True) as lab:
        lab.nodes[0].exec("nft", "table inet site { chain input { type filter hook input priority 0; tcp dport 22 drop; }; }")
        yield lab.nodes[0]


@pytest.fixture
def saved(node):
    node.pxectl("cluster", "set", "service=" + ",".join(SERVICES), "service-mac=yes")
    wait_for("all tables", lambda: SERVICES[-1] in ruleset(node, "netdev") and "pxed_check" in ruleset(node) and ruleset(node, "ip6"))
    return "flush ruleset\n" + ruleset(node)


def rules_after_boot(text):
    return run("unshare", "--net", "sh", "-ec", "ip link add eth0 type veth; nft -f -; nft list ruleset", input=text).stdout


def test_the_saved_ruleset_loads_without_pxed(saved):
    assert "dport 22 drop" in rules_after_boot(saved)


def test_the_rules_give_each_ipv6_address_its_own_mac_address(node, saved):
    client = node.lab.client("machine", "52:54:00:79:04:01")
    ipv6.add_address(client.ns, ipv6.derived(client.mac))
    wait_for("the rules of both nodes", lambda: all(SERVICES[-1] in ruleset(one, "netdev") for one in node.lab.nodes))
    node.lab.wait_healthy()
    for ip in SERVICES[1:]:
        client.run("curl", "-sg", "--noproxy", "*", f"http://[{ip}]/")
    neighbours = json.loads(client.run("ip", "-j", "-6", "neigh").stdout)
    assert len({one["lladdr"] for one in neighbours if one["dst"] in SERVICES}) == len(SERVICES[1:])


@pytest.mark.parametrize("service_mac", ["yes", "no"])
def test_pxed_replaces_outdated_tables_after_a_reload(node, saved, service_mac):
    node.pxectl("cluster", "set", f"service={PREFIX}.6", f"service-mac={service_mac}")
    node.kill()
    node.start()
    wait_for("the new tables", lambda: SERVICES[-1] not in ruleset(node))
    node.exec("nft", "-f", "-", input=saved)
    wait_for("the saved tables to be replaced", lambda: SERVICES[-1] not in ruleset(node))
    assert f"{PREFIX}.6" in ruleset(node, "inet") and bool(ruleset(node, "netdev")) == (service_mac == "yes")


def test_pxed_replaces_an_outdated_filter_of_router_advertisements(node, saved):
    current = ruleset(node, "ip6")
    outdated = re.sub(r"saddr \S+", "saddr fe80::1", current)
    assert outdated != current
    node.exec("nft", "-f", "-", input="flush ruleset ip6\n" + outdated)
    wait_for("the current filter", lambda: ruleset(node, "ip6") == current)


def test_doctor_finds_an_included_copy_and_its_remedy_works(node, saved, tmp_path):
    def findings():
        done = node.exec("unshare", "--mount", "sh", "-ec", f'mount --bind {main} /etc/nftables.conf; exec "$@"', "sh",
                         node.bin / "ctl/pxectl", "--dir", node.conf, "-o", "json", "doctor", check=False)
        return [one["text"] for one in json.loads(done.stdout)["findings"] if one["what"] == "saved firewall"]
    node.pxectl("cluster", "set", f"service={PREFIX}.5")
    main, part = tmp_path / "main.conf", tmp_path / "saved rules.nft"
    main.write_text(f'# table netdev pxecluster {{\ninclude "nftables.conf"\ninclude "{tmp_path}/*.nft"\n')
    part.write_text(saved.replace("pxecluster {", "pxecluster { # handle 3"))  # as after nft --handle
    [text] = findings()
    assert text.startswith(f"{part}:")
    run("sh", "-c", text[text.index("sed -i"):])
    rules = rules_after_boot(part.read_text())
    assert "dport 22 drop" in rules and "netdev" not in rules and not findings()


def test_pxed_closes_no_netfilter_socket_while_it_checks_its_tables(node, saved):
    """Closing one waits for any transaction of the firewall, so the reload of a large set would stall the event loop."""
    trace = node.lab.dir / "trace"
    tracer = spawn(["strace", "-q", "-f", "-X", "raw", "-e", "trace=socket,sendto", "-o", trace, "-p", str(node.process.pid)])
    try:
        wait_for("pxed to check its tables", lambda: trace.exists() and trace.read_text().count(GET_TABLE) >= 10)
    finally:
        tracer.terminate()
        tracer.wait()
    assert not re.search(NEW_NETFILTER_SOCKET, trace.read_text())
