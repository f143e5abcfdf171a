"""Finds the names that a C file declares at file scope, and the names that it mentions, without a preprocessor."""

import re
from dataclasses import dataclass, field

COMMENT_OR_LITERAL = re.compile(r'''/\*.*?\*/|//[^\n]*|"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*\'''', re.S)
DIRECTIVE = re.compile(r"^[ \t]*#(?:.*\\\n)*.*", re.M)
INCLUDE = re.compile(r'^[ \t]*#[ \t]*include[ \t]*(["<])([^">]+)', re.M)
DEFINE = re.compile(r"^[ \t]*#[ \t]*define[ \t]+(\w+)", re.M)
CONTEXT_DIRECTIVE = re.compile(r"^[ \t]*#[ \t]*(?:if|undef|pragma)", re.M)
FORMATTED_BODY = re.compile(r"^\{\n(?:[^}\n].*\n|\n)*\}$", re.M)  # only a shortcut; the parser skips other bodies itself
IDENTIFIER = re.compile(r"\b[A-Za-z_]\w*")
TOKEN = re.compile(r"\w+|[][(){};,=*]")
TAG = re.compile(r"\b(?:struct|union|enum)\s+(\w+)\s*\{")
ENUM = re.compile(r"\benum\s*\w*\s*\{([^}]*)\}")
ENUMERATOR = re.compile(r"(?:^|,)\s*([A-Za-z_]\w*)\s*(?=[,=]|$)")
# "(*name)(", or a name whose type may be a typedef of a function, such as "tftp_tell_cb *name".
FUNCTION_POINTER = re.compile(r"\(\*(?:const )?(\w+)\)\s*\(|[(,;{]\s*[a-z]+_\w+(?<!_t)\s+\*?(?:const )?(\w+)\s*(?=[,)=;])")
NOT_DECLARATORS = {"__attribute__", "__asm__", "_Alignas", "alignas", "_Atomic", "_Static_assert", "static_assert"}


@dataclass
class Names:
    includes: list[str] = field(default_factory=list)
    system_includes: list[str] = field(default_factory=list)
    macros: set[str] = field(default_factory=set)
    private: set[str] = field(default_factory=set)  # without external linkage; a tag is written "tag NAME"
    external: set[str] = field(default_factory=set)
    exported: set[str] = field(default_factory=set)  # the external functions and variables that it defines
    values: set[str] = field(default_factory=set)  # what a local variable must not shadow: variables, types and enumerators
    function_pointers: set[str] = field(default_factory=set)  # these must not shadow a function either
    mentioned: set[str] = field(default_factory=set)
    depends_on_context: bool = False  # it tests macros, or changes how headers or later files are compiled


def closing(tokens: list[str], start: int) -> int:
    """The index of the bracket that closes the one at start."""
    depth = 0
    for index in range(start, len(tokens)):
        depth += (tokens[index] in "([{") - (tokens[index] in ")]}")
        if depth == 0:
            return index
    return len(tokens)


def read_declarations(tokens: list[str], names: Names) -> None:
    private = extern = initializer = False
    index = 0
    while index < len(tokens) - 2:
        before, token, after = tokens[index - 1], tokens[index], tokens[index + 1]
        if token == ";" or (token == "{" and before == ")" and not initializer):
            private = extern = initializer = False
        if token in ("static", "typedef"):
            private = True
        elif token == "extern":
            extern = True
        elif token in "=,":
            initializer = token == "="
        elif token in "([{":
            if initializer or token != "(" or after != "*":  # the declarator of a pointer is inside its parentheses
                index = closing(tokens, index)
        elif initializer or token in NOT_DECLARATORS or before in ("struct", "union", "enum") or not IDENTIFIER.match(token):
            pass
        elif token.isupper() and after == "(" and before in (";", "}", ")", "static"):
            # A macro such as LIST_HEAD(name, type) can declare any of its arguments, or names made from them.
            arguments = tokens[index + 2:closing(tokens, index + 1)]
            if arguments:
                names.private.update((f"{token}({arguments[0]})", f"tag {arguments[0]}", arguments[0]))
        elif after in "()[=,;" or after == "__attribute__":
            if after != "(" or tokens[index + 2] != "*":
                (names.private if private else names.external).add(token)
                if after != "(":
                    names.values.add(token)
                if not private and not extern and (after != "(" or tokens[closing(tokens, index + 1):][1:2] == ["{"]):
                    names.exported.add(token)
        index += 1


def scan(text: str) -> Names:
    names = Names()
    for quote, path in INCLUDE.findall(text):
        (names.includes if quote == '"' else names.system_includes).append(path)
        if path.endswith(".pb-c.h"):
            names.system_includes.append("protobuf-c/protobuf-c.h")
    code = COMMENT_OR_LITERAL.sub(" ", text)
    directives = "\n".join(DIRECTIVE.findall(code))
    names.macros = set(DEFINE.findall(directives))
    names.depends_on_context = bool(CONTEXT_DIRECTIVE.search(directives)) or 0 <= directives.find("#define") < directives.rfind("#include")
    names.mentioned = set(IDENTIFIER.findall(code))
    names.function_pointers = {plain or typed for plain, typed in FUNCTION_POINTER.findall(code)}
    outline = FORMATTED_BODY.sub("{}", DIRECTIVE.sub("", code))
    names.private.update(f"tag {tag}" for tag in TAG.findall(outline))
    for body in ENUM.findall(outline):
        names.values.update(ENUMERATOR.findall(body))
    names.private |= names.values
    read_declarations([*TOKEN.findall(outline), ";", ";"], names)
    return names
