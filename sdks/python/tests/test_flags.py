"""Flags in the fake, and Python's own types in a context."""

import unittest
from datetime import date
from decimal import Decimal
from uuid import UUID

from openfeature.evaluation_context import EvaluationContext

from guardian_config import FakeGuardian
from guardian_config.flags import GuardianProvider

USER = UUID(int=1)


class Flags(unittest.TestCase):
    def test_the_fake_evaluates_a_rule_with_the_json_form_of_a_value(self):
        guardian = FakeGuardian()
        provider = GuardianProvider(guardian)
        flag = {"state": "ENABLED", "variants": {"on": True, "off": False}, "defaultVariant": "off"}
        for name, plain, context in (
            ("targetingKey", str(USER), EvaluationContext(USER)),
            ("user.id", str(USER), EvaluationContext(attributes={"user": {"id": USER}})),
            ("day", "2020-01-02", EvaluationContext(attributes={"day": date(2020, 1, 2)})),
            ("price", 1.1, EvaluationContext(attributes={"price": Decimal("1.10")})),
        ):
            with self.subTest(name):
                guardian.set("f", flag | {"targeting": {"if": [{"==": [{"var": name}, plain]}, "on", "off"]}})
                self.assertEqual(provider.resolve_boolean_details("f", False, context).variant, "on")
                self.assertEqual(provider.resolve_boolean_details("f", True).variant, "off")
