"""A disk that is slow but works is no fault [P11]. $PXE_SLOW_DISK_SECONDS sets how long the load lasts."""

import contextlib
import itertools
import os
import random
import re
import time
from concurrent.futures import ThreadPoolExecutor

import half_alive
import pytest
from rawclient import RawClient

from lab import wait_for

SECONDS = int(os.environ.get("PXE_SLOW_DISK_SECONDS", 15))
COMMIT_MS = 400  # LMDB syncs twice for each commit, and slow_disk.c delays only the first of them
PUSH_BYTES = 16 << 20
MACHINES = 100
ALARMS = re.compile(r".*(stalled|ALARM|is down|quorum|is the leader|following leader|error:).*")


def repeat(action, pause_s, until):
    """The pause keeps the load on the disks, not on the processor."""
    for number in itertools.count():
        action(number)
        if time.monotonic() + pause_s > until:
            return number + 1
        time.sleep(pause_s)


@pytest.mark.full
def test_load_on_slow_disks_causes_no_election_and_no_alarm():
    with half_alive.cluster(3) as site, contextlib.ExitStack() as stack:
        lab, node = site.lab, site.workplace
        raw = stack.enter_context(contextlib.closing(RawClient(lab.client("raw", "52:54:00:7f:02:01"))))
        (files := lab.dir / "files").mkdir()
        alarms = []

        def push(number):
            (files / "vmlinuz").write_bytes(random.Random(number % 8).randbytes(PUSH_BYTES))
            lab.nodes[number % 3].pxectl("image", "push", "load", files)

        def back_up(number):
            lab.nodes[number % 3].pxectl("backup", "create", lab.dir / f"backup{number}")
            (lab.dir / f"backup{number}").unlink()

        def lease(number):
            assert raw.lease(mac=f"52:54:00:7f:03:{number % MACHINES:02x}")["type"] == "ack"

        def check_health(number):
            alarms.extend(f"{time.strftime('%T')} health: {reason}" for reason in half_alive.health(lab.nodes[number % 3], "60s"))

        lab.wait_healthy()
        wait_for("each node to own an address", lambda: all(row["held_ip"] for row in node.status()["nodes"]))
        term = node.status()["term"]
        for one in lab.nodes:
            one.mark_log()
            stack.enter_context(half_alive.delayed(one, "sync", COMMIT_MS))
        with ThreadPoolExecutor(4) as pool:
            loads = [pool.submit(repeat, action, pause_s, time.monotonic() + SECONDS)
                     for action, pause_s in ((push, 10), (back_up, 10), (lease, 0.1), (check_health, 2))]
            print("pushes, backups, leases and checks:", [load.result() for load in loads])
        alarms += [match[0] for one in lab.nodes for match in ALARMS.finditer(one.logged())]
        assert not alarms, "\n".join(alarms)
        assert node.status()["term"] == term

        # An election takes two commits in a row, which is longer than its usual timeout.
        lab.leader().kill()
        wait_for("a change without the leader", lambda: lab.living()[0].pxectl("group", "add", "later", check=False).returncode == 0)
