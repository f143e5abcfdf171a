#!/usr/bin/env python3
"""Runs the demo, and saves its web page as the picture of the README and the manual. It needs Chromium, and what deploy/demo has built.

    sudo deploy/demo && sudo tests/docs_picture.py build/demo
"""

import argparse
import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
sys.path[:0] = [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]
import demo  # noqa: E402
from browser import Browser  # noqa: E402
from lab import Lab, remove, wait_for  # noqa: E402

PICTURE = ROOT / "deploy" / "docs" / "page.png"
WIDTH, HEIGHT = 1280, 760
SHOWS_RESULT = "['is healthy', 'db1'].every((text) => document.body?.innerText.includes(text))"


def photograph(lab: Lab) -> None:
    node = lab.nodes[0]
    token = node.pxectl("key", "add", "picture", "--role", "operator").stdout.split()[0]
    client = lab.client("browser", "52:54:00:78:00:ff")
    demo.must_lease(client, "the browser's host")
    url = f"https://{node.ip}:7443/"
    wait_for("the web page", lambda: client.run("curl", "-sk", "-m", "2", url, check=False).returncode == 0)
    with Browser(client.isolated, client.dir, "--ignore-certificate-errors", "--hide-scrollbars") as browser:
        browser.look(WIDTH, HEIGHT)
        browser.open(f"{url}#token={token}")
        browser.wait("a healthy cluster and the demo's boots", SHOWS_RESULT)
        browser.wait_for_redraw()
        browser.picture(PICTURE)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=Path)
    build = parser.parse_args().build.resolve()
    name = f"pxp{os.getpid()}"
    try:
        lab = Lab(name, nodes=3, build=build)
        lab.up()
        demo.play(lab, ROOT / "build" / "guest", demo.Summary())
        photograph(lab)
    finally:
        remove(name)
    print(f"wrote {PICTURE.relative_to(ROOT)}")


if __name__ == "__main__":
    main()
