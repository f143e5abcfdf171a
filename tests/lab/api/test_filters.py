"""One filter selects the same hosts in pxectl and in the API, and long lists need little memory."""

import json
import signal
import subprocess
from urllib.parse import urlencode

import pytest
from test_agent import node, send  # noqa: F401 (a fixture)
from test_api import flaws, tools  # noqa: F401 (a fixture)

from lab import wait_for

UUID = "4c4c4544-0042-3510-8052-b4c04f4e3032"


def mac(number):
    return f"52:54:00:f1:{number >> 8:02x}:{number & 255:02x}"


def apply(server, name, **sections):
    server.pxectl("apply", "-f", "-", "--yes", input=json.dumps({"version": 1, "name": name, **sections}))


def add_rack(server):
    """r1 to r12 name the group rack. Only r1 names the group db, which also matches r2."""
    hosts = [{"name": f"r{number}", "mac": mac(number), "groups": ["rack"]} for number in range(1, 13)]
    hosts[0].update(groups=["rack", "db"], ip="10.29.0.7", hostname="first", uuid=UUID, bmc="ipmi://10.29.0.9")
    apply(server, "rack", hosts=hosts, subnets=[{"name": "far", "cidr": "10.29.0.0/24", "domain": "far.example"}],
          profiles=[{"name": "usual", "local": True}, {"name": "other", "local": True}],
          groups=[{"name": "rack", "boot": "usual"}, {"name": "db", "locked": True, "match": {"mac": [mac(2)]}}])


def listed(server, *words):
    return [host["name"] for host in server.json("host", "list", *words)["hosts"]]


@pytest.fixture(scope="module")
def rack(lab):
    add_rack(lab.nodes[0])
    return lab.nodes[1]


def test_a_command_changes_only_the_hosts_that_satisfy_the_conditions(rack):
    for words, code in ((["locked=no"], 2), (["@rack", ""], 2), (["@rack", "lockd=no"], 2), (["@rack", "group!=bd"], 6), (["@rack", "name!=r77"], 6)):
        for command in (["boot", "once", *words, "other"], ["host", "remove", *words], ["host", "set", *words, "--profile", "other"]):
            assert rack.pxectl(*command, "--yes", check=False).returncode == code, command
    assert len(listed(rack, "@rack", "phase=none", "profile=usual")) == 12
    rack.pxectl("boot", "once", "@rack", "locked=no", "name!=r[5-12]", "other")
    assert listed(rack, "phase=armed") == ["r3", "r4"]
    assert [warning["kind"] for warning in rack.json("boot", "once", "*", "group=db", "other")["warnings"]] == ["left_out"]
    assert listed(rack, "phase=armed") == ["r1", "r3", "r4"]
    rack.pxectl("boot", "cancel", "*", "phase=armed")
    assert not listed(rack, "@rack", "phase!=none") and rack.pxectl("boot", "show", "r3", check=False).returncode == 6


@pytest.mark.full
@pytest.mark.sanitized
def test_all_lists_select_the_same_hosts(rack, tools):  # noqa: F811
    tool = tools["viewer"]
    identities = ["name=first", "name=first.far.example", "mac=5254.00F1.0001", "ip=10.29.0.7", "ip=10.29.0.0/24", f"uuid={UUID}", "bmc=10.29.0.9",
                  "subnet=far", "@rack subnet!=lab", "text=f1-00-01", "first", "First.far.example.", "5254.00F1.0001", "10.29.0.7", UUID.upper(),
                  "10.29.0.9", f"r1 {mac(1)} first"]
    for line, names in (*((line, ["r1"]) for line in identities), ("locked=yes", ["r1", "r2"]), ("@db r[2-3] profile=usual", ["r1", "r2", "r3"]),
                        ("@rack memory_gib!=..8", []), ("phase=failed", []), ("memory_gib=512", []), ("first locked=no", [])):
        query = urlencode({"filter": line})
        assert listed(rack, *line.split()) == names, line
        for path, member in (("/hosts", "hosts"), ("/resolved-hosts", "hosts"), ("/inventory", "rows")):
            assert [one["name"] for one in tool.get(rack, f"{path}?{query}")[member]] == names, (path, line)
        assert len(tool.get(rack, f"/prometheus/targets?{query}")) == len(names)
    for path in ("/hosts", "/machines", "/resolved-hosts", "/prometheus/targets", "/inventory"):
        for query, status in (("", 400), ("+", 400), ("r1&filter=r2", 400), ("phase!=faild", 400), ("profile!=usaul", 404), ("first+10.29.0.8", 404)):
            assert tool.curl(rack, f"{path}?filter={query}")[0] == status, (path, query)
    assert tool.curl(rack, "/pools?filter=r1")[0] == tool.curl(rack, "/inventory?sort=nmae")[0] == 400
    assert [host["name"] for host in tool.get(rack, "/hosts?filter=@rack&after=r12&limit=2")["hosts"]] == ["r2", "r3"]
    page = tool.get(rack, "/inventory?filter=@rack&offset=1&limit=9&counts=locked")
    assert ([row["name"] for row in page["rows"]], page["total"]) == ([f"r{number}" for number in range(2, 11)], 12)
    assert (page["rows"][0]["profile"], page["rows"][0]["profile_from"], page["rows"][0]["lock"]["by_name"]) == ("usual", "rack", "db")
    assert [(value["term"], value["count"]) for value in page["counts"][0]["values"]] == [("locked=no", 10), ("locked=yes", 2)]
    schemas = tool.get(rack, "/openapi.json")["components"]["schemas"]
    assert not flaws(page, schemas["Inventory"], schemas)


@pytest.mark.full
def test_a_bad_word_among_names_fails_by_itself(rack):
    assert rack.pxectl("host", "list", "r3", "", check=False).returncode == 2
    assert rack.pxectl("host", "remove", "@", "--yes", check=False).returncode == 6
    for word, code in (("", 2), ("a,b", 2), ("switch", 6)):
        assert rack.pxectl("boot", "once", "r3", word, "other", check=False).returncode == code
        assert listed(rack, "phase=armed") == ["r3"]
        assert rack.pxectl("boot", "cancel", "r3", word, check=False).returncode == code
        assert not listed(rack, "phase=armed")


@pytest.mark.full
@pytest.mark.sanitized
def test_only_lists_find_a_host_by_what_its_machine_has_chosen(node, client, tools, tmp_path):  # noqa: F811
    imported = node.ip.rsplit(".", 1)[0] + ".70"
    (tmp_path / "leases").write_text(f"0 {mac(99)} {imported} * *\n")
    node.pxectl("lease", "import", "--from", "dnsmasq", tmp_path / "leases")
    assert client.udhcpc("-x", "hostname:chosen12")
    assert send(node, client, serial="SN 5/6", disks=[{"name": "sda", "serial": "WD-9"}]) == "ok\n"
    wait_for("its name", lambda: node.json("machine", "list", "chosen[01-16]")["machines"])
    assert not node.json("machine", "list", "chosen[01-11]")["machines"]
    [machine] = node.json("machine", "list", "WD-9")["machines"]
    node.pxectl("host", "add", "found", "--mac", client.mac, "--mac", mac(99))
    for word in ("sn 5/6", "WD-9", machine["ip"], imported):
        assert listed(node, word) == ["found"], word
        assert node.pxectl("host", "remove", word, "--yes", check=False).returncode == 6
    # Scripts pass a list on to `boot once`, so a DHCP name needs its key even there.
    for words in (["chosen12"], ["Chosen12."], ["found", "chosen12"], ["chosen12", "locked=no"]):
        done = node.pxectl("-o", "name", "host", "list", *words, check=False)
        assert (done.returncode, done.stdout) == (6, "") and "dhcp_name=" in done.stderr, words
    assert node.pxectl("host", "remove", "chosen12", "--yes", check=False).returncode == 6
    for path in ("/hosts", "/resolved-hosts", "/prometheus/targets", "/inventory"):
        assert [tools["viewer"].curl(node, f"{path}?filter={term}")[0] for term in ("chosen12", "dhcp_name=chosen12")] == [404, 200], path
    assert listed(node, "dhcp_name=CHOSEN12") == listed(node, "dhcp_name=chosen*") == listed(node, "text=hosen1") == ["found"]
    assert [row["name"] for row in tools["viewer"].get(node, "/inventory?search=chosen12")["rows"]] == ["found"]
    assert client.mac in [one["mac"] for one in node.json("machine", "list", "chosen12", "locked=no")["machines"]]
    node.pxectl("host", "add", "chosen12", "--mac", mac(98))
    assert listed(node, "chosen12") == ["chosen12"]
    node.pxectl("host", "remove", "*", f"ip={imported}", "--yes")
    assert not listed(node, "found*")
    node.pxectl("machine", "remove", client.mac)


@pytest.mark.full
def test_tasks_accept_conditions(rack, tools):  # noqa: F811
    def run(kind, **body):
        status, _, task = tools["operator"].curl(rack, f"/run/{kind}", data=json.dumps(body))
        assert status == 202, task
        wait_for("the task", lambda: tools["operator"].get(rack, f"/tasks/{task['id']}")["state"] != "running")
        return listed(rack, "phase=armed")

    assert run("boot-once", hosts=["@rack", "name=r[1-3]"], profile="other") == ["r1", "r2", "r3"]
    assert run("boot-cancel", hosts=["@rack", "ip=10.29.0.0/24"]) == ["r2", "r3"]
    assert run("boot-cancel", hosts=["@rack", "phase!=amred"]) == ["r2", "r3"]
    assert run("boot-cancel", hosts=["*", "phase=armed"]) == []


@pytest.mark.full
def test_only_a_requested_inventory_selects_a_host_for_a_change(node, client, tools):  # noqa: F811
    assert send(node, client, serial="SN-77", disks=[{"name": "sda", "serial": "WD-1"}]) == "ok\n"
    assert [row["mac"] for row in tools["viewer"].get(node, "/inventory?search=n-77+kind=unknown")["rows"]] == [client.mac]
    assert [one["mac"] for one in node.json("machine", "list", "serial=sn-77")["machines"]] == [client.mac]
    node.pxectl("host", "add", "seen", "--mac", client.mac)
    assert listed(node, "serial=WD-1") == ["seen"]
    done = node.pxectl("-o", "json", "boot", "once", "*", "serial=SN-77", "inspect", check=False)
    assert (done.returncode, [warning["kind"] for warning in json.loads(done.stdout)["warnings"]]) == (6, ["left_out"])
    node.pxectl("boot", "once", "seen", "inspect")
    client.run("curl", "-sSf", "--noproxy", "*", f"http://{node.ip}/boot/{client.mac}.ipxe?arch=0&boot=1a")
    assert send(node, client, serial="SN-77") == "ok\n"
    wait_for("the inspection", lambda: listed(node, "seen", "phase=succeeded"))
    node.pxectl("host", "remove", "*", "serial=SN-77", "--yes")
    assert not listed(node, "see*")


@pytest.mark.full
def test_a_long_list_is_of_one_moment_and_needs_little_memory(healthy, client, tools):  # noqa: F811
    """The response has 60 MB. Its reader stops after the first byte, until it gets a line."""
    server, tool, count = healthy.nodes[0], tools["viewer"], 1500
    apply(server, "many", groups=[{"name": "many", "vars": {f"v{number}": "x" * 4000 for number in range(10)}}],
          hosts=[{"name": f"m{number:04}", "mac": mac(100 + number), "groups": ["many"]} for number in range(count)])
    names, before = listed(server), server.memory_bytes("VmHWM")
    curl = f"curl -sf --cacert {tool.ca} -H @{tool.header} https://{server.ip}:7443/api/v1/resolved-hosts"

    def begin(options=""):
        reader = subprocess.Popen(client.isolated("bash", "-c", f"set -o pipefail; exec 3<&0; {curl} {options} | {{ head -c 1; read -r <&3; cat; }}"),
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert reader.stdout.read(1) == "{"
        return reader

    for _ in range(17):  # more clients leave than lists can pause
        assert client.run("sh", "-c", f"{curl} | head -c 1").stdout == "{"
    reader = begin()
    server.pxectl("host", "rename", f"m{count - 1}", "a-renamed")
    assert tool.get(server, "/inventory?filter=@many")["total"] == count
    assert [host["name"] for host in json.loads("{" + reader.communicate("\n")[0])["hosts"]] == names
    assert server.memory_bytes("VmHWM") - before < 25 << 20
    head, body = client.run("sh", "-c", f"{curl}?limit=50 -i --http1.0 --no-alpn").stdout.split("\n\n", 1)
    assert f"Content-Length: {len(body)}" in head and len(json.loads(body)["hosts"]) == 50
    assert f"Content-Length: {len(body)}" in client.run("sh", "-c", f"{curl}?limit=50 --head").stdout
    readers = [begin(), begin("--http1.0 --no-alpn")]
    assert server.kill(signal.SIGTERM) == 0
    for reader in readers:
        reader.communicate("\n")
        assert reader.returncode != 0
