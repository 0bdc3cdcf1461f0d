"""The direct call for a flag."""

import contextlib
from collections.abc import Mapping
from typing import Any, overload

from .._errors import log
from .._route_call import printable
from .._usage import KEY_BYTES_MAX
from .evaluator import FlagEvaluator
from .results import Kind

#: So many pairs of a key and a cause are logged. Keys may come from requests.
WARNINGS_MAX = 1000
CAUSE_BYTES_MAX = 500
KINDS: dict[type, Kind] = {kind: kind for kind in (bool, int, float, str, dict, list)} | {type(None): object}


class Flags:
    """Evaluates flags locally, with the answers of the server. `Guardian.flags` creates it. All threads may share it.

    A context is a mapping such as `{"targetingKey": "user-7", "plan": "pro"}`, and is only read. No call raises an
    exception, and none waits unless `Binding.get` would. A failed evaluation returns the fallback, counts as bad in
    the signal `flags`, and is logged once for each key and cause.
    """

    __slots__ = ("_evaluator", "_warned")

    def __init__(self, evaluator: FlagEvaluator) -> None:
        self._evaluator = evaluator
        self._warned: dict[tuple[str, str], object] = {}

    def is_on(self, key: str, context: Mapping[str, Any] | None = None) -> bool:
        """Return the value of a boolean flag, with False as the fallback."""
        result = self._evaluator.evaluate(key, context, bool)
        if result.error:
            self._warn(key, result.cause)
        return result.value is True

    # A bool is an int, and an int passes for a float, so the order of these matters.
    @overload
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: None = None) -> Any: ...
    @overload
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: bool = ...) -> bool: ...
    @overload
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: int = ...) -> int: ...
    @overload
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: float = ...) -> float: ...
    @overload
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: str = ...) -> str: ...
    @overload
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: list[Any] = ...) -> list[Any]: ...
    @overload
    def value(
        self, key: str, context: Mapping[str, Any] | None = None, fallback: dict[str, Any] = ...
    ) -> dict[str, Any]: ...
    def value(self, key: str, context: Mapping[str, Any] | None = None, fallback: object = None) -> Any:
        """Return the value of a flag, or the fallback if the flag is disabled, chooses no variant or fails.

        The value must have the type of the fallback, except that an integer serves as a float, and that None takes any
        type. A dict or a list is the caller's own copy. A config that is no flag gives its document.
        """
        kind = KINDS.get(type(fallback)) or _base_kind(fallback)
        result = self._evaluator.evaluate(key, context, kind)
        if result.error:
            self._warn(key, result.cause)
        return result.value_as(kind, fallback)

    def _warn(self, key: object, cause: str) -> None:
        name = key[:KEY_BYTES_MAX] if isinstance(key, str) else f"<{type(key).__name__}>"
        if (name, cause) in self._warned or len(self._warned) >= WARNINGS_MAX:
            return
        # Of several threads, only one finds its own claim.
        claim = object()
        if self._warned.setdefault((name, cause), claim) is claim:
            end = "; further failures are only counted" if len(self._warned) >= WARNINGS_MAX else ""
            with contextlib.suppress(Exception):  # The application's filters and handlers may raise.
                log.warning("the flag %r gives its fallback: %s%s", name, printable(cause, CAUSE_BYTES_MAX), end)


def _base_kind(fallback: object) -> Kind:
    """An enum counts as its base, and a mapping as a dict. No value fits any other type."""
    if isinstance(fallback, Mapping):
        return dict
    return next((kind for kind in (int, float, str, list) if isinstance(fallback, kind)), type(fallback))
