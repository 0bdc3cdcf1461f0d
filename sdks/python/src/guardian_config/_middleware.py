"""Counts the requests of WSGI and ASGI applications as work, by route, and in the signals `http` and `http_slow`."""

from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Any

from ._client import Guardian
from ._grpc_status import begin_grpc, end_by_header
from ._patterns import DJANGO_REQUEST, asgi_pattern, expose_django_requests, wsgi_pattern
from ._route_call import current_call, iterate_within
from ._source import Source
from ._work import SWITCHING_PROTOCOLS, Probe, Work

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
GRPC_CONTENT_TYPE = "application/grpc"


class WSGIMiddleware:
    """Counts the requests of a WSGI application, without buffering responses.

    In `http`, a status from 500 on or an exception is bad. In `http_slow`, more than `slow_after` seconds until the
    start of the response are. Of well-known probes and scrapers, only failures count. WebSockets pass uncounted.
    Each request also counts under its route, and a gRPC call by its `grpc-status`.
    """

    def __init__(self, app: Callable[..., Iterable[bytes]], guardian: Guardian, *, slow_after: float = 1.0) -> None:
        self.app = app
        self._guardian = guardian
        self._slow_after = slow_after
        guardian._source.work.is_used = True
        expose_django_requests(app)

    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        # Libraries end a WebSocket with an exception. Other upgrades, such as to h2c, are usually ignored.
        if "websocket" in environ.get("HTTP_UPGRADE", "").lower():
            return self.app(environ, start_response)

        source, path = self._guardian._source, environ.get("PATH_INFO", "")
        if environ.get("CONTENT_TYPE", "").startswith(GRPC_CONTENT_TYPE):
            work = begin_grpc(source, path, self._slow_after)
            start_response = _judging_grpc(work, start_response)
        else:
            method, user_agent = environ.get("REQUEST_METHOD", ""), environ.get("HTTP_USER_AGENT", "")
            work = _begin(source, method, path, user_agent, self._slow_after)

        response = CountedResponse(work, environ, start_response)
        files = FileTracker(environ)
        token = current_call.set(work.call) if source.work.routes.watches_flags else None
        try:
            body = response.body = self.app(environ, response.start)
        except BaseException:
            work.call.pattern = work.call.pattern or wsgi_pattern(environ)
            work.fail()
            raise
        finally:
            files.restore()
            environ.pop(DJANGO_REQUEST, None)  # It refers to the environ, so only the garbage collector would free it.
            if token:
                current_call.reset(token)

        # Servers recognise these, to set Content-Length or to use sendfile.
        if type(body) in (list, tuple) or files.has_wrapped(body) or response.is_upgraded:
            response.end()
            return body
        response.tracks_flags = token is not None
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
        expose_django_requests(app)

    async def __call__(self, scope: Any, receive: Receive, send: Send) -> None:
        self._guardian._source.begin_serving(is_lifespan=scope["type"] == "lifespan")
        if scope["type"] == "http":
            await self._request(scope, receive, send)
        elif scope["type"] == "lifespan":
            await self._lifespan(scope, receive, send)
        else:
            await self.app(scope, receive, send)

    async def _request(self, scope: Any, receive: Receive, send: Send) -> None:
        work, is_grpc = self._begin(scope)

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
            if is_grpc:
                _judge_grpc_message(work, message)
            if message["type"] == "http.response.start":
                work.call.pattern = asgi_pattern(scope)
                work.respond(message["status"])

        token = current_call.set(work.call) if self._guardian._source.work.routes.watches_flags else None
        try:
            await self.app(scope, counting_receive, counting_send)
            work.respond(500)  # The server sends this if the application has not responded.
        except Exception:
            work.call.pattern = asgi_pattern(scope)
            work.fail()
            raise
        finally:
            work.end()
            scope.pop(DJANGO_REQUEST, None)
            if token and current_call.get() is work.call:  # The garbage collector closes a task in any context.
                current_call.set(None)

    def _begin(self, scope: Any) -> tuple[Work | Probe, bool]:
        """Return the work of a request, and whether that is a gRPC call."""
        source, path = self._guardian._source, scope.get("path", "")
        if root_path := scope.get("root_path"):
            path = path.removeprefix(root_path)

        user_agent = b""
        for name, value in scope.get("headers", ()):
            if name == b"user-agent":
                user_agent = value
            elif name == b"content-type" and value.decode("latin-1").startswith(GRPC_CONTENT_TYPE):
                return begin_grpc(source, path, self._slow_after), True
        return _begin(source, scope.get("method", ""), path, user_agent.decode("latin-1"), self._slow_after), False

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

    __slots__ = ("_environ", "_start_response", "_status", "_work", "body", "tracks_flags")
    body: Iterable[bytes]
    tracks_flags: bool

    def __init__(self, work: Work | Probe, environ: dict[str, Any], start_response: Callable[..., Any]) -> None:
        self._work = work
        self._environ = environ
        self._start_response = start_response
        self._status = 0

    @property
    def is_upgraded(self) -> bool:
        return self._status == SWITCHING_PROTOCOLS

    def __iter__(self) -> Iterator[bytes]:
        has_started = False
        try:
            for chunk in iterate_within(self._work.call, self.body) if self.tracks_flags else self.body:
                if not has_started and self._status:
                    has_started = True
                    self._work.respond(self._status)
                yield chunk
        except Exception, SystemExit:  # With the latter, gunicorn ends a worker that hangs.
            self._work.fail()
            raise
        self.end()

    def start(self, status: str, *arguments: Any, **options: Any) -> Any:
        code = status[:3]
        self._status = int(code) if code.isdigit() else 500
        self._work.call.pattern = wsgi_pattern(self._environ) or self._work.call.pattern
        if self._status == SWITCHING_PROTOCOLS:  # Whatever follows is no longer HTTP.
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


def _begin(source: Source, method: str, path: str, user_agent: str, slow_after: float) -> Work | Probe:
    if user_agent.startswith(PROBES):
        return Probe(source.work, path or "/")
    return source.begin_work("http", path, method, slow_after)


def _judging_grpc(work: Work | Probe, start_response: Callable[..., Any]) -> Callable[..., Any]:
    """WSGI has no trailers, so only a status among the headers shows."""

    def start(status: str, headers: list[tuple[str, str]], *arguments: Any, **options: Any) -> Any:
        for name, value in headers:
            if name.lower() == "grpc-status":
                end_by_header(work, value)
        return start_response(status, headers, *arguments, **options)

    return start


def _judge_grpc_message(work: Work | Probe, message: Any) -> None:
    """The start of a response and its trailers both have `headers`."""
    for name, value in message.get("headers", ()):
        if name.lower() == b"grpc-status":
            end_by_header(work, value.decode("latin-1"))
