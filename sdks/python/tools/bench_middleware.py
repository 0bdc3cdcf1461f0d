"""Measures the CPU time of a request to an empty application behind each middleware, without a server."""

import asyncio
import time
from typing import Any

from guardian_config import ASGIMiddleware, FakeGuardian, WSGIMiddleware

REQUESTS = 20_000
PATH = "/orders/17"


def wsgi_app(environ: Any, start_response: Any) -> Any:
    start_response("200 OK", [])
    return iter([b""])


async def asgi_app(scope: Any, receive: Any, send: Any) -> None:
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body"})


async def ignore(message: object = None) -> None:
    pass


def wsgi_seconds(app: Any) -> float:
    began = time.process_time()
    for _ in range(REQUESTS):
        list(app({"REQUEST_METHOD": "GET", "PATH_INFO": PATH, "HTTP_USER_AGENT": "Mozilla/5.0"}, lambda *_: None))
    return time.process_time() - began


async def asgi_seconds(app: Any) -> float:
    headers = [(b"host", b"shop"), (b"accept", b"*/*"), (b"user-agent", b"Mozilla/5.0")]
    scope = {"type": "http", "method": "GET", "path": PATH, "headers": headers}
    began = time.process_time()
    for _ in range(REQUESTS):
        await app(scope, ignore, ignore)
    return time.process_time() - began


wsgi = wsgi_seconds(WSGIMiddleware(wsgi_app, FakeGuardian())) - wsgi_seconds(wsgi_app)
asgi = asyncio.run(asgi_seconds(ASGIMiddleware(asgi_app, FakeGuardian()))) - asyncio.run(asgi_seconds(asgi_app))
print(f"python: the middleware adds {wsgi / REQUESTS * 1e9:.0f} ns for WSGI, {asgi / REQUESTS * 1e9:.0f} ns for ASGI")
