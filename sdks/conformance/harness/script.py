"""Scripted nodes. They follow the protocol until a case says otherwise, and record and check every request."""
import json
import secrets
import socket
import ssl
import threading
from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

from .checks import eventually
from .reports import report_faults
from .source import Source
from .states import Configs, event_id, heartbeat, state
from .wire import Listener, Request, requests

Action = Callable[[Request], object]
VERSION_HEADER = {"Guardian-Report-Version": 4}


def no_leader(request: Request) -> None:
    request.refuse(503, "no_leader", "next-node", f"node {request.port} has no leader")


class Script(Source):
    def __init__(self, configs: Configs, nodes: int, tls: ssl.SSLContext | None = None) -> None:
        self.name, self.token, self.revision = f"shop-{secrets.token_hex(4)}", f"gdn_{secrets.token_hex(16)}", 10
        self.report_after_ms = 60000
        # The numbers in `Guardian-Routes`.
        self.asked_routes: list[int] = []
        self.asks_all_routes = False
        # Further fields of each state.
        self.state_fields: dict[str, object] = {}
        # Sends each config in a part of its own, as a real node does with large ones.
        self.sends_parts = False
        # How the nodes answer. `next_streams` go before `on_stream`, each once.
        self.next_streams: deque[Action] = deque()
        self.on_stream: Action = self.follow
        self.on_stale_stream: Action = no_leader
        self.on_report: Action = self.acknowledge
        self.write: Callable[[Request, bytes], None] = Request.write
        # What they have received.
        self.streams: list[Request] = []
        self.stale_streams: list[Request] = []
        self.reports: list[Request] = []
        self.shutdowns: list[Request] = []
        self.exchanges: list[Request] = []
        self.faults: set[str] = set()

        self._history = {event_id(self.revision): dict(configs)}
        self._candidates: Mapping[int, Configs] = {}
        self._interruptions: deque[Action] = deque()
        self._changed = threading.Condition()
        self._is_closed = False
        self._listeners = [Listener(self._serve, tls) for _ in range(nodes)]
        self.urls = [listener.url for listener in self._listeners]

    def close(self) -> None:
        with self._changed:
            self._is_closed = True
            self._changed.notify_all()
        for listener in self._listeners:
            listener.close()

    def report(self) -> dict[str, Any]:
        return json.loads(self.reports[-1].body) if self.reports else {}

    def instances(self) -> dict[str, Any]:
        """The newest report of each id."""
        return {request.path.rpartition("/")[2]: json.loads(request.body) for request in self.reports}

    def publish(self, changes: Configs, candidates: Mapping[int, Configs] | None = None, step: int = 1) -> None:
        """Makes a new revision. Without `candidates`, they stay as they are."""
        with self._changed:
            configs = {**self._history[event_id(self.revision)], **changes}
            self.revision += step
            self._history[event_id(self.revision)] = {key: it for key, it in configs.items() if it is not None}
            self._candidates = self._candidates if candidates is None else candidates
            self._changed.notify_all()

    def offer(self, candidates: Mapping[int, Configs]) -> None:
        self.publish({}, candidates)

    def interrupt(self, action: Action) -> None:
        """Lets the newest stream do this before it goes on."""
        with self._changed:
            self._interruptions.append(action)
            self._changed.notify_all()

    def reconnects(self, action: Action = Request.drop) -> Request:
        """Interrupts the stream, and returns the request that replaces it."""
        count = len(self.streams)
        self.interrupt(action)
        eventually("a new stream", lambda: len(self.streams) > count)
        return self.streams[count]

    def follow(self, request: Request) -> None:
        """Serves a stream as a real node does."""
        request.begin_stream(headers=VERSION_HEADER)
        last_id, sent = request.last_id or "", None

        def is_interrupted() -> bool:
            return bool(self._interruptions) and request is self.streams[-1]

        def has_work() -> bool:
            return self._is_closed or is_interrupted() or last_id != event_id(self.revision)

        while not self._is_closed:
            with self._changed:
                action = self._interruptions.popleft() if is_interrupted() else None
                revision, candidates = self.revision, self._candidates if "Guardian-Instance" in request.headers else {}
            if action:
                action(request)
            old, new = self._history.get(last_id, {}), self._history[event_id(revision)]
            if last_id == event_id(revision) or (old == new and sent == candidates):
                self.write(request, heartbeat(revision))
            else:
                changes = {key: new.get(key) for key in old | new if old.get(key) != new.get(key)}
                is_full = last_id not in self._history
                while self.sends_parts and len(changes) > 1:
                    self.write(request, state(revision, dict([changes.popitem()]), full=is_full, more=True))
                    is_full = False
                self.write(request, state(revision, changes, candidates, full=is_full, **self.state_fields))
            last_id, sent = event_id(revision), candidates
            with self._changed:
                self._changed.wait_for(has_work, 10)

    def acknowledge(self, request: Request) -> None:
        asked = ", ".join(map(str, self.asked_routes))
        request.respond(204, {"Guardian-Report-After-Ms": self.report_after_ms, **VERSION_HEADER,
                              **({"Guardian-Routes": asked} if asked else {}),
                              **({"Guardian-All-Routes": "true"} if self.asks_all_routes else {})})

    def _take_report(self, request: Request) -> None:
        self.faults.update(report_faults(json.loads(request.body)))
        self.reports.append(request)
        self.on_report(request)

    def _take_stale_stream(self, request: Request) -> None:
        for header in ("Guardian-Instance", "Last-Event-ID"):
            if header in request.headers:
                self.faults.add(f"a request for stale configs has {header}")
        self.stale_streams.append(request)
        self.on_stale_stream(request)

    def _serve(self, connection: socket.socket) -> None:
        for request in requests(connection):
            if request.path != "/api/v1/auth/exchange" and f"/projects/{self.name}/" not in request.path:
                request.refuse(404, "not_found", "never")
                continue
            if request.query.get("consistency") == ["stale"]:
                self._take_stale_stream(request)
            elif request.method == "GET":
                self.streams.append(request)
                (self.next_streams.popleft() if self.next_streams else self.on_stream)(request)
            elif request.method == "PUT":
                self._take_report(request)
            elif request.method == "DELETE":
                self.shutdowns.append(request)
                self.on_report(request)
            else:
                self.exchanges.append(request)
                token = {"access_token": f"access-{len(self.exchanges)}", "expires_in": 900,
                         "expires_at": "2100-01-01T00:00:00.000Z"}
                request.respond(200, {"Content-Type": "application/json"}, json.dumps(token).encode())
