"""`pxectl serve` on a host of the lab, and media for it."""

import contextlib
import json
import os
import re
import signal
import subprocess

from conftest import FAULTS

from lab import PATIENCE, run, spawn, wait_for

READY = "Start a machine from the network"


class Server:
    def __init__(self, host, *words):
        self.host, self.temporary = host, host.dir / "tmp"
        self.temporary.mkdir(exist_ok=True)
        environment = {**os.environ, "TMPDIR": str(self.temporary), "HOME": str(self.temporary), "no_proxy": "*"}
        with open(host.dir / "serve.out", "w") as out, open(host.dir / "serve.err", "w") as err:
            self.process = spawn(["ip", "netns", "exec", host.ns, host.bin / "ctl" / "pxectl", "serve", *words],
                                 stdout=out, stderr=err, env=environment)

    def events(self):
        return (self.host.dir / "serve.out").read_text()

    def messages(self):
        return (self.host.dir / "serve.err").read_text()

    def pxectl(self, *words):
        """With the directory that the server has printed."""
        directory = self.messages().split("pxectl --dir ")[1].split()[0]
        return self.host.exec(self.host.bin / "ctl" / "pxectl", "--dir", directory, *words).stdout

    def newest_boot(self):
        return json.loads(self.pxectl("-o", "json", "boot", "history"))["boots"][0]

    def leftovers(self):
        return [*self.temporary.iterdir(), *run("ip", "netns", "pids", self.host.ns).stdout.split()]

    def interrupt(self):
        """Ctrl-C, which a terminal sends to the process group."""
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGINT)
        return self.process.wait(timeout=PATIENCE)

    def wait_ready_or_ended(self):
        wait_for("serve to start", lambda: READY in self.messages() or self.process.poll() is not None)
        return self


@contextlib.contextmanager
def serving(host, *words):
    server = Server(host, *words)
    try:
        assert READY in server.wait_ready_or_ended().messages(), server.messages()
        yield server
    finally:
        code = server.interrupt()
    assert code == 0 and not FAULTS.search(server.messages()), server.messages()
    assert not list(server.temporary.iterdir())


def refusal(host, *words):
    """(exit code, messages) of a server that must not start."""
    server = Server(host, *words).wait_ready_or_ended()
    code = server.interrupt()
    assert READY not in server.messages() and not FAULTS.search(server.messages()), server.messages()
    assert not list(server.temporary.iterdir())
    return code, server.messages()


@contextlib.contextmanager
def running(host, port, *words):
    """Another server, from when it has opened its port."""
    process = spawn(["ip", "netns", "exec", host.ns, *words], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for(f"{words[0]} to listen", lambda: f":{port} " in host.exec("ss", "-lntu").stdout)
        yield process
    finally:
        process.terminate()
        process.wait()


def dnsmasq(host):
    """A home router's DHCP server, which knows nothing of network boot."""
    return running(host, 67, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--no-ping", "--user=root",
                   f"--dhcp-leasefile={host.dir}/leases", "--dhcp-range=10.77.0.210,10.77.0.250,1h", "--dhcp-authoritative")


def make_tree(directory, files):
    for name, content in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_bytes(content)
    return directory


def make_iso(path, files, *options):
    run("xorriso", "-as", "mkisofs", "-quiet", "-R", "-o", path, *options, make_tree(path.with_suffix(".files"), files))
    return path


def press(machine, *keys):
    with open(machine.lab.dir / f"{machine.name}.monitor.in", "w") as monitor:
        monitor.writelines(f"sendkey {key}\n" for key in keys)


def with_keyboard(lab, name, mac, firmware, **options):
    os.mkfifo(lab.dir / f"{name}.monitor.in")
    (lab.dir / f"{name}.monitor.out").touch()
    return lab.machine(name, mac, firmware, qemu=["-monitor", f"pipe:{lab.dir}/{name}.monitor"], **options)


def shows(machine, text):
    return text in re.sub(r"\x1b\[[0-9;?]*[A-Za-z]", "", machine.console())


def screens(machine):
    """The serial console, and the text on the VGA screen at the previous call."""
    dump = machine.lab.dir / f"{machine.name}.vga"
    text = dump.read_bytes()[::2].decode("latin-1") if dump.exists() else ""
    with open(machine.lab.dir / f"{machine.name}.monitor.in", "w") as monitor:
        monitor.write(f'pmemsave 0xb8000 4000 "{dump}"\n')
    return machine.console() + text
