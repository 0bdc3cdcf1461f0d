"""The flags that providers are compared on: each form of a definition, known traps of libraries, and random rules."""
from collections.abc import Iterator
from typing import Any

from .answers import flag
from .comparison import Sample
from .rules import OPERATORS, VARIANTS, Generator, bucket_of

SPLIT = {"fractional": [["on", 25], ["off", 75]]}
SIMPLE_RULES_PER_OPERATOR = 6


def forms() -> Iterator[Sample]:
    """Includes all that `guardian flag` and the console write."""
    yield Sample("static", flag())
    yield Sample("static", flag(defaultVariant="on", targeting={}))
    yield Sample("static", flag(description="A new cart", metadata={"team": "zoë", "share": 0.5, "n": 1, "new": True}))
    yield Sample("split", flag(targeting=SPLIT))
    yield Sample("split", flag(targeting={"fractional": [["on", 0], ["off", 100]]}))
    yield Sample("split", flag(targeting={"fractional": [["on", 30], ["off", 20], ["on", 20], ["off", 30]]}))
    for kill in (["killed", "off", SPLIT], ["killed", "off", None], ["killed, rule inherited", "off", SPLIT]):
        yield Sample("killed", flag(defaultVariant="on", targeting={"if": kill}))
    yield Sample("disabled", flag(state="DISABLED", defaultVariant="on"))
    yield Sample("disabled", flag("a", "b", state="DISABLED", defaultVariant=None, targeting=SPLIT), "string")
    yield Sample("no default", {"state": "ENABLED", "variants": {"on": True}})
    yield Sample("no default", flag(1, 2, defaultVariant=None, targeting=SPLIT), "integer")
    yield Sample("types", flag("grün 😀", "", targeting=SPLIT), "string")
    yield Sample("types", flag(2**31 - 1, 0, targeting=SPLIT), "integer")
    yield Sample("types", flag(0.1, 1, targeting=SPLIT), "float")
    yield Sample("types", flag(-1, 2, targeting=SPLIT), "float")
    yield Sample("types", flag({"a": [1, 0.5, None], "ü": {"b": True}}, {}, targeting=SPLIT), "object")


def targeted(group: str, rule: Any) -> Sample:
    variants = {name: number for number, name in enumerate(VARIANTS, 1)}
    return Sample(group, flag(variants=variants, defaultVariant="m", targeting=rule), "integer")


def rules(generator: Generator) -> Iterator[Sample]:
    yield targeted("fractional", bucket_of({"var": "account"}))
    yield targeted("fractional", bucket_of({"var": "targetingKey"}))
    for operator in OPERATORS:
        for _ in range(SIMPLE_RULES_PER_OPERATOR):
            yield targeted(operator, generator.rule(operator, 0))
    for comparison in ("=", "!=", "<", "<=", ">", ">=", "^", "~"):
        yield targeted("sem_ver", {"sem_ver": [{"var": "version"}, comparison, "1.2.3"]})
    for comparison in ("==", "<", "<=", ">="):
        yield targeted(comparison, {comparison: [{"var": "age"}, 0]})
    yield targeted("missing", {"if": [{"missing": "targetingKey"}, "a", "b"]})
    yield targeted("$flagd", bucket_of({"cat": [{"var": "$flagd.flagKey"}, {"var": "email"}]}))
    # The server and the provider read the clock at different times, so only its unit is compared.
    yield targeted("$flagd", {"<": [10**9, {"var": "$flagd.timestamp"}, 10**10]})
    # A list of strings may become a set, but a number still finds its numeral, and a range its numbers.
    filler = [f"user-{number}" for number in range(40)]
    for items in (["007", "30", "1.0", "zoë", "😀x"], ["", "true", "0.5"], ["a", 30, "b"], [[1, 18], "30"]):
        for path in ("age", "name", "beta", "groups", "device"):
            yield targeted("long list", {"if": [{"in": [{"var": path}, [*items, *filler]]}, "a", "b"]})
    yield targeted("long list", {"if": [{"in": [{"var": "age"}, [str(number) for number in range(1, 40)]]}, "a", "b"]})
    for operator in OPERATORS:
        yield targeted("nested", generator.rule(operator, 2))
