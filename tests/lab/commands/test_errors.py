"""What is wrong is said in one clear line with what to do, and the exit code is not zero."""

import os
import re
import shutil
import socket
import subprocess

import pytest
from conftest import finish, make_lab

from lab import PATIENCE, remove, run, wait_for


@pytest.fixture(scope="module")
def lab(request):
    """One formed node, a second namespace without a node."""
    name = f"pxe{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        first = lab.nodes[0]
        first.pxectl("cluster", "init", "--name", "lab", "--interface", "eth0", "--node-name", first.name,
                     "--data", first.dir / "data", "--socket", first.dir / "run" / "api.sock", "--no-start")
        first.start()
        yield lab
        finish(lab)
    finally:
        remove(name)


def pxed(node, *args):
    return node.exec(node.lab.bin / "node" / "pxed", "--dir", node.conf, *args, check=False)


def one_line(done, *words):
    lines = [line for line in done.stderr.splitlines() if line.strip()]
    assert done.returncode != 0, done
    assert len(lines) <= 3, done.stderr
    for word in words:
        assert re.search(word, done.stderr, re.I), f"no {word!r} in {done.stderr!r}"


def edit(node, key, value):
    path = node.conf / "node.yaml"
    text = path.read_text()
    changed = re.sub(rf"(?m)^{key}:.*$", f"{key}: {value}", text)
    assert changed != text
    path.write_text(changed)
    return text


@pytest.fixture
def stopped(lab):
    """The node is down and its node.yaml may be edited; it runs again, with the old file, after the test."""
    node = lab.nodes[0]
    before = (node.conf / "node.yaml").read_text()
    node.kill(15)
    yield node
    (node.conf / "node.yaml").write_text(before)
    node.start()


def test_missing_configuration_says_how_to_begin(lab):
    one_line(pxed(lab.nodes[1]), "node.yaml", "cluster create|cluster join")


def test_a_state_elsewhere_gets_the_drop_in_that_the_unit_needs(lab):
    """On a machine with the unit: its /etc and /srv stand in for this one's."""
    other = lab.nodes[1]
    machine = other.dir / "machine"
    units = machine / "etc" / "systemd" / "system"
    for path in (units, machine / "srv"):
        path.mkdir(parents=True)
    (units / "pxecluster.service").touch()
    script = f'mount --bind {machine}/etc /etc && mount --bind {machine}/srv /srv && exec "$@"'
    done = other.exec("unshare", "-m", "sh", "-c", script, "sh", lab.bin / "ctl" / "pxectl", "cluster", "init", "--name", "lab",
                      "--interface", "eth0", "--dhcp", "off", "--no-start", "--data", "/srv/pxe", "--socket", other.dir / "s")
    assert "pxecluster.service.d/data.conf lets the unit write to /srv/pxe" in done.stderr
    assert (units / "pxecluster.service.d" / "data.conf").read_text() == '[Service]\nReadWritePaths="-/srv/pxe"\n'


def test_a_node_is_called_as_it_was_typed_or_not_made(lab):
    """Whichever option says its name; --node, which names a node to ask elsewhere, too."""
    other = lab.nodes[1]
    words = ("cluster", "init", "--name", "lab", "--interface", "eth0", "--dhcp", "off", "--no-start")
    for number, option in enumerate(("--node-name", "--name-node", "--node")):
        base = other.dir / f"called{number}"
        done = other.exec(lab.bin / "ctl" / "pxectl", "--dir", base / "etc", *words, "--data", base / "data", "--socket", base / "s", option, "boot7")
        assert "created, node boot7" in done.stdout and "name: boot7" in (base / "etc" / "node.yaml").read_text()
    base = other.dir / "called"
    done = other.exec(lab.bin / "ctl" / "pxectl", "--dir", base, *words, "--data", base, "--node-name", "boot7", "--name-node", "boot8", check=False)
    assert done.returncode == 2 and "'boot7' and 'boot8'" in done.stderr and not base.exists()


def test_a_daemon_that_ends_while_pxectl_greets_it_is_not_said_to_have_another_key(stopped):
    path = stopped.dir / "run" / "api.sock"
    path.unlink(missing_ok=True)
    with socket.socket(socket.AF_UNIX) as dying:
        dying.bind(str(path))
        dying.listen()
        dying.settimeout(60)
        asking = subprocess.Popen(["ip", "netns", "exec", stopped.ns, stopped.bin / "ctl" / "pxectl", "--dir", stopped.conf, "status"],
                                  stderr=subprocess.PIPE, text=True)
        connection = dying.accept()[0]
        connection.recv(1)
    connection.close()
    said = asking.communicate(timeout=PATIENCE)[1]
    assert asking.returncode == 3 and "API key" not in said, said


def test_missing_interface(stopped):
    edit(stopped, "interface", "eth9")
    one_line(pxed(stopped), "eth9")


def test_unknown_key_in_node_yaml(stopped):
    path = stopped.conf / "node.yaml"
    path.write_text(path.read_text() + "intreface: eth0\n")
    one_line(pxed(stopped), r"node.yaml:\d+", "interface")


def test_busy_port_names_its_holder(stopped):
    holder = subprocess.Popen(["ip", "netns", "exec", stopped.ns, "/usr/bin/python3", "-m", "http.server", "80"],
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for("the other server", lambda: ":80 " in stopped.exec("ss", "-ltn").stdout)
        stopped.start()
        stopped.wait_logged("HTTP port 80 is in use by a process of user root")
        assert "in use by python3" in stopped.pxectl("doctor", check=False).stdout
        assert stopped.kill(15) == 0
    finally:
        holder.kill()
        holder.wait()


def test_busy_dhcp_port_with_a_service_address(lab, request):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "dhcp=on", "service=10.77.0.50")
    wait_for("the service address", lambda: lab.holders("10.77.0.50"))
    stopped = request.getfixturevalue("stopped")
    bind = "import socket, sys; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 67)); sys.stdin.read()"
    with subprocess.Popen(["ip", "netns", "exec", stopped.ns, "/usr/bin/python3", "-c", bind], stdin=subprocess.PIPE):
        wait_for("the other server", lambda: ":67 " in stopped.exec("ss", "-lun").stdout)
        done = pxed(stopped)
    one_line(done, "port 67", "python3")
    assert done.returncode > 0, "it ended by a signal"


def test_second_daemon_on_the_same_data(lab):
    one_line(pxed(lab.nodes[0]), "in use")


def test_damaged_key_file(stopped):
    path = stopped.conf / "keys" / "node.key_secret"
    before = path.read_text()
    path.write_text("nonsense")
    try:
        one_line(pxed(stopped), "node.key")
    finally:
        path.write_text(before)


def test_state_that_is_gone_is_not_made_anew(lab, stopped, monkeypatch):
    """An empty data directory never becomes a second cluster of the same name."""
    data = stopped.dir / "data"
    kept = stopped.dir / "data.kept"
    data.rename(kept)
    data.mkdir()
    try:
        one_line(pxed(stopped), "is not mounted", f"pxectl node remove {stopped.name} --force", "cluster token create",
                 f"move {stopped.conf} and {data} away", "pxectl cluster join TOKEN")
        counted = stopped.dir / "run" / "counted"
        counted.mkdir()
        said = [stopped.exec("env", f"RUNTIME_DIRECTORY={counted}", lab.bin / "node" / "pxed", "--dir", stopped.conf, check=False).stderr
                for _ in range(2)]
        assert "retrying in" not in said[0] and "start attempt 2 failed; retrying in 1 s" in said[1], said
    finally:
        shutil.rmtree(data)
        kept.rename(data)
    monkeypatch.setenv("RUNTIME_DIRECTORY", str(counted))
    stopped.start()
    assert not list(counted.iterdir()), "it runs: the next failure is the first"
    stopped.kill(15)


def test_unwritable_data_directory(stopped):
    edit(stopped, "data", "/proc/nowhere")
    one_line(pxed(stopped), "/proc/nowhere")


def test_full_disk_stops_the_node_and_loses_nothing(lab, stopped):
    """On a small disk that fills up, the daemon stops with a clear line; with room again, all acknowledged changes are there."""
    small = stopped.dir / "small"
    small.mkdir()
    kept = stopped.dir / "data"
    image = stopped.dir / "disk.img"
    run("truncate", "-s", "24M", image)
    run("mkfs.ext4", "-q", "-m", "0", image)
    run("mount", "-o", "loop", image, small)
    try:
        run("cp", "-a", f"{kept}/.", small)
        edit(stopped, "data", small)
        stopped.start()
        run("sh", "-c", f"head -c 100M /dev/zero > {small}/ballast", check=False)
        acknowledged = []
        for number in range(400):
            done = stopped.pxectl("host", "add", f"h{number}", "--mac", f"52:54:00:66:{number // 256:02x}:{number % 256:02x}",
                                  check=False)
            if done.returncode != 0:
                break
            acknowledged.append(f"h{number}")
        (small / "ballast").unlink()
        if stopped.alive():
            stopped.kill(15)
        else:
            assert re.search("no space|full|disk", stopped.tail(40), re.I), stopped.tail(40)
            stopped.process = None
        stopped.start()
        names = {host["name"] for host in stopped.json("host", "list").get("hosts", [])}
        assert set(acknowledged) <= names
        stopped.kill(15)
    finally:
        if stopped.alive():
            stopped.kill(9)
        run("umount", "-l", small, check=False)
