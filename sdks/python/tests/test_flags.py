"""Flags in the fake, with what the conformance suite cannot send: Python's own types, and bad arguments."""

import copy
import enum
import subprocess
import sys
import unittest
from collections import defaultdict
from collections.abc import Mapping
from datetime import date
from decimal import Decimal
from types import MappingProxyType
from typing import Any
from unittest import mock
from uuid import UUID

from openfeature.evaluation_context import EvaluationContext
from support import readme

from guardian_config import FakeGuardian
from guardian_config._flags.direct import WARNINGS_MAX
from guardian_config.flags import GuardianProvider

USER = UUID(int=1)
FLAG = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "off"}
ON = FLAG | {"defaultVariant": "on"}


class Plan(enum.StrEnum):
    PRO = "pro"


class Size(enum.IntEnum):
    LARGE = 3


def on_if(condition: object) -> dict[str, Any]:
    return FLAG | {"targeting": {"if": [condition, "on", "off"]}}


class DirectCall(unittest.TestCase):
    def setUp(self) -> None:
        self.guardian = FakeGuardian()
        self.flags = self.guardian.flags()

    def test_an_attribute_counts_with_its_json_form(self) -> None:
        provider = GuardianProvider(self.guardian)
        for condition, context in (
            ({"===": [{"var": "targetingKey"}, str(USER)]}, {"targetingKey": USER}),
            ({"===": [{"var": "user.id"}, str(USER)]}, {"user": MappingProxyType({"id": USER})}),
            ({"===": [{"var": "day"}, "2020-01-02"]}, {"day": date(2020, 1, 2)}),
            ({"===": [{"var": "price"}, 1.1]}, {"price": Decimal("1.10")}),
            ({"===": [{"var": "sizes.0"}, 3]}, {"sizes": (Size.LARGE,)}),
            ({"in": [{"var": "plan"}, ["pro", "team"]]}, {"plan": Plan.PRO}),
            ({"in": [str(USER), {"var": "friends"}]}, {"friends": ["ann", USER]}),
        ):
            with self.subTest(condition):
                self.guardian.set("f", on_if(condition))
                self.assertEqual([self.flags.is_on("f", context), self.flags.is_on("f")], [True, False])
                attributes = dict(context)
                details = EvaluationContext(attributes.pop("targetingKey", None), attributes)
                self.assertEqual(provider.resolve_boolean_details("f", False, details).variant, "on")
                self.assertEqual(provider.resolve_boolean_details("f", True).variant, "off")

    def test_a_falsy_targeting_key_is_not_taken_for_a_missing_one(self) -> None:
        self.guardian.set("f", on_if({"missing": "targetingKey"}))
        zero: Any = 0
        details = GuardianProvider(self.guardian).resolve_boolean_details("f", False, EvaluationContext(zero))
        self.assertEqual((details.value, details.error_code), (False, "INVALID_CONTEXT"))

    def test_the_context_is_not_changed_and_other_attributes_are_not_read(self) -> None:
        cycle: list[object] = []
        cycle.append(cycle)
        context = defaultdict(list, {"cycle": cycle, "huge": 10**400, "ages": [7]})
        self.guardian.set("f", on_if({"or": [{"var": "absent"}, {"in": [7, {"var": "ages"}]}]}))
        self.assertTrue(self.flags.is_on("f", context))
        self.assertEqual((list(context), repr(context["ages"])), (["cycle", "huge", "ages"], "[7]"))

    def test_the_fallback_chooses_the_type(self) -> None:
        for document, fallback, expected in (
            (3, 0.5, 3.0),
            (3, None, 3),
            (3, True, True),
            (True, 7, 7),
            (1.5, 7, 7),
            (10**400, 0.5, 0.5),
            (5, Size.LARGE, 5),
            ("team", Plan.PRO, "team"),
            ([1], [], [1]),
            ([1], {}, {}),
            ([1], (), ()),
            ({"a": 1}, MappingProxyType({}), {"a": 1}),
            (ON | {"state": "DISABLED"}, "mine", "mine"),
        ):
            with self.subTest(document=document, fallback=fallback):
                self.guardian.set("f", document)
                self.assertEqual(repr(self.flags.value("f", fallback=fallback)), repr(expected))

    def test_a_caller_cannot_damage_an_object_variant(self) -> None:
        variant = {"rows": [{"a": 1}]}
        self.guardian.set("f", ON | {"variants": {"on": copy.deepcopy(variant)}, "metadata": {"team": "a"}})
        provider = GuardianProvider(self.guardian)
        self.flags.value("f", None, {})["rows"][0].clear()
        details = provider.resolve_object_details("f", {})
        details.value["rows"].clear()
        details.flag_metadata.clear()
        details = provider.resolve_object_details("f", {})
        self.assertEqual((details.value, details.flag_metadata), (variant, {"team": "a"}))

    def test_a_failure_gives_the_fallback_and_one_warning_without_values(self) -> None:
        broken = mock.Mock(Mapping, get=mock.Mock(side_effect=KeyError("hunter2")))
        self.guardian.set("rule", FLAG | {"targeting": {"var": "name"}})
        self.guardian.set("split", FLAG | {"targeting": {"fractional": [["on", 1]]}})
        self.guardian.set("new", FLAG | {"targeting": {"hunter2": []}})
        self.guardian.set("damaged", FLAG | {"variants": "hunter2"})
        self.guardian.set("text", "hunter2")
        failures = (
            ("a\nb", None, r"'a\\nb' .* no such flag"),
            (None, None, "no such flag"),
            ([], None, "raised TypeError"),
            ("rule", {"name": "hunter2"}, "no variant"),
            ("rule", "hunter2", "the context is str, not a mapping"),
            ("rule", broken, "raised KeyError"),
            ("split", {"targetingKey": 7}, "targetingKey must be a string"),
            ("split", {"targetingKey": "hunter2\ud800"}, "raised UnicodeEncodeError"),
            ("new", None, "does not know"),
            ("damaged", None, "not valid"),
            ("text", None, "is str, not bool"),
        )
        for key, context, words in failures:
            with self.subTest(words), self.assertLogs("guardian_config") as logs:
                self.assertIs(self.flags.is_on(key, context), False)
                self.assertIs(self.flags.value(key, context, True), True)
                [line] = logs.output
                self.assertRegex(line, words)
                self.assertNotIn("hunter2", line)
        calls = 2 * len(failures)
        self.assertEqual(self.guardian._source.signals.counts(), {"flags": {"total": calls, "bad": calls}})
        self.assertFalse(self.guardian._engine.used_keys.due().uses_more)

    def test_the_warnings_are_bounded(self) -> None:
        with self.assertLogs("guardian_config") as logs:
            for number in range(WARNINGS_MAX + 10):
                self.flags.is_on(f"{number}{'x' * 5000}")
        self.assertEqual(len(logs.output), WARNINGS_MAX)
        self.assertIn("further failures are only counted", logs.output[-1])
        self.assertLess(max(map(len, logs.output)), 500)

    def test_a_change_is_seen_before_the_observers_are_told(self) -> None:
        seen = []
        self.guardian.set("f", ON)
        self.assertTrue(self.guardian.flags().is_on("f"))
        self.guardian._engine.observers.insert(0, lambda _: seen.append(self.flags.is_on("f")))
        self.guardian.set("f", ON | {"targeting": {"if": ["killed", "off", {"a-future-operator": []}]}})
        self.assertEqual((seen, self.flags.value("f")), ([False], False))

    def test_the_readme_needs_no_package_and_the_evaluator_is_imported_on_demand(self) -> None:
        program = f"""
import sys
from guardian_config import FakeGuardian
guardian = FakeGuardian({{"checkout.new-cart": {ON}, "checkout.page-size": 50}})
print([name for name in sys.modules if "flag" in name])
{readme("guardian.flags()")}
from guardian_config import Flags
print(type(flags) is Flags)
"""
        output = subprocess.check_output([sys.executable, "-S", "-c", program], text=True)
        self.assertEqual(output.split(), ["[]", "50", "True"])
