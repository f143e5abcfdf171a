"""A failed installation reports the installer's own message. No installer runs here: the logs are made up after their sources."""

import pytest
import yaml
from test_answers import HASH, Target, agama, autoyast
from test_answers_secrets import SECRET, SeededTarget

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

CURTIN, SERVER = "/var/log/installer/curtin-install.log", "/var/log/installer/subiquity-server-debug.log"
STARTED = "curtin: Installation started. (24.0)\nE: of an earlier step\ncurtin: Installation started. (24.0)\n"
FAILED = ("curtin: Installation failed with exception: Unexpected error while running command.\n"
          "Command: ['curtin', 'curthooks']\nExit code: 3\nReason: -\nStdout: all of it again\n        E: again\nStderr: ''\n")
UNKNOWN = "the installer failed, and the cause is not known; see /var/log/installer on the machine"
PROGRAM = "Unexpected error while running command.\nCommand: ['prog', 'x']\nExit code: 1\nReason: -\nStdout: ''\nStderr: %s\n"


def traceback(exception):
    return ("2026-01-01 10:00:00,000 INFO subiquity:1 starting\n2026-01-01 10:00:00,001 ERROR subiquity.server.server:536 top level error\n"
            'Traceback (most recent call last):\n  File "a.py", line 1, in a\n    a()\nKeyError: 1\n\n'
            "During handling of the above exception, another exception occurred:\n\n"
            f'Traceback (most recent call last):\n  File "b.py", line 1, in b\n    raise b\n{exception}\n'
            "2026-01-01 10:00:00,002 DEBUG subiquity.common.errorreport:391 generating crash report\n  more\nlater\n")


def fail_subiquity(machine, logs):
    config = yaml.safe_load(machine.follow("ds=nocloud-net;s=", "user-data"))["autoinstall"]
    for path, text in {"/tmp/install.sh": machine.template("install.sh"), **logs}.items():
        machine.shell.write(path, text)
    assert all(map(machine.shell.script, config["error-commands"]))


def test_subiquity_reports_curtins_error_or_its_own(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "ubuntu", {})
    cases = [
        ({}, UNKNOWN),
        ({CURTIN: STARTED + "Unpacking linux-firmware\n" + FAILED}, UNKNOWN),
        ({CURTIN: STARTED, SERVER: traceback("subiquity.server.autoinstall.AutoinstallError: no $(reboot) & \x1bc disk")},
         "AutoinstallError: no $(reboot) & c disk"),
        ({CURTIN: STARTED + PROGRAM % "mke2fs 1.47.0\n        Device size reported to be zero.\n        " + FAILED},
         "Device size reported to be zero."),
        ({CURTIN: STARTED + "E: Unable to locate package vi\nfinish: FAIL\n" + PROGRAM % "''" + FAILED}, "E: Unable to locate package vi"),
        ({CURTIN: STARTED + PROGRAM % "''" + FAILED}, "prog x failed"),
        ({CURTIN: STARTED + "Traceback:\n  File\nValueError: no room\nno room\n" + FAILED}, "no room"),
        ({CURTIN: STARTED + "curtin: Installation failed with exception: no source\n"}, "no source")]
    for logs, _ in cases:
        fail_subiquity(machine, logs)
    lab.wait_equal()
    assert machine.reports() == [f"failed, {text}" for _, text in cases]


def test_an_error_that_quotes_secrets_is_reported_without_them(lab, client, tmp_path):
    machine = SeededTarget(lab, client, tmp_path, "ubuntu", {"root_password_hash": HASH, "join_token": "swordfish"},
                           *SECRET, "--secret", "join_token").start()
    fail_subiquity(machine, {SERVER: traceback(f"OSError: ['useradd', '-p', '{HASH}'] swordfish http://a/swordfish")})
    assert machine.result()["text"].endswith("failed, OSError: ['useradd', '-p', '...'] ... http://a/...")


def test_a_short_secret_is_removed_only_as_a_whole_word(lab, client, tmp_path):
    machine = SeededTarget(lab, client, tmp_path, "ubuntu", {"root_password_hash": HASH, "join_token": "c*d"},
                           *SECRET, "--secret", "join_token").start()
    fail_subiquity(machine, {SERVER: traceback("c*d ac*de has no disk for 'c*d' c*d")})
    assert machine.result()["text"].endswith("failed, ... ac*de has no disk for '...' ...")


def test_agama_reports_the_first_error_of_its_journal(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "agama", {})
    agama(machine)
    [call] = machine.shell.calls("systemd-run")
    assert call[-1] == "watch"
    machine.shell.write("/watcher", machine.template("agama-disk.sh"))
    machine.shell.write("/stubs/journalctl", "#!/bin/sh\ncat /journal\n")
    cases = [
        ([], None),
        (["agamactl[7]: [ERROR]: manager: Installation error: #<RuntimeError: no room>. Backtrace: [a]"], "RuntimeError: no room"),
        (["agama-autoinstall[8]: Could not load configuration from http://a:80/profile.jsonnet: no product"], "no product"),
        (["agama-autoinstall[8]: Error: Backend responded with code 400 and the following message:", "agama-autoinstall[8]: invalid"], "invalid"),
        (["agama-web-server[9]: Installation failed: 1 task(s) failed", "agama-autoinstall[8]: Error: later"],
         "Installation failed: 1 task(s) failed")]
    for lines, text in cases:
        machine.shell.write("/journal", "".join(f"Jan 01 10:00:00 agama {line}\n" for line in ["agamactl[7]: Error: harmless", *lines]))
        assert machine.shell.run("sh", "/watcher", "watch") == (text is not None)
    lab.wait_equal()
    assert [text for text in machine.reports() if text.startswith("failed")] == [f"failed, {text}" for _, text in cases[1:]]


def test_autoyast_reports_only_the_error_at_which_it_waits(lab, client, tmp_path):
    machine = Target(lab, client, tmp_path, "opensuse", {})
    log, record = "/var/log/YaST2/y2log", "2026-01-01 10:00:00 <{}> install(9) [{}] clients/a.rb(block in main):23 {}\n".format
    machine.shell.write(log, record(3, "Ruby", "harmless") + record(1, "Ruby", "continuing"))
    machine.shell.write("/later", record(3, "Ruby", "Error while configuring partitions.\nTry again.") + record(1, "ui", "a dialog\nopens"))
    # The error follows the watcher's second pause. The fifth pause ends the watcher.
    machine.shell.write("/stubs/sleep", f"#!/bin/sh\necho >>/pauses\ncase $(wc -l </pauses) in 2) cat /later >>{log} ;; 5) rm {log} ;; esac\n")
    autoyast(machine)
    failures = wait_for("the watcher's report", lambda: [text for text in machine.reports() if text.startswith("failed")])
    assert failures == ["failed, Error while configuring partitions. Try again."]
