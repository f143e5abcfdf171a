"""Makes the table `inet pxecluster` as a later nftables leaves it: with notes beside its set (1.1.2 and later) at which the tools of
Debian 12 end. Runs inside a node's namespace; by netlink itself, as no tool here writes such notes."""

import socket
import struct

BEGIN, END, NEWTABLE, NEWSET = 0x10, 0x11, 0x0A00, 0x0A09
CREATE, ACK = 0x400, 4
VALUE = 4  # a kind of expression whose notes no earlier version reads


def attribute(kind, data):
    return struct.pack("HH", 4 + len(data), kind) + data + bytes(-len(data) % 4)


def number(kind, value):
    return attribute(kind, struct.pack("!I", value))


def message(kind, flags, sequence, body=b"", family=1, resource=0):
    head = struct.pack("!BBH", family, 0, resource)
    return struct.pack("IHHII", 20 + len(body), kind, 1 | flags, sequence, 0) + head + body


def note(kind, data):
    return bytes([kind, len(data)]) + data


def main():
    table = attribute(1, b"pxecluster\0")
    typeof = note(3, note(0, struct.pack("I", VALUE)) + note(1, b""))
    key = attribute(2, b"service\0") + number(3, 0) + number(4, 7) + number(5, 4) + number(10, 1) + attribute(13, typeof)
    batch = [message(BEGIN, 0, 1, family=0, resource=10), message(NEWTABLE, CREATE, 2, table), message(NEWSET, CREATE | ACK, 3, table + key),
             message(END, 0, 4, family=0, resource=10)]
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 12) as kernel:
        kernel.bind((0, 0))
        kernel.send(b"".join(batch))
        error = struct.unpack("i", kernel.recv(8192)[16:20])[0]
    if error != 0:
        raise OSError(-error, "the kernel did not take the table")


if __name__ == "__main__":
    main()
