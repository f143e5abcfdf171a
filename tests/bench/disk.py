#!/usr/bin/python3
"""Disk images: the agent's write beside curl, zstd and dd, and DHCP's latency while many agents write.

usage: sudo /usr/bin/python3 tests/bench/disk.py [--rounds 3] [--agents 100] [--what write,rack] [--build DIR]

  write  Two images of 4 GiB go to a loop device with direct I/O: the Debian of tests/cloud-image followed by zeros, and its files repeated
         so that there is no hole. Both writers download the same file and flush the disk; only the agent reads it back.
  rack   Agents write an image of 21 MiB to files through one link of 250 Mbit/s, while the nodes lease addresses to 100 new clients a second.
         The agents share this host with the nodes, so they run at the lowest priority on one core, the nodes on the others,
         and the files are in memory.
"""

import argparse
import os
import signal
import sys
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests" / "bench"), str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

import dhcp  # noqa: E402
from disk_images import MIB, load_seed, make_image, outcome, push_placeholder_agent, start_agent  # noqa: E402
from files import Times  # noqa: E402
from https import add_client  # noqa: E402
from lab import Client, Lab, LabError, remove, run  # noqa: E402
from leases import stay_on  # noqa: E402

IMAGE_BYTES = 4 << 30


def arm(lab: Lab, client: Client, number: int, profile: str) -> Path:
    node, mac = lab.nodes[0], f"52:54:00:7e:{1 + number // 256:02x}:{number % 256:02x}"
    node.pxectl("host", "add", f"n{number}", "--mac", mac, check=False)
    node.pxectl("--yes", "boot", "once", f"n{number}", profile)
    return load_seed(client, node, mac)


def check(result: tuple[int, str]) -> str:
    if result[0] != 0:
        raise LabError(result[1])
    return result[1]


def add_images(lab: Lab) -> None:
    raw = lab.dir / "raw"
    run("qemu-img", "convert", "-O", "raw", run(ROOT / "tests" / "cloud-image", timeout=3600).stdout.strip(), raw)
    os.truncate(raw, IMAGE_BYTES)
    lab.nodes[0].pxectl("profile", "add", "sparse", "--disk-image", raw, timeout=900)
    with raw.open("r+b") as file:
        data = b"".join(block for block in iter(lambda: file.read(MIB), b"") if block != bytes(MIB))
        for offset in range(0, IMAGE_BYTES, len(data)):
            file.seek(offset)
            file.write(data[:IMAGE_BYTES - offset])
    lab.nodes[0].pxectl("profile", "add", "dense", "--disk-image", raw, timeout=900)
    raw.unlink()


def bench_write(lab: Lab, client: Client, rounds: int) -> None:
    add_images(lab)
    run("truncate", "-s", "5G", lab.dir / "disk")
    disk = run("losetup", "--find", "--show", "--direct-io=on", lab.dir / "disk").stdout.strip()
    times, memory = Times("s"), Times("MB")
    try:
        for profile in ["sparse", "dense"] * rounds:
            seed = arm(lab, client, 0, profile)
            run("blkdiscard", "--force", disk)
            seconds, kib = check(outcome(start_agent(client, seed, disk, "time", "-f", "%e %M"), 900)).split()[-2:]
            times.add(profile, "pxecluster", float(seconds))
            memory.add(profile, "pxecluster", int(kib) * 1024 / 1e6)
            run("blkdiscard", "--force", disk)
            began = time.monotonic()
            client.run("bash", "-o", "pipefail", "-c", f"curl -fsS --noproxy '*' http://{lab.nodes[0].ip}/{profile}-disk/disk.raw.zst | zstd -d | "
                       f"dd of={disk} bs=4M iflag=fullblock conv=fsync", timeout=900)
            times.add(profile, "curl|zstd|dd", time.monotonic() - began)
    finally:
        run("losetup", "--detach", disk)
    times.show()
    memory.show()


def bench_rack(ours: dhcp.Ours, client: Client, count: int) -> None:
    lab = ours.lab
    lab.nodes[0].pxectl("profile", "add", "small", "--disk-image", make_image(lab.dir / "small.raw"))
    seeds = [arm(lab, client, number, "small") for number in range(count)]
    run("truncate", "-s", "32M", *(seed / "disk" for seed in seeds))
    lab.limit_rate(client.name, "250mbit", burst="256kb", latency="200ms")
    dhcp.WHAT["steady"] = (["--clients", "1000", "--within", "10000"], dhcp.UNLIMITED)
    agents_core, *other_cores = sorted(os.sched_getaffinity(0))
    for pid in [os.getpid(), *ours.pids()]:
        stay_on(other_cores, pid)
    rows = {"idle": ours.measure("steady", 40)}
    os.sched_setaffinity(0, [agents_core])
    agents = [start_agent(client, seed, seed / "disk", nice=19) for seed in seeds]
    os.sched_setaffinity(0, other_cores)
    busy = ours.measure("steady", 40)
    rows[f"{sum(agent.poll() is None for agent in agents)} agents"] = busy
    for agent in agents:
        check(outcome(agent, 900))
    for what, row in rows.items():
        print(f"DHCP, {what}:", ", ".join(f"{key} {row[key]}" for key in ("p50_ms", "p99_ms", "repeated", "failed")))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--agents", type=int, default=100)
    parser.add_argument("--what", default="write,rack")
    parser.add_argument("--build", help="folder with pxed, pxectl and the tests' programs (default build/dev)")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(130))
    try:
        ours = dhcp.Ours(options.build, "pxbdisk")
        client = add_client(ours.lab, 12)
        push_placeholder_agent(ours.lab.nodes[0], ours.lab.dir / "agent")
        if "write" in options.what:
            bench_write(ours.lab, client, options.rounds)
        if "rack" in options.what:
            run("mount", "-t", "tmpfs", "agents", client.dir)
            try:
                bench_rack(ours, client, options.agents)
            finally:
                run("umount", "--lazy", client.dir)
    except LabError as error:
        print(f"bench: {error}", file=sys.stderr)
        return 1
    finally:
        remove("pxbdisk")
    return 0


if __name__ == "__main__":
    sys.exit(main())
