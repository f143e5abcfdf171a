"""Every command on a terminal of 80 and of 120 columns shows all that it prints to a pipe."""

import fcntl
import json
import os
import pty
import re
import struct
import subprocess
import termios
import unicodedata

import pytest
from test_json import tour  # noqa: F401 (a fixture)

WIDTHS = 80, 120
LONGEST_WORD = 43  # a table may break a longer one
HEADER = re.compile(r" *[A-Z][A-Z0-9/s]*( +[A-Z][A-Z0-9/s]*)+")
LONG_NAME = "a-host-in-the-third-rack-of-the-second-row-of-the-northern-hall"
SENTENCE = "the 磁盘 of the cafe\u0301 " * 30 + "x" * 200 + " finally"
# These commands run before a step of the tour, so that its table has long values.
POPULATE = {
    "host list": [["host", "add", LONG_NAME, "--mac", "52:54:00:0a:00:07", "--group", "rack", "--profile", "tiny", "--ip", "auto"]],
    "boot explain n1": [["host", "set", "n1", "--profile", "tiny", "--more-args", SENTENCE]],
}


def columns_of(line):
    return sum(0 if unicodedata.combining(one) else 2 if unicodedata.east_asian_width(one) in "WF" else 1 for one in line)


def on_terminal(command, columns, environment):
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, columns, 0, 0))
    shown = b""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=theirs, stderr=subprocess.DEVNULL, env=environment):
        os.close(theirs)
        try:
            while chunk := os.read(ours, 65536):
                shown += chunk
        except OSError:  # the command has closed the terminal
            pass
    os.close(ours)
    return shown.decode().replace("\r\n", "\n")


def lasting_words(text):
    """Leaves out empty cells, and the counters and ages that change from one run to the next."""
    return {word for word in text.split() if not re.fullmatch(r"-|\d+(\.\d+)?[a-z%]*[,)]?", word)}


def is_shown(word, screen):
    characters = iter(screen)
    return word in screen if columns_of(word) <= LONGEST_WORD else all(one in characters for one in word)


def table_lines(screen):
    for paragraph in screen.split("\n\n"):
        lines = [line for line in paragraph.splitlines() if not line.startswith(("!", "FAILOVER"))]  # the notes of `status` follow its table
        yield from next((lines[number:] for number, line in enumerate(lines) if HEADER.fullmatch(line)), [])


def flaws_of(before, screens, after):
    for columns, screen in screens.items():
        if lost := [word for word in lasting_words(before) & lasting_words(after) if not is_shown(word, screen)]:
            yield f"{columns} columns lack {lost}:\n{screen}"
        if any(columns_of(line) > columns for line in table_lines(screen)):
            yield f"a table is wider than {columns} columns:\n{screen}"


@pytest.mark.full
def test_a_terminal_shows_all_that_a_pipe_gets(tmp_path, tour):  # noqa: F811
    flaws, wrapped = [], {}
    environment = {**os.environ, "XDG_CONFIG_HOME": str(tmp_path), "LC_ALL": "C"}
    report = tmp_path / "report"
    for step, node, command_words in tour.commands():
        for words in POPULATE.get(step[0], []):
            node.pxectl("--yes", *words)
        words = ["--yes", *command_words]
        before = node.pxectl("--report", report, *words, check=False, input="", env=environment).stdout
        for part in map(json.loads, report.read_text().splitlines()):
            tour.remember(part)
        if step[0].startswith("cluster token create"):
            assert tour.values.get("token") == before.split()[0]
        # Narrow output cannot be cut, so most changes need not be repeated.
        if all(columns_of(line) <= min(WIDTHS) for line in before.splitlines()):
            continue
        command = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, *words]
        screens = {columns: on_terminal(command, columns, environment) for columns in WIDTHS}
        after = node.pxectl(*words, check=False, input="", env=environment).stdout
        flaws += [f"{step[0]}: {flaw}" for flaw in flaws_of(before, screens, after)]
        if any(table_lines(screens[80])):
            wrapped[step[0]] = screens[80]
    print(*wrapped.values(), sep="\n")
    assert not flaws, "\n".join(flaws)
    assert {"host list", "boot explain n1", "audit list", "option list"} <= set(wrapped)
    assert wrapped["boot explain n1"].count("磁盘") >= 30 and "finally" in wrapped["boot explain n1"]
