#!/usr/bin/python3
"""HTTPS: throughput beside nginx, and DHCP's latency during a flood of handshakes.

usage: sudo /usr/bin/python3 tests/bench/https.py [--rounds 5] [--megabytes 2048] [--seconds 3] [--nodes 1] [--what throughput,flood] [--build DIR]

  throughput  One node and nginx take turns, with the same cipher and an RSA key of 3072 bits. The files are in the page cache. Clients pipeline
              their requests and do not decrypt the replies (the lab's tls_load.py), so the servers are the limit. It prints the median MB/s, and
              the median CPU time per GB, which a busy computer distorts less.
  flood       The nodes lease addresses to 500 new clients a second (tests/storm/load.c): undisturbed, and with 200 handshakes always waiting at
              each node. The default is one node, which has the host to itself as in production. With --nodes 3, one node's handshakes compete with
              the other nodes' DHCP, because Linux applies a thread's priority only within its own service.

Build with -DCMAKE_BUILD_TYPE=Release and name the folder by --build.
"""

import argparse
import json
import os
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "deploy" / "lab"))

import dhcp  # noqa: E402
from files import GETTER_IP, Times, start_rival  # noqa: E402
from lab import Client, Lab, LabError, cpu_seconds, remove, run, wait_for  # noqa: E402
from spread import spread  # noqa: E402

LOAD = ["/usr/bin/python3", str(ROOT / "tests/lab/network/support/tls_load.py")]
SIZES = {"large": 16 << 20, "64K": 64 << 10}
TLS12, TLS13 = "ECDHE-RSA-AES128-GCM-SHA256", "TLS_AES_128_GCM_SHA256"
CASES = [("large", 1, TLS12), ("large", 64, TLS12), ("64K", 64, TLS12), ("large", 1, TLS13), ("large", 64, TLS13)]
FLOOD_CONNECTIONS = 200
CLIENTS_PER_S = 500
NGINX = """
daemon off; worker_processes auto; pid {dir}/pid; error_log {dir}/error.log;
events {{ worker_connections 1024; }}
http {{
  access_log off; keepalive_requests 1000000000; open_file_cache max=100;
  client_body_temp_path {dir}/t; proxy_temp_path {dir}/t; fastcgi_temp_path {dir}/t; uwsgi_temp_path {dir}/t; scgi_temp_path {dir}/t;
  ssl_certificate {dir}/cert.pem; ssl_certificate_key {dir}/key.pem;
  ssl_protocols TLSv1.2 TLSv1.3; ssl_ciphers {tls12}; ssl_conf_command Ciphersuites {tls13};
  server {{ listen 443 ssl; root {root}; }}
}}
"""


def enable_https(lab: Lab) -> None:
    lab.nodes[0].pxectl("cluster", "set", "https=on")
    wait_for("the nodes to serve HTTPS", lambda: all(node.counters()["https_ready_active"] for node in lab.nodes))


def add_client(lab: Lab, prefix: int) -> Client:
    client = lab.client("getter", "52:54:00:7e:00:03")
    run("ip", "-n", client.ns, "addr", "add", f"{GETTER_IP}/{prefix}", "dev", "eth0")
    run("ip", "netns", "exec", client.ns, "ethtool", "-K", "eth0", "tx", "on")
    return client


def start_nginx(lab: Lab, root: Path) -> str:
    def command(folder: Path) -> list[Any]:
        run("openssl", "req", "-x509", "-newkey", "rsa:3072", "-noenc", "-subj", "/CN=nginx",
            "-out", folder / "cert.pem", "-keyout", folder / "key.pem")
        (folder / "nginx.conf").write_text(NGINX.format(dir=folder, root=root, tls12=TLS12, tls13=TLS13), encoding="utf-8")
        return ["nice", "-n", "-10", "nginx", "-e", folder / "error.log", "-c", folder / "nginx.conf"]  # as pxed
    return start_rival(lab, "nginx", 1, command, ":443 ")


def namespace_cpu_seconds(namespace: str) -> float:
    """Of all processes in it."""
    return sum(cpu_seconds(pid) for pid in run("ip", "netns", "pids", namespace).stdout.split())


def bench_throughput(lab: Lab, rounds: int, megabytes: int) -> None:
    lab.up()
    lab.form()
    served = lab.dir / "root" / "served"
    served.mkdir(parents=True)
    for name, size in SIZES.items():
        (served / name).write_bytes(os.urandom(size))
    lab.nodes[0].pxectl("image", "push", "served", served)
    enable_https(lab)
    client, rates, costs = add_client(lab, 24), Times("MB/s"), Times("s/GB")
    servers = [("pxecluster", lab.nodes[0].ip, lab.nodes[0].ns), ("nginx", start_nginx(lab, served.parent), f"{lab.name}-nginx")]
    for _ in range(rounds):
        servers.reverse()
        for name, clients, cipher in CASES:
            what, requests = f"TLS {'1.3' if cipher == TLS13 else '1.2'}, {name} x {clients}", max((megabytes << 20) // SIZES[name] // clients, 1)
            for who, ip, namespace in servers:
                before = namespace_cpu_seconds(namespace)
                row = json.loads(client.run(*LOAD, "download", ip, f"/served/{name}", clients, requests, cipher, timeout=600).stdout)
                payload = SIZES[name] * clients * requests
                if row["bytes"] < payload:
                    raise LabError(f"{who} sent {row['bytes']} of {payload} bytes")
                costs.add(what, who, (namespace_cpu_seconds(namespace) - before) / payload * 1e9)
                rates.add(what, who, payload / row["seconds"] / 1e6)
    rates.show()
    costs.show()


def measure_dhcp(ours: dhcp.Ours, client: Client, ips: list[str], seconds: int) -> dict[str, Any]:
    """What pxe_load reports while these addresses are flooded, and the handshakes a second."""
    with subprocess.Popen(client.isolated(*LOAD, "handshakes", FLOOD_CONNECTIONS, *ips), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as flood:
        assert flood.stderr is not None
        if flood.stderr.readline() != "started\n":
            raise LabError(f"the flood did not start: {flood.stderr.read()}")
        row = ours.measure("steady", seconds + 30)
        done = json.loads(flood.communicate()[0])
    return row | {"handshakes": done["handshakes"] / done["seconds"]}


def bench_flood(ours: dhcp.Ours, rounds: int, seconds: int) -> None:
    dhcp.WHAT["steady"] = (["--clients", str(CLIENTS_PER_S * seconds), "--within", str(1000 * seconds)], dhcp.UNLIMITED)
    enable_https(ours.lab)
    client = add_client(ours.lab, 12)
    targets = {"no flood": [], "flood": [node.ip for node in ours.lab.nodes]}
    found: dict[str, list[dict[str, Any]]] = {what: [] for what in targets}
    for _ in range(rounds):
        for what, ips in targets.items():
            found[what].append(measure_dhcp(ours, client, ips, seconds))
    columns = ["handshakes", "p50_ms", "p99_ms", "worst_ms", "repeated", "failed"]
    print(f"{'DHCP':<22}" + "".join(f"{column.replace('handshakes', 'handshakes/s'):>24}" for column in columns))
    for what, rows in found.items():
        print(f"{what:<22}" + "".join(f"{spread((row[column] for row in rows), 1):>24}" for column in columns))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--megabytes", type=int, default=2048, help="of each download")
    parser.add_argument("--seconds", type=int, default=3, help="of each DHCP measurement")
    parser.add_argument("--nodes", type=int, default=1, help="of the flood")
    parser.add_argument("--what", default="throughput,flood")
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    name = "pxbtls"
    try:
        if "throughput" in options.what:
            bench_throughput(Lab(name, nodes=1, build=options.build), options.rounds, options.megabytes)
            remove(name)
        if "flood" in options.what:
            bench_flood(dhcp.Ours(options.build, name, nodes=options.nodes), options.rounds, options.seconds)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove(name)
    return 0


if __name__ == "__main__":
    sys.exit(main())
