"""Evaluates the flags that a client runs, and counts each evaluation. The direct call and the provider share it."""

import sys
import time
from collections.abc import Mapping
from types import MappingProxyType

from .._route_call import current_call, note_variant
from .._source import Source
from .._state import Document
from .._usage import EVALUATED_MAX
from .flag import PreparedFlag
from .results import FlagResult, Kind, failure, structure
from .values import Context, RuleError, TargetingKeyError

NO_CONTEXT: Context = MappingProxyType({})
NOT_FOUND = failure("FLAG_NOT_FOUND", "there is no such flag in the selection")


class FlagEvaluator:
    """An evaluation takes no lock, and writes only its counter once the flag has been used since the last report."""

    __slots__ = ("_engine", "_prepared", "_recent_keys", "_routes", "_signals", "_source")

    def __init__(self, source: Source) -> None:
        self._source = source
        self._engine = source.engine
        self._signals = source.signals
        self._routes = source.work.routes
        self._recent_keys = source.engine.used_keys.recent
        self._prepared: dict[str, PreparedFlag] = {}
        source.engine.observers.append(self._forget)
        source.engine.usage.evaluates_flags = True

    def evaluate(self, key: str, context: Context | None, kind: Kind) -> FlagResult:
        """Return a result that fits the kind, or a failure. It raises nothing, whatever the arguments are."""
        try:
            if self._source.before_read is not None:
                self._source.before_read()
            # The engine's own documents decide, so no call sees an old version while the observers are told.
            document, flag = self._engine.flags.get(key), self._prepared.get(key)
            if document is None:
                result = self._missing(key)
            else:
                if flag is None or flag.document is not document:
                    flag = self._prepare(key, document)
                if key not in self._recent_keys:
                    self._engine.used_keys.note_read(key)
                result = flag.choose(NO_CONTEXT if context is None else context)
        except TargetingKeyError as error:
            result = failure("INVALID_CONTEXT", str(error))
        except Exception as error:
            result = failure("GENERAL", _cause(error, context))

        if type(result.value) is not kind and not _is_convertible(result, kind):
            result = failure("TYPE_MISMATCH", f"the value is {type(result.value).__name__}, not {kind.__name__}")
        next(self._signals.bad_flags if result.error else self._signals.good_flags)

        routes = self._routes
        if routes.watches_flags and result.variant and current_call.get() and routes.is_watched(key, time.monotonic()):
            note_variant(routes, key, result.variant)
        return result

    def _prepare(self, key: str, document: Document) -> PreparedFlag:
        self._engine.usage.evaluated.add(key)
        flag = self._prepared.get(key)
        if flag is not None and flag.document == document:  # A full state brings equal documents again.
            flag.document = document
        else:
            flag = self._prepared[key] = PreparedFlag(str.__str__(key), document)
        return flag

    def _missing(self, key: object) -> FlagResult:
        if not isinstance(key, str):
            return NOT_FOUND
        engine = self._engine
        if len(engine.usage.evaluated) < EVALUATED_MAX:
            if key not in engine.usage.evaluated:
                engine.usage.evaluated.add(key)
            if key not in self._recent_keys:
                engine.used_keys.note_read(key)
        cause = engine.state.errors.get(key)
        return failure("GENERAL", cause) if cause else NOT_FOUND

    def _forget(self, keys: list[str]) -> None:
        for key in keys:
            self._prepared.pop(key, None)


def _is_convertible(result: FlagResult, kind: Kind) -> bool:
    own = type(result.value)
    if result.variant is None or kind is object:
        return True
    if kind is float:
        return own is int and abs(result.value) <= sys.float_info.max
    return kind is structure and own in (dict, list)


def _cause(error: Exception, context: object) -> str:
    if isinstance(error, RuleError):
        return str(error)
    if context is not None and not isinstance(context, Mapping):
        return f"the context is {type(context).__name__}, not a mapping"
    # The words of another exception may quote the context.
    return f"the evaluation has raised {type(error).__name__}"
