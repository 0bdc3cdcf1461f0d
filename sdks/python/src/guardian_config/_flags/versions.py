"""The operator `sem_ver`: Semantic Versioning 2.0.0, with an optional `v`, and with the short forms `1` and `1.2`."""

import math
import operator
import re
from collections.abc import Callable
from typing import Any

from .values import text

#: It sorts by precedence. A number may have any length, so it stands as its length and its digits.
type Version = tuple[Any, ...]

NUMBER = "0|[1-9][0-9]*+"
WORDS = r"[0-9A-Za-z-]++(?:\.[0-9A-Za-z-]++)*+"
VERSION = re.compile(rf"[vV]?({NUMBER})(?:\.({NUMBER})(?:\.({NUMBER})(?:-({WORDS}))?(?:\+{WORDS})?)?)?")
COMPARISONS: dict[str, Callable[[Version, Version], bool]] = {
    "=": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
    "^": lambda a, b: a[:2] == b[:2],
    "~": lambda a, b: a[:4] == b[:4],
}


def compare_versions(a: Any, comparison: Any, b: Any) -> bool | None:
    """Return None if an operand is no version, or the comparison is unknown."""
    return version_test(comparison, b)(a)


def version_test(comparison: Any, b: Any) -> Callable[[Any], bool | None]:
    """Prepare `compare_versions` for its first operand."""
    compare = COMPARISONS.get(comparison) if type(comparison) is str else None
    second = _parse(b)
    if compare is None or second is None:
        return lambda a: None
    return lambda a: compare(first, second) if (first := _parse(a)) else None


def _parse(value: Any) -> Version | None:
    # A number counts with its text, unless flagd would write it with an exponent.
    if type(value) is float and (value == 0 or 1e-4 <= value < 1e6):
        value = text(value)
    if type(value) is not str or not (match := VERSION.fullmatch(value)):
        return None
    major, minor, patch, _ = match.groups("0")
    numbers = len(major), major, len(minor), minor, len(patch), patch
    if match[4] is None:
        return *numbers, True

    words = match[4].split(".")
    if any(len(word) > 1 and word[0] == "0" and word.isdigit() for word in words):
        return None
    return *numbers, False, [(len(word) if word.isdigit() else math.inf, word) for word in words]
