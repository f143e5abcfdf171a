"""A rack is switched on: three pxed nodes, Kea's HA pair and dnsmasq serve the same clients, which have the timing of UEFI and iPXE.

usage: sudo /usr/bin/python3 tests/bench/rack_burst.py [--pools 100,200,1000] [--fill 30,80,100] [--within 2,10] [--only ours,kea,dnsmasq]

Each row is one burst against new servers with default settings; every other client is UEFI. A client that gets its replies in time sends
2 packets (UEFI) or 3 (iPXE, which retransmits while it waits for proxy offers). "extra" counts the clients that sent more.
"""

import argparse
import contextlib
import ipaddress
import itertools
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from dhcp import ROOT, Kea, Ours, Servers, close_servers
from lab import remove, spawn, wait_for

sys.path.insert(0, str(ROOT / "tests" / "lab"))

from rack import Rack, pool_range  # noqa: E402

FIRST = ipaddress.ip_address("10.64.0.1")
FEWEST = {"uefi": 2, "ipxe": 3}
REST_S = 2  # between the configuration and the burst


class Dnsmasq(Servers):
    title = "dnsmasq"

    def __init__(self, build: str | None, pool: str) -> None:
        super().__init__("pxbmasq", 1, build)
        node = self.lab.nodes[0]
        spawn(["ip", "netns", "exec", node.ns, "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--port=0", "--interface=eth0",
               "--user=root", "--pid-file=", f"--dhcp-range={pool.replace('-', ',')},1h", f"--dhcp-leasefile={node.dir}/leases",
               f"--log-facility={node.log}"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        wait_for("dnsmasq to listen", lambda: ":67 " in node.exec("ss", "-lun").stdout)


SERVERS: dict[str, Callable[[str | None, str], Servers]] = {"ours": lambda build, pool: Ours(build, pool=pool), "kea": Kea, "dnsmasq": Dnsmasq}


def summary(machines: list[dict[str, Any]]) -> str:
    served = [machine for machine in machines if machine["end"] == "ack"]
    naks = sum(machine["end"] == "nak" for machine in machines)
    extra = sum(machine["sent"] > FEWEST[machine["kind"]] for machine in machines)
    worst_s = max((machine["seconds"] for machine in served), default=0)
    return f"{len(served):>7}{naks:>5}{len(machines) - len(served) - naks:>6}{extra:>7}{worst_s:>9.1f}"


def numbers(text: str) -> list[int]:
    return [int(word) for word in text.split(",")]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--pools", type=numbers, default=[100, 200, 1000], help="addresses in the pool")
    parser.add_argument("--fill", type=numbers, default=[30, 80, 100], help="clients, in percent of the pool")
    parser.add_argument("--within", type=numbers, default=[2, 10], help="seconds in which they start")
    parser.add_argument("--only", default=",".join(SERVERS))
    parser.add_argument("--build", help="folder with pxed and pxectl (default build/dev)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    print(f"{'pool':>5}{'clients':>8}{'within':>7}  {'server':<20}{'served':>7}{'NAK':>5}{'none':>6}{'extra':>7}{'worst s':>9}")
    for size, percent, within_s, name in itertools.product(options.pools, options.fill, options.within, options.only.split(",")):
        with contextlib.ExitStack() as stack:
            stack.callback(close_servers)
            stack.callback(remove, "pxbmasq")
            servers, count = SERVERS[name](options.build, pool_range(FIRST, size)), size * percent // 100
            time.sleep(REST_S)
            print(f"{size:>5}{count:>8}{within_s:>7}  {servers.title:<20}{summary(Rack(servers.client, count, within_s).results())}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
