"""deploy/build compiles sources in groups. A program must behave as if each of its files had been compiled alone."""

import os
import subprocess
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parents[3]

# In each program, a() must return 1 and b() must return 2. Compiled as one file, the pair would fail to compile or return something else.
CLASHES = {
    "tentative_variable": ("static int n;\nint a(void) { return ++n; }", "static int n;\nint b(void) { return n += 2; }"),
    "second_declarator": ("static int x, *p, n;\nint a(void) { p = &x; return ++n; }", "static int n;\nint b(void) { return n += 2; }"),
    "pointer_to_function": ("static int (*f)(void);\nint a(void) { f = a; return 1; }",
                            "static int (*f)(void);\nint b(void) { return f ? 0 : 2; }"),
    "function": ("static int f(void)\n{\n\treturn 1;\n}\nint a(void) { return f(); }",
                 "static int f(void)\n{\n\treturn 2;\n}\nint b(void) { return f(); }"),
    "hidden_function": ("static int two(void) { return 1; }\nint a(void) { return two(); }", '#include "two.h"\nint b(void) { return two(); }'),
    "hidden_library_function": ("static int toascii(int c) { return c; }\nint a(void) { return toascii(1); }",
                                "#include <ctype.h>\nint b(void) { return (toascii)(130); }"),
    "tag": ("struct s { char c[1]; };\nint a(void) { return sizeof(struct s); }",
            "struct s { char c[2]; };\nint b(void) { return sizeof(struct s); }"),
    "enumerator": ("enum { X, N };\nint a(void) { return N; }", "enum { N = 2 };\nint b(void) { return N; }"),
    "type": ("typedef char t[1];\nint a(void) { return sizeof(t); }", "typedef char t[2];\nint b(void) { return sizeof(t); }"),
    "macro_of_a_header": ('#include "one.h"\nint a(void) { return ONE; }', '#include "text.h"\nint b(void) { return sizeof TEXT(ONE) - 2; }'),
    "macro_of_the_system": ("#include <netdb.h>\nint a(void) { return 1; }",
                            '#include "text.h"\nint b(void) { return sizeof TEXT(NO_DATA) - 6; }'),
    "shadowed_variable": ("static int n = 1;\nint a(void) { return n; }", "int b(void) { int n = 2; return n; }"),
    "shadowed_function": ("static int f(void) { return 1; }\nint a(void) { return f(); }", "int b(void) { int (*f)(void) = 0; return f ? 0 : 2; }"),
    "condition": ('#include "one.h"\nint a(void) { return ONE; }', "#ifndef ONE\n#define ONE 2\n#endif\nint b(void) { return ONE; }"),
}
COMPATIBLE = {
    "other_names": ('#include "one.h"\nstatic int x = ONE;\nint a(void) { return x; }',
                    '#include "one.h"\nstatic int y = ONE + 1; /* not x */\nint b(void) { return y; }'),
    "own_macro": ("#define N 1\nint a(void) { return N; }", "int b(void) { int N = 2; return N; }"),
}
PAIRS = CLASHES | COMPATIBLE
FILES = {
    "one.h": "#define ONE 1",
    "two.h": "int two(void);",
    "text.h": "#define QUOTE(x) #x\n#define TEXT(x) QUOTE(x)",
    "main.c": "int a(void), b(void);\nint two(void) { return 2; }\nint main(void) { return a() != 1 || b() != 2; }",
    # The test replaces clock.c and needs day.c. It must not draw in alarm.c, which needs the rest of clock.c.
    "lib/alarm.c": "int tick(void);\nint ring(void) { return tick(); }",
    "lib/clock.c": "int now(void) { return 0; }\nint tick(void) { return 0; }",
    "lib/day.c": "int now(void);\nint day(void) { return now(); }",
    "tests/fake.c": "int day(void);\nint now(void) { return 7; }\nint main(void) { return day() != 7; }",
    "CMakeLists.txt": f"""cmake_minimum_required(VERSION 3.25)
        project(pairs C)
        set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
        add_compile_options(-Wshadow -Werror -D_GNU_SOURCE -fno-builtin)
        include_directories(.)
        add_library(main OBJECT main.c)
        foreach(name {" ".join(PAIRS)})
          add_executable(${{name}} ${{name}}/a.c ${{name}}/b.c $<TARGET_OBJECTS:main>)
        endforeach()
        add_library(lib STATIC lib/alarm.c lib/clock.c lib/day.c)
        add_executable(fake tests/fake.c)
        target_link_libraries(fake lib)""",
    **{f"{name}/{file}": text for name, pair in PAIRS.items() for file, text in zip(("a.c", "b.c"), pair)},
}


def build(tree):
    """The tree has deploy/ of this one, and its own build/."""
    done = subprocess.run([tree / "deploy/build", "x"], env={**os.environ, "CMAKE_C_COMPILER_LAUNCHER": "", "PXE_TARGET": "all"},
                          text=True, capture_output=True, check=False)
    assert done.returncode == 0, done.stderr


def is_grouped(tree, name):
    return f"{name}/a.c" not in (tree / "build/x/compile_commands.json").read_text()


@pytest.fixture(scope="module")
def tree(tmp_path_factory):
    top = tmp_path_factory.mktemp("tree")
    for path, text in FILES.items():
        (top / path).parent.mkdir(exist_ok=True)
        (top / path).write_text(text + "\n")
    (top / "deploy").mkdir()
    for name in ("build", "progress", "grouping"):
        (top / "deploy" / name).symlink_to(ROOT / "deploy" / name)
    build(top)
    return top


@pytest.mark.parametrize("name", PAIRS)
def test_files_share_a_group_unless_their_names_clash(tree, name):
    assert subprocess.run([tree / "build/x" / name], check=False).returncode == 0
    assert is_grouped(tree, name) == (name in COMPATIBLE)


def test_a_test_can_replace_a_file_of_a_library(tree):
    assert subprocess.run([tree / "build/x/fake"], check=False).returncode == 0


def test_an_edit_that_adds_a_clash_splits_the_group(tree):
    (tree / "other_names/b.c").write_text("static int x;\nint b(void) { return x += 2; }\n")
    build(tree)
    assert subprocess.run([tree / "build/x/other_names"], check=False).returncode == 0
