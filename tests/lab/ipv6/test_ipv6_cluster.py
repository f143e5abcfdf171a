"""Nodes that have only IPv6 addresses form a cluster, and a cluster with both families serves its API over both."""

import contextlib
import json
import os
import signal
import subprocess

import ipv6
import pytest
from browser import Browser
from conftest import finish, make_lab
from controllers import Ipmi, Redfish
from test_backup import restore_options
from test_keys import Person, new_token
from test_webhook import Receiver

from lab import PATIENCE, PREFIX, PREFIX6, Node, remove, url_host, wait_for

pytestmark = pytest.mark.full


@pytest.fixture(scope="module")
def lab():
    with ipv6.segment(ipv4=False) as made:
        yield made


@pytest.fixture
def client(lab):
    return new_client(lab, next(lab.numbers))


def new_client(lab, number):
    client = lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}")
    client.ip = f"{PREFIX6}c:{number}"
    ipv6.add_address(client.ns, client.ip)
    return client


@contextlib.contextmanager
def fresh_lab(nodes, ipv4=True):
    name = f"px6f{os.getpid()}"
    try:
        lab = make_lab(name, nodes, ipv4=ipv4)
        yield lab
        finish(lab)
    finally:
        remove(name)


def refusal(node, *words):
    done = node.pxectl(*words, *restore_options(node)[2:], check=False)
    assert done.returncode != 0 and not (node.conf / "node.yaml").exists(), done
    return done.stderr


def curl_api(client, ca, token, ip):
    (client.dir / "ca.pem").write_text(ca)
    return client.run("curl", "-sSf", "--noproxy", "*", "--cacert", client.dir / "ca.pem", "-H", f"Authorization: Bearer {token}",
                      f"https://{url_host(ip)}:7443/api/v1/status", check=False)


def test_the_cluster_is_healthy_and_logs_no_trouble(healthy):
    for node in healthy.nodes:
        assert "inet " not in node.exec("ip", "addr", "show", "dev", "eth0").stdout
        assert f'peer: "[{node.ip}]:7440"' in (node.conf / "node.yaml").read_text()
        status = node.own_status()
        assert status["health"] == "healthy" and not status["server_ip"], status
        assert not [line for line in node.log.read_text().splitlines() if " error" in line.lower() or "0.0.0.0" in line]
    first = healthy.nodes[0]
    doctor = first.pxectl("doctor", check=False)
    assert doctor.returncode == 0 and "0.0.0.0" not in doctor.stdout, doctor.stdout
    assert "0.0.0.0" not in first.pxectl("cluster", "info").stdout
    site = first.dir / "site.yaml"
    site.write_text(first.pxectl("export").stdout)
    first.pxectl("apply", "-f", site)


def test_an_ipv4_subnet_is_a_problem(healthy):
    first = healthy.nodes[0]
    first.pxectl("subnet", "add", "old", f"{PREFIX}.0/24")
    try:
        assert "subnet old is IPv4, but the nodes have only IPv6 addresses" in first.pxectl("status", check=False).stdout
        assert first.status()["health"] == "degraded"
        first.pxectl("subnet", "set", "old", "--dhcp", "off")
        assert first.status()["health"] == "healthy"
    finally:
        first.pxectl("subnet", "remove", "old", "--yes")


def test_an_image_reaches_every_node(healthy, client, files, tmp_path):
    first, _, third = healthy.nodes
    third.kill()
    first.pxectl("image", "push", "tiny", files)
    third.start()
    healthy.wait_equal()
    wait_for("pxe3 to copy the image", lambda: sum(path.read_bytes() == (files / "vmlinuz").read_bytes()
                                                   for path in (third.dir / "data" / "blobs").rglob("*") if path.is_file()))
    for node in healthy.nodes:
        assert client.run("curl", "-sSf", "--noproxy", "*", f"http://[{node.ip}]/tiny/vmlinuz").stdout == "kernel" * 1000
    first.pxectl("image", "pull", "tiny", tmp_path / "pulled")
    assert (tmp_path / "pulled" / "vmlinuz").read_text() == "kernel" * 1000
    first.pxectl("backup", "create", "--keep", "2", "--images", tmp_path / "backups")
    assert any(path.is_file() and path.read_bytes() == b"kernel" * 1000 for path in (tmp_path / "backups").rglob("*"))


def test_curl_verifies_the_api_at_every_address(healthy, client):
    first = healthy.nodes[0]
    first.pxectl("cluster", "set", "api=on")
    ca, token = first.pxectl("cluster", "ca").stdout, new_token(first, "tool", "--role", "viewer")
    for ip in [*(node.ip for node in healthy.nodes), ipv6.SERVICE]:
        answer = wait_for(f"the API at {ip}", lambda ip=ip: curl_api(client, ca, token, ip).stdout)
        assert json.loads(answer)["cluster"] == "lab"


def test_the_page_fails_over_to_another_node(healthy, client):
    node = next(node for node in healthy.nodes if node is not healthy.leader())
    node.pxectl("cluster", "set", "api=on")
    ca, token = node.pxectl("cluster", "ca").stdout, new_token(node, "page", "--role", "viewer")
    for each in healthy.nodes:
        wait_for(f"the API of {each.name}", lambda ip=each.ip: curl_api(client, ca, token, ip).stdout)
    with Browser(client.isolated, client.dir, "--ignore-certificate-errors") as browser:
        browser.open(f"https://[{node.ip}]:7443/#token={token}")
        browser.wait("three nodes", "document.querySelectorAll('tbody tr').length === 3")
        node.kill()
        browser.wait("another node", f"document.querySelector('.notes')?.innerText.includes('The connection to {node.name} was lost')")
        assert not [text for text in browser.complaints if not text.startswith("network:")]


def test_remote_pxectl_survives_the_leader_and_a_new_api_key(healthy, client):
    anna = Person(healthy, client, "anna")
    anna.pxectl("context", "add", "lab", new_token(healthy.nodes[0], "anna", "--role", "admin"))
    anna.pxectl("host", "add", "a1", "--mac", "52:54:00:58:00:01")
    leader = healthy.leader()
    leader.kill()
    wait_for("another leader", lambda: healthy.leader() is not leader)
    anna.pxectl("host", "add", "a2", "--mac", "52:54:00:58:00:02")
    leader.start()
    healthy.wait_equal()
    anna.pxectl("cluster", "rotate-key", "--keep-old", "1h")  # from now on, connections go through the key proxy
    for number, endpoint in enumerate((leader.ip, f"[{leader.ip}]", f"[{leader.ip}]:7441"), 3):
        anna.pxectl("--endpoint", endpoint, "host", "add", f"a{number}", "--mac", f"52:54:00:58:00:0{number}")
    healthy.wait_equal()
    assert [entry["from"] for entry in leader.json("audit", "list", "--who", "anna", "--since", "1h")["entries"]] == [client.ip] * 6
    anna.pxectl("cluster", "rotate-key", "--end-old")
    (client.dir / "hosts").write_text(f"{leader.ip} only6.test\n")
    assert "a5" in client.run("sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', client.dir / "hosts",
                              *anna.words, "--endpoint", "only6.test", "host", "list").stdout


def test_controllers_webhooks_and_wake_on_lan(healthy, client):
    node = healthy.nodes[0]
    receiver = Receiver(healthy, "ops", 2)
    receiver.secret = node.pxectl("webhook", "add", "ops", receiver.url, "--events", "all").stdout.strip()
    receiver.start()
    redfish, ipmi = Redfish(healthy, "rf", 20), Ipmi(healthy, "ipmi", 21)
    try:
        for host, controller in (("n01", redfish), ("n02", ipmi)):
            node.pxectl("host", "add", host, "--mac", f"52:54:00:ee:00:{host[1:]}", "--bmc", controller.url)
            node.pxectl("host", "power", "login", host, "--user", "admin", "--password-file", "-", input="s3cret\n")
            assert node.pxectl("host", "power", "on", host, "--yes").stdout == f"{host}  switched on\n"
        assert redfish.system()["power"] == "On" and ipmi.has("power") == "1"
        wait_for("the webhook", lambda: receiver.has("n02"))
    finally:
        for server in (receiver, redfish, ipmi):
            server.stop()
    node.pxectl("webhook", "remove", "ops", "--yes")
    node.pxectl("profile", "add", "install", "--local")
    node.pxectl("host", "add", "n03", "--mac", client.mac)
    program = ("import socket; s = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(0x800)); "
               "print('ready', flush=True); print(s.recv(200).hex())")
    with subprocess.Popen(client.isolated("timeout", PATIENCE, "/usr/bin/python3", "-c", program), stdout=subprocess.PIPE, text=True) as heard:
        assert heard.stdout.readline() == "ready\n"
        node.pxectl("boot", "once", "n03", "install", "--wake")
        assert heard.stdout.read().strip().endswith(client.mac.replace(":", "") * 16)


def test_a_join_needs_the_family_and_segment_of_the_cluster(healthy):
    first, new = healthy.nodes[0], Node(healthy, 4)
    new.setup()
    token = first.pxectl("cluster", "token", "create").stdout.split()[0]
    assert token.startswith("pxe2.")
    new.exec("ip", "link", "add", "other", "up", "type", "veth", "peer", "name", "other-end")
    new.exec("ip", "link", "set", "other-end", "up")
    new.exec("ip", "addr", "add", "10.9.0.1/24", "dev", "other")
    assert "other has no global IPv6 address, and the cluster's nodes use IPv6" in refusal(new, "cluster", "join", token, "--interface", "other")
    assert "could not reach this node at 10.9.0.1" in refusal(new, "cluster", "join", token, "--address", "10.9.0.1")
    new.exec("ip", "addr", "add", "2001:db8:9::1/64", "dev", "other", "nodad")
    assert "other is not on the segment of the serving nodes" in refusal(new, "cluster", "join", token, "--interface", "other")
    # A witness, whose interface follows from the route although it has an IPv4 address, too.
    new.exec("ip", "addr", "add", f"{PREFIX}.14/24", "dev", "eth0")
    token = first.pxectl("cluster", "token", "create", "--witness").stdout.split()[0]
    new.pxectl("cluster", "join", token, "--name", new.name, *restore_options(new)[2:])
    new.start()
    try:
        wait_for("the witness", lambda: any(n["name"] == new.name and n["state"] == "ok" for n in first.status()["nodes"]))
        assert f"[{new.ip}]:7440" in first.pxectl("cluster", "info").stdout
        first.pxectl("node", "remove", new.name, "--yes")
    finally:
        new.kill()


def test_a_node_moves_to_another_address(healthy):
    first, node = healthy.nodes[0], healthy.nodes[2]
    node.kill(signal.SIGTERM)
    old, node.ip = node.ip, f"{PREFIX6}33"
    conf = node.conf / "node.yaml"
    conf.write_text(conf.read_text().replace(old, node.ip))
    node.exec("ip", "addr", "del", f"{old}/64", "dev", "eth0")
    ipv6.add_address(node.ns, node.ip)
    node.start()
    wait_for("the others to miss it", lambda: "down" in first.pxectl("status", check=False).stdout)
    first.pxectl("node", "set", node.name, "--address", node.ip)
    healthy.wait_serving()
    assert [n["address"] for n in first.status()["nodes"] if n["name"] == node.name] == [node.ip]


def test_recover_and_restore(tmp_path):
    with fresh_lab(2, ipv4=False) as lab:
        first, second = lab.nodes
        init = ("cluster", "init", "--name", "lab", "--interface", "eth0")
        for option in ("--service", "--server-id"):
            assert "serves only IPv6" in refusal(first, *init, option, f"{PREFIX}.5")
        lab.form()
        first.pxectl("host", "add", "kept", "--mac", "52:54:00:58:00:01")
        first.pxectl("backup", "create", tmp_path / "lab.pxb")
        for node in lab.nodes:
            node.kill(signal.SIGTERM)
        first.pxectl("cluster", "recover", "--yes")
        first.start()
        lab.wait_serving()
        first.pxectl("host", "add", "more", "--mac", "52:54:00:58:00:02")
        second.wipe()
        assert f"answers at [{first.ip}]:7440" in refusal(second, "backup", "restore", tmp_path / "lab.pxb", "--interface", "eth0")
        first.kill(signal.SIGTERM)
        second.pxectl("backup", "restore", tmp_path / "lab.pxb", "--node-name", second.name, *restore_options(second))
        second.start()
        lab.wait_serving()
        assert second.pxectl("-o", "name", "host", "list").stdout == "kept\n"


def test_a_dual_stack_cluster_uses_ipv4_and_keeps_its_authority():
    with fresh_lab(1) as lab:
        node, client = lab.nodes[0], new_client(lab, 1)
        client.run("ip", "addr", "add", f"{PREFIX}.90/24", "dev", "eth0")
        ipv6.add_address(node.ns, node.ip6)
        node.pxectl("cluster", "init", "--name", "lab", "--dhcp", "on", *restore_options(node))
        node.start()
        lab.wait_serving()
        assert node.pxectl("cluster", "token", "create").stdout.startswith("pxe1.")
        node.pxectl("cluster", "set", "api=on")
        ca, token = node.pxectl("cluster", "ca").stdout, new_token(node, "tool", "--role", "viewer")
        wait_for("the API", lambda: curl_api(client, ca, token, node.ip).stdout)
        assert "[::]:744" not in node.exec("ss", "-Hltn").stdout

        node.pxectl("subnet", "add", "lab6", ipv6.SUBNET)
        node.pxectl("cluster", "set", f"service={ipv6.SERVICE}")
        node.wait_logged("listening on port 7443 over IPv6")
        wait_for("the service address", lambda: lab.holders(ipv6.SERVICE))
        assert "authority cannot certify" in node.pxectl("status", check=False).stdout
        assert curl_api(client, ca, token, node.ip).returncode == 0
        assert curl_api(client, ca, token, ipv6.SERVICE).returncode == 60  # the certificate lacks the address
        ca = node.pxectl("cluster", "ca", "--new", "--yes").stdout
        for ip in (ipv6.SERVICE, node.ip):
            wait_for(f"a certificate for {ip}", lambda ip=ip: curl_api(client, ca, token, ip).stdout)
