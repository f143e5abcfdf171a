"""`pxectl watch` beside a test."""

import contextlib
import subprocess
import tempfile
from pathlib import Path

from lab import PATIENCE, wait_for

PROBE_MAC = "52:54:00:ff:ff:fe"  # its events only show that the watch is subscribed


class Watch:
    def __init__(self, process, out, err):
        self.process, self.out, self.err = process, out, err

    def raw(self):
        return self.out.read_bytes()

    def text(self):
        """The events so far, without those of the probe."""
        return "".join(line for line in self.out.read_text(errors="replace").splitlines(keepends=True) if PROBE_MAC not in line)

    def notes(self):
        return self.err.read_text(errors="replace")

    def wait_for(self, *texts):
        wait_for(f"the watch to show {texts}", lambda: all(text in self.text() for text in texts))


@contextlib.contextmanager
def watching(node, *options):
    """Yields once the watch has printed an event, so it misses none that follows."""
    folder = Path(tempfile.mkdtemp(dir=node.lab.dir))
    with open(folder / "out", "wb") as out, open(folder / "err", "wb") as err:
        process = subprocess.Popen(["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, *options, "watch"],
                                   stdin=subprocess.DEVNULL, stdout=out, stderr=err)
    watch = Watch(process, folder / "out", folder / "err")

    def subscribed():
        assert process.poll() is None, watch.notes()
        node.exec("curl", "-sS", "-o", "/dev/null", f"http://{node.ip}/phone-home/{PROBE_MAC}")
        return PROBE_MAC.encode() in watch.raw()
    try:
        wait_for("the watch to be subscribed", subscribed)
        yield watch
    finally:
        process.terminate()
        process.wait(timeout=PATIENCE)
