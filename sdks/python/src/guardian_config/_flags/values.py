"""The values that rules compute with, and how operators convert them.

A value is None, a bool, a float, a str, a list or a dict, and never a subclass. Lists and dicts may be the caller's
own, so whoever takes an item out of one passes it through `rule_value`, and nobody changes them.
"""

import math
from collections.abc import Callable, Mapping
from datetime import date
from decimal import Decimal
from typing import Any
from uuid import UUID

type Context = Mapping[str, Any]
type Rule = Callable[[Context], Any]

#: Unicode's White_Space. Python's own idea of it has four more control characters.
WHITE_SPACE = (
    "\t\n\v\f\r \x85\xa0\u1680\u2000\u2001\u2002\u2003\u2004\u2005\u2006\u2007\u2008\u2009\u200a"
    "\u2028\u2029\u202f\u205f\u3000"
)
PLAIN_TYPES = frozenset({type(None), bool, float, str, list, dict})


class RuleError(Exception):
    """A rule has failed. The message quotes no value, because a rule may have secret ones."""


class TargetingKeyError(RuleError):
    """A rule has read a targeting key that is no string."""


def targeting_key(context: Context) -> str | None:
    """Rules read the targeting key only through this, so no other evaluation fails because of it."""
    user = context.get("targetingKey")
    if type(user) is str or user is None or type(user := rule_value(user)) is str:
        return user
    # The server refuses it too. Otherwise a split would give all such users the default variant without a sign.
    raise TargetingKeyError("targetingKey must be a string")


def rule_value(value: Any) -> Any:
    """Give one of Python's values its form in JSON. One that has none stays as it is, and equals nothing."""
    kind = type(value)
    if kind is int:
        return float(value)
    if kind in PLAIN_TYPES:
        return value
    if isinstance(value, str):
        return str.__str__(value)  # The plain text of a subclass, such as an enum.
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, (int, float, Decimal)):
        return float(value)
    if isinstance(value, (list, tuple)):
        return list(value)
    return dict(value) if isinstance(value, Mapping) else value


def parse_number(text: str) -> float | None:
    if not text.isascii() or text != text.strip():
        return None
    try:
        value = float(text)
    except ValueError:
        return None
    return None if math.isnan(value) and text[0] in "+-" else value


def number(value: Any) -> float:
    """Return the number of an operand in arithmetic. A string that is not a number counts as zero."""
    if type(value) is float:
        return value
    if type(value) is not str:
        raise wrong_type("a number", value)
    parsed = parse_number(value)
    return 0.0 if parsed is None else parsed


def truncate(value: float) -> int:
    """Drop the fraction. What does not fit into 64 bits becomes the lowest integer."""
    return int(value) if abs(value) < 2**63 else -(2**63)


def text(value: Any) -> str:
    """Return the text of an operand. None is the empty string, and a number has no exponent."""
    if type(value) is str:
        return value
    if value is None:
        return ""
    if type(value) is not float:
        raise wrong_type("a string or a number", value)
    if math.isinf(value):
        return "+Inf" if value > 0 else "-Inf"
    digits = repr(value)
    if "e" in digits or math.isnan(value):
        digits = format(Decimal(digits), "f")
    return digits.removesuffix(".0")


def is_equal(a: Any, b: Any) -> bool:
    """None equals only itself, and lists and dicts equal nothing."""
    kind = type(a)
    if kind is type(b) and (kind is str or kind is float):
        return a == b  # type: ignore[no-any-return]
    if a is None or b is None:
        return a is b
    return _comparable(a) == _comparable(b)


def is_identical(a: Any, b: Any) -> bool:
    return type(a) is type(b) and is_equal(a, b)


def is_less(a: Any, b: Any) -> bool:
    """Two strings are ordered as text, and anything else as numbers."""
    kind = type(a)
    if kind is type(b) and (kind is float or kind is str):
        return a < b  # type: ignore[no-any-return]
    return _comparable(a) < _comparable(b)


def wrong_type(wanted: str, got: Any) -> RuleError:
    if got is None:
        return RuleError(f"the rule needs {wanted}, but got null; is a member missing from the context?")
    return RuleError(f"the rule needs {wanted}, but got {type(got).__name__}")


def _comparable(value: Any) -> float:
    """NaN stands for what is no number, because every comparison with it is false."""
    if type(value) is float:
        return value
    if type(value) is not str:
        return float(value or 0) if value is None or type(value) is bool else math.nan
    if not value.strip(WHITE_SPACE):
        return 0.0
    parsed = parse_number(value)
    # The word "inf" is a number here, but digits that overflow are none.
    return math.nan if parsed is None or (math.isinf(parsed) and any(map(str.isdigit, value))) else parsed
