"""A trial installation: one QEMU machine behind a temporary cluster. deploy/try-system and deploy/try-windows share it."""

import argparse
import contextlib
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import uplink
from lab import PATIENCE, PREFIX, ROOT, Lab, LabError, run, spawn, wait_for

HOST, MAC, IP, PROFILE = "trial1", "52:54:00:77:11:01", f"{PREFIX}.60", "install"
DISK_BYTES = 64 << 30
OVMF_CODE = "if=pflash,format=raw,unit=0,readonly=on,file=/usr/share/OVMF/OVMF_CODE_4M.fd"
OVMF_VARS = "/usr/share/OVMF/OVMF_VARS_4M.fd"
KVM_PROBE_S = 30


class Failure(Exception):
    """The system did not pass. A LabError means that it could not be tried."""


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--out", type=Path, default=Path(f"{parser.prog}.out"), help="new directory for the disk, the logs and the VNC socket")
    parser.add_argument("--build", type=Path, default=ROOT / "build" / "dev")
    parser.add_argument("--accel", help="QEMU's accelerator (default: kvm if it works, else tcg, which may take hours)")


def kvm_works(log: Path) -> bool:
    """Some virtual hosts have /dev/kvm, but their guests hang, so the firmware must reach its boot manager."""
    if not os.access("/dev/kvm", os.W_OK):
        return False
    log.touch()
    probe = spawn(["qemu-system-x86_64", "-machine", "q35", "-accel", "kvm", "-cpu", "max", "-nodefaults", "-display", "none",
                   "-drive", OVMF_CODE, "-drive", f"if=pflash,format=raw,unit=1,snapshot=on,file={OVMF_VARS}", "-serial", f"file:{log}"])
    try:
        wait_for("the firmware", lambda: b"BdsDxe" in log.read_bytes() or probe.poll() is not None, KVM_PROBE_S)
        return probe.poll() is None
    except LabError:
        return False
    finally:
        probe.kill()
        probe.wait()


class Trial:
    def __init__(self, lab: Lab, options: argparse.Namespace) -> None:
        self.lab, self.out = lab, options.out
        self.accel = options.accel or ("kvm" if kvm_works(lab.dir / "kvm.log") else "tcg")
        self.machine: subprocess.Popen[bytes] | None = None

    def pxectl(self, *words: object, stdin: str = "") -> None:
        """Runs on the router, which reaches both the nodes and any uplink."""
        arguments = [str(word) for word in words]
        print("$ pxectl", shlex.join(arguments), flush=True)
        done = subprocess.run([*uplink.on_router(self.lab), self.lab.bin / "ctl/pxectl", "--dir", self.lab.nodes[0].conf, *arguments],
                              input=stdin, text=True, check=False)
        if done.returncode != 0:
            raise LabError(f"pxectl {shlex.join(arguments[:2])} exited with {done.returncode}")

    def form(self) -> None:
        self.lab.form()
        self.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1")
        self.pxectl("host", "add", HOST, "--mac", MAC, "--ip", IP, "--profile", "local")
        self.pxectl("image", "add-loaders", "ipxe")

    def arm(self) -> None:
        self.pxectl("profile", "set", PROFILE, "--time-limit", "2h" if self.accel == "kvm" else "24h")
        self.pxectl("boot", "once", HOST, PROFILE)

    def start(self, memory_mib: int, has_virtio: bool = True, has_uefi: bool = True) -> None:
        with open(self.out / "disk.raw", "wb") as disk:
            disk.truncate(DISK_BYTES)
        self.lab.sw("ip", "tuntap", "add", HOST, "mode", "tap")
        self.lab.sw("ip", "link", "set", HOST, "master", "br0", "up")
        card, drive = ("virtio-net-pci" + ",romfile=" * has_uefi, "virtio-blk-pci") if has_virtio else ("e1000e", "ide-hd")
        words = ["qemu-system-x86_64", "-machine", "q35", "-accel", self.accel, "-cpu", "max", "-smp", "2" if self.accel == "kvm" else "1",
                 "-m", str(memory_mib), "-nodefaults", "-vga", "std", "-vnc", "unix:vnc", "-serial", "file:serial.log", "-monitor", "stdio",
                 "-device", "virtio-rng-pci", "-device", "qemu-xhci", "-device", "usb-tablet",
                 "-netdev", f"tap,id=n0,ifname={HOST},script=no,downscript=no", "-device", f"{card},netdev=n0,mac={MAC},bootindex=1",
                 "-drive", "file=disk.raw,format=raw,cache=unsafe,discard=unmap,if=none,id=d0", "-device", f"{drive},drive=d0,bootindex=2"]
        if has_uefi:
            shutil.copyfile(OVMF_VARS, self.out / "vars.fd")
            words += ["-drive", OVMF_CODE, "-drive", "if=pflash,format=raw,unit=1,file=vars.fd",
                      "-fw_cfg", "name=opt/org.tianocore/IPv6PXESupport,string=n"]
        self.machine = spawn(["ip", "netns", "exec", self.lab.switch, *words], cwd=self.out, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        print(f"The machine runs with {self.accel}. Its screen is at the VNC socket {self.out / 'vnc'}", flush=True)

    def wait(self, what: str, condition: Callable[[], Any], kvm_minutes: int) -> Any:
        """Returns the condition's first true value. An emulated machine has twelve times as long."""
        assert self.machine is not None
        minutes = kvm_minutes * (1 if self.accel == "kvm" else 12)
        deadline = time.monotonic() + 60 * minutes
        while not (value := condition()):
            if self.machine.poll() is not None:
                raise LabError(f"QEMU ended with exit code {self.machine.returncode} before {what}")
            if time.monotonic() > deadline:
                raise Failure(f"gave up after {minutes} minutes waiting for {what}")
            time.sleep(2)
        return value

    def wait_installed(self) -> None:
        shown = {""}

        def ended() -> Any:
            # During an election there may be no reply.
            once = json.loads(self.lab.living()[0].pxectl("-o", "json", "boot", "show", HOST, check=False).stdout or "{}")
            if (progress := once.get("progress") or "") not in shown:
                shown.add(progress)
                print(f"{HOST}: {progress}", flush=True)
            return once.get("state") in ("ONCE_DONE", "ONCE_FAILED") and once
        once = self.wait("the installer's report", ended, 120)
        if once["state"] != "ONCE_DONE":
            raise Failure(f"the installation failed: {once['text']}")
        print("The installer reported success.", flush=True)

    def finish(self) -> None:
        """Saves the screen and the logs, and switches the machine off."""
        if self.machine is not None:
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.machine.communicate(b"screendump screen.png -f png\nquit\n", PATIENCE)
        for node in self.lab.nodes:
            name = node.name if len(self.lab.nodes) > 1 else "pxed"
            (self.out / f"{name}.log").write_text(node.logged(), encoding="utf-8")
        for node in self.lab.living()[:1]:
            for verb in ("show", "history", "log"):
                done = node.pxectl("boot", verb, HOST, check=False)
                (self.out / f"boot-{verb}.log").write_text(done.stdout + done.stderr, encoding="utf-8")


def main(options: argparse.Namespace, nodes: int, steps: Callable[[Trial, argparse.Namespace], None]) -> int:
    """Returns the exit code: 0 if the steps pass, 1 after a Failure, and 2 if the system could not be tried."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    program = Path(sys.argv[0]).name
    try:
        lab = Lab(f"pxtry{os.getpid()}", nodes=nodes, build=options.build.resolve())
        run("qemu-system-x86_64", "--version")
        if not (lab.bin / "node/pxed").exists():
            raise LabError(f"{lab.bin} has no programs: run deploy/build dev")
        if options.out.exists():
            raise LabError(f"{options.out} exists: remove it, or name another directory with --out")
        options.out.mkdir(mode=0o700, parents=True)
        with lab:
            trial = Trial(lab, options)
            try:
                trial.form()
                steps(trial, options)
            finally:
                trial.finish()
        return 0
    except Failure as error:
        print(f"{program}: {error}\nThe logs and screen.png are in {options.out}", file=sys.stderr)
        return 1
    except (LabError, OSError) as error:
        print(f"{program}: {error}", file=sys.stderr)
        return 2
    except KeyboardInterrupt:
        return 130
