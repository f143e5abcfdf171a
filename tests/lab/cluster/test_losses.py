"""Small clusters lose a database: the advice can be followed, and no key comes back to life. A stalled node is not taken for a foreign one."""

import contextlib
import ctypes
import os
import signal
import subprocess
import sys

import pytest
from conftest import finish, make_lab
from test_backup import restore_options
from test_keys import Person, new_token

from lab import remove, wait_for

pytestmark = pytest.mark.full

PTRACE_SEIZE, PTRACE_INTERRUPT, PTRACE_DETACH = 0x4206, 0x4207, 17
OTHER_KEY = "different API key"


@pytest.fixture
def lab(request):
    name = f"pxl{os.getpid()}"
    try:
        lab = make_lab(name, request.param)
        lab.form()
        yield lab
        finish(lab)
    finally:
        remove(name)


def corrupt(node):
    """Returns the advice of doctor. Without its rescue file, the node cannot heal itself."""
    node.kill(signal.SIGTERM)
    (node.dir / "data/state.mdb/rescue").unlink(missing_ok=True)
    with open(node.dir / "data/state.mdb/data.mdb", "r+b") as database:
        size = database.seek(0, os.SEEK_END)
        database.seek(8192)
        database.write(bytes(size - 8192))
    node.start(wait=False)
    node.process.wait()
    node.kill()
    return next(line for line in node.pxectl("doctor", check=False).stdout.splitlines() if "corrupt" in line)


def start_alone(node):
    node.start()
    wait_for("it to lead", lambda: node.json("status")["leader"] == node.name)


def api_status(node, token):
    """The HTTP status, or None while the API does not answer."""
    done = node.exec("curl", "-sk", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", "-H", f"Authorization: Bearer {token}",
                     f"https://{node.ip}:7443/api/v1/me", check=False)
    return int(done.stdout) or None


@pytest.mark.parametrize("lab", [1], indirect=True)
def test_the_only_node_is_restored_and_its_keys_wait_for_an_admin(lab):
    [node] = lab.nodes
    node.pxectl("cluster", "set", "api=on")
    gone, kept = new_token(node, "gone", "--role", "admin"), new_token(node, "kept", "--role", "viewer", "--expires", "1h")
    before = node.json("key", "show", "kept")
    node.pxectl("backup", "create", lab.dir / "lab.pxb")
    node.pxectl("key", "revoke", "gone")
    advice = corrupt(node)
    assert "pxectl backup restore" in advice and advice.endswith("'pxectl cluster join TOKEN'"), advice

    node.wipe()
    node.pxectl("backup", "restore", lab.dir / "lab.pxb", "--silent", *restore_options(node))
    start_alone(node)
    assert wait_for("the API", lambda: api_status(node, gone)) == 401
    for report in ("status", "doctor"):
        assert "pxectl key confirm" in node.pxectl(report, check=False).stdout
    node.pxectl("key", "set", "gone", "--expires", "1d")
    node.pxectl("key", "confirm", "kept")
    assert (api_status(node, gone), api_status(node, kept)) == (401, 200)
    assert node.json("key", "show", "kept") == before


@pytest.mark.parametrize("lab", [3], indirect=True)
def test_one_of_three_nodes_is_recovered_and_its_keys_and_tokens_are_refused(lab):
    survivor, lost, third = lab.nodes
    wait_for("three voters", lambda: int(survivor.json("status")["voters"]) == 3)
    survivor.pxectl("subnet", "add", "lab", "10.77.0.0/24")
    survivor.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
    client = lab.client("desk", "52:54:00:77:00:01")
    client.udhcpc()
    anna = Person(lab, client, "anna")
    anna.pxectl("context", "add", "lab", new_token(survivor, "anna", "--role", "admin"))
    token = survivor.json("cluster", "token", "create")["token"]
    lab.wait_equal()
    third.kill()
    assert "pxectl cluster recover" in corrupt(lost)
    survivor.wait_no_quorum()
    for words in (["doctor"], ["node", "remove", lost.name, "--yes"]):
        done = survivor.pxectl(*words, check=False)
        assert "cluster recover" in done.stdout + done.stderr and f"remove {lost.name} --force\n" not in done.stdout + done.stderr, done

    survivor.kill(signal.SIGKILL)
    survivor.pxectl("cluster", "recover", "--yes")
    start_alone(survivor)
    for words in (["status"], ["key", "confirm", "anna"]):
        done = anna.pxectl(*words, check=False)
        assert done.returncode == 5 and "suspended" in done.stderr, done
    survivor.pxectl("key", "confirm", "anna")
    anna.pxectl("key", "list")
    lost.wipe()
    done = lost.pxectl("cluster", "join", token, *restore_options(lost), check=False)
    assert done.returncode == 5, done
    lab.nodes.remove(third)
    lab.join(lost)
    lab.wait_equal()


@contextlib.contextmanager
def loop_held(node):
    """Stops only the main thread, so the others still accept connections."""
    libc = ctypes.CDLL(None)
    assert libc.ptrace(PTRACE_SEIZE, node.process.pid, None, None) == 0
    try:
        assert libc.ptrace(PTRACE_INTERRUPT, node.process.pid, None, None) == 0
        os.waitpid(node.process.pid, 0)
        yield
    finally:
        libc.ptrace(PTRACE_DETACH, node.process.pid, None, None)


PROXY_WITHOUT_NODE = """
import socket
server = socket.create_server(("", 7999))
print(flush=True)
while True:
    server.accept()[0].close()
"""


@pytest.mark.parametrize("lab", [1], indirect=True)
def test_only_a_node_with_another_key_is_said_to_have_one(lab):
    [node] = lab.nodes
    client = lab.client("desk", "52:54:00:77:00:01")
    client.run("ip", "addr", "add", "10.77.0.201/24", "dev", "eth0")
    anna = Person(lab, client, "anna")
    anna.pxectl("context", "add", "lab", new_token(node, "anna", "--role", "viewer"))
    done = anna.pxectl("--server-key", anna.pxectl("context", "key").stdout.strip(), "status", check=False)
    assert done.returncode == 3 and OTHER_KEY in done.stderr, done

    with loop_held(node):
        done = anna.pxectl("status", check=False)
    assert done.returncode == 3 and "does not answer" in done.stderr and "key" not in done.stderr, done

    with subprocess.Popen(["ip", "netns", "exec", node.ns, sys.executable, "-c", PROXY_WITHOUT_NODE], stdout=subprocess.PIPE) as proxy:
        try:
            proxy.stdout.readline()
            node.kill(signal.SIGKILL)
            done = anna.pxectl("--endpoint", f"{node.ip}:7999", "status", check=False)
        finally:
            proxy.kill()
    assert done.returncode == 3 and "does not answer" in done.stderr and "key" not in done.stderr, done
