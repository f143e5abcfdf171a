"""Checks that what a release stored still works in this tree: secrets decrypt, installations continue, and each interface is served.

Any amount of time may have passed since the recording, so leases and time limits may have run out.
"""

import json
import re
from collections.abc import Iterator

from golden_shown import recorded_version
from golden_site import ADOPTED_MACS, BOUND_MAC, CREDENTIALS, DISK_IMAGE, PERMIT, REMOVED_MAC, SECRETS, Site
from disk_images import MIB, outcome, start_agent
from lab import wait_for, wait_without
from ssh_keys import KEY

N01_MAC = "52:54:00:aa:00:01"


def expect(what: str, found: object, wanted: object) -> Iterator[str]:
    if found != wanted:
        yield f"{what}: {found!r} instead of {wanted!r}"


def journal(site: Site) -> Iterator[str]:
    """Node 2 learns the leases that node 1 granted without a quorum, unless they have expired."""
    one, two = (json.loads((site.lab.dir / "expect" / f"{node.name}.json").read_text())["lease list"]["leases"] for node in site.lab.nodes)
    granted = [lease for lease in one if lease not in two]
    yield from expect("address families in the journal", sorted("IPv6" if ":" in lease["ip"] else "IPv4" for lease in granted), ["IPv4", "IPv6"])

    def unmerged() -> list[str]:
        now = site.lab.nodes[1].json("--node", site.lab.nodes[1].name, "lease", "list")
        known = {(lease["ip"], lease["mac"]) for lease in now["leases"]}
        return [lease["ip"] for lease in granted if (lease["ip"], lease["mac"]) not in known and int(lease["expires_ms"]) > int(now["as_of_ms"])]
    wait_without("the journal to be merged", unmerged)


def addresses(site: Site) -> Iterator[str]:
    """Clients get their addresses in both families and on both interfaces."""
    for address in (site.vlan.service, site.vlan.service6):
        site.vlan.owner(address)
    # A client starts on the boot segment. In the other order, duplicate address detection could reject their common link-local address.
    on_vlan = site.vlan_client("vlan", N01_MAC)
    on_boot_interface = site.lab.client("n01", N01_MAC)
    yield from expect("n01 on the additional interface", site.lease4(on_vlan), "10.30.0.21")
    reserved, pooled = site.lease6(on_boot_interface, on_vlan)
    yield from expect("n01 by DHCPv6", reserved, "2001:db8:77::21")
    if not re.fullmatch("fd00:30::10[0-9a-f]{2}", pooled):
        yield f"n01 by DHCPv6 on the additional interface: {pooled} is not in the pool"


def permits(site: Site) -> Iterator[str]:
    """The stored permit is recognised when it is repeated, unless the installation has run out of time."""
    reply, once = site.report("installing", PERMIT), site.node.json("boot", "show", "installing")
    if reply != "granted\n" and int(site.node.json("lease", "list")["as_of_ms"]) < int(once["deadline_ms"]):
        yield f"the repeated permit is not granted: {reply!r}"
    yield from expect("the permitted disks", [erasure["disk"]["serial"] for erasure in once["erasures"]], ["S1"])
    if not (reply := site.get(f"phone-home/{REMOVED_MAC}?{PERMIT}")).startswith("refused: "):
        yield f"the installer of the removed host is not refused its permit: {reply!r}"


def locks(site: Site) -> Iterator[str]:
    done = site.node.pxectl("boot", "once", "locked", "install", check=False)
    if done.returncode == 0 or "is locked" not in done.stderr:
        yield f"the installation of the locked host is not refused: {done.stdout}{done.stderr}"


def rollouts(site: Site) -> Iterator[str]:
    """The running rollout installs its canary, and then the other host."""
    def states() -> list[str]:
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in site.node.json("rollout", "show", "2")["hosts"]]
    yield from expect("the hosts of the running rollout", states(), ["ARMED", "WAITING"])
    for host in ("rolled3", "rolled4"):
        site.wait_armed(host)
        # HTTP serves from the database, which gets the arming a moment after `boot show` has it.
        wait_for(f"the installer of {host}", lambda name=host: "vmlinuz" in site.script(name))
        yield from expect(f"the permit of {host}", site.report(host, PERMIT), "granted\n")
        site.report(host, "status=ok")
    wait_for("the rollout to finish", lambda: states() == ["DONE", "DONE"])


def bindings(site: Site) -> Iterator[str]:
    """Only the stored binding connects the MAC address with the host that is declared by client identifier."""
    site.node.pxectl("host", "set", "by-client-id", "--profile", "script")
    if "echo by-client-id " not in (script := site.get(f"boot/{BOUND_MAC}.ipxe")):
        yield f"the machine of by-client-id does not get its host's script: {script!r}"


def first_boots(site: Site) -> Iterator[str]:
    yield from expect("the stored first boot", site.first_boot("failed-first-boot"), "FAILED")
    site.report_first_boot("awaits-first-boot", "result=ok")
    yield from expect("the first boot after its report", site.first_boot("awaits-first-boot"), "SUCCEEDED")


def woken_host(site: Site) -> Iterator[str]:
    if "vmlinuz" not in site.script("woken"):
        yield "the installation of the woken host does not start"
    site.report("woken", "status=ok")
    yield from expect("the woken host after its report", site.wait_once("woken", "DONE", "FAILED")["state"], "ONCE_DONE")


def parallel_rollout(site: Site) -> Iterator[str]:
    """The third host is armed as soon as one of the first two has ended."""
    def states() -> list[str]:
        return [host["state"].removeprefix("ROLLOUT_HOST_") for host in site.node.json("rollout", "show", "4")["hosts"]]
    yield from expect("the hosts of the parallel rollout", states(), ["ARMED", "ARMED", "WAITING"])
    site.script("parallel1")
    site.report("parallel1", "status=ok")
    wait_for("the parallel rollout to arm its last host", lambda: states() == ["DONE", "ARMED", "ARMED"])


def stalls(site: Site) -> Iterator[str]:
    """A host whose power command has failed is still armed."""
    yield from expect("the host whose power command has failed", site.status("unpowered"), "STALLED")
    site.script("unpowered")
    site.report("unpowered", "status=ok")
    yield from expect("that host after its installation", site.wait_once("unpowered", "DONE", "FAILED")["state"], "ONCE_DONE")


def usual_installers(site: Site) -> Iterator[str]:
    """Only the machine that has loaded its usual installer gets a permit."""
    for host, reply in (("usual-loaded", "granted"), ("usual-unloaded", "refused")):
        yield from expect(f"the permit of {host}", site.report(host, PERMIT)[:len(reply)], reply)


def inventory_cards(site: Site) -> Iterator[str]:
    """Another host can take a card that came from the inventory, but not a declared one."""
    for name, mac, is_taken in (("takes-declared", ADOPTED_MACS[0], False), ("takes-listed", ADOPTED_MACS[1], True)):
        yield from expect(f"whether host {name} is added", site.node.pxectl("host", "add", name, "--mac", mac, "--yes", check=False).returncode == 0,
                          is_taken)


def held_installers(site: Site) -> Iterator[str]:
    if "vmlinuz" in site.script("usual-permitted"):
        yield "a usual installer is served despite hold-installers"
    site.node.pxectl("cluster", "set", "hold-installers=no")


def targets(site: Site) -> Iterator[str]:
    """The planned disk gets its permit under another name. A later try does not get another disk than the first."""
    site.script("targeted")
    query = "status=permit&boot_id=1&disk=sdb&bytes=1000000000000&serial=D1&disks=100000000000:,1000000000000:D1"
    yield from expect("the permit for the planned disk", site.report("targeted", query), "granted\n")
    site.script("listed-disks")
    query = "status=permit&boot_id=2&disk=sda&bytes=960000000000&serial=S2&disks=480000000000:S1,960000000000:S2"
    yield from expect("the permit for another disk", site.report("listed-disks", query).partition(":")[0], "refused")


def cancels(site: Site) -> Iterator[str]:
    """The stored promise of a permit makes a cancel safe, and the stored request for answers does not."""
    site.node.pxectl("subnet", "set", "lab", "--more-args", "quiet")  # an unknown argument could replace the answers
    site.node.pxectl("boot", "once", "promised", "promised")
    site.script("promised")
    for host, verdict in (("promised", "CANCELLED_NO_PERMIT"), ("served", "CANCELLED_MAY_ERASE")):
        yield from expect(f"the cancel of {host}", site.node.json("boot", "cancel", host, check=False)["cancelled"], verdict)


def earlier_installers(site: Site) -> Iterator[str]:
    """A success ends the arming of an installer that started from a medium, but not an arming that was changed after the start."""
    for host, is_installed_again in (("from-medium", False), ("superseded", True)):
        site.report(host, "status=ok")
        yield from expect(f"whether {host} is installed after its report", "vmlinuz" in site.script(host), is_installed_again)


def disk_plans(site: Site) -> Iterator[str]:
    """A reinstallation is planned for the disk of the last one, and a changed plan gets its permit."""
    site.node.pxectl("boot", "once", "reinstalled", "cloud")
    yield from expect("the disk of the reinstallation", site.node.json("boot", "show", "reinstalled")["planned_disk"]["serial"], "S1")
    site.script("replanned")
    query = "status=permit&boot_id=1&disk=sdb&bytes=100000000000&disks=100000000000:,1000000000000:D1"
    yield from expect("the permit for the changed plan", site.report("replanned", query), "granted\n")


def kept_try(site: Site) -> Iterator[str]:
    yield from expect("the permit of the installer that was loading", site.report("kept-try", PERMIT), "granted\n")


def ended_armings(site: Site) -> Iterator[str]:
    for host in ("lapsed", "refused", "back-on-disk"):
        if "vmlinuz" in site.script(host):
            yield f"host {host} is installed"


def names(site: Site) -> Iterator[str]:
    """The hosts file, and the filters for lists."""
    file = site.node.dir / "run" / "machines.hosts"
    wait_for("the hosts file", lambda: file.exists() and "10.77.0.22" in file.read_text())
    site.node.pxectl("host", "set", "lapsed", "--profile", "listing")
    yield from expect("the list in a template", site.node.pxectl("boot", "explain", "lapsed", "--render", "packages").stdout.split(), ["a", "b"])


def tasks(site: Site) -> Iterator[str]:
    """A retry of the stored task gets the first attempt's result, and does not cancel a later boot."""
    one, two = site.lab.nodes
    token = json.loads((site.lab.dir / CREDENTIALS).read_text())["robot"]
    one.pxectl("boot", "once", "renamed", "kernel")
    task = wait_for("the task's result", lambda: "code" in (reply := site.run_task(two, token)) and reply)
    yield from expect("the node that ran the task", task.get("node"), one.name)
    yield from expect("the boot after the retry of the task", one.json("boot", "show", "renamed")["state"], "ONCE_ARMED")


def installations(site: Site) -> Iterator[str]:
    if "vmlinuz" not in site.script("armed"):
        yield "the armed installation does not start"
    site.report("armed", "status=ok")
    yield from expect("the armed installation after its report", site.wait_once("armed", "DONE", "FAILED")["state"], "ONCE_DONE")
    site.report("installing", "status=ok")
    once = site.wait_once("installing", "DONE", "FAILED")
    if once["state"] == "ONCE_FAILED" and int(once["ended_ms"]) < int(once["deadline_ms"]):
        yield f"the running installation failed within its time limit: {once['text']}"
    for host in ("installed", "failed", "restarted", "timed-out", "cancelled"):
        if "vmlinuz" in site.script(host):
            yield f"host {host} is installed again"


def secrets(site: Site) -> Iterator[str]:
    site.node.pxectl("boot", "once", "secrets-given", "sealed")
    answers = dict(line.split("=", 1) for line in (site.seed("secrets-given") / "answers").read_text().splitlines())
    yield from expect("the secrets in the seed", {name: answers[name] for name in SECRETS}, SECRETS)
    site.get(answers["report"].split("/", 3)[3] + "?status=ok")
    yield from expect("the boot with secrets after its report", site.wait_once("secrets-given", "DONE", "FAILED")["state"], "ONCE_DONE")


def inventory(site: Site) -> Iterator[str]:
    if "serial=SN1 disk=/dev/disk/by-id/small" not in (script := site.script("inspected")):
        yield f"the inventory does not select the group, or does not reach the template: {script!r}"


def disk_image(site: Site) -> Iterator[str]:
    disk, image = site.machine.dir / "disk", (site.lab.dir / DISK_IMAGE).read_bytes()
    disk.write_bytes(b"\xee" * (16 * MIB))
    # The recordings of 0.3.0 and 0.4.0 have a key that sshd cannot read, which now prevents the erasure.
    site.node.pxectl("host", "set", "disk-armed", "--var", f"ssh_key={KEY}")
    code, output = outcome(start_agent(site.machine, site.seed("disk-armed"), disk))
    if code != 0:
        yield f"the agent fails: {output}"
    elif disk.read_bytes()[MIB:len(image)] != image[MIB:]:
        yield "the written disk differs from the image"
    else:
        yield from expect("the disk image's installation", site.wait_once("disk-armed", "DONE", "FAILED")["state"], "ONCE_DONE")


def credentials(site: Site) -> Iterator[str]:
    """The BMC login, the webhooks and an operator's key."""
    node, stored = site.node, json.loads((site.lab.dir / CREDENTIALS).read_text())
    events = site.start_receiver("ops", stored["ops"])
    node.pxectl("webhook", "test", "ops")  # ends the pause after requests that found no receiver
    node.pxectl("host", "power", "on", "managed")
    yield from expect("the power state at the BMC", site.bmc.system()["power"], "On")
    line = wait_for("the power event at the receiver", lambda: re.search(r".*managed.*\n", events.read_text())).group()
    if not json.loads(line)["genuine"]:
        yield "the webhook is signed with another secret"
    if not site.is_disabled("gone"):
        yield "the disabled webhook is enabled again"
    # The node's certificate is not verified, because its authority expires. check_alone() compares that authority.
    reply = site.machine.run("curl", "-sk", "--noproxy", "*", "--retry", "100", "--retry-delay", "1", "--retry-connrefused",
                             "-H", f"Authorization: Bearer {stored['robot']}", f"https://{node.ip}:7444/api/v1/hosts/n01").stdout
    if N01_MAC not in reply:
        yield f"the operator's key does not open the HTTP API: {reply}"


def allow_usual_installers(site: Site) -> None:
    """The operator's step after an upgrade, which withholds them."""
    for name in {profile["name"] for profile in site.node.json("profile", "list")["profiles"]} & {"kernel", "declared"}:
        site.node.pxectl("profile", "set", name, "--every-boot", "yes")


def check_use(site: Site) -> list[str]:
    version = recorded_version(site.lab)
    if version < (0, 9, 0) and site.node.json("status")["level"] >= 9:
        allow_usual_installers(site)
    since = {(0, 7, 0): (held_installers, targets, cancels, earlier_installers),  # first, because the hold would refuse usual installers
             (0, 4, 0): (permits, locks, rollouts, tasks), (0, 5, 0): (bindings, first_boots, woken_host),
             (0, 6, 0): (parallel_rollout, stalls, usual_installers, inventory_cards), (0, 8, 0): (disk_plans, kept_try, ended_armings, names)}
    added = [check for first, checks in since.items() if version >= first for check in checks]
    return [text for check in (journal, addresses, *added, installations, secrets, inventory, disk_image, credentials) for text in check(site)]
