"""What a case can put beside Guardian: a firewall in front of it, and the receiver of a webhook."""
import json
import select
import socket
from typing import Any

from harness.wire import Listener, requests


class Firewall(Listener):
    """Relays to a local port. Once it blocks, it discards all bytes in silence, also those of open connections."""

    def __init__(self, port: int) -> None:
        self.port, self.blocks = port, False
        super().__init__(self._relay)

    def _relay(self, client: socket.socket) -> None:
        with socket.create_connection(("127.0.0.1", self.port)) as node:
            while True:
                for source in select.select([client, node], [], [])[0]:
                    if not (data := source.recv(65536)):
                        return
                    if not self.blocks:
                        (node if source is client else client).sendall(data)


class WebhookReceiver(Listener):
    def __init__(self) -> None:
        self.events: list[dict[str, Any]] = []
        super().__init__(self._receive)

    def _receive(self, connection: socket.socket) -> None:
        for request in requests(connection):
            self.events.append(json.loads(request.body))
            request.respond(204, {})
