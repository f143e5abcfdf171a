"""After a storm of successful boots, no node reports a failure, and all have served their share. tests/bench/storm.py has the full size."""

from pathlib import Path

import pytest
from conftest import big_lab
from crowd import Storm, add_crowd, push_files
from storm_reports import HISTORY_LIMIT, boot_counts, misreports, shares

from lab import wait_for, wait_without

pytestmark = pytest.mark.full

MACHINES = 600
OVER_S = 3  # about 1 300 events per second on each node
FILES = {"snponly.efi": 4000, "kernel": 4000, "initrd": 8000}


@pytest.fixture(scope="module")
def lab():
    with big_lab() as lab:
        push_files(lab, FILES)
        yield lab


def test_the_nodes_share_a_storm_without_service_addresses_and_count_no_failure(lab):
    with Storm(lab, add_crowd(lab), MACHINES, OVER_S) as storm:
        assert storm.end()["booted"] == MACHINES
    assert all(0.25 < share < 0.42 for share in shares(lab)), shares(lab)  # four standard deviations of the hash
    for node in lab.nodes:
        wait_without(f"{node.name} to report every boot", lambda n=node: misreports(n, MACHINES))


def test_a_boot_whose_steps_a_node_has_missed_is_no_failure_there(lab, client):
    """The machine gets its script, boots behind a partition, and then starts again."""
    server, deaf = lab.leader(), next(node for node in lab.nodes if node is not lab.leader())

    def fetch(path):
        client.run("curl", "-fsS", "--noproxy", "*", f"http://{server.ip}/{path}")

    def states(node):
        return [boot["state"] for boot in node.json("--node", node.name, "boot", "history", client.mac)["boots"]]

    begun = len(deaf.json("--node", deaf.name, "boot", "history", "--limit", HISTORY_LIMIT).get("boots", []))
    server.pxectl("host", "add", client.name, "--mac", client.mac, "--ip", "10.77.0.60")
    client.run("ip", "addr", "add", "10.77.0.60/16", "dev", "eth0")  # after DHCP, the isolated node could take over the request
    fetch(f"boot/{client.mac.replace(':', '-')}.ipxe")
    wait_for("the beginning", lambda: states(deaf) == ["BOOT_RUNNING"])
    lab.partition([deaf], [node for node in lab.nodes if node is not deaf])
    wait_for("the others to stop sending", lambda: any(int(row.get("silent_ms", 0)) > 6000 for row in server.own_status()["nodes"]))
    fetch(f"phone-home/{client.mac.replace(':', '-')}")
    wait_for("the end", lambda: states(server) == ["BOOT_REPORTED"])
    lab.heal()
    lab.wait_serving()
    wait_for("the loss to be counted", lambda: deaf.counters()["events_missed"] > 0)
    assert client.udhcpc("-V", "PXEClient:Arch:00007", "-x", "93:0007")
    wait_for("the second boot", lambda: boot_counts(deaf)["begun"] == begun + 2)
    assert states(deaf) == ["BOOT_RUNNING", "BOOT_REPLACED"] and boot_counts(deaf)["failed"] == 0


def test_doctor_knows_the_neighbour_tables_and_the_idle_nodes(lab):
    node = lab.nodes[0]
    for field, family in (("neighbours_max", "ipv4"), ("neighbours6_max", "ipv6")):
        size = int(Path(f"/proc/sys/net/{family}/neigh/default/gc_thresh3").read_text())
        wait_for(f"{field} of each node", lambda f=field, s=size: [row[f] for row in node.json("status")["nodes"]] == [s] * 3)
        limit = field.removesuffix("_max")
        wait_for(f"the limit {limit}", lambda n=limit, s=size: (n, s) in [(row["name"], int(row["max"])) for row in node.json("status")["limits"]])
    node.pxectl("cluster", "set", "service=10.77.0.5")
    found = {each["what"]: each for each in node.json("doctor", check=False)["findings"]}
    assert "2 nodes stay idle" in found["load"]["text"]
    pool = int(node.json("status")["pools"][0]["size"])
    assert found["neighbour table"]["level"] == ("ok" if node.json("status")["nodes"][0]["neighbours_max"] > pool else "warn")
