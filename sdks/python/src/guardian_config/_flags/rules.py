"""Compiles a targeting rule to closures, doing all that its constant operands allow beforehand."""

import contextlib
from collections.abc import Callable
from itertools import batched
from typing import Any

from .functions import FUNCTIONS
from .lists import finder
from .paths import READERS
from .splits import split_by_subject, split_by_user, splitter
from .values import Context, Rule, RuleError, is_equal, rule_value, text
from .versions import version_test


class RuleCompiler:
    """It takes rules as decoded JSON. The server has checked them, unless they come from a fake."""

    def __init__(self, flag_key: str) -> None:
        self._flag_key = flag_key

    def compile(self, source: Any) -> Rule:
        if _is_constant(source):
            value = _constant(source)
            return lambda context: value
        if type(source) is list:
            items = [self.compile(item) for item in source]
            return lambda context: [item(context) for item in items]

        [(name, given)] = source.items()
        if name == "if":
            return self._branches(given)
        if name == "and":
            return self._text_list(given) or self._all(given)
        if name == "or":
            return self._any(given)
        if name == "fractional":
            return self._split(given)
        if name in READERS:
            return self._read(READERS[name], given)
        if name in FUNCTIONS:
            return self._test_of_constants(name, given) or self._call(FUNCTIONS[name], given)
        raise RuleError("the rule has an operator that this release of the SDK does not know")

    def _branches(self, given: list[Any]) -> Rule:
        branches: list[tuple[Any, Any]] = []
        last = None
        for pair in batched(given, 2, strict=False):
            # A kill and the copy of a segment have a constant condition.
            if len(pair) == 1 or (_is_constant(pair[0]) and pair[0]):
                last = pair[-1]
                break
            branches.append((pair[0], pair[1]))

        if not branches:
            return self.compile(last)
        if len(branches) == 1 and _is_constant([branches[0][1], last]):
            holds, yes, no = self.compile(branches[0][0]), _constant(branches[0][1]), _constant(last)
            return lambda context: yes if holds(context) else no

        pairs = [(self.compile(condition), self.compile(result)) for condition, result in branches]
        otherwise = self.compile(last)

        def evaluate(context: Context) -> Any:
            for condition, result in pairs:
                if condition(context):
                    return result(context)
            return otherwise(context)

        return evaluate

    def _all(self, given: list[Any]) -> Rule:
        parts = [self.compile(part) for part in given]

        def evaluate(context: Context) -> Any:
            value = None
            for part in parts:
                if not (value := part(context)):
                    break
            return value

        return evaluate

    def _any(self, given: list[Any]) -> Rule:
        parts = [self.compile(part) for part in given]

        def evaluate(context: Context) -> Any:
            value = None
            for part in parts:
                if value := part(context):
                    break
            return value

        return evaluate

    def _text_list(self, given: list[Any]) -> Rule | None:
        """Segments and the console write a list as four tests of one attribute. This reads the attribute once."""
        match given:
            case [
                {"==": [first, second]},
                {"!==": [third, True]},
                {"!==": [fourth, False]},
                {"in": [{"cat": [source]}, items]},
            ] if _is_constant(items) and all(repr(it) == repr(source) for it in (first, second, third, fourth)):
                attribute, find = self.compile(source), finder(_constant(items))
            case _:
                return None

        def evaluate(context: Context) -> bool:
            value = attribute(context)
            if type(value) is str:
                return find(value)
            return type(value) is not bool and is_equal(value, value) and find(text(value))

        return evaluate

    def _split(self, given: Any) -> Rule:
        match given:
            case [list(), *_] if _is_constant(given):
                return split_by_user(self._flag_key, _constant(given))
            case [subject, *buckets] if _is_constant(buckets):
                return split_by_subject(self._flag_key, self.compile(subject), _constant(buckets))
        split, operands = splitter(self._flag_key), self._operands(given)
        return lambda context: split(context, operands(context))

    def _read(self, prepare: Callable[[str, Any], Rule], given: Any) -> Rule:
        flag_key = self._flag_key
        if _is_constant(given):
            with contextlib.suppress(RuleError):  # A bad path fails only the evaluations that reach it.
                return prepare(flag_key, _constant(given))
        operand = self.compile(given)
        return lambda context: prepare(flag_key, operand(context))(context)

    def _test_of_constants(self, name: str, given: Any) -> Rule | None:
        test: Callable[[Any], bool | None]
        match name, given:
            case "in", [source, whole] if _is_constant(whole):
                test = finder(_constant(whole))
            case "sem_ver", [source, *others] if _is_constant(others):
                test = version_test(*_constant(others))
            case _:
                return None
        operand = self.compile(source)
        return lambda context: test(operand(context))

    def _call(self, function: Callable[..., Any], given: Any) -> Rule:
        match given:
            case [only]:
                a = self.compile(only)
                return lambda context: function(a(context))
            case [first, second] if _is_constant(second):
                a, constant = self.compile(first), _constant(second)
                return lambda context: function(a(context), constant)
            case [first, second]:
                a, b = self.compile(first), self.compile(second)
                return lambda context: function(a(context), b(context))
        operands = self._operands(given)
        return lambda context: function(*operands(context))

    def _operands(self, given: Any) -> Rule:
        """If an operand without brackets gives a list, its items are the operands."""
        operand = self.compile(given)
        if type(given) is list:
            return operand
        return lambda context: list(map(rule_value, value)) if type(value := operand(context)) is list else [value]


def _is_constant(source: Any) -> bool:
    return all(map(_is_constant, source)) if type(source) is list else type(source) is not dict


def _constant(source: Any) -> Any:
    return [_constant(item) for item in source] if type(source) is list else rule_value(source)
