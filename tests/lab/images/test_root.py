"""Root file systems of diskless machines: what `image push --root` makes of a tree, and what a machine is then told to boot."""

import base64
import gzip
import os
import re
import shutil
from pathlib import Path

import pytest

from lab import run

pytestmark = pytest.mark.full

MAC = "52:54:00:71:00:01"
GENERATOR = "etc/systemd/system-generators/pxecluster-root-network"
OLD, NEW = "6.1.0-9-amd64", "6.1.0-10-amd64"


def make_initrd(path, *names):
    """One cpio as it is, as processors' firmware comes, and behind it a packed one with files of these names."""
    work = path.parent / "initrd.d"
    for part, files in (("early", ["firmware"]), ("main", names)):
        for name in files:
            (work / part / name).parent.mkdir(parents=True, exist_ok=True)
            (work / part / name).write_text(name)
    run("sh", "-c", f"cd {work}/early && find . | cpio -o -H newc --quiet > {path}; "
                    f"cd {work}/main && find . | cpio -o -H newc --quiet | gzip -9n >> {path}")
    shutil.rmtree(work)


@pytest.fixture
def tree(tmp_path):
    """A root file system as a distribution's, as small as can be: two kernels, and one of all that is hard to keep."""
    top = tmp_path / "tree"
    for folder in ("boot", "dev", "proc", "tmp", "etc/ssh", "usr/bin", "usr/sbin", "usr/lib/systemd/system"):
        (top / folder).mkdir(parents=True)
    for name, text in {"etc/hostname": "builder\n", "etc/machine-id": "abcd\n", "etc/ssh/ssh_host_rsa_key": "secret",
                       "etc/passwd": "root:x:0:0::/root:/bin/sh\n",
                       "usr/lib/systemd/systemd": "init", "usr/sbin/sshd": "sshd", "usr/bin/apt-get": "apt", "tmp/left": "x",
                       "usr/bin/tool": "tool" * 50_000, "usr/lib/a b\\x2dc é": "odd"}.items():
        (top / name).write_text(text)
    os.link(top / "usr/bin/tool", top / "usr/bin/tool2")
    os.symlink("usr/bin", top / "bin")
    os.chown(top / "etc/passwd", 1234, 33)
    os.setxattr(top / "usr/bin/tool", "security.capability", bytes.fromhex("0100000200200000" + "00" * 12))
    os.chmod(top / "usr/sbin/sshd", 0o4750)
    os.mknod(top / "usr/lib/device", 0o600 | 0o020000, os.makedev(1, 5))
    for version in (OLD, NEW):
        (top / f"boot/vmlinuz-{version}").write_text(f"kernel {version}")
        (top / f"boot/config-{version}").write_text("CONFIG_SQUASHFS_ZSTD=y\n")
        make_initrd(top / f"boot/initrd.img-{version}", "scripts/live", "init")
    return top


@pytest.fixture
def push(lab, tmp_path):
    """push(source, ...): `image push root SOURCE --root`; nothing may be left of it on this machine."""
    place = tmp_path / "place"
    place.mkdir()

    def run_push(source, *more, **kwargs):
        done = lab.nodes[0].pxectl("image", "push", "root", source, "--root", *more, env={**os.environ, "TMPDIR": str(place)}, **kwargs)
        assert not list(place.iterdir())
        return done
    return run_push


def digest(done):
    return re.search(r"sha256:(\w+)", done.stdout)[1]


def pull(lab, directory):
    lab.nodes[1].pxectl("image", "pull", "root", directory)
    return Path(directory)


def listing(squashfs):
    """Mode, owner and what is behind the size, by path."""
    found = {}
    for line in run("unsquashfs", "-lln", squashfs).stdout.splitlines():
        match = re.match(r"(\S{10}) (\d+/\d+) .*? squashfs-root(?:/(.*))?$", line)
        if match:
            found[match[3] or "/"] = f"{match[1]} {match[2]}"
    return found


def test_the_tree_keeps_what_it_is_and_loses_what_each_machine_makes(healthy, tree, push, tmp_path):
    said = push(tree).stderr
    got = pull(healthy, tmp_path / "got")
    assert "left out: SSH host keys" in said
    assert (got / "vmlinuz").read_text() == f"kernel {NEW}"
    assert (got / "initrd.img").read_bytes() == (tree / f"boot/initrd.img-{NEW}").read_bytes()
    assert (got / "root.yaml").read_text() == f'format: 3\nsystem: live-boot\nkernel: "{NEW}"\n'
    found = listing(got / "live/filesystem.squashfs")
    assert found["/"] == "drwxr-xr-x 0/0"
    assert found["etc/passwd"].endswith(" 1234/33")
    assert found["usr/sbin/sshd"].startswith("-rwsr-x---")
    assert found["usr/lib/device"].startswith("crw-------")
    assert found["bin -> usr/bin"] and found["usr/lib/a b\\x2dc é"] and found["dev"] and found["boot"]
    assert not [path for path in found if re.match("(boot|dev|proc|tmp)/|etc/ssh/ssh_host", path)]
    run("unsquashfs", "-q", "-n", "-d", tmp_path / "out", got / "live/filesystem.squashfs")
    tool = tmp_path / "out/usr/bin/tool"
    assert tool.read_bytes() == (tree / "usr/bin/tool").read_bytes() and tool.stat().st_nlink == 2
    assert os.getxattr(tool, "security.capability") == os.getxattr(tree / "usr/bin/tool", "security.capability")
    assert (tmp_path / "out/etc/machine-id").read_text() == (tmp_path / "out/etc/hostname").read_text() == ""


def test_a_directory_a_tar_and_a_pipe_are_the_same_bytes(healthy, tree, push, tmp_path):
    archive = tmp_path / "root.tar"
    run("tar", "--sort=name", "--xattrs", "--xattrs-include=*", "-C", tree, "-cf", archive, ".")
    run("gzip", "-k", archive)
    first = digest(push(tree))
    assert digest(push(archive)) == first
    assert digest(push(f"{archive}.gz")) == first
    with open(archive, "rb") as pipe:
        assert digest(push("-", stdin=pipe)) == first


def test_a_finished_squashfs_is_pushed_as_it_is(healthy, tree, push, tmp_path):
    whole, bare = tmp_path / "whole.squashfs", tmp_path / "bare.squashfs"
    run("mksquashfs", tree, whole, "-quiet", "-no-progress")
    run("mksquashfs", tree, bare, "-quiet", "-no-progress", "-e", "boot")
    done = push(whole, check=False)
    assert done.returncode == 9 and "private SSH host keys" in done.stderr and "--publish" in done.stderr, done
    push(whole, "--publish", "etc/ssh")
    got = pull(healthy, tmp_path / "got")
    assert (got / "live/filesystem.squashfs").read_bytes() == whole.read_bytes()
    assert (got / "vmlinuz").read_text() == f"kernel {NEW}"
    done = push(bare, "--yes", check=False)
    assert done.returncode == 2 and "has no kernel" in done.stderr and "--kernel FILE" in done.stderr, done
    push(bare, "--publish", "etc/ssh", "--kernel", tree / f"boot/vmlinuz-{OLD}", "--initrd", tree / f"boot/initrd.img-{OLD}")
    assert (pull(healthy, tmp_path / "got") / "vmlinuz").read_text() == f"kernel {OLD}"
    whole.write_bytes(whole.read_bytes()[:1000])
    done = push(whole, check=False)
    assert done.returncode == 2 and "is truncated" in done.stderr, done


def test_an_unpacked_image_is_packed_with_the_current_additions(healthy, tree, push, tmp_path):
    push(tree)
    first, top = pull(healthy, tmp_path / "first"), tmp_path / "unpacked"
    run("unsquashfs", "-q", "-n", "-d", top, first / "live/filesystem.squashfs")
    generator = (top / GENERATOR).read_text()
    (top / GENERATOR).write_text("of an older release")
    push(top, "--kernel", first / "vmlinuz", "--initrd", first / "initrd.img")
    second = pull(healthy, tmp_path / "second") / "live/filesystem.squashfs"
    found = listing(second)
    assert found == listing(first / "live/filesystem.squashfs")
    assert found[GENERATOR] == "-rwxr-xr-x 0/0" and found["usr/lib/pxecluster"] == "drwxr-xr-x 0/0"
    assert run("unsquashfs", "-cat", second, GENERATOR).stdout == generator


def test_a_finished_squashfs_that_may_hang_at_reboot_gets_a_note(healthy, tree, push, tmp_path):
    def notes(name):
        run("mksquashfs", tree, tmp_path / name, "-quiet", "-no-progress")
        return push(tmp_path / name, "--yes", "--publish", "etc/ssh").stderr

    assert "hang at reboot" not in notes("plain")
    (tree / "usr/lib/systemd/system/networking.service").write_text("[Unit]\n")
    assert "hang at reboot" in notes("ifupdown")
    assert "hang at reboot" not in push(tree).stderr
    assert "hang at reboot" not in push(pull(healthy, tmp_path / "got") / "live/filesystem.squashfs", "--kernel", tree / f"boot/vmlinuz-{NEW}",
                                        "--initrd", tree / f"boot/initrd.img-{NEW}").stderr


def test_another_kernel_of_the_tree_is_named(healthy, tree, push, tmp_path):
    for name in (f"vmlinuz-{OLD}", f"/boot/vmlinuz-{OLD}"):
        push(tree, "--kernel", name)
        assert (pull(healthy, tmp_path / "got") / "vmlinuz").read_text() == f"kernel {OLD}"
    done = push(tree, "--kernel", "vmlinuz-7", check=False)
    assert done.returncode == 2 and "no such file in the tree or on this host" in done.stderr, done


def spoil(tree, how):
    if how == "no init":
        shutil.rmtree(tree / "usr/lib/systemd")
    elif how == "no kernel":
        shutil.rmtree(tree / "boot")
    elif how == "not live":
        make_initrd(tree / f"boot/initrd.img-{NEW}", "init")
    elif how == "damaged initrd":
        path = tree / f"boot/initrd.img-{NEW}"
        path.write_bytes(path.read_bytes()[:-30])
    return tree


@pytest.mark.parametrize("how, told", [
    ("no init", "apt install systemd-sysv"), ("no kernel", "apt install linux-image-amd64 live-boot"),
    ("not live", "apt install live-boot"), ("damaged initrd", "is corrupt")])
def test_a_tree_that_would_not_boot_is_refused_with_what_to_do(lab, tree, push, how, told):
    done = push(spoil(tree, how), check=False)
    assert done.returncode == 2 and told in done.stderr, done


def test_an_initrd_of_dracut_is_refused_without_one_of_its_parts(healthy, tree, push, tmp_path):
    parts = ["usr/sbin/livenetroot", "usr/sbin/mount.nfs", "etc/protocols", "usr/sbin/ifup", "usr/lib/systemd/systemd-networkd"]
    (tree / "usr/bin/dracut").write_text("dracut")
    for missing in parts[:4]:
        make_initrd(tree / f"boot/initrd.img-{NEW}", *(part for part in parts if part != missing))
        done = push(tree, check=False)
        assert done.returncode == 2 and f'--add "network-legacy livenet dmsquash-live nfs" --kver {NEW}' in done.stderr, (missing, done)
    make_initrd(tree / f"boot/initrd.img-{NEW}", *parts)
    push(tree)
    assert "system: dracut\n" in (pull(healthy, tmp_path / "got") / "root.yaml").read_text()


def test_bad_archives_are_refused(lab, tree, push, tmp_path):
    archive = tmp_path / "root.tar"
    run("tar", "-C", tree, "-cf", archive, ".")
    data = archive.read_bytes()
    end = len(data.rstrip(b"\0")) // 512 * 512 + 512  # where the last entry ends
    for bytes_left in (len(data) // 2, end):
        archive.write_bytes(data[:bytes_left])
        done = push(archive, check=False)
        assert done.returncode == 2 and re.search("is truncated|not a complete tar", done.stderr), done
    run("tar", "-C", tree, "-cPf", archive, "--transform=s,etc/passwd,../../etc/passwd,", "etc/passwd")
    done = push(archive, check=False)
    assert done.returncode == 2 and "points outside the tree" in done.stderr, done
    with open("/dev/null", "rb") as nothing:
        assert "piped input is empty" in push("-", stdin=nothing, check=False).stderr


def test_without_room_it_says_where_to_find_some(lab, tree, tmp_path):
    (tree / "usr/bin/large").write_bytes(os.urandom(4 << 20))
    small = tmp_path / "small"
    small.mkdir()
    run("mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", small)
    try:
        done = lab.nodes[0].pxectl("image", "push", "full", tree, "--root", env={**os.environ, "TMPDIR": str(small)}, check=False)
        assert done.returncode == 9 and "TMPDIR=DIR" in done.stderr, done
        assert not list(small.iterdir())
    finally:
        run("umount", small)


def test_a_machine_is_told_to_fetch_its_root(healthy, tree, push, client, tmp_path):
    push(tree)
    node = healthy.nodes[0]
    done = node.pxectl("profile", "add", "diskless", "--root", "root", "--by", "http", "--args", "console=ttyS0")
    assert "diskless added" in done.stdout, done
    node.pxectl("host", "add", "d1", "--mac", MAC, "--ip", "auto", "--profile", "diskless")
    healthy.wait_equal()
    client.udhcpc()
    script = client.run("curl", "-sS", "-f", f"http://{healthy.nodes[2].ip}/boot/{MAC.replace(':', '-')}.ipxe").stdout
    assert "boot=live" in script and "systemd.hostname=d1" in script and "console=ttyS0" in script, script
    path = re.search(r"fetch=\S*?(/root@\w+/live/filesystem.squashfs)", script)[1]
    client.run("curl", "-sS", "-f", "-o", client.dir / "root", f"http://{healthy.nodes[2].ip}{path}")
    assert (client.dir / "root").read_bytes() == (pull(healthy, tmp_path / "got") / "live/filesystem.squashfs").read_bytes()
    for wrong, told in ((["--root", "nothing", "--by", "http"], "there is no image"), (["--root", "root", "--kernel", "x"], "remove --kernel"),
                        (["--root", "root"], "pxectl cluster set service=IP"), (["--image", "root", "--in-memory"], "require --root")):
        done = node.pxectl("profile", "add", "wrong", *wrong, check=False)
        assert done.returncode != 0 and told in done.stderr, done


DRACUT = ["usr/sbin/livenetroot", "usr/sbin/mount.nfs", "etc/protocols", "usr/sbin/ifup"]


def kernel_line(node, host):
    return re.search(r"(?m)^\s*kernel .*", node.pxectl("boot", "explain", host, "--render", "boot.ipxe").stdout)[0]


def test_an_update_keeps_the_root_and_its_arguments_follow_the_initrd(healthy, tree, tmp_path):
    node = healthy.nodes[0]
    node.pxectl("image", "push", "kept", tree, "--root")
    node.pxectl("profile", "add", "kept", "--root", "kept", "--by", "http", "--args", "quiet")
    node.pxectl("host", "add", "k1", "--mac", "52:54:00:71:00:02", "--ip", "auto", "--profile", "kept", "--more-args", "debug")
    make_initrd(tree / f"boot/initrd.img-{NEW}", *DRACUT)
    node.pxectl("image", "push", "kept", tree)
    line = kernel_line(node, "k1")
    assert " root=live:" in line and "boot=live" not in line and " quiet debug " in line, line
    node.pxectl("image", "tag", "kept@prev")
    assert " boot=live fetch=" in kernel_line(node, "k1")

    before = node.json("image", "show", "kept")["images"][0]["current_digest"]
    node.pxectl("image", "pull", "kept", tmp_path / "pulled")
    node.pxectl("image", "push", "kept", tmp_path / "pulled", "--root")
    (tmp_path / "pulled/live/filesystem.squashfs").unlink()
    for sources in ([tree / "etc/hostname", tree / "etc/passwd"], [tmp_path / "pulled"]):
        done = node.pxectl("-o", "json", "image", "push", "kept", *sources, "--yes", check=False)
        assert done.returncode == 9 and "image_is_root" in done.stdout, done
    assert node.json("image", "show", "kept")["images"][0]["current_digest"] == before

    (tmp_path / "hello").write_text("{{name}}\n")
    node.pxectl("profile", "set", "kept", "--template", f"hello={tmp_path / 'hello'}", "--initrd", "initrd.img", "--initrd", "hello=etc/hello",
                "--args", "console=ttyS0")
    node.pxectl("profile", "set", "kept", "--root", "kept")
    line = kernel_line(node, "k1")
    assert " boot=live fetch=" in line and " console=ttyS0 debug " in line, line
    assert node.json("profile", "show", "kept")["initrd"] == ["initrd.img", "hello=etc/hello"]


def test_a_site_file_declares_a_root(healthy, tree, tmp_path):
    node, site = healthy.nodes[0], tmp_path / "site.yaml"
    make_initrd(tree / f"boot/initrd.img-{NEW}", *DRACUT)
    text = ("version: 1\nimages: [{name: filed, from: tree, root: yes}]\nprofiles: [{name: filed, root: filed, by: http, args: [quiet, splash]}]\n"
            "hosts: [{name: f1, mac: '52:54:00:71:00:03', ip: auto, boot: filed}]\n")
    site.write_text(text)
    assert "warning" not in node.pxectl("validate", "-f", site).stderr
    node.pxectl("apply", "-f", site)
    line = kernel_line(node, "f1")
    assert " root=live:" in line and " quiet splash " in line, line
    node.pxectl("diff", "-f", site)
    site.write_text(text.replace("splash", "debug"))
    assert "args: ... splash -> ... debug" in node.pxectl("diff", "-f", site, check=False).stdout
    node.pxectl("apply", "-f", site)
    assert " quiet debug " in kernel_line(node, "f1")
    for old, new, message in ((", root: yes", "", "give it 'root: yes'"), ("by: http", "by: ftp", "write nfs or http"),
                              ("by: http", "kernel: k", "root determines what boots"), ("root: filed,", "image: filed,", "requires 'root: IMAGE'")):
        site.write_text(text.replace(old, new))
        done = node.pxectl("validate", "-f", site, check=False)
        assert done.returncode == 2 and message in done.stderr, done


def test_an_image_of_an_older_release_is_pointed_out_until_it_is_pushed_again(healthy, tree, push, tmp_path):
    node = healthy.nodes[0]
    push(tree)
    got = pull(healthy, tmp_path / "got")
    (got / "root.yaml").write_text(f'system: live-boot\nkernel: "{NEW}"\n')  # as 0.2.0 writes it
    node.pxectl("image", "push", "root", got)
    node.pxectl("cluster", "set", "service=10.77.0.5")
    try:
        assert "hang at reboot" in node.pxectl("profile", "add", "by-nfs", "--root", "root").stderr
        assert "hang at reboot" not in node.pxectl("profile", "add", "copied", "--root", "root", "--in-memory").stderr
        warnings = [line for line in node.pxectl("doctor", check=False).stdout.splitlines() if "hang at reboot" in line]
        assert len(warnings) == 1 and "profile by-nfs" in warnings[0], warnings
        (got / "root.yaml").write_text("format: 2\nsystem: live-boot\n")  # as 0.5.0 writes it
        node.pxectl("image", "push", "root", got)
        assert re.search("profile copied .*older pxectl", node.pxectl("doctor", check=False).stdout)
        push(tree)
        assert "older pxectl" not in node.pxectl("doctor", check=False).stdout
    finally:
        node.pxectl("cluster", "set", "service=none", "--yes")


def write(top, files):
    for name, data in files.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_bytes(data if isinstance(data, bytes) else data.encode())


def test_the_host_keys_make_no_ordering_cycle_with_ssh_socket(healthy, tree, push, tmp_path):
    write(tree / "usr/lib/systemd/system", {
        "ssh.socket": "[Socket]\nListenStream=22\n[Install]\nWantedBy=sockets.target\n", "ssh.service": "[Service]\nExecStart=/usr/sbin/sshd\n",
        **{f"{name}.target": Path(f"/lib/systemd/system/{name}.target").read_text() for name in ("multi-user", "basic", "sysinit", "sockets")}})
    run("systemctl", "--root", tree, "enable", "ssh.socket")
    push(tree)
    run("unsquashfs", "-d", tmp_path / "out", pull(healthy, tmp_path / "got") / "live/filesystem.squashfs")
    assert "cycle" not in run("systemd-analyze", f"--root={tmp_path}/out", "--man=no", "verify", "multi-user.target").stderr


def named_secrets(done):
    return set(re.findall(r"^ +(\S.*) \([\w #]+\)$", done.stderr, re.M))


@pytest.mark.parametrize("source", ["directory", "tar", "squashfs", "plain image"])
def test_a_push_stops_at_secrets_until_they_are_allowed(healthy, tree, push, tmp_path, source):
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "ssh")
    run("ssh-keygen", "-q", "-t", "ecdsa", "-m", "PEM", "-N", "passphrase", "-f", tmp_path / "pem")
    run("openssl", "genpkey", "-algorithm", "RSA", "-outform", "DER", "-out", tmp_path / "der")
    key, material = (tmp_path / "ssh").read_text(), base64.b64encode(bytes(range(32))).decode()
    secrets = {"root/.ssh/id_ed25519": key, "usr/home/kim/.ssh/id_ed25519": key,
               "opt/a [b]/chain": "certificates\n" * 2000 + (tmp_path / "pem").read_text(),
               "opt/account.json": key.replace("\n", "\\n"), "var/lib/dkms/mok": (tmp_path / "der").read_bytes(),
               "opt/putty": f"Private-Lines: 1\r\n{material}\r\n", "opt/pgp": f"-----BEGIN PGP PRIVATE KEY BLOCK-----\n\n{material}\n",
               "etc/munge/munge.key": bytes(128), "etc/krb5.keytab": b"\5\2\0", "etc/wireguard/wg0.conf": f"[Interface]\nPrivateKey = {material}\n",
               "etc/shadow-": "bin:*:1::\nroot:$6$salt$0123456789:1::\n"}
    harmless = {"root/.ssh/id_ed25519.pub": (tmp_path / "ssh.pub").read_text(), "etc/shadow": "root:!*:19000:0:99999:7:::\n", "etc/empty.keytab": "",
                "usr/share/lintian/overrides/passwd": "passwd: elevated-privileges 4755 root/root\n",
                "usr/lib/library": b"\x7fELF\0" + key.encode(), "usr/share/manual": "-----BEGIN PRIVATE KEY-----\n...\n-----END PRIVATE KEY-----\n"}
    write(tree, secrets | harmless)
    packed = tmp_path / "packed"
    if source == "tar":
        run("tar", "-C", tree, "-czf", packed, ".")
    elif source == "squashfs":
        run("mksquashfs", tree, packed, "-quiet", "-no-progress")
        secrets["etc/ssh/ssh_host_rsa_key"] = "is left out of the other sources"
    if source == "plain image":
        write(packed, secrets | harmless)

    def attempt(*options):
        return healthy.nodes[0].pxectl("image", "push", name, tree if source == "directory" else packed,
                                       *([] if source == "plain image" else ["--root"]), *options, check=False)

    name = f"secrets-{source.split()[0]}"
    done = attempt()
    assert done.returncode == 9 and attempt("--yes").returncode == 9 and named_secrets(done) == set(secrets), done.stderr
    assert healthy.nodes[0].pxectl("image", "show", name, check=False).returncode == 6
    assert named_secrets(attempt("--publish", "/etc/", "--publish", "opt/*", "--publish", "usr/home")) == {"root/.ssh/id_ed25519", "var/lib/dkms/mok"}
    assert attempt("--publish", "*").returncode == 0
    if source in ("directory", "plain image"):
        changed = tree if source == "directory" else packed
        write(changed, {"etc/motd": "changed"})
        assert attempt().returncode == 0
        write(changed, {"root/.ssh/id_new": key})
        assert named_secrets(attempt()) == {"root/.ssh/id_new"}


def test_the_list_of_secrets_is_bounded_and_omits_the_keys_of_packages(healthy, tree, push):
    assert "warning" not in push(tree).stderr
    write(tree, {f"usr/share/examples/{number}.p12": "x" for number in range(99)})
    assert "(99 in all)" in push(tree).stderr
    write(tree, {f"var/\x1b[2J{number}.keytab": "x" for number in range(100)})
    done = push(tree, "-q", check=False)
    assert len(named_secrets(done)) == 30 and "var/?[2J" in done.stderr and "and 70 more" in done.stderr, done.stderr


def test_a_push_stops_at_a_small_file_that_is_private_among_public_ones(healthy, tmp_path):
    def attempt(name):
        return healthy.nodes[0].pxectl("image", "push", name, tmp_path, check=False)

    write(tmp_path, {"menu.cfg": "public", "token": "private", "initrd.img": "x" * 300_000})
    for name in ("token", "initrd.img"):
        (tmp_path / name).chmod(0o600)
    done = attempt("modes")
    assert done.returncode == 9 and "token (not world-readable)" in done.stderr and "initrd.img" not in done.stderr, done
    (tmp_path / "menu.cfg").chmod(0o600)
    assert attempt("modes").returncode == 0


ARM64_KERNEL = bytes(56) + b"ARM\x64" + bytes(4) + b"code" * 50_000


@pytest.mark.parametrize("source", ["directory", "squashfs"])
def test_the_image_has_the_files_that_firmware_loads(healthy, tree, push, tmp_path, source):
    write(tree, {f"boot/vmlinuz-{NEW}": gzip.compress(ARM64_KERNEL)})
    notes = push(tree, "--yes").stderr
    assert all(remedy in notes for remedy in ("boot/firmware/", "boot/dtb/", "shim-signed")), notes
    origins = {"start4.elf": "boot/firmware/start4.elf", "fixup4.dat": "usr/lib/raspi-firmware/fixup4.dat",
               "overlays/a.dtbo": "boot/firmware/overlays/a.dtbo", "dtb/own.dtb": "boot/dtb/own.dtb",
               "bcm2837-rpi-3-b.dtb": "boot/firmware/bcm2837-rpi-3-b.dtb",
               "bcm2711-rpi-4-b.dtb": f"usr/lib/linux-image-{NEW}/broadcom/bcm2711-rpi-4-b.dtb",
               "dtb/broadcom/bcm2711-rpi-4-b.dtb": f"usr/lib/linux-image-{NEW}/broadcom/bcm2711-rpi-4-b.dtb",
               "efi/shimaa64.efi": "usr/lib/shim/shimaa64.efi.signed", "efi/grubaa64.efi": "boot/efi/EFI/rocky/grubaa64.efi"}
    unused = ["usr/lib/raspi-firmware/start4.elf", f"usr/lib/linux-image-{OLD}/old.dtb", "boot/firmware/cmdline.txt", "boot/firmware/userconf.txt"]
    write(tree, {path: path for path in [*origins.values(), *unused]})
    write(tree, {"boot/firmware/config.txt": "dtoverlay=a\nauto_initramfs=1\ninclude more.txt\n[pi4]\nkernel=kernel8.img\ninitramfs old",
                 "boot/firmware/more.txt": "gpu_mem=16\n"})
    if source == "squashfs":
        run("mksquashfs", tree, tmp_path / "packed", "-quiet", "-no-progress", "-e", "etc/ssh")
    notes = push(tree if source == "directory" else tmp_path / "packed", "--yes").stderr
    assert "--shim efi/shimaa64.efi" in notes and "and push again" not in notes, notes
    got = pull(healthy, tmp_path / "got")
    assert {str(path.relative_to(got)) for path in got.rglob("*") if path.is_file()} == {
        *origins, "vmlinuz", "initrd.img", "root.yaml", "root.live-boot", "live/filesystem.squashfs", "config.txt", "more.txt", "dtb/README"}
    assert {path: (got / path).read_text() for path in origins} == origins
    assert (got / "vmlinuz").read_bytes() == ARM64_KERNEL
    assert (got / "config.txt").read_text() == (
        "dtoverlay=a\ninclude more.txt\n[pi4]\n[all]\nkernel=vmlinuz\ninitramfs initrd.img followkernel\n"
        "cmdline=cmdline.txt\nupstream_kernel=1\narm_64bit=1\n")


def test_a_raspberry_pi_gets_its_firmware_and_the_roots_arguments(healthy, tree, push):
    node, pi = healthy.nodes[0], healthy.client("pi", "dc:a6:32:00:00:07")
    write(tree / "boot/firmware", {"start4.elf": "firmware", "cmdline.txt": "root=/dev/mmcblk0p2"})
    push(tree, "--yes")  # a text may replace the binary kernel of another test
    node.pxectl("profile", "add", "pi", "--root", "root", "--by", "http")
    node.pxectl("host", "add", "pi", "--mac", pi.mac, "--ip", "auto", "--profile", "pi")
    pi.udhcpc("-V", "PXEClient:Arch:00000:UNDI:002001", "-x", "0x5d:0000")
    start, config, kernel, arguments = (pi.run("curl", "-sS", f"tftp://{node.ip}/1a2b3c4d/{name}").stdout
                                        for name in ("start4.elf", "config.txt", "vmlinuz", "cmdline.txt"))
    assert (start, kernel) == ("firmware", f"kernel {NEW}") and "kernel=vmlinuz" in config
    assert arguments.startswith("boot=live ") and " BOOTIF=01-dc-a6-32-00-00-07 " in arguments


def test_u_boot_gets_the_device_trees_and_a_pi_without_firmware_is_explained(healthy, tree, push, client):
    node = healthy.nodes[0]
    write(tree, {"boot/dtb/board.dtb": "device tree"})
    push(tree, "--yes")
    node.pxectl("profile", "add", "board", "--root", "root", "--by", "http")
    node.pxectl("host", "add", "board", "--mac", client.mac, "--ip", "auto", "--profile", "board")
    assert "boot/firmware/" in node.pxectl("boot", "explain", "board", "--arch", "rpi", check=False).stdout
    client.udhcpc("-V", "U-Boot.armv8", "-x", "0x5d:0016")
    config = client.run("curl", "-sS", f"tftp://{node.ip}/pxelinux.cfg/01-{client.mac.replace(':', '-')}").stdout
    folder = re.search(r"FDTDIR (\S+)", config)[1]
    assert client.run("curl", "-sS", f"tftp://{node.ip}{folder}board.dtb").stdout == "device tree"
