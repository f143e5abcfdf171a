"""Machines boot, and the node that serves one is lost at a stage of its boot: each boot completes by itself.

Three nodes share two service addresses. Clients: real firmware in virtual machines (bios: iPXE as the card's ROM; uefi: OVMF's PXE;
uefi-http: its HTTP Boot) boots a Linux that says so itself and reports its payload's hash; tftp-hpa, atftp, busybox and curl fetch a file,
and its hash is compared; diskless: a machine has booted and reads every file of its root by NFS, again and again, and compares the hashes:
each time counts as a boot. A process at the client's port of the segment tells the stages as it sees their first packets, so what was hit is
what was on the wire.

How a node is lost: kill (kill -9), stop (SIGSTOP for 10 s), power (kill -9 and its cable), cut (its cable), term (SIGTERM). Which: the one that
the client's last packet was for; for a broadcast, any of the three. While a root is read also all: kill -9 of every node, for 10 s.

A boot is late if it takes 5 s longer than this client's normal boot without a loss: measured before, and once more behind one that seems
late, since a virtual machine is as fast as its host is just then. What iPXE had of a kernel or initrd when its node was lost it loads anew:
that time is told and not counted as late. Who reads a root waits for as long as it must, and is never late. The pause is the silence towards
the client into which the loss fell, or that began soon after it.

With --ipv6 the service addresses are IPv6, and the machines boot by it; uefi-grub is then another client.

As a program in the switch's namespace (--sniff PORT) it tells the stages, one JSON object a line.
"""

import argparse
import hashlib
import json
import os
import random
import signal
import socket
import statistics
import struct
import subprocess
import sys
import threading
import time
from collections import Counter
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[4]
sys.path.insert(0, str(ROOT / "tests" / "lab"))

import search_path  # noqa: E402, F401
import guest6  # noqa: E402
import roots  # noqa: E402
from lab import PATIENCE, PREFIX, PREFIX6, Lab, LabError, remove, run, spawn, wait_for  # noqa: E402
from loss import DEATHS, Loss, Outage  # noqa: E402

SERVICE = [f"{PREFIX}.50", f"{PREFIX}.51"]
SERVICE6 = [f"{PREFIX6}50", f"{PREFIX6}51"]
STAGES = {"bios": ["discover", "request", "loader", "script", "kernel", "initrd", "system"],
          "uefi": ["discover", "request", "loader", "script", "kernel", "initrd", "system"],
          "uefi-http": ["discover", "request", "loader", "script", "kernel", "initrd", "system"],
          "uefi-grub": ["discover", "request", "loader", "script", "kernel", "initrd", "system"],
          "tftp-hpa": ["tftp"], "atftp": ["tftp"], "busybox": ["tftp"], "curl-tftp": ["tftp"], "curl": ["http"], "diskless": ["root"]}
IPV4_ONLY, IPV6_ONLY = {"diskless", "atftp"}, {"uefi-grub"}
LOSSES = [*DEATHS, "all"]
STOP_S = 10
LATE_S = 5
ANEW = {"kernel", "initrd"}  # files that iPXE loads from their beginning when it was interrupted
GIVE_UP_S = 150
QUIET_S = 0.15      # a silence worth telling
LINGER_S = 1.5      # so long may the kernel of a dead daemon send what it was given
CHADDR = 70         # where a DHCP answer names its client: some ask for answers to everybody
RATE = "60mbit"     # towards a machine: a stage lasts long enough to be hit
FETCH_RATE = "40mbit"


# ---- what the client's port shows

def udp_stage(data, ports, seen):
    if ports == (546, 547) and data[0] == 8:
        return None  # UEFI sends a RELEASE between stages
    if ports in ((68, 67), (546, 547)):
        kind = dhcp_kind(data) if ports == (68, 67) else data[0]
        if seen & {"kernel", "initrd"}:
            return "system"
        if "loader" in seen:
            return "script"
        return {1: "discover", 3: "request"}.get(kind)
    if ports[1] == 69 and data[:2] == b"\0\1":
        return file_stage(data[2:].split(b"\0")[0].decode(errors="replace"), "tftp")
    return None


def dhcp_kind(data):
    at = 240
    while at + 2 < len(data) and data[at] != 255:
        if data[at] == 53:
            return data[at + 2]
        at += 1 if data[at] == 0 else 2 + data[at + 1]
    return 0


def file_stage(path, otherwise):
    name = path.split("?")[0].rsplit("/", 1)[-1]
    if name.endswith((".kpxe", ".efi", ".0")):
        return "loader"
    if "phone-home" in path:
        return "system"
    if name == "vmlinuz":
        return "kernel"
    if name.startswith("initrd"):
        return "initrd"
    return otherwise if name == "file" else "script"


def stage_of(frame, seen):
    """(stage, address that it was for) of a frame from the client, or None."""
    if len(frame) >= 62 and frame[12:14] == b"\x86\xdd":
        header, target, protocol = 54, socket.inet_ntop(socket.AF_INET6, frame[38:54]), frame[20]
    elif len(frame) >= 42 and frame[12:14] == b"\x08\x00":
        header, target, protocol = 14 + (frame[14] & 15) * 4, socket.inet_ntoa(frame[30:34]), frame[23]
    else:
        return None
    ports = struct.unpack("!HH", frame[header:header + 4])
    if protocol == 17:
        stage = udp_stage(frame[header + 8:], ports, seen)
    elif protocol == 6 and ports[1] == 80:
        data = frame[header + (frame[header + 12] >> 4) * 4:]
        stage = file_stage(data[4:].split(b" ")[0].decode(errors="replace"), "http") if data[:4] == b"GET " else None
    elif protocol == 6 and ports[1] == 2049:
        stage = "root"
    else:
        stage = None
    return (stage, target) if stage else None


def has_root_data(frame):
    """Something that is read by NFS, and not a word of TCP alone."""
    if len(frame) < 54 or frame[12:14] != b"\x08\x00" or frame[23] != 6:
        return False
    header = (frame[14] & 15) * 4
    tcp = frame[14 + header:]
    return tcp[:2] == b"\x08\x01" and int.from_bytes(frame[16:18], "big") > header + (tcp[12] >> 4) * 4


def sniff(port):
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
    sock.bind((port, 0))
    sock.setsockopt(263, 1, struct.pack("IHH8s", socket.if_nametoindex(port), 1, 0, b""))
    seen, mac, last = set(), None, None  # last: when the client had an answer, or began a stage
    print(json.dumps({"ready": time.monotonic()}), flush=True)
    while True:
        try:
            frame, address = sock.recvfrom(2048)
        except OSError:
            return  # the port is gone
        now = time.monotonic()
        if address[2] == 4:  # PACKET_OUTGOING: to the client
            if mac not in (frame[:6], frame[CHADDR:CHADDR + 6]):
                continue  # to everybody, or to a node that is gone: the switch has forgotten where it was
            if "root" in seen and not has_root_data(frame):
                continue
            if last and now - last > QUIET_S:
                print(json.dumps({"quiet": [last, now]}), flush=True)
            last = now
            continue
        mac = frame[6:12]
        found = stage_of(frame, seen)
        if found and found[0] not in seen:
            seen.add(found[0])
            last = now
            print(json.dumps({"stage": found[0], "at": now, "for": found[1]}), flush=True)
        elif found and found[0] in ANEW:
            print(json.dumps({"anew": found[0]}), flush=True)


class Sniffer:
    """What a client's port shows, as it comes."""

    def __init__(self, lab, port):
        self.stages, self.quiet, self.anew = {}, [], set()
        self.news = threading.Condition()
        self.process = subprocess.Popen(["ip", "netns", "exec", lab.switch, "/usr/bin/python3", __file__, "--sniff", port],
                                        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        self.process.stdout.readline()
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self):
        for line in self.process.stdout:
            what = json.loads(line)
            with self.news:
                if "stage" in what:
                    self.stages[what["stage"]] = (what["at"], what["for"])
                elif "quiet" in what:
                    self.quiet.append(what["quiet"])
                elif "anew" in what:
                    self.anew.add(what["anew"])
                self.news.notify_all()

    def wait(self, stage, until):
        """(when it began, the address that it was for); None: it did not come."""
        with self.news:
            while stage not in self.stages and time.monotonic() < until():
                self.news.wait(0.1)
            return self.stages.get(stage)

    def stage_at(self, moment):
        with self.news:
            begun = [(at, stage) for stage, (at, _) in self.stages.items() if at <= moment]
        return max(begun)[1] if begun else None

    def pause_at(self, moment):
        """How long the silence was that the loss fell into, or that began soon after it."""
        with self.news:
            return max((end - start for start, end in self.quiet if end > moment and start < moment + LINGER_S), default=0.0)

    def stop(self):
        self.process.kill()
        self.process.wait(timeout=PATIENCE)
        self.reader.join()
        self.process.stdout.close()


# ---- clients

def mac_of(number):
    return f"52:54:00:75:{number >> 8:02x}:{number & 255:02x}"


def add_port(lab, port):
    """The port of a virtual machine that is not on yet."""
    lab.sw("ip", "tuntap", "add", port, "mode", "tap", check=False)
    lab.sw("ip", "link", "set", port, "master", "br0", "up")
    lab.limit_rate(port, RATE, burst="64kb")


class Boot:
    """A virtual machine's boot."""

    def __init__(self, storm, kind, number):
        self.storm = storm
        self.machine = storm.lab.machine(f"m{number}", mac_of(number), kind.removesuffix("-grub"), families="6" if storm.ipv6 else "4")
        if storm.ipv6:
            guest6.declare(storm.lab, self.machine, "grub" if kind == "uefi-grub" else "ipxe", in_subnet="lab6")
        self.port = self.machine.tap
        add_port(storm.lab, self.port)

    def start(self):
        self.machine.start()

    def done(self):
        """None while it runs; else (seconds, what is wrong with it or "")."""
        try:
            said = self.machine.booted()
        except LabError as error:
            return time.monotonic() - self.machine.started, str(error)
        if said is None:
            return None
        marker, took = said
        wrong = [f"{key}={marker.get(key)}" for key in ("payload", "phone") if marker.get(key) != "ok"]
        return took, " ".join(wrong)

    def last_words(self):
        return self.machine.last_words()

    def stop(self):
        self.machine.stop()


class Root:
    """A machine that has booted and reads its root, the same one each time; it is done when it has read every file from now on."""

    def __init__(self, storm, kind, number):
        if storm.diskless is None:
            storm.diskless = self.boot(storm, kind, number)
        self.machine, self.port = storm.diskless, storm.diskless.tap
        self.storm, self.seen, self.started = storm, 0, 0.0

    @staticmethod
    def boot(storm, kind, number):
        lab = storm.lab
        if not (lab.dir / "root").exists():
            roots.make_tree(lab.dir / "root", storm.guest)
            roots.push(lab.nodes[0], lab.dir / "root")
        machine = roots.add_machine(lab, f"{kind}{number}", mac_of(number), args="reread")
        add_port(lab, machine.tap)
        machine.start()
        wait_for("a machine to read its root", lambda: roots.files_read(machine) or machine.booted(), GIVE_UP_S * 2)
        return machine

    def start(self):
        self.started, self.seen = time.monotonic(), roots.files_read(self.machine)

    def done(self):
        took = time.monotonic() - self.started
        if self.machine.process.poll() is not None or ": FAILED" in self.machine.console() or self.machine.marker():
            return took, "it has read something wrong"
        return (took, "") if roots.files_read(self.machine) > self.seen + roots.FILES else None  # the first may have been half read

    def last_words(self):
        self.storm.diskless = None
        return self.machine.last_words()

    def stop(self):
        if self.storm.diskless is None:
            self.machine.stop()


class Fetch:
    """A client program that fetches a file."""

    def __init__(self, storm, kind, number):
        self.storm, self.kind = storm, kind
        self.client = storm.fetcher
        self.port = self.client.name
        self.out = self.client.dir / f"got-{number}"
        self.server = storm.service[number % len(storm.service)]
        self.process = self.started = None

    def words(self):
        path, out, server = "storm/file", self.out, self.server
        host = f"[{server}]" if self.storm.ipv6 else server
        resume = f"""for i in $(seq 60); do curl -sS -f -C - --connect-timeout 2 -o {out} http://{host}/{path} && exit 0; sleep 0.3; done; exit 1"""
        return {"tftp-hpa": ["tftp", "-m", "binary", server, "-c", "get", path, out],
                "atftp": ["atftp", "--option", "blksize 1428", "--option", "windowsize 8", "-g", "-r", path, "-l", out, server],
                "busybox": ["busybox", "tftp", "-g", "-b", "1400", "-r", path, "-l", out, host],
                "curl-tftp": ["curl", "-sS", "-f", "-o", out, f"tftp://{host}/{path}"],
                "curl": ["sh", "-c", resume]}[self.kind]

    def start(self):
        self.started = time.monotonic()
        self.process = spawn(self.client.isolated(*self.words()), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                             stderr=subprocess.STDOUT, text=True)

    def done(self):
        if self.process.poll() is None:
            return None
        took = time.monotonic() - self.started
        if self.process.returncode != 0:
            return took, f"exit code {self.process.returncode}: {self.process.stdout.read().strip()}"
        digest = hashlib.sha256(self.out.read_bytes()).hexdigest() if self.out.exists() else "nothing"
        return took, "" if digest == self.storm.digest else f"the bytes are not those of the file ({digest})"

    def last_words(self):
        return f"{self.kind} wrote {self.out.stat().st_size if self.out.exists() else 0} bytes"

    def stop(self):
        if self.process.poll() is None:
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait(timeout=PATIENCE)
        self.process.stdout.close()
        self.out.unlink(missing_ok=True)


# ---- the storm

def cells(kind, stages, deaths):
    """What this client can be hit in, and by what. A boot is promised to survive one node."""
    return [(stage, death) for stage in STAGES[kind] if stage in stages for death in deaths if death in DEATHS or stage == "root"]


class Storm:
    """The cluster, what was measured, and what is to be hit next."""

    def __init__(self, lab, guest, seed, say=print, ipv6=False):
        self.ipv6, self.service = ipv6, SERVICE6 if ipv6 else SERVICE
        self.lab, self.guest, self.say = lab, Path(guest), say
        self.chance = random.Random(seed)
        self.number = 0
        self.normal = {}      # client -> (seconds, stage -> how long it lasts)
        self.hits = Counter()   # (stage, death): it was lost in that stage
        self.tries = Counter()  # the same: it was meant to be
        self.holder = {}        # address -> node, as of the boot's begin: a look takes longer than some stages
        self.rows = []
        self.diskless: Any = None  # the machine that reads its root, once it has booted

    def form(self):
        lab, first = self.lab, self.lab.nodes[0]
        lab.form()
        first.pxectl("subnet", "add", "lab", f"{PREFIX}.0/24", "--gateway", f"{PREFIX}.1", "--lease", "10m")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"{PREFIX}.100-{PREFIX}.250")
        if self.ipv6:
            lab.stop_router()
            first.pxectl("subnet", "add", "lab6", f"{PREFIX6}/64", "--lease", "10m")
        first.pxectl("cluster", "set", "service=" + ",".join(self.service))
        first.pxectl("image", "add-loaders", "ipxe", timeout=120)
        first.pxectl("image", "push", "tiny", self.guest, "--only", "vmlinuz", "--only", "initrd.img", timeout=120)
        first.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args",
                     "console=ttyS0 quiet phone={{base_url}}/phone-home/{{mac}}", "--own-ipxe", "yes")
        if self.ipv6:
            guest6.add_profiles(lab, self.guest)
        else:
            first.pxectl("subnet", "set", "lab", "--profile", "tiny")
        directory = lab.dir / "storm"
        directory.mkdir()
        data = random.Random(1).randbytes(6 << 20)
        self.digest = hashlib.sha256(data).hexdigest()
        (directory / "file").write_bytes(data)
        first.pxectl("image", "push", "storm", directory, timeout=120)
        self.fetcher = lab.client("fetch", "52:54:00:76:00:01")
        self.fetcher.udhcpc()
        if self.ipv6:
            self.fetcher.run("ip", "addr", "add", f"{PREFIX6}99/64", "dev", "eth0", "nodad")
        lab.limit_rate("fetch", FETCH_RATE, burst="64kb")
        self.settle()

    def settle(self):
        """Until every service address is at one node."""
        for ip in self.service:
            wait_for(f"{ip} to be held by one node", lambda ip=ip: len(self.lab.holders(ip)) == 1)

    def mend(self, loss):
        """Until the node that was lost is as the others are."""
        if loss.death == "stop":
            time.sleep(max(0, loss.at + STOP_S - time.monotonic()))
        loss.undo()
        wait_for(f"{loss.node.name} to answer", loss.node.answers)
        self.lab.wait_serving()
        self.lab.wait_equal()
        self.settle()

    def new(self, kind):
        self.number += 1
        makers = {"tftp": Fetch, "http": Fetch, "root": Root}
        return makers.get(STAGES[kind][0], Boot)(self, kind, self.number)

    def undisturbed(self, kind):
        """One boot without a loss, which must complete."""
        row = self.one(kind)
        if row["wrong"]:
            raise LabError(f"{kind} does not complete without a loss: {row['wrong']}")
        return row

    def measure(self, kind, times=2):
        """What is normal."""
        took, lasts = [], {}
        for _ in range(times):
            row = self.undisturbed(kind)
            took.append(row["took"])
            begun = sorted((at, stage) for stage, at in row["stages"].items())
            ends = [at for at, _ in begun[1:]] + [row["started"] + row["took"]]
            lasts = {stage: end - at for (at, stage), end in zip(begun, ends, strict=True)}
        self.normal[kind] = (max(took), lasts)
        self.say(f"  {kind}: normally {max(took):.1f} s; " + ", ".join(f"{stage} {last:.2f}" for stage, last in lasts.items()))

    def choose(self, kinds, stages, deaths):
        """What was hit least, of what these clients can be hit in; what is always missed must not keep the others waiting."""
        open_ = [(self.hits[stage, death] + self.tries[stage, death] // 3, self.chance.random(), kind, stage, death)
                 for kind in kinds for stage, death in cells(kind, stages, deaths)]
        return min(open_)[2:]

    def victim(self, address):
        """Who holds the address that the client's packet was for; for a broadcast, any."""
        return self.holder.get(address) or self.chance.choice(self.lab.nodes)

    def look(self):
        self.holder = {ip: node for ip in self.service for node in self.lab.holders(ip)} | {node.ip: node for node in self.lab.nodes}

    def one(self, kind, stage=None, death=None):
        """One boot, with a loss at the stage."""
        client = self.new(kind)
        self.look()
        sniffer = Sniffer(self.lab, client.port)
        loss, row = None, {"client": kind, "stage": stage, "death": death, "pause": 0.0, "anew": 0.0}
        try:
            started = time.monotonic()
            client.start()
            if stage:
                loss = self.lose(sniffer, client, kind, stage, death)
            end = started + GIVE_UP_S
            said = None
            while said is None and time.monotonic() < end:
                said = client.done()
                time.sleep(0.02)
            took, wrong = said or (GIVE_UP_S, f"not done after {GIVE_UP_S} s")
            row.update(took=took, wrong=wrong, started=started, stages={s: at for s, (at, _) in sniffer.stages.items()})
            if wrong:
                row["words"] = client.last_words()
            if loss:
                hit = sniffer.stage_at(loss.at)
                row.update(node=loss.name, hit=hit, after=loss.at - started, pause=sniffer.pause_at(loss.at),
                           anew=loss.at - sniffer.stages[hit][0] if hit in sniffer.anew else 0.0)
        finally:
            client.stop()
            sniffer.stop()
        if loss:
            self.mend(loss)
        return row

    def lose(self, sniffer, client, kind, stage, death):
        """Wait for the stage and some of its time; None: the boot was over before."""
        end = time.monotonic() + GIVE_UP_S
        begun = sniffer.wait(stage, lambda: 0 if client.done() else end)
        if begun is None:
            return None
        lasts = min(self.normal[kind][1].get(stage, 0.2), 4.0)
        time.sleep(self.chance.uniform(0, 0.9 * lasts))
        if stage == "root":
            self.look()  # the address may have gone back to a node that was lost before
        return Outage(self.lab, STOP_S) if death == "all" else Loss(self.lab, self.victim(begun[1]), death)

    def hit(self, kind, stage, death):
        row = self.one(kind, stage, death)
        if "hit" not in row:
            row["hit"], row["death"] = "none", "too late"
        row["late"] = row["took"] - self.normal[kind][0] - row["anew"]
        if not row["wrong"] and row["late"] > LATE_S and stage != "root":
            normal = self.undisturbed(kind)["took"]
            row["late"] = row["took"] - max(normal, self.normal[kind][0]) - row["anew"]
            if row["late"] > LATE_S:
                row["wrong"] = f"took {row['took']:.1f} s, normally {self.normal[kind][0]:.1f}, and {normal:.1f} right behind it"
        self.tries[stage, death] += 1
        self.hits[row["hit"], row["death"]] += 1
        self.rows.append(row)
        self.say(f"  {len(self.rows):4} {kind:9} {row['hit'] or '-':9} {row['death']:6} {row.get('node', '-'):5} {row['took']:6.1f} s"
                 f" ({row['late']:+5.1f})  pause {row['pause']:4.1f} s" + (f"  {row['anew']:.1f} s anew" if row["anew"] else "")
                 + (f"  FAILED: {row['wrong']}" if row["wrong"] else ""))
        if row["wrong"]:
            self.say("       " + ", ".join(f"{name} {at - row['started']:.1f}" for name, at in sorted(row["stages"].items(), key=lambda s: s[1]))
                     + (f"; lost at {row['after']:.1f}" if "after" in row else ""))
        if row.get("words"):
            self.say(row["words"])
        return row

    def missed(self, kinds, stages, deaths):
        """Of what was to be hit."""
        wanted = {cell for kind in kinds for cell in cells(kind, stages, deaths)}
        return [f"{stage} by {death}" for stage, death in sorted(wanted) if self.hits[stage, death] == 0]

    def table(self):
        lines = [f"  {'stage':9} {'loss':7} {'boots':>5} {'completed':>9} {'in time':>7} {'longest pause':>13} {'latest':>8}"]
        for key in sorted({(row["hit"] or "-", row["death"]) for row in self.rows}):
            rows = [row for row in self.rows if (row["hit"] or "-", row["death"]) == key]
            done = [row for row in rows if "words" not in row]
            good = [row for row in rows if not row["wrong"]]
            lines.append(f"  {key[0]:9} {key[1]:7} {len(rows):5} {len(done):9} {len(good):7} {max(row['pause'] for row in rows):11.1f} s "
                         f"{max(row['late'] for row in rows):+6.1f} s")
        late = [row["late"] for row in self.rows]
        lines.append(f"  {len(self.rows)} boots, {sum('words' not in row for row in self.rows)} completed, "
                     f"{sum(not row['wrong'] for row in self.rows)} in time; "
                     f"beyond normal: median {statistics.median(late):+.1f} s, latest {max(late):+.1f} s")
        return "\n".join(lines)


def words_of(text, known, what):
    chosen = text.split(",") if text else list(known)
    for word in chosen:
        if word not in known:
            sys.exit(f"there is no {what} '{word}'; they are {', '.join(known)}")
    return chosen


def main():
    if sys.argv[1:2] == ["--sniff"]:
        sniff(sys.argv[2])
        return
    parser = argparse.ArgumentParser(prog="tests/boot-storm", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--boots", type=int, default=40)
    parser.add_argument("--seed", type=int, default=int(time.time()))
    parser.add_argument("--ipv6", action="store_true", help="boot and fetch over IPv6")
    parser.add_argument("--clients", help="of " + ", ".join(STAGES))
    parser.add_argument("--stages", help="of " + ", ".join(dict.fromkeys(sum(STAGES.values(), []))))
    parser.add_argument("--deaths", help="of " + ", ".join(LOSSES))
    parser.add_argument("--keep-logs", metavar="DIR", help="where the nodes' logs and the machines' consoles of a failed boot go")
    parser.add_argument("--build", default=str(ROOT / "build" / "dev"))
    parser.add_argument("--guest", default=str(ROOT / "build" / "guest"))
    options = parser.parse_args()
    stages = words_of(options.stages, dict.fromkeys(sum(STAGES.values(), [])), "stage")
    deaths = words_of(options.deaths, LOSSES, "loss")
    known = [kind for kind in STAGES if kind not in (IPV4_ONLY if options.ipv6 else IPV6_ONLY)]
    kinds = [kind for kind in words_of(options.clients, known, "client") if cells(kind, stages, deaths)]
    if not kinds:
        sys.exit("none of these clients can be hit so")
    if not (Path(options.guest) / "vmlinuz").exists():
        run(ROOT / "deploy" / "lab" / "guest", options.guest, timeout=600)
    name = f"pxb{os.getpid()}"
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # whatever ends it, nothing is left behind
    try:
        lab = Lab(name, nodes=3, build=options.build)
        lab.up()
        storm = Storm(lab, options.guest, options.seed, say=lambda text: print(text, flush=True), ipv6=options.ipv6)
        storm.form()
        print(f"seed {options.seed}")
        for kind in kinds:
            storm.measure(kind)
        for _ in range(options.boots):
            row = storm.hit(*storm.choose(kinds, stages, deaths))
            if row["wrong"] and options.keep_logs:
                keep(lab, Path(options.keep_logs) / f"boot-{len(storm.rows)}")
        print(storm.table())
        missed = storm.missed(kinds, stages, deaths)
        print("  never hit: " + (", ".join(missed) if missed else "nothing"))
    finally:
        remove(name)
    sys.exit(1 if any(row["wrong"] for row in storm.rows) else 0)


def keep(lab, directory):
    directory.mkdir(parents=True, exist_ok=True)
    for node in lab.nodes:
        (directory / f"{node.name}.log").write_bytes(node.log.read_bytes())
    for console in lab.dir.glob("*.serial"):
        (directory / console.name).write_bytes(console.read_bytes())


if __name__ == "__main__":
    main()
