#!/usr/bin/python3
"""The time from power-on to the kernel or the disk for each firmware, and the part of it that is spent waiting for the cluster.

usage: sudo PXE_BUILD=$PWD/build/programs tests/with-signed-loaders /usr/bin/python3 tests/bench/power_on.py [--rounds 3] [--only TEXT]

Three nodes serve one QEMU machine at a time, which has the network before its disk in the boot order. The total ends when the kernel or the
disk's boot loader writes to the console, so it depends on the speed of the emulation. The other figures come from a capture of the
machine's packets:

  network   from its first DHCP request to its last packet
  cluster   the pauses between a packet of the machine and the data that answers it, and the pauses before a retransmitted DISCOVER or
            SOLICIT. The time for which firmware collects further offers is not part of it.

Exit code 1 if a machine with the profile `local` stays on the network for more than 10 s.
"""

import argparse
import contextlib
import sys
import time
from pathlib import Path
from typing import Any, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests" / "lab"))

import search_path  # noqa: E402,F401
import ipv6  # noqa: E402
import modes  # noqa: E402
from conftest import GUEST  # noqa: E402
from recorded_machine import DISK_STARTED, Packet, Recorded  # noqa: E402
from spread import spread  # noqa: E402

LIMIT_S = 10
KERNEL_STARTED = "Linux version"


class Case(NamedTuple):
    title: str
    firmware: str
    families: str
    profile: str
    is_proxy: bool = False


CASES = [
    Case("disk: BIOS", "bios", "4", "local"),
    Case("disk: UEFI PXE and HTTP Boot, IPv4", "uefi", "4", "local"),
    Case("disk: the same in proxy mode", "uefi", "4", "local", is_proxy=True),
    Case("disk: the same, but PXE loads an iPXE that exits", "uefi", "4", "exits"),
    Case("disk: UEFI PXE and HTTP Boot, IPv6", "uefi", "6", "local"),
    Case("disk: Secure Boot, PXE and HTTP Boot, both families", "uefi-secure", "46", "local"),
    Case("kernel: BIOS", "bios", "4", "ipxe"),
    Case("kernel: UEFI PXE", "uefi", "4", "ipxe"),
    Case("kernel: UEFI HTTP Boot", "uefi-http", "4", "ipxe"),
    Case("kernel: Secure Boot, shim and GRUB", "uefi-secure", "4", "shim"),
]


def add_profiles(lab: Any) -> None:
    node, script = lab.nodes[0], lab.dir / "exit.ipxe"
    script.write_text("#!ipxe\nexit 1\n")
    node.pxectl("image", "add-loaders", "ipxe", "shim")
    node.pxectl("image", "push", "guest", GUEST)
    node.pxectl("profile", "add", "exits", "--script", script)
    for chain in ("ipxe", "shim"):
        node.pxectl("profile", "add", chain, "--image", "guest", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--chain", chain,
                    "--args", "console=ttyS0 earlyprintk=serial")


def waiting_s(packets: list[Packet]) -> float:
    total = 0.0
    previous = request = None  # request: the DISCOVER or SOLICIT that is the machine's latest packet
    for packet in packets:
        is_answer = previous is not None and previous.is_sent and not packet.is_sent and packet.payload
        is_retransmission = request is not None and packet.attempt() == request
        if previous is not None and (is_answer or is_retransmission):
            total += packet.at_s - previous.at_s
        previous = packet
        request = packet.attempt() if packet.is_sent else request
    return total


def measure(lab: Any, case: Case) -> tuple[float, float, float]:
    """The seconds in total, on the network, and waiting for the cluster."""
    host = Recorded(lab, case.firmware, case.families)
    options = ["--boot", "uefi-x64-http=local"] if case.profile == "exits" else []
    lab.nodes[0].pxectl("host", "add", host.name, "--mac", host.mac, "--profile", case.profile, *options)
    host.run_until(DISK_STARTED if case.title.startswith("disk") else KERNEL_STARTED)
    total_s = time.monotonic() - host.machine.started
    packets = host.packets()
    return total_s, packets[-1].at_s - packets[0].at_s, waiting_s(packets)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", default="", metavar="TEXT", help="the cases with this text in their title")
    options = parser.parse_args()
    is_slow = False
    with ipv6.segment(name="pxo") as lab:
        add_profiles(lab)
        for node in lab.nodes:
            node.wait_logged("sending router advertisements")
        print("| machine | total (s) | network (s) | cluster (ms) |\n|---|---|---|---|")
        for case in (case for case in CASES if options.only in case.title):
            with modes.beside_dnsmasq(lab) if case.is_proxy else contextlib.nullcontext():
                total, network, cluster = zip(*(measure(lab, case) for _ in range(options.rounds)))
            lab.nodes[0].pxectl("cluster", "set", "dhcp=on")
            print(f"| {case.title} | {spread(total, 1)} | {spread(network, 1)} | {spread(1000 * each for each in cluster)} |", flush=True)
            is_slow |= case.profile == "local" and max(network) > LIMIT_S
    return int(is_slow)


if __name__ == "__main__":
    sys.exit(main())
