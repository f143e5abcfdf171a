"""Why a machine did not boot: each common cause is provoked, and the history must name it.

The scripted machines all start together, because most causes are concluded from 30 s of silence."""

import dataclasses
import json
import os
import re
import signal
from collections.abc import Callable

import ask
import modes
import pytest
import signing
from conftest import GUEST, ROOT, make_lab
from rawclient import RawClient
from test_upgrade import built

from lab import make_disk, remove, wait_for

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
        self.mac, self.bound = self.client.mac, {}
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

    def loader(self, firmware):
        return self.dhcp(*firmware).get(self.bound["boot_file"], scheme="tftp")

    def script(self):
        return self.dhcp(*IPXE).get(f"boot/{self.mac}.ipxe?arch=0")

    def kernel(self):
        return self.script().get("os/vmlinuz", "os/initrd.img")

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


OS = profile("os")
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
    "crash": Case("RESTARTED", "REPLACED", "likely reset", OS, lambda m: m.kernel().dhcp(*BIOS)),
    "failure": Case("FAILURE_REPORTED", "FAILED", "no disk", OS, lambda m: m.kernel().dhcp().report("status=failed&text=no+disk")),
    "disk": Case("LOCAL_DISK", "TO_DISK", "its disk", profile("local"), lambda m: m.dhcp(*UEFI).dhcp()),
    "memtest": Case("HANDED_OVER", "HANDED_OVER", "all that it needs", profile("memtest"), lambda m: m.script().get("os/vmlinuz")),
    "works": Case("SYSTEM_UP", "UP", "has started", OS, lambda m: m.loader(BIOS).kernel().get("os/absent").dhcp()),
}


@pytest.fixture(scope="module")
def node(lab):
    node, files = lab.nodes[0], lab.dir / "os"
    files.mkdir()
    for name in ("vmlinuz", "initrd.img"):
        (files / name).write_text(name * 500)
    (lab.dir / "answers").write_text("{{secret.password}}\n")
    node.pxectl("secret", "set", "password", "-", input="s3cret")
    (lab.dir / "script").write_text("#!ipxe\nkernel {{image_url}}/absent\nboot\n")
    node.pxectl("image", "add-loaders", "ipxe", "shim")
    node.pxectl("image", "push", "os", files)
    linux = ("--kernel", "vmlinuz", "--initrd", "initrd.img")
    for name, options in {"os": linux, "shim": (*linux, "--chain", "shim"), "erase": (*linux, "--erases", "yes"), "typo": ("--kernel", "vmlinux"),
                          "memtest": linux[:2], "uki": (*linux[:2], "--uki", "yes"), "custom": ("--script", lab.dir / "script"),
                          "secret": (*linux, "--seed", "answers", "--template", f"answers={lab.dir / 'answers'}")}.items():
        node.pxectl("profile", "add", name, "--image", "os", *options)
    for number, mode in ((91, "off"), (92, "on"), (93, "proxy")):
        node.pxectl("subnet", "add", f"net{number}", f"10.{number}.0.0/24", "--dhcp", mode)
    for each in lab.nodes:
        each.exec("ip", "route", "replace", "10.64.0.0/10", "dev", "eth0")
    return node


def boots(node, *words):
    """As this node knows them, oldest first."""
    return node.json("--node", node.name, "boot", "history", *words)["boots"][::-1]


def first_result(node, mac):
    return wait_for(f"the result of {mac}", lambda: (found := boots(node, mac)) and found[0]["state"] != "BOOT_RUNNING" and found[0], every=1)


def check(boot, cause, state, words):
    assert (boot["cause"], boot["state"]) == (f"BOOT_CAUSE_{cause}", f"BOOT_{state}") and words in boot["why"], json.dumps(boot, indent=1)
    assert bool(boot["advice"]) == (state not in ("UP", "REPORTED", "TO_DISK", "HANDED_OVER"))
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


def test_the_manual_lists_every_cause_of_a_problem():
    manual = (ROOT / "deploy/docs/troubleshooting.md").read_text()
    listed = {case.cause for case in CASES.values() if case.state not in ("UP", "TO_DISK", "HANDED_OVER")}
    assert [cause for cause in sorted(listed) if f"`{cause}`" not in manual] == []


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
@pytest.mark.needs("build/0.4.0")
def test_release_0_4_0_and_this_version_show_each_others_boots():
    name = f"pxo{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        node, old = lab.nodes[0], built("0.4.0")
        node.bin = old
        lab.form()
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        machine = Scripted(lab, "", 1, None).dhcp(*UEFI)
        node.bin = lab.bin
        wait_for("the old node's boot", lambda: "after ACK" in node.pxectl("boot", "history", machine.bound["ip"]).stdout)
        assert "may be missing" in node.pxectl("boot", "log", machine.bound["ip"], "--limit", "1").stderr
        node.kill(signal.SIGTERM)
        node.start()
        check(first_result(node, machine.mac), "NO_PROFILE", "NOTHING", "no boot profile")
        node.bin = old
        assert "no boot profile" in node.pxectl("boot", "history").stdout and "ACK" in node.pxectl("boot", "log", machine.mac).stdout
    finally:
        remove(name)


@pytest.mark.full
@pytest.mark.needs("build/0.4.0")
def test_release_0_4_0_ignores_the_report_of_a_usual_boot(tmp_path):
    name = f"pxf{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        node = lab.nodes[0]
        node.bin = built("0.4.0")
        lab.form()
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        (tmp_path / "vmlinuz").write_text("kernel")
        node.pxectl("image", "push", "os", tmp_path)
        node.pxectl("profile", "add", "os", "--image", "os", "--kernel", "vmlinuz")
        machine = Scripted(lab, "old", 1, (*OS, "--ip", "10.77.0.90")).dhcp(*IPXE)
        node.pxectl("boot", "once", "old", "os")
        for state in ("ONCE_ARMED", "ONCE_CLAIMED"):
            for scheme, not_found in (("http", 22), ("tftp", 68)):
                url = f"{scheme}://{node.ip}/@failed/{machine.mac.replace(':', '-')}/the+kernel+did+not+start:+not+bootable"
                assert machine.client.run("curl", "-sf", "--noproxy", "*", url, check=False).returncode == not_found
            assert node.json("boot", "show", "old")["state"] == state
            machine.get(f"boot/{machine.mac}.ipxe?arch=0&boot=1a")
    finally:
        remove(name)


# ---- real firmware

@dataclasses.dataclass
class Real:
    firmware: str
    profile: str | None
    console: str  # a pattern; the machine is switched off once it has printed this
    result: tuple


REAL = {
    "bios-no-profile": Real("bios", None, "Nothing to boot", ("NO_PROFILE", "NOTHING", "no boot profile")),
    "uefi-no-profile": Real("uefi", None, "PXE-E", ("NO_PROFILE", "NOTHING", "no boot profile")),
    "uefi-local": Real("uefi", "local", "BdsDxe: failed to load", ("LOCAL_DISK", "TO_DISK", "its disk")),
    "unsigned-ipxe": Real("uefi-secure", "os", "Access Denied", ("SECURE_BOOT", "STALLED", "Secure Boot has likely")),
    "unsigned-kernel": Real("uefi-secure", "unsigned", r"not bootable\s+ok", ("FAILURE_REPORTED", "FAILED", "Secure Boot")),
    "no-kernel": Real("bios", "typo", "Network boot:", ("SCRIPT_ERROR", "FAILED", "has no file vmlinux")),
    "script-typo": Real("bios", "custom", "No such file", ("FILE_MISSING", "STALLED", "absent")),
    "bios-works": Real("bios", "guest", "PXECLUSTER-BOOTED", ("SYSTEM_UP", "UP", "has started")),
}


@pytest.fixture(scope="module")
def guest(lab, node):
    files = lab.dir / "guest"
    files.mkdir()
    for name in ("vmlinuz", "initrd.img"):
        (files / name).write_bytes((ROOT / GUEST / name).read_bytes())
    signing.without_signature(files / "vmlinuz", files / "unsigned")
    node.pxectl("image", "push", "guest", files)
    for name, options in {"guest": ("--kernel", "vmlinuz"), "unsigned": ("--kernel", "unsigned", "--chain", "shim")}.items():
        node.pxectl("profile", "add", name, "--image", "guest", "--initrd", "initrd.img", "--args", "console=ttyS0 quiet", *options)


def run_until(machine, text):
    machine.start()
    try:
        wait_for(f"'{text}' on the console", lambda: re.search(text, machine.console()), timeout=600)
    finally:
        machine.stop()


@pytest.mark.vm
@pytest.mark.release
@pytest.mark.parametrize("name", REAL)
def test_the_cause_is_named_for_real_firmware(lab, node, guest, name):
    case, number = REAL[name], next(lab.numbers)
    machine = lab.machine(f"v{number}", f"52:54:00:7d:01:{number:02x}", case.firmware, disk=make_disk(lab.dir / f"{name}.disk"))
    if case.profile:
        node.pxectl("host", "add", f"real-{name}", "--mac", machine.mac, "--profile", case.profile)
    run_until(machine, case.console)
    check(first_result(node, machine.mac), *case.result)


@pytest.mark.vm
@pytest.mark.release
def test_grub_beside_another_dhcp_server(lab, node):
    """FIELD 46"""
    machine = lab.machine("grub", "52:54:00:7d:02:01", "uefi")
    node.pxectl("host", "add", "grub", "--mac", machine.mac, "--profile", "shim")
    with modes.beside_dnsmasq(lab):
        run_until(machine, "grub>")
        check(first_result(node, machine.mac), "GRUB_PROXY", "STALLED", "ignores proxy offers")
    node.pxectl("cluster", "set", "dhcp=on")
