"""Syslog by TCP. Debian's rsyslog sends as it does in Anaconda, and plays a host's own syslog daemon."""

import contextlib
import platform
import re
import signal
import socket

import ipv6
import packaged
import pytest
from test_answers import make_medium

from lab import run, spawn, url_host, wait_for

pytestmark = pytest.mark.full

SERVICE = "10.77.0.50"
FORWARDING = "*.* @@%s\n"  # what Anaconda appends to rsyslog.conf for inst.syslog


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with ipv6.segment(node_addresses=True, name="pxl") as made:
        node = made.nodes[0]
        node.pxectl("cluster", "set", "syslog=yes", f"service={SERVICE},{ipv6.SERVICE}")
        node.pxectl("image", "add-loaders", "ipxe")
        node.pxectl("image", "push", "rhel", make_medium("rhel", tmp_path_factory.mktemp("medium")))
        node.pxectl("profile", "add-os", "rhel", "--image", "rhel", "--every-boot", "yes")
        wait_for("the listeners", lambda: all(len(listeners(each)) == 2 for each in made.nodes) and made.holders(SERVICE))
        yield made


@pytest.fixture
def machine(lab, client):
    lab.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "auto", "--profile", "rhel")
    assert client.udhcpc()
    ipv6.add_address(client.ns, ipv6.derived(client.mac))
    return client


def listeners(node):
    return node.exec("ss", "-Hlnt", "sport = 514").stdout.splitlines()


@contextlib.contextmanager
def rsyslog(ns, work, config):
    """Runs rsyslog, and yields a function that logs a line to it. The package is only unpacked: installed, it would replace this host's
    syslog daemon at the next start."""
    tree = packaged.package(platform.freedesktop_os_release()["VERSION_CODENAME"], "rsyslog")
    (work / "rsyslog.conf").write_text(f'module(load="imuxsock" SysSock.Name="{work}/log")\n{config}')
    daemon = spawn(["ip", "netns", "exec", ns, tree / "usr/sbin/rsyslogd", "-n", "-iNONE", "-f", work / "rsyslog.conf",
                    "-M", next(tree.glob("usr/lib/*/rsyslog"))])
    try:
        wait_for("rsyslog's socket", (work / "log").exists)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as local:
            yield lambda text, priority=142: local.sendto(f"<{priority}>anaconda: {text}".encode(), str(work / "log"))
    finally:
        daemon.kill()
        daemon.wait()


def syslog_argument(machine, server):
    script = machine.run("curl", "-fsSg", "--noproxy", "*", f"http://{url_host(server)}/boot/{machine.mac}.ipxe").stdout
    return re.search(r" inst\.syslog=(\S+)", script)[1]


def lines_until(node, machine, last):
    def lines():
        found = re.findall(r"  ((?:\w+: )?anaconda: .*)", node.pxectl("boot", "log", machine.name).stdout)
        return found if found and found[-1].endswith(last) else None
    return wait_for(f"'{last}' in the log", lines)


def send(ns, server, *options):
    run("ip", "netns", "exec", ns, "logger", "-n", server, "-P", "514", "-t", "anaconda", *options, check=False)


@pytest.mark.parametrize("server", [SERVICE, ipv6.SERVICE])
def test_a_burst_from_anacondas_rsyslog_arrives_completely(lab, machine, tmp_path, server):
    """The burst is above the limit for one second, and the error is its last line."""
    target, texts = syslog_argument(machine, server), [f"line {number}" for number in range(300)]
    assert target == url_host(server)
    with rsyslog(machine.ns, tmp_path, FORWARDING % target) as log:
        for text in texts:
            log(text)
        log("no usable disks", priority=139)
        found = lines_until(lab.nodes[1], machine, "no usable disks")
    assert found == [f"anaconda: {text}" for text in texts] + ["error: anaconda: no usable disks"]


def test_counted_messages_arrive(lab, machine):
    send(machine.ns, SERVICE, "--tcp", "--octet-count", "one\ntwo")
    assert lines_until(lab.nodes[0], machine, "two") == ["anaconda: one?two"]


def test_the_log_continues_at_the_next_owner_of_the_service_address(lab, healthy, machine, tmp_path):
    [owner] = lab.holders(SERVICE)
    other = next(node for node in lab.nodes if node is not owner)
    with rsyslog(machine.ns, tmp_path, FORWARDING % SERVICE) as log:
        log("before")
        lines_until(other, machine, "before")
        # As in a power failure, the node's kernel does not close the connection.
        owner.exec("ip", "link", "set", "eth0", "down")
        try:
            wait_for("the reset", lambda: not machine.run("ss", "-Hnt", "state", "established", "dport = 514").stdout)
            log("after")
            assert lines_until(other, machine, "after") == ["anaconda: before", "anaconda: after"]
        finally:
            owner.exec("ip", "link", "set", "eth0", "up")
            ipv6.add_address(owner.ns, owner.ip6)


def test_unknown_senders_and_other_interfaces_are_refused(lab, client):
    node, office = lab.nodes[0], f"{lab.name}-office"
    run("ip", "-n", client.ns, "addr", "add", "10.77.0.70/24", "dev", "eth0")
    before = node.counters()
    send(client.ns, node.ip, "--tcp", "from an unknown address")
    run("ip", "netns", "add", office)
    run("ip", "link", "add", "eth0", "netns", office, "type", "veth", "peer", "name", "mgmt0", "netns", node.ns)
    for ns, card, address in ((office, "eth0", "10.99.0.60/24"), (node.ns, "mgmt0", "10.99.0.11/24")):
        run("ip", "-n", ns, "addr", "add", address, "dev", card)
        run("ip", "-n", ns, "link", "set", card, "up")
    send(office, "10.99.0.11", "--tcp", "from the office")
    node.wait_logged("syslog: refused a request from 10.99.0.60 (1 so far): it arrived on mgmt0")
    after = node.counters()
    assert [after[name] - before[name] for name in ("syslog_unknown", "syslog_wrong_interface", "syslog_lines")] == [1, 1, 0]


def test_the_hosts_own_rsyslog_keeps_its_port(lab, healthy, machine, tmp_path):
    node = lab.nodes[2]
    node.kill(signal.SIGTERM)
    with rsyslog(node.ns, tmp_path, f'module(load="imtcp")\ninput(type="imtcp" port="514")\n*.* {tmp_path}/messages\n'):
        wait_for("rsyslog to listen", lambda: len(listeners(node)) == 2)
        node.start()
        lab.wait_serving()
        for text in ("receiving syslog messages on UDP", "cannot receive syslog messages on TCP port 514: ", "on TCP port 514 for IPv6: "):
            node.wait_logged(text)
        send(machine.ns, node.ip, "--udp", "by UDP")
        lines_until(node, machine, "by UDP")
        wait_for("a healthy cluster", lambda: node.pxectl("health", check=False).returncode == 0)
        assert re.search(r"warn +port 514 +syslog by TCP: in use by rsyslogd", node.pxectl("doctor", check=False).stdout)
    for setting, count in ("no", 0), ("yes", 2):
        leader = lab.leader()
        leader.pxectl("cluster", "set", f"syslog={setting}")
        assert len(listeners(leader)) == count
        wait_for(f"{count} listeners", lambda count=count: all(len(listeners(each)) == count for each in lab.nodes))
