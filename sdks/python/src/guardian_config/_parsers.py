"""Chooses the parser and the schema for what an application binds. It imports pydantic only for types that need it."""

import json
from collections.abc import Callable
from typing import Any, NewType, get_origin

from ._calls import plain_result, require_plain
from ._shapes import Shape, Shapes, is_pydantic


def parser_for(model: Any) -> Callable[[str], Any]:
    if _is_type(model):
        checker = _checker(model)
        if isinstance(checker, Shape):
            return lambda text: checker.convert(json.loads(text), "")
        return without_input_in_errors(checker.validate_json)
    require_plain("parser", model)
    return lambda text: plain_result("parser", model(json.loads(text)))


def contract(model: object) -> dict[str, Any]:
    """Return the JSON Schema of the documents that a type accepts, for `guardian contract set`. It needs no server.

    The schema lacks the checks that are code, such as `__post_init__` and pydantic's validators.

    Raises:
        TypeError: The model is a function, or has a type that the SDK cannot check.
    """
    if not _is_type(model):
        raise TypeError("a function has no contract; use a dataclass or a pydantic model")
    checker = _checker(model)
    schema = Shapes().schema(model) if isinstance(checker, Shape) else checker.json_schema(mode="validation")
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", **schema}


def _is_type(model: object) -> bool:
    is_alias = type(model).__name__ == "TypeAliasType"  # Both `typing` and `typing_extensions` may have one.
    is_hint = model is Any or is_alias or get_origin(model) is not None
    return is_hint or isinstance(model, (type, NewType)) or is_pydantic(model)


def _checker(model: Any) -> Any:
    """Return a `Shape`, or else pydantic's adapter. In this order, installing pydantic changes no binding."""
    try:
        return Shapes().of(model)
    except TypeError as error:
        refusal = str(error)
    try:
        from pydantic import PydanticUserError, TypeAdapter
    except ImportError:
        raise TypeError(f"{refusal}; install pydantic 2, or bind a function") from None
    try:
        return TypeAdapter(model)
    except PydanticUserError as error:
        raise TypeError(f"{refusal}, and neither can pydantic: {error.message}") from None


def without_input_in_errors(validate: Callable[[str], Any]) -> Callable[[str], Any]:
    """The text of pydantic's error quotes shortened input, in which the mask could miss a secret."""
    from pydantic import ValidationError

    def parse(text: str) -> Any:
        try:
            return validate(text)
        except ValidationError as error:
            faults = [f"{'.'.join(map(str, fault['loc']))}: {fault['msg']}" for fault in error.errors()]
        raise ValueError("; ".join(fault.removeprefix(": ") for fault in faults))

    return parse
