"""The sandbox of the systemd unit, in which all lab nodes run, is in force, and allows what a node needs of the kernel."""

import os
import re
import signal
import subprocess
from pathlib import Path

import pytest

import sandbox
from conftest import BUILD, finish, make_lab
from lab import remove, run, wait_for
from rawclient import RawClient


@pytest.fixture(scope="module")
def lab():
    """Two nodes with a service address, as systemd would run them on machines that keep their time."""
    name = f"pxu{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        for node in lab.nodes:
            node.environment["LD_PRELOAD"] = str(Path(BUILD) / "tests" / "synced_clock.so")
        lab.form()
        first = lab.nodes[0]
        first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1", "--lease", "10m")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        first.pxectl("cluster", "set", "service=10.77.0.50")
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


def own(node):
    """What the node says of itself."""
    return next(row for row in node.json("status", check=False)["nodes"] if row["name"] == node.name)


def test_the_limits_are_in_force(lab):
    """Else nothing else here means anything."""
    for node in lab.nodes:
        status = dict(line.split(":\t", 1) for line in open(f"/proc/{node.process.pid}/status", encoding="ascii") if ":\t" in line)
        assert status["Seccomp"].strip() == "2" and status["NoNewPrivs"].strip() == "1", status
        assert "0" not in status["Uid"].split(), status
        assert int(status["CapBnd"], 16) == 1 << 10 | 1 << 12 | 1 << 13, status
        root = Path(f"/proc/{node.process.pid}/root")
        for path, is_writable in ((node.dir / "data", True), (node.dir, False), (Path("/var/lib"), False), (Path("/proc/sys"), False)):
            assert bool(os.statvfs(f"{root}{path}").f_flag & os.ST_RDONLY) != is_writable, path
        assert not list((root / "root").iterdir())


def test_a_node_may_lower_the_priority_of_its_disk_reads():
    assert "ioprio_set" in sandbox.unit().allowed_calls()


def test_everything_is_served(healthy, client, files):
    node = healthy.nodes[0]
    node.pxectl("image", "push", "tiny", files, timeout=120)
    client.udhcpc()
    wait_for("the service address to be held", lambda: healthy.holders("10.77.0.50"))
    for scheme in ("http", "tftp"):
        client.run("curl", "-sS", "-f", "-o", client.dir / "kernel", "--max-time", "30", f"{scheme}://10.77.0.50/tiny/vmlinuz")
        assert (client.dir / "kernel").read_bytes() == (files / "vmlinuz").read_bytes()
    for node in healthy.nodes:
        refused = [line for line in node.log.read_text().splitlines() if re.search("not permitted|denied", line, re.IGNORECASE)]
        assert not refused, refused


def test_service_addresses_have_hardware_addresses_that_move(healthy, client):
    node = healthy.nodes[0]
    node.pxectl("cluster", "set", "service-mac=yes")
    mac = next(line.split()[1] for line in node.pxectl("cluster", "info").stdout.splitlines() if line.startswith("service-mac"))
    run("ip", "-n", client.ns, "addr", "add", "10.77.0.98/24", "dev", "eth0")
    run("ip", "-n", client.ns, "neigh", "add", "10.77.0.50", "lladdr", mac, "nud", "permanent", "dev", "eth0")
    wait_for("it to answer there", lambda: client.run(
        "curl", "-s", "--max-time", "1", "-o", "/dev/null", "http://10.77.0.50/", check=False).returncode == 0)


def test_a_node_that_restarts_alone_renews_the_leases_it_knows(healthy, client):
    """[R8]: it may, as its clock is synchronised; it has to see that."""
    survivor, other = healthy.nodes
    raw = RawClient(client)
    try:
        ack = raw.lease()
        healthy.wait_equal()
        other.kill(signal.SIGKILL)
        survivor.kill(signal.SIGTERM)
        survivor.start()
        wait_for("the node to be alone", lambda: own(survivor)["state"] == "isolated")
        row = own(survivor)
        assert row["extends_leases"] and not row["clock_unsynchronised"], row
        renewed = raw.request(tries=10, requested=ack["ip"])
        assert renewed and renewed["type"] == "ack" and renewed["ip"] == ack["ip"], renewed
    finally:
        raw.close()


def test_who_holds_a_port_is_named(healthy):
    """/proc does not show pxed the processes of other users."""
    node = healthy.nodes[1]
    node.kill(signal.SIGTERM)
    seen = node.log.stat().st_size
    holder = subprocess.Popen(["ip", "netns", "exec", node.ns, "/usr/bin/python3", "-c",
                               "import socket, time; s = socket.socket(); s.setsockopt(1, 2, 1); s.bind(('', 80)); s.listen(); time.sleep(999)"])
    try:
        wait_for("the port to be taken", lambda: ":80 " in node.exec("ss", "-ltn").stdout)
        node.start(wait=False)
        wait_for("the log to name who holds it", lambda: "a process of user root" in node.log.read_text()[seen:])
    finally:
        holder.kill()
        holder.wait()
        if node.process is not None:
            node.kill(signal.SIGKILL)


@pytest.mark.full
def test_https_is_served_and_its_threads_lower_their_priority(healthy):
    node = healthy.nodes[0]
    node.pxectl("cluster", "set", "https=on")
    (node.dir / "ca.pem").write_text(node.pxectl("cluster", "ca", "--machines").stdout)
    wait_for("HTTPS", lambda: node.counters()["https_ready_active"])
    assert "boot server" in node.exec("curl", "-sS", "--noproxy", "*", "--cacert", node.dir / "ca.pem", f"https://{node.ip}/").stdout
    [thread, *_] = (task for task in Path(f"/proc/{node.process.pid}/task").iterdir() if (task / "comm").read_text() == "tls-handshake\n")
    assert os.getpriority(os.PRIO_PROCESS, int(thread.name)) > os.getpriority(os.PRIO_PROCESS, node.process.pid)
    node.pxectl("cluster", "set", "https=off")
