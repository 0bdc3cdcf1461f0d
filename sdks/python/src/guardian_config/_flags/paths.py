"""The operators that read the context in place: `var`, `missing` and `missing_some`."""

import time
from collections.abc import Callable
from typing import Any

from .values import Context, Rule, number, parse_number, rule_value, targeting_key, text, truncate, wrong_type

#: The member that an evaluation adds to the context. It hides a member of the caller with this name.
PROPERTIES = "$flagd"


def variable(flag_key: str, given: Any) -> Rule:
    """Prepare `var`, whose operand is a path, or a list of a path and a default."""
    if given is None:
        return lambda context: None
    if type(given) is not list:
        return _reader(flag_key, text(given))

    path = rule_value(given[0]) if given else ""
    if type(path) is not str:
        raise wrong_type("a string as a path", path)
    read = _reader(flag_key, path)
    if len(given) != 2:
        return read
    default = rule_value(given[1])
    return lambda context: default if (value := read(context)) is None else value


def missing(flag_key: str, given: Any) -> Rule:
    if type(given) is not list and type(given) is not str:
        raise wrong_type("a path or an array of paths", given)
    paths = given if type(given) is list else [given]
    readers = [(path, variable(flag_key, rule_value(path))) for path in paths]
    return lambda context: [path for path, read in readers if read(context) is None]


def missing_some(flag_key: str, given: Any) -> Rule:
    needed, paths = truncate(number(given[0])), given[1] if type(given[1]) is list else []
    find_missing = missing(flag_key, paths)

    def evaluate(context: Context) -> Any:
        absent = find_missing(context)
        return absent if len(paths) - len(absent) < needed else []

    return evaluate


def _reader(flag_key: str, path: str) -> Rule:
    def properties(context: Context) -> dict[str, Any]:
        return {"flagKey": flag_key, "timestamp": time.time() // 1}

    names = [name for name in path.split(".") if name]
    if not names:
        return lambda context: {**context, PROPERTIES: properties(context)}
    start = properties if names[0] == PROPERTIES else _member(names[0])
    if len(names) == 1:
        return start
    steps = [(name, _index(name)) for name in names[1:]]

    def read(context: Context) -> Any:
        value = start(context)
        for name, index in steps:
            if type(value) is dict:
                value = rule_value(value.get(name))
            elif type(value) is list and 0 <= index < len(value):
                value = rule_value(value[index])
            else:
                return None
        return value

    return read


def _member(name: str) -> Rule:
    if name == "targetingKey":
        return targeting_key
    return lambda context: value if type(value := context.get(name)) is str else rule_value(value)


def _index(name: str) -> int:
    """It is negative if the name is no index."""
    parsed = parse_number(name)
    return -1 if parsed is None else truncate(parsed)


#: Each takes the flag's key and the value of its operand.
READERS: dict[str, Callable[[str, Any], Rule]] = {"var": variable, "missing": missing, "missing_some": missing_some}
