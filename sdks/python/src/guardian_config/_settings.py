"""The checked settings of a client."""

import os
import re
import ssl
import threading
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from urllib.parse import quote, urlsplit

from . import _process
from ._errors import SettingsError

VERSION = "0.6.0"
SDK = f"python/{VERSION}"
LABEL_NAME = re.compile(r"[a-z][a-z0-9._-]{0,62}")
ITEMS_MAX = 16
FILTERS_MAX = 100


@dataclass(frozen=True)
class Settings:
    servers: list[str]
    project: str
    environment: str
    labels: Mapping[str, str]
    consumers: list[str]
    keys: list[str]
    prefixes: list[str]
    timeout: float
    #: It is None for the trust of the system.
    tls: ssl.SSLContext | None
    #: Whether the user has set the timeout. Only the default may be outlasted by a start.
    timeout_is_limit: bool = False

    def __post_init__(self) -> None:
        if not self.servers:
            raise SettingsError("no server: pass servers, or set GUARDIAN_SERVER or GUARDIAN_OFFLINE_FILE")
        if not all(map(_is_url, self.servers)):
            raise SettingsError("servers (GUARDIAN_SERVER) must be URLs such as https://guardian.example:8080")
        if not self.project:
            raise SettingsError("no project: pass project, or set GUARDIAN_PROJECT")
        if max(len(self.labels), len(self.consumers)) > ITEMS_MAX:
            raise SettingsError(f"an instance has at most {ITEMS_MAX} labels and {ITEMS_MAX} consumers")
        if max(len(self.keys), len(self.prefixes)) > FILTERS_MAX:
            raise SettingsError(f"an instance has at most {FILTERS_MAX} keys and {FILTERS_MAX} prefixes")
        for name, value in self.labels.items():
            if not LABEL_NAME.fullmatch(name):
                raise SettingsError(f"labels: the name {name!r} must match {LABEL_NAME.pattern}")
            if not isinstance(value, str) or not re.fullmatch(r"[ -~]{1,128}", value):
                raise SettingsError(f"labels: {name} must have 1 to 128 printable ASCII characters")

    @property
    def path(self) -> str:
        return f"/api/v1/projects/{quote(self.project, safe='')}/environments/{quote(self.environment, safe='')}"


def selects(keys: list[str], prefixes: list[str], key: str) -> bool:
    return not (keys or prefixes) or key in keys or key.startswith(tuple(prefixes))


def private_trust(path: str | os.PathLike[str]) -> ssl.SSLContext:
    """Return a context that trusts only the certificates in a PEM file."""
    try:
        with _process.no_fork:
            context = ssl.create_default_context(cafile=os.fspath(path))
        if context.cert_store_stats()["x509"]:
            return context
    except ssl.SSLError:
        pass
    except OSError as error:
        raise SettingsError(f"ca_file (GUARDIAN_CA_FILE): cannot read {path}: {error.strerror}") from None
    raise SettingsError(f"ca_file (GUARDIAN_CA_FILE): {path} has no certificate in PEM, or a damaged one")


def variable(name: str) -> str:
    return os.environ.get(name, "").strip()


def names(given: str | Iterable[str]) -> list[str]:
    return [given] if isinstance(given, str) else sorted(set(given))


def seconds(name: str, given: float | str) -> float:
    try:
        if 0 < float(given) < threading.TIMEOUT_MAX:
            return float(given)
    except TypeError, ValueError:
        pass
    raise SettingsError(f"{name} must be a positive number of seconds, not {given!r}")


def _is_url(text: str) -> bool:
    try:
        url = urlsplit(text)
        has_address = url.scheme in ("http", "https") and bool(url.hostname) and url.port != 0
    except ValueError:
        return False
    return has_address and not re.search(r"[@?#\s]", text)
