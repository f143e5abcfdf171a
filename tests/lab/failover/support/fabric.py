"""A switch that is more than a bridge, and a machine that measures how long the service addresses are unusable."""

import contextlib
import select
import socket
import struct
import threading
import time

from matrix.leases import open_socket

from lab import run, wait_for

ARP, IPV6, ALL_FRAMES = b"\x08\x06", b"\x86\xdd", socket.htons(3)
SOLICITATION, ADVERTISEMENT = 135, 136


def packed(ip):
    return socket.inet_pton(socket.AF_INET6 if ":" in ip else socket.AF_INET, ip)


@contextlib.contextmanager
def in_background(*steps):
    """Repeats each function in a thread of its own."""
    done = threading.Event()

    def repeat(step):
        while not done.is_set():
            step()
    threads = [threading.Thread(target=repeat, args=(step,)) for step in steps]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        done.set()
        for thread in threads:
            thread.join()


@contextlib.contextmanager
def rules(execute, family, hook, *lines):
    """An nftables chain. execute: Lab.sw or Node.exec."""
    execute("nft", f"table {family} fault {{ chain c {{ type filter hook {hook} priority 0; {'; '.join(lines)}; }}; }}")
    try:
        yield
    finally:
        execute("nft", "delete", "table", family, "fault")


def advertisement(target, mac):
    everybody = packed("ff02::1")
    message = struct.pack("!BBHI", ADVERTISEMENT, 0, 0, 0x20000000) + target + b"\x02\x01" + mac
    total = sum(struct.unpack("!32H", target + everybody + message)) + len(message) + socket.IPPROTO_ICMPV6
    checksum = struct.pack("!H", 0xffff - total % 0xffff)
    return struct.pack("!IHBB", 6 << 28, len(message), socket.IPPROTO_ICMPV6, 255) + target + everybody + message[:2] + checksum + message[4:]


class Cache:
    """Proxy ARP and ND as in RFC 9161: it learns from announcements, never forgets, and answers all requests in place of the owner.
    The neigh_suppress of a Linux bridge is milder, because it does not answer probes."""

    def __init__(self, host, ips):
        self.host, self.ips, self.macs, self.probes_answered = host, ips, {}, set()
        self.own = bytes.fromhex(host.mac.replace(":", ""))

    def step(self):
        if not select.select([self.sock], [], [], 0.1)[0]:
            return
        frame = self.sock.recv(2048)
        source, kind, body = frame[6:12], frame[12:14], frame[14:]
        if kind == ARP and body[14:18] == body[24:28]:
            self.macs[body[14:18]] = body[8:14]
        elif kind == ARP and body[7] == 1:
            self.reply(source, kind, body[24:28], body[14:18], lambda ip, mac: body[:7] + b"\2" + mac + ip + body[8:18])
        elif kind == IPV6 and body[6] == socket.IPPROTO_ICMPV6 and body[40] == ADVERTISEMENT and len(body) >= 72:
            self.macs[body[48:64]] = body[66:72]
        elif kind == IPV6 and body[6] == socket.IPPROTO_ICMPV6 and body[40] == SOLICITATION:
            self.reply(source, kind, body[48:64], body[8:24], advertisement)

    def reply(self, to, kind, target, sender, make):
        if target in self.macs and target in map(packed, self.ips):
            self.sock.send(to + self.own + kind + make(target, self.macs[target]))
            self.probes_answered |= set() if any(sender) else {target}

    @contextlib.contextmanager
    def running(self):
        """The nodes no longer receive multicast requests for the addresses."""
        requests = [f"icmpv6 type nd-neighbor-solicit @th,64,128 0x{packed(ip).hex()}" if ":" in ip else f"arp daddr ip {ip} arp saddr ip != {ip}"
                    for ip in self.ips]
        drops = [f"oifname != {self.host.name} ether daddr & 01:00:00:00:00:00 != 00:00:00:00:00:00 {request} drop" for request in requests]
        with contextlib.closing(open_socket(self.host.ns, socket.AF_PACKET, socket.SOCK_RAW, ALL_FRAMES)[0]) as self.sock:
            self.sock.bind(("eth0", 3))
            with in_background(self.step), rules(self.host.lab.sw, "bridge", "forward", *drops):
                yield self


class Prober:
    """Loads a file by TFTP and one by HTTP from each address, about five times a second."""
    TIMEOUT_S = 0.2

    def __init__(self, host, ips, tftp_path, http_path):
        self.host, self.ips, self.tftp_path, self.http_path = host, ips, tftp_path, http_path
        self.served = {ip: [] for ip in ips}

    def socket(self, ip, kind):
        sock = open_socket(self.host.ns, socket.AF_INET6 if ":" in ip else socket.AF_INET, kind)[0]
        sock.settimeout(self.TIMEOUT_S)
        return sock

    def step(self, ip):
        began = time.monotonic()
        with contextlib.suppress(OSError), self.socket(ip, socket.SOCK_DGRAM) as udp, self.socket(ip, socket.SOCK_STREAM) as tcp:
            udp.sendto(b"\0\1" + self.tftp_path.encode() + b"\0octet\0", (ip, 69))
            udp.sendto(b"\0\4\0\1", udp.recvfrom(600)[1])
            tcp.connect((ip, 80))
            tcp.sendall(f"GET /{self.http_path} HTTP/1.1\r\nHost: pxe\r\nConnection: close\r\n\r\n".encode())
            if b"".join(iter(lambda: tcp.recv(65536), b"")).startswith(b"HTTP/1.1 200"):
                self.served[ip].append(time.monotonic())
        time.sleep(max(0, began + self.TIMEOUT_S - time.monotonic()))

    def wait_served(self):
        now = time.monotonic()
        wait_for("every service address to serve files", lambda: all(times and times[-1] > now + 1 for times in self.served.values()))

    def longest_gap(self):
        return max(later - earlier for times in self.served.values() for earlier, later in zip(times, times[1:]))

    @contextlib.contextmanager
    def running(self):
        run("ip", "-n", self.host.ns, "neigh", "flush", "all")
        with in_background(*(lambda ip=ip: self.step(ip) for ip in self.ips)):
            self.wait_served()
            yield self
