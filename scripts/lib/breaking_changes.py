"""Compares openapi.yaml with that of the last release. Takes the path of oasdiff."""

import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from changelog import Break, report
from releases import released_file

DOCUMENT = Path("openapi.yaml")
# Checks that oasdiff does not count as breaking, although a program or a generated client can rely on what is gone.
ALSO_BREAKING = [
    "api-operation-id-removed",
    "api-path-removed-with-deprecation",
    "api-removed-with-deprecation",
    "api-schema-removed",
    "api-security-component-removed",
    "optional-response-header-removed",
    "request-parameter-default-value-changed",
    "request-parameter-removed-with-deprecation",
    "request-property-default-value-changed",
    "request-property-removed-with-deprecation",
    "response-optional-property-removed",
    "response-required-property-removed-with-deprecation",
]
# How the texts of oasdiff name a part: before or after the word for its kind.
PART = re.compile(r"(?:parameter|property|header|schema|scheme) `([^`]+)`|`([^`]+)` (?:request|response)\S* property")
# How they describe a change between two patterns that are lists of words.
WORD_LISTS = re.compile(r"from `\^\(([\w|]+)\)\$` to `\^\(([\w|]+)\)\$`")


def accepts_more_words(change: dict[str, str]) -> bool:
    """oasdiff cannot compare patterns. A parameter that keeps all its words still accepts every earlier request."""
    lists = WORD_LISTS.search(change["text"])
    if lists is None or change["id"] != "request-parameter-pattern-changed":
        return False
    return set(lists[1].split("|")) <= set(lists[2].split("|"))


def named(change: dict[str, str]) -> Break:
    """The name is that of the parameter, property, header or schema. Without one, it is that of the operation."""
    operation = f"{change.get('operation', '')} {change.get('path', '')}".strip()
    part = PART.search(change["text"])
    # A property has a path, such as `items/items/labels/items`.
    name = (part[1] or part[2]).removesuffix("/items").rpartition("/")[2] if part else operation
    return Break(name or change["id"], f"{operation}: {change['text']} [{change['id']}]".removeprefix(": "))


def breaks(oasdiff: str) -> list[Break]:
    """The errors and warnings of oasdiff."""
    with tempfile.TemporaryDirectory() as folder:
        released, levels = Path(folder, "released.yaml"), Path(folder, "levels.txt")
        released.write_text(released_file(DOCUMENT))
        levels.write_text("".join(f"{check} err\n" for check in ALSO_BREAKING))
        options = ["--format=json", "--flatten-allof", "--allow-external-refs=false", f"--severity-levels={levels}"]
        command = [oasdiff, "breaking", str(released), str(DOCUMENT), *options]
        changes = json.loads(subprocess.check_output(command, timeout=300))
        return [named(change) for change in changes if not accepts_more_words(change)]


if __name__ == "__main__":
    sys.exit(report(str(DOCUMENT), breaks(sys.argv[1])))
