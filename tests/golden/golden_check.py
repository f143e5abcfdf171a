"""Checks a golden file: what a release stored is opened, shown as it was, and goes on to work."""

import json
import re
import signal
import tarfile
from pathlib import Path

from golden_compare import differences, lost_in_conversion
from golden_files import PREVIOUS, version_of
from golden_records import records
from golden_shown import BUILD, lab_name, recorded_version, shown, start_alone
from golden_site import CREDENTIALS, Site
from golden_use import check_use
from lab import Lab, LabError, Node, wait_for
from rawclient import RawClient


def relocate(node: Node) -> None:
    """node.yaml names directories of the lab in which it was made."""
    path = node.conf / "node.yaml"
    text = path.read_text()
    for key, value in (("data", node.dir / "data"), ("keys", node.conf / "keys"), ("socket", node.dir / "run" / "api.sock")):
        text = re.sub(rf"^{key}: .*$", f"{key}: {value}", text, flags=re.M)
    path.write_text(text)


def unpack(lab: Lab, file: Path) -> None:
    """Gives the lab's nodes the disks of an archive."""
    with tarfile.open(file) as archive:
        archive.extractall(lab.dir)
    for node in lab.nodes:
        (node.dir / "run").mkdir(exist_ok=True)
        relocate(node)


def stop(node: Node) -> list[str]:
    """In order, as a service manager does."""
    code = node.kill(signal.SIGTERM)
    return [] if code == 0 else [f"{node.name} ended with exit code {code}:\n{node.tail()}"]


def check_alone(lab: Lab, node: Node) -> list[str]:
    """The node shows what the release showed, and holds the same records."""
    start_alone(node)
    expect = lab.dir / "expect"
    old, new = json.loads((expect / f"{node.name}.json").read_text()), shown(node)
    # Leases that ran out since are not shown: they are among the records.
    wrong = [f"{node.name}: pxectl {command}: {text}" for command in old if command != "lease list"
             for text in differences(old[command], new.get(command, {}))]
    file = node.dir / "alone.pxb"
    node.pxectl("--node", node.name, "backup", "create", file)
    had, has = records((expect / f"{node.name}.pxb").read_bytes()), records(file.read_bytes())
    if had != has:
        wrong.append(f"{node.name}: of {len(had)} records {len(had - has)} are gone or changed, {len(has - had)} are other ones")
    return wrong + stop(node)


def convert(lab: Lab) -> None:
    """The nodes convert a state that is older than the previous release by themselves, to the newest feature level."""
    def is_converted(node: Node) -> bool:
        status = node.json("--node", node.name, "status", check=False)
        return status["level"] == next(each["level_max"] for each in status["nodes"] if each["name"] == node.name)
    for node in lab.nodes:
        node.start(wait=False)
    lab.wait_serving()
    wait_for("the conversion", lambda: all(map(is_converted, lab.nodes)))
    lab.wait_equal()


def check_converted(lab: Lab) -> list[str]:
    """Both nodes show what the first one showed, which had the newer state."""
    convert(lab)
    old = json.loads((lab.dir / "expect" / "pxe1.json").read_text())
    wrong = [f"{node.name}: pxectl {text}" for node in lab.nodes for text in lost_in_conversion(old, shown(node))]
    return wrong + [text for node in lab.nodes for text in stop(node)]


def check_together(lab: Lab) -> list[str]:
    """With the quorum: what was given alone is merged, states are equal, changes are taken and clients served."""
    for node in lab.nodes:
        node.start(wait=False)
    lab.wait_serving()
    lab.wait_equal()
    one, wrong = lab.nodes[0], []
    one.pxectl("host", "add", "after-upgrade", "--mac", "52:54:00:cc:00:01", "--ip", "10.77.0.99", "--yes")
    raw = RawClient(lab.client("after", "52:54:00:cc:00:01"))
    answer = raw.lease()
    raw.close()
    if answer["ip"] != "10.77.0.99":
        wrong.append(f"a new client got {answer['ip']}, not its reservation")
    diff = one.pxectl("diff", "-f", lab.dir / "site.yaml", check=False)
    if diff.returncode not in (0, 1):
        wrong.append(f"the site file of then is refused: {diff.stderr.strip()}")
    lab.wait_equal()
    if int(one.json("status").get("merge_conflicts", 0)) != 0:
        wrong.append("merge conflicts")
    return wrong


def check_backup(lab: Lab) -> list[str]:
    """The backup is understood, and a new node made of it has the configuration of then."""
    one, file, expect = lab.nodes[0], lab.dir / "golden.pxb", lab.dir / "expect"
    inspected = one.json("backup", "inspect", file)
    wrong = [f"backup inspect: {text}" for text in differences(json.loads((expect / "backup.json").read_text()), inspected)]
    for node in lab.nodes:
        wrong += stop(node)
        node.wipe()
    one.pxectl("backup", "restore", file, "--interface", "eth0", "--node-name", "pxe1", "--data", one.dir / "data",
               "--socket", one.dir / "run" / "api.sock", "--yes", "--no-start")
    one.start()
    old, new = json.loads((expect / "pxe1.json").read_text()), shown(one)
    wrong += [f"restored: pxectl {command}: {text}" for command in ("subnet list", "pool list", "group list", "profile list", "image list")
              for text in differences(old[command], new[command]) if "revision" not in text]
    return wrong + stop(one)


def check(file: Path) -> list[str]:
    """What is wrong, a line each."""
    wrong = []
    with Lab(lab_name(), nodes=2, build=BUILD) as lab:
        unpack(lab, file)
        site = Site(lab) if (lab.dir / CREDENTIALS).exists() else None  # archives before 0.3.0 need none
        try:
            if recorded_version(lab) < version_of(PREVIOUS):
                wrong += check_converted(lab)
            else:
                wrong += [text for node in lab.nodes for text in check_alone(lab, node)]
            wrong += check_together(lab)
            wrong += check_use(site) if site else []
            wrong += check_backup(lab)
        except LabError as error:
            wrong.append(str(error))
    return wrong
