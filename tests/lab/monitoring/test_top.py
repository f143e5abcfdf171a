"""`pxectl top` on a terminal: what a person sees while a machine boots and a node dies, and how the terminal is left."""

import fcntl
import os
import pty
import re
import select
import shlex
import signal
import struct
import termios
import time

import pytest
from conftest import GUEST

from lab import PATIENCE, wait_for

pytestmark = pytest.mark.full
PROFILE = ["--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--own-ipxe", "yes", "--args",
           "console=ttyS0 quiet phone={{base_url}}/phone-home/{{mac}}"]
MAC = "52:54:00:72:00:01"
ESCAPE = re.compile(r"\x1b\[(\??[0-9;]*)([A-Za-z])")


class Terminal:
    """A program on a terminal of its own, and what that shows."""

    def __init__(self, node, *words, rows=24, cols=80, shell=False, **environment):
        self.master, self.slave = pty.openpty()
        self.resize(rows, cols)
        self.before = termios.tcgetattr(self.slave)
        self.said = ""
        self.lines = {}
        program = ["ip", "netns", "exec", node.ns, str(node.bin / "ctl" / "pxectl"), "--dir", str(node.conf), *words]
        self.command = shlex.join(program)
        self.pid = os.fork()
        if self.pid == 0:
            self.take()
            program = ["bash", "--norc", "--noprofile", "--noediting"] if shell else program
            os.execvpe(program[0], program, {**os.environ, "TERM": "xterm", "LC_ALL": "C.UTF-8", **environment})

    def take(self):
        """It is the terminal of this process now."""
        os.setsid()
        fcntl.ioctl(self.slave, termios.TIOCSCTTY, 0)
        for fd in range(3):
            os.dup2(self.slave, fd)

    def resize(self, rows, cols):
        fcntl.ioctl(self.slave, termios.TIOCSWINSZ, struct.pack("HHHH", rows, cols, 0, 0))

    def press(self, keys):
        self.pressed = len(self.said)
        os.write(self.master, keys.encode())

    def read(self):
        """Take up what came; only what top sends is understood."""
        came = b""
        while select.select([self.master], [], [], 0.05)[0]:
            came += os.read(self.master, 65536)
        text = came.decode(errors="replace")
        self.said += text
        row, at = 0, 0
        for found in ESCAPE.finditer(text):
            self.lines[row] = self.lines.get(row, "") + text[at:found.start()]
            at = found.end()
            if found[2] == "J":
                self.lines = {}
            elif found[2] == "H":
                row = int(found[1].split(";")[0])
                self.lines[row] = ""
        return "\n".join(self.lines.get(number, "").rstrip() for number in range(1, max(self.lines, default=0) + 1))

    def wait_for(self, pattern, timeout=PATIENCE):
        def seen():
            return re.search(pattern, self.read(), re.M)
        try:
            return wait_for(f"'{pattern}' on the terminal", seen, timeout)
        except Exception as error:
            raise AssertionError(f"{error}\n{self.read()}") from error

    def hear(self, pattern):
        """Wait for what a shell says, after the last keys."""
        def said():
            self.read()
            return re.search(pattern, self.said[self.pressed:])
        return wait_for(f"'{pattern}' from the shell", said)

    def end(self):
        """Its exit status, once it has ended; the terminal must be as it was."""
        for _ in range(100):
            self.read()
            pid, status = os.waitpid(self.pid, os.WNOHANG)
            if pid != 0:
                break
            time.sleep(0.1)
        else:
            os.kill(self.pid, signal.SIGKILL)
            os.waitpid(self.pid, 0)
            raise AssertionError("it did not end")
        self.read()
        after = termios.tcgetattr(self.slave)
        os.close(self.master)
        os.close(self.slave)
        assert after == self.before
        return os.waitstatus_to_exitcode(status)


@pytest.fixture(scope="module")
def images(lab):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "service=10.77.0.50")
    node.pxectl("image", "add-loaders", "ipxe", timeout=120)
    node.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img", timeout=120)
    node.pxectl("profile", "add", "tiny", *PROFILE)
    node.pxectl("subnet", "set", "lab", "--profile", "tiny")
    node.pxectl("host", "add", "web1", "--mac", MAC)
    return lab


@pytest.mark.vm
def test_a_boot_and_the_death_of_the_node_that_answers_are_seen_as_they_happen(healthy, images):
    top = Terminal(healthy.nodes[0], "top")
    machine = healthy.machine("t1", MAC, "bios")
    try:
        answers = top.wait_for(r"^● lab is healthy\. All 3 nodes are serving\. +(pxe\d)  \d\d:\d\d:\d\d$")[1]
        top.wait_for(r"^● pxe\d +serving +10\.77\.0\.50 ")
        machine.start()
        top.wait_for(r"^  \d\d:\d\d  web1 .*▄ .*pxe\d .*kernel, ", 120)
        victim = next(node for node in healthy.nodes if node.name == answers)
        victim.kill(signal.SIGKILL)
        top.wait_for(rf"^! {answers} stopped responding at [\d:]+; now connected to pxe\d\.$")
        top.wait_for(rf"^! lab is degraded: node {answers} is down for ")
        top.wait_for(r"^  \d\d:\d\d  web1 .*▄ .*up after \d+ s$", 300)
        top.press("j\r")
        top.wait_for(r"^ +[\d.]+ s  pxe\d +TFTP done  ipxe/undionly\.kpxe ")
        top.press("G")
        top.wait_for(r"^  option        broadcast-address=10\.77\.0\.255 \(subnet lab\)$")
        top.press("kkk")
        top.wait_for(r"^  profile       tiny \(subnet lab\)$")
        top.press("\033")
        top.wait_for(r"^> \d\d:\d\d  web1 ")
        top.resize(40, 132)
        top.wait_for(r"^  Node .* Disk free$")
        top.press("?")
        top.wait_for(r"^  pxectl top: the cluster, live$")
        top.press("q")
        assert top.end() == 0
        assert top.said.endswith("\033[?1049l")
    finally:
        machine.stop()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT, signal.SIGABRT])
def test_the_terminal_is_given_back_when_a_signal_ends_it(healthy, number):
    top = Terminal(healthy.nodes[1], "top", NO_COLOR="1")
    top.wait_for(r"lab is healthy")
    assert not re.search(r"\x1b\[[0-9;]*3\dm", top.said)
    if number == signal.SIGINT:
        top.press("\x03")
    else:
        os.kill(top.pid, number)
    assert top.end() == -number
    assert top.said.endswith("\033[?1049l")


def test_the_shell_has_its_terminal_while_top_is_stopped(healthy):
    shell = Terminal(healthy.nodes[1], "top", shell=True)
    shell.press(f"{shell.command}\n")
    shell.wait_for(r"^● lab is healthy")
    for _ in range(2):
        shell.press("\x1a")
        shell.hear(r"\x1b\[\?1049l\s+\[1\]\+ +Stopped")
        shell.press("stty -a\n")
        shell.hear(r" icanon .*echo ")
        shell.lines = {}
        shell.press("fg\n")
        shell.wait_for(r"^● lab is healthy[^$]*^  q quit ")
    shell.press("q")
    shell.hear(r"\x1b\[\?1049l[^\x1b]*[#$] $")
    shell.press("exit\n")
    assert shell.end() == 0


def test_where_nobody_could_let_it_go_on_it_is_not_stopped(healthy):
    top = Terminal(healthy.nodes[1], "top")
    top.wait_for(r"^● lab is healthy")
    top.lines = {}
    top.press("\x1a")
    top.wait_for(r"^● lab is healthy[^$]*^  q quit ")
    top.press("q")
    assert top.end() == 0


def test_it_goes_on_when_a_node_hangs_and_keeps_its_connection(healthy):
    top = Terminal(healthy.nodes[0], "top")
    answers = top.wait_for(r"^● lab is healthy\. .* (pxe\d)  \d\d:\d\d:\d\d$")[1]
    victim = next(node for node in healthy.nodes if node.name == answers)
    victim.kill(signal.SIGSTOP)
    try:
        top.wait_for(rf"^! {answers} stopped responding at [\d:]+; now connected to pxe\d\.$")
    finally:
        victim.kill(signal.SIGCONT)
    top.press("q")
    assert top.end() == 0


def test_where_no_screen_can_be_drawn_a_line_says_what_to_do(healthy):
    top = Terminal(healthy.nodes[0], "top", TERM="dumb")
    assert top.end() == 2
    assert "TERM=dumb" in top.said and "pxectl status" in top.said and "\033[?" not in top.said
    ended = healthy.nodes[0].pxectl("top", check=False)
    assert ended.returncode == 2 and "top requires a terminal" in ended.stderr
