"""An OpenFeature provider that evaluates flags locally. It needs the extra `flags`."""

import contextlib
from collections.abc import Mapping, Sequence
from typing import Any

from openfeature import api
from openfeature.evaluation_context import EvaluationContext
from openfeature.event import EventDetails, ProviderEvent, ProviderEventDetails
from openfeature.exception import ErrorCode
from openfeature.flag_evaluation import FlagResolutionDetails, FlagValueType, Reason
from openfeature.provider import AbstractProvider, Metadata

from . import _process
from ._calls import spawn
from ._client import Guardian
from ._flags.results import Kind, structure
from ._flags.values import Context

__all__ = ["GuardianProvider"]

_Structure = Sequence[FlagValueType] | Mapping[str, FlagValueType]
_REASONS = {reason.value: reason for reason in Reason}


class GuardianProvider(AbstractProvider):
    """Evaluates the flags that a client runs, so that they need no request and take part in rollouts.

    The answers are those of `Guardian.flags`. A config that is no flag is a static flag whose value is its document.
    Flags stay current while the application refuses another config. Each evaluation counts in the signal `flags`.
    In an outage, the provider is `STALE` and goes on evaluating. Shutting the provider down leaves the client open.
    """

    def __init__(self, guardian: Guardian) -> None:
        super().__init__()
        self._guardian = guardian
        self._evaluator = guardian.flags()._evaluator
        self._is_stale = False

    def get_metadata(self) -> Metadata:
        return Metadata(name="guardian")

    def initialize(self, evaluation_context: EvaluationContext) -> None:
        if self._changed not in self._guardian._engine.observers:
            self._guardian._engine.observers.append(self._changed)
            self._guardian._source.outage_observers.append(self._emit_status)
        self._is_stale = self._guardian._source.is_stale()
        if self._is_stale:
            # OpenFeature declares the provider ready after this call, whatever it has emitted.
            api.add_handler(ProviderEvent.PROVIDER_READY, self._declared_ready)

    def shutdown(self) -> None:
        if self._changed in self._guardian._engine.observers:
            self._guardian._engine.observers.remove(self._changed)
            self._guardian._source.outage_observers.remove(self._emit_status)
        with contextlib.suppress(ValueError):
            api.remove_handler(ProviderEvent.PROVIDER_READY, self._declared_ready)

    def resolve_boolean_details(
        self, flag_key: str, default_value: bool, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[bool]:
        return self._resolve(flag_key, bool, default_value, evaluation_context)

    def resolve_string_details(
        self, flag_key: str, default_value: str, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[str]:
        return self._resolve(flag_key, str, default_value, evaluation_context)

    def resolve_integer_details(
        self, flag_key: str, default_value: int, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[int]:
        return self._resolve(flag_key, int, default_value, evaluation_context)

    def resolve_float_details(
        self, flag_key: str, default_value: float, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[float]:
        return self._resolve(flag_key, float, default_value, evaluation_context)

    def resolve_object_details(
        self, flag_key: str, default_value: _Structure, evaluation_context: EvaluationContext | None = None
    ) -> FlagResolutionDetails[_Structure]:
        return self._resolve(flag_key, structure, default_value, evaluation_context)

    def _declared_ready(self, details: EventDetails) -> None:
        if details.provider_name == self.get_metadata().name:
            self._emit_status(repeat_stale=True)

    def _emit_status(self, *, repeat_stale: bool = False) -> None:
        # The lock keeps the events in order. OpenFeature's pool for handlers refuses work while the process exits.
        with _process.no_fork, contextlib.suppress(RuntimeError):
            was_stale, self._is_stale = self._is_stale, self._guardian._source.is_stale()
            if self._is_stale and (repeat_stale or not was_stale):
                self.emit_provider_stale(ProviderEventDetails(message="no node with a leader is reachable"))
            elif was_stale and not self._is_stale:
                self.emit_provider_ready(ProviderEventDetails())

    def _changed(self, keys: list[str]) -> None:
        # The application's handlers may block.
        spawn("flag event", lambda: self.emit_provider_configuration_changed(ProviderEventDetails(flags_changed=keys)))

    def _resolve(
        self, key: str, kind: Kind, default: Any, context: EvaluationContext | None
    ) -> FlagResolutionDetails[Any]:
        members: Context | None = None
        if context is not None:
            user = context.targeting_key
            members = context.attributes if user is None or user == "" else {**context.attributes, "targetingKey": user}
        result = self._evaluator.evaluate(key, members, kind)
        if result.error:
            return FlagResolutionDetails(default, ErrorCode[result.error], f"{key}: {result.cause}", Reason.ERROR)
        return FlagResolutionDetails(
            result.value_as(kind, default),
            reason=_REASONS[result.reason],
            variant=result.variant,
            flag_metadata=dict(result.metadata),
        )
