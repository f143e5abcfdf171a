"""The wording check of tests/checks/docs.py: which phrases it refuses, and where it looks for them. Also its check of source paths."""

import runpy

import pytest
from job import ROOT

DOCS = runpy.run_path(str(ROOT / "tests" / "checks" / "docs.py"))


def lines_refused(source: str, language: str) -> list[int]:
    return [line for start, text in DOCS["literals"](source, language) for line, _ in DOCS["dialect"](text, start)]


@pytest.mark.parametrize("text", ["It starts anew.", "gone for\ngood", "All the same, it runs.", "it was mended", "a one-shot boot",
                                  "the boot stands still", "It waits. Who asks twice is refused.", "Who leads decides"])
def test_dialect_is_refused(text: str) -> None:
    assert len(list(DOCS["dialect"](text))) == 1


@pytest.mark.parametrize("text", ["We recommend an amendment.", "Who changed this?", "| Who | When |", "Who", "users who have a key", "Whole files."])
def test_standard_english_passes(text: str) -> None:
    assert not list(DOCS["dialect"](text))


def test_only_string_literals_of_c_are_checked() -> None:
    source = r"""/* "anew" */ int anew = '"'; // for good
        puts("http://x is lost for "
             "good");
        puts("a \"quote\"\nanew");"""
    assert lines_refused(source, "c") == [2, 4]


def test_all_three_quotes_of_javascript_are_checked() -> None:
    assert lines_refused("""// it's anew\na("anew");\nb('anew');\nc(`${x}\nanew`);""", "js") == [2, 3, 5]


def test_stale_source_paths_are_reported() -> None:
    paths = ["/store", "/store/model", "/store/model/state", "/store/model/state/real_time.h"]
    right = "`real_time.h`, `state/real_*.h`, `store/model/`, `store/NAME.c`, `pxelinux.cfg/default`"
    wrong = "`model/real_time.h`, `time.h`, `store/gone/`"
    assert list(DOCS["wrong_paths"](f"{right}, {wrong}", paths)) == ["model/real_time.h", "time.h", "store/gone/"]


@pytest.mark.parametrize("text,count", [("since 0.2.0.", 1), ("below [feature level](upgrade.md#feature-level) 5", 1), ("An earlier\nrelease", 1),
                                        ("10.20.2.0 and 0.2.0.1", 0), ("version 0.7.0", 0), ("a higher feature level", 0)])
def test_earlier_releases_are_found_but_not_addresses(text: str, count: int) -> None:
    assert len(list(DOCS["history"](text, ["0.2.0"]))) == count
