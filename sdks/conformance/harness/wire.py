"""Local sockets, and HTTP responses whose every byte a case can choose."""
import contextlib
import http.client
import json
import select
import socket
import ssl
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator, Mapping

from .checks import DEADLINE_S


class Listener:
    """Calls `serve` in a thread for each connection to a free local port."""

    def __init__(self, serve: Callable[[socket.socket], None], tls: ssl.SSLContext | None = None) -> None:
        self._serve, self._socket = serve, socket.create_server(("127.0.0.1", 0))
        self._tls = tls
        self._connections: set[socket.socket] = set()
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self._socket.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def close(self) -> None:
        for each in (self._socket, *self._connections):
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)

    def _accept(self) -> None:
        with self._socket, contextlib.suppress(OSError):
            while True:
                connection, _ = self._socket.accept()
                self._connections.add(connection)
                threading.Thread(target=self._run, args=[connection], daemon=True).start()

    def _run(self, connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            # TLS takes a socket over, and `close` needs this one.
            with self._tls.wrap_socket(connection.dup(), server_side=True) if self._tls else connection as ready:
                self._serve(ready)
        self._connections.discard(connection)


class Gate(Listener):
    """Relays to a local port once it is open. Until then, it keeps a client away from that node."""

    def __init__(self, port: int) -> None:
        self.port, self.is_open = port, False
        super().__init__(self._relay)

    def _relay(self, client: socket.socket) -> None:
        if not self.is_open:
            return
        with socket.create_connection(("127.0.0.1", self.port), DEADLINE_S) as node:
            while True:
                for source in select.select([client, node], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    (node if source is client else client).sendall(data)


class Request:
    """A request, and the means to answer it."""

    def __init__(self, connection: socket.socket, line: str, headers: http.client.HTTPMessage, body: bytes) -> None:
        self.connection, self.headers, self.body = connection, headers, body
        self.method, target, _ = line.split()
        url = urllib.parse.urlsplit(target)
        self.path, self.query = urllib.parse.unquote(url.path), urllib.parse.parse_qs(url.query)
        self.port: int = connection.getsockname()[1]
        self.last_id = headers.get("Last-Event-ID")
        self.received_at = time.monotonic()

    def respond(self, status: int, headers: Mapping[str, object], body: bytes = b"") -> None:
        if status != 204 and "Transfer-Encoding" not in headers:
            headers = {**headers, "Content-Length": len(body)}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self.connection.sendall(f"HTTP/1.1 {status} {http.client.responses[status]}\r\n{lines}\r\n".encode() + body)

    def refuse(self, status: int, code: str, retry: str | None, detail: str = "refused by the script") -> None:
        headers = {"Content-Type": "application/problem+json"} | ({"Guardian-Retry": retry} if retry else {})
        if retry == "later":
            headers["Retry-After"] = "1"
        problem = {"type": f"/problems/{code}", "title": code, "status": status, "detail": detail,
                   "instance": "01a2cbc33ae373f29de9596626585dc8", "code": code}
        self.respond(status, headers, json.dumps(problem).encode())

    def begin_stream(self, heartbeat_ms: int = 15000, headers: Mapping[str, object] | None = None) -> None:
        self.respond(200, {"Content-Type": "text/event-stream; charset=utf-8", "Transfer-Encoding": "chunked",
                           "Guardian-Heartbeat-Ms": heartbeat_ms, "Guardian-Report-After-Ms": 15000,
                           "Guardian-Cluster-Id": "scripted", "Guardian-Environment-Revision": 1, **(headers or {})})

    def write(self, chunk: bytes) -> None:
        """An empty chunk ends the response."""
        self.connection.sendall(b"%x\r\n%b\r\n" % (len(chunk), chunk))

    def hang(self) -> None:
        """Sends nothing more, until the client leaves."""
        self.connection.recv(1)
        self.drop()

    def drop(self) -> None:
        raise ConnectionAbortedError


def requests(connection: socket.socket) -> Iterator[Request]:
    with connection.makefile("rb") as file:
        while (line := file.readline()).endswith(b"\n"):
            headers = http.client.parse_headers(file)
            length = int(headers.get("Content-Length", 0))
            if len(body := file.read(length)) < length:
                return
            if headers.get("Transfer-Encoding") == "chunked":
                while chunk := file.read(int(file.readline(), 16) + 2)[:-2]:
                    body += chunk
            yield Request(connection, line.decode(), headers, body)


def event(name: str, data: object, event_id: str = "") -> bytes:
    text = json.dumps(data, ensure_ascii=False, separators=(",", ":"))
    return (f"event: {name}\ndata: {text}\n" + (f"id: {event_id}\n\n" if event_id else "\n")).encode()
