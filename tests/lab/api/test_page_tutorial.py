"""deploy/docs/tutorial.md from its third step on, on the web page: in Chromium, with a real machine."""

import json
import os
import shutil
from pathlib import Path
from types import SimpleNamespace

import pytest
from browser import Browser
from conftest import ROOT
from page_user import User
from test_tutorial import IP, MAC, start_from_disk
from walkthrough import BOOT_S, Reader, servers, steps, typed

from lab import run, wait_for

pytestmark = [pytest.mark.release, pytest.mark.vm, pytest.mark.needs("cloud image")]

NODE_IP, LAPTOP_IP = "10.20.0.12", "10.20.0.99"


@pytest.fixture
def lab(tmp_path, monkeypatch):
    """Steps 1 and 2 are typed, since there is no page before them. The lab cannot reach a mirror, so the nodes' apt-get runs outside."""
    (tmp_path / "apt-get").write_text(f'#!/bin/sh\nexec nsenter --net=/proc/{os.getpid()}/ns/net {shutil.which("apt-get")} "$@"\n')
    (tmp_path / "apt-get").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    with servers("pxw") as made:
        reader = Reader(made)
        for prompt, command, shown in steps("tutorial.md"):
            if command.endswith(" status"):
                break
            reader.follow(prompt, command, shown)
        yield made


@pytest.fixture
def user(lab):
    node, laptop = lab.nodes[1], lab.client("laptop", "52:54:00:aa:00:99")
    laptop.run("ip", "address", "add", f"{LAPTOP_IP}/22", "dev", "eth0")
    typed(node, "pxectl cluster set api=on")
    token = typed(node, "pxectl key add reader --role admin 2>/dev/null").stdout.split()[0]
    wait_for("the page", lambda: laptop.run("curl", "-sk", "-m", "2", f"https://{NODE_IP}:7443/", check=False).returncode == 0)
    with Browser(laptop.isolated, laptop.dir, "--ignore-certificate-errors") as browser:
        browser.look(1280, 800)
        user = User(browser)
        user.sign_in(SimpleNamespace(ip=NODE_IP), token)
        yield user


def submit(user, button, values, confirmation, notice):
    user.click(button)
    user.fill(values)
    user.picture(f"tutorial-{button.strip('…').replace(' ', '-')}")
    user.click(confirmation)
    assert "pxectl" not in user.finished(notice, timeout=BOOT_S)


def test_the_tutorial_on_the_page_leads_to_an_ssh_login(lab, user):
    node, cloud = lab.nodes[1], Path(run(ROOT / "tests" / "cloud-image", timeout=BOOT_S).stdout.strip())
    user.click("#subnets")
    user.sees("10.20.0.0/22", "10.20.2.4-10.20.3.199", "10.20.2.3 on pxe")
    user.picture("tutorial-subnets")

    user.click("#images")
    submit(user, "Upload an image", {"file": cloud, "name": "cloud"}, "Upload", "Add image cloud")
    key = typed(node, "ssh-keygen -q -t ed25519 -N '' -f key && cat key.pub").stdout
    user.click("#image/cloud")
    submit(user, "Make a profile…", {"name": "debian", "ssh_key": key}, "Build the agent and add the profile", "Add profile debian")
    user.click("Close")
    user.picture("tutorial-images")

    user.click("#machines")
    submit(user, "Add a host", {"name": "n01", "mac": MAC, "ip": IP, "profile": "local"}, "Add", "Added host n01")
    user.click("select n01")
    user.click("Install…")
    user.fill({"profile": "debian"})
    user.click("Check n01")
    assert "pxectl" not in user.sees("has not been inspected")
    user.click("Erase and install n01")
    user.sees("1 in progress")
    user.browser.open("about:blank")  # the cluster continues alone, and the machine needs the processor
    run("truncate", "-s", "2G", lab.dir / "disk")
    machine = lab.machine("n01", MAC, "bios", memory=1024, disk=lab.dir / "disk")
    machine.start()
    try:
        start_from_disk(machine, node)
    finally:
        machine.stop()
    assert "ONCE_DONE" in typed(node, "pxectl boot show n01 -o json").stdout
    entries = json.loads(typed(node, "pxectl audit list --who reader -o json").stdout)["entries"]
    assert {entry["from"] for entry in entries} - {"rollout 1", MAC} == {LAPTOP_IP}, entries
