"""A site's own columns, variables and templates keep their meaning when a release uses the same names, and values are read as people write them."""

import json

import pytest
from disk_images import make_image, push_placeholder_agent
from ssh_keys import KEY
from test_answers import make_medium
from test_api import tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller

pytestmark = pytest.mark.full
LAB_NODES = 1

MACS = {"a": "52:54:00:7b:00:01 52:54:00:7b:01:01", "b": "52:54:00:7b:00:02 52:54:00:7b:01:02"}
KERNEL = ["--image", "debian", "--kernel", "debian-installer/amd64/linux"]
NO_KEY = "has no usable key"


def apply_sheet(node, directory, titles, a, b):
    """Applies two hosts with these further cells, and returns the warnings."""
    (directory / "rack.csv").write_text(f"name,mac,{titles}\na,{MACS['a']},{a}\nb,{MACS['b']},{b}\n")
    return node.pxectl("apply", directory / "rack.csv").stderr


def setting(node, name):
    return [node.json("host", "show", host)[name] for host in MACS]


@pytest.fixture(scope="module")
def node(lab, tmp_path_factory):
    lab.nodes[0].pxectl("image", "push", "debian", make_medium("debian", tmp_path_factory.mktemp("site") / "medium"))
    return lab.nodes[0]


@pytest.mark.parametrize("titles, a, b", [
    ("Bond", "eno1+eno2", "none"), ("bond", "yes", "no"), ("Bond0", "lacp", "lacp"), ("Bonding", "lacp", ""), ("Bond Mode", "lacp", ""),
    ("Bond,Bond", "lacp,lacp", ","), ("Bond.1", "lacp", ""), ("Remote", "yes", "no"), ("Remote ID", "123 456", ""), ("VLAN,MTU", "30,9000", ",")])
def test_a_column_that_means_something_else_is_left_out(node, tmp_path, titles, a, b):
    assert "left out" in apply_sheet(node, tmp_path, titles, a, b)
    assert setting(node, "bond") == ["BOND_UNSET"] * 2 and setting(node, "remote_id") == [[], []]


def test_a_column_that_suits_a_new_setting_is_read_but_not_silently(node, tmp_path):
    assert "column 'Bond' is read as" in apply_sheet(node, tmp_path, "Bond", "LACP", "no")
    assert setting(node, "bond") == ["BOND_LACP", "BOND_OFF"]
    for title in "bond", "Host.Bond":
        assert ("is read as" in apply_sheet(node, tmp_path, title, "active_backup", "802.3ad")) == (title == "bond")
        assert setting(node, "bond") == ["BOND_ACTIVE_BACKUP", "BOND_LACP"]
    assert "note: column 'remote_id' is read as" in apply_sheet(node, tmp_path, "circuit,remote_id", "Gi1,leaf1", "Gi2,leaf1")
    before = setting(node, "remote_id")
    (tmp_path / "switches.csv").write_text("name,remote_id\na,leaf2\n")
    node.pxectl("apply", tmp_path / "switches.csv", "--merge")
    after = setting(node, "remote_id")
    assert before[0] and after[0] and after[0] != before[0] and after[1] == before[1]


PORTS = "name,mac,circuit,{title}\np7,,Gi7,leaf1\np8,,Gi8,leaf1\n"
BONDS = f"name,mac,{{title}}\na,{MACS['a']},lacp\nb,{MACS['b']},\n"
NEW = "new,52:54:00:7b:00:09"


@pytest.mark.parametrize("table, title, row", [
    (PORTS, "remote_id", f"{NEW},,leaf1"), (PORTS, "Remote ID", f"{NEW},,leaf1"), (PORTS, "remote_id", "new,,Gi9," + "x" * 300),
    (PORTS, "remote_id", ",,,leaf1"), (BONDS, "bond", f"{NEW},lcap"), (BONDS, "Bond", f"{NEW},yes"), (BONDS, "bond", ",,lacp")],
    ids=["no circuit", "title", "long", "no name", "typo", "yes", "only bond"])
def test_a_wrong_cell_takes_no_setting_from_the_other_hosts(node, tmp_path, table, title, row):
    path, good = tmp_path / "wrong.csv", table.format(title=title)
    path.write_text(good)
    node.pxectl("apply", path)
    before = node.pxectl("export").stdout
    path.write_text(f"{good}{row}\n")
    for words in (["apply"], ["apply", "--dry-run"], ["diff"]):
        done = node.pxectl("-o", "json", *words, "-f", path, check=False)
        assert done.returncode == 2 and json.loads(done.stdout)["errors"][0]["line"] == 4, done
    assert node.pxectl("export").stdout == before
    node.pxectl("host", "remove", *(line.split(",")[0] for line in good.splitlines()[1:]), "--yes")


def test_new_hosts_keep_their_switch_beside_a_wrong_row(node, tmp_path):
    path = tmp_path / "ports.csv"
    path.write_text(PORTS.format(title="remote_id") + "new,,Gi9," + "x" * 300 + "\n")
    assert node.pxectl("apply", path, check=False).returncode == 2
    path.write_text(PORTS.format(title="remote_id") + f"{NEW},,leaf1\n")
    assert ("row_doubtful", 4) in [(one["code"], one.get("line")) for one in node.json("apply", path)["warnings"]]
    assert [len(node.json("host", "show", name)["remote_id"]) for name in ("p7", "p8", "new")] == [1, 1, 0]
    node.pxectl("host", "remove", "p7", "p8", "new", "--yes")


def test_stray_quotes_prune_no_host(node, tmp_path):
    path = tmp_path / "quotes.csv"
    table = "name,mac,#note\nq1,52:54:00:7b:02:01,{}\nq2,52:54:00:7b:02:02,\nq3,52:54:00:7b:02:03,{}\n"
    path.write_text(table.format("", ""))
    node.pxectl("apply", path)
    path.write_text(table.format('"old', '19"'))
    assert node.pxectl("apply", path, "--prune", "--yes", check=False).returncode == 2
    assert len(node.json("host", "list", "q[1-3]")["hosts"]) == 3
    node.pxectl("host", "remove", "q[1-3]", "--yes")


def test_commands_site_files_and_the_api_read_the_same_words(node, tools, tmp_path):  # noqa: F811
    def by_command(bond, answer):
        node.pxectl("group", "set", "words", "--bond", bond, "--https-boot", answer)

    def by_file(bond, answer):
        (tmp_path / "site.yaml").write_text(f"version: 1\ngroups:\n  - {{name: words, bond: {bond}, https_boot: {answer}}}\n")
        node.pxectl("apply", tmp_path / "site.yaml")

    def by_api(bond, answer):
        Caller(tools["operator"], node).send("PATCH", "/groups/words", {"bond": bond, "https_boot": answer}, expect=200)

    by_file("default", "Default")
    for write in by_command, by_file, by_api:
        for bond, answer, expected in [("LACP", "Y", ("BOND_LACP", "TOGGLE_YES")), ("no", "Disabled", ("BOND_OFF", "TOGGLE_NO")),
                                       ("802.3ad", "1", ("BOND_LACP", "TOGGLE_YES")),
                                       ("Active_Backup", "DEFAULT", ("BOND_ACTIVE_BACKUP", "TOGGLE_UNSET"))]:
            write(bond, answer)
            group = node.json("group", "show", "words")
            assert (group["bond"], group["https_boot"]) == expected, (write.__name__, bond, answer)
    assert node.pxectl("group", "set", "words", "--bond", "yes", check=False).returncode == 2


def test_an_own_profile_keeps_its_variables(node, client, tmp_path):
    tls_key = "-----BEGIN PRIVATE KEY-----\nMC4CAQAw\n-----END PRIVATE KEY-----"
    (tmp_path / "ks.cfg").write_text("clearpart --all\n%post\nfetch-keys {{vars.ssh_key}} {{hostname}}\n"
                                     "echo {{vars.mirror_key|sh}} >/etc/mirror.key\n%end\n")
    node.pxectl("profile", "add", "own", *KERNEL, "--ends", "report", "--template", f"ks.cfg={tmp_path}/ks.cfg")
    host = {"name": client.name, "mac": client.mac, "hostname": "db_1", "boot": "local", "once": {"profile": "own", "serial": 1},
            "vars": {"ssh_key": "gh:kim", "mirror_key": tls_key, "first_boot": "2024-05-01"}}
    (tmp_path / "own.yaml").write_text(json.dumps({"version": 1, "hosts": [host]}))
    for words in ("apply", tmp_path / "own.yaml", "--arm-after-restore"), ("boot", "once", client.name, "own"):
        warnings = node.pxectl("--yes", *words).stderr
        assert NO_KEY in warnings and "does not run the variable first_boot" in warnings, words
    assert client.udhcpc()
    served = client.run("curl", "-fsS", "--noproxy", "*", f"http://{node.ip}/t/{client.mac}/ks.cfg").stdout
    assert "fetch-keys gh:kim db_1" in served and tls_key in served
    node.cancel("boot", client.name)
    node.pxectl("profile", "set", "own", "--accepts", "_login=*")
    done = node.pxectl("boot", "once", client.name, "own", check=False)
    assert done.returncode == 2 and NO_KEY in done.stderr, done


def test_a_recipe_checks_the_login_unless_own_answers_use_the_variable(node, client, tmp_path):
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local", "--var", "ssh_key=gh:kim")
    node.pxectl("profile", "add-os", "shipped", "--image", "debian")
    node.pxectl("profile", "set", "shipped", "--accepts", "_hostname=")
    done = node.pxectl("boot", "once", client.name, "shipped", check=False)
    assert done.returncode == 2 and NO_KEY in done.stderr, done
    (tmp_path / "preseed").write_text("d-i partman/confirm boolean true\nd-i preseed/late_command string in-target ssh-import-id {{vars.ssh_key}}\n")
    node.pxectl("profile", "add-os", "answers", "--image", "debian", "--answers", tmp_path / "preseed")
    node.pxectl("boot", "once", client.name, "answers")


def test_only_powershell_keeps_its_byte_order_mark(node, tmp_path):
    for name in ("answers", "setup.ps1"):
        (tmp_path / name).write_text("#cloud-config\n", encoding="utf-8-sig")
    (site := tmp_path / "site.yaml").write_text("profiles:\n  - {name: filed, script: '#!ipxe', templates: {a: answers, b: setup.ps1}}\n")
    node.pxectl("profile", "add-os", "marked", "--image", "debian", "--answers", tmp_path / "answers")
    node.pxectl("apply", "-f", site)
    assert "#cloud-config\n" in [each["text"] for each in node.json("profile", "show", "marked")["templates"]]
    assert [each["text"] for each in node.json("profile", "show", "filed")["templates"]] == ["#cloud-config\n", "\ufeff#cloud-config\n"]


def test_own_templates_win_over_generated_ones(node, client, tmp_path):
    push_placeholder_agent(node, tmp_path / "agent")
    (tmp_path / "text").write_text("#cloud-config\n# mine\n")
    names = "vendor-data", "network.netplan"
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(tmp_path / "image.raw"),
                *(f"--template={name}={tmp_path}/text" for name in names))
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local", "--var", "first_boot=web")
    node.pxectl("--yes", "boot", "once", client.name, "cloud")
    for name in names:
        assert "# mine" in node.pxectl("boot", "explain", client.name, "--render", name).stdout


def add_own(node, client, directory, text):
    """Declares the client, and a profile of its name with this template. Returns a function that arms it with a variable."""
    (directory / "answers").write_text(text)
    node.pxectl("profile", "add", client.name, *KERNEL, "--template", f"answers={directory}/answers")
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local")

    def arm(variable):
        node.pxectl("host", "set", client.name, "--var", variable)
        return node.pxectl("boot", "once", client.name, client.name, check=False)
    return arm


def answers(node, client):
    return node.pxectl("boot", "explain", client.name, "--render", "answers").stdout


@pytest.mark.parametrize("line, value, served", [
    ("%s", f'"{KEY}"', KEY), ("echo 'key: %s'", f'"{KEY}"', KEY), ('sshkey --username=root "%s"', f'"{KEY}"', KEY),
    ("%s", f"---- BEGIN SSH2 PUBLIC KEY ----\n{KEY.split()[1]}\n---- END SSH2 PUBLIC KEY ----", " ".join(KEY.split()[:2])),
    ("%s", '"gh:kim"', '"gh:kim"'), ("sshkey --username=root %s", f'"{KEY}"', f'"{KEY}"'), ("KEY=%s", f"'{KEY}'", f"'{KEY}'")],
    ids=["quoted", "in-quotes", "sshkey-in-quotes", "puttygen", "no-key", "sshkey", "assignment"])
def test_an_own_template_gets_a_public_key_converted_unless_it_needs_the_quotes(node, client, tmp_path, line, value, served):
    done = add_own(node, client, tmp_path, "clearpart --all\n" + line % "{{vars.ssh_key}}" + "\n")(f"ssh_key={value}")
    assert done.returncode == 0, done
    assert line % served in answers(node, client).splitlines()


@pytest.mark.parametrize("text, value, is_served", [
    ("d-i partman/confirm boolean true\nd-i pkgsel/include string ", "vim \\\n git\n\n# mail\npostfix postfix/mailname string x\n", True),
    ("d-i partman/confirm boolean true\nd-i pkgsel/include string ", "vim\ngit curl less", False),
    ("clearpart --all\ntimezone ", "UTC\ntimesource --ntp-server ntp1", True),
    ("timezone ", "UTC\nclearpart --all", False)], ids=["preseed", "list", "kickstart", "hidden-erasure"])
def test_a_value_may_add_whole_answers_to_an_own_file(node, client, tmp_path, text, value, is_served):
    done = add_own(node, client, tmp_path, text + "{{vars.more}}\n")(f"more={value}")
    if is_served:
        assert done.returncode == 0 and text + value in answers(node, client), done
    else:
        assert done.returncode == 2 and "several lines" in done.stderr, done
