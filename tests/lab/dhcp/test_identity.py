"""A machine has one identity in every protocol, and a lock covers all of it (deploy/docs/identity.md). The machines are those of the matrix."""

import contextlib
import itertools
import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
import serving
from conftest import faults
from consent import needs_consent
from matrix import identities
from matrix.cells import sites  # noqa: F401 (a fixture)
from matrix.leases import OPTIONS4
from matrix.table import Refused
from modes import OTHER_SERVER
from rawclient import RawClient
from switches import Switch
from test_agent import REPORT
from test_erase import DISK, isolate

from lab import PREFIX, wait_for

KINDS = {"mac": identities.by_mac, "client_id": identities.by_client_id, "uuid": identities.by_uuid, "circuit": identities.by_circuit}
SWITCH_NUMBERS = itertools.count(30)
full = pytest.mark.full


class Room:
    """Unknown machines get the profile `install`, which erases. `live` is harmless."""

    def __init__(self, site):
        self.site, self.lab, self.node, self.add = site, site.lab, site.workplace, site.operator.add
        if "tiny" not in site.images:
            site.images.add("tiny")
            site.operator.push("tiny", serving.make_tree(self.lab.dir / "tiny", {"vmlinuz": b"kernel" * 1000}))
            self.add_profile("live", "")
            self.node.pxectl("profile", "set", "live", "--erases", "no")
            every_boot = {"every_boot": "yes"} if self.node.json("status")["level"] >= 9 else {}  # an unfinished upgrade needs none
            self.add_profile("install", "{{permit_url}}", ends="report", **every_boot)
            self.node.pxectl("group", "add", "new", "--match", "known=no", "--profile", "install", "--yes")

    def add_profile(self, name, permit_url, **fields):
        (answers := self.lab.dir / "answers").write_text("{{profile}} as {{name}}\n" + permit_url)
        self.add("profile", name, image="tiny", kernel="vmlinuz", templates={"answers": answers},
                 args="answers={{base_url}}/t/{{mac_dash}}/answers report={{phone_home}}", **fields)

    def switch(self, *nodes):
        return self.site.stack.enter_context(Switch(self.lab, next(SWITCH_NUMBERS), [node.ip for node in nodes]))

    def machine(self, switch=None, port=None, uuid=None):
        machine = self.site.machine()
        machine.needs_file = self.site.mode == "proxy"
        if switch:
            switch.plug(machine.client, port or identities.port_of(machine))
        if uuid:
            identities.by_uuid(machine, uuid)
        return machine

    def host(self, kind, switch=None, **fields):
        """The host has a reservation, except in proxy mode."""
        machine = self.machine(switch)
        machine.host_name = machine.name
        if self.site.mode != "proxy":
            prefix, first = (switch.prefix, 10) if switch else (f"{PREFIX}.", 200)
            fields["ip"] = machine.reservation = f"{prefix}{first + int(machine.mac[-2:], 16)}"
        self.add("host", machine.name, **KINDS[kind](machine), profile="live", **fields)
        return machine

    def arm(self, name):
        self.node.pxectl("boot", "once", name, "install")

    def lock(self, name, value="yes"):
        self.node.pxectl("host", "set", name, "--locked", value)

    def state(self, name):
        return self.node.json("boot", "show", name)["state"]

    def wait_seen(self, machine):
        wait_for(f"the record of {machine.mac}", lambda: any(
            seen["mac"] == machine.mac and seen.get("uuid") for seen in self.node.json("machine", "list")["machines"]))

    def findings(self, name):
        return [line for line in self.node.pxectl("status", check=False).stdout.splitlines() if f"host {name} gets no profile that erases" in line]


@pytest.fixture
def room(sites, request):  # noqa: F811
    site = sites.get(getattr(request, "param", "default"))
    failures = request.session.testsfailed
    yield Room(site)
    site.lab.heal()
    site.is_spent = request.session.testsfailed > failures
    assert not [text for node in site.lab.nodes for text in faults(node)]


def has_permit(machine, url):
    return machine.curl(f"{url}&boot_id=k{len(machine.urls)}&macs={machine.mac}{DISK}") is not None


def start(machine):
    """Returns "disk", or "PROFILE as NAME". An installer must get its permit, and then reports its success."""
    try:
        machine.boot()
    except Refused as console:
        assert "no boot file" in str(console) or "local disk" in str(console), console
        return "disk"
    machine.start_system()
    outcome, _, permit_url = machine.follow("answers").decode().partition("\n")
    if permit_url:
        assert has_permit(machine, permit_url), outcome
        machine.follow("report", "?status=ok")
    return outcome


def assert_installs_once(room, machine):
    room.arm(machine.name)
    assert start(machine) == f"install as {machine.name}"
    assert room.state(machine.name) == "ONCE_DONE"
    assert start(machine) == f"live as {machine.name}"


def assert_lock_holds(room, machine):
    """The machine is not taken for an unknown one, and does not get the installer as its usual profile either."""
    assert start(machine) == f"live as {machine.name}"
    room.lock(machine.name, "no")
    room.node.pxectl("host", "set", machine.name, "--profile", "install")
    room.lock(machine.name)
    if room.site.mode != "proxy":  # there, the scripted firmware would wait for an offer
        assert start(machine) == "disk"
    assert not has_permit(machine, f"http://{room.node.ip}/phone-home/{machine.mac}?status=permit")


def test_the_system_of_a_host_by_uuid_keeps_its_address_and_name(room):
    machine = room.host("uuid")
    assert start(machine) == f"live as {machine.name}"
    bound = machine.client.udhcpc()
    assert (bound["ip"], bound["hostname"]) == (machine.reservation, machine.name)


@full
def test_a_host_by_circuit_renews_by_unicast_at_each_node(room):
    switch = room.switch()
    machine = room.host("circuit", switch, option="mtu=1400")
    lease = machine.lease("4", "system")
    switch.stop_relay()  # dhcrelay would add the circuit to unicast requests too
    with contextlib.closing(RawClient(machine.client)) as raw:
        for server in (lease.server, *(node.ip for node in room.lab.nodes)):
            ack = raw.repeat("unicast", 30, type="request", to=server, ciaddr=lease.ip, options={"55": "01030c1a"})
            assert (ack["type"], ack["ip"]) == ("ack", machine.reservation)
            assert (ack["options"]["12"], ack["options"]["26"]) == (machine.name.encode().hex(), f"{1400:04x}")


@full
@pytest.mark.parametrize("kind", KINDS)
def test_a_locked_host_gets_no_installer_while_unknown_machines_do(room, kind):
    switch = room.switch()
    unknown = room.machine(switch)
    assert start(unknown) == f"install as {unknown.host_name}"
    assert_lock_holds(room, room.host(kind, switch, locked="yes"))


def test_a_lock_covers_the_second_port(room):
    first = room.host("mac")
    identities.by_uuid(first)
    assert start(first) == f"live as {first.name}"
    room.wait_seen(first)
    room.lock(first.name)
    second = room.machine(uuid=first.uuid)
    assert start(second) == "disk"
    assert f"locked host {first.name}" in room.node.pxectl("boot", "explain", second.mac).stdout
    room.lock(first.name, "no")
    assert start(second) == f"install as {second.host_name}"


@full
def test_a_lock_follows_a_server_to_another_switch_port(room):
    switch = room.switch()
    machine = room.host("circuit", switch, locked="yes")
    assert start(machine) == f"live as {machine.name}"
    switch.plug(machine.client, "spare")
    machine.reservation = None
    assert start(machine) == "disk"
    room.node.pxectl("machine", "remove", machine.mac)
    assert start(machine).startswith("install as mac-")


@full
def test_a_moved_adapter_does_not_erase_the_machine_that_it_is_in(room):
    adapter, keep = room.host("mac"), room.host("uuid", locked="yes")
    own_uuid = identities.by_uuid(adapter)["uuid"]
    room.node.pxectl("host", "set", adapter.name, "--uuid", own_uuid)
    room.arm(adapter.name)
    armed = room.state(adapter.name)
    identities.by_uuid(adapter, keep.uuid)
    assert start(adapter) == "disk"
    assert not has_permit(adapter, f"http://{room.node.ip}/phone-home/{adapter.mac}?status=permit")
    [finding] = wait_for("the finding", lambda: room.findings(adapter.name))
    assert adapter.mac in finding and "Move the card back" in finding
    assert room.state(adapter.name) == armed

    identities.by_uuid(adapter, own_uuid)
    assert start(adapter) == f"install as {adapter.name}"
    assert not room.findings(adapter.name)


@full
def test_a_moved_adapter_is_recognised_by_the_uuid_in_its_request_alone(room):
    """Its DHCP request may have been answered by another server, or by an isolated node that has never seen the adapter."""
    adapter = room.host("client_id")
    own_uuid = identities.by_uuid(adapter)["uuid"]
    assert start(adapter) == f"live as {adapter.name}"
    room.wait_seen(adapter)
    room.arm(adapter.name)
    armed = room.state(adapter.name)
    url = f"http://{room.node.ip}/boot/{adapter.mac.replace(':', '-')}.ipxe?arch=7&uuid="
    assert adapter.curl(url + "4c4c4544-0037-4410-8035-b4c04f39ffff").startswith(b"#!ipxe")
    assert room.state(adapter.name) == armed
    assert adapter.curl(url + own_uuid).startswith(b"#!ipxe")
    assert room.state(adapter.name) != armed


@pytest.mark.parametrize("uuid, is_placeholder", [("03000200-0400-0500-0006-000700080009", True), ("12345678-1234-5678-90ab-cddeefaabb01", False)])
def test_boards_that_share_a_uuid_are_installed_by_mac_address(room, uuid, is_placeholder):
    locked, other = room.host("mac", locked="yes"), room.host("mac")
    for machine in (locked, other):
        identities.by_uuid(machine, uuid)
    for machine in [locked] if is_placeholder else [locked, other]:
        assert start(machine) == f"live as {machine.name}"
    if is_placeholder:
        room.arm(other.name)
    else:
        needs_consent(room.node, "uuid_shared", "boot", "once", other.name, "install")
    assert [start(other), start(other)] == [f"install as {other.name}", f"live as {other.name}"]
    assert start(locked) == f"live as {locked.name}"


def behind(machine, port, remote_id):
    """The switch adds option 82 with a remote ID, which dhcrelay alone does not send."""
    machine.send(82, b"".join(bytes([code, len(text)]) + text.encode() for code, text in ((1, port), (2, remote_id))), *machine.options)


@full
def test_a_circuit_matches_only_in_the_subnet_of_its_reservation(room):
    near, far = room.switch(), room.switch()
    room.add("host", "near12", circuit="swp12", ip=f"{near.prefix}112", profile="live")
    room.arm("near12")
    stranger = room.machine(far, "swp12")
    assert start(stranger) == f"install as {stranger.host_name}"
    room.add("host", "far12", circuit="swp12", ip=f"{far.prefix}112", profile="live")
    assert start(stranger) == "live as far12"
    assert start(room.machine(near, "swp12")) == "install as near12"


@full
def test_a_circuit_behind_two_switches_erases_nothing_until_the_switch_is_named(room):
    room.add("host", "any13", circuit="swp13", profile="live")
    machines = [room.machine(room.switch(), "swp13") for _ in range(2)]
    for machine, remote_id in zip(machines, ("left", "right")):
        behind(machine, "swp13", remote_id)
        assert start(machine) == "live as any13"
    room.arm("any13")
    assert [start(machine) for machine in machines] == ["disk", "disk"]
    assert "--remote-id" in wait_for("the finding", lambda: room.findings("any13"))[0]
    room.node.pxectl("host", "set", "any13", "--remote-id", "right")
    room.arm("any13")  # the change has disarmed it
    assert [start(machine) for machine in machines] == [f"install as {machines[0].host_name}", "install as any13"]


@full
def test_a_site_file_and_its_export_keep_the_same_circuit_of_several_switches_apart(room):
    switches = [room.switch() for _ in range(3)]
    names = ["a14", "b14", "c14"]
    (path := room.lab.dir / "site.yaml").write_text(f"""version: 1
hosts:
  - {{name: a14, circuit_id: swp14, ip: {switches[0].prefix}114, boot: live}}
  - {{name: b14, circuit_id: swp14, ip: {switches[1].prefix}114, boot: live}}
  - {{name: c14, circuit_id: swp14, remote_id: leaf-c, boot: live}}
""")
    machines = [room.machine(switch, "swp14") for switch in switches]
    behind(machines[2], "swp14", "leaf-c")
    room.site.operator.apply(path)
    assert [start(machine) for machine in machines] == [f"live as {name}" for name in names]

    path.write_text(room.site.operator.export())
    for name in names:
        room.node.pxectl("host", "remove", name, "--yes")
    room.site.operator.apply(path)
    machines[0].reservation, machines[0].host_name = f"{switches[0].prefix}114", "a14"
    room.arm("b14")
    assert [start(machine) for machine in machines] == ["live as a14", "install as b14", "live as c14"]


@full
def test_adopt_takes_the_inventoried_ports_and_a_lock_then_covers_the_uuid(room):
    first, second = room.machine(), room.machine()
    identities.by_uuid(first)
    room.site.operator.push("agent", serving.make_tree(room.lab.dir / "agent", {"vmlinuz": b"kernel", "agent.img": b"agent"}))
    room.add("profile", "inspect", ends="inventory")
    room.node.pxectl("group", "set", "new", "--profile", "inspect")
    first.boot()
    first.start_system()
    report = REPORT | {"serial": "SN-ADOPT", "nics": [{"name": f"eth{number}", "mac": port.mac} for number, port in enumerate((first, second))]}
    assert first.curl(f"http://{room.node.ip}/@hardware/{first.mac}", "-d", json.dumps(report))
    room.node.pxectl("group", "set", "new", "--profile", "install")
    room.wait_seen(first)

    room.node.pxectl("host", "adopt", "db1", "--serial", "SN-ADOPT", "--profile", "live")
    [host] = [host for host in room.node.json("host", "list")["hosts"] if host["name"] == "db1"]
    assert host["mac"] == [first.mac, second.mac]
    assert start(second) == "live as db1"
    twin = room.machine(uuid=first.uuid)
    assert start(twin).startswith("install as mac-"), "another board with the same UUID must not become the host"
    room.lock("db1")
    assert start(twin) == "disk"


def adopt_two_cards(room, name):
    """Returns the cards of a server that was adopted by the first one. Its firmware sends no UUID."""
    first, second = room.machine(), room.machine()
    start(first)
    report = REPORT | {"nics": [{"name": f"eth{number}", "mac": port.mac} for number, port in enumerate((first, second))]}
    wait_for("the machine's record", lambda: room.node.pxectl("machine", "show", first.mac, check=False).returncode == 0)
    assert first.curl(f"http://{room.node.ip}/@hardware/{first.mac}", "-d", json.dumps(report))
    room.node.pxectl("host", "adopt", name, "--mac", first.mac, "--profile", "live")
    assert cards(room, name) == [first.mac, second.mac]
    return first, second


def cards(room, name):
    return room.node.json("host", "show", name)["mac"]


def declare(room, name, card, *options):
    return room.node.pxectl("host", "add", name, "--mac", card.mac, *options, check=False)


@full
@pytest.mark.parametrize("way", ["add", "set", "adopt", "apply", "export"])
def test_a_card_that_adopt_took_from_the_inventory_can_become_another_host(room, way):
    name, other, file = f"by-{way}", f"by-{way}-data", room.lab.dir / "cards.yaml"
    first, second = adopt_two_cards(room, name)
    room.node.pxectl("host", "set", name, "--hostname", "changed")
    export = room.node.pxectl("export").stdout
    file.write_text(export)
    room.node.pxectl("diff", "-f", file)
    entry = f"hosts:\n  - {{name: {other}, mac: '{second.mac}', boot: live}}\n"
    if way == "set":
        room.node.pxectl("host", "add", other, "--client-id", "text:placeholder")
    if way in ("apply", "export"):
        file.write_text(export.replace("\nhosts:\n", f"\n{entry}") if way == "export" else f"version: 1\n{entry}")
        room.node.pxectl("validate", "-f", file, check=way == "export")
        room.node.pxectl("--yes", "apply", "-f", file)
        room.node.pxectl("diff", "-f", file)
    else:
        room.node.pxectl("--yes", "host", way, other, "--mac", second.mac, "--profile", "live")
    assert (cards(room, name), cards(room, other)) == ([first.mac], [second.mac])
    assert [start(first), start(second)] == [f"live as {name}", f"live as {other}"]

    file.write_text(export)
    room.node.pxectl("diff", "-f", file)
    room.node.pxectl("host", "adopt", name, "--mac", first.mac)
    assert cards(room, name) == [first.mac]
    room.arm(name)
    assert [start(second), start(first)] == [f"live as {other}", f"install as {name}"]


@full
def test_a_card_that_an_operator_has_named_is_refused_to_another_host(room):
    first, second = adopt_two_cards(room, "named")
    assert declare(room, "rival", first).returncode == 7
    room.node.pxectl("host", "set", "named", "--mac", first.mac, "--mac", second.mac)
    assert declare(room, "rival", second).returncode == 7

    room.node.pxectl("host", "adopt", "named", "--mac", first.mac)
    (file := room.lab.dir / "named.yaml").write_text(f"version: 1\nhosts: [{{name: named, mac: ['{first.mac}', '{second.mac}']}}]\n")
    room.node.pxectl("apply", "-f", file)
    assert declare(room, "rival", second).returncode == 7

    room.node.pxectl("host", "adopt", "named", "--mac", first.mac)
    assert declare(room, "rival", second, "--profile", "missing").returncode != 0
    assert cards(room, "named") == [first.mac, second.mac], "a refused host must take nothing"


@full
def test_a_card_that_becomes_another_host_is_not_armed_and_stays_under_the_lock(room):
    first, second = adopt_two_cards(room, "armed")
    room.arm("armed")
    assert declare(room, "armed-data", second, "--profile", "live", "--yes").returncode == 0
    assert [start(second), start(first)] == ["live as armed-data", "install as armed"]

    first, second = adopt_two_cards(room, "kept")
    room.lock("kept")
    assert declare(room, "kept-data", second, "--profile", "install", "--yes").returncode == 0
    assert start(second) == "disk"
    room.arm("kept-data")
    assert start(second) == "disk"
    assert room.node.json("boot", "show", "kept-data")["stop"] == "ONCE_STOP_LOCK"
    room.lock("kept", "no")
    assert start(second) == "install as kept-data"


@full
def test_a_locked_host_keeps_a_card_if_the_lock_would_not_cover_the_whole_machine(room):
    first, second = adopt_two_cards(room, "by-card")
    room.node.pxectl("group", "add", "card-lock", "--match", f"mac={second.mac}", "--locked", "yes")
    assert "the locked host by-card" in declare(room, "by-card-data", second).stderr

    first, second = adopt_two_cards(room, "forgotten")
    room.lock("forgotten")
    room.node.pxectl("machine", "remove", first.mac, "--force")
    assert "the locked host forgotten" in declare(room, "forgotten-data", second).stderr


@full
def test_a_port_in_two_vlans_is_offered_an_address_of_each(room):
    """Both requests are under way at once."""
    switches = [room.switch(), room.switch()]
    macs = [f"52:54:00:7e:01:{number:02x}" for number in range(20)]
    with contextlib.ExitStack() as stack:
        ports = [stack.enter_context(contextlib.closing(RawClient(room.machine(switch).client))) for switch in switches]
        threads = stack.enter_context(ThreadPoolExecutor())
        for mac in macs:
            offers = threads.map(lambda port, mac=mac: port.discover(30, mac=mac, broadcast=True), ports)
            assert [offer["ip"].rpartition(".")[0] + "." for offer in offers] == [switch.prefix for switch in switches]


@full
@pytest.mark.parametrize("kind", ["client_id", "uuid", "circuit"])
def test_a_node_that_saw_no_dhcp_knows_the_host(room, kind):
    switch = room.switch(room.lab.nodes[1])
    armed, locked = room.host(kind, switch), room.host(kind, switch, locked="yes")
    armed.via = locked.via = room.lab.nodes[2]
    assert_installs_once(room, armed)
    assert_lock_holds(room, locked)


@full
def test_an_isolated_node_identifies_new_machines_and_erases_none(room):
    alone = room.lab.nodes[2]
    switch = room.switch(alone)
    locked = [room.host(kind, switch, locked="yes") for kind in ("mac", "client_id", "uuid", "circuit")]
    armed = room.host("circuit", switch)
    room.arm(armed.name)
    room.add("group", f"without-installer-{armed.name}", match=[f"mac={machine.mac}" for machine in (*locked, armed)], profile="live")
    room.lab.wait_equal()
    isolate(room.lab, alone)
    for machine in (*locked, armed):
        machine.via, machine.reservation = alone, None  # without a quorum, a host without a MAC address gets an address of the pool
    assert [start(machine) for machine in locked] == [f"live as {machine.name}" for machine in locked]
    armed.lease("4", "firmware")
    url = armed.lease("4", "ipxe").url.replace("${mac}", armed.mac)
    script = armed.get(re.sub(r"\$\{[^}]*\}", "", url)).decode()
    assert "Trying again" in script and "vmlinuz" not in script

    room.lab.heal()
    room.lab.wait_serving()
    assert start(armed) == f"install as {armed.name}"


@full
def test_an_isolated_node_boots_no_machine_that_the_others_would_erase_by_mistake(room):
    """The other nodes would take the new host for an unknown machine, and the moved adapter for its former host."""
    alone = room.lab.nodes[2]
    switch = room.switch(alone)
    new, moved, unchanged = room.host("circuit", switch, locked="yes"), room.host("uuid", switch), room.host("circuit", switch)
    for machine in (moved, unchanged):
        assert start(machine) == f"live as {machine.name}"
    room.lab.wait_equal()
    isolate(room.lab, alone)
    identities.by_uuid(moved, "4c4c4544-0037-4410-8035-b4c04f39fffe")

    def offer(machine, stage, tries):
        with contextlib.closing(RawClient(machine.client)) as raw:
            return raw.discover(tries, options=OPTIONS4[stage] | machine.options[stage], broadcast=True)
    assert offer(unchanged, "firmware", 30)
    for machine in (new, moved):
        assert offer(machine, "system", 30)
        assert not offer(machine, "firmware", 4)
    assert "no quorum to store" in alone.pxectl("boot", "log", new.mac).stdout

    room.lab.heal()
    room.lab.wait_serving()
    assert start(new) == f"live as {new.name}"


@full
@pytest.mark.parametrize("room", ["proxy"], indirect=True)
def test_each_kind_of_identity_in_proxy_mode(room):
    """The other server has a range for 10.78.0.0/24. A host without a reservation is known by its binding alone."""
    other = room.lab.other_server
    with Switch(room.lab, 78, [OTHER_SERVER, *(node.ip for node in room.lab.nodes)]) as switch:
        other.run("ip", "route", "add", f"{switch.prefix}0/24", "via", switch.uplink)
        for kind in ("client_id", "uuid", "circuit"):
            assert_installs_once(room, room.host(kind, switch))
            assert_lock_holds(room, room.host(kind, switch, locked="yes"))
