"""Calls the HTTP server that a driver starts for `serve`."""
import contextlib
import http.client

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
