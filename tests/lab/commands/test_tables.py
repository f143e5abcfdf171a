"""Tables of hosts as files and against a cluster: encodings, standard input, what applying them keeps, and what the audit keeps."""

import json

import pytest
from consent import typed

pytestmark = pytest.mark.full
SHEET = "Hostname\tMAC Address\tvars.owner\r\nt1\t52:54:00:7a:00:01\tJürgen €\r\n"
HASH = "$6$salt$0123456789"


def write(lab, name, text, encoding="utf-8"):
    path = lab.dir / name
    path.write_bytes(text.encode(encoding))
    return path


def variables(node, host):
    return {var["name"]: var["value"] for var in node.json("host", "show", host)["vars"]}


def last_changes(node):
    entry = node.json("audit", "list")["entries"][-1]
    return {(change["object"], change["key"]): (change["before"], change["after"]) for change in entry["changes"]}


@pytest.mark.parametrize("name, encoding, cause", [("a.txt", "utf-16", "it is UTF-16"), ("a.tsv", "cp1252", "save the table as CSV UTF-8")])
def test_a_table_in_another_encoding_is_refused_with_the_remedy(healthy, name, encoding, cause):
    node = healthy.nodes[0]
    done = node.pxectl("apply", "-f", write(healthy, name, SHEET, encoding), check=False)
    assert done.returncode == 2 and cause in done.stderr, done
    assert node.pxectl("host", "show", "t1", check=False).returncode == 6


@pytest.mark.parametrize("name, encoding", [("a.csv", "utf-8-sig"), ("a.txt", "utf-8")])
def test_a_table_means_the_same_with_a_byte_order_mark_and_on_standard_input(healthy, name, encoding):
    node = healthy.nodes[0]
    path = write(healthy, name, SHEET, encoding)
    node.pxectl("apply", "-f", path)
    assert variables(node, "t1") == {"owner": "Jürgen €"}
    with path.open("rb") as file:
        assert "0 changes" in node.pxectl("apply", "-f", "-", stdin=file).stdout
    node.pxectl("host", "remove", "t1")


def test_the_client_id_of_a_windows_reservation_is_its_mac_address(healthy):
    node = healthy.nodes[0]
    head = '#TYPE Microsoft.Management.Infrastructure.CimInstance\r\n"IPAddress","ScopeId","AddressState","ClientId","Description","Name","Type"\r\n'

    def apply(*identifiers):
        rows = "".join(f'"10.77.0.5{i}","10.77.0.0","ActiveReservation","{text}","","w{i}","Both"\r\n' for i, text in enumerate(identifiers))
        return node.pxectl("apply", "-f", write(healthy, "windows.csv", head + rows), check=False)
    assert apply("text:52-54-00-7a-01-00").returncode == 0 and not node.json("host", "show", "w0")["mac"]
    assert apply("52-54-00-7A-01-00", "5254007a0101").returncode == 0
    for i in range(2):
        host = node.json("host", "show", f"w{i}")
        assert (host["mac"], host["client_id"]) == ([f"52:54:00:7a:01:0{i}"], [])
    done = apply("00-7a-01-00-00-01-00-01-2b-00-00-01-52-54-00-7a-01-00")
    assert done.returncode == 2 and "not a MAC address" in done.stderr, done
    node.pxectl("host", "remove", "w0", "w1", "--yes")


def test_standard_input_is_not_empty_not_pruned_without_a_name_and_read_once(healthy):
    node = healthy.nodes[0]
    for words, text, message in [(["apply", "-f", "-"], "", "standard input is empty"),
                                 (["apply", "-", "--prune", "--yes"], "hosts: []\n", "name: NAME"),
                                 (["apply", "-", "--merge"], "hosts: []\n", "there is none here"),
                                 (["profile", "add", "twice", "--script", "-", "--template", "a=-"], "#!ipxe\n", "only once")]:
        done = node.pxectl(*words, input=text, check=False)
        assert done.returncode == 2 and message in done.stderr, done
    node.pxectl("profile", "add", "piped", "--script", "-", input="#!ipxe\nshell\n")
    assert node.json("profile", "show", "piped")["script"] == "#!ipxe\nshell\n"


def test_validate_prints_json_also_for_errors(healthy):
    node = healthy.nodes[0]
    good = json.loads(node.pxectl("validate", "-o", "json", "-f", "-", input=SHEET).stdout)
    assert good["valid"] and good["errors"] == [] and good["counts"]["hosts"] == 1, good
    done = node.pxectl("validate", "-o", "json", "-", input='name,mac,"a ""note"""\nn1,#N/A,\n', check=False)
    bad = json.loads(done.stdout)
    assert done.returncode == 2 and not bad["valid"] and bad["error_count"] == 1, done
    assert [(error["file"], error["line"], error["column"]) for error in bad["errors"]] == [("<stdin>", 2, 4)]
    assert 'a "note"' in bad["warnings"][0]["message"]
    missing = node.pxectl("validate", "-o", "json", healthy.dir / "missing.yaml", check=False)
    assert missing.returncode == 2 and "No such file" in json.loads(missing.stdout)["errors"][0]["message"], missing


def test_a_table_changes_only_its_columns(healthy):
    node = healthy.nodes[0]
    node.pxectl("host", "add", "db1", "--mac", "52:54:00:7a:00:11", "--bmc", "ipmi://10.77.0.99", "--var", "slot=1", "--var", "disk=sda")
    path = write(healthy, "db.csv", "name,mac,vars.slot\ndb1,52:54:00:7a:00:11,2\n")
    done = typed(node, b"n\n", "apply", path)
    assert done.returncode == 0 and done.stderr == "", done
    assert variables(node, "db1") == {"slot": "2", "disk": "sda"} and node.json("host", "show", "db1")["bmc"] == "ipmi://10.77.0.99"
    assert node.pxectl("diff", path, "--merge").returncode == 0

    node.pxectl("apply", "-", input="name,bmc,vars.disk\ndb1,,\n")
    assert variables(node, "db1") == {"slot": "2"}
    assert last_changes(healthy.nodes[2]) == {("host db1", "bmc"): ("ipmi://10.77.0.99", ""), ("host db1", "vars.disk"): ("sda", "")}


def test_another_letter_case_makes_no_second_host_or_variable(healthy):
    node = healthy.nodes[0]
    node.pxectl("host", "add", "web1", "--mac", "52:54:00:7a:00:21", "--var", "Bay=1")
    for words, text in [(["host", "add", "WEB1", "--mac", "52:54:00:7a:00:22"], ""), (["host", "set", "web1", "--var", "bay=2"], ""),
                        (["apply", "-"], "name,mac\nWEB1,52:54:00:7a:00:22\n"), (["apply", "-", "--merge"], "name,vars.bay\nweb1,2\n")]:
        done = node.pxectl(*words, input=text, check=False)
        assert done.returncode != 0 and "letter case" in done.stderr, done
    node.pxectl("apply", "-", "--merge", input="NAME,VARS.BAY\nweb1,3\n")
    assert variables(node, "web1") == {"Bay": "3"}
    node.pxectl("host", "add", "web2", "--mac", "52:54:00:7a:00:23")
    assert "letter case" in node.pxectl("host", "rename", "web2", "WEB1", check=False).stderr
    node.pxectl("host", "rename", "web2", "WEB2")
    assert last_changes(node) == {("host web2", "name"): ("web2", "WEB2")}
    node.pxectl("group", "add", "bays", "--var", "Bay=0")
    notes = node.pxectl("group", "add", "Bays", "--var", "BAY=0").stderr
    assert "there is also group bays" in notes and "from vars.Bay of bays" in notes, notes


def test_yaml_with_both_spellings_creates_them_with_a_warning(healthy):
    node = healthy.nodes[0]
    site = ("cluster: {vars: {row: a, ROW: b}}\n"
            "hosts: [{name: old1, mac: '52:54:00:7a:00:41', vars: {u: a, U: b}}, {name: OLD1, mac: '52:54:00:7a:00:42'}]\n")
    assert "letter case" in node.pxectl("apply", "-", input=site).stderr
    assert variables(node, "old1") == {"u": "a", "U": "b"} and node.json("host", "show", "OLD1")["name"] == "OLD1"
    assert "0 changes" in node.pxectl("apply", "-", input=site).stdout
    table = "name,mac,vars.u,vars.U\nold1,52:54:00:7a:00:41,a,b\nOLD1,52:54:00:7a:00:42,,\n"
    assert "0 changes" in node.pxectl("apply", "-", input=table).stdout
    for words, text in [(["apply", "-"], "hosts: [{name: Old1, mac: '52:54:00:7a:00:43'}]\n"),
                        (["host", "set", "OLD1", "--var", "v=1", "--var", "V=2"], "")]:
        done = node.pxectl(*words, input=text, check=False)
        assert done.returncode != 0 and "letter case" in done.stderr, done


def test_the_audit_has_the_values_of_every_kind_of_change_but_no_secrets(healthy):
    node, other = healthy.nodes[:2]
    node.pxectl("host", "add", "v1", "--mac", "52:54:00:7a:00:31", "--ip", "auto", "--var", f"root_password_hash={HASH}")
    assert last_changes(other) == {("host v1", "mac"): ("", "52:54:00:7a:00:31"), ("host v1", "ip"): ("", "auto"),
                                   ("host v1", "vars.root_password_hash"): ("", "(secret)")}
    node.pxectl("host", "set", "v1", "--lease", "2h", "--var", f"root_password_hash={HASH}x")
    assert last_changes(other) == {("host v1", "lease"): ("", "2h"), ("host v1", "vars.root_password_hash"): ("(secret)", "(secret)")}
    node.pxectl("boot", "once", "v1", "local")
    assert last_changes(other) == {("host v1", "once"): ("", "local")}
    node.pxectl("host", "remove", "v1", "--yes")
    assert last_changes(other)[("host v1", "lease")] == ("2h", "")
    node.pxectl("cluster", "set", "domain=one.example")
    node.pxectl("cluster", "set", "domain=two.example")
    assert last_changes(other) == {("settings", "domain"): ("one.example", "two.example")}
    node.pxectl("key", "add", "vera", "--role", "viewer")
    assert last_changes(other)[("key vera", "role")] == ("", "viewer")
    node.pxectl("key", "set", "vera", "--role", "operator")
    assert last_changes(other) == {("key vera", "role"): ("viewer", "operator")}
    node.pxectl("image", "push", "one-file", write(healthy, "one-file", "content"))
    assert last_changes(other)[("image one-file", "digest")][1].startswith("sha256:")
    shown = other.pxectl("audit", "list").stdout
    assert "settings domain: one.example -> two.example" in shown and HASH not in shown, shown


def test_the_audit_of_a_large_change_keeps_old_values_first_and_counts_the_rest(healthy):
    node = healthy.nodes[0]
    node.pxectl("host", "add", "z1", "--mac", "52:54:00:7b:ff:ff", "--lease", "2h")
    rows = [f"m{n},52:54:00:7b:{n // 256:02x}:{n % 256:02x},\n" for n in range(400)]
    done = node.pxectl("apply", "-", input="".join(["name,mac,lease\n", *rows, "z1,52:54:00:7b:ff:ff,\n"]))
    assert "400 added, 1 changed" in done.stdout and "+ host" not in done.stdout, done
    entry = node.json("audit", "list")["entries"][-1]
    assert entry["changes"][0] == {"object": "host z1", "key": "lease", "before": "2h", "after": ""}
    assert entry["changes_omitted"] > 0 and len(entry["changes"]) + entry["changes_omitted"] == 401, entry


def test_a_site_file_prunes_the_hosts_that_its_table_created_before_it_was_included(healthy):
    node = healthy.nodes[0]
    rows = ["name,mac\n", "r1,52:54:00:7b:09:01\n", "r2,52:54:00:7b:09:02\n"]
    node.pxectl("apply", write(healthy, "rack9.csv", "".join(rows)))
    node.pxectl("apply", write(healthy, "rack8.csv", "name,mac\nr3,52:54:00:7b:09:03\n"))
    site = write(healthy, "hall.yaml", "version: 1\ninclude: [rack9.csv]\n")
    assert node.pxectl("diff", site, "--prune", check=False).returncode == 0
    write(healthy, "rack9.csv", "".join(rows[:2]))
    planned = node.pxectl("diff", site, "--prune", check=False)
    assert planned.returncode == 1 and "1 removed" in planned.stdout, planned
    node.pxectl("apply", site, "--prune", "--yes")
    assert node.pxectl("-o", "name", "host", "list", "r[1-3]").stdout.split() == ["r1", "r3"]
    node.pxectl("host", "remove", "r1", "r3", "--yes")
