"""When a change has returned, every node serves it. One follower has a slow disk, so a reply that comes too early is noticed each time.

No test here waits between a change and its check."""

import json
import signal

import pytest
from conftest import BUILD
from rawclient import RawClient
from test_ansible import ansible  # noqa: F401 (a fixture)
from test_api import tools  # noqa: F401 (a fixture)
from test_keys import Person, new_token

from lab import PATIENCE, PREFIX, wait_for

pytestmark = pytest.mark.full

SLOW_MS = 100  # of each sync: longer than a client needs to start, and far from the second after which a node is not waited for


def set_sync_ms(node, ms):
    (node.conf / "sync-ms").write_text(str(ms))


@pytest.fixture(scope="module")
def site(lab):
    """Profiles `old`, `new` and `install`, and a host of the test's own to send requests from."""
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
        set_sync_ms(node, 0)
        node.environment |= {"LD_PRELOAD": f"{BUILD}/tests/slow_disk.so", "PXE_SYNC_MS": str(node.conf / "sync-ms")}
        node.start()
    lab.wait_serving()
    lab.wait_equal()
    (lab.dir / "os").mkdir()
    (lab.dir / "os" / "vmlinuz").write_text("kernel")
    lab.nodes[0].pxectl("image", "push", "os", lab.dir / "os")
    for name in ("old", "new"):
        lab.nodes[0].pxectl("profile", "add", name, "--image", "os", "--kernel", "vmlinuz", "--args", f"system={name}")
    lab.nodes[0].pxectl("profile", "add", "install", "--image", "os", "--kernel", "vmlinuz", "--args", "system=install", "--ends", "report")
    lab.reader = lab.client("reader", "52:54:00:79:01:01")
    lab.reader.run("ip", "addr", "add", f"{PREFIX}.8/24", "dev", "eth0")
    return lab


class Cluster:
    """The nodes by their part in a test, and a host that boots the profile `old`."""

    def __init__(self, lab):
        self.lab, self.reader = lab, lab.reader
        self.leader = lab.leader()
        self.follower, self.slow = (node for node in lab.nodes if node is not self.leader)
        self.nodes = [self.slow, self.follower, self.leader]  # the order of the checks
        number = next(lab.numbers)
        self.host, self.mac = f"h{number}", f"52:54:00:7a:00:{number:02x}"
        self.leader.pxectl("host", "add", self.host, "--mac", self.mac, "--profile", "old")

    def http(self, node, path):
        return self.reader.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/{path}").stdout

    def tftp(self, node, path):
        return self.reader.run("busybox", "tftp", "-g", "-r", path, "-l", "-", node.ip, check=False).stdout

    def nfs(self, node, path):
        return self.reader.run("nfs-cat", f"nfs://{node.ip}/{path}", check=False).stdout

    def assert_boots(self, profile, nodes=None):
        for node in nodes or self.nodes:
            for get in (self.http, self.tftp):
                assert f"system={profile}" in get(node, f"boot/{self.mac}.ipxe"), f"{node.name} by {get.__name__}"


@pytest.fixture
def cluster(site, healthy):
    made = Cluster(site)
    set_sync_ms(made.slow, SLOW_MS)
    yield made
    set_sync_ms(made.slow, 0)


# ---- pxectl

@pytest.mark.parametrize("asked", ["leader", "follower", "slow"])
def test_a_command_and_a_site_file_at_any_node(cluster, asked, tmp_path):
    node = getattr(cluster, asked)
    node.pxectl("host", "set", cluster.host, "--profile", "new")
    cluster.assert_boots("new")
    cluster.mac = cluster.mac.replace(":7a:", ":7b:")
    path = tmp_path / "site.yaml"
    path.write_text(f'version: 1\nname: {asked}\nhosts:\n  - {{name: {asked}, mac: "{cluster.mac}", boot: old}}\n')
    node.pxectl("apply", "-f", path, "--yes")
    cluster.assert_boots("old")


def test_a_table_of_hosts(cluster, tmp_path):
    (tmp_path / "hosts.csv").write_text(f"name,mac,profile\n{cluster.host},{cluster.mac},new\n")
    cluster.leader.pxectl("apply", "-f", tmp_path / "hosts.csv", "--merge", "--yes")
    cluster.assert_boots("new")


def test_a_lock_keeps_an_armed_host_from_its_installer(cluster):
    cluster.leader.pxectl("boot", "once", cluster.host, "install")
    assert cluster.slow.json("boot", "show", cluster.host)["state"] == "ONCE_ARMED"
    cluster.leader.pxectl("host", "set", cluster.host, "--locked", "yes")
    cluster.assert_boots("old")


def test_a_cancelled_rollout(cluster):
    number = cluster.leader.json("boot", "once", cluster.host, "install", "--detach", "--yes")["rollout"]["number"]
    wait_for("the host to be armed", lambda: "ONCE_ARMED" in cluster.slow.pxectl("-o", "json", "boot", "show", cluster.host, check=False).stdout)
    cluster.leader.pxectl("rollout", "cancel", number, "--yes")
    assert cluster.slow.json("boot", "show", cluster.host, check=False)["state"] == "ONCE_FAILED"
    cluster.assert_boots("old")


@pytest.mark.parametrize("service", ["http", "tftp", "nfs"])
def test_a_pushed_image_and_a_tag(cluster, service, tmp_path):
    def served():
        return [getattr(cluster, service)(node, f"{service}/file") for node in cluster.nodes]

    for text in ("first", "second"):
        (tmp_path / "file").write_text(text)
        cluster.leader.pxectl("image", "push", service, tmp_path)
        assert served() == [text] * 3
    cluster.leader.pxectl("image", "tag", f"{service}@prev")
    assert served() == ["first"] * 3


def test_a_setting_that_closes_and_opens_nfs(cluster):
    for value, expected in (("no", ""), ("yes", "kernel")):
        cluster.leader.pxectl("cluster", "set", f"nfs={value}", "--yes")
        assert [cluster.nfs(node, "os/vmlinuz") for node in cluster.nodes] == [expected] * 3


def test_the_next_dhcp_offer_of_the_slow_node(cluster, client):
    """The client can reach only that node."""
    cluster.leader.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", f"{PREFIX}.61")
    cluster.lab.partition([client], [cluster.leader, cluster.follower])
    raw = RawClient(client)
    try:
        assert raw.discover(options={"55": "0c"})
        cluster.leader.pxectl("host", "set", client.name, "--hostname", "renamed")
        assert raw.discover(options={"55": "0c"})["options"]["12"] == b"renamed".hex()
    finally:
        raw.close()


def test_imported_and_released_leases(cluster, tmp_path):
    def leases():
        return [lease["ip"] for lease in cluster.slow.json("lease", "list")["leases"] if lease["state"] == "LEASE_BOUND"]

    ip = f"{PREFIX}.70"
    (tmp_path / "leases").write_text(f"0 {cluster.mac} {ip} * *\n")
    cluster.leader.pxectl("lease", "import", "--from", "dnsmasq", tmp_path / "leases")
    assert ip in leases()
    cluster.leader.pxectl("lease", "release", ip, "--yes")
    assert ip not in leases()


def test_a_secret(cluster):
    cluster.leader.pxectl("secret", "set", "password", "-", input="s3cret")
    assert "password" in cluster.slow.pxectl("secret", "list").stdout
    cluster.leader.pxectl("secret", "remove", "password", "--yes")
    assert "password" not in cluster.slow.pxectl("secret", "list").stdout


def test_a_remote_operator_and_the_keys(cluster):
    def status_at_slow_node(person):
        return person.pxectl("--endpoint", cluster.slow.ip, "status", check=False).returncode

    def enrolled(name):
        person = Person(cluster.lab, cluster.reader, name)
        person.pxectl("context", "add", "lab", new_token(cluster.leader, name, "--role", "admin"))
        return person

    rita, otto, away = enrolled("rita"), enrolled("otto"), enrolled("away")
    at_leader = ("--endpoint", cluster.leader.ip)
    rita.pxectl(*at_leader, "host", "set", cluster.host, "--profile", "new")
    cluster.assert_boots("new")
    assert status_at_slow_node(otto) == 0
    rita.pxectl(*at_leader, "key", "revoke", "otto", "--yes")
    assert status_at_slow_node(otto) == 5
    # Rita has not learnt the new key, so the reply goes to a connection that her command ends.
    cluster.leader.pxectl("cluster", "rotate-key")
    rita.pxectl(*at_leader, "cluster", "rotate-key", "--end-old")
    assert status_at_slow_node(away) == 3


# ---- the HTTP API, which the web page and Ansible use

def test_a_request_and_a_task_of_the_api(site, tools, cluster):  # noqa: F811
    operator, node = tools["operator"], cluster.follower
    assert operator.curl(node, f"/hosts/{cluster.host}", "-X", "PATCH", data='{"profile": "new"}')[0] == 200
    cluster.assert_boots("new")
    task = operator.curl(node, "/run/host-set", data=json.dumps({"hosts": [cluster.host], "profile": "old"}))[2]["id"]
    ended = wait_for("the task", lambda: (reply := operator.get(node, f"/tasks/{task}"))["state"] != "running" and reply, every=0.01)
    assert ended["state"] == "done", ended
    cluster.assert_boots("old")


def test_the_next_task_of_a_playbook(site, ansible, cluster):  # noqa: F811
    tasks = [{"pxecluster.pxe.host": {"name": cluster.host, "profile": "new"}},
             {"ansible.builtin.debug": {"msg": f"{{{{ lookup('pipe', 'curl -s http://{cluster.slow.ip}/boot/{cluster.mac}.ipxe') }}}}"}}]
    changed, fetched = ansible.play(json.dumps([{"hosts": "localhost", "gather_facts": False, "tasks": tasks}]))
    assert changed["changed"] and "system=new" in fetched["msg"]


# ---- nodes that cannot keep up

def test_a_lagging_node_refuses_a_profile_that_has_just_begun_to_erase(cluster):
    cluster.leader.pxectl("profile", "add", "wipe", "--image", "os", "--kernel", "vmlinuz")
    set_sync_ms(cluster.slow, 1500)
    cluster.leader.pxectl("profile", "set", "wipe", "--erases", "yes")
    report = cluster.slow.json("host", "add", "late", "--mac", "52:54:00:7c:00:01", "--profile", "wipe", check=False)
    assert report.get("errors"), report


@pytest.mark.parametrize("fault", ["killed", "paused", "cut off", "stalled disk"])
def test_a_failed_node_does_not_fail_a_change(cluster, fault):
    node = cluster.slow
    {"killed": node.kill,
     "paused": lambda: node.kill(signal.SIGSTOP),
     "cut off": lambda: cluster.lab.partition([node], [cluster.leader, cluster.follower]),
     "stalled disk": lambda: set_sync_ms(node, PATIENCE * 1000)}[fault]()
    try:
        for asked, profile in ((cluster.leader, "new"), (cluster.follower, "old")):
            asked.pxectl("host", "set", cluster.host, "--profile", profile)
            cluster.assert_boots(profile, [cluster.follower, cluster.leader])
    finally:
        node.kill(signal.SIGCONT)
