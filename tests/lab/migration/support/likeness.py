"""Whether two DHCP servers tell a machine the same: what may differ, and why, stands here and nowhere else.

What differs has a name: "answer" (one is silent), "address", "boot", "sname", or the number of an option.
"""

import re

from lease_time import is_rest_of
from rawclient import read_options

IP = r"\d+\.\d+\.\d+\.\d+"
IPXE = re.compile(r"(^|/)(undionly|ipxe|snponly|netboot)[^/]*\.(k?k?pxe|efi)$")
# Programs that a kind of machine cannot run, by their names: told one of them, it did not boot.
CANNOT_RUN = {"bios": re.compile(r"\.efi$"), "x64": re.compile(r"\.(0|k?k?pxe)$|(aa|arm)64\.efi$"), "arm64": re.compile(r"\.(0|k?k?pxe)$|x64\.efi$")}

# Options of the old server that need no like: why.
NOT_COMPARED = {
    52: "how an answer is packed",
    53: "the kind of the answer",
    54: "each server has an identifier of its own",
    66: "part of the boot",
    67: "part of the boot",
}
# Options that this product sends of itself, and why they change nothing.
MAY_COME = {
    28: "what a machine reckons by itself from address and netmask",
    58: "a half of the lease, as a machine reckons by itself [RFC 2131 §4.4.5]",
    59: "seven eighths of the lease, as a machine reckons by itself",
    61: "a machine's own identifier [RFC 6842]",
    97: "a machine's own UUID",
    175: "iPXE shall not wait for a proxy",
}
FIRMWARE_MAY_COME = {43: "no PXE menu", 60: "firmware takes the boot that siaddr and file name only from a server that says so"}


def place(address, text):
    """The range of this configuration that the address is from, or the address when the file gives it to somebody."""
    ranges = re.compile(rf"(?:range|pool)[^\n;{{}}]*?({IP})[\s,-]+({IP})")
    if re.search(rf"(?<![\d.]){re.escape(address)}(?![\d.])", ranges.sub("", text)):
        return address
    for first, last in ranges.findall(text):
        if number(first) <= number(address) <= number(last):
            return f"{first}-{last}"
    return address


def number(address):
    return int.from_bytes(bytes(map(int, address.split("."))), "big")


def names(data):
    """A list of domain names [RFC 1035 §4.1.4], whether it is compressed or not."""
    found, at = [], 0
    while at < len(data):
        labels: list[bytes] = []
        here, end = at, None
        while here < len(data) and data[here] and len(labels) < 128:
            if data[here] >= 0xc0:
                end = end or here + 2
                here = (data[here] & 0x3f) << 8 | data[here + 1]
            else:
                labels.append(data[here + 1:here + 1 + data[here]])
                here += 1 + data[here]
        at = end or here + 1
        found.append(b".".join(labels))
    return found


def meaning(code, answer):
    """The value of an option, free of how it is written."""
    data = bytes.fromhex(answer["options"].get(str(code), ""))
    if code in (58, 59):
        lease = int.from_bytes(bytes.fromhex(answer["options"]["51"]), "big")
        usual = lease // 2 if code == 58 else lease * 7 // 8
        time = int.from_bytes(data, "big") if data else usual
        return "the usual one" if abs(time - usual) <= lease // 16 else time  # dnsmasq takes off a little by chance
    if code == 119:
        return names(data)
    return data.rstrip(b"\0 ") if code in (12, 15, 17, 40, 64, 100, 101) else data


def differences(old, new, said, text, waited_s):
    """{what: text for a person} without the boot. said: the options that the machine sent; text: the old configuration; waited_s: for the
    answers."""
    if old is None or new is None:
        return {} if old is new else {"answer": f"{'silence' if old is None else 'an answer'} -> {'silence' if new is None else 'an answer'}"}
    old, found = with_search_list(old), {}
    if place(old["yiaddr"], text) != place(new["yiaddr"], text):
        found["address"] = f"{old['yiaddr']} -> {new['yiaddr']}"
    of_menus = FIRMWARE_MAY_COME if "pxe-service" in text else {}  # each server writes menus in its own way
    for code in sorted({*map(int, old["options"]), *map(int, new["options"])} - {*NOT_COMPARED, *of_menus}):
        was, now = meaning(code, old), meaning(code, new)
        if code == 51 and new["type"] == "ack" and is_rest_of(int.from_bytes(was, "big"), int.from_bytes(now, "big"), waited_s):
            continue
        # dnsmasq tells a machine that has no name the one that it says.
        is_new = str(code) not in old["options"] or (code == 12 and was == said.get(12))
        if was != now and not (is_new and (not now or may_come(code, new, text))):
            found[str(code)] = f"{shown(code, was)} -> {shown(code, now)}"
    return found


def may_come(code, new, text):
    """May this option be new?"""
    if code == 12:  # a machine has its name wherever it is; Kea and dnsmasq tell it in the subnet of its reservation
        return place(new["yiaddr"], text) != new["yiaddr"] and re.search(rf"\b{re.escape(meaning(12, new).decode())}\b", text)
    is_boot = bytes.fromhex(new["options"].get("60", "")) in (b"PXEClient", b"HTTPClient")
    return code in MAY_COME or (is_boot and code in FIRMWARE_MAY_COME)


def with_search_list(answer):
    """An old habit: several domains in option 15 were meant as what option 119 is for."""
    domains = bytes.fromhex(answer["options"].get("15", "")).rstrip(b"\0").split()
    if len(domains) < 2 or "119" in answer["options"]:
        return answer
    listed = b"".join(b"".join(bytes([len(label)]) + label for label in domain.split(b".")) + b"\0" for domain in domains)
    return {**answer, "options": {**answer["options"], "15": domains[0].hex(), "119": listed.hex()}}


def shown(code, value):
    """For a person."""
    if not isinstance(value, bytes):
        return str(value)
    if code == 51:
        return f"{int.from_bytes(value, 'big')} s"
    if value and value.isascii() and value.decode().isprintable():
        return value.decode()
    if value and len(value) % 4 == 0:
        return " ".join(".".join(map(str, value[at:at + 4])) for at in range(0, len(value), 4))
    return value.hex(" ") or "nothing"


def has_menu(answer):
    """Does it offer a PXE boot menu? The file then comes from a later exchange."""
    parts: dict[int, bytes] = {}
    if bytes.fromhex(answer["options"].get("60", "")) == b"PXEClient":
        read_options(bytes.fromhex(answer["options"].get("43", "")), parts)
    return 9 in parts


def program(answer):
    """(server, name) of what the answer says to boot; ("", "") without."""
    if answer is None:
        return "", ""
    name = answer["file"] or bytes.fromhex(answer["options"].get("67", "")).split(b"\0")[0].decode(errors="replace")
    return (answer["siaddr"], name) if name else ("", "")


def boots(kind, name):
    """Can this kind of machine run it?"""
    return name != "" and not CANNOT_RUN[kind.rpartition("-")[2]].search(name)


def boot_end(kind, look):
    """What this kind of machine has in the end: a program, a script or a URL. look(kind): what a kind is told, by a name that is the
    same for both servers."""
    name = look(kind)
    if kind in ("rom-bios", "rom-x64", "http-x64") and IPXE.search(name) and boots(kind, name):
        return look(f"ipxe-{kind.partition('-')[2]}") or name
    return name
