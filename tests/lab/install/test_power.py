"""The power of machines: by Redfish, by IPMI and by wake on LAN; and what an operator reads when a controller does not do it."""

import json
import os
import signal
import subprocess

import pytest
from conftest import finish, make_lab
from controllers import SYSTEM, Ipmi, Pyghmi, Redfish, first_state

from lab import PATIENCE, PREFIX, remove, wait_for

MAC = "52:54:00:ee:00:"


@pytest.fixture(scope="module")
def lab():
    name = f"pxw{os.getpid()}"
    controllers = []
    try:
        lab = make_lab(name, 2)
        lab.form()
        node = lab.nodes[0]
        node.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.199")
        node.pxectl("profile", "add", "install", "--local")
        lab.redfish, lab.ipmi = Redfish(lab, "rf", 20), Ipmi(lab, "ipmi", 21)
        controllers = [lab.redfish, lab.ipmi]
        for host, controller in (("n01", lab.redfish), ("n02", lab.ipmi)):
            node.pxectl("host", "add", host, "--mac", MAC + host[1:], "--bmc", controller.url)
        node.pxectl("host", "add", "n03", "--mac", MAC + "03")
        login(node, "n01", "n02")
        lab.redfish.asked()
        yield lab
        finish(lab)
    finally:
        for controller in controllers:
            controller.stop()
        remove(name)


def login(node, *hosts, user="admin", password="s3cret", check=True):
    return node.pxectl("host", "power", "login", *hosts, "--user", user, "--password-file", "-", input=password + "\n", check=check)


def power(node, *words, check=True):
    return node.pxectl("host", "power", *words, "--yes", check=check, timeout=120)


def refused(done, *words):
    assert done.returncode != 0
    for word in words:
        assert word in done.stderr
    return done


def test_redfish_switches_a_machine_and_has_it_boot_from_the_network(lab):
    node, controller = lab.nodes[1], lab.redfish
    assert power(node, "status", "n01").stdout == "n01  off\n"
    assert power(node, "on", "n01", "--pxe").stdout == "n01  switched on\n"
    system = controller.system()
    assert (system["power"], system["boot"], system["once"]) == ("On", "Pxe", "Once")
    assert power(node, "on", "n01").stdout == "n01  is already on\n"
    controller.asked()
    assert power(node, "cycle", "n01").stdout == "n01  switched off and on\n"
    asked = controller.asked()
    assert ["POST", f"/redfish/v1/Systems/{SYSTEM}/Actions/ComputerSystem.Reset", {"ResetType": "PowerCycle"}] in asked
    assert asked[-1][0] == "DELETE", "it logs out"
    assert power(node, "off", "n01").stdout == "n01  switched off\n"
    assert controller.system()["power"] == "Off"
    assert [machine["state"] for machine in node.json("host", "power", "status", "n01")["machines"]] == ["POWER_STATE_OFF"]


@pytest.mark.full
def test_without_a_quorum_a_machine_can_only_be_switched_on(lab):
    node, other = lab.nodes
    power(node, "off", "n01")
    lab.wait_equal()
    other.kill()
    node.kill()
    node.start()
    try:
        assert power(node, "on", "n01", "n03").stdout.count("\n") == 2
        assert lab.redfish.system()["power"] == "On"
        for action in ("off", "cycle"):
            done = power(node, action, "n01", check=False)
            assert done.returncode == 4 and "?" not in done.stderr
        assert lab.redfish.system()["power"] == "On"
    finally:
        other.start()
        lab.wait_healthy()
    power(node, "off", "n01")


def test_a_renamed_host_keeps_its_login(lab):
    lab.nodes[0].pxectl("host", "rename", "n02", "renamed")
    try:
        assert power(lab.nodes[1], "status", "renamed").stdout.split() in (["renamed", "on"], ["renamed", "off"])
    finally:
        lab.nodes[1].pxectl("host", "rename", "renamed", "n02")


@pytest.mark.full
def test_redfish_of_other_makers(lab):
    node, controller = lab.nodes[0], lab.redfish
    few = ["On", "ForceOff", "ForceRestart"]
    system = {"power": "On", "types": few, "boot": "None", "once": "Disabled"}
    controller.moods(needs_etag=True, fixed_mode=True, action_info=True, systems={"Blade1": dict(system), "Blade2": dict(system)})
    refused(power(node, "cycle", "n01", "--pxe", check=False), "several systems", "Blade1, Blade2")
    node.pxectl("host", "set", "n01", "--bmc", controller.url + "/Blade2")
    refused(power(node, "cycle", "n01", check=False), "no login", "pxectl host power login n01")
    login(node, "n01")
    controller.asked()
    power(node, "cycle", "n01", "--pxe")
    assert ["POST", "/redfish/v1/Systems/Blade2/Actions/ComputerSystem.Reset", {"ResetType": "ForceRestart"}] in controller.asked()
    systems = controller.state()["systems"]
    assert (systems["Blade1"]["boot"], systems["Blade2"]["boot"]) == ("None", "Pxe")
    controller.moods(**first_state())
    node.pxectl("host", "set", "n01", "--bmc", controller.url)
    login(node, "n01")


@pytest.fixture
def quirky(lab):
    """Gives the Redfish controller a quirk and a running system, for one test."""
    before = lab.redfish.state()

    def with_quirk(*quirks, state="On"):
        system = {**before["systems"][SYSTEM], "power": state, "boot": "None", "once": "Disabled"}
        lab.redfish.moods(quirks=quirks, booted=[], systems={SYSTEM: system})
        return lab.redfish
    yield with_quirk
    lab.redfish.moods(**before)


@pytest.mark.full
@pytest.mark.parametrize("quirks", ["basic-only bad-bytes pages weak-etag in-post", "slash settings body-etag no-restart", "empty-etag task"])
def test_redfish_boots_from_the_network_once_despite_quirks(lab, quirky, quirks):
    controller = quirky(*quirks.split())
    assert power(lab.nodes[0], "cycle", "n01", "--pxe").stdout == "n01  switched off and on\n"
    assert controller.state()["booted"] == ["Pxe"]


@pytest.mark.parametrize("quirk, code, message, booted", [
    ("hangs-up", 8, "may have been switched off and on", ["Pxe"]),
    ("failing-task", 9, "The power supply did not respond.", []),
    ("ignores-boot", 9, "The boot override is locked.", []),
    ("foreign-redirect", 9, "credentials are not sent", [])])
def test_redfish_reports_no_success_that_it_has_not_seen(lab, quirky, quirk, code, message, booted):
    controller = quirky(quirk)
    assert refused(power(lab.nodes[0], "cycle", "n01", "--pxe", check=False), message).returncode == code
    assert controller.state()["booted"] == booted


@pytest.mark.full
def test_an_unknown_result_keeps_its_remedy_in_its_fact(lab, quirky):
    """0.5.0 did not separate them, and the fact is also the API's `text`."""
    quirky("hangs-up")
    report = lab.dir / "report.jsonl"
    assert power(lab.nodes[0], "cycle", "n01", "--report", report, check=False).returncode == 8
    error = next(one for line in report.read_text().splitlines() for one in json.loads(line).get("errors", []))
    assert error["code"] == "power_unknown" and error["text"] == f"n01: {error['fact']}" and "remedy" not in error


def test_redfish_cuts_the_power_of_a_machine_that_hangs_in_its_shutdown(lab, quirky):
    controller = quirky(state="PoweringOff")
    done = power(lab.nodes[0], "status", "n01")
    assert done.stdout == "n01  on\n" and "shutting down" in done.stderr
    assert power(lab.nodes[0], "off", "n01").stdout == "n01  switched off\n"
    assert controller.system()["power"] == "Off"


def test_ipmi_switches_a_machine(lab):
    node, controller = lab.nodes[1], lab.ipmi
    assert power(node, "status", "n02").stdout == "n02  off\n"
    done = power(node, "cycle", "n02", "--pxe")
    assert done.stdout == "n02  switched off and on\n" and "UEFI was assumed" in done.stderr
    assert (controller.has("power"), controller.has("boot")) == ("1", "pxe")
    assert power(node, "status", "n02").stdout == "n02  on\n"
    power(node, "off", "n02")
    assert controller.has("power") == "0"


@pytest.mark.parametrize("habit, message", [("refuses-boot", "Parameter 5 failed: Unspecified error"), ("ignores-boot", "read back as 0008")])
def test_ipmi_switches_nothing_without_the_boot_device(lab, habit, message):
    controller = lab.ipmi
    (controller.dir / "is-power").write_text("0\n")
    (controller.dir / "is-boot").write_text("default\n")
    (controller.dir / habit).touch()
    try:
        refused(power(lab.nodes[0], "on", "n02", "--pxe", check=False), message)
    finally:
        (controller.dir / habit).unlink()
    assert controller.has("power") == "0"


def test_ipmi_with_an_operator_and_a_given_boot_mode(lab):
    node, controller = lab.nodes[0], lab.ipmi
    (controller.dir / "is-power").write_text("0\n")
    login(node, "n02", user="oper")
    refused(power(node, "on", "n02", "--boot-mode", "bios", check=False), "needs --pxe")
    refused(power(node, "on", "n02", "--pxe", "--boot-mode", "efi", check=False), "uefi or bios")
    notes = power(node, "on", "n02", "--pxe", "--boot-mode", "bios").stderr
    assert notes == "n02: the BMC accepted the boot device, but does not report it as valid\n"  # ipmi_sim keeps only the device
    assert (controller.has("power"), controller.has("boot")) == ("1", "pxe")
    assert "not restarted" in power(node, "on", "n02", "--pxe").stderr
    login(node, "n02")


@pytest.mark.full
def test_ipmi_cuts_the_power_once_though_no_answer_comes(lab):
    node, controller = lab.nodes[1], lab.ipmi
    power(node, "on", "n02")
    (controller.dir / "log").write_text("")
    (controller.dir / "slow").touch()
    try:
        assert power(node, "cycle", "n02").stdout == "n02  switched off and on\n"
    finally:
        (controller.dir / "slow").unlink()
    asked = (controller.dir / "log").read_text().splitlines()
    assert asked.count("set power 0") == 1 and controller.has("power") == "1", asked


@pytest.mark.full
def test_ipmi_with_pyghmi_which_has_one_cipher_suite_and_no_power_cycle(lab):
    node, controller = lab.nodes[0], Pyghmi(lab, "pyghmi", 22)
    try:
        node.pxectl("host", "add", "n15", "--mac", MAC + "15", "--bmc", controller.url)
        refused(login(node, "n15", password="wrong", check=False), "rejected the user name or password")
        refused(login(node, "n15", user="nobody", check=False), "check the user name")
        login(node, "n15")
        assert power(node, "status", "n15").stdout == "n15  off\n"
        assert power(node, "on", "n15").stdout == "n15  switched on\n"
        assert power(node, "cycle", "n15", "--pxe").stdout == "n15  switched off and on\n"
        assert power(node, "off", "n15").stdout == "n15  switched off\n"
        assert controller.actions() == ["on from hd", "off", "on from network", "off"]
    finally:
        controller.stop()


@pytest.mark.full
def test_boot_once_restarts_machines_and_wakes_others(lab):
    """The packet of wake on LAN is heard on the segment."""
    node = lab.nodes[0]
    client = lab.client("wol", MAC + "03")
    program = ("import socket, sys; s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM); s.bind(('', 9)); s.settimeout(30); "
               "print('ready', flush=True); print(s.recv(200).hex())")
    heard = subprocess.Popen(["ip", "netns", "exec", client.ns, "/usr/bin/python3", "-c", program], stdout=subprocess.PIPE, text=True)
    assert heard.stdout.readline() == "ready\n"
    done = node.pxectl("boot", "once", "n01", "n03", "install", "--wake")
    assert "n01  switched on" in done.stdout and "n03  Wake-on-LAN sent" in done.stdout
    assert heard.communicate(timeout=PATIENCE)[0].strip() == "ff" * 6 + (MAC + "03").replace(":", "") * 16
    assert lab.redfish.system()["boot"] == "Pxe"
    refused(node.pxectl("boot", "once", "n03", "install", "--power-cycle", "--yes", check=False), "n03", "has no BMC", "--bmc")
    done = node.pxectl("boot", "once", "n01", "install", "--power-cycle", "--yes")
    assert "n01  switched off and on" in done.stdout


def test_nobody_is_armed_unless_all_can_be_switched(lab):
    node = lab.nodes[0]
    node.pxectl("boot", "cancel", "n01", check=False)
    node.pxectl("host", "add", "n05", "--uuid", "4c4c4544-0044-4810-8031-b4c04f4d3132")
    lab.redfish.asked()
    for how in ("--power-cycle", "--wake"):
        done = node.pxectl("boot", "once", "n01", "n05", "install", how, "--yes", check=False)
        refused(done, "n05", "has no BMC", "nothing was changed")
    assert "armed" not in node.pxectl("boot", "show", "n01", check=False).stdout
    assert not lab.redfish.asked()


def test_one_controller_is_that_of_one_machine(lab):
    """A line that was copied does not switch the machine of the other host."""
    node = lab.nodes[0]
    node.pxectl("host", "add", "n04", "--mac", MAC + "04", "--bmc", lab.redfish.url + ":443/")
    login(node, "n04")
    lab.redfish.asked()
    refused(power(node, "cycle", "n04", check=False), "n04", "also the BMC of host n01")
    refused(power(node, "off", "n01", check=False), "n01", "also the BMC of host n04")
    assert not lab.redfish.asked()
    node.pxectl("host", "remove", "n04", "--yes")
    power(node, "cycle", "n01")


@pytest.mark.full
def test_one_that_was_perhaps_switched_is_told_as_that(lab):
    node, controller = lab.nodes[0], lab.redfish
    power(node, "on", "n01")
    controller.moods(slow_reset_s=25)
    done = refused(node.pxectl("boot", "once", "n01", "install", "--power-cycle", "--yes", check=False, timeout=120),
                   "within 20 s", "may have been switched off and on", "power status n01", "still set to boot install", "boot cancel")
    assert done.returncode == 8
    assert "may have been switched off and on" in node.pxectl("boot", "log", "n01").stdout
    controller.moods(slow_reset_s=0)


def test_each_is_told_and_nobody_learns_the_password(lab):
    node = lab.nodes[0]
    power(node, "cycle", "n01")
    audit = node.pxectl("audit", "list").stdout
    assert "host n01 to be switched off and on" in audit and "BMC login of host n01 set" in audit
    assert "switched off and on, from" in node.pxectl("boot", "log", "n01").stdout
    shown = [node.pxectl(*words).stdout for words in (("host", "show", "n01"), ("-o", "json", "host", "list"), ("export",), ("audit", "list"))]
    assert lab.redfish.url in shown[0] and lab.redfish.url in shown[2]
    assert "s3cret" not in "".join(shown) + "".join(each.log.read_text(errors="replace") for each in lab.nodes)


@pytest.mark.full
def test_by_the_http_api_a_retry_gets_the_first_result(lab, quirky):
    node, ca = lab.nodes[0], lab.dir / "ca.pem"
    node.pxectl("cluster", "set", "api=on")
    ca.write_text(node.pxectl("cluster", "ca").stdout)
    token = node.pxectl("key", "add", "robot", "--role", "operator").stdout.split()[0]
    lab.wait_equal()

    def curl(to, path, *words):
        done = node.exec("curl", "-sS", "-m", "80", "--cacert", ca, "-H", f"Authorization: Bearer {token}", *words,
                         f"https://{to.ip}:7443/api/v1/hosts/n01/power{path}", check=False)
        return json.loads(done.stdout) if done.returncode == 0 else None

    for each in lab.nodes:
        wait_for(f"the API of {each.name}", lambda each=each: curl(each, ""))
    lab.redfish.asked()
    first, again, elsewhere = (curl(to, "/cycle?pxe=true", "-X", "POST", "-H", "Idempotency-Key: a") for to in (*lab.nodes[:1] * 2, lab.nodes[1]))
    assert first["changed"] and first["state"] == "POWER_STATE_ON", first
    assert first == again == elsewhere
    assert len([path for method, path, _ in lab.redfish.asked() if method == "POST" and path.endswith("Reset")]) == 1

    def task(to):
        words = ("-H", f"Authorization: Bearer {token}", "-H", "Idempotency-Key: a", "-d", '{"hosts": ["n01"]}')
        shown = json.loads(node.exec("curl", "-fsS", "--cacert", ca, *words, f"https://{to.ip}:7443/api/v1/run/power-cycle").stdout)
        return shown["state"] != "running" and shown["state"]

    assert [wait_for("the task", lambda to=to: task(to)) for to in lab.nodes] == ["done", "done"]
    assert len([path for method, path, _ in lab.redfish.asked() if method == "POST" and path.endswith("Reset")]) == 1
    for quirk, code in (("failing-task", 9), ("hangs-up", 8)):
        quirky(quirk)
        first = curl(node, "/cycle", "-X", "POST", "-H", f"Idempotency-Key: {quirk}")
        quirky().asked()
        assert first["code"] == code
        assert [curl(to, "/cycle", "-X", "POST", "-H", f"Idempotency-Key: {quirk}") for to in lab.nodes] == [first, first]
        assert not lab.redfish.asked()


@pytest.mark.full
def test_what_goes_wrong_is_told_clearly(lab):
    node, controller = lab.nodes[0], lab.redfish
    for host in ("n01", "n02"):
        refused(login(node, host, password="wrong", check=False), host, "rejected the user name or password", "not stored")
    assert [line.split()[0] for line in power(node, "status", "n02", "n01").stdout.splitlines()] == ["n02", "n01"], "by the login of before"
    controller.stop()
    refused(power(node, "status", "n01", check=False), "n01", controller.url, "no connection")
    controller.make_certificate()
    controller.start()
    refused(power(node, "status", "n01", check=False), "n01", "certificate", "pxectl host power login n01")
    assert "key has changed" in login(node, "n01").stdout
    assert "has changed" not in login(node, "n01").stdout
    assert power(node, "status", "n01").returncode == 0
    controller.moods(slow_s=25)
    refused(power(node, "status", "n01", check=False), "n01", "within 20 s")
    controller.moods(slow_s=0)
    lab.ipmi.stop()
    refused(power(node, "status", "n02", check=False), "n02", "no response to IPMI")
    lab.ipmi.start()


def test_a_rack_does_not_start_as_one(lab):
    """Of three machines each is switched on when the one before is heard of."""
    node = lab.nodes[0]
    clients = {}
    for name in ("r11", "r12", "r13"):
        node.pxectl("host", "add", name, "--mac", MAC + name[1:])
        clients[name] = lab.client(name, MAC + name[1:])
    words = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, "host", "power", "on", "r[11-13]", "--batch", "1"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True) as started:
        assert "at most 1 start at a time" in started.stdout.readline()
        seen = [started.stdout.readline()]
        for name in ("r11", "r12"):
            clients[name].udhcpc()
            seen += [started.stdout.readline(), started.stdout.readline()]
        assert started.wait(timeout=PATIENCE) == 0
    assert [" ".join(line.split()[:2]) for line in seen] == ["r11 Wake-on-LAN", "r11 booting:", "r12 Wake-on-LAN", "r12 booting:", "r13 Wake-on-LAN"]


def test_ctrl_c_leaves_the_rest_as_it_is(lab):
    """Of three machines one is switched on at a time, and the operator ends it after the first."""
    node = lab.nodes[0]
    for name in ("r21", "r22", "r23"):
        node.pxectl("host", "add", name, "--mac", MAC + name[1:])
    words = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf]
    words += ["boot", "once", "r[21-23]", "install", "--wake", "--batch", "1"]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, text=True) as started:
        assert any("r21  Wake-on-LAN sent" in line for line in iter(started.stdout.readline, ""))
        started.send_signal(signal.SIGINT)
        told = started.stdout.read()
        assert started.wait(timeout=PATIENCE) == -signal.SIGINT
    assert "r22: nothing was done" in told and "r23: nothing was done" in told, told
    assert "still set to boot install at their next start: r22 r23" in told, told
    assert "power" not in node.pxectl("boot", "log", "r22", check=False).stdout
