"""Other tools read and change the cluster by its HTTP API, as deploy/docs/api.md says; who may not, or asks too much, harms nobody."""

import json
import re
import signal
import subprocess
import sys

import pytest
from conftest import ROOT

from lab import wait_for

pytestmark = pytest.mark.sanitized

SUPPORT = ROOT / "tests" / "lab" / "api" / "support"


class Tool:
    """A program on a machine of the segment, with a token of its own."""

    def __init__(self, client, ca, name, token):
        self.client = client
        self.ca = ca
        self.header = client.dir / f"{name}.header"
        self.header.write_text(f"Authorization: Bearer {token}\n")

    def curl(self, node, path, *words, data=None):
        """(status, headers, answer)"""
        body = ["--data-binary", "@-"] if data is not None else []
        done = self.client.run("curl", "-s", "-i", "-m", "30", "--cacert", self.ca, "-H", f"@{self.header}", *body, *words,
                               f"https://{node.ip}:7443/api/v1{path}", input=data, check=False)
        assert done.returncode == 0, (path, done.returncode, done.stderr)
        head, _, text = done.stdout.rpartition("\n\n")
        head = head.split("\n\n")[-1]
        headers = {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in head.splitlines()[1:])}
        return int(head.split()[1]), headers, json.loads(text) if text else None

    def get(self, node, path):
        status, _, answer = self.curl(node, path)
        assert status == 200, (path, status, answer)
        return answer


def test_who_makes_the_first_certificate_is_asked_nothing(healthy):
    """The API was never on: there is none that anybody could miss."""
    first, second, _ = healthy.nodes
    done = first.pxectl("cluster", "ca", check=False)
    assert done.returncode == 6 and "never enabled" in done.stderr, done
    made = first.pxectl("cluster", "ca", "--new").stdout
    assert "BEGIN CERTIFICATE" in made
    healthy.wait_equal()
    done = second.pxectl("cluster", "ca", "--new", check=False)
    assert done.returncode == 2 and "This requires confirmation" in done.stderr, done
    assert second.pxectl("cluster", "ca").stdout == made


def answers(client, node):
    return client.run("curl", "-s", "-k", "-m", "2", f"https://{node.ip}:7443/", check=False).returncode == 0


@pytest.fixture
def tools(healthy, client):
    """Of a viewer, an operator and an admin."""
    first = healthy.nodes[0]
    client.udhcpc()
    first.pxectl("cluster", "set", "api=on")
    ca = client.dir / "ca.pem"
    ca.write_text(first.pxectl("cluster", "ca").stdout)
    tokens = {role: first.pxectl("key", "add", f"{client.name}-{role}", "--role", role).stdout.split()[0]
              for role in ("viewer", "operator", "admin")}
    healthy.wait_equal()
    for node in healthy.nodes:
        wait_for(f"the API of {node.name}", lambda node=node: answers(client, node))
    return {role: Tool(client, ca, role, token) for role, token in tokens.items()}


def flaws(value, schema, schemas, path="answer"):
    """Where a value has another shape than its description."""
    if "$ref" in schema:
        schema = schemas[schema["$ref"].rsplit("/", 1)[1]]
    kinds = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool, "number": float}
    if value is None and schema.get("nullable"):
        return []
    if not isinstance(value, kinds[schema["type"]]):
        return [f"{path} is {value!r}, not {schema['type']}"]
    if value not in schema.get("enum", [value]):
        return [f"{path} is {value!r}, none of {schema['enum']}"]
    found = [f"{path} lacks {name}" for name in schema.get("required", []) if name not in value]
    if isinstance(value, dict) and "properties" in schema:
        found += [f"{path}.{name} is not described" for name in value if name not in schema["properties"] and not schema.get("additionalProperties")]
        for name in value.keys() & schema["properties"].keys():
            found += flaws(value[name], schema["properties"][name], schemas, f"{path}.{name}")
    if isinstance(value, list):
        for number, item in enumerate(value):
            found += flaws(item, schema["items"], schemas, f"{path}[{number}]")
    return found


def test_each_answer_has_the_shape_that_is_described(healthy, client, tools):
    node, viewer = healthy.nodes[1], tools["viewer"]
    host = {"mac": [client.mac], "profile": "local", "vars": [{"name": "a", "value": "b"}]}
    assert tools["operator"].curl(node, "/hosts/s1", "-X", "PUT", data=json.dumps(host))[0] == 200
    spec = viewer.get(node, "/openapi.json")
    schemas = spec["components"]["schemas"]
    refs = re.findall(r'"\$ref": "#/components/schemas/(\w+)"', json.dumps(spec))
    assert spec["openapi"].startswith("3.0") and set(refs) <= set(schemas)
    names = {"/hosts/{name}": "s1", "/subnets/{name}": "lab", "/pools/{name}": "lab", "/leases/{ip}": client.udhcpc()["ip"]}
    looked_at = 0
    for path, operations in spec["paths"].items():
        name = names.get(path.replace("/explain", ""), client.mac if "{mac}" in path else None)
        if "get" not in operations or path == "/events" or "{" in path and name is None:
            continue
        answer = viewer.get(node, re.sub(r"\{\w+\}", str(name), path))
        wrong = flaws(answer, operations["get"]["responses"]["200"]["content"]["application/json"]["schema"], schemas)
        assert not wrong, (path, wrong[:5])
        looked_at += 1
    assert looked_at > 20
    ids = [operation["operationId"] for operations in spec["paths"].values() for operation in operations.values()]
    assert len(set(ids)) == len(ids) and all(map(str.isidentifier, ids)) and "post_hosts_by_name_power_on" in ids
    listed = viewer.get(node, "/hosts")
    assert listed["hosts"] == node.json("host", "list")["hosts"]


def test_a_refusal_names_its_field_and_the_object_in_the_way(healthy, tools):
    node, operator = healthy.nodes[1], tools["operator"]
    described = operator.get(node, "/openapi.json")["components"]["schemas"]["Error"]
    node.pxectl("group", "add", "used")
    node.pxectl("host", "add", "first", "--mac", "52:54:00:5b:00:01", "--group", "used")
    other = {"name": "second", "mac": ["52:54:00:5b:00:02"]}
    for method, path, body, expected in [
        ("POST", "/hosts", {**other, "name": "first"}, ("name", "exists", "host", "first")),
        ("POST", "/hosts", {**other, "mac": ["52:54:00:5b:00:01"]}, ("mac", "clash", "host", "first")),
        ("POST", "/hosts", {**other, "ip": "192.0.2.7"}, ("ip", "missing", "subnet", "")),
        ("PATCH", "/hosts/first", {"groups": ["absent"]}, ("groups", "missing", "group", "absent")),
        ("DELETE", "/groups/used", {}, (None, "in_use", "host", "first")),
    ]:
        refusal = operator.curl(node, path, "-X", method, data=json.dumps(body))[2]
        assert (refusal.get("field"), refusal["cause"], refusal["object"]["kind"], refusal["object"]["name"]) == expected
        assert refusal["error"] == f"{refusal['text']}: {refusal['remedy']}" and not flaws(refusal, described, {})
    for path, body, field in [("/run/profile-add-disk", {"name": "p", "disk_image": "../disk.raw"}, "disk_image"),
                              ("/run/profile-add-disk", {"name": "p", "disk_image": ".."}, "disk_image"),
                              ("/bmc-logins", {"host": "first", "password": "x"}, "user")]:
        status, _, refusal = operator.curl(node, path, data=json.dumps(body))
        assert (status, refusal["field"]) == (400, field)
    node.pxectl("host", "remove", "first")
    node.pxectl("group", "remove", "used")


def test_the_locks_of_hosts_include_those_of_groups_that_match(healthy, tools):
    node, viewer = healthy.nodes[1], tools["viewer"]
    node.pxectl("group", "add", "kept", "--match", "mac=52:54:00:5c:*", "--locked", "yes")
    node.pxectl("host", "add", "matched", "--mac", "52:54:00:5c:00:01")
    assert [(lock["host"], lock["by_name"]) for lock in viewer.get(node, "/hosts?locks=true")["locks"]] == [("matched", "kept")]
    node.pxectl("-y", "host", "remove", "matched")
    node.pxectl("group", "set", "kept", "--locked", "no")
    node.pxectl("-y", "group", "remove", "kept")


def test_a_viewer_sets_no_login_and_only_an_admin_sets_service_addresses(healthy, tools):
    for role, method, path, body in [("viewer", "POST", "/bmc-logins", {"host": "n", "user": "u", "password": "p"}),
                                     ("viewer", "DELETE", "/bmc-logins/n", {}),
                                     ("viewer", "POST", "/run/image-add-agent", {}),
                                     ("viewer", "POST", "/run/profile-add-disk", {"name": "p", "disk_image": "i"}),
                                     ("viewer", "POST", "/run/service-set", {"service": "none"}),
                                     ("operator", "POST", "/run/service-set", {"service": "none"})]:
        assert tools[role].curl(healthy.nodes[1], path, "-X", method, data=json.dumps(body))[0] == 403, (role, path)


def test_a_report_has_the_fact_of_a_message_apart_from_its_advice(healthy):
    done = healthy.nodes[1].pxectl("-o", "json", "host", "set", "absent*", "--locked", "yes", check=False)
    error = json.loads(done.stdout)["errors"][0]
    assert error["text"] == f"{error['fact']}; see: pxectl host list" and error["text"] in done.stderr
    healthy.nodes[1].pxectl("host", "add", "unwired", "--mac", "52:54:00:5d:00:01")
    report = json.loads(healthy.nodes[1].pxectl("-y", "-o", "json", "host", "power", "off", "unwired", check=False).stdout)
    healthy.nodes[1].pxectl("-y", "host", "remove", "unwired")
    assert (report["errors"][0]["field"], report["results"][0]["fact"]) == ("bmc", "the host has no BMC")


def test_changes_are_those_of_pxectl_with_its_rights_and_audit(healthy, client, tools):
    first, second, _ = healthy.nodes
    operator = tools["operator"]
    status, _, answer = tools["viewer"].curl(first, "/hosts/h1", "-X", "PUT", data='{"mac": ["52:54:00:5a:00:01"]}')
    assert status == 403 and "is a viewer, but this request requires an operator" in answer["error"], answer
    assert operator.curl(first, "/nodes/pxe2/drain", "-X", "POST")[0] == 403
    assert operator.curl(first, "/hosts", data='{"name": "h1", "mac": ["52:54:00:5a:00:01"], "ip": "auto"}')[0] == 201
    healthy.wait_equal()
    status, headers, host = operator.curl(second, "/hosts/h1")
    assert host["ip"].startswith("10.77.0."), host
    etag = headers["etag"]
    assert operator.curl(second, "/hosts/h1", "-H", f"If-None-Match: {etag}")[0] == 304
    # others change other things meanwhile
    first.pxectl("host", "add", "h2", "--mac", "52:54:00:5a:00:02")
    assert operator.curl(second, "/hosts/h1", "-X", "PATCH", "-H", f"If-Match: {etag}", data='{"profile": "local"}')[0] == 200
    healthy.wait_equal()
    status, headers, answer = operator.curl(first, "/hosts/h1", "-X", "PATCH", "-H", f"If-Match: {etag}", data='{"profile": "menu"}')
    assert status == 412 and headers["etag"] != etag and "read it again" in answer["error"], answer
    assert first.json("host", "show", "h1")["profile"] == "local"
    status, _, answer = operator.curl(first, "/hosts/h1", "-X", "PATCH", data='{"hostname": "a b", "lease_s": 4000000000}')
    assert status == 400 and [flaw["field"] for flaw in answer["flaws"]] == ["hostname", "lease_s"], answer
    entry = first.json("audit", "list", "--who", f"{client.name}-operator")["entries"][-1]
    assert entry["from"] == client.udhcpc()["ip"] and entry["what"] == "host h1 changed: profile", entry
    lease = operator.get(first, f"/leases/{client.mac}")
    assert operator.curl(first, f"/leases/{lease['ip']}/release", "-X", "POST")[0] == 200
    assert operator.curl(first, "/hosts/h1", "-X", "DELETE")[0] == 200 and operator.curl(first, "/hosts/h1")[0] == 404


@pytest.mark.full
def test_plain_values_store_what_pxectl_stores(healthy, tools):
    node, admin = healthy.nodes[0], tools["admin"]
    cases = [("subnet", {"cidr": "10.91.0.0/24", "dhcp": "off", "lease_s": "1h", "quirks": {"broadcast": False, "reply_delay_ms": "1s"}},
              "10.91.0.0/24 --dhcp off --lease 1h --quirk broadcast=no --quirk reply-delay=1s"),
             ("pool", {"subnet": "lab", "range": "10.77.0.220-10.77.0.221"}, "--subnet lab --range 10.77.0.220-10.77.0.221"),
             ("group", {"https_boot": True, "match": {"known": False}}, "--https-boot yes --match known=no")]
    for noun, body, words in cases:
        assert admin.curl(node, f"/{noun}s/plain", "-X", "PUT", data=json.dumps(body))[0] == 200
        stored = admin.get(node, f"/{noun}s/plain")
        node.pxectl(noun, "remove", "plain", "--yes")
        node.pxectl(noun, "add", "plain", *words.split())
        assert admin.get(node, f"/{noun}s/plain") == stored
        node.pxectl(noun, "remove", "plain", "--yes")
    for body, error in (({"cidr": "10.91.0.0"}, "cidr: expected"), ({"cidr": "10.77.0.0/24", "prefix_len": 16}, "conflicts with prefix_len"),
                        ({"lease_s": "90500ms"}, "lease_s: expected"), ({"dhcp": "maybe"}, "dhcp: expected")):
        status, _, answer = admin.curl(node, "/subnets/lab", "-X", "PATCH", data=json.dumps(body))
        assert status == 400 and error in answer["error"], answer


def test_the_chosen_address_is_returned_also_to_a_retry(healthy, tools):
    healthy.nodes[0].pxectl("host", "add", "auto2", "--mac", "52:54:00:6e:00:02")
    for method, path, body in (("POST", "/hosts", {"name": "auto1", "mac": ["52:54:00:6e:00:01"]}), ("PATCH", "/hosts/auto2", {})):
        ips = {tools["operator"].curl(node, path, "-X", method, "-H", "Idempotency-Key: auto", data=json.dumps({**body, "ip": "auto"}))[2]["ip"]
               for node in healthy.nodes}
        assert ips == {healthy.nodes[0].json("host", "show", body.get("name", "auto2"))["ip"]}


def test_hosts_are_listed_in_pages_and_by_group(healthy, tools):
    node, viewer = healthy.nodes[1], tools["viewer"]
    node.pxectl("group", "add", "paged")
    rows = [("p2", "paged"), ("p10", "paged"), ("p1", "paged"), ("P3", "paged"), ("p11", ""), ("p1-a", "paged")]
    table = "".join(f"{name},52:54:00:6f:00:0{number},{group}\n" for number, (name, group) in enumerate(rows))
    node.pxectl("apply", "-f", "-", input="name,mac,groups\n" + table)

    def names(query):
        return [host["name"] for host in viewer.get(node, f"/hosts?{query}")["hosts"]]
    pages = [names(f"group=paged&limit=2&consistent&after={after}") for after in ("", "p1", "p10", "p2")]
    assert pages == [["P3", "p1"], ["p1-a", "p10"], ["p2"], []]
    assert names("name=p1*&after=p1-b") == ["p10", "p11"]
    assert [viewer.curl(node, path)[0] for path in ("/hosts?group=missing", "/pools?group=paged", "/leases?after=x")] == [404, 400, 400]


@pytest.mark.full
def test_health_names_a_lost_node(healthy, tools):
    first, _, last = healthy.nodes
    wait_for("the nodes to be ready", lambda: tools["viewer"].get(first, "/health")["ready"])
    last.kill()
    health = wait_for("the loss", lambda: last.name in str((now := tools["viewer"].get(first, "/health"))["reasons"]) and now)
    assert not health["healthy"] and not health["ready"]


def test_a_retry_at_another_node_makes_no_second_change(healthy, tools):
    leader = healthy.leader()
    other = next(node for node in healthy.nodes if node is not leader)
    words = ["-H", "Idempotency-Key: once and for all"]
    body = '{"name": "r1", "mac": ["52:54:00:5a:00:11"]}'
    status, _, made = tools["operator"].curl(leader, "/hosts", *words, data=body)
    assert status == 201, made
    leader.kill(signal.SIGKILL)  # as if its answer had been lost
    wait_for("another leader", lambda: tools["operator"].curl(other, "/hosts/r1", "-X", "PATCH", data='{"profile": "local"}')[0] == 200)
    again = tools["operator"].curl(other, "/hosts", *words, data=body)
    assert again[0] == 201 and again[2]["revision"] == made["revision"], again
    assert tools["operator"].curl(other, "/hosts", data=body)[0] == 409
    assert other.json("host", "show", "r1")["profile"] == "local"
    leader.start()


class Watching:
    """A `curl` that shows events, until it is stopped. Who goes on has large cookies, too, which leave events little room."""

    def __init__(self, tool, node, last_id=None):
        self.file = tool.client.dir / f"events.{node.name}"
        more = ["-H", f"Last-Event-ID: {last_id}", "-H", f"Cookie: a={'x' * 12000}"] if last_id else []
        with open(self.file, "w", encoding="utf-8") as out:
            self.process = subprocess.Popen(
                [*map(str, tool.client.isolated("curl", "-s", "-N", "--cacert", tool.ca, "-H", f"@{tool.header}", *more,
                                                f"https://{node.ip}:7443/api/v1/events"))], stdout=out, stdin=subprocess.DEVNULL)

    def hosts(self):
        """Of which changes it was told."""
        return re.findall(r"event: change\ndata: .*\"text\": \"host (w\d+) added", self.file.read_text())

    def last_id(self):
        return re.findall(r"^id: (.*)$", self.file.read_text(), re.MULTILINE)[-1]

    def stop(self):
        self.process.terminate()
        self.process.wait()


@pytest.mark.full
def test_events_go_on_at_another_node_where_they_ended(healthy, tools):
    first, second, third = healthy.nodes
    watching = Watching(tools["viewer"], first)
    later = None
    try:
        wait_for("the first id", lambda: "id: " in watching.file.read_text())
        for number, node in enumerate((first, second, third, second)):
            node.pxectl("host", "add", f"w{number}", "--mac", f"52:54:00:5b:00:0{number}")
        wait_for("four changes", lambda: len(watching.hosts()) == 4)
        first.kill(signal.SIGKILL)
        wait_for("the others to go on", lambda: third.pxectl("host", "add", "w4", "--mac", "52:54:00:5b:00:04", check=False).returncode in (0, 7))
        second.pxectl("host", "add", "w5", "--mac", "52:54:00:5b:00:05")
        later = Watching(tools["viewer"], second, watching.last_id())
        wait_for("the rest", lambda: "w5" in later.hosts())
        assert sorted(later.hosts()) == ["w4", "w5"] and "event: reset" not in later.file.read_text(), later.file.read_text()
        wait_for("the lost node to be told", lambda: '"kind": "EVENT_NODE_DOWN"' in later.file.read_text())
    finally:
        watching.stop()
        if later is not None:
            later.stop()
    first.start()


def test_a_stranger_learns_nothing(healthy, client, tools):
    node = healthy.nodes[0]
    wrong = Tool(client, tools["viewer"].ca, "wrong", "pxe1.AAAA")
    for path in ("/status", "/openapi.json", "/nothing"):
        status, headers, answer = wrong.curl(node, path)
        assert status == 401 and headers["www-authenticate"] == "Bearer" and "error" in answer, answer
        assert "0." not in json.dumps([headers, answer]), (headers, answer)
    node.pxectl("key", "revoke", f"{client.name}-viewer")
    assert tools["viewer"].curl(node, "/openapi.json")[0] == 401, "also for what the API answers without the event loop"
    assert "does not know the token" in tools["viewer"].curl(node, "/status")[2]["error"]
    # no TLS, an old one, and another authority's certificates
    assert client.run("curl", "-s", "-m", "5", f"http://{node.ip}:7443/api/v1/status", check=False).stdout == ""
    assert client.run("curl", "-s", "-k", "-m", "5", "--tls-max", "1.1", f"https://{node.ip}:7443/", check=False).returncode != 0
    assert client.run("curl", "-s", "-m", "5", f"https://{node.ip}:7443/", check=False).returncode == 60


def trusts(client, ca, address, *words):
    """What `curl` says: 0, or 60 when the certificate is another authority's, or for other names."""
    return client.run("curl", "-s", "-o", "/dev/null", "-m", "5", "--cacert", ca, *words, f"https://{address}:7443/", check=False).returncode


@pytest.mark.full
def test_a_new_certificate_ends_the_old_one_on_every_node(healthy, client, tools):
    """As after the removal of a node that nobody trusts."""
    first, second, third = healthy.nodes
    service = "10.77.0.50"
    first.pxectl("cluster", "set", f"service={service}")
    authorities = [tools["viewer"].ca]

    def renew(node):
        authorities.append(client.dir / f"ca{len(authorities)}.pem")
        authorities[-1].write_text(node.pxectl("cluster", "ca", "--new", "--yes").stdout)

    def wait_for_newest(*addresses):
        for address in addresses:
            wait_for(f"{address} to have the newest certificate", lambda address=address: trusts(client, authorities[-1], address) == 0)
            assert [trusts(client, ca, address) for ca in authorities[:-1]] == [60] * (len(authorities) - 1), address

    third.kill()  # it is off while the certificate changes
    renew(first)
    wait_for_newest(first.ip, second.ip, service)
    assert tools["viewer"].ca.read_text() != second.pxectl("cluster", "ca").stdout == authorities[-1].read_text()
    third.start()
    wait_for_newest(third.ip)
    first.pxectl("node", "remove", third.name, "--yes")
    third.kill()
    renew(second)
    renew(first)  # somebody else had the same thought
    third.wipe()
    healthy.join(third)
    wait_for_newest(third.ip, first.ip, second.ip, service)
    first.pxectl("cluster", "set", "service=")


# Whoever asks all the time, by a new connection each: says when one got no answer.
ASK_ON = 'while :; do curl -s -o /dev/null -m 30 --cacert "$0" "https://$1:7443/" || echo "$1: $?"; done'


@pytest.mark.full
def test_nobody_notices_that_the_certificates_change(healthy, client, tools):
    first, service, ca = healthy.nodes[0], "10.77.0.51", tools["viewer"].ca
    watching = [Watching(tools["viewer"], node) for node in healthy.nodes]
    with open(client.dir / "asking.out", "w+", encoding="utf-8") as out:
        asking = [subprocess.Popen([*map(str, client.isolated("sh", "-c", ASK_ON, ca, node.ip))], stdout=out, stdin=subprocess.DEVNULL)
                  for node in healthy.nodes]
        try:
            wait_for("all to watch", lambda: all("id: " in one.file.read_text() for one in watching))
            first.pxectl("cluster", "set", f"service={service}")
            for node in healthy.nodes:
                resolve = ["--connect-to", f"{service}:7443:{node.ip}:7443"]
                wait_for(f"{node.name} to have a certificate for {service}", lambda resolve=resolve: trusts(client, ca, service, *resolve) == 0)
            first.pxectl("cluster", "ca", "--new", "--yes")
            for node in healthy.nodes:
                wait_for(f"{node.name} to have another certificate", lambda node=node: trusts(client, ca, node.ip) == 60)
            first.pxectl("host", "add", "w9", "--mac", "52:54:00:5b:00:09")
            wait_for("all who watch to be told", lambda: all("w9" in one.hosts() for one in watching))
        finally:
            for one in asking:
                one.kill()
                one.wait()
            for one in watching:
                one.stop()
    said = (client.dir / "asking.out").read_text().splitlines()
    assert {line.partition(": ")[2] for line in said} == {"60"}, said  # who has the old authority's certificate refuses the new one
    first.pxectl("cluster", "set", "service=")


DRIP = """
import socket, ssl, sys, time
context = ssl.create_default_context(cafile=sys.argv[2])
sockets = []
post = "POST /api/v1/hosts HTTP/1.1\\r\\nHost: x\\r\\nContent-Length: 1000\\r\\n" + open(sys.argv[3]).read().strip() + "\\r\\n\\r\\n"
for part in ("", "GET / HTTP/1.1\\r\\n", post):
    one = context.wrap_socket(socket.create_connection((sys.argv[1], 7443)), server_hostname=sys.argv[1])
    one.sendall(part.encode())
    sockets.append(one)
while sockets:
    time.sleep(0.5)
    for one in list(sockets):
        try:
            one.sendall(b" ")
            one.settimeout(0.01)
            if one.recv(1000) == b"":
                sockets.remove(one)
        except (TimeoutError, ssl.SSLWantReadError):
            pass
        except OSError:
            sockets.remove(one)
print("all closed")
"""


@pytest.mark.full
def test_large_bodies_and_slow_clients_are_let_go(healthy, client, tools):
    node, operator = healthy.nodes[0], tools["operator"]
    body = client.dir / "large"
    body.write_bytes(b" " * (1 << 20) + b"{}")
    status, _, answer = operator.curl(node, "/hosts", "-H", "Transfer-Encoding: chunked", "-H", "Expect:", "--data-binary", f"@{body}")
    assert status == 413 and "1 MiB" in answer["error"], answer
    assert operator.curl(node, "/hosts", "--data-binary", f"@{body}")[0] == 413
    done = client.run(sys.executable, "-c", DRIP, node.ip, operator.ca, operator.header, timeout=120)
    assert "all closed" in done.stdout


@pytest.mark.full
def test_machines_get_leases_while_a_thousand_watch(healthy, client, tools):
    node = healthy.nodes[0]
    sources = [f"10.77.0.{number}" for number in range(201, 206)]
    for source in sources:
        client.run("ip", "addr", "add", f"{source}/24", "dev", "eth0")
    with open(client.dir / "watchers.out", "w+", encoding="utf-8") as out:
        watchers = subprocess.Popen(
            [*map(str, client.isolated(sys.executable, SUPPORT / "api_watchers.py", node.ip, tools["viewer"].ca, tools["viewer"].header, 1005,
                                       "host last added", *sources))], stdout=out, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        try:
            wait_for("all to be answered", lambda: "watching" in (client.dir / "watchers.out").read_text(), 120)
            for number in range(1, 6):
                other = healthy.client(f"x{number}", f"52:54:00:5c:00:0{number}")
                assert other.udhcpc() is not None
            node.pxectl("host", "add", "last", "--mac", "52:54:00:5c:00:99")
            assert watchers.wait(timeout=120) == 0, out.read()
        finally:
            watchers.kill()
            watchers.wait()
    assert (client.dir / "watchers.out").read_text().splitlines() == ["watching 1000 refused 5", "told 1000"]
    # They are gone, and nothing that the node has sent since then could show it.
    done = client.run("curl", "-s", "-N", "-m", "3", "--cacert", tools["viewer"].ca, "-H", f"@{tools['viewer'].header}",
                      f"https://{node.ip}:7443/api/v1/events", check=False)
    assert done.stdout.startswith("retry:"), done


@pytest.mark.full
def test_the_examples_of_its_page_run_as_they_stand(healthy, tmp_path):
    node = healthy.nodes[0]
    (tmp_path / "sudo").write_text('#!/bin/sh\nexec "$@"\n')
    (tmp_path / "pxectl").write_text(f'#!/bin/sh\nexec {node.bin}/ctl/pxectl --dir {node.conf} "$@"\n')
    for name in ("sudo", "pxectl"):
        (tmp_path / name).chmod(0o755)
    commands = re.findall(r"^    pxe1\$ (.*)$", (ROOT / "deploy" / "docs" / "api.md").read_text(), re.MULTILINE)
    assert len(commands) > 8

    def typed(command):
        if command.startswith("curl") and " -m " not in command:
            command = f"curl --retry 9 --retry-connrefused --retry-delay 1{command[4:]}"  # people type more slowly than that
        return node.exec("env", f"PATH={tmp_path}:/usr/bin:/bin:/usr/sbin:/sbin", "sh", "-c", command, cwd=tmp_path, check=False)

    for command in commands:
        done = typed(command)
        assert done.returncode in (0, 28) and '"error"' not in done.stdout, (command, done)
        if "curl" in command:
            assert done.stdout.startswith(("{", "retry:")), (command, done)


@pytest.mark.full
def test_pages_of_leases_include_those_that_an_isolated_node_has_granted(healthy, tools):
    node, viewer, others = healthy.nodes[0], tools["viewer"], healthy.nodes[1:]
    file = healthy.dir / "paged.leases"
    file.write_text("".join(f"0 52:54:00:6f:01:{n:02x} 10.77.0.{n} * *\n" for n in (20, 250)))
    node.pxectl("lease", "import", "--from", "dnsmasq", file)
    for other in others:
        other.kill()
    wait_for("the loss of the quorum", lambda: viewer.get(node, "/leases")["stale"])
    alone = wait_for("a fallback lease", healthy.client("alone", "52:54:00:6f:01:01").udhcpc)["ip"]
    paged = [""]
    while page := viewer.get(node, f"/leases?limit=1&after={paged[-1]}")["leases"]:
        paged += [lease["ip"] for lease in page]
    listed = [lease["ip"] for lease in viewer.get(node, "/leases")["leases"]]
    assert paged[1:] == sorted(listed, key=lambda ip: int(ip.split(".")[3])) and alone in paged[:-1]
