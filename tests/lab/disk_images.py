"""Small disk images, and the real agent writing them to files. curl plays the boot loader."""

import os
import random
import shutil
import subprocess
from pathlib import Path

from lab import PATIENCE, run, spawn, wait_for

MIB = 1 << 20
TABLES = {"gpt": "label: gpt\n,4M,U\n,,L\n", "mbr": "label: dos\n,4M,L,*\n,,E\n,4M,L\n,,L\n", "full": "label: dos\n,1M\n,1M\n,1M\n,1M\n"}


def make_image(path, table="gpt"):
    """Random data with a hole; the size is no multiple of a chunk."""
    chance = random.Random(1)
    path.write_bytes(chance.randbytes(440).ljust(MIB, b"\0") + chance.randbytes(8 * MIB) + bytes(8 * MIB) + chance.randbytes(4 * MIB + 512))
    run("sfdisk", "-q", "--no-tell-kernel", "--wipe=never", path, input=TABLES[table])
    return path


def push_placeholder_agent(node, directory):
    """For tests that run pxe-agent without booting its initrd."""
    directory.mkdir()
    for name in ("vmlinuz", "agent.img"):
        (directory / name).write_text(name)
    node.pxectl("image", "push", "agent", directory)


def add_agent(node, *options, timeout):
    """The lab cannot reach a mirror, so apt-get alone runs in this process's network namespace."""
    directory = node.lab.dir / "apt-outside"
    directory.mkdir(exist_ok=True)
    (directory / "apt-get").write_text(f'#!/bin/sh\nexec nsenter --net=/proc/{os.getpid()}/ns/net {shutil.which("apt-get")} "$@"\n')
    (directory / "apt-get").chmod(0o755)
    return node.exec("env", f"PATH={directory}:{os.environ['PATH']}", node.bin / "ctl/pxectl", "--dir", node.conf, "image", "add-agent", *options,
                     timeout=timeout)


def get(client, node, path, *options):
    return client.run("curl", "-s", "--noproxy", "*", *options, f"http://{node.ip}/{path}").stdout


def script(client, node, mac):
    return get(client, node, f"boot/{mac}.ipxe?boot={os.urandom(4).hex()}")


def load_seed(client, node, mac):
    """Claims the armed boot, and returns the directory of its unpacked seed."""
    path = f"boot/{mac}.ipxe?boot={os.urandom(4).hex()}"
    text = wait_for("the script of the armed boot", lambda: "@seed/" in (reply := get(client, node, path)) and reply)
    directory = client.dir / f"seed-{mac}"
    directory.mkdir(exist_ok=True)
    get(client, node, text[text.index("@seed/"):].split()[0], "-f", "-o", directory / "cpio")
    run("cpio", "-iu", "--no-absolute-filenames", "-F", "cpio", cwd=directory)
    return directory


def start_agent(client, seed, disk, *before, nice=0):
    program = Path(client.lab.bin) / "lib/pxecluster/pxe-agent"
    return spawn(client.isolated(*before, program, "write", seed, disk), nice=nice, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)


def outcome(agent, timeout=PATIENCE):
    output = agent.communicate(timeout=timeout)[0]
    return agent.returncode, output
