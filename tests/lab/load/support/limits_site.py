"""A site with the stated maximum of hosts, subnets, pools, addresses, profiles, groups, service addresses and interfaces, and nearly of leases.

Its machines are behind one relay. Host number n has name_of(n), mac_of(n) and ip_of(n); higher numbers are unknown machines.
"""

import ctypes
import http.client
import json
import os
import socket
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from ipaddress import IPv4Address, IPv4Network
from itertools import islice
from pathlib import Path
from typing import Any

import rawclient
from lab import PATIENCE, PREFIX, Lab, run, wait_for
from vlans import Vlan

LIMITS = {"hosts": 100_000, "subnets": 1024, "pools": 4096, "profiles": 4096, "groups": 256, "pool_addresses": 1 << 22,
          "service_addresses": 16, "interfaces": 16, "leases": 300_000}
SPARE_LEASES = 100
RELAY = f"{PREFIX}.2"
RELAYED = IPv4Network("10.128.0.0/9")
LARGE, LARGE_POOL = IPv4Network("10.192.0.0/11"), 1 << 20  # the subnet of the largest pool
SMALL = list(islice(RELAYED.subnets(new_prefix=20), LIMITS["subnets"] - LIMITS["interfaces"] - 2))  # those of the hosts
FIRST_POOL = 200  # the addresses before it are for hosts
FIRMWARE = {"60": b"PXEClient:Arch:00007:UNDI:003016".hex(), "93": "0007"}
IPXE = {**FIRMWARE, "77": b"iPXE".hex(), "175": "130101150101220101240101"}
AT_ONCE = 200  # machines; a node records 256 at a time, ten times a second


def name_of(number: int) -> str:
    return f"n{number:05}"


def mac_of(number: int) -> str:
    return f"52:54:10:{number.to_bytes(3, 'big').hex(':')}"


def ip_of(number: int) -> str:
    return str(SMALL[number % len(SMALL)][10 + number // len(SMALL)])


def relay_of(number: int) -> str:
    return str(SMALL[number % len(SMALL)][1])


def profile_of(number: int) -> str:
    return f"p{number % LIMITS['profiles']:04}"


def pools_of(subnet: int) -> Iterator[tuple[IPv4Address, int]]:
    """The first address and the size of each pool of a small subnet."""
    count = LIMITS["pools"] - 1
    size, larger = divmod(LIMITS["pool_addresses"] - LARGE_POOL, count)
    for place, number in enumerate(range(subnet, count, len(SMALL))):
        yield SMALL[subnet][FIRST_POOL + place * (size + 1)], size + (number < larger)


def subnets(vlans: Sequence[Vlan]) -> list[dict[str, Any]]:
    made: list[dict[str, Any]] = [{"name": "boot", "cidr": f"{PREFIX}.0/24", "gateway": f"{PREFIX}.1"}]
    made += [{"name": vlan.name, "cidr": f"{vlan.prefix}0/24", "interface": vlan.interface} for vlan in vlans]
    made.append({"name": "large", "cidr": str(LARGE), "gateway": str(LARGE[1]),
                 "pools": [{"name": "large", "range": f"{LARGE[256]}-{LARGE[255 + LARGE_POOL]}"}]})
    for number, network in enumerate(SMALL):
        pools = [{"name": f"s{number:04}-{place}", "range": f"{first}-{first + size - 1}"} for place, (first, size) in enumerate(pools_of(number))]
        made.append({"name": f"s{number:04}", "cidr": str(network), "gateway": str(network[1]), "pools": pools})
    return made


class ScriptedRelay:
    """Relays for any number of machines in RELAYED."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.xid = 0
        lab.add_host(f"{lab.name}-relay", "relay", None, f"{RELAY}/24")
        run("ip", "-n", f"{lab.name}-relay", "route", "add", "local", RELAYED, "dev", "lo")
        # It has the addresses of all machines, and would otherwise answer each probe of a free one.
        run("ip", "netns", "exec", f"{lab.name}-relay", "sysctl", "-qw", "net.ipv4.icmp_echo_ignore_all=1")
        for node in lab.nodes:
            node.exec("ip", "route", "add", RELAYED, "via", RELAY)
        self.relay = self.open_socket(socket.SOCK_DGRAM)
        self.relay.bind(("", 67))
        self.relay.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4 << 20)
        self.relay.settimeout(1)

    def open_socket(self, kind: int) -> socket.socket:
        """A socket in the relay's namespace, which a short-lived thread enters."""
        def inside() -> socket.socket:
            with open(f"/run/netns/{self.lab.name}-relay", "rb") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
                    raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
            return socket.socket(socket.AF_INET, kind)
        with ThreadPoolExecutor(1) as thread:
            return thread.submit(inside).result()

    def exchange(self, messages: Sequence[dict[str, Any]]) -> list[dict[str, Any]]:
        """The replies to DHCP messages in the form of rawclient.py, which are retransmitted every second."""
        waiting = dict(enumerate(messages, self.xid + 1))
        replies: dict[int, dict[str, Any]] = {}
        self.xid += len(messages)

        def send() -> bool:
            for xid, message in waiting.items():
                for node in self.lab.living():
                    self.relay.sendto(rawclient.dhcp({"xid": xid, **message}), (node.ip, 67))
            try:
                while waiting:
                    reply = rawclient.parse(self.relay.recv(2048), "")
                    if reply and waiting.pop(reply["xid"], None):  # the nodes also broadcast, to find other servers
                        replies[reply["xid"]] = reply
            except TimeoutError:
                return False
            return True
        wait_for("DHCP replies", send)
        return [replies[xid] for xid in sorted(replies)]


class LimitsSite(ScriptedRelay):
    """Forms the cluster of a lab that is up. The first node takes the site, and the others join afterwards."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.node = lab.nodes[0]
        self.file: Path = lab.dir / "limits.yaml"
        self.vlans = [Vlan(lab, 101 + number) for number in range(LIMITS["interfaces"])]
        for node in lab.nodes:
            for vlan in self.vlans:
                vlan.plug(node)

    def build(self, leases: int = LIMITS["leases"] - SPARE_LEASES) -> None:
        node = self.node
        node.pxectl("cluster", "init", "--name", "limits", "--interface", "eth0", "--node-name", node.name, "--dhcp", "on",
                    "--data", node.dir / "data", "--socket", node.dir / "run" / "api.sock", "--no-start")
        node.start()
        self.lab.wait_serving()
        self.push("ipxe", "snponly.efi", "ipxe.efi", "undionly.kpxe")
        self.push("tiny", "vmlinuz", "initrd.img")
        self.write_site()
        node.pxectl("apply", "-f", self.file, "--yes", timeout=10 * PATIENCE)
        self.import_leases(range(leases))
        for other in self.lab.nodes[1:]:
            self.lab.join(other)
        self.lab.wait_serving()

    def push(self, image: str, *files: str) -> None:
        folder = self.lab.dir / f"image-{image}"
        folder.mkdir()
        for file in files:
            (folder / file).write_text(file * 100)
        self.node.pxectl("image", "push", image, folder)

    def write_site(self) -> None:
        """Half of the groups are named by hosts, and half match by MAC address. The last profile is an installation."""
        named = LIMITS["groups"] // 2
        groups: list[dict[str, Any]] = [{"name": f"rack{n:03}", "vars": {"rack": str(n)}} for n in range(named)]
        groups += [{"name": f"model{n:03}", "match": {"mac": [f"52:54:10:00:{n:02x}:*"]}, "vars": {"model": str(n)}} for n in range(named)]
        profiles = [{"name": profile_of(n), "image": "tiny", "kernel": "vmlinuz", "initrd": ["initrd.img"], "args": [f"profile={profile_of(n)}"]}
                    for n in range(LIMITS["profiles"] - 1)]
        profiles.append({**profiles[0], "name": "install", "ends": "report", "args": ["report={{phone_home}}"]})
        with open(self.lab.dir / "limits.csv", "w", encoding="ascii") as table:
            table.write("name,mac,ip,groups,boot\n")
            table.writelines(f"{name_of(n)},{mac_of(n)},{ip_of(n)},rack{n % named:03},{profile_of(n % (len(profiles) - 1))}\n"
                             for n in range(LIMITS["hosts"]))
        self.file.write_text(json.dumps({
            "version": 1, "name": "limits", "cluster": {"service_ip": [f"{PREFIX}.{50 + n}" for n in range(LIMITS["service_addresses"])]},
            "subnets": subnets(self.vlans), "images": [{"name": "tiny"}], "profiles": profiles, "groups": groups, "include": ["limits.csv"]}))

    def import_leases(self, numbers: Sequence[int]) -> None:
        """Hosts get their reserved addresses, and unknown machines those of the largest pool."""
        def address(number: int) -> str:
            index = number - LIMITS["hosts"]
            return ip_of(number) if index < 0 else str(LARGE[257 + index + index // 254 * 2])  # .0 and .255 are never leased
        if numbers:
            file, end = self.lab.dir / "limits.leases", int(time.time()) + 86400
            file.write_text("".join(f"{end} {mac_of(n)} {address(n)} * *\n" for n in numbers))
            self.node.pxectl("lease", "import", "--from", "dnsmasq", file, timeout=10 * PATIENCE)

    # ---- machines

    def discover(self, numbers: Sequence[int], options: dict[str, str]) -> list[dict[str, Any]]:
        return self.exchange([{"op": "discover", "mac": mac_of(n), "giaddr": relay_of(n), "options": options} for n in numbers])

    def lease(self, number: int, options: dict[str, str]) -> dict[str, Any]:
        """The reply to the REQUEST that follows an OFFER."""
        offer = self.discover([number], options)[0]
        return self.exchange([{"op": "request", "mac": mac_of(number), "giaddr": relay_of(number), "options": options,
                               "requested": offer["ip"], "server": offer["server"]}])[0]

    def see(self, numbers: Sequence[int]) -> None:
        """The firmware of these machines sends DISCOVERs until all are in the machine list."""
        left = list(numbers)

        def all_listed() -> bool:
            for first in range(0, len(left), AT_ONCE):
                self.discover(left[first:first + AT_ONCE], FIRMWARE)
                time.sleep(0.11)
            listed = {machine["mac"] for machine in self.node.json("machine", "list")["machines"]}
            left[:] = [n for n in left if mac_of(n) not in listed]
            return not left
        wait_for("the machines to be listed", all_listed)

    def http(self, path: str, source: str = RELAY, body: str | None = None) -> tuple[int, str]:
        """The status and the text of the first node's response."""
        connection = http.client.HTTPConnection(self.node.ip)
        with self.open_socket(socket.SOCK_STREAM) as connection.sock:
            connection.sock.settimeout(PATIENCE)
            connection.sock.bind((source, 0))
            connection.sock.connect((self.node.ip, 80))
            connection.request("GET" if body is None else "POST", path, body)
            response = connection.getresponse()
            return response.status, response.read().decode()
