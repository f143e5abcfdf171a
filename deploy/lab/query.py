"""Runs the pxectl commands of a lab through tests/lab/programs/lab_query.c, which avoids the cost of starting a program for each."""

import atexit
import os
import socket
import struct
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from pathlib import Path

REQUEST_BYTES = 65536  # as in lab_query.c


class Server:
    """One lab_query process. It runs one command at a time, and ends when its socket is closed."""

    def __init__(self, program: Path) -> None:
        self.socket, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        self.outputs = [tempfile.TemporaryFile("a+b", buffering=0) for _ in ("stdout", "stderr")]
        with theirs:
            self.process = subprocess.Popen([program], stdin=theirs.fileno(), stdout=self.outputs[0], stderr=self.outputs[1])

    def run(self, request: bytes, words: Sequence[str], timeout: float) -> subprocess.CompletedProcess[str]:
        self.socket.settimeout(timeout)
        self.socket.send(request)
        status, = struct.unpack("i", self.socket.recv(4))
        texts = []
        for output in self.outputs:
            output.seek(0)
            texts.append(output.read().decode())
            output.seek(0)
            output.truncate()
        return subprocess.CompletedProcess(words, os.waitstatus_to_exitcode(status), *texts)

    def close(self) -> None:
        self.socket.close()
        self.process.wait()
        for output in self.outputs:
            output.close()


IDLE: dict[Path, list[Server]] = {}  # by program; each thread takes a server for one command


def run(program: Path, namespace: str, words: Sequence[str], env: Mapping[str, str], timeout: float,
        with_sysfs: bool) -> subprocess.CompletedProcess[str] | None:
    """None if the build has no such program, or the command is too long for it. Raises TimeoutError if the command has not ended in time."""
    strings = (f"/run/netns/{namespace}", "sysfs" * with_sysfs, os.getcwd(), *map("=".join, env.items()), "", *words)
    request = os.fsencode("\0".join(strings) + "\0")
    if len(request) > REQUEST_BYTES or not program.exists():
        return None
    idle = IDLE.setdefault(program, [])
    try:
        server = idle.pop()
    except IndexError:
        server = Server(program)
    try:
        done = server.run(request, words, timeout)
    except TimeoutError:
        server.process.kill()  # the command ends with it
        server.close()
        raise
    idle.append(server)
    return done


def close() -> None:
    """Waits for the servers, so that their processor time counts as this process's."""
    for idle in IDLE.values():
        while idle:
            idle.pop().close()


atexit.register(close)
