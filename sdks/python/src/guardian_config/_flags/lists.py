"""The operator `in`. A number finds its numerals, such as "007", and a list within the list is a range of numbers."""

from collections.abc import Callable
from typing import Any

from .values import RuleError, is_identical, number, rule_value, wrong_type


def contains(part: Any, whole: Any) -> bool:
    if type(whole) is str:
        if type(part) is not str:
            raise wrong_type("a string", part)
        return part in whole
    if type(whole) is list:
        is_text = type(part) is str
        for item in whole:
            if item == part if is_text and type(item) is str else _matches(part, rule_value(item)):
                return True
    return False


def finder(whole: Any) -> Callable[[Any], bool]:
    """Prepare `contains` for a constant, so that the length of a list costs nothing."""
    if type(whole) is not list or not all(_is_numeral(item) or _is_range(item) for item in whole):
        # Such an item may fail, and then it matters whether a match comes before it.
        return lambda part: contains(part, whole)

    texts = frozenset(item for item in whole if type(item) is str)
    ranges = [item for item in whole if type(item) is list]
    numbers: frozenset[float] | None = None

    def find(part: Any) -> bool:
        nonlocal numbers
        if type(part) is str:
            if part in texts:
                return True
        elif type(part) is float:
            if numbers is None:  # Most lists are never asked for a number.
                numbers = frozenset(number(item) for item in whole if type(item) is not list)
            if part in numbers:
                return True
        return contains(part, ranges) if ranges else False

    return find


def _is_numeral(item: Any) -> bool:
    return type(item) is str or type(item) is float


def _is_range(item: Any) -> bool:
    return type(item) is list and len(item) >= 2 and _is_numeral(item[0]) and _is_numeral(item[1])


def _matches(part: Any, item: Any) -> bool:
    if type(item) is list:
        if len(item) < 2:
            raise RuleError('the operator "in" needs two numbers in a range')
        value = number(part)
        return number(rule_value(item[0])) <= value <= number(rule_value(item[1]))
    if type(part) is float:
        return number(item) == part
    if type(part) is dict and type(item) is dict:
        raise RuleError('the operator "in" cannot compare objects')
    return is_identical(item, part)
