"""pxectl against a living cluster: exit codes, fail-over, retries, clear errors."""

import json
import re
import shutil
import signal
import subprocess

from lab import PATIENCE, Node, wait_for


def test_status_names_every_node(healthy):
    status = healthy.nodes[1].json("status")
    assert {n["name"] for n in status["nodes"]} == {"pxe1", "pxe2", "pxe3"}
    assert status["health"] == "healthy" and status["voters"] == 3


def test_a_change_prints_its_revision_and_a_repeat_is_refused(healthy):
    node = healthy.nodes[0]
    done = node.pxectl("host", "add", "one", "--mac", "52:54:00:55:00:01")
    assert "revision" in done.stdout
    done = node.pxectl("host", "add", "one", "--mac", "52:54:00:55:00:01", check=False)
    assert done.returncode == 7 and "exists" in done.stderr


def test_exit_codes(healthy):
    node = healthy.nodes[0]
    assert node.pxectl("host", "show", "nobody", check=False).returncode == 6
    assert node.pxectl("host", "lsit", check=False).returncode == 2
    assert "did you mean" in node.pxectl("host", "lsit", check=False).stderr
    assert node.pxectl("subnet", "add", "bad", "10.77.0.0/33", check=False).returncode == 2
    done = node.pxectl("pool", "add", "bad", "--subnet", "lab", "--range", "10.88.0.1-10.88.0.9", check=False)
    assert done.returncode == 2 and "10.77.0.0/24" in done.stderr
    assert node.pxectl("host", "remove", "nobody", "--yes", check=False).returncode == 6


def test_a_mac_belongs_to_one_host(healthy):
    node = healthy.nodes[0]
    node.pxectl("host", "add", "first", "--mac", "52:54:00:55:00:10")
    done = node.pxectl("host", "add", "second", "--mac", "52:54:00:55:00:10", check=False)
    assert done.returncode == 7 and "first" in done.stderr


def test_a_mistyped_mac_is_refused(healthy):
    done = healthy.nodes[0].pxectl("host", "add", "typo", "--mac", "52:54:00:55:00", check=False)
    assert done.returncode == 2 and "52:54:00:55:00" in done.stderr, done


def test_reserving_an_address_that_another_machine_holds_says_so(healthy, client):
    bound = client.udhcpc()
    done = healthy.nodes[1].pxectl("host", "add", "heir", "--mac", "52:54:00:55:00:50", "--ip", bound["ip"])
    assert client.mac in done.stderr and "heir" in done.stderr, done
    done = healthy.nodes[1].pxectl("host", "set", "heir", "--ip", "10.77.0.90")
    assert "note" not in done.stderr, done


def test_a_token_survives_a_join_that_was_refused(healthy):
    """A wrong name, then the right one: what was refused once is not refused for ever."""
    fourth = Node(healthy, 4)
    fourth.setup()
    node = healthy.nodes[0]
    token = node.pxectl("cluster", "token", "create", "--for", "pxe4").stdout.split()[0]
    words = ["cluster", "join", token, "--interface", "eth0", "--data", fourth.dir / "data", "--socket", fourth.dir / "api.sock", "--no-start"]
    done = fourth.pxectl(*words, "--name", "pxe5", check=False)
    assert done.returncode == 5 and "pxe4" in done.stderr and "pxe5" in done.stderr, done
    assert "joined" in fourth.pxectl(*words, "--name", "pxe4").stdout
    # it never started: a learner that cannot be promoted, which may be taken out again
    assert "pxe4" in [n["name"] for n in node.json("node", "list")["nodes"]]
    assert node.pxectl("cluster", "join", token, check=False).returncode == 7, "a member joins nothing"
    assert node.pxectl("node", "remove", "pxe4", "--yes", check=False).returncode == 9, "it cannot be asked"
    node.pxectl("node", "remove", "pxe4", "--force", "--yes")
    wait_for("the removal", lambda: "pxe4" not in [n["name"] for n in node.json("node", "list")["nodes"]])
    # the token was used
    shutil.rmtree(fourth.dir / "etc")
    done = fourth.pxectl(*words, check=False)
    assert done.returncode == 5 and "used" in done.stderr, done


def test_set_changes_only_what_is_named(healthy):
    node = healthy.nodes[2]
    node.pxectl("host", "add", "keep", "--mac", "52:54:00:55:00:20", "--ip", "10.77.0.70", "--hostname", "kept")
    node.pxectl("host", "set", "keep", "--ip", "10.77.0.71")
    host = json.loads(node.pxectl("-o", "json", "host", "show", "keep").stdout)
    assert host["ip"] == "10.77.0.71" and host["hostname"] == "kept"


def test_pxectl_goes_to_another_node_when_its_own_is_dead(healthy):
    node = healthy.nodes[0]
    node.pxectl("status")
    node.kill(signal.SIGKILL)
    done = node.pxectl("host", "add", "elsewhere", "--mac", "52:54:00:55:00:30")
    assert "revision" in done.stdout
    node.start()


def test_changes_during_a_change_of_leader_apply_once(healthy):
    """Each add either succeeds once or is refused; none is applied twice (a second application would be exit 7)."""
    import threading
    leader = healthy.leader()
    asked = next(n for n in healthy.nodes if n is not leader)
    timer = threading.Timer(0.3, lambda: leader.kill(signal.SIGKILL))
    timer.start()
    for number in range(30):
        done = asked.pxectl("host", "add", f"once{number}", "--mac", f"52:54:00:56:00:{number:02x}", check=False)
        assert done.returncode == 0, (number, done)
    timer.join()
    names = [h["name"] for h in asked.json("host", "list")["hosts"]]
    assert all(f"once{number}" in names for number in range(30))


def test_dangerous_verbs_need_yes_without_a_terminal(healthy):
    done = healthy.nodes[0].pxectl("node", "remove", "pxe3", check=False)
    assert done.returncode == 2 and "--yes" in done.stderr


def test_hosts_are_removed_by_range_pattern_and_group(healthy):
    """What the words mean is shown and asked for; a name alone is as ever."""
    node = healthy.nodes[0]
    node.pxectl("group", "add", "old")
    for number in range(1, 7):
        node.pxectl("host", "add", f"rm{number:02}", "--mac", f"52:54:00:55:01:{number:02x}", *(["--group", "old"] if number == 6 else []))
    done = node.pxectl("host", "remove", "rm0*", check=False)
    assert done.returncode == 2 and "6 hosts will be removed: rm01, rm02" in done.stderr, done
    node.pxectl("--yes", "host", "remove", "rm[01-02]", "@old")
    assert [host["name"] for host in node.json("host", "list", "rm*")["hosts"]] == ["rm03", "rm04", "rm05"]
    node.pxectl("host", "remove", "rm03")
    node.pxectl("--yes", "host", "remove", "rm*")
    assert node.pxectl("--yes", "host", "remove", "rm*", check=False).returncode == 6


def test_boot_explain_says_where_each_value_comes_from(healthy, bootable):
    node = healthy.nodes[0]
    node.pxectl("profile", "add", "expl", "--image", "tiny", "--kernel", "vmlinuz")
    node.pxectl("host", "add", "expl", "--mac", "52:54:00:55:00:40", "--profile", "expl", "--ip", "10.77.0.80")
    text = node.pxectl("boot", "explain", "52:54:00:55:00:40", "--arch", "bios").stdout
    assert re.search(r"^architecture +bios +request$", text, re.M), text
    assert re.search(r"^architecture +uefi-x64 +assumed", node.pxectl("boot", "explain", "52:54:00:55:00:40").stdout, re.M)
    assert "10.77.0.80" in text and "host expl" in text and "undionly.kpxe" in text


def test_a_machine_is_meant_by_its_address_or_its_hosts_name(healthy, bootable):
    """A host that is called like hexadecimal digits, too."""
    node = healthy.nodes[0]
    node.pxectl("host", "add", "cafe", "--mac", "52:54:00:55:00:41", "--mac", "52:54:00:55:00:42", "--ip", "10.77.0.81")
    healthy.wait_equal()
    by_name = node.pxectl("boot", "explain", "cafe", "--arch", "bios")
    assert by_name.stdout == node.pxectl("boot", "explain", "5254.0055.0041", "--arch", "bios").stdout
    assert "10.77.0.81" in by_name.stdout and "2 MAC addresses; using 52:54:00:55:00:41" in by_name.stderr
    node.pxectl("profile", "add", "cafe", "--image", "tiny", "--kernel", "vmlinuz")
    node.pxectl("boot", "once", "cafe", "cafe")
    for word in ("cafe", "52:54:00:55:00:41", "5254.0055.0041"):
        wait_for(f"the log of {word}", lambda word=word: "armed cafe" in node.pxectl("boot", "log", word).stdout)
        assert node.pxectl("--timeout", "1s", "watch", word).stderr == ""


def test_a_machine_that_is_not_there_is_told_so(healthy):
    node = healthy.nodes[0]
    for words in (["watch"], ["boot", "log"], ["boot", "log", "--follow"], ["boot", "explain"]):
        done = node.pxectl("--timeout", "3s", *words, "nobody", check=False)
        assert done.returncode == 6 and "there is no host 'nobody'" in done.stderr and "pxectl host list" in done.stderr, (words, done)
        done = node.pxectl("--timeout", "3s", *words, "52:54:00", check=False)
        assert done.returncode == 2 and "complete MAC address" in done.stderr, (words, done)
    done = node.pxectl("--timeout", "1s", "watch", "later*")
    assert "no host matches 'later*' yet" in done.stderr


def test_what_hardly_anybody_means_is_taken_and_told_at_once(healthy, bootable, tmp_path):
    """By the commands; by validate and diff, which take what export writes of it."""
    node = healthy.nodes[0]
    said = node.pxectl("subnet", "add", "odd", "10.78.0.0/24", "--lease", "1s").stderr
    assert "a lease of 1s expires before" in said and "write 10s or more" in said
    said = node.pxectl("group", "add", "odd", "--match", "mac=d4:be").stderr
    assert "'d4:be' cannot match any MAC address" in said and "d4:be:* to match a prefix" in said
    said = node.pxectl("profile", "add", "odd", "--image", "tiny", "--kernel", "vmlinux", "--initrd", "initrd.img").stderr
    assert "image tiny has no file 'vmlinux'; did you mean 'vmlinuz'?" in said and "initrd" not in said
    said = node.pxectl("cluster", "set", "service=10.99.0.5").stderr
    assert "10.99.0.5 is in no network of eth0" in said and "choose an address on that segment" in said
    afar = (healthy.bin / "ctl" / "pxectl", "--dir", tmp_path, "--socket", node.dir / "run" / "api.sock")
    said = node.exec(*afar, "cluster", "set", "service=10.77.0.5,10.99.0.5").stderr
    assert "in no subnet" not in said, "it was there before, and the other one is in a subnet"
    said = node.exec(*afar, "cluster", "set", "service=10.99.0.5,10.99.0.6").stderr
    assert "service address 10.99.0.6 is in no subnet" in said and "10.99.0.5 is" not in said
    site = tmp_path / "site.yaml"
    site.write_text(node.pxectl("export").stdout)
    told = ("a lease of 1s expires before", "'d4:be' cannot match any MAC address", "service address 10.99.0.5 is in no subnet")
    assert all(text in node.pxectl("validate", "-f", site).stderr for text in told)
    said = node.pxectl("diff", "-f", site).stderr
    assert all(text in said for text in (*told, "image tiny has no file 'vmlinux'")), said
    node.pxectl("cluster", "set", "service=none")
    for noun in ("profile", "group", "subnet"):
        node.pxectl("--yes", noun, "remove", "odd")


def test_health_waits_for_a_node_that_is_down_when_it_starts(healthy):
    node = healthy.nodes[0]
    node.kill(signal.SIGKILL)
    trace = node.dir / "connects"
    waiting = subprocess.Popen(["ip", "netns", "exec", node.ns, "strace", "-f", "-e", "trace=connect", "-o", trace, node.bin / "ctl" / "pxectl",
                                "--dir", node.conf, "--node", node.name, "--timeout", f"{PATIENCE}s", "health", "--wait"],
                               stdout=subprocess.PIPE, text=True)
    wait_for("refused connections", lambda: trace.exists() and trace.read_text().count("ECONNREFUSED") >= 3)
    node.start()
    assert waiting.communicate()[0] == "healthy\n"


def test_health_is_yes_or_no_with_its_reasons(healthy):
    first, _, third = healthy.nodes
    done = first.pxectl("--timeout", "30s", "health", "--wait")
    assert done.stdout == "healthy\n"
    third.kill(signal.SIGKILL)

    def missed():  # if it was the leader, other reasons come first until there is a new one
        said = first.pxectl("health", check=False)
        return said.stdout.startswith("node pxe3 is down for ") and first.json("status")["health"] == "degraded" and said
    done = wait_for("pxe3 to be missed", missed)
    assert done.returncode == 1 and done.stderr == "", done
    assert first.pxectl("status").returncode == 0
    told = json.loads(first.pxectl("-o", "json", "health", check=False).stdout)
    assert told["healthy"] is False and any("pxe3" in reason for reason in told["reasons"])
    assert first.pxectl("--timeout", "1s", "health", "--wait", check=False).returncode == 1
    third.start(wait=False)
    assert first.pxectl("--timeout", "60s", "health", "--wait").stdout == "healthy\n"
    done = first.pxectl("--socket", "/nonexistent", "--node", "pxe1", "--timeout", "2s", "--dir", "/nonexistent", "health", check=False)
    assert done.returncode not in (0, 1), "not asked is no answer"


def test_a_stranger_key_is_told_so(healthy, client):
    """A key that the cluster does not know gets a clear refusal, from a machine that is no node."""
    node = healthy.nodes[0]
    client.udhcpc()
    work = client.dir / "stranger"
    pxectl = str(healthy.bin / "ctl" / "pxectl")
    # a cluster of its own gives the stranger a key that is in order, but not known here
    client.run(pxectl, "--dir", work, "cluster", "init", "--name", "other", "--interface", "eth0", "--data", work / "data", "--no-start")
    server_key = next(line.split(None, 2)[2] for line in node.pxectl("cluster", "info").stdout.splitlines()
                      if line.startswith("API key"))
    words = [pxectl, "--dir", client.dir / "nothing", "--endpoint", f"{node.ip}:7441"]
    done = client.run(*words, "--key", work / "keys" / "node.key_secret", "--server-key", server_key, "status", check=False)
    assert done.returncode == 5 and "key" in done.stderr, done
    # a server that cannot prove that it is of the cluster is not believed
    done = client.run(*words, "--key", work / "keys" / "node.key_secret", "--server-key", "x" * 40, "status", check=False)
    assert done.returncode in (3, 5) and not done.stdout, done
