"""A machine's way from power-on to its disk: disks whose system announces itself, and a capture of the machine's packets."""

import re
import struct
from dataclasses import dataclass

import signing

from lab import LabError, run, wait_for

DISK_STARTED = "THE-DISK-HAS-STARTED"
FIRMWARE_MENU = "UiApp"
SIGNED_GRUB = "/usr/lib/grub/x86_64-efi-signed/grubx64.efi.signed"
TCP, UDP = 6, 17
IP_STARTS = (b"\x08\x00\x45", *(bytes([0x86, 0xdd, first]) for first in range(0x60, 0x70)))  # the EtherType and the next byte


def bios_disk(path):
    """Its boot sector writes to the serial port and halts."""
    code = b"\xba\xf8\x03" + b"".join(bytes([0xb0, letter, 0xee]) for letter in f"{DISK_STARTED}\n".encode())  # mov dx; mov al, out
    path.write_bytes((code + b"\xf4\xeb\xfd").ljust(510, b"\0") + b"\x55\xaa" + bytes(1 << 20))  # hlt, jmp
    return path


def uefi_disk(path):
    """It has Debian's signed shim and GRUB, so it also starts with Secure Boot."""
    config = path.with_suffix(".cfg")
    config.write_text(f"echo {DISK_STARTED}\nsleep 600\n")
    run("mformat", "-C", "-T", "65536", "-h", "16", "-s", "32", "-i", path, "::")
    run("mmd", "-i", path, "::EFI", "::EFI/BOOT", "::EFI/debian")
    for source, name in ((signing.SHIM, "BOOT/BOOTX64.EFI"), (SIGNED_GRUB, "BOOT/grubx64.efi"), (config, "debian/grub.cfg")):
        run("mcopy", "-i", path, source, f"::EFI/{name}")
    return path


@dataclass
class Packet:
    at_s: float
    is_sent: bool  # by the machine
    protocol: int
    port: int  # of the destination
    payload: bytes

    def attempt(self):
        """For a DISCOVER or SOLICIT of a boot client, its method, such as PXEv4 or HTTPv6. Otherwise None."""
        method = re.search(rb"(PXE|HTTP)Client", self.payload) if self.is_sent and self.protocol == UDP else None
        if method and self.port == 67 and self.payload[240:243] == b"\x35\x01\x01":
            return f"{method[1].decode()}v4"
        return f"{method[1].decode()}v6" if method and self.port == 547 and self.payload[0] == 1 else None


def read_packet(at_s, record, mac):
    """None unless it is the machine's UDP or TCP. Some versions of QEMU record the card's virtio header before the frame."""
    frame = next((record[at:] for at in (0, 10, 12) if record[at + 12:at + 15] in IP_STARTS), b"")
    if frame[12:14] == b"\x08\x00":
        protocol, segment = frame[23], frame[34:14 + int.from_bytes(frame[16:18], "big")]
    elif frame[12:14] == b"\x86\xdd":
        protocol, segment = frame[20], frame[54:]
    else:
        return None
    if protocol not in (TCP, UDP):
        return None
    port, payload = int.from_bytes(segment[2:4], "big"), segment[8 if protocol == UDP else 4 * (segment[12] >> 4):]
    is_ours = mac in (frame[:6], frame[6:12]) or (port == 68 and payload[28:34] == mac)
    return Packet(at_s, frame[6:12] == mac, protocol, port, payload) if is_ours else None


class Recorded:
    """A lab machine that has a disk behind the network in its boot order. Its firmware tries only the given families."""

    def __init__(self, lab, firmware, families="4"):
        number = next(lab.numbers)
        self.name, self.mac, self.capture = f"d{number}", f"52:54:00:7d:00:{number:02x}", lab.dir / f"d{number}.pcap"
        disk = (bios_disk if firmware == "bios" else uefi_disk)(lab.dir / f"{self.name}.disk")
        qemu = ["-object", f"filter-dump,id=capture,netdev=n0,file={self.capture},maxlen=600"]
        if "6" not in families:
            qemu += ["-fw_cfg", "name=opt/org.tianocore/IPv6Support,string=n"]
        self.machine = lab.machine(self.name, self.mac, firmware, disk=disk, families=families, qemu=qemu)

    def run_until(self, text):
        """Powers the machine on, and off again when its console shows the text."""
        machine = self.machine
        try:
            machine.start()
            wait_for(text, lambda: re.search(f"{text}|{FIRMWARE_MENU}", machine.console()), timeout=600, every=0.05)
        finally:
            machine.stop()
        if FIRMWARE_MENU in machine.console():
            raise LabError(f"{self.name} has opened the firmware's menu; {machine.last_words()}")

    def packets(self):
        data, at, packets = self.capture.read_bytes(), 24, []
        while at + 16 <= len(data):
            seconds, micros, size, _ = struct.unpack_from("=4I", data, at)
            packets.append(read_packet(seconds + micros / 1e6, data[at + 16:at + 16 + size], bytes.fromhex(self.mac.replace(":", ""))))
            at += 16 + size
        return [packet for packet in packets if packet]

    def attempts(self):
        """The method of each DISCOVER and SOLICIT. A method that repeats is a retransmission."""
        return [packet.attempt() for packet in self.packets() if packet.attempt()]
