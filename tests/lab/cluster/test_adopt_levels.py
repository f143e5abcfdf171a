"""Until an upgrade is finished, `host adopt` takes the cards that it took in the earlier release."""

import json

import pytest
from rawclient import RawClient
from test_backup_remedies import ARCHIVES, lab, level_of, restore  # noqa: F401 (a fixture)

from lab import wait_for

FIRST, SECOND = "52:54:00:cc:01:01", "52:54:00:cc:01:02"


@pytest.mark.full
@pytest.mark.parametrize("archive", [file for file in ARCHIVES if file.name in ("0.4.0.tar.gz", "0.5.0.tar.gz")], ids=lambda file: file.name[:5])
def test_adopt_follows_the_feature_level(lab):  # noqa: F811
    node = lab.nodes[0]
    restore(lab)
    lab.wait_serving()
    node.pxectl("cluster", "known", "--yes")
    raw = RawClient(lab.client("server", FIRST))
    raw.lease(options={"60": b"PXEClient:Arch:00007:UNDI:003016".hex(), "93": "0007"})
    raw.close()
    wait_for("the machine's record", lambda: node.pxectl("machine", "show", FIRST, check=False).returncode == 0)
    report = json.dumps({"vendor": "Other", "nics": [{"name": f"eno{number}", "mac": mac} for number, mac in enumerate((FIRST, SECOND))]})
    assert lab.site.get(f"@hardware/{FIRST}", "-d", report) == "ok\n"

    def adopt():
        node.pxectl("host", "adopt", "server", "--mac", FIRST)
        return node.json("host", "show", "server")["mac"]

    assert adopt() == ([FIRST] if level_of(node) == 4 else [FIRST, SECOND])
    node.pxectl("cluster", "upgrade", "--yes")
    assert adopt() == [FIRST, SECOND]
    node.pxectl("host", "add", "server-data", "--mac", SECOND)
    assert node.json("host", "show", "server")["mac"] == [FIRST]
