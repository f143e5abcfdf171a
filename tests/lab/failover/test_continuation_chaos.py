"""Random downloads meet random faults. Each response must be right to its last byte, and none may hang.

PXE_SEED repeats the choices of a run, and PXE_ROUNDS sets its length. Every fault occurs once in len(FAULTS) rounds."""

import collections
import contextlib
import os
import random
import time
import types

import continuation
import https_site
import pytest
from continuation import FILES, Reader, lost, new_machine, outcomes, saved, speed_up
from loss import Loss
from test_continuation import ADDRESSES, behind_a_firewall, turned_off
from test_service import holder, tell

from lab import PATIENCE, run, wait_for

READERS = 12
LOSSY_S = 4  # after the address has moved


@pytest.fixture(scope="module")
def lab():
    with continuation.cluster() as made:
        https_site.enable(made)
        yield made


# Each fault strikes the owner of the address, and yields the nodes that cannot serve.

def one_loss(death):
    def fault(lab, address, _):
        node = holder(lab, address)
        with lost(lab, node, death):
            yield [node]
    return fault


def two_losses(lab, address, chance):
    first = holder(lab, address)
    with lost(lab, first, chance.choice(["kill", "power"])):
        second = holder(lab, address, other_than=first)
        time.sleep(chance.uniform(0, 0.5))
        with lost(lab, second, chance.choice(["kill", "power", "stop"])):
            yield [first, second]


def brief_loss(lab, address, chance):
    with lost(lab, holder(lab, address), chance.choice(["kill", "power", "stop", "cut"])):
        time.sleep(chance.uniform(0, 3))
    yield []


def drain(lab, address, _):
    node = holder(lab, address)
    node.pxectl("--timeout", "3s", "node", "drain", node.name, check=False)  # it waits for those that cannot be continued
    yield []
    node.pxectl("node", "undrain", node.name)


def all_lost(lab, _, chance):
    losses = []
    for node in chance.sample(lab.nodes, len(lab.nodes)):
        losses.append(Loss(lab, node, chance.choice(["term", "term", "kill", "power"])))
        time.sleep(chance.choice([0, chance.uniform(0, 2)]))
    for node in lab.living():
        node.process.wait(PATIENCE)
    chance.shuffle(losses)
    back = chance.randint(1, len(losses))
    for loss in losses[:back]:
        loss.undo()
    try:
        yield [loss.node for loss in losses[back:]]
    finally:
        for loss in losses[back:]:
            loss.undo()


FAULTS = {**{death: one_loss(death) for death in ("kill", "power", "stop", "term")}, "two": two_losses,
          "brief": brief_loss, "drain": drain, "all": all_lost}


def random_reader(client, address, chance):
    def part():
        first = chance.randrange(8 << 20)
        return chance.choice(list(FILES)), first, first + int(2 ** chance.uniform(18, 24))
    return Reader(client, [part() for _ in range(chance.choice([1, 1, 1, 2]))], address=address, https=chance.random() < 0.2,
                  buffer=1 << chance.randint(14, 20))


@contextlib.contextmanager
def losing_packets(lab, port, percent):
    rules = "".join(f"{side} {port} meta l4proto tcp numgen random mod 100 < {percent} drop; " for side in ("iifname", "oifname"))
    lab.sw("nft", f"table bridge lossy {{ chain c {{ type filter hook forward priority 0; {rules}}}; }}")
    try:
        yield
    finally:
        lab.sw("nft", "delete", "table", "bridge", "lossy")


def one_round(lab, fault, chance):
    client = machine = new_machine(lab)
    address, percent = chance.choice(list(ADDRESSES.values())), chance.choice([0, 5, 15])
    has_firewall, is_off, is_plain = (chance.random() < share for share in (0.5, 0.15, 0.25))
    print(f"{time.strftime('%T')} {fault}: {address}, {percent} % loss, {has_firewall=}, {is_off=}, {is_plain=}")
    with contextlib.ExitStack() as stack:
        if has_firewall:
            client = types.SimpleNamespace(ns=stack.enter_context(behind_a_firewall(lab, machine)))
        if is_off:
            stack.enter_context(turned_off(lab))
        if is_plain:
            run("ip", "netns", "exec", client.ns, "sysctl", "-qw", "net.ipv4.tcp_timestamps=0", "net.ipv4.tcp_sack=0")
        holder(lab, address)
        lab.limit_rate(machine.name, "16mbit", latency="100ms")
        readers = [random_reader(client, address, chance) for _ in range(READERS)]
        last = stack.enter_context(continuation.Connection(client, address=address))
        last.get("os/first")
        saved(lab.nodes, [last])  # nothing can reach a client whose node has lost power before it told any other
        with losing_packets(lab, machine.name, percent):
            time.sleep(chance.uniform(0, 1))
            down = stack.enter_context(contextlib.contextmanager(FAULTS[fault])(lab, address, chance))
            wait_for("a node to serve", lambda: any(node not in down for node in lab.holders(address)))
            served = time.monotonic()
            time.sleep(LOSSY_S if percent else 0)
        speed_up(lab, machine.name)
        return outcomes(readers, served)


@pytest.mark.parametrize("rounds", [pytest.param(3, marks=pytest.mark.full), pytest.param(2 * len(FAULTS), marks=pytest.mark.release)],
                         ids=["short", "long"])
def test_no_response_has_a_wrong_byte_or_hangs(healthy, capsys, rounds):
    seed = int(os.environ.get("PXE_SEED") or random.getrandbits(32))
    print(f"PXE_SEED={seed}")
    chance, counts = random.Random(seed), collections.Counter()
    faults = chance.sample(list(FAULTS), len(FAULTS))
    for number in range(int(os.environ.get("PXE_ROUNDS") or rounds)):
        counts.update(one_round(healthy, faults[number % len(faults)], chance))
        healthy.wait_serving()
        https_site.wait_ready(healthy)
    tell(capsys, f"seed {seed}: {counts['whole']} downloads were whole, and {counts['reset']} were reset")
