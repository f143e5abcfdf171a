"""Every report of whether a host can boot agrees with the script that a node serves, and each way of making a change gets the same report."""

import json
import os
import random
import re

import pytest
from consent import needs_consent
from test_api import tools  # noqa: F401 (a fixture)

pytestmark = pytest.mark.full
LAB_NODES = 1

HOSTS = {f"h{number}": f"52:54:00:c7:0{number % 2}:0{number}" for number in range(1, 6)}
GROUPS = ["g1", "g2", "odd"]
KERNEL = {"image": "tiny", "kernel": "vmlinuz"}
PROFILES = {"plain": KERNEL | {"args": "quiet"}, "sited": KERNEL | {"args": "site={{vars.site}}"},
            "nested": {"script": "#!ipxe\necho {{#vars.site}}{{vars.rack}}{{/vars.site}}\n"}}
FAULT = re.compile(r"((?:host \w+(?:, )?)+) cannot boot profile (\w+): \{\{vars\.(\w+)\}\}")
CHANGES = int(os.environ.get("PXE_CHANGES", "40"))


def write(path, site):
    path.write_text(json.dumps({f"{noun}s": [{"name": name} | keys for name, keys in objects.items()] for noun, objects in site.items()}))
    return path


@pytest.fixture
def site(healthy, tmp_path):
    """Every host boots. The group `odd` matches the hosts with odd numbers."""
    node = healthy.nodes[0]
    (tmp_path / "vmlinuz").write_text("kernel")
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("image", "push", "tiny", tmp_path / "vmlinuz")
    node.pxectl("cluster", "set", "var.site=north")
    made = {"profile": {name: {"erases": "no", "vars": {}} | keys for name, keys in PROFILES.items()},
            "group": {name: {"order": "1", "vars": {}} for name in GROUPS},
            "host": {name: {"mac": [mac], "ip": [f"10.77.0.3{name[1]}"], "groups": ["g1"], "vars": {}} for name, mac in HOSTS.items()}}
    made["group"]["g1"]["boot"] = "sited"
    made["group"]["odd"]["match"] = {"mac": ["52:54:00:c7:01:*"]}
    node.pxectl("apply", "--yes", "-f", write(tmp_path / "site.yaml", made))
    yield made
    node.pxectl("host", "remove", *HOSTS, "--yes")
    node.pxectl("group", "remove", *GROUPS, "--yes")


def faults(text):
    return {(host, profile, variable) for hosts, profile, variable in FAULT.findall(text) for host in re.findall(r"host (\w+)", hosts)}


def served(node):
    """The faults of the scripts that the hosts get."""
    urls = [f"http://{node.ip}/boot/{mac.replace(':', '-')}.ipxe" for mac in HOSTS.values()]
    scripts = node.exec("curl", "-sS", "--noproxy", "*", *urls).stdout.split("#!ipxe\n# host ")[1:]
    assert len(scripts) == len(HOSTS), scripts
    return {found.groups() for script in scripts if (found := re.match(r"(\w+), profile (\w+) .*\n# error: .*?vars\.(\w+)", script))}


def health(node):
    return node.pxectl("health", check=False)


def test_health_names_the_hosts_that_a_change_leaves_unable_to_boot(healthy, site):
    node = healthy.nodes[0]
    everyone = {(name, "sited", "site") for name in HOSTS}
    assert "cannot boot" not in health(node).stdout
    assert faults(needs_consent(node, "boot_broken", "cluster", "set", "var.site=").stderr) == everyone == served(node)
    done = health(node)
    assert done.returncode != 0 and faults(done.stdout) == everyone, done
    assert faults(node.pxectl("doctor", check=False).stdout) == everyone
    assert "{{vars.site}} is not defined" in node.pxectl("boot", "explain", "h2", check=False).stdout

    node.pxectl("group", "set", "odd", "--var", "site=south")
    assert {one[0] for one in faults(health(node).stdout)} == {"h2", "h4"}
    done = node.pxectl("boot", "once", "h2", "sited", check=False)
    assert done.returncode != 0 and "vars.site" in done.stderr, done
    done = node.pxectl("host", "set", "h2", "--var", "site=a ; b")
    assert "host h2 cannot boot profile sited" in done.stderr and "host h2 cannot boot" in health(node).stdout, done
    node.pxectl("host", "set", "h2", "h4", "--var", "site=west")
    assert "cannot boot" not in health(node).stdout and not served(node)


def test_removals_armed_hosts_and_menus_are_reported_too(healthy, site):
    node = healthy.nodes[0]
    node.pxectl("group", "add", "north", "--match", "mac=52:54:*", "--var", "site=north")
    node.pxectl("group", "add", "dhcp", "--match", "user-class=iPXE", "--var", "site=south")
    assert not faults(node.pxectl("cluster", "set", "var.site=").stderr)
    assert faults(node.pxectl("group", "remove", "north", "--yes").stderr) == served(node) != set()
    node.pxectl("group", "remove", "dhcp", "--yes")

    node.pxectl("group", "set", "g1", "--profile", "plain")
    node.pxectl("host", "set", "h1", "--var", "site=a")
    node.pxectl("boot", "once", "h1", "sited")
    assert faults(node.pxectl("--yes", "host", "set", "h1", "--var", "site=").stderr) == {("h1", "sited", "site")} == faults(health(node).stdout)
    node.pxectl("boot", "cancel", "h1")

    node.pxectl("cluster", "set", "menu-default=sited", "menu-timeout=5s")
    assert faults(node.pxectl("--yes", "host", "set", "h2", "--profile", "menu").stderr) == {("h2", "sited", "site")}


def test_groups_of_the_same_order_are_reported_with_the_winner(healthy, site):
    node = healthy.nodes[0]
    node.pxectl("group", "set", "g2", "--profile", "plain")
    tie = "groups g1 and g2 have the same order, and give host h2 different profiles: g2 wins"
    assert tie in node.pxectl("host", "set", "h2", "--add-group", "g2").stderr
    assert tie in node.pxectl("doctor", check=False).stdout and tie in node.pxectl("status").stdout
    assert re.search(r"profile +plain +group g2", node.pxectl("boot", "explain", "h2", check=False).stdout)
    assert "same order" not in node.pxectl("group", "set", "g1", "--order", "2").stderr + node.pxectl("status").stdout

    node.pxectl("group", "set", "g2", "--var", "rack=1", "--option", "root-path=/a")
    node.pxectl("host", "set", "h1", "h3", "--add-group", "g2")
    node.pxectl("host", "set", "h3", "--var", "rack=3")
    assert "give host h1 different values of vars.rack: odd wins" in node.pxectl("group", "set", "odd", "--var", "rack=2").stderr
    assert "give host h3 different values of option 17" in node.pxectl("group", "set", "odd", "--option", "root-path=/b").stderr


def random_change(chance, site):
    """Returns the noun, the name, the options of `set`, and the object's new keys."""
    noun = chance.choice(["host", "host", "group", "group", "group", "profile"])
    name = chance.choice(sorted(site[noun]))
    old, kind = site[noun][name], "var" if noun == "profile" else chance.choice(["var", "var", "boot", "other"])
    if kind == "var":
        variable = chance.choice(["site", "rack", *sorted(old["vars"]) * 4])
        value = "" if variable in old["vars"] else chance.choice(["a", "b", "no"])
        variables = {key: text for key, text in (old["vars"] | {variable: value}).items() if text}
        return noun, name, ["--var", f"{variable}={value}"], {"vars": variables}
    if kind == "boot":
        profile = chance.choice(sorted(PROFILES))
        return noun, name, ["--profile", profile], {"boot": profile}
    if noun == "group":
        order = chance.choice("123")
        return noun, name, ["--order", order], {"order": order}
    groups = chance.sample(GROUPS, chance.randint(1, 2))
    return noun, name, [word for group in groups for word in ("--group", group)], {"groups": groups}


def test_random_changes_are_reported_as_the_node_serves_them(healthy, site, tools, tmp_path):  # noqa: F811
    """PXE_SEED and PXE_CHANGES select other and more changes."""
    node, chance = healthy.nodes[0], random.Random(int(os.environ.get("PXE_SEED") or 1))

    def patch(noun, name, old, new):
        body = {"profile" if key == "boot" else key: new.get(key) for key in old.keys() | new.keys() if old.get(key) != new.get(key)}
        status, _, answer = tools["operator"].curl(node, f"/{noun}s/{name}?view=form&yes=true", "-X", "PATCH", data=json.dumps(body))
        assert status == 200, answer
        return faults(json.dumps(answer))

    node.pxectl("group", "set", "g1", "--var", "site=a")
    site["group"]["g1"]["vars"] = {"site": "a"}
    node.pxectl("--yes", "cluster", "set", "var.site=")
    before, reported = served(node), 0
    for _ in range(CHANGES):
        noun, name, options, keys = change = random_change(chance, site)
        old, new = site[noun][name], site[noun][name] | keys
        done = node.pxectl("diff", "-f", write(tmp_path / "one.yaml", {noun: {name: new}}), check=False)
        by_file = faults(done.stderr)
        by_api = patch(noun, name, old, new)
        patch(noun, name, new, old)
        by_command = faults(node.pxectl("--yes", noun, "set", name, *options).stderr)
        site[noun][name], after = new, served(node)
        # A file also repeats the faults that its own hosts had before.
        assert by_command == by_api == by_file - before == after - before, change
        assert faults(health(node).stdout) == after, change
        host = chance.choice(sorted(HOSTS))
        explained = node.pxectl("boot", "explain", host, check=False).stdout
        assert set(re.findall(r"\{\{vars\.(\w+)\}\} is not defined", explained)) == {one[2] for one in after if one[0] == host}, explained
        before, reported = after, reported + bool(by_command)
    print(f"{reported} of {CHANGES} changes left a host unable to boot")
    assert reported > 0
