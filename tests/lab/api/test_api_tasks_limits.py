"""Tasks and uploads harm neither the node nor, when they are retried, the hosts (deploy/docs/api-tasks.md)."""

import io
import lzma
import os
import signal
import struct
import subprocess
import tarfile
import zlib
from pathlib import Path

import pytest
from conftest import ROOT
from test_api import Tool, answers, flaws, tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller, callers  # noqa: F401 (a fixture)

from lab import PATIENCE, wait_for

pytestmark = pytest.mark.full


def add_host(node, client):
    node.pxectl("host", "add", client.name, "--mac", client.mac)
    return {"hosts": [client.name], "profile": "local"}


def keyed(caller, kind, body, key, expect=202):
    return caller.send("POST", f"/run/{kind}", body, "-H", f"Idempotency-Key: {key}", expect=expect)


def processes(node):
    """Those of its tasks."""
    return [int(pid) for path in Path(f"/proc/{node.process.pid}/task").glob("*/children") for pid in path.read_text().split()]


def start_waiting(caller, arm, *key):
    """A task that runs until the host boots, which it never does here."""
    body = {**arm, "wait": True}
    task = keyed(caller, "boot-once", body, *key) if key else caller.send("POST", "/run/boot-once", body, expect=202)
    wait_for("the host to be armed", lambda: once(caller, arm).get("state") == "ONCE_ARMED")
    return task


def once(caller, arm):
    return next((each for each in caller.send("GET", "/boot-once")["once"] if each["host"] == arm["hosts"][0]), {})


def restart(lab, client, node):
    node.start()
    wait_for("the API", lambda: answers(client, node))
    lab.wait_serving()


@pytest.mark.sanitized
@pytest.mark.promise("P10")
def test_a_retry_at_another_node_or_after_a_restart_does_not_arm_a_host_again(healthy, client, callers):  # noqa: F811
    viewer, here, admin = callers
    there, arm = Caller(here.tool, healthy.nodes[2]), add_host(here.node, client)
    first = here.wait(keyed(here, "boot-once", arm, "arm"))
    assert first["state"] == "done" and "node" not in first
    client.run("curl", "-fsS", f"http://{here.node.ip}/boot/{client.mac}.ipxe")
    client.udhcpc()
    finished = wait_for("the boot to end", lambda: (shown := once(here, arm))["state"] == "ONCE_DONE" and shown)
    here.node.kill()
    restart(healthy, client, here.node)
    for caller in (there, here):
        again = caller.wait(keyed(caller, "boot-once", arm, "arm"))
        assert again == {**first, "node": here.node.name, "started_ms": again["started_ms"]}
        assert once(caller, arm) == finished
    described = viewer.send("GET", "/openapi.json")["paths"]["/tasks/{id}"]["get"]["responses"]["200"]
    assert not flaws(again, described["content"]["application/json"]["schema"], {})
    keyed(Caller(here.tool, healthy.nodes[0]), "boot-once", {**arm, "tries": 2}, "arm", expect=409)

    push = {"name": "retried", "upload": here.upload("vmlinuz", "kernel")}
    failure = {**push, "sha256": "0" * 64}
    keyed(there, "image-push", push, "push", expect=404)
    assert here.wait(keyed(here, "image-push", failure, "fail"))["code"] == 9
    assert here.wait(keyed(here, "image-push", push, "push"))["code"] == 0
    assert "checksum mismatch" in there.wait(keyed(there, "image-push", failure, "fail"))["messages"]
    assert there.wait(keyed(there, "image-push", push, "push"))["code"] == 0

    key, elsewhere = {"name": "retried", "role": "viewer"}, Caller(admin.tool, there.node)
    token = admin.wait(keyed(admin, "key-add", key, "key"))["output"].strip()
    again = elsewhere.wait(keyed(elsewhere, "key-add", key, "key"))
    assert again["code"] == 7 and token not in str(again)


@pytest.mark.sanitized
def test_the_stored_hash_of_a_body_does_not_depend_on_a_password(callers):  # noqa: F811
    def add(password, path, **expected):
        return keyed(here, "image-add", {"name": "private", "url": f"http://kim:{password}@{here.node.ip}/{path}"}, "private", **expected)
    here = callers[1]
    first = here.wait(add("first", "absent"))
    assert add("second", "absent")["id"] == first["id"]
    add("first", "other", expect=409)


def test_a_retry_reports_a_first_attempt_that_runs_or_was_lost(healthy, client, callers):  # noqa: F811
    here = callers[1]
    there, arm = Caller(here.tool, healthy.nodes[2]), add_host(here.node, client)
    retry = ("boot-once", {**arm, "wait": True}, "arm")
    start_waiting(here, arm, "arm")
    [pid], task = processes(here.node), keyed(there, *retry)
    assert (task["state"], task["node"]) == ("running", here.node.name) and not processes(there.node)
    assert here.node.name in there.send("DELETE", f"/tasks/{task['id']}", expect=409)["error"]
    os.kill(pid, signal.SIGSTOP)  # so that it cannot end by itself
    here.node.kill()
    wait_for("the task to end with its node", lambda: not os.path.exists(f"/proc/{pid}/exe"))
    lost = there.wait(task)
    assert lost["code"] == 8 and "cannot be reached" in lost["messages"]
    there.node.pxectl("boot", "cancel", client.name)
    restart(healthy, client, here.node)
    wait_for("the node to give the task up", lambda: "interrupted" in keyed(there, *retry)["messages"])
    assert keyed(here, *retry)["code"] == 8 and once(here, arm).get("state") != "ONCE_ARMED"

    healthy.partition([here.node], [healthy.nodes[0], there.node])
    here.node.wait_no_quorum()
    assert keyed(here, "boot-once", arm, "isolated", expect=503)["code"] == 4 and not processes(here.node)
    healthy.heal()
    healthy.wait_serving()
    assert here.wait(keyed(here, "boot-once", arm, "isolated"))["code"] == 0


@pytest.mark.sanitized
@pytest.mark.parametrize("end", ["revoked", "role"])
def test_tasks_and_uploads_end_when_their_key_loses_its_right(client, callers, end):  # noqa: F811
    _, operator, admin = callers
    node, arm = admin.node, add_host(admin.node, client)
    token = node.pxectl("key", "add", end, "--role", "operator").stdout.split()[0]
    leaver = Caller(Tool(client, admin.tool.ca, end, token), node)
    task, kept = start_waiting(leaver, arm), operator.upload("kept", "a")
    os.kill(*processes(node), signal.SIGSTOP)  # like a download, it now sends no request that the node could refuse
    upload = leaver.send("POST", "/uploads", {"file": "slow", "bytes": 1 << 26}, expect=201)["id"]
    curl = ["curl", "-s", "--cacert", leaver.tool.ca, "-H", f"@{leaver.tool.header}", "--limit-rate", "100k", "-T", "/dev/zero"]
    with subprocess.Popen(["ip", "netns", "exec", client.ns, *curl, f"https://{node.ip}:7443/api/v1/uploads/{upload}"]) as sender:
        try:
            wait_for("the first bytes", lambda: admin.send("GET", f"/uploads/{upload}")["received"])
            node.pxectl("key", *(("revoke", end, "--yes") if end == "revoked" else ("set", end, "--role", "viewer")))
            assert sender.wait(PATIENCE) != 0
        finally:
            sender.kill()
    task = admin.wait(task)
    assert task["state"] == "failed" and end in task["messages"] and not processes(node)
    assert not [*node.dir.glob(f"data/uploads/*{upload}")]
    operator.send("DELETE", f"/uploads/{kept}")


def test_a_request_whose_key_is_revoked_before_its_body_ends_is_refused(client, callers):  # noqa: F811
    admin = callers[2]
    tool = Tool(client, admin.tool.ca, "slow", admin.node.pxectl("key", "add", "slow", "--role", "operator").stdout.split()[0])
    curl = ["curl", "-sv", "--cacert", tool.ca, "-H", f"@{tool.header}", "-H", "Expect: 100-continue", "-X", "POST", "-T", "-", "-o", "/dev/null",
            "--expect100-timeout", str(PATIENCE), "-w", "%{http_code}", f"https://{admin.node.ip}:7443/api/v1/uploads"]
    with subprocess.Popen(["ip", "netns", "exec", client.ns, *curl], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as sender:
        assert any("100 Continue" in line for line in sender.stderr)
        admin.node.pxectl("key", "revoke", "slow", "--yes")
        assert sender.communicate('{"file": "late", "bytes": 1}', timeout=PATIENCE)[0] == "401"


@pytest.mark.sanitized
def test_an_admin_lists_and_stops_what_fills_the_limits(client, callers):  # noqa: F811
    _, operator, admin = callers
    used, owner = operator.upload("a.csv", "name,mac\n" + "".join(f"w{i},52:54:00:7e:01:0{i}\n" for i in range(8))), f"{client.name}-operator"
    operator.send("DELETE", f"/tasks/{operator.run('host-import', upload=used)['id']}")
    tasks = [start_waiting(operator, {"hosts": [f"w{i}"], "profile": "local"}, i) for i in range(8)]
    assert "all=true" in keyed(admin, "boot-cancel", {"hosts": ["absent"]}, "full", expect=503)["error"]
    operator.send("GET", "/tasks?all=true", expect=403)
    admin.send("GET", "/tasks?all=maybe", expect=400)
    assert not admin.send("GET", "/tasks")["tasks"]
    assert [task["id"] for task in admin.send("GET", "/tasks?all=true")["tasks"] if task["owner"] == owner] == [task["id"] for task in tasks]
    for task in tasks:
        admin.send("DELETE", f"/tasks/{task['id']}")
    assert all(f"admin {client.name}-admin" in operator.wait(task)["messages"] for task in tasks)
    assert admin.wait(keyed(admin, "boot-cancel", {"hosts": ["absent"]}, "full"))["code"] == 6

    token = admin.node.pxectl("key", "add", "second", "--role", "admin").stdout.split()[0]
    second, secret = Caller(Tool(client, admin.tool.ca, "second", token), admin.node), admin.run("key-add", name="private", role="viewer")
    assert secret["output"].strip() not in str(second.send("GET", f"/tasks/{secret['id']}"))
    operator.send("DELETE", f"/tasks/{secret['id']}", expect=404)

    empty = {"file": "a", "bytes": 1}
    client.run("curl", "-sf", "--cacert", operator.tool.ca, "-H", f"@{operator.tool.header}", "-d", '{"file": "a", "bytes": 1}',
               *[f"https://{operator.node.ip}:7443/api/v1/uploads"] * 64)
    assert "64 uploads" in operator.send("POST", "/uploads", empty, expect=422)["error"]
    own = admin.send("POST", "/uploads", empty, expect=201)["id"]
    assert [upload["id"] for upload in admin.send("GET", "/uploads")["uploads"]] == [own]
    operator.send("GET", "/uploads?all=true", expect=403)
    operator.send("DELETE", f"/uploads/{own}", expect=404)
    uploads = [upload["id"] for upload in admin.send("GET", "/uploads?all=true")["uploads"] if upload["owner"] == owner]
    assert len(uploads) == 64 and used not in uploads
    admin.send("DELETE", f"/uploads/{uploads[0]}")
    operator.send("POST", "/uploads", empty, expect=201)


def xz_with_dictionary(size_code):
    """A small archive whose block header states this dictionary size (.xz format, sections 3.1 and 5.3.1)."""
    archive, member = io.BytesIO(), tarfile.TarInfo("vmlinuz")
    member.size = 6
    with tarfile.open(fileobj=archive, mode="w") as tar:
        tar.addfile(member, io.BytesIO(b"kernel"))
    data = bytearray(lzma.compress(archive.getvalue(), preset=0))
    end = 12 + (data[12] + 1) * 4
    data[data.index(b"\x21\x01", 12) + 2] = size_code
    data[end - 4:end] = struct.pack("<I", zlib.crc32(data[12:end - 4]))
    return data


def test_a_task_has_a_memory_limit_and_is_the_first_to_be_killed_under_the_systemd_unit(healthy, client, callers):  # noqa: F811
    """Not with sanitizers, which cannot run under the limit."""
    operator = callers[1]
    node, arm = operator.node, add_host(operator.node, client)
    for size_code, code in ((32, 0), (40, 9)):  # 256 MiB and 4 GiB
        (client.dir / "a.tar.xz").write_bytes(data := xz_with_dictionary(size_code))
        upload = operator.send("POST", "/uploads", {"file": "a.tar.xz", "bytes": len(data)}, expect=201)["id"]
        operator.send("PUT", f"/uploads/{upload}", None, "-T", client.dir / "a.tar.xz")
        task = operator.run("image-push", code, name="window", upload=upload)
    assert "1024 MiB of memory" in task["messages"]

    task = start_waiting(operator, arm)
    [pid] = processes(node)
    assert Path(f"/proc/{pid}/oom_score_adj").read_text() == "1000\n" != Path(f"/proc/{node.process.pid}/oom_score_adj").read_text()
    assert Path(f"/proc/{pid}/cmdline").read_bytes() == b"pxectl\0/dev/fd/5\0"  # every user can read that
    assert "OOMPolicy=continue" in (ROOT / "deploy/systemd/pxecluster.service").read_text().splitlines()
    os.kill(pid, signal.SIGKILL)
    task = operator.wait(task)
    assert task["code"] == 8 and "out of memory" in task["messages"] and node.alive()
