"""What a migration would leave behind is named: networks that no node reaches, and whatever machines still load from the old server.
An operator who resolves the report's TODOs gets exit code 0 from --compare."""

import contextlib
import re
import time

import ask
import pytest
from likeness import program
from rawclient import RawClient
from serving import make_tree
from test_imported_site import OLD, Imported, lab  # noqa: F401

from lab import wait_for

pytestmark = pytest.mark.full
SERVICE = "10.77.0.5"
RANGE = "dhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\n"


def migrate(lab, folder, text, files=None, erases=False):  # noqa: F811
    root = make_tree(folder / "root", {name: content.encode() for name, content in (files or {"pxelinux.0": "file"}).items()})
    (conf := folder / "old.dnsmasq").write_text(f"enable-tftp\ntftp-root={root}\n{text}".replace("ROOT", str(root)))
    new = Imported(lab, conf, root, erases=erases)
    new.raw.close()
    new.node.pxectl("cluster", "set", f"service={SERVICE}")
    return new


def compare(new, code, *options):
    done = new.node.pxectl("import", "dnsmasq", new.path, "--compare", *options, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def edit_site(new, *changes):
    site = new.lab.dir / "site.yaml"
    for before, after in changes:
        assert before in site.read_text(), site.read_text()
        site.write_text(re.sub(rf"{re.escape(before)}(?!\d)", after, site.read_text()))
    new.node.pxectl("apply", "-f", site)


def test_a_network_is_named_until_a_relay_has_forwarded_a_request(lab, tmp_path):  # noqa: F811
    new = migrate(lab, tmp_path, f"port=0\n{RANGE}dhcp-range=set:rack,10.30.0.100,10.30.0.150,255.255.255.0\n"
                                 "dhcp-option=3,10.77.0.254\ndhcp-option=tag:rack,3,10.30.0.1\n")
    node, warning = new.node, "no node serves an interface in 10.30.0.0/24, and no relay"

    def doctor():
        return node.pxectl("doctor", check=False).stdout
    node.pxectl("cluster", "set", "dhcp=off")
    assert warning in compare(new, 0) and warning in doctor()
    (leases := tmp_path / "leases").write_text(f"{int(time.time()) + 3600} 52:54:00:aa:00:09 10.30.0.109 * *\n")
    node.pxectl("lease", "import", "--from", "dnsmasq", leases)
    assert warning in node.pxectl("cluster", "set", "dhcp=on").stderr and re.search(f"warn .*{warning}", doctor())

    node.pxectl("cluster", "set", "dhcp=off")
    (site := lab.dir / "site.yaml").write_text(site.read_text().replace("cluster:\n", 'cluster:\n  dhcp: "on"\n'))
    assert warning in node.pxectl("apply", "-f", site).stderr
    node.pxectl("subnet", "set", "rack", "--dhcp", "off")
    assert warning not in doctor() and warning in node.pxectl("subnet", "set", "rack", "--dhcp", "on").stderr

    node.pxectl("subnet", "set", "rack", "--interface", "eth7")
    wait_for("the missing interface to be named", lambda: "there is no interface eth7" in compare(new, 0))
    node.pxectl("subnet", "set", "rack", "--interface", "none")
    with contextlib.closing(RawClient(lab.asker)) as new.raw:
        assert new.ask("os relay=10.30.0.1", tries=10, ack=True)["yiaddr"].startswith("10.30.0.")
    wait_for("the relay to be known", lambda: warning not in doctor())
    assert "no node serves" not in compare(new, 0)


def test_the_comparison_passes_when_the_todos_are_resolved(lab, tmp_path):  # noqa: F811
    new = migrate(lab, tmp_path, f"{RANGE}dhcp-option=option:ntp-server,0.0.0.0\n")
    assert "(its own address)" in compare(new, 1)
    new.node.pxectl("subnet", "set", "net-10.77.0.0", "--gateway", OLD, "--ntp", OLD)
    assert "dns-servers" in compare(new, 1)
    new.node.pxectl("subnet", "set", "net-10.77.0.0", "--dns", SERVICE)
    report = compare(new, 0)
    assert f"routers: accepted {OLD} instead of the old server's own address" in report
    assert "this covers the DHCPv4 replies and the TFTP files. It does not cover DNS" in report


@pytest.mark.parametrize("addresses", [RANGE, "dhcp-range=10.77.0.0,static,255.255.255.0\n"], ids=["pool", "static"])
def test_an_address_from_etc_hosts_is_asked_for_and_then_accepted(lab, tmp_path, addresses):  # noqa: F811
    new = migrate(lab, tmp_path, f"{addresses}dhcp-option=3,10.77.0.254\ndhcp-option=6,10.77.0.254\ndhcp-host={ask.MAC},n07\n")
    assert "n07 has no reserved address" in compare(new, 0)
    new.node.pxectl("host", "set", "n07", "--ip", "10.77.0.31")
    report = compare(new, 0)
    assert "warning" not in report and "addresses of 1 host are those in the old server's /etc/hosts" in report, report


def test_a_second_dns_server_stays_and_grub_loads_from_the_moved_web_root(lab, tmp_path):  # noqa: F811
    new = migrate(lab, tmp_path, f"port=0\n{RANGE}dhcp-option=3,10.77.0.254\ndhcp-option=6,{OLD},10.77.0.3\ndhcp-boot=grubx64.efi\n",
                  {"grubx64.efi": "file", "grub/grub.cfg": f"linux (http,{SERVICE})/www/vmlinuz\n"})
    new.node.pxectl("image", "push", "www", make_tree(tmp_path / "www", {"vmlinuz": b"\0"}))
    edit_site(new, (OLD, SERVICE))
    assert f"accepted {SERVICE}, 10.77.0.3 instead" in compare(new, 0)


def test_an_address_outside_a_url_is_listed(lab, tmp_path):  # noqa: F811
    files = {"menu.ipxe": f"#!ipxe\nset server {OLD}\nchain http://${{server}}/a\n", "ks.cfg": f"network --gateway=10.77.0.254\nnfs --server={OLD}\n",
             "preseed.cfg": f"d-i netcfg/get_gateway string 10.77.0.254\nd-i mirror/http/hostname string {OLD}\n"}
    report = compare(migrate(lab, tmp_path, f"port=0\n{RANGE}dhcp-option=3,10.77.0.254\ndhcp-boot=menu.ipxe\n", files), 0)
    for line in (f"depend on {OLD}", f"menu.ipxe: {OLD}", f"ks.cfg: --server={OLD}", f"preseed.cfg: {OLD}"):
        assert line in report, report
    assert "10.77.0.254" not in report


def test_a_quoted_range_is_explained(lab, tmp_path):  # noqa: F811
    (conf := tmp_path / "dnsmasq.conf").write_text('dhcp-range="10.77.0.100,10.77.0.150,12h"\n')
    assert "Remove the quotes" in lab.nodes[0].pxectl("import", "dnsmasq", conf, check=False).stderr


def test_a_service_address_may_replace_the_old_server_but_nothing_else(lab, tmp_path):  # noqa: F811
    new = migrate(lab, tmp_path, f"listen-address={OLD}\n{RANGE}dhcp-option=3,10.77.0.254\ndhcp-option=150,{OLD}\n"
                                 "dhcp-option=42,10.77.0.9\ndhcp-option-force=210,ROOT/linux/\n")
    report = compare(new, 0)
    assert f"DHCP: DNS server {OLD}" in report and f"DHCP: TFTP server (option 150) {OLD}" in report
    edit_site(new, (OLD, SERVICE), (f"{tmp_path}/root/linux/", "linux/"))
    assert "depend" not in compare(new, 0)
    edit_site(new, ("10.77.0.9", SERVICE))
    assert "10.77.0.9" in compare(new, 1)


@pytest.mark.parametrize("listen", [f"listen-address={OLD}", ""], ids=["known", "unknown"])
def test_the_old_web_server_is_listed_until_its_files_have_moved(lab, tmp_path, listen):  # noqa: F811
    old, moved = f"http://{OLD}/", f"http://{SERVICE}/www/"
    files = {"undionly.kpxe": "file", "pxelinux.cfg/default": "INCLUDE linux.menu\n", "help.txt": "See http://docs.example/boot\n",
             "linux.menu": f"# inst.ks={old}retired.cfg\r\nAPPEND inst.ks={old}ks/a.cfg\r\n",
             "other.ipxe": "chain http://${next-server}/ks/a.cfg\nkernel http://mirror.example/linux\n"}
    new = migrate(lab, tmp_path, f"port=0\n{listen}\n{RANGE}dhcp-option=3,10.77.0.254\ndhcp-userclass=set:i,iPXE\n"
                                 f"dhcp-boot=tag:!i,undionly.kpxe\ndhcp-boot=tag:i,{old}menu.ipxe\n", files, erases=True)
    report = compare(new, 1)  # The cluster does not serve the URL in other.ipxe.
    for line in (f"DHCP: {old}menu.ipxe", f"linux.menu: inst.ks={old}ks/a.cfg", "also load from mirror.example",
                 "which does not serve them", "other.ipxe: http://${next-server}/ks/a.cfg"):
        assert line in report, report
    assert "retired" not in report and "docs.example" not in report

    for name in ("linux.menu", "other.ipxe"):
        (tmp_path / "root" / name).write_text(files[name].replace(old, moved).replace("}/", "}/www/"))
    edit_site(new, (old, moved))
    assert f"linux.menu: inst.ks={moved}ks/a.cfg" in compare(new, 1)  # The image is missing.
    web = make_tree(tmp_path / "www", {"menu.ipxe": b"#!ipxe\n", "ks/a.cfg": f'url --url="{old}repo"\n'.encode(), "repo/a.rpm": b"\0"})
    new.node.pxectl("image", "push", "www", web)
    assert f"www/ks/a.cfg: {old}repo" in compare(new, 0)
    (web / "ks/a.cfg").write_text(f'url --url="{moved}repo"\n')
    new.node.pxectl("image", "push", "www", web)
    report = compare(new, 0)
    assert "warning" not in report, report


@pytest.mark.parametrize("way", ["menu", "subnet", "group"])
def test_an_ipxe_rom_gets_the_sites_own_ipxe_once(lab, tmp_path, way):  # noqa: F811
    lines = 'pxe-service=x86PC,"Imaging",undionly.kpxe' if way == "menu" else ""
    new = migrate(lab, tmp_path, f"port=0\n{RANGE}dhcp-option=3,10.77.0.254\n{lines}\n", {"undionly.kpxe": "file undionly.kpxe"})
    wait_for("the service address", lambda: lab.holders(SERVICE))
    if way == "menu":
        compare(new, 0)
    else:
        new.node.pxectl("profile", "add", "own", "--image", "tftp", "--loader", "bios=undionly.kpxe")
        new.node.pxectl(*(("subnet", "set", "net-10.77.0.0") if way == "subnet" else ("group", "add", "pxe", "--match", "vendor-class=PXE*")),
                        "--profile", "own")

    def load(**how):
        with contextlib.closing(RawClient(lab.asker)) as new.raw:
            server, name = program(new.ask(f"ipxe-bios mac={ask.MAC}", tries=10, **how))
        return lab.asker.run("curl", "-sS", name if "://" in name else f"tftp://{server}/{name}").stdout
    loaded = load(broadcast=False)
    assert "undionly.kpxe" in loaded and "# error" not in loaded, loaded
    # That iPXE has no script built in. It asks again, with the broadcast flag because it has inherited its address.
    assert "has nothing else to start" in load(broadcast=True)
