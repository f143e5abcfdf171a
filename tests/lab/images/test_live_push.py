"""A directory is pushed while another program writes it, and while other pushes run."""

import contextlib
import fcntl
import json
import mmap
import os
import re
import signal
import subprocess
import time

import pytest

from lab import wait_for

pytestmark = pytest.mark.full
LARGE = 8 << 20


def write(top, **files):
    top.mkdir(exist_ok=True)
    for name, text in files.items():
        (top / name).write_text(text)
    return top


def push_words(lab, top):
    node = lab.nodes[0]
    return ["ip", "netns", "exec", node.ns, "env", f"XDG_CACHE_HOME={lab.dir}/cache",
            lab.bin / "ctl/pxectl", "--dir", node.conf, "image", "push", "tftp", top]


def served(lab, name):
    return lab.nodes[0].exec("curl", "-sf", "--noproxy", "*", f"http://{lab.nodes[1].ip}/tftp/{name}", check=False).stdout


@contextlib.contextmanager
def held_push(lab, top, code=0):
    """A push that is stopped when it opens the file zz, which is the last one. Afterwards it must exit with this code."""
    with open(top / "zz") as gate:
        fcntl.fcntl(gate, fcntl.F_SETSIG, signal.SIGURG)
        fcntl.fcntl(gate, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        process = subprocess.Popen(push_words(lab, top), stderr=subprocess.PIPE, text=True)
        wait_for("the push to open the file", lambda: fcntl.fcntl(gate, fcntl.F_GETLEASE) != fcntl.F_WRLCK)
        process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)
        errors = process.communicate(timeout=120)[1]
    assert process.returncode == code, errors


@pytest.mark.parametrize("before", ["disk", "other"], ids=["repeated", "changed"])
def test_an_older_push_from_another_host_fails(lab, tmp_path, before):
    lab.nodes[1].pxectl("image", "push", "tftp", write(tmp_path / "new", menu=before))
    with held_push(lab, write(tmp_path / "old", menu="install", zz="z"), code=7):
        lab.nodes[1].pxectl("image", "push", "tftp", write(tmp_path / "new", menu="disk"))
    assert served(lab, "menu") == "disk"


def test_an_older_push_of_the_same_directory_succeeds_with_the_newer_files(lab, tmp_path):
    lab.nodes[0].pxectl("image", "push", "tftp", write(tmp_path, menu="install", zz="z"))
    with held_push(lab, tmp_path):
        lab.nodes[1].pxectl("image", "push", "tftp", write(tmp_path, menu="disk", added="new"))
    assert (served(lab, "menu"), served(lab, "added")) == ("disk", "new")


def test_a_newer_push_wins_if_the_older_one_ends_first(lab, tmp_path):
    with contextlib.ExitStack() as older:
        older.enter_context(held_push(lab, write(tmp_path / "old", menu="older", zz="z")))
        with held_push(lab, write(tmp_path / "new", menu="newer", zz="z")):
            older.close()
            assert served(lab, "menu") == "older"
    assert served(lab, "menu") == "newer"


def test_files_that_vanish_or_change_do_not_stop_the_others(lab, tmp_path):
    with held_push(lab, write(tmp_path, gone="never sent", log="one", menu="steady", zz="z")):
        (tmp_path / "gone").unlink()
        write(tmp_path, log="one two")
    assert [served(lab, name) for name in ("gone", "log", "menu")] == ["", "one two", "steady"]


@pytest.mark.parametrize("text", ["disk", "second disk"])
def test_a_file_that_is_removed_to_be_rewritten_stays(lab, tmp_path, text):
    lab.nodes[0].pxectl("image", "push", "tftp", write(tmp_path, machine="disk", zz="z"))
    (tmp_path / "machine").unlink()
    with held_push(lab, tmp_path):
        write(tmp_path, machine=text)
    assert served(lab, "machine") == text


@pytest.mark.parametrize("text", ["disk", "second disk"])
def test_a_directory_that_is_emptied_to_be_rewritten_stays(lab, tmp_path, text):
    folder = write(tmp_path / "configs", machine="disk")
    lab.nodes[0].pxectl("image", "push", "tftp", write(tmp_path, zz="z"))
    (folder / "machine").unlink()
    with held_push(lab, write(tmp_path, added=text)):
        write(folder, machine=text)
    assert (served(lab, "configs/machine"), served(lab, "added")) == (text, text)


def test_a_new_default_is_not_published_without_the_file_that_was_written_before_it(lab, tmp_path):
    with held_push(lab, write(tmp_path, default="never sent", zz="z")):
        write(tmp_path, protected="disk", temporary="install")
        (tmp_path / "temporary").rename(tmp_path / "default")
    assert (served(lab, "protected"), served(lab, "default")) == ("disk", "install")


def test_a_rollback_overtakes_a_repeated_push(lab, tmp_path):
    for text in ("disk", "install"):
        lab.nodes[0].pxectl("image", "push", "tftp", write(tmp_path, menu=text, zz="z"))
    with held_push(lab, tmp_path, code=7):
        lab.nodes[1].pxectl("image", "tag", "tftp@prev")
    assert served(lab, "menu") == "disk"


def test_an_iso_that_is_being_copied_keeps_its_previous_content(lab, tmp_path):
    top = write(tmp_path / "top", **{"a.iso": "previous", "menu": "first"})
    lab.nodes[0].pxectl("image", "push", "tftp", top)
    subprocess.run(["xorriso", "-as", "mkisofs", "-o", top / "a.iso", write(tmp_path / "disc", file="x" * LARGE)], check=True)
    os.truncate(top / "a.iso", LARGE // 2)
    done = lab.nodes[0].pxectl("image", "push", "tftp", write(top, menu="second"), "-o", "json", check=False)
    assert done.returncode == 7 and "a.iso" in str(json.loads(done.stdout)), done
    assert (served(lab, "a.iso"), served(lab, "menu")) == ("previous", "second")
    assert lab.nodes[0].pxectl("image", "push", "system", top, check=False).returncode == 2


def test_cached_hashes_save_reading_and_hide_no_change(lab, tmp_path):
    file = write(tmp_path, initrd="a" * LARGE) / "initrd"

    def push():
        wait_for("the file to be old enough for the cache", lambda: time.time() > file.stat().st_ctime + 2.1)
        counters = subprocess.check_output(["sh", "-c", '"$@" && cat /proc/$$/io', "sh", *push_words(lab, tmp_path)], text=True)
        return int(re.findall(r"rchar: (\d+)", counters)[0])

    assert push() > LARGE > push()
    before = file.stat()
    file.write_text("b" * LARGE)
    os.utime(file, ns=(before.st_atime_ns, before.st_mtime_ns))
    push()
    assert served(lab, "initrd")[0] == "b"
    with open(file, "r+b") as opened, mmap.mmap(opened.fileno(), 0) as mapped:
        for letter in "cd":  # The second write to the page changes no timestamp.
            mapped[0] = ord(letter)
            push()
            assert served(lab, "initrd")[0] == letter


def test_a_name_that_is_not_utf8_is_named(lab, tmp_path):
    done = lab.nodes[0].pxectl("image", "push", "tftp", write(tmp_path, **{os.fsdecode(b"men\xfc.txt"): "help"}), check=False)
    assert done.returncode == 9 and "men?.txt" in done.stderr


def test_a_repeated_push_does_not_replicate_its_list_of_files(lab, tmp_path):
    names = [f"{number:0200}" for number in range(3000)]

    def push():
        counter = ("cat", "/sys/class/net/eth0/statistics/rx_bytes")
        before = int(lab.nodes[1].exec(*counter).stdout)
        lab.nodes[0].pxectl("image", "push", "tftp", tmp_path)
        return int(lab.nodes[1].exec(*counter).stdout) - before

    write(tmp_path, **dict.fromkeys(names, "disk"))
    assert push() > len("".join(names)) > push()


def test_an_older_push_fails_under_a_new_leader(healthy, tmp_path):
    with held_push(healthy, write(tmp_path / "old", menu="install", zz="z"), code=7):
        healthy.nodes[1].pxectl("image", "push", "tftp", write(tmp_path / "new", menu="disk"))
        leader = healthy.leader()
        leader.kill()
        healthy.leader()
        leader.start()
        healthy.wait_serving()
    assert served(healthy, "menu") == "disk"
