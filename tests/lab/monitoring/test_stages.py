"""The web page displays the stages that a node returns. tests/unit/ctl/top/stages_test.c checks their derivation with the same cases."""

import json

import pytest
from browser import Browser
from conftest import ROOT

CASES = json.loads((ROOT / "tests/unit/ctl/top/boots.json").read_text())
LATER_MS = 30000
READ = """((boot, now) => {
    const read = readBoot(boot, now), after = (at) => at - boot.started_ms;
    return {end: read.end, stages: read.parts.map((part) => [STAGES[part.stage], after(part.from), after(part.to)]),
        nodes: read.moves.map((move) => move.node), lines: joinSteps(boot.steps).map((line) => [after(line.at_ms), line.kind, line.nodes.join(" ")])};
})"""


@pytest.fixture(scope="module")
def browser(tmp_path_factory):
    """On no network, and with nothing of the page but this script."""
    with Browser(lambda *words: ["unshare", "--net", *words], tmp_path_factory.mktemp("browser")) as browser:
        browser.js((ROOT / "node/manage/web/boots/stages.js").read_text().replace("export ", ""))
        yield browser


@pytest.mark.parametrize("case", CASES, ids=lambda case: case["what"])
def test_the_web_page_reads_boots_as_pxectl_top(browser, case):
    start = case["boot"]["started_ms"]
    stages = [{"part": f"PART_{name.upper()}", "from_ms": start + begin, "to_ms": 0 if end == LATER_MS else start + end}
              for name, begin, end in case["stages"]]
    boot = case["boot"] | {"stages": stages, "served_by": [{"node": node, "from_ms": start} for node in case["nodes"]]}
    found = browser.js(f"{READ}({json.dumps(boot)}, {boot['started_ms'] + LATER_MS})")
    assert found == {key: case[key] for key in ("end", "stages", "nodes", "lines")}


def test_a_boot_without_stages_has_its_state_and_duration(browser):
    read = browser.js(f"readBoot({json.dumps(CASES[0]['boot'] | {'stages': [], 'served_by': []})}, 0)")
    assert (read["end"], read["to"] - read["from"], read["parts"]) == ("up", 20000, [])


def test_one_hung_boot_does_not_set_the_scale(browser):
    assert browser.js("[[], [25000, 600000], [9000, 25000, 28000, 3000000], [500000, 550000]].map(scaleOf)") == [10, 30, 30, 600]
