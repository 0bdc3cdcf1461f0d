"""Requests to one node at a time, which another thread can interrupt. Redirects are not followed."""

import _socket
import contextlib
import json
import random
import socket
import ssl
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from urllib.parse import urlsplit

from . import _process
from ._errors import describe
from ._settings import SDK

BODY_BYTES_MAX = 64 * 1024
RETRY_AFTER_SECONDS_MAX = 60


@dataclass(eq=False)
class NodeError(Exception):
    """A failed request. `retry` has the values of `Guardian-Retry`."""

    detail: str
    retry: str = "next-node"
    code: str = ""
    status: int = 0
    retry_after: float = 0


@dataclass(frozen=True, repr=False)
class Request:
    node: str
    method: str
    path: str
    timeout: float
    body: object = None
    headers: Mapping[str, str] = field(default_factory=dict)


class Channel:
    """Carries the requests of one thread."""

    def __init__(self) -> None:
        self._socket: socket.socket | None = None
        self._tls: ssl.SSLContext | None = None
        self._is_closed = False

    @contextlib.contextmanager
    def send(self, request: Request, token: str = "") -> Iterator[HTTPResponse]:
        """Yield a successful response. A failure, also to read or parse it, becomes a `NodeError`."""
        url = urlsplit(request.node)
        headers = {"Guardian-Client": SDK, **request.headers}
        if token:
            headers["Authorization"] = f"Bearer {token}"
        body = None
        if request.body is not None:
            body = json.dumps(request.body, ensure_ascii=False, separators=(",", ":")).encode()
            headers["Content-Type"] = "application/json"
        connection = HTTPConnection(url.netloc, timeout=request.timeout)
        try:
            if url.scheme == "https":
                with _process.no_fork:  # OpenSSL holds global locks while it loads the trust store.
                    self._tls = self._tls or ssl.create_default_context()
                connection = HTTPSConnection(url.netloc, timeout=request.timeout, context=self._tls)
            connection.connect()
            self._socket = connection.sock
            _process.private.add(connection.sock)
            if self._is_closed:
                raise NodeError("the client is closed")
            connection.request(request.method, url.path + request.path, body, headers)
            with connection.getresponse() as response:
                if response.status >= 300:
                    raise _refusal(response)
                yield response
        except (OSError, HTTPException) as error:
            raise NodeError(describe(error)) from None
        except (ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError) as error:
            raise NodeError(f"the response does not parse: {describe(error)}") from None
        finally:
            self.interrupt()
            self._socket = None
            connection.close()

    def set_timeout(self, seconds: float) -> None:
        if self._socket and self._socket.fileno() >= 0:
            self._socket.settimeout(seconds)

    def interrupt(self) -> None:
        """Make the request that is under way fail."""
        if current := self._socket:
            with contextlib.suppress(OSError):
                # The method of a TLS socket would also discard the state that the reader uses.
                # A native socket may be older than gevent's patch of `socket.socket`.
                kind = _socket.socket if isinstance(current, _socket.socket) else socket.socket
                kind.shutdown(current, socket.SHUT_RDWR)

    def close(self) -> None:
        self._is_closed = True
        self.interrupt()


def backoff(failures: int) -> float:
    """Return the pause after so many failures in a row. The application's `random.seed` does not affect it."""
    return min(0.05 * 2.0 ** min(failures, 6), 2) * random.SystemRandom().uniform(0.5, 1)


def header_number(response: HTTPResponse, name: str, default: int) -> int:
    text = response.getheader(name, "")
    return int(text) if text.isdecimal() else default


def report_version(response: HTTPResponse) -> int:
    return header_number(response, "Guardian-Report-Version", 1)


def _refusal(response: HTTPResponse) -> NodeError:
    try:
        problem = json.loads(response.read(BODY_BYTES_MAX))
        code = str(problem["code"])
    except (ValueError, KeyError, TypeError):
        return NodeError(f"the response has the status {response.status}, and is not from Guardian")
    if code == "route_not_found":
        problem["detail"] = "there is no API at this URL: check the path in GUARDIAN_SERVER or the option servers"
    return NodeError(
        f"{problem.get('detail', 'refused')} ({response.status} {code})",
        retry=response.getheader("Guardian-Retry", "next-node"),
        code=code,
        status=response.status,
        retry_after=min(header_number(response, "Retry-After", 0), RETRY_AFTER_SECONDS_MAX),
    )
