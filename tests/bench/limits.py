#!/usr/bin/python3
"""The longest event-loop iteration of each operation, and the memory, of a node whose site has all the stated limits.

usage: sudo /usr/bin/python3 tests/bench/limits.py [--only PART,...] [--build DIR]

site    One node takes the site of tests/lab/load/support/limits_site.py, and sees the machines of all its hosts. Each line gives the duration of an
        operation, and the CPU time of its longest iteration (tests/lab/programs/loop_cpu.c). The DNS server refuses connections, so all names stay
        pending. A second node joins at the end. Building the site takes about two minutes. Instead of all its parts, name some:
        idle, read, filter, tools, history, page, change, prune (with secrets), steps, crowd, serve, join (with isolation)
groups  The CPU time that one node needs for a new lease without groups, and with 256 that match by MAC address, vendor class, subnet,
        circuit or architecture. The client belongs to one of them. Medians of alternating rounds.

The exit code is 1 if an iteration took over 20 ms, or if the groups make a lease cost over 1.25 times as much. Operations in parentheses
are single commits of many changes, which are not divided; they do not count.
"""

import argparse
import contextlib
import json
import re
import signal
import statistics
import sys
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "bench"), str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import search_path  # noqa: E402, F401
import rawclient  # noqa: E402
from dhcp import Ours  # noqa: E402
from lab import PATIENCE, Lab, LabError, Node, remove, wait_for  # noqa: E402
from limits_site import AT_ONCE, FIRMWARE, IPXE, LARGE, LIMITS, RELAY, SMALL, LimitsSite, ip_of, mac_of, name_of, profile_of  # noqa: E402

LAB, GROUPS_LAB = "pxblimits", "pxbgroups"
LIMIT_MS = 20
LIMIT_RATIO = 1.25
LAST = LIMITS["hosts"] - 1
METRICS_S = 16  # an idle node refreshes its metrics every 15 s
PAGE_LISTS = ["/groups?", "/boot-once?", *(f"/{kind}?view=form&" for kind in ("subnets", "pools", "groups", "profiles"))]
ROUNDS, ROUND_CLIENTS = 5, 5000
SITE_PARTS = ["idle", "read", "filter", "tools", "history", "page", "change", "prune", "steps", "crowd", "serve", "join"]
BOOTS, BOOT_STEPS = 8192, 18  # a full history
SECRET_VALUES = 1000
UNKNOWN = 400_000  # machines from this number on have no host and no lease


class Bench:
    def __init__(self, lab: Lab) -> None:
        self.lab, self.site = lab, LimitsSite(lab)
        self.node, self.joiner = lab.nodes
        for node in lab.nodes:
            node.environment["LD_PRELOAD"] = str(lab.bin / "tests" / "loop_cpu.so")
        lab.nodes.remove(self.joiner)
        self.longest_ms = 0.0
        self.token = ""

    def build(self) -> None:
        with self.operation("the site is applied, and its leases are imported"):
            self.site.build()
        with self.operation("the machines of all hosts are seen"):
            self.site.see(range(LIMITS["hosts"]))
        self.node.pxectl("cluster", "set", "api=on")
        self.token = self.node.pxectl("key", "add", "bench", "--role", "operator").stdout.split()[0]
        wait_for("the API", lambda: self.node.exec("curl", "-sk", f"https://{self.node.ip}:7443/", check=False).returncode == 0)

    @contextlib.contextmanager
    def operation(self, title: str) -> Iterator[None]:
        began = time.monotonic()
        yield
        seconds = time.monotonic() - began
        time.sleep(0.3)  # for the work that follows a change
        longest = []
        for node in self.lab.nodes:
            iterations = re.findall(r"^loop_cpu (\d+) (\d+)$", node.logged(), re.M)
            if not iterations or not node.alive():
                raise LabError(f"{node.name} has ended, or the target loop_cpu is not built:\n{node.tail()}")
            longest.append(max((int(cpu_us) / 1000 for end_us, cpu_us in iterations if int(end_us) >= began * 1e6), default=0))
        if not title.startswith("("):
            self.longest_ms = max(self.longest_ms, *longest)
        print(f"{title[:70]:70}{seconds:7.1f} s", *(f"{ms:7.1f} ms" for ms in longest), flush=True)

    def pxectl(self, command: str, code: int = 0, title: str = "") -> None:
        with self.operation(title or command.replace(f"{self.lab.dir}/", "") + (", refused" if code > 1 else "")):
            done = self.node.pxectl(*command.split(), check=False, timeout=5 * PATIENCE)
        if done.returncode != code:
            raise LabError(f"{command}: exit code {done.returncode} instead of {code}: {done.stderr[-1000:]}")

    def curl(self, path: str, method: str = "GET", body: Any = None) -> str:
        data = [] if body is None else ["-H", "Content-Type: application/json", "-d", json.dumps(body)]
        return str(self.node.exec("curl", "-sk", "--fail-with-body", "-X", method, "-H", f"Authorization: Bearer {self.token}", *data,
                                  f"https://{self.node.ip}:7443/api/v1{path}").stdout)

    def api(self, path: str, method: str = "GET", body: Any = None) -> None:
        with self.operation(f"{method} {path}"):
            self.curl(path, method, body)

    def apply(self, title: str, options: str = "", **objects: Any) -> None:
        """The objects of a second site file."""
        file = self.lab.dir / "more.json"
        file.write_text(json.dumps({"version": 1, "name": "more", **objects}), encoding="utf-8")
        self.pxectl(f"apply -f {file} --yes {options}", title=title)

    def report_memory(self, when: str, node: Node) -> None:
        private, resident, peak = (node.memory_bytes(field) // 10**6 for field in ("RssAnon", "VmRSS", "VmHWM"))
        print(f"memory {when}: {private} MB private, {resident} MB resident, at most {peak} MB", flush=True)

    def idle(self) -> None:
        with self.operation("idle, with the metrics refresh and the leader's tasks"):
            time.sleep(METRICS_S)
        with self.operation("GET /metrics, every second"):
            for _ in range(3):
                self.site.http("/metrics")
                time.sleep(1)

    def read(self) -> None:
        for command in ("status", "health", f"host show {name_of(LAST)}", f"machine show {mac_of(LAST)}", f"machine show {name_of(LAST)}",
                        f"lease show {mac_of(LAST)}", f"boot explain {name_of(LAST)}", "boot history", "boot log n9999*", "audit",
                        "host list", "host list n9*", "lease list", "machine list", "pool list", "profile list", "export",
                        f"diff -f {self.site.file}", f"backup create {self.lab.dir}/limits.pxb"):
            self.pxectl(command)
        with self.operation("doctor"):
            self.node.pxectl("doctor", check=False, timeout=5 * PATIENCE)
        for path in ("/status", f"/hosts/{name_of(LAST)}", "/hosts?limit=100&after=n50000", "/hosts?group=rack007", "/leases"):
            self.api(path)

    def filter(self) -> None:
        """Filters, the inventory with its sorting and counts, and the longest response."""
        for words in (f"n[{LAST - 39}-{LAST}]", "@rack007 locked=no", "@model007", "group!=rack007 phase=none", "*[100-999]7", mac_of(LAST)):
            self.pxectl(f"host list {words}")
        self.pxectl("host list name!=nobody", 6)
        counts = "counts=kind,group,profile,phase,locked,subnet,model"
        for query in ("", counts, f"sort=-profile&offset={LAST - 5000}&limit=5000", "sort=mac", f"search=n999&{counts}"):
            self.api(f"/inventory?{query}")
        self.report_memory("before /resolved-hosts", self.node)
        self.api("/resolved-hosts")
        self.report_memory("after it", self.node)

    def tools(self) -> None:
        """Prometheus's request, and the real ansible-inventory."""
        with self.operation("GET /prometheus/targets"):
            text = self.curl("/prometheus/targets")
        self.api("/prometheus/targets?group=model007")
        directory = self.lab.dir / "ansible"
        (directory / "ansible_collections" / "pxecluster").mkdir(parents=True)
        (directory / "ansible_collections" / "pxecluster" / "pxe").symlink_to(ROOT / "deploy" / "ansible")
        (directory / "ca.pem").write_text(self.node.pxectl("cluster", "ca").stdout)
        (directory / "pxe.yaml").write_text(json.dumps({"plugin": "pxecluster.pxe.hosts", "api_url": f"https://{self.node.ip}:7443",
                                                        "token": self.token, "ca_path": str(directory / "ca.pem")}))
        with self.operation("ansible-inventory --graph"):
            done = self.node.exec("env", f"ANSIBLE_COLLECTIONS_PATH={directory}", f"HOME={directory}", "LC_ALL=C.UTF-8", "PYTHONDONTWRITEBYTECODE=1",
                                  "ansible-inventory", "-i", directory / "pxe.yaml", "--graph", input="", timeout=10 * PATIENCE)
        counts = {len(json.loads(text)), len(set(re.findall(r"--(\w+)$", done.stdout, re.M)))}
        if counts != {LIMITS["hosts"]}:
            raise LabError(f"the lists have {counts} hosts")
        self.report_memory("after these lists", self.node)

    def history(self) -> None:
        for first in range(0, BOOTS, AT_ONCE):
            for _ in range(BOOT_STEPS // 2):
                self.site.discover(range(first, min(first + AT_ONCE, BOOTS)), FIRMWARE)
        self.pxectl(f"boot history --limit {BOOTS}")
        self.api(f"/boots?limit={BOOTS}")

    def page(self) -> None:
        """The lists that the page reads when it opens, and after each minute or change. The part `filter` measures its list of machines."""
        cursors = dict.fromkeys(PAGE_LISTS, "0")
        for title in ("the page opens", "the page reads again after a host was changed"):
            with self.operation(title):
                texts = {path: self.curl(f"{path}cursor={cursor}") for path, cursor in cursors.items()}
            cursors = {path: json.loads(text)["cursor"] for path, text in texts.items()}
            print(f"    {sum(map(len, texts.values()))} bytes", flush=True)
            self.node.pxectl("host", "set", name_of(7), "--var", f"changed={len(title)}")

    def change(self) -> None:
        host, subnet, unconfirmed = name_of(LAST), f"s{len(SMALL) - 1:04}", 2
        for command in (f"host set {host} --var a=b", f"host remove {host}", f"host add {host} --mac {mac_of(LAST)} --ip auto --profile local",
                        "status", f"host rename {host} other", f"host rename other {host}", f"boot once {name_of(1)} install --detach --yes",
                        f"boot cancel {name_of(1)}", f"subnet set {subnet} --lease 2h", "subnet set large --lease 2h",
                        f"pool set large --range {LARGE[256]}-{LARGE[1 << 20]}", "group set rack007 --var a=b",
                        "group set model007 --locked yes", f"profile set {profile_of(7)} --var a=b", "cluster set lease=3h"):
            self.pxectl(command)
        for command in ("subnet remove large", "group remove rack127", f"profile remove {profile_of(4094)}"):
            self.pxectl(command, unconfirmed)
        self.api(f"/hosts/{host}", "PATCH", {"profile": "local"})
        self.api("/groups/rack007", "PATCH", {"lease_s": 7200})
        self.api("/profiles/install", "PATCH", {"args": "report={{phone_home}} a={{vars.unset}}"})
        self.api(f"/subnets/{subnet}", "PATCH", {"lease_s": 3600})
        self.pxectl("group set rack007 --more-args model={{vars.model}}", title="a change after which most hosts of a rack cannot boot")
        self.pxectl("group set rack007 --more-args none")

    def prune(self) -> None:
        """The site has no room for more profiles or hosts, so some of its own are removed first."""
        profiles = [profile_of(n) for n in range(4000, 4060)]
        self.node.pxectl("profile", "remove", *profiles, "--force")
        self.pxectl("health", 1, title="health, while hosts name missing profiles")
        answers = self.lab.dir / "answers"
        answers.write_text("{{secret.root}}\n", encoding="ascii")
        spare = [{"name": f"spare{n}", "image": "tiny", "kernel": "vmlinuz", "templates": {"answers": answers.name}, "seed": ["answers"]}
                 for n in range(len(profiles))]
        self.apply("apply 60 profiles", profiles=spare)
        for number in range(SECRET_VALUES):
            self.node.pxectl("secret", "set", "root", "--file", answers, "--for", name_of(number))
        self.pxectl("secret list", title=f"secret list: these profiles use a secret with {SECRET_VALUES} values")
        self.api("/secrets")
        self.apply("prune 60 profiles", "--prune")
        self.node.pxectl("apply", "-f", self.site.file, "--yes", timeout=5 * PATIENCE)
        for count, title in ((100, "host set, 100 hosts"), (2048, "(host set, 2048 hosts)")):
            self.pxectl(f"host set {' '.join(map(name_of, range(count)))} --var count={count}", title=title)

    def steps(self) -> None:
        """Plans for the whole site. The node validates each on a copy of its state."""
        site, file = json.loads(self.site.file.read_text(encoding="utf-8")), self.lab.dir / "changed.json"
        next(subnet for subnet in site["subnets"] if subnet["name"] == "large")["cidr"] = str(LARGE.supernet())
        file.write_text(json.dumps(site), encoding="utf-8")
        self.pxectl(f"diff -f {file}", 1, title="diff, with one subnet enlarged")
        for subnet in site["subnets"]:
            subnet["lease"] = "5h"
        for profile in site["profiles"]:
            profile["vars"] = {"changed": "yes"}
        file.write_text(json.dumps(site), encoding="utf-8")
        self.pxectl(f"apply -f {file} --yes", title="apply in steps: all subnets and profiles change")
        self.report_memory("after these plans", self.node)

    def crowd(self) -> None:
        """The last addresses of a pool are kept for declared hosts, so these clients get no reply."""
        self.node.pxectl("pool", "set", "large", "--range", f"{LARGE[256]}-{LARGE[220_000]}")
        for count in (1, AT_ONCE):
            with self.operation(f"unknown machines ask at a nearly full pool: {count}"):
                for number in range(UNKNOWN, UNKNOWN + count):
                    message = {"op": "discover", "xid": number, "mac": mac_of(number), "giaddr": str(LARGE[1])}
                    self.site.relay.sendto(rawclient.dhcp(message), (self.node.ip, 67))
                self.site.lease(LAST - 1, {})
        self.node.pxectl("pool", "set", "large", "--range", f"{LARGE[256]}-{LARGE[1 << 20]}")

    def serve(self) -> None:
        with self.operation("200 hosts boot"):
            for number in range(200):
                self.site.lease(number, FIRMWARE)
                self.site.lease(number, IPXE)
                self.site.http(f"/boot/{mac_of(number).replace(':', '-')}.ipxe", ip_of(number))
        with self.operation("DNS updates are enabled"):
            self.node.pxectl("cluster", "set", "domain=example.org", f"dns-update={RELAY}")
            time.sleep(3 * METRICS_S)
        self.pxectl(f"host set {name_of(7)} --var dns=on")
        with self.operation("dns status"):
            self.node.pxectl("dns", "status", check=False)
        self.report_memory("with DNS", self.node)
        self.pxectl("cluster set dns-update=")

    def join(self) -> None:
        self.lab.nodes.append(self.joiner)
        with self.operation("a second node joins"):
            self.lab.join(self.joiner)
            self.lab.wait_serving()
        with self.operation("both nodes get their fallback pools"):
            time.sleep(2 * METRICS_S)
        self.report_memory("of the second node", self.joiner)
        self.joiner.kill()
        self.lab.nodes.remove(self.joiner)
        with self.operation(f"{AT_ONCE} unknown machines ask an isolated node"):
            self.site.discover(range(UNKNOWN + AT_ONCE, UNKNOWN + 2 * AT_ONCE), {})

    def restart(self) -> None:
        self.node.kill()
        began = time.monotonic()
        self.node.start()
        self.lab.wait_serving()
        print(f"time from start until the node serves: {time.monotonic() - began:.1f} s")
        self.site.http(f"/boot/{mac_of(0).replace(':', '-')}.ipxe")  # boots are served from a second copy of the configuration
        self.report_memory("after a start and a boot", self.node)


def measure_site(build: Path, parts: Sequence[str]) -> bool:
    with Lab(LAB, nodes=2, build=build, in_memory=True) as lab:
        bench = Bench(lab)
        for part in ("build", "restart", *parts):
            getattr(bench, part)()
    print(f"longest iteration: {bench.longest_ms:.1f} ms")
    return bench.longest_ms <= LIMIT_MS


def group(number: int) -> dict[str, Any]:
    matches = [{"mac": [f"d4:be:{number:02x}:*"]}, {"vendor_class": [f"*model-{number}*"]}, {"subnet": ["big"], "mac": [f"*:ff:ff:{number:02x}"]},
               {"circuit_id": [f"switch{number}/*"]}, {"arch": ["uefi-arm64"], "user_class": [f"class{number}"]}]
    return {"name": f"g{number:03}", "match": matches[number % len(matches)] if number > 0 else {"subnet": ["big"]}, "vars": {"group": str(number)}}


def measure_groups(build: Path) -> bool:
    ours = Ours(str(build), GROUPS_LAB, nodes=1)
    ours.prepare(["probe=no", "unknown-per-s=1000000"])
    node, file = ours.lab.nodes[0], ours.lab.dir / "groups.json"
    costs: dict[int, list[float]] = {0: [], LIMITS["groups"]: []}
    for turn, count in enumerate(list(costs) * ROUNDS):
        file.write_text(json.dumps({"version": 1, "name": "groups", "groups": [group(number) for number in range(count)]}), encoding="utf-8")
        node.pxectl("apply", "-f", file, "--prune", "--allow-empty", "--yes")
        before = node.cpu_seconds()
        done = ours.client.run(build / "tests" / "storm" / "pxe_load", "--interface", "eth0", "--seconds", "600", "--in-flight", "250",
                               "--clients", str(ROUND_CLIENTS), "--first", str(1 + turn * ROUND_CLIENTS), timeout=660)
        costs[count].append((node.cpu_seconds() - before) / ROUND_CLIENTS * 1e6)
        if json.loads(done.stdout)["failed"] > 0:
            raise LabError(f"clients got no lease: {done.stdout}")
    without, with_groups = (statistics.median(values) for values in costs.values())
    print(f"a lease costs {without:.1f} us without groups and {with_groups:.1f} us with them: {with_groups / without:.2f} times as much")
    return with_groups <= LIMIT_RATIO * without


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", type=lambda text: text.split(","), default=["site", "groups"], metavar="PART,...")
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "dev", help="folder with pxed, pxectl and the tests' programs")
    options = parser.parse_args()
    if unknown := set(options.only) - {"site", "groups", *SITE_PARTS}:
        parser.error(f"there is no part {min(unknown)}; see --help")
    parts = [part for part in SITE_PARTS if {part, "site"} & set(options.only)]
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        passed = [not parts or measure_site(options.build.resolve(), parts), "groups" not in options.only or measure_groups(options.build.resolve())]
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(LAB)
        remove(GROUPS_LAB)
    return int(not all(passed))


if __name__ == "__main__":
    sys.exit(main())
