"""Refusals, warnings and findings have the same stable code in pxectl's JSON and in the HTTP API."""

import json
import re

import pytest
from conftest import ROOT
from test_api import tools  # noqa: F401 (a fixture)

from lab import wait_for

pytestmark = pytest.mark.full

MAC = "52:54:00:7b:05:01"
DOCUMENTED = set(re.findall(r"^\| `(\w+)` \|", (ROOT / "deploy" / "docs" / "codes.md").read_text(), re.M))


def output(node, *words):
    return json.loads(node.pxectl("-o", "json", *words, check=False).stdout)


def event_with(node, host, code):
    def events():
        return [one for one in map(json.loads, node.pxectl("-o", "json", "boot", "log", host).stdout.splitlines()) if one["code"] == code]

    return wait_for(f"an event with the code {code}", events)[0]


def test_a_refusal_has_one_code_on_every_path(healthy, tools, tmp_path):  # noqa: F811
    node = healthy.nodes[0]
    node.pxectl("host", "add", "owner", "--mac", MAC)
    node.pxectl("host", "add", "other", "--mac", "52:54:00:7b:05:02")
    for words in (("add", "new"), ("set", "other")):
        error = output(node, "host", *words, "--mac", MAC)["errors"][0]
        assert (error["code"], error["kind"], error["object"]) == ("mac_in_use", "conflict", {"kind": "host", "name": "owner"})
    status, _, answer = tools["operator"].curl(node, "/hosts", data=json.dumps({"name": "new", "mac": [MAC]}))
    assert (status, answer["error_code"], answer["code"], answer["text"]) == (409, "mac_in_use", 7, error["fact"])
    assert tools["viewer"].curl(node, "/hosts/absent")[2]["error_code"] == "object_not_found"
    assert tools["viewer"].curl(node, "/absent")[2]["error_code"] == "not_found"
    assert output(node, "host", "add", "new", "--mac", "wrong")["errors"][0]["code"] == "usage"

    site = tmp_path / "site.yaml"
    site.write_text("version: 1\nprofiles: [{name: wipe, script: '#!ipxe', erases: yes}]\n"
                    "hosts: [{name: kept, mac: '52:54:00:7b:05:03', locked: yes, once: {profile: wipe, serial: 1}}]\n")
    for words in (["--dry-run"], ["--yes"]):
        assert output(node, "apply", "-f", site, "--arm-after-restore", *words)["errors"][0]["code"] == "locked"


@pytest.mark.sanitized
def test_a_boot_problem_has_one_code_in_every_report(healthy, client, tools):  # noqa: F811
    node, code = healthy.nodes[0], "image_missing"
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    assert code in [one["code"] for one in output(node, "profile", "add", "lost", "--image", "absent", "--kernel", "vmlinuz")["warnings"]]
    answer = tools["operator"].curl(node, "/profiles", data=json.dumps({"name": "lost2", "image": "absent", "kernel": "vmlinuz"}))[2]
    assert answer["warning_details"][0]["code"] == code
    node.pxectl("host", "add", "n1", "--mac", client.mac, "--profile", "lost")

    status = output(node, "status")
    assert [one["object"] for one in status["diagnostics"] if one["code"] == code] == [{"kind": "profile", "name": "lost"}]
    for items in (status["problems"], status["diagnostics"], output(node, "health")["reason_details"], output(node, "doctor")["findings"],
                  tools["viewer"].curl(node, "/health")[2]["reason_details"], output(node, "boot", "once", "n1", "lost")["errors"]):
        codes = {one["code"] for one in items}
        assert code in codes and codes <= DOCUMENTED - {"other"}, items
    assert code in [line["code"] for line in output(node, "boot", "explain", "n1")["lines"]]

    client.run("curl", "-sf", f"http://{node.ip}/boot/{client.mac}.ipxe")
    event = event_with(node, "n1", code)
    assert event["text"] == f"{event['fact']}: {event['remedy']}"
    node.pxectl("host", "remove", "n1", "--yes")


@pytest.mark.parametrize("method, path", [("POST", "/hosts"), ("PATCH", "/hosts/second")])
@pytest.mark.sanitized
def test_a_retry_gets_the_same_refusal(healthy, tools, method, path):  # noqa: F811
    node, mac = healthy.nodes[0], "52:54:00:7b:06:01"
    node.pxectl("host", "add", "first", "--mac", mac)
    node.pxectl("host", "add", "second", "--mac", "52:54:00:7b:06:02")
    body = json.dumps({"name": "third" if method == "POST" else "second", "mac": [mac]})
    first, retry = (tools["operator"].curl(node, path, "-X", method, "-H", f"Idempotency-Key: {method}", data=body)[2] for _ in range(2))
    node.pxectl("host", "remove", "first", "second", "--yes")
    assert first["error_code"] == "mac_in_use" and retry == first


@pytest.mark.usefixtures("tools")  # gives the client an address
def test_refused_permits_and_templates_have_codes(healthy, client, tmp_path):
    node = healthy.nodes[0]
    (tmp_path / "text").write_text("{{vars.absent}}")
    node.pxectl("profile", "add", "texts", "--local", "--template", f"text={tmp_path / 'text'}")
    node.pxectl("host", "add", "n2", "--mac", client.mac, "--profile", "texts")
    client.run("curl", "-sf", f"http://{node.ip}/boot/{client.mac}.ipxe")  # the history keeps the events of boots
    client.run("curl", "-s", f"http://{node.ip}/t/{client.mac}/text")
    event_with(node, "n2", "variable_undefined")
    for query, locked, code in (("", "no", "permit_refused"), ("&once=1", "no", "permit_other_boot"), ("", "yes", "locked")):
        node.pxectl("host", "set", "n2", "--locked", locked, "--yes")
        assert client.run("curl", "-s", f"http://{node.ip}/phone-home/{client.mac}?status=permit{query}").stdout.startswith("refused")
        event_with(node, "n2", code)
    node.pxectl("host", "set", "n2", "--locked", "no")
    node.pxectl("host", "remove", "n2", "--yes")
