"""The ways to lose one node, and to have it back: kill (kill -9), stop (SIGSTOP), power (kill -9 and its cable), cut (its cable),
term (SIGTERM). Outage: to lose all of them."""

import signal
import time

from lab import PATIENCE, LabError

DEATHS = ["kill", "stop", "power", "cut", "term"]


class Loss:
    """A node that is lost from now on, until undo()."""

    def __init__(self, lab, node, death):
        self.lab, self.node, self.death, self.name = lab, node, death, node.name
        self.at = time.monotonic()
        if death in ("power", "cut"):
            lab.sw("ip", "link", "set", node.port, "down")
        if death == "stop":
            node.kill(signal.SIGSTOP)
        elif death == "term":
            node.process.send_signal(signal.SIGTERM)
        elif death in ("kill", "power"):
            node.kill(signal.SIGKILL)

    def undo(self):
        """The node goes on, or is started; it may take a moment to be with the others again."""
        if self.death == "stop":
            self.node.kill(signal.SIGCONT)
        if self.death in ("power", "cut"):
            self.lab.sw("ip", "link", "set", self.node.port, "up")
        if self.death == "term":
            code = self.node.process.wait(timeout=PATIENCE)
            self.node.process = None
            if code != 0:
                raise LabError(f"{self.node.name} ended with exit code {code} after SIGTERM")
        if self.death in ("kill", "power", "term"):
            self.node.start(wait=False)


class Outage:
    """Every node was killed, and started again after some seconds: that is over when this is made."""

    def __init__(self, lab, seconds):
        losses = [Loss(lab, node, "kill") for node in lab.nodes]
        self.node, self.death, self.name, self.at = lab.nodes[0], "all", "all", losses[0].at
        time.sleep(seconds)
        for loss in losses:
            loss.undo()

    def undo(self):
        """Nothing is left to do."""
