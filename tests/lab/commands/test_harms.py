"""Every harm in the table of codes is refused until the operator consents, whichever way the change is made."""

import json
import re
import runpy
from pathlib import Path
from typing import NamedTuple

import pytest
from conftest import BUILD, ROOT
from consent import is_refused, needs_consent, state_of
from disk_images import make_image, push_placeholder_agent
from previous_release import PREVIOUS, cluster_of, needs_previous
from ssh_keys import KEY
from test_api import tools  # noqa: F401 (a fixture)
from test_review import write_site

import modes
from lab import wait_for

LAB_NODES = 1

BOOTS = {"image": "tiny", "kernel": "vmlinuz"}
HASTY = {"menu": {"timeout": "5s", "items": [{"text": "System", "profile": "install"}, {"text": "Disk", "profile": "local"}]}}
TEMPLATES = {"a": "1\n", "b": "2\n"}
PRINTER, CARD = "10.77.0.70", "52:54:00:c6:00:09"
SITE = {
    "subnet": {"fixed": {"cidr": "10.98.0.0/24", "gateway": "10.98.0.1", "addressing": "static"}, "six": {"cidr": "fd00:c6::/64"}},
    "profile": {"live": BOOTS | {"erases": "no"}, "install": BOOTS | {"ends": "report"}, "hasty": HASTY, "plain": BOOTS,
                "nightly": BOOTS | {"ends": "report", "every_boot": "yes"},
                "vague": {"script": "#!ipxe\nchain http://10.77.0.9/x\n"}, "slotted": BOOTS | {"args": "slot={{vars.slot}}", "erases": "no"},
                "seeded": BOOTS | {"erases": "no", "templates": TEMPLATES, "seed": ["a", "b"]}},
    "group": {"rack": {}},
    "host": {"web": {"mac": ["52:54:00:c6:00:01"], "ip": ["10.77.0.61", "fd00:c6::61"], "boot": "live"},
             "loose": {"mac": ["52:54:00:c6:00:02"], "locked": "no", "boot": "vague"},
             "ledger": {"mac": ["52:54:00:c6:00:03", CARD], "inventory_mac": [CARD]},
             "static": {"mac": ["52:54:00:c6:00:04"], "ip": ["10.98.0.12"], "vars": {"ssh_key": KEY}},
             "keyless": {"mac": ["52:54:00:c6:00:05"]},
             "typo": {"mac": ["52:54:00:c6:00:06"], "vars": {"ssh_key": KEY, "disks": "/dev/sdb"}},
             "open": {"mac": ["52:54:00:c6:00:08"], "boot": "plain", "groups": ["rack"]},
             "bench": {"mac": ["52:54:00:c6:00:0b"], "boot": "nightly"},
             "fine": {"mac": ["52:54:00:c6:00:07"], "locked": "no", "vars": {"ssh_key": KEY}}},
}


class Change(NamedTuple):
    noun: str
    name: str
    options: str  # of `set`
    keys: dict  # the same in a site file, and in a form of the API


CHANGES = {
    "address_conflict": Change("host", "keyless", f"--ip {PRINTER}", {"ip": [PRINTER]}),
    "address_dropped": Change("host", "web", "--ip 10.77.0.62", {"ip": ["10.77.0.62"]}),
    "address_is_gateway": Change("host", "keyless", "--ip 10.77.0.1", {"ip": ["10.77.0.1"]}),
    "boot_file_lost": Change("profile", "live", "--kernel vmlinux", {"kernel": "vmlinux"}),
    "card_taken": Change("host", "keyless", f"--mac {CARD}", {"mac": [CARD]}),
    "erasing_profile": Change("host", "web", "--profile hasty", {"boot": "hasty"}),
    "first_boot_invalid": Change("host", "web", "--var first_boot=./setup.sh", {"vars": {"first_boot": "./setup.sh"}}),
    "gateway_reserved": Change("subnet", "fixed", "--gateway 10.98.0.12", {"gateway": "10.98.0.12"}),
    "installer_needs_arming": Change("group", "rack", "--more-args inst.ks=cdrom", {"args+": "inst.ks=cdrom"}),
    "option_hides_gateway": Change("subnet", "fixed", "--option 121=10.1.0.0/16,10.98.0.2", {"options": {"121": "10.1.0.0/16,10.98.0.2"}}),
    "seed_incomplete": Change("profile", "seeded", "--seed a", {"seed": ["a"]}),
}
# The host whose installation would go wrong.
ARMINGS = {"dns_missing": "static", "ssh_key_missing": "keyless", "variable_mistyped": "typo"}
# A push needs --publish instead of --yes: see test_root.py.
WITH_OWN_CONSENT = {"secrets_published"}


def test_each_harm_has_a_test_of_its_refusal():
    harms = set(runpy.run_path(str(ROOT / "tests/checks/codes.py"))["harms"]())
    sources = "".join(path.read_text() for path in (ROOT / "tests/lab").rglob("test_*.py"))
    elsewhere = set(re.findall(r'\b(?:needs_consent|is_refused)\([\w.\[\]]+, "(\w+)"', sources))
    assert harms == CHANGES.keys() | ARMINGS.keys() | WITH_OWN_CONSENT | elsewhere


@pytest.fixture(scope="module")
def prepared(lab):
    node = lab.nodes[0]
    (lab.dir / "tiny").mkdir()
    (lab.dir / "tiny/vmlinuz").write_text("kernel")
    node.pxectl("image", "push", "tiny", lab.dir / "tiny")
    push_placeholder_agent(node, lab.dir / "agent")
    node.pxectl("image", "add-loaders", "ipxe")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(lab.dir / "image.raw"))
    lab.client("printer", "52:54:00:c6:01:01").run("ip", "address", "add", f"{PRINTER}/24", "dev", "eth0")


def reset(node):
    node.pxectl("boot", "cancel", "*", check=False)
    node.pxectl("--yes", "apply", "--prune", "-f", write_site(node, SITE))


@pytest.fixture
def node(lab, prepared):
    reset(lab.nodes[0])
    return lab.nodes[0]


def site_with(node, noun, name, keys):
    return write_site(node, SITE | {noun: SITE[noun] | {name: SITE[noun][name] | keys}})


def api_needs_consent(node, tool, code, method, path, body):
    before, joint = state_of(node), "&" if "?" in path else "?"
    for query in ("", f"{joint}yes=false"):
        status, _, answer = tool.curl(node, path + query, "-X", method, data=json.dumps(body))
        assert (status, answer["error_code"], answer["code"]) == (400, "confirmation_required", 2), answer
        assert code in [harm["code"] for harm in answer["harms"]] and state_of(node) == before
    status, _, answer = tool.curl(node, f"{path}{joint}yes=true", "-X", method, data=json.dumps(body))
    assert status == 200 and state_of(node) != before, answer


def task_result(node, tool, kind, body):
    status, _, task = tool.curl(node, f"/run/{kind}", "-X", "POST", data=json.dumps(body))
    assert status == 202, task
    return wait_for("the task", lambda: (now := tool.get(node, f"/tasks/{task['id']}"))["state"] != "running" and now)


def task_needs_consent(node, tool, code, kind, body):
    before = state_of(node)
    task = task_result(node, tool, kind, body)
    assert (task["code"], task["result"]["confirmation"]["code"], state_of(node)) == (2, code, before), task
    assert task_result(node, tool, kind, body | {"yes": True})["state"] == "done" and state_of(node) != before


@pytest.mark.parametrize("code", [code if code == "address_conflict" else pytest.param(code, marks=pytest.mark.full) for code in CHANGES])
def test_a_command_a_site_file_and_the_api_need_the_same_consent(node, tools, code):  # noqa: F811
    noun, name, options, keys = CHANGES[code]
    needs_consent(node, code, noun, "set", name, *options.split())
    # The harm exists now, and does not block another change of its object.
    node.pxectl(noun, "set", name, "--var", "rack=7")
    reset(node)
    path = site_with(node, noun, name, keys)
    assert "--yes" in node.pxectl("diff", "-f", path, check=False).stdout
    needs_consent(node, code, "apply", "-f", path)
    reset(node)
    form = {"profile" if key == "boot" else key: value for key, value in keys.items()}
    api_needs_consent(node, tools["operator"], code, "PATCH", f"/{noun}s/{name}?view=form", form)


@pytest.mark.full
@pytest.mark.parametrize("code", ARMINGS)
def test_every_way_to_arm_needs_consent_to_a_wrong_installation(node, tools, code):  # noqa: F811
    host = ARMINGS[code]
    needs_consent(node, code, "boot", "once", host, "cloud")
    reset(node)
    is_refused(node, code, "boot", "once", "fine", host, "cloud")
    is_refused(node, code, "boot", "once", "fine", host, "cloud", "--canary", "1", "--detach")
    api_needs_consent(node, tools["operator"], code, "POST", "/boot-once", {"host": host, "profile": "cloud"})
    reset(node)
    task_needs_consent(node, tools["operator"], code, "boot-once", {"hosts": ["fine", host], "profile": "cloud"})
    reset(node)
    status, _, answer = tools["operator"].curl(node, "/rollouts", "-X", "POST", data=json.dumps({"hosts": [host], "options": {"profile": "cloud"}}))
    assert status == 400 and [harm["code"] for harm in answer["harms"]] == [code], answer


@pytest.mark.full
def test_a_change_of_several_hosts_needs_consent_before_the_first_one(node, tools):  # noqa: F811
    needs_consent(node, "erasing_profile", "host", "set", "web", "fine", "--profile", "hasty")
    reset(node)
    task_needs_consent(node, tools["operator"], "erasing_profile", "host-set", {"hosts": ["web", "fine"], "profile": "hasty"})
    reset(node)
    task_needs_consent(node, tools["operator"], "erasing_profile", "host-set", {"hosts": ["web"], "profile": "hasty"})


@pytest.mark.full
@pytest.mark.parametrize("selector", ["keyless", "keyles?"])
def test_a_change_of_one_host_that_is_refused_gets_its_refusal_instead_of_a_question(node, selector):
    done = node.pxectl("-o", "json", "host", "set", selector, "--profile", "hasty", "--mac", "52:54:00:c6:00:01", check=False)
    assert (done.returncode, json.loads(done.stdout)["errors"][0]["code"]) == (7, "mac_in_use"), done


@pytest.mark.release
@needs_previous
def test_a_used_address_needs_consent_at_a_node_of_the_previous_release():
    with cluster_of(PREVIOUS) as lab:
        [node] = lab.nodes
        node.bin = Path(BUILD)
        lab.client("printer", "52:54:00:c6:01:01").run("ip", "address", "add", f"{PRINTER}/24", "dev", "eth0")
        node.pxectl("subnet", "add", "lab", "10.77.0.0/24")
        node.pxectl("host", "add", "web", "--mac", CARD)
        needs_consent(node, "address_conflict", "host", "set", "web", "--ip", PRINTER)


@pytest.mark.full
def test_a_site_file_needs_consent_to_arm_an_erasure_and_to_end_a_lock(node):
    once = {"once": {"profile": "cloud", "serial": 1}}
    needs_consent(node, "arms_erasure", "apply", "--arm-after-restore", "-f", site_with(node, "host", "fine", once))
    reset(node)
    node.pxectl("host", "set", "fine", "--locked", "yes")
    needs_consent(node, "unlock", "apply", "-f", write_site(node, SITE))


@pytest.mark.full
def test_user_data_that_cloud_init_would_ignore_needs_consent(node, tmp_path):
    (tmp_path / "user-data").write_text("packages: [vim]\n")
    is_refused(node, "cloud_init", "profile", "set", "cloud", "--template", f"user-data={tmp_path}/user-data")


@pytest.mark.full
def test_the_boot_loaders_are_removed_or_replaced_only_with_consent(node, tmp_path):
    (tmp_path / "other").write_bytes(bytes(range(256)))
    is_refused(node, "loader_removed", "image", "remove", "ipxe")
    is_refused(node, "loader_removed", "image", "push", "ipxe", tmp_path)


@pytest.mark.full
def test_a_file_that_hosts_boot_is_renamed_only_with_consent_or_together_with_its_profile(node, tmp_path):
    (tmp_path / "linux").write_text("kernel")
    is_refused(node, "boot_file_lost", "image", "push", "tiny", tmp_path)
    renamed = {name: keys | {"kernel": "linux"} if "kernel" in keys else keys for name, keys in SITE["profile"].items()}
    node.pxectl("apply", "-f", write_site(node, SITE | {"profile": renamed, "image": {"tiny": {"from": str(tmp_path)}}}))
    needs_consent(node, "boot_file_lost", "image", "tag", "tiny@prev")


@pytest.mark.full
def test_new_files_that_turn_the_boot_tree_into_an_installer_need_consent(node, tmp_path):
    (tmp_path / "pxelinux.cfg").mkdir()
    (tmp_path / "pxelinux.0").write_bytes(bytes(range(256)))
    config = tmp_path / "pxelinux.cfg/default"
    config.write_text("default disk\nlabel disk\n localboot 0\n")
    node.pxectl("image", "push", "tftp", tmp_path)
    config.write_text("default wipe\nlabel wipe\n kernel vmlinuz\n append inst.ks=http://10.77.0.9/ks.cfg\n")
    needs_consent(node, "erasing_profile", "image", "push", "tftp", tmp_path)
    node.pxectl("image", "tag", "tftp@prev")
    is_refused(node, "erasing_profile", "image", "tag", "tftp@prev")
    node.pxectl("image", "remove", "tftp")


@pytest.mark.full
def test_a_site_file_is_judged_by_the_boot_tree_that_it_pushes(node, tmp_path):
    (tmp_path / "pxelinux.cfg").mkdir()
    (tmp_path / "pxelinux.0").write_bytes(bytes(range(256)))
    config = tmp_path / "pxelinux.cfg/default"
    config.write_text("default wipe\nlabel wipe\n kernel vmlinuz\n append auto=true\n")
    site = SITE | {"image": {"tree": {"from": str(tmp_path)}}, "profile": SITE["profile"] | {"tree": {"image": "tree", "nbp": {"any": "pxelinux.0"}}},
                   "host": SITE["host"] | {"old": {"mac": ["52:54:00:c6:00:0c"], "boot": "tree"}}}
    done = node.pxectl("apply", "-f", write_site(node, site), check=False)
    assert done.returncode == 2 and "(erasing_profile)" in done.stderr, done
    config.write_text("default disk\nlabel disk\n localboot 0\n")
    node.pxectl("apply", "-f", write_site(node, site))
    config.write_text("timeout 10\n" + config.read_text())
    node.pxectl("image", "push", "tree", tmp_path)
    is_refused(node, "boot_file_lost", "image", "push", "tree", config.parent)
    node.pxectl("profile", "set", "tree", "--erases", "yes")


@pytest.mark.full
def test_dhcp_is_turned_on_beside_another_server_only_with_consent(node, tools):  # noqa: F811
    with modes.beside_dnsmasq(node.lab):
        is_refused(node, "foreign_server", "cluster", "set", "dhcp=on")
        status, _, answer = tools["admin"].curl(node, "/settings", "-X", "PATCH", data=json.dumps({"dhcp": "DHCP_ON"}))
        assert status == 400 and [harm["code"] for harm in answer["harms"]] == ["foreign_server"], answer
    # The node still remembers the server, which has just been stopped.
    node.pxectl("cluster", "set", "dhcp=proxy")
    node.pxectl("cluster", "set", "dhcp=on")


@pytest.mark.full
def test_ordinary_changes_need_no_consent(node):
    node.pxectl("host", "add", "new", "--mac", "52:54:00:c6:00:0a", "--ip", "10.77.0.63", "--profile", "slotted")
    node.pxectl("host", "set", "new", "--var", "slot=1", "--var", "disk2=/dev/sdb", "--var", f"ssh_key={KEY}")
    node.pxectl("host", "set", "keyless", "--var", "first_boot=realm join lab.example")
    node.pxectl("boot", "once", "new", "fine", "keyless", "cloud")
    node.pxectl("profile", "set", "nightly", "--every-boot", "no")
    node.pxectl("host", "set", "loose", "--locked", "yes")
    node.pxectl("host", "set", "loose", "--locked", "no")
    node.pxectl("host", "remove", "new", "static", "--force")
    node.pxectl("host", "add", "printer", "--mac", "52:54:00:c6:01:01", "--ip", PRINTER)
    node.pxectl("host", "remove", "printer")


@pytest.mark.full
def test_a_change_that_is_refused_anyway_is_not_confirmed_first(node, tools):  # noqa: F811
    taken = "52:54:00:c6:00:01"
    assert node.pxectl("host", "set", "keyless", "--mac", taken, "--ip", "10.77.0.1", check=False).returncode == 7
    assert node.pxectl("host", "add", "keyless", "--mac", "52:54:00:c6:00:05", "--ip", "10.77.0.1", check=False).returncode == 7
    body = json.dumps({"mac": [taken], "ip": "10.77.0.1"})
    assert tools["operator"].curl(node, "/hosts/keyless", "-X", "PATCH", data=body)[0] == 409
