"""Random targeting rules that the server accepts, and random contexts, of which many do not fit the rules.

Inputs on which an SDK and the server may disagree are left out on purpose:

- unusual numerals such as "Inf", "1e999", "1_0" and " 1", and non-ASCII white space;
- numbers beyond 2^53, tiny or calculated numbers used as text, and division by zero;
- a `var` path that is calculated, has an empty step, or has an index that is not plain digits;
- an empty or non-string targeting key, and attributes that are not JSON;
- variants with a quote, a backslash, <, > or & in their names, or with integers beyond 32 bits;
- anything beyond the server's limits.
"""

import random
from collections.abc import Callable
from typing import Any

VARIANTS = [*"abcdefghijklm", "7", "true", "false", "grün"]
COMPARISONS = ["==", "!=", "===", "!==", "<", "<=", ">", ">="]
CONDITIONS = [*COMPARISONS, "!", "!!", "in", "starts_with", "ends_with", "sem_ver"]
ARITHMETIC = ["+", "-", "*", "/", "%", "min", "max"]
TEXT_OPERATORS = ["cat", "substr"]
LIST_OPERATORS = ["missing", "missing_some", "merge"]
# The rules for an operator also use some of those before it.
OPERATORS = ["fractional", "var", "if", "and", "or", *CONDITIONS, *ARITHMETIC, *TEXT_OPERATORS, *LIST_OPERATORS]

CONSTANTS: dict[str, list[Any]] = {
    "number": [0, 0, 1, 1.0, 2, 7, 18, 30, 30.0, 256, -1, -4, 0.5, 0.1, -2.25],
    "text": ["", " ", "a", "b", "ab", "Ab", " pad ", "ann@example.com", "zoë@example.org", ".com", "zoë", "grün",
             "日本語", "😀x", "～", "0", "1", "30", "7", "0.5", "true", "2026-01-05", 'q"\\<'],
    "version": ["1", "1.2", "1.2.0", "1.2.3", "v1.2.3", "V1.10.0", "2.0.0", "0.2.9", "0.3.0", "1.2.3-rc.2",
                "1.2.3-rc.10", "1.2.3-rc", "1.2.3-2", "1.2.3+build.5", 1, 1.2],
    "boolean": [True, False],
    "list": [[], ["a"], ["a", "b", "ab"], ["zoë", "日本語", ""], ["1", "30"], [0, 7], [1, 18, 30, 0.5]],
}
PATHS = {
    "number": ["age", "score", "device.width"],
    "text": ["email", "name", "größe", "device.name", "groups.0"],
    "version": ["version", "device.version"],
    "boolean": ["beta"],
    "list": ["groups"],
}
ALL_PATHS = [*(path for paths in PATHS.values() for path in paths), "device", "absent", "age.x", "groups.9"]
NO_VERSIONS = ["", "2026.01.5", "1.2-rc", "1.2.3-01", "1.2.3.4", "1.x", "latest"]
# Each has another encoding in CBOR.
ACCOUNTS = [23, 24, 256, 70_000, 5_000_000_000, -300, 30.0, 0.5, 100_000.5, 0.1, "", "x" * 24, "é" * 150, True,
            {"bb": [1, None], "a": {}, "é": "x", "c": False}]


def bucket_of(value: Any) -> Any:
    """A rule whose variant shows whether two evaluators have computed the same value."""
    return {"fractional": [value, *([name] for name in VARIANTS)]}


class Generator:
    """Gives the same rules and contexts for the same seed. `depth` is how many levels of operations may follow."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)

    def context(self, number: int) -> dict[str, Any]:
        context = self.fields(age="number", score="number", email="text", name="text", größe="text",
                               version="version", beta="boolean", groups="list")
        context["device"] = self.fields(width="number", name="text", version="version")
        context["account"] = ACCOUNTS[number % len(ACCOUNTS)]
        if self.chance(85):
            context["targetingKey"] = self.pick("user-", "", "zoë-", "😀", "u" * 30) + str(self.random.getrandbits(20))
        if self.chance(10):
            context["$flagd"] = {"flagKey": "other", "timestamp": 0}
        return context

    def rule(self, operator: str, depth: int) -> Any:
        """A rule whose result depends on the operator."""
        if operator == "fractional":
            return self.split(depth)
        if operator == "var":
            variable = self.variable(self.pick(*PATHS))
            return self.pick(bucket_of(variable), bucket_of(variable), {"var": self.pick(*ALL_PATHS)})
        if operator == "if":
            branches = self.several(lambda: [self.anything(depth), self.result(depth)], 1, 2)
            return {"if": sum(branches, []) + self.several(lambda: self.result(depth), 0, 1)}
        if operator in ("and", "or"):
            return bucket_of({operator: self.several(lambda: self.anything(depth), 1, 3)})
        if operator in CONDITIONS:
            return self.condition(operator, depth)
        if operator in ARITHMETIC:
            return bucket_of(self.calculation(operator, depth))
        if operator in TEXT_OPERATORS:
            return bucket_of(self.text(operator, depth))
        if operator == "merge":
            return {"in": [self.variable("text"), self.merge()]}
        paths = self.several(lambda: self.pick(*ALL_PATHS), 1, 3)
        missing = {operator: paths if operator == "missing" else [self.pick(1, 2), paths]}
        return self.pick({"if": [missing, "a", "b"]}, {"in": [paths[0], missing]})

    def split(self, depth: int) -> Any:
        def bucket() -> list[Any]:
            weight = self.variable("number") if self.chance(15) else self.pick(0, 1, 10, 25, 50, 2**29)
            return [self.result(depth), weight] if self.chance(80) else [self.result(depth)]

        subject = [self.anything(depth)] if self.chance(40) else []
        return {"fractional": [*subject, *self.several(bucket, 1, 3), ["a", self.pick(1, 25, 2**28)]]}

    def result(self, depth: int) -> Any:
        if depth > 0 and self.chance(50):
            return self.rule(self.pick("if", "fractional"), depth - 1)
        return self.pick(*VARIANTS, None, True, False, 7)

    def condition(self, operator: str, depth: int) -> Any:
        if operator in ("!", "!!"):
            operand = self.anything(depth)
            return {operator: self.pick([operand], operand)}
        if operator == "sem_ver":
            comparison = self.pick("=", "!=", "<", "<=", ">", ">=", "^", "~")
            return {operator: [self.variable("version"), comparison, self.operand("version", 0)]}
        if operator == "in":
            return {operator: self.pick(
                [self.computed("text", depth), self.operand("list", depth)],
                [self.computed("number", depth), self.pick(self.operand("list", depth), [[1, 18], [30, 40]])],
                [self.operand("text", depth), self.computed(self.pick("text", "list"), depth)],
            )}
        if operator not in COMPARISONS:
            return {operator: [self.computed("text", depth), self.pick("a", "zoë", ".com", self.operand("text", 0))]}
        kind = self.pick("number", "number", "text", "text", "boolean")
        other = self.pick(None, True, 0, 1, "30", "") if self.chance(25) else self.operand(kind, depth)
        lower = [self.constant(kind)] if operator in ("<", "<=") and self.chance(30) else []
        return {operator: [*lower, self.computed(kind, depth), other]}

    def calculation(self, operator: str, depth: int) -> Any:
        if operator in ("/", "%"):
            others = self.several(lambda: self.pick(2, 3, 7, -4, 0.5), 1, 2 if operator == "/" else 1)
        else:
            others = self.several(lambda: self.operand("number", 0), 0, 2)
        return {operator: [self.computed("number", depth), *others]}

    def text(self, operator: str, depth: int) -> Any:
        if operator == "cat":
            others = self.several(lambda: self.operand(self.pick("text", "number"), 0), 0, 2)
        else:
            others = self.several(lambda: self.pick(0, 1, 2, 4, -1, -3, self.variable("number")), 1, 2)
        return {operator: [self.computed("text", depth), *others]}

    def merge(self) -> Any:
        return {"merge": self.several(lambda: self.operand(self.pick("list", "list", "text"), 0), 1, 3)}

    def computed(self, kind: str, depth: int) -> Any:
        """An operation that gives a value of this kind, if the context fits."""
        if depth == 0 or kind == "version" or self.chance(20):
            return self.variable(kind)
        if kind == "number":
            return self.calculation(self.pick(*ARITHMETIC), depth - 1)
        if kind == "text":
            return self.text(self.pick(*TEXT_OPERATORS), depth - 1)
        return self.merge() if kind == "list" else self.condition(self.pick(*CONDITIONS), depth - 1)

    def anything(self, depth: int) -> Any:
        return self.computed(self.pick("boolean", "boolean", "number", "text", "list"), depth)

    def operand(self, kind: str, depth: int) -> Any:
        return self.constant(kind) if self.chance(65) else self.computed(kind, depth)

    def variable(self, kind: str) -> Any:
        path = self.pick(*PATHS[kind])
        return {"var": self.pick(path, path, [path], [path, self.constant(kind)])}

    def constant(self, kind: str) -> Any:
        return self.pick(*CONSTANTS[kind])

    def fields(self, **kinds: str) -> dict[str, Any]:
        return {name: self.attribute(kind) for name, kind in kinds.items() if self.chance(88)}

    def attribute(self, kind: str) -> Any:
        if self.chance(20):
            return self.pick(None, {}, {"a": 1}, "30", *map(self.constant, CONSTANTS))
        return self.pick(*NO_VERSIONS) if kind == "version" and self.chance(20) else self.constant(kind)

    def several(self, make: Callable[[], Any], least: int, most: int) -> list[Any]:
        return [make() for _ in range(self.random.randint(least, most))]

    def pick(self, *choices: Any) -> Any:
        return self.random.choice(choices)

    def chance(self, percent: int) -> bool:
        return self.random.random() * 100 < percent
