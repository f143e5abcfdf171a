"""Many machines that boot at once: their host, their files, and pxe_storm, which plays them."""

import json
import os
import subprocess
import threading

from lab import LabError, run, spawn, wait_for

LIMIT_S = 300
FILES = {"snponly.efi": 1 << 20, "kernel": 4 << 20, "initrd": 8 << 20}


def add_crowd(lab, routed=True):
    """The host that plays all machines. If `routed`, the nodes reach their addresses through it, since the kernel's neighbour table is one for
    all namespaces, and the machines would fill one of the default size."""
    client = lab.client("storm", "52:54:00:7b:00:01")
    run("ip", "-n", client.ns, "addr", "add", "10.77.9.9/16", "dev", "eth0")
    for node in lab.nodes if routed else ():
        node.exec("ip", "route", "add", "10.77.16.0/20", "via", "10.77.9.9", "dev", "eth0")
        node.exec("ip", "route", "add", "10.77.32.0/19", "via", "10.77.9.9", "dev", "eth0")
    return client


def push_files(lab, sizes=None, subnet="big"):
    """Loader, kernel and initrd of random bytes, which machines of the subnet boot; nobody runs them. With a size for
    "medium", each booted system also fetches that file, as an installer does."""
    node = lab.nodes[0]
    lab.files = lab.dir / "files"
    medium = ["medium"] if "medium" in (sizes or FILES) else []
    for image, names in (("ipxe", ["snponly.efi"]), ("storm", ["kernel", "initrd", *medium])):
        directory = lab.dir / image
        directory.mkdir()
        lab.files.mkdir(exist_ok=True)
        for name in names:
            (directory / name).write_bytes(os.urandom((sizes or FILES)[name]))
            (lab.files / name).symlink_to(directory / name)
        node.pxectl("image", "push", image, directory, timeout=120)
    node.pxectl("profile", "add", "storm", "--image", "storm", "--kernel", "kernel", "--initrd", "initrd",
                "--args", "console=ttyS0 phone={{phone_home}}" + (" medium={{image_url}}/medium" if medium else ""))
    node.pxectl("subnet", "set", subnet, "--profile", "storm")


class Storm:
    """pxe_storm, and what it says."""

    def __init__(self, lab, crowd, machines, over_s, files=None):
        self.report = lab.dir / "storm.json"
        self.lines = []
        words = [lab.bin / "tests" / "storm" / "pxe_storm", "--interface", "eth0", "--files", files or lab.files, "--machines", machines,
                 "--start-over", f"{over_s}s", "--timeout", f"{LIMIT_S}s", "--json", self.report]
        self.process = spawn(["ip", "netns", "exec", crowd.ns, *[str(word) for word in words]], stdin=subprocess.DEVNULL,
                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.close()

    def read(self):
        for line in self.process.stdout:
            self.lines.append(line.rstrip())

    def count(self, name):
        """How many machines are there now: a stage, "off", "booted" or "failed"."""
        words = next((line for line in reversed(self.lines) if " s: off " in line), "").split()
        return int(words[words.index(name) + 1]) if name in words else 0

    def wait(self, what, condition):
        def holds():
            if self.process.poll() is not None:
                raise LabError(f"the storm was over before {what}:\n" + "\n".join(self.lines))
            return condition()
        wait_for(what, holds, timeout=LIMIT_S)

    def end(self, quiet=False):
        """The report; the exit code says whether every machine booted."""
        code = self.process.wait(timeout=LIMIT_S + 60)
        self.reader.join()
        if not quiet:
            print("\n".join(self.lines))
        assert code in (0, 1), "\n".join(self.lines)
        return json.loads(self.report.read_text())

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.reader.join()
