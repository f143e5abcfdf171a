"""Makes a golden file: two nodes with one of everything, leases in every state, refusals, and a journal that is not merged."""

import json
import shutil
import signal
import subprocess
import time
from pathlib import Path

from golden_make_boots import lapsed_arming, record_boots
from golden_shown import BUILD, lab_name, shown, start_alone
from golden_site import BOUND_CLIENT_ID, BOUND_MAC, CREDENTIALS, SECRETS, Site
from lab import Lab, Node, run, wait_for
from publishers import Key, Mirror, trust
from rawclient import RawClient

SITE = Path(__file__).resolve().parent / "site.yaml"
CLIENTS = {"c1": "52:54:00:aa:00:01", "c2": "52:54:00:aa:00:02", "c3": "52:54:00:aa:00:03", "c4": "52:54:00:aa:00:04",
           "c5": "52:54:00:aa:00:05", "u1": "52:54:00:bb:00:01", "u2": "52:54:00:bb:00:02", "u3": "52:54:00:bb:00:03",
           "u4": "52:54:00:bb:00:04"}
FIRMWARE = {"60": b"PXEClient:Arch:00007:UNDI:003016".hex(), "93": "0007"}
UUID_OF_N01 = {"97": "00" + "2143657723016745" + "89ab525400aa0001"}

# What was refused is remembered with its reason, and is part of the state.
REFUSED = """
subnet add lab 10.90.0.0/24
subnet add over 10.77.0.128/25
subnet set lab --cidr 10.77.0.0/25
pool add bad --subnet lab --range 10.77.1.1-10.77.1.9
pool add bad --subnet lab --range 10.77.0.190-10.77.0.230
host add n01 --mac 52:54:00:dd:00:01
host add x --mac 52:54:00:aa:00:01
host add x --mac 52:54:00:dd:00:01 --ip 10.77.0.22
host add x --mac 52:54:00:dd:00:01 --profile nothing
host set nobody --ignore yes
profile remove kernel
image remove tiny
subnet remove lab
boot cancel n05
node demote nobody
subnet add over6 2001:db8:77::/80
host add x --mac 52:54:00:dd:00:01 --ip 2001:db8:77::21
host rename n02 n01
boot once n05 other-server
"""
DNS_KEY = 'key "golden" { algorithm hmac-sha256; secret "b25seSBmb3IgdGhlIGdvbGRlbiB0ZXN0cyBvZiBETlM="; };\n'


def configure(lab: Lab) -> None:
    one, files = lab.nodes[0], lab.dir / "tiny"
    (files / "more").mkdir(parents=True)
    for version in (1, 2, 3):
        for name in ("vmlinuz", "initrd.img", "more/extra.img", "boot.0", "boot.efi", "boot.wim", "live.iso"):
            (files / name).write_text(f"{name} of version {version}\n" * 20)
        one.pxectl("image", "push", "tiny", files)
    one.pxectl("image", "tag", "tiny@prev", "tiny-stable")
    one.pxectl("apply", "-f", SITE, "--arm-after-restore", "--yes", timeout=120)
    one.pxectl("host", "add", "misnamed", "--mac", "52:54:00:aa:00:09", "--ip", "auto")
    one.pxectl("host", "add", "upstairs", "--mac", "52:54:00:aa:00:0e", "--ip", "auto:floor2")
    one.pxectl("host", "rename", "misnamed", "renamed")
    one.pxectl("cluster", "token", "create", "--for", "later", "--valid", "29d")
    one.pxectl("cluster", "token", "create", "--witness", "--valid", "29d")
    leases = lab.dir / "dnsmasq.leases"
    leases.write_text(f"{int(time.time()) + 86400} 00:11:22:33:44:55 10.79.0.9 printer 01:00:11:22:33:44:55\n")
    one.pxectl("lease", "import", "--from", "dnsmasq", leases, check=False)
    for line in REFUSED.split("\n")[1:-1]:
        if one.pxectl(*line.split(), check=False).returncode == 0:
            raise SystemExit(f"this was to be refused: pxectl {line}")


def declare_server(lab: Lab) -> None:
    """The second node's server is a host of its own cluster."""
    one, two = lab.nodes
    mac = two.exec("cat", "/sys/class/net/eth0/address").stdout.strip()
    wait_for("the node to report its card", lambda: mac in json.dumps(one.json("status")))
    one.pxectl("host", "add", "server", "--mac", mac, "--ip", two.ip, "--locked", "yes")


def add_by_name(lab: Lab) -> None:
    """An image that records its origin."""
    one, directory = lab.nodes[0], lab.dir / "mirror"
    directory.mkdir()
    with Key("Test publisher") as key:
        mirror = Mirror(directory, key)
        mirror.debian("13")
    trust(one.conf, key)
    one.pxectl("image", "add", "by-name", "debian:13", "--mirror", directory / mirror.base("debian:13"))


def store_credentials(site: Site) -> None:
    """Each kind of secret and key. What the cluster shows only once is kept for the check."""
    lab, one = site.lab, site.lab.nodes[0]
    one.pxectl("secret", "set", "password", "-", input=SECRETS["password"])
    one.pxectl("secret", "set", "token", "-", input="the value of other hosts")
    one.pxectl("secret", "set", "token", "-", "--for", "secrets-given", input=SECRETS["token"])
    one.pxectl("dns", "key", "set", "-", input=DNS_KEY)
    one.pxectl("host", "power", "login", "managed", "--user", "admin", "--password-file", "-", input=site.bmc.state()["password"])
    one.pxectl("host", "power", "on", "managed", "--pxe")
    credentials = {name: one.pxectl("webhook", "add", name, site.webhook_url(name), "--events", "changes,power").stdout.strip()
                   for name in ("ops", "gone")}
    site.start_receiver("ops", credentials["ops"])
    site.start_receiver("gone", credentials["gone"]).with_suffix(".refuse").write_text("410")
    one.pxectl("cluster", "rotate-key", "--keep-old", "30d")
    one.pxectl("key", "add", "guest", "--role", "viewer", "--expires", "90d")
    credentials["robot"] = one.pxectl("key", "add", "robot", "--role", "operator").stdout.split()[0]
    (lab.dir / CREDENTIALS).write_text(json.dumps(credentials))
    wait_for("the webhook to be disabled", lambda: site.is_disabled("gone"))
    for options in ([], ["--machines"]):
        wait_for("a certificate authority", lambda: one.pxectl("cluster", "ca", *options, check=False).returncode == 0)
    lab.wait_ticket_key()
    store_task(site, credentials["robot"])


def store_task(site: Site, token: str) -> None:
    """A retry at the second node names the first one only if the cluster has the task's record."""
    one, two = site.lab.nodes
    wait_for("the task to end", lambda: "code" in site.run_task(one, token))
    wait_for("the other node to know the task", lambda: site.run_task(two, token).get("node") == one.name)


def boot(lab: Lab, raws: dict[str, RawClient]) -> None:
    """One-shot boots: n01 armed, n02 claimed, n03 done, n04 failed."""
    one, two = lab.nodes
    one.pxectl("boot", "once", "n01", "n02", "n03", "n04", "kernel")
    for client, report in (("c2", None), ("c3", "ok"), ("c4", "failed")):
        mac = raws[client].mac
        urls = [f"http://{one.ip}/boot/{mac}.ipxe"] + ([f"http://{one.ip}/phone-home/{mac}?status={report}"] if report else [])
        for url in urls:
            two.exec("curl", "-s", "-o", "/dev/null", url)


def lease(site: Site, raws: dict[str, RawClient]) -> dict[str, dict]:
    """Leases in every state, of both address families and on both interfaces. Returns the ACKs."""
    one = site.lab.nodes[0]
    wait_for("reserves", lambda: all(int(n["reserve_held"]) > 0 for n in one.json("status")["nodes"]))
    bound = {name: raws[name].lease(options={**FIRMWARE, **(UUID_OF_N01 if name == "c1" else {})})
             for name in CLIENTS if name not in ("u3", "u4")}
    raws["u3"].lease(mac=BOUND_MAC, options={**FIRMWARE, "61": BOUND_CLIENT_ID})
    raws["u3"].discover()
    raws["u2"].ask("send", type="decline", requested=bound["u2"]["ip"], server=bound["u2"]["server"])
    on_vlan = site.vlan_client("vlan", "52:54:00:bb:00:05")
    site.lease4(on_vlan)
    site.lease6(on_vlan, *(client for client in site.lab.hosts if client.name in ("c1", "u1")))
    return bound


def back_up(lab: Lab) -> None:
    """Only the backup has an arming limit, because the armings of the nodes must last for ever."""
    one = lab.nodes[0]
    one.pxectl("cluster", "set", "arming-limit=365d")
    one.pxectl("backup", "create", lab.dir / "golden.pxb")
    one.pxectl("cluster", "set", "arming-limit=none")


def leave_unsettled(lab: Lab, absent: Node, raw: RawClient, ack: dict) -> None:
    """Holds and a released lease stay until every member knows of them. The absent member never does."""
    one = lab.nodes[0]
    token = one.pxectl("cluster", "token", "create", "--for", absent.name).stdout.split()[0]
    absent.pxectl("cluster", "join", token, "--other-segment", "--name", absent.name, "--interface", "eth0",
                  "--data", absent.dir / "data", "--socket", absent.dir / "run" / "api.sock", "--no-start")
    one.pxectl("host", "set", "n05", "--ip", "10.77.0.26,2001:db8:77::26")
    raw.ask("send", type="release", ciaddr=ack["ip"], server=ack["server"])
    wait_for("the release", lambda: int(one.dump_state()[ack["ip"], raw.mac]["released_ms"]))
    lab.wait_equal()


def fill_journal(site: Site, raw: RawClient) -> None:
    """Node 1 grants a lease of each family without a quorum. Both nodes are stopped afterwards."""
    one, two = site.lab.nodes
    two.kill()
    wait_for("node 1 to go on alone", lambda: one.json("--node", one.name, "status", check=False)["nodes"][0].get("isolated"))
    raw.lease()
    site.lease6(*(client for client in site.lab.hosts if client.mac == raw.mac))
    one.kill(signal.SIGTERM)


def record(lab: Lab) -> None:
    absent = lab.nodes.pop()
    site = Site(lab)
    lab.form("golden")
    configure(lab)
    lapsed_arming(site)
    declare_server(lab)
    add_by_name(lab)
    store_credentials(site)
    raws = {name: RawClient(lab.client(name, mac)) for name, mac in CLIENTS.items()}
    bound = lease(site, raws)
    boot(lab, raws)
    record_boots(site)
    lab.wait_equal()
    back_up(lab)
    leave_unsettled(lab, absent, raws["u1"], bound["u1"])
    fill_journal(site, raws["u4"])
    for raw in raws.values():
        raw.close()


def expect(lab: Lab, node: Node) -> None:
    start_alone(node)
    (lab.dir / "expect" / f"{node.name}.json").write_text(json.dumps(shown(node), indent=1, sort_keys=True))
    node.pxectl("--node", node.name, "backup", "create", lab.dir / "expect" / f"{node.name}.pxb")
    node.kill(signal.SIGTERM)


def make(file: Path) -> int:
    with Lab(lab_name(), nodes=3, build=BUILD, in_memory=True) as lab:
        (lab.dir / "expect").mkdir()
        record(lab)
        for node in lab.nodes:
            expect(lab, node)
        inspected = lab.nodes[0].pxectl("-o", "json", "backup", "inspect", lab.dir / "golden.pxb").stdout
        (lab.dir / "expect" / "backup.json").write_text(inspected)
        version = subprocess.run([BUILD / "node" / "pxed", "--version"], text=True, capture_output=True, check=True).stdout
        (lab.dir / "expect" / "version").write_text(version)
        shutil.copy(SITE, lab.dir)
        run("tar", "--sparse", "-C", lab.dir, "--exclude=*.sock", "-czf", file.resolve(),
            "pxe1/etc", "pxe1/data", "pxe2/etc", "pxe2/data", "golden.pxb", "site.yaml", "expect")
    print(f"{file}: {file.stat().st_size} bytes, of {version.strip()}")
    return 0
