"""Every kind of match reaches every part of the cluster that uses a machine's groups (deploy/docs/groups.md)."""

import contextlib
import json

import pytest
import serving
from matrix import identities
from matrix.cells import sites  # noqa: F401 (a fixture)
from matrix.leases import OPTIONS4
from rawclient import RawClient
from test_agent import REPORT
from test_identity import behind, has_permit, room, start  # noqa: F401 (a fixture)

from lab import wait_for

full = pytest.mark.full
MTU = f"{1400:04x}"
MATCHES = {"mac": "{0.mac}", "uuid": "{0.uuid}", "arch": "uefi-x64", "vendor-class": "PXEClient*", "subnet": "{1}", "known": "yes",
           "circuit": "to-{0.name}", "remote": "leaf-{0.name}", "client-id": "{2}", "hardware": "serial=SN-{0.name}"}
DISKS = [{"name": name, "bytes": 10**12, "serial": f"of-{name}"} for name in ("sda", "sdb")]


@contextlib.contextmanager
def group(node, *options):
    done = node.json("group", "add", "matched", *options)
    try:
        yield [warning["kind"] for warning in done["warnings"]]
    finally:
        node.pxectl("group", "set", "matched", "--locked", "no", "--yes")
        node.pxectl("group", "remove", "matched", "--yes")


def add_profiles(room):  # noqa: F811
    """The plan recognises the disk of `by-rule` as it does that of Proxmox VE."""
    if "agent" in room.site.images:
        return
    room.site.images.add("agent")
    room.site.operator.push("agent", serving.make_tree(room.lab.dir / "agent", {"vmlinuz": b"kernel", "agent.img": b"agent"}))
    room.add("profile", "inspect", ends="inventory")
    room.add_profile("by-rule", "{{permit_url}}", ends="report")
    (toml := room.lab.dir / "answer.toml").write_text("\ndisk-list = [{{vars.disk|json}}]\n")
    room.node.pxectl("profile", "set", "by-rule", "--template", f"answer.toml={toml}", "--var", "disk=sda", "--accepts", "disk=sd? a disk")


def inspected_host(room, kind):  # noqa: F811
    """Returns its machine and the match. Only a client identifier is declared besides the MAC address."""
    add_profiles(room)
    machine, node = room.machine(), room.node
    identities.by_uuid(machine)
    behind(machine, "" if kind == "remote" else f"to-{machine.name}", f"leaf-{machine.name}")
    room.add("host", machine.name, mac=[machine.mac], **identities.by_client_id(machine))
    machine.send(61, f"id-of-{machine.name}".encode(), "ipxe")
    node.pxectl("boot", "once", machine.name, "inspect")
    machine.boot()
    machine.start_system()
    subnet = wait_for("the machine's subnet", lambda: node.json("machine", "show", machine.mac).get("subnet"))
    assert machine.curl(f"http://{node.ip}/@hardware/{machine.mac}", "-d", json.dumps(REPORT | {"serial": f"SN-{machine.name}", "disks": DISKS}))
    return machine, f"{kind}=" + MATCHES[kind].format(machine, subnet, f"id-of-{machine.name}".encode().hex(":"))


def resolved_host(room, machine):  # noqa: F811
    node, authority = room.node, room.lab.dir / "api-ca.pem"
    node.pxectl("cluster", "set", "api=on")
    authority.write_text(wait_for("the authority", lambda: node.pxectl("cluster", "ca", check=False).stdout))
    token = node.pxectl("key", "add", machine.name, "--role", "viewer").stdout.split()[0]
    url = f"https://{node.ip}:7443/api/v1/resolved-hosts?name={machine.name}"
    return json.loads(wait_for("the API", lambda: machine.curl(url, "--cacert", authority, "-H", f"Authorization: Bearer {token}")))["hosts"][0]


def offered_mtu(machine, stage):
    with contextlib.closing(RawClient(machine.client)) as raw:
        return raw.discover(30, options=OPTIONS4[stage] | machine.options[stage] | {"55": "01031a"}, broadcast=True)["options"].get("26")


def load_installer(machine, wait_started=lambda: None):
    """Returns the URL of its permit."""
    machine.boot()
    wait_started()
    machine.start_system()
    return machine.follow("answers").decode().partition("\n")[2]


@pytest.mark.parametrize("kind", [pytest.param(kind, marks=() if kind == "circuit" else full) for kind in MATCHES])
def test_a_match_reaches_every_consumer(room, kind):  # noqa: F811
    machine, match = inspected_host(room, kind)
    node, name = room.node, machine.name
    with group(node, "--match", match, "--option", "mtu=1400", "--var", "disk=unusable", "--more-args", "from=group"):
        assert offered_mtu(machine, "firmware") == MTU, "DHCP"
        assert name in node.pxectl("-o", "name", "host", "list", "@matched").stdout.split(), "the selector"
        assert "matched" in resolved_host(room, machine)["groups"], "the inventory"
        assert node.pxectl("boot", "once", name, "by-rule", check=False).returncode == 2, "the check before arming"

        node.pxectl("group", "set", "matched", "--var", "disk=sdb")
        assert "of-sdb" in node.pxectl("-o", "json", "boot", "once", name, "by-rule", "--dry-run").stdout, "the plan"
        node.pxectl("boot", "once", name, "by-rule")
        assert "from=group" in node.json("boot", "explain", name)["script"], "the explanation"
        assert has_permit(machine, load_installer(machine))
        assert machine.argument("from") == "group", "the script"
        assert b'["sdb"]' in machine.get(f"http://{node.ip}/t/{machine.mac}/answer.toml"), "the template"

        node.pxectl("group", "set", "matched", "--var", "disk=sda")
        node.pxectl("boot", "once", name, "by-rule")
        machine.follow("report", "?status=ok")
        assert room.state(name) == "ONCE_ARMED", "the corrected installation"

        if kind in ("circuit", "remote", "client-id"):
            assert node.pxectl("group", "set", "matched", "--locked", "yes", check=False).returncode == 2
            node.cancel("boot", name)
        else:
            for value in ("yes", "no"):
                node.pxectl("group", "set", "matched", "--locked", value, "--yes")
            assert node.json("boot", "show", name)["stop"] == "ONCE_STOP_LOCK", "the lock"

        node.pxectl("group", "set", "matched", "--profile", "install", "--yes")
        assert has_permit(machine, url := load_installer(machine)), "the permit"
        node.pxectl("group", "set", "matched", "--profile", "live")
        assert not has_permit(machine, url), "the permit"


@full
@pytest.mark.parametrize("match", ["user-class=lab", "client-id=6c:61:62"])
def test_a_match_that_is_not_stored_gives_options_and_a_profile_and_warns_of_the_rest(room, match):  # noqa: F811
    def wait_recorded():
        """A script is sent by TFTP before its profile is recorded. That takes less time than a real kernel needs to start."""
        wait_for("the record of the boot", lambda: room.node.json("machine", "show", machine.mac).get("profile") == profile)
        room.node.wait_applied()

    machine = room.machine()
    machine.send(61, b"lab", "firmware", "ipxe")
    machine.send(77, b"\3lab\4iPXE", "ipxe")
    room.add_profile(profile := f"for-{machine.name}", "{{permit_url}}", ends="report", every_boot="yes")
    with group(room.node, "--match", match, "--option", "mtu=1400", "--more-args", "from=group", "--profile", profile, "--order", 900) as warnings:
        assert "match_unstored" in warnings
        assert offered_mtu(machine, "ipxe") == MTU
        assert has_permit(machine, url := load_installer(machine, wait_recorded)) and profile in url
        assert "from=group" not in machine.started.args
    assert not has_permit(machine, url)


@full
def test_a_device_without_boot_firmware_is_matched_by_its_vendor_class(room):  # noqa: F811
    switch, server = room.machine(), room.machine()
    with group(room.node, "--match", "vendor-class=Arista*", "--profile", "live", "--order", 900):
        for machine in (switch, server):
            machine.send(60, b"Arista;DCS-7050", "system")
        switch.lease("4", "system")
        assert all(switch.get(f"http://{node.ip}/t/{switch.mac}/answers").startswith(b"live as") for node in room.lab.nodes)
        wait_for("the record", lambda: "Arista" in room.node.pxectl("machine", "show", switch.mac, check=False).stdout)
        assert start(server).startswith("install as"), "the class of the firmware counts"


@full
def test_a_renewal_by_unicast_keeps_the_groups_of_the_switch_port(room):  # noqa: F811
    machine = room.host("mac")
    behind(machine, "renewing", "leaf")
    with group(room.node, "--match", "circuit=renewing", "--option", "mtu=1400"):
        lease = machine.lease("4", "system")
        room.lab.wait_equal()
        with contextlib.closing(RawClient(machine.client)) as raw:
            assert raw.repeat("unicast", 30, type="request", to=lease.server, ciaddr=lease.ip, options={"55": "01031a"})["options"].get("26") == MTU
