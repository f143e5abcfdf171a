"""A directory of backups holds files of images once, is sealed if wanted, and brings back a cluster that boots machines."""

import contextlib
import json
import os
import pty
import signal
import subprocess
from pathlib import Path

import pytest
from conftest import GUEST, ROOT, finish, make_lab
from lab import remove, wait_for

PASSPHRASE = "four words of no poem"


@pytest.fixture(scope="module")
def lab():
    """A formed node, and one that is none yet, with an image that boots."""
    name = f"pxb{os.getpid()}"
    try:
        lab = make_lab(name, 2)
        lab.spare = lab.nodes.pop()
        lab.form()
        first = lab.nodes[0]
        first.pxectl("subnet", "add", "lab", "10.77.0.0/24", "--lease", "10m")
        first.pxectl("pool", "add", "lab", "--subnet", "lab", "--range", "10.77.0.100-10.77.0.199")
        first.pxectl("image", "add-loaders", "ipxe", timeout=120)
        first.pxectl("image", "push", "tiny", GUEST, "--only", "vmlinuz", "--only", "initrd.img", timeout=120)
        first.pxectl("profile", "add", "tiny", "--image", "tiny", "--kernel", "vmlinuz", "--initrd", "initrd.img",
                     "--args", "console=ttyS0 quiet phone={{base_url}}/phone-home/{{mac}}", "--own-ipxe", "yes")
        first.pxectl("subnet", "set", "lab", "--profile", "tiny")
        yield lab
        finish(lab)
    finally:
        remove(name)


@pytest.fixture(scope="module")
def many(tmp_path_factory):
    """So many files that their list is a file of its own; some have the same bytes."""
    top = tmp_path_factory.mktemp("many")
    for number in range(9000):
        (top / f"file{number}").write_bytes(b"%d\n" % (number // 2))
    return top


def restore_options(node):
    return ["--interface", "eth0", "--data", node.dir / "data", "--socket", node.dir / "run" / "api.sock", "--no-start"]


def held(folder):
    return {path.name: path.stat().st_ino for path in folder.glob("files/*/*")}


def push(node, image, path, text):
    path.mkdir(exist_ok=True)
    (path / "data").write_text(text)
    node.pxectl("image", "push", image, path)


def test_a_file_of_an_image_is_fetched_and_kept_once(lab, tmp_path):
    node, folder = lab.nodes[0], tmp_path / "backups"
    done = node.pxectl("backup", "create", "--images", folder)
    before = held(folder)
    assert len(before) > 2 and "of them new" in done.stderr and not list(folder.rglob("*.part")), done
    assert folder.stat().st_mode & 0o077 == 0
    push(node, "notes", tmp_path / "notes", "first")
    done = node.pxectl("backup", "create", "--images", folder)
    after = held(folder)
    assert "1 of them new" in done.stderr and len(after) == len(before) + 1 and before.items() <= after.items(), done
    assert "image files" in node.pxectl("backup", "inspect", folder).stdout
    # what only older backups need goes with them, and nothing that is not ours
    foreign = next(folder.glob("files/*")) / "letter.txt"
    foreign.write_text("dear")
    before[foreign.name] = foreign.stat().st_ino
    node.pxectl("image", "remove", "notes", "--yes")
    wait_for("the image to be gone", lambda: "notes" not in node.pxectl("image", "list").stdout)
    wait_for("another second", lambda: node.pxectl("backup", "create", "--images", "--keep", "1", folder) and
             len(list(folder.glob("*.pxb"))) == 1 and held(folder) == before)


def test_a_directory_lists_its_backups_newest_first(lab, tmp_path):
    node, folder, secret = lab.nodes[0], tmp_path / "backups", tmp_path / "passphrase"
    folder.mkdir()
    node.pxectl("backup", "create", folder / "by-hand.pxb")
    node.pxectl("backup", "create", "--images", folder)
    first = node.json("backup", "list", folder)["backups"]
    assert [os.path.basename(row["file"]) for row in first][1] == "by-hand.pxb", first
    assert [row["images_complete"] for row in first] == [first[0]["images"], 0] and first[0]["images"] >= 2, first
    assert first[0]["header"]["revision"] == node.json("status")["revision"] and first[0]["taken_ms"] > first[1]["taken_ms"], first
    # a file of an image is gone; a backup is cut off; another one is sealed
    max(folder.glob("files/*/*"), key=lambda path: path.stat().st_size).unlink()
    (folder / "cut.pxb").write_bytes((folder / "by-hand.pxb").read_bytes()[:-1])
    secret.write_text(PASSPHRASE + "\n")
    secret.chmod(0o600)
    node.pxectl("backup", "create", "--encrypt", "--passphrase-file", secret, folder / "sealed.pxb")
    done = node.pxectl("backup", "list", folder, check=False)
    rows = {line.split()[0]: line.split()[-4:] for line in done.stdout.splitlines()}
    count = first[0]["images"]
    assert done.returncode == 1 and "cut.pxb is not a usable backup" in done.stderr and "--passphrase-file" in done.stderr, done
    assert rows["sealed.pxb"][1:] == ["-", "-", "yes"] and rows["cut.pxb"][1:] == ["-", "-", "no"], rows
    assert rows[os.path.basename(first[0]["file"])] == [str(count - 1), "of", str(count), "no"], rows
    sealed = node.pxectl("backup", "list", "-o", "json", "--passphrase-file", secret, folder, check=False).stdout
    header = {os.path.basename(row["file"]): row.get("header") for row in json.loads(sealed)["backups"]}
    assert header["sealed.pxb"]["cluster"] == first[0]["header"]["cluster"] and header["cut.pxb"] is None, header
    assert node.pxectl("backup", "list", tmp_path / "none", check=False).returncode == 6


def test_a_backup_that_was_broken_off_goes_on(lab, tmp_path):
    node, folder = lab.nodes[0], tmp_path / "backups"
    node.pxectl("backup", "create", "--images", folder)
    whole = max(folder.glob("files/*/*"), key=lambda path: path.stat().st_size)
    data = whole.read_bytes()
    whole.rename(f"{whole}.part")
    os.truncate(f"{whole}.part", len(data) // 2)
    inode = os.stat(f"{whole}.part").st_ino
    done = node.pxectl("backup", "create", "--images", folder)
    assert "1 of them new" in done.stderr and whole.read_bytes() == data and whole.stat().st_ino == inode, done
    # a part that holds anything else is fetched anew
    whole.rename(f"{whole}.part")
    os.truncate(f"{whole}.part", 0)
    os.truncate(f"{whole}.part", len(data) // 2)
    node.pxectl("backup", "create", "--images", folder)
    assert whole.read_bytes() == data


@pytest.mark.full
def test_a_damaged_list_of_files_is_fetched_again(lab, many, tmp_path):
    node, folder = lab.nodes[0], tmp_path / "backups"
    node.pxectl("image", "push", "many", many, timeout=300)
    digest = node.json("image", "show", "many")["image_versions"][0]["digest"].removeprefix("sha256:")
    node.pxectl("backup", "create", "--images", "--keep", "5", folder, timeout=300)
    files, listed = held(folder), folder / "files" / digest[:2] / digest
    assert len(files) > 4500
    text = listed.read_bytes()
    listed.write_bytes(b"0" + text[1:] if text[:1] != b"0" else b"1" + text[1:])
    done = node.pxectl("backup", "inspect", folder, check=False)
    assert done.returncode == 1 and digest in done.stderr, done
    done = node.pxectl("backup", "create", "--images", "--keep", "5", folder)
    assert "1 of them new" in done.stderr and listed.read_bytes() == text and held(folder).keys() == files.keys(), done


def damage(path):
    with open(path, "r+b") as file:
        file.seek(path.stat().st_size // 2)
        byte = file.read(1)[0]
        file.seek(-1, os.SEEK_CUR)
        file.write(bytes([byte ^ 1]))


@pytest.fixture
def alone(tmp_path):
    """A cluster of one node with three small images, which a test may lose."""
    name = f"pxa{os.getpid()}"
    try:
        lab = make_lab(name, 1)
        lab.form()
        for image in ("one", "two", "three"):
            push(lab.nodes[0], image, tmp_path / image, image * 1000)
        yield lab.nodes[0]
        finish(lab)
    finally:
        remove(name)


def restore(node, source, *options):
    node.kill()
    node.wipe()
    node.pxectl("backup", "restore", source, "--silent", *restore_options(node), *options)
    node.start()
    wait_for("it to lead", lambda: node.json("status")["leader"])


@pytest.mark.parametrize("is_encrypted", [False, pytest.param(True, marks=pytest.mark.full)])
def test_a_backup_repairs_the_files_that_it_reuses(alone, tmp_path, is_encrypted):
    folder, secret = tmp_path / "backups", tmp_path / "passphrase"
    secret.write_text(PASSPHRASE + "\n")
    secret.chmod(0o600)
    options = ["--passphrase-file", secret] if is_encrypted else []
    first = alone.json("backup", "create", "--images", *options, folder)["file"]
    damage(next(folder.glob("files/*/*")))
    assert alone.pxectl("backup", "inspect", *options, first, check=False).returncode == 1
    images = alone.json("backup", "create", "--images", "--keep", "1", *options, folder)["images"]
    assert (images["verified"], images["corrupt"], images["fetched"], images["missing"]) == (3, 1, 1, 0), images
    restore(alone, folder, *options)


@pytest.mark.full
def test_backups_that_run_out_of_time_verify_the_files_in_turn(alone, tmp_path):
    folder = tmp_path / "backups"
    alone.pxectl("backup", "create", "--images", folder)
    for path in folder.glob("files/*/*"):
        damage(path)
    for _ in range(3):
        images = alone.json("backup", "create", "--images", "--verify-time", "0", folder)["images"]
        assert (images["verified"], images["corrupt"]) == (1, 1), images
    alone.pxectl("backup", "inspect", folder)


def older_backup(node, folder):
    """Its name has an earlier time than that of any further backup."""
    path = Path(node.json("backup", "create", "--images", folder)["file"])
    return path.rename(folder / f"{path.name.rsplit('-', 1)[0]}-20200101T000000Z.pxb")


@pytest.mark.full
def test_nothing_is_deleted_before_all_files_are_verified(alone, tmp_path):
    folder = tmp_path / "backups"
    alone.pxectl("backup", "create", "--images", "--verify-time", "0", folder)  # the next, complete run ends this round
    older = older_backup(alone, folder)
    for path in folder.glob("files/*/*"):
        damage(path)
    for _ in range(3):
        assert older.exists()
        done = alone.pxectl("backup", "create", "--images", "--keep", "1", "--verify-time", "0", folder)
        assert ("not verified yet" in done.stderr) == older.exists(), done
    assert not older.exists()
    alone.pxectl("backup", "inspect", folder)


@pytest.mark.full
def test_nothing_is_deleted_if_a_corrupt_file_cannot_be_fetched_again(alone, tmp_path):
    folder = tmp_path / "backups"
    alone.pxectl("image", "verify")  # the node looks for the files of a new image just after the push, and must not notice the loss then
    older, victim = older_backup(alone, folder), next(folder.glob("files/*/*"))
    damage(victim)
    next((alone.dir / "data" / "blobs").rglob(f"*{victim.name[4:]}")).unlink()
    assert alone.pxectl("backup", "create", "--images", "--keep", "1", folder, check=False).returncode == 9
    assert older.exists()
    again = alone.pxectl("backup", "create", "--images", "--keep", "1", folder, check=False)
    has_lost_image = "images: 2 files" in again.stderr  # the node gives up the image soon after the failed request
    assert has_lost_image or (again.returncode == 9 and older.exists())


@pytest.mark.full
def test_nothing_is_deleted_while_only_older_backups_have_an_image(alone, tmp_path):
    folder = tmp_path / "backups"
    older = older_backup(alone, folder)
    alone.pxectl("backup", "create", tmp_path / "state.pxb")
    restore(alone, tmp_path / "state.pxb")
    alone.pxectl("backup", "create", "--images", "--keep", "1", folder)
    assert older.exists() and len(held(folder)) == 3
    for image in ("one", "two", "three"):
        alone.pxectl("image", "push", image, tmp_path / image)
    alone.pxectl("backup", "create", "--images", "--keep", "1", folder)
    assert not older.exists()


@pytest.mark.full
def test_a_backup_without_images_is_restored_from_a_directory_that_has_some(alone, tmp_path):
    folder = tmp_path / "backups"
    older_backup(alone, folder)
    push(alone, "four", tmp_path / "four", "only on the node")
    alone.pxectl("backup", "create", folder)
    alone.pxectl("backup", "inspect", folder)
    restore(alone, folder)
    assert "four" in alone.pxectl("image", "list").stdout


def test_wrong_words_are_refused_with_a_reason(lab, tmp_path):
    node = lab.nodes[0]
    (tmp_path / "empty").write_text("\n")
    (tmp_path / "empty").chmod(0o600)
    (tmp_path / "file").write_text("x")
    for words, told in ((["--images"], "needs a directory"), (["--images", "-"], "needs a directory"),
                        (["--keep", "3", tmp_path / "file"], "needs a directory"), (["--keep", "0", tmp_path], "from 1 to"),
                        (["--encrypt", "--passphrase-file", tmp_path / "empty", tmp_path / "x"], "the passphrase is empty"),
                        (["--encrypt", "--passphrase-file", tmp_path / "file", tmp_path / "x"], "is readable by other users"),
                        (["--encrypt", tmp_path / "x"], "no terminal to prompt on")):
        done = node.pxectl("backup", "create", *words, check=False, stdin=subprocess.DEVNULL)
        assert done.returncode == 2 and told in done.stderr, (words, done)
    (tmp_path / "none").mkdir()
    assert node.pxectl("backup", "restore", tmp_path / "none", "--interface", "eth0", check=False).returncode == 6
    # said before a passphrase is asked for
    done = node.pxectl("backup", "restore", tmp_path / "none", check=False)
    assert done.returncode == 2 and "needs --interface" in done.stderr, done


def unit_command(folder, keep):
    """What the unit of the timer runs, with a directory and a number of ours."""
    lines = (ROOT / "deploy" / "systemd" / "pxecluster-backup.service").read_text().splitlines()
    values = dict(line.split("=", 2)[1:] for line in lines if line.startswith("Environment="))
    values.update(DIRECTORY=str(folder), KEEP=str(keep))
    words = next(line for line in lines if line.startswith("ExecStart=")).split("=", 1)[1].split()
    assert words[0] == "/usr/bin/pxectl"
    known = {"$OPTIONS": values["OPTIONS"].split(), "${KEEP}": [values["KEEP"]], "${DIRECTORY}": [values["DIRECTORY"]]}
    return [value for word in words[1:] for value in known.get(word, [word])]


def test_the_unit_of_the_timer_keeps_as_many_as_it_says(lab, tmp_path):
    node, folder = lab.nodes[0], tmp_path / "daily"
    made = set()
    while len(made) < 3:
        node.pxectl(*unit_command(folder, 2))
        made |= set(folder.glob("*.pxb"))
    assert len(list(folder.glob("*.pxb"))) == 2 and max(made).exists() and held(folder)


def answer(node, words, lines):
    """Run pxectl on a terminal of its own, and type these lines at its questions; what it showed, and how it ended."""
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvp("timeout", ["timeout", "--foreground", "60", "ip", "netns", "exec", node.ns, str(node.lab.bin / "ctl" / "pxectl"),
                              "--dir", str(node.conf), *map(str, words)])
    shown = ""
    with contextlib.suppress(OSError):  # the terminal is gone with the program
        while data := os.read(terminal, 4096):
            shown += data.decode()
            if lines and shown.endswith(": "):
                os.write(terminal, lines.pop(0).encode() + b"\n")
    return shown, os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


@pytest.mark.full
def test_a_passphrase_is_asked_for_and_not_shown(lab, tmp_path):
    node, file = lab.nodes[0], tmp_path / "lab.pxb"
    shown, code = answer(node, ["backup", "create", "--encrypt", file], [PASSPHRASE, "another"])
    assert code == 2 and "do not match" in shown and not file.exists(), shown
    shown, code = answer(node, ["backup", "create", "--encrypt", file], [PASSPHRASE, PASSPHRASE])
    assert code == 0 and PASSPHRASE not in shown, shown
    shown, code = answer(node, ["backup", "inspect", file], [PASSPHRASE])
    assert code == 0 and "complete and unaltered" in shown and PASSPHRASE not in shown, shown
    environment = dict(os.environ, PXECTL_PASSPHRASE=PASSPHRASE)
    assert "complete and unaltered" in node.pxectl("backup", "inspect", file, env=environment).stdout
    done = node.pxectl("backup", "inspect", file, check=False, env=dict(environment, PXECTL_PASSPHRASE="x"))
    assert done.returncode == 5, done


def test_a_restore_without_room_for_the_state_leaves_the_machine_as_it_was(lab, tmp_path):
    fresh, data = lab.spare, lab.spare.dir / "data"
    lab.nodes[0].pxectl("backup", "create", tmp_path / "lab.pxb")
    data.mkdir(exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", data], check=True)
    try:
        done = fresh.pxectl("backup", "restore", tmp_path / "lab.pxb", "--silent", *restore_options(fresh), check=False)
        assert done.returncode == 9 and "MiB free, but at least" in done.stderr, done
        assert not list(data.iterdir()) and not (fresh.conf / "node.yaml").exists()
    finally:
        subprocess.run(["umount", data], check=True)


def test_a_restored_cluster_makes_the_certificate_of_its_api_anew(lab, tmp_path):
    """No backup has its key, and nobody can set that by hand: it is made also while the API is off."""
    node, fresh = lab.nodes[0], lab.spare
    node.pxectl("cluster", "set", "api=on")
    old = node.pxectl("cluster", "ca").stdout
    node.pxectl("cluster", "set", "api=off")
    node.pxectl("backup", "create", tmp_path / "lab.pxb")
    done = fresh.pxectl("backup", "restore", tmp_path / "lab.pxb", "--silent", *restore_options(fresh))
    assert "need its new certificate, once this node runs: pxectl cluster ca" in done.stderr, done
    fresh.start()
    try:
        assert "from a backup cannot be decrypted" not in fresh.pxectl("status", check=False).stdout
        wait_for("it to lead", lambda: fresh.json("status")["leader"])
        new = fresh.pxectl("cluster", "ca").stdout
        assert "BEGIN CERTIFICATE" in new and new != old
    finally:
        fresh.kill()
        fresh.wipe()


@pytest.mark.full
def test_a_restored_cluster_serves_https_with_a_new_machine_authority(lab, tmp_path):
    node, fresh = lab.nodes[0], lab.spare
    node.pxectl("cluster", "set", "https=on")
    old = node.pxectl("cluster", "ca", "--machines").stdout
    node.pxectl("backup", "create", tmp_path / "lab.pxb")
    node.pxectl("cluster", "set", "https=off")
    done = fresh.pxectl("backup", "restore", tmp_path / "lab.pxb", "--silent", *restore_options(fresh))
    assert "pxectl cluster ca --machines" in done.stderr, done
    fresh.start()
    try:
        fresh.wait_logged("HTTPS: serving on port 443")
        new = fresh.pxectl("cluster", "ca", "--machines").stdout
        assert "BEGIN CERTIFICATE" in new and new != old
    finally:
        fresh.kill()
        fresh.wipe()


def test_a_restore_names_the_identifier_that_stays_an_old_nodes(lab, tmp_path):
    """A service address is the identifier, and comes along."""
    node, fresh = lab.nodes[0], lab.spare
    for service in ("10.77.0.60", ""):
        file = tmp_path / f"{service}.pxb"
        node.pxectl("cluster", "set", f"service={service}")
        node.pxectl("backup", "create", file)
        try:
            done = fresh.pxectl("backup", "restore", file, "--silent", *restore_options(fresh))
            assert (f"identifier is still {node.ip}" in done.stderr) == (service == ""), done
        finally:
            fresh.wipe()


def test_a_silent_restore_does_not_serve_ipv6_subnets(lab, tmp_path):
    """The cluster's dhcp setting is for DHCPv4 only."""
    node, fresh = lab.nodes[0], lab.spare
    node.pxectl("subnet", "add", "lab6", "2001:db8:77::/64", "--dhcpv6", "stateless")
    node.pxectl("backup", "create", tmp_path / "lab.pxb")
    node.pxectl("subnet", "remove", "lab6", "--yes")
    done = fresh.pxectl("backup", "restore", tmp_path / "lab.pxb", "--silent", *restore_options(fresh))
    fresh.start()
    try:
        wait_for("it to lead", lambda: fresh.json("status")["leader"])
        assert "dhcp: off" in fresh.pxectl("export").stdout.split("name: lab6")[1].replace('"', "")
        assert "pxectl subnet set NAME --dhcp on" in done.stderr, done
        fresh.pxectl("subnet", "set", "lab6", "--dhcp", "on")
        assert "stateless" in fresh.pxectl("subnet", "show", "lab6").stdout
    finally:
        fresh.kill()
        fresh.wipe()


@pytest.mark.vm
@pytest.mark.full
def test_a_sealed_backup_brings_back_a_cluster_that_boots(lab, many, tmp_path):
    node, fresh, folder, secret = lab.nodes[0], lab.spare, tmp_path / "backups", tmp_path / "passphrase"
    secret.write_text(PASSPHRASE + "\n")
    secret.chmod(0o600)
    sealed = ["--passphrase-file", secret]
    push(node, "notes", tmp_path / "notes", "nobody reads this")
    node.pxectl("image", "push", "many", many, timeout=300)
    machine = lab.machine("m1", "52:54:00:71:00:01", "bios")
    node.pxectl("host", "add", "m1", "--mac", machine.mac, "--ip", "10.77.0.50")
    node.pxectl("backup", "create", "--images", "--encrypt", *sealed, folder)
    for path in list(folder.glob("*")) + list(folder.glob("files/*/*")):
        assert path.is_dir() or b"nobody reads this" not in path.read_bytes() and b"52:54" not in path.read_bytes()
    count = len(held(folder))
    done = node.pxectl("backup", "create", "--images", "--encrypt", *sealed, folder)
    assert "0 of them new" in done.stderr and len(held(folder)) == count, done
    assert node.pxectl("backup", "create", "--images", folder, check=False).returncode == 2, "never in the clear beside them"
    # another passphrase, and damage, change nothing
    (tmp_path / "wrong").write_text("four words of a poem\n")
    (tmp_path / "wrong").chmod(0o600)
    node.pxectl("backup", "create", tmp_path / "clear.pxb")
    node.kill(signal.SIGKILL)
    command = ["backup", "restore", folder, "--node-name", "anew", *restore_options(fresh)]
    done = fresh.pxectl(*command, "--passphrase-file", tmp_path / "wrong", check=False)
    assert done.returncode == 5 and "different passphrase" in done.stderr, done
    done = fresh.pxectl("backup", "restore", tmp_path / "clear.pxb", *restore_options(fresh), *sealed, check=False)
    assert done.returncode == 5 and "is not encrypted" in done.stderr, done
    victim = min(folder.glob("files/*/*"), key=lambda path: path.stat().st_size)
    data = victim.read_bytes()
    victim.write_bytes(data[:-1] + bytes([data[-1] ^ 1]))
    done = fresh.pxectl(*command, *sealed, check=False, timeout=120)
    assert done.returncode == 2 and "is corrupt" in done.stderr and "--partial" in done.stderr, done
    assert not (fresh.conf / "node.yaml").exists() and not list((fresh.dir / "data").iterdir())
    done = fresh.pxectl("backup", "inspect", folder, *sealed, check=False)
    assert done.returncode == 1 and victim.name in done.stderr, done
    victim.write_bytes(data)
    done = fresh.pxectl(*command, *sealed, timeout=120)
    assert "Image files restored" in done.stderr, done
    lab.nodes[:] = [fresh]
    fresh.start()
    wait_for("it to lead", lambda: fresh.json("status")["leader"] == "anew")
    fresh.pxectl("image", "pull", "many", tmp_path / "pulled", timeout=300)
    assert all((tmp_path / "pulled" / path.name).read_bytes() == path.read_bytes() for path in many.iterdir())
    try:
        machine.start()
        marker, _ = machine.wait()
    finally:
        machine.stop()
    assert marker["payload"] == "ok" and marker["phone"] == "ok" and marker["ip"].startswith("10.77.0.50"), marker
