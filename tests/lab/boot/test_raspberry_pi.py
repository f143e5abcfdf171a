"""A Raspberry Pi 5 boots from its own files. A DHCP client and curl send what its boot loader is documented to send."""

import re

import pytest

from lab import wait_for

pytestmark = pytest.mark.full

FILES = {"config.txt": "kernel=kernel_2712.img\n", "cmdline.txt": "console=tty1 root=/dev/mmcblk0p2\r\n# no argument\n", "kernel_2712.img": "kernel",
         "next/cmdline.txt": "console=serial0"}


@pytest.fixture(scope="module")
def node(lab, tmp_path_factory):
    first, files = lab.nodes[0], tmp_path_factory.mktemp("pi")
    (files / "next").mkdir()
    for name, text in FILES.items():
        (files / name).write_text(text)
    first.pxectl("image", "push", "pi", files)
    first.pxectl("image", "push", "bare", files, "--only", "config.txt", "--only", "kernel_2712.img")
    return first


def add_host(node, client, *options, image="pi"):
    """A host with a profile of its own."""
    node.pxectl("profile", "add", client.name, "--image", image, "--kernel", "kernel_2712.img", *options)
    node.pxectl("host", "add", client.name, "--mac", client.mac, "--profile", client.name)


def start(client):
    lease = client.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "93:0000", "-x", f"97:00{b'RPi5'.hex()}7041d000" "11223344" "04030201")
    client.run("ip", "addr", "replace", f"{lease['ip']}/24", "dev", "eth0")


def fetch(client, node, path, scheme="tftp"):
    """The file, or None after an error."""
    done = client.run("curl", "-fs", "--noproxy", "*", f"{scheme}://{node.ip}/{path}", check=False)
    return done.stdout if done.returncode == 0 else None


def test_the_arguments_follow_the_first_line_of_the_images_file(lab, node, client):
    add_host(node, client, "--args", "root=/dev/nfs nfsroot=10.77.0.9:/{{name}}")
    start(client)
    args = f"root=/dev/nfs nfsroot=10.77.0.9:/{client.name}\n"
    assert fetch(client, node, "01020304/config.txt") == FILES["config.txt"]
    for each in lab.nodes:
        assert fetch(client, each, "01020304/cmdline.txt") == f"console=tty1 root=/dev/mmcblk0p2 {args}"
    assert fetch(client, node, "next/cmdline.txt") == f"console=serial0 {args}", "os_prefix"
    own = client.mac.replace(":", "-")
    assert fetch(client, node, f"{own}/cmdline.txt") == f"console=tty1 root=/dev/mmcblk0p2 {args}"
    assert fetch(client, node, f"{own}/config.txt") == FILES["config.txt"]
    assert fetch(client, node, "other/cmdline.txt") is fetch(client, node, "2c-cf-67-00-00-05/cmdline.txt") is None
    assert fetch(client, node, "pi/cmdline.txt", "http").endswith("# no argument\n"), "a running system gets the file itself"
    assert "cmdline.txt" in node.pxectl("boot", "explain", client.name).stdout


def test_the_line_comes_from_the_file_the_arguments_or_a_template(lab, node, client, tmp_path):
    add_host(node, client)
    start(client)
    assert fetch(client, node, "cmdline.txt").endswith("# no argument\n")
    node.pxectl("profile", "set", client.name, "--image", "bare", "--args", "quiet")
    assert fetch(client, node, "cmdline.txt") == "quiet\n"
    (tmp_path / "template").write_text("hostname={{name}}\n")
    node.pxectl("profile", "set", client.name, "--image", "pi", "--template", f"cmdline.txt={tmp_path / 'template'}")
    assert fetch(client, node, "cmdline.txt") == f"hostname={client.name} quiet\n"
    node.pxectl("--yes", "profile", "set", client.name, "--args", "root={{vars.missing}}")
    assert fetch(client, node, "cmdline.txt") is None
    node.wait_logged("cmdline.txt: ")


def test_a_one_time_boot_is_claimed_and_only_its_machine_gets_the_ticket(lab, node, client, tmp_path):
    add_host(node, client, "--args", "usual")
    (tmp_path / "answers").write_text("{{secret.password}}\n")
    node.pxectl("secret", "set", "password", "-", input="s3cret")
    node.pxectl("profile", "add", "install", "--image", "bare", "--kernel", "kernel_2712.img", "--args", "report={{phone_home}}", "--ends", "report",
                "--template", f"answers={tmp_path / 'answers'}", "--seed", "answers")
    lab.wait_ticket_key()
    node.pxectl("boot", "once", client.name, "install")
    start(client)
    assert fetch(client, node, "cmdline.txt", "http") is None
    path = re.fullmatch(r"report=http://[^/]+/(phone-home/[^/]+/\S+)\n", fetch(client, node, "01020304/cmdline.txt"))[1]
    assert node.json("boot", "show", client.name).items() >= {"state": "ONCE_CLAIMED", "tries": 1}.items()
    assert "does not load the seed" in node.pxectl("boot", "explain", client.name).stdout

    other = lab.client("other", "52:54:00:79:01:01")
    start(other)
    assert fetch(other, node, "01020304/cmdline.txt") is None
    seed = path.replace("phone-home", "@seed/install") + "/answers"
    assert fetch(other, node, seed, "http") is None
    assert fetch(client, node, seed, "http") == "s3cret\n"
    assert fetch(client, node, f"{path}?status=ok", "http") is not None
    assert (once := node.json("boot", "show", client.name))["state"] == "ONCE_DONE", once
    assert fetch(client, node, "cmdline.txt").endswith(" usual\n")


def test_a_one_time_boot_fails_if_its_line_cannot_be_made(node, client):
    add_host(node, client, "--args", "usual")
    node.pxectl("boot", "once", client.name, client.name)
    node.pxectl("--yes", "profile", "set", client.name, "--args", "root={{vars.missing}}")
    start(client)
    assert fetch(client, node, "cmdline.txt") is None
    once = wait_for("the boot to fail", lambda: (shown := node.json("boot", "show", client.name))["state"] == "ONCE_FAILED" and shown)
    assert "cmdline.txt" in once["text"]
