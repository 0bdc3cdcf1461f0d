"""The operators whose result depends only on their operands."""

import math
import operator
from collections.abc import Callable
from typing import Any

from .lists import contains
from .values import WHITE_SPACE, RuleError, is_equal, is_identical, is_less, number, text, truncate
from .versions import compare_versions

_ABSENT: Any = object()


def _less(a: Any, b: Any, c: Any = _ABSENT) -> bool:
    return is_less(a, b) and (c is _ABSENT or is_less(b, c))


def _at_most(a: Any, b: Any, c: Any = _ABSENT) -> bool:
    return (is_less(a, b) or is_equal(a, b)) and (c is _ABSENT or _at_most(b, c))


def _fold(step: Callable[[float, float], float]) -> Callable[..., float]:
    def fold(first: Any, *others: Any) -> float:
        result = number(first)
        for other in others:
            result = step(result, number(other))
        return result

    return fold


_sum = _fold(operator.add)
_difference = _fold(operator.sub)


def _concatenate(*values: Any) -> str:
    joined = "".join([text(value) for value in values])
    return joined.strip(WHITE_SPACE) if len(values) > 1 else joined


def _substring(value: Any, offset: Any, length: Any = _ABSENT) -> str:
    """Negative numbers count from the end. A start outside of the string selects the whole string."""
    whole, start = text(value), truncate(number(offset))
    if start < 0:
        start += len(whole)
    if not 0 <= start <= len(whole):
        return whole
    if length is _ABSENT:
        return whole[start:]
    count = truncate(number(length))
    end = (len(whole) if count < 0 else start) + count
    if end < start:
        raise RuleError('the operator "substr" got an end that is before the start')
    return whole[start:end]


def _merge(*values: Any) -> list[Any]:
    return [item for value in values for item in (value if type(value) is list else (value,))]


FUNCTIONS: dict[str, Callable[..., Any]] = {
    "!": lambda value=None, *_: not value,
    "!!": lambda value=None, *_: bool(value),
    "==": is_equal,
    "!=": lambda a, b: not is_equal(a, b),
    "===": is_identical,
    "!==": lambda a, b: not is_identical(a, b),
    "<": _less,
    "<=": _at_most,
    ">": lambda a, b: is_less(b, a),
    ">=": lambda a, b: is_less(b, a) or is_equal(a, b),
    "in": contains,
    "starts_with": lambda a, b: a.startswith(b) if type(a) is str and type(b) is str else None,
    "ends_with": lambda a, b: a.endswith(b) if type(a) is str and type(b) is str else None,
    "sem_ver": compare_versions,
    # A sum is never the negative zero.
    "+": lambda *values: 0.0 + _sum(*values),
    "-": lambda *values: -number(values[0]) if len(values) == 1 else _difference(*values),
    "*": _fold(operator.mul),
    "/": _fold(lambda a, b: a / b if b else a * math.copysign(math.inf, b)),
    "%": _fold(lambda a, b: math.fmod(a, b) if b and math.isfinite(a) else math.nan),
    "min": _fold(min),
    "max": _fold(max),
    "cat": _concatenate,
    "substr": _substring,
    "merge": _merge,
}
