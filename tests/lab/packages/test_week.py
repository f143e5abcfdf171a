"""A week at an ordinary site. Its operator installs the portable bundle and replaces dnsmasq, with commands that are read from the manual."""

import contextlib
import os
import re
import shutil

import pytest
import site_trees
from conftest import make_lab
from ordinary_site import FAR, NEAR, Site, from_guide
from pair_site import boot, wait_renewals
from walkthrough import page_text

from lab import remove, wait_for, wait_without

pytestmark = [pytest.mark.full, pytest.mark.vm, pytest.mark.needs("portable packages")]

DOMAIN = "lab.example"
PRINTER, N07 = f"{NEAR}.30", f"{FAR}.31"
DNSMASQ = f"""\
interface=eth0
domain={DOMAIN}
local=/{DOMAIN}/
expand-hosts
dhcp-authoritative
dhcp-range=set:office,{NEAR}.100,{NEAR}.149,255.255.255.0,12h
dhcp-range=set:rack,{FAR}.100,{FAR}.149,255.255.255.0,12h
dhcp-option=tag:office,option:router,{NEAR}.1
dhcp-option=tag:rack,option:router,{FAR}.1
enable-tftp
tftp-root=/srv/tftp
"""
OPEN_PORTS = {"firewalld": "sudo firewall-cmd", "ufw": "sudo ufw allow"}


class Office:
    """The machines of the site. The first address that each of them gets must be its only one."""

    def __init__(self, site):
        self.site, self.addresses = site, {}
        self.always_on = [site.workstation("nas", "dhclient"), site.workstation("camera", "dhclient", is_far=True)]
        self.desks = [site.workstation("printer", "udhcpc"), site.workstation("desk1", "dhcpcd"), site.workstation("desk2", "dhclient"),
                      site.workstation("bench1", "udhcpc", is_far=True), site.workstation("bench2", "dhcpcd", is_far=True)]
        self.n07, self.n08 = site.machine("n07", is_far=True), site.machine("n08")

    def record(self, addresses):
        self.addresses = addresses | self.addresses
        assert addresses.items() <= self.addresses.items(), f"{addresses} instead of {self.addresses}"
        assert len(set(self.addresses.values())) == len(self.addresses), self.addresses

    def wrong_names(self):
        """Each running machine has its name in both directions, from both networks, and on every DNS server that DHCP names."""
        running = [each.host.name for each in self.always_on + self.desks if each.process is not None]
        queries = [query for name in running for query in (([f"{name}.{DOMAIN}"], self.addresses[name]),
                                                           (["-x", self.addresses[name]], f"{name}.{DOMAIN}."))]
        for reader in self.always_on:
            assert reader.name_servers()
            for server, (query, expected) in ((server, query) for server in reader.name_servers() for query in queries):
                if (answer := reader.look_up(server, *query)) != expected:
                    return [f"{reader.host.name} got '{answer}' for {query} from {server}, instead of {expected}"]
        return []

    def check(self):
        self.record(wait_renewals(self.always_on, 1))
        wait_without("the machines' names", self.wrong_names)

    def morning(self):
        self.record(boot(self.desks))
        self.check()

    def spend(self, hours, is_synchronised=True):
        self.site.let_pass(hours, is_synchronised)
        self.record(wait_renewals(self.always_on, 1))

    def evening_and_night(self, is_synchronised=True):
        """The night is longer than a lease."""
        self.spend(10, is_synchronised)
        for each in self.desks:
            assert set(each.history()) == {self.addresses[each.host.name]}, each.history()
            each.switch_off()
        for _ in range(2):
            self.spend(7, is_synchronised)
        self.check()

    def expect_ended_leases(self):
        """A name ends with its lease, unless the address is reserved."""
        reader, names = self.always_on[0], {each.host.name for each in self.desks} - {"printer"}
        wait_without("the names to end", lambda: [name for name in names for server in reader.name_servers()
                                                  if reader.look_up(server, f"{name}.{DOMAIN}")])

    def boot_from_network(self, machine):
        machine.start()
        marker, _ = machine.wait()
        assert marker["payload"] == "ok", marker
        self.record({machine.name: marker["ip"]})


@pytest.fixture
def site():
    name = f"pxk{os.getpid()}"
    try:
        with contextlib.ExitStack() as stack:
            made = Site(make_lab(name, 0), stack)
            with made.showing_journals():
                yield made
    finally:
        remove(name)


def start_dnsmasq(site, office):
    root = site.old.tree / "srv/tftp"
    root.mkdir()
    site.old.write("etc/dnsmasq.conf", f"{DNSMASQ}{site_trees.pxelinux(root)}\nconf-dir=/etc/dnsmasq.d/,*.conf\n")
    site.old.write("etc/dnsmasq.d/hosts.conf", f"dhcp-host={office.desks[0].host.mac},printer,{PRINTER}\ndhcp-host={office.n07.mac},n07,{N07}\n")
    site.old.power_on()
    site.start_relay(f"dhcrelay -id vlan30 -iu eth0 {site.old.ip}")


def install(site):
    for server in site.servers:
        server.power_on()
        if server.firewall == "ufw":
            server.type("sudo ufw --force enable")
        server.type(from_guide("software.md", "tar -xzf"))
        server.type(from_guide("requirements.md", OPEN_PORTS[server.firewall]).replace("eth1", "eth0"))
    first = site.servers[0]
    first.type(from_guide("create.md", "sudo pxectl cluster init").replace("eth1", "eth0"))
    for server in site.servers[1:]:
        created = first.type(from_guide("create.md", "sudo pxectl cluster token create").replace("pxe2", server.name))
        server.type(from_guide("create.md", "sudo pxectl cluster join").replace("TOKEN", re.search(r"pxe1\.\w+", created)[0]))


def move_names(site):
    first = site.servers[0]
    first.type(from_guide("dns.md", "sudo pxectl cluster set hosts-file"))
    for server in site.servers:
        shutil.copy(site.old.tree / "etc/hosts", server.tree / "etc/hosts.site")
        server.write("etc/dnsmasq.d/pxecluster.conf", re.search(r"```dnsmasq\n(.*?)```", page_text("dns.md"), re.S)[1])
        for start in ("sudo cp", "sudo systemctl enable", "sudo sed", "sudo systemctl restart", OPEN_PORTS[server.firewall]):
            server.type(from_guide("dns.md", start))
    first.type(from_guide("dns.md", "sudo pxectl cluster set dns="))


def migrate(site):
    """The files that the manual copies with scp are copied between the servers' disks."""
    old, first = site.old, site.servers[0]
    home = first.tree / "root"
    shutil.copy(old.tree / "etc/dnsmasq.conf", home)
    shutil.copytree(old.tree / "etc/dnsmasq.d", home / "dnsmasq.d")
    assert "set dns:" in first.type(from_guide("migration.md", "pxectl import dnsmasq"), code=1)
    first.type("cat site.yaml")
    source, = re.findall(r"(?m)^ +from: (\S+)", (home / "site.yaml").read_text())
    shutil.copytree(old.tree / "srv/tftp", first.tree / os.path.join("/root", source).lstrip("/"), symlinks=True)
    first.type(from_guide("migration.md", "sudo pxectl apply"))
    move_names(site)
    site.start_relay(f"{from_guide('relays.md', 'dhcrelay')} {old.ip}")
    first.type(from_guide("migration.md", "sudo pxectl import dnsmasq"))
    old.type(from_guide("migration.md", "sudo systemctl stop dnsmasq"))
    shutil.copy(old.tree / "var/lib/misc/dnsmasq.leases", home)
    assert " 0 refused" in first.type(from_guide("migration.md", "sudo pxectl lease import"))
    first.type(from_guide("migration.md", "sudo pxectl cluster set dhcp=on"))
    old.power_off()


def expect_healthy(site):
    site.servers[0].type(from_guide("node-failures.md", "sudo pxectl health --wait"))
    wait_for("full failover", lambda: site.servers[0].status()["failover"]["code"] == "failover_full")


def test_a_site_keeps_its_addresses_and_names_through_a_week(site):
    office, survivor = Office(site), site.servers[1]

    # On Monday, the cluster replaces dnsmasq while the machines run.
    start_dnsmasq(site, office)
    office.record(boot(office.always_on))
    office.morning()
    office.boot_from_network(office.n08)
    assert office.addresses["printer"] == PRINTER
    install(site)
    office.check()
    migrate(site)
    office.record(wait_renewals(office.always_on, 1))
    office.check()
    expect_healthy(site)
    for server in site.servers[:2]:  # pxectl sees the clock of this host, which need not be synchronised.
        findings = server.type("sudo pxectl doctor")
        assert not re.search("(?m)^warn +(?! |clock)|extends no leases", findings)
    office.evening_and_night()

    # On Tuesday and Wednesday, a new machine is the first to start. It could take an address whose lease has ended.
    for name in ("guest1", "guest2"):
        office.expect_ended_leases()
        guest = site.workstation(name, "udhcpc", is_far=name == "guest2")
        office.record(boot([guest]))
        office.desks.append(guest)
        office.morning()
        office.evening_and_night()

    # Before work begins on Thursday, the power fails. One server returns, and cannot synchronise its clock.
    for each in office.always_on:
        each.switch_off()
    for server in site.servers:
        server.power_off()
    site.let_pass(2, is_synchronised=False)
    survivor.power_on()
    office.record(boot(office.always_on))
    guest = site.workstation("guest3", "dhcpcd")
    office.record(boot([guest]))
    office.desks.append(guest)
    office.morning()
    assert "known machines keep their addresses" in survivor.type(from_guide("node-failures.md", "sudo pxectl status"), code=None)
    for machine in (office.n07, office.n08):
        office.boot_from_network(machine)
    assert office.addresses["n07"] == N07
    wait_for("the name of n07", lambda: office.always_on[1].look_up(f"{NEAR}.5", f"n07.{DOMAIN}") == N07)
    office.evening_and_night(is_synchronised=False)

    # The site depends on that server on Friday and over the weekend.
    office.morning()
    office.evening_and_night(is_synchronised=False)
    for _ in range(4):
        office.spend(11, is_synchronised=False)

    # On Monday, the other two servers are repaired.
    office.spend(2)
    for server in site.servers:
        if server is not survivor:
            server.power_on()
    expect_healthy(site)
    office.spend(1)  # A merged lease keeps its name for one MCLT.
    office.expect_ended_leases()
    office.morning()
    assert not site.ports_shut_down()
    assert not [line for server in site.servers for line in server.faults()]
    assert not any(int(server.status()["merge_conflicts"]) for server in site.servers)
