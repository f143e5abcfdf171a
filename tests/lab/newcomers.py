"""New machines that ask for an address all the time: a steady rate of clients, each of which is seen once.

Runs inside a client's namespace as a process of its own (see Newcomers). Each client sends DISCOVER, takes the first OFFER, sends
REQUEST and is done with its ACK; what is not answered is sent again after 1, 2 and 4 seconds, as firmware does. For each client that
is done, or has given up, one JSON object a line goes to stdout: {"mac", "begun", "done" (null: gave up), "ip", "repeats"}; times are
CLOCK_MONOTONIC of the machine.
"""

import heapq
import json
import select
import socket
import struct
import subprocess
import sys
import threading
import time

from rawclient import frame, parse_frame

REPEATS_S = (1, 2, 4)
GIVE_UP_S = 4


def serve(rate, prefix):
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0800))
    sock.bind(("eth0", 0))
    sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
    sock.setsockopt(263, 1, struct.pack("IHH8s", socket.if_nametoindex("eth0"), 1, 0, b""))  # promiscuous
    sock.setblocking(False)
    clients, due = {}, []

    def send(client):
        kind = {"op": "discover"} if client["offer"] is None else {
            "op": "request", "requested": client["offer"]["ip"], "server": client["offer"]["server"]}
        sock.send(frame({**kind, "mac": client["mac"], "xid": client["xid"], "secs": int(time.monotonic() - client["begun"])}))

    def ask(client):
        client["tries"] = 0
        send(client)
        heapq.heappush(due, (time.monotonic() + REPEATS_S[0], client["xid"], id(client["offer"])))

    def finish(client, done):
        del clients[client["xid"]]
        print(json.dumps({"mac": client["mac"], "begun": client["begun"], "done": done, "repeats": client["repeats"],
                          "ip": client["offer"]["ip"] if done else None}), flush=True)

    def on_due(xid, stage):
        client = clients.get(xid)
        if client is None or id(client["offer"]) != stage:
            return
        client["tries"] += 1
        if client["tries"] > len(REPEATS_S):
            finish(client, None)
            return
        client["repeats"] += 1
        send(client)
        wait = REPEATS_S[client["tries"]] if client["tries"] < len(REPEATS_S) else GIVE_UP_S
        heapq.heappush(due, (time.monotonic() + wait, xid, stage))

    def on_reply(reply):
        client = clients.get(reply["xid"])
        if client is None or client["mac"] != reply["mac"]:
            return
        if reply["type"] == "offer" and client["offer"] is None:
            client["offer"] = reply
            ask(client)
        elif reply["type"] == "ack" and client["offer"] is not None:
            finish(client, time.monotonic())

    number, next_start = 0, time.monotonic()
    while True:
        now = time.monotonic()
        if now >= next_start:
            number += 1
            next_start += 1 / rate
            clients[number] = {"mac": f"{prefix}:{number >> 16 & 255:02x}:{number >> 8 & 255:02x}:{number & 255:02x}", "xid": number,
                               "begun": now, "offer": None, "repeats": 0}
            ask(clients[number])
        while due and due[0][0] <= now:
            on_due(*heapq.heappop(due)[1:])
        until = min([next_start] + [entry[0] for entry in due[:1]])
        if not select.select([sock], [], [], max(0, until - time.monotonic()))[0]:
            continue
        data, address = sock.recvfrom(4096)
        reply = parse_frame(data) if address[2] != 4 else None  # not PACKET_OUTGOING
        if reply:
            on_reply(reply)


class Newcomers:
    """Clients that begin in a client's namespace, `rate` a second, until stop(). `seen` grows as they are done."""

    def __init__(self, client, rate=20, prefix="52:54:01"):
        self.rate = rate
        self.seen = []
        self.process = subprocess.Popen(client.isolated("/usr/bin/python3", __file__, rate, prefix), stdin=subprocess.DEVNULL,
                                        stdout=subprocess.PIPE, text=True)
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stdout:
            self.seen.append(json.loads(line))

    def begun_between(self, start, end):
        return [client for client in list(self.seen) if start <= client["begun"] < end]

    def settle(self, timeout=120):
        """Wait until all that began before the one that is done last are done, too, or have given up."""
        def missing():
            numbers = {int(client["mac"].replace(":", "")[-6:], 16) for client in list(self.seen)}
            return [number for number in range(1, last + 1) if number not in numbers]
        last = max(int(client["mac"].replace(":", "")[-6:], 16) for client in list(self.seen))
        end = time.monotonic() + timeout
        while missing():
            if time.monotonic() > end:
                raise TimeoutError(f"new machines {missing()} are neither served nor have they given up")
            time.sleep(0.05)

    def stop(self):
        self.process.kill()
        self.process.wait(timeout=120)
        self.reader.join()
        self.process.stdout.close()


if __name__ == "__main__":
    serve(float(sys.argv[1]), sys.argv[2])
