"""Chromium without a screen, on a machine of the lab: spoken to through a pipe (Chrome DevTools Protocol)."""

import base64
import contextlib
import json
import os
import platform
import re
import select
import subprocess
import time
from pathlib import Path
from typing import Any, Callable, Iterator, Optional

import pytest

from lab import run, spawn, wait_for

# Tests inspect these exports of the page's modules as if they were globals.
EXPORTED = ["seen", "talk", "ask", "soon", "nowMs", "errorText", "TABS"]
EXPORTS = """window.exported = new Promise((resolve) => addEventListener("load", resolve)).then(async () => {
    const modules = await Promise.all([...document.querySelectorAll("link[rel=modulepreload]")].map((link) => import(link.href)));
    const all = Object.assign({}, ...modules);
    for (const name of %s)
        window[name] = all[name];
})""" % json.dumps(EXPORTED)


class BrowserError(Exception):
    """The browser, or what runs in it, did not do what was asked."""


class Browser:
    """One tab. words: what runs a command on that machine (lab.Client.isolated); folder: for its files."""

    def __init__(self, words: Callable[..., list[str]], folder: Path, *flags: str) -> None:
        if platform.freedesktop_os_release()["ID"] != "debian":
            pytest.skip("needs Debian's package chromium")
        # Chromium aborts its requests when an address becomes usable.
        wait_for("duplicate address detection", lambda: not run(*words("ip", "-6", "address", "show", "tentative")).stdout)
        theirs_in, self.out = os.pipe()
        self.inward, theirs_out = os.pipe()
        command = words("bash", "-c", f'exec 3<&{theirs_in} 4>&{theirs_out}; exec "$@"', "bash", "env", f"HOME={folder}", "chromium", "--headless",
                        "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--disable-background-networking", "--no-proxy-server",
                        "--no-first-run", "--remote-debugging-pipe", f"--user-data-dir={folder}/chromium", *flags, "about:blank")
        with open(folder / "chromium.log", "ab") as log:
            self.process = spawn(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, pass_fds=(theirs_in, theirs_out))
        os.close(theirs_in)
        os.close(theirs_out)
        self.held = b""
        self.number = 0
        self.navigations = 0
        self.session: Optional[str] = None
        self.complaints: list[str] = []  # of the page: exceptions, errors on its console, what its policy refused
        target = next(one for one in self.call("Target.getTargets")["targetInfos"] if one["type"] == "page")
        self.session = self.call("Target.attachToTarget", targetId=target["targetId"], flatten=True)["sessionId"]
        for part in ("Page", "Runtime", "Log"):
            self.call(f"{part}.enable")
        self.call("Page.addScriptToEvaluateOnNewDocument", source=EXPORTS)

    def __enter__(self) -> "Browser":
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def close(self) -> None:
        os.close(self.out)  # it ends by itself then
        try:
            self.process.wait(timeout=20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        os.close(self.inward)

    # ---- messages

    def _read(self, timeout: float) -> dict[str, Any]:
        end = time.monotonic() + timeout
        while b"\0" not in self.held:
            if not select.select([self.inward], [], [], max(0.0, end - time.monotonic()))[0]:
                raise BrowserError(f"no answer within {timeout} s")
            more = os.read(self.inward, 1 << 20)
            if not more:
                raise BrowserError("the browser ended")
            self.held += more
        message, _, self.held = self.held.partition(b"\0")
        return json.loads(message)

    def _note(self, message: dict[str, Any]) -> None:
        params = message.get("params", {})
        if message["method"] == "Page.frameNavigated":
            self.navigations += 1
        if message["method"] == "Runtime.exceptionThrown":
            details = params["exceptionDetails"]
            self.complaints.append(details.get("exception", {}).get("description", details["text"]))
        if message["method"] == "Log.entryAdded" and params["entry"]["level"] == "error":
            self.complaints.append(f"{params['entry']['source']}: {params['entry']['text']}")

    def call(self, method: str, timeout: float = 120, **params: Any) -> dict[str, Any]:
        self.number += 1
        message: dict[str, Any] = {"id": self.number, "method": method, "params": params}
        if self.session:
            message["sessionId"] = self.session
        os.write(self.out, json.dumps(message).encode() + b"\0")
        while True:
            answer = self._read(timeout)
            if answer.get("id") == self.number:
                if "error" in answer:
                    raise BrowserError(f"{method}: {answer['error']['message']}")
                return answer["result"]
            if "method" in answer:
                self._note(answer)

    # ---- the page

    def look(self, width: int, height: int, dark: bool = False) -> None:
        """How large the window is, and whether its user likes it dark."""
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height, deviceScaleFactor=1, mobile=width < 600)
        self.call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark" if dark else "light"}])
        self.wait_for_redraw()

    def wait_for_redraw(self) -> None:
        """The page redraws in the frame after an event, such as a click or a resize."""
        self.js("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")

    def open(self, url: str) -> None:
        done = self.call("Page.navigate", url=url)
        if done.get("errorText"):
            raise BrowserError(f"{url}: {done['errorText']}")

    @contextlib.contextmanager
    def navigation(self, timeout: float = 120) -> Iterator[None]:
        """Waits until the block has replaced the document. An expression that polled for this could fail during the replacement."""
        before = self.navigations
        yield
        while self.navigations == before:
            self._note(self._read(timeout))

    def js(self, text: str) -> Any:
        """The value of an expression; a promise is waited for."""
        if set(re.findall(r"\w+", text)) & set(EXPORTED):  # the page may be drawn before they are set
            self._evaluate("window.exported")
        return self._evaluate(text)

    def _evaluate(self, text: str) -> Any:
        done = self.call("Runtime.evaluate", expression=text, awaitPromise=True, returnByValue=True)
        if "exceptionDetails" in done:
            raise BrowserError(done["exceptionDetails"].get("exception", {}).get("description", text))
        return done["result"].get("value")

    def text(self) -> str:
        return self.js("document.body.innerText")

    def wait(self, what: str, condition: str, timeout: float = 120) -> Any:
        end = time.monotonic() + timeout
        while True:
            value = self.js(condition)
            if value:
                return value
            if time.monotonic() > end:
                raise BrowserError(f"gave up after {timeout} s waiting for {what}; the page says:\n{self.text()}")
            time.sleep(0.1)

    def picture(self, path: Path) -> None:
        path.write_bytes(base64.b64decode(self.call("Page.captureScreenshot", format="png")["data"]))
