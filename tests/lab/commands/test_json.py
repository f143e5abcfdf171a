"""-o json and --report of every command, as deploy/docs/json.md describes them."""

import json
import os
import shlex
import signal
import subprocess
import time
from pathlib import Path

import pytest
from conftest import BUILD, make_lab
from controllers import Redfish

from lab import PATIENCE, PREFIX, remove, wait_for

PXECTL = Path(BUILD) / "ctl" / "pxectl"
REPORT = "warnings notes errors code"
CHANGE = f"{REPORT} revision detail"
NODE = "--interface eth0 --data {data} --socket {run}/api.sock"
REFUSED = "refuses -o json"

# One use of each command, in an order that works: the words, the members that it prints, and the exit code unless it is 0.
# "2 " runs it on the second node. {NAME} is a file of `values`, or a member of an earlier result. A function prepares what follows.
TOUR = [
    ("version", "version"),
    ("help", "commands options"),
    ("option list", "options"),
    ("top", REFUSED, 2),
    ("serve {dir}/missing.iso", "", 6),
    ("cluster adopt {dir}/missing --no-start", REPORT, 6),
    ("cluster create {dir}/missing.iso", REPORT, 6),
    (f"cluster init --name lab --node-name pxe1 {NODE} --no-start", f"{REPORT} cluster node started"),
    lambda lab: lab.nodes[0].start(),
    ("cluster token create --for pxe2", f"{REPORT} token"),
    (f"2 cluster join {{token}} --name pxe2 {NODE} --no-start", f"{REPORT} cluster node"),
    lambda lab: (lab.nodes[1].start(), lab.wait_voters(lab.nodes[0], lab.nodes[:2]), lab.wait_serving()),
    ("status", "nodes"),
    ("health --wait", "ready healthy"),
    ("cluster info", "settings"),
    ("cluster set api=yes", CHANGE),
    ("cluster ca", "certificate"),
    ("cluster page", f"{REPORT} url key"),
    ("cluster upgrade", CHANGE),
    ("cluster known", CHANGE),
    (f"subnet add lab {PREFIX}.0/24", CHANGE),
    ("subnet set lab --lease 10m", CHANGE),
    ("subnet list", "subnets"),
    ("subnet show lab", "name"),
    (f"pool add lab --subnet lab --range {PREFIX}.100-{PREFIX}.199", CHANGE),
    ("pool set lab --lease 9m", CHANGE),
    ("pool list", "pools"),
    ("pool show lab", "name"),
    ("group add rack", CHANGE),
    ("group set rack --order 5", CHANGE),
    ("group list", "groups"),
    ("group show rack", "name"),
    ("image push tiny {files}", f"{REPORT} revision image holders progress"),
    ("image add copy {url}/tiny/vmlinuz", f"{REPORT} revision image"),
    ("image list", "images"),
    ("system list", "systems"),
    ("system add {dir}/missing.iso", REPORT, 6),
    ("system check debian:13 --mirror {dir}", f"{REPORT} checks", 1),
    ("image show tiny", "images image_versions"),
    ("image tag tiny same", CHANGE),
    ("image diff tiny copy", f"{REPORT} files", 1),
    ("image pull tiny {dir}/pulled", f"{REPORT} image digest files fetched"),
    ("image verify tiny", f"{REPORT} copies unchecked"),
    ("image gc --dry-run", f"{REPORT} versions"),
    ("image add-loaders ipxe", f"{REPORT} revision image"),
    ("image add-agent --arch vax", REPORT, 2),
    ("image remove same", f"{CHANGE} results"),
    ("profile add tiny --image tiny --kernel vmlinuz --template a={dir}/template", CHANGE),
    ("profile set tiny --args quiet", CHANGE),
    ("profile list", "profiles"),
    ("profile show tiny", "name templates"),
    ("profile vars tiny", "vars"),
    ("profile add-os --list", "recipes"),
    ("profile add-os os --image tiny", REPORT, 6),
    ("secret set pw --file {dir}/password", CHANGE),
    ("secret list", "secrets"),
    ("secret remove pw", CHANGE),
    ("host add n1 --mac 52:54:00:0a:00:01 --bmc {bmc}", CHANGE),
    ("host adopt n0 --mac 52:54:00:0a:00:02", CHANGE),
    ("host rename n0 n2", CHANGE),
    ("host replace n2 --mac 52:54:00:0a:00:02", CHANGE),
    ("host set n1 n2 --group rack", f"{CHANGE} results"),
    ("host list", "hosts"),
    ("host show n1", "name"),
    ("host known-hosts", "resolved_hosts"),
    ("host power login n1 --user admin --password-file {dir}/password", f"{REPORT} machines results"),
    ("host power status n1", "machines"),
    ("host power off n1", f"{REPORT} machines results"),
    ("host power on n1", f"{REPORT} machines results"),
    ("host power cycle n1", f"{REPORT} machines results"),
    ("boot once n1 local", "revision detail"),
    ("boot show n1", "state"),
    ("boot cancel @rack", f"{CHANGE} cancelled results"),
    ("profile set tiny --ends report", CHANGE),
    ("boot once n1 tiny --dry-run", f"{REPORT} check"),
    ("boot once n1 tiny --detach", f"{REPORT} rollout"),
    ("rollout list", "rollouts"),
    ("rollout show 1", "rollouts hosts"),
    ("rollout pause 1", f"{REPORT} rollout results"),
    ("rollout resume 1", f"{REPORT} rollout results"),
    ("rollout cancel 1", f"{REPORT} rollout results"),
    ("rollout show 1 --wait", "rollouts hosts", 1),
    ("boot explain n1", "lines"),
    lambda lab: (lab.client("c1", "52:54:00:0a:00:09").udhcpc(), wait_for("the machine", lambda: lab.nodes[0].json("machine", "list")["machines"])),
    ("boot history", "boots"),
    ("boot log n1", None),
    ("watch --timeout 300ms", None),
    ("machine list", "machines"),
    ("machine show 52:54:00:0a:00:09", "mac"),
    ("machine remove 52:54:00:0a:00:09 --force", CHANGE),
    ("lease import {dir}/dnsmasq.leases --from dnsmasq", f"{REPORT} counts dry_run"),
    ("lease list", "leases"),
    (f"lease show {PREFIX}.60", "ip"),
    (f"lease release {PREFIX}.60", CHANGE),
    ("validate -f {dir}/hosts.csv", "valid errors warnings counts"),
    ("diff -f {dir}/hosts.csv", f"{REPORT} plan changes", 1),
    ("apply -f {dir}/hosts.csv", f"{REPORT} plan changes revision"),
    ("export", "version cluster hosts"),
    ("import dnsmasq {dir}/dnsmasq.conf", "version subnets", 1),
    ("import dnsmasq {dir}/dnsmasq.conf --compare", f"{REPORT} compared complete differing values", 1),
    ("import dhcpd {dir}/dhcpd.conf", "version subnets"),
    ("import kea {dir}/kea.conf", "version subnets"),
    ("key add robot --role viewer", f"{REPORT} token revision"),
    ("context add lab {token}", f"{REPORT} context in_use"),
    ("context list", "contexts"),
    ("context use lab", REPORT),
    ("context key", f"{REPORT} public_key"),
    ("context remove lab", REPORT),
    ("key set robot --role operator", CHANGE),
    ("key confirm robot", f"{REPORT} results"),
    ("key list", "operators"),
    ("key show robot", "name"),
    ("key revoke robot", f"{REPORT} revision results"),
    ("audit list", "entries"),
    ("dns key set {dir}/dns.key", f"{REPORT} key"),
    ("dns key remove", f"{REPORT} key"),
    ("dns status", "notes"),
    ("webhook add hook {url}/no-receiver", f"{REPORT} secret"),
    ("webhook list", "webhooks"),
    ("webhook show hook", "name"),
    ("webhook test hook", REPORT, 1),
    ("webhook remove hook", REPORT),
    ("doctor", "findings", None),
    ("backup create {dir}/backups/", f"{REPORT} file revision hosts leases stale"),
    ("backup list {dir}/backups", "backups"),
    ("backup inspect {file}", "cluster"),
    ("host remove n2", f"{CHANGE} results"),
    ("profile remove tiny", f"{CHANGE} results"),
    ("group remove rack --force", f"{CHANGE} results"),
    ("pool remove lab --force", f"{CHANGE} results"),
    ("subnet remove lab --force", f"{CHANGE} results"),
    ("node list", "nodes"),
    ("node step-down pxe1", f"{REPORT} leader"),
    ("node drain pxe1 --no-wait --force", f"{REPORT} node drained safe_to_stop"),
    ("node undrain pxe1", CHANGE),
    ("node demote pxe1", CHANGE),
    ("node promote pxe1", CHANGE),
    ("node set missing --address {ip}", REPORT, 6),
    ("node remove missing", REPORT, 6),
    ("cluster rotate-key", CHANGE),
    lambda lab: [node.kill(signal.SIGTERM) for node in lab.nodes[:2]],
    ("cluster recover", f"{REPORT} cluster node epoch leases"),
    (f"3 backup restore {{file}} --node-name pxe3 {NODE}", f"{REPORT} cluster node epoch leases"),
]


def documents(text):
    """Fails unless the text is nothing but JSON objects."""
    found, text = [], text.strip()
    while text:
        document, end = json.JSONDecoder().raw_decode(text)
        assert isinstance(document, dict)
        found.append(document)
        text = text[end:].lstrip()
    return found


def test_the_tour_has_every_command():
    table = json.loads(subprocess.run([PXECTL, "-o", "json", "help"], capture_output=True, check=True).stdout)["commands"]
    names = {f"{command['noun']} {command.get('verb', '')}".strip() for command in table}
    lines = [step[0].lstrip("23 ") + " " for step in TOUR if not callable(step)]
    assert len(names) > 100
    assert not sorted(name for name in names if not any(line.startswith(name + " ") for line in lines)), "add these to TOUR"


def write_inputs(directory):
    for name, text in {
        "template": "text\n",
        "password": "s3cret\n",
        "hosts.csv": "name,mac\nn3,52:54:00:0a:00:03\n",
        "dnsmasq.leases": f"{int(time.time()) + 3600} 52:54:00:0a:00:19 {PREFIX}.60 old *\n",
        "dnsmasq.conf": f"dhcp-range={PREFIX}.100,{PREFIX}.199,255.255.255.0,12h\n",
        "dhcpd.conf": "subnet 10.9.0.0 netmask 255.255.255.0 { range 10.9.0.10 10.9.0.20; }\n",
        "kea.conf": '{"Dhcp4": {"subnet4": [{"id": 1, "subnet": "10.9.0.0/24", "pools": [{"pool": "10.9.0.10 - 10.9.0.20"}]}]}}\n',
        "dns.key": 'key "lab" { algorithm hmac-sha256; secret "c2VjcmV0c2VjcmV0c2VjcmV0c2VjcmV0"; };\n',
    }.items():
        (directory / name).write_text(text)
        (directory / name).chmod(0o600)


class Tour:
    def __init__(self, lab, values):
        self.lab, self.values = lab, values

    def commands(self):
        """Runs the functions of TOUR, and yields each other step with its node and its words."""
        for step in TOUR:
            if callable(step):
                step(self.lab)
                continue
            node = self.lab.nodes[int(step[0][0]) - 1 if step[0][0].isdigit() else 0]
            yield step, node, shlex.split(step[0].lstrip("23 ").format(data=node.dir / "data", run=node.dir / "run", **self.values))

    def remember(self, result):
        """Keeps the members of a result that later steps use."""
        self.values.update({key: result[key] for key in ("token", "file") if key in result})


@pytest.fixture
def tour(tmp_path, files):
    """Three nodes without a cluster, a BMC, and the files that TOUR reads."""
    name = f"pxj{os.getpid()}"
    bmc = None
    try:
        lab = make_lab(name, 3)
        bmc = Redfish(lab, "rf", 20)
        write_inputs(tmp_path)
        yield Tour(lab, {"dir": tmp_path, "files": files, "url": f"http://{lab.nodes[0].ip}", "ip": lab.nodes[0].ip, "bmc": bmc.url})
    finally:
        if bmc:
            bmc.stop()
        remove(name)


def flaws_of(done, members, code=0):
    try:
        printed = documents(done.stdout)
    except ValueError:
        return f"not JSON: {done.stdout[:200]!r}"
    if code is not None and done.returncode != code:
        return f"exit code {done.returncode}: {done.stderr}"
    if members == REFUSED:
        return "" if not printed and "JSON" in done.stderr else f"not refused: {done.stderr}"
    if members is None:  # a stream of events
        return ""
    if len(printed) != bool(members) or any(name not in printed[0] for name in members.split()):
        return f"expected {members}, printed {[list(document) for document in printed]}"
    if members == REPORT and bool(code) != bool(printed[0]["errors"]):
        return f"errors {printed[0]['errors']}"
    return ""


@pytest.mark.full
def test_every_command_prints_only_json(tmp_path, tour):
    flaws = []
    for step, node, words in tour.commands():
        done = node.pxectl("-o", "json", "--yes", *words, check=False, input="", env={**os.environ, "XDG_CONFIG_HOME": str(tmp_path)})
        if flaw := flaws_of(done, *step[1:]):
            flaws.append(f"{step[0]}: {flaw}")
        elif done.stdout:
            tour.remember(documents(done.stdout)[-1])
    assert not flaws, "\n".join(flaws)


def run(node, *words, code=0, **options):
    done = node.pxectl("-o", "json", *words, check=False, **options)
    assert done.returncode == code, done.stderr
    return json.loads(done.stdout)


def outcomes(report):
    return [(result["name"], result["outcome"]) for result in report["results"]]


@pytest.mark.full
def test_a_plan_has_its_changes_warnings_and_revision(healthy, tmp_path, files):
    node, table = healthy.nodes[0], tmp_path / "rack.csv"
    node.pxectl("image", "push", "installer", files)
    node.pxectl("profile", "add", "install", "--image", "installer", "--kernel", "vmlinuz", "--ends", "report", "--every-boot", "yes")
    node.pxectl("host", "add", "p1", "--mac", "52:54:00:0b:00:01", "--var", "disk=sda")
    table.write_text("name,mac,ip,boot\np1,52:54:00:0b:00:01,,install\np2,52:54:00:0b:00:02,auto,\n")
    diff = run(node, "diff", "-f", table, code=1)
    dry_run = run(node, "apply", "--dry-run", "-f", table)
    # A node may take the chosen address into its fallback pool between two commands.
    assert diff["changes"][1].pop("chosen_ip") and dry_run["changes"][1].pop("chosen_ip") and diff == {**dry_run, "code": 1}
    revision = diff["plan"]["revision"]
    assert diff["plan"] == {"revision": revision, "added": 1, "changed": 1, "removed": 0, "armed": 0, "recorded": 0, "images": 0, "total": 2,
                            "applied": False, "erasing": 0, "not_armed": 0}
    changes = {change["name"]: (change["action"], {one["field"]: (one["before"], one["after"]) for one in change["fields"]})
               for change in diff["changes"]}
    assert changes == {"p1": ("change", {"boot": ("", "install")}),
                       "p2": ("add", {"mac": ("", "52:54:00:0b:00:02"), "ip": ("", "auto")})}
    assert diff["warnings"] == []
    applied = run(node, "-q", "apply", "-f", table, "--if-revision", revision)
    assert applied["changes"][1].pop("chosen_ip") == node.json("host", "show", "p2")["ip"]
    assert applied["plan"]["applied"] and applied["changes"] == diff["changes"] and applied["warnings"] == diff["warnings"]
    assert applied["revision"] == node.json("host", "list")["revision"] > revision
    assert run(node, "apply", "-f", table, "--if-revision", revision, code=7)["errors"][0]["kind"] == "conflict"

    table.write_text("name,mac\np1,52:54:00:0b:00:01\np3,52:54\n")
    error = run(node, "apply", "-f", table, code=2)["errors"][0]
    assert (error["file"], error["line"], error["column"], error["field"]) == (str(table), 3, 4, "mac")
    assert run(node, "host", "set", "p1", "--ip", "nowhere", code=2)["errors"][0]["field"] == "ip"
    assert run(node, "apply", "-f", table, "--if-revision", "x", code=2)["errors"][0]["field"] == "if-revision"
    table.write_text("name,mac\np1,52:54:00:0b:00:01\n")
    unconfirmed = run(node, "apply", "--merge", "--prune", "-f", table, code=2)
    assert "will be removed" in unconfirmed["confirmation"]["text"] and not unconfirmed["plan"]["applied"]
    assert [(change["action"], change["name"]) for change in unconfirmed["changes"]] == [("remove", "p2")]
    # The pool is too small, which only the cluster finds out.
    table.write_text("name,mac,ip\n" + "".join(f"q{i:03},52:54:00:0b:01:{i:02x},auto\n" for i in range(120)))
    refused = json.loads(node.pxectl("-o", "json", "apply", "-f", table, check=False).stdout)
    failed, = [change["name"] for change in refused["changes"] if change["outcome"] == "failed"]
    assert refused["code"] != 0 and not refused["plan"]["applied"] and refused["errors"][0]["line"] == int(failed[1:]) + 2
    assert {change["outcome"] for change in refused["changes"]} == {"failed", "not_started"}
    assert not [host for host in node.json("host", "list")["hosts"] if host["name"].startswith("q")]


@pytest.mark.full
def test_an_export_as_json_is_a_site_file(healthy, tmp_path):
    node, site = healthy.nodes[0], tmp_path / "site.json"
    site.write_text("#!ipxe\n\techo \"a\" \\ ü \U0001f600 \u2028\n")
    node.pxectl("profile", "add", "odd", "--script", site, "--var", "number=007", "--var", "word=true")
    site.write_text(node.pxectl("-o", "json", "export").stdout)
    assert run(node, "diff", "-f", site)["changes"] == []


@pytest.mark.full
def test_each_name_has_its_outcome(healthy, tmp_path):
    node, file = healthy.nodes[0], tmp_path / "report"
    for number in range(1, 5):
        node.pxectl("host", "add", f"e{number}", "--mac", f"52:54:00:0c:00:0{number}")
    node.pxectl("boot", "once", "e2", "local")
    cancelled = run(node, "boot", "cancel", "e[1-2]")
    assert outcomes(cancelled) == [("e1", "skipped"), ("e2", "done")] and cancelled["results"][1]["cancelled"] == "CANCELLED_NOT_LOADED"
    # As in earlier releases, there is an object for each change.
    done = node.pxectl("-o", "json", "--report", file, "host", "remove", "e1", "e2", "missing", "e3", check=False)
    first, last = documents(done.stdout)
    assert (first["name"], last["name"], last["code"]) == ("e1", "e2", 6) and first["revision"] < last["revision"]
    assert outcomes(last) == [("e1", "done"), ("e2", "done"), ("missing", "failed"), ("e3", "not_started")]
    assert (last["errors"][0]["kind"], last["errors"][0]["name"]) == ("not_found", "missing")
    parts = [json.loads(line) for line in file.read_text().splitlines()]
    history = [one["outcome"] for part in parts for one in part.get("results", []) if one["name"] == "missing" and "outcome" in one]
    assert history == ["not_started", "running", "failed"]
    assert file.stat().st_mode & 0o777 == 0o600

    run(node, "--report", tmp_path / "missing" / "report", "host", "remove", "e3", code=9)
    assert node.pxectl("-o", "json", "host", "show", "missing", check=False).stdout == ""
    # Ctrl-C while the cluster does not answer.
    for one in healthy.nodes:
        one.process.send_signal(signal.SIGSTOP)
    try:
        words = ["ip", "netns", "exec", node.ns, PXECTL, "--dir", node.conf, "-o", "json", "--report", file, "--timeout", "1s",
                 "key", "revoke", "a", "b"]
        file.write_text("")
        with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                              preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as process:
            wait_for("the first request", lambda: '"running"' in file.read_text())
            process.send_signal(signal.SIGINT)
            interrupted = json.loads(process.communicate(timeout=PATIENCE)[0])
    finally:
        for one in healthy.nodes:
            one.process.send_signal(signal.SIGCONT)
    assert outcomes(interrupted)[1] == ("b", "not_started") and outcomes(interrupted)[0][1] in ("failed", "unknown")


@pytest.mark.full
def test_commands_that_print_a_file_still_do_so(healthy, tmp_path):
    node = healthy.nodes[0]
    (tmp_path / "answers").write_text("plain text\n")
    node.pxectl("profile", "add", "raw", "--kernel", "vmlinuz", "--image", "any", "--template", f"answers={tmp_path / 'answers'}")
    assert node.pxectl("profile", "show", "raw", "--template", "answers", "-o", "json").stdout == "plain text\n"
    with open(tmp_path / "backup", "wb") as backup:
        subprocess.run(["ip", "netns", "exec", node.ns, PXECTL, "--dir", node.conf, "backup", "create", "-", "-o", "json"], stdout=backup, check=True)
    assert node.pxectl("backup", "inspect", tmp_path / "backup").returncode == 0
