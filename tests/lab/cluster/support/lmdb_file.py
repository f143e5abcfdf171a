"""Locates the records in a node's database file, so that a test can damage them as a disk would. store/kv/kv_check.c has the format."""

import struct
from collections import namedtuple

PAGE, PAGE_HEAD, NODE_HEAD = 4096, 16, 8
TABLES = ("log", "state", "meta", "journal")
BRANCH, BIG, NO_PAGE = 1, 1, 2**64 - 1

# The offsets of the record's bytes in the file. `head` is LMDB's own, with the lengths and flags.
Record = namedtuple("Record", "head key value")


def database_path(node):
    return node.dir / "data" / "state.mdb" / "data.mdb"


class Database:
    """The newest transaction. The node must be stopped or paused."""

    def __init__(self, node):
        self.path = database_path(node)
        self.content = self.path.read_bytes()
        _, main = max((transaction, root) for root, _, transaction in (struct.unpack_from("<3Q", self.content, at + 128) for at in (0, PAGE)))
        self.roots = {self.read(record.key).decode(): int.from_bytes(self.read(record.value)[40:], "little") for record in self.leaves(main)}

    def read(self, span):
        return self.content[span.start:span.stop]

    def leaves(self, root):
        pending = [] if root == NO_PAGE else [root]
        while pending:
            start = pending.pop() * PAGE
            kind, lower = struct.unpack_from("<HH", self.content, start + 10)
            for offset in struct.unpack_from(f"<{(lower - PAGE_HEAD) // 2}H", self.content, start + PAGE_HEAD):
                head = range(start + offset, start + offset + NODE_HEAD)
                size, flags, key_size = struct.unpack("<IHH", self.read(head))
                if kind & BRANCH:
                    pending.append(size)
                    continue
                key = range(head.stop, head.stop + key_size)
                value = struct.unpack_from("<Q", self.content, key.stop)[0] * PAGE + PAGE_HEAD if flags & BIG else key.stop
                yield Record(head, key, range(value, value + size))

    def records(self, table):
        return list(self.leaves(self.roots[table]))

    def format(self):
        return next(self.read(record.value)[0] for record in self.records("meta") if self.read(record.key) == b"kv.format")

    def write(self, offset, data):
        with open(self.path, "r+b") as file:
            file.seek(offset)
            file.write(data)

    def flip(self, offset, bit):
        self.write(offset, bytes([self.content[offset] ^ 1 << bit]))
