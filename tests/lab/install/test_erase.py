"""No unwanted erasure (P10), through stale nodes, lost quorums and restarts. A DHCP client and curl play the machine."""

import re
import signal
import urllib.parse

import pytest
from test_install_states import IPXE, make_host  # noqa: F401 (a fixture)

from lab import wait_for

DISK = "&disk=sda&bytes=480103981056&model=Some+SSD&serial=S1%26"


@pytest.fixture
def host(make_host):  # noqa: F811
    """Its installer's answers are the URL of the permit."""
    made = make_host("--ends", "report")
    (made.client.dir / "answers").write_text("{{permit_url}}")
    made.node.pxectl("profile", "set", made.profile, "--permit", "always", "--template", f"answers={made.client.dir / 'answers'}")
    return made


def load_installer(host):
    assert host.boot()
    read_answers(host)


def read_answers(host):
    url = urllib.parse.urlsplit(host.get(f"/t/{host.client.mac}/answers"))
    host.permit_path = f"{url.path}?{url.query}"


def reply(host, path):
    text, _, status = host.get(path, "-w", "%{http_code}").rpartition("\n")
    return int(status), text


def permit(host, boot_id="k1"):
    return reply(host, f"{host.permit_path}&boot_id={boot_id}&macs={host.client.mac}{DISK}")


def result(host, node):
    host.base = f"http://{node.ip}"
    return reply(host, f"/phone-home/{host.client.mac}?status=ok")[0]


def isolate(lab, node):
    others = [other for other in lab.nodes if other is not node]
    lab.partition([node], others)
    wait_for("a leader of the majority", lambda: (others[0].own_status() or {}).get("leader") in [other.name for other in others])
    node.wait_no_quorum()


def decided_script(host, number):
    return wait_for("a decision", lambda: "Trying again" not in (text := host.script(number)) and text, every=0.05)


@pytest.mark.full
def test_an_installer_that_was_cancelled_in_time_gets_no_answers_of_a_later_arming(host):
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc(*IPXE) and "vmlinuz" in decided_script(host, "1")
    assert "in time" in host.node.pxectl("boot", "cancel", host.name).stdout
    (host.client.dir / "answers").write_text("clearpart --all\n")
    host.node.pxectl("profile", "set", host.profile, "--template", f"answers={host.client.dir / 'answers'}")
    host.node.pxectl("boot", "once", host.name, host.profile)
    wait_for("the refusal", lambda: reply(host, f"/t/{host.client.mac}/answers")[0] == 403)
    assert "vmlinuz" in decided_script(host, "2")
    assert reply(host, f"/t/{host.client.mac}/answers")[0] == 200


@pytest.mark.promise("P10")
def test_a_stale_node_gives_neither_script_nor_permit_after_a_cancel(host, healthy):
    stale = healthy.nodes[2]
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc(*IPXE) and "vmlinuz" in host.script("1")
    read_answers(host)
    healthy.wait_equal()
    isolate(healthy, stale)
    host.node.pxectl("boot", "cancel", host.name)
    status, text = permit(host)
    assert status == 403 and "was cancelled" in text
    host.base = f"http://{stale.ip}"
    assert permit(host)[0] == 503
    assert "Trying again" in host.script("1")
    assert "Booting from the local disk" in host.script("1", "&retry=24")


@pytest.mark.full
def test_a_stale_node_gives_no_answers_that_erase_without_a_permit(make_host, healthy):  # noqa: F811
    """The other nodes may have cancelled the boot, or may have a profile that requests a permit."""
    host, stale = make_host("--ends", "report"), healthy.nodes[2]
    (host.client.dir / "answers").write_text("clearpart --all\n")
    host.node.pxectl("profile", "set", host.profile, "--template", f"answers={host.client.dir / 'answers'}")
    host.node.pxectl("boot", "once", host.name, host.profile, "--yes")
    host.base, path = f"http://{stale.ip}", f"/t/{host.client.mac}/answers"
    assert host.client.udhcpc(*IPXE) and host.get(path) == "clearpart --all\n"
    isolate(healthy, stale)
    wait_for("the refusal", lambda: reply(host, path)[0] == 503)
    healthy.heal()
    wait_for("the answers", lambda: host.get(path) == "clearpart --all\n")


def test_a_permit_is_recorded_once_and_ends_with_the_result(host):
    host.node.pxectl("boot", "once", host.name, host.profile)
    load_installer(host)
    assert permit(host) == permit(host) == (200, "granted")
    assert [erasure["disk"]["serial"] for erasure in host.once()["erasures"]] == ["S1&"]
    assert host.node.pxectl("audit", "list").stdout.count(f"host {host.name}: permit to erase sda (480 GB, Some SSD, serial S1&)") == 1
    assert result(host, host.node) == 200
    assert host.once()["state"] == "ONCE_DONE", "the reply follows the commit"
    assert permit(host, "k2")[0] == 403
    status, text = reply(host, f"{host.permit_path}&refusal=200")
    assert status == 200 and text.startswith("refused: ") and "has finished" in text


def test_every_dhcp_exchange_has_a_boot_number_of_its_own(host):
    host.node.pxectl("boot", "once", host.name, host.profile)
    numbers = {re.search(r"boot=([0-9a-f]{12})\b", str(host.client.udhcpc(*IPXE)))[1] for _ in range(2)}
    assert len(numbers) == 2


def test_an_installer_from_the_menu_is_permitted_unless_the_host_is_locked(host):
    host.node.pxectl("boot", "once", host.name, host.profile)
    load_installer(host)
    assert result(host, host.node) == 200
    host.node.pxectl("profile", "set", host.profile, "--every-boot", "yes")
    host.node.pxectl("host", "set", host.name, "--profile", "menu")
    host.permit_path = f"/phone-home/{host.client.mac}?status=permit"
    assert permit(host, "k2")[0] == 403
    assert "vmlinuz" in host.script("2", f"&profile={host.profile}")
    assert permit(host, "k2") == (200, "granted")
    grub = f"/grub.cfg-01-{host.client.mac.replace(':', '-')}"
    assert host.profile in host.get(grub)

    host.node.pxectl("host", "set", host.name, "--locked", "yes")
    assert "is locked" in permit(host, "k2")[1]
    wait_for("the lock to reach the scripts", lambda: "is locked" in host.script("3", f"&profile={host.profile}"))
    assert host.profile not in host.get(grub)


@pytest.mark.full
def test_a_usual_profile_that_only_asks_for_a_permit_gets_it_after_a_one_time_boot(host):
    host.node.pxectl("boot", "once", host.name, host.profile)
    load_installer(host)
    assert result(host, host.node) == 200
    host.node.pxectl("profile", "set", host.profile, "--ends", "address", "--every-boot", "yes")
    host.node.pxectl("host", "set", host.name, "--profile", host.profile)
    wait_for("the usual profile", lambda: "vmlinuz" in host.script("2"))
    read_answers(host)
    assert permit(host, "k2") == (200, "granted")


@pytest.mark.full
def test_a_usual_installer_on_another_card_gives_no_permit_to_the_installer_of_an_ended_boot(host):
    other, usual = "02:00:00:00:71:01", f"usual-{host.name}"
    host.node.pxectl("profile", "add", usual, "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report", "--every-boot", "yes")
    host.node.pxectl("host", "set", host.name, "--mac", host.client.mac, "--mac", other, "--profile", usual)
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.boot()
    wait_for("the machine's record", lambda: host.node.json("machine", "list", host.client.mac)["machines"][0].get("profile") == host.profile)
    assert reply(host, f"/phone-home/{host.client.mac}?status=failed")[0] == 200
    read_answers(host)
    wait_for("the usual profile", lambda: "vmlinuz" in host.get(f"/boot/{other}.ipxe?arch=0"))
    assert permit(host)[0] == 403
    read_answers(host)
    assert permit(host)[0] == 403


@pytest.mark.full
def test_a_cancel_withholds_the_answers_from_a_machine_whose_usual_profile_is_the_menu(host):
    answers = f"/t/{host.client.mac}/answers"
    host.node.pxectl("profile", "set", host.profile, "--every-boot", "yes")
    host.node.pxectl("host", "set", host.name, "--profile", "menu")
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc(*IPXE) and "vmlinuz" in host.script("1")
    wait_for("the machine's record", lambda: host.node.json("machine", "list", host.client.mac)["machines"][0].get("profile") == host.profile)
    host.node.pxectl("boot", "cancel", host.name)
    wait_for("the cancel to reach the templates", lambda: "once=" not in host.get(answers))
    assert host.get(answers) == "not found\n"
    assert "vmlinuz" in host.script("2", f"&profile={host.profile}")
    assert "status=permit" in host.get(answers), "the machine has restarted, and its user has chosen the installer"


@pytest.mark.full
def test_without_a_quorum_a_usual_installer_gives_way_to_the_disk(host, healthy):
    host.node.pxectl("profile", "set", host.profile, "--every-boot", "yes")
    host.node.pxectl("host", "set", host.name, "--profile", "menu")
    assert host.client.udhcpc()
    isolate(healthy, host.node)
    assert f"retry=${{retry}}&profile={host.profile}" in host.script("1", f"&profile={host.profile}")
    last = host.script("1", f"&profile={host.profile}&retry=24")
    assert "vmlinuz" not in last and "local disk" in last
    menu = host.get(f"/grub.cfg-01-{host.client.mac.replace(':', '-')}")
    assert "menuentry" in menu and host.profile not in menu
    healthy.heal()
    healthy.wait_serving()


@pytest.mark.full
def test_a_node_that_knows_nothing_of_the_boot_keeps_its_result_through_a_crash(host, healthy):
    lagging = healthy.nodes[2]
    isolate(healthy, lagging)
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc() and "vmlinuz" in host.script("1")
    read_answers(host)
    assert permit(host)[0] == 200
    assert result(host, lagging) == 503, "the others could start another try"
    lagging.kill(signal.SIGKILL)
    healthy.heal()
    lagging.start()
    wait_for("the result", lambda: host.once()["state"] == "ONCE_DONE")


@pytest.mark.full
def test_the_survivor_of_two_voters_acknowledges_a_result_that_no_try_overtakes(host, healthy):
    one, two, three = healthy.nodes
    one.pxectl("node", "demote", three.name)
    host.node.pxectl("boot", "once", host.name, host.profile)
    load_installer(host)
    assert permit(host)[0] == 200
    healthy.wait_equal()
    two.kill(signal.SIGKILL)
    one.wait_no_quorum()
    assert result(host, one) == 200
    one.kill(signal.SIGKILL)
    for node in (one, two):
        node.start(wait=False)
    host.base = f"http://{two.ip}"
    wait_for("its HTTP server", lambda: host.client.run("curl", "-s", "--noproxy", "*", host.base, check=False).returncode == 0, every=0.05)
    assert "vmlinuz" not in decided_script(host, "2")
    assert host.once()["state"] == "ONCE_DONE"
    one.pxectl("node", "promote", three.name)


@pytest.mark.full
def test_pxelinux_is_sent_on_from_a_shared_uuid_to_its_mac_address(host):
    uuid = "4c4c4544-0030-1038-8031-b4c04f4e3732"
    host.node.pxectl("host", "set", host.name, "--uuid", uuid)
    assert host.client.udhcpc() and reply(host, f"/pxelinux.cfg/{uuid}")[0] == 200
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert reply(host, f"/pxelinux.cfg/{uuid}")[0] == 404
    assert "vmlinuz" not in host.get(f"/boot/52-54-00-ee-ee-ee.ipxe?uuid={uuid}")
    assert "vmlinuz" in host.get(f"/pxelinux.cfg/01-{host.client.mac.replace(':', '-')}")


@pytest.mark.full
def test_pxelinux_ties_a_host_with_only_a_uuid_to_its_first_machine(host):
    uuid = "4c4c4544-0030-1038-8031-b4c04f4e3733"
    host.node.pxectl("host", "remove", host.name, "--yes")
    host.node.pxectl("host", "add", host.name, "--uuid", uuid, "--profile", "local")
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc()
    host.lab.wait_equal()
    assert "vmlinuz" in host.get(f"/pxelinux.cfg/{uuid}")
    assert host.once()["mac"] == [host.client.mac]
    assert "vmlinuz" not in host.get(f"/boot/52-54-00-ee-ee-ee.ipxe?uuid={uuid}")


@pytest.mark.full
def test_a_result_that_a_paused_node_reads_late_does_not_end_the_next_installation(host, healthy):
    paused = next(node for node in healthy.nodes[1:] if node is not healthy.leader())
    host.node.pxectl("boot", "once", host.name, host.profile)
    assert host.client.udhcpc() and "vmlinuz" in host.script("1")
    healthy.wait_equal()
    paused.process.send_signal(signal.SIGSTOP)
    try:
        # The node notices a pause of more than 4 s.
        report = host.client.run("curl", "-s", "-m", "5", "--noproxy", "*", f"http://{paused.ip}/phone-home/{host.client.mac}?status=ok", check=False)
        assert report.returncode != 0
        host.node.pxectl("boot", "once", host.name, host.profile)
        assert "vmlinuz" in host.script("2")
    finally:
        paused.process.send_signal(signal.SIGCONT)
    paused.wait_logged(f"{host.name}  reports")
    host.base = f"http://{paused.ip}"
    decided_script(host, "2")  # The node defers this while it holds a result.
    assert host.once()["state"] == "ONCE_CLAIMED"
