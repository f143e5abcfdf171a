"""The tool that asks other DHCP servers finds what their configuration says: the same for the three, each in its own words."""

import signal
import subprocess
import time
from pathlib import Path

import pytest
from ask import read_question
from old_server import OldServer

from lab import LabError, namespaces

pytestmark = pytest.mark.full
TOOL = Path(__file__).parent / "support/old_server.py"
KNOWN = "52:54:00:aa:00:02"
# Interfaces, users, files, partners and scripts of another machine; known machines in a file beside it, named as it was there.
CONFIGURATIONS = {
    "dnsmasq": ("""
user=nobody
bind-interfaces
interface=eth3     # the others are elsewhere
interface=br0.7
dhcp-script=/usr/local/bin/leased
conf-file=/etc/dnsmasq.d/beside.conf
dhcp-range=10.77.0.100,10.77.0.120,1h
dhcp-range=10.2.0.50,10.2.0.60,255.255.255.0,1h
dhcp-mac=set:never,52:54:00:bb:*:*
dhcp-ignore=tag:never
dhcp-match=set:x64,option:client-arch,7
dhcp-boot=tag:x64,x64.efi,,10.77.0.9
dhcp-option=tag:eth3,option:ntp-server,10.77.0.5
""", f"dhcp-host={KNOWN},10.77.0.7\n"),
    "dhcpd": ("""
include "/etc/dhcp/beside.conf";
failover peer "both" { primary; address 10.9.9.1; port 647; peer address 10.9.9.2; peer port 647; }
option arch code 93 = unsigned integer 16;
class "never" { match if substring(hardware, 1, 4) = 52:54:00:bb; }
class "x64" { match if option arch = 00:07; next-server 10.77.0.9; filename "x64.efi"; }
option ntp-servers 10.77.0.5;
default-lease-time 3600;
subnet 10.77.0.0 netmask 255.255.255.0 { pool { failover peer "both"; deny members of "never"; range 10.77.0.100 10.77.0.120; } }
subnet 10.2.0.0 netmask 255.255.255.0 { range 10.2.0.50 10.2.0.60; }
""", f"host known {{ hardware ethernet {KNOWN}; fixed-address 10.77.0.7; }}\n"),
    "kea": ("""{ "Dhcp4": { // as it was there
 "interfaces-config": { "interfaces": [ "eth3/10.9.9.1", "br0.7" ] },
 "control-socket": { "socket-type": "unix", "socket-name": "/var/run/elsewhere/socket" },
 "hooks-libraries": [ { "library": "/opt/kea/hooks/libdhcp_ha.so" } ],
 "lease-database": { "type": "mysql", "name": "leases", "host": "db.example" },
 "valid-lifetime": 3600,
 "option-data": [ { "name": "ntp-servers", "data": "10.77.0.5" } ],
 "client-classes": [ { "name": "DROP", "test": "substring(pkt4.mac, 3, 1) == 0xbb" },
  { "name": "x64", "test": "option[93].hex == 0x0007", "next-server": "10.77.0.9", "boot-file-name": "x64.efi" } ],
 "subnet4": [ # two
  { "id": 1, "subnet": "10.77.0.0/24", "interface": "eth3", "pools": [ { "pool": "10.77.0.100-10.77.0.120" } ],
    "reservations": <?include "/etc/kea/beside.conf"?> },
  { "id": 2, "subnet": "10.2.0.0/24", "pools": [ { "pool": "10.2.0.50-10.2.0.60" } ] }, ] } }
""", f'[ {{ "hw-address": "{KNOWN}", "ip-address": "10.77.0.7" }} ]')}


@pytest.fixture(params=CONFIGURATIONS)
def conf(request, tmp_path):
    """(name of the server, its configuration file)"""
    text, beside = CONFIGURATIONS[request.param]
    (tmp_path / "beside.conf").write_text(beside)
    (tmp_path / "main").write_text(text)
    return request.param, tmp_path / "main"


def booted(answer):
    """The program, wherever the server said it."""
    return answer["file"] or bytes.fromhex(answer["options"].get("67", "")).rstrip(b"\0").decode()


def test_it_says_what_the_real_server_answers(conf):
    with OldServer(*conf) as server:
        bios, x64 = server.ask("rom-bios"), server.ask("rom-x64")
        assert bios["type"] == "offer" and 100 <= int(bios["yiaddr"].rpartition(".")[2]) <= 120
        assert (booted(bios), booted(x64), x64["siaddr"]) == ("", "x64.efi", "10.77.0.9")
        assert x64["options"]["42"] == "0a4d0005" and x64["options"]["51"] == "00000e10", x64
        assert server.ask(f"os mac={KNOWN}")["yiaddr"] == "10.77.0.7"
        far = server.ask("rom-x64 relay=10.2.0.1 circuit=port7")
        assert far["yiaddr"].startswith("10.2.0.5") and far["options"]["82"] == "0105" + b"port7".hex(), far
        assert server.ask("os mac=52:54:00:bb:00:01") is None


def test_an_error_of_the_configuration_is_told(conf):
    name, path = conf
    path.write_text(path.read_text().replace("10.77.0.120", "10.77.0.nothing"))
    with pytest.raises(LabError, match="ended with exit code"), OldServer(name, path):
        pass


@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGTERM])
def test_one_that_is_ended_leaves_nothing(conf, how):
    words = [str(TOOL), *map(str, conf), *["--ask", "os mac=52:54:00:bb:00:01"] * 50]
    with subprocess.Popen(words, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, start_new_session=True) as tool:
        while f"old{tool.pid}-1-asker" not in namespaces(f"old{tool.pid}"):
            assert tool.poll() is None, tool.stderr.read()
            time.sleep(0.05)
        tool.send_signal(how)
        said = tool.communicate()
    assert tool.returncode == 130 and not namespaces(f"old{tool.pid}"), said


def test_a_question_says_what_differs():
    options, mac, relay = read_question("ipxe-bios mac=52:54:00:00:00:09 vendor='A ROM' user= option 43=0102 client-id=01:02 relay=10.2.0.1 remote=r")
    assert (mac, relay, options[60], options[77]) == ("52:54:00:00:00:09", "10.2.0.1", b"A ROM", b"")
    assert (options[43], options[61], options[82], options[93]) == (b"\1\2", b"\1\2", b"\2\1r", b"\0\0")
    for wrong, told in (("toaster", "no kind"), ("os colour=red", "colour=red"), ("", "no kind")):
        with pytest.raises(ValueError, match=told):
            read_question(wrong)
