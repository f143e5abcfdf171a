"""`pxectl secret` and its API routes: a value reaches the armed machine exactly as it was meant, and appears nowhere else."""

import base64
import json
import os
import re
import subprocess

import pytest
from conftest import finish, make_lab
from test_api import Tool, answers
from test_backup import answer, restore_options
from test_webhook import Receiver
from watching import watching

from lab import remove, wait_for

IPXE = ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000", "-x", "77:69505845")


@pytest.fixture(scope="module")
def lab():
    """Two nodes with the API on, and `spare`, which is not a node. Profile `install` puts the secret `pw` between brackets."""
    name = f"pxv{os.getpid()}"
    try:
        lab = make_lab(name, 3)
        lab.spare = lab.nodes.pop()
        lab.form()
        lab.numbers = iter(range(1, 200))
        node, image = lab.nodes[0], lab.dir / "linux"
        image.mkdir()
        (image / "vmlinuz").write_text("kernel")
        (lab.dir / "answers").write_text("pw=[{{secret.pw}}]\n")
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "10m")
        node.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        node.pxectl("image", "push", "linux", image)
        node.pxectl("profile", "add", "install", "--image", "linux", "--kernel", "vmlinuz", "--template", f"answers={lab.dir}/answers",
                    "--seed", "answers", "--ends", "report")
        node.pxectl("cluster", "set", "api=on")
        lab.wait_ticket_key()
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def host(lab, client):
    """A declared machine with an address."""
    lab.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "local")
    client.ip = client.udhcpc(*IPXE)["ip"]
    return client


def curl(client, node, path):
    return client.run("curl", "-sS", "--fail-with-body", "--noproxy", "*", f"http://{node.ip}/{path}", errors="replace").stdout


def delivered(lab, client, name=None):
    """Arms the host and boots it from the second node. Returns the value that is in its seed."""
    lab.nodes[0].pxectl("boot", "once", name or client.name, "install")
    script = curl(client, lab.nodes[1], f"boot/{client.mac}.ipxe?boot={os.urandom(4).hex()}")
    seed = curl(client, lab.nodes[1], re.search(r"(@|%40)seed/\S+", script).group())
    lab.nodes[0].cancel("boot", name or client.name)
    return re.search(r"pw=\[(.*)\]\n", seed, re.S).group(1)


def listed(node):
    return {(row["name"], row["host"]): row for row in node.json("secret", "list")["secrets"]}


def tool(lab, client, role):
    node, ca = lab.nodes[0], client.dir / "ca.pem"
    wait_for("the API", lambda: answers(client, node))
    ca.write_text(node.pxectl("cluster", "ca").stdout)
    return Tool(client, ca, role, node.pxectl("key", "add", f"{client.name}-{role}", "--role", role).stdout.split()[0])


def refused(node, code, text, *words, **kwargs):
    done = node.pxectl(*words, check=False, **kwargs)
    assert done.returncode == code and text in done.stderr, done
    return done


@pytest.mark.full
@pytest.mark.promise("P9")
def test_a_secret_appears_only_in_the_seed(lab, host, tmp_path):
    node, value, visible = lab.nodes[0], os.urandom(12).hex(), "visible" + "x" * 8
    receiver, admin = Receiver(lab, "ops", 2), tool(lab, host, "admin")
    receiver.secret = node.pxectl("webhook", "add", "ops", receiver.url).stdout.strip()
    receiver.start()
    try:
        with watching(node, "-o", "json") as watch:
            node.pxectl("host", "set", host.name, "--var", f"plain={visible}")
            shown = {"set": node.pxectl("-o", "json", "secret", "set", "pw", "-", input=value).stdout,
                     "post": admin.curl(node, "/secrets", data=json.dumps({"name": "pw", "host": host.name, "value": value + "own"})),
                     "bad post": admin.curl(node, "/secrets", data='{"name": "pw", "value": "' + value[:16])}
            node.pxectl("boot", "once", host.name, "install")
            shown["explain"] = node.pxectl("boot", "explain", host.name, "--render", check=False)
            shown["template"] = host.run("curl", "-s", f"http://{node.ip}/t/{host.mac}/answers").stdout
            assert delivered(lab, host) == value + "own"
            node.pxectl("secret", "set", "last", "-", input=value)
            watch.wait_for("secret last set")
            shown["events"] = watch.raw()
        wait_for("the webhook", lambda: receiver.has("secret last set"))
        shown["webhook"] = receiver.got()
    finally:
        receiver.stop()
    node.pxectl("webhook", "remove", "ops")
    assert re.search(rf"secrets +given .* to {host.ip}, by HTTP\n", node.pxectl("boot", "show", host.name).stdout)
    assert f"secret pw of host {host.name} set" in node.pxectl("audit", "list").stdout

    for words in (["export"], ["status"], ["secret", "list"], ["audit", "list"], ["profile", "show", "install"], ["host", "show", host.name],
                  ["boot", "show", host.name], ["boot", "history", host.name], ["boot", "log", host.name]):
        shown[" ".join(words)] = [node.pxectl(*form, *words).stdout for form in ([], ["-o", "json"])[:1 if words == ["export"] else 2]]
    for path, operations in admin.get(node, "/openapi.json")["paths"].items():
        if "get" in operations and path != "/events":
            name = host.mac if "{mac}" in path else "install" if "profiles" in path else host.name
            shown[path] = admin.curl(node, re.sub(r"\{\w+\}", name, path))
    shown["metrics"] = wait_for("the first metrics", lambda: host.run("curl", "-sf", f"http://{node.ip}/metrics", check=False).stdout)
    node.pxectl("backup", "create", tmp_path / "lab.pxb")
    files = [tmp_path / "lab.pxb", *(each.log for each in lab.nodes), *(path for each in lab.nodes for path in (each.dir / "data").rglob("*"))]
    places = {name: repr(text).encode() for name, text in shown.items()} | {str(path): path.read_bytes() for path in files if path.is_file()}

    def containing(text):
        forms = [text.encode(), text.encode().hex().encode(), base64.b64encode(text.encode()[:15])]
        return {name for name, data in places.items() if any(form in data for form in forms)}
    assert {"export", "/hosts", str(tmp_path / "lab.pxb")} <= containing(visible), "the search must find an ordinary variable"
    assert not containing(value[:16])


@pytest.mark.full
@pytest.mark.parametrize("stored, meant", [
    (b"$6$salt$ha sh\n", "$6$salt$ha sh"), (b"\xef\xbb\xbfp\xc3\xa4ss\r\n", "päss"),
    (b" one\r\ntwo \r\n\r\n", " one\ntwo "), (b"x" * 4096 + b"\n", "x" * 4096)], ids=["line", "bom", "lines", "largest"])
def test_a_file_is_read_as_text(lab, host, tmp_path, stored, meant):
    (tmp_path / "value").write_bytes(stored)
    lab.nodes[0].pxectl("secret", "set", "pw", "--for", host.name, "--file", tmp_path / "value")
    assert delivered(lab, host) == meant


@pytest.mark.full
def test_the_prompt_does_not_show_the_value(lab, host):
    node, words = lab.nodes[0], ["secret", "set", "pw", "--for", host.name]
    shown, code = answer(node, words, ["swordfish", "swordfosh"])
    assert code == 2 and "differ" in shown and ("pw", host.name) not in listed(node), shown
    shown, code = answer(node, words, ["swordfish", "swordfish"])
    assert code == 0 and "sword" not in shown, shown
    assert delivered(lab, host) == "swordfish"


@pytest.mark.full
def test_bad_input_is_refused_and_not_repeated(lab, tmp_path):
    node = lab.nodes[0]
    before = listed(node)
    assert "swordfish" not in refused(node, 2, "cannot be an argument", "secret", "set", "x", "swordfish").stderr
    assert "swordfish" not in refused(node, 2, "letters, digits and '_'", "secret", "set", "x=swordfish", "-", input="a").stderr
    refused(node, 2, "no terminal", "secret", "set", "x", stdin=subprocess.DEVNULL)
    for value, text in (("\n", "is empty"), ("x" * 4097, "more than 4096"), ("x" * 70000, "more than 4096")):
        refused(node, 2, text, "secret", "set", "x", "-", input=value)
    for value in ("ab\0c", "a\x1bb"):
        assert "stored unchanged" in node.pxectl("secret", "set", "x", "-", input=value).stderr
    node.pxectl("secret", "remove", "x")
    refused(node, 2, "--for needs", "secret", "set", "x", "-", "--for", "", input="a")
    refused(node, 6, "there is no host nobody", "secret", "set", "x", "-", "--for", "nobody", input="a")
    refused(node, 6, "missing", "secret", "set", "x", "--file", tmp_path / "missing")
    refused(node, 6, "there is no secret x for all hosts", "secret", "remove", "x")
    (tmp_path / "typo").write_text("{{secrets.pw}}")
    refused(node, 2, "write a secret as {{secret.NAME}}", "profile", "set", "install", "--template", f"answers={tmp_path}/typo")
    assert listed(node) == before


def test_the_list_names_every_profile_that_uses_a_secret(lab, host, tmp_path):
    node, site, names = lab.nodes[0], tmp_path / "many.yaml", [f"a-profile-with-a-long-name-{number:02}" for number in range(40)]
    (tmp_path / "answers").write_text("{{secret.many}} {{secret.many}}\n")
    profiles = [{"name": name, "image": "linux", "kernel": "vmlinuz", "templates": {"answers": "answers"}, "seed": ["answers"], "ends": "report"}
                for name in names]
    site.write_text(json.dumps({"version": 1, "profiles": profiles}))
    node.pxectl("apply", "-f", site)
    for words in (["many"], ["many", "--for", host.name], ["many2"]):
        node.pxectl("secret", "set", words[0], "-", *words[1:], input="value")
    rows = listed(node)
    assert rows["many", ""]["profiles"] == rows["many", host.name]["profiles"] == names and rows["many2", ""]["profiles"] == []
    shown, more = re.search(r"(\S+) and (\d+) more", node.pxectl("secret", "list").stdout).groups()
    assert shown.split(",") == names[:-int(more)]
    node.pxectl("profile", "remove", *names)
    for words in (["many"], ["many", "--for", host.name], ["many2"]):
        node.pxectl("secret", "remove", *words)


@pytest.mark.full
def test_a_hosts_own_value_follows_the_host(lab, host):
    node, name = lab.nodes[0], host.name + "-renamed"
    node.pxectl("secret", "set", "pw", "-", input="shared")
    node.pxectl("secret", "set", "pw", "-", "--for", host.name, input="own")
    node.pxectl("host", "rename", host.name, name)
    assert listed(node)["pw", name]["profiles"] == ["install"] and ("pw", host.name) not in listed(node)
    assert delivered(lab, host, name) == "own"
    node.pxectl("host", "remove", name, "--yes")
    node.pxectl("host", "add", name, "--mac", host.mac)
    assert delivered(lab, host, name) == "shared"
    assert "warning: profile install uses this secret" in node.pxectl("secret", "remove", "pw").stderr
    refused(node, 2, "{{secret.pw}} is not defined: pxectl secret set pw", "boot", "once", name, "install")


@pytest.mark.full
def test_a_site_file_has_the_seed_and_no_value(lab, tmp_path):
    node, file = lab.nodes[0], tmp_path / "site.yaml"
    file.write_text(node.pxectl("export").stdout)
    assert re.search(r"seed:\s*(\[|- )?answers", file.read_text())
    node.pxectl("validate", file)
    assert node.pxectl("diff", file, check=False).returncode == 0
    file.write_text(re.sub(r".*seed:\s*(\[|- )?answers.*\n", "", file.read_text()))
    done = node.pxectl("validate", file, check=False)
    assert done.returncode != 0 and "is allowed only in a template that the profile lists in its seed" in done.stdout + done.stderr, done
    file.write_text(node.pxectl("export").stdout.replace("    cidr:", "    boot: install\n    cidr:"))
    done = node.pxectl("validate", file, check=False)
    assert done.returncode != 0 and "profile install uses secrets" in done.stdout + done.stderr, done
    file.write_text(node.pxectl("export").stdout + "secrets:\n  pw: swordfish\n")
    done = node.pxectl("validate", file, check=False)
    assert done.returncode != 0 and "a site file holds no secrets" in done.stdout + done.stderr, done
    refused(node, 2, "use pxectl boot once", "subnet", "set", "lab", "--profile", "install")


@pytest.mark.full
def test_the_api_sets_lists_and_removes_by_role(lab, host):
    node, viewer, operator = lab.nodes[0], tool(lab, host, "viewer"), tool(lab, host, "operator")
    body = json.dumps({"name": "pw", "host": host.name, "value": "abcd"})
    assert viewer.curl(node, "/secrets", data=body)[0] == 403
    assert operator.curl(node, "/secrets?value=abcd", data=body)[0] == 400
    assert operator.curl(node, "/secrets", data='{"name": "pw"}')[0] == 400
    assert operator.curl(node, "/secrets", data=body)[0] == 200
    assert {"name": "pw", "host": host.name, "profiles": ["install"], "lost": False} in viewer.get(node, "/secrets")["secrets"]
    assert delivered(lab, host) == "abcd"
    path = f"/secrets/pw?host={host.name}"
    assert [who.curl(node, path, "-X", "DELETE")[0] for who in (viewer, operator, operator)] == [403, 200, 404]
    assert operator.curl(node, "/secrets/pw?host=", "-X", "DELETE")[0] == 400


@pytest.mark.full
def test_a_restored_cluster_gives_nothing_until_the_secret_is_set_and_the_host_armed_again(lab, host, tmp_path):
    node, fresh = lab.nodes[0], lab.spare
    node.pxectl("secret", "set", "pw", "-", "--for", host.name, input="lost")
    node.pxectl("boot", "once", host.name, "install")
    node.pxectl("backup", "create", tmp_path / "lab.pxb")
    node.pxectl("boot", "cancel", host.name)
    fresh.pxectl("backup", "restore", tmp_path / "lab.pxb", "--silent", *restore_options(fresh))
    fresh.start()
    try:
        wait_for("the loss to be known", lambda: listed(fresh)["pw", host.name]["lost"])
        assert fresh.json("boot", "show", host.name)["state"] == "ONCE_FAILED"
        assert re.search(r"cannot be decrypted.*var/", fresh.pxectl("status", check=False).stdout, re.S)
        assert "lost in a restore" in fresh.pxectl("secret", "list").stdout
        refused(fresh, 2, f"pxectl secret set pw --for {host.name}", "boot", "once", host.name, "install")
        fresh.pxectl("secret", "set", "pw", "-", "--for", host.name, input="new")
        assert not listed(fresh)["pw", host.name]["lost"]
    finally:
        fresh.kill()
        fresh.wipe()
