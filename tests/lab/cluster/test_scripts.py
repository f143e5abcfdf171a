"""The operator's script of the previous release gives the recorded results with this tree, before and after the upgrade is finished.
tests/scripts/README.md describes the script, and what to do about a difference."""

import os
import sys
from pathlib import Path

import pytest
from conftest import BUILD, ROOT, faults, make_lab
from previous_release import PREVIOUS, built, needs_previous

from lab import remove

sys.path.append(str(ROOT / "tests" / "scripts"))

from script_chapters import HERE, Step, chapters_of, read_chapter  # noqa: E402
from script_lists import PHASES, complaints, read_list, read_lists  # noqa: E402
from script_results import differences, read_recording, recording_of, result_of  # noqa: E402
from script_site import Site  # noqa: E402

CHAPTERS = chapters_of(PREVIOUS)
CONSENTS = read_list(path) if (path := HERE / PREVIOUS / "consents.txt").exists() else []


@pytest.fixture(scope="module")
def sites():
    """Returns the site of a phase. Only the last one is kept."""
    name, kept = f"pxs{os.getpid()}", {}

    def site_of(phase):
        if phase not in kept:
            kept.clear()
            site = Site(make_lab(name, 1), built(PREVIOUS).resolve(), (built(PREVIOUS) / "src").resolve())
            site.upgrade(Path(BUILD).resolve(), finish=phase == "finished")
            kept[phase] = site
        return kept[phase]
    try:
        yield site_of
    finally:
        remove(name)


@needs_previous
@pytest.mark.parametrize("phase, chapter", [
    pytest.param(phase, chapter, id=f"{PREVIOUS}-{phase}-{chapter}", marks=pytest.mark.full if phase == "finished" else pytest.mark.targeted)
    for phase in PHASES for chapter in CHAPTERS])
def test_the_results_are_those_of_the_release(sites, phase, chapter):
    site = sites(phase)
    site.node.mark_log()
    site.reset()
    assert site.level() == site.release_level + (phase == "finished")
    site.consents = {entry.difference for entry in CONSENTS if phase in entry.phases}
    results = site.run_steps(CHAPTERS[chapter])
    site.stop()
    found = differences(read_recording(PREVIOUS), results)
    wrong = complaints(found, read_lists(HERE / PREVIOUS), chapter, phase)
    print(*(site.log[name] for name in results if any(f" {name} " in line for line in wrong)), sep="\n")
    assert not wrong + faults(site.node), "\n".join(wrong + faults(site.node))


def test_the_recording_has_each_step_and_the_lists_name_only_those():
    steps = {step.name: step.command for path in CHAPTERS.values() for step in read_chapter(path) if step.command[0] != "@"}
    assert steps and {name: result["command"] for name, result in read_recording(PREVIOUS).items()} == steps
    assert [entry.place for entry in read_lists(HERE / PREVIOUS) + CONSENTS if entry.difference.split()[0] not in steps] == []


@pytest.mark.parametrize("old, new, found", [
    ('{"a": 1}', '{"a": 1, "b": 2}', []),
    ('{"a": {"b": 1}}', '{"a": {}}', ["json[0].a.b: lost"]),
    ('{"a": 1}', '{"a": true}', ["json[0].a: 1 -> true"]),
    ('{"a": [1]}', '{"a": [1, 2]}', ["json[0].a: 1 items -> 2"]),
    ('{"a": 1}', '{"a": 1} {}', ["json: 1 items -> 2"]),
    ('{"at_ms": 1}', '{"at_ms": 2}', []),
    ('{"at_ms": 1}', '{"at_ms": "1"}', ['json[0].at_ms: "<number>" -> "1"']),
    ('{"counters": [{"name": "a"}]}', '{"counters": [{"name": "b"}, {"name": "a"}]}', []),
    ('{"counters": [{"name": "a"}]}', '{"counters": [{"name": "b"}]}', ["json[0].counters[a]: lost"]),
    ('{"notes": [{"kind": "a"}]}', '{"notes": [{"kind": "b"}, {"kind": "a"}]}', []),
    ('{"notes": [{"kind": "a"}]}', '{"notes": [{"kind": "b"}]}', ['json[0].notes: lost {"kind": "a"}']),
    ("a table", "another table", []),
    ("a table", "{}", ["output: text -> json"]),
    ("", "{}", [])])
def test_a_later_version_may_only_add(old, new, found):
    step = Step("one:1", "", exact=False)
    assert differences({"s": recording_of(result_of(step, 0, old))}, {"s": result_of(step, 0, new)}) == [f"s {line}" for line in found]


def test_exit_codes_and_exact_texts_are_compared():
    step = Step("one:1", "", exact=True)
    assert differences({"s": result_of(step, 0, "a\nb\n")}, {"s": result_of(step, 2, "a\nc\n")}) == ["s exit: 0 -> 2", "s text: - b", "s text: + c"]


def test_the_lists_are_strict(tmp_path):
    path = tmp_path / "accepted.txt"
    path.write_text("A reason.\n    one:1 exit: 0 -> 2\n    finished one:2 exit: 0 -> 9\n    two:1 exit: 1 -> 0\n")
    assert complaints(["one:1 exit: 0 -> 2"], read_list(path), "one", "unfinished") == []
    assert complaints(["one:1 exit: 0 -> 2", "one:3 exit: 0 -> 1"], read_list(path), "one", "finished") == [
        "not listed: one:3 exit: 0 -> 1", "no longer occurs; remove accepted.txt:3: one:2 exit: 0 -> 9"]
    path.write_text("A reason.\n\n    one:1 exit: 0 -> 2\n")
    with pytest.raises(ValueError, match="must follow its reason"):
        read_list(path)
