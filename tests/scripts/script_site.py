"""The site on which an operator's script runs: one node that a release has set up, a client and a BMC."""

import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from script_chapters import HERE, Step, read_chapter
from script_results import Result, result_of

ROOT = HERE.parents[1]
sys.path += [str(ROOT / "deploy" / "lab"), str(ROOT / "tests" / "lab")]

from controllers import Redfish  # noqa: E402
from lab import PATIENCE, Lab, LabError, run, set_session_priority, wait_for  # noqa: E402

SAVED = ("etc", "data", "work")  # the directories of the node that each chapter gets afresh


class Site:
    """`programs` and `source` are the build and the source tree of the release."""

    def __init__(self, lab: Lab, programs: Path, source: Path) -> None:
        self.lab, self.node, self.release = lab, lab.nodes[0], source
        self.work, self.saved = self.node.dir / "work", lab.dir / "saved"
        self.node.bin, self.source = programs, source
        self.client = lab.client("client", "52:54:00:5c:ff:ff")
        self.bmc = Redfish(lab, "bmc", 20)
        self.new_bmc = self.bmc.state()
        self.log: dict[str, str] = {}  # the steps of the last chapter, with their complete output
        self.consents: set[str] = set()  # the steps to which the changelog adds a consent
        self.work.mkdir()
        lab.form()
        self.release_level = self.level()
        for name, result in self.run_steps(HERE / "setup.steps").items():
            if result["exit"] != 0:
                raise LabError(f"the setup failed at {self.log[name]}")
        self.save()

    def level(self) -> int:
        return int(self.node.json("status")["level"])

    def stop(self) -> None:
        if code := self.node.kill(signal.SIGTERM):
            raise LabError(f"pxed ended with exit code {code}:\n{self.node.tail()}")

    def start(self) -> None:
        self.node.start()
        self.lab.wait_serving()
        wait_for("the API to listen", lambda: self.node.exec("ss", "-Hltn", "sport", "7443").stdout)

    def save(self) -> None:
        self.stop()
        shutil.rmtree(self.saved, ignore_errors=True)
        self.saved.mkdir()
        run("cp", "-a", *(self.node.dir / part for part in SAVED), self.saved)

    def reset(self) -> None:
        self.stop()
        for part in SAVED:
            shutil.rmtree(self.node.dir / part)
        run("cp", "-a", *(self.saved / part for part in SAVED), self.node.dir)
        self.bmc.moods(**self.new_bmc)
        self.start()

    def upgrade(self, programs: Path, finish: bool) -> None:
        """Later chapters run with this tree's programs. The setting hold-upgrade stays as the setup left it."""
        self.node.bin, self.source = programs, ROOT
        if finish:
            self.reset()
            self.node.pxectl("cluster", "set", "hold-upgrade=no")
            wait_for("the node to offer a higher level", lambda: int(self.node.json("status")["nodes"][0]["level_max"]) > self.release_level)
            self.node.pxectl("cluster", "upgrade", "--yes")
            self.node.pxectl("profile", "set", "install", "--every-boot", "yes")  # the changelog's step for a usual installer
            self.node.pxectl("cluster", "set", "hold-upgrade=yes")
            self.save()

    def shell(self, step: Step) -> Result:
        """Runs the step without a terminal, and with nothing of the caller's environment."""
        environment = {"PATH": f"{self.node.bin / 'ctl'}:/usr/sbin:/usr/bin:/sbin:/bin", "HOME": self.work, "LC_ALL": "C.UTF-8", "TZ": "UTC",
                       "PXECTL_DIR": self.node.conf, "NODE": self.node.dir, "IP": self.node.ip, "CLIENT": self.client.ns, "BMC": self.bmc.url,
                       "RELEASE": self.release / "deploy", "INSTALLED": self.source / "deploy", "TREE": ROOT, "PATIENCE": PATIENCE,
                       "BASH_ENV": HERE / "functions.sh", "PYTHONDONTWRITEBYTECODE": 1, "CONSENT": "yes" * (step.name in self.consents)}
        done = self.node.exec("bash", "--norc", "-c", step.command, cwd=self.work, env={name: str(value) for name, value in environment.items()},
                              stdin=subprocess.DEVNULL, start_new_session=True, preexec_fn=lambda: set_session_priority(os.getpid()),
                              umask=0o022, check=False, timeout=3 * PATIENCE, errors="replace")
        self.log[step.name] = f"{step.name} $ {step.command}\n{done.stdout}{done.stderr}[exit {done.returncode}]\n"
        output = done.stdout.replace(str(self.lab.dir), "$LAB").replace(str(self.release / "deploy"), "$RELEASE")
        # The path of a one-time boot's reports and permits names its try. Steps use those URLs as they get them, and `report` uses the plain one.
        output = re.sub(r"(/phone-home/[0-9a-f:-]+)/try\.[0-9]+\.[0-9]+", r"\1", output)
        return result_of(step, done.returncode, re.sub(r'"b007[0-9a-f]{4}"', '"$START"', output))  # see `ipxe` in functions.sh

    def directive(self, step: Step) -> None:
        match step.command.split():
            case ["@file", name]:
                (self.work / name).parent.mkdir(parents=True, exist_ok=True)
                (self.work / name).write_text(step.content, encoding="utf-8")
                os.chmod(self.work / name, 0o644)
            case ["@lose-node"]:
                self.stop()
                self.node.wipe()
            case ["@start-node"]:
                self.start()
            case _:
                raise ValueError(f"{step.name}: unknown directive {step.command}")

    def run_steps(self, chapter: Path) -> dict[str, Result]:
        self.log, results = {}, {}
        for step in read_chapter(chapter):
            if step.command.startswith("@"):
                self.directive(step)
            else:
                results[step.name] = self.shell(step)
        return results
