#!/usr/bin/python3
"""A program that takes webhooks, and checks who sends them by the lines of deploy/docs/webhooks.md: each request becomes a line of JSON.

    webhook_receiver.py PORT SECRET FILE

It refuses all as long as FILE.refuse exists, and takes 3 s for each answer while FILE.slow does. FILE.refuse may contain the
status and a Retry-After; each refused request is a line of FILE.refused."""

import json
import re
import socket
import sys
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "deploy" / "docs" / "webhooks.md"
PORT, SECRET, FILE = int(sys.argv[1]), sys.argv[2], Path(sys.argv[3])
names: dict = {}
exec(re.search(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.S).group(1), names)  # type: ignore[union-attr]


class Receiver(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        if FILE.with_suffix(".slow").exists():
            FILE.with_suffix(".asked").touch()
            time.sleep(3)
        try:
            status, _, retry_after = (FILE.with_suffix(".refuse").read_text(encoding="utf-8") or "503").partition(" ")
            with open(FILE.with_suffix(".refused"), "a", encoding="utf-8") as out:
                out.write(status + "\n")
        except FileNotFoundError:
            status, retry_after = "204", ""
            line = {"id": self.headers["webhook-id"], "genuine": names["is_genuine"](SECRET, self.headers, body),
                    "forged": names["is_genuine"](SECRET, self.headers, body + b" "), "event": json.loads(body)}
            with open(FILE, "a", encoding="utf-8") as out:
                out.write(json.dumps(line) + "\n")
        self.send_response(int(status))
        if retry_after:
            self.send_header("Retry-After", retry_after)
        self.send_header("Content-Length", "0")
        self.end_headers()


ThreadingHTTPServer.address_family = socket.AF_INET6  # takes IPv4, too
ThreadingHTTPServer(("", PORT), Receiver).serve_forever()
