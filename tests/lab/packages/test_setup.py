"""The two commands at the start of the README, and what the scripts of deploy/ say when they fail."""

import os
import re
import shutil
from pathlib import Path

import pytest
from conftest import ROOT
from serving import screens, serving
from test_serve_boot import BOOT_S, booting, lab  # noqa: F401

from lab import run, wait_for


@pytest.mark.release
@pytest.mark.vm
def test_the_first_two_commands_boot_an_iso(lab, tmp_path):  # noqa: F811
    setup, serve = re.findall(r"^    sudo (.*?)(?: +#.*)?$", (ROOT / "README.md").read_text(), re.M)[:2]
    done = run(ROOT / setup, env={**os.environ, "DESTDIR": str(tmp_path), "TMPDIR": "/does/not/exist"}, timeout=3000)
    assert done.stdout.rstrip().endswith(serve), "the script suggests another command than the README"
    (tmp_path / "ctl").mkdir()
    (tmp_path / "ctl" / "pxectl").symlink_to(tmp_path / "usr" / "bin" / "pxectl")
    host = lab.nodes[0]
    host.bin = tmp_path
    assert serve.startswith("pxectl serve ")
    with serving(host, *serve.split()[2:]) as server, booting(server, "bios", 1) as machine:
        wait_for("Memtest86+", lambda: "Memtest86+ v" in screens(machine), timeout=BOOT_S)


def failure(tmp_path, tools, *words, **environment):
    """Runs a copy of a script with stand-ins for some programs, and returns its messages."""
    shutil.copytree(ROOT / "deploy", tmp_path / "deploy", ignore=lambda _, names: [name for name in names if name in ("docs", "systems")])
    shutil.copy(ROOT / "CMakeLists.txt", tmp_path)
    for name, text in tools.items():
        path = tmp_path / (name if "/" in name else f"bin/{name}")
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"#!/bin/sh\n{text}\n")
        path.chmod(0o755)
    done = run(tmp_path / words[0], *words[1:], check=False, env={**os.environ, "PATH": f"{tmp_path}/bin:{os.environ['PATH']}", **environment})
    assert done.returncode == 1, done
    return done.stderr


def test_a_failed_build_shows_its_reason(tmp_path):
    assert "No space left" in failure(tmp_path, {"cmake": "echo No space left; exit 1"}, "deploy/build", "x")


@pytest.mark.parametrize("directory", ["/does/not/exist", "a b:c"])
def test_packaging_needs_no_tmpdir_and_shows_its_reason(tmp_path, directory):
    tree = tmp_path / "cache" / "tree"
    for name in ("proc", "dev", "etc"):
        (tree / name).mkdir(parents=True)
    Path(tree, "etc", "os-release").write_text('VERSION_ID="12"\n')
    tools = {"deploy/debian-tree": f'[ -z "$TMPDIR" ] && echo {tree}', "chroot": 'test -f "$1/build/pxecluster/debian/rules" && echo Killed; exit 1'}
    assert "Killed" in failure(tmp_path, tools, "deploy/package", "bookworm", TMPDIR=directory)
    assert sorted(os.listdir(tree.parent)) == ["ccache", "tree"]
