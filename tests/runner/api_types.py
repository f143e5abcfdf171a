"""Turns the OpenAPI document into TypeScript declarations, against which the web page's scripts are checked."""

import json
import re
from collections.abc import Iterator
from typing import Any

Schema = dict[str, Any]

SCALARS = {"string": "string", "integer": "number", "number": "number", "boolean": "boolean"}
# A placeholder also matches slashes, so a path with further segments is excluded. A path that is only known at run time has the reply `any`.
REPLY = """
type BodyOf<R, M, P> = R extends [M, infer Pattern extends string, infer Body]
    ? P extends `${Pattern}/${string}` ? never : P extends Pattern ? Body : never : never;
type OrAny<T> = [T] extends [never] ? any : T;
type Reply<M, P> = OrAny<BodyOf<Route, M, P extends `${infer Path}?${string}` ? Path : P>>;"""


def type_of(schema: Schema) -> str:
    """No member is optional, and none may be read that is not described: the check is about names."""
    if "$ref" in schema:
        return str(schema["$ref"]).rpartition("/")[2]
    if "enum" in schema:
        return " | ".join(map(json.dumps, schema["enum"]))
    if schema["type"] == "array":
        return f"({type_of(schema['items'])})[]"
    if "properties" in schema:
        return "{" + " ".join(f"{json.dumps(name)}: {type_of(member)};" for name, member in schema["properties"].items()) + "}"
    return SCALARS.get(schema["type"], "Record<string, unknown>")


def routes(document: Schema) -> Iterator[str]:
    for path, operations in document["paths"].items():
        pattern = re.sub(r"\{\w+\}", "${string}", path)
        for method, operation in operations.items():
            success = next(response for status, response in operation["responses"].items() if status != "default")
            for content in success["content"].values():
                yield f'| ["{method.upper()}", `{pattern}`, {type_of(content["schema"])}]'


def declarations(document: Schema) -> str:
    """Api.NAME for each schema, and Api.Reply<METHOD, PATH>."""
    interfaces = [f"interface {name} {type_of(schema)}" for name, schema in document["components"]["schemas"].items()]
    return "\n".join(["declare namespace Api {", *interfaces, "type Route =", *routes(document), REPLY, "}", ""])
