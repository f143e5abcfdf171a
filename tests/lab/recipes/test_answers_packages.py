"""Additional packages, a proxy and cloud-init's seed in the recipes for Ubuntu and RHEL. No installer runs here."""

import configparser
import re
import signal
from pathlib import Path

import pytest
import yaml
from conftest import BUILD
from test_answers import Target, anaconda, kickstart, make_medium, subiquity
from test_upgrade import cluster_of

pytestmark = pytest.mark.full

PROXY = "http://kim:a$b&c@127.0.0.1:1"
LIST = "chrony, 2048\n# editors\nvim libstdc++ yes\n@development a:b]\"\n"
PACKAGES = ["chrony", "2048", "vim", "libstdc++", "yes", "@development", 'a:b]"']
NEEDED = {"ubuntu": {}, "ubuntu-netboot": {"iso_url": "http://mirror.example/a.iso"}, "rhel": {}, "rhel-netinst": {"mirror": "nfs:server:/os"}}


@pytest.fixture
def target(lab, client, tmp_path):
    return lambda recipe, **variables: Target(lab, client, tmp_path, recipe, NEEDED[recipe] | variables)


def set_proxy_environment(machine):
    """The installers export the proxy to their scripts. Nothing listens at its port."""
    machine.shell.write("/stubs/sh", f"#!/bin/sh\nexport http_proxy='{PROXY}'\nexec /bin/sh \"$@\"\n")


@pytest.mark.parametrize("recipe", ["ubuntu", "ubuntu-netboot"])
def test_ubuntu_gets_packages_and_a_proxy_that_its_reports_bypass(target, recipe):
    machine = target(recipe, packages=LIST, proxy=PROXY)
    set_proxy_environment(machine)
    assert subiquity(machine) and machine.reports()[-1] == "ok"
    config = yaml.safe_load(machine.shell.read("/autoinstall.yaml"))
    assert (config["packages"], config["proxy"]) == (PACKAGES, PROXY)


@pytest.mark.parametrize("recipe", ["rhel", "rhel-netinst"])
def test_rhel_gets_packages_and_a_proxy_that_its_reports_bypass(target, recipe):
    machine = target(recipe, packages=LIST, proxy=PROXY)
    if "inst.proxy" in machine.args:
        set_proxy_environment(machine)
    machine.shell.write("/etc/dnf/dnf.conf", "[main]\ngpgcheck=1\n")
    assert anaconda(machine) and machine.reports()[-1] == "ok"
    assert dict(kickstart(machine.template("ks.cfg"))[1])["%packages"].splitlines() == ["@core", *PACKAGES]
    config = configparser.ConfigParser(interpolation=None)
    config.read_string(machine.shell.read("/etc/dnf/dnf.conf"))
    assert dict(config["main"]) == {"gpgcheck": "1", "proxy": PROXY}
    assert (f" inst.proxy={PROXY} " in machine.args) == (recipe == "rhel-netinst")


def test_dracut_fetches_the_kickstart_without_the_proxy(target):
    machine = target("rhel-netinst", proxy=PROXY)
    environment, url = (re.search(rf" {name}=(\S+)", machine.args)[1] for name in ("systemd.setenv", "inst.ks"))
    assert "%packages" in machine.client.run("env", "-i", environment, "curl", "-fsS", "--proxy", PROXY, url).stdout


@pytest.mark.parametrize("recipe, name", [("ubuntu", "user-data"), ("rhel-netinst", "ks.cfg")])
def test_a_host_can_do_without_the_packages_and_the_proxy_of_its_profile(target, recipe, name):
    machine = target(recipe, packages="chrony", proxy=PROXY)
    machine.node.pxectl("host", "set", machine.client.name, "--var", "packages=no", "--var", "proxy=no")
    served = machine.template(name) + machine.get(f"http://{machine.node.ip}/boot/{machine.client.mac}.ipxe")
    assert not re.search(r"chrony|packages:|proxy[:=]", served)


@pytest.mark.parametrize("recipe, variable", [("rhel", "packages=vim %end"), ("rhel-netinst", "proxy=http://a b"), ("ubuntu", "proxy=squid:3128")])
def test_a_value_that_would_damage_the_answers_prevents_arming(target, recipe, variable):
    machine = target(recipe)
    machine.node.pxectl("host", "set", machine.client.name, "--var", variable)
    done = machine.node.pxectl("boot", "once", machine.client.name, machine.client.name, check=False)
    assert done.returncode == 2 and variable.partition("=")[0] in done.stderr, done


def test_cloud_init_gets_an_empty_network_config_unless_the_profile_has_one(target, tmp_path):
    """After an error, cloud-init retries for 10 s. It treats an empty document as a missing one."""
    machine = target("ubuntu")
    assert yaml.safe_load(machine.follow("ds=nocloud-net;s=", "network-config")) is None
    (tmp_path / "own").write_text("version: 2\n")
    machine.node.pxectl("profile", "set", machine.client.name, "--template", f"network-config={tmp_path}/own")
    assert machine.follow("ds=nocloud-net;s=", "network-config") == "version: 2\n"


@pytest.mark.needs("build/0.7.0")
def test_a_profile_of_an_earlier_release_gets_the_variables_after_the_upgrade(tmp_path):
    def packages():
        node.pxectl("profile", "add-os", "ubuntu", "--replace")
        return yaml.safe_load(node.pxectl("boot", "explain", "n01", "--render", "user-data").stdout)["autoinstall"].get("packages")

    with cluster_of("0.7.0", prefix="pxq") as lab:
        node, mac = lab.nodes[0], "52:54:00:00:07:01"
        node.pxectl("image", "push", "ubuntu", make_medium("ubuntu", tmp_path / "medium"))
        node.pxectl("profile", "add-os", "ubuntu")
        node.pxectl("host", "add", "n01", "--mac", mac, "--profile", "ubuntu", "--var", "packages=chrony vim")
        assert node.kill(signal.SIGTERM) == 0
        node.bin = Path(BUILD)
        node.start()
        lab.wait_equal()
        assert yaml.safe_load(node.exec("curl", "-fsS", "--noproxy", "*", f"http://{node.ip}/t/{mac}/network-config").stdout) is None
        (tmp_path / "list").write_text("{{vars.packages|item_array}}")
        assert node.pxectl("profile", "set", "ubuntu", "--template", f"list={tmp_path}/list", check=False).returncode == 9
        assert packages() is None
        node.pxectl("cluster", "upgrade", "--yes")
        assert packages() == ["chrony", "vim"]
