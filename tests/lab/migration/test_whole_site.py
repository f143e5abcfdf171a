"""A dnsmasq with two networks, host names and a web root is replaced as deploy/docs/migration.md says, and its host is switched off."""

import contextlib
import itertools

import pytest
import site_trees
from moved_site import SERVICE, MovedSite
from serving import make_tree, running
from test_dns_hosts import dnsmasq as resolver
from test_whole_boots import MAC, boot, lab  # noqa: F401
from vlans import Vlan

from lab import Node, wait_for

pytestmark = [pytest.mark.full, pytest.mark.vm]
KICKSTART = b"text\nreboot\n"
RESERVED = "10.30.0.31"


def look_up(client, server, *query):
    return client.run("dig", "+short", "+tries=1", "+time=1", f"@{server}", *query, check=False).stdout.strip()


def test_a_site_with_two_networks_names_and_a_web_root_needs_its_old_host_no_more(lab):  # noqa: F811
    vlan, old, node = Vlan(lab, 30), Node(lab, 4), lab.nodes[0]
    site = MovedSite(lab, vlan.interface)
    lab.numbers = itertools.count(1)
    old.setup()
    for host in (old, *lab.nodes):
        vlan.plug(host)
    before, after = f"http://{vlan.ip(old)}/", f"http://{vlan.service}/www/"
    site.configure(f"interface={vlan.interface}\ndomain=lab.example\nexpand-hosts\ndhcp-host={MAC},n07,{RESERVED}\n"
                   f"dhcp-range=set:rack,10.30.0.100,10.30.0.199,255.255.255.0,1h\ndhcp-option=tag:rack,option:router,10.30.0.1\n"
                   f"{site_trees.pxelinux(site.root)}")
    site.conf.write_text(site.conf.read_text().replace("port=0", "no-resolv\nno-hosts"))
    # The guest downloads the URL of phone=, as an installer downloads that of inst.ks=.
    menu = site.root / "pxelinux/linux.menu"
    menu.write_text(menu.read_text().replace("console=", f"phone={before}ks/n07.cfg console="))
    web = make_tree(lab.dir / "www", {"ks/n07.cfg": KICKSTART})
    machine, desk = lab.machine("pc", MAC, "bios", bridge=vlan.bridge), vlan.client()

    def compare(code):
        done = node.pxectl("import", "dnsmasq", site.conf, "--compare", check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stderr

    with (running(old, 69, "dnsmasq", "-d", f"--conf-file={site.conf}", f"--dhcp-leasefile={site.leases}", "--no-ping", "--user=root"),
          running(old, 80, "/usr/bin/python3", "-m", "http.server", "-d", str(web), "80")):
        leased = desk.udhcpc("-x", "hostname:desk")["ip"]
        assert look_up(desk, vlan.ip(old), "desk.lab.example") == leased
        boot(site, machine)
        assert machine.marker()["phone"] == "ok"

        lab.form()
        node.pxectl("cluster", "set", "dhcp=off", f"service={SERVICE}")
        (file := lab.dir / "site.yaml").write_text(node.pxectl("import", "dnsmasq", site.conf, check=False).stdout)
        node.pxectl("apply", "-f", file)
        report = compare(1)
        assert f"phone={before}ks/n07.cfg" in report and "no node serves an interface in 10.30.0.0/24" in report, report

        node.pxectl("subnet", "set", "rack", "--interface", vlan.interface, "--dns", vlan.service)
        node.pxectl("cluster", "set", f"service={SERVICE},{vlan.service}", f"dns={SERVICE}", "hosts-file=yes", "domain=lab.example")
        menu.write_text(menu.read_text().replace(before, after))
        node.pxectl("image", "push", "www", web)
        node.pxectl("image", "push", "tftp", site.root)
        wait_for("a comparison without warnings", lambda: "warning" not in compare(0))
    for interface in ("eth0", vlan.interface):
        old.exec("ip", "link", "set", interface, "down")
    node.pxectl("lease", "import", "--from", "dnsmasq", site.leases)
    node.pxectl("cluster", "set", "dhcp=on")
    lab.wait_healthy()

    with contextlib.ExitStack() as resolvers:
        for each in lab.nodes:
            resolvers.enter_context(resolver(each, vlan.interface))
        boot(site, machine, loses_node=True)
        assert machine.marker().items() >= {"ip": RESERVED, "phone": "ok"}.items()
        assert desk.run("curl", "-sS", "--noproxy", "*", f"{after}ks/n07.cfg").stdout == KICKSTART.decode()
        for query, answer in (("n07.lab.example", RESERVED), ("desk.lab.example", leased), (f"-x {RESERVED}", "n07.lab.example.")):
            wait_for(query, lambda q=query, a=answer: look_up(desk, vlan.service, *q.split()) == a)
        assert desk.udhcpc()["ip"] == leased
