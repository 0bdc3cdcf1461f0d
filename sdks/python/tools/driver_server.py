"""The application of the driver's command `serve`, and an ASGI server for requests without a body."""

import asyncio
import socket
import threading
from collections.abc import Callable
from functools import partial
from typing import Any
from urllib.parse import parse_qsl, unquote

from guardian_config import ASGIMiddleware


async def application(
    released: threading.Event, is_on: Callable[[str, str | None, bool], bool], scope: Any, receive: Any, send: Any
) -> None:
    path = scope["path"]
    if path == "/throw":
        raise RuntimeError("thrown")
    if path == "/hang":
        disconnect = asyncio.ensure_future(receive())
        while not released.is_set():
            await asyncio.sleep(0.02)
        disconnect.cancel()

    status = 200 if path in ("/cut", "/hang") else 404
    if path.startswith("/status/") and path.removeprefix("/status/").isdecimal():
        status = int(path.removeprefix("/status/"))
    elif path.startswith("/flag/"):
        query = dict(parse_qsl(scope["query_string"].decode()))
        status = 500 if is_on(path.removeprefix("/flag/"), query.get("user"), query.get("direct") == "1") else 200

    await send({"type": "http.response.start", "status": status})
    if path == "/cut":
        await send({"type": "http.response.body", "body": b"x", "more_body": True})
        raise RuntimeError("thrown")
    await send({"type": "http.response.body", "body": b""})


def serve(app: ASGIMiddleware) -> int:
    """Serve in the background, and return the port."""
    listener = socket.create_server(("127.0.0.1", 0))

    async def run() -> None:
        server = await asyncio.start_server(partial(_handle, app), sock=listener)
        await server.serve_forever()

    threading.Thread(target=asyncio.run, args=(run(),), daemon=True).start()
    return int(listener.getsockname()[1])


async def _handle(app: ASGIMiddleware, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    request, *lines = (await reader.readuntil(b"\r\n\r\n")).strip().splitlines()
    headers = [(name.lower(), value.strip()) for name, value in (line.split(b":", 1) for line in lines)]
    method, target, _ = request.split()
    path, _, query = target.partition(b"?")
    scope = {
        "type": "http",
        "method": method.decode(),
        "path": unquote(path),
        "query_string": query,
        "headers": headers,
    }
    has_started = False

    async def receive() -> object:
        await reader.read()
        return {"type": "http.disconnect"}

    async def send(message: Any) -> None:
        nonlocal has_started
        if has_started:
            writer.write(b"%x\r\n%s\r\n" % (len(message["body"]), message["body"]))
        else:
            writer.write(b"HTTP/1.1 %d \r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n" % message["status"])
        has_started = True

    try:
        await app(scope, receive, send)
    except RuntimeError:
        if not has_started:
            await send({"status": 500})
            await send({"body": b""})
    finally:
        writer.close()
