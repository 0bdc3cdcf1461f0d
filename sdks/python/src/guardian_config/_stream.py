"""Reads the state stream, and chooses the node. It has no thread, and knows nothing of bindings."""

import io
import math
import random
import time
from collections.abc import Callable, Generator, Iterator
from dataclasses import replace
from http.client import HTTPResponse
from urllib.parse import urlencode

from ._credential import Credential
from ._errors import log
from ._http import Channel, NodeError, Request, backoff, header_number
from ._patience import patient
from ._settings import Settings
from ._state import State, StateDraft, expect, parse_event

EVENT_LENGTH_MAX = 16 * 1024 * 1024
#: A node that is behind waits for 5 s before it says so.
RESPONSE_SECONDS = patient(7)
#: How long a stream that a node has accepted may outlast the default timeout of the start.
GRACE_SECONDS = patient(2)
LEADERLESS_STAY_SECONDS = 3
WAIT_SECONDS_MIN = 0.05
NO_STATE = "no state arrived in time"


class Stream:
    def __init__(self, settings: Settings, credential: Credential) -> None:
        #: What the reader has until a node sends a state.
        self.initial = State()
        self.error: NodeError | None = None
        #: The last failure of each node since the last success. A timeout does not replace a more telling one.
        self.node_failures: dict[str, str] = {}
        #: When the reader lost touch with the leader, or None while it hears of one.
        self.lost_at: float | None = None
        self.on_loss: Callable[[], None] = lambda: None
        #: Gets each complete state with its unchecked `report_within_ms`, before the state is yielded.
        self.on_state: Callable[[State, object], None] = lambda state, within_ms: None
        #: Whether a node has accepted the current connection.
        self.is_open = False
        self.channel = Channel(settings.tls)
        #: The value of `Guardian-Instance`, if the reader is an instance.
        self.instance = ""
        self.received: State | None = None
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
        return self.received or self.initial

    @property
    def node(self) -> str:
        return self._nodes[self._position % self._count]

    @property
    def failure(self) -> str:
        return error.detail if (error := self.error) else f"{self.node}: {NO_STATE}"

    def start_from(self, state: State) -> None:
        """Forget what was received, so that the next connection gets a full state."""
        self.initial = state
        self.received = None

    def forget_event_id(self) -> None:
        if self.received:
            self.received = replace(self.received, event_id="")

    def states(
        self, head_deadline: float = math.inf, deadline: float = math.inf, *, silence: float = math.inf
    ) -> Generator[State]:
        """Yield the state after each complete event of one connection. It ends with a `NodeError`.

        `silence` is the most seconds that any one step may wait for the node.
        """
        instance = self.instance
        self._credential.reload()
        with self._credential.send(self.channel, self._request(instance, _within(silence, head_deadline))) as response:
            _require_event_stream(response)
            if instance == self.instance:
                self.is_open = True
                try:
                    yield from self._read(response, deadline, silence)
                finally:
                    self.is_open = False
        raise NodeError("the stream has ended")

    def failed(self, error: NodeError) -> float:
        """Record the end of a connection, and return the pause before the next one."""
        self._codes[self.node] = error.code
        if all(self._codes.get(node) == "behind" for node in self._settings.servers):
            self.forget_event_id()
        if not error.is_timeout or self.node not in self.node_failures:
            self.node_failures[self.node] = error.detail
        self._note_loss()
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

    def _request(self, instance: str, seconds_max: float) -> Request:
        settings = self._settings
        headers = {"Accept": "text/event-stream", "Guardian-Instance": instance, "Last-Event-ID": self.state.event_id}
        timeout = RESPONSE_SECONDS
        if not self.state.event_id:
            # A node that hangs must leave the others a share of the start. Each round is more patient.
            timeout = min(timeout, settings.timeout / self._count * (1 + self._failures // self._count))
        present = {name: value for name, value in headers.items() if value}
        return Request(
            self.node, "GET", watch_path(settings), max(min(timeout, seconds_max), WAIT_SECONDS_MIN), None, present
        )

    def _read(self, response: HTTPResponse, deadline: float, silence: float) -> Iterator[State]:
        began = time.monotonic()
        heartbeat_ms = header_number(response, "Guardian-Heartbeat-Ms", 15_000)
        self._expect_heartbeat(heartbeat_ms, deadline, silence)
        draft = None
        for event in _events(response, deadline):
            if event.get("event") not in ("state", "heartbeat"):
                continue
            data = parse_event(event["data"])
            revision = expect(int, data["revision"])
            heartbeat_ms = data.get("heartbeat_ms", heartbeat_ms)
            self._expect_heartbeat(heartbeat_ms, deadline, silence)
            age = time.monotonic() - began
            if event["event"] == "state":
                if draft is None or data.get("full"):
                    draft = StateDraft(self.state, full=bool(data.get("full")))
                draft.add(data)
                if data.get("more"):
                    continue
                self._avoid("the node lacks the key of a secret", draft.wants_next_node)
                self.received, draft = draft.finish(revision, event.get("id", "")), None
                self.on_state(self.received, data.get("report_within_ms"))
            else:
                if data.get("leaderless"):
                    self._note_loss()
                may_stay = age < LEADERLESS_STAY_SECONDS or self._count == 1
                self._avoid("the node has no leader", bool(data.get("leaderless")), may_stay=may_stay)
                if draft or not self.state.event_id:
                    continue
                self.received = replace(self.state, revision=revision, event_id=event.get("id", self.state.event_id))
            if not data.get("leaderless"):
                self.lost_at = None
            self._succeeded(age)
            yield self.state

    def _note_loss(self) -> None:
        if self.lost_at is None:
            self.lost_at = time.monotonic()
            self.on_loss()

    def _expect_heartbeat(self, interval_ms: int, deadline: float, silence: float) -> None:
        self.channel.set_timeout(_within(min(2 * interval_ms / 1000 + 3, silence), deadline))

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
        self.node_failures.clear()
        self._codes.clear()
        self._warnings.clear()
        # Streams that end right after their first event must not cause a fast loop.
        self._failures = 0 if age > 1 else min(self._failures, 3)


def watch_path(settings: Settings) -> str:
    query = urlencode({"form": "state", "reveal": "true", "key": settings.keys, "prefix": settings.prefixes}, True)
    return f"{settings.path}/watch?{query}"


def first_state(response: HTTPResponse) -> State:
    """Read one complete state of a new stream. It has no id, so that no stream resumes from it."""
    _require_event_stream(response)
    draft = None
    for event in _events(response, math.inf):
        if event.get("event") == "state":
            data = parse_event(event["data"])
            if draft is None or data.get("full"):
                draft = StateDraft(State(), full=True)
            draft.add(data)
            if not data.get("more"):
                return draft.finish(expect(int, data["revision"]), "")
    raise NodeError("the stream has ended")


def _require_event_stream(response: HTTPResponse) -> None:
    if response.headers.get_content_type() != "text/event-stream":
        raise NodeError(f"the response is {response.headers.get_content_type()}, and no event stream")


def _within(seconds: float, deadline: float) -> float:
    return max(min(seconds, deadline - time.monotonic()), WAIT_SECONDS_MIN)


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
            raise NodeError(NO_STATE, is_timeout=True)
