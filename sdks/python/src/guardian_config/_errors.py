"""The exceptions and the logger of the package."""

import logging

log = logging.getLogger("guardian_config")


class GuardianError(Exception):
    """The base of the SDK's exceptions. Secret values in their messages are masked."""


class SettingsError(GuardianError, ValueError):
    """An option or a `GUARDIAN_*` variable is missing or invalid."""


class StartError(GuardianError):
    """The cluster has refused the client, or neither a node nor the cache has given it configs."""


class ConfigError(GuardianError):
    """A config is missing, or the application refuses it."""


def describe(error: BaseException) -> str:
    """Return the words of an exception, with its class where they may not be clear alone."""
    if type(error) in (ValueError, RuntimeError, Exception) and str(error):
        return str(error)
    return f"{type(error).__name__}: {error}".removesuffix(": ")
