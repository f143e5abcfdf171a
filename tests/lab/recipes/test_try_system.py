"""deploy/try-system, on a host whose network has only a local mirror."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import publishers
import pytest
from conftest import BUILD, ROOT
from packaged import package
from walkthrough import publish

from lab import remove, run, spawn, wait_for

pytestmark = [pytest.mark.release, pytest.mark.vm]

MIRROR = "192.0.2.1"
TRIAL_S = 3000
QUICK = "norandmaps mitigations=off no_timer_check"


@pytest.fixture
def host():
    """The words that run a command on that host."""
    name = f"pxy{os.getpid()}"
    run("ip", "netns", "add", f"{name}-host")
    run("ip", "-n", f"{name}-host", "-batch", "-", input=f"link set lo up\naddress add {MIRROR} dev lo\n")
    yield ["nsenter", f"--net=/run/netns/{name}-host", "env", "no_proxy=*"]
    remove(name)


def try_system(host, out, *words):
    """SIGTERM lets it remove its lab."""
    with subprocess.Popen([*host, ROOT / "deploy/try-system", "--out", out, "--memory", "1024", *words]) as script:
        try:
            return script.wait(TRIAL_S)
        finally:
            script.terminate()


@pytest.mark.needs("cloud image", "packages for Debian 12")
def test_a_disk_image_leads_to_a_login_with_the_packaged_agent_and_without_debians_archive(host, tmp_path):
    agent, = (ROOT / "build/packages/bookworm").glob("pxecluster-agent-amd64_*.deb")
    run("dpkg-deb", "--extract", agent, tmp_path)
    prefix = tmp_path / "usr"
    (prefix / "ctl").mkdir()
    shutil.copy(Path(BUILD, "ctl/pxectl"), prefix / "ctl")
    for part in ("node", "share/pxecluster", "ctl/lab_query"):
        (prefix / part).symlink_to(Path(BUILD, part))
    check = "until test -e /ran; do sleep 1; done; ! sudo blkid -c /dev/null -t LABEL=CIDATA && cat /etc/os-release /proc/cmdline"
    assert try_system(host, tmp_path / "out", "debian:13", "--disk", "--mirror", publish(tmp_path / "mirror"), "--build", prefix,
                      "--args", f"console=ttyS0 {QUICK}", "--var", "first_boot=touch /ran", "--run", check) == 0
    assert {"VERSION_CODENAME=trixie", "console=ttyS0,115200"} <= set((tmp_path / "out/ssh.log").read_text().split())


def test_debian_13s_installer_starts_and_its_failure_leaves_logs_and_a_screenshot(host, tmp_path):
    """The mirror has the installer, but no packages."""
    netboot = package("trixie", "debian-installer-13-netboot-amd64") / "usr/lib/debian-installer/images/13/amd64/text"
    run("tar", "-C", netboot, "-I", "gzip -1", "-cf", tmp_path / "netboot.tar.gz", ".")
    with publishers.Key("Mirror") as key:
        publishers.Mirror(tmp_path, key).debian("13", {"amd64": (tmp_path / "netboot.tar.gz").read_bytes()})
        publishers.trust(tmp_path, key)
    requests, out = tmp_path / "requests", tmp_path / "out"
    spawn([*host, sys.executable, publishers.__file__, tmp_path / "deb.debian.org", requests, "80"])
    wait_for("the mirror", lambda: run(*host, "curl", "-s", f"http://{MIRROR}/", check=False).returncode == 0)
    assert try_system(host, out, "debian:13", "--bios", "--systems", tmp_path / "systems", "--var", f"mirror={MIRROR}", "--args", QUICK,
                      "--build", BUILD) == 1
    assert "dialog in step choose-mirror" in (out / "boot-show.log").read_text()
    assert "/debian/dists/trixie/Release" in requests.read_text().split(), "the machine did not reach the mirror"
    assert (out / "screen.png").read_bytes().startswith(b"\x89PNG") and (out / "disk.raw").stat().st_blocks == 0
    assert all((out / f"pxe{number}.log").stat().st_size for number in (1, 2, 3))
