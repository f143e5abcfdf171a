"""The first boot of an installed system. The real script runs under dash, from the files that the nodes have rendered."""

import json
import os
import shutil
import signal
import subprocess

import ipv6
import pytest
from disk_images import get, load_seed, make_image, push_placeholder_agent
from rollout_api import Rollouts
from ssh_keys import KEY
from test_ansible import ansible  # noqa: F401 (fixture)
from test_install_states import IPXE
from test_page import MARKUP, browser, tokens  # noqa: F401 (fixtures)
from test_page_jobs import node, user  # noqa: F401 (fixtures)

from lab import PATIENCE, run, spawn, wait_for

pytestmark = pytest.mark.full

UNIT = "pxecluster-first-boot.service"
TOOLS = "cat mv od rm sed sleep tail timeout tr wc".split()
ANSWERS = "#!/bin/sh\npermit='{{permit_url}}' report='{{phone_home}}'\n{{#installed.script}}\n{{installed.script}}\n{{/installed.script}}\n"


class System:
    """What an installation has written to one disk."""

    def __init__(self, client, script):
        self.client = client
        self.root = client.dir / f"disk-{os.urandom(4).hex()}"
        (self.root / "etc").mkdir(parents=True)
        # The system needs a network manager if it has network settings.
        (self.root / "usr/lib/systemd/system").mkdir(parents=True)
        for name in ("systemd-networkd", "system/systemd-networkd.service", "system/systemd-networkd-wait-online.service"):
            (self.root / "usr/lib/systemd" / name).touch()
        self.script, self.home, self.log = script, self.root / "etc/pxecluster-first-boot", self.root / "log"
        assert self.write() == 0

    def write(self):
        return run("dash", "-c", self.script, "install", self.root, check=False).returncode

    def start(self, http="curl", addresses="ip"):
        """As systemd does, on a system that has no other HTTP client."""
        tools = self.root / f"bin-{http}-{addresses}"
        if not tools.exists():
            tools.mkdir()
            for name in (*TOOLS, http, addresses):
                (tools / name).symlink_to(shutil.which(name))
            (tools / "sync").symlink_to(shutil.which("true"))  # it would flush the disk of the computer that runs the tests
        return spawn(["ip", "netns", "exec", self.client.ns, "env", "-i", f"PATH={tools}", f"ROOT={self.root}", "http_proxy=http://127.0.0.1:1",
                      shutil.which("dash"), self.home / "run", self.log], stderr=subprocess.PIPE, text=True)

    def boot(self, http="curl", addresses="ip"):
        return self.start(http, addresses).wait(PATIENCE)

    def runs(self):
        return (self.root / "runs").read_text().count("\n") if (self.root / "runs").exists() else 0


class Host:
    def __init__(self, lab, client):
        self.lab, self.client, self.name, self.node = lab, client, client.name, lab.nodes[0]
        self.node.pxectl("host", "add", self.name, "--mac", client.mac, "--ip", "auto", "--profile", "local")

    def set(self, **variables):
        self.node.pxectl("host", "set", self.name, *(word for pair in variables.items() for word in ("--var", "=".join(pair))))

    def load(self):
        """Starts a try, and returns its answers."""
        assert self.client.udhcpc(*IPXE)
        path = f"boot/{self.client.mac}.ipxe?boot={os.urandom(4).hex()}"
        # A cluster that has just gained its quorum holds another try back, and iPXE repeats its request.
        assert "vmlinuz" in wait_for("a decision", lambda: "Trying again" not in (text := get(self.client, self.node, path)) and text)
        return get(self.client, self.node, f"t/{self.client.mac}/answers", "-f")

    def install(self, reports=True, answers=None):
        answers = answers or self.load()
        steps = f'curl -fs "$permit&boot_id={os.urandom(4).hex()}&disk=sda"' + (' && curl -fs "$report?status=ok"' if reports else "")
        self.client.run("env", "no_proxy=*", "sh", "-c", f"{answers.splitlines()[1]}; {steps}")
        return System(self.client, answers)

    def once(self):
        return self.lab.living()[0].json("boot", "show", self.name)

    def first_boot(self):
        return self.once()["first_boot"]


@pytest.fixture(scope="module")
def rollouts(lab):
    return Rollouts(lab)


@pytest.fixture
def host(bootable, healthy, client):
    (client.dir / "answers").write_text(ANSWERS)
    if "install" not in healthy.nodes[0].pxectl("profile", "list").stdout.split():
        healthy.nodes[0].pxectl("profile", "add", "install", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img",
                                "--ends", "report", "--template", f"answers={client.dir / 'answers'}")
    return Host(healthy, client)


def installed(host, script):
    host.set(first_boot=script)
    host.node.pxectl("--yes", "boot", "once", host.name, "install")
    return host.install()


@pytest.mark.parametrize("http", ["curl", "bash", "wget"])
def test_a_script_from_windows_runs_once_and_is_reported(host, http):
    system = installed(host, "\ufeff#!/bin/sh\r\necho \"it's $(umask)\" >>\"$ROOT/runs\"\r")
    assert [(system.home / name).stat().st_mode & 0o777 for name in ("script", "settings")] == [0o700, 0o600]
    assert host.first_boot()["state"] == "FIRST_BOOT_PENDING"
    assert system.boot(http) == 0 and (system.root / "runs").read_text() == "it's 0022\n"
    assert host.first_boot()["state"] == "FIRST_BOOT_SUCCEEDED" and host.once()["tries"] == 1
    assert [path.name for path in system.home.iterdir()] == ["run"] and system.log.stat().st_mode & 0o077 == 0


def test_a_script_stays_text_and_its_output_may_be_long_and_binary(host):
    text = "{{mac}} {{#a}} '\" \\n \\c %s $HOME `id` \u00e9\n%end\n\n\tEOF\\\n"
    noise = r"od -v /dev/zero | sed 2000q | tr '0-7\n' '\370-\377\001'"
    system = installed(host, f"cat >\"$ROOT/text\" <<'END'\n{text}END\n{noise}; echo end; exit 1")
    assert system.boot() == 1 and (system.root / "text").read_text() == text
    assert host.first_boot()["output"].endswith("?end\n")


def test_systemd_accepts_the_unit_beside_cloud_init(host):
    system = installed(host, "yes")
    assert not (system.home / "script").exists()
    units = system.root / "etc/systemd/system"
    (units / "cloud-final.service").write_text("[Unit]\nAfter=multi-user.target\n[Service]\nType=oneshot\nExecStart=/bin/true\n")
    (units / "multi-user.target.wants/cloud-final.service").symlink_to("../cloud-final.service")
    done = run("env", f"SYSTEMD_UNIT_PATH={units}:", "systemd-analyze", "verify", "--man=no", "multi-user.target", UNIT)
    assert UNIT not in done.stderr + done.stdout and (units / "multi-user.target.wants" / UNIT).is_symlink()


def test_only_the_new_system_satisfies_until_booted(host, rollouts):
    earlier_arming = installed(host, "yes")
    number = rollouts.start([host.name], "install", until_booted=True)
    earlier_try = host.install(reports=False)
    system = host.install()
    assert host.client.udhcpc() and earlier_arming.boot() == 0 and earlier_try.boot() == 0
    assert rollouts.states(number) == ["RESTARTING"] and host.first_boot()["state"] == "FIRST_BOOT_PENDING"
    assert system.boot() == 0 and rollouts.states(number) == ["DONE"]


def test_until_booted_needs_no_variable_to_ignore_an_old_systems_dhcp_request(host, rollouts):
    number = rollouts.start([host.name], "install", until_booted=True)
    system = host.install()
    assert host.client.udhcpc()
    host.node.pxectl("cluster", "set", f"var.barrier={host.name}")
    assert rollouts.states(number) == ["RESTARTING"] and host.first_boot()["state"] == "FIRST_BOOT_PENDING"
    assert system.boot() == 0 and rollouts.states(number) == ["DONE"]


def test_an_old_systems_report_is_no_part_of_a_try(host):
    old = installed(host, "yes")
    host.node.pxectl("boot", "once", host.name, "install")
    host.load()
    before = host.once()
    assert old.boot() == 0
    host.node.pxectl("cluster", "set", f"var.barrier={host.name}")
    assert host.once() == before


def test_a_failed_script_fails_a_canary_and_shows_its_last_lines(host, rollouts):
    host.set(first_boot="i=0; while [ $((i += 1)) -lt 500 ]; do echo line $i; done\nprintf '\\033[2J<b>a&b=%%\\000 \\303\\251 \\377\\n' >&2; exit 3")
    host.node.pxectl("host", "add", f"{host.name}-next", "--mac", "52:54:00:fb:00:01", "--profile", "local")
    number = rollouts.start([host.name, f"{host.name}-next"], "install", until_booted=True, canaries=1)
    assert host.install().boot("bash") == 1
    table = rollouts.show(number)
    assert table["rollouts"][0]["stop"] == "ROLLOUT_STOP_CANARY" and rollouts.states(number) == ["FAILED", "WAITING"]
    assert table["hosts"][0]["cause"] == "ROLLOUT_CAUSE_FIRST_BOOT"
    assert host.first_boot()["output"].endswith("line 499\n?[2J<b>a&b=% \u00e9 ?\n") and host.once()["phase"] == "PHASE_SUCCEEDED"
    shown = host.node.pxectl("boot", "show", host.name).stdout
    assert "failed: first_boot exited with code 3" in shown and "output       line 499\n" in shown
    assert host.node.pxectl("boot", "show", host.name, "--wait", check=False).returncode == 1
    assert "line 499" not in "".join(one.logged() for one in host.lab.nodes)


def test_a_script_that_never_ends_fails_its_host_at_the_time_limit(host, rollouts):
    host.set(first_boot="while :; do sleep 60; done")
    number = rollouts.start([host.name], "install", until_booted=True, time_limit_s=5)
    unit = host.install().start()
    done = host.node.pxectl("rollout", "show", str(number), "--wait", check=False)
    os.killpg(unit.pid, signal.SIGKILL)
    assert done.returncode == 1 and "did not report its first boot within" in done.stdout, done
    assert host.once()["summary"]["cause"] == "BOOT_CAUSE_FIRST_BOOT_MISSING"
    assert "counts it as failed" in host.node.pxectl("boot", "show", host.name, "--wait").stdout


def test_a_script_may_end_by_restarting_the_machine(host):
    system = installed(host, 'echo >>"$ROOT/runs"; kill -TERM $PPID')
    assert system.boot() == 0 and host.first_boot()["state"] == "FIRST_BOOT_PENDING"
    assert system.boot() == 0 and host.first_boot()["state"] == "FIRST_BOOT_SUCCEEDED" and system.runs() == 1


def test_a_script_that_loses_its_power_has_failed_and_is_not_repeated(host):
    system = installed(host, 'echo >>"$ROOT/runs"; echo halfway; kill -KILL 0')
    assert system.boot() == -signal.SIGKILL and system.boot() == 1 and system.runs() == 1
    assert "interrupted" in host.first_boot()["text"] and host.first_boot()["output"] == "halfway\n"


def test_the_report_outlasts_an_outage_of_the_cluster(host):
    system = installed(host, 'echo >>"$ROOT/runs"')
    for lost in host.lab.nodes[:2]:
        lost.kill()
    unit = system.start()
    assert "trying again" in unit.stderr.readline()
    host.lab.nodes[1].start()
    assert unit.wait(PATIENCE) == 0 and system.runs() == 1 and host.first_boot()["state"] == "FIRST_BOOT_SUCCEEDED"


@pytest.fixture
def static(host):
    subnet = host.node.json("subnet", "list")["subnets"][0]["name"]
    host.node.pxectl("subnet", "set", subnet, "--addressing", "static", "--dns", "10.77.0.1")
    yield host
    host.node.pxectl("subnet", "set", subnet, "--addressing", "dhcp", "--dns", "none")


def test_a_static_host_is_confirmed_only_with_its_address(static, rollouts):
    host = static
    number = rollouts.start([host.name], "install", until_booted=True)
    assert host.install().boot(addresses="hostname") == 0 and rollouts.states(number) == ["DONE"]

    system = installed(host, 'echo >>"$ROOT/runs"')
    with open(system.home / "settings", "a", encoding="utf-8") as settings:
        settings.write("address_wait=0\n")
    address = host.node.json("host", "show", host.name)["ip"]
    host.client.forget_address()
    run("ip", "-n", host.client.ns, "address", "add", "10.77.0.249/24", "dev", "eth0")
    assert system.boot() == 1 and system.runs() == 0 and f"{address} is not up" in host.first_boot()["text"]

    host.set(first_boot_report="no")
    assert "first_boot_report" in json.dumps(rollouts.request([host.name], "install", until_booted=True))


def test_a_system_that_could_not_be_configured_fails_and_does_not_repeat_its_script(static):
    """A disk image writes its files in each boot until that succeeds."""
    system = installed(static, 'echo >>"$ROOT/runs"')
    manager = system.root / "usr/lib/systemd/systemd-networkd"
    manager.unlink()
    for _ in range(2):
        assert system.write() == 1 and system.boot() == 1 and system.runs() == 0
    assert static.first_boot()["state"] == "FIRST_BOOT_FAILED" and "none of netplan" in static.first_boot()["output"]
    manager.touch()
    assert system.write() == 0 and system.boot() == 0 and system.runs() == 1


def test_without_dhcp_a_host_needs_its_address_and_may_report_over_ipv6(files):
    with ipv6.segment(nodes=1, subnet=False, ipv4=False, name="pxf") as lab:
        only, client = lab.nodes[0], lab.client("six", "52:54:00:fb:00:06")
        address = ipv6.derived(client.mac)
        ipv6.add_address(client.ns, address)
        (client.dir / "answers").write_text(ANSWERS)
        only.pxectl("-y", "cluster", "set", "dhcp=off")
        only.pxectl("image", "push", "tiny", files)
        only.pxectl("profile", "add", "install", "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report",
                    "--template", f"answers={client.dir / 'answers'}")
        only.pxectl("host", "add", "six", "--mac", client.mac, "--profile", "local", "--var", "first_boot=exit 0")
        assert "host set six --ip" in only.pxectl("boot", "once", "six", "install", check=False).stderr
        only.pxectl("subnet", "add", "lab6", ipv6.SUBNET)
        only.pxectl("host", "set", "six", "--ip", address)
        for http in ("curl", "bash", "wget"):
            only.pxectl("boot", "once", "six", "install")
            base = f"curl -gfs --noproxy '*' http://[{only.ip6}]"
            answers = client.run("sh", "-fc", f"{base}/boot/{client.mac}.ipxe?boot={os.urandom(4).hex()} >&2 && {base}/t/{client.mac}/answers").stdout
            client.run("env", "no_proxy=*", "sh", "-c",
                       f'{answers.splitlines()[1]}; curl -gfs "$permit&boot_id={http}&disk=sda" && curl -gfs "$report?status=ok"')
            assert System(client, answers).boot(http, "hostname") == 0
            assert only.json("boot", "show", "six")["first_boot"]["state"] == "FIRST_BOOT_SUCCEEDED"


def test_a_host_that_opts_out_runs_its_script_and_is_done_when_it_is_installed(host, rollouts):
    host.set(first_boot='echo >>"$ROOT/runs"', first_boot_report="no")
    number = rollouts.start([host.name], "install")
    system = host.install()
    assert system.boot() == 0 and system.runs() == 1 and not host.once().get("first_boot")
    assert rollouts.states(number) == ["DONE"]


def test_a_profile_that_would_ignore_the_script_is_armed_with_a_warning(host):
    def arm(text):
        (host.client.dir / "own").write_text(text)
        host.node.pxectl("profile", "set", "own", "--template", f"answers={host.client.dir / 'own'}")
        return host.node.pxectl("boot", "once", host.name, "own", check=False)

    host.node.pxectl("profile", "add", "own", "--image", "tiny", "--kernel", "vmlinuz", "--ends", "report")
    host.set(first_boot="echo hello")
    warning = "does not run the variable first_boot"
    done = arm("clearpart\n")
    assert done.returncode == 0 and warning in done.stderr, done
    done = arm("{{vars.first_boot|sh}}\n")
    assert done.returncode == 0 and warning not in done.stderr, "a site's own use of the name keeps working"
    host.node.pxectl("boot", "once", host.name, "tiny")
    for value in "no", "Off", "none":
        host.set(first_boot=value)
        done = arm("clearpart\n")
        assert done.returncode == 0 and warning not in done.stderr, done


def test_only_the_host_gets_its_script_from_a_recipe_or_a_disk_image(host):
    node, mac = host.node, host.client.mac  # noqa: F811
    other = host.lab.client("fbother", "52:54:00:fb:00:02")
    assert other.udhcpc()
    node.pxectl("boot", "once", host.name, "install")
    assert "pxecluster-first-boot" not in host.load() and "being installed" in get(other, node, f"t/{mac}/answers")
    host.set(first_boot="echo s3cret")
    assert "s3cret" in host.load()
    assert "own address" in get(other, node, f"t/{mac}/answers")

    push_placeholder_agent(node, host.lab.dir / "agent")
    node.pxectl("profile", "add", "cloud", "--disk-image", make_image(host.lab.dir / "cloud.raw"), "--var", f"ssh_key={KEY}")
    node.pxectl("boot", "once", host.name, "cloud")
    assert "s3cret" in (load_seed(host.client, node, mac) / "vendor-data").read_text()
    text = get(other, node, f"boot/{mac}.ipxe")
    for path in (text[text.index("@seed/"):].split()[0], f"t/{mac}/vendor-data"):
        assert "may read" in get(other, node, path)


def test_the_system_of_a_boot_with_secrets_reports_with_its_ticket(host):
    (host.client.dir / "sealed").write_text(ANSWERS + "# {{secret.word}}\n")
    host.node.pxectl("secret", "set", "word", "-", input="sesame")
    host.node.pxectl("profile", "add", "sealed", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--ends", "report",
                     "--template", f"answers={host.client.dir / 'sealed'}", "--seed", "answers")
    host.lab.wait_ticket_key()
    host.set(first_boot="true")
    host.node.pxectl("boot", "once", host.name, "sealed")
    assert host.client.udhcpc(*IPXE)
    system = host.install(answers=(load_seed(host.client, host.node, host.client.mac) / "answers").read_text())
    path = f"phone-home/{host.client.mac}/try.{host.once()['armed_ms']}.1?status=first-boot"
    assert "requires its ticket" in get(host.client, host.node, path, "-d", "result=failed")
    assert system.boot() == 0 and host.first_boot()["state"] == "FIRST_BOOT_SUCCEEDED"


def test_the_page_shows_the_output_as_text(host, user):  # noqa: F811
    assert installed(host, f"cat <<'END'\n{MARKUP}\nEND\nexit 3").boot() == 1
    user.click("#installations")
    # The row moves with each change of its state, and the rows of other hosts have the same text.
    user.browser.wait(f"the failure in the row of {host.name}", f"""[...document.querySelectorAll('.row')].some((row) =>
        row.querySelector('.name')?.innerText === '{host.name}' && row.innerText.includes('first boot failed'))""")
    user.click(host.name)
    user.sees("first_boot exited with code 3", MARKUP)


def test_a_playbook_waits_for_the_first_boot(host, ansible):  # noqa: F811
    def task(serial, **options):
        return ansible.task("boot_once", host=host.name, profile="install", serial=serial, **options)

    for serial, script in enumerate(["true", "echo no space; false"], 1):
        host.set(first_boot=script)
        assert task(serial, serial_is_new=serial == 1)["changed"]
        system = host.install()
        if serial == 1:
            assert "is not booted after" in task(serial, wait_until="booted", wait_timeout=0)["msg"]
        system.boot()
        done = task(serial, wait_until="booted")
        assert not done.get("failed") if serial == 1 else done["failed"] and "no space" in done["msg"], done


def test_a_playbook_that_waits_for_the_boot_sets_up_the_report_or_arms_nothing(host, ansible):  # noqa: F811
    def task():
        return ansible.task("boot_once", host=host.name, profile="install", wait_until="booted", wait_timeout=0)

    host.set(first_boot_report="no")
    assert "--until installed" in task()["msg"]
    assert host.node.pxectl("boot", "show", host.name, check=False).returncode != 0
    host.set(first_boot_report="yes")
    assert "is not booted after" in task()["msg"]
    system = host.install()
    assert host.once()["summary"]["status"] == "ONCE_STATUS_RESTARTING"
    assert system.boot() == 0 and host.once()["summary"]["status"] == "ONCE_STATUS_SUCCEEDED"
