"""Connects the lab's router to this host's networks through slirp4netns, which changes none of the host's routes or firewall rules."""

import contextlib
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from lab import Lab, LabError, run, spawn, wait_for

DNS = "10.0.2.3"  # slirp4netns forwards its queries to this host's resolver
MASQUERADE = "table ip uplink { chain out { type nat hook postrouting priority 100; oifname up0 masquerade; }; }"


def on_router(lab: Lab) -> list[str]:
    """Returns the words that run a command on the router. This host's own name server may be on its loopback."""
    resolver = lab.dir / "resolv.conf"
    resolver.write_text(f"nameserver {DNS}\n", encoding="ascii")
    script = '[ ! -e /etc/resolv.conf ] || mount --bind "$0" /etc/resolv.conf; exec "$@"'
    return ["ip", "netns", "exec", f"{lab.name}-gw", "unshare", "--mount", "sh", "-ec", script, str(resolver)]


@contextlib.contextmanager
def connected(lab: Lab, log: Path) -> Iterator[None]:
    """Machines reach neither this host's loopback nor a cloud's metadata service, which cloud-init would obey."""
    if shutil.which("slirp4netns") is None:
        raise LabError("slirp4netns is not installed: run sudo deploy/install try")
    router = f"{lab.name}-gw"
    run("ip", "-n", router, "route", "add", "unreachable", "169.254.0.0/16")
    run("ip", "netns", "exec", router, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    run("ip", "netns", "exec", router, "nft", MASQUERADE)
    with log.open("wb") as output:
        # It exits when its input is closed, so also if this process is killed.
        slirp = spawn(["slirp4netns", "--configure", "--disable-host-loopback", "--exit-fd=0", "--netns-type=path", f"/run/netns/{router}", "up0"],
                      stdin=subprocess.PIPE, stdout=output, stderr=output)
    try:
        wait_for("the uplink", lambda: slirp.poll() is not None or run("ip", "-n", router, "route", "show", "default").stdout)
        if slirp.poll() is not None:
            raise LabError(f"slirp4netns has failed: see {log}")
        yield
    finally:
        slirp.kill()
        slirp.wait()
