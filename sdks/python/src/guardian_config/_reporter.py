"""A process as an instance of the fleet: its id, its reports and its shutdown, one request at a time."""

import json
import math
import os
import threading
import time
from collections.abc import Callable

from ._calls import spawn
from ._credential import Credential
from ._errors import log
from ._faults import Faults
from ._health import HealthMonitor
from ._http import Channel, NodeError, Request, asked_routes, backoff, header_number
from ._patience import patient
from ._report_delay import Report, ReportDelay
from ._settings import SDK, Settings
from ._signals import LOGS
from ._slot import Slot
from ._used_keys import DueKeys, UsedKeys

INTERVAL_MS = 15_000
INTERVAL_MS_MIN = 250
REPORT_SECONDS = patient(5)
CHECK_WAIT_SECONDS = 1
CLOSE_SECONDS = patient(1.9)
#: The rest of `CLOSE_SECONDS` belongs to the shutdown report.
LAST_REPORT_SECONDS = CLOSE_SECONDS / 2
#: It says that the client names its used keys.
REPORT_HEADERS = {"Guardian-Report-Version": "3"}


class Reporter:
    def __init__(
        self,
        settings: Settings,
        credential: Credential,
        build: Callable[[bool], Report],
        preview: Callable[[], Report],
        on_asked: Callable[[list[int], bool], None],
        faults: Faults,
        used_keys: UsedKeys,
    ) -> None:
        """`build` is told whether the report is a routine one. `preview` has no counters and no side effect.

        `on_asked` gets the numbers of the routes that the next report must list, and whether it must list all.
        """
        self.health: HealthMonitor | None = None
        self.delay = ReportDelay()
        #: When a node last responded, even with a refusal.
        self.contact_at = -math.inf
        self._settings = settings
        self._credential = credential
        self._build = build
        self._preview = preview
        self._on_asked = on_asked
        self._faults = faults
        self._used_keys = used_keys
        self._slot = Slot(settings.labels.get("service", "python"))
        self._path = f"{settings.path}/instances/{self._slot.id}"
        self._boot_id = os.urandom(16).hex()
        self._channel = Channel(settings.tls, keep_alive=True)
        self._stream_node = ""
        self._node = ""
        #: The number of streams so far, and that number at the last report.
        self._streams = 0
        self._reported_streams = 0
        self._failures = 0
        self._refusal = ""
        self._reported_counts = 0
        self._crash: str | None = None
        self._stopped_at = 0.0
        #: The API key of the last report. It is None before the first.
        self._api_key: str | None = None
        self._wake = threading.Event()
        self._next_response = threading.Event()
        self._stopped = threading.Event()
        self.thread = spawn("reports", self._run)

    @property
    def id(self) -> str:
        return self._slot.id

    @property
    def is_stopped(self) -> bool:
        return self._stopped.is_set()

    @property
    def header(self) -> str:
        """The value of `Guardian-Instance`. For printable ASCII, RFC 8941 has the strings of JSON."""
        labels = "".join(f";{name}={json.dumps(value)}" for name, value in self._settings.labels.items())
        return f'"{self._slot.id}"{labels}'

    def report(self) -> threading.Event:
        """Ask for a report, which waits only if `delay` allows it. The event is set when a node has responded."""
        response = self._next_response
        self._wake.set()
        return response

    def follow(self, node: str) -> None:
        """Report to the node of a new stream, without waiting for the old one, which may hang."""
        self._stream_node, self._failures = node, 0
        self._streams += 1
        self.delay.note_stream()
        if node != self._node and not self._stopped.is_set():
            self._channel.interrupt()
        self._wake.set()

    def stop(self, crash: str | None = None) -> None:
        """Make the thread report the shutdown, or the masked reason of a crash, and end."""
        if not self._stopped.is_set():
            self._crash = crash
            self._stopped_at = time.monotonic()
        self._stopped.set()
        self._wake.set()
        if self.health:
            self.health.stop()

    def _run(self) -> None:
        self._faults.keep_running("reports", self._report_until_stopped, self._stopped)

        with self._faults.caught("reports"):
            self._send_last_report()
        with self._faults.caught("reports"):
            if self._api_key is not None and not self._crash:
                self._report_shutdown()
        self._channel.disconnect()
        self._slot.release()

    def _report_until_stopped(self) -> None:
        pause = INTERVAL_MS_MIN / 1000 if "reports" in self._faults else None
        while not self._stopped.is_set():
            is_routine = not self._await_news(pause) and not self._failures
            if is_routine and self.health:
                self.health.check().wait(CHECK_WAIT_SECONDS)
            self._wake.clear()
            response, self._next_response = self._next_response, threading.Event()
            if self._stopped.is_set():
                response.set()
                break
            body = self._build(is_routine)
            if self._can_send(body) and not self._stopped.is_set():
                pause = self._send(body, time.monotonic() + REPORT_SECONDS)
            if not self._failures:
                response.set()
            self._faults.clear("reports")

    def _await_news(self, pause: float | None) -> bool:
        """Wait until a report is due. Return False if that is because the pause has ended."""
        if pause is None:
            return self._wake.wait()
        send_at = pause_end = time.monotonic() + pause
        while (left := send_at - time.monotonic()) > 0 and self._wake.wait(left):
            self._wake.clear()
            if self._stopped.is_set() or not (seconds := self.delay.allowed_for(self._preview())):
                return True
            send_at = min(send_at, time.monotonic() + seconds)
        return send_at < pause_end

    def _can_send(self, body: Report) -> bool:
        return bool(self._stream_node) and body["applied_revision"] is not None

    def _send_last_report(self) -> None:
        body = self._build(False)
        if self._crash:
            if self._can_send(body):
                self._report_crash(body | {"crash": self._crash})
            return
        deadline = self._stopped_at + LAST_REPORT_SECONDS
        has_news = _sum_of_counts(body) > self._reported_counts or self.delay.withholds(body) or self._due_keys()
        if self._can_send(body) and has_news and time.monotonic() < deadline:
            self._send(body, deadline)

    def _report_crash(self, body: Report) -> None:
        self._send(body, time.monotonic() + LAST_REPORT_SECONDS)
        if self._failures:
            self._send(body, time.monotonic() + LAST_REPORT_SECONDS)

    def _send(self, report: Report, deadline: float) -> float:
        """Send a report, and return the time until the next."""
        self.delay.begin_report()
        settings, stream_node = self._settings, self._stream_node
        body = dict(report, boot_id=self._boot_id, sdk=SDK, labels=settings.labels)
        body.update(keys=settings.keys, prefixes=settings.prefixes, consumers=settings.consumers)
        due = self._due_keys()
        self._node = self._node_after(self._failures)
        try:
            # Each API key has its own instances, so the one of a replaced key would look lost.
            api_key = self._credential.api_key
            if self._api_key not in (None, api_key):
                self._report_shutdown()
            self._api_key = api_key
            after_ms = self._put(body | due.members(is_last=self.is_stopped), deadline)
            self._used_keys.mark_named(due)
            if due.overflows:
                after_ms = 0
            self._reported_counts = _sum_of_counts(body)
            self.delay.accepted = report
            self._refusal = ""
        except NodeError as error:
            self._used_keys.repeat()
            if error.status:
                self.contact_at = time.monotonic()
                # A refusal asks for nothing. An older node would refuse every further report with `counts`.
                self._on_asked([], False)
            if error.retry != "never":
                log.debug("a report to %s has failed: %s", self._node, error.detail)
                self._failures = self._failures + 1 if stream_node == self._stream_node else 0
                return backoff(self._failures) + (error.retry_after if error.retry == "later" else 0)
            # The stream tells of a credential that is no longer valid.
            if error.code != self._refusal and error.status != 401:
                log.warning("the instance cannot report, so it takes no part in rollouts: %s", error.detail)
            self._refusal, after_ms = error.code, INTERVAL_MS
        self._failures = 0
        return max(INTERVAL_MS_MIN, min(after_ms, INTERVAL_MS)) / 1000

    def _due_keys(self) -> DueKeys:
        """Return the keys for the next report. A new stream may mean a restart, or another node at the same URL."""
        streams = self._streams
        if streams != self._reported_streams or (streams and self._node != self._node_after(self._failures)):
            self._reported_streams = streams
            self._used_keys.repeat()
        return self._used_keys.due()

    def _put(self, body: Report, deadline: float) -> int:
        """Return the milliseconds until the node wants the next report."""
        present = {name: value for name, value in body.items() if value != []}
        timeout = max(deadline - time.monotonic(), 0.05)
        request = Request(self._node, "PUT", self._path, timeout, present, REPORT_HEADERS)
        with self._credential.send(self._channel, request, self._api_key) as response:
            if response.status != 204:
                raise NodeError(f"the response has the status {response.status}, and is not from Guardian")
            self.contact_at = time.monotonic()
            self._on_asked(asked_routes(response), response.getheader("Guardian-All-Routes") == "true")
            return header_number(response, "Guardian-Report-After-Ms", INTERVAL_MS)

    def _report_shutdown(self) -> None:
        count = len(self._settings.servers)
        deadline = time.monotonic() + CLOSE_SECONDS
        for attempt in range(count):
            timeout = min(deadline - time.monotonic(), CLOSE_SECONDS / min(count, 2))
            if timeout <= 0:
                return
            node = self._node_after(self._failures + attempt)
            request = Request(node, "DELETE", f"{self._path}?boot_id={self._boot_id}", timeout)
            try:
                with self._credential.send(self._channel, request, self._api_key):
                    return
            except NodeError as error:
                log.debug("the goodbye to %s has failed: %s", node, error.detail)
                if error.retry == "never":
                    return

    def _node_after(self, steps: int) -> str:
        servers = self._settings.servers
        return servers[(servers.index(self._stream_node) + steps) % len(servers)]


def _sum_of_counts(body: Report) -> int:
    """Return a number that grows with any counter of work or signals, but not with time."""
    work = body["measures"].get("work", {})
    events = sum(counts["bad" if name == LOGS else "total"] for name, counts in body["signals"].items())
    return int(work.get("started", 0) + work.get("finished", 0) + events)
