"""Checks JSON against type hints, without pydantic. Each check is defined with its schema, so that they agree."""

import dataclasses
import enum
import json
import sys
import types
from collections.abc import Callable, Mapping, Sequence
from typing import Annotated, Any, Literal, NewType, Union, get_args, get_origin, get_type_hints

JSON_TYPES: dict[Any, str] = {
    types.NoneType: "null",
    bool: "boolean",
    int: "integer",
    float: "number",
    str: "string",
    list: "array",
    dict: "object",
}


@dataclasses.dataclass(frozen=True)
class Shape:
    #: Takes a decoded value and its path, and returns the typed value or raises `ValueError`.
    convert: Callable[[Any, str], Any]
    schema: dict[str, Any]


class Shapes:
    """The shapes of one type and of all types within it."""

    def __init__(self) -> None:
        self._references: dict[type, Shape] = {}
        self._schemas: dict[type, dict[str, Any]] = {}
        self._definitions: dict[str, Any] = {}

    def schema(self, hint: Any) -> dict[str, Any]:
        schema = self.of(hint).schema
        return {**schema, "$defs": self._definitions} if self._definitions else schema

    def of(self, hint: Any) -> Shape:
        origin, arguments = get_origin(hint) or hint, get_args(hint)
        if hint is Any or hint is object:
            return Shape(lambda value, path: value, {})
        if hint in (types.NoneType, bool, int, float, str):
            return Shape(lambda value, path: _exactly(hint, value, path), {"type": JSON_TYPES[hint]})
        if isinstance(hint, NewType):
            return self.of(hint.__supertype__)
        # Other annotations than text may be constraints, which must not be ignored.
        if origin is Annotated and all(isinstance(note, str) for note in arguments[1:]):
            return self.of(arguments[0])
        if origin in (Union, types.UnionType):
            return _union([self.of(argument) for argument in arguments])
        if origin is Literal:
            return _choice(arguments)
        if isinstance(hint, enum.EnumMeta):
            return _choice(list(hint))
        if origin is tuple and arguments and arguments[-1] is not ...:
            return _fixed_tuple([self.of(argument) for argument in arguments])
        if origin in (list, tuple, set, frozenset, Sequence):
            return _array(list if origin is Sequence else origin, self.of(arguments[0] if arguments else Any))
        if origin in (dict, Mapping) and (not arguments or arguments[0] is str):
            return _mapping(self.of(arguments[1] if arguments else Any))
        if isinstance(hint, type) and dataclasses.is_dataclass(hint) and not is_pydantic(hint):
            return self._dataclass(hint)
        raise TypeError(f"the SDK cannot check the type {hint!r}")

    def _dataclass(self, model: Any) -> Shape:
        name = f"type{len(self._references)}"
        if reference := self._references.get(model):
            self._definitions.setdefault(reference.schema["$ref"].removeprefix("#/$defs/"), self._schemas[model])
            return reference
        hints = get_type_hints(model, include_extras=True)
        if any(isinstance(hint, dataclasses.InitVar) for hint in hints.values()):
            raise TypeError(f"the SDK cannot check the InitVar of {model.__name__}")
        fields = [field for field in dataclasses.fields(model) if field.init]
        required = [field.name for field in fields if field.default is field.default_factory is dataclasses.MISSING]
        shapes: dict[str, Shape] = {}

        def convert(value: Any, path: str) -> Any:
            given = _exactly(dict, value, path)
            for key in required:
                if key not in given:
                    raise _fault(f"{path}.{key}", "the member is missing")
            known = {key: shapes[key].convert(item, f"{path}.{key}") for key, item in given.items() if key in shapes}
            try:
                return model(**known)
            except ValueError as error:
                raise _fault(path, str(error)) from None

        # A class that is used again, perhaps within itself, becomes a reference.
        self._references[model] = Shape(convert, {"$ref": f"#/$defs/{name}"})
        schema = self._schemas.setdefault(model, {"type": "object", "required": required})
        shapes.update({field.name: self.of(hints[field.name]) for field in fields})
        schema["properties"] = {key: shape.schema for key, shape in shapes.items()}
        return Shape(convert, schema)


def is_pydantic(model: object) -> bool:
    return hasattr(model, "__pydantic_validator__")


def _fault(path: str, message: str) -> ValueError:
    return ValueError(f"{path.removeprefix('.')}: {message}" if path else message)


def _exactly(kind: type, value: Any, path: str) -> Any:
    """A number changes between `int` and `float` only if it keeps its value. A boolean is no number."""
    if kind is float and type(value) in (int, float):
        if not abs(value) <= sys.float_info.max or float(value) != value:
            raise _fault(path, "a float cannot hold this number exactly")
        return float(value)
    if kind is int and type(value) is float and value.is_integer() and abs(value) < 2**53:
        return int(value)
    if type(value) is not kind:
        raise _fault(path, f"expected {JSON_TYPES[kind]}, got {JSON_TYPES[type(value)]}")
    return value


def _union(options: list[Shape]) -> Shape:
    def convert(value: Any, path: str) -> Any:
        faults = []
        for option in options:
            try:
                return option.convert(value, path)
            except ValueError as error:
                faults.append(str(error))
        raise ValueError(", or ".join(faults))

    return Shape(convert, {"anyOf": [option.schema for option in options]})


def _choice(options: Sequence[Any]) -> Shape:
    allowed = [option.value if isinstance(option, enum.Enum) else option for option in options]
    message = f"must be one of {json.dumps(allowed)}"

    def convert(value: Any, path: str) -> Any:
        for option, plain in zip(options, allowed, strict=True):
            if value == plain and isinstance(value, bool) == isinstance(plain, bool):
                return option
        raise _fault(path, message)

    return Shape(convert, {"enum": allowed})


def _array(collect: Callable[[Any], Any], item: Shape) -> Shape:
    def convert(value: Any, path: str) -> Any:
        return collect(item.convert(each, f"{path}.{at}") for at, each in enumerate(_exactly(list, value, path)))

    return Shape(convert, {"type": "array", "items": item.schema})


def _fixed_tuple(items: list[Shape]) -> Shape:
    def convert(value: Any, path: str) -> Any:
        if len(_exactly(list, value, path)) != len(items):
            raise _fault(path, f"expected {len(items)} items, got {len(value)}")
        return tuple(item.convert(value[at], f"{path}.{at}") for at, item in enumerate(items))

    schemas = [item.schema for item in items]
    return Shape(convert, {"type": "array", "prefixItems": schemas, "minItems": len(items), "maxItems": len(items)})


def _mapping(value_shape: Shape) -> Shape:
    def convert(value: Any, path: str) -> Any:
        return {key: value_shape.convert(each, f"{path}.{key}") for key, each in _exactly(dict, value, path).items()}

    return Shape(convert, {"type": "object", "additionalProperties": value_shape.schema})
