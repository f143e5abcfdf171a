"""A plan that is too large for one commit is validated as a whole, and reports exactly how far it came."""

import fcntl
import ipaddress
import json
import os
import re
import signal
import subprocess

import pytest

from lab import PATIENCE

pytestmark = pytest.mark.full

HOSTS = 3000  # in 47 steps, whose reports do not fit into a pipe of one page


def mac(number):
    return f"52:54:02:00:{number >> 8:02x}:{number & 255:02x}"


def hosts(count=HOSTS):
    return [{"name": f"s{number:04}", "mac": mac(number)} for number in range(count)]


def write(path, **sections):
    path.write_text(json.dumps({"version": 1, "name": "steps", **sections}, indent=1))
    return path


def revision(node):
    return node.json("host", "list")["revision"]


def names(node):
    return [host["name"] for host in node.json("host", "list").get("hosts", [])]


@pytest.fixture
def node(healthy, tmp_path):
    yield healthy.nodes[1]
    healthy.nodes[1].pxectl("apply", "-f", write(tmp_path / "empty.yaml"), "--prune", "--allow-empty", "--yes")


def test_prune_replaces_a_subnet_by_one_that_overlaps_it(node, tmp_path):
    def site(name, cidr):
        return write(tmp_path / "site.yaml", subnets=[{"name": name, "cidr": cidr, "pools": [{"range": "10.91.0.10-10.91.0.20"}]}],
                     hosts=[{"name": "stays", "mac": mac(1), "ip": "10.91.0.50"}])

    def subnets():
        return {one["name"] for one in node.json("subnet", "list")["subnets"]} - {"lab"}

    node.pxectl("apply", "-f", site("old", "10.91.0.0/24"))
    assert node.pxectl("apply", "-f", site("new", "10.91.0.0/23"), check=False).returncode == 2 and subnets() == {"old"}
    node.pxectl("apply", "-f", site("new", "10.91.0.0/23"), "--prune", "--yes")
    assert subnets() == {"new"} and node.json("host", "show", "stays")["ip"] == "10.91.0.50"
    # A lease belongs to its subnet, so it keeps that subnet from being replaced.
    (tmp_path / "leases").write_text("0 52:54:00:9a:00:04 10.91.0.10 busy *\n")
    node.pxectl("lease", "import", tmp_path / "leases", "--from", "dnsmasq")
    refused = node.pxectl("apply", "-f", site("third", "10.91.0.0/24"), "--prune", "--yes", check=False)
    assert refused.returncode != 0 and "keep the name new" in refused.stderr and subnets() == {"new"}, refused
    node.pxectl("subnet", "remove", "new", "--force")
    node.pxectl("apply", "-f", site("third", "10.91.0.0/24"), "--prune", "--yes")
    assert subnets() == {"third"}
    node.pxectl("subnet", "remove", "third", "--force")


def test_an_address_that_was_chosen_from_a_pool_is_not_mentioned_again(node, tmp_path):
    def kinds(ip):
        site = write(tmp_path / "site.yaml", hosts=[{"name": "chosen", "mac": mac(2), "ip": ip}])
        return [one["kind"] for one in node.json("diff", "-f", site, check=False)["warnings"]]

    node.pxectl("host", "add", "chosen", "--mac", mac(2), "--ip", "auto")
    ip = node.json("host", "show", "chosen")["ip"]
    same, other = kinds(ip), kinds(str(ipaddress.ip_address(ip) - 1))
    node.pxectl("host", "remove", "chosen")
    assert (same, other) == ([], ["address_in_pool"])


def test_a_refused_plan_changes_nothing_at_any_size(node, tmp_path):
    site, leases, files = tmp_path / "site.yaml", tmp_path / "leases", tmp_path / "files"
    subnets = [{"name": f"n{i}", "cidr": f"10.90.{i}.0/24", "pools": [{"range": f"10.90.{i}.10-10.90.{i}.20"}]} for i in range(70)]
    before = revision(node)
    assert "steps" not in node.pxectl("apply", "-f", write(site, subnets=subnets)).stderr
    assert int(revision(node)) == int(before) + 1
    leases.write_text("0 52:54:00:9a:00:03 10.90.69.10 busy *\n")
    node.pxectl("lease", "import", "--from", "dnsmasq", leases)
    files.mkdir()
    (files / "vmlinuz").write_bytes(b"kernel")
    before, kept = revision(node), [{**subnet, "dns": "10.90.0.53"} for subnet in subnets[:-1]]
    image = [{"name": "unpushed", "from": "files"}]
    for sections in {}, {"images": image}, {"hosts": hosts()}, {"hosts": hosts(), "images": image}:
        refused = node.pxectl("apply", "-f", write(site, subnets=kept, **sections), "--prune", "--yes", check=False)
        assert refused.returncode == 7 and "subnet n69 has 1 leases" in refused.stderr and "nothing was changed" in refused.stderr, refused.stderr
        assert ("applied in 52 steps" in refused.stderr) == ("hosts" in sections), refused.stderr
        assert revision(node) == before
    shown = node.pxectl("diff", "-f", site, "--prune", check=False)
    assert shown.returncode == 7 and "applied in 52 steps" in shown.stderr and "subnet n69 has 1 leases" in shown.stderr, shown.stderr
    node.pxectl("subnet", "remove", "n69", "--force")


def test_diff_reports_the_refusal_that_apply_would_meet(node, tmp_path):
    site = tmp_path / "site.yaml"
    node.pxectl("apply", "-f", write(site, subnets=[{"name": "old", "cidr": "10.91.0.0/24"}]))
    node.pxectl("host", "add", "stays", "--mac", mac(1), "--ip", "10.91.0.5")
    write(site)
    reports = [node.json(*words, "-f", site, "--prune", "--allow-empty", check=False)
               for words in (["diff"], ["apply", "--dry-run"], ["apply", "--yes"])]
    for report in reports:
        assert report["code"] == 7 and "host stays has a reserved address in subnet old" in json.dumps(report["errors"]), report
        assert report["changes"] == reports[-1]["changes"]
    assert "apply with" not in node.pxectl("diff", "-f", site, "--prune", check=False).stdout
    node.pxectl("host", "remove", "stays", "--yes")
    before, shown = revision(node), node.pxectl("diff", "-f", site, "--prune", "--allow-empty", check=False)
    assert shown.returncode == 1 and "apply with" in shown.stdout and revision(node) == before
    assert all(line.startswith("note: ") for line in shown.stderr.splitlines())


def apply_and_disturb(node, site, disturb, *options):
    """Calls disturb(process) between the first step and the last. Returns the exit code, standard error and the report."""
    pipe = site.with_name("report")
    os.mkfifo(pipe)
    reader = os.open(pipe, os.O_RDONLY | os.O_NONBLOCK)
    fcntl.fcntl(reader, fcntl.F_SETPIPE_SZ, 4096)
    with open(site.with_name("stderr"), "w+") as errors:
        process = subprocess.Popen(["ip", "netns", "exec", node.ns, node.lab.bin / "ctl" / "pxectl", "--dir", node.conf, "apply", "-f", site,
                                    "--report", pipe, *options], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=errors)
        report, is_disturbed = {}, False
        with open(pipe, "rb", buffering=512) as lines:
            os.close(reader)
            for line in lines:
                report.update(json.loads(line))
                if report.get("plan", {}).get("confirmed") and not is_disturbed:
                    is_disturbed = True
                    disturb(process)
        process.wait(timeout=PATIENCE)
        errors.seek(0)
        return process.returncode, errors.read(), report


@pytest.mark.parametrize("cause", ["interrupt", "conflict"])
def test_a_plan_that_stops_names_what_it_has_changed(node, tmp_path, cause):
    def disturb(process):
        if cause == "interrupt":
            process.send_signal(signal.SIGTERM)
        else:
            node.pxectl("host", "add", "rival", "--mac", mac(HOSTS - 1))

    site = write(tmp_path / "site.yaml", hosts=hosts())
    code, said, report = apply_and_disturb(node, site, disturb)
    if cause == "conflict":
        node.pxectl("host", "remove", "rival", "--yes")
    added = names(node)
    assert code == (-signal.SIGTERM if cause == "interrupt" else 7) and 0 < len(added) < HOSTS, said[:500]
    assert f"only {len(added)} of {HOSTS} changes were applied" in said, said[:500]
    assert re.search(r"(?m)^  added host: (.*)$", said).group(1).split() == added
    assert [change["name"] for change in report["changes"] if change["outcome"] == "done"] == added
    assert report["plan"]["confirmed"] == len(added) and not report["plan"]["applied"]
    assert f"{HOSTS - len(added)} added" in node.pxectl("apply", "-f", site).stdout


def test_hosts_that_swap_machines_in_a_large_plan_keep_their_secrets(node, tmp_path):
    site, value = tmp_path / "site.yaml", tmp_path / "value"
    node.pxectl("apply", "-f", write(site, hosts=hosts(2)))
    value.write_text("hunter2")
    node.pxectl("secret", "set", "root", "--file", value, "--for", "s0000")
    secrets, swapped = node.json("secret", "list"), hosts()
    swapped[0]["mac"], swapped[1]["mac"] = mac(1), mac(0)
    _, said, _ = apply_and_disturb(node, write(site, hosts=swapped[2:] + swapped[:2]), lambda process: process.send_signal(signal.SIGTERM))
    assert "host s0000 lacks the addresses that the file takes from it" in said, said[-500:]
    node.pxectl("apply", "-f", site)
    assert node.pxectl("diff", "-f", site).returncode == 0
    assert node.json("secret", "list")["secrets"] == secrets["secrets"]
