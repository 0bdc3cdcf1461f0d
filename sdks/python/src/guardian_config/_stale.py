"""Asks all nodes at once for the stable configs that they have, for a start that has found no leader."""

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

ROUND_SECONDS = patient(2)
POLL_SECONDS = 0.02


class StaleRead:
    """One request, which starts at once on its own thread. `failure` applies while there is no `state`."""

    def __init__(self, node: str, settings: Settings, credential: Credential) -> None:
        self.node = node
        self.state: State | None = None
        self.failure = NO_STATE
        self.channel = Channel(settings.tls)
        path = f"{watch_path(settings)}&consistency=stale"
        request = Request(node, "GET", path, ROUND_SECONDS, headers={"Accept": "text/event-stream"})
        self.thread = spawn("stale read", lambda: self._run(credential, request))

    def _run(self, credential: Credential, request: Request) -> None:
        try:
            with credential.send(self.channel, request) as response:
                self.state = replace(first_state(response), candidates={}, source="stale")
        except NodeError as error:
            if not self.channel.is_closed and not error.is_timeout:
                self.failure = error.detail


def read_all(settings: Settings, credential: Credential, is_needed: Callable[[], bool]) -> list[StaleRead]:
    deadline = time.monotonic() + ROUND_SECONDS
    reads = [StaleRead(node, settings, credential) for node in settings.servers]
    try:
        for read in reads:
            while read.thread.is_alive() and is_needed() and time.monotonic() < deadline:
                read.thread.join(POLL_SECONDS)
    finally:
        for read in reads:
            read.channel.close()
    for read in reads:
        read.thread.join(POLL_SECONDS)  # uWSGI may fork next.
    return reads
