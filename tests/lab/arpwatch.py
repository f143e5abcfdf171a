"""Asks a segment all the time who has some addresses, and writes down whoever says that it does.

As a program, in a client's namespace: arpwatch.py IP[,IP...] [SECONDS between two questions]. A line of JSON for each answer or
announcement: {"at": time.monotonic(), "ip", "mac", "asked": it is an answer}. It ends at the end of its standard input.
As a module: Watch runs that and gives the lines so far.
"""

import contextlib
import json
import os
import select
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path

ARP = struct.Struct("!HHBBH6s4s6s4s")
ARP_TYPE = 0x0806
OUTGOING = 4


def main(addresses, every=0.02):
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ARP_TYPE))
    sock.bind(("eth0", ARP_TYPE))
    own = sock.getsockname()[4]
    known = {socket.inet_aton(ip): ip for ip in addresses}
    due = time.monotonic()
    while True:
        ready = select.select([sock, sys.stdin], [], [], max(0, due - time.monotonic()))[0]
        if sys.stdin in ready and not os.read(0, 4096):
            return
        if sock in ready:
            data, address = sock.recvfrom(128)
            if len(data) >= ARP.size and address[2] != OUTGOING:
                _, _, _, _, _, mac, sender, target_mac, _ = ARP.unpack_from(data)
                if sender in known:
                    print(json.dumps({"at": time.monotonic(), "ip": known[sender], "mac": mac.hex(":"), "asked": target_mac == own}),
                          flush=True)
        if time.monotonic() >= due:
            due = time.monotonic() + every
            for ip in known:
                # No address of its own in it: nobody learns one from the question.
                question = ARP.pack(1, 0x0800, 6, 4, 1, own, bytes(4), bytes(6), ip)
                sock.sendto(question, ("eth0", ARP_TYPE, 0, 1, b"\xff" * 6))


class Watch:
    """As a context: what it wrote is in `seen` when it was read()."""

    def __init__(self, client, addresses):
        self.out = client.dir / f"arp-{time.monotonic_ns()}.json"
        with open(self.out, "wb") as out:
            self.process = subprocess.Popen(["ip", "netns", "exec", client.ns, "/usr/bin/python3", str(Path(__file__).resolve()),
                                             ",".join(addresses)], stdin=subprocess.PIPE, stdout=out)
        self.seen = []

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        with contextlib.suppress(BrokenPipeError):
            self.process.stdin.close()
        self.process.wait(timeout=120)

    def read(self):
        self.seen = [json.loads(line) for line in self.out.read_text().splitlines() if line.endswith("}")]
        return self.seen

    def owners(self, ip, since=0.0):
        """Hardware addresses in the order in which they began to say that they have it: each change is one entry."""
        macs = [seen["mac"] for seen in self.read() if seen["ip"] == ip and seen["at"] >= since]
        return [mac for i, mac in enumerate(macs) if i == 0 or macs[i - 1] != mac]

    def last(self, ip, mac):
        return max((seen["at"] for seen in self.read() if (seen["ip"], seen["mac"]) == (ip, mac)), default=None)

    def first(self, ip, mac):
        return min((seen["at"] for seen in self.read() if (seen["ip"], seen["mac"]) == (ip, mac)), default=None)


if __name__ == "__main__":
    main(sys.argv[1].split(","), *[float(word) for word in sys.argv[2:3]])
