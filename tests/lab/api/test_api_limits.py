"""Limits of the HTTP API: the memory that request bodies can take, and the names that its authority can certify."""

import json
import sys

import pytest
from browser import Browser
from test_api import tools, trusts  # noqa: F401 (a fixture)
from test_operator import new_token, try_join

from lab import Node, run, wait_for

pytestmark = pytest.mark.full
# Sends the same PATCH on many connections at once, and prints the statuses.
FLOOD = """
import http.client, json, ssl, sys
from concurrent.futures import ThreadPoolExecutor
ip, ca, header, file = sys.argv[1:]
context, body = ssl.create_default_context(cafile=ca), open(file, "rb").read()

def patch(_):
    link = http.client.HTTPSConnection(ip, 7443, context=context)
    link.request("PATCH", "/api/v1/hosts/big", body, dict([open(header).read().strip().split(": ")]))
    return link.getresponse().status

print(json.dumps(list(ThreadPoolExecutor(48).map(patch, range(48)))))
"""
HEADROOM_BYTES = 160 << 20  # two parsed bodies of empty objects would exceed it


def test_no_role_exhausts_a_node_that_has_a_memory_cap(healthy, client, tools):  # noqa: F811
    node, file = healthy.nodes[0], client.dir / "body"
    node.pxectl("host", "add", "big", "--mac", "52:54:00:5e:00:01")

    def flood(role, body):
        file.write_text(json.dumps(body, separators=(",", ":")))
        return set(json.loads(client.run(sys.executable, "-c", FLOOD, node.ip, tools[role].ca, tools[role].header, file, timeout=300).stdout))

    node.limit(f"--data={node.memory_bytes('VmData') + HEADROOM_BYTES}:")
    try:
        assert flood("viewer", {"options": [{}] * 349000}) == {403}
        assert flood("operator", {"options": [{}] * 349000}) - {503} == {413}
        assert flood("admin", {"options": [{}] * 8000, "hostname": "x" * 900000}) - {503} == {400}
        assert tools["operator"].curl(node, "/hosts/big", "-X", "PATCH", data='{"profile": "local"}')[0] == 200
    finally:
        node.limit("--data=unlimited:", check=False)


def test_a_viewer_may_read_the_power_status_but_not_switch(healthy, tools):  # noqa: F811
    node = healthy.nodes[0]
    assert tools["viewer"].curl(node, "/hosts/none/power")[0] == 404
    assert tools["viewer"].curl(node, "/hosts/none/power/off", "-X", "POST")[0] == 403


def findings(node):
    return [one["text"] for one in node.json("doctor", check=False)["findings"] if one["what"] == "API authority"]


def test_the_authority_covers_later_addresses_and_reports_other_names(healthy, client, tools):  # noqa: F811
    node, ca, service = healthy.nodes[0], tools["viewer"].ca, "10.77.0.52"

    def trusted(name):
        return trusts(client, ca, name, "--connect-to", f"{name}:7443:{node.ip}:7443") == 0

    assert set(node.json("cluster", "ca")["permitted"]) == {"localhost", "127.0.0.1/32", "10.77.0.0/24", *(f"pxe{n}" for n in range(19))}
    text = run("openssl", "x509", "-noout", "-text", "-in", ca).stdout
    assert "Name Constraints: critical" in text and "IP:10.77.0.0/255.255.255.0" in text and "TLS Web Server Authentication" in text, text
    assert not findings(node)
    changed = node.pxectl("cluster", "set", f"service={service}", "domain=lab.example")
    assert "cannot certify pxe1.lab.example" in changed.stderr, changed
    wait_for("a certificate for the service address", lambda: trusted(service))
    assert trusted("pxe1") and trusted(node.ip) and not trusted("pxe1.lab.example")
    assert "pxe1.lab.example" in findings(node)[0]
    for words in (["--allow", "a.example"], ["--new", "--yes", "--allow", "*.example"]):
        assert node.pxectl("cluster", "ca", *words, check=False).returncode == 2
    made = node.json("cluster", "ca", "--new", "--yes", "--allow", "10.30.0.0/16")
    ca.write_text(made["certificate"])
    wait_for("a certificate for the domain", lambda: trusted("pxe1.lab.example"))
    assert "10.30.0.0/16" in made["permitted"] and not findings(node)
    node.pxectl("cluster", "set", "service=", "domain=")


def test_a_node_or_address_outside_the_authority_is_reported_at_once(healthy, client, tools):  # noqa: F811
    node, site = healthy.nodes[0], client.dir / "site.yaml"

    def warned():
        return [line for line in node.json("status", check=False)["warnings"] if "cannot certify" in line]

    assert not warned()
    assert "cannot certify 10.88.0.5," in node.pxectl("cluster", "set", "service=10.88.0.5").stderr
    assert "10.88.0.5" in warned()[0]
    wait_for("the log to report it", lambda: "certificate omits 10.88.0.5" in node.log.read_text())
    site.write_text(node.pxectl("export").stdout)
    assert "cannot certify" not in node.pxectl("cluster", "set", "service=").stderr and not warned()
    assert "cannot certify 10.88.0.5," in node.pxectl("apply", "-f", site, "--yes").stderr
    node.pxectl("cluster", "set", "service=")
    fourth = Node(healthy, 4)
    fourth.setup()
    joined = try_join(fourth, new_token(node), "--name", "annex")
    node.pxectl("node", "remove", "annex", "--force", "--yes")
    assert joined.returncode == 0 and "cannot certify annex," in joined.stderr, joined


def test_chromium_accepts_the_nodes_by_the_imported_authority(healthy, client, tools):  # noqa: F811
    store = client.dir / ".pki" / "nssdb"
    store.mkdir(parents=True)
    run("certutil", "-d", f"sql:{store}", "-N", "--empty-password")
    run("certutil", "-d", f"sql:{store}", "-A", "-n", "lab", "-t", "C,,", "-i", tools["viewer"].ca)
    node = healthy.nodes[0]
    with Browser(client.isolated, client.dir, f"--host-resolver-rules=MAP * {node.ip}") as browser:
        errors = [browser.call("Page.navigate", url=f"https://{name}:7443/").get("errorText") for name in (node.ip, "pxe1", "other.example")]
    assert errors == [None, None, "net::ERR_CERT_COMMON_NAME_INVALID"]
