"""Two servers from set-up to replacement, as deploy/docs/two-servers.md describes them."""

import ipaddress
import json
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from limits_site import AT_ONCE, LARGE, ScriptedRelay, mac_of
from pair_site import POOL_SIZE, SUBNETS, boot, renew_now, servers, wait_renewals
from previous_release import PREVIOUS_BUILD, needs_previous

from lab import PATIENCE, PREFIX, LabError, wait_for

HOUR, WEEK, YEAR = 3600, 7 * 86400, 365 * 86400
MCLT = 600  # the default
MARGIN = 10  # the nodes allow for clocks that differ
NO_QUORUM, REFUSED = 4, 9


@pytest.fixture
def pair():
    with servers(2) as made:
        yield made


@pytest.fixture
def lab(pair):
    return pair.lab


@pytest.fixture
def computers(pair):
    """Each kind of client, in both families, and behind the relay. The first two run udhcpc."""
    pair.form(list(SUBNETS))
    return [pair.computer("lab"), pair.computer("far"), pair.computer("lab", "dhclient"), pair.computer("lab", "dhcpcd"),
            pair.computer("lab6"), pair.computer("far6")]


def listed(node, *pattern):
    """The addresses of the running leases, by MAC address."""
    return {lease["mac"]: lease["ip"] for lease in node.json("lease", "list", *pattern)["leases"] if lease["state"] == "LEASE_BOUND"}


def by_mac(computers, addresses):
    return {each.host.mac: addresses[each.host.name] for each in computers}


def health(node):
    """The reasons by code."""
    return {reason["code"]: reason for reason in node.json("health", check=False)["reason_details"]}


def fill(pair, node, subnet):
    """New machines take as many addresses as the status promises, and the next one gets none."""
    leases = pair.lease_new(subnet, pair.pool(node, subnet)["available"])
    assert len(set(leases.values())) == len(leases)
    assert pair.turns_away(subnet) and pair.pool(node, subnet)["available"] == 0
    return leases


# ---- known machines


@pytest.mark.promise("P3")
def test_a_machine_keeps_its_address_for_a_year_without_the_partner(pair, lab):
    pair.form()
    computers = [pair.computer("lab")]
    before = boot(computers)
    pair.lose(pair.second)
    pair.let_pass(YEAR)
    assert renew_now(computers) == before


@pytest.mark.full
def test_a_machine_that_has_returned_to_its_reservation_keeps_it(pair):
    pair.form()
    machine, reserved = pair.computer("lab"), f"{PREFIX}.57"
    pair.first.pxectl("host", "add", "n07", "--mac", machine.host.mac)
    for ip in (reserved, "none", reserved):
        pair.first.pxectl("host", "set", "n07", "--ip", ip)
        wait_for("the new address", lambda: (reserved in boot([machine]).values()) == (ip == reserved))
    pair.lose(pair.second)
    assert boot([machine]) == {machine.host.name: reserved}


@pytest.mark.full
def test_all_machines_keep_their_addresses_until_the_partner_returns(pair, lab, computers):
    sleepers = [pair.computer(subnet) for subnet in ("lab", "far", "lab6")]
    before, asleep = boot(computers), boot(sleepers)
    for each in sleepers:
        each.switch_off()
    survivor = pair.lose(pair.second)
    for seconds in (HOUR + MCLT + MARGIN, WEEK, YEAR):
        pair.let_pass(seconds)
        assert renew_now(computers[:2]).items() <= before.items()
        assert boot(computers) == before
    newcomers = fill(pair, survivor, "lab") | fill(pair, survivor, "far")
    assert not set(newcomers.values()) & {*before.values(), *asleep.values()}
    assert boot(sleepers[1:]).items() <= asleep.items()  # the first one stays off until the outage is over

    pair.power_on(pair.second)
    pair.wait_merged()
    assert boot(computers + sleepers) == before | asleep
    for node in lab.nodes:
        assert listed(node) == by_mac(computers + sleepers, before | asleep) | newcomers
    survivor.pxectl("health", "--wait")


@pytest.mark.full
@pytest.mark.parametrize("wrong_s", [0, -20 * YEAR, YEAR], ids=["right", "past", "future"])
def test_a_survivor_that_restarts_without_a_time_server_keeps_all_addresses(pair, lab, computers, wrong_s):
    before = boot(computers)
    survivor = pair.lose(pair.first)
    pair.let_pass(WEEK)
    early = pair.lease_new("lab", 1)
    survivor.kill()
    pair.clocks[survivor].step(wrong_s, synchronised=False)
    survivor.start()
    assert boot(computers) == before
    assert pair.lease("lab", list(early)) == early
    everybody = by_mac(computers, before) | early | pair.lease_new("lab", 1)

    shown, now_ms = survivor.json("lease", "list"), int(survivor.status()["cluster_ms"])
    assert {lease["mac"]: lease["ip"] for lease in shown["leases"]} == everybody
    assert all(0 < int(lease["expires_ms"]) - now_ms <= MCLT * 1000 for lease in shown["leases"]), shown

    pair.clocks[survivor].step(-wrong_s, synchronised=True)
    pair.power_on(pair.first)
    pair.wait_merged()
    assert listed(pair.first) == everybody and boot(computers) == before


@pytest.mark.full
@pytest.mark.parametrize("synchronised", [False, True], ids=["by hand", "by a time server"])
def test_steps_of_the_survivors_clock_change_no_address(pair, lab, computers, synchronised):
    before = boot(computers)
    survivor = pair.lose(pair.second)
    newcomers = pair.lease_new("lab", 2)
    free = pair.pool(survivor, "lab")["available"]
    for step_s in (YEAR, -2 * YEAR, YEAR):
        pair.clocks[survivor].step(step_s, synchronised)
        assert boot(computers) == before
        assert pair.pool(survivor, "lab")["available"] == free
        assert pair.lease("lab", list(newcomers)) == newcomers
    pair.power_on(pair.second)
    pair.wait_merged()
    assert boot(computers) == before and pair.lease("lab", list(newcomers)) == newcomers


@pytest.mark.full
def test_running_clients_renew_in_real_time_after_the_node_that_they_know_has_died(pair, lab):
    """Each lease lasts 20 s and the promise 20 s more, so the fourth renewal is later than that."""
    pair.form(list(SUBNETS), lease="20s", settings=["mclt=20s"])
    computers = [pair.computer("lab", "dhclient"), pair.computer("far", "dhclient"), pair.computer("lab", "dhcpcd"), pair.computer("lab6"),
                 pair.computer("far6")]
    before = boot(computers)
    pair.lose(pair.first)
    assert wait_renewals(computers, 5) == before
    pair.power_on(pair.first)
    pair.wait_merged()
    assert wait_renewals(computers, 1) == before


@pytest.mark.full
def test_a_partition_in_which_both_nodes_serve_changes_no_address(pair, lab):
    pair.form()
    known = pair.lease_new("lab", 6)
    port = pair.player("lab").mac
    host = next(each for each in lab.hosts if each.mac == port)
    pair.wait_prepared()
    newcomers = {}
    for near, other in (lab.nodes, lab.nodes[::-1]):
        lab.partition([near, host], [other])
        pair.wait_isolated(near)
        pair.wait_isolated(other)
        if not newcomers:
            pair.let_pass(WEEK)
        assert pair.lease("lab", list(known)) == known
        newcomers |= pair.lease_new("lab", pair.pool(near, "lab")["available"])
    everybody = known | newcomers
    assert len(set(everybody.values())) == len(everybody) >= 6 + 2 * (POOL_SIZE - 6) // 3

    lab.heal()
    pair.wait_merged()
    assert all(listed(node) == everybody for node in lab.nodes)
    assert pair.lease("lab", list(everybody)) == everybody


@pytest.mark.full
@needs_previous
def test_a_pair_of_the_previous_release_keeps_its_machines_once_it_is_upgraded(pair, lab):
    for node in lab.nodes:
        node.bin = PREVIOUS_BUILD
    pair.form()
    known = pair.lease_new("lab", 6)
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
        node.bin = lab.bin
        node.start()
        lab.wait_serving()
    pair.first.pxectl("cluster", "upgrade", "--yes")
    lab.wait_equal()
    survivor = pair.lose(pair.first)
    pair.let_pass(YEAR)
    assert pair.lease("lab", list(known)) == known
    assert len(fill(pair, survivor, "lab")) >= (POOL_SIZE - 6) / 3
    survivor.pxectl("node", "remove", pair.first.name, "--force", "--yes")


# ---- new machines


@pytest.mark.full
def test_the_survivor_takes_a_third_of_the_free_addresses_and_reports_the_machine_that_gets_none(pair, lab):
    pair.form(["lab", "far"])
    for subnet, count in (("lab", 3), ("far", 11)):
        pair.lease_new(subnet, count)
    survivor = pair.lose(pair.first)
    assert "fallback_pool_empty" not in health(survivor)
    for subnet, count in (("lab", 3), ("far", 11)):
        taken = len(fill(pair, survivor, subnet))
        assert taken >= (POOL_SIZE - count) / 3
        assert pair.pool(survivor, subnet) == {"size": POOL_SIZE, "used": count + taken, "available": 0, "blocked": POOL_SIZE - count - taken}
        assert f"subnet {subnet} " in health(survivor)["fallback_pool_empty"]["fact"]

    remedy = f"pxectl node remove {pair.first.name} --force"
    assert remedy in health(survivor)["fallback_pool_empty"]["remedy"]
    refusal = survivor.pxectl("pool", "remove", "lab", "--force", check=False)
    assert refusal.returncode == NO_QUORUM
    doctor = survivor.pxectl("doctor", check=False).stdout
    for text in (survivor.pxectl("status").stdout, doctor, refusal.stderr):
        assert remedy in text and "cluster recover" not in text and "extends no leases" not in text, text
    assert "at most 10m" in survivor.pxectl("boot", "explain", pair.new_mac()).stdout
    assert [line.split()[0] for line in doctor.splitlines() if line.split()[1] == "pool"] == ["warn", "warn"], doctor


@pytest.mark.full
def test_addresses_that_the_survivor_was_returning_do_not_count_as_used(pair, lab):
    """New leases shrink the fallback pools, and the partner dies before the survivor has returned its excess."""
    pair.form(["lab", "far"])
    pair.wait_prepared()
    survivor = lab.leader()
    [partner] = [node for node in lab.nodes if node is not survivor]
    pair.lease_new("far", 5)
    pair.power_off(partner)
    pair.wait_isolated(survivor)
    assert pair.pool(survivor, "far")["used"] == 5


@pytest.mark.full
def test_the_survivor_reuses_ended_and_declined_fallback_addresses(pair, lab):
    pair.form(["lab", "far"])
    survivor = pair.lose(pair.second)
    first = fill(pair, survivor, "far")
    (faulty, declined), (staying, kept) = list(first.items())[:2]
    with lab.receiving("dhcp_decline"):
        pair.player("far").ask("send", type="decline", mac=faulty, requested=declined, server=survivor.ip)
    pair.let_pass(MCLT // 2)
    assert pair.lease("far", [staying]) == {staying: kept}
    pair.let_pass(MCLT // 2 + MARGIN)
    assert set(fill(pair, survivor, "far").values()) == set(first.values()) - {declined, kept}
    pair.let_pass(HOUR)
    assert set(fill(pair, survivor, "far").values()) == set(first.values())


# ---- a dead partner


@pytest.mark.full
def test_a_partner_that_answers_is_not_declared_dead(pair, lab):
    pair.form()
    pair.wait_prepared()

    def assert_refused():
        pair.wait_isolated(pair.first)
        done = pair.first.pxectl("-o", "json", "node", "remove", pair.second.name, "--force", "--yes", check=False)
        assert done.returncode == REFUSED and "partner_answers" in done.stdout + done.stderr, done
        assert pair.first.status()["health"] == "no quorum"

    lab.sw("nft", "add table bridge pxlab; add chain bridge pxlab f { type filter hook forward priority 0; }; "
                  "add rule bridge pxlab f tcp dport 7440-7442 drop; add rule bridge pxlab f tcp sport 7440-7442 drop")
    assert_refused()  # only the link between the nodes is cut
    lab.heal()
    pair.wait_merged()
    pair.second.kill(signal.SIGSTOP)
    assert_refused()  # it hangs, and may continue at any time
    pair.second.kill(signal.SIGCONT)
    pair.wait_merged()
    pair.first.pxectl("health", "--wait")


def remove_by_force(pair, survivor):
    pid = survivor.process.pid
    survivor.pxectl("node", "remove", pair.first.name, "--force", "--yes")
    assert survivor.alive() and survivor.process.pid == pid


def recover(pair, survivor):
    survivor.kill(signal.SIGTERM)
    survivor.pxectl("cluster", "recover", "--yes")
    survivor.start()


@pytest.mark.full
@pytest.mark.parametrize("declare_dead", [remove_by_force, recover])
def test_a_dead_server_is_declared_dead_and_replaced(pair, lab, files, declare_dead):
    pair.form(["lab", "far"], settings=["known-percent=1"])  # so that no address is kept for declared hosts
    dead = pair.first
    dead.pxectl("image", "add-loaders", "ipxe")
    dead.pxectl("image", "push", "tiny", files)
    dead.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img")
    dead.pxectl("host", "add", "n01", "--mac", pair.new_mac())
    dead.pxectl("boot", "once", "n01", "tiny")
    dead.pxectl("key", "add", "robot", "--role", "operator")
    dead.pxectl("health", "--wait")
    armed, key = dead.json("boot", "show", "n01"), dead.json("key", "show", "robot")
    computers = [pair.computer("lab"), pair.computer("far", "dhclient")]
    before = boot(computers)
    survivor = pair.lose(dead)
    pair.let_pass(2 * HOUR)
    assert boot(computers) == before
    newcomers = pair.lease_new("far", 2)

    declare_dead(pair, survivor)
    survivor.pxectl("health", "--wait")
    assert survivor.json("boot", "show", "n01") == armed and survivor.json("key", "show", "robot") == key
    pair.wait_merged()
    survivor.pxectl("host", "add", "n02", "--mac", pair.new_mac())
    pair.let_pass(MCLT - 200)
    assert boot(computers) == before and pair.lease("far", list(newcomers)) == newcomers
    assert pair.pool(survivor, "far")["blocked"] > 0  # the dead node may have leased them
    pair.let_pass(200 + MARGIN)
    wait_for("the whole pool to be free", lambda: pair.pool(survivor, "far")["available"] == POOL_SIZE - 3)
    rest = fill(pair, survivor, "far")
    assert len({*rest.values(), *newcomers.values(), before[computers[1].host.name]}) == POOL_SIZE

    pair.power_on(dead)
    wait_for("the old server to be fenced", lambda: "node_fenced" in health(dead))
    assert dead.pxectl("node", "remove", survivor.name, "--force", "--yes", check=False).returncode == NO_QUORUM
    survivor.kill(signal.SIGTERM)
    assert all(pair.player("lab").discover(tries=4, mac=mac) is None for mac in (computers[0].host.mac, pair.new_mac()))
    survivor.start()

    dead.kill(signal.SIGTERM)
    dead.wipe()
    pair.clocks[dead].create()
    lab.wait_serving()
    lab.join(dead)
    survivor.pxectl("health", "--wait")
    wait_for("the new pair", lambda: dead.own_status()["partner"])
    assert pair.lose(survivor) is dead
    pair.let_pass(WEEK)
    assert boot(computers) == before and pair.lease("far", list(rest)) == rest


# ---- maintenance


def votes(node):
    return {row["name"]: row["raft_role"] != "learner" for row in node.own_status()["nodes"]}


@pytest.mark.full
def test_changes_continue_while_a_drained_server_is_off(pair, lab):
    pair.form()
    away = lab.leader()
    [staying] = [node for node in lab.nodes if node is not away]
    for drained, other in ((away, staying), (staying, away)):
        assert other.json("node", "drain", drained.name)["safe_to_stop"]
        other.pxectl("health")
        pair.power_off(drained)
        other.pxectl("host", "add", f"without-{drained.name}", "--mac", pair.new_mac())
        pair.power_on(drained)
        other.pxectl("health", "--wait")
        assert votes(other) == {drained.name: False, other.name: True}
        other.pxectl("node", "undrain", drained.name)
        assert all(votes(other).values())
        drained.pxectl("--node", drained.name, "host", "show", f"without-{drained.name}")
    lab.wait_equal()


@pytest.mark.full
@pytest.mark.promise("P3")
@pytest.mark.parametrize("returns", [True, False], ids=["it returns", "it is lost"])
def test_a_drained_server_keeps_all_machines_when_the_remaining_one_dies(pair, lab, returns):
    pair.form(["lab", "far"])
    remaining, drained = lab.nodes
    computers = [pair.computer("lab"), pair.computer("far")]
    before = boot(computers)
    pair.wait_prepared()
    remaining.pxectl("node", "drain", drained.name)
    pair.power_off(drained)
    unknown = pair.lease_new("far", 2)
    pair.power_off(remaining)
    pair.power_on(drained)
    pair.wait_isolated(drained)
    for seconds in (HOUR + MCLT + MARGIN, WEEK):
        pair.let_pass(seconds)
        assert boot(computers) == before
    newcomers = pair.lease_new("far", 2)
    assert not set(newcomers.values()) & {*before.values(), *unknown.values()}

    # It lacks the changes since its stop, so it cannot continue as the survivor of a pair does.
    refusal = drained.pxectl("node", "remove", remaining.name, "--force", "--yes", check=False)
    assert refusal.returncode == NO_QUORUM
    for advice in (refusal.stderr, drained.pxectl("doctor", check=False).stdout):
        assert "cluster recover" in advice and "node remove" not in advice
    if returns:
        pair.power_on(remaining)
        remaining.pxectl("health", "--wait")
        remaining.pxectl("node", "undrain", drained.name)
        pair.wait_merged()
    else:
        recover(pair, drained)
        drained.pxectl("host", "add", "n01", "--mac", pair.new_mac())
    assert boot(computers[:1]).items() <= before.items()
    if returns:
        assert boot(computers) == before and pair.lease("far", list(newcomers)) == newcomers


@pytest.mark.full
def test_a_server_is_a_host_of_its_own_cluster(pair, lab):
    def reserve(node, mac, **more):
        return survivor.pxectl("host", "add", node.name, "--mac", mac, "--ip", node.ip, **more)

    def card(node):
        return node.exec("cat", "/sys/class/net/eth0/address").stdout.strip()

    def replace_card(node, mac):
        node.exec("ip", "link", "set", "eth0", "address", mac)
        survivor.exec("ip", "neighbour", "flush", "all")
    pair.form()
    survivor, server = lab.nodes
    mac = card(server)
    assert "is the address of a node" in reserve(server, pair.new_mac(), check=False).stderr
    for node in lab.nodes:
        wait_for("the node to record its card", lambda n=node: reserve(n, card(n), check=False).returncode == 0)
    assert survivor.pxectl("host", "set", server.name, "--mac", pair.new_mac(), check=False).returncode != 0
    site = survivor.dir / "site.yaml"
    site.write_text(survivor.pxectl("export").stdout)
    survivor.pxectl("apply", "-f", site, "--yes")

    pair.lose(server)
    server.wipe()
    pair.clocks[server].create()
    survivor.pxectl("node", "remove", server.name, "--force", "--yes")
    assert pair.lease("lab", [mac]) == {mac: server.ip}  # its installer
    lab.sw("ip", "link", "set", server.port, "up")
    replace_card(server, pair.new_mac())
    with pytest.raises(LabError, match=f"is reserved for host {server.name}"):
        lab.enrol(server)
    server.wipe()
    pair.clocks[server].create()
    replace_card(server, mac)
    lab.join(server)
    survivor.pxectl("health", "--wait")

    replace_card(server, pair.new_mac())  # the disk has moved to other hardware [P1]
    server.kill(signal.SIGTERM)
    server.start()
    wait_for("the old card to lose the address", lambda: pair.player("lab").discover(mac=mac)["ip"] != server.ip)


# ---- a large site


@pytest.mark.full
def test_the_survivor_keeps_100_000_leases(pair, lab):
    """Prints what each step takes; see them with pytest -s."""
    count = 100_000
    relay = ScriptedRelay(lab)
    usable = (str(ip) for ip in map(ipaddress.IPv4Address, range(int(LARGE[256]), int(LARGE[-1]))) if ip.packed[3] not in (0, 255))
    leases = {mac_of(number): ip for number, ip in zip(range(count), usable)}
    renewals = [{"op": "request", "mac": mac, "ciaddr": ip, "giaddr": str(LARGE[1])} for mac, ip in leases.items()]

    def timed(what, action):
        began = time.monotonic()
        result = action()
        print(f"{what}: {time.monotonic() - began:.2f} s; {pair.first.name} has used {pair.first.cpu_seconds():.1f} CPU seconds, "
              f"and has {pair.first.memory_bytes('RssAnon') >> 20} MiB")
        return result

    def renew(messages):
        for at in range(0, len(messages), AT_ONCE):
            batch = messages[at:at + AT_ONCE]
            assert [(reply["type"], reply["ip"]) for reply in relay.exchange(batch)] == [("ack", each["ciaddr"]) for each in batch]

    def while_renewing(what, *words):
        """Runs the command while one machine renews again and again."""
        with ThreadPoolExecutor(1) as thread:
            command, longest = thread.submit(timed, what, lambda: pair.first.pxectl("-o", "json", *words)), 0.0
            while not command.done():
                began = time.monotonic()
                renew(renewals[:1])
                longest = max(longest, time.monotonic() - began)
                time.sleep(0.02)
        print(f"  the slowest renewal meanwhile took {longest * 1000:.0f} ms")
        return json.loads(command.result().stdout)

    def addresses(shown):
        return {lease["mac"]: lease["ip"] for lease in shown["leases"] if lease["state"] == "LEASE_BOUND"}

    pair.form([])
    pair.first.pxectl("subnet", "add", "large", LARGE, "--gateway", LARGE[1], "--lease", "1d")
    file = lab.dir / "large.leases"
    file.write_text("".join(f"{int(time.time()) + 86400} {mac} {ip} * *\n" for mac, ip in leases.items()))
    timed("import", lambda: pair.first.pxectl("lease", "import", "--from", "dnsmasq", file, timeout=10 * PATIENCE))
    pair.first.pxectl("pool", "add", "large", "--subnet", "large", "--range", f"{LARGE[256]}-{LARGE[255 + (1 << 17)]}")
    survivor = pair.lose(pair.second)
    pair.let_pass(WEEK)

    timed("renewal of all", lambda: renew(renewals))
    own = next(node for node in while_renewing("status", "status")["nodes"] if node["name"] == survivor.name)
    assert int(own["journal"]) == count
    assert addresses(while_renewing("lease list", "lease", "list")) == leases
    assert addresses(while_renewing("lease list IP", "lease", "list", leases[mac_of(77)])) == {mac_of(77): leases[mac_of(77)]}

    survivor.kill()
    timed("restart", survivor.start)
    timed("first renewals", lambda: renew(renewals[::100]))
    pair.power_on(pair.second)
    timed("merge", pair.wait_merged)
    assert listed(pair.second) == leases
    timed("renewals after the merge", lambda: renew(renewals[::100]))
