"""The jobs, each as the manual describes it and with a check of its outcome. A cell with a loss kills a node at site.lose()."""

import hashlib
import json
import random
import re
import signal

import roots
import serving
import test_answers
from conftest import GUEST
from disk_images import MIB, make_image, outcome, start_agent
from installer_shell import InstallerShell
from test_agent import OLD, REPORT, check_written
from test_backup import restore_options
from test_isos import fat

from lab import Node, run, url_host, wait_for

from .table import IDENTITIES, NEEDS_IP4, Refused

KEY = test_answers.KEYS[1]
SYSTEM = {name: random.Random(name).randbytes(size) for name, size in (("vmlinuz", 2 * MIB), ("initrd.img", 5 * MIB))}


def push_once(site, name, make, *flags):
    """make() returns the path."""
    if name not in site.images:
        site.operator.push(name, make(site.lab.dir / f"{name}.files"), *flags)
        site.images.add(name)


def add_kernel_profile(site, name, **fields):
    push_once(site, "system", lambda path: serving.make_tree(path, SYSTEM))
    (answers := site.lab.dir / "answers").write_text(f"{name} {{{{mac}}}} {{{{name}}}} {{{{image_url}}}}/vmlinuz")
    site.operator.add("profile", name, image="system", kernel="vmlinuz", initrd=["initrd.img"], templates={"answers": answers},
                      args="answers={{base_url}}/t/{{mac_dash}}/answers again={{image_url}}/initrd.img report={{phone_home}}", **fields)


def boot_kernel(site, machine, profile, choice=None):
    machine.after_download = lambda url: url.endswith("/vmlinuz") and site.lose(url)
    started = machine.boot(choice)
    is_intact = [started.kernel, *(content for _, content in started.initrds)] == list(SYSTEM.values())
    assert is_intact and (not site.authority or machine.urls[-1].startswith("https:")), machine.urls
    machine.start_system()
    name, mac, host_name, url = machine.follow("answers").decode().split()
    is_intact = [machine.get(url), machine.follow("again")] == list(SYSTEM.values())
    assert (name, mac, host_name, is_intact) == (profile, machine.mac, machine.host_name, True)


def wait_up(site, machine):
    wait_for("the history to show the system as up", lambda: site.operator.newest_boot(machine.mac).get("state") == "BOOT_UP")


def wait_done(site, machine):
    once = wait_for("the one-time boot to end", lambda: (once := site.operator.once(machine.name))["state"] in ("ONCE_DONE", "ONCE_FAILED") and once)
    assert once["state"] == "ONCE_DONE", once


def kernel(site, name):
    add_kernel_profile(site, name)
    machine = site.host(name)
    boot_kernel(site, machine, name)
    wait_up(site, machine)


def menu(site, name):
    add_kernel_profile(site, name)
    if site.mode in IDENTITIES:
        machine = site.host("menu")
    else:
        machine = site.machine()
        site.operator.add("group", name, match={"mac": machine.mac}, profile="menu")
    boot_kernel(site, machine, name, choice=name)
    wait_up(site, machine)


def iso(site, name):
    path = site.lab.dir / f"{name}.iso"
    serving.make_iso(path, {"efi.img": fat(path.with_suffix(".fat"), "BOOTX64.EFI"), **SYSTEM}, "-e", "efi.img", "-no-emul-boot")
    site.operator.push(name, path, "as-file")
    site.operator.add("profile", name, image=name, iso=path.name)
    machine = site.host(name)
    urls = machine.boot().disc
    content = machine.curl(urls[0], "-r", f"0-{MIB - 1}")
    site.lose(urls[0])
    content += wait_for("a node to send the rest", lambda: next(
        filter(None, (machine.curl(url, "-r", f"{MIB}-", "--connect-timeout", 2) for url in urls)), None))
    is_intact = content == path.read_bytes()
    assert is_intact


class Installer:
    """What the installers of test_answers.py need from their machine."""

    def __init__(self, machine):
        self.machine, self.shell = machine, InstallerShell(machine.client, machine.client.dir / "root", ["sda"])
        machine.unpack(self.shell.root)

    def follow(self, argument):
        url = self.machine.argument(argument.rstrip("="))
        return self.shell.read(url.removeprefix("file:")) if url.startswith("file:") else self.machine.get(url).decode()


def install_by(site, name, recipe, source, secrets):
    """source: the kernel argument that names the packages, and a file there."""
    push_once(site, recipe, lambda path: test_answers.make_medium(recipe, path))
    site.operator.add_os(name, recipe, {"ssh_key": KEY} | ({} if secrets else {"root_password_hash": test_answers.HASH}), secrets)
    machine = site.host()
    for secret in secrets:
        site.secrets.append((secret, machine.name, test_answers.HASH))
        site.operator.set_secret(*site.secrets[-1])
    site.operator.arm(machine.name, name)
    machine.boot()
    machine.start_system()
    site.lose(machine.argument(source))
    assert machine.follow(source, "/image.iso") == b"image.iso"
    settings = test_answers.INSTALLERS[recipe](Installer(machine))
    assert settings and (settings["disks"], settings["keys"], settings["hash"]) == (["/dev/sda"], [KEY], test_answers.HASH)
    wait_done(site, machine)


def install(site, name):
    install_by(site, name, "opensuse", "install", [])


def secrets(site, name):
    install_by(site, name, "opensuse", "install", ["root_password_hash"])


def kickstart(site, name):
    install_by(site, name, "rhel", "inst.repo", [])


def start_agent_boot(site, name, **fields):
    """Returns the machine, and the directory with the agent's job."""
    push_once(site, "agent", lambda path: serving.make_tree(path, {"vmlinuz": SYSTEM["vmlinuz"], "agent.img": SYSTEM["initrd.img"]}))
    site.operator.add("profile", name, **fields)
    machine = site.host()
    site.operator.arm(machine.name, name)
    machine.boot()
    machine.start_system()
    site.lose(machine.urls[-1])
    return machine, machine.unpack(machine.client.dir / "seed")


def disk(site, name):
    push_once(site, "cloud", lambda path: make_image(path.with_suffix(".raw")), "disk")
    machine, seed = start_agent_boot(site, name, disk_image="cloud", vars={"ssh_key": KEY})
    (target := machine.client.dir / "disk").write_bytes(OLD)
    code, output = outcome(start_agent(machine.client, seed, target))
    assert code == 0, output
    wait_done(site, machine)
    read = check_written(target, site.lab.dir / "cloud.raw")
    assert read("meta-data")["public-keys"] == [KEY]
    assert read("network-config")["ethernets"]["boot"]["dhcp4"] == ("4" in site.families)
    target.unlink()


def inspect(site, name):
    """The real agent would read this host's hardware, so the test sends the report as the agent does: to each node of its job in turn."""
    machine, seed = start_agent_boot(site, name, ends="inventory")
    job = json.loads((seed / "agent.json").read_text())
    wait_for("a node to take the report", lambda: any(
        machine.curl(f"{url}/@hardware/{job['mac']}", "--connect-timeout", 3, "-d", json.dumps(REPORT)) for url in job["nodes"].split()))
    wait_done(site, machine)
    assert site.operator.hardware(machine.mac)["serial"] == REPORT["serial"]


def make_root(path):
    path.mkdir()
    roots.make_tree(path, GUEST, files=1)
    return path


def diskless(site, name):
    push_once(site, "root", make_root, "root")
    site.add_service_address()
    site.operator.add("profile", name, root="root")
    machine = site.host(name)
    if NEEDS_IP4[0] in (explanation := site.operator.run("boot", "explain", machine.mac)):
        raise Refused(explanation)
    machine.boot()
    machine.start_system()
    server, _, path = machine.argument("nfsroot").rpartition(":")
    site.lose(f"nfs://{server}")
    copy = machine.client.dir / "root.squashfs"
    wait_for("the root by NFS", lambda: copy.unlink(missing_ok=True) or machine.client.run(
        "timeout", "20", "nfs-cp", f"nfs://{server}{path}/live/filesystem.squashfs", copy, check=False).returncode == 0)
    assert run("unsquashfs", "-cat", copy, "check.sha256").stdout == (site.lab.dir / "root.files/check.sha256").read_text()
    copy.unlink()


def rollout(site, name):
    add_kernel_profile(site, name, ends="report")
    machines = [site.host(), site.host()]
    number = site.operator.start_rollout([machine.name for machine in machines], name)

    def states():
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in site.operator.rollout(number)["hosts"]]
    for index, machine in enumerate(machines):
        wait_for(f"{machine.name} to be armed", lambda at=index: states()[at] != "WAITING")
        assert states()[index + 1:] in ([], ["WAITING"])
        site.workplace.wait_applied()
        boot_kernel(site, machine, name)
        machine.follow("report", "?status=ok")
    wait_for("both hosts to succeed", lambda: states() == ["DONE"] * 2)


def images(site, name):
    files = {f"part/{number}": random.Random(f"{name}{number}").randbytes(number * 50000) for number in range(1, 9)}
    tree = serving.make_tree(site.lab.dir / name, files)
    site.operator.push(name, tree)
    site.lose()
    run("tar", "-C", tree, "-czf", archive := site.lab.dir / f"{name}.tar.gz", "part/1")
    web = site.web_server()
    site.operator.add_url(f"{name}-url", f"http://{url_host(web)}:8000/{archive.name}", hashlib.sha256(archive.read_bytes()).hexdigest())
    for image, wanted in ((name, files), (f"{name}-url", {"part/1": files["part/1"]})):
        site.operator.pull(image, pulled := site.lab.dir / f"{image}.pulled")
        is_intact = {str(path.relative_to(pulled)): path.read_bytes() for path in pulled.rglob("*") if path.is_file()} == wanted
        assert is_intact, image


def apply(site, name):
    add_kernel_profile(site, name)
    machine = site.host(name)
    exported = site.operator.export()
    (path := site.lab.dir / "site.yaml").write_text(exported)
    site.operator.run("host", "remove", machine.name, "--yes")
    site.operator.run("profile", "remove", name)
    site.lose()
    site.operator.apply(path)
    if site.mode == "circuit":  # a port may have another machine by now, so the removed host's address is withheld for a while
        machine.reservation = None
    assert re.sub(r"(?m)^#.*", "", site.operator.export()) == re.sub(r"(?m)^#.*", "", exported)
    boot_kernel(site, machine, name)


def backup(site, name):
    """All nodes are lost, and the host of the first one is installed again."""
    add_kernel_profile(site, name)
    machine, lab = site.host(name), site.lab
    site.lose()
    site.operator.back_up(directory := lab.dir / "backups")
    site.is_spent = True
    for node in lab.living():
        node.kill(signal.SIGTERM)
    fresh = Node(lab, 1)
    fresh.wipe()
    wait_for("the service addresses to expire", lambda: "dynamic" not in fresh.exec("ip", "addr").stdout)
    site.workplace, lab.nodes = fresh, [fresh]
    site.lost = site.lost and fresh
    fresh.pxectl("backup", "restore", directory, "--node-name", "anew", *restore_options(fresh))
    fresh.name = "anew"
    fresh.start()
    fresh.pxectl("health", "--wait")
    fresh.pxectl("cluster", "known", "--yes")
    for secret in site.secrets:
        site.operator.set_secret(*secret)
    if site.authority:
        site.enrol_authority()
    boot_kernel(site, machine, name)
