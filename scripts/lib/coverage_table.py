"""Sums an LCOV file by crate, without tests, fakes and examples: coverage_table.py LCOV_FILE UNCOVERED_FILE."""
import re
import sys
from collections import Counter
from pathlib import Path

TEST_FILE = re.compile(r"/(\w+_)?(tests|testing)(/|\.rs$)")
# Clippy demands that such a module is the last item of its file.
TEST_MODULE = re.compile(r"^#\[cfg\(test\)\]\n(pub\S* )?mod \w+ \{", re.MULTILINE)


def counts_by_line(path: Path, record: str) -> dict[int, int]:
    last_line = TEST_MODULE.split(path.read_text())[0].count("\n")
    counts = re.findall(r"^DA:(\d+),(\d+)", record, re.MULTILINE)
    return {int(line): int(count) for line, count in counts if int(line) <= last_line}


def main(lcov: Path, uncovered_file: Path) -> None:
    lines: Counter[str] = Counter()
    covered: Counter[str] = Counter()
    uncovered = []
    for record in lcov.read_text().split("SF:")[1:]:
        path = Path(record.partition("\n")[0]).resolve()
        name = str(path.relative_to(Path("crates").resolve()))
        if "/src/" not in name or TEST_FILE.search(name):
            continue
        counts = counts_by_line(path, record)
        missed = [str(line) for line, count in counts.items() if count == 0]
        crate = name.partition("/src/")[0]
        lines[crate] += len(counts)
        covered[crate] += len(counts) - len(missed)
        if missed:
            uncovered.append(f"{len(missed)} of {len(counts)} crates/{name}: {' '.join(missed)}\n")
    uncovered_file.write_text("".join(uncovered))
    print("| Crate | Lines | Covered |\n|---|---|---|")
    for crate, count in sorted(lines.items()):
        print(f"| `{crate}` | {count:,} | {100 * covered[crate] / count:.1f} % |")
    print(f"| all | {lines.total():,} | {100 * covered.total() / lines.total():.1f} % |")


if __name__ == "__main__":
    main(Path(sys.argv[1]), Path(sys.argv[2]))
