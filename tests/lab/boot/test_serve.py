"""pxectl serve, as deploy/docs/serve.md describes it."""

import gzip
import json
import os
import re
import signal
from pathlib import Path

import pytest
from conftest import GUEST, finish, make_lab
from publishers import Key, Mirror, trust
from serving import Server, dnsmasq, make_iso, make_tree, refusal, running, serving

from lab import remove, run, wait_for

KERNEL = bytes(0x202) + b"HdrS" + bytes(1000)
INITRD = gzip.compress(b"070701")
UBUNTU = {"casper/vmlinuz": KERNEL, "casper/initrd": INITRD, ".disk/info": b"Ubuntu-Server 24.04 LTS"}
NETINST = {"install.amd/vmlinuz": KERNEL, ".disk/info": b"Debian GNU/Linux 12.5.0"}
TITLE = "Ubuntu Server 20.04 and newer (release 24.04)"
# What a user of serve cannot type, or need not know.
FOREIGN = re.compile(r"pxectl (?!serve)|--ask|--secret|cluster|replicas|leader|published|pxed")
IPXE = ("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000", "-x", "77:69505845")
RANGE = ("--range", "10.77.0.100-10.77.0.109")


@pytest.fixture
def lab():
    """Two hosts that are not nodes."""
    name = f"pxv{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        lab.numbers = iter(range(1, 200))
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture
def host(lab):
    return lab.nodes[0]


@pytest.fixture
def router(lab):
    with dnsmasq(lab.nodes[1]):
        yield lab.nodes[1]


@pytest.fixture
def linux(tmp_path):
    return make_tree(tmp_path / "linux", {"vmlinuz": KERNEL, "initrd.img": INITRD, "notes.gz": gzip.compress(b"private")})


def get(client, host, path, port=80):
    """The body, or "" after an error."""
    return client.run("curl", "-sf", "--noproxy", "*", f"http://{host.ip}:{port}{path}", check=False, errors="replace").stdout


def script(client, host, profile=None, port=80):
    return get(client, host, f"/boot/{client.mac}.ipxe?arch=bios" + (f"&profile={profile}" if profile else ""), port)


def menu(client, host, port=80):
    return re.findall(r"^item \S+ (.*)", script(client, host, port=port), re.M)


@pytest.mark.sanitized
def test_an_installer_is_interactive_addresses_are_the_routers_and_nothing_remains(host, router, client, tmp_path):
    def network():
        return host.exec("sh", "-c", "ip -4 -br address; ip -br link; nft list ruleset").stdout
    before = network()
    with serving(host, make_iso(tmp_path / "Ubuntu Server (1).ISO", UBUNTU)) as server:
        assert client.udhcpc()["ip"] in (router.dir / "leases").read_text()
        assert menu(client, host) == ["Local disk", f"Ubuntu Server (1).ISO - {TITLE}"]
        chosen = script(client, host, "ubuntu-server-1")
        assert "/casper/vmlinuz" in chosen and "/image.iso" in chosen and "autoinstall" not in chosen, chosen
        assert json.loads(server.pxectl("-o", "json", "status"))["dhcp"] == "proxy"
        assert "warning" not in server.messages() and "refused" not in server.events()
    wait_for("its processes to end", lambda: not server.leftovers())
    assert network() == before


@pytest.mark.full
def test_the_terminal_omits_the_remedies_that_the_node_reports(host, router, client, tmp_path):
    with serving(host, make_iso(tmp_path / "ubuntu.iso", UBUNTU)) as server:
        server.pxectl("profile", "add", "broken", "--image", "ubuntu", "--kernel", "absent")
        server.pxectl("host", "add", "n1", "--mac", "52:54:00:00:00:77", "--profile", "broken")
        (problem,) = json.loads(server.pxectl("-o", "json", "status"))["problems"]
        assert problem["profile"] == "broken" and "pxectl profile set" in problem["remedy"] and problem["text"].endswith(problem["remedy"])
        server.pxectl("--yes", "profile", "set", "broken", "--kernel", "none", "--loader", "uefi-x64=absent")
        client.udhcpc()
        # The profile has nothing for BIOS firmware.
        server.pxectl("host", "set", "n1", "--mac", client.mac)
        explained = server.pxectl("-o", "json", "boot", "explain", "n1", "--arch", "bios")
        assert "--loader bios=PATH" in explained and "\\u001" not in explained.lower()
        client.udhcpc("-V", "PXEClient:Arch:00000", "-x", "93:0000")
        wait_for("the cause", lambda: "has no boot loader for bios\n" in server.events())
        assert "--loader bios=PATH" in server.pxectl("boot", "log", "n1")


@pytest.mark.full
def test_an_unattended_installation_is_a_separate_item(host, router, client, tmp_path):
    words = (make_iso(tmp_path / "ubuntu.iso", UBUNTU), "--data", host.lab.dir / "kept")
    with serving(host, *words, "--unattended", "--var", "user=admin7") as server:
        client.udhcpc()
        assert menu(client, host) == ["Local disk", f"ubuntu.iso - {TITLE}", f"ERASES A DISK: ubuntu.iso - {TITLE}"]
        assert "autoinstall" not in script(client, host, "ubuntu") and "autoinstall" in script(client, host, "ubuntu-unattended")
        assert "ERASES A DISK" in server.messages() and "Add --var ssh_key=VALUE" in server.messages()
        assert not re.search(r"pxectl [a-z]|--ask|--replace", server.messages()), server.messages()
        assert not FOREIGN.search(server.messages().split("  commands:")[0]), server.messages()
        wait_for("the answers of the chosen item", lambda: "admin7" in get(client, host, f"/t/{client.mac}/user-data"))
        assert get(client, host, f"/phone-home/{client.mac}?status=permit&for=ubuntu-unattended&macs={client.mac}") == "granted\n"
    with serving(host, *words):
        assert menu(client, host) == ["Local disk", f"ubuntu.iso - {TITLE}"]


@pytest.mark.full
def test_a_later_run_replaces_a_system_completely(lab, host, router, client, linux):
    words = (linux / "vmlinuz", "--data", lab.dir / "kept")
    client.udhcpc()
    with serving(host, *words, linux / "initrd.img", "--args", "old=1"):
        assert "old=1" in script(client, host, "vmlinuz")
    with serving(host, *words):
        chosen = script(client, host, "vmlinuz")
        assert "\nkernel " in chosen and "old=1" not in chosen and "initrd.img" not in chosen, chosen


@pytest.mark.full
@pytest.mark.sanitized
def test_all_kinds_of_source_make_one_menu(host, router, client, linux, tmp_path):
    isos, web = tmp_path / "isos", make_tree(tmp_path / "web", {"bzImage": KERNEL, "z.img": INITRD, "a.img": INITRD})
    make_iso(isos / "boot.iso", {"loader": bytes(2048)}, "-b", "loader", "-no-emul-boot")
    make_iso(isos / "netinst.iso", NETINST)
    make_iso(isos / "photos.iso", {"photo": b"private"})
    (isos / "partial.iso").write_bytes(make_iso(web / "linux.iso", UBUNTU).read_bytes()[:40000])
    urls = [f"http://{router.ip}:8000/{name}" for name in ("%6Cinux.iso?mirror=1", "z.img", "bzImage", "a.img")]
    with running(router, 8000, "busybox", "httpd", "-f", "-p", "8000", "-h", web), serving(host, isos, f"{linux}/", *urls) as server:
        client.udhcpc()
        assert menu(client, host) == ["Local disk", "boot.iso", "bzImage", "linux", f"linux.iso - {TITLE}"]
        assert re.findall(r"warning: (\S+) was left out", server.messages()) == ["netinst.iso", "partial.iso", "photos.iso"]
        assert "sanboot" in script(client, host, "boot-2")
        assert re.findall(r"^initrd .*/(\S+\.img)", script(client, host, "bzimage"), re.M) == ["z.img", "a.img"]
        assert get(client, host, "/linux/vmlinuz") and not get(client, host, "/linux/notes.gz") and not get(client, host, "/photos/photo")


@pytest.mark.full
@pytest.mark.sanitized
def test_a_name_is_served_only_after_its_verification(host, router, client, tmp_path, monkeypatch):
    with Key("Test publisher") as key:
        mirror = Mirror(tmp_path, key)
        mirror.ubuntu("24.04")
    words = ("ubuntu:24.04", "--mirror", tmp_path / mirror.base("ubuntu:24.04"), "--dir", tmp_path / "etc")
    code, messages = refusal(host, *words)
    assert code == 9 and "unknown key" in messages, messages
    trust(tmp_path / "etc", key)
    client.udhcpc()
    with serving(host, *words) as server:
        assert menu(client, host) == ["Local disk", "ubuntu:24.04 - Ubuntu Server 20.04 and newer (release 24.04.10)"]
        assert "/image.iso" in script(client, host, "ubuntu-24.04") and key.fingerprint in server.pxectl("image", "show", "ubuntu-24.04")
    monkeypatch.chdir(make_tree(tmp_path / "here", {"ubuntu:24.04": KERNEL}))
    with serving(host, "ubuntu:24.04"):
        assert menu(client, host) == ["Local disk", "ubuntu:24.04"]


@pytest.mark.full
def test_mistakes_are_explained(host, router, linux, tmp_path):
    make_tree(tmp_path, {"readme": b"text", "other": KERNEL, **{f"home/ubuntu/{name}": data for name, data in UBUNTU.items()}})
    (tmp_path / "short").write_bytes(Path(GUEST, "vmlinuz").read_bytes()[:1 << 20])
    (make_tree(tmp_path / "linked", {"vmlinuz": KERNEL}) / "initrd").symlink_to(tmp_path / "readme")
    for words, code, text in (
            ([tmp_path / "linked"], 2, "copy the file into the directory\n"),
            ([], 2, "name what to boot"),
            ([tmp_path / "missing.iso"], 6, "missing.iso"),
            ([linux, "--interface", "eth7"], 2, f"This host has: eth0 ({host.ip}/24)"),
            ([linux, "--range", "10.99.0.1-10.99.0.9"], 2, "whose network contains --range"),
            ([linux, "--gateway", "10.77.0.1"], 2, "require --range"),
            ([linux, *RANGE], 2, f"{router.ip} already assigns addresses"),
            ([linux, "--unattended", "--no-menu"], 2, "would erase every machine"),
            ([linux, "--args", "inst.ks=http://10.77.0.1/ks.cfg"], 2, "add --unattended"),
            ([linux, "--data", tmp_path], 7, "is not empty"),
            ([tmp_path / "readme"], 2, "is not an ISO, an archive, a kernel or an initrd"),
            ([linux / "vmlinuz", tmp_path / "other"], 2, "are both kernels"),
            ([tmp_path / "short"], 2, "is incomplete"),
            (["--data", tmp_path, "--args", "quiet"], 2, "--args applies to the files"),
            ([tmp_path / "home"], 2, "so that the other files are not published"),
            ([make_iso(tmp_path / "netinst.iso", NETINST)], 2, "by name, such as debian:13")):
        result = refusal(host, *words)
        assert result[0] == code and text in result[1], (words, result)


@pytest.mark.full
def test_a_busy_http_port_is_avoided_and_a_busy_tftp_port_is_named(host, client, linux):
    with dnsmasq(host), running(host, 80, "busybox", "httpd", "-f", "-h", linux), serving(host, linux) as server:
        client.udhcpc()
        assert f"http://{host.ip}:8080" in script(client, host, "linux", port=8080)
        assert "warning" not in server.messages()
    with running(host, 69, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--enable-tftp", f"--tftp-root={linux}"):
        code, messages = refusal(host, linux)
    assert code == 9 and "dnsmasq" in messages, messages
    with dnsmasq(host), running(host, 69, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--enable-tftp", "--bind-interfaces",
                                "--listen-address=127.0.0.1"):
        code, messages = refusal(host, linux)
    assert code == 9 and "TFTP" in messages, messages


@pytest.mark.full
@pytest.mark.parametrize("victim, code", [("pxectl", -signal.SIGKILL), ("pxed", 9)])
def test_nothing_remains_when_a_process_is_killed(host, router, linux, victim, code):
    server = Server(host, linux).wait_ready_or_ended()
    pxed = int(run("pgrep", "-P", server.process.pid, "-x", "pxed").stdout)
    os.kill(pxed if victim == "pxed" else server.process.pid, signal.SIGKILL)
    wait_for("its processes and files to go", lambda: not server.leftovers())
    assert server.process.wait() == code


@pytest.mark.full
def test_addresses_are_assigned_only_while_there_is_a_range(lab, host, client, linux):
    data = ("--data", lab.dir / "kept")
    with serving(host, linux, *data, *RANGE, "--gateway", "10.77.0.1", "--no-menu") as server:
        lease = client.udhcpc()
        assert lease["ip"].startswith("10.77.0.10") and lease["router"] == "10.77.0.1"
        assert "/vmlinuz" in script(client, host) and not menu(client, host)
        server.pxectl("pool", "remove", "lan", "--force", "--yes")
        server.pxectl("pool", "add", "by-hand", "--subnet", "lan", "--range", "10.77.0.120-10.77.0.129")
        server.pxectl("profile", "add", "seeded", "--image", "linux", "--kernel", "vmlinuz", "--template", f"answers={host.dir}/serve.err")
    for other, words, code in ((lab.nodes[1], data, 7), (host, (linux, *RANGE), 2)):
        with dnsmasq(other):
            result = refusal(host, *words)
        assert result[0] == code and "already assigns addresses" in result[1], result
    with running(host, 67, host.bin / "node" / "pxed", "--dir", data[1], "--hold-dhcp") as pxed:
        assert client.udhcpc("-t", "2") is None
        pxed.send_signal(signal.SIGUSR1)
        assert client.udhcpc()
    log = (data[1] / "pxed.log").read_text()  # of the run that was refused
    assert "DHCP is held" in log and "DHCP is released" not in log
    with serving(host, linux, *data, "--range", "none") as server:
        assert "no DHCP server answered on eth0" in server.messages()
        assert menu(client, host) == ["Local disk", "linux", "seeded (has answer files: may erase a disk)"]
        assert json.loads(server.pxectl("-o", "json", "status"))["dhcp"] == "proxy"
        assert client.udhcpc("-t", "2") is None


@pytest.mark.full
def test_a_kept_node_follows_its_host_to_a_new_address(lab, host, client, linux):
    def readdress(ip):
        host.exec("sh", "-ec", f"ip -4 address flush dev eth0; ip address add {ip}/24 dev eth0")
        host.ip = ip
    data = ("--data", lab.dir / "kept")
    with serving(host, linux, *data, *RANGE):
        ip = client.udhcpc()["ip"]
    readdress("10.88.0.5")
    with serving(host, *data) as server:
        assert json.loads(server.pxectl("-o", "json", "status"))["dhcp"] == "proxy" and "10.77.0.100" not in server.messages()
    readdress("10.77.0.31")
    with serving(host, *data) as server:
        assert "warning" not in server.messages() and ip in server.pxectl("lease", "list")
        assert client.udhcpc()["ip"] == ip and f"//{host.ip}" in script(client, host, "linux")


@pytest.mark.full
def test_a_kept_node_is_moved_and_becomes_the_first_of_a_cluster(lab, host, client, linux):
    first, moved, second = lab.dir / "kept", lab.dir / "moved", lab.nodes[1]
    adopt = ("--socket", host.dir / "run" / "api.sock", "cluster", "adopt", "--no-start")
    with serving(host, linux, "--data", first, *RANGE, "--gateway", "10.9.9.9") as server:
        assert "gateway 10.9.9.9 is outside" in server.messages()
        ip = client.udhcpc()["ip"]
        assert "stop it first" in host.pxectl(*adopt, first, check=False).stderr
    with serving(host, "--data", first) as server:
        assert "kept from an earlier run" in server.messages() and menu(client, host) == ["Local disk", "linux"]
    assert refusal(host, linux / "notes.gz", "--data", first)[0] == 2  # it must leave the menu in place
    first.rename(moved)
    host.pxectl(*adopt, moved)
    assert refusal(host, linux, "--data", moved)[0] == 7
    host.start()
    wait_for("a leader", lambda: host.json("status")["leader"])
    lab.join(second)
    lab.wait_equal()
    assert (ip, client.mac) in second.dump_state()
    assert menu(client, second) == ["Local disk", "linux"] and "HdrS" in get(client, second, "/linux/vmlinuz")


def chosen_files(client, host, profile):
    """Fetches the kernel and initrd of an item at once, as iPXE does."""
    paths = dict.fromkeys(re.findall(r"^(?:kernel|initrd) .*?\$\{base\}(/\S+)", script(client, host, profile), re.M))
    return [get(client, host, path) for path in paths]


@pytest.mark.full
@pytest.mark.sanitized
def test_files_in_any_script_have_titles_and_a_choice_is_in_the_history(lab, host, router, client, tmp_path):
    files = {"vmlinuz": KERNEL, "initrd.img": INITRD}
    first, second, twin = (make_tree(tmp_path / name, files) for name in ("Восстановление", "救援", "other/救援"))
    with serving(host, first, "--data", lab.dir / "kept"):
        pass
    with serving(host, second, twin, "--data", lab.dir / "kept") as server:
        client.udhcpc()
        assert menu(client, host) == ["Local disk", "Восстановление", "救援", "救援 [system-3]"]
        assert "choose --timeout 30000 selected" in script(client, host)
        assert all(chosen_files(client, host, "system-2"))
        # Each connection's thread reports its download after the last byte, so the reports can arrive in any order.
        for line in ("boots 救援\n", "loaded the kernel vmlinuz", "loaded the initrd initrd.img"):
            wait_for(f"the terminal to show {line}", lambda: line in server.events())
        assert server.newest_boot()["profile"] == "system-2"
        get(client, host, re.search(r"^imgfetch .*(/boot/\S+)", script(client, host), re.M)[1])
        wait_for("the terminal to show the disk", lambda: "continues with its local disk" in server.events())


def read_disc(client, host, profile=None):
    """As iPXE on a BIOS begins to."""
    path = re.search(r"^sanhook .*?\$\{node0\}(/\S+)", script(client, host, profile), re.M)[1]
    assert "CD001" in client.run("curl", "-sf", "--noproxy", "*", "-r", "32768-32773", f"http://{host.ip}{path}").stdout


@pytest.mark.full
def test_only_a_machine_that_does_not_reach_the_menu_is_stalled(lab, host, tmp_path):
    reading, waiting, timed_out, stuck = machines = [lab.client(f"c{number}", f"52:54:00:7b:01:{number:02x}") for number in range(4)]
    with serving(host, make_iso(tmp_path / "tool.iso", {"loader": bytes(2048)}, "-b", "loader", "-no-emul-boot"), *RANGE) as server:
        for machine in machines[:3]:
            assert machine.udhcpc(*IPXE) and menu(machine, host)
        read_disc(reading, host, "tool")
        get(timed_out, host, re.search(r"^imgfetch .*(/boot/\S+)", script(timed_out, host), re.M)[1])
        assert stuck.udhcpc(*IPXE)
        wait_for("the last machine to be reported", lambda: f"{stuck.mac}  boot STALLED" in server.events())
        assert server.events().count("STALLED") == 1 and f"{reading.mac}  reads the disc" in server.events(), server.events()
        assert server.events().count(waiting.mac) == 3, server.events()


@pytest.mark.full
def test_a_plain_iso_without_a_menu_is_a_good_boot_and_other_firmware_is_explained(host, client, tmp_path):
    with serving(host, make_iso(tmp_path / "tool.iso", {"loader": bytes(2048)}, "-b", "loader", "-no-emul-boot"), "--no-menu", *RANGE) as server:
        for boots in (1, 2):
            assert client.udhcpc(*IPXE)
            read_disc(client, host)
            wait_for("the disc", lambda: server.events().count("reads the disc") == boots)
        both = re.compile(r".*\npxecluster_boots_begun_total\S* 2\n.*", re.S)
        metrics = wait_for("both to be counted", lambda: both.match(get(client, host, "/metrics")))[0]
        assert not re.search(r"^pxecluster_boots_failed_total\S* [1-9]", metrics, re.M)
        client.udhcpc("-V", "PXEClient:Arch:00007:UNDI:003016", "-x", "93:0007")
        wait_for("the reason", lambda: "its ISO supports only bios" in server.events())


@pytest.mark.full
def test_a_directory_with_a_stored_menu_script_gets_the_built_in_menu(lab, host, router, client, linux):
    """Release 0.3.0 stored its menu in the profile serve-menu."""
    data = ("--data", lab.dir / "kept")
    (lab.dir / "menu.ipxe").write_text("#!ipxe\nmenu\n")
    with serving(host, linux, *data) as server:
        server.pxectl("profile", "add", "serve-menu", "--script", lab.dir / "menu.ipxe")
        server.pxectl("host", "add", "pc", "--mac", client.mac, "--profile", "serve-menu")
    host.ip = "10.77.0.31"
    host.exec("sh", "-ec", f"ip -4 address flush dev eth0; ip address add {host.ip}/24 dev eth0")
    with serving(host, *data, "--interface", "eth0") as server:
        assert json.loads(server.pxectl("-o", "json", "status"))["server_ip"] == host.ip
        client.udhcpc()
        assert menu(client, host) == ["Local disk", "linux"] and "choose --timeout 30000 selected" in script(client, host)
        assert server.pxectl("-o", "name", "profile", "list").split() == ["linux"]
        assert "HdrS" in chosen_files(client, host, "linux")[0]


def other_dnsmasq(host, *options):
    """The DHCP server of a bridge for virtual machines."""
    return running(host, 67, "dnsmasq", "-d", "--conf-file=/dev/null", "--port=0", "--user=root", "--interface=virbr0", "--except-interface=lo",
                   f"--dhcp-leasefile={host.dir}/leases", "--dhcp-range=192.168.122.2,192.168.122.254", *options)


@pytest.mark.full
def test_the_dhcp_server_of_another_interface_is_not_this_networks(host, client, linux):
    host.exec("sh", "-ec", "ip link add virbr0 type bridge; ip address add 192.168.122.1/24 dev virbr0; ip link set virbr0 up")
    with other_dnsmasq(host, "--bind-dynamic"), serving(host, linux, *RANGE) as server:
        assert client.udhcpc()["ip"].startswith("10.77.0.10") and "warning" not in server.messages()
    with other_dnsmasq(host):  # it has the port on all interfaces
        with serving(host, linux, "--interface", "eth0") as server:
            assert "no DHCP server answered on eth0" in server.messages()
        code, messages = refusal(host, linux, *RANGE, "--yes")
        assert code == 2 and re.search(r"dnsmasq \(pid \d+\) holds the DHCP port of eth0", messages), messages


@pytest.mark.full
def test_a_network_on_which_nothing_can_boot_is_reported(lab, host, router, linux):
    host.exec("sh", "-ec", "ip link add eth1 type veth peer name far1; ip address add 10.78.0.1/24 dev eth1")
    code, messages = refusal(host, linux, "--interface", "eth1")
    assert code == 2 and "ip link set eth1 up" in messages, messages
    host.exec("ip", "link", "set", "eth1", "up")
    with serving(host, linux, "--range", "10.78.0.100-10.78.0.109") as server:
        assert "warning: the link of eth1 is down" in server.messages()
    host.exec("sh", "-ec", "ip address flush dev eth0; ip address add 10.79.0.1/24 dev eth0")
    with serving(host, linux, "--interface", "eth0") as server:
        assert "which is outside this host's network 10.79.0.0/24" in server.messages()


@pytest.mark.full
def test_a_second_server_says_that_one_is_running(lab, host, router, client, linux):
    with serving(host, linux, "--data", lab.dir / "kept") as server:
        second = host.exec(host.bin / "ctl" / "pxectl", "serve", linux, check=False)
        assert second.returncode == 9 and f"pxectl serve is already running on eth0 (pid {server.process.pid})" in second.stderr, second
        client.udhcpc()
        assert menu(client, host) == ["Local disk", "linux"]
