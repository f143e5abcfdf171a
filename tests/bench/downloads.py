#!/usr/bin/python3
"""What the takeover of HTTP downloads costs: their pause, the new owner's memory, and throughput without any fault.

usage: sudo PXE_BUILD=DIR /usr/bin/python3 tests/bench/downloads.py [--what pause,throughput] [--count 1000] [--rate 100mbit] [--rounds 3]

pause: COUNT downloads share four ports of RATE, whose queues overflow, and their node loses power. A download's pause lasts from the moment when
the address is on the next node until its next byte. The sockets' memory includes the file's pages, once for each socket that refers to them.
throughput: 16 clients load files of several sizes from a service address, with http-takeover on and off in turn.
"""

import argparse
import contextlib
import json
import math
import re
import resource
import selectors
import statistics
import sys
import threading
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "lab"))
import search_path  # noqa: E402,F401

from continuation import SERVICE, Connection, cluster, covered, lost, new_machine, push  # noqa: E402
from lab import Lab, Node, wait_for  # noqa: E402
from test_service import holder  # noqa: E402


def read_all(connections: list[Connection], arrivals: list[list[float]], stop: threading.Event) -> None:
    with selectors.DefaultSelector() as selector:
        for connection, times in zip(connections, arrivals):
            selector.register(connection.socket, selectors.EVENT_READ, (connection.socket, times))
        while not stop.wait(0.02):
            for key, _ in selector.select(0):
                try:
                    if key.data[0].recv(1 << 20):
                        key.data[1].append(time.monotonic())
                except ConnectionResetError:
                    selector.unregister(key.fileobj)
                    key.data[1].append(math.inf)


def loop_seconds(node: Node) -> list[float]:
    """How long the event loop has run, and how long it has waited for a processor."""
    assert node.process is not None
    return [int(word) / 1e9 for word in Path(f"/proc/{node.process.pid}/schedstat").read_text().split()[:2]]


def measure_pause(lab: Lab, count: int, rate: str) -> None:
    machines = [new_machine(lab) for _ in range(4)]
    arrivals: list[list[float]] = [[] for _ in range(count)]
    stop = threading.Event()
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(Connection(machines[number % 4])) for number in range(count)]
        for connection in connections:
            connection.send("os/first")
        covered(lab, count)
        for machine in machines:
            lab.limit_rate(machine.name, rate)
        reader = threading.Thread(target=read_all, args=(connections, arrivals, stop))
        reader.start()
        stack.callback(reader.join)
        stack.callback(stop.set)
        wait_for("all to begin", lambda: all(arrivals))
        old = covered(lab, count)
        term = int(lab.leader().status()["term"]) + (old is lab.leader())
        before = {node.name: loop_seconds(node) for node in lab.nodes}
        with lost(lab, old, "power"):
            silent = time.monotonic() + 1
            new = holder(lab, SERVICE, other_than=old)
            moved = time.monotonic()
            wait_for("all to continue", lambda: all(times[-1] > silent for times in arrivals))
            pauses = [next(at for at in times if at > silent) - moved for times in arrivals]
            ran, waited = (now - then for now, then in zip(loop_seconds(new), before[new.name]))
            print(f"the event loop ran for {ran:.2f} s, and waited {waited:.2f} s for a processor")
            sockets = sum(map(int, re.findall(r",w(\d+)", new.exec("ss", "-Htmn", "state", "established", "sport", "80").stdout)))
            print(f"{count} downloads: median pause {statistics.median(pauses):.2f} s, longest {max(pauses):.2f} s, "
                  f"{sum(pause > 2 for pause in pauses)} above 2 s; pxed {new.memory_bytes('VmHWM') / 1e6:.0f} MB, sockets {sockets / 1e6:.0f} MB; "
                  f"longest iteration {new.counters()['loop_longest_turn_ms']} ms; {int(new.status()['term']) - term} needless elections", flush=True)
            if resets := sum(times[-1] == math.inf for times in arrivals):
                print(f"{resets} WERE RESET", *(node.tail(25) for node in lab.nodes), sep="\n")
    lab.wait_equal()


def measure_throughput(lab: Lab, rounds: int) -> None:
    machine = new_machine(lab)
    sizes = (4 << 10, 1 << 20, 64 << 20)
    push(lab, "sizes", {str(size): bytes(size) for size in sizes})
    for size in sizes:
        rates: dict[str, list[float]] = {"yes": [], "no": []}
        for setting in list(rates) * rounds:
            lab.nodes[0].pxectl("cluster", "set", f"http-takeover={setting}")
            row = json.loads(machine.run(lab.bin / "tests/storm/pxe_getters", "--server", SERVICE, "--port", 80, "--path", f"/sizes/{size}",
                                         "--clients", 16, "--seconds", 3).stdout)
            rates[setting].append(row["bytes"] / row["seconds"] / 1e6)
        on, off = statistics.median(rates["yes"]), statistics.median(rates["no"])
        print(f"{size >> 10:6} KiB: {on:.0f} MB/s with takeover, {off:.0f} without ({on / off - 1:+.1%})", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("--what", default="pause,throughput")
    parser.add_argument("--count", type=int, default=1000)
    parser.add_argument("--rate", default="100mbit")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with cluster() as lab:
        holder(lab, SERVICE)
        for _ in range(options.rounds if "pause" in options.what else 0):
            measure_pause(lab, options.count, options.rate)
        if "throughput" in options.what:
            measure_throughput(lab, options.rounds)


if __name__ == "__main__":
    main()
