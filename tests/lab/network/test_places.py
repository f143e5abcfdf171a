"""More machines keep their HTTP connections than a node has places for: whoever comes is served all the same."""

import subprocess

import pytest

from lab import PREFIX, run

pytestmark = pytest.mark.full
ADDRESSES = [f"{PREFIX}.{number}" for number in range(231, 240)]
EACH = 480  # a node allows 512 of one address
KEEP = """
import resource, socket, sys
node, each, *addresses = sys.argv[1:]
resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
kept = []
for address in addresses:
    for _ in range(int(each)):
        kept.append(socket.create_connection((node, 80), 20, (address, 0)))
        kept[-1].sendall(b"GET / HTTP/1.1\\r\\nHost: x\\r\\n\\r\\n")
        assert kept[-1].recv(4096).startswith(b"HTTP/1.1 200 ")
print("kept", flush=True)
sys.stdin.read()
"""


@pytest.fixture
def crowded(healthy):
    """Connections of nine machines that have asked once, and rest."""
    node, crowd = healthy.nodes[0], healthy.client("crowd", "52:54:00:79:02:01")
    for address in ADDRESSES:
        run("ip", "-n", crowd.ns, "addr", "add", f"{address}/24", "dev", "eth0")
    process = subprocess.Popen(crowd.isolated("/usr/bin/python3", "-c", KEEP, node.ip, EACH, *ADDRESSES),
                               stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
    try:
        assert process.stdout.readline() == "kept\n"
        yield node
    finally:
        process.communicate()


def test_the_longest_idle_gives_way_and_the_operator_is_told(healthy, crowded, client):
    client.udhcpc()
    for _ in range(20):
        assert "boot server" in client.run("curl", "-sS", "-f", f"http://{crowded.ip}/").stdout
    crowded.wait_logged("HTTP: connection limit reached")
    assert "connection limit reached" in crowded.pxectl("--node", crowded.name, "status").stdout
    done = crowded.pxectl("--node", crowded.name, "doctor", check=False)
    assert done.returncode == 1 and "connection limit reached" in done.stdout, done.stdout
