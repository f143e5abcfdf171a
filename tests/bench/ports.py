#!/usr/bin/python3
"""A storm that fills the nodes' ports: how close does it come to their physical limit?

usage: sudo /usr/bin/python3 tests/bench/ports.py [--only NAME,...] [--machines 300] [--mbit 50] [--kb 3000] [--loader-kb 4]
                                                  [--no-nginx] [--build DIR]

The ports and the files are scaled down, so that the processors are not the limit. pxe_storm powers the machines on within four seconds. Each
follows DHCP, TFTP and the real script, and loads --kb in all. Each situation has a new cluster with default settings:

  priority     equal ports, and a queue that honours priorities; all others have a switch's plain queue
  plain        equal ports
  unequal      ports of 10:10:1
  five         five nodes with three service addresses
  dies         a node is killed after a third of the time
  returns      a node that was down is started after a third of the time
  one-address  one service address
  installers   ports of 2:2:1; the booted system fetches three quarters of the bytes itself, and cannot wait or retry

"limit" is the time that the files need through the sum of the running nodes' ports, at TCP's payload per frame. "last" counts from the first
power-on, and "median" from each machine's own. "unrest" counts log lines about elections, moves of addresses and alarms; some are due where a
node dies or returns. For comparison, nginx then serves the same bytes through the same ports to clients that are divided evenly, and that
start at once, without DHCP or scripts. It has no failover, so it is left out where a node dies or returns.

The exit code is 1 if a machine has failed.
"""

import argparse
import os
import signal
import statistics
import subprocess
import sys
import time
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import search_path  # noqa: E402, F401
from crowd import Storm  # noqa: E402
from full_ports import FRAME_BYTES, build_site, limit_port, unrest  # noqa: E402
from lab import Client, Lab, spawn, wait_for  # noqa: E402

BYTES_PER_MBIT = 125_000 * 1448 / FRAME_BYTES
POWER_ON_S = 4
NGINX = """
daemon off; master_process off; pid {dir}/nginx.pid; events {{ worker_connections 4096; }}
http {{
  access_log off; sendfile on; tcp_nopush on; send_timeout 1h;
  client_body_temp_path {dir}/t; proxy_temp_path {dir}/t; fastcgi_temp_path {dir}/t; uwsgi_temp_path {dir}/t; scgi_temp_path {dir}/t;
  server {{ listen 81; root {root}; }}
}}
"""


@dataclass
class Situation:
    speeds: tuple[float, ...] = (1, 1, 1)
    addresses: int = 3
    honours_priority: bool = False
    change: int = 0  # the first node dies (-1) or returns (1)
    installs: bool = False


SITUATIONS = {"priority": Situation(honours_priority=True), "plain": Situation(), "unequal": Situation((1.5, 1.5, 0.15)),
              "five": Situation((0.6,) * 5), "dies": Situation(change=-1), "returns": Situation(change=1), "one-address": Situation(addresses=1),
              "installers": Situation((1.2, 1.2, 0.6), installs=True)}


def sizes_of(situation: Situation, total: int, loader: int) -> dict[str, int]:
    sizes = {"snponly.efi": loader, "kernel": total // 15} | ({"medium": total * 3 // 4} if situation.installs else {})
    return sizes | {"initrd": total - sum(sizes.values())}


def run_storm(lab: Lab, crowd: Client, situation: Situation, options: argparse.Namespace) -> bool:
    """Prints the cluster's columns, and returns whether all machines have booted."""
    rates = [speed * options.mbit * BYTES_PER_MBIT for speed in situation.speeds]
    before, after = sum(rates[situation.change > 0:]), sum(rates[situation.change < 0:])
    total, changed_s = options.machines * options.kb * 1000, 0.0
    if situation.change > 0:
        lab.nodes[0].kill(signal.SIGTERM)
        lab.leader()
    for node in lab.nodes:
        node.mark_log()
    with Storm(lab, crowd, options.machines, POWER_ON_S) as storm:
        if situation.change:
            changed_s = total / sum(rates) / 3
            time.sleep(changed_s)
            if situation.change > 0:
                lab.nodes[0].start(wait=False)
            else:
                lab.nodes[0].kill()
        report = storm.end(quiet=not options.verbose)
    limit_s = changed_s + (total - changed_s * before) / after
    last_s, median_s = report["spent_ms"] / 1000, report["stages"]["boot"]["median_ms"] / 1000
    if options.verbose:
        print(*unrest(lab), sep="\n")
    print(f"{report['booted']:7} {limit_s:7.1f} {median_s:7.1f} {last_s:7.1f} {limit_s / last_s:11.0%} {median_s / last_s:12.0%}",
          f"{len(unrest(lab)):7}", end="", flush=True)
    return bool(report["booted"] == options.machines)


def run_nginx(lab: Lab, crowd: Client, options: argparse.Namespace) -> None:
    """The servers end with the lab's namespaces."""
    (lab.dir / "all").write_bytes(bytes(options.kb * 1000))
    for node in lab.nodes:
        node.kill()
        (node.dir / "nginx.conf").write_text(NGINX.format(dir=node.dir, root=lab.dir), encoding="utf-8")
        spawn(["ip", "netns", "exec", node.ns, "nginx", "-e", "stderr", "-c", str(node.dir / "nginx.conf")], stderr=subprocess.DEVNULL)
    wait_for("nginx", lambda: all(node.exec("ss", "-Hltn", "sport = 81").stdout for node in lab.nodes))
    urls = [word for number in range(options.machines) for word in ("-o", "/dev/null", f"http://{lab.nodes[number % len(lab.nodes)].ip}:81/all")]
    done = crowd.run("curl", "-sf", "--noproxy", "*", "--parallel", "--parallel-immediate", "--parallel-max", options.machines,
                     "-w", "%{time_total}\n", *urls, timeout=3600, check=False)
    times = [float(line) for line in done.stdout.split()]
    print(f" {statistics.median(times):13.1f} {max(times):11.1f}", "(some have failed)" if done.returncode else "", end="")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", default=",".join(SITUATIONS))
    parser.add_argument("--machines", type=int, default=300)
    parser.add_argument("--mbit", type=float, default=50, help="of each of three equal ports; other ports have about the same sum")
    parser.add_argument("--kb", type=int, default=3000, help="that each machine loads")
    parser.add_argument("--loader-kb", type=int, default=4, help="of these, by TFTP; 4 of 3000 are like 1 MB of 750")
    parser.add_argument("--no-nginx", action="store_true")
    parser.add_argument("--verbose", action="store_true", help="also print the storm's progress, and the lines that count as unrest")
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    options = parser.parse_args()
    if not set(options.only.split(",")) <= set(SITUATIONS):
        parser.error(f"--only takes {', '.join(SITUATIONS)}")
    if options.machines > 300 and not options.no_nginx:
        parser.error("curl plays at most 300 clients of nginx: add --no-nginx")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    print("situation    booted   limit  median    last  limit/last  median/last  unrest  nginx median  nginx last")
    is_sound = True
    for name in options.only.split(","):
        situation = SITUATIONS[name]
        with Lab(f"pxb{os.getpid()}", nodes=len(situation.speeds), build=options.build, in_memory=True) as lab:
            crowd = build_site(lab, situation.addresses, sizes_of(situation, options.kb * 1000, options.loader_kb * 1000))
            for node, speed in zip(lab.nodes, situation.speeds):
                limit_port(lab, node, speed * options.mbit, situation.honours_priority)
            print(f"{name:12}", end="", flush=True)
            is_sound = run_storm(lab, crowd, situation, options) and is_sound
            if not options.no_nginx and not situation.change:
                run_nginx(lab, crowd, options)
            print(flush=True)
    return 0 if is_sound else 1


if __name__ == "__main__":
    sys.exit(main())
