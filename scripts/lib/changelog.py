"""The one way to excuse a break of the last release: an item under `### Breaking changes` in CHANGELOG.md.

The item is in the section of this version. It names what is gone in backticks, and then has a sentence that starts with
`**Upgrade:**`. Names after that word excuse nothing, because they say what to use instead.
"""

import re
import sys
from collections.abc import Iterable
from itertools import groupby
from typing import NamedTuple

from releases import ROOT, last_release, open_version

SUBSECTION, UPGRADE = "### Breaking changes", "**Upgrade:**"


class Break(NamedTuple):
    # What the changelog must have in backticks.
    name: str
    detail: str


def excused_names(changelog: str, version: str) -> set[str]:
    section = re.search(rf"(?ms)^## {re.escape(version)}(?: - [^\n]+)?$(.*?)(?=^## |\Z)", changelog)
    subsection = section and re.search(rf"(?ms)^{SUBSECTION}$(.*?)(?=^### |\Z)", section[1])
    if not subsection:
        return set()

    names = set()
    # An item continues in indented lines.
    for item in re.findall(r"(?m)^- .*(?:\n+ .*)*", subsection[1]):
        gone, _, step = " ".join(item.split()).partition(UPGRADE)
        if step:
            names.update(re.findall(r"`([^`]+)`", gone))
    return names


def complaint(breaks: Iterable[Break], changelog: str, version: str) -> list[str]:
    """The lines that say what to write. There are none if every break is excused."""
    excused, lines = excused_names(changelog, version), []
    for name, of_name in groupby(sorted(set(breaks)), key=lambda one: one.name):
        if name not in excused:
            lines += [f"  `{name}`", *(f"      {one.detail}" for one in of_name)]
    advice = (f"Undo each break, or write its name as shown into an item under `## {version}`, `{SUBSECTION}` of "
              f"CHANGELOG.md, before a sentence that starts with {UPGRADE}")
    return [*lines, advice] if lines else []


def report(what: str, breaks: list[Break]) -> int:
    """Prints the result of a check, and returns its exit status."""
    if lines := complaint(breaks, (ROOT / "CHANGELOG.md").read_text(), open_version()):
        print(f"compatibility: {what} breaks programs of {last_release()}:", *lines, sep="\n", file=sys.stderr)
        return 1
    names = {one.name for one in breaks}
    print(f"compatibility: {what} keeps programs of {last_release()} working; the changelog excuses {len(names)} names")
    return 0
