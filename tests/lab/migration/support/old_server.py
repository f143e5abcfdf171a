#!/usr/bin/python3
"""Asks the real dnsmasq, ISC dhcpd or Kea what it answers with a given configuration file.

usage: sudo tests/lab/migration/support/old_server.py dnsmasq|dhcpd|kea FILE --ask QUESTION [--ask QUESTION]... [--address 10.77.0.1/24] [-v]

The server runs in a network namespace of its own, at an interface with this address; its configuration must have the subnet. Prints a JSON
list: for each question {"type", "yiaddr", "siaddr", "sname", "file", "options": {code: hex}}, or null when the server was silent.
-v: what the server wrote to its log goes to standard error.
"""

import argparse
import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[4]
sys.path.insert(0, str(ROOT / "tests" / "lab"))

import search_path  # noqa: E402, F401
import ask  # noqa: E402
from lab import Lab, LabError, run, spawn, wait_for  # noqa: E402
from old_conf import Copy  # noqa: E402
from rawclient import RawClient  # noqa: E402

PROGRAMS = {"dnsmasq": "dnsmasq", "dhcpd": "dhcpd", "kea": "kea-dhcp4"}
READY = {"dnsmasq": "started, ", "dhcpd": "Server starting service.", "kea": "DHCP4_STARTED"}
NUMBERS = itertools.count(1)


def add_relay(question, asker, server, ip, card):
    """The relay that a question names, if any, is in the namespace that asks; that of the server at `ip` has a way to it."""
    relay = ask.read_question(question)[2]
    if relay:
        run("ip", "-n", asker, "addr", "replace", f"{relay}/32", "dev", "eth0")
        run("ip", "-n", asker, "route", "replace", f"{ip}/32", "dev", "eth0")
        run("ip", "-n", server, "route", "replace", f"{relay}/32", "dev", card)


class OldServer(Lab):
    """A segment with this server and one machine, which asks.

        with OldServer("dhcpd", path, "10.77.0.1/24") as server:
            server.ask("rom-bios mac=52:54:00:aa:00:02")
    """

    def __init__(self, server, conf, address="10.77.0.1/24", interface=None):
        super().__init__(f"old{os.getpid()}-{next(NUMBERS)}", nodes=0)
        self.server, self.source, self.address, self.interface = server, conf, address, interface
        self.ip = address.partition("/")[0]
        self.ns = f"{self.name}-server"
        self.conf: Any = None  # a Copy, a Popen and a RawClient while it runs
        self.process: Any = None
        self.raw: Any = None

    def __enter__(self):
        if signal.getsignal(signal.SIGTERM) is signal.SIG_DFL and threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGTERM, signal.default_int_handler)  # else a script that `timeout` ends would leave the segment
        try:
            self.up()
            self.conf = Copy(self.server, self.source, self.dir / "conf")
            self.add_interfaces()
            self.start()
            self.asker = self.client("asker", ask.MAC)
            self.raw = RawClient(self.asker)
        except BaseException:
            self.down()
            raise
        return self

    def down(self):
        if self.raw:
            self.raw.close()
        super().down()
        if self.process:
            self.process.wait()

    def add_router(self):
        """None: nobody but the server answers here."""

    @property
    def log(self):
        path = self.dir / "log"
        return path.read_text(errors="replace") if path.exists() else ""

    def add_interfaces(self):
        """The card has the name that the configuration gives it. Others that it names are there, and lead nowhere."""
        names = [name for name in (*self.conf.interfaces, "eth0", "lan0") if name not in self.conf.not_here]
        self.interface = self.interface or names[0]
        self.add_host(self.ns, "server", None, None)
        run("ip", "-n", self.ns, "link", "set", "eth0", "down")
        run("ip", "-n", self.ns, "link", "set", "eth0", "name", self.interface)
        run("ip", "-n", self.ns, "addr", "add", self.address, "dev", self.interface)
        run("ip", "-n", self.ns, "link", "set", self.interface, "up")
        for number, name in enumerate(self.conf.interfaces, 1):
            if name != self.interface:
                run("ip", "-n", self.ns, "link", "add", name, "type", "bridge")
                run("ip", "-n", self.ns, "addr", "add", f"192.0.2.{number}/32", "dev", name)

    def words(self, program):
        if self.server == "dnsmasq":
            return [program, "--keep-in-foreground", f"--conf-file={self.conf.path}", "--log-facility=-", "--user=root", "--pid-file=", "--no-ping",
                    f"--dhcp-leasefile={self.dir}/leases", "--no-hosts", "--no-resolv", "--log-dhcp"]
        if self.server == "dhcpd":
            (self.dir / "leases").touch()
            return [program, "-4", "-f", "-d", "--no-pid", "-cf", self.conf.path, "-lf", self.dir / "leases", self.interface]
        return [program, "-c", self.conf.path]

    def start(self):
        installed = shutil.which(PROGRAMS[self.server])
        if installed is None:
            raise LabError(f"{PROGRAMS[self.server]} is not installed: run sudo deploy/install")
        program = shutil.copy(installed, self.dir)  # AppArmor lets the installed one read its usual folders only
        environment = {**os.environ, "KEA_LOCKFILE_DIR": "none", "KEA_PIDFILE_DIR": str(self.dir)}
        with open(self.dir / "log", "wb") as log:
            self.process = spawn(["ip", "netns", "exec", self.ns, *map(str, self.words(program))], stdin=subprocess.DEVNULL,
                                 stdout=log, stderr=log, env=environment)
        wait_for(f"{self.server} to start:\n{self.log}", self.is_ready)

    def is_ready(self):
        if self.process.poll() is not None:
            raise LabError(f"{self.server} ended with exit code {self.process.returncode}:\n{self.log}")
        return READY[self.server] in self.log

    def ask(self, question, **how):
        """What it answers, as ask.discover() tells it."""
        add_relay(question, self.asker.ns, self.ns, self.ip, self.interface)
        answer = ask.discover(self.raw, question, server=self.ip, **how)
        if self.process.poll() is not None:
            raise LabError(f"{self.server} ended with exit code {self.process.returncode}:\n{self.log}")
        return answer


def main():
    parser = argparse.ArgumentParser(description=__doc__, epilog=ask.__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server", choices=PROGRAMS)
    parser.add_argument("file")
    parser.add_argument("--address", default="10.77.0.1/24", help="the server's, and its subnet (default: %(default)s)")
    parser.add_argument("--interface", help="the server's, when the configuration names several (default: the first)")
    parser.add_argument("--ask", action="append", required=True, metavar="QUESTION", help="see below")
    parser.add_argument("--ack", action="store_true", help="take each offer, and print the ACK: dnsmasq tells host names only there")
    parser.add_argument("-v", "--verbose", action="store_true")
    options = parser.parse_args()
    try:
        for question in options.ask:
            ask.read_question(question)
        with OldServer(options.server, options.file, options.address, options.interface) as server:
            print("".join(f"{note}\n" for note in server.conf.notes), end="", file=sys.stderr)
            answers = [server.ask(question, ack=options.ack) for question in options.ask]
            print(server.log if options.verbose else "", end="", file=sys.stderr)
    except (LabError, ValueError, OSError) as error:
        print(f"old_server: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130
    print(json.dumps(answers, indent=1))
    return 0


if __name__ == "__main__":
    sys.exit(main())
