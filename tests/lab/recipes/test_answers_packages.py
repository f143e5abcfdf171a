"""Additional packages, a proxy and cloud-init's seed in the recipes for Ubuntu and RHEL. No installer runs here."""

import configparser
import re

import pytest
import yaml
from test_answers import Target, anaconda, kickstart, subiquity

pytestmark = pytest.mark.full
LAB_NODES = 1

PROXY, OPEN_PROXY = "http://kim:a$b&c@127.0.0.1:1", "http://127.0.0.1:1"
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
    proxy = PROXY if recipe == "rhel" else OPEN_PROXY
    machine = target(recipe, packages=LIST, proxy=proxy)
    if "inst.proxy" in machine.args:
        set_proxy_environment(machine)
    machine.shell.write("/etc/dnf/dnf.conf", "[main]\ngpgcheck=1\n")
    assert anaconda(machine) and machine.reports()[-1] == "ok"
    assert dict(kickstart(machine.template("ks.cfg"))[1])["%packages"].splitlines() == ["@core", *PACKAGES]
    config = configparser.ConfigParser(interpolation=None)
    config.read_string(machine.shell.read("/etc/dnf/dnf.conf"))
    assert dict(config["main"]) == {"gpgcheck": "1", "proxy": proxy}
    assert (f" inst.proxy={proxy} " in machine.args) == (recipe == "rhel-netinst")


def test_dracut_fetches_the_kickstart_without_the_proxy(target):
    machine = target("rhel-netinst", proxy=OPEN_PROXY)
    environment, url = (re.search(rf" {name}=(\S+)", machine.args)[1] for name in ("systemd.setenv", "inst.ks"))
    assert "%packages" in machine.client.run("env", "-i", environment, "curl", "-fsS", "--proxy", PROXY, url).stdout


@pytest.mark.parametrize("recipe, name", [("ubuntu", "user-data"), ("rhel-netinst", "ks.cfg")])
def test_a_host_can_do_without_the_packages_and_the_proxy_of_its_profile(target, recipe, name):
    machine = target(recipe, packages="chrony", proxy=OPEN_PROXY)
    machine.node.pxectl("host", "set", machine.client.name, "--var", "packages=no", "--var", "proxy=no")
    served = machine.template(name) + machine.get(f"http://{machine.node.ip}/boot/{machine.client.mac}.ipxe")
    assert not re.search(r"chrony|packages:|proxy[:=]", served)


@pytest.mark.parametrize("recipe, variable", [("rhel", "packages=vim %end"), ("rhel-netinst", "proxy=http://a b"), ("ubuntu", "proxy=squid:3128")])
def test_a_value_that_would_damage_the_answers_prevents_arming(target, recipe, variable):
    machine = target(recipe)
    machine.node.pxectl("--yes", "host", "set", machine.client.name, "--var", variable)
    done = machine.node.pxectl("boot", "once", machine.client.name, machine.client.name, check=False)
    assert done.returncode == 2 and variable.partition("=")[0] in done.stderr, done


def test_cloud_init_gets_an_empty_network_config_unless_the_profile_has_one(target, tmp_path):
    """After an error, cloud-init retries for 10 s. It treats an empty document as a missing one."""
    machine = target("ubuntu")
    assert yaml.safe_load(machine.follow("ds=nocloud-net;s=", "network-config")) is None
    (tmp_path / "own").write_text("version: 2\n")
    machine.node.pxectl("profile", "set", machine.client.name, "--template", f"network-config={tmp_path}/own")
    assert machine.follow("ds=nocloud-net;s=", "network-config") == "version: 2\n"
