"""Makes a golden file: two nodes with one of everything, leases in every state, refusals, and a journal that is not merged."""

import json
import shutil
import signal
import subprocess
import time
from pathlib import Path

from golden_shown import BUILD, lab_name, shown, start_alone
from lab import Lab, Node, run, wait_for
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
host add x --mac 52:54:00:dd:00:01 --ip 10.77.0.1
host add x --mac 52:54:00:dd:00:01 --profile nothing
host set nobody --ignore yes
profile remove kernel
image remove tiny
subnet remove lab
boot cancel n05
node demote nobody
"""


def configure(lab: Lab) -> None:
    one, files = lab.nodes[0], lab.dir / "tiny"
    (files / "more").mkdir(parents=True)
    for version in (1, 2, 3):
        for name in ("vmlinuz", "initrd.img", "more/extra.img", "boot.0", "boot.efi"):
            (files / name).write_text(f"{name} of version {version}\n" * 20)
        one.pxectl("image", "push", "tiny", files)
    one.pxectl("image", "tag", "tiny@prev", "tiny-stable")
    one.pxectl("apply", "-f", SITE, timeout=120)
    one.pxectl("cluster", "token", "create", "--for", "later", "--valid", "29d")
    one.pxectl("cluster", "token", "create", "--witness", "--valid", "29d")
    leases = lab.dir / "dnsmasq.leases"
    leases.write_text(f"{int(time.time()) + 86400} 00:11:22:33:44:55 10.79.0.9 printer 01:00:11:22:33:44:55\n")
    one.pxectl("lease", "import", "--from", "dnsmasq", leases, check=False)
    for line in REFUSED.split("\n")[1:-1]:
        if one.pxectl(*line.split(), check=False).returncode == 0:
            raise SystemExit(f"this was to be refused: pxectl {line}")


def boot(lab: Lab, raws: dict[str, RawClient]) -> None:
    """One-shot boots: n01 armed, n02 claimed, n03 done, n04 failed."""
    one, two = lab.nodes
    one.pxectl("boot", "once", "n01", "n02", "n03", "n04", "kernel")
    for client, report in (("c2", None), ("c3", "ok"), ("c4", "failed")):
        mac = raws[client].mac
        urls = [f"http://{one.ip}/boot/{mac}.ipxe"] + ([f"http://{one.ip}/phone-home/{mac}?status={report}"] if report else [])
        for url in urls:
            two.exec("curl", "-s", "-o", "/dev/null", url)


def lease(lab: Lab) -> None:
    """Leases in every state; the last one is given by node 1 alone, and in its journal."""
    one, two = lab.nodes
    wait_for("reserves", lambda: all(int(n["reserve_held"]) > 0 for n in one.json("status")["nodes"]))
    raws = {name: RawClient(lab.client(name, mac)) for name, mac in CLIENTS.items()}
    bound = {name: raws[name].lease(options={**FIRMWARE, **(UUID_OF_N01 if name == "c1" else {})})
             for name in CLIENTS if name not in ("u3", "u4")}
    raws["u3"].discover()
    raws["u2"].ask("send", type="decline", requested=bound["u2"]["ip"], server=bound["u2"]["server"])
    boot(lab, raws)
    time.sleep(3)  # what machines were seen to do is told now and then
    lab.wait_equal()
    one.pxectl("backup", "create", lab.dir / "golden.pxb")
    # A hold and a lease that was given up stay until every node knows: one is gone at once.
    one.pxectl("host", "set", "n05", "--ip", "10.77.0.26")
    raws["u1"].ask("send", type="release", ciaddr=bound["u1"]["ip"], server=bound["u1"]["server"])
    time.sleep(0.03)
    two.kill()
    wait_for("node 1 to go on alone", lambda: one.json("--node", one.name, "status", check=False)["nodes"][0].get("isolated"))
    raws["u4"].lease()
    for raw in raws.values():
        raw.close()
    one.kill(signal.SIGTERM)


def expect(lab: Lab, node: Node) -> None:
    start_alone(node)
    (lab.dir / "expect" / f"{node.name}.json").write_text(json.dumps(shown(node), indent=1, sort_keys=True))
    node.pxectl("--node", node.name, "backup", "create", lab.dir / "expect" / f"{node.name}.pxb")
    node.kill(signal.SIGTERM)


def make(file: Path) -> int:
    with Lab(lab_name(), nodes=2, build=BUILD) as lab:
        lab.form("golden")
        configure(lab)
        lease(lab)
        (lab.dir / "expect").mkdir()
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
