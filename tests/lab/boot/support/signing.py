"""Secure Boot for the lab: test keys, signed programs, and OVMF variable stores that trust chosen certificates."""

import re
import shutil
import ssl
import struct
import uuid
from pathlib import Path

from lab import run

SHIM = Path("/usr/lib/shim/shimx64.efi.signed")  # by Microsoft's authorities of 2011 and 2023, in this order
UNSIGNED_SHIM = Path("/usr/lib/shim/shimx64.efi")
UKI_STUB = Path("/usr/lib/systemd/boot/efi/linuxx64.efi.stub")
X509_LIST = uuid.UUID("a5c059a1-94e4-4aa7-87b5-ab155c2bf072").bytes_le


class Key:
    """A self-signed key for code signing."""

    def __init__(self, directory, name):
        self.key, self.pem = directory / f"{name}.key", directory / f"{name}.pem"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}", "-keyout", self.key, "-out", self.pem)
        self.der = ssl.PEM_cert_to_DER_cert(self.pem.read_text())

    def sign(self, program, signed):
        signed.parent.mkdir(parents=True, exist_ok=True)
        run("sbsign", "--key", self.key, "--cert", self.pem, "--output", signed, program)
        return signed


def without_signature(program, copy, number=1):
    shutil.copyfile(program, copy)
    run("sbattach", "--signum", number, "--remove", copy)
    return copy


def sections(program):
    """{name: (size, address, offset in the file)}"""
    rows = re.findall(r"^ +\d+ (\S+) +(\w+) +(\w+) +\w+ +(\w+)", run("objdump", "-h", program).stdout, re.MULTILINE)
    return {name: tuple(int(number, 16) for number in numbers) for name, *numbers in rows}


def ipxe_shim(vendor, path):
    """A stand-in for iPXE's shim, which Debian does not package. Like the real one, it trusts only iPXE's key, so it cannot verify
    Debian's kernel. It is unsigned, and loads iPXE under the name grubx64.efi."""
    data = bytearray(UNSIGNED_SHIM.read_bytes())
    table = sections(UNSIGNED_SHIM)[".vendor_cert"][2]
    room, _, offset = struct.unpack_from("<III", data, table)
    assert len(vendor.der) <= room
    struct.pack_into("<I", data, table, len(vendor.der))
    data[table + offset:table + offset + room] = vendor.der.ljust(room, b"\0")
    path.write_bytes(data)
    return path


def unified_kernel(guest, arguments, path):
    """The lab's guest as an unsigned unified kernel image."""
    release, command_line = path.with_suffix(".osrel"), path.with_suffix(".cmdline")
    release.write_text("ID=guest\n")
    command_line.write_text(arguments)
    end = max(size + address for size, address, _ in sections(UKI_STUB).values())
    words = []
    for name, file in {".osrel": release, ".cmdline": command_line, ".initrd": Path(guest, "initrd.img"), ".linux": Path(guest, "vmlinuz")}.items():
        address = (end + 0xfff) & ~0xfff
        words += ["--add-section", f"{name}={file}", "--change-section-vma", f"{name}={address:#x}"]
        end = address + file.stat().st_size
    run("objcopy", *words, UKI_STUB, path)
    return path


def microsoft_authority(year, directory):
    """The certificate of Microsoft's UEFI CA of that year, from the signatures of Debian's shim."""
    signature = directory / f"microsoft-{year}.p7"
    run("sbattach", "--signum", {2011: 1, 2023: 2}[year], "--detach", signature, SHIM)
    listing = run("openssl", "pkcs7", "-inform", "DER", "-print_certs", "-in", signature).stdout
    return ssl.PEM_cert_to_DER_cert(re.search(rf"subject=[^\n]*UEFI CA {year}\n.*?(-----BEGIN.*?END CERTIFICATE-----)", listing, re.DOTALL)[1])


def variables_trusting(certificates, path, template="/usr/share/OVMF/OVMF_VARS_4M.ms.fd"):
    """A variable store with Secure Boot on, whose `db` has only these certificates (DER)."""
    header = struct.Struct("<HBx32xII16x")  # EDK2's AUTHENTICATED_VARIABLE_HEADER: marker, state, sizes of name and value
    marker, added, deleted, store_header_bytes = 0x55aa, 0x3f, 0x3c, 28
    store = bytearray(Path(template).read_bytes())
    name = "db\0".encode("utf-16-le")
    value = b"".join(X509_LIST + struct.pack("<III", 44 + len(der), 0, 16 + len(der)) + bytes(16) + der for der in certificates)
    at = struct.unpack_from("<H", store, 48)[0] + store_header_bytes
    new = None
    while (fields := header.unpack_from(store, at))[0] == marker:
        _, state, name_bytes, value_bytes = fields
        if state == added and store[at + header.size:at + header.size + name_bytes] == name:
            new = store[at:at + header.size] + name + value
            struct.pack_into("<I", new, 40, len(value))
            store[at + 2] = deleted
        at = (at + header.size + name_bytes + value_bytes + 3) & ~3
    assert new is not None, f"{template} has no variable db"
    store[at:at + len(new)] = new
    path.write_bytes(store)
    return path
