"""A source for pydantic-settings. It needs the extra `pydantic-settings`."""

import contextlib
import json
import sys
from collections.abc import Sequence
from functools import reduce
from typing import Any

from pydantic import BaseModel
from pydantic_settings import BaseSettings, InitSettingsSource

from ._callbacks import BoundKey
from ._client import Guardian
from ._errors import ConfigError
from ._parsers import without_input_in_errors

__all__ = ["GuardianSettingsSource"]


class GuardianSettingsSource(InitSettingsSource):
    """Gives the fields of a config to a settings class. Return it from `settings_customise_sources`.

    It reads like `Guardian.at_start`. The class validates each change, together with the values that its other sources
    had at the start. Fields that the class does not know are left out.

    Raises:
        ConfigError: The config is missing, or is no object.
    """

    def __init__(self, settings_cls: type[BaseSettings], guardian: Guardian, key: str) -> None:
        state = guardian._running().accepted
        if key not in state.stable:
            raise ConfigError(f"{key}: {state.errors.get(key, 'the config is missing, or outside the selection')}")
        self._guardian = guardian
        self._key = key
        self._document = state.stable[key]
        super().__init__(settings_cls, {})

    def __call__(self) -> dict[str, Any]:
        engine = self._guardian._engine
        # No interface shows a source those that come after it. Without them, the key stays untested.
        sources = sys._getframe(1).f_locals.get("sources")
        if isinstance(sources, (tuple, list)) and self in sources:
            # If the config does not fit, the class raises its own error in a moment.
            with contextlib.suppress(Exception):
                return self._validated(sources)
        engine.usage.read_at_start.add((self._key, self._document))
        engine.usage.note_start_key(self._key)
        self._guardian._source.reconsider()
        return self._fields(self._document.text)

    def __repr__(self) -> str:
        # That of the base class would show secret values.
        return "GuardianSettingsSource()"

    def _validated(self, sources: Sequence[Any]) -> dict[str, Any]:
        position = sources.index(self)
        stronger = [self._values_of(source) for source in sources[:position]]
        weaker = [self._values_of(source) for source in sources[position + 1 :]]

        def validate(text: str) -> dict[str, Any]:
            values = reduce(_merge, [*stronger, self._fields(text), *weaker])
            # The class's own `__init__` would read all sources again.
            BaseModel.__init__(object.__new__(self.settings_cls), **values)
            return self._fields(text)

        bound = BoundKey(self._key, without_input_in_errors(validate))
        with self._guardian._binding(self._key):
            return dict(self._guardian._engine.at_start(bound, self.settings_cls))

    @staticmethod
    def _values_of(source: Any) -> Any:
        return source._fields(source._document.text) if isinstance(source, GuardianSettingsSource) else source()

    def _fields(self, text: str) -> dict[str, Any]:
        fields = json.loads(text)
        if not isinstance(fields, dict):
            raise ConfigError(f"{self._key}: the document must be an object")
        if self.settings_cls.model_config.get("extra") == "forbid":
            known = _input_names(self.settings_cls)
            fields = {name: value for name, value in fields.items() if name in known}
        return InitSettingsSource(self.settings_cls, fields)()


def _merge(stronger: Any, weaker: Any) -> Any:
    if isinstance(stronger, dict) and isinstance(weaker, dict):
        return weaker | {name: _merge(value, weaker.get(name)) for name, value in stronger.items()}
    return stronger


def _input_names(settings_cls: type[BaseSettings]) -> set[object]:
    names: set[object] = set(settings_cls.model_fields)
    for field in settings_cls.model_fields.values():
        for alias in getattr(field.validation_alias, "choices", [field.validation_alias]):
            names.add(getattr(alias, "path", [alias])[0])
    return names
