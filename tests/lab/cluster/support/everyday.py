"""What goes on at a site while somebody works on its nodes: clients come and renew, an operator changes things.

Each is entered for a while and then has a thread of its own. Clients have the patience of firmware. What an operator's change left
behind is noted when it was acknowledged, so that a test can ask for it later.
"""

import itertools
import random
import threading
import time
from pathlib import Path
from subprocess import CompletedProcess
from types import TracebackType
from typing import Self

from lab import Client, Lab, LabError, Node, wait_for
from rawclient import RawClient

REPEATS_S = (1, 2, 4, 8)  # firmware asks again after 1, 2 and 4 s; 8 s later it goes to the next boot device
MCLT_S = 600  # what a node leases while it is alone lasts no longer; with the others it gives LEASE_S, and three quarters of that at least
LEASE_S = 1200
UNREACHABLE, NO_QUORUM, ABSENT, CONFLICT, UNKNOWN = 3, 4, 6, 7, 8  # exit codes of pxectl; after the last, the same may safely be asked again


class Busy:
    """Does one() again and again while it is entered; what went wrong meanwhile fails the test that leaves it."""

    PAUSE_S = 0.1

    def __init__(self) -> None:
        self.wrong: list[str] = []  # texts
        self.stopping = threading.Event()
        self.thread: threading.Thread | None = None

    def one(self) -> None:
        raise NotImplementedError

    def work(self) -> None:
        try:
            while not self.stopping.wait(self.PAUSE_S):
                self.one()
        except (LabError, OSError, ValueError) as error:
            self.wrong.append(repr(error))

    def __enter__(self) -> Self:
        self.stopping.clear()
        self.wrong.clear()
        self.thread = threading.Thread(target=self.work)
        self.thread.start()
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.stopping.set()
        self.thread.join()
        if kind is None:
            assert not self.wrong, "\n".join(self.wrong)


class Clients(Busy):
    """Machines that get an address, and renew it after a while or forget it and begin anew; one after the other.

    Each keeps its address, unless a node that was alone gave it one: the others do not know of that before they are together again.
    """

    COUNT = 40

    def __init__(self, client: Client, chance: random.Random) -> None:
        super().__init__()
        self.raw, self.chance = RawClient(client), chance
        self.addresses: dict[str, str] = {}
        self.told: dict[str, str] = {}  # by whom each was told its address, and when
        self.alone: set[str] = set()  # who has one of a node that was alone
        self.served, self.repeats, self.longest_s = 0, 0, 0.0

    def ask(self, kind: str, mac: str, **more: str) -> dict:
        """The answer; LabError when firmware would have given up."""
        xid, begun = self.chance.getrandbits(32), time.monotonic()
        for wait in REPEATS_S:
            answer = self.raw.ask(kind, mac=mac, xid=xid, secs=int(time.monotonic() - begun), wait=wait, **more)
            if answer:
                self.longest_s = max(self.longest_s, time.monotonic() - begun)
                return answer
            self.repeats += 1
        raise LabError(f"{mac} gave up: nobody answered its {kind.upper()}, sent {len(REPEATS_S)} times")

    def one(self) -> None:
        mac = f"52:54:00:10:00:{self.chance.randrange(self.COUNT):02x}"
        known = self.addresses.get(mac)
        renews = known is not None and self.chance.random() < 0.7
        if renews:
            ack = self.ask("request", mac, ciaddr=known)
        else:
            offer = self.ask("discover", mac)
            ack = self.ask("request", mac, requested=offer["ip"], server=offer["server"])
        by_one = ack["type"] == "ack" and ack["lease"] <= MCLT_S
        may_move = not renews and (by_one or mac in self.alone)
        if ack["type"] != "ack" or ack["ip"] != (known or ack["ip"]) and not may_move:
            self.wrong.append(f"{mac}, which has {known} (told by {self.told.get(mac)}), {'renewed' if renews else 'began anew'} at "
                              f"{time.time():.3f} and was told {ack['type'].upper()} {ack['ip']} by {ack['from']}")
        (self.alone.add if by_one else self.alone.discard)(mac)
        self.addresses[mac], self.told[mac] = ack["ip"], f"{ack['from']} at {time.time():.3f}"
        self.served += 1

    def wait_served(self, more: int) -> None:
        """Until so many more have been served, or one gave up."""
        wanted = self.served + more
        wait_for(f"{more} more clients to be served", lambda: self.served >= wanted or self.wrong, timeout=120)

    def close(self) -> None:
        self.raw.close()


class Operator(Busy):
    """Adds, changes and removes hosts, on any node's machine, whether or not its daemon runs, with the pxectl of any of `builds`; and
    errs now and then: what is refused goes through the log, too."""

    PAUSE_S = 0.3

    def __init__(self, lab: Lab, builds: list[Path], chance: random.Random) -> None:
        super().__init__()
        self.lab, self.builds, self.chance = lab, builds, chance
        self.numbers = itertools.count(1)
        self.hosts: dict[str, str] = {}  # name -> host name
        self.removed: set[str] = set()
        self.repeats = 0
        self.outages: tuple[int, ...] = ()  # the exit codes that mean an outage which the test causes

    def pxectl(self, node: Node, build: Path, *words: str, code: int = 0) -> None:
        """A change that must end with this exit code; asked again as pxectl says, or when a node has not heard of the host yet."""
        def outside_outage() -> CompletedProcess[str] | None:
            done = node.exec(build / "ctl" / "pxectl", "--dir", node.conf, *words, check=False)
            return None if done.returncode in self.outages else done

        for _ in range(5):
            done = wait_for("the end of the outage", outside_outage)
            if done.returncode not in (ABSENT, UNKNOWN):
                break
            time.sleep(0.2)
            self.repeats += 1
        if done.returncode != code:
            raise LabError(f"{build.name}/pxectl on {node.name}: {' '.join(words)}: exit code {done.returncode}: {done.stderr.strip()}")

    def one(self) -> None:
        node, build, number = self.chance.choice(self.lab.nodes), self.chance.choice(self.builds), next(self.numbers)
        name = self.chance.choice([*self.hosts, "new"])
        if name != "new" and number % 5 == 0:
            self.pxectl(node, build, "host", "add", name, "--mac", "52:54:00:11:ff:ff", code=CONFLICT)
        elif name == "new" or number % 3 == 0:
            self.pxectl(node, build, "host", "add", f"h{number}", "--mac", f"52:54:00:11:{number >> 8:02x}:{number & 255:02x}", "--hostname", "first")
            self.hosts[f"h{number}"] = "first"
        elif number % 7 == 0:
            self.pxectl(node, build, "--yes", "host", "remove", name)
            del self.hosts[name]
            self.removed.add(name)
        else:
            self.pxectl(node, build, "host", "set", name, "--hostname", f"name{number}")
            self.hosts[name] = f"name{number}"
