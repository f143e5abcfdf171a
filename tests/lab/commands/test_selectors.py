"""Every command that selects hosts takes the same selectors. The commands come from the table behind `pxectl help`."""

import json
import re
import subprocess
import time

import pytest

from lab import PREFIX, spawn, wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1

HOSTS = {"n01": "rack0", "n09": "rack1", "n10": "rack1"}
SELECTIONS = [("@rack1",), ("n[09-10]",), ("n09", "n10"), ("*", "group=rack1"), ("n*", "name!=n01")]
# The further words of the commands that need any.
MORE = {"boot once": ("local",), "host set": ("--var", "a=b"), "export": ("--csv",), "host power login": ("--user", "root", "--password-file", "-")}


@pytest.fixture(scope="module")
def machines(lab):
    node, clients = lab.nodes[0], {}
    for group in set(HOSTS.values()):
        node.pxectl("group", "add", group)
    for name, group in HOSTS.items():
        clients[name] = lab.client(name, f"52:54:00:5e:00:{name[1:]}")
        node.pxectl("host", "add", name, "--mac", clients[name].mac, "--group", group)
        boot(clients[name])
    for noun in ("machine", "list"), ("boot", "history"):
        wait_for(f"the {noun[0]} of each host", lambda: named(node.pxectl(*noun).stdout) == set(HOSTS))
    return clients


def boot(client):
    assert client.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000")["ip"]


def named(text):
    """The hosts whose name or MAC address the text has."""
    return {f"n{number}" for number in re.findall(r"(?:\bn|52:54:00:5e:00:)(\d\d)\b", text)}


def selecting(node):
    """The commands whose synopsis has HOST, or several arguments after the noun `host`."""
    for command in json.loads(node.pxectl("-o", "json", "help").stdout)["commands"]:
        if "HOST" in command["args"] or (command["noun"] == "host" and "..." in command["args"]):
            yield f"{command['noun']} {command.get('verb') or ''}".strip(), command["args"]


def test_every_command_finds_the_hosts_of_a_selection(lab, machines):
    node = lab.nodes[0]
    commands = dict(selecting(node))
    assert len(commands) >= 20
    assert [words for words, synopsis in commands.items() if "..." not in synopsis] == []
    for words in sorted(commands.keys() - {"boot explain", "watch"}, key=lambda words: words == "host remove"):
        for selection in SELECTIONS:
            if words in ("boot show", "boot cancel"):
                node.pxectl("boot", "once", *HOSTS, "local")
            # The hosts have no BMC, so the power commands name them in their errors.
            done = node.pxectl("--yes", *words.split(), *selection, *MORE.get(words, ()), check=False, input="secret\n")
            assert named(done.stdout + done.stderr) == {"n09", "n10"}, (words, selection, done)
            for name in ("n09", "n10") if words == "host remove" else ():
                node.pxectl("host", "add", name, "--mac", machines[name].mac, "--group", "rack1")


@pytest.mark.parametrize("word, code, message", [("@rakc1", 6, "group 'rakc1'"), ("rack1", 6, "rack1"), ("", 2, "")],
                         ids=["a mistyped group", "a group without its sign", "an unset variable"])
def test_every_command_refuses_a_wrong_word(lab, machines, word, code, message):
    node, wrong = lab.nodes[0], []
    for words, _ in selecting(node):
        done = node.pxectl("--yes", "--timeout", "5s", *words.split(), word, *MORE.get(words, ()), check=False, input="secret\n")
        # These commands pass an empty name on, and report it like a missing host.
        expected = 6 if word == "" and (words == "host remove" or words.startswith("host power")) else code
        if done.returncode != expected or message not in done.stderr or named(done.stdout):
            wrong.append((words, done.returncode, done.stderr))
    assert wrong == []


def test_a_condition_that_excludes_all_hosts_leads_to_no_false_message(lab, machines):
    selection = "@rack1 group=rack0"
    for words, code, message in [("boot history", 0, "no host matches"), ("boot log", 0, "no host matches"), ("boot show", 0, "no host matches"),
                                 ("lease show", 6, f"pxectl: there is no lease for '{selection}'"),
                                 ("machine show", 6, f"pxectl: no machine '{selection}' was seen"),
                                 ("boot explain", 6, f"pxectl: '{selection}' matches 0 hosts; select exactly one")]:
        done = lab.nodes[0].pxectl(*words.split(), *selection.split(), check=False)
        assert (done.returncode, done.stderr.strip()) == (code, message), words


def test_conditions_select_the_leases_and_boots_of_unknown_machines(lab, machines):
    node, unknown, unseen = lab.nodes[0], lab.client("unknown", "52:54:00:5f:00:01"), "52:54:00:5f:00:02"
    boot(unknown)
    wait_for("the machine", lambda: unknown.mac in node.pxectl("machine", "list", "kind=unknown").stdout)
    leases = lab.dir / "dnsmasq.leases"
    leases.write_text(f"{int(time.time()) + 3600} {unseen} {PREFIX}.149 * *\n")
    node.pxectl("lease", "import", "--from", "dnsmasq", leases)

    def macs(*words):
        return set(re.findall(r"52:54:00:5.:00:..", node.pxectl("-o", "json", *words).stdout))
    assert macs("lease", "list", "kind=unknown") == {unknown.mac, unseen}
    assert macs("lease", "list", "kind=host") == macs("boot", "history", "kind=host") == {client.mac for client in machines.values()}
    assert macs("lease", "list", "@rack0") == {machines["n01"].mac}
    for words in ("boot", "history"), ("boot", "log"):
        assert macs(*words, "kind=unknown") == macs(*words, f"mac={unknown.mac}") == {unknown.mac}


def test_explain_needs_a_selection_of_one_host(lab, machines):
    node = lab.nodes[0]
    assert machines["n01"].mac in node.pxectl("boot", "explain", "@rack0").stdout
    assert machines["n10"].mac in node.pxectl("boot", "explain", "@rack1", "name!=n09").stdout
    assert "matches 2 hosts" in node.pxectl("boot", "explain", "@rack1", check=False).stderr


def test_the_limit_of_the_history_counts_only_the_selected_hosts(lab, machines):
    assert [boot["host"] for boot in lab.nodes[0].json("boot", "history", "@rack0", "--limit", "1")["boots"]] == ["n01"]


@pytest.mark.parametrize("words", [("watch",), ("boot", "log", "--follow", "--limit", "1")], ids=" ".join)
def test_new_events_are_those_of_the_selection(lab, machines, words):
    node, output = lab.nodes[0], lab.dir / f"{words[0]}.out"
    command = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, *words, "@rack1"]

    def shows_the_rack():
        for client in machines.values():
            boot(client)
        return named(output.read_text()) >= {"n09", "n10"}
    with open(output, "wb") as out, spawn(command, stdin=subprocess.DEVNULL, stdout=out) as process:
        wait_for("the events of the rack", shows_the_rack)
        process.terminate()
    assert named(output.read_text()) == {"n09", "n10"}
