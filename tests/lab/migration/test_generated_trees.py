"""For generated trees, `import --compare` fails exactly if the real dnsmasq and the cluster answer a TFTP request differently."""

import contextlib
import random
import shutil
import tempfile
from pathlib import Path

import pytest

from lab import spawn, wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1
CONFIG = "port=0\nuser=nobody\ndhcp-range=10.77.0.100,10.77.0.199,255.255.255.0,1h\nenable-tftp\ntftp-root={root}\n"
TRAITS = ["capitals", "address", "mode", "directory mode", "parent link", "file link", "root path", "wrong case", "backslash", "owner",
          "installer", "image name", "hard link"]


def generate(chance, trait, root):
    """Writes a tree, and returns the names that clients request."""
    folder, own = chance.choice(["boot", "os/12"]), f"pxelinux.cfg/01-52-54-00-aa-00-{chance.randrange(256):02x}"
    kernel = f"{folder}/linux"
    named = {"parent link": f"/up/{kernel}", "file link": "latest", "root path": f"{root}/{kernel}", "wrong case": kernel.title(),
             "image name": f"tftp/{kernel}", "hard link": "latest", "backslash": kernel.replace("/", "\\")}.get(trait, kernel)
    config = {"capitals": own.replace("aa", "AA"), "address": "pxelinux.cfg/0a4d", "installer": "pxelinux.cfg/0a4d"}.get(trait, own)
    files = {kernel: "kernel", "pxelinux.cfg/default": "LABEL Linux\n LOCALBOOT 0\n",
             config: chance.choice(["KERNEL {}\r\n", "APPEND initrd={},other quiet\n", "linux '{}' ro\n"]).format(named)}
    if trait == "installer":
        files[config] += "APPEND auto=true\n"
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    for path in [root, *root.rglob("*")]:
        path.chmod(0o755)
        shutil.chown(path, "nobody")
    if trait in ("mode", "directory mode", "owner"):
        hidden = root / (folder if trait == "directory mode" else kernel)
        shutil.chown(hidden, "root")
        hidden.chmod(0o644 if trait == "owner" else 0o700)
    if trait == "parent link":
        (root / "up").symlink_to(".")
    if trait == "file link":
        (root / "latest").symlink_to(kernel)
    if trait == "hard link":
        (root / "latest").hardlink_to(root / kernel)
    return {*files, own, named, "pxelinux.cfg/0A4D"}


@contextlib.contextmanager
def dnsmasq(machine, conf):
    """Serves only the loopback interface of the machine's namespace."""
    log = conf.with_suffix(".log")
    program = shutil.copy("/usr/sbin/dnsmasq", conf.parent)  # AppArmor confines the installed one.
    with open(log, "wb") as out:
        process = spawn(["ip", "netns", "exec", machine.ns, str(program), "-k", f"--conf-file={conf}", "--log-facility=-", "--pid-file=",
                         "--leasefile-ro", "--interface=lo"], stdout=out, stderr=out)
    try:
        wait_for("dnsmasq to start", lambda: "started, " in log.read_text() or process.poll() is not None)
        assert process.poll() is None, log.read_text()
        yield
    finally:
        process.kill()
        process.wait()


def fetch(machine, server, name):
    done = machine.run("busybox", "tftp", "-g", "-r", name, "-l", "-", server, check=False)
    assert done.returncode == 0 or "server error" in done.stderr, done
    return done.stdout if done.returncode == 0 else None


@pytest.mark.parametrize("option", ["", "tftp-lowercase", "tftp-secure"])
def test_compare_agrees_with_dnsmasq(lab, client, tmp_path, option):
    node, conf, chance = lab.nodes[0], tmp_path / "old.conf", random.Random(option)
    client.udhcpc()
    for trait in TRAITS:
        with tempfile.TemporaryDirectory() as root:
            names = generate(chance, trait, Path(root))
            conf.write_text(f"{CONFIG.format(root=root)}{option}\n")
            node.pxectl("image", "push", "tftp", root, "--publish", "*")  # a trait makes a file private
            with dnsmasq(client, conf):
                assert fetch(client, "127.0.0.1", "pxelinux.cfg/default")
                differing = [name for name in names if fetch(client, "127.0.0.1", name) != fetch(client, node.ip, name)]
            done = node.pxectl("import", "dnsmasq", conf, "--compare", "-o", "wide", check=False)
        assert "compared" in done.stderr, done
        assert ("TFTP root" in done.stdout) == bool(differing), (trait, differing, done.stdout)
        assert all(name in done.stdout for name in differing), (trait, differing, done.stdout)
