"""Whenever `import --compare` finds no difference, the cluster answers as the real old server does."""

import contextlib
import random

import pytest
from old_server import OldServer
from test_imported_site import Imported, ask_each, compared, lab, questions  # noqa: F401

pytestmark = pytest.mark.full
SEEDS = 12
MACS = ["52:54:00:aa:00:01", "52:54:00:aa:00:02"]
FILES = ["pxelinux.0", "memtest.0", "http://10.77.0.250/menu"]
DEFINITIONS = """option url code 224 = text; option phone code 160 = text; option record code 225 = { unsigned integer 16, ip-address, text };
option pairs code 226 = array of { boolean, unsigned integer 8 }; option url "global";
option space ztp; option ztp.image code 0 = text; option ztp-all code 227 = encapsulate ztp;
"""


def dhcpd(rng):
    def statements(*more, computes=True):
        number = rng.randrange(1, 8)
        return "\n".join(rng.sample([
            f'option url "u{number}";', "option phone = config-option url;", 'option root-path = concat("/", config-option url, 2f:61);',
            'option nis-domain = concat(host-decl-name, ".nis");', f'option record 01{number} 10.0.0.{number} "a, b";',
            f"option pairs true {number}, false 0x10;", f'filename "{rng.choice(FILES)}";', f"default-lease-time {number}000;",
            f"option static-routes 10.{number}.0.0 10.77.0.1;", f"option time-offset -{number};", *more][0 if computes else 4:], 2))
    return "\n".join([
        DEFINITIONS, statements('option nisplus-domain = ucase("a");'),
        f"subnet 10.77.0.0 netmask 255.255.255.0 {{ range 10.77.0.100 10.77.0.150;\n{statements()} }}",
        f'class "phones" {{ match if option vendor-class-identifier {rng.choice(["="] * 5 + ["~~"])} "phone";',
        statements(computes=rng.random() < 0.25), "}",  # Most expressions that involve a class are reported instead of compared.
        f"group {{ {statements('option host-name = host-decl-name;')}",
        *(f'host h{i} {{ hardware ethernet {mac}; fixed-address 10.77.0.3{i}; option ztp.image = host-decl-name;\n{statements()} }}'
          for i, mac in enumerate(MACS)), "}"])


def dnsmasq(rng):
    tags = ["", "tag:h0,", "tag:h1,", "tag:both,", "tag:phone,", "tag:h0,tag:both,"]
    values = ["a, b", '" a "', "300", "7i", "-2", "1:a:ff", "10.0.0.1, 10.0.0.2", '"10.0.0.1"', "http://a/b", "0x10", "hex:01"] * 3 + ["2024-01"]
    return "\n".join([
        "port=0\nenable-tftp\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254",
        "dhcp-match=set:ipxe,175\ndhcp-vendorclass=set:phone,phone",
        *(f"dhcp-host={mac},set:h{i},set:both" for i, mac in enumerate(MACS)),
        *(f"dhcp-option={rng.choice(tags)}{rng.choice([224, 225, 226])},{rng.choice(values)}" for _ in range(7)),
        *(f"dhcp-boot={rng.choice(tags[:4])}{rng.choice(['', 'tag:ipxe,', 'tag:!ipxe,'])}{rng.choice(FILES)}" for _ in range(3))])


@pytest.mark.parametrize("generate", [dhcpd, dnsmasq])
def test_no_difference_is_true_whenever_it_is_said(lab, tmp_path, generate):  # noqa: F811
    kind, equal, root = generate.__name__, 0, ["--tftp-root", lab.files]
    devices = "".join(f"\n# ask: os vendor={vendor} mac={mac}" for vendor, mac in
                      [("phone", "52:54:00:ee:01:01"), ("my-phone", "52:54:00:ee:01:02"), ("PHONE", "52:54:00:ee:01:03"), ("phone", MACS[0])])
    for seed in range(SEEDS):
        text = f"{generate(random.Random(seed))}{devices}\n"
        (path := tmp_path / f"{seed}.{kind}").write_text(text)
        new = Imported(lab, path, options=root)
        with contextlib.closing(new.raw):
            done = new.node.pxectl("import", kind, path, "--compare", *root, check=False)
            assert done.returncode == (0 if " 0 would get a different reply" in done.stderr else 1), done
            if done.returncode:
                continue
            equal += 1
            with OldServer(kind, path) as old:
                asked = list(questions(text))
                answers = [ask_each(server, asked) for server in (old, new)]
                found = {each: compared(each, old, new, [answer[each] for answer in answers], text) for each in asked}
        differs = found.pop("os vendor=PHONE mac=52:54:00:ee:01:03")
        assert bool(differs) == ("PHONE" in done.stderr) == ("apart from" in done.stderr), f"seed {seed}: {differs}\n{done.stderr}\n{text}"
        assert not any(found.values()), f"seed {seed}: {[item for item in found.items() if item[1]]}\n{text}\n{new.site}"
    print(f"{kind}: no difference in {equal} of {SEEDS}")
    assert SEEDS // 3 <= equal < SEEDS


def test_machines_with_tags_of_their_own_need_no_groups(lab, tmp_path):  # noqa: F811
    (path := tmp_path / "ironic.dnsmasq").write_text(
        "port=0\nenable-tftp\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254\ndhcp-match=set:ipxe,175\n" + "".join(
            f"dhcp-host=52:54:00:aa:00:{i:02},set:m{i}\ndhcp-option=tag:m{i},tag:!ipxe,67,snponly.efi\ndhcp-option=tag:m{i},tag:ipxe,67,http://a/b\n"
            for i in range(90)))
    new = Imported(lab, path)
    new.raw.close()
    assert " 0 groups, 90 hosts" in new.remarks and not new.compared()


@pytest.mark.parametrize("hosts, groups", [(1, 1), (256, 256), (257, 0)])
def test_a_plain_tag_of_one_host_is_a_group_while_the_groups_fit(lab, tmp_path, hosts, groups):  # noqa: F811
    (path := tmp_path / "tags.dnsmasq").write_text(
        "port=0\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254\n" + "".join(
            f"dhcp-host=52:54:00:aa:{i // 100:02}:{i % 100:02},set:m{i}\ndhcp-option=tag:m{i},17,/root{i}\ndhcp-option=tag:m{i},40,nis{i}\n"
            for i in range(hosts)))
    assert f" {groups} group" in lab.nodes[0].pxectl("import", "dnsmasq", path).stderr


@pytest.mark.parametrize("interfaces, tag, code", [
    ("", "eth1", 1), ("", "bootp", 0), ("", "6a1f0c52-3d4e-4b7a-9c11", 0), ("interface=eth0,eth1", "eth1", 1), ("interface=eth0,eth1", "unused", 0),
    ("interface=eth*", "eth1", 1), ("interface=eth0", "et*", 1), ("interface=eth0", "known-othernet", 1), ("interface=eth0", "cpewan-id", 1)])
def test_a_tag_that_no_line_sets_fails_only_if_a_client_may_have_it(lab, tmp_path, interfaces, tag, code):  # noqa: F811
    (path := tmp_path / "old.dnsmasq").write_text(
        f"dhcp-option=tag:{tag},224,a\nport=0\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254\n{interfaces}\n")
    new = Imported(lab, path)
    new.raw.close()
    done = new.node.pxectl("import", "dnsmasq", path, "--compare", check=False)
    assert done.returncode == code == done.stderr.count("old.dnsmasq:1: not compared"), done


@pytest.mark.parametrize("kind, lines, code, message", [
    ("dhcpd", "omapi-port 7911;", 1, "lease file"),
    ("dhcpd", "default-lease-time = 1;", 1, "without '='"),
    ("dhcpd", 'subnet 10.2.0.0 netmask 255.255.255.0 { option routers 10.2.0.1; class "a" { match if exists user-class; } }', 1, "top level"),
    ("dhcpd", 'if option user-class = "1*2" { option nis-domain "a"; }', 0, "user_class 1x2")])
def test_compare_names_the_line_that_limits_its_verdict(lab, tmp_path, kind, lines, code, message):  # noqa: F811
    subnet = {"dhcpd": "subnet 10.77.0.0 netmask 255.255.255.0 { range 10.77.0.100 10.77.0.150; }",
              "dnsmasq": "port=0\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254"}[kind]
    (path := tmp_path / f"old.{kind}").write_text(f"{lines}\n{subnet}\n")
    new = Imported(lab, path)
    new.raw.close()
    done = new.node.pxectl("import", kind, path, "--compare", check=False)
    assert done.returncode == code and any(f"{path}:1: " in line and message in line for line in done.stderr.splitlines()), done


def test_a_device_that_would_lose_the_echo_of_its_class_fails_the_comparison(lab, tmp_path):  # noqa: F811
    (path := tmp_path / "old.dnsmasq").write_text(
        'dhcp-option=vendor:Juniper,0,"junos.tgz"\nport=0\ndhcp-range=10.77.0.100,10.77.0.150,255.255.255.0\ndhcp-option=3,10.77.0.254\n')
    new = Imported(lab, path)
    new.raw.close()
    done = new.node.pxectl("import", "dnsmasq", path, "--compare", check=False)
    assert done.returncode == 1 and "with vendor options" in done.stdout, done
    [group] = new.node.pxectl("-o", "name", "group", "list").stdout.split()
    new.node.pxectl("group", "set", group, "--option", "60=Juniper")
    new.node.pxectl("import", "dnsmasq", path, "--compare")
