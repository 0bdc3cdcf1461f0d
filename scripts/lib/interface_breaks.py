"""Names the breaks that scripts/lib/interfaces/compare has found. Takes the language, and reads its findings.

A name has no package or module, such as `Client.watch`. A type that is gone stands for its members.
"""

import re
import sys
from collections.abc import Callable

from changelog import Break, report

# The findings which say that a whole type, export or resource is gone.
GONE = re.compile(r'removed or changed: ((struct|enum|trait) |"\S+" exports |.*: has the state version)')


def find(pattern: str, line: str) -> re.Match[str]:
    found = re.search(pattern, line)
    if not found:
        raise SystemExit(f"compatibility: {__file__} finds no name in: {line}")
    return found


def without_modules(path: str, separator: str) -> str:
    """The path from its first type on, or else its last word."""
    words = path.split(separator)
    return separator.join(words[next((at for at, word in enumerate(words) if word[:1].isupper()), -1):])


def rust_name(line: str) -> str:
    """An implementation belongs to its type, unless that is foreign. Type arguments are left out."""
    line = re.sub(r"\buse \S+ as |\bimpl .*? for (?=guardian_)", "", line, count=1)
    path = find(r"guardian_\w+(::\w+|<[^(]*?>(?=::))+", line)[0]
    return without_modules(re.sub(r"<.*>", "", path), "::")


def go_name(line: str) -> str:
    path = find(r"^- (?:package )?([^:,]+)", line)[1]
    return without_modules(re.sub(r"[(*)]|\[.*\]", "", path.rpartition("/")[2]), ".")


def python_name(line: str) -> str:
    return without_modules(find(r"^(\S+): ", line)[1], ".")


def node_name(line: str) -> str:
    found = find(r': (?:"\S+" exports (?:the value )?|new |typeof )?([\w$]+)(?:(?:<[^(]*?>)?(\.[\w$@]+))?', line)
    return found[1] + (found[2] or "")


def provider_name(line: str) -> str:
    found = find(r": (?:resource |data |The )?(\w+)[^:]*: (?:has the state|The import id|`?([\w.]+))", line)
    return f"{found[1]}.{found[2]}" if found[2] else found[1]


def java_breaks(lines: list[str]) -> list[Break]:
    """japicmp prints a class, and its members indented. After three characters, `!` or `*` marks a break."""
    breaks = []
    for head, *body in (block.splitlines() for block in re.findall(r"(?m)^\S{3}[!*] .*(?:\n\t.*)*", "\n".join(lines))):
        owner = without_modules(find(r"guardian\.[\w.$]+", head)[0], ".").replace("$", ".")
        is_gone = head.startswith("---")
        marked = [line.strip() for line in body if re.match(r"\t\S{3}[!*] ", line) and not is_gone]
        if not marked or "(<- " in head:
            breaks.append(Break(owner, head))
        for line in marked:
            member = re.search(r"METHOD: .*? ([\w$]+)\((?![-+]\))|FIELD: .* ([\w$]+)$", line)
            breaks.append(Break(f"{owner}.{member[1] or member[2]}" if member else owner, line))
    return breaks


NAMERS: dict[str, Callable[[str], str]] = {
    "rust": rust_name, "go": go_name, "python": python_name, "node": node_name, "provider": provider_name}


def named(language: str, lines: list[str]) -> list[Break]:
    breaks = java_breaks(lines) if language == "java" else [Break(NAMERS[language](line), line) for line in lines]
    gone = {one.name for one in breaks if GONE.match(one.detail)}
    return [Break(owner if (owner := re.split(r"::|\.", name)[0]) in gone else name, detail) for name, detail in breaks]


if __name__ == "__main__":
    what = "the provider" if sys.argv[1] == "provider" else f"the SDK for {sys.argv[1]}"
    sys.exit(report(what, named(sys.argv[1], sys.stdin.read().splitlines())))
