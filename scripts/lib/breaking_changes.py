"""Compares openapi.yaml with the document of each release, and fails on a breaking change that is not an exception.

Takes the path of oasdiff. The exceptions are in tests/compatibility/openapi.toml.
"""

import json
import re
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path
from typing import Any

from releases import releases

RULES = Path("tests/compatibility/openapi.toml")
Table = dict[str, Any]


def released_document(commit: str, renamed: dict[str, str]) -> str:
    """The document of a release, with the current names of its schemas, so that oasdiff compares their contents."""
    shown = subprocess.run(["git", "show", f"{commit}:openapi.yaml"], capture_output=True, text=True, timeout=60)
    if shown.returncode != 0:
        sys.exit(f"compatibility: the history lacks the release {commit}; try git fetch --unshallow\n{shown.stderr}")
    text = shown.stdout
    for old, new in renamed.items():
        text = re.sub(rf"(?m)(?<=#/components/schemas/){old}\b|(?<=^    ){old}(?=:$)", new, text)
    return text


def breaking_changes(oasdiff: str, document: str, also_breaking: list[str]) -> list[Table]:
    """The errors and warnings of oasdiff."""
    with tempfile.TemporaryDirectory() as folder:
        released, levels = Path(folder, "released.yaml"), Path(folder, "levels.txt")
        released.write_text(document)
        levels.write_text("".join(f"{check} err\n" for check in also_breaking))
        options = ["--format=json", "--flatten-allof", "--allow-external-refs=false", f"--severity-levels={levels}"]
        command = [oasdiff, "breaking", str(released), "openapi.yaml", *options]
        changes: list[Table] = json.loads(subprocess.check_output(command, timeout=300))
    return changes


def excuses(exception: Table, change: Table) -> bool:
    return (
        change["id"] in exception["checks"]
        and re.search(exception["text"], change["text"]) is not None
        and ("operations" not in exception or change.get("operationId") in exception["operations"])
    )


def faults(changes: list[Table], exceptions: list[Table]) -> list[str]:
    """The changes without an exception, and the exceptions without a change."""
    found = [
        f"{change.get('operation', '')} {change.get('path', '')}: {change['text']} [{change['id']}]".strip()
        for change in changes
        if not any(excuses(exception, change) for exception in exceptions)
    ]
    return found + [
        f"this exception matches no change; delete it: {exception['why']}"
        for exception in exceptions
        if not any(excuses(exception, change) for change in changes)
    ]


def main(oasdiff: str) -> int:
    rules, status = tomllib.loads(RULES.read_text()), 0
    commits = [release.commit for release in releases()]
    if unknown := rules["releases"].keys() - commits:
        sys.exit(f"compatibility: {RULES} has exceptions for commits that are no release: {sorted(unknown)}")
    for commit in commits:
        release = rules["releases"].get(commit, {})
        document = released_document(commit, release.get("renamed_schemas", {}))
        changes = breaking_changes(oasdiff, document, rules["also_breaking"])
        if found := faults(changes, release.get("exceptions", [])):
            print(f"compatibility: openapi.yaml breaks {commit} (see {RULES}):", *found, sep="\n  ", file=sys.stderr)
            status = 1
        else:
            print(f"compatibility: openapi.yaml keeps the contract of {commit}, with {len(changes)} excepted changes")
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]))
