"""The HTTPS server with curl, OpenSSL and GnuTLS as clients: its settings, certificates, ciphers and failover."""

import hashlib
import os
import re
import signal
import ssl
import struct
import subprocess
import time
import uuid
from pathlib import Path

import ipv6
import pytest
from test_service import holder, others

from lab import PATIENCE, PREFIX, PREFIX6, cpu_seconds, run, spawn, url_host, wait_for

pytestmark = pytest.mark.sanitized

SERVICE = f"{PREFIX}.50"
FILES = {"large": os.urandom(6 << 20), "small": b"a small file\n"}
REFUSED, UNTRUSTED = 7, 60  # curl's exit codes
CA = ["basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign"]


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    """Three nodes with IPv4 and IPv6, a service address in each family, the image `os`, and HTTPS still off."""
    with ipv6.segment(node_addresses=True, name="pxs") as made:
        image = tmp_path_factory.mktemp("image")
        for name, data in FILES.items():
            (image / name).write_bytes(data)
        made.nodes[0].pxectl("image", "push", "os", image)
        made.nodes[0].pxectl("cluster", "set", f"service={SERVICE},{ipv6.SERVICE}")
        made.ca = made.dir / "machines.pem"
        yield made


@pytest.fixture
def machine(lab, client):
    number = 200 + int(client.name[1:])
    run("ip", "-n", client.ns, "addr", "add", f"{PREFIX}.{number}/24", "dev", "eth0")
    ipv6.add_address(client.ns, f"{PREFIX6}{number}")
    return client


@pytest.fixture
def https(lab, machine):
    """HTTPS is on, and lab.ca is the authority that all nodes use."""
    lab.nodes[0].pxectl("cluster", "set", "https=on", "https-port=default")
    lab.ca.write_text(lab.nodes[0].pxectl("cluster", "ca", "--machines").stdout)
    wait_trusted(machine, [node.ip for node in lab.nodes])
    return lab


def curl(machine, ip, *words, path="os/small", port=443, ca=None):
    url = f"https://{url_host(ip)}:{port}/{path}"
    return machine.run("curl", "-sSg", "--noproxy", "*", "--cacert", ca or machine.lab.ca, *words, url, check=False)


def wait_trusted(machine, ips, **kwargs):
    for ip in ips:
        wait_for(f"{ip} to serve HTTPS", lambda i=ip: curl(machine, i, "--connect-timeout", 5, **kwargs).stdout == FILES["small"].decode())


def s_client(machine, *words):
    done = machine.run("openssl", "s_client", "-connect", f"{machine.lab.nodes[0].ip}:443", "-CAfile", machine.lab.ca, "-verify_return_error", *words,
                       stdin=subprocess.DEVNULL, check=False)
    return done.stdout if done.returncode == 0 else ""


def warnings(node):
    return "\n".join(node.status().get("warnings", []))


def issue(directory, name, key="rsa:2048", extensions=CA, issuer=None, days=365, more=()):
    """Creates NAME.pem and NAME.key, and returns the options that import them."""
    pem, secret = directory / f"{name}.pem", directory / f"{name}.key"
    run("openssl", "req", "-x509", "-config", "/dev/null", "-newkey", key, "-noenc", "-subj", f"/O=Site/CN={name}", "-days", days, "-out", pem,
        "-keyout", secret, *(["-CA", directory / f"{issuer}.pem", "-CAkey", directory / f"{issuer}.key"] if issuer else []),
        *(word for extension in extensions for word in ("-addext", extension)), *more)
    return ["--import", pem, "--import-key", secret]


def test_the_setting_opens_moves_and_closes_the_port(lab, machine):
    first, ips = lab.nodes[0], [node.ip for node in lab.nodes]
    assert curl(machine, first.ip, ca="/dev/null").returncode == REFUSED
    done = first.pxectl("cluster", "ca", "--machines", check=False)
    assert done.returncode != 0 and "https=on" in done.stderr, done

    first.pxectl("cluster", "set", "https=on")
    lab.ca.write_text(lab.nodes[1].pxectl("cluster", "ca", "--machines").stdout)
    wait_trusted(machine, [*ips, SERVICE, ipv6.SERVICE, *(node.ip6 for node in lab.nodes)])
    assert curl(machine, SERVICE, "-o", machine.dir / "large", path="os/large").returncode == 0
    assert (machine.dir / "large").read_bytes() == FILES["large"]
    assert first.counters()["https_ready_active"] == 1 and first.counters()["https_handshakes"] > 0

    first.pxectl("cluster", "set", "https-port=8443")
    wait_trusted(machine, ips, port=8443)
    assert curl(machine, first.ip).returncode == REFUSED

    first.pxectl("cluster", "set", "https=off")
    wait_for("the port to close", lambda: all(curl(machine, ip, port=8443).returncode == REFUSED for ip in ips))
    assert first.counters()["https_ready_active"] == 0
    assert machine.run("curl", "-sS", "--noproxy", "*", f"http://{first.ip}/os/small").stdout == FILES["small"].decode()


def test_only_aes_gcm_is_offered_and_the_server_chooses(https, machine):
    assert "Cipher is TLS_AES_128_GCM_SHA256" in s_client(machine)
    best = "ECDHE-RSA-AES128-GCM-SHA256"
    assert f"Cipher is {best}" in s_client(machine, "-tls1_2", "-cipher", f"AES256-GCM-SHA384:AES128-SHA:{best}")
    assert "Cipher is AES256-GCM-SHA384" in s_client(machine, "-tls1_2", "-cipher", "AES256-GCM-SHA384")  # RSA key transport, as in EDK II
    assert not s_client(machine, "-tls1_2", "-cipher", "AES128-SHA:AES128-SHA256:ECDHE-RSA-AES128-SHA")
    assert not s_client(machine, "-tls1_2", "-sigalgs", "RSA+SHA1", "-cipher", "ECDHE-RSA-AES128-GCM-SHA256@SECLEVEL=0")
    assert not s_client(machine, "-tls1_1", "-cipher", "ALL@SECLEVEL=0")
    https.nodes[0].wait_logged("HTTPS: the handshake with")
    assert https.nodes[0].counters()["https_handshakes_failed"] >= 3


def test_certificates_suit_firmware(https, machine):
    shown = s_client(machine, "-showcerts", "-attime", 978307200, "-servername", f"[{ipv6.SERVICE}]")  # a clock at 2001; iPXE's server name
    own, authority = re.findall(r"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----\n", shown, re.S)
    assert authority == https.ca.read_text()
    for pem in own, authority:
        assert "Public-Key: (3072 bit)" in run("openssl", "x509", "-noout", "-text", input=pem).stdout
    assert "Key Encipherment" in run("openssl", "x509", "-noout", "-ext", "keyUsage", input=own).stdout


def test_records_are_no_larger_than_negotiated(https, machine):
    """iPXE asks for 4096 bytes in this way. OpenSSL aborts at a larger record."""
    machine.run("sh", "-c", 'openssl s_client -quiet -tls1_2 -maxfraglen 4096 -connect "$0:443" > "$1"', SERVICE, machine.dir / "reply",
                input="GET /os/large HTTP/1.0\r\n\r\n")
    assert (machine.dir / "reply").read_bytes().endswith(FILES["large"])


def test_gnutls_cli_gets_a_reply_and_an_orderly_end(https, machine):
    done = machine.run("gnutls-cli", "--x509cafile", https.ca, SERVICE, input="GET /os/small HTTP/1.0\r\n\r\n")
    assert "a small file" in done.stdout and "Peer has closed the GnuTLS connection" in done.stdout, done


def test_the_authority_is_printed_with_its_fingerprint_and_as_a_signature_list(https, tmp_path):
    node, der = https.nodes[2], ssl.PEM_cert_to_DER_cert(https.ca.read_text())
    assert node.json("cluster", "ca", "--machines")["sha256"] == hashlib.sha256(der).hexdigest()
    node.exec("sh", "-c", '"$0" --dir "$1" cluster ca --machines --esl > "$2"', node.bin / "ctl" / "pxectl", node.conf, tmp_path / "esl")
    esl = (tmp_path / "esl").read_bytes()
    assert uuid.UUID(bytes_le=esl[:16]) == uuid.UUID("a5c059a1-94e4-4aa7-87b5-ab155c2bf072")
    assert struct.unpack("<3I", esl[16:28]) == (len(esl), 0, 16 + len(der)) and esl[44:] == der


@pytest.mark.full
def test_a_new_service_address_is_certified(https, machine):
    added = f"{PREFIX}.51"
    https.nodes[0].pxectl("cluster", "set", f"service={SERVICE},{ipv6.SERVICE},{added}")
    wait_trusted(machine, [added])
    https.nodes[0].pxectl("cluster", "set", f"service={SERVICE},{ipv6.SERVICE}")


@pytest.mark.full
def test_a_node_whose_port_is_taken_is_reported_and_recovers(https, machine):
    first, second = https.nodes[:2]
    squatter = spawn(["ip", "netns", "exec", second.ns, "/usr/bin/python3", "-c", "import socket; s = socket.create_server(('', 8444)); input()"],
                     stdin=subprocess.PIPE)
    try:
        wait_for("the other program to listen", lambda: ":8444 " in second.exec("ss", "-lnt").stdout)
        first.pxectl("cluster", "set", "https-port=8444")
        wait_for("a warning", lambda: f"{second.name} does not serve HTTPS, because it cannot listen on port 8444" in warnings(first))
        assert "8444 is in use by a process of user root" in second.logged() and second.counters()["https_ready_active"] == 0
    finally:
        squatter.kill()
        squatter.communicate()
    wait_trusted(machine, [second.ip], port=8444)
    wait_for("the warning to end", lambda: "HTTPS" not in warnings(first))


@pytest.mark.full
def test_other_interfaces_are_refused_as_by_http(https):
    node, office = https.nodes[0], https.client("office", "52:54:00:79:09:01")
    run("ip", "link", "add", "eth1", "netns", node.ns, "type", "veth", "peer", "name", "eth1", "netns", office.ns)
    for ns, ip in (node.ns, "192.0.2.1"), (office.ns, "192.0.2.2"):
        run("ip", "-n", ns, "addr", "add", f"{ip}/24", "dev", "eth1")
        run("ip", "-n", ns, "link", "set", "eth1", "up")
    run("ip", "-n", office.ns, "route", "add", node.ip, "via", "192.0.2.1")
    for setting, status in ("no", "200"), ("yes", "403"):
        node.pxectl("cluster", "set", f"boot-interface-only={setting}")
        assert curl(office, node.ip, "-o", "/dev/null", "-w", "%{http_code}").stdout == status
    run("ip", "-n", node.ns, "link", "del", "eth1")


def cpu_times(node):
    """Of the event loop, and of the handshake threads."""
    loop = handshakes = 0
    for task in Path(f"/proc/{node.process.pid}/task").iterdir():
        seconds = cpu_seconds(node.process.pid, task.name)
        loop += seconds * (task.name == str(node.process.pid))
        handshakes += seconds * (task / "comm").read_text().endswith("tls-handshake\n")
    return loop, handshakes


@pytest.mark.full
def test_a_flood_of_handshakes_spares_the_event_loop_and_other_clients(https, machine):
    node, other = https.nodes[0], https.client("other", "52:54:00:79:09:02")
    before = cpu_times(node)
    with subprocess.Popen(machine.isolated("/usr/bin/python3", Path(__file__).parent / "support/tls_load.py", "handshakes", 400, node.ip),
                          stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as flood:
        wait_for("two seconds of handshakes", lambda: cpu_times(node)[1] > before[1] + 2)
        loop, handshakes = (now - then for now, then in zip(cpu_times(node), before))
        assert other.udhcpc()
        assert curl(other, node.ip).stdout == FILES["small"].decode()
        assert other.run("curl", "-sS", "--noproxy", "*", f"http://{node.ip}/os/small").stdout == FILES["small"].decode()
        assert flood.poll() is None
    assert loop < handshakes / 2


def start_slow_download(lab, machine):
    """Returns curl's process when the service address's owner is in the middle of the file."""
    lab.limit_rate(machine.name, "8mbit")
    part = machine.dir / "part"
    process = spawn(machine.isolated("curl", "-s", "--noproxy", "*", "--cacert", lab.ca, "-o", part, f"https://{SERVICE}/os/large"))
    wait_for("the download to start", lambda: part.exists() and part.stat().st_size > 100_000, every=0.05)
    return process, part


@pytest.mark.full
@pytest.mark.promise("P5")
def test_a_download_resumes_on_another_node(https, healthy, machine):
    old = holder(https, SERVICE)
    process, part = start_slow_download(https, machine)
    old.kill(signal.SIGSTOP)
    https.partition([old], [machine, *others(https, old)])  # a power failure: what its kernel has buffered is lost too
    old.kill()
    assert process.wait(timeout=PATIENCE) != 0  # the next owner resets the connection
    assert 0 < part.stat().st_size < len(FILES["large"])
    https.sw("tc", "qdisc", "del", "dev", machine.name, "root")
    etag = f'If-Match: "{hashlib.sha256(FILES["large"]).hexdigest()}"'
    done = curl(machine, SERVICE, "-C", "-", "-H", etag, "-o", part, "-w", "%{http_code}", path="os/large")
    assert done.stdout == "206" and part.read_bytes() == FILES["large"], done


@pytest.mark.full
def test_a_drain_waits_for_the_download(https, machine):
    old = holder(https, SERVICE)
    process, part = start_slow_download(https, machine)
    others(https, old)[0].pxectl("node", "drain", old.name)
    assert process.wait(timeout=PATIENCE) == 0 and part.read_bytes() == FILES["large"]
    holder(https, SERVICE, other_than=old)
    old.pxectl("node", "undrain", old.name)


@pytest.mark.full
def test_the_kernel_of_a_dead_node_does_not_refuse_connections(https, healthy, machine):
    """Firmware gives up at a reset, but repeats an unanswered SYN, which then reaches the next owner."""
    old = holder(https, SERVICE)
    wait_for("the filter", lambda: "sport 443" in old.exec("nft", "list", "table", "inet", "pxecluster").stdout)
    old.kill()
    done = curl(machine, SERVICE)
    assert done.stdout == FILES["small"].decode(), done


@pytest.mark.full
def test_a_new_authority_replaces_the_old_one_on_all_nodes(https, machine, tmp_path):
    first, new = https.nodes[0], tmp_path / "new.pem"
    assert first.pxectl("cluster", "ca", "--machines", "--new", stdin=subprocess.DEVNULL, check=False).returncode != 0  # it asks first
    new.write_text(first.pxectl("--yes", "cluster", "ca", "--machines", "--new").stdout)
    wait_trusted(machine, [node.ip for node in https.nodes], ca=new)
    assert curl(machine, first.ip).returncode == UNTRUSTED
    assert "HTTP API was never enabled" in first.pxectl("cluster", "ca", check=False).stderr


@pytest.mark.full
def test_an_unusable_authority_is_refused_with_the_reason(https, tmp_path):
    def with_key(key):
        return ["--import", tmp_path / "good.pem", "--import-key", tmp_path / key]
    issue(tmp_path, "good")
    run("openssl", "pkey", "-in", tmp_path / "good.key", "-aes128", "-passout", "pass:word", "-out", tmp_path / "locked")
    run("openssl", "rsa", "-traditional", "-in", tmp_path / "good.key", "-aes128", "-passout", "pass:word", "-out", tmp_path / "locked1")
    run("openssl", "x509", "-in", tmp_path / "good.pem", "-outform", "der", "-out", tmp_path / "der")
    cases = [("the key type is EC", issue(tmp_path, "ec", key="ec", more=["-pkeyopt", "ec_paramgen_curve:P-256"])),
             ("signature is not RSA", issue(tmp_path, "below-ec", issuer="ec")),
             ("the key has 1024 bits", issue(tmp_path, "short", key="rsa:1024")),
             ("not a CA's", issue(tmp_path, "leaf", extensions=["basicConstraints=CA:FALSE"])),
             ("lacks serverAuth", issue(tmp_path, "mail", extensions=[*CA, "extendedKeyUsage=emailProtection"])),
             ("name constraints", issue(tmp_path, "bound", extensions=[*CA, "nameConstraints=permitted;DNS:example.org"])),
             ("critical extension (2.5.29.32)", issue(tmp_path, "policy", extensions=[*CA, "certificatePolicies=critical,1.2.3"])),
             ("too large", issue(tmp_path, "large", extensions=[*CA, "nsComment=" + "x" * 2000])),
             ("does not match", with_key("leaf.key")),
             ("is encrypted", with_key("locked")),
             ("is encrypted", with_key("locked1")),
             ("no private key", ["--import", tmp_path / "good.pem"]),
             ("no valid certificate", ["--import", tmp_path / "good.key"]),
             ("PEM format", ["--import", tmp_path / "der"]),
             ("No such file", with_key("missing")),
             ("either --new or --import", ["--new", *with_key("good.key")])]
    for reason, options in cases:
        done = https.nodes[0].pxectl("--yes", "cluster", "ca", "--machines", *options, check=False)
        assert done.returncode != 0 and reason in done.stderr and done.stdout == "", done
    assert https.nodes[0].pxectl("cluster", "ca", "--machines").stdout == https.ca.read_text()


@pytest.mark.full
def test_an_intermediate_of_the_site_is_imported(https, machine, tmp_path):
    first, bundle = https.nodes[0], tmp_path / "bundle"
    issue(tmp_path, "root")
    issue(tmp_path, "sub", key="rsa:4096", issuer="root", days=20, extensions=[*CA, "extendedKeyUsage=serverAuth", "nsComment=" + "x" * 1200])
    bundle.write_text("".join((tmp_path / name).read_text() for name in ("root.pem", "sub.key", "sub.pem")))
    assert first.pxectl("--yes", "cluster", "ca", "--machines", "--import", bundle).stdout == (tmp_path / "sub.pem").read_text()
    for trusted in "root.pem", "sub.pem":
        wait_trusted(machine, [node.ip for node in https.nodes], ca=tmp_path / trusted)
    assert "the machine authority expires within 2" in warnings(first)
    audit, key_line = first.pxectl("audit", "list").stdout, (tmp_path / "sub.key").read_text().splitlines()[5]
    assert "machine authority imported" in audit and key_line not in audit + first.logged()


@pytest.mark.full
def test_an_expired_authority_stops_https_until_it_is_replaced(https, machine, tmp_path):
    first, key, pem, template = https.nodes[0], tmp_path / "brief.key", tmp_path / "brief.pem", tmp_path / "template"
    run("openssl", "genrsa", "-out", key, 2048)
    template.write_text(f'cn = brief\nca\ncert_signing_key\nexpiration_date = "@{int(time.time()) + 30}"\n')
    run("certtool", "--generate-self-signed", "--load-privkey", key, "--template", template, "--outfile", pem)
    importing = ["--yes", "cluster", "ca", "--machines", "--import", pem, "--import-key", key]
    first.pxectl(*importing)
    wait_for("the port to close", lambda: curl(machine, first.ip).returncode == REFUSED)
    assert "the machine authority has expired" in warnings(first)
    assert "the certificate has expired" in first.pxectl(*importing, check=False).stderr
    https.ca.write_text(first.pxectl("--yes", "cluster", "ca", "--machines", "--new").stdout)
    wait_trusted(machine, [node.ip for node in https.nodes])
