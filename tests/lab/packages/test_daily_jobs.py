"""The manual's daily jobs, command by command on the tutorial's cluster. Scripted machines show that each has its effect."""

import itertools
import json
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import ROOT
from installer_shell import InstallerShell
from matrix.jobs import KEY
from matrix.machine import Machine
from serving import make_iso, make_tree
from test_answers import HASH, make_medium
from test_isos import fat
from test_readme import commands
from walkthrough import Reader, differences, page_text, save_files, servers, steps, typed

from lab import checked, wait_for

pytestmark = pytest.mark.full

N07 = "52:54:00:aa:00:07"
INTRODUCTION_WORDS_MAX = 60
STAND_INS = {"image add debian-12 debian:12": "image push debian-12 debian",
             "mkpasswd -m sha-512": f"echo '{HASH}'",
             "/usr/share/pxecluster/systems": str(ROOT / "deploy/systems")}


class Operator:
    def __init__(self, lab):
        self.lab, self.node, self.home = lab, lab.nodes[0], lab.nodes[0].dir / "home"
        self.machines, self.steps = {}, []

    def run(self, command):
        return checked(typed(self.node, command)).stdout

    def open(self, page):
        save_files(page, self.home)
        self.steps = steps(page)

    def follow(self, until=None, code=0, confirm=""):
        """Types the page's next commands, up to the one that contains `until`, which must exit with `code`. Returns its output."""
        while True:
            _, command, shown = self.steps.pop(0)
            is_last = until in command if until else not self.steps
            for real, stand_in in STAND_INS.items():
                command = command.replace(real, stand_in)
            done = typed(self.node, f"{command.partition(' # ')[0]} {confirm * is_last}")
            print(command, done.stdout, sep="\n")
            assert done.returncode == code * is_last
            assert not (shown and differences(done, shown))
            if is_last:
                return done.stdout

    def machine(self, mac):
        if mac not in self.machines:
            self.machines[mac] = Machine(self.lab.client(f"m{len(self.machines)}", mac), "4")
        return self.machines[mac]

    def lease(self, mac):
        client = self.machine(mac).client
        client.forget_address()
        return client.udhcpc()

    def install(self, hosts):
        """Follows the page up to `--wait`, and starts each machine when its host is armed."""
        with ThreadPoolExecutor(1) as thread:
            command = thread.submit(self.follow, "--wait", confirm="--timeout 4m")
            for name, mac in hosts.items():
                wait_for(f"{name} to be armed", lambda n=name: command.done() or n in self.run("pxectl -o name host list phase=armed").split())
                assert not command.done(), command.result()
                run_installer(self.machine(mac))
            command.result()


def run_installer(machine):
    """Makes the requests of Debian's installer, and returns its answers."""
    machine.boot()
    machine.start_system()
    answers = machine.follow("url").decode()
    script = machine.get(machine.argument("url").replace("preseed.cfg", "install.sh")).decode()
    shell = InstallerShell(machine.client, machine.client.dir / "root", ["sda"])
    assert shell.script(f"{script}\none_disk && report ok")
    return answers


@pytest.fixture
def operator():
    with servers("pxj") as lab:
        reader = Reader(lab)
        for step in itertools.takewhile(lambda step: " apt " not in step[1], steps("tutorial.md")):
            reader.follow(*step)
        made = Operator(lab)
        (made.home / "key.pub").write_text(KEY)
        make_medium("debian", made.home / "debian")
        yield made


def addresses(operator):
    mac = "d4:be:d9:00:10:01"
    operator.follow("boot explain")
    assert operator.lease(mac)["ip"] == "10.20.0.50"
    operator.follow("10.20.0.51")
    assert operator.lease(mac)["ip"] == "10.20.0.51"
    operator.follow("--ip none")
    dynamic = operator.lease(mac)["ip"]
    assert dynamic.startswith(("10.20.2.", "10.20.3."))
    operator.follow()
    assert dynamic in operator.run("pxectl export --csv db1")


def machines(operator):
    unknown = "52:54:00:aa:00:21"
    shown = operator.follow("host show")
    assert operator.lease(N07)["ip"] in shown
    address = operator.lease(unknown)["ip"]
    wait_for("the machine's record", lambda: unknown in operator.run("pxectl machine list"))
    assert unknown in operator.follow("machine list")
    operator.follow("host rename")
    lease = operator.machine(unknown).lease("4", "system")
    assert (lease.name, lease.ip) == ("web1", address)
    operator.follow(confirm="--force")
    assert operator.run("pxectl -o name host list") == operator.run("pxectl -o name host list locked=yes") == "n07\n"


def replacing(operator):
    operator.run(f"pxectl host add n07 --mac {N07} --ip 10.20.0.57")
    assert operator.lease(N07)["ip"] == "10.20.0.57"
    operator.machine(N07).client.forget_address()
    operator.follow("host replace", confirm="--yes")
    assert operator.lease("52:54:00:aa:01:07")["ip"] == "10.20.0.57"


def choose_boot(operator):
    for name in ("rescue", "rescue-new"):
        make_tree(operator.home / name, {"vmlinuz": b"MZ" + name.encode(), "initrd.img": b"070701"})  # `system add` goes by the content
    n07, dell = operator.machine(N07), operator.machine("d4:be:d9:00:10:01")
    operator.follow("boot explain")
    assert n07.boot().kernel == b"MZrescue"
    operator.follow("boot once")
    assert n07.boot().kernel == b"MZrescue"
    n07.start_system()
    operator.run("pxectl boot show n07 --wait")
    operator.follow("rescue-new")
    assert re.search(r"profile +local +host n07", operator.run("pxectl boot explain n07"))
    assert dell.boot().kernel == b"MZrescue-new"
    operator.follow()
    assert dell.boot().kernel == b"MZrescue"


def site_file(operator):
    operator.follow("diff", code=1)
    operator.follow("diff -f site.yaml")
    assert operator.lease("52:54:00:aa:00:01")["ip"] == "10.20.0.101"


def install_machine(operator):
    operator.install({"n07": N07})
    operator.follow("--var disk")
    assert operator.run("pxectl -o name host list phase=armed") == ""


def add_installer(operator):
    operator.run("pxectl image push debian-12 debian && pxectl profile add-os install --image debian-12 --var-file ssh_key=key.pub")


def rollouts(operator):
    hosts = {f"n0{number}": f"52:54:00:aa:00:0{number}" for number in (1, 2, 3)}
    add_installer(operator)
    operator.run("pxectl group add rack7 --profile local")
    for name, mac in hosts.items():
        operator.run(f"pxectl host add {name} --mac {mac} --group rack7")
    operator.install(hosts)
    assert operator.run("pxectl -o name host list phase=succeeded").split() == list(hosts)


def customise(operator):
    add_installer(operator)
    operator.run(f"pxectl host add n07 --mac {N07} --profile local")
    operator.follow("host set")
    operator.run("pxectl boot once n07 install && pxectl boot explain n07 --render preseed.cfg")
    answers = run_installer(operator.machine(N07))
    assert "Asia/Tokyo" in answers and "chrony vim" in answers
    operator.follow()


def special_boots(operator):
    iso = operator.home / "updater.iso"
    make_iso(iso, {"efi.img": fat(iso.with_suffix(".fat"), "BOOTX64.EFI")}, "-e", "efi.img", "-no-emul-boot")
    make_tree(operator.home / "bootfs", {"config.txt": b"arm_64bit=1\n", "kernel8.img": b"kernel"})
    operator.run(f"pxectl host add n07 --mac {N07} --profile local")
    operator.follow()
    n07 = operator.machine(N07)
    assert n07.get(n07.boot().disc[0]) == iso.read_bytes()


def web_page(operator):
    token = re.search(r"pxe1\.\w+", operator.follow("cluster page"))[0]
    operator.follow()
    curl = f"curl -fsS --noproxy '*' --cacert lab-ca.pem -H 'Authorization: Bearer {token}' https://10.20.2.1:7443/"
    wait_for("the page", lambda: "<html" in typed(operator.node, curl).stdout)
    assert len(json.loads(operator.run(f"{curl}api/v1/status"))["nodes"]) == 3


JOBS = {f"{job.__name__.replace('_', '-')}.md": job
        for job in (addresses, machines, replacing, choose_boot, site_file, install_machine, rollouts, customise, special_boots, web_page)}


def test_each_daily_job_has_a_test_and_starts_with_its_commands():
    entries = "".join(page_text("index.md").partition(title)[2].partition("##")[0] for title in ("### Daily jobs", "### Installation jobs"))
    assert sorted(re.findall(r"(?m)^- \[.*?\]\((.*?)\)", entries)) == sorted(JOBS)
    for page in JOBS:
        assert len(re.split(r"\n    \w+\$ ", page_text(page))[0].split()) <= INTRODUCTION_WORDS_MAX, page


@pytest.mark.parametrize("page", JOBS)
def test_the_commands_do_the_job(operator, page):
    operator.open(page)
    JOBS[page](operator)


def test_the_commands_of_further_pages_are_accepted(operator):
    make_tree(operator.home / "netboot", {"vmlinuz": b"kernel", "initrd.img": b"initrd"})
    operator.run(f"pxectl image push debian12 netboot && pxectl host add n07 --mac {N07} --ip auto && pxectl host add db1 --mac d4:be:d9:00:10:01")
    for page in ("networks", "groups", "profiles", "disk-protection", "templates"):
        for _, command in commands(f"deploy/docs/{page}.md"):
            done = typed(operator.node, command)
            assert done.returncode == (7 if " add lab " in command else 0), done  # the tutorial has made that subnet and pool
