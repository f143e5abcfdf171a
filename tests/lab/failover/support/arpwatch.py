"""Asks a segment all the time who has some addresses, and writes down whoever says that it does.

The addresses are of one family; for IPv6 it asks by neighbour discovery.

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
IP6_TYPE = 0x86DD
ASKER6 = socket.inet_pton(socket.AF_INET6, "fe80::77")


def question4(own, ip):
    """No address of its own in it: nobody learns one from the question."""
    return ARP.pack(1, 0x0800, 6, 4, 1, own, bytes(4), bytes(6), ip)


def question6(own, ip):
    """It has a source address, because the answer to a probe would update the cache of every host."""
    addresses = ASKER6 + socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13] + ip[13:]
    body = bytes(4) + ip + b"\1\1" + own
    checksum = -int.from_bytes(addresses + struct.pack("!HHH", 32, 58, 135 << 8) + body, "big") % 0xFFFF
    return struct.pack("!IHBB", 6 << 28, 32, 58, 255) + addresses + struct.pack("!BBH", 135, 0, checksum) + body


def answer4(data, own, source):
    """The address, who says that it has it, and whether this program asked."""
    _, _, _, _, _, mac, sender, target_mac, _ = ARP.unpack_from(data.ljust(ARP.size))
    return sender, mac, target_mac == own


def answer6(data, own, source):
    is_advertisement = len(data) >= 64 and (data[6], data[40]) == (58, 136)
    return data[48:64] if is_advertisement else None, source, data[24:40] == ASKER6


def main(addresses, every=0.02):
    family, kind, question, answer = (socket.AF_INET6, IP6_TYPE, question6, answer6) if ":" in addresses[0] else (
        socket.AF_INET, ARP_TYPE, question4, answer4)
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(kind))
    sock.bind(("eth0", kind))
    own = sock.getsockname()[4]
    known = {socket.inet_pton(family, ip): ip for ip in addresses}
    due = time.monotonic()
    while True:
        ready = select.select([sock, sys.stdin], [], [], max(0, due - time.monotonic()))[0]
        if sys.stdin in ready and not os.read(0, 4096):
            return
        if sock in ready:
            data, address = sock.recvfrom(128)
            sender, mac, asked = answer(data, own, address[4])
            if sender in known and address[2] != OUTGOING:
                print(json.dumps({"at": time.monotonic(), "ip": known[sender], "mac": mac.hex(":"), "asked": asked}), flush=True)
        if time.monotonic() >= due:
            due = time.monotonic() + every
            for ip in known:
                sock.sendto(question(own, ip), ("eth0", kind, 0, 1, b"\xff" * 6))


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
