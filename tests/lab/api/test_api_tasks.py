"""Uploads, tasks, keys and forms of the HTTP API, as deploy/docs/api-tasks.md and api.md describe them."""

import hashlib
import io
import json
import signal
import tarfile

import pytest
from test_api import Tool, answers, flaws, tools  # noqa: F401 (a fixture)

from lab import wait_for

pytestmark = [pytest.mark.sanitized, pytest.mark.full]


class Caller:
    def __init__(self, tool, node):
        self.tool, self.node = tool, node

    def send(self, method, path, body=None, *words, expect=200):
        status, _, answer = self.tool.curl(self.node, path, "-X", method, *words, data=json.dumps(body) if isinstance(body, dict) else body)
        assert status == expect, answer
        return answer

    def upload(self, name, content):
        upload = self.send("POST", "/uploads", {"file": name, "bytes": len(content)}, expect=201)["id"]
        self.send("PUT", f"/uploads/{upload}", content)
        return upload

    def wait(self, task):
        wait_for("the task to end", lambda: self.send("GET", f"/tasks/{task['id']}")["state"] != "running")
        return self.send("GET", f"/tasks/{task['id']}")

    def run(self, kind, code=0, **body):
        task = self.wait(self.send("POST", f"/run/{kind}", body, expect=202))
        assert (task["code"], task["state"]) == (code, "failed" if code else "done"), task
        assert bool(task["result"]["errors"]) == bool(code), task
        described = self.send("GET", "/openapi.json")["paths"]["/tasks/{id}"]["get"]["responses"]["200"]
        assert not flaws(task, described["content"]["application/json"]["schema"], {})
        return task


@pytest.fixture
def callers(healthy, tools):  # noqa: F811
    return [Caller(tools[role], healthy.nodes[1]) for role in ("viewer", "operator", "admin")]


def test_an_upload_resumes_after_a_restart_and_becomes_an_image_under_the_systemd_unit(healthy, client, callers):
    viewer, operator, admin = callers
    node, content = operator.node, "".join(f"{i:07}\n" for i in range(400000))
    begin = ("POST", "/uploads", {"file": "a 100%.txt", "bytes": len(content)}, "-H", "Idempotency-Key: first")
    viewer.send(*begin, expect=403)
    upload = operator.send(*begin, expect=201)["id"]
    path = f"/uploads/{upload}"
    assert operator.send("PUT", path, content[:2000000])["received"] == 2000000
    assert "offset=2000000" in operator.send("PUT", f"{path}?offset=2000001", "x", expect=409)["error"]
    assert "incomplete" in operator.send("POST", "/run/image-push", {"name": "sent", "upload": upload}, expect=409)["error"]
    operator.send("PUT", path, "x", expect=409)
    operator.send("PUT", f"{path}?offset=0", "x", "-H", "Content-Range: bytes 5-5/*", expect=400)
    admin.send("PUT", path, "x", expect=404)
    viewer.send("PUT", path, "x", expect=403)

    node.kill(signal.SIGTERM)
    node.start()
    wait_for("the API", lambda: answers(client, node))
    healthy.wait_serving()
    assert operator.send(*begin, expect=201)["received"] == 2000000
    assert operator.send("PUT", f"{path}?offset=1999000", content[1999000:])["received"] == len(content)
    assert "checksum mismatch" in operator.run("image-push", 9, name="sent", upload=upload, sha256="0" * 64)["messages"]
    task = operator.run("image-push", name="sent", upload=upload)
    assert client.run("curl", "-sf", f"http://{healthy.nodes[2].ip}/sent/a%20100%25.txt").stdout == content
    assert not [*node.dir.glob("data/uploads/*"), *node.dir.glob("data/tasks/*")]
    assert task["result"]["progress"] == {"phase": "upload", "done": len(content), "total": len(content), "unit": "bytes"}


def test_a_web_page_replaces_an_image_only_with_the_member_yes(healthy, client, callers):
    operator, page = callers[1], "<html><body>Sign in</body></html>"

    def served():
        return client.run("curl", "-sf", f"http://{operator.node.ip}/guarded/vmlinuz").stdout
    operator.run("image-push", name="guarded", upload=operator.upload("vmlinuz", "kernel"))
    upload = operator.upload("vmlinuz", page)
    for more in ({}, {"yes": False}):
        task = operator.run("image-push", 2, name="guarded", upload=upload, **more)
        assert "vmlinuz is a web page" in task["messages"] and "vmlinuz is a web page" in task["result"]["confirmation"]["text"]
        assert served() == "kernel"
    operator.run("image-push", name="guarded", upload=upload, yes=True)
    assert served() == page


def test_a_task_shows_no_password_of_a_url(callers):
    operator = callers[1]
    task = operator.run("image-add", 6, name="private", url=f"http://user:hunter2@{operator.node.ip}/private/missing")
    assert "http://***@" in task["messages"] and "hunter2" not in json.dumps(task) + operator.node.tail()


def test_a_task_cannot_read_the_nodes_files(client, callers):
    _, operator, _ = callers
    key = next(operator.node.conf.rglob("node.key_secret"))
    operator.send("POST", "/run/image-add", {"name": "leak", "url": f"file://{key}"}, expect=400)
    upload, sums = operator.upload("a", "a"), operator.node.dir / "SUMS"
    sums.write_text(hashlib.sha512(b"a").hexdigest() + "  a\n")
    for place in (sums, f"file://{sums}", f"sha512:{sums}"):
        assert "neither a checksum nor" in operator.run("image-push", 2, name="summed", upload=upload, checksum=str(place))["messages"]
    operator.run("image-push", name="summed", upload=upload, checksum=sums.read_text())
    operator.send("POST", "/run/image-push", {"name": "leak", "upload": "../.."}, expect=404)
    operator.send("POST", "/run/host-import", {"upload": operator.upload("site.yaml", f"include: [{key}]\n")}, expect=400)
    assert "secret-key" not in operator.run("host-import", 2, upload=operator.upload("site.csv", f"include: [{key}]\n"))["messages"]
    assert "cannot be the name" in operator.run("image-push", 2, name="--help", upload=operator.upload("a", "a"))["messages"]
    for name in ("../a", ".upload", ""):
        operator.send("POST", "/uploads", {"file": name, "bytes": 1}, expect=400)
    assert "free" in operator.send("POST", "/uploads", {"file": "a", "bytes": 1 << 62}, expect=422)["error"]
    operator.send("PUT", f"/uploads/{operator.upload('a', 'a')}?offset=0", "too long", expect=400)
    for kind, target in [(kind, prefix + str(key)) for kind in (tarfile.SYMTYPE, tarfile.LNKTYPE) for prefix in ("", "../" * 9)]:
        archive, link = io.BytesIO(), tarfile.TarInfo("key")
        link.type, link.linkname = kind, target
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.addfile(link)
        upload = operator.upload("links.tar", archive.getvalue().decode())
        operator.wait(operator.send("POST", "/run/image-push", {"name": "leak", "upload": upload}, expect=202))
        assert client.run("curl", "-s", f"http://{operator.node.ip}/leak/key").stdout == "not found\n"


def test_a_group_is_armed_once_in_the_callers_name(client, callers):
    viewer, operator, _ = callers
    operator.send("PUT", "/groups/rack7", {})
    hosts = [f"t{i:02}" for i in range(70)]
    rows = "".join(f"{name},52:54:00:7e:00:{i:02x},{'rack7' if i < 3 else ''}\n" for i, name in enumerate(hosts))
    operator.run("host-import", upload=operator.upload("rack.csv", "name,mac,groups\n" + rows))
    arm = ("POST", "/run/boot-once", {"hosts": ["@rack7"], "profile": "local", "wait": True}, "-H", "Idempotency-Key: arm")
    viewer.send(*arm, expect=403)
    task = operator.send(*arm, expect=202)
    assert operator.send(*arm, expect=202)["id"] == task["id"] and len(operator.send("GET", "/tasks")["tasks"]) == 2
    operator.send(*arm[:2], {"hosts": ["t09"], "profile": "local"}, *arm[3:], expect=409)
    wait_for("the group to be armed", lambda: [once["host"] for once in viewer.send("GET", "/boot-once")["once"]] == hosts[:3])
    assert "t02" in str(viewer.send("GET", f"/audit?who={client.name}-operator&limit=1"))
    operator.send("DELETE", f"/tasks/{task['id']}")
    stopped = operator.wait(task)
    assert stopped["code"] == 8 and stopped["result"]["errors"][0] == {"kind": "unknown", "code": "unknown", "text": "stopped on request"}
    operator.run("boot-once", 6, hosts=["@absent"], profile="local")
    operator.run("host-set", hosts=hosts, profile="menu")
    assert {host["profile"] for host in viewer.send("GET", "/hosts")["hosts"]} == {"menu"}


def test_a_task_returns_its_plan_and_results_beside_the_texts(healthy, callers):
    operator = callers[1]
    error = operator.run("host-import", 2, upload=operator.upload("d.csv", "name,mac\nd1,52:54\n"))["result"]["errors"][0]
    assert (error["line"], error["field"]) == (2, "mac")
    upload = operator.upload("d.csv", "name,mac\nd1,52:54:00:7d:00:01\nd2,52:54:00:7d:00:02\n")
    preview = operator.run("host-import", upload=upload, preview=True)
    plan = preview["result"]["plan"]
    assert preview["output"].endswith(f"2 added, 0 changed, 0 removed; nothing was done (revision {plan['revision']})\n")
    assert [change["name"] for change in preview["result"]["changes"]] == ["d1", "d2"] and not plan["applied"]
    assert operator.run("host-import", upload=upload, if_revision=plan["revision"])["result"]["plan"] == {**plan, "applied": True}
    assert operator.run("host-set", 2, hosts=["d1", "d2"], groups=["a b"])["result"]["errors"][0]["field"] == "groups"
    assert [result["outcome"] for result in operator.run("power-off", 2, hosts=["d1", "d2"])["result"]["results"]] == ["failed", "failed"]
    removed = operator.run("host-remove", 6, hosts=["d1", "missing", "d2"])
    assert [result["outcome"] for result in removed["result"]["results"]] == ["done", "failed", "not_started"]
    assert "not attempted: d2" in removed["messages"]
    operator.run("host-remove", hosts=["d2"])
    recipes = operator.run("recipes")
    assert recipes["result"]["recipes"] == json.loads(recipes["output"])["recipes"]


def test_an_admin_creates_and_revokes_a_key(client, callers):
    viewer, operator, admin = callers
    operator.send("POST", "/run/key-add", {"name": "robot", "role": "admin"}, expect=403)
    task = admin.run("key-add", name="robot", role="viewer", expires="1d")
    operator.send("GET", f"/tasks/{task['id']}", expect=404)
    robot = Caller(Tool(client, admin.tool.ca, "robot", task["output"].strip()), admin.node)
    assert task["result"]["token"] == task["output"].strip()
    wait_for("the key to be accepted", lambda: robot.tool.curl(robot.node, "/me")[0] == 200)
    assert viewer.send("GET", "/keys/robot")["role"] == "KEY_VIEWER"
    operator.send("DELETE", "/keys/robot", expect=403)
    admin.send("DELETE", "/keys/robot")
    assert robot.tool.curl(robot.node, "/hosts")[0] in (401, 403)


def test_forms_are_read_back_as_they_were_written(callers):
    _, operator, _ = callers
    forms = {
        "/profiles/f": {"grub_script": "/etc/passwd", "templates": {"a": "one line", "text": "two\nlines\n"}, "vars": {"text": "none"}},
        "/profiles/m": {"menu": {"timeout": "5", "items": [{"text": "Disk", "profile": "local"}]}},
        "/groups/f": {"order": "3", "match": {"known": "false", "arch": ["bios"]}, "profile": "menu", "profiles": {"bios": "local"}},
        "/subnets/f": {"cidr": "10.8.0.0/24", "lease": "2h", "dhcp": "proxy", "options": {"root-path": "/a"}, "quirks": {"broadcast": "true"}},
        "/pools/f": {"subnet": "f", "range": "10.8.0.10-10.8.0.20", "exclude": ["10.8.0.12-10.8.0.13"]},
    }
    for path, form in forms.items():
        operator.send("PUT", f"{path}?view=form", form)
        assert operator.send("GET", f"{path}?view=form") == {"name": path[-1], **form}
    refusal = operator.send("PATCH", "/subnets/f?view=form", {"lease": "soon", "mtu": 9000, "dns": [["a"]], "colour": "red"}, expect=400)
    assert [flaw["field"] for flaw in refusal["flaws"]] == ["lease_s", "mtu", "dns_ip", "colour"]
    operator.send("PATCH", "/groups/f?view=form", {"match": {"mac": []}})
    assert "match" not in operator.send("GET", "/groups/f?view=form"), "an empty match would select every machine"
    operator.send("PATCH", "/subnets/f?view=form", {"dns": ["10.8.0.2"]})
    operator.send("PATCH", "/subnets/f?view=form", {"options": {"6": "10.8.0.3"}}, expect=400)


def test_boot_loaders_are_added_and_restored(callers, tmp_path):
    viewer, operator, _ = callers
    node, other = operator.node, tmp_path / "other"
    other.write_bytes(b"not a loader")

    def digest():
        return viewer.send("GET", "/images/ipxe")["current_digest"]
    operator.run("image-add-loaders", name="ipxe")
    loaders = digest()
    node.pxectl("image", "push", "ipxe", other, "--yes")
    assert digest() != loaders
    operator.run("image-tag", name="ipxe@prev")
    assert digest() == loaders
    viewer.send("GET", f"/image-versions/{hashlib.sha256(other.read_bytes()).hexdigest()}/files", expect=404)
    viewer.send("GET", "/image-versions/ipxe/files", expect=400)
    node.pxectl("image", "remove", "ipxe", "--yes")
    viewer.send("GET", "/images/ipxe", expect=404)


def test_the_cancel_task_reaches_hosts_that_only_match_the_group(callers):
    operator = callers[1]
    node = operator.node
    node.pxectl("group", "add", "by-rule", "--match", "mac=52:54:00:7a:01:*")
    node.pxectl("host", "add", "only-matches", "--mac", "52:54:00:7a:01:01")
    node.pxectl("boot", "once", "only-matches", "local")
    [result] = operator.run("boot-cancel", hosts=["@by-rule"])["result"]["results"]
    assert (result["name"], result["outcome"]) == ("only-matches", "done")
    assert "PHASE_ARMED" not in node.pxectl("-o", "json", "boot", "show", "only-matches", check=False).stdout


def test_a_request_that_arms_nothing_says_so(callers):
    operator = callers[1]
    operator.node.pxectl("host", "add", "serialed", "--mac", "52:54:00:7a:02:01")

    def warnings(serial):
        answer = operator.send("POST", "/boot-once", {"host": "serialed", "profile": "local", "serial": serial})
        return [warning["kind"] for warning in answer.get("warning_details", [])]

    assert (warnings(1), warnings(1)) == (["serial"], ["serial"]) and operator.node.json("boot", "show", "serialed")["phase"] == "PHASE_NOT_ARMED"
    assert (warnings(2), warnings(2), warnings(1)) == ([], [], ["serial"])
    operator.send("POST", "/boot-cancel", {"host": "serialed"})
    assert warnings(2) == ["serial"]
    wait_for("the log to say so", lambda: "repeated without arming" in operator.node.pxectl("boot", "log", "serialed").stdout)
    [once] = operator.send("GET", "/boot-once?name=serialed&consistent=true")["once"]
    assert (once["phase"], once["stop"], once["state"]) == ("PHASE_CANCELLED", "ONCE_STOP_CANCEL", "ONCE_FAILED") and not once.get("last_try")
