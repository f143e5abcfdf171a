"""`lease import` reads all the files that the old server itself would read when it starts."""

import json
import time

import pytest
from old_server import OldServer

from lab import wait_for

pytestmark = pytest.mark.full
LAB_NODES = 1
HEAD = "address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,state,user_context\n"


def write(path, *rows):
    """Rows of (last byte of the address, last byte of the MAC, lifetime); a lifetime of 0 deletes the lease."""
    end = int(time.time()) + 3600
    path.write_text(HEAD + "".join(f"10.77.0.{ip},52:54:00:2e:00:{mac},,{lifetime},{end},1,0,0,,0,\n" for ip, mac, lifetime in rows))


def leases(node, first, last):
    return {lease["ip"]: lease["mac"] for lease in node.json("lease", "list")["leases"] if first <= int(lease["ip"].split(".")[3]) <= last}


def take(node, path, server="kea"):
    return node.pxectl("lease", "import", "--from", server, path, check=False)


@pytest.mark.parametrize("base, named", [(20, "leases.csv"), (30, "leases.csv.2")])
def test_later_files_of_kea_replace_earlier_ones(lab, tmp_path, base, named):
    write(tmp_path / "leases.csv.2", *[(base + i, base + i, 3600) for i in range(4)])
    write(tmp_path / "leases.csv.1", (base + 1, base + 5, 3600), (base + 2, base + 6, 3600))
    write(tmp_path / "leases.csv", (base + 2, base + 7, 3600), (base + 3, base + 3, 0))
    done = take(lab.nodes[0], tmp_path / named)
    assert done.returncode == 0 and "leases.csv.2, then" in done.stderr, done
    assert leases(lab.nodes[0], base, base + 9) == {f"10.77.0.{base + ip}": f"52:54:00:2e:00:{base + mac}" for ip, mac in [(0, 0), (1, 5), (2, 7)]}


def test_a_completed_cleanup_replaces_its_input(lab, tmp_path):
    write(tmp_path / "leases.csv.2", (40, 40, 3600))
    write(tmp_path / "leases.csv.1", (41, 41, 3600))
    write(tmp_path / "leases.csv.completed", (42, 42, 3600))
    write(tmp_path / "leases.csv", (43, 43, 3600))
    assert take(lab.nodes[0], tmp_path / "leases.csv").returncode == 0
    assert sorted(leases(lab.nodes[0], 40, 49)) == ["10.77.0.42", "10.77.0.43"]


def test_a_machine_that_was_off_gets_the_address_of_its_ended_lease(lab, client, tmp_path):
    node, ended = lab.nodes[0], "ends 4 2020/01/02 03:04:05; binding state free;"
    others = "".join(f"lease 10.77.0.{ip} {{ {ended} hardware ethernet 52:54:00:2e:02:{ip:02x}; }}\n" for ip in range(110, 200) if ip != 150)
    (tmp_path / "dhcpd.leases").write_text(f"{others}lease 10.77.0.150 {{ {ended} hardware ethernet {client.mac}; }}\n")
    done = take(node, tmp_path / "dhcpd.leases", "dhcpd")
    assert done.returncode == 0 and "90 previous addresses remembered" in done.stdout and not leases(node, 100, 199), done
    node.pxectl("host", "add", "new", "--mac", "52:54:00:2e:03:01", "--ip", "auto")
    assert not 110 <= int(node.json("host", "show", "new")["ip"].split(".")[3]) < 200
    lines = client.run("dhclient", "-4", "-1", "-v", "-sf", "/bin/true", "-lf", client.dir / "leases", "-pf", client.dir / "pid", "eth0").stderr
    client.run("sh", "-c", f"kill $(cat {client.dir}/pid)")
    assert "bound to 10.77.0.150 " in lines, lines


def test_missing_files_are_named(lab, tmp_path):
    node = lab.nodes[0]
    write(tmp_path / "leases.csv")
    assert "end in .2, .1 or .completed" in take(node, tmp_path / "leases.csv").stderr
    write(tmp_path / "leases.csv", (50, 50, 3600))
    (tmp_path / "leases.csv.2").symlink_to("gone")
    done = take(node, tmp_path / "leases.csv")
    assert done.returncode == 2 and "leases.csv.2 cannot be read" in done.stderr and not leases(node, 50, 59), done
    (tmp_path / "dhcpd.leases~").write_text("lease 10.77.0.51 { ends never; hardware ethernet 52:54:00:2e:00:51; }\n")
    done = take(node, tmp_path / "dhcpd.leases", "dhcpd")
    assert done.returncode == 2 and "the leases are in" in done.stderr, done
    (tmp_path / "dnsmasq.leases").write_text("duid 00:01:00:01\n0 T1234 2001:db8::5 * 00:01:00:02\n")
    assert "1 DHCPv6 entry is left out" in take(node, tmp_path / "dnsmasq.leases", "dnsmasq").stderr


class CleaningKea(OldServer):
    """Kea with a lease file, which it cleans up every `interval` seconds."""

    def __init__(self, directory, interval):
        self.database = {"type": "memfile", "name": str(directory / "kea-leases4.csv"), "lfc-interval": interval}
        (directory / "kea.conf").write_text(json.dumps({"Dhcp4": {
            "interfaces-config": {"interfaces": ["eth0"]},
            "subnet4": [{"id": 1, "subnet": "10.77.0.0/24", "pools": [{"pool": "10.77.0.60-10.77.0.69"}]}]}}))
        super().__init__("kea", directory / "kea.conf")

    def start(self):
        conf = json.loads(self.conf.path.read_text())
        conf["Dhcp4"]["lease-database"] = self.database
        self.conf.path.write_text(json.dumps(conf))
        super().start()

    def lease(self, mac):
        return self.ask(f"os mac={mac}", ack=True)["yiaddr"], mac


def test_the_leases_of_a_real_kea_survive_its_cleanup(lab, tmp_path):
    older = tmp_path / "kea-leases4.csv.2"

    def is_cleaned():
        try:
            return all(mac in older.read_text() for mac in given.values())
        except FileNotFoundError:
            return False

    with CleaningKea(tmp_path, 2) as kea:
        given = dict(kea.lease(f"52:54:00:2e:01:0{number}") for number in range(3))
        wait_for("Kea to clean up its lease file", is_cleaned)
    with CleaningKea(tmp_path, 3600) as kea:
        given.update([kea.lease("52:54:00:2e:01:09")])
    assert "52:54:00:2e:01:00" not in (tmp_path / "kea-leases4.csv").read_text()
    done = take(lab.nodes[0], tmp_path / "kea-leases4.csv")
    assert done.returncode == 0 and leases(lab.nodes[0], 60, 69) == given, done
