"""Automatic addresses, replaced cards, and what `boot explain` and the history say about an address (deploy/docs/addresses.md and replacing.md)."""

import contextlib
import ipaddress
import json
from concurrent.futures import ThreadPoolExecutor

import ipv6
import pytest
from matrix.cells import sites  # noqa: F401 (a fixture)
from previous_release import needs_previous
from rawclient import RawClient
from rollout_api import Rollouts
from test_identity import room, start  # noqa: F401 (a fixture)

from lab import PREFIX, wait_for

full = pytest.mark.full
UUID = "4c4c4544-0042-3510-8052-b4c04f4e4d31"


def modes(*names, short=()):
    def marks(name):
        return ([] if name in short else [full]) + ([needs_previous] if name == "upgrade" else [])
    return pytest.mark.parametrize("room", [pytest.param(name, marks=marks(name)) for name in names], indirect=True)


def explained(node, *words):
    """The first result of each value, and the codes of the problems."""
    lines = node.json("boot", "explain", *words)["lines"]
    return {line["value"]: line["result"] for line in reversed(lines)} | {"codes": [line["code"] for line in lines if line["value"] == "problem"]}


def reserved(node, name):
    return node.json("host", "show", name)["ip"]


def leased(machine):
    return machine.lease(machine.families[0], "firmware").ip


def codes(report):
    return [one["code"] for one in report.get("warnings", []) + report.get("notes", [])]


def switch_off(machine):
    machine.client.run("ip", "link", "set", "eth0", "down")


@contextlib.contextmanager
def pool(node, name, subnet, first, last, *options):
    node.pxectl("pool", "add", name, "--subnet", subnet, "--range", f"{first}-{last}", *options)
    yield
    node.pxectl("pool", "remove", name, "--yes")


def add_device(room, *ips):  # noqa: F811
    device = room.machine()
    device.client.run("sh", "-ec", ";".join(f"ip addr add {ip}/{64 if ':' in str(ip) else 24} dev eth0" for ip in ips))
    return device


@modes("one", "api", "interface", "ipv6", short=["one"])
def test_auto_skips_the_pools_of_others_and_running_devices(room):  # noqa: F811
    node, machine = room.node, room.machine()
    subnet = next(one for one in node.json("subnet", "list")["subnets"] if bool(one["interface"]) == (room.site.mode == "interface"))
    name, base = subnet["name"], ipaddress.ip_address(subnet["network_ip"])
    with pool(node, "a", name, base + 20, base + 22, "--only", "unknown"), pool(node, "b", name, base + 50, base + 90, "--only", "known"):
        device = add_device(room, *(base + low for low in range(61, 91)))
        room.add("host", machine.name, mac=[machine.mac], ip=f"auto:{name}", profile="live")
        ip = wait_for("the address, which may be in a fallback pool", lambda: explained(node, machine.name).get("address"))
        assert ip == reserved(node, machine.name) == leased(machine) and base + 50 <= ipaddress.ip_address(ip) <= base + 60
        switch_off(device)
        if room.site.mode == "one":
            assert str(base + 90) in node.pxectl("host", "add", "second", "--mac", "52:54:00:7f:00:01", "--ip", "auto").stdout


@modes("one")
def test_auto_works_where_every_pool_is_for_unknown_machines(room):  # noqa: F811
    node = room.node
    node.pxectl("subnet", "add", "discovery", "10.201.0.0/24")
    with pool(node, "discovery", "discovery", "10.201.0.20", "10.201.0.29", "--only", "unknown"):
        assert "pool_restricted" in codes(node.json("host", "add", "found", "--mac", "52:54:00:7f:05:01", "--ip", "auto:discovery"))
        assert reserved(node, "found") == "10.201.0.29"
        node.pxectl("host", "remove", "found", "--yes")
    node.pxectl("subnet", "remove", "discovery", "--yes")


@modes("default")
def test_plain_auto_warns_when_it_must_use_another_pool(room):  # noqa: F811
    node, switch = room.node, room.switch()
    machines = [room.machine(switch) for _ in range(3)]
    first = ipaddress.ip_address(node.json("pool", "show", switch.name)["first_ip"])
    node.pxectl("pool", "remove", switch.name, "--yes")
    for machine in machines:
        with contextlib.closing(RawClient(machine.client)) as raw:
            assert room.lab.unanswered(lambda: raw.discover(1, broadcast=True))
        wait_for("the machine's link", lambda: explained(node, machine.mac)["link"] == switch.name)
    own, guest, elsewhere = (("host", "add", machine.name, "--mac", machine.mac, "--ip") for machine in machines)
    with pool(node, "x", switch.name, first, first, "--only", "unknown"), pool(node, "y", switch.name, first + 1, first + 1, "--only", "known"):
        assert codes(node.json(*own, "auto")) == ["address_unprobed"]
        assert node.pxectl(*guest, f"auto:{switch.name}", check=False).returncode == 7
        assert "pool_restricted" in codes(node.json(*guest, "auto"))
        assert "address_off_link" in codes(node.json(*elsewhere, "auto"))
        assert [reserved(node, machine.name) for machine in machines[:2]] == [str(first + 1), str(first)]


@modes("one")
def test_auto_in_a_subnet_keeps_the_other_family(room):  # noqa: F811
    node, ip4, ip6, api = room.node, "10.202.0.29", "fd77:202::29", Rollouts(room.lab)
    table = room.lab.dir / "dual.csv"

    def by_command(value):
        done = node.pxectl("host", "set", "dual", "--ip", value)
        assert "no longer" not in done.stderr
        return done.stdout

    def by_table(value):
        table.write_text(f"name,ip\ndual,{value}\n")
        wait_for("the former reservation to be free",
                 lambda: node.json("apply", "-f", table, "--merge", "--dry-run")["changes"][0]["chosen_ip"][-2:] == "60")
        plan, done = (node.json("apply", "-f", table, "--merge", *options)["changes"] for options in (["--dry-run"], []))
        assert plan == done and [field["after"] for field in done[0]["fields"]] == ["auto"]
        return done[0]["chosen_ip"]

    def by_api(value):
        reply = api.call("/../hosts/dual", "-X", "PATCH", "-d", json.dumps({"ip": value}))
        return [reply["ip"], *reply["more_ip"]]

    node.pxectl("subnet", "add", "four", "10.202.0.0/24")
    node.pxectl("subnet", "add", "six", "fd77:202::/64")
    node.pxectl("host", "add", "dual", "--mac", "52:54:00:7f:06:01")
    with pool(node, "four", "four", "10.202.0.30", "10.202.0.60"), pool(node, "six", "six", "fd77:202::30", "fd77:202::60"):
        for change in by_command, by_table, by_api:
            for kept, subnet in (ip4, "six"), (ip6, "four"):
                node.pxectl("--yes", "host", "set", "dual", "--ip", kept)
                shown, host = change(f"auto:{subnet}"), node.json("host", "show", "dual")
                (chosen,) = {host["ip"], *host["more_ip"]} - {kept}
                assert chosen in shown and [host["ip"], *host["more_ip"]] == sorted([kept, chosen])
        node.pxectl("host", "remove", "dual", "--yes")
    for name in "four", "six":
        node.pxectl("subnet", "remove", name, "--yes")


@full
def test_explain_shows_the_script_of_the_last_stage(bootable, client):
    node = bootable.nodes[0]
    node.pxectl("profile", "add", "second", "--image", "tiny", "--kernel", "vmlinuz", "--args", "word={{vars.word}}", "--var", "word=own")
    node.pxectl("group", "add", "rom", "--match", "client-id=00:72:*", "--profile", "tiny")
    node.pxectl("group", "add", "loaded", "--match", "user-class=rack7", "--profile", "second", "--var", "word=unused")
    options = {"60": b"PXEClient".hex(), "93": "0000"}
    with contextlib.closing(RawClient(client)) as raw:
        loader = raw.lease(options={**options, "61": "00726f6d"})["file"]
        url = raw.lease(options={**options, "77": b"\4iPXE\5rack7".hex()})["file"]
    assert client.udhcpc() and "word=own" in client.run("curl", "-sS", url).stdout
    wait_for("both stages", lambda: explained(node, client.mac)["profile"] == "second")
    lines = explained(node, client.mac)
    assert (lines["program"], lines["{{vars.word}}"], lines.get("note"), lines["codes"]) == (loader, "own", None, [])

    node.pxectl("cluster", "set", "profile=tiny")
    for given, text in ("local", "Booting from the local disk"), ("wait", "sleep "):
        node.pxectl("group", "set", "loaded", "--profile", given)
        with contextlib.closing(RawClient(client)) as raw:
            url = raw.lease(options={**options, "77": b"\4iPXE\5rack7".hex()})["file"]
        script = client.run("curl", "-sS", url).stdout
        assert explained(node, client.mac)["profile"] == given and text in script and "initrd.img" not in script


@modes("one")
def test_concurrent_commands_skip_devices(room):  # noqa: F811
    used = {f"{PREFIX}.{low}" for low in range(210, 250, 2)}
    with pool(room.node, "a", "lab", f"{PREFIX}.210", f"{PREFIX}.249"), ThreadPoolExecutor(20) as threads:
        device = add_device(room, *used)
        list(threads.map(lambda n: room.node.pxectl("host", "add", f"c{n}", "--mac", f"52:54:00:7f:01:{n:02x}", "--ip", "auto", input=""), range(20)))
        assert {host["ip"] for host in room.node.json("host", "list", "c*")["hosts"]} == {f"{PREFIX}.{low}" for low in range(211, 250, 2)}
    switch_off(device)
    room.node.pxectl("host", "remove", "c*", "--yes")


@modes("one")
@pytest.mark.parametrize("count", [3, 2100])
def test_a_site_file_gets_the_addresses_of_its_plan(room, count):  # noqa: F811
    """The larger file needs several commits, and its last host names an address that would be chosen first."""
    node, net, name = room.node, f"10.{count % 251}", f"big{count}"
    node.pxectl("subnet", "set", "lab", "--shared-network", "office")
    node.pxectl("subnet", "add", name, f"{net}.0.0/16", "--shared-network", "office")
    node.pxectl("pool", "add", f"z{name}", "--subnet", name, "--range", f"{net}.0.1-{net}.15.200")
    used = [f"{net}.15.199", f"{net}.8.8"]
    add_device(room, *used)
    rows = [f"{name}-{n:04},52:54:01:{count % 251:02x}:{n >> 8:02x}:{n & 255:02x},{f'auto:{name}' if n < count else f'{net}.15.200'}"
            for n in range(count + 1)]
    (table := room.lab.dir / f"{name}.csv").write_text("\n".join(["name,mac,ip", *rows]))
    plan = node.json("apply", "-f", table, "--dry-run")
    done = node.json("apply", "-f", table)
    hosts = {host["name"]: host["ip"] for host in node.json("host", "list", f"{name}-*")["hosts"]}
    assert hosts.pop(f"{name}-{count:04}") == f"{net}.15.200" and len(hosts) == count and not set(used) & set(hosts.values())
    for report in plan, done:
        assert {change["name"]: change["chosen_ip"] for change in report["changes"] if "chosen_ip" in change} == hosts
    node.pxectl("diff", "-f", table)


@modes("default")
def test_auto_and_explain_follow_a_machine_behind_a_relay(room):  # noqa: F811
    node, switch = room.node, room.switch()
    machine = room.machine(switch)
    node.pxectl("pool", "set", switch.name, "--only", "known")
    with contextlib.closing(RawClient(machine.client)) as raw:
        assert room.lab.unanswered(lambda: raw.discover(1, broadcast=True))
    wait_for("the link of the refused machine", lambda: explained(node, machine.mac)["link"] == switch.name)
    assert explained(node, machine.mac)["codes"] == ["pool_restricted"]
    assert explained(node, machine.mac, "--subnet", "lab")["pool"] == "lab"
    assert node.pxectl("boot", "explain", machine.mac, "--subnet", "none", check=False).returncode == 6

    assert codes(node.json("host", "add", machine.name, "--mac", machine.mac, "--ip", "auto", "--profile", "live")) == ["address_unprobed"]
    assert leased(machine) == reserved(node, machine.name)
    assert codes(node.json("host", "add", "unseen", "--mac", "52:54:00:7f:00:02", "--ip", "auto")) == ["subnet_assumed"]
    assert node.pxectl("host", "set", "unseen", "--ip", "auto:none", check=False).returncode == 2

    node.pxectl("host", "set", machine.name, "--ip", "auto:lab")
    lines = explained(node, machine.name)
    assert (lines["codes"], lines["subnet"], lines["address"]) == (["address_off_link"], switch.name, leased(machine))
    node.pxectl(*lines["problem"].split("pxectl ")[1].split())
    assert leased(machine) == reserved(node, machine.name)


@modes("default")
def test_explain_and_the_history_name_the_lease_of_the_old_card(room):  # noqa: F811
    node, old, new = room.node, room.host("mac"), room.machine()
    remedy = f"pxectl lease release {leased(old)}"
    assert remedy in node.pxectl("--yes", "host", "set", old.name, "--mac", "52:54:00:7f:00:03", "--mac", new.mac).stderr
    assert start(new) == f"live as {old.name}"
    wait_for("the record of the card", lambda: explained(node, old.name)["machine"] == new.mac)
    lines = explained(node, old.name)
    assert (lines["codes"], lines["address"]) == (["address_leased"], leased(new)) and old.mac in lines["problem"] and remedy in lines["problem"]
    wait_for("the history", lambda: remedy in node.pxectl("boot", "history", new.mac).stderr)


@modes("default")
def test_a_replacement_waits_for_a_server_that_may_serve_the_old_card(room):  # noqa: F811
    node, old, new = room.node, room.host("mac"), room.machine()
    leased(old)
    switch_off(old)
    room.lab.nodes[2].kill()
    room.lab.leader()
    command = ("-o", "json", "host", "replace", old.name, "--mac", new.mac, "--yes")
    done = node.pxectl(*command, check=False)
    assert done.returncode == 7 and "waits_for_node" in done.stdout + done.stderr and leased(new) != old.reservation
    room.lab.nodes[2].start()
    room.lab.wait_serving()
    assert json.loads(node.pxectl(*command).stdout)["detail"] == old.reservation == leased(new)


@pytest.mark.promise("P1")
@modes("default", "two", "relay", "ipv6", "upgrade")
def test_a_replaced_machine_boots_with_the_reserved_address(room):  # noqa: F811
    node, old, new = room.node, room.machine(), room.machine()
    ip = {"relay": "10.78.0.45", "ipv6": str(ipaddress.ip_network(ipv6.SUBNET)[0x245])}.get(room.site.mode, f"{PREFIX}.45")
    room.add("host", "web", mac=[old.mac], uuid=UUID, ip=ip, profile="live")
    assert leased(old) == ip
    command = ("host", "replace", "web", "--mac", new.mac)
    if room.site.mode != "relay":
        assert node.pxectl(*command, "--yes", check=False).returncode == 7 and node.json("lease", "show", ip)["state"] == "LEASE_BOUND"
    switch_off(old)
    unconfirmed = node.pxectl(*command, check=False)
    assert unconfirmed.returncode == 2 and old.mac in unconfirmed.stderr and node.json("host", "show", "web")["mac"] == [old.mac]
    assert ("cannot check" in unconfirmed.stderr) == (room.site.mode == "relay")
    done = node.pxectl(*command, "--yes")
    assert ip in done.stdout and (done.stdout + done.stderr).count("released the lease") == 1
    assert (leased(new), start(new)) == (ip, "live as web") and not node.json("host", "show", "web")["uuid"]


@modes("one", short=["one"])
def test_one_card_is_replaced_in_its_place(room):  # noqa: F811
    node, (first, second, new) = room.node, (f"52:54:00:7f:02:0{n}" for n in (1, 2, 3))
    room.add("host", "db", mac=[first, second], uuid=UUID, client_id=[f"01:{first}", f"01:{second}"], profile="live")
    assert node.pxectl("host", "replace", "db", "--mac", new, check=False).returncode == 2  # the old cards would get the installer
    for words, code in (["--card", "52:54:00:7f:02:09", "--mac", new], 6), (["--card", "x", "--mac", new], 2), (["--card", first], 2):
        assert node.pxectl("host", "replace", "db", *words, check=False).returncode == code
    for _ in range(2):
        node.pxectl("host", "replace", "db", "--card", first, "--mac", new, "--yes")
        host = node.json("host", "show", "db")
        assert (host["mac"], host["uuid"]) == ([new, second], UUID.replace("-", "")) and len(host["client_id"]) == 1


@modes("one")
def test_addresses_that_are_used_without_a_lease_are_not_given_away(room):  # noqa: F811
    node, old = room.node, add_device(room, f"{PREFIX}.46")
    room.add("host", "static", mac=[old.mac], ip=f"{PREFIX}.46")
    assert node.pxectl("host", "replace", "static", "--mac", "52:54:00:7f:04:01", "--yes", check=False).returncode == 7
    assert node.json("host", "show", "static")["mac"] == [old.mac]
    node.exec("ip", "addr", "add", f"{PREFIX}.48/24", "dev", "eth0")
    with pool(node, "a", "lab", f"{PREFIX}.47", f"{PREFIX}.48"):
        room.add("host", "beside", mac=["52:54:00:7f:04:02"], ip="auto")
        assert reserved(node, "beside") == f"{PREFIX}.47"


def check_each_way_warns(room, tmp_path, ips, code, words):  # noqa: F811
    """Each way of making a reservation uses one of the addresses."""
    node, site = room.node, tmp_path / "site.yaml"
    site.write_text(f"version: 1\nhosts:\n  - {{name: way2, mac: '52:54:00:7f:05:02', ip: '{ips[2]}'}}\n")
    node.pxectl("host", "add", "way1", "--mac", "52:54:00:7f:05:01")
    ways = [("host", "add", "way0", "--mac", "52:54:00:7f:05:00", "--ip", ips[0]), ("host", "set", "way1", "--ip", ips[1]), ("apply", "-f", site),
            ("host", "adopt", "way3", "--mac", "52:54:00:7f:05:03", "--ip", ips[3])]
    assert words in node.pxectl("diff", "-f", site, check=False).stderr
    for number, way in enumerate(ways):
        done = node.pxectl("--yes", *way)
        assert done.stderr.count(words) == 1, (way, done.stderr)
        assert code in explained(node, f"way{number}")["codes"]
    assert codes(node.json("host", "set", "way0", "--var", "rack=7")).count(code) == 0


@modes("one")
def test_a_reservation_of_a_running_devices_address_gets_a_warning(room, tmp_path):  # noqa: F811
    node, ips = room.node, [f"{PREFIX}.{number}" for number in range(51, 56)]
    device = add_device(room, *ips)
    check_each_way_warns(room, tmp_path, ips, "address_conflict", f"the device {device.mac} answers")
    assert codes(node.json("host", "add", "itself", "--mac", device.mac, "--ip", ips[4])) == []
    assert "address_conflict" not in explained(node, "itself")["codes"]
    assert "address_not_assigned" in codes(node.json("subnet", "set", "lab", "--dhcp", "proxy"))
    node.pxectl("subnet", "set", "lab", "--dhcp", "on")
    switch_off(device)
    assert "address_conflict" not in explained(node, "way0")["codes"]


@modes("proxy")
def test_a_reservation_in_proxy_mode_gets_a_warning(room, tmp_path):  # noqa: F811
    check_each_way_warns(room, tmp_path, [f"{PREFIX}.{number}" for number in range(51, 55)], "address_not_assigned", "it is a DHCP proxy")


@modes("proxy")
def test_explain_shows_the_address_from_another_server(room):  # noqa: F811
    node, machine = room.node, room.host("mac", ip=f"{PREFIX}.45")
    start(machine)
    wait_for("the observed address", lambda: explained(node, machine.name)["codes"] == ["address_not_assigned"])
    assert explained(node, machine.name)["address"] == leased(machine)
    assert codes(node.json("host", "replace", machine.name, "--mac", "52:54:00:7f:00:04", "--yes")).count("address_not_assigned") == 1


@modes("upgrade")
def test_either_release_of_pxectl_works_with_either_node(room):  # noqa: F811
    current, _, released = room.lab.nodes
    for number, (client, node) in enumerate([(current, released), (released, current)]):
        client.pxectl("--node", node.name, "host", "add", f"u{number}", "--mac", f"52:54:00:7f:03:0{number}", "--ip", "auto")
        wait_for("the address", lambda: explained(client, f"u{number}", "--node", node.name).get("address") == reserved(client, f"u{number}"))
    assert explained(current, "u0", "--subnet", "lab", "--node", released.name)["subnet"] == "lab"
    current.pxectl("--node", released.name, "host", "set", "u0", "--ip", "auto:lab")
    running = room.host("mac")
    assert leased(running) == running.reservation
    room.lab.wait_equal()
    assert current.pxectl("--node", released.name, "host", "replace", running.name, "--mac", "52:54:00:7f:03:03", check=False).returncode == 7
    assert released.json("lease", "show", running.reservation)["state"] == "LEASE_BOUND"
