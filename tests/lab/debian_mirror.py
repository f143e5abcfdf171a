"""A Debian mirror on the lab's segment. It forwards to the mirror that this host's apt uses."""

import ctypes
import http.server
import shutil
import threading
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from lab import PATIENCE, PREFIX, run

ADDRESS = f"{PREFIX}.1"
CLONE_NEWNET = 0x40000000


def upstream():
    """The URL of the archive from which apt gets this release's main component."""
    return run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Label: Debian", "Component: main").stdout.split()[0]


class Forward(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path.removeprefix("/debian/").lstrip("/")
        try:
            with urllib.request.urlopen(self.server.upstream + path, timeout=PATIENCE) as answer:
                self.send_response(200)
                if answer.length is not None:
                    self.send_header("Content-Length", str(answer.length))
                self.end_headers()
                shutil.copyfileobj(answer, self.wfile)
        except urllib.error.HTTPError as error:
            if path.startswith("pool/"):
                self.server.missing.append(path.rsplit("/", 1)[1])
            self.send_error(error.code)

    def log_message(self, *_):
        pass


class Mirror:
    """Serves http://ADDRESS/debian/ inside a `with` block. `missing` lists the packages that the upstream mirror did not have."""

    def __init__(self, lab, handler=Forward):
        def listen():  # a socket stays in the namespace of the thread that made it
            with open(f"/run/netns/{lab.name}-gw") as namespace:
                if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
                    raise OSError(ctypes.get_errno(), "setns")
            return http.server.ThreadingHTTPServer((ADDRESS, 80), handler)
        with ThreadPoolExecutor(1) as thread:
            self.server = thread.submit(listen).result()
        self.server.upstream = upstream()
        self.missing = self.server.missing = []

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
