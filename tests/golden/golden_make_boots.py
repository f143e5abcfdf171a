"""Records installations in each state, boots with secrets, inventories and a disk-image profile. site.yaml declares the hosts."""

import json

from golden_site import ADOPTED_MACS, DISK_IMAGE, PERMIT, REMOVED_MAC, Site
from controllers import Redfish
from disk_images import MIB, push_placeholder_agent
from lab import PATIENCE, run, wait_for
from ssh_keys import KEY

HARDWARE = {"vendor": "Acme", "model": "R1", "serial": "SN1", "cpu": "Acme 9000", "cpu_sockets": 2, "cpu_threads": 32, "memory_bytes": 64 << 30,
            "firmware": "uefi-secure", "bmc_ip": "10.77.0.20",
            "disks": [{"name": "sda", "bytes": 10**12, "type": "hdd", "model": "Big", "serial": "D1", "path": "/dev/disk/by-id/big"},
                      {"name": "sdb", "bytes": 10**11, "type": "ssd", "path": "/dev/disk/by-id/small"},
                      {"name": "sdc", "bytes": 10**9, "type": "usb", "removable": True}]}
NIC = {"name": "eth0", "driver": "e1000", "link": True, "speed_mbps": 1000, "switch_name": "leaf7", "switch_port": "Eth1/9"}
DISKS = "disks=480000000000:S1,960000000000:S2"
UNKNOWN_MAC = "52:54:00:bb:00:06"
MEDIUM_IP = "10.77.0.41"  # reserved for the host from-medium


def installations(site: Site) -> None:
    node = site.node
    node.pxectl("boot", "once", "armed", "installing", "installed", "failed", "install")
    node.pxectl("boot", "once", "restarted", "install", "--tries", "1")
    node.pxectl("boot", "once", "timed-out", "hasty")
    for host in ("timed-out", "installing", "installed", "failed", "restarted"):
        site.script(host)
    site.report("installing", "status=installing&text=partitioning")
    site.report("installed", "status=ok")
    site.report("failed", "status=failed&text=no+disk")
    wait_for("the interim report", lambda: site.wait_once("installing", "CLAIMED")["progress"])
    site.wait_once("installed", "DONE")
    site.wait_once("failed", "FAILED")
    # A request within the error of the node's cluster time counts as older than the first try, and so ends nothing.
    wait_for("the restart to end the last try", lambda: site.script("restarted") and node.json("boot", "show", "restarted")["state"] == "ONCE_FAILED")


def erasures(site: Site) -> None:
    """A permit, a lock, and a machine whose host was removed during its installation."""
    site.report("installing", PERMIT)
    site.node.pxectl("host", "add", "locked", "--mac", "52:54:00:60:10:01", "--locked", "yes")
    site.node.pxectl("host", "add", "removed", "--mac", REMOVED_MAC)
    site.node.pxectl("boot", "once", "removed", "install")
    site.script("removed")
    site.node.pxectl("host", "remove", "removed", "--yes")


def rollouts(site: Site) -> None:
    """A rollout that its canary has paused, and one whose canary is armed. The second has no time limit, so it never expires."""
    for number in (1, 2, 3, 4):
        site.node.pxectl("host", "add", f"rolled{number}", "--mac", f"52:54:00:60:11:0{number}")
    site.node.pxectl("boot", "once", "rolled1", "rolled2", "install", "--canary", "1", "--detach")
    site.wait_armed("rolled1")
    site.script("rolled1")
    site.report("rolled1", "status=failed&text=no+disk")
    site.wait_once("rolled1", "FAILED")
    site.node.pxectl("boot", "once", "rolled3", "rolled4", "install", "--canary", "1", "--detach")
    site.wait_armed("rolled3")


def boots_with_secrets(site: Site) -> None:
    site.node.pxectl("boot", "once", "secrets-armed", "secrets-given", "sealed")
    site.seed("secrets-given")


def first_boots(site: Site) -> None:
    """Two installed systems, of which one has reported a failed first boot and the other nothing yet."""
    for host in ("awaits-first-boot", "failed-first-boot"):
        site.node.pxectl("boot", "once", host, "hands-over")
        site.script(host)
        site.keep_report_path(host)
        site.report(host, PERMIT)
        site.report(host, "status=ok")
        site.wait_once(host, "DONE")
    site.report_first_boot("failed-first-boot", "result=failed&text=no+mirror")
    wait_for("the first boot's report", lambda: site.first_boot("failed-first-boot") == "FAILED")


def woken_host(site: Site) -> None:
    site.node.pxectl("boot", "once", "woken", "install", "--wake")
    site.wait_armed("woken")


def parallel_rollout(site: Site) -> None:
    """Rollout 4 keeps two of its three hosts active."""
    for number in (1, 2, 3):
        site.node.pxectl("host", "add", f"parallel{number}", "--mac", f"52:54:00:60:14:0{number}")
    site.node.pxectl("boot", "once", "parallel[1-3]", "install", "--parallel", "2", "--detach")
    site.wait_armed("parallel2")


def stalls(site: Site) -> None:
    """One machine has loaded its script and no kernel. The BMC of another has refused the power command."""
    bmc = Redfish(site.lab, "refusing-bmc", 18)
    site.node.pxectl("boot", "once", "stalled", "install")
    site.script("stalled")
    site.node.pxectl("host", "power", "login", "unpowered", "--user", "admin", "--password-file", "-", input=bmc.state()["password"])
    bmc.moods(password="another one")
    site.node.pxectl("boot", "once", "unpowered", "install", "--power-cycle", "--yes", check=False)
    wait_for("the power command to fail", lambda: site.status("unpowered") == "STALLED")
    site.node.pxectl("host", "power", "login", "unpowered", "--remove")


def send_inventory(site: Site, mac: str, *other_macs: str) -> None:
    """The cluster takes a report only from a machine that it has seen."""
    site.lease4(site.machine, mac)
    report = json.dumps(HARDWARE | {"nics": [NIC | {"name": f"eth{index}", "mac": each} for index, each in enumerate((mac, *other_macs))]})
    wait_for("the cluster to take the inventory", lambda: site.get(f"@hardware/{mac}", "-d", report) == "ok\n")


def inventories(site: Site) -> None:
    site.node.pxectl("profile", "add", "inspect", "--ends", "inventory")
    site.node.pxectl("boot", "once", "inspected", "inspecting", "inspect")
    site.script("inspected")
    site.script("inspecting")
    send_inventory(site, site.mac("inspected"))
    send_inventory(site, UNKNOWN_MAC)
    site.wait_once("inspected", "DONE")
    send_inventory(site, *ADOPTED_MACS)
    site.node.pxectl("host", "adopt", "adopted", "--mac", ADOPTED_MACS[0])
    site.node.pxectl("host", "add", "took-a-card", "--mac", ADOPTED_MACS[2], "--yes")


def disk_image(site: Site) -> None:
    """The image is nearly empty, so that the archive stays small."""
    image = site.lab.dir / DISK_IMAGE
    image.write_bytes(b"boot code".ljust(MIB, b"\0") + b"file system".ljust(MIB, b"\0"))
    run("sfdisk", "-q", "--no-tell-kernel", "--wipe=never", image, input="label: dos\n2048,,L,*\n")
    site.node.pxectl("profile", "add", "cloud", "--disk-image", image, "--var", f"ssh_key={KEY}")
    site.node.pxectl("boot", "once", "disk-armed", "cloud")


def targets(site: Site) -> None:
    """One target comes from an inventory, and one from the list of disks in a request for a permit."""
    send_inventory(site, site.mac("targeted"))
    site.node.pxectl("boot", "once", "targeted", "cloud")
    site.node.pxectl("boot", "once", "listed-disks", "promised")
    site.script("listed-disks")
    site.report("listed-disks", f"{PERMIT}&{DISKS}")


def served_answers(site: Site) -> None:
    """The answers of two armed hosts are fetched without a network boot, for one of them from its own address."""
    site.node.pxectl("boot", "once", "served", "from-medium", "kickstart")
    site.get_on_node(f"t/{site.mac('served')}/ks")
    site.machine.run("ip", "addr", "add", f"{MEDIUM_IP}/24", "dev", "eth0")
    site.get(f"t/{site.mac('from-medium')}/ks", "-f", "--interface", MEDIUM_IP)


def superseded_try(site: Site) -> None:
    """The command is repeated while the installer is erasing, and the host is changed afterwards."""
    site.node.pxectl("boot", "once", "superseded", "promised")
    site.script("superseded")
    site.report("superseded", PERMIT)
    site.node.pxectl("boot", "once", "superseded", "promised")
    site.node.pxectl("host", "set", "superseded", "--var", "level=changed")


def lapsed_arming(site: Site) -> None:
    """The limit applies to all armings, so no other installation may be armed yet, and the limit must not stay."""
    site.node.pxectl("boot", "cancel", "cancelled")  # site.yaml has armed it
    site.node.pxectl("cluster", "set", "arming-limit=1m")
    site.node.pxectl("boot", "once", "lapsed", "promised")
    wait_for("the arming to lapse", lambda: site.node.json("boot", "show", "lapsed")["state"] == "ONCE_FAILED", timeout=60 + PATIENCE, every=1)
    site.node.pxectl("cluster", "set", "arming-limit=none")


def disk_plans(site: Site) -> None:
    """The disk of a last installation, and a plan that has followed its variable."""
    site.lease4(site.machine, site.mac("reinstalled"))
    send_inventory(site, site.mac("replanned"))
    site.node.pxectl("boot", "once", "reinstalled", "replanned", "cloud")
    site.node.pxectl("host", "set", "replanned", "--var", "disk=/dev/disk/by-id/small")
    site.script("reinstalled")
    site.report("reinstalled", f"{PERMIT}&{DISKS}")
    site.report("reinstalled", "status=ok")
    site.wait_once("reinstalled", "DONE")


def refused_permit(site: Site) -> None:
    """The second try asks for another disk than the first."""
    site.node.pxectl("boot", "once", "refused", "promised")
    site.script("refused")
    site.report("refused", f"{PERMIT}&{DISKS}")
    site.script("refused")
    site.report("refused", f"status=permit&boot_id=2&disk=sda&bytes=960000000000&serial=S2&{DISKS}")
    site.wait_once("refused", "FAILED")


def kept_try(site: Site) -> None:
    """The command is repeated while the installer is loading."""
    site.node.pxectl("boot", "once", "kept-try", "promised")
    site.script("kept-try")
    site.node.pxectl("boot", "once", "kept-try", "promised")


def boot_to_disk(site: Site) -> None:
    site.node.pxectl("boot", "once", "back-on-disk", "promised")
    site.script("back-on-disk")
    site.report("back-on-disk", PERMIT)
    site.report("back-on-disk", "status=ok")
    site.wait_once("back-on-disk", "DONE")
    site.script("back-on-disk")


def usual_installers(site: Site) -> None:
    site.script("usual-loaded")
    site.script("usual-permitted")
    site.report("usual-permitted", PERMIT)
    site.node.pxectl("cluster", "set", "hold-installers=yes")


def record_boots(site: Site) -> None:
    push_placeholder_agent(site.node, site.lab.dir / "agent")
    installations(site)
    erasures(site)
    rollouts(site)
    woken_host(site)
    parallel_rollout(site)
    stalls(site)
    first_boots(site)
    boots_with_secrets(site)
    inventories(site)
    disk_image(site)
    targets(site)
    served_answers(site)
    superseded_try(site)
    disk_plans(site)
    refused_permit(site)
    kept_try(site)
    boot_to_disk(site)
    usual_installers(site)
    site.wait_once("timed-out", "FAILED")
    wait_for("the silent machine to stall", lambda: site.status("stalled") == "STALLED", every=1)
