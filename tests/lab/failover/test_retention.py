"""Servers keep their machines' addresses through nights and failures, as deploy/docs/leases.md describes."""

import time

import pytest
from pair_site import POOL_SIZE, SUBNETS, boot, renew_now, servers, wait_leases

from lab import PREFIX, wait_for

NIGHT, YEAR = 12 * 3600, 365 * 86400
MCLT = 600  # the default
QUEUED_S = 2  # Every node queues a request for less than this, in case the responsible node dies.


@pytest.fixture
def site():
    with servers(3) as made:
        yield made


@pytest.fixture
def lab(site):
    return site.lab


def drain_requests(site):
    """A queued request would be answered after a failure or a skip of the clocks, as if its machine had returned.
    If the node is isolated at that moment, the lease becomes shared."""
    time.sleep(QUEUED_S)
    site.wait_merged()


def spend(site, seconds, computers=()):
    """The machines are off until every running node has swept their leases."""
    for each in computers:
        each.switch_off()
    drain_requests(site)
    site.let_pass(seconds)
    change(site)
    for node in site.lab.living():
        wait_for("the leases to end", lambda n=node: not int(n.own_status()["leases"]))


def change(site):
    wait_for("a quorum", lambda: site.first.pxectl("cluster", "set", "offer=30s", check=False).returncode == 0)


def lose(site, node):
    drain_requests(site)
    site.power_off(node)
    change(site)


def warnings(node):
    return {warning["code"] for warning in node.status()["diagnostics"]}


@pytest.mark.full
def test_machines_get_their_addresses_again_after_a_year(site, lab):
    site.form(list(SUBNETS))
    computers = [site.computer(subnet) for subnet in SUBNETS]
    before, others = boot(computers), site.lease_new("lab", 19)
    spend(site, YEAR, computers)
    assert not site.first.json("lease", "list")["leases"] and site.pool(site.first, "lab")["used"] == 0
    assert not set(site.lease_new("lab", 1).values()) & {*before.values(), *others.values()}
    assert site.lease("lab", list(others)[::-1]) == others
    assert boot(computers) == before


@pytest.mark.full
@pytest.mark.promise("P3")
def test_the_last_server_keeps_running_and_sleeping_machines(site, lab):
    site.form(list(SUBNETS))
    sleepers = [site.computer(subnet) for subnet in SUBNETS]
    asleep = boot(sleepers)
    spend(site, NIGHT, sleepers)
    runner = site.computer("lab")
    running = boot([runner])
    lose(site, lab.nodes[2])
    site.power_off(site.second)
    site.wait_isolated(site.first)
    site.let_pass(YEAR)
    assert renew_now([runner]) == running
    assert "leases_ending" not in warnings(site.first)

    site.first.kill()
    site.clocks[site.first].step(0, synchronised=False)
    site.first.start()
    assert boot([*sleepers, runner]) == asleep | running
    assert site.pool(site.first, "lab")["used"] == 2
    assert "known machines keep their addresses" in site.first.pxectl("status", check=False).stdout
    site.clocks[site.first].step(0, synchronised=True)
    for node in lab.nodes[1:]:
        site.power_on(node)
    site.wait_merged()
    assert boot([*sleepers, runner]) == asleep | running


@pytest.mark.full
def test_a_quarter_of_a_pool_turns_over_beside_a_dead_server(site, lab):
    site.form()
    for wave in range(10):
        if wave == 5:
            lose(site, lab.nodes[2])
            wait_for("the cluster to count it as absent", lambda: site.pool(site.first, "lab")["blocked"] > 0)
        site.lease_new("lab", POOL_SIZE // 4)
        spend(site, NIGHT)


@pytest.mark.full
@pytest.mark.promise("P3")
def test_a_reused_pool_turns_over_beside_a_dead_server_and_keeps_its_residents(site, lab):
    site.form(settings=["retain-leases=default"])
    declared, returning = site.new_mac(), site.new_mac()
    site.first.pxectl("host", "add", "db1", "--mac", declared)
    residents = site.lease("lab", [declared, returning])
    spend(site, NIGHT)
    site.lease("lab", [returning])
    for wave in range(5):
        site.lease_new("lab", POOL_SIZE - 4)
        if wave == 1:
            lose(site, lab.nodes[2])
        spend(site, 3 * 3600)
    lab.wait_equal()
    site.power_off(site.second)
    site.wait_isolated(site.first)
    assert site.lease("lab", list(residents)) == residents


@pytest.mark.full
def test_a_pool_that_would_run_out_is_named_beforehand(site, lab):
    def told():
        status = site.first.status()
        return [pool for pool in status["pools"] if int(pool["outage_room"]) < int(pool["outage_need"])], status["failover"]["text"]

    site.form(settings=[f"service={PREFIX}.5"])
    site.lease_new("lab", 1)
    spend(site, NIGHT)
    site.lease_new("lab", POOL_SIZE // 4)
    wait_for("full failover", lambda: told() == ([], "any one node may fail"))
    site.lease_new("lab", POOL_SIZE // 3)
    risk = "while a server is down, pool lab has room for only"
    assert risk in told()[1] and risk in site.first.pxectl("doctor", check=False).stdout
    assert risk in site.first.pxectl("node", "drain", lab.nodes[2].name).stderr


@pytest.mark.full
def test_a_pair_moves_no_machine_of_a_full_room():
    with servers(2) as site:
        site.form()
        site.lease_new("lab", POOL_SIZE)
        spend(site, NIGHT)
        evening = site.lease_new("lab", POOL_SIZE - 2)
        spend(site, NIGHT)
        site.wait_prepared()
        assert site.lease("lab", list(evening)[::-1]) == evening


@pytest.mark.full
def test_a_machine_behind_a_relay_keeps_the_address_that_it_still_uses(site, lab):
    site.form(["lab", "far"])
    computer = site.computer("far", "dhclient")
    [ip] = boot([computer]).values()
    computer.stop_client()
    spend(site, NIGHT)
    assert ip in computer.host.run("ip", "addr").stdout
    computer.start_client(f"send dhcp-requested-address {ip};")
    assert list(wait_leases([computer]).values()) == [ip]


@pytest.mark.full
def test_health_names_the_command_that_frees_a_blocked_pool(site, lab):
    site.form()
    site.lease_new("lab", POOL_SIZE - 4)
    dead = lab.nodes[2]
    lose(site, dead)
    spend(site, NIGHT)
    wait_for("the warning", lambda: "pool_blocked" in warnings(site.first))
    assert f"pxectl node remove {dead.name} --force" in site.first.pxectl("health", check=False).stderr
    assert site.pool(site.first, "lab")["blocked"] >= POOL_SIZE - 4

    site.first.pxectl("node", "remove", dead.name, "--force", "--yes")
    site.let_pass(MCLT + 10)
    wait_for("the addresses", lambda: site.pool(site.first, "lab")["available"] == POOL_SIZE)
    site.lease_new("lab", POOL_SIZE - 4)


@pytest.mark.full
def test_without_the_setting_a_dead_server_blocks_no_lease(site, lab):
    site.form(settings=["retain-leases=no"])
    site.lease_new("lab", POOL_SIZE - 4)
    lose(site, lab.nodes[2])
    spend(site, NIGHT)
    site.lease_new("lab", POOL_SIZE - 4)
