"""Counts the requests and jobs of a process. The server judges the counts."""

import contextlib
import time
from bisect import bisect_left
from collections.abc import Iterator
from typing import Any

from ._recovery import STUCK_SECONDS, WorkSample
from ._route_call import Origin, RouteCall
from ._routes import RouteTable
from ._signals import Signals

# fmt: off
DURATION_BOUNDS_MS = (
    5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1_000, 1_500, 2_000, 3_000, 5_000, 7_000, 10_000,
    15_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000,
)
# fmt: on
#: A signal handler that closes the client may have interrupted the holder of the lock.
LOCK_WAIT_SECONDS = 0.5
SWITCHING_PROTOCOLS = 101


class WorkCounters:
    """They and the routes share the lock of the signals, so that a report has one reading of all."""

    def __init__(self, signals: Signals) -> None:
        self.signals = signals
        #: Whether the application has a middleware or a job timer.
        self.is_used = False
        self.routes = RouteTable()
        self.restart()

    def restart(self) -> None:
        """Begin the counts of a process."""
        self.started = 0
        self.finished = 0
        self.failed = 0
        self.client_errors = 0
        self.throttled = 0
        self.durations = [0] * (len(DURATION_BOUNDS_MS) + 1)
        self.open: set[Work] = set()
        self.began = time.monotonic()
        self._cpu_before = time.process_time()
        self.routes.restart()

    def report(self) -> dict[str, Any]:
        with self.locked_if_possible() as is_locked:
            now = time.monotonic()
            if is_locked:
                for work in self.open.copy():
                    work.count_if_slow(now)
            measures = self._measures(now)
            # The seconds give an idle process good events too.
            good_log_events = measures.get("work", {}).get("finished", 0) + measures["uptime_ms"] // 1000
            return {"signals": self.signals.report(good_log_events), "measures": measures, **self._routes(now)}

    def preview(self) -> dict[str, Any]:
        """Return the part of the report that may forbid it to wait."""
        with self.locked_if_possible():
            return self._routes(time.monotonic())

    def sample(self) -> WorkSample:
        with self.locked_if_possible():
            now = time.monotonic()
            stuck = sum(now - work.began >= STUCK_SECONDS for work in self.open.copy())
            return WorkSample(at=now, finished=self.finished, failed=self.failed, stuck=stuck)

    @contextlib.contextmanager
    def locked_if_possible(self) -> Iterator[bool]:
        lock = self.signals.lock
        is_locked = lock.acquire(timeout=LOCK_WAIT_SECONDS)
        try:
            yield is_locked
        finally:
            if is_locked:
                lock.release()

    def _routes(self, now: float) -> dict[str, Any]:
        # A successor reports before it has a middleware. Without the runs of its predecessor, a stage could pass.
        return {"routes": self.routes.report(now)} if self.is_used or not self.routes.is_empty else {}

    def _measures(self, now: float) -> dict[str, Any]:
        measures: dict[str, Any] = {
            "uptime_ms": int((now - self.began) * 1000),
            "cpu_ms": int((time.process_time() - self._cpu_before) * 1000),
        }
        if self.is_used:
            oldest = min([now, *(work.began for work in self.open.copy())])
            # Parts are read before their totals, so that they fit even without the lock.
            measures["work"] = {
                "durations": list(self.durations),
                "failed": self.failed,
                "client_errors": self.client_errors,
                "throttled": self.throttled,
                "finished": self.finished,
                "started": self.started,
                "oldest_open_ms": int((now - oldest) * 1000),
            }
        return measures


class Work:
    """One request or job. It is open until `respond`, and counts in its signal and its route when it first ends."""

    __slots__ = ("_counters", "_has_ended", "_slow_after", "_status", "began", "call")

    def __init__(
        self, counters: WorkCounters, origin: Origin, target: str, method: str, slow_after: float | None
    ) -> None:
        self.began = time.monotonic()
        self.call = RouteCall(counters.routes, origin, target, method)
        self._counters = counters
        #: It is None for a job, and once the request is in `http_slow`.
        self._slow_after = slow_after
        self._status = 0
        self._has_ended = False
        with counters.signals.lock:
            counters.started += 1
            counters.open.add(self)

    def respond(self, status: int) -> None:
        """Only the first call counts."""
        if self._status:
            return
        counters = self._counters
        with counters.signals.lock:
            if self not in counters.open:
                return
            counters.open.remove(self)
            self._status = status
            seconds = time.monotonic() - self.began

            counters.finished += 1
            if status < 400:
                bucket = self.call.bucket = bisect_left(DURATION_BOUNDS_MS, seconds * 1000)
                counters.durations[bucket] += 1
            elif status >= 500:
                counters.failed += 1
            elif status == 429:
                counters.throttled += 1
            else:
                counters.client_errors += 1
            if self._slow_after is not None:
                counters.signals.observe("http_slow", seconds <= self._slow_after)

    def end(self) -> None:
        """Work that has no response by now was abandoned, and is neither good nor bad."""
        if self._has_ended:
            return
        self._has_ended = True
        counters = self._counters
        with counters.signals.lock:
            if status := self._status:
                counters.signals.observe("job" if self.call.origin == "job" else "http", status < 500)
                if status != SWITCHING_PROTOCOLS:
                    counters.routes.count(self.call, status, time.monotonic())
            else:
                counters.open.discard(self)
                self.count_if_slow(time.monotonic())

    def fail(self) -> None:
        """End with an exception, before or after the start of the response."""
        self.conclude(500)

    def conclude(self, status: int) -> None:
        """End with a status, which replaces a better one with which the response has started."""
        counters = self._counters
        if self._has_ended or self.began < counters.began:  # Work from before a fork is the parent's.
            return
        with counters.signals.lock:
            self.respond(status)
            # A late refusal counts only for the route: a node demands that it is not in `durations` too.
            if self._status < 500 <= status:
                counters.failed += 1
            self._status = max(self._status, status)
            self.end()

    def count_if_slow(self, now: float) -> None:
        if self._slow_after is not None and now - self.began > self._slow_after:
            self._slow_after = None
            self._counters.signals.observe("http_slow", False)


class Probe:
    """The request of a health check or a scraper. It has a route, but is no work, and only its failure is an event."""

    def __init__(self, counters: WorkCounters, path: str) -> None:
        self.call = RouteCall(counters.routes, "probe", path)
        self._counters = counters
        self._status = 0
        self._has_ended = False

    def respond(self, status: int) -> None:
        self._status = self._status or status
        if self._status >= 500:
            self.end()

    def end(self) -> None:
        if self._has_ended:
            return
        self._has_ended = True
        counters = self._counters
        with counters.signals.lock:
            if self._status >= 500:
                counters.signals.observe("http", False)
            if self._status > SWITCHING_PROTOCOLS:
                counters.routes.count(self.call, self._status, time.monotonic())

    def fail(self) -> None:
        self.conclude(500)

    def conclude(self, status: int) -> None:
        self._status = max(self._status, status)
        self.end()
