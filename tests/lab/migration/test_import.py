"""Leases of another server are taken over: from its own files, into a real cluster, whose machines then go on with them."""

import signal
import subprocess
import time

from lab import wait_for
from rawclient import RawClient

PREFIX = "10.77.0.2"  # and two digits: in the subnet, in no pool


def mac(number):
    return f"52:54:00:1e:00:{number:02x}"


def dnsmasq_file(path, now):
    # time 0: for ever
    path.write_text(f"0 {mac(4)} {PREFIX}04 endless *\n{now + 3600} {mac(1)} {PREFIX}01 one *\n"
                    f"{now - 5} {mac(2)} {PREFIX}02 gone *\n"
                    f"{now + 7200} {mac(3)} {PREFIX}03 * 01:{mac(3)}\n")


def dhcpd_file(path, now):
    def lease(ip, number, end, state):
        stamp = time.strftime("%w %Y/%m/%d %H:%M:%S", time.gmtime(end))
        return (f"lease {ip} {{\n  starts {stamp};\n  ends {stamp};\n  binding state {state};\n"
                f"  hardware ethernet {mac(number)};\n}}\n")
    # a journal: what is said last of an address counts
    path.write_text(lease(f"{PREFIX}11", 11, now + 100, "active") + lease(f"{PREFIX}12", 12, now + 3600, "free") +
                    lease(f"{PREFIX}11", 11, now + 3600, "active"))


def kea_file(path, now):
    head = "address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,state,user_context,pool_id\n"
    rows = [f"{PREFIX}21,{mac(21)},,3600,{now + 3600},1,0,0,host21,0,,0",
            f"{PREFIX}21,{mac(22)},,3600,{now + 3600},1,0,0,,0,,0",  # moved to another machine since
            f"{PREFIX}01,{mac(23)},,3600,{now + 3600},1,0,0,,0,,0"]  # which dnsmasq's file says is another's
    path.write_text(head + "\n".join(rows) + "\n")


def known(node):
    return {lease["ip"]: lease["mac"] for lease in node.json("lease", "list")["leases"] if lease["ip"].startswith(PREFIX)}


def test_leases_of_dnsmasq_dhcpd_and_kea_are_taken_over(healthy, client, tmp_path):
    node, now = healthy.nodes[0], int(time.time())
    node.pxectl("subnet", "set", "lab", "--lease", "1h")
    files = {"dnsmasq": dnsmasq_file, "dhcpd": dhcpd_file, "kea": kea_file}
    for server, write in files.items():
        write(tmp_path / server, now)
    done = node.pxectl("lease", "import", "--from", "dnsmasq", "--dry-run", tmp_path / "dnsmasq")
    assert done.stdout == "3 leases would be imported, 0 refused, 1 had expired, 0 not in use\n", done
    assert not known(node), done.stdout
    for server in ("dnsmasq", "dhcpd"):
        done = node.pxectl("lease", "import", "--from", server, tmp_path / server)
        assert done.returncode == 0, done
    with open(tmp_path / "dnsmasq", "a") as leases:
        leases.write(f"{now + 3600} {mac(5)} 10.99.0.1 * *\n{now + 3600} {mac(6)} {PREFIX}11 * *\n")
    done = node.pxectl("lease", "import", "--from", "dnsmasq", "--dry-run", tmp_path / "dnsmasq")
    assert done.stdout == ("3 leases would be imported, 2 refused, 1 had expired, 0 not in use; 3 were already present; "
                           "refused: 1 in no subnet, 1 in use by another machine\n"), done
    dnsmasq_file(tmp_path / "dnsmasq", now)
    # a refusal names the line and the reason, and the rest is taken over
    done = node.pxectl("lease", "import", "--from", "kea", tmp_path / "kea", check=False)
    told = done.stdout + done.stderr
    assert done.returncode == 1 and "another client" in told and "kea:4" in told, done
    healthy.wait_equal()
    expected = {f"{PREFIX}01": mac(1), f"{PREFIX}04": mac(4), f"{PREFIX}03": mac(3), f"{PREFIX}11": mac(11), f"{PREFIX}21": mac(22)}
    for each in healthy.nodes:
        assert known(each) == expected
    endless = next(lease for lease in node.json("lease", "list")["leases"] if lease["mac"] == mac(4))
    assert int(endless["expires_ms"]) > (now + 99 * 365 * 86400) * 1000
    # again: the same, nothing is shortened
    node.pxectl("lease", "import", "--from", "dnsmasq", tmp_path / "dnsmasq")
    assert known(node) == expected
    # the machine goes on with it, at whichever node; a stranger does not get it
    raw = RawClient(client)
    try:
        answer = raw.request(mac=mac(1), requested=f"{PREFIX}01")
        assert answer and answer["type"] == "ack" and answer["ip"] == f"{PREFIX}01", answer
        answer = raw.discover(mac=mac(99), requested=f"{PREFIX}03")
        assert answer and answer["ip"] not in expected, answer
    finally:
        raw.close()


def test_of_two_leases_of_one_machine_the_newer_counts(healthy, tmp_path):
    """The card's ROM and the installed system had one each."""
    def lease(last, start, end):
        first, then = (time.strftime("%w %Y/%m/%d %H:%M:%S", time.gmtime(now + seconds)) for seconds in (start, end))
        return f"lease {PREFIX}{last} {{ starts {first}; ends {then}; binding state active; hardware ethernet {mac(31)}; }}\n"
    node, now, leases = healthy.nodes[0], int(time.time()), tmp_path / "dhcpd.leases"
    leases.write_text(lease(31, -3600, 3600) + lease(32, -3000, 9000))
    done = node.pxectl("lease", "import", "--from", "dhcpd", leases)
    assert f"dhcpd.leases:1: {PREFIX}31: left out: the machine has a newer lease, {PREFIX}32 (line 2)" in done.stderr, done
    assert done.stdout.startswith("1 lease imported, 0 refused"), done
    assert f"{PREFIX}31" not in known(node) and known(node)[f"{PREFIX}32"] == mac(31)


def events_of_imports(node):
    return [line for line in node.log.read_text().splitlines() if "imported from another server," in line]


def test_thousands_are_taken_over_though_it_is_broken_off(healthy, tmp_path):
    count, end, leases = 30000, int(time.time()) + 86400, tmp_path / "dnsmasq.leases"
    wanted = {f"172.16.{i >> 8}.{i & 255}": f"52:54:00:aa:{i >> 8:02x}:{i & 255:02x}" for i in range(1, count + 1)}
    text = "".join(f"{end} {hwaddr} {ip} * *\r\n" for ip, hwaddr in wanted.items())
    leases.write_bytes(text.encode("utf-8-sig"))  # as an editor of Windows may leave it
    node, other = healthy.nodes[:2]
    before = len(events_of_imports(other))
    node.pxectl("subnet", "add", "old", "172.16.0.0/16")
    words = ["ip", "netns", "exec", node.ns, node.bin / "ctl" / "pxectl", "--dir", node.conf, "lease", "import", "--from", "dnsmasq", leases]
    with subprocess.Popen([str(word) for word in words], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as first:
        wait_for("the first leases", lambda: int(other.json("status")["leases"]) > 100, every=0)
        first.send_signal(signal.SIGINT)
        told, remarks = first.communicate()
    done = node.pxectl("lease", "import", "--from", "dnsmasq", leases)
    assert done.stdout.startswith(f"{count} leases imported, 0 refused"), done
    # who breaks it off is told how far it came, and from there it went on
    begun = int(told.split()[0])
    assert begun == count or (first.returncode == -signal.SIGINT and "run it again to continue" in remarks), (told, remarks)
    assert begun <= int(done.stdout.split("; ")[1].split()[0]), (told, done.stdout)
    healthy.wait_equal()
    for each in healthy.nodes:
        found = {lease["ip"]: lease["mac"] for lease in each.json("lease", "list")["leases"] if lease["subnet"] == "old"}
        assert found == wanted
    # the events tell of it once for each run at most, not of each lease
    told = wait_for("the event", lambda: events_of_imports(other)[before:])
    assert len(told) <= 2, told
