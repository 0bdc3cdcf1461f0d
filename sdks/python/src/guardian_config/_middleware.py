"""Counts the requests of WSGI and ASGI applications in the signals `http` and `http_slow`."""

import time
from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any

from ._client import Guardian

Receive = Callable[[], Awaitable[Any]]
Send = Callable[[Any], Awaitable[None]]


class WSGIMiddleware:
    """Counts the requests of a WSGI application, without buffering responses.

    In `http`, a status from 500 on or an exception is bad. In `http_slow`, more than `slow_after` seconds until the
    start of the response are.
    """

    def __init__(self, app: Callable[..., Iterable[bytes]], guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self.app = app
        self._guardian = guardian
        self._slow_after = slow_after
        guardian._source.has_middleware = True

    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        outcome = RequestOutcome(self._guardian, self._slow_after)

        def start(status: str, *arguments: Any, **options: Any) -> Any:
            outcome.start(ok=status < "500")
            return start_response(status, *arguments, **options)

        try:
            body = self.app(environ, start)
        except BaseException:
            outcome.count(failed=True)
            raise
        # Servers recognise these, to set Content-Length or to use sendfile.
        if type(body) in (list, tuple, environ.get("wsgi.file_wrapper")):
            outcome.count()
            return body
        return CountedBody(body, outcome)


class ASGIMiddleware:
    """Counts the requests of an ASGI application, like `WSGIMiddleware`. WebSockets pass uncounted.

    It also closes the client at the end of the lifespan, because uvicorn skips the hooks of `atexit` after TERM.
    """

    def __init__(self, app: Callable[..., Awaitable[None]], guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self.app = app
        self._guardian = guardian
        self._slow_after = slow_after
        guardian._source.has_middleware = True

    async def __call__(self, scope: Any, receive: Receive, send: Send) -> None:
        if scope["type"] == "http":
            await self._request(scope, receive, send)
        elif scope["type"] == "lifespan":
            await self._lifespan(scope, receive, send)
        else:
            await self.app(scope, receive, send)

    async def _request(self, scope: Any, receive: Receive, send: Send) -> None:
        outcome = RequestOutcome(self._guardian, self._slow_after)

        async def counting_send(message: Any) -> None:
            if message["type"] == "http.response.start":
                outcome.start(ok=message["status"] < 500)
            try:
                await send(message)
            except OSError:  # The client has left, which is no fault of the application.
                outcome.count()
                raise

        try:
            await self.app(scope, receive, counting_send)
        except Exception:
            outcome.count(failed=True)
            raise
        finally:
            outcome.count()

    async def _lifespan(self, scope: Any, receive: Receive, send: Send) -> None:
        has_lifespan = False

        async def noting_receive() -> Any:
            nonlocal has_lifespan
            has_lifespan = True
            return await receive()

        async def closing_send(message: Any) -> None:
            if message["type"].startswith("lifespan.shutdown."):
                self._guardian.close()  # It may block the loop, which serves no requests any more.
            await send(message)

        async def checked_send(message: Any) -> None:
            if not has_lifespan:
                raise RuntimeError("the application does not support the lifespan protocol")
            await closing_send(message)

        try:
            await self.app(scope, noting_receive, checked_send)
        except Exception:  # This is how an application such as Django says that it has no lifespan.
            if has_lifespan:
                raise
        if not has_lifespan:
            for step in ("startup", "shutdown"):
                await receive()
                await closing_send({"type": f"lifespan.{step}.complete"})


class RequestOutcome:
    """Counts one request once."""

    def __init__(self, guardian: Guardian, slow_after: float) -> None:
        self._guardian = guardian
        self._slow_at = time.monotonic() + slow_after
        self._started_at: float | None = None
        self._ok = True
        self._is_counted = False

    def start(self, *, ok: bool) -> None:
        self._ok, self._started_at = ok, time.monotonic()

    def count(self, *, failed: bool = False) -> None:
        if not self._is_counted:
            self._is_counted = True
            self._guardian.observe("http", self._ok and not failed)
            self._guardian.observe("http_slow", (self._started_at or time.monotonic()) <= self._slow_at)


class CountedBody:
    """A streamed WSGI response, which may still fail."""

    def __init__(self, body: Iterable[bytes], outcome: RequestOutcome) -> None:
        self._body = body
        self._outcome = outcome

    def __iter__(self) -> Iterator[bytes]:
        try:
            for chunk in self._body:  # noqa: UP028 (`yield from` would close the body a second time)
                yield chunk
        except Exception:
            self._outcome.count(failed=True)
            raise
        self._outcome.count()

    def close(self) -> None:
        self._outcome.count()
        if hasattr(self._body, "close"):
            self._body.close()
