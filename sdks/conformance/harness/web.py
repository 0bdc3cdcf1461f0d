"""Calls the HTTP server that a driver starts for `serve`."""
import contextlib
import http.client
import socket

from .checks import DEADLINE_S
from .driver import Client

# No request is slow with this threshold, however busy the machine is.
NEVER_SLOW_MS = 3_600_000


class WebServer:
    def __init__(self, app: Client, slow_after_ms: int = NEVER_SLOW_MS) -> None:
        """The client must have been opened with the same threshold."""
        self.port = int(app.call("serve", slow_after_ms=slow_after_ms))

    def send(self, path: str, user_agent: str = "shopper/1") -> http.client.HTTPConnection:
        """Does not wait for the response. The caller leaves by closing the connection."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, DEADLINE_S)
        connection.request("GET", path, headers={"User-Agent": user_agent, "Connection": "close"})
        return connection

    def get(self, path: str, user_agent: str = "shopper/1") -> None:
        """Waits for the end of the response. After an exception, some servers only close the connection."""
        with (contextlib.closing(self.send(path, user_agent)) as connection,
              contextlib.suppress(http.client.HTTPException, ConnectionError)):
            connection.getresponse().read()

    def get_all(self, path: str, count: int = 1, user_agent: str = "shopper/1") -> None:
        """Waits until the server closes each connection, so that one result is counted before the next call begins."""
        head = f"GET {path} HTTP/1.1\r\nHost: 127.0.0.1\r\nUser-Agent: {user_agent}\r\nConnection: close\r\n\r\n"
        for _ in range(count):
            with socket.create_connection(("127.0.0.1", self.port), DEADLINE_S) as connection:
                connection.sendall(head.encode())
                with contextlib.suppress(ConnectionError):
                    while connection.recv(65536):
                        pass
