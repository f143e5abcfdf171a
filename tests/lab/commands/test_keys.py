"""People with keys and roles use pxectl from machines that are no nodes; what they changed is remembered."""

import contextlib
import re
import shutil
import signal
import threading

import pytest

from lab import Node, wait_for


class Person:
    """Somebody at a machine on the segment, with a home of their own."""

    def __init__(self, lab, client, name):
        self.client = client
        self.home = client.dir / name
        self.home.mkdir(parents=True)
        self.words = ["env", f"HOME={self.home}", "XDG_CONFIG_HOME=", lab.bin / "ctl" / "pxectl", "--dir", self.home / "no-node"]

    def pxectl(self, *words, check=True):
        return self.client.run(*self.words, *words, check=check)


def new_token(node, *words):
    return node.pxectl("key", "add", *words).stdout.split()[0]


@pytest.mark.full
def test_only_a_token_with_its_secret_is_recommended_for_the_web_page(lab, client):
    public = Person(lab, client, "pia").pxectl("context", "key").stdout.strip()
    for name, options in (("browser", ()), ("pia", ("--public-key", public))):
        note = lab.nodes[0].pxectl("key", "add", name, "--role", "viewer", *options).stderr
        lab.nodes[0].pxectl("key", "revoke", name)
        assert "pxectl context add" in note and ("web page" in note) == (name == "browser"), note


@pytest.mark.promise("P8")
def test_a_key_opens_what_its_role_says_until_it_is_revoked(healthy, client):
    node = healthy.nodes[0]
    client.udhcpc()
    vera, otto = Person(healthy, client, "vera"), Person(healthy, client, "otto")
    done = vera.pxectl("status", check=False)
    assert done.returncode == 3 and "pxectl context add" in done.stderr, done
    assert "and set as the default" in vera.pxectl("context", "add", "lab", new_token(node, "vera", "--role", "viewer", "--expires", "1h")).stdout
    assert "pxe3" in vera.pxectl("status").stdout
    done = vera.pxectl("host", "add", "v1", "--mac", "52:54:00:58:00:01", check=False)
    assert done.returncode == 5 and "vera is a viewer, but this request requires an operator" in done.stderr, done
    table = healthy.dir / "vera.csv"
    table.write_text("name,mac\nv1,52:54:00:58:00:01\n")
    done = vera.pxectl("diff", "-f", table, check=False)
    assert done.returncode == 1 and "+ host v1" in done.stdout and "has not validated these changes" in done.stderr, done

    # otto's secret never leaves his machine
    public = otto.pxectl("context", "key").stdout.strip()
    otto.pxectl("context", "add", "lab", new_token(node, "otto", "--role", "operator", "--public-key", public))
    otto.pxectl("host", "add", "o1", "--mac", "52:54:00:58:00:02")
    assert otto.pxectl("node", "drain", "pxe2", check=False).returncode == 5
    assert otto.pxectl("key", "add", "more", "--role", "admin", check=False).returncode == 5

    # every node was learned: any of them will do, also by its address alone
    node.kill(signal.SIGKILL)
    wait_for("the others to go on", lambda: otto.pxectl("host", "set", "o1", "--ip", "10.77.0.91", check=False).returncode == 0)
    assert "o1" in otto.pxectl("--endpoint", healthy.nodes[1].ip, "host", "list").stdout
    node.start()

    listed = {key["name"]: key for key in node.json("key", "list")["operators"]}
    assert listed["vera"]["role"] == "KEY_VIEWER" and listed["otto"]["role"] == "KEY_OPERATOR"
    assert listed["vera"]["expires_ms"] > 0 and listed["otto"]["expires_ms"] == 0
    node.pxectl("key", "revoke", "otto")
    wait_for("all nodes to refuse the key", lambda: otto.pxectl("status", check=False).returncode == 5)


def test_changes_are_listed_with_who_made_them_and_from_where(healthy, client):
    first, second, _ = healthy.nodes
    address = client.udhcpc()["ip"]
    anna = Person(healthy, client, "anna")
    anna.pxectl("context", "add", "lab", new_token(first, "anna", "--role", "operator"))
    anna.pxectl("host", "add", "a1", "--mac", "52:54:00:58:00:03")
    site = client.dir / "site.yaml"
    site.write_text("hosts:\n  - {name: a2, mac: \"52:54:00:58:00:04\"}\n  - {name: a3, mac: \"52:54:00:58:00:05\"}\n")
    anna.pxectl("apply", "-f", site)
    healthy.wait_equal()
    made = second.json("audit", "list", "--who", "anna", "--since", "1h")["entries"]
    assert [entry["from"] for entry in made] == [address, address], made
    assert made[0]["what"] == "host a1 added" and made[1]["what"] == "2 changes: host a2 added, host a3 added", made
    assert "key anna added" in second.pxectl("audit", "list").stdout
    assert anna.pxectl("boot", "history").returncode == 0


def api_key(node):
    return next(line.split()[-1] for line in node.pxectl("cluster", "info").stdout.splitlines() if line.startswith("API key"))


def went_between(node):
    """Connections on the node itself, between the port of pxectl and the key that a client knows."""
    return node.exec("ss", "-Htan", "src", "127.128.0.0/9").stdout


def knows(person, key):
    return key in (person.home / ".config" / "pxectl" / "lab" / "api.key").read_text()


def twin(person, name):
    """The same person at another machine, with the context as it is now."""
    other = Person.__new__(Person)
    other.client, other.home = person.client, person.client.dir / name
    other.words = [str(word).replace(str(person.home), str(other.home)) for word in person.words]
    shutil.copytree(person.home, other.home)
    return other


@contextlib.contextmanager
def asking(person):
    """Asks for the status all the time; none may fail."""
    runs, stop = [], threading.Event()

    def ask():
        while not stop.is_set():
            runs.append(person.pxectl("status", check=False))
    thread = threading.Thread(target=ask)
    thread.start()
    try:
        yield runs
    finally:
        stop.set()
        thread.join()
    failed = [done for done in runs if done.returncode != 0]
    assert runs and not failed, f"{len(failed)} of {len(runs)} failed: {failed[:1]}"


@pytest.mark.full
def test_the_api_key_changes_and_who_uses_pxectl_notices_nothing(healthy, client):
    first, second, third = healthy.nodes
    client.udhcpc()
    rita = Person(healthy, client, "rita")
    rita.pxectl("context", "add", "lab", new_token(first, "rita", "--role", "admin"))
    old, away = api_key(first), twin(rita, "rita-away")
    token = first.pxectl("cluster", "token", "create").stdout.split()[0]
    assert not went_between(first)  # there is one key: clients come straight
    third.kill()  # it is off while all this happens
    with asking(rita) as runs:
        second.pxectl("cluster", "rotate-key", "--keep-old", "1h")
        new = api_key(first)
        assert new != old and not knows(away, new)
        assert f"{old}, valid for" in first.pxectl("cluster", "info").stdout
        assert "the API key was changed; the old key is valid for" in second.pxectl("status").stdout
        wait_for("rita's pxectl to learn the new key", lambda: knows(rita, new))
        assert went_between(first) or went_between(second)
        third.start()
        seen = len(runs)
        wait_for("more answers", lambda: len(runs) > seen + 5)
    # every node answers to both keys: also the one that was off, and after a restart of all
    for node in healthy.nodes:
        node.kill(signal.SIGTERM)
    for node in healthy.nodes:
        node.start(wait=False)
    healthy.wait_serving()
    for number, node in enumerate(healthy.nodes):
        for person in (rita, twin(away, f"rita-{number}")):
            assert "healthy" in person.pxectl("--endpoint", node.ip, "status").stdout
    # a token of before is as good as one of now
    fourth = Node(healthy, 4)
    fourth.setup()
    healthy.nodes.append(fourth)
    try:
        healthy.join(fourth, token)
        healthy.wait_serving()
        assert "healthy" in rita.pxectl("--endpoint", fourth.ip, "status").stdout
    finally:
        healthy.nodes.remove(fourth)
        first.pxectl("node", "remove", fourth.name, "--yes")
        fourth.kill()

    # it was removed, and knows the key: the cluster makes another by itself, once
    newest = wait_for("another key", lambda: api_key(first) not in (old, new) and api_key(first))
    assert "changed because a node was removed; the old key is valid for" in first.pxectl("status").stdout
    wait_for("rita's pxectl to learn it, too", lambda: rita.pxectl("status") and knows(rita, newest), every=0.5)
    with asking(rita):
        rita.pxectl("cluster", "rotate-key", "--end-old")
        assert away.pxectl("--endpoint", first.ip, "status", check=False).returncode == 3, "the old key ends with the commit"
        assert "old API key" not in first.pxectl("cluster", "info").stdout
    assert api_key(second) == newest
    assert rita.pxectl("cluster", "rotate-key", "--end-old", check=False).returncode == 6

    # who was away for all of that is told what to do
    done = away.pxectl("status", check=False)
    assert done.returncode == 3 and "pxectl --server-key 'KEY' status" in done.stderr, done
    assert "healthy" in away.pxectl("--server-key", newest, "status").stdout
    assert "healthy" in away.pxectl("status").stdout


def test_changes_come_from_where_people_are(healthy, client):
    """Also while there are several keys."""
    first = healthy.nodes[0]
    address = client.udhcpc()["ip"]
    nora = Person(healthy, client, "nora")
    nora.pxectl("context", "add", "lab", new_token(first, "nora", "--role", "admin"))
    nora.pxectl("cluster", "rotate-key")
    made = first.json("audit", "list", "--who", "nora", "--since", "1h")["entries"]
    assert [entry["from"] for entry in made] == [address] and made[0]["what"].startswith("API key changed"), made
    # of two old keys, people have to know when the first one ends

    def is_changed():
        done = first.pxectl("cluster", "rotate-key", "--keep-old", "1h", check=False)
        assert done.returncode == 0 or done.returncode == 7 and "the API key was just changed" in done.stderr, done
        return done.returncode == 0
    wait_for("the first node to know of the change before", is_changed)
    assert re.search("the old key is valid for (1h|59m)", first.pxectl("status").stdout)
