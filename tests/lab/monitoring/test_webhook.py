"""Other programs are told of events by HTTP, as deploy/docs/webhooks.md says: each event at least once, whoever dies and however long a
receiver is down."""

import base64
import json
import os
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from email.utils import formatdate

import pytest
from conftest import ROOT, finish, make_lab

from lab import remove, url_host, wait_for

pytestmark = pytest.mark.full

PORT = 8080


class Receiver:
    """In a namespace of its own."""

    def __init__(self, lab, name, number):
        self.name, self.ns = name, f"{lab.name}-{name}"
        self.url = f"http://{url_host(lab.add_numbered_host(name, number))}:{PORT}/events"
        self.file = lab.dir / f"{name}.jsonl"
        self.secret, self.process = "", None

    def start(self):
        self.process = subprocess.Popen(["ip", "netns", "exec", self.ns, "/usr/bin/python3", ROOT / "tests/lab/webhook_receiver.py", str(PORT),
                                         self.secret, self.file], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def stop(self):
        self.process.kill()
        self.process.wait()

    def be(self, what, yes):
        path = self.file.with_suffix(f".{what}")
        path.touch() if yes else path.unlink()

    def got(self):
        lines = self.file.read_text(encoding="utf-8").splitlines() if self.file.exists() else []
        return [json.loads(line) for line in lines]

    def has(self, text):
        return any(text in got["event"]["text"] for got in self.got())


@pytest.fixture(scope="module")
def lab():
    name = f"pxw{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        lab.form()
        node = lab.nodes[0]
        lab.receivers = [Receiver(lab, "ops", 2), Receiver(lab, "chat", 3)]
        for receiver, events in zip(lab.receivers, ("all", "changes")):
            receiver.secret = node.pxectl("webhook", "add", receiver.name, receiver.url, "--events", events).stdout.strip()
            receiver.start()
        yield lab
        finish(lab)
    finally:
        remove(name)


def change(node, number):
    """An event of this node."""
    node.pxectl("--node", node.name, "host", "add", f"n{number:02}", "--mac", f"52:54:00:ee:00:{number:02x}")
    return f"n{number:02}"


def test_a_test_tells_what_the_receiver_answers(lab):
    ops, node = lab.receivers[0], lab.nodes[0]
    wait_for("the receiver to run", lambda: "accepted the test" in node.pxectl("webhook", "test", "ops", check=False).stdout)
    assert ops.has("a test: pxectl webhook test")
    ops.be("slow", True)
    tests = sum(got["event"]["kind"] == "EVENT_NONE" for got in ops.got())
    assert "accepted the test" in lab.leader().pxectl("webhook", "test", "ops").stdout
    assert sum(got["event"]["kind"] == "EVENT_NONE" for got in ops.got()) == tests + 1
    ops.be("slow", False)
    ops.be("refuse", True)
    for asked in lab.nodes:
        done = asked.pxectl("--node", asked.name, "webhook", "test", "ops", check=False)
        assert done.returncode == 1 and "the receiver returned HTTP 503" in done.stderr, done
    ops.be("refuse", False)
    assert node.pxectl("webhook", "test", "moon", check=False).returncode == 6
    for words in (["bad name", "http://a/"], ["x", "ftp://a/"], ["x", "https://"], ["x", "http://a/", "--events", "moon"]):
        done = node.pxectl("webhook", "add", *words, check=False)
        assert done.returncode == 2 and done.stderr, (words, done)
    done = node.pxectl("webhook", "add", "ops", "http://a/", check=False)
    assert done.returncode == 7 and "give --replace" in done.stderr, done


def test_every_event_arrives_though_the_leader_dies_and_the_receiver_is_down(lab):
    ops, chat = lab.receivers
    names = [change(node, number) for number, node in enumerate(lab.nodes, 1)]
    wait_for("events of each node", lambda: all(ops.has(name) and chat.has(name) for name in names))
    ops.stop()
    names = [change(node, number) for number, node in enumerate(lab.nodes, 4)]
    wait_for("the other receiver to have them", lambda: all(chat.has(name) for name in names))
    leader = lab.leader()
    leader.kill()
    lab.leader()
    names += [change(node, number) for number, node in enumerate(lab.living(), 7)]
    wait_for("the other receiver to have them", lambda: all(chat.has(name) for name in names))

    def warned(node):
        warnings = node.json("status", check=False)["warnings"]
        return any("webhook ops has been failing for" in text and "Connection refused" in text and "are queued" in text for text in warnings)
    for node in lab.living():
        wait_for(f"{node.name} to warn", lambda node=node: warned(node))
    row = lab.living()[0].json("webhook", "show", "ops")
    assert row["waiting"] >= len(names) and row["problem"] == "no connection: Connection refused"

    ops.start()
    wait_for("the receiver to run", lambda: lab.living()[0].pxectl("webhook", "test", "ops", check=False).returncode == 0)
    wait_for("all events", lambda: all(ops.has(name) for name in names))
    wait_for("nothing to wait", lambda: lab.living()[0].json("webhook", "show", "ops")["waiting"] == 0)
    leader.start()
    lab.wait_serving()
    for receiver in lab.receivers:
        assert all(got["genuine"] and not got["forged"] for got in receiver.got())
        events = {got["id"]: got["event"] for got in receiver.got()}
        assert all(events[got["id"]] == got["event"] for got in receiver.got())  # what comes twice is the same
    assert {got["event"]["kind"] for got in chat.got()} == {"EVENT_CONFIG_CHANGED"}
    for node in lab.living():
        wait_for(f"{node.name} to warn no more", lambda node=node: not warned(node))


def waiting(node):
    return {row["name"]: int(row["value"]) for row in node.json("--node", node.name, "status", check=False)["counters"]}["webhook_waiting_active"]


def test_what_waits_outlives_a_restart_of_one_node_after_the_other(lab):
    ops = lab.receivers[0]
    ops.stop()
    names = [change(node, number) for number, node in enumerate(lab.nodes, 40)]
    for node in lab.nodes:
        node.kill(signal.SIGTERM)
        node.start()
        lab.wait_serving()
        wait_for(f"{node.name} to know what waits", lambda node=node: waiting(node) >= max(map(waiting, lab.nodes)) > 0)
    ops.start()
    wait_for("the receiver to run", lambda: lab.living()[0].pxectl("webhook", "test", "ops", check=False).returncode == 0)
    wait_for("all events", lambda: all(ops.has(name) for name in names))


def test_a_node_stops_in_order_while_a_receiver_keeps_it_waiting(lab):
    ops, leader = lab.receivers[0], lab.leader()
    ops.be("slow", True)
    ops.file.with_suffix(".asked").unlink(missing_ok=True)
    with ThreadPoolExecutor() as pool:
        pool.submit(leader.pxectl, "--node", leader.name, "webhook", "test", "ops", check=False)
        name = change(leader, 50)
        wait_for("the receiver to be asked", ops.file.with_suffix(".asked").exists)
        assert leader.kill(signal.SIGTERM) == 0
    ops.be("slow", False)
    leader.start()
    lab.wait_serving()
    wait_for("the event", lambda: ops.has(name))


def test_secrets_and_urls_are_in_no_log_list_or_event(lab):
    node = lab.leader()
    shown = [log.read_text(errors="replace") for log in (one.log for one in lab.nodes)]
    shown += [node.pxectl("-o", "json", *words, check=False).stdout for words in (["audit", "list"], ["status"])]
    shown += [json.dumps(receiver.got()) for receiver in lab.receivers]
    assert all("webhook ops" in text for text in shown[:4])
    for receiver in lab.receivers:
        raw = base64.b64decode(receiver.secret.removeprefix("whsec_")).hex()
        assert not any(word in text for text in shown for word in (receiver.secret, raw, receiver.url))
        assert raw not in node.pxectl("-o", "json", "webhook", "list").stdout


def test_what_a_node_noticed_while_it_was_cut_off_arrives_later(lab):
    ops, leader = lab.receivers[0], lab.leader()
    cut = next(node for node in lab.nodes if node is not leader)
    lab.partition([cut], [node for node in lab.nodes if node is not cut])
    news = f"{cut.name} has no quorum: changes are blocked"
    cut.wait_logged(news)
    assert not ops.has(news)
    lab.heal()
    wait_for("its event", lambda: ops.has(news))


@pytest.mark.parametrize("form, number", [("seconds", 70), ("date", 71)])
def test_retry_after_postpones_the_next_request(lab, form, number):
    chat, node = lab.receivers[1], lab.leader()
    chat.file.with_suffix(".refuse").write_text("429 " + ("1800" if form == "seconds" else formatdate(time.time() + 1800, usegmt=True)))
    name = change(node, number)
    wait_for("the refusal", lambda: "429" in node.json("webhook", "show", "chat")["problem"])
    row = node.json("webhook", "show", "chat")
    assert 1500_000 < int(row["next_ms"]) - int(row["problem_ms"]) < 2100_000, row
    chat.be("refuse", False)
    node.pxectl("webhook", "test", "chat")
    wait_for("the event", lambda: chat.has(name))


def test_410_disables_a_webhook_for_every_leader_until_it_is_replaced(lab):
    ops, chat = lab.receivers
    refused, leader = chat.file.with_suffix(".refused"), lab.leader()
    chat.file.with_suffix(".refuse").write_text("410")
    names = [change(leader, 72)]
    for node in lab.nodes:
        wait_for(f"{node.name} to warn", lambda node=node: "webhook chat is disabled" in str(node.json("status", check=False)["warnings"]))
    names.append(change(leader, 73))
    leader.kill(signal.SIGTERM)
    node = lab.leader()
    names.append(change(node, 74))
    wait_for("the other receiver to have them", lambda: all(ops.has(name) for name in names))
    assert node.json("webhook", "show", "chat")["disabled"] and refused.read_text().count("410") == 1
    chat.be("refuse", False)
    done = node.pxectl("webhook", "test", "chat", check=False)
    assert done.returncode == 1 and "--replace" in done.stderr, done
    node.pxectl("webhook", "add", "chat", chat.url, "--events", "changes,power", "--replace")
    wait_for("the events that waited", lambda: all(chat.has(name) for name in names))
    leader.start()
    lab.wait_serving()


def test_a_new_webhook_gets_what_happens_next_and_a_removed_one_nothing(lab):
    chat, node = lab.receivers[1], lab.leader()
    for number in range(30, 35):
        assert node.json("webhook", "add", f"w{number}", lab.receivers[0].url, "--events", "changes")["secret"].startswith("whsec_")
        change(node, number)
        assert node.json("webhook", "show", f"w{number}")["url"] == lab.receivers[0].url
        wait_for("news of itself and of the host", lambda number=number: int(node.json("webhook", "show", f"w{number}")["delivered"]) == 2)
        node.pxectl("webhook", "remove", f"w{number}")
    node.pxectl("webhook", "remove", "chat")
    name = change(node, 20)
    wait_for("the other receiver to have it", lambda: lab.receivers[0].has(name))
    assert not chat.has(name)
    assert [row["name"] for row in node.json("webhook", "list")["webhooks"]] == ["ops"]
