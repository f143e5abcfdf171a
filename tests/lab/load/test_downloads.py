"""Many small downloads, as of an installer: what the nodes report of them, and what they leave to DHCP."""

import json
import os
import re
from pathlib import Path

import pytest

from lab import wait_for

pytestmark = pytest.mark.full

DOWNLOADS = 400  # `boot log` has room for all their events, even if none are combined


def test_every_node_accounts_for_all_downloads_of_a_busy_machine(healthy, client, tmp_path):
    node = healthy.nodes[0]
    (tmp_path / "vmlinuz").write_bytes(b"kernel" * 1000)
    (tmp_path / "a.deb").write_bytes(b"package")
    node.pxectl("image", "push", "busy", tmp_path)
    node.pxectl("profile", "add", "busy", "--image", "busy", "--kernel", "vmlinuz")
    node.pxectl("host", "add", "busy", "--mac", client.mac, "--profile", "busy", "--ip", "10.77.0.91")
    client.run("ip", "addr", "add", "10.77.0.91/24", "dev", "eth0")
    url = f"http://{node.ip}/busy"
    fetched = client.run("curl", "-sSf", f"{url}/a.deb?[1-{DOWNLOADS}]", f"{url}/vmlinuz", f"{url}/a.deb?[1-{DOWNLOADS}]").stdout
    assert fetched.count("package") == 2 * DOWNLOADS

    def done(asked):
        lines = asked.pxectl("--node", asked.name, "-o", "json", "boot", "log", "busy", "--limit", 1900).stdout.splitlines()
        events = [event for event in map(json.loads, lines) if event["kind"] == "EVENT_HTTP_DONE"]
        return events if sum(int(event["bytes"]) for event in events) == len(fetched) else None

    def files(events):
        return sum(1 + sum(map(int, re.findall(r" and (\d+) more file", event["text"]))) for event in events)

    for asked in healthy.nodes:
        events = wait_for(f"all bytes in the log of {asked.name}", lambda asked=asked: done(asked))
        kernel = [event["stage"] for event in events].index("STAGE_KERNEL")
        assert (files(events[:kernel]), files(events[kernel + 1:])) == (DOWNLOADS, DOWNLOADS)
        assert len(asked.json("--node", asked.name, "boot", "history", "busy")["boots"]) == 1


def test_a_download_of_a_running_system_is_logged_and_is_no_boot(healthy, client, tmp_path):
    node = healthy.nodes[0]
    (tmp_path / "a.deb").write_bytes(b"package")
    node.pxectl("image", "push", "mirror", tmp_path)
    assert client.udhcpc()
    client.run("curl", "-sS", f"http://{node.ip}/mirror/a.deb", f"http://{node.ip}/mirror/absent.deb")

    def kinds(asked):
        return {json.loads(line)["kind"] for line in asked.pxectl("--node", asked.name, "-o", "json", "boot", "log", client.mac).stdout.splitlines()}

    for asked in healthy.nodes:
        wait_for(f"both requests in the log of {asked.name}", lambda asked=asked: kinds(asked) >= {"EVENT_HTTP_DONE", "EVENT_FILE_MISSING"})
        assert not asked.json("--node", asked.name, "boot", "history", client.mac).get("boots")


def test_http_threads_do_not_preempt_the_event_loop(healthy):
    pid = healthy.nodes[0].process.pid
    policies = {int(task.name): int((task / "stat").read_text().rpartition(")")[2].split()[38]) for task in Path(f"/proc/{pid}/task").iterdir()}
    assert policies[pid] == os.SCHED_OTHER
    assert list(policies.values()).count(os.SCHED_BATCH) >= 4, policies
