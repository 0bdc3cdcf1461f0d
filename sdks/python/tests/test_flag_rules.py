"""The corners of rules that the random ones of the conformance suite do not reach."""

import itertools
import math
import unittest
from typing import Any

from guardian_config._flags.rules import RuleCompiler
from guardian_config._flags.values import RuleError

ATTRIBUTES = (None, True, False, 0, 7, 7.5, 15, math.nan, "", "7", "007", "15", "a", "b", [], ["a"], {"a": 1})


def outcome(rule: object, **context: object) -> Any:
    try:
        return RuleCompiler("checkout/new").compile(rule)(context)
    except RuleError:
        return RuleError


class FlagRules(unittest.TestCase):
    def test_the_buckets_are_those_that_the_server_has_pinned(self) -> None:
        buckets = [[number] for number in range(1000)]
        self.assertEqual(outcome({"fractional": buckets}, targetingKey="zoë"), 592)
        for value, bucket in (
            (-0.0, 317),
            (1e19, 523),
            (1e20, 734),
            (-1023.5, 293),
            (5.960464477539063e-8, 895),
            ({"bb": (1, None), "a": {}, "c": "x"}, 988),
        ):
            with self.subTest(value):
                self.assertEqual(outcome({"fractional": [{"var": "x"}, *buckets]}, x=value), bucket)

    def test_a_prepared_list_finds_what_a_scan_does(self) -> None:
        lists = (["007", "a"], ["7", 15, "nan"], ["a", [10, "20"]], ["a", 7, None, "b"], ["a", [1], "b"], [])
        for items, value in itertools.product(lists, ATTRIBUTES):
            with self.subTest(items=items, value=value):
                scanned = outcome({"in": [{"var": "x"}, {"var": "items"}]}, x=value, items=items)
                self.assertIs(outcome({"in": [{"var": "x"}, items]}, x=value), scanned)

    def test_the_list_of_a_segment_means_what_its_four_tests_do(self) -> None:
        x, items = {"var": "x"}, ["", "7", "7.5", "a", "NaN"]
        for second, value in itertools.product((x, {"var": "y"}), ATTRIBUTES):
            tests = [{"==": [x, second]}, {"!==": [x, True]}, {"!==": [x, False]}, {"in": [{"cat": [x]}, items]}]
            with self.subTest(second=second, value=value):
                self.assertIs(outcome({"and": tests}, x=value), outcome({"and": [True, *tests]}, x=value))

    def test_a_number_is_text_without_an_exponent(self) -> None:
        texts = [outcome({"cat": [{"var": "x"}]}, x=value) for value in (1e21, 1e-7, -0.0, -math.inf, math.nan)]
        self.assertEqual(texts, ["1" + "0" * 21, "0.0000001", "-0", "-Inf", "NaN"])
