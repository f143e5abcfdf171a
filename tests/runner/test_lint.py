"""New files get the new checks and older files do not: the real linters in a small repository."""

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from job import ROOT
from lint import NEW_AFTER, RECENT_COMMITS, STRICT_AFTER

pytestmark = pytest.mark.full
UNTYPED = "def twice(number):\n    return 2 * number\n"
TYPED = "def twice(number: int) -> int:\n    return 2 * number\n"
BAD_C = "static inline int same(int a)\n{\n\tif (a > 0)\n\t\treturn 1;\n\telse\n\t\treturn 1;\n}\n"
OLD_SCRIPT = """export function shared(a) { return a; }
Math.abs("text");
/** @param {Api.Reply<"GET", `/hosts/${string}?view=x`>} host */
export const bmcOf = (host) => host.bmc;
"""
OLD = {"deploy/old.py": UNTYPED, "tests/unit/old_test.c": BAD_C, "tests/unit/old.h": "/* old */\n" + BAD_C,
       "node/manage/web/old.js": OLD_SCRIPT, ".gitignore": "/build/\n"}


def git(*words):
    return subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=test@example.org", "-c", "commit.gpgsign=false", *words],
                          text=True, capture_output=True, check=True).stdout.strip()


def write(files):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)


def commit():
    git("add", "--all")
    git("commit", "--allow-empty", "--message", "step")


def describe_api(member):
    """Writes the program that prints the OpenAPI document. A host has this one member."""
    reply = {"content": {"application/json": {"schema": {"$ref": "#/components/schemas/Host"}}}}
    document = {"paths": {"/hosts/{name}": {"get": {"responses": {"200": reply}}}},
                "components": {"schemas": {"Host": {"type": "object", "properties": {member: {"type": "string"}}}}}}
    write({"build/dev/tests/print_openapi": f"#!/bin/sh\necho '{json.dumps(document)}'\n"})
    Path("build/dev/tests/print_openapi").chmod(0o755)


def lint(*words):
    units = [{"directory": str(Path.cwd()), "file": str(path), "command": f"cc -I{Path.cwd()} -c {path}"} for path in Path.cwd().rglob("*.c")]
    write({"build/asan/compile_commands.json": json.dumps(units)})
    return subprocess.run([sys.executable, ROOT / "tests" / "runner" / "lint.py", *words], text=True, capture_output=True, check=False)


@pytest.fixture(autouse=True)
def released(tmp_path, monkeypatch):
    """A release in which each file breaks the new checks."""
    monkeypatch.chdir(tmp_path)
    git("init")
    write(OLD)
    shutil.copy(ROOT / ".clang-tidy", tmp_path)
    commit()
    write({"deploy/releases": "# versions\n" + "".join(f"{release} {git('rev-parse', 'HEAD')}\n" for release in (NEW_AFTER, STRICT_AFTER))})
    describe_api("bmc")
    commit()


GOOD = {"mypy": {"deploy/new.py": TYPED, "tests/tool/new.py": TYPED, "tests/tool/test_new.py": UNTYPED, "tests/lab/helper.py": UNTYPED},
        "tsc": {"node/manage/web/new.js": 'import {shared} from "./old.js";\nshared(1);\n'},
        "clang-tidy": {"tests/unit/new_test.c": '#include "tests/unit/old.h"\nint main(void) { return same(1); }\n'}}


@pytest.mark.parametrize("tool", GOOD)
def test_good_new_files_pass_beside_old_ones_that_were_edited_or_moved(tool):
    write(GOOD[tool])
    write({"node/manage/web/old.js": OLD["node/manage/web/old.js"] + "shared(2);\n"})
    git("mv", "deploy/old.py", "deploy/moved.py")
    git("mv", "tests/unit/old_test.c", "tests/unit/moved_test.c")
    commit()
    done = lint(tool)
    assert done.returncode == 0, done


@pytest.mark.parametrize(("tool", "name", "text", "finding"), [
    ("mypy", "deploy/new.py", UNTYPED + "# new\n" * 20, "missing a type annotation"),
    ("mypy", "tests/tool/new", "#!/usr/bin/python3\n" + UNTYPED, "missing a type annotation"),
    ("tsc", "node/manage/web/new.js", "export const twice = (number) => 2 * number;\n", "implicitly has an 'any' type"),
    ("clang-tidy", "tests/unit/new_test.c", BAD_C, "bugprone-branch-clone"),
    ("clang-tidy", "node/new.c", BAD_C, "bugprone-branch-clone")], ids=lambda value: value if "/" in value[:12] else "")
def test_a_bad_new_file_fails_before_it_is_committed(tool, name, text, finding):
    write({name: text})
    done = lint(tool, "--scope", "recent")
    assert done.returncode == 1 and finding in done.stdout and name in done.stdout, done


def test_a_renamed_member_of_the_api_fails_even_in_an_old_script():
    describe_api("controller")
    done = lint("tsc")
    assert done.returncode == 1 and "old.js" in done.stdout and "'bmc' does not exist" in done.stdout, done


def test_a_new_header_is_checked_through_an_old_test():
    write({"tests/unit/new.h": BAD_C.replace("same", "other"), "tests/unit/old_test.c": '#include "tests/unit/new.h"\n' + BAD_C})
    done = lint("clang-tidy")
    assert done.returncode == 1 and "new.h:" in done.stdout and "old_test.c:" not in done.stdout, done


def test_the_full_scope_finds_what_is_not_recent_any_more():
    write({"tests/unit/new_test.c": BAD_C})
    for _ in range(RECENT_COMMITS + 1):
        commit()
    assert (lint("clang-tidy", "--scope", "recent").returncode, lint("clang-tidy", "--scope", "all").returncode) == (0, 1)


def test_a_limit_keeps_the_files_that_were_changed_last():
    for name in ("b", "c", "a"):
        write({f"node/{name}.c": BAD_C + f"int {name};\n"})
        commit()
    write({"tests/unit/new_test.c": BAD_C})
    found = lint("clang-tidy", "--scope", "recent", "--most", "3").stdout
    assert [name for name in ("node/a.c", "node/b.c", "node/c.c", "new_test.c") if name in found] == ["node/a.c", "node/c.c", "new_test.c"]


def test_an_old_file_stays_old_when_it_is_moved_and_mostly_rewritten():
    Path("tests/unit/old_test.c").unlink()
    write({"tests/unit/store/old_test.c": BAD_C + "".join(f"int value_{number};\n" for number in range(50))})
    commit()
    assert lint("clang-tidy").returncode == 0


def test_the_gate_checks_each_file_that_was_added_since_its_commit():
    since = git("rev-parse", "HEAD")
    write({f"node/new{number}.c": BAD_C for number in range(3)})
    for _ in range(RECENT_COMMITS + 1):
        commit()
    found = lint("clang-tidy", "--scope", "recent", "--since", since, "--most", "1").stdout
    assert all(f"node/new{number}.c" in found for number in range(3))


def test_a_moved_file_is_recent_only_if_its_code_changed():
    code = BAD_C + "".join(f"int value_{number};\n" for number in range(20))
    write({"node/first.c": "/* node/first.c */\n" + code})
    for _ in range(RECENT_COMMITS + 1):
        commit()
    git("mv", "node/first.c", "node/second.c")
    write({"node/second.c": "/* node/second.c */\n#include <stddef.h>\n" + code})
    assert lint("clang-tidy", "--scope", "recent").returncode == 0
    write({"node/second.c": code + "int added;\n"})
    assert lint("clang-tidy", "--scope", "recent").returncode == 1


@pytest.mark.parametrize("name, text", [("node/user.c", "int user(void) { return shared(); }\n"), ("node/outer.h", "/* empty */\n")],
                         ids=["source", "header"])
def test_a_missing_include_fails_although_the_group_of_the_file_hides_it(name, text):
    write({"node/shared.h": "int shared(void);\n", "node/outer.h": '#include "node/shared.h"\n', "node/first.c": '#include "node/shared.h"\n',
           "node/user.c": '#include "node/outer.h"\nint user(void) { return shared(); }\n', "node/untouched.c": "#error\n"})
    commit()
    group = Path("build/dev/groups/node-1.c").resolve()
    write({group: "".join(f'#include "{Path.cwd()}/node/{member}.c"\n' for member in ("first", "user", "untouched")),
           "build/dev/compile_commands.json": json.dumps([{"directory": str(Path.cwd()), "file": str(group),
                                                           "command": f"cc -I{Path.cwd()} -Wall -c {group}"}])})
    write({name: Path(name).read_text() + "/* edited */\n"})
    assert lint("single-files", "--since", "HEAD").returncode == 0
    write({name: text})
    done = lint("single-files", "--since", "HEAD")
    assert done.returncode == 1 and "user.c" in done.stderr and "untouched.c" not in done.stderr, done


def test_a_clone_without_the_release_fails_and_says_what_to_do():
    write({"deploy/releases": "".join(f"{release} {'1' * 40}\n" for release in (NEW_AFTER, STRICT_AFTER))})
    done = lint("tsc")
    assert done.returncode == 1 and "git fetch --unshallow" in done.stderr, done


@pytest.mark.parametrize("kind", ["archive", "shallow clone"])
def test_a_tree_without_history_checks_the_same_files(kind, tmp_path_factory, monkeypatch):
    """The tree belongs to another user, and lies inside an unrelated repository."""
    Path("tests/runner").mkdir()
    assert lint("older-files").returncode == 0
    commit()
    outer = tmp_path_factory.mktemp("outer")
    git("init", outer)
    git("clone", "--depth", "1", Path.cwd().as_uri(), outer / "tree")
    monkeypatch.chdir(outer / "tree")
    if kind == "archive":
        shutil.rmtree(".git")
    write({"build/ignored.py": "import os\n"})
    subprocess.run(["chown", "-R", "nobody", "."], check=True)
    for words in (["mypy"], ["flake8"], ["clang-tidy", "--scope", "recent"], ["clang-tidy"]):
        done = lint(*words)
        assert done.returncode == 0, done
    write({"deploy/new.py": UNTYPED})
    done = lint("mypy")
    assert done.returncode == 1 and "deploy/new.py" in done.stdout and "old.py" not in done.stdout, done
