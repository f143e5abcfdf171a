"""pxectl, site files, tables and the HTTP API give the same warnings for the same input."""

import csv
import json
import re

import pytest
from ssh_keys import KEY
from test_api import tools  # noqa: F401 (a fixture)

pytestmark = pytest.mark.full
LAB_NODES = 1

SECRET = "NoMessageQuotesThis"
MAC = "52:54:00:c4:ec:01"
# A sound object of each kind, as a form. Site files have the same keys.
SOUND = {"host": {"mac": [MAC]}, "group": {}, "subnet": {"cidr": "10.99.0.0/24"}, "profile": {"image": "tiny", "kernel": "vmlinuz"}}
# noun, the doubtful settings, and (kind, field, index, a part of the text) of each warning
CASES = [
    ("host", {"vars": {"ssh_key": "~/.ssh/id_ed25519.pub"}}, [("ssh_key_invalid", "vars", 0, "not a public key")]),
    ("host", {"vars": {"ssh_key": f"ssh-ed25519 AAAA{SECRET}"}, "ip": ["10.77.0.150"]},
     [("ssh_key_invalid", "vars", 0, "line 1 of ssh_key has a key that is cut off"), ("address_in_pool", "ip", 0, "lies in pool")]),
    ("host", {"vars": {"ssh_key": KEY}, "ip": ["10.77.0.60"]}, []),
    ("host", {"ip": ["10.98.0.1"]}, [("address_is_gateway", "ip", 0, "gateway of subnet routed")]),
    ("host", {"ip": ["LEASED"]}, [("address_leased", "ip", 0, "is still leased to")]),
    ("group", {"vars": {"pw": "{{secret.pw}}"}}, [("variable_unset", "vars", 0, "values are not expanded")]),
    ("group", {"lease": "5s"}, [("lease_short", "lease_s", 0, "a lease of 5s")]),
    ("group", {"match": {"mac": ["52:54:*", "52:54:00"]}}, [("mac_pattern", "match.mac", 1, "'52:54:00' cannot match")]),
    ("subnet", {"options": {"66": "10.77.0.2", "67": "pxelinux.0"}},
     [("option_effect", "options", 0, "next-server of their profile"), ("option_effect", "options", 1, "boot file of their profile")]),
    ("group", {"match": {"vendor_class": ["PXE*"]}, "options": {"66": "10.77.0.2"}}, [("option_effect", "options", 0, "option 66")]),
    ("group", {"match": {"vendor_class": ["Polycom*"]}, "options": {"66": "10.77.0.2"}}, []),
    ("subnet", {"gateway": "10.99.0.1", "options": {"121": "10.0.0.0/9 via 10.99.0.2"}}, [("option_effect", "options", 0, "no default route")]),
    ("subnet", {"gateway": "10.99.0.1", "options": {"121": "10.0.0.0/9 via 10.99.0.2, default via 10.99.0.1"}}, []),
    ("subnet", {"options": {"121": "10.0.0.0/9 via 10.99.0.2"}}, []),
    ("group", {"options": {"121": "10.0.0.0/24 via 10.77.0.2"}}, [("option_effect", "options", 0, "no default route")]),
    ("subnet", {"gateway": "10.97.0.1"}, [("gateway_outside", "gateway_ip", 0, "is outside 10.99.0.0/24")]),
    ("profile", {"kernel": "vmlinux", "initrd": ["initrd.img", "extra.img"]},
     [("file_missing", "kernel", 0, "has no file 'vmlinux'"), ("file_missing", "initrd", 1, "has no file 'extra.img'")]),
    ("profile", {"args": "role={{vars.role}}"}, [("variable_unset", "args", 0, "{{vars.role}} is used in its arguments")]),
    ("profile", {"args": "initrd=main repo=${base-url}"}, [("args_copied", "args", 0, "initrd=main"), ("args_copied", "args", 0, "${base-url}")]),
    ("profile", {"iso": "tool.iso"}, [("iso_limits", "iso", 0, "only defines {{iso_url}}")]),
]


@pytest.fixture
def node(healthy, tmp_path):
    node = healthy.nodes[0]
    if "tiny" not in node.pxectl("-o", "name", "image", "list").stdout:
        (tmp_path / "tiny").mkdir()
        for name in ("vmlinuz", "initrd.img", "tool.iso"):
            (tmp_path / "tiny" / name).write_text(name)
        node.pxectl("image", "push", "tiny", tmp_path / "tiny")
        node.pxectl("subnet", "add", "routed", "10.98.0.0/24", "--gateway", "10.98.0.1")
    return node


def options(form):
    words = []
    for key, value in form.items():
        values = [value] if isinstance(value, str) else value
        if isinstance(value, dict):
            values = [f"{name}={item}" for name, items in value.items() for item in ([items] if isinstance(items, str) else items)]
        for one in values:
            words += [one] if key == "cidr" else [f"--{key[:-1]}" if key in ("vars", "options") else f"--{key}", one]
    return words


def printed(done):
    texts = re.findall(r"(?m)^(?:\S+:\d+:\d+: )?(?:note|warning): (.*)$", done.stderr)
    assert SECRET not in "".join(texts)
    return texts


class Paths:
    """Each method gives the object `w` its settings in one way, and returns the warnings."""

    def __init__(self, node, tool, directory, noun, settings):
        self.node, self.tool, self.directory, self.noun, self.settings = node, tool, directory, noun, settings
        self.whole = SOUND[noun] | settings
        self.details, self.reports = [], []

    def api(self, method, path, body):
        status, _, answer = self.tool.curl(self.node, f"/{self.noun}s{path}{'&' if '?' in path else '?'}yes=true", "-X", method,
                                           data=json.dumps(body))
        assert status in (200, 201) and SECRET not in json.dumps(answer), answer
        return answer

    def request(self, method, path, body):
        answer = self.api(method, path, body)
        self.details.append(answer.get("warning_details", []))
        return answer.get("warnings", [])

    def command(self, *words):
        done = self.node.pxectl("-o", "json", "--yes", *words)
        assert SECRET not in json.dumps(json.loads(done.stdout)["warnings"])
        self.reports.append(json.loads(done.stdout)["warnings"])
        return printed(done)

    def add_sound(self):
        assert "warnings" not in self.api("PUT", "/w?view=form", SOUND[self.noun])

    def form_post(self):
        warnings = self.request("POST", "?view=form", {"name": "w"} | self.whole)
        self.record = self.tool.get(self.node, f"/{self.noun}s/w")
        return warnings

    def form_patch(self):
        self.add_sound()
        return self.request("PATCH", "/w?view=form", self.settings)

    def post(self):
        return self.request("POST", "", self.record)

    def put(self):
        return self.request("PUT", "/w", self.record)

    def patch(self):
        self.add_sound()
        return self.request("PATCH", "/w", self.record)

    def add(self):
        return self.command(self.noun, "add", "w", *options(self.whole))

    def set(self):
        self.add_sound()
        return self.command(self.noun, "set", "w", *options(self.settings))

    def site(self):
        path = self.directory / "site.yaml"
        path.write_text(f"version: 1\n{self.noun}s: {json.dumps([{'name': 'w'} | self.whole])}\n")
        return self.command("apply", "-f", path)

    def table(self):
        row = {"name": "w", "mac": MAC} | {f"vars.{name}": value for name, value in self.settings.get("vars", {}).items()}
        row |= {"ip": ip for ip in self.settings.get("ip", [])}
        with (self.directory / "hosts.csv").open("w") as file:
            csv.writer(file).writerows([row, row.values()])
        return self.command("apply", "-f", self.directory / "hosts.csv")


def remedies(warnings):
    return sorted((one["kind"], one.get("remedy", "")) for one in warnings if one["kind"] != "address_in_pool")


def test_every_path_gives_the_same_warnings(node, tools, client, tmp_path):  # noqa: F811
    leased = client.udhcpc()["ip"]
    for noun, settings, expected in json.loads(json.dumps(CASES).replace("LEASED", leased)):
        paths = Paths(node, tools["operator"], tmp_path, noun, settings)
        found = {}
        for name in ["form_post", "form_patch", "post", "put", "patch", "add", "set", "site"] + ["table"] * (noun == "host"):
            # The time until a lease ends changes between the paths. A site file is reviewed as a whole, so it also mentions the pool.
            found[name] = sorted(re.sub(r"ends, in .*", "", text) for text in getattr(paths, name)() if f"{leased} lies in pool" not in text)
            paths.api("DELETE", "/w?force=true", {})
        assert found == dict.fromkeys(found, found["add"]) and len(found["add"]) == len(expected), settings
        for details in paths.details:
            assert [[one["kind"], one["field"], one["index"]] for one in details] == [one[:3] for one in expected], settings
            assert all(want[3] in one["text"] for one, want in zip(details, expected)), details
        for report in paths.reports:
            assert remedies(report) == remedies(paths.details[0]), settings


def test_the_api_accepts_with_a_warning_what_pxectl_refuses(node, tools):  # noqa: F811
    refusal = node.pxectl("profile", "add", "disc", "--image", "tiny", "--kernel", "tool.iso", check=False)
    status, _, answer = tools["operator"].curl(node, "/profiles", data='{"name": "disc", "image": "tiny", "kernel": "tool.iso"}')
    assert (refusal.returncode, status) == (2, 201) and answer["warnings"][0] in refusal.stderr
    [detail] = answer["warning_details"]
    assert detail | {"remedy": detail["remedy"][:19]} == {
        "code": "kernel_is_iso", "object": {"kind": "profile", "name": "disc"},
        "kind": "kernel_is_iso", "field": "kernel", "index": 0, "text": "tool.iso is an ISO, not a kernel", "remedy": "To boot it directly"}
    answer = tools["operator"].curl(node, "/profiles/disc", "-X", "PATCH", data='{"image": "tiyn", "kernel": "vmlinuz"}')[2]
    assert answer["warnings"] == printed(node.pxectl("profile", "set", "disc", "--image", "tiyn"))
    assert [(one["kind"], one["field"]) for one in answer["warning_details"]] == [("image_missing", "image")]


def test_a_refusal_names_its_field(node, tools):  # noqa: F811
    node.pxectl("host", "add", "taken", "--mac", "52:54:00:c4:ec:02", "--ip", "10.77.0.61")
    host = {"name": "new", "mac": [MAC]}
    pool = {"name": "new", "subnet": "routed", "range": "10.98.0.10-10.98.0.20"}
    for path, body, status, field in [
        ("/hosts", host | {"name": "taken"}, 409, "name"),
        ("/hosts", host | {"mac": ["52:54:00:c4:ec:02"]}, 409, "mac"),
        ("/hosts", host | {"mac": 7}, 400, "mac"),
        ("/hosts", host | {"ip": "10.77.0.61"}, 409, "ip"),
        ("/hosts?view=form", host | {"ip": ["10.1.1.1"]}, 400, "ip"),
        ("/hosts?view=form", host | {"lease": "soon"}, 400, "lease_s"),
        ("/hosts", host | {"profile": "none-such"}, 400, "profile"),
        ("/hosts", host | {"groups": ["none-such"]}, 400, "groups"),
        ("/subnets", {"name": "new", "cidr": "10.98.0.0/25"}, 409, "network_ip"),
        ("/pools", pool | {"range": "ten"}, 400, "range"),
        ("/pools", pool | {"subnet": "none-such"}, 400, "subnet"),
        ("/pools", pool | {"except": ["none-such"]}, 400, "except"),
    ]:
        got, _, answer = tools["operator"].curl(node, path, data=json.dumps(body))
        assert (got, answer.get("field")) == (status, field) and answer["error"].isprintable(), answer


def test_the_api_warns_of_a_reserved_address_that_a_device_uses(node, tools, client):  # noqa: F811
    client.run("ip", "addr", "add", "10.77.0.67/24", "dev", "eth0")
    paths = Paths(node, tools["operator"], None, "host", {"ip": ["10.77.0.67"]})
    for way in (paths.form_post, paths.form_patch):
        assert [client.mac in warning for warning in way()] == [True]
        node.pxectl("host", "remove", "w")
