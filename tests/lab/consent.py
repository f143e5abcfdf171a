"""What an operator may expect of every harm."""

import json
import os
import pty
import re


def typed(node, answer, *words):
    """pxectl with a terminal as its standard input."""
    ours, theirs = pty.openpty()
    try:
        os.write(ours, answer)
        return node.pxectl(*words, check=False, stdin=theirs)
    finally:
        os.close(ours)
        os.close(theirs)


def state_of(node):
    boots = node.pxectl("-o", "json", "boot", "show", "*", check=False).stdout
    return node.json("host", "list")["revision"], re.findall(r'"armed_ms": \d+', boots)


def is_refused(node, code, *words):
    """Neither a script nor an operator who answers no changes anything. Returns what the script has seen."""
    before = state_of(node)
    done = node.pxectl("-o", "json", "--quiet", *words, check=False)
    assert done.returncode == 2 and "--yes" in done.stderr, done
    report = json.loads(done.stdout[done.stdout.rfind("\n{") + 1:])
    assert code in [report["confirmation"]["code"], *(warning["code"] for warning in report["warnings"])], done
    assert report["errors"][0]["code"] == "confirmation_required", done
    asked = typed(node, b"n\n", *words)
    assert asked.returncode == 1 and asked.stderr.count("Continue?") == 1, asked
    assert state_of(node) == before
    return done


def needs_consent(node, code, *words):
    """As is_refused(), and then an operator answers yes, once. Returns what that operator has seen."""
    is_refused(node, code, *words)
    done = typed(node, b"y\nn\n", *words)
    assert done.returncode == 0 and done.stderr.count("Continue?") == 1, done
    return done
