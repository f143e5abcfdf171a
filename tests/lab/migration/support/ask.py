"""What a machine of some kind says in its DISCOVER, and what a server answers: the same question for any DHCP server.

A question is a line of words: a kind of machine, and what is different about this one:
    rom-bios     network card's ROM, as are rom-x64 and rom-arm64 (UEFI); http-x64 is UEFI's HTTP Boot
    ipxe-bios    iPXE, as is ipxe-x64
    os           an ordinary system that has booted
    mac=52:54:00:aa:00:02  vendor=TEXT  user=TEXT  hostname=TEXT  client-id=HEX  relay=IP  circuit=TEXT  remote=TEXT  option N=HEX
An empty value leaves the option out. Quotes keep words with spaces together.
"""

import shlex

MAC = "52:54:00:0d:00:01"
# Whose vendor class, architecture [RFC 4578 §2.1], major and minor version of the firmware's network interface.
FIRMWARE = {"rom-bios": ("PXEClient", 0, 2, 1), "rom-x64": ("PXEClient", 7, 3, 16), "rom-arm64": ("PXEClient", 11, 3, 16),
            "http-x64": ("HTTPClient", 16, 3, 16), "ipxe-bios": ("PXEClient", 0, 2, 1), "ipxe-x64": ("PXEClient", 7, 3, 10)}
# What iPXE's option 175 says as Debian builds it, a byte 1 for each: HTTP is 0x13, menus 0x27 [src/include/ipxe/features.h].
FEATURES = {"ipxe-bios": "17 22 13 11 27 19 29 21 15 18 12", "ipxe-x64": "17 24 13 11 27 29 15 1b 12"}
KINDS = [*FIRMWARE, "os"]
TEXTS = {"vendor": 60, "user": 77, "hostname": 12}
AGENT = {"circuit": 1, "remote": 2}
NOT_WANTED = {50, 52, 53, 55, 57, 61, 82, 108}  # the protocol's own, and "IPv6 alone will do"


def sent_by(kind, mac):
    """The options that tell this kind of machine."""
    if kind == "os":
        return {12: b"machine"}
    if kind not in FIRMWARE:
        raise ValueError(f"no kind of machine is called '{kind}': {', '.join(KINDS)}")
    vendor, arch, major, minor = FIRMWARE[kind]
    address = octets("mac", mac)
    options = {60: f"{vendor}:Arch:{arch:05}:UNDI:{major:03}{minor:03}".encode(), 93: arch.to_bytes(2, "big"),
               94: bytes([1, major, minor]), 97: bytes(11) + address}
    if kind in FEATURES:
        features = b"".join(bytes([code, 1, 1]) for code in bytes.fromhex(FEATURES[kind]))
        options |= {61: b"\1" + address, 77: b"iPXE", 175: bytes.fromhex("b105011af41000" "eb03010000") + features}  # its card, its version
    return options


def octets(key, value):
    try:
        return bytes.fromhex(value.replace(":", ""))
    except ValueError:
        raise ValueError(f"{key}={value}: write bytes as hexadecimal digits, such as 0a4d0001") from None


def read_question(text):
    """(options by their codes, mac, relay or None). ValueError tells what is wrong."""
    kind, *words = shlex.split(text) or [""]
    said = {}
    for word in words:
        key, equals, value = word.partition("=")
        if word == "option":
            continue  # its number is a key of its own
        if not equals or not (key.isdigit() or key in (*TEXTS, *AGENT, "mac", "relay", "client-id")):
            raise ValueError(f"'{word}' in '{text}' is none of mac=, vendor=, user=, hostname=, client-id=, relay=, circuit=, remote=, option N=")
        said[key] = value
    mac, relay = said.pop("mac", MAC), said.pop("relay", None)
    options = sent_by(kind, mac)
    for key, value in said.items():
        if key in TEXTS:
            options[TEXTS[key]] = value.encode()
        elif key not in AGENT:
            options[61 if key == "client-id" else int(key)] = octets(key, value)
    agent = b"".join(bytes([code, len(said[key])]) + said[key].encode() for key, code in AGENT.items() if said.get(key))
    return {**options, **({82: agent} if agent else {})}, mac, relay


def message(question, server=None):
    """What a RawClient is to send; server: whom a relay tells."""
    options, mac, relay = read_question(question)
    everything = bytes(code for code in range(1, 255) if code not in NOT_WANTED)
    options = {57: (1472).to_bytes(2, "big"), 55: everything, **options}  # a relay's option is the last one [RFC 3046 §2.1]
    said = {"mac": mac, "options": {str(code): value.hex() for code, value in options.items() if value}}
    return {**said, "giaddr": relay, "to": server} if relay else said


def answer_of(reply):
    """A reply that a RawClient heard, without what is about its packet alone."""
    if reply is None:
        return None
    options = dict(sorted(reply["options"].items(), key=lambda item: int(item[0])))
    return {"type": reply["type"], "yiaddr": reply["ip"], "siaddr": reply["siaddr"], "sname": reply["sname"], "file": reply["file"],
            "options": options}


def discover(raw, question, server=None, tries=3, ack=False, broadcast=False):
    """The answer to this question as a dict, or None for silence. raw: a RawClient; ack: take the offer, and return what is said then."""
    said = {**message(question, server), "broadcast": broadcast}
    how = "unicast" if "giaddr" in said else "discover"
    reply = raw.repeat(how, tries, type="discover", **said)
    if reply and ack:
        reply = raw.repeat(how, tries, type="request", requested=reply["ip"], server=reply["server"], **said)
    return answer_of(reply)


def discover_each(raw, questions):
    """The answers to questions without a relay. They are asked at once: silence takes as long as that of one."""
    return [answer_of(reply) for reply in raw.each([message(question) for question in questions])]
