"""The real ansible-inventory and the real Prometheus list the hosts, and a failure never looks like a shorter list."""

import json
import re
import signal
import subprocess
import sys

import pytest
from conftest import ROOT
from test_agent import send
from test_ansible import ansible, changed  # noqa: F401 (a fixture)
from test_api import Tool
from test_prometheus import metrics

from lab import wait_for

pytestmark = pytest.mark.full
PAGE = (ROOT / "deploy" / "docs" / "other-tools.md").read_text()
JINJA = "{{ 6 * 7 }} {% if 1 %}x{% endif %}"
MANY = 2100  # more than a page of the plugin
SERVICE = "10.77.0.5"

# Passes requests on to a node. It holds the reply to the second page until a line arrives; after "cut" it sends half of it, and ends.
RELAY = """
import os, ssl, sys, urllib.request
from http.server import BaseHTTPRequestHandler, HTTPServer
node, ca = sys.argv[1:]
pages = []

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        request = urllib.request.Request(node + self.path, None, dict(self.headers))
        pages.append(self.path)
        if len(pages) == 2:
            print("second page", flush=True)
        cuts = len(pages) == 2 and input() == "cut"
        text = urllib.request.urlopen(request, context=ssl.create_default_context(cafile=ca)).read()
        self.send_response(200)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text[:len(text) // 2] if cuts else text)
        if cuts:
            os._exit(0)

server = HTTPServer(("127.0.0.1", 8080), Handler)
print("ready", flush=True)
server.serve_forever()
"""


class Site:
    """Objects of one site file, and the tools of a viewer."""

    def __init__(self, lab, playbooks):
        self.lab, self.ansible, self.node = lab, playbooks, lab.nodes[1]
        self.token = self.node.pxectl("key", "add", "viewer", "--role", "viewer").stdout.split()[0]
        self.tool = Tool(playbooks.client, playbooks.env["PXE_API_CA"], "viewer", self.token)
        self.file = playbooks.dir / "pxe.yaml"

    def apply(self, **sections):
        self.node.pxectl("apply", "-f", "-", "--prune", "--allow-empty", "--yes", input=json.dumps({"version": 1, "name": "handover", **sections}))

    def configure(self, **options):
        self.file.write_text(json.dumps({"plugin": "pxecluster.pxe.hosts", "token": self.token, **options}))

    def run(self, *words, **options):
        self.configure(**options)
        return self.ansible.run("ansible-inventory", "-i", self.file, *(words or ["--list"]), check=False)

    def inventory(self, **options):
        done = self.run(**options)
        assert done.returncode == 0, done
        return json.loads(done.stdout, object_hook=lambda found: found.get("__ansible_unsafe", found))

    def failure(self, **options):
        done = self.run(**options)
        assert done.returncode == 1 and not done.stdout, done
        return done.stderr

    def targets(self, query=""):
        return {one["labels"]["__meta_pxecluster_host"]: one["targets"][0] for one in self.tool.get(self.node, f"/prometheus/targets{query}")}


@pytest.fixture(scope="module")
def shared_site(lab, ansible):  # noqa: F811
    return Site(lab, ansible)


@pytest.fixture
def site(healthy, shared_site):
    return shared_site


def mac(number):
    return f"52:54:00:6a:{number >> 8:02x}:{number & 255:02x}"


def test_hosts_have_their_groups_hardware_and_the_variables_of_their_templates(site, client, tmp_path):
    names = ["subnet", "profile", "matched", "named", "host"]
    (tmp_path / "t").write_text(" ".join(f"{{{{vars.{name}}}}}" for name in names))

    def set_by(scope):
        return dict.fromkeys(names[names.index(scope):], scope)

    site.apply(subnets=[{"name": "far", "cidr": "10.29.0.0/24", "vars": set_by("subnet")}],
               profiles=[{"name": "p", "local": True, "vars": set_by("profile"), "templates": {"t": str(tmp_path / "t")}}],
               groups=[{"name": "101", "order": 2, "vars": set_by("named")}, {"name": "201"}, {"name": "all"}, {"name": "db"},
                       {"name": "dell-r6.5", "order": 1, "match": {"mac": ["52:54:00:6a:*"]}, "vars": set_by("matched"), "boot": "p"}],
               hosts=[{"name": "db", "mac": mac(1), "ip": "10.29.0.7", "groups": ["101", "all"], "vars": {"host": "host"}},
                      {"name": "port", "circuit_id": "leaf1:7", "groups": ["201", "db"], "vars": {"ansible_connection": "local"}}])
    assert client.udhcpc() and send(site.node, client, vendor="Acme Inc.") == "ok\n"
    site.node.pxectl("host", "add", "seen", "--mac", client.mac)
    site.node.pxectl("secret", "set", "root", "--file", "-", "--for", "db", input="hunter2")
    found = site.inventory(compose={"role": "pxe_vars.named"}, keyed_groups=[{"key": "pxe_hardware.vendor", "prefix": "vendor"}])
    site.node.pxectl("host", "remove", "seen", "--yes")
    hosts = found.pop("_meta")["hostvars"]
    assert {name: group["hosts"] for name, group in found.items() if name != "all"} == {
        "_101": ["db"], "_201": ["port"], "_all": ["db"], "db": ["port"], "dell_r6_5": ["db"], "vendor_Acme_Inc_": ["seen"]}
    assert hosts["db"]["pxe_vars"] == {name: name for name in names} and hosts["db"]["role"] == "named"
    assert site.tool.get(site.node, "/hosts/db/explain?render=t")["rendered"].split() == names
    assert hosts["db"]["pxe_addresses"] == [{"ip": "10.29.0.7", "prefix_len": 24, "subnet": "far", "vlan": 0, "reserved": True, "name": "db"}]
    assert not {"ansible_connection", "role"} & set(hosts["port"]) and "hunter2" not in json.dumps(hosts)


def test_text_of_the_cluster_is_not_a_template(site):
    site.apply(hosts=[{"name": "j1", "mac": mac(1), "vars": {"motd": JINJA}}])
    site.configure(compose={"copy": "pxe_vars.motd", "joined": "pxe_vars.motd ~ '!'"})
    book = [{"hosts": "j1", "gather_facts": False, "tasks": [{"debug": {"msg": ["{{ pxe_vars.motd }}", "{{ copy }}", "{{ joined }}"]}}]}]
    assert site.ansible.play(json.dumps(book), "-i", site.file)[0]["msg"] == [JINJA, JINJA, JINJA + "!"]


def test_the_address_is_that_of_the_installed_system(site, client):
    leased = client.udhcpc()["ip"]
    site.apply(subnets=[{"name": "prod", "cidr": "10.30.0.0/24", "gateway": "10.30.0.1", "vlan": 30, "addressing": "static", "default_route": True},
                        {"name": "storage", "cidr": "10.40.0.0/24", "vlan": 40, "addressing": "static"},
                        {"name": "six", "cidr": "2001:db8:30::/64"}],
               hosts=[{"name": "routed", "mac": mac(1), "ip": ["10.77.0.61", "10.30.0.61"]},
                      {"name": "stores", "mac": mac(2), "ip": ["10.40.0.62", "10.77.0.62", "2001:db8:30::62"]},
                      {"name": "six", "mac": mac(3), "ip": "2001:db8:30::63"},
                      {"name": "leased", "mac": [mac(4), client.mac], "ip": "10.40.0.64"}, {"name": "unseen", "mac": mac(5), "hostname": "www"}])
    wanted = {"routed": "10.30.0.61", "stores": "10.77.0.62", "six": "2001:db8:30::63", "leased": leased, "unseen": "www"}
    wait_for("the machine's record", lambda: site.targets()["leased"] == f"{leased}:9100")
    assert {name: host["ansible_host"] for name, host in site.inventory()["_meta"]["hostvars"].items()} == wanted
    assert site.targets("?port=80") == {**{name: f"{ip}:80" for name, ip in wanted.items()}, "six": "[2001:db8:30::63]:80"}
    site.node.pxectl("lease", "release", leased, "--yes")
    assert site.targets()["leased"] == "10.40.0.64:9100", "the address may now go to another machine"


def test_a_reservation_that_the_installed_system_lacks_is_not_its_address(site, client):
    leased = client.udhcpc()["ip"]
    subnets = [{"name": "far", "cidr": "10.20.0.0/24", "gateway": "10.20.0.1"},
               {"name": "prod", "cidr": "10.30.0.0/24", "gateway": "10.30.0.1", "vlan": 30, "addressing": "static", "default_route": True}]
    cases = [({"ip": "10.20.0.9"}, leased), ({"ip": "10.30.0.9"}, "10.30.0.9"), ({"ip": ["10.20.0.9", "10.30.0.9"]}, "10.30.0.9"),
             ({"ip": "10.30.0.9", "vars": {"own_network": "yes"}}, leased), ({"ip": "10.77.0.69"}, "10.77.0.69")]
    wait_for("the lease in the machine's record", lambda: (client.mac, leased) in [
        (machine["mac"], machine.get("ip")) for machine in site.node.json("machine", "list").get("machines", [])])
    for host, address in cases:
        site.apply(subnets=subnets, hosts=[{"name": "h", "mac": client.mac, **host}])
        assert site.targets()["h"] == f"{address}:9100", host


def test_a_bond_has_the_lease_of_its_first_card(site, client):
    second = site.lab.client("second", mac(0x7001))
    leases = [card.udhcpc()["ip"] for card in (client, second)]
    for order in 1, -1:
        site.apply(hosts=[{"name": "h", "mac": [client.mac, second.mac][::order], "bond": "lacp"}])
        wait_for("both leases", lambda: len(site.tool.get(site.node, "/resolved-hosts?name=h")["hosts"][0]["addresses"]) == 2)
        assert site.targets()["h"] == f"{leases[::order][0]}:9100"


def test_a_token_is_never_shown(site):
    site.apply(hosts=[{"name": "x", "mac": mac(1)}])
    assert "x" in site.inventory(token=site.token + "\r\n")["_meta"]["hostvars"]
    error = site.failure(token=site.token + "\nsecond line")
    assert "line break" in error and site.token not in error


def test_a_wrong_query_is_refused(site):
    for query, status in {"group=nothing": 404, "port=0": 400, "port=65536": 400, "port=1&port=2": 400, "limit=1": 400, "grop=a": 400}.items():
        assert site.tool.curl(site.node, f"/prometheus/targets?{query}")[0] == status, query


def test_ansible_fails_instead_of_continuing_with_fewer_hosts(site):
    site.apply(groups=[{"name": "a-b"}, {"name": "a_b"}],
               hosts=[{"name": "x", "mac": mac(1), "groups": "a-b"}, {"name": "y", "mac": mac(2), "groups": "a_b"}])
    assert "group_names" in site.failure()
    names = {"a-b": "other"}
    assert "token" in site.failure(token="pxe1.AAAA")
    assert "has no certificate" in site.failure(ca_path=str(site.file))
    assert "no option 'api_urls'" in site.failure(api_urls=[])
    assert "host x" in site.failure(group_names=names, strict=True, compose={"a": "missing"})
    site.lab.partition([site.node], [node for node in site.lab.nodes if node is not site.node])
    wait_for("the node to be isolated", lambda: site.tool.curl(site.node, "/prometheus/targets")[0] == 503)
    alone = {"api_url": f"https://{site.node.ip}:7443", "group_names": names}
    assert "quorum" in site.failure(**alone, timeout=5)
    assert site.inventory(**alone, allow_stale=True)["other"]["hosts"] == ["x"]


@pytest.mark.parametrize("event", ["another node continues", "no node is left", "a host is renamed"])
def test_a_listing_is_complete_or_fails_whatever_happens_between_its_pages(site, event):
    client, first, names = site.ansible.client, site.lab.nodes[0], [f"m{number:04}" for number in range(MANY)]
    site.apply(hosts=[{"name": name, "mac": mac(number)} for number, name in enumerate(names)])
    others = [f"https://{node.ip}:7443" for node in site.lab.nodes[:1 if event == "no node is left" else 3]]
    site.configure(api_url=["http://127.0.0.1:8080", *others], timeout=5 if event == "no node is left" else 120)
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    through = first if event == "a host is renamed" else site.node
    environment = [f"{name}={value}" for name, value in site.ansible.env.items()]
    with subprocess.Popen(client.isolated(sys.executable, "-c", RELAY, f"https://{through.ip}:7443", site.tool.ca), **pipes) as relay:
        try:
            assert relay.stdout.readline() == "ready\n"
            listing = subprocess.Popen(client.isolated("env", "-i", *environment, "ansible-inventory", "-i", site.file, "--graph"), **pipes)
            assert relay.stdout.readline() == "second page\n"
            if event == "a host is renamed":
                site.node.pxectl("host", "rename", names.pop(), "early")
                site.node.pxectl("host", "rename", names.pop(0), "zlate")
                names = ["early", *names, "zlate"]
            else:
                first.kill(signal.SIGKILL)
                site.lab.leader()
            print("go" if event == "a host is renamed" else "cut", file=relay.stdin, flush=True)
            output = listing.communicate()[0]
        finally:
            relay.kill()
    assert (listing.returncode, re.findall(r"--(\w+)$", output, re.MULTILINE)) == ((1, []) if event == "no node is left" else (0, names))


def test_large_variables_make_pages_shorter(site):
    script = "x" * 4000
    site.apply(groups=[{"name": "g", "match": {"known": True}, "vars": {f"v{number}": script for number in range(10)}}],
               hosts=[{"name": f"b{number}", "mac": mac(number)} for number in range(150)])
    assert 0 < len(site.tool.get(site.node, "/resolved-hosts?limit=2000")["hosts"]) < 150
    assert site.run("--graph", "g").stdout.count("--b") == 150


def test_prometheus_follows_the_hosts_through_the_loss_of_a_node(site, tmp_path):
    """The job is that of the manual."""
    client, lab = site.ansible.client, site.lab
    groups = [{"name": "rack7", "match": {"mac": ["52:54:00:6a:00:*"]}}]
    hosts = [{"name": "web", "mac": mac(1), "ip": "10.77.0.61"}, {"name": "elsewhere", "mac": mac(256), "ip": "10.77.0.63"}]
    site.apply(groups=groups, hosts=hosts)
    site.node.pxectl("cluster", "set", f"service={SERVICE}")
    (tmp_path / "lab-token").write_text(site.token + "\n")
    (tmp_path / "lab-ca.pem").write_text(site.tool.ca.read_text())
    job = re.search(r"```yaml\n(scrape_configs.*?)```", PAGE, re.DOTALL).group(1).replace("10.20.0.5", SERVICE)
    (tmp_path / "prometheus.yml").write_text("global: {scrape_interval: 1s}\n" + job.replace("interval: 1m", "interval: 1s"))
    (tmp_path / "metrics").write_text("exported 1\n")
    client.run("ip", "addr", "add", "10.77.0.61/24", "dev", "eth0")

    def get(path):
        done = client.run("curl", "-s", f"http://127.0.0.1:9090/{path}", check=False)
        return json.loads(done.stdout)["data"] if done.stdout.startswith("{") else {}

    def targets():
        return {one["labels"]["instance"]: one["scrapeUrl"] for one in get("api/v1/targets").get("activeTargets", [])}

    def begin(*words):
        return subprocess.Popen(["ip", "netns", "exec", client.ns, *words], stdout=subprocess.DEVNULL)

    processes = [begin(sys.executable, "-m", "http.server", "-d", tmp_path, "-b", "10.77.0.61", "9100"),
                 begin(metrics.promtool().with_name("prometheus"), f"--config.file={tmp_path}/prometheus.yml",
                       f"--storage.tsdb.path={tmp_path}/data", "--web.listen-address=127.0.0.1:9090")]
    try:
        web = {"web": "http://10.77.0.61:9100/metrics"}
        wait_for("the host to be scraped", lambda: get("api/v1/query?query=exported").get("result"), every=0.5)
        assert targets() == web
        lab.holders(SERVICE)[0].kill(signal.SIGKILL)
        lab.leader().pxectl("host", "add", "new", "--mac", mac(2), "--ip", "10.77.0.62")

        def has_both():
            found = targets()
            assert "web" in found
            return found == {**web, "new": "http://10.77.0.62:9100/metrics"}

        wait_for("the new host", has_both, every=0.5)
        lab.leader().pxectl("host", "remove", "new", "--yes")
    finally:
        for process in processes:
            process.terminate()
            process.wait()


def test_the_inventory_file_of_the_manual_works(site):
    site.apply(hosts=[{"name": "n07", "mac": mac(7), "vars": {"user": "ops"}}])
    site.file.write_text(re.search(r"```yaml\n(plugin.*?)```", PAGE, re.DOTALL).group(1))
    assert '"ops"' in site.ansible.run("ansible-inventory", "-i", site.file, "--host", "n07").stdout.partition('"ansible_user"')[2][:60]


def test_the_host_module_has_every_setting_of_a_host(site, tmp_path):
    site.apply(groups=[{"name": "g"}])
    (tmp_path / "motd").write_text("welcome\n")
    site.node.pxectl("image", "push", "motd", tmp_path, "--files")
    values = {"mac": [mac(9), mac(99)], "inventory_mac": [mac(99)],
              "uuid": "4C4C4544-0042-3510-8052-B4C04F4E3332", "client_id": ["hex:0102"], "circuit_id": ["leaf1:9"],
              "remote_id": ["leaf1"], "ip": "10.77.0.58/24", "hostname": "full", "groups": ["g"], "bmc": "ipmi://10.77.0.59", "profile": "local",
              "profiles": {"uefi-x64": "menu", "bios": "wait"}, "lease": "120m", "lease_min": "1m", "lease_max": "1d", "vars": {"a": "b"},
              "options": {"root-path": "/srv", "time-offset": 3600}, "quirks": {"broadcast": True}, "more_args": "quiet", "https_boot": False,
              "files": ["motd"], "bond": "lacp", "locked": True, "ignore": True}
    fields = next(kind["fields"] for kind in site.tool.get(site.node, "/fields")["kinds"] if kind["noun"] == "host")
    wanted = {field["name"].replace("args+", "more_args") for field in fields}
    assert set(values) == wanted, "give the new field a value here, and run tests/checks/docs.py --write"
    described = json.loads(site.ansible.run("ansible-doc", "--json", "pxecluster.pxe.host").stdout)["pxecluster.pxe.host"]["doc"]["options"]
    assert wanted <= set(described)

    def task(*words, **options):
        return changed([site.ansible.task("host", *words, name="full", **options)])[0]

    assert task(**values) and not task(**values)
    form = site.tool.get(site.node, "/hosts/full?view=form")
    assert set(form) == {"name", *(field["name"] for field in fields)} and (form["lease"], form["bond"]) == ("2h", "lacp"), form
    assert not task(bond="802.3ad", https_boot="No")
    assert "lacp or active-backup" in site.ansible.task("host", name="full", bond="balance-rr")["msg"]
    cleared = {"bond": False, "lease": "", "quirks": {}, "options": {}, "bmc": "", "locked": False}
    assert task("--check", **cleared) and site.tool.get(site.node, "/hosts/full?view=form") == form
    assert task(**cleared) and not task(**cleared)
    assert site.tool.get(site.node, "/hosts/full?view=form") == {**{name: form[name] for name in form.keys() - cleared.keys()}, "bond": "off"}
    assert "lease 'soon'" in site.ansible.task("host", name="full", lease="soon")["msg"]
    site.node.pxectl("host", "remove", "full", "--yes")
