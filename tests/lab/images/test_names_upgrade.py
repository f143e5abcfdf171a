"""Systems by name in a cluster whose upgrade from 0.4.0 is unfinished, so that it cannot store origins."""

import pytest
from publishers import Key, Mirror, trust
from test_erasing_upgrade import lab  # noqa: F401 (a fixture)

pytestmark = [pytest.mark.full, pytest.mark.needs("build/0.4.0")]


def test_a_download_is_verified_before_the_upgrade_and_its_origin_is_stored_after_it(lab, tmp_path):  # noqa: F811
    node = lab.nodes[0]
    with Key("Test publisher") as key:
        mirror = Mirror(tmp_path, key)
        mirror.debian("13")
    trust(node.conf, key)
    words = ("image", "add", "debian-13", "debian:13", "--mirror", tmp_path / mirror.base("debian:13"))
    assert key.fingerprint in node.pxectl(*words).stderr
    assert "origin" not in node.json("image", "show", "debian-13")["image_versions"][0]
    node.pxectl("cluster", "upgrade", "--yes")
    node.pxectl(*words)
    assert node.json("image", "show", "debian-13")["image_versions"][0]["origin"]["key"] == key.fingerprint
