"""Checks that the list of commands, flags, settings and metrics is current, and compares it with the last release's.

Takes the path of the program, and `--update` to write the list. Commands and flags come from `--help`.
Settings and metrics come from their reference pages, which tests compare with the program.
"""

import re
import subprocess
import sys
from itertools import groupby
from pathlib import Path

from changelog import Break, report
from releases import released_file

LIST = Path("tests/compatibility/names.txt")
HEADER = """\
# Every command with its flags, every setting, and every metric with its type and labels.
# `scripts/compatibility --update` writes this list. The next version is compared with it.
"""
# An item such as `command guardian get`, and one of its parts such as `--output`. The empty part is the item itself.
Name = tuple[str, str]


def output(*command: str) -> str:
    return subprocess.check_output(command, text=True, timeout=60)


def commands(program: str, words: tuple[str, ...] = ()) -> set[Name]:
    """The command with its flags, and all commands below it."""
    text, item = output(program, *words, "--help"), " ".join(("command guardian", *words))
    flags = re.findall(r"(?m)^(?:  (-\w), |      )(--[a-z][a-z0-9-]*)", text)
    parts = {"", *(flag for both in flags for flag in both)}
    names = {(item, part) for part in parts - {"-h", "--help"}}
    if re.search(r"(?m)^Usage: .*[<\[]COMMAND[>\]]$", text):
        for word in set(re.findall(r"(?m)^  ([a-z][a-z0-9-]*)(?: |$)", text)) - {"help", "guardian"}:
            names |= commands(program, (*words, word))
    return names


def rows(page: str) -> list[list[str]]:
    """The rows of a page's tables that begin with a name in backticks."""
    return [line.removeprefix("| `").split(" | ") for line in page.splitlines() if line.startswith("| `")]


def settings(page: str) -> set[Name]:
    return {(f"setting {row[0].rstrip('`')}", "") for row in rows(page)}


def metrics(page: str) -> set[Name]:
    """Each metric with its type, its labels, and the listed values of these labels."""
    names = set()
    for name, kind, labels, *_ in rows(page):
        parts = ["", kind]
        for label, values in re.findall(r"`(\w+)`(?:: ([^;]+))?", labels):
            parts += [f"{label}=", *(f"{label}={value}" for value in values.split(", "))]
        names |= {(f"metric {name.rstrip('`')}", part) for part in parts}
    return names


def parse(text: str) -> set[Name]:
    lines = (line.partition(":") for line in text.splitlines() if line and not line.startswith("#"))
    return {(item, part) for item, _, parts in lines for part in ["", *parts.split()]}


def lines(names: set[Name]) -> list[str]:
    items = groupby(sorted(names), key=lambda name: name[0])
    return [f"{item}: {' '.join(part for _, part in parts if part)}".rstrip(": ") for item, parts in items]


def breaks(released: set[Name], present: set[Name]) -> list[Break]:
    """A flag is named with its command, unless no command has it any more. A label counts as its metric."""
    found, parts = [], {part for _, part in present}
    for item, part in released - present:
        kind, _, name = item.partition(" ")
        if (item, "") not in present:
            found.append(Break(name, f"the {kind} is gone"))
        elif kind == "command":
            found.append(Break(f"{name} {part}" if part in parts else part, "the flag is gone"))
        else:
            found.append(Break(name, f"the {kind} has lost {part}"))
    return found


def main(program: str, update: bool) -> int:
    present = commands(program)
    present |= settings(Path("docs/configuration.md").read_text()) | metrics(Path("docs/metrics.md").read_text())
    if update:
        LIST.write_text(HEADER + "".join(f"{line}\n" for line in lines(present)))

    status = report("the list of commands, settings and metrics", breaks(parse(released_file(LIST)), present))
    if differing := present ^ parse(LIST.read_text()):
        print(f"compatibility: {LIST} differs from the program in these names; run scripts/compatibility --update:",
              *lines(differing), sep="\n  ", file=sys.stderr)
        return 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], "--update" in sys.argv[2:]))
