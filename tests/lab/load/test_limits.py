"""The everyday commands on a site that has all the large limits of deploy/docs/figures.md together. The tests share the site, and run in order."""

import json
import os
import re
import subprocess
import time

import pytest

from conftest import ROOT, finish, make_lab
from lab import remove, spawn, wait_for
from limits_site import FIRMWARE, IPXE, LARGE, LIMITS, SMALL, SPARE_LEASES, LimitsSite, ip_of, mac_of, name_of, profile_of

pytestmark = pytest.mark.full

LAST = LIMITS["hosts"] - 1
SEEN = 10_000  # hosts; as many as the limit of unknown machines
UNKNOWN = 400_000  # numbers from here on have no host and no lease
REFUSED = 9
DEFAULT_TIME_LIMIT_S = 10  # of a request of pxectl


@pytest.fixture(scope="module")
def lab():
    name = f"pxl{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(scope="module")
def site(lab):
    site = LimitsSite(lab)
    site.build()
    with site.relay:
        yield site


def limits(node):
    return {limit["name"]: limit for limit in node.status()["limits"]}


def metrics(site, name):
    return dict(re.findall(rf'^pxecluster_{name}{{\w+="([^"]*)".*}} (\d+)$', site.http("/metrics")[1], re.MULTILINE))


def boot(site, number, wanted):
    """Until the host's script has this text. A change reaches the scripts when the node has written it to disk."""
    assert site.lease(number, FIRMWARE)["ip"] == site.lease(number, IPXE)["ip"] == ip_of(number)
    wait_for(f"a script with '{wanted}'", lambda: wanted in site.http(f"/boot/{mac_of(number).replace(':', '-')}.ipxe", ip_of(number))[1])


def test_the_manual_states_every_limit(site):
    figures = (ROOT / "deploy" / "docs" / "figures.md").read_text()
    stated = {name: int(number.replace(" ", "")) for number, name in re.findall(r"^\|[^|]*\| (\d[\d ]*)[^|]*\| `(\w+)` \|", figures, re.MULTILINE)}
    actual = {name: int(limit["max"]) for name, limit in limits(site.node).items() if not name.startswith("neighbours")}  # the host sets these
    assert actual == {name: stated[name] for name in stated.keys() - {"leases_with_derived"}}  # the site has no IPv6 subnet
    assert LIMITS.items() <= actual.items()


def test_health_warns_of_each_limit_and_more_is_refused(site):
    node = site.node
    used = {**LIMITS, "leases": LIMITS["leases"] - SPARE_LEASES}
    near = {name: limit for name, limit in limits(node).items() if limit["warning"]}
    assert {name: int(limit["used"]) for name, limit in near.items()} == used
    texts = [limit["warning"] for limit in near.values()]
    health = node.pxectl("health")
    assert health.stdout == "healthy\n" and health.stderr.splitlines() == [f"warning: {text}" for text in texts]
    assert node.json("health")["warnings"] == texts
    status, doctor = node.pxectl("status").stdout, node.pxectl("doctor", check=False).stdout
    assert all(text in status and text[:40] in doctor for text in texts)
    wait_for("the metrics", lambda: {name: str(count) for name, count in used.items()}.items() <= metrics(site, "limit_used").items())
    assert metrics(site, "limit_max")["hosts"] == str(LIMITS["hosts"])
    assert len(metrics(site, "pool_used_addresses")) == len(node.status()["pools"]) == LIMITS["pools"]

    for words in (f"host add more --mac {mac_of(UNKNOWN)}", "subnet add more 192.0.2.0/24", "profile add more --image tiny --kernel vmlinuz",
                  "group add more", f"pool add more --subnet large --range {LARGE[-9]}-{LARGE[-8]}"):
        done = node.pxectl(*words.split(), check=False)
        assert done.returncode == REFUSED and "limit" in done.stderr, done


def test_lists_are_complete(site):
    for kind in ("host", "subnet", "pool", "profile", "group"):
        assert len(site.node.pxectl("-o", "name", kind, "list").stdout.split()) == LIMITS[f"{kind}s"]
    assert len(site.node.pxectl("-o", "name", "lease", "list").stdout.split()) == LIMITS["leases"] - SPARE_LEASES
    assert ip_of(LAST) in site.node.pxectl("host", "show", name_of(LAST)).stdout
    assert mac_of(LAST) in site.node.pxectl("lease", "show", ip_of(LAST)).stdout


def test_the_export_and_a_backup_hold_the_whole_site(site):
    node, file = site.node, site.lab.dir / "export.yaml"
    file.write_text(node.pxectl("export").stdout)
    assert name_of(LAST) in file.read_text() and node.pxectl("diff", "-f", file).returncode == 0
    backup = node.json("backup", "create", site.lab.dir / "limits.pxb")
    assert (int(backup["hosts"]), int(backup["leases"])) == (LIMITS["hosts"], LIMITS["leases"] - SPARE_LEASES)


def test_a_backup_may_take_longer_than_the_default_time_limit(site):
    node, file = site.node, site.lab.dir / "slow.pxb"
    words = ["ip", "netns", "exec", node.ns, node.bin / "ctl/pxectl", "--dir", node.conf, "backup", "create", "-"]
    with spawn(words, stdout=subprocess.PIPE) as backup:
        first = backup.stdout.read(1)
        time.sleep(DEFAULT_TIME_LIMIT_S + 1)  # the slow reader is the subject of the test
        file.write_bytes(first + backup.stdout.read())
    assert backup.returncode == 0
    assert node.json("backup", "inspect", file)["cluster"] == "limits"  # it refuses an incomplete file


def test_a_host_is_changed_and_boots(site):
    node, name = site.node, name_of(LAST - 1)
    node.pxectl("host", "remove", name)
    node.pxectl("host", "add", "replacement", "--mac", mac_of(LAST - 1), "--ip", ip_of(LAST - 1))
    node.pxectl("host", "rename", "replacement", name)
    node.pxectl("host", "set", name, "--profile", profile_of(7))
    assert profile_of(7) in node.pxectl("boot", "explain", name).stdout
    boot(site, LAST - 1, f"profile={profile_of(7)}")
    wait_for("the boot history", lambda: profile_of(7) in node.pxectl("boot", "history", name).stdout)


def test_a_rollout_installs_a_host(site):
    node, number = site.node, LAST - 2
    node.pxectl("boot", "once", name_of(number), "install", "--detach", "--yes")
    wait_for("the host to be armed", lambda: node.pxectl("boot", "show", name_of(number), check=False).returncode == 0)
    boot(site, number, "/phone-home/")
    assert site.http(f"/phone-home/{mac_of(number)}?status=ok", ip_of(number)) == (200, "ok\n")
    node.pxectl("rollout", "show", "1", "--wait")
    assert node.json("boot", "show", name_of(number))["state"] == "ONCE_DONE"


def test_many_hosts_leave_room_for_an_inspection_and_an_unknown_machine(site):
    node = site.node
    site.see([*range(SEEN), LAST, UNKNOWN])
    assert node.pxectl("-o", "name", "machine", "list", "--unknown").stdout.split() == [mac_of(UNKNOWN)]
    assert len(node.json("machine", "list")["machines"]) == SEEN + 4
    boots = node.json("boot", "history", "--limit", "8192")["boots"]  # the node sends them in several pieces
    assert len(boots) == len({(boot["mac"], boot["started_ms"]) for boot in boots}) == 8192

    site.push("agent", "vmlinuz", "agent.img")
    node.pxectl("profile", "remove", "install")
    node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    node.pxectl("boot", "once", name_of(LAST), "inspect")
    boot(site, LAST, "agent.img")
    assert site.http(f"/@hardware/{mac_of(LAST)}", ip_of(LAST), json.dumps({"vendor": "Example", "serial": "S99999"})) == (200, "ok\n")
    assert node.json("machine", "show", name_of(LAST))["hardware"]["serial"] == "S99999"


def test_health_fails_when_the_last_link_is_full(site):
    node, subnet = site.node, f"s{len(SMALL) - 1:04}"
    pools = [pool for pool in node.status()["pools"] if pool["subnet"] == subnet]
    for place, pool in enumerate(pools):
        ip = SMALL[-1][200 + place * 769]
        node.pxectl("pool", "set", pool["name"], "--range", f"{ip}-{ip}")
    assert node.pxectl("health").stdout == "healthy\n"
    numbers = [n for n in range(UNKNOWN + 1, UNKNOWN + 5 * len(SMALL)) if n % len(SMALL) == len(SMALL) - 1][:len(pools)]
    assert all(site.lease(number, {})["type"] == "ack" for number in numbers)
    health = node.pxectl("health", check=False)
    assert health.returncode == 1 and f"pool {pools[-1]['name']} is full" in health.stdout
    node.pxectl("pool", "set", pools[-1]["name"], "--range", f"{ip}-{ip + 9}")
    assert node.pxectl("health").stdout == "healthy\n"


def test_health_fails_at_the_limit_of_leases(site):
    node, first = site.node, LIMITS["leases"] - SPARE_LEASES
    site.lease(UNKNOWN, {})  # it has only an offer, which would expire
    site.import_leases(range(first, first + LIMITS["leases"] - int(limits(node)["leases"]["used"])))
    health = node.pxectl("health", check=False)
    assert health.returncode == 1 and health.stdout.startswith("the cluster has 300000 of at most 300000 leases: new machines get no address")
    assert [problem["kind"] for problem in node.status()["problems"]] == ["limit"]
    assert site.lease(LAST, {})["ip"] == ip_of(LAST)
