"""Reads the state stream, and chooses the node. It has no thread, and knows nothing of bindings."""

import io
import math
import random
import time
from collections.abc import Generator, Iterator
from dataclasses import replace
from http.client import HTTPResponse
from urllib.parse import urlencode

from ._credential import Credential
from ._errors import log
from ._http import Channel, NodeError, Request, backoff, header_number, report_version
from ._patience import patient
from ._settings import Settings
from ._state import State, StateDraft, expect, parse_event

EVENT_LENGTH_MAX = 16 * 1024 * 1024
#: A node that is behind waits for 5 s before it says so.
RESPONSE_SECONDS = patient(7)
LEADERLESS_STAY_SECONDS = 3


class Stream:
    def __init__(self, settings: Settings, credential: Credential) -> None:
        #: What the reader has until a node sends a state.
        self.initial = State()
        self.error: NodeError | None = None
        self.channel = Channel()
        #: The value of `Guardian-Instance`, if the reader is an instance.
        self.instance = ""
        #: The version of reports that the node of the latest connection accepts.
        self.report_version = 1
        self._received: State | None = None
        self._settings = settings
        self._credential = credential
        self._count = len(settings.servers)
        #: In a random order, so that the clients of a lost node spread over all others.
        self._nodes = random.SystemRandom().sample(settings.servers, self._count)
        self._position = 0
        self._failures = 0
        self._codes: dict[str, str] = {}
        self._defects: dict[str, int] = {}
        self._warnings: set[str] = set()

    @property
    def state(self) -> State:
        return self._received or self.initial

    @property
    def node(self) -> str:
        return self._nodes[self._position % self._count]

    @property
    def failure(self) -> str:
        return error.detail if (error := self.error) else f"{self.node}: no state arrived in time"

    def start_from(self, state: State) -> None:
        """Forget what was received, so that the next connection gets a full state."""
        self.initial = state
        self._received = None

    def states(self, deadline: float = math.inf) -> Generator[State, None, None]:
        """Yield the state after each complete event of one connection. It ends with a `NodeError`."""
        instance = self.instance
        self._credential.reload()
        with self._credential.send(self.channel, self._request(instance, deadline)) as response:
            if response.headers.get_content_type() != "text/event-stream":
                raise NodeError(f"the response is {response.headers.get_content_type()}, and no event stream")
            self.report_version = report_version(response)
            if instance == self.instance:
                yield from self._read(response, deadline)
        raise NodeError("the stream has ended")

    def failed(self, error: NodeError) -> float:
        """Record the end of a connection, and return the pause before the next one. It may change `error.retry`."""
        self._codes[self.node] = error.code
        is_unanimous = all(self._codes.get(node) == error.code for node in self._settings.servers)
        if error.code == "unknown_parameter":
            error.detail = "the SDK needs Guardian 0.3 or later"
            error.retry = "never" if is_unanimous else "next-node"
        elif error.code == "behind" and is_unanimous and self._received:
            self._received = replace(self.state, event_id="")
        error.detail = f"{self.node}: {error.detail}"
        self.error = error
        is_serious = error.retry == "never" or self._failures > self._count
        if self.state.revision and is_serious and error.retry not in self._warnings:
            self._warnings.add(error.retry)
            log.warning("the configs are not being updated: %s", error.detail)
        elif error.retry != "never":
            log.debug("connecting again: %s", error.detail)
        self._failures += 1
        if error.retry == "later":
            return error.retry_after + backoff(self._failures)
        self._position += 1
        return backoff(self._failures)

    def _request(self, instance: str, deadline: float) -> Request:
        settings = self._settings
        query = urlencode({"form": "state", "reveal": "true", "key": settings.keys, "prefix": settings.prefixes}, True)
        headers = {"Accept": "text/event-stream", "Guardian-Instance": instance, "Last-Event-ID": self.state.event_id}
        timeout = RESPONSE_SECONDS
        if not self.state.event_id:
            # A node that hangs must leave the others a share of the start. Each round is more patient.
            timeout = min(timeout, settings.timeout / self._count * (1 + self._failures // self._count))
        present = {name: value for name, value in headers.items() if value}
        return Request(self.node, "GET", f"{settings.path}/watch?{query}", _within(timeout, deadline), None, present)

    def _read(self, response: HTTPResponse, deadline: float) -> Iterator[State]:
        began = time.monotonic()
        heartbeat_ms = header_number(response, "Guardian-Heartbeat-Ms", 15_000)
        self._expect_heartbeat(heartbeat_ms, deadline)
        draft = None
        for event in _events(response, deadline):
            if event.get("event") not in ("state", "heartbeat"):
                continue
            data = parse_event(event["data"])
            revision = expect(int, data["revision"])
            heartbeat_ms = data.get("heartbeat_ms", heartbeat_ms)
            self._expect_heartbeat(heartbeat_ms, deadline)
            age = time.monotonic() - began
            if event["event"] == "state":
                if draft is None or data.get("full"):
                    draft = StateDraft(self.state, full=bool(data.get("full")))
                draft.add(data)
                if data.get("more"):
                    continue
                self._avoid("the node lacks the key of a secret", draft.wants_next_node)
                self._received, draft = draft.finish(revision, event.get("id", "")), None
            else:
                may_stay = age < LEADERLESS_STAY_SECONDS or self._count == 1
                self._avoid("the node has no leader", bool(data.get("leaderless")), may_stay=may_stay)
                if draft or not self.state.event_id:
                    continue
                self._received = replace(self.state, revision=revision, event_id=event.get("id", self.state.event_id))
            self._succeeded(age)
            yield self.state

    def _expect_heartbeat(self, interval_ms: int, deadline: float) -> None:
        self.channel.set_timeout(_within(2 * interval_ms / 1000 + 3, deadline))

    def _avoid(self, defect: str, is_present: bool, *, may_stay: bool = True) -> None:
        """Leave a node with this defect, unless all others have been tried since it was first seen."""
        if not is_present:
            self._defects.pop(defect, None)
        elif self._position - self._defects.setdefault(defect, self._position) < self._count - 1 or not may_stay:
            raise NodeError(defect)

    def _succeeded(self, age: float) -> None:
        if self._warnings:
            log.info("the configs are being updated again, from %s", self.node)
        self.error = None
        self._codes.clear()
        self._warnings.clear()
        # Streams that end right after their first event must not cause a fast loop.
        self._failures = 0 if age > 1 else min(self._failures, 3)


def _within(seconds: float, deadline: float) -> float:
    return max(min(seconds, deadline - time.monotonic()), 0.05)


def _events(response: HTTPResponse, deadline: float) -> Iterator[dict[str, str]]:
    """Yield the fields of each complete Server-Sent Event."""
    lines = io.TextIOWrapper(response, encoding="utf-8-sig")
    fields: dict[str, str] = {}
    while line := lines.readline(EVENT_LENGTH_MAX):
        if len(line) + len(fields.get("data", "")) >= EVENT_LENGTH_MAX:
            raise NodeError("an event is too long")
        name, _, value = line.removesuffix("\n").partition(":")
        if line == "\n":
            if "data" in fields:
                yield fields
            fields = {}
        elif name == "data":
            fields["data"] = f"{fields.get('data', '')}\n{value}"
        elif name in ("event", "id"):
            fields[name] = value.removeprefix(" ")
        if time.monotonic() > deadline:
            raise NodeError("no state arrived in time")
