"""One version of a flag, prepared for evaluation."""

import json
import math
from collections.abc import Callable
from typing import Any

from .._state import Document
from .results import FlagResult, ReasonName, failure
from .rules import RuleCompiler
from .values import Context, RuleError, text

NO_VARIANT = failure("GENERAL", "the rule returned something that is no variant")


class PreparedFlag:
    """A config that is no flag is a static flag whose value is its document."""

    __slots__ = ("choose", "document")

    def __init__(self, key: str, document: Document) -> None:
        self.document = document
        self.choose: Callable[[Context], FlagResult]
        # A flag that cannot be prepared is kept too, or every call would parse it again.
        try:
            definition = json.loads(document.text)
            if not document.is_flag:
                definition = {"variants": {"static": definition}, "defaultVariant": "static"}
            self.choose = _chooser(key, definition)
        except RuleError as error:
            self.choose = _always(failure("GENERAL", str(error)))
        except ValueError, LookupError, TypeError, AttributeError, OverflowError:
            self.choose = _always(failure("GENERAL", "the definition is not valid"))


def _chooser(key: str, definition: Any) -> Callable[[Context], FlagResult]:
    variants, metadata = definition["variants"], dict(definition.get("metadata", {}))
    if any(type(value) is float for value in variants.values()):
        variants = {name: float(value) for name, value in variants.items()}

    def result(reason: ReasonName, variant: str | None) -> FlagResult:
        return FlagResult(reason, variant, None if variant is None else variants[variant], metadata)

    default_variant = definition.get("defaultVariant")
    if definition.get("state") == "DISABLED":
        return _always(result("DISABLED", None))
    if not definition.get("targeting"):
        return _always(result("DEFAULT" if default_variant is None else "STATIC", default_variant))

    rule = RuleCompiler(key).compile(definition["targeting"])
    default = result("DEFAULT", default_variant)
    matches = {name: result("TARGETING_MATCH", name) for name in variants}

    def choose(context: Context) -> FlagResult:
        outcome = rule(context)
        if type(outcome) is str:
            return matches.get(outcome, NO_VARIANT)
        if outcome is None:
            return default
        if type(outcome) is bool:
            return matches.get("true" if outcome else "false", NO_VARIANT)
        if type(outcome) is float and math.isfinite(outcome):
            return matches.get(text(outcome), NO_VARIANT)
        return NO_VARIANT

    return choose


def _always(result: FlagResult) -> Callable[[Context], FlagResult]:
    return lambda context: result
