"""The ways to name a profile's ISO, in commands and site files."""

import pytest

pytestmark = pytest.mark.full
LAB_NODES = 1


@pytest.fixture(scope="module")
def node(lab):
    for image, names in {"one": ["sub/Tool.ISO", "README"], "two": ["a.iso", "b.iso"], "plain": ["vmlinuz"]}.items():
        for name in names:
            (lab.dir / image / name).parent.mkdir(parents=True, exist_ok=True)
            (lab.dir / image / name).write_text(name)
        lab.nodes[0].pxectl("image", "push", image, lab.dir / image, timeout=120)
    return lab.nodes[0]


def stored(node, name):
    profile = next(profile for profile in node.json("profile", "list")["profiles"] if profile["name"] == name)
    return profile["image"], profile["iso"]


def test_commands_take_an_image_a_file_or_both(node):
    assert "run from memory" in node.pxectl("profile", "add", "p", "--iso", "one").stderr
    assert stored(node, "p") == ("one", "sub/Tool.ISO")
    for words, wanted in [(["--iso", "two/a.iso"], ("two", "a.iso")), (["--iso", "b.iso"], ("two", "b.iso")),
                          (["--image", "one", "--iso", "sub/tool.iso"], ("one", "sub/tool.iso"))]:
        assert "has no file" not in node.pxectl("profile", "set", "p", *words).stderr
        assert stored(node, "p") == wanted
    assert "image two has no file 'c.iso'" in node.pxectl("profile", "set", "p", "--iso", "two/c.iso").stderr


@pytest.mark.parametrize("words, hint", [(["--iso", "two"], "--iso two/a.iso"), (["--iso", "plain"], "--as-file"),
                                         (["--iso", "x.iso"], "IMAGE/FILE"), (["--image", "two", "--kernel", "a.iso"], "--iso two/a.iso")])
def test_what_cannot_boot_is_refused_with_a_hint(node, words, hint):
    done = node.pxectl("profile", "add", "refused", *words, check=False)
    assert done.returncode == 2 and hint in done.stderr, done.stderr
    assert "refused" not in node.pxectl("profile", "list").stdout


def test_a_site_file_names_isos_and_named_files(node, tmp_path):
    site = tmp_path / "site.yaml"
    site.write_text(f"version: 1\nimages:\n  - {{name: two, from: {node.lab.dir / 'two'}}}\nprofiles:\n"
                    "  - {name: whole, iso: two/a.iso}\n  - {name: old, image: two, kernel: b.iso, initrd: [A.ISO=x, c.iso=y]}\n")
    said = node.pxectl("--yes", "apply", "-f", site).stderr
    assert "b.iso is an ISO, not a kernel" in said and "there is no file 'c.iso'" in said and "file 'A.ISO" not in said, said
    assert stored(node, "whole") == ("two", "a.iso")
