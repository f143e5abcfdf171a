"""Machines hear from an imported site what they heard from dnsmasq, ISC dhcpd or Kea: both are asked, with each file of tests/import.

In these files, `ask: QUESTION` in a comment is one question more (ask.py). `told: 3 boot` says that the import tells of its line (TODO or
left out), and that these may differ then (likeness.py has the names).
"""

import contextlib
import json
import os
import re
import shutil
import signal

import ask
import pytest
from conftest import ROOT, finish, make_lab
from lease_time import Asking
from likeness import IPXE, boot_end, boots, differences, has_menu, program
from old_server import OldServer, add_relay
from rawclient import RawClient

from lab import remove, run

pytestmark = pytest.mark.full
CORPUS = sorted((ROOT / "tests" / "import").iterdir())
OLD = "10.77.0.1"
PROGRAMS = ["pxelinux.0", "memtest.0", "grubx64.efi", "grubaa64.efi", "undionly.kpxe", "ipxe.efi", "undionly.kkpxe", "snponly.efi",
            "netboot.xyz.kpxe", "netboot.xyz.efi", "menu.ipxe", "switch.cfg"]


@pytest.fixture(scope="module")
def lab():
    """One node, stopped, as `cluster init` leaves it, with the loaders; and a machine that asks."""
    name = f"pxi{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        node = lab.nodes[0]
        node.pxectl("image", "add-loaders", "ipxe", timeout=120)
        node.pxectl("cluster", "set", "probe=no", "unknown-per-s=100000")
        node.kill(signal.SIGTERM)
        run("cp", "-a", "--sparse=always", node.dir / "data", lab.dir / "as-new")
        lab.asker = lab.client("asker", ask.MAC)
        run("ip", "-n", lab.asker.ns, "addr", "add", "10.77.0.249/24", "dev", "eth0")
        lab.files = lab.dir / "tftp"
        lab.files.mkdir()
        for program_name in PROGRAMS:
            (lab.files / program_name).write_text(f"file {program_name}\n")
        yield lab
        finish(lab)
    finally:
        remove(name)


class Imported:
    """The node with the site that `pxectl import` made of this file."""

    def __init__(self, lab, path, files=None, options=(), erases=False):
        self.lab, self.node, self.path = lab, lab.nodes[0], path
        self.node.kill(signal.SIGTERM)
        shutil.rmtree(self.node.dir / "data")
        run("cp", "-a", "--sparse=always", lab.dir / "as-new", self.node.dir / "data")
        self.node.start()
        done = self.node.pxectl("import", path.suffix[1:], path, *options, check=False)
        self.site, self.remarks = done.stdout, done.stderr
        site = lab.dir / "site.yaml"
        site.write_text(re.sub(r"\bfrom: \S+", f"from: {files or lab.files}", self.site))
        done = self.node.pxectl("apply", "-f", site, *["--yes"] * erases, check=False, timeout=120)
        assert done.returncode == 0, f"{done.stderr}\n{self.remarks}\n{self.site}"
        self.raw = RawClient(lab.asker)
        self.asking = {}  # by hardware address: who asks a second time is told the rest of its first lease

    def compared(self):
        """What `import --compare` finds; the old server's own address is nobody's any more."""
        done = self.node.pxectl("import", self.path.suffix[1:], self.path, "--compare", "-o", "wide", check=False)
        assert "compared" in done.stderr, done
        return [line for line in done.stdout.splitlines()[1:] if "(its own address)" not in line]

    def ask(self, question, **how):
        add_relay(question, self.lab.asker.ns, self.node.ns, self.node.ip, "eth0")
        return ask.discover(self.raw, question, server=self.node.ip, **how)

    def told(self, line):
        """Does a remark name this line?"""
        return re.search(rf"{re.escape(self.path.name)}:{line}: .*\((TODO|left out)\)", self.remarks)

    def look(self, answer):
        """What a machine has that follows an answer: the name of a file of the old server, or a URL of somebody else."""
        server, name = program(answer)
        for _ in range(4):
            url = name if "://" in name else f"tftp://{server}/{name}"
            if name and self.node.ip not in url:
                return name if "://" in name else f"{name} of {server}"
            if not name or IPXE.search(name):
                return re.sub(r"^tftp(@\w+)?/", "", name)
            content = self.lab.asker.run("curl", "-sS", url).stdout
            if content.startswith("file "):
                return content.split()[1]
            chained = re.search(r"^\s*chain\s.*?(\S+://\S+)", content, re.MULTILINE)
            if not chained:
                return "" if "# error:" in content else content  # a script that says that there is nothing
            name = chained[1]
        return name


def look_old(answer):
    server, name = program(answer)
    return name if "://" in name or server in ("", "0.0.0.0", OLD) else f"{name} of {server}"


def is_in_options(answers):
    """Do both replies name the file in option 67 alone, and the same one?"""
    old, new = (bytes.fromhex(answer["options"].get("67", "")).rstrip(b"\0") for answer in answers)
    return old == new and not any(answer["file"] for answer in answers)


def questions(text):
    """Strangers of each kind, the machines that the file knows, and what it asks itself."""
    yield from (f"{kind} mac=52:54:00:ee:00:{number:02x}" for number, kind in enumerate(ask.KINDS, 1))
    asked = re.findall(r"ask: (.*)", text)
    known = dict.fromkeys(re.findall(r"(?:[\da-f]{2}:){5}[\da-f]{2}", re.sub(r"ask: .*", "", text)))
    yield from (f"{kind} mac={mac}" for mac in known for kind in ("rom-bios", "rom-x64", "ipxe-bios", "os"))
    yield from asked


def ask_each(server, asked):
    """{question: answer}"""
    near = [question for question in asked if "relay=" not in question]
    answers = dict(zip(near, ask.discover_each(server.raw, near)))
    return {question: answers[question] if question in answers else server.ask(question) for question in asked}


def compared(question, old, new, answers, text):
    """{what differs: how} of one question. answers: that of both servers."""
    kind, _, rest = question.partition(" ")
    said, mac, _ = ask.read_question(question)
    asking = new.asking.setdefault(mac, Asking())
    if any(answers) and (kind == "os" or not all(answers)):  # one that is silent alone may be slow
        answers = [server.ask(question, tries=10, ack=kind == "os") for server in (old, new)]
    found = differences(*answers, said, text, asking.waited_s())
    if None in answers or has_menu(answers[0]):
        return found
    if answers[0]["sname"] not in ("", answers[1]["sname"]):
        found["sname"] = f"{answers[0]['sname']} -> {answers[1]['sname']}"
    if kind == "os":
        was = look_old(answers[0])
        if f"the cluster's iPXE instead of {was}." in new.remarks:
            was = ""  # it was only the default file, and a system cannot run it
        if not is_in_options(answers) and was != new.look(answers[1]):
            found["boot"] = f"{was or 'nothing'} -> {new.look(answers[1]) or 'nothing'}"
        return found
    if kind == "http-x64" and "://" not in program(answers[0])[1]:
        return found  # it got nothing that it could use
    was, now = (boot_end(kind, lambda each: look(answer if each == kind else server.ask(f"{each} {rest}", tries=10)))
                for server, look, answer in zip((old, new), (look_old, new.look), answers))
    if was != now and (boots(kind, was) or not was):
        found["boot"] = f"{was or 'nothing'} -> {now or 'nothing'}"
    return found


@pytest.mark.parametrize("path", CORPUS, ids=lambda path: path.name)
def test_machines_hear_what_they_heard_before(lab, path):
    text = path.read_text()
    allowed = {what: line for line, words in enumerate(text.splitlines(), 1) for what in " ".join(re.findall(r"told: (.*)", words)).split()}
    (copy := lab.dir / path.name).write_text(text.replace("/srv/tftp", "/absent/tftp"))  # This host may have a TFTP root of its own.
    new = Imported(lab, copy)
    try:
        assert not new.compared()
        with OldServer(path.suffix[1:], path, f"{OLD}/24") as old:
            asked = list(questions(text))
            answers = [ask_each(server, asked) for server in (old, new)]
            found = [(question, what, how) for question in asked
                     for what, how in compared(question, old, new, [each[question] for each in answers], text).items()]
    finally:
        new.raw.close()
    untold = [f"{path.name}:{line}: the import does not tell that '{what}' will differ" for what, line in allowed.items() if not new.told(line)]
    wrong: dict[str, list[str]] = {}
    for question, what, how in found:
        if what not in allowed:
            wrong.setdefault(f"{what}: {how}", []).append(question)
    assert not wrong and not untold, "\n".join([
        *(f"{how}\n    for {', '.join(asked)}" for how, asked in wrong.items()), *untold, new.remarks, new.site])


@pytest.mark.parametrize("name, changes", [
    ("architectures.dhcpd", [("any: grubaa64.efi", "any: memtest.0", ["boots, no PXE", "boots, uefi-arm64", "boots, uboot-arm64"]),
                             ("10.77.0.250/grub.efi", "10.77.0.251/grub.efi", ["boots, uefi-x64-http"]),
                             ("[10.77.0.3]", "[10.77.0.4]", ["routers"])]),
    ("devices.dhcpd", [("next_server: 10.77.0.8", "next_server: 10.77.0.7", ["/phones/boot.cfg from 10.77.0.7"]),
                       ("server_name: pbx", "server_name: other", ["sname"]),
                       ("renew: 1m40s", "renew: 2m", ["renew"]),
                       ("nis-domain: prefix", "nis-domain: other", ["nis-domain"]),
                       ("10.77.0.120-", "10.77.0.121-", ["10.77.0.121-10.77.0.150"])]),
    ("lookup.kea", [("ignore: true", "ignore: false", ["answered"]),
                    ("ipxe: \"http://10.77.0.250/", "ipxe: \"http://10.77.0.251/", ["boots, iPXE on bios"])]),
])
def test_compare_shows_what_any_kind_of_client_would_get_differently(lab, name, changes):
    new = Imported(lab, ROOT / "tests" / "import" / name)
    new.raw.close()
    site = lab.dir / "site.yaml"
    text = site.read_text()
    for before, after, _ in changes:
        assert before in text, text
        text = text.replace(before, after)
    site.write_text(text)
    new.node.pxectl("apply", "-f", site, timeout=120)
    rows = new.compared()
    assert [part for *_, parts in changes for part in parts if not any(part in row for row in rows)] == [], "\n".join(rows)


TWO_STAGES = {
    "dhcpd": 'subnet 10.77.0.0 netmask 255.255.255.0 { range 10.77.0.100 10.77.0.150; option routers 10.77.0.254;\n'
             'if option user-class = "iPXE" { filename "http://10.77.0.250/menu.ipxe"; } else { filename "undionly.kpxe"; } }\n',
    "dnsmasq": "port=0\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254\nenable-tftp\ntftp-root=ROOT\n"
               "dhcp-userclass=set:i,iPXE\ndhcp-boot=tag:!i,undionly.kpxe\ndhcp-boot=tag:i,http://10.77.0.250/menu.ipxe\n"}


@pytest.mark.parametrize("kind", TWO_STAGES)
@pytest.mark.parametrize("has_root", [False, True], ids=["without", "with"])
def test_two_stages_of_ipxe_boot_with_and_without_the_tftp_root(lab, tmp_path, kind, has_root):
    (conf := tmp_path / f"old.{kind}").write_text(TWO_STAGES[kind].replace("ROOT", str(lab.files if has_root else tmp_path / "absent")))
    new = Imported(lab, conf, options=["--tftp-root", lab.files] if has_root and kind == "dhcpd" else [])
    try:
        assert ("from:" in new.site) == has_root and "(TODO)" not in new.remarks
        server, name = program(new.ask("rom-bios mac=52:54:00:ee:00:01"))
        lab.asker.run("curl", "-sS", "-o", tmp_path / "loader", f"tftp://{server}/{name}")
        assert ((tmp_path / "loader").read_bytes() == b"file undionly.kpxe\n") == has_root and "undionly" in name
        assert new.look(new.ask("ipxe-bios mac=52:54:00:ee:00:01")) == "http://10.77.0.250/menu.ipxe"
        assert not new.compared()
    finally:
        new.raw.close()


PLAIN = "port=0\ndhcp-option=3,10.77.0.254\nenable-tftp\nlisten-address=10.77.0.1\n"
POOL, PROXY = "10.77.0.100,10.77.0.150,255.255.255.0,1h", "10.77.0.0,proxy,255.255.255.0"
PI = "dc:a6:32:00:00:07"


def import_tree(lab, folder, lines, names, addresses=POOL):
    """Migrates a dnsmasq with these further lines, whose TFTP root folder/root has these files."""
    root, conf = folder / "root", folder / "old.dnsmasq"
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(f"file {name} of {OLD}\n")
    conf.write_text(f"{PLAIN}dhcp-range={addresses}\ntftp-root={root}\ndhcp-host={ask.MAC},10.77.0.30,n1\n{lines}\n")
    new = Imported(lab, conf, root)
    new.raw.close()
    return new


def compare_host(new, code, *options):
    """What the cluster gives the host n1, by the name of the value, and the command's warnings."""
    done = new.node.pxectl("import", "dnsmasq", new.path, "--compare", "n1", "-o", "json", *options, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return {row["value"]: row["new"] for row in json.loads(done.stdout)["values"]}, done.stderr


@pytest.mark.parametrize("lines, kind, names", [
    ("dhcp-boot=/a/pxelinux.0", "bios", ["a/pxelinux.cfg/0A4D", "a/pxelinux.cfg/default", "a/pxelinux.0"]),
    ("dhcp-boot=pxelinux.0\ndhcp-option-force=209,menu\ndhcp-option-force=210,/b/", "bios", ["b/menu", "pxelinux.cfg/default", "pxelinux.0"]),
    ("pxe-service=x86PC,Install,pxelinux", "bios", ["pxelinux.cfg/default", "pxelinux.0"]),
    ("dhcp-boot=pxelinux.0", "uboot-arm64", ["pxelinux.cfg/default-arm", "pxelinux.cfg/default", "pxelinux.0"]),
    ("dhcp-boot=g/x86_64-efi/core.efi", "uefi-x64", ["g/grub.cfg", "g/x86_64-efi/grub.cfg", "g/x86_64-efi/core.efi"]),
    ("dhcp-boot=shimx64.efi", "uefi-x64", ["grub/grub.cfg-01-52-54-00-0d-00-01", "grub/grub.cfg", "shimx64.efi"]),
    ("dhcp-match=set:i,175\ndhcp-boot=ipxe.efi\ndhcp-boot=tag:i,menu.ipxe", "iPXE on uefi-x64", ["menu.ipxe", "ipxe.efi"]),
    ('pxe-service=0,"Raspberry Pi Boot"', "rpi", ["config.txt", "bootcode.bin"]),
], ids=["pxelinux", "options", "service", "uboot", "netdir", "shim", "ipxe", "rpi"])
def test_compare_follows_a_loader_to_its_configuration(lab, tmp_path, lines, kind, names):
    new = import_tree(lab, tmp_path, lines, names)
    values, warnings = compare_host(new, 0)
    assert values[f"configuration, {kind}"] == names[0] and f"the old server, {OLD}," in warnings and f"  {names[0]}: {OLD}\n" in warnings
    (tmp_path / "root" / names[0]).write_text("changed")
    assert compare_host(new, 1)[0][f"configuration, {kind}"] == f"{names[0]}, with other bytes"


def test_compare_reports_a_generated_configuration_and_a_changed_name(lab, tmp_path):
    new = import_tree(lab, tmp_path, "dhcp-boot=pxelinux.0", ["pxelinux.0", "pxelinux.cfg/default", "vmlinuz"])
    new.node.pxectl("profile", "set", "boot-pxelinux.0", "--kernel", "vmlinuz")
    values, _ = compare_host(new, 1)
    assert values["configuration, bios"].startswith("generated") and values["file name, bios"].startswith("tftp@")


def test_compare_warns_of_a_loader_without_a_configuration(lab, tmp_path):
    new = import_tree(lab, tmp_path, "dhcp-boot=pxelinux.0", ["pxelinux.0"])
    assert compare_host(new, 0)[1].count("the image has no configuration") == 1


def test_a_menu_with_two_items_for_the_local_disk_can_be_applied(lab, tmp_path):
    lines = 'pxe-service=x86PC,Local\npxe-service=x86PC,Install,pxelinux\npxe-service=0,"Raspberry Pi Boot"'
    new = import_tree(lab, tmp_path, lines, ["pxelinux.0", "bootcode.bin"])
    assert [item["text"] for item in new.node.json("profile", "show", "pxe-menu")["menu"]["items"]] == ["Local", "Install"]


def test_a_root_without_a_boot_file_is_served_and_compared(lab, tmp_path):
    new = import_tree(lab, tmp_path, "", ["phone.cfg"])
    assert lab.asker.run("curl", "-sS", f"tftp://{new.node.ip}/phone.cfg").stdout.startswith("file phone.cfg")
    assert not new.compared()
    (tmp_path / "root" / "switch.cfg").write_text("new")
    assert compare_host(new, 1)[0]["TFTP root"] == "image tftp lacks switch.cfg"
    (tmp_path / "root").rename(tmp_path / "copy")
    assert "--tftp-root" in compare_host(new, 0)[1]
    assert compare_host(new, 1, "--tftp-root", tmp_path / "copy")[0]["TFTP root"] == "image tftp lacks switch.cfg"


@pytest.mark.parametrize("name, addresses", [("bootcode.bin", PROXY), ("0a0b0c0d/start4.elf", POOL)], ids=["proxy", "pool"])
def test_a_raspberry_pi_gets_its_menu_item_and_its_files(lab, tmp_path, name, addresses):
    new = import_tree(lab, tmp_path, f'pxe-service=0,"Raspberry Pi Boot"\ndhcp-host={PI},10.77.0.31', [name], addresses)
    assert not new.compared()
    with contextlib.closing(RawClient(lab.asker)) as raw:
        offer = ask.discover(raw, f"rom-bios mac={PI}", server=new.node.ip, tries=10)
    assert b"Raspberry Pi Boot" in bytes.fromhex(offer["options"]["43"])
    assert lab.asker.run("curl", "-sS", f"tftp://{offer['siaddr']}/{name}").stdout.startswith(f"file {name}")


def test_no_file_is_missing():
    """As a file that is gone would pass, too."""
    assert {path.suffix for path in CORPUS} == {".dnsmasq", ".dhcpd", ".kea"}
