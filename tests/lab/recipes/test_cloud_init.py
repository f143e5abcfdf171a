"""The seed of a disk image, as Debian's cloud-init reads it."""

import json
import sys
from pathlib import Path

import pytest
import yaml
from disk_images import load_seed, make_image, push_placeholder_agent
from unpacked import unpacked

from lab import run

pytestmark = pytest.mark.full
LAB_NODES = 1

BODY = "runcmd: [id]\n"
MIME = 'Content-Type: multipart/mixed; boundary="B"\n{}\n--B\nContent-Type: text/cloud-config\n\n' + BODY + "--B--\n"
DELIMITERS = "{{=<% %>=}}\n"
HEADS = ["#cloud-config\n", "", "# Managed by Ansible\n#cloud-config\n", "# cloud-config\n", "#cloud_config\n", "\n  #Cloud-Config\n",
         "---\n#cloud-config\n", "#cloud-config\r\n---\r\n", "#upstart-job\n", "# MIME-Version: 1.0\n", "MIME-Version: 1.0\n\n",
         "MIME-Version: 1.0\n\n#cloud-config\n", "#cloud-config\n# MIME-Version: 1.0\n",
         "## template: jinja\n#cloud-config\n", "## template: jinja\n",
         "## template:jinja\n#cloud-config\n", "\n## template: jinja\n#cloud-config\n", "## template: jinja2\n#cloud-config\n",
         "#cloud-config-archive\n", "#cloud-config-archive\n- |\n  ", DELIMITERS, DELIMITERS + "#cloud-config\n", "# {{name}}\n#cloud-config\n",
         DELIMITERS + "## template: jinja\n{% set a = 1 %}\n#cloud-config\nhostname: {{ v1.name }}\n"]
CONFIGS = ["- id\n", "runcmd id\n", "runcmd:\n\t- id\n", "a: b: c\n", "a:\n  - b\n c: d\n", "a: 1\n---\nb: 2\n", "a: *.log\n", "a: !secret\n",
           "a: 'b\n", "a: &x [1]\nb: *x\n", "a: 1\na: 2\n", "a: !!binary YQ==\n", "a: [\nb,\n]\n", "hostname: {{name}}\n",
           "a: b\t\n", "a: 'b\tc' # d\te\nf: |\n  g\th\n"]
SAMPLES = [*(head + BODY for head in HEADS), *("#cloud-config\n" + config for config in CONFIGS), MIME.format("MIME-Version: 1.0\n"), MIME.format(""),
           "#!/bin/sh\nid\n", "#!/bin/sh\r\nid\r\n", "\n#!/bin/sh\nid\n", "I2Nsb3VkLWNvbmZpZwp7fQo=\n"]


@pytest.fixture(scope="module", autouse=True)
def profile(lab):
    push_placeholder_agent(lab.nodes[0], lab.dir / "agent")
    lab.nodes[0].pxectl("profile", "add", "cloud", "--disk-image", make_image(lab.dir / "image.raw"))


def cloud_init(*words):
    modules = unpacked("cloud-init") / "usr/lib/python3/dist-packages"
    return json.loads(run("unshare", "--net", "--mount", "sh", "-c", 'mount -t sysfs sysfs /sys && exec "$@"', "sh", "env", f"PYTHONPATH={modules}",
                          sys.executable, "-B", Path(__file__).parent / "support/cloud_init.py", *words).stdout)


def test_the_warning_is_given_exactly_for_user_data_that_cloud_init_ignores(lab, tmp_path):
    warned = []
    for number, sample in enumerate(SAMPLES):
        (tmp_path / "template").write_text(sample)
        (tmp_path / str(number)).write_text(sample.removeprefix(DELIMITERS).replace("{{name}}", "n07"))
        text = lab.nodes[0].pxectl("--yes", "profile", "add", f"p{number}", "--disk-image", "cloud-disk",
                                   "--template", f"user-data={tmp_path}/template").stderr
        warned.append(("will ignore this user-data" in text, "no public key" in text))
    effects = cloud_init("user-data", *(tmp_path / str(number) for number in range(len(SAMPLES))))
    assert [(sample, has_effect) for sample, has_effect, said in zip(SAMPLES, effects, warned, strict=True) if said != (not has_effect,) * 2] == []
    assert any(effects) and not all(effects)


def test_what_a_variable_supplies_is_not_judged_and_vendor_data_is(lab, tmp_path):
    for name, text, is_ignored in (("user-data", "{{vars.all}}", False), ("user-data", "#cloud-config\na: 1\n{{vars.more}}\n", False),
                                   ("vendor-data", BODY, True)):
        (tmp_path / "template").write_text(text)
        done = lab.nodes[0].pxectl("--yes", "profile", "add", "other", "--disk-image", "cloud-disk", "--template", f"{name}={tmp_path}/template")
        assert (f"will ignore this {name}" in done.stderr) == is_ignored, text
        lab.nodes[0].pxectl("profile", "remove", "other", "--yes")


def test_every_renderer_configures_the_card_that_booted_however_late_its_driver_loads(lab, client):
    node = lab.nodes[0]
    node.pxectl("host", "add", "n07", "--mac", client.mac)
    assert client.udhcpc()
    node.pxectl("--yes", "boot", "once", "n07", "cloud")
    config = load_seed(client, node, client.mac) / "network-config"
    for driver in ("early", "late"):
        files = cloud_init("network", config, client.mac, driver)
        assert {f"MACAddress={client.mac}", f"Name={files['card']}", "DHCP=ipv4"} <= set(files["networkd"].split()), files
        assert f"iface {files['card']} inet dhcp" in files["eni"], files
        card, = yaml.safe_load(files["netplan"])["network"]["ethernets"].values()
        assert card.items() >= {"match": {"macaddress": client.mac}, "dhcp4": True}.items(), files


@pytest.mark.parametrize("file, is_renamed", [("ubuntu-26.04-server-cloudimg-amd64.img", False), ("resolute-server-cloudimg-amd64.img", False),
                                              ("ubuntu-24.04-server-cloudimg-amd64.img", True)])
def test_a_card_that_the_images_initrd_uses_keeps_its_name(lab, client, tmp_path, file, is_renamed):
    node = lab.nodes[0]
    node.pxectl("profile", "add", client.name, "--disk-image", make_image(tmp_path / file))
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--mac", f"02{client.mac[2:]}", "--ip", "auto", "--bond", "lacp")
    node.pxectl("--yes", "boot", "once", client.name, client.name)  # refused if the nodes took the file for the operator's own
    card, = yaml.safe_load(node.pxectl("boot", "explain", client.name, "--render", "network-config").stdout)["ethernets"].values()
    assert ("set-name" in card) == is_renamed


def test_an_invalid_catalogue_does_not_stop_a_disk_image_from_a_file(lab, client, tmp_path):
    catalogue = lab.nodes[0].conf / "systems/common/downloads.yaml"
    catalogue.parent.mkdir(parents=True)
    catalogue.write_text("acme: {}\n")
    done = lab.nodes[0].pxectl("profile", "add", client.name, "--disk-image", make_image(tmp_path / "image.raw"), check=False)
    catalogue.unlink()
    assert done.returncode == 0 and "downloads.yaml:1" in done.stderr, done
