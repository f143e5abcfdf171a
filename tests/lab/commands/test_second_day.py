"""`system add` on a running cluster, and the messages that a new user meets first."""

import json
import re

import pytest
from conftest import GUEST
from installer_root import NETBOOT
from matrix.machine import Machine
from serving import make_iso, running
from test_create import CREATE, files, lab, query, succeed  # noqa: F401 (fixtures)
from test_serve import UBUNTU
from walkthrough import typed

pytestmark = pytest.mark.full


def test_a_system_is_added_in_one_command_and_replaces_nothing(lab, files, tmp_path):  # noqa: F811
    node = lab.nodes[0]
    created = succeed(node, f"{CREATE} {files} --nodes 1 --http-port 8080 --yes")
    assert "pxectl cluster page" in created and "pxectl system add" in created and "no gateway" not in created
    assert "join TOKEN --http-port 8080)" in succeed(node, "pxectl cluster token create")

    added = succeed(node, f"pxectl system add {GUEST}/vmlinuz {GUEST}/initrd.img --name rescue --args second=day")
    print(added)
    assert "Start a machine from the network" in added and "pxectl boot once HOST rescue" in added
    started = Machine(lab.client("m1", "52:54:00:7e:00:02"), "4").boot("rescue")
    assert "second=day" in started.args and (files / "initrd.img").read_bytes() in [content for _, content in started.initrds]

    succeed(node, f"pxectl image push taken {files}/initrd.img; pxectl profile add ubuntu-unattended --local")
    before = succeed(node, "pxectl export; pxectl image list -o name")
    for words, text in ((files, "profile tiny already exists"), (f"{files} --name taken", "image taken already exists"),
                        ("debian:13 --name rescue", "--replace"), ("http://10.20.0.1:8000/tiny.iso", "--replace"),
                        (f"{files} --replace --args auto=true", "erase the disk")):
        done = typed(node, f"pxectl system add {words}")
        assert done.returncode == 7 and text in done.stdout, done.stdout
    assert succeed(node, "pxectl export; pxectl image list -o name") == before
    assert query(node, f"pxectl system add {files} --replace --args new=1")["profiles"] == ["tiny"]
    assert "new=1" in query(node, "pxectl profile show tiny")["args"]
    succeed(node, f"pxectl profile set tiny --title 'My rescue'; pxectl system add {files} --replace")
    assert "new=1" in query(node, "pxectl profile show tiny")["args"] and query(node, "pxectl profile show tiny")["title"] == "My rescue"
    for again in ("", "--replace"):
        added = succeed(node, f"pxectl system add {files} --name wipe --args auto=true {again}")
        assert "ERASES A DISK" in added and "host add" not in added

    (isos := tmp_path / "isos").mkdir()
    make_iso(tmp_path / "ubuntu.iso", UBUNTU)
    with running(lab.gateway, 8000, "busybox", "httpd", "-f", "-p", "8000", "-h", tmp_path):
        report = query(node, "pxectl system add http://10.20.0.1:8000/ubuntu.iso")
    assert report["profiles"] == ["ubuntu"] and "never ran" in json.dumps(report["notes"])
    assert "autoinstall" not in query(node, "pxectl profile show ubuntu")["args"]
    assert query(node, "pxectl profile show ubuntu-unattended").get("title", "") == ""
    for name in ("a", "b", "ubuntu"):
        (isos / f"{name}.iso").symlink_to(tmp_path / "ubuntu.iso")
    report = query(node, f"pxectl system add {isos}")
    assert report["profiles"] == ["a", "b"] and "ubuntu.iso was left out" in json.dumps(report["warnings"])


def test_a_question_follows_its_reason_and_a_refusal_names_what_has_changed(lab, files):  # noqa: F811
    node = lab.nodes[2]
    succeed(node, f"{CREATE} {files} --nodes 1 --yes")
    succeed(node, "pxectl profile set tiny --erases no; pxectl host add db1 --mac 52:54:00:7e:00:03 --profile tiny --locked yes")
    done = typed(node, f"echo n | script -qec 'pxectl system add {NETBOOT} --name tiny --replace' /dev/null")
    assert done.returncode == 1, done.stdout
    assert re.search(r"(?s)the lock of host db1 .*Continue\?.*image tiny has already been replaced", done.stdout), done.stdout


def test_a_network_installer_without_a_gateway_gets_a_warning(lab):  # noqa: F811
    node, warning = lab.nodes[1], "machines get no gateway"
    assert warning in succeed(node, f"{CREATE} debian:13 --dry-run")
    assert warning not in succeed(node, f"{CREATE} debian:13 --var mirror=10.20.0.1 --dry-run")
    created = succeed(node, f"{CREATE} {NETBOOT} --nodes 1 --yes")
    print(created)
    assert created.count(warning) == 1 and "tested only in part" in created
    assert warning in succeed(node, f"pxectl system add {NETBOOT} --name second")
    succeed(node, "pxectl subnet set pxe --gateway 10.20.0.1")
    assert warning not in succeed(node, f"pxectl system add {NETBOOT} --name third")
    failed = typed(node, "env -u http_proxy -u all_proxy pxectl system add debian:13 --var mirror=127.0.0.1:9").stdout
    assert re.findall(r"\w+_proxy", failed) == ["http_proxy"], failed
