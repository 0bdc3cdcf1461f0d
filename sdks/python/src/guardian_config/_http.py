"""Requests to one node at a time, which another thread can interrupt. Redirects are not followed."""

import _socket
import contextlib
import json
import random
import socket
import ssl
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from urllib.parse import urlsplit

from . import _process
from ._errors import describe
from ._settings import ITEMS_MAX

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
    is_timeout: bool = False


@dataclass(frozen=True, repr=False)
class Request:
    node: str
    method: str
    path: str
    timeout: float
    body: object = None
    headers: Mapping[str, str] = field(default_factory=dict)


class Channel:
    """Carries the requests of one thread. With `keep_alive`, that thread must call `disconnect` at its end."""

    def __init__(self, tls: ssl.SSLContext | None, *, keep_alive: bool = False) -> None:
        self.is_closed = False
        self._tls = tls
        self._keep_alive = keep_alive
        self._connection: HTTPConnection | None = None
        self._node = ""
        #: The socket of the request that is under way.
        self._socket: socket.socket | None = None
        self._is_interrupted = False

    @contextlib.contextmanager
    def send(self, request: Request, token: str = "") -> Iterator[HTTPResponse]:
        """Yield a successful response. A failure, also to read or parse it, becomes a `NodeError`."""
        is_reusable = False
        try:
            with self._response(request, token) as response:
                if response.status >= 300:
                    refusal = _refusal(response)
                    is_reusable = _is_reusable(response)
                    raise refusal
                yield response
                is_reusable = _is_reusable(response)
        except (OSError, HTTPException) as error:
            raise NodeError(describe(error), is_timeout=isinstance(error, TimeoutError)) from None
        except (ValueError, KeyError, TypeError, AttributeError, OverflowError, RecursionError) as error:
            raise NodeError(f"the response does not parse: {describe(error)}") from None
        finally:
            if not (self._keep_alive and is_reusable):
                self.disconnect()
            self._socket = None

    def disconnect(self) -> None:
        self.interrupt()
        self._socket = None
        if self._connection:
            self._connection.close()
            self._connection = None

    def set_timeout(self, seconds: float) -> None:
        if self._socket and self._socket.fileno() >= 0:
            self._socket.settimeout(seconds)

    def interrupt(self) -> None:
        """Make the request that is under way fail."""
        if current := self._socket:
            self._is_interrupted = True
            with contextlib.suppress(OSError):
                # The method of a TLS socket would also discard the state that the reader uses.
                # A native socket may be older than gevent's patch of `socket.socket`.
                kind = _socket.socket if isinstance(current, _socket.socket) else socket.socket
                kind.shutdown(current, socket.SHUT_RDWR)

    def close(self) -> None:
        self.is_closed = True
        self.interrupt()

    def _response(self, request: Request, token: str) -> HTTPResponse:
        deadline = time.monotonic() + request.timeout
        if self._connection and self._node == request.node:
            try:
                self._connection.sock.settimeout(request.timeout)
                return self._ask(self._connection, request, token)
            except OSError as error:  # The other side may have closed the idle connection.
                if self._is_interrupted or isinstance(error, TimeoutError):
                    raise
        self.disconnect()
        return self._ask(self._connect(request.node, max(deadline - time.monotonic(), 0.05)), request, token)

    def _connect(self, node: str, timeout: float) -> HTTPConnection:
        url = urlsplit(node)
        if url.scheme == "https":
            with _process.no_fork:  # OpenSSL holds global locks while it loads the trust store.
                self._tls = self._tls or ssl.create_default_context()
            self._connection = HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
        else:
            self._connection = HTTPConnection(url.netloc, timeout=timeout)
        self._node = node
        self._connection.connect()
        _process.private.add(self._connection.sock)
        return self._connection

    def _ask(self, connection: HTTPConnection, request: Request, token: str) -> HTTPResponse:
        headers = dict(request.headers)
        if token:
            headers["Authorization"] = f"Bearer {token}"
        body = None
        if request.body is not None:
            body = json.dumps(request.body, ensure_ascii=False, separators=(",", ":")).encode()
            headers["Content-Type"] = "application/json"

        self._is_interrupted = False
        self._socket = connection.sock
        if self.is_closed:
            raise NodeError("the client is closed")
        connection.request(request.method, urlsplit(request.node).path + request.path, body, headers)
        return connection.getresponse()


def backoff(failures: int) -> float:
    """Return the pause after so many failures in a row. The application's `random.seed` does not affect it."""
    return min(0.05 * 2.0 ** min(failures, 6), 2) * random.SystemRandom().uniform(0.5, 1)


def header_number(response: HTTPResponse, name: str, default: int) -> int:
    text = response.getheader(name, "")
    return int(text) if text.isdecimal() else default


def asked_routes(response: HTTPResponse) -> list[int]:
    words = [word.strip() for word in response.getheader("Guardian-Routes", "").split(",")]
    numbers = [int(word) for word in words if word.isdecimal() and len(word) <= 10 and int(word) < 2**32]
    return list(dict.fromkeys(numbers))[:ITEMS_MAX]


def _is_reusable(response: HTTPResponse) -> bool:
    """Tell whether the response was read to its end, and leaves the connection open."""
    return not response.will_close and (response.length == 0 or response.isclosed())


def _refusal(response: HTTPResponse) -> NodeError:
    try:
        problem = json.loads(response.read(BODY_BYTES_MAX))
        code = str(problem["code"])
    except ValueError, KeyError, TypeError:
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
