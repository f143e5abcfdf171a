"""A permit needs a reason, and a try is judged by what was resolved for its host (deploy/docs/permits.md)."""

import contextlib

import pytest
from matrix import identities
from matrix.cells import sites  # noqa: F401 (a fixture)
from matrix.leases import OPTIONS4
from rawclient import RawClient
from test_erase import DISK, isolate
from test_identity import behind, has_permit, room, start  # noqa: F401 (a fixture)
from test_matches import group, load_installer

from lab import PREFIX, wait_for

full = pytest.mark.full


def is_permitted(machine, url, *other_cards):
    return machine.curl(f"{url}&boot_id=k&macs={','.join(card.mac for card in (machine, *other_cards))}{DISK}") is not None


def permits_of(node, machine):
    return [entry for entry in node.json("audit", "list", "--who", "install")["entries"] if machine.mac in str(entry)]


def own_subnet(node):
    return next(subnet["name"] for subnet in node.json("subnet", "list")["subnets"] if f"{PREFIX}.0" in str(subnet))


def test_a_usual_installer_must_be_loaded_and_still_offered_and_is_audited(room):  # noqa: F811
    machine = room.machine()
    machine.lease("4", "system")
    assert not has_permit(machine, f"http://{room.node.ip}/phone-home/{machine.mac}?status=permit&for=install")
    assert has_permit(machine, url := load_installer(machine))
    room.add("host", machine.name, mac=[machine.mac], profile="live")
    assert not has_permit(machine, url)
    assert start(machine) == f"live as {machine.name}"
    assert not has_permit(machine, f"http://{room.node.ip}/phone-home/{machine.mac}?status=permit")
    assert len(permits_of(room.node, machine)) == 1


@full
@pytest.mark.parametrize("way", ["menu", "grub", "name"])
def test_an_installer_that_the_machine_has_chosen_gets_a_permit_until_its_profile_changes(room, way):  # noqa: F811
    machine, base = room.host("mac"), f"http://{room.node.ip}"
    room.node.pxectl("host", "set", machine.name, "--profile", "live" if way == "name" else "menu")
    if way == "menu":
        machine.boot("install")
    else:
        machine.lease("4", "firmware")
        path = f"grub/grub.cfg-01-{machine.mac.replace(':', '-')}" if way == "grub" else f"boot/{machine.mac}.ipxe?profile=install"
        assert b"vmlinuz" in machine.get(f"{base}/{path}")
    assert has_permit(machine, url := f"{base}/phone-home/{machine.mac}?status=permit&for=install")
    room.node.pxectl("host", "set", machine.name, "--profile", "local")
    assert not has_permit(machine, url)


@full
def test_answers_on_another_server_need_no_declaration_for_their_permit(room):  # noqa: F811
    machine = room.host("mac")
    room.add_profile("elsewhere", "", every_boot="yes")
    room.node.pxectl("host", "set", machine.name, "--profile", "elsewhere", "--more-args", "permit={{permit_url}}")
    machine.boot()
    wait_for("the boot's record", lambda: "elsewhere" in room.node.pxectl("machine", "show", machine.mac, check=False).stdout)
    assert has_permit(machine, url := machine.argument("permit"))
    room.node.pxectl("profile", "set", "elsewhere", "--erases", "no")
    assert not has_permit(machine, url)


@full
@pytest.mark.parametrize("loader", ["uefi-x64=tftp://10.77.0.9/grubx64.efi", "ipxe=http://10.77.0.9/menu.ipxe"])
def test_an_installer_that_another_server_starts_gets_a_permit_while_it_is_offered(room, tmp_path, loader):  # noqa: F811
    machine = room.host("mac")
    (answers := tmp_path / "answers").write_text("{{permit_url}}")
    room.node.pxectl("profile", "add", machine.name, "--loader", loader, "--template", f"answers={answers}")
    room.node.pxectl("--yes", "host", "set", machine.name, "--profile", machine.name)
    machine.lease("4", "system")
    assert has_permit(machine, url := machine.get(f"http://{room.node.ip}/t/{machine.mac}/answers").decode())
    room.node.pxectl("host", "set", machine.name, "--profile", "local")
    assert not has_permit(machine, url)


@full
def test_declaring_a_machine_ends_the_offer_of_a_group_for_unknown_ones_with_a_user_class(room):  # noqa: F811
    machine = room.machine()
    machine.send(77, b"\3lab\4iPXE", "ipxe")
    room.add("group", machine.name, match={"mac": machine.mac}, profile="live", order=800)
    with group(room.node, "--match", "user-class=lab", "--match", "known=no", "--profile", "install", "--order", 900):
        assert has_permit(machine, url := load_installer(machine))
        room.add("host", machine.name, mac=[machine.mac])
        assert not has_permit(machine, url)


@full
def test_a_machine_that_has_left_a_port_unseen_does_not_get_its_installer(room):  # noqa: F811
    """It now boots in another subnet, with an address that the cluster has not given it."""
    machine, moved = room.machine(room.switch(), "staging"), room.machine()
    room.add("host", machine.name, mac=[machine.mac])
    with group(room.node, "--match", "circuit=staging", "--profile", "install"):
        assert start(machine) == f"install as {machine.name}"
        moved.lease("4", "system")
        assert b"vmlinuz" in machine.get(script := f"http://{room.node.ip}/boot/{machine.mac}.ipxe")
        assert b"vmlinuz" not in moved.get(script)


@full
def test_without_dhcp_and_hosts_an_unidentified_machine_is_installed(lab, tmp_path):
    node = lab.nodes[0]
    (script := tmp_path / "script").write_text("#!ipxe\necho installer\n")
    node.pxectl("profile", "add", "install", "--script", script, "--erases", "yes", "--every-boot", "yes")
    node.pxectl("cluster", "set", "dhcp=off", "profile=install", "--yes")

    def get(path):
        return node.exec("curl", "-s", "--noproxy", "*", f"http://{node.ip}/{path}").stdout
    assert "installer" in get("boot.ipxe")
    assert get(permit := "phone-home/52-54-00-aa-00-01?status=permit&for=install") == "granted\n"
    node.pxectl("cluster", "set", "profile=local")
    assert get(permit).startswith("refused")


@full
def test_the_second_port_of_a_host_is_not_installed_as_an_unknown_machine(room):  # noqa: F811
    first = room.host("mac")
    identities.by_uuid(first)
    start(first)
    room.wait_seen(first)
    second = room.machine(uuid=first.uuid)
    url = load_installer(second)
    assert not is_permitted(second, url, first)
    assert second.curl(url) is None, "without a list of cards, the UUID counts"
    assert is_permitted(second, url), "another board may have the same UUID"


@full
def test_a_card_of_another_host_bars_only_a_card_that_was_moved(room):  # noqa: F811
    armed, other = room.host("mac"), room.host("mac")
    room.node.pxectl("profile", "set", "install", "--permit", "always")  # otherwise the moved card gets no installer
    identities.by_uuid(armed)
    room.arm(armed.name)
    assert is_permitted(armed, load_installer(armed), other), "one server may be declared as two hosts"
    armed.follow("report", "?status=ok")
    room.wait_seen(armed)

    room.arm(armed.name)
    identities.by_uuid(armed, identities.by_uuid(other)["uuid"])
    assert not is_permitted(armed, load_installer(armed), other)
    room.node.pxectl("machine", "remove", armed.mac, "--force")
    room.arm(armed.name)
    assert is_permitted(armed, load_installer(armed), other)
    room.node.pxectl("profile", "set", "install", "--permit", "none")


@full
@pytest.mark.parametrize("step", ["sighting", "permit"])
def test_a_boot_that_a_lock_has_refused_is_stopped(room, step):  # noqa: F811
    machine, card = room.machine(), room.machine()
    room.add("host", machine.name, mac=[machine.mac], profile="live")
    with group(room.node, "--match", f"subnet={own_subnet(room.node)}" if step == "sighting" else f"mac={card.mac}", "--locked", "yes"):
        room.arm(machine.name)
        if step == "sighting":
            machine.lease("4", "firmware")
        else:
            assert not is_permitted(machine, load_installer(machine), card)
        wait_for("the stop", lambda: room.node.json("boot", "show", machine.name).get("stop") == "ONCE_STOP_LOCK")
    assert start(machine) == f"live as {machine.name}"


@full
@pytest.mark.parametrize("change, undo, state", [
    ("host set {host} --profile local", "", "ONCE_DONE"),
    ("subnet set {subnet} --quirk broadcast=yes", "", "ONCE_DONE"),
    ("host rename {host} renamed", "", "ONCE_ARMED"),
    ("subnet set {subnet} --addressing static", "subnet set {subnet} --addressing dhcp", "ONCE_ARMED"),
    ("subnet set {subnet} --var site=north", "", "ONCE_ARMED"),
    ("cluster set domain=example.org", "", "ONCE_ARMED"),
])
def test_a_running_installer_completes_only_the_same_installation(room, change, undo, state):  # noqa: F811
    """A change counts even if it is undone, because the installer may have read its answers meanwhile."""
    machine = room.machine()
    room.add("host", machine.name, mac=[machine.mac], profile="live")
    room.arm(machine.name)
    assert has_permit(machine, load_installer(machine))
    for line in filter(None, (change, undo)):
        room.node.pxectl(*line.format(host=machine.name, subnet=own_subnet(room.node)).split())
    armed = room.node.pxectl("boot", "once", name := "renamed" if "rename" in change else machine.name, "install")
    assert ("erases the disk again" in armed.stderr) == (state == "ONCE_ARMED")
    machine.follow("report", "?status=ok")
    assert room.state(name) == state


@full
@pytest.mark.parametrize("when, cancelled", [("never", "NO_PERMIT"), ("before", "MAY_ERASE"), ("after", "MAY_ERASE")])
def test_a_cancel_is_judged_by_the_answers_of_this_host(room, when, cancelled):  # noqa: F811
    machine = room.host("mac")
    room.add_profile(when, "{{^vars.raid}}{{permit_url}}{{/vars.raid}}", ends="report", permit="always")
    with group(room.node, "--match", f"mac={machine.mac}", "--var", "raid=yes" if when == "before" else "raid=no"):
        room.node.pxectl("boot", "once", machine.name, when)
        machine.boot()
        if when == "after":
            room.node.pxectl("group", "set", "matched", "--var", "raid=yes")
        assert room.node.cancel("boot", machine.name)["cancelled"] == f"CANCELLED_{cancelled}"


@full
def test_an_isolated_node_does_not_start_a_machine_whose_former_port_erases(room):  # noqa: F811
    alone = room.lab.nodes[2]
    machine = room.machine(room.switch(alone))
    room.add("host", machine.name, mac=[machine.mac])
    behind(machine, "bench", "leaf")
    with group(room.node, "--match", "circuit=bench", "--profile", "install"):
        assert start(machine) == f"install as {machine.name}"
        room.lab.wait_equal()
        isolate(room.lab, alone)
        behind(machine, "production", "leaf")
        with contextlib.closing(RawClient(machine.client)) as raw:
            assert raw.discover(30, options=OPTIONS4["system"] | machine.options["system"], broadcast=True)
            assert not raw.discover(4, options=OPTIONS4["firmware"] | machine.options["firmware"], broadcast=True)
        room.lab.heal()
        room.lab.wait_serving()


@full
def test_a_node_withholds_the_disk_from_the_first_moment_of_its_isolation(room, tmp_path):  # noqa: F811
    alone, machine = room.lab.nodes[2], room.host("mac")
    (answers := tmp_path / "answers").write_text("erase {{vars.disk}}")
    room.node.pxectl("profile", "add", machine.name, "--image", "tiny", "--kernel", "vmlinuz", "--erases", "yes",
                     "--template", f"answers={answers}", "--seed", "answers", "--var", "disk=sda", "--every-boot", "yes")
    room.node.pxectl("host", "set", machine.name, "--profile", machine.name)
    machine.boot()
    seed = next(url for url in machine.urls if "/@seed/" in url).split("/", 3)[3]
    urls = [f"http://{alone.ip}/{path}" for path in (f"t/{machine.mac}/answers", seed)]
    room.lab.wait_equal()
    assert all(b"erase sda" in machine.get(url) for url in urls)
    assert machine.get(f"tftp://{alone.ip}/t/{machine.mac}/answers") == b"erase sda"

    room.lab.partition([alone], room.lab.nodes[:2])
    assert [machine.curl(url) for url in urls] == [None, None]
    isolate(room.lab, alone)
    room.node.pxectl("host", "set", machine.name, "--var", "disk=sdb")
    room.lab.heal()
    assert wait_for("the answers", lambda: machine.curl(urls[0])) == b"erase sdb"
    room.lab.wait_serving()


@full
def test_the_limit_of_p10_for_a_moved_card_that_only_an_isolated_node_has_seen(room):  # noqa: F811
    """The README states this exception. The host is declared during the isolation, so the node sees no contradiction."""
    alone, card = room.lab.nodes[2], room.machine(room.switch(room.lab.nodes[2]))
    with group(room.node, "--match", f"mac={card.mac}", "--profile", "live", "--order", 900):
        room.lab.wait_equal()
        card.lease("4", "system")
        room.lab.wait_equal()
        isolate(room.lab, alone)
        room.node.pxectl("host", "add", "spare", "--mac", card.mac, "--uuid", identities.by_uuid(card)["uuid"])
        room.node.pxectl("boot", "once", "spare", "install")
        identities.by_uuid(card, "4c4c4544-0037-4410-8035-b4c04f39fffd")
        card.lease("4", "firmware")
        path = card.lease("4", "ipxe").url.split("/", 3)[3]
        alone.kill()

        base = f"http://{room.node.ip}"
        wait_for("the script", lambda: b"Trying again" not in card.get(f"{base}/{path}"))
        outcome, _, url = card.get(f"{base}/t/{card.mac}/answers").decode().partition("\n")
        card.via = room.node
        assert outcome == "install as spare" and has_permit(card, url)

        room.lab.heal()
        alone.start()
        room.lab.wait_serving()
        assert start(card) == "disk", "a node with a quorum notices the other UUID"
