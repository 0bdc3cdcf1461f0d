"""The parsers, and their contracts against an independent validator."""

import enum
import sys
import unittest
from collections.abc import Mapping
from dataclasses import dataclass, field, make_dataclass
from datetime import datetime
from typing import Annotated, Any, Literal, TypeAliasType
from unittest import mock

import pydantic
from jsonschema import Draft202012Validator
from typing_extensions import TypedDict

from guardian_config import ConfigError, FakeGuardian, contract
from guardian_config._state import parse_event


class Colour(enum.Enum):
    RED = "red"


@dataclass
class Tree:
    size: int
    children: list[Tree] = field(default_factory=list)


class Pool(pydantic.BaseModel):
    pool_size: int = pydantic.Field(alias="size", ge=1)
    note: str = ""


class Entry(TypedDict):
    size: int


def parse(model, document):
    return FakeGuardian({"k": document}).bind("k", model).get()


class Types(unittest.TestCase):
    def test_a_contract_accepts_what_the_parser_accepts(self):
        hints = [int, float, bool, str, int | None, Literal[1, "red"], Colour, list[int], tuple[int, str]]
        hints += [tuple[int, ...], frozenset[int], dict[str, Any], Mapping[str, int], Tree, Annotated[int, "ms"]]
        values = [None, True, 1, 1.0, 1.5, "1", "red", [], [1, 1], [1, "a"], {}, {"size": 1, "new": 2}, {"size": 0}]
        values += [{"size": "x"}, {"size": 1, "children": [{"size": 2}]}, {"size": 1, "children": [{"size": None}]}]
        cases = [(hint, values) for hint in [*hints, Pool]]
        cases += [(make_dataclass("Outer", [("x", hint)]), [{"x": value} for value in values]) for hint in hints]
        for model, documents in cases:
            validator = Draft202012Validator(contract(model))
            validator.check_schema(validator.schema)
            self.assertEqual(set(map(validator.is_valid, documents)), {True, False})
            for document in documents:
                with self.subTest(schema=validator.schema, document=document):
                    if validator.is_valid(document):
                        parse(model, document)
                    else:
                        self.assertRaises(ConfigError, parse, model, document)

    def test_nested_values_get_their_types(self):
        value = parse(tuple[Colour, Tree], ["red", {"size": 1, "children": [{"size": 2}]}])
        self.assertEqual(value, (Colour.RED, Tree(1, [Tree(2)])))

    def test_a_reason_names_the_field(self):
        with self.assertRaisesRegex(ConfigError, "^k: children.0.size: expected integer, got boolean$"):
            parse(Tree, {"size": 1, "children": [{"size": True}]})
        with self.assertRaisesRegex(ConfigError, "^k: size: Input should be greater than or equal to 1$"):
            parse(Pool, {"size": 0})

    def test_without_pydantic_a_hint_that_would_not_be_checked_is_refused(self):
        for hint in (datetime, dict[int, str], pydantic.PositiveInt, list[Pool]):
            with mock.patch.dict(sys.modules, pydantic=None), self.assertRaisesRegex(TypeError, "install pydantic"):
                parse(make_dataclass("Outer", [("x", hint)]), {})

    def test_other_types_go_to_pydantic(self):
        dated = make_dataclass("Dated", [("at", datetime)])
        for hint, good, value, bad in (
            (list[Pool], [{"size": 1}], [Pool(size=1)], [{"size": 0}]),
            (Pool | None, None, None, {"size": 0}),
            (Entry, {"size": 1, "new": 2}, {"size": 1}, {}),
            (pydantic.PositiveInt, 1, 1, 0),
            (Annotated[Pool, "a note"], {"size": 1}, Pool(size=1), {}),
            (TypeAliasType("Names", dict[int, str]), {"1": "a"}, {1: "a"}, {"1": 1}),
            (dated, {"at": "2020-01-02T00:00:00"}, dated(datetime(2020, 1, 2)), {"at": []}),
        ):
            with self.subTest(hint=hint):
                self.assertEqual(parse(hint, good), value)
                self.assertRaises(ConfigError, parse, hint, bad)
                validator = Draft202012Validator(contract(hint))
                self.assertEqual([validator.is_valid(good), validator.is_valid(bad)], [True, False])

    def test_a_type_that_pydantic_refuses_is_a_type_error(self):
        self.assertRaisesRegex(TypeError, "neither can pydantic", parse, list[unittest.TestCase], [])

    def test_the_constraints_of_a_pydantic_dataclass_are_never_lost(self):
        @pydantic.dataclasses.dataclass
        class Sized:
            size: int = pydantic.Field(ge=1)

        self.assertRaises(ConfigError, parse, Sized, {"size": 0})
        self.assertRaises(ConfigError, parse, list[Sized], [{"size": 0}])

    def test_large_integers_are_exact_or_refused(self):
        self.assertEqual(parse(Pool, parse_event('{"size": 9007199254740993.0}')).pool_size, 2**53 + 1)
        self.assertRaises(ConfigError, parse, float, 2**53 + 1)
        self.assertRaises(ConfigError, parse, Tree, parse_event(f'{{"size": {"9" * 5000}}}'))

    def test_a_function_has_its_own_copy_and_no_contract(self):
        guardian = FakeGuardian({"k": [1, 2]})
        bindings = [guardian.bind("k", list.pop) for _ in range(2)]
        self.assertEqual([binding.get() for binding in bindings], [2, 2])
        self.assertRaisesRegex(TypeError, "no contract", bindings[0].contract)
