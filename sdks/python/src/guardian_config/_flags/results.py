"""The result of an evaluation, and how it becomes a value for the caller."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, Literal

#: These are the words of OpenFeature.
type ReasonName = Literal["STATIC", "DEFAULT", "TARGETING_MATCH", "DISABLED", "ERROR"]
type ErrorName = Literal["FLAG_NOT_FOUND", "TYPE_MISMATCH", "INVALID_CONTEXT", "GENERAL"]
#: The type that a caller asks for. `object` takes any, and `structure` a dict or a list.
type Kind = type


class structure:
    """The kind of OpenFeature's object flags. Messages show its name beside those of Python's types."""


@dataclass(frozen=True, slots=True, repr=False)
class FlagResult:
    """All evaluations with the same outcome share one. Without a variant, the caller's fallback applies."""

    reason: ReasonName
    variant: str | None = None
    value: Any = None
    metadata: Mapping[str, Any] = field(default_factory=dict)
    error: ErrorName | None = None
    #: Why it has failed. It quotes no value of the flag or the context.
    cause: str = ""

    def value_as(self, kind: Kind, fallback: Any) -> Any:
        """Return a value that the caller may change. The result must fit the kind."""
        if self.variant is None:
            return fallback
        return float(self.value) if kind is float else _copy(self.value)


def failure(error: ErrorName, cause: str) -> FlagResult:
    return FlagResult("ERROR", error=error, cause=cause)


def _copy(value: Any) -> Any:
    if type(value) is dict:
        return {name: _copy(member) for name, member in value.items()}
    return [_copy(item) for item in value] if type(value) is list else value
