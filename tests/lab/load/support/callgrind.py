"""Runs a node under callgrind, which counts the instructions of its threads but not those of the kernel."""

import signal
from pathlib import Path

from lab import Node, run

# callgrind would count each byte of a `rep stosb` or `rep movsb` as an instruction.
NO_REP = "glibc.cpu.x86_rep_stosb_threshold=1000000000:glibc.cpu.x86_rep_movsb_threshold=1000000000"


def restart(node: Node, profile: str, *options: str) -> None:
    """The Nth dump is written to PROFILE.N. Does not wait for the node."""
    node.kill(signal.SIGTERM)
    node.sandbox = ["valgrind", "--tool=callgrind", "--fair-sched=yes", f"--callgrind-out-file={profile}", f"--vgdb-prefix={node.dir}/vgdb", *options]
    node.environment["GLIBC_TUNABLES"] = NO_REP
    node.start(wait=False)


def control(node: Node, *command: str) -> None:
    """The command "dump" writes the counts since the last "dump" or "zero"."""
    run("vgdb", f"--vgdb-prefix={node.dir}/vgdb", f"--pid={node.process.pid}", "--max-invoke-ms=0", *command)


def total(profile: str | Path) -> int:
    return int(Path(profile).read_text(encoding="utf-8").rpartition("\ntotals:")[2].split()[0])
