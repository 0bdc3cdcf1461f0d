"""Typed configs from Guardian that are always current and take part in rollouts.

Start with `open_guardian`, or with `FakeGuardian` in a test. The SDK logs to the logger `guardian_config`.
"""

from ._client import Binding, FakeGuardian, Guardian, Snapshot, Status
from ._errors import ConfigError, GuardianError, SettingsError, StartError
from ._job import JobTimer
from ._middleware import ASGIMiddleware, WSGIMiddleware
from ._open import open_guardian
from ._parsers import contract
from ._settings import VERSION
lazy from ._flags.direct import Flags

__version__ = VERSION
__all__ = [
    "ASGIMiddleware",
    "Binding",
    "ConfigError",
    "FakeGuardian",
    "Flags",
    "Guardian",
    "GuardianError",
    "JobTimer",
    "SettingsError",
    "Snapshot",
    "StartError",
    "Status",
    "WSGIMiddleware",
    "contract",
    "open_guardian",
]
