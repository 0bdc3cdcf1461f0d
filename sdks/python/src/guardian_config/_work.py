"""Counts the requests and jobs of a process. The server judges the counts."""

import time
from bisect import bisect_left
from typing import Any

from ._signals import Signals

# fmt: off
DURATION_BOUNDS_MS = (
    5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700, 1_000, 1_500, 2_000, 3_000, 5_000, 7_000, 10_000,
    15_000, 20_000, 30_000, 60_000, 120_000, 300_000, 600_000, 1_800_000, 3_600_000,
)
# fmt: on
#: A signal handler that closes the client may have interrupted the holder of the lock.
LOCK_WAIT_SECONDS = 0.5


class WorkCounters:
    """They share the lock of the signals, so that a report has one reading of both."""

    def __init__(self, signals: Signals) -> None:
        self.signals = signals
        #: Whether the application has a middleware or a job timer.
        self.is_used = False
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

    def report(self) -> dict[str, Any]:
        is_locked = self.signals.lock.acquire(timeout=LOCK_WAIT_SECONDS)
        try:
            now = time.monotonic()
            if is_locked:
                for work in self.open.copy():
                    work.count_if_slow(now)
            return {"signals": self.signals.counts(), "measures": self._measures(now)}
        finally:
            if is_locked:
                self.signals.lock.release()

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
    """One request or job. It is open until `respond`, and counts in its signal at the first `end` or `fail`."""

    __slots__ = ("_counters", "_has_ended", "_signal", "_slow_after", "_status", "began")

    def __init__(self, counters: WorkCounters, signal: str, slow_after: float | None) -> None:
        self.began = time.monotonic()
        self._counters = counters
        self._signal = signal
        #: It is None for a job, and once the request is in `http_slow`.
        self._slow_after = slow_after
        self._status = 0
        self._has_ended = False
        with counters.signals.lock:
            counters.started += 1
            counters.open.add(self)

    def respond(self, status: int) -> None:
        """Only the first call counts."""
        counters = self._counters
        with counters.signals.lock:
            if self not in counters.open:
                return
            counters.open.remove(self)
            self._status = status
            seconds = time.monotonic() - self.began

            counters.finished += 1
            if status < 400:
                counters.durations[bisect_left(DURATION_BOUNDS_MS, seconds * 1000)] += 1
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
        if self._status:
            counters.signals.observe(self._signal, self._status < 500)
            return
        with counters.signals.lock:
            counters.open.discard(self)
            self.count_if_slow(time.monotonic())

    def fail(self) -> None:
        """End with an exception, before or after the start of the response."""
        counters = self._counters
        if self._has_ended or self.began < counters.began:  # Work from before a fork is the parent's.
            return
        with counters.signals.lock:
            self.respond(500)
            if self._status < 500:
                self._status = 500
                counters.failed += 1
            self.end()

    def count_if_slow(self, now: float) -> None:
        if self._slow_after is not None and now - self.began > self._slow_after:
            self._slow_after = None
            self._counters.signals.observe("http_slow", False)


class Probe:
    """The request of a health check or a scraper. It is no work, and only its failure counts."""

    def __init__(self, signals: Signals) -> None:
        self._signals = signals
        self._status = 0
        self._has_ended = False

    def respond(self, status: int) -> None:
        self._status = self._status or status
        if self._status >= 500:
            self.fail()

    def end(self) -> None:
        self._has_ended = True

    def fail(self) -> None:
        if not self._has_ended:
            self._signals.observe("http", False)
        self.end()
