"""Runs a file's tests twice: with the cluster as the DHCP server, and in proxy mode beside dnsmasq."""

import contextlib
import signal
import subprocess

import pytest

from lab import spawn, wait_for

OTHER_SERVER = "10.77.0.5"
both_modes = pytest.mark.parametrize("lab", ["on", pytest.param("proxy", marks=pytest.mark.full)], indirect=True, scope="module")
proxy_mode = pytest.mark.parametrize("lab", ["proxy"], indirect=True, scope="module")


@contextlib.contextmanager
def beside_dnsmasq(lab, *options):
    """The other server assigns addresses, also in 10.78.0.0/24 behind a relay. Without further options for dnsmasq, it knows nothing of
    network boot, except for name_as_next_server()."""
    lab.nodes[0].pxectl("cluster", "set", "dhcp=proxy")
    server = lab.other_server = lab.client("other", "52:54:00:7c:00:fe")
    server.run("ip", "addr", "add", f"{OTHER_SERVER}/24", "dev", "eth0")
    (server.dir / "hosts").touch()
    process = server.process = spawn(
        ["ip", "netns", "exec", server.ns, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--no-ping",
         f"--dhcp-leasefile={server.dir}/leases", "--dhcp-range=10.77.0.210,10.77.0.250,1h", "--user=root",
         "--dhcp-range=10.78.0.210,10.78.0.250,255.255.255.0,1h", "--dhcp-authoritative",
         f"--dhcp-hostsfile={server.dir}/hosts", f"--dhcp-boot=tag:grub,,,{lab.nodes[0].ip}", *options],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    try:
        wait_for("the other server", lambda: ":67 " in server.run("ss", "-lun").stdout)
        yield
    finally:
        process.terminate()
        process.wait()


def addresses_of(lab, mac):
    """What the DHCP server, whichever it is, has leased to the machine."""
    ours = [lease["ip"] for lease in lab.nodes[1].json("lease", "list")["leases"] if lease["mac"] == mac]
    if lab.other_server is None:
        return ours
    assert ours == []
    return [words[2] for words in map(str.split, (lab.other_server.dir / "leases").read_text().splitlines()) if words[1] == mac]


def name_as_next_server(lab, macs):
    """FIELD 46: GRUB reads its server from the other server's reply alone."""
    if lab.other_server is not None:
        (lab.other_server.dir / "hosts").write_text("".join(f"{mac},set:grub\n" for mac in macs))
        lab.other_server.process.send_signal(signal.SIGHUP)


def ignore_proxy_offers(client):
    """udhcpc plays the firmware in some tests, but would accept an offer without an address."""
    client.run("nft", "table netdev offers { chain in { type filter hook ingress device eth0 priority 0; udp sport 67 @th,192,32 0 drop; }; }")
