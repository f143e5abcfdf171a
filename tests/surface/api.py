#!/usr/bin/python3
"""Prints what clients of the HTTP API rely on, one fact per line. tests/surface/surface compares these lines with those of the previous release.

  tests/surface/api.py PRINT_OPENAPI    the program that prints a build's OpenAPI document
"""

import json
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]


def resolved(schema: Json, schemas: Json) -> Json:
    return dict(schemas[schema["$ref"].rpartition("/")[2]]) if "$ref" in schema else schema


def input_facts(name: str, schema: Json, is_required: bool, schemas: Json) -> Iterator[str]:
    """The members of nested objects are fields of messages, which the surface lists anyway."""
    schema = resolved(schema, schemas)
    items = f" of {resolved(schema['items'], schemas)['type']}" if "items" in schema else ""
    yield f"{name} is {schema['type']}{items}"
    yield from (f"{name} accepts {value}" for value in schema.get("enum", ()))
    if is_required:
        yield f"requires {name}"


def operation_facts(operation: Json, schemas: Json) -> Iterator[str]:
    yield f"role {operation['x-role']}"
    yield from (f"status {status}" for status in operation["responses"] if status != "default")
    for parameter in operation["parameters"]:
        yield from input_facts(f"{parameter['in']} {parameter['name']}", parameter["schema"], parameter["required"], schemas)
    for media_type, content in operation.get("requestBody", {}).get("content", {}).items():
        body = resolved(content["schema"], schemas)
        yield f"takes {media_type}"
        for name, schema in body.get("properties", {}).items():
            yield from input_facts(f"body {name}", schema, name in body.get("required", ()), schemas)


def facts(document: Json) -> Iterator[str]:
    root = document["servers"][0]["url"]
    for path, operations in document["paths"].items():
        for method, operation in operations.items():
            yield from (f"{method.upper()} {root}{path} {fact}" for fact in operation_facts(operation, document["components"]["schemas"]))


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    print("\n".join(facts(json.loads(subprocess.run(sys.argv[1:], stdout=subprocess.PIPE, check=True).stdout))))
