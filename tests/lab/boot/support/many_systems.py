"""Scripted diskless machines, which fetch their files and then poll. Prints its measurements as JSON.

usage: many_systems.py NODE NODE_PID OWN_ADDRESS ROOT
"""

import http.client
import itertools
import json
import os
import socket
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HOSTS, BOOTING, POLL_S = 5000, 1000, 40


def address_of(number):
    return f"10.88.{1 + number // 250}.{1 + number % 250}"


def mac_of(number):
    return f"52:54:00:88:{number >> 8:02x}:{number & 255:02x}"


def measure(node, pid, own, root):
    known, ports = {}, [itertools.count(665) for _ in range(HOSTS)]

    def ask(number, state):
        version, token = known.get(number, ("", ""))
        connection = http.client.HTTPConnection(node, source_address=(address_of(number), next(ports[number])), timeout=60)
        connection.request("GET", f"/@files/{mac_of(number)}?state={state}&have={version}&seen={token}&root={root}", headers={"Connection": "close"})
        body = connection.getresponse().read()
        connection.close()
        assert body.startswith((b"files ", b"ok")), body
        assert state != "boot" or f"I am c{number}\n".encode() in body
        if body.startswith(b"files "):
            known[number] = body.split(b"\n", 1)[0].decode().split()[1:3]

    def ask_all(numbers, state):
        with ThreadPoolExecutor(50) as pool:
            list(pool.map(lambda number: ask(number, state), numbers))

    def cpu_s():
        return sum(map(int, Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:13])) / os.sysconf("SC_CLK_TCK")

    def period(polls):
        """Returns the node's share of a core, and the median time of a DHCPINFORM."""
        inform = b"\1\1\6\0xxxx\0\0\0\0" + socket.inet_aton(own) + bytes(12) + b"\2\0\0\0\0\1" + bytes(202) + b"\x63\x82\x53\x63\x35\1\x08\xff"
        waits, start, used = [], time.monotonic(), cpu_s()
        with socket.socket(type=socket.SOCK_DGRAM) as dhcp:
            dhcp.bind((own, 68))
            dhcp.settimeout(5)
            for number in range(HOSTS):
                time.sleep(max(0, start + number * POLL_S / HOSTS - time.monotonic()))
                if polls:
                    ask(number, "run")
                if number % 100 == 0:
                    sent = time.monotonic()
                    dhcp.sendto(inform, (node, 67))
                    dhcp.recv(1500)
                    waits.append(time.monotonic() - sent)
        return {"core_percent": 100 * (cpu_s() - used) / (time.monotonic() - start), "dhcp_ms": 1000 * statistics.median(waits)}

    idle = period(False)
    start = time.monotonic()
    ask_all(range(BOOTING), "boot")
    fetch_s = time.monotonic() - start
    ask_all(range(BOOTING, HOSTS), "boot")
    ask_all(range(HOSTS), "start")
    return {"fetch_s": fetch_s, "idle": idle, "first polls": period(True), "polls": period(True)}


if __name__ == "__main__":
    print(json.dumps(measure(*sys.argv[1:])))
