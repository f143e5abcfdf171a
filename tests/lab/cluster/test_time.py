"""Wrong clocks, as deploy/docs/stalled-nodes.md describes them."""

import json
import os
import re
import signal
import struct
import time
from pathlib import Path

import pytest
from conftest import BUILD, finish, make_lab
from test_backup import restore_options

from lab import remove, run, wait_for

DAY = 86400
YEAR = 365 * DAY
NEAR = 600  # seconds; the clocks of these tests are wrong by years


@pytest.fixture
def lab(request):
    name = f"pxk{os.getpid()}"
    try:
        lab = make_lab(name, request.param)
        for node in lab.nodes:
            (node.dir / "run").mkdir(exist_ok=True)
            clock = node.dir / "run" / "clock"
            clock.write_bytes(struct.pack("qq", 0, 1))
            clock.chmod(0o644)
            node.environment = {"LD_PRELOAD": str(Path(BUILD) / "tests" / "set_clock.so"), "PXE_CLOCK": str(clock)}
        yield lab
        finish(lab)
    finally:
        remove(name)


def set_clocks(nodes, offset, synchronised):
    for node in nodes:
        with open(node.environment["PXE_CLOCK"], "r+b") as file:
            file.write(struct.pack("qq", offset, synchronised))


def is_near(ms, offset=0):
    return abs(int(ms) / 1000 - time.time() - offset) < NEAR


def wait_time(lab, offset):
    for node in lab.nodes:
        wait_for(f"the time of {node.name} to follow", lambda n=node: is_near(n.status()["cluster_ms"], offset))


def add_pool(node):
    node.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "1h")
    node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")


def clock_warnings(node):
    return [text for text in node.status()["warnings"] if "clock" in text]


def api(lab, node, token, path, *options):
    """The response, by a client that has the right time and verifies the certificate; "" if that fails."""
    (lab.dir / "ca.pem").write_text(wait_for("the authority", lambda: node.pxectl("cluster", "ca", check=False).stdout))
    return node.exec("curl", "-sf", "--noproxy", "*", "--cacert", lab.dir / "ca.pem", "-H", f"Authorization: Bearer {token}", *options,
                     f"https://{node.ip}:7443/api/v1/{path}", check=False).stdout


def add_key(node, name):
    return node.pxectl("key", "add", name, "--role", "operator", "--expires", "90d").stdout.split()[0]


@pytest.mark.full
@pytest.mark.parametrize("lab", [3], indirect=True, scope="function")
def test_a_start_with_wrong_clocks_ends_no_lease_and_no_key(lab):
    lab.form()
    node = lab.nodes[0]
    add_pool(node)
    token = add_key(node, "robot")
    ip = lab.client("c1", "52:54:00:79:00:01").udhcpc()["ip"]
    for each in lab.nodes:
        each.kill(signal.SIGTERM)
    set_clocks(lab.nodes, YEAR, False)
    for each in lab.nodes:
        each.start()
    wait_time(lab, YEAR)
    node.pxectl("cluster", "set", "api=on")
    wait_for("the authority", lambda: node.pxectl("cluster", "ca", check=False).stdout)

    set_clocks([node], 0, True)
    wait_for("the difference to be reported", lambda: any(re.search(f"node {node.name} is 36[45]d.* behind", text) for text in clock_warnings(node)))
    [line] = [line for line in node.pxectl("doctor", check=False).stdout.splitlines() if line.split()[1:2] == ["clock"]]
    assert re.match(r"warn +clock +differs from the cluster's time by 36[45]d", line), line
    set_clocks(lab.nodes, 0, True)
    wait_time(lab, 0)
    wait_for("the warnings to end", lambda: not clock_warnings(node))
    [lease] = json.loads(wait_for("the API to accept the key", lambda: api(lab, node, token, "leases")))["leases"]
    assert lease["ip"] == ip and lease["state"] == "LEASE_BOUND" and is_near(lease["expires_ms"], 3600)
    assert all(is_near(entry["at_ms"]) for entry in node.json("audit", "list")["entries"])


@pytest.mark.full
@pytest.mark.parametrize("lab, year", [(1, 1970), (1, 2110), (1, 12000)], indirect=["lab"])
def test_a_cluster_that_was_created_with_a_wrong_clock_shows_real_times(lab, year):
    [node] = lab.nodes
    set_clocks(lab.nodes, (year - 1970) * YEAR - int(time.time()), False)
    lab.form()
    add_pool(node)
    node.pxectl("cluster", "set", "api=on")
    node.pxectl("cluster", "token", "create")
    wait_for("the authority", lambda: node.pxectl("cluster", "ca", check=False).stdout)
    set_clocks(lab.nodes, 0, True)
    wait_time(lab, 0)
    assert abs(int(node.status()["time_offset_ms"])) > YEAR * 1000

    token = add_key(node, "robot")
    ip = lab.client("c1", "52:54:00:79:00:01").udhcpc()["ip"]
    assert is_near(node.json("key", "list")["operators"][0]["expires_ms"], 90 * DAY)
    assert is_near(json.loads(wait_for("the API", lambda: api(lab, node, token, "leases")))["leases"][0]["expires_ms"], 3600)
    assert is_near(node.json("cluster", "token", "create")["expires_ms"], 3600)
    assert is_near(node.json("audit", "list", "--since", "1h")["entries"][-1]["at_ms"])
    assert is_near(json.loads(node.pxectl("-o", "json", "boot", "log", "52:54:00:79:00:01").stdout.splitlines()[-1])["at_ms"])
    node.pxectl("backup", "create", lab.dir / "backup.pxb")
    header = node.json("backup", "list", lab.dir)["backups"][0]["header"]
    assert is_near(header["created_ms"]) and is_near(header["stamp_ms"])
    node.pxectl("lease", "release", ip, "--yes")
    assert "LEASE_BOUND" not in [lease["state"] for lease in node.json("lease", "list")["leases"]]

    set_clocks(lab.nodes, 91 * DAY, True)
    wait_time(lab, 91 * DAY)
    assert "expired" in node.pxectl("key", "list").stdout
    wait_for("the API to refuse the key", lambda: run(
        "ip", "netns", "exec", node.ns, "curl", "-sk", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}",
        "-H", f"Authorization: Bearer {token}", f"https://{node.ip}:7443/api/v1/leases").stdout == "401")


@pytest.mark.full
@pytest.mark.parametrize("lab", [1], indirect=True, scope="function")
def test_the_uptime_of_its_host_does_not_shorten_the_wait_after_a_restore(lab):
    """The backup is three days old, and the new host's clock is not synchronised."""
    [node] = lab.nodes
    set_clocks(lab.nodes, -3 * DAY, True)
    lab.form()
    add_pool(node)
    node.pxectl("host", "add", "printer", "--mac", "52:54:00:6c:00:01", "--lease", "2d")
    node.pxectl("backup", "create", lab.dir / "backup.pxb")
    node.kill(signal.SIGTERM)
    node.wipe()
    Path(node.environment["PXE_CLOCK"]).write_bytes(struct.pack("qq", 0, 0))
    node.exec("env", *(f"{name}={value}" for name, value in node.environment.items()), node.bin / "ctl" / "pxectl", "--dir", node.conf,
              "backup", "restore", lab.dir / "backup.pxb", "--node-name", node.name, *restore_options(node))
    node.start()
    wait_time(lab, 0)
    status = node.status()
    assert int(status["unknown_until_ms"]) - int(status["cluster_ms"]) > (2 * DAY - NEAR) * 1000, "the longest lease is a host's"


@pytest.mark.full
@pytest.mark.parametrize("lab", [2], indirect=True, scope="function")
def test_dates_follow_clocks_that_disagree_but_are_all_ahead(lab):
    lab.form()
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
        set_clocks([node], 3 * DAY + 10 * node.number, False)
    for node in lab.nodes:
        node.start()
    wait_time(lab, 3 * DAY)


@pytest.mark.full
@pytest.mark.parametrize("lab", [1], indirect=True, scope="function")
def test_a_directory_can_be_pushed_again_after_the_clock_was_corrected(lab, tmp_path):
    [node] = lab.nodes
    lab.form()
    digests = set()
    for number in range(3):
        (tmp_path / "file").write_text(f"version {number}")
        node.pxectl("image", "push", "tree", tmp_path)
        digests.add(node.json("image", "list")["images"][0]["current_digest"])
        set_clocks(lab.nodes, -DAY, True)
        wait_time(lab, -DAY)
    assert len(digests) == 3


@pytest.mark.full
@pytest.mark.parametrize("lab", [1], indirect=True, scope="function")
def test_the_option_for_new_machines_spares_a_site_that_was_rebuilt_long_ago(lab, tmp_path):
    lab.form()
    node, path, option = lab.nodes[0], tmp_path / "rack.yaml", "--arm-after-restore"
    path.write_text('version: 1\nhosts:\n  - {name: f1, mac: "52:54:00:5e:01:01", once: {profile: menu, serial: 2}}\n')
    assert option in node.pxectl("apply", "-f", path).stderr
    set_clocks(lab.nodes, 60 * DAY, True)
    wait_time(lab, 60 * DAY)
    for words in [], [option]:
        done = node.pxectl("apply", "-f", path, *words)
        assert "0 changes" in done.stdout and "serial" not in done.stdout + done.stderr, done
    path.write_text(path.read_text().replace("serial: 2", "serial: 3"))
    node.pxectl("apply", "-f", path, "--yes")
    assert node.json("boot", "show", "f1")["phase"] == "PHASE_ARMED"
