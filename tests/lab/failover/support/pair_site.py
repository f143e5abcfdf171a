"""Two or more servers with clocks that a test sets, and machines that run real DHCP clients, on the servers' segment and behind ISC's relay."""

import contextlib
import os
import signal
import struct
import subprocess
from collections.abc import Iterator, Sequence
from typing import Any

import ipv6
from conftest import BUILD, finish, make_lab
from rawclient import RawClient
from test_ipv6_clients import behind, start_relay
from test_relay import relaying

from lab import PREFIX, PREFIX6, Client, Lab, Node, remove, run, spawn, wait_for, wait_without

ROUTER, FAR, FAR6 = f"{PREFIX}.9", "10.78.0", "2001:db8:78::"
POOL_SIZE = 24
SUBNETS = {"lab": (f"{PREFIX}.0/24", f"{PREFIX}.101-{PREFIX}.124", "--gateway", f"{PREFIX}.1"),
           "far": (f"{FAR}.0/24", f"{FAR}.101-{FAR}.124", "--gateway", f"{FAR}.1"),
           "lab6": (f"{PREFIX6}/64", f"{PREFIX6}101-{PREFIX6}118"),
           "far6": (f"{FAR6}/64", f"{FAR6}101-{FAR6}118")}
HOOK = """#!/bin/sh
event=${1:-$reason} address=${ip:-${new_ip_address:-$new_ip6_address}}
case $event in
bound | renew | BOUND* | RENEW* | REBIND* | REBOOT)
    case $address in *:*) ip addr replace "$address/128" dev eth0 nodad ;; *) ip addr replace "$address/24" dev eth0 ;; esac
    [ -z "$router" ] || ip route replace default via "$router"
    echo "$address" >> "$OUT" ;;
deconfig | nak | NAK | EXPIRE*) [ ! -s "$OUT" ] || echo lost >> "$OUT" ;;
esac
exit 0
"""


class Clock:
    """The clocks of a node, through set_clock.c. They begin right and synchronised."""

    def __init__(self, node: Node) -> None:
        self.offset_s, self.skipped_s = 0, 0
        self.file = node.dir / "run" / "clock"
        self.create()
        node.environment = {"LD_PRELOAD": f"{BUILD}/tests/set_clock.so {BUILD}/tests/packet_clock.so", "PXE_CLOCK": str(self.file)}

    def create(self) -> None:
        self.file.touch(0o644)
        self.step(0, synchronised=True)

    def step(self, seconds: int, synchronised: bool) -> None:
        """Changes the date, although no time has passed."""
        self.offset_s += seconds
        self.synchronised = synchronised
        with open(self.file, "r+b", buffering=0) as file:
            file.write(struct.pack("qqq", self.offset_s, synchronised, self.skipped_s))

    def skip(self, seconds: int) -> None:
        self.skipped_s += seconds
        self.step(seconds, self.synchronised)


class Computer:
    """A machine whose DHCP client stays running, and records each address that it is given or loses."""

    def __init__(self, host: Client, program: str) -> None:
        self.host, self.program, self.told = host, program, host.dir / "told"
        self.process: subprocess.Popen[bytes] | None = None

    def switch_on(self) -> None:
        """It remembers no lease, like firmware."""
        self.switch_off()
        self.start_client()

    def start_client(self, more_conf: str = "") -> None:
        hook, conf, leases = self.host.dir / "hook", self.host.dir / "conf", self.host.dir / "leases"
        hook.write_text(HOOK)
        hook.chmod(0o755)
        leases.write_text("")
        self.told.write_text("")
        conf.write_text(f"ipv4only\nnoarp\nnoipv4ll\nnodelay\nscript {hook}\nenv OUT={self.told}\n" if self.program == "dhcpcd" else
                        f"initial-interval 1; backoff-cutoff 2; retry 1; {more_conf}\n")
        dhclient = ["-d", "-cf", conf, "-lf", leases, "--no-pid", "-sf", hook, "-e", f"OUT={self.told}", "eth0"]
        commands: dict[str, list[Any]] = {
            "udhcpc": ["env", f"OUT={self.told}", "udhcpc", "-i", "eth0", "-f", "-t", "10", "-T", "1", "-A", "1", "-s", hook],
            "dhclient": ["dhclient", "-4", *dhclient],
            "dhclient6": ["dhclient", "-6", "-D", "LL", *dhclient],
            "dhcpcd": ["sh", "-c", 'mkdir -p /run/dhcpcd; exec dhcpcd -B -f "$0" eth0', conf]}
        if self.program == "dhclient6":
            ipv6.link_local(self.host.ns)
        with open(self.host.dir / "log", "ab") as log:
            self.process = spawn(self.host.isolated(*commands[self.program]), stdout=log, stderr=log)

    def stop_client(self) -> None:
        """The machine keeps its address."""
        assert self.process is not None
        os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self.process = None

    def switch_off(self) -> None:
        if self.process is not None:
            self.stop_client()
            run("ip", "-n", self.host.ns, "addr", "flush", "dev", "eth0", "scope", "global")

    def history(self) -> list[str]:
        """Since it was switched on: the address of each lease and renewal, and "lost" for each loss."""
        return self.told.read_text().split()


def wait_leases(computers: Sequence[Computer], more: int = 1, since: Sequence[int] = ()) -> dict[str, str]:
    """Waits until each has had so many leases or renewals, beyond the count in `since`. Returns their only addresses by name."""
    counts = dict(zip(computers, since))
    wait_without("leases", lambda: [f"{each.host.name}: {(each.host.dir / 'log').read_text()[-400:]}" for each in computers
                                    if len(each.history()) < counts.get(each, 0) + more])
    histories = {each.host.name: each.history() for each in computers}
    assert all(len(set(history)) == 1 for history in histories.values()), histories
    return {name: history[0] for name, history in histories.items()}


def boot(computers: Sequence[Computer]) -> dict[str, str]:
    for each in computers:
        each.switch_on()
    return wait_leases(computers)


def wait_renewals(computers: Sequence[Computer], count: int) -> dict[str, str]:
    return wait_leases(computers, count, [len(each.history()) for each in computers])


def renew_now(computers: Sequence[Computer]) -> dict[str, str]:
    """Only udhcpc can be told to renew."""
    since = [len(each.history()) for each in computers]
    for each in computers:
        assert each.program == "udhcpc" and each.process is not None
        each.process.send_signal(signal.SIGUSR1)
    return wait_leases(computers, 1, since)


class Pair:
    """The cluster is formed by form(). Each subnet has one pool of the same name."""

    def __init__(self, lab: Lab, stack: contextlib.ExitStack) -> None:
        self.lab, self.stack = lab, stack
        self.first, self.second = lab.nodes[:2]
        self.clocks = {node: Clock(node) for node in lab.nodes}
        self.numbers = iter(range(1, 1 << 16))
        self.router: Any = None
        self.players: dict[str, RawClient] = {}
        lab.stop_router()

    def form(self, subnets: Sequence[str] = ("lab",), lease: str = "1h", settings: Sequence[str] = ()) -> None:
        for node in self.lab.nodes if "lab6" in subnets else ():
            ipv6.add_address(node.ns, node.ip6)
        self.lab.form()
        if settings:
            self.first.pxectl("cluster", "set", *settings)
        for name in subnets:
            cidr, addresses, *more = SUBNETS[name]
            self.first.pxectl("subnet", "add", name, cidr, "--lease", lease, *more)
            self.first.pxectl("pool", "add", name, "--subnet", name, "--range", addresses)
        if "far" in subnets:
            self.add_router("far6" in subnets)

    def add_router(self, with_ipv6: bool) -> None:
        self.router = router = self.lab.client("router", self.new_mac())
        for words in (f"addr add {ROUTER}/24 dev eth0", "link add far up type bridge mcast_snooping 0", f"addr add {FAR}.1/24 dev far",
                      f"addr add {PREFIX6}9/64 dev eth0 nodad", f"addr add {FAR6}1/64 dev far nodad"):
            run("ip", "-n", router.ns, *words.split())
        router.run("sh", "-c", "sysctl -qw net.ipv4.ip_forward=1; ethtool -K far tx off")
        for node in self.lab.nodes:
            node.exec("ip", "route", "add", f"{FAR}.0/24", "via", ROUTER)
        self.player("far")  # a bridge without a port has no link
        self.stack.enter_context(relaying(self.lab, router, "-id", "far", "-iu", "eth0"))
        if with_ipv6:
            start_relay(router, "far")

    # ---- machines

    def new_mac(self) -> str:
        return f"52:54:00:7d:{next(self.numbers).to_bytes(2, 'big').hex(':')}"

    def host(self, subnet: str) -> Client:
        mac = self.new_mac()
        name = f"{subnet}-{mac[-2:]}"
        if not subnet.startswith("far"):
            return self.lab.client(name, mac)
        host: Client = behind(self.lab, self.router, name, mac)
        host.run("ethtool", "-K", "eth0", "tx", "off")
        return host

    def computer(self, subnet: str, program: str = "udhcpc") -> Computer:
        made = Computer(self.host(subnet), "dhclient6" if subnet.endswith("6") else program)
        self.stack.callback(made.switch_off)
        return made

    def player(self, subnet: str) -> RawClient:
        """It plays any number of machines of an IPv4 subnet."""
        if subnet not in self.players:
            self.players[subnet] = self.stack.enter_context(contextlib.closing(RawClient(self.host(subnet))))
        return self.players[subnet]

    def lease(self, subnet: str, macs: Sequence[str]) -> dict[str, str]:
        """Each of these machines must get a lease. Returns the addresses by MAC address."""
        player = self.player(subnet)
        offers = player.each([{"mac": mac, "broadcast": True} for mac in macs], tries=30)
        assert all(offers), f"{offers.count(None)} of {len(macs)} machines got no offer"
        acks = player.each([{"op": "request", "mac": offer["mac"], "broadcast": True, "requested": offer["ip"], "server": offer["server"]}
                            for offer in offers], tries=30)
        assert all(ack and ack["type"] == "ack" for ack in acks), acks
        return {ack["mac"]: ack["ip"] for ack in acks}

    def lease_new(self, subnet: str, count: int) -> dict[str, str]:
        return self.lease(subnet, [self.new_mac() for _ in range(count)])

    def turns_away(self, subnet: str) -> bool:
        mac = self.new_mac()
        return bool(self.lab.unanswered(lambda: self.player(subnet).ask("discover", mac=mac, broadcast=True, secs=5, wait=1)))

    # ---- servers

    def pool(self, node: Node, name: str) -> dict[str, int]:
        [pool] = [pool for pool in node.status()["pools"] if pool["name"] == name]
        return {key: int(pool[key]) for key in ("size", "used", "available", "blocked")}

    def wait_prepared(self) -> None:
        """Until both nodes know all leases, and each has a third of the free addresses in its fallback pool."""
        def prepared(node: Node) -> bool:
            status = node.own_status()
            free = sum(int(pool["size"]) - int(pool["used"]) for pool in status["pools"])
            return all(3 * int(each["reserve_free"]) >= free and not int(each["journal"]) for each in status["nodes"])
        for node in self.lab.nodes:
            wait_for("the fallback pools", lambda n=node: prepared(n))
        self.lab.wait_equal()

    def wait_isolated(self, node: Node) -> None:
        wait_for(f"{node.name} to serve in isolation",
                 lambda: [each for each in node.status()["nodes"] if (each["name"], each["state"]) == (node.name, "isolated")])

    def power_off(self, node: Node) -> None:
        node.kill()
        self.lab.sw("ip", "link", "set", node.port, "down")

    def power_on(self, node: Node) -> None:
        self.lab.sw("ip", "link", "set", node.port, "up")
        node.start()

    def lose(self, node: Node) -> Node:
        """Returns the survivor."""
        self.wait_prepared()
        self.power_off(node)
        survivor: Node = self.lab.living()[0]
        self.wait_isolated(survivor)
        return survivor

    def wait_merged(self) -> None:
        self.lab.wait_serving()
        for node in self.lab.living():
            wait_for(f"{node.name} to merge its leases", lambda n=node: not any(int(each["journal"]) for each in n.own_status()["nodes"]))
        self.lab.wait_equal()
        assert not any(int(node.own_status()["merge_conflicts"]) for node in self.lab.living())

    def let_pass(self, seconds: int) -> None:
        for clock in self.clocks.values():
            clock.skip(seconds)


@contextlib.contextmanager
def servers(count: int) -> Iterator[Pair]:
    name = f"pxp{os.getpid()}"
    try:
        lab = make_lab(name, count)
        with contextlib.ExitStack() as stack:
            yield Pair(lab, stack)
        finish(lab)
    finally:
        remove(name)
