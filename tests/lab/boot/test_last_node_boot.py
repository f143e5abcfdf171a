"""Diskless machines with one node left of two or of three: the running one goes on, and a new one boots."""

import os
import re
import signal

import pytest
import roots
from conftest import GUEST, finish, make_lab

from lab import remove, wait_for

pytestmark = [pytest.mark.vm, pytest.mark.full]


@pytest.fixture(scope="module", params=[2, 3])
def lab(request, tmp_path_factory):
    name = f"pxl{os.getpid()}"
    try:
        lab = make_lab(name, request.param)
        lab.form()
        node, top = lab.nodes[0], tmp_path_factory.mktemp("root")
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        node.pxectl("cluster", "set", "service=10.77.0.5,10.77.0.6,10.77.0.7")
        node.pxectl("image", "add-loaders", "ipxe", timeout=120)
        roots.make_tree(top, GUEST)
        roots.push(node, top)
        yield lab
        finish(lab)
    finally:
        remove(name)


def expect_up(machine):
    marker, _ = machine.wait()
    assert (marker["root"], marker["phone"]) == ("ok", "ok"), machine.last_words()


def test_machines_go_on_and_boot_from_the_last_node(lab):
    running, new = (roots.add_machine(lab, f"d{number}", f"52:54:00:72:01:0{number}") for number in (1, 2))
    lab.wait_equal()
    try:
        running.start()
        wait_for("the machine to read its root", lambda: roots.files_read(running) > roots.FILES // 4 or running.booted(), 300)
        server = re.search(r"reads from ([\d.]+):/root@", running.console())[1]
        holders = wait_for("its server", lambda: lab.holders(server))
        last = next(node for node in lab.nodes if node not in holders)
        for node in lab.nodes:
            if node is not last:
                node.kill(signal.SIGKILL)
        assert roots.files_read(running) < roots.FILES  # else nothing was lost
        expect_up(running)
        running.stop()
        new.start()
        expect_up(new)
    finally:
        running.stop()
        new.stop()
