"""Checks that the context of `docker build` has every file that the program's sources include.

Run it in the root folder of the project. It understands only what the ignore file uses: `*`, then `!PATH` lines.
"""

import os
import re
import sys
from pathlib import Path

IGNORE = Path("deploy/Dockerfile.dockerignore")


def included(source: Path) -> list[Path]:
    """The files that a source file includes outside its tests, which stand at its end."""
    code = source.read_text(encoding="utf-8").partition("#[cfg(test)]\nmod tests {")[0]
    names = re.findall(r'include_(?:str|bytes)!\(\s*"([^"]+)"', code)
    return [Path(os.path.normpath(source.parent / name)) for name in names]


def main() -> None:
    lines = IGNORE.read_text(encoding="utf-8").splitlines()
    context = [line[1:] for line in lines if line.startswith("!")]
    sources = [
        path
        for path in sorted(Path("crates").rglob("*.rs"))
        if "src" in path.parts and "tests" not in path.with_suffix("").parts
    ]
    faults = [
        f"{IGNORE} excludes {path}, which {source} includes"
        for source in sources
        for path in included(source)
        if not any(path.is_relative_to(kept) for kept in context)
    ]
    if faults:
        sys.exit("\n".join(faults))


if __name__ == "__main__":
    main()
