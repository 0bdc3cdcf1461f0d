"""A source for pydantic-settings. It needs the extra `pydantic-settings`."""

import json

from pydantic_settings import BaseSettings, InitSettingsSource

from ._client import Guardian
from ._errors import ConfigError

__all__ = ["GuardianSettingsSource"]


class GuardianSettingsSource(InitSettingsSource):
    """Gives the members of a config to a settings class. Return it from `settings_customise_sources`.

    It reads the stable config once, because such settings can neither follow nor reject a change. Members that the
    class does not know are left out.

    Raises:
        ConfigError: The config is missing, or is no object.
    """

    def __init__(self, settings_cls: type[BaseSettings], guardian: Guardian, key: str) -> None:
        state = guardian._running().accepted
        if key not in state.stable:
            raise ConfigError(f"{key}: {state.errors.get(key, 'the config is missing, or outside the selection')}")
        members = json.loads(state.stable[key].text)
        if not isinstance(members, dict):
            raise ConfigError(f"{key}: the document must be an object")
        if settings_cls.model_config.get("extra") == "forbid":
            known = _input_names(settings_cls)
            members = {name: value for name, value in members.items() if name in known}
        super().__init__(settings_cls, members)

    def __repr__(self) -> str:
        # That of the base class would show secret values.
        return "GuardianSettingsSource()"


def _input_names(settings_cls: type[BaseSettings]) -> set[object]:
    names: set[object] = set(settings_cls.model_fields)
    for field in settings_cls.model_fields.values():
        for alias in getattr(field.validation_alias, "choices", [field.validation_alias]):
            names.add(getattr(alias, "path", [alias])[0])
    return names
