"""The demo: form a cluster, boot machines, kill the leader, show that nothing was lost. Run it through deploy/demo."""

import argparse
import os
import signal
import subprocess
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
from lab import DISK_MARKER, PREFIX, Lab, LabError, Node, make_disk, namespaces, read_bound, remove, run, wait_for, wait_machines  # noqa: E402

NAME = "pxdemo"
ADDRESSES = 100  # in the pool
SERVICE = f"{PREFIX}.50"


class Summary:
    """What was measured, in the order it happened."""

    def __init__(self):
        self.rows = []

    def add(self, what, seconds=None, note=""):
        self.rows.append((what, seconds, note))
        value = "" if seconds is None else f"{seconds * 1000:8.0f} ms" if seconds < 10 else f"{seconds:8.1f} s "
        print(f"  {value:>12}  {what}{'   ' + note if note else ''}", flush=True)

    def show(self):
        width = max(len(what) for what, _, _ in self.rows)
        print("\nSummary")
        for what, seconds, note in self.rows:
            value = "-" if seconds is None else f"{seconds * 1000:.0f} ms" if seconds < 10 else f"{seconds:.1f} s"
            print(f"  {what:<{width}}  {value:>9}  {note}")


def say(text):
    print(f"\n== {text}", flush=True)


def configure(lab, guest):
    """Subnet, pool, images and a profile, all through pxectl."""
    first = lab.nodes[0]
    first.pxectl("cluster", "set", f"service={SERVICE}")
    first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--gateway", "10.77.0.1", "--dns", "10.77.0.11", "--lease", "10m")
    first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", f"10.77.0.100-10.77.0.{99 + ADDRESSES}")
    first.pxectl("image", "add-loaders", "ipxe", timeout=120)
    first.pxectl("image", "push", "tiny", guest, timeout=120)
    linux = ["--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--args", "console=ttyS0 quiet phone={{phone_home}}"]
    # QEMU's BIOS ROM is an iPXE. With `tiny` it takes the whole way of a plain PXE ROM, which is three times slower under emulation.
    first.pxectl("profile", "add", "tiny", *linux, "--own-ipxe", "yes")
    first.pxectl("profile", "add", "rescue", *linux)
    first.pxectl("subnet", "set", "lab", "--profile", "tiny")
    first.pxectl("cluster", "set", "api=on")


def boot_both(lab, summary, label):
    """One BIOS and one UEFI machine at once; both must say themselves that they run."""
    machines = [lab.machine("bios", "52:54:00:77:00:01", "bios"), lab.machine("uefi", "52:54:00:77:00:02", "uefi")]
    try:
        for machine in machines:
            machine.start()
        for machine, (marker, took) in zip(machines, wait_machines(machines)):
            if marker.get("payload") != "ok":
                raise LabError(f"{machine.name}: the booted system reports a corrupt payload: {marker}")
            if marker.get("phone") != "ok":
                raise LabError(f"{machine.name}: the booted system could not phone home: {marker}")
            summary.add(f"{label}: {machine.firmware.upper()} machine, power-on until Linux reports", took,
                        f"{marker['ip']}, payload {marker['payload']}, phoned home")
    finally:
        for machine in machines:
            machine.stop()


def holder(lab):
    """The node that says that it has the service address, and is known to have it by the others."""
    def held():
        for node in lab.living():
            service = node.json("status").get("service", [])
            for other in lab.living():
                if service and service[0]["taken"] and service[0]["held_by"] == [other.name] == [service[0]["holder"]]:
                    return other
        return None
    return wait_for(f"a node to have {SERVICE}", held)


def boot_through_a_kill(lab, summary):
    """The node that sends the kernel and the initrd is killed while it does; the machine boots."""
    machine = lab.machine("tough", "52:54:00:77:00:04", "bios")
    victim = holder(lab)
    seen = len(victim.log.read_text(errors="replace"))
    try:
        machine.start()
        wait_for(f"{victim.name} to send the boot loader", lambda: "TFTP done" in victim.log.read_text(errors="replace")[seen:], every=0.02)
        began = time.monotonic()
        victim.kill(signal.SIGKILL)
        summary.add(f"kill -9 of {victim.name}, the owner of {SERVICE}, during a boot", None, "the boot loader has been sent")
        new = holder(lab)
        summary.add(f"{new.name} owns {SERVICE}", time.monotonic() - began, "as reported by the nodes")
        marker, took = machine.wait()
        if marker.get("payload") != "ok" or marker.get("phone") != "ok":
            raise LabError(f"tough: the booted system reports: {marker}")
        summary.add("the boot completes: power-on until Linux reports", took, f"payload {marker['payload']}, phoned home")
    finally:
        machine.stop()
    return victim


def download_through_a_kill(lab: Lab, guest: str, summary: Summary) -> Node:
    """Kills the node that sends a file to BusyBox's wget, which does not retry. Ubuntu's initrd loads its ISO that way."""
    client, victim = new_client(lab, 8), holder(lab)
    must_lease(client, "the downloading client")
    lab.limit_rate(client.name, "2mbit")
    file = client.dir / "vmlinuz"
    wget = subprocess.Popen(client.isolated("busybox", "wget", "-q", "-Y", "off", "-O", file, f"http://{SERVICE}/tiny/vmlinuz"))
    wait_for("the download to begin", lambda: file.exists() and file.stat().st_size and victim.counters()["http_covered_active"])
    began = time.monotonic()
    victim.kill(signal.SIGKILL)
    lab.limit_rate(client.name, "1gbit")
    wait_for("the download to end", lambda: wget.poll() is not None)
    took, new = time.monotonic() - began, holder(lab)
    if wget.returncode != 0 or file.read_bytes() != Path(guest, "vmlinuz").read_bytes() or not new.counters()["http_adopted"]:
        raise LabError(f"{new.name} did not continue the download")
    summary.add(f"kill -9 of {victim.name} during a download: time until wget has the file", took, f"{new.name} continued the connection")
    return victim


def boot_once(lab, summary, disk):
    """A machine with an installed disk is armed for one boot from the network; it takes that one, then its disk again."""
    first, other = lab.nodes[0], lab.nodes[1]
    first.pxectl("host", "add", "db1", "--mac", "52:54:00:77:00:03", "--profile", "local")
    print(first.pxectl("boot", "once", "db1", "rescue").stdout, end="")
    machine = lab.machine("db1", "52:54:00:77:00:03", "bios", disk=make_disk(disk))
    try:
        machine.start()
        marker, took = machine.wait()
        if marker.get("phone") != "ok":
            raise LabError(f"db1: the booted system could not phone home: {marker}")
        summary.add("one-time boot: power-on until Linux reports", took)
        wait_for("that boot to be over", lambda: other.json("boot", "show", "db1")["phase"] == "PHASE_SUCCEEDED")
        machine.start()
        wait_for("db1 to boot its disk", lambda: DISK_MARKER in machine.console(), timeout=120)
        if machine.marker():
            raise LabError("db1 booted from the network a second time")
        summary.add("next boot: power-on until the disk boots", time.monotonic() - machine.started, "no loop")
    finally:
        machine.stop()
    print("$ pxectl boot history db1\n" + other.pxectl("boot", "history", "db1").stdout)


def new_client(lab, number):
    return lab.client(f"c{number}", f"52:54:00:78:00:{number:02x}")


def must_lease(client, what):
    bound = client.udhcpc()
    if not bound:
        raise LabError(f"{what}: no lease")
    return bound


def play(lab, guest, summary):
    say("three nodes form a cluster")
    began = time.monotonic()
    lab.form()
    summary.add("three nodes started, joined and voting", time.monotonic() - began)
    began = time.monotonic()
    configure(lab, guest)
    summary.add("subnet, pool, profiles and two images replicated", time.monotonic() - began)
    print(lab.nodes[0].pxectl("status").stdout)

    say("virtual machines boot: BIOS (PXE ROM, TFTP, iPXE, HTTP) and UEFI x64 (OVMF, the same chain)")
    boot_both(lab, summary, "first boot")

    say("a machine with an installed system boots from the network once, then from its disk")
    boot_once(lab, summary, lab.dir / "db1.disk")

    say("clients obtain leases")
    for number in range(1, 6):
        must_lease(new_client(lab, number), f"client {number}")
    staying = new_client(lab, 6)
    process, notes = staying.udhcpc_stay()
    before = lab.nodes[0].dump_state()
    print(lab.nodes[0].pxectl("lease", "list").stdout)

    leader = lab.leader()
    others = [node for node in lab.nodes if node is not leader]
    say(f"kill -9 {leader.name}, the leader")
    newcomer = new_client(lab, 7)
    began = time.monotonic()
    leader.kill(signal.SIGKILL)
    bound = must_lease(newcomer, "a new client right after the kill")
    summary.add("kill -9 of the leader: time until a new client has a lease", time.monotonic() - began, bound["ip"])
    new_leader = lab.leader()
    if new_leader is leader:
        raise LabError("the killed node is still the leader")
    summary.add(f"{new_leader.name} is the new leader", time.monotonic() - began, "as reported by that node")

    after = others[0].dump_state()
    lost = [key for key in before if key not in after]
    if lost:
        raise LabError(f"leases lost: {lost}")
    summary.add(f"leases preserved: {len(before)} of {len(before)}", None, f"now {len(after)}")

    began = time.monotonic()
    told = len([line for line in notes.read_text().splitlines() if line.startswith(("bound", "renew"))])
    os.kill(udhcpc_pid(staying), signal.SIGUSR1)
    wait_for("the renewal to be answered", lambda: len(
        [line for line in notes.read_text().splitlines() if line.startswith(("bound", "renew"))]) > told)
    same = read_bound(notes)["ip"] == before_ip(before, staying.mac)
    if not same:
        raise LabError("the renewing client was given another address")
    summary.add("an existing client renews", time.monotonic() - began, f"keeps {read_bound(notes)['ip']}")
    process.kill()
    process.wait()

    say(f"{leader.name} starts again")
    began = time.monotonic()
    leader.start()
    lab.wait_equal()
    summary.add(f"{leader.name} is back and has caught up", time.monotonic() - began, "all nodes have the same state digest")
    again = leader.dump_state()
    if any(key not in again for key in after):
        raise LabError(f"{leader.name} is missing leases")
    print(lab.nodes[0].pxectl("status").stdout)

    say("the owner of the service address is killed during a download")
    lab.wait_serving()
    download_through_a_kill(lab, guest, summary).start()
    lab.wait_equal()

    say("the owner of the service address is killed during a boot")
    lab.wait_serving()
    victim = boot_through_a_kill(lab, summary)
    victim.start()
    lab.wait_equal()
    print(lab.living()[0].pxectl("status").stdout)


def udhcpc_pid(client):
    """The udhcpc that runs in the client's namespace."""
    for pid in run("ip", "netns", "pids", client.ns).stdout.split():
        if Path(f"/proc/{pid}/comm").read_text().strip().startswith(("udhcpc", "busybox")):
            return int(pid)
    raise LabError(f"no udhcpc runs for {client.name}")


def before_ip(leases, mac):
    return next(ip for ip, owner in leases if owner == mac)


def open_door(lab):
    """The web page's address on this host."""
    token = lab.nodes[0].pxectl("key", "add", "demo", "--role", "admin").stdout.split()[0]
    door = subprocess.Popen(["/usr/bin/python3", str(Path(__file__).parent / "door.py"), f"{lab.name}-gw", "7443", *[node.ip for node in lab.nodes]],
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True, start_new_session=True)
    port = door.stdout.readline().strip() if door.stdout else ""
    if not port:
        raise LabError("cannot forward a local port to the web page: see the error above")
    return port, f"https://localhost:{port}/#token={token}"


def keep_lines(lab):
    node = lab.nodes[0]
    port, page = open_door(lab)
    ctl = f"sudo ip netns exec {node.ns} {lab.bin.resolve()}/ctl/pxectl --dir {node.conf}"
    print(f"""
The cluster is still running. Its web page (accept the browser's certificate warning):
  {page}
  (from another host, first run: ssh -L {port}:localhost:{port} THIS-HOST)
Try:
  alias pxectl='{ctl}'
  pxectl status
  pxectl top                            (q quits)
  pxectl watch                          (then run the next line in another terminal)
    sudo ip netns exec {lab.name}-c1 udhcpc -i eth0 -n -q -f -s {Path(__file__).parent}/udhcpc-script
  pxectl lease list
  pxectl host add n01 --mac 52:54:00:78:00:01 --ip {PREFIX}.60
  pxectl boot explain 52:54:00:78:00:01 --arch uefi-x64
  pxectl boot history
  pxectl machine list
Remove it with:  sudo deploy/demo --stop""")


def interrupted(number, _frame):
    raise KeyboardInterrupt(f"signal {number}")


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--build")
    parser.add_argument("--guest")
    parser.add_argument("--keep", action="store_true")
    parser.add_argument("--stop", action="store_true")
    options = parser.parse_args()
    if options.stop:
        there = bool(namespaces(NAME))
        remove(NAME)
        print("the demo was removed" if there else "no demo is running")
        return 0
    signal.signal(signal.SIGTERM, interrupted)
    signal.signal(signal.SIGHUP, interrupted)
    summary = Summary()
    kept = False
    began = time.monotonic()
    lab = None
    try:
        lab = Lab(NAME, nodes=3, build=options.build)
        lab.up()
        play(lab, options.guest, summary)
        summary.add("the whole demo", time.monotonic() - began)
        summary.show()
        if options.keep:
            keep_lines(lab)
            kept = True
        print("\nPASSED: no lease or boot was lost when the leader was killed, or when the node serving a boot was killed.")
        return 0
    except LabError as error:
        print(f"\ndeploy/demo: FAILED: {error}", file=sys.stderr)
        if lab is not None:
            for node in lab.nodes:
                print(f"\n--- last lines of {node.name}\n{node.tail()}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("\ndeploy/demo: interrupted; removing everything", file=sys.stderr)
        return 130
    finally:
        if not kept:
            signal.signal(signal.SIGINT, signal.SIG_IGN)
            remove(NAME)


if __name__ == "__main__":
    sys.exit(main())
