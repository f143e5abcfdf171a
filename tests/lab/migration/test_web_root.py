"""A web root moves into the cluster with the commands of the manual, and `import --compare` names each URL whose answer would change."""

import os
import re
import subprocess

import pytest
from conftest import ROOT
from serving import make_tree
from test_imported_site import OLD, lab  # noqa: F401
from test_left_behind import RANGE, SERVICE, compare, migrate

from lab import wait_for

pytestmark = pytest.mark.full
CONF = f"port=0\nlisten-address={OLD}\n{RANGE}dhcp-option=3,10.77.0.254\ndhcp-boot=menu.ipxe\n"
MOVED = f"http://{SERVICE}/www/"


def copy_as_the_manual_says(folder):
    """Runs the commands that precede the push. The old server's web root is folder/html."""
    section = (ROOT / "deploy/docs/migration.md").read_text().partition("## The web root")[2].partition("\n## ")[0]
    commands = "\n".join(re.findall(r"any\$  (?!sudo)(.*)", section))
    for theirs, ours in [("10.50.0.2", OLD), (r"10\.50\.0\.2", re.escape(OLD)), ("10.50.0.5", SERVICE), ("/var/www/html", f"{folder}/html")]:
        assert theirs in commands
        commands = commands.replace(theirs, ours)
    return subprocess.run(["bash", "-ec", f'ssh() {{ sh -c "$2"; }}\n{commands}'], cwd=folder, check=True, capture_output=True, text=True,
                          env={**os.environ, "LC_ALL": "C"}, timeout=60)


def test_the_manuals_commands_move_a_tree_with_links_blanks_and_programs(lab, tmp_path):  # noqa: F811
    url = f"http://{OLD}/".encode()
    html = make_tree(tmp_path / "html", {
        "media/casper/vmlinuz": b"\0" + url, "ks/rack 7/it's a.cfg": b"url --url=" + url + b"media\n", "-n.cfg": url + b"-n.cfg\n",
        "fog/boot.php": b"<?php $password = 1;", ".htpasswd": b"kim:x"})
    make_tree(tmp_path / "elsewhere", {"initrd": b"\0initrd"})
    for link, target in {"media/ubuntu": ".", "media/top": html, "current": "media", "outside": tmp_path / "elsewhere", "broken": "absent",
                         "default.cfg": "ks/rack 7/it's a.cfg"}.items():
        (html / link).symlink_to(target)
    new = migrate(lab, tmp_path, CONF, {"menu.ipxe": "#!ipxe\n", "my menu.ipxe": f"chain http://{OLD}/ks/rack%207/it%27s%20a.cfg\n"})
    (tmp_path / "tftp").symlink_to("root")
    (tmp_path / "site.yaml").write_text("")

    assert "media/ubuntu" in copy_as_the_manual_says(tmp_path).stderr
    answers = f"url --url={MOVED}media\n".encode()
    assert {str(path.relative_to(tmp_path / "www")): path.read_bytes() for path in (tmp_path / "www").rglob("*") if not path.is_dir()} == {
        "media/casper/vmlinuz": b"\0" + url, "current/casper/vmlinuz": b"\0" + url, "outside/initrd": b"\0initrd",
        "ks/rack 7/it's a.cfg": answers, "default.cfg": answers, "-n.cfg": f"{MOVED}-n.cfg\n".encode()}
    new.node.pxectl("image", "push", "www", tmp_path / "www")
    new.node.pxectl("apply", "-f", lab.dir / "site.yaml")
    report = compare(new, 0)
    assert "warning" not in report, report
    wait_for("the service address", lambda: lab.holders(SERVICE))
    assert lab.asker.run("curl", "-fsS", (tmp_path / "root/my menu.ipxe").read_text().split()[1]).stdout == answers.decode()


def test_compare_names_each_url_that_the_nodes_would_answer_differently(lab, tmp_path):  # noqa: F811
    new = migrate(lab, tmp_path, CONF, {"menu.ipxe": "#!ipxe\n"})
    new.node.pxectl("image", "push", "www", make_tree(tmp_path / "www", {
        "boot.php": b"<?php", "cgi-bin/next": b"#!/bin/sh", "menu/index.html": b"#!ipxe", "repo/a.rpm": b"\0", "post.py": b"pass"}))
    for line, code, reason in [
            ("chain WWW/boot.php?mac=${mac}", 1, "a program"), ("kernel linux inst.ks=WWW/cgi-bin/next", 1, "a program"),
            ("chain WWW/${site}/boot.php", 1, "a program"), ("chain ${base}/boot.php?mac=${mac}", 0, "a program"),
            ("chain WWW/menu/", 1, "a directory"), ("chain WWW/repo", 1, "a directory"), ("kernel linux url=WWW/menu/", 1, "a directory"),
            ("set next WWW/repo/?mac=${mac}", 1, "a directory"), ("set next WWW/menu/", 0, "a directory"),
            ("chain WWW/repo/a%20b", 1, "no such file"),
            ("kernel linux inst.repo=WWW/repo/\nset base WWW/repo\nchain WWW/menu/${mac}\nchain WWW/menu/index.html\nwget WWW/post.py", 0, None)]:
        (tmp_path / "root/menu.ipxe").write_text(f"#!ipxe\n{line}\n".replace("WWW/", MOVED))
        new.node.pxectl("apply", "-f", lab.dir / "site.yaml", "--yes")
        report = compare(new, code)
        assert f"{line.split()[-1].replace('WWW/', MOVED)} ({reason}" in report if reason else "warning" not in report, report
