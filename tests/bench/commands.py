#!/usr/bin/python3
"""The time of each pxectl command, API route and view of the web page, on three nodes, by the number of hosts in the site.

usage: sudo /usr/bin/python3 tests/bench/commands.py [--hosts N,N] [--only PATTERN] [--rounds N] [--build DIR]

Each size has its own cluster, with its data in memory. Each host has a reservation, a lease, a seen machine and a boot, and every fourth is
diskless, with templates and secrets. Subnets, pools, groups and unknown machines grow with the site, but @rack0 always has 40 hosts.

commands.txt lists the steps. Each of its lines is repeated for --rounds, or until it has taken two seconds. A cell gives medians in
milliseconds: the wall time, the CPU time of the client and the nodes, and the nodes' part of that. The CPU time includes the work that follows
a change, and omits what idle nodes use, which the heading shows. The last column divides the CPU time at the last size by that at the first.
A failed step ends the run.
"""

import argparse
import contextlib
import http.client
import json
import os
import re
import resource
import shlex
import signal
import socket
import ssl
import statistics
import string
import sys
import time
from collections import defaultdict
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import]

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import search_path  # noqa: E402, F401
import query  # noqa: E402
from browser import Browser, BrowserError  # noqa: E402
from controllers import Redfish  # noqa: E402
from diskless import push_root, write_tree  # noqa: E402
from lab import PATIENCE, PREFIX, Lab, LabError, processes_in, run, spawn, wait_for  # noqa: E402
from limits_site import FIRST_POOL, RELAY, SMALL, LimitsSite, ScriptedRelay, ip_of, mac_of, name_of  # noqa: E402
from page_user import User  # noqa: E402
from ssh_keys import KEY  # noqa: E402
from test_answers import make_medium  # noqa: E402

RACK, RACKS_MAX, LINE_S = 40, 200, 2
TEMPLATES = {"etc/motd.tmpl": "{{name}} {{vars.role}}\n", "etc/hosts.tmpl": "{{hosts}}", "etc/nodes.tmpl": "{{group.compute}}",
             "etc/key.tmpl": "{{secret.munge}}"}
RECEIVER = ROOT / "tests" / "lab" / "webhook_receiver.py"
LOADED = "!document.querySelector('[aria-busy=true]') && !document.body.textContent.includes('Loading…')"


def process_seconds(pid: int) -> float:
    """The CPU time of a process, from the clock that clock_getcpuclockid() returns, and that of its ended children."""
    try:
        stat = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()
        return time.clock_gettime(~pid << 3 | 2) + (int(stat[13]) + int(stat[14])) / os.sysconf("SC_CLK_TCK")
    except OSError:  # one of Chromium's processes has ended
        return 0


class Site(LimitsSite):
    def __init__(self, lab: Lab, hosts: int) -> None:
        ScriptedRelay.__init__(self, lab)  # without the VLANs
        self.node, self.hosts, self.racks = lab.nodes[0], hosts, min(RACKS_MAX, 1 + hosts // RACK)
        self.networks = SMALL[:hosts]

    def table(self, role: str) -> str:
        def groups(number: int) -> str:
            return f"rack{0 if number < RACK else 1 + number % (self.racks - 1)}" + " compute" * (number % 4 == 0)
        return "name,mac,ip,groups,var.role\n" + "".join(f"{name_of(n)},{mac_of(n)},{ip_of(n)},{groups(n)},{role}\n" for n in range(self.hosts))

    def write_files(self) -> None:
        hosts, networks = [(name_of(n), mac_of(n), ip_of(n)) for n in range(self.hosts)], self.networks
        subnets: list[dict[str, Any]] = [{"name": f"s{n}", "cidr": str(net), "gateway": str(net[1])} for n, net in enumerate(networks)]
        for subnet, net in zip(subnets[::10], networks[::10]):
            subnet["pools"] = [{"name": subnet["name"], "range": f"{net[FIRST_POOL]}-{net[-2]}"}]
        groups: list[dict[str, Any]] = [{"name": f"rack{n}", "vars": {"rack": str(n)}} for n in range(self.racks)]
        groups += [{"name": f"model{n}", "match": {"mac": [f"52:54:10:00:{n:02x}:*"]}} for n in range(1 + self.racks // 5)]
        base = {"version": 1, "subnets": [{"name": "lab", "cidr": f"{PREFIX}.0/24"}, *subnets], "groups": groups}
        kea = [{"id": 1 + n, "subnet": str(net), "reservations": [{"hostname": name, "hw-address": mac, "ip-address": ip}
                                                                  for name, mac, ip in hosts[n::len(SMALL)]]} for n, net in enumerate(networks)]
        write_tree(self.lab.dir, {
            "base.json": json.dumps(base), "hosts.csv": self.table("web"), "changed.csv": self.table("db"), "password": "s3cret\n",
            "one.csv": "name,mac\nextra,52:54:20:00:00:01\n", "kea.json": json.dumps({"Dhcp4": {"subnet4": kea}}),
            "tsig.key": 'key "lab" { algorithm hmac-sha256; secret "%s="; };\n' % ("A" * 43),
            "dnsmasq.conf": "".join(["port=0\ndhcp-option=3\n", *(f"dhcp-range={net[0]},static,{net.netmask}\n" for net in networks),
                                     *(f"dhcp-host={mac},{ip},{name}\n" for name, mac, ip in hosts)]),
            "dhcpd.conf": "".join([*(f"subnet {net[0]} netmask {net.netmask} {{ }}\n" for net in networks),
                                   *("host %s { hardware ethernet %s; fixed-address %s; }\n" % host for host in hosts)]),
            **{f"files/{path}": text for path, text in TEMPLATES.items()}, **{f"tree/{n}": os.urandom(1 << 16) for n in range(200)}})
        run("chmod", "600", "password", "tsig.key", cwd=self.lab.dir)
        (make_medium("debian", self.lab.dir / "debian") / "image.iso").unlink()
        run("tar", "-C", self.lab.dir / "tree", "-cf", self.lab.dir / "tree.tar", ".")

    def populate(self) -> None:
        self.write_files()
        self.lab.form()
        self.push("ipxe", "snponly.efi", "ipxe.efi", "undionly.kpxe")
        self.push("tiny", "vmlinuz", "initrd.img")
        push_root(self.node, self.lab.dir / "root")
        for command in (f"cluster set api=on dhcp=on service={PREFIX}.5,{PREFIX}.6,{PREFIX}.7", "apply -f base.json", "image push debian debian",
                        "image push tree tree", "image push files files --files", "secret set munge --file password",
                        "profile add diskless --root root", "profile add rescue --image tiny --kernel vmlinuz --initrd initrd.img --erases no",
                        f"profile add-os install --image debian --var ssh_key='{KEY}'", "cluster set profile=rescue",
                        "group add compute --profile diskless --files files", "apply -f hosts.csv",
                        f"host set n00002 --bmc {Redfish(self.lab, 'bmc', 3).url}", "host power login n00002 --user admin --password-file password",
                        *(f"secret set munge --file password --for {name_of(n)}" for n in range(0, self.hosts, 200))):
            self.node.pxectl("--yes", *shlex.split(command), cwd=self.lab.dir, timeout=5 * PATIENCE)
        self.import_leases(range(self.hosts))
        self.see([*range(self.hosts), *(len(SMALL) * (100 + n) for n in range(self.hosts // 20))])
        for server in ["-m", "http.server", "-d", self.lab.dir, 8000], [RECEIVER, 8001, "whsec_", self.lab.dir / "events"]:
            with open(self.lab.dir / "servers.log", "ab") as log:
                spawn(["ip", "netns", "exec", f"{self.lab.name}-relay", sys.executable, *map(str, server)], stdout=log, stderr=log)
        self.lab.wait_healthy()


class Bench:
    def __init__(self, lab: Lab, hosts: int, stack: contextlib.ExitStack) -> None:
        self.lab, self.node, self.stack, self.site = lab, lab.nodes[0], stack, Site(lab, hosts)
        self.site.populate()
        self.samples: dict[str, list[tuple[float, float, float]]] = defaultdict(list)
        self.token = self.node.pxectl("key", "add", "bench", "--role", "admin").stdout.split()[0]
        self.tls = ssl.create_default_context(cadata=self.node.pxectl("cluster", "ca").stdout)
        self.laptop = lab.client("laptop", "52:54:20:00:00:02")
        self.laptop.run("ip", "address", "add", f"{PREFIX}.4/24", "dev", "eth0")
        self.values: dict[str, Any] = {"mac": mac_of(4), "ip": ip_of(4), "relay": RELAY, "n": 0}
        self.user: Any = None
        self.idle = statistics.median(self.load(0.5) for _ in range(7))

    def pxectl(self, step: str) -> None:
        command, _, file = step.partition(" > ")
        command, _, code = command.partition(" ?")
        done = self.node.pxectl("--yes", *shlex.split(command), cwd=self.lab.dir, check=False, timeout=5 * PATIENCE)
        if done.returncode != int(code or 0):
            raise LabError(f"exit code {done.returncode}: {done.stdout[-500:]}{done.stderr[-1000:]}")
        if file:
            (self.lab.dir / file).write_text(done.stdout, encoding="utf-8")
        if found := re.search(r"rollout (\d+)", done.stdout + done.stderr, re.I):
            self.values["rollout"] = found[1]

    def api(self, method: str, path: str, text: str = "") -> None:
        def request(method: str, path: str, body: str | bytes | None = None) -> bytes:
            connection.request(method, f"/api/v1{path}", body, {"Authorization": f"Bearer {self.token}", "Content-Type": "application/json"})
            response = connection.getresponse()
            if response.status >= 300:
                raise LabError(f"status {response.status}: {response.read(1000)!r}")
            return response.read()
        connection, body = http.client.HTTPConnection(self.node.ip, 7443), yaml.safe_load(text) or {}
        with self.tls.wrap_socket(self.site.open_socket(socket.SOCK_STREAM), server_hostname=self.node.ip) as connection.sock:
            connection.sock.settimeout(PATIENCE)
            connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            connection.sock.connect((self.node.ip, 7443))
            if "upload" in body:
                data = (self.lab.dir / body["upload"]).read_bytes()
                body["upload"] = json.loads(request("POST", "/uploads", json.dumps({"file": body["upload"], "bytes": len(data)})))["id"]
                request("PUT", f"/uploads/{body['upload']}", data)
            reply = request(method, path, json.dumps(body) if text else None)
            if path == "/rollouts?yes=true":
                self.values["rollout"] = json.loads(reply)["rollout"]["number"]
            if path.startswith("/run/"):
                path = f"/tasks/{json.loads(reply)['id']}"
                task = wait_for("the task", lambda: (task := json.loads(request("GET", path)))["state"] != "running" and task)
                if task["state"] != "done":
                    raise LabError(f"the task has failed: {task['messages'][-1000:]}")

    def page(self, actions: str) -> None:
        user = self.user
        for action in actions.split(", "):
            name, is_field, value = action.partition("=")
            if action == "sign in":
                user.sign_in(self.node, self.token)
            elif action == user.browser.js("location.hash"):
                continue
            elif method := {"#": user.visit, "/": user.search, "?": user.sees, "!": user.finished}.get(action[0]):
                method(action[1:])
            elif is_field:
                user.fill({name: self.lab.dir / value if name == "file" else value})
            else:
                user.click(action)
            wait_for("the page to load", lambda: user.browser.js(LOADED), every=0.03)

    def nodes_seconds(self) -> float:
        return sum(process_seconds(node.process.pid) for node in self.lab.nodes)

    def client_seconds(self) -> float:
        if self.user:
            return sum(map(process_seconds, processes_in([self.laptop.ns])))
        query.close()
        children = resource.getrusage(resource.RUSAGE_CHILDREN)
        return children.ru_utime + children.ru_stime + time.process_time()

    def load(self, seconds: float) -> float:
        """The share of a core that the nodes use."""
        used, began = self.nodes_seconds(), time.monotonic()
        time.sleep(seconds)
        return (self.nodes_seconds() - used) / (time.monotonic() - began)

    def wait_idle(self) -> None:
        wait_for("the nodes to be idle", lambda: self.load(0.02) < self.idle + 0.1, every=0.001)

    def measure(self, title: str) -> None:
        step = string.Template(title.removeprefix("-")).substitute(self.values)
        client, nodes, began = self.client_seconds(), self.nodes_seconds(), time.monotonic()
        try:
            if step.startswith("page "):
                self.page(step.removeprefix("page "))
            elif step.split()[0].isupper():
                self.api(*step.split(" ", 2))
            else:
                self.pxectl(step)
        except (LabError, BrowserError, AssertionError, OSError) as error:
            raise LabError(f"{step}, with {self.site.hosts} hosts: {error}") from error
        wall, client = time.monotonic() - began, self.client_seconds() - client
        self.wait_idle()
        nodes = max(0, self.nodes_seconds() - nodes - self.idle * (time.monotonic() - began))
        if not title.startswith("-"):
            self.samples[title].append((wall, client + nodes, nodes))

    def run(self, line: str, rounds: int) -> None:
        if line.startswith(("page ", "-page ")) and not self.user:
            self.user = User(self.stack.enter_context(Browser(self.laptop.isolated, self.laptop.dir, "--ignore-certificate-errors")))
            self.user.browser.look(1400, 900)
            self.page("sign in")
        self.wait_idle()
        began = time.monotonic()
        for _ in range(rounds):
            self.values["n"] += 1
            for title in line.split(" | "):
                self.measure(title)
            if time.monotonic() - began > LINE_S:
                break


def print_table(benches: list[Bench]) -> None:
    rows = {title: [[1000 * statistics.median(values) for values in zip(*bench.samples[title])] for bench in benches] for title in benches[0].samples}
    print(*(f"{bench.site.hosts:>6} hosts, {bench.idle:6.1%}" for bench in benches))
    print(*(f"{'wall':>6} {'CPU':>6} {'nodes':>6}" for _ in benches), " ratio")
    for title, cells in sorted(rows.items(), key=lambda row: -row[1][-1][1]):
        print(*(f"{ms:6.0f}" for cell in cells for ms in cell), f"{cells[-1][1] / cells[0][1]:6.1f} ", title)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--hosts", type=lambda text: [int(word) for word in text.split(",")], default=[50, 20000], metavar="N,N")
    parser.add_argument("--only", default="", metavar="PATTERN", help="a regular expression that selects lines of commands.txt")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "dev", help="folder with pxed and pxectl")
    options = parser.parse_args()
    text = Path(__file__).with_suffix(".txt").read_text(encoding="utf-8").replace("\n    ", " ")
    lines = [line for line in text.splitlines() if line and not line.startswith("#") and re.search(options.only, line)]
    if not lines or min(options.hosts) <= RACK or options.rounds < 1:
        parser.error(f"a run needs a step that matches --only, more than {RACK} hosts, and at least one round")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    benches = []
    try:
        for hosts in options.hosts:
            with Lab("pxbcommands", build=options.build.resolve(), in_memory=True) as lab, contextlib.ExitStack() as stack:
                benches.append(Bench(lab, hosts, stack))
                for line in lines:
                    benches[-1].run(line, options.rounds)
    except (LabError, BrowserError) as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    print_table(benches)
    return 0


if __name__ == "__main__":
    sys.exit(main())
