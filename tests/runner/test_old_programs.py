"""tests/checks/old_programs.py, on a small tree whose previous release is 0.8.0."""

import subprocess
import sys

import pytest
from job import ROOT

ALLOWED = {
    "deploy/releases": "# versions\n0.6.0 a\n0.7.0 b\n0.8.0 c\n",
    "proto/rule/rule_level.h": "enum state_level {\n\tSTATE_LEVEL_MIN = 8,\n\tSTATE_LEVEL_NEW = 9,\n};\n",
    "proto/rule/field/field.c": '{OF(HOST), "new", .level = 9},\n{&pxe__host__descriptor, "new", 9, NULL},\n',
    "store/model/gate.c": "if (state_level_is(model, STATE_LEVEL_NEW) && flaw->level != 0 && levels->count > 1 && log_level > 2)\n",
    "store/migrate/migrate.c": "if (level < 5)\n",
    "ctl/compat/reply.h": "/* Nodes of 0.8.0 omit the member. */\n",
    "ctl/compat/reply.c": "",
    "tests/lab/test_upgrade.py": 'built("0.8.0")\nunpack(GOLDEN / "0.6.0.tar.gz")\n',
    "tests/lab/test_conversion.py": 'built("0.7.0")\n',
    "tests/golden/0.7.0.tar.gz": "", "tests/golden/0.8.0-apart.log.xz": "", "tests/surface/0.8.0.txt": "", "tests/scripts/0.8.0/run": ""}
REFUSED = [
    ("proto/rule/more.h", "\tSTATE_LEVEL_OLD = 8,"), ("store/migrate/levels.h", "#define STATE_LEVEL_OLD 3"),
    ("node/a.c", "if (status->level_max < 7)"), ("node/a.c", "if (model_level(model) >= 9)"), ("node/a.c", "if (4 == put->level)"),
    ("node/a.c", "if (state_level_is(model, 9))"), ("node/manage/web/a.js", "if (status.level === 5)"),
    ("deploy/ansible/a.py", 'if status["level"] < 6:'),
    ("proto/rule/field/more.c", '{OF(HOST), "old", .level = 8},'), ("store/model/fields.c", '{&pxe__host__descriptor, "old", 2, NULL},'),
    ("node/compat/old.c", "/* Nodes of 0.7.0 omit the member. */"), ("deploy/ansible/compat.py", ""),
    ("tests/lab/test_a.py", 'needs("build/0.7.0")'), ("tests/lab/test_a.py", 'ROOT / "build" / "0.6.0"'),
    ("tests/lab/test_a.py", 'cluster_of("0.7.0")'), ("tests/bench/a.py", 'built("0.7.0")'),
    ("tests/golden/0.7.0-apart.log.xz", ""), ("tests/surface/0.6.0.txt", ""), ("tests/scripts/0.7.0/run", "")]


def check(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return subprocess.run([sys.executable, ROOT / "tests" / "checks" / "old_programs.py", root], text=True, capture_output=True, check=False)


def test_code_for_the_previous_release_and_for_stored_data_passes(tmp_path):
    done = check(tmp_path, ALLOWED)
    assert done.returncode == 0, done


@pytest.mark.parametrize("name, text", REFUSED, ids=[f"{number}-{name}" for number, (name, _) in enumerate(REFUSED)])
def test_what_serves_an_older_program_fails(tmp_path, name, text):
    done = check(tmp_path, {**ALLOWED, name: text})
    [line] = done.stdout.splitlines()
    assert done.returncode == 1 and line.startswith(name.removesuffix("/run")), done
