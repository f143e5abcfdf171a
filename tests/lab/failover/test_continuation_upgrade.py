"""A download continues when its service address moves between this version and the previous release."""

import os

import pytest
from conftest import finish, make_lab
from continuation import FILES, SERVICE, Program, drained, moved, new_machine, push, slow_down, speed_up
from previous_release import PREVIOUS_BUILD, needs_previous
from test_service import holder, set_service

from lab import remove

pytestmark = [pytest.mark.release, needs_previous]


@pytest.fixture(scope="module")
def lab():
    """Only the last node runs this tree."""
    name = f"pxc{os.getpid()}"
    try:
        made = make_lab(name, 3)
        made.numbers = iter(range(1, 200))
        for node in made.nodes[:2]:
            node.bin = PREVIOUS_BUILD
        made.form()
        set_service(made, [SERVICE])
        push(made, "os", {"first": FILES["first"]})
        yield made
        finish(made)
    finally:
        remove(name)


def test_each_version_continues_a_download_of_the_other(healthy):
    *old, new = healthy.nodes
    with drained(*old):
        assert holder(healthy, SERVICE) is new
    machine = new_machine(healthy)
    slow_down(healthy, machine.name)
    program = Program(healthy, machine.ns, "curl")
    with moved(healthy, "drain") as first:
        assert first is new
        speed_up(healthy, machine.name)
        program.check()

    with drained(new):
        owner = holder(healthy, SERVICE)
    with drained(*(node for node in old if node is not owner)):
        slow_down(healthy, machine.name)
        program = Program(healthy, machine.ns, "curl")
        with moved(healthy, "drain") as second:
            assert second is owner and holder(healthy, SERVICE) is new
            speed_up(healthy, machine.name)
            program.check()
