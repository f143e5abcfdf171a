"""With HTTPS on: what DHCP and the scripts name, followed with raw DHCP and curl as firmware and iPXE would."""

import contextlib
import hashlib
import re
import ssl

import ask
import https_site
import pytest
from rawclient import RawClient

from lab import wait_for

pytestmark = pytest.mark.full

WITH_HTTPS = "ipxe-x64 option 175=130101140101eb03011501"  # HTTP, HTTPS, version 1.21.1


@pytest.fixture
def site(bootable):
    bootable.nodes[0].pxectl("profile", "set", "tiny", "--args", "phone={{phone_home}} repo={{image_url}}")
    https_site.enable(bootable)
    return bootable


@pytest.fixture
def machine(site, client):
    site.nodes[0].pxectl("host", "add", client.name, "--mac", client.mac, "--profile", "tiny")
    assert client.udhcpc()
    return client


def lease(client, question):
    with contextlib.closing(RawClient(client)) as raw:
        return ask.discover(raw, f"{question} mac={client.mac}", tries=30, ack=True)


def get(lab, client, url):
    return client.run("curl", "-sSf", "--noproxy", "*", "--cacert", https_site.authority(lab), url).stdout


def chained(script):
    return re.findall(r"(?m)^chain .* (https://\S+)", script)


def test_ipxe_is_led_to_https_with_the_fingerprint_in_the_firmwares_lease(site, machine):
    node = site.nodes[0]
    fingerprint = hashlib.sha256(ssl.PEM_cert_to_DER_cert(https_site.authority(site).read_text())).hexdigest()
    assert lease(machine, "rom-x64")["options"]["175"].startswith(f"5a40{fingerprint}9faf717b")
    node.pxectl("boot", "once", machine.name, "tiny")

    first = get(site, machine, lease(machine, WITH_HTTPS)["file"])
    assert len(chained(first)) == 3 and "vmlinuz" not in first and "phone-home" not in first
    assert node.json("boot", "show", machine.name)["state"] == "ONCE_ARMED"

    script = get(site, machine, chained(first)[0])
    assert node.json("boot", "show", machine.name)["state"] == "ONCE_CLAIMED"
    files = re.findall(r"(?m)^(kernel|initrd) .*?(https://\S+)", script)
    assert len(files) == 6 and all(get(site, machine, url) == kind * 1000 for kind, url in files)
    assert "phone=${base}/phone-home/" in script and "repo=${base}/tiny@" in script and not re.search(r"(?m)^set \S+ https", script)
    wait_for("the history to show HTTPS",
             lambda: all(https_site.transports(node, machine.name).get(stage) == {"HTTPS"} for stage in ("script", "kernel", "initrd")))


def test_an_ipxe_without_https_gets_its_script_at_once(site, machine):
    script = get(site, machine, lease(machine, "ipxe-x64")["file"])
    assert "vmlinuz" in script and "https" not in script


def test_only_enrolled_firmware_gets_an_https_url_and_only_while_https_is_on(site, machine):
    node = site.nodes[0]

    def explained():
        return node.pxectl("boot", "explain", machine.name, "--arch", "uefi-x64-http").stdout
    assert lease(machine, "http-x64")["file"].startswith("http://")
    node.pxectl("host", "set", machine.name, "--https-boot", "yes")
    url = lease(machine, "http-x64")["file"]
    assert url.startswith("https://")
    machine.run("curl", "-sSf", "--noproxy", "*", "--cacert", https_site.authority(site), "-o", "/dev/null", url)
    assert "the firmware must trust" in explained() and "iPXE loads from https://" in explained()

    node.pxectl("cluster", "set", "https=off")
    wait_for("plain URLs", lambda: lease(machine, "http-x64")["file"].startswith("http://"))
    wait_for("a lease without the fingerprint", lambda: "175" not in lease(machine, "rom-x64")["options"])
    assert "tls=" not in lease(machine, WITH_HTTPS)["file"]
    assert "https-boot has no effect while HTTPS is off" in explained()


def test_a_profile_that_demands_https_gives_the_reason_by_http_and_no_ticket(site, machine, tmp_path):
    node = site.nodes[0]
    (tmp_path / "token").write_text("s3cret")
    (tmp_path / "join").write_text("{{secret.token}}")
    node.pxectl("secret", "set", "token", "--file", tmp_path / "token")
    node.pxectl("profile", "add", "strict", "--image", "tiny", "--kernel", "vmlinuz", "--template", f"join={tmp_path / 'join'}",
                "--seed", "join", "--secrets-by", "https")
    site.wait_ticket_key()
    node.pxectl("boot", "once", machine.name, "strict")
    first = get(site, machine, lease(machine, WITH_HTTPS)["file"])
    assert "@seed" not in first and len(chained(first)) > len(site.nodes), "one pass by HTTPS might meet a failover"
    script = get(site, machine, chained(first)[0])
    seeds = re.findall(r"\S+/@seed/\S+", script)
    assert seeds and all(url.startswith("https://") for url in seeds), script
    assert "s3cret" in get(site, machine, seeds[0])

    node.pxectl("boot", "once", machine.name, "strict")
    refusal = get(site, machine, lease(machine, "ipxe-x64")["file"])
    assert re.search(r"(?m)^echo Network boot: .*HTTPS", refusal) and "@seed" not in refusal


@pytest.mark.parametrize("default_profile", ["none", "tiny"])
def test_doctor_fetches_by_https_and_names_a_blocked_port(site, default_profile):
    node, blocked = site.nodes[0], site.nodes[1]
    node.pxectl("cluster", "set", f"profile={default_profile}")
    blocked.exec("nft", "table inet block { chain in { type filter hook input priority 0; tcp dport 443 reject with tcp reset; }; }")
    try:
        found = {each["what"]: each for each in node.json("doctor", check=False)["findings"]}
    finally:
        blocked.exec("nft", "delete", "table", "inet", "block")
    assert [found[f"HTTPS of {each.name}"]["level"] for each in site.nodes] == ["ok", "warn", "ok"]
    assert "TCP port 443" in found[f"HTTPS of {blocked.name}"]["text"]
