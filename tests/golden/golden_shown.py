"""What is compared: all that pxectl shows of a node's own copy of the state."""

import json
import os
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

from lab import Lab, Node, wait_for  # noqa: E402

BUILD = Path(os.environ.get("PXE_BUILD", ROOT / "build" / "dev"))
KINDS = ("subnet", "pool", "group", "host", "profile", "image", "lease", "machine")


def lab_name() -> str:
    return f"pxold{os.getpid()}"


def recorded_version(lab: Lab) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", (lab.dir / "expect" / "version").read_text())[:3]))


def start_alone(node: Node) -> None:
    """Without the others it has no quorum, and changes nothing: it shows what is on its disk."""
    node.start(wait=False)
    wait_for(f"{node.name} to answer", lambda: node.pxectl("--node", node.name, "status", check=False).returncode in (0, 1, 4))


def shown(node: Node) -> dict:
    """By command."""
    def ask(*words: str) -> dict:
        done = node.pxectl("-o", "json", "--node", node.name, *words, check=False)
        return json.loads(done.stdout) if done.stdout.strip() else {"failed": done.stderr}

    said = {f"{kind} list": ask(kind, "list") for kind in KINDS}
    for host in said["host list"].get("hosts", []):
        boot = ask("boot", "show", host["name"])
        if "failed" not in boot:
            said[f"boot show {host['name']}"] = boot
    said["image show tiny"] = ask("image", "show", "tiny")
    said["cluster info"] = ask("cluster", "info")
    for command in ("secret list", "key list", "audit list", "cluster ca", "cluster ca --machines",
                    "rollout list", "rollout show 1", "rollout show 2", "rollout show 4", "image show by-name"):
        answer = ask(*command.split())
        if "failed" not in answer:  # earlier releases stored no certificate authority or rollout
            said[command] = answer
    said["export"] = {"text": node.pxectl("--node", node.name, "export").stdout}
    return said
