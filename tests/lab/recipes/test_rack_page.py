"""rack.md with 40 scripted servers, which run the real agent and first-boot script. test_bonds_boot.py follows the page with two real ones."""

import csv
import itertools
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
from controllers import Redfish
from disk_images import make_image, outcome, start_agent
from matrix.machine import Machine
from test_first_boot import System
from walkthrough import Reader, save_files, servers, steps, typed

from lab import checked, run, wait_for

PAGE = "rack.md"
COUNT = 40


class Bmc(Redfish):
    def __init__(self, lab, number, row):
        self.address = row["bmc"].removeprefix("redfish://")
        super().__init__(lab, f"bmc{number}", 100 + number)

    def start(self):
        self.ip = self.address
        run("ip", "-n", self.ns, "-batch", "-", input=f"addr add {self.ip}/24 dev eth0\nroute add 10.20.0.0/22 dev eth0\n")
        super().start()

    def was_reset(self):
        return "ComputerSystem.Reset" in (self.dir / "log").read_text()


def add_small_system(reader):
    """The tutorial up to its step 4, with placeholders for what it builds and downloads."""
    home = reader.nodes["pxe2"].dir / "home"
    (home / "agent").mkdir()
    for name in ("vmlinuz", "agent.img"):
        (home / "agent" / name).write_text(name)
    make_image(home / "disk.raw")
    for prompt, command, _ in itertools.takewhile(lambda step: " host add " not in step[1], steps("tutorial.md")):
        reader.follow(prompt, re.sub(r"debian:\d+", "disk.raw", command.replace("add-agent", "push agent agent")), "...\n")


def complete_table(path, has_bmcs):
    title, first, second = path.read_text().splitlines()
    lines = [title, *(re.sub(r"(?<=r7-)01|(?<=07:)01", f"{n:02}", first).replace("201", str(200 + n)) for n in range(1, COUNT + 1))]
    assert lines[2] == second
    path.write_text("".join((line if has_bmcs else line.rpartition(",")[0]) + "\n" for line in lines))
    return list(csv.DictReader(path.read_text().splitlines()))


def switch_on(lab, row):
    """A server starts only once, so it must get its installation at once."""
    client = lab.client(row["name"], row["mac"].split()[0])
    machine, disk = Machine(client, "4"), client.dir / "disk"
    machine.boot()
    machine.start_system()
    seed = machine.unpack(client.dir / "seed")
    run("truncate", "-s", "32M", disk)
    code, output = outcome(start_agent(client, seed, disk))
    assert code == 0, output
    disk.unlink()
    system = System(client, re.search(r"(?ms)^write_system_files\(\) \($(.*)^\)$", (seed / "vendor-data").read_text())[1])
    network = "".join(path.read_text() for path in (system.root / "etc/systemd/network").iterdir())
    addresses = re.findall(r"(?m)^Address=(.*)", network)
    assert sorted(address.split("/")[0] for address in addresses) == row["ip"].split()
    assert "nameserver 10.20.0.1" in (system.root / "etc/resolv.conf").read_text()
    run("ip", "-n", client.ns, "-batch", "-", input="".join(f"addr replace {each} dev eth0{' nodad' * (':' in each)}\n" for each in addresses))
    assert system.boot() == 0 and system.runs() == 1


def install(reader, command, rows, bmcs):
    node = reader.nodes["pxe2"]
    log = node.dir / "home/rollout.log"
    log.touch()
    with ThreadPoolExecutor(1) as thread:
        rollout = thread.submit(typed, node, f"{command} >{log} 2>&1")
        try:
            if not bmcs:
                wait_for("the command to name the last server", lambda: rollout.done() or f"{rows[-1]['name']}: armed" in log.read_text())
            for row, bmc in itertools.zip_longest(rows, bmcs):
                wait_for(f"the start of {row['name']}", lambda bmc=bmc: bmc is None or bmc.was_reset() or rollout.done())
                assert not rollout.done()
                switch_on(reader.lab, row)
            wait_for("the end of the rollout", rollout.done)
        finally:
            if not rollout.done():
                typed(node, "pxectl rollout cancel 1")  # which ends the command
            print(log.read_text())
        checked(rollout.result())


@pytest.mark.full
@pytest.mark.parametrize("has_bmcs", [False, pytest.param(True, marks=pytest.mark.release)], ids=["by-hand", "BMCs"])
def test_the_page_installs_forty_servers(has_bmcs):
    with servers("pxk") as lab:
        reader = Reader(lab)
        add_small_system(reader)
        home = reader.nodes["pxe2"].dir / "home"
        save_files(PAGE, home)
        (home / "setup.sh").write_text('echo >>"$ROOT/runs"\n')  # the scripted servers share this host's /etc
        (home / "password").touch(0o600)
        (home / "password").write_text("s3cret\n")
        rows = complete_table(home / "rack7.csv", has_bmcs)
        with ThreadPoolExecutor(4) as pool:
            bmcs = list(pool.map(lambda number: Bmc(lab, number, rows[number]), range(COUNT if has_bmcs else 0)))
        for node in lab.nodes:
            run("ip", "-n", node.ns, "route", "add", "10.21.0.0/24", "dev", "eth1")
        for prompt, command, shown in steps(PAGE, without="Without BMCs" if has_bmcs else "With BMCs"):
            if " --wait" in command:
                install(reader, command + " --yes" * has_bmcs, rows, bmcs)
            elif command.startswith("ansible "):
                reader.follow(prompt, command + " --list-hosts", "...\n")
            else:
                reader.follow(prompt, command + " --password-file password" * (" login " in command), shown)
                assert "warning" not in reader.output, reader.output
        assert sorted(re.findall(r"r7-\d+", reader.output)) == [row["name"] for row in rows]
        assert all(bmc.state()["booted"] == ["Pxe"] for bmc in bmcs)
