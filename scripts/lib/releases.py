"""This version and the last release, from the table in docs/operations.md. As a program, it prints that commit."""

import re
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = ROOT / "docs/operations.md"
HEADING = "| Release | Commit | Format version |"


def rows() -> list[list[str]]:
    """The cells of the table. The first row is the version of this source, and the second is the last release."""
    _, found, rest = PAGE.read_text().partition(HEADING)
    if not found:
        raise SystemExit(f"{PAGE} has no table that begins with {HEADING}")
    lines = rest.split("\n\n")[0].splitlines()[2:]
    return [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]


def open_version() -> str:
    """The version of this source."""
    return rows()[0][0]


def open_format_version() -> int:
    """The format version of this source."""
    return int(rows()[0][2])


def last_release() -> str:
    """Its commit."""
    commit = rows()[1][1]
    if not re.fullmatch("[0-9a-f]{7,40}", commit):
        raise SystemExit(f"{PAGE}: the second row of the table must have the commit of the last release")
    return commit


def released_file(path: Path) -> str:
    """The text that a file had in the last release."""
    shown = subprocess.run(["git", "show", f"{last_release()}:{path}"], cwd=ROOT, capture_output=True, text=True)
    if shown.returncode != 0:
        raise SystemExit(f"the history lacks {path} of the last release; try git fetch --unshallow\n{shown.stderr}")
    return shown.stdout


if __name__ == "__main__":
    print(last_release())
