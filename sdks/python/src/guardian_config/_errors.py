"""The exceptions and the logger of the package."""

import logging
import os
import traceback

log = logging.getLogger("guardian_config")
#: These usually mean a bug, and their words do not lead to it.
BUGS = (ArithmeticError, AssertionError, AttributeError, LookupError, NameError, TypeError)


class GuardianError(Exception):
    """The base of the SDK's exceptions. Secret values in their messages are masked."""


class SettingsError(GuardianError, ValueError):
    """An option or a `GUARDIAN_*` variable is missing or invalid."""


class StartError(GuardianError):
    """The cluster has refused the client, or no node, cache or offline file has given it configs."""


class ConfigError(GuardianError):
    """A config is missing, or the application refuses it."""


def describe(error: BaseException) -> str:
    """Return the words of an exception, with its class and place where they may not be clear alone."""
    if type(error) in (ValueError, RuntimeError, Exception) and str(error):
        return str(error)
    words = f"{type(error).__name__}: {error}".removesuffix(": ")
    if isinstance(error, BUGS) and error.__traceback__:
        frame, line = list(traceback.walk_tb(error.__traceback__))[-1]
        return f"{words}, at {os.path.basename(frame.f_code.co_filename)}:{line}"
    return words
