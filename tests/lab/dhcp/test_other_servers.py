"""Several routers, and boot files for clients that are not PXE or on other servers: set by flags, and read by real DHCP clients."""

import subprocess
from pathlib import Path

import ask
import pytest
import yaml
from rawclient import RawClient

from lab import spawn, wait_for

pytestmark = pytest.mark.full
HOOK = Path(__file__).resolve().parents[1] / "guest/client-hook"


def told(client, *words):
    """The variables that a DHCP client gives its script when it is bound."""
    out = client.dir / "told"
    out.unlink(missing_ok=True)
    process = spawn(client.isolated(*[str(word).replace("@OUT", str(out)) for word in words]),
                    stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for(f"{client.name} to get its lease", out.exists)
    finally:
        process.terminate()
        process.wait()
    return dict(line.split("=", 1) for line in out.read_text().splitlines() if "=" in line)


def udhcpc(client):
    return told(client, "env", "OUT=@OUT", "CONFIGURE=1", "udhcpc", "-i", "eth0", "-f", "-T", "1", "-V", "SomeSwitch",
                "-O", "tftp", "-O", "bootfile", "-s", HOOK)


def dhclient(client):
    (client.dir / "dhclient.conf").write_text("request subnet-mask, routers;\ninitial-interval 1;\n")
    return told(client, "dhclient", "-4", "-d", "-cf", client.dir / "dhclient.conf", "-lf", "/run/leases", "-pf", "/run/pid",
                "-sf", HOOK, "-e", "OUT=@OUT", "eth0")


def explained(node, machine):
    return {line["value"]: line["result"] for line in node.json("boot", "explain", machine)["lines"]}


def test_a_switch_is_sent_to_another_server(lab, client):
    node = lab.nodes[0]
    node.pxectl("profile", "add", "sw", "--loader", "any=/configs/sw1.cfg", "--next-server", "10.77.0.9", "--server-name", "boot1")
    node.pxectl("host", "add", "sw1", "--mac", client.mac, "--profile", "sw")
    got = udhcpc(client)
    assert [got[name] for name in ("siaddr", "sname", "boot_file", "tftp", "bootfile")] == [
        "10.77.0.9", "boot1", "/configs/sw1.cfg", "10.77.0.9", "/configs/sw1.cfg"]
    got = dhclient(client)
    assert [got[name] for name in ("new_next_server", "new_server_name", "new_filename")] == ["10.77.0.9", "boot1", "/configs/sw1.cfg"]
    lines = explained(node, "sw1")
    assert [lines[name] for name in ("without PXE", "next server", "server name")] == ["/configs/sw1.cfg from 10.77.0.9", "10.77.0.9", "boot1"]
    assert "problem" not in lines
    assert {"name": "sw", "nbp": {"any": "/configs/sw1.cfg"}, "next_server": "10.77.0.9", "server_name": "boot1"} in yaml.safe_load(
        node.pxectl("export").stdout)["profiles"]
    refused = node.pxectl("boot", "once", "sw1", "sw", check=False)
    assert refused.returncode != 0 and "cannot be booted once" in refused.stderr, refused


def test_a_switch_fetches_its_file_from_the_cluster(lab, client, tmp_path):
    node = lab.nodes[0]
    (tmp_path / "sw2.cfg").write_text("hostname sw2\n")
    node.pxectl("image", "push", "configs", tmp_path)
    node.pxectl("profile", "add", "sw2", "--image", "configs", "--loader", "any=sw2.cfg")
    node.pxectl("host", "add", "sw2", "--mac", client.mac, "--profile", "sw2")
    got = udhcpc(client)
    assert client.run("curl", "-sS", "--noproxy", "*", f"tftp://{got['siaddr']}/{got['boot_file']}").stdout == "hostname sw2\n"


def test_routers_are_listed_and_get_their_addresses(lab, client):
    node = lab.nodes[0]
    done = node.pxectl("subnet", "set", "lab", "--more-gateways", "10.77.0.250,10.78.0.1")
    assert "gateway 10.78.0.1 is outside 10.77.0.0/24" in done.stderr and "10.77.0.250" not in done.stderr, done
    done = node.pxectl("--yes", "host", "add", "router2", "--mac", client.mac, "--ip", "10.77.0.250")
    assert "10.77.0.250 is a gateway of subnet lab" in done.stderr, done
    routers = "10.77.0.1 10.77.0.250 10.78.0.1"
    got = udhcpc(client)
    assert (got["ip"], got["router"]) == ("10.77.0.250", routers)
    got = dhclient(client)
    assert (got["new_ip_address"], got["new_routers"]) == ("10.77.0.250", routers)


def test_a_boot_that_leaves_the_cluster_is_not_stalled(lab, client, tmp_path):
    node = lab.nodes[0]
    (tmp_path / "boot.0").write_text("program")
    node.pxectl("image", "push", "own", tmp_path)
    profiles = {"fetched": ["--image", "own", "--loader", "any=boot.0"], "away": ["--next-server", "10.77.0.9", "--loader", "bios=boot.0"],
                "stuck": ["--image", "own", "--loader", "bios=boot.0"]}
    macs = {"fetched": client.mac, "away": "52:54:00:7e:00:01", "stuck": "52:54:00:7e:00:02"}
    for name, flags in profiles.items():
        node.pxectl("profile", "add", name, *flags)
        node.pxectl("host", "add", name, "--mac", macs[name], "--profile", name)
    got = udhcpc(client)
    client.run("curl", "-sS", "--noproxy", "*", f"tftp://{got['siaddr']}/{got['boot_file']}")
    raw = RawClient(client)
    try:
        for name in ("away", "stuck"):
            assert ask.discover(raw, f"rom-bios mac={macs[name]}", tries=10, ack=True)["file"].endswith("boot.0")
    finally:
        raw.close()

    def states(name):
        return [boot["state"] for boot in node.json("boot", "history", name)["boots"]]

    wait_for("the last boot, which fetches nothing, to stall", lambda: "BOOT_STALLED" in states("stuck"))
    assert "BOOT_STALLED" not in states("fetched") + states("away")


@pytest.mark.parametrize("words, error", [
    (["subnet", "set", "lab", "--gateway", "10.77.0.1,10.77.0.2"], "--more-gateways"),
    (["subnet", "set", "lab", "--more-gateways", "10.77.0.255"], "not a host address"),
    (["profile", "add", "bad", "--loader", "any=sw.cfg"], "no image"),
])
def test_mistakes_are_refused(lab, words, error):
    done = lab.nodes[0].pxectl(*words, check=False)
    assert done.returncode != 0 and error in done.stderr, done
