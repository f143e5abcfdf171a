"""Why a machine did not boot: each common cause is provoked, and the history must name it.

The scripted machines all start together, because most causes are concluded from 30 s of silence."""

import contextlib
import dataclasses
import json
import os
import re
import shutil
import signal
import struct
from collections.abc import Callable
from pathlib import Path

import ask
import modes
import pytest
import signing
from conftest import BUILD, GUEST, ROOT, finish, make_lab
from previous_release import PREVIOUS_BUILD, needs_previous
from rawclient import RawClient
from test_relay import relaying

from lab import DISK_MARKER, make_disk, remove, run, spawn, wait_for

BIOS = ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000")
UEFI = ("-V", "PXEClient:Arch:00007:UNDI:003016", "-x", "93:0007")
RISCV = ("-V", "PXEClient:Arch:00027:UNDI:003016", "-x", "93:001b")
IPXE = (*BIOS, "-x", "77:69505845")
# Reads the first block of a file by TFTP, and then sends an error.
ABORT_TFTP = """
import socket, sys
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.sendto(b"\\0\\1" + sys.argv[2].encode() + b"\\0octet\\0", (sys.argv[1], 69))
s.sendto(b"\\0\\5\\0\\3out of memory\\0", s.recvfrom(2048)[1])
"""


class Scripted:
    """Real DHCP, TFTP and HTTP clients do what a machine's firmware and boot loader would."""

    def __init__(self, lab, name, number, host):
        self.client, self.node = lab.client(f"m{number}", f"52:54:00:7d:00:{number:02x}"), lab.nodes[0]
        self.name, self.mac, self.bound = name, self.client.mac, {}
        if host is not None:
            self.node.pxectl("host", "add", name, "--mac", self.mac, *host)

    def declare(self, fields):
        """For what only a site file can say."""
        (file := self.client.dir / "site.yaml").write_text(f"version: 1\nhosts:\n  - {{name: {self.client.name}, mac: '{self.mac}', {fields}}}\n")
        self.node.pxectl("apply", "-f", file)
        return self

    def dhcp(self, *options):
        self.bound = self.client.udhcpc(*options)
        assert self.bound
        return self

    def discover(self, relay=None):
        """One DISCOVER, whose offer is not accepted."""
        if relay:
            self.client.run("ip", "addr", "add", f"{relay}/8", "dev", "eth0")
        raw = RawClient(self.client)
        try:
            ask.discover(raw, f"rom-x64 mac={self.mac}" + (f" relay={relay}" if relay else ""), self.node.ip, tries=1)
        finally:
            raw.close()

    def request(self, ip):
        """Answers the offer with a request for another address."""
        raw, fields = RawClient(self.client), ask.message(f"rom-x64 mac={self.mac}")
        try:
            offer = raw.repeat("discover", 3, type="discover", **fields)
            assert raw.repeat("discover", 3, type="request", requested=ip, server=offer["server"], **fields)
        finally:
            raw.close()

    def get(self, *paths, scheme="http"):
        for path in paths:
            self.client.run("curl", "-s", "-o", "/dev/null", "--noproxy", "*", f"{scheme}://{self.node.ip}/{path}")
        return self

    def miss(self, path):
        assert self.client.run("curl", "-s", "--noproxy", "*", f"tftp://{self.node.ip}/{path}", check=False).returncode == 68
        return self

    def loader(self, firmware):
        return self.dhcp(*firmware).get(self.bound["boot_file"], scheme="tftp")

    def script(self):
        return self.dhcp(*IPXE).get(f"boot/{self.mac}.ipxe?arch=0")

    def kernel(self):
        return self.script().get("os/vmlinuz", "os/initrd.img")

    def install(self, installer):
        self.node.pxectl("boot", "once", self.name, installer)
        return self.dhcp(*IPXE).get(f"boot/{self.mac}.ipxe?arch=0&boot=1a", "os/vmlinuz", "os/initrd.img").dhcp()

    def crawl(self, path):
        """Begins a download that will take hours."""
        spawn(self.client.isolated("curl", "-s", "-o", "/dev/null", "--noproxy", "*", "--limit-rate", "10k", f"http://{self.node.ip}/{path}"))
        wait_for("the download", lambda: "EVENT_HTTP_START" in str(boots(self.node, self.mac)))

    def mount(self, path):
        self.client.run("nfs-cp", f"nfs://{self.node.ip}/{path}", self.client.dir / "root")

    def report(self, query):
        return self.get(f"phone-home/{self.mac}?{query}")

    def abort(self, path):
        self.client.run("python3", "-c", ABORT_TFTP, self.node.ip, path)


@dataclasses.dataclass
class Case:
    cause: str
    state: str
    words: str  # of the sentence
    host: tuple | None  # the options of its host; None: it is not declared
    act: Callable


def profile(name, *more):
    return ("--profile", name, *more)


def loop(machine):
    for _ in range(4):
        machine.get("ipxe/undionly.kpxe", scheme="tftp").dhcp(*IPXE)


OS, LOCAL = profile("os"), profile("local")
GOOD_STATES = ("UP", "REPORTED", "INSTALLED", "TO_DISK", "HANDED_OVER")
UUID = "6f1c2a34-9b7d-4e58-8a21-3c5d7e9f0b12"
OTHER_UUID = ("-x", "97:00" + "5a17c3e9d2b84f6a9c013e7b4d8f2a60")
CASES = {
    "dhcp-off": Case("DHCP_OFF", "NOTHING", "DHCP is off", None, lambda m: m.discover("10.91.0.1")),
    "ignored": Case("IGNORED", "NOTHING", "set to be ignored", ("--ignore", "yes"), lambda m: m.discover()),
    "none": Case("IGNORED", "NOTHING", "profile 'none'", None, lambda m: m.declare("boot: none").dhcp(*UEFI)),
    "no-subnet": Case("NO_SUBNET", "FAILED", "relay 10.99.0.1", None, lambda m: m.discover("10.99.0.1")),
    "no-pool": Case("NO_ADDRESS", "FAILED", "no address", None, lambda m: m.discover("10.92.0.1")),
    "nak": Case("DHCP_REFUSED", "FAILED", "refused the DHCP request: ", OS, lambda m: m.request("10.77.0.250")),
    "other-server": Case("OFFER_IGNORED", "STALLED", "likely chose another DHCP server", OS, lambda m: m.discover()),
    "proxy": Case("PROXY_IGNORED", "STALLED", "proxy offer", OS, lambda m: m.discover("10.93.0.1")),
    "no-profile": Case("NO_PROFILE", "NOTHING", "no boot profile", None, lambda m: m.dhcp(*UEFI).dhcp()),
    "locked": Case("LOCAL_DISK", "TO_DISK", "locked", profile("erase", "--locked", "yes"), lambda m: m.dhcp(*UEFI)),
    "other-board": Case("ERASURE_BARRED", "NOTHING", "UUID", profile("erase", "--uuid", UUID), lambda m: m.dhcp(*UEFI, *OTHER_UUID)),
    "architecture": Case("NO_LOADER", "FAILED", "riscv64", OS, lambda m: m.dhcp(*RISCV)),
    "uki-on-bios": Case("NO_BOOT_FILE", "FAILED", "requires UEFI", profile("uki"), lambda m: m.dhcp(*BIOS)),
    "tftp-blocked": Case("LOADER_NOT_REQUESTED", "STALLED", "firewall", OS, lambda m: m.dhcp(*UEFI)),
    "aborted": Case("TRANSFER_FAILED", "FAILED", "ipxe/snponly.efi", OS, lambda m: m.dhcp(*UEFI).abort("ipxe/snponly.efi")),
    "secure-boot": Case("SECURE_BOOT", "STALLED", "Secure Boot has likely", OS, lambda m: m.loader(UEFI)),
    "then-its-disk": Case("SECURE_BOOT", "STALLED", "ipxe/snponly.efi", OS, lambda m: m.loader(UEFI).dhcp()),
    "shim": Case("SHIM_STOPPED", "STALLED", "grubx64.efi", profile("shim"), lambda m: m.loader(UEFI).get("shim/grubx64.efi", scheme="tftp")),
    "no-driver": Case("LOADER_STOPPED", "STALLED", "undionly.kpxe", OS, lambda m: m.loader(BIOS)),
    "loop": Case("LOADER_LOOP", "FAILED", "again and again", OS, lambda m: loop(m.dhcp(*BIOS))),
    "http-blocked": Case("SCRIPT_NOT_REQUESTED", "STALLED", "iPXE got an address", OS, lambda m: m.loader(BIOS).dhcp(*IPXE)),
    "no-kernel": Case("SCRIPT_ERROR", "FAILED", "has no file vmlinux", profile("typo"), lambda m: m.script().dhcp()),
    "script-typo": Case("FILE_MISSING", "STALLED", "os/absent", profile("custom"), lambda m: m.script().get("os/absent")),
    "no-ticket": Case("REQUEST_REFUSED", "FAILED", "requires the ticket", OS, lambda m: m.script().get(f"@seed/secret/{m.mac}/-")),
    "script-stops": Case("KERNEL_NOT_REQUESTED", "STALLED", "no kernel", OS, lambda m: m.script()),
    "exec-format": Case("INITRD_NOT_REQUESTED", "STALLED", "another architecture", OS, lambda m: m.script().get("os/vmlinuz")),
    "no-root": Case("ROOT_NOT_READ", "STALLED", "has not read its root", profile("by-nfs"), lambda m: m.kernel().dhcp()),
    "nfs-root": Case("SYSTEM_UP", "UP", "has read its root", profile("by-nfs"), lambda m: m.kernel().dhcp().mount("os/root.squashfs")),
    "no-download": Case("ROOT_NOT_READ", "STALLED", "has not read its root", profile("by-http"), lambda m: m.kernel().dhcp()),
    "http-root": Case("SYSTEM_UP", "UP", "has read its root", profile("by-http"), lambda m: m.kernel().dhcp().get("os/root.squashfs")),
    "bios-loader": Case("LOADER_MISMATCH", "STALLED", "is for a BIOS, but the machine has UEFI", profile("tree"), lambda m: m.loader(UEFI).dhcp()),
    "no-config": Case("CONFIG_MISSING", "STALLED", "pxelinux.cfg/default", profile("tree"),
                      lambda m: m.loader(BIOS).miss("pxelinux.cfg/default").dhcp()),
    "crash": Case("RESTARTED", "REPLACED", "likely reset", OS, lambda m: m.kernel().dhcp(*BIOS)),
    "failure": Case("FAILURE_REPORTED", "FAILED", "no disk", OS, lambda m: m.kernel().dhcp().report("status=failed&text=no+disk")),
    "time-limit": Case("ONCE_FAILED", "FAILED", "time limit of 5s", LOCAL, lambda m: m.install("hasty")),
    "disk": Case("LOCAL_DISK", "TO_DISK", "its disk", LOCAL, lambda m: m.dhcp(*UEFI).dhcp()),
    "menu-left": Case("MENU_LEFT", "TO_DISK", "left the boot menu", profile("menu"), lambda m: m.script().dhcp()),
    "memtest": Case("HANDED_OVER", "HANDED_OVER", "last requested os/vmlinuz", profile("memtest"), lambda m: m.script().get("os/vmlinuz")),
    "works": Case("SYSTEM_UP", "UP", "has started", OS, lambda m: m.loader(BIOS).kernel().get("os/absent").dhcp()),
    "from-elsewhere": Case("SYSTEM_UNPROVEN", "UP", "the profile's script", profile("custom"), lambda m: m.script().dhcp()),
    "reports": Case("REPORTED", "REPORTED", "sent a report", OS, lambda m: m.kernel().report("status=ok")),
    "installs": Case("INSTALLED", "INSTALLED", "reported success", LOCAL, lambda m: m.install("patient").report("status=ok")),
}
# The node concludes these after ten minutes, or a day.
LATE_CASES = {
    "slow-link": Case("TRANSFER_UNFINISHED", "STALLED", "has not finished", profile("large"), lambda m: m.script().crawl("large/vmlinuz")),
    "silent": Case("SYSTEM_SILENT", "STALLED", "no system has requested an address", OS, lambda m: m.kernel()),
    "no-result": Case("NO_RESULT", "UNKNOWN", "has reported no result", LOCAL, lambda m: m.install("patient")),
    "at-the-menu": Case("MENU", "NOTHING", "has requested no item", profile("menu"), lambda m: m.script()),
    "waiting": Case("WAITING", "NOTHING", "'wait'", profile("wait"), lambda m: m.script()),
}


def add_profiles(lab):
    node, files = lab.nodes[0], lab.dir / "os"
    files.mkdir()
    for name in ("vmlinuz", "initrd.img", "root.squashfs", "pxelinux.0"):
        (files / name).write_text(name * 500)
    (lab.dir / "answers").write_text("{{secret.password}}\n")
    node.pxectl("secret", "set", "password", "-", input="s3cret")
    (lab.dir / "script").write_text("#!ipxe\nkernel {{image_url}}/absent\nboot\n")
    node.pxectl("image", "add-loaders", "ipxe", "shim")
    node.pxectl("image", "push", "os", files)
    linux = ("--kernel", "vmlinuz", "--initrd", "initrd.img")
    for name, options in {"os": linux, "shim": (*linux, "--chain", "shim"), "erase": (*linux, "--erases", "yes", "--every-boot", "yes"),
                          "typo": ("--kernel", "vmlinux"),
                          "memtest": linux[:2], "uki": (*linux[:2], "--uki", "yes"), "custom": ("--script", lab.dir / "script"),
                          "by-nfs": (*linux, "--args", "nfsroot={{root_server}}:/{{image}}"), "tree": ("--loader", "any=pxelinux.0"),
                          "by-http": (*linux, "--args", "fetch={{image_url}}/root.squashfs"),
                          "hasty": (*linux, "--ends", "report", "--time-limit", "5s"), "patient": (*linux, "--ends", "report", "--time-limit", "7d"),
                          "secret": (*linux, "--seed", "answers", "--template", f"answers={lab.dir / 'answers'}")}.items():
        node.pxectl("profile", "add", name, "--image", "os", *options)


def add_large_profile(lab):
    (lab.dir / "large").mkdir()
    (lab.dir / "large/vmlinuz").write_bytes(bytes(32 << 20))
    lab.nodes[0].pxectl("image", "push", "large", lab.dir / "large")
    lab.nodes[0].pxectl("profile", "add", "large", "--image", "large", "--kernel", "vmlinuz")


@pytest.fixture(scope="module")
def node(lab):
    node = lab.nodes[0]
    add_profiles(lab)
    for number, mode in ((91, "off"), (92, "on"), (93, "proxy")):
        node.pxectl("subnet", "add", f"net{number}", f"10.{number}.0.0/24", "--dhcp", mode)
    for each in lab.nodes:
        each.exec("ip", "route", "replace", "10.64.0.0/10", "dev", "eth0")
    return node


def boots(node, *words):
    """As this node knows them, oldest first."""
    return node.json("--node", node.name, "boot", "history", *words)["boots"][::-1]


def first_result(node, mac):
    return wait_for(f"the result of {mac}", lambda: (found := boots(node, mac)) and found[0]["state"] not in ("BOOT_RUNNING", "BOOT_INSTALLING")
                    and found[0], every=1)


def check(boot, cause, state, words):
    assert (boot["cause"], boot["state"]) == (f"BOOT_CAUSE_{cause}", f"BOOT_{state}") and words in boot["why"], json.dumps(boot, indent=1)
    assert bool(boot["advice"]) == (state not in GOOD_STATES)
    assert boot["stages"][0]["from_ms"] == boot["started_ms"] and boot["stages"][-1]["to_ms"] != 0


@pytest.fixture(scope="module")
def machines(lab, node):
    made = {name: Scripted(lab, name, number, case.host) for number, (name, case) in enumerate(CASES.items())}
    for name, case in CASES.items():
        case.act(made[name])
    return made


@pytest.mark.full
@pytest.mark.parametrize("name", CASES)
def test_each_node_names_the_cause(lab, machines, name):
    case = CASES[name]
    for node in lab.nodes:
        check(first_result(node, machines[name].mac), case.cause, case.state, case.words)


@pytest.mark.full
@pytest.mark.parametrize("name", ["no-kernel", "no-ticket", "other-board", "locked", "disk"])
def test_the_event_of_the_request_has_the_cause(node, machines, name):
    """Otherwise the history would depend on the event's wording."""
    cause = first_result(node, machines[name].mac)["cause"]
    events = [json.loads(line) for line in node.pxectl("-o", "json", "boot", "log", machines[name].mac).stdout.splitlines()]
    assert cause in {event.get("cause") for event in events if event["kind"] != "EVENT_BOOT_STALLED"}, events


@pytest.mark.full
def test_an_event_names_its_file_apart_from_the_remark(node, machines):
    events = [json.loads(line) for machine in machines.values() for line in node.pxectl("-o", "json", "boot", "log", machine.mac).stdout.splitlines()]
    aborted = [event for event in events if event["kind"] == "EVENT_TFTP_FAILED"]
    assert aborted and all(event["text"].startswith(event["facts"]["file"] + ": ") for event in aborted), aborted
    offers = [event for event in events if event["kind"] == "EVENT_DHCP_OFFER"]
    assert all(event["facts"]["file"] == (event["text"] if event["cause"] == "BOOT_CAUSE_NONE" else "") for event in offers), offers
    assert {event["facts"]["by_ipxe"] for event in offers} == {False, True}


@pytest.mark.full
def test_the_table_has_the_sentence_and_the_next_step(node, machines):
    boot = first_result(node, machines["secure-boot"].mac)
    done = node.pxectl("boot", "history", "secure-boot")
    assert boot["why"] in done.stdout and boot["advice"] in done.stderr
    wait_for("the event", lambda: f"boot STALLED {boot['ip']}  {boot['why']}" in node.pxectl("boot", "log", "secure-boot").stdout)


@pytest.mark.full
def test_the_command_of_each_next_step_exists(node, machines):
    found = {boot["cause"]: boot["advice"] for boot in (first_result(node, machine.mac) for machine in machines.values())}
    for command in {advice.partition(": pxectl ")[2] for advice in found.values()} - {""}:
        done = node.pxectl(*command.split(), check=False)
        assert done.returncode in (0, 1) and done.stdout, (command, done.stderr)


@pytest.mark.full
def test_a_stall_is_announced_once(node, machines):
    """Several nodes may acknowledge the system on the disk."""
    first_result(node, machines["script-stops"].mac)  # it stalls 20 s after these
    for name in ("then-its-disk", "no-kernel"):
        assert node.pxectl("boot", "log", name).stdout.count("boot STALLED") == 1


@pytest.mark.full
def test_a_waiting_machine_is_running_with_a_cause(lab, node):
    machine = Scripted(lab, "waits", 200, profile("wait")).script()
    boot = wait_for("the cause", lambda: next((boot for boot in boots(node, machine.mac) if boot["why"]), None))
    assert (boot["state"], boot["cause"], boot["ended"]) == ("BOOT_RUNNING", "BOOT_CAUSE_WAITING", False) and boot["advice"]
    node.pxectl("host", "set", "waits", *OS)
    machine.get(f"boot/{machine.mac}.ipxe?arch=0", "os/vmlinuz", "os/initrd.img").dhcp()
    check(first_result(node, machine.mac), "SYSTEM_UP", "UP", "could be the one on the disk")


@pytest.mark.full
def test_an_ended_boot_survives_later_events_other_settings_and_a_restart(healthy, node, machines):
    def ended(each):
        return {(boot["mac"], boot["started_ms"]): boot for boot in boots(each) if boot["ended"]}

    def check_unchanged():
        for each in healthy.nodes:
            now = ended(each)
            assert {key: now.get(key) for key in before[each]} == before[each]

    for each in healthy.nodes:
        wait_for("all results", lambda n=each: all(boot["state"] != "BOOT_RUNNING" for boot in boots(n)), every=1)
    before = {each: ended(each) for each in healthy.nodes}
    assert all(len(found) >= 15 for found in before.values())
    for name in ("no-profile", "disk", "then-its-disk", "no-kernel", "failure", "aborted"):
        machines[name].dhcp().get("os/vmlinuz", "os/absent").report("status=ok").kernel()
    node.pxectl("boot", "once", "disk", "os")
    node.pxectl("profile", "set", "memtest", "--initrd", "initrd.img")
    check_unchanged()
    for each in healthy.nodes:
        each.kill(signal.SIGTERM)
        each.start()
        healthy.wait_serving()
    check_unchanged()
    check(boots(node, "memtest")[0], "HANDED_OVER", "HANDED_OVER", "")
    check(boots(node, "secure-boot")[0], "SECURE_BOOT", "STALLED", "")


@pytest.mark.full
def test_an_isolated_node_without_a_fallback_address_records_its_refusal(healthy, node):
    """It cannot know the boot's result, because the other nodes may have answered."""
    machine = Scripted(healthy, "isolated", 201, None)
    for other in healthy.nodes[1:]:
        other.kill()
    wait_for("the isolation", lambda: any(row["isolated"] for row in node.json("status", check=False)["nodes"] if row["name"] == node.name))
    machine.discover("10.92.0.1")  # this subnet has no pool
    wait_step(node, machine.mac, "no quorum, and no fallback address")


def test_the_manual_lists_every_cause_of_a_problem():
    manual = (ROOT / "deploy/docs/troubleshooting.md").read_text()
    listed = {case.cause for case in CASES.values() if case.state not in GOOD_STATES}
    assert [cause for cause in sorted(listed) if f"`{cause}`" not in manual] == []


# ---- causes that take long, or a fault of the node

@pytest.fixture(scope="module")
def lone():
    """A cluster of one node, whose time skip() advances, and whose disk can stall."""
    name = f"pxl{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        node, lab.skipped_s = lab.nodes[0], 0
        for file, content in (("clock", struct.pack("qqq", 0, 1, 0)), ("sync_ms", b"0")):
            (node.dir / "run" / file).write_bytes(content)
            (node.dir / "run" / file).chmod(0o644)
        node.environment = {"LD_PRELOAD": f"{BUILD}/tests/set_clock.so {BUILD}/tests/slow_disk.so",
                            "PXE_CLOCK": str(node.dir / "run/clock"), "PXE_SYNC_MS": str(node.dir / "run/sync_ms")}
        lab.form()
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "7d")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        add_profiles(lab)
        yield lab
        finish(lab)
    finally:
        remove(name)


def skip(lab, seconds):
    lab.skipped_s += seconds
    with open(lab.nodes[0].environment["PXE_CLOCK"], "r+b") as file:
        file.write(struct.pack("qqq", 0, 1, lab.skipped_s))


def wait_step(node, mac, text):
    wait_for(f"{text} in the history", lambda: text in str([boot["steps"] for boot in boots(node, mac)[-1:]]))


@pytest.mark.full
def test_every_boot_has_ended_with_a_cause_after_a_day(lone):
    node = lone.nodes[0]
    add_large_profile(lone)
    made = {name: Scripted(lone, name, number, case.host) for number, (name, case) in enumerate(LATE_CASES.items())}
    for name, case in LATE_CASES.items():
        case.act(made[name])
    wait_step(node, made["waiting"].mac, "EVENT_SCRIPT")
    assert {boot["state"] for machine in made.values() for boot in boots(node, machine.mac)} == {"BOOT_RUNNING", "BOOT_INSTALLING"}
    skip(lone, 86400 + 60)
    for name, case in LATE_CASES.items():
        boot = first_result(node, made[name].mac)
        check(boot, case.cause, case.state, case.words)
        assert boot["ended"]


@pytest.mark.full
def test_a_node_that_was_down_does_not_blame_the_machine(lone):
    node, machine = lone.nodes[0], Scripted(lone, "missed", 100, OS).dhcp(*UEFI)
    wait_step(node, machine.mac, "EVENT_DHCP_ACK")
    node.kill(signal.SIGTERM)
    node.start()
    lone.wait_serving()
    skip(lone, 60)
    check(first_result(node, machine.mac), "EVENTS_MISSED", "UNKNOWN", "may have missed events")


@pytest.mark.full
def test_a_node_whose_disk_stalls_makes_no_offer(lone):
    node, machine = lone.nodes[0], Scripted(lone, "no-offer", 101, OS)
    delay = Path(node.environment["PXE_SYNC_MS"])
    delay.write_text("600000")
    try:
        machine.discover()
        wait_step(node, machine.mac, "EVENT_DHCP_DISCOVER")
        skip(lone, 60)
        check(first_result(node, machine.mac), "NO_OFFER", "STALLED", "no node made an offer")
    finally:
        delay.write_text("0")


# ---- addresses and the log

@pytest.mark.full
def test_an_ip_address_names_its_machine(node, client):
    node.pxectl("subnet", "add", "six", "2001:db8:77::/64")
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local", "--ip", "2001:db8:77::7")
    node.pxectl("boot", "once", client.name, "os")
    leased = client.udhcpc(*UEFI)["ip"]
    node.wait_applied()
    for word in (leased, "2001:DB8:77:0::7", client.mac):
        assert node.json("boot", "show", word)["host"] == client.name
        assert client.name in node.pxectl("boot", "explain", word).stdout
        wait_for("its log", lambda w=word: "ACK" in node.pxectl("boot", "log", w).stdout)
        assert node.json("boot", "history", word)["boots"][0]["mac"] == client.mac
    for command in ("show", "log", "explain", "history"):
        done = node.pxectl("boot", command, "10.77.0.254", check=False)
        assert done.returncode == 6 and "10.77.0.254" in done.stderr


@pytest.mark.full
def test_every_stored_line_can_be_read(node, client):
    count = 6000
    node.pxectl("cluster", "set", "syslog=yes")
    assert client.udhcpc()
    wait_for("the listener", lambda: ":514" in node.exec("ss", "-Hltn").stdout)
    client.run("bash", "-c", f"seq -f '<30>installer: line %g' {count} >/dev/tcp/{node.ip}/514")

    def read(*options):
        done = node.pxectl("boot", "log", client.mac, *options)
        return [int(line.split()[-1]) for line in done.stdout.splitlines() if "installer: line" in line], done.stderr

    wait_for("the last line", lambda: read("--limit", "1")[0] == [count], every=1)
    assert read("--all") == (list(range(1, count + 1)), "")
    for options, shown in (((), 1000), (("--limit", "4000"), 4000)):
        lines, note = read(*options)
        assert lines == list(range(count - shown + 1, count + 1)) and "earlier lines are not shown" in note
    assert node.counters()["admin_replies_dropped"] == 0

    node.pxectl("cluster", "set", "api=on")
    token = node.pxectl("key", "add", "reader", "--role", "operator").stdout.split()[0]

    def page(query):
        return node.exec("curl", "-skf", "--noproxy", "*", "-H", f"Authorization: Bearer {token}",
                         f"https://{node.ip}:7443/api/v1/boots/{client.mac}/log?{query}", check=False).stdout

    pages = [json.loads(wait_for("the API", lambda: page("limit=1900")))]
    while pages[0]["earlier"] > 0 and len(pages) < 10:
        pages.insert(0, json.loads(page(f"limit=1900&before={pages[0]['earlier']}")))
    texts = [event["text"] for each in pages for event in each["events"]]
    assert [int(text.split()[-1]) for text in texts if "installer: line" in text] == list(range(1, count + 1))
    assert page("limit=1901") == page("before=x") == ""


@pytest.mark.full
@needs_previous
def test_the_previous_release_and_this_version_show_each_others_boots():
    name = f"pxo{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        node, old = lab.nodes[0], PREVIOUS_BUILD
        node.bin = old
        lab.form()
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        machine = Scripted(lab, "", 1, None).dhcp(*UEFI)
        node.bin = lab.bin
        check(first_result(node, machine.mac), "NO_PROFILE", "NOTHING", "no boot profile")
        node.kill(signal.SIGTERM)
        node.start()
        check(first_result(node, machine.mac), "NO_PROFILE", "NOTHING", "no boot profile")
        node.bin = old
        assert "no boot profile" in node.pxectl("boot", "history").stdout and "ACK" in node.pxectl("boot", "log", machine.mac).stdout
    finally:
        remove(name)


# ---- real firmware

def behind_relay(gateway):
    @contextlib.contextmanager
    def fault(lab, machine):
        router = lab.client(f"r{machine.name}", None)
        run("ip", "link", "add", "eth1", "netns", router.ns, "type", "veth", "peer", "name", "far", "netns", lab.switch)
        lab.sw("ip", "link", "add", "br1", "up", "type", "bridge")
        lab.sw("ip", "link", "set", "far", "master", "br1", "up")
        router.run("sh", "-ec", f"ip addr add 10.77.0.9/24 dev eth0; ip addr add {gateway}/24 dev eth1; ip link set eth1 up; ethtool -K eth1 tx off")
        machine.bridge = "br1"
        try:
            with relaying(lab, router):
                yield
        finally:
            for link in ("far", "br1", router.name):
                lab.sw("ip", "link", "del", link)
    return fault


def firewall(rule):
    @contextlib.contextmanager
    def fault(lab, machine):
        for node in lab.nodes:
            node.exec("nft", f"table ip {machine.name} {{ chain in {{ type filter hook input priority 0; ether saddr {machine.mac} {rule}; }}; }}")
        yield
    return fault


def other_server(mode, *options):
    @contextlib.contextmanager
    def fault(lab, _):
        try:
            with modes.beside_dnsmasq(lab, *options):
                lab.nodes[0].pxectl("cluster", "set", f"dhcp={mode}", "--yes")  # the second server is the fault
                yield
        finally:
            lab.nodes[0].pxectl("cluster", "set", "dhcp=on")
            run("ip", "-n", lab.other_server.ns, "link", "del", "eth0")
            run("ip", "netns", "del", lab.other_server.ns)
    return fault


@dataclasses.dataclass
class Real:
    firmware: str
    host: tuple | None
    console: str  # a pattern; the machine is switched off once it has printed this
    result: tuple
    fault: Callable = lambda lab, machine: contextlib.nullcontext()
    memory: int | None = None


NO_LEASE = r"No configuration methods\s+succeeded"
GIVES_UP = r"(?s){}.*Giving up"  # after the script's last round
NO_WAIT = "--dhcp-option-force=encap:175,176,1b"  # iPXE accepts this offer at once, and ignores proxies
REAL = {
    "dhcp-off": Real("bios", None, NO_LEASE, ("DHCP_OFF", "NOTHING", "DHCP is off"), behind_relay("10.91.0.1")),
    "ignored": Real("bios", ("--ignore", "yes"), "Nothing to boot", ("IGNORED", "NOTHING", "set to be ignored")),
    "no-subnet": Real("bios", None, NO_LEASE, ("NO_SUBNET", "FAILED", "relay 10.99.0.1"), behind_relay("10.99.0.1")),
    "no-pool": Real("bios", None, NO_LEASE, ("NO_ADDRESS", "FAILED", "subnet net92"), behind_relay("10.92.0.1")),
    "other-server": Real("bios", (*OS, "--quirk", "reply-delay=1s"), "No more network devices", ("OFFER_IGNORED", "STALLED", "another DHCP server"),
                         other_server("on", "--dhcp-boot=old.0", NO_WAIT)),
    "proxy-alone": Real("bios", OS, NO_LEASE, ("PROXY_IGNORED", "STALLED", "no address from the other"), behind_relay("10.93.0.1")),
    "bios-no-profile": Real("bios", None, "Nothing to boot", ("NO_PROFILE", "NOTHING", "no boot profile")),
    "uefi-no-profile": Real("uefi", None, "PXE-E", ("NO_PROFILE", "NOTHING", "no boot profile")),
    "other-board": Real("bios", profile("erase", "--uuid", UUID[:-1] + "3"), DISK_MARKER, ("ERASURE_BARRED", "NOTHING", "UUID")),
    "no-loader": Real("bios", profile("unsigned-grub"), "Nothing to boot", ("NO_LOADER", "FAILED", "bios")),
    "uki-on-bios": Real("bios", profile("uki"), DISK_MARKER, ("NO_BOOT_FILE", "FAILED", "requires UEFI")),
    "uefi-local": Real("uefi", LOCAL, "BdsDxe: failed to load", ("LOCAL_DISK", "TO_DISK", "its disk")),
    "tftp-blocked": Real("uefi", OS, "PXE-E", ("LOADER_NOT_REQUESTED", "STALLED", "firewall"), firewall("udp dport 69 reject")),
    "http-blocked": Real("bios", OS, DISK_MARKER, ("SCRIPT_NOT_REQUESTED", "STALLED", "firewall"), firewall("tcp dport 80 reject with tcp reset")),
    "little-memory": Real("bios", profile("large"), GIVES_UP.format("No space left"), ("TRANSFER_FAILED", "FAILED", "vmlinuz"), memory=24),
    "unsigned-ipxe": Real("uefi-secure", OS, "Access Denied", ("SECURE_BOOT", "STALLED", "Secure Boot has likely")),
    "unsigned-grub": Real("uefi-secure", profile("unsigned-grub"), "Security Violation", ("SHIM_STOPPED", "STALLED", "grubx64.efi")),
    "unsigned-kernel": Real("uefi-secure", profile("unsigned"), r"not bootable\s+ok", ("FAILURE_REPORTED", "FAILED", "Secure Boot")),
    "grub-by-proxy": Real("uefi", profile("shim"), "grub>", ("GRUB_PROXY", "STALLED", "ignores proxy offers"), other_server("proxy")),  # FIELD 46
    "efi-on-bios": Real("bios", profile("efi"), "Exec format error", ("LOADER_STOPPED", "STALLED", "grubx64.efi")),
    "loop": Real("bios", OS, r"(?s)(PXE-NBP.*?){4}", ("LOADER_LOOP", "FAILED", "again and again"),
                 other_server("proxy", "--dhcp-boot=ipxe/undionly.kpxe,,10.77.0.11", NO_WAIT)),
    "no-kernel": Real("bios", profile("typo"), "Network boot:", ("SCRIPT_ERROR", "FAILED", "has no file vmlinux")),
    "script-typo": Real("bios", profile("custom"), "No such file", ("FILE_MISSING", "STALLED", "absent")),
    "no-ticket": Real("bios", profile("no-ticket"), DISK_MARKER, ("REQUEST_REFUSED", "FAILED", "requires the ticket")),
    "bad-command": Real("bios", profile("bad-command"), "command not found", ("KERNEL_NOT_REQUESTED", "STALLED", "script has likely failed")),
    "exec-format": Real("bios", profile("foreign"), GIVES_UP.format("Exec format"), ("INITRD_NOT_REQUESTED", "STALLED", "another architecture")),
    "bios-works": Real("bios", profile("guest"), "PXECLUSTER-BOOTED", ("SYSTEM_UP", "UP", "has started")),
}


def add_guest(lab):
    node, files = lab.nodes[0], lab.dir / "guest"
    files.mkdir()
    for name in ("vmlinuz", "initrd.img"):
        shutil.copy(ROOT / GUEST / name, files)
    shutil.copy(signing.SHIM, files / "shimx64.efi")
    signing.without_signature(files / "vmlinuz", files / "unsigned")
    signing.without_signature("/usr/lib/grub/x86_64-efi-signed/grubnetx64.efi.signed", files / "grubx64.efi")
    (files / "arm64").write_bytes((b"MZ" + bytes(54) + b"ARM\x64").ljust(1 << 20, b"\0"))  # the header of such a kernel
    node.pxectl("image", "push", "guest", files)
    linux = ("--initrd", "initrd.img", "--args", "console=ttyS0 quiet", "--kernel")
    profiles = {"guest": (*linux, "vmlinuz"), "unsigned": (*linux, "unsigned", "--chain", "shim"), "foreign": (*linux, "arm64"),
                "unsigned-grub": ("--loader", "uefi-x64=shimx64.efi"), "efi": ("--loader", "bios=grubx64.efi"),
                "no-root": ("--kernel", "vmlinuz", "--initrd", "arm64", "--args", "console=ttyS0 quiet no_timer_check")}
    for name, line in {"bad-command": "kernal {{image_url}}/vmlinuz", "no-ticket": "initrd {{base_url}}/@seed/secret/{{mac}}/-"}.items():
        (lab.dir / name).write_text(f"#!ipxe\n{line}\nboot\n")
        profiles[name] = ("--script", lab.dir / name)
    for name, options in profiles.items():
        node.pxectl("profile", "add", name, "--image", "guest", *options)


def run_until(machine, text):
    """The firmware has given up once the disk has started."""
    machine.start()
    try:
        wait_for(f"'{text}' on the console", lambda: re.search(text, shown := machine.console()) or DISK_MARKER in shown, timeout=600)
    finally:
        machine.stop()


@pytest.fixture(scope="module")
def real_machines(request, lab, node):
    """Runs the machines of the selected tests one after the other, so that their silences overlap."""
    add_guest(lab)
    add_large_profile(lab)
    made = {}
    for name in [item.callspec.params["name"] for item in request.session.items if "real_machines" in item.fixturenames]:
        case, number = REAL[name], next(lab.numbers)
        machine = made[name] = lab.machine(f"v{number}", f"52:54:00:7d:01:{number:02x}", case.firmware, memory=case.memory,
                                           disk=make_disk(lab.dir / f"{name}.disk"))
        if case.host:
            node.pxectl("host", "add", f"real-{name}", "--mac", machine.mac, *case.host)
        with case.fault(lab, machine):
            run_until(machine, case.console)
    return made


@pytest.mark.vm
@pytest.mark.release
@pytest.mark.parametrize("name", REAL)
def test_the_cause_is_named_for_real_firmware(node, real_machines, name):
    machine = real_machines[name]
    assert re.search(REAL[name].console, machine.console()), machine.last_words()
    check(first_result(node, machine.mac), *REAL[name].result)


@pytest.mark.vm
@pytest.mark.release
def test_a_real_kernel_panics_before_and_after_a_reset(lone):
    node, machine = lone.nodes[0], lone.machine("panic", "52:54:00:7d:02:01", "bios")
    add_guest(lone)
    node.pxectl("host", "add", "panic", "--mac", machine.mac, "--profile", "no-root")
    for _ in range(2):
        run_until(machine, "Unable to mount root fs")
    skip(lone, 660)
    wait_for("the second result", lambda: boots(node, machine.mac)[-1]["state"] != "BOOT_RUNNING")
    first, second = boots(node, machine.mac)
    check(first, "RESTARTED", "REPLACED", "has crashed")
    check(second, "SYSTEM_SILENT", "STALLED", "no system has requested an address")
