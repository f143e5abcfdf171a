"""Secrets reach one boot of one host [P9]. A DHCP client and curl play the machine; test_secrets_boot.py has real loaders."""

import os
import re

import ipv6
import pytest
from modes import OTHER_SERVER, ignore_proxy_offers, proxy_mode

from lab import run, url_host, wait_for

SERVICE = "10.77.0.6"
ANSWERS = "password={{secret.password}} host={{name}} report={{phone_home}} nodes={{base_urls}} by={{node}}\n"


def prepare(lab, files):
    """The profile `install` has a seed with a secret. Returns the secret's value."""
    node = lab.nodes[0]
    if not hasattr(lab, "password"):
        lab.password = os.urandom(12).hex()
        node.pxectl("image", "push", "tiny", files)
        node.pxectl("secret", "set", "password", "-", input=lab.password)
        add_profile(lab, "install", {"answers": ANSWERS, "hook": "#!/bin/sh\n"}, "--ends", "report", others={"late": "{{phone_home}}"})
        lab.wait_ticket_key()
    return lab.password


def add_profile(lab, name, seed, *options, others=None):
    templates = seed | (others or {})
    for file, text in templates.items():
        (lab.dir / file).write_text(text)
    lab.nodes[0].pxectl("profile", "add", name, "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img", "--seed", ",".join(seed),
                        *[word for file in templates for word in ("--template", f"{file}={lab.dir / file}")], *options)


class Machine:
    def __init__(self, lab, server=None):
        number = next(lab.numbers)
        self.lab, self.client = lab, lab.client(f"c{number}", f"52:54:00:79:00:{number:02x}")
        self.name, self.mac, self.ip = self.client.name, self.client.mac, None
        self.server = server or lab.nodes[0].ip

    def lease(self):
        self.ip = self.client.udhcpc()["ip"]
        return self.use(self.ip)

    def use(self, ip):
        self.ip = ip
        if ":" in ip:
            ipv6.add_address(self.client.ns, ip)
        else:
            self.client.run("ip", "addr", "replace", f"{ip}/24", "dev", "eth0")
        return self

    def arm(self, profile="install", *options):
        self.lab.nodes[0].pxectl("host", "add", self.name, "--mac", self.mac, "--profile", "local", *options)
        self.lab.nodes[0].pxectl("boot", "once", self.name, profile)
        return self

    def get(self, path, server=None):
        """(status, body)"""
        out = self.client.dir / "body"
        done = self.client.run("curl", "-sg", "--noproxy", "*", "-o", out, "-w", "%{http_code}", f"http://{url_host(server or self.server)}{path}")
        return int(done.stdout), out.read_bytes()

    def tftp(self, path):
        """The file, or the client's error message."""
        done = self.client.run("busybox", "tftp", "-g", "-r", path, "-l", "-", self.server, check=False)
        return done.stdout if done.returncode == 0 else done.stderr

    def script(self, mac=None, **how):
        status, body = self.get(f"/boot/boot=1a2b/{mac or self.mac}.ipxe", **how)
        return status, body.decode()

    def seed_path(self, **how):
        text = self.script(**how)[1]
        found = re.search(r"/@seed/\S+", text)
        assert found, text
        return found.group()

    def once(self):
        return self.lab.living()[0].json("boot", "show", self.name)

    def ends(self, state):
        return wait_for(f"the boot to be {state}", lambda: (once := self.once())["state"] == state and once)


def unpack(archive, directory):
    """By GNU cpio: {name: (mode, text)}."""
    directory.mkdir()
    (directory.parent / "seed.cpio").write_bytes(archive)
    run("cpio", "-i", "--quiet", "-F", directory.parent / "seed.cpio", "-D", directory)
    return {file.name: (file.stat().st_mode & 0o777, file.read_text()) for file in directory.iterdir()}


def report_path(seed):
    return re.search(rb"report=http://[^/]+(\S+)", seed).group(1).decode()


@pytest.fixture
def password(healthy, files):
    return prepare(healthy, files)


@pytest.mark.promise("P9")
def test_a_secret_goes_to_one_boot_at_the_hosts_address(lab, password, tmp_path):
    machine, stranger = Machine(lab).arm().lease(), Machine(lab).lease()
    node = lab.nodes[0]

    def is_refused():
        paths = [f"/t/{machine.mac}/answers", f"/t/{machine.mac}/late", f"/phone-home/{machine.mac}?status=ok", f"/@seed/install/{machine.mac}/-"]
        return [stranger.script(machine.mac)[0]] + [stranger.get(path)[0] for path in paths] == [403] * 5

    assert is_refused() and machine.once()["state"] == "ONCE_ARMED"
    for reason in ("neither leased to that host", "only in the seed", "host's own address", "requires its ticket"):
        node.wait_logged(reason)
    path = machine.seed_path()
    ticket = path.split("/")[-1]
    assert is_refused()
    assert stranger.get(path)[0] == 403, "the ticket is not enough"
    assert machine.get(path[:-1] + ("1" if path[-1] == "0" else "0"))[0] == 403, "the address is not enough"
    assert machine.get(f"/t/{machine.mac}/answers")[0] == 403
    assert not machine.once()["given_ip"]

    status, archive = machine.get(path, lab.nodes[1].ip)
    seed = unpack(archive, tmp_path / "seed")
    assert status == 200 and seed["hook"] == (0o700, "#!/bin/sh\n")
    assert seed["answers"][0] == 0o600 and seed["answers"][1].startswith(f"password={password} host={machine.name} ")
    assert machine.get(f"{path}/answers", lab.nodes[1].ip) == (200, seed["answers"][1].encode())
    assert machine.get(f"/t/{machine.mac}/late")[1].endswith(ticket.encode())
    lab.wait_equal()
    assert machine.once()["given_ip"] == machine.ip
    assert is_refused() and stranger.get(f"{path}/answers")[0] == 403
    shown = [node.pxectl("boot", "explain", machine.name, *more).stdout for more in ([], ["--render", "answers"], ["--render", "boot.ipxe"])]
    assert "password=(secret)" in shown[1]

    assert machine.get(f"{report_path(archive)}?status=ok&text={ticket}") == (200, b"ok\n")
    machine.ends("ONCE_DONE")
    assert machine.get(path)[0] == 403, "the boot is over"
    node.pxectl("boot", "once", machine.name, "install")
    assert machine.seed_path() != path and machine.get(path)[0] == 403, "the ticket is that of an earlier boot"

    shown += [each.log.read_text() for each in lab.nodes]
    shown += [each.pxectl("boot", "history", machine.name, "-o", "json").stdout for each in lab.nodes]
    assert any("@seed" in text for text in shown[-3:])
    assert not [text for text in shown if password in text or ticket.split(".")[-1] in text]


@pytest.mark.full
def test_the_boot_log_keeps_a_delivery_after_arming_again(lab, password):
    node, machine = lab.nodes[0], Machine(lab).arm().lease()
    path = machine.seed_path()
    assert machine.get(path)[0] == machine.get(path)[0] == 200
    node.pxectl("boot", "once", machine.name, "install")
    assert not machine.once()["given_ip"]
    text = f"secrets given to {machine.ip} by HTTP"
    wait_for("the delivery in the boot log", lambda: text in node.pxectl("boot", "log", machine.name).stdout)
    for each in lab.nodes:
        each.wait_logged(text)
    assert node.logged().count(text) == 1


@pytest.mark.full
def test_a_report_with_the_ticket_of_an_earlier_boot_is_refused(lab, password):
    machine = Machine(lab).arm().lease()
    earlier_arming = report_path(machine.get(machine.seed_path())[1])
    lab.nodes[0].pxectl("boot", "once", machine.name, "install")
    earlier_try = f"/phone-home/{machine.mac}/{machine.seed_path().split('/')[-1]}"

    def second_try():
        """In its first seconds with a quorum, a node grants no further try, and its script makes iPXE repeat the request."""
        script = machine.get(f"/boot/boot=3c4d/{machine.mac}.ipxe")[1].decode()
        return "This boot needs the quorum" not in script and script
    current = report_path(machine.get(re.search(r"/@seed/\S+", wait_for("the second try", second_try)).group())[1])
    for path in (earlier_arming, earlier_try):
        assert machine.get(f"{path}?status=ok") == (403, b"the ticket is for an earlier boot\n")
    assert machine.get(f"{current}?status=ok") == (200, b"ok\n")
    machine.ends("ONCE_DONE")


@pytest.mark.full
def test_claims_from_other_addresses_are_limited_and_the_host_still_boots(lab, password):
    machine, stranger = Machine(lab).arm().lease(), Machine(lab).lease()
    lab.wait_equal()
    answers = stranger.client.run("curl", "-s", "--noproxy", "*", "--parallel", "--parallel-max", "8",
                                  f"http://{stranger.server}/boot/boot=[1000-1299]/{machine.mac}.ipxe").stdout
    assert 0 < answers.count("neither leased to that host") < 300
    assert "Trying again" in answers and "tkt." not in answers
    assert password.encode() in machine.get(machine.seed_path())[1]
    wait_for("the limit to end", lambda: stranger.script(machine.mac)[0] == 403)


@pytest.mark.full
def test_the_hosts_own_value_comes_by_tftp_to_grub_and_pxelinux(lab, password):
    for config in ("/grub.cfg", "/pxelinux.cfg/default"):
        machine, stranger = Machine(lab).arm().lease(), Machine(lab).lease()
        lab.nodes[0].pxectl("secret", "set", "password", "-", "--for", machine.name, input="its own")
        assert "server error: (2)" in stranger.tftp(f"/grub.cfg-01-{machine.mac.replace(':', '-')}")  # access violation
        path = re.search(r"/@seed/\S+[0-9a-f]", machine.tftp(config).replace("'", "")).group()
        assert "server error: (2)" in stranger.tftp(path)
        assert "password=its own " in machine.tftp(path)
        assert machine.once()["given_by"] == "TRANSPORT_TFTP"
        assert not [node for node in lab.nodes if path.split(".")[-1] in node.logged()]


@pytest.mark.full
def test_other_nodes_deliver_the_same_bytes_before_and_after_a_node_dies(lab, password):
    lab.nodes[0].pxectl("cluster", "set", f"service={SERVICE}")
    holder = wait_for("a node to own the service address", lambda: lab.holders(SERVICE))[0]
    first, second = (node for node in lab.nodes if node is not holder)
    machine = Machine(lab).arm().lease()
    path = machine.seed_path(server=first.ip)
    first.kill()
    lab.leader()
    status, archive = machine.get(path, second.ip)
    assert status == 200 and password.encode() in archive
    first.start()
    lab.wait_equal()
    second.kill()
    lab.leader()
    assert machine.get(path, first.ip) == machine.get(path, SERVICE) == (200, archive)
    machine.get(f"{report_path(archive)}?status=ok", first.ip)
    machine.ends("ONCE_DONE")
    first.pxectl("cluster", "set", "service=none")


@pytest.mark.full
def test_without_a_quorum_there_is_no_secret_and_the_loader_retries(lab, password):
    machine = Machine(lab).arm().lease()
    path = machine.seed_path()
    lab.partition(lab.nodes[:1], lab.nodes[1:])
    assert machine.get(path)[0] == 503
    status, script = machine.script()
    assert status == 200 and "Trying again" in script and "tkt." not in script
    lab.heal()
    lab.wait_equal()
    assert password.encode() in machine.get(path)[1]


@pytest.mark.full
def test_a_report_to_a_node_that_missed_the_whole_boot_counts(lab, password):
    behind = next(node for node in lab.nodes[1:] if node is not lab.leader())
    machine = Machine(lab).arm().lease()
    lab.partition([behind], [node for node in lab.nodes if node is not behind])
    path = machine.seed_path()
    assert machine.get(path, behind.ip)[0] == 503, "a node that lags must not refuse"
    assert machine.get(f"{report_path(machine.get(path)[1])}?status=ok", behind.ip)[0] == 503
    lab.heal()
    machine.ends("ONCE_DONE")


@pytest.mark.full
def test_a_boot_without_its_seed_fails(lab, password):
    node = lab.nodes[0]
    early = Machine(lab).arm().lease()
    early.get(f"/phone-home/{early.mac}/{early.seed_path().split('/')[-1]}?status=ok")
    assert "without having fetched the secrets" in early.ends("ONCE_FAILED")["text"]

    add_profile(lab, "join", {"join": "{{secret.token}} {{vars.role}}"})
    node.pxectl("secret", "set", "token", "-", input="abc")
    machine = Machine(lab).arm("join", "--var", "role=worker").lease()
    path = machine.seed_path()
    node.pxectl("host", "set", machine.name, "--var", "role=")
    status, body = machine.get(path)
    assert status == 500 and b"abc" not in body
    assert "{{vars.role}} is not defined" in machine.ends("ONCE_FAILED")["text"]


@pytest.mark.full
def test_a_profile_with_secrets_cannot_be_chosen_from_a_menu(lab, password):
    machine = Machine(lab).lease()
    script = machine.get(path := f"/boot/{machine.mac}.ipxe?profile=install")[1].decode()
    assert "pxectl boot once" in script and "vmlinuz" not in script
    lab.nodes[0].pxectl("profile", "set", "install", "--every-boot", "yes")
    script = wait_for("the other reason", lambda: "only a one-time boot" in (text := machine.get(path)[1].decode()) and text)
    lab.nodes[0].pxectl("profile", "set", "install", "--every-boot", "no")
    assert "vmlinuz" not in script


@pytest.mark.full
def test_secrets_by_https_fails_a_loader_that_uses_http(lab, password):
    node = lab.nodes[0]
    node.pxectl("cluster", "set", "https=on")
    add_profile(lab, "strict", {"answers": ANSWERS}, "--secrets-by", "https")
    machine = Machine(lab).arm("strict").lease()
    script = machine.script()[1]
    assert "only by HTTPS" in script and "tkt." not in script and "vmlinuz" not in script
    assert "only by HTTPS" in machine.ends("ONCE_FAILED")["text"]


@pytest.mark.full
def test_a_seed_without_secrets_is_for_any_boot(lab, password, tmp_path):
    add_profile(lab, "plain", {"motd": "I am {{mac}}\n"})
    machine = Machine(lab).lease()
    lab.nodes[0].pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", "plain")
    assert unpack(machine.get(machine.seed_path())[1], tmp_path / "seed") == {"motd": (0o600, f"I am {machine.mac}\n")}


@pytest.mark.full
def test_over_ipv6(files):
    with ipv6.segment(nodes=1) as lab:
        password = prepare(lab, files)
        machine = Machine(lab, ipv6.SERVICE).use(f"{ipv6.PREFIX6}61").arm("install", "--ip", f"{ipv6.PREFIX6}61")
        stranger = Machine(lab, ipv6.SERVICE).use(f"{ipv6.PREFIX6}62")
        assert stranger.script(machine.mac)[0] == 403
        path = machine.seed_path()
        assert stranger.get(path)[0] == 403 and password.encode() in machine.get(path)[1]
        assert machine.once()["given_ip"] == machine.ip


@pytest.mark.full
@proxy_mode
def test_proxy_mode_requires_a_declared_address(lab, password):
    node, machine = lab.nodes[0], Machine(lab)
    ignore_proxy_offers(machine.client)
    machine.lease()
    node.pxectl("host", "add", machine.name, "--mac", machine.mac, "--profile", "local")
    refused = node.pxectl("boot", "once", machine.name, "install", check=False)
    assert refused.returncode != 0 and "proxy mode" in refused.stderr
    node.pxectl("host", "set", machine.name, "--ip", machine.ip)
    node.pxectl("boot", "once", machine.name, "install")
    assert lab.other_server.run("curl", "-s", "--noproxy", "*", f"http://{node.ip}/boot/{machine.mac}.ipxe").stdout.count(OTHER_SERVER) == 1
    assert password.encode() in machine.get(machine.seed_path())[1]


@pytest.mark.full
@proxy_mode
def test_an_overheard_address_is_not_the_hosts(lab, password):
    machine, declared = Machine(lab), "10.77.0.61"
    ignore_proxy_offers(machine.client)
    overheard = machine.lease().ip
    machine.use(declared).arm("install", "--ip", declared)

    def get_from(source, path):
        return machine.client.run("curl", "-s", "--noproxy", "*", "--interface", source, f"http://{machine.server}{path}").stdout

    assert "tkt." in get_from(declared, f"/boot/boot=1a2b/{machine.mac}.ipxe")
    assert "tkt." in get_from(declared, f"/t/{machine.mac}/late")
    assert "only the host's own address" in get_from(overheard, f"/t/{machine.mac}/late")
