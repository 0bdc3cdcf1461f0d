"""Compiles targeting rules to functions of the context, in which every number is a float.

Buckets and versions come from flagd's evaluator. Its JsonLogic library converts operands as JavaScript does, also in
`if`, `and` and `or`, which it does not let us replace. So those operators are here, as the server defines them.
A failure is a `ValueError` that quotes no value, because a rule may have secret ones.
"""

import math
import operator
import re
from collections.abc import Callable, Mapping
from datetime import date
from decimal import Decimal
from functools import partial, reduce
from itertools import pairwise
from typing import Any
from uuid import UUID

from openfeature.contrib.tools.flagd.core.targeting import custom_ops as flagd

Rule = Callable[[dict[str, Any]], Any]


def rule_value(value: Any) -> Any:
    if isinstance(value, Mapping):
        return {name: rule_value(field) for name, field in value.items()}
    if isinstance(value, (list, tuple)):
        return [rule_value(item) for item in value]
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, UUID):
        return str(value)
    if isinstance(value, str):
        return str.__str__(value)  # The plain text of a subclass, such as an enum.
    return float(value) if isinstance(value, (int, float, Decimal)) and not isinstance(value, bool) else value


def variant_name(result: Any) -> str:
    return str(result).lower() if isinstance(result, bool) else _text(result)


def compile_rule(source: Any) -> Rule:
    if _is_constant(source):
        constant = rule_value(source)
        return lambda data: constant
    if isinstance(source, list):
        items = [compile_rule(item) for item in source]
        return lambda data: [item(data) for item in items]
    [(name, given)] = source.items()
    if name in ("if", "and", "or"):
        parts = [compile_rule(part) for part in given]
        return partial(_branch, parts) if name == "if" else partial(_junction, name == "or", parts)
    operands = compile_rule(given)
    if name in READERS:
        return lambda data: READERS[name](data, operands(data))
    if name in FUNCTIONS:
        return lambda data: FUNCTIONS[name](*_listed(operands(data)))
    raise ValueError("the rule has an operator that this release of the SDK does not know")


def _is_constant(source: Any) -> bool:
    return all(map(_is_constant, source)) if isinstance(source, list) else not isinstance(source, dict)


def _listed(value: Any) -> list[Any]:
    return value if isinstance(value, list) else [value]


def _branch(parts: list[Rule], data: dict[str, Any]) -> Any:
    for at in range(0, len(parts) - 1, 2):
        if parts[at](data):
            return parts[at + 1](data)
    return parts[-1](data) if len(parts) % 2 else None


def _junction(decisive: bool, parts: list[Rule], data: dict[str, Any]) -> Any:
    value = None
    for part in parts:
        if bool(value := part(data)) == decisive:
            break
    return value


def _parse_number(text: str, otherwise: float) -> float:
    try:
        return float(text) if text.isascii() and text == text.strip() else otherwise
    except ValueError:
        return otherwise


def _number(value: Any) -> float:
    if isinstance(value, str):
        return _parse_number(value, 0.0)
    if not isinstance(value, float):
        raise ValueError(f"an operator needs a number, but got {type(value).__name__}")
    return value


def _text(value: Any) -> str:
    if isinstance(value, float):
        return format(Decimal(repr(value)), "f").removesuffix(".0")
    if value is not None and not isinstance(value, str):
        raise ValueError(f"the rule needs a string or a number, but got {type(value).__name__}")
    return value or ""


def _comparable(value: Any) -> float:
    if isinstance(value, str):
        return _parse_number(value, math.nan) if value.strip() else 0.0
    return float(value or 0) if value is None or isinstance(value, (bool, float)) else math.nan


def _are_texts(a: Any, b: Any) -> bool:
    return isinstance(a, str) and isinstance(b, str)


def _less(a: Any, b: Any) -> bool:
    return bool(a < b) if _are_texts(a, b) else _comparable(a) < _comparable(b)


def _equal(a: Any, b: Any) -> bool:
    return bool(a == b) if _are_texts(a, b) else (a is None) == (b is None) and _comparable(a) == _comparable(b)


def _identical(a: Any, b: Any) -> bool:
    return type(a) is type(b) and _equal(a, b)


def _is_in(part: Any, whole: Any) -> bool:
    if isinstance(whole, str):
        if not isinstance(part, str):
            raise ValueError(f'the operator "in" needs a string, but got {type(part).__name__}')
        return part in whole
    return isinstance(whole, list) and any(_matches(part, item) for item in whole)


def _matches(part: Any, item: Any) -> bool:
    if isinstance(item, list):
        low, high, *_ = item
        return _number(low) <= _number(part) <= _number(high)
    if isinstance(part, dict) and isinstance(item, dict):
        raise ValueError('the operator "in" cannot compare objects')
    return _number(item) == part if isinstance(part, float) else _identical(item, part)


def _fold(step: Callable[[float, float], float], first: Any = None, *rest: Any) -> float:
    return reduce(step, map(_number, rest), _number(first))


def _concatenate(*values: Any) -> str:
    joined = "".join(map(_text, values))
    return joined.strip() if len(values) > 1 else joined


def _substring(value: Any, offset: Any, *length: Any) -> str:
    whole, start = _text(value), int(_number(offset))
    if start < 0:
        start += len(whole)
    if not 0 <= start <= len(whole):
        return whole
    count = int(_number(length[0])) if length else len(whole)
    end = (len(whole) if count < 0 else start) + count
    if end < start:
        raise ValueError('the operator "substr" got an end that is before the start')
    return whole[start:end]


def _version(value: Any) -> str | None:
    if isinstance(value, float) and value < 1e6:
        value = _text(value)
    if not isinstance(value, str) or not re.fullmatch(r"[vV]?\d+(\.\d+(\.\S+)?)?", value):
        return None
    try:
        flagd.normalize_version(value)
    except ValueError:
        return None
    return value


def _sem_ver(a: Any, comparison: Any, b: Any) -> bool | None:
    first, second = _version(a), _version(b)
    return flagd.sem_ver({}, first, comparison, second) if first and second else None


def _variable(data: Any, given: Any) -> Any:
    if given is None:
        return None
    path, *default = (given or [""]) if isinstance(given, list) else [_text(given)]
    if not isinstance(path, str):
        raise ValueError('the operator "var" needs a string as its path')
    for step in filter(None, path.split(".")):
        if isinstance(data, list) and step.isdecimal() and int(step) < len(data):
            data = data[int(step)]
        else:
            data = data.get(step) if isinstance(data, dict) else None
    return default[0] if data is None and len(default) == 1 else data


def _missing(data: dict[str, Any], paths: Any) -> list[Any]:
    if not isinstance(paths, (list, str)):
        raise ValueError('the operator "missing" needs a path or an array of paths')
    return [path for path in _listed(paths) if _variable(data, path) is None]


def _missing_some(data: dict[str, Any], given: Any) -> list[Any]:
    needed, paths = int(_number(given[0])), given[1] if isinstance(given[1], list) else []
    missing = _missing(data, paths)
    return missing if len(paths) - len(missing) < needed else []


def _fractional(data: dict[str, Any], given: Any) -> Any:
    """The library refuses a computed weight, and logs an error for each user without a key."""
    operands = _listed(given)
    subject = operands[:1] if operands and not isinstance(operands[0], list) else []
    if subject == [None] or not (subject or data.get("targetingKey")):
        return None
    buckets = []
    for bucket in operands[len(subject) :]:
        if not isinstance(bucket, list) or not bucket or isinstance(bucket[0], (list, dict)):
            return None
        weight = 1.0 if len(bucket) < 2 or bucket[1] is None else bucket[1]
        if not isinstance(weight, float) or not weight.is_integer():
            return None
        buckets.append([bucket[0], max(int(weight), 0)])
    is_valid = 0 < sum(weight for _, weight in buckets) <= flagd.MAX_WEIGHT_SUM
    return flagd.fractional(data, *subject, *buckets) if is_valid else None


READERS: dict[str, Callable[[dict[str, Any], Any], Any]] = {
    "var": _variable,
    "missing": _missing,
    "missing_some": _missing_some,
    "fractional": _fractional,
}
FUNCTIONS: dict[str, Callable[..., Any]] = {
    "!": lambda value=None, *_: not value,
    "!!": lambda value=None, *_: bool(value),
    "==": _equal,
    "!=": lambda a, b: not _equal(a, b),
    "===": _identical,
    "!==": lambda a, b: not _identical(a, b),
    "<": lambda *values: all(_less(a, b) for a, b in pairwise(values)),
    "<=": lambda *values: all(_less(a, b) or _equal(a, b) for a, b in pairwise(values)),
    ">": lambda a, b: _less(b, a),
    ">=": lambda a, b: _less(b, a) or _equal(a, b),
    "in": _is_in,
    "starts_with": lambda a, b: a.startswith(b) if _are_texts(a, b) else None,
    "ends_with": lambda a, b: a.endswith(b) if _are_texts(a, b) else None,
    "sem_ver": _sem_ver,
    "+": lambda *values: 0.0 + _fold(operator.add, *values),
    "-": lambda *values: -_number(values[0]) if len(values) == 1 else _fold(operator.sub, *values),
    "*": partial(_fold, operator.mul),
    "/": partial(_fold, lambda a, b: a / b if b else a * math.copysign(math.inf, b)),
    "%": partial(_fold, lambda a, b: math.fmod(a, b) if b and math.isfinite(a) else math.nan),
    "min": partial(_fold, min),
    "max": partial(_fold, max),
    "cat": _concatenate,
    "substr": _substring,
    "merge": lambda *values: [item for value in values for item in _listed(value)],
}
