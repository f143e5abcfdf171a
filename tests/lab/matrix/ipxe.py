"""Runs iPXE scripts: the commands and the syntax that the nodes generate. Any other command is an error of the test."""

import re
import time
from dataclasses import dataclass, field

WITH_VALUE = {"--timeout", "--name", "--default", "--configurator"}


class Exit(Exception):
    """iPXE returns to the firmware."""


class Goto(Exception):
    pass


@dataclass
class Started(Exception):
    """iPXE has handed the machine to a kernel or to a virtual disc."""
    kernel: bytes = b""
    args: str = ""
    initrds: list = field(default_factory=list)  # of (file name in the initramfs or "", content)
    disc: list = field(default_factory=list)  # the URLs of one disc


class Ipxe:
    """fetch(url, timeout_s) returns the content, or None. choice is the menu item that the user selects."""

    def __init__(self, fetch, settings, choice=None):
        self.fetch, self.settings, self.choice = fetch, dict(settings), choice
        self.console, self.items, self.loaded = [], [], Started()

    def expand(self, text):
        return re.sub(r"\$\{([^}]*)\}", lambda match: self.settings.get(match[1], ""), text)

    def run(self, script):
        assert script.startswith("#!ipxe"), script
        lines, at = script.splitlines(), 0
        while at < len(lines):
            line, at = lines[at], at + 1
            try:
                if not line.startswith((":", "#")) and not self.run_line(line):
                    return False
            except Goto as label:
                at = lines.index(f":{label}")
        return True

    def run_line(self, line):
        """As in a shell, except that an empty command succeeds."""
        is_good = True
        parts = ["&&", *re.split(r"(?<= )(&&|\|\|)(?= |$)", line)]
        for operator, command in zip(parts[::2], parts[1::2]):
            if is_good == (operator == "&&"):
                is_good = not command.split() or self.run_command(*map(self.expand, command.split()))
        return is_good

    def run_command(self, name, *words):
        words, options = list(words), {}
        while name != "echo" and words and words[0].startswith("--"):
            option = words.pop(0)
            options[option] = words.pop(0) if option in WITH_VALUE else True
        return getattr(self, f"do_{name}")(options, *words) is not False

    def download(self, options, url):
        return self.fetch(url, int(options.get("--timeout", 0)) // 1000)

    def do_set(self, options, name, *value):
        self.settings[name.partition(":")[0]] = " ".join(value)

    def do_clear(self, options, name):
        self.settings.pop(name, None)

    def do_inc(self, options, name):
        self.settings[name] = str(int(self.settings[name]) + 1)

    def do_iseq(self, options, left, right):
        return left == right

    def do_goto(self, options, label):
        raise Goto(label)

    def do_echo(self, options, *words):
        self.console.append(" ".join(words))

    def do_sleep(self, options, seconds):
        time.sleep(int(seconds))

    def do_exit(self, options, status="0"):
        raise Exit("\n".join(self.console))

    def do_imgfree(self, options):
        self.loaded = Started()

    def do_kernel(self, options, url, *args):
        self.loaded.kernel, self.loaded.args = self.download(options, url), " ".join(args)
        return self.loaded.kernel is not None

    def do_initrd(self, options, url, name=""):
        content = self.download(options, url)
        self.loaded.initrds += [] if content is None else [(name, content)]
        return content is not None

    def do_imgfetch(self, options, url):
        return self.download(options, url) is not None

    def do_boot(self, options):
        raise self.loaded

    def do_chain(self, options, url):
        script = self.download(options, url)
        if script is not None:
            self.run(script.decode())
            self.do_exit(options)  # the nodes chain only with --replace
        return False

    def do_menu(self, options, *title):
        self.items = []

    def do_item(self, options, name, *text):
        self.items.append(name)

    def do_choose(self, options, name):
        assert self.choice in self.items, self.items
        self.settings[name] = self.choice

    def do_sanhook(self, options, *urls):
        self.loaded.disc = list(urls)

    def do_sanboot(self, options):
        raise self.loaded
