"""Chooses the parser and the schema for what an application binds. It imports pydantic only for pydantic's types."""

import json
from collections.abc import Callable
from typing import Any, NewType, cast, get_origin

from ._calls import plain_result, require_plain
from ._shapes import Shapes, is_pydantic


def parser_for(model: Callable[..., Any]) -> Callable[[str], Any]:
    if is_pydantic(model):
        return _pydantic_parser(model)
    if _is_type(model):
        shape = Shapes().of(model)
        return lambda text: shape.convert(json.loads(text), "")
    require_plain("parser", model)
    return lambda text: plain_result("parser", model(json.loads(text)))


def contract(model: Callable[..., object]) -> dict[str, Any]:
    """Return the JSON Schema of the documents that a type accepts, for `guardian contract set`. It needs no server.

    The schema lacks the checks that are code, such as `__post_init__` and pydantic's validators.

    Raises:
        TypeError: The model is a function, or has a type that the SDK cannot check.
    """
    if is_pydantic(model):
        from pydantic import TypeAdapter

        schema = TypeAdapter(cast(Any, model)).json_schema(mode="validation")
    elif _is_type(model):
        schema = Shapes().schema(model)
    else:
        raise TypeError("a function has no contract; use a dataclass or a pydantic model")
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", **schema}


def _is_type(model: object) -> bool:
    return model is Any or isinstance(model, (type, NewType)) or get_origin(model) is not None


def _pydantic_parser(model: Any) -> Callable[[str], Any]:
    from pydantic import TypeAdapter

    return without_input_in_errors(TypeAdapter(model).validate_json)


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
