"""A user of the web page, who finds controls by their visible text and operates them with real mouse and keyboard events."""

import json
import os
import subprocess
from functools import cache
from pathlib import Path

TOP = "(['#consent[open]', '#question[open]', '#panel[open]', 'body'].map((one) => document.querySelector(one)).find(Boolean))"
KEY_CODES = {"Tab": 9, "Enter": 13, "Escape": 27, " ": 32, "/": 191}
SHIFT = 8
ROOT = Path(__file__).resolve().parents[2]
# Results for the elements that pass would take most of the time.
AXE_RUN = """axe.run(document.querySelector('dialog[open]') ? %s : document, {resultTypes: ['violations'], preload: false}).then((found) =>
    found.violations.filter((one) => ['serious', 'critical'].includes(one.impact)).map((one) =>
        `${one.id}: ${one.nodes[0].html.slice(0, 200)}: ${one.nodes[0].failureSummary}`))""" % TOP


@cache
def axe_source():
    subprocess.run([ROOT / "tests/npm/install"], check=True)
    return (ROOT / "build/npm/node_modules/axe-core/axe.min.js").read_text()


class User:
    def __init__(self, browser):
        self.browser = browser

    def sign_in(self, node, token):
        self.browser.open("about:blank")
        self.browser.wait("the empty page", "location.href === 'about:blank'")
        self.browser.open(f"https://{node.ip}:7443/#token={token}")
        self.browser.wait("the page", "typeof seen !== 'undefined' && Boolean(seen.me && seen.images && seen.objects.pools)")

    def settle(self):
        self.browser.wait_for_redraw()

    def visit(self, fragment):
        self.navigate(f"location.hash = {json.dumps(fragment)}")

    def go_back(self):
        self.navigate("history.back()")

    def navigate(self, statement):
        self.browser.js(f"new Promise((done) => {{ addEventListener('hashchange', () => done(), {{once: true}}); {statement}; }})")
        self.settle()

    def reload(self):
        with self.browser.navigation():
            self.browser.call("Page.reload")
        self.browser.wait("the reloaded page", "Boolean(document.querySelector('main'))")

    def listed(self):
        """The hosts in the list of machines, once the node has answered for the current view."""
        return self.browser.wait("the list", """document.querySelector('#machine-list[aria-busy=false]') &&
            [[...document.querySelectorAll('#machine-rows .name')].map((one) => one.innerText)]""")[0]

    def click(self, label, shift=False):
        """Waits until the control is enabled, nothing covers it, and no list that could move it is being loaded."""
        x, y = self.browser.wait(f"the control '{label}'", f"""(() => {{
            const label = {json.dumps(label)}, found = [...{TOP}.querySelectorAll('button, a, summary, input')].findLast((one) =>
                [one.textContent, one.ariaLabel, one.name, one.getAttribute('href')?.split('?')[0]].includes(label) && !one.disabled &&
                !one.closest('dialog:not([open])'));
            found?.scrollIntoView({{block: 'center'}});
            if (document.querySelector('[aria-busy=true]'))
                return false;
            const box = found?.getClientRects()[0], at = box && [box.x + box.width / 2, box.y + box.height / 2];
            return at && found.contains(document.elementFromPoint(...at)) && at;
        }})()""")
        for kind in ("mousePressed", "mouseReleased"):
            self.browser.call("Input.dispatchMouseEvent", type=kind, x=x, y=y, button="left", clickCount=1, modifiers=SHIFT if shift else 0)
        self.settle()

    def press(self, key):
        text = {"Enter": "\r"}.get(key, key if len(key) == 1 else "")
        self.browser.call("Input.dispatchKeyEvent", type="keyDown", key=key, text=text, windowsVirtualKeyCode=KEY_CODES[key])
        self.browser.call("Input.dispatchKeyEvent", type="keyUp", key=key, windowsVirtualKeyCode=KEY_CODES[key])
        self.settle()

    def type(self, text):
        self.browser.call("Input.insertText", text=text)
        self.settle()

    def control(self, name):
        found = f"{TOP}.querySelector('[name=\"{name}\"]')"
        self.browser.wait(f"the field {name}", f"{found}?.checkVisibility()")
        return found

    def fill(self, values):
        for name, value in values.items():
            found = self.control(name)
            if isinstance(value, Path):
                element = self.browser.call("Runtime.evaluate", expression=found)["result"]["objectId"]
                self.browser.call("DOM.setFileInputFiles", files=[str(value)], objectId=element)
            elif self.browser.js(f"{found}.tagName") == "SELECT":
                self.browser.js(f"{found}.value = {json.dumps(value)}; {found}.dispatchEvent(new Event('input'))")
            else:
                self.browser.js(f"{found}.focus(); {found}.select(); document.execCommand('delete')")
                self.type(value)
            self.settle()

    def sees(self, *texts):
        """Returns the text of the dialog on top, or else of the page."""
        return self.browser.wait(f"the texts {texts}", f"{json.dumps(texts)}.every((text) => {TOP}.innerText.includes(text)) && {TOP}.innerText")

    def flaw(self, name):
        """Waits for an error beside the field, which must be in view, and returns it with the buttons that follow it."""
        return self.browser.wait(f"an error beside {name}", f"""(() => {{
            const field = {self.control(name)}.closest('label, fieldset');
            const note = field.querySelector('small.bad'), box = note?.getBoundingClientRect();
            return box && note.contains(document.elementFromPoint(box.x + 2, box.y + 2)) && field.innerText;
        }})()""")

    def choices(self, name):
        return self.browser.js(f"[...{self.control(name + '.choose')}.options].map((one) => one.value).slice(1)")

    def value(self, name):
        return self.browser.js(f"{self.control(name)}.value")

    def search(self, text):
        self.browser.js("document.getElementById('find').focus(); document.getElementById('find').select()")
        self.type(text)

    def finished(self, title, state="done", timeout=120):
        """Waits for a notice or a task to end, dismisses it, and returns its text."""
        found = f"[...document.querySelectorAll('.works > li:not(.running)')].find((one) => one.textContent.includes({json.dumps(title)}))"
        ended, text = self.browser.wait(title, f"{found} && [{found}.className, {found}.innerText]", timeout)
        assert ended == state, text
        self.browser.js(f"{found}?.querySelector('.top > button:last-child').click()")
        self.settle()
        return text

    def picture(self, name):
        """Checks that nothing is wider than the window, and adds the serious findings of axe-core to the browser's complaints.
        Saves a screenshot if PXE_PICTURES names a directory."""
        self.settle()
        # A list is dimmed while it loads, which lowers its contrast.
        self.browser.wait("the lists", """!document.querySelector('[aria-busy=true] .inventory')""")
        too_wide = self.browser.js(f"""[document.documentElement, {TOP}].filter((one) => one.scrollWidth > one.clientWidth).map((one) => [
            one.tagName, one.scrollWidth, one.clientWidth,
            [...one.querySelectorAll('*')].find((part) => part.getBoundingClientRect().right > one.clientWidth)?.outerHTML.slice(0, 200)])""")
        assert not too_wide, f"{name}: {too_wide}"
        if "PXE_PICTURES" in os.environ:
            self.browser.picture(Path(os.environ["PXE_PICTURES"]) / f"{name}.png")
        if self.browser.js("typeof axe") == "undefined":
            self.browser.call("Runtime.evaluate", expression=axe_source())
        self.browser.complaints += [f"{name}: {text}" for text in self.browser.js(AXE_RUN)]
