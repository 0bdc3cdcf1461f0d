"""Counts the requests of WSGI and ASGI applications as work, and in the signals `http` and `http_slow`."""

from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any

from ._client import Guardian
from ._source import Source
from ._work import Probe, Work

Receive = Callable[[], Awaitable[Any]]
Send = Callable[[Any], Awaitable[None]]
#: The beginnings of the `User-Agent` of probes and scrapers. Their requests would prove an idle instance.
PROBES = (
    "kube-probe/",
    "Prometheus/",
    "ELB-HealthChecker/",
    "GoogleHC/",
    "Consul Health Check",
    "Envoy/HC",
    "Amazon-Route53-Health-Check-Service",
    "Blackbox Exporter/",
    "Blackbox-Exporter/",
    "vm_promscrape",
    "Datadog Agent/",
    "guardian-health/",
)


class WSGIMiddleware:
    """Counts the requests of a WSGI application, without buffering responses.

    In `http`, a status from 500 on or an exception is bad. In `http_slow`, more than `slow_after` seconds until the
    start of the response are. Of well-known probes and scrapers, only failures count. WebSockets pass uncounted.
    """

    def __init__(self, app: Callable[..., Iterable[bytes]], guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self.app = app
        self._guardian = guardian
        self._slow_after = slow_after
        guardian._source.work.is_used = True

    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        # Libraries end a WebSocket with an exception. Other upgrades, such as to h2c, are usually ignored.
        if "websocket" in environ.get("HTTP_UPGRADE", "").lower():
            return self.app(environ, start_response)

        work = _begin(self._guardian._source, environ.get("HTTP_USER_AGENT", ""), self._slow_after)
        response = CountedResponse(work, start_response)
        files = FileTracker(environ)
        try:
            body = response.body = self.app(environ, response.start)
        except BaseException:
            work.fail()
            raise
        finally:
            files.restore()

        # Servers recognise these, to set Content-Length or to use sendfile.
        if type(body) in (list, tuple) or files.has_wrapped(body) or response.is_upgraded:
            response.end()
            return body
        return response


class ASGIMiddleware:
    """Counts the requests of an ASGI application, like `WSGIMiddleware`. WebSockets pass uncounted.

    It also stops the client at the end of the lifespan, because uvicorn skips the hooks of `atexit` after TERM. The
    client goes on if a request or another lifespan follows, and in the latter case is not stopped again.
    """

    def __init__(self, app: Callable[..., Awaitable[None]], guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self.app = app
        self._guardian = guardian
        self._slow_after = slow_after
        guardian._source.work.is_used = True

    async def __call__(self, scope: Any, receive: Receive, send: Send) -> None:
        self._guardian._source.begin_serving(is_lifespan=scope["type"] == "lifespan")
        if scope["type"] == "http":
            await self._request(scope, receive, send)
        elif scope["type"] == "lifespan":
            await self._lifespan(scope, receive, send)
        else:
            await self.app(scope, receive, send)

    async def _request(self, scope: Any, receive: Receive, send: Send) -> None:
        work = _begin(self._guardian._source, _user_agent(scope), self._slow_after)

        async def counting_receive() -> Any:
            message = await receive()
            if message["type"] == "http.disconnect":
                work.end()
            return message

        async def counting_send(message: Any) -> None:
            try:
                await send(message)
            except OSError:  # The client has left, which is no fault of the application.
                work.end()
                raise
            if message["type"] == "http.response.start":
                work.respond(message["status"])

        try:
            await self.app(scope, counting_receive, counting_send)
            work.respond(500)  # The server sends this if the application has not responded.
        except Exception:
            work.fail()
            raise
        finally:
            work.end()

    async def _lifespan(self, scope: Any, receive: Receive, send: Send) -> None:
        has_lifespan = False

        async def noting_receive() -> Any:
            nonlocal has_lifespan
            has_lifespan = True
            return await receive()

        async def closing_send(message: Any) -> None:
            if message["type"].startswith("lifespan.shutdown."):
                self._guardian._source.end_lifespan()  # It may block the loop, which serves no requests any more.
            elif message["type"] == "lifespan.startup.failed":
                last_line = message.get("message", "").strip().rpartition("\n")[2]
                self._guardian._source.end_lifespan(f"the start has failed: {last_line}".removesuffix(": "))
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


class FileTracker:
    """Recognises what `wsgi.file_wrapper` returns. That of uWSGI is a function, which returns the file itself."""

    __slots__ = ("_environ", "_files", "_wrapper")

    def __init__(self, environ: dict[str, Any]) -> None:
        self._environ = environ
        self._wrapper: Any = environ.get("wsgi.file_wrapper")
        self._files: list[object] = []
        # A class must stay, because applications and servers pass it to `isinstance`.
        if self._wrapper is not None and not isinstance(self._wrapper, type):
            environ["wsgi.file_wrapper"] = self._wrap

    def restore(self) -> None:
        if self._wrapper is not None:
            self._environ["wsgi.file_wrapper"] = self._wrapper

    def has_wrapped(self, body: object) -> bool:
        if isinstance(self._wrapper, type):
            return isinstance(body, self._wrapper)
        return any(body is file for file in self._files)

    def _wrap(self, *arguments: Any, **options: Any) -> object:
        self._files.append(self._wrapper(*arguments, **options))
        return self._files[-1]


class CountedResponse:
    """A WSGI response. It starts with its first chunk, because a server sends nothing before, and may still fail."""

    __slots__ = ("_start_response", "_status", "_work", "body")
    body: Iterable[bytes]

    def __init__(self, work: Work | Probe, start_response: Callable[..., Any]) -> None:
        self._work = work
        self._start_response = start_response
        self._status = 0

    @property
    def is_upgraded(self) -> bool:
        return self._status == 101

    def __iter__(self) -> Iterator[bytes]:
        has_started = False
        try:
            for chunk in self.body:
                if not has_started and self._status:
                    has_started = True
                    self._work.respond(self._status)
                yield chunk
        except (Exception, SystemExit):  # With the latter, gunicorn ends a worker that hangs.
            self._work.fail()
            raise
        self.end()

    def start(self, status: str, *arguments: Any, **options: Any) -> Any:
        code = status[:3]
        self._status = int(code) if code.isdigit() else 500
        if self.is_upgraded:  # Whatever follows is no longer HTTP.
            self.end()
        return self._start_response(status, *arguments, **options)

    def end(self) -> None:
        if self._status:
            self._work.respond(self._status)
        self._work.end()

    def close(self) -> None:
        self.end()
        if hasattr(self.body, "close"):
            self.body.close()


def _begin(source: Source, user_agent: str, slow_after: float) -> Work | Probe:
    return Probe(source.signals) if user_agent.startswith(PROBES) else source.begin_work("http", slow_after)


def _user_agent(scope: Any) -> str:
    for name, value in scope.get("headers", ()):
        if name == b"user-agent":
            return str(value, "latin-1")
    return ""
