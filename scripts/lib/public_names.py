"""Checks the list of commands, flags, settings and metrics: it equals what the program has, and it only grows.

Takes the path of the program, and `--update` to add new names to the list. Commands and flags come from `--help`.
Settings and metrics come from their reference pages, which tests compare with the program.
"""

import re
import subprocess
import sys
from itertools import groupby
from pathlib import Path

LIST = Path("tests/compatibility/names.txt")
HEADER = """\
# Every command with its flags, every setting, and every metric with its type and labels.
# This list only grows. `scripts/compatibility --update` adds to it.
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


def ever_listed() -> set[Name]:
    """The names in all committed versions of the list."""
    commits = output("git", "log", "--format=%H", "--diff-filter=AM", "--", str(LIST)).split()
    return {name for commit in commits for name in parse(output("git", "show", f"{commit}:{LIST}"))}


def main(program: str, update: bool) -> int:
    present = commands(program)
    present |= settings(Path("docs/configuration.md").read_text()) | metrics(Path("docs/metrics.md").read_text())
    listed = parse(LIST.read_text())
    if update:
        listed |= present
        LIST.write_text(HEADER + "".join(f"{line}\n" for line in lines(listed)))
    faults = {
        "the program must keep these names": listed - present,
        f"{LIST} must keep these names": ever_listed() - listed,
        f"{LIST} lacks these names; run scripts/compatibility --update": present - listed,
    }
    for fault, names in faults.items():
        if names:
            print(f"compatibility: {fault}:", *lines(names), sep="\n  ", file=sys.stderr)
    if any(faults.values()):
        return 1
    print(f"compatibility: the program has all {len(lines(listed))} listed commands, settings and metrics")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], "--update" in sys.argv[2:]))
