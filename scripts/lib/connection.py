"""The HTTP client of the scripts that start nodes. It never retries: the caller decides what a failure means."""
import http.client
import json
import select
import urllib.parse
from collections.abc import Container, Mapping
from typing import Any, NamedTuple

SUCCESS = 200, 201
Headers = Mapping[str, str] | None


class Response(NamedTuple):
    """Without a response, the status is 0 and the body names the error."""

    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body) if self.body else None

    def __str__(self) -> str:
        return f"status {self.status} {self.body[:500].decode(errors='replace')}"


class Connection:
    """One connection, opened on demand. Paths are relative to `url`. `key` is an API key or an access token."""

    def __init__(self, url: str, key: str | None = None, timeout_s: float = 60) -> None:
        parts = urllib.parse.urlparse(url)
        self.http, self.prefix = http.client.HTTPConnection(parts.netloc, timeout=timeout_s), parts.path
        self.key = key

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self.http.close()

    def call(self, method: str, path: str, body: object = None, headers: Headers = None) -> Response:
        """Sends `body` as JSON, or unchanged if it is bytes."""
        sent = {"Authorization": f"Bearer {self.key}"} if self.key else {}
        sent |= {"Content-Type": "application/json", **(headers or {})}
        encoded = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        if self.http.sock:
            # An idle connection is readable only if the node has closed it.
            poll = select.poll()
            poll.register(self.http.sock, select.POLLIN)
            if poll.poll(0):
                self.http.close()
        try:
            self.http.request(method, self.prefix + path, encoded, sent)
            response = self.http.getresponse()
            return Response(response.status, response.headers, response.read())
        except (OSError, http.client.HTTPException) as error:
            self.http.close()
            return Response(0, http.client.HTTPMessage(), repr(error).encode())

    def expect(self, method: str, path: str, body: object = None, headers: Headers = None,
               statuses: Container[int] = SUCCESS) -> Response:
        """As `call`. Ends the script if the response has another status."""
        response = self.call(method, path, body, headers)
        if response.status not in statuses:
            raise SystemExit(f"{method} {self.prefix}{path}: {response}, expected {statuses}")
        return response
