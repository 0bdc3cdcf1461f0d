"""Asks all nodes at once for the stable configs that they have, for a start that has found no leader."""

import threading
import time
from collections.abc import Callable
from dataclasses import replace

from ._calls import spawn
from ._credential import Credential
from ._http import Channel, NodeError, Request
from ._patience import patient
from ._settings import Settings
from ._state import State
from ._stream import NO_STATE, first_state, watch_path

ROUND_SECONDS = 2
POLL_SECONDS = 0.02


class StaleRead:
    """One request, which starts at once on its own thread. `failure` applies while there is no `state`."""

    def __init__(self, node: str, settings: Settings, credential: Credential, seconds: float) -> None:
        self.node = node
        self.state: State | None = None
        self.failure = NO_STATE
        self.channel = Channel(settings.tls)
        path = f"{watch_path(settings)}&consistency=stale"
        request = Request(node, "GET", path, seconds, headers={"Accept": "text/event-stream"})
        self.thread = spawn("stale read", lambda: self._run(credential, request))

    def _run(self, credential: Credential, request: Request) -> None:
        try:
            with credential.send(self.channel, request) as response:
                self.state = replace(first_state(response), candidates={}, source="stale")
        except NodeError as error:
            if not self.channel.is_closed and not error.is_timeout:
                self.failure = error.detail


class StaleRound:
    """The stale reads of one start, which must close it.

    A timeout that the user has set must include them. So they then take its last part, on another thread, while the
    ordinary stream may still win.
    """

    def __init__(self, settings: Settings, credential: Credential, is_needed: Callable[[], bool]) -> None:
        self._settings = settings
        self._credential = credential
        self._is_needed = is_needed
        self._reads: list[StaleRead] = []
        self._closed = threading.Event()
        self._thread = spawn("stale round", self._read_in_time) if settings.timeout_is_limit else None

    def reads(self) -> list[StaleRead]:
        """Return the read of each node. Call it once the wait for the ordinary stream has ended without an answer."""
        if self._thread:
            self._thread.join()
        else:
            self._read_all(ROUND_SECONDS)
        return self._reads

    def close(self) -> None:
        self._closed.set()
        if self._thread:
            self._thread.join()  # uWSGI may fork next.

    def _read_in_time(self) -> None:
        last_part = min(self._settings.timeout / 2, ROUND_SECONDS)
        if not self._closed.wait(self._settings.timeout - last_part) and self._is_needed():
            self._read_all(last_part)

    def _read_all(self, seconds: float) -> None:
        limit = patient(seconds)
        deadline = time.monotonic() + limit
        self._reads = [StaleRead(node, self._settings, self._credential, limit) for node in self._settings.servers]

        def may_wait() -> bool:
            return self._is_needed() and not self._closed.is_set() and time.monotonic() < deadline

        try:
            for read in self._reads:
                while read.thread.is_alive() and may_wait():
                    read.thread.join(POLL_SECONDS)
        finally:
            for read in self._reads:
                read.channel.close()

        for read in self._reads:
            read.thread.join(POLL_SECONDS)  # uWSGI may fork next.
