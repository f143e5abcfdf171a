"""Runs the pxectl commands that a lab polls through tests/lab/programs/lab_query.c, which avoids the cost of starting a program for each."""

import atexit
import os
import socket
import struct
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path


class Server:
    """One lab_query process. It runs one command at a time, and ends when its socket is closed."""

    def __init__(self, program: Path) -> None:
        self.socket, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
        self.outputs = [tempfile.TemporaryFile("a+b", buffering=0) for _ in ("stdout", "stderr")]
        with theirs:
            self.process = subprocess.Popen([program], stdin=theirs.fileno(), stdout=self.outputs[0], stderr=self.outputs[1])

    def run(self, namespace: str, words: Sequence[str], timeout: float) -> subprocess.CompletedProcess[str]:
        self.socket.settimeout(timeout)
        self.socket.send("".join(f"{word}\0" for word in (f"/run/netns/{namespace}", *words)).encode())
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


def run(program: Path, namespace: str, words: Sequence[str], timeout: float) -> subprocess.CompletedProcess[str]:
    """Raises TimeoutError if the command has not ended in time."""
    idle = IDLE.setdefault(program, [])
    try:
        server = idle.pop()
    except IndexError:
        server = Server(program)
    try:
        done = server.run(namespace, words, timeout)
    except TimeoutError:
        server.process.kill()  # the command is in the lab's namespace, so it ends with the lab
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
