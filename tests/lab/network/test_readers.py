"""Machines that read from an image by NFS: every node tells who they are, and the lease of their address does not run out."""

import signal
import time

import pytest
from consent import is_refused
from test_nfs import Reader, site  # noqa: F401
from test_service import ALL, holder

from lab import wait_for

pytestmark = pytest.mark.full


@pytest.fixture
def diskless(site, healthy):  # noqa: F811
    """Makes machines that have an address by DHCP and no client that renews it."""
    for ip in ALL:
        holder(site, ip)
    started = []

    def make(*, host=None):
        number = next(site.numbers)
        client = site.client(f"c{number}", f"52:54:00:79:05:{number:02x}")
        if host is not None:
            site.nodes[0].pxectl("host", "add", host, "--mac", client.mac)
        client.ip = client.udhcpc()["ip"]
        client.reader = Reader(client)
        started.append(client)
        client.reader.reads_on("at first")
        return client
    yield make
    for client in started:
        if client.reader.process.poll() is None:
            client.reader.end()


def read_by(node, client):
    """What `image show` says of the machine: the digest of its version, or None."""
    readers = node.json("--node", node.name, "image", "show", "root")["readers"]
    return next((reader["digest"] for reader in readers if reader["ip"] == client.ip and reader["mac"] == client.mac), None)


def lease(node, client):
    return next((lease for lease in node.json("lease", "list").get("leases", []) if lease["ip"] == client.ip), None)


def test_every_node_tells_who_reads_which_version(site, diskless):  # noqa: F811
    node, directory = site.nodes[0], site.copy.parent.parent
    first, second = diskless(host="d01"), diskless()
    current = node.json("image", "list", "root")["images"][0]["current_digest"]
    for other in site.nodes:
        wait_for(f"{other.name} to know both", lambda other=other: read_by(other, first) == read_by(other, second) == current)
        assert "ROOTS 2 machines\n" in other.pxectl("--node", other.name, "status").stdout
    shown = node.pxectl("image", "show", "root").stdout
    assert "2 machines read it by NFS:" in shown and f"d01  {first.ip}  mounted" in shown and f"{second.mac}  {second.ip}  mounted" in shown
    (directory / "vmlinuz").write_bytes(b"next")
    node.pxectl("image", "push", "root", directory, timeout=120)
    second.reader.end()
    second.reader.stop.unlink()
    second.reader = Reader(second)  # mounts the new version, as a machine does that is started anew
    second.reader.reads_on("of the new version")
    for other in site.nodes:
        wait_for(f"{other.name} to know the new version", lambda other=other: read_by(other, second) not in (None, current))
        assert read_by(other, first) == current
        assert "ROOTS 2 machines, 1 of them on replaced versions\n" in other.pxectl("--node", other.name, "status").stdout
        status = other.json("--node", other.name, "status")
        assert (status["readers"], status["readers_replaced"]) == (2, 1)


@pytest.fixture
def short(site, healthy):  # noqa: F811
    """Leases of 20 s."""
    site.nodes[0].pxectl("subnet", "set", "lab", "--lease", "20s")
    yield
    site.living()[0].pxectl("subnet", "set", "lab", "--lease", "10m")


def runs(node, client):
    """The lease, if it runs."""
    found = lease(node, client)
    return found if found is not None and found["state"] == "LEASE_BOUND" else None


def test_the_lease_of_who_reads_goes_on_and_ends_after_it(site, short, diskless):  # noqa: F811
    node, client = site.nodes[0], diskless()
    given = runs(node, client)
    extended = wait_for("the lease to be extended twice", lambda: (
        now := runs(node, client)) and int(now["expires_ms"]) > int(given["expires_ms"]) + 20000 and now)
    assert extended["mac"] == client.mac and extended["since_ms"] == given["since_ms"]
    client.reader.end()
    wait_for("the lease to end", lambda: not runs(node, client))


def test_who_waited_for_the_nodes_has_its_lease_again(site, short, diskless):  # noqa: F811
    client = diskless()
    ends_ms = int(runs(site.nodes[0], client)["expires_ms"])
    for node in site.nodes:
        node.kill(signal.SIGKILL)
    wait_for("the lease to be over", lambda: time.time() * 1000 > ends_ms + 1000)
    for node in site.nodes:
        node.start()
    site.wait_serving()
    wait_for("the lease to run again", lambda: runs(site.nodes[0], client))
    client.reader.reads_on("after that")


def test_an_isolated_node_renews_the_fallback_lease_of_a_reader(site, diskless):  # noqa: F811
    survivor, *others = site.nodes
    survivor.pxectl("cluster", "set", "mclt=10s")
    for node in others:
        node.kill(signal.SIGKILL)
    wait_for("the survivor to take all service addresses", lambda: all(site.holders(ip) == [survivor] for ip in ALL))
    client = diskless()
    twice_over = time.monotonic() + 25
    wait_for("twice the time of the lease", lambda: time.monotonic() > twice_over)
    for node in others:
        node.start()
    site.wait_serving()
    assert wait_for("the merged lease", lambda: runs(survivor, client))["mac"] == client.mac
    survivor.pxectl("cluster", "set", "mclt=10m")


def test_no_change_takes_the_root_of_a_running_machine_without_consent(site, diskless):  # noqa: F811
    client = diskless()
    owner = holder(site, ALL[0])
    node = next(other for other in site.nodes if other is not owner)
    wait_for("the other node to know the reader", lambda: read_by(node, client))
    assert client.ip in is_refused(node, "root_in_use", "image", "remove", "root").stderr
    is_refused(node, "root_in_use", "cluster", "set", "nfs=no")
    is_refused(node, "root_in_use", "cluster", "set", f"service={ALL[1]},{ALL[2]}")
    (path := site.dir / "no-nfs.yaml").write_text("cluster: {nfs: no}\n")
    is_refused(node, "root_in_use", "apply", "-f", path)
    client.reader.reads_on("after the refusals")
    # No machine reads from the third address, and the copy of an image has the same files.
    node.pxectl("cluster", "set", f"service={ALL[0]},{ALL[1]}")
    node.pxectl("image", "tag", "root", "copy")
    node.pxectl("image", "remove", "root")
    client.reader.reads_on("from the copy")
    is_refused(node, "root_in_use", "image", "remove", "copy")
