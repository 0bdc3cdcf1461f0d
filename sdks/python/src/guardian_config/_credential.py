"""The token of a request: an API key, or a short-lived token from an exchange."""

import contextlib
import json
import re
import time
from collections.abc import Iterator
from http.client import HTTPResponse
from pathlib import Path

from ._errors import SettingsError
from ._http import BODY_BYTES_MAX, Channel, NodeError, Request
from ._settings import variable


class Credential:
    """It has no lock: at worst, two threads both make an exchange."""

    def __init__(self, project: str, token: str | None) -> None:
        has_key = token or variable("GUARDIAN_TOKEN") or variable("GUARDIAN_TOKEN_FILE")
        self._project = project
        self._rule = "" if has_key else variable("GUARDIAN_TRUST_RULE")
        self._name = "GUARDIAN_OIDC_TOKEN" if self._rule else "GUARDIAN_TOKEN"
        self._secret = token or variable(self._name)
        self._file = variable(f"{self._name}_FILE")
        self._access_token = ""
        self._renew_at = 0.0
        if not self._secret and not self._file:
            raise SettingsError(f"no credential: pass token, or set {self._name} or {self._name}_FILE")
        try:
            self.reload()
        except NodeError as error:
            raise SettingsError(error.detail) from None

    def reload(self) -> None:
        """Read the API key for a new stream. Reports keep it, because each key has its own instances."""
        token = self._read()
        self.api_key = "" if self._rule else token

    @contextlib.contextmanager
    def send(self, channel: Channel, request: Request, api_key: str | None = None) -> Iterator[HTTPResponse]:
        """Send a request with the token. A short-lived one that is refused is renewed once."""
        with contextlib.ExitStack() as stack:
            token = api_key or self.api_key or self._exchange(channel, request)
            try:
                response = stack.enter_context(channel.send(request, token))
            except NodeError as error:
                if not self._rule or error.retry != "never":
                    raise
                self._renew_at = 0
                response = stack.enter_context(channel.send(request, self._exchange(channel, request)))
            yield response

    def _exchange(self, channel: Channel, request: Request) -> str:
        if time.monotonic() >= self._renew_at:
            body = {"project": self._project, "rule": self._rule, "token": self._read()}
            with channel.send(
                Request(request.node, "POST", "/api/v1/auth/exchange", request.timeout, body)
            ) as response:
                grant = json.loads(response.read(BODY_BYTES_MAX))
                self._access_token = _checked(grant["access_token"], "the exchange")
                self._renew_at = time.monotonic() + 0.75 * grant["expires_in"]
        return self._access_token

    def _read(self) -> str:
        if self._secret:
            return _checked(self._secret, self._name)
        try:
            return _checked(Path(self._file).read_text("latin-1"), f"{self._name}_FILE")
        except OSError as error:
            raise NodeError(f"cannot read {self._name}_FILE: {error}") from None


def _checked(token: str, source: str) -> str:
    """The error of `http.client` for an invalid header would quote the token."""
    if not re.fullmatch(r"[!-~]+", token.strip()):
        raise NodeError(f"the token ({source}) is empty, or has characters that no token has")
    return token.strip()
