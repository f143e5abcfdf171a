"""Only `locked: no` ends a lock, through whichever interface a change comes (P10)."""

import json

import pytest
from test_api import tools  # noqa: F401 (a fixture)
from test_api_tasks import Caller

pytestmark = pytest.mark.promise("P10")
LAB_NODES = 1


class Site:
    """A locked group `vault` with the host `member`, a group `rack` with the host `free`, and the locked host `own`."""

    def __init__(self, node, number):
        self.node, self.number = node, number
        self.do("group add {vault} --locked yes")
        self.do("group add {rack}")
        self.do("host add {free} --mac {mac[1]} --group {rack}")
        self.do("host add {member} --mac {mac[2]} --group {vault}")
        self.do("host add {own} --mac {mac[3]} --locked yes")

    def fill(self, text):
        names = {name: f"{name}{self.number}" for name in ("vault", "safe", "rack", "free", "member", "own", "new")}
        return text.format(**names, mac=[f"52:54:00:10:{self.number:02x}:{i:02x}" for i in range(8)])

    def do(self, command):
        return self.node.pxectl(*self.fill(command).split())

    def refuses(self, command, code="locked", status=7):
        before = self.node.pxectl("export").stdout
        done = self.node.pxectl("--yes", "-o", "json", *self.fill(command).split(), check=False)
        assert (done.returncode, json.loads(done.stdout)["errors"][0]["code"]) == (status, code), done
        assert self.node.pxectl("export").stdout == before
        return done.stderr

    def is_locked(self, host):
        return self.fill(host) in self.do("host list locked=yes").stdout.split()

    def file(self, text, suffix="yaml"):
        path = self.node.lab.dir / f"site{self.number}.{suffix}"
        path.write_text(self.fill(text))
        return path


@pytest.fixture
def site(lab, numbers=iter(range(1, 200))):
    return Site(lab.nodes[0], next(numbers))


def test_no_command_ends_a_lock_as_a_side_effect(site):
    for command in ("host set {member} --group {rack}", "host set {free} {member} --group {rack}", "host remove {own} --force",
                    "host remove {free} {member} --force", "group remove {vault} --force", "host set {own} --mac {mac[4]}"):
        site.refuses(command)
    site.do("host set {own} --locked no")
    site.do("host remove {own}")


def test_the_refusal_says_how_to_unlock_one_host_of_a_group(site):
    remedy = "host set {member} --locked yes --remove-group {vault}"
    assert site.fill(remedy) in site.refuses("host remove {member}")
    assert site.fill("still locked by group {vault}") in site.do("host set {member} --locked no").stderr
    site.do(remedy)
    assert site.is_locked("{member}")
    site.do("host set {member} --locked no")
    site.do("host remove {member}")


def test_a_host_leaves_a_match_with_a_lock_of_its_own(site):
    site.do("group add {safe} --locked yes --match mac={mac[1]} --match mac={mac[5]}")
    site.refuses("group set {safe} --match mac={mac[5]}")
    site.do("host set {free} --locked yes")
    site.do("group set {safe} --match mac={mac[5]}")
    site.refuses("group remove {safe} --force")


def test_a_lock_follows_a_new_name_new_hardware_and_another_locked_group(site):
    site.do("host rename {own} {new}")
    assert site.node.pxectl(*site.fill("host replace {new} --mac {mac[4]}").split(), check=False).returncode == 2
    site.do("host replace {new} --mac {mac[4]} --yes")
    site.do("host replace {member} --mac {mac[5]} --yes")
    site.do("group add {safe} --locked yes")
    site.do("host set {member} --group {safe}")
    assert site.is_locked("{new}") and site.is_locked("{member}")


def test_adopt_refuses_a_host_that_has_another_card(site):
    for options in ("--mac {mac[4]}", "--next"):
        assert "host replace" in site.refuses("host adopt {free} " + options, "object_exists")
    site.do("host adopt {free} --mac {mac[1]}")


def test_a_file_ends_a_lock_only_by_saying_so(site):
    def file(group, host, more=""):
        return site.file(f"groups:\n  - {{{{name: '{group}', locked: true}}}}\nhosts:\n  - {{{{name: '{host}', mac: '{{mac[4]}}'{more}}}}}\n")

    site.do(f"apply -f {file('{safe}', '{new}', ', groups: [{safe}]')}")
    site.refuses(f"apply -f {file('{safe}', '{new}')}")
    site.refuses(f"apply --prune --allow-empty -f {site.file('hosts: []')}", "file_invalid", 2)
    site.refuses("apply -f " + str(site.file("name,mac,groups\n{member},{mac[2]},{rack}\n", "csv")))
    site.do(f"apply --prune --yes -f {file('{safe}-b', '{new}-b', ', groups: [{safe}-b]')}")
    assert site.is_locked("{new}-b")
    table = site.file("name,mac,locked\n{own},{mac[3]},no\n", "csv")
    assert site.node.pxectl("apply", "-f", table, check=False).returncode == 2
    site.do(f"apply --yes -f {table}")
    assert not site.is_locked("{own}")


def test_the_api_and_the_tasks_of_the_page_end_no_lock_as_a_side_effect(site, tools):  # noqa: F811
    def ask(method, path, body=None):
        data = None if body is None else json.dumps({key: [site.fill(item) for item in value] if isinstance(value, list) else value
                                                     for key, value in body.items()})
        status, _, answer = tools["admin"].curl(site.node, site.fill(path), "-X", method, data=data)
        return status, answer

    for request in (("DELETE", "/hosts/{own}"), ("DELETE", "/groups/{vault}?force=true"), ("PUT", "/hosts/{own}", {"mac": ["{mac[4]}"]}),
                    ("PUT", "/hosts/{member}", {"mac": ["{mac[2]}"]}), ("PATCH", "/hosts/{member}", {"groups": ["{rack}"]})):
        status, answer = ask(*request)
        assert (status, answer["error_code"], answer["cause"]) == (409, "locked", "locked"), request
    for path in ("/hosts/{own}", "/hosts/{own}?view=form", "/groups/{vault}"):
        status, answer = ask("PATCH", path, {"locked": None})
        assert status == 400 and "write false" in answer["error"], path
    assert ask("PUT", "/hosts/{own}", {"mac": ["{mac[3]}"], "locked": None})[0] == ask("PUT", "/groups/{vault}", {"locked": None})[0] == 200
    Caller(tools["admin"], site.node).run("host-remove", 7, hosts=[site.fill("{own}")])
    assert site.is_locked("{own}") and site.is_locked("{member}")
    assert ask("PATCH", "/groups/{vault}?view=form", {"locked": "false"})[0] == 200 and not site.is_locked("{member}")
    assert ask("PATCH", "/hosts/{own}", {"locked": False})[0] == ask("DELETE", "/hosts/{own}")[0] == 200


def test_a_rescue_system_is_declared_once_for_all_locked_hosts(site):
    script = site.file("#!ipxe\nchain http://10.77.0.1/rescue\n", "ipxe")
    site.do(f"profile add {{new}} --script {script}")
    commands = ("boot once {own} {new}", "boot once {free} {member} {new}", "host set {own} --profile {new}", "group set {vault} --profile {new}",
                "cluster set profile={new}")
    for command in commands:
        assert site.fill("profile set {new} --erases") in site.refuses(command, "lock_uncovered")
    assert site.node.pxectl("boot", "show", site.fill("{free}"), check=False).returncode == 6, "nothing is armed"
    site.do("profile set {new} --erases no")
    for command in commands:
        site.do(command)
