"""How pxectl serve finds and unpacks ISOs."""

import os
import re
import shutil

import pytest
from serving import make_tree, refusal, serving
from test_isos import DEBIAN, MEMTEST
from test_serve import INITRD, KERNEL, get, host, lab, router  # noqa: F401

from lab import run

pytestmark = pytest.mark.full


def script(client, server, arch, profile=None):
    return get(client, server.host, f"/boot/{client.mac}.ipxe?arch={arch}" + (f"&profile={profile}" if profile else ""))


def profiles(client, server, arch):
    return re.findall(r"^item (\S+)", script(client, server, arch), re.M)


@pytest.mark.sanitized
def test_a_collection_is_searched_and_unpacked(host, router, client, tmp_path):  # noqa: F811
    small = DEBIAN["netboot"].read_bytes()
    isos = make_tree(tmp_path / "isos", {
        "tool.iso": small, "a/tool.iso": MEMTEST.read_bytes(), "a/b/gz.iso": small, "a/b/xz.iso": small, "a/b/zst.iso": small,
        "a/b/bz.iso": small, "a/b/zipped.iso": small, "a/cut.iso": MEMTEST.read_bytes()[:1750000], "a/seven.iso.7z": b"7z\xbc\xaf" + bytes(99),
        ".Trash/deleted.iso": small})
    (isos / "a" / "loop").symlink_to(isos)
    (isos / "a" / "rescue.iso").symlink_to(DEBIAN["rescue"])
    run("sh", "-ec", "gzip -1 gz.iso; xz -0 xz.iso; zstd -q --rm zst.iso; bzip2 -1 bz.iso; zip -qm zipped.iso.zip zipped.iso;"
        "head -c -9 gz.iso.gz >short.iso.gz; head -c -9 zst.iso.zst >short.iso.zst; cp gz.iso.gz misnamed.iso", cwd=isos / "a" / "b")
    with serving(host, isos) as server:
        client.udhcpc()
        both = {"local", "tool", "tool-2", "gz", "xz", "zst", "bz", "zipped", "misnamed"}
        assert set(profiles(client, server, "bios")) == {*both, "rescue"}
        assert set(profiles(client, server, "uefi-x64")) == both
        left_out = re.findall(r"warning: (\S+) was left out", server.messages())
        assert left_out == ["a/cut.iso", "a/seven.iso.7z", "a/b/short.iso.gz", "a/b/short.iso.zst"]
        assert "7z x FILE" in server.messages() and re.search("^rescue.iso: .*Offered to: bios$", server.messages(), re.M)
        assert "/memdisk iso raw" in script(client, server, "bios", "tool-2") and "sanboot" in script(client, server, "bios", "tool")
        assert "supports only bios" in script(client, server, "uefi-x64", "rescue")
        for name in ("gz", "xz", "zst", "bz", "zipped"):
            client.run("sh", "-c", f"curl -sf --noproxy '*' http://{host.ip}/{name}/image.iso | cmp - {DEBIAN['netboot']}")


def test_a_system_keeps_its_item_although_it_contains_an_iso(host, router, client, tmp_path):  # noqa: F811
    linux = make_tree(tmp_path / "linux", {"vmlinuz": KERNEL, "initrd.img": INITRD, "extra/drivers.iso": DEBIAN["netboot"].read_bytes()})
    only_below = make_tree(tmp_path / "isos", {"tools/below.iso": DEBIAN["netboot"].read_bytes()})
    run("xz", "-0", shutil.copy(DEBIAN["netboot"], tmp_path / "named.iso"))
    with serving(host, linux, only_below, tmp_path / "named.iso.xz") as server:
        client.udhcpc()
        assert set(profiles(client, server, "bios")) == {"local", "linux", "below", "named"}
        assert "extra/drivers.iso gets no menu item" in server.messages()
    (tmp_path / "cut.iso").write_bytes(MEMTEST.read_bytes()[:1750000])
    code, messages = refusal(host, tmp_path / "cut.iso")
    assert code == 2 and "is truncated to 1750000" in messages, messages
    (tmp_path / "page.iso.gz").write_text("<html>Sign in</html>")
    code, messages = refusal(host, tmp_path / "page.iso.gz")
    assert code == 2 and "is a web page" in messages, messages
    (tmp_path / "initrd").write_text("<html>Sign in</html>")
    code, messages = refusal(host, linux / "vmlinuz", tmp_path / "initrd")
    assert code == 2 and "initrd is a web page" in messages, messages


def test_a_kept_iso_gets_the_memdisk_that_it_lacks(lab, host, router, client):  # noqa: F811
    data = ("--data", lab.dir / "without-memdisk")
    with serving(host, MEMTEST, *data) as server:
        client.udhcpc()
        server.pxectl("image", "remove", "pxelinux", "--yes")
        assert profiles(client, server, "bios") == ["local"]
    with serving(host, *data) as server:
        assert profiles(client, server, "bios") == ["local", "memtest86-x64"]


def test_a_large_plain_iso_states_its_memory(host, router, tmp_path):  # noqa: F811
    os.truncate(shutil.copy(MEMTEST, tmp_path / "large.iso"), 150 << 20)
    with serving(host, tmp_path / "large.iso") as server:
        assert "needs 512M of memory" in server.messages()
