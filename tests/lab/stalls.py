"""How long the host and the nodes' event loops stalled. A failed test prints it to help the diagnosis, and still fails."""

import threading
import time

STEP_S = 0.1


class HostStalls:
    """A thread that measures by how much its sleeps overrun."""

    def __init__(self):
        self.longest_s = 0.0
        threading.Thread(target=self.measure, daemon=True).start()

    def measure(self):
        while True:
            began = time.monotonic()
            time.sleep(STEP_S)
            self.longest_s = max(self.longest_s, time.monotonic() - began - STEP_S)

    def reset(self):
        self.longest_s = 0.0


def report(host, nodes):
    lines = [f"host: {host.longest_s * 1000:.0f} ms during this test"]
    for node in nodes:
        status = node.own_status() or {}
        longest = [row["value"] for row in status.get("counters", []) if row["name"] == "loop_longest_turn_ms"]
        lines.append(f"{node.name}: {longest[0]} ms in the last minute" if longest else f"{node.name}: not known")
    return "\n".join(lines)
