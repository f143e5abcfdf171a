"""An export can be imported without a change, and a command reports a match or an empty result only when that is true."""

import csv
import io
import json
import random
import re

import pytest

pytestmark = pytest.mark.full
LAB_NODES = 1
MATCHES = "the cluster matches the file"
TEXTS = ["", " ", "=1+1", "@SUM(1)", "-5", "+", ";=A1", "#N/A", "###", "'", '"', ",", ";", "|", "\t", "\n", "a,b,c\n", "\u00a0", "\u2028",
         "Jürgen €", "007", "none", "auto", "true", "null", "~", "\\", ": ", " #", "{file: x}", "plain"]


@pytest.fixture
def node(healthy):
    node = healthy.nodes[0]
    yield node
    remove_hosts(node)


def remove_hosts(node):
    if node.json("host", "list")["hosts"]:
        node.pxectl("host", "set", "*", "--locked", "no", "--yes")
        node.pxectl("host", "remove", "*", "--yes")


def apply(node, text, *options, name="site", check=True):
    (file := node.lab.dir / name).write_text(text)
    return node.pxectl("apply", "-f", file, *options, check=check)


def stored(node):
    """The order of variables and options has no meaning."""
    return [{**host, "vars": sorted(host["vars"], key=str), "options": sorted(host["options"], key=str)}
            for host in node.json("host", "list")["hosts"]]


def random_host(rng, number):
    def text():
        return "".join(rng.choices(TEXTS, k=rng.randint(1, 3)))

    def identifiers():
        return [f"{start}{number:02}" for start in rng.sample(["text:Gi1/0/", "text:a,b;c|", 'text:";=', "hex:00ff20"], rng.randint(1, 2))]

    macs = [f"52:54:00:7c:{card:02x}:{number:02x}" for card in range(rng.randint(2, 3))]
    names = [rng.choice(["slot", "Slot"]), "note", *(f"v{rng.randrange(900)}" for _ in range(rng.choice([0, 40])))]
    choices = [
        {"ip": f"10.77.0.{30 + number}"}, {"uuid": f"4c4c4544-0051-3510-8052-b4c04f4d31{number:02x}"}, {"inventory_mac": macs[1:]},
        {"client_id": identifiers()}, {"circuit_id": identifiers(), "remote_id": identifiers()}, {"hostname": f"name{number}"},
        {"groups": rng.sample(["a", "b"], rng.randint(1, 2))}, {"bmc": f"redfish://10.77.0.{200 + number}"},
        {"boot": rng.choice(["local", {"bios": "local"}, {"uefi-x64": "menu", "default": "local"}])},
        {"lease": "90m", "lease_min": "10m", "lease_max": "1d"}, {"vars": {name: text() for name in names}},
        {"options": {rng.choice(["root-path", "!root-path"]): rng.choice(["/a,b", "=x", "text:none"]), "ntp-servers": "10.77.0.1,10.77.0.2"}},
        {"quirks": {"broadcast": rng.random() < 0.5, "reply_delay": "1s"}}, {"args+": rng.choice(["console=ttyS0,9600", '-- a="b c"'])},
        {"https_boot": rng.random() < 0.5}, {"bond": rng.choice(["off", "lacp"])}, {"locked": True}, {"ignore": True},
        {"files": rng.sample(["f1", "f2"], rng.randint(1, 2))}]
    name = ["name", "007", "none", "true"][number] if number < 4 else f"h{number}"
    return {"name": name, "mac": macs, **{key: value for choice in choices if rng.random() < 0.5 for key, value in choice.items()}}


@pytest.mark.parametrize("seed", range(4))
def test_every_export_of_random_hosts_is_imported_unchanged(node, seed, tmp_path):
    rng = random.Random(seed)
    (tmp_path / "motd").write_text("hello")
    for name in ("f1", "f2"):
        node.pxectl("image", "push", name, tmp_path, "--files")
    apply(node, json.dumps({"version": 1, "groups": [{"name": "a"}, {"name": "b"}], "hosts": [random_host(rng, number) for number in range(50)]}))
    hosts = stored(node)
    assert [key for key in hosts[0] if not any(host.get(key) for host in hosts)] == ["more_ip"], "add a new setting to random_host()"
    table = node.pxectl("export", "--csv").stdout
    for separator in ",;":
        assert [cell for row in csv.reader(io.StringIO(table), delimiter=separator) for cell in row if re.match(r"\s*[-+=@]", cell, re.ASCII)] == []
    for text, *options in ([table], [table, "--merge"], [node.pxectl("export").stdout], [node.pxectl("-o", "json", "export").stdout]):
        assert MATCHES in apply(node, text, *options).stdout
        remove_hosts(node)
        apply(node, text, *options)
        assert stored(node) == hosts


def test_a_table_has_the_settings_of_the_selected_hosts(node):
    node.pxectl("subnet", "add", "six", "fd77::/64")
    apply(node, "name,mac,ip,vars.slot\na,52:54:00:7c:00:01 52:54:00:7c:00:02,10.77.0.30 fd77::30,4\nb,52:54:00:7c:00:03,,5\n")
    assert node.pxectl("export", "--csv", "a").stdout.splitlines() == [
        "name,mac,ip,groups,boot,vars.slot", "a,52:54:00:7c:00:01 52:54:00:7c:00:02,10.77.0.30 fd77::30,,,4"]


def more_settings(cell):
    return 'name,vars.a,Host.More Settings\nh,1,"' + cell.replace('"', '""') + '"\n'


def test_more_settings_are_merged_like_columns(node):
    node.pxectl("host", "add", "h", "--mac", "52:54:00:7c:00:01", "--var", "b=old", "--var", "c=kept", "--profile", "local")
    apply(node, more_settings('{"vars.b": "=new", "boot.bios": "menu", "args+": "-x"}'), "--merge")
    host = node.json("-o", "json", "export")["hosts"][0]
    assert [host[key] for key in ("vars", "boot", "args+")] == [{"a": "1", "b": "=new", "c": "kept"}, {"bios": "menu", "default": "local"}, "-x"]
    for cell in ('{"vars.a": "2"}', '{"vars.b": {"file": "site"}}', '{"once.serial": "1"}', '{"boot.none": "local"}', "[]", "{"):
        done = apply(node, more_settings(cell), "--merge", check=False)
        assert done.returncode == 2 and "site:2:" in done.stderr, done


def test_the_report_of_the_page_is_refused(node):
    report = "name,mac,name.not_for_import\nh,52:54:00:7c:00:01,\n"
    for text in (report, "name,phase,mac,ip,group,profile,model,memory_gib,disks,last_seen\nh,,52:54:00:7c:00:01,,,,,,,\n"):
        done = apply(node, text, "--merge", check=False)
        assert done.returncode == 2 and "export --csv" in done.stderr
    apply(node, "name,phase,mac,last_seen\nh,L2,52:54:00:7c:00:01,May\n")
    assert [host["name"] for host in stored(node)] == ["h"]


def test_what_was_deleted_from_an_export_and_stays_is_named(node):
    node.pxectl("host", "add", "db", "--mac", "52:54:00:7c:00:01", "--locked", "yes")
    node.pxectl("cluster", "set", "domain=example.org")
    exported = node.pxectl("export").stdout
    assert MATCHES in apply(node, exported, "--prune").stdout
    for lines, kept in ((r" +locked: .*\n", "the lock of host db"), (r" +domain: .*\n", "the setting domain"), (r"hosts:\n( .*\n)*", "host db")):
        done = apply(node, re.sub(lines, "", exported), "--prune")
        assert MATCHES not in done.stdout and f"keeps {kept} (" in done.stdout
    assert "keeps host db" in node.pxectl("diff", "-f", node.lab.dir / "site", "--prune").stderr


def test_a_directory_does_not_hide_the_image_of_its_name(node, tmp_path):
    def compare():
        pairs = (("os", "./os"), ("os/", "os"), ("os", "os"), ("os", "copy"), ("./os", "copy"))
        return [node.pxectl("image", "diff", *pair, cwd=tmp_path, check=False).returncode for pair in pairs]

    def write(text):
        for folder in ("os", "copy"):
            (tmp_path / folder).mkdir(exist_ok=True)
            (tmp_path / folder / "file").write_text(text)

    write("pushed")
    assert compare() == [6, 6, 6, 0, 0]
    node.pxectl("image", "push", "os", tmp_path / "os")
    assert compare() == [0] * 5
    write("edited")
    assert compare() == [1, 1, 1, 1, 0]


@pytest.mark.parametrize("command, code", [("boot history", 6), ("-o json boot history", 6), ("boot log", 6), ("boot show", 6), ("boot cancel", 6),
                                           ("boot explain", 6), ("lease show", 6), ("machine show", 6), ("export --csv", 6)])
def test_a_mistyped_name_differs_from_a_silent_host(node, command, code):
    node.pxectl("host", "add", "web01", "--mac", "52:54:00:7c:00:01")
    mistyped, silent = (node.pxectl(*command.split(), name, check=False) for name in ("web1", "web01"))
    assert mistyped.returncode == code and "no host" in mistyped.stderr and "no boot was seen" not in mistyped.stderr
    assert "no host" not in silent.stderr
