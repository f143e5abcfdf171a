"""A rack that is switched on: many DHCP clients with the timing of real firmware, as raw frames from one namespace.

UEFI (EDK2) collects offers until its timer expires and then requests the first. iPXE sends secs=4 in its first packet, retransmits after 1 s,
and waits 2 s for proxy offers. A NAK ends either boot (FIELD 15, 16).

As a program it takes its parameters as JSON, prints "started" and, at the end, one JSON record per machine.
"""

import asyncio
import ipaddress
import itertools
import json
import random
import socket
import struct
import subprocess
import sys
import time

import rawclient

SOL_PACKET, PACKET_ADD_MEMBERSHIP, PACKET_MR_PROMISC, SO_RCVBUFFORCE = 263, 1, 1, 33
OPTIONS = {"uefi": {"60": b"PXEClient:Arch:00007:UNDI:003001".hex(), "93": "0007"},
           "ipxe": {"60": b"PXEClient:Arch:00000:UNDI:002001".hex(), "93": "0000", "77": b"iPXE".hex()}}
DISCOVER_WAITS_S = {"uefi": [4, 8, 16, 32], "ipxe": [1, 2, 4, 8]}
REQUEST_WAITS_S = {"uefi": [4, 8, 16, 32], "ipxe": [0.25, 0.5, 1, 2, 4, 8]}
PROXY_WAIT_S = 2


class Machine:
    def __init__(self, sock, kind, mac, xid):
        self.sock, self.kind, self.mac, self.xid = sock, kind, mac, xid
        self.began, self.sent, self.offer, self.verdict = 0.0, 0, None, None
        self.offered, self.decided = asyncio.Event(), asyncio.Event()

    def send(self, kind, **more):
        self.sent += 1
        secs = 4 * self.sent if self.kind == "ipxe" else int(time.monotonic() - self.began)
        self.sock.send(rawclient.frame({"op": kind, "mac": self.mac, "xid": self.xid, "secs": secs, "broadcast": self.kind == "uefi",
                                        "options": OPTIONS[self.kind], **more}))

    def hear(self, reply):
        if reply["type"] == "offer":
            self.offer = self.offer or reply
            self.offered.set()
        elif not self.verdict:
            self.verdict = reply
            self.decided.set()

    async def select(self):
        for wait_s in DISCOVER_WAITS_S[self.kind]:
            self.send("discover")
            if self.kind == "ipxe" and time.monotonic() - self.began > PROXY_WAIT_S:
                await within(wait_s, self.offered)
            else:
                await asyncio.sleep(wait_s)
            if self.offer and (self.kind == "uefi" or time.monotonic() - self.began > PROXY_WAIT_S):
                return

    async def boot(self, delay_s):
        await asyncio.sleep(delay_s)
        self.began = time.monotonic()
        await self.select()
        for wait_s in REQUEST_WAITS_S[self.kind] if self.offer else []:
            self.send("request", requested=self.offer["ip"], server=self.offer["server"])
            if await within(wait_s, self.decided):
                break
        return {"kind": self.kind, "mac": self.mac, "sent": self.sent, "seconds": time.monotonic() - self.began,
                "end": self.verdict["type"] if self.verdict else "no reply to its request" if self.offer else "no offer",
                "offered": self.offer and self.offer["ip"], "ip": self.verdict and self.verdict["ip"]}


async def within(seconds, event):
    try:
        return await asyncio.wait_for(event.wait(), seconds)
    except asyncio.TimeoutError:
        return False


async def switch_on(count, within_s, kinds, batch):
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0800))
    sock.bind(("eth0", 0))
    sock.setsockopt(SOL_PACKET, PACKET_ADD_MEMBERSHIP, struct.pack("IHH8s", socket.if_nametoindex("eth0"), PACKET_MR_PROMISC, 0, b""))
    sock.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 16 << 20)
    chance = random.Random(batch)
    machines = {xid: Machine(sock, kinds[n % len(kinds)], f"52:54:02:{batch:02x}:{n >> 8:02x}:{n & 255:02x}", xid)
                for n, xid in enumerate(chance.sample(range(1, 1 << 32), count))}

    def receive():
        reply = rawclient.parse_frame(sock.recv(4096))
        if reply and reply["xid"] in machines:
            machines[reply["xid"]].hear(reply)
    asyncio.get_running_loop().add_reader(sock, receive)
    print("started", flush=True)
    return await asyncio.gather(*(machine.boot(chance.uniform(0, within_s)) for machine in machines.values()))


def pool_range(first, size):
    """A range with so many addresses that do not end in 0 or 255, which pxed does not lease."""
    usable = (ip for ip in map(ipaddress.ip_address, itertools.count(int(first))) if ip.packed[-1] not in (0, 255))
    return f"{first}-{next(itertools.islice(usable, size - 1, None))}"


class Rack:
    """The caller's end. The machines start at random times within `within_s`; `batch` makes their MAC addresses unique."""

    def __init__(self, client, count, within_s, kinds=("uefi", "ipxe"), batch=0):
        self.process = subprocess.Popen(client.isolated("/usr/bin/python3", "-B", __file__, json.dumps([count, within_s, kinds, batch])),
                                        stdout=subprocess.PIPE, text=True)
        assert self.process.stdout.readline() == "started\n"

    def results(self):
        with self.process:
            return json.loads(self.process.stdout.read())


if __name__ == "__main__":
    print(json.dumps(asyncio.run(switch_on(*json.loads(sys.argv[1])))))
