"""Many scripted machines for rollout.py. They run in this process, which must be in a namespace on the nodes' segment with the address IP."""

import http.client
import ipaddress
import json
import random
import re
import socket
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import rawclient

from lab import PATIENCE, LabError, wait_for

IP = "10.77.0.200"
FIRST_IP = ipaddress.IPv4Address("10.64.0.0")
IPXE = {"60": b"PXEClient:Arch:00007".hex(), "93": "0007", "77": b"iPXE".hex()}
SYSTEM = {"12": b"installed".hex()}
AT_ONCE = 50


def name_of(number: int) -> str:
    return f"n{number:05}"


def mac_of(number: int) -> str:
    return f"52:54:10:{number.to_bytes(3, 'big').hex(':')}"


def ip_of(number: int) -> str:
    return str(FIRST_IP + (number // 250 << 8) + number % 250 + 1)


class Machines:
    """Each step takes the numbers of some machines, and returns when all have done it. They are spread over the nodes."""

    def __init__(self, nodes: Sequence[str]) -> None:
        self.nodes = nodes
        self.threads = ThreadPoolExecutor(AT_ONCE)
        self.relay = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.relay.bind((IP, 67))
        self.relay.settimeout(1)

    def each(self, step: Callable[[int], Any], numbers: Sequence[int]) -> None:
        list(self.threads.map(step, numbers))

    def get(self, number: int, path: str, expected: str, body: str | None = None) -> str:
        """Repeats the request while the node asks for that, as iPXE and the installers do."""
        def reply() -> str:
            connection = http.client.HTTPConnection(self.nodes[number % len(self.nodes)], timeout=PATIENCE)
            connection.request("GET" if body is None else "POST", path, body)
            response = connection.getresponse()
            text = response.read().decode()
            connection.close()
            return "" if response.status == 503 or "Trying again" in text else text
        text: str = wait_for(path, reply)
        if expected not in text:
            raise LabError(f"the reply to {path} lacks '{expected}': {text}")
        return text

    def exchange(self, messages: dict[int, dict[str, Any]]) -> dict[int, dict[str, Any]]:
        """The replies to DHCP messages, by transaction id. The messages go through a relay to all nodes."""
        replies: dict[int, dict[str, Any]] = {}

        def send() -> bool:
            for xid in messages.keys() - replies.keys():
                for node in self.nodes:
                    self.relay.sendto(rawclient.dhcp({"xid": xid, "giaddr": IP, **messages[xid]}), (node, 67))
            try:
                while len(replies) < len(messages):
                    reply = rawclient.parse(self.relay.recv(2048), "")
                    if reply["xid"] in messages and reply["type"] == {"discover": "offer", "request": "ack"}[messages[reply["xid"]]["op"]]:
                        replies[reply["xid"]] = reply
            except TimeoutError:
                return False
            return True
        wait_for("DHCP replies", send)
        return replies

    def lease(self, numbers: Sequence[int], options: dict[str, str]) -> None:
        for first in range(0, len(numbers), AT_ONCE):
            messages = {random.getrandbits(32): {"op": "discover", "mac": mac_of(number), "options": options}
                        for number in numbers[first:first + AT_ONCE]}
            self.exchange({xid: {**messages[xid], "op": "request", "requested": offer["ip"], "server": offer["server"]}
                           for xid, offer in self.exchange(messages).items()})

    def boot(self, numbers: Sequence[int]) -> None:
        self.lease(numbers, IPXE)
        self.each(lambda number: self.get(number, f"/boot/{mac_of(number)}.ipxe?boot={random.getrandbits(32):08x}", "\nkernel "), numbers)

    def inspect(self, numbers: Sequence[int]) -> None:
        def report(number: int) -> None:
            disks = [{"name": f"sd{letter}", "bytes": size * 10**9, "type": "ssd", "model": "Example SSD", "serial": f"S{number}{letter}",
                      "path": f"/dev/disk/by-id/ata-Example_SSD_S{number}{letter}"} for letter, size in zip("abcd", (480, 3840, 3840, 3840))]
            hardware = {"vendor": "Example", "model": "R1", "serial": f"SN{number}", "memory_bytes": 256 << 30, "disks": disks,
                        "nics": [{"name": "eth0", "switch_name": f"leaf{number // 48}", "switch_port": f"Eth1/{number % 48}"}]}
            self.get(number, f"/@hardware/{mac_of(number)}", "ok\n", json.dumps(hardware))
        self.boot(numbers)
        self.each(report, numbers)

    def report(self, number: int, status: str) -> None:
        self.get(number, f"/phone-home/{mac_of(number)}?status={status}&text=scripted", "ok\n")

    def install(self, numbers: Sequence[int]) -> None:
        """With Debian's recipe, until the installed system has reported its first boot."""
        def installer(number: int) -> None:
            mac = mac_of(number)
            self.get(number, f"/t/{mac}/preseed.cfg", "d-i ")
            boot = self.get(number, f"/t/{mac}/install.sh", "pxe_boot='").split("pxe_boot='")[1].split("'")[0]
            self.get(number, f"/phone-home/{mac}?status=permit&{boot}&boot_id=k{number}&macs={mac}"
                     f"&disk=sda&bytes={480 * 10**9}&model=Example+SSD&serial=S{number}a", "granted")
            paths[number] = re.findall(r"/phone-home/[-0-9a-f]+/try\.[0-9.]+", self.get(number, f"/t/{mac}/debian.sh", "first-boot"))[-1]
            self.report(number, "ok")

        def system(number: int) -> None:
            self.get(number, f"{paths[number]}?status=first-boot", "ok", "result=ok")
        paths: dict[int, str] = {}
        self.boot(numbers)
        self.each(installer, numbers)
        self.lease(numbers, SYSTEM)
        self.each(system, numbers)
